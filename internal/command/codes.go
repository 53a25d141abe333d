package command

import (
	"encoding/binary"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// PutCodes creates access codes, which admit buyers to a presale or to reserved seats. For codes that already exist, it
// updates the terms without resetting the use counts. If Revoked is set, it revokes the codes instead, and all of them
// must exist.
type PutCodes struct {
	Header
	holdfast.CodeTerms
	Codes []holdfast.AccessCode // 1 to CodesPerCommandMax codes
}

// CodesPerCommandMax is the number of codes that fit in one command.
const CodesPerCommandMax = 1000

// Compile-time check that the largest PutCodes command fits in CommandBytesMax.
const _ = uint(holdfast.CommandBytesMax - 2 - headerBytes - 11 - 4*holdfast.UnitsPerHoldMax - CodesPerCommandMax*len(holdfast.AccessCode{}))

// Append appends the command's binary encoding to b.
func (c *PutCodes) Append(b []byte) []byte {
	b, at := c.begin(b, KindPutCodes)
	b = binary.LittleEndian.AppendUint32(b, c.UsesMax)
	b = append(b, c.Phase, byte(c.Allocation), boolByte(c.Revoked))
	b = appendSeats(b, c.Seats)
	b = binary.LittleEndian.AppendUint16(b, uint16(len(c.Codes)))
	for i := range c.Codes {
		b = append(b, c.Codes[i][:]...)
	}
	if c.PriceType != 0 { // optional, because earlier releases did not have this field
		b = append(b, byte(c.PriceType))
	}
	return finishCommand(b, at)
}

// PutCodes decodes a PutCodes command from its binary form.
func (d *Decoder) PutCodes(cmd []byte) (*PutCodes, error) {
	r, c := newReader(cmd, KindPutCodes), &d.putCodes
	c.Header, c.Codes = r.header(), c.Codes[:0]
	c.UsesMax, c.Phase, c.Allocation, c.Revoked = r.u32(), r.u8(), holdfast.AllocationIndex(r.u8()), r.bool()
	seats := int(r.u8())
	if r.err == nil && seats > holdfast.UnitsPerHoldMax {
		r.fail("seats", "%d seats, at most %d", seats, holdfast.UnitsPerHoldMax)
	}
	c.Seats = r.seats(nil, seats)
	n := int(r.u16())
	if r.err == nil && (n == 0 || n > CodesPerCommandMax) {
		r.fail("codes", "%d codes, 1 to %d", n, CodesPerCommandMax)
	}
	for range n {
		if r.err != nil {
			break
		}
		c.Codes = append(c.Codes, r.id16())
		if c.Codes[len(c.Codes)-1] == (holdfast.AccessCode{}) {
			r.fail("codes", "a code has only zeros")
		}
	}
	if c.PriceType = 0; r.more() {
		if c.PriceType = holdfast.PriceTypeIndex(r.u8()); c.PriceType == 0 {
			r.fail("body", "the price type is 0")
		}
	}
	if r.err == nil && c.Revoked && (c.PriceType != 0 || c.UsesMax != 0 || c.Phase != 0 || c.Allocation != 0 || seats > 0) {
		r.fail("revoked", "a revocation has no other terms")
	}
	return c, r.done()
}

// appendCode appends an access code as the last field of a command. A zero code is omitted.
func appendCode(b []byte, code holdfast.AccessCode) []byte {
	if code == (holdfast.AccessCode{}) {
		return b
	}
	return append(b, code[:]...)
}

func (r *reader) code() (code holdfast.AccessCode) {
	if !r.more() {
		return code
	}
	if code = r.id16(); code == (holdfast.AccessCode{}) {
		r.fail("body", "the access code has only zeros")
	}
	return code
}
