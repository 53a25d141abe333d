package operation

// This file has the operations on the dates of a show.

import (
	"cmp"
	"context"
	"slices"

	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/fsm/view"
	"github.com/holdfast-db/holdfast/internal/office/pagedata"
)

func init() {
	handle(organizer.ListDates, func(c *Call, _ *organizer.EventRef) (organizer.DateList, error) {
		dates, err := c.visibleDates()
		list := organizer.DateList{Show: c.Event.Spec.ShowName()}
		for _, date := range dates {
			list.Items = append(list.Items, c.eventForRole(date))
		}
		return list, err
	})
	handle(pagedata.Summaries, func(c *Call, in *holdfast.EventFilter) ([]holdfast.EventSummary, error) {
		page, err := c.eventPage(*in)
		return slices.DeleteFunc(page.Events, c.hidesSummary), err
	})
	handle(pagedata.DateSummaries, func(c *Call, in *holdfast.EventFilter) ([]holdfast.EventSummary, error) {
		page, err := c.eventPage(holdfast.EventFilter{Show: in.Show})
		slices.SortStableFunc(page.Events, func(a, b holdfast.EventSummary) int { return cmp.Compare(a.StartsMs, b.StartsMs) })
		return slices.DeleteFunc(page.Events, c.hidesSummary), err
	})
}

// firstDateOf returns the oldest date of the caller's show of this name.
func (a *caller) firstDateOf(ctx context.Context, show string) (view.Event, error) {
	all, err := a.DataClient.FindEvents(ctx, holdfast.EventFilter{Show: show})
	if err != nil {
		return view.Event{}, err
	}
	i := slices.IndexFunc(all, func(e holdfast.EventSummary) bool { return a.worksFor(e.Organization) })
	if i < 0 {
		return view.Event{}, &holdfast.Error{Kind: holdfast.NotFound, Message: "there is no such show"}
	}
	return a.DataClient.Event(ctx, all[i].EventRef)
}

// noSuchEvent returns the error for a name that no event has. It says so if the name is that of the caller's show.
func (a *caller) noSuchEvent(ctx context.Context, row *organizer.Row, name string) error {
	if row.TakesShow || row.Unlimited { // looking for the show is another read
		return errEvent
	}
	date, err := a.firstDateOf(ctx, name)
	if err != nil {
		return errEvent
	}
	return &holdfast.Error{Kind: holdfast.NotFound,
		Message: date.Spec.ShowName() + " is a show: name one of its dates, such as " + date.Name}
}
