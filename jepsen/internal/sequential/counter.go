package sequential

import (
	"fmt"

	"github.com/anishathalye/porcupine"
)

// CounterInput is an operation that subtracts Take from a counter. A negative Take increases the counter.
type CounterInput struct{ Take int }

type CounterOutput struct {
	Unknown bool
	Refused bool // the counter was lower than the requested amount
}

// CounterModel models a counter of remaining tickets, such as a section's capacity or a buyer's purchase limit. The
// counter starts at the given maximum and must stay between zero and that maximum.
func CounterModel(capacity int) porcupine.Model {
	m := porcupine.NondeterministicModel{
		Init: func() []any { return []any{capacity} },
		Step: func(state, input, output any) []any {
			left := state.(int)
			in := input.(CounterInput)
			out := output.(CounterOutput)
			after := left - in.Take
			possible := after >= 0 && after <= capacity
			switch {
			case out.Unknown && possible:
				return []any{left, after}
			case out.Unknown || out.Refused && !possible:
				return []any{left}
			case !out.Refused && possible:
				return []any{after}
			}
			return nil
		},
		DescribeOperation: func(input, output any) string {
			return fmt.Sprintf("take %d → %+v", input.(CounterInput).Take, output.(CounterOutput))
		},
		DescribeState: func(state any) string { return fmt.Sprintf("%d left", state.(int)) },
	}
	return m.ToModel()
}
