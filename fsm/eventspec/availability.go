package eventspec

import (
	"cmp"
	"slices"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// This file says how many tickets can be sold. That is not a count of units: at a festival, ticket types share the capacity
// of each day, and days end. docs/reference/rules.md gives the rules in words.

// DayLimits says on which days each tier uses capacity. The zero value limits nothing.
type DayLimits struct {
	Capacity []uint32          // by day
	Days     []holdfast.DaySet // by tier: only days that have a capacity, and none for an add-on
}

// DayLimits returns the limits of the event's days.
func (s *Spec) DayLimits() (l DayLimits) {
	var limited holdfast.DaySet
	for i, day := range s.Days {
		if day.Capacity > 0 {
			limited = limited.With(i)
		}
		l.Capacity = append(l.Capacity, day.Capacity)
	}
	if limited == 0 {
		return DayLimits{}
	}
	l.Days = make([]holdfast.DaySet, len(s.Tiers))
	for i, t := range s.Tiers {
		if !t.AddOn {
			l.Days[i] = t.DaysOf(len(s.Days)) & limited
		}
	}
	return l
}

// Any reports whether some day has a capacity.
func (l *DayLimits) Any() bool { return len(l.Days) > 0 }

// TierStock counts the units of one tier.
type TierStock struct {
	Unsold   int // on sale to the buyers in question, whether or not their days have room
	Taken    int // held, in payment or sold
	Returned int // those of Unsold that wait for their resale. They keep their days, so that the return can be withdrawn.
	Withheld int // like Returned, but blocked or not on sale to these buyers
	Reserved int // unsold in an allocation, which keeps their days for its own buyers
}

// Used returns how much of each day's capacity is in use. stock is by tier.
func (l *DayLimits) Used(stock []TierStock) (used [holdfast.DaysMax]int) {
	for tier, n := range stock[:min(len(stock), len(l.Days))] {
		for day := range l.Days[tier].All() {
			used[day] += n.Taken + n.Returned + n.Withheld
		}
	}
	return used
}

// Room returns how much of each day's capacity is neither in use nor reserved. It is negative if the allocations are larger
// than what is left, and 0 for a day without a capacity.
func (l *DayLimits) Room(stock []TierStock) (room [holdfast.DaysMax]int) {
	used := l.Used(stock)
	for day, capacity := range l.Capacity {
		room[day] = int(capacity) - used[day]
	}
	for tier, n := range stock[:min(len(stock), len(l.Days))] {
		for day := range l.Days[tier].All() {
			room[day] -= n.Reserved
		}
	}
	return room
}

// Shortage is the reason why no ticket is available.
type Shortage uint8

// The reasons for an availability of 0.
const (
	NoShortage Shortage = iota
	SoldOut             // no unit is unsold
	DayFull             // one of its days has no capacity left
	DayOver             // all its days have ended
)

// String returns the reason's name in JSON. It is empty for NoShortage.
func (s Shortage) String() string { return [...]string{"", "sold_out", "day_full", "day_over"}[s] }

// Available is how many tickets could be sold now, if no others were.
type Available struct {
	Tickets int
	Reason  Shortage `cbor:",omitzero"` // set if Tickets is 0
	Day     int      `cbor:",omitzero"` // for DayFull: the index of the first day that is full
}

// Availability is what some buyers can get. Its tiers do not add up to its total if they share days.
type Availability struct {
	// Total leaves out add-ons. It assumes that buyers choose the tiers with the fewest days.
	Total Available
	Tiers []Available `cbor:",omitempty"`
}

// Availability returns what can be sold from a stock at a Unix time in milliseconds. stock is by tier.
func (s *Spec) Availability(stock []TierStock, nowMs int64) Availability {
	limits := s.DayLimits()
	a := limits.Availability(stock, s.EndedTiers(nowMs))
	for i, t := range s.Tiers {
		if t.AddOn { // it shares no days, so it has taken nothing from other tiers
			a.Total.Tickets -= a.Tiers[i].Tickets
		}
	}
	if a.Total.Tickets > 0 {
		return a
	}
	a.Total.Reason = SoldOut
	for i, tier := range a.Tiers {
		if !s.Tiers[i].AddOn && stock[i].Unsold > 0 && a.Total.Reason != DayFull {
			a.Total = tier
		}
	}
	return a
}

// Availability is like Spec.Availability, but its total counts add-ons and has no reason.
func (l *DayLimits) Availability(stock []TierStock, ended holdfast.TierSet) (a Availability) {
	daysOf := func(tier int) holdfast.DaySet {
		if tier < len(l.Days) {
			return l.Days[tier]
		}
		return 0
	}
	room := l.Room(stock)
	available := func(tier int) Available {
		n := stock[tier].Unsold
		switch {
		case ended.Has(holdfast.TierIndex(tier)):
			return Available{Reason: DayOver}
		case n <= 0:
			return Available{Reason: SoldOut}
		}
		for day := range daysOf(tier).All() {
			n = min(n, max(room[day], 0)+stock[tier].Returned)
			if n == 0 {
				return Available{Reason: DayFull, Day: day}
			}
		}
		return Available{Tickets: n}
	}
	a.Tiers = make([]Available, len(stock))
	order := make([]int, len(stock))
	for tier := range stock {
		a.Tiers[tier] = available(tier)
		order[tier] = tier
	}
	slices.SortStableFunc(order, func(a, b int) int { return cmp.Compare(daysOf(a).Len(), daysOf(b).Len()) })
	for _, tier := range order {
		n := available(tier).Tickets
		a.Total.Tickets += n
		for day := range daysOf(tier).All() {
			room[day] -= max(n-stock[tier].Returned, 0)
		}
	}
	return a
}

// InSection returns how many of a section's unsold units are available.
func (a *Availability) InSection(section *Section, unsold int) int {
	if tier := int(section.Tier.Index()); section.General() && tier < len(a.Tiers) {
		return min(unsold, a.Tiers[tier].Tickets)
	}
	return min(unsold, a.Total.Tickets)
}

// DaysCapacity returns the most tickets of a tier that the capacities of its days allow. ok is false if none has one.
func (s *Spec) DaysCapacity(tier holdfast.TierIndex) (tickets uint32, ok bool) {
	for day := range s.Tiers[tier].DaysOf(len(s.Days)).All() {
		if day < len(s.Days) && s.Days[day].Capacity > 0 && (!ok || s.Days[day].Capacity < tickets) {
			tickets = s.Days[day].Capacity
			ok = true
		}
	}
	return tickets, ok
}
