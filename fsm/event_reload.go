package fsm

import (
	"bytes"
	"crypto/sha256"
	"hash"
	"slices"
	"sync"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/fsm/internal/dedup"
	"github.com/holdfast-db/holdfast/fsm/internal/migrations"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/state/frame"
)

// This file brings an offloaded show back through the log. The leader sends the parts of the export, then a command that
// reserves room for the show (see event_arrival.go), and then one that returns it to memory.

func init() { handle((*Machine).reloadEvent, nil) }

func (m *Machine) reloadEvent(c *command.ReloadEvent) holdfast.Outcome {
	show := m.Cold(c.Event)
	switch {
	case show == nil, show.hasExport && len(c.Data) > 0, !show.hasExport && c.Reserve:
		return holdfast.EventChanged
	case !show.hasExport:
		return m.receiveColdPart(show, c)
	case c.Reserve:
		return m.reserveSlots(show)
	case m.state.reserved.show == show.Event && m.finishArrival(show):
		return holdfast.OK
	}
	return m.adoptColdShow(show)
}

// receivedHash caches the hash of a show's parts.
type receivedHash struct {
	show *ColdShow
	hash hash.Hash
}

// receiveColdPart appends a part to what the state has of the export. It takes time in proportion to the part.
func (m *Machine) receiveColdPart(show *ColdShow, c *command.ReloadEvent) holdfast.Outcome {
	size := 0
	for _, part := range show.parts {
		size += len(part)
	}
	if show.hash != c.Hash || int(c.Offset) != size || size+len(c.Data) > migrations.DataBytesMax {
		return holdfast.EventChanged
	}

	sum := m.received.hash
	if m.received.show != show {
		sum = sha256.New()
		for _, part := range show.parts {
			sum.Write(part)
		}
	}
	sum.Write(c.Data)
	m.received = receivedHash{}
	next := show.withFile(show.hash, append(slices.Clip(show.parts), bytes.Clone(c.Data)))
	switch {
	case !areWholeSnapshot(next.parts, size+len(c.Data)):
		m.received = receivedHash{next, sum}
	case [32]byte(sum.Sum(nil)) != show.hash:
		return holdfast.EventConflict
	case hasCurrentFormat(next.parts):
		next.hasExport = true
		next.parts = nil
		m.openAhead(next)
	default:
		return m.convertColdShow(next)
	}
	m.state.coldShows = m.state.coldShows.with(next)
	return holdfast.OK
}

// areWholeSnapshot is isWholeSnapshot for data of this size in pieces.
func areWholeSnapshot(parts [][]byte, size int) bool {
	before := size - snapshotHeadBytes - frame.LastBytes
	if before < 0 {
		return false
	}
	var last []byte
	for _, part := range slices.Backward(parts) {
		if missing := frame.LastBytes - len(last); missing > 0 {
			last = slices.Concat(part[max(0, len(part)-missing):], last)
		}
	}
	return frame.IsLast(last, before)
}

func hasCurrentFormat(parts [][]byte) bool {
	var head []byte
	for _, part := range parts {
		head = append(head, part[:min(len(part), snapshotHeadBytes-len(head))]...)
	}
	format, err := readHead(bytes.NewReader(head))
	return err == nil && format == snapshotFormat
}

// OpenAhead adds a Job that opens a show's export, unless the state lacks a part of it. Otherwise the next ReloadEvent
// must do that.
func (m *Machine) OpenAhead(id holdfast.EventID) {
	if show := m.Cold(id); show != nil && show.hasExport && show.Event != m.state.reserved.show {
		m.openAhead(show)
	}
}

// openedShow caches the result of ColdFile.Open between the last commands of a reload.
type openedShow struct {
	show *ColdShow
	open func() (*Machine, error) // always returns the same
	job  *Job                     // nil once it is done
}

func (m *Machine) openAhead(show *ColdShow) *openedShow {
	if m.opened != nil && m.opened.show == show {
		return m.opened
	}
	shard := m.shard
	open := sync.OnceValues(func() (*Machine, error) {
		file := show.File()
		return file.Open(shard, file.Data)
	})
	m.opened = &openedShow{show: show, open: open, job: &Job{show: show.Event, prepare: func() { _, _ = open() }}}
	m.output.cold.HasJob = true
	return m.opened
}

// adoptColdShow returns a show to memory in one step.
func (m *Machine) adoptColdShow(show *ColdShow) holdfast.Outcome {
	s := &m.state
	from, err := m.openAhead(show).open()
	m.opened = nil
	if err != nil || m.sharesIDs(from) {
		return holdfast.EventConflict
	}
	if !s.accessCodes.CanAddAll(&from.state.accessCodes) || len(s.events)+show.Dates > eventIndexes {
		return holdfast.EventsFull
	}
	m.finishJobsOf(show.Event)
	m.leaveCold(show, from)
	s.orderIndex.Remove(&from.state.orderIndex)
	s.orderIndex.Remove(indexOfCodes(from.state.codesOf(from.state.events)))
	m.adoptEvents(from)
	return holdfast.OK
}

// leaveCold deletes the records of an offloaded show whose opened export is about to be adopted.
func (m *Machine) leaveCold(show *ColdShow, from *Machine) {
	s := &m.state
	s.coldShows = s.coldShows.without(func(other *ColdShow) bool { return other == show })
	s.coldDates = s.coldDates.without(func(date *coldDate) bool { return date.show == show.Event })
	if show.leftRequests || isDue(show.OffloadedMs+holdfast.IdempotencyKeyLife.Milliseconds(), s.wallMs) {
		from.state.requestOutcomes = dedup.NewRequests()
	}
	for _, date := range from.state.events {
		date.Residence.ReloadedMs = s.wallMs
	}
}
