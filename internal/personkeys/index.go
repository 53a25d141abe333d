package personkeys

import (
	"crypto/sha256"
	"encoding/binary"
	"sync"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// keyIndex is the in-memory index of the encryption keys for personal data. It has two kinds of records: keys, which
// never change, and erasures, which cancel all past and future keys of a hold. The order in which records arrive does
// not affect the result, so members can replicate them without Raft.
type keyIndex struct {
	mu         sync.Mutex
	newestSlot map[holdfast.HoldID]int32 // the slot of each hold's newest key
	slots      []*[slotsPerPage]keySlot  // pages of slots; a slot has no pointers, so the GC skips the pages
	used       int32                     // number of slots allocated so far, including freed ones
	free       []int32                   // indexes of freed slots, for reuse
	erased     map[holdfast.HoldID]struct{}
	recent     recentChanges

	// Holds are distributed over buckets by the hash of their id. A bucket's digest is the XOR of the hashes of its
	// records. Members compare digests to find the buckets in which they differ.
	digests [bucketCount]uint64
	counts  [bucketCount]int32 // number of records in each bucket
}

// keySlot stores one encryption key. The keys of a hold form a linked list, newest first.
type keySlot struct {
	key     holdfast.PersonKey
	segment uint32 // number of the segment file that contains the key; 0 if the slot is free
	next    int32  // the slot of the hold's previous key, or noSlot
}

const (
	slotsPerPage = 4096
	noSlot       = -1
	bucketCount  = 1024

	// keysMax limits the number of encryption keys, and erasedMax the number of holds whose keys have been erased. A
	// key takes about 150 bytes of memory and 96 bytes of disk.
	keysMax   = 1 << 21
	erasedMax = 1 << 21
	// keysPerHoldMax limits the number of encryption keys per hold, and thus how many times a buyer can change their
	// personal data.
	keysPerHoldMax = 8
)

func newKeyIndex() *keyIndex {
	return &keyIndex{newestSlot: map[holdfast.HoldID]int32{}, erased: map[holdfast.HoldID]struct{}{},
		recent: newRecentChanges()}
}

// The digests type holds one checksum for each hash bucket of keys. Members compare them to find differences.
type digests = [bucketCount]uint64

func bucketOf(hold holdfast.HoldID) int {
	sum := sha256.Sum256(hold[:])
	return int(binary.LittleEndian.Uint16(sum[:])) % bucketCount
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

func (x *keyIndex) slot(i int32) *keySlot { return &x.slots[i/slotsPerPage][i%slotsPerPage] }

// keyStatus is the result of looking up an encryption key.
type keyStatus uint8

const (
	keyUnknown  keyStatus = iota // the key is not stored
	keyPresent                   // the key is already stored
	keyConflict                  // another key is stored with the same salt: one of them is damaged or forged
	holdErased                   // the hold was erased
	holdFull                     // the hold has the maximum number of keys
	indexFull                    // the index has keysMax keys
)

// status looks up k. If k is not stored and adding it would exceed a limit, it returns holdFull or indexFull.
func (x *keyIndex) status(k *holdfast.PersonKey) keyStatus {
	x.mu.Lock()
	defer x.mu.Unlock()
	if _, gone := x.erased[k.Hold]; gone {
		return holdErased
	}
	found, n := x.find(k.Hold, k.Salt)
	switch {
	case found != nil && found.key == *k:
		return keyPresent
	case found != nil:
		return keyConflict
	case n >= keysPerHoldMax:
		return holdFull
	case x.keyCount() >= keysMax:
		return indexFull
	}
	return keyUnknown
}

// find looks up the encryption key with this hold and salt. If there is none, it returns nil and the number of keys
// that the hold has. The caller must have locked x.mu.
func (x *keyIndex) find(hold holdfast.HoldID, salt [holdfast.PersonSaltBytes]byte) (found *keySlot, others int) {
	head, ok := x.newestSlot[hold]
	for i := head; ok && i != noSlot; i = x.slot(i).next {
		if s := x.slot(i); s.key.Salt == salt {
			return s, others
		}
		others++
	}
	return nil, others
}

// get returns the encryption key with this hold and salt. The key is valid only if the status is keyPresent.
func (x *keyIndex) get(hold holdfast.HoldID, salt [holdfast.PersonSaltBytes]byte) (holdfast.PersonKey, keyStatus) {
	x.mu.Lock()
	defer x.mu.Unlock()
	if _, gone := x.erased[hold]; gone {
		return holdfast.PersonKey{}, holdErased
	}
	if s, _ := x.find(hold, salt); s != nil {
		return s.key, keyPresent
	}
	return holdfast.PersonKey{}, keyUnknown
}

func (x *keyIndex) isErased(hold holdfast.HoldID) bool {
	x.mu.Lock()
	defer x.mu.Unlock()
	_, gone := x.erased[hold]
	return gone
}

// keyCount returns the number of encryption keys. The caller must have locked x.mu.
func (x *keyIndex) keyCount() int { return int(x.used) - len(x.free) }

// add stores a new encryption key. The caller must have checked that x.status(k) is keyUnknown.
func (x *keyIndex) add(k *holdfast.PersonKey, segment uint32) {
	x.mu.Lock()
	defer x.mu.Unlock()
	i := x.used
	if n := len(x.free); n > 0 {
		i, x.free = x.free[n-1], x.free[:n-1]
	} else {
		if int(i)/slotsPerPage == len(x.slots) {
			x.slots = append(x.slots, new([slotsPerPage]keySlot))
		}
		x.used++
	}
	next, had := x.newestSlot[k.Hold]
	if !had {
		next = noSlot
	}
	*x.slot(i) = keySlot{key: *k, segment: segment, next: next}
	x.newestSlot[k.Hold] = i
	x.updateBucket(k.Hold, keyDigest(k), 1)
	x.recent.add(k.Hold)
}

// erase removes a hold's encryption keys from the index and marks the hold as erased. It returns the numbers of the
// files that still contain the keys.
func (x *keyIndex) erase(hold holdfast.HoldID) (segments []uint32) {
	x.mu.Lock()
	defer x.mu.Unlock()
	if _, gone := x.erased[hold]; gone {
		return nil
	}
	head, ok := x.newestSlot[hold]
	for i := head; ok && i != noSlot; {
		s := x.slot(i)
		segments = append(segments, s.segment)
		x.updateBucket(hold, keyDigest(&s.key), -1)
		next := s.next
		*s = keySlot{}
		x.free = append(x.free, i)
		i = next
	}
	delete(x.newestSlot, hold)
	x.erased[hold] = struct{}{}
	x.updateBucket(hold, erasedDigest(hold), 1)
	x.recent.add(hold)
	return segments
}

// Limits on the work that one call of holdsOfEvent does.
const (
	holdsPerCallMax = 4096
	pagesPerCallMax = 64
)

// holdsOfEvent lists the event's holds that have encryption keys, one batch per call. The from argument is a cursor:
// pass 0 first, then each returned next, until next is 0. Concurrent changes may be missed.
func (x *keyIndex) holdsOfEvent(event holdfast.EventID, from int32) (out []holdfast.HoldID, next int32) {
	from -= from % slotsPerPage
	for page := int32(0); page < pagesPerCallMax && len(out) < holdsPerCallMax; page++ {
		x.mu.Lock()
		if from < 0 || from >= x.used {
			x.mu.Unlock()
			return out, 0
		}
		for i := range x.slots[from/slotsPerPage] {
			s := &x.slots[from/slotsPerPage][i]
			// A hold's keys form a linked list from newest to oldest. To report each hold only once, report it at the
			// end of that list.
			if s.segment != 0 && s.key.Event == event && s.next == noSlot {
				out = append(out, s.key.Hold)
			}
		}
		x.mu.Unlock()
		from += slotsPerPage
	}
	return out, from
}

// updateBucket updates the digest and record count of the hash bucket that the hold belongs to. count is 1 for an added
// record and -1 for a removed one. The caller must have locked x.mu.
func (x *keyIndex) updateBucket(hold holdfast.HoldID, digest uint64, count int32) {
	b := bucketOf(hold)
	x.digests[b] ^= digest
	x.counts[b] += count
}

// Status summarizes the encryption keys and erasures that one member stores. Equal Digests mean equal contents.
type Status struct {
	Keys, Erased int
	Digest       [32]byte
}

func (x *keyIndex) summary() Status {
	sums := x.bucketDigests()
	var all []byte
	for _, sum := range sums {
		all = binary.LittleEndian.AppendUint64(all, sum)
	}
	x.mu.Lock()
	defer x.mu.Unlock()
	return Status{Keys: x.keyCount(), Erased: len(x.erased), Digest: sha256.Sum256(all)}
}

func (x *keyIndex) bucketDigests() digests {
	x.mu.Lock()
	defer x.mu.Unlock()
	return x.digests
}

// syncBatch carries encryption keys and erasures to a member that may lack them. It has all records from some of the
// hash buckets in which the two members differ.
type syncBatch struct {
	erased []holdfast.HoldID
	keys   []holdfast.PersonKey
	next   uint16 // the bucket with which the next request begins
	more   bool   // true if more buckets differ than fit into this batch
}

// syncBatchRecords limits how many records one member sends to another in one batch, to about 1 MiB. Records are
// grouped in hash buckets that are never split, so a batch with a single large bucket may exceed the limit.
const syncBatchRecords = 8192

// diff returns one batch of records that another member may lack. Records are grouped in buckets; diff picks the
// buckets whose digest differs from the other member's, starting at the given bucket number.
func (x *keyIndex) diff(theirs *digests, from uint16) syncBatch {
	out := syncBatch{next: from % bucketCount}
	var chosen [bucketCount]bool
	total := int32(0)
	x.mu.Lock()
	for i := range uint16(bucketCount) {
		b := (from + i) % bucketCount
		if x.digests[b] == theirs[b] || x.counts[b] == 0 {
			continue
		}
		if total > 0 && total+x.counts[b] > syncBatchRecords {
			out.more = true
			break
		}
		chosen[b], total, out.next = true, total+x.counts[b], (b+1)%bucketCount
	}
	if total > 0 {
		for hold := range x.erased {
			if chosen[bucketOf(hold)] {
				out.erased = append(out.erased, hold)
			}
		}
	}
	used := x.used
	x.mu.Unlock()
	for at := int32(0); at < used && total > 0; at += slotsPerPage {
		x.mu.Lock()
		for _, s := range x.slots[at/slotsPerPage] {
			if s.segment != 0 && chosen[bucketOf(s.key.Hold)] {
				out.keys = append(out.keys, s.key)
			}
		}
		x.mu.Unlock()
	}
	return out
}
