// Package migrations records which events have migrated to or from a shard, and stores an event's data while it migrates. In a
// migration, the source shard exports the event, the target shard receives and imports that data, and the source shard then
// deletes it. See docs/decisions/0056-migrating-events.md.
package migrations

import (
	"cmp"
	"math"
	"slices"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/state/frame"
)

// Max limits the number of migrations between shards that a Table records. DataBytesMax limits the size of a migrated event.
const (
	Max          = holdfast.EventsMax // one migration for each event of a cluster
	DataBytesMax = math.MaxInt32
)

// Migration records the last time that an event migrated from another shard to this one, or the reverse.
type Migration struct {
	Event  holdfast.EventID
	Number uint16           // counts the event's migrations across all shards, from 1
	To     holdfast.ShardID // the target shard
	// With is the date of the same show whose Data has this event too; 0 if the migration has its own.
	With holdfast.EventID
	// Organization owns the event. Only the source shard knows it.
	Organization string
	// Data is the exported event, and must not be modified. The source shard keeps it until the migration is finished. On
	// the target shard, it holds the bytes received so far, and is cleared by the import.
	Data []byte
}

// Table lists each event's latest migration between shards, sorted by event ID. It is immutable, so it can be shared with
// concurrent readers.
type Table []Migration

func (t Table) search(event holdfast.EventID) (int, bool) {
	return slices.BinarySearchFunc(t, event, func(m Migration, id holdfast.EventID) int { return cmp.Compare(m.Event, id) })
}

// Of returns the event's latest Migration. Its Number is 0 if the event has never migrated to or from this shard.
func (t Table) Of(event holdfast.EventID) Migration {
	if i, found := t.search(event); found {
		return t[i]
	}
	return Migration{Event: event}
}

// With returns a copy of the table with m as the latest migration of its event.
func (t Table) With(m Migration) Table {
	i, found := t.search(m.Event)
	if found {
		return slices.Concat(t[:i], Table{m}, t[i+1:])
	}
	return slices.Concat(t[:i], Table{m}, t[i:])
}

// Progress returns a counter that increases whenever an event starts or finishes migrating to or from this shard. It is a
// sum over all events: an event contributes 2n during its n-th migration, and 2n+1 after that migration.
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
	for range f.Count("migrations", Max) {
		m := Migration{Event: holdfast.EventID(f.U32()), Number: f.U16(), To: holdfast.ShardID(f.U32())}
		m.With = holdfast.EventID(f.U32())
		m.Data = f.Long(f.Count("bytes of an exported event", DataBytesMax))
		m.Organization = f.Text(holdfast.NameBytesMax)
		if m.Number == 0 || len(t) > 0 && t[len(t)-1].Event >= m.Event {
			f.Fail("migration %d of %s is invalid or out of order", m.Number, m.Event)
		}
		if f.Failed() {
			return nil
		}
		t = append(t, m)
	}
	return t
}
