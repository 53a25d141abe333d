package eventform

// This file has the list of a show's dates. An event becomes a show when it gets a second date.

import (
	"fmt"
	"slices"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

var dateFields = []field{
	{key: "starts", label: "Starts", kind: dateTime},
	{key: "doors", label: "Doors open", kind: dateTime},
	{key: "ends", label: "Ends", kind: dateTime},
}

var (
	// allDates is for a show, and furtherDates for an event with one date, whose times are fields of the event.
	allDates = group{
		title:   "Dates",
		list:    "dates",
		add:     "Add a date",
		sortBy:  "starts",
		fields:  dateFields,
		columns: dateColumns,
		shown:   isShow,
		intro: "Each date has its own seats, and can have its own venue, seating plan and prices. " +
			"Blank fields use the show's settings. Everything else applies to all dates.",
	}
	furtherDates = group{
		title:   "More dates",
		list:    "dates",
		add:     "Add a date",
		sortBy:  "starts",
		fields:  dateFields,
		columns: dateColumns,
		shown:   func(f *Form) bool { return !isShow(f) && !f.OneOfSeveralFiles && f.stored.get("days") == nil },
		intro:   "Does it run more than once? The dates share the seating plan, prices, codes and limits, and you edit them together.",
	}
)

// tierPrices begins the key of a date's own price. The name of the tier follows; see Form.path.
const tierPrices = "price."

// dateColumnsMax is the number of tiers up to which each date has an input for each.
const dateColumnsMax = 8

func dateColumns(f *Form) []field {
	all := []field{
		venueOfDate,
		{key: "venue.name", label: "Different venue", width: 3},
		{key: "venue.city", label: "City", width: 2},
		{key: "venue.address", label: "Address", width: 3},
		{key: timeZone.key, label: timeZone.label, kind: choice, options: func(f *Form) []Option {
			return append([]Option{{Text: "Same as the show"}}, zones(f)[1:]...)
		}},
	}
	tiersByPlan := map[string][]string{}
	for _, tier := range f.stored.list("tiers") {
		name := tier.text("name")
		all = append(all, field{key: tierPrices + name, label: "Own price: " + name, kind: price, example: tier.text("price"),
			shown: func(f *Form, date object) bool {
				plan := date.text("venue.plan")
				if tiersByPlan[plan] == nil {
					tiersByPlan[plan] = f.tiersOfPlan(plan)
				}
				return slices.Contains(tiersByPlan[plan], name)
			}})
	}
	return all
}

// tiersOfPlan returns the names of the first tiers that have seats in one of a show's plans, or in its own.
func (f *Form) tiersOfPlan(plan string) (names []string) {
	seats := f.spec
	if plan != "" {
		seats = &eventspec.Spec{Sections: f.show.Plan(plan).Sections}
	}
	used := seats.UsedTiers()
	for i, t := range f.spec.Tiers {
		if used.Has(holdfast.TierIndex(i)) && !t.AddOn && len(names) < dateColumnsMax {
			names = append(names, t.Name)
		}
	}
	return names
}

func isShow(f *Form) bool { return f.stored.get("dates") != nil }

func isSingle(f *Form, _ object) bool { return !isShow(f) }

// joinDates makes an event's own times one of its dates, if it has got further ones. That date keeps the event's name.
func joinDates(f *Form, file object) {
	dates, _ := file["dates"].([]any)
	switch {
	case len(dates) == 0 && isShow(f) && len(f.skipped) == 0:
		f.Fail("", "keep at least one date, or delete the draft on the Publish page")
	case len(dates) == 0 || isShow(f):
	case file["starts"] == nil && file["doors"] == nil && file["ends"] == nil:
		dates[0].(object)["name"] = file["name"]
	default:
		own := object{"name": file["name"]}
		for _, x := range dateFields {
			own.set([]string{x.key}, file[x.key])
			delete(file, x.key)
			f.written[fmt.Sprintf("dates[%d].%s", len(dates), x.key)] = x.key
		}
		file["dates"] = append(dates, own)
	}
}
