package dashboard_test

import (
	"strings"
	"testing"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/input/timezone"
)

// startsAt gives an event a start in Berlin.
func startsAt(local string) func(*eventspec.Spec) {
	return func(s *eventspec.Spec) {
		s.TimeZone = eventspec.TimeZone{Name: "Europe/Berlin", Release: timezone.Release()}
		s.Details.Venue.Name = "Hall"
		s.Details.Starts, _ = timezone.Parse(local, s.TimeZone.Name)
	}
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
	const prices = "/dashboard/events/ball/edit/prices"
	owner.get(prices).want(200, `value="Acme Ltd"`, `value="1.50"`, `value="8.1"`, "CHF")
	owner.form(prices).send("checkout.fees.per_seat", "").saved()
	owner.get(prices).want(200, `value="Acme Ltd"`).lacks(`value="1.50"`)

	owner.get(gala + "/edit/prices").lacks("Acme Ltd")
	owner.form(gala+"/edit/prices").send("checkout.tax.percent", "0").confirm()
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
}

func TestAnOwnerWritesToTheHolders(t *testing.T) {
	s := newSite(t, startsAt("2041-03-22 19:30"))
	owner := s.as(holdfast.RoleOwner)
	const page = gala + "/write"
	words := []string{"subject", "Come by tram", "text", "The car park is closed."}
	owner.post(page, words...).want(200, "There is nobody to send it to").lacks("Send to")
	s.sell(0)
	s.sell(1, 2)
	owner.post(page, "text", "The car park is closed.").want(422, "Fill this in", "The car park is closed.")
	key := owner.post(page, words...).want(200, "Not sent yet", "Send to 1 person", "Nothing has been written").
		find(`name="key" value="(\w+)"`)
	for range 2 {
		sent := owner.post(page, append(words, "key", key)...).want(200, "on its way", "to 1 person")
		if n := strings.Count(sent.text, `<details class="sent">`); n != 1 {
			t.Errorf("%d mails are listed", n)
		}
	}
	s.as(holdfast.RoleBoxOffice).get(page).want(200, "Come by tram").lacks("Preview the mail")

	owner.post(gala+"/date/cancel", "cancel-text", "Our singer is ill.").want(200, "\nOur singer is ill.\n",
		`name="cancel-text" value="Our singer is ill."`)
}
