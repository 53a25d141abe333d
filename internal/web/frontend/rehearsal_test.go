package frontend

import (
	"net/url"
	"slices"
	"strings"
	"testing"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/internal/document/wallet"
	"github.com/holdfast-db/holdfast/internal/document/wallet/wallettest"
	"github.com/holdfast-db/holdfast/internal/web/checkouthttp"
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
	g := newTestCluster(t, specOf("copy", eventspec.RehearsalOrganization))
	g.load(specOf("real", "acme"))
	box := &mailbox{}
	s := g.serve(withEmail(box), withPersons, func(c *Config) { c.Wallets = keys })

	for _, event := range []string{"copy", "real"} {
		buyer := newBrowser(t)
		buyer.get(s, "/find")
		api := "/api/v1/events/" + event
		h := buyer.api(s, "POST", api+"/holds", shop.CreateHoldRequest{General: &shop.GeneralRequest{Count: 1}}).hold()
		address := event + "-buyer@example.org"
		order := buyer.checkout(s, h, checkouthttp.CheckoutRequest{Email: address, Name: "Ann"}).Order
		id := mustOrder(t, order)
		if got := buyer.get(s, testSecrets.OrderPath(id.Event(), id, 0)).want(200).has("wallet=google"); got != (event == "real") {
			t.Errorf("%s: a wallet is offered: got %v, want %v", event, got, !got)
		}
		waiter := newBrowser(t)
		waiter.get(s, "/find")
		waiter.api(s, "POST", api+"/waitlist", shop.JoinWaitlistRequest{Count: 1, Email: event + "-waiter@example.org"}).want(200)
		buyer.form(s, "/find", "/find", url.Values{"email": {address}}).want(200)
	}

	var got []string
	until(t, "the last search has ended", func() bool {
		got = nil
		for _, email := range box.all() {
			to, _, _ := strings.Cut(email, "@")
			got = append(got, to)
		}
		return slices.Contains(got, "real-buyer")
	})
	if want := []string{"real-waiter", "real-buyer"}; !slices.Equal(got, want) {
		t.Errorf("emails went to %v, want %v", got, want)
	}
}
