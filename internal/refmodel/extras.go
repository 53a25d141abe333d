package refmodel

import (
	"slices"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/command"
)

// This file adds two features to the reference model: extras (such as parking), and price types that need an access
// code.

// noAllocation marks extras such as parking, which belong to none of the event's seat pools (allocations).
const noAllocation holdfast.AllocationIndex = 200

func (e *modelEvent) isExtra(u holdfast.SeatIndex) bool { return e.spec.Tiers[e.units[u].tier].Extra }

func (e *modelEvent) withoutExtras(units []holdfast.SeatIndex) []holdfast.SeatIndex {
	return slices.DeleteFunc(slices.Clone(units), e.isExtra)
}

// pickAll picks the requested seats, and then the requested extras (such as parking). If the request contains nothing
// but extras, the hold keeps its current seats.
func (e *modelEvent) pickAll(code holdfast.AccessCode, req seatRequest) modelPick {
	var extras, seats []command.SeatSelection
	changed := map[int]bool{}
	for _, selection := range req.selections {
		if selection.Kind == command.SelectExtra {
			extras, changed[int(selection.Section)] = append(extras, selection), true
		} else {
			seats = append(seats, selection)
		}
	}
	got := modelPick{holdfast.OK, e.withoutExtras(req.ownSeats)}
	if req.selections = seats; len(seats) > 0 {
		if got = e.pickWithCode(code, req); got.outcome != holdfast.OK {
			return got
		}
	}
	for _, u := range req.ownSeats {
		if e.isExtra(u) && !changed[e.units[u].section] {
			got.units = append(got.units, u)
		}
	}
	for _, selection := range extras {
		for u := range holdfast.SeatIndex(len(e.units)) {
			if selection.Count > 0 && e.units[u].section == int(selection.Section) && e.freeFor(req, nil)(u) {
				got.units, selection.Count = append(got.units, u), selection.Count-1
			}
		}
		if selection.Count > 0 {
			return modelPick{outcome: holdfast.ExtraUnavailable}
		}
	}
	return got
}

// lacksCodeFor reports whether a price type requires an access code that the hold does not have.
func (h *modelHold) lacksCodeFor(priceType holdfast.PriceTypeIndex) bool {
	return priceType != 0 && h.event.spec.Prices.Types[priceType].NeedsCode && h.event.codes[h.code].PriceType != priceType
}

// giveCodePrice gives the hold's seats the special price that its access code unlocks, up to that price's limit per
// order. The argument is the hold as it was before the current command. Seats that the hold already had under the same
// code keep their price.
func (h *modelHold) giveCodePrice(before modelHold) {
	e, priceType, count := h.event, h.event.codes[h.code].PriceType, uint8(0)
	for _, u := range h.units {
		if h.code != before.code && h.lacksCodeFor(h.priceTypes[u]) {
			h.priceTypes[u] = 0
		}
		if h.priceTypes[u] == priceType {
			count++
		}
	}
	for _, u := range e.withoutExtras(h.units) {
		if priceType == 0 || h.priceTypes[u] != 0 || h.code == before.code && slices.Contains(before.units, u) {
			continue
		}
		if most := e.spec.Prices.Types[priceType].PerOrderMax; most == 0 || count < most {
			h.priceTypes[u], count = priceType, count+1
		}
	}
}
