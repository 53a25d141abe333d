package dst

import (
	"context"
	"time"

	"github.com/holdfast-db/holdfast"
	"github.com/holdfast-db/holdfast/payment"
)

// providerClient is a payment.Provider that sends a coroutine's requests to the simulated provider.
type providerClient struct {
	f *coroutine
	b *paymentProvider
}

var _ payment.Provider = (*providerClient)(nil)

const callTimeout = 10 * time.Second // same as settlement.CallTimeout

// request simulates one call to the provider and waits for the answer. The act function runs when the request arrives.
// Under faults it may run twice, or after the sender has given up.
func (t *providerClient) request(op string, act func() error) (err error) {
	b, w, random := t.b, t.b.w, t.f.random
	w.counts.Calls++
	unknown := &payment.Error{Kind: payment.Unknown, Op: op, Message: "no answer"}
	there := time.Duration(20+random.IntN(150)) * time.Millisecond
	back := time.Duration(20+random.IntN(150)) * time.Millisecond
	switch {
	case b.noAnswer.open(w.now):
		t.f.sleep(min(there, callTimeout))
		return unknown
	case b.errorBefore.open(w.now):
		t.f.sleep(there + back)
		return unknown
	case b.limits.open(w.now):
		t.f.sleep(there + back)
		return &payment.Error{Kind: payment.RateLimited, Op: op, RetryAfter: time.Second}
	}
	if b.slow.open(w.now) {
		slow := time.Duration(random.IntN(b.slow.size*1000+1)) * time.Millisecond
		there, back = there+slow/2, back+slow/2
	}
	if b.duplicateRequests.open(w.now) {
		w.after(there+time.Duration(random.IntN(3000))*time.Millisecond, func() { _ = act() })
	}
	fails := b.errorAfter.open(w.now)
	done := false
	w.after(there, func() { err = act() })
	wake := t.f.waker()
	w.after(there+back, func() { done = true; wake() })
	w.after(callTimeout, wake)
	t.f.park()
	if !done || fails {
		return unknown
	}
	return err
}

func (t *providerClient) Mode() holdfast.PaymentMode { return holdfast.ModeTest }

func (t *providerClient) Account(context.Context) (string, error) { return accountID, nil }

func (t *providerClient) Create(_ context.Context, in payment.Intent) (p payment.Payment, err error) {
	err = t.request("create", func() error {
		i, err := t.b.create(in)
		if err == nil {
			p = i.Payment
		}
		return err
	})
	return p, err
}

func (t *providerClient) Fetch(_ context.Context, ref payment.Ref) (p payment.Payment, err error) {
	err = t.request("look", func() error {
		i, err := t.b.find("look", ref)
		if err == nil && t.b.w.injected == EarlyCapture && i.Status == payment.StatusAuthorised {
			_, _ = t.b.capture(ref)
		}
		if err == nil {
			p = i.Payment
		}
		return err
	})
	return p, err
}

func (t *providerClient) Find(_ context.Context, key payment.Key, _ payment.Span) (found []payment.Payment, err error) {
	err = t.request("find", func() error {
		found = nil
		if i := t.b.byKey[key]; i != nil {
			found = append(found, i.Payment)
		}
		return nil
	})
	return found, err
}

func (t *providerClient) Capture(_ context.Context, act payment.Operation) (p payment.Payment, err error) {
	err = t.request("capture", func() error {
		i, err := t.b.capture(act.Payment)
		if err == nil {
			p = i.Payment
		}
		return err
	})
	return p, err
}

func (t *providerClient) Void(_ context.Context, act payment.Operation) (p payment.Payment, err error) {
	if t.b.w.injected == VoidSkipped {
		return p, nil
	}
	err = t.request("void", func() error {
		i, err := t.b.void(act.Payment)
		if err == nil {
			p = i.Payment
		}
		return err
	})
	return p, err
}

func (t *providerClient) Refund(_ context.Context, act payment.Operation) (r payment.Refund, err error) {
	if t.b.w.injected == RefundRepeated {
		t.b.w.serial++
		// Inject the bug: the effect id is the refund's idempotency key, so a new id makes the provider refund again.
		act.Effect = holdfast.EffectID(1<<40 + t.b.w.serial)
	}
	err = t.request("refund", func() (err error) {
		r, err = t.b.refund(act)
		return err
	})
	return r, err
}

func (t *providerClient) Refunds(_ context.Context, ref payment.Ref) (all []payment.Refund, err error) {
	err = t.request("refunds", func() error {
		i, err := t.b.find("refunds", ref)
		if err == nil && t.b.w.injected != RefundRepeated {
			all = append([]payment.Refund(nil), i.refunds...)
		}
		return err
	})
	return all, err
}

// List is needed only for reconciliation, which is not simulated.
func (t *providerClient) List(context.Context, payment.Span, payment.Cursor) (payment.Page, error) {
	return payment.Page{}, &payment.Error{Kind: payment.Invalid, Op: "list"}
}

// ParseWebhook always fails. It is never needed, because the simulation delivers webhooks already parsed.
func (t *providerClient) ParseWebhook([]byte, string) (payment.WebhookEvent, error) {
	return payment.WebhookEvent{}, &payment.Error{Kind: payment.Forged, Op: "hint"}
}
