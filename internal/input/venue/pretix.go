package venue

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"math"
	"reflect"
	"slices"
	"strconv"
	"strings"

	"github.com/holdfast-db/holdfast/client/eventfile"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// This file imports and exports the seating plans of pretix, another ticketing system. A pretix zone becomes a section,
// a category becomes a tier, and an area (such as the stage) becomes a shape. Fields that holdfast does not use, such
// as colours, are saved in eventfile.Plan.Pretix, so that exporting an imported plan reproduces the original.

type object = map[string]any

type position struct{ X, Y float64 }

type pretixPlan struct {
	Name       string
	Categories []struct{ Name string }
	Zones      []struct {
		Name     string
		Position position
		Rows     []pretixRow
		Areas    []pretixArea
	}
}

type pretixRow struct {
	Number    string `json:"row_number"`
	Label     string `json:"row_label"` // such as "Table %s"
	SeatLabel string `json:"seat_label"`
	Position  position
	Seats     []struct {
		GUID     string `json:"seat_guid"`
		Number   string `json:"seat_number"`
		Position position
		Category string
	}
}

type pretixArea struct {
	Shape     string
	Position  position
	Rotation  float64
	Polygon   struct{ Points []position }
	Rectangle struct{ Width, Height float64 }
	Circle    struct{ Radius float64 }
	Ellipse   struct{ Radius position }
	Text      any // an object, or a string in old plans
}

// planKey is the key in eventfile.Plan.Pretix for details of the whole plan. The other keys have the form SECTION,
// SECTION/ROW or SECTION/ROW/SEAT.
const planKey = "/"

// zoneOrderKey is the detail of the whole plan that lists its sections in their order in pretix, if that is another.
const zoneOrderKey = "zone_order"

func rowKey(sec *eventspec.Section, row *eventspec.Row) string { return sec.Name + "/" + row.Label }

// ImportPretix converts a pretix seating plan and writes it to out. pretix has no marker for wheelchair spaces and
// companion seats, so the access map says which of its categories stand for them.
func ImportPretix(in io.Reader, access map[string]eventspec.SeatAccess, out *eventfile.PlanWriter) error {
	return convertPretix(in, access, out, map[string]eventspec.SeatName{})
}

// PretixSeatNames returns the name that ImportPretix gives each seat of a plan, by its seat_guid.
func PretixSeatNames(plan []byte) (map[string]eventspec.SeatName, error) {
	names := map[string]eventspec.SeatName{}
	return names, convertPretix(bytes.NewReader(plan), nil, eventfile.NewPlanWriter(io.Discard), names)
}

func convertPretix(in io.Reader, access map[string]eventspec.SeatAccess, out *eventfile.PlanWriter,
	seatNames map[string]eventspec.SeatName) error {
	text, err := io.ReadAll(io.LimitReader(in, eventfile.PlanBytesMax+1))
	if err != nil {
		return err
	}
	if len(text) > eventfile.PlanBytesMax {
		return fmt.Errorf("the plan has more than %d MiB", eventfile.PlanBytesMax>>20)
	}
	var typed pretixPlan
	var raw object
	if err := cmp.Or(json.Unmarshal(text, &typed), json.Unmarshal(text, &raw)); err != nil {
		return fmt.Errorf("this is no seating plan of pretix: %w", err)
	}
	p := pretixImport{
		plan:   &eventfile.Plan{Name: typed.Name, Pretix: map[string]eventfile.PretixFields{}},
		out:    out,
		access: access,

		droppedWords: map[string]bool{},
		seatNames:    seatNames,
	}
	for _, c := range typed.Categories {
		p.tier(c.Name)
	}
	for name := range access {
		if !slices.ContainsFunc(p.plan.Spec.Tiers, func(t eventspec.Tier) bool { return t.Name == name }) {
			return fmt.Errorf("the plan has no category %q", name)
		}
	}
	zones, _ := raw["zones"].([]any)
	alone := object{}             // zones without seats, keyed by their index in the list of zones
	zoneOf := map[string]object{} // by the name of its section
	var drawn []any               // the names of the sections, in the order of the file
	for i, z := range typed.Zones {
		sec := p.section(cmp.Or(z.Name, fmt.Sprintf("Zone %d", i+1)), z.Position, z.Rows)
		for _, a := range z.Areas {
			p.plan.Spec.Shapes = append(p.plan.Spec.Shapes, a.shape(z.Position, out))
		}
		zone := toObject(zones[i])
		if len(sec.Rows) == 0 {
			alone[strconv.Itoa(i)] = zone
		} else {
			p.plan.Spec.Sections = append(p.plan.Spec.Sections, sec)
			zoneOf[sec.Name] = zone
			drawn = append(drawn, sec.Name)
		}
	}
	if len(p.errs) > 0 {
		return joinErrors(p.errs)
	}
	if !SortByStage(&p.plan.Spec) {
		out.Warn("no area is labelled as the stage, so the best seats are those that come first in the file")
	}
	if !slices.EqualFunc(drawn, p.plan.Spec.Sections, func(name any, s eventspec.Section) bool { return name == s.Name }) {
		raw[zoneOrderKey] = drawn
	}
	p.keepDetails(raw, zoneOf, alone)
	for _, sec := range p.plan.Spec.Sections {
		if err := out.WriteSection(sec); err != nil {
			return err
		}
	}
	return out.Close(p.plan)
}

type pretixImport struct {
	plan   *eventfile.Plan
	out    *eventfile.PlanWriter
	access map[string]eventspec.SeatAccess
	errs   []error

	droppedWords map[string]bool               // the templates of labels that were warned of
	seatNames    map[string]eventspec.SeatName // by seat_guid
}

// usualWords are the templates of pretix that say what tickets say anyway.
var usualWords = []string{"", "%s", "row %s", "reihe %s", "seat %s", "platz %s", "sitz %s"}

// rowLabel returns the label of a row. It keeps the word of a table or a box.
func rowLabel(number, template string) string {
	named := strings.Join(strings.Fields(strings.ReplaceAll(template, "%s", number)), " ")
	if slices.Contains(usualWords, strings.ToLower(template)) || len(named) > holdfast.LabelMax ||
		!strings.Contains(template, "%s") || !(eventspec.SeatName{Row: named}).RowNamesItself() {
		return number
	}
	return named
}

// labelOfRow is rowLabel for a row in the form of pretix. i is its index.
func labelOfRow(row any, i int) string {
	number, _ := toObject(row)["row_number"].(string)
	template, _ := toObject(row)["row_label"].(string)
	return rowLabel(cmp.Or(number, strconv.Itoa(i+1)), template)
}

// noteDropped warns, once for each, of the words for rows and seats that tickets will not have.
func (p *pretixImport) noteDropped(r *pretixRow, label string) {
	warn := func(template, instead string) {
		if !slices.Contains(usualWords, strings.ToLower(template)) && !p.droppedWords[template] {
			p.droppedWords[template] = true
			p.out.Warn("the label %.40q was dropped: tickets say %q", template, instead)
		}
	}
	if !(eventspec.SeatName{Row: label}).RowNamesItself() {
		warn(r.Label, "row")
	}
	warn(r.SeatLabel, "seat")
}

func (p *pretixImport) fail(format string, args ...any) {
	p.errs = append(p.errs, fmt.Errorf(format, args...))
}

func (p *pretixImport) tier(name string) holdfast.TierIndex {
	tier, err := p.out.Tier(cmp.Or(name, standardTier))
	if err != nil {
		p.errs = append(p.errs, err)
	} else if int(tier) == len(p.plan.Spec.Tiers) {
		p.plan.Spec.Tiers = append(p.plan.Spec.Tiers, eventspec.Tier{Name: cmp.Or(name, standardTier)})
	}
	return tier
}

// section converts a pretix zone to a section. Rows with the same number are merged, with an aisle between the parts.
func (p *pretixImport) section(name string, origin position, rows []pretixRow) eventspec.Section {
	for n, unique := 2, name; ; n++ {
		if !slices.ContainsFunc(p.plan.Spec.Sections, func(s eventspec.Section) bool { return s.Name == unique }) {
			name = unique
			break
		}
		unique = fmt.Sprintf("%s %d", name, n)
	}
	sec := eventspec.Section{Name: name, Tier: eventspec.TierOf(0)}
	var labels []string
	seats := map[string][]eventspec.Seat{}
	points := map[string][]eventspec.Point{}
	for i, r := range rows {
		label := rowLabel(cmp.Or(r.Number, strconv.Itoa(i+1)), r.Label)
		p.noteDropped(&r, label)
		if len(r.Seats) > 0 && seats[label] == nil {
			labels = append(labels, label)
		}
		for _, s := range r.Seats {
			if s.Number == "" {
				p.fail("zone %q, row %q: a seat has no number", name, label)
				continue
			}
			if slices.ContainsFunc(seats[label], func(other eventspec.Seat) bool { return other.Label == s.Number }) {
				p.fail(
					"zone %q, row %q: there is another seat %q: give it another number, or put its row into another zone",
					name, label, s.Number)
				continue
			}
			p.seatNames[s.GUID] = eventspec.SeatName{Section: name, Row: label, Number: s.Number}
			seats[label] = append(seats[label], eventspec.Seat{
				Label:  s.Number,
				Tier:   eventspec.TierOf(p.tier(s.Category)),
				Access: p.access[s.Category],
			})
			points[label] = append(points[label],
				pointOf(origin.X+r.Position.X+s.Position.X, origin.Y+r.Position.Y+s.Position.Y))
		}
	}
	var usual numbering
	for _, label := range labels {
		usual.count(seats[label])
	}
	for i, label := range labels {
		if i == 0 {
			sec.Tier = seats[label][0].Tier
		}
		if len(seats[label]) > eventspec.RowSeatsMax {
			p.fail("zone %q, row %q has more than %d seats", name, label, eventspec.RowSeatsMax)
			continue
		}
		findAisles(p.out, name, label, seats[label], points[label], usual)
		sec.Rows = append(sec.Rows, newRow(label, sec.Tier.Index(), seats[label], points[label]))
	}
	return sec
}

// shape converts an area of a pretix seating plan to a shape on the seat map.
func (a *pretixArea) shape(origin position, out *eventfile.PlanWriter) eventspec.Shape {
	var outline []position
	switch a.Shape {
	case "polygon":
		outline = a.Polygon.Points
	case "rectangle":
		w := a.Rectangle.Width
		h := a.Rectangle.Height
		outline = []position{{0, 0}, {w, 0}, {w, h}, {0, h}}
	case "circle", "ellipse":
		rx := cmp.Or(a.Ellipse.Radius.X, a.Circle.Radius)
		ry := cmp.Or(a.Ellipse.Radius.Y, a.Circle.Radius)
		for i := range 24 {
			sin, cos := math.Sincos(float64(i) * math.Pi / 12)
			outline = append(outline, position{rx * cos, ry * sin})
		}
	}
	if len(outline) > eventspec.ShapePointsMax {
		out.Warn("an area has %d corners, and keeps its first %d", len(outline), eventspec.ShapePointsMax)
	}
	if outline = outline[:min(len(outline), eventspec.ShapePointsMax)]; len(outline) == 0 {
		outline = []position{{0, 0}} // an area without an outline is a text label, placed at one point
	}
	s := eventspec.Shape{}
	switch text := a.Text.(type) {
	case string:
		s.Text = text
	case object:
		s.Text, _ = text["text"].(string)
	}
	s.Text = strings.Join(strings.Fields(s.Text), " ")
	if len(s.Text) > holdfast.NameBytesMax {
		out.Warn("the text %.30q… of an area is too long, and was dropped", s.Text)
		s.Text = ""
	}
	sin, cos := math.Sincos(a.Rotation * math.Pi / 180)
	for _, p := range outline {
		s.Points = append(s.Points,
			pointOf(origin.X+a.Position.X+p.X*cos-p.Y*sin, origin.Y+a.Position.Y+p.X*sin+p.Y*cos))
	}
	return s
}

// keepDetails saves the fields of the original pretix plan that an export could not otherwise reproduce.
func (p *pretixImport) keepDetails(raw object, zoneOf map[string]object, alone object) {
	keep := func(key string, original, exported object, without string) {
		details := eventfile.PretixFields{}
		for name, value := range original {
			if other, ok := exported[name]; name != without && (!ok || !reflect.DeepEqual(value, other)) {
				details[name] = value
			}
		}
		if len(details) > 0 {
			p.plan.Pretix[key] = details
		}
	}
	keep(planKey, raw, object{"name": p.plan.Name}, "zones")
	if len(alone) > 0 {
		if p.plan.Pretix[planKey] == nil {
			p.plan.Pretix[planKey] = eventfile.PretixFields{}
		}
		p.plan.Pretix[planKey]["zones"] = alone
	}
	isRow := func(original any, row eventspec.Row) bool {
		return toObject(original)["row_number"] != nil && labelOfRow(original, 0) == row.Label
	}
	for i := range p.plan.Spec.Sections {
		sec := &p.plan.Spec.Sections[i]
		zone := zoneOf[sec.Name]
		rows, _ := zone["rows"].([]any)
		if slices.EqualFunc(rows, sec.Rows, isRow) {
			keep(sec.Name, zone, zoneObject(sec), "rows")
			for j := range sec.Rows {
				keep(rowKey(sec, &sec.Rows[j]), toObject(rows[j]), rowObject(&sec.Rows[j]), "seats")
			}
		} else { // some rows were merged or moved, or are empty
			keep(sec.Name, merge(maps.Clone(zone), object{"rows": withSeatCounts(rows)}), zoneObject(sec), "")
		}
		for j, part := range rowParts(p.plan, sec) {
			seats, _ := toObject(rows[j])["seats"].([]any)
			for k, exported := range part.seats(p.plan, sec) {
				keep(seatKey(sec, part.row, exported), toObject(seats[k]), exported, "")
			}
		}
	}
}

// withSeatCounts returns copies of pretix rows in which each list of seats is replaced by the number of seats.
func withSeatCounts(rows []any) (counted []any) {
	for _, r := range rows {
		seats, _ := toObject(r)["seats"].([]any)
		counted = append(counted, merge(merge(object{}, toObject(r)), object{"seats": len(seats)}))
	}
	return counted
}

// rowPart is a run of seats in a holdfast row that pretix stores as a separate row. It has `count` seats, starting at
// index `first`.
type rowPart struct {
	row          *eventspec.Row
	first, count int
	fields       object   // the row's fields in pretix
	origin       position // pretix stores the position of each seat relative to this point
}

// rowParts divides a section into rows for export to pretix. For a section that was imported from pretix and still has
// the same seats, it restores the original rows, which the import may have merged or dropped.
func rowParts(plan *eventfile.Plan, sec *eventspec.Section) []rowPart {
	zone := plan.Pretix[sec.Name]
	newPart := func(row *eventspec.Row, first, count int, fields object) rowPart {
		a := toPosition(zone["position"])
		b := toPosition(fields["position"])
		return rowPart{row, first, count, merge(object{}, fields), position{a.X + b.X, a.Y + b.Y}}
	}
	var whole, imported []rowPart
	byLabel := map[string]*eventspec.Row{}
	seats := map[string]int{}
	used := map[string]int{}
	for i := range sec.Rows {
		row := &sec.Rows[i]
		byLabel[row.Label] = row
		seats[row.Label] = int(row.Seats)
		whole = append(whole, newPart(row, 0, int(row.Seats), merge(rowObject(row), plan.Pretix[rowKey(sec, row)])))
	}
	saved, _ := zone["rows"].([]any)
	for i, r := range saved {
		count, _ := toObject(r)["seats"].(int)
		label := labelOfRow(r, i)
		imported = append(imported, newPart(byLabel[label], used[label], count, toObject(r)))
		if count > 0 {
			used[label] += count
		}
	}
	if maps.Equal(used, seats) {
		return imported
	}
	return whole
}

// The seats method returns the seats of this part of a row, in pretix's format. It leaves out the additional pretix
// fields that were saved when the plan was imported.
func (p *rowPart) seats(plan *eventfile.Plan, sec *eventspec.Section) (seats []object) {
	if p.count <= 0 {
		return nil
	}
	for k, s := range p.row.SeatList()[p.first : p.first+p.count] {
		seats = append(seats, seatObject(&plan.Spec, sec, p.row, &s, p.row.Points[p.first+k], p.origin))
	}
	return seats
}

func seatKey(sec *eventspec.Section, row *eventspec.Row, seat object) string {
	return fmt.Sprint(rowKey(sec, row), "/", seat["seat_number"])
}

func toPosition(v any) position {
	number := func(v any) float64 {
		switch v := v.(type) {
		case int:
			return float64(v)
		case float64:
			return v
		}
		return 0
	}
	m := toObject(v)
	return position{number(m["x"]), number(m["y"])}
}

// toObject returns the decoded JSON or YAML value v as a map, or nil if v is not a map.
func toObject(v any) object {
	switch v := v.(type) {
	case object:
		return v
	case eventfile.PretixFields:
		return v
	}
	return nil
}

func xy(x, y float64) object { return object{"x": x, "y": y} }

func zoneObject(sec *eventspec.Section) object { return object{"name": sec.Name, "position": xy(0, 0)} }

func rowObject(row *eventspec.Row) object {
	return object{"row_number": row.Label, "position": xy(0, 0)}
}

func seatObject(
	spec *eventspec.Spec, sec *eventspec.Section, row *eventspec.Row, seat *eventspec.Seat, at eventspec.Point,
	origin position,
) object {
	relative := func(tenths int32, from float64) float64 { return math.Round(float64(tenths)-from*10) / 10 }
	return object{
		"seat_number": seat.Label,
		"seat_guid":   rowKey(sec, row) + "/" + seat.Label,
		"category":    spec.Tiers[tierOf(sec, row, seat)].Name,
		"position":    xy(relative(at.X, origin.X), relative(at.Y, origin.Y)),
	}
}

// ExportPretix writes a plan for pretix. It returns the names of the sections that pretix cannot represent: those
// without numbered seats.
func ExportPretix(plan *eventfile.Plan, out io.Writer) (general []string, err error) {
	plan.Arrange()
	spec := &plan.Spec
	details := plan.Pretix
	var zones []any
	used := map[any]bool{} // the set of categories that have at least one seat
	order, _ := details[planKey][zoneOrderKey].([]any)
	sections := slices.SortedStableFunc(slices.Values(spec.Sections), func(a, b eventspec.Section) int {
		return cmp.Compare(slices.Index(order, any(a.Name)), slices.Index(order, any(b.Name)))
	})
	for i := range sections {
		sec := &sections[i]
		if sec.General() {
			general = append(general, sec.Name)
			continue
		}
		var rows []any
		for _, part := range rowParts(plan, sec) {
			seats := []any{}
			for k, seat := range part.seats(plan, sec) {
				moved := seat["position"]
				merge(seat, details[seatKey(sec, part.row, seat)])
				at := toPosition(seat["position"])
				if pointOf(at.X+part.origin.X, at.Y+part.origin.Y) != part.row.Points[part.first+k] {
					seat["position"] = moved // the seat was moved after the import, so ignore its saved position
				}
				used[seat["category"]] = true
				seats = append(seats, seat)
			}
			rows = append(rows, merge(part.fields, object{"seats": seats}))
		}
		zones = append(zones, merge(merge(zoneObject(sec), details[sec.Name]), object{"rows": rows}))
	}
	whole := merge(object{"name": plan.Name, "size": extent(spec)}, details[planKey])
	delete(whole, zoneOrderKey)
	alone := toObject(whole["zones"])
	for i := 0; len(alone) > 0 && i <= len(zones); i++ {
		if zone, ok := alone[strconv.Itoa(i)]; ok {
			zones = slices.Insert(zones, i, zone)
		}
	}
	whole["zones"] = exportAreas(spec, zones)
	whole["categories"] = exportCategories(spec, whole["categories"], used)
	enc := json.NewEncoder(out)
	enc.SetIndent("", " ")
	enc.SetEscapeHTML(false)
	return general, enc.Encode(whole)
}

func merge(to object, details map[string]any) object {
	maps.Copy(to, details)
	return to
}

// exportCategories returns the price categories for a pretix file: those that were imported from pretix, plus a new one
// for each tier that is in use and has no category yet.
func exportCategories(spec *eventspec.Spec, original any, used map[any]bool) []any {
	list, _ := original.([]any)
	for _, t := range spec.Tiers {
		has := slices.ContainsFunc(list, func(c any) bool { return toObject(c)["name"] == t.Name })
		if !has && used[t.Name] {
			list = append(list, object{"name": t.Name})
		}
	}
	return list
}

// exportAreas converts the shapes of the seating plan to "areas", their equivalent in pretix's file format. If the plan
// was imported from pretix and its shapes are unchanged, the original areas are kept.
func exportAreas(spec *eventspec.Spec, zones []any) []any {
	var shapes []eventspec.Shape
	for _, z := range zones {
		var zone struct {
			Position position
			Areas    []pretixArea
		}
		z := toObject(z)
		text, err := json.Marshal(object{"position": z["position"], "areas": z["areas"]})
		if err != nil ||
			json.Unmarshal(text, &zone) != nil {
			continue
		}
		for _, a := range zone.Areas {
			shapes = append(shapes, a.shape(zone.Position, eventfile.NewPlanWriter(io.Discard)))
		}
	}
	if reflect.DeepEqual(shapes, spec.Shapes) {
		return zones
	}
	for _, z := range zones {
		if z := toObject(z); z["areas"] != nil {
			z["areas"] = []any{}
		}
	}
	var areas []any
	for _, s := range spec.Shapes {
		var points []any
		middle := position{}
		for _, p := range s.Points {
			x := float64(p.X) / 10
			y := float64(p.Y) / 10
			points = append(points, xy(x, y))
			middle = position{middle.X + x/float64(len(s.Points)), middle.Y + y/float64(len(s.Points))}
		}
		areas = append(areas, object{
			"shape":        "polygon",
			"position":     xy(0, 0),
			"rotation":     0,
			"color":        "#dddddd",
			"border_color": "#888888",
			"polygon": object{
				"points": points,
			},
			"text": object{"text": s.Text, "color": "#333333", "position": xy(middle.X, middle.Y)},
		})
	}
	return append(zones, object{"name": "Areas", "position": xy(0, 0), "rows": []any{}, "areas": areas})
}

// extent returns the width and height of the seating plan in pretix's format.
func extent(spec *eventspec.Spec) object {
	var size eventspec.Point
	grow := func(points []eventspec.Point) {
		for _, p := range points {
			size = eventspec.Point{X: max(size.X, p.X), Y: max(size.Y, p.Y)}
		}
	}
	for i := range spec.Sections {
		for _, row := range spec.Sections[i].Rows {
			grow(row.Points)
		}
	}
	for _, s := range spec.Shapes {
		grow(s.Points)
	}
	return object{"width": size.X/10 + 25, "height": size.Y/10 + 25}
}
