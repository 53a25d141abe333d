package history

import (
	"fmt"
	"slices"
	"time"
)

// AnswerTimes are the instants at which commands were answered, in order.
type AnswerTimes []time.Duration

// AnswerTimesOf returns the times at which commands were answered. Reads are ignored.
func AnswerTimesOf(operations []Operation) (a AnswerTimes) {
	for i := range operations {
		if o := &operations[i]; o.Kind != Read && !o.Unknown() {
			a = append(a, o.Return)
		}
	}
	slices.Sort(a)
	return a
}

// LongestGap returns the longest interval in [from, until] during which no command was answered.
func (a AnswerTimes) LongestGap(from, until time.Duration) (longest time.Duration) {
	at, _ := slices.BinarySearch(a, from)
	before := from
	for _, next := range append(a[at:len(a):len(a)], until) {
		next = min(next, until)
		longest = max(longest, next-before)
		before = next
	}
	return longest
}

// The limits for write gaps on an otherwise idle machine.
const (
	SingleFaultGapMax = 2 * time.Second // during and after a fault of one node or link
	RecoveryGapMax    = 5 * time.Second // after any fault has ended
)

// WriteGaps are the longest times in which one of the shards answered no command.
type WriteGaps struct {
	Overall  time.Duration // from the start of a fault until the next one
	Recovery time.Duration // from its end until the next one
}

// WriteGaps measures the gaps around a fault. end is when the clients stopped.
func (f Fault) WriteGaps(byShard []AnswerTimes, end time.Duration) (g WriteGaps) {
	for _, answers := range byShard {
		g.Overall = max(g.Overall, answers.LongestGap(min(f.From, end), min(f.Until, end)))
		// A gap that is open when the next fault begins ends there, and the rest counts for that fault.
		g.Recovery = max(g.Recovery, answers.LongestGap(min(f.Healed, end), min(f.Until, end)))
	}
	return g
}

// CheckGaps returns an error if a gap exceeds its limit.
func (f Fault) CheckGaps(g WriteGaps) error {
	switch {
	case f.Single && g.Overall > SingleFaultGapMax:
		return fmt.Errorf("%v: a shard took no writes for %v; the limit is %v", f.Names, g.Overall, SingleFaultGapMax)
	case g.Recovery > RecoveryGapMax:
		return fmt.Errorf("after %v: a shard took no writes for %v; the limit is %v", f.Names, g.Recovery, RecoveryGapMax)
	}
	return nil
}
