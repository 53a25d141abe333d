package auditlog

import (
	"bytes"
	"cmp"
	"crypto/sha256"
	"errors"
	"maps"
	"slices"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/query"
	"github.com/holdfast-db/holdfast/internal/state/wire"
)

// This file keeps the changes that a full Log drops. They are collected into files, which nodes store, fetch and back up as
// they do the files of offloaded shows.

const (
	// FileBytes is how many bytes of records make a file.
	FileBytes = 512 << 10
	// DayBytesMax limits what one organization adds to the archive in a day, so that it cannot fill the nodes' disks. That
	// is about 250,000 sales at the box office.
	DayBytesMax = 32 << 20

	// fileHead begins a file. It is as long as the head of a snapshot, and frames follow in the same way.
	fileHead = "holdfast auditlog\n\x01\x00\x00\x00"
	dayMs    = 24 * 3_600_000
)

// Archive has the older changes of the audit log of a shard or of the directory. The zero value is empty.
type Archive struct {
	waiting      []*query.AuditRecord // for the next file
	waitingBytes int
	files        []*File // replaced, never changed

	day   int64          // since 1970, in UTC
	spent map[string]int // bytes of that day, by organization
	// counts stand for the records that were not kept on that day. They are sorted by compareCounts, and replaced, never changed.
	counts []*query.AuditRecord
}

// File is a part of an Archive. It never changes.
type File struct {
	Hash [32]byte // SHA-256 of the content
	// Data is the content until a quorum of the nodes has it on disk, and then nil.
	Data  []byte
	spans []span // sorted by event and organization
}

// span is the time from the first record of an event and an organization in a file to the last.
type span struct {
	event           holdfast.EventID
	organization    string
	firstMs, lastMs int64
}

func storedBytes(r *query.AuditRecord) int {
	return 32 + len(r.Author) + len(r.Command) + len(r.Before)
}

// Add takes a record that the log has dropped at the time nowMs, and reports whether that has completed a file. It only
// counts refused commands, which have changed nothing, and what exceeds DayBytesMax.
func (a *Archive) Add(r *query.AuditRecord, nowMs int64) (hasNewFile bool) {
	if day := nowMs / dayMs; day != a.day || a.spent == nil {
		a.day = day
		a.spent = map[string]int{}
		for _, count := range a.counts {
			a.wait(count)
		}
		a.counts = nil
	}
	if spent := a.spent[r.Organization] + storedBytes(r); r.Outcome == holdfast.OK && spent <= DayBytesMax {
		a.spent[r.Organization] = spent
		a.wait(r)
	} else {
		a.count(r)
	}
	if a.waitingBytes < FileBytes {
		return false
	}
	a.files = append(slices.Clip(a.files), newFile(a.waiting))
	a.waiting = nil
	a.waitingBytes = 0
	return true
}

func (a *Archive) wait(r *query.AuditRecord) {
	a.waiting = append(a.waiting, r)
	a.waitingBytes += storedBytes(r)
}

func newFile(records []*query.AuditRecord) *File {
	content := bytes.NewBuffer(append(make([]byte, 0, FileBytes+FileBytes/8), fileHead...)) // growing it costs more than filling it
	c := wire.NewWriter(content)
	wire.Records(c, 1, records, recordFields, nil)
	_, _ = c.Finish() // a buffer does not fail
	f := &File{Hash: sha256.Sum256(content.Bytes()), Data: content.Bytes()}
	for _, r := range records {
		own := span{eventOf(r), r.Organization, r.WallMs, r.WallMs}
		at, found := slices.BinarySearchFunc(f.spans, own, span.compare)
		if !found {
			f.spans = slices.Insert(f.spans, at, own)
		}
		f.spans[at].firstMs = min(f.spans[at].firstMs, r.WallMs)
		f.spans[at].lastMs = max(f.spans[at].lastMs, r.WallMs)
	}
	return f
}

func (s span) compare(other span) int {
	return cmp.Or(cmp.Compare(s.event, other.event), cmp.Compare(s.organization, other.organization))
}

// ReadFile returns the records in the content of a file.
func ReadFile(content []byte) (records []*query.AuditRecord, _ error) {
	frames, ok := bytes.CutPrefix(content, []byte(fileHead))
	if !ok {
		return nil, errors.New("not a file of the audit log")
	}
	c := wire.NewReader(bytes.NewReader(frames))
	wire.Records(c, 1, nil, recordFields, func(r query.AuditRecord) { records = append(records, &r) })
	_, err := c.Finish()
	return records, err
}

// Files returns all files, the oldest first. The caller must not change the slice.
func (a *Archive) Files() []*File { return a.files }

// DropData deletes the content of a file from the archive, and returns it. It returns false if there is no such file.
func (a *Archive) DropData(hash [32]byte) (data []byte, found bool) {
	at := slices.IndexFunc(a.files, func(f *File) bool { return f.Hash == hash })
	if at < 0 {
		return nil, false
	}
	data = a.files[at].Data
	a.files = slices.Clone(a.files)
	a.files[at] = &File{Hash: hash, spans: a.files[at].spans}
	return data, true
}

// IsEmpty reports whether the archive has never taken a record.
func (a *Archive) IsEmpty() bool { return len(a.waiting)+len(a.files)+len(a.counts) == 0 }

// Freeze returns a read-only copy that later changes do not affect.
func (a *Archive) Freeze() Archive {
	frozen := *a
	frozen.spent = maps.Clone(a.spent)
	frozen.counts = slices.Clone(a.counts)
	return frozen
}

// Fields stores the archive in a snapshot.
func (a *Archive) Fields(c *wire.Codec) {
	wire.Records(c, 1, a.waiting, recordFields, func(r query.AuditRecord) { a.wait(&r) })
	wire.Records(c, 2, a.files, (*File).fields, func(f File) { a.files = append(a.files, &f) })
	wire.Int(c, 3, &a.day)
	organizations := slices.Sorted(maps.Keys(a.spent))
	if c.Reading() {
		a.spent = map[string]int{}
	}
	c.Repeat(4, len(organizations), func(i int) {
		var name string
		var spent int
		if c.Writing() {
			name = organizations[i]
			spent = a.spent[name]
		}
		wire.Text(c, 1, &name)
		wire.Int(c, 2, &spent)
		if c.Reading() {
			a.spent[name] = spent
		}
	})
	wire.Records(c, 5, a.counts, recordFields, func(r query.AuditRecord) { a.counts = append(a.counts, &r) })
}

// Encode returns the archive for a snapshot that is not made of fields, or nil if it is empty.
func (a *Archive) Encode() []byte {
	if a.IsEmpty() {
		return nil
	}
	var content bytes.Buffer
	c := wire.NewWriter(&content)
	a.Fields(c)
	_, _ = c.Finish() // a buffer does not fail
	return content.Bytes()
}

// DecodeArchive reads what Encode has returned.
func DecodeArchive(content []byte) (a Archive, err error) {
	if len(content) > 0 {
		c := wire.NewReader(bytes.NewReader(content))
		a.Fields(c)
		_, err = c.Finish()
	}
	return a, err
}

func (f *File) fields(c *wire.Codec) {
	c.Fixed(1, f.Hash[:])
	c.Bytes(2, &f.Data)
	wire.List(c, 3, &f.spans, func(s *span, c *wire.Codec) {
		wire.Uint(c, 1, &s.event)
		wire.Int(c, 2, &s.firstMs)
		wire.Int(c, 3, &s.lastMs)
		wire.Text(c, 4, &s.organization)
	})
}
