// Package audit keeps the latest changes of a shard that organizers and operators made: who changed what, when, and what
// it was before.
package audit

import (
	"github.com/holdfast-db/holdfast"
	"github.com/holdfast-db/holdfast/fsm/frame"
)

// Record is one command with its author. It does not change once it is in a log.
type Record struct {
	Index   uint64 // index of the log entry
	WallMs  int64  // time of the entry
	Author  string // see command.Authored
	Outcome holdfast.Outcome
	Command []byte // packed, without the length: see command.Split
	// Before is a command that would restore the previous state. It is nil if there was none, or if Command alone shows
	// what changed.
	Before []byte
}

// Log has the latest records, oldest first. The archive of each member has all of them.
type Log struct {
	records []*Record
	bytes   int
}

// Limits of a log. When one is reached, the oldest records are removed.
const (
	RecordsMax = 10_000
	BytesMax   = 8 << 20

	authorBytesMax = 255
	recordOverhead = 128 // approximate memory of a record without its texts
)

// Compile-time check: the largest record fits into a log.
const _ = uint(BytesMax - 2*(holdfast.SpecBytesMax+1<<10) - recordOverhead)

func (r *Record) bytes() int { return recordOverhead + len(r.Author) + len(r.Command) + len(r.Before) }

// Add adds a record.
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

// Freeze returns a view that does not change.
func (l *Log) Freeze() Log {
	return Log{records: l.records[:len(l.records):len(l.records)], bytes: l.bytes}
}

// Write writes the records, oldest first.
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

func (l *Log) Read(f *frame.Reader) {
	for range f.Count("audit records", RecordsMax) {
		r := &Record{Index: f.U64(), WallMs: int64(f.U64()), Outcome: holdfast.Outcome(f.U8())}
		author, command, before := f.Count("bytes of an author", authorBytesMax), f.Count("bytes of a command", BytesMax), f.Count("bytes of a command", BytesMax)
		r.Author, r.Command, r.Before = string(f.Long(author)), f.Long(command), f.Long(before)
		if f.Failed() {
			return
		}
		l.Add(r)
	}
}
