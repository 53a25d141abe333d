package planeditor

// This file tells the seats that a plan blocks from those that are blocked on only some of its dates.

import "github.com/holdfast-db/holdfast/fsm/eventspec"

// SetPlanBlocks turns a drawing with the blocked seats of one date into one with those of the plan, and reports whether they
// differ. A seat keeps the mark that it has in the stored plan, unless the organizer has changed it for all dates.
func (d *Drawing) SetPlanBlocks(stored *eventspec.Spec, isForAllDates bool) (differs bool) {
	sectionNames := d.Renamed()
	inPlan := map[eventspec.SeatName]bool{}
	for _, section := range stored.Sections {
		name, continues := sectionNames[section.Name]
		if !continues {
			name = section.Name
		}
		for _, row := range section.Rows {
			for _, seat := range row.SeatList() {
				if seat.Blocked {
					inPlan[eventspec.SeatName{Section: name, Row: row.Label, Number: seat.Label}] = true
				}
			}
		}
	}
	d.EachSeat(func(name eventspec.SeatName, marks *Marks) {
		if isForAllDates && *marks&BlockChanged != 0 {
			return
		}
		planned := marks.with(Blocked, inPlan[name])
		differs = differs || planned != *marks
		*marks = planned
	})
	return differs
}
