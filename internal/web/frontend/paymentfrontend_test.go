package frontend

import (
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/payment/sandbox"
	"github.com/holdfast-db/holdfast/internal/process/secretfile"
	"github.com/holdfast-db/holdfast/internal/protocol/ticketcode"
	"github.com/holdfast-db/holdfast/internal/web/checkout"
	"github.com/holdfast-db/holdfast/internal/web/clustersecret"
	"github.com/holdfast-db/holdfast/internal/web/mac"
)

// A frontend that lacks the payment provider's API key forwards payment requests and webhooks to a frontend that has it
// (a payment frontend). If that one is down, it tries another. Buyers see the same errors as without forwarding.
func TestFrontendSellsWithoutTheProvidersKey(t *testing.T) {
	settles, money := newPaidShop(t, pricedSpec())
	s := settles.g.serveEdge(money.directPayments().ProviderInfo(), "http://127.0.0.1:1", settles.base)
	b := newBrowser(t)
	h := b.hold(s, bestSeats(2))
	must(t, money.SetFaults(sandbox.Fault{Kind: sandbox.Unavailable}))
	b.requestCheckout(s, h, annsDetails).wantError(503, "payment_unknown").wantText("retry_after_ms")
	must(t, money.SetFaults())
	c := b.checkout(s, h, annsDetails)
	if c.ClientSecret == "" || !c.TestMode || c.PublishableKey == "" {
		t.Fatalf("%+v", c)
	}
	money.pay(c.ClientSecret, "pm_card_visa_chargeDeclined")
	b.confirm(s, h).wantPayment("declined")
	money.pay(c.ClientSecret, "pm_card_visa")
	b.confirm(s, h).wantPayment("sold")
	// This webhook is larger than the size limit for forms. It must still be forwarded, and be rejected only for its
	// invalid signature.
	large := strings.Repeat("x", 200<<10)
	b.do("POST", s.base+"/webhooks/stripe", map[string]string{"id": "evt_1", "data": large}, "Stripe-Signature", "t=1,v1=00").
		wantError(400, "payment_forged")
}

// A frontend that has the payment provider's API key accepts payment requests from the other frontends. It must refuse
// those that are signed with the wrong secret or are too old. A frontend without the key must not pass them on.
func TestOnlyFrontendsOfTheClusterAreSettledFor(t *testing.T) {
	settles, _ := newPaidShop(t, pricedSpec())
	g := settles.g
	clientOf := func(key func() mac.Keys, address string, ahead time.Duration) *checkout.ForwardedPayments {
		c, err := checkout.NewForwardedPayments(key, []string{address}, checkout.ProviderInfo{})
		must(t, err)
		c.Now = func() time.Time { return g.clock.now().Add(ahead) }
		return c
	}
	begin := func(c *checkout.ForwardedPayments) error {
		_, err := c.GetOrCreate(t.Context(), checkout.Attempt{
			Event:         g.event,
			Hold:          holdfast.HoldID{1},
			Number:        1,
			Amount:        holdfast.Money{AmountMinor: 100, Currency: "eur"},
			EarliestStart: time.Now(),
		})
		return err
	}
	key := testSecrets.ForwardingKeys
	err := begin(clientOf(key, settles.base, 0))
	if err == nil || errors.Is(err, checkout.ErrNotSigned) ||
		errors.Is(err, checkout.ErrUnavailable) {
		t.Errorf("a request for an unknown hold: %v", err)
	}
	for what, c := range map[string]*checkout.ForwardedPayments{
		"another secret":       clientOf(clustersecret.New(secretfile.Secret{4}).ForwardingKeys, settles.base, 0),
		"a clock that is slow": clientOf(key, settles.base, -2*checkout.SignatureAgeMax),
		"a clock that is fast": clientOf(key, settles.base, 2*checkout.SignatureAgeMax),
	} {
		if err := begin(c); !errors.Is(err, checkout.ErrUnavailable) {
			t.Errorf("%s: %v", what, err)
		}
	}
	newBrowser(t).do("POST", settles.base+checkout.ForwardingPath+"begin", struct{}{}).want(401) // no signature
	middle := g.serve(func(c *Config) { c.Payments = clientOf(key, settles.base, 0) })
	if err := clientOf(key, middle.base, 0).HandleWebhook(t.Context(), []byte("{}"), ""); !errors.Is(err,
		checkout.ErrUnavailable) {
		t.Errorf("a frontend without the provider's key handled a payment for another: %v", err)
	}
}

func TestEdgeFrontendShowsTicketsThatItCannotSign(t *testing.T) {
	settles := newTestCluster(t, hallSpec("evening")).serve()
	g := settles.g
	edge := g.serveEdge(checkout.ProviderInfo{}, "http://127.0.0.1:1", settles.base)
	c := g.cluster.Client()
	h, err := c.Hold(t.Context(), client.HoldRequest{Event: g.event, Buyer: holdfast.BuyerID{1},
		Selections: []client.Selection{client.SeatIndexes{0, 1}}})
	must(t, err)
	_, err = c.Sell(t.Context(), client.SellRequest{
		Event:    g.event,
		Hold:     h.ID,
		SaleKind: holdfast.SoldByInvoice,
		Amount:   h.Amount,
	})
	must(t, err)
	order := h.ID.Order()
	sold, err := g.client.GetOrder(t.Context(), g.event, order)
	must(t, err)
	ticket := ticketcode.Ticket{TicketRef: sold.TicketRef(sold.Tickets[1])}
	code := settles.ticketSigner().Code(ticket)
	link := testSecrets.OrderPath(g.event.ID, order, 0)
	b := newBrowser(t)
	b.do("GET", edge.base+link, nil).want(200).wantText(code)

	guess, err := ticketcode.NewSigner(testSecrets.OldestKey(clustersecret.ForTicketCodes, 0))
	must(t, err)
	if edge.ticketSigner() != nil || guess.Code(ticket) == code {
		t.Error("an edge frontend has the key")
	}
	if g.serve().ticketSigner().Code(ticket) != code {
		t.Error("two payment frontends have different keys")
	}
	b.do("POST", settles.base+checkout.ForwardingPath+checkout.ActionTickets, struct{}{}).want(401)
	b.do("GET", g.serveEdge(checkout.ProviderInfo{}, edge.base).base+link, nil).want(503)
}
