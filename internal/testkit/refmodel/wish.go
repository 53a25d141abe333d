package refmodel

import (
	"cmp"
	"slices"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
)

// This file has the rules for seat wishes: see docs/concepts/wishes.md.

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

// nearestChoices returns what a buyer is offered in place of the wish of a Hold that had this outcome.
func (m *model) nearestChoices(e *modelEvent, c *command.Hold, o holdfast.Outcome) (all []holdfast.WishChoice) {
	asked := command.WishIn(c.Selections)
	if asked == nil || !e.validSelections(c.Allocation, c.Selections) ||
		!slices.Contains([]holdfast.Outcome{holdfast.WishUnmet, holdfast.HoldTooLarge, holdfast.BuyerOverLimit,
			holdfast.WheelchairLimit, holdfast.CompanionAlone}, o) {
		return nil
	}
	const cheapest = -1
	suggest := func(count uint8, adjacent bool, sections []holdfast.SectionIndex, priceMax int64) bool {
		choice, ok := m.choiceFor(e, c, priceMax == cheapest,
			command.SeatSelection{Kind: command.SelectWish, Count: count,
				Adjacent: adjacent, Wish: &command.Wish{Sections: sections, PriceMaxMinor: max(priceMax, 0),
					Wheelchairs: asked.Wish.Wheelchairs}})
		if ok && !slices.Contains(all, choice) {
			all = append(all, choice)
		}
		return ok
	}
	w := asked.Wish
	fewer := []uint8(nil)
	for n := min(asked.Count-1, 8); n > 0 && n >= w.Wheelchairs; n-- {
		fewer = append(fewer, n)
	}
	if len(w.Sections) > 0 {
		suggest(asked.Count, asked.Adjacent, nil, w.PriceMaxMinor)
	}
	if asked.Adjacent {
		suggest(asked.Count, false, w.Sections, w.PriceMaxMinor)
	}
	if w.PriceMaxMinor > 0 {
		suggest(asked.Count, asked.Adjacent, w.Sections, cheapest)
	}
	for _, n := range fewer {
		if suggest(n, asked.Adjacent, w.Sections, w.PriceMaxMinor) {
			break
		}
	}
	for _, n := range slices.Concat([]uint8{asked.Count}, fewer) {
		for _, adjacent := range []bool{asked.Adjacent, false} {
			if len(all) == 0 {
				suggest(n, adjacent, nil, cheapest)
			}
		}
	}
	return all
}

// choiceFor describes the hold that c's buyer would get for another wish, or the cheapest such hold.
func (m *model) choiceFor(e *modelEvent, c *command.Hold, cheapest bool,
	wish command.SeatSelection) (choice holdfast.WishChoice, found bool) {
	empty := e.newHold(holdfast.HoldID{}, c.Buyer)
	code := c.Code
	if _, known := e.codes[code]; !known {
		code = holdfast.AccessCode{}
	}
	var tooExpensive []holdfast.TierIndex
	for priceMax := wish.Wish.PriceMaxMinor; m.checkNumber(empty, int(wish.Count)) == holdfast.OK; {
		h, o := m.chooseUpTo(priceMax, &tooExpensive, empty, c.Allocation, code, []command.SeatSelection{wish})
		if o != holdfast.OK {
			break
		}
		found = true
		choice = holdfast.WishChoice{Count: wish.Count, Wheelchairs: wish.Wish.Wheelchairs,
			Adjacent: wish.Adjacent, Section: holdfast.SectionIndex(e.units[h.units[0]].section),
			PriceMinor: h.fullPrice(h.mostExpensiveTicket())}
		for _, u := range h.units {
			if e.units[u].section != e.units[h.units[0]].section {
				choice.Section = holdfast.AnySection
			}
		}
		if priceMax = choice.PriceMinor - 1; !cheapest || priceMax < 1 {
			break
		}
	}
	return choice, found
}
