package eventform

import (
	"time"

	"github.com/holdfast-db/holdfast/client/eventfile"
	"github.com/holdfast-db/holdfast/internal/document/locale"
)

// This file has the templates that give a new event more than a seating plan.

var newTemplate = field{key: templateKey, label: "Event type", kind: tiles, width: 12, get: always(theatreTemplate),
	options: func(f *Form) []Option {
		return append(f.templates(),
			Option{Value: festivalTemplate, Text: f.l.Text("Festival"), Note: f.l.Text("Three days, a pass and camping")},
			Option{Value: tourTemplate, Text: f.l.Text("Tour"), Note: f.l.Text("Three dates, one waiting room")})
	}}

const (
	festivalTemplate = "festival"
	tourTemplate     = "tour"
)

const templateDays = 3

// setUpNewEvent fills a new event from its template, and from the saved venue that was picked.
func setUpNewEvent(f *Form, file object) {
	fillFromTemplate(f, file)
	pickVenues(f, file)
	if file["queue"] == nil { // the puzzle also guards the waitlist, free tickets, and a waiting room that is added later
		file["queue"] = object{"enabled": false, "challenge": "work", "work_bits": usualWorkBits}
	}
}

// usualWorkBits makes a puzzle that a phone solves in about a second.
const usualWorkBits = 18

func fillFromTemplate(f *Form, file object) {
	if file.text("starts") != "" && file.text(timeZone.key) == "" && f.typed[savedVenue.key] == "" {
		f.fail(timeZone.key, f.l.Text("fill this in"))
		file.set(f.path(timeZone), timeZone.standIn)
	}
	kind := f.typed[templateKey]
	if kind != festivalTemplate && kind != tourTemplate {
		setSeatingPlan(f, file)
		return
	}
	starts, err := time.Parse(localTimeLayout, file.text("starts"))
	if err != nil {
		f.fail("starts", f.l.Text("fill this in"))
		setSeatingPlan(f, file)
		return
	}
	event := festival(f.l, starts)
	if kind == tourTemplate {
		event = tour(f.l, starts, f.size("rows"), f.size("seats"), f.size("balcony"))
	}
	delete(file, "starts")
	parts, err := objectOf(event)
	if err != nil {
		f.Fail("", err.Error())
	}
	for key, part := range parts {
		file[key] = part
	}
}

const localTimeLayout = "2006-01-02 15:04"

func localTime(t time.Time) eventfile.Time { return eventfile.Time(t.Format(localTimeLayout)) }

func festival(l *locale.Locale, starts time.Time) eventfile.Event {
	const capacity = 1000
	var event eventfile.Event
	var all []string
	event.Tiers = []eventfile.Tier{{Name: l.Text("Festival pass"), Price: "120", Description: l.Text("All three days"),
		Days: []string{eventfile.AllDays}}}
	for i := range templateDays {
		day := starts.AddDate(0, 0, i)
		name := l.Text(day.Weekday().String())
		ends := time.Date(day.Year(), day.Month(), day.Day()+1, min(day.Hour(), 4), 0, 0, 0, time.UTC)
		event.Days = append(event.Days, eventfile.Day{Name: name, Starts: localTime(day), Ends: localTime(ends), Capacity: capacity})
		event.Tiers = append(event.Tiers, eventfile.Tier{Name: l.Text("{day} ticket", "day", name), Price: "50", Days: []string{name}})
		all = append(all, name)
	}
	camping := l.Text("Camping")
	event.AddOns = []eventfile.AddOn{{Name: camping, Price: "25", Stock: capacity / 2, Days: all}}
	event.Entrances = []eventfile.Entrance{{Name: l.Text("Main gate")}, {Name: l.Text("Camp site"), Admits: []string{camping}}}
	return event
}

// tour has a date in each of three weeks. Its waiting room has no times yet.
func tour(l *locale.Locale, starts time.Time, rows, seats, balcony int) eventfile.Event {
	event := theatre(l, rows, seats, balcony)
	event.Queue = &eventfile.Queue{Ceiling: 500, Challenge: "work", WorkBits: usualWorkBits}
	event.Rules.SeatsPerBuyer = 6
	for week := range templateDays {
		event.Dates = append(event.Dates, eventfile.Date{Starts: localTime(starts.AddDate(0, 0, 7*week))})
	}
	return event
}
