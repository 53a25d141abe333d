package main

import (
	"regexp"
	"strings"
	"testing"
)

func TestCheckinCommands(t *testing.T) {
	s := newPaidShell(t)
	secret := "--secret-file=" + secretFile(t, 0o600)
	hold := field(t, s.must("hold", "create", "paid", "--buyer", "acme", "--best", "2", "-o", "json"), "hold")
	order := field(t, s.must("order", "invoice", "paid", hold, "-o", "json"), "code")
	code := regexp.MustCompile(`HF[A-Z2-7]{120}`).FindString(s.must("order", "tickets", "paid", order, secret))

	first := field(t, s.must("checkin", "scan", "paid", code, "--door", "North", secret, "-o", "json"), "id")
	s.prints(exitOK, "welcome", "checkin", "scan", "paid", code, "--id", first, secret)
	s.prints(exitUnhealthy, "entered at North", "checkin", "scan", "paid", order+"-1")
	s.prints(exitUnhealthy, "not a valid code", "checkin", "scan", "paid", code[:60]+strings.Repeat("A", 62), secret)
	s.prints(exitOK, "undone", "checkin", "undo", "paid", first)
	s.prints(exitOK, "welcome", "checkin", "scan", "paid", order+"-1", "--door", "South")
	s.must("checkin", "scan", "paid", order+"-1", "--door", "West", "--offline-at", "2001-01-01T19:30:00Z")
	s.prints(exitOK, "conflict; entered at West, 2001-01-01T19:30:00Z", "checkin", "list", "paid", "--conflicts")
	s.prints(exitOK, "1 of 2 tickets are inside; arrived: 1; conflicts: 1", "checkin", "status", "paid")
	s.prints(exitOK, "inside since", "checkin", "find", "paid", strings.ToLower(order))
	s.prints(exitOK, `"door": "South"`, "checkin", "export", "paid", secret, "-o", "json")
	s.prints(exitOK, "goodbye", "checkin", "scan", "paid", code, "--out", secret)
	if all := s.must("checkin", "list", "paid", "-o", "json"); strings.Count(all, `"verdict"`) != 5 {
		t.Errorf("want five scans: %s", all)
	}
}
