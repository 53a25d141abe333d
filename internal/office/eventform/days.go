package eventform

import (
	"fmt"
	"slices"

	"github.com/holdfast-db/holdfast/client/eventfile"
)

// This file has the days of a festival, and its entrances.

var days = group{
	title:  "Festival days",
	folded: true,
	list:   "days",
	add:    "Add a day",
	sortBy: "starts",
	layout: Table,
	refs:   []string{"tiers.*.days.*", "add_ons.*.days.*"},
	shown:  func(f *Form) bool { return !isShow(f) },
	intro: "The festival lasts from its first day to its last. A ticket is valid for one entry on each of its days, which you choose " +
		"under Prices. A day can end after midnight. Day tickets and passes share its capacity.",
	fields: []field{
		{key: "name", label: "Name", example: "Friday", standIn: anyName},
		{key: "starts", label: "Starts", kind: dateTime},
		{key: "ends", label: "Ends", kind: dateTime},
		{key: "capacity", label: "Capacity", kind: number, example: "No limit"},
	},
}

var daysOfAddOn = field{key: "days", label: "Days", kind: ticks, shown: eventHas("days"),
	hint:    "Redeemable once on each ticked day, or once in total if none is ticked.",
	options: func(f *Form) []Option { return namesOf("days", "")(f)[1:] }}

var entrances = group{
	title:  "Entrances",
	folded: true,
	list:   "entrances",
	add:    "Add an entrance",
	layout: Table,
	intro:  "Door staff choose one on their scanners. Without any, they type a name.",
	fields: []field{
		name,
		{key: "admits", label: "Restricted to", kind: ticks, hint: "Leave unticked to accept all tickets and no add-ons.",
			options: func(f *Form) []Option {
				return slices.Concat(namesOf("tiers", "")(f)[1:], namesOf("add_ons", "")(f)[1:])
			}},
	},
}

// editDetails makes an event with days do without a start and an end of its own. One that loses its last day gets them back.
func editDetails(f *Form, file object) {
	pickVenues(f, file)
	switch before := f.stored.list("days"); {
	case len(file.list("days")) > 0:
		delete(file, "starts")
		delete(file, "ends")
		dropRemovedDays(f, file)
	case len(before) > 0:
		file["starts"] = before[0]["starts"]
		file["ends"] = before[len(before)-1]["ends"]
	}
}

func hasOwnTimes(f *Form, _ object) bool { return !isShow(f) && f.stored.get("days") == nil }

// dropRemovedDays takes the days that the form removes from tickets and add-ons. One without a day would be for all days,
// so that is a mistake.
func dropRemovedDays(f *Form, file object) {
	left := append(file.names("days"), eventfile.AllDays)
	for _, kind := range slices.Concat(file.list("tiers"), file.list("add_ons")) {
		named, _ := kind["days"].([]any)
		kept := slices.DeleteFunc(slices.Clone(named), func(day any) bool { return !slices.Contains(left, fmt.Sprint(day)) })
		if len(kept) == 0 && len(named) > 0 && len(f.skipped) == 0 {
			f.fail("", f.l.Text("“{name}” is only for a day that you remove: refund and remove it first, or give it another day",
				"name", kind.text("name")))
		}
		if len(named) > 0 {
			kind.set([]string{"days"}, kept)
		}
	}
}
