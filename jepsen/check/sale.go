package check

import (
	"cmp"
	"math"
	"slices"

	"github.com/anishathalye/porcupine"

	"github.com/holdfast-db/holdfast"
	"github.com/holdfast-db/holdfast/jepsen/history"
	"github.com/holdfast-db/holdfast/jepsen/model"
)

// Sale checks that opening, pausing and closing the sale are linearizable with buyers' requests: some order of the
// operations must explain which requests found the sale open. It does not need the Raft log.
func Sale(h *history.History) []Violation {
	if p, ok := sale(h); ok {
		return findOrder(p.name, p.model, p.operations)
	}
	return nil
}

func sale(h *history.History) (p searchPart, ok bool) {
	p = searchPart{name: "the sale", model: model.SaleModel()}
	asked := map[holdfast.SaleState][]porcupine.Operation{} // requests for seats, by the state of the sale that they found
	for i := range h.Operations {
		o := &h.Operations[i]
		in, out := model.SaleInput{}, model.SaleOutput{Unknown: o.Unknown(), Was: holdfast.SaleOpen}
		switch o.Outcome {
		case holdfast.EventPaused:
			out.Was = holdfast.SalePaused
		case holdfast.EventClosed:
			out.Was = holdfast.SaleClosed
		case holdfast.CommandExpired: // this refusal says nothing about the state of the sale
			continue
		}
		switch {
		case o.Kind == history.SetSale:
			ok, in.Set = true, o.Sale
			if o.Outcome == holdfast.OK {
				out.Was = o.Sale
			}
		case o.Unknown() || o.Kind != history.Hold && o.Kind != history.Swap:
			continue
		}
		one := porcupine.Operation{ClientId: o.Client, Call: int64(o.Call), Return: end(o), Input: in, Output: out}
		if in.Set == 0 {
			asked[out.Was] = append(asked[out.Was], one)
		} else {
			p.operations = append(p.operations, one)
		}
	}
	for _, found := range asked {
		p.operations = append(p.operations, withoutImplied(found)...)
	}
	return p, ok
}

// withoutImplied drops redundant requests, to keep the linearizability search feasible. All given requests saw the same
// sale state. A request whose time span contains that of another is redundant, because both can be linearized at the
// same instant.
func withoutImplied(asked []porcupine.Operation) (some []porcupine.Operation) {
	slices.SortFunc(asked, func(a, b porcupine.Operation) int {
		return cmp.Or(cmp.Compare(b.Call, a.Call), cmp.Compare(a.Return, b.Return))
	})
	first := int64(math.MaxInt64) // earliest return time among the later calls
	for _, one := range asked {
		if one.Return < first {
			first, some = one.Return, append(some, one)
		}
	}
	return some
}
