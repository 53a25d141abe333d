package fsm

import (
	"cmp"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/process/invariant"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/state/container"
)

// This file has Machine.Apply, which applies a log entry: it recognises retried commands, and passes each command to
// its handler.
//
// A handler first looks up its records and checks every reason for a refusal, in the order of holdfast.Outcomes. Only
// then does it change the state, so it never stops with half of its changes applied.
//
// A retried command is not executed again. It gets the outcome (OK, or the reason for the refusal) of its first try,
// from the deduplication table. The other fields of its result, such as a deadline, show the current state.

// handlers has the handler of each kind of command. The file of a rule adds it with handle, or one of its variants. See
// docs/internals/extending.md.
var handlers [256]handler

func init() { handlers[command.KindFor[command.HashState]()] = (*Machine).hashState }

// hashState runs for a retry too. The retry's result names its own log entry, so the sender asks for that entry's hash.
func (m *Machine) hashState([]byte, holdfast.Outcome) holdfast.Outcome {
	m.output.hashRequested = true
	return holdfast.OK
}

// A handler executes an encoded command and returns its outcome. For a new command, firstOutcome is the constant
// undecided. For a retry, it is the outcome of the first execution; the handler then changes nothing, and only fills in
// the result from the current state.
type handler func(m *Machine, cmd []byte, firstOutcome holdfast.Outcome) holdfast.Outcome

// undecided is passed to a handler for a command that has no outcome yet.
const undecided holdfast.Outcome = 0

// handle sets the handler for one kind of command. The execute function applies or refuses the command. The
// optional fill function adds details to the result. It must not change the state, because it runs only on a replica
// where a client is waiting for the result. For a retry, the event may have changed since the outcome was decided, so
// fill must not conclude anything about the command or the state from the outcome.
//
//go:noinline
func handle[C any, P command.Pointer[C]](execute func(*Machine, *C) holdfast.Outcome, fill func(*Machine, *C, holdfast.Outcome)) {
	kind := command.KindFor[C, P]()
	invariant.Require(handlers[kind] == nil, "%s has two handlers", kind)
	handlers[kind] = func(m *Machine, cmd []byte, outcome holdfast.Outcome) holdfast.Outcome {
		c, err := command.DecodeAs[C](&m.decoder, cmd)
		if err != nil {
			invariant.Fail("the log has a malformed command, which the leader should have refused: %v", err)
		}
		if outcome == undecided {
			outcome = execute(m, c)
		}
		if fill != nil && m.output.wantResults {
			fill(m, c, outcome)
		}
		return outcome
	}
}

// handleWithHold is handle for a command whose result describes the hold that it refers to.
//
//go:noinline
func handleWithHold[C any, P command.Pointer[C]](execute func(*Machine, *C) holdfast.Outcome) {
	handle[C, P](execute, nil)
	kind := command.KindFor[C, P]()
	run := handlers[kind]
	handlers[kind] = func(m *Machine, cmd []byte, firstOutcome holdfast.Outcome) holdfast.Outcome {
		outcome := run(m, cmd, firstOutcome)
		if m.output.wantResults {
			m.addHoldToResultIfOwned(command.EventOf(cmd), command.HoldOf(cmd), outcome)
		}
		return outcome
	}
}

// handleWithEvent is handle for a command whose result describes its event.
//
//go:noinline
func handleWithEvent[C any, P command.Pointer[C]](execute func(*Machine, *C) holdfast.Outcome) {
	handle[C, P](execute, func(m *Machine, c *C, _ holdfast.Outcome) { m.addEventToResult(P(c).Head().Event) })
}

// execute runs the handler of an encoded command. If the command is a retry, pass the outcome of its first execution as
// firstOutcome. Otherwise pass the constant `undecided`.
func (m *Machine) execute(cmd []byte, firstOutcome holdfast.Outcome) holdfast.Outcome {
	if m.closedLongAgo {
		return cmp.Or(firstOutcome, holdfast.EventClosed)
	}
	run := handlers[command.KindOf(cmd)]
	if run == nil {
		invariant.Fail("the log has a command of kind %s, which a shard does not execute", command.KindOf(cmd))
	}
	return run(m, cmd, firstOutcome)
}

// Apply applies the encoded log entry that has the given log index. It writes the results to out if out.WantResults is
// set. It panics with an *invariant.Error if the entry is damaged or is out of order; the machine must
// not be used afterwards.
func (m *Machine) Apply(index uint64, data []byte, out *command.Output) {
	entry, err := command.OpenLogEntry(data)
	if err != nil {
		invariant.Fail("entry %d: %v", index, err)
	}
	if index <= m.state.index {
		invariant.Fail("entry %d came after entry %d", index, m.state.index)
	}

	if m.state.index == 0 { // the shard's first entry seeds the hash indexes
		m.hashSeed = container.SeedFrom(data)
		m.state.commandOutcomes.SetSeed(m.hashSeed)
		m.state.requestOutcomes.SetSeed(m.hashSeed)
		m.state.endedHolds.SetSeed(m.hashSeed)
		m.state.accessCodes.SetSeed(m.hashSeed)
	}
	m.output = applyOutput{changes: m.output.changes[:0], wantResults: out.WantResults, result: m.output.result}
	out.Reset()
	m.isApplying = true
	clear(m.searches)
	clear(m.explanations)
	m.changeBeforeEntry = m.state.orderIndex.LastChange
	m.wallMsBeforeEntry = m.state.wallMs
	m.justSold = holdfast.HoldID{}
	// Never lower the cluster version. An entry can carry an older one if it was written by a new leader that had not
	// yet learned of an upgrade.
	m.state.index = index
	reachesVersion2 := m.state.clusterVersion < 2 && entry.ClusterVersion >= 2
	m.state.clusterVersion = max(entry.ClusterVersion, m.state.clusterVersion)
	m.state.clock += holdfast.Clock(min(entry.ClockDeltaMicros, command.ClockDeltaMax))
	m.state.wallMs = max(m.state.wallMs, entry.WallMs)

	// First make the changes that are due because time has passed, so that the entry's commands see the updated state.
	m.beginAction()
	if reachesVersion2 {
		m.state.recountSums()
		m.resumeUndecidedRefunds()
	}
	m.expireHolds()
	m.expireSessions()
	m.applyDueSchedules()
	m.makeWaitlistOffers()
	m.activateDelayedEffects()
	m.state.commandOutcomes.Expire(m.state.clock)
	m.state.requestOutcomes.Expire(m.state.clock)

	m.applyCommands(entry, out)

	// Do a little background work, such as garbage collection, and tell watchers about changed queues.
	m.continueImports(holdfast.Clock(entry.ClockDeltaMicros))
	m.continueOrderSweeps()
	m.continueBallots()
	m.continueRenewals()
	m.makeWaitlistOffers()
	m.sweepBuyers(entry.Count)
	m.publishQueueChanges()
	m.sweepPayments(entry.Count)
	m.sweepEffects(entry.Count)
	m.isApplying = false
}

// applyCommands applies the commands of an entry in order. It works in batches, so that it can prefetch the data of
// several commands at a time.
func (m *Machine) applyCommands(entry command.LogEntry, out *command.Output) {
	var batch [prefetchBatchSize][]byte
	m.author = ""
	rest := entry.Commands
	for done := 0; done < entry.Count; {
		n := min(len(batch), entry.Count-done)
		for i := range n {
			var err error
			if batch[i], rest, err = command.Split(rest); err != nil {
				invariant.Fail("entry %d, command %d: %v", m.state.index, done+i, err)
			}
		}
		m.prefetch(batch[:n])
		for i, cmd := range batch[:n] {
			// Find out who sent this command. Each element of Authors covers a run of commands that starts at
			// FirstCommand.
			for len(entry.Authors) > 0 && int(entry.Authors[0].FirstCommand) <= done+i {
				m.author = entry.Authors[0].Author
				entry.Authors = entry.Authors[1:]
			}
			m.applyCommand(cmd)
			if out.WantResults {
				out.Add(&m.output.result)
			}
			if len(m.resalesDue) > 0 {
				m.refundResales()
			}
			if len(m.eventsWithOffersDue) > 0 {
				m.makeWaitlistOffers()
			}
		}
		done += n
	}
	invariant.Require(len(rest) == 0, "an entry has more commands than its header says")
}

// applyCommand applies one command. If the command is a retry, it gets the outcome of its first execution instead.
func (m *Machine) applyCommand(cmd []byte) {
	r := &m.output.result
	r.Reset()
	m.beginAction()
	m.closedLongAgo = false
	if len(m.state.coldShows) > 0 && m.refuseIfOffloaded(cmd) {
		return
	}
	usesKey := command.HasKey(cmd) // an idempotency key
	if usesKey && m.answerRepeatedRequest(cmd) || len(m.state.migrations) > 0 && m.refuseIfMigrated(cmd) {
		return
	}
	// One request can send two commands with the same idempotency key, such as PutPerson and then BeginPayment. Only
	// the outcome of the second, main command is stored under the key.
	usesKey = usesKey && !command.KindOf(cmd).IsPreparatory()

	id := command.IDOf(cmd)
	fingerprint := command.Fingerprint(cmd)
	firstOutcome, found, sameContents := m.state.commandOutcomes.Find(id, fingerprint)
	switch validUntil := id.ValidUntil(); {
	case validUntil < m.state.clock:
		r.Outcome = holdfast.CommandExpired
	case validUntil > m.state.clock.Add(holdfast.CommandValidityMax):
		r.Outcome = holdfast.CommandIDInFuture
	case found && !sameContents:
		r.Outcome = holdfast.CommandReused
	case found:
		r.Repeated = true
		r.Outcome = m.execute(cmd, firstOutcome)
	case m.usesOtherSpec(cmd):
		r.Outcome = holdfast.EventChanged
	case m.state.commandOutcomes.Full():
		r.Outcome = holdfast.DedupTableFull
	default:
		if m.author != "" && command.Audited(cmd) {
			r.Outcome = m.executeAudited(cmd)
		} else {
			r.Outcome = m.execute(cmd, undecided)
		}
		// JoinWaitlist and StartTransfer can answer CommandReused. A snapshot that stored this outcome could not be read.
		if !r.Outcome.Remembered() {
			return
		}
		if usesKey {
			m.rememberRequest(cmd, r.Outcome)
		}
		m.state.commandOutcomes.Add(id, fingerprint, r.Outcome)
	}
}

// usesOtherSpec reports whether the command's indexes come from another version of the event's spec: see
// command.SpecVersionOf.
func (m *Machine) usesOtherSpec(cmd []byte) bool {
	version := command.SpecVersionOf(cmd)
	if version == 0 {
		return false
	}
	e := m.event(command.EventOf(cmd))
	return e != nil && e.version != version
}
