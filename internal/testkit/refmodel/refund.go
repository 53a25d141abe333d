package refmodel

import (
	"maps"
	"slices"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
)

// This file has the rules for money that goes back: refunds and chargebacks. See "Refunds" in docs/concepts/money.md.

// refundTerms describes a refund of open tickets, of an amount, or of both, on one order.
type refundTerms struct {
	h            *modelHold
	orderFee     bool // it ends too
	tickets      []*modelTicket
	amount, most int64 // the buyer gets no more than most
	keepFees     bool
	onlyFees     bool // amount is the fees of all open tickets
	onlyDonation bool
	unassigned   int64 // what was refunded at the provider, and pays for it first
	ofKept       int64 // what also goes back of the money that the order has kept in exchanges
	atProvider   int64 // the refund at the provider that ends the tickets, and is booked with them
	how          modelPayout
	returnsSeats bool
}

// refundBy makes a refund.
func (m *model) refundBy(terms refundTerms) {
	h := terms.h
	m.cancelLinkBeforeRefund(h, terms.tickets)
	o := h.order
	tickets := terms.tickets
	funds := h.funds()
	due := o.invoiceDue()
	gets := m.lowerByRefund(h, terms)
	refunds := m.grant(h, firstOf(funds, max(gets-due, 0), terms.how), tickets, terms.how)
	for _, r := range refunds {
		r.Entry = uint16(len(o.entries) - 1)
	}
	if terms.returnsSeats {
		m.returnSeats(h, tickets)
	}
	m.afterRefund(h)
	m.send(refunds)
}

// lowerByRefund books a refund, and returns what the buyer gets.
func (m *model) lowerByRefund(h *modelHold, terms refundTerms) (gets int64) {
	o := h.order
	if terms.onlyDonation {
		return m.lowerByDonation(o, terms.unassigned)
	}
	_, lines, fees := o.lines(terms.tickets, terms.orderFee)
	o.feeStays = o.hasOrderFee() && len(terms.tickets) == len(o.openTickets()) && !terms.orderFee && !terms.onlyFees
	o.remaining += terms.unassigned
	value := min(lines.sum(), o.remaining)
	o.remaining -= value
	for _, t := range terms.tickets {
		t.Refunded = true
		t.withEvent = h.event.isCancelled()
	}
	var keep byRate
	switch {
	case o.state == holdfast.OrderUnpaid:
		return 0
	case terms.onlyFees:
		o.feesRefunded = true
		o.remaining -= terms.amount
	case terms.amount > value:
		o.remaining -= o.takeKept(terms.amount - value)
	case terms.amount > 0:
		keep = o.partOf(lines, value-terms.amount, feesFirst)
	case terms.keepFees:
		keep = o.partOf(fees, min(value, fees.sum()), feesFirst)
	}
	if value-keep.sum() > terms.most {
		keep = o.partOf(lines, value-terms.most, feesFirst)
	}
	o.kept.addAll(keep, +1)
	gets = max(terms.amount, value-keep.sum())
	if terms.unassigned > 0 {
		o.unassigned = max(terms.unassigned-gets, 0)
		gets = max(gets-terms.unassigned, 0)
		o.takeKept(max(o.unassigned-o.remaining, 0))
		o.remaining = max(o.remaining-o.unassigned, 0)
	}
	gets += terms.ofKept - o.takeKept(terms.ofKept)
	if terms.atProvider > 0 {
		m.book(o, holdfast.LedgerProviderRefund, terms.atProvider)
	} else {
		m.book(o, holdfast.LedgerRefund, gets)
	}
	return gets
}

// afterRefund updates the state of an order that has lost tickets.
func (m *model) afterRefund(h *modelHold) {
	o := h.order
	if o.state == holdfast.OrderUnpaid { // an attempt in progress is for the old amount
		m.abandonAttempt(h)
	}
	if len(o.openTickets()) > 0 || o.state == holdfast.OrderCapturing {
		return
	}
	o.state = holdfast.OrderRefunded
	h.deadline = 0
	if slices.ContainsFunc(o.tickets, func(t *modelTicket) bool { return t.exchanged }) {
		o.state = holdfast.OrderExchanged
	}
}

// modelDispute is one dispute of a payment.
type modelDispute struct {
	holdfast.Dispute
	credit int64 // what its chargeback has taken from the value of the order's tickets
	linked int64 // and from linked orders
}

// anyDispute reports whether one of the payment's disputes is in one of the states. p may be nil.
func (p *modelPayment) anyDispute(states ...holdfast.DisputeState) bool {
	return p != nil && slices.ContainsFunc(p.disputes, func(d *modelDispute) bool { return slices.Contains(states, d.State) })
}

// suspends reports whether the payment's tickets are suspended. p may be nil.
func (p *modelPayment) suspends() bool {
	return p.anyDispute(holdfast.DisputeOpened, holdfast.DisputeLost)
}

// isDisputed reports whether the provider refuses refunds until a dispute is decided. p may be nil.
func (p *modelPayment) isDisputed() bool {
	return p != nil && slices.ContainsFunc(p.disputes, func(d *modelDispute) bool {
		return (d.State == holdfast.DisputeOpened || d.State == holdfast.DisputeInquiry) && !d.Refundable
	})
}

func (p *modelPayment) refundedByProvider() int64 {
	return sumOf(p.atProvider(holdfast.RefundIsPaid, nil))
}

// payOut adds an effect for what is owed, once the money is captured and the provider has answered the last refund.
func (m *model) payOut(p *modelPayment) {
	waits := p.current != nil && !p.current.dead && p.current.deadlineMs == 0
	unsent := p.atProvider(holdfast.RefundIsDue, nil)
	if p.state == holdfast.PaymentCaptured && !p.isDisputed() && !waits && len(unsent) > 0 {
		p.current = nil // it stays in the outbox
		m.failIfDisconnected(m.sendInOneEffect(p, unsent))
	}
}

// refundEnded starts the payment's next refund.
func (m *model) refundEnded(p *modelPayment) {
	m.payOut(p)
	m.closeIfReturned(p)
}

// closeIfReturned ends a payment without an order when nothing of it is owed.
func (m *model) closeIfReturned(p *modelPayment) {
	if p.order == nil && p.books().Owed == 0 && p.state == holdfast.PaymentCaptured {
		p.state = holdfast.PaymentReturned
		p.endedMs = m.wallMs
	}
}

// settleByChargeback sets the amount of a refused refund against what the bank has taken too much.
func (m *model) settleByChargeback(p *modelPayment, x *modelEffect) {
	covered := min(x.amount, p.ledger.ChargebackLoss)
	p.ledger.ChargebackLoss -= covered
	setState(m.latest(x.refunds(), covered), holdfast.RefundIsOffset, nil)
	setState(x.refunds(), holdfast.RefundIsDue, nil)
	m.allocateExcess(p)
}

func (p *modelPayment) ownRefunds(state holdfast.RefundState) []*modelRefund {
	return filter(p.atProvider(state, nil), func(r *modelRefund) bool { return r.order == p.order })
}

func (p *modelPayment) linkedRefunds(state holdfast.RefundState) []*modelRefund {
	return filter(p.atProvider(state, nil), func(r *modelRefund) bool { return r.order != p.order })
}

// allocateExcess counts what was refunded too much at the provider for the offset refunds of linked orders, as far as no
// chargeback explains them.
func (m *model) allocateExcess(p *modelPayment) {
	explained := p.ledger.ChargedBack
	for _, d := range filter(p.disputes, func(d *modelDispute) bool { return d.State == holdfast.DisputeLost }) {
		explained -= d.credit + d.linked
	}
	offset := p.linkedRefunds(holdfast.RefundIsOffset)
	excess := m.latest(p.ownRefunds(holdfast.RefundIsPaid), max(sumOf(offset)-explained, 0))
	setState(excess, holdfast.RefundIsOffset, nil)
	for _, r := range m.latest(offset, sumOf(excess)) {
		m.paidOut(r, holdfast.Online, "")
	}
}

// deduct accounts for money that went back to the buyer without the shard's request. It returns what the tickets of the
// payment's order have lost in value, and what each linked order has. With endsTickets, it leaves the entry of an order
// whose tickets have lost all their value to assign.
func (m *model) deduct(
	p *modelPayment, kind holdfast.LedgerEntryKind, amount int64, endsTickets bool,
) (credit int64, linked map[*modelHold]int64) {
	lower := func(o *modelOrder, by, booked int64) (credit int64) {
		credit = min(by, o.remaining)
		o.remaining -= credit
		if kind == holdfast.LedgerChargeback {
			o.lostFees.addAll(o.partOf(o.kept, by-credit, priceFirst), +1)
		}
		ofDonation := o.takeKept(by - credit)
		o.donation -= ofDonation
		if kind == holdfast.LedgerChargeback {
			o.lostDonation += ofDonation
		}
		if isEmptied := credit > 0 && o.remaining == 0 && len(o.openTickets()) > 0; !isEmptied || !endsTickets {
			m.book(o, kind, booked)
		}
		return credit
	}
	rest := amount
	if p.order != nil {
		own := min(rest, p.order.ownFund())
		rest -= own
		credit = lower(p.order.order, own, amount)
	}
	linked = map[*modelHold]int64{}
	for _, h := range p.paidFor() {
		c := h.order.creditOf(p.order)
		if linked[h] = min(rest, c.has); linked[h] > 0 {
			c.has -= linked[h]
			rest -= linked[h]
			lower(h.order, linked[h], linked[h])
		}
	}
	unsent := m.latest(p.atProvider(holdfast.RefundIsDue, nil), rest)
	setState(unsent, holdfast.RefundIsOffset, nil)
	p.ledger.ChargebackLoss += rest - sumOf(unsent)
	m.closeIfReturned(p)
	return credit, linked
}

// reportedOn returns the event's payment that the provider reports a sum about, or the reason for a refusal. The sum may
// be up to some times the payment.
func (m *model) reportedOn(e *modelEvent, ref string, sum holdfast.Money, times int64) (*modelPayment, holdfast.Outcome) {
	p := m.paymentByRef(ref)
	switch {
	case p == nil || p.event != e:
		return nil, holdfast.PaymentUnknown
	case sum.Currency != e.spec.Currency || sum.AmountMinor > times*(p.ledger.Captured+p.capturing()):
		return p, holdfast.AmountMismatch
	case !p.hasMoney():
		return p, holdfast.OrderNotPaid
	}
	return p, holdfast.OK
}

// capturing returns the amount that is about to be captured.
func (p *modelPayment) capturing() int64 {
	if p.state == holdfast.PaymentCapturing {
		return p.total
	}
	return 0
}

// disputeSteps has the states of a dispute, in the only order in which it can have them.
var disputeSteps = []holdfast.DisputeState{0, holdfast.DisputeInquiry, holdfast.DisputeOpened, holdfast.DisputeClosed,
	holdfast.DisputeLost, holdfast.DisputeWon}

func (m *model) dispute(e *modelEvent, c *command.Dispute) holdfast.Outcome {
	p, outcome := m.reportedOn(e, c.Payment, c.Amount, 10)
	if outcome != holdfast.OK {
		return outcome
	}
	at := slices.IndexFunc(p.disputes, func(d *modelDispute) bool { return d.ID == c.Dispute })
	if at < 0 && len(p.disputes) == 3 {
		return holdfast.DisputesFull
	} else if at < 0 {
		at = len(p.disputes)
		p.disputes = append(p.disputes, &modelDispute{})
	}
	d := p.disputes[at]
	was := *d
	isUndecided := c.State == holdfast.DisputeInquiry || c.State == holdfast.DisputeOpened
	steps := slices.Index(disputeSteps, c.State) - slices.Index(disputeSteps, was.State)
	if steps < 0 || steps == 0 && !isUndecided {
		return holdfast.OK
	}
	refundsWaited := p.isDisputed()
	d.Dispute = holdfast.Dispute{ID: c.Dispute, State: c.State, AmountMinor: c.Amount.AmountMinor, Refundable: c.Refundable && isUndecided}
	if p.current != nil && p.isDisputed() {
		p.current.dead = true
	} else if p.current != nil && (refundsWaited || c.State == holdfast.DisputeLost) {
		m.revive(p.current)
		m.failIfDisconnected(p.current)
	}
	switch {
	case steps == 0:
	case c.State == holdfast.DisputeInquiry:
		m.bookFor(p, holdfast.LedgerDisputeInquiry, d.AmountMinor)
	case c.State == holdfast.DisputeOpened:
		m.bookFor(p, holdfast.LedgerDisputeOpened, d.AmountMinor)
	case c.State == holdfast.DisputeLost:
		p.ledger.ChargedBack += d.AmountMinor
		credit, linked := m.deduct(p, holdfast.LedgerChargeback, d.AmountMinor, false)
		d.credit = credit
		for h, amount := range linked {
			d.linked += amount
			h.order.creditOf(p.order).chargedBack += amount
		}
	default:
		if was.State == holdfast.DisputeLost {
			m.reverseChargeback(p, was)
			m.allocateExcess(p)
		} else {
			m.bookFor(p, holdfast.LedgerDisputeWon, d.AmountMinor)
		}
	}
	m.payOut(p)
	return holdfast.OK
}

// reverseChargeback gives the money of a lost dispute to the tickets that are left, then to the organizer as far as it was
// kept fees or a loss, and the rest to the buyer.
func (m *model) reverseChargeback(p *modelPayment, lost modelDispute) {
	restore := func(o *modelOrder, most, ofTickets, booked int64) int64 {
		_, open, _ := o.lines(o.openTickets(), true)
		back := min(ofTickets, open.sum()-o.remaining)
		o.remaining += back
		kept := o.partOf(o.lostFees, min(most-back, o.lostFees.sum()), feesFirst)
		o.lostFees.addAll(kept, -1)
		o.kept.addAll(kept, +1)
		var donation int64
		if !o.isCalledOff() {
			donation = min(most-back-kept.sum(), o.lostDonation)
		}
		o.lostDonation -= donation
		o.donation += donation
		m.book(o, holdfast.LedgerChargebackReversed, booked)
		return back + kept.sum() + donation
	}
	p.ledger.ChargedBack -= lost.AmountMinor
	rest := lost.AmountMinor - lost.linked
	for _, h := range p.paidFor() {
		c := h.order.creditOf(p.order)
		if part := min(lost.linked, c.chargedBack); part > 0 {
			lost.linked -= part
			c.chargedBack -= part
			restored := restore(h.order, part, part, part)
			c.has += restored
			if restored < part {
				m.addRefund(p, h, part-restored)
			}
		}
	}
	if p.order != nil {
		rest -= restore(p.order.order, rest, lost.credit, lost.AmountMinor)
	}
	loss := min(rest, p.ledger.ChargebackLoss)
	p.ledger.ChargebackLoss -= loss
	if owed := rest - loss; owed > 0 {
		again := m.latest(append(p.ownRefunds(holdfast.RefundIsOffset), p.linkedRefunds(holdfast.RefundIsOffset)...), owed)
		setState(again, holdfast.RefundIsDue, nil)
		if sumOf(again) < owed {
			m.addRefund(p, p.order, owed-sumOf(again))
		}
		p.state = holdfast.PaymentCaptured
		p.endedMs = 0
	}
}

func (m *model) reportRefunds(e *modelEvent, c *command.ReportRefunds) holdfast.Outcome {
	p, outcome := m.reportedOn(e, c.Payment, c.Refunded, 1)
	more := c.Refunded.AmountMinor - c.RecordedMinor
	if p != nil && !c.Accepted && more > 0 { // refunds that are under way may explain it
		more = max(more-p.books().Owed+sumOf(p.failedRefunds()), 0)
		if m.olderVersion == 1 {
			more = 0
		}
	}
	switch {
	case p != nil && c.RecordedMinor != p.refundedByProvider():
		return holdfast.AmountMismatch
	case outcome != holdfast.OK:
		return outcome
	case more > 0 && c.Accepted && p.books().Owed > sumOf(p.failedRefunds()):
		return holdfast.RefundPending
	case more > 0 && p.order != nil && p.order.order.ledgerIsFull():
		return holdfast.LedgerFull
	}
	p.reportedRefunds = c.Refunded.AmountMinor
	if more > 0 {
		covered := m.latest(p.failedRefunds(), more)
		m.paidAtProvider(covered)
		more -= sumOf(covered)
	}
	if more > 0 {
		remainingBefore := map[*modelHold]int64{}
		orders := filter(append([]*modelHold{p.order}, p.paidFor()...), func(h *modelHold) bool { return h != nil })
		for _, h := range orders {
			remainingBefore[h] = h.order.remaining
		}
		_, parts := m.deduct(p, holdfast.LedgerProviderRefund, more, !c.Accepted)
		booked := maps.Clone(parts)
		booked[p.order] = more
		for _, h := range p.paidFor() {
			more -= parts[h]
		}
		parts[p.order] = more
		for _, h := range filter(append([]*modelHold{p.order}, p.paidFor()...), func(h *modelHold) bool { return parts[h] > 0 }) {
			r := m.addRefund(p, h, parts[h])
			m.paidOut(r, holdfast.Online, "")
		}
		var lost []int64
		for _, h := range orders {
			lost = append(lost, remainingBefore[h]-h.order.remaining)
		}
		for i, h := range orders {
			if !c.Accepted && lost[i] > 0 {
				m.assign(h, lost[i], booked[h])
			}
		}
		return holdfast.OK
	}
	// A refund that seemed complete has failed. The buyer is owed it again, unless a chargeback has returned it.
	covered := min(-more, p.ledger.ChargebackLoss)
	p.ledger.ChargebackLoss -= covered
	paid := append(p.linkedRefunds(holdfast.RefundIsPaid), p.ownRefunds(holdfast.RefundIsPaid)...)
	setState(m.latest(paid, covered), holdfast.RefundIsOffset, nil)
	if owed := -more - covered; owed > 0 {
		p.state = holdfast.PaymentCaptured
		p.endedMs = 0
		failed := m.sendInOneEffect(p, m.latest(p.atProvider(holdfast.RefundIsPaid, nil), owed))
		failed.code = c.ErrorCode
		m.giveUp(failed)
	}
	return holdfast.OK
}

// assign ends the tickets that a refund at the provider has left without value, or else leaves that refund to staff.
func (m *model) assign(h *modelHold, amount, booked int64) {
	switch o := h.order; {
	case len(o.openTickets()) == 0:
	case o.remaining > 0:
		o.unassigned += amount
	default:
		parts := o.byOrder(refundTerms{tickets: o.openTickets(), returnsSeats: true})
		parts[0].atProvider = booked
		m.refundAsStaff(parts, true)
	}
}
