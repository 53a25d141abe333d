package organizer

import (
	"fmt"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// This file has the JSON form of an order. Amounts are in minor units of the order's currency.

// Order is an order with its buyer, its tickets and its ledger.
type Order struct {
	Order           string           `json:"order"`
	Code            string           `json:"code"`
	Event           string           `json:"event"`
	Buyer           string           `json:"buyer"`
	Name            string           `json:"name,omitempty"`
	Mail            string           `json:"mail,omitempty"`
	Page            string           `json:"page,omitempty"` // opens the tickets; only for roles that may change the order
	Answers         []Answer         `json:"answers,omitempty"`
	Seats           []Seat           `json:"seats"`
	Amount          holdfast.Money   `json:"amount"`
	Kind            string           `json:"kind"`
	Cashier         string           `json:"cashier,omitempty"`           // who sold it at the box office
	InvoiceDueMinor int64            `json:"invoice_due_minor,omitempty"` // what is still to be paid of an open invoice
	Payment         string           `json:"payment,omitempty"`
	Attempt         holdfast.Attempt `json:"attempt,omitempty"`
	SoldAt          string           `json:"sold_at"` // RFC 3339, in UTC
	Shard           holdfast.ShardID `json:"shard"`
	Index           uint64           `json:"index"`

	State string `json:"state"`
	// Status is the state, unless refund_failed, disputed, refund_pending or invoice_open applies.
	Status           string     `json:"status"`
	LineItems        []LineItem `json:"lines,omitempty"`
	CapturedMinor    int64      `json:"captured_minor"`
	OwedMinor        int64      `json:"owed_minor"`
	RefundedMinor    int64      `json:"refunded_minor"`
	ChargedBackMinor int64      `json:"charged_back_minor"`
	Disputed         bool       `json:"disputed"`
	Contact          string     `json:"contact,omitempty"`

	FailedRefunds []FailedRefund `json:"failed_refunds,omitempty"` // their amounts count towards OwedMinor
	ManualRefunds []ManualRefund `json:"manual_refunds,omitempty"` // their amounts count towards RefundedMinor

	Promo string `json:"promo,omitempty"`

	// If the tickets came from another date: the order that has paid for them, and from which their refunds come.
	PaidBy  *DateMove  `json:"paid_by,omitempty"`
	MovedTo []DateMove `json:"moved_to,omitempty"` // the orders that replace tickets of this one, oldest first

	Records
}

// LineItem is one part of an order's amount.
type LineItem struct {
	Kind        string `json:"kind"`
	AmountMinor int64  `json:"amount_minor"`
}

// Answer is the buyer's answer to a question of the checkout, which may have been removed since.
type Answer struct {
	Question string `json:"question"`
	Seat     string `json:"seat,omitempty"` // if it was asked for each ticket
	Answer   string `json:"answer"`
}

// FailedRefund is a refund that the provider has not made.
type FailedRefund struct {
	Effect      string `json:"effect"`
	AmountMinor int64  `json:"amount_minor"`
	Code        string `json:"code,omitempty"`
}

// ManualRefund is a refund that the organizer paid outside the provider, for example by bank transfer.
type ManualRefund struct {
	At          string `json:"at"`
	AmountMinor int64  `json:"amount_minor"`
	Author      string `json:"author,omitempty"`
	Reference   string `json:"reference"`
}

// Seat is a seat's number and its name, such as "101, row A, seat 12".
type Seat struct {
	Seat      holdfast.SeatIndex `json:"seat"`
	Label     string             `json:"label,omitempty"`
	PriceType string             `json:"price_type,omitempty"`
}

func (s Seat) String() string {
	text := s.Label
	if text == "" {
		text = fmt.Sprintf("unit %d", s.Seat)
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

// OrderTicket is a ticket as it was sold, with its current seat and status.
type OrderTicket struct {
	ID        string             `json:"id"`
	Name      string             `json:"name"`
	Status    string             `json:"status"`
	Version   uint32             `json:"version"`
	Seat      holdfast.SeatIndex `json:"seat"`
	Label     string             `json:"label"`
	PriceType string             `json:"price_type,omitempty"`
	Refunded  bool               `json:"refunded,omitempty"`
	PassedOn  bool               `json:"passed_on,omitempty"` // a friend of the buyer holds it
	// HolderName and HolderMail are those of that friend. Webhooks, searches and paged lists lack them.
	HolderName string `json:"holder_name,omitempty"`
	HolderMail string `json:"holder_mail,omitempty"`
	Extra      bool   `json:"extra,omitempty"`
	TaxBps     uint16 `json:"tax_bps"` // the tax rate of its price; fees may have another
	Amounts
}

// LedgerEntry is a ledger entry. AmountMinor is the sum that it is about, and the other amounts say how it changes the
// organizer's revenue.
type LedgerEntry struct {
	Kind        string     `json:"kind"`
	AtMs        int64      `json:"at_ms"`
	AmountMinor int64      `json:"amount_minor"`
	Tickets     []string   `json:"tickets,omitempty"` // names
	Receipt     string     `json:"receipt,omitempty"` // the number of its receipt or credit note
	Taxes       []TaxTotal `json:"taxes,omitempty"`   // the change of the revenue, by tax rate
	Amounts
}

// Records has the tickets and the ledger of an order. The tickets and the order fee add up to the order's amount.
type Records struct {
	Tickets  []OrderTicket `json:"tickets"`
	OrderFee *Amounts      `json:"order_fee,omitempty"`
	Ledger   []LedgerEntry `json:"ledger"`
}
