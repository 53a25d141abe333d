package checkout

import (
	"context"
	"net/http"
	"time"

	"github.com/holdfast-db/holdfast/internal/protocol/apierror"
	"github.com/holdfast-db/holdfast/internal/web/overload"
)

// LimitedPayments wraps a Payments, and limits how many requests wait for the provider at once. Webhooks have a
// separate limit, so that a flood of them does not keep buyers from paying.
type LimitedPayments struct {
	Payments
	Buyers, Webhooks *overload.ServiceLimiter
}

const (
	// buyerTimeout is longer than paymentworker.ProviderCallTimeout, so that a slow call to the provider hits its own
	// timeout first.
	buyerTimeout   = 12 * time.Second
	webhookTimeout = 4 * time.Second // short, since the provider repeats failed webhooks
)

// LimitConcurrency wraps p to allow at most max concurrent buyer requests and about max/4 concurrent webhooks.
func LimitConcurrency(p Payments, max int64) *LimitedPayments {
	busy := &apierror.Error{
		Status:     http.StatusServiceUnavailable,
		Code:       "payment_busy",
		Subcode:    "provider_slow",
		RetryAfter: 3 * time.Second,
		Message:    "the payment provider is slow, and many people are waiting for it; nothing was charged, and your seats stay held: try again",
	}
	return &LimitedPayments{
		Payments: p,
		Buyers:   &overload.ServiceLimiter{Name: "payments", CallsMax: max, Timeout: buyerTimeout, ErrBusy: busy},
		Webhooks: &overload.ServiceLimiter{
			Name:     "payment_webhooks",
			CallsMax: max/4 + 1,
			Timeout:  webhookTimeout,
			ErrBusy:  busy,
		},
	}
}

// withoutLimits returns what p wraps in the end if it is a LimitedPayments, and otherwise p.
func withoutLimits(p Payments) Payments {
	if limited, ok := p.(*LimitedPayments); ok {
		return withoutLimits(limited.Payments)
	}
	return p
}

// GetOrCreate creates the provider's payment for an attempt, or returns the existing one.
func (b *LimitedPayments) GetOrCreate(ctx context.Context, a Attempt) (form Form, err error) {
	err = b.Buyers.Do(ctx, func(ctx context.Context) (err error) {
		form, err = b.Payments.GetOrCreate(ctx, a)
		return err
	})
	return form, err
}

// CheckStatus asks the payment provider for the status of a payment attempt.
func (b *LimitedPayments) CheckStatus(ctx context.Context, a Attempt) (status PaymentStatus, err error) {
	err = b.Buyers.Do(ctx, func(ctx context.Context) (err error) {
		status, err = b.Payments.CheckStatus(ctx, a)
		return err
	})
	return status, err
}

// HandleWebhook handles a webhook of the provider.
func (b *LimitedPayments) HandleWebhook(ctx context.Context, body []byte, signature string) error {
	return b.Webhooks.Do(ctx, func(ctx context.Context) error { return b.Payments.HandleWebhook(ctx, body, signature) })
}
