package operation

import (
	"errors"
	"slices"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/fsm/view"
	"github.com/holdfast-db/holdfast/internal/office/eventplan"
	"github.com/holdfast-db/holdfast/internal/office/pagedata"
	"github.com/holdfast-db/holdfast/internal/office/report"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
	"github.com/holdfast-db/holdfast/internal/protocol/query"
)

// This file has the reads from which the dashboard draws its pages: see package pagedata.

func init() {
	handle(pagedata.Event, func(c *Call, _ *organizer.EventRef) (pagedata.OwnEvent, error) {
		return pagedata.OwnEvent{Event: *c.Event, User: c.User}, nil
	})
	handle(pagedata.Dates, func(c *Call, _ *organizer.EventRef) ([]view.Event, error) {
		return c.DataClient.Dates(c, c.Event)
	})
	handle(pagedata.Shows, readShows)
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
	handle(pagedata.File, func(c *Call, _ *organizer.EventRef) (out pagedata.VersionedFile, err error) {
		out.File, out.Version, err = eventplan.Export(c, c.DataClient, c.Event)
		return out, err
	})
	handle(pagedata.NameTaken, isNameTaken)
}

func readShows(c *Call, in *pagedata.ShowsRequest) (shows []pagedata.Show, _ error) {
	limit, err := pageLimit(in.Limit)
	if err != nil {
		return nil, err
	}
	var options []client.ReadOption
	if in.AllowStale {
		options = append(options, client.AllowStale())
	}
	seen := map[string]bool{}
	filter := holdfast.EventFilter{NewestFirst: true, After: in.Before, Limit: limit}
	for more := true; more; more = filter.Cursor != "" {
		page, err := c.eventPage(filter)
		if err != nil {
			return nil, err
		}
		filter.Cursor = page.Next
		for _, listed := range page.Events {
			if seen[listed.Show] {
				continue
			}
			e, err := c.DataClient.Event(c, listed.EventRef, options...)
			if errors.Is(err, holdfast.NotFound) { // a draft was deleted meanwhile
				continue
			} else if err != nil {
				return nil, err
			}
			seen[listed.Show] = true
			if in.Before != 0 && len(e.Dates) > 0 && slices.Max(e.Dates) >= in.Before {
				continue // an earlier page has this show
			}
			dates, err := c.DataClient.Dates(c, &e, options...)
			if err != nil {
				return nil, err
			}
			shows = append(shows, pagedata.Show{Newest: listed.ID, Dates: dates})
			if len(shows) == limit {
				return shows, nil
			}
		}
	}
	return shows, nil
}

func readBasket(c *Call, in *organizer.HoldRef) (none holdfast.Hold, _ error) {
	id, err := holdfast.ParseHoldID(in.Hold)
	if err != nil {
		return none, nil
	}
	h, err := c.DataClient.GetHold(c, c.Event.EventRef, id)
	_, ended := errors.AsType[*holdfast.Refusal](err)
	switch {
	case ended, errors.Is(err, holdfast.NotFound):
		return none, nil
	case err != nil, h.State != holdfast.HoldHeld, h.Buyer != id.StaffBuyer():
		return none, err
	}
	return h, nil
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
