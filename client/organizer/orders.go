package organizer

import (
	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// GetOrder reads an order, and the purchase that it belongs to. Viewers do not get its buyer.
var GetOrder = define[OrderRef, Order](Row{Name: "getOrder", Route: "GET /events/{event}/orders/{order}",
	Roles: FigureReaders, Command: "order show",
	Summary: "Read an order with its buyer, its tickets, its ledger and its whole purchase",
	Needs:   MasterKeys | Secret,
	Example: `holdfast order show hamlet ord_0000018b0a5e4f1c9d2a6b3c8e7f0011
holdfast order show hamlet K7M3QXA`,
})

// ListOrders lists orders, oldest first. A page of a list by status or metadata compares at most 5,000 orders, so it can be short
// or empty although there are more.
var ListOrders = define[OrderListRequest, OrderList](Row{Name: "listOrders", Route: "GET /events/{event}/orders",
	Roles: OrderReaders, Command: "order list",
	Summary: "List the orders of an event, oldest first"})

// ListOrderChanges lists the orders that have changed since a cursor, each as it is now, in the order of their latest
// changes. The response always has a cursor to go on with, which stays valid across a failover and a migration of the event.
// Every sale and every change of an order's state, money, buyer, seats or tickets counts. Scans at the door do not.
var ListOrderChanges = define[OrderListRequest, OrderList](
	Row{Name: "listOrderChanges", Route: "GET /events/{event}/order-changes",
		Roles: OrderReaders, Command: "order changes",
		Summary: "List the orders that have changed since a cursor",
		OnePage: true,
		Needs:   MasterKeys,
		Help: `Each order is as it is now, and the cursor for the next call follows. Without --cursor the list begins with the
oldest change. No change is missed, also across a failover or a migration of the event.`,
		Example: "holdfast order changes hamlet --cursor evt_1.1798312345678000 -o json",
	},
)

// ListAllOrderChanges is ListOrderChanges for all events of the organization, offloaded ones included. A page has orders
// of at most 25 events, so it can be shorter than the limit, or empty, although there are more.
var ListAllOrderChanges = define[FeedRequest, OrderList](
	Row{Name: "listAllOrderChanges", Route: "GET /order-changes",
		Roles: OrderReaders, Command: "order feed",
		Summary: "List the orders of all events that have changed since a cursor",
		OnePage: true,
		Needs:   MasterKeys,
		Help: `Each order is as it is now, and the cursor for the next call follows. Without --cursor the list begins with the
oldest change. No change is missed or repeated, also when an event is offloaded or migrates to another shard.`,
		Example: `holdfast order feed --since 2027-03-01T00:00:00Z
holdfast order feed --cursor gxpYm0wFAIGDGwAGY5Ddp-4AAQA -o json`,
	},
)

// FeedRequest asks for a page of the organization's order feed.
type FeedRequest struct {
	Cursor string `json:"-" query:"cursor"`
	Limit  int    `json:"-" query:"limit"`
	Since  string `json:"-" query:"since" help:"without a cursor, begin at this time, such as 2027-03-01T00:00:00Z"`
}

// OrderListRequest asks for a page of orders.
type OrderListRequest struct {
	EventRef
	Cursor string `json:"-" query:"cursor"`
	Limit  int    `json:"-" query:"limit"`
	OrderFilter
}

// OrderFilter selects the orders that match all of its fields. Give the same filter for every page of a list.
type OrderFilter struct {
	Status     string `json:"-" query:"status" help:"only orders that have this status, such as paid, invoice_open or refunded"`
	SoldFrom   string `json:"-" query:"sold_from" help:"only orders sold at this time or later, such as 2027-03-01T00:00:00Z"`
	SoldBefore string `json:"-" query:"sold_before" help:"only orders sold before this time"`
	Metadata   string `json:"-" query:"metadata" help:"only orders with this metadata: KEY=VALUE, or KEY for any value"`
}

// OrderList is a page of orders.
type OrderList struct {
	Items []Order `json:"items"`
	Paging
}

// SearchOrders finds orders, oldest first. It uses POST to keep buyers' names out of URLs.
var SearchOrders = define[OrderSearch, OrderList](Row{Name: "searchOrders", Route: "POST /events/{event}/orders/search",
	Roles: OrderReaders, Command: "order find",
	Summary: "Find orders by name, address, seat, code, reference or state"})

// OrderSearch asks for a page of the orders that match.
type OrderSearch struct {
	EventRef
	Cursor string `json:"-" query:"cursor"`
	Limit  int    `json:"-" query:"limit"`
	// Parts of a name or an address, a seat or a row, the code of an order or a ticket, or a payment's reference.
	Query string `json:"query,omitempty"`
	// One of capturing, paid, unpaid, refunded, cancelled, exchanged, disputed, refund_due, refund_pending,
	// refund_failed, refund_unassigned, invoice_open and email_failed.
	State string `json:"state,omitempty"`
}

// OrderStates lists the states that a search can ask for. Do not modify it.
var OrderStates = []string{"capturing", "paid", "unpaid", "refunded", "cancelled", "exchanged", "disputed", "refund_due",
	"refund_pending", "refund_failed", "refund_unassigned", "invoice_open", "email_failed"}

// ExportOrders downloads all orders that match, from one consistent state. Viewers do not get the buyers.
var ExportOrders = define[OrderExport, File](Row{Name: "exportOrders", Route: "POST /events/{event}/orders/export",
	Roles: FigureReaders, Command: "order list",
	Summary: "Download all orders that match",
	Needs:   MasterKeys,
})

// OrderExport asks for the orders that match, as in a search.
type OrderExport struct {
	EventRef
	Query  string `json:"query,omitempty" cli:"-"`
	State  string `json:"state,omitempty" help:"only orders in this state, such as paid, unpaid, refunded or refund_failed"`
	Format string `json:"format,omitempty"` // csv, xlsx, table, or json with one order a line, which is the default
	OrderFilter
}

// Refund records a refund, which a frontend then makes at the payment provider.
var Refund = define[RefundRequest, Order](Row{Name: "refund", Route: "POST /events/{event}/orders/{order}/refunds",
	Roles: OrderEditors, Command: "order refund",
	Summary: "Refund an order, some of its tickets, or an amount",
	Needs:   MasterKeys,
	Help: `When this has succeeded the refund is recorded, and a frontend makes it at the payment provider. The seats are on
sale again at once, unless --keep-seats blocks them. Tickets that have entered need --even-if-used.

With --reason buyer the event's rules decide whether fees are kept; with --reason organizer fees are refunded too.

--amount alone refunds that much, up to what was paid, and leaves the tickets valid. Each run refunds it again, so use
--key or --command-id to repeat one whose result is unknown. With --seat, --ticket or --all the buyer gets the amount
instead of what the tickets cost. Without any of the four, all tickets are refunded.

With the purchase's own code, all tickets include those of its exchanges and add-ons. --purchase does the same for the
code of a later order, and lets an amount come from any order. --ticket takes the name of any ticket of the purchase.
Such a refund is made as a whole or not at all, and sends one email.

With --manual you have returned the money yourself, and the provider is not asked. For a refund that is due
or has failed, use "order pay-out".`,
	Example: `holdfast order refund hamlet K7M3QXA --seat 105/A/2 --reason organizer --keep-seats
holdfast order refund hamlet K7M3QXA --ticket 2 --preview
holdfast order refund hamlet K7M3QXA --amount 5.00`,
})

// PreviewRefund returns what Refund would do now, and changes nothing.
var PreviewRefund = define[RefundRequest, RefundPreview](
	Row{Name: "previewRefund", Route: "POST /events/{event}/orders/{order}/refunds/preview",
		Roles: OrderEditors, Command: "order refund",
		Summary: "Show what a refund would give the buyer"},
)

// RefundRequest has one of all, tickets, seats, only_fees and only_donation, or only an amount.
type RefundRequest struct {
	OrderAction

	All          bool     `json:"all,omitempty" help:"all tickets that are left: of the purchase, or of one later order if you name that"`
	Tickets      []string `json:"tickets,omitempty" cli:"ticket" help:"each by its number in the order, or by the name or id of any ticket of the purchase"`
	Seats        []string `json:"seats,omitempty" cli:"seat" help:"each as SECTION/ROW/NUMBER, or one ticket of a ticket type or add-on"`
	OnlyFees     bool     `json:"only_fees,omitempty" help:"only the booking fees, of the whole purchase; all tickets stay valid"`
	OnlyDonation bool     `json:"only_donation,omitempty" help:"only the donation, which other refunds leave alone"`
	// What the buyer gets instead of what the tickets cost. Without tickets, they all stay valid.
	AmountMinor *int64 `json:"amount_minor,omitempty" help:"what the buyer gets, such as 12.50"`
	KeepSeats   bool   `json:"keep_seats,omitempty" help:"block the seats instead of putting them on sale again"`
	EvenIfUsed  bool   `json:"even_if_used,omitempty" help:"also refund tickets that have entered; the seats of guests who are inside are blocked"`
	// How you have paid the money out yourself. The default is the payment method of a sale at the counter, and otherwise transfer.
	By       string `json:"by,omitempty" help:"you have paid it out yourself: cash, card or transfer"`
	AsCredit bool   `json:"as_credit,omitempty" help:"the buyer has asked for credit instead of money, which is emailed as a gift voucher"`
	// Who asked: buyer, the default, for whom the event's rules may keep fees; or organizer.
	Reason string `json:"reason,omitempty" help:"who asked: buyer, the default, or organizer"`
	// The reference of your own bank transfer or cash payment, without the buyer's name. The provider then refunds nothing.
	ManualReference string `json:"manual_reference,omitempty" cli:"manual" help:"the reference of your bank transfer or cash payment, without the buyer's name"`
	CommandID       string `json:"command_id,omitempty" help:"retry a command whose outcome is unknown, if it had no idempotency key"`
	// The amount of a preview, and the method of its first payout with the state paid.
	// The refund is refused with holdfast.AmountMismatch if it would now have others.
	ExpectedMinor  *int64 `json:"expected_minor,omitempty" help:"refuse it unless the buyer gets this amount, as in a preview"`
	ExpectedMethod string `json:"expected_paid_out,omitempty" help:"with the expected amount: the method by which the preview had you pay out, if any"`
	// With all: the tickets of every order of the purchase. With an amount: what this order cannot cover comes from the others.
	Purchase bool `json:"purchase,omitempty" help:"all tickets, or the amount, of the whole purchase with its exchanges and add-ons"`
}

// RefundPreview is what a refund would do.
type RefundPreview struct {
	Amount    holdfast.Money `json:"amount"`           // for the buyer
	KeptMinor int64          `json:"kept_minor"`       // for the organizer
	Tickets   []string       `json:"tickets"`          // names
	Orders    []string       `json:"orders,omitempty"` // the ids of the purchase's orders that it changes
	// Of those tickets: the ones that have entered, whose guests are still inside, and that friends of the buyer hold.
	Used        []string     `json:"used,omitempty"`
	Inside      []string     `json:"inside,omitempty"`
	Transferred []string     `json:"transferred,omitempty"`
	Parts       []RefundPart `json:"parts"`             // they add up to the amount
	Payouts     []Payout     `json:"payouts,omitempty"` // how the money goes back; the rest of the amount lowers an open invoice
	// ImportedMinor is what imported tickets of the refund have cost elsewhere. holdfast pays nothing for them.
	ImportedMinor int64 `json:"imported_minor,omitempty"`
}

// RefundPart is a part of a refund's amount.
type RefundPart struct {
	Kind        string `json:"kind"`           // ticket, order_fee, kept_fees, kept_price, refunded_fees, credit, chargeback, rounding or donation
	Seat        string `json:"seat,omitempty"` // of a ticket
	AmountMinor int64  `json:"amount_minor"`   // negative for what the buyer does not get
}

// Reseat moves tickets to available seats, all of them or none, and emails the buyer. Tickets keep their prices.
var Reseat = define[ReseatRequest, Order](Row{Name: "reseat", Route: "POST /events/{event}/orders/{order}/reseat",
	Roles: OrderEditors, Command: "order change",
	Summary: "Reseat tickets",
	Needs:   MasterKeys,
})

// ReseatRequest has one new seat for each old one.
type ReseatRequest struct {
	OrderAction
	From    []string `json:"from,omitempty" cli:"seat" help:"the old seats, each as SECTION/ROW/NUMBER, or the name of a ticket type"`
	Tickets []string `json:"tickets,omitempty" cli:"ticket" help:"instead of the old seats: each by its number in the order, its name or its id"`
	To      []string `json:"to" help:"the new seats, one for each old one"`
	Block   bool     `json:"block,omitempty" help:"take the old seats off sale"`
}

// EmailOrder sends the buyer the order and the link to its tickets again.
var EmailOrder = define[OrderAction, Order](Row{Name: "emailOrder", Route: "POST /events/{event}/orders/{order}/email",
	Roles: OrderEditors, Command: "order resend",
	Summary: "Email the tickets to the buyer again",
	Needs:   MasterKeys,
})

// ChangeBuyer corrects the buyer of the whole purchase, and emails the order.
// A new address makes earlier links and codes invalid.
var ChangeBuyer = define[BuyerChange, Order](
	Row{Name: "changeBuyer", Route: "POST /events/{event}/orders/{order}/buyer",
		Roles: OrderEditors, Command: "order change",
		Summary: "Correct the buyer's name or address, the name on a ticket, or their invoice"},
)

// BuyerChange has the values to replace.
type BuyerChange struct {
	OrderAction
	Name  string `json:"name,omitempty"`
	Email string `json:"email,omitempty"`
	// The addressee of the invoice. With it, the order's receipt is an invoice, under the same number.
	Billing *Billing `json:"billing,omitempty" cli:"-"`
	// These two put another name on a personalized ticket.
	Ticket     holdfast.TicketNumber `json:"ticket,omitempty" help:"the number of a personalized ticket in its order, from 1"`
	TicketName string                `json:"ticket_name,omitempty" help:"the new name on that ticket"`
}
