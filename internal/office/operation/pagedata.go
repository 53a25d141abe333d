package operation

import (
	"errors"
	"slices"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/client/eventfile"
	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/fsm/view"
	"github.com/holdfast-db/holdfast/internal/office/eventplan"
	"github.com/holdfast-db/holdfast/internal/office/pagedata"
	"github.com/holdfast-db/holdfast/internal/office/report"
	"github.com/holdfast-db/holdfast/internal/process/parallel"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
	"github.com/holdfast-db/holdfast/internal/protocol/query"
)

// This file has the reads from which the dashboard draws its pages: see package pagedata.

func init() {
	handle(pagedata.Event, func(c *Call, _ *organizer.EventRef) (pagedata.OwnEvent, error) {
		return pagedata.OwnEvent{Event: *c.Event, User: c.User}, nil
	})
	handle(pagedata.Dates, func(c *Call, _ *organizer.EventRef) ([]view.Event, error) {
		return c.visibleDates()
	})
	handle(pagedata.Image, func(c *Call, in *pagedata.ImageRequest) ([]byte, error) {
		return conn.Ask(c, c.Client, c.Event.EventRef, query.Image, query.ImageRequest{OfShow: in.OfShow})
	})
	handleOrganization(pagedata.SavedPlan, func(c *Call, in *organizer.SeatingPlanRef) (*eventfile.Plan, error) {
		return c.savedPlan(in.Venue, in.Plan)
	})
	handle(pagedata.Events, readEvents)
	handle(pagedata.Sales, func(c *Call, _ *organizer.EventRef) (view.Sales, error) {
		return report.Sales(c, c.Client, c.Event.EventRef)
	})
	handle(pagedata.Seats, func(c *Call, _ *organizer.EventRef) ([]holdfast.SeatState, error) {
		seats, err := conn.Ask(c, c.Client, c.Event.EventRef, query.Seats, query.None{})
		return seats.States, err
	})
	handle(pagedata.Order, func(c *Call, in *organizer.OrderRef) (pagedata.LinkedOrder, error) {
		o, err := c.Order(in.Order)
		return pagedata.LinkedOrder{Order: o, Page: c.pageOfOrder(&o.Order)}, err
	})
	handle(pagedata.Basket, readBasket)
	handle(pagedata.Payers, readPayers)
	handle(pagedata.File, func(c *Call, _ *organizer.EventRef) (out pagedata.VersionedFile, err error) {
		out.File, out.Version, err = eventplan.Export(c, c.DataClient, c.Event)
		return out, err
	})
	handle(pagedata.NameTaken, isNameTaken)
}

func readEvents(c *Call, in *holdfast.EventFilter) (out pagedata.EventPage, err error) {
	filter := *in
	if filter.Limit, err = pageLimit(in.Limit); err != nil {
		return out, err
	}
	page, err := c.eventPage(filter)
	if err != nil {
		return out, err
	}
	// Lists would count vouchers as tickets and revenue.
	page.Events = slices.DeleteFunc(page.Events, func(e holdfast.EventSummary) bool { return !e.VoucherShop.IsZero() && len(filter.Names) == 0 })
	out.Next = page.Next
	out.Events = make([]pagedata.ListedEvent, len(page.Events))
	err = parallel.Each(len(page.Events), func(i int) error {
		listed := &out.Events[i]
		listed.EventSummary = page.Events[i]
		if !listed.OffloadedAt.IsZero() {
			return nil
		}
		e, err := c.DataClient.Event(c, listed.EventRef, client.AllowStale())
		if err == nil {
			listed.Event = &e
		} else if !errors.Is(err, holdfast.NotFound) {
			return err
		}
		return nil
	})
	out.Events = slices.DeleteFunc(out.Events, func(listed pagedata.ListedEvent) bool {
		return listed.Event != nil && !c.mayOpen(listed.Event)
	})
	return out, err
}

func readBasket(c *Call, in *pagedata.BasketRequest) (none holdfast.Hold, _ error) {
	id, err := holdfast.ParseHoldID(in.Hold)
	if err != nil {
		return none, nil
	}
	h, err := c.DataClient.GetHold(c, c.Event.EventRef, id)
	_, ended := errors.AsType[*holdfast.Refusal](err)
	switch {
	case ended, errors.Is(err, holdfast.NotFound):
		return none, nil
	case err != nil, h.State != holdfast.HoldHeld, h.Buyer != id.StaffBuyer(), h.HasPaymentLink:
		return none, err
	case in.Discount == organizer.Discount{}, len(h.Basket) > 0 && h.Basket[0].Hold != id: // only its first hold has a quote
		return h, nil
	}
	discount, err := parseDiscount(&in.Discount)
	if err != nil {
		return none, err
	}
	quote, err := c.discountedQuote(h.ID, discount)
	h.Tickets = quote.Tickets
	h.OrderFee = quote.OrderFee
	h.Basket = quote.Basket
	h.Vouchers = quote.Vouchers
	return h, err
}

func isNameTaken(c *Call, in *pagedata.NameRequest) (bool, error) {
	_, err := c.DataClient.Event(c, client.Named(in.Name))
	if !errors.Is(err, holdfast.NotFound) {
		return err == nil, err
	}
	conflict, err := conn.AskDirectory(c, c.Client, query.CheckName,
		query.NameRequest{Name: in.Name, Show: in.Show, Organization: c.User.Organization})
	return conflict.Field == "name", err
}
