package planeditor

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"github.com/holdfast-db/holdfast/client/eventfile"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/internal/input/floorplan"
	"github.com/holdfast-db/holdfast/internal/input/venue"
	"github.com/holdfast-db/holdfast/internal/testkit/soak"
)

func must(t rapid.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// throughBrowser sends a drawing to the browser and back.
func throughBrowser(t rapid.TB, d *Drawing) *Drawing {
	t.Helper()
	text, err := json.Marshal(d)
	must(t, err)
	d, err = Decode(text)
	must(t, err)
	return d
}

func open(t rapid.TB, text string) *Drawing {
	t.Helper()
	d, _, err := Import(venue.YAML, []byte(text), "")
	must(t, err)
	return throughBrowser(t, d)
}

func format(t rapid.TB, spec *eventspec.Spec) string {
	t.Helper()
	text, err := (&eventfile.Plan{Spec: *spec}).Format()
	must(t, err)
	return string(text)
}

func saved(t rapid.TB, d *Drawing) *eventspec.Spec {
	t.Helper()
	plan, err := throughBrowser(t, d).Plan()
	must(t, err)
	return plan
}

func wantSameAfterSaving(t rapid.TB, plan *eventspec.Spec) {
	t.Helper()
	d, err := Open(plan)
	must(t, err)
	d.Check()
	if got := saved(t, d); !eventspec.Equal(got, plan) {
		t.Fatalf("opened\n%s\nand saved\n%s", format(t, plan), format(t, got))
	}
}

var anyPoint = rapid.Custom(func(t *rapid.T) eventspec.Point {
	return eventspec.Point{X: rapid.Int32Range(-9000, 9000).Draw(t, "x"), Y: rapid.Int32Range(-9000, 9000).Draw(t, "y")}
})

var anyTier = rapid.Map(rapid.Uint8Range(0, 3), func(n uint8) eventspec.TierRef { return eventspec.TierRef{Number: n} })

func anyRow(t *rapid.T, label string) eventspec.Row {
	labels := rapid.SliceOfNDistinct(rapid.StringMatching(`[0-9]|1[0-9]|0[1-3]|[AP][1-3]|1-a|ü`), 1, 9, rapid.ID).Draw(t, "seats")
	if rapid.Bool().Draw(t, "plain") {
		labels = strings.Split("123456789"[:len(labels)], "")
	}
	seats := make([]eventspec.Seat, len(labels))
	for i := range seats {
		seats[i] = (Marks(rapid.SampledFrom([]int{0, 0, 0, 1, 2, 4, 8, 11, 16, 25}).Draw(t, "marks"))).seat(labels[i])
		seats[i].Tier = anyTier.Draw(t, "tier")
	}
	row := eventspec.NewRow(label, anyTier.Draw(t, "tier"), seats)
	if rapid.IntRange(0, 5).Draw(t, "scattered") == 0 {
		row.Points = rapid.SliceOfN(anyPoint, len(seats), len(seats)).Draw(t, "points")
	}
	return row
}

func anyPlan(t *rapid.T) *eventspec.Spec {
	names := []string{"Stalls", "Floor", "101", "Box 1", "Stage", "Rang links", "<b>"}
	plan := &eventspec.Spec{Tiers: []eventspec.Tier{{Name: "Gold"}, {Name: "Floor"}, {Name: "No seats yet"}}}
	for _, name := range rapid.SliceOfNDistinct(rapid.SampledFrom(names), 1, 5, rapid.ID).Draw(t, "sections") {
		section := eventspec.Section{Name: name, Tier: eventspec.TierRef{Number: rapid.Uint8Range(1, 2).Draw(t, "tier")}}
		for _, label := range rapid.SliceOfNDistinct(rapid.StringMatching(`[A-E]|[1-4]|Table [12]`), 0, 4, rapid.ID).Draw(t, "rows") {
			section.Rows = append(section.Rows, anyRow(t, label))
		}
		if rapid.Bool().Draw(t, "renamed") {
			section.ID = "Former " + name
		}
		if section.General() {
			section.Capacity = rapid.Uint32Range(1, 500).Draw(t, "capacity")
		} else if rapid.Bool().Draw(t, "placed") {
			at := anyPoint.Draw(t, "at")
			floorplan.Block{X: float64(at.X), Y: float64(at.Y), Turn: rapid.Float64Range(-180, 180).Draw(t, "turn"),
				Radius: rapid.SampledFrom([]float64{0, 150, 900}).Draw(t, "radius")}.Place(section.Rows)
			section.Whole = len(section.Rows) == 1 && rapid.Bool().Draw(t, "whole")
		}
		plan.Sections = append(plan.Sections, section)
	}
	for _, text := range rapid.SliceOfN(rapid.SampledFrom(append(names, "", "Rink")), 0, 4).Draw(t, "shapes") {
		plan.Shapes = append(plan.Shapes, eventspec.Shape{Text: text, Points: rapid.SliceOfN(anyPoint, 1, 6).Draw(t, "corners")})
	}
	return plan
}

func TestAnyPlanOpenedAndSavedIsTheSame(t *testing.T) {
	soak.Check(t, func(t *rapid.T) {
		plan := anyPlan(t)
		must(t, validate(plan))
		wantSameAfterSaving(t, plan)
	})
}

func TestImportedPlansAreSavedAsTheyAre(t *testing.T) {
	paths, err := filepath.Glob("../../input/venue/testdata/*")
	must(t, err)
	opened := 0
	for _, path := range paths {
		data, _ := os.ReadFile(path) // a folder is refused below
		text, _, err := venue.Convert(venue.FormatOf(path), data, "")
		if err != nil {
			continue
		}
		if plan, err := eventfile.ParsePlan(path, text); err == nil {
			wantSameAfterSaving(t, &plan.Spec)
			opened++
		}
	}
	if opened == 0 {
		t.Error("no file was opened")
	}
}

func TestTemplatesHaveNoProblems(t *testing.T) {
	for name, capacity := range map[string]int{"theatre": 658, "arena": 4196, "stadium": 26_564, "dinner": 160} {
		d, err := Template(name)
		must(t, err)
		plan := saved(t, d)
		if r := d.Check(); len(r.Problems) > 0 || r.Stage < 0 || plan.Units() != capacity || len(venue.Faults(plan)) > 0 {
			t.Errorf("%s has the capacity %d, the stage %d and the problems %.300v %q", name, plan.Units(), r.Stage, r.Problems, venue.Faults(plan))
		}
		wantSameAfterSaving(t, plan)
	}
	if _, err := Template("../files"); err == nil {
		t.Error("a path is a template")
	}
}

const schematic = "{tiers: [Gold, Silver], sections: [{name: Stalls, tier: Gold, rows: A-B x 4}, {name: Floor, tier: Gold, capacity: 9}]}"

func TestGuessedPositionsAreSavedOnceSomethingMoves(t *testing.T) {
	d := open(t, schematic)
	d.Items[0].Rows[0].Marks[0] |= Restricted
	if plan := saved(t, d); len(plan.Shapes) > 0 || len(plan.Sections[0].Rows[0].Points) > 0 {
		t.Errorf("marking a seat has given it a position:\n%s", format(t, plan))
	}
	d.Items[0].Rows[1].At[0]++
	if plan := saved(t, d); !eventspec.Equal(plan, d.sorted()) || len(plan.Shapes) != 2 {
		t.Errorf("the plan is not what the editor shows:\n%s", format(t, plan))
	}
}

func TestProblemsAreShownWhereTheyAre(t *testing.T) {
	d := open(t, `{tiers: [Gold], shapes: [{text: Rink, points: [[-99, 900], [99, 999]]}], sections: [
		{name: Far, tier: Gold, at: [0, 0], rows: A-B x 2}, {name: Over, tier: Gold, at: [12, 44], rows: A x 2},
		{name: Near, tier: Gold, at: [0, 800], rows: A-B x 2}, {name: Ice, tier: Gold, at: [0, 950], rows: A x 1},
		{name: Twice, tier: Gold, at: [0, -500], rows: A x 2}]}`)
	d.ByStage = true
	d.Items[2].Rows[1].Label = "A"
	d.Items[4].Name = "Far"
	r := d.Check()
	var got []string
	for _, p := range r.Problems {
		got = append(got, fmt.Sprint(p.Text, " ", p.Refuses, p.Items, p.At))
	}
	want := []string{`Near: "A" appears twice true [2] [-125 8300 125 8300]`, `Far: "Far" appears twice true [0 4] []`,
		"seats of Over overlap Far false [1 0] [-5 440 245 440]", "seats of Ice overlap Rink false [3 5] [0 9500]"}
	if !slices.Equal(got, want) {
		t.Errorf("got\n%s\nwant\n%s", strings.Join(got, "\n"), strings.Join(want, "\n"))
	}
	if got := fmt.Sprint(r.Order, r.Capacity, r.Stage); got != "[3 2 1 0 4] [13] 5" {
		t.Errorf("the order, the capacity and the stage are %s", got)
	}
	if _, err := d.Plan(); err == nil || !strings.Contains(err.Error(), "Near: ") {
		t.Errorf("saving gives %v", err)
	}
}

func TestCentralBlocksSellBeforeThoseThatAreEquallyNear(t *testing.T) {
	d := open(t, `{tiers: [Gold], shapes: [{text: Rink, points: [[-1000, -500], [1000, 500]]}], sections: [
		{name: Terrace, tier: Gold, capacity: 9}, {name: Upper, tier: Gold, at: [0, 900], rows: A x 9},
		{name: Corner, tier: Gold, at: [-1010, 510], turn: 45, rows: A x 2}, {name: Left, tier: Gold, at: [-600, 590], rows: A x 9},
		{name: Centre, tier: Gold, at: [0, 600], rows: A x 9}]}`)
	d.ByStage = true
	plan := saved(t, d)
	var names []string
	for _, section := range plan.Sections {
		names = append(names, section.Name)
	}
	if got := strings.Join(names, " "); got != "Centre Left Corner Upper Terrace" || len(venue.Faults(plan)) > 0 {
		t.Errorf("the order is %s, with the faults %q", got, venue.Faults(plan))
	}
	d, err := Open(plan)
	must(t, err)
	if !d.ByStage {
		t.Error("the sorted plan opens with an order of its own")
	}
}

func TestPlansPastALimitAreRefused(t *testing.T) {
	for want, edit := range map[string]func(*Drawing){
		"the plan needs seats":                func(d *Drawing) { d.Items = d.Items[2:] },
		"Stalls: the position 1000001, 0 is":  func(d *Drawing) { copy(d.Items[0].Rows[0].At, []int32{10_000_010, 0}) },
		"Floor: 3000000, at most":             func(d *Drawing) { d.Items[1].Capacity = 3_000_000 },
		"A section without a name: 0":         func(d *Drawing) { d.Items[0].Name = "" },
		"a shape: ":                           func(d *Drawing) { d.Items[2].Name = strings.Repeat("x", 65) },
		"the name of a price category: ":      func(d *Drawing) { d.Tiers[1].Name = "Gold" },
		"the plan is past a limit: 1028 shap": func(d *Drawing) { d.Items = append(d.Items, slices.Repeat(d.Items[2:], 1026)...) },
	} {
		d := open(t, schematic)
		edit(d)
		if _, err := throughBrowser(t, d).Plan(); err == nil || !strings.HasPrefix(err.Error(), want) {
			t.Errorf("got %v, want %s", err, want)
		}
	}
	if err := open(t, schematic).Change([]byte(`{"rows": 1000, "seats": "201"}`)); !errors.Is(err, ErrTooLarge) {
		t.Errorf("201,000 new seats: %v", err)
	}
	huge := "{tiers: [Gold], sections: [{name: All, tier: Gold, rows: 1-1000 x 201}]}"
	if _, _, err := Import(venue.YAML, []byte(huge), ""); !errors.Is(err, ErrTooLarge) {
		t.Errorf("a file with 201,000 seats: %v", err)
	}
}

func TestADrawingWhosePartsDoNotFitIsRefused(t *testing.T) {
	for name, edit := range map[string]func(*Item){
		"no marks":          func(it *Item) { it.Rows[0].Marks = nil },
		"half a position":   func(it *Item) { it.Rows[0].At = it.Rows[0].At[1:] },
		"an empty row":      func(it *Item) { it.Rows[0] = Row{} },
		"no rows":           func(it *Item) { it.Rows = nil },
		"no outline":        func(it *Item) { it.Outline = nil },
		"no tier":           func(it *Item) { it.Tier = 0 },
		"a row's tier":      func(it *Item) { it.Rows[0].Tier = 3 },
		"a seat's tier":     func(it *Item) { it.Rows[0].Marks[0] = 3 << tierShift },
		"a shape with rows": func(it *Item) { it.Kind = Shape },
		"another kind":      func(it *Item) { it.Kind = "bench" },
	} {
		d := open(t, schematic)
		edit(&d.Items[0])
		text, err := json.Marshal(d)
		must(t, err)
		if _, err := Decode(text); !errors.Is(err, errMalformed) {
			t.Errorf("%s: %v", name, err)
		}
	}
	if _, err := Decode([]byte(`{"items": [` + strings.Repeat("{},", objectsMax))); !errors.Is(err, ErrTooLarge) {
		t.Errorf("very many items: %v", err)
	}
}
