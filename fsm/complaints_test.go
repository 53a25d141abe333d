package fsm

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/holdfast-db/holdfast/fsm/draw"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
)

// These tests cover the most common complaints about other ticketing systems, where a shard's rules can prevent the
// problem.

// queue is a test shard whose event has a waiting room.
type queue struct {
	*shard
	people int
}

func queueKey(i int) (k holdfast.QueueKey) {
	copy(k[:], fmt.Sprintf("person %d", i))
	return k
}

// newUnopenedQueue creates an event that is on sale and has the given queue rules. Its queue is not open yet.
func newUnopenedQueue(t testing.TB, rules eventspec.QueueRules) *queue {
	return &queue{shard: newSale(t, func(spec *eventspec.Spec) { spec.Queue = rules })}
}

// newQueue opens a sale with the given number of people in its queue. Person 0 is first, person 1 second, and so on.
func newQueue(t testing.TB, rules eventspec.QueueRules, people int) *queue {
	t.Helper()
	rules.Enabled = true
	q := newUnopenedQueue(t, rules)
	q.must(holdfast.OK, &command.OpenQueue{Secret: holdfast.QueueSecret{1}})
	// Only the first visitor joins before the draw. The others line up behind, which makes the order predictable.
	q.join(min(people, 1))
	q.must(holdfast.OK, &command.Draw{})
	q.join(people - q.people)
	return q
}

func (q *queue) join(n int) {
	for range n {
		q.must(holdfast.OK, &command.JoinBatch{Count: 1, Root: draw.Leaf(theEvent, queueKey(q.people))})
		q.people++
	}
}

func (q *queue) proof(i int) command.Proof {
	return command.Proof{QueueNumber: holdfast.QueueNumber(i), Key: queueKey(i)}
}

func (q *queue) redeem(want holdfast.Outcome, i int) command.Result {
	q.Helper()
	return q.must(want, &command.StartSession{Proof: q.proof(i)})
}

func (q *queue) queueView() holdfast.Queue {
	v, _ := q.m.Queue(theEvent)
	return v
}

// admitUntil advances the queue once a second until it is person i's turn, and returns how many seconds that took.
func (q *queue) admitUntil(i int) (seconds int) {
	q.Helper()
	for ; q.entryView(i).State == holdfast.QueueEntryWaiting || q.entryView(i).State == holdfast.QueueEntryRequeued; seconds++ {
		if seconds > 1000 {
			q.Fatalf("person %d is never called: %+v; got seconds = %v, want at most 1000", i, q.queueView(), seconds)
		}
		q.must(holdfast.OK, &command.AdvanceQueue{Count: 10})
		q.wait(1_000)
	}
	return seconds
}

func (q *queue) entryView(i int) holdfast.QueueEntry {
	p := q.proof(i)
	v, _ := q.m.QueueEntry(theEvent, &command.Proof{QueueNumber: p.QueueNumber, Key: p.Key, Path: p.Path})
	return v
}

func TestLeavingDoesNotBlockTheQueue(t *testing.T) {
	q := newQueue(t, eventspec.QueueRules{CallMs: 5000, Ceiling: 3}, 40)
	for i := range 30 { // 30 of 40 people give up: half leave the queue, half just disappear
		if i%2 == 0 {
			q.must(holdfast.OK, &command.LeaveQueue{Proof: q.proof(i)})
		}
	}
	if s := q.admitUntil(35); s > 60 {
		t.Errorf("the 36th person waited %d s behind people who had left, want at most 60", s)
	}
	q.redeem(holdfast.OK, 35)
	equal(t, "people who left", q.queueView().Counts[holdfast.QueueEntryLeft], 15)
	equal(t, "state of a person who disappeared", q.entryView(1).State, holdfast.QueueEntryNoShow)
	q.redeem(holdfast.TurnMissed, 1)
	q.admitUntil(1)
	q.redeem(holdfast.OK, 1)
}

func TestEveryEntryIsCountedOnce(t *testing.T) {
	q := newQueue(t, eventspec.QueueRules{CallMs: 3000, IdleMs: 10_000}, 60)
	q.must(holdfast.OK, &command.AdvanceQueue{Count: 20})
	q.redeem(holdfast.OK, 0)
	q.redeem(holdfast.OK, 1)
	q.must(holdfast.OK, &command.LeaveQueue{Proof: q.proof(50)})
	q.wait(20_000)
	q.redeem(holdfast.TurnMissed, 2)
	v := q.queueView()
	sum := uint32(0)
	for _, n := range v.Counts {
		sum += n
	}
	equal(t, "places", sum, v.Joined)
	equalAll(
		t,
		"expired sessions, people who left, and people who came too late",
		[]uint32{
			v.Counts[holdfast.QueueEntrySessionExpired],
			v.Counts[holdfast.QueueEntryLeft],
			v.Counts[holdfast.QueueEntryRequeued],
		},
		2,
		1,
		1,
	)
}

func TestATwiceJoinedKeyHasOneSession(t *testing.T) {
	q := newQueue(t, eventspec.QueueRules{}, 1)
	q.must(holdfast.OK, &command.JoinBatch{Count: 1, Root: draw.Leaf(theEvent, queueKey(0))})
	q.must(holdfast.OK, &command.AdvanceQueue{Count: 9})
	q.must(holdfast.OK, &command.AdvanceQueue{Count: 9})
	again := command.Proof{QueueNumber: 1, Key: queueKey(0)}
	q.redeem(holdfast.OK, 0)
	r := q.must(holdfast.OK, &command.StartSession{Proof: again})
	equal(t, "queue entry in the answer to the second proof", r.QueueNumber, 0)
	equal(t, "sessions", q.queueView().Sessions, 1)
}

// Visitors join the queue again, before and after the draw, through frontends that do not know their first queue entry.
// The extra entries must give them neither an earlier turn nor a second session. When a visitor leaves the queue, all
// their entries must end.
func TestOneKeyIsOneVisitor(t *testing.T) {
	for seed := range uint64(50) {
		r := rand.New(rand.NewPCG(seed, 7))
		q := newUnopenedQueue(t, eventspec.QueueRules{
			Enabled: true, CallMs: 3_600_000, IdleMs: 3_600_000, SessionMs: 7_200_000, Ceiling: 1000})
		q.must(holdfast.OK, &command.OpenQueue{Secret: holdfast.QueueSecret{byte(seed + 1)}})
		var people []int       // the person who owns each entry
		first := map[int]int{} // each person's first entry
		admitted := map[int]bool{}
		join := func(n int) {
			for range n {
				person := r.IntN(8)
				if _, again := first[person]; !again {
					first[person] = len(people)
				}
				q.must(holdfast.OK, &command.JoinBatch{Count: 1, Root: draw.Leaf(theEvent, queueKey(person))})
				people = append(people, person)
			}
		}
		proof := func(entry int) command.Proof {
			return command.Proof{QueueNumber: holdfast.QueueNumber(entry), Key: queueKey(people[entry])}
		}
		position := func(entry int) holdfast.QueuePosition {
			p := proof(entry)
			v, _ := q.m.QueueEntry(theEvent, &command.Proof{QueueNumber: p.QueueNumber, Key: p.Key, Path: nil})
			return v.Position
		}
		join(12)
		q.must(holdfast.OK, &command.Draw{})
		join(12)
		turns := map[int]holdfast.QueuePosition{} // each person's position, based on the first entry only
		for person, entry := range first {
			turns[person] = position(entry)
		}
		for range 60 {
			q.must(holdfast.OK, &command.AdvanceQueue{Count: uint32(r.IntN(3))})
			entry := r.IntN(len(people))
			person := people[entry]
			called := q.queueView().CalledUpTo
			outcome := q.entry(0, &command.StartSession{Proof: proof(entry)})[0].Outcome
			if outcome == holdfast.OK && turns[person] >= called {
				t.Fatalf("seed %d: entry %d was admitted, but the turn of person %d is at %d of %d",
					seed, entry, person, turns[person], called)
			}
			admitted[person] = admitted[person] || outcome == holdfast.OK
			if turns[person] < called && entry == first[person] && outcome != holdfast.OK {
				t.Fatalf("seed %d: the first entry of person %d is called, but the answer is %s",
					seed, person, outcome.String())
			}
			sessions := 0
			for _, in := range admitted {
				if in {
					sessions++
				}
			}
			equal(t, "sessions", int(q.queueView().Sessions), sessions)
		}
		left := people[r.IntN(len(people))]
		q.must(holdfast.OK, &command.LeaveQueue{Proof: proof(first[left])})
		for entry, person := range people {
			if person == left {
				q.must(holdfast.QueueEntryUsed, &command.StartSession{Proof: proof(entry)})
			}
		}
	}
}

func TestAnAbandonedHoldReturnsAndCannotBeRenewedForEver(t *testing.T) {
	q := newQueue(t, eventspec.QueueRules{}, 2)
	q.must(holdfast.OK, &command.AdvanceQueue{Count: 9})
	q.redeem(holdfast.OK, 0)
	h := q.must(holdfast.OK, holdBy(queueKey(0), 1))
	q.must(holdfast.OK, &command.Extend{Buyer: queueKey(0).Buyer(), Hold: h.Hold})
	q.must(holdfast.HoldNotExtendable, &command.Extend{Buyer: queueKey(0).Buyer(), Hold: h.Hold})
	q.wait(600_000)
	view, _ := q.m.Event(theEvent)
	equal(t, "held seats", view.Total.Held, 0)
	// When the hold expired, the visitor's session ended too, and the visitor moved to the end of the queue.
	q.must(holdfast.SessionRequired, holdBy(queueKey(0), 1))
	q.redeem(holdfast.TurnPending, 0)
	equal(t, "position after the hold expired", q.entryView(0).Position, 2)
}

func TestYourOwnHoldDoesNotBlockYou(t *testing.T) {
	q := newQueue(t, eventspec.QueueRules{}, 1)
	q.must(holdfast.OK, &command.AdvanceQueue{Count: 1})
	q.redeem(holdfast.OK, 0)
	h := q.must(holdfast.OK, holdBy(queueKey(0), 1, 2))
	r := q.must(holdfast.BuyerHasHold, holdBy(queueKey(0), 1, 2))
	equal(t, "the hold that the refusal names", r.Hold, h.Hold)
	// Refusing the second hold must not have ended the buyer's shopping session.
	q.redeem(holdfast.OK, 0)
	q.must(holdfast.OK, &command.Swap{Buyer: queueKey(0).Buyer(), Hold: h.Hold, Selections: seatsWanted(2, 3)})
	q.must(holdfast.OK, &command.Release{Buyer: queueKey(0).Buyer(), Hold: h.Hold})
	q.must(holdfast.OK, holdBy(queueKey(0), 1, 2))
}

func TestWaitlistFollowsQueueOrderAndShowsRank(t *testing.T) {
	q := newQueue(t, eventspec.QueueRules{OfferMs: 10_000, IdleMs: 3_600_000, SessionMs: 3_600_000}, 6)
	q.must(holdfast.OK, &command.AdvanceQueue{Count: 4})
	q.redeem(holdfast.OK, 0)
	q.must(holdfast.WaitlistNotNeeded, &command.JoinWaitlist{
		Proof: q.proof(4),
		Count: 2,
	})
	q.blockAllBut(1, 2)
	h := q.must(holdfast.OK, holdBy(queueKey(0), 1, 2))
	// Join the waitlist out of order: ranks must follow the queue positions, not the order of these requests.
	for _, i := range []int{4, 2, 5} {
		q.must(holdfast.OK, &command.JoinWaitlist{
			Proof: q.proof(i),
			Count: 2,
		})
	}
	equal(t, "waitlist rank of person 2", q.entryView(2).WaitlistRank, 0)
	equal(t, "waitlist rank of person 4", q.entryView(4).WaitlistRank, 1)

	q.must(holdfast.OK, &command.Release{Buyer: queueKey(0).Buyer(), Hold: h.Hold})
	equal(t, "person 2 after the release", q.entryView(2).State, holdfast.QueueEntryOffered)
	// The released seats were offered to person 2 on the waitlist, so even an admitted buyer cannot take them.
	q.must(holdfast.SeatHeld, holdBy(queueKey(0), 1))
	q.wait(11_000)
	equal(t, "person 2 after the offer expired", q.entryView(2).State, holdfast.QueueEntrySessionExpired)
	equal(t, "person 4 after the offer to person 2 expired", q.entryView(4).State, holdfast.QueueEntryOffered)
	v, _ := q.m.Visitor(theEvent, queueKey(4).Buyer())
	q.must(holdfast.OK, &command.Sell{
		Hold:     v.Holds[0],
		SaleKind: holdfast.SoldByInvoice,
		Amount:   q.amountOf(v.Holds[0]),
	})
	equal(t, "person 4 after the purchase", q.entryView(4).State, holdfast.QueueEntryFinished)
	equal(t, "people on the waitlist", q.queueView().Waitlisted, 1)
}

func TestNothingIsOfferedWhenTheSaleIsNotOpen(t *testing.T) {
	q := newQueue(t, eventspec.QueueRules{}, 3)
	q.must(holdfast.OK, &command.AdvanceQueue{Count: 1})
	q.redeem(holdfast.OK, 0)
	q.blockAllBut(1)
	h := q.must(holdfast.OK, holdBy(queueKey(0), 1))
	q.must(holdfast.OK, &command.JoinWaitlist{
		Proof: q.proof(1),
		Count: 1,
	})
	q.must(holdfast.OK, &command.SetSale{State: holdfast.SalePaused})
	q.must(holdfast.OK, &command.Release{Buyer: queueKey(0).Buyer(), Hold: h.Hold})
	equal(t, "while the sale is paused", q.entryView(1).State, holdfast.QueueEntryWaiting)
	q.must(holdfast.OK, &command.SetSale{State: holdfast.SaleOpen})
	equal(t, "when it goes on", q.entryView(1).State, holdfast.QueueEntryOffered)
}

func TestFreezingStockCostsTheTurn(t *testing.T) {
	q := newQueue(t, eventspec.QueueRules{CallMs: 30_000}, 3)
	frozen := 0
	for range 20 { // a bot holds seats until they expire, then tries again immediately
		q.must(holdfast.OK, &command.AdvanceQueue{Count: 1})
		if r := q.entry(0, &command.StartSession{Proof: q.proof(0)})[0]; r.Outcome != holdfast.OK {
			break
		}
		if r := q.entry(0, holdBy(queueKey(0), 1))[0]; r.Outcome == holdfast.OK {
			frozen++
		}
		q.join(30) // more people keep joining
		q.wait(310_000)
	}
	if frozen != 1 {
		t.Errorf("one queue entry blocked seats %d times, want 1", frozen)
	}
}

func TestManyTabsAreOneBuyer(t *testing.T) {
	q := newQueue(t, eventspec.QueueRules{}, 1)
	q.must(holdfast.OK, &command.AdvanceQueue{Count: 1})
	for range 5 {
		q.redeem(holdfast.OK, 0)
	}
	equal(t, "sessions of a buyer with five tabs", q.queueView().Sessions, 1)
	q.must(holdfast.OK, holdBy(queueKey(0), 1))
	q.must(holdfast.BuyerHasHold, holdBy(queueKey(0), 2))
}

func TestPollingForReturnsGetsNothing(t *testing.T) {
	q := newQueue(t, eventspec.QueueRules{}, 3)
	q.must(holdfast.OK, &command.AdvanceQueue{Count: 3})
	q.redeem(holdfast.OK, 0)
	q.redeem(holdfast.OK, 1)
	q.blockAllBut(1)
	h := q.must(holdfast.OK, holdBy(queueKey(0), 1))
	q.must(holdfast.OK, &command.JoinWaitlist{
		Proof: q.proof(2),
		Count: 1,
	})
	// Another buyer tries to grab the seat right after its release, in the same log entry. The waitlist must still get
	// it first.
	r := q.entry(0, &command.Release{Buyer: queueKey(0).Buyer(), Hold: h.Hold}, holdBy(queueKey(1), 1))
	equal(t, "the polling buyer's hold", r[1].Outcome, holdfast.SeatHeld)
	equal(t, "the first person on the waitlist", q.entryView(2).State, holdfast.QueueEntryOffered)
}

func holdBy(k holdfast.QueueKey, units ...holdfast.SeatIndex) *command.Hold {
	return &command.Hold{Buyer: k.Buyer(), Selections: seatsWanted(units...)}
}

func seatsWanted(units ...holdfast.SeatIndex) []command.SeatSelection {
	return []command.SeatSelection{{Kind: command.SelectSeats, Seats: units}}
}

// blockAllBut blocks all available units except the given ones.
func (q *queue) blockAllBut(units ...holdfast.SeatIndex) {
	var rest []holdfast.SeatIndex
	e := q.m.event(theEvent)
	for u := range holdfast.SeatIndex(e.units.Len()) {
		if !slices.Contains(units, u) && e.units.State(u) == holdfast.Available {
			rest = append(rest, u)
		}
	}
	q.must(holdfast.OK, &command.Block{Seats: rest})
}

func (q *queue) amountOf(id holdfast.HoldID) holdfast.Money {
	h, _ := q.m.Hold(id)
	return h.Amount
}
