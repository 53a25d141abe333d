package eventform

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"

	"github.com/holdfast-db/holdfast/client/eventfile"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/internal/input/photo"
)

// This file makes a seating plan from a template or from an uploaded plan.

// PlanKey is the name of the input for a seating plan.
const PlanKey = "seating.plan"

var (
	templates = []Option{
		{Value: "standing", Text: "Standing", Note: "One area without seats"},
		{Value: "theatre", Text: "Theatre", Note: "Stalls and a balcony"},
		{Value: "arena", Text: "Arena", Note: "A floor with blocks around it"},
	}
	ownPlan  = Option{Value: "own", Text: "Your own plan", Note: "CSV, pretix or YAML"}
	template = field{key: "seating.template", label: "Venue type", kind: tiles, width: 12, get: always("theatre"),
		options: func(*Form) []Option { return templates }}

	// templateSizes has the default, the least and the most of each number of the templates.
	templateSizes = map[string][3]int{"capacity": {500, 1, 1_000_000}, "rows": {14, 2, 26}, "seats": {24, 8, 80},
		"balcony": {5, 0, 26}}
)

func templateSize(key, label string) field {
	return field{key: "seating." + key, label: label, kind: number, width: 3, get: always(strconv.Itoa(templateSizes[key][0]))}
}

// templateOfPlan returns the template with which the form for another plan opens.
func templateOfPlan(f *Form, entry object) string {
	if !f.spec.HasSeats() {
		return "standing"
	}
	return template.get(f, entry)
}

// standingCapacity returns the capacity with which that form opens.
func standingCapacity(f *Form, _ object) string {
	if !f.spec.HasSeats() {
		return strconv.Itoa(f.spec.Capacity())
	}
	return strconv.Itoa(templateSizes["capacity"][0])
}

func (f *Form) size(key string) int {
	limits := templateSizes[key]
	n, err := strconv.Atoi(cmp.Or(f.typed["seating."+key], strconv.Itoa(limits[0])))
	if err != nil || n < limits[1] || n > limits[2] {
		f.Fail("seating."+key, fmt.Sprintf("give a number from %d to %d", limits[1], limits[2]))
		return limits[0]
	}
	return n
}

// setSeatingPlan replaces the seating plan. Tiers that the event has already keep their prices, and unused ones go.
func setSeatingPlan(f *Form, file object) {
	var seatingPlan eventfile.Event
	switch f.typed[template.key] {
	case "standing":
		seatingPlan.Tiers = []eventfile.Tier{{Name: "Admission", Price: "25", Quantity: uint32(f.size("capacity"))}}
	case "arena":
		seatingPlan = arena(f.size("capacity"), f.size("rows"), f.size("seats"))
	case ownPlan.Value:
		if f.Plan == nil {
			f.Fail(PlanKey, "choose a file")
			return
		}
		plan, err := eventfile.ParsePlan("the plan", f.Plan)
		if err != nil {
			f.Fail(PlanKey, err.Error())
			return
		}
		plan.Spec.Currency = f.spec.Currency
		for i := range plan.Spec.Tiers {
			// A plan has no prices. The highest one of the event cannot give tickets away by mistake.
			plan.Spec.Tiers[i].PriceMinor = slices.Max(f.spec.NormalPrices())
		}
		seatingPlan = eventfile.Describe(&plan.Spec)
	default:
		seatingPlan = theatre(f.size("rows"), f.size("seats"), f.size("balcony"))
	}
	parts, err := objectOf(seatingPlan)
	if err != nil {
		f.Fail("", err.Error())
		return
	}
	tiers, _ := file["tiers"].([]any)
	for _, tier := range file.list("tiers") {
		delete(tier, "quantity")
	}
	for _, tier := range parts.list("tiers") {
		if at := slices.Index(file.names("tiers"), tier.text("name")); at >= 0 {
			file.list("tiers")[at].set([]string{"quantity"}, tier.get("quantity"))
		} else {
			tiers = append(tiers, tier)
		}
	}
	if f.show == nil { // a show keeps them until all its plans are known
		tiers = slices.DeleteFunc(tiers, func(tier any) bool { return !slices.Contains(parts.names("tiers"), tier.(object).text("name")) })
	}
	f.changesPlans = f.show != nil
	file["tiers"] = tiers
	file.set([]string{"sections"}, parts["sections"])
	file.set([]string{"shapes"}, parts["shapes"])
}

// The templates' coordinates are in the unit of event files, in which seats are 25 apart and rows 30.

func rectangle(text string, left, top, right, bottom int) eventfile.Shape {
	return eventfile.Shape{Text: text,
		Points: []eventfile.Point{{float64(left), float64(top)}, {float64(right), float64(bottom)}}}
}

// seatedSection returns a section whose rows have the tier front, and from row number split on the tier back. The first row of
// each tier has a wheelchair space with three seats beside it.
func seatedSection(
	name string, x, y int, rows int, seats eventfile.Labels, front, back string, split int,
) eventfile.Section {
	s := eventfile.Section{Name: name, Tier: front, At: &eventfile.Point{float64(x), float64(y)}}
	for i := range rows {
		row := eventfile.Row{Row: string(rune('A' + i)), Seats: seats}
		if i >= split {
			row.Tier = back
		}
		if i == 0 || i == split {
			row.Wheelchair = "1"
			row.Companion = "2-4"
		}
		s.Rows = append(s.Rows, row)
	}
	return s
}

func theatre(rows, seats, balcony int) eventfile.Event {
	labels := eventfile.Labels(fmt.Sprintf("1-%d | %d-%d", seats/2, seats/2+1, seats))
	seatingPlan := eventfile.Event{
		Tiers:    []eventfile.Tier{{Name: "Stalls", Price: "45"}, {Name: "Rear stalls", Price: "35"}},
		Shapes:   []eventfile.Shape{rectangle("Stage", -seats*8, 0, seats*8, 50)},
		Sections: []eventfile.Section{seatedSection("Stalls", 0, 120, rows, labels, "Stalls", "Rear stalls", rows*3/5)},
	}
	if balcony > 0 {
		seatingPlan.Tiers = append(seatingPlan.Tiers, eventfile.Tier{Name: "Balcony", Price: "25"})
		seatingPlan.Sections = append(seatingPlan.Sections,
			seatedSection("Balcony", 0, 170+30*rows, balcony, labels, "Balcony", "", balcony))
	}
	return seatingPlan
}

// arena has three blocks on each side of the floor and two opposite the stage, numbered anticlockwise.
func arena(capacity, rows, seats int) eventfile.Event {
	// Of a block with its gangway.
	width := 25 * (seats + 3)
	labels := eventfile.Labels(strconv.Itoa(seats))
	seatingPlan := eventfile.Event{
		Tiers: []eventfile.Tier{{Name: "Floor", Price: "55"}, {Name: "Lower rows", Price: "65"},
			{Name: "Upper rows", Price: "45"}},
		Shapes: []eventfile.Shape{rectangle("Stage", -width/2, 0, width/2, width/3),
			rectangle("Floor", 60-width, width/3+40, width-60, 3*width-60)},
		Sections: []eventfile.Section{{Name: "Floor", Tier: "Floor", Capacity: uint32(capacity)}},
	}
	var blocks []eventfile.Section
	// x and y of each block in halves of a block's width, and how it is turned.
	for i, at := range [][3]int{{-2, 1, 90}, {-2, 3, 90}, {-2, 5, 90}, {-1, 6, 0}, {1, 6, 0}, {2, 5, -90}, {2, 3, -90},
		{2, 1, -90}} {
		x := at[0] * width / 2
		y := at[1] * width / 2
		if at[2] == 0 {
			y += 40
		}
		s := seatedSection(strconv.Itoa(101+i), x, y, rows, labels, "Lower rows", "Upper rows", rows/2)
		s.Turn = float64(at[2])
		blocks = append(blocks, s)
	}
	for i := range len(blocks) / 2 { // the best seats come first, and opposite blocks are equally near the stage
		seatingPlan.Sections = append(seatingPlan.Sections, blocks[i], blocks[len(blocks)-1-i])
	}
	return seatingPlan
}

func seatsOfSection(f *Form, entry object) string {
	i := slices.IndexFunc(f.spec.Sections, func(s eventspec.Section) bool { return s.Name == entry.text("name") })
	seats := 0
	for _, row := range f.spec.Sections[i].Rows {
		seats += int(row.Seats)
	}
	return fmt.Sprintf("%d in %d rows", seats, len(f.spec.Sections[i].Rows))
}

// BuildBytes estimates the memory that Build needs.
func (f *Form) BuildBytes() int64 {
	uploads := eventfile.ParseBytes(f.Plan) + photo.DecodeBytes(f.Image)
	if f.spec == nil { // the event is new
		return uploads
	}
	if f.Drawn != nil {
		uploads += eventfile.DescribeBytes(f.Drawn.Spec)
	}
	return uploads + eventfile.DescribeBytes(f.spec)
}
