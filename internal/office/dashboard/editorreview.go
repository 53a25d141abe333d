package dashboard

// This file lists what a change of an event would do, in the words of the editor's forms.

import (
	"cmp"
	"regexp"
	"slices"
	"strings"

	"github.com/holdfast-db/holdfast/client/eventfile"
	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/internal/document/eventinfo"
	"github.com/holdfast-db/holdfast/internal/office/eventform"
)

// listedChangesMax limits the table of changes. Dates that come or go are listed in addition.
const listedChangesMax = 40

// describe fills in the dates, the table and the warnings of a review. promos are as in eventform.Wording.
func (r *review) describe(req *request, file eventfile.File, plan *organizer.Plan, promos map[string]string) {
	file.Dates = slices.Clone(file.Dates)
	for i := range min(len(file.Dates), len(plan.Dates)) { // an uploaded file need not name its dates
		file.Dates[i].Name = plan.Dates[i].Name
	}
	events := file.Events()
	words := req.wording(&file, events)
	words.Promos = promos
	for _, date := range plan.Dates {
		if date.Action == "none" {
			continue
		}
		if at := slices.IndexFunc(events, func(e eventspec.Spec) bool { return e.Name == date.Name }); at >= 0 {
			date.Label = req.labelAmongDates(events[at])
		} else {
			date.Label = req.labelOfDate(date.Name)
		}
		r.Dates = append(r.Dates, date)
	}

	held, resized := req.changedHolds(events)
	var settings, dates []organizer.Difference
	for _, c := range plan.Changes {
		seats := seatsOfAllocation.FindStringSubmatch(c.Field)
		switch {
		case wholeDate.MatchString(c.Field):
			dates = append(dates, c)
		case seats == nil || !resized[cmp.Or(seats[1], seats[2])]:
			settings = append(settings, c)
		}
	}
	rows := words.Changes(settings)
	r.More = max(0, len(rows)-listedChangesMax)
	r.Changes = slices.Concat(req.changedCapacities(&file, events), held, rows[:len(rows)-r.More], words.Changes(dates))
}

var (
	wholeDate = regexp.MustCompile(`^(dates|seasons)\[[^\]]*\]$`)
	// seatsOfAllocation matches the paths that say which seats an allocation has, on one date or on all.
	seatsOfAllocation = regexp.MustCompile(
		`^(?:dates\[[^\]]*\]\.allocations\[(.*?)\]\.|(?:plans\[.*\]\.)?allocations\[(.*)\]\.seats)`)
)

// changedCapacities returns a row for the event, or for each group of a show's dates, whose capacity a file changes.
func (req *request) changedCapacities(file *eventfile.File, events []eventspec.Spec) (rows []organizer.Difference) {
	if new(file.Spec.DayLimits()).Any() { // its ticket types overlap, and the days have rows of their own
		return nil
	}
	l := req.Locale()
	for _, next := range events {
		date := req.DateNamed(next.Name)
		if date == nil || next.IsSeason() || date.Event.Spec.Capacity() == next.Capacity() {
			continue
		}
		row := organizer.Difference{Field: l.Text("Capacity"), Before: l.Count(int64(date.Event.Spec.Capacity())),
			After: l.Count(int64(next.Capacity()))}
		if len(file.Plans) > 0 {
			row.Field = l.Text("Capacity at {venue}", "venue", next.Details.Venue.Name)
		}
		if !slices.Contains(rows, row) {
			rows = append(rows, row)
		}
	}
	return rows
}

// changedHolds returns a row for each allocation whose number of tickets changes, once for the dates on which it changes alike.
// resized has the names of those allocations, and that of public sale if there are any.
func (req *request) changedHolds(events []eventspec.Spec) (rows []organizer.Difference, resized map[string]bool) {
	l := req.Locale()
	resized = map[string]bool{}
	for _, next := range events {
		date := req.DateNamed(next.Name)
		if date == nil || next.IsSeason() {
			continue
		}
		stored := date.Event.Spec.WithoutRemoved().Allocations
		for i, a := range next.Allocations {
			var before uint32
			isSame := func(old eventspec.Allocation) bool { return old.ID == a.ID || a.ID == "" && old.Name == a.Name }
			if at := slices.IndexFunc(stored, isSame); at >= 0 {
				before = stored[at].Size()
			}
			if before == a.Size() || i+1 == int(next.Accessible.Allocation) {
				continue
			}
			resized[a.Name] = true
			resized[eventspec.PublicName] = true
			row := organizer.Difference{Field: eventform.Label("allocations["+a.Name+"]", l),
				Before: l.Plural(int64(before), "ticket", "tickets"), After: l.Plural(int64(a.Size()), "ticket", "tickets")}
			if !slices.Contains(rows, row) {
				rows = append(rows, row)
			}
		}
	}
	return rows, resized
}

// wording returns the names for a table of a file's changes. events are those of the file. A date is called by its start before
// the change.
func (req *request) wording(file *eventfile.File, events []eventspec.Spec) eventform.Wording {
	l := req.Locale()
	w := eventform.Wording{Locale: l, TimeZone: file.Spec.TimeZone.Name, Dates: map[string]string{}, Zones: map[string]string{},
		NewDates: map[string]string{}, Account: req.accountByID}
	for i, date := range file.Dates {
		if req.DateNamed(date.Name) == nil {
			w.NewDates[date.Name] = eventform.DescribeNewDate(&date, &events[i], l)
		}
		w.Zones[date.Name] = date.TimeZone
		w.Dates[date.Name] = eventinfo.Start(date.Starts, cmp.Or(date.TimeZone, w.TimeZone), l)
	}
	for _, date := range req.Dates {
		if spec := &date.Event.Spec; spec.IsSeason() {
			w.Dates[spec.Name] = spec.Title
		} else if spec.Details.Starts.IsSet() {
			w.Dates[spec.Name] = eventinfo.Start(spec.Details.Starts, spec.TimeZone.Name, l)
		}
	}
	for _, date := range file.Dates {
		if date.IsSeason() {
			w.Dates[date.Name] = cmp.Or(date.Title, date.Name)
		} else if date.Title != "" {
			w.Dates[date.Name] = date.Title + " · " + w.Dates[date.Name]
		}
	}
	return w
}

// labelOfDate returns what pages call one of req.Dates, with its venue only on a tour. It returns any other name as it is.
func (req *request) labelOfDate(name string) string {
	date := req.DateNamed(name)
	if date == nil {
		return name
	}
	return cmp.Or(req.labelAmongDates(date.Event.Spec), date.Event.Spec.Title, name)
}

func (req *request) labelAmongDates(spec eventspec.Spec) string {
	isTour := slices.ContainsFunc(req.Dates, func(other *request) bool { return other.Event.Spec.Details.Venue != spec.Details.Venue })
	if !isTour {
		spec.Details.Venue = eventspec.Venue{}
	}
	return eventinfo.DateLabel(&spec, req.Locale())
}

// withDateLabels replaces the URL slugs of req.Dates in a text by their labels. A slug that is a plain word stays unless a colon
// follows, because it may be a word of the sentence.
func (req *request) withDateLabels(text string) string {
	words := strings.Split(text, " ")
	for i, word := range words {
		name := strings.TrimSuffix(word, ":")
		if strings.ContainsAny(word, "-:0123456789") && req.DateNamed(name) != nil {
			words[i] = "“" + req.labelOfDate(name) + "”" + word[len(name):]
		}
	}
	return strings.Join(words, " ")
}
