package frontend

import (
	"net/url"
	"testing"
	"time"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/web/queuehttp"
)

// presaleSpec returns an event with an open access-code presale and a general sale that opens in an hour.
func presaleSpec(now time.Time) eventspec.Spec {
	spec := hallSpec("evening")
	spec.Phases = []eventspec.Phase{
		{
			Name:          "Members first",
			Audience:      eventspec.ForCodes,
			SeatsPerOrder: 2,
			Allocations:   []holdfast.AllocationIndex{0, 1},
		},
		{Name: "Everybody"},
	}
	spec.Phases[0].Opens.UnixMs = now.Add(-time.Hour).UnixMilli()
	spec.Phases[1].Opens.UnixMs = now.Add(time.Hour).UnixMilli()
	return spec
}

func TestPresaleNeedsACode(t *testing.T) {
	begin := time.Date(2026, time.January, 1, 0, 0, 0, 0, time.UTC) // the wall clock of a new test cluster
	g := newTestCluster(t, presaleSpec(begin))
	g.clock.advance(time.Until(begin))
	g.putCode("GOLD-2027", holdfast.CodeTerms{UsesMax: 1, Phase: 1})
	s := g.serve()
	ann := newBrowser(t)
	ben := newBrowser(t)
	ann.get(s, "/e/evening").want(200).wantText("Members first", "Everybody", `name="code"`)
	// Ask for one public seat and one seat from the allocation for friends.
	hold := theSeats(17, 18)
	ann.requestHold(s, hold).wantError(403, "code_required")
	ann.form(s, "/e/evening", "/e/evening/code", url.Values{"code": {"silver"}}).want(303)
	ann.get(s, "/e/evening").want(200).wantText("This access code is not currently valid for this event")
	ann.form(s, "/e/evening", "/e/evening/code", url.Values{"code": {"gold 2027"}}).want(303)
	ann.hold(s, hold)
	ben.form(s, "/e/evening", "/e/evening/code", url.Values{"code": {"GOLD-2027"}}).want(303)
	ben.get(s, "/e/evening").want(200).wantText("This access code has already been used")

	g.clock.advance(2 * time.Hour)
	g.cluster.Advance(2 * time.Hour)
	s = g.serve()
	ben.get(s, "/e/evening").want(200).wantNoText("Members first", `name="code"`)
}

func TestCodeForOneUseGivesOneEntryInTheDraw(t *testing.T) {
	begin := time.Date(2026, time.January, 1, 0, 0, 0, 0, time.UTC)
	spec := presaleSpec(begin)
	spec.Queue.Enabled = true
	spec.Phases[0].WaitingRoom = true
	g := newTestCluster(t, spec)
	g.clock.advance(time.Until(begin))
	g.putCode("GOLD-2027", holdfast.CodeTerms{UsesMax: 1})
	one := g.serve()
	two := g.serve()
	join := func(s *testFrontend) answer {
		return newBrowser(t).api(s, "POST", "/api/v1/events/evening/queue", queuehttp.JoinQueueRequest{Code: "GOLD-2027"})
	}
	first := newBrowser(t)
	first.api(one, "POST", "/api/v1/events/evening/queue", queuehttp.JoinQueueRequest{Code: "GOLD-2027"}).want(200)
	for _, s := range []*testFrontend{one, two} {
		if got := join(s); got.code() != "code_used_up" {
			t.Errorf("another browser with the same code: %s", got.body)
		}
	}
	if joined := g.queue().Joined; joined != 1 {
		t.Errorf("the queue has %d entries, want 1", joined)
	}
	first.api(one, "DELETE", "/api/v1/events/evening/queue/entry", nil).want(204)
	join(two).want(200)
}
