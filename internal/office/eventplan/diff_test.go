package eventplan_test

import (
	"reflect"
	"strings"
	"testing"

	"github.com/holdfast-db/holdfast/client/eventfile"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/internal/office/eventplan"
)

func TestDiffNamesWhatChanges(t *testing.T) {
	text := "name: a\ncurrency: eur\ntiers:\n  - {name: one, price: 49}\nsections: [{name: Floor, tier: one, capacity: 10}]\n" +
		"title: Old\nvenue: {time_zone: America/Vancouver}\nqueue: {sale: 2026-12-15 10:00}\n"
	before := read(t, text)
	if changes, err := eventplan.Diff(&before, &before); err != nil || len(changes) > 0 {
		t.Errorf("no difference: %v, %v", changes, err)
	}
	after := read(t,
		strings.NewReplacer("price: 49}", "price: 52}\n  - {name: two, price: 10}", "title: Old\n", "rules: {hold_ttl: 90s}\n").
			Replace(text))
	changes, err := eventplan.Diff(&before, &after)
	if want := []eventplan.Difference{
		{Field: "rules.hold_ttl", Before: "", After: "1m30s"},
		{Field: "tiers[one].price", Before: "49.00", After: "52.00"},
		{Field: "tiers[two].name", Before: "", After: "two"},
		{Field: "tiers[two].price", Before: "", After: "10.00"},
		{Field: "title", Before: "Old", After: ""},
	}; err != nil || !reflect.DeepEqual(changes, want) {
		t.Errorf("got  %v, %v\nwant %v", changes, err, want)
	}

	stage := func(x string) eventspec.Spec {
		return read(t, text+"shapes: [{points: [[0, 0], ["+x+", 9]]}]\n")
	}
	narrow := stage("5")
	wide := stage("7")
	if changes, err := eventplan.Diff(&narrow, &wide); err != nil || len(changes) != 1 || changes[0].Field != "shapes[0].points" {
		t.Errorf("other points: %v, %v; want len(changes) = 1, changes[0].Field = %q", changes, err, "shapes[0].points")
	}

	// Simulate an event that was saved with outdated time zone rules, which put the start of the sale an hour later.
	stale := read(t, text)
	stale.Queue.SaleMs += 3_600_000
	changes, err = eventplan.Diff(&stale, &before)
	if want := []eventplan.Difference{
		{
			Field:  "queue.sale",
			Before: "2026-12-15 10:00 in America/Vancouver = 2026-12-15T18:00:00Z",
			After:  "2026-12-15 10:00 in America/Vancouver = 2026-12-15T17:00:00Z",
		},
	}; err != nil ||
		!reflect.DeepEqual(changes, want) {
		t.Errorf("got  %v, %v\nwant %v", changes, err, want)
	}
}

func TestDiffShowsAChangeThatNoValueShows(t *testing.T) {
	const text = "name: a\ncurrency: eur\ntiers: [{name: one, price: 49, quantity: 10}]\nrules: {seats_per_buyer: 8}\n"
	questions := func(names ...string) (list string) {
		for _, name := range names {
			list += "  - {name: " + name + ", label: Why}\n"
		}
		return "questions:\n" + list
	}
	for _, c := range []struct {
		before, after string
		want          eventplan.Difference
	}{
		{questions("a", "b"), questions("b", "a"), eventplan.Difference{Field: "questions", Before: "a, b", After: "b, a"}},
		{"", "queue: {}\n", eventplan.Difference{Field: "queue.enabled", Before: "", After: "true"}},
		{"queue: {}\n", "", eventplan.Difference{Field: "queue.enabled", Before: "true", After: ""}},
	} {
		before := read(t, text+c.before)
		after := read(t, text+c.after)
		if got, err := eventplan.Diff(&before, &after); err != nil || !reflect.DeepEqual(got, []eventplan.Difference{c.want}) {
			t.Errorf("from %q to %q: got %v, %v, want %v", c.before, c.after, got, err, c.want)
		}
	}
}

func read(t *testing.T, text string) eventspec.Spec {
	t.Helper()
	file, err := eventfile.Parse("x.yaml", []byte(text))
	if err != nil {
		t.Fatal(err)
	}
	return file.Spec
}
