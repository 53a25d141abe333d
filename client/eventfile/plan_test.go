package eventfile

import (
	"os"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
)

// inSeatingPlan returns an event file with these sections.
func inSeatingPlan(sections string) string {
	return "name: hall\ncurrency: eur\ntiers: [{name: one, price: 10}, {name: side, price: 8}]\nsections:\n" + sections
}

// labels returns a row's seat labels as one string, with | marking each aisle.
func labels(row *eventspec.Row) string {
	var b strings.Builder
	for _, s := range row.SeatList() {
		if s.Aisle {
			b.WriteString(" |")
		}
		b.WriteString(" " + s.Label)
	}
	return strings.TrimSpace(b.String())
}

func TestRowsOfRealVenues(t *testing.T) {
	for seats, want := range map[string]string{
		"3":   "1 2 3",
		"5-7": "5 6 7",
		"7-5": "7 6 5",
		// Numbering with gaps, taken from a real venue (issue 74 of the jQuery-Seat-Charts project).
		"1-11, 13, 15, 17":         "1 2 3 4 5 6 7 8 9 10 11 13 15 17",
		"1-11, 13-19 odd":          "1 2 3 4 5 6 7 8 9 10 11 13 15 17 19",
		"7-1 odd | 2-8 even":       "7 5 3 1 | 2 4 6 8",
		"11, 12, 12A, 13":          "11 12 12A 13",
		"L2-L1 | R1-R2":            "L2 L1 | R1 R2",
		"08-11":                    "08 09 10 11",
		`["1-a", "2 b", "|", "7"]`: "1-a 2 b | 7",
		"1-2 | 3-3":                "1 2 | 3",
	} {
		quoted := seats
		if seats[0] != '[' {
			quoted = `"` + seats + `"`
		}
		spec := read(t, inSeatingPlan("  - {name: S, tier: one, rows: [{row: A, seats: "+quoted+"}]}"))
		if got := labels(&spec.Sections[0].Rows[0]); got != want {
			t.Errorf("%s: %s, want %s", seats, got, want)
		}
	}
}

func TestPlansThatCanBeReadInTwoWays(t *testing.T) {
	for rows, want := range map[string]string{
		`"I-VIII x 44"`:                             "can be read in two ways: write I-VIII roman, or I-VIII letters",
		`"I-V x 44"`:                                "can be read in two ways",
		`[{rows: V-X, seats: 44}]`:                  "can be read in two ways",
		`[{row: A, seats: 7 | 14 | 7}]`:             "can be read in two ways: write 7-7 for the seat with this number, or 1-7 for as many seats",
		`[{row: A, seats: 1-9 even}]`:               "must be even",
		`[{row: A, seats: "1-5, 4"}]`:               `seat "4" appears twice`,
		`[{row: A, seats: 1-5 |}]`:                  "empty label",
		`[{row: A, seats: a-b}]`:                    "write labels that contain a dash as a list",
		`[{row: A, seats: 5, wheelchair: 6}]`:       `the row has no seat "6"`,
		`[{row: A, seats: 5, positions: [[0, 0]]}]`: "1 positions for 5 seats",
	} {
		refused(t, inSeatingPlan("  - {name: S, tier: one, rows: "+rows+"}"), want)
	}
	for rows, want := range map[string]string{"I-V roman": "I II III IV V", "I-V letters": "I J K L M N O P Q R S T U V", "C-D": "C D", "VIII-XI roman": "VIII IX X XI"} {
		spec := read(t, inSeatingPlan("  - {name: S, tier: one, rows: "+rows+" x 44}"))
		var got []string
		for _, row := range spec.Sections[0].Rows {
			got = append(got, row.Label)
		}
		if strings.Join(got, " ") != want {
			t.Errorf("%s: %v, want %s", rows, got, want)
		}
	}
}

// Each way of describing a seating plan must survive a round trip through Format and Parse.
func TestPlansAreWrittenAsTheyWereRead(t *testing.T) {
	const hall = `  - name: Stalls
    tier: one
    rows:
      - {rows: A-C, seats: 19-1 odd | 2-20 even}
      - {rows: I-III roman, seats: 1-10, wheelchair: "1, 6", companion: "2-4, 7-9"}
      - {row: D, seats: "1-5 | 6-10, 10A", seat_tiers: {side: "1, 10A"}}
      - {row: E, seats: ["1-a", 2, "|", "x, y"], positions: [[0, 10.5], [25, 10], [80, 9]]}
      - {row: F, seats: 1-3, positions: [[0, 40], [50, 40]]}
  - {name: Floor, tier: side, capacity: 10}
shapes:
  - {text: Floor, points: [[0, 100], [60, 200]]}
accessible: {release: tier}
allocations:
  - {name: press, seats: [{section: Stalls, rows: A-B, seats: "3, 1, 2, 4"}, {section: Stalls, rows: D, seats: 10A}]}
`
	first := read(t, inSeatingPlan(hall))
	text := roundTrip(t, first)
	for _, want := range []string{"{rows: A-C, seats: 19-1 odd | 2-20 even}", `{rows: I-III roman, seats: 1-10, wheelchair: '1, 6', companion: '2-4, 7-9'}`, "positions: [[0, 40], [50, 40]]"} {
		if !strings.Contains(text, want) {
			t.Errorf("%s is missing in\n%s", want, text)
		}
	}
	if a := first.Allocations; len(a) != 2 || a[0].Name != "accessible" || len(a[0].Spans) != 6 ||
		len(a[1].Spans) != 3 {
		t.Errorf("allocations %+v; want len(a) = 2, a[0].Name = %q, len(a[0].Spans) = 6, len(a[1].Spans) = 3",
			a, "accessible")
	}
}

func TestSectionsAreDrawnBehindTheirFirstRow(t *testing.T) {
	spec := read(t, inSeatingPlan(`
  - {name: S, tier: one, at: [100, 50], rows: [{row: A, seats: 1-2 | 3-3}, {row: B, seats: 1-1}]}
  - {name: T, tier: one, at: [0, 0], turn: 90, rows: A-B x 1}
`))
	for _, c := range []struct{ section, row, seat, x, y int }{
		// Seats are drawn 250 units apart. The aisle before the third seat adds another 250.
		{0, 0, 0, 625, 500}, {0, 0, 1, 875, 500}, {0, 0, 2, 1375, 500},
		{0, 1, 0, 1000, 800}, {1, 1, 0, -300, 0},
	} {
		if got := spec.Sections[c.section].Rows[c.row].Points[c.seat]; got != (eventspec.Point{X: int32(c.x), Y: int32(c.y)}) {
			t.Errorf("section %d, row %d, seat %d is at %v, want %d, %d", c.section, c.row, c.seat, got, c.x, c.y)
		}
	}
}

// TestTheatreOfTheDocs reads the seating plan that docs/reference/events.md shows.
func TestTheatreOfTheDocs(t *testing.T) {
	text, err := os.ReadFile("testdata/stadttheater.yaml")
	must(t, err)
	plan, err := ParsePlan("stadttheater.yaml", text)
	must(t, err)
	last := &plan.Spec.Sections[0].Rows[20]
	if n := plan.Spec.Units(); n != 1200 ||
		labels(last) != strings.Join(
			[]string{
				"35 33 31 29 27 25 23 21 19 17 15 13 11 9 7 5 3 1",
				"2 4 6 8 10 12 14 16 18 20 22 24 26 28 30 32 34 36",
			},
			" | ",
		) {
		t.Errorf("%d seats; the last row of the stalls: %s", n, labels(last))
	}
	if spans := plan.Spec.AccessibleSpans(); len(spans) != 2 || spans[0].Last != 3 || spans[1].First != 32 {
		t.Errorf("accessible seats %+v; want len(spans) = 2, spans[0].Last = 3, spans[1].First = 32", spans)
	}
}

func TestManyEventsShareAPlan(t *testing.T) {
	folder := fstest.MapFS{
		"hall.yaml": {
			Data: []byte(
				"sections:\n- {name: Hall, tier: side, rows: A-B x 5}\nshapes: [{text: Stage, points: [[0, 0], [9, 9]]}]\ntiers: [side]\n"),
		},
		"wrong.yaml": {Data: []byte("sections:\n- {name: Hall, tier: sied, rows: A-B x 5}\ntiers: [sied]\n")},
	}
	event := func(plan, more string) []byte {
		return []byte(
			"name: hall\ncurrency: eur\nvenue: {plan: " + plan + "}\ntiers: [{name: one, price: 10}, {name: side, price: 8}]\n" + more)
	}
	got, err := ParseIn(folder, "x.yaml", event("hall.yaml", "sections: [{name: Floor, tier: one, capacity: 7}]\n"))
	must(t, err)
	if s := got.Spec; s.Units() != 17 || s.Sections[0].Name != "Hall" || s.Sections[0].Tier.Index() != 1 ||
		len(s.Shapes) != 1 ||
		len(s.Shapes[0].Points) != 4 {
		t.Errorf("%+v", s)
	}
	for plan, want := range map[string]string{"wrong.yaml": `wrong.yaml:2: sections[0].tier: there is no tier "sied"; did you mean "side"?`, "none.yaml": "venue.plan"} {
		if _, err := ParseIn(folder, "x.yaml", event(plan, "")); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: want %s, got %v", plan, want, err)
		}
	}
}
