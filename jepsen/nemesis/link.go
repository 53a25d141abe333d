//go:build linux

package nemesis

import (
	"math/rand/v2"
	"time"

	"github.com/holdfast-db/holdfast/jepsen/cluster"
)

// links are faults that make network links slow or lossy.
var links = []Fault{
	{Name: "delay", Description: "messages between members take 20 to 120 ms in each direction", Inject: func(f *Target, r *rand.Rand) (func() error, error) {
		return alter(f, f.between(), cluster.Link{Delay: 20 * time.Millisecond, Jitter: 100 * time.Millisecond})
	}},
	{Name: "delay-one", Description: "messages from and to one member take 100 to 300 ms", SingleMember: true, Inject: func(f *Target, r *rand.Rand) (func() error, error) {
		return alter(f, f.linksOf(f.any(r)), cluster.Link{Delay: 100 * time.Millisecond, Jitter: 200 * time.Millisecond})
	}},
	{Name: "loss", Description: "one in ten packets between members is lost (on loopback: delayed as by a retransmission)", Inject: func(f *Target, r *rand.Rand) (func() error, error) {
		return alter(f, f.between(), cluster.Link{LossPercent: 10})
	}},
	{Name: "slow-link", Description: "64 KiB a second between members", Inject: func(f *Target, r *rand.Rand) (func() error, error) {
		return alter(f, f.between(), cluster.Link{BytesPerSec: 64 << 10})
	}},
	{Name: "flapping", Description: "the links of one member are cut and healed ten times a second", SingleMember: true, Inject: flap},
	{Name: "reset-peers", Description: "all connections between members are reset repeatedly", Inject: func(f *Target, r *rand.Rand) (func() error, error) {
		return repeatUntilHealed(200*time.Millisecond, func() error {
			for _, w := range f.between() {
				f.Cluster.Reset(w[0], w[1])
			}
			return nil
		}, nothing)
	}},
	{Name: "reset-clients", Description: "all connections of clients are reset repeatedly, so that answers are lost", Inject: func(f *Target, r *rand.Rand) (func() error, error) {
		return repeatUntilHealed(250*time.Millisecond, func() error {
			for _, i := range f.everybody() {
				f.Cluster.Reset(cluster.Clients, i)
			}
			return nil
		}, nothing)
	}},
	{Name: "delay-clients", Description: "answers to clients take 50 to 500 ms", Inject: func(f *Target, r *rand.Rand) (func() error, error) {
		slow := cluster.Link{Delay: 50 * time.Millisecond, Jitter: 450 * time.Millisecond}
		return alter(f, to(cluster.Clients, f.everybody()), slow)
	}},
}

// between returns all directed links between members.
func (f *Target) between() (ways [][2]int) {
	for i := range f.Cluster.Members() {
		ways = append(ways, from(i, f.others(i))...)
	}
	return ways
}

func flap(f *Target, r *rand.Rand) (func() error, error) {
	ways, is := f.linksOf(f.any(r)), false
	set := func(cut bool) error {
		_, err := alter(f, ways, cluster.Link{Cut: cut})
		is = cut
		return err
	}
	return repeatUntilHealed(50*time.Millisecond, func() error { return set(!is) }, func() error { return set(false) })
}

// repeatUntilHealed runs the do function immediately and then periodically. It returns a heal function that stops the
// repetition and calls end.
func repeatUntilHealed(every time.Duration, do, end func() error) (func() error, error) {
	if err := do(); err != nil {
		return end, err
	}
	stop, stopped := make(chan struct{}), make(chan error, 1)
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
