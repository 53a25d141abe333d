package eventspec

import (
	"testing"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

func TestMoreTicketsCome(t *testing.T) {
	const hour = 3_600_000
	at := func(h int64) LocalTime { return LocalTime{UnixMs: h * hour} }
	only := func(a holdfast.AllocationIndex) []holdfast.AllocationIndex { return []holdfast.AllocationIndex{a} }
	available := holdfast.Counts{Available: 1}
	held := holdfast.Counts{Held: 1}
	gone := holdfast.Counts{Sold: 1, Blocked: 1}
	waves := []Phase{
		{Opens: at(1), Allocations: only(1)},
		{Opens: at(4), Allocations: only(2)},
		{Opens: at(6), WaitingRoom: true},
	}
	withPause := []Phase{{Opens: at(1), Closes: at(3)}, {Opens: at(7), Closes: at(8)}}
	for name, c := range map[string]struct {
		phases        []Phase
		release, ends int64 // release is that of the second allocation
		counts        []holdfast.Counts
		want          int64
	}{
		"the next wave":                       {waves, 0, 0, []holdfast.Counts{available, gone, available}, 4},
		"an empty wave is skipped":            {waves, 0, 0, []holdfast.Counts{available, gone, gone}, 6},
		"held seats may come back":            {waves, 0, 0, []holdfast.Counts{held, gone, gone}, 6},
		"all waves are sold":                  {waves, 0, 0, []holdfast.Counts{gone, gone, gone}, 0},
		"seats on sale now are not more":      {waves, 0, 0, []holdfast.Counts{gone, available, gone}, 0},
		"a release":                           {nil, 5, 0, []holdfast.Counts{gone, available, available}, 5},
		"seats that are never released":       {nil, 5, 0, []holdfast.Counts{gone, available, gone}, 0},
		"a release that is past":              {nil, 1, 0, []holdfast.Counts{gone, gone, available}, 0},
		"a release after the event":           {nil, 5, 4, []holdfast.Counts{gone, gone, available}, 0},
		"a release between phases":            {withPause, 5, 0, []holdfast.Counts{gone, gone, available}, 7},
		"a release after the last phase ends": {withPause, 9, 0, []holdfast.Counts{gone, gone, available}, 0},
	} {
		s := Spec{
			Phases:      c.phases,
			Allocations: []Allocation{{}, {Release: at(c.release)}},
			Details:     Details{Ends: at(c.ends)},
		}
		if got := s.MoreTicketsMs(2*hour, c.counts); got != c.want*hour {
			t.Errorf("%s: at hour %g, want %d", name, float64(got)/hour, c.want)
		}
	}
}
