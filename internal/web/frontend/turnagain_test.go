package frontend

import (
	"testing"
	"time"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/web/queue"
)

// A visitor is admitted from the queue a second time after their hold has expired. Their queue token still says
// "admitted" from the first time. The page and the API must nevertheless show the new admission and let them shop.
func TestVisitorIsAdmittedAgainAfterAnExpiredHold(t *testing.T) {
	spec := queuedSpec("evening")
	spec.HoldRules.HoldTTLMs = 2000
	spec.Queue.IdleMs = 60_000
	g := newTestCluster(t, spec)
	s := g.serve()
	byPoll := newBrowser(t)
	byForm := newBrowser(t)
	both := []*browser{byPoll, byForm}
	for _, b := range both {
		b.join(s)
	}
	s.admit(2)
	for _, b := range both {
		b.poll(s)
		b.hold(s, bestSeats(1))
	}
	g.cluster.Advance(3 * time.Second)
	g.cluster.AdvanceQueue(g.event, 2)
	for _, b := range both {
		until(t, "called again", func() bool {
			v, err := queue.ReadVisitor(t.Context(), g.client, g.event, anonymousKeyOf(t, s, b).Buyer(), client.AllowStale())
			return err == nil && v.State == holdfast.QueueEntryCalled
		})
	}
	byForm.get(s, "/e/evening/queue").want(200).wantText("It's your turn", "Start within")
	if p := byPoll.poll(s); p.Page != "admitted" {
		t.Errorf("a poll does not open the session: %+v", p)
	}
	byForm.form(s, "/e/evening/queue", "/e/evening/queue", nil).wantRedirect("/e/evening/seats")
}
