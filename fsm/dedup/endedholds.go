package dedup

import (
	"github.com/holdfast-db/holdfast"
	"github.com/holdfast-db/holdfast/fsm/container"
	"github.com/holdfast-db/holdfast/fsm/frame"
)

// EndedHolds remembers whether each recently ended hold expired or was released. A later command for such a hold gets
// this reason. It keeps the last EndedHoldsMax holds in a ring.
//
// The ring has eight parts with an index each, computed from the ring. When a part is overwritten, its old index stays
// in use until the next part begins, and is then discarded as a whole. So no search is needed to remove old entries,
// and the memory written to is small enough for the processor's cache. The id in the ring shows whether an entry was
// overwritten.
type EndedHolds struct {
	ring     container.Array[endedHold]
	next     uint32                      // position in the ring that is written next
	seed     uint64                      // hash seed; set before the first Add
	indexes  [indexesMax]container.Index // one per part of the ring; maps a hold id to its ring position plus one
	oldIndex container.Index             // index of the part that is being overwritten
	pool     *container.Pool[uint64]
}

type endedHold struct {
	id      holdfast.HoldID
	outcome holdfast.Outcome // HoldExpired or HoldReleased
}

const (
	// EndedHoldsMax covers about the first five minutes of an on-sale with 50,000 seats, in 9 MiB.
	EndedHoldsMax = 1 << 18
	indexesMax    = 8
	holdsPerIndex = EndedHoldsMax / indexesMax
)

func NewEndedHolds() EndedHolds { return EndedHolds{pool: &container.Pool[uint64]{}} }

// SetSeed sets the hash seed. It must be called before the first Add.
func (e *EndedHolds) SetSeed(seed uint64) { e.seed = seed }

// Add stores how a hold ended.
func (e *EndedHolds) Add(id holdfast.HoldID, how holdfast.Outcome) {
	part := &e.indexes[e.next/holdsPerIndex]
	if e.next%holdsPerIndex == 0 {
		e.oldIndex.Discard()
		e.oldIndex, *part = *part, container.NewIndex(holdsPerIndex, e.pool)
	}
	if int(e.next) == e.ring.Len() {
		e.ring.Grow(e.ring.Len() + 1)
	}
	*e.ring.Edit(e.next) = endedHold{id, how}
	part.Add(container.HashID(e.seed, id), e.next+1)
	e.next = (e.next + 1) % EndedHoldsMax
}

// Find returns how a hold ended, if it is still known.
func (e *EndedHolds) Find(id holdfast.HoldID) (holdfast.Outcome, bool) {
	hash, same := container.HashID(e.seed, id), func(position uint32) bool { return e.ring.At(position-1).id == id }
	position := e.oldIndex.Find(hash, same)
	for i := 0; i < indexesMax && position == 0; i++ {
		position = e.indexes[i].Find(hash, same)
	}
	if position == 0 {
		return 0, false
	}
	return e.ring.At(position - 1).outcome, true
}

// Len returns the number of holds.
func (e *EndedHolds) Len() int { return e.ring.Len() }

// Freeze returns a read-only copy for a snapshot. Only Write may be called on it.
func (e *EndedHolds) Freeze(l *container.Lease) EndedHolds {
	return EndedHolds{ring: e.ring.Freeze(l), next: e.next}
}

// Write writes the holds to a snapshot, oldest first, so that the bytes do not depend on where the ring starts.
func (e *EndedHolds) Write(f *frame.Writer) {
	n := uint32(e.ring.Len())
	f.U32(n)
	for i := range n {
		h := e.ring.At((e.next + i) % n)
		f.Record()
		f.Bytes(h.id[:])
		f.U8(uint8(h.outcome))
	}
}

func (e *EndedHolds) Read(f *frame.Reader) {
	for range f.Count("ended holds", EndedHoldsMax) {
		id, how := f.ID(), holdfast.Outcome(f.U8())
		if how != holdfast.HoldExpired && how != holdfast.HoldReleased {
			f.Fail("a hold with the unknown end %s", how)
		}
		if f.Failed() {
			return
		}
		e.Add(id, how)
	}
}
