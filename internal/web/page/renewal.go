package page

import (
	"io"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// RenewalView is the page on which a holder buys or declines the seats of their first rights: /e/EVENT/renew.
type RenewalView struct {
	Frame
	Event      EventHead
	Token      string // of the emailed link; empty for a signed-in customer
	DeadlineMs int64
	IsOver     bool
	Open       []RightSeat // those that can be chosen
	Others     []RightSeat
	HasBox     bool // some of Open are in a box
	HasBasket  bool // this browser is in the checkout
	// AsksToDecline says that Open has the seats that the holder has chosen to give up, which they must confirm.
	AsksToDecline bool
	Wish          *PlaceWish // nil unless the holder can wish for a better place, or is in that ballot
}

// PlaceWish has the form for a wish or, after the deadline, the holder's entries in the ballot.
type PlaceWish struct {
	Chosen          []holdfast.Place
	Tiers, Sections []PlaceOption
	Entries         []PlaceWishEntry
	Digest          string
}

// PlaceOption is a place that a holder can wish for.
type PlaceOption struct {
	Place holdfast.Place
	Name  string
}

// PlaceWishEntry is the wish of one order.
type PlaceWishEntry struct {
	ID    string // as in the ballot's record
	State string // the name of a holdfast.WishState
}

// RightSeat is the seat of one first right.
type RightSeat struct {
	Ticket string // the id of the ticket that has the right
	Label  string
	Price  holdfast.Money
	State  string // the name of a holdfast.RightState
}

// MyRenewal tells a customer in My tickets that seats are reserved for them.
type MyRenewal struct {
	Event      EventHead
	Seats      int
	DeadlineMs int64
}

// Renewal renders a holder's first rights.
func (p *Pages) Renewal(w io.Writer, v RenewalView) error { return p.write(w, "renewal", &v.Frame, v) }
