//go:build e2e

package main

import (
	"regexp"
	"strings"
	"testing"
)

// A cashier who has signed in needs neither the master keys nor the secret of the frontends, and is named in the books.
func TestCashierSellsAfterLogin(t *testing.T) {
	s := newSite(t)
	run := func(who, input, args, want string) {
		t.Helper()
		cmd := s.command(who, strings.Fields(args)...)
		cmd.Stdin = strings.NewReader(input)
		if out, _ := cmd.CombinedOutput(); !regexp.MustCompile(want).Match(out) {
			t.Fatalf("%s lacks %s:\n%s", args, want, out)
		}
	}
	s.write("event.yaml", dated+`name: hall
title: Hall
organization: acme
currency: eur
tiers: [{name: all, price: 10}]
sections: [{name: Floor, tier: all, capacity: 2}]`)
	run("operator", "", "event apply -f "+s.file("event.yaml"), "hall")
	run("operator", "", "event publish hall", "hall")
	run("operator", "", "user set acme sam@example.org box-office", "box-office")
	must(t, s.login("sam", "sam@example.org"))
	run(
		"sam",
		"ann@example.org\nAnn",
		"order sell hall --general 2 --section Floor --by card --email --pdf "+s.file("t.pdf"),
		`(?s)Ann.*/o/ord_.*cashier +acme/sam@example.org`,
	)
	if got := readFile(t, s.file("t.pdf")); !strings.HasPrefix(got, "%PDF") {
		t.Errorf("the tickets are no PDF: got %.2000q, want it to begin with %q", got, "%PDF")
	}
	awaitEmail(t, s.emails, "ann@example.org", "Your tickets")
	run("operator", "", "audit list hall", `acme/sam@example.org.*sell.*card`)
}
