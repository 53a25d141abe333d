package paymentworker

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/holdfast-db/holdfast/internal/payment"
	"github.com/holdfast-db/holdfast/internal/process/dependency"
)

// This file reports that the provider does not answer, or that its webhooks do not arrive.

// outage returns err if it means that the provider has not answered. Any refusal shows that it is up.
func outage(err error) error {
	if payment.KindOf(err) == payment.ResultUnknown {
		return err
	}
	return nil
}

// watchProvider probes the provider after a failure, until ctx ends.
func (w *Worker) watchProvider(ctx context.Context) {
	w.cfg.Dependencies.Watch(ctx, dependency.PaymentProvider, dependency.AfterFailure, func(ctx context.Context) error {
		_, err := w.cfg.Provider.Account(ctx)
		return outage(err)
	})
}

// observeAccount reports on a dependency as far as it concerns the worker's account.
func (w *Worker) observeAccount(name dependency.Name, err error) {
	w.cfg.Dependencies.ObservePart(dependency.Part{Name: name, Organization: w.cfg.Organization, ID: w.cachedAccountID()}, err)
}

const (
	salesWithoutWebhookMin = 3
	webhookEarlyMax        = 30 * time.Second // how long before its sale a payment's webhook can arrive
	webhookLateMax         = 10 * time.Second
)

// awaitedWebhooks notices that an account's webhooks are missing: every payment causes one. Refused webhooks cannot show that,
// because a wrong secret looks like a stranger's forgery, and a wrong URL sends nothing at all. It is safe for concurrent use.
type awaitedWebhooks struct {
	mu        sync.Mutex
	sales     int // since the last webhook
	firstSale time.Time
}

func (a *awaitedWebhooks) noteSale() {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.sales == 0 {
		a.firstSale = time.Now()
	}
	a.sales++
}

// check takes the age of the last valid webhook at any frontend, negative for none. It returns dependency.ErrNotProbed if
// there are too few sales to tell.
func (a *awaitedWebhooks) check(age time.Duration) error {
	a.mu.Lock()
	defer a.mu.Unlock()
	waited := time.Since(a.firstSale)
	if a.sales > 0 && age >= 0 && age <= waited+webhookEarlyMax {
		a.sales = 0
		return nil
	}
	if a.sales < salesWithoutWebhookMin || waited < webhookLateMax {
		return dependency.ErrNotProbed
	}
	return fmt.Errorf("%d payments were made in %v, but no valid webhook has arrived: check the endpoint's URL and secret",
		a.sales, waited.Round(time.Second))
}

// checkWebhooks takes query.Activity.WebhookAges.
func (w *Worker) checkWebhooks(ages []time.Duration) {
	if len(ages) <= anyTopicBit {
		return
	}
	if err := w.awaited.check(ages[anyTopicBit]); !errors.Is(err, dependency.ErrNotProbed) {
		w.observeAccount(dependency.PaymentWebhooks, err)
	}
}
