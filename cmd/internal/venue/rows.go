// Package venue converts seating plans between holdfast's YAML format, the JSON format of the pretix ticketing system,
// and CSV with one line per seat.
package venue

import (
	"errors"
	"math"
	"slices"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

const (
	// standardTier is the tier (price category) given to imported seats that do not specify one.
	standardTier = "Standard"
	// errorsMax is how many errors of one file are reported.
	errorsMax = 20
)

func joinErrors(errs []error) error { return errors.Join(errs[:min(len(errs), errorsMax)]...) }

// newRow builds a row from seats that each name their own tier. If all seats name the same tier, that tier is stored on
// the row instead.
func newRow(label string, section holdfast.TierIndex, seats []eventspec.Seat, points []eventspec.Point) eventspec.Row {
	tier := seats[0].Tier.Index()
	if slices.ContainsFunc(seats, func(s eventspec.Seat) bool { return s.Tier.Index() != tier }) {
		tier = section
	}
	for i := range seats {
		if seats[i].Tier.Index() == tier {
			seats[i].Tier = eventspec.TierRef{}
		}
	}
	if tier == section {
		tier = holdfast.AnyTier
	}
	row := eventspec.NewRow(label, eventspec.TierOf(tier), seats)
	row.Points = slices.Clone(points)
	return row
}

// findAisles marks an aisle wherever the gap between two adjacent seats is much wider than is usual in their row.
func findAisles(seats []eventspec.Seat, points []eventspec.Point) {
	if len(points) < 3 {
		return
	}
	distance := func(i int) float64 {
		return math.Hypot(float64(points[i].X-points[i-1].X), float64(points[i].Y-points[i-1].Y))
	}
	all := make([]float64, 0, len(points)-1)
	for i := 1; i < len(points); i++ {
		all = append(all, distance(i))
	}
	slices.Sort(all)
	usual := all[(len(all)-1)/2]
	for i := 1; i < len(points); i++ {
		seats[i].Aisle = distance(i) > 1.8*usual
	}
}
