// Package auditlog keeps a shard's audit log: the latest changes made by organizers and operators, with the author, the
// time and the previous value of each.
package auditlog

import (
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/frame"
)

// A Record is an audit log entry: one command and its author. It must not be changed after Log.Add.
type Record struct {
	Index   uint64           `cbor:"1,keyasint,omitzero"` // index of the Raft log entry that contained the command
	WallMs  int64            `cbor:"2,keyasint,omitzero"` // wall-clock time of that entry, in Unix milliseconds
	Author  string           `cbor:"3,keyasint,omitzero"` // who sent the command, such as "operator/anna"
	Outcome holdfast.Outcome `cbor:"4,keyasint,omitzero"`
	Command []byte           `cbor:"5,keyasint,omitempty"` // the encoded command, without its length prefix
	// Before records the previous value, as an encoded command that would undo the change. It is nil if there was no
	// previous value, or if Command alone shows what changed.
	Before []byte `cbor:"6,keyasint,omitempty"`
}

// Log is a shard's audit log. It holds only the latest records, oldest first. Older changes remain in each node's
// archive on disk.
type Log struct {
	records []*Record
	bytes   int // approximate memory used by the records
}

// Limits of a log. When one is reached, the oldest records are removed.
const (
	RecordsMax = 10_000
	BytesMax   = 8 << 20

	authorBytesMax = 255
	recordOverhead = 128 // approximate bytes per record, excluding Author, Command and Before
)

// This fails to compile if the largest possible record does not fit into a Log. That record holds two event specs, with
// a margin of 1 KiB for each.
const _ = uint(BytesMax - 2*(holdfast.SpecBytesMax+1<<10) - recordOverhead)

func (r *Record) bytes() int { return recordOverhead + len(r.Author) + len(r.Command) + len(r.Before) }

// Add appends a record, and drops the oldest ones if the log exceeds its limits.
func (l *Log) Add(r *Record) {
	l.records = append(l.records, r)
	l.bytes += r.bytes()
	for len(l.records) > RecordsMax || l.bytes > BytesMax {
		l.bytes -= l.records[0].bytes()
		l.records = l.records[1:]
	}
}

// Records returns all records, oldest first. They must not be changed.
func (l *Log) Records() []*Record { return l.records }

// Freeze returns a read-only copy of the log that later calls of Add do not affect.
func (l *Log) Freeze() Log {
	return Log{records: l.records[:len(l.records):len(l.records)], bytes: l.bytes}
}

// Write writes the records to a snapshot, oldest first.
func (l *Log) Write(f *frame.Writer) {
	f.U32(uint32(len(l.records)))
	for _, r := range l.records {
		f.Record()
		f.U64(r.Index)
		f.U64(uint64(r.WallMs))
		f.U8(uint8(r.Outcome))
		f.U32(uint32(len(r.Author)))
		f.U32(uint32(len(r.Command)))
		f.U32(uint32(len(r.Before)))
		f.Long([]byte(r.Author))
		f.Long(r.Command)
		f.Long(r.Before)
	}
}

// Read decodes the snapshot data produced by Write.
func (l *Log) Read(f *frame.Reader) {
	for range f.Count("audit records", RecordsMax) {
		r := &Record{Index: f.U64(), WallMs: int64(f.U64()), Outcome: holdfast.Outcome(f.U8())}
		author, command, before := f.Count(
			"bytes of an author",
			authorBytesMax,
		), f.Count(
			"bytes of a command",
			BytesMax,
		), f.Count(
			"bytes of a command",
			BytesMax,
		)
		r.Author, r.Command, r.Before = string(f.Long(author)), f.Long(command), f.Long(before)
		if f.Failed() {
			return
		}
		l.Add(r)
	}
}
