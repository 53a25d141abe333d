package frontend

import (
	"net/url"
	"strings"
	"testing"

	"github.com/holdfast-db/holdfast/payment"
	"github.com/holdfast-db/holdfast/payment/sandbox"
)

// unpaidOrder buys two seats with a card that is authorized but then fails to be charged. It returns the order's API id
// and the URL path of its page.
func unpaidOrder(t *testing.T, s *testFrontend, money *bank, b *browser) (name, link string) {
	t.Helper()
	h := b.api(s, "POST", "/api/v1/events/evening/holds", createHoldRequest{Best: &bestRequest{Count: 2}}).want(201).hold()
	var c checkoutResponse
	b.api(s, "POST", "/api/v1/holds/"+h.ID+"/checkout", checkoutRequest{Mail: "ann@example.org", Name: "Ann"}).want(200).into(&c)
	money.pay(c.ClientSecret, "pm_sandbox_captureFail")
	var k paymentStatusResponse
	b.api(s, "POST", "/api/v1/holds/"+h.ID+"/confirm", nil).want(200).into(&k)
	if k.State != "sold" {
		t.Fatalf("%+v", k)
	}
	until(t, "the order is unpaid", func() bool {
		var o orderResponse
		b.api(s, "GET", "/api/v1/orders/"+k.Order, nil).want(200).into(&o)
		return o.State == "unpaid"
	})
	_, link, _ = strings.Cut(k.URL, "/o/")
	return k.Order, "/o/" + link
}

// An unpaid order can be paid through its link in any browser, even without JavaScript. Merely opening the link must
// not start a payment. The tickets become valid once the order is paid.
func TestUnpaidOrderIsPaidByItsLink(t *testing.T) {
	g := newTestCluster(t, pricedSpec())
	money := newBank(g)
	settlement := money.settlement()
	s := g.serve(func(c *Config) { c.Payments = settlement })
	name, link := unpaidOrder(t, s, money, newBrowser(t))

	b := newBrowser(t)
	page := string(b.do("GET", s.base+link, nil).want(200).body)
	_, pay, _ := strings.Cut(page, `<form method="post" action="/o/`)
	pay, _, _ = strings.Cut(pay, `"`)
	pay = "/o/" + pay
	if !strings.Contains(page, "Pay again") || !strings.HasPrefix(pay, "/o/"+name+"/pay?t=") {
		t.Fatalf("the page has no form to pay again: %s", page)
	}
	if a := b.do("GET", s.base+pay, nil).want(303); a.header.Get("Location") != link {
		t.Errorf("before another payment began: %s", a.header.Get("Location"))
	}
	if a := b.form(s, link, pay, url.Values{}).want(303); a.header.Get("Location") != pay {
		t.Fatalf("%s", a.header.Get("Location"))
	}
	page = string(b.do("GET", s.base+pay, nil).want(200).body)
	_, secret, _ := strings.Cut(page, `name="client_secret" value="`)
	secret, _, _ = strings.Cut(secret, `"`)
	if secret == "" || !strings.Contains(page, `data-confirm="/api/v1/orders/`+name) {
		t.Fatalf("%s", page)
	}
	if a := b.form(s, link, pay, url.Values{}).want(303); a.header.Get("Location") != pay {
		t.Errorf("the form sent twice: %s", a.header.Get("Location"))
	}
	if again := string(b.do("GET", s.base+pay, nil).want(200).body); !strings.Contains(again, secret) {
		t.Error("the form sent twice began two attempts")
	}
	money.pay(secret, "pm_card_visa")
	if a := b.do("GET", s.base+pay, nil).want(303); a.header.Get("Location") != link {
		t.Errorf("after paying: %s", a.header.Get("Location"))
	}
	token := link[strings.Index(link, "?"):]
	until(t, "the payment is captured", func() bool {
		var o orderResponse
		b.api(s, "GET", "/api/v1/orders/"+name+token, nil).want(200).into(&o)
		return o.State == "paid"
	})
	if a := b.api(s, "POST", "/api/v1/orders/"+name+"/pay"+token, nil).want(409); a.code() != "hold_already_sold" {
		t.Errorf("%s", a.body)
	}
	var k paymentStatusResponse
	if b.api(s, "POST", "/api/v1/orders/"+name+"/confirm"+token, nil).want(200).into(&k); k.State != "sold" {
		t.Errorf("%+v", k)
	}
	// Without the token from the order link, another browser cannot pay.
	newBrowser(t).api(s, "POST", "/api/v1/orders/"+name+"/pay", nil).want(401)
}

// If the provider's payment is cancelled during checkout, the buyer can start a new attempt.
func TestCancelledPaymentIsFollowedByAnotherAttempt(t *testing.T) {
	g := newTestCluster(t, pricedSpec())
	money := newBank(g)
	settlement := money.settlement()
	s := g.serve(func(c *Config) { c.Payments = settlement })
	b := newBrowser(t)
	h := b.api(s, "POST", "/api/v1/events/evening/holds", createHoldRequest{Best: &bestRequest{Count: 2}}).want(201).hold()
	who := checkoutRequest{Mail: "ann@example.org", Name: "Ann", Promo: "FRIENDS"}
	var first, second checkoutResponse
	b.api(s, "POST", "/api/v1/holds/"+h.ID+"/checkout", who).want(200).into(&first)
	intent, _, _ := strings.Cut(first.ClientSecret, "_secret_")
	if err := money.Act(payment.Ref(intent), sandbox.ActCancel, sandbox.Arguments{}); err != nil {
		t.Fatal(err)
	}
	var k paymentStatusResponse
	if b.api(s, "POST", "/api/v1/holds/"+h.ID+"/confirm", nil).want(200).into(&k); k.State != "failed" {
		t.Errorf("%+v", k)
	}
	if page := string(b.do("GET", s.base+"/e/evening/checkout", nil).want(200).body); !strings.Contains(page, `name="mail"`) {
		t.Error("the page has no form to pay again")
	}
	b.api(s, "POST", "/api/v1/holds/"+h.ID+"/checkout", who).want(200).into(&second)
	if second.Attempt != 2 || second.ClientSecret == first.ClientSecret || second.Quote.Total != first.Quote.Total {
		t.Fatalf("after attempt %+v came %+v", first, second)
	}
	money.pay(second.ClientSecret, "pm_card_visa")
	if b.api(s, "POST", "/api/v1/holds/"+h.ID+"/confirm", nil).want(200).into(&k); k.State != "sold" {
		t.Errorf("%+v", k)
	}
}

// A request that only continued an attempt must not begin another one when it is repeated after that attempt failed.
func TestRepeatedRequestToPayAgainBeginsNoAttempt(t *testing.T) {
	g := newTestCluster(t, pricedSpec())
	money, b := newBank(g), newBrowser(t)
	settlement := money.settlement()
	s := g.serve(func(c *Config) { c.Payments = settlement })
	name, _ := unpaidOrder(t, s, money, b)
	pay := func(key string) answer {
		return b.api(s, "POST", "/api/v1/orders/"+name+"/pay", nil, "Idempotency-Key", key)
	}
	var c checkoutResponse
	pay("first").want(200)
	pay("second").want(200).into(&c)
	intent, _, _ := strings.Cut(c.ClientSecret, "_secret_")
	if err := money.Act(payment.Ref(intent), sandbox.ActCancel, sandbox.Arguments{}); err != nil {
		t.Fatal(err)
	}
	for _, key := range []string{"first", "second"} {
		if a := pay(key); a.code() != "payment_over" {
			t.Errorf("the %s request was repeated, and got %s", key, a.body)
		}
	}
	pay("third").want(200)
}
