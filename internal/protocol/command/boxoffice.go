package command

import (
	"cmp"
	"math"
	"reflect"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/role"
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
	// Change, if set, makes a new hold that of a change of an order, which ChangeOrder completes. It may then have only
	// add-ons. Types then follows the numbers of the old tickets, whose types are the default. A ticket for which its own
	// seat or ticket type is selected stays in place.
	Change OrderChange `cbor:"6,keyasint,omitzero"`
	// Code is the customer's access code, or zero for none. It is judged and counted as in a Hold. It gives its price type to
	// the tickets for which none is chosen, and its allocation unless another is named.
	Code holdfast.AccessCode `cbor:"7,keyasint,omitzero"`
	// Price is for each ticket whose buyer chooses it, and needs at least one: see eventspec.PriceRange.
	Price holdfast.ChosenPrice `cbor:"8,keyasint,omitzero"`
	// Donation, if set, replaces the hold's donation; 0 removes it.
	Donation holdfast.ChosenPrice `cbor:"12,keyasint,omitzero"`
}

var _ = declare[StaffHold](85, "staff_hold", owners|role.BoxOffice|role.Support, keyed)

func (c *StaffHold) takeSpecVersion() uint32 { return take(&c.SpecVersion) }

func (c *StaffHold) Validate() error {
	if !c.Hold.IsZero() && c.Change.IsSet() {
		return malformed("hold", "a change of an order needs a new hold")
	}
	if (c.Price.IsSet || c.Donation.IsSet) && c.Change.IsSet() {
		return malformed("price", "an exchange keeps the prices and the donation that were chosen")
	}
	return cmp.Or(c.Change.validSelections(c.Selections, holdfast.UnitsPerOrderMax),
		inRange("price_types", len(c.Types), 0, holdfast.UnitsPerOrderMax), c.Change.validate())
}

// validSelections accepts the selections that a Hold can have, except wishes, with up to unitsMax units.
func validSelections(all []SeatSelection, unitsMax int) error {
	if err := inRange("selections", len(all), 1, SelectionsMax); err != nil {
		return err
	}
	if WishIn(all) != nil {
		return malformed("selections", "this command cannot select a wish")
	}
	r := reader{b: appendSelections(nil, all)}
	if selections, _ := r.selections(nil, nil, nil, unitsMax); r.err == nil && !reflect.DeepEqual(selections, all) {
		return malformed("selections", "a selection has a wrong count, or a field that its kind does not use")
	}
	return r.err
}

// CreatesHold reports whether a command makes a hold, which then has the command's id.
func CreatesHold(c Command) bool {
	switch c := c.(type) {
	case *Hold, *HoldChange, *HoldSameSeats, *ClaimRights:
		return true
	case *StaffHold:
		return c.Hold.IsZero()
	}
	return false
}

// RecordPayment records that money for an order has arrived. It pays the open invoice, and the rest becomes a refund that is due.
// Order can also be that of the hold of a bank transfer, which enough money then makes.
type RecordPayment struct {
	Header      `cbor:"-"`
	Order       holdfast.OrderID       `cbor:"1,keyasint,omitzero"`
	Method      holdfast.PaymentMethod `cbor:"2,keyasint,omitzero" audit:"by"` // 0 means holdfast.ByBankTransfer
	AmountMinor int64                  `cbor:"3,keyasint,omitzero"`            // what has arrived; 0 means all that is due
	Reference   string                 `cbor:"4,keyasint,omitzero"`            // at most ReferenceBytesMax
	// Without EvenIfPaid, the outcome is holdfast.InvoiceNotOpen if nothing is due.
	EvenIfPaid bool `cbor:"5,keyasint,omitzero"`
	// ExpectedDueMinor is 0, or what the sender takes to be due. If it is wrong, the outcome is holdfast.AmountMismatch.
	ExpectedDueMinor int64 `cbor:"6,keyasint,omitzero"`
	// BankEntry is set for money on a bank statement. If the order has that entry already, nothing changes.
	BankEntry holdfast.BankEntryID `cbor:"7,keyasint,omitzero"`
	BookedMs  int64                `cbor:"8,keyasint,omitzero"` // see holdfast.OrderPayment.BookedOn
	// IsReturnedRefund says that the money is a refund that has come back. It pays no invoice.
	IsReturnedRefund bool `cbor:"9,keyasint,omitzero"`
	// Payer stands for the IBAN that the money came from, if that is known. For a buyer's bank transfer it counts as a holdfast.Card.
	Payer holdfast.Trait `cbor:"10,keyasint,omitzero" audit:"-"`
}

var _ = declare[RecordPayment](86, "record_payment", owners|role.BoxOffice, audited|keyed)

func (c *RecordPayment) Validate() error {
	return cmp.Or(validMethod(c.Method), inRange("amount_minor", c.AmountMinor, 0, math.MaxInt64),
		inRange("booked_on", c.BookedMs, 0, eventspec.InstantMsMax), validText("reference", c.Reference, 0, ReferenceBytesMax))
}

// CorrectPayment reverses a payment that staff have taken, and records it again with another method. No seat changes.
type CorrectPayment struct {
	Header  `cbor:"-"`
	Order   holdfast.OrderID `cbor:"1,keyasint,omitzero"`
	Payment uint16           `cbor:"2,keyasint,omitzero"` // holdfast.OrderPayment.Number
	// Method is 0 if the money never came. That is possible only after the sale; an invoice is then open again.
	Method holdfast.PaymentMethod `cbor:"3,keyasint,omitzero" audit:"by"`
}

var _ = declare[CorrectPayment](88, "correct_payment", owners|role.BoxOffice, audited|keyed)

func (c *CorrectPayment) Validate() error { return validMethod(c.Method) }

// CancelInvoice cancels an order whose invoice is open. Its tickets become invalid, and its seats go back on sale.
// What was paid of it becomes a refund that is due.
type CancelInvoice struct {
	Header     `cbor:"-"`
	Order      holdfast.OrderID `cbor:"1,keyasint,omitzero"`
	EvenIfUsed bool             `cbor:"2,keyasint,omitzero"` // as in Refund
}

var _ = declare[CancelInvoice](87, "cancel_invoice", owners|role.BoxOffice, audited|keyed)

// Discount returns all that a sale without the provider takes off. For complimentary tickets that is the whole price.
func (c *Sell) Discount() holdfast.Discount {
	if c.SaleKind == holdfast.SoldComplimentary {
		return holdfast.Discount{Bps: eventspec.BpsMax}
	}
	return holdfast.Discount{Bps: c.DiscountBps, AmountMinor: c.DiscountMinor, Promo: c.Promo, WithoutFees: c.WithoutFees}
}

// ValidDiscount returns an error that names the field if a discount is out of range, or is of several kinds.
func ValidDiscount(d holdfast.Discount) error {
	hasCode := d.Promo != holdfast.PromoCode{}
	if d.Bps != 0 && d.AmountMinor != 0 || hasCode && (d.Bps != 0 || d.AmountMinor != 0) {
		return malformed("discount", "give only one of a percentage, an amount and a code")
	}
	return cmp.Or(inRange("discount_bps", d.Bps, 0, eventspec.BpsMax), inRange("discount_minor", d.AmountMinor, 0, math.MaxInt64))
}
