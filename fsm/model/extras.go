package model

import (
	"slices"

	"github.com/holdfast-db/holdfast"
	"github.com/holdfast-db/holdfast/fsm/command"
)

// This file adds two features to the reference model: extras (such as parking), and price types that need an access
// code.

// noAllocation is a placeholder allocation for extras, which belong to no real allocation.
const noAllocation holdfast.AllocationIndex = 200

func (e *modelEvent) extra(u holdfast.SeatIndex) bool { return e.spec.Tiers[e.units[u].tier].Extra }

func (e *modelEvent) tickets(units []holdfast.SeatIndex) []holdfast.SeatIndex {
	return slices.DeleteFunc(slices.Clone(units), e.extra)
}

// pickAll picks the requested seats, and then the requested extras (such as parking). If the request contains nothing
// but extras, the hold keeps its current seats.
func (e *modelEvent) pickAll(code holdfast.AccessCode, a modelSelection) modelPick {
	var extras, seats []command.SeatSelection
	changed := map[int]bool{}
	for _, selection := range a.wants {
		if selection.Kind == command.SelectExtra {
			extras, changed[int(selection.Section)] = append(extras, selection), true
		} else {
			seats = append(seats, selection)
		}
	}
	got := modelPick{holdfast.OK, e.tickets(a.own)}
	if a.wants = seats; len(seats) > 0 {
		if got = e.pickWith(code, a); got.outcome != holdfast.OK {
			return got
		}
	}
	for _, u := range a.own {
		if e.extra(u) && !changed[e.units[u].section] {
			got.units = append(got.units, u)
		}
	}
	for _, selection := range extras {
		for u := range holdfast.SeatIndex(len(e.units)) {
			if selection.Count > 0 && e.units[u].section == int(selection.Section) && e.freeFor(a, nil)(u) {
				got.units, selection.Count = append(got.units, u), selection.Count-1
			}
		}
		if selection.Count > 0 {
			return modelPick{outcome: holdfast.ExtraUnavailable}
		}
	}
	return got
}

// locked reports whether a price type requires an access code that the hold does not have.
func (h *modelHold) locked(kind holdfast.PriceTypeIndex) bool {
	return kind != 0 && h.event.spec.Prices.Types[kind].NeedsCode && h.event.codes[h.code].PriceType != kind
}

// giveCodePrice applies the price type of the hold's access code to its seats, skipping seats that were already held
// under the same code.
func (h *modelHold) giveCodePrice(before modelHold) {
	e, kind, count := h.event, h.event.codes[h.code].PriceType, uint8(0)
	for _, u := range h.units {
		if h.code != before.code && h.locked(h.kinds[u]) {
			h.kinds[u] = 0
		}
		if h.kinds[u] == kind {
			count++
		}
	}
	for _, u := range e.tickets(h.units) {
		if kind == 0 || h.kinds[u] != 0 || h.code == before.code && slices.Contains(before.units, u) {
			continue
		}
		if most := e.spec.Prices.Types[kind].PerOrderMax; most == 0 || count < most {
			h.kinds[u], count = kind, count+1
		}
	}
}
