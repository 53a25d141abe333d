package holdfast

import (
	"iter"
	"math/bits"
	"slices"
)

// This file has the days of a festival, and the sets by which tickets, days and doors refer to each other.

// TierSet is a set of price tiers. The zero value is empty.
type TierSet uint64

// Has reports whether t is in the set.
func (s TierSet) Has(t TierIndex) bool { return s>>t&1 != 0 }

// With returns the set with t added.
func (s TierSet) With(t TierIndex) TierSet { return s | 1<<t }

// DaysMax limits the days of an event.
const DaysMax = 16

// DaySet is a set of an event's days, which count from 0. The zero value is empty.
type DaySet uint16

// FirstDays returns the set of the first n days. n is at most DaysMax.
func FirstDays(n int) DaySet { return DaySet(1<<n - 1) }

// Has reports whether a day is in the set.
func (s DaySet) Has(day int) bool { return s>>day&1 != 0 }

// With returns the set with a day added.
func (s DaySet) With(day int) DaySet { return s | 1<<day }

// Len returns the number of days in the set.
func (s DaySet) Len() int { return bits.OnesCount16(uint16(s)) }

// All yields the days in rising order.
func (s DaySet) All() iter.Seq[int] {
	return func(yield func(int) bool) {
		for rest := uint16(s); rest != 0; rest &= rest - 1 {
			if !yield(bits.TrailingZeros16(rest)) {
				return
			}
		}
	}
}

// DayEnds says when each day of an event ends at the doors, in Unix milliseconds and in rising order. It is empty for an
// event of one day.
type DayEnds []int64

// DayAt returns the first day that has not ended at a time, or the number of days if all have. So the doors may open early.
func (ends DayEnds) DayAt(ms int64) int {
	day, _ := slices.BinarySearch(ends, ms+1)
	return day
}

// DayCount counts the guests of one day, without add-ons.
type DayCount struct {
	Tickets int // that are valid for this day, or have entered on it
	Arrived int // that have entered on it
}
