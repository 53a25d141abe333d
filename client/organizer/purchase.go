package organizer

import "github.com/holdfast-db/holdfast/fsm/holdfast"

// Purchase is an order together with the exchanges and add-ons that followed it, as the pages for buyers and staff show it.
// It is the same for each of its orders.
type Purchase struct {
	ID     string   `json:"id"`     // of its first order
	Code   string   `json:"code"`   // of its first order; the buyer knows the purchase by it
	Orders []string `json:"orders"` // their ids, oldest first
	Status string   `json:"status"` // as for an order, but never exchanged

	// The price of what the buyer has now. The line items add up to the total.
	LineItems         []PurchaseLineItem `json:"line_items"`
	Total             holdfast.Money     `json:"total"`
	FeesIncludedMinor int64              `json:"fees_included_minor,omitempty"` // without the tax on top of them
	TaxIncludedMinor  int64              `json:"tax_included_minor,omitempty"`
	holdfast.Balance

	Tickets  []PurchaseTicket  `json:"tickets"`  // in the order of sale, including those that have ended
	Payments []PurchasePayment `json:"payments"` // oldest first, like Refunds; buyers do not get authors and references
	Refunds  []PurchaseRefund  `json:"refunds"`
}

// PurchaseLineItem is one line of a purchase's price breakdown.
type PurchaseLineItem struct {
	Text        string `json:"text"`
	Date        string `json:"date,omitempty"`  // in words; only if the tickets are for several dates
	Count       int    `json:"count,omitempty"` // of tickets or add-ons
	AmountMinor int64  `json:"amount_minor"`
}

// PurchaseTicket is a ticket, with the order and the event that requests about it must name.
type PurchaseTicket struct {
	Ticket
	Order      string `json:"order"`
	EventName  string `json:"event_name"`
	Ended      bool   `json:"ended,omitempty"`       // it was refunded, exchanged or cancelled
	ReplacedBy string `json:"replaced_by,omitempty"` // the name of the ticket for which it was exchanged
}

// PurchasePayment is a payment, with the order in which it has its number.
type PurchasePayment struct {
	Order string `json:"order"`
	OrderPayment
}

// PurchaseRefund is a refund, with the order in which it has its number.
type PurchaseRefund struct {
	Order string `json:"order"`
	OrderRefund
}
