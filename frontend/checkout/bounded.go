package checkout

import (
	"context"
	"net/http"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/holdfast-db/holdfast/frontend/apierror"
	"github.com/holdfast-db/holdfast/frontend/overload"
)

// Bounded limits how many requests wait for the payment provider at once. Webhooks have a separate limit, so that a flood
// of them does not keep buyers from paying.
type Bounded struct {
	Payments
	Buyers, Webhooks *overload.ServiceLimiter
}

const (
	// buyerTimeout is longer than settlement.CallTimeout, so that a slow call to the provider hits its own timeout
	// first.
	buyerTimeout   = 12 * time.Second
	webhookTimeout = 4 * time.Second // short, since the provider repeats failed webhooks
)

// Bound wraps p to allow at most max concurrent buyer requests and max/4 concurrent webhooks.
func Bound(p Payments, max int64) *Bounded {
	busy := &apierror.Error{Status: http.StatusServiceUnavailable, Code: "payment_busy", RetryAfter: 3 * time.Second,
		Message: "the payment provider is slow, and many people are waiting for it; nothing was charged, and your seats stay held: try again"}
	return &Bounded{Payments: p, Buyers: &overload.ServiceLimiter{Name: "payments", CallsMax: max, Timeout: buyerTimeout, ErrBusy: busy},
		Webhooks: &overload.ServiceLimiter{Name: "payment_webhooks", CallsMax: max/4 + 1, Timeout: webhookTimeout, ErrBusy: busy}}
}

// Begin creates the provider's payment for an attempt, or returns the existing one.
func (b *Bounded) Begin(ctx context.Context, a Attempt) (clientSecret string, err error) {
	err = b.Buyers.Do(ctx, func(ctx context.Context) (err error) {
		clientSecret, err = b.Payments.Begin(ctx, a)
		return err
	})
	return clientSecret, err
}

// Check asks the provider for the status of an attempt.
func (b *Bounded) Check(ctx context.Context, a Attempt) (status PaymentStatus, err error) {
	err = b.Buyers.Do(ctx, func(ctx context.Context) (err error) {
		status, err = b.Payments.Check(ctx, a)
		return err
	})
	return status, err
}

// Webhook handles a webhook of the provider.
func (b *Bounded) Webhook(ctx context.Context, body []byte, signature string) error {
	return b.Webhooks.Do(ctx, func(ctx context.Context) error { return b.Payments.Webhook(ctx, body, signature) })
}

// Collectors returns the metrics of the wrapped Payments, if it has any.
func (b *Bounded) Collectors() []prometheus.Collector {
	if measured, ok := b.Payments.(interface{ Collectors() []prometheus.Collector }); ok {
		return measured.Collectors()
	}
	return nil
}
