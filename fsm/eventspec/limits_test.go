package eventspec_test

import (
	"errors"
	"fmt"
	"math"
	"strings"
	"testing"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/testkit/spectest"
)

func wantRefusedOnlyBeyond(t *testing.T, limit int, field string, validate func(n int) error) {
	t.Helper()
	if err := validate(limit); err != nil {
		t.Errorf("%d is refused: %v", limit, err)
	}
	err := validate(limit + 1)
	if e, ok := errors.AsType[*holdfast.Error](err); !ok || e.Field != field {
		t.Errorf("%d: %v, want an error about %s", limit+1, err, field)
	}
}

func TestSpecsCanHaveExactlyWhatTheLimitsAllow(t *testing.T) {
	opensAt := func(s *eventspec.Spec, offsetMs int) {
		s.Details.Starts.UnixMs = 2 * eventspec.OffsetMsMax
		opens := eventspec.LocalTime{Relative: true, OffsetMs: int64(offsetMs)}
		s.Phases = []eventspec.Phase{{Name: "general", Opens: opens}}
		s.ResolveTimes()
	}
	for name, c := range map[string]struct {
		limit int
		field string
		set   func(s *eventspec.Spec, n int)
	}{
		"time after the start": {eventspec.OffsetMsMax, "phases[0].opens", opensAt},
		"time before the start": {eventspec.OffsetMsMax, "phases[0].opens",
			func(s *eventspec.Spec, n int) { opensAt(s, -n) }},
		"entrances": {eventspec.EntrancesMax, "entrances", func(s *eventspec.Spec, n int) {
			for i := range n {
				s.Entrances = append(s.Entrances, fmt.Sprint("Gate ", i))
			}
		}},
		"add-ons of an order": {eventspec.AddOnsPerOrderMax, "tiers[1].per_order", func(s *eventspec.Spec, n int) {
			s.Tiers = append(s.Tiers, eventspec.Tier{Name: "Parking", AddOn: true, PerOrderMax: uint8(n)})
			s.Sections = append(s.Sections, eventspec.Section{Name: "Parking", Tier: eventspec.TierOf(1), Capacity: 99})
		}},
		"seats in rows with an aisle": {eventspec.IrregularSeatsMax, "sections", func(s *eventspec.Spec, n int) {
			for n > 0 {
				seats := uint16(50 + n%50)
				runs := []eventspec.SeatRun{{Seats: 1, Prefix: "x"}, {Seats: seats - 1, First: 1, Step: 1, Aisle: true}}
				row := eventspec.Row{Label: fmt.Sprint(n), Seats: seats, Runs: runs}
				s.Sections[0].Rows = append(s.Sections[0].Rows, row)
				n -= int(seats)
			}
		}},
	} {
		t.Run(name, func(t *testing.T) {
			wantRefusedOnlyBeyond(t, c.limit, c.field, func(n int) error {
				s := spectest.Wide(0, 1)
				c.set(&s, n)
				return s.Validate()
			})
		})
	}
}

func TestShowIsSplitWhereItExceedsALimit(t *testing.T) {
	manySeats := spectest.Wide(0, 0)
	manySeats.Sections[0].Capacity = eventspec.ShowUnitsMax / 4
	longText := spectest.Wide(0, 1)
	longText.Details.Description = strings.Repeat("🎭", eventspec.DescriptionMax)
	for name, c := range map[string]struct {
		spec  eventspec.Spec
		dates int // that fit
	}{
		"seats": {manySeats, 4},
		"rows":  {spectest.Wide(0, eventspec.ShowPartsMax/64-1), 64}, // the section is a part too
		"bytes": {longText, eventspec.ShowBytesMax / len(longText.Append(nil))},
	} {
		t.Run(name, func(t *testing.T) {
			show := eventspec.Show{Spec: c.spec}
			for i := range c.dates + 1 {
				show.Dates = append(show.Dates, eventspec.Date{Name: fmt.Sprint("date-", i)})
			}
			wantRefusedOnlyBeyond(t, c.dates, "dates", func(n int) error {
				return new(show.Only(show.Dates[:n])).Validate()
			})
			want := []eventspec.Show{show.Only(show.Dates[:c.dates]), show.Only(show.Dates[c.dates:])}
			if parts := show.Split(math.MaxInt); !eventspec.Equal(parts, want) {
				t.Errorf("%d parts, the first with %d dates; want 2 and %d", len(parts), len(parts[0].Dates), c.dates)
			}
		})
	}
}
