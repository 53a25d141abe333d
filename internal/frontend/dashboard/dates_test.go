package dashboard_test

import (
	"testing"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

const secondDate = "gala-2041-03-13-1930"

// addDates gives the site's event a start and two further dates, and publishes them.
func addDates(owner *browser) {
	owner.form("/dashboard/events/gala/edit/details").send("add", "dates").send("add", "dates").
		send("starts", "2041-03-12T19:30", "venue.name", "Hall", "venue.time_zone", "Europe/Berlin",
			"dates[#1].starts", "2041-03-14T15:00", "dates[#2].starts", "2041-03-13T19:30").confirm()
	owner.get("/dashboard/events/gala/edit/publish").want(200, "Publish 2 dates")
	owner.post("/dashboard/events/gala/edit/publish", "open", "yes").want(200, "published and on sale")
}

func TestAShowIsEditedOnceAndListedOnce(t *testing.T) {
	s := newSite(t)
	owner := s.as(holdfast.RoleOwner)
	addDates(owner)
	owner.get("/dashboard/").want(200, "3 dates", "60 free")
	owner.get("/dashboard/events/gala/dates").want(200, "Wednesday, 13 March 2041, 19:30", "Thursday, 14 March 2041")

	// One edit changes all dates, from the page of any. A colleague's change of another field is kept.
	stale := owner.form("/dashboard/events/gala/edit/details")
	owner.form("/dashboard/events/"+secondDate+"/edit/prices").send("tiers[stalls].price", "30.00").confirm()
	stale.send("title", "Spring Gala", "dates["+secondDate+"].doors", "2041-03-13T19:00").confirm()
	dates, err := s.client.Dates(s.Context(), new(s.current()))
	s.must(err)
	for i, e := range dates {
		if e.Spec.Title != "Spring Gala" || e.Spec.Tiers[0].PriceMinor != 30_00 ||
			e.Spec.Details.Doors.IsSet() != (i == 1) {
			t.Errorf("%s: %q for %d, doors %v", e.Name, e.Spec.Title, e.Spec.Tiers[0].PriceMinor, e.Spec.Details.Doors)
		}
	}

	owner.form("/dashboard/events/gala/edit/details").send("dates["+secondDate+"].starts", "2041-03-13T18:00").
		wrong("dates["+secondDate+"].starts", "in order")
	owner.form("/dashboard/events/gala/edit/details").send("dates["+secondDate+"].remove", "on").
		is(422, "buyers may have seen the date "+secondDate)

	// A new date is a draft until it is published, and can be removed again, even on its own page.
	owner.form("/dashboard/events/gala/edit/details").send("add", "dates").
		send("dates[#1].starts", "2041-03-15T19:30").confirm()
	const draft = "gala-2041-03-15-1930"
	owner.form("/dashboard/events/"+draft+"/edit/details").send("dates["+draft+"].remove", "on").confirm()
	owner.get("/dashboard/events/gala/dates").want(200, "3 dates")
	owner.form("/dashboard/events/gala/edit/file").send().saved()
}
