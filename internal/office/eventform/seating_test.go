package eventform_test

// This file tests the forms that draw seats. Their model knows what each seat is, but not where it lies.

import (
	"maps"
	"regexp"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"github.com/holdfast-db/holdfast/client/eventfile"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/office/eventform"
	"github.com/holdfast-db/holdfast/internal/testkit/soak"
	"github.com/holdfast-db/holdfast/internal/testkit/swarm"
)

// fillIn types into all inputs of a form without lists, by label, and submits it.
func fillIn(t rapid.TB, form *eventform.Form, typed map[string]string) {
	p := &page{TB: t}
	p.show(form)
	if form.Step == eventform.Seats {
		p.posted.Set("seating", form.SeatingPlanDigest())
	}
	for _, card := range p.cards {
		for _, in := range card.Rows[0].Inputs {
			text, isKnown := typed[in.Label]
			if !isKnown && !strings.HasPrefix(in.Name, "standing.") { // TestAStandingHoldGetsOnlyAvailableTickets adds an area
				t.Fatalf("%s has the control %q: give it a value", form.Step.Title, in.Label)
			}
			p.enter(in, text)
		}
	}
	form.Read(p.posted)
}

func (f facts) without(paths *regexp.Regexp) facts {
	maps.DeleteFunc(f, func(path string, _ any) bool { return paths.MatchString(path) })
	return f
}

// seatActions has what each option of the seat map makes of a fact about a seat. The dashboard blocks seats itself.
var seatActions = map[string]struct {
	fact  string
	value any
}{
	"Wheelchair spaces": {"access", eventspec.WheelchairSpace},
	"Companion seats":   {"access", eventspec.CompanionSeat},
	"Neither wheelchair spaces nor companion seats": {"access", eventspec.OrdinarySeat},
	"Restricted view":            {"restricted view", true},
	"Clear view":                 {"restricted view", false},
	"Price category: Gold":       {"tier", "Gold"},
	"Price category: Silver 2.0": {"tier", "Silver 2.0"},
	"A new price category":       {"tier", "Bronze"},
}

// stageSides has the direction from the seats to the stage, for each option that places it.
var stageSides = map[string][2]int32{"Keep its position": {}, "At the top": {0, -1}, "At the bottom": {0, 1},
	"On the left": {-1, 0}, "On the right": {1, 0}, "In the middle": {}, "At a point of the drawing": {1, -1}}

func TestRandomEditsOfTheSeatMap(t *testing.T) {
	swarm.Check(t, soak.Pick(15, 150), 6, func(t *rapid.T) {
		stored := readEvent(t, "theatre")
		actions := swarm.Part(t, "actions", slices.Sorted(maps.Keys(seatActions)))
		sides := swarm.Part(t, "sides", slices.Sorted(maps.Keys(stageSides)))
		t.Repeat(map[string]func(*rapid.T){"save": func(t *rapid.T) {
			stored = editSeatMap(t, stored, actions.Draw(t, "action"), sides.Draw(t, "stage"))
		}})
	})
}

func editSeatMap(t *rapid.T, stored eventfile.File, action, side string) eventfile.File {
	form, err := eventform.New(eventform.Seats, stored, "")
	must(t, err)
	layout := stored.Spec.FreshLayout()
	want := factsOf(stored.Events())
	var seats []holdfast.SeatIndex
	for r := range layout.Ranges() {
		if !stored.Spec.Sections[r.At.Section].General() {
			seats = r.AppendTo(seats)
		}
	}
	first := anyBelow(t, len(seats))
	form.Marked = seats[first:min(first+rapid.IntRange(1, 9).Draw(t, "seats"), len(seats))]
	change := seatActions[action]
	for _, seat := range form.Marked {
		want[seatFact(stored.Spec.Name, change.fact, layout.Label(seat))] = change.value
	}
	fillIn(t, form, map[string]string{"Change to": action, "Name of the new price category": "Bronze",
		"Place the stage": side, "Horizontal position": "4000", "Vertical position": "-4000"})
	file, isSaved := form.Build()
	if !isSaved && change.fact == "access" { // such seats have rules about their neighbours and allocations
		return stored
	} else if !isSaved {
		t.Fatalf("the form has the mistakes %+v", form.Mistakes())
	}
	drawn := `\.(Sections|Shapes|Tiers\[\d\]\.Quantity)`
	if change.fact == "access" {
		drawn += `|\.Accessible|allocation of`
	} else if change.fact == "tier" { // a price category comes with its first seat
		drawn += `|\.Tiers\[3\]`
	}
	ignored := regexp.MustCompile(drawn)
	if differences := factsOf(file.Events()).without(ignored).differences(want.without(ignored)); differences != "" {
		t.Fatalf("the file has\n%s", differences)
	}
	wantStageAt(t, &file.Spec, stageSides[side])
	return file
}

func wantStageAt(t *rapid.T, spec *eventspec.Spec, direction [2]int32) {
	if direction == [2]int32{} {
		return
	}
	at := slices.IndexFunc(spec.Shapes, func(s eventspec.Shape) bool { return s.Text == "Stage" })
	stage := spec.Shapes[at].Points[0]
	for _, section := range spec.Sections {
		for _, row := range section.Rows {
			for _, seat := range row.Points {
				if (stage.X-seat.X)*direction[0] < 0 || (stage.Y-seat.Y)*direction[1] < 0 {
					t.Fatalf("the stage is at %v, want it in the direction %v from the seat at %v",
						stage, direction, seat)
				}
			}
		}
	}
}

// Each template follows each other one, with numbers that differ. The rest of the event stays.
func TestEachSeatingPlanAfterEachOther(t *testing.T) {
	plans := []struct {
		template, standing, rows, seats, balcony string
		capacity                                 int // 0 for a mistake
	}{
		{"Standing", "70", "", "", "", 70},
		{"Standing", "", "3", "9", "1", 500},
		{"Standing", "0", "", "", "", 0},
		{"Theatre", "70", "3", "9", "2", (3 + 2) * 9},
		{"Theatre", "", "2", "8", "0", 2 * 8},
		{"Theatre", "", "27", "8", "0", 0},
		{"Arena", "70", "2", "11", "4", 70 + 8*2*11},
		{"Arena", "70", "2", "7", "", 0},
		{"Your own plan", "", "", "", "", 6},
	}
	drawn := regexp.MustCompile(`\.(Sections|Shapes|Tiers|Accessible)|: `)
	replace := func(stored eventfile.File) (results []eventfile.File) {
		for _, plan := range plans {
			form, err := eventform.New(eventform.ReplaceSeatingPlan, stored, "")
			must(t, err)
			form.Plan = []byte("{tiers: [Stalls], sections: [{name: Own, tier: Stalls, rows: A-B x 3}]}")
			fillIn(t, form, map[string]string{"Venue type": plan.template, "Standing capacity": plan.standing,
				"Rows": plan.rows, "Seats per row": plan.seats, "Balcony rows": plan.balcony, "Seating plan": ""})
			file, isSaved := form.Build()
			if isSaved != (plan.capacity > 0) || isSaved && file.Spec.Capacity() != plan.capacity {
				t.Fatalf("%+v: the capacity is %d, and the mistakes are %+v", plan, file.Spec.Capacity(), form.Mistakes())
			}
			if !isSaved {
				continue
			}
			want := factsOf(stored.Events()).without(drawn)
			if differences := factsOf(file.Events()).without(drawn).differences(want); differences != "" {
				t.Fatalf("%+v: the file has\n%s", plan, differences)
			}
			results = append(results, file)
		}
		return results
	}
	for _, file := range replace(readEvent(t, "bare")) {
		replace(file)
	}
}

func TestEachTemplateOfANewEvent(t *testing.T) {
	const theatre = (14 + 5) * 24
	templates := map[string]struct{ capacity, dates, days int }{"Standing": {500, 1, 0}, "Theatre": {theatre, 1, 0},
		"Arena": {500 + 8*14*24, 1, 0}, "Tour": {theatre, 3, 0}, "Festival": {0, 1, 3}}
	for template, want := range templates {
		for slug, wantName := range map[string]string{"": "ete-2041", "own": "own"} {
			form := eventform.Draft("eur")
			form.Organizations = []string{"acme", "rival"}
			fillIn(t, form, map[string]string{"The event belongs to": "rival", "Title": "Été 2041!", "URL slug": slug,
				"Starts": "2041-06-01T20:00", "Time zone": "Europe/Paris", "Currency": "CHF", "Venue": "Hall",
				"Event type": template})
			file, isSaved := form.Build()
			if !isSaved {
				t.Fatalf("%s has the mistakes %+v", template, form.Mistakes())
			}
			s := &file.Spec
			got := strings.Join([]string{s.Name, s.Title, s.Details.Starts.Local, s.TimeZone.Name, string(s.Currency),
				s.Details.Venue.Name, form.Typed("organization")}, ", ")
			if wantText := wantName + ", Été 2041!, 2041-06-01 20:00, Europe/Paris, chf, Hall, rival"; got != wantText {
				t.Errorf("%s: got %s, want %s", template, got, wantText)
			}
			hasCapacity := want.days > 0 || s.Capacity() == want.capacity // a festival's ticket types overlap
			if len(file.Events()) != want.dates || len(s.Days) != want.days || !hasCapacity {
				t.Errorf("%s has %d dates, %d days and the capacity %d, want %+v",
					template, len(file.Events()), len(s.Days), s.Capacity(), want)
			}
		}
	}
}
