package refmodel

import (
	"cmp"
	"math"
	"slices"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
)

// This file has the rules for money that goes back: refunds and chargebacks. See "Refunds" in docs/concepts/money.md.

func (m *model) refund(e *modelEvent, c *command.Refund) holdfast.Outcome {
	h := m.findOrder(e, c.Order)
	amount := c.Amount.AmountMinor
	currency, _ := e.spec.Currency.Rule()
	switch {
	case amount > 0 && (c.Amount.Currency != e.spec.Currency || amount%currency.ChargeStep != 0):
		return holdfast.AmountMismatch
	case h == nil:
		return holdfast.OrderUnknown
	}
	own, ok := h.order.ticketsNamedBy(c)
	holder := h
	h = h.payer()
	fresh := paidTickets(own)
	o := h.order
	atCounter := map[holdfast.SaleKind]holdfast.PaymentWay{holdfast.SoldForCash: holdfast.InCash,
		holdfast.SoldByCard: holdfast.ByCard}[o.kind]
	byHand := c.ManualReference != "" || c.Way != 0 || atCounter != 0 || o.invoicePaidBy != 0
	way := cmp.Or(c.Way, atCounter, o.invoicePaidBy, holdfast.ByTransfer)
	switch {
	case o.state == holdfast.OrderCancelled, o.state == holdfast.OrderUnpaid && (amount > 0 || byHand),
		o.state == holdfast.OrderCapturing && byHand, o.invoiceDue() > 0 && byHand:
		return holdfast.OrderNotPaid
	case o.payment.isDisputed():
		return holdfast.OrderDisputed
	case !ok:
		return holdfast.SeatNotInOrder
	case amount > o.remaining+o.kept.sum():
		return holdfast.RefundTooLarge
	case amount > 0 && len(fresh) == 0 && o.ledgerIsFull():
		return holdfast.LedgerFull
	case slices.ContainsFunc(own, (*modelTicket).isUsed) && !c.EvenIfUsed:
		return holdfast.TicketUsed
	}
	toBlock := filter(holder.order.tickets, func(t *modelTicket) bool {
		return slices.Contains(own, t) && !t.SeatReturned && (t.Inside || !c.ReturnSeats)
	})
	wholeOrder := !c.NoTickets && len(c.Seats) == 0 && (holder == h || len(own) == 0)
	gets := m.refundTickets(h, fresh, amount, c.Reason == holdfast.RefundBuyer && e.spec.PaymentRules.KeepFees)
	total := gets
	paidFor := numbersOf(fresh)
	if byHand && (wholeOrder || c.NoTickets && amount == 0) && o.dueByHand > 0 {
		total = total + o.dueByHand
		paidFor = slices.Sorted(slices.Values(append(paidFor, o.unsentTickets...)))
		o.dueByHand = 0
		o.unsentTickets = nil
		for _, x := range o.moves {
			x.to.order.payerOwes = false
		}
	}
	if byHand && total > 0 {
		if o.payment != nil {
			o.payment.ledger.Refunded += total
			o.payment.ledger.ManuallyRefunded += total
		}
		m.noteManualRefund(o, total, cmp.Or(c.ManualReference, way.String()), way)
		m.notifyBuyer(h, modelEffect{reason: holdfast.NotificationRefunded, amount: total, tickets: paidFor})
	} else {
		o.owe(gets, fresh)
		m.tellOfVoidTickets(h, fresh, gets)
	}
	m.voidMoved(holder, own)
	m.returnSeats(holder, own)
	m.afterRefund(h)
	for _, t := range toBlock {
		e.setUnits([]holdfast.SeatIndex{t.Seat}, nil, holdfast.Blocked)
	}
	return holdfast.OK
}

// tellOfVoidTickets notifies of a refund at once, unless a refund at the provider will do so.
func (m *model) tellOfVoidTickets(h *modelHold, tickets []*modelTicket, gets int64) {
	if o := h.order; (len(tickets) > 0 || gets > 0) && o.state != holdfast.OrderUnpaid && (gets == 0 || o.payment == nil) {
		m.notifyBuyer(h, modelEffect{reason: holdfast.NotificationRefunded, tickets: numbersOf(tickets)})
	}
}

// ticketsNamedBy returns the tickets that a refund is about.
func (o *modelOrder) ticketsNamedBy(c *command.Refund) (tickets []*modelTicket, ok bool) {
	if len(c.Seats) == 0 && !c.NoTickets {
		return o.ownTickets(), true
	}
	for _, seat := range c.Seats {
		t := o.ticketFor(seat)
		if t == nil || slices.Contains(tickets, t) || t.Refunded {
			return nil, false
		}
		tickets = append(tickets, t)
	}
	return tickets, true
}

// refundTickets refunds open tickets, an amount, or both, and returns what the buyer gets.
func (m *model) refundTickets(h *modelHold, tickets []*modelTicket, amount int64, keepFees bool) (gets int64) {
	return m.refundAtMost(h, tickets, amount, keepFees, math.MaxInt64)
}

// refundAtMost is refundTickets with a limit on what the buyer gets.
func (m *model) refundAtMost(h *modelHold, tickets []*modelTicket, amount int64, keepFees bool, most int64) (gets int64) {
	o := h.order
	granted := func() {
		m.callWebhook(h, modelEffect{reason: holdfast.NotificationRefundGranted, tickets: numbersOf(tickets), amount: gets})
	}
	if !h.event.isCancelled() {
		m.tellHolders(h, tickets, holdfast.NotificationRefunded)
	}
	last := len(tickets) > 0 && len(tickets) == len(o.openTickets())
	_, lines, fees := o.lines(tickets, last)
	value := min(lines.sum(), o.remaining)
	o.remaining -= value
	for _, t := range tickets {
		t.Refunded = true
		t.withEvent = h.event.isCancelled()
	}
	var keep byRate
	switch {
	case len(tickets) == 0 && amount == 0:
		return 0
	case o.state == holdfast.OrderUnpaid:
		granted()
		return 0
	case amount > value:
		o.remaining -= o.takeKept(amount - value)
	case amount > 0:
		keep = o.partOf(lines, value-amount)
	case keepFees:
		keep = o.partOf(fees, min(value, fees.sum()))
	}
	if value-keep.sum() > most {
		keep = o.partOf(lines, value-most)
	}
	for bps, part := range keep {
		o.kept.add(bps, part.sum, part.tax)
	}
	gets = max(amount, value-keep.sum())
	m.book(o, holdfast.LedgerRefund, gets)
	granted()
	return gets
}

// owe notes that the provider must refund an amount for tickets, if it has the order's money.
func (o *modelOrder) owe(amount int64, tickets []*modelTicket) {
	if o.payment != nil && amount > 0 {
		o.payment.ledger.Owed += amount
		o.unsentTickets = append(o.unsentTickets, numbersOf(tickets)...)
	}
}

// afterRefund updates the order's state, and asks the provider for what is owed.
func (m *model) afterRefund(h *modelHold) {
	o := h.order
	if o.state == holdfast.OrderUnpaid { // an attempt in progress is for the old amount
		m.abandonAttempt(h)
	}
	if len(o.openTickets()) == 0 && o.state != holdfast.OrderCapturing {
		o.state = holdfast.OrderRefunded
		h.deadline = 0
	}
	if o.payment != nil {
		m.payOut(o.payment)
	}
}

// refundInFull refunds open tickets, with their fees.
func (m *model) refundInFull(h *modelHold, tickets []*modelTicket) (gets int64) {
	gets = m.refundTickets(h, tickets, 0, false)
	h.order.owe(gets, tickets)
	return gets
}

func (m *model) noteManualRefund(o *modelOrder, amount int64, reference string, way holdfast.PaymentWay) {
	o.manualRefunds = append(o.manualRefunds,
		holdfast.ManualRefund{At: holdfast.WallTime(m.wallMs), AmountMinor: amount, Reference: reference, Way: way})
}

// modelDispute is one dispute of a payment.
type modelDispute struct {
	holdfast.Dispute
	credit int64 // what its chargeback has taken from the value of the order's tickets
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

// isChargedBack reports whether a dispute was lost. p may be nil.
func (p *modelPayment) isChargedBack() bool { return p.anyDispute(holdfast.DisputeLost) }

func (p *modelPayment) refundedByProvider() int64 {
	return p.ledger.Refunded - p.ledger.ManuallyRefunded
}

// refunds returns the payment's refunds that are in the outbox.
func (p *modelPayment) refunds() []*modelEffect {
	return filter(p.event.effects, func(x *modelEffect) bool { return x.payment == p && isRefund(x) })
}

// unsent returns what is owed to the buyer and is in no effect yet.
func (p *modelPayment) unsent() int64 {
	rest := p.ledger.Owed
	for _, x := range p.refunds() {
		rest -= x.amount
	}
	return rest
}

// payOut adds an effect for what is owed, once the money is captured and the provider has answered the last refund.
func (m *model) payOut(p *modelPayment) {
	waits := p.current != nil && !p.current.dead && p.current.deadlineMs == 0
	if p.state != holdfast.PaymentCaptured || p.isDisputed() || waits || p.unsent() <= 0 {
		return
	}
	p.current = nil // it stays in the outbox
	amount := p.unsent()
	refund := m.startEffect(p, holdfast.EffectRefund)
	refund.amount = amount
	if p.order != nil {
		refund.tickets = slices.Sorted(slices.Values(p.order.order.unsentTickets))
		p.order.order.unsentTickets = nil
	}
}

// refundEnded starts the payment's next refund.
func (m *model) refundEnded(p *modelPayment) {
	m.payOut(p)
	m.closeIfReturned(p)
}

// closeIfReturned ends a payment without an order when nothing of it is owed.
func (m *model) closeIfReturned(p *modelPayment) {
	if p.order == nil && p.ledger.Owed == 0 && p.state == holdfast.PaymentCaptured {
		p.state = holdfast.PaymentReturned
		p.endedMs = m.wallMs
	}
}

// settleByChargeback sets the amount of a refused refund against what the bank has taken too much.
func (m *model) settleByChargeback(p *modelPayment, x *modelEffect) {
	covered := min(x.amount, p.ledger.ChargebackLoss)
	p.ledger.Owed = p.ledger.Owed - covered
	p.ledger.ChargebackLoss = p.ledger.ChargebackLoss - covered
	if p.order != nil && covered < x.amount { // the refund of the rest is for the same tickets
		p.order.order.unsentTickets = append(p.order.order.unsentTickets, x.tickets...)
	}
}

// deduct accounts for money that went back to the buyer without the shard's request. It returns what the order's
// tickets have lost in value.
func (m *model) deduct(p *modelPayment, kind holdfast.LedgerEntryKind, amount int64) (credit int64) {
	rest := amount
	if p.order != nil {
		o := p.order.order
		credit = min(amount, o.remaining)
		o.remaining = o.remaining - credit
		if kind == holdfast.LedgerChargeback {
			for bps, part := range o.partOf(o.kept, min(amount-credit, o.kept.sum())) {
				o.lostFees.add(bps, part.sum, part.tax)
			}
		}
		rest = o.takeKept(amount - credit)
	}
	notSent := min(rest, p.unsent())
	p.ledger.Owed -= notSent
	p.ledger.ChargebackLoss += rest - notSent
	if p.order != nil && p.unsent() == 0 { // no later refund is for these tickets
		p.order.order.unsentTickets = nil
	}
	m.bookFor(p, kind, amount)
	m.closeIfReturned(p)
	return credit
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
	wasSuspended := p.suspends()
	d.Dispute = holdfast.Dispute{ID: c.Dispute, State: c.State, AmountMinor: c.Amount.AmountMinor, Refundable: c.Refundable && isUndecided}
	if p.current != nil && p.isDisputed() {
		m.deadLetter(p.current)
	} else if p.current != nil && (refundsWaited || c.State == holdfast.DisputeLost) {
		m.revive(p.current)
	}
	switch {
	case steps == 0:
	case c.State == holdfast.DisputeInquiry:
		m.bookFor(p, holdfast.LedgerDisputeInquiry, d.AmountMinor)
		m.tellOfDispute(p, holdfast.NotificationInquiry, false)
	case c.State == holdfast.DisputeOpened:
		m.bookFor(p, holdfast.LedgerDisputeOpened, d.AmountMinor)
		m.tellOfDispute(p, holdfast.NotificationDisputed, true)
	case c.State == holdfast.DisputeLost:
		p.ledger.ChargedBack += d.AmountMinor
		d.credit = m.deduct(p, holdfast.LedgerChargeback, d.AmountMinor)
		m.tellOfDispute(p, holdfast.NotificationDisputeLost, true)
	default:
		if was.State == holdfast.DisputeLost {
			m.reverseChargeback(p, was)
		} else {
			m.bookFor(p, holdfast.LedgerDisputeWon, d.AmountMinor)
		}
		m.tellOfDispute(p, holdfast.NotificationDisputeWon, wasSuspended && !p.suspends())
		if p.suspends() {
			m.tellOfDispute(p, holdfast.NotificationDisputed, false)
		}
	}
	m.payOut(p)
	return holdfast.OK
}

// reverseChargeback gives the money of a lost dispute to the tickets that are left, then to the organizer as far as it was
// kept fees or a loss, and the rest to the buyer.
func (m *model) reverseChargeback(p *modelPayment, lost modelDispute) {
	p.ledger.ChargedBack -= lost.AmountMinor
	rest := lost.AmountMinor
	if p.order != nil {
		o := p.order.order
		_, open, _ := o.lines(o.openTickets(), true)
		back := min(lost.credit, open.sum()-o.remaining)
		o.remaining += back
		rest -= back
		for bps, part := range o.partOf(o.lostFees, min(rest, o.lostFees.sum())) {
			o.lostFees.add(bps, -part.sum, -part.tax)
			o.kept.add(bps, part.sum, part.tax)
			rest -= part.sum
		}
	}
	loss := min(rest, p.ledger.ChargebackLoss)
	p.ledger.ChargebackLoss -= loss
	if owed := rest - loss; owed > 0 {
		p.ledger.Owed += owed
		p.state = holdfast.PaymentCaptured
		p.endedMs = 0
	}
	m.bookFor(p, holdfast.LedgerChargebackReversed, lost.AmountMinor)
}

// tellOfDispute calls the webhooks of the payment's order and of those that it has paid for, and perhaps mails their holders.
func (m *model) tellOfDispute(p *modelPayment, reason holdfast.NotificationReason, mails bool) {
	if p.order == nil {
		return
	}
	message := modelEffect{reason: reason}
	if mails {
		m.notify(p.order, message)
	} else {
		m.callWebhook(p.order, message)
	}
	for _, move := range p.order.order.moves {
		m.callWebhook(move.to, message)
		if mails {
			m.tellHolders(move.to, move.to.order.tickets, reason)
		}
	}
}

func (m *model) reportRefunds(e *modelEvent, c *command.ReportRefunds) holdfast.Outcome {
	p, outcome := m.reportedOn(e, c.Payment, c.Refunded, 1)
	more := c.Refunded.AmountMinor - c.RecordedMinor
	switch {
	case p != nil && c.RecordedMinor != p.refundedByProvider():
		return holdfast.AmountMismatch
	case outcome != holdfast.OK:
		return outcome
	case more > 0 && p.ledger.Owed > 0:
		return holdfast.RefundPending
	case more > 0 && p.order != nil && p.order.order.ledgerIsFull():
		return holdfast.LedgerFull
	}
	p.ledger.Refunded += more
	if more > 0 {
		m.deduct(p, holdfast.LedgerProviderRefund, more)
		m.callWebhook(p.order, modelEffect{reason: holdfast.NotificationRefunded, amount: more})
		return holdfast.OK
	}
	// A refund that seemed complete has failed. The buyer is owed it again, unless a chargeback has returned it.
	covered := min(-more, p.ledger.ChargebackLoss)
	p.ledger.ChargebackLoss -= covered
	if owed := -more - covered; owed > 0 {
		p.state = holdfast.PaymentCaptured
		p.endedMs = 0
		p.ledger.Owed = p.ledger.Owed + owed
		failed := m.addEffect(e, modelEffect{kind: holdfast.EffectRefund, payment: p, order: p.order, amount: owed,
			dead: true, code: c.ErrorCode})
		if p.current == nil {
			p.current = failed
		}
		m.bookFor(p, holdfast.LedgerRefundFailed, owed)
		m.callWebhook(p.order, modelEffect{reason: holdfast.NotificationRefundFailed})
	}
	return holdfast.OK
}
