package eventspec

import (
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// This file defines the seating plan: custom seat labels, aisles, wheelchair spaces, and positions on the seat map.
// Most rows need none of this: they are "plain" rows of adjacent seats, numbered up from Row.First.

// SeatRun describes consecutive seats with regular labels, such as 1 to 11 or 2, 4, ... 20. An irregular label such as
// 12A is a run of one seat.
type SeatRun struct {
	Seats  uint16 `cbor:"1,keyasint,omitzero"`
	Prefix string `cbor:"2,keyasint,omitzero"` // text before the number in each label
	First  uint16 `cbor:"3,keyasint,omitzero"` // number of the first seat
	// Increment between seat numbers; 0 for a single seat whose label is just Prefix.
	Step int8 `cbor:"4,keyasint,omitzero"`
	// An aisle separates the first seat from the one before it.
	Aisle  bool       `cbor:"5,keyasint,omitzero"`
	Access SeatAccess `cbor:"6,keyasint,omitzero"`
	Tier   TierRef    `cbor:"7,keyasint,omitzero"` // if not set, the row's tier
	// RestrictedView tells buyers that a part of the stage cannot be seen from these seats.
	RestrictedView bool `cbor:"8,keyasint,omitzero"`
	// Blocked makes the shard block these seats when it creates the event, and when an update adds the mark.
	Blocked bool `cbor:"9,keyasint,omitzero"`
}

// SeatAccess is a seat's accessibility category.
type SeatAccess uint8

// The kinds of seats.
const (
	OrdinarySeat    SeatAccess = 0
	WheelchairSpace SeatAccess = 1
	CompanionSeat   SeatAccess = 2 // beside a wheelchair space, for a companion
)

// Point is a position on the seat map. X grows to the right and Y downward. Both are in tenths of a drawing unit;
// neighbouring seats are about 25 drawing units apart.
type Point struct{ X, Y int32 }

// A Shape is an area of the seat map that is not a seat, such as the stage. If its text is the name of a
// general-admission section, the shape marks that section on the map.
type Shape struct {
	Text   string `cbor:"1,keyasint,omitzero"`
	Points Points `cbor:"2,keyasint,omitzero"` // the outline
}

// Accessible says how wheelchair spaces and companion seats are sold. They form an allocation (a reserved set of
// seats), from which any buyer who needs them can buy without an access code or proof of disability. They go on general
// sale only when all other seats have sold out in the venue, section or tier, as chosen by Release.
type Accessible struct {
	// The allocation of all accessible seats; 0 means the event has none.
	Allocation holdfast.AllocationIndex `cbor:"1,keyasint,omitzero"`
	Release    ReleaseScope             `cbor:"2,keyasint,omitzero"`
	// SpacesPerOrder limits the wheelchair spaces of one order; 0 means SpacesPerOrderDefault.
	SpacesPerOrder uint8 `cbor:"3,keyasint,omitzero"`
}

// Limits of an order's accessible seats. They do not apply to seats that are on general sale.
const (
	SpacesPerOrderDefault = 2
	CompanionsPerSpaceMax = 3 // as in 28 CFR 36.302(f)(4)
)

// Released reports whether accessible seats are on general sale. The arguments count the ordinary seats of the house,
// and those of the accessible seats' section and tier, without the seats that an allocation keeps back. Blocked seats
// do not matter. A section or tier without such seats follows the house.
func (a Accessible) Released(house, section, tier holdfast.Counts) bool {
	scope := house
	switch a.Release {
	case ReleaseNever:
		return false
	case ReleaseSection:
		scope = section
	case ReleaseTier:
		scope = tier
	}
	if scope.Available+scope.Held+scope.Paying+scope.Sold == 0 {
		scope = house
	}
	return scope.Sold > 0 && scope.Available+scope.Held+scope.Paying == 0
}

// ReleaseScope is the part of the venue that must sell out before its accessible seats go on general sale.
type ReleaseScope uint8

// Unsold accessible seats can go on general sale when the whole venue, their section or their tier has sold out, or
// never.
const (
	ReleaseVenue   ReleaseScope = 0
	ReleaseSection ReleaseScope = 1
	ReleaseTier    ReleaseScope = 2
	ReleaseNever   ReleaseScope = 3
)

// Limits of a seating plan.
const (
	ShapesMax      = 1024
	ShapePointsMax = 255
	// CoordinateMax limits the X and Y of a Point on the seat map. It is the width of about 40,000 seats.
	CoordinateMax = 10_000_000
)

// Seat is one seat of a row.
type Seat struct {
	Label  string
	Aisle  bool // an aisle separates it from the seat before
	Access SeatAccess
	Tier   TierRef // if not set, the row's tier

	RestrictedView bool
	Blocked        bool
}

// NewRow builds a Row from a list of seats, which must have between 1 and RowSeatsMax elements. It compresses regularly
// numbered seats into runs.
func NewRow(label string, tier TierRef, seats []Seat) Row {
	row := Row{Label: label, Seats: uint16(len(seats)), Tier: tier}
	for i := range seats {
		s := &seats[i]
		next := SeatRun{Seats: 1, Step: 1, Aisle: s.Aisle && i > 0, Access: s.Access, Tier: s.Tier,
			RestrictedView: s.RestrictedView, Blocked: s.Blocked}
		next.Prefix, next.First, next.Step = splitLabel(s.Label)
		if len(row.Runs) == 0 || !row.Runs[len(row.Runs)-1].extend(&next) {
			row.Runs = append(row.Runs, next)
		}
	}
	if r := &row.Runs[0]; len(row.Runs) == 1 && r.Prefix == "" && r.Step == 1 && r.Access == OrdinarySeat &&
		!r.Tier.IsSet() && !r.RestrictedView && !r.Blocked {
		row.First = r.First
		row.Runs = nil
	}
	return row
}

// The extend method appends the single seat `next` to the run r, and reports whether it did. The seat must have the
// same attributes as the run, and must continue its numbering in steps of 1 or 2.
func (r *SeatRun) extend(next *SeatRun) bool {
	if next.Aisle || next.Step == 0 || r.Step == 0 || next.Prefix != r.Prefix || next.Access != r.Access ||
		next.Tier != r.Tier || next.RestrictedView != r.RestrictedView || next.Blocked != r.Blocked {
		return false
	}
	step := int(next.First) - int(r.First) - int(r.Step)*int(r.Seats-1)
	if step == 0 || step < -2 || step > 2 || r.Seats > 1 && step != int(r.Step) {
		return false
	}
	r.Step = int8(step)
	r.Seats++
	return true
}

// splitLabel splits a seat label such as "L12" into a prefix and a trailing number. step is the default increment to
// the next seat's number: 1, or 0 if the label does not end in a number.
func splitLabel(label string) (prefix string, number uint16, step int8) {
	at := len(label)
	for at > 0 && label[at-1] >= '0' && label[at-1] <= '9' {
		at--
	}
	for at < len(label)-1 && label[at] == '0' {
		at++ // move leading zeros to the prefix, so that a label such as "08" can be rebuilt
	}
	n, err := strconv.ParseUint(label[at:], 10, 16)
	if err != nil {
		return label, 0, 0
	}
	return label[:at], uint16(n), 1
}

func (r *SeatRun) label(i uint32) string {
	if r.Step == 0 {
		return r.Prefix
	}
	return r.Prefix + strconv.Itoa(int(r.First)+int(i)*int(r.Step))
}

// SeatLabel returns the label of the seat at a zero-based position in the row.
func (row *Row) SeatLabel(position uint32) string {
	if len(row.Runs) == 0 {
		return strconv.FormatUint(uint64(row.First)+uint64(position), 10)
	}
	for i := range row.Runs {
		r := &row.Runs[i]
		if position < uint32(r.Seats) {
			return r.label(position)
		}
		position -= uint32(r.Seats)
	}
	return ""
}

// FindSeat returns the position of the seat with this label.
func (row *Row) FindSeat(label string) (position uint32, ok bool) {
	runs := row.Runs
	if len(runs) == 0 {
		runs = []SeatRun{{Seats: row.Seats, First: row.First, Step: 1}}
	}
	number := -1 // of the label, after the prefix of the current run
	for i := range runs {
		r := &runs[i]
		if i == 0 || r.Prefix != runs[i-1].Prefix {
			number = numberAfter(r.Prefix, label)
		}
		if r.Step == 0 && label == r.Prefix {
			return position, true
		}
		last := int(r.First) + int(r.Step)*(int(r.Seats)-1)
		inRange := number >= min(int(r.First), last) && number <= max(int(r.First), last)
		offset := number - int(r.First)
		if r.Step != 0 && inRange && offset%int(r.Step) == 0 {
			return position + uint32(offset/int(r.Step)), true
		}
		position += uint32(r.Seats)
	}
	return 0, false
}

// numberAfter returns the number that follows a prefix in a label, written as SeatRun.label writes it, or -1.
func numberAfter(prefix, label string) int {
	digits, hasPrefix := strings.CutPrefix(label, prefix)
	number, err := strconv.Atoi(digits)
	if !hasPrefix || err != nil || number < 0 || strconv.Itoa(number) != digits {
		return -1
	}
	return number
}

// SeatList returns all seats of the row.
func (row *Row) SeatList() []Seat {
	seats := make([]Seat, 0, row.Seats)
	for i := range row.Runs {
		r := &row.Runs[i]
		for n := range uint32(r.Seats) {
			seats = append(seats, Seat{Label: r.label(n), Aisle: r.Aisle && n == 0, Access: r.Access, Tier: r.Tier,
				RestrictedView: r.RestrictedView, Blocked: r.Blocked})
		}
	}
	for len(seats) < int(row.Seats) { // only for a row without Runs, whose seats count up from row.First
		seats = append(seats, Seat{Label: row.SeatLabel(uint32(len(seats)))})
	}
	return seats
}

// keepsSeats reports whether next, the updated row, has the same seat labels and tiers in the same order. Aisles,
// positions and accessibility may differ.
func (row *Row) keepsSeats(next *Row) bool {
	if next.Label != row.Label || next.Seats != row.Seats || next.Tier != row.Tier {
		return false
	}
	if len(row.Runs) == 0 && len(next.Runs) == 0 {
		return row.First == next.First
	}
	sameSeats := func(a, b SeatRun) bool {
		return a.Seats == b.Seats && a.Prefix == b.Prefix && a.First == b.First && a.Step == b.Step && a.Tier == b.Tier
	}
	if slices.EqualFunc(row.Runs, next.Runs, sameSeats) {
		return true
	}
	return slices.EqualFunc(row.SeatList(), next.SeatList(), func(a, b Seat) bool {
		return a.Label == b.Label && a.Tier == b.Tier
	})
}

func (row *Row) validate(field string, tiers int) error {
	if row.Tier.IsSet() && int(row.Tier.Index()) >= tiers {
		return invalid(field+".tier", "tier %d of %d", row.Tier.Index(), tiers)
	}
	if row.Seats == 0 || row.Seats > RowSeatsMax || int(row.First)+int(row.Seats)-1 > math.MaxUint16 {
		return invalid(field+".seats", "%d seats from number %d; 1 to %d seats, numbers below 65536",
			row.Seats, row.First, RowSeatsMax)
	}
	if len(row.Points) != 0 && len(row.Points) != int(row.Seats) {
		return invalid(field+".points", "%d positions for %d seats", len(row.Points), row.Seats)
	}
	for _, p := range row.Points {
		if err := p.validate(field + ".points"); err != nil {
			return err
		}
	}
	if len(row.Runs) == 0 {
		return nil
	}
	return row.validateRuns(field+".seats", tiers)
}

func (row *Row) validateRuns(field string, tiers int) error {
	seats := 0
	for i := range row.Runs {
		r := &row.Runs[i]
		seats += int(r.Seats)
		last := int(r.First) + int(r.Step)*(int(r.Seats)-1)
		switch {
		case r.Seats == 0 || last < 0 || last > math.MaxUint16 || r.Step == 0 && (r.Seats != 1 || r.First != 0 || r.Prefix == ""):
			return invalid(field, "%d seats from number %d in steps of %d", r.Seats, r.First, r.Step)
		case !isLabel(r.Prefix):
			return invalid(field, "the label %q is too long, or is not UTF-8 without control characters", r.Prefix)
		case r.Aisle && i == 0:
			return invalid(field, "there is an aisle before the first seat")
		case r.Access > CompanionSeat:
			return invalid(field, "unknown kind of seat %d", r.Access)
		case r.Tier.IsSet() && int(r.Tier.Index()) >= tiers:
			return invalid(field, "tier %d of %d", r.Tier.Index(), tiers)
		}
	}
	if seats != int(row.Seats) || row.First != 0 {
		return invalid(field, "the parts of the row have %d seats, the row has %d", seats, row.Seats)
	}
	if len(row.Runs) == 1 {
		return nil // the labels within a single run are always distinct
	}
	seen := make(map[string]bool, seats)
	for _, s := range row.SeatList() {
		if seen[s.Label] {
			return invalid(field, "seat %q appears twice in row %q", s.Label, row.Label)
		}
		seen[s.Label] = true
	}
	return nil
}

func (p Point) validate(field string) error {
	if max(p.X, p.Y) > CoordinateMax || min(p.X, p.Y) < -CoordinateMax {
		return invalid(field, "the position %d, %d is outside the drawing", p.X/10, p.Y/10)
	}
	return nil
}

// validatePlan checks the parts of the seating plan that are not specific to one row.
func (s *Spec) validatePlan() error {
	if len(s.Shapes) > ShapesMax {
		return invalid("shapes", "%d shapes, at most %d", len(s.Shapes), ShapesMax)
	}
	for i := range s.Shapes {
		shape := &s.Shapes[i]
		field := fmt.Sprintf("shapes[%d]", i)
		if len(shape.Points) == 0 || len(shape.Points) > ShapePointsMax {
			return invalid(field+".points", "%d points, 1 to %d", len(shape.Points), ShapePointsMax)
		}
		if !isLabel(shape.Text) {
			return invalid(field+".text", "%q is longer than %d characters, or is not UTF-8 without control characters",
				shape.Text, holdfast.LabelMax)
		}
		for _, p := range shape.Points {
			if err := p.validate(field + ".points"); err != nil {
				return err
			}
		}
	}
	a := s.Accessible
	if a.Release > ReleaseNever || a.Allocation == 0 && a.Release != 0 || int(a.Allocation) > len(s.Allocations) {
		return invalid("accessible", "allocation %d of %d, release %d", a.Allocation, len(s.Allocations), a.Release)
	}
	if a.SpacesPerOrder > holdfast.UnitsPerHoldMax {
		return invalid("accessible.per_order", "%d, at most %d", a.SpacesPerOrder, holdfast.UnitsPerHoldMax)
	}
	return s.validateAccessible()
}

// validateAccessible checks that every wheelchair space and companion seat is in the allocation reserved for them.
// Otherwise anyone could buy these seats.
func (s *Spec) validateAccessible() error {
	inside := map[[2]int][]Span{} // the accessible allocation's spans, keyed by section and row
	if a := s.Accessible.Allocation; a != 0 {
		for _, span := range s.Allocations[a-1].Spans {
			at := [2]int{int(span.Section), int(span.Row)}
			inside[at] = append(inside[at], span)
		}
	}
	for i := range s.Sections {
		for j := range s.Sections[i].Rows {
			row := &s.Sections[i].Rows[j]
			position := uint32(0)
			for k := range row.Runs {
				r := &row.Runs[k]
				for n := uint32(0); n < uint32(r.Seats) && r.Access != OrdinarySeat; n++ {
					if !slices.ContainsFunc(inside[[2]int{i, j}], func(span Span) bool {
						return span.First <= position+n && position+n <= span.Last
					}) {
						return invalid(
							fmt.Sprintf("sections[%d].rows[%d]", i, j),
							"seat %s of row %s is for wheelchair users and their companions, but it is not in the accessible seating allocation",
							r.label(n),
							row.Label,
						)
					}
				}
				position += uint32(r.Seats)
			}
		}
	}
	return nil
}
