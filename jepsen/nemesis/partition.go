//go:build linux

package nemesis

import (
	"errors"
	"fmt"
	"math/rand/v2"

	"github.com/holdfast-db/holdfast/jepsen/cluster"
)

// partitions are faults that cut links between members. Clients can still reach every member, so they keep sending
// requests to a leader that is cut off from its followers.
var partitions = []Fault{
	{Name: "isolate-leader", Description: "the leader is isolated from all other members", SingleMember: true, Inject: func(f *Target, r *rand.Rand) (func() error, error) {
		return cut(f, f.linksOf(f.leader(r)))
	}},
	{Name: "isolate-one", Description: "one member is isolated from all others", SingleMember: true, Inject: func(f *Target, r *rand.Rand) (func() error, error) {
		return cut(f, f.linksOf(f.any(r)))
	}},
	{Name: "halves", Description: "the cluster is split in two, one part with a majority", Inject: func(f *Target, r *rand.Rand) (func() error, error) {
		all := f.shuffled(r)
		half := len(all) / 2
		return cut(f, linksBetween(all[:half], all[half:]))
	}},
	{Name: "shatter", Description: "no member reaches any other", Inject: func(f *Target, r *rand.Rand) (func() error, error) {
		return cut(f, f.between())
	}},
	{Name: "bridge", Description: "two members are connected only through a third", Inject: func(f *Target, r *rand.Rand) (func() error, error) {
		all := f.shuffled(r) // all[0] stays connected to both halves
		half := (len(all) + 1) / 2
		return cut(f, linksBetween(all[1:half], all[half:]))
	}},
	{Name: "majority-ring", Description: "every member reaches a majority, each a different one", Unavailable: func(f *Target) error {
		if n := f.Cluster.Members(); n < 5 {
			return fmt.Errorf("impossible with %d members; use --members 5", n)
		}
		return nil
	}, Inject: func(f *Target, r *rand.Rand) (func() error, error) {
		all, n := f.shuffled(r), f.Cluster.Members()
		var ways [][2]int
		for i := range n {
			// Cut the links to members more than n/4 places away on the ring. Each member and its remaining neighbours
			// still form a majority.
			for away := n/4 + 1; away <= n/2; away++ {
				ways = append(ways, linksBetween([]int{all[i]}, []int{all[(i+away)%n]})...)
			}
		}
		return cut(f, ways)
	}},
	{Name: "mute-leader", Description: "the leader receives messages from others, but its own are lost", SingleMember: true, Inject: func(f *Target, r *rand.Rand) (func() error, error) {
		i := f.leader(r)
		return cut(f, from(i, f.others(i)))
	}},
	{Name: "deaf-leader", Description: "others receive the leader's messages, but theirs to it are lost", SingleMember: true, Inject: func(f *Target, r *rand.Rand) (func() error, error) {
		i := f.leader(r)
		return cut(f, to(i, f.others(i)))
	}},
	{Name: "one-way", Description: "messages from one member to another are lost", SingleMember: true, Inject: func(f *Target, r *rand.Rand) (func() error, error) {
		all := f.shuffled(r)
		return cut(f, [][2]int{{all[0], all[1]}})
	}},
}

func from(i int, others []int) (ways [][2]int) {
	for _, j := range others {
		ways = append(ways, [2]int{i, j})
	}
	return ways
}

func to(i int, others []int) (ways [][2]int) {
	for _, j := range others {
		ways = append(ways, [2]int{j, i})
	}
	return ways
}

// linksBetween returns all directed links between two groups.
func linksBetween(a, b []int) (ways [][2]int) {
	for _, i := range a {
		ways = append(append(ways, from(i, b)...), to(i, b)...)
	}
	return ways
}

// linksOf returns the directed links between member i and all others.
func (f *Target) linksOf(i int) [][2]int { return linksBetween([]int{i}, f.others(i)) }

func cut(f *Target, ways [][2]int) (func() error, error) {
	return alter(f, ways, cluster.Link{Cut: true})
}

// alter applies the settings in l to the given directed links, and returns a function that resets them.
func alter(f *Target, ways [][2]int, l cluster.Link) (func() error, error) {
	set := func(l cluster.Link) (err error) {
		for _, w := range ways {
			err = errors.Join(err, f.Cluster.Link(w[0], w[1], l))
		}
		return err
	}
	return func() error { return set(cluster.Link{}) }, set(l)
}
