package container

import (
	"encoding/binary"
	"math/bits"
	"testing"

	"pgregory.net/rapid"

	"github.com/holdfast-db/holdfast/internal/testkit/soak"
)

// TestIndexAgainstAMap adds and removes entries while the index grows, and compares it with a Go map. Many of the
// hashes are equal, or close to the smallest or largest possible hash. Those could break the index, because its probing
// does not wrap around.
func TestIndexAgainstAMap(t *testing.T) {
	soak.Check(t, func(t *rapid.T) {
		x := Index[uint32]{Cells: Cells{pool: &Pool[uint64]{}}}
		hashes := map[uint32]uint64{} // the model: the hash of each slot that should be in the index
		next := uint32(1)
		draw := rapid.OneOf(rapid.Uint64(), rapid.Uint64Range(0, 3<<32), rapid.Uint64Range(1<<64-1-3<<32, 1<<64-1),
			rapid.Map(rapid.Uint64Range(0, 30), func(v uint64) uint64 { return v << 59 }))
		add := func(hash uint64) {
			x.Add(hash, next)
			hashes[next] = hash
			next++
		}
		check := func(t *rapid.T, slot uint32) {
			if got := x.Find(hashes[slot], func(s uint32) bool { return s == slot }); got != slot {
				t.Fatalf("slot %d was found as %d", slot, got)
			}
		}
		t.Repeat(map[string]func(*rapid.T){
			"add": func(t *rapid.T) { add(draw.Draw(t, "hash")) },
			"add many": func(t *rapid.T) {
				from := rapid.Uint64().Draw(t, "from")
				for i := range uint64(rapid.IntRange(0, 2500).Draw(t, "many")) {
					add(Hash(from, binary.LittleEndian.AppendUint64(nil, i)))
				}
			},
			"drop many": func(t *rapid.T) {
				every := rapid.Uint32Range(1, 5).Draw(t, "every")
				for _, slot := range sortedKeys(hashes) {
					if slot%every == 0 {
						x.Remove(hashes[slot], slot)
						delete(hashes, slot)
					}
				}
			},
			"drop": func(t *rapid.T) {
				if len(hashes) == 0 {
					t.Skip("empty")
				}
				slot := rapid.SampledFrom(sortedKeys(hashes)).Draw(t, "slot")
				x.Remove(hashes[slot], slot)
				if got := x.Find(hashes[slot], func(s uint32) bool { return s == slot }); got != 0 {
					t.Fatalf("slot %d was removed, but was found; got %v, want 0", slot, got)
				}
				delete(hashes, slot)
			},
			"": func(t *rapid.T) {
				if x.Len() != len(hashes) {
					t.Fatalf("%d slots, want %d", x.Len(), len(hashes))
				}
				for slot := 1 + uint32(x.Len())%7; slot < next; slot += 1 + next/300 {
					if _, in := hashes[slot]; in {
						check(t, slot)
					}
				}
				if got := x.Find(draw.Draw(t, "stranger"), func(uint32) bool { return false }); got != 0 {
					t.Fatalf("slot %d was found although same returned false, want 0", got)
				}
			},
		})
	})
}

// TestIndexGrowsInSteps adds 300,000 entries to an index. While the index grows, each Add may move only a few entries
// from the old table to the new one. The tables must stay empty enough for searches to be short.
func TestIndexGrowsInSteps(t *testing.T) {
	var x Index[uint32]
	grown := 0
	most := uint32(0)
	for i := range uint32(300_000) {
		old := x.old.size
		moved := x.moved
		x.Add(Hash(1, binary.LittleEndian.AppendUint32(nil, i)), i+1)
		if old == 0 && x.old.size != 0 {
			grown++
		}
		if x.old.size > 0 && x.old.size == old {
			most = max(most, x.moved-moved)
		}
		if load := uint64(x.Len()) * 100 / uint64(x.current.size); x.current.size > tableSizeMin &&
			(load < 53 || load > 81) {
			t.Fatalf("with %d slots the table is %d %% full", x.Len(), load)
		}
		if i%10_000 == 0 {
			if run := max(longestRun(&x.current), longestRun(&x.old)); run > 600 {
				t.Errorf("with %d slots, %d adjacent cells are in use, want at most 600", x.Len(), run)
			}
		}
	}
	if grown < 8 {
		t.Errorf("the table grew only %d times, want at least 8", grown)
	}
	if most > 600 {
		t.Errorf("one add moved %d cells, want at most 600", most)
	}
}

func longestRun(c *hashTable) (longest int) {
	run := 0
	for i := range uint32(len(c.pages) * cellsPerPage) {
		run++
		if c.at(i) == 0 {
			run = 0
		}
		longest = max(longest, run)
	}
	return longest
}

func TestIndexPanicsOnInvalidSlots(t *testing.T) {
	var x Index[uint32]
	x.Add(5, 1)
	wantPanics(t, map[string]func(){
		"slot none":  func() { x.Add(7, 0) },
		"other hash": func() { x.Remove(6<<32, 1) },
		"other slot": func() { x.Remove(5, 2) },
		"dropped twice": func() {
			x.Remove(5, 1)
			x.Remove(5, 1)
		},
	})
}

// TestHashesAvalanche flips every bit of many keys and of the seed. Each flip must change about half of the 32 bits
// that the index uses.
func TestHashesAvalanche(t *testing.T) {
	const keys = 400
	for bit := range 128 + 64 {
		moved := 0
		for k := range uint64(keys) {
			var id [16]byte
			binary.LittleEndian.PutUint64(id[:], k)
			seed := uint64(9)
			before := HashID(seed, id)
			if bit < 128 {
				id[bit/8] ^= 1 << (bit % 8)
			} else {
				seed ^= 1 << (bit - 128)
			}
			moved += bits.OnesCount32(uint32((before ^ HashID(seed, id)) >> 32))
		}
		if moved < keys*13 || moved > keys*19 {
			t.Errorf("bit %d changes %d of 3200 half-bits; got moved = %v, moved = %v; want moved >= %v, moved <= %v",
				bit, moved/(keys/200), moved, moved, keys*13, keys*19)
		}
	}
	if Hash(1, []byte{0}) == Hash(1, []byte{0, 0}) || Hash(1, nil) == Hash(2, nil) {
		t.Error("the hash ignores the length or the seed")
	}
	long := make([]byte, 64)
	seen := map[uint64]bool{Hash(1, long): true}
	for i := range long {
		long[i]++
		if h := Hash(1, long); seen[h] {
			t.Errorf("the hash ignores byte %d of a long key", i)
		} else {
			seen[h] = true
		}
	}
}
