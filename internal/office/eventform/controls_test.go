package eventform_test

// This file says what each control means in the event file, and which kinds of values people give it. Controls are
// known by their labels and options by their texts, because that is all that a user sees.

import (
	"slices"
	"strings"

	"github.com/holdfast-db/holdfast/internal/office/eventform"
)

// A value is one thing that a user does with a control. In its texts, {n} becomes a new number from 10 to 28, and {list}
// the name of the row's list.
type value struct {
	kind  string
	typed string // or the texts of the chosen options, one on each line
	meant any    // in the event file; nil means nothing
	// parts, if set, replaces typed. It has the texts of some of the control's inputs, by the ends of their names.
	parts     map[string]string
	isMistake bool             // no event file has it
	with      map[string]value // what the user also does in the same row, by label
}

func (v value) and(label string, other value) value {
	v.with = map[string]value{label: other}
	return v
}

func typed(text string, meant any) value { return value{kind: text, typed: text, meant: meant} }
func plain(text string) value            { return typed(text, text) }
func mistake(text string) value          { return value{kind: text, typed: text, meant: text, isMistake: true} }
func at(local string) value              { return typed(strings.Replace(local, " ", "T", 1), local) }

var empty = value{kind: "empty"}

// A control is an input of a form, or several that look like one.
type control struct {
	path   string  // in the row's entry, or in the file. See fileModel for those that begin with "_".
	values []value // for a choice, nil means each option that the page has
	// means has the options of a choice that do not mean their own text.
	means map[string]any
}

func of(path string, values ...value) control {
	return control{path: path, values: append(values, empty)}
}
func words(path string) control {
	return of(path, typed(" Café <b> & \"{n}\" ", "Café <b> & \"{n}\""))
}
func box(path string) control { return of(path, typed("ticked", true)) }

func count(path string, number int) control {
	return of(path, typed(text(number), number), mistake("many"))
}

func amount(path string) control {
	return of(path, typed("{n},50", "{n}.50"), plain("0"), mistake("1.234,5"))
}

func minutes(path string) control {
	return of(path, typed("{n}", "{n}m"), plain("150s"), mistake("soon"))
}

func choice(path string, means map[string]any) control { return control{path: path, means: means} }

// distance is a time relative to the start. It leaves the control's date as it is.
func distance(number, unit string, meant any) value {
	return value{kind: number + " " + unit, meant: meant, parts: map[string]string{".amount": number, ".unit": unit}}
}

func saleTime(path string) control {
	return control{path: path, values: []value{
		{kind: "empty", parts: map[string]string{"": "", ".amount": ""}},
		{kind: "date alone", meant: "2041-04-02 10:00", parts: map[string]string{"": "2041-04-02T10:00", ".amount": ""}},
		{kind: "date", meant: "2041-04-03 11:30", parts: map[string]string{"": "2041-04-03T11:30"}},
		{kind: "distance alone", meant: "30d before start",
			parts: map[string]string{"": "", ".amount": "30", ".unit": "days before the start"}},
		distance("240,5", "hours before the start", "14430m before start"),
		distance("7200", "minutes before the start", "5d before start"),
		distance("15", "minutes after the start", "15m after start"),
		{kind: "no number", isMistake: true, parts: map[string]string{".amount": "-1"}},
		{kind: "both", isMistake: true,
			parts: map[string]string{"": "2041-04-04T10:00", ".amount": "7", ".unit": "days before the start"}},
	}}
}

// anotherName stands for the name of another row of the list.
const anotherName = "{another}"

var (
	name     = of("name", plain("{list} {n}"), plain("{list} [{n}].Süd & 5%"), plain(anotherName))
	timeZone = of("venue.time_zone", plain("Europe/Paris"), typed("America/New York", "America/New_York"))
	doors    = of("doors", at("2041-05-01 17:00"), at("2041-06-01 19:10"))
	starts   = of("starts", at("2041-06-01 19:{n}"), at("2041-06-01 21:00"))
	ends     = of("ends", at("2041-06-01 23:{n}"), at("2041-07-30 01:00"))
)

// priceOfType, ownPrice, priceInGrid and quantityIn are in place of labels that have a name in them.
const (
	priceOfType = "Price of a type"
	ownPrice    = "Own price: "
	priceInGrid = ", Price"
	quantityIn  = "Quantity in "
)

// controls has the controls by their list, which is empty outside lists, and by their label. A plain control may be left
// out: see plainControl.
var controls = map[string]map[string]control{
	"": {
		"Title":         words("title"),
		"Description":   of("description", typed("One\r\n\r\n- two: {n}\r\n", "One\n\n- two: {n}"), plain("true")),
		"Image":         of("image", plain("image")),
		"Door staff":    choice("door_staff", nil),
		"Performers":    of("performers", typed(" Cat\r\n\r\n1984 ", []any{"Cat", "1984"}), typed("Dan", []any{"Dan"})),
		"Doors open":    doors,
		"Starts":        starts,
		"Ends":          ends,
		"Saved venue":   choice("_venue", map[string]any{"As entered here": nil}),
		"Venue":         words("venue.name"),
		"City":          words("venue.city"),
		"Address":       words("venue.address"),
		"Time zone":     timeZone,
		"Organizer":     words("contact.name"),
		"Email address": of("contact.email", plain("desk{n}@example.org"), mistake("nobody")),
		"Dates":         {path: "_unused"}, // see page.chosenDates

		"Fee per ticket":           amount("checkout.fees.per_seat"),
		"Fee per order":            amount("checkout.fees.per_order"),
		"Percentage fee":           amount("checkout.fees.percent"),
		"Fee name shown to buyers": words("checkout.fees.name"),
		"Keep the fees when a buyer asks for a refund": box("checkout.fees.keep"),
		"Tax rate":                    amount("checkout.tax.percent"),
		"Prices and fees include tax": box("checkout.tax.included"),
		"Tax rate for fees":           amount("checkout.tax.fees"),
		"Tax rate for add-ons":        amount("checkout.tax.add_ons"),
		"Legal name":                  words("seller.name"),
		"Postal address":              words("seller.address"),
		"VAT or tax number":           of("seller.tax_id", plain("00{n}")),
		"Bank details for invoices":   words("seller.pay_to"),
		"Payment terms (days)":        count("seller.invoice_days", 30),
		"Keep invoices for (years)":   count("seller.invoice_years", 8),
		"Currency":                    {path: "currency", values: []value{typed("USD", "usd"), typed("GBP", "gbp")}},
		"Account":                     of("checkout.account", typed("First", "acct_one"), typed("Second", "acct_two")),
		"Mode": of("checkout.mode",
			typed("Test (no real payments)", "test"), typed("Live", "live")),
		"Payment methods":                 choice("checkout.methods", map[string]any{"Card": "card", "PayPal": "paypal", "Link": "link"}),
		"Staff can sell by invoice":       box("checkout.invoices"),
		"Buyers can pay by bank transfer": box("checkout.bank_transfer"),
		"Working days to transfer":        count("checkout.bank_transfer_days", 3),

		"Waiting room opens":         of("queue.opens", at("2041-01-09 08:{n}")),
		"Queue positions are drawn":  of("queue.draw", at("2041-01-10 09:{n}")),
		"The sale opens":             of("queue.sale", at("2041-01-11 10:{n}")),
		"Keep this waiting room":     box("_keeps_queue"),
		"Buyers in the shop at once": count("queue.ceiling", 300),
		"Admitted per second":        count("queue.rate", 12),
		"Time to buy":                minutes("queue.session"),
		"Buyer verification": choice("queue.identity", map[string]any{"None": nil, "Email link": "link",
			"Single sign-on": "oidc", "Through your own site": "assertion"}),
		"Draw method of the waiting room": choice("queue.beacon.network", map[string]any{
			"Public lottery, unless that would delay the sale": nil, "Public lottery (verifiable)": "quicknet", "Internal lottery": "none"}),
		"Do not lower the odds of many entries from one IP network": box("queue.unweighted"),
		"Challenge": {path: "queue.challenge", values: []value{typed("Invisible puzzle", "work"),
			typed("CAPTCHA", "captcha").and("Puzzle difficulty", empty), empty.and("Puzzle difficulty", empty)}},
		"Puzzle difficulty": count("queue.work_bits", 20),

		// The dashboard reads the inputs for access codes. They must not change the file.
		"Number of codes to generate":             of("_unused", plain("3")),
		"Or your own, such as membership numbers": of("_unused", plain("MEMBER-17")),
		"Orders per code":                         of("_unused", plain("2")),
		"Valid in":                                {path: "_unused"},
		"Unlocks allocation":                      {path: "_unused"},
		"Unlocks price type":                      {path: "_unused"},
		"Codes to revoke":                         of("_unused", plain("MEMBER-17")),

		"Allowed websites": of("embed", typed("any", []any{"any"}), mistake("a.example; script-src"),
			typed("WWW.a.example\r\nhttp://b.example:81/x?y", []any{"https://www.a.example", "http://b.example:81"})),

		"Largest donation": of("checkout.donations.max", plain("250.50")),
		"What it is for":   of("checkout.donations.purpose", plain("The roof").and("Largest donation", plain("250.50"))),

		"Tickets per order": count("rules.seats_per_hold", 4),
		"Tickets per person": of("rules.seats_per_buyer",
			typed("12", 12), plain("none"), mistake("many")),
		"Seats are held for":                            minutes("rules.hold_ttl"),
		"Prevent single-seat gaps":                      box("rules.no_orphans"),
		"Ticket holders can transfer tickets":           box("transfers.enabled"),
		"Transfer deadline (hours before the start)":    count("transfers.until_hours_before", 5),
		"Buyers can return tickets for resale":          box("resale.enabled"),
		"Return deadline (hours before the start)":      count("resale.until_hours_before", 6),
		"Buyers can exchange and upgrade tickets":       box("exchanges.enabled"),
		"Exchange deadline (hours before the start)":    count("exchanges.until_hours_before", 7),
		"Delay QR codes until (hours before the start)": count("ticket_codes.from_hours_before", 3),
	},
	"dates": {
		"Day":                    of("_day", plain("2041-06-{n}")),
		"Time":                   of("_time", plain("21:{n}"), plain("16:00")),
		"Doors":                  of("_doors", plain("15:{n}"), plain("23:00")),
		"Title":                  words("title"),
		"Description":            words("description"),
		"Image":                  of("image", plain("image")),
		"Price class":            choice("price_class", map[string]any{"None": nil}),
		"Ends":                   ends,
		"Venue and seating plan": choice("_venue", map[string]any{"As entered here": nil}),
		"Different venue":        words("venue.name"),
		"City":                   words("venue.city"),
		"Address":                words("venue.address"),
		"Time zone":              timeZone,
		ownPrice:                 amount("prices"),
	},
	"price_classes": {
		"Name":      name,
		priceInGrid: amount("prices"),
	},
	"days": {
		"Name":     name,
		"Starts":   of("starts", at("2041-06-01 09:{n}")),
		"Ends":     ends,
		"Capacity": count("capacity", 150),
	},
	"sections": {
		"Name":              name,
		"Price category":    choice("tier", map[string]any{"Choose…": nil}),
		"Standing capacity": count("capacity", 25),
		"Or rows of seats":  of("rows", plain("A-B x 3").and("Standing capacity", empty), mistake("A-")),
	},
	"price_types": {
		"Name":                    name,
		"Maximum per order":       count("per_order", 2),
		"Requires an access code": box("needs_code"),
	},
	"tiers": {
		"Name":        name,
		"Description": words("description"),
		"Days":        choice("days", map[string]any{"All days": "all"}),
		"Price":       amount("price"),
		priceOfType:   amount("prices"),
		"Quantity":    count("quantity", 70),

		"Buyers choose: minimum": of("min_price", plain("1.50").and("Buyers choose: maximum", plain("900.50"))),
		"Buyers choose: maximum": of("max_price", plain("900.50")),
	},
	"price_steps": {
		"Name":                     name,
		"Price category":           choice("_tier", map[string]any{"Choose…": nil}),
		"Ends":                     saleTime("until"),
		"Or after this many seats": count("seats", 5),
		"Price":                    amount("price"),
		priceOfType:                amount("prices"),
	},
	"allocations": {
		"Name":                 name,
		"Held for":             words("owner"),
		"Release unsold seats": saleTime("release"),
		quantityIn:             of("_quantities", typed("2", 2), typed("17", 17), mistake("9999"), mistake("-1")),
	},
	"phases": {
		"Name":   name,
		"Opens":  saleTime("opens"),
		"Closes": saleTime("closes"),
		"Who may buy": of("_audience", typed("People with an access code", "codes"),
			typed("Invited email addresses", "invited").and("Invite these email addresses", invitation),
			typed("People who have attended before", "attendees").and("Attended before", plain("2040-09-01"))),
		"Attended before": of("attended_before", plain("2040-09-01"),
			plain("2040-08-01").and("Who may buy", typed("People who have attended before", "attendees"))),
		"Tickets per order":              count("seats_per_order", 3),
		"Tickets per person":             count("seats_per_person", 8),
		"Invite these email addresses":   of("_invite", invitation, plain("dan")),
		"Remove these email addresses":   of("_uninvite", plain("ann@example.org"), plain("eve@example.org")),
		"Seats on sale":                  choice("allocations", map[string]any{"Public seats": "public"}),
		"Use a waiting room":             box("waiting_room"),
		"Open the waiting room early by": minutes("join_before"),
		"As a ballot: people enter a wish, and a draw allocates the seats": of("_is_ballot",
			typed("ticked", true).and("Entries close", distance("40", "days before the start", "40d before start"))),
		"Entries close":      saleTime("ballot.closes"),
		"Winners pay within": of("ballot.pay_within", typed("{n}", "{n}h"), plain("3d"), plain("soon")),
		"Draw method": choice("ballot.beacon",
			map[string]any{"Public lottery (verifiable)": "quicknet", "Internal lottery": "none"}),
		"Delay between closing and the draw": of("ballot.draw_after", typed("{n}", "{n}m"), typed("0", "0m")),
	},
	"checkout.promos": {
		"Code":              of("code", plain("Code-{n}")),
		"Discount":          amount("percent"),
		"Or a fixed amount": of("amount", typed("{n},50", "{n}.50").and("Discount", empty)),
		"Maximum uses":      count("uses", 40),
	},
	"add_ons": {
		"Name":              name,
		"Price":             amount("price"),
		"Stock":             count("stock", 33),
		"Maximum per order": count("per_order", 2),
		"Days":              {path: "days"},
	},
	"entrances": {
		"Name":          name,
		"Restricted to": {path: "admits"},
	},
	"questions": {
		"Question":          of("label", plain("Your diet, {n}?")),
		"Column in reports": of("name", plain("column-{n}"), plain(anotherName)),
		"Answer type": {path: "type", values: []value{empty.and("Choices", empty),
			typed("Checkbox", "consent").and("Choices", empty),
			typed("Choice from a list", "choice").and("Choices", choices)}},
		"Asked":                    choice("per", map[string]any{"Once per order": nil, "For each ticket": "ticket"}),
		"Required":                 box("required"),
		"Choices":                  of("choices", choices),
		"Link to more information": of("url", plain("https://example.org/{n}"), mistake("javascript:x")),
	},
}

var (
	invitation = typed("cat@example.org; <Bob@example.org>\r\n", "cat@example.org bob@example.org")
	choices    = typed("No\r\n2", []any{"No", "2"})
)

// plainControl returns the control of an input that sets the file's field of its own name, with the values of its kind.
func plainControl(row eventform.Row, in eventform.Input) (_ control, ok bool) {
	path := in.Name
	if row.ID != "" {
		path = path[strings.LastIndex(path, ".")+1:]
	}
	switch {
	case in.Control == "tick":
		return box(path), true
	case in.Control == "text":
		return words(path), true
	case in.Control == "lines":
		return of(path, typed("one\r\ntwo", []any{"one", "two"}), typed("three", []any{"three"})), true
	case in.Control == "decimal":
		return amount(path), true
	case in.Control == "numeric" && in.After == "min":
		return minutes(path), true
	case in.Control == "numeric" && in.After == "":
		return count(path, 2), true
	}
	return control{}, false
}

// lastOption stands for the last option of a choice.
const lastOption = "{last}"

// newRows has what a user fills in at least in a new row of each list, by label.
var newRows = map[string]map[string]value{
	"dates":           {"Day": plain("2041-07-{n}"), "Time": plain("20:00")},
	"price_classes":   {"Name": name.values[0]},
	"days":            {"Name": name.values[0], "Starts": at("2041-05-{n} 10:00"), "Ends": at("2041-05-{n} 22:00")},
	"sections":        {"Name": name.values[0], "Price category": plain(lastOption), "Standing capacity": typed("9", 9)},
	"price_types":     {"Name": name.values[0]},
	"tiers":           {"Name": name.values[0], "Price": plain("{n}"), "Quantity": typed("11", 11)},
	"allocations":     {"Name": name.values[0]},
	"phases":          {"Name": name.values[0], "Opens": distance("{n}", "days before the start", "{n}d before start")},
	"checkout.promos": {"Code": plain("NEW{n}"), "Discount": plain("{n}")},
	"add_ons":         {"Name": name.values[0], "Price": plain("{n}"), "Stock": typed("6", 6)},
	"entrances":       {"Name": name.values[0]},
	"questions":       {"Question": plain("Size {n}")},
	"price_steps": {"Name": name.values[0], "Price category": plain(lastOption), "Price": plain("{n}"),
		"Or after this many seats": typed("3", 3)},
}

// valuesOf returns the values of a control as a page shows it.
func (c control) valuesOf(in eventform.Input) (all []value) {
	if c.values != nil {
		return c.values
	}
	for _, option := range in.Options {
		meant, isKnown := c.means[option.Text]
		if !isKnown {
			meant = option.Text
		}
		all = append(all, typed(option.Text, meant))
	}
	if in.Control != "ticks" || len(all) == 0 {
		return all
	}
	ticked := func(kind string, options ...value) value {
		var texts []string
		var meant []any
		for _, option := range options {
			texts = append(texts, option.typed)
			meant = append(meant, option.meant)
		}
		return value{kind: kind, typed: strings.Join(texts, "\n"), meant: meant}
	}
	return []value{empty, ticked("the first", all[0]), ticked("the last two", all[max(len(all)-2, 0):]...)}
}

// labelOf returns the label under which controls has an input. priceTypes are the names that the page shows. key is the
// name that was in the label, if it is a key of the control's value.
func labelOf(list string, in eventform.Input, priceTypes []string) (label, key string) {
	for _, prefix := range []string{ownPrice, quantityIn} {
		if key, ok := strings.CutPrefix(in.Label, prefix); ok {
			return prefix, key
		}
	}
	if key, ok := strings.CutSuffix(in.Label, priceInGrid); ok {
		return priceInGrid, key
	}
	switch at := slices.Index(priceTypes, in.Label); {
	case at < 0 || list != "tiers" && list != "price_steps":
		return in.Label, ""
	case at == 0:
		return "Price", ""
	}
	return priceOfType, in.Label
}
