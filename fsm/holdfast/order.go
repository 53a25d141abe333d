package holdfast

import (
	"fmt"
	"slices"
	"time"
)

// Order is a purchase, which is created when a hold is sold. Amounts are in minor units (such as cents) of
// Amount.Currency.
type Order struct {
	ID       OrderID
	Event    EventRef    `cbor:"-"`
	Seats    []SeatIndex // the seats that the order has now, including refunded ones that are not back on sale
	Amount   Money
	SaleKind SaleKind
	Payment  string // the provider's id of the payment, or the reference that staff gave, such as an invoice's
	Attempt  Attempt
	State    OrderState

	// The fields below are not set in the Order that Client.Sell returns; use GetOrder to read them.
	Code OrderCode
	// Tickets has every ticket that was sold: Tickets[i] has the number i+1. Together with OrderFee they add up to
	// Amounts, whose total is Amount. Refunds change none of these amounts.
	Tickets []Ticket
	// OrderFee is the fee for the whole order, with its tax. It is refunded with the last ticket.
	OrderFee Amounts `cbor:",omitzero"`
	Amounts  Amounts
	Entries  []LedgerEntry // the order's ledger, oldest first; the first entry is the sale
	// Transfers has every offer of one of the tickets to a friend, oldest first.
	Transfers []Transfer `cbor:",omitempty"`

	// PaidBy is set if the tickets came from another date. It leads to the order that has their money, from which their
	// refunds are paid. MovedTo has the orders that replace tickets of this one, oldest first. If a ticket has moved
	// several times, the order that paid for it lists each step.
	PaidBy  *DateMove  `cbor:",omitempty"`
	MovedTo []DateMove `cbor:",omitempty"`
	// PayerByHand says that PaidBy was not paid through the provider. PayerOwes says that staff have yet to pay out this
	// order's refund, which the Ledger of PaidBy has as owed.
	PayerByHand, PayerOwes bool `cbor:",omitzero"`
	// Cashier names the user or operator who sold the order, as the audit log does. It is empty for a sale in the shop.
	Cashier string `cbor:",omitzero"`
	// InvoiceOpen is true until the order's invoice is paid or cancelled. The tickets are valid meanwhile.
	InvoiceOpen bool `cbor:",omitzero"`

	Buyer  BuyerID
	SoldAt time.Time // by the shard's wall clock
	Ledger Ledger    // ledger of the order's payment
	// ReturnUntil is the deadline for returning the order because of a postponement. It may have passed. It is zero if
	// the order was bought after the latest postponement, or if that allows no returns.
	ReturnUntil time.Time
	// RemainingMinor is Amount minus refunds, chargebacks and kept fees (Ledger.RetainedFees). For an unpaid order, it
	// is the amount to pay.
	RemainingMinor int64
	// Disputed is true while the buyer's bank disputes the payment, and after a lost dispute. The tickets are
	// suspended.
	Disputed bool `cbor:",omitzero"`
	// Deadline is the time until which the buyer can retry the payment of an unpaid order.
	Deadline      Clock          `cbor:",omitzero"`
	Promo         PromoCode      `cbor:",omitzero"`
	MailHash      MailHash       `cbor:",omitzero"`
	FailedRefunds []FailedRefund `cbor:",omitzero"` // money still owed to the buyer; included in Ledger.Owed
	// ManualRefunds lists the refunds made outside the payment provider, oldest first. They are included in
	// Ledger.Refunded.
	ManualRefunds []ManualRefund `cbor:",omitzero"`
	EventVersion  uint32         // version of the event's spec
	// TicketVersion is incremented when the buyer's email address changes. Links and ticket codes with a lower ticket
	// version are no longer valid.
	TicketVersion uint16 `cbor:",omitzero"`

	LogPosition LogPosition `cbor:"-"`
}

// TicketID returns the id of one of the order's tickets.
func (o *Order) TicketID(t Ticket) TicketID { return TicketID{o.ID, t.Number} }

// InvoiceDueMinor returns what the buyer still has to pay of an open invoice, and otherwise 0.
func (o *Order) InvoiceDueMinor() int64 {
	if !o.InvoiceOpen {
		return 0
	}
	return o.RemainingMinor + o.Ledger.RetainedFees
}

// DateMove links an order to an order for another date of its show, after tickets have moved.
type DateMove struct {
	Event EventID // of the other order, like Order and Code
	Order OrderID
	Code  OrderCode
	// Tickets[i] is the number that ticket i+1 of the later order has in the earlier order.
	Tickets []TicketNumber
	At      time.Time // by the shard's wall clock
}

// FailedRefund is a refund that failed permanently. The organizer still owes the money, and can send it again with
// RetryEffect, or pay it in another way and call MarkRefunded.
type FailedRefund struct {
	Effect      EffectID
	AmountMinor int64
	Code        string // the provider's error code
}

// ManualRefund is money that the organizer returned by other means than the payment provider.
type ManualRefund struct {
	At          time.Time // when the refund was recorded, by the shard's wall clock
	AmountMinor int64
	Way         PaymentWay
	Author      string // who recorded it; as in the audit log
	Reference   string
}

// SaleKind says how an order is paid.
type SaleKind uint8

// The ways in which an order can be paid.
const (
	SoldByPayment     SaleKind = 1 // paid through an attempt started by BeginPayment
	SoldWithoutCharge SaleKind = 2 // the total is 0: no payment
	SoldByInvoice     SaleKind = 3 // the organizer collects the money, or has done so outside the shop
	SoldForCash       SaleKind = 4
	SoldByCard        SaleKind = 5 // on the venue's own terminal
	SoldComplimentary SaleKind = 6 // given away: the whole price is booked as a discount
	SoldByMove        SaleKind = 7 // the tickets came from another date, and Order.PaidBy has their money; Sell refuses it
)

var saleKindNames = []string{"", "payment", "free", "invoice", "cash", "card", "complimentary", "move"}

func (k SaleKind) String() string { return enumName(saleKindNames, "sale_kind_", uint8(k)) }

// Valid reports whether k is one of the constants.
func (k SaleKind) Valid() bool { return k >= SoldByPayment && k <= SoldByMove }

// ByStaff reports whether only staff can sell in this way. The payment provider has no part in such a sale.
func (k SaleKind) ByStaff() bool { return k >= SoldByInvoice && k <= SoldComplimentary }

// ParseStaffSaleKind reads the name of a way in which staff can sell. Its error is of kind Invalid, for the field "by".
func ParseStaffSaleKind(name string) (SaleKind, error) {
	if i := slices.Index(saleKindNames, name); i > 0 && SaleKind(i).ByStaff() {
		return SaleKind(i), nil
	}
	return 0, &Error{Kind: Invalid, Field: "by",
		Message: fmt.Sprintf("%.40q is no way of payment: use cash, card, invoice or complimentary", name)}
}

// PaymentWay says how money moves between staff and a customer. It need not be the way in which the order was sold.
type PaymentWay uint8

// The ways. The numbers are stored and sent on the wire.
const (
	InCash     PaymentWay = 1
	ByCard     PaymentWay = 2 // on the venue's own terminal
	ByTransfer PaymentWay = 3
)

var paymentWayNames = []string{"", "cash", "card", "transfer"}

func (w PaymentWay) String() string { return enumName(paymentWayNames, "payment_way_", uint8(w)) }

// MarshalText returns the way's name, such as cash.
func (w PaymentWay) MarshalText() ([]byte, error) { return []byte(w.String()), nil }

// ParsePaymentWay is the inverse of String; the empty name gives 0. Its error is of kind Invalid, for the field "by".
func ParsePaymentWay(name string) (PaymentWay, error) {
	if i := slices.Index(paymentWayNames, name); i >= 0 {
		return PaymentWay(i), nil
	}
	return 0, &Error{Kind: Invalid, Field: "by",
		Message: fmt.Sprintf("%.40q is no way of payment: use cash, card or transfer", name)}
}

// WayAtCounter returns how a cashier has taken the money of such a sale, or 0 if none has.
func (k SaleKind) WayAtCounter() PaymentWay {
	switch k {
	case SoldForCash:
		return InCash
	case SoldByCard:
		return ByCard
	}
	return 0
}

// StaffBuyer returns the buyer of a hold that staff have made for a customer. Each such hold has a buyer of its own.
func (id HoldID) StaffBuyer() BuyerID { return BuyerID(id) }
