package fsm

// This file checks what the dates of a show share: limits, codes and moved tickets.

import (
	"math"
	"slices"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// paidTicket is a ticket of the order that has paid for it.
type paidTicket struct {
	order uint32
	index int
}

// checkShows needs intact orders and seats, so it does nothing after another violation.
func (c *checker) checkShows() {
	if len(c.found) > 0 {
		return
	}
	successors := map[paidTicket]int{}
	for slot, o := range c.state.orders.All() {
		if o.Kind == holdfast.SoldByMove {
			c.checkMovedOrder(slot, successors)
		}
	}
	for slot, o := range c.state.orders.All() {
		if o.Details != 0 && c.state.orderDetails.At(o.Details).Moved != 0 {
			c.checkMovedTickets(slot, successors)
		}
	}
	for slot, h := range c.state.holds.All() {
		if e := c.state.events[h.Event]; len(e.otherDates) > 0 && h.TermsVersion == e.termsVersion &&
			e.termsVersion != math.MaxUint16 {
			c.checkSharedLimits(e, slot)
		}
	}
}

// checkMovedOrder checks an order that came from a move, and counts its tickets that are not refunded or moved on.
func (c *checker) checkMovedOrder(order uint32, successors map[paidTicket]int) {
	s := &c.state
	o := s.orders.At(order)
	id := s.holds.At(o.Hold).ID.Order()
	details := s.detailsOf(o)
	link := s.linkToPayer(o)
	c.require(details.Quote.TotalMinor == 0 && o.Payment == 0, RuleMoved, "%s came from a move, but has money", id)
	if c.event(link.Event) == nil { // it is offloaded, or this is the export of one date
		return
	}
	slot := c.findHold(link.Other.Hold())
	if slot == 0 || s.holds.At(slot).Order == 0 {
		c.require(false, RuleMoved, "%s is paid by %s, which does not exist", id, link.Other)
		return
	}
	payer := s.holds.At(slot).Order
	paid := s.detailsOf(s.orders.At(payer))
	c.require(details.PayerDisputed == s.isDisputed(s.orders.At(payer)), RuleMoved,
		"%s and its payer %s disagree about a dispute", id, link.Other)
	for index, number := range link.Tickets {
		if !paid.Moved.has(int(number) - 1) {
			c.require(false, RuleMoved, "ticket %d of %s replaces one that %s still has", index+1, id, link.Other)
		}
		if s.ownTickets(o).has(index) {
			successors[paidTicket{payer, int(number) - 1}]++
		}
	}
}

// checkMovedTickets checks that an order's moved tickets have no seats, and that each has one successor until its money
// is refunded.
func (c *checker) checkMovedTickets(order uint32, successors map[paidTicket]int) {
	o := c.state.orders.At(order)
	h := c.state.holds.At(o.Hold)
	details := c.state.detailsOf(o)
	c.require(details.Moved&^details.Returned == 0 && details.Moved&details.ForResale == 0 && !details.InvoiceOpen &&
		(o.State == holdfast.OrderPaid || o.State == holdfast.OrderRefunded), RuleMoved,
		"%s has moved tickets, but still has their seats, or is %s", h.ID.Order(), o.State)
	links, _ := c.state.events[h.Event].movesOf(h.ID.Order())
	if o.Kind == holdfast.SoldByMove ||
		slices.ContainsFunc(links, func(x dateMove) bool { return c.event(x.Event) == nil }) {
		return
	}
	for index := range c.state.ticketsOf(o) {
		want := 0
		if (details.Moved &^ details.Refunded).has(index) {
			want = 1
		}
		if got := successors[paidTicket{order, index}]; got != want {
			c.require(false, RuleMoved, "ticket %d of %s pays for %d tickets on other dates, not %d",
				index+1, h.ID.Order(), got, want)
		}
	}
}

// checkSharedLimits checks a hold that was made under the present terms of all dates. A limit holds for the whole show
// only if no date has a higher one.
func (c *checker) checkSharedLimits(e *event, slot uint32) {
	s := &c.state
	h := s.holds.At(slot)
	buyer := s.buyers.At(h.Buyer)
	limit := uint32(e.rules.SeatsPerBuyer)
	code := s.accessCodes.At
	codeSlot := c.accessCodeOf(slot)
	tickets := buyer.Tickets
	uses := uint32(0)
	usesMax := uint32(0)
	if codeSlot != 0 {
		uses = code(codeSlot).Uses
		usesMax = code(codeSlot).UsesMax
	}
	for _, index := range e.otherDates {
		date := s.events[index]
		if date.rules.SeatsPerBuyer == 0 || uint32(date.rules.SeatsPerBuyer) > limit {
			limit = 0
		}
		if other := c.findBuyer(date, buyer.ID); other != 0 {
			tickets += s.buyers.At(other).Tickets
		}
		if codeSlot == 0 {
			continue
		}
		if other := s.accessCodes.Find(index, code(codeSlot).Hash); other != 0 {
			uses += code(other).Uses
			if code(other).UsesMax == 0 || code(other).UsesMax > usesMax {
				usesMax = 0
			}
		}
	}
	if limit > 0 && tickets > limit || usesMax > 0 && uses > usesMax {
		c.require(false, RuleEntitled, "on all dates, the buyer of %s has %d tickets of %d, and its code %d uses of %d",
			h.ID, tickets, limit, uses, usesMax)
	}
}
