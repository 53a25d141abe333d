package history

import (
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
