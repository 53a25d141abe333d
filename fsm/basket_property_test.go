package fsm

import (
	"bytes"
	"fmt"
	"slices"
	"testing"

	"pgregory.net/rapid"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/query"
	"github.com/holdfast-db/holdfast/internal/testkit/soak"
)

// Whatever happens to a basket, Check passes after each entry, a restored machine agrees, and the holds that a payment began with are
// all sold or all unsold.
func TestABasketIsAllOrNothing(t *testing.T) {
	soak.Check(t, func(rt *rapid.T) {
		s := newDates(t, 3, func(spec *eventspec.Spec) {
			spec.HoldRules.HoldTTLMs = 10_000
			spec.PaymentRules.AutoCaptureWindowMs = 10_000
			spec.PaymentRules.FeePerOrderMinor = rapid.SampledFrom([]int64{0, 199}).Draw(rt, "order fee")
			spec.PaymentRules.TaxBps = rapid.SampledFrom([]uint16{0, 700, 1900}).Draw(rt, "tax")
		})
		w := basketWalk{shard: s, rt: rt}
		for step := range 30 {
			w.step(step)
			w.checkPayments()
		}
		equal(t, "a restored machine is the same", bytes.Equal(snapshot(t, restored(t, snapshot(t, s.m))), snapshot(t, s.m)), true)
	})
}

// basketWalk sends random commands about the holds of one buyer. Most of them may be refused.
type basketWalk struct {
	*shard
	rt       *rapid.T
	holds    []holdfast.HoldID
	payments []walkedPayment
}

type walkedPayment struct {
	sale  command.Sell
	holds []holdfast.HoldID
}

func (w *basketWalk) draw(n int) int { return rapid.IntRange(0, n-1).Draw(w.rt, "choice") }

func (w *basketWalk) try(hold holdfast.HoldID, c command.Command) command.Result {
	return w.entry(0, w.about(hold, c))[0]
}

func (w *basketWalk) add(c command.Command) {
	if r := w.entry(0, c)[0]; r.Outcome == holdfast.OK {
		w.holds = append(w.holds, r.Hold)
	}
}

// openHold returns an unsold hold, or else any. It makes one if there is none.
func (w *basketWalk) openHold(step int) holdfast.HoldID {
	for range 2 {
		open := slices.DeleteFunc(slices.Clone(w.holds), func(id holdfast.HoldID) bool {
			return w.m.findHold(id) == 0 || w.m.state.holds.At(w.m.findHold(id)).Order != 0
		})
		if len(open) > 0 {
			return open[w.draw(len(open))]
		}
		date := w.draw(3)
		w.add(walkedHold(date, step))
		if len(w.holds) > 0 {
			w.add(sameSeats((date+1)%3, w.holds[len(w.holds)-1]))
		}
	}
	return w.holds[0]
}

// walkedHold asks for a gold seat, a silver one or a free ticket.
func walkedHold(date, step int) command.Command {
	c := wantSeats(1, holdfast.SeatIndex(step*7%60))
	c.Head().Event = onDate(date).Event
	return c
}

func (w *basketWalk) step(step int) {
	buyer := buyerNo(1)
	hold := w.openHold(step)
	first := w.m.firstOfBasket(hold)
	switch w.draw(16) {
	case 0, 1, 2:
		w.pay(first, step)
	case 3:
		w.add(walkedHold(w.draw(3), step))
		added := w.holds[len(w.holds)-1]
		w.try(added, &command.JoinBasket{Buyer: buyer, Hold: added, Basket: hold})
	case 4:
		w.add(sameSeats(w.draw(3), hold))
	case 5:
		use := byte(step + 1)
		minor := int64(1+w.draw(12)) * 1000
		w.try(first, voucherStep(first, use, command.VoucherNote, minor))
		w.try(first, voucherStep(first, use, command.VoucherConfirm, minor))
	case 6:
		w.try(hold, &command.SetPriceTypes{Buyer: buyer, Hold: hold, Donation: holdfast.ChosenPrice{IsSet: true, AmountMinor: 333}})
	case 7:
		w.try(hold, []command.Command{&command.Release{Buyer: buyer, Hold: hold}, &command.Extend{Buyer: buyer, Hold: hold},
			&command.ReleaseBasket{Buyer: buyer, Hold: hold}, &command.CancelPayment{Buyer: buyer, Hold: hold}}[w.draw(4)])
	case 8:
		w.m.FastForward(int64(1+w.draw(14))*1_000_000, w.m.WallMs())
		w.entry(0)
	case 9:
		w.finishEffects()
	case 10:
		h, _ := w.m.Hold(first)
		quote, _ := w.m.quoteView(h.Event.ID, query.QuoteRequest{Hold: first, Discount: holdfast.Discount{AmountMinor: 777}})
		w.try(first, &command.Sell{Hold: first, SaleKind: holdfast.SoldForCash, Amount: eur(quote.Total.AmountMinor), DiscountMinor: 777})
	case 11, 12:
		sold := w.holds[w.draw(len(w.holds))]
		refund := &command.Refund{Order: sold.Order(), Reason: holdfast.RefundOrganizer, ReturnSeats: true}
		if w.draw(3) == 0 {
			refund = &command.Refund{Order: sold.Order(), Reason: holdfast.RefundOrganizer, NoTickets: true, WholePurchase: true, Amount: eur(4000)}
		}
		w.try(sold, refund)
	case 13, 14:
		w.reportOnPayment()
	case 15:
		if step > 20 {
			w.entry(0, &command.CancelEvent{Header: onDate(1), Confirm: true})
		} else {
			w.m = restored(w, snapshot(w, w.m))
		}
	}
}

func (w *basketWalk) pay(first holdfast.HoldID, step int) {
	if w.m.findHold(first) == 0 {
		return
	}
	promo := []holdfast.PromoCode{{}, tenOff, halfOff}[w.draw(3)]
	pay, sale := w.paymentOfBasket(first, promo, fmt.Sprint("pi_", step))
	if pay.Amount.AmountMinor == 0 {
		w.try(first, &command.Sell{Hold: first, SaleKind: holdfast.SoldWithoutCharge, Amount: eur(0), Promo: promo})
		return
	}
	if w.try(first, pay).Outcome != holdfast.OK {
		return
	}
	p := walkedPayment{sale: *sale}
	for _, d := range w.m.basketOf(first) {
		p.holds = append(p.holds, w.m.state.holds.At(d.slot).ID)
	}
	w.payments = append(w.payments, p)
	if w.draw(3) > 0 {
		w.must(holdfast.OK, sale)
	}
}

func (w *basketWalk) reportOnPayment() {
	if len(w.payments) == 0 {
		return
	}
	sale := w.payments[w.draw(len(w.payments))].sale
	head := sale.Header
	part := eur(sale.Amount.AmountMinor / int64(1+w.draw(2)))
	w.entry(0, []command.Command{
		&sale,
		&command.FailPayment{Header: head, Hold: sale.Hold, Attempt: sale.Attempt},
		&command.ReportUnmatchedPayment{Header: head, Hold: sale.Hold, Attempt: sale.Attempt, Amount: sale.Amount, Captured: true,
			Mode: sale.Mode, Account: sale.Account, Payment: sale.Payment},
		&command.Dispute{Header: head, Payment: sale.Payment, Dispute: 1, State: holdfast.DisputeLost, Amount: part},
		&command.Dispute{Header: head, Payment: sale.Payment, Dispute: 1, State: holdfast.DisputeWon, Amount: part},
		&command.ReportRefunds{Header: head, Payment: sale.Payment, Refunded: part},
	}[w.draw(6)])
}

func (w *basketWalk) checkPayments() {
	for _, walked := range w.payments {
		p, _ := w.m.Payment(walked.sale.Payment)
		if p.Order == (holdfast.OrderID{}) {
			continue
		}
		purchase, _ := w.m.PurchaseView(p.Event.ID, p.Order)
		var sold []holdfast.HoldID
		for _, o := range purchase.Orders {
			sold = append(sold, o.ID.Hold())
		}
		equalAll(w, "the orders of "+p.Ref, sold, walked.holds...)
	}
}
