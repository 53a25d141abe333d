package fsm

import (
	"cmp"
	"math"
	"slices"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/command"
	"github.com/holdfast-db/holdfast/internal/container"
	"github.com/holdfast-db/holdfast/internal/faultinject"
)

// This file manages buyer records. A buyer has one record per event, created with their first hold or queue entry. The
// file also has the code for buyers' personal data, messages to them, and their waitlist entries.

// findBuyer returns the slot of a buyer's record, or 0 if there is none.
func (m *Machine) findBuyer(e *event, id holdfast.BuyerID) uint32 {
	return m.buyerByID.Find(m.hashBuyer(e.index, id), func(slot uint32) bool {
		b := m.state.buyers.At(slot)
		return b.ID == id && b.Event == e.index
	})
}

// hashBuyer returns the hash for the buyerByID index. It includes the event's index, because a buyer has one
// record per event.
func (m *Machine) hashBuyer(eventIndex uint16, id holdfast.BuyerID) uint64 {
	return container.HashID(m.hashSeed+uint64(eventIndex), id)
}

// addBuyer creates a buyer's record for the event and returns its slot.
func (m *Machine) addBuyer(e *event, id holdfast.BuyerID) uint32 {
	slot := m.state.buyers.Add(buyerRecord{ID: id, Event: e.index})
	m.buyerByID.Add(m.hashBuyer(e.index, id), slot)
	return slot
}

// checkMayHold returns OK if the buyer may have a new hold with this many tickets. buyerSlot locates the buyer's
// record, and is 0 if there is none.
func (m *Machine) checkMayHold(e *event, buyerSlot uint32, tickets uint32) holdfast.Outcome {
	var b buyerRecord
	if buyerSlot != 0 {
		b = *m.state.buyers.At(buyerSlot)
	}
	if faultinject.Active(faultinject.LimitLate) {
		b.Tickets = faultTicketsBeforeEntry(m, e, &b)
	}
	switch {
	case b.NewestHold != 0 && !e.rules.ManyOpenHolds:
		return holdfast.BuyerHasHold
	case b.CoolDownUntil > m.state.clock:
		return holdfast.BuyerCoolingDown
	case tickets > e.remainingLimit(b.Tickets):
		return holdfast.BuyerOverLimit
	}
	return holdfast.OK
}

// checkMayChange returns OK if the hold belongs to the buyer, and is neither in payment nor sold.
func (m *Machine) checkMayChange(h *holdRecord, buyer holdfast.BuyerID) holdfast.Outcome {
	switch {
	case m.state.buyers.At(h.Buyer).ID != buyer && !faultinject.Active(faultinject.OwnerUnchecked):
		return holdfast.HoldNotYours
	case h.State == holdfast.HoldSold:
		return holdfast.HoldAlreadySold
	case h.State != holdfast.HoldHeld:
		return holdfast.HoldInPayment
	}
	return holdfast.OK
}

// remainingLimit returns how many more tickets a buyer may take, given the number they already have. It returns 0 if
// the buyer is over the limit, which can happen after the limit is lowered.
func (e *event) remainingLimit(tickets uint32) uint32 {
	if e.rules.SeatsPerBuyer == 0 {
		return math.MaxUint32
	}
	return uint32(e.rules.SeatsPerBuyer) - min(tickets, uint32(e.rules.SeatsPerBuyer))
}

// coolDownAfterExpiry makes a buyer whose hold has expired wait before the next hold.
func (m *Machine) coolDownAfterExpiry(e *event, buyerSlot uint32, expiredAt holdfast.Clock) {
	m.extendCoolDown(buyerSlot, expiredAt+clockFromMs(e.rules.CoolDownMs))
}

// coolDownAfterRelease makes a buyer who released a hold wait before holding seats again. Otherwise they could keep
// seats by releasing and holding them repeatedly. The wait is proportional to the hold time used: a release after half
// the time gives half of CoolDownMs. It is rounded down to whole seconds.
func (m *Machine) coolDownAfterRelease(e *event, h *holdRecord) {
	holdTimeMs := uint64(e.rules.HoldTTLMs)
	if h.Extended {
		holdTimeMs += uint64(e.rules.ExtensionMs)
	}
	leftMs := uint64(max(h.Deadline, m.state.clock)-m.state.clock) / 1000
	usedMs := holdTimeMs - min(leftMs, holdTimeMs) // the min prevents an underflow if the hold time was shortened meanwhile
	seconds := uint64(e.rules.CoolDownMs) * usedMs / max(holdTimeMs, 1) / 1000
	m.extendCoolDown(h.Buyer, m.state.clock+holdfast.Clock(seconds)*1_000_000)
}

func (m *Machine) extendCoolDown(buyerSlot uint32, until holdfast.Clock) {
	if until > m.state.buyers.At(buyerSlot).CoolDownUntil {
		m.state.buyers.Edit(buyerSlot).CoolDownUntil = until
		m.coolDownsEndAt = max(m.coolDownsEndAt, until)
	}
}

// findPerson returns the slot of the personal data stored for a hold or order, or 0 if there is none.
func (m *Machine) findPerson(hold holdfast.HoldID) uint32 {
	return m.personByHold.Find(container.HashID(m.hashSeed, hold), func(slot uint32) bool { return m.state.persons.At(slot).Hold == hold })
}

// putPerson stores or replaces the buyer's encrypted personal data for a hold or order.
func (m *Machine) putPerson(c *command.PutPerson) holdfast.Outcome {
	if _, _, o := m.findCommandHold(c.Event, c.Hold); o != holdfast.OK {
		return o
	}

	m.setPerson(c.Hold, c.Ciphertext)
	return holdfast.OK
}

func (m *Machine) setPerson(hold holdfast.HoldID, blob []byte) {
	m.deletePerson(hold)
	slot := m.state.persons.Add(personRecord{Hold: hold, First: m.state.putChunks(blob), Bytes: uint16(len(blob))})
	m.personByHold.Add(container.HashID(m.hashSeed, hold), slot)
}

// erasePerson deletes personal data. It succeeds even if there is none.
func (m *Machine) erasePerson(c *command.ErasePerson) holdfast.Outcome {
	e := m.event(c.Event)
	if e == nil {
		return holdfast.EventUnknown
	}
	slot, _ := m.findEventHold(e, c.Hold)
	// If the erased data is the email address of a waitlist entry, remove that entry too. Otherwise seats would be
	// reserved for a buyer who can no longer be notified.
	if c.Hold.IsMailedOffer() {
		if i := slices.IndexFunc(e.waitlist, func(r uint32) bool { return m.state.waitlist.At(r).Offer == c.Hold }); i >= 0 {
			m.removeFromWaitlist(e, m.state.waitlist.At(e.waitlist[i]).Buyer)
		}
	}
	latePayment := m.findLateCapture(c.Hold)
	if slot != 0 || latePayment != 0 && m.state.payments.At(latePayment).Event == e.index {
		m.deletePerson(c.Hold)
	}
	return holdfast.OK
}

func (m *Machine) deletePerson(hold holdfast.HoldID) {
	slot := m.findPerson(hold)
	if slot == 0 {
		return
	}
	m.state.dropChunks(m.state.persons.At(slot).First)
	m.personByHold.Remove(container.HashID(m.hashSeed, hold), slot)
	m.state.persons.Remove(slot)
}

// deleteUnneededPerson deletes the personal data of a hold that has ended without an order. If a late payment could
// still buy the seats, the data is kept for the receipt.
func (m *Machine) deleteUnneededPerson(hold holdfast.HoldID) {
	if m.personByHold.Len() > 0 && m.findPerson(hold) != 0 && m.findHold(hold) == 0 && m.findLateCapture(hold) == 0 {
		m.deletePerson(hold)
	}
}

// findLateCapture returns the table slot of a payment that could still buy the seats of an ended hold, or 0 if there is
// none. This is a payment that charges immediately, and whose cancellation the provider has not confirmed yet.
func (m *Machine) findLateCapture(hold holdfast.HoldID) uint32 {
	for attempt := holdfast.Attempt(1); attempt <= holdfast.AttemptsMax; attempt++ {
		slot := m.findAttempt(hold, attempt)
		if slot != 0 && m.state.payments.At(slot).Seats != 0 && m.state.payments.At(slot).State == holdfast.PaymentVoidPending {
			return slot
		}
	}
	return 0
}

// Person returns the encrypted personal data of a hold or order.
func (m *Machine) Person(hold holdfast.HoldID) ([]byte, bool) {
	slot := m.findPerson(hold)
	if slot == 0 {
		return nil, false
	}
	p := m.state.persons.At(slot)
	return m.state.readChunks(p.First, int(p.Bytes), nil), true
}

// notify adds the messages about an order to the outbox: a mail to the buyer, if their address is known, and a webhook
// call to the organizer, if the event has PaymentRules.Notify set.
func (m *Machine) notify(order uint32, reason holdfast.NotificationReason) {
	o := m.state.orders.At(order)
	e := m.state.events[m.state.holds.At(o.Hold).Event]
	effect := effectRecord{Order: order, Event: e.index, Reason: reason, State: holdfast.EffectPending}
	if m.hasAddress(e, o) {
		effect.Kind = holdfast.EffectReceipt
		m.addEffect(effect)
	}
	if e.paymentRules.Enabled() && e.paymentRules.Notify {
		effect.Kind = holdfast.EffectNotify
		m.addEffect(effect)
	}
}

// hasAddress reports whether an order's buyer has an email address. If the event takes payments, it checks for the hash
// of the address. Other events store no such hash, so it checks whether the order has personal data.
func (m *Machine) hasAddress(e *event, o *orderRecord) bool {
	if e.paymentRules.Enabled() {
		return m.state.detailsOf(o).MailHash != holdfast.MailHash{}
	}
	return m.findPerson(m.state.holds.At(o.Hold).ID) != 0
}

// The functions below maintain waitlist entries. The waitlist's commands and offers are in waitlist.go.

// removeFromWaitlist removes a buyer's waitlist entry, if there is one.
func (m *Machine) removeFromWaitlist(e *event, buyerSlot uint32) {
	slot := m.state.buyers.At(buyerSlot).WaitlistSlot
	if slot == 0 {
		return
	}
	at, _ := e.findWaitlistEntry(m, slot)
	e.waitlist = slices.Delete(e.waitlist, at, at+1)
	m.deleteWaitlistRecord(buyerSlot)
	m.markQueueChanged(e)
}

// dropWaitlistEntries removes either all waitlist entries that have an email address (withEmail is true) or all that
// have none.
func (m *Machine) dropWaitlistEntries(e *event, withEmail bool) {
	var buyers []uint32
	e.waitlist = slices.DeleteFunc(e.waitlist, func(slot uint32) bool {
		r := m.state.waitlist.At(slot)
		if r.Offer.IsZero() == withEmail {
			return false
		}
		buyers = append(buyers, r.Buyer)
		return true
	})
	for _, buyerSlot := range buyers {
		m.deleteWaitlistRecord(buyerSlot)
	}
}

func (m *Machine) deleteWaitlistRecord(buyerSlot uint32) {
	b := m.state.buyers.Edit(buyerSlot)
	m.deleteUnneededPerson(m.state.waitlist.At(b.WaitlistSlot).Offer)
	m.state.waitlist.Remove(b.WaitlistSlot)
	b.WaitlistSlot = 0
}

// usesWaitlist reports whether a buyer is on the waitlist or holds seats that the waitlist offered them by mail.
func (m *Machine) usesWaitlist(b *buyerRecord) bool {
	return b.WaitlistSlot != 0 || b.NewestHold != 0 && m.state.holds.At(b.NewestHold).ID.IsMailedOffer()
}

// findWaitlistEntry binary-searches e.waitlist for the entry that is stored in the given table slot.
func (e *event) findWaitlistEntry(m *Machine, slot uint32) (int, bool) {
	return slices.BinarySearchFunc(e.waitlist, slot, m.compareWaitlist)
}

// compareWaitlist orders the waitlist entries in slots x and y by queue position, and then by arrival.
func (m *Machine) compareWaitlist(x, y uint32) int {
	a, b := m.state.waitlist.At(x), m.state.waitlist.At(y)
	return cmp.Or(cmp.Compare(a.Position, b.Position), cmp.Compare(a.Arrival, b.Arrival))
}

// insertWaitlistEntry adds an entry's slot to e.waitlist, keeping the list sorted.
func (e *event) insertWaitlistEntry(m *Machine, slot uint32) {
	at, _ := e.findWaitlistEntry(m, slot)
	e.waitlist = slices.Insert(e.waitlist, at, slot)
}

// waitlistRank returns how many waitlist entries are ahead of the entry in the given table slot, or 0 if slot is 0.
func (e *event) waitlistRank(m *Machine, slot uint32) uint32 {
	if slot == 0 {
		return 0
	}
	at, _ := e.findWaitlistEntry(m, slot)
	return uint32(at)
}

// isOffer reports whether a hold was created to offer seats to someone on the waitlist.
func isOffer(id holdfast.HoldID) bool { return [6]byte(id[:6]) == offerPrefix || id.IsMailedOffer() }

// offerPrefix begins the ID of each hold that offers seats to the waitlist, unless the offer is emailed: see offerID.
var offerPrefix = [6]byte{0xFF, 0xFF, 0xFF, 0xFF, 0xFF, 0xFF}

// faultTicketsBeforeEntry implements the deliberate bug faultinject.LimitLate. It returns the buyer's number of
// tickets, but ignores holds that the current log entry created.
func faultTicketsBeforeEntry(m *Machine, e *event, b *buyerRecord) uint32 {
	tickets := b.Tickets
	for slot := b.NewestHold; slot != 0; slot = m.state.holds.At(slot).Older {
		if h := m.state.holds.At(slot); h.State == holdfast.HoldHeld && h.Deadline == m.state.clock+clockFromMs(e.rules.HoldTTLMs) {
			tickets -= min(tickets, uint32(h.UnitCount))
		}
	}
	return tickets
}
