package browser

import (
	"image"
	"net/url"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-db/holdfast/client/email"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/office/staff"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
	"github.com/holdfast-db/holdfast/internal/testkit/webtest"
)

// venueOf gives a shop an organization with an owner and door staff.
func venueOf(t *testing.T, s *webtest.LiveShop) *venue {
	address, err := url.Parse(s.URL)
	must(t, err)
	for _, c := range []command.Command{
		&command.PutOrganization{Organization: holdfast.Organization{Name: "acme", PaymentAccounts: []string{"acct_sandbox"}}},
		&command.PutUser{User: holdfast.User{Organization: "acme", Email: "olga@example.org", Role: holdfast.RoleOwner}},
		&command.PutUser{User: holdfast.User{Organization: "acme", Email: "door@example.org", Role: holdfast.RoleCheckIn}},
	} {
		must(t, conn.Of(s.Client()).SubmitToDirectory(t.Context(), c))
	}
	return &venue{T: t, url: address, secrets: s.Secrets, now: s.Now, pages: doorPages}
}

func (v *venue) signIn(browser *tab, mail string) {
	signer := staff.Service{Config: staff.Config{AddMAC: v.secrets.AddMAC, Now: v.now}}
	link, err := signer.Link(email.MustParse(mail), time.Hour)
	must(v, err)
	browser.open("/dashboard/signin/" + link)
}

// With nothing but browsers, an organizer sets up a festival, a guest buys a pass, a day ticket and camping in one order,
// and the doors scan them on three days, the second without a network.
func TestAFestivalFromTheEditorToItsThirdDay(t *testing.T) {
	if *images == "" {
		skipIfExternal(t)
	}
	other := moonlight()
	other.Name = "other"
	s := webtest.NewLiveShop(t, "", other)
	v := venueOf(t, s)
	first := time.Now().UTC().Truncate(24 * time.Hour).Add((48 + 14) * time.Hour)
	day := func(n int) string { return first.AddDate(0, 0, n).Weekday().String() }

	o := &organizerTab{tab: visit(t, s.URL, screen{name: "1280", width: 1280, height: 900})}
	v.signIn(o.tab, "olga@example.org")
	o.open("/dashboard/new")
	o.fill("title", "Moonlight", "starts", first.Format("2006-01-02T15:04"), "venue.time_zone", "UTC", "venue.name", "Lighthouse Meadow")
	o.click(`[value=festival]`)
	o.look("festival-new")
	o.press("#continue", "The draft is created")
	o.formForDocs("editor-days.png", "days[")
	o.fill("days["+day(1)+"].capacity", "5")
	o.look("festival-days")
	o.press("#continue", "capacity")
	o.press("#continue", "Add a price type")
	o.look("festival-prices")
	o.press(`#menu a[href$="/edit/checkout"]`, "Entrances")
	o.look("festival-entrances")
	o.formForDocs("editor-entrances.png", "entrances[")
	o.formForDocs("editor-transfers.png", "transfers.")
	o.press(`#menu a[href$="/edit/publish"]`, "Publish")
	o.press("[name=open]", "published and on sale")

	guest := visit(t, s.URL, phone)
	guest.openUntil("/e/"+eventName, "the sale", `document.querySelector('.action .main[href$="/seats"]')`)
	guest.check("festival-event")
	guest.do("choose tickets", click(".action .main"), whenShown("#tickets"))
	guest.until("the buttons work", `document.readyState === 'complete'`)
	guest.do("take a pass and the second day", click(plus("0")), click(plus("2")))
	guest.untilText("the running total", "#total", "€170.00")
	guest.check("festival-list")
	screens := []image.Image{guest.image("body")}
	guest.do("go on", click("#tickets .main"), whenShown("#pay"))
	guest.until("the script runs", `!document.querySelector('#update-prices').offsetParent`)
	guest.eval("add camping", `{ const s = document.querySelector('.add-ons select'); s.value = 1; s.dispatchEvent(new Event('change')); }`)
	guest.until("one order has all three", shows("€195.00"))
	guest.check("festival-checkout")
	guest.payWith("pm_card_visa", "ada@example.org")
	guest.until("there are three codes", `document.querySelectorAll('.stub [data-code]').length === 3`)
	guest.untilText("the day ticket names its day", ".ticket:nth-child(2) .place", day(1))
	guest.check("festival-tickets")
	guest.wellBehaved()
	screens = append(screens, guest.image(".tickets"))
	codes := eval[[]string](guest, `[...document.querySelectorAll('.stub [data-code]')].map(code => code.dataset.code)`)
	pass := codes[0]
	dayTicket := codes[1]
	camping := codes[2]

	s.SetTime(first)
	gate := v.openScanner("Main gate", "127.0.0.1")
	scan := func(door, code, verdict, tone string, more ...string) {
		t.Helper()
		gate.eval("choose the door", `void(door.value = "`+door+`", door.onchange())`)
		gate.press(code, american)
		gate.says(verdict, tone, more...)
	}
	comeBack := func(hours time.Duration) {
		s.SetTime(first.Add(hours * time.Hour))
		v.signIn(gate.tab, "door@example.org")
		gate.open(doorPages + "/scanner")
		gate.untilText("the scanner is online", "#inside", "inside")
	}
	scan("Main gate", pass, "Welcome", "good")
	scan("Main gate", dayTicket, "Not for today", "bad")
	gate.check("festival-wrong-day")
	screens = append(screens, gate.image("body"))
	gate.find("Ada")
	gate.eval("let the camper in", `void [...document.querySelectorAll('#guests li')].find(li => /camping/i.test(li.textContent)).
		querySelector('button').click()`)
	gate.says("Add-on, not valid for entry", "warn")
	gate.open(doorPages + "/scanner")
	gate.untilText("the scanner is online", "#inside", "inside")
	scan("Camp site", pass, "Not for this door", "warn")
	scan("Camp site", camping, "Welcome", "good")
	comeBack(12) // two in the morning
	scan("Main gate", pass, "Already in", "warn")

	comeBack(24)
	gate.down.Store(true)
	scan("Main gate", pass, "Welcome", "good", "offline")
	scan("Main gate", pass, "Already in", "warn", "offline")
	scan("Main gate", dayTicket, "Welcome", "good", "offline")
	scan("Camp site", dayTicket, "Not for this door", "warn", "offline")
	scan("Camp site", camping, "Welcome", "good", "offline")
	gate.down.Store(false)
	gate.eval("the network is back", `void dispatchEvent(new Event('online'))`)
	gate.until("the scans are sent", `network.textContent === 'Online'`)

	gate.until("the long date is not cut off", `(p => p.scrollWidth <= p.clientWidth)(document.querySelector("header p"))`)

	comeBack(48)
	scan("Main gate", dayTicket, "Not for today", "bad")
	scan("Main gate", pass, "Welcome", "good")
	gate.wellBehaved()

	v.signIn(o.tab, "olga@example.org")
	o.open(doorPages + "/door")
	came := eval[string](o.tab, `[...document.querySelectorAll('#days td:last-child')].map(cell => cell.textContent.trim()).join()`)
	if came != "1,2,1" || strings.Contains(o.text("main"), "twice") {
		t.Errorf("on the three days came %s:\n%s", came, o.text("main"))
	}
	o.look("festival-door")
	o.open(doorPages)
	o.look("festival-overview")
	if *images != "" {
		writeImage(t, "festival.png", sideBySide(screens))
	}
}

// A visitor waits once for all dates of a tour. The favourite date is gone by then, so the wish gets the second.
func TestOneWaitingRoomForATour(t *testing.T) {
	date := func(e *eventspec.Spec, city string, days int) {
		e.Details.Show = "tour"
		e.Details.Venue.Name = city
		e.Details.Starts.UnixMs = time.Now().AddDate(0, 0, days).Truncate(time.Hour).UnixMilli()
		e.Tiers = e.Tiers[2:]
		e.Sections = []eventspec.Section{{Name: "Standing", Tier: eventspec.TierOf(0), Capacity: 2}}
	}
	s := testShop(t, func(e *eventspec.Spec) { date(e, "Kiel", 10) })
	for i, city := range []string{"Rostock", "Hamburg"} {
		spec := moonlight()
		spec.Name = strings.ToLower(city)
		date(&spec, city, 11+i)
		s.AddDate(spec)
	}

	early := visit(t, s.URL, phone)
	early.openUntil("/e/tour", "nobody waits", shows("Get tickets")+` && document.querySelectorAll('.dates li').length === 3`)
	early.check("tour-dates")
	early.do("walk in", click("#join button"))
	early.until("it is the visitor's turn", `(way => {
		if (way && !way.pressed) way.pressed = !way.click();
		return document.querySelector('.dates a[href$="/seats"]');
	})(document.querySelector('#queue .turn .main'))`) // on a busy machine the call can come too late for walking in
	early.check("tour-turn")
	early.do("choose Hamburg", click(`a[href="/e/hamburg/seats"]`), whenShown("#tickets"), click("#tickets .main"))
	early.mustOrder("Tickets × 2")

	s.PauseQueue()
	late := visit(t, s.URL, phone)
	late.openUntil("/e/tour", "the queue is paused", shows("Join the queue"))
	late.do("join", click("#join button"))
	late.until("the form for a wish is there", `document.querySelector('#wish-date-1') && document.querySelector('.polling')`)
	late.eval("name two dates", `{ const [favourite, second] = document.querySelectorAll('[name=date]')
		favourite.value = 'hamburg'
		second.value = 'rostock'
		document.querySelector('#wish [value=save]').click() }`)
	late.check("tour-wish")
	s.ResumeQueue()
	late.until("the checkout of the second date", `location.pathname === '/e/rostock/checkout'`)
	late.check("tour-checkout")
	late.until("a long date is not cut off", `(date => {
		date.textContent = "Wednesday, 29 September 2027, 19:30 to Saturday, 2 October 2027, 23:00";
		return date.scrollWidth <= date.clientWidth;
	})(document.querySelector(".crumb p span"))`)
	late.payWith("pm_card_visa", "ada@example.org")
	late.untilText("the tickets are for Rostock", ".tickets", "Rostock")
	late.wellBehaved()
}
