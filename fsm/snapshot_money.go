package fsm

import (
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/state/wire"
)

// This file encodes refunds and the payments of orders for snapshots.

func (r *refundRecord) fields(c *wire.Codec) {
	wire.Uint(c, 1, &r.Order)
	wire.Uint(c, 2, &r.Payer)
	wire.Int(c, 3, &r.GrantedMs)
	wire.Int(c, 4, &r.PaidMs)
	wire.Int(c, 5, &r.AmountMinor)
	r.Tickets.field(c, 6)
	wire.Uint(c, 7, &r.Effect)
	wire.Uint(c, 8, &r.Number)
	wire.Uint(c, 9, &r.Entry)
	wire.Uint(c, 10, &r.Cashier)
	wire.Uint(c, 11, &r.Method)
	wire.Uint(c, 12, &r.Stage)
	wire.Uint(c, 13, &r.GrantedAs)
	c.Short(14, r.Reference.Bytes[:], &r.Reference.Length)
	wire.Uint(c, 15, &r.Payment)
	c.Bool(16, &r.IsSurplus)
	if r.GrantedAs >= holdfast.TenderCount {
		c.Fail("a refund with the unknown tender %d", r.GrantedAs)
	}
	if r.Method == 0 || r.Method > holdfast.ByVoucher || r.Stage == 0 || r.Stage > refundVoid || r.AmountMinor <= 0 {
		c.Fail("a refund of %d by the method %d in the stage %d", r.AmountMinor, r.Method, r.Stage)
	}
}

func (p *orderPayment) fields(c *wire.Codec) {
	wire.Int(c, 1, &p.AtMs)
	wire.Int(c, 2, &p.AmountMinor)
	wire.Uint(c, 4, &p.Cashier)
	wire.Uint(c, 5, &p.Corrects)
	wire.Uint(c, 6, &p.Method)
	c.Short(7, p.Reference.Bytes[:], &p.Reference.Length)
	wire.Int(c, 8, &p.SurplusMinor)
	c.Bool(9, &p.IsReturnedRefund)
	c.Fixed(10, p.BankEntry[:])
	wire.Int(c, 11, &p.BookedMs)
	c.Bool(12, &p.IsAtSale)
	c.Bool(13, &p.IsExpected)
	wire.Int(c, 14, &p.DeadlineMs)
	c.Fixed(15, p.Voucher.Order[:])
	wire.Uint(c, 16, &p.Voucher.Number)
	c.Fixed(17, p.VoucherUse[:])
	c.Bool(21, &p.HasPayer)
	if !p.Method.IsManual() && !p.isOfLink() && (!p.IsAtSale || p.Method != holdfast.External && p.Method != holdfast.ByVoucher) {
		c.Fail("a payment by the method %d", p.Method)
	}
}

// hasValidEffect reports whether a refund names an effect that refunds if it is sent, and otherwise none.
func (s *state) hasValidEffect(r *refundRecord) bool {
	if r.Stage != refundSent {
		return r.Effect == 0
	}
	return s.effects.Has(r.Effect) && s.effects.At(r.Effect).Kind == holdfast.EffectRefund
}
