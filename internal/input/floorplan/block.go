package floorplan

import (
	"math"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
)

// gangway is the space between two sections that stand side by side.
const gangway = 2 * SeatPitch

// Block says where the rows of a section are. They are centred one behind the other, and an aisle is one seat wide.
type Block struct {
	X, Y float64 // the middle of the first row
	Turn float64 // degrees clockwise around that point; at 0 the audience looks up
	// Radius bends the rows around a point that is this far in front of the first row; 0 means straight rows.
	Radius float64
}

// Place sets the Points of the rows that have none.
func (b Block) Place(rows []eventspec.Row) {
	for i := range rows {
		if len(rows[i].Points) > 0 {
			continue
		}
		for _, x := range offsets(&rows[i]) {
			rows[i].Points = append(rows[i].Points, b.at(x, float64(i*RowPitch)).inTenths())
		}
	}
}

// Next returns the block for a section with the same rows that stands beside this one, on the audience's right.
func (b Block) Next(rows []eventspec.Row) Block {
	step := 0.0
	for i := range rows {
		w := width(&rows[i]) + gangway
		if b.Radius > 0 {
			w *= b.Radius / (b.Radius + float64(i*RowPitch))
		}
		step = max(step, w)
	}
	return b.shift(step)
}

// shift moves the block along its first row.
func (b Block) shift(x float64) Block {
	to := b.at(x, 0)
	b.X = to.x
	b.Y = to.y
	if b.Radius > 0 {
		b.Turn -= x / b.Radius * 180 / math.Pi
	}
	return b
}

// at returns the position that is x from the middle of a row, which is depth behind the first row.
func (b Block) at(x, depth float64) vector {
	r := b.Radius + depth
	if b.Radius > 0 {
		angle := x / r
		x = r * math.Sin(angle)
		depth = r*math.Cos(angle) - b.Radius
	}
	sin, cos := math.Sincos(b.Turn * math.Pi / 180)
	return vector{b.X + x*cos - depth*sin, b.Y + x*sin + depth*cos}
}

func width(row *eventspec.Row) float64 {
	spaces := int(row.Seats)
	for _, run := range row.Runs {
		if run.Aisle {
			spaces++
		}
	}
	return float64(spaces * SeatPitch)
}

// offsets returns each seat's distance from the middle of its row.
func offsets(row *eventspec.Row) []float64 {
	all := make([]float64, 0, row.Seats)
	x := (SeatPitch - width(row)) / 2
	add := func(seats int) {
		for range seats {
			all = append(all, x)
			x = x + SeatPitch
		}
	}
	for _, run := range row.Runs {
		if run.Aisle {
			x += SeatPitch
		}
		add(int(run.Seats))
	}
	add(int(row.Seats) - len(all))
	return all
}
