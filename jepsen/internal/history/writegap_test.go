package history

import (
	"testing"
	"time"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

func TestTheLongestTimeWithoutAnAnswer(t *testing.T) {
	var operations []Operation
	for _, at := range []time.Duration{50, 10, 30, 11} { // deliberately unsorted
		operations = append(operations, Operation{Kind: Sell, Outcome: holdfast.OK, Return: at})
	}
	operations = append(operations, Operation{Kind: Read, Outcome: holdfast.OK, Return: 20},
		Operation{Kind: Hold, Call: 25})
	answers := AnswerTimesOf(operations)
	for _, c := range []struct{ from, until, want time.Duration }{
		{0, 60, 20},  // the longest gap is between the answers at 30 and 50
		{10, 30, 19}, // the longest gap is from 11 to 30; the read at 20 does not count
		{12, 20, 8},  // no answer falls in the range, so all of it is one gap
		{32, 100, 50},
		{31, 40, 9},
	} {
		if got := answers.LongestGap(c.from, c.until); got != c.want {
			t.Errorf("from %d until %d: %d, want %d", c.from, c.until, got, c.want)
		}
	}
}

func TestLimitsOfWriteGaps(t *testing.T) {
	// The fault lasts from second 10 to 20. One shard always answers, the other not between two of its answers.
	for _, c := range []struct {
		single      bool
		from, until time.Duration
		fails       bool
	}{
		{true, 11, 13, false}, {true, 11, 14, true}, {true, 19, 22, true}, {true, 1, 9, false},
		{false, 10, 25, false}, {false, 10, 26, true}, {false, 22, 28, true}, {false, 29, 40, false},
	} {
		var steady, pausing AnswerTimes
		for second := range time.Duration(41) {
			steady = append(steady, second*time.Second)
			if second <= c.from || second >= c.until {
				pausing = append(pausing, second*time.Second)
			}
		}
		f := Fault{Single: c.single, From: 10 * time.Second, Healed: 20 * time.Second, Until: 40 * time.Second}
		if err := f.CheckGaps(f.WriteGaps([]AnswerTimes{steady, pausing, steady}, 30*time.Second)); (err != nil) != c.fails {
			t.Errorf("%+v: %v, want an error: %v", c, err, c.fails)
		}
	}
}
