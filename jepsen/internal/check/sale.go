package check

import (
	"cmp"
	"math"
	"slices"

	"github.com/anishathalye/porcupine"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/jepsen/internal/history"
	"github.com/holdfast-db/holdfast/jepsen/internal/sequential"
)

// Sale checks that opening, pausing and closing the sale are linearizable with buyers' requests: some order of the
// operations must explain which requests found the sale open. It does not need the Raft log.
func Sale(h *history.History) []Violation {
	if p, ok := salePart(h); ok {
		return checkLinearizable(p.name, p.model, p.operations)
	}
	return nil
}

func salePart(h *history.History) (p searchPart, ok bool) {
	p = searchPart{name: "the sale", model: sequential.SaleModel()}
	requests := map[holdfast.SaleState][]porcupine.Operation{} // by the sale state that they found
	for i := range h.Operations {
		o := &h.Operations[i]
		in := sequential.SaleInput{}
		out := sequential.SaleOutput{Unknown: o.Unknown(), State: holdfast.SaleOpen}
		switch o.Outcome {
		case holdfast.EventPaused:
			out.State = holdfast.SalePaused
		case holdfast.EventClosed:
			out.State = holdfast.SaleClosed
		case holdfast.CommandExpired: // this refusal says nothing about the state of the sale
			continue
		}
		switch {
		case o.Kind == history.SetSale:
			ok = true
			in.Set = o.Sale
			if o.Outcome == holdfast.OK {
				out.State = o.Sale
			}
		case o.Unknown() || o.Kind != history.Hold && o.Kind != history.Swap:
			continue
		}
		one := porcupine.Operation{
			ClientId: o.Client,
			Call:     int64(o.Call),
			Return:   returnTime(o),
			Input:    in,
			Output:   out,
		}
		if in.Set == 0 {
			requests[out.State] = append(requests[out.State], one)
		} else {
			p.operations = append(p.operations, one)
		}
	}
	for _, found := range requests {
		p.operations = append(p.operations, withoutImplied(found)...)
	}
	return p, ok
}

// withoutImplied drops redundant requests, to keep the linearizability search feasible. All given requests must have
// seen the same state of the sale. If request A began before request B and returned after B, then A is redundant: it
// can be linearized at the same instant as B.
func withoutImplied(requests []porcupine.Operation) (kept []porcupine.Operation) {
	slices.SortFunc(requests, func(a, b porcupine.Operation) int {
		return cmp.Or(cmp.Compare(b.Call, a.Call), cmp.Compare(a.Return, b.Return))
	})
	first := int64(math.MaxInt64) // earliest return time among the later calls
	for _, one := range requests {
		if one.Return < first {
			first = one.Return
			kept = append(kept, one)
		}
	}
	return kept
}
