package organizer

import "github.com/holdfast-db/holdfast/fsm/holdfast"

// This file has payment links, with which a customer of the box office pays online: see docs/organizers/box-office.md.

// SendPaymentLink holds seats as Sell takes them, and returns a link to the checkout. There is no order until it is paid. A
// repeat with the same idempotency key within 24 hours returns the first link.
var SendPaymentLink = define[PaymentLinkRequest, PaymentLink](Row{Name: "sendPaymentLink",
	Route: "POST /events/{event}/payment-links", Roles: SeatManagers, Command: "payment-link send",
	Summary: "Hold seats for a customer, and send a link to pay for them online",
	Needs:   MasterKeys | Secret,
	Help: `With --email the first line of standard input is the customer's address, and the second the name. Without it, pass
the printed link on yourself.`,
	Example: "holdfast payment-link send hamlet --best 2 --discount-percent 10 --valid-for 2h --email < customer.txt",
})

// PaymentLinkRequest is a sale whose customer pays online. They answer the event's questions at the checkout.
type PaymentLinkRequest struct {
	EventAction
	Selection
	PriceTypes []string `json:"price_types,omitempty" cli:"price-type,commas" help:"the price types of the tickets, in their order"`
	AccessCode string   `json:"access_code,omitempty" help:"the customer's access code, for its price type and allocation; it counts as one use"`
	Hold       string   `json:"hold,omitempty" help:"an open hold of the box office, instead of a selection"`
	Discount
	TotalMinor *int64 `json:"total_minor,omitempty" help:"send it only if the tickets cost this, such as 98.00"`
	LinkValidity

	Name  string `json:"name,omitempty" cli:"-"`
	Email string `json:"email,omitempty" cli:"-"` // gets the link; without it, no email is sent
	// Billing is the addressee of the invoice, unless the customer enters another at the checkout.
	Billing   *Billing `json:"billing,omitempty" cli:"-"`
	Reference string   `json:"reference,omitempty" help:"such as a purchase order's number; it is stored permanently, so leave out names"`
}

// LinkValidity says how long a payment link holds its seats. It never does so beyond the end of the event.
type LinkValidity struct {
	ValidFor string `json:"valid_for,omitempty" help:"how long the seats are held, from 1m to 168h; by default 24h"`
}

// SendChangeLink is ChangeOrder for a buyer who pays the difference online. The link goes to the address of the purchase, and
// the old tickets stay valid until it is paid.
var SendChangeLink = define[ChangeLinkRequest, PaymentLink](Row{Name: "sendChangeLink",
	Route: "POST /events/{event}/orders/{order}/payment-links", Roles: SeatManagers, Command: "payment-link exchange",
	Summary: "Hold an upgrade or add-ons for a buyer, and send a link to pay the difference online",
	Needs:   Secret,
	Example: "holdfast payment-link exchange hamlet K7M3QXA --ticket 2 --seat Stalls/C/7",
})

// ChangeLinkRequest is a change with a difference to pay. It has neither by nor waive.
type ChangeLinkRequest struct {
	ChangeRequest
	LinkValidity
}

// ListPaymentLinks lists the open links of an event and the latest that have ended, holdfast.PaymentLinksMax at most.
var ListPaymentLinks = define[EventRef, PaymentLinks](Row{Name: "listPaymentLinks",
	Route: "GET /events/{event}/payment-links", Roles: SeatManagers, Command: "payment-link list",
	Summary: "List the payment links of an event, the newest first",
	Needs:   MasterKeys | Secret,
})

// ResendPaymentLink leaves the link's deadline as it is.
var ResendPaymentLink = define[PaymentLinkAction, PaymentLink](Row{Name: "resendPaymentLink",
	Route: "POST /events/{event}/payment-links/{hold}/resend", Roles: SeatManagers, Command: "payment-link resend",
	Summary: "Email an open payment link again",
})

// CancelPaymentLink works even while the customer is paying. Money that still arrives is refunded.
var CancelPaymentLink = define[PaymentLinkAction, PaymentLink](Row{Name: "cancelPaymentLink",
	Route: "POST /events/{event}/payment-links/{hold}/cancel", Roles: SeatManagers, Command: "payment-link cancel",
	Summary: "Cancel a payment link, release its seats, and tell the customer",
})

// PaymentLinkAction names a payment link by its hold.
type PaymentLinkAction struct {
	EventAction
	Hold string `json:"-" path:"hold"`
}

// PaymentLinks is a list of payment links.
type PaymentLinks struct {
	Links []PaymentLink `json:"links"`
}

// PaymentLink lets its holder pay for one hold, and do nothing else.
type PaymentLink struct {
	Hold  string `json:"hold"`
	Event string `json:"event"` // the name of the date of its seats
	// An outdated link still holds seats, but its change is no longer possible for its amount: cancel it.
	State   string         `json:"state" jsonschema:"enum=open,enum=paid,enum=expired,enum=cancelled,enum=outdated"`
	Amount  holdfast.Money `json:"amount"`
	Changes string         `json:"changes,omitempty"` // the id of the order that it changes; none for a sale
	Order   string         `json:"order,omitempty"`   // the id of the order that its payment has made
	Cashier string         `json:"cashier,omitempty"`
	SentAt  string         `json:"sent_at"` // RFC 3339, in UTC
	Emails  int            `json:"emails"`  // how often it was emailed

	URL         string `json:"url,omitempty"` // only while its seats are held, like the following
	Seats       []Seat `json:"seats,omitempty"`
	RemainingMs int64  `json:"remaining_ms,omitempty"`
	Name        string `json:"name,omitempty"`
	Email       string `json:"email,omitempty"`
	// "bounced" if an email to the address has failed within 90 days, or "complained" if it has reported one as spam.
	EmailProblem string `json:"email_problem,omitempty"`
}
