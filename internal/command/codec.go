package command

import (
	"encoding/binary"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// This file encodes and decodes the commands of command.go. Each Append method is followed by the Decoder method that
// reverses it. All other commands are encoded and decoded in the files that declare them.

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
	paymentCommands
	setPriceTypes SetPriceTypes

	holdSeats, swapSeats []holdfast.SeatIndex // reused backing arrays for SeatSelection.Seats
}

// Append appends the command's binary encoding to b. It does not validate c; decoding does.
func (c *Hold) Append(b []byte) []byte {
	b, at := c.begin(b, KindHold)
	b = append(b, c.Buyer[:]...)
	b = append(b, byte(c.Allocation))
	return finishCommand(appendCode(appendSelections(b, c.Selections), c.Code), at)
}

// Hold decodes a Hold command from its binary form.
func (d *Decoder) Hold(cmd []byte) (*Hold, error) {
	r, c := newReader(cmd, KindHold), &d.hold
	c.Header = r.header()
	c.Buyer = r.id16()
	c.Allocation = holdfast.AllocationIndex(r.u8())
	c.Selections, d.holdSeats = r.selections(c.Selections[:0], d.holdSeats[:0])
	c.Code = r.code()
	return c, r.done()
}

// Append appends the command's binary encoding to b.
func (c *Swap) Append(b []byte) []byte {
	b, at := c.begin(b, KindSwap)
	b = append(b, c.Buyer[:]...)
	b = append(b, c.Hold[:]...)
	b = append(b, byte(c.Allocation))
	return finishCommand(appendCode(appendSelections(b, c.Selections), c.Code), at)
}

// Swap decodes a Swap command from its binary form.
func (d *Decoder) Swap(cmd []byte) (*Swap, error) {
	r, c := newReader(cmd, KindSwap), &d.swap
	c.Header = r.header()
	c.Buyer = r.id16()
	c.Hold = r.id16()
	c.Allocation = holdfast.AllocationIndex(r.u8())
	c.Selections, d.swapSeats = r.selections(c.Selections[:0], d.swapSeats[:0])
	c.Code = r.code()
	return c, r.done()
}

// Append appends the command's binary encoding to b.
func (c *Extend) Append(b []byte) []byte {
	return c.appendBuyerHold(b, KindExtend, c.Buyer, c.Hold)
}

func (h *Header) appendBuyerHold(b []byte, kind Kind, buyer holdfast.BuyerID, hold holdfast.HoldID) []byte {
	b, at := h.begin(b, kind)
	b = append(b, buyer[:]...)
	b = append(b, hold[:]...)
	return finishCommand(b, at)
}

// Extend decodes an Extend command from its binary form.
func (d *Decoder) Extend(cmd []byte) (*Extend, error) {
	r, c := newReader(cmd, KindExtend), &d.extend
	c.Header, c.Buyer, c.Hold = r.header(), r.id16(), r.id16()
	return c, r.done()
}

// Append appends the command's binary encoding to b.
func (c *Release) Append(b []byte) []byte {
	b, at := c.begin(b, KindRelease)
	b = append(append(b, c.Buyer[:]...), c.Hold[:]...)
	if c.CoolDown {
		b = append(b, 1)
	}
	return finishCommand(b, at)
}

// Release decodes a Release command from its binary form.
func (d *Decoder) Release(cmd []byte) (*Release, error) {
	r, c := newReader(cmd, KindRelease), &d.release
	c.Header, c.Buyer, c.Hold = r.header(), r.id16(), r.id16()
	if c.CoolDown = r.more(); c.CoolDown && r.u8() != 1 {
		r.fail("body", "the cool-down is 1, or left out")
	}
	return c, r.done()
}

// Append appends the command's binary encoding to b.
func (c *BeginPayment) Append(b []byte) []byte {
	b, at := c.begin(b, KindBeginPayment)
	b = append(b, c.Buyer[:]...)
	b = append(b, c.Hold[:]...)
	b = binary.LittleEndian.AppendUint32(b, uint32(c.Attempt))
	b = appendMoney(b, c.Amount)
	if c.Capture != 0 || c.Promo != (holdfast.PromoCode{}) || c.MailHash != (holdfast.MailHash{}) {
		b = append(b, byte(c.Capture))
		b = append(b, c.Promo[:]...)
		b = append(b, c.MailHash[:]...)
	}
	return finishCommand(b, at)
}

// BeginPayment decodes a BeginPayment command from its binary form.
func (d *Decoder) BeginPayment(cmd []byte) (*BeginPayment, error) {
	r, c := newReader(cmd, KindBeginPayment), &d.beginPayment
	c.Header, c.Buyer, c.Hold = r.header(), r.id16(), r.id16()
	c.Attempt = holdfast.Attempt(r.u32())
	c.Amount = r.money(c.Amount.Currency)
	if r.err == nil && c.Attempt == 0 {
		r.fail("attempt", "attempts count from 1")
	}
	c.Capture, c.Promo, c.MailHash = 0, holdfast.PromoCode{}, holdfast.MailHash{}
	if r.more() {
		c.Capture, c.Promo, c.MailHash = holdfast.CaptureMethod(r.u8()), r.id16(), r.id16()
		if r.err == nil && c.Capture > holdfast.CaptureAutomatic {
			r.fail("capture", "capture method %d", c.Capture)
		}
		if c.Capture == 0 && c.Promo == (holdfast.PromoCode{}) && c.MailHash == (holdfast.MailHash{}) {
			r.fail("body", "the optional fields are present but empty")
		}
	}
	return c, r.done()
}

// Append appends the command's binary encoding to b.
func (c *CancelPayment) Append(b []byte) []byte {
	return c.appendBuyerHold(b, KindCancelPayment, c.Buyer, c.Hold)
}

// CancelPayment decodes a CancelPayment command from its binary form.
func (d *Decoder) CancelPayment(cmd []byte) (*CancelPayment, error) {
	r, c := newReader(cmd, KindCancelPayment), &d.cancel
	c.Header, c.Buyer, c.Hold = r.header(), r.id16(), r.id16()
	return c, r.done()
}

// Append appends the command's binary encoding to b.
func (c *Sell) Append(b []byte) []byte {
	b, at := c.begin(b, KindSell)
	b = append(b, c.Hold[:]...)
	b = append(b, byte(c.SaleKind))
	b = binary.LittleEndian.AppendUint32(b, uint32(c.Attempt))
	b = appendMoney(b, c.Amount)
	b = appendString(b, c.Payment)
	// Mode and Account are encoded only if they or a later field are set. They may be followed by either
	// CaptureBeforeMs (in paid sales) or Promo and MailHash (in other sales).
	hasPromoOrContact := c.Promo != (holdfast.PromoCode{}) || c.MailHash != (holdfast.MailHash{})
	if c.Mode != 0 || c.Account != "" || c.CaptureBeforeMs != 0 || hasPromoOrContact {
		b = append(b, byte(c.Mode))
		b = appendString(b, c.Account)
	}
	if c.CaptureBeforeMs != 0 {
		b = binary.LittleEndian.AppendUint64(b, uint64(c.CaptureBeforeMs))
	}
	if hasPromoOrContact {
		b = append(b, c.Promo[:]...)
		b = append(b, c.MailHash[:]...)
	}
	return finishCommand(b, at)
}

// Sell decodes a Sell command from its binary form. The result's Payment and Account strings share memory with cmd.
func (d *Decoder) Sell(cmd []byte) (*Sell, error) {
	r, c := newReader(cmd, KindSell), &d.sell
	c.Header, c.Hold = r.header(), r.id16()
	c.SaleKind = SaleKind(r.u8())
	c.Attempt = holdfast.Attempt(r.u32())
	c.Amount = r.money(c.Amount.Currency)
	c.Payment = r.textNoCopy("payment", holdfast.PaymentRefBytesMax)
	c.Mode, c.Account, c.CaptureBeforeMs, c.Promo, c.MailHash = 0, "", 0, holdfast.PromoCode{}, holdfast.MailHash{}
	if r.more() {
		c.Mode, c.Account = holdfast.PaymentMode(r.u8()), r.textNoCopy("account", holdfast.NameBytesMax)
		if c.Mode > holdfast.ModeLive || c.Mode == 0 && c.Account == "" && !r.more() {
			r.fail("mode", "mode %d", c.Mode)
		}
		if r.more() && c.SaleKind != SoldByPayment {
			c.Promo, c.MailHash = r.id16(), r.id16()
			if c.Promo == (holdfast.PromoCode{}) && c.MailHash == (holdfast.MailHash{}) {
				r.fail("body", "the optional fields are present but empty")
			}
		}
	}
	if r.more() && c.SaleKind == SoldByPayment {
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
	case c.SaleKind == SoldWithoutCharge && c.Payment != "":
		r.fail("payment", "a free sale has none")
	case c.SaleKind == SoldByPayment && (c.Promo != (holdfast.PromoCode{}) || c.MailHash != (holdfast.MailHash{})):
		r.fail("promo", "a paid sale has the code and the address of its payment attempt")
	}
	return c, r.done()
}

// Append appends the command's binary encoding to b.
func (c *PutEvent) Append(b []byte) []byte {
	b, at := c.begin(b, KindPutEvent)
	b = binary.LittleEndian.AppendUint32(b, c.ExpectedVersion)
	b = c.Spec.Append(b)
	return finishCommand(b, at)
}

// PutEvent decodes a PutEvent command from its binary form. Later calls to d do not overwrite the Spec's contents.
func (d *Decoder) PutEvent(cmd []byte) (*PutEvent, error) {
	r, c := newReader(cmd, KindPutEvent), &d.putEvent
	c.Header, c.ExpectedVersion, c.Spec = r.header(), r.u32(), r.spec()
	return c, r.done()
}

// Append appends the command's binary encoding to b.
func (c *CorrectEvent) Append(b []byte) []byte {
	b, at := c.begin(b, KindCorrectEvent)
	b = binary.LittleEndian.AppendUint32(b, c.ExpectedVersion)
	if c.RefuseIfTaken {
		// An extra zero byte means that RefuseIfTaken is set. The decoder cannot mistake it for the first byte of the
		// spec, which begins a CBOR map and is never zero.
		b = append(b, 0)
	}
	b = c.Spec.Append(b)
	return finishCommand(b, at)
}

// CorrectEvent decodes a CorrectEvent command from its binary form. Later calls to d leave the Spec's contents intact.
func (d *Decoder) CorrectEvent(cmd []byte) (*CorrectEvent, error) {
	r := newReader(cmd, KindCorrectEvent)
	c := &CorrectEvent{Header: r.header(), ExpectedVersion: r.u32()}
	if c.RefuseIfTaken = len(r.b) > 0 && r.b[0] == 0; c.RefuseIfTaken {
		r.u8()
	}
	c.Spec = r.spec()
	return c, r.done()
}

// Append appends the command's binary encoding to b.
func (c *AssignEvent) Append(b []byte) []byte {
	b, at := c.begin(b, KindAssignEvent)
	b = c.Spec.Append(b)
	return finishCommand(b, at)
}

// AssignEvent decodes an AssignEvent command from its binary form. Later calls to d leave the Spec's contents intact.
func (d *Decoder) AssignEvent(cmd []byte) (*AssignEvent, error) {
	r, c := newReader(cmd, KindAssignEvent), &d.assignEvent
	c.Header = r.header()
	c.Spec = r.spec()
	return c, r.done()
}

// Append appends the command's binary encoding to b.
func (c *SetSale) Append(b []byte) []byte {
	b, at := c.begin(b, KindSetSale)
	b = append(b, byte(c.State))
	return finishCommand(b, at)
}

// SetSale decodes a SetSale command from its binary form.
func (d *Decoder) SetSale(cmd []byte) (*SetSale, error) {
	r, c := newReader(cmd, KindSetSale), &d.setSale
	c.Header = r.header()
	c.State = holdfast.SaleState(r.u8())
	if r.err == nil && (c.State < holdfast.SaleOpen || c.State > holdfast.SaleClosed) {
		r.fail("state", "a sale cannot be set to %s", c.State)
	}
	return c, r.done()
}

// Append appends the command's binary encoding to b.
func (c *Block) Append(b []byte) []byte {
	b, at := c.begin(b, KindBlock)
	b = append(b, boolByte(c.Unblock))
	b = binary.LittleEndian.AppendUint16(b, uint16(len(c.Seats)))
	for _, s := range c.Seats {
		b = binary.LittleEndian.AppendUint32(b, uint32(s))
	}
	return finishCommand(b, at)
}

// Block decodes a Block command from its binary form.
func (d *Decoder) Block(cmd []byte) (*Block, error) {
	r, c := newReader(cmd, KindBlock), &d.block
	c.Header = r.header()
	c.Unblock = r.bool()
	n := int(r.u16())
	if r.err == nil && (n == 0 || n > holdfast.UnitsPerBlockMax) {
		r.fail("seats", "%d seats, 1 to %d", n, holdfast.UnitsPerBlockMax)
	}
	c.Seats = r.seats(c.Seats[:0], n)
	return c, r.done()
}

// Append appends the command's binary encoding to b.
func (c *HashState) Append(b []byte) []byte {
	b, at := c.begin(b, KindHashState)
	return finishCommand(b, at)
}

// HashState decodes a HashState command from its binary form.
func (d *Decoder) HashState(cmd []byte) (*HashState, error) {
	r, c := newReader(cmd, KindHashState), &d.hashState
	c.Header = r.header()
	return c, r.done()
}
