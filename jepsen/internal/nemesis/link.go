//go:build linux

package nemesis

import (
	"math/rand/v2"
	"time"

	"github.com/holdfast-db/holdfast/jepsen/internal/cluster"
)

// linkFaults are faults that make network links slow or lossy.
var linkFaults = []Fault{
	{
		Name:        "delay",
		Description: "messages between nodes take 20 to 120 ms in each direction",
		Inject: func(target *Target, r *rand.Rand) (func() error, error) {
			return setLinks(target, target.allLinks(), cluster.Link{
				Delay:  20 * time.Millisecond,
				Jitter: 100 * time.Millisecond,
			})
		},
	},
	{
		Name:         "delay-one",
		Description:  "messages from and to one node take 100 to 300 ms",
		SingleMember: true,
		Inject: func(target *Target, r *rand.Rand) (func() error, error) {
			return setLinks(target, target.linksOf(target.randomMember(r)), cluster.Link{
				Delay:  100 * time.Millisecond,
				Jitter: 200 * time.Millisecond,
			})
		},
	},
	{
		Name:        "loss",
		Description: "one in ten packets between nodes is lost (on loopback: delayed as by a retransmission)",
		Inject: func(target *Target, r *rand.Rand) (func() error, error) {
			return setLinks(target, target.allLinks(), cluster.Link{LossPercent: 10})
		},
	},
	{
		Name:        "slow-link",
		Description: "64 KiB a second between nodes",
		Inject: func(target *Target, r *rand.Rand) (func() error, error) {
			return setLinks(target, target.allLinks(), cluster.Link{BytesPerSec: 64 << 10})
		},
	},
	{
		Name:         "flapping",
		Description:  "the links of one node are cut and healed ten times a second",
		SingleMember: true,
		Inject:       flap,
	},
	{
		Name:        "reset-peers",
		Description: "all connections between nodes are reset repeatedly",
		Inject: func(target *Target, r *rand.Rand) (func() error, error) {
			return repeatUntilHealed(200*time.Millisecond, func() error {
				for _, w := range target.allLinks() {
					target.Cluster.Reset(w[0], w[1])
				}
				return nil
			}, noHeal)
		},
	},
	{
		Name:        "reset-clients",
		Description: "all connections of clients are reset repeatedly, so that answers are lost",
		Inject: func(target *Target, r *rand.Rand) (func() error, error) {
			return repeatUntilHealed(250*time.Millisecond, func() error {
				for _, i := range target.allMembers() {
					target.Cluster.Reset(cluster.Clients, i)
				}
				return nil
			}, noHeal)
		},
	},
	{
		Name:        "delay-clients",
		Description: "answers to clients take 50 to 500 ms",
		Inject: func(target *Target, r *rand.Rand) (func() error, error) {
			slow := cluster.Link{Delay: 50 * time.Millisecond, Jitter: 450 * time.Millisecond}
			return setLinks(target, linksTo(cluster.Clients, target.allMembers()), slow)
		},
	},
}

// allLinks returns all directed links between nodes.
func (target *Target) allLinks() (links [][2]int) {
	for i := range target.Cluster.Members() {
		links = append(links, linksFrom(i, target.others(i))...)
	}
	return links
}

func flap(target *Target, r *rand.Rand) (func() error, error) {
	links := target.linksOf(target.randomMember(r))
	isCut := false
	set := func(cut bool) error {
		_, err := setLinks(target, links, cluster.Link{Cut: cut})
		isCut = cut
		return err
	}
	return repeatUntilHealed(50*time.Millisecond, func() error { return set(!isCut) },
		func() error { return set(false) })
}

// repeatUntilHealed runs the do function immediately and then periodically. It returns a heal function that stops the
// repetition and calls end.
func repeatUntilHealed(every time.Duration, do, end func() error) (func() error, error) {
	if err := do(); err != nil {
		return end, err
	}
	stop := make(chan struct{})
	stopped := make(chan error, 1)
	go func() {
		ticker := time.NewTicker(every)
		defer ticker.Stop()
		for {
			select {
			case <-stop:
				stopped <- end()
				return
			case <-ticker.C:
				if err := do(); err != nil {
					<-stop
					stopped <- err
					return
				}
			}
		}
	}()
	return func() error {
		close(stop)
		return <-stopped
	}, nil
}
