package command

import (
	"encoding/binary"
	"strings"
	"unicode/utf8"
	"unsafe"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// This file writes and reads the kinds of fields that many commands have: numbers, strings, money and seats.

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

// more reports whether optional fields follow. Such fields come last in a command, and are left out if they are zero.
func (r *reader) more() bool { return r.err == nil && len(r.b) > 0 }

// done returns the first error. Bytes that are left over are an error too.
func (r *reader) done() error {
	if r.more() {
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
	kind := r.u8()
	h := Header{Kind: Kind(kind &^ keyFlag), ID: r.id16(), Event: holdfast.EventID(r.u32())}
	if kind&keyFlag != 0 {
		if h.IdempotencyKey = r.id16(); h.IdempotencyKey == (holdfast.IdempotencyKey{}) {
			r.fail("idempotency key", "the key has only zeros")
		}
	}
	return h
}

func (r *reader) u8() uint8      { return r.take(1)[0] }
func (r *reader) u16() uint16    { return binary.LittleEndian.Uint16(r.take(2)) }
func (r *reader) u32() uint32    { return binary.LittleEndian.Uint32(r.take(4)) }
func (r *reader) u64() uint64    { return binary.LittleEndian.Uint64(r.take(8)) }
func (r *reader) id16() [16]byte { return [16]byte(r.take(16)) }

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

// text reads a string of at most max bytes (up to 255).
func (r *reader) text(field string, max int) string { return strings.Clone(r.textNoCopy(field, max)) }

// textNoCopy reads a string without copying it, which saves an allocation for each payment reference. The string shares
// the memory of the command, and is valid until that memory is reused.
func (r *reader) textNoCopy(field string, max int) string {
	n := int(r.u8())
	if n > max {
		r.fail(field, "%d bytes, at most %d", n, max)
		return ""
	}
	b := r.take(n)
	if r.err != nil {
		return ""
	}
	s := unsafe.String(unsafe.SliceData(b), len(b))
	if !printable(s) {
		r.fail(field, "%q is not UTF-8 without control characters", s)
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
	amount := int64(r.u64())
	code := r.take(3)
	if amount < 0 {
		r.fail("amount", "%d is negative", amount)
	}
	for _, c := range code {
		if r.err == nil && (c < 'a' || c > 'z') {
			r.fail("currency", "%q is not three lower-case letters", code)
		}
	}
	if string(code) == string(previous) {
		return holdfast.Money{AmountMinor: amount, Currency: previous}
	}
	return holdfast.Money{AmountMinor: amount, Currency: holdfast.Currency(code)}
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
	if n > ResultSeatsMax {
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
		if s >= holdfast.UnitsPerEventMax {
			r.fail("seats", "unit %d exceeds every event's size", s)
		}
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
		case SelectGeneral, SelectExtra:
			b = binary.LittleEndian.AppendUint16(b, uint16(selection.Section))
			b = append(b, selection.Count)
		}
	}
	return b
}

// selections decodes a list of seat selections, appending to the two given buffers. The Seats field of each selection
// points into the second buffer.
func (r *reader) selections(selections []SeatSelection, seats []holdfast.SeatIndex) ([]SeatSelection, []holdfast.SeatIndex) {
	n := int(r.u8())
	if r.err == nil && (n == 0 || n > SelectionsMax) {
		r.fail("wants", "%d selections, 1 to %d", n, SelectionsMax)
	}
	units := 0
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
			selection.Section, selection.Tier, selection.Count, selection.Adjacent = holdfast.SectionIndex(r.u16()), holdfast.TierIndex(r.u8()), r.u8(), r.bool()
		case SelectGeneral, SelectExtra:
			selection.Section, selection.Count = holdfast.SectionIndex(r.u16()), r.u8()
		default:
			r.fail("wants", "selection kind %d", selection.Kind)
		}
		if selection.Count == 0 && selection.Kind != SelectExtra {
			r.fail("wants", "a selection of no units")
		}
		if units += int(selection.Count); units > holdfast.UnitsPerHoldMax {
			r.fail("wants", "more than %d units", holdfast.UnitsPerHoldMax)
		}
		selections = append(selections, selection)
	}
	return selections, seats
}

// spec reads an event's description, which takes up the rest of the command.
func (r *reader) spec() (s eventspec.Spec) {
	if r.err == nil {
		s, r.err = eventspec.Decode(r.b)
		r.b = nil
	}
	return s
}

// printable reports whether s is UTF-8 without control characters.
func printable(s string) bool {
	for _, c := range []byte(s) {
		if c < 0x20 || c == 0x7F {
			return false
		}
	}
	return utf8.ValidString(s)
}

// count returns n, the decoded length of a list. If n exceeds max or the number of remaining bytes, count records an
// error and returns 0, so that corrupt input cannot cause a large allocation.
func (r *reader) count(field string, n, max int) int {
	if r.err == nil && (n > max || n > len(r.b)) {
		r.fail(field, "%d, at most %d", n, max)
	}
	if r.err != nil {
		return 0
	}
	return n
}
