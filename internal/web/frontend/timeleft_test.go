package frontend

import (
	"net/http"
	"net/url"
	"testing"
	"time"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// A visitor who uses the map keeps their turn, with or without JavaScript, but not beyond the session's limit.
func TestActivityKeepsTheTurn(t *testing.T) {
	spec := queuedSpec("evening")
	spec.Queue.IdleMs = 600_000
	spec.Queue.SessionMs = 1_800_000
	g := newTestCluster(t, spec)
	s := g.serve()
	busy := newBrowser(t)
	plain := newBrowser(t)
	asking := newBrowser(t)
	idle := newBrowser(t)
	all := []*browser{busy, plain, asking, idle}
	for _, b := range all {
		b.join(s)
	}
	const (
		activity = "/api/v1/events/evening/queue/activity"
		seats    = "/e/evening/seats"
	)
	if e := busy.api(s, "POST", activity, struct{}{}).entry(); e.State != "waiting" {
		t.Errorf("activity before the turn: %+v", e)
	}
	s.admit(len(all))
	for _, b := range all {
		b.poll(s)
	}
	busy.get(s, seats).want(200).wantText(`id="timer"`, "data-extendable", "/e/evening/time?from=seats&amp;of=session")
	for round := range 3 {
		g.cluster.Advance(8 * time.Minute)
		e := busy.api(s, "POST", activity, struct{}{}).entry()
		if e.State != "admitted" || e.SessionExtendable != (round < 2) {
			t.Fatalf("round %d: %+v", round, e)
		}
		plain.get(s, seats+"?section=0").want(200).wantNoText("data-readonly")
		asking.form(s, seats, "/e/evening/time?from=seats", nil).wantRedirect("/e/evening/time?from=seats")
		asking.get(s, "/e/evening/time?from=seats").wantRedirect(seats)
	}
	idle.form(s, seats, "/e/evening/hold",
		url.Values{"count": {"2"}}).wantRedirect("/e/evening/time?from=seats&of=session")
	idle.get(s, "/e/evening/time?from=seats&of=session").want(200).wantText("Your time has run out",
		`href="/e/evening/queue"`)
	g.cluster.Advance(7 * time.Minute)
	if e := busy.api(s, "POST", activity, struct{}{}).entry(); e.State == "admitted" {
		t.Errorf("after the session's limit: %+v", e)
	}
}

func TestAskingForMoreTime(t *testing.T) {
	spec := hallSpec("evening")
	spec.HoldRules.HoldTTLMs = 600_000
	spec.HoldRules.ExtensionMs = 600_000
	g := newTestCluster(t, spec)
	s := g.serve()
	script := newBrowser(t)
	plain := newBrowser(t)
	late := newBrowser(t)
	path := "/api/v1/holds/" + script.hold(s, theSeats(0)).ID
	plain.hold(s, theSeats(2))
	late.hold(s, theSeats(4))
	if !script.api(s, "GET", path, nil).want(200).hold().Extendable {
		t.Error("a new hold is not extendable")
	}
	if h := script.api(s, "POST", path+"/extend", struct{}{}).
		want(200).
		hold(); h.Extendable ||
		h.RemainingMs <= 600_000 {
		t.Errorf("after the extension: %+v", h)
	}
	script.api(s, "POST", path+"/extend", struct{}{}).wantError(http.StatusConflict, "hold_not_extendable").
		wantText("We can't extend this reservation any further.")

	// Without JavaScript, the button sends the checkout's form, which comes back with what was typed.
	const checkout = "/e/evening/checkout"
	plain.form(s, checkout, checkout, url.Values{"action": {"time"}, "name": {"Ada Lovel"}}).want(200).
		wantText(`value="Ada Lovel"`).wantNoText("data-extendable")

	g.cluster.Advance(11 * time.Minute)
	plain.get(s, "/e/evening/time?from=seats&of=hold").wantRedirect("/e/evening/seats")
	late.get(s, "/e/evening/time?from=seats&of=hold").want(200).wantText("Your reservation has expired",
		"You were not charged", "Choose seats again")
}

func TestEventWithoutExtension(t *testing.T) {
	spec := hallSpec("evening")
	spec.HoldRules.NoExtension = true
	s := newTestCluster(t, spec).serve()
	b := newBrowser(t)
	h := b.hold(s, theSeats(0))
	b.get(s, "/e/evening/checkout").want(200).wantText(`id="timer"`).wantNoText("data-extendable")
	b.api(s, "POST", "/api/v1/holds/"+h.ID+"/extend", struct{}{}).wantError(http.StatusConflict, "hold_not_extendable")
}

// The checkout lists seats by their numbers, at the prices of the map.
func TestCheckoutShowsWhatWasChosen(t *testing.T) {
	spec := hallSpec("evening")
	spec.PaymentRules = eventspec.PaymentRules{Mode: holdfast.ModeTest, Account: "main", FeePerUnitMinor: 100,
		FeePerOrderMinor: 200, TaxBps: 1000}
	s := newTestCluster(t, spec).serve()
	b := newBrowser(t)
	b.get(s, "/e/evening").wantText("€58.30")
	b.hold(s, theSeats(9, 1, 8))
	page := b.get(s, "/e/evening/checkout").want(200)
	page.find(`(?s)(seat 2\b.*seat 9\b.*seat 10\b)`)
	page.find(`(?s)(× 3.*€174.90.*fee already charged.*€4.40.*Total.*€170.50.*Fees included: €5.00.*€15.50 tax)`)
}
