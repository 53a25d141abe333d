package page

import (
	"io"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// FindView is the sign-in to My tickets: /find. It looks the same whether or not the address has tickets.
type FindView struct {
	Frame
	Action   string
	Email    string
	Remember bool
	LeadsOn  bool // another page has sent the visitor here
	Errors   map[string]string

	Sent        bool   // the page asks for the code
	SentEarlier bool   // that is the code of an earlier email
	Link        string // the token of an emailed link, which the visitor must confirm
	NoEmail     bool   // the shop sends no email, so there is no form
}

// MyTicketsView is what a signed-in customer has from one organization: /find.
type MyTicketsView struct {
	Frame
	Email        string
	IsRemembered bool
	Preferences  *Preferences // may be nil
	Renewals     []MyRenewal
	Transfers    []MyBankTransfer

	Dates      []MyDate
	Later      []Link // coming dates for which the page has no room
	Past       []Link
	AllDates   string // on the page of one date, the path back
	Organizers []Link // the customer's pages of other organizations
}

// Preferences is the form with which a customer gives or withdraws their consent to an organization's marketing.
type Preferences struct {
	Organization, Wording string
	IsSubscribed          bool
}

// MyBankTransfer is a reservation that a customer has yet to pay.
type MyBankTransfer struct {
	Event            EventHead
	Reference, DueOn string
	Due              holdfast.Money
	Path             string // of the page with the bank details
}

// MyDate is what a customer has for one date.
type MyDate struct {
	TicketList
	Orders []MyOrder
	More   string // the path of further orders; may be empty
}

// MyOrder leads to the page of an order, or of a ticket that the customer holds.
type MyOrder struct {
	Link
	Files []Link // PDFs
}

// Find renders the page on which customers sign in to My tickets.
func (p *Pages) Find(w io.Writer, v FindView) error { return p.write(w, "find", &v.Frame, v) }

// MyTickets renders the tickets of a signed-in customer.
func (p *Pages) MyTickets(w io.Writer, v MyTicketsView) error {
	return p.write(w, "my-tickets", &v.Frame, v)
}
