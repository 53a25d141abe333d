package fsm

import (
	"bytes"
	"testing"
	"unsafe"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
)

func newExchangesWithFees(t *testing.T) *shard {
	return newHandovers(t, func(spec *eventspec.Spec) {
		spec.Exchanges.Enabled = true
		spec.HoldRules.SkipCoolDown = true
		spec.PaymentRules.FeePerOrderMinor = 200
		spec.PaymentRules.FeePerUnitMinor = 100
	})
}

func (s *shard) holdToExchange(order holdfast.OrderID, ticket holdfast.TicketNumber, seat holdfast.SeatIndex) holdfast.HoldID {
	s.Helper()
	return s.must(holdfast.OK, exchangeFor(order, ticket, seat)).Hold
}

func exchangeFor(order holdfast.OrderID, ticket holdfast.TicketNumber, seat holdfast.SeatIndex) command.Command {
	return &command.HoldChange{Change: command.OrderChange{Order: order, Tickets: []holdfast.TicketNumber{ticket}},
		Selections: []command.SeatSelection{{Kind: command.SelectSeats, Seats: []holdfast.SeatIndex{seat}, Count: 1}}}
}

// exchangeAtNoCost fails the test if the exchange has a difference.
func (s *shard) exchangeAtNoCost(order holdfast.OrderID, ticket holdfast.TicketNumber, seat holdfast.SeatIndex) holdfast.OrderID {
	s.Helper()
	hold := s.holdToExchange(order, ticket, seat)
	s.must(holdfast.OK, &command.Sell{Hold: hold, SaleKind: holdfast.SoldWithoutCharge, Amount: eur(0)})
	equal(s, "refunds of the exchange", len(s.orderOf(hold.Order()).Refunds), 0)
	return hold.Order()
}

func TestAPurchasePaysTheOrderFeeOnce(t *testing.T) {
	s := newExchangesWithFees(t)
	first := s.paidOrder("pi_1", 10, 11)
	second := s.exchangeAtNoCost(first, 1, 12)
	third := s.exchangeAtNoCost(second, 1, 10)
	equal(t, "the fee after the last ticket of an order without it", s.orderOf(third).OrderFee.Total(), 0)
	fourth := s.exchangeAtNoCost(first, 2, 12)
	fifth := s.exchangeAtNoCost(fourth, 1, 11)
	equal(t, "the fee after the last ticket of the order with it", s.orderOf(fifth).OrderFee, s.orderOf(first).OrderFee)
}

func TestAPurchaseHasOnePendingChange(t *testing.T) {
	s := newExchangesWithFees(t)
	first := s.paidOrder("pi_1", 10, 11)
	second := s.exchangeAtNoCost(first, 1, 12)
	earlier := s.holdToExchange(first, 2, 10)
	s.holdToExchange(second, 1, 13)
	reason, _ := s.m.HoldEndReason(earlier)
	equal(t, "the earlier hold", reason, holdfast.HoldReleased)
	equal(t, "holds of the purchase", s.m.state.purchaseOf(s.m.state.orders.At(1)).ChangeHolds, 3)
}

func TestAPurchaseHasALimitedNumberOfOrders(t *testing.T) {
	s := newExchangesWithFees(t)
	order := s.paidOrder("pi_1", 10)
	first := order
	s.applied = nil // a snapshot after each entry would take long
	for i := range holdfast.SeatIndex(holdfast.LinksPerOrderMax) {
		change := exchangeFor(order, 1, 11-i%2).(*command.HoldChange) // by staff, because a buyer has fewer changes
		hold := s.must(holdfast.OK, &command.StaffHold{Change: change.Change, Selections: change.Selections}).Hold
		s.must(holdfast.OK, &command.ChangeOrder{Order: order, Hold: hold})
		order = hold.Order()
	}
	s.m = restored(t, snapshot(t, s.m))
	s.must(holdfast.ChangeNotAllowed, exchangeFor(order, 1, 12))

	p, _ := s.m.PurchaseView(s.m.state.events[0].id, order)
	equal(t, "orders", len(p.Orders), holdfast.LinksPerOrderMax+1)
	equal(t, "links to the first order, the origin and the successor", len(p.Orders[100].Links), 3)
	equal(t, "the purchase of an order", p.Orders[100].PurchaseID(), first)
}

func TestAPlainPurchaseNeedsNoRecord(t *testing.T) {
	s := newSale(t)
	hold := s.hold(1, 1)
	s.must(holdfast.OK, &command.Sell{Hold: hold.Hold, SaleKind: holdfast.SoldComplimentary, Amount: eur(0)})
	equal(t, "stored purchases", s.m.state.purchases.Len(), 0)
	before := snapshot(t, s.m)
	s.m.state.storePurchase(1)
	equal(t, "a stored default leaves the snapshot alone", bytes.Equal(snapshot(t, s.m), before), true)
	t.Logf("bytes of a purchase: %d; of an order's details: %d", unsafe.Sizeof(purchaseRecord{}), unsafe.Sizeof(orderDetails{}))
}

func anyRecord[T any](*T) bool { return true }

// Restore must refuse a wrong reference, and Check must report a wrong amount.
func TestADamagedPurchaseIsNoticed(t *testing.T) {
	s := newExchangesWithFees(t)
	first := s.paidOrder("pi_1", 10, 11)
	second := s.exchangeAtNoCost(first, 1, 12)
	s.paidOrder("pi_2", 0)
	s.must(holdfast.OK, &command.Refund{Order: second, Reason: holdfast.RefundOrganizer, NoTickets: true, Amount: eur(100)})
	s.holdToExchange(first, 2, 10)
	intact := snapshot(t, s.m)
	const foreign, missing = 3, 99 // slots of orders

	type damage func(s *state, p *purchaseRecord)
	damaged := func(change damage) (*Machine, error) {
		m := restored(t, intact)
		change(&m.state, m.state.purchases.Edit(m.state.orders.At(1).Purchase))
		return Restore(Config{Shard: 3}, bytes.NewReader(snapshot(t, m)))
	}
	for name, change := range map[string]damage{
		"a foreign fee":       func(s *state, p *purchaseRecord) { p.FeeOrder = foreign },
		"a missing order":     func(s *state, p *purchaseRecord) { s.changes.Edit(p.Changes, anyRecord).Order = missing },
		"an order twice":      func(s *state, p *purchaseRecord) { s.changes.Edit(p.Changes, anyRecord).Order = p.First },
		"its own origin":      func(s *state, p *purchaseRecord) { s.changes.Edit(p.Changes, anyRecord).Origin = 2 },
		"a missing ticket":    func(s *state, p *purchaseRecord) { s.changes.Edit(p.Changes, anyRecord).Tickets = ticketSet{4} },
		"a missing hold":      func(s *state, p *purchaseRecord) { s.pending.Edit(p.Pending).Hold = missing },
		"a sold hold":         func(s *state, p *purchaseRecord) { s.pending.Edit(p.Pending).Hold = s.orders.At(1).Hold },
		"a foreign change":    func(s *state, p *purchaseRecord) { s.pending.Edit(p.Pending).Origin = foreign },
		"a card without hash": func(s *state, p *purchaseRecord) { s.cards.Append(&p.OtherCards, holdfast.Trait{}) },
		"a foreign credit":    func(s *state, p *purchaseRecord) { s.credits.Edit(p.Credits, anyRecord).Order = foreign },
		"a missing payer":     func(s *state, p *purchaseRecord) { s.refunds.Edit(p.Refunds, anyRecord).Payer = 0 },
		"a missing effect":    func(s *state, p *purchaseRecord) { s.refunds.Edit(p.Refunds, anyRecord).Effect = missing },
		"a correction of no payment": func(s *state, p *purchaseRecord) {
			s.orderPayments.Append(&s.storeDetails(p.First).Payments, orderPayment{Corrects: 9, Method: holdfast.InCash})
		},
	} {
		if _, err := damaged(change); err == nil {
			t.Errorf("Restore accepts a purchase with %s", name)
		}
	}
	for name, change := range map[string]damage{
		"the fee in another order": func(s *state, p *purchaseRecord) { p.FeeOrder = 2 },
		"another exchanged ticket": func(s *state, p *purchaseRecord) { s.changes.Edit(p.Changes, anyRecord).Tickets = ticketSet{2} },
		"too much credit":          func(s *state, p *purchaseRecord) { s.credits.Edit(p.Credits, anyRecord).CreditMinor++ },
		"a lost fund":              func(s *state, p *purchaseRecord) { s.credits.Edit(p.Credits, anyRecord).HeldMinor-- },
	} {
		if m, err := damaged(change); err != nil || len(m.Check()) == 0 {
			t.Errorf("Check does not report a purchase with %s (Restore: %v)", name, err)
		}
	}
}

func TestTheOrderFeeIsRefundedWithTheLastTicketOfThePurchase(t *testing.T) {
	s := newExchangesWithFees(t)
	first := s.paidOrder("pi_1", 10, 11)
	second := s.exchangeAtNoCost(first, 1, 12)
	s.must(holdfast.OK, &command.Refund{Order: first, Reason: holdfast.RefundOrganizer})
	p, _ := s.m.PurchaseView(theEvent, first)
	equal(t, "the fee while a ticket is left", p.Breakdown.OrderFeeMinor, s.orderOf(first).OrderFee.Total())
	s.must(holdfast.OK, &command.Refund{Order: second, Reason: holdfast.RefundOrganizer})
	p, _ = s.m.PurchaseView(theEvent, first)
	equal(t, "the refunds after the last ticket", p.Balance.OwedMinor(), p.Balance.PaidMinor)
}

func TestARefundOfSeveralOrdersIsAllOrNothing(t *testing.T) {
	s := newExchangesWithFees(t)
	first := s.paidOrder("pi_1", 10, 11)
	second := s.exchangeAtNoCost(first, 1, 12)
	foreign := s.paidOrder("pi_2", 13)
	paid := s.orderOf(first).Amount.AmountMinor
	with := func(linked holdfast.OrderID, number holdfast.TicketNumber, minor int64) *command.Refund {
		return &command.Refund{Order: first, Reason: holdfast.RefundOrganizer, Seats: []holdfast.SeatIndex{11},
			LinkedTickets: []holdfast.TicketID{{Order: linked, Number: number}}, Amount: eur(minor)}
	}
	s.must(holdfast.SeatNotInOrder, with(foreign, 1, paid))
	s.must(holdfast.SeatNotInOrder, with(second, 0, paid))
	s.must(holdfast.RefundTooLarge, with(second, 1, paid+1))
	s.must(holdfast.OK, with(second, 1, paid-50))
	p, _ := s.m.PurchaseView(theEvent, first)
	equal(t, "refunded", p.Balance.OwedMinor(), paid-50)
	equal(t, "kept", p.Balance.KeptMinor, 50)
	for _, o := range p.Orders {
		equal(t, "the entry that a refund names", int(o.Refunds[0].Entry), len(o.Entries)-1)
	}
}
