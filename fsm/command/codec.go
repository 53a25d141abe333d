package command

import (
	"encoding/binary"
	"strings"
	"unsafe"

	"github.com/holdfast-db/holdfast"
)

// The following functions read ids from an encoded command without decoding it, for prefetching. They do not validate
// the command. If it has no such id, the result is zero.

// HoldOf returns the hold that a command is about. For a Hold command it is the command's own id.
func HoldOf(cmd []byte) holdfast.HoldID {
	at := bodyAt(cmd)
	switch KindOf(cmd) {
	case KindHold:
		at = 1
	case KindSwap, KindExtend, KindRelease, KindBeginPayment, KindCancelPayment, KindSetPriceTypes:
		at += 16
	case KindSell, KindAttachPayment, KindFailPayment, KindReportUnmatchedPayment, KindRefund, KindPutPerson, KindErasePerson:
	default:
		return holdfast.HoldID{}
	}
	if len(cmd) < at+16 {
		return holdfast.HoldID{}
	}
	return holdfast.HoldID(cmd[at:])
}

// SaleKindOf returns the kind of sale of a Sell command.
func SaleKindOf(cmd []byte) SaleKind {
	if KindOf(cmd) == KindSell && len(cmd) > bodyAt(cmd)+16 { // the sale kind is the byte after the 16-byte hold id
		return SaleKind(cmd[bodyAt(cmd)+16])
	}
	return 0
}

// HolderOf returns the buyer of an encoded Hold command, and the first seat of its first selection. The last result is
// false if that selection does not list specific seats.
func HolderOf(cmd []byte) (buyer holdfast.BuyerID, unit holdfast.SeatIndex, named bool) {
	body := bodyAt(cmd)
	// The first selection starts after the buyer id (16 bytes), the allocation (1) and the selection count (1).
	want := body + 16 + 2
	if len(cmd) < want+6 || KindOf(cmd) != KindHold {
		return buyer, 0, false
	}
	return holdfast.BuyerID(cmd[body:]), holdfast.SeatIndex(binary.LittleEndian.Uint32(cmd[want+2:])), SelectionKind(cmd[want]) == SelectSeats
}

// Append appends the command's binary encoding to b. It does not validate c; decoding does.
func (c *Hold) Append(b []byte) []byte {
	c.Kind = KindHold
	b, at := begin(b, c.Header)
	b = append(b, c.Buyer[:]...)
	b = append(b, byte(c.Allocation))
	return end(appendCode(appendSelections(b, c.Selections), c.Code), at)
}

// Append appends the command's binary encoding to b.
func (c *Swap) Append(b []byte) []byte {
	c.Kind = KindSwap
	b, at := begin(b, c.Header)
	b = append(b, c.Buyer[:]...)
	b = append(b, c.Hold[:]...)
	b = append(b, byte(c.Allocation))
	return end(appendCode(appendSelections(b, c.Selections), c.Code), at)
}

// Append appends the command's binary encoding to b.
func (c *Extend) Append(b []byte) []byte {
	c.Kind = KindExtend
	return appendBuyerHold(b, c.Header, c.Buyer, c.Hold)
}

// Append appends the command's binary encoding to b.
func (c *Release) Append(b []byte) []byte {
	c.Kind = KindRelease
	b, at := begin(b, c.Header)
	b = append(append(b, c.Buyer[:]...), c.Hold[:]...)
	if c.CoolDown {
		b = append(b, 1)
	}
	return end(b, at)
}

func appendBuyerHold(b []byte, h Header, buyer holdfast.BuyerID, hold holdfast.HoldID) []byte {
	b, at := begin(b, h)
	b = append(b, buyer[:]...)
	b = append(b, hold[:]...)
	return end(b, at)
}

// Append appends the command's binary encoding to b.
func (c *BeginPayment) Append(b []byte) []byte {
	c.Kind = KindBeginPayment
	b, at := begin(b, c.Header)
	b = append(b, c.Buyer[:]...)
	b = append(b, c.Hold[:]...)
	b = binary.LittleEndian.AppendUint32(b, uint32(c.Attempt))
	b = appendMoney(b, c.Amount)
	if c.Capture != 0 || c.Promo != (holdfast.PromoCode{}) || c.Contact != (holdfast.ContactID{}) {
		b = append(b, byte(c.Capture))
		b = append(b, c.Promo[:]...)
		b = append(b, c.Contact[:]...)
	}
	return end(b, at)
}

// Append appends the command's binary encoding to b.
func (c *Sell) Append(b []byte) []byte {
	c.Kind = KindSell
	b, at := begin(b, c.Header)
	b = append(b, c.Hold[:]...)
	b = append(b, byte(c.SaleKind))
	b = binary.LittleEndian.AppendUint32(b, uint32(c.Attempt))
	b = appendMoney(b, c.Amount)
	b = appendString(b, c.Payment)
	hasBuyer := c.Promo != (holdfast.PromoCode{}) || c.Contact != (holdfast.ContactID{})
	if c.Mode != 0 || c.Account != "" || c.CaptureBeforeMs != 0 || hasBuyer {
		b = append(b, byte(c.Mode))
		b = appendString(b, c.Account)
	}
	if c.CaptureBeforeMs != 0 {
		b = binary.LittleEndian.AppendUint64(b, uint64(c.CaptureBeforeMs))
	}
	if hasBuyer {
		b = append(b, c.Promo[:]...)
		b = append(b, c.Contact[:]...)
	}
	return end(b, at)
}

// Append appends the command's binary encoding to b.
func (c *CancelPayment) Append(b []byte) []byte {
	c.Kind = KindCancelPayment
	return appendBuyerHold(b, c.Header, c.Buyer, c.Hold)
}

// Append appends the command's binary encoding to b.
func (c *PutEvent) Append(b []byte) []byte {
	c.Kind = KindPutEvent
	return (&CorrectEvent{Header: c.Header, Expect: c.Expect, Spec: c.Spec}).append(b)
}

// Append appends the command's binary encoding to b.
func (c *CorrectEvent) Append(b []byte) []byte {
	c.Kind = KindCorrectEvent
	return c.append(b)
}

func (c *CorrectEvent) append(b []byte) []byte {
	b, at := begin(b, c.Header)
	b = binary.LittleEndian.AppendUint32(b, c.Expect)
	if c.KeepTaken {
		// A zero byte signals KeepTaken. It cannot be mistaken for the spec, which starts with a non-zero name length.
		b = append(b, 0)
	}
	b = c.Spec.Append(b)
	return end(b, at)
}

// Append appends the command's binary encoding to b.
func (c *AssignEvent) Append(b []byte) []byte {
	c.Kind = KindAssignEvent
	b, at := begin(b, c.Header)
	b = c.Spec.Append(b)
	return end(b, at)
}

// Append appends the command's binary encoding to b.
func (c *SetSale) Append(b []byte) []byte {
	c.Kind = KindSetSale
	b, at := begin(b, c.Header)
	b = append(b, byte(c.State))
	return end(b, at)
}

// Append appends the command's binary encoding to b.
func (c *Block) Append(b []byte) []byte {
	c.Kind = KindBlock
	b, at := begin(b, c.Header)
	b = append(b, boolByte(c.Unblock))
	b = binary.LittleEndian.AppendUint16(b, uint16(len(c.Seats)))
	for _, s := range c.Seats {
		b = binary.LittleEndian.AppendUint32(b, uint32(s))
	}
	return end(b, at)
}

// Append appends the command's binary encoding to b.
func (c *HashState) Append(b []byte) []byte {
	c.Kind = KindHashState
	b, at := begin(b, c.Header)
	return end(b, at)
}

func appendSelections(b []byte, selections []SeatSelection) []byte {
	b = append(b, byte(len(selections)))
	for i := range selections {
		w := &selections[i]
		b = append(b, byte(w.Kind))
		switch w.Kind {
		case SelectSeats:
			b = append(b, byte(len(w.Seats)))
			for _, s := range w.Seats {
				b = binary.LittleEndian.AppendUint32(b, uint32(s))
			}
		case SelectBest, SelectWheelchair:
			b = binary.LittleEndian.AppendUint16(b, uint16(w.Section))
			b = append(b, byte(w.Tier), w.Count, boolByte(w.Adjacent))
		case SelectGeneral, SelectExtra:
			b = binary.LittleEndian.AppendUint16(b, uint16(w.Section))
			b = append(b, w.Count)
		}
	}
	return b
}

func appendMoney(b []byte, m holdfast.Money) []byte {
	b = binary.LittleEndian.AppendUint64(b, uint64(m.AmountMinor))
	var currency [3]byte
	copy(currency[:], m.Currency)
	return append(b, currency[:]...)
}

func appendString(b []byte, s string) []byte {
	b = append(b, byte(len(s)))
	return append(b, s...)
}

func boolByte(v bool) byte {
	if v {
		return 1
	}
	return 0
}

// Decoder decodes commands. To avoid allocations it reuses its structs, so a method's result is valid only until that
// method is called again. It rejects commands that are malformed, exceed a limit, or would be invalid for every event.
//
// The zero value is ready to use. A Decoder is not safe for concurrent use.
type Decoder struct {
	hold         Hold
	swap         Swap
	extend       Extend
	release      Release
	beginPayment BeginPayment
	cancel       CancelPayment
	sell         Sell
	putEvent     PutEvent
	assignEvent  AssignEvent
	putKey       PutKey
	putUser      PutUser
	addShard     AddShard
	setSale      SetSale
	block        Block
	putCodes     PutCodes
	hashState    HashState
	picture      PutPicture
	queue        queueCommands
	paymentDecoder
	setPriceTypes SetPriceTypes

	holdSeats, swapSeats []holdfast.SeatIndex // reused backing arrays for SeatSelection.Seats
}

// Hold decodes a Hold command from its binary form.
func (d *Decoder) Hold(cmd []byte) (*Hold, error) {
	r, c := open(cmd, KindHold), &d.hold
	c.Header = r.header()
	c.Buyer = r.id16()
	c.Allocation = holdfast.AllocationIndex(r.u8())
	c.Selections, d.holdSeats = r.selections(c.Selections[:0], d.holdSeats[:0])
	c.Code = r.code()
	return c, r.done()
}

// Swap decodes a Swap command from its binary form.
func (d *Decoder) Swap(cmd []byte) (*Swap, error) {
	r, c := open(cmd, KindSwap), &d.swap
	c.Header = r.header()
	c.Buyer = r.id16()
	c.Hold = r.id16()
	c.Allocation = holdfast.AllocationIndex(r.u8())
	c.Selections, d.swapSeats = r.selections(c.Selections[:0], d.swapSeats[:0])
	c.Code = r.code()
	return c, r.done()
}

// Extend decodes an Extend command from its binary form.
func (d *Decoder) Extend(cmd []byte) (*Extend, error) {
	r, c := open(cmd, KindExtend), &d.extend
	c.Header, c.Buyer, c.Hold = r.header(), r.id16(), r.id16()
	return c, r.done()
}

// Release decodes a Release command from its binary form.
func (d *Decoder) Release(cmd []byte) (*Release, error) {
	r, c := open(cmd, KindRelease), &d.release
	c.Header, c.Buyer, c.Hold = r.header(), r.id16(), r.id16()
	if c.CoolDown = r.err == nil && len(r.b) > 0; c.CoolDown && r.u8() != 1 {
		r.fail("body", "the cool-down is 1, or left out")
	}
	return c, r.done()
}

// BeginPayment decodes a BeginPayment command from its binary form.
func (d *Decoder) BeginPayment(cmd []byte) (*BeginPayment, error) {
	r, c := open(cmd, KindBeginPayment), &d.beginPayment
	c.Header, c.Buyer, c.Hold = r.header(), r.id16(), r.id16()
	c.Attempt = holdfast.Attempt(r.u32())
	c.Amount = r.money(c.Amount.Currency)
	if r.err == nil && c.Attempt == 0 {
		r.fail("attempt", "attempts count from 1")
	}
	c.Capture, c.Promo, c.Contact = 0, holdfast.PromoCode{}, holdfast.ContactID{}
	if r.err == nil && len(r.b) > 0 {
		c.Capture, c.Promo, c.Contact = holdfast.CaptureMethod(r.u8()), r.id16(), r.id16()
		if r.err == nil && c.Capture > holdfast.CaptureAutomatic {
			r.fail("capture", "capture method %d", c.Capture)
		}
		if c.Capture == 0 && c.Promo == (holdfast.PromoCode{}) && c.Contact == (holdfast.ContactID{}) {
			r.fail("body", "the optional fields are present but empty")
		}
	}
	return c, r.done()
}

// CancelPayment decodes a CancelPayment command from its binary form.
func (d *Decoder) CancelPayment(cmd []byte) (*CancelPayment, error) {
	r, c := open(cmd, KindCancelPayment), &d.cancel
	c.Header, c.Buyer, c.Hold = r.header(), r.id16(), r.id16()
	return c, r.done()
}

// Sell decodes a Sell command from its binary form. Payment and Account point into cmd.
func (d *Decoder) Sell(cmd []byte) (*Sell, error) {
	r, c := open(cmd, KindSell), &d.sell
	c.Header, c.Hold = r.header(), r.id16()
	c.SaleKind = SaleKind(r.u8())
	c.Attempt = holdfast.Attempt(r.u32())
	c.Amount = r.money(c.Amount.Currency)
	c.Payment = r.view("payment", holdfast.PaymentRefBytesMax)
	c.Mode, c.Account, c.CaptureBeforeMs, c.Promo, c.Contact = 0, "", 0, holdfast.PromoCode{}, holdfast.ContactID{}
	if r.err == nil && len(r.b) > 0 {
		c.Mode, c.Account = holdfast.PaymentMode(r.u8()), r.view("account", holdfast.NameBytesMax)
		more := r.err == nil && len(r.b) > 0 // optional fields follow: CaptureBeforeMs, or Promo and Contact
		if c.Mode > holdfast.ModeLive || c.Mode == 0 && c.Account == "" && !more {
			r.fail("mode", "mode %d", c.Mode)
		}
		if more && c.SaleKind != SoldByPayment {
			c.Promo, c.Contact = r.id16(), r.id16()
			if c.Promo == (holdfast.PromoCode{}) && c.Contact == (holdfast.ContactID{}) {
				r.fail("body", "the optional fields are present but empty")
			}
		}
	}
	if r.err == nil && len(r.b) > 0 && c.SaleKind == SoldByPayment {
		if c.CaptureBeforeMs = int64(r.u64()); c.CaptureBeforeMs <= 0 {
			r.fail("capture_before", "%d ms", c.CaptureBeforeMs)
		}
	}
	switch {
	case r.err != nil:
	case c.SaleKind < SoldByPayment || c.SaleKind > SoldByInvoice:
		r.fail("as", "sale kind %d", c.SaleKind)
	case (c.SaleKind == SoldByPayment) != (c.Attempt > 0):
		r.fail("attempt", "%d with sale kind %d", c.Attempt, c.SaleKind)
	case c.SaleKind == SoldByPayment && c.Payment == "":
		r.fail("payment", "a paid sale needs the payment's reference")
	case c.SaleKind == SoldFree && c.Payment != "":
		r.fail("payment", "a free sale has none")
	case c.SaleKind == SoldByPayment && (c.Promo != (holdfast.PromoCode{}) || c.Contact != (holdfast.ContactID{})):
		r.fail("promo", "a paid sale has the code and the address of its payment attempt")
	}
	return c, r.done()
}

// PutEvent decodes a PutEvent command from its binary form. The Spec field stays valid after later calls.
func (d *Decoder) PutEvent(cmd []byte) (*PutEvent, error) {
	r, c := open(cmd, KindPutEvent), &d.putEvent
	c.Header, c.Expect, c.Spec = r.header(), r.u32(), r.spec()
	return c, r.done()
}

// CorrectEvent decodes a CorrectEvent command from its binary form. The Spec field stays valid after later calls.
func (d *Decoder) CorrectEvent(cmd []byte) (*CorrectEvent, error) {
	r := open(cmd, KindCorrectEvent)
	c := &CorrectEvent{Header: r.header(), Expect: r.u32()}
	if c.KeepTaken = len(r.b) > 0 && r.b[0] == 0; c.KeepTaken {
		r.u8()
	}
	c.Spec = r.spec()
	return c, r.done()
}

// AssignEvent decodes an AssignEvent command from its binary form. The Spec field stays valid after later calls.
func (d *Decoder) AssignEvent(cmd []byte) (*AssignEvent, error) {
	r, c := open(cmd, KindAssignEvent), &d.assignEvent
	c.Header = r.header()
	c.Spec = r.spec()
	return c, r.done()
}

// SetSale decodes a SetSale command from its binary form.
func (d *Decoder) SetSale(cmd []byte) (*SetSale, error) {
	r, c := open(cmd, KindSetSale), &d.setSale
	c.Header = r.header()
	c.State = holdfast.SaleState(r.u8())
	if r.err == nil && (c.State < holdfast.SaleOpen || c.State > holdfast.SaleClosed) {
		r.fail("state", "a sale cannot be set to %s", c.State)
	}
	return c, r.done()
}

// Block decodes a Block command from its binary form.
func (d *Decoder) Block(cmd []byte) (*Block, error) {
	r, c := open(cmd, KindBlock), &d.block
	c.Header = r.header()
	c.Unblock = r.bool()
	n := int(r.u16())
	if r.err == nil && (n == 0 || n > holdfast.UnitsPerBlockMax) {
		r.fail("seats", "%d seats, 1 to %d", n, holdfast.UnitsPerBlockMax)
	}
	c.Seats = r.seats(c.Seats[:0], n)
	return c, r.done()
}

// HashState decodes a HashState command from its binary form.
func (d *Decoder) HashState(cmd []byte) (*HashState, error) {
	r, c := open(cmd, KindHashState), &d.hashState
	c.Header = r.header()
	return c, r.done()
}

// reader reads the fields of an encoded command. After the first error, all reads return zero and the done method
// reports the error.
type reader struct {
	b   []byte
	err error
}

func open(cmd []byte, want Kind) reader {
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
	h := Header{Kind: Kind(kind &^ hasKey), ID: r.id16(), Event: holdfast.EventID(r.u32())}
	if kind&hasKey != 0 {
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

func (r *reader) bool() bool {
	v := r.u8()
	if v > 1 {
		r.fail("flag", "%d is neither 0 nor 1", v)
	}
	return v == 1
}

// text reads a string of at most max bytes (up to 255).
func (r *reader) text(field string, max int) string { return strings.Clone(r.view(field, max)) }

// view reads a string without copying it, which saves an allocation for each payment reference. The string shares the
// memory of the command, and is valid until that memory is reused.
func (r *reader) view(field string, max int) string {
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

// money reads an amount and its currency. old is the previously decoded currency; if they match, that string is reused
// to avoid an allocation.
func (r *reader) money(old holdfast.Currency) holdfast.Money {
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
	if string(code) == string(old) {
		return holdfast.Money{AmountMinor: amount, Currency: old}
	}
	return holdfast.Money{AmountMinor: amount, Currency: holdfast.Currency(code)}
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

// selections decodes a list of seat selections, appending to the two given buffers. seats is the backing store for each
// selection's Seats.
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
		w := SeatSelection{Kind: SelectionKind(r.u8())}
		switch w.Kind {
		case SelectSeats:
			w.Count = r.u8()
			from := len(seats)
			seats = r.seats(seats, int(w.Count))
			w.Seats = seats[from:len(seats):len(seats)]
		case SelectBest, SelectWheelchair:
			w.Section, w.Tier, w.Count, w.Adjacent = holdfast.SectionIndex(r.u16()), holdfast.TierIndex(r.u8()), r.u8(), r.bool()
		case SelectGeneral, SelectExtra:
			w.Section, w.Count = holdfast.SectionIndex(r.u16()), r.u8()
		default:
			r.fail("wants", "selection kind %d", w.Kind)
		}
		if w.Count == 0 && w.Kind != SelectExtra {
			r.fail("wants", "a selection of no units")
		}
		if units += int(w.Count); units > holdfast.UnitsPerHoldMax {
			r.fail("wants", "more than %d units", holdfast.UnitsPerHoldMax)
		}
		selections = append(selections, w)
	}
	return selections, seats
}

func (r *reader) done() error {
	if r.err == nil && len(r.b) > 0 {
		r.fail("body", "%d bytes too many", len(r.b))
	}
	return r.err
}
