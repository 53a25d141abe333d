package command

import (
	"cmp"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// This file has the commands that pass a ticket on, and those that return it for resale: see docs/concepts/money.md.
//
// The sender checks that the person who asks holds the ticket, and names the version that the ticket had then. The shard
// refuses with holdfast.TicketChanged if the ticket has changed hands since.

// OfferTicket offers a ticket to a friend. It stays valid for its holder until the friend accepts.
type OfferTicket struct {
	Header   `cbor:"-"`
	Order    holdfast.OrderID      `cbor:"1,keyasint,omitzero"`
	Ticket   holdfast.TicketNumber `cbor:"2,keyasint,omitzero"`
	Version  uint32                `cbor:"3,keyasint,omitzero"`
	Transfer holdfast.TransferID   `cbor:"4,keyasint,omitzero"` // new: see holdfast.NewTransferID
	// MailHash identifies the friend's address, and Person has it, encrypted. Without them the friend gets no mails.
	MailHash holdfast.MailHash `cbor:"5,keyasint,omitzero"`
	Person   []byte            `cbor:"6,keyasint,omitempty"`
}

func (c *OfferTicket) Validate() error {
	if !c.Transfer.Hold().IsTransfer() {
		return malformed("transfer", "%s is not the id of a transfer", c.Transfer)
	}
	return cmp.Or(validTicket(c.Ticket), inRange("person", len(c.Person), 0, holdfast.PersonBytesMax))
}

// WithdrawOffer ends an offer that is not accepted, and deletes the friend's address.
type WithdrawOffer struct {
	Header   `cbor:"-"`
	Order    holdfast.OrderID    `cbor:"1,keyasint,omitzero"`
	Transfer holdfast.TransferID `cbor:"2,keyasint,omitzero"`
}

// AcceptTicket gives an offered ticket to the friend, and raises its version: the old code is no longer valid.
type AcceptTicket struct {
	Header   `cbor:"-"`
	Order    holdfast.OrderID    `cbor:"1,keyasint,omitzero"`
	Transfer holdfast.TransferID `cbor:"2,keyasint,omitzero"`
	// Person, if set, replaces the friend's encrypted data with data that has their name too.
	Person []byte `cbor:"3,keyasint,omitempty"`
}

func (c *AcceptTicket) Validate() error {
	return inRange("person", len(c.Person), 0, holdfast.PersonBytesMax)
}

// RecallTicket gives a ticket that was passed on back to the order's buyer, with a new code. Staff use it if a ticket
// has reached the wrong person.
type RecallTicket struct {
	Header `cbor:"-"`
	Order  holdfast.OrderID      `cbor:"1,keyasint,omitzero"`
	Ticket holdfast.TicketNumber `cbor:"2,keyasint,omitzero"`
}

func (c *RecallTicket) Validate() error { return validTicket(c.Ticket) }

// ReturnTicket puts the seat of a ticket back on sale. The ticket is refunded when the seat is sold again.
type ReturnTicket struct {
	Header  `cbor:"-"`
	Order   holdfast.OrderID      `cbor:"1,keyasint,omitzero"`
	Ticket  holdfast.TicketNumber `cbor:"2,keyasint,omitzero"`
	Version uint32                `cbor:"3,keyasint,omitzero"`
}

func (c *ReturnTicket) Validate() error { return validTicket(c.Ticket) }

// WithdrawReturn makes a returned ticket valid again, if its seat is free.
type WithdrawReturn struct {
	Header `cbor:"-"`
	Order  holdfast.OrderID      `cbor:"1,keyasint,omitzero"`
	Ticket holdfast.TicketNumber `cbor:"2,keyasint,omitzero"`
}

func (c *WithdrawReturn) Validate() error { return validTicket(c.Ticket) }

func validTicket(number holdfast.TicketNumber) error {
	return inRange("ticket", number, 1, holdfast.UnitsPerHoldMax)
}

// A repeated request has a new id for the offer, and a newly encrypted address. It finds the ticket's version and its open
// offer as they are then.

func (c *OfferTicket) clearRandomFields() {
	c.Version = 0
	c.Transfer = holdfast.TransferID{}
	c.Person = nil
}

func (c *WithdrawOffer) clearRandomFields() { c.Transfer = holdfast.TransferID{} }
func (c *ReturnTicket) clearRandomFields()  { c.Version = 0 }
