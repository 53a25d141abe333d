package main

import (
	"bytes"
	"testing"
)

// While no node answers, nothing is known about the members: the name must not be reported as wrong.
func TestMemberOfASilentClusterIsNotUnknown(t *testing.T) {
	var out bytes.Buffer
	args := []string{"cluster", "members", "remove", "n1", "--endpoints", "127.0.0.1:1", "--timeout", "100ms"}
	if code := run(t.Context(), args, &out, &out); code != exitUnavailable {
		t.Errorf("exit %d, want %v: %s", code, exitUnavailable, &out)
	}
}
