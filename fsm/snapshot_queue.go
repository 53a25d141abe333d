package fsm

import (
	"fmt"

	"github.com/holdfast-db/holdfast/fsm/draw"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/state/container"
	"github.com/holdfast-db/holdfast/internal/state/wire"
)

// This file writes queues and waitlists to snapshots, and reads them back.

func (s *state) queuesField(c *wire.Codec, n wire.Number) {
	s.perEvent(c, n, func(e *event) bool { return e.queue != nil }, func(e *event) {
		if !c.Writing() {
			e.queue = &queueRecord{}
		}
		e.queue.fields(c)
		if !e.spec.Queue.Enabled || e.queue.state > holdfast.QueueOver {
			c.Fail("%s has an unexpected queue in state %s", e.id, e.queue.state)
		}
	})
}

func (q *queueRecord) fields(c *wire.Codec) {
	wire.Uint(c, 2, &q.state)
	c.Bool(3, &q.pastCutOff)
	c.Bool(4, &q.drawn)
	c.Bool(5, &q.paused)
	c.Fixed(6, q.secret[:])
	wire.Int(c, 7, &q.openedMs)
	wire.Int(c, 8, &q.cutOffMs)
	wire.Int(c, 9, &q.drawnMs)
	wire.Int(c, 10, &q.saleClosedMs)
	c.Fixed(11, q.batchChain[:])
	wire.Uint(c, 12, &q.drawSize)
	wire.Uint(c, 13, &q.beacon.Round)
	c.Fixed(14, q.beacon.Previous[:])
	c.Fixed(15, q.beacon.Signature[:])
	c.Bool(16, &q.drawnWithoutBeacon)
	wire.Uint(c, 17, &q.calledUpTo)
	wire.Uint(c, 18, &q.tail)
	wire.Uint(c, 19, &q.ceilingOverride)
	wire.Uint(c, 20, &q.rateOverride)
	wire.Uint(c, 21, &q.requeueCount)
	wire.Uint(c, 22, &q.purgedCount)
	wire.Uint(c, 23, &q.timersPausedAt)
	c.Group(24, func() { q.admission.fields(c) })
	q.batchesField(c, 25)
	c.Group(26, func() { q.networkFields(c) })
	c.Bool(27, &q.hasSiteBeacon)
}

// storedBatch is a batch of joins in a snapshot. One that listed its visitors has them, and no root.
type storedBatch struct {
	count    uint32
	root     draw.Hash
	visitors []storedVisitor
}

type storedVisitor struct {
	leaf    draw.Hash // of the batch's Merkle tree
	code    holdfast.AccessCode
	network holdfast.Trait
}

func (b *storedBatch) fields(c *wire.Codec) {
	wire.Uint(c, 1, &b.count)
	c.Fixed(2, b.root[:])
	wire.List(c, 3, &b.visitors, func(v *storedVisitor, c *wire.Codec) {
		c.Fixed(1, v.leaf[:])
		c.Fixed(2, v.code[:])
		traitField(c, 3, &v.network)
	})
}

func (q *queueRecord) batchesField(c *wire.Codec, n wire.Number) {
	listed := uint32(0)
	c.Repeat(n, q.batches.Len(), func(i int) {
		var b storedBatch
		if c.Writing() {
			b = q.storedBatch(uint32(i), listed)
			listed += uint32(len(b.visitors))
		}
		b.fields(c)
		if c.Reading() && !q.addStoredBatch(&b) {
			c.Fail("a batch of %d entries lists %d visitors, or lists one again", b.count, len(b.visitors))
		}
	})
}

// storedBatch needs the number of visitors that earlier batches have listed.
func (q *queueRecord) storedBatch(index, listed uint32) storedBatch {
	h := q.batches.At(index)
	b := storedBatch{count: h.Count}
	for i, leaf := range q.listedJoins.Batch(h.Base) {
		at := listed + uint32(i)
		b.visitors = append(b.visitors, storedVisitor{leaf, q.listedJoins.CodeAt(at), q.listedJoins.NetworkAt(at)})
	}
	if b.visitors == nil {
		b.root = h.Root
	}
	return b
}

func (q *queueRecord) addStoredBatch(b *storedBatch) (isValid bool) {
	if b.count == 0 || b.count > holdfast.JoinBatchEntriesMax || q.batches.Len() == holdfast.JoinBatchesMax {
		return false
	}
	h := draw.JoinBatch{Base: holdfast.QueueNumber(q.entryCount), Count: b.count, Root: b.root}
	if b.visitors != nil {
		leaves := make([]draw.Hash, len(b.visitors))
		networks := make([]holdfast.Trait, len(b.visitors))
		for i, v := range b.visitors {
			leaves[i] = v.leaf
			networks[i] = v.network
		}
		if len(leaves) != int(b.count) || len(leaves) > holdfast.JoinLeavesMax || len(q.listedJoins.Missing(leaves)) != len(leaves) {
			return false
		}
		q.listedJoins.Add(h.Base, leaves, networks)
		for _, v := range b.visitors {
			q.listedJoins.SetCode(v.leaf, v.code)
		}
		h.Root = draw.Root(leaves)
	}
	q.batches.Grow(q.batches.Len() + 1)
	*q.batches.Edit(uint32(q.batches.Len() - 1)) = h
	q.entryCount += h.Count
	return true
}

func (a *admissionState) fields(c *wire.Codec) {
	wire.Uint(c, 1, &a.expiredBefore)
	wire.Uint(c, 2, &a.rateCredit)
	wire.Uint(c, 3, &a.rateCreditAt)
	wire.Uint(c, 4, &a.periodAge)
	wire.Array(c, 5, a.recentArrivals[:], wire.Uint)
	wire.Uint(c, 6, &a.target)
	wire.Uint(c, 7, &a.holdP90Ms)
	wire.Uint(c, 8, &a.providerPerMinute)
	wire.Uint(c, 9, &a.limitedBy)
	wire.Uint(c, 10, &a.showUpRate)
	wire.Uint(c, 11, &a.ticketsPerOrder)
	wire.Uint(c, 12, &a.conversionRate)
	wire.Uint(c, 13, &a.sessionMeanMs)
	wire.Uint(c, 14, &a.totals.Arrived)
	wire.Uint(c, 15, &a.totals.Payments)
	before := a.expiredBefore
	wire.List(c, 16, &a.calledGroups, func(g *calledGroup, c *wire.Codec) {
		wire.Uint(c, 1, &g.endPosition)
		wire.Uint(c, 2, &g.calledAt)
		wire.Uint(c, 3, &g.arrived)
		if g.endPosition < before {
			c.Fail("a call of position %d after that of position %d", g.endPosition, before)
		}
		before = g.endPosition
	})
	if a.limitedBy >= holdfast.LimitedByCount {
		c.Fail("unknown limit %d", a.limitedBy)
	}
}

func (q *queueRecord) networkFields(c *wire.Codec) {
	t := &q.networks
	wire.Array(c, 1, t.latest[:], func(c *wire.Codec, n wire.Number, entry *networkEntry) {
		c.Group(n, func() {
			traitField(c, 1, &entry.network)
			wire.Uint(c, 2, &entry.position)
		})
	})
	c.Repeat(2, int(t.count()), func(i int) {
		var record networkRecord
		if c.Writing() {
			record = *t.records.At(uint32(i))
		}
		traitField(c, 1, &record.ID)
		wire.Uint(c, 2, &record.Entries)
		wire.Uint(c, 3, &record.Turns)
		if !c.Reading() {
			return
		}
		if _, isRepeated := t.indexOf[record.ID]; isRepeated || record.ID.IsZero() || record.Entries == 0 {
			c.Fail("a queue has a network twice, or one without entries")
		}
		t.add(record)
	})
	wire.Uint(c, 3, &q.weights.Networks)
	wire.List(c, 4, &q.weights.Crowded, func(n *draw.CrowdedNetwork, c *wire.Codec) {
		c.Fixed(1, n.ID[:])
		wire.Uint(c, 2, &n.Entries)
		c.Bool(3, &n.Banned)
	})
	if c.Reading() {
		if err := q.weights.Check(q.drawSize); err != nil {
			c.Fail("the weights of a queue: %v", err)
		}
	}
	q.entryNetworksField(c, 5)
}

// entryNetworksField lists the queue entries whose network is known.
func (q *queueRecord) entryNetworksField(c *wire.Codec, n wire.Number) {
	t := &q.networks
	var number holdfast.QueueNumber
	var network holdfast.Trait
	fields := func() {
		wire.Uint(c, 1, &number)
		c.Fixed(2, network[:])
	}
	for number = range holdfast.QueueNumber(t.ofEntry.Len()) {
		network = t.networkOf(number)
		c.Optional(n, !network.IsZero(), fields)
	}
	for c.At(n) {
		network = holdfast.Trait{}
		c.Element(n, fields)
		if uint32(number) >= q.entryCount || int(number) < t.ofEntry.Len() || network.IsZero() {
			c.Fail("the network of queue entry %d is zero, or out of order", number)
			return
		}
		t.setNetworkOf(number, network)
	}
}

// waitlistField lets a reader set buyerRecord.WaitlistSlot, which is not stored for a buyer without a queue entry.
func (s *state) waitlistField(c *wire.Codec, n wire.Number) {
	container.SlabField(c, n, &s.waitlist, (*waitlistEntry).fields)
	if !c.Reading() {
		return
	}
	for slot, r := range s.waitlist.All() {
		if s.buyers.Has(r.Buyer) && s.buyers.At(r.Buyer).QueueEntryState == notInQueue {
			s.buyers.Edit(r.Buyer).WaitlistSlot = slot
		}
	}
}

func (r *waitlistEntry) fields(c *wire.Codec) {
	wire.Uint(c, 1, &r.Buyer)
	wire.Uint(c, 2, &r.Position)
	wire.Uint(c, 3, &r.Queue.Room)
	wire.Uint(c, 4, &r.Queue.Serial)
	wire.Uint(c, 5, &r.Cohort)
	wire.Uint(c, 6, &r.Arrival)
	wire.Uint(c, 7, &r.Event)
	c.Group(8, func() { r.waitlistWish.fields(c) })
	c.Fixed(9, r.Offer[:])
	wire.Array(c, 10, r.Traits[:], traitField)
	if !r.Offer.IsZero() && !r.Offer.IsEmailedOffer() {
		c.Fail("%s is not the id of an offer", r.Offer)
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
		if !s.hasEvent(r.Event) || s.events[r.Event].queue == nil && r.Offer.IsZero() ||
			!s.buyers.Has(r.Buyer) || s.buyers.At(r.Buyer).WaitlistSlot != slot ||
			s.buyers.At(r.Buyer).Event != r.Event || r.Count == 0 {
			return fmt.Errorf("invalid waitlist entry in slot %d: %+v", slot, *r)
		}
	}
	return nil
}
