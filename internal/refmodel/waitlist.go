package refmodel

import (
	"cmp"
	"encoding/binary"
	"slices"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/command"
)

// This file implements the waitlist for returned tickets.

func (m *model) joinWaitlist(e *modelEvent, c *command.JoinWaitlist) holdfast.Outcome {
	if e.sale != holdfast.SaleOpen {
		return e.saleRefusal()
	}
	if o := e.checkQueueDrawn(); o != holdfast.OK {
		return o
	}
	q, buyer, rules := e.queue, c.Key.Buyer(), e.rules()
	v := q.visitors[buyer]
	waiting := 0
	for _, other := range q.visitors {
		if other.waitlistRequest != nil {
			waiting++
		}
	}
	switch {
	case !m.validProof(e, &c.Proof):
		return holdfast.QueueProofInvalid
	case v != nil && (v.state == holdfast.EntryFinished || v.state == holdfast.EntryLeft):
		return holdfast.QueueEntryUsed
	case e.audience() != eventspec.ForEveryone:
		return holdfast.CodeRequired
	case !e.validSelections(holdfast.Public, e.waitlistSelection(c)), int(c.Tier) < len(e.spec.Tiers) && e.spec.Tiers[c.Tier].Extra:
		return holdfast.SelectionInvalid
	case c.Count > rules.SeatsPerHold:
		return holdfast.HoldTooLarge
	case len(m.unsoldHolds(e, buyer)) > 0 && !rules.ManyOpenHolds:
		return holdfast.BuyerHasHold
	case rules.SeatsPerBuyer > 0 && m.ticketCount(e, buyer)+int(c.Count) > int(rules.SeatsPerBuyer):
		return holdfast.BuyerOverLimit
	case e.pick(e.newSeatRequest(holdfast.Public, e.waitlistSelection(c), nil)).outcome == holdfast.OK:
		return holdfast.WaitlistNotNeeded
	case (v == nil || v.waitlistRequest == nil) && waiting >= holdfast.WaitlistMax:
		return holdfast.WaitlistFull
	}
	v = m.ensureVisitor(e, &c.Proof)
	if v.waitlistRequest == nil {
		v.waitlistPosition, v.waitlistArrival, q.changed = v.position, q.waitlistJoins, true
		q.waitlistJoins++
	}
	v.waitlistRequest = new(*c)
	return holdfast.OK
}

func (m *model) removeFromWaitlist(e *modelEvent, v *modelVisitor) {
	if v != nil && v.waitlistRequest != nil {
		v.waitlistRequest, e.queue.changed = nil, true
	}
}

// waitlistSelection converts a waitlist request into the seat selection that is used to pick seats for it.
func (e *modelEvent) waitlistSelection(c *command.JoinWaitlist) []command.SeatSelection {
	if int(c.Section) < len(e.spec.Sections) && len(e.spec.Sections[c.Section].Rows) == 0 {
		return []command.SeatSelection{{Kind: command.SelectGeneral, Section: c.Section, Count: c.Count}}
	}
	return []command.SeatSelection{{Kind: command.SelectBest, Section: c.Section, Tier: c.Tier, Count: c.Count, Adjacent: true}}
}

// waitlist lists the buyers on the waitlist in the order of their queue positions.
func (q *modelQueue) waitlist() (buyers []holdfast.BuyerID) {
	for buyer, v := range q.visitors {
		if v.waitlistRequest != nil {
			buyers = append(buyers, buyer)
		}
	}
	slices.SortFunc(buyers, func(a, b holdfast.BuyerID) int {
		x, y := q.visitors[a], q.visitors[b]
		return cmp.Or(cmp.Compare(x.waitlistPosition, y.waitlistPosition), cmp.Compare(x.waitlistArrival, y.waitlistArrival))
	})
	return buyers
}

// offerWaitlist offers seats that have become free to buyers on the waitlist, by creating holds for them.
func (m *model) offerWaitlist() {
	for _, id := range m.eventIDs() {
		e := m.events[id]
		due := e.waitlistCheckDue
		e.waitlistCheckDue = false
		if !due || e.queue == nil || e.sale != holdfast.SaleOpen || e.audience() != eventspec.ForEveryone {
			continue
		}
		rules := e.rules()
		for _, buyer := range e.queue.waitlist() {
			v := e.queue.visitors[buyer]
			count := int(v.waitlistRequest.Count)
			if len(m.unsoldHolds(e, buyer)) > 0 && !rules.ManyOpenHolds || rules.SeatsPerBuyer > 0 && m.ticketCount(e, buyer)+count > int(rules.SeatsPerBuyer) {
				continue
			}
			pick := e.pick(e.newSeatRequest(holdfast.Public, e.waitlistSelection(v.waitlistRequest), nil))
			if pick.outcome != holdfast.OK {
				continue
			}
			v.waitlistRequest, e.queue.changed = nil, true
			e.queue.offers++
			// A hold normally takes its id from the command that creates it. A waitlist offer has no such command, so
			// build the id from the event, the phase and the number of the offer.
			hold := holdfast.HoldID{0xFF, 0xFF, 0xFF, 0xFF, 0xFF, 0xFF}
			binary.BigEndian.PutUint64(hold[8:], uint64(e.phase)<<40|e.queue.offers)
			binary.BigEndian.PutUint32(hold[6:], uint32(e.id))
			m.makeHold(e, hold, buyer, pick.units, m.clock.Add(ms(e.queueRules().OfferMs))).isOffer = true
			if v.state != holdfast.EntryAdmitted {
				v.state = holdfast.EntryOffered
			}
		}
	}
}
