package fsm

import (
	"cmp"
	"iter"
	"slices"
	"strings"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/fsm/view"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/state/seating"
)

// This file has what only the box office does: holds that pass the rules for buyers, open invoices, and the cashiers'
// totals. Its sales are in sell.go, and its refunds in refund.go.

// staffHold gives a new or an open staff hold the selected seats and price types, and the full time of a hold.
func (m *Machine) staffHold(c *command.StaffHold) holdfast.Outcome {
	id := staffHoldID(c)
	e := m.event(c.Event)
	if c.Hold.IsZero() && m.findHold(id) != 0 {
		return holdfast.CommandExpired
	}
	if e == nil {
		return holdfast.EventUnknown
	}
	if outcome := m.checkStaffMaySell(e); outcome != holdfast.OK {
		return outcome
	}
	unknownType := func(t holdfast.PriceTypeIndex) bool {
		return t != 0 && (int(t) >= e.priceTypeCount || e.spec.Prices.Types[t].Removed)
	}
	tickets := int(seating.SelectedTickets(c.Selections))
	if !e.validSelections(c.Allocation, c.Selections) || tickets == 0 || len(c.Types) > tickets ||
		slices.ContainsFunc(c.Types, unknownType) {
		return holdfast.SelectionInvalid
	}
	slot := uint32(0)
	buyerSlot := m.findBuyer(e, id.StaffBuyer())
	if !c.Hold.IsZero() {
		var outcome holdfast.Outcome
		if slot, outcome = m.findEventHold(e, id); outcome == holdfast.OK {
			outcome = m.checkMayChange(m.state.holds.At(slot), id.StaffBuyer())
		}
		if outcome != holdfast.OK {
			return outcome
		}
	}
	p := m.beginPlan(e, id.StaffBuyer(), slot, 0, c.Allocation)
	request := m.staffRequest(e, c, p.before)
	outcome := m.pickInShare(e, &request)
	noRowHasRoom := outcome == holdfast.NotEnough || outcome == holdfast.SoldOut
	if noRowHasRoom && e.units.SpreadOverRows(&request) {
		outcome = m.pickInShare(e, &request)
	}
	if outcome != holdfast.OK {
		return outcome
	}
	p.units = m.picker.Units
	p.code = p.oldCode
	p.tickets = uint32(tickets)
	clear(p.types[copy(p.types[:], c.Types):])
	m.pricePlan(e)

	deadline := m.state.clock + clockFromMs(e.rules.HoldTTLMs)
	if buyerSlot == 0 {
		buyerSlot = m.addBuyer(e, id.StaffBuyer())
	}
	if slot == 0 {
		slot = m.addPlannedHold(e, id, buyerSlot, deadline)
	} else {
		m.applyPlan(e, slot)
		m.setDeadline(slot, max(deadline, m.state.holds.At(slot).Deadline))
	}
	m.state.holds.Edit(slot).TermsVersion = 0
	return holdfast.OK
}

func staffHoldID(c *command.StaffHold) holdfast.HoldID { return cmp.Or(c.Hold, holdfast.HoldID(c.ID)) }

// checkStaffMaySell returns OK from an event's publication to its end, unless its sale is paused. An event without a date
// ends when its sale closes.
func (m *Machine) checkStaffMaySell(e *event) holdfast.Outcome {
	published := e.isPublished()
	switch closed := e.saleState == holdfast.SaleClosed; {
	case closed && (e.life.Over || e.endMs() == 0 || e.spec.Status == eventspec.StatusCancelled):
		return holdfast.EventClosed
	case !published:
		return holdfast.EventNotOpen
	case e.saleState == holdfast.SalePaused, m.state.pausedAfterRestore:
		return holdfast.EventPaused
	}
	return holdfast.OK
}

// staffRequest returns what the picker must find for a hold that has the units current.
func (m *Machine) staffRequest(e *event, c *command.StaffHold, current []holdfast.SeatIndex) seating.Request {
	return seating.Request{Allocation: m.allocationFor(e, c.Allocation, 0), Selections: c.Selections,
		CurrentUnits: current, AnyAllocation: true}
}

// fillStaffHoldResult adds the hold with its bill, or the named seats that are not available.
func (m *Machine) fillStaffHoldResult(c *command.StaffHold, outcome holdfast.Outcome) {
	e := m.event(c.Event)
	if e == nil {
		return
	}
	if outcome == holdfast.OK {
		m.addHoldToResult(c.Event, staffHoldID(c))
		m.addBillToResult(e, staffHoldID(c))
		return
	}
	var current []holdfast.SeatIndex
	if slot, _ := m.findEventHold(e, c.Hold); slot != 0 {
		current = e.unitsOf(m.state.holds.At(slot), nil)
	}
	request := m.staffRequest(e, c, current)
	m.addSeatConflictsToResult(e, &request, outcome)
	m.output.result.Alternatives = m.output.result.Alternatives[:0] // staff see the map
}

// complimentary is the discount of complimentary tickets.
var complimentary = eventspec.Promo{Bps: eventspec.BpsMax}

// cashiersMax limits the authors of sales and changes that an event tells apart. Only the audit log names further ones.
const cashiersMax = 1000

// cashierNumber returns the number under which the event's orders name an author, from 1, or 0 for none.
func (e *event) cashierNumber(author string) uint16 {
	i := slices.Index(e.life.Cashiers, author)
	if i < 0 && author != "" && len(e.life.Cashiers) < cashiersMax {
		i = len(e.life.Cashiers)
		e.life.Cashiers = append(slices.Clip(e.life.Cashiers), strings.Clone(author))
	}
	return uint16(i + 1)
}

// cashier is the inverse of cashierNumber.
func (e *event) cashier(number uint16) string {
	if number == 0 || int(number) > len(e.life.Cashiers) {
		return ""
	}
	return e.life.Cashiers[number-1]
}

// findOpenInvoice returns the slot in state.orders of an order whose invoice is open.
func (m *Machine) findOpenInvoice(event holdfast.EventID, id holdfast.OrderID) (order uint32, _ holdfast.Outcome) {
	_, slot, outcome := m.findOrder(event, id)
	if outcome != holdfast.OK {
		return 0, outcome
	}
	if order = m.state.holds.At(slot).Order; !m.state.detailsOf(m.state.orders.At(order)).InvoiceOpen {
		return 0, holdfast.InvoiceNotOpen
	}
	return order, holdfast.OK
}

func (m *Machine) markInvoicePaid(c *command.MarkInvoicePaid) holdfast.Outcome {
	order, outcome := m.findOpenInvoice(c.Event, c.Order)
	if outcome != holdfast.OK {
		return outcome
	}

	due := m.state.detailsOf(m.state.orders.At(order))
	paid := due.RemainingMinor + due.Kept.minor()
	if c.ExpectedMinor != 0 && c.ExpectedMinor != paid {
		return holdfast.AmountMismatch
	}

	details := m.editDetails(order)
	details.InvoiceOpen = false
	details.InvoiceWay = cmp.Or(c.Way, holdfast.ByTransfer)
	details.InvoiceCashier = m.event(c.Event).cashierNumber(m.author)
	m.bookNote(order, holdfast.LedgerInvoicePaid, paid)
	m.record(order, changeInvoicePaid.of(0, paid))
	return holdfast.OK
}

// cancelInvoice takes back the revenue of an order whose invoice will not be paid, and puts its seats back on sale.
func (m *Machine) cancelInvoice(c *command.CancelInvoice) holdfast.Outcome {
	order, outcome := m.findOpenInvoice(c.Event, c.Order)
	if outcome != holdfast.OK {
		return outcome
	}
	value := m.state.valueOf(m.state.orders.At(order))
	if used, _ := m.state.usedTickets(m.state.orders.At(order)); used&value.open != 0 && !c.EvenIfUsed {
		return holdfast.TicketUsed
	}

	due := value.remaining + value.kept.minor()
	m.book(order, m.state.newEntry(holdfast.LedgerInvoiceCancelled, due, &value, &orderValue{}))
	m.setValue(order, &orderValue{})
	m.cancelOrder(m.state.orders.At(order).Hold)
	m.record(order, changeInvoiceCancelled.of(value.open, due))
	return holdfast.OK
}

// invoiceReductions returns the time and the amount of each ledger entry that took back a part of an invoice without a
// payout, because it was still open: a refund, or its cancellation. Those entries come before any that is paid out.
func (s *state) invoiceReductions(details *orderDetails) iter.Seq2[int64, int64] {
	return func(yield func(atMs, minor int64) bool) {
		left := details.Quote.TotalMinor - details.RemainingMinor - details.Kept.minor() - details.ManuallyRefunded -
			details.ManualRefundDue
		for _, entry := range s.entriesOf(details) {
			minor := min(entry.AmountMinor, left)
			if minor <= 0 || entry.Kind != holdfast.LedgerRefund && entry.Kind != holdfast.LedgerInvoiceCancelled {
				continue
			}
			left -= minor
			if !yield(entry.AtMs, minor) {
				return
			}
		}
	}
}

// Takings adds up what each cashier has sold, collected and paid out for an event, which must exist, from fromMs until
// before untilMs on the wall clock.
func (sv *StateView) Takings(id holdfast.EventID, fromMs, untilMs int64) (all view.Takings) {
	s := &sv.state
	e := sv.event(id)
	add := func(atMs int64, total view.CashierTotal) {
		total.Currency = e.spec.Currency
		if atMs >= fromMs && atMs < untilMs {
			all.Add(total)
		}
	}
	for _, o := range s.ordersOf(e) {
		if !o.Kind.ByStaff() {
			continue
		}
		details := s.detailsOf(o)
		sale := view.CashierTotal{Cashier: e.cashier(details.Cashier), By: o.Kind.String(), Orders: 1,
			SoldMinor: details.Quote.TotalMinor}
		for _, t := range s.ticketsOf(o) {
			if !t.Extra {
				sale.Tickets++
			}
		}
		add(o.SoldAtMs, sale)
		if o.Kind != holdfast.SoldByInvoice {
			continue
		}
		for atMs, minor := range s.invoiceReductions(&details) {
			add(atMs, view.CashierTotal{Cashier: sale.Cashier, By: sale.By, RefundedMinor: minor})
		}
		for _, entry := range s.entriesOf(&details) {
			if entry.Kind == holdfast.LedgerInvoicePaid {
				add(entry.AtMs, view.CashierTotal{Cashier: e.cashier(details.InvoiceCashier), By: details.InvoiceWay.String(),
					CollectedMinor: entry.AmountMinor})
			}
		}
	}
	for r := range s.manualRefundsIn(e) {
		add(r.AtMs, view.CashierTotal{Cashier: r.Author, By: r.Way.String(), RefundedMinor: r.AmountMinor})
	}
	return all
}
