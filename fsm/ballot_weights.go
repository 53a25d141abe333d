package fsm

import (
	"slices"

	"github.com/holdfast-db/holdfast/fsm/draw"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// This file bounds the weight of a network with many entries in a ballot, by the rule of a waiting room (see draw.NetworkWeight),
// and the tickets that it can win. The record numbers such networks, and does not say which entries share any other network.

// ballotCrowds has the networks that had more entries than weight at the close, or could have won more than their share.
// ballotEntry.Crowd counts them from 1.
type ballotCrowds struct {
	networks uint32           // different networks of all entries; 0 if none is crowded
	ids      []holdfast.Trait // sorted; only until the ballot is sealed
	crowds   []crowdCounts

	otherWishes uint32 // tickets that the sealed entries of other networks wish for
	limit       uint32 // from the seal on, the most tickets that each can win; 0 if none is crowded
}

// crowdCounts counts the entries of a crowded network, as far as they are sealed and drawn. Excluded entries do not count.
type crowdCounts struct{ entries, wished, won uint32 }

// shareOf returns the tickets of a ballot's dates, the share of one network, and the largest order.
func shareOf(dates []*event) (tickets, share, perOrder uint32) {
	for _, date := range dates {
		tickets += date.units.ByAllocation()[holdfast.Public][holdfast.Available]
		perOrder = max(perOrder, uint32(date.rules.SeatsPerHold))
	}
	return tickets, draw.NetworkShare(tickets, perOrder), perOrder
}

// findCrowds returns the crowded networks of an open ballot for the dates.
func (t *ballotEntries) findCrowds(dates []*event) (c ballotCrowds) {
	networks := uint32(len(t.byNetwork))
	_, share, perOrder := shareOf(dates)
	for id, entries := range t.byNetwork {
		if draw.NetworkWeight(entries, networks) < entries || networks > 1 && entries*perOrder > share {
			c.ids = append(c.ids, id)
			c.networks = networks
		}
	}
	slices.SortFunc(c.ids, holdfast.Trait.Compare)
	c.crowds = make([]crowdCounts, len(c.ids))
	return c
}

// add counts an entry that is being sealed, and returns the number of its network, or 0 if that is not crowded.
func (c *ballotCrowds) add(network holdfast.Trait, tickets uint32) (number uint32) {
	i, isCrowded := slices.BinarySearchFunc(c.ids, network, holdfast.Trait.Compare)
	if !isCrowded {
		c.otherWishes += tickets
		return 0
	}
	c.crowds[i].entries++
	c.crowds[i].wished += tickets
	return uint32(i) + 1
}

// seal sets the limit: the share, and the tickets that are left if every network gets its wishes up to its share.
func (c *ballotCrowds) seal(seatingPlans []*event) {
	c.ids = nil
	if c.networks == 0 {
		return
	}
	tickets, share, _ := shareOf(seatingPlans)
	wished := c.otherWishes
	for _, crowd := range c.crowds {
		wished += min(crowd.wished, share)
	}
	c.limit = share + tickets - min(wished, tickets)
}

// mayWin reports whether the network with a number, which may be 0, can win so many more tickets in the first allocation.
func (c *ballotCrowds) mayWin(number, tickets uint32) bool {
	return number == 0 || c.crowds[number-1].won+tickets <= c.limit
}

// countWaiting adds an entry to ballotDerived.waitingOutsideCrowds if sign is +1, and subtracts it if it is -1. That counts the
// sealed entries that wait for seats, except those of crowded networks, which must not block each other.
func (b *ballot) countWaiting(slot ballotEntrySlot, sign int) {
	if entry := b.entries.At(slot); slot <= b.next.seal && entry.State == entryWaiting && entry.Crowd == 0 && !entry.Banned {
		b.waitingOutsideCrowds += sign
	}
}

// setState changes the state of an entry.
func (b *ballot) setState(slot ballotEntrySlot, state entryState) {
	b.countWaiting(slot, -1)
	b.entries.Edit(slot).State = state
	b.countWaiting(slot, +1)
}

// defers reports whether an entry with this lot comes after all entries that are not deferred.
func (c *ballotCrowds) defers(number uint32, lot draw.Fraction) bool {
	if number == 0 {
		return false
	}
	entries := c.crowds[number-1].entries
	return lot.Of(entries) >= draw.NetworkWeight(entries, c.networks)
}

// shuffleStep takes one of the entries that are not shuffled yet. It reports whether that is now at the index b.next.draw.
// Otherwise the entry is deferred, and lies before those that were deferred earlier.
func (b *ballot) shuffleStep(seed *draw.Hash) (isNext bool) {
	index := b.next.draw
	end := uint32(b.order.Len()) - b.next.deferred
	if index >= end {
		return true
	}
	partner, lot := draw.ShuffleStep(seed, index+b.next.deferred)
	from := index + partner.Of(end-index)
	slot := *b.order.At(from)
	to := index
	isNext = !b.crowds.defers(b.entries.At(slot).Crowd, lot)
	if !isNext {
		to = end - 1
		b.next.deferred++
	}
	*b.order.Edit(from) = *b.order.At(to)
	*b.order.Edit(to) = slot
	return isNext
}
