package paymentworker_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/payment/paymentworker"
	"github.com/holdfast-db/holdfast/internal/payment/sandbox"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
)

// This file tests refunds that someone has made directly at the provider.

func (w *world) refundAtProvider(b begun, minor int64) {
	w.t.Helper()
	w.must(w.bank.Act(b.paying.Ref, sandbox.ActRefund, sandbox.ActArguments{AmountMinor: minor}))
}

// wantRefunded checks what the provider has refunded, that the shard says the same, and what the shard still owes.
func (w *world) wantRefunded(b begun, refunded, owed int64) {
	w.t.Helper()
	ledger := w.order(b).Ledger
	got := [3]int64{w.bank.Payments()[0].RefundedMinor, ledger.Refunded, ledger.Owed}
	if want := [3]int64{refunded, refunded, owed}; got != want {
		w.t.Errorf("refunded by the provider, refunded in the shard, owed: got %v, want %v", got, want)
	}
}

func TestRefundAtTheProviderCountsTowardsTheNextRefunds(t *testing.T) {
	for _, minor := range []int64{2000, 5150, 7000, 10300} {
		for _, inSteps := range []bool{false, true} {
			t.Run(fmt.Sprint(minor, " in steps ", inSteps), func(t *testing.T) {
				inWorld(t, sandbox.Config{}, func(t *testing.T, w *world) {
					b := w.buy(2, "pm_card_visa")
					w.refundAtProvider(b, minor)
					if inSteps {
						w.refundOne(b)
						time.Sleep(10 * time.Second)
					}
					w.must(w.refundAll(b, holdfast.RefundOrganizer))
					time.Sleep(10 * time.Second)
					w.wantRefunded(b, 10300, 0)
					w.settled(time.Minute)
				})
			})
		}
	}
}

// Staff are told to pay out what a failed refund says, so it must not include what the buyer has got already.
func TestFailedRefundOwesOnlyTheRest(t *testing.T) {
	fail := func(w *world, b begun) {
		w.must(w.bank.Act(b.paying.Ref, sandbox.ActDispute, sandbox.ActArguments{AmountMinor: 300}))
		w.must(w.bank.Act(b.paying.Ref, sandbox.ActLoseDispute, sandbox.ActArguments{}))
		time.Sleep(10 * time.Second)
		w.must(w.refundAll(b, holdfast.RefundOrganizer))
		time.Sleep(10 * time.Second)
	}
	t.Run("refunded before the failure", func(t *testing.T) {
		inWorld(t, sandbox.Config{}, func(t *testing.T, w *world) {
			b := w.buy(2, "pm_card_visa")
			w.refundAtProvider(b, 2000)
			fail(w, b)
			w.wantRefunded(b, 2000, 8000)
		})
	})
	for _, way := range []string{"accept", "retry", "accept and retry"} {
		t.Run("refunded after the failure, "+way, func(t *testing.T) {
			inWorld(t, sandbox.Config{}, func(t *testing.T, w *world) {
				b := w.buy(2, "pm_card_visa")
				fail(w, b)
				w.must(w.bank.Act(b.paying.Ref, sandbox.ActWinDispute, sandbox.ActArguments{}))
				time.Sleep(10 * time.Second)
				w.refundAtProvider(b, 2000)
				if strings.Contains(way, "accept") {
					r, err := w.worker.Reconcile(w.ctx, w.event, paymentworker.ReconcileOptions{AcceptRefunds: true})
					if err != nil || len(r.Differences) != 1 || !strings.Contains(r.Differences[0].RepairAdvice, "--accept-refunds") {
						t.Errorf("got %+v, %v; want one difference whose advice names --accept-refunds", r.Differences, err)
					}
					w.wantRefunded(b, 2300, 8000)
				}
				if strings.Contains(way, "retry") {
					failed := new(w.order(b)).RefundsIn(holdfast.RefundHasFailed)[0]
					w.must(conn.Of(w.client).Send(w.ctx, w.event, &command.RetryEffect{Effect: failed.Effect}))
					time.Sleep(10 * time.Second)
					w.wantRefunded(b, 10300, 0)
				}
			})
		})
	}
}

// The shard counts only what was left of a late payment, so what was refunded before that must not count again.
func TestRestOfAPartlyRefundedLatePaymentGoesBack(t *testing.T) {
	for _, minor := range []int64{2000, 4000} {
		inWorld(t, sandbox.Config{}, func(t *testing.T, w *world) {
			b := w.begin(1, 1, atOnce)
			w.fail(b)
			w.offline()
			w.pay(b, "pm_card_visa")
			w.refundAtProvider(b, minor)
			_, err := w.worker.Reconcile(w.ctx, w.event, paymentworker.ReconcileOptions{Repair: true})
			w.must(err)
			time.Sleep(10 * time.Second)
			if got := w.bank.Payments()[0].RefundedMinor; got != 5150 {
				t.Errorf("after %d were refunded at the provider, the buyer got %d in all, want 5150", minor, got)
			}
		})
	}
}

// A refund of exchanged tickets may come from another payment, which has no refund that could count towards it.
func TestAdviceForARefundAtTheProviderAfterAnExchange(t *testing.T) {
	inWorld(t, sandbox.Config{}, func(t *testing.T, w *world) {
		w.event = w.cluster.LoadEvent(concert(func(s *eventspec.Spec) {
			s.Name = "exchangeable"
			s.Exchanges.Enabled = true
		}))
		b := w.buy(1, "pm_card_visa")
		change, err := w.client.HoldChange(w.ctx, client.ChangeRequest{Event: w.event, Order: b.hold.ID.Order(),
			Replaces: []holdfast.TicketNumber{1}, Selections: places(1)})
		w.must(err)
		_, err = w.client.Sell(w.ctx, client.SellRequest{Event: w.event, Hold: change.ID,
			SaleKind: holdfast.SoldWithoutCharge, Amount: holdfast.Money{Currency: "eur"}})
		w.must(err)
		w.refundAtProvider(b, 2000)

		r, err := w.worker.Reconcile(w.ctx, w.event, paymentworker.ReconcileOptions{AcceptRefunds: true})
		if err != nil || len(r.Differences) != 1 || !r.Differences[0].Repaired {
			t.Fatalf("got %+v, %v; want one difference, which is repaired", r.Differences, err)
		}
		if advice := r.Differences[0].RepairAdvice; strings.Contains(advice, "order refund takes") {
			t.Errorf("the advice is %q, want only --accept-refunds", advice)
		}
		w.must(w.refundAll(begun{hold: change}, holdfast.RefundOrganizer))
		time.Sleep(10 * time.Second)
		w.wantRefunded(b, 5150, 0)
	})
}
