package personkeys

import (
	"crypto/sha256"
	"encoding/binary"
	"sync"

	"github.com/holdfast-db/holdfast"
)

// keyIndex is the in-memory index of the encryption keys for personal data. It has two kinds of records: keys, which
// never change, and erasures, which cancel all past and future keys of a hold. The order in which records arrive does
// not affect the result, so members can replicate them without Raft.
type keyIndex struct {
	mu     sync.Mutex
	heads  map[holdfast.HoldID]int32 // the slot of a hold's newest key
	slots  []*[slotsPerPage]keySlot  // pages of slots; a slot has no pointers, so the GC skips the pages
	used   int32                     // number of slots allocated so far, including freed ones
	free   []int32                   // indexes of freed slots, for reuse
	erased map[holdfast.HoldID]struct{}

	// Holds are distributed over buckets by their hash. The digest of a bucket covers all its keys and erased holds.
	// Members compare digests to find differences.
	digests [buckets]uint64
	counts  [buckets]int32
}

// keySlot stores one key. The slots of a hold form a linked list, newest first.
type keySlot struct {
	key     holdfast.PersonKey
	segment uint32 // the file that contains the key; 0: the slot is free
	next    int32  // the slot of the hold's previous key, or noSlot
}

const (
	slotsPerPage = 4096
	noSlot       = -1
	buckets      = 1024

	// keysMax and erasedMax limit the number of keys and of erased holds. A key takes about 150 bytes of memory and 96
	// bytes of disk.
	keysMax   = 1 << 21
	erasedMax = 1 << 21
	// keysPerHoldMax limits how often a buyer can enter different personal data for one hold.
	keysPerHoldMax = 8
)

func newKeyIndex() *keyIndex {
	return &keyIndex{heads: map[holdfast.HoldID]int32{}, erased: map[holdfast.HoldID]struct{}{}}
}

// digests has one digest per bucket.
type digests = [buckets]uint64

func bucketOf(hold holdfast.HoldID) int {
	sum := sha256.Sum256(hold[:])
	return int(binary.LittleEndian.Uint16(sum[:])) % buckets
}

func keyDigest(k *holdfast.PersonKey) uint64 {
	var b [1 + keyBytes]byte
	sum := sha256.Sum256(appendKey(append(b[:0], 'k'), k))
	return binary.LittleEndian.Uint64(sum[:])
}

func erasedDigest(hold holdfast.HoldID) uint64 {
	sum := sha256.Sum256(append([]byte{'f'}, hold[:]...))
	return binary.LittleEndian.Uint64(sum[:])
}

func (r *keyIndex) slot(i int32) *keySlot { return &r.slots[i/slotsPerPage][i%slotsPerPage] }

// keyStatus is the result of looking up a key.
type keyStatus uint8

const (
	keyUnknown  keyStatus = iota
	keyPresent            // the key is already stored
	keyConflict           // another key is stored with the same salt: one of them is damaged or forged
	holdErased            // the hold was erased
	holdFull              // the hold has the maximum number of keys
	indexFull
)

// status looks up k. If k is not stored and adding it would exceed a limit, it returns holdFull or indexFull.
func (r *keyIndex) status(k *holdfast.PersonKey) keyStatus {
	r.mu.Lock()
	defer r.mu.Unlock()
	if _, gone := r.erased[k.Hold]; gone {
		return holdErased
	}
	found, n := r.find(k.Hold, k.Salt)
	switch {
	case found != nil && found.key == *k:
		return keyPresent
	case found != nil:
		return keyConflict
	case n >= keysPerHoldMax:
		return holdFull
	case r.keyCount() >= keysMax:
		return indexFull
	}
	return keyUnknown
}

// find returns the slot of the key with this hold and salt. If there is none, it returns nil and the number of keys
// that the hold has. The caller holds r.mu.
func (r *keyIndex) find(hold holdfast.HoldID, salt [holdfast.PersonSaltBytes]byte) (found *keySlot, others int) {
	head, ok := r.heads[hold]
	for i := head; ok && i != noSlot; i = r.slot(i).next {
		if s := r.slot(i); s.key.Salt == salt {
			return s, others
		}
		others++
	}
	return nil, others
}

// get returns the key with this hold and salt. The key is valid only if the status is keyPresent.
func (r *keyIndex) get(hold holdfast.HoldID, salt [holdfast.PersonSaltBytes]byte) (holdfast.PersonKey, keyStatus) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if _, gone := r.erased[hold]; gone {
		return holdfast.PersonKey{}, holdErased
	}
	if s, _ := r.find(hold, salt); s != nil {
		return s.key, keyPresent
	}
	return holdfast.PersonKey{}, keyUnknown
}

func (r *keyIndex) isErased(hold holdfast.HoldID) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	_, gone := r.erased[hold]
	return gone
}

// keyCount returns the number of keys. The caller holds r.mu.
func (r *keyIndex) keyCount() int { return int(r.used) - len(r.free) }

// add stores a key for which status returned keyUnknown.
func (r *keyIndex) add(k *holdfast.PersonKey, segment uint32) {
	r.mu.Lock()
	defer r.mu.Unlock()
	i := r.used
	if n := len(r.free); n > 0 {
		i, r.free = r.free[n-1], r.free[:n-1]
	} else {
		if int(i)/slotsPerPage == len(r.slots) {
			r.slots = append(r.slots, new([slotsPerPage]keySlot))
		}
		r.used++
	}
	next, had := r.heads[k.Hold]
	if !had {
		next = noSlot
	}
	*r.slot(i) = keySlot{key: *k, segment: segment, next: next}
	r.heads[k.Hold] = i
	r.updateBucket(k.Hold, keyDigest(k), 1)
}

// erase removes a hold's keys from the index and marks the hold as erased. It returns the segment files that still
// contain the keys.
func (r *keyIndex) erase(hold holdfast.HoldID) (segments []uint32) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if _, gone := r.erased[hold]; gone {
		return nil
	}
	head, ok := r.heads[hold]
	for i := head; ok && i != noSlot; {
		s := r.slot(i)
		segments = append(segments, s.segment)
		r.updateBucket(hold, keyDigest(&s.key), -1)
		next := s.next
		*s = keySlot{}
		r.free = append(r.free, i)
		i = next
	}
	delete(r.heads, hold)
	r.erased[hold] = struct{}{}
	r.updateBucket(hold, erasedDigest(hold), 1)
	return segments
}

// holdsPerCallMax and pagesPerCallMax limit the cost of one call of holdsOfEvent.
const (
	holdsPerCallMax = 4096
	pagesPerCallMax = 64
)

// holdsOfEvent returns one page of the event's holds that have keys, starting at the given slot. next is the starting
// slot for the following call, or 0 at the end. Concurrent changes may be missed.
func (r *keyIndex) holdsOfEvent(event holdfast.EventID, from int32) (out []holdfast.HoldID, next int32) {
	from -= from % slotsPerPage
	for page := int32(0); page < pagesPerCallMax && len(out) < holdsPerCallMax; page++ {
		r.mu.Lock()
		if from < 0 || from >= r.used {
			r.mu.Unlock()
			return out, 0
		}
		for i := range r.slots[from/slotsPerPage] {
			s := &r.slots[from/slotsPerPage][i]
			// A hold may have several keys. List it only once, at its oldest key, which has no next slot.
			if s.segment != 0 && s.key.Event == event && s.next == noSlot {
				out = append(out, s.key.Hold)
			}
		}
		r.mu.Unlock()
		from += slotsPerPage
	}
	return out, from
}

// updateBucket changes the digest and count of a bucket. The caller holds r.mu.
func (r *keyIndex) updateBucket(hold holdfast.HoldID, digest uint64, count int32) {
	b := bucketOf(hold)
	r.digests[b] ^= digest
	r.counts[b] += count
}

// Status summarizes the keys to personal data on one member. Members with the same digest hold the same records.
type Status struct {
	Keys, Erased int
	Digest       [32]byte
}

func (r *keyIndex) summary() Status {
	sums := r.bucketDigests()
	var all []byte
	for _, sum := range sums {
		all = binary.LittleEndian.AppendUint64(all, sum)
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	return Status{Keys: r.keyCount(), Erased: len(r.erased), Digest: sha256.Sum256(all)}
}

func (r *keyIndex) bucketDigests() digests {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.digests
}

// syncBatch is the answer to a sync request: the records of whole buckets.
type syncBatch struct {
	erased []holdfast.HoldID
	keys   []holdfast.PersonKey
	next   uint16 // the bucket with which the next request begins
	more   bool   // true if more buckets differ than fit into this batch
}

// syncBatchRecords limits a sync batch to about 1 MiB. A batch with only one bucket may be larger.
const syncBatchRecords = 8192

// diff returns a batch with the records of the buckets whose digests differ from another member's. The comparison
// starts at the given bucket number.
func (r *keyIndex) diff(theirs *digests, from uint16) syncBatch {
	out := syncBatch{next: from % buckets}
	var chosen [buckets]bool
	total := int32(0)
	r.mu.Lock()
	for i := range uint16(buckets) {
		b := (from + i) % buckets
		if r.digests[b] == theirs[b] || r.counts[b] == 0 {
			continue
		}
		if total > 0 && total+r.counts[b] > syncBatchRecords {
			out.more = true
			break
		}
		chosen[b], total, out.next = true, total+r.counts[b], (b+1)%buckets
	}
	if total > 0 {
		for hold := range r.erased {
			if chosen[bucketOf(hold)] {
				out.erased = append(out.erased, hold)
			}
		}
	}
	used := r.used
	r.mu.Unlock()
	for at := int32(0); at < used && total > 0; at += slotsPerPage {
		r.mu.Lock()
		for _, s := range r.slots[at/slotsPerPage] {
			if s.segment != 0 && chosen[bucketOf(s.key.Hold)] {
				out.keys = append(out.keys, s.key)
			}
		}
		r.mu.Unlock()
	}
	return out
}
