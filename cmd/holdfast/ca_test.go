package main

import (
	"bytes"
	"path/filepath"
	"strings"
	"testing"
)

func TestLastStepOfARotationLocksNobodyOutUnasked(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "ca")
	ca := func(want int, args ...string) string {
		t.Helper()
		var out bytes.Buffer
		if code := run(t.Context(), append([]string{"ca", "--dir", dir}, args...), &out, &out); code != want {
			t.Fatalf("%v: exit %d, want %v: %s", args, code, want, &out)
		}
		return out.String()
	}
	ca(exitOK, "init", "--cluster", "tickets.example.org")
	ca(exitOK, "issue", "member", "n1")
	ca(exitOK, "issue", "member", "n2")
	issued := strings.Fields(ca(exitOK, "issue", "member", "n3"))
	mustContain(t, ca(exitOK, "revoke", issued[len(issued)-1]), "member/n3")
	ca(exitOK, "rotate")
	ca(exitOK, "rotate")
	ca(exitOK, "issue", "member", "n1")
	mustContain(t, ca(exitUsage, "rotate"), "lock out spiffe://tickets.example.org/member/n2;")
	mustContain(t, ca(exitOK, "list"), " old ", " current ")
	mustContain(t, ca(exitOK, "rotate", "--yes"), "member/n2", "Step 3")
	mustContain(t, ca(exitOK, "list"), " deleted ")
}
