package fsm

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"testing"

	"github.com/holdfast-db/holdfast/fsm/draw"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/state/seating"
	"github.com/holdfast-db/holdfast/internal/testkit/soak"
)

// randomQueuePayments generates random commands for payments and for a waiting room. To hold seats, buyers must have
// been admitted from the queue or have an offer from the waitlist. Seats that are released, refunded or not paid for
// are offered to the waitlist.
type randomQueuePayments struct {
	randomPayments
	entered int            // number of people who tried to join the queue
	people  []int          // the person who owns each queue number
	pending []int          // people whose JoinBatch has no result yet
	offers  uint64         // number of waitlist offers already added to randomPayments.holds
	was     map[string]int // how often each kind of situation occurred, by name
	before  map[holdfast.HoldID]holdRecord
}

// newRandomQueuePayments creates a sale of six seats, and a generator of random commands for it. The sale has a queue,
// fees, tax, promotion codes and short timeouts.
func newRandomQueuePayments(t testing.TB, seed uint64) (*shard, *randomQueuePayments) {
	s := newCheckout(t, func(spec *eventspec.Spec) {
		spec.Tiers = spec.Tiers[:1]
		spec.Allocations = nil
		spec.Sections = []eventspec.Section{
			{Name: "row", Tier: eventspec.TierOf(0), Rows: []eventspec.Row{{Label: "A", Seats: 6}}},
		}
		spec.HoldRules = eventspec.HoldRules{
			HoldTTLMs:     8000,
			PayWindowMs:   5000,
			CoolDownMs:    1000,
			ManyOpenHolds: seed%3 == 0,
			SeatsPerBuyer: uint16(seed % 2 * 3),
		}
		spec.PaymentRules.AutoCaptureWindowMs = 5000
		spec.PaymentRules.PayAgainMs = 9000
		spec.PaymentRules.FeePerOrderMinor = 150
		spec.PaymentRules.TaxBps = 700
		spec.PaymentRules.KeepFees = true
		spec.PaymentRules.AllowInvoices = seed%2 == 0
		spec.PaymentRules.Promos = []eventspec.Promo{
			{Code: holdfast.PromoCode{1}, Bps: 10_000, UsesMax: 3},
			{Code: holdfast.PromoCode{2}, AmountMinor: 777, UsesMax: 5},
		}
		spec.Queue = eventspec.QueueRules{
			Enabled:   true,
			Ceiling:   6,
			SessionMs: 30_000,
			IdleMs:    6000,
			CallMs:    8000,
			OfferMs:   7000,
		}
	})
	s.must(holdfast.OK, &command.Subscribe{})
	q := &queue{shard: s}
	q.must(holdfast.OK, &command.OpenQueue{Secret: holdfast.QueueSecret{1}})
	q.join(1)
	q.must(holdfast.OK, &command.Draw{})
	return s, &randomQueuePayments{
		randomPayments: randomPayments{Rand: rand.New(rand.NewPCG(seed, 6))},
		entered:        1,
		people:         []int{0},
		was:            map[string]int{},
	}
}

// proof picks one of the 14 most recent visitors at random, and returns the proof of that visitor's position in the queue.
func (r *randomQueuePayments) proof() command.Proof {
	number := max(0, len(r.people)-1-r.IntN(14))
	return command.Proof{QueueNumber: holdfast.QueueNumber(number), Key: queueKey(r.people[number])}
}

func (r *randomQueuePayments) command(s *shard) command.Command {
	for r.offers < s.m.event(theEvent).Serials.Offer {
		r.offers++
		r.holds = append(r.holds, offerID(theEvent, r.offers))
	}
	hold := r.some(r.holds)
	v, _ := s.m.Hold(hold)
	switch r.IntN(30) {
	case 0, 1:
		r.entered++
		r.pending = append(r.pending, r.entered)
		return &command.JoinBatch{Count: 1, Root: draw.Leaf(theEvent, queueKey(r.entered))}
	case 2, 3, 4:
		return &command.AdvanceQueue{Count: uint32(1 + r.IntN(3))}
	case 5, 6, 7, 8:
		return &command.StartSession{Proof: r.proof()}
	case 9:
		if r.IntN(4) == 0 {
			return &command.LeaveQueue{Proof: r.proof()}
		}
	case 10, 11:
		if s.index%600 > 350 { // let the waitlist drain periodically, so late payments can get seats
			return &command.LeaveWaitlist{Buyer: r.proof().Key.Buyer()}
		}
		return &command.JoinWaitlist{
			Proof: r.proof(),
			Count: uint8(1 + r.IntN(3)),
		}
	case 14:
		return &command.LeaveWaitlist{Buyer: r.proof().Key.Buyer()}
	case 15:
		return &command.Release{Buyer: v.Buyer, Hold: hold}
	case 16:
		switch r.IntN(12) {
		case 0:
			return &command.SetQueue{Change: holdfast.QueuePause}
		case 1:
			return &command.SetSale{State: holdfast.SalePaused}
		}
	case 20, 21:
		if e := s.m.event(theEvent); e.saleState != holdfast.SaleOpen {
			return &command.SetSale{State: holdfast.SaleOpen}
		} else if e.queue.paused {
			return &command.SetQueue{Change: holdfast.QueueResume}
		}
	case 12: // refund a random order, so that the event does not stay sold out
		for _, o := range s.m.state.orders.All() {
			if h := s.m.state.holds.At(o.Hold); h.UnitCount > 0 && r.IntN(3) == 0 {
				return &command.Refund{Order: h.ID.Order(), Reason: holdfast.RefundOrganizer, ReturnSeats: true}
			}
		}
	case 17, 18, 19: // if a restore has suspended payments, resume them, so that the run does not stall
		if life, paused := s.m.RestoreEpoch(); paused && r.IntN(3) == 0 {
			return &command.SetRestoreEpoch{RestoreEpoch: life, Reconciled: true}
		}
	}
	c := r.randomPayments.command(s)
	switch c := c.(type) {
	case *command.Hold:
		// The new hold is already in r.holds, but the shard may still refuse it. Remove it for now; r.after adds it
		// back if the command succeeds.
		r.holds = r.holds[:len(r.holds)-1]
		c.Buyer = r.proof().Key.Buyer()
		// Try a few times to find a buyer who has a shopping session but no hold, so that the command can succeed.
		for range 8 {
			if slot := s.m.findBuyer(s.m.event(theEvent), c.Buyer); slot != 0 && s.m.sessionTimers.Has(slot) {
				break
			}
			c.Buyer = r.proof().Key.Buyer()
		}
	case *command.BeginPayment:
		if r.IntN(2) == 0 {
			c.Capture = holdfast.CaptureAutomatic
		}
	case *command.ReportUnmatchedPayment:
		// Often change the command to report a late payment, where the buyer was charged after the hold had ended.
		for _, p := range s.m.state.payments.All() {
			if p.Seats != 0 && p.Order == 0 && p.Captured == 0 && !p.costsNothing() && s.m.findHold(p.Hold) == 0 &&
				r.IntN(2) == 0 {
				c.Hold = p.Hold
				c.Attempt = p.Attempt
				c.Amount = eur(p.Quote.TotalMinor)
				c.Captured = true
				c.Payment = fmt.Sprintf("pi_%x_%d", p.Hold[12:], p.Attempt)
			}
		}
	}
	return c
}

// after is called after each log entry. It records which visitors joined, which holds were created, and how existing
// holds changed.
func (r *randomQueuePayments) after(s *shard, cmds []command.Command, results []command.Result) {
	for i, c := range cmds {
		switch c.(type) {
		case *command.Hold:
			if results[i].Outcome == holdfast.OK {
				r.holds = append(r.holds, results[i].Hold)
			}
		case *command.JoinBatch:
			if results[i].Outcome == holdfast.OK {
				equal(s, "number of the new queue entry", results[i].QueueNumber, holdfast.QueueNumber(len(r.people)))
				r.people = append(r.people, r.pending[0])
			}
			r.pending = r.pending[1:]
		}
	}
	now := map[holdfast.HoldID]holdRecord{}
	for _, h := range s.m.state.holds.All() {
		now[h.ID] = *h
		kind := map[bool]string{true: "an offer", false: "a hold"}[isOffer(h.ID)]
		before, known := r.before[h.ID]
		_, ended := s.m.HoldEndReason(h.ID)
		switch {
		case !known && ended:
			r.was[kind+" is rescued"]++
		case !known:
			r.was[kind+" is made"]++
		case before.State != h.State:
			r.was[kind+" is "+h.State.String()]++
		case h.State == holdfast.HoldSold && before.UnitCount > h.UnitCount && s.m.state.orders.At(h.Order).State != holdfast.OrderCancelled:
			r.was["seats of "+kind+" are refunded and go back"]++
		}
	}
	for id, h := range r.before {
		if _, there := now[id]; !there {
			kind := map[bool]string{true: "an offer", false: "a hold"}[isOffer(id)]
			r.was[kind+" is "+h.State.String()+" and ends"]++
		}
	}
	r.before = now
}

// checkNoOvertaking checks that no seat stays available while an eligible visitor on the waitlist wants it.
func checkNoOvertaking(s *shard) {
	e := s.m.event(theEvent)
	if e.saleState != holdfast.SaleOpen || s.m.state.pausedAfterRestore {
		return
	}
	for _, slot := range e.waitlist {
		r := s.m.state.waitlist.At(slot)
		b := s.m.state.buyers.At(r.Buyer)
		if b.NewestHold != 0 && !e.rules.ManyOpenHolds || uint32(r.Count) > e.remainingLimit(b.Tickets) ||
			r.Position > e.queue.calledUpTo {
			continue
		}
		if s.m.picker.Pick(&e.units,
			&seating.Request{Selections: r.selections()}) == holdfast.OK {
			s.Fatalf("entry %d: seats %v are available, but %s is on the waitlist for %d",
				s.index, s.m.picker.Units, b.ID, r.Count)
		}
	}
}

// TestRandomPaymentsInAQueueKeepTheLedger applies random payment commands to an event with a waiting room, and checks
// that the money adds up. It also checks that no seat stays available while someone on the waitlist wants it, and that no
// waitlist offers are made while payments are suspended.
func TestRandomPaymentsInAQueueKeepTheLedger(t *testing.T) {
	seeds := soak.Pick[uint64](3, 16)
	was := map[string]int{}
	for seed := range seeds {
		s, r := newRandomQueuePayments(t, seed)
		r.was = was
		theBank := &bank{lost: map[string]int64{}, owed: map[holdfast.EffectID]holdfast.Effect{}, counted: map[string]bool{}}
		twin := &shard{TB: t, m: restored(t, snapshot(t, s.m)), index: s.index}
		for i := range 1500 {
			var cmds []command.Command
			for range r.IntN(6) {
				cmds = append(cmds, r.command(s))
			}
			step := []uint32{0, 3, 500, 500}[r.IntN(4)]
			_, suspended := s.m.RestoreEpoch()
			offers := s.m.event(theEvent).Serials.Offer
			results := s.entry(step, cmds...)
			for i, result := range results {
				if result.Outcome == holdfast.OK && !result.Repeated {
					theBank.see(s.m, cmds[i])
				}
			}
			theBank.agree(s)
			r.after(s, cmds, results)
			checkNoOvertaking(s)
			if _, still := s.m.RestoreEpoch(); suspended && still && s.m.event(theEvent).Serials.Offer != offers {
				t.Fatalf("seed %d, entry %d: seats were offered while payments are suspended", seed, s.index)
			}
			twin.entry(step, cmds...)
			if !bytes.Equal(s.out.Results, twin.out.Results) {
				t.Fatalf("seed %d, entry %d: the restored machine returned different results", seed, s.index)
			}
			if i%50 == 0 {
				b := snapshot(t, s.m)
				if !bytes.Equal(b, snapshot(t, twin.m)) {
					t.Fatalf("seed %d, entry %d: the restored machine has a different state", seed, s.index)
				}
				twin.m = restored(t, b)
			}
		}
	}
	t.Log(was)
	for _, what := range []string{"a hold is made", "an offer is made", "an offer is paying", "an offer is closing", "an offer is cancelling", "an offer is sold",
		"an offer is held and ends", "an offer is closing and ends", "an offer is cancelling and ends", "a hold is closing and ends", "a hold is rescued", "an offer is rescued",
		"seats of a hold are refunded and go back", "seats of an offer are refunded and go back"} {
		if was[what] == 0 && soak.Enabled() {
			t.Errorf("this never happened: %s", what)
		}
	}
}
