package orderdesk

// This file moves tickets to another date of their show.

import (
	"context"
	"errors"
	"slices"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/fsm/view"
	"github.com/holdfast-db/holdfast/internal/office/report"
	"github.com/holdfast-db/holdfast/internal/web/person"
)

// MoveTickets moves tickets of an order to another date. names are as for TicketSeats; none means all valid ones that the
// buyer holds. seats are as for Desk.Seats, one for each ticket that is no extra; none means the same seats as before.
//
// It holds the new seats, stores the buyer with that hold, and then sends the one command that changes tickets. So after
// any error the buyer has either the old tickets or the new ones.
func (d Desk) MoveTickets(
	ctx context.Context,
	o *report.Order,
	names []string,
	date *view.Event,
	seats []string,
) error {
	if d.Vault == nil && (o.MailHash != holdfast.MailHash{} || len(d.Event.Spec.AllQuestions()) > 0) {
		return errNoVault
	}
	tickets, err := ticketsToMove(&o.Order, names)
	if err != nil {
		return err
	}
	there := d
	there.Event = date
	h, tickets, err := there.holdInPlaceOf(ctx, d.Event, tickets, seats)
	if err != nil {
		return err
	}
	request := client.MoveTicketsRequest{Event: d.Event.EventRef, Order: o.ID, To: h.ID}
	for _, t := range tickets {
		request.Tickets = append(request.Tickets, t.Number)
	}
	if buyer := buyerOn(o.Person, tickets, h.Seats); buyer != (person.Person{}) {
		request.MailHash, err = d.Vault.MailHash(date.ID, buyer.Mail), there.storeBuyer(ctx, h.ID.Order(), buyer)
	}
	if err == nil {
		err = d.StaffClient.MoveTickets(ctx, request)
	}
	if err != nil { // if the move has happened after all, this is refused; if it fails, the hold expires
		_ = d.DataClient.Release(
			context.WithoutCancel(ctx),
			client.HoldRef{Event: date.EventRef, Hold: h.ID, Buyer: h.Buyer},
		)
	}
	if refusal, ok := errors.AsType[*holdfast.Refusal](err); ok && refusal.Outcome == holdfast.OrderNotPaid {
		refusal.Reason = "tickets can move only when their order is paid" // the outcome's text is about refunds
	}
	return err
}

// ticketsToMove returns the named tickets, each once.
func ticketsToMove(o *holdfast.Order, names []string) (tickets []holdfast.Ticket, _ error) {
	for _, name := range names {
		t, err := ticketNamed(o, name)
		switch {
		case err != nil:
			return nil, err
		case !t.Valid():
			return nil, invalid("tickets", "ticket %s is not valid, but %s; nothing was moved", name, t.Status)
		case !t.Holder.IsZero():
			return nil, invalid(
				"tickets",
				"a friend has ticket %s: give it back to the buyer first; nothing was moved",
				name,
			)
		case !slices.Contains(tickets, t):
			tickets = append(tickets, t)
		}
	}
	if len(names) == 0 {
		tickets = slices.DeleteFunc(
			slices.Clone(o.Tickets),
			func(t holdfast.Ticket) bool { return !t.Valid() || !t.Holder.IsZero() },
		)
	}
	if !slices.ContainsFunc(tickets, func(t holdfast.Ticket) bool { return !t.Extra }) {
		return nil, invalid("tickets", "choose at least one valid ticket; extras move only with one; nothing was moved")
	}
	return tickets, nil
}

// holdInPlaceOf holds seats and extras of the desk's event for tickets of another date. It returns the tickets in the
// order of the hold's seats.
func (d Desk) holdInPlaceOf(ctx context.Context, from *view.Event, tickets []holdfast.Ticket,
	seats []string) (h holdfast.Hold, sorted []holdfast.Ticket, err error) {
	request := client.StaffHoldRequest{Event: d.Event.EventRef}
	var same []string
	var extras []holdfast.Ticket
	for _, t := range tickets {
		if t.Extra {
			extras = append(extras, t)
			continue
		}
		priceType := from.Layout.PriceType(t.Type)
		if _, err := d.Event.Spec.FindPriceType(priceType); err != nil {
			priceType = ""
		}
		sorted, same = append(sorted, t), append(same, from.Layout.Label(t.Seat))
		request.PriceTypes = append(request.PriceTypes, priceType)
	}
	if len(seats) == 0 {
		seats = same
	} else if len(seats) != len(same) {
		return h, nil, invalid(
			"seats",
			"give one seat for each ticket (%d), not %d; nothing was moved",
			len(same),
			len(seats),
		)
	}
	units, err := d.freeSeats(ctx, seats)
	if err != nil {
		return h, nil, err
	}
	request.Selections = []client.Selection{client.SeatIndexes(units)}
	nameOf := func(t holdfast.Ticket) string { return from.Spec.Tiers[t.Tier].Name }
	for len(extras) > 0 {
		name, before := nameOf(extras[0]), len(sorted)
		extras = slices.DeleteFunc(extras, func(t holdfast.Ticket) bool {
			if nameOf(t) == name {
				sorted = append(sorted, t)
			}
			return nameOf(t) == name
		})
		request.Selections = append(request.Selections, client.Extra{Name: name, Count: len(sorted) - before})
	}
	h, err = d.StaffClient.StaffHold(ctx, request)
	return h, sorted, err
}

// freeSeats finds the named seats, and fails if one is not free.
func (d Desk) freeSeats(ctx context.Context, names []string) ([]holdfast.SeatIndex, error) {
	states, err := d.DataClient.Seats(ctx, d.Event.EventRef)
	if err != nil {
		return nil, err
	}
	units, err := d.findSeats(
		names,
		func(unit holdfast.SeatIndex, _ string) bool { return states.States[unit] == holdfast.Free },
	)
	for _, unit := range units {
		if state := states.States[unit]; state != holdfast.Free {
			return nil, invalid("seats", "%s is %s on that date: choose another seat; nothing was moved",
				d.Event.Layout.Label(unit), state)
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
