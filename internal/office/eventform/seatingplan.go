package eventform

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"

	"github.com/holdfast-db/holdfast/client/eventfile"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/internal/document/locale"
	"github.com/holdfast-db/holdfast/internal/input/photo"
)

// This file makes a seating plan from a template or from an uploaded plan.

// PlanKey is the name of the input for a seating plan.
const PlanKey = "seating.plan"

const (
	templateKey = "seating.template"

	standingTemplate = "standing"
	theatreTemplate  = "theatre"
	arenaTemplate    = "arena"
	ownPlan          = "own"
)

// templateSizes has the default, the least and the most of each number of the templates.
var templateSizes = map[string][3]int{"capacity": {500, 1, 1_000_000}, "rows": {14, 2, 26}, "seats": {24, 8, 80},
	"balcony": {5, 0, 26}}

func (f *Form) templates() []Option {
	return []Option{
		{Value: standingTemplate, Text: f.l.Text("Standing"), Note: f.l.Text("One area without seats")},
		{Value: theatreTemplate, Text: f.l.Text("Theatre"), Note: f.l.Text("Stalls and a balcony")},
		{Value: arenaTemplate, Text: f.l.Text("Arena"), Note: f.l.Text("A floor with blocks around it")},
	}
}

func planChoices(f *Form) []Option {
	return append(f.templates(), Option{Value: ownPlan, Text: f.l.Text("Your own plan"), Note: f.l.Text("CSV, pretix or YAML")})
}

// currentPlan describes an event's seating plan in the terms of the templates.
type currentPlan struct {
	template string         // ownPlan if none has such sections
	sizes    map[string]int // those that the template uses
	l        *locale.Locale // the language of its names
}

// currentPlan recognizes a template by the names of its sections, and by its equal rows.
func (f *Form) currentPlan() currentPlan {
	if f.spec == nil {
		return currentPlan{template: ownPlan, l: f.l}
	}
	if !f.spec.HasSeats() {
		return currentPlan{standingTemplate, map[string]int{"capacity": f.spec.Capacity()}, f.l}
	}
	var seated []eventspec.Section
	var names []string
	for _, section := range f.spec.Sections {
		if !section.General() {
			seated = append(seated, section)
			names = append(names, section.Name)
		}
	}
	sizes := map[string]int{"rows": len(seated[0].Rows), "seats": int(seated[0].Rows[0].Seats)}
	isRegular := isTemplateSize("rows", sizes["rows"]) && isTemplateSize("seats", sizes["seats"])
	for _, section := range seated {
		isRegular = isRegular && !slices.ContainsFunc(section.Rows, func(row eventspec.Row) bool { return int(row.Seats) != sizes["seats"] })
	}
	if !isRegular {
		return currentPlan{template: ownPlan, l: f.l}
	}
	for _, l := range locale.All {
		switch {
		case slices.Equal(names, namesOfSeated(theatre(l, 1, 2, len(seated)-1))):
			sizes["balcony"] = 0
			if len(seated) > 1 {
				sizes["balcony"] = len(seated[1].Rows)
			}
			return currentPlan{theatreTemplate, sizes, l}
		case slices.Equal(names, namesOfSeated(arena(l, 1, 1, 1))) && f.spec.Sections[0].Name == l.Text("Floor"):
			sizes["capacity"] = int(f.spec.Sections[0].Capacity)
			return currentPlan{arenaTemplate, sizes, l}
		}
	}
	return currentPlan{template: ownPlan, l: f.l}
}

func namesOfSeated(plan eventfile.Event) (names []string) {
	for _, section := range plan.Sections {
		if len(section.Rows) > 0 {
			names = append(names, section.Name)
		}
	}
	return names
}

func templateOfPlan(f *Form, _ object) string { return f.currentPlan().template }

// sizeOfPlan returns the function that fills in one of the templates' numbers.
func sizeOfPlan(key string) func(*Form, object) string {
	return func(f *Form, _ object) string {
		if size, isUsed := f.currentPlan().sizes[key]; isUsed && isTemplateSize(key, size) {
			return strconv.Itoa(size)
		}
		return strconv.Itoa(templateSizes[key][0])
	}
}

func isTemplateSize(key string, size int) bool {
	return size >= templateSizes[key][1] && size <= templateSizes[key][2]
}

// standingName returns the name for the only ticket type of a standing plan. One that is only resized keeps it, and so its price.
func (f *Form) standingName() string {
	if f.spec != nil && !f.spec.HasSeats() {
		if names := namesOfUsedTiers(f.spec); len(names) == 1 {
			return names[0]
		}
	}
	return f.l.Text("Admission")
}

func (f *Form) size(key string) int {
	limits := templateSizes[key]
	n, err := strconv.Atoi(cmp.Or(f.typed["seating."+key], strconv.Itoa(limits[0])))
	if err != nil || !isTemplateSize(key, n) {
		f.fail("seating."+key, f.l.Text("give a number from {least} to {most}", "least", strconv.Itoa(limits[1]), "most", strconv.Itoa(limits[2])))
		return limits[0]
	}
	return n
}

// setSeatingPlan replaces the seating plan. Tiers that the event has already keep their prices, and unused ones go.
func setSeatingPlan(f *Form, file object) {
	var seatingPlan eventfile.Event
	l := f.currentPlan().l
	switch f.typed[templateKey] {
	case standingTemplate:
		seatingPlan.Tiers = []eventfile.Tier{{Name: f.standingName(), Price: "25", Quantity: uint32(f.size("capacity"))}}
	case arenaTemplate:
		seatingPlan = arena(l, f.size("capacity"), f.size("rows"), f.size("seats"))
	case ownPlan:
		if f.Plan == nil {
			f.fail(PlanKey, f.l.Text("choose a file"))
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
		seatingPlan = theatre(l, f.size("rows"), f.size("seats"), f.size("balcony"))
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

func theatre(l *locale.Locale, rows, seats, balcony int) eventfile.Event {
	stalls := l.Text("Stalls")
	rear := l.Text("Rear stalls")
	upstairs := l.Text("Balcony")
	labels := eventfile.Labels(fmt.Sprintf("1-%d | %d-%d", seats/2, seats/2+1, seats))
	seatingPlan := eventfile.Event{
		Tiers:    []eventfile.Tier{{Name: stalls, Price: "45"}, {Name: rear, Price: "35"}},
		Shapes:   []eventfile.Shape{rectangle(l.Text("Stage"), -seats*8, 0, seats*8, 50)},
		Sections: []eventfile.Section{seatedSection(stalls, 0, 120, rows, labels, stalls, rear, rows*3/5)},
	}
	if balcony > 0 {
		seatingPlan.Tiers = append(seatingPlan.Tiers, eventfile.Tier{Name: upstairs, Price: "25"})
		seatingPlan.Sections = append(seatingPlan.Sections,
			seatedSection(upstairs, 0, 170+30*rows, balcony, labels, upstairs, "", balcony))
	}
	return seatingPlan
}

// arena has three blocks on each side of the floor and two opposite the stage, numbered anticlockwise.
func arena(l *locale.Locale, capacity, rows, seats int) eventfile.Event {
	floor := l.Text("Floor")
	lower := l.Text("Lower rows")
	upper := l.Text("Upper rows")
	// Of a block with its gangway.
	width := 25 * (seats + 3)
	labels := eventfile.Labels(strconv.Itoa(seats))
	seatingPlan := eventfile.Event{
		Tiers: []eventfile.Tier{{Name: floor, Price: "55"}, {Name: lower, Price: "65"},
			{Name: upper, Price: "45"}},
		Shapes: []eventfile.Shape{rectangle(l.Text("Stage"), -width/2, 0, width/2, width/3),
			rectangle(floor, 60-width, width/3+40, width-60, 3*width-60)},
		Sections: []eventfile.Section{{Name: floor, Tier: floor, Capacity: uint32(capacity)}},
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
		s := seatedSection(strconv.Itoa(101+i), x, y, rows, labels, lower, upper, rows/2)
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
	return f.l.Text("{seats} in {rows}", "seats", f.l.Count(int64(seats)), "rows", f.l.Plural(int64(len(f.spec.Sections[i].Rows)), "row", "rows"))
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
