package fsm

import (
	"bytes"
	"slices"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
)

// This file lets vouchers pay for a hold. Their balances are in the voucher shop, which may be on another shard:
//
//  1. UseVoucher notes the use here. Whatever happens next, this shard will have it settled.
//  2. ChargeVoucher reserves the amount there. A reservation never expires by itself.
//  3. UseVoucher confirms the use. From now on it lowers what the buyer must pay.
//  4. The hold is sold or ends, or the use is removed. An EffectVoucher has the amount that was spent.
//  5. A worker sends that in ChargeVoucher, and reports the effect as done. That deletes the use.
//
// What a voucher has spent is a payment of the order. A card that pays the rest must be captured automatically, because an order
// whose capture fails is unpaid as a whole. A refund by voucher is paid at once, and an EffectCredit issues its new voucher.

func init() { handle((*Machine).useVoucher, nil) }

// A voucherUse is open while its hold is unsold, unless it is removed. After that it has exactly one effect.
type voucherUse struct {
	ID            holdfast.VoucherUseID `cbor:"1,keyasint"`
	Hold          holdfast.HoldID       `cbor:"2,keyasint"`
	Voucher       holdfast.TicketID     `cbor:"3,keyasint"`
	ReservedMinor int64                 `cbor:"4,keyasint"`
	Card          holdfast.Trait        `cbor:"5,keyasint,omitzero"`
	Step          command.VoucherStep   `cbor:"6,keyasint"` // the latest; VoucherRemove once it has ended in any way
}

func (u *voucherUse) isOpen() bool { return u.Step != command.VoucherRemove }

// voucherUsesOf returns the uses of a hold, oldest first, and the position in event.VoucherUses at which they begin.
func (e *event) voucherUsesOf(hold holdfast.HoldID) (uses []*voucherUse, at int) {
	if len(e.VoucherUses) == 0 {
		return nil, 0
	}
	at, _ = slices.BinarySearchFunc(e.VoucherUses, hold, func(u *voucherUse, id holdfast.HoldID) int { return bytes.Compare(u.Hold[:], id[:]) })
	end := at
	for end < len(e.VoucherUses) && e.VoucherUses[end].Hold == hold {
		end++
	}
	return e.VoucherUses[at:end:end], at
}

func (e *event) hasVouchers(hold holdfast.HoldID) bool {
	uses, _ := e.voucherUsesOf(hold)
	return slices.ContainsFunc(uses, (*voucherUse).isOpen)
}

// findVoucherUse returns the position of a use in event.VoucherUses, or -1.
func (e *event) findVoucherUse(id holdfast.VoucherUseID) int {
	return slices.IndexFunc(e.VoucherUses, func(u *voucherUse) bool { return u.ID == id })
}

func (e *event) setVoucherStep(at int, step command.VoucherStep) {
	u := *e.VoucherUses[at]
	u.Step = step
	e.VoucherUses = slices.Clone(e.VoucherUses)
	e.VoucherUses[at] = &u
}

func (m *Machine) useVoucher(c *command.UseVoucher) holdfast.Outcome {
	e, slot, outcome := m.findCommandHold(c.Event, c.Hold)
	if outcome != holdfast.OK {
		return outcome
	}
	h := m.state.holds.At(slot)
	if outcome := m.checkMayChange(h, c.Buyer); outcome != holdfast.OK && outcome != holdfast.HoldHasPaymentLink {
		return outcome
	}
	at := e.findVoucherUse(c.Use)
	isKnown := at >= 0 && e.VoucherUses[at].Hold == c.Hold && e.VoucherUses[at].isOpen()
	switch {
	case c.Step == command.VoucherNote && at < 0:
		return m.noteVoucher(e, h, c)
	case c.Step == command.VoucherRemove && isKnown:
		m.endVoucherUse(e, at, 0)
	case c.Step == command.VoucherRemove:
	case !isKnown:
		return holdfast.VoucherUnusable
	case c.Step == command.VoucherConfirm:
		e.setVoucherStep(at, command.VoucherConfirm)
	}
	return holdfast.OK
}

func (m *Machine) noteVoucher(e *event, h *holdRecord, c *command.UseVoucher) holdfast.Outcome {
	s := &m.state
	uses, at := e.voucherUsesOf(h.ID)
	open := slices.DeleteFunc(slices.Clone(uses), func(u *voucherUse) bool { return !u.isOpen() })
	isAtCounter := s.isAtCounter(h)
	switch {
	case s.pausedAfterRestore:
		return holdfast.PaymentsPaused
	case e.spec.Vouchers.Enabled, m.isForChange(h.ID), !e.paymentRules.Enabled() && !isAtCounter:
		return holdfast.VoucherNotAccepted
	case m.firstOfBasket(h.ID) != h.ID:
		return holdfast.HoldInBasket
	case len(open) >= holdfast.VouchersPerHoldMax, len(e.VoucherUses) >= holdfast.VoucherUsesMax:
		return holdfast.VoucherLimit
	case c.Amount.Currency != e.spec.Currency, c.Mode != e.paymentRules.Mode:
		return holdfast.VoucherUnusable
	}
	if !isAtCounter {
		if outcome := m.checkTraitsOfHold(e, h, &holdfast.Traits{holdfast.Card: c.Card}); outcome != holdfast.OK {
			return outcome
		}
	}

	use := &voucherUse{ID: c.Use, Hold: h.ID, Voucher: c.Voucher, ReservedMinor: c.Amount.AmountMinor, Card: c.Card, Step: c.Step}
	e.VoucherUses = slices.Insert(slices.Clip(e.VoucherUses), at+len(uses), use)
	return holdfast.OK
}

// isAtCounter reports whether staff, and not the provider, will take the money for an unsold hold.
func (s *state) isAtCounter(h *holdRecord) bool {
	return s.buyers.At(h.Buyer).ID == h.ID.StaffBuyer() && s.expectedOf(h) == nil
}

// voucherPart returns what vouchers pay of a hold's total. They leave nothing, or an amount that can be charged. They never pay
// for a donation.
func (s *state) voucherPart(h *holdRecord, totalMinor int64) int64 {
	e := s.events[h.Event]
	uses, _ := e.voucherUsesOf(h.ID)
	if len(uses) == 0 {
		return 0
	}
	rest := totalMinor
	for _, u := range uses {
		if u.Step == command.VoucherConfirm {
			rest -= min(rest, u.ReservedMinor)
		}
	}
	rest = max(rest, min(e.donationOf(h), totalMinor))
	if rest != totalMinor && rest != 0 && !s.isAtCounter(h) {
		currency, _ := e.spec.Currency.Rule()
		rest = max(rest, e.smallestCharge())
		rest = min((rest+currency.ChargeStep-1)/currency.ChargeStep*currency.ChargeStep, totalMinor)
	}
	return totalMinor - rest
}

// vouchersPayLink reports whether a sale is that of a payment link whose vouchers leave nothing to pay.
func (s *state) vouchersPayLink(h *holdRecord, c *command.Sell) bool {
	if c.SaleKind != holdfast.SoldWithoutCharge || c.Promo != (holdfast.PromoCode{}) || h.State != holdfast.HoldHeld {
		return false
	}
	link := s.paymentLinkOf(h)
	return link != nil && s.voucherPart(h, link.Quote.TotalMinor) == link.Quote.TotalMinor
}

// appliedVouchers divides a voucherPart among the confirmed uses of a hold, the oldest first.
func (e *event) appliedVouchers(hold holdfast.HoldID, partMinor int64) (all []holdfast.AppliedVoucher) {
	uses, _ := e.voucherUsesOf(hold)
	for _, u := range uses {
		if u.Step == command.VoucherConfirm {
			minor := min(partMinor, u.ReservedMinor)
			partMinor -= minor
			all = append(all, holdfast.AppliedVoucher{Use: u.ID, Voucher: u.Voucher, ReservedMinor: u.ReservedMinor, AmountMinor: minor})
		}
	}
	return all
}

// vouchersOfHold returns what the vouchers of an unsold hold pay: in its payment, or else without a promo code.
func (m *Machine) vouchersOfHold(e *event, h *holdRecord) []holdfast.AppliedVoucher {
	if !e.hasVouchers(h.ID) {
		return nil
	}
	if payment := m.currentPayment(h); payment != 0 {
		return e.appliedVouchers(h.ID, m.state.payments.At(payment).VoucherMinor)
	}
	return e.appliedVouchers(h.ID, m.state.voucherPart(h, m.quote(e, h, holdfast.Discount{}).TotalMinor))
}

// payByVouchers gives the details of a hold's future order their first payments.
func (s *state) payByVouchers(e *event, hold holdfast.HoldID, partMinor int64, details *orderDetails) {
	for _, v := range e.appliedVouchers(hold, partMinor) {
		if v.AmountMinor > 0 {
			s.orderPayments.Append(&details.Payments, orderPayment{AtMs: s.wallMs, AmountMinor: v.AmountMinor,
				Method: holdfast.ByVoucher, IsAtSale: true, Voucher: v.Voucher, VoucherUse: v.Use})
		}
	}
}

// endVoucherUses ends the uses of a hold that has become an order or, if that is 0, has ended. The cards that have paid for the
// vouchers count as a buyer's own.
func (m *Machine) endVoucherUses(e *event, hold holdfast.HoldID, order orderSlot) {
	s := &m.state
	uses, at := e.voucherUsesOf(hold)
	for i, u := range uses {
		if !u.isOpen() {
			continue
		}
		var spent int64
		if order != 0 {
			for p := range s.orderPayments.Backward(s.detailsOf(s.orders.At(order)).Payments) {
				if p.VoucherUse == u.ID {
					spent = p.AmountMinor
				}
			}
		}
		if spent > 0 && !s.orders.At(order).Kind.ByStaff() {
			m.addCard(order, u.Card)
		}
		m.endVoucherUse(e, at+i, spent)
	}
}

func (m *Machine) endVoucherUse(e *event, at int, spentMinor int64) {
	e.setVoucherStep(at, command.VoucherRemove)
	m.addEffect(effectRecord{Kind: holdfast.EffectVoucher, Subject: effectSubject{subjectVoucherUse, e.VoucherUses[at].ID},
		Amount: spentMinor, Event: e.index, State: holdfast.EffectPending})
}

// deleteVoucherUse deletes the use of an EffectVoucher that is done.
func (e *event) deleteVoucherUse(x *effectRecord) {
	at := e.findVoucherUse(x.Subject.id)
	e.VoucherUses = slices.Delete(slices.Clone(e.VoucherUses), at, at+1)
}

// enqueueCredit has a refund by voucher issued.
func (m *Machine) enqueueCredit(r *refundRecord) {
	m.addEffect(effectRecord{Kind: holdfast.EffectCredit, Order: r.Order, Refund: r.Number, Amount: r.AmountMinor,
		Event: m.state.dateOf(r.Order).index, State: holdfast.EffectPending})
}

// paidByVouchers returns what vouchers have paid for an order, and how many. They are its first payments.
func (s *state) paidByVouchers(details *orderDetails) (minor int64, count uint16) {
	for p := range s.orderPayments.Backward(details.Payments) {
		if p.Method == holdfast.ByVoucher {
			minor += p.AmountMinor
			count++
		}
	}
	return minor, count
}

// voucherFundsOf returns what a purchase still has of the vouchers that have paid for one of its orders.
func (s *state) voucherFundsOf(o *orderRecord, details *orderDetails) int64 {
	minor, count := s.paidByVouchers(details)
	if count == 0 {
		return 0
	}
	for r := range s.refunds.Backward(s.purchaseOf(o).Refunds) {
		if r.Payer == s.slotOf(o) && r.Payment != 0 && r.Payment <= count {
			minor -= r.AmountMinor
		}
	}
	return minor
}

// hasValidVoucherUses reports whether the stored uses are sorted by their holds.
func (e *topicRecords) hasValidVoucherUses() bool {
	return !slices.Contains(e.VoucherUses, nil) &&
		slices.IsSortedFunc(e.VoucherUses, func(a, b *voucherUse) int { return bytes.Compare(a.Hold[:], b.Hold[:]) })
}

// checkVoucherUses checks that each use will be settled.
func (c *checker) checkVoucherUses() {
	for e := range c.state.eachEvent {
		effects := map[holdfast.VoucherUseID]int{}
		for _, x := range c.state.effectsOf(e) {
			if x.Kind == holdfast.EffectVoucher {
				effects[x.Subject.id]++
			}
		}
		for _, u := range e.VoucherUses {
			isHeld := c.findHold(u.Hold) != 0 && !c.isSold(u.Hold)
			c.require(u.isOpen() && isHeld && effects[u.ID] == 0 || !u.isOpen() && effects[u.ID] == 1, RuleOutbox,
				"the use of the voucher %s for %s has %d effects", u.Voucher, u.Hold, effects[u.ID])
		}
	}
}
