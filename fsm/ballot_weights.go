package fsm

import (
	"math"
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
	dates    []crowdLimit // for each of ballot.sealedDates; nil if none is crowded
}

// crowdCounts counts the entries of a crowded network and their tickets, as far as they are sealed. Excluded entries do not count.
type crowdCounts struct{ entries, wished uint32 }

// A crowdLimit is the most tickets that a crowded network can win on one date.
type crowdLimit struct {
	otherWishes uint32 // tickets that the sealed entries of other networks would take on the date
	tickets     uint32 // from the seal on
}

// crowdOnDate is a key of ballotDerived.won.
type crowdOnDate struct {
	crowd uint32
	date  holdfast.EventID
}

// shareOf returns the tickets that a ballot has on a date, and the share of one network.
func shareOf(date *event) (tickets, share uint32) {
	tickets = date.units.ByAllocation()[holdfast.Public][holdfast.Available]
	return tickets, draw.NetworkShare(tickets, uint32(date.rules.SeatsPerHold))
}

// findCrowds returns the crowded networks of an open ballot for the dates.
func (t *ballotEntries) findCrowds(dates []*event) (c ballotCrowds) {
	networks := uint32(len(t.byNetwork))
	withinShares := uint32(math.MaxUint32) // so many entries cannot exceed a share
	for _, date := range dates {
		_, share := shareOf(date)
		withinShares = min(withinShares, share/uint32(date.rules.SeatsPerHold))
	}
	for id, entries := range t.byNetwork {
		if draw.NetworkWeight(entries, networks) < entries || networks > 1 && entries > withinShares {
			c.ids = append(c.ids, id)
		}
	}
	if len(c.ids) == 0 {
		return c
	}
	slices.SortFunc(c.ids, holdfast.Trait.Compare)
	c.networks = networks
	c.crowds = make([]crowdCounts, len(c.ids))
	c.dates = make([]crowdLimit, len(dates))
	return c
}

// add counts an entry that is being sealed, and returns the number of its network, or 0 if that is not crowded.
func (c *ballotCrowds) add(network holdfast.Trait, wish *entryWish, sealedDates []holdfast.EventID) (number uint32) {
	if i, isCrowded := slices.BinarySearchFunc(c.ids, network, holdfast.Trait.Compare); isCrowded {
		c.crowds[i].entries++
		c.crowds[i].wished += wish.ticketCount()
		return uint32(i) + 1
	}
	for i := range c.dates {
		if wish.orAnyDate || slices.Contains(wish.dates, sealedDates[i]) {
			c.dates[i].otherWishes += wish.ticketCount()
		}
	}
	return 0
}

// seal sets the limit of each date: the share, and the tickets that are left if every network gets its wishes there, up to its share.
func (c *ballotCrowds) seal(seatingPlans []*event) {
	c.ids = nil
	for i := range c.dates {
		tickets, share := shareOf(seatingPlans[i])
		wished := c.dates[i].otherWishes
		for j := 0; j < len(c.crowds) && wished < tickets; j++ {
			wished += min(c.crowds[j].wished, share)
		}
		c.dates[i].tickets = share + tickets - min(wished, tickets)
	}
}

// mayWin reports whether the network with a number, which may be 0, can win so many more tickets on one of the sealed dates.
func (b *ballot) mayWin(crowd uint32, date int, tickets uint32) bool {
	return crowd == 0 || b.won[crowdOnDate{crowd, b.sealedDates[date]}]+tickets <= b.crowds.dates[date].tickets
}

// countAward adds a seat of the first allocation to ballotDerived.won.
func (b *ballot) countAward(seat *awardedSeat) {
	if crowd := b.entries.At(*b.order.At(seat.Index)).Crowd; crowd != 0 {
		countIn(&b.won, crowdOnDate{crowd, seat.Date}, +1)
	}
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
