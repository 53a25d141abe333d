package command

import (
	"crypto/sha256"
	"encoding/binary"
	"strings"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// PutCodes creates access codes, which admit buyers to a presale or to reserved seats. For codes that already exist, it
// updates the terms without resetting the use counts. If Revoked is set, it revokes the codes instead, and all of them
// must exist.
type PutCodes struct {
	Header
	CodeTerms
	Codes []holdfast.AccessCode // 1 to CodesPerCommandMax codes
}

// CodeTerms defines what an access code unlocks, and its limits.
type CodeTerms struct {
	// UsesMax limits the holds and orders that use the code; 0 means no limit. A hold that ends without an order no
	// longer counts.
	UsesMax uint32
	// Phase restricts the code to one phase of the sale, numbered from 1. Zero means any phase.
	Phase uint8
	// Allocation is the set of reserved seats that the code unlocks. If it is holdfast.Public, the code can buy only
	// the seats that the current phase offers anyway.
	Allocation holdfast.AllocationIndex
	// PriceType is a price type that the code unlocks. It is applied to seats held with the code. Zero means none.
	PriceType holdfast.PriceTypeIndex
	// Seats, if not empty, lists the only seats that the code can buy.
	Seats   []holdfast.SeatIndex // at most UnitsPerHoldMax seats
	Revoked bool
}

// CodesPerCommandMax is the number of codes that fit in one command.
const CodesPerCommandMax = 1000

// Compile-time check that the largest PutCodes command fits in CommandBytesMax.
const _ = uint(holdfast.CommandBytesMax - 2 - headerBytes - 11 - 4*holdfast.UnitsPerHoldMax - CodesPerCommandMax*len(holdfast.AccessCode{}))

// AccessCodeOf returns the hash of an access code. Case, spaces and dashes do not matter. The hash keeps codes out of
// the log, snapshots and backups. Never change this computation: it would invalidate all codes.
func AccessCodeOf(code string) holdfast.AccessCode {
	return accessHash("access code", strings.ToUpper(strings.NewReplacer(" ", "", "-", "").Replace(code)))
}

// AddressCodeOf returns the hash that represents an email address in a phase's list of allowed buyers. Case does not
// matter. Never change this computation: stored events contain the hashes.
func AddressCodeOf(address string) holdfast.AccessCode {
	return accessHash("mail address", strings.ToLower(strings.TrimSpace(address)))
}

func accessHash(kind, text string) holdfast.AccessCode {
	sum := sha256.Sum256([]byte("holdfast " + kind + "\x00" + text))
	return holdfast.AccessCode(sum[:16])
}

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

// PromoOf returns the hash of a promotion code. Case and surrounding spaces do not matter. Only the hash appears in
// event specs, logs and change feeds. A short code can still be recovered by brute force, so valuable codes must be
// long. Never change this computation: it would invalidate the codes of all events.
func PromoOf(code string) holdfast.PromoCode {
	sum := sha256.Sum256([]byte("holdfast promotion\x00" + strings.ToUpper(strings.TrimSpace(code))))
	return holdfast.PromoCode(sum[:16])
}
