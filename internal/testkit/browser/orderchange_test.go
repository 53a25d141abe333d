package browser

import (
	"strings"
	"testing"
)

const changeableEvent = `name: quartet
organization: harbour
title: The Aurora Quartet
venue: {name: Old Library, time_zone: Europe/London}
starts: 2097-03-12 19:30
currency: eur
checkout: {mode: test, account: acct_demo, fees: {per_seat: "2.00"}, tax: {percent: 19, included: true}}
tiers: [{name: Circle, price: "30.00"}, {name: Stalls, price: "45.00"}]
sections: [{name: Circle, tier: Circle, rows: "A-B x 12"}, {name: Stalls, tier: Stalls, rows: "A-C x 12"}]
add_ons: [{name: Parking, price: "8.00", stock: 20}]
exchanges: {enabled: true}
`

func (v *tab) markASeatForEachTicket() {
	v.t.Helper()
	v.untilText("the map is ready", "#marked", "Click seats")
	v.eval("tick the tickets, and mark seats", `document.querySelectorAll('[name=ticket]').forEach(ticket => {
		ticket.click()
		document.querySelector('.seatmap input:enabled:not(:checked)').click()
	})`)
}

// A buyer adds parking and upgrades on a phone, while a node is down and their first card is declined. A cashier upgrades
// their other ticket for cash, and the promoter reads the statement.
func TestDashboardAndBuyerChangeAnOrder(t *testing.T) {
	s := startDemo(t)
	if out, code := s.ask(changeableEvent, "event", "apply", "-f", "-"); code != 0 {
		t.Fatal(out)
	}
	s.must("event", "open", "quartet")
	buyer := &organizerTab{tab: visit(t, s.Addresses[0], phone)}
	buyer.about("quartet")
	buyer.openUntil("/e/quartet/seats", "the seat map is ready", `document.body.dataset.ready === 'seats'`)
	buyer.do("reserve", click("#best button"))
	buyer.until("the checkout", shows("Card number"))
	buyer.payWith("pm_card_visa", "ada@example.org")
	order := buyer.orderShown()
	first := eval[string](buyer.tab, "location.pathname + location.search")
	pay := func(card, says string) {
		t.Helper()
		buyer.do("pay", whenShown("#pay-again"), chooseCard(card), click("#pay-again button.large"))
		buyer.until(says, shows(says))
	}

	buyer.until("the page has settled", shows("Saved on this device"))
	buyer.press("#change-order", "Add-ons")
	buyer.eval("choose parking", `void (document.querySelector('.add-ons select').value = 1)`)
	buyer.press("#change button", "€8.00")
	buyer.press("#change-review .main", "Card number")
	pay("pm_card_visa", "Order details")
	buyer.check("change-1-parking")

	buyer.open(first)
	buyer.until("the page has settled", shows("Saved on this device"))
	buyer.press("#change-order", "Tickets to exchange")
	buyer.click("[name=ticket]")
	buyer.click(`[value="tier:Stalls"]`)
	buyer.check("change-2-choice")
	buyer.press("#change button", "€15.00")
	buyer.check("change-3-review")
	buyer.press("#change-review .main", "Card number")
	pay("pm_card_visa_chargeDeclined", "declined")
	buyer.check("change-4-declined")
	defer s.kill(s.leader("quartet"))()
	pay("pm_card_visa", "Replaced by")
	buyer.check("change-5-upgraded")
	buyer.open(first)
	buyer.until("the first link shows the exchange", shows("Replaced by"))
	buyer.check("change-6-first-order")

	cashier := &organizerTab{tab: visit(t, s.Addresses[0], screen{name: "1280", width: 1280, height: 900})}
	cashier.open(strings.TrimPrefix(s.Dashboard, s.Addresses[0]))
	cashier.open("/dashboard/events/quartet/orders/" + order)
	cashier.click(`#actions a[href="#reseat-exchange"]`)
	cashier.press(`#reseat-exchange a[href$="/change"]`, "Tickets to exchange")
	cashier.click("[name=ticket]")
	cashier.eval("mark a seat in the stalls", `void [...document.querySelectorAll('.seatmap input:enabled')].at(-1).click()`)
	cashier.check("change-7-counter")
	cashier.press("#change button", "Collected €15.00 in cash")
	cashier.click("[value=cash]")
	cashier.check("change-8-counter-review")
	cashier.cardForDocs("exchange-review.png", "#confirm-change")
	cashier.press("#confirm-change button", "Payment: Cash")
	cashier.check("change-9-counter-order")
	cashier.open("/dashboard/events/quartet/sell/cash-report")
	cashier.untilText("the cash is counted", "main", "€15.00")
	cashier.open("/dashboard/events/quartet/reports/statement")
	// Two tickets at 45.00 with fees of 2.00, and parking at 8.00.
	cashier.untilText("the gross", "#statement", "€102.00")
	cashier.check("change-10-statement")
	cashier.cardForDocs("statement.png", "#statement")
	cashier.wellBehaved()
}
