package fsm

import (
	"cmp"
	"fmt"
	"math"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/state/container"
	"github.com/holdfast-db/holdfast/internal/state/frame"
)

// This file lists the parts of a snapshot, and encodes holds, buyers, payments, effects and personal data.

const (
	snapshotMagic  = "holdfast snapshot\n"
	snapshotFormat = 10
)

// These numbers identify the parts of a snapshot. They are stored on disk: never change them, only add new ones.
const (
	partMachine    uint8 = 1
	partEvent      uint8 = 2 // written once per event
	partHolds      uint8 = 3
	partOrders     uint8 = 4
	partBuyers     uint8 = 5
	partOutcomes   uint8 = 6 // the deduplication table
	partEndedHolds uint8 = 7 // whether each recently ended hold expired or was released
	partRequests   uint8 = 8
	partAudit      uint8 = 9
	partImages     uint8 = 10
	partPurchases  uint8 = 11
	partQueue      uint8 = 16 // written once per event that has a queue
	partWaitlist   uint8 = 17
	partCodes      uint8 = 18
	partScans      uint8 = 19 // written once per event that has scans
	partBallot     uint8 = 20 // written once per ballot
	partShows      uint8 = 21
	partOrderIndex uint8 = 50
	partMigrations uint8 = 61
	partCold       uint8 = 62 // written only if an event is offloaded

	partOutbox   uint8 = 32
	partPayments uint8 = 33
	partEffects  uint8 = 34
	partPromos   uint8 = 35
	partPersons  uint8 = 36
	partChunks   uint8 = 37
)

// partNames names the parts in error messages.
var partNames = map[uint8]string{
	partMachine:    "machine",
	partEvent:      "event",
	partHolds:      "holds",
	partOrders:     "orders",
	partPurchases:  "purchases",
	partBuyers:     "buyers",
	partOutcomes:   "outcomes",
	partEndedHolds: "ended holds",
	partRequests:   "requests",
	partAudit:      "audit",
	partImages:     "images",
	partQueue:      "queue",
	partWaitlist:   "waitlist",
	partCodes:      "codes",
	partScans:      "scans",
	partBallot:     "ballot",
	partShows:      "shows",
	partOrderIndex: "order index",
	partMigrations: "migrations",
	partCold:       "offloaded events",
	partOutbox:     "outbox",
	partPayments:   "payments",
	partEffects:    "effects",
	partPromos:     "promotions",
	partPersons:    "persons",
	partChunks:     "chunks",
	frame.End:      "end",
}

func partName(part uint8) string { return cmp.Or(partNames[part], "unknown") }

func writeSlab[S container.Slot, T any](
	f *frame.Writer, part uint8, s *container.Slab[S, T], write func(*T, *frame.Writer),
) {
	f.Begin(part)
	container.WriteSlab(f, s, write)
}

func readSlab[S container.Slot, T any](
	f *frame.Reader, part uint8, s *container.Slab[S, T], read func(*T, *frame.Reader),
) {
	f.Begin(part)
	container.ReadSlab(f, s, read)
}

func (h *holdRecord) write(f *frame.Writer) {
	f.Bytes(h.ID[:])
	f.U64(uint64(h.Deadline))
	f.U64(uint64(h.Amount))
	f.U32(uint32(h.Buyer))
	f.U32(uint32(h.FirstUnit))
	f.U32(uint32(h.Order))
	f.U32(uint32(h.Newer))
	f.U32(uint32(h.Older))
	f.U32(uint32(h.Attempt))
	f.U16(uint16(h.Event))
	f.U16(h.TermsVersion)
	f.U8(h.UnitCount)
	f.U8(uint8(h.State))
	f.Bool(h.Extended)
	writeTraits(f, []holdfast.Trait{h.Network})
	if h.State != holdfast.HoldSold {
		f.U64(uint64(h.UsualDeadline))
	}
}

func (h *holdRecord) read(f *frame.Reader) {
	h.ID = f.ID()
	h.Deadline = holdfast.Clock(f.U64())
	h.Amount = int64(f.U64())
	h.Buyer = buyerSlot(f.U32())
	h.FirstUnit = holdfast.SeatIndex(f.U32())
	h.Order = orderSlot(f.U32())
	h.Newer = holdSlot(f.U32())
	h.Older = holdSlot(f.U32())
	h.Attempt = holdfast.Attempt(f.U32())
	h.Event = eventIndex(f.U16())
	h.TermsVersion = f.U16()
	h.UnitCount = f.U8()
	h.State = holdfast.HoldState(f.U8())
	h.Extended = f.Bool()
	var network [1]holdfast.Trait
	readTraits(f, network[:])
	h.Network = network[0]
	if h.State != holdfast.HoldSold {
		h.UsualDeadline = holdfast.Clock(f.U64())
	}
}

func (b *buyerRecord) write(f *frame.Writer) {
	f.Bytes(b.ID[:])
	f.U64(uint64(b.CoolDownUntil))
	f.U32(b.Tickets)
	f.U32(uint32(b.NewestHold))
	f.U16(uint16(b.Event))
	f.U8(b.QueueEntryState)
	if b.QueueEntryState == notInQueue {
		return
	}
	f.U8(b.MissedTurns)
	f.U64(uint64(b.SessionEnds))
	f.U64(uint64(b.IdleEnds))
	f.U32(uint32(b.QueueNumber))
	f.U32(uint32(b.QueuePosition))
	f.U32(uint32(b.WaitlistSlot))
}

func (b *buyerRecord) read(f *frame.Reader) {
	b.ID = f.ID()
	b.CoolDownUntil = holdfast.Clock(f.U64())
	b.Tickets = f.U32()
	b.NewestHold = holdSlot(f.U32())
	b.Event = eventIndex(f.U16())
	b.QueueEntryState = f.U8()
	if b.QueueEntryState == notInQueue {
		return
	}
	b.MissedTurns = f.U8()
	b.SessionEnds = holdfast.Clock(f.U64())
	b.IdleEnds = holdfast.Clock(f.U64())
	b.QueueNumber = holdfast.QueueNumber(f.U32())
	b.QueuePosition = holdfast.QueuePosition(f.U32())
	b.WaitlistSlot = waitlistSlot(f.U32())
}

func (s *state) writePayments(f *frame.Writer) {
	f.Begin(partOutbox)
	f.U32(uint32(s.restoreEpoch))
	f.Bool(s.pausedAfterRestore)
	f.Bool(s.hasEmailWorker)
	f.U64(uint64(s.lastEffectID))
	f.U32(uint32(s.paymentSweepCursor))
	f.U32(uint32(s.effectSweepCursor))
	f.U32(uint32(len(s.subscribers)))
	for _, name := range s.subscribers {
		f.Text(name)
	}
	f.U32(uint32(len(s.disconnected)))
	for _, name := range s.disconnected {
		f.Text(name)
	}
	writeSlab(f, partPayments, &s.payments, func(p *paymentRecord, f *frame.Writer) {
		p.write(f)
		container.WriteChain(f, &s.refunds, p.Refunds, (*refundRecord).write)
	})
	writeSlab(f, partEffects, &s.effects, func(x *effectRecord, f *frame.Writer) {
		x.write(f)
		container.WriteChain(f, &s.emailTopics, x.Also, (*topicRecord).write)
	})
	writeSlab(f, partPromos, &s.promos, (*promoRecord).write)
	writeSlab(f, partPersons, &s.persons, (*personRecord).write)
	writeSlab(f, partChunks, &s.chunks, (*chunkRecord).write)
}

func (s *state) readPayments(f *frame.Reader) {
	f.Begin(partOutbox)
	s.restoreEpoch = holdfast.RestoreEpoch(f.U32())
	s.pausedAfterRestore = f.Bool()
	s.hasEmailWorker = f.Bool()
	s.lastEffectID = holdfast.EffectID(f.U64())
	s.paymentSweepCursor = paymentSlot(f.U32())
	s.effectSweepCursor = effectSlot(f.U32())
	for i := range f.Count("subscribers", subscribersMax) {
		s.subscribers = append(s.subscribers, f.Text(holdfast.NameBytesMax))
		if i > 0 && s.subscribers[i-1] >= s.subscribers[i] {
			f.Fail("the subscribers are out of order")
			return
		}
	}
	for range f.Count("disconnected accounts", disconnectedMax) {
		s.disconnected = append(s.disconnected, f.Text(holdfast.NameBytesMax))
	}
	readSlab(f, partPayments, &s.payments, func(p *paymentRecord, f *frame.Reader) {
		p.read(f)
		p.Refunds = container.ReadChain(f, &s.refunds, "refunds", refundsMax, (*refundRecord).read)
	})
	readSlab(f, partEffects, &s.effects, func(x *effectRecord, f *frame.Reader) {
		x.read(f)
		x.Also = container.ReadChain(f, &s.emailTopics, "topics of an email", refundsMax, (*topicRecord).read)
	})
	readSlab(f, partPromos, &s.promos, (*promoRecord).read)
	readSlab(f, partPersons, &s.persons, (*personRecord).read)
	readSlab(f, partChunks, &s.chunks, (*chunkRecord).read)
}

func (p *paymentRecord) write(f *frame.Writer) {
	f.Bytes(p.Hold[:])
	f.Bytes(p.Buyer[:])
	f.Bytes(p.Promo[:])
	f.Bytes(p.EmailHash[:])
	writeTraits(f, p.Traits[:])
	f.U8(uint8(p.Refusal))
	writeQuote(f, &p.Quote)
	for _, v := range [...]int64{p.Captured, p.ChargedBack, p.ChargebackLoss, p.ReportedRefunds, p.StartedMs, p.EndedMs} {
		f.U64(uint64(v))
	}
	f.U32(uint32(p.Order))
	f.U32(uint32(p.Effect))
	f.U32(uint32(p.Seats))
	f.U32(uint32(p.Attempt))
	f.U32(uint32(p.RestoreEpoch))
	f.U16(uint16(p.Event))
	f.U8(p.SeatCount)
	f.U8(uint8(p.State))
	f.U8(uint8(p.Capture))
	f.U8(uint8(len(p.disputes())))
	for _, d := range p.disputes() {
		f.U64(uint64(d.AmountMinor))
		f.U64(uint64(d.ValueMinor))
		f.U64(uint64(d.LinkedMinor))
		f.U32(uint32(d.ID))
		f.U8(uint8(d.State))
		f.Bool(d.Refundable)
	}
	f.Bool(p.Unmatched)
	f.Bool(p.CountsPromo)
	f.U8(p.RefBytes)
	f.Bytes(p.ref())
}

func (p *paymentRecord) read(f *frame.Reader) {
	p.Hold = f.ID()
	p.Buyer = f.ID()
	p.Promo = f.ID()
	p.EmailHash = f.ID()
	readTraits(f, p.Traits[:])
	p.Refusal = holdfast.Outcome(f.U8())
	p.Quote = readQuote(f)
	for _, v := range [...]*int64{&p.Captured, &p.ChargedBack, &p.ChargebackLoss, &p.ReportedRefunds, &p.StartedMs, &p.EndedMs} {
		*v = int64(f.U64())
	}
	p.Order = orderSlot(f.U32())
	p.Effect = effectSlot(f.U32())
	p.Seats = chunkSlot(f.U32())
	p.Attempt = holdfast.Attempt(f.U32())
	p.RestoreEpoch = holdfast.RestoreEpoch(f.U32())
	p.Event = eventIndex(f.U16())
	p.SeatCount = f.U8()
	p.State = holdfast.PaymentState(f.U8())
	p.Capture = holdfast.CaptureMethod(f.U8())
	disputes := int(f.U8())
	if disputes > len(p.Disputes) {
		f.Fail("a payment with %d disputes", disputes)
		return
	}
	for i := range disputes {
		d := &p.Disputes[i]
		d.AmountMinor = int64(f.U64())
		d.ValueMinor = int64(f.U64())
		d.LinkedMinor = int64(f.U64())
		d.ID = holdfast.DisputeID(f.U32())
		d.State = holdfast.DisputeState(f.U8())
		d.Refundable = f.Bool()
		if d.State < holdfast.DisputeOpened || d.State > holdfast.DisputeClosed {
			f.Fail("a dispute in the unknown state %d", d.State)
		}
	}
	p.Unmatched = f.Bool()
	p.CountsPromo = f.Bool()
	p.RefBytes = readRef(f, &p.Ref)
}

// readRef reads a length-prefixed payment reference into ref, and returns its length.
func readRef(f *frame.Reader, ref *[holdfast.PaymentRefBytesMax]byte) (n uint8) {
	if n = f.U8(); int(n) > len(ref) {
		f.Fail("a payment reference of %d bytes", n)
		return 0
	}
	f.Bytes(ref[:n])
	return n
}

func (x *effectRecord) write(f *frame.Writer) {
	f.U64(uint64(x.ID))
	f.U64(uint64(x.NotBefore))
	f.U64(uint64(x.DeadlineMs))
	f.U64(uint64(x.Amount))
	f.U64(uint64(x.Tickets))
	f.U32(uint32(x.Payment))
	f.U32(uint32(x.Order))
	f.U16(x.Tries)
	f.U16(x.Refund)
	f.U16(uint16(x.Event))
	f.U8(uint8(x.Kind))
	f.U8(uint8(x.State))
	f.U8(uint8(x.Reason))
	if x.hasMessage() {
		f.U8(x.Message)
	}
	f.Bool(x.BlocksSeats)
	f.U8(x.CodeBytes)
	f.Bytes(x.lastCode())
	f.Bool(!x.Subject.isZero())
	if !x.Subject.isZero() {
		f.Bytes(x.Subject.id[:])
	}
}

func (x *effectRecord) read(f *frame.Reader) {
	x.ID = holdfast.EffectID(f.U64())
	x.NotBefore = holdfast.Clock(f.U64())
	x.DeadlineMs = int64(f.U64())
	x.Amount = int64(f.U64())
	x.Tickets = ticketSet(f.U64())
	x.Payment = paymentSlot(f.U32())
	x.Order = orderSlot(f.U32())
	x.Tries = f.U16()
	x.Refund = f.U16()
	x.Event = eventIndex(f.U16())
	x.Kind = holdfast.EffectKind(f.U8())
	x.State = holdfast.EffectState(f.U8())
	x.Reason = holdfast.NotificationReason(f.U8())
	if x.hasMessage() {
		x.Message = f.U8()
	}
	x.BlocksSeats = f.Bool()
	x.CodeBytes = f.U8()
	if x.CodeBytes > command.ErrorCodeBytesMax {
		f.Fail("an effect with an error code of %d bytes", x.CodeBytes)
		x.CodeBytes = 0
	}
	f.Bytes(x.Code[:x.CodeBytes])
	if f.Bool() {
		x.Subject = effectSubject{x.subjectKind(), f.ID()}
		if x.Subject.id == [16]byte{} {
			f.Fail("an effect with a subject that is zero")
		}
	}
}

func (p *promoRecord) write(f *frame.Writer) {
	f.Bytes(p.Code[:])
	f.U32(p.Uses)
	f.U16(uint16(p.Event))
}

func (p *promoRecord) read(f *frame.Reader) {
	p.Code = f.ID()
	p.Uses = f.U32()
	p.Event = eventIndex(f.U16())
}

func (p *personRecord) write(f *frame.Writer) {
	f.Bytes(p.Hold[:])
	f.U32(uint32(p.First))
	f.U16(p.Bytes)
	if p.Bytes == 0 {
		f.U32(uint32(p.BuyerOf))
	}
	if p.Hold.IsEmailedOffer() {
		writeTraits(f, p.OfferedTo[:])
	}
}

func (p *personRecord) read(f *frame.Reader) {
	p.Hold = f.ID()
	p.First = chunkSlot(f.U32())
	p.Bytes = f.U16()
	if p.Bytes == 0 {
		p.BuyerOf = orderSlot(f.U32())
	}
	if p.Hold.IsEmailedOffer() {
		readTraits(f, p.OfferedTo[:])
	}
}

func (c *chunkRecord) write(f *frame.Writer) {
	f.U32(uint32(c.Next))
	f.Bytes(c.Bytes[:])
}

func (c *chunkRecord) read(f *frame.Reader) {
	c.Next = chunkSlot(f.U32())
	f.Bytes(c.Bytes[:])
}

// validatePayments checks that payments, effects (background tasks) and related records refer only to records that
// exist.
func (s *state) validatePayments() error {
	if s.paymentSweepCursor > s.payments.Last() || s.effectSweepCursor > s.effects.Last() {
		return fmt.Errorf("the sweeps are at payment %d and effect %d", s.paymentSweepCursor, s.effectSweepCursor)
	}
	chunks := 0
	for slot, p := range s.payments.All() {
		if int(p.Event) >= len(s.events) || p.Order != 0 && !s.orders.Has(p.Order) ||
			p.Effect != 0 && !s.effects.Has(p.Effect) ||
			p.SeatCount > holdfast.UnitsPerHoldMax ||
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
		if !ok || p.Seats != 0 && n != chunksFor(4*int(p.SeatCount)) || !s.unitsExist(p) {
			return fmt.Errorf("the payment in slot %d has no units", slot)
		}
	}
	for slot, x := range s.effects.All() {
		if int(x.Event) >= len(s.events) || x.Payment != 0 && !s.payments.Has(x.Payment) ||
			x.Order != 0 && !s.orders.Has(x.Order) ||
			x.Payment == 0 && x.Order == 0 && x.Subject.isZero() ||
			x.State < holdfast.EffectPending ||
			x.State > holdfast.EffectAwaitsServer ||
			x.State == holdfast.EffectAwaitsServer && x.Kind != holdfast.EffectReceipt ||
			x.Kind < holdfast.EffectCheckStatus ||
			x.Kind > holdfast.EffectNotify ||
			(x.Kind <= holdfast.EffectRefund) != (x.Payment != 0) ||
			!s.hasItsMessage(x) ||
			x.NotBefore > math.MaxUint64/2 {
			return fmt.Errorf("invalid effect in slot %d: %+v", slot, *x)
		}
	}
	for slot, p := range s.promos.All() {
		if int(p.Event) >= len(s.events) {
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
	units, types := s.attemptSeats(p)
	for i, u := range units {
		if int(u) >= e.units.Len() || int(types[i]) >= e.spec.PriceTypes() {
			return false
		}
	}
	return true
}
