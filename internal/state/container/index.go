package container

import (
	"encoding/binary"
	"math/bits"

	"github.com/holdfast-db/holdfast/internal/process/invariant"
)

// Index is a hash table that maps a record's key to its slot. Each cell of the table stores only the slot and 32 bits
// of the key's hash, so the caller must compare the keys. An Index is not stored in snapshots but rebuilt from the
// records. Its layout may differ between replicas, which affects no result.
//
// The table uses linear probing and keeps its cells sorted by hash. A cell's preferred position, its "home", is its
// hash scaled to the table size. If that position is taken, the cell moves right, into overflow cells at the end if
// necessary. A search stops at the first greater hash, so even a miss reads only about three cells in a table that is
// 80% full.
//
// The table grows incrementally, because rehashing 500,000 records at once would block Apply for 10 ms. When it is
// full, a table 1.5 times as large is created, and each Add moves a few cells into it. Cells move in hash order, so a
// lookup can tell from the hash which of the two tables has the cell. Pages are allocated on first use, to avoid
// clearing much memory at once.
//
// Hashes are seeded, so that an attacker cannot slow down searches with colliding keys: see SeedFrom.
//
// The zero value is an empty index.
type Index[S Slot] struct {
	Cells

	// These are nil, except while records enter or leave their slab in steps: see slabmoves.go.
	Has   func(slot S) bool // Find skips the slots for which it is false
	OnAdd func(slot S)      // called by Add
}

// Cells is the part of an Index that does not depend on the type of its slots.
type Cells struct {
	current hashTable
	old     hashTable // while growing, the previous table with the cells not yet moved
	moved   uint32    // while growing, the position in the old table up to which cells have been moved
	count   int
	pool    *Pool[uint64] // recycles pages; if nil, pages are allocated normally
}

// hashTable is an array of 8-byte cells. A cell holds the upper 32 bits of a key's hash, followed by the slot number of
// its record. An empty cell is 0.
type hashTable struct {
	pages [][]uint64 // allocated on first write; a nil page has only empty cells
	size  uint32     // number of home positions, excluding overflow cells; 0 means no table
}

const (
	// cellsPerPage is the number of cells per page. Pages are large enough that, for a million records, the list of
	// pages fits in the L1 cache.
	cellsPerPage   = IndexPageBytes / 8
	IndexPageBytes = 16 << 10 // size of one page of cells
	// cellsMovedPerAdd is the minimum number of cells that each Add moves to the new table while the index grows.
	// Moving is thus much faster than adding, so the old table cannot fill up before it has been emptied.
	cellsMovedPerAdd = 16
	tableSizeMin     = cellsPerPage
)

// tableSize returns the size at which a table with n records is 80% full, but at least tableSizeMin.
func tableSize(n int) uint32 { return max(uint32(uint64(n)*5/4), tableSizeMin) }

// NewIndex returns an index with room for about this number of records. pool may be nil.
func NewIndex[S Slot](records int, pool *Pool[uint64]) Index[S] {
	return Index[S]{Cells: Cells{current: hashTable{size: tableSize(records)}, pool: pool}}
}

// Find returns the slot of the record with this hash, or 0 if there is none. Hashes can collide, so hasKey must
// confirm that the record in a candidate slot has the wanted key.
func (x *Index[S]) Find(hash uint64, hasKey func(slot S) bool) S {
	if x.Has != nil {
		slot, _ := find(x.tableFor(hash), hash, func(slot S) bool { return x.Has(slot) && hasKey(slot) })
		return slot
	}
	slot, _ := find(x.tableFor(hash), hash, hasKey)
	return slot
}

// Prefetch reads the cell at which a search for this hash begins, so that the processor loads it into its cache. The
// result has no meaning; it only keeps the compiler from removing the read.
func (x *Cells) Prefetch(hash uint64) uint64 {
	t := x.tableFor(hash)
	return t.at(t.home(hash))
}

// Add indexes a record's slot under the hash of its key. The key must not be in the index yet.
func (x *Index[S]) Add(hash uint64, slot S) {
	if slot == 0 {
		invariant.Fail("slot 0 means none and cannot be indexed")
	}
	if x.old.size == 0 && uint64(x.count) >= uint64(x.current.size)*4/5 {
		x.old = x.current
		x.moved = 0
		x.current = hashTable{size: max(x.old.size+x.old.size/2, tableSizeMin)}
	}
	if x.old.size > 0 {
		x.moveCells()
	}
	x.tableFor(hash).insert(hash>>32<<32|uint64(slot), x.pool)
	x.count++
	if x.OnAdd != nil {
		x.OnAdd(slot)
	}
}

// Remove removes a record's slot number from the index. It must have been added under this hash.
func (x *Index[S]) Remove(hash uint64, slot S) {
	table := x.tableFor(hash)
	found, at := find(table, hash, func(s S) bool { return s == slot })
	if found == 0 {
		invariant.Fail("a slot that is not in the index cannot be removed")
	}
	table.remove(at)
	x.count--
}

// Len returns the number of records in the index.
func (x *Cells) Len() int { return x.count }

// Bytes returns the memory that the current table uses.
func (x *Cells) Bytes() (total int) {
	for _, page := range x.current.pages {
		total += 8 * len(page)
	}
	return total
}

// Discard empties the index and returns its pages to the pool.
func (x *Cells) Discard() {
	for _, table := range []*hashTable{&x.current, &x.old} {
		for _, page := range table.pages {
			x.recycle(page)
		}
	}
	*x = Cells{pool: x.pool}
}

// tableFor returns the table that has, or will have, the cell with this hash.
func (x *Cells) tableFor(hash uint64) *hashTable {
	if x.old.size > 0 && x.old.home(hash) >= x.moved {
		return &x.old
	}
	return &x.current
}

// moveCells moves a few cells from the old hash table to the new one while the index grows. To avoid splitting a probe
// sequence between the tables, it stops only at an empty cell or at one in its home position (given by its hash).
//
// Cells are moved in hash order, so each can be appended to the new table without shifting any other.
func (x *Cells) moveCells() {
	next := uint32(0) // position after the cell that this step appended last
	for n := 0; ; n++ {
		cell := x.old.at(x.moved)
		if n >= cellsMovedPerAdd || x.moved >= x.old.size {
			if cell == 0 || x.old.home(cell) == x.moved {
				break
			}
		}
		if cell != 0 {
			at := max(x.current.home(cell), next)
			for next == 0 && x.current.at(at) != 0 {
				at++
			}
			x.current.page(at, x.pool)[at%cellsPerPage] = cell
			next = at + 1
		}
		x.moved++
		if x.moved%cellsPerPage == 0 {
			done := x.moved/cellsPerPage - 1
			x.recycle(x.old.pages[done])
			x.old.pages[done] = nil
		}
	}
	if x.moved >= x.old.size {
		if last := x.moved / cellsPerPage; int(last) < len(x.old.pages) {
			x.recycle(x.old.pages[last])
		}
		x.old = hashTable{}
		x.moved = 0
	}
}

func (x *Cells) recycle(page []uint64) {
	if page != nil && x.pool != nil {
		x.pool.Put(page)
	}
}

// at returns a cell; cells beyond the last page are empty.
func (t *hashTable) at(i uint32) uint64 {
	if k := i / cellsPerPage; k < uint32(len(t.pages)) && t.pages[k] != nil {
		return t.pages[k][i%cellsPerPage]
	}
	return 0
}

// home returns the position at which a search for the hash begins. A larger hash never has a lower home position.
func (t *hashTable) home(hash uint64) uint32 {
	return uint32(hash >> 32 * uint64(t.size) >> 32)
}

// find returns the first record number (slot) that is stored under hash and for which hasKey returns true. It also
// returns where in the table that number is stored. Both results are 0 if there is no match.
func find[S Slot](t *hashTable, hash uint64, hasKey func(slot S) bool) (slot S, at uint32) {
	hash >>= 32
	i := t.home(hash << 32)
	for k := i / cellsPerPage; k < uint32(len(t.pages)); k++ {
		page := t.pages[k]
		if page == nil {
			break
		}
		for _, cell := range page[i%cellsPerPage:] {
			switch {
			case cell == 0 || cell>>32 > hash:
				return 0, 0
			case cell>>32 == hash && hasKey(S(cell)):
				return S(cell), i
			}
			i++
		}
	}
	return 0, 0
}

// insert adds a cell in hash order, shifting the following cells to the right.
func (t *hashTable) insert(cell uint64, pool *Pool[uint64]) {
	for i := t.home(cell); ; {
		page := t.page(i, pool)
		for at, here := range page[i%cellsPerPage:] {
			switch {
			case here == 0:
				page[i%cellsPerPage+uint32(at)] = cell
				return
			case here > cell:
				page[i%cellsPerPage+uint32(at)] = cell
				cell = here
			}
		}
		i += cellsPerPage - i%cellsPerPage
	}
}

// remove deletes the cell at i, and closes the gap by shifting later cells left. It stops at a cell that is empty or
// already in the position that its hash prefers.
func (t *hashTable) remove(i uint32) {
	for {
		next := t.at(i + 1)
		if next == 0 || t.home(next) == i+1 {
			break
		}
		t.pages[i/cellsPerPage][i%cellsPerPage] = next
		i++
	}
	t.pages[i/cellsPerPage][i%cellsPerPage] = 0
}

// page returns the page that contains cell i, allocating the page if necessary.
func (t *hashTable) page(i uint32, pool *Pool[uint64]) []uint64 {
	if k := int(i / cellsPerPage); k < len(t.pages) && t.pages[k] != nil {
		return t.pages[k]
	}
	return t.addPage(int(i/cellsPerPage), pool)
}

// addPage allocates page k, which must not exist yet.
func (t *hashTable) addPage(k int, pool *Pool[uint64]) []uint64 {
	if t.pages == nil {
		t.pages = make([][]uint64, (t.size-1)/cellsPerPage+1, t.size/cellsPerPage+2)
	}
	if k == len(t.pages) {
		t.pages = append(t.pages, nil)
	}
	if pool != nil {
		t.pages[k] = pool.Take(cellsPerPage)
	} else {
		t.pages[k] = make([]uint64, cellsPerPage)
	}
	return t.pages[k]
}

// SeedFrom derives a state machine's hash seed from b, which comes from its first log entry or restored snapshot.
// Unlike a random seed, this keeps runs reproducible. An attacker still cannot predict it, because an entry contains
// the leader's clock and other clients' random ids. Replicas may have different seeds; results do not depend on them.
func SeedFrom(b []byte) uint64 { return Hash(0, b) }

// Hash hashes a key of any length. Each bit of the key and the seed changes about half of the result's bits.
func Hash(seed uint64, key []byte) uint64 {
	h := seed ^ uint64(len(key))*hashOdd1
	for len(key) > 16 {
		h = HashID(h, [16]byte(key))
		key = key[16:]
	}
	var last [16]byte
	copy(last[:], key)
	return HashID(h, last)
}

// HashID hashes a 16-byte id. Like wyhash, it multiplies the id's two 64-bit halves, and combines the high and low
// words of the 128-bit result. The seed is mixed into both halves, and again before a second round. Otherwise an
// attacker could cause collisions by choosing ids that make one factor zero.
func HashID[ID ~[16]byte](seed uint64, id ID) uint64 {
	a := binary.LittleEndian.Uint64(id[:8])
	b := binary.LittleEndian.Uint64(id[8:])
	h := mix(a^seed^hashOdd1, b^bits.RotateLeft64(seed, 29)^hashOdd2)
	return mix(h^seed, hashOdd3)
}

func mix(a, b uint64) uint64 {
	high, low := bits.Mul64(a, b)
	return high ^ low
}

// Arbitrary odd constants. They are the fractional parts of the square roots of 2, 3 and 5, with the lowest bit of the
// first one set.
const (
	hashOdd1 = 0x6A09E667F3BCC909
	hashOdd2 = 0xBB67AE8584CAA73B
	hashOdd3 = 0x3C6EF372FE94F82B
)
