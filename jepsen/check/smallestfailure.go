package check

import (
	"bytes"
	"cmp"
	"math"
	"slices"
	"sort"

	"github.com/anishathalye/porcupine"

	"github.com/holdfast-db/holdfast"
	"github.com/holdfast-db/holdfast/jepsen/history"
	"github.com/holdfast-db/holdfast/jepsen/model"
)

// SmallestFailure renders the smallest linearizability violation in h as an HTML page. Among the seats, holds and
// counters that fail the check, it picks the one with the fewest operations, and shows those up to the first impossible
// answer.
func SmallestFailure(h *history.History) (page []byte, ok bool) {
	parts := []searchPart{}
	if h.HoldTTL > expiringTTLMax {
		parts = counters(h)
	}
	if p, ok := sale(h); ok {
		parts = append(parts, p)
	}
	parts = append(parts, searchParts(h)...)
	var least searchPart
	for _, one := range parts {
		if porcupine.CheckOperationsTimeout(one.model, one.operations, searchMax) != porcupine.Illegal {
			continue
		}
		one.operations = prefix(one.model, one.operations)
		if least.operations == nil || len(one.operations) < len(least.operations) {
			least = one
		}
	}
	if least.operations == nil {
		return nil, false
	}
	_, info := porcupine.CheckOperationsVerbose(least.model, least.operations, searchMax)
	var html bytes.Buffer
	if err := porcupine.Visualize(least.model, info, &html); err != nil {
		return nil, false
	}
	return html.Bytes(), true
}

// prefix returns the shortest prefix of ops that is not linearizable. Operations that are still running at the end of
// that prefix get an unknown outcome.
func prefix(m porcupine.Model, ops []porcupine.Operation) []porcupine.Operation {
	byReturn := slices.Clone(ops)
	slices.SortFunc(byReturn, func(a, b porcupine.Operation) int { return cmp.Compare(a.Return, b.Return) })
	until := func(n int) (some []porcupine.Operation) {
		end := byReturn[n-1].Return
		for _, o := range ops {
			if o.Call > end {
				continue
			}
			if o.Return > end {
				o.Return = math.MaxInt64
				o.Output = unknown(o.Output)
			}
			some = append(some, o)
		}
		return some
	}
	// If a prefix of the history is not linearizable, no longer prefix is either. So binary search finds the shortest
	// failing one.
	n := sort.Search(len(byReturn), func(i int) bool {
		return porcupine.CheckOperationsTimeout(m, until(i+1), searchMax) == porcupine.Illegal
	})
	if n == len(byReturn) {
		return ops
	}
	return until(n + 1)
}

// unknown returns the value that means "no answer", of the same type as output.
func unknown(output any) any {
	switch output.(type) {
	case model.CounterOutput:
		return model.CounterOutput{Unknown: true}
	case model.HoldOutput:
		return model.HoldOutput{}
	case model.SaleOutput:
		return model.SaleOutput{Unknown: true}
	}
	return model.SeatOutput{State: holdfast.Free}
}
