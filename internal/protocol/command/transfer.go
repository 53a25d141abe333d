package command

import (
	"cmp"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/role"
)

// This file has the commands that transfer a ticket, and those that return it for resale: see docs/concepts/money.md.
//
// The sender checks that the person who asks holds the ticket, and names the version that the ticket had then. The shard
// refuses with holdfast.TicketChanged if the ticket has changed hands since.

// StartTransfer starts the transfer of a ticket to a friend. It stays valid for its holder until the friend accepts.
type StartTransfer struct {
	Header   `cbor:"-"`
	Order    holdfast.OrderID      `cbor:"1,keyasint,omitzero"`
	Ticket   holdfast.TicketNumber `cbor:"2,keyasint,omitzero"`
	Version  uint32                `cbor:"3,keyasint,omitzero"`
	Transfer holdfast.TransferID   `cbor:"4,keyasint,omitzero"` // new: see holdfast.NewTransferID
	// EmailHash identifies the friend's address, and Person has it, encrypted. Without them the friend gets no emails.
	EmailHash holdfast.EmailHash `cbor:"5,keyasint,omitzero"`
	Person    []byte             `cbor:"6,keyasint,omitempty"`
}

var _ = declare[StartTransfer](105, "start_transfer", frontends, keyed)

func (c *StartTransfer) Validate() error {
	if !c.Transfer.Hold().IsTransfer() {
		return malformed("transfer", "%s is not the id of a transfer", c.Transfer)
	}
	return cmp.Or(validTicket(c.Ticket), inRange("person", len(c.Person), 0, holdfast.PersonBytesMax))
}

// CancelTransfer ends a transfer that is not accepted, and deletes the friend's address.
type CancelTransfer struct {
	Header   `cbor:"-"`
	Order    holdfast.OrderID    `cbor:"1,keyasint,omitzero"`
	Transfer holdfast.TransferID `cbor:"2,keyasint,omitzero"`
}

var _ = declare[CancelTransfer](106, "cancel_transfer", frontends, keyed)

// AcceptTransfer gives the ticket of a pending transfer to the friend, and raises its version: the old code is no longer valid.
type AcceptTransfer struct {
	Header   `cbor:"-"`
	Order    holdfast.OrderID    `cbor:"1,keyasint,omitzero"`
	Transfer holdfast.TransferID `cbor:"2,keyasint,omitzero"`
	// Person, if set, replaces the friend's encrypted data with data that has their name too.
	Person []byte `cbor:"3,keyasint,omitempty"`
}

var _ = declare[AcceptTransfer](107, "accept_transfer", frontends, 0)

func (c *AcceptTransfer) Validate() error {
	return inRange("person", len(c.Person), 0, holdfast.PersonBytesMax)
}

// RecallTicket gives a ticket that was transferred back to the order's buyer, with a new code. Staff use it if a ticket
// has reached the wrong person.
type RecallTicket struct {
	Header `cbor:"-"`
	Order  holdfast.OrderID      `cbor:"1,keyasint,omitzero"`
	Ticket holdfast.TicketNumber `cbor:"2,keyasint,omitzero"`
}

var _ = declare[RecallTicket](113, "recall_ticket", owners|role.BoxOffice|role.Support, audited|keyed)

func (c *RecallTicket) Validate() error { return validTicket(c.Ticket) }

// ReturnTicket puts the seat of a ticket back on sale. The ticket is refunded when the seat is sold again.
type ReturnTicket struct {
	Header  `cbor:"-"`
	Order   holdfast.OrderID      `cbor:"1,keyasint,omitzero"`
	Ticket  holdfast.TicketNumber `cbor:"2,keyasint,omitzero"`
	Version uint32                `cbor:"3,keyasint,omitzero"`
	// AsCredit is as in ReturnOrder.
	AsCredit bool `cbor:"4,keyasint,omitzero"`
}

var _ = declare[ReturnTicket](108, "return_ticket", frontends, keyed)

func (c *ReturnTicket) Validate() error { return validTicket(c.Ticket) }

// WithdrawReturn makes a returned ticket valid again, if its seat is available.
type WithdrawReturn struct {
	Header `cbor:"-"`
	Order  holdfast.OrderID      `cbor:"1,keyasint,omitzero"`
	Ticket holdfast.TicketNumber `cbor:"2,keyasint,omitzero"`
}

var _ = declare[WithdrawReturn](109, "withdraw_return", frontends, keyed)

func (c *WithdrawReturn) Validate() error { return validTicket(c.Ticket) }

func validTicket(number holdfast.TicketNumber) error {
	return inRange("ticket", number, 1, holdfast.UnitsPerOrderMax)
}

// A repeated request has a new id for the transfer, and a newly encrypted address. It finds the ticket's version and its open
// transfer as they are then.

func (c *StartTransfer) clearRandomFields() {
	c.Version = 0
	c.Transfer = holdfast.TransferID{}
	c.Person = nil
}

func (c *CancelTransfer) clearRandomFields() { c.Transfer = holdfast.TransferID{} }
func (c *ReturnTicket) clearRandomFields()   { c.Version = 0 }
