package office_test

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/client/eventfile"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/office/eventplan"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
	"github.com/holdfast-db/holdfast/internal/testkit/testcluster"
)

// applyShow applies a show, and checks that nothing is left to do.
func applyShow(t *testing.T, c *client.Client, show eventspec.Show) {
	t.Helper()
	// Under the race detector, a show at the limit of seats can need more than the client's default timeout.
	ctx, cancel := context.WithTimeout(t.Context(), 5*time.Minute)
	defer cancel()
	plan, err := eventplan.PlanFile(ctx, c, eventfile.FileOf(show))
	must(t, err)
	_, err = plan.Apply(ctx, c)
	must(t, err)
	plan, err = eventplan.PlanFile(ctx, c, eventfile.FileOf(show))
	must(t, err)
	if plan.Changes() {
		t.Error("a part of the show was not applied")
	}
}

func tour(t *testing.T) eventspec.Show {
	file, err := eventfile.Parse("show", []byte(`name: tour
currency: eur
venue: {name: Park, time_zone: Europe/Berlin}
tiers: [{name: A, price: 0}]
sections: [{name: Floor, tier: A, capacity: 5}]
dates: [{starts: 2091-03-12 19:30}, {starts: 2091-03-13 19:30}]
`))
	must(t, err)
	file.NameNewDates(nil)
	return file.Show()
}

// The edited file fits into one command, but the seats that the shard has do not.
func TestShowCanShrinkToTheLimitOfSeats(t *testing.T) {
	c := testcluster.New(t, testcluster.Config{}).Client()
	show := tour(t)
	show.Spec.Sections[0].Capacity = eventspec.ShowUnitsMax/2 + 1
	applyShow(t, c, show)
	for _, d := range show.Dates { // from now on, the shard keeps removed seats
		must(t, conn.Of(c).Send(t.Context(), client.Named(d.Name), &command.SetSale{State: holdfast.SaleOpen}))
	}
	show.Spec.Sections[0].Capacity--
	applyShow(t, c, show)
	show.Spec.Title = "A later edit"
	applyShow(t, c, show)
}

func TestShowBeyondTheLimitOfBytesIsAppliedInParts(t *testing.T) {
	show := tour(t)
	for i := range show.Dates {
		section := eventspec.Section{Name: fmt.Sprint("Stalls ", i), Tier: eventspec.TierOf(0)}
		for row := range rune(command.ShowBytesMax / 2 / holdfast.LabelBytesMax) {
			label := strings.Repeat(string('𠀀'+row), holdfast.LabelMax)
			section.Rows = append(section.Rows, eventspec.Row{Label: label, First: 1, Seats: 1})
		}
		show.Dates[i].Plan = fmt.Sprint("plan-", i)
		plan := eventspec.SeatingPlan{Name: show.Dates[i].Plan, Sections: []eventspec.Section{section}}
		show.Plans = append(show.Plans, plan)
	}
	applyShow(t, testcluster.New(t, testcluster.Config{}).Client(), show)
}
