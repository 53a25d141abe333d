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
