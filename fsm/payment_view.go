package fsm

import (
	"cmp"
	"iter"
	"slices"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/fsm/view"
	"github.com/holdfast-db/holdfast/internal/protocol/query"
	"github.com/holdfast-db/holdfast/internal/state/container"
)

// This file has the read-only queries about money: price quotes, payments, effects, and the ledger of an event.

// Quote returns the amount to pay for a hold, or for an order whose first payment failed. code is an optional promotion
// code. An outcome other than OK says why there is no quote, such as an unknown code.
func (m *Machine) Quote(
	event holdfast.EventID, hold holdfast.HoldID, code holdfast.PromoCode,
) (holdfast.Quote, holdfast.Outcome) {
	return m.quoteView(event, query.QuoteRequest{Hold: hold, Discount: holdfast.Discount{Promo: code}})
}

func (m *Machine) quoteView(event holdfast.EventID, q query.QuoteRequest) (holdfast.Quote, holdfast.Outcome) {
	code := q.Discount.Promo
	e, slot, o := m.findCommandHold(event, q.Hold)
	if o != holdfast.OK {
		return holdfast.Quote{}, o
	}
	h := m.state.holds.At(slot)
	if h.State == holdfast.HoldSold && m.state.orders.At(h.Order).State != holdfast.OrderUnpaid {
		return holdfast.Quote{}, holdfast.HoldAlreadySold
	}
	if m.followsInBasket(slot) {
		return holdfast.Quote{}, holdfast.HoldInBasket
	}
	if m.isForChange(h.ID) {
		return m.quoteOfChange(e, h, code)
	}
	// An unpaid order has had its use of the code.
	o = m.checkPromo(m.dateOfPromo(e, h, code), code, m.currentPayment(h))
	if o == holdfast.PromoUnknown || o != holdfast.OK && h.State != holdfast.HoldSold {
		return holdfast.Quote{}, o
	}
	quote := m.quote(e, h, q.Discount)
	voucherMinor := m.state.voucherPart(h, quote.TotalMinor)
	charge := quote.TotalMinor - voucherMinor
	view := holdfast.Quote{
		Vouchers: e.appliedVouchers(h.ID, voucherMinor),
		Total:    e.money(charge),
		Mode:     e.paymentRules.Mode,
		Account:  e.paymentRules.Account,
		Attempt:  h.Attempt,
	}
	var sum holdfast.Amounts
	if m.isInBasket(h.ID) {
		sum = m.addBasketToQuote(&view, h.ID, q.Discount)
	} else {
		view.Tickets, view.OrderFee, sum = m.state.billView(h, quote)
		view.DonationMinor = quote.DonationMinor
	}
	view.LineItems = sum.LineItems()
	if view.DonationMinor > 0 {
		view.LineItems = append(view.LineItems, holdfast.LineItem{Kind: holdfast.LineItemDonation, AmountMinor: view.DonationMinor})
	}
	switch {
	case m.state.pausedAfterRestore && quote.TotalMinor > 0:
		view.Refused = holdfast.PaymentsPaused
	case charge > 0 && charge < e.smallestCharge():
		view.Refused = holdfast.AmountTooSmall
	}
	if payment := m.currentPayment(h); payment != 0 {
		view.CaptureMethod = m.state.payments.At(payment).Capture
	}
	return view, holdfast.OK
}

// quoteOfChange is quoteView for the hold of a change. Its total is the difference to pay.
func (m *Machine) quoteOfChange(e *event, h *holdRecord, code holdfast.PromoCode) (holdfast.Quote, holdfast.Outcome) {
	plan, outcome := m.planBuyersChange(e, h)
	switch {
	case code != holdfast.PromoCode{}:
		return holdfast.Quote{}, holdfast.PromoUnknown
	case outcome != holdfast.OK:
		return holdfast.Quote{}, outcome
	}
	due := max(plan.difference(), 0)
	view := holdfast.Quote{LineItems: holdfast.Amounts{PriceMinor: due}.LineItems(), Total: e.money(due),
		Mode: e.paymentRules.Mode, Account: e.paymentRules.Account, Attempt: h.Attempt}
	view.Tickets, view.OrderFee = plan.billView(&m.state, e)
	if m.currentPayment(h) != 0 {
		view.CaptureMethod = holdfast.CaptureAutomatic
	}
	if m.state.pausedAfterRestore && due > 0 {
		view.Refused = holdfast.PaymentsPaused
	}
	return view, holdfast.OK
}

// DuePayments calls visit for up to max captures, voids, refunds and status checks of a payment account that are ready to
// run, most urgent first. It stops if visit returns false. Tasks that a worker is already executing are included, so the
// caller must skip them. Its cost does not depend on how many effects of other accounts are waiting.
func (m *Machine) DuePayments(account holdfast.PaymentAccount, max int, visit func(holdfast.Effect) bool) {
	group := accountGroup(account)
	m.dueEffects.From(container.Priority{Group: group}, func(slot effectSlot) bool {
		effect := m.state.effects.At(slot)
		rules := &m.state.events[effect.Event].paymentRules
		max--
		if max < 0 || m.state.effectPriority(effect).Group != group {
			return false
		}
		return rules.Account != account.Name || rules.Mode != account.Mode || visit(m.dueEffectView(slot))
	})
}

// DueMessages is like DuePayments for one kind of effect that needs no provider, such as EffectNotify, of all accounts.
func (m *Machine) DueMessages(kind holdfast.EffectKind, max int, visit func(holdfast.Effect) bool) {
	m.dueMessagesFrom(kind, 0, max, visit)
}

// DueEmails is DueMessages for the emails of one priority.
func (m *Machine) DueEmails(priority holdfast.EmailPriority, max int, visit func(holdfast.Effect) bool) {
	m.dueMessagesFrom(holdfast.EffectReceipt, priority, max, func(e holdfast.Effect) bool {
		return e.Reason.EmailPriority() == priority && visit(e)
	})
}

func (m *Machine) dueMessagesFrom(kind holdfast.EffectKind, from holdfast.EmailPriority, max int, visit func(holdfast.Effect) bool) {
	m.dueEffects.From(container.Priority{Group: messagesGroup, Class: uint8(kind), At: uint64(from)}, func(slot effectSlot) bool {
		effect := m.state.effects.At(slot)
		max--
		if max < 0 || effect.Kind != kind {
			return false
		}
		leased := m.dueEffectView(slot)
		_, leased.OfferMs = m.offerOf(effect)
		return visit(leased)
	})
}

// Effects returns up to max outbox tasks with ID >= from, sorted by ID.
func (m *Machine) Effects(from holdfast.EffectID, max int) (views []holdfast.Effect) {
	return m.state.effectsFrom(from, max)
}

// Effect returns the outbox effect with this ID, and whether it exists.
func (m *Machine) Effect(id holdfast.EffectID) (holdfast.Effect, bool) {
	if slot := m.findEffect(id); slot != 0 {
		return m.state.effectView(slot), true
	}
	return holdfast.Effect{}, false
}

// Payment looks up a payment by its ID at the payment provider.
func (m *Machine) Payment(ref string) (holdfast.Payment, bool) {
	if slot := m.findPaymentByRef([]byte(ref)); slot != 0 {
		return m.state.paymentView(slot), true
	}
	return holdfast.Payment{}, false
}

// Attempt looks up one attempt to pay for a hold, by the attempt's number.
func (m *Machine) Attempt(hold holdfast.HoldID, attempt holdfast.Attempt) (holdfast.Payment, bool) {
	if slot := m.findAttempt(hold, attempt); slot != 0 {
		return m.state.paymentView(slot), true
	}
	return holdfast.Payment{}, false
}

// Ledger returns the money totals of an event. It scans all payments and orders, and no command can run meanwhile. The
// read query.Payments uses a view instead.
func (m *Machine) Ledger(event holdfast.EventID) holdfast.Ledger {
	e := m.event(event)
	if e == nil {
		return holdfast.Ledger{}
	}
	return m.state.eventLedger(e)
}

// Effects returns up to max outbox tasks with ID >= from, sorted by ID.
func (sv *StateView) Effects(from holdfast.EffectID, max int) []holdfast.Effect {
	return sv.state.effectsFrom(from, max)
}

// Payments returns the payments of an event, for reconciliation.
func (sv *StateView) Payments(event holdfast.EventID) iter.Seq[holdfast.Payment] {
	return func(yield func(holdfast.Payment) bool) {
		e := sv.event(event)
		if e == nil {
			return
		}
		// A payment record points only to its current effect. Collect earlier refunds that have failed, keyed by
		// the payment's slot, so that they can be reported too.
		failed := map[paymentSlot]holdfast.EffectID{}
		for slot, x := range sv.state.effectsOf(e) {
			if x.Payment != 0 && x.State == holdfast.EffectDeadLettered &&
				sv.state.payments.At(x.Payment).Effect != slot {
				failed[x.Payment] = x.ID
			}
		}
		for slot := range sv.state.paymentsOf(e) {
			v := sv.state.paymentView(slot)
			if id := failed[slot]; id != 0 {
				v.Effect = id
				v.DeadLettered = true
			}
			if !yield(v) {
				return
			}
		}
	}
}

func (s *state) effectsFrom(from holdfast.EffectID, max int) (views []holdfast.Effect) {
	type numbered struct {
		id   holdfast.EffectID
		slot effectSlot
	}
	var found []numbered
	for slot, x := range s.effects.All() {
		if x.ID >= from {
			found = append(found, numbered{x.ID, slot})
		}
	}
	slices.SortFunc(found, func(a, b numbered) int { return int(int64(a.id) - int64(b.id)) })
	for _, f := range found[:min(max, len(found))] {
		views = append(views, s.effectView(f.slot))
	}
	return views
}

func (s *state) effectView(slot effectSlot) holdfast.Effect {
	x := s.effects.At(slot)
	e := s.events[x.Event]
	v := holdfast.Effect{
		ID:          x.ID,
		Event:       holdfast.EventRef{ID: e.id},
		Kind:        x.Kind,
		State:       x.State,
		Reason:      x.Reason,
		Refund:      x.Refund,
		Amount:      e.money(x.Amount),
		NotBefore:   x.NotBefore,
		Deadline:    holdfast.WallTime(x.DeadlineMs),
		Tries:       int(x.Tries),
		BlocksSeats: x.BlocksSeats,
		Code:        string(x.lastCode()),
		Mode:        e.paymentRules.Mode,
		Account:     e.paymentRules.Account,
	}
	v.Tickets = x.Tickets.numbers()
	v.Also = s.topicViews(x)
	v.Game = s.gameVersion(x.Game)
	v.Hold = cmp.Or(x.Subject.offer(), x.Subject.unsoldHold(), x.Subject.right())
	v.Transfer = x.Subject.transfer()
	v.BallotEntry = x.Subject.ballotEntry()
	if x.Kind == holdfast.EffectVoucher {
		use := e.VoucherUses[e.findVoucherUse(x.Subject.id)]
		v.Hold = use.Hold
		v.Voucher = use.Voucher
		v.VoucherUse = use.ID
	}
	if x.Order != 0 {
		o := s.orders.At(x.Order)
		v.Hold = s.holds.At(o.Hold).ID
		v.Order = v.Hold.Order()
	}
	if x.Payment != 0 {
		p := s.payments.At(x.Payment)
		v.Hold = p.Hold
		v.Attempt = p.Attempt
		v.RestoreEpoch = p.RestoreEpoch
		v.Payment = string(p.ref())
		v.CaptureMethod = p.Capture
		v.StartedAt = holdfast.WallTime(p.StartedMs)
		for _, r := range s.refundsFrom(p) {
			if r.Stage == refundSent && r.Effect != slot || r.Stage == refundPaid && !r.isPaidOut() {
				v.RefundedMinor += r.AmountMinor
			}
		}
		if x.Amount == 0 {
			v.Amount = e.money(p.chargeMinor())
		}
	}
	return v
}

func (s *state) paymentView(slot paymentSlot) holdfast.Payment {
	p := s.payments.At(slot)
	e := s.events[p.Event]
	v := holdfast.Payment{
		Hold:          p.Hold,
		Event:         e.ref(),
		Attempt:       p.Attempt,
		RestoreEpoch:  p.RestoreEpoch,
		Ref:           string(p.ref()),
		State:         p.State,
		CaptureMethod: p.Capture,
		Amount:        e.money(p.chargeMinor()),
		StartedAt:     holdfast.WallTime(p.StartedMs),
		Unmatched:     p.Unmatched,
		Disputes:      p.disputeViews(),
		Ledger:        s.ledgerOf(p),
	}
	if p.Order != 0 {
		v.Order = p.Hold.Order()
	}
	if p.Effect != 0 {
		x := s.effects.At(p.Effect)
		v.Effect = x.ID
		v.DeadLettered = x.State == holdfast.EffectDeadLettered
	}
	return v
}

func (s *state) ledgerOf(p *paymentRecord) holdfast.Ledger {
	l := holdfast.Ledger{Captured: p.Captured, Capturing: p.capturedOrCapturing() - p.Captured, ChargedBack: p.ChargedBack,
		ChargebackLoss: p.ChargebackLoss}
	for _, r := range s.refundsFrom(p) {
		switch r.Stage {
		case refundDue, refundSent:
			l.Owed += r.AmountMinor
		case refundPaid:
			l.Refunded += r.AmountMinor
		}
		if r.isPaidOut() {
			l.ManuallyRefunded += r.AmountMinor
		}
	}
	if p.Order != 0 {
		details := s.detailsOf(s.orders.At(p.Order))
		l.NetSales = details.RemainingMinor + details.DonationMinor
		l.RetainedFees = details.Kept.minor()
		l.Exchanged = s.heldFrom(p.Order) - s.heldBy(s.orders.At(p.Order)) - s.voucherFundsOf(s.orders.At(p.Order), &details)
	}
	return l
}

func (s *state) eventLedger(e *event) (sum holdfast.Ledger) {
	for _, p := range s.paymentsOf(e) {
		l := s.ledgerOf(p)
		sum.Captured += l.Captured
		sum.Capturing += l.Capturing
		sum.NetSales += l.NetSales
		sum.RetainedFees += l.RetainedFees
		sum.Owed += l.Owed
		sum.Refunded += l.Refunded
		sum.ChargedBack += l.ChargedBack
		sum.ChargebackLoss += l.ChargebackLoss
		sum.Exchanged += l.Exchanged
		sum.ManuallyRefunded += l.ManuallyRefunded
	}
	for _, o := range s.ordersOf(e) {
		switch {
		case o.Payment != 0:
		case o.State == holdfast.OrderUnpaid:
			sum.Unpaid += s.detailsOf(o).RemainingMinor
		default:
			details := s.detailsOf(o)
			sum.PaidElsewhere += details.worth()
		}
	}
	return sum
}

// countProblems counts what the organizer's dashboard warns about: open disputes, the share of recent payments that did
// not lead to an order, and effects that are stuck.
func (s *state) countProblems(e *event, problems *view.Problems) {
	const (
		recentMs = 30 * 60_000
		slowMs   = 2 * 60_000
	)
	for slot, p := range s.paymentsOf(e) {
		switch age := s.wallMs - p.StartedMs; {
		case p.hasUndecidedDispute():
			problems.Disputes.Add(s.paymentView(slot).Order)
		case age > recentMs:
		case p.Order != 0:
			problems.RecentPaid++
		case !p.isOpen() || age > slowMs:
			problems.RecentUnpaid++
		}
	}
	for slot, x := range s.effectsOf(e) {
		switch {
		case !x.isStuck() && x.isNeglectedEmail(s.clock):
			problems.WaitingEmails.Add(s.effectView(slot).Order)
		case !x.isStuck():
		case x.Kind == holdfast.EffectRefund:
			problems.StuckRefunds.Add(s.effectView(slot).Order)
		case x.Kind == holdfast.EffectReceipt:
			problems.StuckEmails.Add(s.effectView(slot).Order)
		case x.Kind == holdfast.EffectNotify:
			problems.StuckWebhooks.Add(s.effectView(slot).Order)
		default:
			problems.StuckPayments.Add(s.effectView(slot).Order)
		}
	}
}

// isNeglectedEmail reports whether an urgent email has had no try for minutes, as on a site without an email server.
func (x *effectRecord) isNeglectedEmail(now holdfast.Clock) bool {
	const patienceMs = 5 * 60_000
	isUrgent := x.Kind == holdfast.EffectReceipt && x.Reason.EmailPriority() == holdfast.EmailTransactional
	return isUrgent && x.Tries == 0 && now > x.NotBefore+clockFromMs(patienceMs)
}

// Progress counts the unfinished work for an event's orders, such as refunds after a cancellation. It scans the orders
// of the event.
func (sv *StateView) Progress(id holdfast.EventID) (p holdfast.RefundProgress) {
	s := &sv.state
	e := sv.event(id)
	if e == nil {
		return p
	}
	for slot, o := range s.ordersOf(e) {
		p.Orders++
		if e.orderSweeps.await(slot) {
			p.Unprocessed++
		}
		s.addProgress(&p, o)
	}
	for _, x := range s.effectsOf(e) {
		addEmailToProgress(&p, x)
	}
	s.addSeasonTicketsToProgress(&p, e)
	return p
}

// addEmailToProgress ignores an effect that is no email.
func addEmailToProgress(p *holdfast.RefundProgress, x *effectRecord) {
	switch {
	case x.Kind != holdfast.EffectReceipt:
	case x.State == holdfast.EffectDeadLettered:
		p.EmailsFailed++
	default:
		p.EmailsPending++
	}
}

// addProgress counts one order by the state of its refunds.
func (s *state) addProgress(p *holdfast.RefundProgress, o *orderRecord) {
	hasTickets := !s.openTickets(o).isEmpty()
	switch isUnderWay, isPaid := addRefundsToProgress(p, s.refundViews(o)); {
	case isUnderWay:
	case hasTickets && !s.refundsOnline(o):
		p.PaidElsewhere++
	case !hasTickets && (isPaid || o.Payment != 0 && o.State == holdfast.OrderRefunded):
		p.Refunded++
	}
}

// addRefundsToProgress adds the money of one order's refunds, and counts the order if some of that is under way.
func addRefundsToProgress(p *holdfast.RefundProgress, refunds []holdfast.Refund) (isUnderWay, isPaid bool) {
	var minor [holdfast.RefundIsVoid + 1]int64
	for _, r := range refunds {
		minor[r.State] += r.AmountMinor
	}
	p.RefundedMinor += minor[holdfast.RefundIsPaid]
	switch {
	case minor[holdfast.RefundIsOnHold] > 0:
		p.Disputed++
	case minor[holdfast.RefundHasFailed] > 0:
		p.RefundsFailed++
	case minor[holdfast.RefundIsPending] > 0:
		p.RefundsPending++
	case minor[holdfast.RefundIsAtBank] > 0:
		p.RefundsAtBank++
	case minor[holdfast.RefundIsDue] > 0:
		p.PaidElsewhere++
	default:
		return false, minor[holdfast.RefundIsPaid] > 0
	}
	return true, false
}

// isPendingAtBank reports whether the provider has accepted a refund that the bank has not completed.
func (x *effectRecord) isPendingAtBank() bool {
	return x.Kind == holdfast.EffectRefund && x.DeadlineMs != 0
}
