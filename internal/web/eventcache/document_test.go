package eventcache

import (
	"testing"
	"time"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// 60,000 visitors with a budget of 500 polls a second learn of a draw within 120 s, of which a turn forgives 45.
func TestARestartedFrontendKnowsThatPagesSleepSinceBeforeTheDraw(t *testing.T) {
	drawnAt := time.Now()
	event := *testEvent(t).Settings()
	event.Sale = holdfast.SaleOpen
	event.Spec.Queue.Enabled = true
	event.Queue = &holdfast.QueueSummary{State: holdfast.QueueDrawn, Joined: 60_000, DrawnEntries: 60_000, DrawnAt: drawnAt}
	event.Queue.Paused = true // the leader must know when the queue resumes
	for sinceDraw, wantAll := range map[time.Duration]bool{70 * time.Second: true, 80 * time.Second: false} {
		now := drawnAt.Add(sinceDraw)
		e := Snapshot(event, now)
		v := e.RoomSummary(now)
		e.QueueDocument(&v, now, 500)
		c := &Cache{cfg: Config{Now: func() time.Time { return now }}, byName: map[string]*Event{"evening": e}}
		reports, _ := c.takeLatencies()
		if len(reports) != 1 {
			t.Fatalf("got the reports %+v, want one", reports)
		}
		if got := reports[0].FirstAsleep; got == 0 || (got == 1) != wantAll {
			t.Errorf("%v after the draw, pages sleep from position %d on; want all asleep: %t", sinceDraw, got, wantAll)
		}
	}
}
