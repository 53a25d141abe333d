package filemode

import (
	"io/fs"
	"testing"
)

func TestOnlyRootMayShareASecretWithAGroup(t *testing.T) {
	for perm, want := range map[fs.FileMode][2]bool{0o600: {}, 0o440: {true, false}, 0o660: {true, true}, 0o444: {true, true}} {
		if got := [2]bool{exposed(perm, false), exposed(perm, true)}; got != want {
			t.Errorf("%v: %v, want %v", perm, got, want)
		}
	}
}
