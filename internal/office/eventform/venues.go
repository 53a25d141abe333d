package eventform

// This file lets an event or a date pick its venue: a saved one, or that of another date.

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/holdfast-db/holdfast/client/eventfile"
	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/input/venue"
)

// The value of a saved venue is its slug, a slash, and the name of one of its plans if it has any. No slug has a colon.
const (
	showsVenue    = ":show"
	venueOfPrefix = ":like:" // the name of a date follows
)

var (
	savedVenue = field{key: "venue.pick", label: "Saved venue", kind: choice, width: 12, get: always(""),
		hint:  "The event gets a copy of its name, address, time zone and seating plan.",
		shown: func(f *Form, _ object) bool { return len(f.venues) > 0 },
		options: func(f *Form) []Option {
			return append([]Option{{Text: f.l.Text("As entered here")}}, f.savedVenueOptions()...)
		}}
	venueOfDate = field{key: savedVenue.key, label: "Venue and seating plan", kind: choice, width: 8, get: always(""),
		options: venuesOfDate}
)

// SetVenues offers saved venues. readPlan returns a seating plan of one of them. Call it before Read.
func (f *Form) SetVenues(venues []organizer.Venue, readPlan func(slug, name string) (*eventfile.Plan, error)) {
	f.venues = venues
	f.readPlan = readPlan
}

func (f *Form) savedVenueOptions() (all []Option) {
	for _, v := range f.venues {
		text := strings.TrimPrefix(v.City+", "+v.Name, ", ")
		for _, plan := range v.Plans {
			all = append(all, Option{Value: v.Slug + "/" + plan.Name, Text: fmt.Sprintf("%s: %s (%d)", text, plan.Name, plan.Capacity)})
		}
		if len(v.Plans) == 0 {
			all = append(all, Option{Value: v.Slug + "/", Text: text})
		}
	}
	return all
}

func venuesOfDate(f *Form) []Option {
	all := []Option{{Text: f.l.Text("As entered here")}, {Value: showsVenue, Text: f.l.Text("Same as the show")}}
	listed := map[[2]string]bool{{}: true}
	for _, date := range f.stored.list("dates") {
		if key := [2]string{date.text("venue.name"), date.text("venue.plan")}; !listed[key] {
			listed[key] = true
			place := strings.Trim(date.text("venue.city")+", "+key[0], ", ")
			starts := strings.Replace(dateTime.show(date.text("starts"), zoneOf(date, f.stored)), "T", " ", 1)
			all = append(all, Option{Value: venueOfPrefix + date.text("name"),
				Text: f.l.Text("Same as {date}: {venue}", "date", starts, "venue", place)})
		}
	}
	return append(all, f.savedVenueOptions()...)
}

// pickVenues replaces the venues for which the form has a choice.
func pickVenues(f *Form, file object) {
	if picked := f.typed[savedVenue.key]; picked != "" && !f.skipped[savedVenue.key] {
		f.written["venue.saved"] = savedVenue.key
		if f.pickSaved(file, file, picked, savedVenue.key) && file.get("days") == nil {
			delete(file, "sections")
			delete(file, "shapes")
			for _, tier := range file.list("tiers") {
				delete(tier, "quantity")
			}
		} else {
			file.set([]string{"venue", "plan"}, nil) // a festival keeps its ticket types
		}
	}
	for i, date := range file.list("dates") {
		path := fmt.Sprintf("dates[%d]", i)
		input := f.written[path] + "." + savedVenue.key
		picked := f.typed[input]
		if picked == "" || f.skipped[input] {
			continue
		}
		f.written[path+".venue.saved"] = input
		planBefore := date.text("venue.plan")
		other, isLike := strings.CutPrefix(picked, venueOfPrefix)
		at := slices.Index(f.stored.names("dates"), other)
		switch {
		case picked == showsVenue:
			delete(date, "venue")
		case isLike && at >= 0:
			date.set([]string{"venue"}, clone(f.stored.list("dates")[at].get("venue")))
		default:
			f.pickSaved(file, date, picked, input)
		}
		if date.text("venue.plan") != planBefore && date.get("allocations") != nil {
			delete(date, "allocations")
			f.note(f.l.Text("a date that gets another seating plan loses the seats that only it had in allocations"))
		}
	}
}

// pickSaved gives an event or a date a saved venue, and adds the price categories of its plan to the file. It reports whether
// the venue has a plan.
func (f *Form) pickSaved(file, into object, picked, input string) (hasPlan bool) {
	slug, name, _ := strings.Cut(picked, "/")
	at := slices.IndexFunc(f.venues, func(v organizer.Venue) bool { return v.Slug == slug })
	if at < 0 {
		f.fail(input, f.l.Text("this venue is no longer saved"))
		return false
	}
	into["venue"] = object{"saved": slug}
	for _, plan := range f.venues[at].Plans {
		if plan.Name == name && file.get("days") == nil {
			into.set([]string{"venue", "plan"}, name)
			f.addTiers(file, plan.Tiers)
			f.changesPlans = true
			return true
		}
	}
	return false
}

// addTiers adds the price categories that a file lacks. A plan has no prices, and the highest of the event cannot give tickets
// away by mistake.
func (f *Form) addTiers(file object, names []string) {
	tiers, _ := file["tiers"].([]any)
	for _, name := range names {
		if slices.Contains(file.names("tiers"), name) {
			continue
		}
		tier := object{"name": name, "price": templatePrice}
		if f.spec != nil {
			tier["price"] = holdfast.Money{AmountMinor: highestTicketPrice(f.spec), Currency: f.spec.Currency}.Decimal()
		}
		tiers = append(tiers, tier)
		f.note(f.l.Text("the new price category “{name}” costs {price} for now: set its price under Prices",
			"price", decimalIn(f.l, tier.text("price")), "name", name))
	}
	file["tiers"] = tiers
}

// templatePrice is the price of a new event's price categories that come from a saved plan.
const templatePrice = "45"

func highestTicketPrice(s *eventspec.Spec) (minor int64) {
	for _, t := range s.Tiers {
		if !t.AddOn {
			minor = max(minor, t.PriceMinor)
		}
	}
	return minor
}

func (f *Form) note(text string) {
	if !slices.Contains(f.Notes, text) {
		f.Notes = append(f.Notes, text)
	}
}

// savedVenues implements eventfile.SavedVenues.
func (f *Form) savedVenues(_, slug, plan string) (eventfile.Venue, *eventfile.Plan, error) {
	return venue.Pick(f.venues, slug, plan, func(name string) (*eventfile.Plan, error) { return f.readPlan(slug, name) })
}

// usedTiers returns the tiers that have seats in an event, or in any plan of its show. show may be nil.
func usedTiers(spec *eventspec.Spec, show *eventspec.Show) holdfast.TierSet {
	used := spec.UsedTiers()
	for i := 0; show != nil && i < len(show.Plans); i++ {
		used |= (&eventspec.Spec{Sections: show.Plans[i].Sections}).UsedTiers()
	}
	return used
}

// withoutUnusedTiers describes a file without the price categories that no plan has seats of. One that an entrance names stays.
func withoutUnusedTiers(file *eventfile.File) eventfile.Event {
	used := usedTiers(&file.Spec, &eventspec.Show{Plans: file.Plans})
	unused := map[string]bool{}
	for i, t := range file.Spec.Tiers {
		unused[t.Name] = !used.Has(holdfast.TierIndex(i)) && t.Entrances == 0
	}
	described := file.Describe()
	described.Tiers = slices.DeleteFunc(described.Tiers, func(t eventfile.Tier) bool { return unused[t.Name] })
	var lists []map[string]eventfile.Price
	for _, date := range described.Dates {
		lists = append(slices.AppendSeq(lists, maps.Values(date.TypePrices)), date.Prices, date.EarlyPrices)
	}
	for _, class := range described.PriceClasses {
		lists = append(slices.AppendSeq(lists, maps.Values(class.TypePrices)), class.Prices, class.EarlyPrices)
	}
	for _, prices := range lists {
		maps.DeleteFunc(prices, func(tier string, _ eventfile.Price) bool { return unused[tier] })
	}
	return described
}

// PicksVenue reports whether the file that was built has a new seating plan.
func (f *Form) PicksVenue() bool { return f.changesPlans }
