package ballot_test

// This file makes random seating plans and wishes.

import (
	"fmt"
	"math/rand/v2"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

type dice struct {
	*rand.Rand
	scale int // multiplies the size of seating plans and the number of entries
}

func newDice(seed int) dice { return dice{rand.New(rand.NewPCG(uint64(seed), 48)), 1} }

func (d dice) oneIn(n int) bool       { return d.IntN(n) == 0 }
func (d dice) between(lo, hi int) int { return lo + d.IntN(hi-lo+1) }
func (d dice) price() int64           { return int64(d.IntN(7)) * 1000 }

func (d dice) tier(spec *eventspec.Spec) eventspec.TierRef {
	return eventspec.TierOf(holdfast.TierIndex(d.IntN(len(spec.Tiers))))
}

// some returns from lo to hi different elements of a list, in random order.
func some[T any](d dice, list []T, lo, hi int) (chosen []T) {
	for _, i := range d.Perm(len(list))[:min(d.between(lo, hi), len(list))] {
		chosen = append(chosen, list[i])
	}
	return chosen
}

// moment returns a time before the close, between the seal and the draw, or after the draw.
func (d dice) moment() eventspec.LocalTime {
	return at(some(d, []int64{opensMs + 1000, closesMs, closesMs + 1000, closesMs + hourMs}, 1, 1)[0])
}

// A name has the same kind on all dates, but a date may lack it. One needs escapes in JSON.
var (
	seatedNames   = []string{"stalls", "circle", `"Loge" <à> \`, "balcony"}
	standingNames = []string{"floor", "lawn", "terrace"}
)

// The allocations of every random seating plan that has the seats for them.
const (
	accessible = iota
	members
	sponsors
)

func (d dice) spec(name string, isFestival bool) eventspec.Spec {
	spec := newSpec(name, holdfast.Beacon{})
	spec.HoldRules.NoOrphans = d.oneIn(2)
	spec.HoldRules.SeatsPerHold = uint8(d.between(4, 12))
	if d.oneIn(4) {
		spec.HoldRules.SeatsPerBuyer = uint16(d.between(4, 12))
	}
	for i := range d.between(1, 4) {
		spec.Tiers = append(spec.Tiers, eventspec.Tier{Name: fmt.Sprint("tier ", i), PriceMinor: d.price()})
		if d.oneIn(6) {
			spec.Tiers[i].PerPersonMax = uint8(d.between(1, 4))
		}
	}
	d.addSeatingPlan(&spec, isFestival)
	d.addPrices(&spec)
	if isFestival {
		d.addDays(&spec)
	}
	if d.oneIn(5) {
		spec.AddAddOn("parking", 500, 10, 2)
	}
	phase := &spec.Phases[1]
	if d.oneIn(4) {
		phase.SeatsPerOrder = uint8(d.between(3, 10))
	}
	for i := range spec.Allocations {
		if index := holdfast.AllocationIndex(i + 1); index != spec.Accessible.Allocation {
			if d.oneIn(4) {
				phase.Allocations = append(phase.Allocations, index)
			}
			if d.oneIn(5) {
				spec.Allocations[i].Release = d.moment()
			}
		}
	}
	if len(phase.Allocations) > 0 && !d.oneIn(4) {
		phase.Allocations = append([]holdfast.AllocationIndex{holdfast.Public}, phase.Allocations...)
	}
	return spec
}

func (d dice) addSeatingPlan(spec *eventspec.Spec, isFestival bool) {
	allocations := []eventspec.Allocation{{Name: "accessible"}, {Name: "members"}, {Name: "sponsors"}}
	var sections []eventspec.Section
	for _, name := range some(d, standingNames, 0, 2) {
		sections = append(sections, eventspec.Section{Name: name, Capacity: uint32(d.scale * d.between(1, 25))})
	}
	if isFestival {
		sections = append(sections, eventspec.Section{Name: "field", Capacity: uint32(d.scale * d.between(10, 150))})
	} else {
		for _, name := range some(d, seatedNames, 1, 4) {
			sections = append(sections, eventspec.Section{Name: name, Rows: make([]eventspec.Row, d.scale*d.between(1, 4))})
		}
	}
	spec.Sections = some(d, sections, len(sections), len(sections))
	for i := range spec.Sections {
		section := &spec.Sections[i]
		section.Tier = d.tier(spec)
		span := eventspec.Span{Section: holdfast.SectionIndex(i)}
		if section.General() && d.oneIn(3) {
			span.First = d.Uint32N(section.Capacity)
			span.Last = span.First + d.Uint32N(section.Capacity-span.First)
			a := &allocations[d.between(members, sponsors)]
			a.Spans = append(a.Spans, span)
		}
		for j := range section.Rows {
			span.Row = uint16(j)
			section.Rows[j] = d.row(spec, span, allocations)
		}
	}
	for i, a := range allocations {
		if len(a.Spans) == 0 {
			continue
		}
		spec.Allocations = append(spec.Allocations, a)
		if i == accessible {
			spec.Accessible = eventspec.Accessible{
				Allocation:     1,
				Release:        eventspec.ReleaseScope(d.IntN(4)),
				SpacesPerOrder: uint8(d.IntN(4)),
			}
		}
	}
}

// row returns the row at span, and adds some of its seats to allocations.
func (d dice) row(spec *eventspec.Spec, span eventspec.Span, allocations []eventspec.Allocation) eventspec.Row {
	row := eventspec.Row{Label: fmt.Sprint("R", span.Row)}
	add := func(run eventspec.SeatRun, allocation int) {
		run.First = row.Seats + 1
		run.Step = 1
		span.First = uint32(row.Seats)
		row.Seats += run.Seats
		span.Last = uint32(row.Seats) - 1
		row.Runs = append(row.Runs, run)
		if allocation >= 0 {
			allocations[allocation].Spans = append(allocations[allocation].Spans, span)
		}
	}
	for range d.between(1, 4) {
		run := eventspec.SeatRun{Seats: uint16(d.between(1, 9)), Aisle: row.Seats > 0 && d.oneIn(2)}
		if d.oneIn(3) {
			run.Tier = d.tier(spec)
		}
		switch d.IntN(30) {
		case 0, 1, 2, 3:
			for range d.between(1, 6) {
				run.Seats = uint16(d.between(1, 2))
				run.Access = eventspec.SeatAccess(d.between(1, 2))
				add(run, accessible)
				run.Aisle = d.oneIn(8)
			}
		case 4, 5, 6, 7, 8:
			add(run, d.between(members, sponsors))
		case 9:
			run.Seats = uint16(d.between(50, 140)) // more than a machine word of seats
			add(run, -1)
		default:
			add(run, -1)
		}
	}
	return row
}

func (d dice) prices(count int) (minor []int64) {
	for range count {
		minor = append(minor, d.price())
	}
	return minor
}

func (d dice) addPrices(spec *eventspec.Spec) {
	if !d.oneIn(3) {
		spec.Prices.Types = []eventspec.PriceType{
			{Name: "adult"},
			{Name: "member", NeedsCode: true, PerOrderMax: uint8(d.IntN(3)), TierMinor: d.prices(len(spec.Tiers))},
		}
	}
	for i := range d.IntN(5) {
		step := eventspec.PriceStep{Name: fmt.Sprint("step ", i), Tier: d.tier(spec), TypeMinor: d.prices(spec.PriceTypes())}
		if d.oneIn(3) {
			step.Until = d.moment()
		}
		if !step.Until.IsSet() || d.oneIn(2) {
			step.Seats = uint32(d.scale * d.between(1, 30))
		}
		spec.Prices.Steps = append(spec.Prices.Steps, step)
	}
	if d.oneIn(2) {
		spec.PaymentRules = eventspec.PaymentRules{
			Mode:             holdfast.ModeTest,
			Account:          "main",
			FeePerUnitMinor:  d.Int64N(300),
			FeePerOrderMinor: d.Int64N(300),
			FeeBps:           uint16(d.IntN(1000)),
			TaxBps:           uint16(d.between(1, 2000)),
			TaxIncluded:      d.oneIn(2),
		}
	}
}

func (d dice) addDays(spec *eventspec.Spec) {
	for i := range int64(d.between(2, 3)) {
		day := eventspec.Day{Name: fmt.Sprint("day ", i), Starts: at(showMs + 24*i*hourMs), Ends: at(showMs + (24*i+12)*hourMs)}
		if !d.oneIn(4) {
			day.Capacity = uint32(d.scale * d.between(5, 50))
		}
		spec.Days = append(spec.Days, day)
	}
	for i := range spec.Tiers {
		spec.Tiers[i].Days = holdfast.DaySet(d.IntN(1 << len(spec.Days)))
	}
}

// wish returns a wish for the sections of one date.
func (d dice) wish(spec *eventspec.Spec, dates []holdfast.EventID) (w holdfast.BallotWish) {
	var all, standing []string
	for _, section := range spec.Sections {
		if spec.Tiers[section.Tier.Index()].AddOn {
			continue
		}
		all = append(all, section.Name)
		if section.General() {
			standing = append(standing, section.Name)
		}
	}
	w.Dates = some(d, dates, 0, 3)
	w.OrAnyDate = d.oneIn(3)
	if len(standing) > 0 && d.oneIn(5) {
		for _, name := range some(d, standing, 1, 2) {
			w.Tickets = append(w.Tickets, holdfast.BallotTickets{Section: name, Count: uint8(d.between(1, 4))})
		}
		return w
	}
	w.Count = uint8(d.between(1, d.between(2, 9)))
	w.AllowSplit = d.oneIn(2)
	w.Sections = some(d, all, 0, 3)
	w.OrAnywhere = len(w.Sections) > 0 && d.oneIn(2)
	if spec.Accessible.Allocation != 0 && d.oneIn(4) {
		w.Wheelchairs = uint8(d.between(1, min(int(w.Count), 3)))
	}
	if d.oneIn(2) {
		w.PriceMaxMinor = max(1, d.price()+500*d.Int64N(2))
	}
	return w
}
