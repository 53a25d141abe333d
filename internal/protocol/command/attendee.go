package command

import (
	"cmp"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// AssignTickets makes the attendee that a buyer has named the holder of some tickets, and sends them one email. It is a transfer
// that needs no acceptance, for a ticket that has had no transfer yet, or whose attendee's email has bounced. With the buyer's own
// address, it gives such a ticket back.
type AssignTickets struct {
	Header    `cbor:"-"`
	Order     holdfast.OrderID   `cbor:"1,keyasint,omitzero"`
	EmailHash holdfast.EmailHash `cbor:"2,keyasint,omitzero"`
	Tickets   []AssignedTicket   `cbor:"3,keyasint,omitempty"`
}

// AssignedTicket is one ticket of AssignTickets. Its fields are as in StartTransfer.
type AssignedTicket struct {
	Ticket   holdfast.TicketNumber `cbor:"1,keyasint,omitzero"`
	Version  uint32                `cbor:"2,keyasint,omitzero"`
	Transfer holdfast.TransferID   `cbor:"3,keyasint,omitzero"`
	Person   []byte                `cbor:"4,keyasint,omitempty"`
}

// AssignedTicketsMax limits the tickets of one AssignTickets. Their personal data together is limited to holdfast.PersonBytesMax.
const AssignedTicketsMax = 64

var _ = declare[AssignTickets](15, "assign_tickets", frontends, 0)

func (c *AssignTickets) Validate() error {
	if c.EmailHash == (holdfast.EmailHash{}) {
		return malformed("email_hash", "it is missing")
	}
	personBytes := 0
	for _, t := range c.Tickets {
		if !t.Transfer.Hold().IsTransfer() {
			return malformed("transfer", "%s is not the id of a transfer", t.Transfer)
		}
		if err := validTicket(t.Ticket); err != nil {
			return err
		}
		personBytes += len(t.Person)
	}
	return cmp.Or(inRange("tickets", len(c.Tickets), 1, AssignedTicketsMax), inRange("person", personBytes, 0, holdfast.PersonBytesMax))
}
