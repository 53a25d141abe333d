package operation

// This file has the operations on the dates of a show.

import (
	"context"
	"errors"
	"slices"
	"strings"

	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/fsm/view"
	"github.com/holdfast-db/holdfast/internal/document/ordersummary"
	"github.com/holdfast-db/holdfast/internal/web/apierror"
)

func init() {
	handle(organizer.ListDates, func(c *Call, _ *organizer.EventRef) (organizer.DateList, error) {
		dates, err := c.DataClient.Dates(c, c.Event)
		list := organizer.DateList{Show: c.Event.Spec.ShowName()}
		for _, date := range dates {
			list.Items = append(list.Items, NewEvent(date))
		}
		return list, err
	})
	handleChange(organizer.MoveTickets, func(c *Call, in *organizer.MoveRequest) error {
		date, err := c.otherDate(in.Date)
		if err != nil {
			return err
		}
		o, err := c.Order(in.Order)
		if err != nil {
			return err
		}
		return c.Desk().MoveTickets(c, &o, in.Tickets, &date, in.Seats)
	}, showMovedOrder)
}

// firstDateOf returns the oldest date of the caller's show of this name.
func (a *caller) firstDateOf(ctx context.Context, show string) (view.Event, error) {
	all, err := a.DataClient.Events(ctx)
	if err != nil {
		return view.Event{}, err
	}
	i := slices.IndexFunc(all, func(e holdfast.EventSummary) bool {
		return strings.EqualFold(e.Show, show) && a.worksFor(e.Organization)
	})
	if i < 0 {
		return view.Event{}, &holdfast.Error{Kind: holdfast.NotFound, Message: "there is no such show"}
	}
	return a.DataClient.Event(ctx, all[i].EventRef)
}

// noSuchEvent returns the error for a name that no event has. It says so if the name is that of the caller's show.
func (a *caller) noSuchEvent(ctx context.Context, row *organizer.Row, name string) error {
	if row.TakesShow || row.Unlimited { // looking for the show lists all events
		return errEvent
	}
	date, err := a.firstDateOf(ctx, name)
	if err != nil {
		return errEvent
	}
	return &holdfast.Error{Kind: holdfast.NotFound,
		Message: date.Spec.ShowName() + " is a show: name one of its dates, such as " + date.Name}
}

func (a *caller) worksFor(organization string) bool {
	return a.operator ||
		slices.ContainsFunc(a.roles, func(u holdfast.User) bool { return u.Organization == organization })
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

// showMovedOrder returns the latest order on the request's date that has got tickets of the request's order.
func showMovedOrder(c *Call, in *organizer.MoveRequest) (out organizer.Order, _ error) {
	date, err := c.otherDate(in.Date)
	if err != nil {
		return out, err
	}
	o, err := c.Order(in.Order)
	if err != nil {
		return out, err
	}
	for _, move := range slices.Backward(o.MovedTo) {
		if move.Event == date.ID {
			there := *c
			there.Event = &date
			return showOrder(&there, &organizer.OrderRef{Order: move.Order.String()})
		}
	}
	return out, apierror.NotFound("order")
}

// newDateMove returns the JSON form of a link. earlier is the code of the order that the tickets came from.
func newDateMove(move *holdfast.DateMove, earlier holdfast.OrderCode) organizer.DateMove {
	out := organizer.DateMove{Event: move.Event.String(), Order: move.Order.String(), Code: move.Code.String(),
		At: move.At.UTC().Format(timeLayout)}
	for _, number := range move.Tickets {
		out.Tickets = append(out.Tickets, ordersummary.TicketName(earlier, number))
	}
	return out
}
