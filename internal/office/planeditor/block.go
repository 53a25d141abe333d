package planeditor

// This file measures and lays out a block of rows.

import (
	"cmp"
	"fmt"
	"math"
	"math/cmplx"
	"slices"
	"strconv"
	"strings"

	"github.com/holdfast-db/holdfast/internal/input/floorplan"
)

// curveMax is the largest angle that a row spans, in degrees.
const curveMax = 270

// A block has the rows of an item as the audience sees them: from the front to the back, and each from left to right.
type block struct {
	lines []line
	pose  floorplan.Block
}

// A line is a row of a block, with what is needed to store it in its old order.
type line struct {
	Row
	index      int // in the item
	isReversed bool
}

// readBlock finds where the front of an item is. If its seats do not show that, the item's turn decides.
func readBlock(it *Item) *block {
	longest := vectors(slices.MaxFunc(it.Rows, func(a, b Row) int { return len(a.Seats) - len(b.Seats) }).At)
	middles := make([]vector, len(it.Rows))
	for i := range it.Rows {
		middles[i] = mean(vectors(it.Rows[i].At))
	}
	centre, isCurved := centreOfArc(longest)
	back := rightOf(it.Turn) * 1i
	toOthers := mean(middles) - middles[0]
	across := cmp.Or((longest[len(longest)-1]-longest[0])*1i, toOthers, back)
	across = scaled(across, 1/cmplx.Abs(across))
	if isCurved {
		back = longest[len(longest)/2] - centre
	} else if math.Abs(dot(toOthers, across)) > 1 {
		back = toOthers
	}
	back = scaled(across, math.Copysign(1, dot(back, across)))

	depths := make([]float64, len(it.Rows))
	b := &block{}
	for i, row := range it.Rows {
		seats := vectors(row.At)
		depths[i] = dot(middles[i], back)
		if isCurved {
			depths[i] = cmplx.Abs(seats[len(seats)/2] - centre)
		}
		isReversed := dot(seats[len(seats)-1]-seats[0], back/1i) < 0
		if isReversed {
			row = row.reversed()
		}
		b.lines = append(b.lines, line{row, i, isReversed})
	}
	slices.SortStableFunc(b.lines, func(x, y line) int { return cmp.Compare(depths[x.index], depths[y.index]) })

	front := vectors(b.lines[0].At)
	at := scaled(front[0]+front[len(front)-1], 0.5)
	if isCurved {
		b.pose.Radius = max(depths[b.lines[0].index], 1)
		at = centre + scaled(back, b.pose.Radius)
	}
	b.pose.X = real(at)
	b.pose.Y = imag(at)
	b.pose.Turn = math.Round(cmplx.Phase(back/1i)*1800/math.Pi) / 10
	return b
}

func (r Row) reversed() Row {
	out := Row{Label: r.Label, Tier: r.Tier, IsGuessed: r.IsGuessed}
	for i, label := range slices.Backward(r.Seats) {
		out.Seats = append(out.Seats, label)
		out.Marks = append(out.Marks, r.Marks[i].with(Aisle, i+1 < len(r.Marks) && r.Marks[i+1]&Aisle != 0))
		out.At = append(out.At, r.At[2*i:2*i+2]...)
	}
	return out
}

// aisles returns how many seats there are before each aisle.
func (r *Row) aisles() (after []int) {
	for i, marks := range r.Marks {
		if marks&Aisle != 0 && i > 0 {
			after = append(after, i)
		}
	}
	return after
}

func (r *Row) width() float64 { return float64((len(r.Seats) + len(r.aisles())) * floorplan.SeatPitch) }

// rename gives a seat another label. A date blocks seats by their names, so a blocked one is blocked again.
func (r *Row) rename(seat int, label string) {
	r.Seats[seat] = label
	if r.Marks[seat]&Blocked != 0 {
		r.Marks[seat] |= BlockChanged
	}
}

func (b *block) lengths() (all []int) {
	for _, l := range b.lines {
		all = append(all, len(l.Seats))
	}
	return all
}

// measure returns a form without namings.
func (b *block) measure() *Form {
	f := &Form{Rows: len(b.lines), Seats: formatLengths(b.lengths()), Aisles: formatNumbers(b.lines[0].aisles())}
	if b.pose.Radius > 0 {
		f.Curve = min(int(math.Round(b.lines[0].width()/b.pose.Radius*180/math.Pi)), curveMax)
	}
	return f
}

// changeRows does only what the difference between two forms asks for, so that the rest of an irregular block stays.
func (it *Item) changeRows(was, next *Form, room int) error {
	b := readBlock(it)
	isRenumbered := next.Numbering != was.Numbering || next.FirstSeat != was.FirstSeat || next.Skipped != was.Skipped
	isResized := next.Rows != was.Rows || next.Seats != was.Seats || next.Aisles != was.Aisles
	isRenamed := next.RowNames != was.RowNames || next.FirstRow != was.FirstRow || next.FromBack != was.FromBack
	if next.Curve < 0 || next.Curve > curveMax {
		return fmt.Errorf("a curve has 0 to %d degrees", curveMax)
	}
	if isRenumbered {
		if err := b.number(next); err != nil {
			return err
		}
	}
	if isResized {
		if err := b.resize(was, next, room); err != nil {
			return err
		}
	}
	if isRenamed || next.Rows > was.Rows {
		if err := b.nameRows(was, next); err != nil {
			return err
		}
	}
	if next.Curve != was.Curve {
		b.pose.Radius = 0
		if next.Curve > 0 {
			b.pose.Radius = b.lines[0].width() / (float64(next.Curve) * math.Pi / 180)
		}
	}
	if isResized || next.Curve != was.Curve {
		b.place()
	}
	slices.SortStableFunc(b.lines, func(x, y line) int { return x.index - y.index })
	it.Rows = nil
	for _, l := range b.lines {
		if l.isReversed {
			l.Row = l.reversed()
		}
		it.Rows = append(it.Rows, l.Row)
	}
	return nil
}

// resize adds and drops rows at the back, and gives the rows their seats and aisles. A seat's marks stay with its number.
func (b *block) resize(was, next *Form, room int) error {
	lengths, err := newLengths(b.lengths(), was, next, room)
	if err != nil {
		return err
	}
	aisles, err := parseNumbers(strings.ReplaceAll(strings.ToLower(next.Aisles), "middle", strconv.Itoa((lengths[0]+1)/2)))
	if err != nil {
		return err
	}
	if len(aisles) > numbersMax {
		return fmt.Errorf("give at most %d aisles", numbersMax)
	}
	reference := lengths[0] // the length of the row in which the aisles are counted
	if next.Aisles == was.Aisles {
		reference = len(b.lines[0].Seats)
	}
	old := slices.Clone(b.lines)
	b.lines = b.lines[:min(len(old), len(lengths))]
	for len(b.lines) < len(lengths) {
		last := old[len(old)-1]
		b.lines = append(b.lines, line{Row{Tier: last.Tier}, len(b.lines), last.isReversed})
	}
	for i, n := range lengths {
		l := &b.lines[i]
		if len(l.Seats) == n && next.Aisles == was.Aisles {
			continue
		}
		l.Seats = ownLabels(l.Seats, n)
		l.Marks = make([]Marks, n)
		for _, after := range aisles {
			if at := after + (n-reference)/2; at > 0 && at < n {
				l.Marks[at] = Aisle
			}
		}
	}
	for i := range b.lines[:min(len(old), len(lengths))] {
		b.lines[i].Seats = slices.Clone(b.lines[i].Seats) // old keeps its labels
		b.lines[i].Marks = slices.Clone(b.lines[i].Marks)
	}
	if err := b.number(next); err != nil {
		return err
	}
	for i := range min(len(old), len(lengths)) {
		b.lines[i].takeMarksOf(&old[i].Row)
	}
	return nil
}

// takeMarksOf gives each seat the marks that its label has in another row, apart from aisles.
func (r *Row) takeMarksOf(old *Row) {
	marks := make(map[string]Marks, len(old.Seats))
	for i, label := range old.Seats {
		marks[label] = old.Marks[i]
	}
	for i, label := range r.Seats {
		r.Marks[i] = marks[label].with(Aisle, r.Marks[i]&Aisle != 0)
	}
}

// place gives all seats new positions.
func (b *block) place() {
	for i := range b.lines {
		if b.pose.Radius > 0 { // no row may close to a ring
			b.pose.Radius = max(b.pose.Radius, b.lines[i].width()/(curveMax*math.Pi/180)-float64(i*floorplan.RowPitch))
		}
	}
	var it Item
	for _, l := range b.lines {
		l.At = nil
		it.Rows = append(it.Rows, l.Row)
	}
	rows := it.section(true).Rows
	b.pose.Place(rows)
	for i := range rows {
		b.lines[i].At = flatten(rows[i].Points)
	}
}
