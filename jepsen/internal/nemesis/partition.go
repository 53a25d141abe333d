//go:build linux

package nemesis

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"time"

	"github.com/holdfast-db/holdfast/jepsen/internal/cluster"
)

// partitionFaults are faults that cut links. Where those are between nodes, clients can still reach every node, so
// they keep sending requests to a leader that is cut off from its followers.
var partitionFaults = []Fault{
	{
		Name:         "isolate-leader",
		Description:  "the leader is isolated from all other nodes",
		SingleMember: true,
		Inject: func(target *Target, r *rand.Rand) (func() error, error) {
			return cut(target, target.linksOf(target.leader(r)))
		},
	},
	{
		Name:         "isolate-one",
		Description:  "one node is isolated from all others",
		SingleMember: true,
		Inject: func(target *Target, r *rand.Rand) (func() error, error) {
			return cut(target, target.linksOf(target.randomMember(r)))
		},
	},
	{
		Name:         "halves",
		Description:  "the cluster is split in two, one part with a majority",
		SingleMember: true,
		Inject: func(target *Target, r *rand.Rand) (func() error, error) {
			all := target.shuffled(r)
			half := len(all) / 2
			return cut(target, linksBetween(all[:half], all[half:]))
		},
	},
	{
		Name:        "shatter",
		Description: "no node reaches any other",
		Inject: func(target *Target, r *rand.Rand) (func() error, error) {
			return cut(target, target.allLinks())
		},
	},
	{
		Name:         "bridge",
		Description:  "two nodes are connected only through a third",
		SingleMember: true,
		Inject: func(target *Target, r *rand.Rand) (func() error, error) {
			all := target.shuffled(r) // all[0] stays connected to both halves
			half := (len(all) + 1) / 2
			return cut(target, linksBetween(all[1:half], all[half:]))
		},
	},
	{
		Name:        "majority-ring",
		Description: "every node reaches a majority, each a different one",
		Unavailable: func(target *Target) error {
			if n := target.Cluster.Members(); n < 5 {
				return fmt.Errorf("impossible with %d nodes; use --nodes 5", n)
			}
			return nil
		},
		Inject: func(target *Target, r *rand.Rand) (func() error, error) {
			all := target.shuffled(r)
			n := target.Cluster.Members()
			var links [][2]int
			for i := range n {
				// Arrange the nodes in a ring, and cut the links between those more than n/4 places apart. Each node
				// and its remaining neighbours still form a majority.
				for away := n/4 + 1; away <= n/2; away++ {
					links = append(links, linksBetween([]int{all[i]}, []int{all[(i+away)%n]})...)
				}
			}
			return cut(target, links)
		},
	},
	{
		Name:         "mute-leader",
		Description:  "the leader receives messages from others, but its own are lost",
		SingleMember: true,
		Inject: func(target *Target, r *rand.Rand) (func() error, error) {
			i := target.leader(r)
			return cut(target, linksFrom(i, target.others(i)))
		},
	},
	{
		Name:         "deaf-leader",
		Description:  "others receive the leader's messages, but theirs to it are lost",
		SingleMember: true,
		Inject: func(target *Target, r *rand.Rand) (func() error, error) {
			i := target.leader(r)
			return cut(target, linksTo(i, target.others(i)))
		},
	},
	{
		Name:         "one-way",
		Description:  "messages from one node to another are lost",
		SingleMember: true,
		Inject: func(target *Target, r *rand.Rand) (func() error, error) {
			all := target.shuffled(r)
			return cut(target, [][2]int{{all[0], all[1]}})
		},
	},
	{
		Name:         "hide-leader",
		Description:  "clients and frontends do not reach the leader, but the other nodes do",
		SingleMember: true,
		DurationMax:  clientCutMax,
		Inject: func(target *Target, r *rand.Rand) (func() error, error) {
			return cut(target, linksBetween([]int{cluster.Clients}, []int{target.leader(r)}))
		},
	},
	{
		Name:         "hide-answers",
		Description:  "the leader executes what clients and frontends send, but its answers are lost",
		SingleMember: true,
		DurationMax:  clientCutMax,
		Inject: func(target *Target, r *rand.Rand) (func() error, error) {
			return cut(target, linksTo(cluster.Clients, []int{target.leader(r)}))
		},
	},
	{
		Name:         "hide-all-but-one",
		Description:  "clients and frontends reach only one node",
		SingleMember: true,
		DurationMax:  clientCutMax,
		Inject: func(target *Target, r *rand.Rand) (func() error, error) {
			return cut(target, linksBetween([]int{cluster.Clients}, target.others(target.randomMember(r))))
		},
	},
}

// clientCutMax makes a cut between clients and nodes outlast the limit for write gaps.
const clientCutMax = 6 * time.Second

// linksFrom returns the directed links from i to each of the others. A link is a pair {sender, receiver}.
func linksFrom(i int, others []int) (links [][2]int) {
	for _, j := range others {
		links = append(links, [2]int{i, j})
	}
	return links
}

func linksTo(i int, others []int) (links [][2]int) {
	for _, j := range others {
		links = append(links, [2]int{j, i})
	}
	return links
}

// linksBetween returns all directed links between two groups.
func linksBetween(a, b []int) (links [][2]int) {
	for _, i := range a {
		links = append(append(links, linksFrom(i, b)...), linksTo(i, b)...)
	}
	return links
}

// linksOf returns the directed links between node i and all others.
func (target *Target) linksOf(i int) [][2]int { return linksBetween([]int{i}, target.others(i)) }

func cut(target *Target, links [][2]int) (func() error, error) {
	return setLinks(target, links, cluster.Link{Cut: true})
}

// setLinks applies the settings in l to the given directed links, and returns a function that resets them.
func setLinks(target *Target, links [][2]int, l cluster.Link) (func() error, error) {
	set := func(l cluster.Link) (err error) {
		for _, w := range links {
			err = errors.Join(err, target.Cluster.SetLink(w[0], w[1], l))
		}
		return err
	}
	return func() error { return set(cluster.Link{}) }, set(l)
}
