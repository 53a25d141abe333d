package container

import (
	"math/rand/v2"
	"slices"
	"testing"
)

func TestListsMatchAPlainTableAndViewsDoNotChange(t *testing.T) {
	const slots = 2000 // more than fit into one page
	var (
		all    Lists[uint32]
		lists  [3]List[uint32]
		listOf [slots]int // 1 + the index in lists; 0: in none
	)
	check := func(all *Lists[uint32], lists [3]List[uint32], listOf [slots]int) {
		for i, list := range lists {
			var want []uint32
			for slot, in := range listOf {
				if in == i+1 {
					want = append(want, uint32(slot))
				}
			}
			if got := all.Slots(list); !slices.Equal(got, want) || list.Empty() != (want == nil) {
				t.Fatalf("list %d has %v, want %v", i, got, want)
			}
		}
	}
	random := rand.New(rand.NewPCG(1, 2))
	for range 30 {
		pin := &Pin{}
		view := all.Freeze(pin)
		listsBefore := lists
		listOfBefore := listOf
		for range 500 {
			slot := 1 + random.Uint32N(slots-1)
			if listOf[slot] == 0 {
				listOf[slot] = 1 + random.IntN(len(lists))
				all.Add(&lists[listOf[slot]-1], slot)
			} else {
				all.Remove(&lists[listOf[slot]-1], slot)
				listOf[slot] = 0
			}
		}
		check(&all, lists, listOf)
		check(&view, listsBefore, listOfBefore)
		pin.Release()
	}
}
