package fsm

import (
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/state/frame"
)

// This file encodes refunds and manual payments for snapshots. Each list is written with its purchase or payment.

func (r *reference) write(f *frame.Writer) {
	f.U8(r.Length)
	f.Bytes(r.Bytes[:r.Length])
}

func (r *reference) read(f *frame.Reader) {
	r.Length = f.U8()
	if int(r.Length) > len(r.Bytes) {
		f.Fail("a reference of %d bytes", r.Length)
		r.Length = 0
	}
	f.Bytes(r.Bytes[:r.Length])
}

func (r *refundRecord) write(f *frame.Writer) {
	f.U32(uint32(r.Order))
	f.U32(uint32(r.Payer))
	writeAmounts(f, r.GrantedMs, r.PaidMs, r.AmountMinor)
	f.U64(uint64(r.Tickets))
	f.U32(uint32(r.Effect))
	f.U16(r.Number)
	f.U16(r.Entry)
	f.U16(r.Cashier)
	f.U8(uint8(r.Method))
	f.U8(uint8(r.Stage))
	f.U8(uint8(r.GrantedAs))
	r.Reference.write(f)
}

func (r *refundRecord) read(f *frame.Reader) {
	r.Order = orderSlot(f.U32())
	r.Payer = orderSlot(f.U32())
	readAmounts(f, &r.GrantedMs, &r.PaidMs, &r.AmountMinor)
	r.Tickets = ticketSet(f.U64())
	r.Effect = effectSlot(f.U32())
	r.Number = f.U16()
	r.Entry = f.U16()
	r.Cashier = f.U16()
	r.Method = holdfast.PaymentMethod(f.U8())
	r.Stage = refundStage(f.U8())
	r.GrantedAs = holdfast.Tender(f.U8())
	if r.GrantedAs >= holdfast.TenderCount {
		f.Fail("a refund with the unknown tender %d", r.GrantedAs)
	}
	r.Reference.read(f)
	if r.Method == 0 || r.Method > holdfast.External || r.Stage == 0 || r.Stage > refundVoid || r.AmountMinor <= 0 {
		f.Fail("a refund of %d by the method %d in the stage %d", r.AmountMinor, r.Method, r.Stage)
	}
}

func (p *manualPayment) write(f *frame.Writer) {
	writeAmounts(f, p.AtMs, p.AmountMinor)
	f.U32(uint32(p.Order))
	f.U16(p.Cashier)
	f.U16(p.Corrects)
	f.U8(uint8(p.Method))
	p.Reference.write(f)
}

func (p *manualPayment) read(f *frame.Reader) {
	readAmounts(f, &p.AtMs, &p.AmountMinor)
	p.Order = orderSlot(f.U32())
	p.Cashier = f.U16()
	p.Corrects = f.U16()
	p.Method = holdfast.PaymentMethod(f.U8())
	p.Reference.read(f)
	if !p.Method.IsManual() {
		f.Fail("a manual payment by the method %d", p.Method)
	}
}

// hasValidEffect reports whether a refund names an effect that refunds if it is sent, and otherwise none.
func (s *state) hasValidEffect(r *refundRecord) bool {
	if r.Stage != refundSent {
		return r.Effect == 0
	}
	return s.effects.Has(r.Effect) && s.effects.At(r.Effect).Kind == holdfast.EffectRefund
}
