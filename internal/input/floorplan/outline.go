package floorplan

import (
	"cmp"
	"image"
	"math"
	"slices"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
)

// This file has the plane geometry: outlines around seats, and the room for a name.

type vector struct{ x, y float64 }

func (a vector) add(b vector) vector    { return vector{a.x + b.x, a.y + b.y} }
func (a vector) sub(b vector) vector    { return vector{a.x - b.x, a.y - b.y} }
func (a vector) scale(f float64) vector { return vector{a.x * f, a.y * f} }
func (a vector) dot(b vector) float64   { return a.x*b.x + a.y*b.y }
func (a vector) length() float64        { return math.Sqrt(a.dot(a)) }
func (a vector) point() image.Point     { return image.Pt(int(math.Round(a.x)), int(math.Round(a.y))) }

// left turns the vector a quarter anticlockwise, as seen on the screen.
func (a vector) left() vector { return vector{a.y, -a.x} }

// unit returns the vector with length 1, or otherwise if it has no length.
func (a vector) unit(otherwise vector) vector {
	if a == (vector{}) {
		return otherwise
	}
	return a.scale(1 / a.length())
}

func (a vector) inTenths() eventspec.Point {
	tenths := func(v float64) int32 { // a position that is too far stays so, and the event is refused
		return int32(math.Round(max(min(v*10, eventspec.CoordinateMax+1), -eventspec.CoordinateMax-1)))
	}
	return eventspec.Point{X: tenths(a.x), Y: tenths(a.y)}
}

func vectorOf(p image.Point) vector { return vector{float64(p.X), float64(p.Y)} }

func convert[A, B any](in []A, f func(A) B) []B {
	out := make([]B, len(in))
	for i, a := range in {
		out[i] = f(a)
	}
	return out
}

func vectors(in []eventspec.Point) []vector {
	return convert(in, func(p eventspec.Point) vector { return vector{float64(p.X) / 10, float64(p.Y) / 10} })
}

func points(in []vector) []image.Point { return convert(in, vector.point) }

// positions returns, for each row, the seats that decide its course.
func positions(rows []*Row) [][]vector {
	return convert(rows, func(r *Row) []vector {
		return convert(r.Corners(), func(i int) vector { return vectorOf(r.At[i]) })
	})
}

// Corners returns the positions in the row, counted from 0, of the first seat, the last seat, and few seats between them.
// All others are evenly spaced on the straight lines between these, to within a sixteenth of a seat. The algorithm is
// that of Douglas and Peucker (1973).
func (r *Row) Corners() []int {
	corners := []int{0}
	var split func(from, to int)
	split = func(from, to int) {
		a := vectorOf(r.At[from])
		b := vectorOf(r.At[to])
		worst := to
		most := SeatPitch / 16.0
		for i := from + 1; i < to; i++ {
			if d := a.add(b.sub(a).scale(float64(i-from) / float64(to-from))).
				sub(vectorOf(r.At[i])).
				length(); d > most {
				worst = i
				most = d
			}
		}
		if worst == to {
			corners = append(corners, to)
			return
		}
		split(from, worst)
		split(worst, to)
	}
	if len(r.At) > 1 {
		split(0, len(r.At)-1)
	}
	return corners
}

// middle returns the point halfway along a line.
func middle(line []vector) vector {
	left := 0.0
	for i := 1; i < len(line); i++ {
		left += line[i].sub(line[i-1]).length() / 2
	}
	for i := 1; i < len(line); i++ {
		step := line[i].sub(line[i-1])
		if step.length() > left {
			return line[i-1].add(step.scale(left / step.length()))
		}
		left -= step.length()
	}
	return line[0]
}

// centre returns the middle of the middle row.
func centre(rows [][]vector) vector {
	return middle(rows[(len(rows)-1)/2]).add(middle(rows[len(rows)/2])).scale(0.5)
}

// backwards returns the direction, at a right angle to the first row, in which the other rows are.
func backwards(rows [][]vector) vector {
	first := rows[0]
	back := first[0].sub(first[len(first)-1]).left().unit(vector{0, 1})
	if middle(rows[len(rows)-1]).sub(middle(first)).dot(back) < 0 {
		return back.scale(-1)
	}
	return back
}

// margin is the distance from the middle of an outer seat to the outline. Outlines of neighbouring rows touch.
const margin = RowPitch / 2

// outline returns a polygon around rows. It follows the curves of the first and the last row. If the rows do not stand
// one behind the other, as at tables, it is their convex hull.
func outline(rows [][]vector) []vector {
	back := backwards(rows)
	along := back.left()
	var front, rear, lefts, rights []vector
	for i, row := range rows {
		if row[len(row)-1].sub(row[0]).dot(along) < 0 {
			row = slices.Clone(row)
			slices.Reverse(row)
		}
		ahead := parallel(row, along, margin)
		behind := parallel(row, along, -margin)
		rear = behind
		if i == 0 {
			front = ahead
		}
		lefts = append(lefts, ahead[0], behind[0])
		rights = append(rights, ahead[len(ahead)-1], behind[len(behind)-1])
	}
	slices.Reverse(lefts)
	slices.Reverse(rear)
	inner := func(line []vector) []vector { return line[1 : len(line)-1] }
	polygon := slices.Concat(inner(front), convexChain(rights), inner(rear), convexChain(lefts))
	if surrounds(polygon, rows) {
		return polygon
	}
	var corners []vector
	for _, v := range slices.Concat(rows...) {
		for _, d := range []vector{{-1, -1}, {1, -1}, {1, 1}, {-1, 1}} {
			corners = append(corners, v.add(d.scale(margin)))
		}
	}
	// The monotone chain algorithm of Andrew (1979).
	slices.SortFunc(corners, func(a, b vector) int { return cmp.Or(cmp.Compare(a.x, b.x), cmp.Compare(a.y, b.y)) })
	upper := convexChain(corners)
	slices.Reverse(corners)
	return append(upper[1:], convexChain(corners)[1:]...)
}

// parallel returns the line at a distance to the left of a row, and a margin longer at each end.
func parallel(row []vector, along vector, distance float64) []vector {
	line := make([]vector, max(len(row), 2))
	last := len(row) - 1
	for i := range line {
		at := min(i, last)
		direction := row[min(at+1, last)].sub(row[max(at-1, 0)]).unit(along)
		line[i] = row[at].add(direction.left().scale(distance))
		if i == 0 {
			line[i] = line[i].sub(direction.scale(margin))
		} else if i == len(line)-1 {
			line[i] = line[i].add(direction.scale(margin))
		}
	}
	return line
}

// convexChain leaves out the points at which a line does not turn clockwise by more than rounding explains.
func convexChain(line []vector) (chain []vector) {
	for _, v := range line {
		for n := len(chain); n > 1; n-- {
			if chain[n-1].sub(chain[n-2]).dot(v.sub(chain[n-2]).left().unit(vector{})) > 1.5 {
				break
			}
			chain = chain[:n-1]
		}
		chain = append(chain, v)
	}
	return chain
}

// surrounds reports whether the polygon contains the rows. Of very many points it tests a sample.
func surrounds(polygon []vector, rows [][]vector) bool {
	all := slices.Concat(rows...)
	for i := 0; i < len(all); i += 1 + len(all)/500 {
		if chord(polygon, all[i]) == 0 {
			return false
		}
	}
	return true
}

// lengthen moves both ends of a row outwards, until they are a margin away from the polygon around it.
func lengthen(row, polygon []vector) {
	if len(row) < 2 {
		return
	}
	for _, pair := range [][2]int{{0, 1}, {len(row) - 1, len(row) - 2}} {
		end := &row[pair[0]]
		out := end.sub(row[pair[1]]).unit(vector{})
		nearest := math.Inf(1)
		for i, a := range polygon {
			a := a.sub(*end)
			b := polygon[(i+1)%len(polygon)].sub(*end)
			if ha, hb := a.dot(out.left()), b.dot(out.left()); (ha > 0) != (hb > 0) {
				if far := a.add(b.sub(a).scale(ha / (ha - hb))).dot(out); far > 0 {
					nearest = min(nearest, far)
				}
			}
		}
		if !math.IsInf(nearest, 1) {
			*end = end.add(out.scale(nearest - margin))
		}
	}
}

// chord returns the length of the longest horizontal line inside a polygon whose middle is at; 0 if at is outside.
func chord(polygon []vector, at vector) float64 {
	nearest := math.Inf(1)
	inside := false
	for i, a := range polygon {
		if b := polygon[(i+1)%len(polygon)]; (a.y > at.y) != (b.y > at.y) {
			x := a.x + (at.y-a.y)/(b.y-a.y)*(b.x-a.x)
			nearest = min(nearest, math.Abs(x-at.x))
			inside = inside != (x > at.x)
		}
	}
	if !inside {
		return 0
	}
	return 2 * nearest
}

func labelled(polygon []vector, at vector) Area {
	room := vector{chord(polygon, at), chord(convert(polygon, vector.left), at.left())}
	return Area{Outline: points(polygon), Label: at.point(), Room: room.point()}
}

// areaOf returns a polygon with its name in the middle.
func areaOf(polygon []vector) Area {
	box := bounds(points(polygon))
	return labelled(polygon, vectorOf(box.Min.Add(box.Max)).scale(0.5))
}

// bounds returns a rectangle that contains the points with 1 to spare, so that it is empty only without points.
func bounds(all []image.Point) (box image.Rectangle) {
	for _, p := range all {
		box = box.Union(image.Rectangle{Min: p, Max: p}.Inset(-1))
	}
	return box
}

// Contains reports whether a point is inside the outline.
func (a Area) Contains(p image.Point) bool {
	return chord(convert(a.Outline, vectorOf), vectorOf(p)) > 0
}

// Bounds returns the rectangle around the outline.
func (a Area) Bounds() image.Rectangle { return bounds(a.Outline) }
