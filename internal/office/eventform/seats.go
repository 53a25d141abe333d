package eventform

// This file has the step that saves what the seating plan editor has drawn.

import (
	"cmp"
	"slices"
	"strings"

	"github.com/holdfast-db/holdfast/client/eventfile"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// Seats is the step of the seating plan editor. It writes Form.Drawn.
var Seats = &Step{Path: "seats", Title: "Seating plan", edit: setDrawnPlan, ofPlan: true, groups: []group{datesOfPlan}}

// DrawnPlan is a result of the seating plan editor.
type DrawnPlan struct {
	Spec *eventspec.Spec // valid; only its sections, its shapes and the names of its tiers are set
	// Renamed has the name of each section that continues a stored one, by the stored name.
	Renamed map[string]string
}

// sectionRefs are the paths at which an event file names a section.
var sectionRefs = []string{"allocations.*.seats.*.section", "dates.*.allocations.*.seats.*.section"}

// setDrawnPlan replaces the seats and the shapes. Tickets and allocations follow a renamed section. A price category comes with
// its first seat, and goes with its last.
func setDrawnPlan(f *Form, file object) {
	if f.Drawn == nil {
		return
	}
	drawn := f.drawnEvent()
	parts, err := objectOf(eventfile.Describe(drawn))
	if err != nil {
		f.Fail("", err.Error())
		return
	}
	used := namesOfUsedTiers(drawn)
	f.addTiers(file, used)
	for _, tier := range file.list("tiers") {
		delete(tier, "quantity")
		if at := slices.Index(parts.names("tiers"), tier.text("name")); at >= 0 {
			tier.set([]string{"quantity"}, parts.list("tiers")[at].get("quantity"))
		}
	}
	for _, name := range namesOfUsedTiers(f.spec) {
		if slices.Contains(used, name) {
			continue
		}
		f.note(f.l.Text("the price category “{name}” has no seats in this plan any more", "name", name))
		f.changesPlans = f.show != nil // a show keeps it until all its plans are known
		if f.show == nil {
			tiers, _ := file["tiers"].([]any)
			file["tiers"] = slices.DeleteFunc(tiers, func(tier any) bool { return tier.(object).text("name") == name })
		}
	}
	file.set([]string{"sections"}, parts["sections"])
	file.set([]string{"shapes"}, parts["shapes"])
	if len(drawn.AccessibleSpans()) == 0 {
		delete(file, "accessible")
	}
	f.followSections(file)
}

// drawnEvent returns an event with the drawn plan, and what decides how a file lists its ticket types.
func (f *Form) drawnEvent() *eventspec.Spec {
	drawn := &eventspec.Spec{Currency: f.spec.Currency, Days: f.spec.Days, Shapes: f.Drawn.Spec.Shapes,
		Tiers: slices.Clone(f.Drawn.Spec.Tiers), Sections: slices.Clone(f.Drawn.Spec.Sections)}
	for i, tier := range drawn.Tiers {
		if at := slices.IndexFunc(f.spec.Tiers, func(t eventspec.Tier) bool { return t.Name == tier.Name }); at >= 0 {
			drawn.Tiers[i].Days = f.spec.Tiers[at].Days
		}
	}
	formerNames := map[string]string{}
	for was, name := range f.Drawn.Renamed {
		if was != name {
			formerNames[name] = was
		}
	}
	for i := range drawn.Sections {
		drawn.Sections[i].ID = cmp.Or(drawn.Sections[i].ID, formerNames[drawn.Sections[i].Name])
	}
	return drawn
}

// followSections gives the references to renamed sections their new names. One to a deleted section must lead nowhere, also if
// a renamed section has taken its name.
func (f *Form) followSections(file object) {
	names := map[string]string{}
	for was, name := range f.Drawn.Renamed {
		names[was] = name
		if _, stays := f.Drawn.Renamed[name]; !stays {
			names[name] = name + " (removed)"
		}
	}
	for _, ref := range sectionRefs {
		rename(file, strings.Split(ref, "."), names)
	}
}

// namesOfUsedTiers returns the price categories that have seats or standing tickets.
func namesOfUsedTiers(spec *eventspec.Spec) (names []string) {
	used := spec.UsedTiers()
	for i, tier := range spec.Tiers {
		if used.Has(holdfast.TierIndex(i)) && !tier.AddOn {
			names = append(names, tier.Name)
		}
	}
	return names
}
