package page

import (
	"io"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// ChangeView is the page on which a buyer chooses an exchange or add-ons: /o/ORDER/change.
type ChangeView struct {
	Frame
	Event   EventHead // the chosen date, whose name is Date
	Date    string
	Action  string   // the path of this page, with a query
	Order   string   // the path of the order's page
	Dates   []Option // empty if there is no choice
	Tickets []Option // those that can be exchanged
	Targets []Option // what they can be exchanged for, at regular prices
	AddOns  []AddOn
	// Others are the purchase's other orders with tickets to exchange. Value is the Action of each, and Note its date.
	Others []Option

	IsPaymentPending  bool           // tickets can be exchanged once the order's payment is captured
	PaymentLinkAmount holdfast.Money // of the link that a change would cancel; zero if there is none
}

// Option is one choice in a form. Note and Price may be zero.
type Option struct {
	Value, Text, Note string
	Price             holdfast.Money
	IsChosen          bool
}

// ChangeReviewView shows a change before the buyer confirms it: /o/ORDER/change/HOLD.
type ChangeReviewView struct {
	Frame
	Event    EventHead // of the new seats
	Action   string
	Seats    []Seat
	Ending   []Option // the tickets that end, which are for OldWhen
	OldWhen  string
	Notices  []string       // what the change does not keep, or leaves behind
	Discount holdfast.Money // what is taken off the new prices
	// New and Old, which is negative, add up to DifferenceMinor. Amount is that without its sign.
	New, Old, Amount holdfast.Money
	DifferenceMinor  int64
	IsRefundStuck    bool   // the difference cannot be sent at once
	Problem          string // why a payment has failed, or why the change is refused
	IsRefused        bool
	RemainingMs      int64
}

// Change renders the choice of a change.
func (p *Pages) Change(w io.Writer, v ChangeView) error { return p.write(w, "change", &v.Frame, v) }

// ChangeReview renders the review of a change.
func (p *Pages) ChangeReview(w io.Writer, v ChangeReviewView) error {
	return p.write(w, "change-review", &v.Frame, v)
}
