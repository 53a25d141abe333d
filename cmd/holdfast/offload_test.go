//go:build e2e

package main

import (
	"net/url"
	"regexp"
	"strings"
	"testing"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/internal/payment"
	"github.com/holdfast-db/holdfast/internal/payment/sandbox"
)

// Each step begins with the event offloaded, and goes through real frontends, the provider's webhooks or the command line.
func TestOrdersOfAnOffloadedEventStillWork(t *testing.T) {
	s := newEmailingShop(t, 2, func(bank *sandbox.Config) { bank.Webhooks.LostPerMille = 0 })
	for n := range 2 {
		must(t, s.buy(n, "pm_card_visa"))
	}
	_, link := awaitEmail(t, s.emails, "zorblax0@example.org", "Your tickets")
	awaitEmail(t, s.emails, "zorblax1@example.org", "Your tickets")
	order := regexp.MustCompile(`ord_\w+`).FindString(link)
	keys := s.local.SecretFile()
	s.prints(exitConflict, "not over", "event", "offload", "gig")
	s.must("event", "cancel", "gig", "--yes", "--wait")
	offload := func() {
		t.Helper()
		await(t, "the event has no pending work", patience, func() bool {
			code, _, _ := s.run("event", "offload", "gig")
			return code == exitOK
		})
	}
	act := func(what sandbox.Act) {
		t.Helper()
		must(t, s.Sandbox.Act(payment.Ref(s.Sandbox.Payments()[0].Payment), what, sandbox.ActArguments{}))
	}
	buyer := newSurferAt(t, s.Addresses[1])

	offload()
	buyer.awaitText(link, "Your order was refunded")
	buyer.awaitText("/find", "Send me the link")
	buyer.submit("/find", url.Values{"email": {"zorblax1@example.org"}}, "Check your email")
	awaitEmail(t, s.emails, "zorblax1@example.org", "Sign in to My tickets")
	mustContain(t, s.must("order", "list", "gig", "--master-keys-file", keys), order, "Zoë")
	s.checkBooksAndPrivacy()
	if e, err := s.client.Event(t.Context(), client.Named("gig")); err != nil || !e.Offloaded {
		t.Fatalf("reads have reloaded the event: %v", err)
	}

	act(sandbox.ActFailRefunds)
	buyer.awaitText(link, "could not be sent")
	s.exits(exitConflict, "event", "offload", "gig")
	effect := regexp.MustCompile(`eff_\d+`).FindString(s.must("order", "list", "gig", "--state", "refund_failed",
		"-o", "json"))
	s.must("payments", "mark-refunded", "gig", effect, "--reference", "transfer 7")

	offload()
	act(sandbox.ActDispute)
	await(t, "the dispute is recorded", patience, func() bool {
		payments, err := s.client.Payments(t.Context(), client.Named("gig"))
		return err == nil && len(payments.Payments[0].Disputes) > 0
	})
	act(sandbox.ActWinDispute)

	offload()
	s.must("person", "erase", "gig", order, "--master-keys-file", keys)
	offload()
	if list := s.must("order", "list", "gig", "--master-keys-file", keys); strings.Count(list, "Zoë") != 1 {
		t.Errorf("after one of two buyers was erased:\n%s", list)
	}
}
