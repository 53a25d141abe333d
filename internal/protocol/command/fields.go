package command

import (
	"encoding/binary"
	"unsafe"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// This file writes and reads the fields of claims and results: numbers, strings, money and seats.

// reader reads the fields of an encoded command. After the first error, all reads return zero and the done method
// reports the error.
type reader struct {
	b   []byte
	err error
}

// newReader returns a reader for a command that must be of the given kind.
func newReader(cmd []byte, want Kind) reader {
	r := reader{b: cmd}
	if len(cmd) < headerBytes || KindOf(cmd) != want {
		r.fail("kind", "not a %s", want)
	}
	return r
}

func (r *reader) fail(field, format string, args ...any) {
	if r.err == nil {
		r.err = malformed(field, format, args...)
	}
}

// check records err, unless there was an error before.
func (r *reader) check(err error) {
	if err != nil && r.err == nil {
		r.err = err
	}
}

// done returns the first error. Bytes that are left over are an error too.
func (r *reader) done() error {
	if len(r.b) > 0 {
		r.fail("body", "%d bytes too many", len(r.b))
	}
	return r.err
}

func (r *reader) take(n int) []byte {
	if r.err != nil || len(r.b) < n {
		r.fail("body", "cut off")
		return zeros[:n]
	}
	b := r.b[:n:n]
	r.b = r.b[n:]
	return b
}

// zeros is what a reader returns for a field that it cannot read. It is as long as the longest field.
var zeros [256]byte

func (r *reader) header() Header {
	b := r.take(headerBytes)
	h := Header{Kind: Kind(b[0] &^ keyFlag), ID: IDOf(b), Event: EventOf(b)}
	if h.Kind == 0 {
		h.Kind = Kind(r.u8())
	}
	if HasKey(b) {
		h.IdempotencyKey = r.id16()
		if h.IdempotencyKey == (holdfast.IdempotencyKey{}) {
			r.fail("idempotency key", "the key has only zeros")
		}
	}
	return h
}

// u8 reads about half of all fields, so it saves the call of take.
func (r *reader) u8() uint8 {
	if r.err != nil || len(r.b) == 0 {
		r.fail("body", "cut off")
		return 0
	}
	v := r.b[0]
	r.b = r.b[1:]
	return v
}

func (r *reader) u16() uint16    { return binary.LittleEndian.Uint16(r.take(2)) }
func (r *reader) u32() uint32    { return binary.LittleEndian.Uint32(r.take(4)) }
func (r *reader) u64() uint64    { return binary.LittleEndian.Uint64(r.take(8)) }
func (r *reader) id16() [16]byte { return [16]byte(r.take(16)) }

// appendOptionalID appends an id or hash that is usually zero, and then takes one byte.
func appendOptionalID(b []byte, id [16]byte) []byte {
	if id == [16]byte{} {
		return append(b, 0)
	}
	return append(append(b, 1), id[:]...)
}

func (r *reader) optionalID() (id [16]byte) {
	if r.bool() {
		if id = r.id16(); id == [16]byte{} {
			r.fail("body", "an optional id has only zeros")
		}
	}
	return id
}

// appendTraits ends a command with its traits, or with nothing if it has none.
func appendTraits(b []byte, traits *holdfast.Traits) []byte {
	if *traits == (holdfast.Traits{}) {
		return b
	}
	for i := range traits {
		b = append(b, traits[i][:]...)
	}
	return b
}

func (r *reader) traits() (traits holdfast.Traits) {
	if len(r.b) == 0 {
		return traits
	}
	for i := range traits {
		copy(traits[i][:], r.take(len(traits[i])))
	}
	if traits == (holdfast.Traits{}) {
		r.fail("body", "the traits have only zeros")
	}
	return traits
}

func boolByte(v bool) byte {
	if v {
		return 1
	}
	return 0
}

func (r *reader) bool() bool {
	v := r.u8()
	if v > 1 {
		r.fail("flag", "%d is neither 0 nor 1", v)
	}
	return v == 1
}

func appendString(b []byte, s string) []byte {
	b = append(b, byte(len(s)))
	return append(b, s...)
}

// textNoCopy reads a string without copying it, which saves an allocation for each payment reference. The string shares
// the memory of the command, and is valid until that memory is reused.
func (r *reader) textNoCopy(field string, max int) string {
	length := r.u8()
	if length == 0 {
		return ""
	}
	b := r.take(int(length))
	s := unsafe.String(unsafe.SliceData(b), len(b))
	r.check(validText(field, s, 0, max))
	if r.err != nil {
		return ""
	}
	return s
}

func appendMoney(b []byte, m holdfast.Money) []byte {
	b = binary.LittleEndian.AppendUint64(b, uint64(m.AmountMinor))
	var currency [3]byte
	copy(currency[:], m.Currency)
	return append(b, currency[:]...)
}

// money reads an amount and its currency. The argument is the currency decoded last time. If the new currency is the
// same, that string is reused to avoid an allocation.
func (r *reader) money(previous holdfast.Currency) holdfast.Money {
	b := r.take(8 + 3)
	m := holdfast.Money{AmountMinor: int64(binary.LittleEndian.Uint64(b)), Currency: previous}
	if code := b[8:]; string(code) != string(previous) {
		m.Currency = holdfast.Currency(code)
	}
	r.check(validMoney(m))
	return m
}

// appendSeats appends a list of at most 255 seats, which reader.seatList reads.
func appendSeats(b []byte, seats []holdfast.SeatIndex) []byte {
	b = append(b, byte(len(seats)))
	for _, s := range seats {
		b = binary.LittleEndian.AppendUint32(b, uint32(s))
	}
	return b
}

func (r *reader) seatList(to []holdfast.SeatIndex) []holdfast.SeatIndex {
	n := int(r.u8())
	if n > holdfast.UnitsPerOrderMax {
		r.fail("result", "%d seats", n)
		return to
	}
	return r.seats(to, n)
}

func (r *reader) seats(to []holdfast.SeatIndex, n int) []holdfast.SeatIndex {
	for range n {
		s := r.u32()
		if r.err != nil {
			return to
		}
		r.check(validSeat(holdfast.SeatIndex(s)))
		to = append(to, holdfast.SeatIndex(s))
	}
	return to
}

func appendSelections(b []byte, selections []SeatSelection) []byte {
	b = append(b, byte(len(selections)))
	for i := range selections {
		selection := &selections[i]
		b = append(b, byte(selection.Kind))
		switch selection.Kind {
		case SelectSeats:
			b = appendSeats(b, selection.Seats)
		case SelectBest, SelectWheelchair:
			b = binary.LittleEndian.AppendUint16(b, uint16(selection.Section))
			b = append(b, byte(selection.Tier), selection.Count, boolByte(selection.Adjacent))
		case SelectGeneral, SelectAddOn:
			b = binary.LittleEndian.AppendUint16(b, uint16(selection.Section))
			b = append(b, selection.Count)
		case SelectWish:
			b = appendWish(b, selection)
		}
	}
	return b
}

// selections decodes a list of seat selections, appending to the two given buffers. The Seats field of each selection
// points into the second buffer. A wish is stored in the third argument.
func (r *reader) selections(
	selections []SeatSelection, seats []holdfast.SeatIndex, wish *Wish, unitsMax int,
) ([]SeatSelection, []holdfast.SeatIndex) {
	n := int(r.u8() &^ (networkFlag | specVersionFlag))
	if r.err == nil && (n == 0 || n > SelectionsMax) {
		r.fail("selections", "%d selections, 1 to %d", n, SelectionsMax)
	}
	units := 0
	ofTickets := 0
	wished := false
	for range n {
		if r.err != nil {
			break
		}
		selection := SeatSelection{Kind: SelectionKind(r.u8())}
		switch selection.Kind {
		case SelectSeats:
			selection.Count = r.u8()
			from := len(seats)
			seats = r.seats(seats, int(selection.Count))
			selection.Seats = seats[from:len(seats):len(seats)]
		case SelectBest, SelectWheelchair:
			selection.Section = holdfast.SectionIndex(r.u16())
			selection.Tier = holdfast.TierIndex(r.u8())
			selection.Count = r.u8()
			selection.Adjacent = r.bool()
		case SelectGeneral, SelectAddOn:
			selection.Section = holdfast.SectionIndex(r.u16())
			selection.Count = r.u8()
		case SelectWish:
			selection = r.wish(wish)
			wished = true
		default:
			r.fail("selections", "selection kind %d", selection.Kind)
		}
		if selection.Kind != SelectAddOn {
			ofTickets++
			if wished && ofTickets > 1 {
				r.fail("selections", "beside a wish, only add-ons can be selected")
			}
		}
		if selection.Count == 0 && selection.Kind != SelectAddOn {
			r.fail("selections", "a selection of no units")
		}
		units += int(selection.Count)
		if units > unitsMax {
			r.fail("selections", "more than %d units", unitsMax)
		}
		selections = append(selections, selection)
	}
	return selections, seats
}

func appendHashes(b []byte, hashes [][32]byte) []byte {
	for i := range hashes {
		b = append(b, hashes[i][:]...)
	}
	return b
}

// path reads a Merkle path and appends it to hashes.
func (r *reader) path(hashes [][32]byte) [][32]byte {
	n := int(r.u8())
	if r.err == nil && n > holdfast.MerklePathMax {
		r.fail("path", "%d hashes, at most %d", n, holdfast.MerklePathMax)
	}
	for i := 0; i < n && r.err == nil; i++ {
		hashes = append(hashes, [32]byte(r.take(32)))
	}
	return hashes
}
