package fsm

import (
	"slices"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/query"
)

// This file keeps a seat wish to its maximum price, and finds the nearest choices for a wish that is refused. Package
// seating picks the seats. docs/concepts/admission.md gives the rules in words.

// validWish reports whether the event has the sections of a wish, and the command may have its wheelchair spaces.
func (e *event) validWish(allocation holdfast.AllocationIndex, w *command.Wish) bool {
	unknown := func(s holdfast.SectionIndex) bool {
		return s != holdfast.AnySection && (int(s) >= len(e.spec.Sections) || e.spec.IsAddOn(s))
	}
	return !slices.ContainsFunc(w.Sections, unknown) && (w.Wheelchairs == 0 || e.isAccessible(allocation))
}

// planWish is planSelections for selections with a wish. A ticket's price depends on the code, the price steps and the
// other tickets of the hold, so the plan is priced as usual. If a ticket then costs more than priceMax (0: no limit), or is
// beyond its tier's limit, that tier is left out, and the search is repeated: at most once for each tier. So a refusal for the
// add-ons, the accessible seats or the network comes before WishUnmet if only the price is in the way.
func (m *Machine) planWish(e *event, selections []command.SeatSelection, priceMax int64) holdfast.Outcome {
	for p := &m.plan; ; {
		switch outcome := m.planAtAnyPrice(e, selections); outcome {
		case holdfast.OK:
		case holdfast.SeatRestricted: // the code is for certain seats, and too few of them are available
			return holdfast.WishUnmet
		case holdfast.TierLimit:
			tier := p.tierOverLimit(e)
			if p.skippedTiers.Has(tier) {
				return outcome
			}
			p.skippedTiers = p.skippedTiers.With(tier)
			continue
		default:
			return outcome
		}
		tier, price := p.mostExpensiveTicket(e)
		switch {
		case priceMax == 0 || price <= priceMax:
			return holdfast.OK
		case p.skippedTiers.Has(tier): // the code's own seats are picked whatever their tier
			return holdfast.WishUnmet
		}
		p.skippedTiers = p.skippedTiers.With(tier)
	}
}

// mostExpensiveTicket returns the tier and the price, with fees and tax, of the first of the plan's most expensive tickets.
func (p *ticketPlan) mostExpensiveTicket(e *event) (tier holdfast.TierIndex, price int64) {
	price = -1
	for i, unit := range p.units {
		t := e.units.Tier(unit)
		if !e.units.IsAddOn(unit) {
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

// A choiceSearch looks for the nearest choices for the buyer of Machine.plan.
type choiceSearch struct {
	machine *Machine
	event   *event
	found   []holdfast.WishChoice
}

// looserWish is a refused wish, some of whose conditions are given up.
type looserWish struct {
	command.Wish
	count    uint8
	adjacent bool
	cheapest bool // instead of the best seats up to PriceMaxMinor, find the cheapest
}

// WishChoices returns the nearest choices to a wish that was refused. Each gives up one condition: the sections, sitting
// together, the price, or the number of tickets. If that yields none, one choice gives up all it must. All searches together
// take at most seating.StepsMax, and then it returns what it has found. ok is false if the shard lacks the event.
//
// It changes no state, but uses the machine's scratch memory. So no other read may run at the same time.
func (m *Machine) WishChoices(id holdfast.EventID, q *query.WishChoicesRequest) (_ []holdfast.WishChoice, ok bool) {
	e := m.event(id)
	if e == nil {
		return nil, false
	}
	wish := looserWish{Wish: q.Wish, count: q.Count, adjacent: q.Adjacent}
	if !e.validSelections(q.Allocation, wish.selections()) {
		return nil, true
	}
	p := m.beginPlan(e, gateRequest{buyer: q.Buyer}, 0, q.Allocation)
	p.code = m.state.accessCodes.Find(e.index, q.Code)
	search := choiceSearch{machine: m, event: e}
	search.suggestNearest(wish)
	return search.found, true
}

func (w *looserWish) selections() []command.SeatSelection {
	return []command.SeatSelection{{Kind: command.SelectWish, Count: w.count, Adjacent: w.adjacent, Wish: &w.Wish}}
}

func (s *choiceSearch) suggestNearest(wish looserWish) {
	elsewhere := wish
	apart := wish
	pricier := wish
	elsewhere.Sections = nil
	apart.adjacent = false
	pricier.cheapest = true
	if len(wish.Sections) > 0 {
		s.suggest(elsewhere)
	}
	if wish.adjacent {
		s.suggest(apart)
	}
	if wish.PriceMaxMinor > 0 {
		s.suggest(pricier)
	}
	for fewer := wish; fewer.dropTicket() && !s.suggest(fewer); {
	}
	if len(s.found) > 0 {
		return
	}
	for wish.Sections, wish.cheapest = nil, true; ; {
		apart = wish
		apart.adjacent = false
		if s.suggest(wish) || wish.adjacent && s.suggest(apart) || !wish.dropTicket() {
			return
		}
	}
}

// dropTicket lowers the number of tickets, and reports whether that was possible. The wheelchair spaces stay.
func (w *looserWish) dropTicket() bool {
	w.count = min(w.count-1, fewerTicketsMax)
	return w.count >= max(w.Wheelchairs, 1)
}

// suggest reports whether the buyer could hold the wish now. If so, it adds that choice to s.found.
func (s *choiceSearch) suggest(w looserWish) (found bool) {
	m := s.machine
	e := s.event
	p := &m.plan
	p.rules = rulesOfPath[pathHold] & searchRules
	p.skippedTiers = 0
	selections := w.selections()
	priceMax := w.PriceMaxMinor
	if w.cheapest {
		priceMax = 0
	}
	choice := holdfast.WishChoice{Count: w.count, Wheelchairs: w.Wheelchairs, Adjacent: w.adjacent}
	// The search for the cheapest lowers the limit until nothing fits. Each round leaves out at least one more tier.
	for m.planWish(e, selections, priceMax) == holdfast.OK {
		found = true
		choice.Section = e.units.Section(p.units[0])
		if slices.ContainsFunc(p.units, func(u holdfast.SeatIndex) bool {
			return e.units.Section(u) != choice.Section
		}) {
			choice.Section = holdfast.AnySection
		}
		_, choice.PriceMinor = p.mostExpensiveTicket(e)
		if priceMax = choice.PriceMinor - 1; !w.cheapest || priceMax <= 0 {
			break
		}
	}
	if found && !slices.Contains(s.found, choice) {
		s.found = append(s.found, choice)
	}
	return found
}
