package fsm

import (
	"cmp"
	"slices"
	"strings"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/query"
)

// This file has payment links: staff hold seats for a sale or a change, and the customer pays for that hold online. The
// payment is that of any hold. docs/concepts/money.md has the rules in words.

func init() {
	handle((*Machine).sendPaymentLink, nil)
	handle((*Machine).resendPaymentLink, nil)
	handle((*Machine).cancelPaymentLink, nil)
}

// paymentLinkOf is expectedOf for a link.
func (s *state) paymentLinkOf(h *holdRecord) *expectedPayment {
	if x := s.expectedOf(h); x != nil && x.isLink() {
		return x
	}
	return nil
}

// sendPaymentLink gives a staff hold a link, and the link's time.
func (m *Machine) sendPaymentLink(c *command.SendPaymentLink) holdfast.Outcome {
	e, slot, outcome := m.findCommandHold(c.Event, c.Hold)
	if outcome != holdfast.OK {
		return outcome
	}
	link, outcome := m.planPaymentLink(e, m.state.holds.At(slot), c)
	if outcome != holdfast.OK {
		return outcome
	}
	if len(e.Expected)-e.bankTransferCount() >= m.state.limits.PaymentLinksMax {
		oldest := slices.IndexFunc(e.Expected, func(x *expectedPayment) bool { return x.isLink() && x.hasEnded() })
		if oldest < 0 {
			return holdfast.PaymentLinkLimit
		}
		m.state.removeExpected(e, e.Expected[oldest])
	}

	link.Cashier = m.state.cashierNumber(e, m.author)
	if link.Discount.Promo != (holdfast.PromoCode{}) {
		m.incrementPromo(e.index, link.Discount.Promo)
	}
	if !m.isForChange(link.Hold) {
		link.Recipient, _ = m.Person(link.Hold)
	}
	if m.hasRecipient(&link) {
		link.Emails = 1
		m.emailAboutExpected(e, &link, holdfast.NotificationPaymentLink)
	}
	m.state.addExpected(e, &link)
	validMs := int64(cmp.Or(c.ValidMs, holdfast.PaymentLinkMsDefault))
	if endMs := e.endMs(); endMs != 0 {
		validMs = max(min(validMs, endMs-m.state.wallMs), 1)
	}
	m.setDeadline(slot, m.state.clock+clockFromMs(uint32(validMs)))
	return holdfast.OK
}

// planPaymentLink returns the link that a command asks for, or why it is refused.
func (m *Machine) planPaymentLink(e *event, h *holdRecord, c *command.SendPaymentLink) (expectedPayment, holdfast.Outcome) {
	link := expectedPayment{Hold: h.ID, State: holdfast.PaymentLinkOpen, Discount: c.Discount, SentMs: m.state.wallMs,
		Reference: strings.Clone(c.Reference), WithoutEmail: c.WithoutEmail}
	if outcome := m.checkMayChange(h, h.ID.StaffBuyer()); outcome != holdfast.OK {
		return link, outcome
	}
	if m.isInBasket(h.ID) {
		return link, holdfast.NotForBasket
	}
	if outcome := m.checkPromo(e, c.Discount.Promo, 0); outcome != holdfast.OK {
		return link, outcome
	}
	link.Quote = e.discountedQuote(h, c.Discount)
	if r, ok := m.pendingChangeOf(h.ID); ok {
		if !r.byStaff {
			return link, holdfast.ChangeNotAllowed
		}
		r.discount = c.Discount
		plan, outcome := m.planChangeOfHold(e, h, r)
		if outcome != holdfast.OK {
			return link, outcome
		}
		link.Changes = m.state.orderID(r.order)
		link.Quote = eventspec.Quote{SeatsMinor: plan.difference(), TotalMinor: plan.difference()}
	}
	switch {
	case link.Quote.TotalMinor != c.AmountMinor:
		return link, holdfast.AmountMismatch
	case link.Quote.TotalMinor < max(e.smallestCharge(), 1):
		return link, holdfast.AmountTooSmall
	case link.Changes != holdfast.OrderID{} && !m.hasRecipient(&link): // the new tickets could not reach the buyer
		return link, holdfast.OrderWithoutEmail
	case !e.paymentRules.Enabled(), m.state.lacksAccount(e):
		return link, holdfast.AccountDisconnected
	}
	return link, holdfast.OK
}

// findOpenExpected returns the hold of an open link or transfer.
func (m *Machine) findOpenExpected(event holdfast.EventID, hold holdfast.HoldID) (*event, holdSlot, holdfast.Outcome) {
	e, slot, outcome := m.findCommandHold(event, hold)
	switch {
	case outcome != holdfast.OK:
	case e.findExpected(hold) == nil:
		outcome = holdfast.HoldUnknown
	case m.state.holds.At(slot).State == holdfast.HoldSold:
		outcome = holdfast.HoldAlreadySold
	}
	return e, slot, outcome
}

func (m *Machine) resendPaymentLink(c *command.ResendPaymentLink) holdfast.Outcome {
	e, _, outcome := m.findOpenExpected(c.Event, c.Hold)
	if outcome != holdfast.OK {
		return outcome
	}
	switch link := e.findExpected(c.Hold); {
	case !m.hasRecipient(link):
		return holdfast.OrderWithoutEmail
	case int(link.Emails) >= m.state.limits.PaymentLinkEmailsMax:
		return holdfast.PaymentLinkLimit
	}

	link := m.state.updateExpected(e, c.Hold, func(x *expectedPayment) { x.Emails++ })
	m.emailAboutExpected(e, link, holdfast.NotificationPaymentLink)
	return holdfast.OK
}

func (m *Machine) cancelPaymentLink(c *command.CancelPaymentLink) holdfast.Outcome {
	_, slot, outcome := m.findOpenExpected(c.Event, c.Hold)
	if outcome == holdfast.OK {
		m.endHold(slot, holdfast.HoldReleased)
	}
	return outcome
}

// hasRecipient reports whether the customer of a link, whose hold must exist, can be emailed.
func (m *Machine) hasRecipient(link *expectedPayment) bool {
	if r, ok := m.pendingChangeOf(link.Hold); ok {
		return m.hasAddress(m.state.orders.At(r.order))
	}
	return len(link.Recipient) > 0 && !link.WithoutEmail
}

// emailCancelledLink tells the customer. For a change, it joins any other email of the same action to that buyer.
func (m *Machine) emailCancelledLink(e *event, link *expectedPayment) {
	if r, ok := m.pendingChangeOf(link.Hold); ok {
		m.emailBuyer(r.order, unlisted(holdfast.NotificationPaymentLinkCancelled, itemized).of(noTickets, link.Quote.TotalMinor))
	} else if m.hasRecipient(link) {
		m.setPerson(link.Hold, link.Recipient) // no checkout of this hold can become an order any more
		m.emailAboutExpected(e, link, holdfast.NotificationPaymentLinkCancelled)
	}
}

// linkOfPurchase returns the open link that would change an order's purchase, or nil, and the date of its seats.
func (s *state) linkOfPurchase(order orderSlot) (*expectedPayment, *event) {
	pending := s.purchaseOf(s.orders.At(order)).Pending
	if pending == 0 {
		return nil, nil
	}
	h := s.holds.At(s.pending.At(pending).Hold)
	return s.paymentLinkOf(h), s.events[h.Event]
}

// hasPayableLink reports whether an order's purchase has an open link that is not outdated.
func (m *Machine) hasPayableLink(order orderSlot) bool {
	link, e := m.state.linkOfPurchase(order)
	if link == nil {
		return false
	}
	_, outcome := m.planBuyersChange(e, m.state.holds.At(m.findHold(link.Hold)))
	return outcome == holdfast.OK
}

// cancelLinkThatNeeds cancels the link of an order's purchase if it cannot be paid without some tickets that are about to
// end: it exchanges one of them, or it has only add-ons and no ticket is left on its date.
func (m *Machine) cancelLinkThatNeeds(order orderSlot, ending ticketSet) {
	link, e := m.state.linkOfPurchase(order)
	if link == nil || ending.isEmpty() {
		return
	}
	r, _ := m.pendingChangeOf(link.Hold)
	exchangesOne := r.order == order && r.tickets.overlaps(ending)
	hasOnlyAddOns := r.tickets.without(m.state.addOnsOf(r.order)).isEmpty()
	if exchangesOne || hasOnlyAddOns && e.units.TicketsAmong(seatsOfTickets(m.ticketsKeptOn(e, order, ending))) == 0 {
		m.releasePendingChange(order)
	}
}

// cancelLinksOfTicketHolders cancels the links, on dates that are being cancelled, of the buyers who have tickets for one of
// those dates. The email about the cancellation is the only one that they get.
func (m *Machine) cancelLinksOfTicketHolders(dates []*event) {
	s := &m.state
	isCancelled := func(order orderSlot) bool {
		return slices.Contains(dates, s.dateOf(order)) && !s.openTickets(s.orders.At(order)).isEmpty()
	}
	for _, e := range dates {
		for _, link := range e.Expected {
			r, ok := m.pendingChangeOf(link.Hold)
			if ok && slices.ContainsFunc(s.ordersOfPurchase(s.orders.At(r.order)), isCancelled) {
				m.cancelWithoutEmail(e, link.Hold)
			}
		}
	}
}

func answerPaymentLinks(m *Machine, c *query.Call, _ query.None) (all []holdfast.PaymentLink, _ error) {
	e := m.event(c.Event)
	for _, x := range slices.Backward(e.Expected) {
		if x.isLink() {
			all = append(all, m.expectedView(c, e, x))
		}
	}
	return all, nil
}
