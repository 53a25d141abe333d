package eventform

import "slices"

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

// editDetails lets the event last as long as its days, unless its end was typed too.
func editDetails(f *Form, file object) {
	joinDates(f, file)
	all := file.list("days")
	if len(all) > 0 && f.typed["ends"] == f.saved["ends"] && file.text("ends") < all[len(all)-1].text("ends") {
		file.set([]string{"ends"}, all[len(all)-1]["ends"])
	}
}
