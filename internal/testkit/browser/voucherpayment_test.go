package browser

import (
	"testing"

	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"

	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/internal/testkit/webtest"
)

// A buyer pays two tickets of 50.00 with two vouchers of 60.00.
func TestVouchersPayAtTheCheckout(t *testing.T) {
	skipIfExternal(t)
	s := webtest.NewFullShop(t, webtest.TwoDatesFile+webtest.WithoutFees)
	shop := webtest.StaffCall(s, organizer.SetUpVouchers, organizer.VoucherShopRequest{Currency: "eur", TimeZone: "UTC", Amounts: []string{"60"}})
	var codes []string
	for range 2 {
		sold := webtest.StaffCall(s, organizer.Sell, organizer.SellRequest{EventAction: organizer.EventAction{Event: shop.Event},
			Selection: organizer.Selection{General: 1}, By: "cash"})
		codes = append(codes, webtest.NewBrowser(t).Get(s.Frontend, s.Link(sold.Order)).Find(`((?:[A-Z0-9]{4}-){3}[A-Z0-9]{4})`))
	}

	buyer := &organizerTab{tab: visit(t, s.URL, phone)}
	buyer.openUntil("/e/first/seats", "the seat map is ready", `document.body.dataset.ready === 'seats'`)
	buyer.do("reserve", click("#best button"))
	buyer.until("the checkout", shows("Have a gift voucher")+` && document.readyState === 'complete'`)
	buyer.fill("email", "ada@example.org", "name", "Ada")
	buyer.click("details:has(#voucher) summary")
	buyer.do("enter a code", chromedp.SendKeys(chromedp.CSS("#voucher"), codes[0]+kb.Enter))
	buyer.until("the rest is shown", shows("Left to pay")+` && document.readyState === 'complete'`)
	buyer.click("details:has(#voucher) summary")
	buyer.eval("scroll up, since a control that is half under the header counts as too small", "scrollTo(0, 0)")
	buyer.check("voucher-1-part")
	buyer.fill("voucher", codes[1])
	buyer.press("#pay button.large", "Pay by voucher") // the code was not applied, so nothing is charged yet
	buyer.until("the scripts have run", `document.readyState === 'complete'`)
	buyer.check("voucher-2-all")
	buyer.press("#pay button.large", "Order details")
	buyer.untilText("the payments", ".transactions", "Gift voucher")
}
