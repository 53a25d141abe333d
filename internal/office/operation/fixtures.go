package operation

// This file adds and changes the dates of a show by a fixture list.

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-db/holdfast/client/eventfile"
	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/fsm/view"
	"github.com/holdfast-db/holdfast/internal/input/fixturelist"
	"github.com/holdfast-db/holdfast/internal/input/spreadsheet"
	"github.com/holdfast-db/holdfast/internal/input/timezone"
	"github.com/holdfast-db/holdfast/internal/office/eventplan"
	"github.com/holdfast-db/holdfast/internal/protocol/apierror"
	"github.com/holdfast-db/holdfast/internal/web/budget"
)

func init() { handle(organizer.ImportDates, importDates) }

func importDates(c *Call, in *organizer.FixtureList) (out organizer.Plan, _ error) {
	if err := c.takeTurn(budget.File, spreadsheet.MemoryBytes(in.Data)+showBytes(c.Event)); err != nil {
		return out, err
	}
	existing, err := c.DataClient.Dates(c, c.Event)
	if err != nil {
		return out, err
	}
	file, version, err := eventplan.Export(c, c.Client, c.Event)
	if err != nil {
		return out, err
	}
	isSingle := len(file.Dates) == 0
	if isSingle && len(existing) > 1 {
		return out, apierror.Invalid("event", "%s has a file of its own: name a date that the show's file lists", c.Event.Name)
	}
	if isSingle {
		file = eventfile.FileOf(eventplan.ShowOfOne(&file.Spec))
	}
	described := file.Describe()
	described.Dates = slices.DeleteFunc(described.Dates, func(d eventfile.Date) bool { return d.Starts == "" })
	list, err := readFixtureList(in, &described, fixturelist.Options{Now: c.now(), Past: PastDays(existing)})
	if err != nil {
		return out, err
	}
	notes := slices.Concat(list.Notes, mergeFixtures(&described, &list))
	if isSingle {
		described.Dates[0].Name = c.Event.Name
	}
	if file, err = described.Build(); err != nil {
		return out, err
	}
	var taken []string
	for _, e := range existing {
		taken = append(taken, e.Name)
	}
	file.NameNewDates(taken)
	file.SkipDefaults = eventfile.AllDefaults()
	p, err := c.planFile(file)
	if err != nil {
		return out, err
	}
	p.warnings = append(p.warnings, notes...)
	if out, err = p.show(); err != nil || in.Preview {
		return out, err
	}
	if err := p.check(version, in.Confirm); err != nil {
		return out, err
	}
	return out, c.apply(&p, in.Confirm)
}

// PastDays returns the local days of the dates that are over or cancelled.
func PastDays(dates []view.Event) (days []string) {
	for i := range dates {
		if s := &dates[i].Spec; dates[i].IsPast() && !s.IsSeason() {
			days = append(days, timezone.In(s.Details.Starts.UnixMs, s.TimeZone.Name).Format(time.DateOnly))
		}
	}
	return days
}

func readFixtureList(in *organizer.FixtureList, show *eventfile.Event, options fixturelist.Options) (list fixturelist.List, _ error) {
	order, isKnown := fixturelist.Orders[in.DateOrder]
	if !isKnown {
		return list, apierror.Invalid("date_order", "give day-first or month-first; nothing was changed")
	}
	options.Order = order
	options.Team = in.Team
	options.Zone = show.Venue.TimeZone
	for _, class := range show.PriceClasses {
		options.Classes = append(options.Classes, class.Name)
	}
	text, err := fixturelist.Text(in.Data, in.Encoding, options.Zone)
	if err == nil {
		list, err = fixturelist.Read(text, options)
	}
	if err != nil {
		return list, apierror.Invalid("data", "%s; nothing was changed", inOneLine(err))
	}
	return list, nil
}

// inOneLine returns the messages of an error that may have joined several.
func inOneLine(err error) string {
	joined, ok := err.(interface{ Unwrap() []error })
	if !ok {
		return err.Error()
	}
	var messages []string
	for _, part := range joined.Unwrap() {
		messages = append(messages, part.Error())
	}
	return strings.Join(messages, "; ")
}

// mergeFixtures adds and changes a show's dates, and adds the price classes that it lacks. It returns a sentence for each of those.
func mergeFixtures(show *eventfile.Event, list *fixturelist.List) (notes []string) {
	timesOf := func(d *eventfile.Date) fixturelist.Times {
		return fixturelist.Times{Starts: string(d.Starts), Doors: string(d.Doors), Ends: string(d.Ends)}
	}
	zoneOf := func(d *eventfile.Date) string { return cmp.Or(d.Venue.TimeZone, show.Venue.TimeZone) }
	dates := make([]fixturelist.Fixture, len(show.Dates))
	for i := range show.Dates {
		d := &show.Dates[i]
		dates[i] = timesOf(d).Fixture(zoneOf(d))
		dates[i].Title = d.Title
		dates[i].Class = d.PriceClass
	}
	for _, change := range list.Merge(dates) {
		if change.Of < 0 {
			change.Of = len(show.Dates)
			show.Dates = append(show.Dates, eventfile.Date{})
		}
		d := &show.Dates[change.Of]
		times := timesOf(d).MovedTo(change.Fixture, zoneOf(d))
		d.Starts = eventfile.Time(times.Starts)
		d.Doors = eventfile.Time(times.Doors)
		d.Ends = eventfile.Time(times.Ends)
		d.Title = change.Title
		d.PriceClass = change.Class
		isListed := slices.ContainsFunc(show.PriceClasses, func(class eventfile.PriceClass) bool { return class.Name == d.PriceClass })
		if d.PriceClass != "" && !isListed {
			show.PriceClasses = append(show.PriceClasses, eventfile.PriceClass{Name: d.PriceClass})
			notes = append(notes, "the new price class "+d.PriceClass+" has the show's prices until you set its own")
		}
	}
	return notes
}
