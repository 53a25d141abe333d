package fsm

import (
	"slices"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
)

// This file keeps a seat wish to its highest price, and finds the nearest choices for a wish that is refused. Package
// seating picks the seats. docs/concepts/wishes.md gives the rules in words.

// validWish reports whether the event has the sections of a wish, and the command may have its wheelchair spaces.
func (e *event) validWish(allocation holdfast.AllocationIndex, w *command.Wish) bool {
	unknown := func(s holdfast.SectionIndex) bool {
		return s != holdfast.AnySection && (int(s) >= len(e.spec.Sections) || e.spec.IsExtra(s))
	}
	return !slices.ContainsFunc(w.Sections, unknown) && (w.Wheelchairs == 0 || e.isAccessible(allocation))
}

// planWish is planSelections for selections with a wish. A ticket's price depends on the code, the price steps and the
// other tickets of the hold, so the plan is priced as usual. If a ticket then costs more than priceMax (0: no limit), its
// tier is left out, and the search is repeated: at most once for each tier. So a refusal for the extras
// or the accessible seats comes before WishUnmet if only the price is in the way.
func (m *Machine) planWish(e *event, selections []command.SeatSelection, priceMax int64) holdfast.Outcome {
	for p := &m.plan; ; {
		switch outcome := m.planAtAnyPrice(e, selections); outcome {
		case holdfast.OK:
		case holdfast.SeatRestricted: // the code is for certain seats, and too few of them are free
			return holdfast.WishUnmet
		default:
			return outcome
		}
		tier, price := p.dearestTicket(e)
		switch {
		case priceMax == 0 || price <= priceMax:
			return holdfast.OK
		case p.skippedTiers.Has(tier): // the code's own seats are picked whatever their tier
			return holdfast.WishUnmet
		}
		p.skippedTiers = p.skippedTiers.With(tier)
	}
}

// dearestTicket returns the tier and the price, with fees and tax, of the first of the plan's dearest tickets.
func (p *ticketPlan) dearestTicket(e *event) (tier holdfast.TierIndex, price int64) {
	price = -1
	for i, unit := range p.units {
		t := e.units.Tier(unit)
		if !e.units.IsExtra(unit) {
			if full := e.spec.FullPrice(t, p.prices[i]); full > price {
				tier = t
				price = full
			}
		}
	}
	return tier, price
}

// fewerTicketsMax is the largest number of tickets that is offered in place of a larger one. It limits the searches for
// one refusal.
const fewerTicketsMax = 8

// A choiceSearch holds the wish that is being tried. It is part of the Machine, so that a search allocates nothing.
type choiceSearch struct {
	selection [1]command.SeatSelection
	wish      command.Wish
}

// looserWish is a refused wish, some of whose conditions are given up.
type looserWish struct {
	command.Wish
	count    uint8
	adjacent bool
	cheapest bool // instead of the best seats up to PriceMaxMinor, find the cheapest
}

// addChoicesToResult adds the nearest choices to the refusal of a wish. Each gives up one condition: the sections,
// sitting together, the price, or the number of tickets. If that yields none, one choice gives up all it must.
func (m *Machine) addChoicesToResult(e *event, c *command.Hold, outcome holdfast.Outcome) {
	switch outcome {
	case holdfast.WishUnmet, holdfast.HoldTooLarge, holdfast.BuyerOverLimit, holdfast.WheelchairLimit,
		holdfast.CompanionAlone:
	default:
		return
	}
	asked := command.WishIn(c.Selections)
	if asked == nil || !e.validSelections(c.Allocation, c.Selections) {
		return
	}
	m.beginPlan(e, c.Buyer, 0, m.state.accessCodes.Find(e.index, c.Code), c.Allocation)
	wish := looserWish{Wish: *asked.Wish, count: asked.Count, adjacent: asked.Adjacent}
	elsewhere := wish
	apart := wish
	dearer := wish
	elsewhere.Sections = nil
	apart.adjacent = false
	dearer.cheapest = true
	if len(wish.Sections) > 0 {
		m.offer(e, elsewhere)
	}
	if wish.adjacent {
		m.offer(e, apart)
	}
	if wish.PriceMaxMinor > 0 {
		m.offer(e, dearer)
	}
	for fewer := wish; fewer.dropTicket() && !m.offer(e, fewer); {
	}
	if len(m.output.result.Choices) > 0 {
		return
	}
	for wish.Sections, wish.cheapest = nil, true; ; {
		apart = wish
		apart.adjacent = false
		if m.offer(e, wish) || wish.adjacent && m.offer(e, apart) || !wish.dropTicket() {
			return
		}
	}
}

// dropTicket lowers the number of tickets, and reports whether that was possible. The wheelchair spaces stay.
func (w *looserWish) dropTicket() bool {
	w.count = min(w.count-1, fewerTicketsMax)
	return w.count >= max(w.Wheelchairs, 1)
}

// offer reports whether the buyer of m.plan could hold the wish now. If so, it adds that choice to the result.
func (m *Machine) offer(e *event, w looserWish) (found bool) {
	s := &m.choiceSearch
	p := &m.plan
	s.wish = w.Wish
	p.skippedTiers = 0
	s.selection[0] = command.SeatSelection{
		Kind:     command.SelectWish,
		Count:    w.count,
		Adjacent: w.adjacent,
		Wish:     &s.wish,
	}
	priceMax := w.PriceMaxMinor
	if w.cheapest {
		priceMax = 0
	}
	choice := holdfast.WishChoice{Count: w.count, Wheelchairs: w.Wheelchairs, Adjacent: w.adjacent}
	// The search for the cheapest lowers the limit until nothing fits. Each round leaves out at least one more tier.
	for m.planWish(e, s.selection[:], priceMax) == holdfast.OK {
		found = true
		choice.Section = e.units.Section(p.units[0])
		if slices.ContainsFunc(p.units, func(u holdfast.SeatIndex) bool {
			return e.units.Section(u) != choice.Section
		}) {
			choice.Section = holdfast.AnySection
		}
		_, choice.PriceMinor = p.dearestTicket(e)
		if priceMax = choice.PriceMinor - 1; !w.cheapest || priceMax <= 0 {
			break
		}
	}
	if r := &m.output.result; found && !slices.Contains(r.Choices, choice) {
		r.Choices = append(r.Choices, choice)
	}
	return found
}
