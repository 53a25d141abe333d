package eventplan

import (
	"fmt"
	"hash/crc32"
	"reflect"
	"slices"
	"strings"
	"time"

	"go.yaml.in/yaml/v3"

	"github.com/holdfast-db/holdfast/client/eventfile"
	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/internal/input/timezone"
)

// Difference is a field whose value differs between two versions of an event.
type Difference = organizer.Difference

// Diff returns the fields that differ between two versions of an event, in the order in which an event file lists them.
// A renamed entry is compared with itself, under its new name.
func Diff(before, after *eventspec.Spec) ([]Difference, error) {
	changes, err := DiffFiles(&eventfile.File{Spec: *before}, &eventfile.File{Spec: *after})
	return append(changes, movedTimes(before, after)...), err
}

// DiffFiles is like Diff for two files, of which it compares only the text. Dates and plans are matched by their names.
func DiffFiles(before, after *eventfile.File) (changes []Difference, err error) {
	was := before.Describe()
	now := after.Describe()
	was.SkipDefaults = nil
	now.SkipDefaults = nil
	spellOutQueue(was.Queue)
	spellOutQueue(now.Queue)
	dropEqualSections(&was.Sections, &now.Sections)
	comparePlans(was.Plans, now.Plans)
	olds, err := fieldValues(&was, newLaterNames(&before.Spec, &after.Spec))
	if err != nil {
		return nil, err
	}
	news, err := fieldValues(&now, nil)
	if err != nil {
		return nil, err
	}
	values := map[string]string{}
	for _, f := range olds {
		values[f.Field] = f.Before
	}
	for _, f := range news {
		if old := values[f.Field]; old != f.Before {
			changes = append(changes, Difference{Field: f.Field, Before: old, After: f.Before})
		}
		delete(values, f.Field)
	}
	for _, f := range olds {
		if _, gone := values[f.Field]; gone {
			changes = append(changes, f)
		}
	}
	return append(changes, movedQuestions(&before.Spec, &after.Spec)...), nil
}

// spellOutQueue gives a waiting room a field that says that it exists, because all its other fields may have their defaults.
func spellOutQueue(q *eventfile.Queue) {
	if q != nil && q.Enabled == nil {
		q.Enabled = new(true)
	}
}

// movedQuestions returns a difference if the questions that stay are asked in another order.
func movedQuestions(before, after *eventspec.Spec) []Difference {
	const list = "questions"
	was, now := entriesOfBoth(before, after)
	var oldOrder, newOrder []string
	for _, q := range was[list] {
		if at := q.indexIn(now[list]); at >= 0 {
			oldOrder = append(oldOrder, now[list][at].name)
		}
	}
	for _, q := range now[list] {
		if q.indexIn(was[list]) >= 0 {
			newOrder = append(newOrder, q.name)
		}
	}
	change := Difference{Field: list, Before: strings.Join(oldOrder, ", "), After: strings.Join(newOrder, ", ")}
	if change.Before == change.After {
		return nil
	}
	return []Difference{change}
}

// comparePlans leaves only the differing sections of plans that are in both lists, and only the names of the others.
func comparePlans(was, now []eventfile.DatePlan) {
	for _, lists := range [][2][]eventfile.DatePlan{{was, now}, {now, was}} {
		for i := range lists[0] {
			plan := &lists[0][i]
			if at := slices.IndexFunc(lists[1], func(p eventfile.DatePlan) bool { return p.Name == plan.Name }); at >= 0 {
				dropEqualSections(&plan.Sections, &lists[1][at].Sections)
			} else {
				*plan = eventfile.DatePlan{Name: plan.Name}
			}
		}
	}
}

// dropEqualSections removes the sections that both descriptions have. Listing the fields of a stadium takes seconds.
func dropEqualSections(a, b *[]eventfile.Section) {
	byName := map[string]eventfile.Section{}
	for _, section := range *a {
		byName[section.Name] = section
	}
	equal := map[string]bool{}
	for _, section := range *b {
		equal[section.Name] = reflect.DeepEqual(byName[section.Name], section)
	}
	isEqual := func(section eventfile.Section) bool { return equal[section.Name] }
	*a = slices.DeleteFunc(*a, isEqual)
	*b = slices.DeleteFunc(*b, isEqual)
}

// movedTimes returns the fields whose local time is unchanged but now means a different instant, for example because
// the time zone's rules changed, and those whose instant is unchanged but now is another local time.
func movedTimes(before, after *eventspec.Spec) (changes []Difference) {
	text := func(f eventspec.TimeField, zone string) string {
		return fmt.Sprintf("%s in %s = %s", *f.Local, zone, timezone.In(*f.UnixMs, "").Format(time.RFC3339))
	}
	olds := map[string][]eventspec.TimeField{} // price steps can share a name
	oldNames := entryNames(before, newLaterNames(before, after))
	for _, f := range before.TimeFields() {
		field := oldNames.Replace(f.Field)
		olds[field] = append(olds[field], f)
	}
	names := entryNames(after, nil)
	for _, f := range after.TimeFields() {
		field := names.Replace(f.Field)
		if len(olds[field]) == 0 {
			continue
		}
		old := olds[field][0]
		olds[field] = olds[field][1:]
		if *old.Local != *f.Local {
			continue
		}
		change := Difference{Field: field}
		switch {
		case *f.Local != "" && *old.UnixMs != *f.UnixMs:
			change.Before = text(old, before.TimeZone.Name)
			change.After = text(f, after.TimeZone.Name)
		case *f.Local == "" && *old.UnixMs == *f.UnixMs && *f.UnixMs != 0:
			change.Before = timezone.In(*f.UnixMs, before.TimeZone.Name).Format(localTimeLayout)
			change.After = timezone.In(*f.UnixMs, after.TimeZone.Name).Format(localTimeLayout)
		}
		if change.Before != change.After {
			changes = append(changes, change)
		}
	}
	return changes
}

const localTimeLayout = "2006-01-02 15:04"

// entryNames replaces the position in the path of a time field by the entry's name, which all other differences have.
func entryNames(s *eventspec.Spec, later laterNames) *strings.Replacer {
	var pairs []string
	add := func(list string, index int, name string) {
		pairs = append(pairs, fmt.Sprintf("%s[%d]", list, index), list+"["+later.of(list, name)+"]")
	}
	for i, phase := range s.Phases {
		add("phases", i, phase.Name)
	}
	for i, day := range s.Days {
		add("days", i, day.Name)
	}
	for i, allocation := range s.Allocations {
		add("allocations", i, allocation.Name)
	}
	for i, step := range s.Prices.Steps {
		add("price_steps", i, step.Name)
	}
	return strings.NewReplacer(pairs...)
}

// fieldValues lists the path and value of every field of s. It reuses the Difference type, and stores each value in
// Before. The paths have the later names of the entries, which stand for their ids.
func fieldValues(s *eventfile.Event, later laterNames) (all []Difference, err error) {
	var doc yaml.Node
	if err := doc.Encode(s); err != nil {
		return nil, fmt.Errorf("event file: %w", err)
	}
	var walk func(field string, n *yaml.Node)
	walk = func(field string, n *yaml.Node) {
		switch {
		case n.Kind == yaml.MappingNode:
			for i := 0; i+1 < len(n.Content); i += 2 {
				if n.Content[i].Value == "id" && strings.HasSuffix(field, "]") {
					continue
				}
				key := later.of(listOfKeys(field), n.Content[i].Value)
				walk(strings.TrimPrefix(field+"."+key, "."), n.Content[i+1])
			}
		case n.Kind == yaml.SequenceNode && len(n.Content) > 0 && n.Content[0].Kind == yaml.MappingNode:
			list := field[strings.LastIndex(field, ".")+1:]
			if list == "sections" {
				list = field // those of a date's own plan are other sections
			}
			for i, e := range n.Content {
				walk(fmt.Sprintf("%s[%s]", field, later.of(list, elementName(e, i))), e)
			}
		case n.Kind == yaml.SequenceNode && len(n.Content) > 0 && n.Content[0].Kind == yaml.SequenceNode:
			sum := crc32.NewIEEE() // a list of points is too long to print, so show its checksum
			for _, point := range n.Content {
				for _, coordinate := range point.Content {
					fmt.Fprintln(sum, coordinate.Value)
				}
			}
			text := fmt.Sprintf("%d points (checksum %08x)", len(n.Content), sum.Sum32())
			all = append(all, Difference{Field: field, Before: text})
		case n.Kind == yaml.SequenceNode:
			var values []string
			for _, e := range n.Content {
				values = append(values, e.Value)
			}
			all = append(all, Difference{Field: field, Before: strings.Join(values, ", ")})
		default:
			all = append(all, Difference{Field: field, Before: n.Value})
		}
	}
	walk("", &doc)
	return all, nil
}

// listOfKeys returns the list whose entries' names are the keys of the object at a path, or "".
func listOfKeys(path string) string {
	switch {
	case !strings.HasSuffix(path, "].prices"):
		return ""
	case strings.HasPrefix(path, "dates["), strings.HasPrefix(path, "price_classes["):
		return "tiers"
	}
	return "price_types"
}

// elementName returns the name that identifies a list element in a diff, or its index if it has no name.
func elementName(n *yaml.Node, index int) string {
	for i := 0; i+1 < len(n.Content); i += 2 {
		switch n.Content[i].Value {
		case "name", "names", "row", "rows", "code", "hash":
			return n.Content[i+1].Value
		}
	}
	return fmt.Sprint(index)
}
