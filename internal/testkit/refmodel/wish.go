package refmodel

import (
	"cmp"
	"slices"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
)

// This file has the rules for seat wishes: see docs/concepts/admission.md.

func (e *modelEvent) validWish(allocation holdfast.AllocationIndex, w *command.Wish) bool {
	for _, s := range w.Sections {
		if s != holdfast.AnySection && (int(s) >= len(e.spec.Sections) || e.spec.IsAddOn(s)) {
			return false
		}
	}
	return w.Wheelchairs == 0 || e.isAccessible(allocation)
}

// pickWish returns the units of the first of the wish's sections that has all the tickets, or nil.
func (e *modelEvent) pickWish(req seatRequest, wish command.SeatSelection) []holdfast.SeatIndex {
	preferred := wish.Wish.Sections
	spaces := int(wish.Wish.Wheelchairs)
	if len(preferred) == 0 {
		preferred = []holdfast.SectionIndex{holdfast.AnySection}
	}
	for _, where := range preferred {
		seats := command.SeatSelection{Kind: command.SelectBest, Section: where, Tier: holdfast.AnyTier,
			Count: wish.Count, Adjacent: wish.Adjacent}
		var units []holdfast.SeatIndex
		if spaces > 0 {
			units = e.pickWheelchair(req, seats, spaces, nil)
		} else {
			units = e.pickAny(req, seats, nil)
		}
		for s := range holdfast.SectionIndex(len(e.spec.Sections)) {
			switch {
			case units != nil || where != holdfast.AnySection && where != s:
			case spaces == 0:
				units = e.pickPlaces(req, command.SeatSelection{Kind: command.SelectGeneral, Section: s, Count: wish.Count})
			case !wish.Adjacent:
				units = e.pickApart(req, s, int(wish.Count), spaces)
			}
		}
		if units != nil {
			return units
		}
	}
	return nil
}

// pickApart seats a party in one section: one companion beside each wheelchair, and the others on ordinary seats.
func (e *modelEvent) pickApart(
	req seatRequest, s holdfast.SectionIndex, people, spaces int,
) (units []holdfast.SeatIndex) {
	seats := command.SeatSelection{Kind: command.SelectBest, Section: s, Tier: holdfast.AnyTier}
	for i := range spaces {
		seats.Count = 1
		if i < people-spaces {
			seats.Count = 2
		}
		group := e.pickWheelchair(req, seats, 1, units)
		if group == nil {
			return nil
		}
		units = append(units, group...)
	}
	if req.ordinary != req.allocation {
		req.allocation = req.ordinary
		seats.Count = uint8(people - len(units))
		units = append(units, e.pickBest(req, seats, units)...)
	}
	if len(units) < people {
		return nil
	}
	return units
}

// fullPrice returns what a ticket of the hold would cost alone in an order.
func (h *modelHold) fullPrice(u holdfast.SeatIndex) int64 {
	alone := h.clone()
	alone.units = []holdfast.SeatIndex{u}
	return alone.bill(holdfast.PromoCode{}).totals().Total()
}

func (h *modelHold) mostExpensiveTicket() holdfast.SeatIndex {
	return slices.MaxFunc(h.event.withoutAddOns(h.units), func(a, b holdfast.SeatIndex) int {
		return cmp.Compare(h.fullPrice(a), h.fullPrice(b))
	})
}

// chooseUpTo is choose for a wish. While a ticket costs more than priceMax, it adds the most expensive one's tier to tooExpensive.
func (m *model) chooseUpTo(priceMax int64, tooExpensive *[]holdfast.TierIndex, h *modelHold, asked holdfast.AllocationIndex,
	code holdfast.AccessCode, selections []command.SeatSelection) (*modelHold, holdfast.Outcome) {
	next, o := m.chooseWithout(*tooExpensive, h, asked, code, selections)
	if o == holdfast.SeatRestricted {
		return nil, holdfast.WishUnmet
	}
	if o == holdfast.TierLimit {
		tier, _ := h.event.tierOverLimit(next.addedTo(h), next.units)
		if !slices.Contains(*tooExpensive, tier) {
			*tooExpensive = append(*tooExpensive, tier)
			return m.chooseUpTo(priceMax, tooExpensive, h, asked, code, selections)
		}
	}
	if o != holdfast.OK || priceMax == 0 || next.fullPrice(next.mostExpensiveTicket()) <= priceMax {
		return next, o
	}
	tier := h.event.units[next.mostExpensiveTicket()].tier
	if slices.Contains(*tooExpensive, tier) {
		return nil, holdfast.WishUnmet
	}
	*tooExpensive = append(*tooExpensive, tier)
	return m.chooseUpTo(priceMax, tooExpensive, h, asked, code, selections)
}
