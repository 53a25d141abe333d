package order

import (
	"fmt"
	"math"
	"testing"
)

func TestOrderOfEvaluation(t *testing.T) {
	var c Counter
	got := fmt.Sprintln(c.ShortCircuit(false, true), c.ShortCircuit(true, false), c.ShortCircuit(true, true))
	got += fmt.Sprintln(Guarded(nil, 0), First(&c, nil))
	got += fmt.Sprintln(Decoded(1))
	got += fmt.Sprintln(Captured(1, 2))
	c.Spare = 1
	got += fmt.Sprintln(c.Counted())
	c.Linked()
	got += fmt.Sprintln(c.next.Calls, Replace([]int{1}, []int{2}), IsAtLeast(math.NaN(), 1), Distance(5, 3))
	if want := "false false true\nfalse 1\n5 true\n5 true\n2 true true\n7 [2] false 2\n"; got != want {
		t.Errorf("got\n%s, want\n%s", got, want)
	}
	if n := testing.AllocsPerRun(10, func() { First(&Counter{}, nil); Captured(1, 2); Guarded(nil, 0) }); n > 0 {
		t.Errorf("%v allocations", n)
	}
}
