package command

import (
	"cmp"
	"reflect"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// This file has the commands of the box office. Its sales are Sell commands.

// StaffHold reserves seats for a customer of the box office, or replaces those of such a hold as Swap does. The rules for
// buyers do not apply: see docs/organizers/box-office.md. A new hold gets the command's id, and the buyer
// holdfast.HoldID.StaffBuyer.
type StaffHold struct {
	Header `cbor:"-"`
	Hold   holdfast.HoldID `cbor:"1,keyasint,omitzero"` // the hold to change; zero for a new one
	// Allocation is where selections by quantity take their seats. Named seats can be in any allocation.
	Allocation holdfast.AllocationIndex `cbor:"2,keyasint,omitzero"`
	Selections []SeatSelection          `cbor:"3,keyasint,omitempty"`
	// Types has the price types of the tickets: first those of the named seats, then those of the other selections.
	// Tickets beyond its end get the event's first type.
	Types       []holdfast.PriceTypeIndex `cbor:"4,keyasint,omitempty"`
	SpecVersion uint32                    `cbor:"5,keyasint,omitzero"` // optional: see SpecVersionOf
}

func (c *StaffHold) Validate() error {
	if err := cmp.Or(inRange("selections", len(c.Selections), 1, SelectionsMax),
		inRange("price_types", len(c.Types), 0, holdfast.UnitsPerHoldMax)); err != nil {
		return err
	}
	if WishIn(c.Selections) != nil {
		return malformed("selections", "staff cannot select a wish")
	}
	// Accept exactly the other selections that a Hold can have.
	r := reader{b: appendSelections(nil, c.Selections)}
	if selections, _ := r.selections(nil, nil, nil); r.err == nil && !reflect.DeepEqual(selections, c.Selections) {
		return malformed("selections", "a selection has a wrong count, or a field that its kind does not use")
	}
	return r.err
}

// CreatesHold reports whether a command makes a hold, which then has the command's id.
func CreatesHold(c Command) bool {
	switch c := c.(type) {
	case *Hold:
		return true
	case *StaffHold:
		return c.Hold.IsZero()
	}
	return false
}

// MarkInvoicePaid records that the money of an open invoice has arrived.
type MarkInvoicePaid struct {
	Header `cbor:"-"`
	Order  holdfast.OrderID    `cbor:"1,keyasint,omitzero"`
	Way    holdfast.PaymentWay `cbor:"2,keyasint,omitzero" audit:"by"` // 0 means holdfast.ByTransfer
	// ExpectedMinor, unless it is 0, is what has arrived. If another amount is due, the outcome is holdfast.AmountMismatch.
	ExpectedMinor int64 `cbor:"3,keyasint,omitzero"`
}

func (c *MarkInvoicePaid) Validate() error { return validWay(c.Way) }

// CancelInvoice cancels an order whose invoice is open. Its tickets become invalid, and its seats go back on sale.
type CancelInvoice struct {
	Header     `cbor:"-"`
	Order      holdfast.OrderID `cbor:"1,keyasint,omitzero"`
	EvenIfUsed bool             `cbor:"2,keyasint,omitzero"` // as in Refund
}
