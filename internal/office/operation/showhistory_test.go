package operation

// This file plays random histories of a show, beside a plain account of what its organizer has written.

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/holdfast-db/holdfast/client/eventfile"
	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/input/timezone"
	"github.com/holdfast-db/holdfast/internal/testkit/soak"
)

// writtenShow is what the dates share.
type writtenShow struct {
	name, title, venue      string
	price, rows, closeHours int
	dates                   []*writtenDate
}

// writtenDate has a date's start and overrides. Zero values mean the show's.
type writtenDate struct {
	name        string
	day         int // of 2091, at 20:00 local time
	firstDay    int // before its first postponement, or 0
	venue, zone string
	price, rows int
	press       map[int]bool // whether a seat of row A is the press's
	frozen      string       // what a cancelled date keeps
}

func (d *writtenDate) start() time.Time {
	zone, _ := timezone.Load(cmp.Or(d.zone, "UTC"))
	return time.Date(2091, time.January, d.day, 20, 0, 0, 0, zone)
}

func (d *writtenDate) localStart() string { return d.start().Format("2006-01-02 15:04") }

// wantOf describes a date as showHistory.describe does.
func (w *writtenShow) wantOf(d *writtenDate) string {
	var press []int
	for seat := 1; seat <= 4; seat++ {
		isKept, isOwn := d.press[seat]
		if isKept || !isOwn && d.rows == 0 && seat <= 2 {
			press = append(press, seat)
		}
	}
	closes := d.start().Add(-time.Duration(w.closeHours) * time.Hour)
	return cmp.Or(d.frozen, fmt.Sprintln(w.title, cmp.Or(d.venue, w.venue), cmp.Or(d.zone, "UTC"), 100*cmp.Or(d.price, w.price),
		12*cmp.Or(d.rows, w.rows), press, d.start().UTC(), closes.UTC()))
}

type showHistory struct {
	*shop
	*rand.Rand
	shows     []*writtenShow
	savedRows [len(savedZones)]int
	lastDay   int
}

var savedZones = [...]string{"Europe/Helsinki", "America/New_York"}

func (h *showHistory) describe(name string) string {
	s := h.spec(name)
	s = s.WithoutRemoved()
	var press []int
	for seat, allocation := range s.FreshLayout().Allocations(&s) {
		if allocation != holdfast.Public {
			press = append(press, seat+1)
		}
	}
	return fmt.Sprintln(s.Title, s.Details.Venue.Name, s.TimeZone.Name, s.Tiers[0].PriceMinor, s.Capacity(), press,
		time.UnixMilli(s.Details.Starts.UnixMs).UTC(), time.UnixMilli(s.Phases[0].Closes.UnixMs).UTC())
}

// newDay returns a day that no date has, nor will get by a repetition.
func (h *showHistory) newDay() int {
	h.lastDay += 100
	return h.lastDay
}

func (h *showHistory) saveVenue(i int) {
	h.savedRows[i] = 1 + h.IntN(6)
	ref := organizer.VenueRef{Venue: fmt.Sprint("saved-", i)}
	do(h.shop, organizer.SaveVenue, organizer.VenueDetails{VenueRef: ref, Name: ref.Venue, TimeZone: savedZones[i]})
	do(h.shop, organizer.SaveSeatingPlan, organizer.SeatingPlanFile{SeatingPlanRef: organizer.SeatingPlanRef{VenueRef: ref, Plan: "Seated"},
		Data: fmt.Appendf(nil, "{tiers: [all], sections: [{name: Stalls, tier: all, rows: A-%c x 12}]}", 'A'+h.savedRows[i]-1)})
}

func (h *showHistory) editShared(w *writtenShow, _ *writtenDate) {
	w.title = fmt.Sprint("Title ", h.IntN(3))
	w.venue = fmt.Sprint("Hall ", h.IntN(3))
	w.price = 50 + h.IntN(3)
	w.rows = 2 + h.IntN(3)
	w.closeHours = 1 + h.IntN(30)
	h.edit(w.name, func(e *eventfile.Event) {
		e.Title = w.title
		e.Venue.Name = w.venue
		e.Tiers[0].Price = eventfile.Price(fmt.Sprint(w.price))
		e.Sections[0].Rows = []eventfile.Row{{Rows: fmt.Sprintf("A-%c", 'A'+w.rows-1), Seats: "1-12"}}
		e.Phases[0].Closes = eventfile.Time(fmt.Sprint(w.closeHours, "h before start"))
	})
}

func (h *showHistory) setOwnPrice(w *writtenShow, d *writtenDate) {
	d.price = []int{0, 50, 51, 52}[h.IntN(4)]
	h.edit(w.name, func(e *eventfile.Event) {
		date := &e.Dates[slices.IndexFunc(e.Dates, func(date eventfile.Date) bool { return date.Name == d.name })]
		date.Prices = nil
		if d.price != 0 {
			date.Prices = map[string]eventfile.Price{"all": eventfile.Price(fmt.Sprint(d.price))}
		}
	})
}

func (h *showHistory) addDate(w *writtenShow, _ *writtenDate) {
	d := &writtenDate{day: h.newDay()}
	d.name = fmt.Sprint("day-", d.day)
	if i := h.IntN(3); i < len(savedZones) {
		h.saveVenue(i) // with another plan, which the dates that are there already must not get
		d.venue = fmt.Sprint("saved-", i)
		d.zone = savedZones[i]
		d.rows = h.savedRows[i]
	}
	w.dates = append(w.dates, d)
	h.edit(w.name, func(e *eventfile.Event) {
		e.Dates = append(e.Dates,
			eventfile.Date{Name: d.name, Starts: eventfile.Time(d.localStart()), Venue: eventfile.Venue{Saved: d.venue}})
	})
}

func (h *showHistory) cancelDate(w *writtenShow, d *writtenDate) {
	if len(w.coming()) > 1 {
		d.frozen = w.wantOf(d)
		h.cancel(d.name)
	}
}

func (h *showHistory) postpone(_ *writtenShow, d *writtenDate) {
	d.firstDay = cmp.Or(d.firstDay, d.day)
	d.day = h.newDay()
	do(h.shop, organizer.PostponeEvent, organizer.Postponement{EventAction: organizer.EventAction{Event: d.name}, Starts: d.localStart()})
}

func (h *showHistory) changeVenue(_ *writtenShow, d *writtenDate) {
	d.venue = fmt.Sprint("Barn ", h.newDay())
	do(h.shop, organizer.ChangeVenue, organizer.VenueChange{EventAction: organizer.EventAction{Event: d.name}, Name: d.venue})
}

func (h *showHistory) allocate(_ *writtenShow, d *writtenDate) {
	if d.press == nil {
		d.press = map[int]bool{}
	}
	for range 3 {
		seat := 1 + h.IntN(4)
		to := []string{"press", "public"}[h.IntN(2)]
		d.press[seat] = to == "press"
		do(h.shop, organizer.AllocateSeats, organizer.AllocateRequest{EventAction: organizer.EventAction{Event: d.name},
			Seats: []string{fmt.Sprint("Stalls/A/", seat)}, To: to})
	}
}

func (h *showHistory) repeat(w *writtenShow, d *writtenDate) {
	next := *d
	next.day += 7
	next.firstDay = 0
	next.press = nil
	if slices.ContainsFunc(w.dates, func(other *writtenDate) bool { return other.day == next.day || other.firstDay == next.day }) {
		return
	}
	next.name = do(h.shop, organizer.RepeatDate, organizer.Repetition{EventRef: organizer.EventRef{Event: d.name}, Weeks: 1}).Items[0].Name
	w.dates = append(w.dates, &next)
}

func (h *showHistory) copy(w *writtenShow, _ *writtenDate) {
	copied := *w
	copied.name = fmt.Sprint("copy-", len(h.shows))
	copied.dates = []*writtenDate{{day: h.newDay()}, {day: h.newDay()}}
	request := organizer.ShowCopy{EventRef: organizer.EventRef{Event: w.name}, Name: copied.name,
		Starts: []string{copied.dates[0].localStart(), copied.dates[1].localStart()}}
	for i, e := range do(h.shop, organizer.CopyShow, request).Items {
		copied.dates[i].name = e.Name
	}
	h.shows = append(h.shows, &copied)
}

func (w *writtenShow) coming() []*writtenDate {
	return slices.DeleteFunc(slices.Clone(w.dates), func(d *writtenDate) bool { return d.frozen != "" })
}

func TestEachDateHasWhatTheOrganizerWrote(t *testing.T) {
	for _, seed := range soak.Seeds(8, 60) {
		t.Run(fmt.Sprint("seed=", seed), func(t *testing.T) {
			t.Parallel()
			(&showHistory{shop: newShop(t), Rand: rand.New(rand.NewPCG(seed, 0))}).play(seed%2 == 0)
		})
	}
}

// play checks the show after each step. The description of a date that is on sale is merged, and that of another replaced.
func (h *showHistory) play(isOnSale bool) {
	opens := map[bool]string{true: "2020-01-01 10:00", false: "2090-01-01 10:00"}[isOnSale]
	do(h.shop, organizer.CreateEvent, organizer.EventFile{File: runFile + "dates: [{name: first, starts: 2091-01-01 20:00}]\n" +
		"phases: [{name: Sale, opens: " + opens + ", closes: 1h before start}]"})
	h.shows = []*writtenShow{{name: "run", title: "Run", venue: "Hall", price: 50, rows: 3, closeHours: 1,
		dates: []*writtenDate{{name: "first", day: 1}}}}
	steps := []func(*writtenShow, *writtenDate){h.editShared, h.editShared, h.setOwnPrice, h.setOwnPrice, h.addDate, h.addDate,
		h.cancelDate, h.postpone, h.changeVenue, h.allocate, h.repeat, h.repeat, h.copy}
	var played []int
	for range 30 {
		w := h.shows[h.IntN(1+h.IntN(len(h.shows)))]
		d := w.coming()[h.IntN(len(w.coming()))]
		do(h.shop, organizer.PublishEvent, organizer.EventAction{Event: d.name})
		step := h.IntN(len(steps))
		played = append(played, step)
		steps[step](w, d)
		for _, show := range h.shows {
			for _, date := range show.dates {
				h.equal(date.name, h.describe(date.name), show.wantOf(date))
			}
		}
		h.mustNotChange(h.exported(w.name))
		if h.Failed() {
			h.Fatalf("after the steps %v, the last with %s", played, d.name)
		}
	}
}
