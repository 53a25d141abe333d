package command

import (
	"cmp"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// SetPriceTypes sets the price type, such as adult or child, of the listed seats in an open hold, and updates the
// hold's total. Seats that are not listed keep their type. It also sets the other amounts that a buyer chooses.
type SetPriceTypes struct {
	Header      `cbor:"-"`
	Buyer       holdfast.BuyerID `cbor:"1,keyasint,omitzero"`
	Hold        holdfast.HoldID  `cbor:"2,keyasint,omitzero"`
	Seats       []SeatPriceType  `cbor:"3,keyasint,omitempty"` // 1 to UnitsPerOrderMax seats, or none with Donation
	SpecVersion uint32           `cbor:"4,keyasint,omitzero"`  // optional: see SpecVersionOf
	// Donation, if set, replaces the hold's donation; 0 removes it.
	Donation holdfast.ChosenPrice `cbor:"5,keyasint,omitzero"`
}

var _ = declare[SetPriceTypes](96, "set_price_types", sellers, keyed|shopping)

func (c *SetPriceTypes) takeSpecVersion() uint32 { return take(&c.SpecVersion) }

func (c *SetPriceTypes) Validate() error {
	if c.Donation.IsSet && len(c.Seats) == 0 {
		return nil
	}
	err := inRange("seats", len(c.Seats), 1, holdfast.UnitsPerOrderMax)
	for _, s := range c.Seats {
		err = cmp.Or(err, validSeat(s.Seat))
	}
	return err
}

// SeatPriceType is the price type of one seat.
type SeatPriceType struct {
	Seat holdfast.SeatIndex      `cbor:"1,keyasint,omitzero"`
	Type holdfast.PriceTypeIndex `cbor:"2,keyasint,omitzero"`
	// Price is for a seat whose buyer chooses it: see eventspec.PriceRange. If it is not set, an earlier choice stays with the type.
	Price holdfast.ChosenPrice `cbor:"3,keyasint,omitzero"`
}
