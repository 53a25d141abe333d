package server

import (
	"cmp"
	"strings"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/web/errortext"
)

// This file adds the event's numbers to the text of a refusal for one of its limits.

// ErrorText returns err's message in the visitor's language. If err is about a limit of r.Event, it names that.
func (r *Request) ErrorText(err error) string { return r.errorText(HTTPError(err)) }

func (r *Request) errorText(status int, body errorBody) string {
	text := errortext.Of(r.Language(), status, body.Code, body.Subcode)
	if r.Event == nil || body.Subcode != "" {
		return text
	}
	return strings.Join(append([]string{text}, r.limitsBehind(body.Code)...), " ")
}

// limitsBehind returns a sentence for each limit that can cause an error with this code.
func (r *Request) limitsBehind(code string) (sentences []string) {
	spec := r.Event.Spec()
	l := r.Language()
	perPerson := func(name string, limit int64) {
		if limit > 0 {
			sentences = append(sentences, l.Text("{name}: at most {count} per person.",
				"name", r.LookUpBrand().Text(l, name), "count", l.Count(limit)))
		}
	}
	perOrder := func(name string, limit int64) {
		if limit > 0 {
			sentences = append(sentences, l.Text("{name}: at most {count} per order.",
				"name", r.LookUpBrand().Text(l, name), "count", l.Count(limit)))
		}
	}
	perTier := func(add func(t *eventspec.Tier)) {
		for i := range spec.Tiers {
			if !spec.Tiers[i].Removed {
				add(&spec.Tiers[i])
			}
		}
	}
	switch code {
	case holdfast.HoldTooLarge.String():
		perOrder(l.Text("Tickets"), int64(spec.HoldRules.WithDefaults().SeatsPerHold))
	case holdfast.BuyerOverLimit.String():
		perPerson(l.Text("Tickets"), int64(spec.HoldRules.SeatsPerBuyer))
		perTier(func(t *eventspec.Tier) { perOrder(t.Name, int64(t.PerOrderMax)) })
	case holdfast.MailboxOverLimit.String(), holdfast.CardOverLimit.String():
		perPerson(l.Text("Tickets"), int64(spec.HoldRules.SeatsPerBuyer))
		fallthrough
	case holdfast.TierLimit.String():
		perTier(func(t *eventspec.Tier) { perPerson(t.Name, int64(t.PerPersonMax)) })
	case holdfast.PriceTypeLimit.String():
		for _, t := range spec.Prices.Types {
			if !t.Removed {
				perOrder(t.Name, int64(t.PerOrderMax))
			}
		}
	case holdfast.DonationNotAllowed.String():
		if rules := spec.PaymentRules.Donations; rules.AreTaken() {
			sentences = append(sentences, l.Text("You can donate up to {max}.",
				"max", l.Money(holdfast.Money{AmountMinor: rules.MaxMinor, Currency: spec.Currency})))
		}
	case holdfast.PriceOutOfRange.String():
		perTier(func(t *eventspec.Tier) {
			if t.Range.IsSet() {
				sentences = append(sentences, l.Text("{name}: from {min} to {max}.", "name", r.LookUpBrand().Text(l, t.Name),
					"min", l.Money(holdfast.Money{AmountMinor: t.Range.MinMinor, Currency: spec.Currency}),
					"max", l.Money(holdfast.Money{AmountMinor: t.Range.MaxMinor, Currency: spec.Currency})))
			}
		})
	case holdfast.WheelchairLimit.String():
		perOrder(l.Text("Wheelchair spaces"), int64(cmp.Or(spec.Accessible.SpacesPerOrder, eventspec.SpacesPerOrderDefault)))
	}
	return sentences
}
