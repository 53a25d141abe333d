package fsm

import (
	"fmt"
	"math"
	"slices"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/codec"
	"github.com/holdfast-db/holdfast/internal/state/container"
	"github.com/holdfast-db/holdfast/internal/state/frame"
)

// This file writes ballots to snapshots, and reads them back. It stores an entry's data, but not in which
// chunks that is, because no result depends on them.

func (s *state) writeBallots(f *frame.Writer) {
	for index, e := range s.events {
		for _, b := range e.ballots {
			f.Begin(partBallot)
			f.U16(uint16(index))
			b.write(f)
		}
	}
}

// readBallot reads the part that writeBallots has written for one ballot.
func (s *state) readBallot(f *frame.Reader, hashSeed uint64) {
	index := int(f.U16())
	if index >= len(s.events) || len(s.events[index].ballots) == ballotsPerEventMax {
		f.Fail("unexpected ballot of event %d; there are %d events", index, len(s.events))
		return
	}
	e := s.events[index]
	b := newBallot(e.id, eventspec.BallotKey{}, hashSeed)
	b.read(f)
	e.ballots = append(e.ballots, b)
}

// counters returns the ballot's fields of 32 bits, in the order in which a snapshot has them.
func (b *ballot) counters() []*uint32 {
	n := &b.next
	return []*uint32{&b.winners, &b.offers, &b.withdrawn, (*uint32)(&n.seal), (*uint32)(&n.erase), &n.draw, &n.offer,
		&n.mail, &n.firstWaiting, &n.remind, &n.deferred, &b.banned, &b.crowds.networks}
}

func writeBlob(f *frame.Writer, b []byte) {
	f.Record()
	f.U32(uint32(len(b)))
	f.Long(b)
	f.Record()
}

func readBlob(f *frame.Reader, bytesMax int) []byte { return f.Long(f.Count("bytes", bytesMax)) }

func (b *ballot) write(f *frame.Writer) {
	writeBlob(f, codec.Append(nil, &b.key))
	f.U8(uint8(b.state))
	f.Bool(b.ended)
	for _, n := range b.counters() {
		f.U32(*n)
	}
	for _, ms := range []int64{b.sealedMs, b.drawnMs, b.decidedMs, b.abandonedMs, b.remindedMs} {
		f.U64(uint64(ms))
	}
	for _, clock := range []holdfast.Clock{b.emailGap, b.nextEmailAt, b.steppedAt} {
		f.U64(uint64(clock))
	}
	f.U64(b.round.Round)
	for _, bytes := range [][]byte{b.digest[:], b.secret[:], b.round.Previous[:], b.round.Signature[:]} {
		f.Bytes(bytes)
	}
	writeBlob(f, b.hashState)
	f.U32(uint32(len(b.sections)))
	for _, name := range b.sections {
		writeBlob(f, []byte(name))
	}
	f.U32(uint32(len(b.sealedDates)))
	for _, id := range b.sealedDates {
		f.Record()
		f.U32(uint32(id))
	}
	f.U32(uint32(len(b.head)))
	for _, line := range b.head {
		writeBlob(f, line)
	}
	f.U32(uint32(len(b.seatingPlans)))
	for _, seatingPlan := range b.seatingPlans {
		writeBlob(f, seatingPlan.spec.Append(nil))
		f.U16(seatingPlan.termsVersion)
		seatingPlan.units.Write(f)
	}
	b.crowds.write(f)
	b.writeEntries(f)
}

func (c *ballotCrowds) write(f *frame.Writer) {
	f.Record()
	f.U32(uint32(len(c.crowds)))
	f.Bool(len(c.ids) > 0)
	for i, crowd := range c.crowds {
		f.Record()
		f.U32(crowd.entries)
		f.U32(crowd.wished)
		if len(c.ids) > 0 {
			f.Bytes(c.ids[i][:])
		}
	}
	for _, limit := range c.dates {
		f.Record()
		f.U32(limit.otherWishes)
		f.U32(limit.tickets)
	}
}

func (c *ballotCrowds) read(f *frame.Reader, dates int) {
	count := f.Count("crowded networks", holdfast.BallotEntriesMax)
	hasIDs := f.Bool()
	if hasIDs && count == 0 {
		f.Fail("a ballot lists the ids of no networks")
	}
	for i := 0; i < count && !f.Failed(); i++ {
		c.crowds = append(c.crowds, crowdCounts{entries: f.U32(), wished: f.U32()})
		if hasIDs {
			c.ids = append(c.ids, holdfast.Trait{})
			f.Bytes(c.ids[i][:])
		}
	}
	for i := 0; i < dates && count > 0; i++ {
		c.dates = append(c.dates, crowdLimit{otherWishes: f.U32(), tickets: f.U32()})
	}
}

func (b *ballot) writeEntries(f *frame.Writer) {
	var data []byte
	container.WriteSlab(f, &b.entries.Slab, func(entry *ballotEntry, f *frame.Writer) {
		f.Bytes(entry.Buyer[:])
		f.Bytes(entry.ID[:])
		f.Bytes(entry.Email[:])
		f.U32(entry.Position)
		f.U32(uint32(entry.Date))
		f.U8(uint8(entry.State))
		f.Bool(entry.Excluded)
		f.Bool(entry.Banned)
		f.U32(entry.Crowd)
		writeTraits(f, entry.Traits[:])
		data = readChunks(&b.entries.chunks, entry.Data, int(entry.DataBytes), data[:0])
		writeBlob(f, data)
	})
	f.U32(uint32(b.order.Len()))
	for i := range uint32(b.order.Len()) {
		f.Record()
		f.U32(uint32(*b.order.At(i)))
	}
	f.U32(uint32(b.awards.Len()))
	for i := range uint32(b.awards.Len()) {
		f.Record()
		f.U32(b.awards.At(i).Index)
		f.U32(uint32(b.awards.At(i).Date))
		f.U32(uint32(b.awards.At(i).Seat))
	}
}

func (b *ballot) read(f *frame.Reader) {
	if err := codec.Decode(readBlob(f, 1<<10), &b.key); err != nil {
		f.Fail("the key of a ballot: %v", err)
	}
	b.state = holdfast.BallotState(f.U8())
	b.ended = f.Bool()
	for _, n := range b.counters() {
		*n = f.U32()
	}
	for _, ms := range []*int64{&b.sealedMs, &b.drawnMs, &b.decidedMs, &b.abandonedMs, &b.remindedMs} {
		*ms = int64(f.U64())
	}
	for _, clock := range []*holdfast.Clock{&b.emailGap, &b.nextEmailAt, &b.steppedAt} {
		*clock = holdfast.Clock(f.U64())
	}
	b.round.Round = f.U64()
	for _, bytes := range [][]byte{b.digest[:], b.secret[:], b.round.Previous[:], b.round.Signature[:]} {
		f.Bytes(bytes)
	}
	b.hashState = readBlob(f, 1<<10)
	for i := range f.Count("sections", holdfast.BallotSectionsMax) {
		if int(b.numberSection(string(readBlob(f, holdfast.LabelBytesMax)))) != i {
			f.Fail("a ballot names a section twice")
		}
	}
	for range f.Count("dates", eventspec.DatesMax) {
		b.sealedDates = append(b.sealedDates, holdfast.EventID(f.U32()))
	}
	for range f.Count("lines", 1+len(b.sealedDates)) {
		b.head = append(b.head, readBlob(f, math.MaxInt32))
	}
	for range f.Count("seating plans", len(b.sealedDates)) {
		b.readSeatingPlan(f)
	}
	b.crowds.read(f, len(b.sealedDates))
	b.readEntries(f)
}

func (b *ballot) readSeatingPlan(f *frame.Reader) {
	spec, err := eventspec.Decode(readBlob(f, holdfast.SpecBytesMax))
	if err != nil {
		f.Fail("invalid description of a sealed seating plan: %v", err)
		return
	}
	seatingPlan := &event{spec: &spec, termsVersion: f.U16()}
	seatingPlan.units.Read(f, &spec)
	if f.Failed() || !seatingPlan.units.IsSealed() {
		f.Fail("a sealed seating plan has invalid seats")
		return
	}
	b.seatingPlans = append(b.seatingPlans, seatingPlan)
}

func (b *ballot) readEntries(f *frame.Reader) {
	t := &b.entries
	container.ReadSlab(f, &t.Slab, func(entry *ballotEntry, f *frame.Reader) {
		entry.Buyer = f.ID()
		entry.ID = f.ID()
		f.Bytes(entry.Email[:])
		entry.Position = f.U32()
		entry.Date = holdfast.EventID(f.U32())
		entry.State = entryState(f.U8())
		entry.Excluded = f.Bool()
		entry.Banned = f.Bool()
		entry.Crowd = f.U32()
		readTraits(f, entry.Traits[:])
		t.scratch.bytes = readBlob(f, math.MaxInt16)
		if !t.scratch.decode() || !b.isValidWish(&t.scratch.wish) || entry.State > entryWithdrawn || !entry.ID.IsBallotEntry() ||
			int(entry.Crowd) > len(b.crowds.crowds) {
			f.Fail("the entry %s of a ballot is invalid", entry.ID)
		}
		entry.Data = putChunks(&t.chunks, t.scratch.bytes)
		entry.DataBytes = uint16(len(t.scratch.bytes))
	})
	if f.Failed() {
		return
	}
	for i := range f.Count("sealed entries", t.Len()) {
		b.order.Grow(i + 1)
		slot := ballotEntrySlot(f.U32())
		*b.order.Edit(uint32(i)) = slot
		if !t.Has(slot) {
			f.Fail("a ballot has no entry in slot %d", slot)
		}
	}
	for i, count := 0, f.Count("awards", math.MaxInt32); i < count && !f.Failed(); i++ {
		b.awards.Grow(i + 1)
		award := awardedSeat{f.U32(), holdfast.EventID(f.U32()), holdfast.SeatIndex(f.U32())}
		*b.awards.Edit(uint32(i)) = award
		if int(award.Index) >= b.order.Len() {
			f.Fail("a ballot has no position %d", award.Index)
		}
	}
}

func (b *ballot) isValidWish(w *entryWish) bool {
	isUnknown := func(section uint16) bool { return int(section) >= len(b.sections) }
	return w.ticketCount() > 0 && w.ticketCount() <= holdfast.UnitsPerHoldMax && w.wheelchairs <= w.count &&
		(len(w.terms) == 0 || len(w.terms) == len(b.sealedDates)) && !slices.ContainsFunc(w.sections, isUnknown) &&
		!slices.ContainsFunc(w.tickets, func(t entryTickets) bool { return isUnknown(t.section) || t.count == 0 })
}

// validateBallots checks that each ballot's next step finds what it refers to.
func (s *state) validateBallots() error {
	for _, e := range s.events {
		for _, b := range e.ballots {
			n := &b.next
			isValid := b.state >= holdfast.BallotOpen && b.state <= holdfast.BallotAbandoned &&
				max(n.seal, n.erase) <= b.entries.Last() && int(max(n.draw, n.offer, n.firstWaiting, n.remind, n.deferred)) <= b.order.Len() &&
				int(n.mail) <= b.emailsEnd() &&
				(b.key.Beacon.Kind == holdfast.BeaconNone || b.key.Beacon.PeriodMs > 0) && b.nextEmailAt < math.MaxUint64/4 &&
				(!b.isSealing() || s.hasSealedDates(b))
			if !isValid {
				return fmt.Errorf("%s has an invalid ballot in state %s", e.id, b.state)
			}
		}
	}
	return nil
}

func (s *state) hasSealedDates(b *ballot) bool {
	for i, id := range b.sealedDates {
		at := slices.IndexFunc(s.events, func(e *event) bool { return e.id == id })
		if at < 0 || !s.events[at].takesPartIn(&b.key) || i < len(b.seatingPlans) && !b.seatingPlans[i].hasPartsOf(s.events[at]) {
			return false
		}
	}
	if b.state == holdfast.BallotClosed {
		_, err := b.resumeHash()
		return err == nil && len(b.sealedDates) > 0
	}
	return len(b.seatingPlans) == len(b.sealedDates)
}

// hasPartsOf reports whether a sealed seating plan has as many seats, price types and allocations as its event.
func (e *event) hasPartsOf(date *event) bool {
	return e.units.Len() == date.units.Len() && e.spec.PriceTypes() == date.spec.PriceTypes() &&
		len(e.spec.Allocations) == len(date.spec.Allocations)
}
