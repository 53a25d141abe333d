package frontend_test

import (
	"net/http"
	"net/url"
	"regexp"
	"testing"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/internal/testkit/webtest"
)

func TestABuyerChoosesThePriceAtTheCheckout(t *testing.T) {
	spec := webtest.FamilySpec()
	spec.Tiers[0].Range = eventspec.PriceRange{MinMinor: 500, MaxMinor: 10000}
	s := webtest.NewCluster(t, spec).Serve()
	b := webtest.NewBrowser(t)
	b.Get(s, "/e/family").Want(200).WantText("€21.00", "You choose at checkout, from €6.00.")
	for _, path := range []string{"/", "/e/family"} {
		b.Get(s, path).Want(200).WantText("from <strong>€6.00")
	}
	b.Form(s, "/e/family/seats", "/e/family/hold", url.Values{"count": {"2"}}).Want(http.StatusSeeOther)
	page := b.Get(s, "/e/family/checkout").Want(200)
	page.WantText("From €5.00 to €100.00.", "Fees are added.", "€42.00").WantNoText("tax are added", "updated your total")
	field := string(regexp.MustCompile(`name="(price-\d+)"`).FindSubmatch(page.Body)[1])

	for _, wrong := range []string{"4.99", "0", "100.01", "much", ""} {
		b.FormAndBack(s, "/e/family/checkout", url.Values{"action": {"prices"}, field: {wrong}}).
			WantText("Stalls: from €5.00 to €100.00.", "€42.00")
	}
	// Pay with a new price shows the new total first.
	b.FormAndBack(s, "/e/family/checkout", url.Values{"action": {"pay"}, "email": {"ada@example.org"}, "name": {"Ada"}, field: {"7,5"}}).
		WantText("€8.50", "€29.50", `value="7.50"`, "Nothing is paid yet")
	b.FormAndBack(s, "/e/family/checkout", url.Values{"action": {"prices"}, field: {"8"}}).WantText("€30.00", "Nothing is paid yet")
}
