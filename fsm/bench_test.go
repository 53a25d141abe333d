package fsm

import (
	"encoding/binary"
	"fmt"
	"math/rand/v2"
	"runtime"
	"testing"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
)

// These benchmarks measure the state machine alone, without disk or network. Each iteration applies a prepared list of
// commands to an event with a million seats. Log entries have 1,000 commands and are 2 ms apart, which simulates
// 500,000 commands a second.
//
//	go test ./fsm -run '^$' -bench Apply -benchtime 3x
const (
	benchSeats    = 1 << 20
	benchRowSeats = 32
	benchEntry    = 1000
	benchStep     = 2000 // microseconds between log entries
	benchValidMs  = 30_000
)

// crowd builds a benchmark's workload: it packs commands into log entries, and tracks the clock at which each entry
// will be applied.
type crowd struct {
	random  *rand.Rand
	index   uint64
	clock   holdfast.Clock
	step    uint32 // µs between entries
	validMs uint32 // how long each command id is valid
	entries [][]byte
	packing []byte
	packed  int
}

func newCrowd() *crowd {
	return &crowd{random: rand.New(rand.NewPCG(1, 2)), clock: 1_000_000, step: benchStep, validMs: benchValidMs}
}

func (c *crowd) newID() holdfast.CommandID {
	var random [10]byte
	binary.LittleEndian.PutUint64(random[:], c.random.Uint64())
	binary.LittleEndian.PutUint16(random[8:], uint16(c.random.Uint32()))
	return holdfast.NewCommandID(c.clock+clockFromMs(c.validMs), random)
}

func (c *crowd) newBuyer() (id holdfast.BuyerID) {
	binary.LittleEndian.PutUint64(id[:], c.random.Uint64())
	binary.LittleEndian.PutUint64(id[8:], c.random.Uint64())
	return id
}

// add appends a command to the current log entry, and finishes the entry when it is full.
func (c *crowd) add(cmd command.Command) {
	head := cmd.Head()
	head.Event = theEvent
	if head.ID == (holdfast.CommandID{}) {
		head.ID = c.newID()
	}
	if c.packed == 0 {
		c.packing = command.BeginLogEntry(nil)
	}
	c.packing = command.Append(c.packing, cmd)
	c.packed++
	if c.packed == benchEntry {
		c.finish()
	}
}

func (c *crowd) finish() {
	if c.packed > 0 {
		c.clock += holdfast.Clock(c.step)
		c.entries = append(c.entries, command.FinishLogEntry(c.packing, c.step, 0, c.packed))
		c.packed = 0
	}
}

// arena returns an event with a million seats.
func arena() eventspec.Spec {
	spec := eventspec.Spec{
		Name:      "arena",
		Currency:  "eur",
		Tiers:     []eventspec.Tier{{Name: "one", PriceMinor: 5000}, {Name: "two", PriceMinor: 3000}},
		HoldRules: eventspec.HoldRules{SeatsPerBuyer: 8},
	}
	const sections = 256
	for i := range sections {
		s := eventspec.Section{Name: fmt.Sprint(i), Tier: eventspec.TierOf(holdfast.TierIndex(i % 2))}
		for j := range benchSeats / sections / benchRowSeats {
			s.Rows = append(s.Rows, eventspec.Row{Label: fmt.Sprint(j), Seats: benchRowSeats})
		}
		spec.Sections = append(spec.Sections, s)
	}
	return spec
}

// open creates a state machine with an event on sale, and advances its clock to the start time that newCrowd uses.
func open(b *testing.B) *Machine {
	m := New(Config{})
	put := &command.PutEvent{Spec: arena()}
	sale := &command.SetSale{State: holdfast.SaleOpen}
	put.Event = theEvent
	sale.Event = theEvent
	sale.ID = holdfast.CommandID{15: 1}
	out := command.Output{WantResults: true}
	m.Apply(1, command.FinishLogEntry(command.Append(command.Append(command.BeginLogEntry(nil), put), sale), 0, 0, 2), &out)
	for m.Clock() < newCrowd().clock {
		m.Apply(m.Index()+1, command.FinishLogEntry(command.BeginLogEntry(nil), 500_000, 0, 0), &out)
	}
	return m
}

// run applies all entries to a new machine in each benchmark iteration. c.entries[:from] are setup and are not timed.
func (c *crowd) run(b *testing.B, from int, answer bool) {
	c.finish()
	out := command.Output{WantResults: answer}
	var m *Machine
	commands := 0
	at := len(c.entries)
	var before, after runtime.MemStats
	mallocs := uint64(0)
	cpu := int64(0)
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()
	b.ResetTimer()
	for range b.N {
		b.StopTimer()
		m = open(b)
		for at = 0; at < from; at++ {
			m.Apply(m.Index()+1, c.entries[at], &out)
		}
		runtime.GC()
		runtime.ReadMemStats(&before)
		b.StartTimer()
		cpu -= threadCPU()
		for ; at < len(c.entries); at++ {
			m.Apply(m.Index()+1, c.entries[at], &out)
			commands += benchEntry
		}
		cpu += threadCPU()
		b.StopTimer()
		runtime.ReadMemStats(&after)
		mallocs += after.Mallocs - before.Mallocs
	}
	b.ReportMetric(float64(b.Elapsed().Nanoseconds())/float64(commands), "ns/command")
	b.ReportMetric(float64(mallocs)/float64(commands), "allocs/command")
	b.ReportMetric(float64(cpu)/float64(commands), "cpu-ns/command")
	b.ReportMetric(0, "ns/op")
	stats := m.Stats()
	b.ReportMetric(float64(stats.Holds), "holds")
	b.ReportMetric(float64(stats.Orders), "orders")
}

func both(b *testing.B, run func(b *testing.B, answer bool)) {
	b.Run("leader", func(b *testing.B) { run(b, true) })
	b.Run("follower", func(b *testing.B) { run(b, false) })
}

// BenchmarkApplyHold holds every seat once, one at a time, in random order.
func BenchmarkApplyHold(b *testing.B) {
	c := newCrowd()
	for _, seat := range c.random.Perm(benchSeats) {
		c.add(&command.Hold{
			Buyer: c.newBuyer(),
			Selections: []command.SeatSelection{
				{Kind: command.SelectSeats, Seats: []holdfast.SeatIndex{holdfast.SeatIndex(seat)}},
			},
		})
	}
	both(b, func(b *testing.B, answer bool) { c.run(b, 0, answer) })
}

// BenchmarkApplyLose tries a million times to hold one of 50,000 seats that are already held.
func BenchmarkApplyLose(b *testing.B) {
	c := newCrowd()
	hold := func(seat int) {
		c.add(&command.Hold{
			Buyer: c.newBuyer(),
			Selections: []command.SeatSelection{
				{Kind: command.SelectSeats, Seats: []holdfast.SeatIndex{holdfast.SeatIndex(seat)}},
			},
		})
	}
	for seat := range 50_000 {
		hold(seat)
	}
	for range benchSeats {
		hold(c.random.IntN(50_000))
	}
	both(b, func(b *testing.B, answer bool) { c.run(b, 50, answer) })
}

// BenchmarkApplyBest measures holds that each ask for the best two adjacent seats, until no seat is available.
func BenchmarkApplyBest(b *testing.B) {
	c := newCrowd()
	for range benchSeats / 2 {
		c.add(&command.Hold{
			Buyer: c.newBuyer(),
			Selections: []command.SeatSelection{
				{
					Kind:     command.SelectBest,
					Section:  holdfast.AnySection,
					Tier:     holdfast.AnyTier,
					Count:    2,
					Adjacent: true,
				},
			},
		})
	}
	both(b, func(b *testing.B, answer bool) { c.run(b, 0, answer) })
}

// BenchmarkApplySell measures the sale of existing holds that are paid through the provider.
func BenchmarkApplySell(b *testing.B) {
	c := newCrowd()
	const n = 250_000
	holds := make([]holdfast.HoldID, n)
	buyers := make([]holdfast.BuyerID, n)
	amount := func(i int) holdfast.Money { return eur([]int64{5000, 3000}[i/(benchSeats/256)%2]) }
	for i := range n {
		id := c.newID()
		holds[i] = holdfast.HoldID(id)
		buyers[i] = c.newBuyer()
		c.add(&command.Hold{
			Header: command.Header{ID: id},
			Buyer:  buyers[i],
			Selections: []command.SeatSelection{
				{Kind: command.SelectSeats, Seats: []holdfast.SeatIndex{holdfast.SeatIndex(i)}},
			},
		})
	}
	c.finish()
	held := len(c.entries)
	for _, i := range c.random.Perm(n) {
		c.add(&command.BeginPayment{Buyer: buyers[i], Hold: holds[i], Attempt: 1, Amount: amount(i)})
	}
	c.finish()
	paying := len(c.entries)
	for _, i := range c.random.Perm(n) {
		c.add(&command.Sell{
			Hold:     holds[i],
			SaleKind: holdfast.SoldByPayment,
			Attempt:  1,
			Amount:   amount(i),
			Payment:  fmt.Sprintf("pi_%024d", i),
		})
	}
	b.Run("begin", func(b *testing.B) {
		begins := *c
		begins.finish()
		begins.entries = begins.entries[:paying]
		both(b, func(b *testing.B, answer bool) { begins.run(b, held, answer) })
	})
	b.Run("sell", func(b *testing.B) {
		both(b, func(b *testing.B, answer bool) { c.run(b, paying, answer) })
	})
}

// BenchmarkApplySteady holds and releases seats. The number of holds stays constant, so no memory needs to be
// allocated.
func BenchmarkApplySteady(b *testing.B) {
	c := newCrowd()
	type holding struct {
		id    holdfast.HoldID
		buyer holdfast.BuyerID
	}
	var live []holding
	const kept = 100_000
	for i := range 2_000_000 {
		h := holding{holdfast.HoldID(c.newID()), c.newBuyer()}
		live = append(live, h)
		c.add(&command.Hold{
			Header: command.Header{ID: holdfast.CommandID(h.id)},
			Buyer:  h.buyer,
			Selections: []command.SeatSelection{
				{Kind: command.SelectSeats, Seats: []holdfast.SeatIndex{holdfast.SeatIndex(i % benchSeats)}},
			},
		})
		if len(live) > kept {
			c.add(&command.Release{Buyer: live[0].buyer, Hold: live[0].id})
			live = live[1:]
		}
	}
	both(b, func(b *testing.B, answer bool) { c.run(b, 2000, answer) })
}

// BenchmarkHeap measures a machine's heap in the middle of a busy sale. The machine has a million seats, half a million
// holds, and the stored outcomes of one minute at 100,000 commands a second. More commands are then applied while a
// read-only view of the state is open, as happens during a snapshot.
//
//	go test ./fsm -run '^$' -bench Heap -benchtime 1x
func BenchmarkHeap(b *testing.B) {
	const (
		holds   = 500_000
		second  = 100_000
		seconds = 60
	)
	heap := func() float64 {
		runtime.GC()
		var m runtime.MemStats
		runtime.ReadMemStats(&m)
		return float64(m.HeapAlloc) / 1e6
	}
	for range b.N {
		held := make([]command.Release, 0, holds)
		empty := heap()
		m := open(b)
		c := newCrowd()
		out := command.Output{WantResults: true}
		c.step = 1_000_000 / (second / benchEntry)
		c.validMs = uint32((holdfast.CommandValidityMax - holdfast.ClockDeltaMax).Milliseconds())
		apply := func() {
			for _, entry := range c.entries {
				m.Apply(m.Index()+1, entry, &out)
			}
			c.entries = c.entries[:0]
		}
		for i := range second * seconds {
			hold := &command.Hold{Header: command.Header{ID: c.newID()}, Buyer: c.newBuyer()}
			seat := holdfast.SeatIndex(i)
			if i < holds {
				held = append(held, command.Release{Buyer: hold.Buyer, Hold: holdfast.HoldID(hold.ID)})
			} else {
				// Pick a seat that is already held, so that this hold is refused.
				seat = holdfast.SeatIndex(c.random.IntN(holds))
			}
			hold.Selections = []command.SeatSelection{{Kind: command.SelectSeats, Seats: []holdfast.SeatIndex{seat}}}
			c.add(hold)
			apply()
		}
		before := heap()
		view := m.StateView()
		// Release half of the holds in random order. That modifies nearly every memory page, so copy-on-write has to
		// duplicate each one for the view opened above.
		for i, at := range c.random.Perm(holds)[:holds/2] {
			c.add(&held[at])
			if i%2 == 0 {
				c.add(&command.HashState{})
			}
			apply()
		}
		after := heap()
		stats := m.Stats()
		b.ReportMetric(before-empty, "MB")
		b.ReportMetric(after-empty, "MB-with-cut")
		b.ReportMetric(float64(stats.DedupEntries), "outcomes")
		view.Release()
	}
}

// BenchmarkPutEvent creates an event with a million seats and changes its title. The duration matters because all other
// commands of the shard have to wait meanwhile.
func BenchmarkPutEvent(b *testing.B) {
	put := func(b *testing.B, m *Machine, expect uint32, title string) {
		c := &command.PutEvent{Header: command.Header{Event: theEvent}, ExpectedVersion: expect, Spec: arena()}
		c.Spec.Title = title
		c.ID = holdfast.NewCommandID(m.Clock()+1_000_000, [10]byte{1})
		entry := command.FinishLogEntry(command.Append(command.BeginLogEntry(nil), c), 0, 0, 1)
		b.StartTimer()
		m.Apply(m.Index()+1, entry, &command.Output{WantResults: true})
		b.StopTimer()
		if o := m.output.result.Outcome; o != holdfast.OK {
			b.Fatalf("got %v, want %v", o.String(), holdfast.OK)
		}
	}
	b.Run("create", func(b *testing.B) {
		for range b.N {
			b.StopTimer()
			put(b, New(Config{}), 0, "")
		}
	})
	b.Run("update", func(b *testing.B) {
		for range b.N {
			b.StopTimer()
			put(b, open(b), 1, "another")
		}
	})
}
