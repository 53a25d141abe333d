package office_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/fsm/view"
)

// onHold lists the available tickets of each allocation.
func onHold(e view.Event) any { return e.AvailableByAllocation[1:] }

// holdRowA gives the first four seats to the artist, on the ticked dates.
func (b *browser) holdRowA(dates ...string) {
	f := b.form(gala+"/edit/allocations").send("add", "allocations").set("allocations[#1].name", "Artist", "target", "#1")
	f.values["seat"] = []string{"0", "1", "2", "3"}
	f.values["for_dates"] = dates
	f.send().confirm()
}

func TestHoldsBelongToTheNight(t *testing.T) {
	b := newTour(t)
	b.holdRowA("gala", secondDate, thirdDate)
	b.wantOfDates("on hold", onHold, "[[4] [4] [4]]")
	b.await(gala, `data-figure="on-hold">4<`, `data-figure="available">16<`, "In baskets")

	release := b.form(atBarn+"/edit/allocations").set("target", "")
	release.values["seat"] = []string{"0", "1"}
	release.send().is(200, "This date changes").confirm()
	b.wantOfDates("after the seat map has released two", onHold, "[[4] [2] [4]]")

	b.post(gala+"/holds", "allocation", "Artist", "held", "1").want(200, "now holds 1")
	b.wantOfDates("after the table has released three", onHold, "[[1] [2] [4]]")
	b.post(atBarn+"/holds", "allocation", "Artist", "held", "3").want(200, "now holds 3")
	b.post(atBarn+"/holds", "allocation", "Artist", "held", "4", "before.held", "4").want(200, "nothing was saved") // an old page
	b.post(atBarn+"/holds", "allocation", "Artist", "held", "9").want(200, "can hold 4 without further seats", "nothing was changed")
	b.post(atBarn+"/holds", "allocation", "Artist", "held", "-1").want(200, "give a whole number")
	b.post("/dashboard/events/"+thirdDate+"/holds", "allocation", "Artist", "release", "all").want(200, "now holds 0")
	b.wantOfDates("at the end", onHold, "[[1] [3] [0]]")
	b.get(gala+"/holds").want(200, "Leeds, Barn", "<td>1<td>0<td>3", "Total<td>4<td>0<td>8")
	b.get(atBarn+"/holds").want(200, "<td>3<td>0<td>1").part(`(?s)id="holds-by-date"(.*)<tfoot>`).
		matches(`<span>(\d+)</span>`, "1 | 3 | 0")
	b.get("/dashboard/events/"+thirdDate+"/holds").want(200, "<td>0<td>0<td>4")

	b.form(gala+"/edit/details").send("title", "Another title").confirm()
	b.wantOfDates("after an edit of the show", onHold, "[[1] [3] [0]]")
	viewer := b.as(holdfast.RoleViewer)
	viewer.get(gala+"/holds").want(200, "Artist").lacks("Release all")
	viewer.post(gala+"/holds", "allocation", "Artist", "held", "0").want(403)
}

func TestAHoldForOneNightLeavesTheOthersOnSale(t *testing.T) {
	b := newTour(t)
	b.holdRowA(secondDate)
	b.wantOfDates("on hold", onHold, "[[0] [4] [0]]")
}

func TestAStandingHoldGetsOnlyAvailableTickets(t *testing.T) {
	t.Parallel()
	b := newSite(t).as(holdfast.RoleOwner)
	b.openPlan(gala+"/edit/seats").addStanding("Floor", 0).isRefused("needs either rows or a capacity")
	b.openPlan(gala+"/edit/seats").addStanding("Floor", 6).save()
	b.sell(23, 24, 25)
	add := func(quantity string) *form {
		return b.form(gala+"/edit/allocations").send("add", "allocations").
			send("allocations[#1].name", "Guests", "allocations[#1].standing:Floor", quantity)
	}
	add("4").is(422, "only 3 more tickets are available")
	add("3").confirm()
	if got := fmt.Sprint(onHold(b.current())); got != "[3]" {
		t.Errorf("the guests have %s available tickets, want 3", got)
	}
	b.post(gala+"/holds", "allocation", "Guests", "held", "1").want(200, "<td>1<td>0<td>2")
	b.post(gala+"/holds", "allocation", "Guests", "held", "3").want(200, "<td>3<td>0<td>0")
}

func TestADateHasItsOwnSettings(t *testing.T) {
	b := newTour(t)
	b.form(gala+"/edit/checkout").send("add", "add_ons").
		send("add_ons[#1].name", "Parking", "add_ons[#1].price", "8", "add_ons[#1].stock", "9").confirm()
	steward := b.as(holdfast.RoleCheckIn)
	b.signIn(holdfast.User{Organization: b.current().Spec.Organization, Email: "leeds@example.org", Role: holdfast.RoleCheckIn})
	date := "dates[" + secondDate + "]."
	b.form(settingsOfSecondDate).send(date+"tax.percent", "9", date+"add_on_price.Parking", "12", date+"door_staff", "leeds@example.org").
		is(200, "This date changes", "Own tax rate", "Parking").confirm()
	b.form(gala+"/edit/dates").send(date+"on_sale", "2040-12-01T10:00").is(200, "This date changes", "Own on-sale").confirm()
	// Renaming a price category or an add-on keeps the date's prices.
	b.form(gala+"/edit/prices").send("tiers[stalls].name", "Floor").confirm()
	b.form(gala+"/edit/checkout").send("add_ons[parking].name", "Car park").confirm()

	b.wantOfDates("tax", func(e view.Event) any { return e.Spec.PaymentRules.TaxBps == 900 }, "[false true false]")
	b.wantOfDates("parking", func(e view.Event) any { return e.Spec.Tiers[1].PriceMinor }, "[800 1200 800]")
	b.wantOfDates("sale", func(e view.Event) any { return e.Sale }, "[open draft open]")
	b.stranger().await("/e/gala/dates", "General sale from", "1 December 2040, 10:00")
	steward.get(gala + "/guests").want(200)
	steward.get(atBarn+"/guests").want(403, "not among the door staff")
	b.get(gala+"/edit/dates").want(200, "Leeds, Barn · Own prices")
}

func TestADraftDateGetsTheURLOfItsDayAndCity(t *testing.T) {
	t.Parallel()
	b := newSite(t).as(holdfast.RoleOwner)
	b.form("/dashboard/new").send("title", "Spring", "starts", "2041-03-01T20:00", "venue.time_zone", "Europe/Berlin", "venue.name", "Hall",
		"seating.template", "tour").saved()
	const first = "/dashboard/events/spring-2041-03-01-2000"
	b.form(first+"/edit/dates").send("dates[spring-2041-03-08-2000].day", "2041-03-05", "dates[spring-2041-03-08-2000].time", "19:00").saved()
	date := "dates[spring-2041-03-05-1900]."
	b.form("/dashboard/events/spring-2041-03-05-1900/edit/date").send(date+"venue.name", "Palladium", date+"venue.city", "Köln").saved()
	b.get(first+"/dates").want(200, "spring-2041-03-05-1900-koln", "spring-2041-03-15-2000").lacks("spring-2041-03-08-2000")

	// The template's waiting room has no times, so the organizer opens it, and then the sale.
	b.nameSeller(first)
	b.post(first+"/edit/publish").want(200, "published")
	b.post(first+"/open").want(200, "The waiting room is open")
	b.post(first+"/open").want(200, "The sale is open.")
	if sale := b.named("spring-2041-03-15-2000").Sale; sale != holdfast.SaleDraft {
		t.Errorf("the sale of another date is %s", sale)
	}
	b.post("/dashboard/events/spring-2041-03-15-2000/open", "dates", "all").want(200, "open on 2 dates")
	b.post(first+"/open").want(200, "nothing was changed")
}

func TestTheArenaSellsFromTheStageOutwards(t *testing.T) {
	t.Parallel()
	b := newSite(t).as(holdfast.RoleOwner)
	b.form("/dashboard/new").send("title", "Bowl", "seating.template", "arena").saved()
	var names []string
	for _, section := range b.named("bowl").Spec.Sections {
		names = append(names, section.Name)
	}
	if got := strings.Join(names, " "); got != "Floor 101 108 102 107 103 106 104 105" {
		t.Errorf("the sections sell in the order %s", got)
	}
	b.get("/dashboard/events/bowl/edit/publish").want(200).lacks("nearer the stage", "overlap")
}

func TestEveryPageOfADateLeadsToTheSamePageOfTheOthers(t *testing.T) {
	b := newTour(t)
	order := b.sell(0)
	for page, other := range map[string]string{"": "", "/guests": "/guests", "/edit/prices": "/edit/prices", "/orders/" + order.String(): "/orders"} {
		b.get(gala+page).want(200, `<a href="`+atBarn+other+`">Wed 13 Mar 2041, 19:30 · Leeds, Barn</a>`)
	}
	b.get(gala+"/dates").want(200, "Tickets sold so far", `class="line" d="M 0.0 100.0 100.0 50.0"`)
}

func TestOrdersOpensWithTheLatest(t *testing.T) {
	b := newTour(t)
	b.get("/dashboard/orders").want(200, "There are no orders yet")
	var want []string
	for seat := range holdfast.SeatIndex(3) {
		want = slices.Insert(want, 0, b.sell(seat).String())
	}
	for _, path := range []string{"/dashboard/orders", gala + "/orders"} {
		b.get(path).want(200, "Latest orders").find("(?s)(" + strings.Join(want, ".*") + ")")
	}
	b.rival().get("/dashboard/orders").want(200, "There are no orders yet")
}

func TestAStatementHasDeductionsAndMarksACancelledDate(t *testing.T) {
	b := newTour(t)
	b.sell(0, 1)
	const page = gala + "/reports/statement"
	b.post(page, "name", "Royalties", "percent", "10", "dates", "all").want(200, "Royalties: 10% of the net box office", "Leeds, Barn")
	b.post(page, "name", "Rent", "amount", "5,50").want(200, "Rent<td>−€5.50")
	b.post(page, "name", "Rent", "percent", "101").want(200, "from 0 to 100")
	b.post(page, "name", "Rent").want(200, "give an amount")
	b.as(holdfast.RoleViewer).post(page, "remove", "Rent").want(403)
	b.post(page, "remove", "Rent").want(200, "is removed").lacks("€5.50")
	b.post(page, "name", "Crew", "amount", "7", "dates", "all").want(200, "Crew<td>−€21.00")
	b.post(atBarn+"/date/cancel", "key", "cancel-barn", "confirm", secondDate).want(200)
	b.get(page+"?dates=all").want(200, "Crew (Tue 12 Mar 2041, 19:30 · Hall)<td>−€7.00", "Crew (Thu 14 Mar 2041, 15:00 · Hall)<td>−€7.00").
		lacks("Crew (Wed 13 Mar")
	b.post(atBarn+"/reports/statement", "name", "Cancellation fee", "amount", "9").want(200, "Cancellation fee<td>−€9.00")
	b.get(page+"?dates=all").want(200, "Leeds, Barn (cancelled)<td>0<td>0", "Total<td>40<td>2<td>0", "VAT by rate")
	for format, begins := range map[string]string{"pdf": "%PDF-", "xlsx": "PK", "csv": "\ufeffDate,Starts,City,Venue,Status,Part,Item"} {
		if file := b.body("/dashboard/api/events/gala/statement/export?dates=all&format=" + format).String(); !strings.HasPrefix(file, begins) {
			t.Errorf("the %s begins with %.40q", format, file)
		}
	}
}

func TestADateHasALimitedNumberOfDeductions(t *testing.T) {
	t.Parallel()
	b := newSite(t).as(holdfast.RoleOwner)
	for n := range holdfast.DeductionsMax {
		b.post(gala+"/reports/statement", "name", fmt.Sprint("Cost ", n), "amount", "1").want(200, "is saved")
	}
	b.post(gala+"/reports/statement", "name", "One more", "amount", "1").want(200, "can have 32 deductions")
	b.post(gala+"/reports/statement", "name", "Cost 3", "amount", "2").want(200, "−€33.00")
}

func TestTheChecksCompareTheTimesOfEveryDraftWithToday(t *testing.T) {
	t.Parallel()
	b := newSite(t).as(holdfast.RoleOwner)
	b.form("/dashboard/new").send("title", "Spring", "starts", "2041-03-01T20:00", "venue.time_zone", "Europe/Berlin", "venue.name", "Hall",
		"seating.template", "tour").saved()
	const first = "/dashboard/events/spring-2041-03-01-2000"
	b.get(first + "/edit/publish").want(200).lacks("has passed")
	b.form(first+"/edit/dates").send("dates[spring-2041-03-08-2000].on_sale", "2020-01-10T10:00").saved()
	b.get(first+"/edit/publish").want(200, "8 March 2041", "“General sale” opens on", "2020", "which has passed")
	b.form(first+"/edit/prices").send("add", "price_steps").
		send("price_steps[#1].name", "Early bird", "price_steps[#1].tier", "stalls", "price_steps[#1].price", "9",
			"price_steps[#1].until", "2021-02-03T10:00").saved()
	b.get(first+"/edit/publish").want(200, "“Early bird” ends on", "2021")
}
