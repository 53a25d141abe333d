package planeditor

// This file measures and lays out a group of round tables. Each table is a row.

import (
	"cmp"
	"errors"
	"math"
	"math/cmplx"
	"slices"
	"strconv"
	"strings"

	"github.com/holdfast-db/holdfast/internal/input/floorplan"
)

// tableSeatsMin is the fewest seats that make a ring.
const tableSeatsMin = 3

// tableRadius is the distance from the middle of a table to its seats. It leaves room for the table's name.
func tableRadius(seats int) float64 {
	return max(float64(seats)*1.12*floorplan.SeatPitch/(2*math.Pi), 36)
}

// tableSpacing is the distance between the middles of tables in a group.
func tableSpacing(lengths []int) float64 {
	return 2*tableRadius(slices.Max(lengths)) + 2*floorplan.RowPitch
}

// splitName splits "Table 7" into "Table " and 7. A name without a number gets 1.
func splitName(name string) (stem string, number int) {
	stem = strings.TrimRight(name, "0123456789")
	n, err := strconv.ParseUint(name[len(stem):], 10, 20)
	if err != nil {
		return name + " ", 1
	}
	return stem, int(n)
}

// tablesOf returns the tables of an item in the order of their numbers. It stores them in the selling order.
func tablesOf(it *Item) *block {
	b := &block{}
	for i, row := range it.Rows {
		b.lines = append(b.lines, line{Row: row, index: i})
	}
	slices.SortStableFunc(b.lines, func(x, y line) int {
		_, first := splitName(x.Label)
		_, second := splitName(y.Label)
		return cmp.Compare(first, second)
	})
	return b
}

func measureTables(it *Item) *Form {
	b := tablesOf(it)
	f := &Form{Rows: len(b.lines), Seats: formatLengths(b.lengths()), FirstRow: b.lines[0].Label}
	first := mean(vectors(b.lines[0].At))
	for f.Across < f.Rows && math.Abs(dot(mean(vectors(b.lines[f.Across].At))-first, rightOf(it.Turn)*1i)) < floorplan.RowPitch {
		f.Across++
	}
	if it.Form != nil && f.Across == f.Rows { // a first line that is not full
		f.Across = max(f.Across, it.Form.Across)
	}
	return f
}

// changeTables is changeRows for tables. They keep their arrangement unless the number side by side changes.
func (it *Item) changeTables(was, next *Form, room int) error {
	b := tablesOf(it)
	lengths, err := newLengths(b.lengths(), was, next, room)
	switch {
	case err != nil:
		return err
	case next.Seats != was.Seats && slices.Min(lengths) < tableSeatsMin:
		return errors.New("a table has at least 3 seats")
	case next.Across < 1:
		return errors.New("put at least 1 table side by side")
	}
	right := rightOf(it.Turn)
	origin := mean(vectors(b.lines[0].At))
	spacing := tableSpacing(lengths)
	stretch := spacing / tableSpacing(b.lengths())
	stem, number := splitName(next.FirstRow)
	b.lines = b.lines[:min(len(b.lines), len(lengths))]
	for i, n := range lengths {
		middle := origin + scaled(right*complex(float64(i%next.Across), float64(i/next.Across)), spacing)
		if i == len(b.lines) {
			_, last := splitName(b.lines[i-1].Label)
			b.lines = append(b.lines, line{Row: Row{Label: stem + strconv.Itoa(last+1)}, index: was.Rows + i})
		} else if next.Across == was.Across {
			middle = origin + scaled(mean(vectors(b.lines[i].At))-origin, stretch)
		}
		table := &b.lines[i].Row
		if next.FirstRow != was.FirstRow {
			table.Label = stem + strconv.Itoa(number+i)
			for seat, label := range table.Seats {
				table.rename(seat, label)
			}
		}
		if len(table.Seats) != n || next.Across != was.Across || stretch != 1 {
			table.seatAround(middle, right, n)
		}
	}
	slices.SortStableFunc(b.lines, func(x, y line) int { return x.index - y.index })
	it.Rows = nil
	for _, l := range b.lines {
		it.Rows = append(it.Rows, l.Row)
	}
	return nil
}

// seatAround puts some seats around a point, clockwise from the front.
func (r *Row) seatAround(middle, right vector, seats int) {
	old := *r
	r.Seats = ownLabels(old.Seats, seats)
	r.Marks = make([]Marks, seats)
	r.takeMarksOf(&old)
	r.At = nil
	for i := range seats {
		r.At = append(r.At, tenths(middle+right/1i*cmplx.Rect(tableRadius(seats), 2*math.Pi*float64(i)/float64(seats)))...)
	}
}
