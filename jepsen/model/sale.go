package model

import (
	"github.com/anishathalye/porcupine"

	"github.com/holdfast-db/holdfast"
)

// SaleInput is an operation in SaleModel: either a change of the sale's state, or a request for seats.
type SaleInput struct {
	Set holdfast.SaleState // the state to set; 0 if the operation is a request for seats
}

type SaleOutput struct {
	Unknown bool
	Was     holdfast.SaleState // the state that was set, or that a request for seats observed
}

// SaleModel models the state of a sale. The sale starts open, and its state cannot change once it is closed.
func SaleModel() porcupine.Model {
	m := porcupine.NondeterministicModel{
		Init: func() []any { return []any{holdfast.SaleOpen} },
		Step: func(state, input, output any) []any {
			now, in, out := state.(holdfast.SaleState), input.(SaleInput), output.(SaleOutput)
			may := in.Set != 0 && (now != holdfast.SaleClosed || in.Set == now)
			switch {
			case out.Unknown && may && in.Set != now:
				return []any{now, in.Set}
			case out.Unknown:
				return []any{now}
			case may && out.Was == in.Set:
				return []any{in.Set}
			case !may && out.Was == now:
				return []any{now}
			}
			return nil
		},
		DescribeOperation: func(input, output any) string {
			in, out := input.(SaleInput), output.(SaleOutput)
			what := "request seats"
			if in.Set != 0 {
				what = "set " + in.Set.String()
			}
			if out.Unknown {
				return what + " → ?"
			}
			return what + " → " + out.Was.String()
		},
		DescribeState: func(state any) string { return state.(holdfast.SaleState).String() },
	}
	return m.ToModel()
}
