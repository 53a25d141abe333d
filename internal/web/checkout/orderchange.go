package checkout

import (
	"context"
	"errors"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/web/eventcache"
)

// This file settles the difference of a buyer's change of an order.

// ConfirmChange completes the change of a hold if nothing is to pay. Otherwise it begins the payment of the difference, or
// returns the one in progress. h must have Change set, and event is its date. If the difference is not shownMinor, the error
// is ErrHoldChanged.
func (s *Service) ConfirmChange(ctx context.Context, event *eventcache.Event, h holdfast.Hold, shownMinor int64) (
	result BeginResult, err error,
) {
	switch {
	case h.Change.Refused != 0:
		return result, &holdfast.Refusal{Op: "change order", Outcome: h.Change.Refused}
	case h.Change.DifferenceMinor != shownMinor:
		return result, ErrHoldChanged
	}
	due := holdfast.Money{AmountMinor: max(shownMinor, 0), Currency: h.Change.Currency}
	result = BeginResult{Hold: h, Expires: s.Now().Add(h.TimeLeft()), Quote: billOf(event, h.Tickets, h.OrderFee, 0, due)}
	if due.AmountMinor == 0 {
		order, err := s.Client.Sell(ctx,
			client.SellRequest{Event: event.Ref, Hold: h.ID, SaleKind: holdfast.SoldWithoutCharge, Amount: due,
				RefundMinor: -shownMinor})
		if errors.Is(err, holdfast.AmountMismatch) || errors.Is(err, holdfast.PaymentRequired) {
			return result, ErrHoldChanged
		}
		result.Order = &order
		return result, err
	}
	payments := s.Accounts.For(event)
	if payments == nil {
		return result, ErrUnavailable
	}
	if h.State != holdfast.HoldHeld {
		if result.Form, err = payments.GetOrCreate(ctx, s.CurrentAttempt(event, h)); !errors.Is(err, ErrAttemptFailed) {
			return result, err
		}
	}
	// The old tickets end with the sale, so the money must be there by then.
	result.Hold, err = s.Client.BeginPayment(ctx, client.PaymentRequest{Event: event.Ref, Buyer: h.Buyer, Hold: h.ID,
		Attempt: h.Attempt + 1, Amount: due, CaptureMethod: holdfast.CaptureAutomatic})
	if errors.Is(err, holdfast.AmountMismatch) {
		return result, ErrHoldChanged
	}
	if err != nil {
		return result, err
	}
	result.Expires = s.Now().Add(result.Hold.TimeLeft())
	result.Form, err = payments.GetOrCreate(ctx, s.CurrentAttempt(event, result.Hold))
	return result, err
}

// CompletedResult answers a checkout of a change or a payment link that another request has completed. Its total is what
// was paid for the new order.
func (s *Service) CompletedResult(ctx context.Context, event *eventcache.Event, h holdfast.Hold) (BeginResult, error) {
	order, err := s.Client.GetOrder(ctx, event.Ref, h.ID.Order())
	if err != nil {
		return BeginResult{}, err
	}
	paid := holdfast.Money{AmountMinor: order.Balance.PaidMinor, Currency: order.Amount.Currency}
	return BeginResult{Hold: h, Quote: billOf(event, order.Tickets, order.OrderFee, 0, paid), Order: &order}, nil
}
