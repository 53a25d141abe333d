package operation

// This file moves tickets to another date of their show.

import (
	"context"
	"errors"
	"slices"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/fsm/view"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/web/apierror"
	"github.com/holdfast-db/holdfast/internal/web/person"
)

func init() { handleChange(organizer.MoveTickets, moveTickets, showMovedOrder) }

// moveTickets moves tickets of an order to another date. If the request names no tickets, those are all valid ones that
// the buyer holds. If it names no seats, they get the same seats as before.
//
// It holds the new seats, stores the buyer with that hold, and then sends the one command that changes tickets. So after
// any error the buyer has either the old tickets or the new ones.
func moveTickets(c *Call, in *organizer.MoveRequest) error {
	date, err := c.otherDate(in.Date)
	if err != nil {
		return err
	}
	o, err := c.Order(in.Order)
	if err != nil {
		return err
	}
	if c.Vault == nil && (o.MailHash != holdfast.MailHash{} || len(c.Event.Spec.AllQuestions()) > 0) {
		return errNoVault
	}
	tickets, err := ticketsToMove(&o.Order, in.Tickets)
	if err != nil {
		return err
	}
	there := *c
	there.Event = &date
	h, tickets, err := there.holdInPlaceOf(c.Event, tickets, in.Seats)
	if err != nil {
		return err
	}
	cmd := &command.MoveTickets{Order: o.ID, To: h.ID}
	for _, t := range tickets {
		cmd.Tickets = append(cmd.Tickets, t.Number)
	}
	if buyer := buyerOn(o.Person, tickets, h.Seats); buyer != (person.Person{}) {
		cmd.MailHash = c.Vault.MailHash(date.Spec.Organization, buyer.Mail)
		err = there.storeBuyer(h.ID, buyer)
	}
	if err == nil {
		err = c.send(cmd)
	}
	if err != nil { // if the move has happened after all, this is refused; if it fails, the hold expires
		_ = c.DataClient.Release(context.WithoutCancel(c), client.HoldRef{
			Event: date.EventRef,
			Hold:  h.ID,
			Buyer: h.Buyer,
		})
	}
	if refusal, ok := errors.AsType[*holdfast.Refusal](err); ok && refusal.Outcome == holdfast.OrderNotPaid {
		refusal.Reason = "tickets can move only when their order is paid" // the outcome's text is about refunds
	}
	return err
}

// storeBuyer stores personal data that follows from a change of seats, which has its own record.
func (c *Call) storeBuyer(hold holdfast.HoldID, buyer person.Person) error {
	blob, err := c.Vault.Encrypt(c, c.Event.ID, hold, buyer)
	if err != nil {
		return err
	}
	return person.StoreOf(c.DataClient).PutPerson(c, c.Event.EventRef, hold, blob)
}

// ticketsToMove returns the named tickets, each once.
func ticketsToMove(o *holdfast.Order, names []string) (tickets []holdfast.Ticket, _ error) {
	for _, name := range names {
		t, err := ticketNamed(o, name)
		switch {
		case err != nil:
			return nil, err
		case !t.Valid():
			return nil, invalidOrder("tickets", "ticket %s is not valid, but %s; nothing was moved", name, t.Status)
		case !t.Holder.IsZero():
			return nil, invalidOrder("tickets",
				"a friend has ticket %s: give it back to the buyer first; nothing was moved", name)
		case !slices.Contains(tickets, t):
			tickets = append(tickets, t)
		}
	}
	if len(names) == 0 {
		tickets = slices.DeleteFunc(slices.Clone(o.Tickets), func(t holdfast.Ticket) bool {
			return !t.Valid() || !t.Holder.IsZero()
		})
	}
	if !slices.ContainsFunc(tickets, func(t holdfast.Ticket) bool { return !t.Extra }) {
		return nil, invalidOrder("tickets", "choose at least one valid ticket; extras move only with one; nothing was moved")
	}
	return tickets, nil
}

// holdInPlaceOf holds seats and extras of the call's event for tickets of another date. It returns the tickets in the
// order of the hold's seats.
func (c *Call) holdInPlaceOf(from *view.Event, tickets []holdfast.Ticket,
	seats []string) (h holdfast.Hold, sorted []holdfast.Ticket, err error) {
	request := client.StaffHoldRequest{Event: c.Event.EventRef}
	var same []string
	var extras []holdfast.Ticket
	for _, t := range tickets {
		if t.Extra {
			extras = append(extras, t)
			continue
		}
		priceType := from.Layout.PriceType(t.Type)
		if _, err := c.Event.Spec.FindPriceType(priceType); err != nil {
			priceType = ""
		}
		sorted = append(sorted, t)
		same = append(same, from.Layout.Label(t.Seat))
		request.PriceTypes = append(request.PriceTypes, priceType)
	}
	if len(seats) == 0 {
		seats = same
	} else if len(seats) != len(same) {
		return h, nil, invalidOrder("seats", "give one seat for each ticket (%d), not %d; nothing was moved",
			len(same), len(seats))
	}
	units, err := c.freeSeats(seats)
	if err != nil {
		return h, nil, err
	}
	request.Selections = []client.Selection{client.SeatIndexes(units)}
	nameOf := func(t holdfast.Ticket) string { return from.Spec.Tiers[t.Tier].Name }
	for len(extras) > 0 {
		name := nameOf(extras[0])
		before := len(sorted)
		extras = slices.DeleteFunc(extras, func(t holdfast.Ticket) bool {
			if nameOf(t) == name {
				sorted = append(sorted, t)
			}
			return nameOf(t) == name
		})
		request.Selections = append(request.Selections, client.Extra{Name: name, Count: len(sorted) - before})
	}
	h, err = c.Client.StaffHold(c, request)
	return h, sorted, err
}

// freeSeats finds the named seats, and fails if one is not free.
func (c *Call) freeSeats(names []string) ([]holdfast.SeatIndex, error) {
	states, err := c.DataClient.Seats(c, c.Event.EventRef)
	if err != nil {
		return nil, err
	}
	units, err := c.findSeats("seats", names, func(unit holdfast.SeatIndex, _ string) bool {
		return states.States[unit] == holdfast.Free
	})
	for _, unit := range units {
		if state := states.States[unit]; state != holdfast.Free {
			return nil, invalidOrder("seats", "%s is %s on that date: choose another seat; nothing was moved",
				c.Event.Layout.Label(unit), state)
		}
	}
	return units, err
}

// buyerOn returns the buyer of the new order, in which tickets[i] has the seat seats[i].
func buyerOn(old person.Person, tickets []holdfast.Ticket, seats []holdfast.SeatIndex) person.Person {
	var before []holdfast.SeatIndex
	for _, t := range tickets {
		before = append(before, t.Seat)
	}
	answers := old.Answers.List(before)
	for i, a := range answers {
		if at := slices.Index(before, a.Seat); at >= 0 {
			answers[i].Seat = seats[at]
		}
	}
	buyer := person.Person{Mail: old.Mail, Name: old.Name, Language: old.Language}
	buyer.Answers, _ = person.NewAnswers(answers) // cannot fail: they are no more than before
	return buyer
}

// otherDate reads another date of the call's show.
func (c *Call) otherDate(name string) (view.Event, error) {
	errDate := apierror.Invalid("date", "give another date of the show %s; nothing was moved", c.Event.Spec.ShowName())
	if name == "" {
		return view.Event{}, errDate
	}
	date, err := c.DataClient.Event(c, ParseEventRef(name))
	if errors.Is(err, holdfast.NotFound) ||
		err == nil && (date.ID == c.Event.ID || !slices.Contains(c.Event.Dates, date.ID)) {
		return view.Event{}, errDate
	}
	return date, err
}

// showMovedOrder returns the order that the request has made, also if other tickets have followed to its date since.
func showMovedOrder(c *Call, in *organizer.MoveRequest) (out organizer.Order, _ error) {
	date, err := c.otherDate(in.Date)
	if err != nil {
		return out, err
	}
	o, err := c.Order(in.Order)
	if err != nil {
		return out, err
	}
	var named holdfast.Ticket
	if len(in.Tickets) > 0 {
		if named, err = ticketNamed(&o.Order, in.Tickets[0]); err != nil {
			return out, err
		}
	}
	// A ticket leaves its order once. Later links with it lead to where it has moved on. A request that names no tickets
	// takes all that can move, so it is the last of the order.
	var found holdfast.OrderID
	var left []holdfast.TicketNumber
	for _, move := range o.MovedTo {
		isDirect := !slices.Contains(left, move.Tickets[0])
		if isDirect && move.Event == date.ID && (named.Number == 0 || slices.Contains(move.Tickets, named.Number)) {
			found = move.Order
		}
		left = append(left, move.Tickets...)
	}
	if found == (holdfast.OrderID{}) {
		return out, apierror.NotFound("order")
	}
	there := *c
	there.Event = &date
	return showOrder(&there, &organizer.OrderRef{Order: found.String()})
}
