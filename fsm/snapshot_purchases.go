package fsm

import (
	"fmt"
	"slices"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/state/container"
	"github.com/holdfast-db/holdfast/internal/state/frame"
)

// This file encodes purchases for snapshots, and validates them. A purchase is written with all its lists, and in the
// sequence of the first orders. So a snapshot does not show in which slots they are, nor whether a default is stored.

func (s *state) writePurchases(f *frame.Writer) {
	f.Begin(partPurchases)
	for slot, o := range s.orders.All() {
		if o.Purchase == 0 {
			continue
		}
		if p := s.purchases.At(o.Purchase); p.First == slot && *p != defaultPurchase(slot) {
			f.Record()
			f.U32(uint32(slot))
			s.writePurchase(p, f)
		}
	}
	f.Record()
	f.U32(0) // ends the list
}

// readPurchases also sets orderRecord.Purchase. The orders must have been read.
func (s *state) readPurchases(f *frame.Reader) {
	f.Begin(partPurchases)
	previous := orderSlot(0)
	for first := orderSlot(f.U32()); first != 0 && !f.Failed(); first = orderSlot(f.U32()) {
		p := s.readPurchase(first, f)
		if first <= previous || p == defaultPurchase(first) {
			f.Fail("the purchase of the order in slot %d is out of sequence, or equals the default", first)
		}
		previous = first
		slot := s.purchases.Add(p)
		s.assignOrder(first, slot, f)
		for c := range s.changes.Backward(p.Changes) {
			s.assignOrder(c.Order, slot, f)
		}
	}
}

func (s *state) assignOrder(order orderSlot, to purchaseSlot, f *frame.Reader) {
	if !s.orders.Has(order) || s.orders.At(order).Purchase != 0 {
		f.Fail("a purchase has the order in slot %d, which does not exist or is listed twice", order)
		return
	}
	s.orders.Edit(order).Purchase = to
}

// The flags of a stored purchase.
const (
	purchaseEmailFailed   = 1 << iota
	purchaseHasWithdrawal // its time follows
)

func (s *state) writePurchase(p *purchaseRecord, f *frame.Writer) {
	f.Bytes(p.EmailHash[:])
	writeTraits(f, p.Traits[:])
	f.U32(uint32(p.FeeOrder))
	f.U16(p.TicketVersion)
	f.U16(p.EmailRound)
	var flags uint8
	if p.EmailFailed {
		flags |= purchaseEmailFailed
	}
	if p.ConsentWithdrawnMs != 0 {
		flags |= purchaseHasWithdrawal
	}
	f.U8(flags)
	if p.ConsentWithdrawnMs != 0 {
		f.U64(uint64(p.ConsentWithdrawnMs))
	}
	f.U8(p.ChangeHolds)
	f.Bool(p.Pending != 0)
	if p.Pending != 0 {
		s.pending.At(p.Pending).write(f)
	}
	container.WriteChain(f, &s.cards, p.OtherCards, func(card *holdfast.Trait, f *frame.Writer) { f.Bytes(card[:]) })
	container.WriteChain(f, &s.changes, p.Changes, (*changeRecord).write)
	container.WriteChain(f, &s.credits, p.Credits, (*creditRecord).write)
	container.WriteChain(f, &s.manualPayments, p.Payments, (*manualPayment).write)
	container.WriteChain(f, &s.refunds, p.Refunds, (*refundRecord).write)
	container.WriteChain(f, &s.notes, p.Notes, (*noteRecord).write)
}

func (s *state) readPurchase(first orderSlot, f *frame.Reader) purchaseRecord {
	const (
		changes = holdfast.LinksPerOrderMax
		orders  = changes + 1
	)
	p := purchaseRecord{First: first}
	p.EmailHash = f.ID()
	readTraits(f, p.Traits[:])
	p.FeeOrder = orderSlot(f.U32())
	p.TicketVersion = f.U16()
	p.EmailRound = f.U16()
	flags := f.U8()
	p.EmailFailed = flags&purchaseEmailFailed != 0
	if flags&purchaseHasWithdrawal != 0 {
		p.ConsentWithdrawnMs = int64(f.U64())
	}
	if flags > purchaseEmailFailed|purchaseHasWithdrawal || flags&purchaseHasWithdrawal != 0 && p.ConsentWithdrawnMs == 0 {
		f.Fail("a purchase with the flags %b", flags)
	}
	p.ChangeHolds = f.U8()
	if f.Bool() {
		var pending pendingChange
		pending.read(f)
		p.Pending = s.pending.Add(pending)
	}
	p.OtherCards = container.ReadChain(f, &s.cards, "cards", changes, func(card *holdfast.Trait, f *frame.Reader) { f.Bytes(card[:]) })
	p.Changes = container.ReadChain(f, &s.changes, "changes", changes, (*changeRecord).read)
	p.Credits = container.ReadChain(f, &s.credits, "credits", orders*changes/2, (*creditRecord).read)
	p.Payments = container.ReadChain(f, &s.manualPayments, "manual payments", orders*manualPaymentsMax, (*manualPayment).read)
	p.Refunds = container.ReadChain(f, &s.refunds, "refunds", orders*refundsMax, (*refundRecord).read)
	p.Notes = container.ReadChain(f, &s.notes, "notes", holdfast.NotesPerPurchaseMax, (*noteRecord).read)
	return p
}

func (c *pendingChange) write(f *frame.Writer) {
	f.U64(uint64(c.AtMs))
	f.U64(uint64(c.Tickets))
	f.U32(uint32(c.Hold))
	f.U32(uint32(c.Origin))
	f.Bool(c.ByStaff)
	f.U64(uint64(c.InPlace.Tickets))
	for _, number := range c.InPlace.Tickets.numbers() {
		f.U8(uint8(c.InPlace.Types[number-1]))
	}
}

func (c *pendingChange) read(f *frame.Reader) {
	c.AtMs = int64(f.U64())
	c.Tickets = ticketSet(f.U64())
	c.Hold = holdSlot(f.U32())
	c.Origin = orderSlot(f.U32())
	c.ByStaff = f.Bool()
	c.InPlace.Tickets = ticketSet(f.U64())
	for _, number := range c.InPlace.Tickets.numbers() {
		c.InPlace.Types[number-1] = holdfast.PriceTypeIndex(f.U8())
	}
}

func (c *changeRecord) write(f *frame.Writer) {
	f.U64(uint64(c.Tickets))
	f.U32(uint32(c.Order))
	f.U32(uint32(c.Origin))
	writeAmounts(f, c.StaffDiscountMinor)
	f.Bool(c.WithoutFees)
}

func (c *changeRecord) read(f *frame.Reader) {
	c.Tickets = ticketSet(f.U64())
	c.Order = orderSlot(f.U32())
	c.Origin = orderSlot(f.U32())
	readAmounts(f, &c.StaffDiscountMinor)
	c.WithoutFees = f.Bool()
}

func (c *creditRecord) write(f *frame.Writer) {
	writeAmounts(f, c.CreditMinor, c.HeldMinor, c.ChargedBackMinor)
	f.U32(uint32(c.Order))
	f.U32(uint32(c.Payer))
}

func (c *creditRecord) read(f *frame.Reader) {
	readAmounts(f, &c.CreditMinor, &c.HeldMinor, &c.ChargedBackMinor)
	c.Order = orderSlot(f.U32())
	c.Payer = orderSlot(f.U32())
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
	return s.orders.Has(order) && s.orders.At(order).Purchase == slot && tickets&^s.allTickets(s.orders.At(order)) == 0
}

func (s *state) validateChanges(slot purchaseSlot) error {
	p := s.purchases.At(slot)
	if !s.isInPurchase(slot, p.First, 0) || !s.isInPurchase(slot, p.FeeOrder, 0) {
		return fmt.Errorf("a purchase has an invalid first order (slot %d) or order with the fee (slot %d)", p.First, p.FeeOrder)
	}
	first := s.orders.At(p.First)
	isInShow := func(hold holdSlot) bool {
		return s.events[s.holds.At(hold).Event].spec.ShowKey() == s.eventOf(first).spec.ShowKey()
	}
	previous := p.First
	for _, c := range s.changes.Values(p.Changes) {
		hasOrders := s.isInPurchase(slot, c.Order, 0) && s.isInPurchase(slot, c.Origin, c.Tickets)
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
	ending := c.Tickets &^ s.addOnsOf(c.Origin)
	inPlace := c.InPlace.Tickets
	if inPlace&^ending != 0 || inPlace != 0 && s.dateOf(c.Origin) != e {
		return false
	}
	return int(slices.Max(c.InPlace.Types[:])) < e.spec.PriceTypes() && int(e.ticketCount(h)) == len((ending&^inPlace).numbers())
}

// validateMoney checks the cards, credits, payments and refunds of a purchase whose changes are valid.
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
		if !s.isInPurchase(slot, c.Order, 0) || !s.isInPurchase(slot, c.Payer, 0) || c.Payer >= c.Order {
			return fmt.Errorf("invalid credit of %s: %+v", id, *c)
		}
	}
	for paid := range s.manualPayments.Backward(p.Payments) {
		if !s.isInPurchase(slot, paid.Order, 0) || !s.correctsOnlyEarlierPayments(s.orders.At(paid.Order)) {
			return fmt.Errorf("invalid payments of %s, for the order in slot %d", id, paid.Order)
		}
	}
	for r := range s.refunds.Backward(p.Refunds) {
		hasOrders := s.isInPurchase(slot, r.Order, r.Tickets) && s.isInPurchase(slot, r.Payer, 0)
		needsPayment := r.Stage == refundDue && r.Method == holdfast.Online
		if !hasOrders || needsPayment && s.paymentOf(r.Payer) == 0 || !s.hasValidEffect(r) {
			return fmt.Errorf("invalid refund of %s: %+v", id, *r)
		}
	}
	return nil
}

func (s *state) correctsOnlyEarlierPayments(o *orderRecord) bool {
	for i, p := range s.paymentsFor(o, new(s.detailsOf(o))) {
		if int(p.Corrects) > i {
			return false
		}
	}
	return true
}
