package operation

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"time"

	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/fsm/view"
	"github.com/holdfast-db/holdfast/internal/office/eventcheck"
	"github.com/holdfast-db/holdfast/internal/office/eventplan"
	"github.com/holdfast-db/holdfast/internal/process/readscope"
	"github.com/holdfast-db/holdfast/internal/protocol/apierror"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
	"github.com/holdfast-db/holdfast/internal/protocol/query"
)

// This file has the operations on the life of an event. Those on its description are in eventfile.go, and
// those that email all buyers in announcements.go.

func init() {
	handle(organizer.ListEvents, listEvents)
	handle(organizer.GetEvent, func(c *Call, _ *organizer.EventRef) (organizer.Event, error) {
		return c.eventForRole(*c.Event), nil
	})
	handle(organizer.CheckEvent, func(c *Call, _ *organizer.EventRef) (out organizer.Checks, _ error) {
		readscope.Ahead(c, func() { c.rehearsalWarning() })
		readscope.Ahead(c, func() { _, _ = c.accountDoubt(&c.Event.Spec) })
		for _, result := range eventcheck.Run(c, c.Client, c.Event, c.Members, nil, c.now()) {
			out.Checks = append(out.Checks, organizer.Check(result))
		}
		if len(c.Event.Dates) > 0 && c.Event.Spec.Status == eventspec.StatusDraft {
			dates, err := c.DataClient.Dates(c, c.Event)
			if err != nil {
				return out, err
			}
			for _, result := range eventcheck.OtherDrafts(c.Event, dates, c.now()) {
				out.Checks = append(out.Checks, organizer.Check(result))
			}
		}
		for _, result := range c.checkPaymentKey() {
			out.Checks = append(out.Checks, organizer.Check(result))
		}
		for _, result := range eventcheck.PaymentMethods(c, c.Payments.Accounts, &c.Event.Spec, c.now()) {
			out.Checks = append(out.Checks, organizer.Check(result))
		}
		for _, result := range eventcheck.Drand(c, c.Event, c.now(), c.ProbeDrand) {
			out.Checks = append(out.Checks, organizer.Check(result))
		}
		if c.SendsNoEmail && c.hasBallot() {
			out.Checks = append(out.Checks, organizer.Check(eventcheck.BallotWithoutEmail))
		}
		if warning := c.rehearsalWarning(); warning != "" {
			out.Checks = append(out.Checks, organizer.Check{Check: "rehearsal", Warning: warning})
		}
		if c.Event.AccountDisconnected {
			out.Checks = append(out.Checks, organizer.Check{Check: "payment account",
				Problem: "the payment account is disconnected, so buyers cannot pay and no refund can be sent: connect it again"})
		}
		if warning, err := c.doorStaffWarning(); err != nil {
			return out, err
		} else if warning != "" {
			out.Checks = append(out.Checks, organizer.Check{Check: "door staff", Warning: warning})
		}
		doubt, err := c.accountDoubt(&c.Event.Spec)
		if doubt != "" {
			out.Checks = append(out.Checks, organizer.Check{Check: "former owner", Problem: doubt})
		}
		return out, err
	})
	handle(organizer.DeleteEvent, func(c *Call, _ *organizer.EventRef) (organizer.None, error) {
		return organizer.None{}, eventplan.Delete(c, c.Client, c.Event.EventRef)
	})
	handle(organizer.GetProgress, func(c *Call, _ *organizer.EventRef) (holdfast.RefundProgress, error) {
		return conn.Ask(c, c.Client, c.Event.EventRef, query.Progress, query.None{})
	})
	handleChange(organizer.PublishEvent, func(c *Call, _ *organizer.EventAction) error {
		if c.namesShow {
			_, err := eventplan.PublishAll(c, c.Client, c.Event, c.User)
			return err
		}
		_, err := eventplan.Publish(c, c.Client, c.Event.EventRef, c.User)
		return err
	}, showWithPaymentProblem)
	handleChange(organizer.OpenSale, func(c *Call, _ *organizer.EventAction) error {
		if err := c.prepareOpening(); err != nil {
			return err
		}
		return c.send(&command.SetSale{State: holdfast.SaleOpen})
	}, showWithPaymentProblem)
	handleChange(organizer.PauseSale, func(c *Call, _ *organizer.EventAction) error {
		return c.send(&command.SetSale{State: holdfast.SalePaused})
	}, showEvent)
	handleChange(organizer.CloseSale, func(c *Call, _ *organizer.EventAction) error {
		return c.send(&command.SetSale{State: holdfast.SaleClosed})
	}, showEvent)
	handleChange(organizer.BlockSeats, func(c *Call, in *organizer.SeatsRequest) error {
		seats, err := c.seatsListed(in.Seats)
		if err != nil {
			return err
		}
		return c.send(&command.Block{Seats: seats})
	}, showSeatsChanged)
	handleChange(organizer.UnblockSeats, func(c *Call, in *organizer.SeatsRequest) error {
		seats, err := c.seatsListed(in.Seats)
		if err != nil {
			return err
		}
		return c.send(&command.Block{Unblock: true, Seats: seats})
	}, showSeatsChanged)
	handleChange(organizer.AllocateSeats, func(c *Call, in *organizer.AllocateRequest) error {
		seats, err := c.seatsListed(in.Seats)
		if err != nil {
			return err
		}
		to, err := c.Event.Spec.FindAllocation(in.To) // the shard needs the exact spelling
		if err != nil {
			return err
		}
		return c.send(&command.Allocate{Allocation: c.Event.Spec.AllocationName(to), Seats: seats})
	}, func(c *Call, in *organizer.AllocateRequest) (organizer.SeatsChanged, error) {
		return showSeatsChanged(c, &organizer.SeatsRequest{Seats: in.Seats})
	})
}

func showSeatsChanged(c *Call, in *organizer.SeatsRequest) (organizer.SeatsChanged, error) {
	seats, err := c.seatsListed(in.Seats)
	if err != nil {
		return organizer.SeatsChanged{}, err
	}
	event, err := showEvent(c, in)
	return organizer.SeatsChanged{Event: event, Changed: len(seats)}, err
}

// eventForRole returns an event as the caller may see it: door staff get no prices and no sales figures.
func (c *Call) eventForRole(e view.Event) organizer.Event {
	out := NewEvent(e)
	if c.May(organizer.FigureReaders) {
		return out
	}
	for _, list := range [][]organizer.TierCounts{out.Tiers, out.AddOns} {
		for i := range list {
			list[i] = organizer.TierCounts{Name: list[i].Name}
		}
	}
	for i := range out.Sections {
		out.Sections[i].Counts = organizer.Counts{}
	}
	out.Allocations = []organizer.AllocationCounts{}
	out.Total = organizer.Counts{}
	out.Holds = 0
	out.Orders = 0
	out.Waitlisted = 0
	out.Revision = 0 // it counts the changes of seats
	return out
}

// showEvent returns the call's event as it is after a change.
func showEvent[In any](c *Call, _ *In) (organizer.Event, error) {
	e, err := c.DataClient.Event(c, c.Event.EventRef)
	if err != nil {
		return organizer.Event{}, err
	}
	return NewEvent(e), nil
}

// prepareOpening is the step before a sale or its waiting room opens. It refuses an event that buyers could not pay for,
// and publishes a draft, which fails if that lacks a date or venue.
func (c *Call) prepareOpening() error {
	// Staff may resume a sale that a program has opened.
	if c.Event.Sale == holdfast.SaleDraft || c.Event.Spec.Status == eventspec.StatusDraft {
		if err := eventcheck.MayOpen(c.Event, c.User); err != nil {
			return err
		}
	}
	if c.Event.Spec.Status != eventspec.StatusDraft {
		return nil
	}
	return c.send(&command.PublishEvent{})
}

// seatsListed returns the seats of the event that the names stand for, sorted and each once.
func (c *Call) seatsListed(names []string) ([]holdfast.SeatIndex, error) {
	var seats []holdfast.SeatIndex
	for _, name := range names {
		found, err := c.Event.Layout.FindSeats(name)
		if err != nil {
			return nil, apierror.Invalid("seats", "%v; nothing was changed", err)
		}
		if seats = append(seats, found...); len(seats) > 2*c.Event.Spec.Units()+len(names) {
			return nil, apierror.Invalid("seats", "the list contains duplicates; nothing was changed")
		}
	}
	slices.Sort(seats)
	return slices.Compact(seats), nil
}

func listEvents(c *Call, in *organizer.EventsRequest) (organizer.EventList, error) {
	limit, err := pageLimit(in.Limit)
	if err != nil {
		return organizer.EventList{}, err
	}
	filter, err := parseEventFilter(in)
	if err != nil {
		return organizer.EventList{}, err
	}
	filter.Limit = limit
	if filter.ByDate {
		filter.Cursor = in.Cursor
	} else if after, err := strconv.ParseUint(cmp.Or(in.Cursor, "0"), 10, 32); err == nil {
		filter.After = holdfast.EventID(after)
	} else {
		return organizer.EventList{}, errCursor
	}
	page, err := c.eventPage(filter)
	list := organizer.EventList{Items: []organizer.EventSummary{}, Paging: organizer.Paging{HasMore: page.Next != ""}}
	for _, e := range page.Events {
		list.NextCursor = fmt.Sprintf("%010d", uint32(e.ID))
		if c.hidesSummary(e) {
			continue
		}
		item := organizer.EventSummary{
			Event:        e.ID.String(),
			Name:         e.Name,
			Title:        e.Title,
			ShowTitle:    e.ShowTitle,
			IsSeason:     e.IsSeason,
			Organization: e.Organization,
			Show:         e.Show,
			Published:    e.Published,
			Shard:        e.Shard,
			Status:       string(e.Status()),
			DayOnly:      e.DayOnly,
			TimeZone:     e.TimeZone,
		}
		if e.StartsMs != 0 {
			item.StartsAt = new(time.UnixMilli(e.StartsMs).UTC())
		}
		list.Items = append(list.Items, item)
	}
	if filter.ByDate {
		list.NextCursor = page.Next
	}
	return list, err
}
