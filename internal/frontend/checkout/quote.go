package checkout

import (
	"context"
	"errors"
	"strings"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/fsm/view"
	"github.com/holdfast-db/holdfast/internal/frontend/eventcache"
	"github.com/holdfast-db/holdfast/internal/frontend/ordersummary"
	"github.com/holdfast-db/holdfast/internal/frontend/person"
	"github.com/holdfast-db/holdfast/internal/plumbing"
)

// Quote is the amount due for a hold, with its line items.
type Quote struct {
	LineItems []LineItem     `json:"line_items"`
	Total     holdfast.Money `json:"total"`
}

// LineItem is one line of a quote or an order.
type LineItem struct {
	Text        string `json:"text"`
	Count       int    `json:"count,omitempty"` // the number of seats; 0 for other items
	AmountMinor int64  `json:"amount_minor"`
}

// LineItems turns the shard's line items into the lines that a buyer sees, with one line for each kind of ticket. If
// items is empty, the whole amount is shown as the price of the seats.
func LineItems(event *view.Event, items []holdfast.LineItem, seats []holdfast.SeatIndex, prices []holdfast.SeatPrice, amount holdfast.Money) (out []LineItem) {
	if len(items) == 0 {
		items = []holdfast.LineItem{{Kind: holdfast.LineItemSeats, AmountMinor: amount.AmountMinor}}
	}
	for _, item := range items {
		if item.Kind == holdfast.LineItemSeats {
			for _, t := range ordersummary.TicketItems(&event.Spec, event.Layout, seats, prices, item.AmountMinor) {
				out = append(out, LineItem(t))
			}
			continue
		}
		text := ordersummary.LineItemText(&event.Spec, item.Kind)
		out = append(out, LineItem{Text: text, AmountMinor: item.AmountMinor})
	}
	return out
}

// Quote returns the price of a hold, including any fees, tax and promotion configured for the event. If the total is
// below the provider's minimum charge, it returns both the quote and the error holdfast.AmountTooSmall.
func (s *Service) Quote(ctx context.Context, event *eventcache.Event, h holdfast.Hold, promo string) (Quote, error) {
	if !event.Spec().PaymentRules.Enabled() {
		if promo != "" {
			return Quote{}, &holdfast.Refusal{Op: "quote", Outcome: holdfast.PromoUnknown}
		}
		return Quote{LineItems: LineItems(event.Settings(), nil, h.Seats, h.Prices, h.Amount), Total: h.Amount}, nil
	}
	q := h.Quote
	if q == nil || promo != "" {
		read, err := s.Client.Quote(ctx, event.Ref, h.ID, hashPromoCode(promo))
		if err != nil {
			return Quote{}, err
		}
		q = &read
	}
	quote := Quote{LineItems: LineItems(event.Settings(), q.LineItems, h.Seats, h.Prices, q.Total), Total: q.Total}
	if q.Refused != 0 && q.Refused != holdfast.HoldInPayment {
		return quote, &holdfast.Refusal{Op: "quote", Outcome: q.Refused}
	}
	return quote, nil
}

// QuoteOfAmountDue returns the hold's amount as a quote with one line. It is used where the amount is already fixed:
// for a payment in progress, and for an unpaid order.
func QuoteOfAmountDue(h holdfast.Hold) Quote {
	return Quote{LineItems: []LineItem{{Text: "Your order", Count: len(h.Seats), AmountMinor: h.Amount.AmountMinor}}, Total: h.Amount}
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

// MailHash returns a keyed hash of an email address, by which the buyer's orders for the event can be looked up. It
// returns zero if s.Vault is nil.
func (s *Service) MailHash(event holdfast.EventID, address string) holdfast.MailHash {
	if s.Vault == nil {
		return holdfast.MailHash{}
	}
	return s.Vault.MailHash(event, address)
}

// encryptDetails validates and encrypts the buyer's details. It returns nil if there is nothing to store: storing
// personal data is not configured (s.Vault is nil), or the hold already has the same details. Skipping unchanged
// details matters, because each encryption creates a new encryption key, and a hold can have only a few.
func (s *Service) encryptDetails(ctx context.Context, e *view.Event, h *holdfast.Hold, details BuyerDetails) ([]byte, error) {
	answers, err := CheckAnswers(e, h.Seats, details.Answers)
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
	p, err := person.Clean(person.Person{Name: details.Name, Mail: details.Mail, Language: details.Language, Answers: answers})
	if err != nil {
		return nil, err
	}
	// If the same buyer details are already stored, do not encrypt them again. Skip the lookup if the hold is known to
	// have no details. (h.HasPerson is valid only if h.Quote is set.)
	if h.Quote == nil || h.HasPerson {
		if stored, found, err := s.Vault.Lookup(ctx, plumbing.Of(s.Client), e.EventRef, h.ID); err == nil && found && stored == p {
			return nil, nil
		}
	}
	return s.Vault.Encrypt(ctx, e.ID, h.ID, p)
}
