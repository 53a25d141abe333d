package command

import (
	"cmp"
	"slices"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/role"
)

// This file has the commands that exchange the tickets of an order, or add add-ons to it. A change begins with a hold for
// what is new: HoldChange, or StaffHold. The old tickets stay valid until Sell or ChangeOrder makes that hold an order.
// See docs/concepts/money.md.

// OrderChange names the order that a hold changes. It is of the hold's event, or of another date of its show.
type OrderChange struct {
	Order holdfast.OrderID `cbor:"1,keyasint,omitzero"`
	// Tickets are those that the hold replaces. Without any, the hold has only add-ons. If the command selects no
	// tickets, they get the same seats. Add-ons among them are kept, unless staff select others.
	Tickets []holdfast.TicketNumber `cbor:"2,keyasint,omitempty"`
}

// IsSet reports whether c names an order.
func (c *OrderChange) IsSet() bool { return c.Order != holdfast.OrderID{} }

func (c *OrderChange) validate() error {
	if !c.IsSet() && len(c.Tickets) > 0 {
		return malformed("order", "give the order of the tickets")
	}
	err := inRange("tickets", len(c.Tickets), 0, holdfast.UnitsPerOrderMax)
	for i := 0; err == nil && i < len(c.Tickets); i++ {
		err = validTicket(c.Tickets[i])
		if slices.Contains(c.Tickets[:i], c.Tickets[i]) {
			err = malformed("tickets", "ticket %d appears twice", c.Tickets[i])
		}
	}
	return err
}

// validSelections is the function of that name, except that an exchange needs no selection.
func (c *OrderChange) validSelections(all []SeatSelection, unitsMax int) error {
	if len(all) == 0 && len(c.Tickets) > 0 {
		return nil
	}
	return validSelections(all, unitsMax)
}

// KeepPriceType, in StaffHold.Types, chooses no type. A new ticket keeps that of the one that it replaces, or else gets
// that of StaffHold.Code or the default.
const KeepPriceType holdfast.PriceTypeIndex = 0xFF

// HoldChange reserves seats and add-ons for a change that the order's buyer makes. It ends the hold of any earlier change
// of that order. The hold gets the command's id, and the buyer holdfast.HoldID.StaffBuyer until it is sold.
type HoldChange struct {
	Header      `cbor:"-"`
	Change      OrderChange     `cbor:"1,keyasint,omitzero"`
	Selections  []SeatSelection `cbor:"2,keyasint,omitempty"`
	SpecVersion uint32          `cbor:"3,keyasint,omitzero"` // optional: see SpecVersionOf
	Network     holdfast.Trait  `cbor:"4,keyasint,omitzero"` // optional: see Hold.Network
	// CancelPaymentLink lets the change replace one whose payment link can be paid. Otherwise the outcome is then
	// holdfast.HoldHasPaymentLink.
	CancelPaymentLink bool `cbor:"5,keyasint,omitzero"`
}

var _ = declare[HoldChange](89, "hold_change", frontends, keyed|shopping)

func (c *HoldChange) takeSpecVersion() uint32 {
	c.Network = holdfast.Trait{}
	return take(&c.SpecVersion)
}

func (c *HoldChange) Validate() error {
	return cmp.Or(c.Change.validSelections(c.Selections, holdfast.UnitsPerHoldMax), c.Change.validate())
}

// ChangeOrder completes the pending change of an order at the box office. In one step, the old tickets end, the hold
// becomes an order of the same buyer, and the difference is recorded.
type ChangeOrder struct {
	Header `cbor:"-"`
	Order  holdfast.OrderID `cbor:"1,keyasint,omitzero"`
	Hold   holdfast.HoldID  `cbor:"2,keyasint,omitzero"`
	// Method says how the sender has taken the difference, in cash or by card, or has paid it out. Without it, a refund
	// goes back as a Refund would.
	Method holdfast.PaymentMethod `cbor:"3,keyasint,omitzero" audit:"by"`
	Waive  bool                   `cbor:"4,keyasint,omitzero"` // no money moves, in either direction
	// DifferenceMinor must equal that of holdfast.ChangeQuote. Otherwise the outcome is holdfast.AmountMismatch.
	DifferenceMinor int64 `cbor:"5,keyasint,omitzero"`
	// Discount applies to the new tickets. If it lowers their prices, it replaces the discount of the old ones.
	Discount holdfast.Discount `cbor:"10,keyasint,omitzero"`
}

var _ = declare[ChangeOrder](91, "change_order", owners|role.BoxOffice|role.Support, audited|keyed)

func (c *ChangeOrder) Validate() error {
	return cmp.Or(validMethod(c.Method), ValidDiscount(c.Discount))
}
