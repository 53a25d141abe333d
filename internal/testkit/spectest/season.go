package spectest

import (
	"pgregory.net/rapid"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
)

// SeasonShow draws a valid part of a show that has only a season: see eventspec.Show.Split.
func SeasonShow(t *rapid.T) eventspec.Show {
	box := eventspec.Section{Name: "Box", Tier: eventspec.TierOf(0), Rows: []eventspec.Row{{Label: "A", First: 1, Seats: 4}}, Whole: true}
	shared := eventspec.Spec{
		Name:        "club",
		Currency:    "eur",
		Tiers:       []eventspec.Tier{{Name: "Seats", PriceMinor: 3000}},
		Sections:    []eventspec.Section{{Name: "Terrace", Tier: eventspec.TierOf(0), Capacity: 100}, box},
		Allocations: []eventspec.Allocation{{Name: "Season seats", Spans: []eventspec.Span{{Last: 49}}}},
	}
	return eventspec.Show{Spec: shared, Dates: []eventspec.Date{{
		Name:   "club-season",
		Image:  eventspec.Image{Hash: [32]byte{1}, Width: 16, Height: 9},
		Prices: []eventspec.TierPrice{{Tier: "Seats", PriceMinor: rapid.Int64Range(0, eventspec.PriceMinorMax).Draw(t, "price")}},
		Season: &eventspec.DateSeason{
			Season:        eventspec.Season{Games: []string{"club-1", "club-2"}, Allocation: "Season seats"},
			AllDates:      rapid.Bool().Draw(t, "all dates"),
			Phases:        []eventspec.Phase{{Name: "Members", Opens: eventspec.LocalTime{UnixMs: 1}}},
			SeatsPerBuyer: rapid.Uint16Range(1, 8).Draw(t, "limit"),
		},
	}}}
}

// Season draws a valid description of a season.
func Season(t *rapid.T) eventspec.Spec {
	show := SeasonShow(t)
	return show.Event(&show.Dates[0])
}
