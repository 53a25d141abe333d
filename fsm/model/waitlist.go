package model

import (
	"cmp"
	"encoding/binary"
	"slices"

	"github.com/holdfast-db/holdfast"
	"github.com/holdfast-db/holdfast/fsm/command"
)

// This file implements the waitlist for returned tickets.

func (m *model) joinWaitlist(e *modelEvent, c *command.JoinWaitlist) holdfast.Outcome {
	if e.sale != holdfast.SaleOpen {
		return e.saleRefusal()
	}
	if o := e.drawnQueue(); o != holdfast.OK {
		return o
	}
	l, buyer, rules := e.queue, c.Key.Buyer(), e.rules()
	v := l.visitors[buyer]
	waiting := 0
	for _, other := range l.visitors {
		if other.waits != nil {
			waiting++
		}
	}
	switch {
	case !m.proves(e, &c.Proof):
		return holdfast.QueueProofInvalid
	case v != nil && (v.state == holdfast.EntryFinished || v.state == holdfast.EntryLeft):
		return holdfast.QueueEntryUsed
	case e.audience() != command.ForEveryone:
		return holdfast.CodeRequired
	case !e.has(holdfast.Public, e.wantOf(c)), int(c.Tier) < len(e.spec.Tiers) && e.spec.Tiers[c.Tier].Extra:
		return holdfast.SelectionInvalid
	case c.Count > rules.SeatsPerHold:
		return holdfast.HoldTooLarge
	case len(m.liveHolds(e, buyer)) > 0 && !rules.ManyOpenHolds:
		return holdfast.BuyerHasHold
	case rules.SeatsPerBuyer > 0 && m.unitsOf(e, buyer)+int(c.Count) > int(rules.SeatsPerBuyer):
		return holdfast.BuyerOverLimit
	case e.pick(e.ask(holdfast.Public, e.wantOf(c), nil)).outcome == holdfast.OK:
		return holdfast.WaitlistNotNeeded
	case (v == nil || v.waits == nil) && waiting >= holdfast.WaitlistMax:
		return holdfast.WaitlistFull
	}
	v = m.visitor(e, &c.Proof)
	if v.waits == nil {
		v.waitsAt, v.arrival, l.touched = v.position, l.arrivals, true
		l.arrivals++
	}
	v.waits = new(*c)
	return holdfast.OK
}

func (m *model) removeFromWaitlist(e *modelEvent, v *modelVisitor) {
	if v != nil && v.waits != nil {
		v.waits, e.queue.touched = nil, true
	}
}

// wantOf returns the seat selection of a waitlist request.
func (e *modelEvent) wantOf(c *command.JoinWaitlist) []command.SeatSelection {
	if int(c.Section) < len(e.spec.Sections) && len(e.spec.Sections[c.Section].Rows) == 0 {
		return []command.SeatSelection{{Kind: command.SelectGeneral, Section: c.Section, Count: c.Count}}
	}
	return []command.SeatSelection{{Kind: command.SelectBest, Section: c.Section, Tier: c.Tier, Count: c.Count, Adjacent: true}}
}

// waiting lists the buyers on the waitlist in the order of their queue positions.
func (l *modelQueue) waiting() (buyers []holdfast.BuyerID) {
	for buyer, v := range l.visitors {
		if v.waits != nil {
			buyers = append(buyers, buyer)
		}
	}
	slices.SortFunc(buyers, func(a, b holdfast.BuyerID) int {
		x, y := l.visitors[a], l.visitors[b]
		return cmp.Or(cmp.Compare(x.waitsAt, y.waitsAt), cmp.Compare(x.arrival, y.arrival))
	})
	return buyers
}

// offerWaitlist offers seats that have become free to buyers on the waitlist, by creating holds for them.
func (m *model) offerWaitlist() {
	for _, id := range m.eventIDs() {
		e := m.events[id]
		free := e.cameFree
		e.cameFree = false
		if !free || e.queue == nil || e.sale != holdfast.SaleOpen || e.audience() != command.ForEveryone {
			continue
		}
		rules := e.rules()
		for _, buyer := range e.queue.waiting() {
			v := e.queue.visitors[buyer]
			count := int(v.waits.Count)
			if len(m.liveHolds(e, buyer)) > 0 && !rules.ManyOpenHolds || rules.SeatsPerBuyer > 0 && m.unitsOf(e, buyer)+count > int(rules.SeatsPerBuyer) {
				continue
			}
			pick := e.pick(e.ask(holdfast.Public, e.wantOf(v.waits), nil))
			if pick.outcome != holdfast.OK {
				continue
			}
			v.waits, e.queue.touched = nil, true
			e.queue.offers++
			hold := holdfast.HoldID{0xFF, 0xFF, 0xFF, 0xFF, 0xFF, 0xFF}
			binary.BigEndian.PutUint64(hold[8:], uint64(e.phase)<<40|e.queue.offers)
			binary.BigEndian.PutUint32(hold[6:], uint32(e.id))
			m.makeHold(e, hold, buyer, pick.units, m.clock.Add(ms(e.queueRules().OfferMs))).offer = true
			if v.state != holdfast.EntryAdmitted {
				v.state = holdfast.EntryOffered
			}
		}
	}
}
