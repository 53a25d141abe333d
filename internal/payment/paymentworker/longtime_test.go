package paymentworker_test

import (
	"testing"
	"time"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/payment"
	"github.com/holdfast-db/holdfast/internal/payment/sandbox"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
	"github.com/holdfast-db/holdfast/internal/testkit/soak"
)

// keysForgotten is a delay long enough for the provider to forget an idempotency key, so that it would treat a retry as
// a new request.
const keysForgotten = 25 * time.Hour

// deadLettered counts the effects, such as refunds, that have failed permanently and are left to an operator.
func (w *world) deadLettered() (n int) {
	w.t.Helper()
	for e, err := range conn.Of(w.client).Effects(w.ctx, w.event.Shard) {
		w.must(err)
		if e.DeadLettered() {
			n++
		}
	}
	return n
}

// refundOne refunds the first seat of an order.
func (w *world) refundOne(b begun) {
	w.t.Helper()
	if _, err := conn.Of(w.client).Submit(w.ctx, w.event, &command.Refund{Order: b.hold.ID.Order(), Seats: b.hold.Seats[:1], ReturnSeats: true, Reason: holdfast.RefundOrganizer}); err != nil {
		w.t.Fatal(err)
	}
}

// TestPendingRefundIsFollowed keeps a refund pending at the provider for four days. Every hour a new worker checks it,
// often after a leader change. These checks must not count as failures, or the shard would give up on the refund.
func TestPendingRefundIsFollowed(t *testing.T) {
	pending := soak.Pick(26*time.Hour, 4*24*time.Hour)
	for method, refunded := range map[string]int64{"pm_card_pendingRefund": 5150, "pm_sandbox_refundPendingFail": 0} {
		t.Run(method, func(t *testing.T) {
			inWorld(t, sandbox.Config{RefundAfter: pending}, func(t *testing.T, w *world) {
				b := w.buy(2, method)
				w.refundOne(b)
				began := time.Now()
				w.await("the bank has the refund", time.Minute, func() bool {
					return w.bank.Payments()[0].Refunds == 1
				})
				for hour := 0; time.Since(began) < pending+time.Hour; hour++ {
					o := w.order(b)
					if time.Since(began) < pending &&
						(o.Ledger.Owed != 5150 || o.Ledger.Refunded != 0 || w.deadLettered() != 0) {
						t.Fatalf("after %v the order is %+v, and %d effects are dead-lettered",
							time.Since(began), o, w.deadLettered())
					}
					w.halt()
					w.leap(time.Hour)
					if hour%5 == 0 {
						w.cluster.StepDown()
					}
					w.start()
					time.Sleep(5 * time.Second)
				}
				o := w.order(b)
				payments := w.bank.Payments()[0]
				if o.Ledger.Refunded != refunded || o.Ledger.Owed != 5150-refunded ||
					payments.RefundedMinor != refunded ||
					payments.Refunds != 1 {
					t.Errorf("the order is %+v, and the sandbox has %+v", o, payments)
				}
				if failed := refunded == 0; (w.deadLettered() == 1) != failed {
					t.Errorf("%d effects are dead-lettered", w.deadLettered())
				}
			})
		})
	}
}

// The payment provider executes a capture, void or refund, but the worker crashes before it gets the response. The next
// worker starts after the provider has forgotten the idempotency key. It must not repeat the operation, even if the
// cluster's clock is hours ahead.
func TestLostResponseIsNotRepeated(t *testing.T) {
	for _, ahead := range soak.Pick([]time.Duration{10 * time.Hour}, []time.Duration{0, 10 * time.Hour}) {
		for _, step := range []string{"after capture", "after void", "after refund"} {
			t.Run(step+" "+ahead.String(), func(t *testing.T) {
				inWorld(t, sandbox.Config{}, func(t *testing.T, w *world) {
					w.cluster.Leap(ahead)
					b := w.begin(1, 2, manual)
					if step == "after refund" {
						w.pay(b, "pm_card_visa")
						w.awaitPaid(b, time.Minute)
					}
					died := w.dying(step, 1)
					switch step {
					case "after capture":
						w.pay(b, "pm_card_visa")
					case "after refund":
						w.refundOne(b)
					}
					w.await("the worker crashes", 10*time.Minute, died)
					w.halt()
					w.onStep(nil)
					w.leap(keysForgotten)
					w.cluster.StepDown()
					w.start()
					w.settled(2 * time.Hour)
					if n := w.bank.Payments()[0].Refunds; n > 1 || (n == 1) != (step == "after refund") {
						t.Errorf("%d refunds at the provider", n)
					}
				})
			})
		}
	}
}

// A direct debit can stay pending for days, longer than the shard keeps retrying a failing task. The buyer's seats must
// stay reserved all that time, and no alarm may be raised.
func TestDirectDebitKeepsItsSeatsForDays(t *testing.T) {
	takes := soak.Pick(26*time.Hour, 3*24*time.Hour)
	for method, sold := range map[string]int{"pm_sandbox_debit": 2, "pm_sandbox_debitFail": 0} {
		inWorld(t, sandbox.Config{LateAfter: takes}, func(t *testing.T, w *world) {
			w.methods = payment.Methods{"card", "sepa_debit"}
			w.pay(w.begin(1, 2, holdfast.CaptureAutomatic), method)
			for began := time.Now(); time.Since(began) < takes+2*time.Hour; {
				e, err := w.client.Event(w.ctx, w.event)
				if err != nil || w.deadLettered() != 0 || time.Since(began) < takes && e.Total.Paying != 2 {
					t.Fatalf("%s after %v: %+v, %d alarms, %v",
						method, time.Since(began), e.Total, w.deadLettered(), err)
				}
				w.halt()
				w.leap(time.Hour)
				w.start()
				time.Sleep(5 * time.Second)
			}
			if e, err := w.client.Event(w.ctx, w.event); err != nil || e.Total.Sold != sold || e.Total.Paying != 0 {
				t.Errorf("%s at the end: %+v, %v; want e.Total.Sold = %v, e.Total.Paying = 0",
					method, e.Total, err, sold)
			}
		})
	}
}
