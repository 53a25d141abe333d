package fsm

import (
	"cmp"
	"fmt"
	"math"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/state/container"
	"github.com/holdfast-db/holdfast/internal/state/wire"
)

// This file stores holds, buyers, payments, effects and personal data in snapshots.

func (h *holdRecord) fields(c *wire.Codec) {
	c.Fixed(1, h.ID[:])
	wire.Uint(c, 2, &h.Deadline)
	wire.Int(c, 3, &h.Amount)
	wire.Uint(c, 4, &h.Buyer)
	wire.Uint(c, 5, &h.FirstUnit)
	wire.Uint(c, 6, &h.Order)
	wire.Uint(c, 7, &h.Newer)
	wire.Uint(c, 8, &h.Older)
	wire.Uint(c, 9, &h.Attempt)
	wire.Uint(c, 10, &h.Event)
	wire.Uint(c, 11, &h.TermsVersion)
	wire.Uint(c, 12, &h.UnitCount)
	wire.Uint(c, 13, &h.State)
	c.Bool(14, &h.Extended)
	traitField(c, 15, &h.Network)
	if h.State != holdfast.HoldSold {
		wire.Uint(c, 16, &h.UsualDeadline)
		wire.Int(c, 20, &h.DonationMinor)
	}
}

func traitField(c *wire.Codec, n wire.Number, t *holdfast.Trait) {
	if !t.IsZero() || c.At(n) {
		c.Fixed(n, t[:])
	}
}

func (b *buyerRecord) fields(c *wire.Codec) {
	c.Fixed(1, b.ID[:])
	wire.Uint(c, 2, &b.CoolDownUntil)
	wire.Uint(c, 3, &b.Tickets)
	wire.Uint(c, 4, &b.NewestHold)
	wire.Uint(c, 5, &b.Event)
	wire.Uint(c, 6, &b.QueueEntryState)
	if b.QueueEntryState == notInQueue {
		return
	}
	wire.Uint(c, 7, &b.MissedTurns)
	wire.Uint(c, 8, &b.SessionEnds)
	wire.Uint(c, 9, &b.IdleEnds)
	wire.Uint(c, 10, &b.QueueNumber)
	wire.Uint(c, 11, &b.QueuePosition)
	wire.Uint(c, 12, &b.WaitlistSlot)
}

func (s *state) outboxFields(c *wire.Codec) {
	wire.Uint(c, 1, &s.restoreEpoch)
	c.Bool(2, &s.pausedAfterRestore)
	c.Bool(3, &s.hasEmailWorker)
	wire.Uint(c, 4, &s.lastEffectID)
	wire.Uint(c, 5, &s.paymentSweepCursor)
	wire.Uint(c, 6, &s.effectSweepCursor)
	wire.Texts(c, 7, &s.subscribers)
	wire.Texts(c, 8, &s.disconnected)
	wire.Int(c, 9, &s.restoredToMs)
	for i := 1; i < len(s.subscribers); i++ {
		if s.subscribers[i-1] >= s.subscribers[i] {
			c.Fail("the subscribers are out of order")
		}
	}
}

func (s *state) paymentFields(p *paymentRecord, c *wire.Codec) {
	c.Fixed(1, p.Hold[:])
	c.Fixed(2, p.Buyer[:])
	c.Fixed(3, p.Promo[:])
	c.Fixed(4, p.EmailHash[:])
	wire.Array(c, 5, p.Traits[:], traitField)
	wire.Uint(c, 6, &p.Refusal)
	quoteField(c, 7, &p.Quote)
	wire.Int(c, 8, &p.Captured)
	wire.Int(c, 9, &p.ChargedBack)
	wire.Int(c, 10, &p.ChargebackLoss)
	wire.Int(c, 11, &p.ReportedRefunds)
	wire.Int(c, 12, &p.StartedMs)
	wire.Int(c, 13, &p.EndedMs)
	wire.Uint(c, 14, &p.Order)
	wire.Uint(c, 15, &p.Effect)
	wire.Uint(c, 16, &p.Seats)
	wire.Uint(c, 17, &p.Attempt)
	wire.Uint(c, 18, &p.RestoreEpoch)
	wire.Uint(c, 19, &p.Event)
	wire.Uint(c, 20, &p.SeatCount)
	wire.Uint(c, 21, &p.State)
	wire.Uint(c, 22, &p.Capture)
	wire.Bounded(c, 23, p.Disputes[:], len(p.disputes()), (*disputeRecord).fields)
	c.Bool(24, &p.Unmatched)
	c.Bool(25, &p.CountsPromo)
	c.Short(26, p.Ref[:], &p.RefBytes)
	container.ChainField(c, 27, &s.refunds, &p.Refunds, (*refundRecord).fields)
	wire.Int(c, 28, &p.VoucherMinor)
	c.Bool(29, &p.HasPrices)
}

func (d *disputeRecord) fields(c *wire.Codec) {
	wire.Int(c, 1, &d.AmountMinor)
	wire.Int(c, 2, &d.ValueMinor)
	wire.Int(c, 3, &d.LinkedMinor)
	wire.Uint(c, 4, &d.ID)
	wire.Uint(c, 5, &d.State)
	c.Bool(6, &d.Refundable)
	if d.State < holdfast.DisputeOpened || d.State > holdfast.DisputeClosed {
		c.Fail("a dispute in the unknown state %d", d.State)
	}
}

func (s *state) effectFields(x *effectRecord, c *wire.Codec) {
	wire.Uint(c, 1, &x.ID)
	wire.Uint(c, 2, &x.NotBefore)
	wire.Int(c, 3, &x.DeadlineMs)
	wire.Int(c, 4, &x.Amount)
	x.Tickets.field(c, 5)
	wire.Uint(c, 6, &x.Payment)
	wire.Uint(c, 7, &x.Order)
	wire.Uint(c, 8, &x.Tries)
	wire.Uint(c, 9, &x.Refund)
	wire.Uint(c, 10, &x.Event)
	wire.Uint(c, 11, &x.Kind)
	wire.Uint(c, 12, &x.State)
	wire.Uint(c, 13, &x.Reason)
	if x.hasMessage() {
		wire.Uint(c, 14, &x.Message)
	}
	c.Bool(15, &x.BlocksSeats)
	c.Short(16, x.Code[:], &x.CodeBytes)
	c.Fixed(17, x.Subject.id[:])
	if c.Reading() && x.Subject.id != [16]byte{} {
		x.Subject.kind = x.subjectKind()
	}
	container.ChainField(c, 18, &s.emailTopics, &x.Also, (*topicRecord).fields)
	c.Bool(19, &x.Undecided)
	wire.Uint(c, 22, &x.Game)
}

func (p *promoRecord) fields(c *wire.Codec) {
	c.Fixed(1, p.Code[:])
	wire.Uint(c, 2, &p.Uses)
	wire.Uint(c, 3, &p.Event)
}

func (p *personRecord) fields(c *wire.Codec) {
	c.Fixed(1, p.Hold[:])
	wire.Uint(c, 2, &p.First)
	wire.Uint(c, 3, &p.Bytes)
	if p.Bytes == 0 {
		wire.Uint(c, 4, &p.BuyerOf)
	}
	if p.Hold.IsEmailedOffer() {
		wire.Array(c, 5, p.OfferedTo[:], traitField)
	}
}

func (chunk *chunkRecord) fields(c *wire.Codec) {
	wire.Uint(c, 1, &chunk.Next)
	c.Fixed(2, chunk.Bytes[:])
}

// validatePayments checks that payments, effects (background tasks) and related records refer only to records that
// exist.
func (s *state) validatePayments() error {
	if s.paymentSweepCursor > s.payments.Last() || s.effectSweepCursor > s.effects.Last() {
		return fmt.Errorf("the sweeps are at payment %d and effect %d", s.paymentSweepCursor, s.effectSweepCursor)
	}
	chunks := 0
	for slot, p := range s.payments.All() {
		if !s.hasEvent(p.Event) || p.Order != 0 && !s.orders.Has(p.Order) ||
			p.Effect != 0 && !s.effects.Has(p.Effect) ||
			p.SeatCount > holdfast.UnitsPerOrderMax ||
			p.Capture < holdfast.CaptureManual ||
			p.Capture > holdfast.CaptureAutomatic {
			return fmt.Errorf("invalid payment in slot %d: %+v", slot, *p)
		}
		for r := range s.refunds.Backward(p.Refunds) {
			if cmp.Or(p.Order, r.Order, r.Payer) != 0 || !s.hasValidEffect(r) {
				return fmt.Errorf("invalid refund of the payment in slot %d: %+v", slot, *r)
			}
		}
		n, ok := s.validChunks(p.Seats)
		chunks += n
		if !ok || p.Seats != 0 && n != chunksFor(p.seatBytes()) || !s.unitsExist(p) {
			return fmt.Errorf("the payment in slot %d has no units", slot)
		}
	}
	for slot, x := range s.effects.All() {
		if !s.hasEvent(x.Event) || x.Payment != 0 && !s.payments.Has(x.Payment) ||
			x.Order != 0 && !s.orders.Has(x.Order) ||
			x.Payment == 0 && x.Order == 0 && x.Subject.isZero() ||
			x.State < holdfast.EffectPending ||
			x.State > holdfast.EffectAwaitsServer ||
			x.State == holdfast.EffectAwaitsServer && x.Kind != holdfast.EffectReceipt ||
			x.Kind < holdfast.EffectCheckStatus ||
			x.Kind > holdfast.EffectCredit ||
			x.Kind == holdfast.EffectVoucher && s.events[x.Event].findVoucherUse(x.Subject.id) < 0 ||
			(x.Kind <= holdfast.EffectRefund) != (x.Payment != 0) ||
			!s.hasItsMessage(x) ||
			x.NotBefore > math.MaxUint64/2 {
			return fmt.Errorf("invalid effect in slot %d: %+v", slot, *x)
		}
	}
	for slot, p := range s.promos.All() {
		if !s.hasEvent(p.Event) {
			return fmt.Errorf("the promotion code in slot %d has the invalid event %d", slot, p.Event)
		}
	}
	for slot, p := range s.persons.All() {
		n, ok := s.validChunks(p.First)
		chunks += n
		if !ok || n != chunksFor(int(p.Bytes)) {
			return fmt.Errorf("the personal data in slot %d has %d chunks", slot, n)
		}
		if p.Bytes == 0 && !s.orders.Has(p.BuyerOf) {
			return fmt.Errorf("the personal data in slot %d refers to the invalid order %d", slot, p.BuyerOf)
		}
	}
	for _, p := range s.purchases.All() {
		n, ok := s.validChunks(p.Metadata.First)
		chunks += n
		if !ok || n != chunksFor(int(p.Metadata.Bytes)) {
			return fmt.Errorf("metadata of %d bytes has %d chunks", p.Metadata.Bytes, n)
		}
	}
	for _, note := range s.allNotes() {
		n, ok := s.validChunks(note.First)
		chunks += n
		if !ok || n != chunksFor(note.size()) {
			return fmt.Errorf("a note of %d bytes has %d chunks", note.size(), n)
		}
	}
	for slot, o := range s.orders.All() {
		if o.Payment != 0 && !s.payments.Has(o.Payment) {
			return fmt.Errorf("the order in slot %d has the invalid payment %d", slot, o.Payment)
		}
	}
	if chunks != s.chunks.Len() {
		return fmt.Errorf("%d chunks, but %d are in chains", s.chunks.Len(), chunks)
	}
	return nil
}

func chunksFor(bytes int) int { return (bytes + chunkBytes - 1) / chunkBytes }

// validChunks counts the nodes in a linked list of data chunks, starting at the table slot given by `first`. ok is
// false if the list is broken or circular.
func (s *state) validChunks(first chunkSlot) (n int, ok bool) {
	for at := first; at != 0; at = s.chunks.At(at).Next {
		n++
		if !s.chunks.Has(at) || n > s.chunks.Len() {
			return n, false
		}
	}
	return n, true
}

// unitsExist reports whether all seats and price types that a payment refers to exist in its event.
func (s *state) unitsExist(p *paymentRecord) bool {
	e := s.events[p.Event]
	units, types, _ := s.attemptSeats(p)
	for i, u := range units {
		if int(u) >= e.units.Len() || int(types[i]) >= e.spec.PriceTypes() {
			return false
		}
	}
	return true
}
