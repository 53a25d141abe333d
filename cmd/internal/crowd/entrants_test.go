package crowd

import (
	"testing"
	"time"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
	"github.com/holdfast-db/holdfast/internal/testkit/testcluster"
)

func TestEntrantsDoNotWaitForAnAbandonedBallot(t *testing.T) {
	testcluster.InBubble(t, func(t *testing.T) {
		e := newBallot(t, 1)
		if err := e.Enter(t.Context(), 0); err != nil {
			t.Fatal(err)
		}
		closing := &command.SetSale{State: holdfast.SaleClosed}
		if err := conn.Of(e.client).Send(t.Context(), e.event.EventRef, closing); err != nil {
			t.Fatal(err)
		}
		began := time.Now()
		b, err := e.Await(t.Context(), holdfast.BallotDecided)
		if took := time.Since(began); err == nil || b.State != holdfast.BallotAbandoned || took > time.Second {
			t.Errorf("the ballot is %s after %v, with the error %v; want an error at once", b.State, took, err)
		}
	})
}
