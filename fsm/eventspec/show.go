package eventspec

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// This file has a show as its organizer writes it, and derives the event of each date from that.

// DatesMax limits the dates of a show. A hold with a limit per person or a code looks at each of them.
const DatesMax = 200

// ShowKey identifies a show. The events that have the same key are its dates. An event's key never changes.
type ShowKey struct{ Organization, Name string }

// ShowName returns the name of the event's show. Without Details.Show it is the event's own name, so that any event can
// get further dates.
func (s *Spec) ShowName() string { return cmp.Or(s.Details.Show, s.Name) }

// ShowKey returns the key of the event's show.
func (s *Spec) ShowKey() ShowKey { return ShowKey{s.Organization, s.ShowName()} }

// Show is what the dates of a show share, and what each of them overrides.
type Show struct {
	// Spec is the shared description. It is valid as an event, with the times of any date.
	Spec Spec `cbor:"1,keyasint"`
	// Classes are the price classes, including those that no date has.
	Classes []PriceClass `cbor:"8,keyasint,omitempty"`
	// Plans are the seating plans that dates have instead of that of Spec.
	Plans []SeatingPlan `cbor:"2,keyasint,omitempty"`
	Dates []Date        `cbor:"3,keyasint,omitempty"`
}

// Plan returns the seating plan of this name, or nil.
func (s *Show) Plan(name string) *SeatingPlan {
	if i := slices.IndexFunc(s.Plans, func(p SeatingPlan) bool { return p.Name == name }); i >= 0 {
		return &s.Plans[i]
	}
	return nil
}

// AddPlan adds a seating plan unless the show has it, and returns its name. That gets a number if another plan has it.
func (s *Show) AddPlan(p SeatingPlan) string {
	stem := p.Name
	for n := 2; ; n++ {
		switch have := s.Plan(p.Name); {
		case have == nil:
			s.Plans = append(slices.Clip(s.Plans), p)
			return p.Name
		case Equal(*have, p):
			return p.Name
		}
		p.Name = fmt.Sprintf("%.*s (%d)", DetailMax-len(" (200)"), stem, n)
	}
}

// Only returns the show with just these dates, and the plans that they need.
func (s *Show) Only(dates []Date) Show {
	only := Show{Spec: s.Spec, Classes: s.Classes, Dates: dates}
	for _, d := range dates {
		if plan := s.Plan(d.Plan); plan != nil && only.Plan(d.Plan) == nil {
			only.Plans = append(only.Plans, *plan)
		}
	}
	return only
}

// SharedOn returns the shared description with a date's seating plan. It has all of the show's tiers, and none of the
// date's other overrides.
func (s *Show) SharedOn(d *Date) Spec {
	if plan := s.Plan(d.Plan); plan != nil {
		return s.Spec.WithPlan(plan)
	}
	return s.Spec
}

// Event returns the description of one date of a valid show. It lacks the tiers that have no seats on that date. It
// shares memory with s and d.
func (s *Show) Event(d *Date) Spec {
	e := s.SharedOn(d).withSeats(d.Allocations).asSeason(d)
	e = e.withPrices(s.classPrices(d)).withPrices(d.Prices).withoutUnusedTiers()
	e.Details.PriceClass = d.Class
	e.PaymentRules = e.PaymentRules.withTax(d.Tax)
	if len(d.DoorStaff) > 0 {
		e.DoorStaff = d.DoorStaff
	}
	e = e.withTextsOf(d)
	e.Name = d.Name
	e.Details.Show = s.Spec.ShowName()
	e.Details.Doors = d.Doors
	e.Details.Starts = d.Starts
	e.Details.Ends = d.Ends
	e.Details.Venue = cmp.Or(d.Venue, e.Details.Venue)
	if d.TimeZone != "" && d.TimeZone != e.TimeZone.Name {
		// The sale opens at one instant for all dates. The show's local times would mean others in this zone.
		e.TimeZone = TimeZone{Name: d.TimeZone, Release: e.TimeZone.Release}
		e.editSaleTimes(func(t SaleTime) { t.Time.Local = "" })
	}
	e.ResolveTimes()
	return e.withOnSale(d.OnSale)
}

// SameShared reports whether two shared descriptions say the same. Their times of a date do not count.
func SameShared(a, b Spec) bool {
	b.Details.Doors = a.Details.Doors
	b.Details.Starts = a.Details.Starts
	b.Details.Ends = a.Details.Ends
	b.TimeZone.Release = a.TimeZone.Release
	b.ResolveTimes()
	return Equal(a, b)
}

// withSeats returns a spec whose allocations have further seats. Those leave any other allocation.
func (s Spec) withSeats(further []Allocation) Spec {
	if len(further) == 0 {
		return s
	}
	layout := s.FreshLayout()
	targets := make([]holdfast.AllocationIndex, len(further))
	for i, a := range further {
		targets[i] = holdfast.AllocationIndex(indexOf(s.Allocations, a.Name) + 1) // Public for PublicName
	}
	of := layout.Allocations(&s)
	for seat, list := range layout.Allocations(&Spec{Allocations: further}) {
		if list > 0 {
			of[seat] = targets[list-1]
		}
	}
	return layout.WithAllocations(of)
}

// Allocate returns the overrides of a valid show's date after some seats have gone to an allocation, or to PublicName. The
// seats are numbered as in the fresh layout of SharedOn.
func (s *Show) Allocate(d Date, seats []holdfast.SeatIndex, name string) (Date, error) {
	shared := s.SharedOn(&d)
	own := Spec{Sections: shared.Sections, Allocations: d.Allocations}
	if indexOf(own.Allocations, name) < 0 {
		own.Allocations = append(slices.Clip(own.Allocations), Allocation{Name: name})
	}
	if err := shared.validateSeatsOf(own.Allocations); err != nil {
		return d, err
	}
	layout := own.FreshLayout()
	inShow := layout.Allocations(&shared)
	lists := layout.Allocations(&own)
	for _, seat := range seats {
		lists[seat] = holdfast.AllocationIndex(indexOf(own.Allocations, name) + 1)
		if name == PublicName && inShow[seat] == holdfast.Public { // this undoes an override
			lists[seat] = 0
		}
	}
	d.Allocations = slices.DeleteFunc(layout.WithAllocations(lists).Allocations, func(a Allocation) bool { return len(a.Spans) == 0 })
	return d, shared.validateSeatsOf(d.Allocations)
}

// AllocationsOn returns the allocation of each seat on a valid show's date. Seats and allocations are numbered as in the
// fresh layout of SharedOn.
func (s *Show) AllocationsOn(d *Date) []holdfast.AllocationIndex {
	e := s.SharedOn(d).withSeats(d.Allocations)
	return e.FreshLayout().Allocations(&e)
}

func (s Spec) withoutUnusedTiers() Spec {
	used := s.UsedTiers()
	indexes := make([]int, len(s.Tiers))
	var tiers []Tier
	for i, t := range s.Tiers {
		indexes[i] = -1
		if used.Has(holdfast.TierIndex(i)) {
			indexes[i] = len(tiers)
			tiers = append(tiers, t)
		}
	}
	if len(tiers) < len(s.Tiers) {
		s.Prices.Steps, _ = without(s.Prices.Steps, func(step PriceStep) bool { return !used.Has(step.Tier.Index()) })
		s.setTiers(tiers, indexes)
	}
	return s
}

// Limits of a Show that is validated, stored or applied as one. Together its dates may be as large as one event, so that
// they stop a shard no longer.
const (
	ShowUnitsMax = holdfast.UnitsPerEventMax
	ShowPartsMax = RowsMax
	ShowBytesMax = 8 * holdfast.SpecBytesMax
)

// showSize adds up the events of some dates.
type showSize struct{ dates, units, parts, bytes int }

// add adds a date. It returns false if that exceeds a limit. A single date never does.
func (n *showSize) add(shared *Spec) bool {
	n.dates++
	n.units += shared.Units()
	n.parts += shared.Parts()
	n.bytes += len(shared.Append(nil))
	return n.dates == 1 || n.dates <= DatesMax && n.units <= ShowUnitsMax && n.parts <= ShowPartsMax && n.bytes <= ShowBytesMax
}

// Split divides the dates among as few shows as possible that are each within the limits, and take at most bytesMax when
// they are encoded. A part with one date may take more. There is at least one part.
func (s *Show) Split(bytesMax int) (parts []Show) {
	var size showSize
	first := 0
	for i := range s.Dates {
		shared := s.SharedOn(&s.Dates[i])
		longer := s.Only(s.Dates[first : i+1])
		if size.add(&shared) && (i == first || encodedBytes(&longer) <= bytesMax) {
			continue
		}
		parts = append(parts, s.Only(s.Dates[first:i]))
		first = i
		size = showSize{}
		size.add(&shared)
	}
	return append(parts, s.Only(s.Dates[first:]))
}

// Validate checks the shared description, the plans, and the event of each date. The error names the invalid field.
func (s *Show) Validate() error {
	if err := s.ValidateParts(); err != nil {
		return err
	}
	var size showSize
	for i := range s.Dates {
		if !size.add(new(s.SharedOn(&s.Dates[i]))) {
			return invalid("dates", "one command cannot have %d dates of this size", len(s.Dates))
		}
		if err := new(s.Event(&s.Dates[i])).Validate(); err != nil {
			return within(fmt.Sprintf("dates[%d]", i), err)
		}
	}
	return nil
}

// ValidateParts checks all that Event relies on. Its time does not grow with the seats of the dates.
func (s *Show) ValidateParts() error {
	if err := s.Spec.validateValues(); err != nil {
		return err
	}
	if err := s.CheckStructure(); err != nil {
		return err
	}
	for i, d := range s.Dates {
		if err := cmp.Or(d.Tax.validate(), validateDoorStaff(d.DoorStaff)); err != nil {
			return within(fmt.Sprintf("dates[%d]", i), err)
		}
	}
	return nil
}

// CheckStructure is the part of ValidateParts that a shard uses: see Spec.CheckStructure.
func (s *Show) CheckStructure() error {
	if err := s.Spec.CheckStructure(); err != nil {
		return err
	}
	switch {
	case !s.Spec.IsAsWritten():
		return invalid("removed", "only the shard marks parts as removed: leave them out of the description")
	case len(s.Dates) > DatesMax:
		return invalid("dates", "%d dates, at most %d", len(s.Dates), DatesMax)
	case len(s.Plans) > len(s.Dates):
		return invalid("plans", "%d seating plans for %d dates", len(s.Plans), len(s.Dates))
	case s.Spec.IsSeason():
		return invalid("seasons", "a season is an entry of the show's list, and not what its dates share")
	case len(s.Spec.Days) > 0:
		return invalid("days", "a show with dates cannot have days: make each festival an event of its own, for example by copying it")
	}
	if err := s.validateClasses(); err != nil {
		return err
	}
	shared := map[string]*Spec{"": &s.Spec}
	for i := range s.Plans {
		plan := &s.Plans[i]
		field := fmt.Sprintf("plans[%d]", i)
		if shared[plan.Name] != nil {
			return invalid(field+".name", "%q is empty, or appears twice", plan.Name)
		}
		if err := plan.ValidateFor(&s.Spec); err != nil {
			return within(field, err)
		}
		shared[plan.Name] = new(s.Spec.WithPlan(plan))
	}
	names := map[string]bool{}
	for i := range s.Dates {
		d := &s.Dates[i]
		field := fmt.Sprintf("dates[%d]", i)
		switch {
		case names[d.Name]:
			return invalid(field+".name", "another date has the name %q", d.Name)
		case shared[d.Plan] == nil:
			return invalid(field+".venue.plan", "there is no seating plan %q", d.Plan)
		case d.Class != "" && s.Class(d.Class) == nil:
			return invalid(field+".price_class", "there is no price class %q", d.Class)
		}
		names[d.Name] = true
		if err := cmp.Or(d.validateOverrides(shared[d.Plan]), s.validateSeason(d, shared[d.Plan])); err != nil {
			return within(field, err)
		}
	}
	return nil
}

// validateSeatsOf checks lists of seats that are meant for the event's allocations of the same names.
func (s *Spec) validateSeatsOf(allocations []Allocation) error {
	lists := slices.Clone(allocations)
	for i, a := range allocations {
		index := indexOf(s.Allocations, a.Name) + 1
		isKnown := a.Name == PublicName || index > 0 && index != int(s.Accessible.Allocation)
		if !isKnown || indexOf(allocations, a.Name) != i {
			return invalid(fmt.Sprintf("allocations[%d].name", i), "there is no allocation %q, or it appears twice", a.Name)
		}
		if a.ID != "" || a.Owner != "" || a.Release != (LocalTime{}) {
			return invalid(fmt.Sprintf("allocations[%d]", i), "only the show's allocation has an id, an owner and a release")
		}
		lists[i].Name = fmt.Sprint(i) // PublicName is no valid name of an allocation
	}
	return (&Spec{Sections: s.Sections, Allocations: lists}).validateAllocations()
}

// within puts the path of a part before the field of one of its errors.
func within(part string, err error) error {
	if e, ok := err.(*holdfast.Error); ok {
		e.Field = part + "." + e.Field
	}
	return err
}
