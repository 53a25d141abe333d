package eventform

// This file has the list of a show's dates. An event becomes a show when it gets a second date.

import (
	"fmt"
	"net/url"
	"slices"
	"strings"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

var dateFields = []field{
	{key: "starts", label: "Starts", kind: dateTime},
	{key: "doors", label: "Doors open", kind: dateTime, folded: true},
	{key: "ends", label: "Ends", kind: dateTime, folded: true},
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
		intro:   "Each date has its own seats. Blank fields use the show's settings.",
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

// dateColumnsMax is the number of tiers, and of add-ons, up to which each date has inputs for each.
const dateColumnsMax = 8

var doorStaff = field{key: "door_staff", label: "Door staff", kind: ticks, width: 12, options: func(f *Form) []Option {
	return optionsOf("", f.team, strings.Clone)[1:]
}, hint: "Invite people with the role check-in under Organization › Team."}

// SetTeam offers the email addresses of the users with the role check-in as door staff.
func (f *Form) SetTeam(addresses []string) { f.team = addresses }

func dateColumns(f *Form) []field {
	ownStaff := doorStaff
	ownStaff.label = "Own door staff"
	ownStaff.hint = ""
	ownStaff.shown = func(f *Form, date object) bool { return len(f.team) > 0 || date.get(doorStaff.key) != nil }
	folded := slices.Concat([]field{
		{key: "on_sale", label: "Own on-sale", kind: dateTime, hint: "Presales and waiting rooms shift with it."},
		{key: "venue.name", label: "Different venue", width: 3},
		{key: "venue.city", label: "City", width: 2},
		{key: "venue.address", label: "Address", width: 3},
		{key: timeZone.key, label: timeZone.label, kind: choice, options: func(f *Form) []Option {
			return append([]Option{{Text: "Same as the show"}}, zones(f)[1:]...)
		}},
	}, ownPrices(f), ownTaxRates(f), []field{ownStaff})
	for i := range folded {
		folded[i].folded = true
	}
	return append([]field{venueOfDate}, folded...)
}

func ownTaxRates(f *Form) []field {
	if f.stored.get("checkout") == nil {
		return nil
	}
	return []field{
		{key: "tax.percent", label: "Own tax rate", kind: percent, standIn: "0", example: f.stored.text("checkout.tax.percent")},
		{key: "tax.fees", label: "Own tax rate for fees", kind: percent, example: "As for its tickets"},
		{key: "tax.add_ons", label: "Own tax rate for add-ons", kind: percent, example: "As for its tickets", shown: eventHas("add_ons")},
	}
}

// ownPrices returns the inputs for a date's prices. A date has them for the tiers of its seating plan.
func ownPrices(f *Form) (all []field) {
	tiersByPlan := map[string][]string{}
	priceTypes := f.stored.names("price_types")
	for _, tier := range f.stored.list("tiers") {
		name := tier.text("name")
		shown := func(f *Form, date object) bool {
			plan := date.text("venue.plan")
			if tiersByPlan[plan] == nil {
				tiersByPlan[plan] = f.tiersOfPlan(plan)
			}
			return slices.Contains(tiersByPlan[plan], name)
		}
		all = append(all, field{key: "price." + name, path: []string{"prices", name}, label: "Own price: " + name, kind: price,
			example: tier.text("price"), shown: shown})
		if tier.get("steps") != nil {
			all = append(all, field{key: "early_price." + name, path: []string{"early_prices", name}, label: "Own early price: " + name,
				kind: price, shown: shown, hint: "With its own price, a date has an early price only if you enter one."})
		}
		for _, priceType := range priceTypes[min(1, len(priceTypes)):min(typeColumnsMax+1, len(priceTypes))] {
			all = append(all, field{key: "type_price." + url.PathEscape(priceType) + "/" + name, path: []string{"type_prices", priceType, name},
				label: "Own price for " + priceType + ": " + name, kind: price, shown: shown})
		}
	}
	addOns := f.stored.list("add_ons")
	for _, addOn := range addOns[:min(len(addOns), dateColumnsMax)] {
		name := addOn.text("name")
		all = append(all, field{key: "add_on_price." + name, path: []string{"add_on_prices", name}, label: "Own add-on price: " + name,
			kind: price, example: addOn.text("price")})
	}
	return all
}

// typeColumnsMax is the number of further price types up to which each date has inputs for each.
const typeColumnsMax = 3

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
