// Package orderindex finds orders and adds up money across the events of a shard, so that a read of a whole organization
// touches only the events that are part of its answer. The index covers offloaded events too: it is what a shard keeps
// of their orders. See docs/internals/design.md#one-index-across-events.
//
// The index has no personal data, apart from four bytes of each keyed hash of an address.
package orderindex

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"iter"
	"slices"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/state/container"
)

// Index has six sorted tables. Their keys are big-endian numbers, in the order given here. Where the newest event should
// come first, its id is inverted. Only one goroutine may write; others read what Freeze returns.
type Index struct {
	// LastChange is the highest change number that the shard has given out.
	LastChange uint64

	organizations, zones names

	events    container.Sorted // organization, inverted event; only events that have orders
	addresses container.Sorted // the beginning of an email hash, event, position
	codes     container.Sorted // order code, event
	changes   container.Sorted // organization, change number, event, position
	sums      container.Sorted // see sums.go
	// departed has the changes of events that have migrated to another shard, with the keys that they had: see Depart.
	departed container.Sorted

	codeChanges []*CodeChange // what codes may lack, the oldest first; replaced, never changed
}

// Order names an order by its event and its position in the order of sale, from 0. Unlike a slot, that stays the same
// when the event migrates, is offloaded or is reloaded.
type Order struct {
	Event    holdfast.EventID
	Position uint32
}

// Change is the place of an order in its organization's feed.
type Change struct {
	Number uint64
	Order
}

// Compare sorts changes as the feed does.
func (c Change) Compare(other Change) int {
	return cmp.Or(cmp.Compare(c.Number, other.Number), cmp.Compare(c.Event, other.Event),
		cmp.Compare(c.Position, other.Position))
}

var bigEndian = binary.BigEndian

// New returns an empty index.
func New() Index {
	return Index{
		events:    container.NewSorted(8, 0),
		addresses: container.NewSorted(12, 0),
		codes:     container.NewSorted(8, 0),
		changes:   container.NewSorted(20, 0),
		departed:  container.NewSorted(20, 0),
		sums:      container.NewSorted(sumKeyBytes, sumValueBytes),
	}
}

// Freeze returns a read-only view in constant time. It stays valid until pin is released.
func (x *Index) Freeze(pin *container.Pin) Index {
	return Index{
		LastChange:    x.LastChange,
		organizations: names{list: x.organizations.list},
		zones:         names{list: x.zones.list},
		events:        x.events.Freeze(pin),
		addresses:     x.addresses.Freeze(pin),
		codes:         x.codes.Freeze(pin),
		changes:       x.changes.Freeze(pin),
		sums:          x.sums.Freeze(pin),
		departed:      x.departed.Freeze(pin),
		codeChanges:   x.codeChanges,
	}
}

// Organizations returns the organizations that have had orders on the shard. The caller must not modify the slice.
func (x *Index) Organizations() []string { return x.organizations.list }

// pair returns a key of two numbers.
func pair(first, second uint32) (key [8]byte) {
	bigEndian.PutUint32(key[:], first)
	bigEndian.PutUint32(key[4:], second)
	return key
}

// within yields the records from a key on, as long as they share its first bytes.
func within(table *container.Sorted, from []byte, sharedBytes int) iter.Seq[[]byte] {
	return func(yield func([]byte) bool) {
		for record := range table.From(from) {
			if !bytes.HasPrefix(record, from[:sharedBytes]) || !yield(record) {
				return
			}
		}
	}
}

// AddEvent records that an event has orders.
func (x *Index) AddEvent(organization string, event holdfast.EventID) {
	key := pair(x.organizations.add(organization), ^uint32(event))
	x.events.Put(key[:])
}

// Events yields the events of an organization that have orders, from the id `from` downwards.
func (x *Index) Events(organization string, from holdfast.EventID) iter.Seq[holdfast.EventID] {
	return func(yield func(holdfast.EventID) bool) {
		key := pair(x.organizations.find(organization), ^uint32(from))
		for record := range within(&x.events, key[:], 4) {
			if !yield(holdfast.EventID(^bigEndian.Uint32(record[4:]))) {
				return
			}
		}
	}
}

func addressKey(mail holdfast.EmailHash, o Order) (key [12]byte) {
	copy(key[:4], mail[:])
	bigEndian.PutUint32(key[4:], uint32(o.Event))
	bigEndian.PutUint32(key[8:], o.Position)
	return key
}

// AddAddress records that an order has an address. It ignores the zero hash.
func (x *Index) AddAddress(mail holdfast.EmailHash, o Order) {
	if mail != (holdfast.EmailHash{}) {
		key := addressKey(mail, o)
		x.addresses.Put(key[:])
	}
}

// RemoveAddress undoes AddAddress, also for any other hash of the order that begins with the same four bytes.
func (x *Index) RemoveAddress(mail holdfast.EmailHash, o Order) {
	key := addressKey(mail, o)
	x.addresses.Remove(key[:])
}

// OrdersWithAddress yields the positions of an event's orders that may have an address, in the order of sale.
func (x *Index) OrdersWithAddress(mail holdfast.EmailHash, event holdfast.EventID) iter.Seq[uint32] {
	return func(yield func(uint32) bool) {
		key := addressKey(mail, Order{Event: event})
		for record := range within(&x.addresses, key[:], 8) {
			if !yield(bigEndian.Uint32(record[8:])) {
				return
			}
		}
	}
}

// EventsWithAddress returns the events that may have an address, of any organization. An event with n addresses is
// returned by mistake for n of 2³² others.
func (x *Index) EventsWithAddress(mail holdfast.EmailHash) (events []holdfast.EventID) {
	for from, found := holdfast.EventID(1), true; found && from != 0; from++ {
		found = false
		key := addressKey(mail, Order{Event: from})
		for record := range within(&x.addresses, key[:], 4) {
			found = true
			from = holdfast.EventID(bigEndian.Uint32(record[4:]))
			events = append(events, from)
			break // the next search skips the event's other orders
		}
	}
	return events
}

// AddCode records that an event has an order with this code.
func (x *Index) AddCode(code holdfast.OrderCode, event holdfast.EventID) {
	key := pair(uint32(code), uint32(event))
	x.codes.Put(key[:])
}

// EventsWithCode returns the events for which AddCode was called with this code, of any organization.
func (x *Index) EventsWithCode(code holdfast.OrderCode) (events []holdfast.EventID) {
	key := pair(uint32(code), 0)
	for record := range within(&x.codes, key[:], 4) {
		events = append(events, holdfast.EventID(bigEndian.Uint32(record[4:])))
	}
	return x.withCodeChanges(code, events)
}

func changeKey(organization uint32, c Change) (key [20]byte) {
	bigEndian.PutUint32(key[:], organization)
	bigEndian.PutUint64(key[4:], c.Number)
	bigEndian.PutUint32(key[12:], uint32(c.Event))
	bigEndian.PutUint32(key[16:], c.Position)
	return key
}

// AddChange puts an order into its organization's feed.
func (x *Index) AddChange(organization string, c Change) {
	key := changeKey(x.organizations.add(organization), c)
	x.changes.Put(key[:])
	x.LastChange = max(x.LastChange, c.Number)
}

// RemoveChange undoes AddChange.
func (x *Index) RemoveChange(organization string, c Change) {
	key := changeKey(x.organizations.find(organization), c)
	x.changes.Remove(key[:])
}

func changeIn(record []byte) Change {
	order := Order{holdfast.EventID(bigEndian.Uint32(record[12:])), bigEndian.Uint32(record[16:])}
	return Change{bigEndian.Uint64(record[4:]), order}
}

// Depart removes the records of an event that migrates to another shard, but keeps its changes in the feed. The other shard
// lists only later ones. So a reader gets each change once, however far they have come on either shard.
func (x *Index) Depart(event *Index) {
	x.eachRecordOf(event, func(t *container.Sorted, key, _ []byte) {
		t.Remove(key)
		if t == &x.changes {
			x.departed.Put(key)
		}
	})
}

// Departed yields the changes that Depart has kept.
func (x *Index) Departed() iter.Seq[Change] {
	return func(yield func(Change) bool) {
		for record := range x.departed.From(nil) {
			if !yield(changeIn(record)) {
				return
			}
		}
	}
}

// ChangesAfter returns the first changes of an organization's feed that come after a given one, at most limit. The order
// of a change that Depart has kept may have changed again since.
func (x *Index) ChangesAfter(organization string, after Change, limit int) (changes []Change) {
	key := changeKey(x.organizations.find(organization), after)
	for _, table := range []*container.Sorted{&x.changes, &x.departed} {
		end := len(changes) + limit
		for record := range within(table, key[:], 4) {
			if len(changes) == end {
				break
			}
			if c := changeIn(record); c != after {
				changes = append(changes, c)
			}
		}
	}
	slices.SortFunc(changes, Change.Compare)
	return changes[:min(len(changes), limit)]
}

// names gives numbers to strings, from 1, so that keys are short and have one length. The list only grows.
type names struct {
	list    []string
	numbers map[string]uint32 // nil in a frozen view, which must not read what the writer changes
}

// find returns the number of a name, or 0 if it has none.
func (n *names) find(name string) uint32 {
	if n.numbers == nil {
		return uint32(slices.Index(n.list, name) + 1)
	}
	return n.numbers[name]
}

func (n *names) add(name string) uint32 {
	if number := n.numbers[name]; number != 0 {
		return number
	}
	if n.numbers == nil {
		n.numbers = map[string]uint32{}
	}
	n.list = append(n.list, name)
	n.numbers[name] = uint32(len(n.list))
	return uint32(len(n.list))
}
