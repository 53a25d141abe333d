package eventfile_test

import (
	"fmt"
	"time"

	"github.com/holdfast-db/holdfast/client/eventfile"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
)

func ExampleEvent_Build() {
	file, err := eventfile.Event{
		Name:     "gala",
		Currency: "eur",
		Rules:    eventfile.HoldRules{HoldTTL: 8 * time.Minute},
		Tiers:    []eventfile.Tier{{Name: "Gallery", Price: "20.00"}, {Name: "Box", Price: "200.00"}},
		Sections: []eventfile.Section{
			{Name: "Boxes", Tier: "Box", Rows: eventfile.Rows{
				{Rows: "A-B", Seats: "1-4"},
				{Row: "C", Seats: "1-4", Tier: "Gallery"},
			}},
			{Name: "Standing", Tier: "Gallery", Capacity: 100},
		},
	}.Build()
	if err != nil {
		fmt.Println(err)
		return
	}
	spec := file.Spec
	fmt.Println(spec.Capacity(), "tickets, held for", spec.HoldRules.HoldTTLMs, "ms")
	for i, row := range spec.Sections[0].Rows {
		fmt.Println(row.Label, spec.Tiers[spec.TierAt(eventspec.SeatLocation{Row: i})].PriceMinor)
	}
	// Output:
	// 112 tickets, held for 480000 ms
	// A 20000
	// B 20000
	// C 2000
}
