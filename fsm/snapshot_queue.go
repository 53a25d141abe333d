package fsm

import (
	"fmt"

	"github.com/holdfast-db/holdfast/fsm/draw"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/state/container"
	"github.com/holdfast-db/holdfast/internal/state/frame"
)

// This file writes queues and waitlists to snapshots, and reads them back.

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

func (q *queueRecord) write(f *frame.Writer) {
	f.U8(uint8(q.state))
	f.Bool(q.pastCutOff)
	f.Bool(q.drawn)
	f.Bool(q.paused)
	f.Bytes(q.secret[:])
	for _, ms := range []int64{q.openedMs, q.cutOffMs, q.drawnMs, q.saleClosedMs} {
		f.U64(uint64(ms))
	}
	f.Bytes(q.batchChain[:])
	f.U32(q.drawSize)
	f.U64(q.beacon.Round)
	f.Bytes(q.beacon.Previous[:])
	f.Bytes(q.beacon.Signature[:])
	f.Bool(q.drawnWithoutBeacon)
	for _, v := range []uint32{uint32(q.calledUpTo), uint32(q.tail), q.ceilingOverride, q.rateOverride, q.requeueCount, q.purgedCount} {
		f.U32(v)
	}
	f.U64(uint64(q.timersPausedAt))
	f.Record()
	q.admission.write(f)
	f.U32(uint32(q.batches.Len()))
	listed := uint32(0)
	for i := range uint32(q.batches.Len()) {
		f.Record()
		h := q.batches.At(i)
		leaves := q.listedJoins.Batch(h.Base)
		f.U32(h.Count)
		// A batch that listed its visitors is stored with their hashes, the leaves of its Merkle tree, and no root.
		f.Bool(leaves != nil)
		if leaves == nil {
			f.Bytes(h.Root[:])
			continue
		}
		for i := range leaves {
			f.Record()
			f.Bytes(leaves[i][:])
			code := q.listedJoins.CodeAt(listed)
			listed++
			f.Bool(code != holdfast.AccessCode{})
			if code != (holdfast.AccessCode{}) {
				f.Bytes(code[:])
			}
			writeTraits(f, []holdfast.Trait{q.listedJoins.NetworkAt(listed - 1)})
		}
	}
	q.writeNetworks(f)
}

// readListed reads and stores the hashes of the visitors in one batch of queue joins, and returns their Merkle root.
func (q *queueRecord) readListed(f *frame.Reader, count uint32) (root draw.Hash) {
	leaves := make([]draw.Hash, min(count, holdfast.JoinLeavesMax))
	codes := make([]holdfast.AccessCode, len(leaves))
	networks := make([]holdfast.Trait, len(leaves))
	for i := range leaves {
		f.Bytes(leaves[i][:])
		if f.Bool() {
			codes[i] = f.ID()
		}
		readTraits(f, networks[i:i+1])
	}
	if count == 0 || uint32(len(q.listedJoins.Missing(leaves))) != count {
		f.Fail("a batch lists %d visitors, or lists one again", count)
		return root
	}
	q.listedJoins.Add(holdfast.QueueNumber(q.entryCount), leaves, networks)
	for i, leaf := range leaves {
		q.listedJoins.SetCode(leaf, codes[i])
	}
	return draw.Root(leaves)
}

func (a *admissionState) write(f *frame.Writer) {
	f.U32(uint32(a.expiredBefore))
	f.U64(a.rateCredit)
	f.U64(uint64(a.rateCreditAt))
	f.U64(uint64(a.periodAge))
	for _, n := range a.recentArrivals {
		f.U32(n)
	}
	f.U32(a.target)
	f.U16(a.holdP90Ms)
	f.U32(a.providerPerMinute)
	f.U8(uint8(a.limitedBy))
	for _, v := range []uint32{uint32(a.showUpRate), uint32(a.ticketsPerOrder), uint32(a.conversionRate), a.sessionMeanMs} {
		f.U32(v)
	}
	t := &a.totals
	for _, v := range []uint64{t.Arrived, t.Payments} {
		f.U64(v)
	}
	f.U8(uint8(len(a.calledGroups)))
	for _, c := range a.calledGroups {
		f.Record()
		f.U32(uint32(c.endPosition))
		f.U64(uint64(c.calledAt))
		f.U32(c.arrived)
	}
}

// Snapshots store the length of admissionState.calledGroups in one byte. This line fails to compile if calledGroupsMax
// does not fit.
const _ = uint8(calledGroupsMax)

func (r *waitlistEntry) write(f *frame.Writer) {
	f.U32(uint32(r.Buyer))
	f.U32(uint32(r.Position))
	f.U32(uint32(r.Queue.Room))
	f.U32(r.Queue.Serial)
	f.U64(r.Cohort)
	f.U64(r.Arrival)
	f.U16(uint16(r.Event))
	r.waitlistWish.write(f)
	f.Bytes(r.Offer[:])
	writeTraits(f, r.Traits[:])
}

// readQueues reads the queues and the waitlist from a snapshot.
func (s *state) readQueues(f *frame.Reader) {
	last := -1 // event index of the previous queue; queues must be stored in ascending order
	for f.BeginEither(partQueue, partWaitlist) == partQueue {
		index := int(f.U16())
		if index <= last || index >= len(s.events) || !s.events[index].spec.Queue.Enabled {
			f.Fail("unexpected queue of event %d after that of event %d; there are %d events",
				index, last, len(s.events))
		}
		if f.Failed() {
			return
		}
		last = index
		q := &queueRecord{}
		q.read(f)
		s.events[index].queue = q
	}
	container.ReadSlab(f, &s.waitlist, (*waitlistEntry).read)
	if f.Failed() {
		return
	}
	for slot, r := range s.waitlist.All() {
		// For a buyer without a queue entry, snapshots do not store WaitlistSlot, so restore it from the waitlist.
		if s.buyers.Has(r.Buyer) && s.buyers.At(r.Buyer).QueueEntryState == notInQueue {
			s.buyers.Edit(r.Buyer).WaitlistSlot = slot
		}
	}
}

func (q *queueRecord) read(f *frame.Reader) {
	q.state = holdfast.QueueState(f.U8())
	q.pastCutOff = f.Bool()
	q.drawn = f.Bool()
	q.paused = f.Bool()
	f.Bytes(q.secret[:])
	for _, ms := range []*int64{&q.openedMs, &q.cutOffMs, &q.drawnMs, &q.saleClosedMs} {
		*ms = int64(f.U64())
	}
	f.Bytes(q.batchChain[:])
	q.drawSize = f.U32()
	q.beacon.Round = f.U64()
	f.Bytes(q.beacon.Previous[:])
	f.Bytes(q.beacon.Signature[:])
	q.drawnWithoutBeacon = f.Bool()
	q.calledUpTo = holdfast.QueuePosition(f.U32())
	q.tail = holdfast.QueuePosition(f.U32())
	for _, v := range []*uint32{&q.ceilingOverride, &q.rateOverride, &q.requeueCount, &q.purgedCount} {
		*v = f.U32()
	}
	q.timersPausedAt = holdfast.Clock(f.U64())
	q.admission.read(f)
	for range f.Count("join batches", holdfast.JoinBatchesMax) {
		h := draw.JoinBatch{Base: holdfast.QueueNumber(q.entryCount), Count: f.U32()}
		if listed := f.Bool(); listed {
			h.Root = q.readListed(f, h.Count)
		} else {
			f.Bytes(h.Root[:])
		}
		if h.Count == 0 || h.Count > holdfast.JoinBatchEntriesMax {
			f.Fail("a batch with %d entries", h.Count)
		}
		if f.Failed() {
			return
		}
		q.batches.Grow(q.batches.Len() + 1)
		*q.batches.Edit(uint32(q.batches.Len() - 1)) = h
		q.entryCount += h.Count
	}
	q.readNetworks(f)
	if q.state > holdfast.QueueOver {
		f.Fail("a queue in state %s", q.state)
	}
}

func (a *admissionState) read(f *frame.Reader) {
	a.expiredBefore = holdfast.QueuePosition(f.U32())
	a.rateCredit = f.U64()
	a.rateCreditAt = holdfast.Clock(f.U64())
	a.periodAge = holdfast.Clock(f.U64())
	for i := range a.recentArrivals {
		a.recentArrivals[i] = f.U32()
	}
	a.target = f.U32()
	a.holdP90Ms = f.U16()
	a.providerPerMinute = f.U32()
	a.limitedBy = holdfast.LimitedBy(f.U8())
	if a.limitedBy >= holdfast.LimitedByCount {
		f.Fail("unknown limit %d", a.limitedBy)
	}
	a.showUpRate = movingAverage(f.U32())
	a.ticketsPerOrder = movingAverage(f.U32())
	a.conversionRate = movingAverage(f.U32())
	a.sessionMeanMs = f.U32()
	t := &a.totals
	for _, v := range []*uint64{&t.Arrived, &t.Payments} {
		*v = f.U64()
	}
	n := int(f.U8())
	if n > calledGroupsMax {
		f.Fail("%d calls, at most %d are allowed", n, calledGroupsMax)
	}
	before := a.expiredBefore
	for range n {
		c := calledGroup{
			endPosition: holdfast.QueuePosition(f.U32()),
			calledAt:    holdfast.Clock(f.U64()),
			arrived:     f.U32(),
		}
		if c.endPosition < before {
			f.Fail("a call of position %d after that of position %d", c.endPosition, before)
		}
		if f.Failed() {
			return
		}
		before = c.endPosition
		a.calledGroups = append(a.calledGroups, c)
	}
}

func (r *waitlistEntry) read(f *frame.Reader) {
	r.Buyer = buyerSlot(f.U32())
	r.Position = holdfast.QueuePosition(f.U32())
	r.Queue.Room = holdfast.EventID(f.U32())
	r.Queue.Serial = f.U32()
	r.Cohort = f.U64()
	r.Arrival = f.U64()
	r.Event = eventIndex(f.U16())
	r.waitlistWish.read(f)
	r.Offer = f.ID()
	readTraits(f, r.Traits[:])
	if !r.Offer.IsZero() && !r.Offer.IsEmailedOffer() {
		f.Fail("%s is not the id of an offer", r.Offer)
	}
}

// validateQueues checks that queue and waitlist records refer only to records that exist.
func (s *state) validateQueues() error {
	for slot, b := range s.buyers.All() {
		state, ok := b.queueState()
		q := s.events[b.Event].queue
		switch {
		case !ok:
		case q == nil || state >= holdfast.QueueEntryPurged || uint32(b.QueueNumber) >= q.entryCount:
			return fmt.Errorf("the buyer in slot %d has the invalid queue entry %d in state %d of event %d",
				slot, b.QueueNumber, b.QueueEntryState, b.Event)
		case state == holdfast.QueueEntryAdmitted && b.NewestHold == 0 && !b.isAway() && b.sessionDeadline() <= s.clock:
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
