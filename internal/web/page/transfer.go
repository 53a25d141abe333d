package page

import (
	"io"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// ChangeTicketView is the page on which a ticket is transferred or returned: /o/ORDER/tickets/NUMBER. Its deadlines are
// in words, and empty if there is none.
type ChangeTicketView struct {
	Frame
	Unsellable bool // the event takes returns, but the public could not buy this seat
	Event      EventHead
	Seat       Seat
	Action     string // where the forms are posted
	Tickets    string // the page from which the visitor came

	CanTransfer   bool
	TransferUntil string
	Email         string            // as it was entered
	Errors        map[string]string // by the field's name
	// PendingUntil is set while a transfer is open. PendingTo is its address, if this frontend may read that.
	PendingUntil, PendingTo string

	CanReturn    bool
	ReturnUntil  string
	OnSaleFrom   string // set if an allocation keeps the seat off sale until then
	OffersCredit bool
	Returned     bool           // it waits for its resale, and can be taken back
	Refund, Kept holdfast.Money // what the resale gives back, and the fees that it does not
	// IsPaidOutByStaff says that the refund is not made online. IsOfFriend says that it goes to someone else.
	IsPaidOutByStaff, IsOfFriend bool

	Detaches bool // the page is about a game that is still on a season ticket
}

// VerifyView is the page on which a visitor who has only a link proves to hold its tickets: /o/ORDER/verify.
type VerifyView struct {
	Frame
	Event   EventHead
	Action  string
	Tickets string // the page from which the visitor came
	Email   string // as it was entered
	Sent    bool   // the code was emailed
	Errors  map[string]string
}

// AcceptView is the page on which a friend accepts a ticket: /o/ORDER/accept.
type AcceptView struct {
	Frame
	Event  EventHead
	Seat   Seat
	Action string
	Until  string // the deadline in words
	Name   string // as it was entered
	Errors map[string]string

	Questions []Question // the organizer's, for each ticket
}

// HolderView is a ticket as the friend sees it to whom it was transferred: /o/TICKET.
type HolderView struct {
	Frame
	TicketList
}

// ChangeTicket renders the page on which a ticket is transferred or returned.
func (p *Pages) ChangeTicket(w io.Writer, v ChangeTicketView) error {
	return p.write(w, "change-ticket", &v.Frame, v)
}

// Verify renders the page that asks for the holder's address, and then for the emailed code.
func (p *Pages) Verify(w io.Writer, v VerifyView) error { return p.write(w, "verify", &v.Frame, v) }

// Accept renders the page on which a friend accepts a ticket.
func (p *Pages) Accept(w io.Writer, v AcceptView) error { return p.write(w, "accept", &v.Frame, v) }

// Holder renders a ticket for the friend who holds it.
func (p *Pages) Holder(w io.Writer, v HolderView) error { return p.write(w, "holder", &v.Frame, v) }
