package operation

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/fsm/view"
	"github.com/holdfast-db/holdfast/internal/document/locale"
	"github.com/holdfast-db/holdfast/internal/document/orderjson"
	"github.com/holdfast-db/holdfast/internal/office/report"
	"github.com/holdfast-db/holdfast/internal/protocol/apierror"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
)

// This file changes orders at the box office: it exchanges tickets, and sells add-ons.

func init() {
	handle(organizer.PreviewChange, previewChange)
	handle(organizer.ChangeOrder, func(c *Call, in *organizer.ChangeRequest) (organizer.Order, error) {
		return changeOrder(c, organizer.ChangeOrder.Row, in)
	})
	handle(organizer.ChangeDate, func(c *Call, in *organizer.DateChange) (organizer.Order, error) {
		if in.Date == "" {
			return organizer.Order{}, c.errDate()
		}
		return changeOrder(c, organizer.ChangeDate.Row, &organizer.ChangeRequest{OrderAction: in.OrderAction, Date: in.Date,
			All: len(in.Tickets) == 0, Tickets: in.Tickets, Selection: organizer.Selection{Seats: in.Seats}, Waive: true})
	})
}

// An orderChange is a request whose names are resolved.
type orderChange struct {
	order    report.Order
	tickets  []holdfast.Ticket // those that end
	hold     client.StaffHoldRequest
	method   holdfast.PaymentMethod
	discount holdfast.Discount
}

func previewChange(c *Call, in *organizer.ChangeRequest) (out organizer.ChangePreview, _ error) {
	there, err := c.onDate(in.Date)
	if err != nil {
		return out, err
	}
	change, err := c.resolveChange(there, in)
	if err != nil {
		return out, err
	}
	quote, err := c.Client.PreviewChange(c, change.hold,
		client.ChangeTerms{Method: change.method, Waive: in.Waive, Discount: change.discount})
	if err != nil {
		return out, explainChange(err)
	}
	out = organizer.ChangePreview{Date: there.Event.Name, Currency: quote.Currency, OldMinor: quote.OldMinor,
		NewMinor: quote.NewMinor, DifferenceMinor: quote.DifferenceMinor, Payouts: payouts(quote.Payouts),
		Tickets: orderjson.TicketNames(change.order.Code, quote.Tickets), DiscountMinor: quote.DiscountMinor,
		Notices: orderjson.ChangeNotices(&quote, c.Event.Layout, locale.English)}
	for i, unit := range quote.Seats {
		layout := there.Event.Layout
		seat := organizer.Seat{Index: unit, Label: layout.Label(unit)}
		if !there.Event.Spec.Tiers[layout.Tier(unit)].AddOn {
			seat.PriceType = layout.PriceType(quote.Prices[i].Type)
		}
		out.Seats = append(out.Seats, seat)
	}
	return out, nil
}

// changeOrder returns the new order. The shard remembers the request's key with the new date.
func changeOrder(c *Call, row *organizer.Row, in *organizer.ChangeRequest) (out organizer.Order, _ error) {
	there, err := c.onDate(in.Date)
	if err != nil {
		return out, err
	}
	var made holdfast.OrderID
	err = there.once(row, *in, func() error {
		change, err := c.resolveChange(there, in)
		if err == nil {
			made, err = there.completeChange(&change, in)
		}
		return explainChange(err)
	})
	if err != nil {
		return out, err
	}
	if made == (holdfast.OrderID{}) {
		made, err = c.findSuccessor(there.Event.ID, in)
	}
	if err == nil {
		out, err = showOrder(there, &organizer.OrderRef{Order: made.String()})
	}
	return out, recordedButUnread(row, err)
}

// completeChange holds what is new, and then sends the one command that changes tickets
// and money. So after any error the buyer has either the old tickets or the new ones. The call is about the new date.
func (c *Call) completeChange(change *orderChange, in *organizer.ChangeRequest) (made holdfast.OrderID, err error) {
	o := &change.order
	agreed, err := c.agreedDifference(change, in)
	if err != nil {
		return made, err
	}
	change.hold.IdempotencyKey = c.key(in.IdempotencyKey)
	h, err := c.Client.StaffHold(c, change.hold)
	if err != nil || h.State == holdfast.HoldSold {
		return h.ID.Order(), err
	}
	cmd := &command.ChangeOrder{Order: o.ID, Hold: h.ID, Method: change.method, Waive: in.Waive, Discount: change.discount,
		DifferenceMinor: agreed}
	if (agreed > 0 || len(in.AddOns) > 0) && !c.May(organizer.SeatManagers) {
		err = errOnlyCashiersSell
	}
	if err == nil {
		err = c.send(cmd)
	}
	if err != nil {
		c.releaseAfter(err, h.ID)
		return made, err
	}
	return h.ID.Order(), nil
}

var errOnlyCashiersSell = &holdfast.Error{Kind: holdfast.Denied,
	Message: "only the box office and owners can take payments or sell add-ons; nothing was changed"}

// agreedDifference returns the difference that a request names. A request without one agrees only to 0, which the shard enforces.
// The preview serves to name the amount, before a new hold ends the purchase's pending change. The hold reports any other refusal.
func (c *Call) agreedDifference(change *orderChange, in *organizer.ChangeRequest) (int64, error) {
	if in.DifferenceMinor != nil {
		return *in.DifferenceMinor, nil
	}
	if in.Waive {
		return 0, nil
	}
	quote, err := c.Client.PreviewChange(c, change.hold, client.ChangeTerms{Discount: change.discount})
	if err == nil && quote.DifferenceMinor != 0 {
		difference := holdfast.Money{AmountMinor: quote.DifferenceMinor, Currency: quote.Currency}
		return 0, invalidOrder("difference_minor", "the difference is %s %s: give it once the buyer agrees, or waive it; "+
			"nothing was changed", difference.Decimal(), strings.ToUpper(string(quote.Currency)))
	}
	return 0, nil
}

// explainChange replaces the texts of those outcomes that other commands have too.
func explainChange(err error) error {
	refusal, ok := errors.AsType[*holdfast.Refusal](err)
	if !ok {
		return err
	}
	switch refusal.Outcome {
	case holdfast.OrderNotPaid:
		refusal.Reason = "tickets can be exchanged only when their order is paid"
	case holdfast.TicketUsed:
		refusal.Reason = "a checked-in ticket cannot be exchanged"
	case holdfast.SeatSold, holdfast.SeatInPayment, holdfast.SeatHeld, holdfast.SeatRestricted, holdfast.SelectionInvalid:
		return invalidOrder("seats", "a seat is not available on that date: choose another seat; nothing was changed")
	case holdfast.AddOnUnavailable:
		refusal.Field = "add_ons"
		refusal.Reason = "an add-on is sold out on that date, or is not sold there"
	case holdfast.SoldOut:
		refusal.Reason = "that section, or one of its days, is sold out"
	case holdfast.AmountMismatch:
		refusal.Reason = "the difference has changed since the review, or a refund is missing its minus sign: review it again"
	case holdfast.PaymentRequired:
		refusal.Field = "by"
		refusal.Reason = "the buyer owes a difference: take it in cash or by card, or waive it"
	}
	return explainCode(err)
}

// resolveChange reads the order, and finds the tickets and seats that a request names. there is the call for the new date.
func (c *Call) resolveChange(there *Call, in *organizer.ChangeRequest) (change orderChange, err error) {
	if change.method, err = holdfast.ParseManualMethod(in.By); err != nil {
		return change, err
	}
	if change.discount, err = parseDiscount(&in.Discount); err != nil {
		return change, err
	}
	if in.Waive && in.By != "" {
		return change, invalidOrder("waive", "give either a payment method or waive; nothing was changed")
	}
	if change.order, err = c.Order(in.Order); err != nil {
		return change, err
	}
	if in.All && len(change.order.Links) > 0 {
		if err := c.checkOrderHasAll(change.order.ID, there.Event.ID); err != nil {
			return change, err
		}
	}
	if change.tickets, err = ticketsToExchange(&change.order.Order, in); err != nil {
		return change, err
	}
	isSameDate := there.Event.ID == c.Event.ID
	count := 0
	var own []holdfast.SeatIndex
	for _, t := range change.tickets {
		if !t.AddOn {
			count++
		}
		if isSameDate {
			own = append(own, t.Seat)
		}
	}
	if err := checkChangeRequest(in, count, isSameDate); err != nil {
		return change, err
	}
	units, err := there.availableSeats(in.Seats, own)
	if err != nil {
		return change, err
	}
	units = holdfast.ByTicketNumber(change.tickets, units)
	types := make([]string, count) // an empty name keeps the type
	copy(types, in.PriceTypes)
	selection := in.Selection
	selection.Seats = nil
	change.hold = client.StaffHoldRequest{Event: there.Event.EventRef, Order: change.order.ID, Allocation: in.Allocation,
		Selections: Selections(&selection), PriceTypes: holdfast.ByTicketNumber(change.tickets, types),
		Code: parseAccessCode(in.AccessCode)}
	if len(units) > 0 {
		change.hold.Selections = slices.Insert(change.hold.Selections, 0, client.Selection(client.SeatIndexes(units)))
	}
	for _, t := range change.tickets {
		change.hold.Replaces = append(change.hold.Replaces, t.Number)
	}
	return change, nil
}

// checkOrderHasAll refuses "all" if other orders of the purchase have tickets, because one exchange takes those of one order.
// In an exchange for another date, tickets that are already for that date do not count.
func (c *Call) checkOrderHasAll(id holdfast.OrderID, to holdfast.EventID) error {
	dates := map[holdfast.EventID]*view.Event{}
	purchase, err := c.readPurchase(c.finder(), id, dates)
	if err != nil {
		return err
	}
	var lists []string
	leavesSome := false
	for _, o := range purchase.Orders {
		var numbers []string
		for _, t := range validTicketsOfBuyer(&o) {
			numbers = append(numbers, fmt.Sprint(t.Number))
		}
		isThere := to != c.Event.ID && o.Event.ID == to
		if len(numbers) > 0 && !isThere {
			lists = append(lists, fmt.Sprintf("%s of order %s in %s", strings.Join(numbers, ", "), o.Code, dates[o.Event.ID].Name))
			leavesSome = leavesSome || o.ID != id
		}
	}
	if !leavesSome {
		return nil
	}
	return invalidOrder("tickets", "this order does not have all tickets of the purchase: name the tickets, in one exchange for "+
		"each order (%s); nothing was changed", strings.Join(lists, "; "))
}

func validTicketsOfBuyer(o *holdfast.Order) []holdfast.Ticket {
	return slices.DeleteFunc(slices.Clone(o.Tickets), func(t holdfast.Ticket) bool { return !t.Valid() || !t.Holder.IsZero() })
}

// ticketsToExchange returns the tickets that a request names, each once.
func ticketsToExchange(o *holdfast.Order, in *organizer.ChangeRequest) (tickets []holdfast.Ticket, _ error) {
	if in.All {
		tickets = validTicketsOfBuyer(o)
		if len(tickets) == 0 || len(in.Tickets) > 0 {
			return nil, invalidOrder("tickets", "give either all or tickets, with at least one valid ticket; nothing was changed")
		}
	}
	for _, name := range in.Tickets {
		t, err := ticketNamed(o, name)
		switch {
		case err != nil:
			return nil, err
		case !t.Valid():
			return nil, invalidOrder("tickets", "ticket %s is not valid, but %s; nothing was changed", name, t.Status)
		case !t.Holder.IsZero():
			return nil, invalidOrder("tickets",
				"a friend has ticket %s: give it back to the buyer first; nothing was changed", name)
		case !slices.Contains(tickets, t):
			tickets = append(tickets, t)
		}
	}
	return tickets, nil
}

// checkChangeRequest returns an error unless a request changes something, and fits the number of tickets that end.
func checkChangeRequest(in *organizer.ChangeRequest, tickets int, isSameDate bool) error {
	seats := len(in.Seats) + in.Best + in.Wheelchair + in.General
	namesTickets := in.All || len(in.Tickets) > 0
	changesPrices := cmp.Or(in.PriceTypes...) != "" || in.AccessCode != "" || in.Discount != organizer.Discount{}
	changesTickets := seats > 0 || !isSameDate || changesPrices
	switch {
	case in.AccessCode != "" && tickets == 0:
		return invalidOrder("access_code", "choose the tickets that the access code is for; nothing was changed")
	case seats != 0 && seats != tickets:
		return invalidOrder("seats", "give one seat for each ticket (%d), not %d; nothing was changed", tickets, seats)
	case len(in.PriceTypes) > tickets:
		return invalidOrder("price_types", "%d price types for %d tickets; nothing was changed", len(in.PriceTypes), tickets)
	case tickets > 0 && !changesTickets:
		return invalidOrder("seats",
			"give one seat for each ticket (%d), another date or another price type; nothing was changed", tickets)
	case len(in.AddOns) == 0 && !(namesTickets && changesTickets):
		return invalidOrder("tickets", "choose tickets to exchange, or add-ons to buy; nothing was changed")
	}
	return nil
}

// availableSeats finds the named seats, and fails if one is neither available nor that of a ticket that ends.
func (c *Call) availableSeats(names []string, own []holdfast.SeatIndex) ([]holdfast.SeatIndex, error) {
	if len(names) == 0 {
		return nil, nil
	}
	states, err := c.DataClient.Seats(c, c.Event.EventRef)
	if err != nil {
		return nil, err
	}
	units, err := c.findSeats("seats", names, func(unit holdfast.SeatIndex, _ string) bool {
		return states.States[unit] == holdfast.Available
	})
	if err != nil { // a ticket type may be sold out
		units, err = c.findSeats("seats", names, func(unit holdfast.SeatIndex, _ string) bool {
			return states.States[unit] == holdfast.Available || slices.Contains(own, unit)
		})
	}
	for _, unit := range units {
		if state := states.States[unit]; state != holdfast.Available && !slices.Contains(own, unit) {
			return nil, invalidOrder("seats", "%s is %s on that date: choose another seat; nothing was changed",
				c.Event.Layout.Label(unit), state)
		}
	}
	return units, err
}

func (c *Call) errDate() error {
	return apierror.Invalid("date", "give a date of the show %s; nothing was changed", c.Event.Spec.ShowName())
}

// onDate returns a copy of the call that is about a date of the same show. The empty name stands for the call's own.
func (c *Call) onDate(name string) (*Call, error) {
	there := *c
	if name == "" {
		return &there, nil
	}
	date, err := c.DataClient.Event(c, ParseEventRef(name))
	if errors.Is(err, holdfast.NotFound) || err == nil && date.ID != c.Event.ID && !slices.Contains(c.Event.Dates, date.ID) {
		return nil, c.errDate()
	}
	there.Event = &date
	return &there, err
}

// findSuccessor returns the order that an earlier try of a request has made: the latest that fits.
func (c *Call) findSuccessor(date holdfast.EventID, in *organizer.ChangeRequest) (found holdfast.OrderID, _ error) {
	o, err := c.Order(in.Order)
	if err != nil {
		return found, err
	}
	fits := func(tickets []holdfast.TicketNumber) bool { return in.All == (len(tickets) > 0) }
	if len(in.Tickets) > 0 {
		named, _ := ticketNamed(&o.Order, in.Tickets[0])
		fits = func(tickets []holdfast.TicketNumber) bool { return slices.Contains(tickets, named.Number) }
	}
	for _, link := range slices.Backward(o.Links) {
		if link.Relation == holdfast.Successor && link.Event == date && fits(link.Tickets) {
			return link.Order, nil
		}
	}
	return found, apierror.NotFound("order")
}
