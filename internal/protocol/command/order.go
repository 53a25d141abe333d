package command

import (
	"cmp"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/role"
)

// This file has the commands that change an order after the sale.

// Refund refunds tickets, an amount or the fees of a purchase, all or nothing: see docs/concepts/money.md. Each ticket is refunded
// once, but an amount is refunded by every command that has an id of its own.
type Refund struct {
	Header `cbor:"-"`
	Order  holdfast.OrderID      `cbor:"1,keyasint,omitzero"`
	Reason holdfast.RefundReason `cbor:"2,keyasint,omitzero"`
	// ReturnSeats: put the seats back on sale now, without waiting for the bank. Otherwise they are blocked, as
	// are those of guests who are inside.
	ReturnSeats bool `cbor:"3,keyasint,omitzero"`
	// Seats: the seats of Order to refund. Without these and LinkedTickets, all that are not refunded yet.
	Seats []holdfast.SeatIndex `cbor:"4,keyasint,omitempty"`
	// ManualReference is set if the organizer has refunded the money directly. It is the reference of the bank transfer
	// or cash payment, at most ReferenceBytesMax bytes. If it is empty, the refund goes through the payment provider.
	// An order that was paid at the counter needs none: the sender pays out its refund.
	ManualReference string `cbor:"5,keyasint,omitzero" audit:"manual"`
	// Amount, if set, is what the buyer gets instead of what the tickets cost. The organizer keeps the rest.
	Amount holdfast.Money `cbor:"6,keyasint,omitzero"`
	// NoTickets: refund only Amount, and leave all tickets as they are.
	NoTickets bool `cbor:"7,keyasint,omitzero"`
	// EvenIfUsed: staff know that some of the tickets have entered. Otherwise the outcome is holdfast.TicketUsed.
	EvenIfUsed bool `cbor:"8,keyasint,omitzero"`
	// Method says how the sender has paid the money out. It makes the refund a manual one; 0 means the method
	// by which staff have taken the money, or else a bank transfer.
	Method holdfast.PaymentMethod `cbor:"9,keyasint,omitzero" audit:"by"`
	// Unless ExpectedMinor is 0, these are the amount and the manual method of a preview. If the refund would now have others,
	// the outcome is holdfast.AmountMismatch.
	ExpectedMinor  int64                  `cbor:"10,keyasint,omitzero"`
	ExpectedMethod holdfast.PaymentMethod `cbor:"11,keyasint,omitzero"`
	// OnlyFees refunds the fees of the open tickets of the order's whole purchase, and leaves the tickets as they are.
	OnlyFees bool `cbor:"12,keyasint,omitzero"`
	// WholePurchase: Amount may come from any order of the purchase, and a refund that names no ticket is of all its tickets.
	WholePurchase bool `cbor:"13,keyasint,omitzero"`
	// LinkedTickets are refunded together with Seats: at most holdfast.UnitsPerOrderMax open tickets of the purchase's other
	// orders. For any other ticket the outcome is holdfast.SeatNotInOrder.
	LinkedTickets []holdfast.TicketID `cbor:"14,keyasint,omitempty"`
	// OnlyDonation refunds the donation of the order's purchase, which no other refund touches.
	OnlyDonation bool `cbor:"18,keyasint,omitzero"`
	// AsCredit: the buyer has asked for credit instead of money. The sender must have checked that there is a voucher shop.
	AsCredit bool `cbor:"20,keyasint,omitzero"`
}

var _ = declare[Refund](73, "refund", owners|role.BoxOffice|role.Support, priority|audited|keyed)

// NamesTickets reports whether the command lists the tickets to refund.
func (c *Refund) NamesTickets() bool { return len(c.Seats)+len(c.LinkedTickets) > 0 }

func (c *Refund) Validate() error {
	switch {
	case c.Method > holdfast.ByBankTransfer:
		return validMethod(c.Method)
	case c.AsCredit && c.IsManual():
		return malformed("as_credit", "give neither a method nor a reference with it; nothing was refunded")
	case c.OnlyFees && (c.NoTickets || c.ReturnSeats || c.NamesTickets() || c.Amount != holdfast.Money{}):
		return malformed("only_fees", "give neither tickets nor an amount with it; nothing was refunded")
	case c.OnlyDonation && (c.OnlyFees || c.NoTickets || c.ReturnSeats || c.NamesTickets() || c.Amount != holdfast.Money{}):
		return malformed("only_donation", "give neither tickets, fees nor an amount with it; nothing was refunded")
	case c.NoTickets && c.Amount == holdfast.Money{}:
		return malformed("tickets", "give all, some tickets or an amount; nothing was refunded")
	case c.Amount != holdfast.Money{} && c.Amount.AmountMinor <= 0:
		return malformed("amount_minor", "it must be more than 0; nothing was refunded")
	case len(c.LinkedTickets) > holdfast.UnitsPerOrderMax:
		return malformed("tickets", "give at most %d of other orders; nothing was refunded", holdfast.UnitsPerOrderMax)
	case c.NoTickets && (c.NamesTickets() || c.ReturnSeats):
		return malformed("seats", "a refund without tickets can neither name seats nor return them")
	case c.Amount != holdfast.Money{}:
		if err := validMoney(c.Amount); err != nil {
			return err
		}
	}
	return cmp.Or(
		inRange("reason", c.Reason, holdfast.RefundBuyer, holdfast.RefundOrganizer),
		validSeats(c.Seats, 0, holdfast.UnitsPerOrderMax),
		validText("reference", c.ManualReference, 0, ReferenceBytesMax),
	)
}

// ReferenceBytesMax is the maximum length of the reference for a refund that was paid manually, such as by bank
// transfer.
const ReferenceBytesMax = 64

// EmailOrder sends the buyer a message about the order's current state, with the link to the tickets. EmailHash
// identifies the recipient's email address; if it is zero, the order's current address is used. Another address is also
// given to the linked orders.
type EmailOrder struct {
	Header    `cbor:"-"`
	Order     holdfast.OrderID   `cbor:"1,keyasint,omitzero"`
	EmailHash holdfast.EmailHash `cbor:"2,keyasint,omitzero" audit:"-"`
}

var _ = declare[EmailOrder](80, "email_order", sellers|role.Support, audited|keyed)

// AuditValues shows that the order got an address, but not which.
func (c *EmailOrder) AuditValues() map[string]any {
	values := map[string]any{"order": c.Order}
	if c.EmailHash != (holdfast.EmailHash{}) {
		values["new_address"] = true
	}
	return values
}

// ReseatOrder atomically moves tickets of an order to other available seats. Each ticket keeps its price and price type.
type ReseatOrder struct {
	Header `cbor:"-"`
	Order  holdfast.OrderID     `cbor:"1,keyasint,omitzero"`
	From   []holdfast.SeatIndex `cbor:"2,keyasint,omitempty"`
	// To: the ticket for seat From[i] moves to seat To[i].
	To    []holdfast.SeatIndex `cbor:"3,keyasint,omitempty"`
	Block bool                 `cbor:"4,keyasint,omitzero"` // take the old seats off sale
}

var _ = declare[ReseatOrder](110, "reseat_order", owners|role.BoxOffice|role.Support, audited|keyed)

func (c *ReseatOrder) Validate() error {
	if len(c.From) == 0 || len(c.From) != len(c.To) {
		return malformed("seats", "%d old and %d new seats; give one new seat for each old one", len(c.From), len(c.To))
	}
	return cmp.Or(validSeats(c.From, 1, holdfast.UnitsPerOrderMax), validSeats(c.To, 1, holdfast.UnitsPerOrderMax))
}

// ReturnOrder refunds an order, including its fees, at the request of a buyer whose event was postponed. The purchase's
// other orders for that date go along, if they can be returned. See Postponement.
type ReturnOrder struct {
	Header `cbor:"-"`
	Order  holdfast.OrderID `cbor:"1,keyasint,omitzero"`
	// AsCredit: the buyer wants credit instead of money. The sender must have checked that there is a voucher shop.
	AsCredit bool `cbor:"2,keyasint,omitzero"`
	// OnlyRefunds returns no ticket, and applies the choice to the purchase's refunds that holdfast.Refund.MayBecomeCredit. Without
	// AsCredit, those that wait for the choice go to the provider now.
	OnlyRefunds bool `cbor:"3,keyasint,omitzero"`
}

var _ = declare[ReturnOrder](111, "return_order", frontends, priority)

// IsManual reports whether the sender says that they have paid the money out themselves.
func (c *Refund) IsManual() bool { return c.ManualReference != "" || c.Method != 0 }

func validMethod(method holdfast.PaymentMethod) error {
	return inRange("by", method, 0, holdfast.ByBankTransfer)
}

// WithdrawConsent records that the buyer of an order's purchase wants no marketing. It is for cluster version 1: customer.Store.Convert
// copies it to their record. Repeating it changes nothing.
type WithdrawConsent struct {
	Header `cbor:"-"`
	Order  holdfast.OrderID `cbor:"1,keyasint,omitzero"`
}

var _ = declare[WithdrawConsent](22, "withdraw_consent", sellers|role.Support, audited)
