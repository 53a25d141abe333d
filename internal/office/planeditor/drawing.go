// Package planeditor is the server's half of the seating plan editor. The browser holds a Drawing, and moves, turns and marks
// its items. This package does all that has a rule: Open and Drawing.Plan convert from and to a seating plan, Change lays
// out and numbers seats, and Drawing.Check finds problems and the selling order.
//
// Nothing is stored beside the plan. The settings of a block, such as its curve and its numbering, are measured from its
// seats, so an imported block can be changed like a drawn one.
//
// Lengths are in the tenths of eventspec.Point. static/plan-model.js in package dashboard has the same types.
package planeditor

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"image"
	"slices"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/internal/input/jsonsize"
)

// SeatsMax limits the numbered seats of a drawing. The largest stadiums have 130,000.
const SeatsMax = 200_000

// ErrTooLarge is the refusal of a plan with more than SeatsMax seats.
var ErrTooLarge = errors.New("the editor draws at most 200,000 numbered seats: use standing areas, or a plan file")

// Drawing is a seating plan in which everything has a position. It may be invalid as a plan.
type Drawing struct {
	Tiers []Tier `json:"tiers"`
	// Items has the sections in their selling order, and the shapes in theirs.
	Items []Item `json:"items"`
	// ByStage replaces that order of the sections, and that of their rows, by their distance from the stage.
	ByStage bool `json:"byStage"`
}

// Tier is a price category. Items refer to it by its index plus 1.
type Tier struct {
	Name string `json:"name"`
}

// Kind is the kind of an Item.
type Kind string

// The kinds of items. All but Shape are sections.
const (
	Rows     Kind = "rows"
	Tables   Kind = "tables" // each row is a ring of seats
	Standing Kind = "standing"
	Shape    Kind = "shape"
)

// Item is a section or a shape.
type Item struct {
	Kind    Kind   `json:"kind"`
	Name    string `json:"name"`
	Outline Points `json:"outline"`
	// Turn is in degrees clockwise. At 0, the audience looks up.
	Turn float64 `json:"turn"`
	// IsGuessed is true if the plan lacks this outline, so that package floorplan has chosen it.
	IsGuessed bool `json:"isGuessed,omitempty"`

	// Was is the section's name in the stored plan, or empty for a new section.
	Was   string `json:"was,omitempty"`
	ID    string `json:"id,omitempty"`
	Tier  uint8  `json:"tier"`
	Whole bool   `json:"whole,omitempty"`
	Rows  []Row  `json:"rows"`
	Form  *Form  `json:"form,omitempty"`

	// The rest is for standing areas. OutlineIndex is the place of the outline among the plan's shapes.
	Capacity     uint32 `json:"capacity,omitempty"`
	FollowsDays  bool   `json:"followsDays,omitempty"`
	OutlineIndex int    `json:"outlineIndex,omitempty"`
}

// Row is a row of seats, or a table. Seats, Marks and At have one entry for each seat.
type Row struct {
	Label     string   `json:"label"`
	Tier      uint8    `json:"tier"` // 0 means that of the item
	Seats     []string `json:"seats"`
	Marks     []Marks  `json:"marks"`
	At        Points   `json:"at"`
	IsGuessed bool     `json:"isGuessed,omitempty"` // the plan has no positions for it
}

// Marks say what a seat is. The high byte has its tier, where 0 means that of its row.
type Marks uint16

// The marks of a seat. Those from BlockChanged on are not a part of the plan.
const (
	Aisle Marks = 1 << iota // between it and the seat before
	Wheelchair
	Companion
	Restricted
	Blocked      // by the plan; in the editor of a date, on that date: see Drawing.SetPlanBlocks
	BlockChanged // the organizer has blocked or unblocked it in this drawing
	Taken        // held or sold
	Removed      // Change drops it

	tierShift = 8
)

func (m Marks) tier() uint8 { return uint8(m >> tierShift) }

func (m Marks) withTier(tier uint8) Marks { return m&(1<<tierShift-1) | Marks(tier)<<tierShift }

func (m Marks) with(mark Marks, isSet bool) Marks {
	if isSet {
		return m | mark
	}
	return m &^ mark
}

func marksOf(seat eventspec.Seat) Marks {
	return Marks(0).withTier(seat.Tier.Number).with(Aisle, seat.Aisle).with(Restricted, seat.RestrictedView).
		with(Wheelchair, seat.Access == eventspec.WheelchairSpace).with(Companion, seat.Access == eventspec.CompanionSeat).
		with(Blocked, seat.Blocked)
}

func (m Marks) seat(label string) eventspec.Seat {
	seat := eventspec.Seat{Label: label, Aisle: m&Aisle != 0, RestrictedView: m&Restricted != 0, Blocked: m&Blocked != 0,
		Tier: eventspec.TierRef{Number: m.tier()}}
	if m&Wheelchair != 0 {
		seat.Access = eventspec.WheelchairSpace
	} else if m&Companion != 0 {
		seat.Access = eventspec.CompanionSeat
	}
	return seat
}

// Points has the x and then the y of each point.
type Points []int32

func flatten(points []eventspec.Point) Points {
	flat := make(Points, 0, 2*len(points))
	for _, p := range points {
		flat = append(flat, p.X, p.Y)
	}
	return flat
}

// inTenths converts the points of package floorplan.
func inTenths(points []image.Point) Points {
	flat := make(Points, 0, 2*len(points))
	for _, p := range points {
		flat = append(flat, int32(10*p.X), int32(10*p.Y))
	}
	return flat
}

func (flat Points) pairs() eventspec.Points {
	points := make(eventspec.Points, len(flat)/2)
	for i := range points {
		points[i] = eventspec.Point{X: flat[2*i], Y: flat[2*i+1]}
	}
	return points
}

// stored returns the row as a plan has it.
func (r *Row) stored() eventspec.Row {
	seats := make([]eventspec.Seat, len(r.Seats))
	for i, label := range r.Seats {
		seats[i] = r.Marks[i].seat(label)
	}
	row := eventspec.NewRow(r.Label, eventspec.TierRef{Number: r.Tier}, seats)
	row.Points = r.At.pairs()
	return row
}

func (it *Item) seats() (n int) {
	for i := range it.Rows {
		n += len(it.Rows[i].Seats)
	}
	return n
}

// EachSeat calls visit for each numbered seat.
func (d *Drawing) EachSeat(visit func(name eventspec.SeatName, marks *Marks)) {
	for i := range d.Items {
		for _, row := range d.Items[i].Rows {
			for k, label := range row.Seats {
				visit(eventspec.SeatName{Section: d.Items[i].Name, Row: row.Label, Number: label}, &row.Marks[k])
			}
		}
	}
}

// Limits of a drawing's JSON, which are checked before it is decoded.
const (
	objectsMax = eventspec.RowsMax + 4*(eventspec.SectionsMax+eventspec.ShapesMax)
	valuesMax  = 4*SeatsMax + 16*objectsMax
)

// WorkBytes estimates the memory for decoding a drawing, and for working with it.
func WorkBytes(text []byte) int64 {
	const (
		perValue  = 100
		perObject = 500
	)
	return int64(min(jsonsize.Values(text), valuesMax))*perValue + int64(min(bytes.Count(text, []byte("{")), objectsMax))*perObject
}

var errMalformed = errors.New("the drawing could not be read: reload the page")

// Decode reads the JSON of a drawing. It refuses one whose parts do not fit each other, but not an invalid plan.
func Decode(text []byte) (*Drawing, error) {
	if jsonsize.Values(text) > valuesMax || bytes.Count(text, []byte("{")) > objectsMax {
		return nil, ErrTooLarge
	}
	d := &Drawing{}
	if json.Unmarshal(text, d) != nil {
		return nil, errMalformed
	}
	if len(d.Tiers) > eventspec.TiersMax {
		return nil, fmt.Errorf("a plan has at most %d price categories", eventspec.TiersMax)
	}
	seats := 0
	for i := range d.Items {
		if !d.Items[i].isWellFormed(uint8(len(d.Tiers))) {
			return nil, errMalformed
		}
		seats += d.Items[i].seats()
	}
	if seats > SeatsMax {
		return nil, ErrTooLarge
	}
	return d, nil
}

func (it *Item) isWellFormed(tiers uint8) bool {
	hasSeats := it.Kind == Rows || it.Kind == Tables
	switch {
	case !hasSeats && it.Kind != Standing && it.Kind != Shape:
		return false
	case hasSeats != (len(it.Rows) > 0), len(it.Outline) == 0, len(it.Outline)%2 != 0:
		return false
	case it.Tier > tiers, it.Tier == 0 && it.Kind != Shape:
		return false
	}
	return !slices.ContainsFunc(it.Rows, func(r Row) bool {
		n := len(r.Seats)
		hasEachSeat := n > 0 && n <= eventspec.RowSeatsMax && len(r.Marks) == n && len(r.At) == 2*n
		return !hasEachSeat || r.Tier > tiers || slices.ContainsFunc(r.Marks, func(m Marks) bool { return m.tier() > tiers })
	})
}
