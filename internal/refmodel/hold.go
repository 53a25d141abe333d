package refmodel

import (
	"bytes"
	"cmp"
	"math"
	"slices"
	"time"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/command"
)

// This file implements the life of a hold, from its creation to its sale, release or expiry.

// modelHold is a hold, or the order that it became.
type modelHold struct {
	id         holdfast.HoldID
	event      *modelEvent
	buyer      holdfast.BuyerID
	state      holdfast.HoldState
	units      []holdfast.SeatIndex
	prices     map[priceKey]int64 // all prices when the hold was made
	priceTypes map[holdfast.SeatIndex]holdfast.PriceTypeIndex
	deadline   holdfast.Clock
	attempt    holdfast.Attempt
	extended   bool
	isOffer    bool                // the hold was created as an offer to a buyer on the waitlist
	code       holdfast.AccessCode // the access code that the hold uses

	saleNumber int // serial number of the sale, from 1
	sale       command.Sell
	soldAtMs   int64 // wall clock time of the sale
}

func (m *model) hold(e *modelEvent, c *command.Hold) holdfast.Outcome {
	count, rules := ticketsRequested(c.Selections), e.rules()
	switch {
	case e.sale != holdfast.SaleOpen:
		return e.saleRefusal()
	case !m.requireSession(e, c.Buyer):
		return holdfast.SessionRequired
	}
	if o := m.checkAccess(e, c.Allocation, c.Code, holdfast.AccessCode{}); o != holdfast.OK {
		return o
	}
	switch unsold := m.unsoldHolds(e, c.Buyer); {
	case !e.validSelections(c.Allocation, c.Selections) || count == 0:
		return holdfast.SelectionInvalid
	case count > int(rules.SeatsPerHold):
		return holdfast.HoldTooLarge
	case len(unsold) > 0 && !rules.ManyOpenHolds:
		return holdfast.BuyerHasHold
	case e.coolDownUntil[c.Buyer] > m.clock:
		return holdfast.BuyerCoolingDown
	case rules.SeatsPerBuyer > 0 && m.ticketCount(e, c.Buyer)+count > int(rules.SeatsPerBuyer):
		return holdfast.BuyerOverLimit
	}
	pick := e.pickAll(c.Code, e.newSeatRequest(e.allocationFor(c.Allocation, c.Code), c.Selections, nil))
	if pick.outcome != holdfast.OK {
		return pick.outcome
	}
	h := m.makeHold(e, holdfast.HoldID(c.ID), c.Buyer, pick.units, m.clock.Add(ms(rules.HoldTTLMs)))
	h.code = e.countedCode(c.Code)
	h.giveCodePrice(modelHold{})
	return holdfast.OK
}

func (m *model) makeHold(e *modelEvent, id holdfast.HoldID, buyer holdfast.BuyerID, units []holdfast.SeatIndex, deadline holdfast.Clock) *modelHold {
	h := &modelHold{
		id: id, event: e, buyer: buyer, state: holdfast.HoldHeld, units: units,
		deadline: deadline, prices: m.pricesNow(e), priceTypes: map[holdfast.SeatIndex]holdfast.PriceTypeIndex{},
	}
	m.holdCreated(h)
	m.holds[h.id], e.holdsOf[buyer] = h, append(e.holdsOf[buyer], h)
	m.earliestDeadline = min(m.earliestDeadline, deadline) // from here on, the deadline only moves later
	e.setUnits(h.units, h, holdfast.Held)
	return h
}

func (m *model) swap(e *modelEvent, c *command.Swap) holdfast.Outcome {
	count, rules := ticketsRequested(c.Selections), e.rules()
	if e.sale != holdfast.SaleOpen {
		return e.saleRefusal()
	}
	if c.Code != (holdfast.AccessCode{}) {
		if o := m.checkAccess(e, c.Allocation, c.Code, m.codeOf(c.Hold)); o != holdfast.OK {
			return o
		}
	}
	switch {
	case !e.validSelections(c.Allocation, c.Selections):
		return holdfast.SelectionInvalid
	case count > int(rules.SeatsPerHold):
		return holdfast.HoldTooLarge
	}
	h, o := m.openHold(e, c.Hold, c.Buyer)
	if o != holdfast.OK {
		return o
	}
	if rules.SeatsPerBuyer > 0 && count > 0 && m.ticketCount(e, c.Buyer)-len(e.withoutExtras(h.units))+count > int(rules.SeatsPerBuyer) {
		return holdfast.BuyerOverLimit
	}
	code := cmp.Or(e.countedCode(c.Code), h.code)
	pick := e.pickAll(code, e.newSeatRequest(e.allocationFor(c.Allocation, code), c.Selections, h.units))
	if pick.outcome != holdfast.OK {
		return pick.outcome
	}
	for _, u := range h.units {
		if !slices.Contains(pick.units, u) {
			e.setUnits([]holdfast.SeatIndex{u}, nil, holdfast.Free)
		}
	}
	before := *h
	h.priceTypes, h.units, h.code = h.priceTypesAfterSwap(e.withoutExtras(pick.units)), pick.units, code
	h.giveCodePrice(before)
	e.setUnits(h.units, h, holdfast.Held)
	return holdfast.OK
}

func (m *model) extend(e *modelEvent, c *command.Extend) holdfast.Outcome {
	h, o := m.openHold(e, c.Hold, c.Buyer)
	if o != holdfast.OK {
		return o
	}
	if h.extended {
		return holdfast.HoldNotExtendable
	}
	h.extended, h.deadline = true, h.deadline.Add(ms(e.rules().ExtensionMs))
	return holdfast.OK
}

func (m *model) release(e *modelEvent, c *command.Release) holdfast.Outcome {
	h, o := m.openHold(e, c.Hold, c.Buyer)
	if o == holdfast.OK {
		m.endHold(h, holdfast.HoldReleased)
		if rules := e.rules(); c.CoolDown {
			// The cool-down (the wait before the buyer may hold seats again) is proportional to the fraction of the
			// hold's lifetime that has passed.
			lifetime := ms(rules.HoldTTLMs)
			if h.extended {
				lifetime += ms(rules.ExtensionMs)
			}
			used := max(lifetime-m.clock.Until(h.deadline).Truncate(time.Millisecond), 0)
			wait := (ms(rules.CoolDownMs) * (used / time.Millisecond) / (lifetime / time.Millisecond)).Truncate(time.Second)
			e.coolDownUntil[h.buyer] = max(e.coolDownUntil[h.buyer], m.clock.Add(wait))
		}
	}
	return o
}

func (m *model) beginPayment(e *modelEvent, c *command.BeginPayment) holdfast.Outcome {
	h, o := m.findHold(e, c.Hold)
	switch {
	case o != holdfast.OK:
		return o
	case h.buyer != c.Buyer:
		return holdfast.HoldNotYours
	case h.state == holdfast.HoldClosing:
		return holdfast.HoldInPayment
	case h.state == holdfast.HoldSold:
		return holdfast.HoldAlreadySold
	case h.state == holdfast.HoldHeld && c.Attempt != 1, h.state == holdfast.HoldPaying && c.Attempt != h.attempt && c.Attempt != h.attempt+1:
		return holdfast.AttemptStale
	case h.amount().AmountMinor == 0 || c.Amount != h.amount():
		return holdfast.AmountMismatch
	}
	if h.state == holdfast.HoldHeld {
		h.state, h.deadline = holdfast.HoldPaying, max(h.deadline, m.clock.Add(ms(e.rules().PayWindowMs)))
		e.setUnits(h.units, h, holdfast.Paying)
	}
	h.attempt = c.Attempt
	return holdfast.OK
}

func (m *model) sell(e *modelEvent, c *command.Sell) holdfast.Outcome {
	h, o := m.findHold(e, c.Hold)
	if o != holdfast.OK {
		return o
	}
	if h.state == holdfast.HoldSold {
		if c.SaleKind == h.sale.SaleKind && c.Attempt == h.sale.Attempt && c.Amount == h.sale.Amount && c.Payment == h.sale.Payment {
			return holdfast.OK
		}
		return holdfast.HoldAlreadySold
	}
	inPayment := h.state != holdfast.HoldHeld
	switch c.SaleKind {
	case holdfast.SoldByPayment:
		if !inPayment || c.Attempt != h.attempt {
			return holdfast.AttemptStale
		}
		if c.Amount != h.amount() {
			return holdfast.AmountMismatch
		}
		if m.usedPayments[c.Payment] {
			return holdfast.PaymentReused
		}
		m.usedPayments[c.Payment] = true
	case holdfast.SoldWithoutCharge:
		free := holdfast.Money{Currency: e.spec.Currency}
		switch {
		case inPayment:
			return holdfast.HoldInPayment
		case c.Amount != free:
			return holdfast.AmountMismatch
		case h.amount() != free:
			return holdfast.PaymentRequired
		}
	case holdfast.SoldByInvoice:
		if inPayment {
			return holdfast.HoldInPayment
		}
		if c.Amount != h.amount() {
			return holdfast.AmountMismatch
		}
	}
	m.salesCount++
	h.state, h.deadline, h.saleNumber, h.sale, h.soldAtMs = holdfast.HoldSold, 0, m.salesCount, *c, m.wallMs
	e.setUnits(h.units, h, holdfast.Sold)
	m.holdSold(h)
	return holdfast.OK
}

// expireHolds ends the holds whose deadline has passed, in the order of deadline and ID. A hold that is being paid for
// first gets a grace period.
func (m *model) expireHolds() {
	for m.earliestDeadline <= m.clock {
		var due []*modelHold
		m.earliestDeadline = math.MaxUint64
		for _, h := range m.holds {
			switch {
			case h.state == holdfast.HoldSold:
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
			if h.state == holdfast.HoldPaying {
				h.state, h.deadline = holdfast.HoldClosing, h.deadline.Add(holdfast.PaymentGracePeriod)
				m.earliestDeadline = min(m.earliestDeadline, h.deadline)
				continue
			}
			m.endHold(h, holdfast.HoldExpired)
			cool := h.event.rules().CoolDownMs
			h.event.coolDownUntil[h.buyer] = max(h.event.coolDownUntil[h.buyer], h.deadline.Add(ms(cool)))
		}
	}
}

// findHold looks up a hold or order of the event. If the hold has ended, it returns nil and the reason, such as
// HoldExpired.
func (m *model) findHold(e *modelEvent, id holdfast.HoldID) (*modelHold, holdfast.Outcome) {
	if h := m.holds[id]; h != nil && h.event == e {
		return h, holdfast.OK
	}
	if endReason, ok := m.endReasons[id]; ok {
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
	case h.buyer != buyer:
		return nil, holdfast.HoldNotYours
	case h.state == holdfast.HoldPaying || h.state == holdfast.HoldClosing:
		return nil, holdfast.HoldInPayment
	case h.state == holdfast.HoldSold:
		return nil, holdfast.HoldAlreadySold
	}
	return h, holdfast.OK
}

func (m *model) endHold(h *modelHold, endReason holdfast.Outcome) {
	h.event.setUnits(h.units, nil, holdfast.Free)
	delete(m.holds, h.id)
	h.event.holdsOf[h.buyer] = slices.DeleteFunc(h.event.holdsOf[h.buyer], func(x *modelHold) bool { return x == h })
	m.endReasons[h.id] = endReason
	m.holdEnded(h, endReason)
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

// ticketCount counts the tickets that a buyer holds, is paying for, or has bought. Extras such as parking do not count.
func (m *model) ticketCount(e *modelEvent, buyer holdfast.BuyerID) (n int) {
	for _, h := range e.holdsOf[buyer] {
		n += len(e.withoutExtras(h.units))
	}
	return n
}

func (h *modelHold) amount() holdfast.Money {
	total := holdfast.Money{Currency: h.event.spec.Currency}
	for _, u := range h.units {
		total.AmountMinor += h.priceOf(u)
	}
	return total
}

func ticketsRequested(selections []command.SeatSelection) (n int) {
	for _, selection := range selections {
		if selection.Kind != command.SelectExtra {
			n += max(int(selection.Count), len(selection.Seats))
		}
	}
	return n
}
