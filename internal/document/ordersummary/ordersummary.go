// Package ordersummary builds a human-readable summary of an order: the names of its tickets, its line items and its
// ledger. Pages, emails and webhooks use it. Amounts and statuses are the shard's: this package only names and groups
// them. A summary has no name or address of a person.
package ordersummary

import (
	"cmp"
	"slices"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/fsm/view"
)

// Summary is the current state of an order, with the names that its event gives to its parts.
type Summary struct {
	holdfast.Order
	EventName string // the event's short name, as used in URLs
	Title     string // display title
	// Spec and Layout are the event's, and must not be modified.
	Spec   *eventspec.Spec
	Layout *eventspec.Layout
	// Games are those of a season, by holdfast.GameIndex. Only an OrderReader sets them.
	Games []view.Game
	// Tickets are Order.Tickets with their names.
	Tickets []Ticket
}

// New builds the summary of an order.
func New(o holdfast.Order, spec eventspec.Spec, layout *eventspec.Layout) Summary {
	s := Summary{Order: o, EventName: spec.Name, Title: cmp.Or(spec.Title, spec.Name), Spec: &spec, Layout: layout}
	for _, t := range o.Tickets {
		s.Tickets = append(s.Tickets, NewTicket(layout, o.Code, t))
	}
	return s
}

// WithTexts returns the summary for a spec that differs from s.Spec only in its texts, such as a translation.
func (s Summary) WithTexts(spec *eventspec.Spec) Summary {
	if spec == s.Spec {
		return s
	}
	translated := New(s.Order, *spec, s.Layout.WithNames(spec))
	translated.Games = s.Games
	return translated
}

// Days returns the days of a festival that the order is about: those of its valid tickets or, if there are none, of all its
// tickets. Add-ons count only if it has nothing else.
func (s Summary) Days() holdfast.DaySet {
	var valid, tickets, all holdfast.DaySet
	for _, t := range s.Tickets {
		all |= t.Days
		if !t.AddOn {
			tickets |= t.Days
		}
		if !t.AddOn && t.Valid() {
			valid |= t.Days
		}
	}
	return cmp.Or(valid, tickets, all)
}

// TicketsValid reports whether at least one ticket of the order is valid.
func (s Summary) TicketsValid() bool { return slices.ContainsFunc(s.Tickets, Ticket.Valid) }

// EventCancelled reports whether the event was called off. The order may still be waiting for its refund.
func (s Summary) EventCancelled() bool {
	return s.Spec != nil && s.Spec.Status == eventspec.StatusCancelled
}

// Money returns an amount in the order's currency.
func (s Summary) Money(minor int64) holdfast.Money {
	return holdfast.Money{AmountMinor: minor, Currency: s.Amount.Currency}
}

// HasPaidForTickets reports whether the buyer would get money for returning the order's tickets. That is not so for a
// free order, or for an invoice of which nothing is paid.
func HasPaidForTickets(b holdfast.Balance) bool { return b.TotalMinor-b.KeptMinor > b.DueMinor }
