package fsm

import (
	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// This file checks tickets that were transferred or returned for resale.

// checkTransfers needs intact orders and seats, so it does nothing after another violation.
func (c *checker) checkTransfers() {
	if len(c.found) > 0 {
		return
	}
	transfers := 0
	for slot, o := range c.state.orders.All() {
		if o.Details == 0 {
			continue
		}
		details := c.state.orderDetails.At(o.Details)
		all := c.state.transfersOf(details)
		transfers += len(all)
		if len(all) == 0 && details.ForResale.isEmpty() {
			continue
		}
		for index, t := range c.state.ticketsOf(o) {
			c.checkTransfersOf(o, details, index, t, all)
			if details.ForResale.has(index) {
				c.checkResale(slot, details, index, t)
			}
		}
	}
	c.require(transfers == c.state.transfers.Len() && len(c.resalesDue) == 0, RuleIndex,
		"the orders have %d transfers, but %d are stored, or %d resales are due",
		transfers, c.state.transfers.Len(), len(c.resalesDue))
}

// checkTransfersOf checks that a ticket has one holder, and that each holder got a version that none before had.
func (c *checker) checkTransfersOf(o *orderRecord, details *orderDetails, index int, t *ticketRecord,
	all []*transferRecord) {
	var count [holdfast.TransferPast + 1]int
	started := 0
	version := uint32(0)
	ok := true
	for _, x := range all {
		if int(x.Index) != index {
			continue
		}
		accepted := x.State == holdfast.TransferAccepted || x.State == holdfast.TransferPast
		ok = ok && count[holdfast.TransferPending] == 0 && accepted == (x.Version != 0) &&
			(!accepted || x.Version > version && count[holdfast.TransferAccepted] == 0)
		started = started + 1
		version = max(version, x.Version)
		count[x.State]++
	}
	withOthers := count[holdfast.TransferPending] > 0 || count[holdfast.TransferAccepted] > 0 && !c.state.isDetached(o)
	if !ok || version > t.Version || started > holdfast.TransfersPerTicketMax ||
		withOthers && details.ForResale.has(index) {
		c.require(false, RuleHolder,
			"ticket %d of %s has the version %d, and transfers up to version %d in the states %v",
			index+1, c.state.holds.At(o.Hold).ID.Order(), t.Version, version, count)
	}
}

// checkResale checks that a returned ticket has neither its seat nor its money, and that its refund is not overdue.
func (c *checker) checkResale(order orderSlot, details *orderDetails, index int, t *ticketRecord) {
	o := c.state.orders.At(order)
	h := c.state.holds.At(o.Hold)
	e := c.state.events[h.Event]
	c.require(
		details.Returned.has(index) && !details.Refunded.has(index) && o.State == holdfast.OrderPaid &&
			(c.state.refundsOnline(o) || c.state.isDetached(o)),
		RuleResale,
		"ticket %d of %s is returned, but has its seat or its refund, or the order is %s",
		index+1,
		h.ID.Order(),
		o.State,
	)
	c.require(c.resales[resaleSeat{h.Event, t.Seat}] == order, RuleResale,
		"seat %d was returned by %s, but the index has another order or none", t.Seat, h.ID.Order())
	c.require(!c.state.isResold(e, t.Seat) || e.wasUsed(t), RuleResale,
		"seat %d is %s, but %s, which returned it, has no refund", t.Seat, e.units.State(t.Seat), h.ID.Order())
}
