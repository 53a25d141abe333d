package eventfile

// This file reads and writes the dates of a show. The rest of the file describes what they share, and each date becomes
// an event of its own.

import (
	"cmp"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/input/timezone"
)

// Date is one date of a show.
type Date struct {
	// When this date starts.
	Starts Time `yaml:"starts,omitempty" jsonschema:"required" example:"2027-03-12 19:30"`
	// When its doors open.
	Doors Time `yaml:"doors,omitempty" example:"2027-03-12 18:45"`
	// When it ends.
	Ends Time `yaml:"ends,omitempty" example:"2027-03-12 22:15"`
	// Identifies this date in addresses and commands. Without it, a date that exists is recognized by its start, and a new
	// one is named after the show and its start. So write it to change the start.
	Name string `yaml:"name,omitempty" example:"hamlet-premiere"`
	// Another place than the show's, with the same seats and time zone.
	Venue DateVenue `yaml:"venue,omitempty"`
	// Other prices than the show's, by the names of its tiers. Price types that cost the same as the first follow them.
	Prices map[string]Price `yaml:"prices,omitempty" example:"{Stalls: '59.00'}"`
	// List of further seats that are not on public sale on this date.
	Allocations []DateAllocation `yaml:"allocations,omitempty"`
}

// DateVenue is where one date takes place.
type DateVenue struct {
	// Name of the venue.
	Name string `yaml:"name,omitempty" example:"Open-air stage"`
	// Address in one line.
	Address string `yaml:"address,omitempty" example:"Am Park 2, 10115 Berlin"`
}

// DateAllocation adds seats to an allocation on one date.
type DateAllocation struct {
	// Name of one of the show's allocations.
	Name string `yaml:"name,omitempty" jsonschema:"required" example:"sponsor"`
	// List of the seats, written as in the show's allocations.
	Seats []AllocationSeats `yaml:"seats,omitempty"`
}

// DateSpec is what one date of a valid file does not share with the others.
type DateSpec struct {
	Name                string // empty if the file gives none
	Doors, Starts, Ends eventspec.LocalTime
	Venue               eventspec.Venue        // zero: the show's
	PricesMinor         map[string]int64       // by the names of tiers
	Allocations         []eventspec.Allocation // further seats, by the names of the show's allocations
}

// Events returns the events that the file describes: one for each date, or else Spec alone. They share memory with Spec.
func (f *File) Events() []eventspec.Spec {
	if len(f.Dates) == 0 {
		return []eventspec.Spec{f.Spec}
	}
	var all []eventspec.Spec
	for _, d := range f.Dates {
		s := withPrices(withSeats(f.Spec, d.Allocations), d.PricesMinor)
		s.Name = cmp.Or(d.Name, f.freeName(d.Starts, nil))
		s.Details.Show = f.Spec.ShowName()
		s.Details.Doors = d.Doors
		s.Details.Starts = d.Starts
		s.Details.Ends = d.Ends
		s.Details.Venue = cmp.Or(d.Venue, s.Details.Venue)
		all = append(all, s)
	}
	return all
}

// NameNewDates gives each date without a name one that is not among the taken ones. It is then a new date, even if one
// that was cancelled has the same start.
func (f *File) NameNewDates(taken []string) {
	for i, d := range f.Dates {
		f.Dates[i].Name = cmp.Or(d.Name, f.freeName(d.Starts, taken))
	}
}

// freeName returns a name such as hamlet-2027-03-12-1930. It gets a number if it is taken, or belongs to a date of the
// file that starts at another time by now.
func (f *File) freeName(starts eventspec.LocalTime, taken []string) string {
	show := cmp.Or(asName(f.Spec.ShowName()), f.Spec.Name)
	at := timezone.In(starts.UnixMs, f.Spec.TimeZone.Name).Format("-2006-01-02-1504")
	for n, suffix := 2, at; ; n++ {
		name := show[:min(len(show), holdfast.NameBytesMax-len(suffix))] + suffix
		hasMoved := func(d DateSpec) bool { return d.Name == name && d.Starts.UnixMs != starts.UnixMs }
		if !slices.Contains(taken, name) && !slices.ContainsFunc(f.Dates, hasMoved) {
			return name
		}
		suffix = fmt.Sprint(at, "-", n)
	}
}

// asName returns the name of a show if an event could have it too, and otherwise "".
func asName(show string) string {
	if len(show) > holdfast.NameBytesMax || strings.Trim(show, "abcdefghijklmnopqrstuvwxyz0123456789-") != "" {
		return ""
	}
	return show
}

// withPrices returns a spec in which some tiers have other prices.
func withPrices(s eventspec.Spec, pricesMinor map[string]int64) eventspec.Spec {
	if len(pricesMinor) == 0 {
		return s
	}
	s.Tiers = slices.Clone(s.Tiers)
	s.Prices.Types = slices.Clone(s.Prices.Types)
	for k := range s.Prices.Types {
		s.Prices.Types[k].TierMinor = slices.Clone(s.Prices.Types[k].TierMinor)
	}
	for i, tier := range s.Tiers {
		price, differs := pricesMinor[tier.Name]
		if !differs {
			continue
		}
		s.Tiers[i].PriceMinor = price
		for _, t := range s.Prices.Types {
			if i < len(t.TierMinor) && t.TierMinor[i] == tier.PriceMinor {
				t.TierMinor[i] = price
			}
		}
	}
	return s
}

// splitPrices returns the prices that most dates have for each tier, and those of each date that differ from them. Of
// prices that are equally common, that of the earlier date counts.
func splitPrices(specs []eventspec.Spec) (usual map[string]int64, own []map[string]int64) {
	type tierPrice struct {
		tier  string
		minor int64
	}
	dates := map[tierPrice]int{}
	usual = map[string]int64{}
	for _, s := range slices.Backward(specs) {
		for _, t := range s.Tiers {
			dates[tierPrice{t.Name, t.PriceMinor}]++
			if dates[tierPrice{t.Name, t.PriceMinor}] >= dates[tierPrice{t.Name, usual[t.Name]}] {
				usual[t.Name] = t.PriceMinor
			}
		}
	}
	own = make([]map[string]int64, len(specs))
	for i, s := range specs {
		for _, t := range s.Tiers {
			if t.PriceMinor == usual[t.Name] {
				continue
			}
			if own[i] == nil {
				own[i] = map[string]int64{}
			}
			own[i][t.Name] = t.PriceMinor
		}
	}
	return usual, own
}

// withSeats returns a spec whose allocations have further seats.
func withSeats(s eventspec.Spec, further []eventspec.Allocation) eventspec.Spec {
	if len(further) == 0 {
		return s
	}
	layout := s.FreshLayout()
	only := s
	only.Allocations = make([]eventspec.Allocation, len(s.Allocations))
	for _, a := range further {
		if i := slices.IndexFunc(s.Allocations, func(b eventspec.Allocation) bool { return b.Name == a.Name }); i >= 0 {
			only.Allocations[i].Spans = append(only.Allocations[i].Spans, a.Spans...)
		}
	}
	of := layout.Allocations(&s)
	for seat, a := range layout.Allocations(&only) {
		of[seat] = cmp.Or(a, of[seat])
	}
	return layout.WithAllocations(of)
}

// readDates reads the dates into f.dates. What they share gets the times of the first, so that it is an event itself.
func (f *reader) readDates(in *Event) {
	if len(in.Dates) > eventspec.DatesMax {
		f.addError("dates", "%d dates, at most %d", len(in.Dates), eventspec.DatesMax)
		return
	}
	for key, at := range map[string]Time{"doors": in.Doors, "starts": in.Starts, "ends": in.Ends} {
		if at != "" && len(in.Dates) > 0 {
			f.addError(key, "a show with dates has its times in each of them")
		}
	}
	for i, d := range in.Dates {
		field := fmt.Sprintf("dates[%d]", i)
		out := DateSpec{Name: d.Name, Venue: eventspec.Venue(d.Venue), Doors: f.time(d.Doors, field+".doors"),
			Starts: f.time(d.Starts, field+".starts"), Ends: f.time(d.Ends, field+".ends")}
		for _, tier := range slices.Sorted(maps.Keys(d.Prices)) {
			if out.PricesMinor == nil {
				out.PricesMinor = map[string]int64{}
			}
			f.tierNamed(tier, field+".prices."+tier)
			out.PricesMinor[tier] = f.price(d.Prices[tier], field+".prices."+tier)
		}
		spans := 0
		for j, a := range d.Allocations {
			field := fmt.Sprintf("%s.allocations[%d]", field, j)
			f.allocationNamed(a.Name, field+".name")
			further := eventspec.Allocation{Name: a.Name}
			for k := 0; k < len(a.Seats) && spans <= eventspec.SpansMax; k++ {
				found := f.readSpans(&a.Seats[k], fmt.Sprintf("%s.seats[%d]", field, k))
				further.Spans = append(further.Spans, found...)
				spans = spans + len(found)
			}
			out.Allocations = append(out.Allocations, further)
		}
		if spans > eventspec.SpansMax {
			f.addError(field+".allocations", "more than %d ranges of seats in all", eventspec.SpansMax)
		}
		f.dates = append(f.dates, out)
	}
}

// checkDates validates each date as an event. What they share must be valid.
func (f *reader) checkDates() {
	if len(f.dates) == 0 {
		return
	}
	if units := f.spec.Units() * len(f.dates); units > 4*holdfast.UnitsPerEventMax {
		f.addError("dates", "%d seats on all dates together, at most %d", units, 4*holdfast.UnitsPerEventMax)
		return
	}
	names := map[string]bool{}
	for i, s := range (&File{Spec: f.spec, Dates: f.dates}).Events() {
		field := fmt.Sprintf("dates[%d]", i)
		if invalid, ok := s.ValidateNew().(*holdfast.Error); ok {
			f.addError(field+"."+invalid.Field, "%s", invalid.Message)
		} else if names[s.Name] && f.dates[i].Name == "" {
			f.addError(field+".starts", "another date starts at the same time")
		} else if names[s.Name] {
			f.addError(field+".name", "another date has the name %q", s.Name)
		}
		names[s.Name] = true
	}
	f.spec.Details.Doors = f.dates[0].Doors
	f.spec.Details.Starts = f.dates[0].Starts
	f.spec.Details.Ends = f.dates[0].Ends
}

// Describe is like the function Describe, and includes the dates.
func (f *File) Describe() Event {
	out := Describe(&f.Spec)
	out.SkipDefaults = f.SkipDefaults
	shared := f.Spec.WithoutRemoved()
	for _, d := range f.Dates {
		out.Doors = ""
		out.Starts = ""
		out.Ends = ""
		date := Date{Name: d.Name, Venue: DateVenue(d.Venue), Doors: formatTime(d.Doors), Starts: formatTime(d.Starts),
			Ends: formatTime(d.Ends)}
		for tier, minor := range d.PricesMinor {
			if date.Prices == nil {
				date.Prices = map[string]Price{}
			}
			date.Prices[tier] = formatMinor(minor, shared.Currency)
		}
		for _, a := range d.Allocations {
			date.Allocations = append(date.Allocations, DateAllocation{
				Name:  a.Name,
				Seats: formatSpans(&shared, a.Spans),
			})
		}
		out.Dates = append(out.Dates, date)
	}
	return out
}

// ShowOf returns the file that describes these dates of one show, at least one. ok is false if they differ in more than
// a file can say of each date.
func ShowOf(dates []eventspec.Spec) (f File, ok bool) {
	written := make([]eventspec.Spec, len(dates))
	venues := map[eventspec.Venue]int{}
	for i := range dates {
		written[i] = dates[i].WithoutRemoved()
		venues[dates[i].Details.Venue]++
	}
	shared, further := splitAllocations(written)
	usualPrices, ownPrices := splitPrices(written)
	shared = withPrices(shared, usualPrices)
	for i, s := range written {
		if d := &s.Details; venues[d.Venue] > venues[shared.Details.Venue] {
			shared.Details.Venue = d.Venue
		}
		f.Dates = append(f.Dates, DateSpec{Name: s.Name, Doors: s.Details.Doors, Starts: s.Details.Starts,
			Ends: s.Details.Ends, Venue: s.Details.Venue, PricesMinor: ownPrices[i], Allocations: further[i]})
	}
	for i := range f.Dates {
		if f.Dates[i].Venue == shared.Details.Venue {
			f.Dates[i].Venue = eventspec.Venue{}
		}
	}
	if show := asName(shared.ShowName()); show != "" {
		shared.Name = show
		shared.Details.Show = ""
	}
	f.Spec = shared
	for i, s := range f.Events() {
		// A date that was on sale during an edit may list its parts in another order than one that was added later.
		want := Describe(&dates[i])
		if !s.Details.Starts.IsSet() ||
			!reflect.DeepEqual(Describe(&s), want) && !reflect.DeepEqual(Describe(new(s.MergedInto(&dates[i]))), want) {
			return File{}, false
		}
	}
	return f, true
}

// splitAllocations returns the first spec with only the allocated seats that all specs have, and the others of each.
func splitAllocations(specs []eventspec.Spec) (shared eventspec.Spec, further [][]eventspec.Allocation) {
	further = make([][]eventspec.Allocation, len(specs))
	first := &specs[0]
	differs := func(s eventspec.Spec) bool { return !eventspec.Equal(s.Allocations, first.Allocations) }
	otherHall := func(s eventspec.Spec) bool {
		return !eventspec.Equal(s.Sections, first.Sections) || len(s.Allocations) != len(first.Allocations)
	}
	if !slices.ContainsFunc(specs, differs) || slices.ContainsFunc(specs, otherHall) {
		return *first, further
	}
	layout := first.FreshLayout()
	common := layout.Allocations(first)
	for i := range specs {
		for seat, a := range layout.Allocations(&specs[i]) {
			if a != common[seat] {
				common[seat] = holdfast.Public
			}
		}
	}
	for i := range specs {
		own := layout.Allocations(&specs[i])
		for seat := range own {
			if own[seat] == common[seat] {
				own[seat] = holdfast.Public
			}
		}
		for _, a := range layout.WithAllocations(own).Allocations {
			if len(a.Spans) > 0 {
				further[i] = append(further[i], eventspec.Allocation{Name: a.Name, Spans: a.Spans})
			}
		}
	}
	return layout.WithAllocations(common), further
}
