package organizer

import "github.com/holdfast-db/holdfast/fsm/holdfast"

// This file has the changes of an order: see docs/organizers/callers.md.

// ChangeOrder exchanges tickets, or adds add-ons, and returns the new order, which is linked to the old one and emailed to
// the buyer. The old tickets end in the same step.
var ChangeOrder = define[ChangeRequest, Order](Row{Name: "changeOrder",
	Route: "POST /events/{event}/orders/{order}/changes", Roles: OrderEditors, Command: "order exchange",
	Summary: "Exchange tickets for other seats, dates or price types, or sell add-ons for an order",
	Needs:   MasterKeys,
	Help: `What was paid for the old tickets counts towards the new ones. If they cost more, say with --by how you have taken
the difference. If they cost less, it goes back to the original payment method. With --waive no money moves. "order quote" shows the
difference first. Unless it is 0 or waived, confirm it with --difference.`,
	Example: `holdfast order exchange hamlet K7M3QXA --ticket 2 --seat Stalls/C/7 --by cash --difference 15.00
holdfast order exchange hamlet-2027-03-12-1930 K7M3QXA --all --date hamlet-2027-03-13-1930 --waive
holdfast order exchange hamlet K7M3QXA --ticket 1 --price-type concession --difference -8.00
holdfast order exchange hamlet K7M3QXA --add-on Parking=1 --by card --difference 8.00`,
})

// PreviewChange returns what ChangeOrder would do now. It holds and changes nothing.
var PreviewChange = define[ChangeRequest, ChangePreview](Row{Name: "previewChange",
	Route: "POST /events/{event}/orders/{order}/changes/preview", Roles: OrderEditors, Command: "order quote",
	Summary: "Show what an exchange or add-ons would cost",
})

// ChangeRequest names the tickets that end, and what changes. Select one new seat for each, or none to keep the seats.
// Price types, wheelchair spaces, add-ons and discounts stay unless others are asked for.
type ChangeRequest struct {
	OrderAction
	Tickets []string `json:"tickets,omitempty" cli:"ticket" help:"a ticket or add-on that ends, by its number, name or id"`
	All     bool     `json:"all,omitempty" help:"all valid tickets and add-ons that the buyer holds; refused if they are in several orders"`
	Date    string   `json:"date,omitempty" help:"the name or the id of another date of the show"`
	Selection
	PriceTypes []string `json:"price_types,omitempty" cli:"price-type,commas" help:"of the new tickets; by default those of the old ones"`
	AccessCode string   `json:"access_code,omitempty" help:"the customer's access code, for its price type and allocation; it counts as one use"`

	Discount
	By    string `json:"by,omitempty" help:"how you have taken the difference, or paid it out: cash, card or transfer"`
	Waive bool   `json:"waive,omitempty" help:"charge and refund nothing"`
	// The change is refused with holdfast.AmountMismatch if the difference is another now. It is required unless the difference
	// is 0 or waived, or the buyer pays it through a link.
	DifferenceMinor *int64 `json:"difference_minor,omitempty" cli:",signed" help:"the difference that the buyer has agreed to; negative for a refund"`
}

// ChangePreview is what a change would do.
type ChangePreview struct {
	Date     string            `json:"date"`              // the name of the date of the new seats
	Tickets  []string          `json:"tickets,omitempty"` // the names of those that end
	Seats    []Seat            `json:"seats"`             // the new seats and add-ons
	Currency holdfast.Currency `json:"currency"`
	OldMinor int64             `json:"old_minor"` // what was paid for the tickets that end, and is not refunded
	NewMinor int64             `json:"new_minor"` // what the new ones cost, with the discount, fees and tax
	// What the discount takes off the prices of the new ones.
	DiscountMinor int64          `json:"discount_minor,omitempty"`
	Notices       []ChangeNotice `json:"notices,omitempty"` // tell the buyer before the change
	// What the buyer pays or, if it is negative, gets back. It is 0 if it is waived.
	DifferenceMinor int64    `json:"difference_minor"`
	Payouts         []Payout `json:"payouts,omitempty"` // how a negative difference goes back
}

// ChangeNotice names something that a change does not keep, or leaves behind.
type ChangeNotice struct {
	// One of wheelchair_space_ends, companion_seat_ends, seat_differs, price_type_ends, discount_ends, transfer_ends,
	// companion_left_alone, add_on_left_alone, ticket_stays and refund_deducted.
	Kind string             `json:"kind"`
	Seat holdfast.SeatIndex `json:"seat"` // of the present ticket that it is about, on the old date
	Text string             `json:"text"`
}

// ChangeDate is ChangeOrder for another date, with the difference waived.
var ChangeDate = define[DateChange, Order](Row{Name: "changeDate",
	Route: "POST /events/{event}/orders/{order}/change-date", Roles: OrderEditors, Command: "order change-date",
	Summary: "Exchange tickets for another date, and waive the difference",
	Needs:   MasterKeys,
	Help:    `This is short for "order exchange" with --date and --waive.`,
	Example: "holdfast order change-date hamlet-2027-03-12-1930 K7M3QXA --date hamlet-2027-03-13-1930 --ticket 2 --to Stalls/C/7",
})

// DateChange names tickets and their new date.
type DateChange struct {
	OrderAction
	Date    string   `json:"date" cli:",required" help:"the name or the id of the other date"`
	Tickets []string `json:"tickets,omitempty" cli:"ticket" help:"a ticket's number or name; by default all valid ones"`
	Seats   []string `json:"seats,omitempty" cli:"to" help:"the new seat, one for each ticket; by default the same seats"`
}

// OrderLink leads to another order of the same purchase.
type OrderLink struct {
	// What the other order is: the origin that a change has made this one from, a successor that a change of this one has
	// made, or a more distant relative.
	Relation string   `json:"relation" jsonschema:"enum=origin,enum=successor,enum=relative"`
	Event    string   `json:"event"` // of the other order, like order and code
	Order    string   `json:"order"`
	Code     string   `json:"code"`
	Tickets  []string `json:"tickets,omitempty"` // the names of the exchanged tickets, in the earlier order; none for add-ons
	At       string   `json:"at"`                // RFC 3339, in UTC
	// The origin or the successor is no change: both orders were in one basket. The origin has the payment.
	SoldTogether bool `json:"sold_together,omitempty"`
}
