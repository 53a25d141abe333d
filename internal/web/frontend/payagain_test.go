package frontend

import (
	"net/url"
	"strings"
	"testing"

	"github.com/holdfast-db/holdfast/internal/payment"
	"github.com/holdfast-db/holdfast/internal/payment/sandbox"
	"github.com/holdfast-db/holdfast/internal/web/checkouthttp"
)

// unpaidOrder buys two seats with a card that is authorized but then fails to be charged. It returns the order's API id
// and the URL path of its page.
func unpaidOrder(t *testing.T, s *testFrontend, money *bank, b *browser) (name, link string) {
	t.Helper()
	h := b.hold(s, bestSeats(2))
	c := b.checkout(s, h, annsDetails)
	money.pay(c.ClientSecret, "pm_sandbox_captureFail")
	k := b.confirm(s, h).wantPayment("sold")
	b.awaitOrder(s, k.Order, "unpaid")
	_, link, _ = strings.Cut(k.URL, "/o/")
	return k.Order, "/o/" + link
}

// An unpaid order can be paid through its link in any browser, even without JavaScript. Merely opening the link must
// not start a payment. The tickets become valid once the order is paid.
func TestUnpaidOrderIsPaidByItsLink(t *testing.T) {
	s, money := newPaidShop(t, pricedSpec())
	name, link := unpaidOrder(t, s, money, newBrowser(t))

	b := newBrowser(t)
	page := b.get(s, link).want(200).wantText("Pay again")
	pay := page.find(`<form method="post" action="(/o/[^"]*)"`)
	if !strings.HasPrefix(pay, "/o/"+name+"/pay?t=") {
		t.Fatalf("the page has no form to pay again: %s", page.body)
	}
	b.get(s, pay).wantRedirect(link) // no new payment has begun yet
	b.form(s, link, pay, url.Values{}).wantRedirect(pay)
	secret := b.get(s, pay).want(200).wantText(`data-confirm="/api/v1/orders/` + name).find(clientSecretField)
	// Sending the form twice must not begin a second payment.
	b.form(s, link, pay, url.Values{}).wantRedirect(pay)
	b.get(s, pay).want(200).wantText(secret)
	money.pay(secret, "pm_card_visa")
	b.get(s, pay).wantRedirect(link)
	token := link[strings.Index(link, "?"):]
	b.awaitOrder(s, name+token, "paid")
	b.api(s, "POST", "/api/v1/orders/"+name+"/pay"+token, nil).wantError(409, "hold_already_sold")
	b.api(s, "POST", "/api/v1/orders/"+name+"/confirm"+token, nil).wantPayment("sold")
	// Without the token from the order link, another browser cannot pay.
	newBrowser(t).api(s, "POST", "/api/v1/orders/"+name+"/pay", nil).want(401)
}

// If the provider's payment is cancelled during checkout, the buyer can start a new attempt.
func TestCancelledPaymentIsFollowedByAnotherAttempt(t *testing.T) {
	s, money := newPaidShop(t, pricedSpec())
	b := newBrowser(t)
	h := b.hold(s, bestSeats(2))
	who := checkouthttp.CheckoutRequest{Email: "ann@example.org", Name: "Ann", Promo: "FRIENDS"}
	first := b.checkout(s, h, who)
	intent, _, _ := strings.Cut(first.ClientSecret, "_secret_")
	must(t, money.Act(payment.Ref(intent), sandbox.ActCancel, sandbox.ActArguments{}))
	b.confirm(s, h).wantPayment("failed")
	b.get(s, "/e/evening/checkout").want(200).wantText(`name="email"`)
	second := b.checkout(s, h, who)
	if second.Attempt != 2 || second.ClientSecret == first.ClientSecret || second.Quote.Total != first.Quote.Total {
		t.Fatalf("after attempt %+v came %+v", first, second)
	}
	money.pay(second.ClientSecret, "pm_card_visa")
	b.confirm(s, h).wantPayment("sold")
}

// If a payment attempt is already in progress, a request to pay again returns that attempt. Repeating the request (with
// the same idempotency key) after the attempt has failed must not begin a new attempt.
func TestRepeatedRequestToPayAgainBeginsNoAttempt(t *testing.T) {
	s, money := newPaidShop(t, pricedSpec())
	b := newBrowser(t)
	name, _ := unpaidOrder(t, s, money, b)
	pay := func(key string) answer {
		return b.api(s, "POST", "/api/v1/orders/"+name+"/pay", nil, "Idempotency-Key", key)
	}
	var c checkouthttp.CheckoutResponse
	pay("first").want(200)
	pay("second").want(200).into(&c)
	intent, _, _ := strings.Cut(c.ClientSecret, "_secret_")
	must(t, money.Act(payment.Ref(intent), sandbox.ActCancel, sandbox.ActArguments{}))
	for _, key := range []string{"first", "second"} {
		if a := pay(key); a.code() != "payment_over" {
			t.Errorf("the %s request was repeated, and got %s", key, a.body)
		}
	}
	pay("third").want(200)
}
