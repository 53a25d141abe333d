package holdfast

import (
	"slices"
	"time"
)

// This file describes the changes of an order: exchanges, and add-ons that are bought later. Each makes a new order of
// the same buyer, which is linked to the old one. docs/concepts/money.md has the rules.

const (
	// LinksPerOrderMax limits the other orders of an order's purchase. Until the upgrade from v0.1.0 is finalized, it is 15.
	LinksPerOrderMax = 255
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
	// SoldTogether says that an Origin or a Successor is no change: both orders were in one basket.
	SoldTogether bool `cbor:",omitzero"`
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

// ByTicketNumber takes one value, such as a new seat, for each of some tickets, without add-ons. It returns the values in
// the order of the tickets' numbers, in which the shard pairs them. Another number of values is returned as it is.
func ByTicketNumber[T any](tickets []Ticket, values []T) []T {
	var numbers []TicketNumber
	for _, t := range tickets {
		if !t.AddOn {
			numbers = append(numbers, t.Number)
		}
	}
	if len(numbers) != len(values) {
		return values
	}
	var sorted []T
	for _, number := range slices.Sorted(slices.Values(numbers)) {
		sorted = append(sorted, values[slices.Index(numbers, number)])
	}
	return sorted
}

// ChangeQuote is what a change of an order costs now. Amounts are in minor units of Currency.
type ChangeQuote struct {
	Refused Outcome        `cbor:",omitzero"` // why the change would be refused, or 0; the other fields are then zero
	Order   OrderID        // the order that changes
	Tickets []TicketNumber `cbor:",omitempty"` // those of its tickets that end
	Seats   []SeatIndex    // the new seat for each of those tickets, and then the add-ons
	Prices  []SeatPrice    // of Seats, before the discount, fees and tax
	// DiscountMinor is what a promotion code or staff's discount takes off those prices. It is 0 or more.
	DiscountMinor int64          `cbor:",omitzero"`
	Notices       []ChangeNotice `cbor:",omitempty"` // show them before anyone agrees to the change

	NewMinor int64 `cbor:",omitzero"` // what Seats cost, with the discount, fees and tax
	OldMinor int64 `cbor:",omitzero"` // what was paid for the tickets that end, and is not refunded
	// DifferenceMinor is what the buyer pays or, if it is negative, gets back. It is 0 if staff waive it.
	DifferenceMinor int64    `cbor:",omitzero"`
	Payouts         []Payout `cbor:",omitempty"` // how a negative difference goes back

	Currency    Currency
	LogPosition LogPosition `cbor:"-"`
}

// ChangeNotice names something that a change does not keep, or leaves behind. It is about one present ticket of the purchase,
// on the date of the order that changes.
type ChangeNotice struct {
	Kind  ChangeNoticeKind
	Seat  SeatIndex
	Type  PriceTypeIndex `cbor:",omitzero"`
	AddOn bool           `cbor:",omitzero"`
}

// ChangeNoticeKind says what a change means for a ticket.
type ChangeNoticeKind uint8

// The kinds. 7 to 9 are about tickets that stay, and the others about those that end. The numbers are sent on the wire.
const (
	WheelchairSpaceEnds ChangeNoticeKind = 1 // the new seat is none
	CompanionSeatEnds   ChangeNoticeKind = 2
	SeatDiffers         ChangeNoticeKind = 3 // the same tier on another date, but not the same seat
	PriceTypeEnds       ChangeNoticeKind = 4 // one other than the default
	DiscountEnds        ChangeNoticeKind = 5
	TransferEnds        ChangeNoticeKind = 6 // its pending transfer is cancelled
	CompanionLeftAlone  ChangeNoticeKind = 7 // without a wheelchair space; only staff can do that
	AddOnLeftAlone      ChangeNoticeKind = 8 // on a date for which the purchase has no ticket any more
	TicketStays         ChangeNoticeKind = 9 // on the old date
	// RefundDeducted: the ending tickets count for less than they cost, because money has gone back without a ticket, as in a refund
	// at the provider that staff have not assigned. It names the first of them.
	RefundDeducted ChangeNoticeKind = 10
)

var changeNoticeNames = []string{"", "wheelchair_space_ends", "companion_seat_ends", "seat_differs", "price_type_ends",
	"discount_ends", "transfer_ends", "companion_left_alone", "add_on_left_alone", "ticket_stays", "refund_deducted"}

func (k ChangeNoticeKind) String() string { return enumName(changeNoticeNames, "notice_", uint8(k)) }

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
