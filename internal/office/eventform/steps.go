// Package eventform has the forms with which organizers edit an event in the dashboard.
//
// The event file stays the one description of an event. A Form shows some of its fields, writes those that were changed
// into a copy of the file, and hands that to package eventfile, whose errors it puts at their inputs. It has no rules
// of its own about events. To offer another setting, add a line to a step in steps.go.
//
// The texts of steps, groups and fields are written in English, and translated when a form is shown. A user's text enters
// them only through a placeholder: see field.names.
package eventform

import (
	"strconv"
	"strings"

	"github.com/holdfast-db/holdfast/client/eventfile"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/internal/document/locale"
)

// A Step is one page of the editor.
type Step struct {
	Path, Title string
	// InShow says what the step's settings mean for the dates of a show.
	InShow string
	groups []group
	// prepare, if set, rearranges the stored event file for the form. edit arranges it back.
	prepare func(object)
	// edit, if set, changes the event file after the fields have been written.
	edit func(*Form, object)
	// finish, if set, changes the valid event. The result is checked again.
	finish func(*Form, *eventfile.File)
	// ofPlan is true if the step is about one seating plan of a show: see scope.go.
	ofPlan bool
	// hasSeasons is true if the step's file has the show's seasons: see seasons.go.
	hasSeasons bool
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
	key     string // the field that identifies an entry; empty means its id, or else its name
	sortBy  string // the field by which entries are sorted, if any
	columns func(*Form) []field
	// only, if set, says which entries have inputs. The form can then neither add nor remove any.
	only   func(f *Form, entry object) bool
	layout Layout
	// isScope is for the group that chooses the dates which a step changes.
	isScope bool
	// describe, if set, completes what the page shows about an entry.
	describe func(f *Form, out *Row, r row)
	// columnList is the list whose entries are this table's columns. This card has its button too.
	columnList *group
	// isWrittenFirst is for a list whose fields have the stored names of other lists' entries in their paths.
	isWrittenFirst bool
	// first has the names of the entries that the button adds to an empty list.
	first []string
	// refs are the paths at which the file names an entry, so that they follow a new name. See rename.
	refs []string
	// priceRefs are the paths of prices that have an entry's name as their key. They are removed with the entry.
	priceRefs []string
}

// A field is one setting.
type field struct {
	key, label string // key is its path in the event file, relative to the list's entry
	kind       kind
	hint       string
	// names has pairs of a placeholder of the label and the name that replaces it.
	names []string
	// explain, if set, returns a translated hint about a stored entry, or "" to leave the usual one.
	explain func(f *Form, entry object) string
	// column, if set, is the key of another field whose column of a table this one shares.
	column  string
	example string // shown while the input is empty: the default, or an example
	width   int    // in twelfths of the card; 0 means 4
	options func(*Form) []Option
	// path, if set, is the path in place of key, for one that has names. Those follow its first step.
	path []string
	// cell, if set, puts the field into its entry's grid.
	cell cell
	// folded puts the field of a list's entry behind that entry's summary.
	folded bool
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
var Steps = []*Step{Details, Dates, SeatingPlan, Prices, Payment, Allocations, Phases, Codes, Checkout}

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
			hint: "Leave blank to generate it from the title. It cannot be changed later."}}},
	{title: "Start from a template", intro: "You can change all of it in the next steps, or upload your own seating plan.",
		fields: []field{newTemplate}},
}}

// Details is the step for what buyers read about the event.
var Details = &Step{Path: "details", Title: "Details", edit: editDetails,
	InShow: "These are the show's. Under Dates, a date has its own times, and can have its own title, venue, prices and more.",
	groups: []group{
		{title: "About the event", fields: []field{
			title,
			{key: "description", label: "Description", kind: paragraphs, width: 12,
				hint: "A blank line starts a new paragraph. **Bold**, *italic*, - lists and [links](https://…) work."},
			{key: imageKey, label: "Image", kind: imageUpload, width: 6,
				hint: "A photo or a poster. It is scaled for you; wide ones look best."},
			{key: "performers", label: "Performers", kind: lines, width: 6, hint: "One per line."},
		}},
		{title: "When and where", intro: "All times are local to the venue.", fields: []field{
			{key: "doors", label: "Doors open", kind: dateTime, shown: isSingle},
			{key: "starts", label: "Starts", kind: dateTime, shown: hasOwnTimes},
			{key: "ends", label: "Ends", kind: dateTime, shown: hasOwnTimes},
			savedVenue,
			{key: "venue.name", label: "Venue", width: 3}, {key: "venue.city", label: "City", width: 2},
			{key: "venue.address", label: "Address", width: 3}, timeZone,
		}},
		days,
		{title: "Contact for buyers", fields: []field{
			{key: "contact.name", label: "Organizer", width: 6},
			{key: "contact.email", label: "Email address", kind: mail, width: 6},
		}},
		{title: "Door staff", folded: true, intro: "Tick who may scan here and see the guest list. With nobody ticked, everyone with the role check-in may.",
			fields: []field{doorStaff}},
	}}

// SeatingPlan is the step for the sections of the seating plan.
var SeatingPlan = &Step{Path: "seating", Title: "Seating plan", ofPlan: true, groups: []group{
	datesOfPlan,
	standingOfOwnPlan,
	{
		title:  "Sections",
		list:   "sections",
		add:    "Add a section",
		layout: Table,
		refs:   sectionRefs,
		shown:  func(f *Form) bool { return len(f.stored.list("sections")) <= sectionsShownMax },
		fields: []field{
			name,
			{key: "tier", label: "Price category", kind: choice, options: namesOf("tiers", locale.Message("Choose…"))},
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
		{key: templateKey, label: "Venue type", kind: tiles, width: 12, get: templateOfPlan,
			options: planChoices},
		{key: "seating.capacity", label: "Standing capacity", kind: number, width: 3, get: sizeOfPlan("capacity")},
		{key: "seating.rows", label: "Rows", kind: number, width: 3, get: sizeOfPlan("rows")},
		{key: "seating.seats", label: "Seats per row", kind: number, width: 3, get: sizeOfPlan("seats")},
		{key: "seating.balcony", label: "Balcony rows", kind: number, width: 3, get: sizeOfPlan("balcony")},
		{key: PlanKey, label: "Seating plan", kind: planFile, width: 12, get: always(""),
			hint: "CSV or XLSX with the columns section, row, seat and, if you like, tier (the price category), x and y. " +
				"A standing area is one line without row and seat, with the column capacity. Or " +
				"JSON from the pretix seating plan editor; or a holdfast plan in YAML."},
	}},
}}

// Prices is the step for what tickets cost.
var Prices = &Step{Path: "prices", Title: "Prices", prepare: liftPriceSteps, edit: editPrices,
	InShow: "These prices apply to every date, unless it has a price class or prices of its own.",
	groups: []group{
		priceTypes,
		ticketTypes,
		priceCategories,
		priceClasses,
		{
			title:   "Early bird prices",
			folded:  true,
			list:    priceSteps,
			add:     "Add an early bird price",
			layout:  Table,
			columns: priceColumns,
			intro:   "Each applies until it ends or its tickets are sold. If a category has several, they apply in this order.",
			fields: []field{
				{key: "name", label: "Name", example: "Early bird", standIn: anyName},
				{key: "tier", label: "Price category", kind: choice, options: tierRows,
					get: func(_ *Form, entry object) string { return entry.text("tier") }},
				{key: "until", label: "Ends", kind: saleTime},
				{key: "seats", label: "Or after this many seats", kind: number},
			},
		},
		{title: "Currency", folded: true, fields: []field{currency}},
	}}

// Payment is the step for how buyers pay, and for fees, tax and receipts.
var Payment = &Step{Path: "payment", Title: "Payment and tax",
	InShow: "These apply to every date. Under Dates, a date can have its own tax rates.",
	groups: []group{
		{title: "How buyers pay", fields: []field{
			{key: accountKey, label: "Account", kind: choice, width: 6, options: accounts, standIn: "acct"},
			{key: "checkout.mode", label: "Mode", kind: choice, width: 6, standIn: "test",
				options: options("", "No payments", "test", "Test (no real payments)", "live", "Live")},
			{key: methodsKey, label: "Payment methods", kind: ticks, width: 12, options: paymentMethods,
				hint: "With none ticked, buyers can use all that the account has."},
			{key: "checkout.invoices", label: "Staff can sell by invoice", kind: tick, width: 12},
			{key: "checkout.bank_transfer", label: "Buyers can pay by bank transfer", kind: tick, width: 12,
				hint: "Needs an IBAN under Seller details. The legal name there must be that of the account's holder."},
			{key: "checkout.bank_transfer_days", label: "Working days to transfer", kind: number},
		}},
		{title: "Tax", fields: []field{
			{key: "checkout.tax.percent", label: "Tax rate", kind: percent, standIn: "0", hint: "VAT or sales tax. Enter 0 if you charge no tax."},
			{key: "checkout.tax.fees", label: "Tax rate for fees", kind: percent, example: "Same"},
			{key: "checkout.tax.add_ons", label: "Tax rate for add-ons", kind: percent, example: "Same"},
			{key: "checkout.tax.included", label: "Prices and fees include tax", kind: tick, width: 12},
		}},
		{
			title: "Seller details",
			intro: "Printed on receipts, invoices and credit notes. Documents already issued do not change.",
			fields: []field{
				{key: "seller.name", label: "Legal name"},
				{key: "seller.address", label: "Postal address"},
				{key: "seller.tax_id", label: "VAT or tax number"},
				{key: "seller.pay_to", label: "Bank details for invoices"},
				{key: "seller.invoice_days", label: "Payment terms (days)", kind: number},
				{key: "seller.invoice_years", label: "Keep invoices for (years)", kind: number},
			},
		},
		{title: "Booking fees", folded: true, fields: []field{
			{key: "checkout.fees.per_seat", label: "Fee per ticket", kind: price, width: 3},
			{key: "checkout.fees.per_order", label: "Fee per order", kind: price, width: 3},
			{key: "checkout.fees.percent", label: "Percentage fee", kind: percent, width: 3},
			{key: "checkout.fees.name", label: "Fee name shown to buyers", example: "Fees", width: 3},
			{key: "checkout.fees.keep", label: "Keep the fees when a buyer asks for a refund", kind: tick, width: 12},
		}},
		{title: "Donations", folded: true, intro: "Buyers can add one at the checkout. It has no fee or tax.", fields: []field{
			{key: "checkout.donations.max", label: "Largest donation", kind: price, example: "No donations"},
			{key: "checkout.donations.purpose", label: "What it is for", width: 8, example: "For our youth theatre"},
		}},
	}}

// Allocations is the step for the seats that are kept off public sale.
var Allocations = &Step{Path: "allocations", Title: "Allocations", finish: allocate, ofPlan: true,
	InShow: "An allocation's name and release are the show's. Its seats and quantities belong to each date.",
	groups: []group{
		datesOfHolds,
		{title: "Allocations", list: "allocations", add: "Add an allocation", layout: Table, columns: standingColumns,
			intro: "Hold seats for the artist, the house, the press or members. The box office, a code or a phase issues them.",
			refs:  []string{"phases.*.allocations.*", "dates.*.allocations.*.name"}, fields: []field{
				name,
				{key: "owner", label: "Held for"},
				{key: "release", label: "Release unsold seats", kind: saleTime},
			}},
	}}

// Phases is the step for the phases of the sale, with their waiting rooms and ballots.
var Phases = &Step{Path: "phases", Title: "Sale phases", prepare: hideDefaultBeacons, edit: editPhases,
	InShow: "These apply to every date. For a date with its own on-sale under Dates, they all shift with it.",
	groups: []group{
		{title: "Phases", list: "phases", add: "Add a phase", sortBy: "opens",
			intro: "Who may buy, and when. Phases, such as a presale, open and close automatically. Without any, you open the sale manually.",
			fields: append([]field{
				{key: "name", label: "Name", width: 6, example: "General sale", standIn: anyName},
				{
					key:   "audience",
					label: "Who may buy",
					kind:  audience,
					width: 6,
					options: options("", "Everyone", "codes", "People with an access code", invited,
						"Invited email addresses", attendees, "People who have attended before"),
				},
				{key: "opens", label: "Opens", kind: saleTime, width: 6},
				{key: "closes", label: "Closes", kind: saleTime, width: 6, explain: endOfPhase,
					hint: "Leave blank to close when the next phase, or its waiting room, opens."},
				{key: "attended_before", label: "Attended before", kind: day, width: 6,
					hint: "They confirm the address with which they came to one of your events before this day."},
				{key: "seats_per_order", label: "Tickets per order", kind: number, example: "Event default", folded: true},
				{key: "seats_per_person", label: "Tickets per person", kind: number, example: "Event default", folded: true},
				{key: inviteKey, label: "Invite these email addresses", kind: lines, width: 6, get: always(""),
					hint: "One per line. Buyers verify their address with an email link. The shop sends no invitations."},
				{
					key:   uninviteKey,
					label: "Remove these email addresses",
					kind:  lines,
					width: 6,
					get:   always(""),
					shown: hasInvited,
				},
				{key: "invited", label: "On the list", kind: fixed, width: 12, get: countInvited, shown: hasInvited},
				{key: "allocations", label: "Seats on sale", kind: ticks, width: 12, options: allocationNames,
					hint: "Leave unticked to sell the public seats.", shown: eventHas("allocations")},
				{key: "waiting_room", label: "Use a waiting room", kind: tick, width: 12},
				{key: "join_before", label: "Open the waiting room early by", kind: minutes, example: "30"},
			}, ballotFields...)},
		{title: "Waiting room without phases", shown: hasOwnQueue, fields: []field{
			{key: "queue.opens", label: "Waiting room opens", kind: dateTime},
			{key: "queue.draw", label: "Queue positions are drawn", kind: dateTime},
			{key: "queue.sale", label: "The sale opens", kind: dateTime},
			{key: "queue", label: "Keep this waiting room", kind: block, width: 12},
		}},
		{title: "Waiting room settings", folded: true,
			intro: "Buyers who come early get a random position when the phase opens. Later ones queue behind them.",
			fields: []field{
				{key: "queue.ceiling", label: "Buyers in the shop at once", kind: number,
					example: strconv.Itoa(eventspec.CeilingDefault)},
				{key: "queue.rate", label: "Admitted per second", kind: number, example: "No limit"},
				{key: "queue.session", label: "Time to buy", kind: minutes, example: inMinutes(eventspec.SessionMsDefault)},
				{
					key:   "queue.identity",
					label: "Buyer verification",
					kind:  choice,
					options: options("", "None",
						"link", "Email link", "oidc", "Single sign-on", "assertion", "Through your own site"),
				},
				{key: "queue.beacon.network", label: "Draw method of the waiting room", kind: choice, width: 12, options: queueBeacons,
					hint: "A public lottery uses an independent random number, so that not even the operator can choose a position."},
				{key: "queue.unweighted", label: "Do not lower the odds of many entries from one IP network", kind: tick, width: 12,
					hint: "Applies to queues and ballots. Not recommended: a bot can then win by entering many times."},
			}},
		{title: "Bot protection", folded: true,
			intro: "Protects waiting rooms, ballots, the waitlist and free tickets. Browsers solve the puzzle automatically.",
			fields: []field{
				{key: "queue.challenge", label: "Challenge", kind: choice,
					options: options("", "None", "work", "Invisible puzzle", "captcha", "CAPTCHA")},
				{
					key:    "queue.work_bits",
					label:  "Puzzle difficulty",
					kind:   number,
					hint:   "18 is usual. Each step up doubles the time.",
					derive: func(f *Form, _ string) string { return map[string]string{"work": "18"}[f.typed["queue.challenge"]] },
				},
			}},
	}}

// Codes is the step for codes. Access codes are not part of the event file: the caller reads their inputs.
var Codes = &Step{Path: "codes", Title: "Codes", groups: []group{
	{title: "Promo codes", list: "checkout.promos", key: "hash", add: "Add a promo code", layout: Table,
		intro: "Buyers enter these promo codes at checkout. Keep a note of each code: it cannot be shown again.",
		fields: []field{
			{key: "code", label: "Code", shown: isNew},
			{key: "hash", label: "Code", kind: fixed, column: "code", shown: has("hash"), get: endOfHash},
			{key: "percent", label: "Discount", kind: percent},
			{key: "amount", label: "Or a fixed amount", kind: price},
			{key: "uses", label: "Maximum uses", kind: number, example: "No limit"},
		}},
	{title: "New access codes", button: "Create the codes",
		intro: "They let buyers into a presale, or unlock an allocation or a price type.", fields: []field{
			{key: "access.count", label: "Number of codes to generate", kind: number, get: always("")},
			{
				key:   "access.own",
				label: "Or your own, such as membership numbers",
				kind:  lines,
				width: 8,
				get:   always(""),
				hint:  "One per line, with at least 6 characters. You can paste a column of a spreadsheet.",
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
				options: namesOf("phases", locale.Message("Every phase"))},
			{key: "access.allocation", label: "Unlocks allocation", kind: choice, width: 3, get: always(""),
				options: namesOf("allocations", locale.Message("No allocation"))},
			{key: "access.price_type", label: "Unlocks price type", kind: choice, width: 3, get: always(""),
				options: namesOf("price_types", locale.Message("None"))},
		}},
	{title: "Revoke access codes", button: "Revoke the codes", folded: true, fields: []field{
		{key: "access.revoke", label: "Codes to revoke", kind: lines, width: 12, get: always(""),
			hint: "One per line. Existing orders are not affected."},
	}},
}}

// Website is the form for the sites that may embed the shop.
var Website = &Step{Path: "website", Title: "Your website", groups: []group{
	{title: "Sell on your own website", intro: "Buyers wait, choose seats and pay without leaving your site.",
		fields: []field{
			{
				key:   "embed",
				label: "Allowed websites",
				kind:  sites,
				width: 12,
				hint:  "One per line, such as www.example.org. Enter “any” to allow every site, which most site builders need.",
			},
		}},
}}

// Checkout is the step for limits, transferring and returning tickets, add-ons and questions.
var Checkout = &Step{Path: "checkout", Title: "Checkout",
	InShow: "These apply to every date. Each has the whole stock of an add-on, and can have its own price under Dates.",
	groups: []group{
		{title: "Limits", fields: []field{
			{key: "rules.seats_per_hold", label: "Tickets per order", kind: number,
				example: strconv.Itoa(eventspec.SeatsPerHoldDefault)},
			{key: "rules.seats_per_buyer", label: "Tickets per person", kind: number,
				hint: "Checked by email address and card. If blank, a sale with a waiting room or ballot uses the limit per order. Enter “none” for no limit."},
			{
				key:     "rules.hold_ttl",
				label:   "Seats are held for",
				kind:    minutes,
				example: inMinutes(eventspec.HoldTTLMsDefault),
			},
			{key: "rules.no_orphans", label: "Prevent single-seat gaps", kind: tick, width: 12},
			{key: "show_stock", label: "Show buyers exactly how many tickets are left", kind: tick, width: 12,
				hint: "Otherwise buyers only see a notice when few tickets are left."},
		}},
		{title: "Transfers, resale and exchanges", fields: []field{
			{key: "transfers.enabled", label: "Ticket holders can transfer tickets", kind: tick, width: 12},
			{key: "transfers.until_hours_before", label: "Transfer deadline (hours before the start)", kind: number,
				width: 6, example: "At the start"},
			{key: "resale.enabled", label: "Buyers can return tickets for resale", kind: tick, width: 12},
			{key: "resale.until_hours_before", label: "Return deadline (hours before the start)", kind: number,
				width: 6, example: "At the start"},
			{key: "exchanges.enabled", label: "Buyers can exchange and upgrade tickets", kind: tick, width: 12},
			{key: "exchanges.until_hours_before", label: "Exchange deadline (hours before the start)", kind: number,
				width: 6, example: "At the start"},
		}},
		{title: "Names and QR codes", folded: true, fields: []field{
			{key: "personalized", label: "Personalized tickets", kind: tick, width: 12,
				hint: "Each ticket has a name for an ID check at the door. Transfers are off, and resale is on."},
			{key: "email_attendees", label: "Email each attendee their own ticket", kind: tick, width: 12,
				hint: "Buyers can enter an email address for each ticket."},
			{key: "ticket_codes.from_hours_before", label: "Delay QR codes until (hours before the start)", kind: number,
				width: 6, example: "No delay", hint: "Withholding QR codes until shortly before the event deters touts."},
		}},
		{title: "Add-ons", folded: true, list: "add_ons", refs: []string{"entrances.*.admits.*"}, add: "New add-on", layout: Table,
			priceRefs: []string{"dates.*.add_on_prices.?", "price_classes.*.add_on_prices.?"},
			intro:     "Things that buyers can add to their tickets, such as parking or a programme.", fields: []field{
				{key: "name", label: "Name", standIn: anyName},
				{key: "price", label: "Price", kind: price, standIn: "0"},
				{key: "stock", label: "Stock", kind: number, standIn: "1"},
				{key: "per_order", label: "Maximum per order", kind: number, example: "4"},
				daysOfAddOn,
			}},
		entrances,
		{title: "Questions", folded: true, list: "questions", add: "Add a question", intro: "What buyers fill in before they pay.",
			fields: []field{
				{key: "label", label: "Question", width: 12, standIn: anyName},
				{key: "type", label: "Answer type", kind: choice,
					options: options("", "Text", "choice", "Choice from a list", "consent", "Checkbox",
						"marketing", "Checkbox: consent to marketing")},
				{
					key:     "per",
					label:   "Asked",
					kind:    choice,
					options: options("", "Once per order", "ticket", "For each ticket"),
				},
				{key: "required", label: "Required", kind: tick},
				{key: "choices", label: "Choices", kind: lines, width: 6, hint: "One per line."},
				{key: "name", label: "Column in reports", folded: true, standIn: anyName, derive: fromLabel},
				{key: "url", label: "Link to more information", width: 8, folded: true, example: "https://"},
			}},
	}}
