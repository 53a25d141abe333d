package command

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// This file has the commands that change an order after the sale.

// Refund refunds an order, some of its tickets, or an amount: see docs/concepts/money.md. Each ticket is refunded once, but an
// amount is refunded by every command that has an id of its own.
type Refund struct {
	Header `cbor:"-"`
	Order  holdfast.OrderID      `cbor:"1,keyasint,omitzero"`
	Reason holdfast.RefundReason `cbor:"2,keyasint,omitzero"`
	// ReturnSeats: put the seats back on sale now, without waiting for the bank. Otherwise they are blocked, as
	// are those of guests who are inside.
	ReturnSeats bool `cbor:"3,keyasint,omitzero"`
	// Seats: the seats to refund; empty means all that are not refunded yet.
	Seats []holdfast.SeatIndex `cbor:"4,keyasint,omitempty"`
	// ManualReference is set if the organizer has refunded the money directly. It is the reference of the bank transfer
	// or cash payment, at most ReferenceBytesMax bytes. If it is empty, the refund goes through the payment provider.
	// An order that was paid at the counter needs none: the sender pays out its refund.
	ManualReference string `cbor:"5,keyasint,omitzero" audit:"by_hand"`
	// Amount, if set, is what the buyer gets instead of what the tickets cost. The organizer keeps the rest.
	Amount holdfast.Money `cbor:"6,keyasint,omitzero"`
	// NoTickets: refund only Amount, and leave all tickets as they are. With a ManualReference in place of an Amount, the
	// command only records that the organizer has paid out what they owed after a cancellation or a return.
	NoTickets bool `cbor:"7,keyasint,omitzero"`
	// EvenIfUsed: staff know that some of the tickets have entered. Otherwise the outcome is holdfast.TicketUsed.
	EvenIfUsed bool `cbor:"8,keyasint,omitzero"`
	// Way says how the sender has paid the money out. It makes the refund a manual one; 0 means the way
	// in which staff have taken the money, or else a transfer.
	Way holdfast.PaymentWay `cbor:"9,keyasint,omitzero" audit:"by"`
	// Unless ExpectedMinor is 0, these are the amount and the PaidOut of a preview. If the refund would now have others,
	// the outcome is holdfast.AmountMismatch.
	ExpectedMinor   int64               `cbor:"10,keyasint,omitzero"`
	ExpectedPaidOut holdfast.PaymentWay `cbor:"11,keyasint,omitzero"`
}

func (c *Refund) Validate() error {
	switch {
	case c.Way > holdfast.ByTransfer:
		return validWay(c.Way)
	case c.NoTickets && c.Amount == holdfast.Money{} && !c.IsManual():
		return malformed("tickets", "give all, some tickets or an amount; nothing was refunded")
	case c.Amount != holdfast.Money{} && c.Amount.AmountMinor <= 0:
		return malformed("amount_minor", "it must be more than 0; nothing was refunded")
	case c.NoTickets && (len(c.Seats) > 0 || c.ReturnSeats):
		return malformed("seats", "a refund without tickets can neither name seats nor return them")
	case c.Amount != holdfast.Money{}:
		if err := validMoney(c.Amount); err != nil {
			return err
		}
	}
	return cmp.Or(
		inRange("reason", c.Reason, holdfast.RefundBuyer, holdfast.RefundOrganizer),
		validSeats(c.Seats, 0, holdfast.UnitsPerHoldMax),
		validText("reference", c.ManualReference, 0, ReferenceBytesMax),
	)
}

// PaysOutOwed reports whether the command refunds nothing new, and only records that the organizer has paid out what they
// owed.
func (c *Refund) PaysOutOwed() bool {
	return c.NoTickets && c.Amount == holdfast.Money{} && c.IsManual()
}

// ReferenceBytesMax is the maximum length of the reference for a refund that was paid manually, such as by bank
// transfer.
const ReferenceBytesMax = 64

// MailOrder sends the buyer a message about the order's current state, with the link to the tickets. MailHash
// identifies the recipient's mail address; if it is zero, the order's current address is used.
type MailOrder struct {
	Header   `cbor:"-"`
	Order    holdfast.OrderID  `cbor:"1,keyasint,omitzero"`
	MailHash holdfast.MailHash `cbor:"2,keyasint,omitzero" audit:"-"`
}

// AuditValues shows that the order got an address, but not which.
func (c *MailOrder) AuditValues() map[string]any {
	values := map[string]any{"order": c.Order}
	if c.MailHash != (holdfast.MailHash{}) {
		values["new_address"] = true
	}
	return values
}

// ReseatOrder atomically moves tickets of an order to other free seats. Each ticket keeps its price and price type.
type ReseatOrder struct {
	Header `cbor:"-"`
	Order  holdfast.OrderID     `cbor:"1,keyasint,omitzero"`
	From   []holdfast.SeatIndex `cbor:"2,keyasint,omitempty"`
	// To: the ticket for seat From[i] moves to seat To[i].
	To    []holdfast.SeatIndex `cbor:"3,keyasint,omitempty"`
	Block bool                 `cbor:"4,keyasint,omitzero"` // take the old seats off sale
}

func (c *ReseatOrder) Validate() error {
	if len(c.From) == 0 || len(c.From) != len(c.To) {
		return malformed("seats", "%d old and %d new seats; give one new seat for each old one", len(c.From), len(c.To))
	}
	return cmp.Or(validSeats(c.From, 1, holdfast.UnitsPerHoldMax), validSeats(c.To, 1, holdfast.UnitsPerHoldMax))
}

// MoveTickets atomically replaces tickets of an order by those of a staff hold for another date of the show. The hold
// becomes an order of the same buyer, which costs nothing: see docs/concepts/money.md.
type MoveTickets struct {
	Header `cbor:"-"`
	Order  holdfast.OrderID `cbor:"1,keyasint,omitzero"`
	// Tickets[i] is replaced by the i-th unit of the hold To. Both must be extras, or neither.
	Tickets []holdfast.TicketNumber `cbor:"2,keyasint,omitempty"`
	To      holdfast.HoldID         `cbor:"3,keyasint,omitzero"`
	// MailHash identifies the buyer's address on the other date. Without it, the new order gets no mails.
	MailHash holdfast.MailHash `cbor:"4,keyasint,omitzero" audit:"-"`
}

func (c *MoveTickets) Validate() error {
	err := inRange("tickets", len(c.Tickets), 1, holdfast.UnitsPerHoldMax)
	for i := 0; err == nil && i < len(c.Tickets); i++ {
		err = validTicket(c.Tickets[i])
		if slices.Contains(c.Tickets[:i], c.Tickets[i]) {
			err = malformed("tickets", "ticket %d stands twice", c.Tickets[i])
		}
	}
	return err
}

// AuditValues shows the tickets as numbers, and the new order.
func (c *MoveTickets) AuditValues() map[string]any {
	return map[string]any{"order": c.Order, "tickets": fmt.Sprint(c.Tickets), "to": c.To.Order()}
}

// ReturnOrder refunds an order, including its fees, at the request of a buyer whose event was postponed. See
// Postponement.
type ReturnOrder struct {
	Header `cbor:"-"`
	Order  holdfast.OrderID `cbor:"1,keyasint,omitzero"`
}

// IsManual reports whether the sender says that they have paid the money out themselves.
func (c *Refund) IsManual() bool { return c.ManualReference != "" || c.Way != 0 }

func validWay(way holdfast.PaymentWay) error { return inRange("by", way, 0, holdfast.ByTransfer) }
