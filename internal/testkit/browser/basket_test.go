package browser

import (
	"testing"

	"github.com/holdfast-db/holdfast/internal/testkit/webtest"
)

const threeGames = `name: wolves
title: Wolves
organization: acme
currency: eur
venue: {name: Arena, time_zone: UTC}
checkout: {mode: test, account: acct_sandbox, fees: {per_order: "2.00"}}
dates:
  - {starts: 2091-05-02 20:00, name: first, title: Wolves v Bears}
  - {starts: 2091-05-09 18:30, name: second, title: Wolves v Eagles}
  - {starts: 2091-05-16 18:30, name: third, title: Wolves v Sharks}
price_types: [{name: Adult}, {name: Child}]
tiers: [{name: Seats, price: "20.00", prices: {Child: "8.00"}}]
sections: [{name: North, tier: Seats, rows: "A-C x 20"}]
`

// A buyer adds the same seats on one date, and other seats on another, and pays for all three.
func TestABasketOfThreeDates(t *testing.T) {
	skipIfExternal(t)
	s := webtest.NewFullShop(t, threeGames)
	buyer := &organizerTab{tab: visit(t, s.URL, phone)}
	buyer.openUntil("/e/first/seats", "the seat map is ready", `document.body.dataset.ready === 'seats'`)
	buyer.do("reserve", click("#best button"))
	buyer.until("the checkout", shows("Add another date")+` && document.readyState === 'complete'`)
	buyer.fill("email", "ada@example.org", "name", "Ada")
	buyer.press("[value=dates]", "Your seats are available")
	buyer.check("basket-1-dates")
	buyer.press("[name=event][value=second]", "2 dates")
	buyer.click(`a[href="/e/third/seats"]`)
	buyer.until("the seat map is ready", `document.body.dataset.ready === 'seats'`)
	buyer.do("reserve", click("#best button"))
	buyer.until("the checkout", shows("is now in your order")+` && document.readyState === 'complete'`)
	buyer.check("basket-2-checkout")
	buyer.press("#pay button.large", "Order details")
	buyer.untilText("the total", ".lineitems", "€122.00")
	buyer.check("basket-3-order")
}
