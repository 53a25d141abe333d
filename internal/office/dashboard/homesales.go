package dashboard

// This file has the first page's key figures and chart.

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/fsm/view"
	"github.com/holdfast-db/holdfast/internal/process/parallel"
)

const (
	weekShowsMax = 10 // those with a row of their own in the sales
	daysPerWeek  = 7
	chartDays    = 30
)

// recentSales has the sales in one currency, and either in test mode or not. Only Chart covers more than seven days.
type recentSales struct {
	Days       []daySales // oldest first
	Sum        view.DayTotal
	WeekBefore view.DayTotal
	Chart      chart

	Shows      []showSales   // highest revenue first
	OtherShows int           // how many more have sold
	Others     view.DayTotal // their sum
}

type showSales struct {
	Title string
	view.DayTotal
}

type daySales struct {
	Date time.Time
	view.DayTotal
}

// Today returns the last day.
func (s recentSales) Today() view.DayTotal { return s.Days[daysPerWeek-1].DayTotal }

// Yesterday returns the day before Today.
func (s recentSales) Yesterday() view.DayTotal { return s.Days[daysPerWeek-2].DayTotal }

// NetTickets returns the tickets of a total after refunds, as the reports count them.
func (recentSales) NetTickets(total view.DayTotal) int { return total.Tickets - total.TicketsBack }

// Gross returns the amount of a total: sales less refunds, with tax.
func (s recentSales) Gross(total view.DayTotal) holdfast.Money {
	return holdfast.Money{AmountMinor: total.GrossMinor, Currency: s.Sum.Currency}
}

// readRecentSales returns the days that end with the day of now, or with the next if a venue further east has sold
// something on it.
func (req *request) readRecentSales(caller organizer.Caller, now time.Time, listed []holdfast.EventSummary) (all []recentSales, _ error) {
	today := time.Date(now.Year(), now.Month(), now.Day(), 0, 0, 0, 0, time.UTC)
	sales, err := organizer.GetDailySales.Call(req.Context(), caller, organizer.DailySalesRequest{
		From:   today.AddDate(0, 0, 1-chartDays).Format(time.DateOnly),
		Days:   chartDays + 1,
		ByShow: true,
	})
	if err != nil {
		return nil, err
	}
	if n := len(sales.Days); n > 0 && sales.Days[n-1].Day > today.Format(time.DateOnly) {
		today = today.AddDate(0, 0, 1)
	}
	var kinds view.DayTotals
	for _, total := range sales.Totals {
		kinds.Add(view.DayTotal{Test: total.Test, Currency: total.Currency})
	}
	for _, kind := range kinds {
		s := addUpSales(kind, sales.Days, today)
		_ = parallel.Each(len(s.Shows), func(i int) error {
			s.Shows[i].Title = req.titleOfShow(caller, s.Shows[i].Show, listed)
			return nil
		})
		all = append(all, s)
	}
	return all, nil
}

// addUpSales adds up the totals that have the currency and mode of kind, by day and by show.
func addUpSales(kind view.DayTotal, totals []view.DayTotal, today time.Time) recentSales {
	byDay := map[string][]view.DayTotal{}
	for _, total := range totals {
		if total.Test == kind.Test && total.Currency == kind.Currency {
			byDay[total.Day] = append(byDay[total.Day], total)
		}
	}
	s := recentSales{Sum: kind}
	var shows view.DayTotals
	for ago := daysPerWeek - 1; ago >= 0; ago-- {
		day := daySales{Date: today.AddDate(0, 0, -ago)}
		for _, total := range byDay[day.Date.Format(time.DateOnly)] {
			day.AddAmounts(total)
			total.Day = ""
			shows.Add(total)
		}
		for _, total := range byDay[day.Date.AddDate(0, 0, -daysPerWeek).Format(time.DateOnly)] {
			s.WeekBefore.AddAmounts(total)
		}
		s.Sum.AddAmounts(day.DayTotal)
		s.Days = append(s.Days, day)
	}
	first := today.AddDate(0, 0, 1-chartDays)
	revenue := make([]int, chartDays)
	for i := range revenue {
		for _, total := range byDay[first.AddDate(0, 0, i).Format(time.DateOnly)] {
			revenue[i] += int(total.GrossMinor)
		}
	}
	s.Chart = revenueChart(first, revenue, kind.Currency)
	slices.SortStableFunc(shows, func(a, b view.DayTotal) int { return cmp.Compare(b.GrossMinor, a.GrossMinor) })
	for i, show := range shows {
		if i < weekShowsMax {
			s.Shows = append(s.Shows, showSales{DayTotal: show})
		} else {
			s.OtherShows++
			s.Others.AddAmounts(show)
		}
	}
	return s
}

// titleOfShow asks the list of events only for a show that has no listed date. If that fails, it returns the show's name.
func (req *request) titleOfShow(caller organizer.Caller, show string, listed []holdfast.EventSummary) string {
	for _, date := range listed {
		if strings.EqualFold(date.Show, show) {
			return cmp.Or(date.ShowTitle, date.Title, show)
		}
	}
	dates, err := organizer.ListEvents.Call(req.Context(), caller, organizer.EventsRequest{Show: show, Limit: 1})
	if err != nil || len(dates.Items) == 0 {
		return show
	}
	return cmp.Or(dates.Items[0].ShowTitle, dates.Items[0].Title, show)
}
