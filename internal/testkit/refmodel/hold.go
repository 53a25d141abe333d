package refmodel

import (
	"bytes"
	"cmp"
	"maps"
	"math"
	"slices"
	"time"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
)

// This file implements the life of a hold, from its creation to its sale, release or expiry.

// modelHold is a hold, or the order that it became.
type modelHold struct {
	id        holdfast.HoldID
	event     *modelEvent
	buyer     holdfast.BuyerID
	state     holdfast.HoldState
	units     []holdfast.SeatIndex
	prices    map[holdfast.SeatIndex]holdfast.SeatPrice // of its units, until it is sold
	deadline  holdfast.Clock                            // 0 if it has none
	attempt   holdfast.Attempt
	extended  bool
	donation  int64               // until it is sold
	code      holdfast.AccessCode // the access code that it uses
	usesPromo holdfast.PromoCode  // the promotion that it uses
	change    *modelChange        // nil unless it is for a pending change
	order     *modelOrder         // nil until it is sold
}

// newHold returns a hold without units, which the shard does not have yet.
func (e *modelEvent) newHold(id holdfast.HoldID, buyer holdfast.BuyerID) *modelHold {
	return &modelHold{
		id:     id,
		event:  e,
		buyer:  buyer,
		state:  holdfast.HoldHeld,
		prices: map[holdfast.SeatIndex]holdfast.SeatPrice{},
	}
}

func (h *modelHold) clone() *modelHold {
	c := *h
	c.units = slices.Clone(h.units)
	c.prices = maps.Clone(h.prices)
	return &c
}

// holdsIn returns the event's holds and orders, in the order of their ids.
func (m *model) holdsIn(e *modelEvent) (all []*modelHold) {
	for _, h := range m.holds {
		if h.event == e {
			all = append(all, h)
		}
	}
	slices.SortFunc(all, func(a, b *modelHold) int { return bytes.Compare(a.id[:], b.id[:]) })
	return all
}

// checkOnSale returns OK if buyers can take seats now.
func (m *model) checkOnSale(e *modelEvent) holdfast.Outcome {
	switch {
	case e.sale != holdfast.SaleOpen:
		return e.saleRefusal()
	case m.suspended:
		return holdfast.EventPaused
	}
	return holdfast.OK
}

func (m *model) hold(e *modelEvent, c *command.Hold) holdfast.Outcome {
	if o := m.checkOnSale(e); o != holdfast.OK {
		return o
	}
	code, o := m.checkAccess(e, c.Allocation, c.Code, holdfast.AccessCode{})
	count := ticketsRequested(c.Selections)
	switch {
	case o != holdfast.OK:
		return o
	case !e.validSelections(c.Allocation, c.Selections) || count == 0:
		return holdfast.SelectionInvalid
	case count > int(e.rules().SeatsPerHold):
		return holdfast.HoldTooLarge

	}
	if o := m.checkBuyer(e, c.Buyer, count); o != holdfast.OK {
		return o
	}
	empty := e.newHold(holdfast.HoldID(c.ID), c.Buyer)
	h, o := m.choose(empty, c.Allocation, code, c.Selections)
	if o == holdfast.OK {
		m.addHold(h, m.clock.Add(ms(e.rules().HoldTTLMs)))
	}
	return o
}

// checkBuyer returns OK if the buyer may have another hold with this many tickets.
func (m *model) checkBuyer(e *modelEvent, buyer holdfast.BuyerID, tickets int) holdfast.Outcome {
	switch limit := int(e.rules().SeatsPerBuyer); {
	case m.hasOtherHold(e, buyer):
		return holdfast.BuyerHasHold
	case e.coolDownUntil[buyer] > m.clock:
		return holdfast.BuyerCoolingDown
	case limit > 0 && m.ticketsInShow(e, buyer)+tickets > limit:
		return holdfast.BuyerOverLimit
	}
	return holdfast.OK
}

// hasOtherHold reports whether the buyer has a hold, and may have only one.
func (m *model) hasOtherHold(e *modelEvent, buyer holdfast.BuyerID) bool {
	return !e.rules().ManyOpenHolds && len(m.unsoldHolds(e, buyer)) > 0
}

func (m *model) addHold(h *modelHold, deadline holdfast.Clock) {
	m.holds[h.id] = h
	h.event.holdsOf[h.buyer] = append(h.event.holdsOf[h.buyer], h)
	m.setDeadline(h, deadline)
	h.event.setUnits(h.units, h, holdfast.Held)
}

func (m *model) setDeadline(h *modelHold, deadline holdfast.Clock) {
	h.deadline = deadline
	m.earliestDeadline = min(m.earliestDeadline, deadline)
}

func (m *model) swap(e *modelEvent, c *command.Swap) holdfast.Outcome {
	if o := m.checkOnSale(e); o != holdfast.OK {
		return o
	}
	h, found := m.swappableHold(e, c.Hold, c.Buyer)
	count := ticketsRequested(c.Selections)
	given := c.Code != holdfast.AccessCode{}
	choosesSeats := h != nil && count > 0
	own := m.codeOf(e, c.Hold)
	code := own
	if choosesSeats && !e.codeIsValid(own) {
		code = holdfast.AccessCode{}
	}
	if given || choosesSeats && code == (holdfast.AccessCode{}) {
		other, o := m.checkAccess(e, c.Allocation, c.Code, own)
		if o != holdfast.OK {
			return o
		}
		code = cmp.Or(other, code)
	}
	switch {
	case !e.validSelections(c.Allocation, c.Selections):
		return holdfast.SelectionInvalid
	case count > int(e.rules().SeatsPerHold):
		return holdfast.HoldTooLarge
	case h == nil:
		return found
	case m.checkNumber(h, count) != holdfast.OK:
		return holdfast.BuyerOverLimit
	}
	next, o := m.choose(h, c.Allocation, code, c.Selections)
	if o == holdfast.OK {
		e.setUnits(filter(h.units, func(u holdfast.SeatIndex) bool { return !next.has(u) }), nil, holdfast.Available)
		*h = *next
		e.setUnits(h.units, h, holdfast.Held)
	}
	return o
}

func (m *model) extend(e *modelEvent, c *command.Extend) holdfast.Outcome {
	h, outcome := m.openHold(e, c.Hold, c.Buyer)
	switch {
	case outcome != holdfast.OK:
		return outcome
	case h.extended, e.rules().NoExtension:
		return holdfast.HoldNotExtendable
	}
	h.extended = true
	m.setDeadline(h, h.deadline.Add(ms(e.rules().ExtensionMs)))
	return holdfast.OK
}

func (m *model) release(e *modelEvent, c *command.Release) holdfast.Outcome {
	h, o := m.openHold(e, c.Hold, c.Buyer)
	if o == holdfast.OK {
		buyer := h.chooser()
		m.endHold(h, holdfast.HoldReleased)
		rules := e.rules()
		if c.CoolDown {
			// The cool-down (the wait before the buyer may hold seats again) is proportional to the fraction of the
			// hold's lifetime that has passed.
			lifetime := ms(rules.HoldTTLMs)
			if h.extended {
				lifetime += ms(rules.ExtensionMs)
			}
			used := max(lifetime-m.clock.Until(h.deadline).Truncate(time.Millisecond), 0)
			wait := (ms(rules.CoolDownMs) * (used / time.Millisecond) / (lifetime / time.Millisecond)).Truncate(
				time.Second)
			e.coolDownUntil[buyer] = max(e.coolDownUntil[buyer], m.clock.Add(wait))
		}
	}
	return o
}

// expireHolds handles the deadlines that have passed, in the order of deadline and id.
func (m *model) expireHolds() {
	for m.earliestDeadline <= m.clock {
		var due []*modelHold
		m.earliestDeadline = math.MaxUint64
		for _, h := range m.holds {
			switch {
			case h.deadline == 0:
			case h.deadline <= m.clock:
				due = append(due, h)
			default:
				m.earliestDeadline = min(m.earliestDeadline, h.deadline)
			}
		}
		slices.SortFunc(due, func(a, b *modelHold) int {
			return cmp.Or(cmp.Compare(a.deadline, b.deadline), bytes.Compare(a.id[:], b.id[:]))
		})
		for _, h := range due {
			if m.suspended {
				h.deadline = m.clock.Add(time.Minute)
				m.earliestDeadline = min(m.earliestDeadline, h.deadline)
				continue
			}
			if m.waitForStatement(h) {
				continue
			}
			switch h.state {
			case holdfast.HoldHeld:
				m.expire(h)
			case holdfast.HoldPaying:
				m.payDeadlinePassed(h)
			case holdfast.HoldClosing:
				m.endGracePeriod(h)
			case holdfast.HoldSold:
				m.cancelUnpaid(h)
			}
		}
	}
}

// expire ends a hold whose time is over. The buyer's cool-down starts at its deadline, or now if that has not come.
func (m *model) expire(h *modelHold) {
	buyer := h.chooser()
	m.endHold(h, holdfast.HoldExpired)
	e := h.event
	from := min(cmp.Or(h.deadline, m.clock), m.clock)
	e.coolDownUntil[buyer] = max(e.coolDownUntil[buyer], from.Add(ms(e.rules().CoolDownMs)))
}

// findHold looks up a hold or order of the event. If the hold has ended, it returns nil and the reason, such as
// HoldExpired.
func (m *model) findHold(e *modelEvent, id holdfast.HoldID) (*modelHold, holdfast.Outcome) {
	h := m.holds[id]
	if h != nil && h.event == e {
		return h, holdfast.OK
	}
	if endReason, ok := m.endReasons[id]; ok && h == nil {
		return nil, endReason
	}
	return nil, holdfast.HoldUnknown
}

// openHold returns the hold if it belongs to the buyer and can still be changed. Otherwise it returns the reason to
// refuse the command.
func (m *model) openHold(e *modelEvent, id holdfast.HoldID, buyer holdfast.BuyerID) (*modelHold, holdfast.Outcome) {
	h, o := m.findHold(e, id)
	switch {
	case o != holdfast.OK:
		return nil, o
	case h.order != nil && buyer == h.id.StaffBuyer():
		return nil, holdfast.HoldAlreadySold
	case h.buyer != buyer:
		return nil, holdfast.HoldNotYours
	case h.state == holdfast.HoldSold:
		return nil, holdfast.HoldAlreadySold
	case h.state != holdfast.HoldHeld:
		return nil, holdfast.HoldInPayment
	case h.openLink() != nil:
		return nil, h.openLink().refusal()
	}
	return h, holdfast.OK
}

// swappableHold is openHold for a command that gives the hold other units.
func (m *model) swappableHold(e *modelEvent, id holdfast.HoldID, buyer holdfast.BuyerID) (*modelHold, holdfast.Outcome) {
	h, o := m.openHold(e, id, buyer)
	if h != nil && h.change != nil {
		return nil, holdfast.ChangeNotAllowed
	}
	return h, o
}

func (m *model) endHold(h *modelHold, endReason holdfast.Outcome) {
	if h.change != nil {
		h.change.from.order.pending = nil
	}
	m.abandonAttempt(h)
	if h.hasBankTransfer() {
		defer m.endBankTransfer(h.event, h.openLink())
	}
	if h.openLink() != nil {
		m.endPaymentLink(h, endReason)
	}
	h.event.setUnits(h.units, nil, holdfast.Available)
	delete(m.holds, h.id)
	h.event.holdsOf[h.buyer] = slices.DeleteFunc(h.event.holdsOf[h.buyer], func(x *modelHold) bool { return x == h })
	m.endReasons[h.id] = endReason
}

// unsoldHolds returns the buyer's unsold holds for the event, oldest first.
func (m *model) unsoldHolds(e *modelEvent, buyer holdfast.BuyerID) (unsold []*modelHold) {
	for _, h := range e.holdsOf[buyer] {
		if h.state != holdfast.HoldSold {
			unsold = append(unsold, h)
		}
	}
	return unsold
}

// ticketCount counts the tickets that a buyer holds, is paying for, or has bought. Add-ons such as parking do not count.
func (m *model) ticketCount(e *modelEvent, buyer holdfast.BuyerID) (n int) {
	for _, h := range e.holdsOf[buyer] {
		n += len(e.withoutAddOns(h.units))
	}
	return n
}

func ticketsRequested(selections []command.SeatSelection) (n int) {
	for _, selection := range selections {
		if selection.Kind != command.SelectAddOn {
			n += max(int(selection.Count), len(selection.Seats))
		}
	}
	return n
}
