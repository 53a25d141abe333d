package fsm

import (
	"cmp"
	"slices"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/state/container"
)

// This file books the money of a bank transfer until it has an order. That order expects a payment, which its first ones settle at
// once. Money that buys nothing gets an order too, which is cancelled from the start, so all of it is a surplus. From then on
// payment_manual.go takes over.

// A transferPart is money that was too little for an open transfer. The ledger has it as owed to the buyer from AtMs until LeftMs,
// when it is reversed or becomes a payment of the order.
type transferPart struct {
	AmountMinor int64                `cbor:"1,keyasint"`
	AtMs        int64                `cbor:"2,keyasint"`
	LeftMs      int64                `cbor:"3,keyasint,omitzero"`
	BookedMs    int64                `cbor:"4,keyasint,omitzero"`
	BankEntry   holdfast.BankEntryID `cbor:"5,keyasint,omitzero"`
	Reference   string               `cbor:"6,keyasint,omitzero"`
	Cashier     uint16               `cbor:"7,keyasint,omitzero"`
	IsReversed  bool                 `cbor:"8,keyasint,omitzero"`
	Payer       holdfast.Trait       `cbor:"9,keyasint,omitzero"` // until LeftMs
}

func (p *transferPart) arrival() reclassification {
	return reclassification{atMs: p.AtMs, minor: p.AmountMinor, from: holdfast.TenderRefundDue, to: holdfast.TenderTransfer}
}

func (p *transferPart) departure() reclassification {
	return reclassification{atMs: p.LeftMs, minor: -p.AmountMinor, from: holdfast.TenderRefundDue, to: holdfast.TenderTransfer}
}

// reclassificationsOfParts returns how the parts of an event's transfers have come and gone.
func (e *event) reclassificationsOfParts() (all []reclassification) {
	for _, x := range e.Expected {
		if x.isLink() {
			continue
		}
		for _, p := range x.Transfer.Parts {
			all = append(all, p.arrival())
			if p.LeftMs != 0 {
				all = append(all, p.departure())
			}
		}
	}
	return all
}

// partsMinor returns the money of an event's open transfers.
func (e *event) partsMinor() (minor int64) {
	for _, x := range e.Expected {
		if !x.isLink() {
			minor += x.Transfer.receivedMinor()
		}
	}
	return minor
}

// receivedMinor returns the money that the transfer has, and no order yet.
func (t *bankTransfer) receivedMinor() (minor int64) {
	for _, p := range t.Parts {
		if p.LeftMs == 0 {
			minor += p.AmountMinor
		}
	}
	return minor
}

// payersWith returns the accounts of the transfer's parts and of its last payment. Each is zero if it is not known.
func (t *bankTransfer) payersWith(last holdfast.Trait) (payers []holdfast.Trait) {
	for _, p := range t.Parts {
		payers = append(payers, p.Payer)
	}
	return append(payers, last)
}

func (t *bankTransfer) hasEntry(entry holdfast.BankEntryID) bool {
	return entry != holdfast.BankEntryID{} && slices.ContainsFunc(t.Parts, func(p transferPart) bool { return p.BankEntry == entry })
}

// dueMinor returns what a transfer without an order needs to buy its seats.
func (x *expectedPayment) dueMinor() int64 {
	if x.State == holdfast.PaymentLinkCancelled {
		return 0
	}
	return x.Quote.TotalMinor - x.Transfer.receivedMinor()
}

// allowsCard reports whether the hold can be paid online. Money cannot be split between the provider and the bank.
func (x *expectedPayment) allowsCard() bool {
	return x.isLink() || x.Transfer.isConfirmed() && x.Transfer.receivedMinor() == 0
}

func (m *Machine) isSold(id holdfast.HoldID) bool {
	slot := m.findHold(id)
	return slot != 0 && m.state.holds.At(slot).State == holdfast.HoldSold
}

// hasBoughtNothing reports whether the order of a sold hold is one of makeEmptyOrder.
func (s *state) hasBoughtNothing(h *holdRecord) bool {
	if !s.orders.Has(h.Order) {
		return false
	}
	o := s.orders.At(h.Order)
	return s.orderDetails.Has(o.Details) && s.isEmptyOrder(o)
}

// isEmptyOrder reports whether an order is one of makeEmptyOrder. Any other order of a transfer has a price.
func (s *state) isEmptyOrder(o *orderRecord) bool {
	return o.Kind == holdfast.SoldByTransfer && s.detailsOf(o).Quote.TotalMinor == 0
}

// findBankTransfer returns the confirmed transfer that makes, or has made, an order. It returns nil if there is none.
func (m *Machine) findBankTransfer(event holdfast.EventID, order holdfast.OrderID) *expectedPayment {
	if e := m.event(event); e != nil {
		if x := e.findExpected(order.Hold()); x != nil && !x.isLink() && !x.isUnconfirmed() {
			return x
		}
	}
	return nil
}

// receiveBankTransfer is recordPayment for a transfer that has no order.
func (m *Machine) receiveBankTransfer(e *event, x *expectedPayment, c *command.RecordPayment) holdfast.Outcome {
	s := &m.state
	due := x.dueMinor()
	p := newManualPayment(c, due)
	p.Reference = newReference(cmp.Or(c.Reference, x.Transfer.Reference.String()))
	isPart := !x.hasEnded() && p.AmountMinor < due
	switch {
	case c.IsReturnedRefund:
		return holdfast.OrderUnknown
	case p.AmountMinor == 0, due == 0 && !c.EvenIfPaid:
		return holdfast.InvoiceNotOpen
	case e.isWrongAmount(c, &p, due), isPart && p.Method != holdfast.ByBankTransfer: // a part has no method of its own
		return holdfast.AmountMismatch
	case s.pausedAfterRestore: // the seats may have been sold in the lost time
		return holdfast.PaymentsPaused
	case isPart && len(x.Transfer.Parts)+1 >= s.limits.PaymentsPerOrderMax:
		return holdfast.LedgerFull
	}

	p.Cashier = s.cashierNumber(e, m.author)
	if slot := m.findHold(x.Hold); slot != 0 && s.holds.At(slot).State != holdfast.HoldHeld {
		m.cancelAttempt(e, slot) // which ends a hold whose time is over
		x = e.findExpected(x.Hold)
	}
	slot := m.findHold(x.Hold)
	payers := x.Transfer.payersWith(c.Payer)
	mayNotBuy := func(payer holdfast.Trait) bool {
		traits := withCard(x.Transfer.Traits, payer)
		return m.checkTraitsOfHold(e, s.holds.At(slot), &traits) != holdfast.OK
	}
	switch {
	case slot != 0 && isPart:
		m.addPart(e, x, &p, c.Payer)
		return holdfast.OK
	case slot != 0 && slices.ContainsFunc(payers, mayNotBuy):
		m.cancelWithoutEmail(e, x.Hold)
		slot = 0
	case slot == 0 && p.AmountMinor >= due:
		slot = m.holdAgain(e, x, c.Payer)
	}
	switch {
	case slot != 0:
		m.sellByTransfer(e, slot, x, p)
		for _, payer := range payers {
			m.addCard(s.holds.At(slot).Order, payer)
		}
	case m.isSold(x.Hold): // its parts have got their order just now
		m.payNewOrder(s.holds.At(m.findHold(x.Hold)).Order, []orderPayment{p}, nil)
	default:
		m.payNewOrder(m.makeEmptyOrder(e, x), []orderPayment{p}, &changeCancelled)
	}
	return holdfast.OK
}

// addPart keeps money that is too little, and asks the buyer for the rest.
func (m *Machine) addPart(e *event, x *expectedPayment, p *orderPayment, payer holdfast.Trait) {
	part := transferPart{AmountMinor: p.AmountMinor, AtMs: m.state.wallMs, BookedMs: p.BookedMs, BankEntry: p.BankEntry,
		Reference: p.Reference.String(), Cashier: p.Cashier, Payer: payer}
	x = m.state.updateExpected(e, x.Hold, func(x *expectedPayment) { x.Transfer.Parts = append(x.Transfer.Parts, part) })
	m.state.indexReclassification(&m.state.orderIndex, e, 0, part.arrival())
	m.emailAboutExpected(e, x, holdfast.NotificationPaymentLink)
}

// reversePart is correctPayment for a transfer that has no order.
func (m *Machine) reversePart(e *event, x *expectedPayment, c *command.CorrectPayment) holdfast.Outcome {
	index := int(c.Payment) - 1
	if c.Method != 0 || index < 0 || index >= len(x.Transfer.Parts) || x.Transfer.Parts[index].LeftMs != 0 {
		return holdfast.PaymentFixed
	}

	x = m.state.updateExpected(e, x.Hold, func(x *expectedPayment) {
		x.Transfer.Parts[index].IsReversed = true
		m.takePart(e, &x.Transfer.Parts[index])
	})
	m.emailAboutExpected(e, x, holdfast.NotificationPaymentLink)
	return holdfast.OK
}

func (m *Machine) takePart(e *event, p *transferPart) {
	p.LeftMs = max(m.state.wallMs, 1)
	p.Payer = holdfast.Trait{}
	m.state.indexReclassification(&m.state.orderIndex, e, 0, p.departure())
}

// takeParts returns the money of a transfer as payments for its order.
func (m *Machine) takeParts(e *event, hold holdfast.HoldID) (payments []orderPayment) {
	m.state.updateExpected(e, hold, func(x *expectedPayment) {
		for i := range x.Transfer.Parts {
			if p := &x.Transfer.Parts[i]; p.LeftMs == 0 {
				payments = append(payments, orderPayment{AmountMinor: p.AmountMinor, BookedMs: p.BookedMs, BankEntry: p.BankEntry,
					Cashier: p.Cashier, Method: holdfast.ByBankTransfer, Reference: newReference(p.Reference), HasPayer: !p.Payer.IsZero()})
				m.takePart(e, p)
			}
		}
	})
	return payments
}

// refundParts makes the refund due for the money of a transfer whose hold has just ended. It does nothing for any other hold.
func (m *Machine) refundParts(e *event, hold holdfast.HoldID) {
	if x := e.findExpected(hold); x != nil && !x.isLink() && x.Transfer.receivedMinor() > 0 {
		parts := m.takeParts(e, hold)
		m.payNewOrder(m.makeEmptyOrder(e, x), parts, &changeCancelled)
	}
}

// holdAgain makes the hold of an expired transfer anew, if late money may buy its seats. Otherwise it returns 0.
func (m *Machine) holdAgain(e *event, x *expectedPayment, payer holdfast.Trait) holdSlot {
	t := x.Transfer
	if len(x.Recipient) == 0 || !m.allowsLateSale(e, x.Hold) { // after an erasure the tickets could not reach the buyer
		return 0
	}
	return m.holdForLateSale(e, x.Hold, gateRequest{buyer: t.Buyer, traits: withCard(t.Traits, payer)}, t.Units, t.Types, t.Prices, &x.Quote)
}

// sellByTransfer turns a hold into an order. Its parts and the last payment are at least its price.
func (m *Machine) sellByTransfer(e *event, slot holdSlot, x *expectedPayment, last orderPayment) {
	payments := append(m.takeParts(e, x.Hold), last)
	m.setPerson(x.Hold, x.Recipient)
	o := orderRecord{Kind: holdfast.SoldByTransfer, State: holdfast.OrderPaid,
		Purchase: m.beginPurchase(e, x.Transfer.EmailHash, x.Transfer.Traits)}
	details := orderDetails{Quote: x.Quote}
	m.state.expectPayment(&details)
	m.payNewOrder(m.makeOrder(e, slot, o, details, ""), payments, &changeSold)
}

// payNewOrder gives an order its first payments, announces it unless kind is nil, and makes the refund of each surplus due.
func (m *Machine) payNewOrder(order orderSlot, payments []orderPayment, kind *changeKind) {
	s := &m.state
	o := s.orders.At(order)
	due := s.invoiceDue(o, new(s.detailsOf(o)))
	earlier := len(s.manualPaymentsOf(o))
	for i := range payments {
		p := &payments[i]
		p.SurplusMinor = max(p.AmountMinor-due, 0)
		due -= p.AmountMinor - p.SurplusMinor
		m.storeManualPayment(order, *p)
		m.addHistory(order, historyRecord{Kind: holdfast.HistoryPaymentRecorded, AmountMinor: p.AmountMinor})
	}
	if kind != nil {
		m.record(order, kind.of(noTickets, 0))
	}
	for i := range payments {
		m.refundSurplus(order, uint16(earlier+i+1), &payments[i])
	}
}

// makeEmptyOrder makes the order of an ended transfer whose money buys nothing. It names the seats, but has never had them, and
// has no price and no receipt.
func (m *Machine) makeEmptyOrder(e *event, x *expectedPayment) orderSlot {
	s := &m.state
	t := x.Transfer
	buyer := m.findBuyer(e, x.Hold.StaffBuyer()) // an order of the real buyer would end their turn, or their wait for other seats
	if buyer == 0 {
		buyer = m.addBuyer(e, x.Hold.StaffBuyer())
	}
	slot := s.holds.Add(holdRecord{ID: x.Hold, Buyer: buyer, Event: e.index, FirstUnit: NoSeat, State: holdfast.HoldSold})
	m.holdByID.Add(container.HashID(m.hashSeed, x.Hold), slot)
	m.dropBankTransferEmails(x.Hold)
	m.deletePerson(x.Hold)
	if len(x.Recipient) > 0 {
		m.setPerson(x.Hold, x.Recipient)
	}
	var tickets ticketList
	for _, unit := range t.Units {
		s.appendTicket(&tickets, ticketRecord{Seat: unit, Tier: e.units.Tier(unit), AddOn: e.units.IsAddOn(unit)})
	}
	order := m.addOrder(e, orderRecord{Kind: holdfast.SoldByTransfer, State: holdfast.OrderCancelled, SoldAtMs: s.wallMs, Hold: slot,
		Tickets: tickets.first, Code: m.newOrderCode(e, x.Hold), Details: s.orderDetails.Add(orderDetails{}),
		Purchase: m.beginPurchase(e, t.EmailHash, t.Traits)})
	s.holds.Edit(slot).Order = order
	if e.season != nil {
		m.addSeasonTickets(e, order)
	}
	s.updateExpected(e, x.Hold, (*expectedPayment).forgetBuyer)

	value := s.valueOf(s.orders.At(order))
	m.book(order, s.newEntry(order, holdfast.LedgerInvoiceCancelled, 0, &value, &orderValue{}))
	m.editDetails(order).Returned = value.open
	return order
}

// checkBankTransfer checks that only an open transfer has money of its own, and less than its price.
func (c *checker) checkBankTransfer(x *expectedPayment) {
	received := x.Transfer.receivedMinor()
	c.require(received == 0 || x.isOpenTransfer() && received < x.Quote.TotalMinor, RuleMoney,
		"the transfer of %s is %s, and has %d of %d without an order", x.Hold, x.State, received, x.Quote.TotalMinor)
	c.require(x.Transfer.isConfirmed() || !x.hasEnded(), RuleHold, "the transfer of %s has ended unconfirmed", x.Hold)
}
