package fsm

import (
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/state/container"
)

// Prefetching hides memory latency. A command reads about six tables, one after another. With a million holds, almost
// every read misses the CPU cache and takes about 100 ns. The reads of different commands are independent, though, so
// the CPU can overlap them if they are issued in a tight loop. prefetch does this for many commands before they run.
//
// This makes holds and sales 25% faster on large tables, and costs almost nothing on small ones (BenchmarkApply). It
// never affects results: prefetching the wrong data only wastes a read.

// prefetchBatchSize is the number of commands whose data is prefetched at a time. That data, about 20 cache lines per
// command, fits into the L2 cache.
const prefetchBatchSize = 32

// prefetch loads the data that the commands will need into the CPU cache.
func (m *Machine) prefetch(cmds [][]byte) {
	if len(cmds) < 2 { // there are no other commands whose reads could overlap
		return
	}
	reads := &m.toPrefetch
	reads.indexReads = reads.indexReads[:0]
	reads.holdHashes = reads.holdHashes[:0]
	reads.holdSlots = reads.holdSlots[:0]
	reads.units = reads.units[:0]
	for _, cmd := range cmds {
		m.planReads(cmd)
	}

	for _, read := range reads.indexReads {
		reads.sink += read.index.Prefetch(read.hash)
	}
	for _, hash := range reads.holdHashes {
		// Take the first match without comparing hold IDs. A comparison would read the hold's record, and cause the
		// very cache miss that prefetching is meant to avoid.
		if slot := m.holdByID.Find(hash, func(holdSlot) bool { return true }); slot != 0 {
			reads.holdSlots = append(reads.holdSlots, slot)
		}
	}
	for _, slot := range reads.holdSlots {
		reads.sink += uint64(m.state.holds.At(slot).FirstUnit)
	}
	for _, slot := range reads.holdSlots {
		h := m.state.holds.At(slot)
		if h.FirstUnit == NoSeat { // nothing to prefetch: all seats of this order were returned
			continue
		}
		reads.sink += m.state.events[h.Event].units.Prefetch(h.FirstUnit)
		reads.sink += uint64(m.state.buyers.At(h.Buyer).Tickets)
		if h.State == holdfast.HoldPaying {
			reads.sink += uint64(m.orderCounts.get(h.Buyer))
		}
	}
	for _, u := range reads.units {
		reads.sink += u.event.units.Prefetch(u.unit)
	}
}

// planReads adds the memory locations that cmd will need to m.toPrefetch, for prefetch to load.
func (m *Machine) planReads(cmd []byte) {
	reads := &m.toPrefetch
	id := command.IDOf(cmd)
	if index := m.state.commandOutcomes.IndexFor(id); index != nil {
		reads.indexReads = append(reads.indexReads, indexRead{index, container.HashID(m.hashSeed, id)})
	}
	kind := command.KindOf(cmd)
	if !kind.IsClaim() {
		return
	}
	hold := command.HoldOf(cmd)
	hash := container.HashID(m.hashSeed, hold)
	reads.indexReads = append(reads.indexReads, indexRead{&m.holdByID.Cells, hash})
	if kind == command.KindSell {
		codeHash := m.hashOrderCode(candidateCode(hold, 0))
		reads.indexReads = append(reads.indexReads, indexRead{&m.orderByCode.Cells, codeHash})
	}
	if kind != command.KindHold {
		reads.holdHashes = append(reads.holdHashes, hash)
		return
	}
	if e := m.event(command.EventOf(cmd)); e != nil {
		buyer, unit, namesSeat := command.BuyerAndFirstSeatOf(cmd)
		reads.indexReads = append(reads.indexReads, indexRead{&m.buyerByID.Cells, m.hashBuyer(e.index, buyer)})
		if namesSeat && int(unit) < e.units.Len() {
			reads.units = append(reads.units, unitRead{e, unit})
		}
	}
}

// prefetchList lists the records that the next commands will need, so that they can be loaded into the CPU cache in
// advance.
type prefetchList struct {
	indexReads []indexRead
	holdHashes []uint64   // hashed IDs of the holds that the commands refer to
	holdSlots  []holdSlot // those holds
	units      []unitRead
	sink       uint64 // sum of the prefetched values; stops the compiler from optimizing the reads away
}

type indexRead struct {
	index *container.Cells
	hash  uint64
}

type unitRead struct {
	event *event
	unit  holdfast.SeatIndex
}
