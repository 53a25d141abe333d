package fsm

import (
	"slices"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
)

// This file lets a buyer take a refund as credit instead of money. The shard cannot see whether the organization has a voucher
// shop, so senders check that. Without one, the EffectCredit waits.
//
// After a cancellation that offers the choice, the provider's refund is an ordinary effect with a delay. So the money goes back by
// itself, and whatever retries the effect, such as a dispute, ends the choice.

// mayGiveCredit reports whether a fund can go back as credit. Otherwise the bank may return the same money, or never send it.
func (s *state) mayGiveCredit(f fund) bool {
	payment := s.paymentOf(f.payer)
	if payment == 0 {
		return true
	}
	p := s.payments.At(payment)
	return p.State == holdfast.PaymentCaptured && !p.hasUndecidedDispute() && f.unbookedMinor == 0
}

// checkCredit returns OK if the refunds that staff want to give an order as credit can be that.
func (s *state) checkCredit(o *orderRecord, planned []refundRecord) holdfast.Outcome {
	switch {
	case s.eventOf(o).spec.Vouchers.Enabled:
		return holdfast.VoucherNotAccepted
	case slices.ContainsFunc(planned, func(r refundRecord) bool { return r.Method != holdfast.ByVoucher }):
		return holdfast.CreditUnavailable
	}
	return holdfast.OK
}

// choiceEndMs returns until when the buyer of some refunds may choose credit, or 0. Each cancelled date has its own time.
func (s *state) choiceEndMs(refunds []refundRecord) (untilMs int64) {
	for _, r := range refunds {
		if r.Order != 0 && !r.Tickets.isEmpty() {
			untilMs = max(untilMs, s.dateOf(r.Order).Life.CreditChoiceUntilMs)
		} else if game := s.gameRefundedBy(&r); game != nil {
			untilMs = max(untilMs, game.Life.CreditChoiceUntilMs)
		}
	}
	return untilMs
}

// delayForChoice delays a new refund effect if a cancellation has just granted it, and its email can offer the choice.
func (m *Machine) delayForChoice(effect effectSlot, refunds []refundRecord) {
	s := &m.state
	waitMs := s.choiceEndMs(refunds) - s.wallMs
	isOlder := func(r refundRecord) bool { return r.GrantedMs != s.wallMs || r.Order == 0 }
	if waitMs <= 0 || slices.ContainsFunc(refunds, isOlder) {
		return
	}
	if !m.hasAddress(s.orders.At(refunds[0].Order)) || len(s.payments.At(s.effects.At(effect).Payment).disputes()) > 0 {
		return
	}
	m.unscheduleEffect(effect)
	s.effects.Edit(effect).NotBefore = s.clock + holdfast.Clock(waitMs*1000)
	m.scheduleEffect(effect)
}

// isDelayedForChoice reports whether an effect is a refund that no worker has been given yet. Every other delay follows a try.
func (s *state) isDelayedForChoice(x *effectRecord) bool {
	isUntried := x.State == holdfast.EffectPending && x.Tries == 0 && !x.Undecided
	return x.Kind == holdfast.EffectRefund && isUntried && x.NotBefore > s.clock
}

// takeBackDelayedRefunds makes the refunds of a payment's delayed effect due again, if other refunds would wait behind it.
func (m *Machine) takeBackDelayedRefunds(payment paymentSlot) {
	s := &m.state
	effect := s.payments.At(payment).Effect
	if effect == 0 || !s.isDelayedForChoice(s.effects.At(effect)) || len(s.providerRefunds(payment, refundDue)) == 0 {
		return
	}
	refunds := s.refundsIn(effect)
	m.dropEffect(effect)
	m.setRefundState(payment, refunds, refundDue, 0)
}

// choiceUntilMs returns until when a refund waits for its buyer's choice, or 0. There is none once the provider has reported a
// refund that the shard has not sent, or a dispute.
func (s *state) choiceUntilMs(r *refundRecord) int64 {
	if r.Stage != refundSent || !s.isDelayedForChoice(s.effects.At(r.Effect)) {
		return 0
	}
	payment := s.effects.At(r.Effect).Payment
	if p := s.payments.At(payment); p.ReportedRefunds > s.refundedByProvider(payment) || len(p.disputes()) > 0 {
		return 0
	}
	return s.choiceEndMs(s.refundsIn(r.Effect))
}

// chooseRefunds applies a buyer's choice to the open refunds of an order's purchase. Repeating it changes nothing.
func (m *Machine) chooseRefunds(o *orderRecord, c *command.ReturnOrder) holdfast.Outcome {
	s := &m.state
	var open []refundRecord
	isRepeated := false
	for _, order := range s.ordersOfPurchase(o) {
		views := s.refundViews(s.orders.At(order))
		for i, r := range s.refundsOf(s.orders.At(order)) {
			isRepeated = isRepeated || r.Method == holdfast.ByVoucher
			mayEnd := s.choiceUntilMs(&r) != 0 || s.checkPayout(&r, s.paymentOf(r.Payer), 0) == holdfast.OK
			if views[i].MayBecomeCredit() && mayEnd {
				open = append(open, r)
			}
		}
	}
	switch {
	case c.AsCredit && len(open) == 0 && !isRepeated:
		return holdfast.CreditUnavailable
	case c.AsCredit:
		m.giveAsCredit(open)
		return holdfast.OK
	}
	for _, r := range open {
		if s.choiceUntilMs(&r) != 0 {
			m.requeueEffect(r.Effect)
		}
	}
	return holdfast.OK
}

// giveAsCredit pays out refunds of orders as credit. The provider must not be working on them.
func (m *Machine) giveAsCredit(refunds []refundRecord) {
	var effects []effectSlot
	for _, r := range refunds {
		if r.Effect != 0 && !slices.Contains(effects, r.Effect) {
			effects = append(effects, r.Effect)
		}
		r.Method = holdfast.ByVoucher
		m.markRefundPaid(m.state.paymentOf(r.Payer), &r)
		m.announceRefund(&r, changeRefundPaid)
	}
	for _, effect := range effects {
		payment := m.state.effects.At(effect).Payment
		m.replaceRefundEffect(effect)
		m.requireBalance(payment)
	}
}

// markRefundedAsCredit is markRefunded for a buyer who has asked staff for credit.
func (m *Machine) markRefundedAsCredit(c *command.MarkRefunded) holdfast.Outcome {
	_, named, outcome := m.findRefundsToPayOut(c)
	awaitsChoice := outcome == holdfast.RefundPending && m.state.choiceUntilMs(&named[0]) != 0
	switch {
	case outcome != holdfast.OK && !awaitsChoice:
		return outcome
	case m.event(c.Event).spec.Vouchers.Enabled:
		return holdfast.VoucherNotAccepted
	}
	m.giveAsCredit(named)
	return holdfast.OK
}
