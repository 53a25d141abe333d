package dedup

import (
	"fmt"

	"github.com/holdfast-db/holdfast"
	"github.com/holdfast-db/holdfast/fsm/container"
	"github.com/holdfast-db/holdfast/fsm/frame"
	"github.com/holdfast-db/holdfast/fsm/invariant"
)

// Requests remembers the first outcome of each request with an idempotency key, for holdfast.IdempotencyKeyLife on the
// hold clock. That clock is never faster than real time, so an outage or failover does not shorten this time.
//
// A full table refuses new requests rather than forget old ones early. To keep a few clients from filling it, there is
// a limit per buyer and a limit on refused requests. Refused requests need their own limit because a client can cause
// any number of them, whereas successful ones are limited by the seats and the rules of the sale.
//
// The requests form a list in the order of arrival, which is also the order in which they expire. A request takes 56
// bytes plus about 12 in the index.
type Requests struct {
	Capacity    int // capacity; must be the same on all replicas
	PerBuyerMax int // maximum number of requests stored for one buyer

	records        container.Slab[Request]
	oldest, newest uint32 // slots at the two ends of the list; 0 if it is empty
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
	Fingerprint    uint32             // checksum of the contents: see command.FingerprintWithoutID
	Outcome        holdfast.Outcome
	arrivedSeconds uint32 // arrival time on the hold clock, in seconds, rounded up
	nextSlot       uint32 // slot of the next request; 0 for the newest
}

const (
	// RequestsMax is the default capacity. It is enough for one day of a very large sale, and takes about 270 MB.
	RequestsMax = 4_000_000
	// RequestsPerBuyerMax is the default limit per buyer. It is far more than a real buyer needs in a day.
	RequestsPerBuyerMax = 1000

	requestLifeSeconds = uint32(holdfast.IdempotencyKeyLife / 1e9)
)

// NewRequests returns an empty table.
func NewRequests() Requests {
	return Requests{Capacity: RequestsMax, PerBuyerMax: RequestsPerBuyerMax, countByBuyer: map[uint64]int{}}
}

// SetSeed sets the hash seed. It must be called before the first Add.
func (q *Requests) SetSeed(seed uint64) { q.seed = seed }

// Len returns the number of requests.
func (q *Requests) Len() int { return q.records.Len() }

func (q *Requests) hash(key holdfast.IdempotencyKey, event holdfast.EventID) uint64 {
	return container.HashID(q.seed+uint64(event), key)
}

func (q *Requests) find(key holdfast.IdempotencyKey, event holdfast.EventID) uint32 {
	return q.index.Find(q.hash(key, event), func(slot uint32) bool {
		r := q.records.At(slot)
		return r.Key == key && r.Event == event
	})
}

// Find returns the request stored under an idempotency key, or nil if there is none or it has expired.
func (q *Requests) Find(key holdfast.IdempotencyKey, event holdfast.EventID) *Request {
	if slot := q.find(key, event); slot != 0 {
		return q.records.At(slot)
	}
	return nil
}

// Full reports whether the table, or this buyer's share of it, is full.
func (q *Requests) Full(buyer uint64) bool {
	return q.Len() >= q.Capacity || q.countByBuyer[buyer] >= q.PerBuyerMax
}

// FullForRefusals reports whether refused requests have used up their half of the table. If so, only successful
// requests can be added.
func (q *Requests) FullForRefusals() bool { return q.refusedCount >= q.Capacity/2 }

// Add stores a new request. The table must not be full.
func (q *Requests) Add(r Request, clock holdfast.Clock) {
	if q.Full(r.Key.Buyer()) || r.Outcome != holdfast.OK && q.FullForRefusals() {
		invariant.Fail("a request cannot be remembered, because the table is full")
	}
	r.arrivedSeconds, r.nextSlot = ceilSeconds(clock), 0
	q.insert(r)
}

// insert appends a request to the list.
func (q *Requests) insert(r Request) {
	slot := q.records.Add(r)
	if q.newest != 0 {
		q.records.Edit(q.newest).nextSlot = slot
	} else {
		q.oldest = slot
	}
	q.newest = slot
	q.index.Add(q.hash(r.Key, r.Event), slot)
	q.countByBuyer[r.Key.Buyer()]++
	if r.Outcome != holdfast.OK {
		q.refusedCount++
	}
}

// CopyEvents copies the requests of the given events from another table. fromClock and clock are the current hold
// clocks of that table and of q. The copies keep their arrival times only if the clocks are equal and q is empty.
// Otherwise their retention period restarts.
func (q *Requests) CopyEvents(from *Requests, events map[holdfast.EventID]bool, fromClock, clock holdfast.Clock) {
	restartRetention := fromClock != clock || q.Len() > 0
	for slot := from.oldest; slot != 0; slot = from.records.At(slot).nextSlot {
		r := *from.records.At(slot)
		if restartRetention {
			r.arrivedSeconds = ceilSeconds(clock)
		}
		if r.nextSlot = 0; events[r.Event] && q.find(r.Key, r.Event) == 0 {
			q.insert(r)
		}
	}
}

// ceilSeconds rounds a time up to seconds.
func ceilSeconds(clock holdfast.Clock) uint32 { return uint32((clock + 999_999) / 1_000_000) }

// Expire drops the requests whose retention period has passed.
func (q *Requests) Expire(clock holdfast.Clock) {
	now := uint32(clock / 1_000_000)
	for q.oldest != 0 {
		slot := q.oldest
		r := *q.records.At(slot)
		if now < r.arrivedSeconds+requestLifeSeconds {
			return
		}
		if q.oldest = r.nextSlot; q.oldest == 0 {
			q.newest = 0
		}
		q.index.Remove(q.hash(r.Key, r.Event), slot)
		q.records.Remove(slot)
		if buyer := r.Key.Buyer(); q.countByBuyer[buyer] > 1 {
			q.countByBuyer[buyer]--
		} else {
			delete(q.countByBuyer, buyer)
		}
		if r.Outcome != holdfast.OK {
			q.refusedCount--
		}
	}
}

// Freeze returns a read-only copy for a snapshot. Only Len and Write may be called on it.
func (q *Requests) Freeze(l *container.Pin) Requests {
	return Requests{records: q.records.Freeze(l), oldest: q.oldest}
}

// Write writes the requests to a snapshot, oldest first, so that the bytes do not depend on their slots.
func (q *Requests) Write(f *frame.Writer) {
	f.U32(uint32(q.Len()))
	for slot := q.oldest; slot != 0; slot = q.records.At(slot).nextSlot {
		r := q.records.At(slot)
		f.Record()
		f.Bytes(r.Key[:])
		f.U32(uint32(r.Event))
		f.Bytes(r.CommandID[:])
		f.U32(r.Fingerprint)
		f.U8(uint8(r.Outcome))
		f.U32(r.arrivedSeconds)
	}
}

// Read decodes the snapshot data produced by Write.
func (q *Requests) Read(f *frame.Reader) {
	last := uint32(0)
	for range f.Count("requests", q.Capacity) {
		r := Request{Key: f.ID(), Event: holdfast.EventID(f.U32()), CommandID: f.ID(), Fingerprint: f.U32(), Outcome: holdfast.Outcome(f.U8()), arrivedSeconds: f.U32()}
		if !r.Outcome.Remembered() || r.Outcome == 0 || r.arrivedSeconds < last || q.find(r.Key, r.Event) != 0 {
			f.Fail("a request with outcome %d of second %d after one of second %d, or with a key that another one has", r.Outcome, r.arrivedSeconds, last)
		}
		if f.Failed() {
			return
		}
		last = r.arrivedSeconds
		q.insert(r)
	}
}

// Check verifies the table. It reports requests that should have expired, and mismatches between the requests and the
// index and counters derived from them.
func (q *Requests) Check(clock holdfast.Clock) (stale, lost []string) {
	count, refused, buyers := 0, 0, map[uint64]int{}
	for slot := q.oldest; slot != 0; slot = q.records.At(slot).nextSlot {
		r := q.records.At(slot)
		if count++; r.Outcome != holdfast.OK {
			refused++
		}
		buyers[r.Key.Buyer()]++
		if uint32(clock/1_000_000) >= r.arrivedSeconds+requestLifeSeconds {
			stale = append(stale, fmt.Sprintf("a request of second %d at %d", r.arrivedSeconds, clock))
		}
		if q.find(r.Key, r.Event) != slot {
			lost = append(lost, fmt.Sprintf("the request in slot %d is not found", slot))
		}
	}
	if count != q.Len() || count != q.index.Len() || refused != q.refusedCount || len(buyers) != len(q.countByBuyer) {
		lost = append(lost, fmt.Sprintf("%d requests of %d buyers, %d refused, but there are %d records, %d in the index, %d buyers and %d refused",
			count, len(buyers), refused, q.Len(), q.index.Len(), len(q.countByBuyer), q.refusedCount))
	}
	for buyer, n := range buyers {
		if q.countByBuyer[buyer] != n {
			lost = append(lost, fmt.Sprintf("%d requests of a buyer are counted as %d", n, q.countByBuyer[buyer]))
		}
	}
	return stale, lost
}
