package browser

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/chromedp/chromedp"
)

// The organizer uses the dashboard to find an order, correct the buyer's name and change a seat, and then to postpone
// and cancel the event.
func TestDashboardHelpsPostponesAndCancels(t *testing.T) {
	s := startDemo(t)
	pages := "/dashboard/events/" + s.Event
	owner, buyer := visit(t, s.Addresses[0], phone), visit(t, s.Addresses[1], desktop)
	buyer.about(s.Event)
	buyer.hold()
	buyer.buy("pm_card_visa", "anna@example.org")
	tickets := eval[string](buyer, "location.pathname + location.search")
	inspect := func(v *tab, name, says string) {
		t.Helper()
		v.until(says, fmt.Sprintf("document.readyState === 'complete' && document.body.innerText.includes(%q)", says))
		v.check("orders-" + name)
		v.wellBehaved()
	}
	submit := func(form, field, value, says string) {
		t.Helper()
		owner.do("send "+form, chromedp.WaitReady(chromedp.CSS(form+" button")))
		owner.eval(
			"fill in",
			fmt.Sprintf("void(document.querySelector('%s [name=%s]').value = %q)", form, field, value),
		)
		owner.do("send "+form, chromedp.Click(chromedp.CSS(form+" button")))
		inspect(owner, field, says)
	}
	owner.open(strings.TrimPrefix(s.Dashboard, s.Addresses[0]))
	owner.open(pages + "/orders")
	submit("[role=search]", "query", "bob@", "No order was found")
	owner.open("/dashboard/orders")
	submit("[role=search]", "query", "ana@example.org", "Similar")
	owner.do("open the order", chromedp.Click(chromedp.CSS(".orders a")))
	submit("#buyer", "name", "Anna Müller", "on its way")
	owner.do("choose new seats", chromedp.Click(chromedp.CSS("#move a")))
	owner.untilText("the map is ready", "#marked", "Click seats")
	owner.eval("mark a seat for each ticket", `document.querySelectorAll('[name=ticket]').forEach(
		() => document.querySelector('.seatmap input:enabled:not(:checked)').click())`)
	inspect(owner, "reseat", "marked")
	owner.do("move the tickets", chromedp.Click(chromedp.CSS("#reseat button")))
	inspect(owner, "history", "Moved from")

	owner.open(pages + "/date")
	submit("#postpone", "starts", "2098-09-18T20:00", "New date for")
	owner.do("confirm", chromedp.Click(chromedp.CSS("#announce-change button")))
	inspect(owner, "done", "Done")
	// Wait until the frontends have seen the new date. They refresh the event every 5 s.
	time.Sleep(7 * time.Second)
	buyer.open(tickets)
	inspect(buyer, "postponed", "Return my tickets")
	owner.do("review the cancellation", chromedp.Click(chromedp.CSS("#cancel button")))
	inspect(owner, "cancel", "To be refunded through the payment provider")
	submit("#announce-change", "confirm", s.Event, "The event is cancelled\nDone")
	// Wait until the frontends have seen the cancellation. They refresh the event every 5 s.
	time.Sleep(7 * time.Second)
	buyer.open(tickets)
	inspect(buyer, "cancelled", "Your order was refunded")
}
