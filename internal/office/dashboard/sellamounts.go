package dashboard

import (
	"strings"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/document/locale"
	"github.com/holdfast-db/holdfast/internal/protocol/apierror"
)

// This file has the amounts that a customer chooses at the box office.

// PriceRange returns the prices that the customer may choose for all tickets of a basket that have a range, or nil if none has.
func (req *request) PriceRange(h holdfast.Hold) (common *eventspec.PriceRange) {
	for _, t := range h.Tickets {
		r := req.Event.Spec.RangeOf(t.Tier, t.Type)
		switch {
		case !r.IsSet():
		case common == nil:
			common = &r
		default:
			common.MinMinor = max(common.MinMinor, r.MinMinor)
			common.MaxMinor = min(common.MaxMinor, r.MaxMinor)
		}
	}
	return common
}

// typedAmount returns the amount in a field of the form, or nil if that is empty.
func (req *request) typedAmount(field string) (*int64, error) {
	text := strings.TrimSpace(req.FormValue(field))
	if text == "" {
		return nil, nil
	}
	minor, ok := locale.ParseAmount(text, req.Event.Spec.Currency)
	if !ok {
		return nil, apierror.Invalid(field, "the %s must be an amount, such as 15", field)
	}
	return &minor, nil
}

// typedDonation returns the donation in the form, or nil if the basket has that already. An empty field means none.
func (req *request) typedDonation(h *holdfast.Hold) (*int64, error) {
	minor, err := req.typedAmount("donation")
	if minor == nil {
		minor = new(int64)
	}
	if err != nil || !req.Form.Has("donation") || *minor == h.DonationMinor {
		return nil, err
	}
	return minor, nil
}

// DonationText returns what the field for a basket's donation shows.
func (req *request) DonationText(h holdfast.Hold) string {
	if h.DonationMinor == 0 {
		return ""
	}
	return req.AmountText(holdfast.Money{AmountMinor: h.DonationMinor, Currency: req.Event.Spec.Currency})
}

// AmountText returns an amount as the reader would type it.
func (req *request) AmountText(m holdfast.Money) string { return req.Locale().Amount(m) }

// typedAmounts reads a list of amounts, with spaces and perhaps commas between them.
func typedAmounts(text string) (amounts []string) {
	for word := range strings.FieldsSeq(strings.ReplaceAll(text, ", ", " ")) {
		amounts = append(amounts, locale.PlainDecimal(word))
	}
	return amounts
}
