package fsm

import (
	"testing"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
)

// newPaidQueue creates a sale with a queue and online payments. Two seats are available, and one visitor has been admitted.
func newPaidQueue(t *testing.T) *queue {
	q := &queue{shard: newCheckout(t)}
	spec := hall()
	spec.Queue = eventspec.QueueRules{Enabled: true, IdleMs: 600_000, OfferMs: 60_000}
	spec.PaymentRules = eventspec.PaymentRules{
		Mode:                holdfast.ModeTest,
		Account:             "acct",
		AutoCaptureWindowMs: 5_000,
		PayAgainMs:          5_000,
	}
	spec.HoldRules.HoldTTLMs = 5_000
	spec.HoldRules.PayWindowMs = 5_000
	q.must(holdfast.OK, &command.PutEvent{ExpectedVersion: 1, Spec: spec})
	q.must(holdfast.OK, &command.OpenQueue{Secret: holdfast.QueueSecret{1}})
	q.join(1)
	q.must(holdfast.OK, &command.Draw{})
	q.join(2)
	q.must(holdfast.OK, &command.AdvanceQueue{Count: 1})
	q.redeem(holdfast.OK, 0)
	q.blockAllBut(1, 2)
	return q
}

// The begins helper makes the first visitor hold the two available seats and start paying. If withWaitlist is set, a second
// visitor joins the waitlist for two seats.
func (q *queue) begins(capture holdfast.CaptureMethod, withWaitlist bool) command.Result {
	r := q.must(holdfast.OK, holdBy(queueKey(0), 1, 2))
	c := begin(r, 1)
	c.Buyer = queueKey(0).Buyer()
	c.Capture = capture
	q.must(holdfast.OK, c)
	if withWaitlist {
		q.must(holdfast.OK, &command.JoinWaitlist{
			Proof: q.proof(1),
			Count: 2,
		})
	}
	return r
}

// The offered helper checks that the visitor on the waitlist has been offered two seats.
func (q *queue) offered() {
	q.Helper()
	h, ok := q.firstOffer()
	if !ok || h.Buyer != queueKey(1).Buyer() || len(h.Seats) != 2 {
		q.Errorf("the offer is %+v (found: %t)", h, ok)
	}
}

func (q *queue) firstOffer() (holdfast.Hold, bool) {
	id := offerID(theEvent, 1)
	id[6] = byte(q.m.state.restoreEpoch)
	return q.m.Hold(id)
}

// TestSeatsOfFailedPaymentsAreOffered: seats that become available after a failed payment or a refund are offered to the
// waitlist.
func TestSeatsOfFailedPaymentsAreOffered(t *testing.T) {
	t.Run("after the grace period", func(t *testing.T) {
		q := newPaidQueue(t)
		q.begins(holdfast.CaptureManual, true)
		q.wait(5_000 + 15_000)
		q.offered()
	})
	t.Run("after the provider cancelled the payment", func(t *testing.T) {
		q := newPaidQueue(t)
		q.begins(holdfast.CaptureAutomatic, true)
		q.wait(5_000 + 15_000)
		effects := q.m.Effects(1, 10)
		q.must(holdfast.OK, &command.AckEffect{Effect: effects[0].ID, Result: holdfast.EffectDone, Amount: eur(0)})
		q.offered()
	})
	t.Run("after an unpaid order expired", func(t *testing.T) {
		q := newPaidQueue(t)
		r := q.begins(holdfast.CaptureManual, true)
		effect := q.must(holdfast.OK, paidBy(r, 1, "pi_1")).Effect
		q.must(holdfast.OK, &command.AckEffect{Effect: effect, Result: holdfast.EffectFailed, Amount: eur(0)})
		q.wait(5_000)
		q.offered()
	})
	t.Run("after a refund", func(t *testing.T) {
		q := newPaidQueue(t)
		r := q.begins(holdfast.CaptureManual, true)
		q.must(holdfast.OK, paidBy(r, 1, "pi_1"))
		q.must(holdfast.OK, &command.Refund{Order: r.Hold.Order(), Reason: holdfast.RefundBuyer, ReturnSeats: true})
		q.offered()
	})
}

// TestNoOffersWhileSuspended: after a restore from backup, payments are suspended, so seats must not be offered to the
// waitlist. They are offered as soon as payments resume, before any other buyer can hold them.
func TestNoOffersWhileSuspended(t *testing.T) {
	q := newPaidQueue(t)
	r := q.begins(holdfast.CaptureManual, true)
	q.must(holdfast.OK, &command.SetRestoreEpoch{RestoreEpoch: 1})
	q.must(holdfast.EventPaused, &command.AdvanceQueue{Count: 1})
	q.must(holdfast.OK, &command.CancelPayment{Hold: r.Hold, Buyer: queueKey(0).Buyer()})
	q.must(holdfast.OK, &command.Release{Hold: r.Hold, Buyer: queueKey(0).Buyer()})
	if h, ok := q.firstOffer(); ok {
		t.Errorf("seats were offered while payments are suspended: %+v", h)
	}
	q.must(holdfast.OK, &command.SetRestoreEpoch{RestoreEpoch: 1, Reconciled: true})
	q.offered()
}

// A payment that arrives after the buyer's shopping session has ended still buys the seats, unless they were offered to
// the waitlist.
func TestLatePaymentNeedsNoSession(t *testing.T) {
	for _, returns := range []bool{false, true} {
		q := newPaidQueue(t)
		r := q.begins(holdfast.CaptureAutomatic, returns)
		q.wait(5_000 + 15_000)
		effects := q.m.Effects(1, 10)
		q.must(holdfast.OK, &command.AckEffect{Effect: effects[0].ID, Result: holdfast.EffectDone, Amount: eur(0)})
		q.must(holdfast.OK, &command.ReportUnmatchedPayment{
			Hold:     r.Hold,
			Attempt:  1,
			Amount:   r.Amount,
			Captured: true,
			Mode:     holdfast.ModeTest,
			Account:  "acct",
			Payment:  "pi_1",
		})
		p, _ := q.m.Payment("pi_1")
		want := holdfast.Ledger{Captured: r.Amount.AmountMinor, NetSales: r.Amount.AmountMinor}
		if returns {
			want.NetSales = 0
			want.Owed = r.Amount.AmountMinor
		}
		if p.Ledger != want {
			t.Errorf("with a waitlist: %t; ledger %+v, want %+v", returns, p.Ledger, want)
		}
		if !returns {
			equal(t, "the place", q.entryView(0).State, holdfast.QueueEntryFinished)
		}
	}
}
