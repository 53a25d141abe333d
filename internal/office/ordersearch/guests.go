package ordersearch

import (
	"cmp"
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

// similarGuestsMax limits the tickets that are found if no name fits exactly. It is one more than a door shows, so that the
// door can say that there are more.
const similarGuestsMax = holdfast.UnitsPerOrderMax + 1

// FindGuests returns the tickets that match an order code, the name of a ticket, or parts of their names as in Search.
// Similar names count only if no name fits. Unlike Search, it does not search email addresses, so door staff cannot test for one. An error ends the sequence.
func (f Finder) FindGuests(ctx context.Context, text string) iter.Seq2[Guest, error] {
	text = strings.TrimSpace(text)
	return func(yield func(Guest, error) bool) {
		if utf8.RuneCountInString(text) < 2 || len(text) > queryBytesMax {
			yield(Guest{}, invalid("text", "give at least two letters, and at most %d", queryBytesMax))
			return
		}
		words := nameWords(text)
		var alike []Guest
		found := false
		orders := f.ordersForDoor(ctx, text, func() bool { return !found && len(alike) < similarGuestsMax })
		code, codeErr := holdfast.ParseOrderCode(text)
		likenessOf := func(o *report.Order, t holdfast.Ticket) likeness {
			if codeErr == nil && code == o.PurchaseCode() { // the purchase began on another date
				return same
			}
			if isSellersNumber(text, o, t) {
				return same
			}
			return likenessOfTicket(words, &f.Event.Spec, o, t)
		}
		if o, only, err := f.orderWithAnyCode(ctx, text); !errors.Is(err, holdfast.NotFound) {
			orders = func(yield func(report.Order, error) bool) {
				if yield(o, err) && err == nil && only.Number == 0 {
					f.otherOrdersOfPurchase(ctx, &o.Order, yield)
				}
			}
			likenessOf = func(_ *report.Order, t holdfast.Ticket) likeness {
				if only.Number == 0 || only.Number == t.Number {
					return same
				}
				return unlike
			}
		}
		for o, err := range orders {
			if err != nil {
				yield(Guest{}, err)
				return
			}
			for _, t := range o.Tickets {
				switch fits := likenessOf(&o, t); {
				case fits == similar && len(alike) < similarGuestsMax:
					alike = append(alike, Guest{o.GuestOf(t), o.AtDoor(t, f.Event.Layout.Tier(t.Seat))})
				case fits == same:
					found = true
					if !yield(Guest{o.GuestOf(t), o.AtDoor(t, f.Event.Layout.Tier(t.Seat))}, nil) {
						return
					}
				}
			}
		}
		for _, guest := range alike {
			if found || !yield(guest, nil) {
				return
			}
		}
	}
}

// ordersForDoor returns those of report.DoorOrders that may have a guest for a text. With an index, the orders that are only
// similar follow after all others, as long as needsSimilar says so.
func (f Finder) ordersForDoor(ctx context.Context, text string, needsSimilar func() bool) iter.Seq2[report.Order, error] {
	return func(yield func(report.Order, error) bool) {
		filter := f.filterFor(ctx, text)
		if filter == nil {
			report.DoorOrders(ctx, f.Client, f.Vault, f.Event)(yield)
			return
		}
		filter.withoutAddresses = true
		filter.OnlyExact = true
		seen := map[holdfast.OrderID]bool{}
		for o, err := range f.selectedAtDoor(ctx, filter) {
			seen[o.ID] = true
			if !yield(o, err) || err != nil {
				return
			}
		}
		if !needsSimilar() {
			return
		}
		filter.OnlyExact = false
		for o, err := range f.selectedAtDoor(ctx, filter) {
			if err == nil && seen[o.ID] {
				continue
			}
			if !yield(o, err) || err != nil || !needsSimilar() {
				return
			}
		}
	}
}

// selectedAtDoor returns the orders that a filter selects, and some of their neighbours.
func (f Finder) selectedAtDoor(ctx context.Context, filter *Filter) iter.Seq2[report.Order, error] {
	return func(yield func(report.Order, error) bool) {
		for _, season := range append([]holdfast.EventRef{{}}, f.Event.SeasonsAtDoor()...) {
			for part, err := range f.rangesAtDoor(ctx, filter, season) {
				if err != nil {
					yield(report.Order{}, err)
					return
				}
				for o, err := range report.OrdersIn(ctx, f.Client, f.Vault, f.Event.EventRef, part) {
					if !yield(o, err) || err != nil {
						return
					}
				}
			}
		}
	}
}

// rangeGapMax is the most orders that are read needlessly between two that may match, to save a call.
const rangeGapMax = 8

// rangesAtDoor returns the ranges of the orders that a filter selects: of a season, or of f.Event if that is zero.
func (f Finder) rangesAtDoor(ctx context.Context, filter *Filter, season holdfast.EventRef) iter.Seq2[query.Range, error] {
	return func(yield func(query.Range, error) bool) {
		e, err := f.indexedAtDoor(ctx, filter.index, season)
		if err != nil {
			if errors.Is(err, errNotIndexed) {
				err = nil
			}
			yield(query.Range{Season: season.ID}, err)
			return
		}
		for positions := range filter.batches(e, 0, ordersAtOnce) {
			for len(positions) > 0 {
				n := 1
				for n < len(positions) && positions[n]-positions[n-1] <= rangeGapMax {
					n++
				}
				if !yield(query.Range{Season: season.ID, From: positions[0], Limit: positions[n-1] - positions[0] + 1}, nil) {
					return
				}
				positions = positions[n:]
			}
		}
	}
}

func (f Finder) indexedAtDoor(ctx context.Context, x *Index, season holdfast.EventRef) (*indexedEvent, error) {
	if season.ID != 0 {
		event, err := f.Client.Event(ctx, season)
		if err != nil {
			return nil, err
		}
		f.Event = &event
	}
	return x.update(ctx, f)
}

// otherOrdersOfPurchase passes those that are for f.Event to yield.
func (f Finder) otherOrdersOfPurchase(ctx context.Context, o *holdfast.Order, yield func(report.Order, error) bool) {
	for _, link := range o.Links {
		if link.Event == f.Event.ID && link.Relation != holdfast.PendingChange && !yield(f.Order(ctx, link.Order)) {
			return
		}
	}
}

// orderWithAnyCode is orderWithCode for a text that may also be the name of a ticket, or its external code. It then returns that
// ticket too.
func (f Finder) orderWithAnyCode(ctx context.Context, text string) (report.Order, holdfast.TicketRef, error) {
	o, err := f.orderAtDoor(ctx, TrimTicketNumber(text))
	if !errors.Is(err, holdfast.NotFound) {
		ticket, _ := holdfast.ParseTicketName(text)
		return o, ticket, err
	}
	ticket, externalErr := f.TicketOfExternalCode(ctx, text)
	isOfSeason := slices.ContainsFunc(f.Event.SeasonsAtDoor(), func(season holdfast.EventRef) bool { return season.ID == ticket.Event })
	if externalErr != nil || ticket.Event != f.Event.ID && !isOfSeason {
		return o, ticket, cmp.Or(externalErr, err)
	}
	o, err = f.orderAtDoor(ctx, ticket.Order.String())
	return o, ticket, err
}

// orderAtDoor is orderWithCode for a code that may also belong to one of the event's seasons.
func (f Finder) orderAtDoor(ctx context.Context, text string) (report.Order, error) {
	o, err := f.orderWithCode(ctx, text)
	code, codeErr := holdfast.ParseOrderCode(text)
	for _, season := range f.Event.SeasonsAtDoor() {
		if codeErr == nil && errors.Is(err, holdfast.NotFound) {
			o, err = f.seasonOrder(ctx, season, code)
		}
	}
	return o, err
}

// seasonOrder returns an order of a season as the door of f.Event sees it.
func (f Finder) seasonOrder(ctx context.Context, season holdfast.EventRef, code holdfast.OrderCode) (report.Order, error) {
	sold, err := conn.Ask(ctx, f.Client, season, query.OrderByCode, query.OrderCodeRequest{Code: code})
	if err != nil {
		return report.Order{}, err
	}
	position, err := conn.Ask(ctx, f.Client, season, query.OrderPosition, query.OrderRequest{Order: sold.ID})
	if err != nil {
		return report.Order{}, err
	}
	for o, err := range report.OrdersIn(ctx, f.Client, f.Vault, f.Event.EventRef, query.Range{Season: season.ID, From: position, Limit: 1}) {
		return o, err
	}
	return report.Order{}, holdfast.OrderUnknown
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
