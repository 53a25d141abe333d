package fsm

import (
	"fmt"
	"testing"
	"time"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/fsm/view"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/query"
)

// newVoucherShop returns a shop with five vouchers of 50.00.
func newVoucherShop(t testing.TB, validMonths uint8) *shard {
	return newCheckout(t, func(spec *eventspec.Spec) {
		spec.Vouchers = eventspec.Vouchers{Enabled: true, ValidMonths: validMonths}
		spec.Tiers = []eventspec.Tier{{Name: "Fifty", PriceMinor: 5000}}
		spec.Sections = []eventspec.Section{{Name: "Fifty", Tier: eventspec.TierOf(0), Capacity: 5}}
		spec.Allocations = nil
	})
}

func someVouchers(count uint8) []command.SeatSelection {
	return []command.SeatSelection{{Kind: command.SelectGeneral, Count: count}}
}

// capturingVouchers buys vouchers with the card 9 and the payment pi.
func (s *shard) capturingVouchers(count uint8) holdfast.OrderID {
	s.Helper()
	r := s.must(holdfast.OK, &command.Hold{Buyer: buyerNo(1), Selections: someVouchers(count)})
	pay := begin(r, 1)
	pay.EmailHash = holdfast.EmailHash{1}
	s.must(holdfast.OK, pay)
	sale := paidBy(r, 1, "pi")
	sale.Traits[holdfast.Card] = holdfast.Trait{9}
	return s.must(holdfast.OK, sale).Hold.Order()
}

func (s *shard) paidVouchers(count uint8) holdfast.OrderID {
	s.Helper()
	order := s.capturingVouchers(count)
	s.finishEffects()
	return order
}

func (s *shard) voucherFromStaff(sale command.Sell) holdfast.OrderID {
	s.Helper()
	sale.Hold = s.must(holdfast.OK, &command.StaffHold{Selections: someVouchers(1)}).Hold
	return s.must(holdfast.OK, &sale).Hold.Order()
}

func (s *shard) reserve(want holdfast.Outcome, order holdfast.OrderID, use byte, minor int64) {
	s.Helper()
	s.must(want, &command.ChargeVoucher{Order: order, Ticket: 1, Use: holdfast.VoucherUseID{use}, AmountMinor: minor})
}

func (s *shard) settle(order holdfast.OrderID, use byte, minor int64) {
	s.Helper()
	s.must(holdfast.OK, &command.ChargeVoucher{Order: order, Ticket: 1, Use: holdfast.VoucherUseID{use}, AmountMinor: minor, Settle: true})
}

func (s *shard) firstVoucher(order holdfast.OrderID) holdfast.Voucher {
	s.Helper()
	v, err := answerVoucher(s.m, &query.Call{Event: theEvent}, query.VoucherRequest{Voucher: holdfast.TicketID{Order: order, Number: 1}})
	equal(s, "error", err, nil)
	return v
}

func (s *shard) mustHaveMovements(order holdfast.OrderID, want string) {
	s.Helper()
	got := ""
	for _, x := range s.firstVoucher(order).Movements {
		got += fmt.Sprintf("%s %d; ", x.Kind, x.AmountMinor)
	}
	equal(s, "movements", got, want)
	s.compareWithRestored()
}

func (s *shard) voucherTotals(endsMs ...int64) []view.VoucherTotals {
	s.Helper()
	state := s.m.StateView()
	defer state.Release()
	periods, err := answerVoucherTotals(state, &query.Call{Event: theEvent, Pause: func() {}}, query.VoucherTotalsRequest{EndsMs: endsMs})
	equal(s, "error", err, nil)
	return periods.Totals
}

func creditOf(refund uint16, minor int64) *command.IssueCredit {
	return &command.IssueCredit{Refunded: holdfast.OrderID{3}, Refund: refund, Amount: eur(minor), Person: []byte("encrypted"),
		EmailHash: holdfast.EmailHash{1}, Card: holdfast.Trait{9}}
}

func TestCreditIsIssuedOnceAndCanBePaidOut(t *testing.T) {
	s := newVoucherShop(t, 0)
	s.must(holdfast.OK, &command.SetSale{State: holdfast.SalePaused})
	s.must(holdfast.OK, creditOf(1, 1230))
	s.must(holdfast.OK, creditOf(1, 1230))
	s.must(holdfast.AmountMismatch, creditOf(1, 1231))
	equal(t, "emails", s.sentEmails(), "map[paid:1]")
	order := holdfast.CreditOrderID(theEvent, holdfast.OrderID{3}, 1)
	v := s.firstVoucher(order)
	equal(t, "credit", fmt.Sprint(v.IsUsable, v.BalanceMinor, v.Card == holdfast.Trait{9}), "true 1230 true")
	equal(t, "tender", s.receipts()[0].Shares[0].Tender, holdfast.TenderVoucher)

	s.reserve(holdfast.OK, order, 1, 230)
	s.settle(order, 1, 230)
	s.mustRefund(1000, &command.Refund{Order: order, Method: holdfast.InCash})
	s.mustHaveMovements(order, "credited 1230; spent -230; paid_out -1000; ")
	state := s.m.StateView()
	defer state.Release()
	equal(t, "cash", state.CashReport(theEvent, 0, s.m.state.wallMs+1)[0].NetMinor(), -1000)
}

func TestCreditTakesNoPriceTypeFromAnEarlierCommand(t *testing.T) {
	s := newVoucherShop(t, 0)
	s.paidVouchers(1)
	s.m.plan.types[0] = 1 // as after the hold of a child's ticket for another event of the shard
	s.compareWithRestored()
	s.must(holdfast.OK, creditOf(1, 1230))
}

func TestCreditNeedsAVoucherShopWithRoom(t *testing.T) {
	newCheckout(t).must(holdfast.VoucherNotAccepted, creditOf(1, 100))
	s := newVoucherShop(t, 0)
	for refund := range uint16(5) {
		s.must(holdfast.OK, creditOf(refund, 100))
	}
	s.must(holdfast.SoldOut, creditOf(5, 100))
	s.must(holdfast.OK, creditOf(4, 100))
}

func TestARefundOfVouchersReturnsOnlyTheirBalance(t *testing.T) {
	s := newVoucherShop(t, 0)
	order := s.paidVouchers(2)
	s.reserve(holdfast.OK, order, 1, 3000)
	s.must(holdfast.VoucherReserved, &command.Refund{Order: order})
	s.settle(order, 1, 3000)
	s.must(holdfast.VoucherRefundIsWhole, &command.Refund{Order: order, Amount: eur(10000)})
	s.mustRefund(7000, &command.Refund{Order: order})
	s.must(holdfast.VoucherRefundIsWhole, &command.Refund{Order: order, NoTickets: true, Amount: eur(3000)})
	s.reserve(holdfast.VoucherUnusable, order, 2, 1)
	refunds, _ := s.finishEffects()
	equal(t, "to the card", refunds["pi"], 7000)
	s.mustHaveMovements(order, "sold 5000; spent -3000; paid_out -2000; ")
}

func TestADiscountOnAVoucherIsNeverPaidOut(t *testing.T) {
	s := newVoucherShop(t, 0)
	order := s.voucherFromStaff(command.Sell{SaleKind: holdfast.SoldForCash, Amount: eur(4000), DiscountMinor: 1000})
	s.settle(order, 1, 3000)
	s.mustRefund(1000, &command.Refund{Order: order, Method: holdfast.InCash})
	s.mustHaveMovements(order, "sold 4000; given 1000; spent -3000; paid_out -1000; cancelled -1000; ")

	gift := s.voucherFromStaff(command.Sell{SaleKind: holdfast.SoldComplimentary, Amount: eur(0)})
	s.reserve(holdfast.OK, gift, 2, 5000)
	s.settle(gift, 2, 100)
	s.must(holdfast.OK, &command.Refund{Order: gift})
	s.mustHaveMovements(gift, "given 5000; spent -100; cancelled -4900; ")
}

func TestAVoucherWaitsForItsMoney(t *testing.T) {
	s := newVoucherShop(t, 0)
	s.respecify(holdfast.OK, func(spec *eventspec.Spec) { spec.PaymentRules.AllowInvoices = true })
	invoiced := s.voucherFromStaff(command.Sell{SaleKind: holdfast.SoldByInvoice, Amount: eur(5000), InvoiceOpen: true})
	equal(t, "status", s.orderOf(invoiced).Tickets[0].Status, holdfast.TicketUnpaid)
	s.must(holdfast.OK, &command.RecordPayment{Order: invoiced})
	s.reserve(holdfast.OK, invoiced, 1, 1)

	order := s.paidVouchers(1)
	s.must(holdfast.OK, &command.ReportRefunds{Payment: "pi", Refunded: eur(2000)})
	s.reserve(holdfast.VoucherUnusable, order, 2, 1)
	s.must(holdfast.OK, &command.Refund{Order: order})
	refunds, _ := s.finishEffects()
	equal(t, "the rest", refunds["pi"], 3000)
	s.mustHaveMovements(order, "sold 5000; paid_out -5000; ")
}

func TestAChargebackDuringACheckoutIsTheOrganizersLoss(t *testing.T) {
	s := newVoucherShop(t, 0)
	order := s.paidVouchers(1)
	s.reserve(holdfast.OK, order, 1, 3000)
	s.must(holdfast.OK, &command.Dispute{Payment: "pi", State: holdfast.DisputeLost, Amount: eur(5000)})
	s.at(s.m.state.wallMs + 1000)
	s.settle(order, 1, 3000)
	s.mustHaveMovements(order, "sold 5000; cancelled -5000; spent -3000; cancelled 3000; ")
	equal(t, "totals", s.voucherTotals(s.m.state.wallMs + 1)[0],
		view.VoucherTotals{IssuedMinor: 3000, SpentMinor: 3000, SoldMinor: 5000, CancelledMinor: 2000})
}

func TestExpiryIsFixedAtIssueAndAnnounced(t *testing.T) {
	at := func(text string) int64 {
		parsed, err := time.Parse(time.DateTime, text)
		equal(t, "error", err, nil)
		return parsed.UnixMilli()
	}
	s := newVoucherShop(t, 12)
	s.skipTo(at("2031-03-12 08:00:00"))
	order := s.paidVouchers(1)
	s.must(holdfast.OK, creditOf(1, 100))
	s.settle(holdfast.CreditOrderID(theEvent, holdfast.OrderID{3}, 1), 1, 100)
	s.settle(order, 2, 1000)
	s.respecify(holdfast.OK, func(spec *eventspec.Spec) { spec.Vouchers.ValidMonths = 0 })
	s.finishEffects()
	equal(t, "last day", s.orderOf(order).Tickets[0].Voucher.ValidUntil.UTC().Format(time.DateOnly), "2032-03-12")

	s.skipTo(at("2032-02-11 00:00:00"))
	equal(t, "early emails", s.sentEmails(), "map[]")
	s.skipTo(at("2032-02-13 00:00:00"))
	equal(t, "reminders, but none of what is used up", s.sentEmails(), "map[voucher_expiring:1]")
	s.skipTo(at("2032-03-13 11:59:59"))
	s.reserve(holdfast.OK, order, 3, 500)
	s.skipTo(at("2032-03-13 12:00:00"))
	s.reserve(holdfast.VoucherUnusable, order, 4, 1)
	s.settle(order, 3, 500)
	equal(t, "later emails", s.sentEmails(), "map[]")
	s.mustHaveMovements(order, "sold 5000; spent -1000; spent -500; expired -3500; ")
	totals := s.voucherTotals(at("2032-03-01 00:00:00"), at("2032-04-01 00:00:00"))
	equal(t, "March", totals[1], view.VoucherTotals{OpeningMinor: 4000, SpentMinor: 500, ExpiredMinor: 3500})
	s.mustRefund(0, &command.Refund{Order: order})
}

func TestStaffReplaceACodeAndExemptACard(t *testing.T) {
	s := newVoucherShop(t, 0)
	order := s.paidVouchers(2)
	s.must(holdfast.VoucherUnusable, &command.ChangeVoucher{Order: order, Number: 3, ReplaceCode: true})
	s.must(holdfast.OK, &command.ChangeVoucher{Order: order, Number: 2, ReplaceCode: true})
	tickets := s.orderOf(order).Tickets
	equal(t, "versions", fmt.Sprint(tickets[0].Version, tickets[1].Version), "0 1")
	equal(t, "emails", s.sentEmails(), "map[voucher_replaced:1]")
	equal(t, "card", s.firstVoucher(order).Card, holdfast.Trait{9})
	s.must(holdfast.OK, &command.ChangeVoucher{Order: order, Number: 2, ExemptCard: true})
	equal(t, "exempt card", s.firstVoucher(order).Card, holdfast.Trait{})
	s.compareWithRestored()
}

func TestAVoucherShopStaysOneAndAdmitsNobody(t *testing.T) {
	s := newVoucherShop(t, 0)
	order := s.voucherFromStaff(command.Sell{SaleKind: holdfast.SoldForCash, Amount: eur(5000)})
	s.respecify(holdfast.EventConflict, func(spec *eventspec.Spec) { spec.Vouchers.Enabled = false })
	s.respecify(holdfast.EventConflict, func(spec *eventspec.Spec) { spec.PaymentRules.Mode = holdfast.ModeLive })
	s.must(holdfast.EventConflict, &command.CancelEvent{Confirm: true})
	s.must(holdfast.VoucherShopStaysOpen, &command.SetSale{State: holdfast.SaleClosed})
	s.must(holdfast.TicketNotValid, &command.Scan{Scan: holdfast.ScanID{1}, Ticket: s.codeOf(order, 1)})
	equal(t, "actions", s.orderOf(order).Tickets[0].Actions, holdfast.StaffMayRefund)
	state := s.m.StateView()
	defer state.Release()
	for listed := range state.DoorList(theEvent) {
		t.Errorf("the door's list has %+v", listed)
	}
}
