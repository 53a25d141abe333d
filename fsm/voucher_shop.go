package fsm

import (
	"cmp"
	"slices"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/state/seating"
)

// This file issues credit, and has what else sets the orders of a voucher shop apart: new codes, refunds and expiry.

func init() {
	handleChange((*Machine).issueCredit)
	handle((*Machine).changeVoucher, nil)
}

// issueCredit sells one voucher for the amount, and books it under holdfast.TenderVoucher, as the refund's credit note does.
// The sale may be paused, also after a restore: no worker gets an effect then, and reconciliation issues credit that was lost.
func (m *Machine) issueCredit(e *event, c *command.IssueCredit) holdfast.Outcome {
	s := &m.state
	id := holdfast.CreditOrderID(e.id, c.Refunded, c.Refund)
	minor := c.Amount.AmountMinor
	switch existing := m.findHold(id.Hold()); {
	case !e.spec.Vouchers.Enabled:
		return holdfast.VoucherNotAccepted
	case c.Amount.Currency != e.spec.Currency:
		return holdfast.AmountMismatch
	case existing != 0 && s.detailsOf(s.orders.At(s.holds.At(existing).Order)).Quote.TotalMinor != minor:
		return holdfast.AmountMismatch
	case existing != 0:
		return holdfast.OK
	case e.spec.Status == eventspec.StatusDraft:
		return holdfast.EventNotOpen
	}
	unit, found := m.unitForCredit(e)
	if !found {
		return holdfast.SoldOut
	}

	sale := fixedSale{buyer: id.Hold().StaffBuyer(), units: []holdfast.SeatIndex{unit}, prices: []int64{minor}, seatsMinor: minor}
	slot := m.holdFixedSale(e, id.Hold(), &sale)
	if len(c.Person) > 0 {
		m.setPerson(id.Hold(), c.Person)
	}
	var traits holdfast.Traits
	traits[holdfast.Card] = c.Card
	o := orderRecord{Kind: holdfast.SoldAsCredit, State: holdfast.OrderPaid, Purchase: m.beginPurchase(e, c.EmailHash, traits)}
	m.record(m.makeOrder(e, slot, o, defaultDetails(minor), ""), changeSold.of(noTickets, 0))
	return holdfast.OK
}

// unitForCredit returns an available unit of the last amount that has one. Its price does not matter.
func (m *Machine) unitForCredit(e *event) (_ holdfast.SeatIndex, found bool) {
	for section := len(e.spec.Sections) - 1; section >= 0; section-- {
		selection := command.SeatSelection{Kind: command.SelectGeneral, Section: holdfast.SectionIndex(section), Count: 1}
		if m.pick(e, &seating.Request{Selections: []command.SeatSelection{selection}}) == holdfast.OK {
			return m.picker.Units[0], true
		}
	}
	return 0, false
}

func (m *Machine) changeVoucher(c *command.ChangeVoucher) holdfast.Outcome {
	s := &m.state
	if _, _, outcome := m.findOrder(c.Event, c.Order); outcome != holdfast.OK {
		return outcome
	}
	order := m.findVoucher(c.Event, holdfast.TicketID{Order: c.Order, Number: c.Number})
	if order == 0 {
		return holdfast.VoucherUnusable
	}
	index := int(c.Number) - 1
	ticket := s.ticketSlot(s.orders.At(order), index)
	// Half of the versions are left for changes of the buyer's address.
	mayReplace := s.openTickets(s.orders.At(order)).has(index) && s.tickets.At(ticket).Version < holdfast.VoucherVersionsMax/2
	if c.ReplaceCode && !mayReplace {
		return holdfast.VoucherUnusable
	}

	if c.ExemptCard && !s.detailsOf(s.orders.At(order)).IsCardExempt {
		m.editDetails(order).IsCardExempt = true
		m.record(order, changeDetails.of(noTickets, 0))
	}
	if c.ReplaceCode {
		s.tickets.Edit(ticket).Version++
		m.record(order, listed(holdfast.HistoryCodeChanged, holdfast.NotificationDetailsChanged, 0).of(ticketAt(index), 0))
		m.emailBuyer(order, unlisted(holdfast.NotificationVoucherReplaced, 0).of(noTickets, 0))
	}
	return holdfast.OK
}

// checkVoucherUpdate keeps an update from turning tickets into vouchers, or test vouchers into real ones.
func checkVoucherUpdate(e *event, next *eventspec.Spec) *explanation {
	switch {
	case next.Status == eventspec.StatusDeleted:
	case next.Vouchers.Enabled != e.spec.Vouchers.Enabled:
		return conflict("vouchers", "an event cannot change between tickets and vouchers: create another one")
	case next.Vouchers.Enabled && next.VoucherKind() != e.spec.VoucherKind() && len(e.orders) > 0:
		return conflict("checkout.mode", "it has issued vouchers: create another voucher shop for that mode")
	}
	return nil
}

// usedOfVouchers returns the part of the price of some tickets that a refund does not give back, because they are vouchers
// and it is spent, reserved or expired. A discount counts as spent last.
func (s *state) usedOfVouchers(o *orderRecord, tickets ticketSet) (minor int64) {
	if !s.eventOf(o).spec.Vouchers.Enabled {
		return 0
	}
	details := s.detailsOf(o)
	for index, t := range s.ticketsOf(o) {
		if tickets.has(index) {
			b := s.voucherBalance(&details, index, t)
			minor += min(t.PriceMinor-(b.BalanceMinor-b.ReservedMinor), t.PriceMinor-t.DiscountMinor)
		}
	}
	return minor
}

// checkVoucherRefund returns OK unless a refund by staff would leave a voucher with a balance for which its buyer has got the money.
func (s *state) checkVoucherRefund(plan *refundPlan, c *command.Refund) holdfast.Outcome {
	o := s.orders.At(plan.order)
	if !s.eventOf(o).spec.Vouchers.Enabled {
		return holdfast.OK
	}
	if c.Amount.AmountMinor != 0 {
		return holdfast.VoucherRefundIsWhole
	}
	details := s.detailsOf(o)
	for index, t := range s.ticketsOf(o) {
		if plan.tickets.has(index) && s.voucherBalance(&details, index, t).ReservedMinor > 0 {
			return holdfast.VoucherReserved
		}
	}
	return holdfast.OK
}

const (
	// voucherReminderMs is how long before its expiry the buyer of a voucher is reminded.
	voucherReminderMs = 30 * 86_400_000
	// remindersPerEntryMax bounds the emails of one log entry.
	remindersPerEntryMax = 256
)

// fixVoucherExpiry gives a new order of a voucher shop its expiry.
func (m *Machine) fixVoucherExpiry(e *event, details *orderDetails) {
	details.ExpiresMs = holdfast.VoucherExpiryMs(m.state.wallMs, e.spec.Vouchers.ValidMonths)
	if atMs := details.reminderMs(); atMs != 0 && (e.NextReminderMs == 0 || atMs < e.NextReminderMs) {
		e.NextReminderMs = atMs
		m.updateNextScheduled()
	}
}

// reminderMs returns when the buyer of an order is to be reminded that its vouchers expire, or 0 for never.
func (d *orderDetails) reminderMs() int64 {
	if d.ExpiresMs == 0 || d.WasReminded {
		return 0
	}
	return d.ExpiresMs - voucherReminderMs
}

// remindOfVouchers emails the buyers whose vouchers expire soon and have a balance. All vouchers of a day expire at the same
// time, so it goes through the orders about once a day.
func (m *Machine) remindOfVouchers(e *event) {
	s := &m.state
	if !isDue(e.NextReminderMs, s.wallMs) {
		return
	}
	e.NextReminderMs = 0
	reminded := 0
	for _, order := range e.orders {
		o := s.orders.At(order)
		if o.Details == 0 {
			continue
		}
		switch atMs := s.orderDetails.At(o.Details).reminderMs(); {
		case atMs == 0:
		case atMs > s.wallMs || reminded == remindersPerEntryMax:
			e.NextReminderMs = min(cmp.Or(e.NextReminderMs, atMs), atMs)
		default:
			reminded++
			s.storeDetails(order).WasReminded = true
			if slices.ContainsFunc(s.ticketViews(o, new(s.detailsOf(o))), holdfast.Ticket.IsUsableVoucher) {
				m.emailBuyer(order, unlisted(holdfast.NotificationVoucherExpiring, 0).of(noTickets, 0))
			}
		}
	}
}
