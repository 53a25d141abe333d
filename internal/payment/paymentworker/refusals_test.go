package paymentworker_test

import (
	"context"
	"sync/atomic"
	"testing"
	"time"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/payment"
	"github.com/holdfast-db/holdfast/internal/payment/paymentworker"
	"github.com/holdfast-db/holdfast/internal/payment/sandbox"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
)

// refusingProvider fails every capture, void and refund with an error of the stored kind, unless that kind is 0.
type refusingProvider struct {
	payment.Provider
	kind  atomic.Uint32
	calls atomic.Int32
}

func (p *refusingProvider) refusal() error {
	if kind := payment.ErrorKind(p.kind.Load()); kind != 0 {
		p.calls.Add(1)
		return &payment.Error{Kind: kind, Op: "test"}
	}
	return nil
}

func (p *refusingProvider) Capture(ctx context.Context, operation payment.Operation) (payment.Payment, error) {
	if err := p.refusal(); err != nil {
		return payment.Payment{}, err
	}
	return p.Provider.Capture(ctx, operation)
}

func (p *refusingProvider) Void(ctx context.Context, operation payment.Operation) (payment.Payment, error) {
	if err := p.refusal(); err != nil {
		return payment.Payment{}, err
	}
	return p.Provider.Void(ctx, operation)
}

func (p *refusingProvider) Refund(ctx context.Context, operation payment.Operation) (payment.Refund, error) {
	if err := p.refusal(); err != nil {
		return payment.Refund{}, err
	}
	return p.Provider.Refund(ctx, operation)
}

// refuse restarts the worker with a provider that refuses captures, voids and refunds.
func (w *world) refuse(kind payment.ErrorKind) *refusingProvider {
	w.halt()
	p := &refusingProvider{Provider: w.provider}
	p.kind.Store(uint32(kind))
	w.provider = p
	w.start()
	return p
}

// A bank timeout is not a decline: the buyer keeps the seats, and the capture succeeds on retry.
func TestCaptureIsRepeatedWhenTheBankDoesNotAnswer(t *testing.T) {
	inWorld(t, sandbox.Config{}, func(t *testing.T, w *world) {
		w.must(w.bank.SetFaults(sandbox.Fault{Kind: sandbox.BankTimeout, Op: "capture", Count: 3}))
		b := w.begin(1, 2, manual)
		w.pay(b, "pm_card_visa")
		w.settled(10 * time.Minute)
		w.wantOrder(b, holdfast.OrderPaid)
	})
}

// Invalid API keys are a configuration error: captures wait until the keys are fixed, and the alert counter increases.
func TestCaptureWaitsForValidKeys(t *testing.T) {
	inWorld(t, sandbox.Config{}, func(t *testing.T, w *world) {
		p := w.refuse(payment.WrongAccount)
		b := w.begin(1, 2, manual)
		w.pay(b, "pm_card_visa")
		w.await("the provider has refused the keys", time.Minute, func() bool { return p.calls.Load() > 3 })
		w.wantOrder(b, holdfast.OrderCapturing)
		if n := w.worker.Stats().ProviderCalls[payment.PriorityCapture].Denied.Load(); n < 3 {
			t.Errorf("%d calls count as denied, want at least 3", n)
		}
		p.kind.Store(0)
		w.settled(10 * time.Minute)
		w.wantOrder(b, holdfast.OrderPaid)
	})
}

// Captures must not be delayed by notifications that hang because the organizer's server never responds.
func TestSilentServiceDoesNotDelayCaptures(t *testing.T) {
	inWorld(t, sandbox.Config{}, func(t *testing.T, w *world) {
		w.halt()
		var silent atomic.Int32
		w.handlers = map[holdfast.EffectKind]paymentworker.EffectHandler{
			holdfast.EffectNotify: func(ctx context.Context, _ holdfast.Effect) error {
				silent.Add(1)
				defer silent.Add(-1)
				<-ctx.Done()
				return ctx.Err()
			},
		}
		w.event = w.cluster.LoadEvent(concert(func(s *eventspec.Spec) {
			s.Name = "notified"
		}))
		if _, err := conn.Of(w.client).SubmitToShard(t.Context(), w.event.Shard, &command.Subscribe{}); err != nil {
			t.Fatal(err)
		}
		w.start()
		// The worker runs 16 outbox tasks at a time, so 17 hanging notifications could keep it from doing anything
		// else.
		for buyer := range byte(17) {
			b := w.begin(buyer+1, 1, manual)
			w.pay(b, "pm_card_visa")
			w.awaitPaid(b, 3*time.Second)
		}
		w.await("all notifications that the worker may send are silent", 3*time.Second, func() bool {
			return silent.Load() == 16
		})
	})
}

// The offer's email is the first of its shard, and the email server's rate has no room for it yet.
func TestAnOfferWaitsForAnEmailThatWasNeverTried(t *testing.T) {
	inWorld(t, sandbox.Config{}, func(t *testing.T, w *world) {
		w.halt()
		w.handlers = map[holdfast.EffectKind]paymentworker.EffectHandler{
			holdfast.EffectReceipt: func(context.Context, holdfast.Effect) error { return &payment.Postponed{} },
		}
		w.event = w.cluster.LoadEvent(concert(func(s *eventspec.Spec) {
			s.Name = "small"
			s.Sections[0].Capacity = 1
			s.WaitlistOfferMs = 5000
		}))
		w.start()
		offer := holdfast.NewOfferID(w.event.ID, time.Now(), [6]byte{1})
		for _, c := range []command.Command{
			&command.Block{Seats: []holdfast.SeatIndex{0}},
			&command.JoinWaitlist{Proof: command.Proof{Key: holdfast.QueueKey{1}}, WithoutQueueEntry: true, Count: 1,
				Offer: offer, Person: []byte("ann")},
			&command.Block{Seats: []holdfast.SeatIndex{0}, Unblock: true},
		} {
			w.must(conn.Of(w.client).Send(t.Context(), w.event, c))
		}
		time.Sleep(15 * time.Second)
		hold, err := w.client.GetHold(t.Context(), w.event, offer)
		if err != nil || hold.State != holdfast.HoldHeld {
			t.Errorf("the offer is %+v, %v; want it held", hold, err)
		}
	})
}

// If the provider rejects a refund permanently, the refund is left to an operator (dead-lettered) at once, instead of
// being retried for two days.
func TestFinalRefusalIsDeadLetteredAtOnce(t *testing.T) {
	inWorld(t, sandbox.Config{}, func(t *testing.T, w *world) {
		b := w.buy(1, "pm_card_visa")
		p := w.refuse(payment.Invalid)
		w.must(w.refundAll(b, holdfast.RefundBuyer))
		// This buyer never pays, so the shard tries to cancel (void) the payment. The provider refuses that too, so the
		// cancellation must also be left to an operator (dead-lettered).
		unpaid := w.begin(2, 1, manual)
		w.await("both effects are dead-lettered", 10*time.Minute, func() bool {
			dead := map[holdfast.EffectKind]bool{}
			for e, err := range conn.Of(w.client).Effects(w.ctx, w.event.Shard) {
				dead[e.Kind] = dead[e.Kind] || err == nil && e.DeadLettered()
			}
			return dead[holdfast.EffectRefund] && dead[holdfast.EffectVoid]
		})
		if n := p.calls.Load(); n != 2 {
			t.Errorf("%d tries of two effects, the second for %s, want n = 2", n, unpaid.hold.ID)
		}
	})
}

// While others wait, a payment has a fifth of the pay window to reach the bank, and the whole window once it is there.
func TestOnlyAPaymentAtTheBankKeepsItsSeatsWhileOthersWait(t *testing.T) {
	inWorld(t, sandbox.Config{}, func(t *testing.T, w *world) {
		w.halt()
		w.event = w.cluster.LoadEvent(concert(func(s *eventspec.Spec) {
			s.Name = "small"
			s.Sections[0].Capacity = 3
			s.HoldRules.HoldTTLMs = 60_000
			s.HoldRules.PayWindowMs = 600_000
		}))
		w.start()
		for _, c := range []command.Command{
			&command.Block{Seats: []holdfast.SeatIndex{0}},
			&command.JoinWaitlist{Proof: command.Proof{Key: holdfast.QueueKey{9}}, WithoutQueueEntry: true, Count: 3,
				Offer: holdfast.NewOfferID(w.event.ID, time.Now(), [6]byte{1}), Person: []byte("ann")},
		} {
			w.must(conn.Of(w.client).Send(t.Context(), w.event, c))
		}
		onlyBegun := w.begin(1, 1, manual)
		atTheBank := w.begin(2, 1, manual)
		w.pay(atTheBank, "pm_card_authenticationRequired")

		time.Sleep(110 * time.Second)
		_, err := w.client.GetHold(t.Context(), w.event, onlyBegun.hold.ID)
		w.must(err)
		time.Sleep(30 * time.Second)
		if hold, err := w.client.GetHold(t.Context(), w.event, onlyBegun.hold.ID); err == nil {
			t.Errorf("after 140 s, the hold whose payment was only begun is %v; want it gone", hold.State)
		}
		time.Sleep(7 * time.Minute)
		w.must(w.bank.Act(atTheBank.paying.Ref, sandbox.ActAuthenticate, sandbox.ActArguments{}))
		w.await("the slow buyer has an order", time.Minute, func() bool {
			_, err := w.client.GetOrder(w.ctx, w.event, atTheBank.hold.ID.Order())
			return err == nil
		})
	})
}
