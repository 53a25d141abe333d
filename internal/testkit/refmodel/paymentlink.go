package refmodel

import (
	"cmp"
	"slices"
	"time"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
)

// This file has the rules of payment links: see "Payment links" in docs/concepts/money.md.

type modelPaymentLink struct {
	holdfast.PaymentLink // without what follows from its hold
	discount             holdfast.Discount
	bill                 modelBill          // of a sale
	transfer             *modelBankTransfer // nil unless it is a buyer's bank transfer
}

func (e *modelEvent) paymentLink(id holdfast.HoldID) *modelPaymentLink {
	return first(e.paymentLinks, func(l *modelPaymentLink) bool { return l.Hold == id })
}

// openLink returns the hold's payment link until that ends, or nil.
func (h *modelHold) openLink() *modelPaymentLink {
	if l := h.event.paymentLink(h.id); l != nil && l.State == holdfast.PaymentLinkOpen {
		return l
	}
	return nil
}

// checkPromo returns OK if there is no code, or h may use it.
func (m *model) checkPromo(h *modelHold, code holdfast.PromoCode) holdfast.Outcome {
	switch promo, known := h.event.promo(code); {
	case !known:
		return holdfast.PromoUnknown
	case m.promoUsedUp(h, promo):
		return holdfast.PromoUsedUp
	}
	return holdfast.OK
}

// dueWith returns the total or the difference of an unsold hold with staff's discount.
func (m *model) dueWith(h *modelHold, d holdfast.Discount) (int64, holdfast.Outcome) {
	if outcome := m.checkPromo(h, d.Promo); outcome != holdfast.OK || h.change == nil {
		return h.discountedBill(d).total(), outcome
	}
	if !h.change.byStaff {
		return 0, holdfast.ChangeNotAllowed
	}
	price, outcome := m.priceChange(h.discounted(d), false)
	return price.difference(), outcome
}

// discounted returns a copy of the hold of a change, in which staff give a discount.
func (h *modelHold) discounted(d holdfast.Discount) *modelHold {
	next := h.clone()
	next.change = new(*h.change)
	next.change.discount = d
	return next
}

func (m *model) sendPaymentLink(e *modelEvent, c *command.SendPaymentLink) holdfast.Outcome {
	h, outcome := m.openHold(e, c.Hold, c.Hold.StaffBuyer())
	if outcome != holdfast.OK {
		return outcome
	}
	due, outcome := m.dueWith(h, c.Discount)
	links := filter(e.paymentLinks, (*modelPaymentLink).isLink)
	ended := first(links, func(l *modelPaymentLink) bool { return l.State != holdfast.PaymentLinkOpen })
	isFull := len(links) >= m.limits.PaymentLinksMax
	switch {
	case outcome != holdfast.OK:
		return outcome
	case due != c.AmountMinor:
		return holdfast.AmountMismatch
	case due <= 0, e.tooSmall(due):
		return holdfast.AmountTooSmall
	case h.change != nil && !h.change.from.hasAddress():
		return holdfast.OrderWithoutEmail
	case !e.takesPayments(), m.lacksAccount(e):
		return holdfast.AccountDisconnected
	case isFull && ended == nil:
		return holdfast.PaymentLinkLimit
	case isFull:
		e.paymentLinks = without(e.paymentLinks, ended)
	}
	l := &modelPaymentLink{discount: c.Discount, bill: h.discountedBill(c.Discount), PaymentLink: holdfast.PaymentLink{Hold: h.id,
		State: holdfast.PaymentLinkOpen, Amount: e.money(due), Cashier: m.author, SentAt: holdfast.WallTime(m.wallMs)}}
	if h.change != nil {
		l.Changes = h.change.from.id.Order()
		h.change.discount = c.Discount
	}
	e.paymentLinks = append(e.paymentLinks, l)
	h.usesPromo = c.Discount.Promo
	valid := cmp.Or(ms(c.ValidMs), 24*time.Hour)
	if endMs := e.spec.EndMs(); endMs != 0 && e.isVisible() {
		valid = min(valid, time.Duration(endMs-m.wallMs)*time.Millisecond)
	}
	m.setDeadline(h, m.clock.Add(valid))
	return holdfast.OK
}

func (m *model) holdOfLink(e *modelEvent, id holdfast.HoldID) (*modelHold, holdfast.Outcome) {
	switch h, outcome := m.findHold(e, id); {
	case h == nil:
		return nil, outcome
	case e.paymentLink(id) == nil:
		return nil, holdfast.HoldUnknown
	case h.order != nil:
		return nil, holdfast.HoldAlreadySold
	default:
		return h, holdfast.OK
	}
}

func (m *model) cancelPaymentLink(e *modelEvent, c *command.CancelPaymentLink) holdfast.Outcome {
	h, outcome := m.holdOfLink(e, c.Hold)
	if h != nil {
		m.endHold(h, holdfast.HoldReleased)
	}
	return outcome
}

func (m *model) endPaymentLink(h *modelHold, endReason holdfast.Outcome) {
	l := h.openLink()
	l.State = holdfast.PaymentLinkCancelled
	if endReason == holdfast.HoldExpired {
		l.State = holdfast.PaymentLinkExpired
	}
}

// canPayLink takes the hold of a change, or nil.
func (m *model) canPayLink(h *modelHold) bool {
	if h == nil || h.openLink() == nil {
		return false
	}
	_, outcome := m.priceBuyersChange(h)
	return outcome == holdfast.OK
}

// cancelLinkBeforeRefund ends a link that depends on one of the tickets.
func (m *model) cancelLinkBeforeRefund(order *modelHold, tickets []*modelTicket) {
	h := order.order.pending
	if h == nil || h.openLink() == nil || len(tickets) == 0 {
		return
	}
	ends := func(t *modelTicket) bool { return slices.Contains(tickets, t) }
	admits := func(t *modelTicket) bool { return !t.AddOn && !ends(t) }
	all := slices.Concat(h.change.tickets, h.change.ticketsKeptOn(h.event))
	if slices.ContainsFunc(h.change.tickets, ends) || !slices.ContainsFunc(all, admits) {
		m.endHold(h, holdfast.HoldReleased)
	}
}

// cancelLink does nothing if h is nil, or has no open link.
func (m *model) cancelLink(h *modelHold) {
	if h != nil && h.openLink() != nil {
		m.endHold(h, holdfast.HoldReleased)
	}
}
