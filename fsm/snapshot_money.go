package fsm

import (
	"fmt"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/state/container"
	"github.com/holdfast-db/holdfast/internal/state/frame"
)

// This file encodes refunds, manual payments and links for snapshots. Each list is written with its order or payment.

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
	f.Bytes(r.Order[:])
	f.Bytes(r.Payer[:])
	writeAmounts(f, r.GrantedMs, r.PaidMs, r.AmountMinor)
	f.U64(uint64(r.Tickets))
	f.U32(uint32(r.Effect))
	f.U16(r.Number)
	f.U16(r.Cashier)
	f.U8(uint8(r.Method))
	f.U8(uint8(r.Stage))
	r.Reference.write(f)
}

func (r *refundRecord) read(f *frame.Reader) {
	r.Order = f.ID()
	r.Payer = f.ID()
	readAmounts(f, &r.GrantedMs, &r.PaidMs, &r.AmountMinor)
	r.Tickets = ticketSet(f.U64())
	r.Effect = effectSlot(f.U32())
	r.Number = f.U16()
	r.Cashier = f.U16()
	r.Method = holdfast.PaymentMethod(f.U8())
	r.Stage = refundStage(f.U8())
	r.Reference.read(f)
	if r.Method == 0 || r.Method > holdfast.External || r.Stage == 0 || r.Stage > refundVoid || r.AmountMinor <= 0 {
		f.Fail("a refund of %d by the method %d in the stage %d", r.AmountMinor, r.Method, r.Stage)
	}
}

func (p *manualPayment) write(f *frame.Writer) {
	writeAmounts(f, p.AtMs, p.AmountMinor)
	f.U16(p.Cashier)
	f.U16(p.Corrects)
	f.U8(uint8(p.Method))
	p.Reference.write(f)
}

func (p *manualPayment) read(f *frame.Reader) {
	readAmounts(f, &p.AtMs, &p.AmountMinor)
	p.Cashier = f.U16()
	p.Corrects = f.U16()
	p.Method = holdfast.PaymentMethod(f.U8())
	p.Reference.read(f)
	if !p.Method.IsManual() {
		f.Fail("a manual payment by the method %d", p.Method)
	}
}

func (x *linkRecord) write(f *frame.Writer) {
	f.Bytes(x.Order[:])
	writeAmounts(f, x.AtMs, x.CreditMinor, x.HeldMinor, x.ChargedBackMinor, x.LentMinor)
	f.U64(uint64(x.Tickets))
	f.U32(uint32(x.Event))
	f.U32(uint32(x.Code))
	f.U8(uint8(x.Relation))
	f.Bool(x.ByStaff)
	f.U8(uint8(x.Method))
	f.Bool(x.Suspends)
	f.Bool(x.RefundsWait)
}

func (x *linkRecord) read(f *frame.Reader) {
	x.Order = f.ID()
	readAmounts(f, &x.AtMs, &x.CreditMinor, &x.HeldMinor, &x.ChargedBackMinor, &x.LentMinor)
	x.Tickets = ticketSet(f.U64())
	x.Event = holdfast.EventID(f.U32())
	x.Code = holdfast.OrderCode(f.U32())
	x.Relation = holdfast.Relation(f.U8())
	x.ByStaff = f.Bool()
	x.Method = holdfast.PaymentMethod(f.U8())
	x.Suspends = f.Bool()
	x.RefundsWait = f.Bool()
	if x.Relation < holdfast.Origin || x.Relation > holdfast.PendingChange {
		f.Fail("a link with the unknown relation %d", x.Relation)
	}
}

// validateMoney checks that an order's refunds and payments name only what exists. Its hold and payment must be valid.
func (s *state) validateMoney(o *orderRecord) error {
	details := s.detailsOf(o)
	for i, p := range s.paymentsFor(o, &details) {
		if int(p.Corrects) > i {
			return fmt.Errorf("payment %d of %s corrects payment %d", i+1, s.idOf(o), p.Corrects)
		}
	}
	for r := range s.refunds.Backward(details.Refunds) {
		lacksPayment := r.Payer == r.Order && r.Stage == refundDue && r.Method == holdfast.Online && o.Payment == 0
		if r.Order != s.idOf(o) || r.Tickets&^s.allTickets(o) != 0 || lacksPayment {
			return fmt.Errorf("invalid refund of %s: %+v", s.idOf(o), *r)
		}
	}
	return s.validateRefundEffects(details.Refunds)
}

func (s *state) validateRefundEffects(list container.Chain[refundRecord]) error {
	for r := range s.refunds.Backward(list) {
		hasEffect := s.effects.Has(r.Effect) && s.effects.At(r.Effect).Kind == holdfast.EffectRefund
		if hasEffect != (r.Stage == refundSent) || !hasEffect && r.Effect != 0 {
			return fmt.Errorf("refund %d of %s has the invalid effect %d", r.Number, r.Order, r.Effect)
		}
	}
	return nil
}
