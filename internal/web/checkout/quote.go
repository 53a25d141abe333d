package checkout

import (
	"context"
	"errors"
	"strings"
	"time"

	"github.com/holdfast-db/holdfast/client/email"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/document/ordersummary"
	"github.com/holdfast-db/holdfast/internal/store/person"
	"github.com/holdfast-db/holdfast/internal/web/eventcache"
)

// billOf groups the amounts of a hold, a quote or an order into line items.
func billOf(event *eventcache.Event, tickets []holdfast.Ticket, orderFee holdfast.Amounts, donationMinor int64,
	total holdfast.Money) ordersummary.Bill {
	e := event.Settings()
	return ordersummary.NewBill(&e.Spec, e.Layout, tickets, orderFee, donationMinor, total)
}

// Quote returns the price of a hold, including any fees, tax and promotion configured for the event. If the total is
// below the provider's minimum charge, it returns both the quote and the error holdfast.AmountTooSmall.
func (s *Service) Quote(
	ctx context.Context, event *eventcache.Event, h holdfast.Hold, promo string,
) (ordersummary.Bill, error) {
	if !event.Spec().PaymentRules.Enabled() {
		if promo != "" {
			return ordersummary.Bill{}, &holdfast.Refusal{Op: "quote", Outcome: holdfast.PromoUnknown}
		}
		return s.AmountDueOf(ctx, event, h)
	}
	q := h.Quote
	if q == nil || promo != "" {
		read, err := s.Client.Quote(ctx, event.Ref, h.ID, hashPromoCode(promo))
		if err != nil {
			return ordersummary.Bill{}, err
		}
		q = &read
	}
	quote := billOf(event, q.Tickets, q.OrderFee, q.DonationMinor, withVouchers(q.Total, q.Vouchers))
	if len(q.Basket) > 0 {
		var err error
		if quote, err = s.billOfBasket(ctx, q.Basket, q.DonationMinor, withVouchers(q.Total, q.Vouchers)); err != nil {
			return quote, err
		}
	}
	quote.PayWith(q.Vouchers)
	if q.Refused != 0 && q.Refused != holdfast.HoldInPayment {
		return quote, &holdfast.Refusal{Op: "quote", Outcome: q.Refused}
	}
	return quote, nil
}

// AmountDue returns the bill of a hold whose amount is already fixed: during a payment, and for an unpaid order. The hold
// must come from GetHold.
func AmountDue(event *eventcache.Event, h holdfast.Hold) ordersummary.Bill {
	bill := billOf(event, h.Tickets, h.OrderFee, h.DonationMinor, withVouchers(h.Amount, h.Vouchers))
	bill.PayWith(h.Vouchers)
	return bill
}

// IsPromoError reports whether an error is about the promotion code.
func IsPromoError(err error) bool {
	return errors.Is(err, holdfast.PromoUnknown) || errors.Is(err, holdfast.PromoUsedUp)
}

func hashPromoCode(code string) holdfast.PromoCode {
	if strings.TrimSpace(code) == "" {
		return holdfast.PromoCode{}
	}
	return eventspec.PromoOf(code)
}

// EmailHash returns a keyed hash of an email address, by which the buyer's orders from an organization can be looked up.
// It returns zero if s.Vault is nil.
func (s *Service) EmailHash(organization string, address email.Address) holdfast.EmailHash {
	if s.Vault == nil {
		return holdfast.EmailHash{}
	}
	return s.Vault.EmailHash(organization, address)
}

// encryptDetails validates and encrypts the buyer's details. It returns nil if there is nothing to store: storing
// personal data is not configured (s.Vault is nil), or the hold already has the same details. Skipping unchanged
// details matters, because each encryption creates a new encryption key, and a hold can have only a few. key is
// one that is stored already, or nil.
func (s *Service) encryptDetails(
	ctx context.Context, event *eventcache.Event, h *holdfast.Hold, details BuyerDetails, key *holdfast.PersonKey,
) ([]byte, error) {
	e := event.Settings()
	asked, err := s.QuestionsOf(ctx, event, h)
	if err != nil {
		return nil, err
	}
	answers, err := CheckAnswers(asked, details.Answers)
	switch {
	case err != nil:
		return nil, err
	case s.Vault == nil && answers != (person.Answers{}):
		// Storage for personal data is not configured, so the buyer's answers would be lost. They may include legal
		// consent, so refuse the order.
		return nil, ErrUnavailable
	case s.Vault == nil:
		return nil, nil
	}
	if h.HasPaymentLink && details.Billing == (person.Billing{}) {
		recipient, _, err := s.Vault.LookupLinkRecipient(ctx, person.StoreOf(s.Client), e.EventRef, h.ID)
		if err != nil && !errors.Is(err, holdfast.Denied) { // an edge frontend may not read personal data
			return nil, err
		}
		details.Billing = recipient.Billing
	}
	p, err := person.Clean(person.Person{
		Name:     details.Name,
		Email:    details.Email,
		Language: details.Language,
		Answers:  answers,
		Billing:  details.Billing,
		Campaign: details.Campaign,
		Consent:  person.ConsentIn(answers, &e.Spec, details.Translate, time.Now()),
	})
	if err != nil {
		return nil, err
	}
	if p.Consent.AtMs != 0 && details.IsEmailConfirmed {
		p.Consent.Basis = person.SignedIn
	}
	// If the same buyer details are already stored, do not encrypt them again. Skip the lookup if the hold is known to
	// have no details. (h.HasPerson is valid only if h.Quote is set.)
	if h.Quote == nil || h.HasPerson {
		stored, found, err := s.Vault.Lookup(ctx, person.StoreOf(s.Client), e.EventRef, h.ID)
		if stored.Consent.Wording == p.Consent.Wording && stored.Consent.Basis == p.Consent.Basis && stored.Email == p.Email {
			p.Consent.AtMs = stored.Consent.AtMs
		}
		if err == nil && found && stored == p {
			return nil, nil
		}
	}
	if key != nil {
		return s.Vault.EncryptWith(*key, p)
	}
	return s.Vault.Encrypt(ctx, e.ID, h.ID, p)
}
