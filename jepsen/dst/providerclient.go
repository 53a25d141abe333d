package dst

import (
	"context"
	"time"

	"github.com/holdfast-db/holdfast"
	"github.com/holdfast-db/holdfast/frontend/settlement"
	"github.com/holdfast-db/holdfast/payment"
)

// providerClient is a payment.Provider that sends a coroutine's requests to the simulated provider.
type providerClient struct {
	f *coroutine
	b *paymentProvider
}

var _ payment.Provider = (*providerClient)(nil)

// request simulates one call to the provider and waits for the answer. The act function runs when the request arrives.
// Under faults it may run twice, or after the sender has given up.
func (t *providerClient) request(op string, act func() error) (err error) {
	w, random := t.b.w, t.f.random
	w.counts.Calls++
	unknown := &payment.Error{Kind: payment.Unknown, Op: op, Message: "no answer"}
	there := time.Duration(20+random.IntN(150)) * time.Millisecond
	back := time.Duration(20+random.IntN(150)) * time.Millisecond
	switch {
	case w.active(ProviderDown):
		t.f.sleep(min(there, settlement.CallTimeout))
		return unknown
	case w.active(ProviderErrorBefore):
		t.f.sleep(there + back)
		return unknown
	case w.active(ProviderRateLimit):
		t.f.sleep(there + back)
		return &payment.Error{Kind: payment.RateLimited, Op: op, RetryAfter: time.Second}
	}
	if w.active(ProviderSlow) {
		slow := time.Duration(random.IntN(w.faults[ProviderSlow].size*1000+1)) * time.Millisecond
		there, back = there+slow/2, back+slow/2
	}
	if w.active(ProviderDuplicates) {
		w.after(there+time.Duration(random.IntN(3000))*time.Millisecond, func() { _ = act() })
	}
	fails := w.active(ProviderErrorAfter)
	done := false
	w.after(there, func() { err = act() })
	wake := t.f.waker()
	w.after(there+back, func() { done = true; wake() })
	w.after(settlement.CallTimeout, wake)
	t.f.park()
	if !done || fails {
		return unknown
	}
	return err
}

// requestPayment is like request, for a call that answers with a payment.
func (t *providerClient) requestPayment(op string, act func() (*storedPayment, error)) (p payment.Payment, err error) {
	err = t.request(op, func() error {
		i, err := act()
		if err == nil {
			p = i.Payment
		}
		return err
	})
	return p, err
}

func (t *providerClient) Mode() holdfast.PaymentMode { return holdfast.ModeTest }

func (t *providerClient) Account(context.Context) (string, error) { return accountID, nil }

func (t *providerClient) Create(_ context.Context, in payment.Intent) (payment.Payment, error) {
	return t.requestPayment("create", func() (*storedPayment, error) { return t.b.create(in) })
}

func (t *providerClient) Fetch(_ context.Context, ref payment.Ref) (payment.Payment, error) {
	return t.requestPayment("look", func() (*storedPayment, error) {
		i, err := t.b.find("look", ref)
		if err == nil && t.b.w.injected == EarlyCapture && i.Status == payment.StatusAuthorised {
			_, _ = t.b.capture(ref)
		}
		return i, err
	})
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

func (t *providerClient) Capture(_ context.Context, act payment.Operation) (payment.Payment, error) {
	return t.requestPayment("capture", func() (*storedPayment, error) { return t.b.capture(act.Payment) })
}

func (t *providerClient) Void(_ context.Context, act payment.Operation) (payment.Payment, error) {
	if t.b.w.injected == VoidSkipped {
		return payment.Payment{}, nil
	}
	return t.requestPayment("void", func() (*storedPayment, error) { return t.b.void(act.Payment) })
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
