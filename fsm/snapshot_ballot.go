package fsm

import (
	"fmt"
	"math"
	"slices"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/state/container"
	"github.com/holdfast-db/holdfast/internal/state/wire"
)

// This file writes ballots to snapshots, and reads them back. It stores an entry's data, but not in which
// chunks that is, because no result depends on them.

func (s *state) ballotsField(c *wire.Codec, n wire.Number) {
	s.perEvent(c, n, func(e *event) bool { return len(e.ballots) > 0 }, func(e *event) {
		c.Repeat(2, len(e.ballots), func(i int) {
			if !c.Writing() {
				e.ballots = append(e.ballots, newBallot(e.id, eventspec.BallotKey{}, s.restoredSeed()))
			}
			e.ballots[i].fields(c)
		})
	})
}

func (b *ballot) fields(c *wire.Codec) {
	cborField(c, 1, &b.key)
	wire.Uint(c, 2, &b.state)
	c.Bool(3, &b.ended)
	wire.Uint(c, 4, &b.winners)
	wire.Uint(c, 5, &b.offers)
	wire.Uint(c, 6, &b.withdrawn)
	wire.Uint(c, 7, &b.next.seal)
	wire.Uint(c, 8, &b.next.erase)
	wire.Uint(c, 9, &b.next.draw)
	wire.Uint(c, 10, &b.next.offer)
	wire.Uint(c, 11, &b.next.mail)
	wire.Uint(c, 12, &b.next.firstWaiting)
	wire.Uint(c, 13, &b.next.remind)
	wire.Uint(c, 14, &b.next.deferred)
	wire.Uint(c, 15, &b.banned)
	wire.Uint(c, 16, &b.crowds.networks)
	wire.Int(c, 17, &b.sealedMs)
	wire.Int(c, 18, &b.drawnMs)
	wire.Int(c, 19, &b.decidedMs)
	wire.Int(c, 20, &b.abandonedMs)
	wire.Int(c, 21, &b.remindedMs)
	wire.Uint(c, 22, &b.emailGap)
	wire.Uint(c, 23, &b.nextEmailAt)
	wire.Uint(c, 24, &b.steppedAt)
	wire.Uint(c, 25, &b.round.Round)
	c.Fixed(26, b.digest[:])
	c.Fixed(27, b.secret[:])
	c.Fixed(28, b.round.Previous[:])
	c.Fixed(29, b.round.Signature[:])
	c.Bytes(30, &b.hashState)
	b.sectionsField(c, 31)
	wire.Uints(c, 32, &b.sealedDates)
	wire.List(c, 33, &b.head, func(line *[]byte, c *wire.Codec) { c.Bytes(1, line) })
	wire.Records(c, 34, b.seatingPlans, (*event).sealedFields, func(e event) { b.seatingPlans = append(b.seatingPlans, &e) })
	c.Group(35, func() { b.crowds.fields(c, len(b.sealedDates)) })
	if len(b.head) > 1+len(b.sealedDates) || len(b.seatingPlans) > len(b.sealedDates) {
		c.Fail("a ballot has more lines or seating plans than dates")
	}
	b.entriesField(c, 36)
	b.orderField(c, 37)
	b.awardsField(c, 38)
	c.Bool(39, &b.avoidsOrphans)
	c.Bool(40, &b.passedOver)
	c.Bool(41, &b.repeatsPass)
}

func (b *ballot) sectionsField(c *wire.Codec, n wire.Number) {
	names := b.sections
	wire.Texts(c, n, &names)
	for i := 0; i < len(names) && c.Reading(); i++ {
		if int(b.numberSection(names[i])) != i {
			c.Fail("a ballot names a section twice")
		}
	}
}

// sealedFields has what a ballot keeps of an event as its seating plan.
func (e *event) sealedFields(c *wire.Codec) {
	e.seatingFields(c)
	if c.Reading() && !e.units.IsSealed() {
		c.Fail("a sealed seating plan has invalid seats")
	}
}

func (x *ballotCrowds) fields(c *wire.Codec, dates int) {
	wire.List(c, 1, &x.crowds, func(crowd *crowdCounts, c *wire.Codec) {
		wire.Uint(c, 1, &crowd.entries)
		wire.Uint(c, 2, &crowd.wished)
	})
	wire.List(c, 2, &x.ids, func(id *holdfast.Trait, c *wire.Codec) { traitField(c, 1, id) })
	wire.List(c, 3, &x.dates, func(limit *crowdLimit, c *wire.Codec) {
		wire.Uint(c, 1, &limit.otherWishes)
		wire.Uint(c, 2, &limit.tickets)
	})
	if len(x.crowds) == 0 || len(x.ids) != 0 && len(x.ids) != len(x.crowds) || len(x.dates) != dates {
		c.Fail("a ballot has %d crowded networks, %d ids, and limits for %d dates", len(x.crowds), len(x.ids), len(x.dates))
	}
}

func (b *ballot) entriesField(c *wire.Codec, n wire.Number) {
	t := &b.entries
	var data []byte
	container.SlabField(c, n, &t.Slab, func(entry *ballotEntry, c *wire.Codec) {
		c.Fixed(1, entry.Buyer[:])
		c.Fixed(2, entry.ID[:])
		c.Fixed(3, entry.Email[:])
		wire.Uint(c, 4, &entry.Position)
		wire.Uint(c, 5, &entry.Date)
		wire.Uint(c, 6, &entry.State)
		c.Bool(7, &entry.Excluded)
		c.Bool(8, &entry.Banned)
		wire.Uint(c, 9, &entry.Crowd)
		wire.Array(c, 10, entry.Traits[:], traitField)
		data = readChunks(&t.chunks, entry.Data, int(entry.DataBytes), data[:0])
		c.Bytes(11, &data)
		if c.Reading() && !b.restoreEntry(entry, data) {
			c.Fail("the entry %s of a ballot is invalid", entry.ID)
		}
	})
}

// restoreEntry stores the data of an entry that has been read.
func (b *ballot) restoreEntry(entry *ballotEntry, data []byte) (isValid bool) {
	t := &b.entries
	t.scratch.bytes = data
	if len(data) > math.MaxInt16 || !t.scratch.decode() || !b.isValidWish(&t.scratch.wish) {
		return false
	}
	entry.Data = putChunks(&t.chunks, data)
	entry.DataBytes = uint16(len(data))
	return entry.State <= entryWithdrawn && entry.ID.IsBallotEntry() && int(entry.Crowd) <= len(b.crowds.crowds)
}

func (b *ballot) orderField(c *wire.Codec, n wire.Number) {
	container.ArrayField(c, n, &b.order, func(slot *ballotEntrySlot, c *wire.Codec) {
		wire.Uint(c, 1, slot)
		if !b.entries.Has(*slot) || b.order.Len() > b.entries.Len() {
			c.Fail("a ballot has no entry in slot %d", *slot)
		}
	})
}

func (b *ballot) awardsField(c *wire.Codec, n wire.Number) {
	container.ArrayField(c, n, &b.awards, func(award *awardedSeat, c *wire.Codec) {
		wire.Uint(c, 1, &award.Index)
		wire.Uint(c, 2, &award.Date)
		wire.Uint(c, 3, &award.Seat)
		if int(award.Index) >= b.order.Len() {
			c.Fail("a ballot has no position %d", award.Index)
		}
	})
}

func (b *ballot) isValidWish(w *entryWish) bool {
	isUnknown := func(section uint16) bool { return int(section) >= len(b.sections) }
	return w.ticketCount() > 0 && w.ticketCount() <= holdfast.UnitsPerHoldMax && w.wheelchairs <= w.count &&
		(len(w.terms) == 0 || len(w.terms) == len(b.sealedDates)) && !slices.ContainsFunc(w.sections, isUnknown) &&
		!slices.ContainsFunc(w.tickets, func(t entryTickets) bool { return isUnknown(t.section) || t.count == 0 })
}

// validateBallots checks that each ballot's next step finds what it refers to.
func (s *state) validateBallots() error {
	for e := range s.eachEvent {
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
		at := slices.IndexFunc(s.events, func(e *event) bool { return e != nil && e.id == id })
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
