package fsm

import (
	"crypto/sha256"
	"fmt"
	"runtime"
	"slices"
	"testing"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
)

// BenchmarkOffloadShow offloads a show of DATESxORDERS on a shard that has nothing else, opens it as a read does, and
// reloads it. It reports the CPU time of the longest pause of the shard, which is a log entry or a step of a Job, of all
// pauses together, and of the work beside the shard. An order has two tickets, a captured payment and personal data. It
// needs Linux, and 8 GB for the largest show.
//
//	go test ./fsm -run '^$' -bench OffloadShow -benchtime 1x
func BenchmarkOffloadShow(b *testing.B) {
	for _, size := range []struct{ dates, orders int }{{20, 300}, {200, 300}, {6, 20_000}, {1, 250_000}, {25, 20_000}} {
		b.Run(fmt.Sprint(size.dates, "x", size.orders), func(b *testing.B) {
			runtime.LockOSThread()
			defer runtime.UnlockOSThread()
			s := &timedShard{shard: newShard(b)}
			for i := range holdfast.EventID(size.dates) {
				s.sellOut(command.Header{Event: i + 1}, size.orders)
			}
			s.measureOffloadAndReload(b, command.Header{Event: 1})
		})
	}
}

// BenchmarkOffloadBesideOrders offloads and reloads an event of one seat, beside orders that stay in memory.
func BenchmarkOffloadBesideOrders(b *testing.B) {
	for _, orders := range []int{12_000, 120_000, 480_000} {
		b.Run(fmt.Sprint(orders), func(b *testing.B) {
			runtime.LockOSThread()
			defer runtime.UnlockOSThread()
			s := &timedShard{shard: newShard(b)}
			s.send(putSmall(1))
			s.finish(1)
			for i := range holdfast.EventID(4) {
				s.sellOut(command.Header{Event: i + 2}, orders/4)
			}
			s.measureOffloadAndReload(b, command.Header{Event: 1})
		})
	}
}

func (s *timedShard) measureOffloadAndReload(b *testing.B, date command.Header) {
	var cold *ColdFile
	s.measure(b, "offload", func() {
		s.send(&command.OffloadEvent{Header: date})
		s.workOffJobs()
		cold = s.m.Cold(date.Event).File()
		s.send(&command.FinishOffload{Header: date, Hash: cold.Hash})
	})
	began := threadCPU()
	if _, err := cold.Open(s.m.shard, cold.Data); err != nil {
		b.Fatal(err)
	}
	b.ReportMetric(float64(threadCPU()-began)/1e6, "open-ms")
	b.ReportMetric(float64(len(cold.Data))/1e6, "export-MB")
	s.measure(b, "reload", func() { s.sendExport(date, cold) })
	b.ReportMetric(0, "ns/op")
}

// timedShard measures its entries, and checks no invariants.
type timedShard struct {
	*shard
	longestNs, totalNs int64
}

func (s *timedShard) measure(b *testing.B, name string, run func()) {
	runtime.GC()
	s.longestNs = 0
	s.totalNs = 0
	began := threadCPU()
	run()
	b.ReportMetric(float64(threadCPU()-began-s.totalNs)/1e6, name+"-background-ms")
	b.ReportMetric(float64(s.longestNs)/1e6, name+"-longest-ms")
	b.ReportMetric(float64(s.totalNs)/1e6, name+"-total-ms")
}

// pause times what a node does with the shard's lock.
func (s *timedShard) pause(run func()) {
	began := threadCPU()
	run()
	took := threadCPU() - began
	s.longestNs = max(s.longestNs, took)
	s.totalNs += took
}

func (s *timedShard) workOffJobs() {
	for job := s.m.NextJob(); job != nil; job = s.m.NextJob() {
		job.Prepare()
		s.pause(func() { s.m.Continue(job) })
	}
}

// send applies commands in one entry. All must succeed.
func (s *timedShard) send(cmds ...command.Command) {
	entry := command.BeginLogEntry(nil)
	for _, c := range cmds {
		if c.Head().ID == (holdfast.CommandID{}) {
			c.Head().ID = s.newID(1000)
		}
		entry = command.Append(entry, c)
	}
	s.index++
	entry = command.FinishLogEntry(entry, 100_000, int64(s.index)*1000, len(cmds))
	s.pause(func() { s.m.Apply(s.index, entry, &s.out) })

	var result command.Result
	var err error
	rest := s.out.Results
	for _, c := range cmds {
		if rest, err = command.DecodeResult(rest, &result); err != nil || result.Outcome != holdfast.OK {
			s.Fatalf("%T: %s, %v", c, result.Outcome, err)
		}
	}
}

// sellOut creates a date, sells all its tickets, completes its effects, and closes its sale.
func (s *timedShard) sellOut(date command.Header, orders int) {
	const ordersPerEntry = 100
	put := putSmall(date.Event)
	put.Spec.Details.Show = "tour"
	put.Spec.Tiers[0].PriceMinor = 2500
	put.Spec.Sections[0].Capacity = uint32(2 * orders)
	put.Spec.PaymentRules.Mode = holdfast.ModeTest
	put.Spec.PaymentRules.Account = "acct"
	s.send(put, &command.SetSale{Header: date, State: holdfast.SaleOpen})
	for range orders / ordersPerEntry {
		var cmds []command.Command
		for range ordersPerEntry {
			cmds = append(cmds, s.checkout(date)...)
		}
		for len(cmds) > 0 {
			s.send(cmds...)
			cmds = nil
			for _, x := range s.m.Effects(0, 2*ordersPerEntry) {
				cmds = append(cmds, &command.AckEffect{Header: date, Effect: x.ID, Result: holdfast.EffectDone, Amount: x.Amount})
			}
		}
	}
	s.send(&command.SetSale{Header: date, State: holdfast.SaleClosed})
}

func (s *timedShard) checkout(date command.Header) []command.Command {
	hold := &command.Hold{Header: date, Selections: []command.SeatSelection{{Kind: command.SelectGeneral, Count: 2}}}
	hold.ID = s.newID(1000)
	id := holdfast.HoldID(hold.ID)
	random := sha256.Sum256(id[:])
	hold.Buyer = holdfast.BuyerID(random[:])
	return []command.Command{
		hold,
		&command.PutPerson{Header: date, Hold: id, Ciphertext: make([]byte, 120)},
		&command.BeginPayment{Header: date, Buyer: hold.Buyer, Hold: id, Attempt: 1, Amount: eur(5000),
			EmailHash: holdfast.EmailHash(random[:])},
		&command.Sell{Header: date, Hold: id, SaleKind: holdfast.SoldByPayment, Attempt: 1, Amount: eur(5000),
			Payment: fmt.Sprintf("pi_%x", random[:12]), Mode: holdfast.ModeTest, Account: "acct"},
	}
}

// reloadInParts sends the commands of a leader, unless the date is in memory.
func (s *timedShard) reloadInParts(date command.Header) {
	cold := s.m.Cold(date.Event).File()
	if cold == nil {
		return
	}
	s.send(&command.FinishOffload{Header: date, Hash: cold.Hash})
	s.sendExport(date, cold)
}

func (s *timedShard) sendExport(date command.Header, cold *ColdFile) {
	offset := 0
	for part := range slices.Chunk(cold.Data, command.MigrationPartBytesMax) {
		s.send(&command.ReloadEvent{Header: date, Hash: cold.Hash, Offset: uint32(offset), Data: part})
		offset += len(part)
	}
	s.workOffJobs()
	s.send(&command.ReloadEvent{Header: date, Reserve: true})
	s.workOffJobs()
	s.send(&command.ReloadEvent{Header: date, Hash: cold.Hash, Offset: uint32(offset)})
	s.workOffJobs()
}
