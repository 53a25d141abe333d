package fsm

import (
	"slices"

	"github.com/holdfast-db/holdfast/fsm/draw"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// This file bounds the weight of a network with many entries in a ballot, by the rule of a waiting room: see draw.NetworkWeight.
// The record numbers such networks, and does not say which entries share any other network.

// ballotCrowds has the networks that had more entries than weight at the close. ballotEntry.Crowd counts them from 1.
type ballotCrowds struct {
	networks uint32           // different networks of all entries; 0 if none is crowded
	ids      []holdfast.Trait // sorted; only until the ballot is sealed
	entries  []uint32         // of each, as far as they are sealed; excluded entries do not count
}

// findCrowds returns the crowded networks of an open ballot.
func (t *ballotEntries) findCrowds() (c ballotCrowds) {
	networks := uint32(len(t.byNetwork))
	for id, entries := range t.byNetwork {
		if draw.NetworkWeight(entries, networks) < entries {
			c.ids = append(c.ids, id)
			c.networks = networks
		}
	}
	slices.SortFunc(c.ids, holdfast.Trait.Compare)
	c.entries = make([]uint32, len(c.ids))
	return c
}

// add counts an entry that is being sealed, and returns the number of its network, or 0 if that is not crowded.
func (c *ballotCrowds) add(network holdfast.Trait) (crowd uint32) {
	i, isCrowded := slices.BinarySearchFunc(c.ids, network, holdfast.Trait.Compare)
	if !isCrowded {
		return 0
	}
	c.entries[i]++
	return uint32(i) + 1
}

// defers reports whether an entry with this lot comes after all entries that are not deferred.
func (c *ballotCrowds) defers(crowd uint32, lot draw.Fraction) bool {
	return crowd != 0 && lot.Of(c.entries[crowd-1]) >= draw.NetworkWeight(c.entries[crowd-1], c.networks)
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
