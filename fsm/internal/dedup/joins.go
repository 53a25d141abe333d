package dedup

import (
	"sort"

	"github.com/holdfast-db/holdfast/fsm/draw"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/state/container"
)

// Joins remembers who has joined one waiting room, so that a visitor who joins again gets the same queue entry. A
// visitor is identified by a "leaf", the hash of their key in a Merkle tree (see package draw). Only visitors listed in
// command.JoinBatch.Leaves are stored. Each takes about 100 bytes. The zero value is an empty table.
type Joins struct {
	visitors container.Array[join] // in the order of their queue numbers
	joinsDerived
}

// joinsDerived is not stored in snapshots: see Rebuild.
type joinsDerived struct {
	slotByLeaf  map[draw.Hash]uint32           // a slot is an index into visitors
	countByCode map[holdfast.AccessCode]uint32 // the number of visitors with each access code; never 0
}

type join struct {
	leaf                    draw.Hash
	code                    holdfast.AccessCode // the access code that the entry counts against; zero: none
	network                 holdfast.Trait      // from which the visitor has joined first
	queueNumber             holdfast.QueueNumber
	indexInBatch, batchSize uint16
}

// Len returns the number of visitors.
func (j *Joins) Len() int { return j.visitors.Len() }

// Missing takes the hashes (leaves) that identify visitors, and returns those that are not in the table yet, in the
// same order and without duplicates.
func (j *Joins) Missing(leaves []draw.Hash) (missing []draw.Hash) {
	seen := make(map[draw.Hash]bool, len(leaves))
	for _, leaf := range leaves {
		if _, known := j.slotByLeaf[leaf]; !known && !seen[leaf] {
			missing = append(missing, leaf)
			seen[leaf] = true
		}
	}
	return missing
}

// Add stores visitors who have joined the queue, each identified by a hash (a Merkle leaf). They get consecutive queue
// numbers, starting at the argument first. Pass only leaves that the method Missing has returned, and the network of each.
func (j *Joins) Add(first holdfast.QueueNumber, leaves []draw.Hash, networks []holdfast.Trait) {
	if j.slotByLeaf == nil && len(leaves) > 0 {
		j.slotByLeaf = map[draw.Hash]uint32{}
	}
	for i, leaf := range leaves {
		slot := uint32(j.Len())
		j.visitors.Grow(j.Len() + 1)
		*j.visitors.Edit(slot) = join{
			leaf,
			holdfast.AccessCode{},
			networks[i],
			first + holdfast.QueueNumber(i),
			uint16(i),
			uint16(len(leaves)),
		}
		j.slotByLeaf[leaf] = slot
	}
}

// Has reports whether a visitor is in the table.
func (j *Joins) Has(leaf draw.Hash) bool {
	_, known := j.slotByLeaf[leaf]
	return known
}

// SetCode counts a visitor's entry against an access code, or against none if the code is zero. It does nothing if the
// visitor is not in the table.
func (j *Joins) SetCode(leaf draw.Hash, code holdfast.AccessCode) {
	slot, known := j.slotByLeaf[leaf]
	if !known || j.visitors.At(slot).code == code {
		return
	}
	if j.countByCode == nil {
		j.countByCode = map[holdfast.AccessCode]uint32{}
	}
	v := j.visitors.Edit(slot)
	if v.code != (holdfast.AccessCode{}) {
		j.countByCode[v.code]--
		if j.countByCode[v.code] == 0 {
			delete(j.countByCode, v.code)
		}
	}
	v.code = code
	if code != (holdfast.AccessCode{}) {
		j.countByCode[code]++
	}
}

// CountWithCode returns how many entries count against an access code.
func (j *Joins) CountWithCode(code holdfast.AccessCode) uint32 { return j.countByCode[code] }

// CodeAt returns the access code of the i-th visitor of the table, or zero.
func (j *Joins) CodeAt(i uint32) holdfast.AccessCode { return j.visitors.At(i).code }

// NetworkAt returns the network of the i-th visitor of the table, or zero.
func (j *Joins) NetworkAt(i uint32) holdfast.Trait { return j.visitors.At(i).network }

// Batch returns the hashes (leaves) of the visitors who joined together in one batch. The argument is the queue number
// of the batch's first visitor. The result is nil if that batch is not stored.
func (j *Joins) Batch(first holdfast.QueueNumber) []draw.Hash {
	slot := uint32(sort.Search(j.Len(), func(i int) bool { return j.visitors.At(uint32(i)).queueNumber >= first }))
	if int(slot) == j.Len() || j.visitors.At(slot).queueNumber != first {
		return nil
	}
	return j.batchAt(slot)
}

// batchAt returns the hashes (leaves) of the batch of visitors that begins at j.visitors[slot].
func (j *Joins) batchAt(slot uint32) []draw.Hash {
	leaves := make([]draw.Hash, j.visitors.At(slot).batchSize)
	for i := range leaves {
		leaves[i] = j.visitors.At(slot + uint32(i)).leaf
	}
	return leaves
}

// Entries returns the queue entry of each visitor, given the hashes (leaves) that identify them. For the i-th
// visitor, if not in the table, it calls refusal; if that gives OK, Entries returns nil.
func (j *Joins) Entries(leaves []draw.Hash, refusal func(i int) holdfast.Outcome) []command.JoinedQueueEntry {
	entries := make([]command.JoinedQueueEntry, len(leaves))
	trees := map[uint32]*draw.Tree{}
	for i, leaf := range leaves {
		slot, known := j.slotByLeaf[leaf]
		if !known {
			entries[i].Refusal = refusal(i)
			if entries[i].Refusal == holdfast.OK {
				return nil
			}
			continue
		}
		v := j.visitors.At(slot)
		first := slot - uint32(v.indexInBatch)
		if trees[first] == nil {
			trees[first] = draw.NewTree(j.batchAt(first))
		}
		entries[i] = command.JoinedQueueEntry{
			QueueNumber: v.queueNumber,
			Index:       v.indexInBatch,
			Network:     v.network,
			Path:        trees[first].Path(int(v.indexInBatch)),
		}
	}
	return entries
}

// Freeze returns a read-only copy for a snapshot. Only Len, Batch, CodeAt and NetworkAt may be called on it.
func (j *Joins) Freeze(pin *container.Pin) Joins {
	return Joins{visitors: container.FreezeArray(&j.visitors, pin)}
}

// Rebuild computes the derived fields from the visitors.
func (j *Joins) Rebuild() {
	j.joinsDerived = joinsDerived{make(map[draw.Hash]uint32, j.Len()), map[holdfast.AccessCode]uint32{}}
	for slot := range uint32(j.Len()) {
		v := j.visitors.At(slot)
		j.slotByLeaf[v.leaf] = slot
		if v.code != (holdfast.AccessCode{}) {
			j.countByCode[v.code]++
		}
	}
}
