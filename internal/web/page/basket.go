package page

import (
	"io"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// This file has the views of a basket: holds on several dates of a show that one payment buys.

// CheckoutDate is a date of a basket on the checkout page of its first.
type CheckoutDate struct {
	Event  EventHead
	Seats  []Seat
	AddOns []AddOn
}

// OtherDatesView is the page on which a buyer adds dates to their basket.
type OtherDatesView struct {
	Frame
	Event EventHead
	Seats []Seat // those that are offered on the other dates
	Count int    // of the dates in the basket
	Total holdfast.Money
	Dates []OtherDate
}

// OtherDate is a date that is not in the basket.
type OtherDate struct {
	ListedEvent
	Hold      string // the id of a hold that the buyer has on the date, or ""
	CanAdd    bool   // that hold or, without one, the same seats can be added
	IsTaken   bool   // one of those seats is not available
	Reason    string // any other reason why they cannot be added
	CanChoose bool   // the buyer may get other seats
}

// OtherDates renders the page on which a buyer adds dates to their basket.
func (p *Pages) OtherDates(w io.Writer, v OtherDatesView) error {
	return p.write(w, "other-dates", &v.Frame, v)
}
