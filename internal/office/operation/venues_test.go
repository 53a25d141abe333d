package operation

import (
	"fmt"
	"strings"
	"testing"

	"github.com/holdfast-db/holdfast/client/eventfile"
	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

func TestASavedPlanReachesADateOnlyAfterAConfirmation(t *testing.T) {
	s := newShop(t)
	barn := organizer.VenueRef{Venue: "barn"}
	save := func(name, rows string) organizer.Venue {
		return do(s, organizer.SaveSeatingPlan, organizer.SeatingPlanFile{SeatingPlanRef: organizer.SeatingPlanRef{VenueRef: barn, Plan: name},
			Data: []byte("{tiers: [box, all], sections: [{name: Box, tier: box, capacity: 1}, {name: Floor, tier: all, rows: " + rows + "}]}")})
	}
	do(s, organizer.SaveVenue, organizer.VenueDetails{VenueRef: barn, Name: "Shed", TimeZone: "UTC"})
	save("Small", "A x 5")
	save("Large", "A-B x 10")
	do(s, organizer.SaveVenue, organizer.VenueDetails{VenueRef: barn, Name: "Barn", City: "Turku", TimeZone: "Europe/Helsinki"})
	dates := `dates:
  - {name: small, starts: 2091-05-01 20:00, venue: {saved: barn}}
  - {name: large, starts: 2091-05-02 20:00, venue: {saved: barn, plan: Large}}`
	s.refuses(s.owner, stepOf(organizer.CreateEvent, organizer.EventFile{File: runFile + dates}), holdfast.Invalid, `category "box"`)
	file := organizer.EventFile{File: strings.Replace(runFile, `"50.00"}`, `"50.00"}, {name: box, price: 90}`, 1) + dates}
	s.refuses(s.frontend("rival"), stepOf(organizer.CreateEvent, file), holdfast.Invalid, "no saved venue")
	do(s, organizer.CreateEvent, file)
	describe := func(date string) []any {
		e := s.event(date)
		return []any{e.City, e.Venue, e.StartsAt.UTC().Hour(), e.Tiers[0].Capacity, e.Tiers[1].Capacity}
	}
	s.equal("the default plan", describe("small"), "[Turku Barn 17 5 1]")
	s.mustNotChange(file)

	s.equal("the plans", save("Large", "A-C x 10").Plans, "[{Small 6 [box all]} {Large 31 [box all]}]")
	update := organizer.EventUpdate{EventAction: organizer.EventAction{Event: "run"}, EventFile: file,
		Version: do(s, organizer.PlanEvent, file).Version}
	s.refuses(s.owner, stepOf(organizer.UpdateEvent, update), holdfast.ConfirmationRequired, "large gets")
	s.equal("before the confirmation", describe("large"), "[Turku Barn 17 20 1]")
	update.Confirm = true
	do(s, organizer.UpdateEvent, update)

	left := do(s, organizer.DeleteSeatingPlan, organizer.SeatingPlanRef{VenueRef: barn, Plan: "Small"}).Plans
	s.equal("the plan that is left", left, "[{Large 31 [box all]}]")
	do(s, organizer.DeleteVenue, barn)
	s.equal("the venues", do(s, organizer.ListVenues, organizer.None{}).Items, "[]")
	s.equal("in the end", describe("large"), "[Turku Barn 17 30 1]")
	s.mustNotChange(s.exported("run"))
}

func TestARepetitionNeverGetsThePlanOfAnotherVenue(t *testing.T) {
	s := newShop(t)
	file := runFile + `plans: [{name: Barn, sections: [{name: Loft, tier: all, capacity: 5}]}]
dates: [{name: home, starts: 2091-05-01 20:00}, {name: away, starts: 2091-05-02 20:00, venue: {name: Barn, plan: Barn}}]`
	do(s, organizer.CreateEvent, organizer.EventFile{File: file})
	do(s, organizer.PublishEvent, organizer.EventAction{Event: "run"})
	s.cancel("away")
	s.edit("run", func(e *eventfile.Event) {
		e.Tiers[0].ID = ""
		e.Tiers[0].Name = "other"
		e.Sections[0].Tier = "other"
	})
	repeat := organizer.Repetition{EventRef: organizer.EventRef{Event: "away"}, Weeks: 1}
	s.refuses(s.owner, stepOf(organizer.RepeatDate, repeat), holdfast.EventConflict, "seating plan of this date")
}

func TestReviewAndChecksWarnOfWhatComesApart(t *testing.T) {
	s := newShop(t)
	do(s, organizer.CreateEvent, organizer.EventFile{File: sponsoredFestival})
	smaller := organizer.EventFile{File: strings.Replace(sponsoredFestival, "capacity: 5", "capacity: 1", 1)}
	s.equal("warnings", do(s, organizer.PlanEvent, smaller).Warnings, "[Friday has no room for 1 tickets of the allocations]")

	do(s, organizer.CreateEvent, organizer.EventFile{File: runFile + `dates: [{name: d1, starts: 2091-05-01 20:00}, {starts: 2091-05-02 20:00}]
phases: [{name: Ballot, opens: 2090-01-01 10:00, ballot: {closes: 30d before start}}]`})
	if checks := fmt.Sprint(do(s, organizer.CheckEvent, organizer.EventRef{Event: "d1"})); !strings.Contains(checks, "a ballot of its own") {
		t.Errorf("the checks: %s, want it to contain %q", checks, "a ballot of its own")
	}
}
