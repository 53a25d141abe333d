package refmodel

import (
	"cmp"
	"slices"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
)

// This file has the rules from the first attempt to pay until the sale: see "The protocol" in docs/concepts/payments.md.

// modelPayment is one attempt to pay, or money at the provider that belongs to no attempt.
type modelPayment struct {
	reportedRefunds int64 // the total that the provider has last reported

	event     *modelEvent
	hold      holdfast.HoldID
	attempt   holdfast.Attempt
	unmatched bool   // the shard has not begun it
	ref       string // the provider's id, once it is known
	state     holdfast.PaymentState
	capture   holdfast.CaptureMethod
	disputes  []*modelDispute
	epoch     holdfast.RestoreEpoch

	total    int64
	bill     modelBill
	promo    holdfast.PromoCode
	mail     holdfast.EmailHash
	traits   holdfast.Traits
	ledger   holdfast.Ledger // only what does not follow from its order and its refunds: see books
	refunded []*modelRefund

	order   *modelHold
	current *modelEffect // its outstanding effect; earlier refunds may still be at the bank, or have failed
	// wanted is a copy of the hold when the attempt began. It is set while money that comes late may buy these seats.
	wanted          *modelHold
	remembersPrices bool // the event had a price range when wanted was set

	startedMs, endedMs int64
}

func (e *modelEvent) takesPayments() bool { return e.spec.PaymentRules.Mode != 0 }

func (e *modelEvent) money(minor int64) holdfast.Money {
	return holdfast.Money{AmountMinor: minor, Currency: e.spec.Currency}
}

func (m *model) allPayments() (all []*modelPayment) {
	for _, e := range m.arrived {
		all = append(all, e.payments...)
	}
	return all
}

// paymentByRef returns the payment, of any event, that has this id at the provider.
func (m *model) paymentByRef(ref string) *modelPayment {
	return first(m.allPayments(), func(p *modelPayment) bool { return ref != "" && p.ref == ref })
}

func (e *modelEvent) attempt(hold holdfast.HoldID, attempt holdfast.Attempt) *modelPayment {
	return first(e.payments, func(p *modelPayment) bool {
		return !p.unmatched && p.hold == hold && p.attempt == attempt
	})
}

// attemptInProgress returns the hold's latest attempt, unless the buyer has cancelled it. It may have failed.
func (h *modelHold) attemptInProgress() *modelPayment {
	if h.state == holdfast.HoldHeld {
		return nil
	}
	return h.event.attempt(h.id, h.attempt)
}

// mayHaveRef reports whether a command may say that the payment has this id. An empty id says nothing.
func (m *model) mayHaveRef(p *modelPayment, ref string) bool {
	return ref == "" || ref == p.ref || p.ref == "" && m.paymentByRef(ref) == nil
}

// hasOrderFor reports whether an order of any event was paid with this payment.
func (m *model) hasOrderFor(ref string) bool {
	return slices.ContainsFunc(m.arrived, func(e *modelEvent) bool { return e.paidWith[ref] })
}

// promo returns the event's promotion with this code, or nil. ok is false if a code is given and the event lacks it.
func (e *modelEvent) promo(code holdfast.PromoCode) (promo *eventspec.Promo, ok bool) {
	for i, p := range e.spec.PaymentRules.Promos {
		if p.Code == code {
			return &e.spec.PaymentRules.Promos[i], true
		}
	}
	return nil, code == holdfast.PromoCode{}
}

// promoUsedUp reports whether other holds and orders than h have all the uses of a promotion, which may be nil.
func (m *model) promoUsedUp(h *modelHold, promo *eventspec.Promo) bool {
	if promo == nil || promo.UsesMax == 0 {
		return false
	}
	others := filter(m.holdsInShow(h.event), func(other *modelHold) bool {
		return (other != h || h.openLink() != nil) && other.usesPromo == promo.Code
	})
	return len(others) >= int(promo.UsesMax)
}

// tooSmall reports whether an amount is more than nothing, but cannot be charged.
func (e *modelEvent) tooSmall(total int64) bool {
	currency, _ := e.spec.Currency.Rule()
	return total > 0 && (total < e.spec.PaymentRules.MinimumTotalMinor || total < currency.ChargeMin)
}

func (m *model) beginPayment(e *modelEvent, c *command.BeginPayment) holdfast.Outcome {
	h, outcome := m.findHold(e, c.Hold)
	if outcome == holdfast.OK {
		outcome = m.checkAttempt(h, c)
	}
	if outcome != holdfast.OK || c.Attempt == h.attempt {
		return outcome
	}
	if outcome := m.checkPersonOf(h, c.Traits); outcome != holdfast.OK && h.order == nil && h.change == nil {
		return outcome
	}
	if e.takesPayments() {
		m.abandonAttempt(h)
		p := &modelPayment{event: e, hold: h.id, attempt: c.Attempt, state: holdfast.PaymentBegun, epoch: m.epoch,
			capture: cmp.Or(c.Capture, holdfast.CaptureManual), total: c.Amount.AmountMinor, mail: c.EmailHash,
			traits: c.Traits, startedMs: m.wallMs}
		if h.order == nil {
			p.bill = h.bill(c.Promo)
			p.promo = c.Promo
			h.usesPromo = cmp.Or(c.Promo, h.usesPromo) // a payment link keeps its own
		}
		if p.capture == holdfast.CaptureAutomatic && h.change == nil {
			p.wanted = h.clone()
			p.remembersPrices = h.event.spec.HasPriceRanges()
		}
		e.payments = append(e.payments, p)
	}
	isFirst := h.attempt == 0
	h.attempt = c.Attempt
	if isFirst {
		window := e.rules().PayWindowMs
		if c.Capture == holdfast.CaptureAutomatic {
			window = cmp.Or(e.spec.PaymentRules.AutoCaptureWindowMs, eventspec.AutoCaptureWindowMsDefault)
		}
		m.setDeadline(h, max(h.deadline, m.clock.Add(ms(window))))
	}
	if h.order == nil {
		h.state = holdfast.HoldPaying
		e.setUnits(h.units, h, holdfast.Paying)
	}
	return holdfast.OK
}

// checkAttempt returns OK if the attempt may begin, or is the one that is in progress.
func (m *model) checkAttempt(h *modelHold, c *command.BeginPayment) holdfast.Outcome {
	e := h.event
	p := h.attemptInProgress()
	again := c.Attempt == h.attempt
	promo, promoKnown := e.promo(c.Promo)
	due := h.due(c.Promo)
	refusedChange := holdfast.OK
	if h.change != nil {
		price, outcome := m.priceBuyersChange(h)
		due = price.difference()
		refusedChange = outcome
		if outcome == holdfast.OK && (due <= 0 || c.Capture != holdfast.CaptureAutomatic || c.Promo != holdfast.PromoCode{}) {
			refusedChange = holdfast.ChangeNotAllowed
		}
	}
	if again && p != nil {
		due = p.total
	}
	switch {
	case h.order != nil && h.order.state == holdfast.OrderUnpaid && m.isOver(e):
		return holdfast.EventClosed
	case h.buyer != c.Buyer && h.order != nil && c.Buyer == h.id.StaffBuyer():
		return holdfast.HoldAlreadySold
	case h.buyer != c.Buyer:
		return holdfast.HoldNotYours
	case h.state == holdfast.HoldClosing || h.state == holdfast.HoldCancelling:
		return holdfast.HoldInPayment
	case h.order != nil && h.order.state != holdfast.OrderUnpaid:
		return holdfast.HoldAlreadySold
	case h.openLink() != nil && (c.Promo != holdfast.PromoCode{} || !h.openLink().canBePaidOnline()):
		return h.openLink().refusal()
	case !again && c.Attempt != h.attempt+1:
		return holdfast.AttemptStale
	case !e.takesPayments() && (h.seatsPrice() == 0 || c.Amount != e.money(h.seatsPrice())):
		return holdfast.AmountMismatch
	case !e.takesPayments() && again && h.state == holdfast.HoldHeld:
		return holdfast.AttemptOver
	case refusedChange != holdfast.OK, !e.takesPayments():
		return refusedChange
	case (promoKnown || again) && c.Amount != e.money(due):
		return holdfast.AmountMismatch
	case m.suspended:
		return holdfast.PaymentsPaused
	case again && p != nil && (p.promo != c.Promo || p.mail != c.EmailHash || p.capture != cmp.Or(c.Capture, holdfast.CaptureManual)):
		return holdfast.AttemptStale
	case again && (p == nil || p.state != holdfast.PaymentBegun):
		return holdfast.AttemptOver
	case again:
		return holdfast.OK
	case c.Attempt > holdfast.AttemptsMax:
		return holdfast.AttemptsExhausted
	case !promoKnown:
		return holdfast.PromoUnknown
	case e.tooSmall(due):
		return holdfast.AmountTooSmall
	case h.order == nil && m.promoUsedUp(h, promo):
		return holdfast.PromoUsedUp
	}
	return holdfast.OK
}

// abandonAttempt gives up the hold's attempt in progress, and voids it unless it has ended. An attempt that costs
// nothing never reached the provider, so it just goes.
func (m *model) abandonAttempt(h *modelHold) {
	if h.order == nil && h.openLink() == nil {
		h.usesPromo = holdfast.PromoCode{}
	}
	switch p := h.attemptInProgress(); {
	case p == nil || p.state != holdfast.PaymentBegun:
	case p.total == 0:
		h.event.payments = without(h.event.payments, p)
	default:
		m.void(p)
	}
}

func (m *model) void(p *modelPayment) {
	p.state = holdfast.PaymentVoidPending
	p.endedMs = 0
	m.startEffect(p, holdfast.EffectVoid)
}

func (m *model) cancelPayment(e *modelEvent, c *command.CancelPayment) holdfast.Outcome {
	if _, outcome := m.openHold(e, c.Hold, c.Buyer); outcome == holdfast.HoldHasPaymentLink || outcome == holdfast.HoldAwaitsTransfer {
		return holdfast.OK
	} else if outcome != holdfast.HoldInPayment {
		return outcome
	}
	m.cancelAttempt(m.holds[c.Hold])
	return holdfast.OK
}

func (m *model) cancelAttempt(h *modelHold) {
	if p := h.attemptInProgress(); p != nil {
		p.wanted = nil
	}
	if h.order == nil && h.state != holdfast.HoldPaying {
		m.expire(h)
		return
	}
	m.abandonAttempt(h)
	if h.order == nil {
		h.state = holdfast.HoldHeld
		h.event.setUnits(h.units, h, holdfast.Held)
	}
}

// payDeadlinePassed starts the grace period of a hold in payment, unless its attempt has ended.
func (m *model) payDeadlinePassed(h *modelHold) {
	p := h.attemptInProgress()
	if p != nil && p.state != holdfast.PaymentBegun {
		m.expire(h)
		return
	}
	h.state = holdfast.HoldClosing
	m.setDeadline(h, h.deadline.Add(holdfast.PaymentGracePeriod))
	if p != nil && p.total > 0 {
		m.startEffect(p, holdfast.EffectCheckStatus).urgent = true
	}
}

// endGracePeriod ends the hold. If the buyer may have been charged, it keeps its seats until the provider has answered.
func (m *model) endGracePeriod(h *modelHold) {
	if p := h.attemptInProgress(); p != nil && p.capture == holdfast.CaptureAutomatic && p.total > 0 {
		h.state = holdfast.HoldCancelling
		h.deadline = 0
		m.startEffect(p, holdfast.EffectVoid).urgent = true
		return
	}
	m.expire(h)
}

// waitingHold returns the hold whose time is over and that only waits for the result of this payment, or nil.
func (m *model) waitingHold(p *modelPayment) *modelHold {
	h := m.holds[p.hold]
	if h == nil || h.attemptInProgress() != p || h.state != holdfast.HoldClosing && h.state != holdfast.HoldCancelling {
		return nil
	}
	return h
}

func (m *model) attachPayment(e *modelEvent, c *command.AttachPayment) holdfast.Outcome {
	p := e.attempt(c.Hold, c.Attempt)
	switch {
	case p == nil:
		return holdfast.PaymentUnknown
	case !m.mayHaveRef(p, c.Payment):
		return holdfast.PaymentReused
	}
	p.ref = c.Payment
	return holdfast.OK
}

func (m *model) failPayment(e *modelEvent, c *command.FailPayment) holdfast.Outcome {
	p := e.attempt(c.Hold, c.Attempt)
	switch {
	case p == nil:
		return holdfast.PaymentUnknown
	case !m.mayHaveRef(p, c.Payment):
		return holdfast.PaymentReused
	case p.hasMoney():
		return holdfast.PaymentInUse
	case p.state != holdfast.PaymentVoided && p.state != holdfast.PaymentFailed:
		p.ref = cmp.Or(p.ref, c.Payment)
		m.paymentFailed(p)
	}
	return holdfast.OK
}

// hasMoney reports whether the payment was captured, even if the money has gone back since.
func (p *modelPayment) hasMoney() bool {
	return p.state == holdfast.PaymentCaptured || p.state == holdfast.PaymentReturned
}

func (m *model) paymentFailed(p *modelPayment) {
	dropEffect(p.current)
	m.endPayment(p, holdfast.PaymentFailed)
	if p.order != nil {
		m.captureFailed(p)
	}
}

// endPayment records that no money will come.
func (m *model) endPayment(p *modelPayment, state holdfast.PaymentState) {
	p.state = state
	p.endedMs = m.wallMs
	if h := m.waitingHold(p); h != nil {
		m.expire(h)
	}
}

func (m *model) captured(p *modelPayment, amount int64) {
	p.state = holdfast.PaymentCaptured
	p.endedMs = 0
	p.ledger.Captured = amount
}

func (m *model) sell(e *modelEvent, c *command.Sell) holdfast.Outcome {
	h, outcome := m.findHold(e, c.Hold)
	if outcome != holdfast.OK {
		return outcome
	}
	online := c.SaleKind == holdfast.SoldByPayment
	p := h.attemptInProgress()
	if o := h.order; o != nil && (o.state != holdfast.OrderUnpaid || !online) {
		if o.state != holdfast.OrderUnpaid && o.state != holdfast.OrderCancelled &&
			h.sale() == (modelSale{c.SaleKind, c.Attempt, c.Amount, c.Payment}) {
			return holdfast.OK
		}
		return holdfast.HoldAlreadySold
	}
	if h.openLink() != nil && !online && h.state == holdfast.HoldHeld {
		return h.openLink().refusal()
	}
	if h.change != nil {
		return m.sellChange(h, c)
	}
	if outcome := m.checkSale(h, c); outcome != holdfast.OK {
		return outcome
	}
	traits := h.traitsAtSale(p, c)
	if online && p != nil {
		p.ref = c.Payment
		p.traits = traits
	}
	if outcome := m.checkPersonOf(h, traits); outcome != holdfast.OK {
		if online && p != nil {
			m.cancelAttempt(h)
		}
		return outcome
	}
	switch {
	case online && e.takesPayments():
		m.sellPaid(h, p)
		if p.current != nil && c.CaptureBeforeMs != 0 {
			p.current.deadlineMs = m.wallMs + max(c.CaptureBeforeMs-m.wallMs, 0)/7*6
		}
		return holdfast.OK
	case p != nil: // the attempt costs nothing
		e.payments = without(e.payments, p)
		m.makeOrder(h, &modelOrder{kind: c.SaleKind, promo: p.promo, modelPurchase: h.newPurchase(p.mail, traits)}, p.bill)
	default:
		h.usesPromo = c.Promo
		o := &modelOrder{kind: c.SaleKind, ref: c.Payment, promo: c.Promo, modelPurchase: h.newPurchase(c.EmailHash, traits),
			invoiced: c.InvoiceOpen}
		if c.SaleKind.ByStaff() {
			o.cashier = m.author
		}
		m.makeOrder(h, o, h.saleBill(c))
	}
	return holdfast.OK
}

// modelSale is what a repeated Sell must have in common with the first.
type modelSale struct {
	kind    holdfast.SaleKind
	attempt holdfast.Attempt
	amount  holdfast.Money
	ref     string
}

func (h *modelHold) sale() modelSale {
	sale := modelSale{kind: h.order.kind, amount: h.amount(), ref: h.order.ref}
	if sale.kind == holdfast.SoldByPayment {
		sale.attempt = h.attempt
	}
	if p := h.order.payment; p != nil {
		sale.amount.AmountMinor = p.total
	}
	return sale
}

func (m *model) checkSale(h *modelHold, c *command.Sell) holdfast.Outcome {
	e := h.event
	p := h.attemptInProgress()
	rules := h.event.spec.PaymentRules
	online := c.SaleKind == holdfast.SoldByPayment
	free := c.SaleKind == holdfast.SoldWithoutCharge
	inPayment := h.state != holdfast.HoldHeld
	promo, promoKnown := e.promo(c.Promo)
	total := h.due(c.Promo)
	if c.SaleKind.ByStaff() && h.order == nil {
		total = h.discountedBill(c.Discount()).total()
	}
	if p != nil {
		total = p.total
	}
	freeAttempt := p != nil && total == 0 && p.ledger.Captured == 0
	stated := e.money(total)
	if free || c.SaleKind == holdfast.SoldComplimentary {
		stated = e.money(0)
	}
	switch {
	case !online && inPayment && !(free && freeAttempt):
		return holdfast.HoldInPayment
	case online && (!inPayment || c.Attempt != h.attempt):
		return holdfast.AttemptStale
	case e.takesPayments() && h.donation > 0 && (c.SaleKind == holdfast.SoldByInvoice || c.SaleKind == holdfast.SoldComplimentary):
		return holdfast.DonationNotAllowed
	case promoKnown && c.Amount != stated:
		return holdfast.AmountMismatch
	case online && (p == nil && m.hasOrderFor(c.Payment) || p != nil && !m.mayHaveRef(p, c.Payment)):
		return holdfast.PaymentReused
	case promoKnown && free && total > 0, online && freeAttempt:
		return holdfast.PaymentRequired
	case !promoKnown:
		return holdfast.PromoUnknown
	case m.promoUsedUp(h, promo):
		return holdfast.PromoUsedUp
	case !e.takesPayments():
	case online && (p == nil || p.state != holdfast.PaymentBegun):
		return holdfast.AttemptOver
	case online && (c.Mode != rules.Mode || c.Account != rules.Account):
		return holdfast.PaymentAccountMismatch
	case c.SaleKind == holdfast.SoldByInvoice && !rules.AllowInvoices:
		return holdfast.InvoiceRefused
	}
	return holdfast.OK
}

// sellPaid makes an order of the hold with an authorised or captured payment, or gives an unpaid order a new one.
func (m *model) sellPaid(h *modelHold, p *modelPayment) {
	if h.order == nil {
		m.makeOrder(h, &modelOrder{kind: holdfast.SoldByPayment, ref: p.ref, promo: p.promo, modelPurchase: h.newPurchase(p.mail, p.traits)}, p.bill)
	} else {
		m.paidAgain(h, p)
	}
	dropEffect(p.current)
	p.order = h
	h.order.payment = p
	if p.capture == holdfast.CaptureAutomatic {
		m.captured(p, p.total)
		m.orderPaid(h)
		return
	}
	p.state = holdfast.PaymentCapturing
	h.order.state = holdfast.OrderCapturing
	capture := m.startEffect(p, holdfast.EffectCapture)
	capture.amount = p.total
	capture.deadlineMs = m.wallMs + 6*dayMs
}

// reportedPayment returns the payment that a report is about: the one with its id, or else the attempt that it names,
// if that has reached the provider and has no id yet.
func (m *model) reportedPayment(c *command.ReportUnmatchedPayment) *modelPayment {
	return cmp.Or(m.paymentByRef(c.Payment), first(m.allPayments(), func(p *modelPayment) bool {
		return !p.unmatched && p.hold == c.Hold && p.attempt == c.Attempt && p.ref == "" && p.total > 0
	}))
}

func (m *model) reportUnmatchedPayment(e *modelEvent, c *command.ReportUnmatchedPayment) holdfast.Outcome {
	p := m.reportedPayment(c)
	switch rules := e.spec.PaymentRules; {
	case c.Amount.Currency != e.spec.Currency:
		return holdfast.AmountMismatch
	case p != nil && p.event != e:
		return holdfast.PaymentReused
	case !e.takesPayments() || c.Mode != rules.Mode || c.Account != rules.Account:
		return holdfast.PaymentAccountMismatch
	case p != nil && (p.state == holdfast.PaymentBegun || p.order != nil):
		return holdfast.PaymentInUse
	case p == nil:
		p = &modelPayment{event: e, hold: c.Hold, attempt: c.Attempt, unmatched: true, capture: holdfast.CaptureManual,
			epoch: m.epoch, total: c.Amount.AmountMinor, startedMs: m.wallMs}
		e.payments = append(e.payments, p)
	}
	p.ref = c.Payment
	switch {
	case p.hasMoney():
	case c.Captured:
		if p.wanted != nil {
			p.traits[holdfast.Card] = c.Card
		}
		m.capturedWithoutOrder(p, c.Amount.AmountMinor)
	case p.state != holdfast.PaymentVoidPending:
		m.void(p)
	}
	return holdfast.OK
}

// capturedWithoutOrder sells the buyer the seats that the money was meant for, or else refunds it.
func (m *model) capturedWithoutOrder(p *modelPayment, amount int64) {
	dropEffect(p.current)
	m.captured(p, amount)
	if h := m.waitingHold(p); h != nil {
		m.expire(h)
	}
	if h := m.holdAgain(p); h != nil {
		h.attempt = p.attempt
		h.usesPromo = p.promo
		m.sellPaid(h, p)
		return
	}
	m.addRefund(p, nil, amount)
	m.payOut(p)
}
