package frontend

import (
	"strings"
	"testing"

	"github.com/holdfast-db/holdfast/frontend/locale"
	"time"

	"github.com/holdfast-db/holdfast"
	"github.com/holdfast-db/holdfast/client"
)

// A visitor gets another turn after their session has ended. Although the token still says admitted, both the page and
// the API must show the new turn and be able to start the session.
func TestVisitorIsAdmittedAgainAfterAnExpiredHold(t *testing.T) {
	spec := queuedSpec("evening")
	spec.Rules.HoldTTLMs, spec.Queue.IdleMs = 2000, 60_000
	g := newTestCluster(t, spec)
	s := g.serve()
	byPoll, byForm := newBrowser(t), newBrowser(t)
	both := []*browser{byPoll, byForm}
	for _, b := range both {
		b.join(s)
	}
	g.draw()
	s.sees("the queue is drawn", func(l *client.QueueSummary) bool { return l.DrawnMs > 0 })
	g.cluster.AdvanceQueue(g.event, 2)
	s.sees("both are called", func(l *client.QueueSummary) bool { return l.CalledUpTo == 2 })
	for _, b := range both {
		b.poll(s)
		b.api(s, "POST", "/api/v1/events/evening/holds", createHoldRequest{Best: &bestRequest{Count: 1}}).want(201)
	}
	g.cluster.Advance(3 * time.Second)
	g.cluster.AdvanceQueue(g.event, 2)
	for _, b := range both {
		until(t, "called again", func() bool {
			v, err := g.client.Visitor(t.Context(), g.event, anonymousKeyOf(t, s, b).Buyer(), client.AllowStale())
			return err == nil && v.State == holdfast.EntryCalled
		})
	}
	page := string(byForm.do("GET", s.base+"/e/evening/queue", nil).want(200).body)
	if !strings.Contains(page, "It's your turn") || !strings.Contains(page, "Start within") {
		t.Errorf("the page does not say how long the call is valid: %s", page)
	}
	if p := byPoll.poll(s); p.Page != "admitted" {
		t.Errorf("a poll does not open the session: %+v", p)
	}
	if a := byForm.form(s, "/e/evening/queue", "/e/evening/queue", nil).want(303); a.header.Get("Location") != "/e/evening/seats" {
		t.Errorf("the form leads to %s", a.header.Get("Location"))
	}
}

func TestDeclinedText(t *testing.T) {
	for code, want := range map[string]string{"insufficient_funds": "not enough money", "payment_intent_authentication_failure": "that it is you", "generic_decline": "The payment was declined. "} {
		if said := declinedText(locale.English, code); !strings.Contains(said, want) || strings.Contains(said, "_") {
			t.Errorf("%s: %q", code, said)
		}
	}
}
