package refmodel

// This file generates moves between the dates of a show, and computes what reads show of them.

import (
	"slices"

	"github.com/holdfast-db/holdfast/fsm"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
)

func isStaffHold(h *modelHold) bool { return h.buyer == h.id.StaffBuyer() && h.order == nil }

// moveTickets usually names a staff hold of some date, and as many tickets as it has units.
func (d *driver) moveTickets(t *dice, h command.Header, e *modelEvent) command.Command {
	date := one(t, "date", append(d.model.datesOf(e), one(t, "event", d.events...))...)
	if others := without(d.model.datesOf(e), e); len(others) > 0 && often(t, "another date", 3, 4) {
		date = one(t, "date", others...)
	}
	return d.moveTo(t, h, e, d.holdOf(t, date, isStaffHold))
}

func (d *driver) moveTo(t *dice, h command.Header, e *modelEvent, held *modelHold) command.Command {
	fits := func(h *modelHold) bool { return isOrder(h) && len(h.order.ownTickets()) >= len(held.units) }
	from := d.holdOf(t, e, fits)
	c := &command.MoveTickets{
		Header:   h,
		Order:    from.id.Order(),
		To:       held.id,
		MailHash: holdfast.MailHash{between[byte](t, "mail", 0, 1)},
	}
	if fits(from) && often(t, "fitting", 7, 8) {
		own := from.order.ownTickets()
		for _, i := range t.Perm(len(own))[:len(held.units)] {
			c.Tickets = append(c.Tickets, own[i].Number)
		}
	}
	if len(c.Tickets) == 0 {
		c.Tickets = []holdfast.TicketNumber{between[holdfast.TicketNumber](t, "ticket", 1, 4)}
	}
	return c
}

// changeDates moves tickets of the event to other dates, and then does things to the orders of all dates.
func (d *driver) changeDates(t *dice, e *modelEvent) {
	others := without(d.model.datesOf(e), e)
	if len(others) == 0 || d.model.events[e.id] == nil {
		return
	}
	d.purchases(t, e)
	d.commands(t, e, "payments", 6)
	for range 3 {
		date := one(t, "date", others...)
		c := &command.StaffHold{
			Header: d.header(date.id),
			Selections: []command.SeatSelection{{Kind: command.SelectBest,
				Section: holdfast.AnySection, Tier: holdfast.AnyTier, Count: between[uint8](t, "count", 1, 2)}},
		}
		if d.send(t, c) == holdfast.OK && d.model.holds[holdfast.HoldID(c.ID)] != nil {
			d.send(t, d.moveTo(t, d.header(e.id), e, d.model.holds[holdfast.HoldID(c.ID)]))
		}
	}
	for _, date := range append(others, e) {
		d.commands(t, date, "orders", 5)
	}
}

func (m *model) datesView(e *modelEvent) []holdfast.EventID {
	ids := m.coldDatesOf(e)
	for _, date := range m.datesOf(e) {
		ids = append(ids, date.id)
	}
	slices.Sort(ids)
	if len(ids) == 1 {
		return nil
	}
	return ids
}

// movesView leaves out the codes of the other orders.
func movesView(h *modelHold) (paidBy *holdfast.DateMove, movedTo []holdfast.DateMove) {
	link := func(other *modelHold, tickets []*modelTicket, atMs int64) holdfast.DateMove {
		x := holdfast.DateMove{Event: other.event.id, Order: other.id.Order(), At: holdfast.WallTime(atMs)}
		for _, t := range tickets {
			x.Tickets = append(x.Tickets, t.Number)
		}
		return x
	}
	if o := h.order; o.paidBy != nil {
		paidBy = new(link(o.paidBy, paidTickets(o.tickets), o.soldMs))
	}
	for _, x := range h.order.moves {
		movedTo = append(movedTo, link(x.to, x.tickets, x.atMs))
	}
	return paidBy, movedTo
}

// directedShow reaches the refusals of a move that random runs seldom do, and offloads dates that share tickets.
func directedShow(t *dice, reached reachedPairs) {
	d := newDriver(t, fsm.Config{}, reached)
	const ok = holdfast.OK
	send := func(want holdfast.Outcome, event holdfast.EventID, c command.Command) holdfast.HoldID {
		t.Helper()
		return d.expect(t, want, event, c)
	}
	for i, name := range []string{"gala", "gala-2"} {
		send(ok, holdfast.EventID(i+1), &command.PutEvent{Spec: eventspec.Spec{Name: name, Currency: "eur",
			Details: eventspec.Details{Show: "gala"}, Tiers: []eventspec.Tier{{Name: "std", PriceMinor: 1000}},
			Sections:  []eventspec.Section{{Name: "floor", Tier: eventspec.TierOf(0), Capacity: 9}},
			HoldRules: eventspec.HoldRules{HoldTTLMs: 1000}, Transfers: eventspec.Handover{Enabled: true}}})
		send(ok, holdfast.EventID(i+1), &command.SetSale{State: holdfast.SaleOpen})
	}
	places := func(n uint8) []command.SeatSelection {
		return []command.SeatSelection{{Kind: command.SelectGeneral, Count: n}}
	}
	hold := func(event holdfast.EventID, n uint8) holdfast.HoldID {
		return send(ok, event, &command.StaffHold{Selections: places(n)})
	}
	order := hold(1, 3).Order()
	invoiced := hold(1, 1).Order()
	send(ok, 1, &command.Sell{Hold: order.Hold(), SaleKind: holdfast.SoldForCash, Amount: d.events[0].money(3000)})
	send(ok, 1, &command.Sell{Hold: invoiced.Hold(), SaleKind: holdfast.SoldByInvoice, InvoiceOpen: true,
		Amount: d.events[0].money(1000)})
	move := func(want holdfast.Outcome, from holdfast.OrderID, to holdfast.HoldID, tickets ...holdfast.TicketNumber) {
		t.Helper()
		send(want, d.model.holds[from.Hold()].event.id, &command.MoveTickets{Order: from, To: to, Tickets: tickets})
	}

	expired := hold(2, 1)
	d.idle(t, 3)
	move(holdfast.HoldExpired, order, expired, 1)
	released := hold(2, 1)
	send(ok, 2, &command.Release{Hold: released, Buyer: released.StaffBuyer()})
	move(holdfast.HoldReleased, order, released, 1)
	move(holdfast.HoldNotYours, order, send(ok, 2, &command.Hold{Buyer: people[0], Selections: places(1)}), 1)
	paying := hold(2, 1)
	send(ok, 2, &command.BeginPayment{
		Hold:    paying,
		Buyer:   paying.StaffBuyer(),
		Attempt: 1,
		Amount:  d.events[0].money(1000),
	})
	move(holdfast.HoldInPayment, order, paying, 1)
	send(ok, 2, &command.CancelPayment{Hold: paying, Buyer: paying.StaffBuyer()})
	send(ok, 2, &command.Release{Hold: paying, Buyer: paying.StaffBuyer()})

	second := hold(2, 1)
	move(holdfast.OrderNotPaid, invoiced, second, 1)
	move(holdfast.SeatNotInOrder, order, second, 4)
	move(holdfast.MoveNotAllowed, order, second, 1, 2)
	send(ok, 1, &command.Scan{Scan: holdfast.ScanID{1}, Door: "north",
		Ticket: holdfast.TicketRef{Order: d.model.holds[order.Hold()].shortCode(), Number: 3}})
	move(holdfast.TicketUsed, order, second, 3)
	move(ok, order, second, 2)
	sold := hold(2, 1)
	send(ok, 2, &command.Sell{Hold: sold, SaleKind: holdfast.SoldComplimentary, Amount: d.events[0].money(0)})
	move(holdfast.HoldAlreadySold, order, sold, 1)
	move(holdfast.TicketNotValid, order, hold(2, 1), 2)
	back := hold(1, 1)
	last := hold(2, 1)
	move(ok, second.Order(), back, 1)
	move(ok, back.Order(), last, 1)

	d.idle(t, 3)
	send(ok, 1, &command.SetSale{State: holdfast.SaleClosed})
	send(holdfast.EventNotMovable, 1, &command.MoveEvent{Step: command.MoveExport, MoveNumber: 1, To: 4})
	send(holdfast.EventNotFinished, 1, &command.OffloadEvent{})
	send(ok, 2, &command.SetSale{State: holdfast.SaleClosed})
	send(ok, 1, &command.OffloadEvent{})
	d.restore(t)
	refund := &command.Refund{Order: last.Order(), Reason: holdfast.RefundBuyer}
	send(holdfast.EventOffloaded, 2, refund)
	send(ok, 1, &command.ReloadEvent{Hash: d.model.cold[1].hash, Offset: uint32(len(d.model.cold[1].inState))})
	send(ok, 2, &command.Refund{Order: refund.Order, Reason: refund.Reason})
	must(t, "refunded", orderView(d.model.holds[order.Hold()]).Ledger.Refunded, 1000)
}
