package fsm

import (
	"slices"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
)

// This file decides what a refund gives back of one order, and records money that goes back without a request.
// refund_purchase.go divides a refund among orders, refund_record.go follows the money, and refund_provider.go has the
// refunds that are made at the provider.

func init() { handle((*Machine).reportRefunds, nil) }

// A refundPlan is one order's part of a refund that is computed, but not yet recorded.
type refundPlan struct {
	order   orderSlot
	tickets ticketSet      // the tickets to refund
	owed    int64          // what the buyer gets, or no longer has to pay of an open invoice
	counted int64          // what the buyer would get too, but has got at the provider: see countUnassigned
	kept    int64          // what the organizer keeps of the tickets
	after   orderValue     // what the order is worth afterwards
	entry   entryRecord    // what the ledger gets; its Kind is 0 if nothing is to be booked
	refunds []refundRecord // how the money goes back: see payOut

	isDonation bool
}

// nothingBack is the amount of a refund for which the buyer gets nothing.
const nothingBack = -1

// refundLines are the lines of one order that a refund ends. They must be open.
type refundLines struct {
	order    orderSlot
	tickets  ticketSet
	orderFee bool
	// unassignedMinor is 0, or what the order has of unassigned refunds if those pay for this one.
	unassignedMinor int64
}

// planRefund computes the refund of some lines. If amount is not 0, the buyer gets that, and it must not exceed what the order
// is worth. It may be nothingBack. docs/concepts/money.md has the rules in words.
func (s *state) planRefund(ending refundLines, amount int64, keepFees bool) refundPlan {
	order := ending.order
	o := s.orders.At(order)
	before := s.valueOf(o)
	plan := refundPlan{order: order, tickets: ending.tickets, after: before}
	after := &plan.after
	after.open = after.open.without(ending.tickets)
	after.orderFee = before.orderFee && !ending.orderFee
	lines, fees, _ := s.worthOfLines(o, &before, ending.tickets, ending.orderFee)
	s.sumOpenLines(o, after)
	if ending.tickets.isEmpty() && !ending.orderFee && amount <= 0 {
		return plan
	}
	after.remaining += ending.unassignedMinor
	value := after.takeRemaining(lines.Total())
	if o.State == holdfast.OrderUnpaid {
		return plan
	}

	var kept taxedSums
	plan.owed = max(amount, 0)
	played := s.keptOfSeasonTickets(o, &before, ending.tickets, fees, keepFees)
	switch used := min(s.usedOfVouchers(o, ending.tickets), value); {
	case played.minor() > 0 && amount == 0:
		kept = played.part(min(played.minor(), value), &before.quote, feesFirst)
		plan.owed = value - kept.minor()
	case used > 0 && amount == 0:
		kept = lines.taxed.part(used, &before.quote, feesFirst)
		plan.owed = value - used
	case amount >= value && amount != 0:
		excess := amount - value
		after.takeRemaining(excess - after.takeKept(excess))
	case amount != 0:
		kept = lines.taxed.part(value-plan.owed, &before.quote, feesFirst)
	case !keepFees:
		plan.owed = value
	case fees.minor() <= value:
		kept = fees
		plan.owed = value - fees.minor()
	default:
		kept = fees.part(value, &before.quote, feesFirst)
	}
	plan.kept = kept.minor()
	after.kept = after.kept.plus(kept)
	if ending.unassignedMinor > 0 {
		plan.countUnassigned()
		plan.kept = max(after.kept.minor()-before.kept.minor(), 0)
	}
	plan.entry = s.newEntry(order, holdfast.LedgerRefund, plan.owed, &before, after)
	return plan
}

// refundableFees returns the fees of the open tickets and of the order, with their tax, as far as the order still has the money.
func (v *orderValue) refundableFees() int64 { return min(v.lines.taxed.total().FeesMinor, v.remaining) }

// planFeeRefund computes the refund of one order's fees. Its tickets stay valid, and are then worth only their prices: see
// worthOfLines. Earlier credit counts against those alone.
func (s *state) planFeeRefund(order orderSlot) refundPlan {
	o := s.orders.At(order)
	before := s.valueOf(o)
	plan := refundPlan{order: order, after: before}
	plan.owed = plan.after.takeRemaining(before.refundableFees())
	plan.after.feesRefunded = true
	plan.after.orderFee = !before.open.isEmpty()
	s.sumOpenLines(o, &plan.after)
	plan.entry = s.newEntry(order, holdfast.LedgerRefund, plan.owed, &before, &plan.after)
	return plan
}

// applyRefund books a refund, marks its tickets as refunded, and sends its money. If returnSeats is set, their seats go back
// on sale.
func (m *Machine) applyRefund(plan *refundPlan, returnSeats bool) {
	m.cancelLinkThatNeeds(plan.order, plan.tickets)
	hold := m.state.orders.At(plan.order).Hold
	m.setValue(plan.order, &plan.after)
	m.endResales(plan.order, plan.tickets)
	if plan.entry.Kind != 0 {
		m.book(plan.order, plan.entry)
	}
	if m.state.eventOf(m.state.orders.At(plan.order)).spec.Status == eventspec.StatusCancelled {
		m.editDetails(plan.order).RefundedWithEvent.add(plan.tickets)
	} else {
		m.emailHolders(plan.order, holdfast.NotificationRefunded, plan.tickets)
	}
	m.editDetails(plan.order).Refunded.add(plan.tickets)
	m.notePlayedGames(plan.order, plan.tickets)
	for i := range plan.refunds {
		plan.refunds[i].Entry = m.state.detailsOf(m.state.orders.At(plan.order)).EntryCount
	}
	m.grantRefunds(plan.order, plan.refunds, plan.tickets)
	if plan.entry.Kind != 0 || !plan.tickets.isEmpty() {
		m.record(plan.order, refundGranted(plan.tickets, plan.owed, plan.refunds))
	}
	if returnSeats {
		m.returnSeats(hold, plan.tickets)
	}
	m.updateEndedOrder(hold)
	m.sendRefunds(plan.refunds)
}

// refundGranted returns the change that announces a refund. It names the first of its records.
func refundGranted(tickets ticketSet, minor int64, refunds []refundRecord) change {
	c := changeRefundGranted.of(tickets, minor)
	if len(refunds) > 0 {
		c.refund = refunds[0].Number
	}
	return c
}

// notifyOfRefundWithoutMoney tells buyer and organizer of a refund for which no money is on its way, as for free tickets, an
// open invoice, or money that staff have yet to pay out. For other refunds see sendRefunds.
func (m *Machine) notifyOfRefundWithoutMoney(plan *refundPlan) {
	movesMoney := slices.ContainsFunc(plan.refunds, func(r refundRecord) bool { return !r.waitsForStaff() })
	onlyAssigns := plan.tickets.isEmpty() && plan.counted > 0 // the buyer has heard of that money
	if plan.entry.Kind != 0 && !movesMoney && !onlyAssigns {
		m.record(plan.order, changeRefundUnneeded.of(plan.tickets, 0))
	}
}

// reportRefunds compares the refunds recorded for a payment with the refunded total that the provider reports. If the
// provider's total is lower, a refund that seemed complete has failed, and is dead-lettered for an operator to handle.
// If the total is higher, someone made a refund directly at the provider: see recordProviderRefund.
func (m *Machine) reportRefunds(c *command.ReportRefunds) holdfast.Outcome {
	e := m.event(c.Event)
	if e == nil {
		return holdfast.EventUnknown
	}
	slot := m.findPaymentByRef([]byte(c.Payment))
	found := slot != 0 && m.state.payments.At(slot).Event == e.index
	switch {
	case found && (c.Refunded.Currency != e.spec.Currency || c.RecordedMinor != m.state.refundedByProvider(slot) ||
		c.Refunded.AmountMinor > m.state.payments.At(slot).capturedOrCapturing()):
		return holdfast.AmountMismatch
	case !found:
		return holdfast.PaymentUnknown
	}
	p := m.state.payments.At(slot)
	difference := c.Refunded.AmountMinor - c.RecordedMinor
	switch {
	case difference <= 0 || c.Accepted:
	case m.state.clusterVersion < 2: // it only counted towards the next refunds: see unbookedRefundsOf
		difference = 0
	default:
		difference = m.state.certainlyOutside(slot, difference)
	}
	switch {
	case p.State != holdfast.PaymentCaptured && p.State != holdfast.PaymentReturned:
		return holdfast.OrderNotPaid
	case difference > 0 && m.state.certainlyOutside(slot, difference) < difference && c.Accepted:
		// The provider reports a larger refunded amount than the shard has recorded. The difference may be a refund
		// that the shard requested and that is still pending, so wait for that refund's result.
		return holdfast.RefundPending
	case difference > 0 && p.Order != 0 && m.state.isLedgerFull(m.state.orders.At(p.Order)),
		difference != 0 && len(m.state.refundsFrom(p)) >= m.state.limits.RefundsReportableMax:
		return holdfast.LedgerFull
	}

	m.state.payments.Edit(slot).ReportedRefunds = c.Refunded.AmountMinor
	if difference < 0 {
		m.reopenRefund(slot, -difference, c.ErrorCode)
	} else if difference > 0 {
		m.recordProviderRefund(slot, difference, c.Accepted)
	}
	m.requireBalance(slot)
	return holdfast.OK
}

// refundedByProvider returns the sum of the refunds that the provider has completed for a payment.
func (s *state) refundedByProvider(payment paymentSlot) int64 {
	return sumOfRefunds(s.providerRefunds(payment, refundPaid))
}

// A deduction says where deductFromPayment has found its amount.
type deduction struct {
	own    deducted   // from the payment's own order
	linked []deducted // from the orders that have got its money in exchanges
}

type deducted struct {
	order          orderSlot
	minor          int64
	remainingMinor int64 // the part that its remaining value has lost
	// unbooked is set if the order's tickets must end. Its ledger then lacks this part, so that one credit note can have both.
	unbooked *unbookedDeduction
}

type unbookedDeduction struct {
	before      orderValue
	amountMinor int64 // of the ledger entry
}

func (d *deduction) linkedMinor() (minor int64) {
	for _, part := range d.linked {
		minor += part.minor
	}
	return minor
}

// deductFromPayment records money that went back to the buyer without a request from holdfast, such as a chargeback. It
// takes the amount from what the payment's order has of it, then from linked orders, and then from refunds that are not
// yet sent to the provider. Any remainder is recorded as ChargebackLoss. If endsTickets is set, the caller must end
// the tickets that are left without value: see deducted.unbooked.
func (m *Machine) deductFromPayment(payment paymentSlot, kind holdfast.LedgerEntryKind, amount int64, endsTickets bool) (d deduction) {
	s := &m.state
	payer := s.payments.At(payment).Order
	rest := amount
	var beyond int64 // what the orders have of vouchers is not the provider's to take
	if payer != 0 {
		o := s.orders.At(payer)
		details := s.detailsOf(o)
		beyond = max(amount-(s.ownFundOf(o, &details)+s.heldFrom(payer)-s.voucherFundsOf(o, &details)), 0)
		rest -= beyond
		own := min(rest, s.ownFundOf(o, &details))
		d.own = m.lowerValue(payer, kind, own, amount, endsTickets)
		rest -= own
	}
	for _, credit := range s.creditsFrom(payer) {
		if minor := min(rest, credit.HeldMinor); minor > 0 {
			d.linked = append(d.linked, m.lowerValue(credit.Order, kind, minor, minor, endsTickets))
			m.changeHeld(credit.Order, payer, -minor)
			rest -= minor
		}
	}
	rest += beyond
	unsent := m.takeRefunds(payment, s.providerRefunds(payment, refundDue), rest)
	m.setRefundState(payment, unsent, refundOffset, 0)
	m.editPayment(payment).ChargebackLoss += rest - sumOfRefunds(unsent)
	m.closeReturnedPayment(payment)
	return d
}

// lowerValue takes money from an order's remaining value, then from what was kept, and last from its donation. It
// books an entry about bookedMinor.
func (m *Machine) lowerValue(order orderSlot, kind holdfast.LedgerEntryKind, minor, bookedMinor int64, endsTickets bool) deducted {
	before := m.state.valueOf(m.state.orders.At(order))
	after := before
	fromRemaining := after.takeRemaining(minor)
	fromKept := after.takeKept(minor - fromRemaining)
	after.takeDonation(minor - fromRemaining - fromKept)
	m.setValue(order, &after)
	part := deducted{order: order, minor: minor, remainingMinor: fromRemaining}
	if endsTickets && fromRemaining > 0 && after.remaining == 0 && !after.open.isEmpty() {
		part.unbooked = &unbookedDeduction{before, bookedMinor}
	} else {
		m.book(order, m.state.newEntry(order, kind, bookedMinor, &before, &after))
	}
	return part
}

// reopenRefund handles refunds that were reported as completed and later failed. The provider does not say which, so they
// are taken to be the latest. The part that only lowers the organizer's loss is first taken from the payment's own order,
// because recordProviderRefund books any excess there.
func (m *Machine) reopenRefund(payment paymentSlot, amount int64, code string) {
	chargedBack := min(amount, m.state.payments.At(payment).ChargebackLoss) // the buyer has got this part all the same
	m.editPayment(payment).ChargebackLoss -= chargedBack
	own, linked := ownAndLinked(m.state.providerRefunds(payment, refundPaid))
	m.setRefundState(payment, m.takeRefunds(payment, slices.Concat(linked, own), chargedBack), refundOffset, 0)
	if failed := m.takeRefunds(payment, m.state.providerRefunds(payment, refundPaid), amount-chargedBack); len(failed) > 0 {
		m.setPaymentState(payment, holdfast.PaymentCaptured) // it may be PaymentReturned
		m.announceFailure(m.addFailedRefund(payment, failed, code))
	}
}

// allocateExcessRefunds handles refunds of linked orders that are offset by more than chargebacks have returned. The buyer got
// that money as the excess of a refund at the provider, which is booked on the payment's own order. So they become paid, and
// the excess is offset instead. No money moves.
func (m *Machine) allocateExcessRefunds(payment paymentSlot) {
	s := &m.state
	_, offset := ownAndLinked(s.providerRefunds(payment, refundOffset))
	minor := sumOfRefunds(offset)
	for _, d := range s.payments.At(payment).disputes() {
		if d.State == holdfast.DisputeLost {
			minor -= d.AmountMinor - d.ValueMinor - d.LinkedMinor
		}
	}
	if minor <= 0 {
		return
	}
	paid, _ := ownAndLinked(s.providerRefunds(payment, refundPaid))
	excess := m.takeRefunds(payment, paid, minor)
	m.setRefundState(payment, excess, refundOffset, 0)
	for _, r := range m.takeRefunds(payment, offset, sumOfRefunds(excess)) {
		m.markRefundPaid(payment, &r)
	}
}
