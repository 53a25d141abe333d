package check

import (
	"bytes"
	"cmp"
	"math"
	"slices"
	"sort"

	"github.com/anishathalye/porcupine"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/jepsen/internal/history"
	"github.com/holdfast-db/holdfast/jepsen/internal/sequential"
)

// SmallestFailure renders the smallest linearizability violation in h as an HTML page. Among the seats, holds and
// counters that fail the check, it picks the one with the fewest operations. The page shows these operations up to the
// first impossible answer.
func SmallestFailure(h *history.History) (page []byte, ok bool) {
	parts := []searchPart{}
	if h.HoldTTL > expiringTTLMax {
		parts = counterParts(h)
	}
	if p, ok := salePart(h); ok {
		parts = append(parts, p)
	}
	parts = append(parts, searchParts(h)...)
	var smallest searchPart
	for _, part := range parts {
		if porcupine.CheckOperationsTimeout(part.model, part.operations, searchTimeout) != porcupine.Illegal {
			continue
		}
		part.operations = shortestFailingPrefix(part.model, part.operations)
		if smallest.operations == nil || len(part.operations) < len(smallest.operations) {
			smallest = part
		}
	}
	if smallest.operations == nil {
		return nil, false
	}
	_, info := porcupine.CheckOperationsVerbose(smallest.model, smallest.operations, searchTimeout)
	var html bytes.Buffer
	if err := porcupine.Visualize(smallest.model, info, &html); err != nil {
		return nil, false
	}
	return html.Bytes(), true
}

// shortestFailingPrefix returns the shortest prefix of ops that is not linearizable. Operations that are still running
// at the end of that prefix get an unknown outcome.
func shortestFailingPrefix(m porcupine.Model, ops []porcupine.Operation) []porcupine.Operation {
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
				o.Output = unknownOutput(o.Output)
			}
			some = append(some, o)
		}
		return some
	}
	// Once a prefix of the history fails the check, all longer prefixes fail too. So binary search finds the shortest
	// one.
	n := sort.Search(len(byReturn), func(i int) bool {
		return porcupine.CheckOperationsTimeout(m, until(i+1), searchTimeout) == porcupine.Illegal
	})
	if n == len(byReturn) {
		return ops
	}
	return until(n + 1)
}

// unknownOutput returns the value that means "no answer", of the same type as output.
func unknownOutput(output any) any {
	switch output.(type) {
	case sequential.CounterOutput:
		return sequential.CounterOutput{Unknown: true}
	case sequential.HoldOutput:
		return sequential.HoldOutput{}
	case sequential.SaleOutput:
		return sequential.SaleOutput{Unknown: true}
	}
	return sequential.SeatOutput{State: holdfast.Available}
}
