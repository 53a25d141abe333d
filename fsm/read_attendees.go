package fsm

import (
	"encoding/binary"
	"slices"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/query"
	"github.com/holdfast-db/holdfast/internal/state/wire"
)

// This file says who has attended an organization's events, for a presale. It opens no offloaded event.

// eachAttendee calls visit for the holder of each of an order's tickets that has entered. On a date without any scan, a valid
// ticket counts instead. The address may be zero.
func (s *state) eachAttendee(o *orderRecord, visit func(holdfast.EmailHash)) {
	details := s.detailsOf(o)
	used, _ := s.usedTickets(o)
	wasScanned := s.eventOf(o).scans.Len() > 0
	for index, t := range s.ticketsOf(o) {
		if t.AddOn || !used.has(index) && (wasScanned || s.ticketStatus(o, &details, index) != holdfast.TicketValid) {
			continue
		}
		holder := s.purchaseOf(o).EmailHash
		isHolder := func(x *transferRecord) bool { return int(x.Index) == index && x.State == holdfast.TransferAccepted }
		if slot := s.findTransfer(&details, isHolder); slot != 0 {
			holder = s.transfers.At(slot).EmailHash
		}
		visit(holder)
	}
}

// coldAttendees is what an offloaded date keeps of its attendees: as much of each address as the order index has.
type coldAttendees struct {
	prefixes []uint32 // sorted
	// areKnown is false for a date that was offloaded at cluster version 1. Every address of its orders counts then.
	areKnown bool
}

func hashPrefix(mail holdfast.EmailHash) uint32 { return binary.BigEndian.Uint32(mail[:]) }

func (s *state) coldAttendeesOf(e *event) (a coldAttendees) {
	if s.clusterVersion < 2 {
		return a
	}
	for _, o := range s.ordersOf(e) {
		s.eachAttendee(o, func(mail holdfast.EmailHash) { a.prefixes = append(a.prefixes, hashPrefix(mail)) })
	}
	slices.Sort(a.prefixes)
	return coldAttendees{prefixes: slices.Clone(slices.Compact(a.prefixes)), areKnown: true}
}

func (a *coldAttendees) fields(c *wire.Codec) {
	c.Bool(1, &a.areKnown)
	if c.Writing() {
		for _, prefix := range a.prefixes {
			binary.BigEndian.PutUint32(c.Pack(2, 4), prefix)
		}
	}
	for item := range c.Unpack(2, 4) {
		a.prefixes = append(a.prefixes, binary.BigEndian.Uint32(item))
	}
}

func (m *Machine) hasAttended(id holdfast.EventID, q *query.AttendeeRequest) (has bool) {
	s := &m.state
	e := m.event(id)
	if facts := s.factsOf(e, id); facts.show.Organization != q.Organization || facts.test && !q.WithTests {
		return false
	}
	isInTime := func(startsMs int64) bool { return startsMs != 0 && startsMs < q.BeforeMs }
	if e == nil {
		date := s.coldDates.of(id)
		attendees := date.attendees()
		_, has = slices.BinarySearch(attendees.prefixes, hashPrefix(q.EmailHash))
		return isInTime(date.StartsMs) && (has || !attendees.areKnown)
	}
	if isInTime(e.listing().StartsMs) {
		for position := range s.orderIndex.OrdersWithAddress(q.EmailHash, id) {
			s.eachAttendee(s.orders.At(e.orders[position]), func(mail holdfast.EmailHash) { has = has || mail == q.EmailHash })
		}
	}
	return has
}

func answerIsAttendee(m *Machine, _ *query.Call, q query.AttendeeRequest) (query.Part[bool], error) {
	part, err := newPart[bool](&m.state, m.shard, []string{q.Organization})
	part.Answer = err == nil && slices.ContainsFunc(m.state.orderIndex.EventsWithAddress(q.EmailHash), func(id holdfast.EventID) bool {
		return (m.event(id) != nil || m.Cold(id) != nil) && m.hasAttended(id, &q)
	})
	return part, err
}
