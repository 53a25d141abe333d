package sequential

import (
	"github.com/anishathalye/porcupine"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// SaleInput is an operation in SaleModel: either a change of the sale's state, or a request for seats.
type SaleInput struct {
	Set holdfast.SaleState // the state to set; 0 if the operation is a request for seats
}

type SaleOutput struct {
	Unknown bool
	State   holdfast.SaleState // the state that was set, or that a request for seats observed
}

// SaleModel models the state of a sale. The sale starts open, and its state cannot change once it is closed.
func SaleModel() porcupine.Model {
	m := porcupine.NondeterministicModel{
		Init: func() []any { return []any{holdfast.SaleOpen} },
		Step: func(state, input, output any) []any {
			current := state.(holdfast.SaleState)
			in := input.(SaleInput)
			out := output.(SaleOutput)
			canSet := in.Set != 0 && (current != holdfast.SaleClosed || in.Set == current)
			switch {
			case out.Unknown && canSet && in.Set != current:
				return []any{current, in.Set}
			case out.Unknown:
				return []any{current}
			case canSet && out.State == in.Set:
				return []any{in.Set}
			case !canSet && out.State == current:
				return []any{current}
			}
			return nil
		},
		DescribeOperation: func(input, output any) string {
			in := input.(SaleInput)
			out := output.(SaleOutput)
			what := "request seats"
			if in.Set != 0 {
				what = "set " + in.Set.String()
			}
			if out.Unknown {
				return what + " → ?"
			}
			return what + " → " + out.State.String()
		},
		DescribeState: func(state any) string { return state.(holdfast.SaleState).String() },
	}
	return m.ToModel()
}
