// Package auditlog keeps a shard's audit log: the latest changes made by organizers and operators, with the author, the
// time and the previous value of each.
package auditlog

import (
	"cmp"
	"slices"
	"strings"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/state/frame"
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
	// Organization owns what the command was about. It is empty if no organization does.
	Organization string `cbor:"7,keyasint,omitzero"`
}

// Log is a shard's audit log. It holds only the latest records. Older changes remain in each node's archive on disk.
//
// Each organization has two shares of the log, one for changes and one for refused commands. A new record displaces only
// records of its own share, so that nobody can push out the records of others, and refusals cannot push out changes.
type Log struct {
	shares []share // sorted by compare; none is empty
	bytes  int     // sum over the shares
	added  uint64  // number of records ever added
}

type share struct {
	organization string
	outcome      int       // 0 for changes, 1 for refusals
	records      []ordered // oldest first
	bytes        int       // approximate memory used by the records
}

// ordered is a record with its place in the whole log. Record.Index cannot serve, because an event that moves brings
// records from the log of another shard.
type ordered struct {
	*Record
	number uint64
}

func (s share) compare(other share) int {
	return cmp.Or(cmp.Compare(s.organization, other.organization), cmp.Compare(s.outcome, other.outcome))
}

// Limits of a log. When one is reached, the oldest records are removed.
const (
	RecordsMax = 10_000  // of one share
	BytesMax   = 8 << 20 // of one share
	// AllBytesMax limits all shares together. The largest share loses records first.
	AllBytesMax = 6 * BytesMax

	// recordBytesMin is the least that a record counts, so that AllBytesMax also limits the number of records.
	recordBytesMin = BytesMax / RecordsMax
	authorBytesMax = 255
	recordOverhead = 128 // approximate bytes per record, excluding Author, Command and Before
)

// This fails to compile if the largest possible record does not fit into a Log. That record holds two event specs, with
// a margin of 1 KiB for each.
const _ = uint(BytesMax - 2*(holdfast.SpecBytesMax+1<<10) - recordOverhead)

func (r *Record) bytes() int {
	return max(recordOverhead+len(r.Author)+len(r.Command)+len(r.Before), recordBytesMin)
}

// Add appends a record, and drops the oldest ones if the log exceeds its limits.
func (l *Log) Add(r *Record) {
	key := share{organization: r.Organization}
	if r.Outcome != holdfast.OK {
		key.outcome = 1
	}
	at, found := slices.BinarySearchFunc(l.shares, key, share.compare)
	if !found {
		l.shares = slices.Insert(l.shares, at, key)
	}
	s := &l.shares[at]
	l.added++
	s.records = append(s.records, ordered{r, l.added})
	s.bytes = s.bytes + r.bytes()
	l.bytes = l.bytes + r.bytes()
	for len(s.records) > 1 && (len(s.records) > RecordsMax || s.bytes > BytesMax) {
		l.dropOldest(at)
	}
	for l.bytes > AllBytesMax {
		largest := 0
		for i := range l.shares {
			if l.shares[i].bytes > l.shares[largest].bytes {
				largest = i
			}
		}
		l.dropOldest(largest)
	}
}

func (l *Log) dropOldest(at int) {
	s := &l.shares[at]
	size := s.records[0].bytes()
	s.records = s.records[1:]
	s.bytes = s.bytes - size
	l.bytes = l.bytes - size
	if len(s.records) == 0 {
		l.shares = slices.Delete(l.shares, at, at+1)
	}
}

// Records returns all records in a new slice, oldest first. They must not be changed.
func (l *Log) Records() (records []*Record) {
	var all []ordered
	for _, s := range l.shares {
		all = append(all, s.records...)
	}
	slices.SortFunc(all, func(a, b ordered) int { return cmp.Compare(a.number, b.number) })
	for _, r := range all {
		records = append(records, r.Record)
	}
	return records
}

// Freeze returns a read-only copy of the log that later calls of Add do not affect.
func (l *Log) Freeze() Log {
	return Log{shares: slices.Clone(l.shares), bytes: l.bytes, added: l.added}
}

// Write writes the records to a snapshot, oldest first.
func (l *Log) Write(f *frame.Writer) {
	records := l.Records()
	f.U32(uint32(len(records)))
	for _, r := range records {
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
		f.Record()
		f.U32(uint32(len(r.Organization)))
		f.Long([]byte(r.Organization))
	}
}

// Read decodes the snapshot data produced by Write.
func (l *Log) Read(f *frame.Reader) {
	for range f.Count("audit records", AllBytesMax/recordBytesMin) {
		r := &Record{Index: f.U64(), WallMs: int64(f.U64()), Outcome: holdfast.Outcome(f.U8())}
		author := f.Count("bytes of an author", authorBytesMax)
		command := f.Count("bytes of a command", BytesMax)
		before := f.Count("bytes of a command", BytesMax)
		r.Author = string(f.Long(author))
		r.Command = f.Long(command)
		r.Before = f.Long(before)
		r.Organization = string(f.Long(f.Count("bytes of an organization", holdfast.NameBytesMax)))
		if f.Failed() {
			return
		}
		l.Add(r)
	}
}

// OrganizationOf returns the organization of a user who is named as an author, such as acme for
// "acme/anna@example.org". It returns "" for a program, whose name has no @.
func OrganizationOf(author string) string {
	if organization, name, _ := strings.Cut(author, "/"); strings.Contains(name, "@") {
		return organization[:min(len(organization), holdfast.NameBytesMax)]
	}
	return ""
}
