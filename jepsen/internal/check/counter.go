package check

import (
	"fmt"
	"slices"

	"github.com/anishathalye/porcupine"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/jepsen/internal/history"
	"github.com/holdfast-db/holdfast/jepsen/internal/sequential"
)

// Counters checks each buyer's ticket limit and each general-admission section's capacity, by modelling them as
// linearizable counters. It needs neither the Raft log nor seat numbers. It does nothing if holds can expire, because
// an expiry changes a counter without a recorded operation; Replay covers that case.
func Counters(h *history.History) (found []Violation) {
	if h.HoldTTL <= expiringTTLMax {
		return nil
	}
	for _, p := range counterParts(h) {
		found = append(found, checkLinearizable(p.name, p.model, p.operations)...)
	}
	return found
}

// searchPart is a subset of a history, such as the operations on one seat, that can be checked for linearizability on
// its own.
type searchPart struct {
	name       string
	model      porcupine.Model
	operations []porcupine.Operation
}

func counterParts(h *history.History) (parts []searchPart) {
	if h.SeatsPerBuyer > 0 {
		buyers := map[holdfast.BuyerID][]porcupine.Operation{}
		for i := range h.Operations {
			o := &h.Operations[i]
			if one, ok := counterOperation(o, unitsTaken(o), holdfast.BuyerOverLimit); ok {
				buyers[o.Buyer] = append(buyers[o.Buyer], one)
			}
		}
		for buyer, ops := range buyers {
			parts = append(parts,
				searchPart{fmt.Sprintf("limit of %s", buyer), sequential.CounterModel(h.SeatsPerBuyer), ops})
		}
	}
	return append(parts, generalAdmissionParts(h)...)
}

// generalAdmissionParts returns one linearizability check for each general admission section, modelled as a counter. It
// skips sections whose capacity changed during the run, because tickets were added or blocked.
func generalAdmissionParts(h *history.History) (parts []searchPart) {
	general := map[holdfast.SectionIndex]*searchPart{}
	for _, b := range h.Layout {
		if b.General {
			general[b.Section] = &searchPart{
				name:  fmt.Sprintf("capacity of section %d", b.Section),
				model: sequential.CounterModel(b.Count),
			}
		}
	}
	sectionOf := func(s holdfast.SeatIndex) holdfast.SectionIndex {
		for _, b := range h.Layout {
			if b.General && b.First <= s && s < b.First+holdfast.SeatIndex(b.Count) {
				return b.Section
			}
		}
		return holdfast.AnySection
	}
	for i := range h.Operations {
		switch o := &h.Operations[i]; {
		case o.Kind == history.Block || o.Kind == history.Unblock:
			for _, s := range o.Seats {
				delete(general, sectionOf(s))
			}
		case o.Kind == history.PutEvent:
			for _, b := range o.EventChange.Added {
				delete(general, b.Section)
			}
		}
	}
	for i := range h.Operations {
		o := &h.Operations[i]
		for section, units := range unitsBySection(o, sectionOf) {
			p := general[section]
			var refusals []holdfast.Outcome
			// If the request asked only for this section, a refusal proves that the section had too few free tickets.
			if len(o.MoreSelections) == 0 && o.Selection != nil && o.Selection.Section == section {
				refusals = []holdfast.Outcome{holdfast.NotEnough, holdfast.SoldOut}
			}
			if one, ok := counterOperation(o, units, refusals...); ok && p != nil {
				p.operations = append(p.operations, one)
			}
		}
	}
	for _, p := range general {
		parts = append(parts, *p)
	}
	return parts
}

// unitsTaken returns how many units an operation counts against its buyer's limit. It is negative if the operation
// releases units.
func unitsTaken(o *history.Operation) int {
	switch o.Kind {
	case history.Hold, history.Swap:
		return o.Units() - len(o.PreviousSeats)
	case history.Release:
		return -len(o.Seats)
	}
	return 0
}

// unitsBySection returns how many units an operation takes from each section. It counts the operation's seats or, if
// those are unknown, the requested quantities.
func unitsBySection(
	o *history.Operation, sectionOf func(holdfast.SeatIndex) holdfast.SectionIndex,
) map[holdfast.SectionIndex]int {
	units := map[holdfast.SectionIndex]int{}
	count := func(seats []holdfast.SeatIndex, each int) {
		for _, s := range seats {
			units[sectionOf(s)] += each
		}
	}
	switch o.Kind {
	case history.Release:
		count(o.Seats, -1)
	case history.Hold, history.Swap:
		count(o.PreviousSeats, -1)
		count(o.Seats, 1)
		if o.Seats == nil && o.Selection != nil {
			for _, b := range append([]history.Selection{*o.Selection}, o.MoreSelections...) {
				count(b.Seats, 1)
				if b.General {
					units[b.Section] += b.Count
				}
			}
		}
	}
	delete(units, holdfast.AnySection) // ignore numbered seats: only general admission is checked as a counter
	return units
}

// counterOperation translates o into an operation on a counter of available seats. ok is false if o's answer says nothing
// about that counter, for example if o was refused for a reason that the refusals argument does not list.
func counterOperation(
	o *history.Operation, takes int, refusals ...holdfast.Outcome,
) (one porcupine.Operation, ok bool) {
	switch o.Kind {
	case history.Hold, history.Release, history.Swap:
	default:
		return one, false
	}
	out := sequential.CounterOutput{Unknown: o.Unknown(), Refused: slices.Contains(refusals, o.Outcome)}
	if !out.Unknown && o.Outcome != holdfast.OK && !out.Refused {
		return one, false
	}
	return porcupine.Operation{
		ClientId: o.Client,
		Call:     int64(o.Call),
		Return:   returnTime(o),
		Input:    sequential.CounterInput{Take: takes},
		Output:   out,
	}, true
}
