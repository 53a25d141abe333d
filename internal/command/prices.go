package command

import (
	"encoding/binary"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// SetPriceTypes sets the price type, such as adult or child, of the listed seats in an open hold, and updates the
// hold's total. Seats that are not listed keep their type.
type SetPriceTypes struct {
	Header
	Buyer holdfast.BuyerID
	Hold  holdfast.HoldID
	Seats []SeatPriceType // 1 to UnitsPerHoldMax seats
}

// SeatPriceType is the price type of one seat.
type SeatPriceType struct {
	Seat holdfast.SeatIndex
	Type holdfast.PriceTypeIndex
}

// Append appends the command's binary encoding to b.
func (c *SetPriceTypes) Append(b []byte) []byte {
	b, at := c.begin(b, KindSetPriceTypes)
	b = append(b, c.Buyer[:]...)
	b = append(b, c.Hold[:]...)
	b = append(b, byte(len(c.Seats)))
	for _, s := range c.Seats {
		b = binary.LittleEndian.AppendUint32(b, uint32(s.Seat))
		b = append(b, byte(s.Type))
	}
	return finishCommand(b, at)
}

// SetPriceTypes decodes a SetPriceTypes command from its binary form.
func (d *Decoder) SetPriceTypes(cmd []byte) (*SetPriceTypes, error) {
	r, c := newReader(cmd, KindSetPriceTypes), &d.setPriceTypes
	c.Header, c.Buyer, c.Hold, c.Seats = r.header(), r.id16(), r.id16(), c.Seats[:0]
	n := int(r.u8())
	if r.err == nil && (n == 0 || n > holdfast.UnitsPerHoldMax) {
		r.fail("seats", "%d seats, 1 to %d", n, holdfast.UnitsPerHoldMax)
	}
	for range n {
		if r.err != nil {
			break
		}
		c.Seats = append(c.Seats, SeatPriceType{Seat: holdfast.SeatIndex(r.u32()), Type: holdfast.PriceTypeIndex(r.u8())})
	}
	return c, r.done()
}
