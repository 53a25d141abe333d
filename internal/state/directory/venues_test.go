package directory

import (
	"testing"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/organization"
)

func TestAPlanIsReplacedOnlyInTheVersionThatWasRead(t *testing.T) {
	d := driver{t: t, m: New(Config{Shards: 1})}
	d.expect(holdfast.OK, operator, putVenue(0))
	plan := func(seats uint32) organization.SavedPlan {
		return organization.NewSavedPlan("Plan", new(spec("plan", seats)))
	}
	first := plan(10)
	for i, step := range []struct {
		plan     organization.SavedPlan
		replaces string
		want     holdfast.Outcome
		seats    int
	}{
		{first, organization.NoPlanVersion, holdfast.OK, 10},
		{plan(11), organization.NoPlanVersion, holdfast.PlanChanged, 10},
		{plan(12), first.Version(), holdfast.OK, 12},
		{plan(12), first.Version(), holdfast.OK, 12}, // a repeated request
		{plan(13), first.Version(), holdfast.PlanChanged, 12},
		{plan(14), "", holdfast.OK, 14},
	} {
		got := d.m.putSeatingPlan(&command.PutSeatingPlan{Organization: "acme", Slug: "venue-0", Plan: step.plan, Replaces: step.replaces})
		if seats := d.m.records[0].Venues[0].Plans[0].Capacity(); got != step.want || seats != step.seats {
			t.Errorf("step %d: %s and %d seats, want %s and %d", i, got, seats, step.want, step.seats)
		}
	}
}
