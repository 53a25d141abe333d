package organizer

import (
	"fmt"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// This file has the one JSON form of an order and of a ticket. The API and webhooks have all of it. The API for buyers has
// OrderBasics and Ticket. Amounts are in minor units of the order's currency.

// OrderBasics is the part of an order that its buyer sees too.
type OrderBasics struct {
	Order      string `json:"order"` // its id
	Code       string `json:"code"`  // a short name to read aloud, such as K7M3QXA; it opens no order
	Event      string `json:"event"` // its id
	EventName  string `json:"event_name"`
	EventTitle string `json:"event_title"`
	SoldAt     string `json:"sold_at"` // RFC 3339, in UTC
	// The order's page. The buyer's link has the tickets. Roles that may change the order get one that works for 15
	// minutes, and shows the page without codes or forms.
	URL string `json:"url,omitempty"`

	// The first that applies of refund_failed, disputed, refund_due, refund_pending, unpaid, invoice_open, capturing, paid,
	// exchanged, refunded and cancelled. Pages and reports show the same.
	Status       string       `json:"status"`
	State        string       `json:"state" jsonschema_extras:"enumOf=OrderState"`
	Disputed     bool         `json:"disputed"`
	TicketsValid bool         `json:"tickets_valid"` // at least one ticket has the status valid
	Seats        []TicketSeat `json:"seats"`         // those of the tickets, except seats that are on sale again

	Amount       holdfast.Money `json:"amount"`                  // as sold; refunds do not change it
	OrderFee     *Amounts       `json:"order_fee,omitempty"`     // it, the tickets and the donation add up to the amount
	DonatedMinor int64          `json:"donated_minor,omitempty"` // as sold
	holdfast.Balance

	Links []OrderLink `json:"links,omitempty"` // the orders that exchanges and add-ons have linked to it, oldest first
}

// Order is an order with its buyer, its tickets and its ledger.
type Order struct {
	OrderBasics

	Buyer   string   `json:"buyer"`
	Name    string   `json:"name,omitempty"`
	Email   string   `json:"email,omitempty"`
	Contact string   `json:"contact,omitempty"`
	Answers []Answer `json:"answers,omitempty"`
	Billing *Billing `json:"billing,omitempty"` // if an invoice was asked for
	// An email to this address has bounced or was given up. Correcting the address or sending the tickets again clears it.
	EmailFailed bool `json:"email_failed,omitempty"`

	Kind string `json:"kind"` // how it was sold; it never changes
	// The payment methods after corrections: payment, cash, card, transfer, invoice, voucher or exchange; or else free or complimentary.
	PaidBy  []string         `json:"paid_by"`
	Cashier string           `json:"cashier,omitempty"` // who sold it at the box office
	Payment string           `json:"payment,omitempty"`
	Attempt holdfast.Attempt `json:"attempt,omitempty"`
	Promo   string           `json:"promo,omitempty"`

	// What your programs keep with the purchase. All its orders have the same, and buyers do not see it.
	Metadata holdfast.Metadata `json:"metadata,omitempty"`

	LineItems     []LineItem `json:"line_items,omitempty"`
	CapturedMinor int64      `json:"captured_minor"`

	Payments []OrderPayment `json:"payments"` // oldest first, like Refunds
	Refunds  []OrderRefund  `json:"refunds"`

	Tickets []OrderTicket `json:"tickets"`
	Ledger  []LedgerEntry `json:"ledger"`

	// The whole purchase, of which this order is one sale. getOrder always has it, and findOrders if it has several orders.
	Purchase *Purchase `json:"purchase,omitempty"`

	Shard holdfast.ShardID `json:"shard"`
	Index uint64           `json:"index"` // the log position at which it was read: the larger one is newer
}

// LineItem is one part of an order's amount.
type LineItem struct {
	Kind        string `json:"kind"`
	AmountMinor int64  `json:"amount_minor"`
}

// Billing is the addressee of an invoice. Each text is one line of at most 200 characters.
type Billing struct {
	Name    string `json:"name"` // of a company or a person
	Address string `json:"address"`
	TaxID   string `json:"tax_id,omitempty"` // such as a VAT number
}

// Answer is the answer of a ticket's holder, or of the buyer, to a question of the checkout, which may have been removed
// since.
type Answer struct {
	Question string `json:"question"`
	Seat     string `json:"seat,omitempty"` // if it was asked for each ticket
	Answer   string `json:"answer"`
}

// Seat is a seat's number and its name, such as "101, row A, seat 12".
type Seat struct {
	Index     holdfast.SeatIndex `json:"index"`
	Label     string             `json:"label"`
	PriceType string             `json:"price_type,omitempty"` // such as child, if the event has price types
}

func (s Seat) String() string {
	text := s.Label
	if text == "" {
		text = fmt.Sprintf("unit %d", s.Index)
	}
	if s.PriceType != "" {
		text += " (" + s.PriceType + ")"
	}
	return text
}

// Amounts is holdfast.Amounts with its total.
type Amounts struct {
	PriceMinor       int64 `json:"price_minor"`
	DiscountMinor    int64 `json:"discount_minor"`
	FeesMinor        int64 `json:"fees_minor"`
	TaxMinor         int64 `json:"tax_minor"`
	TaxIncludedMinor int64 `json:"tax_included_minor"`
	TotalMinor       int64 `json:"total_minor"` // the sum of the others, except for tax_included_minor
}

// TicketSeat is the seat of a ticket, with what that costs.
type TicketSeat struct {
	Seat
	Section string `json:"section"`
	Row     string `json:"row,omitempty"`
	Number  string `json:"number,omitempty"`
	Tier    string `json:"tier"`
	AddOn   bool   `json:"add_on,omitempty"` // an add-on, such as parking; not valid for entry
	// What the ticket costs, with its discount, fees and tax. In an order it never changes.
	PriceMinor int64 `json:"price_minor"`
}

// Ticket is the part of a ticket that its holder sees too. A refunded ticket stays in its order, even if its seat was sold
// again.
type Ticket struct {
	ID      string     `json:"id"`
	Name    string     `json:"name"` // the order's code and the ticket's number, such as K7M3QXA-2
	Status  string     `json:"status" jsonschema_extras:"enumOf=TicketStatus"`
	Version uint32     `json:"version"` // rises when the ticket is reseated or is reissued; the code of a lower one is not valid
	Seat    TicketSeat `json:"seat"`
	// What its holder can do now: transfer, resell, withdraw_resale, return and exchange. What staff can: staff_exchange,
	// staff_reseat and staff_refund.
	Actions []string `json:"actions"`
	// Days has the names of the days on each of which it enters, if the event lists days.
	Days []string `json:"days,omitempty"`
	// Voucher is set if it is a gift voucher or credit. It then admits nobody.
	Voucher *VoucherBalance `json:"voucher,omitempty"`
}

// VoucherBalance is what is left of a voucher.
type VoucherBalance struct {
	ValueMinor    int64  `json:"value_minor"`
	BalanceMinor  int64  `json:"balance_minor"`         // 0 once it is refunded or has expired
	ReservedMinor int64  `json:"reserved_minor"`        // the part of the balance that checkouts have reserved
	ValidUntil    string `json:"valid_until,omitempty"` // its last day, such as 2030-03-12; absent if it never expires
}

// OrderTicket is a ticket as it was sold, with its current seat and status.
type OrderTicket struct {
	Ticket
	Refunded    bool `json:"refunded,omitempty"`
	Ended       bool `json:"ended,omitempty"`       // refunded, exchanged, or cancelled with its order
	Transferred bool `json:"transferred,omitempty"` // a friend of the buyer holds it
	// HolderName and HolderEmail are those of that friend. Webhooks, searches and paged lists lack them.
	HolderName  string  `json:"holder_name,omitempty"`
	HolderEmail string  `json:"holder_email,omitempty"`
	TaxBps      uint16  `json:"tax_bps"` // the tax rate of its price; fees may have another
	Amounts     Amounts `json:"amounts"`

	Import *TicketImport `json:"import,omitempty"` // absent unless it was sold elsewhere
}

// TicketImport is the origin of an imported ticket.
type TicketImport struct {
	ID         string `json:"id"`          // the name of its seller, a colon, and its id there
	PriceMinor int64  `json:"price_minor"` // which no other amount includes
	State      string `json:"state"`       // valid, due, suspended or cancelled
}

// LedgerEntry is a ledger entry. AmountMinor is the sum that it is about, and the other amounts say how it changes the
// organizer's revenue.
type LedgerEntry struct {
	Kind          string     `json:"kind"`
	At            string     `json:"at"` // RFC 3339, in UTC
	AmountMinor   int64      `json:"amount_minor"`
	Tickets       []string   `json:"tickets,omitempty"`        // names
	Receipt       string     `json:"receipt,omitempty"`        // the number of its receipt or credit note
	Taxes         []TaxTotal `json:"taxes,omitempty"`          // the change of the revenue, by tax rate
	DonationMinor int64      `json:"donation_minor,omitempty"` // part of the price and the total, and not of the taxes
	Amounts
}
