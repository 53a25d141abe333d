package dashboard

// This file has the page with all dates of a show.

import (
	"slices"
	"time"

	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/fsm/view"
	"github.com/holdfast-db/holdfast/internal/office/pagedata"
	"github.com/holdfast-db/holdfast/internal/office/report"
	"github.com/holdfast-db/holdfast/internal/process/parallel"
)

// loadDates reads all dates of the event's show into req.Dates, ordered by their start.
func (req *request) loadDates() error {
	if req.Dates != nil {
		return nil
	}
	dates, err := pagedata.Dates.Call(req.Context(), req.caller(), req.eventRef())
	for i := range dates {
		req.Dates = append(req.Dates, &request{Request: req.Request, d: req.d, User: req.User, Event: &dates[i]})
	}
	return err
}

// CountOfDates returns a text such as "26 dates · 1 season".
func (req *request) CountOfDates(all []*request) string {
	var dates, seasons int64
	for _, date := range all {
		if date.Event.Spec.IsSeason() {
			seasons++
		} else {
			dates++
		}
	}
	switch l := req.Locale(); {
	case seasons == 0:
		return l.Plural(dates, "date", "dates")
	case dates == 0:
		return l.Plural(seasons, "season", "seasons")
	default:
		return l.Plural(dates, "date", "dates") + " · " + l.Plural(seasons, "season", "seasons")
	}
}

// IsShow reports whether the event is one of several dates.
func (req *request) IsShow() bool { return len(req.Event.Dates) > 0 }

// DraftDates returns those of req.Dates that visitors cannot see yet.
func (req *request) DraftDates() []*request {
	return slices.DeleteFunc(slices.Clone(req.Dates), func(date *request) bool { return !date.IsDraft() })
}

// showSeats are the sums of the dates that are not cancelled. Each includes the seats of its season tickets.
type showSeats struct{ Sold, Held, OnHold, Available int }

// All returns the sum of all four.
func (s showSeats) All() int { return s.Sold + s.Held + s.OnHold + s.Available }

// SeatsOfShow adds up req.Dates.
func (req *request) SeatsOfShow() (sum showSeats) {
	for _, date := range req.Dates {
		if e := date.Event; e.Spec.Status != eventspec.StatusCancelled && !e.Spec.IsSeason() {
			onHold := e.OnHold(time.Now().UnixMilli())
			sum.Sold += e.Total.Sold
			sum.Held += e.Total.Held
			sum.OnHold += onHold
			sum.Available += e.Available.Total.Tickets - onHold
		}
	}
	return sum
}

// showFilter selects the dates of the event's show.
func (req *request) showFilter() holdfast.EventFilter {
	return holdfast.EventFilter{Organization: req.Event.Spec.Organization, Show: req.Event.Spec.ShowName()}
}

func (d *Dashboard) datesPage(req *request) error {
	if err := req.loadDates(); err != nil {
		return err
	}
	isSeason := func(date *request) bool { return date.Event.Spec.IsSeason() }
	seasons := slices.DeleteFunc(slices.Clone(req.Dates), func(date *request) bool { return !isSeason(date) })
	req.Dates = append(seasons, slices.DeleteFunc(req.Dates, isSeason)...)
	var page struct {
		Kinds   []report.Kind
		Revenue []holdfast.Money // of each date; nil if the role may not see it
		Total   *holdfast.Money  // nil if the dates differ in their currency
		Curve   *chart
	}
	page.Kinds = slices.DeleteFunc(slices.Clone(report.Kinds),
		func(k report.Kind) bool { return k.Name == "guests" || !req.hasRole(organizer.ReportReaders[k.Name]) })
	if req.hasRole(figureReaders) {
		page.Total = &holdfast.Money{Currency: req.Event.Spec.Currency}
		page.Revenue = make([]holdfast.Money, len(req.Dates))
		days := make([][]view.Group, len(req.Dates))
		err := parallel.Each(len(req.Dates), func(i int) error {
			date := req.Dates[i]
			page.Revenue[i].Currency = date.Event.Spec.Currency
			if date.Event.Orders == 0 {
				return nil
			}
			sales, err := pagedata.Sales.Call(req.Context(), req.caller(), date.eventRef())
			page.Revenue[i].AmountMinor = sales.Total.RevenueMinor
			days[i] = sales.Days
			return err
		})
		if err != nil {
			return err
		}
		page.Curve = salesCurve(slices.Concat(days...))
		for _, revenue := range page.Revenue {
			if page.Total != nil &&
				revenue.Currency == page.Total.Currency {
				page.Total.AmountMinor += revenue.AmountMinor
			} else {
				page.Total = nil
			}
		}
	}
	return req.render("dates", page)
}
