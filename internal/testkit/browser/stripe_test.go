package browser

import (
	"encoding/json"
	"slices"
	"strings"
	"testing"

	"github.com/chromedp/chromedp"

	"github.com/holdfast-db/holdfast/internal/payment"
	"github.com/holdfast-db/holdfast/internal/payment/sandbox"
	"github.com/holdfast-db/holdfast/internal/web/checkout"
)

// stripeStub is a fake Stripe.js. Its confirmPayment exposes the form's options in window.confirming, and stays pending
// until the test calls done.
const stripeStub = `window.Stripe = key => ({
  elements: options => ({ options, create: () => ({ mount() {}, on(_, changed) { window.choose = changed; } }), submit: async () => ({}) }),
  confirmPayment: ({ elements, clientSecret }) => new Promise(done => {
    window.confirming = { key, clientSecret, options: elements.options, done };
  }),
});`

// The payment form in the browser and the payment that the server creates must have the same payment methods, amount,
// currency and capture mode. Otherwise Stripe refuses the payment.
func TestStripeFormMatchesPayment(t *testing.T) {
	for _, c := range []struct {
		methods payment.Methods
		offered []string // the methods offered for payments in euros
		capture string
	}{
		{nil, []string{"card"}, "manual"},
		{payment.Methods{"card", "link", "swish"}, []string{"card", "link"}, "manual"},
		{payment.Methods{"card", "ideal"}, []string{"card", "ideal"}, "automatic"},
	} {
		t.Run(strings.Join(c.methods, "+"), func(t *testing.T) {
			shop := testShop(t, nil, func(p *checkout.ProviderInfo) {
				p.Name = "stripe"
				p.Methods = c.methods
			})
			v := visit(t, shop.URL, desktop)
			v.beforeEveryPage("install the stand-in for Stripe.js", stripeStub)
			v.joinAndWait()
			v.openFirstSection()
			v.do(
				"reserve a seat and pay",
				click(".plan .seat.free"),
				whenShown(`#held a[href$="/checkout"]`),
				click(`#held a[href$="/checkout"]`),
				whenShown("#pay"),
				chromedp.SendKeys(chromedp.CSS("#mail"), "ada@example.org"),
				chromedp.SendKeys(chromedp.CSS("#name"), "Ada Lovelace"),
				click(`#pay button.large`),
			)
			v.until("the page confirms the payment", `window.confirming`)
			var form struct {
				ClientSecret string
				Options      struct {
					Amount                  int64
					Currency, CaptureMethod string
					PaymentMethodTypes      []string
				}
			}
			must(t, json.Unmarshal([]byte(eval[string](v, `JSON.stringify(window.confirming)`)), &form))
			id, _, _ := strings.Cut(form.ClientSecret, "_secret_")
			intent, ok := shop.Provider.IntentSettings(payment.Ref(id))
			if f := form.Options; !ok || f.Amount != intent.Amount || f.Currency != intent.Currency ||
				f.CaptureMethod != intent.CaptureMethod ||
				!slices.Equal(f.PaymentMethodTypes, intent.Methods) {
				t.Errorf("the form has %+v, the payment %+v", f, intent)
			}
			if !slices.Equal(intent.Methods, c.offered) || intent.CaptureMethod != c.capture {
				t.Errorf("the payment is %+v, want %v and %s", intent, c.offered, c.capture)
			}
			must(t,
				shop.Provider.Act(payment.Ref(id), sandbox.ActConfirm, sandbox.ActArguments{Method: "pm_card_visa"}))
			v.eval("Stripe has confirmed", `void window.confirming.done({})`)
			v.do("see the ticket", whenShown(".tickets .ticket"))
			v.wellBehaved()
		})
	}
}
