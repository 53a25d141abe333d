package node_test

import (
	"context"
	"encoding/binary"
	"fmt"
	"slices"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/process/loopback"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/testkit/testcluster"
	"github.com/holdfast-db/holdfast/node"
)

// BenchmarkHolds measures single-seat holds on a three-node cluster. The nodes run in this process, but use real
// loopback connections and disk syncs. Each hold counts as one operation, and every seat is requested twice.
func BenchmarkHolds(b *testing.B) {
	for _, load := range []struct{ size, flying int }{{1, 1}, {1, 256}, {1, 4096}, {100, 64}, {1000, 32}} {
		b.Run(fmt.Sprintf("batch=%d/flying=%d", load.size, load.flying), func(b *testing.B) {
			benchHolds(b, load.size, load.flying, node.Limits{})
		})
	}
}

// BenchmarkEntryLimits measures the speed of hold commands while varying two limits: the number of log entries in
// flight, and the size of an entry.
func BenchmarkEntryLimits(b *testing.B) {
	for _, depth := range []int{1, 2, 3, 4} {
		for _, kib := range []int{64, 128, 256, 512, 1024} {
			b.Run(fmt.Sprintf("depth=%d/kib=%d", depth, kib), func(b *testing.B) {
				benchHolds(b, 1000, 64, node.Limits{Depth: depth, Bytes: kib << 10, Commands: 16 << 10})
			})
		}
	}
}

// pendingBatch tracks one batch until its outcome is known.
type pendingBatch struct {
	commands []byte
	count    int
	start    time.Time
	reply    node.Reply
}

func benchHolds(b *testing.B, size, inFlight int, limits node.Limits) {
	c := newTCPCluster(b, limits)
	defer c.closeAll()
	l := newLoad(b, c)
	b.ResetTimer()
	began := time.Now()
	used := cpuTime(b)
	waits := l.run(b.N, size, inFlight)
	elapsed := time.Since(began)
	used = cpuTime(b) - used
	b.StopTimer()
	b.ReportMetric(float64(b.N)/elapsed.Seconds(), "op/s")
	// The CPU time covers all three nodes and the benchmark's own encoding of the holds.
	b.ReportMetric(float64(used.Nanoseconds())/float64(b.N), "cpu-ns/op")
	b.ReportMetric(float64(waits[len(waits)/2].Microseconds()), "p50-µs")
	b.ReportMetric(float64(waits[len(waits)*99/100].Microseconds()), "p99-µs")
	b.ReportMetric(float64(l.again), "repeats")
	s := l.leader.Status().Shards[l.shard]
	b.ReportMetric(float64(s.Commands)/float64(s.Entries), "op/entry")
}

// BenchmarkHoldsDuringSnapshots compares the latency of holds with and without all three nodes continuously taking
// snapshots. The event has a million seats, half of them held.
func BenchmarkHoldsDuringSnapshots(b *testing.B) {
	c := newTCPCluster(b, node.Limits{})
	defer c.closeAll()
	l := newLoad(b, c)
	// Hold half of the million seats. That takes a million requests, because each seat is requested twice.
	l.run(1_000_000, 1000, 32)
	for _, writing := range []bool{false, true} {
		b.Run(fmt.Sprintf("writing=%v", writing), func(b *testing.B) {
			ctx, stop := context.WithCancel(b.Context())
			var snapshots sync.WaitGroup
			taken := 0
			snapshots.Go(func() {
				for ; writing && ctx.Err() == nil; taken++ {
					if err := c.Nodes[taken%3].TakeSnapshot(l.shard); err != nil {
						b.Error(err)
					}
				}
			})
			waits := l.run(b.N, 1, 256)
			stop()
			snapshots.Wait()
			b.ReportMetric(float64(taken), "snapshots")
			b.ReportMetric(float64(waits[len(waits)/2].Microseconds()), "p50-µs")
			b.ReportMetric(float64(waits[len(waits)*99/100].Microseconds()), "p99-µs")
			b.ReportMetric(float64(waits[len(waits)-1].Microseconds()), "max-µs")
		})
	}
}

// commitLoad generates single-seat holds for one event. Each seat is requested by two buyers, one after the other.
type commitLoad struct {
	c      *cluster
	event  holdfast.EventID
	shard  holdfast.ShardID
	leader *node.Node
	valid  holdfast.CommandID // supplies the expiry time of every command id
	next   uint64
	again  int // batches that had to be repeated
}

const loadSeats = 1_000_000

func newLoad(b *testing.B, c *cluster) *commitLoad {
	l := &commitLoad{c: c}
	l.event, l.shard = c.event("bench", loadSeats, eventspec.HoldRules{ManyOpenHolds: true, HoldTTLMs: 3_600_000})
	l.leader = c.Nodes[c.awaitLeader(l.shard)]
	l.valid = c.id(l.shard)
	return l
}

// run submits holds in batches until all have an outcome. size is the batch size and inFlight the number of concurrent
// batches. It returns the sorted latencies.
func (l *commitLoad) run(holds, size, inFlight int) (waits []time.Duration) {
	done := make(chan *pendingBatch, inFlight)
	submit := func(f *pendingBatch) {
		l.leader.Submit(node.Batch{Shard: l.shard, Commands: f.commands, Count: f.count, Done: func(r node.Reply) {
			f.reply = r
			done <- f
		}})
	}
	for sent, answered := 0, 0; answered < holds; {
		for ; sent < holds && sent-answered < size*inFlight; sent += min(size, holds-sent) {
			f := l.pack(min(size, holds-sent))
			submit(f)
		}
		f := <-done
		if f.reply.Err != nil { // retrying is safe after any error, because the command ids stay the same
			l.again++
			l.leader = l.c.Nodes[l.c.awaitLeader(l.shard)]
			submit(f)
			continue
		}
		waits = append(waits, time.Since(f.start))
		answered += f.count
	}
	slices.Sort(waits)
	return waits
}

func (l *commitLoad) pack(count int) *pendingBatch {
	f := &pendingBatch{count: count, start: time.Now(), commands: make([]byte, 0, count*64)}
	for range count {
		l.next++
		h := command.Hold{
			Selections: []command.SeatSelection{
				{
					Kind:  command.SelectSeats,
					Count: 1,
					Seats: []holdfast.SeatIndex{holdfast.SeatIndex(l.next / 2 % loadSeats)},
				},
			},
		}
		h.ID = l.valid
		h.Event = l.event
		binary.LittleEndian.PutUint64(h.ID[8:], l.next)
		binary.LittleEndian.PutUint64(h.Buyer[:], l.next)
		f.commands = command.Append(f.commands, &h)
	}
	return f
}

// cpuTime returns the CPU time that this process has used. Unlike elapsed time, it depends little on the machine's
// load.
func cpuTime(b *testing.B) time.Duration {
	var u syscall.Rusage
	must(b, syscall.Getrusage(syscall.RUSAGE_SELF, &u))
	return time.Duration(u.Utime.Nano() + u.Stime.Nano())
}

// newTCPCluster returns a three-node cluster that uses real TCP connections on this machine, and real disks.
func newTCPCluster(t testing.TB, limits node.Limits) *cluster {
	c := newNodes(t, 3, node.Config{})
	peers, err := loopback.Reserve(len(c.Nodes))
	must(t, err)
	c.Node.Peers = peers
	c.BeforeOpen = func(n *node.Node) { n.SetLimits(limits) }
	for i := range c.Nodes {
		cfg := c.Node
		cfg.Name = testcluster.Name(i)
		cfg.Dir = t.TempDir()
		cfg.RaftAddress = cfg.Peers[i]
		cfg.ClientAddress = cfg.Peers[i]
		c.openWith(i, cfg)
	}
	c.awaitReady()
	return c
}
