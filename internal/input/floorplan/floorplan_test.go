package floorplan_test

import (
	"image"
	"math"
	"testing"

	"github.com/holdfast-db/holdfast/client/eventfile"
	"github.com/holdfast-db/holdfast/internal/input/floorplan"
	"github.com/holdfast-db/holdfast/internal/office/eventexample"
)

func draw(t *testing.T, file string) *floorplan.Plan {
	t.Helper()
	parsed, err := eventfile.ParseIn(eventexample.Files, "hall.yaml", []byte(file))
	if err != nil {
		t.Fatal(err)
	}
	return floorplan.New(&parsed.Spec, parsed.Spec.FreshLayout())
}

func hall(sections string) string {
	return "name: hall\ncurrency: eur\ntiers: [{name: a, price: 20}, {name: b, price: 10}]\nsections: [" + sections + "]\n"
}

// In every venue, seats keep their distance, and each is inside the outline of its own section and of no other area.
func TestEverySeatHasItsPlace(t *testing.T) {
	for name, c := range map[string]struct {
		file, stage string
		schematic   bool
	}{
		"arena":    {string(eventexample.Arena), "Stage", false},
		"theatre":  {string(eventexample.Theatre), "Stage", false},
		"one seat": {hall(`{name: Box, tier: a, rows: "A x 1"}`), "Stage", true},
		"column":   {hall(`{name: Box, tier: a, rows: "A-F x 1"}`), "Stage", true},
		"standing": {hall(`{name: Pit, tier: a, capacity: 1}, {name: Lawn, tier: b, capacity: 30000}`), "Stage", true},
		"wings": {hall(`{name: Stalls centre, tier: a, rows: "A-K x 22"}, {name: Stalls left, tier: a, rows: "A-E x 14"},
			{name: Pit, tier: a, capacity: 200}, {name: Circle, tier: b, rows: "A-C x 20, D-F x 60"}`), "Stage", true},
		"many boxes": {hall(`{names: 1-70, tier: a, rows: "A-B x 3"}`), "Stage", true},
		"stadium": {hall(`{names: 201-230, tier: b, rows: "1-9 x 30"}, {names: 101-120, tier: a, rows: "1-12 x 24"}`),
			"Field", true},
		"concert": {hall(`{names: A-Z, tier: a, rows: "1-12 x 24"}, {name: Floor, tier: b, capacity: 900},
			{name: Pit, tier: a, capacity: 90}`), "Stage", true},
		"partly drawn": {hall(`{name: Stalls, tier: a, at: [0, 0], turn: 30, rows: "A-F x 20"},
			{name: Balcony, tier: b, rows: "A-C x 30"}, {name: Bar, tier: b, capacity: 20}`), "", true},
		"row without positions": {hall(`{name: Stalls, tier: a, rows: [
			{row: A, seats: 5, positions: [[0, 0], [0, 100]]}, {row: B, seats: 5, positions: [[30, 100], [30, 0]]}, "C x 7"]}`),
			"", false},
		"tables": {hall(`{name: Tables, tier: a, rows: [
			{row: T1, seats: 4, positions: [[0, -30], [30, 0], [0, 30], [-30, 0]]},
			{row: T2, seats: 4, positions: [[300, 170], [330, 200], [300, 230], [270, 200]]},
			{row: T3, seats: 4, positions: [[300, -30], [330, 0], [300, 30], [270, 0]]}]}`), "", false},
	} {
		t.Run(name, func(t *testing.T) {
			p := draw(t, c.file)
			stage := ""
			var areas []floorplan.Area
			for _, s := range p.Sections {
				areas = append(areas, s.Area)
			}
			for _, s := range p.Shapes {
				areas = append(areas, s.Area)
				if s.Stage {
					stage += s.Text
				}
			}
			if stage != c.stage || p.Schematic != c.schematic {
				t.Errorf("the stage is %q, schematic: %t; want stage = %q, p.Schematic = %v",
					stage, p.Schematic, c.stage, c.schematic)
			}
			taken := map[image.Point]bool{} // cells so small that only overlapping seats share one
			for i, s := range p.Sections {
				if len(s.Rows)+len(s.Places) > 0 && (!s.Contains(s.Label) || !s.Bounds().In(p.Box)) {
					t.Fatalf("%s has the name at %v and the outline %v", s.Name, s.Label, s.Outline)
				}
				inside := []image.Point{s.Label}
				for _, row := range s.Rows {
					inside = append(inside, row.At...)
					for _, at := range row.At {
						if cell := at.Add(image.Pt(1<<20, 1<<20)).Div(16); taken[cell] {
							t.Fatalf("%s: a seat of row %s is on another one, at %v", s.Name, row.Label, at)
						} else {
							taken[cell] = true
						}
					}
				}
				for j, a := range areas {
					box := a.Bounds()
					for _, at := range inside {
						if s.Outline != nil && (at.In(box) && a.Contains(at)) != (i == j) {
							t.Fatalf("%v of %s and the outline %v of area %d", at, s.Name, a.Outline, j)
						}
					}
				}
			}
		})
	}
}

func TestSchematicSeatingPlanFollowsNamesAndNumbers(t *testing.T) {
	s := draw(t,
		hall(`{name: Stalls centre, tier: a, rows: "14 x 9, 6-13 x 8"}, {name: Stalls right, tier: a, rows: "A x 5"},
		{name: Stalls left, tier: a, rows: "A x 5"}, {name: Balcony, tier: b, rows: "A x 9"}`)).Sections
	if centre, right, left := s[0].Label, s[1].Label, s[2].Label; left.X >= centre.X || centre.X >= right.X {
		t.Errorf("left, centre and right are at %v, %v and %v", left, centre, right)
	}
	if row14, row6, balcony := s[0].Rows[0].At[4], s[0].Rows[1].At[4], s[3].Label; row6.Y >= row14.Y ||
		row14.Y >= balcony.Y {
		t.Errorf("row 6, row 14 and the balcony are at %v, %v and %v", row6, row14, balcony)
	}
}

func TestZonesFollowThePrices(t *testing.T) {
	stalls := draw(t, string(eventexample.Theatre)).Sections[0]
	if len(stalls.Zones) != 2 {
		t.Fatalf("%d zones, want 2", len(stalls.Zones))
	}
	for _, row := range stalls.Rows {
		for _, z := range stalls.Zones {
			if (floorplan.Area{Outline: z.Outline}).Contains(row.At[3]) != (z.Tier == row.Tier.Or(0)) {
				t.Errorf("row %s and the zone of tier %d", row.Label, z.Tier)
			}
		}
	}
}

func TestCornersDescribeTheRow(t *testing.T) {
	for _, row := range draw(t, string(eventexample.Theatre)).Sections[1].Rows {
		corners := row.Corners()
		if len(corners) > len(row.At)/2 || corners[0] != 0 || corners[len(corners)-1] != len(row.At)-1 {
			t.Fatalf("row %s has the corners %v; want len(corners) <= %v, corners[0] = 0, corners[len(corners)-1] = %v",
				row.Label, corners, len(row.At)/2, len(row.At)-1)
		}
		for k, to := range corners[1:] {
			from := corners[k]
			for i := from; i < to; i++ {
				off := row.At[to].Sub(row.At[from]).Mul(i - from).Sub(row.At[i].Sub(row.At[from]).Mul(to - from))
				if got := math.Hypot(float64(off.X), float64(off.Y)) / float64(to-from); got > floorplan.SeatPitch/16.0 {
					t.Errorf("seat %d of row %s is not on the line from %d to %d; got %v, want at most %v",
						i, row.Label, from, to, got, floorplan.SeatPitch/16.0)
				}
			}
		}
	}
}
