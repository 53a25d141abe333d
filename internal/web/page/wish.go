package page

import (
	"io"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// WishForm is the form in which waiting visitors and the entrants of a ballot say which seats they want.
type WishForm struct {
	// Dates are those that share the waiting room or the ballot. PreferredDates has the names of the chosen ones.
	Dates []WishDate
	// DatesDiffer is true if the dates are at different venues, or have different prices. Travels is true if they are in
	// different cities.
	DatesDiffer, Travels bool
	PreferredDates       [3]string
	OrAnyDate            bool
	// ByTicketType says that the form has a count for each section, as the ticket list has.
	ByTicketType bool
	Counts       map[holdfast.SectionIndex]int

	// What the form offers. WheelchairsMax is 0 if the event has no wheelchair spaces, and Seated is false if it has
	// only standing tickets.
	TicketsMax, WheelchairsMax int
	Seated                     bool
	Prices                     []holdfast.Money // ascending
	Sections                   []Section

	// Saved is true if the values below are those of the visitor's wish, and not the defaults.
	Saved                  bool
	Count, Wheelchairs     int
	AllowSplit, OrAnywhere bool
	PriceMaxMinor          int64  // 0 means any price
	Preferred              [3]int // indexes of sections; -1 means none
}

// WishDate is a date that a wish can name. Its Venue is empty if all dates have the same.
type WishDate struct {
	Name, When, Venue string
	From, To          holdfast.Money // the prices of its tickets
}

// WishView is the page on which a browser without JavaScript saves a wish: /e/EVENT/wish.
type WishView struct {
	Frame
	Event EventHead
	Wish  WishForm
}

// Wish renders the page with the form for a wish.
func (p *Pages) Wish(w io.Writer, v WishView) error { return p.write(w, "wish", &v.Frame, v) }

// Nearest is what the seat map offers to a visitor whose wish was refused. It may have no choices.
type Nearest struct{ Choices []Choice }

// Choice is one offer in place of a wish.
type Choice struct {
	Count, Wheelchairs int
	Apart              bool           // the seats may not be side by side
	Section            string         // empty if the seats are in several
	Standing           bool           // the section is for general admission
	Price              holdfast.Money // of the most expensive ticket
	Wish               string         // the value of the form field that holds these seats
}
