package eventform

import (
	"cmp"
	"crypto/sha256"
	"fmt"
	"net/url"
	"slices"
	"strconv"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// This file gives seats to allocations: numbered seats that are marked on the map, and standing tickets by their number.

// standingKey begins the key of an allocation's number of tickets in a section. The section's escaped name follows.
const standingKey = "standing:"

func standingSections(spec *eventspec.Spec) (sections []holdfast.SectionIndex) {
	const most = 24 // more would not fit into a form
	for i := range spec.Sections {
		if at := holdfast.SectionIndex(i); spec.Sections[i].General() && !spec.IsAddOn(at) && len(sections) < most {
			sections = append(sections, at)
		}
	}
	return sections
}

func standingColumns(f *Form) (all []field) {
	for _, section := range standingSections(f.spec) {
		name := f.spec.Sections[section].Name
		all = append(all, field{key: standingKey + url.PathEscape(name), label: "Quantity in " + name, kind: number,
			get: func(f *Form, entry object) string {
				places := uint32(0)
				for _, a := range f.spec.Allocations {
					for _, span := range a.Spans {
						if a.Name == entry.text("name") && span.Section == section {
							places += span.Last - span.First + 1
						}
					}
				}
				return fmt.Sprint(places)
			}})
	}
	return all
}

// SeatingPlanDigest identifies the seats of the map. The page sends it back in the input "seating", because Marked means other
// seats once the seating plan has changed.
func (f *Form) SeatingPlanDigest() string {
	sum := sha256.Sum256((&eventspec.Spec{Sections: f.spec.Sections}).Append(nil))
	return fmt.Sprintf("%x", sum[:8])
}

func (f *Form) readTarget(posted url.Values) {
	f.Target = posted.Get("target")
	if len(f.Marked) > 0 && posted.Get("seating") != f.SeatingPlanDigest() {
		f.Marked = nil
		f.Fail("", "a colleague has just changed the seating plan: select the seats again")
	}
}

// Targets returns the choices for Target.
func (f *Form) Targets() (all []Option) {
	for _, id := range f.rows["allocations"] {
		name := cmp.Or(f.typed[rowName("allocations", id)+".name"], "The new allocation")
		all = append(all, Option{Value: id, Text: name, Chosen: id == f.Target})
	}
	return append(all, Option{Text: "Public sale", Chosen: f.Target == "" && len(f.Marked) > 0})
}

func allocate(f *Form, spec *eventspec.Spec) {
	layout := spec.FreshLayout()
	of := layout.Allocations(spec)
	indexOf := func(id string) holdfast.AllocationIndex { // Public if the row is not in the file
		row := rowName("allocations", id)
		if f.typed[row+removeKey] != "" {
			return holdfast.Public
		}
		return holdfast.AllocationIndex(1 + slices.IndexFunc(spec.Allocations, func(a eventspec.Allocation) bool {
			return a.Name == f.typed[row+".name"]
		}))
	}
	target := indexOf(f.Target)
	if len(f.Marked) > 0 && f.Target != "" && target == holdfast.Public && !f.Failed() {
		f.Fail("", "name the allocation that gets the selected seats, or choose another one")
	}
	for _, seat := range f.Marked {
		isAccessible := of[seat] != holdfast.Public && of[seat] == spec.Accessible.Allocation
		if !isAccessible && !layout.IsAddOn(seat) {
			of[seat] = target
		}
	}
	for _, section := range standingSections(spec) {
		first, _ := layout.Unit(eventspec.SeatLocation{Section: section})
		places := of[first:][:spec.Sections[section].Capacity]
		for _, grow := range []bool{false, true} { // first give tickets back, so that others can take them
			for _, id := range f.rows["allocations"] {
				name := rowName("allocations", id) + "." + standingKey + url.PathEscape(spec.Sections[section].Name)
				want, err := strconv.Atoi(cmp.Or(f.typed[name], "0"))
				a := indexOf(id)
				if err != nil || want < 0 {
					f.Fail(name, "give a whole number")
				} else if a != holdfast.Public {
					if have := resize(places, a, want, grow); grow && have < want {
						f.Fail(name, fmt.Sprintf("only %d tickets are left", have))
					}
				}
			}
		}
	}
	*spec = layout.WithAllocations(of)
}

// resize brings an allocation's number of tickets down to want or, with grow, also up. It takes the last public tickets,
// because buyers get the first ones. It returns the new number.
func resize(places []holdfast.AllocationIndex, a holdfast.AllocationIndex, want int, grow bool) (have int) {
	for i := range slices.Backward(places) {
		if places[i] == a && have == want {
			places[i] = holdfast.Public
		} else if places[i] == a {
			have++
		}
	}
	for i := range slices.Backward(places) {
		if grow && have < want && places[i] == holdfast.Public {
			places[i] = a
			have = have + 1
		}
	}
	return have
}
