package fsm

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/fsm/internal/migrations"
	"github.com/holdfast-db/holdfast/internal/protocol/query"
	"github.com/holdfast-db/holdfast/internal/state/frame"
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
	file        func() *ColdFile  // always returns the same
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

// withData returns a copy of the record that has this much of the export.
func (c *ColdShow) withData(data []byte) *ColdShow {
	file := *c.File()
	file.Data = data
	next := *c
	next.file = func() *ColdFile { return &file }
	return &next
}

// ColdFile describes the export of a ColdShow. It must not be modified.
type ColdFile struct {
	Event holdfast.EventID // as in ColdShow
	Dates int              // as in ColdShow
	Hash  [32]byte         // SHA-256 of the export
	Bytes int              // length of the export
	// Data is as much of the export's beginning as the state has: all of it until the offload is finished, and later
	// the parts that a reload has brought so far.
	Data []byte
}

// Export returns the show's export if the state has all of it, and otherwise nil.
func (c *ColdFile) Export() []byte {
	if len(c.Data) < c.Bytes {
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
	indexed  indexedEvent
	problems coldProblems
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
		all = append(all, query.ColdFileID{Event: c.Event, Hash: c.Hash, Bytes: uint32(c.Bytes)})
	}
	return all
}

// writeCold writes nothing if no show is offloaded.
func (s *state) writeCold(f *frame.Writer) {
	if len(s.coldShows) == 0 && len(s.coldDates) == 0 {
		return
	}
	f.Begin(partCold)
	f.U32(uint32(len(s.coldShows)))
	for _, show := range s.coldShows {
		show.write(f)
	}
	f.Record()
	f.U32(uint32(len(s.coldDates)))
	for _, date := range s.coldDates {
		date.write(f)
	}
}

func (s *state) readCold(f *frame.Reader) {
	for range f.Count("offloaded shows", holdfast.EventsMax) {
		show := readColdShow(f)
		if !s.coldShows.canAppend(show.Event) {
			f.Fail("the offloaded show of %s is invalid or out of order", show.Event)
		}
		if f.Failed() {
			return
		}
		s.coldShows = append(s.coldShows, show)
	}
	for range f.Count("offloaded events", holdfast.EventsMax) {
		date := readColdDate(f)
		show := s.coldShows.of(date.show)
		if show == nil || !s.coldDates.canAppend(date.Event) {
			f.Fail("the offloaded %s is invalid or out of order", date.Event)
		}
		if f.Failed() {
			return
		}
		show.Dates++
		show.File().Dates++
		s.coldDates = append(s.coldDates, date)
	}
	for _, show := range s.coldShows {
		if first := s.coldDates.of(show.Event); first == nil || first.show != show.Event {
			f.Fail("the offloaded show of %s lacks that date", show.Event)
		}
	}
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

func (c *ColdShow) write(f *frame.Writer) {
	file := c.File()
	f.Record()
	f.U32(uint32(c.Event))
	f.Bytes(file.Hash[:])
	f.U32(uint32(file.Bytes))
	f.U32(uint32(c.Sold))
	f.U64(uint64(c.OffloadedMs))
	f.U32(uint32(len(file.Data)))
	f.Long(file.Data)
	f.Text(c.key.Organization)
	f.Text(c.key.Name)
}

func readColdShow(f *frame.Reader) *ColdShow {
	file := &ColdFile{Event: holdfast.EventID(f.U32())}
	c := &ColdShow{Event: file.Event, file: func() *ColdFile { return file }}
	f.Bytes(file.Hash[:])
	file.Bytes = f.Count("bytes of an export", migrations.DataBytesMax)
	c.Sold = int(f.U32())
	c.OffloadedMs = int64(f.U64())
	file.Data = f.Long(f.Count("bytes of an export", file.Bytes))
	c.key.Organization = f.Text(holdfast.SpecBytesMax)
	c.key.Name = f.Text(holdfast.SpecBytesMax)
	return c
}

func (c *coldDate) write(f *frame.Writer) {
	f.Record()
	f.U32(uint32(c.Event))
	f.U32(uint32(c.show))
	f.Bool(c.Published)
	f.U64(uint64(c.StartsMs))
	f.U64(uint64(c.EndsMs))
	f.U64(uint64(c.closedMs))
	f.Text(c.Title)
	f.Text(c.TimeZone)
	f.Text(c.Venue)
	c.indexed.write(f)
	f.U32(c.problems.refundsDue)
	f.U32(c.problems.openInvoices)
	f.U64(uint64(c.problems.invoicesDueMs))
}

func readColdDate(f *frame.Reader) *coldDate {
	c := &coldDate{Event: holdfast.EventID(f.U32())}
	c.show = holdfast.EventID(f.U32())
	c.Published = f.Bool()
	c.Finished = true
	c.StartsMs = int64(f.U64())
	c.EndsMs = int64(f.U64())
	c.closedMs = int64(f.U64())
	c.Title = f.Text(holdfast.SpecBytesMax)
	c.TimeZone = f.Text(holdfast.SpecBytesMax)
	c.Venue = f.Text(holdfast.SpecBytesMax)
	c.indexed.read(f)
	c.problems = coldProblems{refundsDue: f.U32(), openInvoices: f.U32(), invoicesDueMs: int64(f.U64())}
	return c
}
