package eventform

// This file has the settings that one date of a show can have of its own.

import (
	"net/url"
	"slices"
	"strings"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/document/locale"
)

// OneDate is the form for the opened date. It has no inputs if the show's file does not list that date.
var OneDate = &Step{Path: "date", Title: "This date", edit: pickVenues,
	InShow: "These are this date's own. Blank fields use the settings of its price class or of the show.",
	groups: []group{
		ofOpenedDate(locale.Message("About this date"), func(*Form) []field {
			return []field{
				{key: title.key, label: title.label, width: 12, hint: "Such as the opponent. The show's title becomes the second line."},
				{key: "description", label: "Description", kind: paragraphs, width: 12, hint: "Buyers read it before that of the show."},
				{key: imageKey, label: "Image", kind: imageUpload, width: 6, hint: "It replaces that of the show."},
			}
		}),
		ofOpenedDate(locale.Message("When and where"), placeOfDate),
		pricesOfOpenedDate(),
		ofOpenedDate(locale.Message("Own tax rates"), ownTaxRates),
		ofOpenedDate(locale.Message("Door staff"), func(*Form) []field {
			staff := doorStaff
			staff.label = locale.Message("Own door staff")
			staff.hint = ""
			staff.shown = func(f *Form, date object) bool { return len(f.team) > 0 || date.get(doorStaff.key) != nil }
			return []field{staff}
		}),
	}}

func ofOpenedDate(title string, fields func(*Form) []field) group {
	return group{title: title, describe: (*Form).nameOpenedDate, list: "dates", columns: fields, shown: isShow,
		only: func(f *Form, date object) bool { return date.text("name") == f.openedName }}
}

func pricesOfOpenedDate() group {
	prices := ofOpenedDate(locale.Message("Own prices"), ownPrices)
	prices.intro = "A blank field keeps the price in grey, but a concession never costs more than the normal price. " +
		"With its own price, a date has an early price only if you enter one."
	return prices
}

func (f *Form) nameOpenedDate(out *Row, _ row) { out.Title = f.labelOf(f.opened) }

func placeOfDate(*Form) []field {
	return []field{
		{key: "ends", label: "Ends", kind: dateTime},
		venueOfDate,
		{key: "venue.name", label: "Different venue", width: 3},
		{key: "venue.city", label: "City", width: 2},
		{key: "venue.address", label: "Address", width: 3},
		{key: timeZone.key, label: timeZone.label, kind: choice, options: func(f *Form) []Option {
			return append([]Option{{Text: f.l.Text("Same as the show")}}, zones(f)[1:]...)
		}},
	}
}

// ImageInput returns the name of the input for the form's image.
func (f *Form) ImageInput() string {
	if f.Step == OneDate {
		return rowName("dates", url.PathEscape(f.openedName)) + "." + imageKey
	}
	return imageKey
}

// dateColumnsMax is the number of tiers, and of add-ons, up to which each date has inputs for each.
const dateColumnsMax = 8

var doorStaff = field{key: "door_staff", label: "Door staff", kind: ticks, width: 12, options: func(f *Form) []Option {
	return optionsOf("", f.team, strings.Clone)[1:]
}, hint: "Invite people with the role check-in under Settings › Team."}

// SetTeam offers the email addresses of the users with the role check-in as door staff.
func (f *Form) SetTeam(addresses []string) { f.team = addresses }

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
		all = append(all, field{key: "price." + name, path: []string{"prices", name}, label: "Own price: {name}", kind: price,
			names: []string{"name", name}, example: f.usualPrice(name, ""), shown: shown, cell: cell{name, f.normalColumn()}})
		for _, priceType := range priceTypes[min(1, len(priceTypes)):min(typeColumnsMax+1, len(priceTypes))] {
			all = append(all, field{key: "type_price." + url.PathEscape(priceType) + "/" + name, path: []string{"type_prices", priceType, name},
				label: "Own price for {type}: {name}", names: []string{"type", priceType, "name", name}, kind: price,
				example: f.usualPrice(name, priceType), shown: shown, cell: cell{name, priceType}})
		}
		if tier.get("steps") != nil {
			all = append(all, field{key: "early_price." + name, path: []string{"early_prices", name}, label: "Own early price: {name}",
				names: []string{"name", name}, kind: price, shown: shown, cell: cell{name, f.l.Text("Early price")}})
		}
	}
	addOns := f.stored.list("add_ons")
	for _, addOn := range addOns[:min(len(addOns), dateColumnsMax)] {
		name := addOn.text("name")
		all = append(all, field{key: "add_on_price." + name, path: []string{"add_on_prices", name}, label: "Own add-on price: {name}",
			names: []string{"name", name}, kind: price, example: f.usualPrice(name, ""), cell: cell{name, f.normalColumn()}})
	}
	return all
}

// usualPrice returns what a tier or an add-on would cost on the opened date without prices of its own. An empty priceType means
// the first one.
func (f *Form) usualPrice(tier, priceType string) string {
	if f.usuallyPriced == nil {
		date := *f.opened
		date.Prices = nil
		f.usuallyPriced = new(f.show.Event(&date))
	}
	event := f.usuallyPriced
	at := slices.IndexFunc(event.Tiers, func(t eventspec.Tier) bool { return t.Name == tier })
	if at < 0 {
		return ""
	}
	kind := max(0, slices.IndexFunc(event.Prices.Types, func(t eventspec.PriceType) bool { return t.Name == priceType }))
	minor := event.NormalPrice(holdfast.TierIndex(at), holdfast.PriceTypeIndex(kind))
	return holdfast.Money{AmountMinor: minor, Currency: event.Currency}.Decimal()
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
