package browser

import (
	"fmt"
	"strings"
	"testing"
)

// The organizer uses the dashboard to find an order, correct the buyer's name and change a seat, and then to postpone
// and cancel the event.
func TestDashboardHelpsPostponesAndCancels(t *testing.T) {
	s := startDemo(t)
	pages := "/dashboard/events/" + s.Event
	owner := visit(t, s.Addresses[0], phone)
	buyer := visit(t, s.Addresses[1], desktop)
	buyer.about(s.Event)
	buyer.hold()
	buyer.buy("pm_card_visa", "anna@example.org")
	tickets := eval[string](buyer, "location.pathname + location.search")
	inspect := func(v *tab, name, says string) {
		t.Helper()
		v.until(says, shows(says))
		v.check("orders-" + name)
		v.wellBehaved()
	}
	submit := func(form, field, value, says string) {
		t.Helper()
		owner.do("find "+form, whenShown(form))
		owner.eval("fill in",
			fmt.Sprintf("void(document.querySelector('%s [name=%s]').value = %q)", form, field, value))
		owner.do("send "+form, click(form+" button"))
		inspect(owner, field, says)
	}
	owner.open(strings.TrimPrefix(s.Dashboard, s.Addresses[0]))
	owner.open(pages + "/orders")
	submit("[role=search]", "query", "bob@", "No order was found")
	owner.open("/dashboard/orders")
	submit("[role=search]", "query", "ana@example.org", "Similar")
	owner.do("open the order", click(".orders a"))
	owner.do("open the form", click(`#actions a[href="#buyer"]`))
	submit("#buyer", "name", "Anna Müller", "on its way")
	owner.do("choose new seats", click(`#actions a[href="#reseat-exchange"]`), click(`#reseat-exchange a[href$="/reseat"]`))
	owner.markASeatForEachTicket()
	inspect(owner, "reseat", "1 seat selected")
	owner.do("review the seats", click("#reseat button"))
	inspect(owner, "reseat-review", "no charge or refund")
	owner.do("reseat the tickets", click("#confirm-reseat button"))
	inspect(owner, "history", "Reseated from")

	owner.open(pages + "/date")
	owner.unfold("#postpone")
	submit("#postpone", "starts", "2098-09-18T20:00", "New date for")
	owner.do("confirm", click("#announce-change button"))
	inspect(owner, "done", "Done")
	buyer.openUntil(tickets, "the new date", shows("Return my tickets"))
	inspect(buyer, "postponed", "Return my tickets")
	owner.unfold("#cancel")
	owner.do("review the cancellation", click("#cancel button"))
	inspect(owner, "cancel", "To be refunded through the payment provider")
	owner.do("cancel", click("#announce-change [name=confirm]"), click("#announce-change button"))
	inspect(owner, "confirm", "The event is cancelled\nDone")
	buyer.openUntil(tickets, "the refund", shows("Your order was refunded"))
	inspect(buyer, "cancelled", "Your order was refunded")
}
