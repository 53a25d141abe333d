package eventform

// This file lets a step edit one seating plan of a show. The form sees a file with only that plan, and the dates that have
// it. Afterwards the result goes back into the show, for the dates that were ticked.

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	"github.com/holdfast-db/holdfast/client/eventfile"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/internal/document/eventinfo"
	"github.com/holdfast-db/holdfast/internal/document/locale"
)

// scopeKey is the input with the names of the dates that a step changes.
const scopeKey = "for_dates"

var (
	datesOfPlan = scopeGroup(locale.Message("These dates have this seating plan. Those that you do not tick keep it as it is."),
		(*Form).datesWithPlan)
	datesOfHolds = scopeGroup(locale.Message("Seats and quantities change only on the ticked dates. If you tick all, later dates get them too."),
		(*Form).datesWithPlan)
	datesOfNewPlan = scopeGroup(locale.Message("Those that you do not tick keep their seats."),
		func(f *Form) []eventspec.Date { return f.show.Dates })
)

// scopeGroup offers some dates, and ticks those at the venue of the opened one.
func scopeGroup(intro string, dates func(*Form) []eventspec.Date) group {
	return group{title: "Dates to change", intro: intro, isScope: true,
		shown: func(f *Form) bool { return f.show != nil && len(dates(f)) > 1 },
		fields: []field{{key: scopeKey, label: "Dates", kind: ticks, width: 12,
			get: func(f *Form, _ object) string {
				var names []string
				for _, d := range f.datesWithPlan() {
					if f.venueOf(&d) == f.venueOf(f.opened) {
						names = append(names, d.Name)
					}
				}
				return strings.Join(names, "\n")
			},
			options: func(f *Form) (all []Option) {
				for i := 0; f.show != nil && i < len(dates(f)); i++ {
					date := dates(f)[i]
					all = append(all, Option{Value: date.Name, Text: f.labelOf(&date)})
				}
				return all
			}}}}
}

func (f *Form) isOfOnePlan() bool { return f.show != nil && f.Step.ofPlan }

func (f *Form) venueOf(d *eventspec.Date) eventspec.Venue {
	return cmp.Or(d.Venue, f.show.Spec.Details.Venue)
}

func (f *Form) labelOf(d *eventspec.Date) string {
	spec := eventspec.Spec{TimeZone: eventspec.TimeZone{Name: cmp.Or(d.TimeZone, f.show.Spec.TimeZone.Name)},
		Details: eventspec.Details{Starts: d.Starts, Venue: f.venueOf(d)}}
	isTour := slices.ContainsFunc(f.show.Dates, func(other eventspec.Date) bool { return f.venueOf(&other) != f.venueOf(d) })
	if !isTour {
		spec.Details.Venue = eventspec.Venue{}
	}
	return strings.TrimPrefix(d.Title+" · "+eventinfo.WhenAndWhere(&spec, f.l), " · ")
}

func (f *Form) datesWithPlan() []eventspec.Date {
	return slices.DeleteFunc(slices.Clone(f.show.Dates), func(d eventspec.Date) bool { return d.Plan != f.opened.Plan })
}

// ChosenDates returns the names of the dates that the step changes. It is nil for a single event, and for a step that is
// about the whole show.
func (f *Form) ChosenDates() (names []string) {
	if !f.isOfOnePlan() {
		return nil
	}
	ticked, hasChoice := f.typed[scopeKey]
	for _, d := range f.show.Dates {
		isTicked := !hasChoice || slices.Contains(strings.Split(ticked, "\n"), d.Name)
		if isTicked && (d.Plan == f.opened.Plan || f.Step == ReplaceSeatingPlan) {
			names = append(names, d.Name)
		}
	}
	return names
}

// scopeInWords names the chosen date, or counts them.
func (f *Form) scopeInWords() string {
	chosen := f.ChosenDates()
	if at := slices.IndexFunc(f.show.Dates, func(d eventspec.Date) bool { return slices.Equal(chosen, []string{d.Name}) }); at >= 0 {
		return f.l.Text("Only {date}", "date", f.labelOf(&f.show.Dates[at]))
	}
	return f.l.Text("{chosen} of {all} dates", "chosen", strconv.Itoa(len(chosen)), "all", strconv.Itoa(len(f.show.Dates)))
}

// HasPlan reports whether a date of the show has the seating plan that the form shows.
func (f *Form) HasPlan(date string) bool {
	return f.isOfOnePlan() && slices.ContainsFunc(f.datesWithPlan(), func(d eventspec.Date) bool { return d.Name == date })
}

// OtherPlans reports whether the show has dates with another seating plan than the one that the form shows.
func (f *Form) OtherPlans() bool {
	return f.isOfOnePlan() && len(f.datesWithPlan()) < len(f.show.Dates)
}

// fileOfPlan returns the show as if the opened date's plan were its only one.
func (f *Form) fileOfPlan() eventfile.File {
	file := eventfile.File{Spec: f.show.SharedOn(f.opened), Classes: f.show.Classes, Dates: f.datesWithPlan()}
	for i := range file.Dates {
		file.Dates[i].Plan = ""
	}
	return file
}

// narrowToChosen takes from the written file the seats of allocations that stay with the old plan.
func (f *Form) narrowToChosen(file object) {
	chosen := f.ChosenDates()
	if len(chosen) == 0 {
		f.fail(scopeKey, f.l.Text("tick at least one date"))
	}
	for _, date := range file.list("dates") {
		if !slices.Contains(chosen, date.text("name")) && f.Step != Allocations {
			delete(date, "allocations")
		}
	}
	if f.Step != ReplaceSeatingPlan || f.changesPlanInPlace(chosen) {
		return
	}
	for _, a := range file.list("allocations") {
		if a.get("seats") != nil {
			delete(a, "seats")
			f.note(f.l.Text("the allocations have no seats in the new plan yet: select them under Allocations"))
		}
	}
}

// changesPlanInPlace reports whether no other date needs the opened date's plan. The show's own plan also stays as it is if
// the change is only for other venues, because new dates get it.
func (f *Form) changesPlanInPlace(chosen []string) bool {
	users := f.datesWithPlan()
	if f.Step == Allocations { // the dates that are not ticked have overrides instead
		return true
	}
	if slices.ContainsFunc(users, func(d eventspec.Date) bool { return !slices.Contains(chosen, d.Name) }) {
		return false
	}
	isAtShowsVenue := func(d eventspec.Date) bool { return f.venueOf(&d) == f.show.Spec.Details.Venue }
	return f.opened.Plan != "" || slices.ContainsFunc(users, isAtShowsVenue)
}

// widen returns the whole show with the seats of an edited fileOfPlan. The step has only added tiers, so all plans' still fit.
func (f *Form) widen(edited *eventfile.File) eventfile.File {
	chosen := f.ChosenDates()
	inPlace := f.changesPlanInPlace(chosen)
	plan := edited.Spec.Plan()
	show := eventspec.Show{Spec: edited.Spec, Classes: f.show.Classes}
	for _, old := range f.show.Plans {
		old.Allocations = f.followAllocations(old.Allocations)
		if !inPlace || old.Name != f.opened.Plan {
			show.Plans = append(show.Plans, old)
		}
	}
	if !inPlace || f.opened.Plan != "" {
		shared := f.show.Spec.Plan()
		shared.Allocations = f.followAllocations(shared.Allocations)
		show.Spec.Accessible.Release = f.show.Spec.Accessible.Release
		show.Spec.Accessible.SpacesPerOrder = f.show.Spec.Accessible.SpacesPerOrder
		show.Spec = show.Spec.WithPlan(&shared)
		plan.Name = cmp.Or(f.opened.Plan, f.venueOf(f.opened).Name, f.l.Text("Own plan"))
		plan.Name = show.AddPlan(plan)
	}
	for _, d := range f.show.Dates {
		d.Allocations = f.followAllocations(d.Allocations)
		if slices.Contains(chosen, d.Name) || inPlace && d.Plan == f.opened.Plan {
			d.Plan = plan.Name
			d.Allocations = nil
			if at := slices.IndexFunc(edited.Dates, func(e eventspec.Date) bool { return e.Name == d.Name }); at >= 0 {
				d.Allocations = edited.Dates[at].Allocations
			}
		}
		show.Dates = append(show.Dates, d)
	}
	return eventfile.FileOf(show.Only(show.Dates))
}

// followAllocations returns lists of seats under their allocations' new names, without those of removed ones.
func (f *Form) followAllocations(lists []eventspec.Allocation) (kept []eventspec.Allocation) {
	names, wereEdited := f.renamed["allocations"]
	if !wereEdited {
		return lists
	}
	for _, a := range lists {
		if a.Name != eventspec.PublicName {
			a.Name = names[a.Name]
		}
		if a.Name != "" {
			kept = append(kept, a)
		}
	}
	return kept
}
