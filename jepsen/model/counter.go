package model

import (
	"fmt"

	"github.com/anishathalye/porcupine"
)

// CounterInput takes units from a counter, or returns them if Take is negative.
type CounterInput struct{ Take int }

type CounterOutput struct {
	Unknown bool
	Refused bool // not enough units were left
}

// CounterModel models a limited number of units: the capacity of a section, or the limit of a buyer.
func CounterModel(most int) porcupine.Model {
	m := porcupine.NondeterministicModel{
		Init: func() []any { return []any{most} },
		Step: func(state, input, output any) []any {
			left, in, out := state.(int), input.(CounterInput), output.(CounterOutput)
			after := left - in.Take
			possible := after >= 0 && after <= most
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
