package node_test

import (
	"crypto/rand"
	"flag"
	"fmt"
	"io/fs"
	"path/filepath"
	"runtime"
	"slices"
	"syscall"
	"testing"
	"time"

	"github.com/holdfast-db/holdfast/fsm"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/store/coldstore"
	"github.com/holdfast-db/holdfast/node"
)

var finishedEvents = flag.Int("finished-events", 1000, "number of events in BenchmarkFinishedEvents")

const ordersPerEvent = 1000

// BenchmarkFinishedEvents sells events of 1,000 orders on one node with its data in $TMPDIR, and restarts the node:
// once with all events in memory, and once with each offloaded after its sale. An order has two tickets, a captured
// payment, a receipt, three idempotency keys, personal data and its key.
//
//	go test ./node -run '^$' -bench FinishedEvents -benchtime 1x -timeout 30m
func BenchmarkFinishedEvents(b *testing.B) {
	for _, mode := range []string{"in memory", "offloaded"} {
		b.Run(mode, func(b *testing.B) {
			c := newNodes(b, 1, node.Config{OffloadAfter: -1})
			defer c.closeAll()
			cfg := c.NodeConfig(0)
			cfg.Disk = nil
			cfg.Dir = b.TempDir()
			c.openWith(0, cfg)
			c.awaitReady()
			var last *finished
			for i := range *finishedEvents {
				last = sellOut(c, i)
				if mode == "offloaded" {
					last.offload()
				}
			}
			c.await("the command ids have expired", func() (expired bool) {
				c.read(0, 1, true, func(m *fsm.Machine) { expired = m.Stats().DedupEntries < 2*ordersPerEvent })
				time.Sleep(100 * time.Millisecond)
				return expired
			})
			// A new snapshot is the best case for a restart with everything in memory.
			c.checkReplicas(1)
			c.await("a snapshot", func() bool { return c.Nodes[0].TakeSnapshot(1) == nil })
			running := heapMB()
			c.closeAll()
			runtime.GC()

			began := time.Now()
			cpuBefore := processCPU(b)
			c.openWith(0, cfg)
			opened := time.Since(began)
			cpu := processCPU(b) - cpuBefore
			c.awaitLeader(1)
			serving := time.Since(began)
			restarted := heapMB()

			began = time.Now()
			last.orders = last.ordersOn(0)
			read := time.Since(began)
			if len(last.orders) != ordersPerEvent {
				b.Fatalf("the last event has %d orders, want %v", len(last.orders), ordersPerEvent)
			}
			began = time.Now()
			last.reload()
			b.ReportMetric(float64(time.Since(began).Milliseconds()), "first-command-ms")
			b.ReportMetric(float64(read.Milliseconds()), "first-report-ms")
			b.ReportMetric(running, "heap-MB")
			b.ReportMetric(restarted, "heap-after-restart-MB")
			b.ReportMetric(float64(opened.Milliseconds()), "load-ms")
			b.ReportMetric(float64(cpu.Milliseconds()), "load-cpu-ms")
			b.ReportMetric(float64(serving.Milliseconds()), "load-and-election-ms")
			b.ReportMetric(folderMB(b, filepath.Join(cfg.Dir, "shard-1", coldstore.DirName)), "cold-files-MB")
			b.ReportMetric(0, "ns/op")
		})
	}
}

func processCPU(b *testing.B) time.Duration {
	var usage syscall.Rusage
	must(b, syscall.Getrusage(syscall.RUSAGE_SELF, &usage))
	return time.Duration(usage.Utime.Nano() + usage.Stime.Nano())
}

func heapMB() float64 {
	var stats runtime.MemStats
	runtime.GC()
	runtime.GC() // the second collection empties the pools
	runtime.ReadMemStats(&stats)
	return float64(stats.HeapAlloc) / 1e6
}

func folderMB(b *testing.B, dir string) (mb float64) {
	must(b, filepath.Walk(dir, func(_ string, file fs.FileInfo, err error) error {
		if err == nil {
			mb += float64(file.Size()) / 1e6
		}
		return err
	}))
	return mb
}

// sellOut creates an event, sells all its seats, completes its effects, and closes its sale.
func sellOut(c *cluster, number int) *finished {
	spec := eventspec.Spec{Name: fmt.Sprint("show-", number), Title: "Show", Currency: "eur",
		Tiers:        []eventspec.Tier{{Name: "all", PriceMinor: 2500}},
		Sections:     []eventspec.Section{{Name: "floor", Tier: eventspec.TierOf(0)}},
		PaymentRules: eventspec.PaymentRules{Mode: holdfast.ModeTest, Account: "acct"}}
	for row := range 2 * ordersPerEvent / 50 {
		spec.Sections[0].Rows = append(spec.Sections[0].Rows, eventspec.Row{
			Label: fmt.Sprint(row),
			First: 1,
			Seats: 50,
		})
	}
	assigned := c.expect(holdfast.OK, 0, &command.AssignEvent{Header: c.header(0, 0), Spec: spec})
	f := &finished{cluster: c, event: assigned.Event, shard: assigned.Shard}
	c.do(f.shard, &command.PutEvent{Header: f.head(), Spec: spec}, &command.SetSale{
		Header: f.head(),
		State:  holdfast.SaleOpen,
	})

	validUntil := c.read(0, f.shard, false, func(*fsm.Machine) {}).Clock.Add(5 * time.Second)
	head := func(keyed bool) command.Header {
		var random [10]byte
		rand.Read(random[:])
		h := command.Header{ID: holdfast.NewCommandID(validUntil, random), Event: f.event}
		if keyed {
			rand.Read(h.IdempotencyKey[:])
		}
		return h
	}
	var cmds []command.Command
	send := func() {
		for part := range slices.Chunk(cmds, 1000) {
			all, _ := c.do(f.shard, part...)
			if i := slices.IndexFunc(all, func(r command.Result) bool { return r.Outcome != holdfast.OK }); i >= 0 {
				c.t.Fatalf("%T: %v", part[i], all[i].Outcome)
			}
		}
		cmds = nil
	}
	keys := make([]holdfast.PersonKey, ordersPerEvent)
	total := holdfast.Money{AmountMinor: 5000, Currency: "eur"}
	for i := range keys {
		seat := holdfast.SeatIndex(2 * i)
		h := &command.Hold{
			Header: head(true),
			Selections: []command.SeatSelection{
				{Kind: command.SelectSeats, Seats: []holdfast.SeatIndex{seat, seat + 1}},
			},
		}
		id := holdfast.HoldID(h.ID)
		person := make([]byte, 120)
		mail := holdfast.EmailHash{}
		for _, random := range [][]byte{h.Buyer[:], person, mail[:], keys[i].Wrapped[:]} {
			rand.Read(random)
		}
		keys[i].Event = f.event
		keys[i].Hold = id
		cmds = append(
			cmds,
			h,
			&command.PutPerson{Header: head(false), Hold: id, Ciphertext: person},
			&command.BeginPayment{
				Header:    head(true),
				Buyer:     h.Buyer,
				Hold:      id,
				Attempt:   1,
				Amount:    total,
				EmailHash: mail,
			},
			&command.Sell{Header: head(true), Hold: id, SaleKind: holdfast.SoldByPayment, Attempt: 1, Amount: total,
				Payment: "pi_" + rand.Text(), Mode: holdfast.ModeTest, Account: "acct"},
		)
	}
	must(c.t, c.Nodes[0].PersonKeys().Merge(c.t.Context(), keys, nil))
	for send(); ; send() { // the captures, and then the receipts
		c.read(0, f.shard, true, func(m *fsm.Machine) {
			for _, x := range m.Effects(0, 2*ordersPerEvent) {
				cmds = append(cmds, &command.AckEffect{Header: head(false), Effect: x.ID, Result: holdfast.EffectDone,
					Amount: x.Amount})
			}
		})
		if len(cmds) == 0 {
			break
		}
	}
	c.expect(holdfast.OK, f.shard, &command.SetSale{Header: f.head(), State: holdfast.SaleClosed})
	return f
}
