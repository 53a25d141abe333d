// Package dedup remembers what a shard has recently done, so that retries and late commands get the right answer. It
// has four independent tables:
//
//   - Table: the outcome of each command, by command id, for up to a minute. It covers retries by the client library.
//   - Requests: the outcome of each request, by idempotency key, for a day. It covers a buyer who repeats a request.
//   - Joins: the queue entries of visitors, so that a visitor who joins the queue again gets the same entry.
//   - EndedHolds: whether a hold that no longer exists has expired or was released.
//
// Times are measured on the hold clock, which only log entries advance: see holdfast.Clock.
package dedup

import (
	"encoding/binary"
	"fmt"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/process/invariant"
	"github.com/holdfast-db/holdfast/internal/state/container"
	"github.com/holdfast-db/holdfast/internal/state/wire"
)

// Table is the deduplication table: it keeps the outcome of every command while the command's id is valid, so that a
// retry gets the same outcome.
//
// A command id starts with its expiry time. Outcomes whose ids expire in the same 256 ms interval are stored together,
// in one "window". When that interval is over, the whole window is dropped at once. No outcome is dropped early: if the
// table is full, the shard refuses new commands instead.
//
// A window has an append-only list of outcomes and a hash index. Snapshots store only the lists; the indexes are
// rebuilt from them. List and index together take 26 to 32 bytes per outcome, and the client's ids are valid for 30
// seconds. At 100,000 commands a second, that is 80 to 95 MB. New windows reuse the memory pages of dropped ones.
//
// Clients choose the ids, so an attacker could try to slow the index down with ids whose hashes collide. A secret hash
// seed prevents this (see container.SeedFrom). Choosing many ids with the same expiry time does no harm: it only makes
// one window larger.
type Table struct {
	Capacity int    // maximum number of outcomes; must be the same on all replicas
	count    int    // outcomes in all windows
	seed     uint64 // hash seed; set before the first Add

	windows    []window // a ring buffer, indexed by span % windowsMax
	oldestSpan uint64   // the first span that has not expired

	lastWindowLen int    // size of the last dropped window; a size hint for new indexes
	newestSpan    uint64 // span of the newest window
	entryPool     *container.Pool[byte]
	indexPool     *container.Pool[uint64]
}

// window holds the outcomes of all commands whose ids expire in the same 256 ms span.
type window struct {
	span    uint64 // the span's number; meaningless while the window is empty
	entries container.Array[entry]
	index   container.Index[entrySlot] // by command id
}

// entrySlot is a position in window.entries, from 1.
type entrySlot uint32

// An entry is the record of one command and its outcome.
type entry struct {
	idSuffix    [idSuffixBytes]byte // the command id without its first five bytes, which are the span
	outcome     holdfast.Outcome
	fingerprint uint32
}

const (
	idSuffixBytes = 16 - 5
	spanMs        = 256
	windowsMax    = 256

	// entryBytes is the size of an entry. The hash index needs about as many bytes again for each entry.
	entryBytes = 16
	// spareBytes limits how much freed memory a pool keeps for reuse: as much as is in use, plus spareBytes.
	spareBytes = 4 << 20
)

// Command ids are grouped by expiry time, in steps of 256 ms. This fails to compile if the ring buffer Table.windows is
// too short to hold a group for every expiry time that a valid id can have.
const _ = uint(windowsMax - (holdfast.CommandValidityMax/1_000_000/spanMs + 2))

// NewTable returns an empty table that can store up to capacity outcomes.
func NewTable(capacity int) Table {
	return Table{
		Capacity:  capacity,
		windows:   make([]window, windowsMax),
		entryPool: &container.Pool[byte]{},
		indexPool: &container.Pool[uint64]{},
	}
}

// SetSeed sets the hash seed. It must be called before the first Add.
func (t *Table) SetSeed(seed uint64) { t.seed = seed }

// Len returns the number of stored command outcomes.
func (t *Table) Len() int { return t.count }

// Full reports whether the table is at capacity. It then refuses new outcomes until old ones expire.
func (t *Table) Full() bool { return t.count >= t.Capacity }

// Find returns the stored outcome of the command with this id. same is true if the stored fingerprint matches, which
// means that the command is a retry and not a different command with the same id.
func (t *Table) Find(id holdfast.CommandID, fingerprint uint32) (outcome holdfast.Outcome, found, same bool) {
	span := spanOf(id)
	if span-t.oldestSpan >= windowsMax { // unsigned underflow makes this true for expired spans too
		return 0, false, false
	}
	w := &t.windows[span%windowsMax]
	idSuffix := [idSuffixBytes]byte(id[5:])
	position := w.index.Find(container.HashID(t.seed, id), func(position entrySlot) bool {
		return w.entries.At(uint32(position)-1).idSuffix == idSuffix
	})
	if position == 0 {
		return 0, false, false
	}
	e := w.entries.At(uint32(position) - 1)
	return e.outcome, true, e.fingerprint == fingerprint
}

// IndexFor returns the hash index that Find would search for this id, or nil if there is none. The state machine uses
// it to load the index into the CPU cache ahead of time.
func (t *Table) IndexFor(id holdfast.CommandID) *container.Cells {
	span := spanOf(id)
	if span-t.oldestSpan >= windowsMax {
		return nil
	}
	return &t.windows[span%windowsMax].index.Cells
}

// Add stores the outcome of a command. The id must be valid and new, and the table must not be full.
func (t *Table) Add(id holdfast.CommandID, fingerprint uint32, outcome holdfast.Outcome) {
	span := spanOf(id)
	if span-t.oldestSpan >= windowsMax || t.Full() {
		invariant.Fail("the outcome of command %s cannot be stored", id)
	}
	w := &t.windows[span%windowsMax]
	n := w.entries.Len()
	if n == 0 {
		w.span = span
		w.entries = container.NewArray[entry](t.entryPool)
		expected := max(t.lastWindowLen, t.windows[t.newestSpan%windowsMax].entries.Len())
		w.index = container.NewIndex[entrySlot](expected+expected/8, t.indexPool)
		t.newestSpan = span
	}
	container.Append(&w.entries, entry{[idSuffixBytes]byte(id[5:]), outcome, fingerprint})
	w.index.Add(container.HashID(t.seed, id), entrySlot(n+1))
	t.count++
}

// Expire drops the outcomes of commands whose ids have expired by the given time, rounded down to a multiple of 256 ms.
func (t *Table) Expire(clock holdfast.Clock) {
	for now := spanAt(clock); t.oldestSpan < now; t.oldestSpan++ {
		if t.count == 0 {
			t.oldestSpan = now
			return
		}
		w := &t.windows[t.oldestSpan%windowsMax]
		if n := w.entries.Len(); n > 0 {
			t.count -= n
			t.lastWindowLen = n
			w.entries.Discard()
			w.index.Discard()
			t.entryPool.Trim((t.count*entryBytes + spareBytes) / container.PageBytes)
			t.indexPool.Trim((t.count*entryBytes + spareBytes) / container.IndexPageBytes)
		}
	}
}

// Freeze returns a read-only copy for a snapshot. Only Write may be called on it. The copy is valid until pin is
// released.
func (t *Table) Freeze(pin *container.Pin) Table {
	frozen := Table{Capacity: t.Capacity, count: t.count, oldestSpan: t.oldestSpan, windows: make([]window, windowsMax)}
	for i := range t.windows {
		if w := &t.windows[i]; w.entries.Len() > 0 {
			frozen.windows[i] = window{span: w.span, entries: container.FreezeArray(&w.entries, pin)}
		}
	}
	return frozen
}

// spanOf returns the expiry time of a command id in units of 256 ms, called spans. The id starts with its expiry time
// in milliseconds, as six big-endian bytes. Dropping the sixth byte divides that time by 256.
func spanOf(id holdfast.CommandID) uint64 {
	return uint64(id[0])<<32 | uint64(id[1])<<24 | uint64(id[2])<<16 | uint64(id[3])<<8 | uint64(id[4])
}

// spanAt divides time into spans of 256 ms, and returns the number of the span that contains clock.
func spanAt(clock holdfast.Clock) uint64 { return uint64(clock) / 1000 / spanMs }

// Check verifies the table and describes each problem that it finds. The first result lists wrong counters, and
// outcomes whose command ids are not valid at the given time. The second lists stored outcomes that Find misses.
func (t *Table) Check(clock holdfast.Clock) (stale, lost []string) {
	count := 0
	first := spanAt(clock)
	last := spanAt(clock.Add(holdfast.CommandValidityMax))
	for i := range t.windows {
		w := &t.windows[i]
		n := w.entries.Len()
		count += n
		if n == 0 {
			continue
		}
		if w.span < first || w.span > last {
			stale = append(stale,
				fmt.Sprintf("%d outcomes of span %d; valid spans are %d to %d", n, w.span, first, last))
		}
		if w.index.Len() != n {
			lost = append(lost, fmt.Sprintf("%d outcomes of span %d, but %d in the index", n, w.span, w.index.Len()))
		}
		for at := range uint32(n) {
			e := w.entries.At(at)
			outcome, found, same := t.Find(entryID(w.span, e), e.fingerprint)
			if !found || !same ||
				outcome != e.outcome {
				lost = append(lost, fmt.Sprintf("outcome %d of span %d is not found", at, w.span))
			}
		}
	}
	if t.count != count || count > t.Capacity {
		stale = append(stale,
			fmt.Sprintf("%d outcomes, but the counter is %d and the limit %d", count, t.count, t.Capacity))
	}
	return stale, lost
}

// entryID rebuilds a command's id from its first five bytes (span) and the rest, which the entry stores.
func entryID(span uint64, e *entry) (id holdfast.CommandID) {
	id = holdfast.CommandID{byte(span >> 32), byte(span >> 24), byte(span >> 16), byte(span >> 8), byte(span)}
	copy(id[len(id)-len(e.idSuffix):], e.idSuffix[:])
	return id
}

// Field is the outcomes as a field of a snapshot. They are grouped by expiry time, and packed in order of arrival within
// a group. clock is the snapshot's hold clock.
func (t *Table) Field(c *wire.Codec, n wire.Number, clock holdfast.Clock) {
	for span := t.oldestSpan; span < t.oldestSpan+windowsMax && c.Writing(); span++ {
		entries := &t.windows[span%windowsMax].entries
		c.Optional(n, entries.Len() > 0, func() {
			wire.Uint(c, 1, &span)
			for i := range uint32(entries.Len()) {
				entries.At(i).pack(c.Pack(2, packedEntryBytes))
			}
		})
	}
	if !c.Reading() {
		return
	}
	t.oldestSpan = spanAt(clock)
	for from := t.oldestSpan; c.At(n); {
		c.Element(n, func() { from = t.readWindow(c, from) + 1 })
	}
}

// readWindow reads the outcomes of one span, which must be at least from, and returns that span.
func (t *Table) readWindow(c *wire.Codec, from uint64) (span uint64) {
	wire.Uint(c, 1, &span)
	if span < from || span-t.oldestSpan >= windowsMax {
		c.Fail("outcomes of span %d after span %d", span, from)
	}
	for item := range c.Unpack(2, packedEntryBytes) {
		e := unpackEntry(item)
		if e.outcome == 0 || t.Full() {
			c.Fail("a command without an outcome, or more than %d outcomes", t.Capacity)
			break
		}
		t.Add(entryID(span, &e), e.fingerprint, e.outcome)
	}
	return span
}

const packedEntryBytes = idSuffixBytes + 1 + 4

func (e *entry) pack(item []byte) {
	*(*[idSuffixBytes]byte)(item) = e.idSuffix
	item[idSuffixBytes] = uint8(e.outcome)
	binary.LittleEndian.PutUint32(item[idSuffixBytes+1:], e.fingerprint)
}

func unpackEntry(item []byte) entry {
	return entry{
		idSuffix:    [idSuffixBytes]byte(item),
		outcome:     holdfast.Outcome(item[idSuffixBytes]),
		fingerprint: binary.LittleEndian.Uint32(item[idSuffixBytes+1:]),
	}
}
