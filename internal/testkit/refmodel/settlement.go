package refmodel

import (
	"slices"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
)

// putDeduction keeps one deduction of each name, in the place where that name was first entered.
func (m *model) putDeduction(e *modelEvent, c *command.PutDeduction) holdfast.Outcome {
	var next []holdfast.Deduction
	isNew := true
	for _, d := range e.deductions {
		if d.Name == c.Deduction.Name {
			d = c.Deduction
			isNew = false
		}
		next = append(next, d)
	}
	if isNew {
		next = append(next, c.Deduction)
	}
	next = slices.DeleteFunc(next, func(d holdfast.Deduction) bool { return d.AmountMinor+d.PerTicketMinor+int64(d.Bps) == 0 })
	if len(next) > holdfast.DeductionsMax {
		return holdfast.EventConflict
	}
	e.deductions = next
	return holdfast.OK
}

// notePeaks remembers the size of each allocation that the next description keeps.
func (e *modelEvent) notePeaks(next *eventspec.Spec) {
	most := map[string]uint32{}
	for _, a := range e.spec.Allocations {
		if eventspec.IndexOfID(next.Allocations, a.ID) >= 0 {
			most[a.ID] = max(e.mostAllocated[a.ID], a.Size())
		}
	}
	e.mostAllocated = most
}
