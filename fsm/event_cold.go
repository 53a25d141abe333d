package fsm

import (
	"cmp"
	"fmt"
	"slices"
	"sync"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/query"
	"github.com/holdfast-db/holdfast/internal/state/wire"
)

// This file has what stays in the state of an offloaded show. event_offload.go has the commands.

// ColdShow is an offloaded show. An event without other dates is a show too, and so is a deleted draft. A record is
// replaced, never changed.
type ColdShow struct {
	Event       holdfast.EventID  // the date with the lowest id
	Dates       int               // how many the export has
	Sold        int               // units, on all dates
	OffloadedMs int64             // wall clock of the OffloadEvent command
	key         eventspec.ShowKey // zero for a deleted draft
	hasExport   bool              // the state has all of the export, so that File may have to build it
	file        func() *ColdFile  // always returns the same

	// leftRequests says that the show's requestOutcomes have stayed in the shard, where they expire as usual.
	leftRequests bool
	// Unless hasExport, parts is the Data of File, whose pieces are joined only when somebody asks for it.
	hash  [32]byte
	parts [][]byte
}

// File returns the show's export, or nil if c is nil. It is safe for concurrent use. The first call after an offload
// builds the export, which can take seconds, and other calls wait for that. So do not hold the shard's lock meanwhile.
// Like Apply, it panics if the show's records are inconsistent.
func (c *ColdShow) File() *ColdFile {
	if c == nil {
		return nil
	}
	return c.file()
}

// withFile returns a copy of the record whose export is the file with this hash, of which the state has the given parts.
func (c *ColdShow) withFile(hash [32]byte, parts [][]byte) *ColdShow {
	next := *c
	next.hasExport = false
	next.hash = hash
	next.parts = parts
	file := &ColdFile{Event: c.Event, Dates: c.Dates, Hash: hash}
	next.file = sync.OnceValue(func() *ColdFile {
		file.Data = slices.Concat(parts...)
		return file
	})
	return &next
}

// withExport returns a copy of the record that has all of the export. An export in the state always has the bytes that
// this build writes, so that replicas agree on it whether they have replayed the log or converted a snapshot.
func (c *ColdShow) withExport(shard holdfast.ShardID, exported func() *state) *ColdShow {
	next := *c
	next.hasExport = true
	next.parts = nil
	next.file = sync.OnceValue(func() *ColdFile { return newColdFile(exported(), shard) })
	return &next
}

// ColdFile describes the export of a ColdShow. It must not be modified.
type ColdFile struct {
	Event holdfast.EventID // as in ColdShow; 0 for a file of the audit log
	Dates int              // as in ColdShow
	Hash  [32]byte         // SHA-256 of the export
	// Data is as much of the export's beginning as the state has: all of it until the offload is finished, and later
	// the parts that a reload has brought so far.
	Data []byte
}

// Export returns the show's export if the state has all of it, and otherwise nil.
func (c *ColdFile) Export() []byte {
	if !isWholeSnapshot(c.Data) {
		return nil
	}
	return c.Data
}

// coldDate is what lists and reads across events need of one date of a ColdShow.
type coldDate struct {
	Event holdfast.EventID
	show  holdfast.EventID // ColdShow.Event
	Listing
	closedMs int64 // wall clock since which the sale is known to be closed
	facts    eventFacts
	problems coldProblems

	// Like ColdShow.File, these may have to be computed, and are safe for concurrent use.
	attendees func() coldAttendees
	digest    func() uint64 // of the event's records in the index across events, which Check cannot compute anew
}

func (c *ColdShow) id() holdfast.EventID { return c.Event }
func (c *coldDate) id() holdfast.EventID { return c.Event }

// coldTable is sorted by id. It is immutable, so it can be shared with concurrent readers.
type coldTable[T interface{ id() holdfast.EventID }] []T

func (t coldTable[T]) search(id holdfast.EventID) (int, bool) {
	return slices.BinarySearchFunc(t, id, func(c T, id holdfast.EventID) int { return cmp.Compare(c.id(), id) })
}

// of returns the record with an id, or nil.
func (t coldTable[T]) of(id holdfast.EventID) (record T) {
	if i, found := t.search(id); found {
		record = t[i]
	}
	return record
}

// with adds or replaces records, which must be sorted by id.
func (t coldTable[T]) with(records ...T) coldTable[T] {
	next := make(coldTable[T], 0, len(t)+len(records))
	for _, record := range records {
		i, found := t.search(record.id())
		next = append(next, t[:i]...)
		next = append(next, record)
		if found {
			i++
		}
		t = t[i:]
	}
	return append(next, t...)
}

func (t coldTable[T]) without(matches func(T) bool) coldTable[T] {
	return slices.DeleteFunc(slices.Clone(t), matches)
}

// canAppend reports whether a record with this id may come next in a snapshot.
func (t coldTable[T]) canAppend(id holdfast.EventID) bool {
	at, _ := t.search(id)
	return id != 0 && at == len(t)
}

// Cold returns the offloaded show that has this date, or nil if the event is in memory or not on this shard.
func (m *Machine) Cold(id holdfast.EventID) *ColdShow {
	if date := m.state.coldDates.of(id); date != nil {
		return m.state.coldShows.of(date.show)
	}
	return nil
}

// coldShowOf returns the offloaded show to which an event with this description would belong, or nil.
func (m *Machine) coldShowOf(spec *eventspec.Spec) *ColdShow {
	if dates := m.datesOf(spec); len(dates) > 0 {
		return m.Cold(dates[0])
	}
	return nil
}

// ColdShows returns the offloaded shows, sorted by ColdShow.Event. Neither the slice nor the records ever change.
func (m *Machine) ColdShows() []*ColdShow { return m.state.coldShows }

// coldFiles lists the files of the offloaded shows.
func (s *state) coldFiles() (all []query.ColdFileID) {
	for _, show := range s.coldShows {
		c := show.File()
		all = append(all, query.ColdFileID{Event: c.Event, Hash: c.Hash})
	}
	for _, f := range s.auditFiles() {
		all = append(all, query.ColdFileID{Hash: f.Hash})
	}
	return all
}

// validateCold checks that no show is offloaded in part, or in two exports.
func (s *state) validateCold() error {
	dates := s.datesByShow()
	for _, show := range s.coldShows {
		if show.key.Name != "" && len(dates[show.key]) != show.Dates {
			return fmt.Errorf("the export of the show %q has %d of its %d dates", show.key.Name, show.Dates, len(dates[show.key]))
		}
	}
	return nil
}

func (s *state) coldFields(c *wire.Codec) {
	wire.Records(c, 1, s.coldShows, (*ColdShow).fields, func(show ColdShow) {
		if !s.coldShows.canAppend(show.Event) {
			c.Fail("the offloaded show of %s is invalid or out of order", show.Event)
		}
		s.coldShows = append(s.coldShows, &show)
	})
	wire.Records(c, 2, s.coldDates, (*coldDate).fields, func(date coldDate) {
		show := s.coldShows.of(date.show)
		if show == nil || !s.coldDates.canAppend(date.Event) {
			c.Fail("the offloaded %s is invalid or out of order", date.Event)
			return
		}
		show.Dates++
		show.File().Dates++
		date.Finished = true
		s.coldDates = append(s.coldDates, &date)
	})
	for _, show := range s.coldShows {
		if first := s.coldDates.of(show.Event); first == nil || first.show != show.Event {
			c.Fail("the offloaded show of %s lacks that date", show.Event)
		}
	}
}

func (show *ColdShow) fields(c *wire.Codec) {
	file := &ColdFile{}
	if c.Writing() {
		file = show.File()
	}
	wire.Uint(c, 1, &show.Event)
	c.Fixed(2, file.Hash[:])
	wire.Int(c, 3, &show.Sold)
	wire.Int(c, 4, &show.OffloadedMs)
	c.Bytes(5, &file.Data)
	wire.Text(c, 6, &show.key.Organization)
	wire.Text(c, 7, &show.key.Name)
	c.Bool(8, &show.leftRequests)
	if c.Reading() {
		file.Event = show.Event
		show.hash = file.Hash
		show.parts = [][]byte{file.Data}
		show.hasExport = file.Export() != nil
		show.file = func() *ColdFile { return file }
	}
}

func (date *coldDate) fields(c *wire.Codec) {
	var attendees coldAttendees
	var digest uint64
	if c.Writing() {
		attendees = date.attendees()
		digest = date.digest()
	} else {
		date.attendees = func() coldAttendees { return attendees }
		date.digest = func() uint64 { return digest }
	}
	wire.Uint(c, 1, &date.Event)
	wire.Uint(c, 2, &date.show)
	c.Bool(3, &date.Published)
	wire.Int(c, 4, &date.StartsMs)
	wire.Int(c, 5, &date.EndsMs)
	wire.Int(c, 6, &date.closedMs)
	wire.Text(c, 7, &date.Title)
	wire.Text(c, 8, &date.TimeZone)
	wire.Text(c, 9, &date.Venue)
	c.Group(10, func() {
		date.facts.fields(c)
		wire.Uint(c, 8, &digest)
	})
	wire.Uint(c, 11, &date.problems.refundsDue)
	wire.Uint(c, 12, &date.problems.openInvoices)
	wire.Int(c, 13, &date.problems.invoicesDueMs)
	wire.Text(c, 14, &date.ShowTitle)
	c.Bool(15, &date.IsSeason)
	c.Bool(18, &date.DayOnly)
	c.Group(20, func() { attendees.fields(c) })
}
