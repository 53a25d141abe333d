package eventform_test

// This file tests the forms that draw seats. Their model knows what each seat is, but not where it lies.

import (
	"maps"
	"regexp"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"github.com/holdfast-db/holdfast/client/eventfile"
	"github.com/holdfast-db/holdfast/internal/document/locale"
	"github.com/holdfast-db/holdfast/internal/office/eventform"
	"github.com/holdfast-db/holdfast/internal/office/planeditor"
)

// fillIn types into all inputs of a form without lists, by label, and submits it.
func fillIn(t rapid.TB, form *eventform.Form, typed map[string]string) {
	p := &page{TB: t}
	p.show(form)
	for _, card := range p.cards {
		for _, in := range card.Rows[0].Inputs {
			text, isKnown := typed[in.Label]
			if !isKnown {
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

// drawnAgain returns an event after its plan has been opened in the editor, changed and saved.
func drawnAgain(t rapid.TB, stored eventfile.File, edit func(*planeditor.Drawing)) eventfile.File {
	form, err := eventform.New(eventform.Seats, stored, "", locale.English)
	must(t, err)
	drawing, err := planeditor.Open(form.Spec())
	must(t, err)
	edit(drawing)
	plan, err := drawing.Plan()
	must(t, err)
	form.Drawn = &eventform.DrawnPlan{Spec: plan, Renamed: drawing.Renamed()}
	file, isSaved := form.Build()
	if !isSaved {
		t.Fatalf("the form has the mistakes %+v", form.Mistakes())
	}
	return file
}

// Only the positions differ after a move, whatever else the event has.
func TestTheEditorChangesNothingButThePlan(t *testing.T) {
	positions := regexp.MustCompile(`\.Shapes|\.Positions|\.Rows`)
	for _, name := range []string{"bare", "theatre", "festival"} {
		stored := readEvent(t, name)
		same := drawnAgain(t, stored, func(*planeditor.Drawing) {})
		if differences := factsOf(same.Events()).differences(factsOf(stored.Events())); differences != "" {
			t.Errorf("%s without a change has\n%s", name, differences)
		}
		moved := drawnAgain(t, stored, func(d *planeditor.Drawing) {
			d.ByStage = false
			d.Items[len(d.Items)-1].Outline[0]++
		})
		want := factsOf(stored.Events()).without(positions)
		if differences := factsOf(moved.Events()).without(positions).differences(want); differences != "" {
			t.Errorf("%s with a moved shape has\n%s", name, differences)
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
			form, err := eventform.New(eventform.ReplaceSeatingPlan, stored, "", locale.English)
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
			form := eventform.Draft("eur", locale.English)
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
