package eventform

import (
	"fmt"
	"slices"
	"strings"

	"github.com/holdfast-db/holdfast/client/eventfile"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/document/locale"
)

// This file has the list of tiers. Without numbered seats they are ticket types, each with its days, price and quantity.

var (
	ticketTypes = group{title: "Ticket types", list: "tiers", add: "Add a ticket type", layout: Table, columns: tierColumns,
		columnList: &priceTypes, refs: tierRefs, priceRefs: tierPriceRefs, fields: tierFields,
		shown: func(f *Form) bool { return !f.hasSeats() }}
	priceCategories = group{title: "Price categories", list: "tiers", add: "Add a price category", layout: Table,
		columns: tierColumns, columnList: &priceTypes, refs: tierRefs, priceRefs: tierPriceRefs, fields: tierFields,
		shown: (*Form).hasSeats}
	priceTypes = group{title: "Price types (concessions)", folded: true, list: "price_types", add: "Add a price type", layout: Table,
		first:     []string{locale.Message("Adult"), locale.Message("Child")},
		intro:     "Each is a column of the prices. Buyers choose one for each ticket.",
		priceRefs: []string{"tiers.*.prices.?", priceSteps + ".*.prices.?", "dates.*.type_prices.?", "price_classes.*.type_prices.?"},
		fields: []field{
			name,
			{key: "per_order", label: "Maximum per order", kind: number, example: "No limit"},
			{key: "needs_code", label: "Requires an access code", kind: tick},
		}}

	// standingOfOwnPlan has the quantities that the step Prices cannot offer, because it sees only the show's seating plan.
	standingOfOwnPlan = group{title: "Tickets without a seat", list: "tiers", layout: Table,
		shown: func(f *Form) bool { return f.show != nil && f.opened.Plan != "" },
		only:  has("quantity"),
		fields: []field{
			{key: "name", label: "Ticket type", kind: fixed, get: func(_ *Form, tier object) string { return tier.text("name") }},
			{key: "quantity", label: "Quantity", kind: number, standIn: "1"},
		}}

	tierRefs = []string{"sections.*.tier", "sections.*.rows.*.tier", "sections.*.rows.*.seat_tiers.!", "plans.*.sections.*.tier",
		"plans.*.sections.*.rows.*.tier", "plans.*.sections.*.rows.*.seat_tiers.!", "entrances.*.admits.*"}
	tierPriceRefs = []string{"dates.*.prices.?", "dates.*.early_prices.?", "dates.*.type_prices.*.?",
		"price_classes.*.prices.?", "price_classes.*.early_prices.?", "price_classes.*.type_prices.*.?"}
	tierFields = []field{
		name,
		{key: "description", label: "Description", width: 12, folded: true, example: "What it includes"},
		{key: "per_person", label: "Limit per person", kind: number, folded: true, example: "No limit"},
		{key: "min_price", label: "Buyers choose: minimum", kind: price, folded: true, example: "0"},
		{key: "max_price", label: "Buyers choose: maximum", kind: price, folded: true, example: "Fixed price",
			hint: "With a maximum, buyers choose what they pay. The price is then your suggestion."},
		{key: "days", label: "Days", kind: ticks, shown: eventHas("days"), options: func(f *Form) []Option {
			return append([]Option{{Value: eventfile.AllDays, Text: f.l.Text("All days")}}, namesOf("days", "")(f)[1:]...)
		}},
	}
)

func (f *Form) hasSeats() bool { return f.spec.HasSeats() || f.show != nil && len(f.show.Plans) > 0 }

func tierColumns(f *Form) []field {
	quantity := field{key: "quantity", label: "Quantity", kind: number, shown: lacksSections}
	switch limits := f.spec.DayLimits(); {
	case limits.Any():
		quantity.hint = locale.Message("Leave blank to sell as many as its days allow.")
	case f.hasSeats():
		quantity.hint = locale.Message("Only for tickets without a seat.")
	}
	return append(priceColumns(f), quantity)
}

// lacksSections reports whether a tier is new, or has no seats in the sections of the file or of its plans.
func lacksSections(f *Form, tier object) bool {
	name := tier.text("name")
	if tier == nil || tier.get("quantity") != nil {
		return true
	}
	for _, section := range f.spec.Sections {
		if section.Name == name && section.FollowsDays {
			return true
		}
	}
	index := slices.IndexFunc(f.spec.Tiers, func(t eventspec.Tier) bool { return t.Name == name })
	return !usedTiers(f.spec, f.show).Has(holdfast.TierIndex(index))
}

// checkTicketTypes makes allocations follow a ticket type's new name, and requires a festival's tickets to say their days.
func checkTicketTypes(f *Form, file object) {
	names := f.namesInReferences("tiers")
	var hadQuantity []string
	for _, tier := range f.stored.list("tiers") {
		if tier.get("quantity") != nil {
			hadQuantity = append(hadQuantity, f.renamed["tiers"][tier.text("name")])
		}
		if !lacksSections(f, tier) { // it has no section of its name
			delete(names, tier.text("name"))
		}
	}
	rename(file, []string{"allocations", "*", "seats", "*", "section"}, names)
	rename(file, []string{"dates", "*", "allocations", "*", "seats", "*", "section"}, names)
	for i, tier := range file.list("tiers") {
		input := f.written[fmt.Sprintf("tiers[%d].days", i)]
		if input != "" && tier.get("days") == nil && !f.skipped[input] {
			f.fail(input, f.l.Text("tick its days, or all days"))
		}
		if tier.get("quantity") != nil && !slices.Contains(hadQuantity, tier.text("name")) {
			f.noteDatesWithout(tier.text("name"))
		}
	}
}

// noteDatesWithout names the dates that do not get a new ticket type, because it is part of the show's seating plan only.
func (f *Form) noteDatesWithout(ticketType string) {
	var dates []string
	for i := 0; f.show != nil && i < len(f.show.Dates); i++ {
		if date := &f.show.Dates[i]; date.Plan != "" {
			dates = append(dates, f.labelOf(date))
		}
	}
	if len(dates) > 0 {
		f.note(f.l.Text("“{name}” is not sold on dates with their own seating plan, unless you give it a section there: {dates}",
			"name", ticketType, "dates", strings.Join(dates, "; ")))
	}
}
