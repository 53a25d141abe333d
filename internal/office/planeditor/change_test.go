package planeditor

import (
	"encoding/json"
	"fmt"
	"math"
	"math/cmplx"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/internal/testkit/soak"
)

// seed returns what the browser sends to get a new block.
func seed(kind Kind, turn float64) *Drawing {
	d := Blank()
	d.Items = []Item{{Kind: kind, Name: "Block", Tier: 1, Turn: turn, Outline: Points{0, 0},
		Rows: []Row{{Label: "A", Seats: []string{"1"}, Marks: []Marks{0}, At: Points{0, 0}}}}}
	return d
}

func change(t rapid.TB, d *Drawing, steps ...string) *Drawing {
	t.Helper()
	for _, fields := range steps {
		d = throughBrowser(t, d)
		must(t, d.Change([]byte(fields)))
	}
	return d
}

// sketch shows a block as its audience sees it. A star is a wheelchair space.
func sketch(it *Item) string {
	var rows []string
	for _, l := range readBlock(it).lines {
		text := l.Label + ":"
		for i, label := range l.Seats {
			text += strings.Repeat(" |", int(l.Marks[i]&Aisle)) + " " + label + strings.Repeat("*", int(l.Marks[i]&Wheelchair/Wheelchair))
		}
		rows = append(rows, text)
	}
	return strings.Join(rows, "; ")
}

func TestBlocksAreNumberedAsVenuesDo(t *testing.T) {
	for _, c := range []struct{ steps, want string }{
		{`{}`, "A: 1 2 3 4; B: 1 2 3 4"},
		{`{"numbering": "right", "firstSeat": 11, "skipped": "13"}`, "A: 15 14 12 11; B: 15 14 12 11"},
		{`{"numbering": "middle-odd"} {"aisles": "middle"} {"seats": "4-6"}`, "A: 3 1 | 2 4; B: 5 3 1 | 2 4 6"},
		{`{"numbering": "ends-even"}`, "A: 2 4 3 1; B: 2 4 3 1"},
		{`{"numbering": "even-right"} {"numbering": "odd-left"}`, "A: 1 3 5 7; B: 1 3 5 7"},
		{`{"numbering": "through", "seats": "2, 3"}`, "A: 1 2; B: 3 4 5"},
		{`{"aisles": "1, 3"} {"seats": "6"}`, "A: 1 2 | 3 4 | 5 6; B: 1 2 | 3 4 | 5 6"},
		{`{"seats": "1-3"} {"rows": 3}`, "A: 1; B: 1 2 3; C: 1 2 3 4 5"},
		{`{"seats": "1", "firstRow": "G"} {"rowNames": "no-io"} {"rows": 3}`, "G: 1; H: 1; J: 1"},
		{`{"seats": "1", "rowNames": "numbers"} {"firstRow": "09"} {"fromBack": true}`, "10: 1; 09: 1"},
		{`{"seats": "1", "firstRow": "C"} {"rowNames": "roman"}`, "I: 1; II: 1"},
		{`{"skipped": "6"} {"seats": "6"} {"rows": 1}`, "A: 1 2 3 4 5 7"},
	} {
		steps := strings.Split(strings.ReplaceAll(c.steps, "} {", "}\n{"), "\n")
		for _, turn := range []float64{0, 135} {
			d := change(t, change(t, seed(Rows, turn), `{"rows": 2, "seats": "4"}`), steps...)
			if got := sketch(&d.Items[0]); got != c.want || d.Items[0].Turn != turn {
				t.Errorf("%s: %s, turned by %v; want %s, turned by %v", c.steps, got, d.Items[0].Turn, c.want, turn)
			}
		}
	}
}

func TestBadSettingsAreRefused(t *testing.T) {
	for fields, want := range map[string]string{
		`{"rows": 0}`: "1 to 1000 rows", `{"rows": 1.5}`: "whole number", `{"seats": "many"}`: "not a number of seats",
		`{"seats": "0"}`: "1 to 4096 seats", `{"seats": "1-2-3"}`: "not a number of seats", `{"curve": 271}`: "0 to 270",
		`{"aisles": "left"}`: "not a number", `{"firstRow": "7"}`: "not in the sequence", `{"firstSeat": -1}`: "from 0 to",
		`{"skipped": "x"}`: "not a number", `{"rowNames": "own"}`: "names of their own",
	} {
		if err := seed(Rows, 0).Change([]byte(fields)); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v, want %s", fields, err, want)
		}
	}
}

// What the organizer has set is measured again from the saved plan, and a change that is taken back moves no seat.
func TestSettingsSurviveSaving(t *testing.T) {
	soak.Check(t, func(t *rapid.T) {
		first := 2 * rapid.IntRange(6, 15).Draw(t, "half of the first row")
		want := Form{Rows: rapid.IntRange(15, 20).Draw(t, "rows"), FirstRow: "A", FirstSeat: 1,
			Seats:     rapid.SampledFrom([]string{fmt.Sprint(first), fmt.Sprint(first, "-", first+8)}).Draw(t, "seats"),
			Aisles:    rapid.SampledFrom([]string{"", "6", "3, 9"}).Draw(t, "aisles"),
			Curve:     rapid.SampledFrom([]int{0, 10, 45, 90, 180}).Draw(t, "curve"),
			RowNames:  rapid.SampledFrom([]string{"letters", "no-io", "no-i"}).Draw(t, "row names"),
			FromBack:  rapid.Bool().Draw(t, "from the back"),
			Numbering: rapid.SampledFrom(Numberings).Draw(t, "numbering").Value}
		fields, err := json.Marshal(want)
		must(t, err)
		turn := float64(rapid.IntRange(-179, 179).Draw(t, "turn"))
		before := saved(t, change(t, seed(Rows, turn), string(fields)))
		d, err := Open(before)
		must(t, err)
		if form := d.Items[0].Form; form.Curve == want.Curve-1 || form.Curve == want.Curve+1 { // positions are rounded
			want.Curve = form.Curve
		}
		if it := &d.Items[0]; *it.Form != want || it.Turn != turn {
			t.Fatalf("got %+v, turned by %v; want %+v", *it.Form, it.Turn, want)
		}
		if want.FromBack {
			return // more rows rename the others
		}
		after := saved(t, change(t, d, `{"rows": 22}`, fmt.Sprintf(`{"rows": %d}`, want.Rows)))
		for i, row := range after.Sections[0].Rows {
			old := before.Sections[0].Rows[i]
			moved := cmplx.Abs(vectors(flatten(row.Points))[0] - vectors(flatten(old.Points))[0])
			row.Points = old.Points
			if !eventspec.Equal(row, old) || moved > 2 {
				t.Fatalf("row %s has moved by %v, and is %+v; want %+v", old.Label, moved, row, old)
			}
		}
	})
}

// Imported blocks can have any shape and any names.
func TestAnyBlockCanBeChanged(t *testing.T) {
	soak.Check(t, func(t *rapid.T) {
		d, err := Open(anyPlan(t))
		must(t, err)
		before := d.Check().Capacity
		if got := change(t, d, `{}`).Check().Capacity; !slices.Equal(got, before) {
			t.Fatalf("the price categories have %v seats, want %v", got, before)
		}
		for i := range d.Items {
			d.Items[i].Whole = false
		}
		steps := []string{`{"rows": 6}`, `{"rows": 1}`, `{"seats": "3-12"}`, `{"curve": 60}`, `{"aisles": "middle"}`,
			`{"numbering": "middle-odd"}`, `{"rowNames": "numbers"}`}
		saved(t, change(t, d, rapid.SliceOfN(rapid.SampledFrom(steps), 1, 4).Draw(t, "steps")...))
	})
}

func TestMarksStayWithTheirSeats(t *testing.T) {
	d := open(t, `{tiers: [Gold, Silver], sections: [{name: Own, tier: Gold, rows: [
		{row: X, seats: 4-1, wheelchair: 2-2, positions: [[0, 0], [75, 0]]},
		{row: Last, seats: 4-1, tier: Silver, positions: [[0, 30], [75, 30]]}]}]}`)
	d = change(t, d, `{"seats": "5"}`, `{"rows": 3}`)
	if got, want := sketch(&d.Items[0]), "X: 5 4 3 2* 1; Last: 5 4 3 2 1; 1: 5 4 3 2 1"; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
	for i := range 5 {
		d.Items[0].Rows[0].Marks[i] |= Removed
	}
	d.Items[0].Rows[1].Marks[2] |= Removed
	d = change(t, d, `{}`)
	plan := saved(t, d)
	if got, want := sketch(&d.Items[0]), "Last: 5 4 | 2 1; 1: 5 4 3 2 1"; got != want || plan.UsedTiers().Has(0) {
		t.Errorf("got %s, want %s, and no seat of Gold:\n%s", got, want, format(t, plan))
	}
}

func TestTablesKeepTheirArrangement(t *testing.T) {
	d := change(t, seed(Tables, 0), `{"rows": 3, "across": 2, "seats": "8", "firstRow": "Table 9"}`)
	moved := &d.Items[0].Rows[2]
	for i := 0; i < len(moved.At); i += 2 {
		moved.At[i] -= 5000
	}
	d, err := Open(saved(t, change(t, d, `{"rows": 4}`, `{"seats": "6"}`)))
	must(t, err)
	var got []string
	for _, table := range d.Items[0].Rows {
		middle := mean(vectors(table.At))
		got = append(got, fmt.Sprint(table.Label, " of ", len(table.Seats), " at ", int(math.Round(real(middle))), int(math.Round(imag(middle)))))
	}
	want := []string{"Table 9 of 6 at 0 0", "Table 10 of 6 at 132 0", "Table 11 of 6 at -500 132", "Table 12 of 6 at 132 132"}
	if !slices.Equal(got, want) || d.Items[0].Kind != Tables || len(d.Check().Problems) > 0 {
		t.Errorf("got %s %q with the problems %v, want %q", d.Items[0].Kind, got, d.Check().Problems, want)
	}
}
