// Package refmodel is the reference model of a shard's state machine. It predicts the exact result of each command, but
// uses plain maps, slices and loops where the real state machine (package fsm, "the machine") uses counters, bitmaps
// and timers. It was written from the documentation (docs/invariants.md, outcome.go, the comments on the commands) and
// shares no code with package fsm.
//
// The tests of this package apply transcripts and random commands to both the machine and the model, and compare them.
// The fault harness checks recorded histories with a Replayer. Start with model.decide, which handles one command.
package refmodel

import (
	"maps"
	"reflect"
	"slices"
	"time"

	"github.com/holdfast-db/holdfast/fsm/draw"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/command"
)

// model is the state of one shard. A log entry is applied by calling beginEntry, then decide for each command, then
// finishEntry.
type model struct {
	shard          holdfast.ShardID
	dedupTableMax  int  // capacity of dedupTable
	noAlternatives bool // refusals suggest no other seats, which saves time

	index         uint64         // index of the current log entry
	clock         holdfast.Clock // the hold clock, by which holds expire
	wallMs        int64          // the latest wall clock time in the log, in Unix milliseconds
	hashRequested bool           // the current entry has a HashState command

	events           map[holdfast.EventID]*modelEvent
	holds            map[holdfast.HoldID]*modelHold       // open holds and orders
	salesCount       int                                  // number of holds sold so far
	earliestDeadline holdfast.Clock                       // no unsold hold has an earlier deadline
	usedPayments     map[string]bool                      // the payments that have bought an order
	endReasons       map[holdfast.HoldID]holdfast.Outcome // why each expired or released hold ended
	dedupTable       map[holdfast.CommandID]modelOutcome  // outcomes of recent commands, to answer retries
	requests         map[modelKey]modelRequest            // outcomes by idempotency key
	keysByRoot       map[[32]byte][]holdfast.QueueKey     // the visitors' keys of each join batch, by Merkle root
	keysByLeaf       map[draw.Hash]holdfast.QueueKey      // the key of each leaf that a JoinBatch has listed
}

// modelOutcome is one record of the deduplication table.
type modelOutcome struct {
	encoded string
	outcome holdfast.Outcome
}

// modelKey is an idempotency key with the event for which it was used.
type modelKey struct {
	key   holdfast.IdempotencyKey
	event holdfast.EventID
}

// modelRequest records the first command that used an idempotency key, and its outcome. The model never deletes these
// records, because no test runs long enough for a key to expire.
type modelRequest struct {
	firstID holdfast.CommandID
	encoded string // the command with a zero id
	outcome holdfast.Outcome
}

func newModel(shard holdfast.ShardID, outcomesMax int) *model {
	return &model{
		shard: shard, dedupTableMax: outcomesMax,
		events: map[holdfast.EventID]*modelEvent{}, holds: map[holdfast.HoldID]*modelHold{},
		usedPayments: map[string]bool{},
		endReasons:   map[holdfast.HoldID]holdfast.Outcome{}, dedupTable: map[holdfast.CommandID]modelOutcome{},
		requests: map[modelKey]modelRequest{}, keysByRoot: map[[32]byte][]holdfast.QueueKey{}, keysByLeaf: map[draw.Hash]holdfast.QueueKey{},
	}
}

// beginEntry starts a log entry. Like the real machine, it advances the clocks and expires holds and sessions before
// any command runs.
func (m *model) beginEntry(index uint64, stepMicros uint32, wallMs int64) {
	m.index, m.hashRequested = index, false
	m.clock += holdfast.Clock(min(time.Duration(stepMicros)*time.Microsecond, holdfast.ClockDeltaMax) / time.Microsecond)
	m.wallMs = max(m.wallMs, wallMs)
	m.expireHolds()
	m.expireSessions()
	for _, id := range m.eventIDs() {
		m.applySchedule(m.events[id])
	}
	m.offerWaitlist()
	for id := range m.dedupTable {
		if dedupPeriod(id.ValidUntil()) < dedupPeriod(m.clock) {
			delete(m.dedupTable, id)
		}
	}
}

// dedupPeriod returns the number of the 256 ms period that contains c. The real deduplication table expires its records
// one such period at a time. The model must do the same to predict when the table is full.
func dedupPeriod(c holdfast.Clock) uint64 { return uint64(c) / 256_000 }

func ms(n uint32) time.Duration { return time.Duration(n) * time.Millisecond }

// decide returns a command's result. It executes the command, unless it is a retry or its id is not valid.
func (m *model) decide(c command.Command) (r command.Result) {
	id, packed := c.Head().ID, string(command.Append(nil, c))
	key, contents := modelKey{c.Head().IdempotencyKey, c.Head().Event}, encodeWithoutID(c)
	request, repeated := m.requests[key]
	before, found := m.dedupTable[id]
	switch {
	case repeated && request.encoded != contents:
		return command.Result{Outcome: holdfast.CommandReused}
	case repeated:
		c = withID(c, request.firstID)
		r = command.Result{Outcome: request.outcome, Repeated: true}
	case id.ValidUntil() < m.clock:
		return command.Result{Outcome: holdfast.CommandExpired}
	case id.ValidUntil() > m.clock.Add(holdfast.CommandValidityMax):
		return command.Result{Outcome: holdfast.CommandIDInFuture}
	case found && before.encoded != packed:
		return command.Result{Outcome: holdfast.CommandReused}
	case found:
		r = command.Result{Outcome: before.outcome, Repeated: true}
	case len(m.dedupTable) >= m.dedupTableMax:
		return command.Result{Outcome: holdfast.DedupTableFull}
	default:
		r.Outcome = m.execute(c)
		// Defer the offers to the waitlist, because the command's result must show the state before those offers.
		defer m.offerWaitlist()
		m.dedupTable[id] = modelOutcome{packed, r.Outcome}
		if key.key != (holdfast.IdempotencyKey{}) && c.Head().Kind.CanHaveKey() {
			m.requests[key] = modelRequest{id, contents, r.Outcome}
		}
	}
	m.fillResult(c, &r)
	return r
}

func (m *model) execute(c command.Command) holdfast.Outcome {
	e := m.events[c.Head().Event]
	if put, ok := c.(*command.PutEvent); ok {
		return m.putEvent(e, put)
	}
	if _, ok := c.(*command.HashState); ok {
		return holdfast.OK
	}
	if e == nil {
		return holdfast.EventUnknown
	}
	switch c := c.(type) {
	case *command.Hold:
		return m.hold(e, c)
	case *command.Swap:
		return m.swap(e, c)
	case *command.Extend:
		return m.extend(e, c)
	case *command.Release:
		return m.release(e, c)
	case *command.BeginPayment:
		return m.beginPayment(e, c)
	case *command.SetPriceTypes:
		return m.setPriceTypes(e, c)
	case *command.Sell:
		return m.sell(e, c)
	case *command.SetSale:
		return m.setSale(e, c)
	case *command.Block:
		return m.block(e, c)
	case *command.PutCodes:
		return m.putCodes(e, c)
	}
	return m.executeQueue(e, c)
}

func (m *model) eventIDs() []holdfast.EventID { return slices.Sorted(maps.Keys(m.events)) }

// withID returns a copy of a command with another id.
func withID(c command.Command, id holdfast.CommandID) command.Command {
	copied := reflect.New(reflect.TypeOf(c).Elem())
	copied.Elem().Set(reflect.ValueOf(c).Elem())
	other := copied.Interface().(command.Command)
	other.Head().ID = id
	return other
}

func encodeWithoutID(c command.Command) string {
	return string(command.Append(nil, withID(c, holdfast.CommandID{})))
}

// finishEntry runs at the end of each log entry. It increments the revision of each event whose queue has changed.
func (m *model) finishEntry() {
	for _, e := range m.events {
		if e.queue != nil && e.queue.changed {
			e.queue.changed = false
			e.revision++
		}
	}
}
