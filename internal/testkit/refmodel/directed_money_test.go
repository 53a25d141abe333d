package refmodel

import (
	"slices"
	"testing"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/query"
)

// This file tests refunds that are made at the provider, goodwill in exchanges, and new bank details.

// refundAtProvider reports that someone has refunded more of a payment there.
func (s *changeScene) refundAtProvider(ref string, minor int64) {
	s.t.Helper()
	p := s.model.paymentByRef(ref)
	s.do(holdfast.OK, p.event.id, &command.ReportRefunds{Payment: ref, RecordedMinor: p.refundedByProvider(),
		Refunded: s.money(p.refundedByProvider() + p.books().Owed + minor)})
}

func (s *changeScene) refundAmount(id holdfast.HoldID, minor int64) {
	s.t.Helper()
	s.do(holdfast.OK, s.eventOf(id), &command.Refund{Order: id.Order(), Reason: holdfast.RefundOrganizer, NoTickets: true,
		Amount: s.money(minor)})
}

// exchange gives the first ticket of an order for one of a section, on the second date. Staff settle the difference.
func (s *changeScene) exchange(from holdfast.HoldID, to holdfast.SectionIndex, c command.ChangeOrder) holdfast.HoldID {
	s.t.Helper()
	c.Order = from.Order()
	c.Hold = s.staffHold(holdfast.OK, 2, from, placesOf(to, 1), 1)
	if c.DifferenceMinor > 0 {
		c.Method = holdfast.InCash
	}
	s.do(holdfast.OK, 2, &c)
	return c.Hold
}

func (s *changeScene) validTickets(id holdfast.HoldID) int {
	return count(s.order(id).Tickets, func(t holdfast.Ticket) bool { return t.Status == holdfast.TicketValid })
}

func (s *changeScene) creditNotes(id holdfast.HoldID) int {
	return count(s.order(id).Entries, func(x holdfast.LedgerEntry) bool { return x.Receipt != "" && x.Kind != holdfast.LedgerSale })
}

func (s *changeScene) emails(reason holdfast.NotificationReason) int {
	return count(s.effects(), func(x holdfast.Effect) bool { return x.Kind == holdfast.EffectReceipt && x.Reason == reason })
}

func TestAFullRefundAtTheProviderEndsTheTickets(t *testing.T) {
	for _, steps := range [][]int64{{2000}, {500, 1500}} {
		s := newChangeScene(newDice(t, 0))
		order := s.buy(daySection, 2, holdfast.Traits{})
		for _, minor := range steps {
			s.refundAtProvider("pi_1", minor)
		}
		must(s.t, "valid tickets", s.validTickets(order), 0)
		must(s.t, "the balance", s.order(order).Balance, holdfast.Balance{PaidMinor: 2000, RefundedMinor: 2000})
		must(s.t, "seats on sale again", s.model.events[1].takenIn(0), 0)
		must(s.t, "emails", s.emails(holdfast.NotificationRefunded), len(steps))
		must(s.t, "credit notes", s.creditNotes(order), len(steps))
	}
}

func TestAFullRefundAtTheProviderEndsTheTicketsOfAnExchange(t *testing.T) {
	s := newChangeScene(newDice(t, 0))
	second := s.exchange(s.buy(daySection, 1, holdfast.Traits{}), daySection, command.ChangeOrder{})
	s.refundAtProvider("pi_1", 1000)
	must(s.t, "valid tickets", s.validTickets(second), 0)
	must(s.t, "credit notes", s.creditNotes(second), 1)
}

func TestARefundAtTheProviderIsBookedWhileAnotherIsPending(t *testing.T) {
	s := newChangeScene(newDice(t, 0))
	order := s.buy(daySection, 2, holdfast.Traits{})
	s.refund(order, 1)
	s.refundAtProvider("pi_1", 1000)
	must(s.t, "valid tickets", s.validTickets(order), 0)
	must(s.t, "the balance", s.order(order).Balance, holdfast.Balance{PaidMinor: 2000, RefundedMinor: 1000, RefundPendingMinor: 1000})
}

func TestAPartialRefundAtTheProviderPaysForTheNextRefund(t *testing.T) {
	for name, c := range map[string]struct {
		atProvider, sent, unassigned int64
		valid                        int
		decide                       func(*changeScene, holdfast.HoldID)
	}{
		"undecided":       {1000, 0, 1000, 2, func(*changeScene, holdfast.HoldID) {}},
		"a ticket":        {1000, 0, 0, 1, func(s *changeScene, id holdfast.HoldID) { s.refund(id, 1) }},
		"half a ticket":   {500, 500, 0, 1, func(s *changeScene, id holdfast.HoldID) { s.refund(id, 1) }},
		"more than one":   {1500, 0, 500, 1, func(s *changeScene, id holdfast.HoldID) { s.refund(id, 1) }},
		"goodwill":        {700, 0, 0, 2, func(s *changeScene, id holdfast.HoldID) { s.refundAmount(id, 700) }},
		"the whole price": {700, 1300, 0, 2, func(s *changeScene, id holdfast.HoldID) { s.refundAmount(id, 2000) }},
	} {
		t.Run(name, func(t *testing.T) {
			s := newChangeScene(newDice(t, 0))
			order := s.buy(daySection, 2, holdfast.Traits{})
			s.refundAtProvider("pi_1", c.atProvider)
			c.decide(s, order)
			must(s.t, "valid tickets", s.validTickets(order), c.valid)
			must(s.t, "the balance", s.order(order).Balance, holdfast.Balance{TotalMinor: 2000 - c.atProvider - c.sent, PaidMinor: 2000,
				RefundedMinor: c.atProvider, RefundPendingMinor: c.sent, UnassignedMinor: c.unassigned})
			events := ask(t, s.answering, 0, query.Attention, query.AttentionRequest{}).Answer
			isUnassigned := func(e query.EventAttention) bool { return e.UnassignedRefunds == 1 }
			must(s.t, "needs attention", slices.ContainsFunc(events, isUnassigned), c.unassigned > 0)
		})
	}
}

func TestGoodwillOutlastsExchanges(t *testing.T) {
	s := newChangeScene(newDice(t, 0))
	order := s.buy(daySection, 1, holdfast.Traits{})
	s.refundAmount(order, 400)
	order = s.exchange(order, passSection, command.ChangeOrder{DifferenceMinor: 1500})
	order = s.exchange(order, passSection, command.ChangeOrder{})
	order = s.exchange(order, daySection, command.ChangeOrder{DifferenceMinor: -1500})
	must(s.t, "what the ticket has cost", s.order(order).Balance.TotalMinor, 600)
}

func TestGoodwillForTheNextBuyerDoesNotLowerAResale(t *testing.T) {
	s := newResaleScene(t)
	seller := s.buy(passSection, 1, holdfast.Traits{})
	returned := []command.SeatSelection{{Kind: command.SelectSeats, Seats: s.order(seller).Seats, Count: 1}}
	s.do(holdfast.OK, 1, &command.ReturnTicket{Order: seller.Order(), Ticket: 1})
	next := s.buy(daySection, 1, holdfast.Traits{})
	s.refundAmount(next, 400)
	held := s.staffHold(holdfast.OK, 1, next, returned, 1)
	s.do(holdfast.OK, 1, &command.ChangeOrder{Order: next.Order(), Hold: held, Method: holdfast.InCash, DifferenceMinor: 1500})
	must(s.t, "the refund", s.order(seller).Ledger.Owed, 2500)
}

func TestAnExchangeAfterGoodwillIsFreeAtTheSamePriceWithAnyTax(t *testing.T) {
	for goodwill := int64(100); goodwill < 108; goodwill++ {
		s := newChangeScene(newDice(t, 0))
		for event := range holdfast.EventID(2) {
			s.edit(event+1, func(spec *eventspec.Spec) { spec.PaymentRules.TaxBps = 2500 })
		}
		order := s.do(holdfast.OK, 1, &command.Hold{Buyer: holdfast.BuyerID{1}, Selections: placesOf(daySection, 1)})
		s.begin(holdfast.OK, order, 1250, holdfast.Traits{})
		s.charge(holdfast.OK, order, 1250, holdfast.Traits{})
		s.refundAmount(order, goodwill)
		s.exchange(order, daySection, command.ChangeOrder{})
	}
}

func TestAnOrderThatKeepsMoneyForAFreeTicketKeepsTheFee(t *testing.T) {
	s := newChangeScene(newDice(t, 0))
	for event := range holdfast.EventID(2) {
		s.edit(event+1, func(spec *eventspec.Spec) { spec.PaymentRules.FeePerOrderMinor = 120 })
	}
	order := s.do(holdfast.OK, 1, &command.Hold{Buyer: holdfast.BuyerID{1}, Selections: placesOf(passSection, 1)})
	s.begin(holdfast.OK, order, 2620, holdfast.Traits{})
	s.charge(holdfast.OK, order, 2620, holdfast.Traits{})
	s.refundAmount(order, 1050)
	// The cheaper ticket should cost 0.70, but with the fee no discount gives that. So it is free, and the old order keeps 0.70.
	free := s.exchange(order, daySection, command.ChangeOrder{DifferenceMinor: -1500})
	must(s.t, "the free ticket", s.order(free).Amount.AmountMinor, 0)
	last := s.exchange(free, passSection, command.ChangeOrder{DifferenceMinor: 1500})
	must(s.t, "the last ticket, without a second fee", s.order(last).Amount.AmountMinor, 1500)
}

func TestARefundAfterAWaivedDowngradeReturnsAllThatWasPaid(t *testing.T) {
	for name, end := range map[string]func(*changeScene, holdfast.HoldID){
		"refunded": func(s *changeScene, id holdfast.HoldID) { s.refund(id, 1) },
		"exchanged again": func(s *changeScene, id holdfast.HoldID) {
			s.refund(s.exchange(id, daySection, command.ChangeOrder{}), 1)
		},
		"cancelled": func(s *changeScene, _ holdfast.HoldID) {
			s.do(holdfast.OK, 2, &command.CancelEvent{Confirm: true})
		},
	} {
		t.Run(name, func(t *testing.T) {
			s := newChangeScene(newDice(t, 0))
			first := s.buy(passSection, 1, holdfast.Traits{})
			end(s, s.exchange(first, daySection, command.ChangeOrder{Waive: true}))
			must(s.t, "owed", s.model.paymentByRef("pi_1").books().Owed, 2500)
		})
	}
}

func TestNewBankDetailsAreEmailedForOpenInvoices(t *testing.T) {
	s := newChangeScene(newDice(t, 0))
	s.buy(daySection, 1, holdfast.Traits{})
	var invoices []holdfast.HoldID
	for buyer := range byte(3) {
		id := s.do(holdfast.OK, 1, &command.Hold{Buyer: holdfast.BuyerID{2, buyer}, Selections: placesOf(daySection, 1)})
		s.do(holdfast.OK, 1, &command.Sell{Hold: id, SaleKind: holdfast.SoldByInvoice, InvoiceOpen: true, Amount: s.money(1000),
			EmailHash: holdfast.EmailHash{2, buyer}})
		invoices = append(invoices, id)
	}
	s.do(holdfast.OK, 1, &command.RecordPayment{Order: invoices[0].Order()})
	for _, title := range []string{"", "Gala"} {
		s.edit(1, func(spec *eventspec.Spec) {
			spec.Seller.PayTo = "Harbour Bank, account 1234"
			spec.Title = title
		})
		must(s.t, "emails", s.emails(holdfast.NotificationBankDetailsChanged), 2)
	}
}
