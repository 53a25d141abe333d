package fsm

// This file has what a settlement statement needs beside the orders: the organizer's deductions, and how many tickets the
// allocations have given back.

import (
	"slices"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/fsm/view"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
)

func init() { handleChange((*Machine).putDeduction) }

// putDeduction adds a deduction, replaces the one of the same name, or removes that.
func (m *Machine) putDeduction(e *event, c *command.PutDeduction) holdfast.Outcome {
	all := slices.Clone(e.Deductions)
	at := slices.IndexFunc(all, func(d holdfast.Deduction) bool { return d.Name == c.Deduction.Name })
	switch {
	case at < 0 && c.Deduction.IsEmpty():
	case c.Deduction.IsEmpty():
		all = slices.Delete(all, at, at+1)
	case at >= 0:
		all[at] = c.Deduction
	case len(all) == holdfast.DeductionsMax:
		return e.refuse(c, conflict("name", "a date can have %d deductions: combine some", holdfast.DeductionsMax))
	default:
		all = append(all, c.Deduction)
	}
	e.Deductions = append([]holdfast.Deduction(nil), all...)
	return holdfast.OK
}

// allocationPeak is the most tickets that an allocation has had since its event was published. It is kept only while the
// allocation has fewer.
type allocationPeak struct {
	_          struct{} `cbor:",toarray"`
	Allocation string   // its id
	Tickets    uint32
}

// rememberAllocationPeaks is called when the event's description has replaced old.
func (e *event) rememberAllocationPeaks(old *eventspec.Spec) {
	if old.Status == eventspec.StatusDraft {
		return
	}
	var peaks []allocationPeak
	for i := range e.spec.Allocations {
		now := &e.spec.Allocations[i]
		peak := e.peakOf(now.ID)
		if at := eventspec.IndexOfID(old.Allocations, now.ID); at >= 0 {
			peak = max(peak, old.Allocations[at].Size())
		}
		if peak > now.Size() {
			peaks = append(peaks, allocationPeak{Allocation: now.ID, Tickets: peak})
		}
	}
	e.AllocationPeaks = peaks
}

func (e *event) peakOf(allocation string) uint32 {
	for _, peak := range e.AllocationPeaks {
		if peak.Allocation == allocation {
			return peak.Tickets
		}
	}
	return 0
}

// statement adds up an event's orders. It calls pause before each.
func (sv *StateView) statement(id holdfast.EventID, pause func()) view.Statement {
	statement := sv.statementWithoutSeasons(id, pause)
	statement.Season = sv.state.seasonSums(sv.event(id), pause)
	return statement
}

func (sv *StateView) statementWithoutSeasons(id holdfast.EventID, pause func()) view.Statement {
	e := sv.event(id)
	givenBack := make([]int, len(e.spec.Allocations))
	for i := range e.spec.Allocations {
		a := &e.spec.Allocations[i]
		givenBack[i] = max(int(e.peakOf(a.ID))-int(a.Size()), 0)
	}
	tally := view.NewStatementTally(e.spec, e.units.Layout(e.spec), e.units.State, givenBack, sv.state.wallMs)
	for unit := range holdfast.SeatIndex(e.units.Len()) {
		if e.units.IsMarked(unit) && e.units.State(unit) == holdfast.Sold {
			tally.AddSeasonSeat(unit)
		}
	}
	for o := range sv.Orders(id) {
		pause()
		tally.AddOrder(&o)
	}
	return tally.Statement(e.Deductions)
}
