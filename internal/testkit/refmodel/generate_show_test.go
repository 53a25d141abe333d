package refmodel

// This file generates changes of orders, also to other dates of a show.

import (
	"slices"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
)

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

// drawChange usually names some open tickets of an order of the show, and selects as many on the date e.
func (d *driver) drawChange(t *dice, e *modelEvent) (c command.OrderChange, selections []command.SeatSelection) {
	from := d.holdOf(t, one(t, "date", append(d.model.datesOf(e), e)...), hasTickets)
	c.Order = from.id.Order()
	count := uint8(0)
	if hasTickets(from) {
		for _, ticket := range filter(from.order.openTickets(), func(*modelTicket) bool { return often(t, "ends", 2, 3) }) {
			c.Tickets = append(c.Tickets, ticket.Number)
			if !ticket.AddOn {
				count++
			}
		}
	}
	if often(t, "any ticket", 1, 10) {
		c.Tickets = []holdfast.TicketNumber{between[holdfast.TicketNumber](t, "ticket", 1, 4)}
	}
	if count > 0 && len(e.spec.Sections) > 0 {
		selection := command.SeatSelection{Kind: command.SelectBest, Section: holdfast.AnySection, Tier: holdfast.AnyTier, Count: count}
		if section := holdfast.SectionIndex(below(t, "section", len(e.spec.Sections))); !e.spec.Sections[section].General() {
			selection.Section = section
		} else if !e.spec.IsAddOn(section) {
			selection = command.SeatSelection{Kind: command.SelectGeneral, Section: section, Count: count}
		}
		selections = append(selections, selection)
	}
	for section := range holdfast.SectionIndex(len(e.spec.Sections)) {
		if e.spec.IsAddOn(section) && (count == 0 || often(t, "add-on", 1, 3)) {
			selections = append(selections, command.SeatSelection{Kind: command.SelectAddOn, Section: section, Count: 1})
		}
	}
	if len(selections) == 0 || often(t, "any seats", 1, 5) {
		selections = d.staffHold(t, command.Header{}, e).(*command.StaffHold).Selections
	}
	return c, selections
}

func (d *driver) staffChange(t *dice, h command.Header, e *modelEvent) command.Command {
	c := &command.StaffHold{Header: h}
	c.Change, c.Selections = d.drawChange(t, e)
	return c
}

func (d *driver) holdChange(t *dice, h command.Header, e *modelEvent) command.Command {
	c := &command.HoldChange{Header: h, SpecVersion: d.specVersion(t, e)}
	c.Change, c.Selections = d.drawChange(t, e)
	return c
}

func (d *driver) changeOrder(t *dice, h command.Header, e *modelEvent) command.Command {
	return d.completing(t, h, d.holdOf(t, e, func(h *modelHold) bool { return h.change != nil && h.change.byStaff }))
}

func (d *driver) completing(t *dice, h command.Header, held *modelHold) command.Command {
	c := &command.ChangeOrder{Header: h, Hold: held.id, Waive: often(t, "waive", 1, 3), Method: between(t, "method", 0, holdfast.ByBankTransfer)}
	if held.change != nil && often(t, "fitting", 9, 10) {
		price, _ := d.model.priceChange(held, c.Waive)
		c.Order = held.change.from.id.Order()
		c.DifferenceMinor = price.difference() + one[int64](t, "error", 0, 0, 0, 0, 0, 1)
	}
	return c
}

// changeDates changes orders of the event's show to completion, with other things in between.
func (d *driver) changeDates(t *dice, e *modelEvent) {
	if d.model.events[e.id] == nil {
		return
	}
	d.purchases(t, e)
	d.commands(t, e, "payments", 6)
	for range 6 {
		date := one(t, "date", append(d.model.datesOf(e), e)...)
		c := one(t, "by", d.staffChange, d.holdChange)(t, d.header(date.id), date)
		d.send(t, c)
		d.commands(t, e, "orders", one(t, "meanwhile", 0, 0, 2))
		if held := d.model.holds[holdfast.HoldID(c.Head().ID)]; held != nil && held.change != nil {
			d.settle(t, held)
		}
		d.commands(t, date, "orders", 2)
	}
}

// settle completes a pending change, or leaves its payment to later commands.
func (d *driver) settle(t *dice, held *modelHold) {
	e := held.event
	price, _ := d.model.priceChange(held, false)
	due := e.money(max(price.difference(), 0))
	switch {
	case held.change.byStaff:
		d.send(t, d.completing(t, d.header(e.id), held))
	case due.AmountMinor == 0:
		d.send(t, &command.Sell{Header: d.header(e.id), Hold: held.id, SaleKind: holdfast.SoldWithoutCharge, Amount: due})
	default:
		d.send(t, &command.BeginPayment{Header: d.header(e.id), Hold: held.id, Buyer: held.buyer, Attempt: 1, Amount: due,
			Capture: holdfast.CaptureAutomatic})
		d.commands(t, e, one(t, "group", "orders", "payments"), one(t, "meanwhile", 0, 0, 3))
		d.send(t, &command.Sell{Header: d.header(e.id), Hold: held.id, SaleKind: holdfast.SoldByPayment, Attempt: 1, Amount: due,
			Payment: "pi_" + held.id.String(), Mode: e.spec.PaymentRules.Mode, Account: e.spec.PaymentRules.Account})
	}
}
