package eventform

// This file has the table of a show's dates. A single event is its only row, and becomes a show when it gets a second.

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/internal/input/fixturelist"
)

// Dates is the step for the table of dates, and for a fixture list that fills it.
var Dates = &Step{Path: "dates", Title: "Dates", prepare: listOwnDate, edit: editDates, groups: []group{
	{
		title:    "Dates",
		list:     "dates",
		add:      "Add a date",
		sortBy:   "day",
		layout:   DateTable,
		describe: (*Form).describeDate,
		shown:    (*Form).CanHaveDates,
		intro:    "Each date has its own seats. Leave a time blank while it is to be announced.",
		fields: []field{
			{key: "day", label: "Day", kind: day, get: func(f *Form, date object) string { return f.fixtureOf(date).Day }},
			{key: "time", label: "Time", kind: clock, get: func(f *Form, date object) string { return f.fixtureOf(date).Clock }},
			{key: "doors", label: "Doors", kind: clock, get: func(f *Form, date object) string { return f.fixtureOf(date).Doors }},
			{key: "title", label: "Title"},
			{key: classKey, label: "Price class", kind: choice, options: classOptions},
			{key: "on_sale", label: "Own on-sale", kind: dateTime},
		},
		columns: venueColumn,
	},
	fixtureList,
}}

const classKey = "price_class"

// timeKeys are the times that belong to a date, or to an event that has no dates.
var timeKeys = []string{"starts", "doors", "ends"}

// priceKeys are the lists of a date's own prices.
var priceKeys = []string{"prices", "type_prices", "early_prices", "add_on_prices"}

// CanHaveDates reports whether the event is a show, or can become one.
func (f *Form) CanHaveDates() bool {
	return f.show != nil || !f.OneOfSeveralFiles && f.stored.get("days") == nil && f.stored.get("vouchers") == nil
}

func isShow(f *Form) bool { return f.show != nil }

func isSingle(f *Form, _ object) bool { return !isShow(f) }

// venueColumn gives a tour the choice of each date's venue.
func venueColumn(f *Form) []field {
	isTour := slices.ContainsFunc(f.stored.list("dates"), func(date object) bool { return date.get("venue") != nil })
	if !isTour && len(f.savedVenueOptions()) < 2 {
		return nil
	}
	return []field{venueOfDate}
}

// classOptions offers the show's price classes, and the new ones that a fixture list has brought.
func classOptions(f *Form) []Option {
	names := f.stored.names("price_classes")
	for _, id := range f.rows["dates"] {
		name := f.typed[rowName("dates", id)+"."+classKey]
		if name != "" && !slices.Contains(names, name) && len(names) <= eventspec.PriceClassesMax {
			names = append(names, name)
		}
	}
	return optionsOf(f.l.Text("None"), names, strings.Clone)
}

// listOwnDate makes the times of a single event a date with the event's name.
func listOwnDate(file object) {
	if file["dates"] != nil || file["days"] != nil {
		return
	}
	own := object{}
	for _, key := range timeKeys {
		own.set([]string{key}, file[key])
		delete(file, key)
	}
	if len(own) > 0 {
		own["name"] = file["name"]
		file["dates"] = []any{own}
	}
}

func timesOf(date object) fixturelist.Times {
	return fixturelist.Times{Starts: date.text("starts"), Doors: date.text("doors"), Ends: date.text("ends")}
}

// fixtureOf returns the day and the times of a stored date.
func (f *Form) fixtureOf(date object) fixturelist.Fixture {
	return timesOf(date).Fixture(zoneOf(date, f.stored))
}

// typedFixture returns what a row of the table says.
func (f *Form) typedFixture(row string) fixturelist.Fixture {
	return fixturelist.Fixture{Day: f.typed[row+".day"], Clock: f.typed[row+".time"], Doors: f.typed[row+".doors"],
		Title: f.typed[row+".title"], Class: f.typed[row+"."+classKey]}
}

func editDates(f *Form, file object) {
	for i, date := range file.list("dates") {
		if path := fmt.Sprintf("dates[%d]", i); f.written[path] != "" {
			f.writeTimes(date, path)
		}
	}
	addPriceClasses(f, file)
	pickVenues(f, file)
	switch dates := file.list("dates"); {
	case !isShow(f) && len(dates) > 0:
		f.keepEventName(file)
	case isShow(f) && len(dates) == 0 && len(f.skipped) == 0:
		f.fail("", f.l.Text("keep at least one date, or delete the draft on the Publish page"))
	}
}

// writeTimes gives a date the day and the times of its row. path is the date's in the written file.
func (f *Form) writeTimes(date object, path string) {
	row := f.written[path]
	typed := f.typedFixture(row)
	f.written[path+".starts"] = row + ".day"
	if _, err := time.Parse(time.DateOnly, typed.Day); err == nil && typed.Clock != "" {
		f.written[path+".starts"] = row + ".time"
	}
	f.written[path+".ends"] = row + ".day"
	f.written[path+".doors"] = row + ".doors"
	if typed.Day == "" && (typed.Clock != "" || typed.Doors != f.saved[row+".doors"] && typed.Doors != "") {
		f.fail(row+".day", f.l.Text("fill this in"))
		typed.Clock = ""
	}
	if f.skipped[row+".doors"] {
		typed.Doors = ""
	}
	times := timesOf(date).MovedTo(typed, zoneOf(date, f.stored))
	date.set([]string{"starts"}, text.parse(times.Starts))
	date.set([]string{"doors"}, text.parse(times.Doors))
	date.set([]string{"ends"}, text.parse(times.Ends))
}

// addPriceClasses adds the classes that dates name and the show lacks.
func addPriceClasses(f *Form, file object) {
	classes, _ := file["price_classes"].([]any)
	var added []string
	for i, date := range file.list("dates") {
		name := date.text(classKey)
		if name == "" || slices.Contains(file.names("price_classes"), name) {
			continue
		}
		input := f.written[fmt.Sprintf("dates[%d].%s", i, classKey)]
		if len(classes) == eventspec.PriceClassesMax {
			f.fail(input, f.l.Text("a show can have {count} price classes: choose one of those", "count", strconv.Itoa(eventspec.PriceClassesMax)))
			delete(date, classKey)
			continue
		}
		f.written[fmt.Sprintf("price_classes[%d]", len(classes))] = input
		classes = append(classes, object{"name": name})
		file["price_classes"] = classes
		added = append(added, f.l.Text("“{name}”", "name", name))
	}
	if len(added) > 0 {
		f.note(f.l.Text("new price classes have the show's prices until you set theirs under Prices: {names}",
			"names", strings.Join(added, ", ")))
	}
}

// keepEventName gives the name of a single event to one of its dates. If it has only one, and that has nothing but times, it
// stays a single event.
func (f *Form) keepEventName(file object) {
	dates := file.list("dates")
	if !slices.Contains(file.names("dates"), file.text("name")) {
		dates[0]["name"] = file["name"]
	}
	for key := range dates[0] {
		if len(dates) > 1 || key != "name" && !slices.Contains(timeKeys, key) {
			return
		}
	}
	for _, key := range timeKeys {
		file.set([]string{key}, dates[0][key])
		f.written[key] = f.written["dates[0]."+key]
	}
	delete(file, "dates")
}

// describeDate completes a row of the table.
func (f *Form) describeDate(out *Row, r row) {
	typed := f.typedFixture(r.name)
	if day, err := time.Parse(time.DateOnly, typed.Day); err == nil {
		out.Title = strings.TrimSpace(f.l.Translate(day.Format("Mon 2 Jan 2006")) + " " + typed.Clock)
	}
	out.order = cmp.Or(typed.Day, "last") + typed.Clock
	out.Name = r.entry.text("name")
	var own []string
	if venue := (eventspec.Venue{Name: r.entry.text("venue.name"), City: r.entry.text("venue.city")}).ShortName(); venue != "" {
		own = append(own, venue)
	}
	if slices.ContainsFunc(priceKeys, func(key string) bool { return r.entry[key] != nil }) {
		own = append(own, f.l.Text("Own prices"))
	}
	out.Note = strings.Join(own, " · ")
}
