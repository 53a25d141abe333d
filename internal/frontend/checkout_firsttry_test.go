package frontend_test

import (
	"testing"

	"github.com/holdfast-db/holdfast/internal/payment"
	"github.com/holdfast-db/holdfast/internal/testkit/webtest"
	"github.com/holdfast-db/holdfast/internal/web/checkouthttp"
)

// With high limits at the provider, a frontend checks the attempt that it has begun before it reads the hold.
func TestARememberedAttemptGivesTheAnswersOfARead(t *testing.T) {
	for name, c := range map[string]struct {
		limits     payment.RateLimits
		firstReads int64 // at the provider, for the first check of an attempt that is not paid
	}{
		"an ordinary account": {payment.RateLimits{}, 1},
		"high limits":         {payment.RateLimits{ReadsPerSecond: 1000, WritesPerSecond: 1000, TotalPerSecond: 2000}, 2},
	} {
		t.Run(name, func(t *testing.T) {
			g := webtest.NewCluster(t, webtest.PricedSpec())
			money := webtest.NewBank(g)
			money.Limits = c.limits
			one := g.Serve(money.Configure)
			two := g.Serve(money.Configure)
			wantReads := func(what string, want int64, do func()) {
				t.Helper()
				before := int64(money.DirectPayments().Stats().ProviderCalls[payment.PriorityFetch].OK.Load())
				do()
				if got := int64(money.DirectPayments().Stats().ProviderCalls[payment.PriorityFetch].OK.Load()) - before; got != want {
					t.Errorf("%s: %d reads at the provider, want %d", what, got, want)
				}
			}

			hesitant := webtest.NewBrowser(t)
			h := hesitant.Hold(one, webtest.TheSeats(0))
			hesitant.Checkout(one, h, webtest.AnnsDetails)
			wantReads("the first check", c.firstReads, func() { hesitant.Confirm(one, h).WantPayment("pending") })
			wantReads("the second check", 1, func() { hesitant.Confirm(one, h).WantPayment("pending") })

			prompt := webtest.NewBrowser(t)
			h = prompt.Hold(one, webtest.TheSeats(1))
			money.Pay(prompt.Checkout(one, h, webtest.AnnsDetails).ClientSecret, "pm_card_visa")
			wantReads("another buyer's check", 0, func() { hesitant.Confirm(one, h).WantError(403, "hold_not_yours") })
			wantReads("a paid attempt", 1, func() { prompt.Confirm(one, h).WantPayment("sold") })

			// The first frontend remembers an attempt that the second replaces.
			moving := webtest.NewBrowser(t)
			h = moving.Hold(one, webtest.TheSeats(2))
			moving.Checkout(one, h, webtest.AnnsDetails)
			moving.Move(one, two)
			second := moving.Checkout(two, h, checkouthttp.CheckoutRequest{Email: "other@example.org", Name: "Ann"})
			moving.Confirm(one, h).WantPayment("pending")
			money.Pay(second.ClientSecret, "pm_card_visa")
			moving.Confirm(one, h).WantPayment("sold")
		})
	}
}
