package eventform_test

// These tests edit the events in testdata through the forms, and compare each result with a fileModel.

import (
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"github.com/holdfast-db/holdfast/client/eventfile"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/internal/office/eventform"
	"github.com/holdfast-db/holdfast/internal/testkit/soak"
	"github.com/holdfast-db/holdfast/internal/testkit/swarm"
)

var (
	eventNames = []string{"theatre", "festival", "tour", "bare", "club"}
	steps      = append(slices.Clone(eventform.Steps), eventform.OneDate, eventform.Website)
)

func readEvent(t rapid.TB, name string) eventfile.File {
	text, err := os.ReadFile("testdata/" + name + ".yaml")
	must(t, err)
	file, err := eventfile.Parse(name, text)
	must(t, err)
	file.Spec = file.Spec.WithIDs(eventspec.Stored{})
	return file
}

// Each control gets each of its values, and then goes from there to each other one. The short form leaves out the second
// half if a control of the same kind has done it, and tries no more rows once a control has had an effect.
func TestEveryControlFromEachValueToEachOther(t *testing.T) {
	hasEffect := map[[2]string]bool{} // by list and label
	isPaired := map[string]bool{}     // by kind of control
	for _, event := range eventNames {
		for _, step := range steps {
			p := openPage(t, step, readEvent(t, event), new(0))
			wantNoChange(t, step, p.stored)
			for _, to := range slices.Backward(p.places()) {
				id := [2]string{to.list, to.label}
				if hasEffect[id] && !soak.Enabled() {
					continue
				}
				results, changed := p.saveEachValue(to)
				hasEffect[id] = hasEffect[id] || changed
				kind := fmt.Sprint(to.Control, to.After, to.path == "name")
				if changed && (soak.Enabled() || !isPaired[kind]) {
					isPaired[kind] = true
					for _, from := range slices.Sorted(maps.Keys(results)) {
						p.saveEachValueAgain(to, results[from])
					}
				}
			}
			for _, list := range p.lists() {
				p.addAndRemoveRows(list, hasEffect)
			}
		}
	}
	for list, ofList := range controls {
		for label := range ofList {
			id := [2]string{list, label}
			hasEffect[id] = hasEffect[id] || ofList[label].path == "_unused" // adds those that no page has shown
		}
	}
	for id, changed := range hasEffect {
		if !changed {
			t.Errorf("%q in the list %q has changed nothing: give it another value, or an event that needs it", id[1], id[0])
		}
	}
}

// saveEachValue returns the files that were saved, by the kind of value, and whether any is not the stored one.
func (p *page) saveEachValue(to place) (results map[string]eventfile.File, changed bool) {
	results = map[string]eventfile.File{}
	for _, v := range to.valuesOf(to.Input) {
		fresh := p.fresh()
		fresh.edit(to, v)
		if file, isSaved := fresh.save(); isSaved {
			results[v.kind] = file
			changed = changed || !isSame(file, p.stored)
		}
	}
	return results, changed
}

// saveEachValueAgain is saveEachValue for the same input in an edited file.
func (p *page) saveEachValueAgain(to place, edited eventfile.File) {
	isRow := func(row eventform.Row) bool { return row.ID == to.row.ID }
	next := openPage(p.TB, p.step, edited, p.numbers)
	if rows := next.rows(to.list); !slices.ContainsFunc(rows, isRow) { // it has been renamed
		to.row = rows[slices.IndexFunc(p.rows(to.list), isRow)]
	}
	for _, again := range next.places() {
		if again.row.Anchor == to.row.Anchor && again.Label == to.Label {
			next.saveEachValue(again)
		}
	}
}

// addAndRemoveRows also tries the controls that only a new row has.
func (p *page) addAndRemoveRows(list string, hasEffect map[[2]string]bool) {
	for _, row := range p.rows(list) {
		fresh := p.fresh()
		fresh.remove(list, row)
		fresh.editColumnsOf(list)
		fresh.save()
	}
	var places []place
	fresh := p.fresh()
	fresh.add(list, func(to place) { places = append(places, to) })
	fresh.save()
	for _, to := range places {
		id := [2]string{list, to.label}
		isOnlyInNewRows := to.path == "code" || to.path == "rows"
		if !soak.Enabled() && (hasEffect[id] || !isOnlyInNewRows) {
			continue
		}
		for _, v := range to.valuesOf(to.Input) {
			fresh := p.fresh()
			fresh.add(list, func(other place) {
				if other.Name == to.Name {
					fresh.edit(to, v)
				}
			})
			_, isSaved := fresh.save()
			hasEffect[id] = hasEffect[id] || isSaved && isOnlyInNewRows
		}
	}
}

// editColumnsOf edits the inputs that are named after a row of a list, as prices are after their types.
func (p *page) editColumnsOf(list string) {
	for _, to := range p.places() {
		if slices.ContainsFunc(p.rows(list), func(row eventform.Row) bool { return row.Title == to.Label }) {
			p.edit(to, to.values[0])
		}
	}
}

func isSame(a, b eventfile.File) bool {
	return slices.EqualFunc(eventsOf(a), eventsOf(b), func(a, b eventspec.Spec) bool { return eventspec.Equal(a, b) })
}

func eventsOf(file eventfile.File) []eventspec.Spec {
	byName := func(a, b eventspec.Spec) int { return strings.Compare(a.Name, b.Name) }
	return slices.SortedFunc(slices.Values(file.Events()), byName)
}

func (p *page) lists() (all []string) {
	for _, card := range p.cards {
		if card.Add != "" {
			all = append(all, card.List)
		}
	}
	return all
}

// A user saves several forms, with several edits in each. Afterwards, saving an untouched form must change nothing.
func TestRandomEdits(t *testing.T) {
	swarm.Check(t, soak.Pick(60, 600), 6, func(t *rapid.T) {
		stored := readEvent(t, rapid.SampledFrom(eventNames).Draw(t, "event"))
		numbers := new(0)
		visits := map[string]func(*rapid.T){}
		for _, step := range steps {
			visits[step.Title] = func(t *rapid.T) {
				if hasForm(stored, step) {
					p := openPage(t, step, stored, numbers)
					p.editAtRandom(t)
					stored, _ = p.save()
				}
			}
		}
		swarm.Repeat(t, nil, visits)
		wantNoChange(t, steps[anyBelow(t, len(steps))], stored)
	})
}

// hasForm reports whether the model knows a step's form. It does not know the seats of a date's own plan.
func hasForm(stored eventfile.File, step *eventform.Step) bool {
	showsSeats := step == eventform.SeatingPlan || step == eventform.Allocations
	return !showsSeats || len(stored.Dates) == 0 || len(datesOnOwnPlan(stored)) > 0
}

func wantNoChange(t rapid.TB, step *eventform.Step, stored eventfile.File) {
	p := &page{TB: t, step: step, stored: stored}
	p.show(p.newForm())
	form := p.submit()
	file, isSaved := form.Build()
	if !isSaved {
		t.Fatalf("the untouched form %s has the mistakes %+v", step.Title, form.Mistakes())
	}
	file.Spec = file.Spec.WithIDs(eventspec.Stored{Current: &stored.Spec}) // a file has none for accessible seats
	if !isSame(file, stored) {
		t.Fatalf("the untouched form %s changes\n%s", step.Title,
			fieldsOf(eventsOf(file)).differences(fieldsOf(eventsOf(stored))))
	}
}

func (p *page) editAtRandom(t *rapid.T) {
	lists := p.lists()
	sometimes := rapid.SampledFrom([]int{0, 1, 0, 0, 2, 0})
	if len(lists) > 0 {
		for range sometimes.Draw(t, "rows to add") {
			p.add(rapid.SampledFrom(lists).Draw(t, "list"), nil)
			p.reload()
		}
		for range sometimes.Draw(t, "rows to remove") {
			list := rapid.SampledFrom(lists).Draw(t, "list")
			if rows := p.rows(list); len(rows) > 0 {
				p.remove(list, rows[anyBelow(t, len(rows))])
			}
		}
	}
	for range rapid.IntRange(0, 4).Draw(t, "edits") {
		focus := rapid.SampledFrom([]string{"rows", "anything", "names"}).Draw(t, "focus")
		places := slices.DeleteFunc(p.places(), func(to place) bool {
			return len(lists) > 0 && (focus == "rows" && to.list == "" || focus == "names" && to.path != "name")
		})
		if len(places) == 0 {
			continue
		}
		to := places[anyBelow(t, len(places))]
		values := slices.DeleteFunc(slices.Clone(to.valuesOf(to.Input)), func(v value) bool { return v.isMistake })
		if len(values) > 0 {
			p.edit(to, values[anyBelow(t, len(values))])
		}
	}
}

// anyBelow returns a number below count. Unlike rapid's ranges, it does not prefer small ones.
func anyBelow(t *rapid.T, count int) int {
	const prime = 7919
	return int(rapid.Uint32().Draw(t, "pick")) * prime % count
}
