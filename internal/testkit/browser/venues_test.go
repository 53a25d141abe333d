package browser

import (
	"strings"
	"testing"
	"time"

	"github.com/chromedp/chromedp"

	"github.com/holdfast-db/holdfast/internal/input/timezone"
	"github.com/holdfast-db/holdfast/internal/testkit/webtest"
)

func (o *organizerTab) saveVenue(name, city, zone string) {
	o.t.Helper()
	o.open("/dashboard/organization/venues")
	o.fill("name", name, "city", city, "time_zone", zone)
	o.press(`[value=save]`, "Add its seating plan")
	o.press(`a.button[href*="/venues/plan"]`, "Start from a template")
	planTab{o}.rest()
}

// With nothing but browsers, an organizer sets up a tour of three venues in two time zones with one ballot, marks seats on
// the map, adds a date and postpones one. A fan wins a wheelchair space in the city of their choice, and pays on a phone.
func TestATourFromItsVenuesToATicket(t *testing.T) {
	if *images == "" {
		skipIfExternal(t)
	}
	other := moonlight()
	other.Name = "other"
	addBallot(&other, time.Now().AddDate(1, 0, 0)) // so that the shop sends emails
	s := &ballotShop{LiveShop: webtest.NewLiveShop(t, "", other), t: t, addresses: map[*tab]string{}}
	s.SetTime(time.Now())
	day := func(days int) string { return time.Now().AddDate(0, 0, days).Format("2006-01-02T") + "20:00" }
	o := &organizerTab{tab: visit(t, s.URL, screen{name: "1280", width: 1280, height: 900})}
	venueOf(t, s.LiveShop).signIn(o.tab, "olga@example.org")

	p := planTab{o}
	o.saveVenue("City Hall", "Leeds", "Europe/London")
	o.click("#plan-empty button")
	p.push("[data-template=theatre]")
	p.save()
	o.saveVenue("Cable Hall", "Helsinki", "Europe/Helsinki")
	p.upload("#plan-upload", "cable.csv", []byte("section,row,seat,tier\nStalls,A,1,Stalls\nStalls,A,2,Stalls\n"))
	p.save()
	o.saveVenue("Usher Hall", "Edinburgh", "Europe/London")
	p.upload("#plan-upload", "usher.yaml", []byte("{tiers: [Stalls], sections: [{name: Stalls, tier: Stalls, rows: A-F x 20}]}"))
	p.save()
	o.open("/dashboard/organization/venues")
	o.look("tour-1-venues")

	o.open("/dashboard/new")
	o.fill("title", "Moonlight", "starts", day(60), "venue.pick", "city-hall/Standard")
	o.press("#continue", "The draft is created")
	addDate := func(row string, days int, venue string) {
		t.Helper()
		o.press(`[name=add][value=dates]`, "Paste a fixture list")
		date, clock, _ := strings.Cut(day(days), "T")
		o.fill(row+".day", date, row+".time", clock, row+".venue.pick", venue)
	}
	o.press(`#menu a[href$="/edit/dates"]`, "Paste a fixture list")
	addDate("dates[#1]", 62, "usher-hall/Standard")
	addDate("dates[#2]", 64, "cable-hall/Standard")
	o.press("#continue", "Helsinki, Cable Hall (new)")
	o.look("tour-2-review")
	o.press("[name=confirm]", "Saved")
	nameOn := func(days int, city string) string {
		return eventName + "-" + strings.Replace(day(days), "T20:00", "-2000-", 1) + city
	}
	edinburgh := nameOn(62, "edinburgh")
	o.open("/dashboard/events/" + edinburgh + "/edit/date")
	o.fill("dates["+edinburgh+"].price.Stalls", "65")
	o.look("tour-2-date")
	o.press("#continue", "Own prices")

	o.open("/dashboard/events/" + edinburgh + "/edit/seats")
	p.rest()
	p.push("[data-mode=seats]")
	p.drag(seatOf("Stalls", 0, 0))
	p.push("[data-mark=wheelchair]")
	p.drag(seatOf("Stalls", 0, 1), seatOf("Stalls", 0, 3))
	o.untilText("three seats are selected", "#plan-selected", "3 seats")
	p.push("[data-mark=companion]")
	o.look("tour-3-map")
	p.save()
	o.press("h1 a", "Edit the plan")

	o.press(`#menu a[href$="/edit/phases"]`, "Add a phase")
	o.press(`[name=add]`, "Who may buy")
	o.click(named("phases[#1].ballot"))
	o.press(`[name=add]`, "Who may buy")
	london, err := timezone.Load("Europe/London")
	must(t, err)
	s.closes = time.Now().Add(6 * time.Hour).Truncate(time.Minute)
	o.fill("phases[#1].name", "Ballot", "phases[#1].opens", day(-2), "phases[#1].ballot.beacon", "none",
		"phases[#1].ballot.closes", s.closes.In(london).Format("2006-01-02T15:04"),
		"phases[#2].name", "General sale", "phases[#2].opens", day(8), "phases[#2].closes.amount", "1")
	o.press(".save [name=stay]", "The draw, then winners pay")
	o.look("tour-4-sale")
	o.press(`#menu a[href$="/edit/publish"]`, "Publish 3 dates")
	o.press("#publish", "published")

	o.press(`#menu a[href$="/edit/dates"]`, "Paste a fixture list")
	addDate("dates[#1]", 65, ":like:"+nameOn(64, "helsinki"))
	o.look("tour-5-dates")
	o.press("#continue", "This date changes")
	o.press("[name=confirm]", "Saved")
	o.press(`#menu a[href$="/edit/publish"]`, "Publish")
	o.press("#publish", "published")
	o.open("/dashboard/events/" + edinburgh + "/date")
	o.fill("starts", day(200))
	o.press(`form[action$="/postpone"] button`, "“General sale” closes on")
	o.look("tour-6-postponement")
	o.press(`form[action$="/postpone"] button`, "has its new date")
	o.open("/dashboard/events/" + edinburgh + "/dates")
	o.look("tour-7-all-dates")

	fan := &organizerTab{tab: visit(t, s.URL, phone)}
	s.addresses[fan.tab] = "ada@example.org"
	fan.openUntil("/e/"+eventName+"/dates", "four dates", `document.querySelectorAll('.dates li').length === 4`)
	fan.check("tour-8-cities")
	fan.do("go to the ballot", click(`a[href$="/ballot"]`), whenShown("#sign-in"),
		chromedp.SendKeys(chromedp.CSS("#link-email"), "ada@example.org"), click("#sign-in button"), whenShown(".notice"))
	s.openEmail(fan.tab, `/signin/link\S+`)
	fan.until("no other city is ticked", `document.querySelector('[name=any_date]')?.checked === false`)
	fan.fill("date", edinburgh, "wheelchairs", "1")
	fan.check("tour-9-entry")
	fan.press("#enter button", "Edinburgh, Usher Hall")
	s.closeEntries()
	fan.openUntil("/e/"+eventName+"/ballot", "the digest", `document.querySelector('#digest')`)
	s.SetTime(s.closes.Add(time.Hour))
	fan.openUntil("/e/"+eventName+"/ballot", "the offer", `document.querySelector('#ballot').dataset.screen === 'offered'`)
	fan.untilText("the offer names the city", "#ballot", "Edinburgh")
	fan.check("tour-10-won")
	fan.press("#ballot button.main", "€130.00")
	fan.payWith("pm_card_visa", "ada@example.org")
	fan.orderShown()
	fan.until("the tickets", shows("Usher Hall, Edinburgh")+" && "+shows("Wheelchair space"))
	fan.check("tour-11-tickets")
	fan.wellBehaved()
}
