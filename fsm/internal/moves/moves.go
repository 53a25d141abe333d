// Package moves records which events have moved to or from a shard, and stores an event's data while it moves. In a
// move, the source shard exports the event, the target shard receives and imports that data, and the source shard then
// deletes it. See docs/decisions/0056-moving-events.md.
package moves

import (
	"cmp"
	"math"
	"slices"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/state/frame"
)

// Max limits the number of moves between shards that a Table records. DataBytesMax limits the size of a moved event.
const (
	Max          = holdfast.EventsMax // one move for each event of a cluster
	DataBytesMax = math.MaxInt32
)

// Move records the last time that an event was transferred from another shard to this one, or the reverse.
type Move struct {
	Event  holdfast.EventID
	Number uint16           // counts the event's moves across all shards, from 1
	To     holdfast.ShardID // the target shard
	// With is the date of the same show whose Data has this event too; 0 if the move has its own.
	With holdfast.EventID
	// Organization owns the event. Only the source shard knows it.
	Organization string
	// Data is the exported event, and must not be modified. The source shard keeps it until the move is finished. On
	// the target shard, it holds the bytes received so far, and is cleared by the import.
	Data []byte
}

// Table lists each event's latest move between shards, sorted by event ID. It is immutable, so it can be shared with
// concurrent readers.
type Table []Move

func (t Table) search(event holdfast.EventID) (int, bool) {
	return slices.BinarySearchFunc(t, event, func(m Move, id holdfast.EventID) int { return cmp.Compare(m.Event, id) })
}

// Of returns the event's latest Move. Its Number is 0 if the event has never moved to or from this shard.
func (t Table) Of(event holdfast.EventID) Move {
	if i, found := t.search(event); found {
		return t[i]
	}
	return Move{Event: event}
}

// With returns a copy of the table with m as the latest move of its event.
func (t Table) With(m Move) Table {
	i, found := t.search(m.Event)
	if found {
		return slices.Concat(t[:i], Table{m}, t[i+1:])
	}
	return slices.Concat(t[:i], Table{m}, t[i:])
}

// Progress returns a counter that increases whenever an event starts or finishes moving to or from this shard. It is a
// sum over all events: an event contributes 2n during its n-th move, and 2n+1 after that move.
func (t Table) Progress() (n uint64) {
	for _, m := range t {
		n += 2 * uint64(m.Number)
		if len(m.Data) == 0 {
			n++
		}
	}
	return n
}

// Write writes the table to a snapshot.
func (t Table) Write(f *frame.Writer) {
	f.U32(uint32(len(t)))
	for _, m := range t {
		f.Record()
		f.U32(uint32(m.Event))
		f.U16(m.Number)
		f.U32(uint32(m.To))
		f.U32(uint32(m.With))
		f.U32(uint32(len(m.Data)))
		f.Long(m.Data)
		f.Text(m.Organization)
	}
}

// Read decodes the snapshot data produced by Write.
func Read(f *frame.Reader) (t Table) {
	for range f.Count("moves", Max) {
		m := Move{Event: holdfast.EventID(f.U32()), Number: f.U16(), To: holdfast.ShardID(f.U32())}
		m.With = holdfast.EventID(f.U32())
		m.Data = f.Long(f.Count("bytes of an exported event", DataBytesMax))
		m.Organization = f.Text(holdfast.NameBytesMax)
		if m.Number == 0 || len(t) > 0 && t[len(t)-1].Event >= m.Event {
			f.Fail("move %d of %s is invalid or out of order", m.Number, m.Event)
		}
		if f.Failed() {
			return nil
		}
		t = append(t, m)
	}
	return t
}
