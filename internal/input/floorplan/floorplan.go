// Package floorplan computes the drawing of a venue: a position for every seat, and an outline for every section. The
// buyers' seat map and the dashboard both draw it.
//
// All lengths are in the unit of event files, in which neighbouring seats are SeatPitch apart. X grows to the right and
// Y downwards.
package floorplan

import (
	"image"
	"slices"
	"strings"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// The distances between neighbouring seats, and between rows.
const (
	SeatPitch = 25
	RowPitch  = 30
)

// Plan is the drawing of a venue.
type Plan struct {
	// Sections has one entry for each section of the event. Add-ons and removed sections have no Outline.
	Sections []Section
	Shapes   []Shape
	Box      image.Rectangle // contains all outlines
	// Schematic is true if the event does not say where all of its seats are, so that New has chosen positions.
	Schematic bool
}

// Area is a polygon with a place for its name.
type Area struct {
	Outline []image.Point
	// Label is the middle of the name. Room is the width and height of the polygon through that point.
	Label, Room image.Point
}

// Section is a section of the event, with the rows as the organizer wrote them.
type Section struct {
	Area
	Name string
	Rows []Row
	// Places are the standing tickets of a section without rows.
	Places []holdfast.SeatIndex
	// Zones divide the outline by price. It has one zone if the whole section has the same price.
	Zones []Zone
}

// Row is a row of seats. Indexes and At have one entry for each seat.
type Row struct {
	eventspec.Row
	Indexes []holdfast.SeatIndex
	At      []image.Point
}

// Zone is the part of a section in which most seats have one tier.
type Zone struct {
	Tier    holdfast.TierIndex
	Outline []image.Point
}

// Shape is an area without tickets.
type Shape struct {
	Area
	Text  string
	Stage bool // the audience looks at it; at most one shape is the stage
}

// New draws the venue of a valid event. Its time is linear in the number of seats. The result shares memory with spec.
func New(spec *eventspec.Spec, layout *eventspec.Layout) *Plan {
	p := &Plan{Sections: readSections(spec, layout)}
	for _, s := range spec.Shapes {
		area := areaOf(vectors(s.Points))
		at := slices.IndexFunc(p.Sections, func(sec Section) bool {
			return sec.Name == s.Text && len(sec.Places) > 0 && sec.Outline == nil
		})
		if at >= 0 {
			p.Sections[at].Area = area
		} else {
			p.Shapes = append(p.Shapes, Shape{Area: area, Text: s.Text})
		}
	}
	var unplaced []*Section
	for i := range p.Sections {
		s := &p.Sections[i]
		if slices.ContainsFunc(s.Rows, func(r Row) bool { return len(r.Points) > 0 }) {
			s.completeRows()
		} else if s.Outline == nil && len(s.Rows)+len(s.Places) > 0 {
			unplaced = append(unplaced, s)
		}
	}
	p.measure()
	p.arrange(unplaced)
	p.measure()
	p.findStage()
	for i := range p.Sections {
		p.Sections[i].divide(spec.Sections[i].Tier.Index())
	}
	return p
}

// readSections returns the sections with the indexes of their seats, but without positions.
func readSections(spec *eventspec.Spec, layout *eventspec.Layout) []Section {
	sections := make([]Section, len(spec.Sections))
	written := make([][]int, len(spec.Sections))
	for i := range sections {
		var rows []eventspec.Row
		rows, written[i] = spec.WrittenRows(holdfast.SectionIndex(i))
		sections[i].Name = spec.Sections[i].Name
		for _, row := range rows {
			sections[i].Rows = append(sections[i].Rows, Row{Row: row, Indexes: make([]holdfast.SeatIndex, row.Seats)})
		}
	}
	for seat := range holdfast.SeatIndex(spec.Units()) {
		at, ok := layout.SeatLocation(seat)
		if !ok || spec.IsAddOn(at.Section) {
			continue
		}
		s := &sections[at.Section]
		stored := &spec.Sections[at.Section]
		if stored.General() {
			s.Places = append(s.Places, seat)
		} else if position, kept := stored.Rows[at.Row].Position(at.Seat); kept && written[at.Section][at.Row] >= 0 {
			s.Rows[written[at.Section][at.Row]].Indexes[position] = seat
		}
	}
	for _, r := range spec.Removed {
		if s := &sections[r.Section]; int(r.Units) >= len(s.Places) {
			s.Places = nil
		}
	}
	return sections
}

// Outline returns the polygon around rows that all have positions.
func Outline(rows []eventspec.Row) []image.Point {
	s := Section{Rows: convert(rows, func(row eventspec.Row) Row { return Row{Row: row} })}
	s.completeRows()
	return s.Outline
}

// completeRows takes over the positions that the event has. Rows without positions go behind the last that has them.
func (s *Section) completeRows() {
	var known [][]vector
	var missing []*Row
	for i := range s.Rows {
		if row := &s.Rows[i]; len(row.Points) > 0 {
			known = append(known, vectors(row.Points))
			row.At = points(known[len(known)-1])
		} else {
			missing = append(missing, row)
		}
	}
	last := known[len(known)-1]
	back := backwards(known)
	s.place(missing, func(x, depth float64) vector {
		return middle(last).add(back.scale(depth + RowPitch)).add(back.left().scale(x))
	})
}

// place gives rows their positions, one row behind the other, and then outlines the section. at converts the distances
// from the middle of a row and from the first row to a position.
func (s *Section) place(rows []*Row, at func(x, depth float64) vector) {
	for i, row := range rows {
		for _, x := range offsets(&row.Row) {
			row.At = append(row.At, at(x, float64(i*RowPitch)).point())
		}
	}
	seats := positions(s.frontToBack())
	s.Area = labelled(outline(seats), centre(seats))
}

// zonesMax limits the zones of a section. With more, stripes would say less than one colour.
const zonesMax = 6

// divide sets the zones of a section whose seats have the given tier unless their row says otherwise.
func (s *Section) divide(tier holdfast.TierIndex) {
	if s.Outline == nil {
		return
	}
	rows := s.frontToBack()
	var starts []int
	for i, row := range rows {
		if t := row.mainTier(tier); i == 0 || t != s.Zones[len(s.Zones)-1].Tier {
			starts = append(starts, i)
			s.Zones = append(s.Zones, Zone{Tier: t, Outline: s.Outline})
		}
	}
	switch {
	case len(starts) == 0 || len(starts) > zonesMax:
		s.Zones = []Zone{{Tier: tier, Outline: s.Outline}}
	case len(starts) > 1:
		starts = append(starts, len(rows))
		lines := positions(rows)
		whole := convert(s.Outline, vectorOf)
		for _, line := range lines {
			lengthen(line, whole)
		}
		most := 0
		for i := range s.Zones {
			own := lines[starts[i]:starts[i+1]]
			zone := labelled(outline(own), centre(own))
			s.Zones[i].Outline = zone.Outline
			if len(own) > most { // the name is easier to read on one colour
				most = len(own)
				s.Label = zone.Label
				s.Room = zone.Room
			}
		}
	}
}

// mainTier returns the tier that most seats of the row have.
func (r *Row) mainTier(section holdfast.TierIndex) holdfast.TierIndex {
	own := r.Tier.Or(section)
	main := own
	seats := map[holdfast.TierIndex]int{}
	for _, run := range r.Runs {
		t := run.Tier.Or(own)
		seats[t] += int(run.Seats)
		if seats[t] > seats[main] {
			main = t
		}
	}
	return main
}

func (p *Plan) measure() {
	for _, s := range p.Sections {
		p.Box = p.Box.Union(bounds(s.Outline))
	}
	for _, s := range p.Shapes {
		p.Box = p.Box.Union(bounds(s.Outline))
	}
}

// stageNames are the texts by which plans name what the audience looks at.
var stageNames = []string{"stage", "bühne", "screen", "leinwand", "field", "pitch", "court", "spielfeld", "ring",
	"rink", "icerink", "ice", "eisfläche"}

// IsStage reports whether the text of a shape names what the audience looks at. Plans also space out the letters.
func IsStage(text string) bool {
	return slices.Contains(stageNames, strings.ToLower(strings.ReplaceAll(text, " ", "")))
}

// findStage marks the shape that is named like a stage, or else the largest one that has a name.
func (p *Plan) findStage() {
	var stage *Shape
	for i := range p.Shapes {
		s := &p.Shapes[i]
		if IsStage(s.Text) {
			stage = s
			break
		}
		if s.Text != "" && (stage == nil || s.Room.X*s.Room.Y > stage.Room.X*stage.Room.Y) {
			stage = s
		}
	}
	if stage != nil {
		stage.Stage = true
	}
}
