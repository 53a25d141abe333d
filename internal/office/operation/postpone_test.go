package operation

import (
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-db/holdfast/client/eventfile"
	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/input/timezone"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
	"github.com/holdfast-db/holdfast/internal/testkit/testcluster"
)

func TestNewDate(t *testing.T) {
	const (
		zone = "Europe/Berlin"
		form = "2006-01-02 15:04 MST"
	)
	spec := eventspec.Spec{TimeZone: eventspec.TimeZone{Name: zone}}
	spec.Details.Doors = must(timezone.Parse("2027-01-08 18:30", zone))
	spec.Details.Starts = must(timezone.Parse("2027-01-08 20:00", zone))
	now := time.Date(2027, 1, 1, 0, 0, 0, 0, time.UTC)
	summer := "2027-07-02T19:00"
	to := must(parseNewDate(organizer.Postponement{Starts: summer, RefundUntil: organizer.NoReturns}, &spec, now))
	if to.Doors.Format(form) != "2027-07-02 17:30 CEST" || !to.Ends.IsZero() || !to.RefundUntil.IsZero() {
		t.Errorf("%+v", to)
	}
	for field, date := range map[string]organizer.Postponement{"starts": {Starts: "2027-03-28 02:30"},
		"doors": {Starts: summer, Doors: "18:00"}, "refund-until": {Starts: summer, RefundUntil: "soon"}} {
		var e *holdfast.Error
		if _, err := parseNewDate(date, &spec, now); !errors.As(err, &e) || e.Field != field {
			t.Errorf("%s: %v", field, err)
		}
	}

	// A festival keeps its days and hours if the clocks change during the old date, the new one, or both.
	for _, c := range []struct{ starts, ends, newStart, newEnd string }{
		{"2031-06-13 14:00", "2031-06-15 23:00", "2032-03-26 14:00", "2032-03-28 23:00 CEST"},
		{"2031-06-13 14:00", "2031-06-15 23:00", "2032-10-29 14:00", "2032-10-31 23:00 CET"},
		{"2032-03-26 14:00", "2032-03-28 23:00", "2032-06-11 14:00", "2032-06-13 23:00 CEST"},
		{"2032-03-26 14:00", "2032-03-28 23:00", "2032-10-29T12:00:00Z", "2032-10-31 23:00 CET"},
		{"2031-06-13 22:00", "2031-06-14 02:30", "2032-03-27 22:00", "2032-03-28 03:30 CEST"}, // 02:30 does not exist
	} {
		spec.Details = eventspec.Details{
			Starts: must(timezone.Parse(c.starts, zone)),
			Ends:   must(timezone.Parse(c.ends, zone)),
		}
		if to := must(parseNewDate(organizer.Postponement{Starts: c.newStart}, &spec, now)); to.Ends.Format(form) != c.newEnd {
			t.Errorf("%+v: it ends at %s", c, to.Ends.Format(form))
		}
	}
}

func TestPostponedTimesKeepTheirClockTime(t *testing.T) {
	spec := eventspec.Spec{Name: "evening", Currency: "eur", Tiers: []eventspec.Tier{{Name: "free"}},
		Sections: []eventspec.Section{{Name: "Floor", Tier: eventspec.TierOf(0), Capacity: 10}}}
	spec.TimeZone.Name = "Europe/Berlin"
	spec.Details.Starts.UnixMs = time.Date(2040, 1, 1, 0, 0, 0, 0, time.UTC).UnixMilli()
	cluster := testcluster.New(t, testcluster.Config{})
	c := cluster.Client()
	e := must(c.Event(t.Context(), cluster.LoadEvent(spec)))
	at := func(hour, minute int) time.Time { return time.Date(2040, 10, 28, hour, minute, 0, 0, time.UTC) }
	inBerlin := func(t time.Time) time.Time { return timezone.In(t.UnixMilli(), "Europe/Berlin") }
	// The clocks go back in that night, so 02:30 occurs twice.
	to := newDate{Doors: inBerlin(at(0, 30)), Starts: inBerlin(at(19, 0)), Ends: at(21, 0)}
	must(0, conn.Of(c).Send(t.Context(), e.EventRef, to.command(&e, false)))
	d := must(c.Event(t.Context(), e.EventRef)).Spec.Details
	if d.Doors != (eventspec.LocalTime{UnixMs: at(0, 30).UnixMilli()}) ||
		d.Starts != (eventspec.LocalTime{UnixMs: at(19, 0).UnixMilli(), Local: "2040-10-28 20:00"}) ||
		d.Ends != (eventspec.LocalTime{UnixMs: at(21, 0).UnixMilli()}) {
		t.Errorf("doors %v, start %v, end %v", d.Doors, d.Starts, d.Ends)
	}
}

func TestAPostponedFestivalEndsWithItsLastDay(t *testing.T) {
	const zone = "Europe/Berlin"
	day := eventspec.Day{Starts: must(timezone.Parse("2027-01-08 14:00", zone)), Ends: must(timezone.Parse("2027-01-09 04:00", zone))}
	spec := eventspec.Spec{TimeZone: eventspec.TimeZone{Name: zone}, Days: []eventspec.Day{day},
		Details: eventspec.Details{Starts: day.Starts, Ends: day.Ends}}
	to := must(parseNewDate(organizer.Postponement{Starts: "2027-07-02 16:00"}, &spec, time.Time{}))
	if ends := to.Ends.Format("2006-01-02 15:04"); ends != "2027-07-03 04:00" {
		t.Errorf("it ends at %s, want %q", ends, "2027-07-03 04:00")
	}
}

func TestAFestivalStartsAtTheTypedTimeOrIsNotPostponed(t *testing.T) {
	const zone = "Europe/Berlin"
	day := eventspec.Day{Starts: must(timezone.Parse("2027-01-08 08:00", zone)), Ends: must(timezone.Parse("2027-01-08 18:00", zone))}
	spec := eventspec.Spec{TimeZone: eventspec.TimeZone{Name: zone}, Days: []eventspec.Day{day},
		Details: eventspec.Details{Starts: day.Starts, Ends: day.Ends}}
	for hour := range 24 {
		typed := fmt.Sprintf("2027-01-15 %02d:00", hour)
		to, err := parseNewDate(organizer.Postponement{Starts: typed}, &spec, time.Time{})
		got := to.Starts.Format("2006-01-02 15:04")
		if hour < 18 && (err != nil || got != typed) {
			t.Errorf("it starts at %s, %v; want %s", got, err, typed)
		}
		if hour >= 18 && !errors.Is(err, holdfast.Invalid) {
			t.Errorf("postponed to %s, it starts at %s, %v; want %v", typed, got, err, holdfast.Invalid)
		}
	}
}

func TestThePreviewRefusesTheDatesThatAPostponementRefuses(t *testing.T) {
	s := newShop(t)
	s.newRun("")
	for _, to := range []organizer.Postponement{
		{Starts: "2091-05-01 20:00"},
		{Starts: "1999-05-01 20:00"},
		{Starts: "2091-05-08 20:00", RefundUntil: "2091-05-09 20:00"},
		{Starts: "2091-05-08 20:00", Doors: "2091-05-08 21:00"},
		{Starts: "2091-05-08 20:00", Ends: "2091-05-08 19:00"},
	} {
		to.Event = "d1"
		_, want := organizer.PostponeEvent.Call(s.Context(), s.owner, to)
		_, got := organizer.PreviewPostponement.Call(s.Context(), s.owner, to)
		if want == nil || fmt.Sprint(got) != want.Error() {
			t.Errorf("the preview of %+v: %v, want %v", to, got, want)
		}
	}
}

func TestPreviewsRefuseWhatADraftRefuses(t *testing.T) {
	s := newShop(t)
	run := organizer.EventAction{Event: "run"}
	do(s, organizer.CreateEvent, organizer.EventFile{File: runFile + "starts: 2091-03-14 20:00\n"})
	same := func(change, preview error) {
		t.Helper()
		refusal, isRefused := errors.AsType[*holdfast.Refusal](change)
		if !isRefused || !strings.Contains(fmt.Sprint(preview), refusal.Reason) {
			t.Errorf("the preview: %v, want %v", preview, change)
		}
	}
	postponement := organizer.Postponement{EventAction: run, Starts: "2091-05-08 20:00"}
	_, change := organizer.PostponeEvent.Call(s.Context(), s.owner, postponement)
	_, preview := organizer.PreviewPostponement.Call(s.Context(), s.owner, postponement)
	same(change, preview)
	_, change = organizer.CancelEvent.Call(s.Context(), s.owner, organizer.Cancellation{EventAction: run})
	_, preview = organizer.PreviewCancellation.Call(s.Context(), s.owner, organizer.Cancellation{EventAction: run})
	same(change, preview)
}

// A date on 20 May is postponed by ten days, on different days of its sale.
func TestRelativeTimesMoveWithTheDateUnlessTheyHavePassed(t *testing.T) {
	file := strings.NewReplacer(`"50.00"}`, `"50.00", steps: [{name: Early, price: 40, until: 12d before start}]}`,
		"{name: press,", "{name: press, release: 5d before start,").Replace(runFile) + `starts: 2091-05-20 20:00
phases:
  - {name: Presale, opens: 18d before start, closes: 16d before start}
  - {name: Sale, opens: 14d before start, closes: 2d before start}`
	for today, want := range map[int]string{ // the days of the phases' times, the release, and the early price's end
		1: "[12 14 16 28 25 18]", 3: "[2 14 16 28 25 18]", 5: "[2 4 16 28 25 18]", 7: "[2 4 6 28 25 18]",
		9: "[2 4 6 28 25 8]", 19: "[2 4 6 28 15 8]",
	} {
		s := newShop(t)
		run := organizer.EventAction{Event: "run"}
		do(s, organizer.CreateEvent, organizer.EventFile{File: file})
		do(s, organizer.PublishEvent, run)
		s.cluster.SetWall(time.Date(2091, time.May, today, 12, 0, 0, 0, time.UTC))
		do(s, organizer.PostponeEvent, organizer.Postponement{EventAction: run, Starts: "2091-05-30 20:00"})
		s.edit("run", func(e *eventfile.Event) { e.Title = "Later" })
		var days []int
		for _, at := range new(s.spec("run")).SaleTimes() {
			if at.Time.IsSet() {
				days = append(days, time.UnixMilli(at.Time.UnixMs).UTC().Day())
			}
		}
		s.equal(fmt.Sprint("the times on day ", today), days, want)
		s.equal(fmt.Sprint("on sale on day ", today), s.event("run").Sale == "open", fmt.Sprint(today == 3 || today >= 7))
		s.mustNotChange(s.exported("run"))
	}
}

func TestAPostponementWarnsOfAFixedClose(t *testing.T) {
	s := newShop(t)
	run := organizer.EventAction{Event: "run"}
	do(s, organizer.CreateEvent, organizer.EventFile{File: runFile +
		"starts: 2091-03-14 20:00\nphases: [{name: Sale, opens: 2090-01-01 10:00, closes: 2091-03-14 19:00}]"})
	do(s, organizer.PublishEvent, run)
	warns := func(answer any) bool { return strings.Contains(fmt.Sprint(answer), "the sale ends") }
	s.equal("the checks before", warns(do(s, organizer.CheckEvent, organizer.EventRef{Event: "run"})), "false")
	september := organizer.Postponement{EventAction: run, Starts: "2091-09-14 20:00"}
	s.equal("the review", warns(do(s, organizer.PreviewPostponement, september)), "true")
	do(s, organizer.PostponeEvent, september)
	s.equal("the checks", warns(do(s, organizer.CheckEvent, organizer.EventRef{Event: "run"})), "true")
}

func TestAChangeOfVenueKeepsTheCityUnlessItNamesOne(t *testing.T) {
	s := newShop(t)
	do(s, organizer.CreateEvent, organizer.EventFile{File: runFile + "starts: 2091-03-14 20:00\n"})
	for _, step := range [][2]string{
		{`{"name": "Barn", "city": "Leeds", "address": "1 Farm Road"}`, "Barn|Leeds|1 Farm Road"},
		{`{"name": "Mill"}`, "Mill|Leeds|"},
		{`{"name": "Ship", "city": ""}`, "Ship||"},
	} {
		change := organizer.VenueChange{EventAction: organizer.EventAction{Event: "run"}}
		s.must(json.Unmarshal([]byte(step[0]), &change))
		do(s, organizer.ChangeVenue, change)
		venue := s.spec("run").Details.Venue
		s.equal("the venue after "+step[0], venue.Name+"|"+venue.City+"|"+venue.Address, step[1])
	}
}

func TestNoNewDateLeavesAFileThatCannotBeApplied(t *testing.T) {
	s := newShop(t)
	file := func(presale, sale string) organizer.EventFile {
		return organizer.EventFile{File: runFile +
			"starts: 2091-05-30 20:00\nphases: [{name: Presale, opens: " + presale + "}, {name: Sale, opens: " + sale + "}]"}
	}
	s.refuses(s.owner, stepOf(organizer.CreateEvent, file("25d before start", "2091-05-10 10:00")), holdfast.Invalid, "relative too")
	run := organizer.EventAction{Event: "run"}
	do(s, organizer.CreateEvent, file("2091-05-05 10:00", "20d before start"))
	do(s, organizer.PublishEvent, run)
	s.cluster.SetWall(time.Date(2091, time.May, 12, 12, 0, 0, 0, time.UTC))
	earlier := organizer.Postponement{EventAction: run, Starts: "2091-05-20 20:00"}
	s.refuses(s.owner, stepOf(organizer.PostponeEvent, earlier), holdfast.Invalid, "phases must be in order")
}

func TestARelativeTimeThatHasPassedCanBeChanged(t *testing.T) {
	s := newShop(t)
	file := func(days int) organizer.EventFile {
		distance := fmt.Sprint(days, "d before start")
		return organizer.EventFile{File: strings.NewReplacer(`"50.00"}`, `"50.00", steps: [{name: Early, price: 40, until: `+distance+`}]}`,
			"{name: press,", "{name: press, release: "+distance+",").Replace(runFile) +
			"starts: 2091-05-20 20:00\nphases: [{name: Sale, opens: " + distance + "}]"}
	}
	run := organizer.EventAction{Event: "run"}
	do(s, organizer.CreateEvent, file(15))
	published := do(s, organizer.PublishEvent, run)
	s.cluster.SetWall(time.Date(2091, time.May, 10, 12, 0, 0, 0, time.UTC))
	do(s, organizer.UpdateEvent, organizer.EventUpdate{EventAction: run, EventFile: file(7), Version: published.Version})
	for _, at := range new(s.spec("run")).SaleTimes() {
		if at.Time.IsSet() {
			s.equal(at.Field(), time.UnixMilli(at.Time.UnixMs).UTC().Day(), "13")
		}
	}
}
