package office_test

import (
	"path"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/client/admin"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
)

const (
	secondDate           = "gala-2041-03-13-1930"
	settingsOfSecondDate = "/dashboard/events/" + secondDate + "/edit/date"
)

// addDates gives the site's event a start and two further dates, and publishes them.
func addDates(owner *browser) {
	owner.form(gala+"/edit/details").send("starts", "2041-03-12T19:30", "venue.name", "Hall", "venue.time_zone", "Europe/Berlin").confirm()
	owner.form(gala+"/edit/dates").send("add", "dates").send("add", "dates").
		send("dates[#1].day", "2041-03-14", "dates[#1].time", "15:00", "dates[#2].day", "2041-03-13", "dates[#2].time", "19:30").confirm()
	owner.get("/dashboard/events/gala/edit/publish").want(200, "Publish 2 dates")
	owner.post("/dashboard/events/gala/edit/publish", "open", "yes").want(200, "published and on sale")
}

func TestAShowIsEditedOnceAndListedByDate(t *testing.T) {
	s := newSite(t)
	owner := s.as(holdfast.RoleOwner)
	addDates(owner)
	owner.get("/dashboard/").want(200, "3 upcoming dates", "Wed 13 Mar 2041", "20 available")
	owner.get("/dashboard/events/gala/dates").want(200, "Wednesday, 13 March 2041, 19:30", "Thursday, 14 March 2041")

	// One edit changes all dates, from the page of any. A colleague's change of another field is kept.
	stale := owner.form(gala + "/edit/dates")
	owner.form("/dashboard/events/"+secondDate+"/edit/prices").send("tiers[stalls].price", "30.00").confirm()
	owner.form(gala+"/edit/details").send("title", "Spring Gala").confirm()
	stale.send("dates["+secondDate+"].doors", "19:00").confirm()
	dates, err := s.client.Dates(s.Context(), new(s.current()))
	s.must(err)
	for i, e := range dates {
		if e.Spec.Title != "Spring Gala" || e.Spec.Tiers[0].PriceMinor != 30_00 ||
			e.Spec.Details.Doors.IsSet() != (i == 1) {
			t.Errorf("%s: %q for %d, doors %v", e.Name, e.Spec.Title, e.Spec.Tiers[0].PriceMinor, e.Spec.Details.Doors)
		}
	}

	owner.form(gala+"/edit/dates").send("dates["+secondDate+"].time", "18:00").
		wrong("dates["+secondDate+"].time", "in order")
	owner.form(gala+"/edit/dates").send("dates["+secondDate+"].remove", "on").is(422,
		"buyers may have seen the date “Wednesday, 13 March 2041, 19:30")

	// A new date is a draft until it is published, and can be removed again, even on its own page.
	owner.form(gala+"/edit/dates").send("add", "dates").send("dates[#1].day", "2041-03-15", "dates[#1].time", "19:30").confirm()
	const draft = "gala-2041-03-15-1930"
	owner.form("/dashboard/events/"+draft+"/edit/dates").send("dates["+draft+"].remove", "on").confirm()
	owner.get("/dashboard/events/gala/dates").want(200, "3 dates")
	owner.form("/dashboard/events/gala/edit/file").send().saved()
}

// An exchange books nothing. The credit note for an exchanged ticket continues the series of the date that has sold it.
func TestAnExchangedTicketIsInTheBooksOnce(t *testing.T) {
	t.Parallel()
	s := newSite(t, func(gala *eventspec.Spec) {
		gala.PaymentRules.Mode = holdfast.ModeLive
		gala.PaymentRules.TaxFree = true
		gala.Seller = eventspec.Seller{Name: "Acme Ltd", Address: "1 High Street", TaxID: "DE1"}
	})
	owner := s.as(holdfast.RoleOwner)
	support := s.as(holdfast.RoleSupport)
	auditor := s.as(holdfast.RoleAuditor)
	addDates(owner)
	s.cluster.SetWall(time.Date(2040, 6, 15, 12, 0, 0, 0, time.UTC))
	order := gala + "/orders/" + s.sell(0, 1).String()
	const receipts = "/dashboard/ledger/receipts.csv?period=2040&show=gala"
	before := auditor.get(receipts).want(200, "E1-000001", "2041-03-12 19:30", "50.00").text

	support.get(order).want(200, `/change">Exchange<`)
	support.get(order+"/change").want(200, "Wednesday, 13 March 2041", `name="ticket" value="2">`)
	support.post(order+"/change", "date", secondDate, "ticket", "2", "seat", "4", "seat", "5").want(200, "Select one seat")
	support.post(order+"/change", "date", secondDate, "ticket", "2").want(200, "Tell the buyer", "stays valid for the old date")
	for range 2 { // the form is sent twice
		support.post(order+"/change", "key", "k", "date", secondDate, "ticket", "2", "seat", "4", "difference", "0").
			want(200, "The order was changed", "Großmann", "Replaced by")
	}
	exchanged := support.get(order).want(200).find(`href="(/dashboard/events/` + secondDate + `/orders/ord_\w+)/change"`)
	support.post(gala+"/orders", "query", "grossmann").want(200, order, "(another date)").lacks(exchanged)
	support.post("/dashboard/events/"+secondDate+"/orders", "query", "grossmann").want(200, exchanged, "(another date)").lacks(order)
	auditor.get(receipts).want(200, before, "E1-000002,credit_note,exchange,E1-000001", "-25.00", "E2-000001,receipt")

	date, err := s.client.Event(s.Context(), holdfast.EventRef{Name: secondDate})
	s.must(err)
	id, err := holdfast.ParseOrderID(path.Base(exchanged))
	s.must(err)
	_, err = conn.Of(s.client).Submit(s.Context(), date.EventRef, &command.Refund{Order: id, Reason: holdfast.RefundOrganizer})
	s.must(err)
	auditor.get(receipts).want(200, "E2-000002,credit_note,refund,E2-000001").lacks("E1-000003", "E3-")
}

// exchangeSecondTicket sells two tickets for cash, and exchanges the second for seat 4 of secondDate. It returns both orders.
func (s *site) exchangeSecondTicket(b *browser) (payer, exchanged string) {
	s.Helper()
	h, err := s.client.StaffHold(s.Context(), client.StaffHoldRequest{Event: s.event,
		Selections: []client.Selection{client.SeatIndexes{0, 1}}})
	s.must(err)
	_, err = s.client.Sell(s.Context(),
		client.SellRequest{Event: s.event, Hold: h.ID, SaleKind: holdfast.SoldForCash, Amount: h.Total()})
	s.must(err)
	payer = gala + "/orders/" + h.ID.Order().String()
	b.post(payer+"/change", "date", secondDate, "ticket", "2", "seat", "4", "difference", "0").want(200, "The order was changed")
	return payer, b.get(payer).want(200).find(`href="(/dashboard/events/` + secondDate + `/orders/ord_\w+)/change"`)
}

// The ticket has the number 1 in its own order, and 2 in the order that has paid.
func TestTheRefundOfAnExchangedTicketIsShownFirst(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	owner := s.as(holdfast.RoleOwner)
	addDates(owner)
	_, exchanged := s.exchangeSecondTicket(owner)
	owner.post(exchanged+"/refund/preview", "ticket", "1").want(200, "seat 5<td>€25.00", "Pay €25.00 out in cash")
}

func TestPayingOutForACancelledDateLeavesTheOtherTicketsValid(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	owner := s.as(holdfast.RoleOwner)
	addDates(owner)
	payer, exchanged := s.exchangeSecondTicket(owner)
	owner.post("/dashboard/events/"+secondDate+"/date/cancel", "confirm", secondDate).want(200)
	pending := "/dashboard/events/" + secondDate + "/orders?state=refund_due"
	owner.get(pending).want(200, exchanged)
	owner.get(exchanged).want(200, "You owe the buyer €25.00")
	for range 2 {
		owner.post(exchanged+"/pay-out", "key", "k", "refund", "1", "reference", "till 1").
			want(200, "the buyer has been refunded", "· till 1").lacks("You owe")
	}
	owner.get(payer).want(200, `name="ticket" value="1"`, ">Paid<")
	owner.get(pending).want(200).lacks(exchanged)
}

func TestADateCanTakeTheTimeOfACancelledOrPostponedOne(t *testing.T) {
	s := newSite(t)
	owner := s.as(holdfast.RoleOwner)
	addDates(owner)
	owner.post("/dashboard/events/"+secondDate+"/date/cancel", "confirm", secondDate).want(200)
	owner.form(gala+"/edit/dates").is(200, "1 more that cannot be changed here").send("dates["+thirdDate+"].day", "2041-04-01").confirm()
	for day, clock := range map[string]string{"2041-03-13": "19:30", "2041-03-14": "15:00"} {
		owner.form(gala+"/edit/dates").send("add", "dates").send("dates[#1].day", day, "dates[#1].time", clock).confirm()
	}
	owner.get("/dashboard/events/gala/dates").want(200, secondDate+"-2", thirdDate+"-2")

	// What is shared names the show, from whichever date it is taken.
	owner.get("/dashboard/events/"+thirdDate+"/edit/publish").want(200, "/e/gala/dates<")
}

func TestADateGetsItsOwnPriceInTheForm(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	owner := s.as(holdfast.RoleOwner)
	addDates(owner)
	owner.form(settingsOfSecondDate).send("dates["+secondDate+"].price.stalls", "40").
		is(200, "Dates › Wednesday, 13 March 2041, 19:30 › Own price: stalls", "This date changes").confirm()
	owner.form("/dashboard/events/gala/edit/prices").send("tiers[stalls].price", "30").confirm()
	for name, want := range map[string]int64{"gala": 30_00, secondDate: 40_00} {
		if got := s.named(name).Spec.Tiers[0].PriceMinor; got != want {
			t.Errorf("%s costs %d, want %d", name, got, want)
		}
	}
}

func TestARepeatedDateCostsWhatItsOriginalDoes(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	owner := s.as(holdfast.RoleOwner)
	addDates(owner)
	owner.form(settingsOfSecondDate).send("dates["+secondDate+"].price.stalls", "40").confirm()
	owner.post("/dashboard/events/"+secondDate+"/edit/copy", "weeks", "1").want(200)
	if got := s.named("gala-2041-03-20-1930").Spec.Tiers[0].PriceMinor; got != 40_00 {
		t.Errorf("the new date costs %d", got)
	}
}

func TestADatesOwnPriceIsNotTheShows(t *testing.T) {
	t.Parallel()
	owner := newSite(t).as(holdfast.RoleOwner)
	addDates(owner)
	owner.form(settingsOfSecondDate).send("dates["+secondDate+"].price.stalls", "10").confirm()
	if got := owner.form(gala + "/edit/prices").values.Get("tiers[stalls].price"); got != "25.00" {
		t.Errorf("the show costs %s", got)
	}
}

func TestAnExchangedTicketIsCalledSoAtItsOldDoorAndIsNotPromisedAReturn(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	owner := s.as(holdfast.RoleOwner)
	addDates(owner)
	payer, exchanged := s.exchangeSecondTicket(owner)
	code := owner.get(payer).find(`<h1>Order (\w+)<`)
	scan := strings.NewReader(`{"ticket": "` + code + `-2", "door": "North"}`)
	owner.read(owner.http.Post(s.url+"/dashboard/api/events/gala/scans", "application/json", scan)).want(200, `"verdict":"exchanged"`)

	// It was paid in cash, which only staff can give back.
	owner.post(exchanged+"/refund", "ticket", "1").want(200, "Refund: Cash")
}

func TestACorrectedAddressReachesTheOrdersOfAnExchange(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	owner := s.as(holdfast.RoleOwner)
	addDates(owner)
	payer, exchanged := s.exchangeSecondTicket(owner)
	for _, order := range []string{payer, exchanged} {
		owner.post(order+"/buyer", "name", "Ann", "email", "typo@example.org").want(200)
	}
	owner.post(exchanged+"/buyer", "email", "ann@example.org").want(200, "ann@example.org")
	owner.get(payer).want(200, `value="ann@example.org"`)
	owner.post(payer+"/buyer", "email", "ann@example.com").want(200, "ann@example.com")
	owner.get(exchanged).want(200, `value="ann@example.com"`)
}

func TestAFailedRefundShowsOnTheLinkedOrder(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	owner := s.as(holdfast.RoleOwner)
	addDates(owner)
	payer, answer := s.sellByCard()
	owner.post(payer+"/change", "date", secondDate, "ticket", "1", "seat", "4", "difference", "0").want(200, "The order was changed")
	exchanged := owner.get(payer).want(200).find(`href="(/dashboard/events/` + secondDate + `/orders/ord_\w+)/change"`)
	owner.post(exchanged+"/refund", "ticket", "1").want(200)
	answer(holdfast.EffectFailed)
	cashier := s.as(holdfast.RoleBoxOffice)
	cashier.get(exchanged).want(200, "The refund of €25.00 failed").lacks("Retry the refund")
	cashier.get(payer).want(200, ">Exchanged<", `</b> <span class="pill bad">Refund failed`, exchanged+"/pay-out") // the event's alert leads here
	cashier.post(exchanged+"/pay-out", "refund", "1", "by", "cash").want(200, "the buyer has been refunded", ">Refunded<")
	owner.post(exchanged+"/pay-out", "refund", "1", "by", "cash").want(200, "nothing was recorded")
}

func TestDatesBeyondTheQuotaAreNotAddedInPart(t *testing.T) {
	t.Parallel()
	s := newSite(t, startsAt("2041-03-22 19:30"))
	s.must(admin.Of(s.client).PutOrganization(t.Context(),
		holdfast.Organization{Name: "acme", PaymentAccounts: []string{"acct_test"}, Quotas: holdfast.Quotas{Events: 3}}))
	owner := s.as(holdfast.RoleOwner)
	owner.post(gala+"/edit/copy", "weeks", "4").lacks("only partly")
	if dates := s.current().Dates; len(dates) > 1 {
		t.Errorf("the show has the dates %v", dates)
	}
	owner.post(gala+"/edit/copy", "weeks", "2").want(200, "Dates added: 2")
}

func TestSupportExchangesButSellsNothing(t *testing.T) {
	b := newFestival(t)
	change := dunes + "/orders/" + b.sellAtFestival("Sunday ticket").ID.String() + "/change"
	support := b.as(holdfast.RoleSupport)
	upgrade := []string{"ticket", "1", "standing", "Festival pass"}
	difference := support.post(change, upgrade...).find(`name="difference" value="(\d+)"`)
	support.post(change, append(upgrade, "difference", difference, "by", "cash")...).want(200, "take payments or sell add-ons")
	support.post(change, append(upgrade, "difference", difference, "by", "waive")...).want(200, "The order was changed")
}
