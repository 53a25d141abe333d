package holdfast

import "time"

// This file describes the changes of an order: exchanges, and add-ons that are bought later. Each makes a new order of
// the same buyer, which is linked to the old one. docs/concepts/money.md has the rules.

const (
	// LinksPerOrderMax limits the other orders that changes can link to an order.
	LinksPerOrderMax = 15
	// ChangeHoldsMax is how often a buyer can hold seats for a change of one purchase.
	ChangeHoldsMax = 20
)

// OrderLink leads to another order of the same purchase, which may be for another date of the show.
type OrderLink struct {
	Relation Relation
	Event    EventID
	Order    OrderID
	Code     OrderCode // 0 while the change is pending
	// Tickets are those of the earlier order that the later one replaces. There are none for add-ons, and for a Relative.
	Tickets []TicketNumber `cbor:",omitempty"`
	At      time.Time      // by the shard's wall clock
}

// Relation says what the other order of a link is to this one.
type Relation uint8

// The relations. The numbers are stored and sent on the wire.
const (
	Origin    Relation = 1 // a change of it has made this order
	Successor Relation = 2 // a change of this order has made it
	Relative  Relation = 3 // further changes lie between the two
	// PendingChange: the link's Order is still a hold. A purchase has at most one.
	PendingChange Relation = 4
)

var relationNames = []string{"", "origin", "successor", "relative", "pending"}

func (r Relation) String() string { return enumName(relationNames, "relation_", uint8(r)) }

// LinkTo returns the order's first link with this relation, or nil.
func (o *Order) LinkTo(relation Relation) *OrderLink {
	for i := range o.Links {
		if o.Links[i].Relation == relation {
			return &o.Links[i]
		}
	}
	return nil
}

// ChangeQuote is what a change of an order costs now. Amounts are in minor units of Currency.
type ChangeQuote struct {
	Refused Outcome        `cbor:",omitzero"` // why the change would be refused, or 0; the other fields are then zero
	Order   OrderID        // the order that changes
	Tickets []TicketNumber `cbor:",omitempty"` // those of its tickets that end
	Seats   []SeatIndex    // the new seats and add-ons

	NewMinor int64 `cbor:",omitzero"` // what those cost, with fees and tax
	OldMinor int64 `cbor:",omitzero"` // what was paid for the tickets that end, and is not refunded
	// DifferenceMinor is what the buyer pays or, if it is negative, gets back. It is 0 if staff waive it.
	DifferenceMinor int64    `cbor:",omitzero"`
	Payouts         []Payout `cbor:",omitempty"` // how a negative difference goes back

	Currency    Currency
	LogPosition LogPosition `cbor:"-"`
}

// TicketActions is a set of things that can be done to a ticket.
type TicketActions uint8

// The actions. All but the last three are those of the ticket's holder.
const (
	MayTransfer       TicketActions = 1 << iota // transfer it to a friend, until Order.TransferUntil
	MayResell                                   // return it for resale, until Order.ResaleUntil
	MayWithdrawResale                           // take it back from resale
	MayReturn                                   // return it after a postponement, until Order.ReturnUntil
	MayExchange                                 // until Order.ExchangeUntil
	StaffMayExchange
	StaffMayReseat
	StaffMayRefund
)

// Allows reports whether one of the order's tickets allows an action at the time now. The shard's clock stands still
// while it is idle, so Ticket.Actions alone may outlast a deadline.
func (o *Order) Allows(t Ticket, action TicketActions, now time.Time) bool {
	var until time.Time
	switch action {
	case MayTransfer:
		until = o.TransferUntil
	case MayResell:
		until = o.ResaleUntil
	case MayReturn:
		until = o.ReturnUntil
	case MayExchange:
		until = o.ExchangeUntil
	}
	return t.Actions&action != 0 && (until.IsZero() || now.Before(until))
}

// AllowsAny reports whether Allows is true for any of the order's tickets.
func (o *Order) AllowsAny(action TicketActions, now time.Time) bool {
	for _, t := range o.Tickets {
		if o.Allows(t, action, now) {
			return true
		}
	}
	return false
}
