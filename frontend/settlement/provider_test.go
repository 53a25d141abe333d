package settlement_test

import (
	"context"
	"errors"
	"net/http"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/holdfast-db/holdfast"
	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/frontend/settlement"
	"github.com/holdfast-db/holdfast/fsm"
	"github.com/holdfast-db/holdfast/payment"
	"github.com/holdfast-db/holdfast/payment/sandbox"
)

// The provider has a fault while buyers pay. Every buyer who paid must still get their order.
func TestBuyersGetOrdersDespiteProviderFaults(t *testing.T) {
	for name, fault := range map[string]sandbox.Fault{
		"down for a minute":                {Kind: sandbox.Down, ForMs: 60_000},
		"answering after 30 s":             {Kind: sandbox.Slow, ForMs: 60_000, AfterMs: 30_000},
		"500 after executing the request":  {Kind: sandbox.ErrorAfter, ForMs: 60_000},
		"500 before executing the request": {Kind: sandbox.ErrorBefore, ForMs: 60_000},
		"connections break after it":       {Kind: sandbox.DropAfter, ForMs: 60_000},
		"rate-limiting":                    {Kind: sandbox.RateLimit, ForMs: 60_000},
		"busy with the same":               {Kind: sandbox.Busy, ForMs: 60_000},
		"unavailable at every second":      {Kind: sandbox.Unavailable, ForMs: 60_000},
	} {
		t.Run(name, func(t *testing.T) {
			inWorld(t, sandbox.Config{}, func(t *testing.T, w *world) {
				var all []begun
				for buyer := range byte(6) {
					b := w.must(w.begin(buyer+1, 1, manual))
					all = append(all, b)
				}
				leaves := w.must(w.begin(9, 1, manual))
				if err := w.bank.SetFaults(fault); err != nil {
					t.Fatal(err)
				}
				for _, b := range all {
					w.pay(b, "pm_card_visa")
					time.Sleep(5 * time.Second)
				}
				w.settled(2 * time.Hour)
				for _, b := range all {
					if o := w.order(b); o.State != holdfast.OrderPaid {
						t.Errorf("the order of a buyer who paid in time is %v", o.State)
					}
				}
				if o := w.order(leaves); o.State != 0 {
					t.Errorf("a buyer who left has an order that is %v", o.State)
				}
			})
		})
	}
}

func TestWebhookResponses(t *testing.T) {
	inWorld(t, sandbox.Config{}, func(t *testing.T, w *world) {
		stats := w.worker.Stats()
		paid := w.must(w.begin(1, 1, manual))
		w.pay(paid, "pm_card_visa")
		w.await("the order is paid", 5*time.Second, func() bool { return w.order(paid).State == holdfast.OrderPaid })
		w.await("both webhooks are handled", time.Minute, func() bool { return stats.WebhooksHandled.Load() >= 2 })

		// Without a leader, the webhook fails fast, and the provider redelivers it.
		w.cluster.FailNext(&holdfast.Error{Kind: holdfast.Unavailable, Message: "no leader"}, 1000)
		b := w.must(begunBefore(w, 2))
		began := time.Now()
		w.pay(b, "pm_card_visa")
		w.await("a webhook is deferred", 10*time.Second, func() bool { return stats.WebhooksDeferred.Load() > 0 })
		if took := time.Since(began); took > 5*time.Second {
			t.Errorf("the webhook was deferred only after %v", took)
		}
		w.cluster.FailNext(nil, 0)
		w.await("the order is paid", time.Minute, func() bool { return w.order(b).State == holdfast.OrderPaid })

		// Payments of another cluster in the same account, and payments from before a restore, are ignored.
		for _, key := range []payment.Key{{Cluster: "other", Event: w.event.ID, Hold: holdfast.HoldID{7}, Attempt: 1},
			{Cluster: paid.quote.Cluster, RestoreEpoch: 7, Event: w.event.ID, Hold: holdfast.HoldID{7}, Attempt: 1},
			{Cluster: paid.quote.Cluster, Event: 77, Hold: holdfast.HoldID{7}, Attempt: 1}} {
			foreign := stats.WebhooksForeign.Load()
			p, err := w.provider.Create(t.Context(), payment.Intent{Key: key, Amount: paid.quote.Total, Capture: manual, Since: time.Now()})
			if err != nil {
				t.Fatal(err)
			}
			w.pay(begun{paying: p}, "pm_card_visa")
			w.await("the payment counts as foreign", time.Minute, func() bool { return stats.WebhooksForeign.Load() > foreign })
			if current, err := w.provider.Fetch(t.Context(), p.Ref); err != nil || current.Status != payment.StatusAuthorised {
				t.Errorf("a payment of another cluster was changed: %+v, %v", current, err)
			}
		}

		// A wrong signature is refused.
		var failure *payment.Error
		if err := w.worker.Webhook(t.Context(), []byte(`{"id":"evt_1"}`), "t=1,v1=00"); !errors.As(err, &failure) || failure.Kind != payment.Forged {
			t.Errorf("a forged webhook returned %v", err)
		}
		w.mu.Lock()
		defer w.mu.Unlock()
		for code := range w.hints {
			if code != http.StatusOK && code != http.StatusServiceUnavailable {
				t.Errorf("the webhooks were answered with %v", w.hints)
			}
		}
	})
}

// begunBefore suspends the injected cluster failures just long enough to begin a payment attempt.
func begunBefore(w *world, buyer byte) (begun, error) {
	w.cluster.FailNext(nil, 0)
	b, err := w.begin(buyer, 1, manual)
	w.cluster.FailNext(&holdfast.Error{Kind: holdfast.Unavailable, Message: "no leader"}, 1000)
	return b, err
}

// A worker must find a payment whose reference the shard never learned, because the frontend crashed right after
// creating the payment.
func TestFindPaymentWithoutReference(t *testing.T) {
	for name, late := range map[string]time.Duration{"while its key is remembered": 0, "after a day": 25 * time.Hour} {
		t.Run(name, func(t *testing.T) {
			inWorld(t, sandbox.Config{Webhooks: sandbox.Webhooks{LostPerMille: 1000}}, func(t *testing.T, w *world) {
				h, err := w.client.Hold(t.Context(), client.HoldRequest{Event: w.event, Buyer: holdfast.BuyerID{1}, Selections: places(1)})
				if err != nil {
					t.Fatal(err)
				}
				q, err := w.client.Quote(t.Context(), w.event, h.ID, holdfast.PromoCode{})
				if err != nil {
					t.Fatal(err)
				}
				if _, err := w.client.BeginPayment(t.Context(), client.PaymentRequest{Event: w.event, Buyer: h.Buyer, Hold: h.ID, Attempt: 1, Amount: q.Total}); err != nil {
					t.Fatal(err)
				}
				key := payment.Key{Cluster: q.Cluster, Event: w.event.ID, Hold: h.ID, Attempt: 1}
				p, err := w.provider.Create(t.Context(), payment.Intent{Key: key, Amount: q.Total, Capture: manual, Since: time.Now()})
				if err != nil {
					t.Fatal(err)
				}
				if late > 0 {
					w.halt() // stop the worker, so that the payment stays unprocessed during the sleep below
				}
				w.pay(begun{paying: p}, "pm_card_visa")
				time.Sleep(late)
				if late > 0 {
					w.start()
				}
				w.settled(20 * time.Minute)
				want := holdfast.OrderPaid
				if late > 0 {
					want = 0 // no order is expected: the payment was found after the time to pay had run out
				}
				if o := w.order(begun{hold: h}); o.State != want {
					t.Errorf("the order is %v, want %v", o.State, want)
				}
				if n := len(w.bank.Payments()); n != 1 {
					t.Errorf("%d payments at the provider, want 1", n)
				}
			})
		})
	}
}

// A worker whose API keys belong to a different provider account must leave this event's payments alone. It cannot see
// them, so it would wrongly report them as missing.
func TestEffectsOfOtherAccountsAreIgnored(t *testing.T) {
	inWorld(t, sandbox.Config{Account: "acct_other"}, func(t *testing.T, w *world) {
		h, err := w.client.Hold(t.Context(), client.HoldRequest{Event: w.event, Buyer: holdfast.BuyerID{1}, Selections: places(1)})
		if err != nil {
			t.Fatal(err)
		}
		q, err := w.client.Quote(t.Context(), w.event, h.ID, holdfast.PromoCode{})
		if err != nil || q.Account != "acct_sandbox" {
			t.Fatalf("%+v, %v", q, err)
		}
		if _, err := w.client.BeginPayment(t.Context(), client.PaymentRequest{Event: w.event, Buyer: h.Buyer, Hold: h.ID, Attempt: 1, Amount: q.Total}); err != nil {
			t.Fatal(err)
		}
		time.Sleep(10 * time.Minute)
		owed := 0
		w.cluster.Machine(w.event.Shard, func(m *fsm.Machine) { owed = m.Stats().Effects })
		if stats := w.worker.Stats(); owed != 1 || stats.Done.Load()+stats.Failed.Load()+stats.Retried.Load() != 0 {
			t.Errorf("%d effects are pending, and the other account's worker acknowledged %d, %d, %d", owed, stats.Done.Load(), stats.Failed.Load(), stats.Retried.Load())
		}
	})
}

// The test provokes each kind of mismatch between provider and shard, and checks that Reconcile reports it.
func TestReconcileFindsEveryDifference(t *testing.T) {
	paid := func(w *world) begun {
		b := w.must(w.begin(1, 1, manual))
		w.pay(b, "pm_card_visa")
		w.await("the order is paid", time.Minute, func() bool { return w.order(b).State == holdfast.OrderPaid })
		return b
	}
	stranger := func(w *world, status string, hold holdfast.HoldID) {
		q := w.must(w.begin(2, 1, manual)).quote
		w.offline()
		p, err := w.provider.Create(w.ctx, payment.Intent{Key: payment.Key{Cluster: q.Cluster, Event: w.event.ID, Hold: hold, Attempt: 1}, Amount: q.Total,
			Capture: manual, Since: time.Now()})
		if err != nil {
			w.t.Fatal(err)
		}
		w.pay(begun{paying: p}, "pm_card_visa")
		if status == "captured" {
			if err := w.bank.Act(p.Ref, sandbox.ActCapture, sandbox.Arguments{}); err != nil {
				w.t.Fatal(err)
			}
		}
	}
	over := func(w *world, act sandbox.Act) {
		b := w.must(w.begin(1, 1, manual))
		if err := w.client.ReportPaymentFailure(w.ctx, client.AttemptRef{Event: w.event, Hold: b.hold.ID, Attempt: 1, Payment: string(b.paying.Ref)}); err != nil {
			w.t.Fatal(err)
		}
		w.offline()
		w.pay(b, "pm_card_visa")
		if act != "" {
			if err := w.bank.Act(b.paying.Ref, act, sandbox.Arguments{}); err != nil {
				w.t.Fatal(err)
			}
		}
	}
	act := func(w *world, b begun, act sandbox.Act, with sandbox.Arguments) {
		w.offline()
		if err := w.bank.Act(b.paying.Ref, act, with); err != nil {
			w.t.Fatal(err)
		}
	}
	for kind, make := range map[string]func(*world){
		"charged_unknown":      func(w *world) { stranger(w, "captured", holdfast.HoldID{9}) },
		"authorised_unknown":   func(w *world) { stranger(w, "", holdfast.HoldID{9}) },
		"charged_after_end":    func(w *world) { over(w, sandbox.ActCapture) },
		"authorised_after_end": func(w *world) { over(w, "") },
		"refunded_outside":     func(w *world) { act(w, paid(w), sandbox.ActRefund, sandbox.Arguments{AmountMinor: 100}) },
		"dispute_differs":      func(w *world) { act(w, paid(w), sandbox.ActDispute, sandbox.Arguments{}) },
		"refund_missing": func(w *world) {
			b := paid(w)
			w.refund(b)
			w.await("the refund is booked", time.Minute, func() bool { return w.order(b).RefundedMinor > 0 })
			act(w, b, sandbox.ActFailRefunds, sandbox.Arguments{})
		},
	} {
		t.Run(kind, func(t *testing.T) {
			inWorld(t, sandbox.Config{}, func(t *testing.T, w *world) {
				make(w)
				ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
				defer cancel()
				r, err := w.worker.Reconcile(ctx, w.event, reconcileOptions)
				if err != nil || len(r.Differences) != 1 || string(r.Differences[0].Kind) != kind || r.Differences[0].Repair == "" {
					t.Fatalf("got %+v, %v", r.Differences, err)
				}
				span := reconcileOptions
				span.Repair, span.AcceptRefunds = kind != "refunded_outside", kind == "refunded_outside"
				if r, err = w.worker.Reconcile(ctx, w.event, span); err != nil || len(r.Differences) != 1 || !r.Differences[0].Repaired {
					t.Fatalf("the repair returned %+v, %v", r.Differences, err)
				}
				w.await("the difference is gone", 5*time.Minute, func() bool {
					r, err := w.worker.Reconcile(w.ctx, w.event, reconcileOptions)
					// If only the failed refund is left, resolve it as an organizer would: mark it as paid by bank
					// transfer.
					if err == nil && len(r.Differences) == 1 && r.Differences[0].Kind == settlement.EffectDeadLettered {
						if err := w.client.MarkRefunded(w.ctx, w.event, r.Differences[0].Effect, "transfer 7"); err != nil {
							t.Error(err)
						}
					}
					return err == nil && len(r.Differences) == 0
				})
			})
		})
	}
}

// TestRefundThatFailsLater: the provider reports the success of a refund, and half a minute later the bank rejects it.
// The order shows the failure after the webhook. The organizer pays the buyer by bank transfer, and no alarm is left.
func TestRefundThatFailsLater(t *testing.T) {
	inWorld(t, sandbox.Config{}, func(t *testing.T, w *world) {
		b := w.must(w.begin(1, 2, manual))
		w.pay(b, "pm_card_refundFail")
		w.await("the order is paid", time.Minute, func() bool { return w.order(b).State == holdfast.OrderPaid })
		w.refundOne(b)
		w.await("the refund is recorded", 20*time.Second, func() bool { return w.order(b).RefundedMinor == 5150 })
		w.await("the order says that the refund failed", time.Minute, func() bool { return len(w.order(b).FailedRefunds) > 0 })
		failed := w.order(b).FailedRefunds[0]
		if o := w.order(b); o.RefundedMinor != 0 || o.OwedMinor != 5150 || failed.AmountMinor != 5150 || failed.Code != "lost_or_stolen_card" {
			t.Errorf("the order is %+v", o)
		}
		// A later refund of the other ticket is still attempted, and the bank rejects it too.
		if _, err := w.client.Refund(t.Context(), client.RefundRequest{Event: w.event, Order: b.hold.ID.Order(), ReturnSeats: true, Reason: holdfast.RefundOrganizer}); err != nil {
			t.Fatal(err)
		}
		w.await("the other refund failed", 2*time.Minute, func() bool { return len(w.order(b).FailedRefunds) == 2 })
		for _, r := range w.order(b).FailedRefunds {
			if err := w.client.MarkRefunded(t.Context(), w.event, r.Effect, "SEPA 7"); err != nil {
				t.Fatal(err)
			}
		}
		r, err := w.worker.Reconcile(t.Context(), w.event, reconcileOptions)
		if o := w.order(b); err != nil || len(r.Differences) != 0 || r.RefundedManually != 2*5150 || o.OwedMinor != 0 || o.RefundedMinor != 2*5150 ||
			len(o.ManualRefunds) != 2 || o.ManualRefunds[0].Reference != "SEPA 7" || o.ManualRefunds[0].At.IsZero() {
			t.Errorf("the reconciliation returned %+v, %v; the order is %+v", r, err, o)
		}
	})
}

// If a payment's webhook is lost, the worker's periodic reconciliation finds the payment and reports it to the shard.
func TestRunReconcilesPeriodically(t *testing.T) {
	inWorld(t, sandbox.Config{Webhooks: sandbox.Webhooks{LostPerMille: 1000}}, func(t *testing.T, w *world) {
		w.reconcileEvery = 10 * time.Minute
		w.halt()
		w.start()
		b := w.must(w.begin(1, 1, manual))
		if err := w.client.ReportPaymentFailure(w.ctx, client.AttemptRef{Event: w.event, Hold: b.hold.ID, Attempt: 1, Payment: string(b.paying.Ref)}); err != nil {
			t.Fatal(err)
		}
		w.pay(b, "pm_card_visa")
		w.await("the payment is voided", 20*time.Minute, func() bool { return w.bank.Payments()[0].Status == "canceled" })
		stats := w.worker.Stats()
		w.await("a reconciliation finds no difference", 40*time.Minute, func() bool { return stats.Reconciled.Load() > 0 && stats.Differences.Load() == 0 })
		if stats.UnmatchedPayments.Load() != 1 || stats.ReconcileFailures.Load() != 0 {
			t.Errorf("%d unmatched payments, %d failures", stats.UnmatchedPayments.Load(), stats.ReconcileFailures.Load())
		}
		w.settled(10 * time.Minute)
		registry := prometheus.NewPedanticRegistry()
		registry.MustRegister(w.worker.Collectors()...)
		families, err := registry.Gather()
		if err != nil || len(families) < 10 {
			t.Errorf("%d metric families, %v", len(families), err)
		}
	})
}

// TestWaitingPaymentsAreMeasured: the provider neither captures nor cancels a payment. The seats stay reserved, and
// reconciliation finds no difference, but a metric shows how long the payment has been waiting.
func TestWaitingPaymentsAreMeasured(t *testing.T) {
	inWorld(t, sandbox.Config{}, func(t *testing.T, w *world) {
		w.reconcileEvery = 10 * time.Minute
		w.halt()
		w.start()
		stats := w.worker.Stats()
		if err := w.bank.SetFaults(sandbox.Fault{Kind: sandbox.Unavailable, Op: "cancel"}); err != nil {
			t.Fatal(err)
		}
		b := w.must(w.begin(1, 2, atOnce))
		w.await("the metric shows a payment that has waited for two hours", 4*time.Hour, func() bool { return stats.WaitingSeconds.Load() > 7200 })
		if h, err := w.client.GetHold(w.ctx, w.event, b.hold.ID); err != nil || h.State != holdfast.HoldCancelling || stats.Differences.Load() != 0 {
			t.Errorf("the hold is %s, %v, and there are %d differences", h.State, err, stats.Differences.Load())
		}
		if err := w.bank.SetFaults(); err != nil {
			t.Fatal(err)
		}
		w.await("no payment waits any more", 4*time.Hour, func() bool { return stats.WaitingSeconds.Load() == 0 })
		w.settled(10 * time.Minute)
	})
}
