package checkout

import (
	"context"
	"errors"
	"time"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/web/eventcache"
)

// This file handles unpaid orders: orders whose payment was authorised but could not be captured. The buyer
// can pay again on the order's page until a deadline, after which the seats are released.

// HoldOfUnpaidOrder returns the hold from which an unpaid order was created, and its account. Paying again needs it, because payment
// attempts belong to holds.
func (s *Service) HoldOfUnpaidOrder(
	ctx context.Context, event *eventcache.Event, o holdfast.Order,
) (holdfast.Hold, Payments, error) {
	if o.State != holdfast.OrderUnpaid {
		return holdfast.Hold{}, nil, &holdfast.Refusal{Op: "pay again", Outcome: holdfast.HoldAlreadySold}
	}
	payments := s.Accounts.For(event)
	if payments == nil {
		return holdfast.Hold{}, nil, ErrUnavailable
	}
	h, err := s.Client.GetHold(ctx, event.Ref, o.ID.Hold())
	return h, payments, err
}

// PayAgain begins a new attempt to pay an unpaid order, or returns the one in progress.
func (s *Service) PayAgain(
	ctx context.Context, event *eventcache.Event, o holdfast.Order, idempotencyKey string,
) (result BeginResult, err error) {
	requestedAt := s.Now()
	var payments Payments
	if result.Hold, payments, err = s.HoldOfUnpaidOrder(ctx, event, o); err != nil {
		return result, err
	}
	result.Quote = AmountDue(event, result.Hold)
	request := client.PaymentRequest{
		IdempotencyKey: idempotencyKey,
		Event:          event.Ref,
		Buyer:          o.Buyer,
		Hold:           result.Hold.ID,
		Amount:         result.Hold.Amount,
		CaptureMethod:  payments.ProviderInfo().MethodsFor(event).CaptureMethod(result.Hold.Amount),
	}
	result.Form, err = payments.GetOrCreate(ctx, s.PayAgainAttempt(event, result.Hold))
	if err == nil {
		err = s.recordIdempotencyKey(ctx, request, result.Hold.Attempt)
	} else if errors.Is(err, ErrAttemptFailed) {
		var q holdfast.Quote
		if q, err = s.Client.Quote(ctx, event.Ref, result.Hold.ID, holdfast.PromoCode{}); err != nil {
			return result, err
		}
		requestedAt = s.Now()
		result.Quote = billOf(event, q.Tickets, q.OrderFee, q.DonationMinor, q.Total)
		request.Attempt = result.Hold.Attempt + 1
		request.Amount = q.Total
		request.CaptureMethod = payments.ProviderInfo().MethodsFor(event).CaptureMethod(q.Total)
		if result.Hold, err = s.Client.BeginPayment(ctx, request); err != nil {
			return result, explainReusedKey(err)
		}
		result.Form, err = payments.GetOrCreate(ctx, s.PayAgainAttempt(event, result.Hold))
	}
	result.Expires = requestedAt.Add(result.Hold.Remaining)
	return result, err
}

// PayAgainStatus returns the status of the new payment for an unpaid order, and when the order expires.
func (s *Service) PayAgainStatus(
	ctx context.Context, event *eventcache.Event, o holdfast.Order,
) (PaymentStatus, time.Time, error) {
	if o.State == holdfast.OrderCapturing || o.State == holdfast.OrderPaid {
		return PaymentStatus{State: PaymentSold}, time.Time{}, nil
	}
	requestedAt := s.Now()
	h, payments, err := s.HoldOfUnpaidOrder(ctx, event, o)
	if err != nil {
		return PaymentStatus{}, time.Time{}, err
	}
	status, err := s.checkAttempt(ctx, payments, s.PayAgainAttempt(event, h))
	return status, requestedAt.Add(h.Remaining), err
}

// PayAgainAttempt returns the current attempt to pay for an unpaid order.
func (s *Service) PayAgainAttempt(event *eventcache.Event, h holdfast.Hold) Attempt {
	return s.attemptOf(event, h, event.Spec().PaymentRules.WithDefaults().PayAgainMs)
}
