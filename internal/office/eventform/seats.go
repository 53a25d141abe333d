package eventform

// This file has the step that edits seats on the map, and places the stage.

import (
	"cmp"
	"fmt"
	"image"
	"slices"
	"strconv"
	"strings"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/input/floorplan"
	"github.com/holdfast-db/holdfast/internal/input/venue"
)

// The inputs of the step Seats, and the actions that are not a change of the description. The caller carries those out.
const (
	ActionKey = "seats.action"
	Block     = "block"
	Unblock   = "unblock"

	newTierKey   = "seats.new_tier"
	tierAction   = "tier:" // the tier's name follows; without one, it is that of newTierKey
	stageKey     = "stage.side"
	stageAtPoint = "point"

	standingNameKey     = "standing.name"
	standingCapacityKey = "standing.capacity"
)

// Seats is the step for the seat map. It changes Form.Marked.
var Seats = &Step{Path: "seats", Title: "Seat map", edit: addToSeatMap, redraw: editSeats, ofPlan: true,
	InShow: "Price categories, wheelchair spaces and views belong to the seating plan. A block belongs to its date: new dates do not get it.",
	groups: []group{
		datesOfPlan,
		{title: "Change the selected seats", fields: []field{
			{key: ActionKey, label: "Change to", kind: choice, width: 6, get: always(""), options: seatActions},
			{key: newTierKey, label: "Name of the new price category", width: 6, get: always("")},
		}},
		{title: "Add a standing area", folded: true, intro: "Such as a floor in front of the stage. It gets a price category of the same name.",
			fields: []field{
				{key: standingNameKey, label: "Name of the area", width: 6, example: "Floor", get: always("")},
				{key: standingCapacityKey, label: "Standing capacity", kind: number, width: 6, get: always("")},
			}},
		{title: "Stage", shown: func(f *Form) bool { return !f.OrderIsFixed },
			intro: "Best available means nearest to the stage: section by section, and row by row within each.",
			fields: []field{
				{key: stageKey, label: "Place the stage", kind: choice, width: 6, get: always(""),
					options: options("", "Keep its position", "top", "At the top", "bottom", "At the bottom", "left", "On the left",
						"right", "On the right", "middle", "In the middle", stageAtPoint, "At a point of the drawing")},
				{key: "stage.x", label: "Horizontal position", kind: number, width: 3, get: always("")},
				{key: "stage.y", label: "Vertical position", kind: number, width: 3, get: always("")},
			}},
	}}

// seatChanges are the actions that change a seat itself, in the order of the form.
var seatChanges = []struct {
	value, text string
	change      func(*eventspec.Seat)
}{
	{"wheelchair", "Wheelchair spaces", func(s *eventspec.Seat) { s.Access = eventspec.WheelchairSpace }},
	{"companion", "Companion seats", func(s *eventspec.Seat) { s.Access = eventspec.CompanionSeat }},
	{"ordinary", "Neither wheelchair spaces nor companion seats", func(s *eventspec.Seat) { s.Access = eventspec.OrdinarySeat }},
	{"restricted", "Restricted view", func(s *eventspec.Seat) { s.RestrictedView = true }},
	{"clear", "Clear view", func(s *eventspec.Seat) { s.RestrictedView = false }},
}

func seatActions(f *Form) []Option {
	all := []Option{{Text: "Choose…"}}
	for _, name := range f.stored.names("tiers") {
		all = append(all, Option{Value: tierAction + name, Text: "Price category: " + name})
	}
	all = append(all, Option{Value: tierAction, Text: "A new price category"})
	for _, c := range seatChanges {
		all = append(all, Option{Value: c.value, Text: c.text})
	}
	if !f.IsSavedPlan {
		all = append(all, Option{Value: Block, Text: "Blocked"}, Option{Value: Unblock, Text: "No longer blocked"})
	}
	return all
}

// Blocks reports whether the form asks to block or unblock seats, and for nothing else.
func (f *Form) Blocks() bool {
	blocks := f.typed[ActionKey] == Block || f.typed[ActionKey] == Unblock
	switch {
	case blocks && len(f.Marked) == 0:
		f.Fail("", "select seats on the map first")
	case blocks && f.typed[stageKey] != "":
		f.Fail(stageKey, "block the seats first, and then place the stage")
	case blocks && f.show != nil && len(f.ChosenDates()) == 0:
		f.Fail(scopeKey, "tick at least one date")
	}
	return blocks
}

// MarkSections adds all seats of some sections to Marked. They are given by their indexes, as text.
func (f *Form) MarkSections(indexes []string) {
	for r := range f.spec.FreshLayout().Ranges() {
		if !f.spec.Sections[r.At.Section].General() && slices.Contains(indexes, strconv.Itoa(int(r.At.Section))) {
			f.Marked = r.AppendTo(f.Marked)
		}
	}
	slices.Sort(f.Marked)
	f.Marked = slices.Compact(f.Marked)
}

func addToSeatMap(f *Form, file object) {
	addNewTier(f, file)
	addStandingArea(f, file)
}

// addStandingArea adds a section without seats, or sets the capacity of the one that has the name.
func addStandingArea(f *Form, file object) {
	name := f.typed[standingNameKey]
	if name == "" && f.typed[standingCapacityKey] == "" || f.skipped[standingNameKey] {
		return
	}
	capacity, err := strconv.Atoi(f.typed[standingCapacityKey])
	switch {
	case name == "":
		f.Fail(standingNameKey, "fill this in")
		return
	case err != nil || capacity < 1 || capacity > holdfast.UnitsPerEventMax:
		f.Fail(standingCapacityKey, fmt.Sprintf("give a number from 1 to %d", holdfast.UnitsPerEventMax))
		return
	}
	if at := slices.Index(file.names("tiers"), name); at >= 0 && file.list("tiers")[at].get("quantity") != nil {
		file.list("tiers")[at]["quantity"] = capacity
		return
	}
	if at := slices.Index(file.names("sections"), name); at >= 0 && file.list("sections")[at].get("capacity") != nil {
		file.list("sections")[at]["capacity"] = capacity
		return
	}
	sections, _ := file["sections"].([]any)
	f.written[fmt.Sprintf("sections[%d]", len(sections))] = standingNameKey
	f.written[fmt.Sprintf("tiers[%d]", len(file.list("tiers")))] = standingNameKey
	f.addTiers(file, []string{name})
	file["sections"] = append(sections, object{"name": name, "tier": name, "capacity": capacity})
}

func addNewTier(f *Form, file object) {
	if name := f.typed[newTierKey]; f.typed[ActionKey] == tierAction && name != "" && !f.skipped[newTierKey] {
		f.written[fmt.Sprintf("tiers[%d]", len(file.list("tiers")))] = newTierKey
		f.addTiers(file, []string{name})
	}
}

func editSeats(f *Form, spec *eventspec.Spec) *eventspec.Spec {
	action := f.typed[ActionKey]
	switch {
	case action == "" && len(f.Marked) > 0:
		f.Fail(ActionKey, "choose one")
	case action != "" && len(f.Marked) == 0:
		f.Fail("", "select seats on the map first")
	}
	if f.Failed() || action == "" && f.typed[stageKey] == "" {
		return nil
	}
	next := spec.Clone()
	if action != "" {
		f.changeMarked(&next, action)
	}
	if f.typed[stageKey] != "" {
		f.placeStage(&next)
	}
	if f.Failed() {
		return nil
	}
	return &next
}

// changeMarked applies an action to the marked seats.
func (f *Form) changeMarked(spec *eventspec.Spec, action string) {
	var change func(*eventspec.Seat)
	for _, c := range seatChanges {
		if c.value == action {
			change = c.change
		}
	}
	if name, isTier := strings.CutPrefix(action, tierAction); isTier {
		name = cmp.Or(name, f.typed[newTierKey])
		tier := slices.IndexFunc(spec.Tiers, func(t eventspec.Tier) bool { return t.Name == name && !t.AddOn })
		if tier < 0 {
			f.Fail(newTierKey, "fill this in")
			return
		}
		change = func(s *eventspec.Seat) { s.Tier = eventspec.TierOf(holdfast.TierIndex(tier)) }
	}
	if change == nil {
		f.Fail(ActionKey, "choose one")
		return
	}
	layout := f.spec.FreshLayout()
	allocationOf := layout.Allocations(f.spec)
	for r := range layout.Ranges() {
		from, _ := slices.BinarySearch(f.Marked, r.First)
		to, _ := slices.BinarySearch(f.Marked, r.First+holdfast.SeatIndex(r.Count))
		if from == to || f.spec.Sections[r.At.Section].General() {
			continue
		}
		name := f.spec.Sections[r.At.Section].Name
		section := &spec.Sections[slices.IndexFunc(spec.Sections, func(s eventspec.Section) bool { return s.Name == name })]
		row := &section.Rows[r.At.Row]
		seats := row.SeatList()
		for _, marked := range f.Marked[from:to] {
			seat := &seats[marked-r.First]
			change(seat)
			if a := allocationOf[marked]; seat.Access != eventspec.OrdinarySeat && a != holdfast.Public && a != f.spec.Accessible.Allocation {
				f.Fail("", fmt.Sprintf("%s is in the allocation “%s”: give it to public sale first", layout.Label(marked), f.spec.AllocationName(a)))
				return
			}
			if seat.Tier.Index() == row.Tier.Or(section.Tier.Index()) {
				seat.Tier = eventspec.TierRef{}
			}
		}
		points := row.Points
		*row = eventspec.NewRow(row.Label, row.Tier, seats)
		row.Points = points
		liftTier(row, section.Tier)
	}
	for i := range spec.Sections {
		liftTierOfRows(&spec.Sections[i])
	}
}

// liftTier gives a row the tier that all its seats have, so that no tier seems to be in use that has lost its seats.
func liftTier(row *eventspec.Row, section eventspec.TierRef) {
	seats := row.SeatList()
	tier := seats[0].Tier
	if !tier.IsSet() || slices.ContainsFunc(seats, func(s eventspec.Seat) bool { return s.Tier != tier }) {
		return
	}
	for i := range seats {
		seats[i].Tier = eventspec.TierRef{}
	}
	if tier == section {
		tier = eventspec.TierRef{}
	}
	points := row.Points
	*row = eventspec.NewRow(row.Label, tier, seats)
	row.Points = points
}

// liftTierOfRows is liftTier for a section.
func liftTierOfRows(section *eventspec.Section) {
	if section.General() || !section.Rows[0].Tier.IsSet() ||
		slices.ContainsFunc(section.Rows, func(r eventspec.Row) bool { return r.Tier != section.Rows[0].Tier }) {
		return
	}
	section.Tier = section.Rows[0].Tier
	for i := range section.Rows {
		section.Rows[i].Tier = eventspec.TierRef{}
	}
}

// placeStage moves the stage, and orders sections and rows by their distance from it. What the drawing has placed by itself
// is fixed first, because it would follow the stage.
func (f *Form) placeStage(spec *eventspec.Spec) {
	plan := floorplan.New(spec, spec.FreshLayout())
	tenths := func(points []image.Point) (out eventspec.Points) {
		for _, p := range points {
			out = append(out, eventspec.Point{X: int32(10 * p.X), Y: int32(10 * p.Y)})
		}
		return out
	}
	var house image.Rectangle
	for i, drawn := range plan.Sections {
		house = house.Union(drawn.Bounds())
		for j, row := range drawn.Rows {
			if stored := &spec.Sections[i].Rows[j]; len(stored.Points) == 0 {
				stored.Points = tenths(row.At)
			}
		}
		isDrawn := slices.ContainsFunc(spec.Shapes, func(s eventspec.Shape) bool { return s.Text == drawn.Name })
		if len(drawn.Places) > 0 && !isDrawn && len(drawn.Outline) <= eventspec.ShapePointsMax {
			spec.Shapes = append(spec.Shapes, eventspec.Shape{Text: drawn.Name, Points: tenths(drawn.Outline)})
		}
	}
	stage := eventspec.Shape{Text: "Stage"}
	if at := slices.IndexFunc(spec.Shapes, func(s eventspec.Shape) bool { return floorplan.IsStage(s.Text) }); at >= 0 {
		stage.Text = spec.Shapes[at].Text
		spec.Shapes = slices.Delete(spec.Shapes, at, at+1)
	}
	box := f.stageIn(house)
	stage.Points = tenths([]image.Point{box.Min, {box.Max.X, box.Min.Y}, box.Max, {box.Min.X, box.Max.Y}})
	spec.Shapes = slices.Insert(spec.Shapes, 0, stage)
	venue.SortByStage(spec)
}

// stageIn returns where the form puts the stage, for seats within a rectangle.
func (f *Form) stageIn(house image.Rectangle) image.Rectangle {
	const gap = 2 * floorplan.RowPitch
	depth := max(2*floorplan.RowPitch, min(house.Dx(), house.Dy())/12)
	size := image.Pt(max(house.Dx()/3, 2*depth), depth)
	upright := image.Pt(2*depth, max(house.Dy()/3, depth))
	at := house.Min.Add(house.Max).Div(2)
	switch f.typed[stageKey] {
	case "top":
		at.Y = house.Min.Y - gap - depth/2
	case "bottom":
		at.Y = house.Max.Y + gap + depth/2
	case "left":
		size = upright
		at.X = house.Min.X - gap - depth
	case "right":
		size = upright
		at.X = house.Max.X + gap + depth
	case stageAtPoint:
		size = image.Pt(2*depth, depth)
		at = image.Pt(f.coordinate("stage.x"), f.coordinate("stage.y"))
	default:
		size = image.Pt(2*depth, depth)
	}
	return image.Rectangle{Min: at.Sub(size.Div(2)), Max: at.Add(size.Div(2))}
}

func (f *Form) coordinate(name string) int {
	const most = eventspec.CoordinateMax / 20
	n, err := strconv.Atoi(f.typed[name])
	if err != nil || n < -most || n > most {
		f.Fail(name, "click on the drawing, or give a whole number")
		return 0
	}
	return n
}

// MovesStage reports whether the form places the stage.
func (f *Form) MovesStage() bool { return f.typed[stageKey] != "" }
