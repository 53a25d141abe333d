package fsm

import (
	"fmt"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/fsm/view"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/state/container"
)

// Tests of tickets, ledgers and order codes. All expected amounts are worked out by hand from docs/concepts/money.md.

// newTaxedSale returns a sale with a fee of 10.00 a seat and 5.00 an order, which the organizer keeps, and 20 % tax on
// top. Seats 0 to 9 then cost 72.00, seats 10 to 19 cost 48.00, and an order costs 6.00 more.
func newTaxedSale(t testing.TB, change ...func(*eventspec.Spec)) *shard {
	return newCheckout(t, append([]func(*eventspec.Spec){func(spec *eventspec.Spec) {
		r := &spec.PaymentRules
		r.FeePerUnitMinor = 1000
		r.FeePerOrderMinor = 500
		r.TaxBps = 2000
		r.KeepFees = true
		r.AllowInvoices = true
	}}, change...)...)
}

func (s *shard) orderOf(id holdfast.OrderID) holdfast.Order {
	o, _ := s.m.Order(id)
	return o
}

// mustRefund applies a refund, and checks that the buyer gets the amount, and that the preview had said so.
func (s *shard) mustRefund(want int64, c *command.Refund) {
	s.Helper()
	c.Event = theEvent
	c.Reason = max(c.Reason, holdfast.RefundBuyer)
	preview := s.m.PreviewRefund(c).Orders[0]
	before := s.orderOf(c.Order).Balance
	s.must(holdfast.OK, c)
	o := s.orderOf(c.Order)
	entry := o.Entries[len(o.Entries)-1]
	equal(s, "booked refund", entry.AmountMinor, want)
	equal(s, "refund in the balance", o.Balance.OwedMinor()+o.Balance.RefundedMinor-before.OwedMinor()-before.RefundedMinor, want)
	preview.Entry.At = entry.At
	preview.Entry.Receipt = entry.Receipt
	if !reflect.DeepEqual(preview.Entry, entry) {
		s.Errorf("the preview was %+v, the entry is %+v", preview.Entry, entry)
	}
}

func ofSeats(order holdfast.OrderID, seats ...holdfast.SeatIndex) *command.Refund {
	return &command.Refund{Order: order, Reason: holdfast.RefundBuyer, Seats: seats}
}

func goodwill(order holdfast.OrderID, minor int64) *command.Refund {
	return &command.Refund{Order: order, Reason: holdfast.RefundOrganizer, Amount: eur(minor), NoTickets: true}
}

// mustHaveLedger compares an order's ledger with one line for each entry. A part is shown as total/tax.
func (s *shard) mustHaveLedger(order holdfast.OrderID, want ...string) {
	s.Helper()
	var got []string
	for _, entry := range s.orderOf(order).Entries {
		line := fmt.Sprint(entry.Kind, " ", entry.AmountMinor)
		for _, part := range entry.Parts {
			name := part.Kind.String()
			if part.Kind == holdfast.PartTicket {
				name = fmt.Sprint("#", part.Ticket)
			}
			line += fmt.Sprintf(", %s %d/%d", name, part.Amounts.Total(), part.Amounts.Tax())
		}
		got = append(got, line)
	}
	if !slices.Equal(got, want) {
		s.Errorf("the ledger is\n%s\nwant\n%s", strings.Join(got, "\n"), strings.Join(want, "\n"))
	}
}

const saleOfTwo = "sale 12600, #1 7200/1200, #2 4800/800, order_fee 600/100"

func totalsOf(tickets []holdfast.Ticket) (totals []int64) {
	for _, ticket := range tickets {
		totals = append(totals, ticket.Amounts.Total())
	}
	return totals
}

func (s *shard) figures() view.Figures {
	e, _ := s.m.Event(theEvent)
	layout, err := eventspec.NewLayout(&e.Spec, e.GrowthSteps)
	if err != nil {
		s.Fatal(err)
	}
	view := s.m.StateView()
	defer view.Release()
	// In these figures a day lasts a second, so each log entry of a test has a day of its own.
	return view.Sales(theEvent, layout, func(ms int64) string { return fmt.Sprintf("%012d", ms/1000) }).Figures
}

func TestRefundOfOneTicketIsWhatItCost(t *testing.T) {
	s := newCheckout(t, func(spec *eventspec.Spec) {
		spec.PaymentRules.FeePerUnitMinor = 300
		spec.Tiers[0].PriceMinor = 6000
		spec.Tiers[1].PriceMinor = 1000
		spec.AddAddOn("parking", 3000, 9, 1)
	})
	s.compareWithRestored()
	r := s.must(holdfast.OK, &command.Hold{Buyer: buyerNo(1), Selections: append(seatsWanted(0, 10),
		command.SeatSelection{Kind: command.SelectAddOn, Section: 3, Count: 1})})
	quote, _ := s.m.Quote(theEvent, r.Hold, holdfast.PromoCode{})
	equalAll(t, "quoted prices", totalsOf(quote.Tickets), 6300, 1300, 3000)
	r.Amount = quote.Total
	s.must(holdfast.OK, begin(r, 1))
	order := s.must(holdfast.OK, paidBy(r, 1, "pi")).Hold.Order()
	s.finishEffects()

	child := ofSeats(order, 10)
	child.ReturnSeats = true
	s.mustRefund(1300, child)
	s.mustRefund(3000, ofSeats(order, r.Seats[2]))
	o := s.orderOf(order)
	equalAll(t, "prices", totalsOf(o.Tickets), 6300, 1300, 3000)
	equal(t, "the child's ticket", o.Tickets[1], holdfast.Ticket{
		Number:       2,
		Seat:         10,
		Tier:         1,
		Refunded:     true,
		SeatReturned: true,
		Ended:        true,
		Status:       holdfast.TicketRefunded,
		Amounts:      holdfast.Amounts{PriceMinor: 1000, FeesMinor: 300},
	})
	equal(t, "parking is an add-on", o.Tickets[2].AddOn, true)
	equal(t, "remaining", o.RemainingMinor, 6300)

	// The adult moves to the child's former seat. The old ticket for that seat is not affected.
	s.must(holdfast.SeatNotInOrder, ofSeats(order, 10))
	s.must(holdfast.SeatNotInOrder, &command.Refund{
		Order:       order,
		Reason:      child.Reason,
		Seats:       child.Seats,
		ReturnSeats: true,
	})
	s.must(holdfast.OK, reseatCommand(order, 0, 10))
	s.mustRefund(6300, &command.Refund{Order: order, Seats: child.Seats, ReturnSeats: true})
	equal(t, "the tier of the adult's ticket", s.figures().Tiers[0], view.Group{Name: "gold", Sold: 1, Refunded: 1})
	equal(t, "the child's ticket", s.orderOf(order).Tickets[1], o.Tickets[1])
}

func TestKeptFeesKeepTheirTaxAndCanBeRefundedLater(t *testing.T) {
	s := newTaxedSale(t)
	s.compareWithRestored()
	order := s.paidOrder("pi", 0, 10)
	s.mustRefund(3600, ofSeats(order, 10))
	f := s.figures()
	equal(t, "total", f.Total,
		view.Group{Sold: 2, Refunded: 1, RevenueMinor: 9000, FeesMinor: 2500, TaxMinor: 1500})
	equalAll(t, "other rows", f.Other,
		view.Group{Name: "kept_fees", RevenueMinor: 1200, FeesMinor: 1000, TaxMinor: 200},
		view.Group{Name: "order_fee", RevenueMinor: 600, FeesMinor: 500, TaxMinor: 100})
	equalAll(t, "days", f.Days,
		view.Group{Name: f.Days[0].Name, Sold: 2, RevenueMinor: 12600, FeesMinor: 2500, TaxMinor: 2100},
		view.Group{Name: f.Days[len(f.Days)-1].Name, Refunded: 1, RevenueMinor: -3600, TaxMinor: -600})
	equal(t, "kept", f.Balance.KeptMinor, 1200)

	s.mustRefund(1200, goodwill(order, 1200))
	s.mustRefund(6000, ofSeats(order))
	s.must(holdfast.RefundTooLarge, goodwill(order, 1801))
	s.mustRefund(1000, goodwill(order, 1000))
	s.mustRefund(800, goodwill(order, 800))
	s.mustHaveLedger(order, saleOfTwo,
		"refund 3600, #2 -4800/-800, kept_fees 1200/200",
		"refund 1200, kept_fees -1200/-200",
		"refund 6000, #1 -7200/-1200, order_fee -600/-100, kept_fees 1800/300",
		"refund 1000, kept_fees -1000/-167",
		"refund 800, kept_fees -800/-133")
}

// Each small refund rounds its tax, and the last one makes up for that.
func TestKeptFeesGiveBackExactlyTheirTax(t *testing.T) {
	for _, c := range []struct{ refunds, taxes []int64 }{
		{[]int64{2, 2, 2, 1194}, []int64{0, 0, 0, 200}},
		{[]int64{3, 3, 3, 1190, 1}, []int64{1, 1, 1, 197, 0}},
	} {
		s := newTaxedSale(t)
		order := s.paidOrder("pi", 0, 10)
		s.mustRefund(3600, ofSeats(order, 10))
		for i, minor := range c.refunds {
			s.mustRefund(minor, goodwill(order, minor))
			equal(t, fmt.Sprint("tax in refund ", i, " of ", c.refunds),
				s.orderOf(order).Entries[i+2].Amounts().Tax(), -c.taxes[i])
		}
	}
}

func TestFreeTicketsAndPriceTypesAreInTheLedger(t *testing.T) {
	s := newTaxedSale(t, func(spec *eventspec.Spec) {
		spec.PaymentRules.TaxIncluded = true
		spec.Prices.Types = []eventspec.PriceType{{Name: "adult"}, {Name: "baby", TierMinor: []int64{0, 0, 0}}}
	})
	r := s.hold(1, 0, 1, 2)
	s.must(holdfast.OK, &command.SetPriceTypes{
		Buyer: buyerNo(1),
		Hold:  r.Hold,
		Seats: []command.SeatPriceType{{Seat: 1, Type: 1}},
	})
	r.Amount = eur(12500)
	s.must(holdfast.OK, begin(r, 1))
	order := s.must(holdfast.OK, paidBy(r, 1, "pi")).Hold.Order()
	s.finishEffects()
	equal(t, "price type", s.orderOf(order).Tickets[1].Type, 1)
	s.mustRefund(0, ofSeats(order, 1))
	s.mustRefund(5000, ofSeats(order, 0))
	equalAll(t, "tickets of the refund effect", s.refundEffect().Tickets, 1)
	s.mustRefund(5000, ofSeats(order))
	s.must(holdfast.OK, ofSeats(order))
	s.mustHaveLedger(order, "sale 12500, #1 6000/1000, #2 0/0, #3 6000/1000, order_fee 500/83", "refund 0, #2 0/0",
		"refund 5000, #1 -6000/-1000, kept_fees 1000/167",
		"refund 5000, #3 -6000/-1000, order_fee -500/-83, kept_fees 1500/250")
	hold, _ := s.m.Hold(r.Hold)
	equal(t, "fee of a hold whose order is refunded", hold.OrderFee, holdfast.Amounts{})
}

func TestRefundedTicketsAreNotifiedOnceEvenWithoutMoney(t *testing.T) {
	s := newTaxedSale(t)
	s.compareWithRestored()
	mustEmail := func(what string, want int) {
		t.Helper()
		_, emails := s.finishEffects()
		equal(t, "refund emails after "+what, emails[holdfast.NotificationRefunded], want)
	}
	order := s.paidOrder("pi", 0, 10)
	s.mustRefund(12600, goodwill(order, 12600))
	mustEmail("all money went back", 1)
	s.mustRefund(0, ofSeats(order, 0))
	mustEmail("a ticket for which nothing is left", 1)
	s.mustRefund(0, ofSeats(order))
	mustEmail("the last ticket", 1)
	s.must(holdfast.OK, ofSeats(order))
	mustEmail("a refund that changes nothing", 0)

	r := s.hold(2, 1, 2)
	quote, _ := s.m.Quote(theEvent, r.Hold, holdfast.PromoCode{})
	s.must(holdfast.OK, &command.Sell{Hold: r.Hold, SaleKind: holdfast.SoldByInvoice, Amount: quote.Total,
		EmailHash: holdfast.EmailHash{2}})
	s.must(holdfast.OK, ofSeats(r.Hold.Order(), 1))
	mustEmail("an invoiced ticket", 1)
	manual := ofSeats(r.Hold.Order(), 2)
	manual.ManualReference = "cash"
	s.must(holdfast.OK, manual)
	mustEmail("a manual refund", 1)
}

func TestCreditCapsOnlyWhatTheOrderCannotPay(t *testing.T) {
	s := newTaxedSale(t)
	s.compareWithRestored()
	order := s.paidOrder("pi", 0, 10)
	s.mustRefund(1000, goodwill(order, 1000))
	s.finishEffects()
	s.must(holdfast.OK, &command.ReportRefunds{Payment: "pi", RecordedMinor: 1000, Refunded: eur(2400),
		Accepted: true})
	equal(t, "status after goodwill", s.orderOf(order).Tickets[0].Status, holdfast.TicketValid)
	s.mustRefund(7200, &command.Refund{Order: order, Reason: holdfast.RefundOrganizer, Seats: []holdfast.SeatIndex{0}})
	s.mustRefund(1200, ofSeats(order))
	s.mustHaveLedger(order, saleOfTwo,
		"refund 1000, credit -1000/-167",
		"provider_refund 1400, credit -1400/-233",
		"refund 7200, #1 -7200/-1200",
		"refund 1200, #2 -4800/-800, order_fee -600/-100, kept_fees 1800/300, credit 2400/400")

	// Less is left than the fees.
	order = s.paidOrder("pi_2", 1)
	s.mustRefund(7200, goodwill(order, 7200))
	s.mustRefund(0, ofSeats(order))
	s.mustHaveLedger(order, "sale 7800, #1 7200/1200, order_fee 600/100", "refund 7200, credit -7200/-1200",
		"refund 0, #1 -7200/-1200, order_fee -600/-100, kept_fees 600/100, credit 7200/1200")
}

func TestTicketsCanBeRefundedForAnyAmount(t *testing.T) {
	s := newTaxedSale(t, func(spec *eventspec.Spec) { spec.PaymentRules.TaxIncluded = true })
	order := s.paidOrder("pi", 0, 10, 11)
	half := ofSeats(order, 0)
	more := ofSeats(order, 10)
	half.Amount = eur(3000)
	more.Amount = eur(7600)
	more.ManualReference = "cash"
	s.mustRefund(3000, half)
	s.mustRefund(7600, more)
	s.mustHaveLedger(order, "sale 14500, #1 6000/1000, #2 4000/667, #3 4000/667, order_fee 500/83",
		"refund 3000, #1 -6000/-1000, kept_fees 1000/167, kept_price 2000/333",
		"refund 7600, #2 -4000/-667, kept_fees -1000/-167, kept_price -2000/-333, credit -600/-100")
	equal(t, "amounts of the second refund", s.orderOf(order).Entries[2].Amounts(),
		holdfast.Amounts{PriceMinor: -5000, DiscountMinor: -600, FeesMinor: -2000, TaxIncludedMinor: -1267})

	dinars := newCheckout(t, func(spec *eventspec.Spec) { spec.Currency = "kwd" })
	odd := goodwill(dinars.paidOrder("pi", 0), 15)
	odd.Amount.Currency = "kwd"
	dinars.must(holdfast.AmountMismatch, odd)
}

func TestDisputesAndFailuresAreInTheLedger(t *testing.T) {
	s := newTaxedSale(t)
	s.compareWithRestored()
	order := s.paidOrder("pi", 0, 10)
	s.mustRefund(3600, ofSeats(order, 10))
	refund := s.refundEffect().ID
	for range 2 { // the second report adds nothing
		s.must(holdfast.OK, &command.AckEffect{Effect: refund, Result: holdfast.EffectFailed, Amount: eur(0)})
	}
	equal(t, "days on which the revenue changed", len(s.figures().Days), 2)
	s.must(holdfast.OK, &command.RetryEffect{Effect: refund})
	s.finishEffects()
	s.must(holdfast.OK, &command.ReportRefunds{Payment: "pi", RecordedMinor: 3600, Refunded: eur(3000)})
	for _, state := range []holdfast.DisputeState{holdfast.DisputeOpened, holdfast.DisputeWon} {
		s.must(holdfast.OK, &command.Dispute{Payment: "pi", State: state, Amount: eur(8400)})
	}
	s.must(holdfast.OK, &command.Dispute{Payment: "pi", Dispute: 2, State: holdfast.DisputeLost, Amount: eur(8400)})
	s.mustHaveLedger(order, saleOfTwo, "refund 3600, #2 -4800/-800, kept_fees 1200/200", "refund_failed 3600",
		"refund_failed 600", "dispute_opened 8400", "dispute_won 8400",
		"chargeback 8400, kept_fees -600/-100, chargeback -7800/-1300")
}

func TestFailedCaptureIsReversedAndPaidAgain(t *testing.T) {
	s := newTaxedSale(t)
	s.compareWithRestored()
	order := s.capturingOrder("pi", 0, 10, 11)
	s.mustRefund(600, goodwill(order, 600))
	s.mustRefund(3600, ofSeats(order, 10))
	s.must(holdfast.OK, &command.FailPayment{Hold: order.Hold(), Attempt: 1, Payment: "pi"})
	equal(t, "total while unpaid", s.figures().Total, view.Group{Sold: 1, Refunded: 1, Unpaid: 2})
	equal(t, "status", s.orderOf(order).Tickets[0].Status, holdfast.TicketUnpaid)
	s.must(holdfast.OrderNotPaid, goodwill(order, 1))
	s.must(holdfast.OrderNotPaid, &command.Refund{Order: order, Reason: holdfast.RefundBuyer, ManualReference: "cash"})
	s.must(holdfast.OK, ofSeats(order, 11))

	quote, _ := s.m.Quote(theEvent, order.Hold(), holdfast.PromoCode{})
	equalAll(t, "tickets to pay", totalsOf(quote.Tickets), 7200)
	equal(t, "line items", fmt.Sprint(quote.LineItems), "[{seats 5000} {discount -500} {fee 1500} {tax 1200}]")
	again := command.Result{Hold: order.Hold(), Amount: quote.Total}
	s.must(holdfast.OK, begin(again, 2))
	s.must(holdfast.OK, paidBy(again, 2, "pi_2"))
	s.mustHaveLedger(
		order,
		"sale 17400, #1 7200/1200, #2 4800/800, #3 4800/800, order_fee 600/100",
		"refund 600, credit -600/-100",
		"refund 3600, #2 -4800/-800, kept_fees 1200/200",
		"capture_failed 17400, #1 -7200/-1200, #3 -4800/-800, order_fee -600/-100, kept_fees -1200/-200, credit 600/100",
		"sale 7200, #1 7200/1200, order_fee 600/100, credit -600/-100",
	)
}

func TestTheLockedBillIsSold(t *testing.T) {
	s := newTaxedSale(t)
	r := s.hold(1, 0, 10)
	r.Amount = eur(12600)
	s.must(holdfast.OK, begin(r, 1))
	s.respecify(holdfast.OK, func(spec *eventspec.Spec) {
		spec.Tiers = slices.Clone(spec.Tiers)
		spec.Tiers[0].PriceMinor = 9900
		rules := &spec.PaymentRules
		rules.FeePerUnitMinor = 0
		rules.FeePerOrderMinor = 1
		rules.FeeBps = 700
		rules.TaxBps = 500
		rules.TaxIncluded = true
	})
	hold, _ := s.m.Hold(r.Hold)
	equalAll(t, "prices during the payment", append(totalsOf(hold.Tickets), hold.OrderFee.Total()), 7200, 4800, 600)
	order := s.must(holdfast.OK, paidBy(r, 1, "pi")).Hold.Order()
	s.mustHaveLedger(order, saleOfTwo)
	equal(t, "tax rate", s.orderOf(order).Tickets[1].TaxBps, 2000)
}

func TestTicketStatusAndVersion(t *testing.T) {
	s := newTaxedSale(t)
	s.compareWithRestored()
	order := s.capturingOrder("pi", 0, 1)
	want := func(when, text string) {
		t.Helper()
		var got []string
		for _, ticket := range s.orderOf(order).Tickets {
			got = append(got, fmt.Sprintf("%s v%d", ticket.Status, ticket.Version))
		}
		equal(t, "tickets "+when, strings.Join(got, ", "), text)
	}
	want("before the capture", "valid v0, valid v0")
	s.finishEffects()
	want("after the capture", "valid v0, valid v0")
	s.must(holdfast.OK, &command.ReseatOrder{
		Order: order,
		From:  []holdfast.SeatIndex{1, 0},
		To:    []holdfast.SeatIndex{1, 11},
	})
	want("after reseating", "valid v1, valid v0")
	f := s.figures()
	equal(t, "the tier that was sold", f.Tiers[0],
		view.Group{Name: "gold", Sold: 1, RevenueMinor: 14400, FeesMinor: 2000, TaxMinor: 2400})
	equal(t, "the new tier", f.Tiers[1], view.Group{Name: "silver", Sold: 1})
	s.must(holdfast.OK, &command.EmailOrder{Order: order, EmailHash: holdfast.EmailHash{2}})
	want("after a new address", "valid v2, valid v1")
	s.must(holdfast.OK, ofSeats(order, 1))
	s.finishEffects()
	s.must(holdfast.OK, &command.Dispute{Payment: "pi", State: holdfast.DisputeOpened, Amount: eur(100)})
	want("in a dispute", "disputed v2, refunded v1")
	s.must(holdfast.OK, &command.CancelEvent{Confirm: true})
	s.entry(1)
	equal(t, "refunded by the cancellation", s.orderOf(order).Tickets[0].Refunded, true)
	want("after the cancellation", "event_cancelled v2, refunded v1")
}

func TestMessagesSayWhichTicketsWereRefunded(t *testing.T) {
	s := newTaxedSale(t, func(*eventspec.Spec) {})
	s.must(holdfast.OK, &command.Subscribe{})
	s.compareWithRestored()
	order := s.paidOrder("pi", 0, 10, 11, 12)
	want := func(text string) {
		t.Helper()
		var got []string
		for _, x := range s.m.Effects(1, 100) {
			got = append(got, fmt.Sprint(x.Kind, x.Tickets, x.Amount.AmountMinor))
			s.must(holdfast.OK, &command.AckEffect{Effect: x.ID, Result: holdfast.EffectDone, Amount: x.Amount})
		}
		equal(t, "effects", strings.Join(got, ", "), text)
	}
	for _, seat := range []holdfast.SeatIndex{10, 0, 12} {
		s.must(holdfast.OK, ofSeats(order, seat))
	}
	want("notify [2] 3600, receipt [2] 3600, refund [2] 3600, notify [1] 6000, receipt [1] 6000, " +
		"notify [4] 3600, receipt [4] 3600") // granted, and not paid yet
	want("notify [2] 3600, refund [1 4] 9600")
	want("notify [1] 6000, notify [4] 3600")
	s.must(holdfast.OK, goodwill(order, 100))
	want("notify [] 100, receipt [] 100, refund [] 100")
	want("notify [] 100")
	s.must(holdfast.OK, &command.Refund{Order: order, Reason: holdfast.RefundOrganizer, ManualReference: "cash"})
	want("notify [3] 5400, receipt [3] 5400, notify [3] 5400")
}

func TestRefundThatAChargebackPaysOnlyInPartKeepsItsTickets(t *testing.T) {
	s := newCheckout(t)
	order := s.paidOrder("pi", 0, 10)
	s.must(holdfast.OK, ofSeats(order, 0))
	s.must(holdfast.OK, ofSeats(order, 10))
	// The chargeback pays for the second refund, which was not sent yet, and for 10.00 of the first.
	s.must(holdfast.OK, &command.Dispute{Payment: "pi", State: holdfast.DisputeLost, Amount: eur(4000)})
	s.must(holdfast.OK, &command.AckEffect{
		Effect: s.refundEffect().ID,
		Result: holdfast.EffectFailed,
		Amount: eur(0),
	})
	rest := s.refundEffect()
	equal(t, "the new refund", fmt.Sprint(rest.Tickets, rest.Amount.AmountMinor), "[1] 4000")
}

func TestInvoicedOrdersHaveALedgerToo(t *testing.T) {
	s := newTaxedSale(t)
	r := s.hold(1, 0, 10)
	order := s.must(holdfast.OK, &command.Sell{
		Hold:     r.Hold,
		SaleKind: holdfast.SoldByInvoice,
		Amount:   eur(12600),
	}).Hold.Order()
	manual := ofSeats(order, 10)
	manual.ManualReference = "cash"
	s.mustRefund(3600, manual)
	s.salesAddUp(0)
	equal(t, "paid elsewhere", s.m.Ledger(theEvent).PaidElsewhere, 9000)

	// Giving back the kept fees does not settle what the cancellation owes.
	s.must(holdfast.OK, &command.CancelEvent{Confirm: true})
	s.entry(1)
	manual = goodwill(order, 1200)
	manual.ManualReference = "cash"
	s.mustRefund(1200, manual)
	equal(t, "owed", s.orderOf(order).Balance.RefundDueMinor, 7800)
	s.must(holdfast.OK, &command.EmailOrder{Order: order, EmailHash: holdfast.EmailHash{1}})
	s.finishEffects()
	s.must(holdfast.OK, &command.MarkRefunded{Order: order, Refund: 2, Reference: "cash"})
	mail := s.m.Effects(1, 1)[0]
	equal(t, "the email is about", fmt.Sprint(mail.Tickets, mail.Amount.AmountMinor), "[1] 7800")
}

// refundEffect returns the oldest effect that sends a refund.
func (s *shard) refundEffect() holdfast.Effect {
	s.Helper()
	for _, x := range s.m.Effects(1, 100) {
		if x.Kind == holdfast.EffectRefund {
			return x
		}
	}
	s.Fatal("the outbox has no refund")
	return holdfast.Effect{}
}

// fillLedger refunds single minor units until the order's ledger is full.
func (s *shard) fillLedger(order holdfast.OrderID) {
	var refunds []command.Command
	for range holdfast.LedgerEntriesMax - len(s.orderOf(order).Entries) {
		refunds = append(refunds, goodwill(order, 1))
	}
	for _, r := range s.entry(0, refunds...) {
		equal(s, "outcome", r.Outcome, holdfast.OK)
	}
}

func TestAFullLedgerStillTakesTicketsAndChargebacks(t *testing.T) {
	s := newTaxedSale(t)
	order := s.paidOrder("pi", 0, 10)
	s.fillLedger(order)
	s.finishEffects()
	s.must(holdfast.LedgerFull, goodwill(order, 1))
	s.must(holdfast.LedgerFull, &command.ReportRefunds{Payment: "pi", RecordedMinor: 255, Refunded: eur(256),
		Accepted: true})
	s.must(holdfast.OK, &command.ReportRefunds{Payment: "pi", RecordedMinor: 255, Refunded: eur(254)})
	rest := ofSeats(order) // only kept fees are left afterwards
	rest.Amount = eur(3600)
	s.mustRefund(3600, rest)
	for _, state := range []holdfast.DisputeState{holdfast.DisputeOpened, holdfast.DisputeLost} {
		s.must(holdfast.OK, &command.Dispute{Payment: "pi", State: state, Amount: eur(100)})
	}
	o, _ := s.restoredCopy().Order(order)
	equal(t, "entries", len(o.Entries), holdfast.LedgerEntriesMax+2)

	order = s.paidOrder("pi_2", 1)
	s.fillLedger(order)
	s.must(holdfast.OK, &command.Dispute{Payment: "pi_2", State: holdfast.DisputeLost, Amount: eur(100)})
	equal(t, "entries after a chargeback as credit", len(s.orderOf(order).Entries), holdfast.LedgerEntriesMax+1)
}

func TestOrderCodesAreUniqueInTheirEvent(t *testing.T) {
	s := newCheckout(t)
	first := s.orderOf(s.paidOrder("pi_1", 0))
	// Replicas that run different releases must agree on codes, so the hash may never change.
	equal(t, "code", s.m.newOrderCode(s.m.event(theEvent), holdfast.HoldID{1, 2, 3}).String(), "FMCRTA7")

	// Give the first order the code that the second would get.
	r := s.hold(1, 1)
	taken := s.m.newOrderCode(s.m.event(theEvent), r.Hold)
	s.m.state.orders.Edit(1).Code = taken
	s.m = s.restoredCopy()
	s.must(holdfast.OK, begin(r, 1))
	second := s.orderOf(s.must(holdfast.OK, paidBy(r, 1, "pi_2")).Hold.Order())
	for code, want := range map[holdfast.OrderCode]holdfast.OrderID{taken: first.ID, second.Code: second.ID, first.Code: {}} {
		o, _ := s.m.OrderByCode(theEvent, code)
		equal(t, "order of "+code.String(), o.ID, want)
	}
	equal(t, "the codes differ", second.Code != taken, true)
	s.must(holdfast.OK, &command.PutEvent{Header: command.Header{Event: 8}, Spec: hall()})
	_, found := s.m.OrderByCode(8, taken)
	equal(t, "found in another event", found, false)
}

// TestCheckFindsEveryInjectedPriceFault breaks each rule of I13 once.
func TestCheckFindsEveryInjectedPriceFault(t *testing.T) {
	ticket := func(m *Machine) *ticketRecord { return m.state.tickets.Edit(1) }
	refund := func(m *Machine) *entryRecord { return m.state.entries.Edit(1) }
	for _, c := range []struct {
		want  string // part of the violation's text
		plant func(*Machine)
	}{
		{"lines of", func(m *Machine) { ticket(m).FeeMinor++ }},
		{"lines of", func(m *Machine) { m.editDetails(1).Quote.OrderFeeMinor++ }},
		{"negative part", func(m *Machine) { ticket(m).FeeTaxMinor = 1201 }},
		{"other seats", func(m *Machine) { ticket(m).Seat = 5 }},
		{"other seats", func(m *Machine) { m.editDetails(1).Returned = ticketSet{3} }},
		{"are refunded", func(m *Machine) { m.editDetails(1).Refunded.add(ticketSet{4}) }},
		{"are stored", func(m *Machine) { m.state.tickets.Add(ticketRecord{}) }},
		{"are stored", func(m *Machine) { m.state.entries.Add(entryRecord{}) }},
		{"remaining of", func(m *Machine) { m.editDetails(1).RemainingMinor++ }},
		{"whose parts", func(m *Machine) { refund(m).AmountMinor++ }},
		{"order of time", func(m *Machine) { refund(m).AtMs++ }},
		{"it is worth", func(m *Machine) { refund(m).Kept[0].TaxMinor++ }},
		{"its payment has", func(m *Machine) { firstRefund(m, 1).AmountMinor++ }},
		{"its payment has", func(m *Machine) { m.bookNote(1, holdfast.LedgerChargeback, 1) }},
		{"does not lead to", func(m *Machine) { m.state.orders.Edit(1).Code++ }},
		{"does not lead to", func(m *Machine) { m.orderByCode = container.Index[orderSlot]{} }},
	} {
		s := newTaxedSale(t)
		s.must(holdfast.OK, ofSeats(s.paidOrder("pi", 0, 10), 10))
		c.plant(s.m)
		if found := fmt.Sprint(s.m.Check()); !strings.Contains(found, c.want) {
			t.Errorf("want a violation with %q, got %s", c.want, found)
		}
	}
}

// seenOrders remembers the tickets and ledgers that a test has seen.
type seenOrders map[holdfast.OrderID]holdfast.Order

// neverChanges fails the test if a ticket's amounts or a ledger entry have changed since the last call.
func (seen seenOrders) neverChanges(s *shard) {
	view := s.m.StateView()
	defer view.Release()
	for o := range view.Orders(theEvent) {
		old := seen[o.ID]
		sameEntry := func(a, b holdfast.LedgerEntry) bool {
			return a.Kind == b.Kind && a.At.Equal(b.At) && a.AmountMinor == b.AmountMinor && a.Receipt == b.Receipt &&
				slices.Equal(a.Parts, b.Parts)
		}
		sameTicket := func(a, b holdfast.Ticket) bool { return a.Amounts == b.Amounts && a.Version <= b.Version }
		if !slices.EqualFunc(old.Entries, o.Entries[:len(old.Entries)], sameEntry) ||
			old.Code != 0 && (old.Code != o.Code || !slices.EqualFunc(old.Tickets, o.Tickets, sameTicket)) {
			s.Fatalf("entry %d: the order was\n%+v\nand is\n%+v", s.index, old, o)
		}
		seen[o.ID] = o
	}
}

func TestALateWinGivesKeptFeesBackToTheOrganizer(t *testing.T) {
	s := newTaxedSale(t)
	order := s.paidOrder("pi", 0, 10)
	s.mustRefund(3600, ofSeats(order, 10))
	s.must(holdfast.OK, &command.AckEffect{Effect: s.refundEffect().ID, Result: holdfast.EffectDone, Amount: eur(3600)})
	before := s.orderOf(order).Ledger
	s.must(holdfast.OK, &command.Dispute{Payment: "pi", State: holdfast.DisputeLost, Amount: eur(9000)})
	equal(t, "kept after the loss", s.orderOf(order).Ledger.RetainedFees, 0)
	s.must(holdfast.OK, &command.Dispute{Payment: "pi", State: holdfast.DisputeWon, Amount: eur(9000)})
	equal(t, "the books after the win", s.orderOf(order).Ledger, before)
}

func TestGoodwillOnAnOpenInvoiceIsEmailed(t *testing.T) {
	s := newTaxedSale(t)
	hold := s.hold(1, 0).Hold
	s.must(holdfast.OK, &command.PutPerson{Hold: hold, Ciphertext: []byte("ann")})
	s.must(holdfast.OK, &command.Sell{Hold: hold, SaleKind: holdfast.SoldByInvoice, Amount: eur(7800),
		EmailHash: holdfast.EmailHash{1}})
	s.must(holdfast.OK, &command.Refund{Order: hold.Order(), Reason: holdfast.RefundBuyer, NoTickets: true, Amount: eur(1000)})
	equal(t, "emails", len(s.emailsFor(holdfast.NotificationRefunded)), 1)
}

// firstRefund returns a refund from a payment, for a test to damage.
func firstRefund(m *Machine, payment paymentSlot) *refundRecord {
	p := m.state.payments.At(payment)
	list := p.Refunds
	if p.Order != 0 {
		list = m.state.purchaseOf(m.state.orders.At(p.Order)).Refunds
	}
	return m.state.refunds.Edit(list, func(*refundRecord) bool { return true })
}
