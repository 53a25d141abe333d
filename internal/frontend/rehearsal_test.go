package frontend_test

import (
	"slices"
	"testing"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/internal/document/wallet"
	"github.com/holdfast-db/holdfast/internal/document/wallet/wallettest"
	"github.com/holdfast-db/holdfast/internal/frontend"
	"github.com/holdfast-db/holdfast/internal/testkit/webtest"
	"github.com/holdfast-db/holdfast/internal/web/checkouthttp"
	"github.com/holdfast-db/holdfast/internal/web/seatwish"
	"github.com/holdfast-db/holdfast/internal/web/shop"
)

// The same steps are taken for a copy and then for a real event, which shows that each of them can reach outside.
func TestARehearsalsCopyReachesNothingOutside(t *testing.T) {
	settings, _ := wallettest.Settings(t, "")
	keys, err := wallet.Read([]wallet.Settings{settings})
	must(t, err)
	specOf := func(name, organization string) eventspec.Spec {
		return eventspec.Spec{Name: name, Organization: organization, Currency: "eur", Tiers: []eventspec.Tier{{Name: "A"}},
			Sections: []eventspec.Section{{Name: "Floor", Tier: eventspec.TierOf(0), Capacity: 1}}}
	}
	g := webtest.NewCluster(t, specOf("copy", eventspec.RehearsalOrganization))
	g.Load(specOf("real", "acme"))
	box := &webtest.Mailbox{}
	s := g.Serve(webtest.WithEmail(box), webtest.WithPersons, func(c *frontend.Config) { c.Wallets = keys })

	for _, event := range []string{"copy", "real"} {
		buyer := webtest.NewBrowser(t)
		buyer.Get(s, "/find")
		api := "/api/v1/events/" + event
		h := buyer.API(s, "POST", api+"/holds", shop.CreateHoldRequest{General: &shop.GeneralRequest{Count: 1}}).Hold()
		address := event + "-buyer@example.org"
		order := buyer.Checkout(s, h, checkouthttp.CheckoutRequest{Email: address, Name: "Ann"}).Order
		id := webtest.MustOrder(t, order)
		if got := buyer.Get(s, webtest.Secrets.OrderPath(id.Event(), id, 0)).Want(200).Has("wallet=google"); got != (event == "real") {
			t.Errorf("%s: a wallet is offered: got %v, want %v", event, got, !got)
		}
		waiter := webtest.NewBrowser(t)
		waiter.Get(s, "/find")
		waiter.API(s, "POST", api+"/waitlist", shop.JoinWaitlistRequest{Wish: seatwish.Wish{Count: 1}, Email: event + "-waiter@example.org"}).Want(200)
		if got := buyer.SignInToMyTickets(s, box, "/find", address).Has(order); got != (event == "real") {
			t.Errorf("%s: My tickets has the order: got %v, want %v", event, got, !got)
		}
	}

	want := []string{"copy-buyer@example.org", "real-waiter@example.org", "real-buyer@example.org"} // the buyers have signed in
	if got := box.Recipients(); !slices.Equal(got, want) {
		t.Errorf("emails went to %v, want %v", got, want)
	}
}
