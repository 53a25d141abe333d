package container

import (
	"math/rand/v2"
	"slices"
	"testing"
)

func TestChainsBehaveLikeSlices(t *testing.T) {
	var table Chains[int]
	var chains [4]Chain[int]
	var want [4][]int
	random := rand.New(rand.NewPCG(1, 2))
	for step := range 2000 {
		i := random.IntN(len(chains))
		switch random.IntN(4) {
		case 0:
			want[i] = slices.DeleteFunc(want[i], func(n int) bool { return n%3 == 0 })
			table.Replace(&chains[i], want[i])
		case 1:
			if len(want[i]) > 0 {
				at := random.IntN(len(want[i]))
				*table.Edit(chains[i], func(n *int) bool { return *n == want[i][at] }) = step
				want[i][at] = step
			}
		default:
			want[i] = append(want[i], step)
			table.Append(&chains[i], step)
		}
		if got := table.Values(chains[i]); !slices.Equal(got, want[i]) || table.Len() != len(slices.Concat(want[:]...)) {
			t.Fatalf("step %d: the chain has %v of %d records, want %v", step, got, table.Len(), want[i])
		}
	}
}
