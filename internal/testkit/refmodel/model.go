// Package refmodel is the reference model of a shard's seats, money and entry: who has which seat, what each order costs,
// has paid and gets back, and which ticket passes the door. It uses plain maps, slices and loops where the real state
// machine (package fsm, "the machine") uses counters, bitmaps and timers. It follows the rules in docs/ and in the
// comments on the commands, and shares no code with package fsm. Start with rules.go.
//
// All else is outside the model, and needs no edit here:
//
//   - A command without a rule, such as a note or a newsletter, passes through. The model predicts only how its id is
//     deduplicated, and that it changes no seat, amount or ticket.
//   - Emails, webhooks, histories and the way in which reads present things are in golden transcripts.
//   - Waiting rooms, waitlists, ballots and the shares of networks decide whose turn it is. Once a test uses one of them,
//     the model no longer judges, and only follows the machine so that the generators have something to name.
//
// The tests of this package apply transcripts and random commands of all kinds to replicas of the machine. Whether or not
// the model judges, the replicas must agree and keep their invariants through restores, offloads and migrations. The
// fault harness checks recorded histories with a Replayer.
package refmodel

import (
	"cmp"
	"maps"
	"reflect"
	"slices"
	"time"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
)

// model is the state of one shard. A log entry is applied by calling beginEntry, then decide for each command, then
// finishEntry.
type model struct {
	// olderVersion is 0, or the cluster version of a directed test that begins before an upgrade. Of the older rules, the
	// model has only that for refunds at the provider.
	olderVersion uint8

	shard          holdfast.ShardID
	limits         *holdfast.ShardLimits
	noAlternatives bool // refusals suggest no other seats, which saves time
	onlyFollows    bool // see leavesScope

	index  uint64         // index of the current log entry
	clock  holdfast.Clock // the hold clock, by which holds expire
	wallMs int64          // the latest wall clock time in the log, in Unix milliseconds
	author string         // who has sent the current command; empty for a buyer

	epoch        holdfast.RestoreEpoch
	disconnected []string // payment accounts, the latest last
	suspended    bool     // after a restore, until it is reconciled

	events     map[holdfast.EventID]*modelEvent
	arrived    []*modelEvent // the same events, in the order in which they were created or migrated here
	migrations map[holdfast.EventID]modelMigration
	cold       map[holdfast.EventID]*modelCold // offloaded shows, by each of their dates

	holds            map[holdfast.HoldID]*modelHold       // open holds and orders
	earliestDeadline holdfast.Clock                       // no hold has an earlier deadline
	endReasons       map[holdfast.HoldID]holdfast.Outcome // why each expired or released hold ended

	dedupTable map[holdfast.CommandID]modelOutcome // outcomes of recent commands, to answer retries
	requests   map[modelKey]modelRequest           // outcomes by idempotency key

	// The test tells the model what it cannot know.
	exports      map[string]*parcel // exported events, by their bytes
	otherEffects []holdfast.Effect  // emails and webhooks, as of the end of the last entry
	refusal      holdfast.Outcome   // of the current command: see outsideRefusal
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

func newModel(shard holdfast.ShardID, limits *holdfast.ShardLimits) *model {
	return &model{
		shard: shard, limits: limits,
		events: map[holdfast.EventID]*modelEvent{}, migrations: map[holdfast.EventID]modelMigration{},
		cold: map[holdfast.EventID]*modelCold{}, holds: map[holdfast.HoldID]*modelHold{},
		endReasons: map[holdfast.HoldID]holdfast.Outcome{}, dedupTable: map[holdfast.CommandID]modelOutcome{},
		requests: map[modelKey]modelRequest{}, exports: map[string]*parcel{},
	}
}

// beginEntry starts a log entry. Like the real machine, it advances the clocks and expires holds before
// any command runs.
func (m *model) beginEntry(index uint64, stepMicros uint32, wallMs int64) {
	m.index = index
	m.clock += holdfast.Clock(
		min(time.Duration(stepMicros)*time.Microsecond, holdfast.ClockDeltaMax) / time.Microsecond)
	m.advanceWallClock(wallMs)
	m.updateDays()
	m.expireHolds()
	for _, e := range m.arrived {
		m.applySchedule(e)
	}
	for id := range m.dedupTable {
		if dedupPeriod(id.ValidUntil()) < dedupPeriod(m.clock) {
			delete(m.dedupTable, id)
		}
	}
}

// finishEntry runs at the end of each log entry. The real machine spreads some of this work over several entries if
// there is much of it; the model does it at once.
func (m *model) finishEntry() {
	for _, e := range m.arrived {
		m.sweepOrders(e)
	}
	for _, e := range m.arrived {
		m.deleteOldPayments(e)
	}
}

// dedupPeriod returns the number of the 256 ms period that contains c. The real deduplication table expires its records
// one such period at a time. The model must do the same to predict when the table is full.
func dedupPeriod(c holdfast.Clock) uint64 { return uint64(c) / 256_000 }

func ms(n uint32) time.Duration { return time.Duration(n) * time.Millisecond }

// decide returns a command's result. It executes the command, unless it is a retry or its id is not valid.
func (m *model) decide(c command.Command) (r command.Result) {
	kind := command.KindOfCommand(c)
	id := c.Head().ID
	e := m.events[c.Head().Event]
	key := modelKey{c.Head().IdempotencyKey, c.Head().Event}
	contents, specVersion := contentsOf(c)
	offloaded := m.outcomeIfOffloaded(c)
	if offloaded == holdfast.EventOffloaded {
		return command.Result{Outcome: offloaded}
	}
	request, repeated := m.requests[key]
	if !repeated {
		if r, refused := m.refuseMigrated(c, contents); refused {
			return r
		}
	}
	before, found := m.dedupTable[id]
	switch {
	case repeated && request.encoded != requestOf(c):
		return command.Result{Outcome: holdfast.CommandReused}
	case repeated:
		c = withID(c, request.firstID)
		r = command.Result{Outcome: request.outcome, Repeated: true}
	case id.ValidUntil() < m.clock:
		return command.Result{Outcome: holdfast.CommandExpired}
	case id.ValidUntil() > m.clock.Add(holdfast.CommandValidityMax):
		return command.Result{Outcome: holdfast.CommandIDInFuture}
	case found && before.encoded != contents:
		return command.Result{Outcome: holdfast.CommandReused}
	case found:
		r = command.Result{Outcome: before.outcome, Repeated: true}
	case specVersion != 0 && e != nil && specVersion != e.version:
		return command.Result{Outcome: holdfast.EventChanged}
	case len(m.dedupTable) >= m.limits.OutcomesMax:
		return command.Result{Outcome: holdfast.DedupTableFull}
	default:
		r.Outcome = m.execute(c)
		// The command's result shows the state before these.
		defer m.updateDays()
		defer m.refundResalesOfShow(e)
		if r.Outcome == holdfast.CommandReused { // the id of a transfer is in use
			break
		}
		if r.Outcome == holdfast.EventOffloaded { // an import waits for the other dates of its show
			break
		}
		m.dedupTable[id] = modelOutcome{contents, r.Outcome}
		if key.key != (holdfast.IdempotencyKey{}) && kind.CanHaveKey() {
			m.requests[key] = modelRequest{id, requestOf(c), r.Outcome}
		}
	}
	if offloaded == 0 && r.Outcome != unpredicted {
		m.fillResult(c, &r)
	}
	return r
}

// execute applies the rule of a new command.
func (m *model) execute(c command.Command) holdfast.Outcome {
	if outcome := cmp.Or(m.outcomeIfOffloaded(c), m.refusal); outcome != 0 {
		return outcome
	}
	rule := ruleOf[command.KindOfCommand(c)]
	if rule == nil {
		return unpredicted
	}
	outcome := rule(m, m.events[c.Head().Event], c)
	for _, e := range m.arrived {
		e.handOutPoolCodes(false)
	}
	return outcome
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

// contentsOf returns what a retry of the command must repeat, and the version of the spec, which it need not.
func contentsOf(c command.Command) (encoded string, specVersion uint32) {
	c = withID(c, holdfast.CommandID{})
	switch c := c.(type) {
	case *command.Hold:
		specVersion = c.SpecVersion
		c.SpecVersion = min(c.SpecVersion, 1)
	case *command.Swap:
		specVersion = c.SpecVersion
		c.SpecVersion = min(c.SpecVersion, 1)
	case *command.StaffHold:
		specVersion = c.SpecVersion
		c.SpecVersion = 0
	case *command.HoldChange:
		specVersion = c.SpecVersion
		c.SpecVersion = 0
	case *command.SetPriceTypes:
		specVersion = c.SpecVersion
		c.SpecVersion = 0
	case *command.PutRights:
		specVersion = c.SpecVersion
		c.SpecVersion = 0
	}
	return string(command.Encode(c)), specVersion
}

// requestOf returns what a repeated request must have in common with the first. It has new ids for what it creates, its address
// is encrypted anew, and it finds the ticket as it is then.
func requestOf(c command.Command) string {
	c = withID(c, c.Head().ID)
	switch again := c.(type) {
	case *command.BeginPayment:
		again.Traits = holdfast.Traits{}
	case *command.Sell:
		again.Traits = holdfast.Traits{}
	case *command.StartTransfer:
		again.Version = 0
		again.Transfer = holdfast.TransferID{}
		again.Person = nil
	case *command.CancelTransfer:
		again.Transfer = holdfast.TransferID{}
	case *command.ReturnTicket:
		again.Version = 0
	}
	encoded, _ := contentsOf(c)
	return encoded
}

// filter returns the items for which keep is true.
func filter[T any](items []T, keep func(T) bool) (kept []T) {
	for _, item := range items {
		if keep(item) {
			kept = append(kept, item)
		}
	}
	return kept
}

// first returns the first item for which matches is true, or nil.
func first[T any](items []*T, matches func(*T) bool) *T {
	if i := slices.IndexFunc(items, matches); i >= 0 {
		return items[i]
	}
	return nil
}

// without returns a copy of the list that lacks the item.
func without[T comparable](items []T, item T) []T {
	return filter(items, func(other T) bool { return other != item })
}

// decideAfter is decide for a command that the machine has answered already. A model that only follows executes what the
// machine has accepted, and agrees with every answer.
func (m *model) decideAfter(c command.Command, answer command.Result) command.Result {
	if m.onlyFollows {
		if answer.Outcome == holdfast.OK && !answer.Repeated {
			m.execute(c)
			m.refundResalesOfShow(m.events[c.Head().Event])
		}
		return answer
	}
	if answer.Outcome == m.outsideRefusal(c) {
		m.refusal = answer.Outcome
	}
	r := m.decide(c)
	m.refusal = 0
	return r
}
