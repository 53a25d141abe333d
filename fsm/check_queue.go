package fsm

import (
	"slices"

	"github.com/holdfast-db/holdfast/fsm/draw"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// This file has the invariants of waiting rooms and waitlists.

// checkQueues checks every queue and the queue entry of every buyer.
func (c *checker) checkQueues() {
	numbers := map[queueNumberOf]bool{}
	for slot, b := range c.state.buyers.All() {
		if c.state.hasEvent(b.Event) {
			c.checkQueueEntry(slot, b, numbers)
		}
	}
	for e := range c.state.eachEvent {
		c.checkWaitlist(e)
		if e.queue == nil {
			continue
		}
		c.checkDraw(e)
		q := e.queue
		tracked := q.purgedCount
		for _, n := range q.entriesByState {
			tracked += n
		}
		c.require(tracked <= q.entryCount, RuleQueue, "%s has %d entries, but knows the state of %d",
			e.id, q.entryCount, tracked)
		sum := uint32(0)
		for _, n := range q.countEntries(q.expectedArrivals(c.state.clock, e.queueRules().CallMs)) {
			sum += n
		}
		c.require(sum == q.entryCount, RuleQueue, "%s has %d entries, but the counts by state add up to %d",
			e.id, q.entryCount, sum)
		c.require(!q.changed && !e.offersDue, RuleQueue, "%s has an unpublished change", e.id)
	}
}

type queueNumberOf struct {
	event  eventIndex
	number holdfast.QueueNumber
}

func (c *checker) checkQueueEntry(slot buyerSlot, b *buyerRecord, numbers map[queueNumberOf]bool) {
	e := c.state.events[b.Event]
	c.require(
		b.WaitlistSlot == 0 ||
			c.state.waitlist.Has(b.WaitlistSlot) && c.state.waitlist.At(b.WaitlistSlot).Buyer == slot,
		RuleWaitlist,
		"%s has the invalid waitlist entry %d",
		b.ID,
		b.WaitlistSlot,
	)
	state, ok := b.queueState()
	if !ok {
		c.require(b.SessionEnds == 0 && b.IdleEnds == 0, RuleQueue, "%s has no queue entry, but a session", b.ID)
		return
	}
	if e.queue == nil || state >= holdfast.QueueEntryPurged {
		c.require(false, RuleQueue, "%s is %s, but the event has no queue", b.ID, state)
		return
	}
	number := queueNumberOf{b.Event, b.QueueNumber}
	c.require(uint32(b.QueueNumber) < e.queue.entryCount && !numbers[number], RuleQueue,
		"%s has the entry %d of %d, which is invalid or used twice", b.ID, b.QueueNumber, e.queue.entryCount)
	numbers[number] = true
	c.require(b.QueuePosition < max(e.queue.tail, 1), RuleQueue, "%s has position %d, but the queue ends at %d",
		b.ID, b.QueuePosition, e.queue.tail)
	c.require(!b.isAway() || c.holdOnOtherDate(e, b.ID) != 0, RuleSession, "%s is away without a hold", b.ID)
	idle := state == holdfast.QueueEntryAdmitted && b.NewestHold == 0 && !b.isAway()
	if idle || b.hasKeptTurn() {
		c.require(b.sessionDeadline() > c.state.clock, RuleOverdue,
			"the session of %s should have ended at %d, and the clock is at %d",
			b.ID, b.sessionDeadline(), c.state.clock)
	}
	c.require(state == holdfast.QueueEntryAdmitted || b.hasKeptTurn() || b.SessionEnds == 0 && b.IdleEnds == 0, RuleSession,
		"%s is %s, but has a session", b.ID, state)
	c.require(state != holdfast.QueueEntryOffered || b.NewestHold != 0, RuleQueue, "%s has an offer without a hold", b.ID)
}

// checkDraw recomputes the waiting room's lottery for event e, and compares the result with the stored one.
func (c *checker) checkDraw(e *event) {
	q := e.queue
	issued := uint32(0)
	chain := draw.EmptyChain(e.id)
	for i := range uint32(q.batches.Len()) {
		batch := q.batches.At(i)
		c.require(uint32(batch.Base) == issued && batch.Count > 0, RuleQueue,
			"%s: batch %d has %d entries from %d, expected from %d", e.id, i, batch.Count, batch.Base, issued)
		if leaves := q.listedJoins.Batch(batch.Base); leaves != nil {
			c.require(len(leaves) == int(batch.Count) && draw.Root(leaves) == batch.Root, RuleQueue,
				"%s: batch %d does not match its list", e.id, i)
		}
		if !q.pastCutOff || issued < q.drawSize {
			chain = draw.ExtendChain(chain, batch)
		}
		issued += batch.Count
	}
	c.require(issued == q.entryCount && q.batches.Len() <= holdfast.JoinBatchesMax, RuleQueue,
		"%s has %d entries, but its %d batches have %d", e.id, q.entryCount, q.batches.Len(), issued)
	c.require(q.weights.Seal(chain) == q.batchChain && q.drawSize <= issued, RuleQueue,
		"%s: the hash chain of the %d participants differs", e.id, q.drawSize)
	c.require(q.commitment == draw.Commitment(e.id, q.secret), RuleQueue,
		"%s: the commitment does not fit the secret", e.id)
	if q.drawn {
		c.require(q.seed == draw.Seed(q.secret, q.batchChain, q.drawSize, q.beaconRound()), RuleQueue,
			"%s was drawn from another seed", e.id)
	}
	drawn := q.drawn
	c.require(
		(q.state != holdfast.QueueDrawn || drawn) && (q.state >= holdfast.QueueDrawn || !drawn) && (q.state <= holdfast.QueueOpen) == !q.pastCutOff ||
			q.state == holdfast.QueueOver,
		RuleQueue,
		"%s has a queue in state %s, frozen at %d, drawn at %d",
		e.id,
		q.state,
		q.cutOffMs,
		q.drawnMs,
	)
	c.require(q.calledUpTo <= q.tail && uint32(q.tail) >= q.entryCount && (drawn || q.calledUpTo == 0), RuleQueue,
		"%s has called %d of %d positions for %d entries", e.id, q.calledUpTo, q.tail, q.entryCount)
	groupStart := q.admission.expiredBefore
	for i, group := range q.admission.calledGroups {
		c.require(group.endPosition > groupStart, RuleQueue, "%s: call %d ends at position %d, after %d",
			e.id, i, group.endPosition, groupStart)
		groupStart = group.endPosition
	}
	c.require(groupStart == q.calledUpTo && len(q.admission.calledGroups) <= calledGroupsMax, RuleQueue,
		"%s has called %d positions, but its last call ends at %d", e.id, q.calledUpTo, groupStart)
}

// checkWaitlist checks that each entry has its own buyer and its own rank. Replicas could order equal ranks differently.
func (c *checker) checkWaitlist(e *event) {
	var want []waitlistSlot
	for slot, r := range c.state.waitlist.All() {
		if r.Event == e.index {
			want = append(want, slot)
			c.require(c.state.buyers.Has(r.Buyer) && c.state.buyers.At(r.Buyer).WaitlistSlot == slot, RuleWaitlist,
				"%s: waitlist entry %d belongs to a buyer who has another", e.id, slot)
			c.require(r.Cohort <= r.Arrival && r.Arrival <= e.Serials.Arrival, RuleWaitlist,
				"%s: waitlist entry %d has a number that is still to be given out", e.id, slot)
		}
	}
	slices.SortFunc(want, c.compareWaitlist)
	for i := 1; i < len(want); i++ {
		if c.compareWaitlist(want[i-1], want[i]) == 0 {
			c.require(false, RuleWaitlist, "%s: waitlist entries %d and %d have the same rank", e.id, want[i-1], want[i])
		}
	}
}
