package dashboard

// This file has the page with all dates of a show.

import (
	"slices"

	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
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

// IsShow reports whether the event is one of several dates.
func (req *request) IsShow() bool { return len(req.Event.Dates) > 0 }

// DraftDates returns those of req.Dates that visitors cannot see yet.
func (req *request) DraftDates() []*request {
	return slices.DeleteFunc(slices.Clone(req.Dates), func(date *request) bool { return !date.IsDraft() })
}

// SeatsOfShow adds up the seats of req.Dates that are not cancelled.
func (req *request) SeatsOfShow() (sum holdfast.Counts) {
	for _, date := range req.Dates {
		n := date.Event.Total
		if date.Event.Spec.Status != eventspec.StatusCancelled {
			sum.Sold = sum.Sold + n.Sold
			sum.Held = sum.Held + n.Held + n.Paying
			sum.Available = sum.Available + date.Event.Available.Total.Tickets
		}
	}
	return sum
}

func (d *Dashboard) datesPage(req *request) error {
	if err := req.loadDates(); err != nil {
		return err
	}
	var page struct {
		Kinds   []report.Kind
		Revenue []holdfast.Money // of each date; nil if the role may not see it
		Total   *holdfast.Money  // nil if the dates differ in their currency
	}
	page.Kinds = slices.DeleteFunc(slices.Clone(report.Kinds),
		func(k report.Kind) bool { return k.Name == "guests" || !req.hasRole(organizer.ReportReaders[k.Name]) })
	if req.hasRole(figureReaders) {
		page.Total = &holdfast.Money{Currency: req.Event.Spec.Currency}
		page.Revenue = make([]holdfast.Money, len(req.Dates))
		err := parallel.Each(len(req.Dates), func(i int) error {
			date := req.Dates[i]
			page.Revenue[i].Currency = date.Event.Spec.Currency
			if date.Event.Orders == 0 {
				return nil
			}
			sales, err := pagedata.Sales.Call(req.Context(), req.caller(), date.eventRef())
			page.Revenue[i].AmountMinor = sales.Total.RevenueMinor
			return err
		})
		if err != nil {
			return err
		}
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
