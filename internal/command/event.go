package command

import (
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// This file has the commands with which an organizer describes an event and controls its sale.

// PutEvent creates an event or replaces its spec. To detect concurrent changes, ExpectedVersion must be the version of
// the current spec, or 0 for a new event.
type PutEvent struct {
	Header          `cbor:"-"`
	ExpectedVersion uint32         `cbor:"1,keyasint,omitzero" audit:"-"`
	Spec            eventspec.Spec `cbor:"2,keyasint"`
	// MayChangeSeats allows changes to an existing event that are otherwise refused. Seats that are neither held nor
	// sold may get new labels and tiers, and the payment account may change until the first payment. In a draft with no
	// holds, orders or queue, everything but the name may change. Access codes and blocked seats are carried over, even
	// if the seats are renumbered. Watchers must then read all seats again.
	MayChangeSeats bool `cbor:"3,keyasint,omitzero" audit:"-"`
	// RefuseIfTaken makes the command fail with SeatTaken if it would move a held or sold seat to another allocation
	// (the public seats, or a reserved group). It needs MayChangeSeats.
	RefuseIfTaken bool `cbor:"4,keyasint,omitzero" audit:"-"`
}

func (c *PutEvent) Validate() error {
	if c.RefuseIfTaken && !c.MayChangeSeats {
		return malformed("refuse_if_taken", "it needs may_change_seats")
	}
	return c.Spec.Validate()
}

// PutPicture stores the image whose hash is in the event's Details.Picture. Events with the same image share one copy.
type PutPicture struct {
	Header `cbor:"-"`
	// Data: the image file, 1 to PictureBytesMax bytes.
	Data []byte `cbor:"1,keyasint,omitempty"`
}

func (c *PutPicture) Validate() error {
	return inRange("picture", len(c.Data), 1, PictureBytesMax)
}

// PictureBytesMax is the maximum size of a picture.
const PictureBytesMax = 512 << 10

// SetSale opens, pauses or closes the event's sale.
type SetSale struct {
	Header `cbor:"-"`
	State  holdfast.SaleState `cbor:"1,keyasint,omitzero" audit:"sale"` // SaleOpen, SalePaused or SaleClosed
}

func (c *SetSale) Validate() error {
	if c.State < holdfast.SaleOpen || c.State > holdfast.SaleClosed {
		return malformed("state", "a sale cannot be set to %s", c.State)
	}
	return nil
}

// Block takes free seats off sale or, with Unblock, puts blocked seats back on sale. It changes all of them or none.
type Block struct {
	Header  `cbor:"-"`
	Unblock bool                 `cbor:"1,keyasint,omitzero"`
	Seats   []holdfast.SeatIndex `cbor:"2,keyasint,omitempty"` // 1 to UnitsPerBlockMax seats
}

func (c *Block) Validate() error {
	return validSeats(c.Seats, 1, holdfast.UnitsPerBlockMax)
}
