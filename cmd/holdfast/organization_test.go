package main

import "testing"

func TestOperatorSeesAndChangesQuotas(t *testing.T) {
	s := newShellOn(t, 1)
	s.must("user", "set", "acme", "anna@example.org", "owner")
	s.must("organization", "set", "acme", "--users", "1", "--payment-accounts", "acct_1")
	s.prints(exitDenied, "holdfast organization set acme --users 2", "user", "set", "acme", "ben@example.org", "viewer")
	s.prints(exitOK, "acct_1", "organization", "set", "acme", "--users", "2")
	s.must("user", "set", "acme", "ben@example.org", "viewer")
	s.prints(exitOK, `"used": 2`, "organization", "list", "-o", "json")
	s.prints(exitOK, "users: 1 → 2", "audit", "list")
	s.exits(exitUsage, "organization", "set", "acme", "--seats", "0")
}
