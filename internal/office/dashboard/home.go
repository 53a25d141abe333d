package dashboard

// This file has the dashboard's first page: tonight, last night, what needs attention, and a card for each show. However
// many events an organization has, it reads two pages of their list, about a dozen events, and the sums of a month
// (homesales.go).

import (
	"cmp"
	"net/http"
	"slices"
	"time"

	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/document/eventinfo"
	"github.com/holdfast-db/holdfast/internal/input/timezone"
	"github.com/holdfast-db/holdfast/internal/office/pagedata"
	"github.com/holdfast-db/holdfast/internal/process/parallel"
)

const (
	homeDatesMax = 12 // tonight's and the coming ones together
	lastNightMax = 4
	cardDatesMax = 2
	// nightEndsHour is the hour until which a time after midnight belongs to the evening before.
	nightEndsHour = 6
)

// home is what the first page shows of one organization.
type home struct {
	User      holdfast.User
	HasEvents bool
	HasPast   bool
	Tonight   []night
	LastNight []night
	Shows     []showCard // by their next date

	Attention        []eventProblems
	AttentionProblem string // why that could not be read

	ReadsSales   bool
	Sales        []recentSales
	SalesProblem string // why the sales could not be read
}

// night is a date that takes place today, or that has just taken place. A figure that could not be read is nil.
type night struct {
	listedDate
	Attendance *organizer.Attendance
	Revenue    *holdfast.Money // only of last night
	EndedToday bool            // it is over, but its night is not
}

// showCard is a show, or an event with one date.
type showCard struct {
	Title  string
	Poster string       // its URL; empty without an image
	Dates  []listedDate // the next ones
	Coming int          // how many of its dates have not ended, without its seasons
}

// Next returns the show's next date.
func (card showCard) Next() listedDate { return card.Dates[0] }

// Events returns the URL of the organization's list of events.
func (h home) Events(list string) string {
	return eventsPage{Organization: h.User.Organization}.Address(list, "")
}

// homePage shows each of the person's organizations. A person who has just signed in, and has only ever had one event, is
// redirected to that event, unless it needs attention.
func (d *Dashboard) homePage(req *request) error {
	var page struct {
		Homes     []home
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
		h, read, err := req.readHome(user)
		if err != nil {
			return err
		}
		page.Homes = append(page.Homes, h)
		page.HasEvents = page.HasEvents || h.HasEvents
		hasPast = hasPast || h.HasPast
		needsAttention = needsAttention || len(h.Attention) > 0
		dates = append(dates, read...)
	}
	if len(dates) == 1 && !hasPast {
		page.OnlyEvent = dates[0].Page
	}
	if page.OnlyEvent != nil && !needsAttention && req.URL.Query().Has("start") {
		http.Redirect(req.w, req.Request, page.OnlyEvent.Home(), http.StatusSeeOther)
		return nil
	}
	return req.render("home", page)
}

// readHome also returns the dates that it has read. It does without the figures that need a shard's leader, so that staff
// get to their pages while one shard has none.
func (req *request) readHome(user holdfast.User) (h home, dates []listedDate, err error) {
	h.User = user
	caller := req.callerFor(user.Organization)
	var coming, past []holdfast.EventSummary
	list := func(out *[]holdfast.EventSummary, filter holdfast.EventFilter) func() error {
		return func() (err error) {
			*out, err = pagedata.Summaries.Call(req.Context(), caller, filter)
			*out = slices.DeleteFunc(*out, func(e holdfast.EventSummary) bool { return !e.VoucherShop.IsZero() })
			return err
		}
	}
	readAttention := func() error {
		if slices.Contains(organizer.ListAttention.Row.Roles, user.Role) {
			var err error
			if h.Attention, err = req.readAttention(user); err != nil {
				h.AttentionProblem = sentence(req.explain(err))
			}
		}
		return nil
	}
	err = parallel.Do(list(&coming, req.comingEvents(0)), list(&past, req.pastEvents(lastNightMax)), readAttention)
	listed := slices.Concat(coming, past)
	if err != nil || len(listed) == 0 {
		return h, nil, err
	}
	h.HasEvents = true
	h.HasPast = len(past) > 0
	h.ReadsSales = slices.Contains(organizer.GetDailySales.Row.Roles, user.Role)

	now := req.d.Staff.Now()
	chosen := chooseDates(coming, past, now)
	tonight := make([]night, len(chosen.tonight))
	lastNight := make([]night, len(chosen.lastNight))
	readDates := func() (err error) {
		if names := chosen.names(); len(names) > 0 {
			dates, _, err = req.listDates(user, holdfast.EventFilter{Names: names, Limit: len(names)})
		}
		return err
	}
	readAttendance := func() error { // in turn: a dozen at once would exceed the budget of searches
		req.readAttendance(caller, chosen.tonight, tonight)
		req.readAttendance(caller, chosen.lastNight, lastNight)
		return nil
	}
	readRevenue := func() error {
		if h.ReadsSales {
			req.readRevenue(caller, chosen.lastNight, lastNight)
		}
		return nil
	}
	readSales := func() error {
		if h.ReadsSales {
			var err error
			if h.Sales, err = req.readRecentSales(caller, timezone.In(now.UnixMilli(), listed[0].TimeZone), listed); err != nil {
				h.SalesProblem = sentence(req.explain(err))
			}
		}
		return nil
	}
	if err := parallel.Do(readDates, readAttendance, readRevenue, readSales); err != nil {
		return h, nil, err
	}

	read := map[holdfast.EventID]listedDate{}
	for _, date := range dates {
		date.NeedsAttention = slices.ContainsFunc(h.Attention, func(e eventProblems) bool { return e.Base == date.Page.Base() })
		read[date.ID] = date
	}
	h.Tonight = withDates(tonight, chosen.tonight, read)
	h.LastNight = withDates(lastNight, chosen.lastNight, read)
	for i, n := range h.LastNight {
		h.LastNight[i].EndedToday = now.Before(morningAfter(n.StartsMs, &n.EventSummary))
	}
	h.Shows = showCards(chosen.shows, read)
	return h, dates, nil
}

// homeDates are the dates that the first page reads.
type homeDates struct {
	tonight, lastNight []holdfast.EventSummary
	later              []holdfast.EventSummary
	shows              [][]holdfast.EventSummary // all dates after tonight, by show
}

// chooseDates takes tonight's dates first, then the next date of each show, then the second of each, and so on. So a long
// run does not crowd out the other shows.
func chooseDates(coming, past []holdfast.EventSummary, now time.Time) (chosen homeDates) {
	indexOfShow := map[string]int{}
	for _, date := range coming {
		switch {
		case isOfEarlierNight(&date, now):
			chosen.lastNight = append(chosen.lastNight, date)
		case isTonight(&date, now):
			chosen.tonight = append(chosen.tonight, date)
		default:
			show := cmp.Or(date.Show, date.Name)
			if _, known := indexOfShow[show]; !known {
				indexOfShow[show] = len(chosen.shows)
				chosen.shows = append(chosen.shows, nil)
			}
			chosen.shows[indexOfShow[show]] = append(chosen.shows[indexOfShow[show]], date)
		}
	}
	slices.Reverse(chosen.lastNight) // the latest first, like past
	chosen.lastNight = append(chosen.lastNight, past...)
	chosen.lastNight = slices.DeleteFunc(chosen.lastNight, func(date holdfast.EventSummary) bool { return !wasLastNight(&date, now) })
	chosen.lastNight = chosen.lastNight[:min(len(chosen.lastNight), lastNightMax)]
	chosen.tonight = chosen.tonight[:min(len(chosen.tonight), homeDatesMax)]

	room := homeDatesMax - len(chosen.tonight)
	for round := range room {
		for _, dates := range chosen.shows {
			if round < len(dates) && len(chosen.later) < room {
				chosen.later = append(chosen.later, dates[round])
			}
		}
	}
	return chosen
}

func (chosen homeDates) names() (names []string) {
	for _, date := range slices.Concat(chosen.tonight, chosen.lastNight, chosen.later) {
		names = append(names, date.Name)
	}
	return names
}

// morningAfter returns when the night ends that follows the day of a time at a date's venue.
func morningAfter(ms int64, date *holdfast.EventSummary) time.Time {
	t := timezone.In(ms, date.TimeZone)
	return time.Date(t.Year(), t.Month(), t.Day()+1, nightEndsHour, 0, 0, 0, t.Location())
}

func takesPlace(date *holdfast.EventSummary) bool {
	return date.Published && !date.IsSeason && date.StartsMs != 0
}

// hasNoEnd reports whether a date lasts for exactly 24 hours, as one without an end does.
func hasNoEnd(date *holdfast.EventSummary) bool { return date.EndsMs-date.StartsMs == dayMs }

// isTonight reports whether a date that has not ended takes place today at its venue.
func isTonight(date *holdfast.EventSummary, now time.Time) bool {
	return takesPlace(date) && !date.Finished && date.StartsMs < morningAfter(now.UnixMilli(), date).UnixMilli()
}

// isOfEarlierNight reports whether a date is among the coming ones only because it has no end.
func isOfEarlierNight(date *holdfast.EventSummary, now time.Time) bool {
	return hasNoEnd(date) && now.After(morningAfter(date.StartsMs, date))
}

// wasLastNight reports whether a date that is over took place since yesterday morning, at its venue.
func wasLastNight(date *holdfast.EventSummary, now time.Time) bool {
	lastMs := date.StartsMs
	if !hasNoEnd(date) {
		lastMs = max(lastMs, date.EndsMs-nightEndsHour*hourMs)
	}
	return takesPlace(date) && lastMs < now.UnixMilli() && now.Before(morningAfter(lastMs, date).AddDate(0, 0, 1))
}

func (req *request) readAttendance(caller organizer.Caller, dates []holdfast.EventSummary, nights []night) {
	for i, date := range dates {
		if attendance, err := organizer.GetAttendance.Call(req.Context(), caller, organizer.EventRef{Event: date.Name}); err == nil {
			nights[i].Attendance = &attendance
		}
	}
}

func (req *request) readRevenue(caller organizer.Caller, dates []holdfast.EventSummary, nights []night) {
	_ = parallel.Each(len(dates), func(i int) error {
		if sales, err := pagedata.Sales.Call(req.Context(), caller, organizer.EventRef{Event: dates[i].Name}); err == nil {
			nights[i].Revenue = &holdfast.Money{AmountMinor: sales.Total.RevenueMinor, Currency: sales.Event.Spec.Currency}
		}
		return nil
	})
}

// withDates gives each night its date. It leaves out those that are cancelled, or that the user may not open.
func withDates(nights []night, dates []holdfast.EventSummary, read map[holdfast.EventID]listedDate) (shown []night) {
	for i, n := range nights {
		n.listedDate = read[dates[i].ID]
		if n.Event != nil && n.Event.Spec.Status != eventspec.StatusCancelled {
			shown = append(shown, n)
		}
	}
	return shown
}

// showCards returns a card for each show of which a date has been read.
func showCards(shows [][]holdfast.EventSummary, read map[holdfast.EventID]listedDate) (cards []showCard) {
	for _, dates := range shows {
		var card showCard
		for _, summary := range dates {
			if !summary.IsSeason {
				card.Coming++
			}
			if date := read[summary.ID]; date.Event != nil && len(card.Dates) < cardDatesMax {
				card.Dates = append(card.Dates, date)
			}
		}
		if len(card.Dates) > 0 {
			next := card.Next()
			card.Title = cmp.Or(next.ShowTitle, next.Title)
			card.Poster = next.Page.posterURL(new(next.Event.Spec.WithShowTexts()))
			cards = append(cards, card)
		}
	}
	return cards
}

// Poster returns the URL of the event's image, or "".
func (req *request) Poster() string { return req.posterURL(&req.Event.Spec) }

// posterURL prefers the shop's copy of an image, which is scaled, and which browsers keep.
func (req *request) posterURL(spec *eventspec.Spec) string {
	if spec.Details.Poster().Width == 0 || req.IsDraft() {
		return string(req.storedImageURL(spec.Details.Poster()))
	}
	return eventinfo.ImagePath(spec) + "&w=400"
}

// MaySell reports whether the signed-in user may sell tickets of the event.
func (req *request) MaySell() bool { return req.hasRole(seatManagers) }

// MayScan reports whether the signed-in user may scan tickets of the event.
func (req *request) MayScan() bool { return req.hasRole(organizer.DoorStaff) }

// MayReadOrders reports whether the signed-in user may read the orders of the event.
func (req *request) MayReadOrders() bool { return req.hasRole(orderReaders) }

// MayReadFigures reports whether the signed-in user may read the sales figures of the event.
func (req *request) MayReadFigures() bool { return req.hasRole(figureReaders) }
