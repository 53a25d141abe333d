package crowd

import (
	"testing"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/view"
	"github.com/holdfast-db/holdfast/internal/office/rehearsal"
)

func TestBuyersChooseFromTheSeatingPlanOfTheirDate(t *testing.T) {
	date := func(name string, tiers int, sections ...eventspec.Section) view.Event {
		for i := range sections {
			sections[i].Tier = eventspec.TierOf(0)
		}
		e := view.Event{Spec: eventspec.Spec{Name: name, Tiers: make([]eventspec.Tier, tiers), Sections: sections}}
		e.Layout = e.Spec.FreshLayout()
		return e
	}
	arena := date("arena", 3, eventspec.Section{Capacity: 500}, eventspec.Section{Rows: []eventspec.Row{{Seats: 50}}})
	club := date("club", 1, eventspec.Section{Rows: []eventspec.Row{{Seats: 4}}})
	b := newCrowd(Config{Frontends: []string{"http://127.0.0.1"}}, rehearsal.Brief{}, arena, club).newBuyer(waiter{}, "")
	b.chooseDate("club")
	for range 100 {
		switch want := b.firstChoice(1); {
		case want.General != nil, want.Best != nil && *want.Best.Tier > 0, len(want.Seats) > 0 && want.Seats[0] >= 4:
			t.Fatalf("the club does not have %+v", want)
		}
	}
}
