package command

import (
	"encoding/binary"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// This file encodes and decodes the claims. Each appendBody method is followed by the Decoder method that reverses it,
// and that also checks the fields.

func (c *Hold) appendBody(b []byte) []byte {
	b = append(append(b, c.Buyer[:]...), byte(c.Allocation))
	count := len(b)
	b = appendOptionalID(appendSelections(b, c.Selections), c.Code)
	return appendTrailer(b, count, c.Network, c.SpecVersion)
}

// Hold decodes a Hold command from its binary form.
func (d *Decoder) Hold(cmd []byte) (*Hold, error) {
	r := newReader(cmd, KindHold)
	c := &d.hold
	c.Header = r.header()
	c.Buyer = r.id16()
	c.Allocation = holdfast.AllocationIndex(r.u8())
	flags := r.trailerFlags()
	c.Selections, d.holdSeats = r.selections(c.Selections[:0], d.holdSeats[:0], &d.holdWish, holdfast.UnitsPerHoldMax)
	c.Code = r.optionalID()
	c.Network, c.SpecVersion = r.trailer(flags)
	return c, r.done()
}

func (c *Swap) appendBody(b []byte) []byte {
	b = append(append(append(b, c.Buyer[:]...), c.Hold[:]...), byte(c.Allocation))
	count := len(b)
	b = appendOptionalID(appendSelections(b, c.Selections), c.Code)
	return appendTrailer(b, count, c.Network, c.SpecVersion)
}

// Swap decodes a Swap command from its binary form.
func (d *Decoder) Swap(cmd []byte) (*Swap, error) {
	r := newReader(cmd, KindSwap)
	c := &d.swap
	c.Header = r.header()
	c.Buyer = r.id16()
	c.Hold = r.id16()
	c.Allocation = holdfast.AllocationIndex(r.u8())
	flags := r.trailerFlags()
	c.Selections, d.swapSeats = r.selections(c.Selections[:0], d.swapSeats[:0], &d.swapWish, holdfast.UnitsPerHoldMax)
	c.Code = r.optionalID()
	c.Network, c.SpecVersion = r.trailer(flags)
	return c, r.done()
}

func (c *Extend) appendBody(b []byte) []byte { return append(append(b, c.Buyer[:]...), c.Hold[:]...) }

// Extend decodes an Extend command from its binary form.
func (d *Decoder) Extend(cmd []byte) (*Extend, error) {
	r := newReader(cmd, KindExtend)
	c := &d.extend
	c.Header = r.header()
	c.Buyer = r.id16()
	c.Hold = r.id16()
	return c, r.done()
}

func (c *Release) appendBody(b []byte) []byte {
	return append(append(append(b, c.Buyer[:]...), c.Hold[:]...), boolByte(c.CoolDown))
}

// Release decodes a Release command from its binary form.
func (d *Decoder) Release(cmd []byte) (*Release, error) {
	r := newReader(cmd, KindRelease)
	c := &d.release
	c.Header = r.header()
	c.Buyer = r.id16()
	c.Hold = r.id16()
	c.CoolDown = r.bool()
	return c, r.done()
}

func (c *BeginPayment) appendBody(b []byte) []byte {
	b = append(append(b, c.Buyer[:]...), c.Hold[:]...)
	b = binary.LittleEndian.AppendUint32(b, uint32(c.Attempt))
	b = append(appendMoney(b, c.Amount), byte(c.Capture))
	return appendTraits(appendOptionalID(appendOptionalID(b, c.Promo), c.EmailHash), &c.Traits)
}

// BeginPayment decodes a BeginPayment command from its binary form.
func (d *Decoder) BeginPayment(cmd []byte) (*BeginPayment, error) {
	r := newReader(cmd, KindBeginPayment)
	c := &d.beginPayment
	c.Header = r.header()
	c.Buyer = r.id16()
	c.Hold = r.id16()
	c.Attempt = holdfast.Attempt(r.u32())
	c.Amount = r.money(c.Amount.Currency)
	c.Capture = holdfast.CaptureMethod(r.u8())
	c.Promo = r.optionalID()
	c.EmailHash = r.optionalID()
	c.Traits = r.traits()
	r.check(validAttempt(c.Attempt))
	r.check(inRange("capture", c.Capture, 0, holdfast.CaptureAutomatic))
	return c, r.done()
}

// refundFlag, among the options of a Sell, says that RefundMinor follows.
const refundFlag = 0x80

func (c *Sell) appendBody(b []byte) []byte {
	b = append(append(b, c.Hold[:]...), byte(c.SaleKind))
	b = binary.LittleEndian.AppendUint32(b, uint32(c.Attempt))
	b = appendString(appendMoney(b, c.Amount), c.Payment)
	hasDiscount := c.DiscountBps != 0 || c.DiscountMinor != 0
	b = append(b, boolByte(c.InvoiceOpen)|boolByte(c.WithoutFees)<<1|boolByte(hasDiscount)<<2)
	if c.RefundMinor != 0 {
		b[len(b)-1] |= refundFlag
		b = binary.LittleEndian.AppendUint64(b, uint64(c.RefundMinor))
	}
	if hasDiscount {
		b = binary.LittleEndian.AppendUint16(b, c.DiscountBps)
		b = binary.LittleEndian.AppendUint64(b, uint64(c.DiscountMinor))
	}
	b = appendString(append(b, byte(c.Mode)), c.Account)
	b = binary.LittleEndian.AppendUint64(b, uint64(c.CaptureBeforeMs))
	return appendTraits(appendOptionalID(appendOptionalID(b, c.Promo), c.EmailHash), &c.Traits)
}

// Sell decodes a Sell command from its binary form. The result's Payment and Account strings share memory with cmd.
func (d *Decoder) Sell(cmd []byte) (*Sell, error) {
	r := newReader(cmd, KindSell)
	c := &d.sell
	c.Header = r.header()
	c.Hold = r.id16()
	c.SaleKind = holdfast.SaleKind(r.u8())
	c.Attempt = holdfast.Attempt(r.u32())
	c.Amount = r.money(c.Amount.Currency)
	c.Payment = r.textNoCopy("payment", holdfast.PaymentRefBytesMax)
	options := r.u8()
	c.InvoiceOpen = options&1 != 0
	c.WithoutFees = options&2 != 0
	c.RefundMinor = 0
	if options&refundFlag != 0 {
		c.RefundMinor = int64(r.u64())
	}
	c.DiscountBps = 0
	c.DiscountMinor = 0
	hasDiscount := options&4 != 0
	if hasDiscount {
		c.DiscountBps = r.u16()
		c.DiscountMinor = int64(r.u64())
	}
	c.Mode = holdfast.PaymentMode(r.u8())
	c.Account = r.textNoCopy("account", holdfast.NameBytesMax)
	c.CaptureBeforeMs = int64(r.u64())
	c.Promo = r.optionalID()
	c.EmailHash = r.optionalID()
	c.Traits = r.traits()
	if hasDiscount {
		r.check(ValidDiscount(c.Discount()))
	}
	switch {
	case r.err != nil:
	case options&refundFlag != 0 && (c.RefundMinor <= 0 || c.SaleKind != holdfast.SoldWithoutCharge):
		r.fail("refund_minor", "%d in a sale by %s", c.RefundMinor, c.SaleKind)
	case hasDiscount && c.DiscountBps == 0 && c.DiscountMinor == 0:
		r.fail("discount", "it is flagged, but 0")
	case hasDiscount && (!c.SaleKind.ByStaff() || c.SaleKind == holdfast.SoldComplimentary):
		r.fail("discount", "a sale by %s has none", c.SaleKind)
	case options&^refundFlag > 7, c.WithoutFees && !c.SaleKind.ByStaff():
		r.fail("without_fees", "a sale by %s has the options %d", c.SaleKind, options)
	case c.Mode > holdfast.ModeLive:
		r.fail("mode", "mode %d", c.Mode)
	case c.CaptureBeforeMs < 0 || c.CaptureBeforeMs > 0 && c.SaleKind != holdfast.SoldByPayment:
		r.fail("capture_before", "%d ms with sale kind %d", c.CaptureBeforeMs, c.SaleKind)
	case !c.SaleKind.Valid(), c.SaleKind >= holdfast.SoldByExchange:
		r.fail("as", "sale kind %d", c.SaleKind)
	case c.InvoiceOpen && c.SaleKind != holdfast.SoldByInvoice:
		r.fail("invoice_open", "a sale by %s has no invoice", c.SaleKind)
	case c.SaleKind == holdfast.SoldComplimentary && c.Promo != (holdfast.PromoCode{}):
		r.fail("promo", "complimentary tickets need no promotion")
	case (c.SaleKind == holdfast.SoldByPayment) != (c.Attempt > 0):
		r.fail("attempt", "%d with sale kind %d", c.Attempt, c.SaleKind)
	case c.SaleKind == holdfast.SoldByPayment && c.Payment == "":
		r.fail("payment", "a paid sale needs the payment's reference")
	case c.SaleKind == holdfast.SoldWithoutCharge && c.Payment != "":
		r.fail("payment", "a free sale has none")
	case c.SaleKind == holdfast.SoldByPayment && (c.Promo != (holdfast.PromoCode{}) || c.EmailHash != (holdfast.EmailHash{})):
		r.fail("promo", "a paid sale has the code and the address of its payment attempt")
	}
	return c, r.done()
}

// HoldOf, SaleKindOf and BuyerAndFirstSeatOf read a field of an encoded claim without decoding or validating it. If the
// command has no such field, the result is zero.

// HoldOf returns the id of the hold or order that an encoded command refers to. A command that creates a hold gives the
// hold its own id. Only commands other than claims are decoded for this.
func HoldOf(cmd []byte) holdfast.HoldID {
	at := bodyOffset(cmd)
	switch KindOf(cmd) {
	case KindHold:
		at = 1 // the command's id follows the kind byte
	case KindSwap, KindExtend, KindRelease, KindBeginPayment:
		at += 16 // skip the buyer id
	case KindSell:
	default:
		return holdInFields(cmd)
	}
	if len(cmd) < at+16 {
		return holdfast.HoldID{}
	}
	return holdfast.HoldID(cmd[at:])
}

// SaleKindOf returns how the order in an encoded Sell command is paid.
func SaleKindOf(cmd []byte) holdfast.SaleKind {
	if KindOf(cmd) != KindSell {
		return 0
	}
	if at := bodyOffset(cmd) + 16; at < len(cmd) { // the sale kind is the byte after the 16-byte hold id
		return holdfast.SaleKind(cmd[at])
	}
	return 0
}

// BuyerAndFirstSeatOf returns the buyer of an encoded Hold command, and the first seat of its first selection. named is
// false if that selection does not list specific seats.
func BuyerAndFirstSeatOf(cmd []byte) (buyer holdfast.BuyerID, unit holdfast.SeatIndex, named bool) {
	body := bodyOffset(cmd)
	// The first selection starts after the buyer id (16 bytes), the allocation (1) and the selection count (1).
	selection := body + 16 + 2
	if len(cmd) < selection+6 || KindOf(cmd) != KindHold {
		return buyer, 0, false
	}
	return holdfast.BuyerID(cmd[body:]), holdfast.SeatIndex(
		binary.LittleEndian.Uint32(cmd[selection+2:])), SelectionKind(cmd[selection]) == SelectSeats
}
