package client_test

import (
	"encoding/binary"
	"fmt"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
	"github.com/holdfast-db/holdfast/internal/testkit/testcluster"
)

// These benchmarks measure how long a command takes without replication: in the client, gRPC, loopback TCP and a single
// copy of the shard. This shows how much of the latency is left for replication. Each operation holds or releases one
// ticket of a general-admission section that never sells out.
//
//	go test ./client -run '^$' -bench . -benchtime 3s

func floor(b *testing.B) (*testcluster.Cluster, holdfast.EventRef) {
	cluster := testcluster.New(b, testcluster.Config{Loopback: true})
	spec := hall("evening", 10, 200_000)
	spec.HoldRules.ManyOpenHolds = true
	event := cluster.LoadEvent(spec)
	stop := make(chan struct{})
	var clock sync.WaitGroup
	// Keep the shard's clock running, so that old outcomes expire from the deduplication table.
	clock.Go(func() {
		for tick := time.NewTicker(100 * time.Millisecond); ; {
			select {
			case <-stop:
				return
			case <-tick.C:
				cluster.Advance(holdfast.ClockDeltaMax)
			}
		}
	})
	b.Cleanup(func() {
		close(stop)
		clock.Wait()
	})
	return cluster, event
}

func buyer(n uint64) (id holdfast.BuyerID) {
	binary.LittleEndian.PutUint64(id[:], n)
	return id
}

func BenchmarkSingleCallers(b *testing.B) {
	for _, callers := range []int{1, 256, 4096} {
		b.Run(fmt.Sprintf("callers=%d", callers), func(b *testing.B) {
			cluster, event := floor(b)
			c := cluster.Client()
			selections := []client.Selection{client.General{Count: 1, Section: "floor"}}
			var next atomic.Uint64
			var all sync.WaitGroup
			b.ReportAllocs()
			b.ResetTimer()
			for range callers {
				all.Go(func() {
					for {
						n := next.Add(2)
						if n > uint64(b.N)+1 {
							return
						}
						h, err := c.Hold(b.Context(), client.HoldRequest{
							Event:      event,
							Buyer:      buyer(n),
							Selections: selections,
						})
						if err == nil {
							err = c.Release(b.Context(), client.HoldRef{Event: event, Buyer: buyer(n), Hold: h.ID})
						}
						if err != nil {
							b.Error(err)
							return
						}
					}
				})
			}
			all.Wait()
			b.ReportMetric(float64(b.N)/b.Elapsed().Seconds(), "op/s")
		})
	}
}

func BenchmarkBatches(b *testing.B) {
	for _, size := range []int{128, 1024, 4096} {
		b.Run(fmt.Sprintf("commands=%d", size), func(b *testing.B) {
			cluster, event := floor(b)
			c := cluster.Client()
			var next atomic.Uint64
			var all sync.WaitGroup
			b.ReportAllocs()
			b.ResetTimer()
			for range 4 {
				all.Go(func() {
					holds := make([]command.Hold, size)
					releases := make([]command.Release, size)
					takes := make([]command.Command, size)
					gives := make([]command.Command, size)
					var results []conn.Result
					selections := []command.SeatSelection{{Kind: command.SelectGeneral, Section: 1, Count: 1}}
					for next.Add(uint64(2*size)) <= uint64(b.N+2*size) {
						for i := range holds {
							holds[i] = command.Hold{Buyer: buyer(uint64(i)), Selections: selections}
							takes[i] = &holds[i]
						}
						var err error
						if results, err = conn.Of(c).SubmitBatch(b.Context(), event, takes, results); err != nil {
							b.Error(err)
							return
						}
						for i := range releases {
							releases[i] = command.Release{Buyer: buyer(uint64(i)), Hold: results[i].Hold}
							gives[i] = &releases[i]
						}
						if results, err = conn.Of(c).SubmitBatch(b.Context(), event, gives, results); err != nil {
							b.Error(err)
							return
						}
					}
				})
			}
			all.Wait()
			b.ReportMetric(float64(b.N)/b.Elapsed().Seconds(), "op/s")
		})
	}
}
