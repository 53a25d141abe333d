package fsm

import (
	"slices"

	"github.com/holdfast-db/holdfast"
	"github.com/holdfast-db/holdfast/fsm/command"
	"github.com/holdfast-db/holdfast/fsm/container"
	"github.com/holdfast-db/holdfast/fsm/dedup"
	"github.com/holdfast-db/holdfast/fsm/faultinject"
	"github.com/holdfast-db/holdfast/fsm/invariant"
	"github.com/holdfast-db/holdfast/fsm/seating"
)

// Config has the settings of a machine. They must be the same on every replica of the shard.
type Config struct {
	Shard       holdfast.ShardID // number of the shard; part of results
	OutcomesMax int              // size of the deduplication table; 0: OutcomesMaxDefault
}

// OutcomesMaxDefault is enough for 100,000 commands a second with the longest validity, plus a third as headroom.
const OutcomesMaxDefault = 8_000_000

// Machine is the state machine of one shard. It is not safe for concurrent use; a StateView of it can be read by
// another goroutine.
type Machine struct {
	shard holdfast.ShardID

	// state has everything that a snapshot stores. All fields below are computed from it.
	state state

	eventIndex     map[holdfast.EventID]uint16 // positions in state.events
	byHold         container.Index             // slots in holds, by the hold's id
	byBuyer        container.Index             // slots in buyers, by event and buyer id
	orderCounts    orderCounts                 // orders of each buyer
	byPayment      container.Index             // slots in orders, by payment reference; paid orders only
	idleSessions   container.Wheel             // slots of buyers with a session but no hold, by the end of the session
	wakeMs         int64                       // next scheduled change on the wall clock; 0: none
	deadlines      container.Wheel             // slots of holds and unpaid orders, by deadline
	coolDownsUntil holdfast.Clock              // end of the last cool-down of any buyer
	byRef          container.Index             // slots in payments, by the provider's reference
	byAttempt      container.Index             // slots in payments, by hold and attempt; without unmatched payments
	byEffect       container.Index             // slots in effects, by id
	byPromo        container.Index             // slots in promos, by event and code
	byPerson       container.Index             // slots in persons, by hold id
	dueEffects     container.PriorityQueue     // slots of the effects that are due, the most urgent first
	delayedEffects container.Wheel             // slots of the effects that are due later
	deadLettered   int                         // number of dead-lettered effects
	announcing     bool                        // whether any event may have an announcement in progress

	expiredHolds uint64 // see ExpiredHolds

	seed uint64 // hash seed: see container.SeedFrom

	rules uint8 // rules version of the current entry: see command.RulesVersion

	output applyOutput // results of the current entry
	author string      // who sent the current command; empty for buyers

	// Scratch memory, reused between commands.
	reads         prefetchList
	decoder       command.Decoder
	picker        seating.Picker
	ownUnits      []holdfast.SeatIndex // units of the hold that is being changed
	expired       []uint32             // slots of the holds or buyers that expire
	changedQueues []*event             // queues to publish at the end of the entry
	offersDue     []*event             // events with free units to offer to their waitlist
	unmet         []unmetSelection     // waitlist selections that could not be satisfied
	repeated      []byte               // the command of a repeated request
	activated     []uint32             // slots of the effects that became due
}

// applyOutput collects the output of one call to Apply.
type applyOutput struct {
	changes       []Change
	hashRequested bool
	wantResults   bool           // a client waits for the results
	result        command.Result // the current command's result; filled in only if wantResults
}

// Change is a change of a unit's state or of an event's sale, for watchers.
type Change struct {
	Event    holdfast.EventID
	Revision holdfast.Revision // the event's revision; grows by one with each change
	Seat     holdfast.SeatIndex
	State    holdfast.SeatState // new state of the unit
	Sale     holdfast.SaleState // current state of the event's sale
}

// NoSeat is the Seat of a Change that concerns the whole event: its sale state, description or queue.
const NoSeat holdfast.SeatIndex = 0xFFFF_FFFF

// New returns an empty machine, which expects the first entry of the shard's log.
func New(cfg Config) *Machine {
	outcomesMax := cfg.OutcomesMax
	if outcomesMax == 0 {
		outcomesMax = OutcomesMaxDefault
	}
	return &Machine{
		shard:      cfg.Shard,
		state:      state{outcomes: dedup.NewTable(outcomesMax), requests: dedup.NewRequests(), endedHolds: dedup.NewEndedHolds()},
		eventIndex: map[holdfast.EventID]uint16{},
	}
}

// rebuildIndexes computes all fields that a snapshot does not store, after a restore or the move of an event.
func (m *Machine) rebuildIndexes(seed uint64) {
	m.seed, m.rules = seed, m.state.rules
	m.eventIndex = make(map[holdfast.EventID]uint16, len(m.state.events))
	for place, e := range m.state.events {
		e.index, e.holds, e.orders = uint16(place), 0, 0
		e.dueEffects, m.announcing = 0, m.announcing || e.announcement.running()
		e.phase = e.spec.PhaseAt(m.state.wallMs)
		e.setRules()
		if soldAs := e.spec.AllocationsAt(m.state.wallMs); soldAs != nil {
			e.units.SetSpec(e.spec, soldAs)
		} else {
			e.units.Recompute()
		}
		m.eventIndex[e.id] = e.index
	}
	m.byBuyer = container.NewIndex(m.state.buyers.Len(), nil)
	for slot, b := range m.state.buyers.All() {
		m.byBuyer.Add(m.hashBuyer(b.Event, b.ID), slot)
		m.coolDownsUntil = max(m.coolDownsUntil, b.CoolDownUntil)
	}
	m.orderCounts = nil
	m.rebuildQueueIndexes()
	m.byPayment = container.NewIndex(m.state.orders.Len(), nil)
	for slot, o := range m.state.orders.All() {
		if o.Kind == command.SoldByPayment {
			m.byPayment.Add(container.Hash(m.seed, o.ref()), slot)
		}
	}
	m.byHold = container.NewIndex(m.state.holds.Len(), nil)
	m.deadlines = container.NewWheel(m.state.clock)
	for slot, h := range m.state.holds.All() {
		m.byHold.Add(container.HashID(m.seed, h.ID), slot)
		if h.State == holdfast.HoldSold {
			m.state.events[h.Event].orders++
			m.orderCounts.count(h.Buyer)
		} else {
			m.state.events[h.Event].holds++
		}
		if h.Deadline != 0 {
			m.deadlines.Add(slot, h.Deadline)
		}
	}
	m.rebuildPaymentIndexes()
	m.state.codes.Rebuild()
	for id := range m.state.codes.Holds() {
		if slot := m.findHold(id); slot != 0 {
			m.state.holds.Edit(slot).UsesCode = true
		}
	}
}

// Apply applies the log entry at index. It writes the results to out if out.Answer is set. It panics with an
// *invariant.Error if the entry is damaged or was meant for another machine; the machine must not be used afterwards.
func (m *Machine) Apply(index uint64, entry []byte, out *command.Output) {
	e, err := command.OpenEntry(entry)
	if err != nil {
		invariant.Fail("entry %d: %v", index, err)
	}
	if index <= m.state.index {
		invariant.Fail("entry %d came after entry %d", index, m.state.index)
	}

	if m.state.index == 0 {
		m.seed = container.SeedFrom(entry)
		m.state.outcomes.SetSeed(m.seed)
		m.state.requests.SetSeed(m.seed)
		m.state.endedHolds.SetSeed(m.seed)
		m.state.codes.SetSeed(m.seed)
	}
	m.output = applyOutput{changes: m.output.changes[:0], wantResults: out.Answer, result: m.output.result}
	out.Reset()
	m.state.index, m.rules = index, max(e.Rules, m.state.rules) // a new leader may not know of an upgrade yet
	m.picker.IgnoreRemoved = m.rules >= 3
	if m.rules >= firstStoredRules {
		m.state.rules = m.rules
	}
	m.state.clock += holdfast.Clock(min(e.ClockDeltaMicros, command.ClockDeltaMax))
	m.state.wallMs = max(m.state.wallMs, e.WallMs)
	m.expireHolds()
	m.expireSessions()
	m.applyDueSchedules()
	m.offerWaitlist()
	m.activateDelayedEffects()
	m.state.outcomes.Expire(m.state.clock)
	m.state.requests.Expire(m.state.clock)

	m.applyCommands(e, out)
	m.continueAnnouncements()
	m.sweepBuyers(e.Count)
	m.publishQueueChanges()
	m.sweepPayments(e.Count)
	m.sweepEffects(e.Count)
}

// applyCommands applies the commands of an entry in order. It prefetches for several commands at a time: see
// the comment on prefetching below.
func (m *Machine) applyCommands(e command.Entry, out *command.Output) {
	var cmds [prefetchCommands][]byte
	m.author = ""
	rest := e.Commands
	for slot := 0; slot < e.Count; {
		n := min(len(cmds), e.Count-slot)
		for i := range n {
			var err error
			if cmds[i], rest, err = command.Split(rest); err != nil {
				invariant.Fail("entry %d, command %d: %v", m.state.index, slot+i, err)
			}
		}
		m.prefetch(cmds[:n])
		for i, cmd := range cmds[:n] {
			for len(e.Authors) > 0 && int(e.Authors[0].Slot) <= slot+i {
				m.author, e.Authors = e.Authors[0].Author, e.Authors[1:]
			}
			m.applyCommand(cmd)
			if out.Answer {
				out.Add(&m.output.result)
			}
			if len(m.offersDue) > 0 {
				m.offerWaitlist()
			}
		}
		slot += n
	}
	invariant.Require(len(rest) == 0, "an entry has more commands than its header says")
}

// Rules returns the version of the rules that decided the last entry. After a restore it is 0 for versions below 3.
func (m *Machine) Rules() uint8 { return m.rules }

// ExpiredHolds returns how many holds have expired since the machine was created or restored. The count can differ
// between replicas.
func (m *Machine) ExpiredHolds() uint64 { return m.expiredHolds }

// fromMs converts milliseconds to the unit of the hold clock.
func fromMs(ms uint32) holdfast.Clock { return holdfast.Clock(ms) * 1000 }

// applyCommand applies one command, or answers a retry with its first outcome.
func (m *Machine) applyCommand(cmd []byte) {
	r := &m.output.result
	r.Reset()
	keyed := command.HasKey(cmd)
	if keyed && m.answerRepeatedRequest(cmd) || len(m.state.moves) > 0 && m.refuseMoved(cmd) {
		return
	}

	id, fingerprint := command.IDOf(cmd), command.Fingerprint(cmd)
	before, found, same := m.state.outcomes.Find(id, fingerprint)
	switch validUntil := id.ValidUntil(); {
	case validUntil < m.state.clock:
		r.Outcome = holdfast.CommandExpired
	case validUntil > m.state.clock.Add(holdfast.ValidityMax):
		r.Outcome = holdfast.CommandIDInFuture
	case found && !same && !faultinject.Active(faultinject.ReusedID):
		r.Outcome = holdfast.CommandReused
	case found:
		r.Repeated = true
		r.Outcome = m.execute(cmd, before)
	case m.state.outcomes.Full() || keyed && m.state.requests.Full(command.KeyOf(cmd).Buyer()):
		r.Outcome = holdfast.DedupTableFull
	default:
		if m.author != "" && command.Audited(cmd) {
			r.Outcome = m.executeAudited(cmd)
		} else {
			r.Outcome = m.execute(cmd, undecided)
		}
		if faultinject.Active(faultinject.ForgottenOutcome) && r.Outcome != holdfast.OK {
			return
		}
		if keyed && !m.rememberRequest(cmd, r.Outcome) {
			r.Reset()
			r.Outcome = holdfast.DedupTableFull
			return
		}
		m.state.outcomes.Add(id, fingerprint, r.Outcome)
	}
}

// Requests with an idempotency key. The ids of commands are valid for a minute, but buyers' requests can be repeated
// hours later, by other frontends, and each repetition is a new command. So the shard also remembers the first outcome
// by the request's key.

// answerRepeatedRequest answers a command whose request was decided before, and reports whether it was. The id of the
// command does not matter: it may be expired.
func (m *Machine) answerRepeatedRequest(cmd []byte) bool {
	first := m.state.requests.Find(command.KeyOf(cmd), command.EventOf(cmd))
	if first == nil || faultinject.Active(faultinject.ForgottenKey) && !sameFaultInterval(command.IDOf(cmd), first.Command) {
		return false
	}
	r := &m.output.result
	if first.Fingerprint != command.FingerprintWithoutID(cmd) {
		r.Outcome = holdfast.CommandReused
		return true
	}
	// The hold has the id of the first command, so the result is computed for that id.
	m.repeated = append(m.repeated[:0], cmd...)
	command.SetID(m.repeated, first.Command)
	r.Repeated = true
	r.Outcome = m.execute(m.repeated, first.Outcome)
	return true
}

// rememberRequest stores the outcome of a new request. It returns false if there is no room for another refusal. The
// caller then reports that the request was not decided. This is safe, because a refused request has changed nothing.
func (m *Machine) rememberRequest(cmd []byte, o holdfast.Outcome) bool {
	if o != holdfast.OK && m.state.requests.FullForRefusals() {
		return false
	}
	m.state.requests.Add(dedup.Request{Key: command.KeyOf(cmd), Event: command.EventOf(cmd), Command: command.IDOf(cmd),
		Fingerprint: command.FingerprintWithoutID(cmd), Outcome: o}, m.state.clock)
	return true
}

// A command reads about six tables at places that depend on its ids. With a million holds almost every read waits about
// 100 ns for main memory, and each one depends on the one before. But commands are independent of each other. So the
// first reads of many commands are done together, in loops without other work, and the processor has several in flight
// at once; then the reads that depend on them. Afterwards the data is in the cache when the commands run. This makes
// holds and sales on large tables 25% faster, and costs almost nothing on small ones (BenchmarkApply).
//
// Prefetching has no effect on results: a wrong guess only costs one read.

// prefetchCommands is the number of commands for which data is prefetched at a time. Their data, some 20 cache lines
// each, fits into the L2 cache.
const prefetchCommands = 32

// prefetchList collects the memory reads to issue ahead of the next commands.
type prefetchList struct {
	indexReads []indexRead
	holds      []uint64 // hashes of hold ids that probably exist
	slots      []uint32 // slots of these holds
	units      []unitRead
	checksum   uint64 // sum of the data read, so that the compiler keeps the reads
}

type indexRead struct {
	index *container.Index
	hash  uint64
}

type unitRead struct {
	event *event
	unit  holdfast.SeatIndex
}

// prefetch reads the data that the commands will need first.
func (m *Machine) prefetch(cmds [][]byte) {
	a := &m.reads
	a.indexReads, a.holds, a.slots, a.units = a.indexReads[:0], a.holds[:0], a.slots[:0], a.units[:0]
	for _, cmd := range cmds {
		m.planReads(cmd)
	}

	for _, c := range a.indexReads {
		a.checksum += c.index.Prefetch(c.hash)
	}
	for _, hash := range a.holds {
		if slot := m.byHold.Find(hash, func(uint32) bool { return true }); slot != 0 {
			a.slots = append(a.slots, slot)
		}
	}
	for _, slot := range a.slots {
		a.checksum += uint64(m.state.holds.At(slot).First)
	}
	for _, slot := range a.slots {
		h := m.state.holds.At(slot)
		if h.First == NoSeat { // an order whose units were all put back on sale
			continue
		}
		a.checksum += m.state.events[h.Event].units.Prefetch(h.First)
		a.checksum += uint64(m.state.buyers.At(h.Buyer).Units)
		if h.State == holdfast.HoldPaying {
			a.checksum += uint64(m.orderCounts.get(h.Buyer))
		}
	}
	for _, u := range a.units {
		a.checksum += u.event.units.Prefetch(u.unit)
	}
}

// planReads adds the reads for one command to the list.
func (m *Machine) planReads(cmd []byte) {
	a, id, hold := &m.reads, command.IDOf(cmd), command.HoldOf(cmd)
	if index := m.state.outcomes.IndexFor(id); index != nil {
		a.indexReads = append(a.indexReads, indexRead{index, container.HashID(m.seed, id)})
	}
	hash := container.HashID(m.seed, hold)
	a.indexReads = append(a.indexReads, indexRead{&m.byHold, hash})
	if command.KindOf(cmd) != command.KindHold {
		a.holds = append(a.holds, hash)
		return
	}
	if e := m.event(command.EventOf(cmd)); e != nil {
		buyer, unit, named := command.HolderOf(cmd)
		a.indexReads = append(a.indexReads, indexRead{&m.byBuyer, m.hashBuyer(e.index, buyer)})
		if named && int(unit) < e.units.Len() {
			a.units = append(a.units, unitRead{e, unit})
		}
	}
}

// Injected faults that need more than one line. Only a build with the tag faultinject calls these functions: see
// package fsm/faultinject.

// leaderTick is the longest time between two entries of an active leader.
const leaderTick holdfast.Clock = 250_000

// freeOnly drops unavailable seats from the selections, unless that would drop all of them.
func freeOnly(e *event, selections []command.SeatSelection) []command.SeatSelection {
	selections = slices.Clone(selections)
	for i := range selections {
		var some []holdfast.SeatIndex
		for _, u := range selections[i].Seats {
			if int(u) < e.units.Len() && e.units.State(u) == holdfast.Free {
				some = append(some, u)
			}
		}
		if len(some) > 0 {
			selections[i].Seats, selections[i].Count = some, uint8(len(some))
		}
	}
	return selections
}

// unitsBeforeEntry returns the buyer's units without those of holds from the current entry.
func unitsBeforeEntry(m *Machine, e *event, b *buyerRecord) uint32 {
	units := b.Units
	for slot := b.NewestHold; slot != 0; slot = m.state.holds.At(slot).Older {
		if h := m.state.holds.At(slot); h.State == holdfast.HoldOpen && h.Deadline == m.state.clock+fromMs(e.rules.HoldTTLMs) {
			units -= min(units, uint32(h.Count))
		}
	}
	return units
}

// shuffledByMap returns the slots in an order that differs between replicas.
func shuffledByMap(slots []uint32) (mixed []uint32) {
	all := map[uint32]bool{}
	for _, slot := range slots {
		all[slot] = true
	}
	for slot := range all {
		mixed = append(mixed, slot)
	}
	return mixed
}

// sameFaultInterval reports whether the ids of two commands expire in the same 20 s interval of the hold clock.
func sameFaultInterval(one, other holdfast.CommandID) bool {
	const epoch = 20_000_000
	return one.ValidUntil()/epoch == other.ValidUntil()/epoch
}
