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

// HoldOfUnpaidOrder returns the hold from which an unpaid order was created. Paying again needs it, because payment
// attempts belong to holds.
func (s *Service) HoldOfUnpaidOrder(
	ctx context.Context, event *eventcache.Event, o holdfast.Order,
) (holdfast.Hold, error) {
	if o.State != holdfast.OrderUnpaid {
		return holdfast.Hold{}, &holdfast.Refusal{Op: "pay again", Outcome: holdfast.HoldAlreadySold}
	}
	if s.Payments == nil {
		return holdfast.Hold{}, ErrUnavailable
	}
	return s.Client.GetHold(ctx, event.Ref, o.ID.Hold())
}

// PayAgain begins a new attempt to pay an unpaid order, or returns the one in progress.
func (s *Service) PayAgain(
	ctx context.Context, event *eventcache.Event, o holdfast.Order, idempotencyKey string,
) (result BeginResult, err error) {
	requestedAt := s.Now()
	if result.Hold, err = s.HoldOfUnpaidOrder(ctx, event, o); err != nil {
		return result, err
	}
	result.Quote = AmountDue(event, result.Hold)
	request := client.PaymentRequest{
		IdempotencyKey: idempotencyKey,
		Event:          event.Ref,
		Buyer:          o.Buyer,
		Hold:           result.Hold.ID,
		Amount:         result.Hold.Amount,
		CaptureMethod:  s.Payments.ProviderInfo().Methods.CaptureMethod(o.Amount.Currency),
	}
	result.ClientSecret, err = s.Payments.GetOrCreate(ctx, s.PayAgainAttempt(event, result.Hold))
	if err == nil {
		err = s.recordIdempotencyKey(ctx, request, result.Hold.Attempt)
	} else if errors.Is(err, ErrAttemptFailed) {
		var q holdfast.Quote
		if q, err = s.Client.Quote(ctx, event.Ref, result.Hold.ID, holdfast.PromoCode{}); err != nil {
			return result, err
		}
		requestedAt = s.Now()
		result.Quote = billOf(event, q.Tickets, q.OrderFee, q.Total)
		request.Attempt = result.Hold.Attempt + 1
		request.Amount = q.Total
		if result.Hold, err = s.Client.BeginPayment(ctx, request); err != nil {
			return result, explainReusedKey(err)
		}
		result.ClientSecret, err = s.Payments.GetOrCreate(ctx, s.PayAgainAttempt(event, result.Hold))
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
	h, err := s.HoldOfUnpaidOrder(ctx, event, o)
	if err != nil {
		return PaymentStatus{}, time.Time{}, err
	}
	status, err := s.Payments.CheckStatus(ctx, s.PayAgainAttempt(event, h))
	return status, requestedAt.Add(h.Remaining), err
}

// PayAgainAttempt returns the current attempt to pay for an unpaid order.
func (s *Service) PayAgainAttempt(event *eventcache.Event, h holdfast.Hold) Attempt {
	return s.attemptOf(event, h, event.Spec().PaymentRules.WithDefaults().PayAgainMs)
}
