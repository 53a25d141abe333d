package fsm

import (
	"slices"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
)

// This file joins holds to a basket, and keeps them in step. basket_price.go prices a basket, basket_sell.go sells it, and
// basket_same.go holds the same seats on another date.
//
// A basket is two or more unsold holds of one buyer, on different dates of one show. Each has passed the gate of its own date. They
// have the same state, deadline and attempt, and they expire, are taken away or are sold together. Only the buyer takes one out.
// The first hold has the checkout: the personal data, the donation, the vouchers and the payments.

func init() {
	handleWithHold((*Machine).joinBasket)
	handle((*Machine).releaseBasket, nil)
}

// basketRecord puts one hold into a basket. The records of a basket form a list, in the order in which the holds joined.
type basketRecord struct {
	Hold, First holdfast.HoldID
	Next        holdfast.HoldID // zero for the last
	Quote       eventspec.Quote // its part of the latest payment attempt
	Event       eventIndex
}

// basketDate is one hold of a basket, with its date.
type basketDate struct {
	date *event
	slot holdSlot
}

func (m *Machine) isInBasket(hold holdfast.HoldID) bool {
	return len(m.basketByHold) > 0 && m.basketByHold[hold] != 0
}

// basketRecordOf returns the record of a hold that is in a basket, for writing.
func (m *Machine) basketRecordOf(hold holdfast.HoldID) *basketRecord {
	return m.state.baskets.Edit(m.basketByHold[hold])
}

// firstOfBasket returns the hold that has the checkout of a hold. Outside a basket, that is the hold itself.
func (m *Machine) firstOfBasket(hold holdfast.HoldID) holdfast.HoldID {
	if !m.isInBasket(hold) {
		return hold
	}
	return m.state.baskets.At(m.basketByHold[hold]).First
}

// followsInBasket reports whether a hold is in a basket, and is not its first.
func (m *Machine) followsInBasket(slot holdSlot) bool {
	id := m.state.holds.At(slot).ID
	return m.isInBasket(id) && m.firstOfBasket(id) != id
}

// basketOf returns all holds of a hold's basket, beginning with the first, or only the hold itself if it is in none.
func (m *Machine) basketOf(hold holdfast.HoldID) (all []basketDate) {
	for id := m.firstOfBasket(hold); ; {
		slot := m.findHold(id)
		all = append(all, basketDate{m.state.events[m.state.holds.At(slot).Event], slot})
		if !m.isInBasket(id) {
			return all
		}
		if id = m.state.baskets.At(m.basketByHold[id]).Next; id.IsZero() {
			return all
		}
	}
}

// anyInBasket reports whether a test is true for a hold or for another of its basket.
func (m *Machine) anyInBasket(e *event, h *holdRecord, test func(*Machine, *event, *holdRecord) bool) bool {
	if !m.isInBasket(h.ID) {
		return test(m, e, h)
	}
	return slices.ContainsFunc(m.basketOf(h.ID), func(d basketDate) bool { return test(m, d.date, m.state.holds.At(d.slot)) })
}

// storeBasket makes a basket of holds that are in none. One hold alone needs no record.
func (m *Machine) storeBasket(all []basketDate) {
	if len(all) < 2 {
		return
	}
	for i, d := range all {
		r := basketRecord{Hold: m.state.holds.At(d.slot).ID, First: m.state.holds.At(all[0].slot).ID, Event: d.date.index}
		if i+1 < len(all) {
			r.Next = m.state.holds.At(all[i+1].slot).ID
		}
		m.basketByHold[r.Hold] = m.state.baskets.Add(r)
	}
}

// dissolveBasket is basketOf, and also makes each of the holds one of its own.
func (m *Machine) dissolveBasket(hold holdfast.HoldID) []basketDate {
	all := m.basketOf(hold)
	for _, d := range all {
		if id := m.state.holds.At(d.slot).ID; m.isInBasket(id) {
			m.state.baskets.Remove(m.basketByHold[id])
			delete(m.basketByHold, id)
		}
	}
	return all
}

// alignBasket gives the other holds of a basket the state and the times of one that has changed.
func (m *Machine) alignBasket(changed holdSlot) {
	if len(m.basketByHold) == 0 || !m.state.holds.Has(changed) || !m.isInBasket(m.state.holds.At(changed).ID) {
		return
	}
	model := *m.state.holds.At(changed)
	to, _ := unitStateFor(model.State)
	for _, d := range m.basketOf(model.ID) {
		if from, _ := unitStateFor(m.state.holds.At(d.slot).State); from != to {
			m.transitionUnits(d.date, d.slot, from, to)
		}
		if m.holdTimers.Has(d.slot) {
			m.holdTimers.Remove(d.slot)
		}
		if model.Deadline != 0 {
			m.holdTimers.Add(d.slot, model.Deadline)
		}
		h := m.state.holds.Edit(d.slot)
		h.State = model.State
		h.Deadline = model.Deadline
		h.UsualDeadline = model.UsualDeadline
		h.Attempt = model.Attempt
		h.Extended = model.Extended
	}
}

func (m *Machine) joinBasket(c *command.JoinBasket) holdfast.Outcome {
	e, slot, outcome := m.findCommandHold(c.Event, c.Hold)
	if outcome != holdfast.OK {
		return outcome
	}
	owner := c.Buyer
	if owner == c.Hold.StaffBuyer() {
		owner = c.Basket.StaffBuyer()
	}
	if outcome := m.checkMayChange(m.state.holds.At(slot), c.Buyer); outcome != holdfast.OK {
		return outcome
	}
	basket, outcome := m.findBasketToJoin(e, c.Basket, owner)
	switch {
	case outcome != holdfast.OK:
		return outcome
	case m.firstOfBasket(c.Hold) == m.firstOfBasket(c.Basket):
		return holdfast.OK
	}
	if outcome := m.checkJoin(basket, e, m.state.holds.At(slot)); outcome != holdfast.OK {
		return outcome
	}
	m.addToBasket(c.Basket, basketDate{e, slot})
	return holdfast.OK
}

// findBasketToJoin returns the basket of an open hold that a buyer has on a date of the show of e.
func (m *Machine) findBasketToJoin(e *event, hold holdfast.HoldID, buyer holdfast.BuyerID) ([]basketDate, holdfast.Outcome) {
	date := e
	if slot := m.findHold(hold); slot != 0 && slices.Contains(e.otherDates, m.state.holds.At(slot).Event) {
		date = m.state.events[m.state.holds.At(slot).Event]
	}
	slot, outcome := m.findEventHold(date, hold)
	if outcome == holdfast.OK {
		outcome = m.checkMayChange(m.state.holds.At(slot), buyer)
	}
	if outcome != holdfast.OK {
		return nil, outcome
	}
	return m.basketOf(hold), holdfast.OK
}

// checkJoin returns OK if an open hold may join a basket of its buyer.
func (m *Machine) checkJoin(basket []basketDate, e *event, h *holdRecord) holdfast.Outcome {
	if m.isInBasket(h.ID) || !m.mayBeInBasket(h) || e.hasVouchers(h.ID) {
		return holdfast.BasketMismatch
	}
	return m.checkBasketWith(basket, dateUnits{e, e.unitsOf(h, nil)})
}

// mayBeInBasket reports whether a hold is a new purchase of the buyer's own choice. An offer and a first right have
// deadlines and limits of their own, which a basket would lose or pass on.
func (m *Machine) mayBeInBasket(h *holdRecord) bool {
	return !isOffer(h.ID) && !m.isForChange(h.ID) && !h.ID.IsReservation() && !m.state.events[h.Event].isClaim(h)
}

// dateUnits are the units that a basket has, or would have, on one date.
type dateUnits struct {
	date  *event
	units []holdfast.SeatIndex
}

func (m *Machine) unitsOfBasket(basket []basketDate) (all []dateUnits) {
	for _, d := range basket {
		all = append(all, dateUnits{d.date, d.date.unitsOf(m.state.holds.At(d.slot), nil)})
	}
	return all
}

// checkBasketWith returns OK if a basket could be sold together with the units of further dates, if any. It is asked again at the
// checkout, because holds and dates can change.
func (m *Machine) checkBasketWith(basket []basketDate, added ...dateUnits) holdfast.Outcome {
	first := m.state.holds.At(basket[0].slot)
	isByStaff := m.state.buyers.At(first.Buyer).ID == first.ID.StaffBuyer()
	all := append(m.unitsOfBasket(basket), added...)
	units := 0
	var sharesTurn bool
	for i, d := range all {
		units += len(d.units)
		isRepeated := slices.ContainsFunc(all[:i], func(other dateUnits) bool { return other.date == d.date })
		// The checkout asks for the sign-in and the challenge of the first date. A waiting room has asked for its own.
		asksMore := !isByStaff && !d.date.needsSession && asksMoreOfBuyers(d.date, all[0].date)
		if isRepeated || asksMore || !d.date.isPaidLike(all[0].date) || d.date.spec.Vouchers.Enabled || !m.mayBeInBasket(first) {
			return holdfast.BasketMismatch
		}
		sharesTurn = sharesTurn || slices.ContainsFunc(all[:i], func(other dateUnits) bool { return m.state.shareTurn(other.date, d.date) })
	}
	switch {
	case len(all) > holdfast.BasketDatesMax, units > holdfast.UnitsPerOrderMax:
		return holdfast.BasketFull
	case isByStaff:
		return holdfast.OK
	case sharesTurn:
		return holdfast.TurnBuysOneDate
	case slices.ContainsFunc(all, func(d dateUnits) bool { return d.exceedsTierLimitIn(all) }):
		return holdfast.TierLimit
	}
	return holdfast.OK
}

// isPaidLike reports whether one payment can pay for both dates.
func (e *event) isPaidLike(other *event) bool {
	a := &e.paymentRules
	b := &other.paymentRules
	return e.spec.Currency == other.spec.Currency && a.Enabled() == b.Enabled() && a.Mode == b.Mode && a.Account == b.Account
}

// shareTurn reports whether one turn in a waiting room admits a buyer to both dates.
func (s *state) shareTurn(a, b *event) bool {
	return a.needsSession && b.needsSession && s.roomOf(a) == s.roomOf(b)
}

// withSameTiersIn returns the date's units, and for each unit that a basket has of the same tier on another date, one of them again.
func (d dateUnits) withSameTiersIn(all []dateUnits) []holdfast.SeatIndex {
	units := slices.Clone(d.units)
	for _, other := range all {
		for _, unit := range other.units {
			tier := other.date.spec.Tiers[other.date.units.Tier(unit)].ID
			at := slices.IndexFunc(d.units, func(own holdfast.SeatIndex) bool { return d.date.spec.Tiers[d.date.units.Tier(own)].ID == tier })
			if other.date != d.date && d.date.countsTicketsOf(other.date) && at >= 0 {
				units = append(units, d.units[at])
			}
		}
	}
	return units
}

// exceedsTierLimitIn reports whether the other dates of a basket take one of the date's tiers beyond its limit per person.
func (d dateUnits) exceedsTierLimitIn(all []dateUnits) bool {
	if !d.date.limitsTiers {
		return false
	}
	counted := d.withSameTiersIn(all)
	return slices.ContainsFunc(counted[len(d.units):], func(unit holdfast.SeatIndex) bool {
		tier := d.date.units.Tier(unit)
		limit := uint32(d.date.spec.Tiers[tier].PerPersonMax)
		return limit > 0 && d.date.countTier(counted, tier) > limit
	})
}

// addToBasket joins an open hold to the basket of another. The basket gets no more time, and no new extension or pay window.
func (m *Machine) addToBasket(basket holdfast.HoldID, added basketDate) {
	all := append(m.dissolveBasket(basket), added)
	m.storeBasket(all)
	m.passDonation(added, all[0])
	other := *m.state.holds.At(added.slot)
	first := m.state.holds.Edit(all[0].slot)
	first.Attempt = max(first.Attempt, other.Attempt)
	first.Extended = first.Extended || other.Extended
	usual := min(max(first.Deadline, first.UsualDeadline), max(other.Deadline, other.UsualDeadline))
	m.setDeadlines(all[0].slot, min(first.Deadline, other.Deadline), usual)
}

// passDonation moves the donation of a hold to the first of its basket, unless that has one or does not take it.
func (m *Machine) passDonation(from, first basketDate) {
	minor := m.state.holds.At(from.slot).DonationMinor
	m.state.holds.Edit(from.slot).DonationMinor = 0
	if h := m.state.holds.Edit(first.slot); h.DonationMinor == 0 && first.date.spec.MayDonate(minor) {
		h.DonationMinor = minor
	}
}

// leaveBasket takes an open hold out of its basket, if it has one. If it was the first, the next one gets the checkout.
func (m *Machine) leaveBasket(e *event, slot holdSlot) {
	if id := m.state.holds.At(slot).ID; m.isInBasket(id) {
		rest := slices.DeleteFunc(m.dissolveBasket(id), func(d basketDate) bool { return d.slot == slot })
		m.storeBasket(rest)
		m.passDonation(basketDate{e, slot}, rest[0])
	}
}

func (m *Machine) releaseBasket(c *command.ReleaseBasket) holdfast.Outcome {
	_, slot, outcome := m.findCommandHold(c.Event, c.Hold)
	if outcome == holdfast.OK {
		outcome = m.checkMayChange(m.state.holds.At(slot), c.Buyer)
	}
	if outcome != holdfast.OK {
		return outcome
	}
	for _, d := range m.dissolveBasket(c.Hold) {
		if c.CoolDown {
			h := *m.state.holds.At(d.slot)
			m.coolDownAfterRelease(d.date, &h, m.chooserOf(&h))
		}
		m.endHold(d.slot, holdfast.HoldReleased)
	}
	return holdfast.OK
}
