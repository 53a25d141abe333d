package fsm

import (
	"fmt"
	"slices"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/state/container"
	"github.com/holdfast-db/holdfast/internal/state/wire"
)

// This file encodes purchases for snapshots, and validates them. A purchase is written with all its lists, and in the
// sequence of the first orders. So a snapshot does not show in which slots they are, nor whether a default is stored.

// purchasesField lets a reader set orderRecord.Purchase. The orders must have been read.
func (s *state) purchasesField(c *wire.Codec, n wire.Number) {
	if c.Writing() {
		for slot, o := range s.orders.All() {
			if o.Purchase != 0 {
				p := s.purchases.At(o.Purchase)
				c.Optional(n, p.First == slot && *p != defaultPurchase(slot), func() { s.purchaseFields(p, c) })
			}
		}
	}
	for c.At(n) {
		slot := s.purchases.Add(purchaseRecord{})
		p := s.purchases.Edit(slot)
		c.Element(n, func() {
			s.purchaseFields(p, c)
			s.assignOrder(p.First, slot, c)
			for change := range s.changes.Backward(p.Changes) {
				s.assignOrder(change.Order, slot, c)
			}
		})
	}
}

func (s *state) assignOrder(order orderSlot, to purchaseSlot, c *wire.Codec) {
	if !s.orders.Has(order) || s.orders.At(order).Purchase != 0 {
		c.Fail("a purchase has the order in slot %d, which does not exist or is listed twice", order)
		return
	}
	s.orders.Edit(order).Purchase = to
}

func (s *state) purchaseFields(p *purchaseRecord, c *wire.Codec) {
	wire.Uint(c, 1, &p.First)
	c.Fixed(2, p.EmailHash[:])
	wire.Array(c, 3, p.Traits[:], traitField)
	wire.Uint(c, 4, &p.FeeOrder)
	wire.Uint(c, 5, &p.TicketVersion)
	wire.Uint(c, 6, &p.EmailRound)
	c.Bool(7, &p.EmailFailed)
	wire.Int(c, 8, &p.ConsentWithdrawnMs)
	wire.Uint(c, 9, &p.ChangeHolds)
	c.Optional(10, p.Pending != 0, func() {
		if !c.Writing() {
			p.Pending = s.pending.Add(pendingChange{})
		}
		s.pending.At(p.Pending).fields(c)
	})
	container.ChainField(c, 11, &s.cards, &p.OtherCards, func(card *holdfast.Trait, c *wire.Codec) { traitField(c, 1, card) })
	container.ChainField(c, 12, &s.changes, &p.Changes, (*changeRecord).fields)
	container.ChainField(c, 13, &s.credits, &p.Credits, (*creditRecord).fields)
	s.readPaymentsOfPurchase(c, 14)
	container.ChainField(c, 15, &s.refunds, &p.Refunds, (*refundRecord).fields)
	container.ChainField(c, 16, &s.notes, &p.Notes, (*noteRecord).fields)
	wire.Uint(c, 17, &p.Metadata.First)
	wire.Uint(c, 18, &p.Metadata.Bytes)
}

func (x *pendingChange) fields(c *wire.Codec) {
	wire.Int(c, 1, &x.AtMs)
	x.Tickets.field(c, 2)
	wire.Uint(c, 3, &x.Hold)
	wire.Uint(c, 4, &x.Origin)
	c.Bool(5, &x.ByStaff)
	x.InPlace.Tickets.field(c, 6)
	c.Group(7, func() {
		for _, number := range x.InPlace.Tickets.numbers() {
			wire.Uint(c, wire.Number(number), &x.InPlace.Types[number-1])
		}
	})
}

func (x *changeRecord) fields(c *wire.Codec) {
	x.Tickets.field(c, 1)
	wire.Uint(c, 2, &x.Order)
	wire.Uint(c, 3, &x.Origin)
	wire.Int(c, 4, &x.StaffDiscountMinor)
	c.Bool(5, &x.WithoutFees)
	wire.Int(c, 6, &x.GoodwillMinor)
	wire.Uint(c, 12, &x.SeasonTicket)
	c.Bool(7, &x.IsOfBasket)
	wire.Int(c, 8, &x.VoucherMinor)
}

func (x *creditRecord) fields(c *wire.Codec) {
	wire.Int(c, 1, &x.CreditMinor)
	wire.Int(c, 2, &x.HeldMinor)
	wire.Int(c, 3, &x.ChargedBackMinor)
	wire.Uint(c, 4, &x.Order)
	wire.Uint(c, 5, &x.Payer)
}

// validatePurchases checks that each purchase names only its own orders and their tickets, and stays within one show.
// Holds, orders and payments must be valid.
func (s *state) validatePurchases() error {
	for slot := range s.purchases.All() {
		if err := s.validateChanges(slot); err != nil {
			return err
		}
		if err := s.validateMoney(slot); err != nil {
			return err
		}
	}
	isPending := map[holdSlot]bool{}
	for _, c := range s.pending.All() {
		if isPending[c.Hold] {
			return fmt.Errorf("the hold in slot %d is for two changes", c.Hold)
		}
		isPending[c.Hold] = true
	}
	return nil
}

// isInPurchase reports whether an order exists, belongs to a purchase, and has the given tickets.
func (s *state) isInPurchase(slot purchaseSlot, order orderSlot, tickets ticketSet) bool {
	return s.orders.Has(order) && s.orders.At(order).Purchase == slot && tickets.without(s.allTickets(s.orders.At(order))).isEmpty()
}

func (s *state) validateChanges(slot purchaseSlot) error {
	p := s.purchases.At(slot)
	if !s.isInPurchase(slot, p.First, noTickets) || !s.isInPurchase(slot, p.FeeOrder, noTickets) {
		return fmt.Errorf("a purchase has an invalid first order (slot %d) or order with the fee (slot %d)", p.First, p.FeeOrder)
	}
	first := s.orders.At(p.First)
	isInShow := func(hold holdSlot) bool {
		return s.events[s.holds.At(hold).Event].spec.ShowKey() == s.eventOf(first).spec.ShowKey()
	}
	previous := p.First
	for _, c := range s.changes.Values(p.Changes) {
		hasOrders := s.isInPurchase(slot, c.Order, noTickets) && s.isInPurchase(slot, c.Origin, c.Tickets)
		isInSequence := c.Origin <= previous && previous < c.Order
		if !hasOrders || !isInSequence || !isInShow(s.orders.At(c.Order).Hold) {
			return fmt.Errorf("invalid change of %s: %+v", s.idOf(first), c)
		}
		previous = c.Order
	}
	if p.Pending == 0 {
		return nil
	}
	c := s.pending.At(p.Pending)
	hasOpenHold := s.holds.Has(c.Hold) && s.holds.At(c.Hold).Order == 0
	if !hasOpenHold || !isInShow(c.Hold) || !s.isInPurchase(slot, c.Origin, c.Tickets) || !s.hasSeatForEachTicket(c) {
		return fmt.Errorf("invalid pending change of %s: %+v", s.idOf(first), *c)
	}
	return nil
}

// hasSeatForEachTicket reports whether each ending ticket of a change has a successor: in the hold, or in place with a price
// type that exists.
func (s *state) hasSeatForEachTicket(c *pendingChange) bool {
	h := s.holds.At(c.Hold)
	e := s.events[h.Event]
	ending := c.Tickets.without(s.addOnsOf(c.Origin))
	inPlace := c.InPlace.Tickets
	if !inPlace.without(ending).isEmpty() || !inPlace.isEmpty() && s.dateOf(c.Origin) != e {
		return false
	}
	return int(slices.Max(c.InPlace.Types[:])) < e.spec.PriceTypes() && int(e.ticketCount(h)) == len(ending.without(inPlace).numbers())
}

// validateMoney checks the cards, credits and refunds of a purchase whose changes are valid.
func (s *state) validateMoney(slot purchaseSlot) error {
	p := s.purchases.At(slot)
	id := s.orderID(p.First)
	if p.OtherCards != 0 {
		cards := s.cardsOf(p)
		slices.SortFunc(cards, holdfast.Trait.Compare)
		if cards[0].IsZero() || len(slices.Compact(cards)) < len(cards) {
			return fmt.Errorf("a card of %s is zero, or is listed twice", id)
		}
	}
	for c := range s.credits.Backward(p.Credits) {
		if !s.isInPurchase(slot, c.Order, noTickets) || !s.isInPurchase(slot, c.Payer, noTickets) || c.Payer >= c.Order {
			return fmt.Errorf("invalid credit of %s: %+v", id, *c)
		}
	}
	for r := range s.refunds.Backward(p.Refunds) {
		hasOrders := s.isInPurchase(slot, r.Order, r.Tickets) && s.isInPurchase(slot, r.Payer, noTickets)
		needsPayment := r.Stage == refundDue && r.Method == holdfast.Online
		if !hasOrders || needsPayment && s.paymentOf(r.Payer) == 0 || !s.hasValidEffect(r) {
			return fmt.Errorf("invalid refund of %s: %+v", id, *r)
		}
	}
	return nil
}

// validatePaymentNumbers checks the numbers by which corrections and refunds name payments. Purchases must be valid, and converted.
func (s *state) validatePaymentNumbers() error {
	for _, o := range s.orders.All() {
		if s.detailsOf(o).Payments != 0 && !s.correctsOnlyEarlierPayments(o) {
			return fmt.Errorf("invalid payments of %s", s.idOf(o))
		}
	}
	for _, p := range s.purchases.All() {
		for r := range s.refunds.Backward(p.Refunds) {
			if !s.namesValidPayment(r) {
				return fmt.Errorf("invalid refund of %s: %+v", s.orderID(p.First), *r)
			}
		}
	}
	return nil
}

// namesValidPayment reports whether a refund names no payment, or an original one of its payer.
func (s *state) namesValidPayment(r *refundRecord) bool {
	if r.Payment == 0 {
		return true
	}
	payer := s.orders.At(r.Payer)
	payments := s.paymentsFor(payer, new(s.detailsOf(payer)))
	return int(r.Payment) <= len(payments) && payments[r.Payment-1].Corrects == 0
}

func (s *state) correctsOnlyEarlierPayments(o *orderRecord) bool {
	for i, p := range s.paymentsFor(o, new(s.detailsOf(o))) {
		if int(p.Corrects) > i {
			return false
		}
	}
	return true
}
