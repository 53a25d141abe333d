package dedup

import (
	"fmt"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/container"
	"github.com/holdfast-db/holdfast/internal/frame"
	"github.com/holdfast-db/holdfast/internal/invariant"
)

// Requests remembers the first outcome of each request with an idempotency key, for holdfast.IdempotencyKeyLife on the
// hold clock. That clock is never faster than real time, so an outage or failover does not shorten this time.
//
// A full table refuses new requests rather than forget old ones early. Two limits keep a few clients from filling it.
// Each buyer may have only PerBuyerMax requests. And refused requests may take only half of the table, because a client
// can cause any number of refusals, whereas the number of seats limits the successful requests.
//
// The requests form a linked list in the order of arrival, which is also the order in which they expire. A request
// takes 64 bytes plus about 12 in the index.
type Requests struct {
	Capacity    int // maximum number of requests; must be the same on all replicas
	PerBuyerMax int // maximum number of requests stored for one buyer

	records        container.Slab[Request]
	oldest, newest uint32 // slots (indexes in records) of the list's two ends; 0 if it is empty
	refusedCount   int    // number of stored requests whose outcome is a refusal

	// The fields below are for lookups, and are not stored in snapshots.
	seed         uint64
	index        container.Index
	countByBuyer map[uint64]int // number of requests, by IdempotencyKey.Buyer
}

// Request records the outcome of a request with an idempotency key.
type Request struct {
	Key            holdfast.IdempotencyKey
	Event          holdfast.EventID
	CommandID      holdfast.CommandID // id of the command that first carried the request
	Fingerprint    [16]byte           // hash of the contents: see command.RequestFingerprint
	Outcome        holdfast.Outcome
	arrivedSeconds uint32 // arrival time on the hold clock, in seconds, rounded up
	nextSlot       uint32 // slot of the next request; 0 for the newest
}

const (
	// RequestsMax is how many requests the table remembers by default: one day of a very large sale, about 300 MB.
	RequestsMax = 4_000_000
	// RequestsPerBuyerMax is the default limit on remembered requests per buyer. A real buyer sends far fewer in a day.
	RequestsPerBuyerMax = 1000

	requestLifeSeconds = uint32(holdfast.IdempotencyKeyLife / 1e9)
)

// NewRequests returns an empty table.
func NewRequests() Requests {
	return Requests{Capacity: RequestsMax, PerBuyerMax: RequestsPerBuyerMax, countByBuyer: map[uint64]int{}}
}

// SetSeed sets the hash seed. It must be called before the first Add.
func (t *Requests) SetSeed(seed uint64) { t.seed = seed }

// Len returns the number of requests.
func (t *Requests) Len() int { return t.records.Len() }

func (t *Requests) hash(key holdfast.IdempotencyKey, event holdfast.EventID) uint64 {
	return container.HashID(t.seed+uint64(event), key)
}

func (t *Requests) find(key holdfast.IdempotencyKey, event holdfast.EventID) uint32 {
	return t.index.Find(t.hash(key, event), func(slot uint32) bool {
		r := t.records.At(slot)
		return r.Key == key && r.Event == event
	})
}

// Find returns the request stored under an idempotency key, or nil if there is none or it has expired.
func (t *Requests) Find(key holdfast.IdempotencyKey, event holdfast.EventID) *Request {
	if slot := t.find(key, event); slot != 0 {
		return t.records.At(slot)
	}
	return nil
}

// Full reports whether the table, or this buyer's share of it, is full.
func (t *Requests) Full(buyer uint64) bool {
	return t.Len() >= t.Capacity || t.countByBuyer[buyer] >= t.PerBuyerMax
}

// FullForRefusals reports whether refused requests fill half of the table, which is their limit. If so, only successful
// requests can be added.
func (t *Requests) FullForRefusals() bool { return t.refusedCount >= t.Capacity/2 }

// Add stores a new request. The table must not be full.
func (t *Requests) Add(r Request, clock holdfast.Clock) {
	if t.Full(r.Key.Buyer()) || r.Outcome != holdfast.OK && t.FullForRefusals() {
		invariant.Fail("a request cannot be remembered, because the table is full")
	}
	r.arrivedSeconds, r.nextSlot = ceilSeconds(clock), 0
	t.insert(r)
}

// insert appends a request to the list.
func (t *Requests) insert(r Request) {
	slot := t.records.Add(r)
	if t.newest != 0 {
		t.records.Edit(t.newest).nextSlot = slot
	} else {
		t.oldest = slot
	}
	t.newest = slot
	t.index.Add(t.hash(r.Key, r.Event), slot)
	t.countByBuyer[r.Key.Buyer()]++
	if r.Outcome != holdfast.OK {
		t.refusedCount++
	}
}

// CopyEvents copies the requests of the given events from another table, when an event moves between shards. fromClock
// is the other table's current hold clock, and clock is this table's.
//
// The copies keep their arrival times only if the clocks are equal and this table is empty. Otherwise they count as
// having arrived now, because times on different clocks cannot be compared, and because the table must stay sorted by
// arrival time.
func (t *Requests) CopyEvents(from *Requests, events map[holdfast.EventID]bool, fromClock, clock holdfast.Clock) {
	restartRetention := fromClock != clock || t.Len() > 0
	for slot := from.oldest; slot != 0; slot = from.records.At(slot).nextSlot {
		r := *from.records.At(slot)
		if restartRetention {
			r.arrivedSeconds = ceilSeconds(clock)
		}
		if r.nextSlot = 0; events[r.Event] && t.find(r.Key, r.Event) == 0 {
			t.insert(r)
		}
	}
}

// ceilSeconds rounds a time up to seconds.
func ceilSeconds(clock holdfast.Clock) uint32 { return uint32((clock + 999_999) / 1_000_000) }

// Expire drops the requests whose retention period has passed.
func (t *Requests) Expire(clock holdfast.Clock) {
	now := uint32(clock / 1_000_000)
	for t.oldest != 0 {
		slot := t.oldest
		r := *t.records.At(slot)
		if now < r.arrivedSeconds+requestLifeSeconds {
			return
		}
		if t.oldest = r.nextSlot; t.oldest == 0 {
			t.newest = 0
		}
		t.index.Remove(t.hash(r.Key, r.Event), slot)
		t.records.Remove(slot)
		if buyer := r.Key.Buyer(); t.countByBuyer[buyer] > 1 {
			t.countByBuyer[buyer]--
		} else {
			delete(t.countByBuyer, buyer)
		}
		if r.Outcome != holdfast.OK {
			t.refusedCount--
		}
	}
}

// Freeze returns a read-only copy for a snapshot. Only Len and Write may be called on it.
func (t *Requests) Freeze(pin *container.Pin) Requests {
	return Requests{records: t.records.Freeze(pin), oldest: t.oldest}
}

// Write writes the requests to a snapshot, oldest first. This order keeps the snapshot's bytes independent of where
// each request is stored in memory.
func (t *Requests) Write(f *frame.Writer) {
	f.U32(uint32(t.Len()))
	for slot := t.oldest; slot != 0; slot = t.records.At(slot).nextSlot {
		r := t.records.At(slot)
		f.Record()
		f.Bytes(r.Key[:])
		f.U32(uint32(r.Event))
		f.Bytes(r.CommandID[:])
		f.Bytes(r.Fingerprint[:])
		f.U8(uint8(r.Outcome))
		f.U32(r.arrivedSeconds)
	}
}

// Read restores the table from snapshot data that was produced by Write.
func (t *Requests) Read(f *frame.Reader) {
	last := uint32(0)
	for range f.Count("requests", t.Capacity) {
		r := Request{
			Key:            f.ID(),
			Event:          holdfast.EventID(f.U32()),
			CommandID:      f.ID(),
			Fingerprint:    f.ID(),
			Outcome:        holdfast.Outcome(f.U8()),
			arrivedSeconds: f.U32(),
		}
		if !r.Outcome.Remembered() || r.Outcome == 0 || r.arrivedSeconds < last || t.find(r.Key, r.Event) != 0 {
			f.Fail(
				"a request with outcome %d of second %d after one of second %d, or with a key that another one has",
				r.Outcome,
				r.arrivedSeconds,
				last,
			)
		}
		if f.Failed() {
			return
		}
		last = r.arrivedSeconds
		t.insert(r)
	}
}

// Check verifies the table and returns a description of each problem, in two lists: stale for requests that should have
// expired, and lost for errors in the table's index and counters.
func (t *Requests) Check(clock holdfast.Clock) (stale, lost []string) {
	count, refused, buyers := 0, 0, map[uint64]int{}
	for slot := t.oldest; slot != 0; slot = t.records.At(slot).nextSlot {
		r := t.records.At(slot)
		if count++; r.Outcome != holdfast.OK {
			refused++
		}
		buyers[r.Key.Buyer()]++
		if uint32(clock/1_000_000) >= r.arrivedSeconds+requestLifeSeconds {
			stale = append(stale, fmt.Sprintf("a request of second %d at %d", r.arrivedSeconds, clock))
		}
		if t.find(r.Key, r.Event) != slot {
			lost = append(lost, fmt.Sprintf("the request in slot %d is not found", slot))
		}
	}
	if count != t.Len() || count != t.index.Len() || refused != t.refusedCount || len(buyers) != len(t.countByBuyer) {
		lost = append(
			lost,
			fmt.Sprintf(
				"%d requests of %d buyers, %d refused, but there are %d records, %d in the index, %d buyers and %d refused",
				count,
				len(buyers),
				refused,
				t.Len(),
				t.index.Len(),
				len(t.countByBuyer),
				t.refusedCount,
			),
		)
	}
	for buyer, n := range buyers {
		if t.countByBuyer[buyer] != n {
			lost = append(lost, fmt.Sprintf("%d requests of a buyer are counted as %d", n, t.countByBuyer[buyer]))
		}
	}
	return stale, lost
}
