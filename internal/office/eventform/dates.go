package eventform

// This file has the list of a show's dates. An event becomes a show when it gets a second date.

import "fmt"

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
		intro:   "Each date has its own seats, and can have its own venue and prices. Everything else is edited once, for all of them.",
	}
	furtherDates = group{
		title:  "Further dates",
		list:   "dates",
		add:    "Add a date",
		sortBy: "starts",
		fields: dateFields,
		shown:  func(f *Form) bool { return !isShow(f) && !f.OneOfSeveralFiles && f.stored.get("days") == nil },
		intro:  "Does it run more than once? The dates share hall, prices, codes and limits, and you edit them together.",
	}
)

// tierPrices begins the key of a date's own price. The name of the tier follows; see Form.path.
const tierPrices = "price."

// dateColumnsMax is the number of tiers up to which each date has an input for each.
const dateColumnsMax = 8

func dateColumns(f *Form) []field {
	all := []field{{key: "venue.name", label: "Other venue", width: 6}, {key: "venue.address", label: "Its address", width: 6}}
	tiers := f.stored.list("tiers")
	for _, tier := range tiers[:min(len(tiers), dateColumnsMax)] {
		all = append(all, field{key: tierPrices + tier.text("name"), label: "Own price: " + tier.text("name"), kind: price,
			example: tier.text("price")})
	}
	return all
}

func isShow(f *Form) bool { return f.stored.get("dates") != nil }

func isSingle(f *Form, _ object) bool { return !isShow(f) }

// joinDates makes an event's own times one of its dates, if it has got further ones. That date keeps the event's name.
func joinDates(f *Form, file object) {
	dates, _ := file["dates"].([]any)
	switch {
	case len(dates) == 0 && isShow(f) && len(f.skipped) == 0:
		f.Fail("", "keep at least one date, or delete the draft on the page Publish")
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
