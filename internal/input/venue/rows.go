// Package venue converts seating plans between holdfast's YAML format, the JSON format of the pretix ticketing system,
// and CSV with one line per seat.
package venue

import (
	"errors"
	"math"
	"slices"
	"strings"

	"github.com/holdfast-db/holdfast/client/eventfile"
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

// numbering counts the pairs of consecutive seats whose numbers differ by one, and by two.
type numbering struct{ ones, twos int }

func (n *numbering) count(seats []eventspec.Seat) {
	for i := 1; i < len(seats); i++ {
		switch low, high, ok := eventfile.SeatNumbers(seats[i-1].Label, seats[i].Label); {
		case ok && high-low == 1:
			n.ones++
		case ok && high-low == 2:
			n.twos++
		}
	}
}

// stepOf returns whether a row counts in ones or in twos. A short row does not show that: 17 and 19 may be neighbours,
// or lack 18. It counts in twos only if its section does too.
func stepOf(seats []eventspec.Seat, section numbering) int {
	var row numbering
	row.count(seats)
	if row.twos > row.ones && (row.twos >= 3 || section.twos > section.ones) {
		return 2
	}
	return 1
}

const (
	// seatDistance is the usual distance between neighbours, in the unit of eventspec.Point.
	seatDistance = 250
	// Neighbours that are nearer than overlapDistance overlap on the map, and beyond farDistance they get lost on it.
	overlapDistance = 200
	farDistance     = 600
	// Seats that are more than aisleFactor times the usual distance apart are no neighbours.
	aisleFactor = 1.8
)

// neighbourDistances returns the distance between each seat and the next.
func neighbourDistances(points []eventspec.Point) (distances []float64) {
	for i := 1; i < len(points); i++ {
		distances = append(distances, math.Hypot(float64(points[i].X-points[i-1].X), float64(points[i].Y-points[i-1].Y)))
	}
	return distances
}

// median returns 0 for no values.
func median(values []float64) float64 {
	if len(values) == 0 {
		return 0
	}
	return slices.Sorted(slices.Values(values))[(len(values)-1)/2]
}

// findAisles marks an aisle wherever two consecutive seats are no neighbours: they are much further apart than is usual
// in their row, or their numbers jump and their positions, if any, are not close. It warns of jumps, which are guesses.
func findAisles(out *eventfile.PlanWriter, section, row string, seats []eventspec.Seat, points []eventspec.Point,
	usual numbering) {
	distances := neighbourDistances(points)
	typical := median(distances)
	var jumps []string
	step := stepOf(seats, usual)
	for i := 1; i < len(seats); i++ {
		a := seats[i-1].Label
		b := seats[i].Label
		switch {
		case len(distances) > 0 && distances[i-1] > aisleFactor*typical:
			seats[i].Aisle = true
		case len(distances) > 0 && distances[i-1] <= aisleFactor*seatDistance:
		case eventfile.SeatsBetween(a, b, step):
			seats[i].Aisle = true
			jumps = append(jumps, a+" and "+b)
		}
	}
	if len(jumps) > 0 {
		out.Warn("row %s of section %q: the numbers jump, so these seats are not sold as neighbours: %s", row, section,
			strings.Join(jumps[:min(len(jumps), 5)], ", "))
	}
}
