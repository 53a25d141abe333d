package command

import (
	"encoding/binary"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// This file defines the commands for payments, orders and the outbox, and their binary encoding. The outbox is the
// shard's list of effects: tasks such as captures, refunds and mails, which workers in the frontends carry out. A field
// named Payment holds the id that the payment provider gave to a payment.

// AttachPayment stores the id that the payment provider gave to a payment attempt, as soon as it is known. Each such id
// can belong to only one attempt.
type AttachPayment struct {
	Header
	Hold    holdfast.HoldID
	Attempt holdfast.Attempt
	Payment string
}

// FailPayment reports that a payment attempt was cancelled or has failed permanently at the provider. If the attempt
// has already produced an order, the command means that the money could not be captured.
type FailPayment struct {
	Header
	Hold    holdfast.HoldID
	Attempt holdfast.Attempt
	Payment string // empty if the payment was never created at the provider
}

// AckEffect reports the result of a background task (an effect), such as a capture or refund, to the shard. For a
// completed capture or refund, Amount must equal the requested amount. If a payment could not be voided because it was
// already captured, Amount is the captured amount, and the provider's payment id must be known.
type AckEffect struct {
	Header
	Effect    holdfast.EffectID
	Result    holdfast.EffectResult
	Payment   string         // optional; the provider's payment id, in case the shard does not have it yet
	Amount    holdfast.Money // the amount captured or refunded
	ErrorCode string         // human-readable error code; at most ErrorCodeBytesMax
}

// ErrorCodeBytesMax is the maximum length of a payment provider's error code.
const ErrorCodeBytesMax = 32

// Refund refunds an order or some of its seats. A repetition is harmless: each seat is refunded once.
type Refund struct {
	Header
	Order       holdfast.OrderID
	Reason      holdfast.RefundReason
	ReturnSeats bool                 // put the seats back on sale now, without waiting for the bank
	Seats       []holdfast.SeatIndex // the seats to refund; empty means all that are not refunded yet
	// ManualReference is set if the organizer has refunded the money directly. It is the reference of the bank transfer
	// or cash payment, at most ReferenceBytesMax bytes. If it is empty, the refund goes through the payment provider.
	ManualReference string
}

// ReportUnmatchedPayment reports a payment at the provider that has no order, for example because it succeeded after
// its hold expired. If the payment is only authorised, it is voided. If it is already captured, the buyer gets the
// original seats, provided that a new hold on them would be allowed. Otherwise the money is refunded. Repeated reports
// change nothing.
type ReportUnmatchedPayment struct {
	Header
	Hold     holdfast.HoldID
	Attempt  holdfast.Attempt
	Amount   holdfast.Money
	Captured bool
	Mode     holdfast.PaymentMode
	Account  string
	Payment  string
}

// Dispute reports a chargeback of an order's payment. While the dispute is open, the tickets are suspended and cannot
// be refunded. If the organizer loses the dispute, Amount is the money that the bank has taken back. The seats are not
// put back on sale.
type Dispute struct {
	Header
	State   holdfast.DisputeState
	Amount  holdfast.Money // disputed or reversed amount
	Payment string
}

// RetryEffect schedules an immediate retry of an effect that has failed permanently (was dead-lettered).
type RetryEffect struct {
	Header
	Effect holdfast.EffectID
}

// ReportRefunds corrects the shard's refunded total for a payment to match the provider's. The two differ if a refund
// failed after it was reported as successful, or if someone made a refund directly at the provider.
type ReportRefunds struct {
	Header
	Payment  string
	Refunded holdfast.Money // total refunded; includes pending refunds but not failed ones
	// RecordedMinor is the refunded total that the sender read from the shard before asking the provider. The command
	// is refused if the shard's total has changed since, so that a difference is never corrected twice.
	RecordedMinor int64
	ErrorCode     string // the provider's failure reason, for display; at most ErrorCodeBytesMax
}

// MarkRefunded records that the organizer paid a failed refund by other means, such as a bank transfer.
type MarkRefunded struct {
	Header
	Effect    holdfast.EffectID // identifies the failed refund in the outbox
	Reference string            // the transfer's reference, for display; 1 to ReferenceBytesMax
}

// ReferenceBytesMax is the maximum length of the reference for a refund that was paid manually, such as by bank
// transfer.
const ReferenceBytesMax = 64

// SetRestoreEpoch tells a shard that it was restored from a backup, so its payment records may be out of date. The
// shard sets all pending effects, such as captures, aside for an operator (dead-letters them), and suspends holds and
// payments. Holds and payments resume when the command is sent again with the same RestoreEpoch and with Reconciled
// set.
type SetRestoreEpoch struct {
	Header
	RestoreEpoch holdfast.RestoreEpoch
	Reconciled   bool
}

// PutPerson stores the buyer's encrypted personal data for a hold or order. The data is deleted with the hold.
type PutPerson struct {
	Header
	Hold       holdfast.HoldID
	Ciphertext []byte // the encrypted data, 1 to PersonBytesMax bytes
}

// ErasePerson deletes the personal data of a hold or order.
type ErasePerson struct {
	Header
	Hold holdfast.HoldID
}

// MailOrder sends the buyer a message about the order's current state, with the link to the tickets. MailHash
// identifies the recipient's mail address; if it is zero, the order's current address is used.
type MailOrder struct {
	Header
	Order    holdfast.OrderID
	MailHash holdfast.MailHash
}

// ReseatOrder atomically moves tickets of an order to other free seats. Each ticket keeps its price and price type.
type ReseatOrder struct {
	Header
	Order    holdfast.OrderID
	From, To []holdfast.SeatIndex // the ticket for seat From[i] moves to seat To[i]
	Block    bool                 // take the old seats off sale
}

// ReturnOrder refunds an order, including its fees, at the request of a buyer whose event was postponed. See
// Postponement.
type ReturnOrder struct {
	Header
	Order holdfast.OrderID
}

// Append appends the command's binary encoding to b.
func (c *AttachPayment) Append(b []byte) []byte {
	return c.appendAttempt(b, KindAttachPayment, c.Hold, c.Attempt, c.Payment)
}

// Append appends the command's binary encoding to b.
func (c *FailPayment) Append(b []byte) []byte {
	return c.appendAttempt(b, KindFailPayment, c.Hold, c.Attempt, c.Payment)
}

func (h *Header) appendAttempt(b []byte, kind Kind, hold holdfast.HoldID, n holdfast.Attempt, payment string) []byte {
	b, at := h.begin(b, kind)
	b = append(b, hold[:]...)
	b = binary.LittleEndian.AppendUint32(b, uint32(n))
	b = appendString(b, payment)
	return finishCommand(b, at)
}

// Append appends the command's binary encoding to b.
func (c *AckEffect) Append(b []byte) []byte {
	b, at := c.begin(b, KindAckEffect)
	b = binary.LittleEndian.AppendUint64(b, uint64(c.Effect))
	b = append(b, byte(c.Result))
	b = appendMoney(b, c.Amount)
	b = appendString(b, c.Payment)
	b = appendString(b, c.ErrorCode)
	return finishCommand(b, at)
}

// Append appends the command's binary encoding to b.
func (c *Refund) Append(b []byte) []byte {
	b, at := c.begin(b, KindRefund)
	b = append(b, c.Order[:]...)
	b = append(b, byte(c.Reason), boolByte(c.ReturnSeats))
	b = appendSeats(b, c.Seats)
	if c.ManualReference != "" {
		b = appendString(b, c.ManualReference)
	}
	return finishCommand(b, at)
}

// Append appends the command's binary encoding to b.
func (c *ReportUnmatchedPayment) Append(b []byte) []byte {
	b, at := c.begin(b, KindReportUnmatchedPayment)
	b = append(b, c.Hold[:]...)
	b = binary.LittleEndian.AppendUint32(b, uint32(c.Attempt))
	b = appendMoney(b, c.Amount)
	b = append(b, boolByte(c.Captured), byte(c.Mode))
	b = appendString(b, c.Account)
	b = appendString(b, c.Payment)
	return finishCommand(b, at)
}

// Append appends the command's binary encoding to b.
func (c *Dispute) Append(b []byte) []byte {
	b, at := c.begin(b, KindDispute)
	b = append(b, byte(c.State))
	b = appendMoney(b, c.Amount)
	b = appendString(b, c.Payment)
	return finishCommand(b, at)
}

// Append appends the command's binary encoding to b.
func (c *RetryEffect) Append(b []byte) []byte {
	b, at := c.begin(b, KindRetryEffect)
	b = binary.LittleEndian.AppendUint64(b, uint64(c.Effect))
	return finishCommand(b, at)
}

// Append appends the command's binary encoding to b.
func (c *ReportRefunds) Append(b []byte) []byte {
	b, at := c.begin(b, KindReportRefunds)
	b = appendMoney(b, c.Refunded)
	b = binary.LittleEndian.AppendUint64(b, uint64(c.RecordedMinor))
	b = appendString(b, c.Payment)
	b = appendString(b, c.ErrorCode)
	return finishCommand(b, at)
}

// Append appends the command's binary encoding to b.
func (c *MarkRefunded) Append(b []byte) []byte {
	b, at := c.begin(b, KindMarkRefunded)
	b = binary.LittleEndian.AppendUint64(b, uint64(c.Effect))
	b = appendString(b, c.Reference)
	return finishCommand(b, at)
}

// Append appends the command's binary encoding to b.
func (c *SetRestoreEpoch) Append(b []byte) []byte {
	b, at := c.begin(b, KindSetRestoreEpoch)
	b = binary.LittleEndian.AppendUint32(b, uint32(c.RestoreEpoch))
	b = append(b, boolByte(c.Reconciled))
	return finishCommand(b, at)
}

// Append appends the command's binary encoding to b.
func (c *PutPerson) Append(b []byte) []byte {
	b, at := c.begin(b, KindPutPerson)
	b = append(b, c.Hold[:]...)
	b = binary.LittleEndian.AppendUint16(b, uint16(len(c.Ciphertext)))
	b = append(b, c.Ciphertext...)
	return finishCommand(b, at)
}

// Append appends the command's binary encoding to b.
func (c *ErasePerson) Append(b []byte) []byte {
	b, at := c.begin(b, KindErasePerson)
	b = append(b, c.Hold[:]...)
	return finishCommand(b, at)
}

// Append appends the command's binary encoding to b.
func (c *MailOrder) Append(b []byte) []byte {
	b, at := c.begin(b, KindMailOrder)
	b = append(b, c.Order[:]...)
	b = append(b, c.MailHash[:]...)
	return finishCommand(b, at)
}

// Append appends the command's binary encoding to b.
func (c *ReseatOrder) Append(b []byte) []byte {
	b, at := c.begin(b, KindReseatOrder)
	b = append(append(b, c.Order[:]...), boolByte(c.Block))
	return finishCommand(appendSeats(appendSeats(b, c.From), c.To), at)
}

// Append appends the command's binary encoding to b.
func (c *ReturnOrder) Append(b []byte) []byte {
	b, at := c.begin(b, KindReturnOrder)
	return finishCommand(append(b, c.Order[:]...), at)
}

// paymentCommands holds the structs that a Decoder reuses for the commands in this file.
type paymentCommands struct {
	attachPayment          AttachPayment
	failPayment            FailPayment
	ackEffect              AckEffect
	refund                 Refund
	reportUnmatchedPayment ReportUnmatchedPayment
	dispute                Dispute
	retryEffect            RetryEffect
	reportRefunds          ReportRefunds
	markRefunded           MarkRefunded
	mailOrder              MailOrder
	reseatOrder            ReseatOrder
	returnOrder            ReturnOrder
	setRestoreEpoch        SetRestoreEpoch
	putPerson              PutPerson
	erasePerson            ErasePerson

	refundSeats []holdfast.SeatIndex // reused backing array for Refund.Seats
}

// AttachPayment decodes an AttachPayment command from its binary form. The Payment field points into cmd.
func (d *Decoder) AttachPayment(cmd []byte) (*AttachPayment, error) {
	r, c := newReader(cmd, KindAttachPayment), &d.attachPayment
	c.Header, c.Hold, c.Attempt, c.Payment = r.header(), r.id16(), r.attempt(), r.textNoCopy("payment", holdfast.PaymentRefBytesMax)
	if r.err == nil && c.Payment == "" {
		r.fail("payment", "the payment reference is missing")
	}
	return c, r.done()
}

// FailPayment decodes a FailPayment command from its binary form. The Payment field points into cmd.
func (d *Decoder) FailPayment(cmd []byte) (*FailPayment, error) {
	r, c := newReader(cmd, KindFailPayment), &d.failPayment
	c.Header, c.Hold, c.Attempt, c.Payment = r.header(), r.id16(), r.attempt(), r.textNoCopy("payment", holdfast.PaymentRefBytesMax)
	return c, r.done()
}

// AckEffect decodes an AckEffect command from its binary form. The Payment and ErrorCode fields point into cmd.
func (d *Decoder) AckEffect(cmd []byte) (*AckEffect, error) {
	r, c := newReader(cmd, KindAckEffect), &d.ackEffect
	c.Header, c.Effect, c.Result = r.header(), holdfast.EffectID(r.u64()), holdfast.EffectResult(r.u8())
	c.Amount = r.money(c.Amount.Currency)
	c.Payment, c.ErrorCode = r.textNoCopy("payment", holdfast.PaymentRefBytesMax), r.textNoCopy("code", ErrorCodeBytesMax)
	if r.err == nil && (c.Result < holdfast.EffectDone || c.Result > holdfast.EffectInProgress) {
		r.fail("result", "result %d", c.Result)
	}
	return c, r.done()
}

// Refund decodes a Refund command from its binary form.
func (d *Decoder) Refund(cmd []byte) (*Refund, error) {
	r, c := newReader(cmd, KindRefund), &d.refund
	c.Header, c.Order, c.Reason, c.ReturnSeats = r.header(), r.id16(), holdfast.RefundReason(r.u8()), r.bool()
	d.refundSeats = r.seatList(d.refundSeats[:0])
	if c.Seats = nil; len(d.refundSeats) > 0 {
		c.Seats = d.refundSeats
	}
	if c.ManualReference = ""; r.more() {
		if c.ManualReference = r.textNoCopy("reference", ReferenceBytesMax); r.err == nil && c.ManualReference == "" {
			r.fail("body", "the reference is empty")
		}
	}
	if r.err == nil && (c.Reason < holdfast.RefundBuyer || c.Reason > holdfast.RefundOrganizer) {
		r.fail("reason", "reason %d", c.Reason)
	}
	return c, r.done()
}

// ReportUnmatchedPayment decodes a ReportUnmatchedPayment command from its binary form. Payment and Account point into
// cmd.
func (d *Decoder) ReportUnmatchedPayment(cmd []byte) (*ReportUnmatchedPayment, error) {
	r, c := newReader(cmd, KindReportUnmatchedPayment), &d.reportUnmatchedPayment
	c.Header, c.Hold, c.Attempt, c.Amount = r.header(), r.id16(), r.attempt(), r.money(c.Amount.Currency)
	c.Captured, c.Mode = r.bool(), holdfast.PaymentMode(r.u8())
	c.Account, c.Payment = r.textNoCopy("account", holdfast.NameBytesMax), r.textNoCopy("payment", holdfast.PaymentRefBytesMax)
	switch {
	case r.err != nil:
	case c.Mode > holdfast.ModeLive:
		r.fail("mode", "mode %d", c.Mode)
	case c.Amount.AmountMinor == 0:
		r.fail("amount", "an unmatched payment needs an amount")
	case c.Payment == "":
		r.fail("payment", "an unmatched payment needs its reference")
	}
	return c, r.done()
}

// Dispute decodes a Dispute command from its binary form. The Payment field points into cmd.
func (d *Decoder) Dispute(cmd []byte) (*Dispute, error) {
	r, c := newReader(cmd, KindDispute), &d.dispute
	c.Header, c.State, c.Amount = r.header(), holdfast.DisputeState(r.u8()), r.money(c.Amount.Currency)
	c.Payment = r.textNoCopy("payment", holdfast.PaymentRefBytesMax)
	switch {
	case r.err != nil:
	case c.State < holdfast.DisputeOpened || c.State > holdfast.DisputeLost:
		r.fail("state", "state %d", c.State)
	case c.Payment == "":
		r.fail("payment", "a dispute needs the reference of a payment")
	}
	return c, r.done()
}

// RetryEffect decodes a RetryEffect command from its binary form.
func (d *Decoder) RetryEffect(cmd []byte) (*RetryEffect, error) {
	r, c := newReader(cmd, KindRetryEffect), &d.retryEffect
	c.Header, c.Effect = r.header(), holdfast.EffectID(r.u64())
	return c, r.done()
}

// ReportRefunds decodes a ReportRefunds command from its binary form. The Payment and ErrorCode fields point into cmd.
func (d *Decoder) ReportRefunds(cmd []byte) (*ReportRefunds, error) {
	r, c := newReader(cmd, KindReportRefunds), &d.reportRefunds
	c.Header, c.Refunded = r.header(), r.money(c.Refunded.Currency)
	c.RecordedMinor = int64(r.u64())
	c.Payment, c.ErrorCode = r.textNoCopy("payment", holdfast.PaymentRefBytesMax), r.textNoCopy("code", ErrorCodeBytesMax)
	switch {
	case r.err != nil:
	case c.Payment == "":
		r.fail("payment", "a report of refunds needs the reference of their payment")
	case c.RecordedMinor < 0:
		r.fail("recorded", "%d is negative", c.RecordedMinor)
	}
	return c, r.done()
}

// MarkRefunded decodes a MarkRefunded command from its binary form. The Reference field points into cmd.
func (d *Decoder) MarkRefunded(cmd []byte) (*MarkRefunded, error) {
	r, c := newReader(cmd, KindMarkRefunded), &d.markRefunded
	c.Header, c.Effect, c.Reference = r.header(), holdfast.EffectID(r.u64()), r.textNoCopy("reference", ReferenceBytesMax)
	if r.err == nil && c.Reference == "" {
		r.fail("reference", "a refund by other means needs a reference")
	}
	return c, r.done()
}

// SetRestoreEpoch decodes a SetRestoreEpoch command from its binary form.
func (d *Decoder) SetRestoreEpoch(cmd []byte) (*SetRestoreEpoch, error) {
	r, c := newReader(cmd, KindSetRestoreEpoch), &d.setRestoreEpoch
	c.Header, c.RestoreEpoch, c.Reconciled = r.header(), holdfast.RestoreEpoch(r.u32()), r.bool()
	return c, r.done()
}

// PutPerson decodes a PutPerson command from its binary form. The Ciphertext field points into cmd.
func (d *Decoder) PutPerson(cmd []byte) (*PutPerson, error) {
	r, c := newReader(cmd, KindPutPerson), &d.putPerson
	c.Header, c.Hold = r.header(), r.id16()
	c.Ciphertext = r.person()
	return c, r.done()
}

// ErasePerson decodes an ErasePerson command from its binary form.
func (d *Decoder) ErasePerson(cmd []byte) (*ErasePerson, error) {
	r, c := newReader(cmd, KindErasePerson), &d.erasePerson
	c.Header, c.Hold = r.header(), r.id16()
	return c, r.done()
}

// MailOrder decodes a MailOrder command from its binary form.
func (d *Decoder) MailOrder(cmd []byte) (*MailOrder, error) {
	r, c := newReader(cmd, KindMailOrder), &d.mailOrder
	c.Header, c.Order, c.MailHash = r.header(), r.id16(), r.id16()
	return c, r.done()
}

// ReseatOrder decodes a ReseatOrder command from its binary form.
func (d *Decoder) ReseatOrder(cmd []byte) (*ReseatOrder, error) {
	r, c := newReader(cmd, KindReseatOrder), &d.reseatOrder
	c.Header, c.Order, c.Block = r.header(), r.id16(), r.bool()
	c.From, c.To = r.seatList(c.From[:0]), r.seatList(c.To[:0])
	if r.err == nil && (len(c.From) == 0 || len(c.From) != len(c.To)) {
		r.fail("seats", "%d old and %d new seats; give one new seat for each old one", len(c.From), len(c.To))
	}
	return c, r.done()
}

// ReturnOrder decodes a ReturnOrder command from its binary form.
func (d *Decoder) ReturnOrder(cmd []byte) (*ReturnOrder, error) {
	r, c := newReader(cmd, KindReturnOrder), &d.returnOrder
	c.Header, c.Order = r.header(), r.id16()
	return c, r.done()
}

// attempt reads the number of a payment attempt, which must be at least 1.
func (r *reader) attempt() holdfast.Attempt {
	a := holdfast.Attempt(r.u32())
	if a == 0 {
		r.fail("attempt", "attempts count from 1")
	}
	return a
}
