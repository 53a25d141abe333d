package planeditor

import (
	"math"
	"math/cmplx"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
)

// A vector is a position or a direction in the unit of package floorplan, with x as its real part. Multiplying turns it.
type vector = complex128

func vectors(flat Points) []vector {
	all := make([]vector, len(flat)/2)
	for i := range all {
		all[i] = complex(float64(flat[2*i])/10, float64(flat[2*i+1])/10)
	}
	return all
}

// tenths converts a vector. A position that is too far stays so, and the plan is refused.
func tenths(v vector) Points {
	round := func(f float64) int32 {
		return int32(math.Round(max(min(10*f, eventspec.CoordinateMax+1), -eventspec.CoordinateMax-1)))
	}
	return Points{round(real(v)), round(imag(v))}
}

func dot(a, b vector) float64 { return real(a)*real(b) + imag(a)*imag(b) }

func scaled(v vector, factor float64) vector { return v * complex(factor, 0) }

func mean(all []vector) (sum vector) {
	for _, v := range all {
		sum += v
	}
	return scaled(sum, 1/float64(len(all)))
}

// rightOf returns the direction to the right of an audience with this turn. Times 1i, that is the direction to its back.
func rightOf(turn float64) vector { return cmplx.Rect(1, turn*math.Pi/180) }

// centreOfArc returns the centre of the circle through the ends and the middle of a row. It reports false for a straight row.
func centreOfArc(row []vector) (vector, bool) {
	const bulgeMin = 1.2 // more than rounding explains
	a := row[len(row)/2] - row[0]
	b := row[len(row)-1] - row[0]
	cross := imag(cmplx.Conj(a) * b)
	if math.Abs(cross) <= bulgeMin*cmplx.Abs(b) {
		return 0, false
	}
	return row[0] + (scaled(b, dot(a, a))-scaled(a, dot(b, b)))/complex(0, 2*cross), true
}

// isRing reports whether the last seat of a row is beside its first, as at a table.
func isRing(row []vector) bool {
	return len(row) > 2 && cmplx.Abs(row[len(row)-1]-row[0]) < 1.2*cmplx.Abs(row[1]-row[0])
}
