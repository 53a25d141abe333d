package eventform

import (
	"fmt"
	"slices"
)

// This file has the days of a festival, and its entrances.

var days = group{
	title:  "Days of a festival",
	list:   "days",
	add:    "Add a day",
	sortBy: "starts",
	refs:   []string{"tiers.*.days.*", "extras.*.days.*"},
	shown:  func(f *Form) bool { return !isShow(f) },
	intro: "A ticket enters once on each of its days, which you choose in the step Prices. A day can end after midnight. " +
		"Day tickets and passes share its places.",
	fields: []field{
		{key: "name", label: "Name", width: 2, example: "Friday", standIn: anyName},
		{key: "starts", label: "Starts", kind: dateTime, width: 4},
		{key: "ends", label: "Ends", kind: dateTime, width: 4},
		{key: "capacity", label: "Places", kind: number, width: 2, example: "No limit"},
	},
}

func daysField(hint string) field {
	return field{key: "days", label: "Days", kind: ticks, hint: hint, shown: eventHas("days"),
		options: func(f *Form) []Option { return namesOf("days", "")(f)[1:] }}
}

var entrances = group{
	title: "Entrances",
	list:  "entrances",
	add:   "Add an entrance",
	intro: "Door staff choose one on their scanners. Without any, they type a name.",
	fields: []field{
		name,
		{key: "admits", label: "Only for", kind: ticks, width: 8, hint: "None ticked: every ticket, and no extra.",
			options: func(f *Form) []Option {
				return slices.Concat(namesOf("tiers", "")(f)[1:], namesOf("extras", "")(f)[1:])
			}},
	},
}

// editDetails lets the event start with its first day and end with its last, unless the organizer has given it other times.
func editDetails(f *Form, file object) {
	joinDates(f, file)
	all := file.list("days")
	if len(all) == 0 {
		return
	}
	before := f.stored.list("days")
	follows := func(key string, wasBound, isTooTight bool, day object) {
		if f.typed[key] == f.saved[key] && (wasBound || isTooTight) && day[key] != nil {
			file.set([]string{key}, day[key])
		}
	}
	first := all[0]
	last := all[len(all)-1]
	follows("starts", len(before) > 0 && before[0].text("starts") == f.stored.text("starts"),
		file.text("starts") > first.text("starts"), first)
	follows("ends", len(before) > 0 && before[len(before)-1].text("ends") == f.stored.text("ends"),
		file.text("ends") < last.text("ends"), last)
	dropRemovedDays(f, file)
}

// dropRemovedDays takes the days that the form removes from tickets and extras. One without a day would be for all days,
// so that is a mistake.
func dropRemovedDays(f *Form, file object) {
	left := file.names("days")
	for _, kind := range slices.Concat(file.list("tiers"), file.list("extras")) {
		named, _ := kind["days"].([]any)
		kept := slices.DeleteFunc(slices.Clone(named), func(day any) bool { return !slices.Contains(left, fmt.Sprint(day)) })
		if len(kept) == 0 && len(named) > 0 && len(f.skipped) == 0 {
			f.Fail("", fmt.Sprintf("“%s” is only for a day that you remove: refund and remove it first, or give it another day",
				kind.text("name")))
		}
		if len(named) > 0 {
			kind.set([]string{"days"}, kept)
		}
	}
}
