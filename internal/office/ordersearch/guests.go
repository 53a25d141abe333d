package ordersearch

import (
	"context"
	"errors"
	"iter"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/office/report"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
	"github.com/holdfast-db/holdfast/internal/protocol/query"
)

// Guest is a ticket with the name of its holder, which is all the personal data that a door gets.
type Guest struct {
	Name   string
	Ticket holdfast.DoorTicket
}

// FindGuests returns the tickets that match an order code, the name of a ticket, or parts of the holder's name. Unlike
// Find, it does not search mail addresses, so door staff cannot test for one. An error ends the sequence.
func (f Finder) FindGuests(ctx context.Context, text string) iter.Seq2[Guest, error] {
	text = strings.TrimSpace(text)
	return func(yield func(Guest, error) bool) {
		if utf8.RuneCountInString(text) < 2 || len(text) > queryBytesMax {
			yield(Guest{}, invalid("text", "give at least two letters, and at most %d", queryBytesMax))
			return
		}
		words := strings.Fields(foldForSearch(text))
		orders := report.Orders(ctx, f.Client, f.Vault, f.Event.EventRef)
		matches := func(g Guest) bool {
			name := foldForSearch(g.Name)
			return len(words) > 0 &&
				!slices.ContainsFunc(words, func(w string) bool { return !strings.Contains(name, w) })
		}
		if o, err := f.orderWithCode(ctx, TrimTicketNumber(text)); !errors.Is(err, holdfast.NotFound) {
			only, _ := holdfast.ParseTicketName(text)
			orders = func(yield func(report.Order, error) bool) { yield(o, err) }
			matches = func(g Guest) bool { return only.Number == 0 || only.Number == g.Ticket.Ref.Number }
		}
		for o, err := range orders {
			if err != nil {
				yield(Guest{}, err)
				return
			}
			for _, t := range o.Tickets {
				if g := (Guest{o.HolderOf(t).Name, t.AtDoor(o.TicketRef(t))}); matches(g) && !yield(g, nil) {
					return
				}
			}
		}
	}
}

// orderWithCode returns an error of kind holdfast.NotFound if the text is not the code of an order.
func (f Finder) orderWithCode(ctx context.Context, text string) (report.Order, error) {
	code, err := holdfast.ParseOrderCode(text)
	if err != nil {
		return report.Order{}, holdfast.OrderUnknown
	}
	o, err := conn.Ask(ctx, f.Client, f.Event.EventRef, query.OrderByCode, query.OrderCodeRequest{Code: code})
	if err != nil {
		return report.Order{}, err
	}
	return f.Order(ctx, o.ID)
}
