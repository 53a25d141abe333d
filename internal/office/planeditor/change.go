package planeditor

// This file changes the settings of sections with seats.

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"slices"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/internal/input/floorplan"
)

// Form has the settings of a section with seats. Left and right are the audience's.
type Form struct {
	Rows int `json:"rows"` // or tables
	// Seats is the length of each row from the front: "20", a range such as "20-28", or a list such as "18, 20, 20".
	Seats string `json:"seats"`
	// Aisles lists after how many seats of the first row there is one, from the left. The word "middle" stands for half.
	Aisles string `json:"aisles"`
	Curve  int    `json:"curve"`  // the angle that the first row spans, in degrees
	Across int    `json:"across"` // tables side by side

	RowNames string `json:"rowNames"` // the value of one of RowNamings
	FirstRow string `json:"firstRow"`
	FromBack bool   `json:"fromBack"`

	Numbering string `json:"numbering"` // the value of one of Numberings
	FirstSeat int    `json:"firstSeat"`
	Skipped   string `json:"skipped"` // lists numbers that no seat gets
}

// Change applies some fields of a Form, given as JSON, to each item with seats. It also drops the seats that are marked as
// Removed, and renews outlines and forms. An item that loses all its seats stays, without rows.
func (d *Drawing) Change(fields []byte) error {
	room := SeatsMax
	for i := range d.Items {
		it := &d.Items[i]
		it.dropRemoved()
		if len(it.Rows) == 0 {
			continue
		}
		it.measure()
		next := *it.Form
		if json.Unmarshal(fields, &next) != nil {
			return errors.New("give a whole number")
		}
		change := it.changeRows
		if it.Kind == Tables {
			change = it.changeTables
		}
		if err := change(it.Form, &next, room); err != nil {
			return err
		}
		room -= it.seats()
		it.Form = &next
		it.measure()
		it.liftTiers()
		it.renewOutline()
	}
	return nil
}

// measure sets the form and the turn. Of several namings that fit, it prefers that of the present form.
func (it *Item) measure() {
	preferred := cmp.Or(it.Form, &Form{})
	if it.Kind == Tables {
		it.Form = measureTables(it)
		return
	}
	b := readBlock(it)
	it.Turn = b.pose.Turn
	it.Form = b.measure()
	if off := it.Form.Curve - preferred.Curve; it.Form.Curve > 0 && preferred.Curve > 0 && off >= -1 && off <= 1 { // rounding
		it.Form.Curve = min(preferred.Curve, curveMax)
	}
	b.measureRowNames(it.Form, preferred)
	b.measureNumbering(it.Form, preferred)
}

// dropRemoved drops seats and empty rows. The seats beside a gap are no neighbours.
func (it *Item) dropRemoved() {
	for i, row := range it.Rows {
		kept := Row{Label: row.Label, Tier: row.Tier, IsGuessed: row.IsGuessed}
		for k, marks := range row.Marks {
			if marks&Removed == 0 {
				followsGap := len(kept.Seats) > 0 && (marks&Aisle != 0 || row.Marks[k-1]&Removed != 0)
				kept.Seats = append(kept.Seats, row.Seats[k])
				kept.Marks = append(kept.Marks, marks.with(Aisle, followsGap))
				kept.At = append(kept.At, row.At[2*k:2*k+2]...)
			}
		}
		if n := len(kept.Seats); it.Kind == Tables && n < len(row.Seats) && n >= tableSeatsMin { // the others move together
			kept.seatAround(mean(vectors(row.At)), rightOf(it.Turn), n)
		}
		it.Rows[i] = kept
	}
	it.Rows = slices.DeleteFunc(it.Rows, func(r Row) bool { return len(r.Seats) == 0 })
}

// liftTiers gives the section and each row a tier that some of their seats have, so that no tier seems to be in use that has
// lost its seats. No seat changes its tier.
func (it *Item) liftTiers() {
	isUsed := false
	for _, row := range it.Rows {
		for k, marks := range row.Marks {
			row.Marks[k] = marks.withTier(cmp.Or(marks.tier(), row.Tier, it.Tier))
			isUsed = isUsed || row.Marks[k].tier() == it.Tier
		}
	}
	if !isUsed {
		it.Tier = it.Rows[0].Marks[0].tier()
	}
	for i := range it.Rows {
		row := &it.Rows[i]
		tier := cmp.Or(row.Tier, it.Tier)
		if !slices.ContainsFunc(row.Marks, func(m Marks) bool { return m.tier() == tier }) {
			tier = row.Marks[0].tier()
		}
		for k, marks := range row.Marks {
			if marks.tier() == tier {
				row.Marks[k] = marks.withTier(0)
			}
		}
		row.Tier = tier
		if tier == it.Tier {
			row.Tier = 0
		}
	}
}

func (it *Item) renewOutline() {
	rows := make([]eventspec.Row, len(it.Rows))
	for i := range it.Rows {
		rows[i].Points = it.Rows[i].At.pairs()
	}
	it.Outline = inTenths(floorplan.Outline(rows))
}

// newLengths returns the number of seats in each row that a form asks for. Rows that exist keep theirs unless the form's
// seats have changed. room limits the sum.
func newLengths(old []int, was, next *Form, room int) (lengths []int, err error) {
	const rowsMax = 1000
	if next.Rows < 1 || next.Rows > max(rowsMax, len(old)) {
		return nil, fmt.Errorf("a block has 1 to %d rows or tables", rowsMax)
	}
	if next.Seats == was.Seats {
		lengths = continueLengths(old, next.Rows)
	} else if lengths, err = parseLengths(next.Seats, next.Rows); err != nil {
		return nil, err
	}
	for _, n := range lengths {
		if n < 1 || n > eventspec.RowSeatsMax {
			return nil, fmt.Errorf("a row has 1 to %d seats", eventspec.RowSeatsMax)
		}
		if room -= n; room < 0 {
			return nil, ErrTooLarge
		}
	}
	return lengths, nil
}
