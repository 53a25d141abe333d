package holdfast

import (
	"fmt"
	"slices"
	"time"
)

// Order is one sale of a Purchase, for one date. It is created when a hold is sold. Amounts are in minor units (such as cents) of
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
	// Amounts, whose total is Amount less DonatedMinor. Refunds change none of these amounts.
	Tickets []Ticket
	// OrderFee is the fee for the whole order, with its tax. It is refunded with the last ticket of the purchase.
	OrderFee Amounts `cbor:",omitzero"`
	Amounts  Amounts
	Entries  []LedgerEntry // the order's ledger, oldest first; the first entry is the sale
	// DonatedMinor is what the buyer gave on top at the sale. Balance.DonationMinor is what has not gone back of it.
	DonatedMinor int64 `cbor:",omitzero"`
	// Transfers has every transfer of one of the tickets to a friend, oldest first.
	Transfers []Transfer `cbor:",omitempty"`

	// ExternalCodes has every external code that its tickets have had, by ticket number.
	ExternalCodes map[TicketNumber][]ExternalCode `cbor:",omitempty" json:"-"`

	// SeasonTicket is set if the order's ticket is one game of that season ticket: see TicketGame.
	SeasonTicket TicketID `cbor:",omitzero"`
	// Links leads to all other orders that changes have linked to this one, oldest first, and then to its pending change.
	Links []OrderLink `cbor:",omitempty"`

	// Metadata is that of the whole purchase, or nil.
	Metadata Metadata `cbor:",omitempty" json:",omitempty"`

	Status   OrderStatus
	Balance  Balance
	Payments []OrderPayment `cbor:",omitempty"` // oldest first
	Refunds  []Refund       `cbor:",omitempty"` // those that were granted on this order, oldest first

	// The deadlines of the tickets' actions: see Allows. Zero means none.
	TransferUntil, ResaleUntil, ExchangeUntil time.Time `cbor:",omitzero"`
	// MayBuyAddOns is true if the buyer can buy add-ons for the order's tickets now.
	MayBuyAddOns bool `cbor:",omitzero"`
	// Cashier names the user or operator who sold the order, as the audit log does. It is empty for a sale in the shop.
	Cashier string `cbor:",omitzero"`
	// InvoiceOpen is true until the order's invoice is paid or cancelled. The tickets are valid meanwhile.
	InvoiceOpen bool `cbor:",omitzero"`

	Buyer  BuyerID
	SoldAt time.Time // by the shard's wall clock
	Ledger Ledger    `cbor:",omitzero"` // of the order's payment at the provider; zero if it has none
	// ReturnUntil is the deadline for returning the order because of a postponement. It may have passed. It is zero if
	// the order was bought after the latest postponement, or if that allows no returns.
	ReturnUntil time.Time
	// RemainingMinor is Amount minus the donation, refunds, exchanges, chargebacks and Balance.KeptMinor. For an unpaid order, it
	// is the amount to pay.
	RemainingMinor int64
	// Disputed is true while the buyer's bank disputes the payment, and after a lost dispute. The tickets are
	// suspended.
	Disputed bool `cbor:",omitzero"`
	// Deadline is the time until which the buyer can retry the payment of an unpaid order.
	Deadline     Clock     `cbor:",omitzero"`
	Promo        PromoCode `cbor:",omitzero"`
	EmailHash    EmailHash `cbor:",omitzero"`
	EventVersion uint32    // version of the event's spec
	// TicketVersion is incremented when the buyer's email address changes. Links and ticket codes with a lower ticket
	// version are no longer valid.
	TicketVersion uint16 `cbor:",omitzero"`
	// EmailRound rises when the buyer's address changes or the order is emailed again. EmailFailed is true if an email to the
	// buyer has bounced or was dead-lettered since then.
	EmailRound  uint16 `cbor:",omitzero"`
	EmailFailed bool   `cbor:",omitzero"`
	// ConsentWithdrawnAt is when the buyer said that they want no marketing, if that was before the upgrade from v0.1.0.
	// Later withdrawals are in the record of the customer: see organizer.GetCustomer.
	ConsentWithdrawnAt time.Time `cbor:",omitzero"`

	LogPosition LogPosition `cbor:"-"`
}

// TicketID returns the id of one of the order's tickets.
func (o *Order) TicketID(t Ticket) TicketID { return TicketID{o.ID, t.Number} }

// SaleKind says how an order was sold, and never changes. Order.PaidBy says how it is paid now.
type SaleKind uint8

// The ways in which an order can be paid.
const (
	SoldByPayment     SaleKind = 1 // paid through an attempt started by BeginPayment
	SoldWithoutCharge SaleKind = 2 // the total is 0: no payment
	SoldByInvoice     SaleKind = 3 // the organizer collects the money, or has done so outside the shop
	SoldForCash       SaleKind = 4
	SoldByCard        SaleKind = 5  // on the venue's own terminal
	SoldComplimentary SaleKind = 6  // given away: the whole price is booked as a discount
	SoldByExchange    SaleKind = 7  // the tickets that it replaces have paid for all of it; Sell refuses it
	SoldElsewhere     SaleKind = 8  // imported from another seller, who has its money; Sell refuses it
	SoldByTransfer    SaleKind = 9  // the money of a bank transfer at the checkout has made it; Sell refuses it
	SoldByVoucher     SaleKind = 10 // vouchers have paid for all of it; Sell gives it in place of SoldWithoutCharge
	SoldAsCredit      SaleKind = 11 // a voucher in place of a refund; Sell refuses it
)

var saleKindNames = []string{"", "payment", "free", "invoice", "cash", "card", "complimentary", "exchange", "import", "transfer",
	"voucher", "credit"}

func (k SaleKind) String() string { return enumName(saleKindNames, "sale_kind_", uint8(k)) }

// Valid reports whether k is one of the constants.
func (k SaleKind) Valid() bool { return k >= SoldByPayment && k <= SoldAsCredit }

// ByStaff reports whether only staff can sell in this way. The payment provider has no part in such a sale.
func (k SaleKind) ByStaff() bool { return k >= SoldByInvoice && k <= SoldComplimentary }

// Method returns the method of the money that staff take in a sale of this kind.
func (k SaleKind) Method() PaymentMethod {
	switch k {
	case SoldForCash:
		return InCash
	case SoldByCard:
		return ByCard
	}
	return External
}

// ParseStaffSaleKind reads the name of a payment method with which staff can sell. Its error is of kind Invalid, for the field "by".
func ParseStaffSaleKind(name string) (SaleKind, error) {
	if i := slices.Index(saleKindNames, name); i > 0 && SaleKind(i).ByStaff() {
		return SaleKind(i), nil
	}
	return 0, &Error{Kind: Invalid, Field: "by",
		Message: fmt.Sprintf("%.40q is not a payment method: use cash, card, invoice or complimentary", name)}
}

// StaffBuyer returns the buyer of a hold that staff have made for a customer. Each such hold has a buyer of its own.
func (id HoldID) StaffBuyer() BuyerID { return BuyerID(id) }
