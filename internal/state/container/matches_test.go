package container

import (
	"testing"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/state/compare"
)

func TestContainersMatchByContent(t *testing.T) {
	type containers struct {
		index  Index[uint32]
		wheel  Wheel[uint32]
		queue  PriorityQueue[uint32]
		sorted Sorted
	}
	add := func(c *containers, slot, value uint32) {
		c.index.Add(HashID(uint64(value), [16]byte{}), slot)
		c.wheel.Add(slot, holdfast.Clock(value))
		c.queue.Add(slot, Priority{ID: uint64(value)})
		c.sorted.Put([]byte{byte(slot >> 8), byte(slot)})[0] = byte(value)
	}
	const n = 1660 // the index is growing
	for _, last := range []struct {
		slot, value uint32
		differences int
	}{{n, n + 1, 0}, {n, n, 4}, {n, n + 2, 4}, {n + 1, n + 1, 4}} {
		live := containers{sorted: NewSorted(2, 1)}
		rebuilt := live
		add(&live, last.slot, last.value)
		for i := uint32(1); i < n; i++ {
			add(&live, n-i, n-i)
			add(&rebuilt, i, i)
		}
		if found := compare.For[containers]()(&live, &rebuilt); len(found) != 4 {
			t.Errorf("with a slot too many, the differences are %q", found)
		}
		add(&rebuilt, n, n+1)
		if found := compare.For[containers]()(&live, &rebuilt); len(found) != last.differences {
			t.Errorf("with %+v, the differences are %q", last, found)
		}
	}
}

func TestADraftLeavesItsOriginalAlone(t *testing.T) {
	differences := compare.For[Slab[uint32, int]]()
	var original Slab[uint32, int]
	original.Add(1)
	FreezeSlab(&original, &Pin{})
	original.Add(2)
	draft := FreezeSlab(&original, DraftPin())
	*draft.Edit(1) = 1
	if found := differences(&original, &draft); found != nil {
		t.Errorf("an equal draft differs: %q", found)
	}
	*draft.Edit(2) = 3
	if *original.At(2) != 2 || original.table.records.viewCount != 1 || differences(&original, &draft) == nil {
		t.Error("the draft has changed its original, or does not differ from it")
	}
}
