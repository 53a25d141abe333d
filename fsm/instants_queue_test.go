package fsm

import (
	"crypto/ed25519"
	"testing"

	"github.com/holdfast-db/holdfast/fsm/draw"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
)

// These tests check that queue timers fire at the same moment after a snapshot restore. instants_test.go explains the
// method.

// queueHistory creates a queue of eight visitors whose draw is complete, starts recording log entries, and gives the
// first three visitors their turn.
func queueHistory(t *testing.T) (*history, *queue) {
	q := newQueue(t, eventspec.QueueRules{CallMs: 2500, IdleMs: 2000, SessionMs: 5000, OfferMs: 1500}, 8)
	h := record(q.shard)
	q.must(holdfast.OK, &command.AdvanceQueue{Count: 3})
	return h, q
}

func (q *queue) stateOf(person int) func() any {
	return func() any { return q.entryView(person).State }
}

var queueInstants = map[string]func(t *testing.T) *history{
	"turns and sessions end": func(t *testing.T) *history {
		h, q := queueHistory(t)
		q.redeem(holdfast.OK, 0)
		q.redeem(holdfast.OK, 1)
		// The second visitor asks for a blocked seat. Even a refused request resets the idle timeout, so their session
		// lasts beyond its original deadline.
		q.must(holdfast.OK, &command.Block{Seats: []holdfast.SeatIndex{9}})
		q.wait(1_500)
		q.must(holdfast.SeatRestricted, holdBy(queueKey(1), 9))
		h.at("an idle session ends", q.entryView(0).Until, q.stateOf(0))
		h.at("a turn ends", q.entryView(2).Until, q.stateOf(2))
		q.must(holdfast.SeatRestricted, holdBy(queueKey(1), 9))
		h.at("a session ends after its longest time", q.entryView(1).Until, q.stateOf(1))
		return h
	},
	"a session outlasts a pause": func(t *testing.T) *history {
		h, q := queueHistory(t)
		q.redeem(holdfast.OK, 0)
		q.wait(500)
		q.must(holdfast.OK, &command.SetQueue{Change: holdfast.QueuePause})
		q.wait(3_000)
		q.must(holdfast.OK, &command.SetQueue{Change: holdfast.QueueResume})
		h.at("the session ends", q.entryView(0).Until, q.stateOf(0))
		h.at("the turn ends", q.entryView(1).Until, q.stateOf(1))
		return h
	},
	"offers end": func(t *testing.T) *history {
		h, q := queueHistory(t)
		q.redeem(holdfast.OK, 1)
		q.blockAllBut(1, 2)
		r := q.must(holdfast.OK, holdBy(queueKey(1), 1, 2))
		for _, i := range []int{2, 3} {
			q.must(holdfast.OK, &command.JoinWaitlist{
				Proof: q.proof(i),
				Count: 2,
			})
		}
		q.must(holdfast.OK, &command.Release{Buyer: queueKey(1).Buyer(), Hold: r.Hold})
		for offer, person := range []int{2, 3} {
			v, _ := q.m.Hold(offerID(theEvent, uint64(offer+1)))
			h.at("an offer ends and the next is made", v.Deadline, q.stateOf(person))
		}
		return h
	},
	"a queue and a sale open": func(t *testing.T) *history {
		h := record(newShard(t))
		spec := hall()
		spec.Queue = eventspec.QueueRules{Enabled: true, OpensMs: 20_000, DrawMs: 30_000, SaleMs: 40_000}
		h.must(holdfast.OK, &command.PutEvent{Spec: spec})
		h.must(holdfast.OK, &command.OpenQueue{Secret: holdfast.QueueSecret{1}})
		line := func() any {
			v, _ := h.m.Queue(theEvent)
			return v.State
		}
		h.atWall("the queue opens", 20_000, 1, line)
		h.atWall("the queue is frozen for the draw", 30_000, 1, line)
		h.atWall("the sale opens", 40_000, 1, func() any {
			v, _ := h.m.Event(theEvent)
			return v.Sale
		})
		return h
	},
	"a draw without its beacon": func(t *testing.T) *history {
		q := &queue{shard: newSale(t)}
		h := record(q.shard)
		key := ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize)).Public().(ed25519.PublicKey)
		spec := hall()
		spec.Queue = eventspec.QueueRules{
			Enabled:    true,
			FallbackMs: 5_000,
			Beacon: holdfast.Beacon{
				Kind:      holdfast.BeaconChain,
				PublicKey: [32]byte(key),
				GenesisMs: 1_000,
				PeriodMs:  2_000,
			},
		}
		q.must(holdfast.OK, &command.PutEvent{ExpectedVersion: 1, Spec: spec})
		q.must(holdfast.OK, &command.OpenQueue{Secret: holdfast.QueueSecret{1}})
		q.join(2)
		q.must(holdfast.OK, &command.SetQueue{Change: holdfast.QueueFreeze})
		frozen := holdfast.WallMs(q.queueView().FrozenAt)
		without := spec.Queue.Beacon.RoundTimeMs(draw.RoundFor(&spec.Queue.Beacon, frozen)) + 5_000
		h.atWall("the draw is possible without the beacon", without, 1,
			h.outcome(func() command.Command { return &command.Draw{} }))
		return h
	},
	"queue entries are deleted": func(t *testing.T) *history {
		h, q := queueHistory(t)
		q.must(holdfast.OK, &command.LeaveQueue{Proof: q.proof(7)})
		q.must(holdfast.OK, &command.SetSale{State: holdfast.SaleClosed})
		h.atWall("a queue entry is deleted", q.m.WallMs()+entryRetentionMs, 5, q.stateOf(7))
		return h
	},
}

func TestQueueSchedulesSurviveARestore(t *testing.T) {
	for name, story := range queueInstants {
		t.Run(name, func(t *testing.T) { story(t).restoreEverywhere() })
	}
}
