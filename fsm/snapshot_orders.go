package fsm

import (
	"fmt"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/state/container"
	"github.com/holdfast-db/holdfast/internal/state/wire"
)

// This file encodes orders for snapshots. An order is written with its details, tickets and ledger entries, so a
// snapshot does not show in which slots those are stored.

func (s *state) orderFields(o *orderRecord, c *wire.Codec) {
	wire.Int(c, 1, &o.SoldAtMs)
	wire.Uint(c, 2, &o.Change)
	wire.Uint(c, 3, &o.Hold)
	wire.Uint(c, 4, &o.Payment)
	wire.Uint(c, 5, &o.Code)
	wire.Uint(c, 6, &o.Receipt)
	wire.Uint(c, 7, &o.Cashier)
	wire.Uint(c, 8, &o.Kind)
	wire.Uint(c, 9, &o.State)
	c.Bool(10, &o.CountsPromo)
	c.Short(11, o.Ref[:], &o.RefBytes)
	if o.Details != 0 || c.At(12) {
		s.detailsField(c, 12, o)
	}
	s.ticketsField(c, 13, o)
	s.issuedFields(c, 14, 15, &o.Issued)
}

// detailsField is left out if the details equal the defaults. The holds must have been read.
func (s *state) detailsField(c *wire.Codec, n wire.Number, o *orderRecord) {
	if !s.holds.Has(o.Hold) {
		c.Fail("an order has no hold in slot %d", o.Hold)
		return
	}
	amount := s.holds.At(o.Hold).Amount
	if c.Writing() {
		details := s.orderDetails.At(o.Details)
		c.Optional(n, *details != defaultDetails(amount), func() { s.detailsFields(details, c) })
		return
	}
	var details orderDetails
	c.Element(n, func() { s.detailsFields(&details, c) })
	s.setDetails(o, &details, amount)
}

func (s *state) ticketsField(c *wire.Codec, n wire.Number, o *orderRecord) {
	if c.Writing() {
		for _, t := range s.ticketsOf(o) {
			c.Element(n, func() { t.fields(c) })
		}
		return
	}
	var list ticketList
	count := 0
	for ; c.At(n); count++ {
		var t ticketRecord
		c.Element(n, func() { t.fields(c) })
		s.appendTicket(&list, t)
	}
	if count == 0 || count > holdfast.UnitsPerOrderMax {
		c.Fail("an order has %d tickets", count)
	}
	o.Tickets = list.first
}

func (t *ticketRecord) fields(c *wire.Codec) {
	wire.Uint(c, 1, &t.Seat)
	wire.Uint(c, 2, &t.Version)
	wire.Uint(c, 3, &t.Returns)
	wire.Uint(c, 4, &t.Tier)
	wire.Uint(c, 5, &t.Type)
	c.Bool(6, &t.AddOn)
	c.Bool(7, &t.IsGift)
	wire.Uint(c, 8, &t.Continues)
	wire.Uint(c, 9, &t.Original)
	wire.Int(c, 10, &t.PriceMinor)
	wire.Int(c, 11, &t.DiscountMinor)
	wire.Int(c, 12, &t.FeeMinor)
	wire.Int(c, 13, &t.TaxMinor)
	wire.Int(c, 14, &t.FeeTaxMinor)
	c.Bool(20, &t.WantsCredit)
}

func quoteField(c *wire.Codec, n wire.Number, q *eventspec.Quote) {
	c.Group(n, func() {
		wire.Int(c, 1, &q.SeatsMinor)
		wire.Int(c, 2, &q.DiscountMinor)
		wire.Int(c, 3, &q.FeeMinor)
		wire.Int(c, 4, &q.SeatFeesMinor)
		wire.Int(c, 5, &q.OrderFeeMinor)
		wire.Int(c, 6, &q.TaxMinor)
		wire.Int(c, 7, &q.TaxIncludedMinor)
		wire.Int(c, 8, &q.TotalMinor)
		wire.Int(c, 9, &q.AddOnsMinor)
		wire.Int(c, 10, &q.AddOnsDiscountMinor)
		wire.Array(c, 11, q.Rates[:], wire.Uint)
		wire.Int(c, 12, &q.DonationMinor)
	})
}

func taxedSumsField(c *wire.Codec, n wire.Number, sums *taxedSums) {
	c.Group(n, func() {
		for class := range sums {
			sum := &sums[class]
			c.Group(wire.Number(class+1), func() {
				wire.Int(c, 1, &sum.Minor)
				wire.Int(c, 2, &sum.TaxMinor)
				wire.Int(c, 3, &sum.FeesMinor)
				wire.Int(c, 4, &sum.FeeTaxMinor)
			})
		}
	})
}

func (s *state) detailsFields(d *orderDetails, c *wire.Codec) {
	quoteField(c, 1, &d.Quote)
	wire.Int(c, 2, &d.RemainingMinor)
	taxedSumsField(c, 3, &d.Kept)
	c.Bool(4, &d.FeesRefunded)
	c.Bool(5, &d.FeeStays)
	d.Refunded.field(c, 6)
	d.RefundedWithEvent.field(c, 7)
	d.Returned.field(c, 8)
	d.ForResale.field(c, 9)
	d.Exchanged.field(c, 10)
	c.Fixed(11, d.Promo[:])
	s.readInvoicedFlag(c, 12, d)
	wire.Records(c, 13, s.entriesOf(d), s.entryFields, func(x entryRecord) { s.appendEntry(d, x) })
	wire.Records(c, 14, s.transfersOf(d), (*transferRecord).fields, func(x transferRecord) { s.appendTransfer(d, x) })
	wire.Records(c, 15, s.historyOf(d), (*historyRecord).fields, func(x historyRecord) { s.appendHistory(d, x) })
	wire.Int(c, 17, &d.UnassignedMinor)
	container.ChainField(c, 18, &s.orderPayments, &d.Payments, (*orderPayment).fields)
	container.ChainField(c, 19, &s.voucherCharges, &d.Charges, (*voucherCharge).fields)
	wire.Int(c, 24, &d.DonationMinor)
	wire.Int(c, 25, &d.ExpiresMs)
	c.Bool(26, &d.WasReminded)
	c.Bool(27, &d.IsCardExempt)
}

func (s *state) entryFields(x *entryRecord, c *wire.Codec) {
	wire.Int(c, 1, &x.AtMs)
	wire.Int(c, 2, &x.AmountMinor)
	wire.Array(c, 3, x.Tenders[:], wire.Int)
	taxedSumsField(c, 4, &x.Kept)
	taxedSumsField(c, 5, &x.Credit)
	taxedSumsField(c, 6, &x.RefundedFees)
	wire.Uint(c, 7, &x.Receipt)
	x.Tickets.field(c, 8)
	wire.Uint(c, 9, &x.Kind)
	c.Bool(10, &x.OrderFee)
	wire.Array(c, 11, x.Rounding[:], wire.Int)
	s.issuedFields(c, 12, 13, &x.Issued)
	wire.Int(c, 16, &x.DonationMinor)
	taxedSumsField(c, 17, &x.Shares)
	wire.Uint(c, 18, &x.Game)
	wire.Int(c, 19, &x.GameStartsMs)
	if x.Kind < holdfast.LedgerSale || x.Kind > holdfast.LedgerChargebackReversed {
		c.Fail("a ledger entry of the unknown kind %d", x.Kind)
	}
}

func (s *state) issuedFields(c *wire.Codec, lines, shares wire.Number, x *issuedAmounts) {
	container.ChainField(c, lines, &s.receiptLines, &x.Lines, (*receiptLine).fields)
	container.ChainField(c, shares, &s.tenderShares, &x.Shares, (*tenderShare).fields)
}

func (l *receiptLine) fields(c *wire.Codec) {
	wire.Uint(c, 1, &l.Kind)
	wire.Uint(c, 2, &l.Tier)
	wire.Uint(c, 3, &l.PriceType)
	wire.Uint(c, 4, &l.Count)
	wire.Uint(c, 5, &l.TaxBps)
	wire.Int(c, 6, &l.GrossMinor)
	wire.Int(c, 7, &l.TaxMinor)
}

func (x *tenderShare) fields(c *wire.Codec) {
	wire.Uint(c, 1, &x.Tender)
	wire.Uint(c, 2, &x.Class)
	wire.Int(c, 3, &x.Minor)
	wire.Int(c, 4, &x.TaxMinor)
	c.Bool(5, &x.IsDonation)
	if x.Tender >= holdfast.TenderCount || x.Class >= eventspec.TaxClasses {
		c.Fail("a share of the unknown tender %d or tax class %d", x.Tender, x.Class)
	}
}

// validateTickets checks that the seats, tiers and price types of an order's tickets exist. Its hold must be valid.
func (s *state) validateTickets(o *orderRecord) error {
	h := s.holds.At(o.Hold)
	e := s.events[h.Event]
	for index, t := range s.ticketsOf(o) {
		if int(t.Seat) >= e.units.Len() || int(t.Tier) >= len(e.spec.Tiers) || int(t.Type) >= e.spec.PriceTypes() {
			return fmt.Errorf("invalid ticket %d of %s: %+v", index+1, h.ID.Order(), *t)
		}
	}
	return nil
}
