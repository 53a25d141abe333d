package fsm

import (
	"cmp"
	"slices"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/query"
	"github.com/holdfast-db/holdfast/internal/state/seating"
)

// This file adds a date to a basket with the seats that the buyer has on another, and says on which dates that is possible.

func init() { handle((*Machine).holdSameSeats, (*Machine).fillHoldSameSeatsResult) }

func (m *Machine) holdSameSeats(c *command.HoldSameSeats) holdfast.Outcome {
	e := m.event(c.Event)
	switch {
	case m.findHold(holdfast.HoldID(c.ID)) != 0:
		return holdfast.CommandExpired
	case e == nil:
		return holdfast.EventUnknown
	}
	hold, outcome := m.planSameSeats(e, c)
	if outcome == holdfast.OK {
		outcome = m.hold(hold)
	}
	if outcome != holdfast.OK {
		return outcome
	}
	slot := m.findHold(holdfast.HoldID(c.ID))
	m.copyPriceTypes(m.state.holds.At(m.findHold(c.Basket)), e, slot)
	m.addToBasket(c.Basket, basketDate{e, slot})
	return holdfast.OK
}

func (m *Machine) fillHoldSameSeatsResult(c *command.HoldSameSeats, outcome holdfast.Outcome) {
	m.fillHoldResult(&command.Hold{Header: c.Header, Buyer: c.Buyer}, outcome)
}

// planSameSeats returns the Hold that a command stands for, if that would succeed and its hold could join the basket.
func (m *Machine) planSameSeats(e *event, c *command.HoldSameSeats) (*command.Hold, holdfast.Outcome) {
	basket, outcome := m.findBasketToJoin(e, c.Basket, c.Buyer)
	if outcome == holdfast.OK {
		outcome = m.checkBasketWith(basket, dateUnits{date: e})
	}
	if outcome != holdfast.OK {
		return nil, outcome
	}
	hold := m.sameHoldOn(e, m.findHold(c.Basket), c)
	p := m.beginPlan(e, gateRequest{rules: rulesOfPath[pathHold], buyer: c.Buyer, network: c.Network, givenCode: hold.Code,
		tickets: seating.SelectedTickets(hold.Selections), countsFor: cmp.Or(m.networkOfTurn(e, c.Buyer), c.Network)}, 0, hold.Allocation)
	switch outcome := m.gate(e, p, saleRules|accessRules|buyerRules); {
	case outcome != holdfast.OK:
		return nil, outcome
	case len(hold.Selections) == 0: // the date's seating plan lacks one of them
		return nil, holdfast.SeatRestricted
	}
	if outcome := m.planSelections(e, hold.Selections); outcome != holdfast.OK {
		return nil, outcome
	}
	return hold, m.checkBasketWith(basket, dateUnits{e, p.units})
}

// sameHoldOn returns the request for the tickets of a hold on another date. It has no selections if that date lacks one of them.
func (m *Machine) sameHoldOn(e *event, model holdSlot, c *command.HoldSameSeats) *command.Hold {
	h := m.state.holds.At(model)
	search := exchangeSearch{from: m.state.events[h.Event], to: e}
	for _, unit := range search.from.unitsOf(h, nil) {
		if !search.from.units.IsAddOn(unit) {
			search.moving = append(search.moving, ticketRecord{Seat: unit})
		}
	}
	hold := &command.Hold{Header: c.Header, Buyer: c.Buyer, Selections: search.sameSeats(), Code: c.Code, Network: c.Network}
	if search.count(eventspec.OrdinarySeat) < len(search.moving) {
		hold.Allocation = e.spec.Accessible.Allocation
	}
	if used := m.accessCodeOf(model); used != 0 && c.Code == (holdfast.AccessCode{}) {
		code := m.state.accessCodes.At(used).Hash
		if _, outcome := m.checkAccess(e, hold.Allocation, code, 0); outcome == holdfast.OK {
			hold.Code = code
		}
	}
	return hold
}

// copyPriceTypes gives the tickets of a new hold the price types and the chosen prices of their models, where the gate allows that.
func (m *Machine) copyPriceTypes(model *holdRecord, e *event, slot holdSlot) {
	from := m.state.events[model.Event]
	models := from.unitsOf(model, nil)
	p := m.beginPlan(e, gateRequest{rules: rulesOfPath[pathPriceTypes]}, slot, holdfast.Public)
	p.setUnits(e, p.before)
	var paired []ticketRecord
	for i, unit := range p.units {
		name := e.units.SeatName(e.spec, unit)
		at := max(slices.IndexFunc(models, func(u holdfast.SeatIndex) bool { return from.units.SeatName(from.spec, u) == name }), 0)
		old := ticketRecord{Seat: models[at], Tier: from.units.Tier(models[at]), Type: from.units.PriceType(models[at])}
		old.PriceMinor = from.units.Price(old.Seat)
		models = slices.Delete(models, at, at+1)
		paired = append(paired, old)
		if t := e.samePriceType(from, old.Type); t != 0 && t != p.types[i] {
			m.offerType(e, i, t)
		}
	}
	if m.checkPlan(e) == holdfast.OK {
		p.keepChosenPrices(e, from, paired)
		m.applyPlan(e, slot)
	}
}

// answerOtherDates lists the published dates of the show that are still to come and are not in the hold's basket.
func answerOtherDates(m *Machine, c *query.Call, q query.OtherDatesRequest) (all []holdfast.OtherDate, _ error) {
	e, slot, outcome := m.findCommandHold(c.Event, q.Hold)
	if outcome != holdfast.OK || m.state.holds.At(slot).State == holdfast.HoldSold {
		return nil, query.NotFound("hold", q.Hold)
	}
	buyer := m.state.buyers.At(m.state.holds.At(slot).Buyer).ID
	basket := m.basketOf(q.Hold)
	for _, date := range m.state.showByID(e) {
		if !date.isPublished() || date.isCalledOff() || slices.ContainsFunc(basket, func(d basketDate) bool { return d.date == date }) {
			continue
		}
		other := holdfast.OtherDate{Event: date.id}
		if known := m.findBuyer(date, buyer); known != 0 && m.state.buyers.At(known).NewestHold != 0 {
			h := m.state.holds.At(m.state.buyers.At(known).NewestHold)
			other.Hold = h.ID
			if outcome = m.checkMayChange(h, buyer); outcome == holdfast.OK {
				outcome = m.checkJoin(basket, date, h)
			}
		} else if date.season != nil { // it is no date
			continue
		} else {
			_, outcome = m.planSameSeats(date, &command.HoldSameSeats{Buyer: buyer, Basket: q.Hold, Code: q.Code, Network: q.Network})
		}
		if outcome != holdfast.OK {
			other.Refused = outcome
		}
		all = append(all, other)
	}
	return all, nil
}
