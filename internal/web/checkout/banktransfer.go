package checkout

import (
	"context"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/document/ordersummary"
	"github.com/holdfast-db/holdfast/internal/web/eventcache"
)

// BeginTransfer is Begin for a buyer who pays by bank transfer. It cancels a payment in progress. The shard then emails the buyer,
// so allowEmail is called first, and its error refuses the request.
func (s *Service) BeginTransfer(ctx context.Context, event *eventcache.Event, buyer holdfast.BuyerID, id holdfast.HoldID,
	details BuyerDetails, allowEmail func() error) (bill ordersummary.Bill, _ error) {
	hold, err := s.HoldOfBuyer(ctx, event.Ref, buyer, id)
	refuse := func(outcome holdfast.Outcome) error {
		return &holdfast.Refusal{Op: "begin bank transfer", Outcome: outcome, Hold: id}
	}
	switch {
	case err != nil:
		return bill, err
	case hold.State == holdfast.HoldSold:
		return bill, refuse(holdfast.HoldAlreadySold)
	case hold.HasBankTransfer:
		return bill, refuse(holdfast.HoldAwaitsTransfer)
	case !hold.OffersBankTransfer || s.Vault == nil:
		return bill, refuse(holdfast.BankTransferUnavailable)
	}
	if bill, err = s.Quote(ctx, event, hold, details.PromoCode); err != nil {
		return bill, err
	}
	if details.OnPromoAccepted != nil {
		details.OnPromoAccepted()
	}
	// From here on the hold counts as open, and as without details: the transfer needs a copy of its own.
	open := hold
	open.State = holdfast.HoldHeld
	open.Quote = &holdfast.Quote{}
	open.HasPerson = false
	if p := (purchase{details: details, newQuote: bill, result: BeginResult{Hold: open}}); !p.isAsShown() {
		return bill, ErrHoldChanged
	}
	ciphertext, err := s.encryptDetails(ctx, event, &open, details, nil)
	if err == nil {
		err = allowEmail()
	}
	if err == nil && hold.State != holdfast.HoldHeld {
		_, err = s.Client.CancelPayment(ctx, client.HoldRef{Event: event.Ref, Buyer: buyer, Hold: id})
	}
	if err != nil {
		return bill, err
	}
	return bill, s.Client.BeginBankTransfer(ctx, client.PaymentRequest{Event: event.Ref, Buyer: buyer, Hold: id, Amount: bill.Total,
		Promo: hashPromoCode(details.PromoCode), EmailHash: s.EmailHash(event.Spec().Organization, details.Email),
		Traits: details.Traits, Person: ciphertext})
}
