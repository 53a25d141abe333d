package fsm

import (
	"cmp"
	"slices"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/state/container"
)

// This file maintains the entries of an event's waitlist. The commands and the offers are in waitlist.go.

// waitlistKey gives an entry its rank: a waitlist is sorted by Cohort, Position and Arrival.
//
// A key never changes, and no two entries of an event have the same Arrival. So a replica that sorts the entries again
// gets the same order.
type waitlistKey struct {
	// Cohort is the same for entries that have joined in a row under one Queue. It is the Arrival of the first. Positions
	// of different queues cannot be compared, so a later cohort goes behind all earlier ones.
	Cohort   uint64
	Arrival  uint64                 // counts the event's entries in the order of joining
	Queue    queueID                // the queue that admitted the event's buyers when the entry joined
	Position holdfast.QueuePosition // in Queue; for a buyer without a queue entry, its end at that time
}

// nextWaitlistKey returns the key of a buyer who joins the waitlist now.
func (m *Machine) nextWaitlistKey(e *event, buyer holdfast.BuyerID) waitlistKey {
	room := m.state.roomOf(e)
	e.Serials.Arrival++
	key := waitlistKey{Cohort: e.Serials.Arrival, Arrival: e.Serials.Arrival, Queue: room.queueID()}
	if n := len(e.waitlist); n > 0 {
		if last := m.state.waitlist.At(e.waitlist[n-1]); last.Queue == key.Queue {
			key.Cohort = last.Cohort
		}
	}
	visitor := m.findBuyer(room, buyer)
	if _, isQueued := m.queueStateOf(visitor); isQueued {
		key.Position = m.state.buyers.At(visitor).QueuePosition
	} else if room.queue != nil {
		key.Position = room.queue.tail
	}
	return key
}

// removeFromWaitlist removes a buyer's waitlist entry, if there is one.
func (m *Machine) removeFromWaitlist(e *event, buyer buyerSlot) {
	slot := m.state.buyers.At(buyer).WaitlistSlot
	if slot == 0 {
		return
	}
	at, _ := e.findWaitlistEntry(m, slot)
	e.waitlist = slices.Delete(e.waitlist, at, at+1)
	m.deleteWaitlistRecord(buyer)
	m.markQueueChanged(e)
}

// dropWaitlistEntries removes either all waitlist entries that have an email address (withEmail is true) or all that
// have none.
func (m *Machine) dropWaitlistEntries(e *event, withEmail bool) {
	m.dropFromWaitlist(e, func(r *waitlistEntry) bool { return r.Offer.IsZero() != withEmail })
}

func (m *Machine) dropFromWaitlist(e *event, drops func(*waitlistEntry) bool) {
	var buyers []buyerSlot
	e.waitlist = slices.DeleteFunc(e.waitlist, func(slot waitlistSlot) bool {
		r := m.state.waitlist.At(slot)
		if !drops(r) {
			return false
		}
		buyers = append(buyers, r.Buyer)
		return true
	})
	for _, buyer := range buyers {
		m.deleteWaitlistRecord(buyer)
	}
}

func (m *Machine) deleteWaitlistRecord(buyer buyerSlot) {
	b := m.state.buyers.Edit(buyer)
	entry := m.state.waitlist.At(b.WaitlistSlot)
	m.unindexWaitlistEntry(entry)
	m.deleteUnneededPerson(entry.Offer)
	m.state.waitlist.Remove(b.WaitlistSlot)
	b.WaitlistSlot = 0
}

// usesWaitlist reports whether a buyer is on the waitlist or holds seats that the waitlist offered them by email.
func (m *Machine) usesWaitlist(b *buyerRecord) bool {
	return b.WaitlistSlot != 0 || b.NewestHold != 0 && m.state.holds.At(b.NewestHold).ID.IsEmailedOffer()
}

// findWaitlistEntry binary-searches e.waitlist for the entry that is stored in the given table slot.
func (e *event) findWaitlistEntry(m *Machine, slot waitlistSlot) (int, bool) {
	return slices.BinarySearchFunc(e.waitlist, slot, m.compareWaitlist)
}

// compareWaitlist orders the waitlist entries in slots x and y by their waitlistKey.
func (m *Machine) compareWaitlist(x, y waitlistSlot) int {
	a := m.state.waitlist.At(x)
	b := m.state.waitlist.At(y)
	return cmp.Or(cmp.Compare(a.Cohort, b.Cohort), cmp.Compare(a.Position, b.Position),
		cmp.Compare(a.Arrival, b.Arrival))
}

// insertWaitlistEntry adds an entry's slot to e.waitlist, keeping the list sorted.
func (e *event) insertWaitlistEntry(m *Machine, slot waitlistSlot) {
	at, _ := e.findWaitlistEntry(m, slot)
	e.waitlist = slices.Insert(e.waitlist, at, slot)
	m.indexWaitlistEntry(m.state.waitlist.At(slot), slot)
}

func (m *Machine) unindexWaitlistEntry(entry *waitlistEntry) {
	e := m.state.events[entry.Event]
	e.networks.countWaitlisted(entry, -1)
	delete(e.waitlistByMailbox, entry.Traits[holdfast.Mailbox])
	if !entry.Offer.IsZero() {
		e.emailedWaitlistCount--
		delete(m.waitlistByOffer, entry.Offer)
	}
}

func (m *Machine) indexWaitlistEntry(entry *waitlistEntry, slot waitlistSlot) {
	e := m.state.events[entry.Event]
	m.waitlistSummaries.set(slot, entry)
	e.networks.countWaitlisted(entry, +1)
	if !entry.Offer.IsZero() {
		e.emailedWaitlistCount++
		m.waitlistByOffer[entry.Offer] = slot
	}
	mailbox := entry.Traits[holdfast.Mailbox]
	if mailbox.IsZero() {
		return
	}
	if e.waitlistByMailbox == nil {
		e.waitlistByMailbox = map[holdfast.Trait]waitlistSlot{}
	}
	e.waitlistByMailbox[mailbox] = slot
}

// setOfferedTo records the traits of an entry that gets its offer. The entry ends, but its order counts for them, and the
// mailbox must not join again while the offer holds seats.
func (m *Machine) setOfferedTo(entry *waitlistEntry) {
	if slot := m.findPerson(entry.Offer); slot != 0 {
		m.state.persons.Edit(slot).OfferedTo = entry.Traits
		m.indexOfferedTo(slot)
	}
}

// offeredTo returns the traits of the waitlist entry to which a hold was offered by email, if there are any.
func (m *Machine) offeredTo(hold holdfast.HoldID) entryTraits {
	if slot := m.findPerson(hold); slot != 0 {
		return m.state.persons.At(slot).OfferedTo
	}
	return entryTraits{}
}

func (m *Machine) indexOfferedTo(slot personSlot) {
	if mailbox := m.state.persons.At(slot).OfferedTo[holdfast.Mailbox]; !mailbox.IsZero() {
		m.personByOfferedTo.Add(m.hashMailbox(mailbox), slot)
	}
}

func (m *Machine) hashMailbox(mailbox holdfast.Trait) uint64 {
	return container.Hash(m.hashSeed, mailbox[:])
}

// hasOpenOffer reports whether the event's waitlist has made an offer to a mailbox that is neither sold nor ended.
func (m *Machine) hasOpenOffer(e *event, mailbox holdfast.Trait) bool {
	return m.personByOfferedTo.Find(m.hashMailbox(mailbox), func(slot personSlot) bool {
		p := m.state.persons.At(slot)
		hold := m.findHold(p.Hold)
		if p.OfferedTo[holdfast.Mailbox] != mailbox || hold == 0 {
			return false
		}
		h := m.state.holds.At(hold)
		return h.Event == e.index && h.State != holdfast.HoldSold
	}) != 0
}

// waitlistRank returns how many waitlist entries are ahead of the entry in the given table slot, or 0 if slot is 0.
func (e *event) waitlistRank(m *Machine, slot waitlistSlot) uint32 {
	if slot == 0 {
		return 0
	}
	at, _ := e.findWaitlistEntry(m, slot)
	return uint32(at)
}

// isOffer reports whether a hold was created to offer seats to someone on the waitlist.
func isOffer(id holdfast.HoldID) bool { return [6]byte(id[:6]) == offerPrefix || id.IsEmailedOffer() }

// offerPrefix begins the ID of each hold that offers seats to the waitlist, unless the offer is emailed: see offerID.
var offerPrefix = [6]byte{0xFF, 0xFF, 0xFF, 0xFF, 0xFF, 0xFF}
