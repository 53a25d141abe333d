package browser

import (
	"testing"
	"time"

	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"

	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/internal/office/officehttp"
	"github.com/holdfast-db/holdfast/internal/testkit/webtest"
)

// A buyer pays two tickets of 50.00 with two vouchers of 60.00. A cashier takes the rest of the second, and cash.
func TestVouchersPayAtTheCheckoutAndTheBoxOffice(t *testing.T) {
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
	buyer.check("voucher-1-part")
	buyer.fill("voucher", codes[1])
	buyer.press("#pay button.large", "Pay by voucher") // the code was not applied, so nothing is charged yet
	buyer.until("the scripts have run", `document.readyState === 'complete'`)
	buyer.check("voucher-2-all")
	buyer.press("#pay button.large", "Order details")
	buyer.untilText("the payments", ".transactions", "Gift voucher")
	s.Settle()

	link, err := officehttp.DashboardLink(webtest.Secrets, nil, "", "owner@example.org", time.Hour)
	must(t, err)
	cashier := visit(t, s.URL, phone)
	cashier.open(link)
	cashier.open("/dashboard/events/first/sell")
	cashier.do("add a seat", click("[value=add]"))
	cashier.untilText("the basket is filled", "#basket", "Total")
	cashier.do("enter a code", chromedp.SendKeys(chromedp.CSS("[name=voucher]"), codes[1]+kb.Enter))
	cashier.untilText("the rest is shown", "#due", "€30.00")
	cashier.do("type the cash", chromedp.KeyEvent("50"))
	cashier.untilText("the change is shown", "#change", "Change 20.00")
	cashier.check("voucher-3-basket")
	cashier.do("take the cash", chromedp.KeyEvent(kb.Enter))
	cashier.untilText("the sale is confirmed", "#sold", "change €20.00")
}
