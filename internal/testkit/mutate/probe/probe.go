// Package probe is the switch that mutated code calls. The overlay adds a copy of this file to the module, so it imports
// only the standard library. It starts no goroutine, and lets no argument escape to the heap, because tests count both.
package probe

import (
	"cmp"
	"fmt"
	"os"
	"strconv"
	"sync/atomic"
)

// The environment variables of a test program.
const (
	EnvOn     = "MUTATE_ON"     // the id of the mutant that is switched on; without it, all are off and observed
	EnvRecord = "MUTATE_RECORD" // the file that gets a line with an id and a Level whenever that level rises
)

// IDMax is the highest id of a mutant. Ids begin at 1.
const IDMax = 1000

// A Level says how close a test has come to noticing a mutant.
type Level int32

// The levels, in rising order.
const (
	NotExecuted Level = iota
	Executed
	MayDiffer // executed, and its result cannot be compared without side effects
	Differs
)

var (
	on, _  = strconv.Atoi(os.Getenv(EnvOn))
	record = os.Getenv(EnvRecord)
	levels [IDMax + 1]atomic.Int32
)

// On reports whether a mutant is switched on, and records whether it would compute another value. compare has no side
// effects, but may panic. It is nil if the values cannot be compared.
func On(id int, compare func() Level) bool {
	if (on == 0 || on == id) && Level(levels[id].Load()) < Differs {
		raise(id, levelOf(compare))
	}
	return on == id
}

// Compare returns the level of two values that are equal or not.
func Compare(equal bool) Level {
	if equal {
		return Executed
	}
	return Differs
}

// CompareLengths returns the level of two slices or maps, without reading their elements.
func CompareLengths(a, b int, areNil bool) Level {
	if a == b && !areNil {
		return MayDiffer
	}
	return Compare(a == b)
}

// Pick returns mutated if the mutant is switched on, and otherwise original.
func Pick[T any](id int, original, mutated T, compare func() Level) T {
	if On(id, compare) {
		return mutated
	}
	return original
}

// Address is Pick for addresses. If it were inlined, `return v, store(Address(…, &v, …))` could read v before the
// store, unlike the original.
//
//go:noinline
func Address[T any](id int, original, mutated *T, compare func() Level) *T {
	if On(id, compare) {
		return mutated
	}
	return original
}

// Less is a < b, or a <= b with orEqual. The mutant is the other of the two.
func Less[T cmp.Ordered](id int, a, b T, orEqual bool) bool {
	if On(id, func() Level { return Compare(a != b) }) {
		orEqual = !orEqual
	}
	return a < b || orEqual && a == b
}

// Greater is a > b, or a >= b with orEqual. The mutant is the other of the two.
func Greater[T cmp.Ordered](id int, a, b T, orEqual bool) bool { return Less(id, b, a, orEqual) }

// Chain is `first && rest()` if neutral is true, and `first || rest()` if it is false. The mutant ignores first. With
// the mutant off, a short circuit calls rest only if it has no side effects.
func Chain(id int, neutral, first, restIsPure bool, rest func() bool) bool {
	switch {
	case first == neutral:
		On(id, func() Level { return Executed })
		return rest()
	case on == id:
		result := rest()
		raise(id, Compare(result == first))
		return result
	case restIsPure:
		On(id, func() Level { return Compare(rest() == first) })
	default:
		On(id, nil)
	}
	return first
}

func levelOf(compare func() Level) (level Level) {
	if compare == nil {
		return MayDiffer
	}
	defer func() {
		if recover() != nil {
			level = Differs
		}
	}()
	return compare()
}

// raise writes at once, because a test program can end at any moment.
func raise(id int, level Level) {
	old := levels[id].Load()
	if old >= int32(level) || record == "" {
		return
	}
	f, err := os.OpenFile(record, os.O_WRONLY|os.O_APPEND, 0)
	if err != nil {
		panic(err)
	}
	defer f.Close()
	if _, err := fmt.Fprintln(f, id, level); err != nil {
		panic(err)
	}
	levels[id].CompareAndSwap(old, int32(level))
}
