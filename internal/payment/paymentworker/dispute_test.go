package paymentworker_test

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/fsm"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/payment/paymentworker"
	"github.com/holdfast-db/holdfast/internal/payment/sandbox"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
)

// A disputeStep is what the bank or the organizer does, and what the order of 10300 must be like afterwards.
type disputeStep struct {
	act                   sandbox.Act // empty: the organizer refunds the order
	amount                int64
	valid                 bool
	chargedBack, refunded int64
}

var disputeCourses = map[string][]disputeStep{
	"larger than its payment": {
		{act: sandbox.ActDispute, amount: 11110},
		{act: sandbox.ActLoseDispute, chargedBack: 11110},
	},
	"lost and then won": {
		{act: sandbox.ActDispute},
		{act: sandbox.ActLoseDispute, chargedBack: 10300},
		{act: sandbox.ActWinDispute, valid: true},
		{refunded: 10300},
	},
	"won after the tickets were refunded for nothing": {
		{act: sandbox.ActDispute},
		{act: sandbox.ActLoseDispute, chargedBack: 10300},
		{chargedBack: 10300},
		{act: sandbox.ActWinDispute, refunded: 10300},
	},
	"an inquiry that a refund ends": {
		{act: sandbox.ActInquire, valid: true},
		{refunded: 10300},
	},
	"an inquiry that becomes a dispute": {
		{act: sandbox.ActInquire, valid: true},
		{act: sandbox.ActDispute},
		{act: sandbox.ActWinDispute, valid: true},
	},
	"prevented by a block": {
		{act: sandbox.ActDispute},
		{act: sandbox.ActBlockDispute, valid: true},
	},
	"prevented by paying the buyer": {
		{act: sandbox.ActDispute},
		{act: sandbox.ActResolveDispute, chargedBack: 10300},
	},
	"two on one payment": {
		{act: sandbox.ActDispute, amount: 4000},
		{act: sandbox.ActDispute, amount: 5000},
		{act: sandbox.ActLoseDispute, chargedBack: 4000},
		{act: sandbox.ActWinDispute, chargedBack: 4000},
		{act: sandbox.ActWinDispute, valid: true},
	},
	"after a full refund": {
		{refunded: 10300},
		{act: sandbox.ActDispute, amount: 10300, refunded: 10300},
		{act: sandbox.ActLoseDispute, chargedBack: 10300, refunded: 10300},
	},
}

// Each course of a dispute reaches the order through whole webhooks, through thin ones, and through reconciliation alone.
func TestEveryCourseOfADispute(t *testing.T) {
	for name, steps := range disputeCourses {
		for _, way := range []string{"webhooks", "thin webhooks", "reconciliation"} {
			t.Run(name+"/"+way, func(t *testing.T) {
				cfg := sandbox.Config{Endpoints: []sandbox.Endpoint{{Thin: way == "thin webhooks"}}}
				inWorld(t, cfg, func(t *testing.T, w *world) {
					b := w.buy(2, "pm_card_visa")
					if way == "reconciliation" {
						w.offline()
					}
					for i, step := range steps {
						w.playDispute(b, step, way == "reconciliation", fmt.Sprint("step ", i+1))
					}
					if o, p := w.order(b), w.bank.Payments()[0]; o.Ledger.ChargedBack != p.DisputedMinor ||
						o.Ledger.Refunded != p.RefundedMinor {
						t.Errorf("the order has %+v, and the provider %+v", o.Ledger, p)
					}
				})
			})
		}
	}
}

func (w *world) playDispute(b begun, step disputeStep, repairs bool, when string) {
	if step.act == "" {
		w.must(w.refundAll(b, holdfast.RefundOrganizer))
	} else {
		w.must(w.bank.Act(b.paying.Ref, step.act, sandbox.ActArguments{AmountMinor: step.amount}))
	}
	time.Sleep(10 * time.Second)
	if repairs {
		_, err := w.worker.Reconcile(w.ctx, w.event, paymentworker.ReconcileOptions{Repair: true})
		w.must(err)
		time.Sleep(10 * time.Second)
	}
	o := w.order(b)
	got := disputeStep{step.act, step.amount, o.Tickets[0].Status == holdfast.TicketValid, o.Ledger.ChargedBack, o.Ledger.Refunded}
	if got != step {
		w.t.Errorf("%s: got %+v, want %+v", when, got, step)
	}
	if r, err := w.worker.Reconcile(w.ctx, w.event, reconcileOptions); err != nil || len(r.Differences) > 0 {
		w.t.Errorf("%s: the reconciliation returned %+v, %v", when, r.Differences, err)
	}
}

// A report that the shard does not take is no repair.
func TestRefusedDisputeIsNotCalledRepaired(t *testing.T) {
	inWorld(t, sandbox.Config{}, func(t *testing.T, w *world) {
		b := w.buy(1, "pm_card_visa")
		w.must(w.bank.Act(b.paying.Ref, sandbox.ActDispute, sandbox.ActArguments{AmountMinor: 1_000_000}))
		r, err := w.worker.Reconcile(w.ctx, w.event, paymentworker.ReconcileOptions{Repair: true})
		if err != nil || len(r.Differences) != 1 || r.Differences[0].Repaired {
			t.Errorf("the reconciliation returned %+v, %v; want len(r.Differences) = 1, r.Differences[0].Repaired = false",
				r.Differences, err)
		}
	})
}

// A thin event about a refund names only the refund.
func TestThinEventReportsAFailedRefund(t *testing.T) {
	inWorld(t, sandbox.Config{Endpoints: []sandbox.Endpoint{{Thin: true}}}, func(t *testing.T, w *world) {
		b := w.buy(2, "pm_card_refundFail")
		w.refundOne(b)
		w.await("the order says that the refund failed", 2*time.Minute, func() bool { return len(new(w.order(b)).RefundsIn(holdfast.RefundHasFailed)) > 0 })
	})
}

// Stripe calls a voided authorisation refunded.
func TestVoidIsNoRefund(t *testing.T) {
	inWorld(t, sandbox.Config{}, func(t *testing.T, w *world) {
		b := w.begin(1, 1, manual)
		w.offline()
		w.pay(b, "pm_card_visa")
		_, err := w.client.CancelPayment(w.ctx, client.HoldRef{Event: w.event, Buyer: b.hold.Buyer, Hold: b.hold.ID})
		w.must(err)
		if r := w.settled(time.Hour); r.RefundedMinor != r.Ledger.Refunded || w.bank.Payments()[0].Status != "canceled" {
			t.Errorf("the provider has refunded %d, and the shard %d: %+v; want r.RefundedMinor = %v, w.bank.Payments()[0].Status = %q",
				r.RefundedMinor, r.Ledger.Refunded, w.bank.Payments(), r.Ledger.Refunded, "canceled")
		}
	})
}

// The provider refunds nothing of a payment that was charged back, even in part.
func TestRestOfAPartialChargebackFailsWithItsCause(t *testing.T) {
	inWorld(t, sandbox.Config{}, func(t *testing.T, w *world) {
		b := w.buy(2, "pm_card_visa")
		w.must(w.bank.Act(b.paying.Ref, sandbox.ActDispute, sandbox.ActArguments{AmountMinor: 4000}))
		w.must(w.bank.Act(b.paying.Ref, sandbox.ActLoseDispute, sandbox.ActArguments{}))
		time.Sleep(10 * time.Second)
		var preview holdfast.RefundPreview
		w.cluster.Machine(w.event.Shard, func(m *fsm.Machine) {
			preview = m.PreviewRefund(&command.Refund{Header: command.Header{Event: w.event.ID}, Order: b.hold.ID.Order()})
		})
		want := []holdfast.Payout{{Method: holdfast.Online, AmountMinor: 6300, State: holdfast.RefundHasFailed}}
		if !slices.Equal(preview.Payouts, want) {
			t.Errorf("the preview has %+v, want %+v", preview.Payouts, want)
		}
		w.must(w.refundAll(b, holdfast.RefundOrganizer))
		time.Sleep(10 * time.Second)
		failed := new(w.order(b)).RefundsIn(holdfast.RefundHasFailed)
		if len(failed) != 1 || failed[0].AmountMinor != 6300 || failed[0].Code != "charge_disputed" {
			t.Errorf("the failed refunds are %+v, want one of 6300 with the code charge_disputed", failed)
		}
	})
}
