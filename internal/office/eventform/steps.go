// Package eventform has the forms with which organizers edit an event in the dashboard.
//
// The event file stays the one description of an event. A Form shows some of its fields, writes those that were changed
// into a copy of the file, and hands that to package eventfile, whose errors it puts at their inputs. It has no rules
// of its own about events. To offer another setting, add a line to a step in steps.go.
package eventform

import (
	"slices"
	"strconv"
	"strings"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
)

// A Step is one page of the editor.
type Step struct {
	Path, Title string
	groups      []group
	// prepare, if set, rearranges the stored event file for the form. edit arranges it back.
	prepare func(object)
	// edit, if set, changes the event file after the fields have been written.
	edit func(*Form, object)
	// finish, if set, changes the valid event. The result is checked again.
	finish func(*Form, *eventspec.Spec)
	// redraw, if set, returns other seats for the valid event, or nil. Allocations keep their seats by label.
	redraw func(*Form, *eventspec.Spec) *eventspec.Spec
	// ofPlan is true if the step is about one seating plan of a show: see scope.go.
	ofPlan bool
}

// A group is a card with fields. If it has a list, the fields repeat for each entry of that list in the event file.
type group struct {
	title, intro string
	fields       []field
	folded       bool // shown after the others, and closed while it is not in use
	shown        func(*Form) bool
	button       string // text of a button of its own, for a group that does not write the event file

	list    string // path of the list
	add     string // text of the button that adds an entry
	key     string // the field that identifies an entry; empty means "name"
	sortBy  string // the field by which entries are sorted, if any
	columns func(*Form) []field
	// first has the names of the entries that the button adds to an empty list.
	first []string
	// refs are the paths at which the file names an entry, so that they follow a new name. See rename.
	refs []string
}

// A field is one setting.
type field struct {
	key, label string // key is its path in the event file, relative to the list's entry
	kind       kind
	hint       string
	example    string // shown while the input is empty: the default, or an example
	width      int    // in twelfths of the card; 0 means 4
	options    func(*Form) []Option
	// shown, if set, says whether the form has the field. entry is the stored entry of the list, or nil.
	shown func(f *Form, entry object) bool
	// derive, if set, returns the value for an input that was left empty. prefix begins the names of the entry's inputs.
	derive func(f *Form, prefix string) string
	// standIn is a valid value for a field that the file needs. See Form.Build.
	standIn string
	// get, if set, returns the value of a field that is not in the file. The step's edit or finish reads its input.
	get func(f *Form, entry object) string
	// summarized is true if a table of changes says only that the setting has changed, because its values are too many
	// or mean nothing to a reader.
	summarized bool
}

// Steps are the pages that edit an existing event, in the order in which a new one is set up.
var Steps = []*Step{Details, SeatingPlan, Prices, Allocations, Phases, Codes, Checkout}

var (
	title     = field{key: "title", label: "Title", width: 12}
	starts    = field{key: "starts", label: "Starts", kind: dateTime}
	venueName = field{key: "venue.name", label: "Venue", width: 6}
	timeZone  = field{key: "venue.time_zone", label: "Time zone", kind: choice, options: zones, standIn: "UTC"}
	currency  = field{key: "currency", label: "Currency", kind: choice, options: currencies, standIn: "eur"}
	name      = field{key: "name", label: "Name", standIn: anyName}
)

// Create is the form for a new event.
var Create = &Step{Path: "new", Title: "New event", edit: setUpNewEvent, groups: []group{
	{title: "Organization", shown: func(f *Form) bool { return len(f.Organizations) > 1 }, fields: []field{
		{key: "organization", label: "The event belongs to", kind: choice, get: always(""),
			options: func(f *Form) []Option { return optionsOf("", f.Organizations, strings.Clone)[1:] }},
	}},
	{title: "What and when", fields: []field{title, starts, timeZone, currency, savedVenue, venueName,
		{key: "name", label: "URL slug", kind: address, width: 6, standIn: "event", derive: fromTitle,
			hint: "Empty: made from the title. It cannot be changed later."}}},
	{title: "To start with", intro: "You can change all of it in the next steps, or upload your own seating plan.",
		fields: []field{newTemplate}},
}}

// Details is the step for what buyers read about the event.
var Details = &Step{Path: "details", Title: "Details", edit: editDetails, groups: []group{
	{title: "About the event", fields: []field{
		title,
		{key: "description", label: "Description", kind: paragraphs, width: 12,
			hint: "An empty line begins a paragraph. **Bold**, *italic*, - lists and [links](https://…) work."},
		{key: imageKey, label: "Image", kind: imageUpload, width: 6,
			hint: "A photo or a poster. It is scaled for you; wide ones look best."},
		{key: "performers", label: "Performers", kind: lines, width: 6, hint: "One on each line."},
	}},
	{title: "When and where", intro: "All times are local times of the venue.", fields: []field{
		{key: "doors", label: "Doors open", kind: dateTime, shown: isSingle},
		{key: "starts", label: "Starts", kind: dateTime, shown: hasOwnTimes},
		{key: "ends", label: "Ends", kind: dateTime, shown: hasOwnTimes},
		savedVenue,
		{key: "venue.name", label: "Venue", width: 3}, {key: "venue.city", label: "City", width: 2},
		{key: "venue.address", label: "Address", width: 3}, timeZone,
	}},
	allDates,
	furtherDates,
	days,
	{title: "Whom buyers can ask", fields: []field{
		{key: "contact.name", label: "Organizer", width: 6},
		{key: "contact.email", label: "Email address", kind: mail, width: 6},
	}},
}}

// SeatingPlan is the step for the sections of the seating plan.
var SeatingPlan = &Step{Path: "seating", Title: "Seating plan", ofPlan: true, groups: []group{
	datesOfPlan,
	{
		title: "Sections",
		list:  "sections",
		add:   "Add a section",
		intro: "Ticket types without seats have their quantities under Prices.",
		refs:  []string{"allocations.*.seats.*.section", "dates.*.allocations.*.seats.*.section"},
		shown: func(f *Form) bool { return len(f.stored.list("sections")) <= sectionsShownMax },
		fields: []field{
			name,
			{key: "tier", label: "Price category", kind: choice, options: namesOf("tiers", "Choose…")},
			{key: "capacity", label: "Standing capacity", kind: number, shown: lacks("rows")},
			{key: "seats", label: "Seats", kind: fixed, shown: has("rows"), get: seatsOfSection},
			{key: "rows", label: "Or rows of seats", example: "A-M x 20", shown: isNew,
				hint: "A-M x 20 means the rows A to M, with 20 seats each."},
		},
	},
}}

// sectionsShownMax is the number of sections up to which a form can list them.
const sectionsShownMax = 200

// ReplaceSeatingPlan is the form that gives an event another seating plan.
var ReplaceSeatingPlan = &Step{Path: "plan", Title: "Seating plan", edit: setSeatingPlan, ofPlan: true, groups: []group{
	datesOfNewPlan,
	{title: "Choose a seating plan", fields: []field{
		{key: template.key, label: template.label, kind: tiles, width: 12, get: template.get,
			options: func(*Form) []Option { return append(slices.Clip(templates), ownPlan) }},
		templateSize("capacity", "Standing capacity"),
		templateSize("rows", "Rows"),
		templateSize("seats", "Seats in a row"),
		templateSize("balcony", "Rows on the balcony"),
		{key: PlanKey, label: "Seating plan", kind: planFile, width: 12, get: always(""),
			hint: "CSV with the columns section, row, seat and, if you like, tier (the price category), x and y; " +
				"JSON from the plan editor of pretix; or a plan of holdfast in YAML."},
	}},
}}

// Prices is the step for prices, fees, tax and the payment account.
var Prices = &Step{Path: "prices", Title: "Prices", prepare: liftPriceSteps, edit: editPrices, groups: []group{
	{title: "Price types", folded: true, list: "price_types", add: "Add a price type", first: []string{"Adult", "Child"},
		intro: "Different prices for different people, such as children. Buyers choose one for each seat.",
		refs:  []string{"tiers.*.prices.?", priceSteps + ".*.prices.?"}, fields: []field{
			name,
			{key: "per_order", label: "At most per order", kind: number, example: "No limit"},
			{key: "needs_code", label: "Only with an access code", kind: tick},
		}},
	ticketTypes,
	priceCategories,
	{
		title:   "Early bird prices",
		folded:  true,
		list:    priceSteps,
		key:     "id",
		add:     "Add an early price",
		columns: priceColumns,
		intro:   "An early price holds until its date, or until its seats are taken. Several follow each other in this order.",
		fields: []field{
			{key: "name", label: "Name", width: 6, example: "Early bird", standIn: anyName},
			{key: "tier", label: "Price category", kind: choice, width: 6, options: tierRows,
				get: func(_ *Form, entry object) string { return entry.text("tier") }},
			{key: "until", label: "Ends", kind: saleTime, width: 6},
			{key: "seats", label: "Or after this many seats", kind: number, width: 6},
		},
	},
	{title: "Booking fees", folded: true, fields: []field{
		{key: "checkout.fees.per_seat", label: "Fee per ticket", kind: price},
		{key: "checkout.fees.per_order", label: "Fee per order", kind: price},
		{key: "checkout.fees.percent", label: "Fee on the price", kind: percent},
		{key: "checkout.fees.name", label: "What buyers read", example: "Fees"},
		{key: "checkout.fees.keep", label: "Keep the fees when a buyer asks for a refund", kind: tick, width: 8},
	}},
	{title: "Tax", fields: []field{
		{key: "checkout.tax.percent", label: "Tax rate", kind: percent, standIn: "0", hint: "VAT or sales tax. Enter 0 if you charge no tax."},
		{key: "checkout.tax.included", label: "Prices and fees include the tax", kind: tick, width: 8},
	}},
	{title: "Tax on fees and add-ons", folded: true, intro: "Only needed if their rate differs from that of tickets.", fields: []field{
		{key: "checkout.tax.fees", label: "Other rate for fees", kind: percent},
		{key: "checkout.tax.add_ons", label: "Other rate for add-ons", kind: percent},
	}},
	{
		title:  "Seller details",
		folded: true,
		intro:  "Receipts and credit notes name the seller. A change applies to later ones.",
		fields: []field{
			{key: "seller.name", label: "Legal name"},
			{key: "seller.address", label: "Postal address"},
			{key: "seller.tax_id", label: "VAT or tax number"},
			{key: "seller.pay_to", label: "Where invoices are paid, such as an IBAN"},
			{key: "seller.invoice_days", label: "Days until an invoice is due", kind: number},
		},
	},
	{title: "Payment", fields: []field{
		currency,
		{key: accountKey, label: "Account", kind: choice, options: accounts, standIn: "acct"},
		{key: "checkout.mode", label: "Mode", kind: choice, standIn: "test",
			options: options("", "No payments", "test", "Test: no money moves", "live", "Live")},
		{key: "checkout.invoices", label: "Staff can sell by invoice", kind: tick, width: 12},
	}},
}}

// Allocations is the step for the seats that are kept off public sale.
var Allocations = &Step{Path: "allocations", Title: "Allocations", finish: allocate, ofPlan: true, groups: []group{
	{title: "Allocations", list: "allocations", add: "Add an allocation", columns: standingColumns,
		intro: "Keep seats off public sale, for sponsors, the press or members. A code or a phase unlocks them.",
		refs:  []string{"phases.*.allocations.*", "dates.*.allocations.*.name"}, fields: []field{
			name,
			{key: "owner", label: "For whom"},
			{key: "release", label: "The rest goes on sale", kind: saleTime},
		}},
}}

// Phases is the step for the phases of the sale, with their waiting rooms and ballots.
var Phases = &Step{Path: "phases", Title: "Sale phases", prepare: hideDefaultBeacons, edit: editPhases, groups: []group{
	{title: "Phases", list: "phases", add: "Add a phase", sortBy: "opens",
		intro: "Who may buy, and when. Phases open and close by themselves. Without any, you open the sale manually.",
		fields: append([]field{
			{key: "name", label: "Name", example: "General sale", standIn: anyName},
			{key: "opens", label: "Opens", kind: saleTime},
			{key: "closes", label: "Closes", kind: saleTime, hint: "Empty: when the next phase begins."},
			{
				key:   "audience",
				label: "Who may buy",
				kind:  audience,
				options: options("", "Everyone", "codes", "People with an access code", invited,
					"Invited email addresses"),
			},
			{key: "seats_per_order", label: "Tickets per order", kind: number, example: "As in the limits"},
			{key: "seats_per_person", label: "Tickets per person", kind: number, example: "As in the limits"},
			{key: inviteKey, label: "Invite these email addresses", kind: lines, width: 6, get: always(""),
				hint: "One on each line. Buyers prove theirs with a link in an email. The shop sends no invitations."},
			{
				key:   uninviteKey,
				label: "Take these off the list",
				kind:  lines,
				width: 6,
				get:   always(""),
				shown: hasInvited,
			},
			{key: "invited", label: "On the list", kind: fixed, width: 12, get: countInvited, shown: hasInvited},
			{key: "allocations", label: "Seats on sale", kind: ticks, options: allocationNames,
				hint: "None: the public seats.", shown: eventHas("allocations")},
			{key: "waiting_room", label: "With a waiting room", kind: tick},
			{key: "join_before", label: "It opens earlier by", kind: minutes, example: "30"},
		}, ballotFields...)},
	{title: "Waiting room without phases", shown: hasOwnQueue, fields: []field{
		{key: "queue.opens", label: "Buyers can join", kind: dateTime},
		{key: "queue.draw", label: "The order is drawn", kind: dateTime},
		{key: "queue.sale", label: "The sale opens", kind: dateTime},
		{key: "queue", label: "Keep this waiting room", kind: block, width: 12},
	}},
	{title: "Rules of the waiting rooms", folded: true,
		intro: "Buyers who come early get a random position when the phase opens. Later ones queue behind them.",
		fields: []field{
			{key: "queue.ceiling", label: "Buyers in the shop at once", kind: number,
				example: strconv.Itoa(eventspec.CeilingDefault)},
			{key: "queue.rate", label: "Admitted per second", kind: number, example: "No limit"},
			{key: "queue.session", label: "Time to buy", kind: minutes, example: inMinutes(eventspec.SessionMsDefault)},
			{
				key:   "queue.identity",
				label: "Buyers identify themselves",
				kind:  choice,
				options: options("", "Not at all",
					"link", "With a link in an email", "oidc", "With an account", "assertion", "Through your own site"),
			},
			{key: "queue.unweighted", label: "Give all entries the same chance, however many share a network", kind: tick, width: 12,
				hint: "Also in ballots. A script then wins by entering often."},
		}},
	{title: "Against bots",
		intro: "The check guards waiting rooms, ballots, the waitlist and free tickets. A puzzle needs no click.",
		fields: []field{
			{key: "queue.challenge", label: "Check", kind: choice,
				options: options("", "Nothing", "work", "A puzzle for the browser", "captcha", "A captcha")},
			{
				key:    "queue.work_bits",
				label:  "Difficulty of the puzzle",
				kind:   number,
				hint:   "18 is usual. Each step up doubles the time.",
				derive: func(f *Form, _ string) string { return map[string]string{"work": "18"}[f.typed["queue.challenge"]] },
			},
		}},
}}

// Codes is the step for codes. Access codes are not part of the event file: the caller reads their inputs.
var Codes = &Step{Path: "codes", Title: "Codes", groups: []group{
	{title: "Promotion codes", list: "checkout.promos", key: "hash", add: "Add a promotion code",
		intro: "Buyers type one at the checkout for a discount. Note it down: it cannot be shown again.",
		fields: []field{
			{key: "code", label: "Code", width: 3, shown: isNew},
			{key: "hash", label: "Code", kind: fixed, width: 3, shown: has("hash"), get: endOfHash},
			{key: "percent", label: "Discount", kind: percent, width: 3},
			{key: "amount", label: "Or an amount", kind: price, width: 3},
			{key: "uses", label: "Orders at most", kind: number, width: 3, example: "No limit"},
		}},
	{title: "New access codes", button: "Create the codes",
		intro: "They let buyers into a presale, or unlock an allocation or a price type.", fields: []field{
			{key: "access.count", label: "How many random codes", kind: number, get: always("")},
			{
				key:   "access.own",
				label: "Or your own, such as membership numbers",
				kind:  lines,
				width: 8,
				get:   always(""),
				hint:  "One on each line, with at least 6 characters. You can paste a column of a spreadsheet.",
			},
			{
				key:     "access.uses",
				label:   "Orders per code",
				kind:    number,
				width:   3,
				example: "No limit",
				get:     always("1"),
			},
			{key: "access.phase", label: "Valid in", kind: choice, width: 3, get: always(""),
				options: namesOf("phases", "Every phase")},
			{key: "access.allocation", label: "Unlocks the seats of", kind: choice, width: 3, get: always(""),
				options: namesOf("allocations", "No allocation")},
			{key: "access.price_type", label: "Unlocks the price", kind: choice, width: 3, get: always(""),
				options: namesOf("price_types", "None")},
		}},
	{title: "Revoke access codes", button: "Revoke the codes", folded: true, fields: []field{
		{key: "access.revoke", label: "Codes to revoke", kind: lines, width: 12, get: always(""),
			hint: "One on each line. Orders that used them stay."},
	}},
}}

// Website is the form for the sites that may embed the shop.
var Website = &Step{Path: "website", Title: "Your website", groups: []group{
	{title: "Sell on your own website", intro: "Buyers wait, choose seats and pay without leaving your site.",
		fields: []field{
			{
				key:   "embed",
				label: "Sites that may show the shop",
				kind:  sites,
				width: 12,
				hint:  "One on each line, such as www.example.org. The word any allows every site, which most site builders need.",
			},
		}},
}}

// Checkout is the step for limits, transferring and returning tickets, add-ons and questions.
var Checkout = &Step{Path: "checkout", Title: "Checkout", groups: []group{
	{title: "Limits", fields: []field{
		{key: "rules.seats_per_hold", label: "Tickets per order", kind: number,
			example: strconv.Itoa(eventspec.SeatsPerHoldDefault)},
		{key: "rules.seats_per_buyer", label: "Tickets per person", kind: number,
			hint: "Counts mailboxes and cards. Empty: one order's worth with a waiting room or a ballot. Type none for no limit."},
		{
			key:     "rules.hold_ttl",
			label:   "Seats are held for",
			kind:    minutes,
			example: inMinutes(eventspec.HoldTTLMsDefault),
		},
		{key: "rules.no_orphans", label: "Buyers must not leave single seats available", kind: tick, width: 12},
		{key: "show_stock", label: "Show buyers exactly how many tickets are left", kind: tick, width: 12,
			hint: "Otherwise they learn only whether few are."},
	}},
	{title: "After the purchase", fields: []field{
		{key: "transfers.enabled", label: "People can transfer a ticket to a friend", kind: tick, width: 6},
		{key: "transfers.until_hours_before", label: "Transfers end, in hours before the start", kind: number,
			width: 6, example: "At the start"},
		{key: "resale.enabled", label: "Buyers can return tickets for resale", kind: tick, width: 6},
		{key: "resale.until_hours_before", label: "Returns end, in hours before the start", kind: number,
			width: 6, example: "At the start"},
		{key: "exchanges.enabled", label: "Buyers can exchange and upgrade tickets", kind: tick, width: 6},
		{key: "exchanges.until_hours_before", label: "Exchanges end, in hours before the start", kind: number,
			width: 6, example: "At the start"},
		{key: "ticket_codes.from_hours_before", label: "Ticket codes appear, in hours before the start", kind: number,
			width: 6, example: "At once", hint: "Late codes make resale hard."},
	}},
	{title: "Add-ons", folded: true, list: "add_ons", refs: []string{"entrances.*.admits.*"}, add: "New add-on",
		intro: "Things that buyers can add to their tickets, such as parking or a programme.", fields: []field{
			{key: "name", label: "Name", width: 3, standIn: anyName},
			{key: "price", label: "Price", kind: price, width: 3, standIn: "0"},
			{key: "stock", label: "Stock", kind: number, width: 3, standIn: "1"},
			{key: "per_order", label: "At most per order", kind: number, width: 3, example: "4"},
			daysField("It is good once on each. None ticked: once in all."),
		}},
	entrances,
	{title: "Questions", folded: true, list: "questions", add: "Add a question", intro: "What buyers fill in before they pay.",
		fields: []field{
			{key: "label", label: "Question", width: 8, standIn: anyName},
			{key: "name", label: "Column in reports", standIn: anyName, derive: fromLabel},
			{key: "type", label: "Answer", kind: choice,
				options: options("", "A line of text", "choice", "One of the choices", "consent", "A box to tick")},
			{
				key:     "per",
				label:   "Asked",
				kind:    choice,
				options: options("", "Once per order", "ticket", "For each ticket"),
			},
			{key: "required", label: "Required", kind: tick},
			{key: "choices", label: "Choices", kind: lines, width: 6, hint: "One on each line."},
			{key: "url", label: "Link to more", width: 6, example: "https://"},
		}},
}}
