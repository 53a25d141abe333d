package dst

import (
	"context"
	"time"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/frontend/settlement"
	"github.com/holdfast-db/holdfast/internal/payment"
)

// providerClient is a payment.Provider that sends a coroutine's requests to the simulated provider.
type providerClient struct {
	co       *coroutine
	provider *paymentProvider
}

var _ payment.Provider = (*providerClient)(nil)

// request simulates one call to the provider and waits for the answer. The apply function runs when the request
// arrives. Under faults it may run twice, or after the sender has given up.
func (pc *providerClient) request(op string, apply func() error) (err error) {
	sim, random := pc.provider.sim, pc.co.random
	sim.counts.ProviderCalls++
	unknown := &payment.Error{Kind: payment.ResultUnknown, Op: op, Message: "no answer"}
	requestDelay := time.Duration(20+random.IntN(150)) * time.Millisecond
	answerDelay := time.Duration(20+random.IntN(150)) * time.Millisecond
	switch {
	case sim.faultActive(ProviderDown):
		pc.co.sleep(min(requestDelay, settlement.ProviderCallTimeout))
		return unknown
	case sim.faultActive(ProviderErrorBefore):
		pc.co.sleep(requestDelay + answerDelay)
		return unknown
	case sim.faultActive(ProviderRateLimit):
		pc.co.sleep(requestDelay + answerDelay)
		return &payment.Error{Kind: payment.RateLimited, Op: op, RetryAfter: time.Second}
	}
	if sim.faultActive(ProviderSlow) {
		slow := time.Duration(random.IntN(sim.faults[ProviderSlow].size*1000+1)) * time.Millisecond
		requestDelay, answerDelay = requestDelay+slow/2, answerDelay+slow/2
	}
	if sim.faultActive(ProviderDuplicates) {
		sim.after(requestDelay+time.Duration(random.IntN(3000))*time.Millisecond, func() { _ = apply() })
	}
	fails := sim.faultActive(ProviderErrorAfter)
	done := false
	sim.after(requestDelay, func() { err = apply() })
	wake := pc.co.waker()
	sim.after(requestDelay+answerDelay, func() { done = true; wake() })
	sim.after(settlement.ProviderCallTimeout, wake)
	pc.co.park()
	if !done || fails {
		return unknown
	}
	return err
}

// requestPayment simulates a call to the provider that returns a payment, and waits for the answer.
func (pc *providerClient) requestPayment(op string, apply func() (*storedPayment, error)) (p payment.Payment, err error) {
	err = pc.request(op, func() error {
		stored, err := apply()
		if err == nil {
			p = stored.Payment
		}
		return err
	})
	return p, err
}

func (pc *providerClient) Mode() holdfast.PaymentMode { return holdfast.ModeTest }

func (pc *providerClient) Account(context.Context) (string, error) { return accountID, nil }

func (pc *providerClient) Create(_ context.Context, in payment.CreateRequest) (payment.Payment, error) {
	return pc.requestPayment("create", func() (*storedPayment, error) { return pc.provider.create(in) })
}

func (pc *providerClient) Fetch(_ context.Context, ref payment.Ref) (payment.Payment, error) {
	return pc.requestPayment("look", func() (*storedPayment, error) {
		stored, err := pc.provider.find("look", ref)
		if err == nil && pc.provider.sim.bug == EarlyCapture && stored.Status == payment.StatusAuthorised {
			_, _ = pc.provider.capture(ref)
		}
		return stored, err
	})
}

func (pc *providerClient) Find(_ context.Context, key payment.Key, _ payment.TimeRange) (found []payment.Payment, err error) {
	err = pc.request("find", func() error {
		found = nil
		if stored := pc.provider.byKey[key]; stored != nil {
			found = append(found, stored.Payment)
		}
		return nil
	})
	return found, err
}

func (pc *providerClient) Capture(_ context.Context, op payment.Operation) (payment.Payment, error) {
	return pc.requestPayment("capture", func() (*storedPayment, error) { return pc.provider.capture(op.Payment) })
}

func (pc *providerClient) Void(_ context.Context, op payment.Operation) (payment.Payment, error) {
	if pc.provider.sim.bug == VoidSkipped {
		return payment.Payment{}, nil
	}
	return pc.requestPayment("void", func() (*storedPayment, error) { return pc.provider.void(op.Payment) })
}

func (pc *providerClient) Refund(_ context.Context, op payment.Operation) (r payment.Refund, err error) {
	if pc.provider.sim.bug == RefundRepeated {
		pc.provider.sim.lastID++
		// Inject the bug RefundRepeated: give each try a new idempotency key (op.Effect), so that the provider refunds
		// again.
		op.Effect = holdfast.EffectID(1<<40 + pc.provider.sim.lastID)
	}
	err = pc.request("refund", func() (err error) {
		r, err = pc.provider.refund(op)
		return err
	})
	return r, err
}

func (pc *providerClient) Refunds(_ context.Context, ref payment.Ref) (all []payment.Refund, err error) {
	err = pc.request("refunds", func() error {
		stored, err := pc.provider.find("refunds", ref)
		if err == nil && pc.provider.sim.bug != RefundRepeated {
			all = append([]payment.Refund(nil), stored.refunds...)
		}
		return err
	})
	return all, err
}

// List always fails. Only reconciliation would call it, and the simulation does not run reconciliation.
func (pc *providerClient) List(context.Context, payment.TimeRange, payment.Cursor) (payment.Page, error) {
	return payment.Page{}, &payment.Error{Kind: payment.Invalid, Op: "list"}
}

// ParseWebhook always fails. It is never needed, because the simulation delivers webhooks already parsed.
func (pc *providerClient) ParseWebhook([]byte, string) (payment.WebhookEvent, error) {
	return payment.WebhookEvent{}, &payment.Error{Kind: payment.Forged, Op: "parse webhook"}
}
