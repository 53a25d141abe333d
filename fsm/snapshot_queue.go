package fsm

import (
	"fmt"
	"slices"

	"github.com/holdfast-db/holdfast"
	"github.com/holdfast-db/holdfast/fsm/container"
	"github.com/holdfast-db/holdfast/fsm/draw"
	"github.com/holdfast-db/holdfast/fsm/frame"
)

// This file writes queues and waitlists to snapshots, reads them back, and rebuilds their indexes.

// rebuildQueueIndexes recomputes the queue indexes and counters, which snapshots do not store.
func (m *Machine) rebuildQueueIndexes() {
	m.sessionTimers = container.NewWheel(m.state.clock)
	for _, e := range m.state.events {
		if e.waitlist = nil; e.queue != nil {
			e.queue.entriesByState, e.queue.idleSessions = [holdfast.QueueEntryStateCount]uint32{}, 0
		}
	}
	for slot, b := range m.state.buyers.All() {
		state, ok := b.queueState()
		if !ok {
			continue
		}
		e := m.state.events[b.Event]
		e.queue.entriesByState[state]++
		if state == holdfast.EntryAdmitted && b.NewestHold == 0 {
			m.startIdleTimer(e, slot)
		}
	}
	for slot, r := range m.state.waitlist.All() {
		e := m.state.events[r.Event]
		e.waitlist = append(e.waitlist, slot)
	}
	for _, e := range m.state.events {
		slices.SortFunc(e.waitlist, m.compareWaitlist)
	}
	m.updateNextScheduled()
}

func (s *state) writeQueues(f *frame.Writer) {
	for index, e := range s.events {
		if e.queue != nil {
			f.Begin(partQueue)
			f.U16(uint16(index))
			e.queue.write(f)
		}
	}
	writeSlab(f, partWaitlist, &s.waitlist, (*waitlistEntry).write)
}

func (l *queueRecord) write(f *frame.Writer) {
	f.U8(uint8(l.state))
	f.Bool(l.pastCutOff)
	f.Bool(l.drawn)
	f.Bool(l.paused)
	f.Bytes(l.secret[:])
	for _, ms := range []int64{l.openedMs, l.cutOffMs, l.drawnMs, l.saleClosedMs} {
		f.U64(uint64(ms))
	}
	f.Bytes(l.batchChain[:])
	f.U32(l.drawSize)
	f.U64(l.beacon.Round)
	f.Bytes(l.beacon.Previous[:])
	f.Bytes(l.beacon.Signature[:])
	f.Bool(l.drawnWithoutBeacon)
	for _, v := range []uint32{uint32(l.calledUpTo), uint32(l.tail), l.ceilingOverride, l.rateOverride, l.requeueCount, l.waitlistArrivals, l.purgedCount} {
		f.U32(v)
	}
	f.U64(uint64(l.timersPausedAt))
	f.U64(l.offerCount)
	f.Record()
	l.admission.write(f)
	f.U32(uint32(l.batches.Len()))
	for i := range uint32(l.batches.Len()) {
		f.Record()
		h := l.batches.At(i)
		leaves := l.listedJoins.Batch(h.Base)
		if leaves == nil {
			f.U32(h.Count)
			f.Bytes(h.Root[:])
			continue
		}
		f.U32(h.Count | leavesFollow)
		for i := range leaves {
			f.Record()
			f.Bytes(leaves[i][:])
		}
	}
}

// leavesFollow is a flag bit in the encoded size of a batch of joins. If it is set, the batch's leaves are stored
// instead of its root.
const leavesFollow = 1 << 31

// readListed reads and stores the leaves of a batch of joins, and returns its root.
func (l *queueRecord) readListed(f *frame.Reader, count uint32) (root draw.Hash) {
	leaves := make([]draw.Hash, min(count, holdfast.JoinLeavesMax))
	for i := range leaves {
		f.Bytes(leaves[i][:])
	}
	if count == 0 || uint32(len(l.listedJoins.Missing(leaves))) != count {
		f.Fail("a batch lists %d visitors, or lists one again", count)
		return root
	}
	l.listedJoins.Add(holdfast.QueueNumber(l.entryCount), leaves)
	return draw.Root(leaves)
}

func (p *admissionState) write(f *frame.Writer) {
	f.U32(uint32(p.expiredBefore))
	f.U64(p.rateCredit)
	f.U64(uint64(p.rateCreditAt))
	f.U32(p.target)
	f.U16(p.busyPermille)
	f.U32(p.providerPerMinute)
	f.U8(uint8(p.limitedBy))
	for _, v := range []uint32{uint32(p.showUpRate), uint32(p.ticketsPerOrder), uint32(p.conversionRate), p.sessionMeanMs} {
		f.U32(v)
	}
	t := &p.totals
	for _, v := range []uint64{t.Arrived, t.ArrivalMs, t.Held, t.Units, t.Sold} {
		f.U64(v)
	}
	f.U8(uint8(len(p.calledGroups)))
	for _, c := range p.calledGroups {
		f.Record()
		f.U32(uint32(c.endPosition))
		f.U64(uint64(c.calledAt))
		f.U32(c.arrived)
	}
}

// Snapshots store the length of admissionState.calls in one byte. This line fails to compile if calledGroupsMax does not fit.
const _ = uint8(calledGroupsMax)

func (r *waitlistEntry) write(f *frame.Writer) {
	f.U32(r.Buyer)
	f.U32(uint32(r.Position))
	f.U32(r.Arrival)
	f.U16(r.Event)
	f.U16(uint16(r.Section))
	f.U8(uint8(r.Tier))
	if r.Offer.IsZero() {
		f.U8(r.Count)
		return
	}
	f.U8(r.Count | offerFollows)
	f.Bytes(r.Offer[:])
}

// offerFollows is a flag bit in the encoded seat count of a waitlist entry. If it is set, the entry's Offer field is
// also encoded.
const offerFollows = 0x80

// readQueues reads the queues and the waitlist that writeQueues wrote to a snapshot.
func (s *state) readQueues(f *frame.Reader) {
	last := -1 // event index of the previous queue; queues must be stored in ascending order
	for f.BeginEither(partQueue, partWaitlist) == partQueue {
		index := int(f.U16())
		if index <= last || index >= len(s.events) || !s.events[index].spec.Queue.Enabled {
			f.Fail("unexpected queue of event %d after that of event %d; there are %d events", index, last, len(s.events))
		}
		if f.Failed() {
			return
		}
		last = index
		l := &queueRecord{}
		l.read(f, s.events[index].id)
		s.events[index].queue = l
	}
	s.waitlist.Read(f, (*waitlistEntry).read)
	if f.Failed() {
		return
	}
	for slot, r := range s.waitlist.All() {
		// Snapshots omit the waitlist slot of a buyer without a queue entry, so restore it here.
		if s.buyers.Has(r.Buyer) && s.buyers.At(r.Buyer).QueueEntryState == notInQueue {
			s.buyers.Edit(r.Buyer).WaitlistSlot = slot
		}
	}
}

func (l *queueRecord) read(f *frame.Reader, event holdfast.EventID) {
	l.state = holdfast.QueueState(f.U8())
	l.pastCutOff, l.drawn, l.paused = f.Bool(), f.Bool(), f.Bool()
	f.Bytes(l.secret[:])
	for _, ms := range []*int64{&l.openedMs, &l.cutOffMs, &l.drawnMs, &l.saleClosedMs} {
		*ms = int64(f.U64())
	}
	f.Bytes(l.batchChain[:])
	l.drawSize = f.U32()
	l.beacon.Round = f.U64()
	f.Bytes(l.beacon.Previous[:])
	f.Bytes(l.beacon.Signature[:])
	l.drawnWithoutBeacon = f.Bool()
	l.calledUpTo, l.tail = holdfast.QueuePosition(f.U32()), holdfast.QueuePosition(f.U32())
	for _, v := range []*uint32{&l.ceilingOverride, &l.rateOverride, &l.requeueCount, &l.waitlistArrivals, &l.purgedCount} {
		*v = f.U32()
	}
	l.timersPausedAt = holdfast.Clock(f.U64())
	l.offerCount = f.U64()
	l.admission.read(f)
	for range f.Count("join batches", holdfast.JoinBatchesMax) {
		h := draw.JoinBatch{Base: holdfast.QueueNumber(l.entryCount), Count: f.U32()}
		if h.Count&leavesFollow != 0 {
			h.Count &^= leavesFollow
			h.Root = l.readListed(f, h.Count)
		} else {
			f.Bytes(h.Root[:])
		}
		if h.Count == 0 || h.Count > holdfast.JoinBatchEntriesMax {
			f.Fail("a batch with %d entries", h.Count)
		}
		if f.Failed() {
			return
		}
		l.batches.Grow(l.batches.Len() + 1)
		*l.batches.Edit(uint32(l.batches.Len() - 1)) = h
		l.entryCount += h.Count
	}
	if l.state > holdfast.QueueOver {
		f.Fail("a queue in state %s", l.state)
	}
	l.commitment = draw.Commitment(event, l.secret)
	if l.drawn {
		l.seed = draw.Seed(l.secret, l.batchChain, l.drawSize, l.beaconRound())
	}
}

func (p *admissionState) read(f *frame.Reader) {
	p.expiredBefore = holdfast.QueuePosition(f.U32())
	p.rateCredit = f.U64()
	p.rateCreditAt = holdfast.Clock(f.U64())
	p.target, p.busyPermille, p.providerPerMinute = f.U32(), f.U16(), f.U32()
	if p.limitedBy = holdfast.LimitedBy(f.U8()); p.limitedBy >= holdfast.LimitedByCount {
		f.Fail("unknown limit %d", p.limitedBy)
	}
	p.showUpRate, p.ticketsPerOrder, p.conversionRate, p.sessionMeanMs = movingAverage(f.U32()), movingAverage(f.U32()), movingAverage(f.U32()), f.U32()
	t := &p.totals
	for _, v := range []*uint64{&t.Arrived, &t.ArrivalMs, &t.Held, &t.Units, &t.Sold} {
		*v = f.U64()
	}
	n := int(f.U8())
	if n > calledGroupsMax {
		f.Fail("%d calls, at most %d are allowed", n, calledGroupsMax)
	}
	before := p.expiredBefore
	for range n {
		c := calledGroup{endPosition: holdfast.QueuePosition(f.U32()), calledAt: holdfast.Clock(f.U64()), arrived: f.U32()}
		if c.endPosition < before {
			f.Fail("a call of position %d after that of position %d", c.endPosition, before)
		}
		if f.Failed() {
			return
		}
		before = c.endPosition
		p.calledGroups = append(p.calledGroups, c)
	}
}

func (r *waitlistEntry) read(f *frame.Reader) {
	r.Buyer = f.U32()
	r.Position = holdfast.QueuePosition(f.U32())
	r.Arrival = f.U32()
	r.Event = f.U16()
	r.Section = holdfast.SectionIndex(f.U16())
	r.Tier = holdfast.TierIndex(f.U8())
	if r.Count = f.U8(); r.Count&offerFollows != 0 {
		if r.Count, r.Offer = r.Count&^offerFollows, f.ID(); !r.Offer.IsMailedOffer() {
			f.Fail("%s is not the id of an offer", r.Offer)
		}
	}
}

// validateQueues checks that queue and waitlist records refer only to records that exist.
func (s *state) validateQueues() error {
	for slot, b := range s.buyers.All() {
		state, ok := b.queueState()
		l := s.events[b.Event].queue
		switch {
		case !ok:
		case l == nil || state >= holdfast.EntryPurged || uint32(b.QueueNumber) >= l.entryCount:
			return fmt.Errorf("the buyer in slot %d has the invalid queue entry %d in state %d of event %d", slot, b.QueueNumber, b.QueueEntryState, b.Event)
		case state == holdfast.EntryAdmitted && b.NewestHold == 0 && b.sessionDeadline() <= s.clock:
			return fmt.Errorf("the session of the buyer in slot %d has expired", slot)
		case b.WaitlistSlot != 0 && (!s.waitlist.Has(b.WaitlistSlot) || s.waitlist.At(b.WaitlistSlot).Buyer != slot):
			return fmt.Errorf("the buyer in slot %d has the invalid waitlist entry %d", slot, b.WaitlistSlot)
		}
	}
	for slot, r := range s.waitlist.All() {
		if int(r.Event) >= len(s.events) || s.events[r.Event].queue == nil && r.Offer.IsZero() ||
			!s.buyers.Has(r.Buyer) || s.buyers.At(r.Buyer).WaitlistSlot != slot ||
			s.buyers.At(r.Buyer).Event != r.Event || r.Count == 0 {
			return fmt.Errorf("invalid waitlist entry in slot %d: %+v", slot, *r)
		}
	}
	return nil
}
