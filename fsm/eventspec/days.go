package eventspec

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// This file has the days of a festival, the places that its kinds of ticket share on each, and its entrances.
// docs/reference/rules.md gives the rules in words.

// Day is one day of an event.
type Day struct {
	Name   string    `cbor:"1,keyasint,omitzero"`
	Starts LocalTime `cbor:"2,keyasint,omitzero"`
	Ends   LocalTime `cbor:"3,keyasint,omitzero"` // from then on, scans count for the next day
	// Capacity limits the tickets for this day, passes included; 0 means that only the sections limit them.
	Capacity uint32 `cbor:"4,keyasint,omitzero"`
}

// EntrancesMax limits Spec.Entrances.
const EntrancesMax = 32

const (
	hourMs = 3_600_000
	dayMs  = 24 * hourMs
	// NightEndsHour is the hour until which a time after midnight still belongs to the evening before.
	NightEndsHour = 6
)

// DayEnds returns when the event's days end at the doors. An event that lists no days, but lasts longer than 24 hours, has
// a new day every morning, unless that makes more than holdfast.DaysMax.
func (s *Spec) DayEnds() (ends holdfast.DayEnds) {
	for _, day := range s.Days {
		ends = append(ends, day.Ends.UnixMs)
	}
	starts := s.Details.Starts
	if len(ends) > 0 || !starts.IsSet() || s.EndMs()-starts.UnixMs <= dayMs {
		return ends
	}
	// A shard knows no time zones. Without a local time, it takes the event to start at noon.
	sinceMidnightMs := int64(12*hourMs) + starts.UnixMs%60_000
	if _, ms, ok := starts.wallClock(); ok {
		sinceMidnightMs = ms
	}
	for at := starts.UnixMs - sinceMidnightMs + dayMs + NightEndsHour*hourMs; at < s.EndMs(); at += dayMs {
		if len(ends) == holdfast.DaysMax-1 {
			return nil
		}
		ends = append(ends, at)
	}
	if len(ends) == 0 {
		return nil
	}
	return append(ends, s.EndMs())
}

// DaysOf returns the days on each of which a tier enters once, for an event with this many days. It is empty if the tier
// enters once in all.
func (t Tier) DaysOf(days int) holdfast.DaySet {
	if t.Days != 0 || t.Extra {
		return t.Days
	}
	return holdfast.FirstDays(days)
}

// EndedTiers returns the tiers whose listed days have all ended at a time. They are no longer sold.
func (s *Spec) EndedTiers(ms int64) (tiers holdfast.TierSet) {
	var ended holdfast.DaySet
	for i, day := range s.Days {
		if day.Ends.UnixMs <= ms {
			ended = ended.With(i)
		}
	}
	for i := 0; ended != 0 && i < len(s.Tiers); i++ {
		if days := s.Tiers[i].DaysOf(len(s.Days)); days != 0 && days&^ended == 0 {
			tiers = tiers.With(holdfast.TierIndex(i))
		}
	}
	return tiers
}

// Admitted returns the tiers that an entrance is for. It is empty if the event does not list the entrance, or has no
// rule for it. The case of letters does not matter.
func (s *Spec) Admitted(entrance string) (tiers holdfast.TierSet) {
	at := s.entranceNamed(entrance)
	for i := 0; at >= 0 && i < len(s.Tiers); i++ {
		if s.Tiers[i].Entrances>>at&1 != 0 {
			tiers = tiers.With(holdfast.TierIndex(i))
		}
	}
	return tiers
}

func (s *Spec) entranceNamed(name string) int {
	return slices.IndexFunc(s.Entrances, func(listed string) bool { return strings.EqualFold(listed, name) })
}

// IsUnknownDoor reports whether some entrance is for certain tiers, and the door is not one of the entrances.
func (s *Spec) IsUnknownDoor(door string) bool {
	return s.entranceNamed(door) < 0 && slices.ContainsFunc(s.Tiers, func(t Tier) bool { return t.Entrances != 0 })
}

// KeepsADay reports whether next lists a day that overlaps one of the event's days.
func (s *Spec) KeepsADay(next *Spec) bool {
	return slices.ContainsFunc(s.Days, func(was Day) bool {
		return slices.ContainsFunc(next.Days, func(day Day) bool {
			return day.Starts.UnixMs < was.Ends.UnixMs && was.Starts.UnixMs < day.Ends.UnixMs
		})
	})
}

// AdmittedNames returns the names of the tiers that Admitted returns.
func (s *Spec) AdmittedNames(entrance string) (names []string) {
	admitted := s.Admitted(entrance)
	for i, tier := range s.Tiers {
		if admitted.Has(holdfast.TierIndex(i)) {
			names = append(names, tier.Name)
		}
	}
	return names
}

// DayLimits says which places of which days each tier takes. The zero value limits nothing.
type DayLimits struct {
	Capacity []uint32          // by day
	Days     []holdfast.DaySet // by tier: only days that have a capacity, and none for an extra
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
		if !t.Extra {
			l.Days[i] = t.DaysOf(len(s.Days)) & limited
		}
	}
	return l
}

// Any reports whether some day has a capacity.
func (l *DayLimits) Any() bool { return len(l.Days) > 0 }

// TierStock counts the units of one tier.
type TierStock struct {
	Free     int // on public sale, whether or not their days have room
	Taken    int // held, in payment or sold
	Returned int // waiting for their resale. They keep their places, so that the return can be withdrawn.
	Withheld int // like Returned, but blocked or in an allocation
}

// Used returns how many places of each day are in use. stock is by tier.
func (l *DayLimits) Used(stock []TierStock) (used [holdfast.DaysMax]int) {
	for tier, n := range stock[:min(len(stock), len(l.Days))] {
		for day := range l.Days[tier].All() {
			used[day] += n.Taken + n.Returned + n.Withheld
		}
	}
	return used
}

// Available returns how many tickets of each tier could be sold now if no others were. blocked is the number of free
// units that cannot be sold even if buyers choose the tiers with the fewest days.
func (l *DayLimits) Available(stock []TierStock) (byTier []int, blocked int) {
	sellable := func(tier int, used *[holdfast.DaysMax]int) int {
		n := stock[tier].Free
		for day := range l.Days[tier].All() {
			n = min(n, max(int(l.Capacity[day])-used[day], 0)+stock[tier].Returned)
		}
		return n
	}
	used := l.Used(stock)
	order := make([]int, len(stock))
	for tier := range stock {
		byTier = append(byTier, sellable(tier, &used))
		order[tier] = tier
	}
	slices.SortStableFunc(order, func(a, b int) int { return cmp.Compare(l.Days[a].Len(), l.Days[b].Len()) })
	for _, tier := range order {
		n := sellable(tier, &used)
		blocked += stock[tier].Free - n
		for day := range l.Days[tier].All() {
			used[day] += max(n-stock[tier].Returned, 0)
		}
	}
	return byTier, blocked
}

func (s *Spec) validateDays() error {
	if len(s.Days) > holdfast.DaysMax {
		return invalid("days", "%d, at most %d", len(s.Days), holdfast.DaysMax)
	}
	names := map[string]bool{}
	for i, day := range s.Days {
		field := fmt.Sprintf("days[%d]", i)
		if err := validUnique(field+".name", day.Name, names); err != nil {
			return err
		}
		switch {
		case !day.Starts.IsSet():
			return invalid(field+".starts", "a day needs its start")
		case day.Ends.UnixMs <= day.Starts.UnixMs:
			return invalid(field+".ends", "it must be after the day's start; for a day that ends after midnight, give the next date")
		case i > 0 && day.Starts.UnixMs < s.Days[i-1].Ends.UnixMs:
			return invalid(field+".starts", "%q has not ended by then", s.Days[i-1].Name)
		case !s.Details.Starts.IsSet() || day.Ends.UnixMs <= s.Details.Starts.UnixMs:
			return invalid("starts", "the event must start before %q ends; change that day's hours first", day.Name)
		case day.Ends.UnixMs > s.EndMs():
			return invalid("ends", "the event must last until %q ends", day.Name)
		case day.Capacity > holdfast.UnitsPerEventMax:
			return invalid(field+".capacity", "%d, at most %d", day.Capacity, holdfast.UnitsPerEventMax)
		case day.Capacity > 0 && s.HasSeats():
			return invalid(field+".capacity", "only an event without numbered seats can limit its days")
		}
	}
	for i, t := range s.Tiers {
		if t.Days&^holdfast.FirstDays(len(s.Days)) != 0 {
			return invalid(fmt.Sprintf("tiers[%d].days", i), "the event has %d days", len(s.Days))
		}
	}
	return nil
}

func (s *Spec) validateEntrances() error {
	if len(s.Entrances) > EntrancesMax {
		return invalid("entrances", "%d, at most %d", len(s.Entrances), EntrancesMax)
	}
	for i, name := range s.Entrances {
		field := fmt.Sprintf("entrances[%d].name", i)
		switch err := validLine(field, name, holdfast.DoorMax); {
		case err != nil:
			return err
		case name == "" || name != strings.TrimSpace(name) || len(name) > holdfast.DoorBytesMax:
			return invalid(field, "%q is empty, too long, or has spaces around it", name)
		case slices.ContainsFunc(s.Entrances[:i], func(other string) bool { return strings.EqualFold(name, other) }):
			return invalid(field, "%q stands twice", name)
		}
	}
	for i, t := range s.Tiers {
		if uint64(t.Entrances)>>len(s.Entrances) != 0 {
			return invalid(fmt.Sprintf("tiers[%d].entrances", i), "the event has %d entrances", len(s.Entrances))
		}
	}
	return nil
}
