package dashboard

// This file has the dashboard's first page: tonight, the coming dates, and the sales of the last seven days. It reads one
// page of the list of events, the events on it, and the sums of two weeks, however many events the organization has.

import (
	"cmp"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/fsm/view"
	"github.com/holdfast-db/holdfast/internal/input/timezone"
	"github.com/holdfast-db/holdfast/internal/process/parallel"
)

const (
	weekDatesMax = 12 // tonight's and the coming ones together
	weekShowsMax = 10 // those with a row of their own in the sales
	daysPerWeek  = 7
	// nightEndsHour is the hour until which a time after midnight belongs to the evening before.
	nightEndsHour = 6
)

// week is what the first page shows of one organization.
type week struct {
	User      holdfast.User
	HasEvents bool
	HasPast   bool // only known if there is at most one coming event
	Tonight   []tonight
	Coming    []listedDate

	Attention        []eventProblems
	AttentionProblem string // why that could not be read

	ReadsSales   bool
	Sales        []weekSales
	SalesProblem string // why the sales could not be read
}

// tonight is a date that starts today, or that goes on.
type tonight struct {
	listedDate
	Attendance *organizer.Attendance // nil if it could not be read
}

// weekSales has the sales of seven days in one currency, and either in test mode or not.
type weekSales struct {
	Days       []daySales // oldest first
	Sum        view.DayTotal
	WeekBefore view.DayTotal
	TicketsMax int // of a day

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

// NetTickets returns the tickets of a total after refunds, as the reports count them.
func (weekSales) NetTickets(total view.DayTotal) int { return total.Tickets - total.TicketsBack }

// Gross returns the amount of a total: sales less refunds, with tax.
func (s weekSales) Gross(total view.DayTotal) holdfast.Money {
	return holdfast.Money{AmountMinor: total.GrossMinor, Currency: s.Sum.Currency}
}

// Events returns the URL of the organization's list of events.
func (w week) Events(list string) string {
	return eventsPage{Organization: w.User.Organization}.Address(list, "")
}

// weekPage shows the week of each of the person's organizations. A person who has just signed in, and has only ever had
// one event, is redirected to that event, unless it needs attention.
func (d *Dashboard) weekPage(req *request) error {
	var page struct {
		Weeks     []week
		HasEvents bool
		OnlyEvent *request // if the person has no other
	}
	var dates []listedDate
	hasPast := false
	needsAttention := false
	if req.hasRole(owners) {
		readAhead(req, organizer.ListPaymentAccounts, organizer.None{}) // for UnconfirmedAccounts
	}
	for _, user := range req.users {
		w, coming, err := req.readWeek(user)
		if err != nil {
			return err
		}
		page.Weeks = append(page.Weeks, w)
		page.HasEvents = page.HasEvents || w.HasEvents
		hasPast = hasPast || w.HasPast
		needsAttention = needsAttention || len(w.Attention) > 0
		dates = append(dates, coming...)
	}
	if len(dates) == 1 && !hasPast {
		page.OnlyEvent = dates[0].Page
	}
	if page.OnlyEvent != nil && !needsAttention && req.URL.Query().Has("start") {
		http.Redirect(req.w, req.Request, page.OnlyEvent.Home(), http.StatusSeeOther)
		return nil
	}
	return req.render("week", page)
}

// readWeek also returns the dates that it has read. It does without the figures that need a shard's leader, so that staff
// get to their pages while one shard has none.
func (req *request) readWeek(user holdfast.User) (w week, dates []listedDate, err error) {
	w.User = user
	var past []listedDate
	readDates := func() (err error) {
		if dates, err = req.listWeekDates(user); err == nil && len(dates) <= 1 {
			past, _, err = req.listDates(user, req.pastEvents(1))
		}
		return err
	}
	readAttention := func() (err error) {
		if slices.Contains(organizer.ListAttention.Row.Roles, user.Role) {
			if w.Attention, err = req.readAttention(user); err != nil {
				w.AttentionProblem = sentence(req.explain(err))
			}
		}
		return nil
	}
	if err := parallel.Do(readDates, readAttention); err != nil {
		return w, nil, err
	}
	w.HasPast = len(past) > 0
	w.HasEvents = w.HasPast || len(dates) > 0
	w.ReadsSales = w.HasEvents && slices.Contains(organizer.GetDailySales.Row.Roles, user.Role)

	caller := req.callerFor(user.Organization)
	now := req.d.Staff.Now()
	for _, date := range dates {
		date.NeedsAttention = slices.ContainsFunc(w.Attention, func(e eventProblems) bool { return e.Base == date.Page.Base() })
		switch {
		case date.isOfEarlierNight(now):
		case date.isTonight(now):
			w.Tonight = append(w.Tonight, tonight{listedDate: date})
		default:
			w.Coming = append(w.Coming, date)
		}
	}
	readAttendance := func() error {
		for i, card := range w.Tonight { // in turn: a dozen at once would exceed the budget of searches
			if attendance, err := organizer.GetAttendance.Call(req.Context(), caller, card.Page.eventRef()); err == nil {
				w.Tonight[i].Attendance = &attendance
			}
		}
		return nil
	}
	readSales := func() (err error) {
		if w.ReadsSales {
			zone := slices.Concat(dates, past)[0].TimeZone
			if w.Sales, err = req.readWeekSales(caller, timezone.In(now.UnixMilli(), zone), dates); err != nil {
				w.SalesProblem = sentence(req.explain(err))
			}
		}
		return nil
	}
	err = parallel.Do(readAttendance, readSales)
	return w, dates, err
}

// listWeekDates returns the first dates that have not ended. Those of an earlier night are not shown, so they do not count
// towards weekDatesMax.
func (req *request) listWeekDates(user holdfast.User) (dates []listedDate, _ error) {
	now := req.d.Staff.Now()
	filter := req.comingEvents(weekDatesMax)
	for shown := 0; shown < weekDatesMax; {
		filter.Limit = weekDatesMax - shown
		page, next, err := req.listDates(user, filter)
		dates = append(dates, page...)
		if err != nil || next == "" {
			return dates, err
		}
		for _, date := range page {
			if !date.isOfEarlierNight(now) {
				shown++
			}
		}
		filter.Cursor = next
	}
	return dates, nil
}

// morningAfter returns when the night ends that follows the day of t.
func morningAfter(t time.Time) time.Time {
	return time.Date(t.Year(), t.Month(), t.Day()+1, nightEndsHour, 0, 0, 0, t.Location())
}

// isTonight reports whether a date that has not ended takes place today at its venue.
func (date *listedDate) isTonight(now time.Time) bool {
	takesPlace := date.Published && !date.Finished && !date.IsSeason && !date.Starts.IsZero()
	return takesPlace && date.Starts.Before(morningAfter(now.In(date.Starts.Location())))
}

// isOfEarlierNight reports whether a date is listed only because an event without an end lasts for 24 hours.
func (date *listedDate) isOfEarlierNight(now time.Time) bool {
	hasNoEnd := date.Event != nil && !date.Event.Spec.Details.Ends.IsSet()
	return hasNoEnd && !date.Starts.IsZero() && now.After(morningAfter(date.Starts))
}

// readWeekSales returns the seven days that end with the day of now, or with the next if a venue further east has sold
// something on it.
func (req *request) readWeekSales(caller organizer.Caller, now time.Time, listed []listedDate) (all []weekSales, _ error) {
	today := time.Date(now.Year(), now.Month(), now.Day(), 0, 0, 0, 0, time.UTC)
	sales, err := organizer.GetDailySales.Call(req.Context(), caller, organizer.DailySalesRequest{
		From:   today.AddDate(0, 0, 1-2*daysPerWeek).Format(time.DateOnly),
		Days:   2*daysPerWeek + 1,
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
		s := addUpWeek(kind, sales.Days, today)
		_ = parallel.Each(len(s.Shows), func(i int) error {
			s.Shows[i].Title = req.titleOfShow(caller, s.Shows[i].Show, listed)
			return nil
		})
		all = append(all, s)
	}
	return all, nil
}

// addUpWeek adds up the totals that have the currency and mode of kind, by day and by show.
func addUpWeek(kind view.DayTotal, totals []view.DayTotal, today time.Time) weekSales {
	byDay := map[string][]view.DayTotal{}
	for _, total := range totals {
		if total.Test == kind.Test && total.Currency == kind.Currency {
			byDay[total.Day] = append(byDay[total.Day], total)
		}
	}
	s := weekSales{Sum: kind}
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
		s.TicketsMax = max(s.TicketsMax, s.NetTickets(day.DayTotal))
		s.Days = append(s.Days, day)
	}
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
func (req *request) titleOfShow(caller organizer.Caller, show string, listed []listedDate) string {
	for _, date := range listed {
		if strings.EqualFold(date.Show, show) {
			return cmp.Or(date.ShowTitle, date.Title)
		}
	}
	dates, err := organizer.ListEvents.Call(req.Context(), caller, organizer.EventsRequest{Show: show, Limit: 1})
	if err != nil || len(dates.Items) == 0 {
		return show
	}
	return cmp.Or(dates.Items[0].ShowTitle, dates.Items[0].Title, show)
}

// MaySell reports whether the signed-in user may sell tickets of the event.
func (req *request) MaySell() bool { return req.hasRole(seatManagers) }

// MayScan reports whether the signed-in user may scan tickets of the event.
func (req *request) MayScan() bool { return req.hasRole(organizer.DoorStaff) }

// MayReadOrders reports whether the signed-in user may read the orders of the event.
func (req *request) MayReadOrders() bool { return req.hasRole(orderReaders) }

// MayReadFigures reports whether the signed-in user may read the sales figures of the event.
func (req *request) MayReadFigures() bool { return req.hasRole(figureReaders) }
