package fsm

import (
	"fmt"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/state/frame"
)

// This file encodes orders for snapshots. An order is written with its details, tickets and ledger entries, so a
// snapshot does not show in which slots those are stored.

func (s *state) writeOrder(o *orderRecord, f *frame.Writer) {
	details := s.detailsOf(o)
	f.U64(uint64(o.SoldAtMs))
	f.U64(o.Change)
	f.U32(uint32(o.Hold))
	f.U32(uint32(o.Payment))
	f.U32(uint32(o.Code))
	f.U32(o.Receipt)
	f.U16(o.Cashier)
	f.U8(uint8(o.Kind))
	f.U8(uint8(o.State))
	f.Bool(o.CountsPromo)
	f.U8(o.RefBytes)
	f.Bytes(o.ref())
	hasDetails := o.Details != 0 && details != defaultDetails(s.holds.At(o.Hold).Amount)
	f.Bool(hasDetails)
	if hasDetails {
		s.writeDetails(&details, f)
	}
	for _, t := range s.ticketsOf(o) {
		t.write(f)
	}
}

func (s *state) readOrder(o *orderRecord, f *frame.Reader) {
	o.SoldAtMs = int64(f.U64())
	o.Change = f.U64()
	o.Hold = holdSlot(f.U32())
	o.Payment = paymentSlot(f.U32())
	o.Code = holdfast.OrderCode(f.U32())
	o.Receipt = f.U32()
	o.Cashier = f.U16()
	o.Kind = holdfast.SaleKind(f.U8())
	o.State = holdfast.OrderState(f.U8())
	o.CountsPromo = f.Bool()
	o.RefBytes = readRef(f, &o.Ref)
	if f.Bool() {
		details := s.readDetails(f)
		// A damaged snapshot may lack the order's hold. Skip the details then; validate reports the error later.
		if !f.Failed() && s.holds.Has(o.Hold) {
			s.setDetails(o, &details, s.holds.At(o.Hold).Amount)
			if o.Details == 0 {
				f.Fail("an order has details that equal the defaults")
			}
		}
	}
	var list ticketList
	for count, more := 1, true; more && !f.Failed(); count++ {
		var t ticketRecord
		more = t.read(f)
		if count > holdfast.UnitsPerHoldMax {
			f.Fail("an order has more than %d tickets", holdfast.UnitsPerHoldMax)
		}
		s.appendTicket(&list, t)
	}
	o.Tickets = list.first
}

func writeAmounts(f *frame.Writer, amounts ...int64) {
	for _, amount := range amounts {
		f.U64(uint64(amount))
	}
}

func readAmounts(f *frame.Reader, amounts ...*int64) {
	for _, amount := range amounts {
		*amount = int64(f.U64())
	}
}

func writeQuote(f *frame.Writer, q *eventspec.Quote) {
	writeAmounts(f, q.SeatsMinor, q.DiscountMinor, q.FeeMinor, q.SeatFeesMinor, q.OrderFeeMinor, q.TaxMinor,
		q.TaxIncludedMinor, q.TotalMinor, q.AddOnsMinor, q.AddOnsDiscountMinor)
	for _, bps := range q.Rates {
		f.U16(bps)
	}
}

func readQuote(f *frame.Reader) (q eventspec.Quote) {
	readAmounts(f, &q.SeatsMinor, &q.DiscountMinor, &q.FeeMinor, &q.SeatFeesMinor, &q.OrderFeeMinor, &q.TaxMinor,
		&q.TaxIncludedMinor, &q.TotalMinor, &q.AddOnsMinor, &q.AddOnsDiscountMinor)
	for c := range q.Rates {
		q.Rates[c] = f.U16()
	}
	return q
}

// write writes only one byte for a rate without money, as most are.
func (a *taxedSums) write(f *frame.Writer) {
	for _, sum := range a {
		f.Bool(sum != taxedSum{})
		if sum != (taxedSum{}) {
			writeAmounts(f, sum.Minor, sum.TaxMinor, sum.FeesMinor, sum.FeeTaxMinor)
		}
	}
}

func (a *taxedSums) read(f *frame.Reader) {
	for c := range a {
		if !f.Bool() {
			continue
		}
		readAmounts(f, &a[c].Minor, &a[c].TaxMinor, &a[c].FeesMinor, &a[c].FeeTaxMinor)
		if a[c] == (taxedSum{}) {
			f.Fail("a sum at one tax rate is listed, but is zero")
		}
	}
}

func (s *state) writeDetails(d *orderDetails, f *frame.Writer) {
	writeQuote(f, &d.Quote)
	writeAmounts(f, d.RemainingMinor)
	d.Kept.write(f)
	f.Bool(d.FeesRefunded)
	f.Bool(d.FeeStays)
	for _, set := range [...]ticketSet{d.Refunded, d.RefundedWithEvent, d.Returned, d.ForResale, d.Exchanged} {
		f.U64(uint64(set))
	}
	f.Bytes(d.Promo[:])
	f.Bool(d.Invoiced)
	f.U32(uint32(d.EntryCount))
	for _, entry := range s.entriesOf(d) {
		entry.write(f)
	}
	f.Record()
	s.writeTransfers(d, f)
	s.writeHistory(d, f)
}

func (s *state) readDetails(f *frame.Reader) (d orderDetails) {
	d.Quote = readQuote(f)
	readAmounts(f, &d.RemainingMinor)
	d.Kept.read(f)
	d.FeesRefunded = f.Bool()
	d.FeeStays = f.Bool()
	for _, set := range [...]*ticketSet{&d.Refunded, &d.RefundedWithEvent, &d.Returned, &d.ForResale, &d.Exchanged} {
		*set = ticketSet(f.U64())
	}
	d.Promo = f.ID()
	d.Invoiced = f.Bool()
	for range f.Count("ledger entries", entriesMax) {
		var entry entryRecord
		entry.read(f)
		if f.Failed() {
			break
		}
		s.appendEntry(&d, entry)
	}
	s.readTransfers(&d, f)
	s.readHistory(&d, f)
	return d
}

func (t *ticketRecord) write(f *frame.Writer) {
	f.Record()
	f.U32(uint32(t.Seat))
	f.U32(t.Version)
	f.U8(t.Returns)
	f.U8(uint8(t.Tier))
	f.U8(uint8(t.Type))
	f.Bool(t.AddOn)
	f.Bool(t.IsGift)
	f.U8(uint8(t.Continues))
	if t.Continues != 0 {
		f.U8(uint8(t.Original))
	}
	f.U64(uint64(t.PriceMinor))
	onlyPrice := t.Line == eventspec.Line{PriceMinor: t.PriceMinor}
	f.Bool(onlyPrice)
	if !onlyPrice {
		writeAmounts(f, t.DiscountMinor, t.FeeMinor, t.TaxMinor, t.FeeTaxMinor)
	}
	f.Bool(t.Next != 0)
}

// read reads a ticket, and reports whether another one of the same order follows.
func (t *ticketRecord) read(f *frame.Reader) (more bool) {
	t.Seat = holdfast.SeatIndex(f.U32())
	t.Version = f.U32()
	t.Returns = f.U8()
	t.Tier = holdfast.TierIndex(f.U8())
	t.Type = holdfast.PriceTypeIndex(f.U8())
	t.AddOn = f.Bool()
	t.IsGift = f.Bool()
	t.Continues = holdfast.TicketNumber(f.U8())
	if t.Continues != 0 {
		t.Original = holdfast.TicketNumber(f.U8())
	}
	t.PriceMinor = int64(f.U64())
	if onlyPrice := f.Bool(); !onlyPrice {
		readAmounts(f, &t.DiscountMinor, &t.FeeMinor, &t.TaxMinor, &t.FeeTaxMinor)
		if t.Line == (eventspec.Line{PriceMinor: t.PriceMinor}) {
			f.Fail("a ticket lists a discount, fees and tax that are all zero")
		}
	}
	return f.Bool()
}

func (x *entryRecord) write(f *frame.Writer) {
	f.Record()
	writeAmounts(f, x.AtMs, x.AmountMinor)
	writeAmounts(f, x.Tenders[:]...)
	x.Kept.write(f)
	x.Credit.write(f)
	x.RefundedFees.write(f)
	f.U32(x.Receipt)
	f.U64(uint64(x.Tickets))
	f.U8(uint8(x.Kind))
	f.Bool(x.OrderFee)
	for _, minor := range x.Rounding {
		f.U16(uint16(minor))
	}
}

func (x *entryRecord) read(f *frame.Reader) {
	readAmounts(f, &x.AtMs, &x.AmountMinor)
	for t := range x.Tenders {
		readAmounts(f, &x.Tenders[t])
	}
	x.Kept.read(f)
	x.Credit.read(f)
	x.RefundedFees.read(f)
	x.Receipt = f.U32()
	x.Tickets = ticketSet(f.U64())
	x.Kind = holdfast.LedgerEntryKind(f.U8())
	x.OrderFee = f.Bool()
	for c := range x.Rounding {
		x.Rounding[c] = int16(f.U16())
	}
	if x.Kind < holdfast.LedgerSale || x.Kind > holdfast.LedgerChargebackReversed {
		f.Fail("a ledger entry of the unknown kind %d", x.Kind)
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
