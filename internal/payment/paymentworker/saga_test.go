package paymentworker_test

import (
	"context"
	"errors"
	"sync/atomic"
	"testing"
	"time"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/payment/sandbox"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
)

const (
	manual = holdfast.CaptureManual
	atOnce = holdfast.CaptureAutomatic
)

func TestPaymentBecomesPaidOrder(t *testing.T) {
	inWorld(t, sandbox.Config{}, func(t *testing.T, w *world) {
		b := w.begin(1, 2, manual)
		w.pay(b, "pm_card_visa")
		w.awaitPaid(b, 5*time.Second)
		o := w.order(b)
		if o.Amount != b.quote.Total || o.Ledger.Captured != 2*5150 || o.Payment != string(b.paying.Ref) {
			t.Errorf("the order is %+v; want o.Amount = %+v, o.Ledger.Captured = %v, o.Payment = %q",
				o, b.quote.Total, 2*5150, string(b.paying.Ref))
		}
		r := w.settled(time.Minute)
		if r.PaymentsInShard != 1 || r.PaymentsAtProvider != 1 || r.CapturedMinor != 2*5150 ||
			r.Ledger.Captured != 2*5150 ||
			r.Ledger.NetSales != 2*5150 {
			t.Errorf("the reconciliation returned %+v", r)
		}
	})
}

func TestStatusCheckAtDeadlineSellsWithoutWebhook(t *testing.T) {
	inWorld(t, sandbox.Config{Webhooks: sandbox.Webhooks{LostPerMille: 1000}}, func(t *testing.T, w *world) {
		b := w.begin(1, 1, manual)
		w.pay(b, "pm_card_visa")
		w.awaitPaid(b, 4*time.Minute)
		w.settled(time.Minute)
	})
}

func TestReturningBuyerGetsOrder(t *testing.T) {
	inWorld(t, sandbox.Config{Webhooks: sandbox.Webhooks{LostPerMille: 1000}}, func(t *testing.T, w *world) {
		b := w.begin(1, 1, manual)
		if v, err := w.worker.CheckStatus(t.Context(), b.paying.Ref, b.quote.ClusterIdentity); err != nil ||
			!v.Pending {
			t.Errorf("before the payment CheckStatus returned %+v, %v", v, err)
		}
		w.pay(b, "pm_card_visa")
		v, err := w.worker.CheckStatus(t.Context(), b.paying.Ref, b.quote.ClusterIdentity)
		if err != nil || v.Order == nil || v.Order.ID != b.hold.ID.Order() {
			t.Fatalf("CheckStatus returned %+v, %v", v, err)
		}
		w.settled(time.Minute)
	})
}

func (w *world) allAvailable() bool {
	e, err := w.client.Event(w.ctx, w.event)
	return err == nil && e.Total.Available == w.capacity
}

func TestAbandonedPaymentReleasesSeats(t *testing.T) {
	inWorld(t, sandbox.Config{}, func(t *testing.T, w *world) {
		b := w.begin(1, 3, manual)
		began := time.Now()
		w.await("the seats are available", 4*time.Minute, w.allAvailable)
		// The seats must be released as soon as the 180 s payment window ends, with 2 s allowed for processing. The
		// usual grace period for late payment results does not apply, since the buyer did not try to pay.
		if took := time.Since(began); took < 180*time.Second || took > 180*time.Second+2*time.Second {
			t.Errorf("the seats were released after %v; want took >= %v, took <= %v",
				took, 180*time.Second, 180*time.Second+2*time.Second)
		}
		w.await("the payment is cancelled", time.Minute, func() bool {
			return w.bank.Payments()[0].Status == "canceled"
		})
		w.wantOrder(b, 0)
		w.settled(time.Minute)
	})
}

// At the deadline, a worker sees that the payment is unpaid. The buyer pays before the worker reports this to the
// shard. If the buyer gets an order, its payment must not be cancelled.
func TestPaymentAtDeadline(t *testing.T) {
	for _, capture := range []holdfast.CaptureMethod{manual, atOnce} {
		inWorld(t, sandbox.Config{}, func(t *testing.T, w *world) {
			b := w.begin(1, 2, capture)
			var owed, paid atomic.Bool
			w.onStep(func(ctx context.Context, step string) error {
				switch {
				case step == "begin check_status":
					owed.Store(true)
				case step == "after fetch" && owed.Load() && !paid.Swap(true):
					w.pay(b, "pm_card_visa")
					time.Sleep(5 * time.Second) // give the payment's webhook time to arrive
				case step == "begin capture":
					time.Sleep(10 * time.Second) // delay the capture, so that any other effect runs before it
				}
				return ctx.Err()
			})
			w.settled(30 * time.Minute)
			w.wantOrder(b, holdfast.OrderPaid)
		})
	}
}

func TestGracePeriodDuring3DSecure(t *testing.T) {
	inWorld(t, sandbox.Config{}, func(t *testing.T, w *world) {
		w.pay(w.begin(1, 3, manual), "pm_card_authenticationRequired")
		began := time.Now()
		w.await("the seats are available", 4*time.Minute, w.allAvailable)
		if took := time.Since(began); took < 180*time.Second+holdfast.PaymentGracePeriod {
			t.Errorf("the seats were released after %v, want at least %v",
				took, 180*time.Second+holdfast.PaymentGracePeriod)
		}
		w.settled(time.Minute)
	})
}

func TestAttemptWithoutPaymentEnds(t *testing.T) {
	inWorld(t, sandbox.Config{}, func(t *testing.T, w *world) {
		w.beginWithoutPayment()
		w.settled(5 * time.Minute)
	})
}

func TestBankDecisions(t *testing.T) {
	for _, c := range []struct {
		method  string
		capture holdfast.CaptureMethod
		state   holdfast.OrderState // expected final state; 0 means no order
	}{
		{"pm_card_visa", manual, holdfast.OrderPaid},
		{"pm_card_visa_chargeDeclined", manual, 0},
		{"pm_sandbox_late", manual, holdfast.OrderPaid},
		{"pm_sandbox_lateDecline", manual, 0},
		{"pm_sandbox_captureFail", manual, holdfast.OrderCancelled},
		{"pm_card_visa", atOnce, holdfast.OrderPaid},
	} {
		t.Run(c.method, func(t *testing.T) {
			inWorld(t, sandbox.Config{}, func(t *testing.T, w *world) {
				b := w.begin(1, 2, c.capture)
				w.pay(b, c.method)
				w.settled(30 * time.Minute)
				w.wantOrder(b, c.state)
			})
		})
	}
}

func TestLateAuthorisationIsCancelled(t *testing.T) {
	inWorld(t, sandbox.Config{LateAfter: 10 * time.Minute}, func(t *testing.T, w *world) {
		b := w.begin(1, 2, manual)
		w.pay(b, "pm_sandbox_late")
		w.settled(30 * time.Minute)
		w.wantOrder(b, 0)
	})
}

// If a payment arrives after the hold has expired, the buyer still gets the seats, provided that they are available.
func TestLatePaymentStillSellsSeats(t *testing.T) {
	inWorld(t, sandbox.Config{}, func(t *testing.T, w *world) {
		b := w.begin(1, 2, atOnce)
		// No worker runs when the hold expires, and the buyer pays afterwards.
		w.halt()
		time.Sleep(10 * time.Minute)
		w.pay(b, "pm_card_visa")
		w.start()
		w.settled(30 * time.Minute)
		w.wantOrder(b, holdfast.OrderPaid)
	})
}

func TestRefunds(t *testing.T) {
	for _, method := range []string{"pm_card_visa", "pm_card_pendingRefund"} {
		t.Run(method, func(t *testing.T) {
			inWorld(t, sandbox.Config{}, func(t *testing.T, w *world) {
				b := w.buy(2, method)
				w.refundOne(b)
				w.settled(10 * time.Minute)
				o := w.order(b)
				if o.State != holdfast.OrderPaid || o.Ledger.Refunded != 5150 ||
					o.Ledger.Captured != 2*5150 {
					t.Errorf("after the first refund the order is %+v; want o.State = %v, o.Ledger.Refunded = 5150, o.Ledger.Captured = %v",
						o, holdfast.OrderPaid, 2*5150)
				}
			})
		})
	}
}

func TestFailedRefundIsDeadLettered(t *testing.T) {
	inWorld(t, sandbox.Config{}, func(t *testing.T, w *world) {
		b := w.buy(1, "pm_sandbox_refundPendingFail")
		w.must(w.refundAll(b, holdfast.RefundOrganizer))
		var deadLettered holdfast.Effect
		w.await("the refund is dead-lettered", 10*time.Minute, func() bool {
			for e, err := range conn.Of(w.client).Effects(w.ctx, w.event.Shard) {
				if err == nil && e.DeadLettered() && e.Kind == holdfast.EffectRefund {
					deadLettered = e
				}
			}
			return deadLettered.DeadLettered()
		})
		if o := w.order(b); o.Ledger.Owed != 5150 {
			t.Errorf("the order is %+v, want o.Ledger.Owed = 5150", o)
		}
		r, err := w.worker.Reconcile(t.Context(), w.event, reconcileOptions)
		if err != nil || len(r.Differences) != 1 || r.Differences[0].Kind != "effect_dead_lettered" ||
			r.Differences[0].Effect != deadLettered.ID {
			t.Errorf("the reconciliation returned %+v, %v; want len(r.Differences) = 1, r.Differences[0].Kind = %q, r.Differences[0].Effect = %v",
				r.Differences, err, "effect_dead_lettered", deadLettered.ID)
		}

		// An operator makes the refund directly at the provider, and then retries the dead-lettered effect. The shard
		// must now record the refund.
		w.must(w.bank.Act(b.paying.Ref, sandbox.ActRefund, sandbox.ActArguments{AmountMinor: 5150}))
		err = conn.Of(w.client).Send(t.Context(), w.event, &command.RetryEffect{Effect: deadLettered.ID})
		if !errors.Is(err, holdfast.EffectNotFound) { // the provider's webhook has booked it first
			w.must(err)
		}
		w.await("the shard has booked the refund", time.Minute, func() bool {
			return w.order(b).Ledger.Refunded == 5150
		})
		if payments := w.bank.Payments()[0]; payments.CapturedMinor != 5150 || payments.Refunds > 2 {
			t.Errorf("the sandbox has %+v; want payments.CapturedMinor = 5150, payments.Refunds <= 2", payments)
		}
	})
}

func TestDisputeReachesOrder(t *testing.T) {
	inWorld(t, sandbox.Config{}, func(t *testing.T, w *world) {
		b := w.begin(1, 1, manual)
		w.pay(b, "pm_card_createDispute")
		w.await("the order is disputed", 5*time.Minute, func() bool { return w.order(b).Disputed })
		w.must(w.bank.Act(b.paying.Ref, sandbox.ActLoseDispute, sandbox.ActArguments{}))
		w.await("the disputed amount is charged back", 5*time.Minute, func() bool {
			return w.order(b).Ledger.ChargedBack == 5150
		})
		r, err := w.worker.Reconcile(t.Context(), w.event, reconcileOptions)
		if err != nil || len(r.Differences) != 0 {
			t.Errorf("the reconciliation returned %+v, %v, want len(r.Differences) = 0", r.Differences, err)
		}
	})
}

// The worker captures a payment but crashes before telling the shard. The buyer then disputes the payment. The shard
// rejects a dispute until it knows of the capture, so the dispute must be reported again later.
func TestDisputeBeforeCaptureIsAcknowledged(t *testing.T) {
	inWorld(t, sandbox.Config{DisputeAfter: time.Second}, func(t *testing.T, w *world) {
		b := w.begin(1, 1, manual)
		died := w.dying("after capture", 1)
		w.pay(b, "pm_card_createDispute")
		w.await("the worker stops after the capture, before it acknowledges it", time.Minute, died)
		w.halt()
		w.onStep(func(ctx context.Context, step string) error {
			if step == "begin capture" {
				time.Sleep(20 * time.Second) // delay the capture, so that the dispute is reported before it
			}
			return ctx.Err()
		})
		w.start()
		time.Sleep(3 * time.Second) // wait until the sandbox has opened the dispute
		w.must(w.bank.Act(b.paying.Ref, sandbox.ActLoseDispute, sandbox.ActArguments{}))
		w.await("the disputed amount is charged back", 30*time.Minute, func() bool {
			return w.order(b).Ledger.ChargedBack == 5150
		})
	})
}

// The shard is told that a dispute was won, and then gets a delayed report that the dispute is open. The dispute must
// still end up as won.
func TestWonDisputeIsNotReopened(t *testing.T) {
	inWorld(t, sandbox.Config{DisputeAfter: time.Second}, func(t *testing.T, w *world) {
		b := w.begin(1, 1, manual)
		var first, won atomic.Bool
		w.onStep(func(ctx context.Context, step string) error {
			if step == "before dispute" && !first.Swap(true) {
				if err := w.bank.Act(b.paying.Ref, sandbox.ActWinDispute, sandbox.ActArguments{}); err != nil {
					t.Error(err)
				}
				time.Sleep(3 * time.Second) // delay this stale report until the win has been reported
			} else if step == "after dispute" && !w.order(b).Disputed {
				won.Store(true)
			} else if step == "after dispute" && won.Load() {
				t.Error("the late report opened the dispute again; if the next read failed, it would stay open")
			}
			return ctx.Err()
		})
		w.pay(b, "pm_card_createDispute")
		w.await("the dispute is reported", time.Minute, first.Load)
		time.Sleep(10 * time.Minute)
		if o := w.order(b); o.Disputed || !won.Load() {
			t.Error("the ticket is still suspended after the dispute was won")
		}
	})
}

// A buyer makes two payment attempts, and the second buys the seats. If the first is then charged too, that charge must
// be refunded.
func TestSecondPaymentForSoldSeatsIsRefunded(t *testing.T) {
	inWorld(t, sandbox.Config{LateAfter: time.Minute}, func(t *testing.T, w *world) {
		first := w.begin(1, 2, atOnce)
		// With this test card, the bank answers only after a minute, and the payment cannot be cancelled until then.
		w.pay(first, "pm_sandbox_late")
		second := first
		w.must(w.attempt(t.Context(), &second, 2, atOnce))
		w.pay(second, "pm_card_visa")
		w.settled(30 * time.Minute)
		if o := w.order(second); o.State != holdfast.OrderPaid || o.Attempt != 2 {
			t.Errorf("the order is %+v; want o.State = %v, o.Attempt = 2", o, holdfast.OrderPaid)
		}
		if payments := w.bank.Payments()[0]; payments.CapturedMinor == 0 ||
			payments.RefundedMinor != payments.CapturedMinor {
			t.Errorf("the first payment is %+v", payments)
		}
	})
}
