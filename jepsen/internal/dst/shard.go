package dst

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/holdfast-db/holdfast/fsm"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/command"
	"github.com/holdfast-db/holdfast/internal/holdclock"
	"github.com/holdfast-db/holdfast/internal/outbox"
)

// shard simulates a Raft group around the real state machine. When a leader is lost, a random choice decides which of
// its in-flight entries are committed.
type shard struct {
	sim       *simulation
	random    *rand.Rand
	members   [3]*member
	machine   *fsm.Machine
	reference *fsm.Machine // never restored from a snapshot; machine is compared with it
	index     uint64
	output    command.Output

	leader       int    // index into members; -1 if there is no leader
	leaderEpoch  uint64 // incremented when a leader is elected or lost, so that outdated timers can be ignored
	term         uint64
	serving      bool // true once the leader's first entry has been applied
	isolated     bool // the leader has lost its followers and has not noticed yet
	queue        []*try
	inFlight     []*entry
	lateEntries  []*entry // entries of earlier leaders that Raft may still commit
	lastCommitAt time.Duration
	buffer       []byte
}

type member struct {
	name            string
	down            bool
	monotonicOffset time.Duration // offset of the member's monotonic clock from the simulation time
	wallOffset      time.Duration
	holdClock       holdclock.Stopwatch
	leases          outbox.Leases  // effects that this member has handed to workers
	budgets         outbox.Budgets // divides the provider's rate limit among the workers
	leader          string         // the leader, as far as this member knows
	term            uint64
	clock           holdfast.Clock // the latest hold clock value that this member has seen
}

type entry struct {
	tries       []*try
	encoded     []byte
	count       int    // number of commands
	clockStep   uint32 // microseconds by which it advances the hold clock
	wallMs      int64
	term        uint64
	leader      int
	leaderEpoch uint64
	at          time.Duration // simulation time at which the entry was created
	barrier     bool          // the first entry of a new leader
	committed   bool
	leaderLost  bool // its callers were told that the leader was lost
}

// These constants have the same values as in package node, which runs the real shards.
const (
	inFlightMax       = 2
	tickInterval      = 250 * time.Millisecond
	batchMax          = 64
	electionTime      = 300 * time.Millisecond
	lateEntriesMax    = 4
	lateEntryTermsMax = 4
)

func newShard(sim *simulation) *shard {
	cfg := fsm.Config{Shard: shardID, OutcomesMax: 1 << 12}
	s := &shard{sim: sim, random: newRandom(sim.plan.Seed, 1), machine: fsm.New(cfg), reference: fsm.New(cfg), leader: -1}
	for i := range s.members {
		s.members[i] = &member{name: fmt.Sprintf("n%d", i+1), monotonicOffset: time.Duration(1+s.random.IntN(1_000_000)) * time.Second}
	}
	return s
}

func (m *member) now(sim *simulation) time.Duration {
	if sim.bug == WallClock {
		return m.monotonicOffset + sim.now + m.wallOffset
	}
	return m.monotonicOffset + sim.now
}

// elect schedules a leader election after the given delay.
func (s *shard) elect(after time.Duration) {
	epoch := s.leaderEpoch
	s.sim.after(after, func() {
		if s.leaderEpoch != epoch || s.leader >= 0 {
			return
		}
		up := 0
		for _, m := range s.members {
			if !m.down {
				up++
			}
		}
		if up < 2 {
			s.elect(electionTime)
			return
		}
		random := newRandom(s.sim.plan.Seed, 8+s.leaderEpoch<<8)
		leader := random.IntN(3)
		for s.members[leader].down {
			leader = (leader + 1) % 3
		}
		m := s.members[leader]
		s.leader, s.serving, s.isolated = leader, false, false
		s.leaderEpoch++
		s.term++
		m.leases.Clear()
		m.budgets.Clear()
		m.leader, m.term = m.name, s.term
		term := s.term
		for _, other := range s.members {
			s.sim.after(s.sim.networkDelay(random), func() {
				if !other.down && other.term <= term {
					other.leader, other.term = m.name, term
				}
			})
		}
		s.sim.trace("leader elected", m.name, s.term, 0)
		s.proposeLateEntries(leader, random)
		s.propose(&entry{barrier: true, term: s.term, at: s.sim.now, wallMs: s.wallMs(leader)})
	})
}

// proposeLateEntries simulates a re-elected leader that still has uncommitted entries from its earlier term. It
// randomly proposes some of them again.
func (s *shard) proposeLateEntries(leader int, random *rand.Rand) {
	later := s.lateEntries[:0]
	for _, e := range s.lateEntries {
		switch {
		case e.leader != leader && s.term-e.term < lateEntryTermsMax:
			later = append(later, e)
		case e.leader == leader && random.IntN(2) == 0:
			if s.sim.bug != StepCountsInLaterTerm {
				e.clockStep = holdclock.ValidDelta(e.clockStep, e.term, s.term)
			}
			s.sim.trace("late entry proposed", s.members[leader].name, e.term, uint64(e.count))
			s.propose(e)
		}
	}
	s.lateEntries = later
}

func (s *shard) wallMs(leader int) int64 {
	return s.sim.wallClock().Add(s.members[leader].wallOffset).UnixMilli()
}

// propose appends an entry to the log. It is committed after the entries before it.
func (s *shard) propose(e *entry) {
	e.leader, e.leaderEpoch = s.leader, s.leaderEpoch
	s.inFlight = append(s.inFlight, e)
	d := time.Millisecond + time.Duration(s.random.IntN(4000))*time.Microsecond
	if s.sim.faultActive(SlowLog) {
		d += time.Duration(s.random.IntN(s.sim.faults[SlowLog].size+1)) * time.Millisecond
	}
	s.lastCommitAt = max(s.lastCommitAt, s.sim.now+d)
	s.sim.after(s.lastCommitAt-s.sim.now, func() {
		if !e.committed && e.leaderEpoch == s.leaderEpoch && !s.isolated {
			s.commit(e)
		}
	})
	if s.sim.bug == AnswerBeforeCommit && !e.barrier {
		s.answerEarly(e)
	}
}

// proposeBatch proposes the queued commands as one log entry. If none are queued, it proposes an empty entry when the
// hold clock needs to advance.
func (s *shard) proposeBatch() {
	if s.leader < 0 || !s.serving || len(s.inFlight) >= inFlightMax {
		return
	}
	m := s.members[s.leader]
	now := m.now(s.sim)
	idle := len(s.inFlight) == 0 && s.machine.HasTimers() && m.holdClock.SinceLastEntry(now) >= tickInterval
	if len(s.queue) == 0 && !idle {
		return
	}
	e := &entry{term: s.term, at: s.sim.now, wallMs: s.wallMs(s.leader), clockStep: m.holdClock.NextDelta(now)}
	n := min(len(s.queue), batchMax)
	for _, t := range s.queue[:n] {
		e.tries = append(e.tries, t)
		e.encoded = append(e.encoded, t.encoded...)
		e.count++
	}
	s.queue = append(s.queue[:0], s.queue[n:]...)
	s.propose(e)
}

// tick calls proposeBatch periodically until the leader changes, so that the hold clock advances even when no commands
// arrive.
func (s *shard) tick(epoch uint64) {
	if s.leaderEpoch != epoch || s.leader < 0 {
		return
	}
	s.proposeBatch()
	wait := tickInterval
	if m := s.members[s.leader]; s.serving {
		wait = max(tickInterval-m.holdClock.SinceLastEntry(m.now(s.sim)), 10*time.Millisecond)
	}
	s.sim.after(wait, func() { s.tick(epoch) })
}

// The commit method applies a log entry to the state machine, and answers the clients that sent its commands.
func (s *shard) commit(e *entry) {
	e.committed = true
	s.inFlight = slices.DeleteFunc(s.inFlight, func(f *entry) bool { return f == e })
	s.apply(e)
	ours := !e.leaderLost && s.leader >= 0 && e.leader == s.leader && e.leaderEpoch == s.leaderEpoch
	for _, m := range s.members {
		if !m.down && !s.isolated {
			m.clock = s.machine.Clock()
		}
	}
	if e.barrier && ours {
		s.serving = true
		if m := s.members[s.leader]; s.sim.bug != LeaderCountsEarlierTime {
			m.holdClock.Start(m.now(s.sim))
		}
		s.sim.checker.onLeaderReady(s.sim.now)
		s.tick(s.leaderEpoch)
	}
	for i, t := range e.tries {
		if ours && t.isWaiting() && s.sim.bug != AnswerBeforeCommit {
			t.answer(resultOf(&s.output, i))
		}
		s.resubmitLater(t)
	}
	s.proposeBatch()
}

// resultOf returns a copy of the result of an entry's i-th command.
func resultOf(out *command.Output, i int) []byte {
	from := uint32(0)
	if i > 0 {
		from = out.Ends[i-1]
	}
	return bytes.Clone(out.Results[from:out.Ends[i]])
}

// resubmitLater simulates a duplicated message: it may deliver a committed command again, up to 40 s later. The
// command's id may have expired by then.
func (s *shard) resubmitLater(t *try) {
	sim := s.sim
	if !sim.faultHits(DuplicatedCommands, s.random) {
		return
	}
	again := &try{encoded: t.encoded}
	sim.after(time.Duration(s.random.IntN(40_000))*time.Millisecond, func() {
		if s.leader >= 0 {
			s.receive(again, s.members[s.leader].name)
		}
	})
}

func (s *shard) apply(e *entry) {
	sim := s.sim
	s.buffer = append(command.BeginEntry(s.buffer), e.encoded...)
	s.buffer = command.FinishEntry(s.buffer, e.clockStep, e.wallMs, e.count)
	s.index++
	s.output.WantResults = true
	s.machine.Apply(s.index, s.buffer, &s.output)
	sim.counts.Entries++
	sim.counts.Commands += e.count
	sim.trace("entry", s.members[max(e.leader, 0)].name, s.index, uint64(e.clockStep))
	sim.hash.Write(s.output.Results)
	silent := command.Output{}
	s.reference.Apply(s.index, s.buffer, &silent)
	sim.checker.onApplied(e, s)
}

func (s *shard) snapshot() []byte {
	view := s.machine.StateView()
	defer view.Release()
	var b bytes.Buffer
	if _, err := view.WriteTo(&b); err != nil {
		s.sim.fail(CheckSnapshot, "the snapshot cannot be written: %v", err)
	}
	return b.Bytes()
}

func digestOf(m *fsm.Machine) [32]byte {
	view := m.StateView()
	defer view.Release()
	return view.Digest()
}

// restore replaces the machine by one that is restored from its snapshot.
func (s *shard) restore() {
	snapshot := s.snapshot()
	restored, err := fsm.Restore(fsm.Config{Shard: shardID, OutcomesMax: 1 << 12}, bytes.NewReader(snapshot))
	if err != nil {
		s.sim.fail(CheckSnapshot, "the snapshot cannot be read: %v", err)
		return
	}
	if s.sim.bug == StaleSnapshot && s.sim.checker.staleSnapshot != nil {
		restored, _ = fsm.Restore(fsm.Config{Shard: shardID}, bytes.NewReader(s.sim.checker.staleSnapshot))
	}
	damaged := bytes.Clone(snapshot)
	damaged[s.index*7919%uint64(len(damaged))] ^= 1
	if _, err := fsm.Restore(fsm.Config{Shard: shardID}, bytes.NewReader(damaged)); err == nil {
		s.sim.fail(CheckSnapshot, "a snapshot with a flipped bit was accepted")
	}
	digest := digestOf(restored)
	if digest != digestOf(s.machine) {
		s.sim.fail(CheckSnapshot, "the state of entry %d changed in a restore", s.index)
	}
	s.sim.hash.Write(digest[:])
	s.machine = restored
}

// loseLeader makes the current leader lose its leadership. Each log entry in flight is committed now, later or never.
// The clients that sent its commands do not learn which.
func (s *shard) loseLeader(dies bool, after time.Duration) {
	if s.leader < 0 {
		return
	}
	random := newRandom(s.sim.plan.Seed, 9+s.leaderEpoch<<8)
	oldLeader, inFlight := s.members[s.leader], s.inFlight
	s.sim.trace("leader lost", oldLeader.name, s.term, uint64(len(inFlight)))
	s.leader, s.serving, s.isolated, s.inFlight = -1, false, false, nil
	s.leaderEpoch++
	queue := s.queue
	s.queue = nil
	if dies {
		oldLeader.down = true
		s.sim.after(seconds(random, 1, 4), func() {
			oldLeader.down, oldLeader.holdClock, oldLeader.monotonicOffset = false, holdclock.Stopwatch{}, time.Duration(1+random.IntN(1000))*time.Second
		})
	}
	// Commit a random prefix of the in-flight entries, as if it had reached a majority. The rest are committed later or
	// never.
	kept := random.IntN(len(inFlight) + 1)
	for i, e := range inFlight {
		e.leaderLost = true
		switch {
		case i < kept:
			s.commit(e)
		case len(s.lateEntries) < lateEntriesMax && !dies && !e.barrier:
			s.lateEntries = append(s.lateEntries, e)
		}
		for _, t := range e.tries {
			t.onLeaderLost(dies, true)
		}
	}
	for _, t := range queue {
		t.onLeaderLost(dies, false)
	}
	oldLeader.leader = ""
	s.elect(after)
}

// answerEarly implements the deliberate bug AnswerBeforeCommit: it answers callers before their log entry is committed.
func (s *shard) answerEarly(e *entry) {
	m, err := fsm.Restore(fsm.Config{Shard: shardID}, bytes.NewReader(s.snapshot()))
	if err != nil {
		return
	}
	out := command.Output{WantResults: true}
	m.Apply(s.index+1, command.FinishEntry(append(command.BeginEntry(nil), e.encoded...), e.clockStep, e.wallMs, e.count), &out)
	for i, t := range e.tries {
		if t.isWaiting() {
			t.answer(resultOf(&out, i))
		}
	}
}
