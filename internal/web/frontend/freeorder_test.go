package frontend

import (
	"bytes"
	"net/url"
	"slices"
	"strings"
	"testing"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
	"github.com/holdfast-db/holdfast/internal/web/checkouthttp"
	"github.com/holdfast-db/holdfast/internal/web/orders"
	"github.com/holdfast-db/holdfast/internal/web/shop"
)

// TestEveryWayToPayLittle covers very small totals. A total of 0 needs no payment. A total below the provider's minimum
// is refused before a payment begins, so the buyer can continue at once. The minimum itself is paid as usual.
func TestEveryWayToPayLittle(t *testing.T) {
	spec := pricedSpec() // a seat costs 50.00 plus 1.50 in fees
	spec.PaymentRules.MinimumTotalMinor = 0
	code := func(name string, bps uint16, off int64) eventspec.Promo {
		return eventspec.Promo{Code: eventspec.PromoOf(name), Bps: bps, AmountMinor: off}
	}
	spec.PaymentRules.Promos = []eventspec.Promo{
		code("PRESS", 10_000, 0),
		code("PRICE", 0, 5000),
		code("VOUCHER", 0, 9000),
	}
	spec.PaymentRules.FeePerUnitMinor = 0
	spec.PaymentRules.Promos = append(spec.PaymentRules.Promos, code("LEAST", 0, 4950), code("BELOW", 0, 4951),
		code("CENT", 0, 4999), code("ALMOST", 9999, 0))
	slices.SortFunc(spec.PaymentRules.Promos, func(a, b eventspec.Promo) int {
		return bytes.Compare(a.Code[:], b.Code[:])
	})
	s, money := newPaidShop(t, spec)

	for _, c := range []struct {
		promo  string
		status int
		free   bool
	}{{"PRESS", 200, true}, {"PRICE", 200, true}, {"VOUCHER", 200, true}, {"LEAST", 200, false}, {"BELOW", 409, false}, {"CENT", 409, false}, {"ALMOST", 200, true}} {
		t.Run(c.promo, func(t *testing.T) {
			b := newBrowser(t)
			h := b.hold(s, bestSeats(1))
			before := len(money.Payments())
			a := b.requestCheckout(s, h, checkouthttp.CheckoutRequest{Email: "ann@example.org", Name: "Ann", Promo: c.promo}).
				want(c.status)
			var got checkouthttp.CheckoutResponse
			a.into(&got)
			if c.free != (got.Order != "") || (len(money.Payments()) > before) != (c.status == 200 && !c.free) {
				t.Errorf("%s: %d payments were created", a.body, len(money.Payments())-before)
			}
			if c.free {
				var tickets orders.TicketsResponse
				b.api(s, "GET", "/api/v1/orders/"+got.Order+"/tickets", nil).want(200).into(&tickets)
				if len(tickets.Tickets) != 1 || !tickets.Tickets[0].Valid {
					t.Errorf("%+v", tickets)
				}
				return
			}
			if c.status == 409 {
				a.wantError(409, "amount_too_small").wantText("leave out the promotion code")
				if again := b.api(s, "GET", "/api/v1/holds/"+h.ID, nil).want(200).hold(); again.State != "held" {
					t.Errorf("after the refusal the hold is %s", again.State)
				}
				b.get(s, "/e/evening/checkout?promo="+c.promo).want(200).wantText(`id="promo-error"`)
			}
			b.api(s, "DELETE", "/api/v1/holds/"+h.ID, nil).want(204)
		})
	}
}

// Submitting the checkout form with a 100% promotion code leads straight to the order.
func TestFreeTicketsWithoutJavaScript(t *testing.T) {
	spec := pricedSpec()
	spec.PaymentRules.Promos = []eventspec.Promo{{Code: eventspec.PromoOf("PRESS"), Bps: 10_000}}
	s, money := newPaidShop(t, spec)
	b := newBrowser(t)
	b.form(s, "/e/evening/seats", "/e/evening/hold", url.Values{"count": {"2"}, "section": {"0"}}).want(303)
	who := url.Values{"email": {"a@example.org"}, "name": {"Ann"}, "promo": {"PRESS"}, "action": {"pay"}}
	link := b.form(s, "/e/evening/checkout", "/e/evening/checkout", who).want(303).header.Get("Location")
	name, _, _ := strings.Cut(strings.TrimPrefix(link, "/o/"), "?")
	order, err := holdfast.ParseOrderID(name)
	if err != nil {
		t.Fatalf("the form leads to %s", link)
	}
	_, err = conn.Of(money.g.client).Submit(t.Context(), holdfast.EventRef{Name: spec.Name}, &command.Refund{Order: order, Reason: holdfast.RefundOrganizer})
	must(t, err)
	b.get(s, link).want(200).wantText("Your order was cancelled", "You were not charged.")
}

// TestBuyerContinuesAfterADeclinedCard: after a declined card, a buyer can choose other seats, release the seats, or
// enter a promotion code.
func TestBuyerContinuesAfterADeclinedCard(t *testing.T) {
	spec := pricedSpec()
	spec.PaymentRules.Promos = []eventspec.Promo{{Code: eventspec.PromoOf("PRESS"), Bps: 10_000}}
	s, money := newPaidShop(t, spec)
	declined := func(t *testing.T) (b *browser, h shop.HoldResponse, first checkouthttp.CheckoutResponse) {
		b = newBrowser(t)
		h = b.hold(s, bestSeats(1))
		first = b.checkout(s, h, annsDetails)
		money.pay(first.ClientSecret, "pm_card_visa_chargeDeclined")
		return b, h, first
	}
	pay := func(t *testing.T, b *browser, h shop.HoldResponse) {
		t.Helper()
		c := b.checkout(s, h, annsDetails)
		money.pay(c.ClientSecret, "pm_card_visa")
		b.confirm(s, h).wantPayment("sold")
	}
	t.Run("other seats", func(t *testing.T) {
		b, h, _ := declined(t)
		key := []string{"Idempotency-Key", "change"}
		changed := b.api(s, "PATCH", "/api/v1/holds/"+h.ID, theSeats(7, 8), key...).want(200).hold()
		again := b.api(s, "PATCH", "/api/v1/holds/"+h.ID, theSeats(7, 8), key...).want(200).hold()
		if changed.State != "held" || len(changed.Seats) != 2 || changed.RemainingMs < h.RemainingMs-5000 ||
			len(again.Seats) != 2 {
			t.Errorf("%+v, repeated %+v", changed, again)
		}
		pay(t, b, h)
	})
	t.Run("no seats", func(t *testing.T) {
		b, h, first := declined(t)
		b.api(s, "DELETE", "/api/v1/holds/"+h.ID, nil).want(204)
		next := b.hold(s, bestSeats(1))
		// Releasing the hold cancels its payment asynchronously, so a late attempt to pay may still succeed. In that
		// case the buyer must get the money back.
		if money.pay(first.ClientSecret, "pm_card_visa") == 200 {
			until(t, "the late payment is returned", func() bool {
				for _, p := range money.Payments() {
					if strings.HasPrefix(first.ClientSecret, p.Payment) {
						return p.CapturedMinor == p.RefundedMinor && p.Status == "canceled"
					}
				}
				return false
			})
		}
		pay(t, b, next)
	})
	t.Run("a code for the full price", func(t *testing.T) {
		b, h, _ := declined(t)
		c := b.checkout(s, h, checkouthttp.CheckoutRequest{Email: "ann@example.org", Name: "Ann", Promo: "PRESS"})
		if c.Order == "" || c.Quote.Total.AmountMinor != 0 {
			t.Errorf("%+v", c)
		}
	})
	t.Run("without JavaScript", func(t *testing.T) {
		b, _, _ := declined(t)
		page := b.get(s, "/e/evening/checkout").want(200)
		page.wantText("/e/evening/release", `href="/e/evening/seats"`, "The payment was declined")
		b.form(s, "/e/evening/checkout", "/e/evening/release", nil).wantRedirect("/e/evening/seats")
	})
}
