package fsm

import (
	"cmp"
	"fmt"
	"iter"
	"math"
	"slices"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/fsm/internal/orderindex"
	"github.com/holdfast-db/holdfast/internal/protocol/query"
)

// This file answers reads across the events of a shard from state.orderIndex. None of them opens an offloaded event.

// organizationsFor returns the organizations that a call is about: the user's own, or else the one that is named, or else
// all.
func (s *state) organizationsFor(c *query.Call, named string) []string {
	switch {
	case c.User.Role != holdfast.NoRole:
		return []string{c.User.Organization}
	case named != "":
		return []string{named}
	}
	return s.orderIndex.Organizations()
}

// newPart begins the shard's part of an answer. It fails while an event of these organizations is between two shards,
// because neither would count it.
func newPart[A any](s *state, shard holdfast.ShardID, organizations []string) (query.Part[A], error) {
	for _, migration := range s.migrations {
		if len(migration.Data) > 0 && migration.To != shard && slices.Contains(organizations, migration.Organization) {
			return query.Part[A]{}, &holdfast.Error{Kind: holdfast.Unavailable,
				Message: fmt.Sprintf("%s is migrating to another shard; if that was interrupted, an operator must run "+
					"the migration again", migration.Event)}
		}
	}
	return query.Part[A]{Migrations: s.migrations.Progress()}, nil
}

// factsOf returns the facts of the event e or, if that is nil, of the offloaded event with this id.
func (s *state) factsOf(e *event, id holdfast.EventID) eventFacts {
	if e != nil {
		return e.facts()
	}
	if cold := s.coldDates.of(id); cold != nil {
		return cold.facts
	}
	return eventFacts{}
}

// Booking is what one event has booked in one quarter of an hour, with one payment method and at one tax rate. Without
// documents, TimeZone and Test are those that the event has now.
type Booking struct {
	orderindex.Sum
	Show          string
	Currency      holdfast.Currency
	EventTimeZone string // the one that the event has now
	ForVouchers   bool   // its money is a liability, and no revenue
}

// Bookings returns what the events of an organization have booked from fromMs until before untilMs, which must be full
// quarters of an hour. An empty organization stands for all, and a user always gets their own. part has no answer yet.
func Bookings[A any](sv *StateView, c *query.Call, organization string, fromMs, untilMs int64) (
	_ iter.Seq[Booking], part query.Part[A], _ error,
) {
	s := &sv.state
	organizations := s.organizationsFor(c, organization)
	part, err := newPart[A](s, sv.shard, organizations)
	return func(yield func(Booking) bool) {
		known := map[holdfast.EventID]*eventFacts{}
		for _, organization := range organizations {
			for sum := range s.orderIndex.Sums(organization, fromMs, untilMs) {
				facts := known[sum.Event]
				if facts == nil {
					facts = new(s.factsOf(sv.event(sum.Event), sum.Event))
					known[sum.Event] = facts
				}
				if !sum.HasDocuments {
					sum.TimeZone = facts.timeZone
					sum.Test = facts.test
				}
				if !yield(Booking{sum, facts.show.Name, facts.currency, facts.timeZone, facts.vouchers}) {
					return
				}
			}
		}
	}, part, err
}

// eventsPart is a shard's part of a list of events.
type eventsPart = query.Part[[]query.EventWithOrders]

// listEvents returns those of the events that the request allows, the newest first.
func (m *Machine) listEvents(c *query.Call, q query.EventsRequest, ids []holdfast.EventID) (eventsPart, error) {
	organizations := m.state.organizationsFor(c, q.Organization)
	part, err := newPart[[]query.EventWithOrders](&m.state, m.shard, organizations)
	slices.SortFunc(ids, func(a, b holdfast.EventID) int { return cmp.Compare(b, a) })
	for _, id := range slices.Compact(ids) {
		if len(part.Answer) == query.EventsWithOrdersMax {
			break
		}
		e := m.eventWithOrders(id)
		isOwn := slices.Contains(organizations, e.Organization)
		if isOwn && (q.Before == 0 || id < q.Before) && cmp.Or(q.Show, e.Show) == e.Show {
			part.Answer = append(part.Answer, e)
		}
	}
	return part, err
}

func (m *Machine) eventWithOrders(id holdfast.EventID) query.EventWithOrders {
	e := m.event(id)
	facts := m.state.factsOf(e, id)
	listing, _ := m.Listing(id)
	return query.EventWithOrders{ID: id, Name: facts.name, Organization: facts.show.Organization, Show: facts.show.Name,
		Orders: facts.orders, Offloaded: e == nil, StartsMs: listing.StartsMs, EndsMs: listing.EndsMs}
}

func answerEventsWithOrders(m *Machine, c *query.Call, q query.EventsRequest) (eventsPart, error) {
	from := holdfast.EventID(math.MaxUint32)
	if q.Before != 0 {
		from = q.Before - 1
	}
	var ids []holdfast.EventID
	for _, organization := range m.state.organizationsFor(c, q.Organization) {
		end := len(ids) + query.EventsWithOrdersMax
		for id := range m.state.orderIndex.Events(organization, from) {
			if len(ids) == end {
				break
			}
			if q.Show == "" || m.state.factsOf(m.event(id), id).show.Name == q.Show {
				ids = append(ids, id)
			}
		}
	}
	return m.listEvents(c, q, ids)
}

func answerEventsOfAddress(m *Machine, c *query.Call, q query.AddressRequest) (eventsPart, error) {
	var ids []holdfast.EventID
	for _, mail := range q.EmailHashes {
		ids = append(ids, m.state.orderIndex.EventsWithAddress(mail)...)
	}
	return m.listEvents(c, q.EventsRequest, ids)
}

func answerEventsOfOrder(m *Machine, c *query.Call, q query.NamedOrderRequest) (eventsPart, error) {
	s := &m.state
	var ids []holdfast.EventID
	if q.Code != 0 {
		ids = s.orderIndex.EventsWithCode(q.Code)
		m.orderByCode.Find(m.hashOrderCode(q.Code), func(slot orderSlot) bool {
			if o := s.orders.At(slot); o.Code == q.Code {
				ids = append(ids, s.events[s.holds.At(o.Hold).Event].id)
			}
			return false // other events may have the code too
		})
	}
	if q.Order != (holdfast.OrderID{}) {
		ids = append(ids, s.orderIndex.EventsWithCode(candidateCode(q.Order.Hold(), 0))...)
		if slot := m.findHold(q.Order.Hold()); slot != 0 {
			ids = append(ids, s.events[s.holds.At(slot).Event].id)
		}
	}
	return m.listEvents(c, q.EventsRequest, ids)
}

func answerSellers(m *Machine, _ *query.Call, _ query.None) (query.Part[[]string], error) {
	return query.Part[[]string]{Answer: m.state.orderIndex.Organizations(), Migrations: m.state.migrations.Progress()}, nil
}

// MayHaveOrdersOf returns false if no order of an event, which may be offloaded, has this hash of an email address.
func (m *Machine) MayHaveOrdersOf(event holdfast.EventID, mail holdfast.EmailHash) bool {
	for range m.state.orderIndex.OrdersWithAddress(mail, event) {
		return true
	}
	return false
}

// answerOrderChanges does not wait for an event that is migrating: its changes stay in this shard's feed.
func answerOrderChanges(m *Machine, c *query.Call, q query.ChangesRequest) (changes []query.OrderChange, _ error) {
	if q.OnlyEnd {
		return []query.OrderChange{{Number: m.state.orderIndex.LastChange, Event: math.MaxUint32}}, nil
	}
	after := orderindex.Change{Number: q.After.Number, Order: orderindex.Order{Event: q.After.Event,
		Position: q.After.Position}}
	limit := int(min(q.Limit, query.FeedOrdersMax+1))
	var first []orderindex.Change
	for _, organization := range m.state.organizationsFor(c, q.Organization) {
		if more := m.state.orderIndex.ChangesAfter(organization, after, limit); len(more) > 0 {
			first = append(first, more...)
			slices.SortFunc(first, orderindex.Change.Compare)
			first = first[:min(len(first), limit)]
		}
	}
	for _, x := range first {
		changes = append(changes, query.OrderChange{Number: x.Number, Event: x.Event, Position: x.Position})
	}
	return changes, nil
}
