// Package dedup remembers recent results, so that retries and late commands get the right answer. Table keeps the
// outcome of every command while its id is valid: a retry gets the same outcome and changes nothing. EndedHolds keeps
// how the latest holds ended, so that a command for an ended hold gets the reason. Requests keeps the first outcome of
// each request with an idempotency key. Joins keeps the queue entries of visitors who joined with such a key.
package dedup

import (
	"fmt"

	"github.com/holdfast-db/holdfast"
	"github.com/holdfast-db/holdfast/fsm/container"
	"github.com/holdfast-db/holdfast/fsm/frame"
	"github.com/holdfast-db/holdfast/fsm/invariant"
)

// Table is the deduplication table: it keeps the outcome of every command while the command's id is valid, so that a
// retry gets the same outcome.
//
// Each id contains its expiry time: the hold clock is divided into spans of 256 ms, and the id's first five bytes say
// in which span it expires. Outcomes that expire in the same span are stored together in a "window", which is dropped
// when the span is over. No outcome is dropped early: a full table refuses new commands before they are executed.
//
// A window has an append-only list of outcomes and a hash index. Snapshots store only the lists; the indexes are
// rebuilt from them. List and index together take 26 to 32 bytes per outcome, or 80 to 95 MB at 100,000 commands a
// second, whose ids the client makes valid for 30 seconds. New windows reuse the pages of dropped ones.
//
// Clients choose the ids, so an attacker could try to choose ids with equal hashes; the secret seed prevents this (see
// container.SeedFrom). Many ids with the same expiry time only make one window larger, up to the limit of the table.
type Table struct {
	Capacity int    // capacity; must be the same on all replicas
	count    int    // outcomes in all windows
	seed     uint64 // hash seed; set before the first Add

	windows    []window // a ring buffer, indexed by span % windowsMax
	oldestSpan uint64   // the first span that has not expired

	lastWindowLen int    // size of the last dropped window; a size hint for new indexes
	newestSpan    uint64 // span of the newest window
	entryPool     *container.Pool[entry]
	indexPool     *container.Pool[uint64]
}

// window holds the outcomes of all commands whose ids expire in the same 256 ms span.
type window struct {
	span    uint64 // the span's number; meaningless while the window is empty
	entries container.Array[entry]
	index   container.Index // maps a command id to its position in entries plus one
}

// entry is what is stored for one command.
type entry struct {
	idSuffix    [idSuffixBytes]byte // the command id without its first five bytes, which are the span
	outcome     holdfast.Outcome
	fingerprint uint32
}

const (
	idSuffixBytes = 16 - 5
	spanMs        = 256
	windowsMax    = 256

	// entryBytes is the size of an entry, and about the size of its share of the index.
	entryBytes = 16
	// spareBytes limits the page pools: each keeps at most as much memory as is in use, plus this amount.
	spareBytes = 4 << 20
)

// Compile-time check: the ring has room for every span in which a valid id can expire, including the current one.
const _ = uint(windowsMax - (holdfast.CommandValidityMax/1_000_000/spanMs + 2))

// NewTable returns an empty table that can store up to max outcomes.
func NewTable(max int) Table {
	return Table{
		Capacity:  max,
		windows:   make([]window, windowsMax),
		entryPool: &container.Pool[entry]{},
		indexPool: &container.Pool[uint64]{},
	}
}

// SetSeed sets the hash seed. It must be called before the first Add.
func (m *Table) SetSeed(seed uint64) { m.seed = seed }

// Len returns the number of outcomes.
func (m *Table) Len() int { return m.count }

// Full reports whether the table refuses new outcomes until a window is dropped.
func (m *Table) Full() bool { return m.count >= m.Capacity }

// Find returns the stored outcome of the command with this id. same is true if the stored fingerprint matches, which
// means that the command is a retry and not a different command with the same id.
func (m *Table) Find(id holdfast.CommandID, fingerprint uint32) (outcome holdfast.Outcome, found, same bool) {
	span := spanOf(id)
	if span-m.oldestSpan >= windowsMax { // unsigned underflow makes this true for expired spans too
		return 0, false, false
	}
	w := &m.windows[span%windowsMax]
	idSuffix := [idSuffixBytes]byte(id[5:])
	position := w.index.Find(container.HashID(m.seed, id), func(position uint32) bool { return w.entries.At(position-1).idSuffix == idSuffix })
	if position == 0 {
		return 0, false, false
	}
	e := w.entries.At(position - 1)
	return e.outcome, true, e.fingerprint == fingerprint
}

// IndexFor returns the index that Find searches for an id, or nil if there is none.
func (m *Table) IndexFor(id holdfast.CommandID) *container.Index {
	span := spanOf(id)
	if span-m.oldestSpan >= windowsMax {
		return nil
	}
	return &m.windows[span%windowsMax].index
}

// Add stores the outcome of a command. The id must be valid and new, and the table must not be full.
func (m *Table) Add(id holdfast.CommandID, fingerprint uint32, outcome holdfast.Outcome) {
	span := spanOf(id)
	if span-m.oldestSpan >= windowsMax || m.Full() {
		invariant.Fail("the outcome of command %s cannot be stored", id)
	}
	w := &m.windows[span%windowsMax]
	n := w.entries.Len()
	if n == 0 {
		w.span = span
		w.entries = container.NewArray(m.entryPool)
		expected := max(m.lastWindowLen, m.windows[m.newestSpan%windowsMax].entries.Len())
		w.index = container.NewIndex(expected+expected/8, m.indexPool)
		m.newestSpan = span
	}
	w.entries.Grow(n + 1)
	*w.entries.Edit(uint32(n)) = entry{[idSuffixBytes]byte(id[5:]), outcome, fingerprint}
	w.index.Add(container.HashID(m.seed, id), uint32(n+1))
	m.count++
}

// Expire drops the windows whose span is over at clock.
func (m *Table) Expire(clock holdfast.Clock) {
	for now := spanAt(clock); m.oldestSpan < now; m.oldestSpan++ {
		if m.count == 0 {
			m.oldestSpan = now
			return
		}
		w := &m.windows[m.oldestSpan%windowsMax]
		if n := w.entries.Len(); n > 0 {
			m.count -= n
			m.lastWindowLen = n
			w.entries.Discard()
			w.index.Discard()
			m.entryPool.Trim((m.count*entryBytes + spareBytes) / container.PageBytes)
			m.indexPool.Trim((m.count*entryBytes + spareBytes) / container.IndexPageBytes)
		}
	}
}

// Freeze returns a read-only copy for a snapshot. Only Write may be called on it. Its memory stays unchanged until l is
// released.
func (m *Table) Freeze(l *container.Pin) Table {
	frozen := Table{Capacity: m.Capacity, count: m.count, oldestSpan: m.oldestSpan, windows: make([]window, windowsMax)}
	for i := range m.windows {
		if w := &m.windows[i]; w.entries.Len() > 0 {
			frozen.windows[i] = window{span: w.span, entries: w.entries.Freeze(l)}
		}
	}
	return frozen
}

// spanOf returns the number of the 256 ms span in which an id expires. It is stored in the id's first five bytes.
func spanOf(id holdfast.CommandID) uint64 {
	return uint64(id[0])<<32 | uint64(id[1])<<24 | uint64(id[2])<<16 | uint64(id[3])<<8 | uint64(id[4])
}

// spanAt returns the number of the 256 ms span that contains the given time.
func spanAt(clock holdfast.Clock) uint64 { return uint64(clock) / 1000 / spanMs }

// Write writes the table to a snapshot: the windows in order of expiry, each with its outcomes in order of arrival.
func (m *Table) Write(f *frame.Writer) {
	f.U32(uint32(m.count))
	for span := m.oldestSpan; span < m.oldestSpan+windowsMax; span++ {
		entries := &m.windows[span%windowsMax].entries
		if entries.Len() == 0 {
			continue
		}
		f.Record()
		f.U64(span)
		f.U32(uint32(entries.Len()))
		for i := range uint32(entries.Len()) {
			e := entries.At(i)
			f.Record()
			f.Bytes(e.idSuffix[:])
			f.U8(uint8(e.outcome))
			f.U32(e.fingerprint)
		}
	}
}

func (m *Table) Read(f *frame.Reader, clock holdfast.Clock) {
	m.oldestSpan = spanAt(clock)
	total := f.Count("outcomes", m.Capacity)
	for from := m.oldestSpan; m.count < total && !f.Failed(); {
		span, n := f.U64(), f.Count("outcomes of one span", total-m.count)
		if span < from || span-m.oldestSpan >= windowsMax || n == 0 {
			f.Fail("%d outcomes of span %d after span %d", n, span, from)
			return
		}
		from = span + 1
		m.lastWindowLen = min(n, 1<<20) // size hint for the next index; capped in case n is corrupt
		for range n {
			e := entry{idSuffix: [idSuffixBytes]byte(f.Take(idSuffixBytes)), outcome: holdfast.Outcome(f.U8()), fingerprint: f.U32()}
			if e.outcome == 0 {
				f.Fail("a command without an outcome")
			}
			if f.Failed() {
				return
			}
			m.Add(entryID(span, &e), e.fingerprint, e.outcome)
		}
	}
}

// Check verifies the table and returns two lists of problems. The first has wrong counters, and windows whose ids are
// not valid at clock. The second has stored outcomes that Find fails to return.
func (m *Table) Check(clock holdfast.Clock) (stale, lost []string) {
	count, first, last := 0, spanAt(clock), spanAt(clock.Add(holdfast.CommandValidityMax))
	for i := range m.windows {
		w := &m.windows[i]
		n := w.entries.Len()
		if count += n; n == 0 {
			continue
		}
		if w.span < first || w.span > last {
			stale = append(stale, fmt.Sprintf("%d outcomes of span %d; valid spans are %d to %d", n, w.span, first, last))
		}
		if w.index.Len() != n {
			lost = append(lost, fmt.Sprintf("%d outcomes of span %d, but %d in the index", n, w.span, w.index.Len()))
		}
		for at := range uint32(n) {
			e := w.entries.At(at)
			if outcome, found, same := m.Find(entryID(w.span, e), e.fingerprint); !found || !same || outcome != e.outcome {
				lost = append(lost, fmt.Sprintf("outcome %d of span %d is not found", at, w.span))
			}
		}
	}
	if m.count != count || count > m.Capacity {
		stale = append(stale, fmt.Sprintf("%d outcomes, but the counter is %d and the limit %d", count, m.count, m.Capacity))
	}
	return stale, lost
}

// entryID restores the id of a stored command.
func entryID(span uint64, e *entry) (id holdfast.CommandID) {
	id = holdfast.CommandID{byte(span >> 32), byte(span >> 24), byte(span >> 16), byte(span >> 8), byte(span)}
	copy(id[len(id)-len(e.idSuffix):], e.idSuffix[:])
	return id
}
