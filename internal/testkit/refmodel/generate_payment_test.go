package refmodel

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
)

// This file generates the commands for payments, effects and orders.

func mayPay(h *modelHold) bool { return !isOrder(h) || h.order.state == holdfast.OrderUnpaid }

func (d *driver) beginPayment(t *dice, h command.Header, e *modelEvent) command.Command {
	held := d.holdOf(t, e, mayPay)
	c := d.nextAttempt(t, h, held)
	c.Buyer = d.ownerOf(t, held)
	c.Amount = drawAmount(t, c.Amount)
	switch p := held.attemptInProgress(); {
	case p != nil && often(t, "the same again", 1, 5):
		c.Attempt = p.attempt
		c.Amount = e.money(p.total)
		c.Capture = p.capture
		c.Promo = p.promo
		c.EmailHash = p.mail
	case often(t, "another attempt", 1, 6):
		c.Attempt = one(t, "attempt", max(held.attempt, 1), held.attempt+2)
	}
	return c
}

// nextAttempt returns the command with which the buyer begins to pay, or tries again.
func (d *driver) nextAttempt(t *dice, h command.Header, held *modelHold) *command.BeginPayment {
	c := &command.BeginPayment{Header: h, Buyer: held.buyer, Hold: held.id, Attempt: held.attempt + 1,
		Capture: between(t, "capture", 0, holdfast.CaptureAutomatic), Promo: drawPromo(t), EmailHash: drawEmail(t),
		Traits: drawTraits(t)}
	c.Amount = held.event.money(held.due(c.Promo))
	if l := held.openLink(); l != nil {
		c.Amount = l.Amount
	}
	return c
}

func drawPromo(t *dice) holdfast.PromoCode {
	if often(t, "no promotion", 3, 5) {
		return holdfast.PromoCode{}
	}
	return one(t, "promotion", promoPercent, promoPercent, promoAmount, promoAmount, promoFree, promoUnknown)
}

func drawEmail(t *dice) holdfast.EmailHash {
	return holdfast.EmailHash{one[byte](t, "email", 0, 1, 1, 2)}
}

func drawPerson(t *dice) []byte {
	return slices.Repeat([]byte{between[byte](t, "person", 1, 99)}, one(t, "bytes", 1, 300))
}

// drawAmount returns the right amount, or now and then another.
func drawAmount(t *dice, right holdfast.Money) holdfast.Money {
	switch word(t, "amount",
		"more currency nothing right right right right right right right right right right right") {
	case "more":
		right.AmountMinor++
	case "currency":
		right.Currency = "usd"
	case "nothing":
		right.AmountMinor = 0
	}
	return right
}

// refOf returns the provider's id for an attempt.
func refOf(hold holdfast.HoldID, attempt holdfast.Attempt) string {
	return fmt.Sprintf("pi_%x_%d", hold[8:], attempt)
}

// drawRef returns the provider's id for an attempt, or now and then another id.
func (d *driver) drawRef(t *dice, p *modelPayment) string {
	if often(t, "its own", 7, 8) {
		return cmp.Or(p.ref, refOf(p.hold, p.attempt))
	}
	if other, ok := preferring(t, d.model.allPayments(), func(p *modelPayment) bool { return p.ref != "" }); ok {
		return cmp.Or(other.ref, "pi_shared")
	}
	return "pi_shared"
}

func (d *driver) sell(t *dice, h command.Header, e *modelEvent) command.Command {
	held := d.holdOf(t, e, mayPay)
	if isOrder(held) && held.order.kind != holdfast.SoldByExchange && often(t, "the same again", 1, 2) && held.order.kind != holdfast.SoldElsewhere &&
		held.order.kind != holdfast.SoldByTransfer {
		sale := held.sale()
		return &command.Sell{Header: h, Hold: held.id, SaleKind: sale.kind, Attempt: sale.attempt,
			Amount: sale.amount, Payment: sale.ref}
	}
	kind := saleKindFor(t, held)
	if often(t, "another kind", 1, 3) {
		kind = between(t, "kind", holdfast.SoldByPayment, holdfast.SoldComplimentary)
	}
	c := d.sale(t, h, held, kind)
	c.Amount = drawAmount(t, c.Amount)
	if kind != holdfast.SoldByPayment {
		return c
	}
	c.Payment = d.drawRef(t, &modelPayment{hold: held.id, attempt: c.Attempt, ref: c.Payment})
	switch word(t, "wrong", "attempt mode mode account account no no no no no no no no no") {
	case "attempt":
		c.Attempt++
	case "mode":
		c.Mode = without([]holdfast.PaymentMode{holdfast.ModeTest, holdfast.ModeLive}, c.Mode)[0]
	case "account":
		c.Account = "other"
	}
	return c
}

func saleKindFor(t *dice, held *modelHold) holdfast.SaleKind {
	switch p := held.attemptInProgress(); {
	case p != nil && p.total == 0, p == nil && held.due(holdfast.PromoCode{}) == 0:
		return holdfast.SoldWithoutCharge
	case isOpen(held):
		return one(t, "by", holdfast.SoldByInvoice,
			between(t, "by", holdfast.SoldByInvoice, holdfast.SoldComplimentary))
	}
	return holdfast.SoldByPayment
}

// sale returns the command that sells the hold with the given payment method.
func (d *driver) sale(t *dice, h command.Header, held *modelHold, kind holdfast.SaleKind) *command.Sell {
	e := held.event
	c := &command.Sell{Header: h, Hold: held.id, SaleKind: kind, Traits: drawTraits(t)}
	if kind == holdfast.SoldByPayment {
		c.Attempt = max(held.attempt, 1)
		c.Mode = e.spec.PaymentRules.Mode
		c.Account = e.spec.PaymentRules.Account
		c.Payment = refOf(held.id, c.Attempt)
		c.CaptureBeforeMs = one(t, "capture before", 0, t.wallMs-1, t.wallMs+dayMs, t.wallMs+7*dayMs)
	} else {
		c.Promo = drawPromo(t)
		c.EmailHash = drawEmail(t)
	}
	c.Amount = e.money(held.due(c.Promo))
	if kind.ByStaff() && !isOrder(held) && often(t, "discount", 1, 3) {
		discount := drawDiscount(t)
		c.WithoutFees = discount.WithoutFees
		if kind != holdfast.SoldComplimentary {
			c.DiscountBps = discount.Bps
			c.DiscountMinor = discount.AmountMinor
			c.Promo = discount.Promo
		}
		c.Amount = e.money(held.discountedBill(c.Discount()).total())
	}
	if p := held.attemptInProgress(); p != nil {
		c.Amount.AmountMinor = p.total
		if kind == holdfast.SoldByPayment {
			c.Payment = cmp.Or(p.ref, c.Payment)
		}
	}
	switch kind {
	case holdfast.SoldWithoutCharge:
		c.Amount.AmountMinor = 0
	case holdfast.SoldByInvoice:
		c.Payment = one(t, "invoice", "", "invoice 7")
		c.InvoiceOpen = often(t, "open", 2, 3)
	case holdfast.SoldComplimentary:
		c.Amount.AmountMinor = 0
		c.Promo = holdfast.PromoCode{}
	}
	return c
}

// nextStep returns the command that brings a hold closer to being a paid order, or nil if it is one.
func (d *driver) nextStep(t *dice, held *modelHold) command.Command {
	h := d.header(held.event.id)
	p := held.attemptInProgress()
	switch {
	case isOrder(held) && held.order.state == holdfast.OrderCapturing:
		capture := held.order.payment.current
		return &command.AckEffect{
			Header: h,
			Effect: capture.id,
			Amount: held.event.money(capture.amount),
			Result: one(t, "result", holdfast.EffectDone, holdfast.EffectDone, holdfast.EffectDone,
				holdfast.EffectFailed),
		}
	case !mayPay(held):
		return nil
	case isOpen(held) && often(t, "the buyer's name", 1, 6):
		return &command.PutPerson{Header: h, Hold: held.id, Ciphertext: drawPerson(t)}
	case p != nil && p.state != holdfast.PaymentBegun, isOpen(held) && often(t, "online", 4, 5):
		return d.nextAttempt(t, h, held)
	}
	return d.sale(t, h, held, saleKindFor(t, held))
}

func (d *driver) cancelPayment(t *dice, h command.Header, e *modelEvent) command.Command {
	held := d.holdOf(t, e, func(h *modelHold) bool { return !isOpen(h) && !isOrder(h) })
	return &command.CancelPayment{Header: h, Buyer: d.ownerOf(t, held), Hold: held.id}
}

// paymentOf picks a payment: usually one of the event for which suits is true. It may make one up.
func (d *driver) paymentOf(t *dice, e *modelEvent, suits func(*modelPayment) bool) *modelPayment {
	from := e.payments
	if often(t, "of any event", 1, 12) {
		from = d.model.allPayments()
	}
	if p, ok := preferring(t, from, suits); ok {
		return p
	}
	return &modelPayment{
		hold:    d.holdOf(t, e, isOpen).id,
		attempt: between[holdfast.Attempt](t, "attempt", 1, 2),
		total:   700,
	}
}

func isBegun(p *modelPayment) bool    { return p.state == holdfast.PaymentBegun }
func isCaptured(p *modelPayment) bool { return p.state == holdfast.PaymentCaptured }

func (d *driver) attachPayment(t *dice, h command.Header, e *modelEvent) command.Command {
	p := d.paymentOf(t, e, isBegun)
	return &command.AttachPayment{Header: h, Hold: p.hold, Attempt: p.attempt, Payment: d.drawRef(t, p)}
}

func (d *driver) failPayment(t *dice, h command.Header, e *modelEvent) command.Command {
	p := d.paymentOf(t, e, func(p *modelPayment) bool { return !isCaptured(p) })
	return &command.FailPayment{Header: h, Hold: p.hold, Attempt: p.attempt, Payment: one(t, "id", "", d.drawRef(t, p))}
}

func (d *driver) reportUnmatchedPayment(t *dice, h command.Header, e *modelEvent) command.Command {
	late := often(t, "may still buy its seats", 1, 2)
	p := d.paymentOf(t, e, func(p *modelPayment) bool {
		return p.order == nil && !isBegun(p) && !isCaptured(p) &&
			(!late || p.wanted != nil && d.model.holds[p.hold] == nil)
	})
	c := &command.ReportUnmatchedPayment{Header: h, Hold: p.hold, Attempt: p.attempt, Payment: d.drawRef(t, p),
		Amount: drawAmount(t, e.money(p.total)), Captured: often(t, "captured", 3, 4),
		Mode: e.spec.PaymentRules.Mode, Account: e.spec.PaymentRules.Account, Card: drawTrait(t, holdfast.Card)}
	c.Amount.AmountMinor = max(c.Amount.AmountMinor, 1)
	if often(t, "another account", 1, 16) {
		c.Account = "other"
	}
	return c
}

func (d *driver) dispute(t *dice, h command.Header, e *modelEvent) command.Command {
	p := d.paymentOf(t, e, isCaptured)
	return &command.Dispute{Header: h, Payment: d.drawRef(t, p),
		Dispute: one[holdfast.DisputeID](t, "dispute", 1, 1, 1, 1, 2, 2, 3, 4),
		State: one(t, "state", holdfast.DisputeInquiry, holdfast.DisputeOpened, holdfast.DisputeOpened, holdfast.DisputeClosed,
			holdfast.DisputeLost, holdfast.DisputeLost, holdfast.DisputeWon, holdfast.DisputeWon),
		Refundable: often(t, "refundable", 1, 3),
		Amount:     drawAmount(t, e.money(p.ledger.Captured*one[int64](t, "percent", 100, 100, 33, 108)/100))}
}

func (d *driver) reportRefunds(t *dice, h command.Header, e *modelEvent) command.Command {
	p := d.paymentOf(t, e, isCaptured)
	recorded := p.refundedByProvider()
	refunded := one(t, "refunded", 0, recorded/2, recorded, recorded+100, p.ledger.Captured)
	return &command.ReportRefunds{Header: h, Payment: d.drawRef(t, p), Refunded: drawAmount(t, e.money(refunded)),
		RecordedMinor: drawAmount(t, e.money(recorded)).AmountMinor, ErrorCode: "account_closed",
		Accepted: !often(t, "unaccepted", 1, 3)}
}

// effectOf picks an effect: usually one of the event's payments for which suits is true. Of an email, a webhook or an effect
// that it makes up, only the id is set.
func (d *driver) effectOf(t *dice, e *modelEvent, suits func(*modelEffect) bool) *modelEffect {
	from := filter(d.model.allEffects(), func(x *modelEffect) bool { return x.id != 0 })
	if often(t, "of this event", 15, 16) {
		from = filter(from, func(x *modelEffect) bool { return x.event == e })
	}
	if x, ok := preferring(t, from, suits); ok && often(t, "of a payment", 4, 5) {
		return x
	}
	if x, ok := preferring(t, d.model.otherEffects, func(x holdfast.Effect) bool { return x.Event.ID == e.id }); ok {
		return &modelEffect{id: x.ID}
	}
	return &modelEffect{id: one(t, "effect", 1<<40, holdfast.EffectID(below(t, "past effect", int(d.lastEffect)+1)))}
}

func (d *driver) ackEffect(t *dice, h command.Header, e *modelEvent) command.Command {
	kind := between(t, "kind", holdfast.EffectCheckStatus, holdfast.EffectRefund)
	x := d.effectOf(t, e, func(x *modelEffect) bool { return x.kind == kind })
	c := &command.AckEffect{
		Header:    h,
		Effect:    x.id,
		Amount:    e.money(x.amount),
		ErrorCode: one(t, "code", "", "declined"),
		Card:      traitOf(holdfast.Card, byte(x.id%5)),
		Result: one(t, "result", holdfast.EffectDone, holdfast.EffectDone, holdfast.EffectFailed, holdfast.EffectFailed,
			holdfast.EffectRetry, holdfast.EffectInProgress, holdfast.EffectPostponed),
	}
	if x.kind == holdfast.EffectVoid && c.Result == holdfast.EffectFailed && often(t, "it was captured", 2, 3) {
		c.Amount.AmountMinor = x.payment.total
	}
	if isRefund(x) && c.Result == holdfast.EffectRetry && x.id%2 == 0 { // a part was refunded at the provider
		c.Amount.AmountMinor /= 3
	}
	c.Amount = drawAmount(t, c.Amount)
	if x.payment != nil && often(t, "with an id", 2, 3) {
		c.Payment = d.drawRef(t, x.payment)
	}
	return c
}

func (d *driver) retryEffect(t *dice, h command.Header, e *modelEvent) command.Command {
	return &command.RetryEffect{Header: h, Effect: d.effectOf(t, e, func(x *modelEffect) bool { return x.dead }).id}
}

func (d *driver) markRefunded(t *dice, h command.Header, e *modelEvent) command.Command {
	x := d.effectOf(t, e, func(x *modelEffect) bool { return x.kind == holdfast.EffectRefund })
	if often(t, "by number", 1, 2) {
		owes := func(h *modelHold) bool { return isOrder(h) && len(h.order.refunds) > 0 }
		return &command.MarkRefunded{Header: h, Order: d.holdOf(t, e, owes).id.Order(), Refund: between[uint16](t, "refund", 1, 2),
			Method: one(t, "method", 0, holdfast.InCash)}
	}
	return &command.MarkRefunded{Header: h, Effect: x.id, Reference: "transfer 1"}
}

func hasTickets(h *modelHold) bool { return isOrder(h) && len(h.order.openTickets()) > 0 }

func (d *driver) refund(t *dice, h command.Header, e *modelEvent) command.Command {
	held := d.holdOf(t, e, hasTickets)
	c := &command.Refund{
		WholePurchase:   often(t.aside(), "whole purchase", 1, 3),
		Header:          h,
		Order:           held.id.Order(),
		ReturnSeats:     often(t, "return the seats", 1, 2),
		Reason:          one(t, "reason", holdfast.RefundBuyer, holdfast.RefundOrganizer),
		ManualReference: one(t, "manually", "", "", "cash"),
		EvenIfUsed:      often(t, "even if used", 1, 2),
		Method:          one(t, "method", 0, 0, 0, 0, 0, holdfast.InCash),
	}
	if isOrder(held) && held.order.orders[0].order.bill.donation > 0 && often(t.aside(), "only the donation", 1, 3) {
		c.OnlyDonation = true
		c.ReturnSeats = false
		return c
	}
	if often(t, "only fees", 1, 5) {
		c.OnlyFees = true
		c.ReturnSeats = false
		return c
	}
	if often(t, "some seats", 3, 4) {
		c.Seats = someOf(t, e, held.units)
	}
	if often(t, "an amount", 1, 3) {
		c.Amount = drawAmount(t, e.money(one[int64](t, "amount", 77, 450, 1700, 9000)))
		c.Amount.AmountMinor = max(c.Amount.AmountMinor, 1)
		if often(t, "no tickets", 1, 2) {
			c.NoTickets = true
			c.Seats = nil
			c.ReturnSeats = false
		}
	}
	aside := t.aside()
	if isOrder(held) && !c.NoTickets {
		for _, other := range held.order.orders {
			if other != held && often(aside, "a linked ticket", 1, 3) {
				number := one[holdfast.TicketNumber](aside, "its number", 1, 1, 1, 2, 0)
				c.LinkedTickets = append(c.LinkedTickets, holdfast.TicketID{Order: other.id.Order(), Number: number})
			}
		}
	}
	return c
}

func (d *driver) emailOrder(t *dice, h command.Header, e *modelEvent) command.Command {
	return &command.EmailOrder{Header: h, Order: d.holdOf(t, e, isOrder).id.Order(), EmailHash: drawEmail(t)}
}

func (d *driver) reseatOrder(t *dice, h command.Header, e *modelEvent) command.Command {
	held := d.holdOf(t, e, hasTickets)
	c := &command.ReseatOrder{
		Header: h,
		Order:  held.id.Order(),
		From:   someOf(t, e, held.units),
		Block:  often(t, "block", 1, 3),
	}
	for range c.From {
		c.To = append(c.To, drawUnit(t, e))
	}
	if often(t, "to a seat that it leaves", 1, 4) {
		c.To[0] = c.From[len(c.From)-1]
	}
	return c
}

func (d *driver) returnOrder(t *dice, h command.Header, e *modelEvent) command.Command {
	return &command.ReturnOrder{Header: h, Order: d.holdOf(t, e, isOrder).id.Order()}
}

func (d *driver) correctPerson(t *dice, h command.Header, e *modelEvent) command.Command {
	return &command.CorrectPerson{Header: h, Order: d.holdOf(t, e, isOrder).id.Order(), Ciphertext: drawPerson(t),
		Email: often(t, "email", 1, 2), EmailHash: drawEmail(t)}
}

func (d *driver) erasePerson(t *dice, h command.Header, e *modelEvent) command.Command {
	c := &command.ErasePerson{Header: h, Hold: d.holdOf(t, e, isOrder).id, UnlessNeeded: often(t, "unless needed", 1, 2)}
	if len(d.holdIDs) > 0 && often(t, "anyone, such as a friend", 1, 2) {
		c.Hold = one(t, "person", d.holdIDs...)
	}
	return c
}
