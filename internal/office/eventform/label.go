package eventform

import (
	"cmp"
	"maps"
	"slices"
	"strings"
	"sync"

	"github.com/holdfast-db/holdfast/client/eventfile"
	"github.com/holdfast-db/holdfast/internal/document/locale"
)

// This file finds the forms' words for a path of the event file.

// Label returns the forms' words for a path of the event file: tiers[Stalls].price becomes "Price categories › Stalls ›
// Price". It keeps a part that event files do not have.
func Label(path string, l *locale.Locale) string { return settingIn("", path, l).label }

// settingIn returns the field at a path inside of a list's entry. Its label is translated, and begins with the lists and entries
// on the way. parent is the path to the entry without entries, such as "tiers.steps.", or empty.
func settingIn(parent, path string, l *locale.Locale) field {
	if priceType, ok := strings.CutPrefix(path, typePrices); ok {
		return field{label: priceType, kind: price}
	}
	for _, prices := range []string{"type_prices", "early_prices", "add_on_prices"} {
		if names, ok := strings.CutPrefix(path, prices+"."); ok {
			return field{label: l.Text(settings()[parent+prices].label) + ": " + names, kind: price}
		}
	}
	key, rest, isList := strings.Cut(path, "[")
	x := settings()[inFile(parent+key)]
	x.label = cmp.Or(l.Text(x.label), key)
	if !isList || x.summarized {
		return x
	}
	entry, rest, goesOn := strings.Cut(rest, "].")
	if !goesOn {
		x.label += " › " + strings.TrimSuffix(entry, "]")
		return x
	}
	inside := parent + key + "."
	if inside == "dates." || inside == "plans." { // they have the settings of an event
		inside = ""
	}
	if inside == "seasons." && strings.HasPrefix(rest, "phases[") { // they have the settings of the show's
		inside = ""
	}
	inner := settingIn(inside, rest, l)
	if key == seasonsKey && strings.HasPrefix(rest, typePrices) {
		inner.label = l.Text("Price: {name}", "name", inner.label)
	}
	if key == "dates" && strings.HasPrefix(rest, typePrices) {
		inner.label = l.Text("Own price: {name}", "name", inner.label)
	}
	inner.label = x.label + " › " + entry + " › " + inner.label
	return inner
}

// inFile returns a path as the event file has it. The form and the cluster keep the price steps of all tiers in one list.
func inFile(path string) string { return strings.Replace(path, priceSteps, "tiers.steps", 1) }

// settings has the fields and lists of the event file by their paths without entries, such as phases.ballot.closes.
var settings = sync.OnceValue(func() map[string]field {
	all := map[string]field{}
	for _, step := range append(slices.Clip(Steps), Website, Seasons) {
		for _, g := range step.groups {
			prefix := ""
			if list := inFile(g.list); list != "" {
				all[list] = field{label: g.title}
				prefix = list + "."
			}
			for _, x := range g.fields {
				all[prefix+x.key] = x
			}
		}
	}
	for _, list := range allListsWithIDs {
		all[list+".id"] = field{label: "ID"}
	}
	maps.Copy(all, otherSettings)
	return all
})

// otherSettings are those that no form has, or that need other words outside of their form.
var otherSettings = map[string]field{
	"name":                  {label: "URL slug"},
	"organization":          {label: "Organization"},
	"show":                  {label: "URL slug of the show"},
	"show_title":            {label: "Title of the show"},
	"vouchers.enabled":      {label: "Sells gift vouchers"},
	"vouchers.valid_months": {label: "Months for which a voucher is valid"},
	"description_file":      {label: "Description"},
	"image.sha256":          {label: "Image", summarized: true},
	"image.width":           {label: "Image", summarized: true},
	"image.height":          {label: "Image", summarized: true},
	"dates":                 {label: "Dates"},
	"skip_defaults":         {label: "Defaults that do not apply"},
	"notify":                {label: "Notifications", kind: tick},

	"seasons.prices":        {label: "Prices"},
	"seasons.type_prices":   {label: "Prices of price types"},
	"seasons.add_on_prices": {label: "Prices of add-ons"},

	"venue.plan":           {label: "Seating plan"},
	"venue.saved":          {label: "Saved venue"},
	"plans":                {label: "Seating plans"},
	"tiers.quantity":       {label: "Quantity", kind: number, options: options("", "As many as its days allow")},
	"shapes":               {label: "Seating plan layout", summarized: true},
	"sections.whole":       {label: "Sold only whole", kind: tick},
	"sections.names":       {label: "Names"},
	"sections.rows":        {label: "Rows", summarized: true},
	"sections.at":          {label: "Position in the drawing", summarized: true},
	"sections.turn":        {label: "Position in the drawing", summarized: true},
	"sections.radius":      {label: "Position in the drawing", summarized: true},
	"allocations.seats":    {label: "Seats", summarized: true},
	"accessible.per_order": {label: "Wheelchair spaces per order"},
	"accessible.release": {label: "Anyone can buy wheelchair spaces", kind: choice,
		options: options("", "When the house is sold out", "section", "When their section is sold out",
			"tier", "When their price category is sold out", "never", "Never")},

	"price_classes.name":          {label: "Name"},
	"price_classes.prices":        {label: "Prices"},
	"price_classes.type_prices":   {label: "Prices of price types"},
	"price_classes.early_prices":  {label: "Early prices"},
	"price_classes.add_on_prices": {label: "Prices of add-ons"},

	"prices":             {label: "Own prices"},
	"price_class":        {label: "Price class"},
	"price_classes":      {label: "Price classes"},
	"type_prices":        {label: "Own prices of price types"},
	"early_prices":       {label: "Own early prices"},
	"add_on_prices":      {label: "Own prices of add-ons"},
	"on_sale":            {label: "Own on-sale", kind: dateTime},
	"tax.percent":        {label: "Own tax rate", kind: percent},
	"tax.fees":           {label: "Own tax rate for fees", kind: percent},
	"tax.add_ons":        {label: "Own tax rate for add-ons", kind: percent},
	"tiers.days":         {label: "Days", kind: ticks, options: options(eventfile.AllDays, "All days")},
	"entrances.admits":   {label: "Restricted to", kind: ticks, options: options("", "Every ticket")},
	"tiers.price":        {label: "Price", kind: price},
	"tiers.price_minor":  {label: "Price"},
	"tiers.prices":       {label: "Prices"},
	"tiers.steps.price":  {label: "Price", kind: price},
	"tiers.steps.prices": {label: "Prices"},
	"checkout.fees.name": {label: "Name of the fees"},
	"checkout.least":     {label: "Smallest payment"},
	"checkout.pay_again": {label: "Time to pay an unpaid order", kind: minutes},
	"checkout.at_once":   {label: "Time for a payment that is charged at once", kind: minutes},

	"rules.pay_window":      {label: "Time to pay", kind: minutes},
	"rules.extension":       {label: "More time on request", kind: minutes},
	"rules.cool_down":       {label: "Wait after held seats have expired", kind: minutes},
	"rules.many_open_holds": {label: "Buyers can hold seats for several orders", kind: tick},
	"waitlist.offer":        {label: "Time to take an offer from the waitlist", kind: minutes},

	"queue":                 {label: "Waiting room"},
	"queue.enabled":         {label: "The event has a waiting room", kind: tick},
	"queue.idle":            {label: "Inactive buyers lose their turn after", kind: minutes},
	"queue.call":            {label: "Time to respond when called", kind: minutes},
	"queue.offer":           {label: "Time to take an offer without an email", kind: minutes},
	"queue.beacon.fallback": {label: "Longest wait for public randomness", kind: minutes},
	"phases.join_before":    {label: "The waiting room opens earlier by", kind: minutes},
	"phases.ballot":         {label: "Ballot"},
	"phases.ballot.beacon":  {label: "Draw method", kind: choice, options: beacons},
}

var queueBeacons = options("", "Public lottery, unless that would delay the sale",
	string(eventfile.BeaconQuicknet), publicRandomness, string(eventfile.BeaconNone), ownRandomness)

var beacons = options(string(eventfile.BeaconQuicknet), publicRandomness, string(eventfile.BeaconNone), ownRandomness)
