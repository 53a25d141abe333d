package office_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-db/holdfast/client/admin"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/input/timezone"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
)

// startsAt gives an event a start in Berlin.
func startsAt(local string) func(*eventspec.Spec) {
	return func(s *eventspec.Spec) {
		s.TimeZone = eventspec.TimeZone{Name: "Europe/Berlin", Release: timezone.Release()}
		s.Details.Venue.Name = "Hall"
		s.Details.Starts, _ = timezone.Parse(local, s.TimeZone.Name)
	}
}

// addEvent puts a copy of the site's event on sale.
func (s *site) addEvent(name, title string, starts time.Time) holdfast.EventRef {
	spec := s.current().Spec
	spec.Name = name
	spec.Title = title
	startsAt(starts.Format("2006-01-02 15:04"))(&spec)
	return s.cluster.LoadEvent(spec)
}

// berlin returns a time of day in Berlin, some days after the cluster's day.
func (s *site) berlin(days, hour int) time.Time {
	today := timezone.In(s.cluster.Wall().UnixMilli(), "Europe/Berlin")
	return time.Date(today.Year(), today.Month(), today.Day()+days, hour, 0, 0, 0, today.Location())
}

// setClocks moves the clocks of the cluster and of the frontend.
func (s *site) setClocks(to time.Time) {
	s.cluster.SetWall(to)
	s.ahead.Store(int64(time.Until(to)))
}

func TestTheFirstPageHasTonightTheComingDatesAndTheWeeksSales(t *testing.T) {
	s := newSite(t)
	s.setClocks(s.berlin(1, 12))
	s.addEvent("yesterday", "Old Evening", s.berlin(7, 20)) // has no end, so it is not over for 24 hours
	s.addEvent("club", "After Midnight", s.berlin(9, 1))
	s.addEvent("tomorrow", "Next Evening", s.berlin(9, 20))
	s.event = s.addEvent("today", "Big Evening", s.berlin(8, 20))
	s.sell(0)
	s.setClocks(s.berlin(8, 12))
	s.sell(1, 2)

	for role, buttons := range map[holdfast.UserRole]string{
		holdfast.RoleOwner:     "sell scanner orders door write",
		holdfast.RoleBoxOffice: "sell scanner orders door",
		holdfast.RoleViewer:    "door",
		holdfast.RoleCheckIn:   "scanner door",
	} {
		p := s.as(role).get("/dashboard/").want(200, "<b>0</b> of 3")
		if has := strings.Contains(p.text, "<b>3</b> of 20"); has == (role == holdfast.RoleCheckIn) {
			t.Errorf("%s has the sales figures: %t", role, has)
		}
		tonight, coming, _ := strings.Cut(p.text, "Upcoming shows")
		if !strings.Contains(tonight, "Big Evening") || !strings.Contains(tonight, "After Midnight") ||
			!strings.Contains(coming, "Next Evening") || !strings.Contains(coming, "Winter Gala") {
			t.Errorf("%s: the dates are in the wrong parts of\n%s", role, p.text)
		}
		p.matches(`(?s)<h2>Last night</h2>.*?class="title"[^>]*>([^<]+)`, "Old Evening")
		for button := range strings.FieldsSeq("sell scanner orders door write") {
			if has := strings.Contains(p.text, "/club/"+button+`"`); has != strings.Contains(buttons, button) {
				t.Errorf("%s has the button %s: %t", role, button, has)
			}
		}
		if role == holdfast.RoleCheckIn {
			p.lacks("€", "Sales")
		} else {
			p.matches(`<dt>(?:Today|Yesterday|Last 7 days|Previous 7 days)</dt><dd><b>([^<]+)`, "€50.00 | €0.00 | €50.00 | €25.00")
			p.matches(`<title>\w+ \d+ \w+: (€[1-9][^<]+)`, "€25.00 | €50.00")
		}
	}
}

func TestTheFirstPageHasLastNightsFigures(t *testing.T) {
	s := newSite(t)
	s.setClocks(s.berlin(1, 12))
	s.addEvent("earlier", "Two Nights Ago", s.berlin(1, 20))
	s.event = s.addEvent("play", "Evening Play", s.berlin(2, 20))
	s.sell(0, 1, 2)
	const figures = `<dt>(?:Sold|Checked in|Revenue)</dt><dd><b>([^<]+)`
	const lastNight = `(?s)<section class="card last-night">(.*)Check-in</a>`
	// An event without an end is among the coming ones in the morning, and among the past ones from the evening.
	for _, now := range []time.Time{s.berlin(3, 8), s.berlin(3, 23)} {
		s.setClocks(now)
		p := s.as(holdfast.RoleViewer).get("/dashboard/").part(lastNight).want(200, "Last night", "Evening Play").lacks("Two Nights Ago")
		p.matches(figures, "3 | 0 | €75.00")
		s.as(holdfast.RoleCheckIn).get("/dashboard/").part(lastNight).matches(figures, "0")
	}
	s.setClocks(s.berlin(1, 8))
	s.as(holdfast.RoleViewer).get("/dashboard/").want(200).lacks("Last night")
}

func TestALongRunHasOneCardAndLeavesRoomForOtherShows(t *testing.T) {
	s := newSite(t, startsAt("2041-03-22 19:30"))
	owner := s.as(holdfast.RoleOwner)
	s.addEvent("later", "Later Play", time.Date(2042, 5, 1, 20, 0, 0, 0, time.UTC))
	owner.form(gala+"/edit/details").attach("image", "a.png", pngOf(4, 3)).send().confirm()
	owner.post(gala+"/edit/copy", "weeks", "20").want(200, "Dates added: 20")

	p := owner.get("/dashboard/").want(200, "21 upcoming dates")
	p.matches(`<h3><a class="title" href="([^<]+)`, gala+`/dates">Winter Gala | /dashboard/events/later">Later Play`)
	p.matches(`<time [^>]+>\w+ (\d+ \w+)`, "22 Mar | 29 Mar | 1 May")
	s.stranger().await(p.find(`<img class="poster" src="([^"]+)"`), "\xff\xd8") // a JPEG
}

// At any moment, the venues are on two or three different days, and the server can be on only one of them.
func TestTonightIsTheDayOfEachVenue(t *testing.T) {
	s := newSite(t)
	zones := []string{"Pacific/Auckland", "Europe/Berlin", "America/Los_Angeles"}
	day := s.berlin(5, 12).Format(time.DateOnly)
	for i, zone := range zones {
		spec := s.current().Spec
		spec.Name = fmt.Sprint("tour-", i)
		spec.Title = fmt.Sprint("Tour Stop ", i)
		spec.TimeZone = eventspec.TimeZone{Name: zone, Release: timezone.Release()}
		spec.Details.Venue.Name = "Hall"
		var err error
		spec.Details.Starts, err = timezone.Parse(day+" 20:00", zone)
		s.must(err)
		s.cluster.LoadEvent(spec)
	}
	end := s.berlin(6, 6)
	for now := s.berlin(4, 0); now.Before(end); now = now.Add(3 * time.Hour) {
		s.setClocks(now)
		tonight, coming, _ := strings.Cut(s.as(holdfast.RoleViewer).get("/dashboard/").want(200).text, "Upcoming shows")
		for i, zone := range zones {
			local := timezone.In(now.UnixMilli(), zone)
			today := local.Format(time.DateOnly)
			if today > day {
				continue
			}
			title := fmt.Sprint("Tour Stop ", i)
			got := [2]bool{strings.Contains(tonight, title), strings.Contains(coming, title)}
			if want := [2]bool{today == day, today < day}; got != want {
				t.Errorf("at %s in %s, the date of %s is tonight and upcoming: %v, want %v", local, zone, day, got, want)
			}
		}
	}
}

func TestListsOfEventsReadOnlyWhatTheyShow(t *testing.T) {
	s := newSite(t)
	s.setClocks(s.berlin(1, 12))
	var old []holdfast.EventRef
	for i := range 3 {
		old = append(old, s.addEvent(fmt.Sprint("old-", i), fmt.Sprint("Old Play ", i), s.berlin(1+i, 20)))
	}
	for i := range 55 {
		s.addEvent(fmt.Sprint("new-", i), fmt.Sprintf("New Play %02d", i), s.berlin(100-i, 20))
	}
	s.setClocks(s.berlin(10, 12))
	s.must(admin.Of(s.client).OffloadEvent(s.Context(), old[0]))
	owner := s.as(holdfast.RoleOwner)
	owner.post("/dashboard/events/new-0/edit/copy", "title", "Rehearsal", "starts", "2091-07-01T20:00").want(200)
	get := func(path string, readsMax int64) page {
		t.Helper()
		before := s.reads.Load()
		p := owner.get(path)
		if n := s.reads.Load() - before; n > readsMax {
			t.Errorf("%s reads %d events, want at most %d", path, n, readsMax)
		}
		return p
	}

	get("/dashboard/", 12).want(200, "New Play 54", "New Play 43").lacks("New Play 42", "Old Play", "Tonight")
	first := get("/dashboard/events", 50).want(200, "New Play 54", "New Play 05").lacks("New Play 04", "Old Play")
	if s.reads.Load() < 50 {
		t.Fatal("the reads of the list were not counted")
	}
	get(first.find(`rel="next" href="([^"]+)"`), 7).want(200, "New Play 04", "Winter Gala").lacks("New Play 05", `rel="next"`)
	past := get("/dashboard/events?list=past", 2).want(200, "Old Play 0", "Finished").lacks("New Play")
	if strings.Index(past.text, "Old Play 2") > strings.Index(past.text, "Old Play 0") {
		t.Error("the past events do not begin with the latest")
	}
	get("/dashboard/events?list=drafts", 1).want(200, "Rehearsal").lacks("Play")
	get("/dashboard/events?search=37+PLAY", 1).want(200, "New Play 37")
	get("/dashboard/events?search=37+play%ff", 1).want(200, "New Play 37")
	none := get("/dashboard/events?search=old-0", 0).want(200, "No upcoming event was found")
	get(none.find(`href="([^"]+)">Search the past`), 0).want(200, "Old Play 0")
	owner.get("/dashboard/events?organization=rival").want(404)
	owner.get("/dashboard/events?cursor=7").want(400, "Cursor")
}

func TestTheEditorStartsFromTheDefaults(t *testing.T) {
	s := newSite(t)
	owner := s.as(holdfast.RoleOwner)
	const defaults = "/dashboard/organization/defaults"
	owner.get(gala+"/edit/publish").want(200, "no tax rate")
	owner.post(defaults, "seller_name", "Acme Ltd", "fee_per_seat", "1,50").want(422, "needs its currency", "Acme Ltd")
	owner.post(defaults, "seller_name", "Acme Ltd", "fee_per_seat", "1,50", "currency", "chf", "tax_percent", "8,1",
		"tax_included", "yes").want(200, "Saved", `value="8.1"`, " checked>")
	s.as(holdfast.RoleBoxOffice).get(defaults).want(403)

	owner.form("/dashboard/new").send("title", "Ball", "starts", "2041-03-12T19:30", "venue.time_zone", "Europe/Zurich")
	const prices = "/dashboard/events/ball/edit/payment"
	owner.get(prices).want(200, `value="Acme Ltd"`, `value="1.50"`, `value="8.1"`, "CHF")
	owner.form(prices).send("checkout.fees.per_seat", "").saved()
	owner.get(prices).want(200, `value="Acme Ltd"`).lacks(`value="1.50"`)

	owner.get(gala + "/edit/payment").lacks("Acme Ltd")
	owner.form(gala+"/edit/payment").send("checkout.tax.percent", "0").confirm()
	owner.get(gala + "/edit/publish").lacks("no tax rate")
}

func TestAnOwnerRepeatsADateAndCopiesAShow(t *testing.T) {
	s := newSite(t, startsAt("2041-03-22 19:30"))
	owner := s.as(holdfast.RoleOwner)
	const page = gala + "/edit/copy"
	owner.post(page, "weeks", "two").want(422, "whole number", `value="two"`)
	owner.post(page, "weeks", "2").want(200, "Dates added: 2", "Friday, 5 April 2041, 19:30")
	owner.post(page, "weeks", "2").want(200, "has all these dates", "3 dates")
	owner.post(page, "title", "Summer Gala", "starts", "2041-07-01T20:00", "name", "Summer!").want(422, `id="name-about"`,
		`value="Summer Gala"`)
	copied := owner.post(page, "title", "Summer Gala", "starts", "2041-07-01T20:00").want(200, "This is the copy", "Draft")
	if !strings.Contains(copied.Request.URL.Path, "/summer-gala-2041-07-01/") {
		t.Errorf("the copy is at %s", copied.Request.URL.Path)
	}
	owner.post(page, "title", "Чайка", "starts", "2041-08-01T20:00").want(200, "/gala-2041-08-01/")
}

func TestACancelledEventThatIsRepeatedLeadsToItsNewDates(t *testing.T) {
	s := newSite(t, startsAt("2041-03-22 19:30"))
	owner := s.as(holdfast.RoleOwner)
	owner.post(gala+"/date/cancel", "cancel-text", strings.Repeat("演", 4002)).want(200, "shorten it by 2 ")
	s.must(conn.Of(s.client).Send(t.Context(), s.event, &command.CancelEvent{Confirm: true}))
	s.stranger().await("/e/gala", "cancelled")

	const next = "/e/gala-2041-03-29"
	added := owner.post(gala+"/edit/copy", "weeks", "1").want(200, "/e/gala/dates<")
	owner.post(added.Request.URL.Path, "open", "yes").want(200, "Share this link", "/e/gala/dates<")
	s.stranger().await("/e/gala", next) // the cancelled date leads to the new one
}

func TestAnOwnerWritesToTheHolders(t *testing.T) {
	s := newSite(t, startsAt("2041-03-22 19:30"))
	owner := s.as(holdfast.RoleOwner)
	const page = gala + "/write"
	words := []string{"subject", "Come by tram", "text", "The car park is closed."}
	owner.post(page, words...).want(200, "There are no recipients").lacks("Send to")
	s.sell(0)
	s.sell(1, 2)
	owner.post(page, "text", "The car park is closed.").want(422, "Fill this in", "The car park is closed.")
	key := owner.post(page, words...).want(200, "Not sent yet", "Send to 1 person", "No emails have been sent").
		find(`name="key" value="(\w+)"`)
	for range 2 {
		sent := owner.post(page, append(words, "key", key)...).want(200, "on its way", "to 1 person")
		if n := strings.Count(sent.text, `<details class="sent">`); n != 1 {
			t.Errorf("%d emails are listed", n)
		}
	}
	s.as(holdfast.RoleBoxOffice).get(page).want(200, "Come by tram").lacks("Preview the email")

	owner.post(gala+"/date/cancel", "cancel-text", "Our singer is ill.").want(200, "\nOur singer is ill.\n",
		`name="cancel-text" value="Our singer is ill."`)
}

func TestTheFirstPageHasTheWeeksSalesByShow(t *testing.T) {
	s := newSite(t)
	s.setClocks(s.berlin(1, 12))
	s.sell(0) // in the week before
	past := s.addEvent("past", "Closed Play", s.berlin(8, 20))
	s.setClocks(s.berlin(8, 12))
	s.sell(1)
	refunded := s.sellAtCounter(s.event, holdfast.SoldForCash)
	_, err := conn.Of(s.client).Submit(t.Context(), s.event, &command.Refund{Order: refunded, Reason: holdfast.RefundOrganizer})
	s.must(err)
	s.event = past
	s.sell(0, 1)
	ofAnother := s.current().Spec
	ofAnother.Name = "rival"
	ofAnother.Organization = "bolt"
	s.sellAtCounter(s.cluster.LoadEvent(ofAnother), holdfast.SoldForCash)
	s.setClocks(s.berlin(3, 12))

	viewer := s.as(holdfast.RoleViewer)
	viewer.get("/dashboard/").want(200, "<td>Total<td>3<td>€75.00").
		matches(`<td class="show">(.*)`, "Closed Play<td>2<td>€50.00 | Winter Gala<td>1<td>€25.00")
	sales := "/dashboard/api/sales?by_show=true&days=31&from=" + s.berlin(-20, 12).Format(time.DateOnly)
	viewer.get(sales).want(200, `"past"`, `"gala"`).lacks(`"rival"`)
	rival := s.signIn(holdfast.User{Organization: "bolt", Email: "bolt@example.org", Role: holdfast.RoleViewer})
	rival.get(sales).want(200, `"rival"`).lacks(`"past"`, `"gala"`)
	viewer.get("/dashboard/api/sales?by_show=true&days=32").want(400, "1 to 31")
}
