package checkout

import (
	"context"
	"time"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/web/eventcache"
)

// This file describes the current payment attempt of a hold to the Payments interface.

// CurrentAttempt returns the current attempt to pay for a hold.
func (s *Service) CurrentAttempt(event *eventcache.Event, h holdfast.Hold) Attempt {
	// Payment methods that charge immediately have a separate time limit for paying. The method is unknown here, so use
	// the longer of the two limits.
	spec := event.Spec()
	return s.attemptOf(event, h,
		max(spec.HoldRules.WithDefaults().PayWindowMs, spec.PaymentRules.WithDefaults().AutoCaptureWindowMs))
}

// attemptOf returns the hold's current payment attempt. windowMs is the total time allowed for paying.
func (s *Service) attemptOf(event *eventcache.Event, h holdfast.Hold, windowMs uint32) Attempt {
	// Only a hold that was read says when the attempt began, so derive its maximum age from the time remaining.
	// Add PaymentGracePeriod, because h.Remaining jumps back up to that value when the payment deadline passes.
	elapsedMax := max(time.Duration(windowMs)*time.Millisecond-h.Remaining, 0) + holdfast.PaymentGracePeriod
	a := Attempt{
		Event:         event.Ref,
		Hold:          h.ID,
		Number:        h.Attempt,
		Amount:        h.Amount,
		EarliestStart: s.Now().Add(-elapsedMax),
	}
	// The attempt of a payment link or an offer can be days old, and so older than its idempotency key at the provider.
	if started := time.UnixMilli(h.PaymentStartedMs); h.PaymentStartedMs != 0 && started.Before(a.EarliestStart) {
		a.EarliestStart = started
	}
	if payments := s.Accounts.For(event); payments != nil {
		provider := payments.ProviderInfo()
		a.Methods = provider.MethodsFor(event)
		a.Mode = provider.Mode()
	}
	return a
}

// createPayment creates the provider's payment for the attempt that the shard has just begun. earlier is the hold as
// read before that. If that read included the event's account at the provider, GetOrCreate need not look it up again.
func (p *purchase) createPayment(ctx context.Context, earlier holdfast.Hold) (Form, error) {
	attempt := p.CurrentAttempt(p.event, p.result.Hold)
	if earlier.Quote != nil {
		attempt.quote = new(*earlier.Quote)
		attempt.quote.CaptureMethod = p.request.CaptureMethod
	}
	form, err := p.payments.GetOrCreate(ctx, attempt)
	if err == nil {
		p.rememberAttempt(attempt)
	}
	return form, err
}
