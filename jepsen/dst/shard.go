package dst

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/holdfast-db/holdfast"
	"github.com/holdfast-db/holdfast/fsm"
	"github.com/holdfast-db/holdfast/fsm/command"
	"github.com/holdfast-db/holdfast/node/holdclock"
	"github.com/holdfast-db/holdfast/node/outbox"
)

// shard simulates a Raft group around the real state machine. When a leader is lost, a random choice decides which of
// its in-flight entries are committed.
type shard struct {
	w         *simulation
	random    *rand.Rand
	members   [3]*member
	machine   *fsm.Machine
	reference *fsm.Machine // never restored from a snapshot; machine is compared with it
	index     uint64
	output    command.Output

	leader      int // index into members; -1 if there is no leader
	leaderEpoch uint64
	term        uint64
	serving     bool // true once the leader's first entry has been applied
	isolated    bool // the leader has lost its followers and has not noticed yet
	queue       []*attempt
	inFlight    []*entry
	lateEntries []*entry // entries of earlier leaders that Raft may still commit
	committedAt time.Duration
	buffer      []byte
}

// member is one node of the cluster.
type member struct {
	name      string
	down      bool
	monotonic time.Duration // offset of the member's monotonic clock from the simulation time
	wallAhead time.Duration
	steps     holdclock.Clock
	leases    outbox.Leases
	budgets   outbox.Budgets
	leader    string // the leader, as far as this member knows
	term      uint64
	clock     holdfast.Clock // the latest hold clock value that this member has seen
}

// entry is a log entry that a leader has proposed.
type entry struct {
	attempts    []*attempt
	packed      []byte
	count       int
	step        uint32 // microseconds by which it advances the hold clock
	wallMs      int64
	term        uint64
	leader      int
	leaderEpoch uint64
	at          time.Duration // simulation time at which the entry was created
	barrier     bool          // the first entry of a new leader
	committed   bool
	leaderLost  bool // its callers were told that the leader was lost
}

// These constants mirror those of package node.
const (
	inFlightMax       = 2
	tickInterval      = 250 * time.Millisecond
	batchMax          = 64
	electionTime      = 300 * time.Millisecond
	lateEntriesMax    = 4
	lateEntryTermsMax = 4
)

func newShard(w *simulation) *shard {
	cfg := fsm.Config{Shard: shardID, OutcomesMax: 1 << 12}
	s := &shard{w: w, random: newRandom(w.plan.Seed, 1), machine: fsm.New(cfg), reference: fsm.New(cfg), leader: -1}
	for i := range s.members {
		s.members[i] = &member{name: fmt.Sprintf("n%d", i+1), monotonic: time.Duration(1+s.random.IntN(1_000_000)) * time.Second}
	}
	return s
}

func (m *member) now(w *simulation) time.Duration {
	if w.injected == WallClock {
		return m.monotonic + w.now + m.wallAhead
	}
	return m.monotonic + w.now
}

// elect schedules a leader election after the given delay.
func (s *shard) elect(after time.Duration) {
	epoch := s.leaderEpoch
	s.w.after(after, func() {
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
		random := newRandom(s.w.plan.Seed, 8+s.leaderEpoch<<8)
		who := random.IntN(3)
		for s.members[who].down {
			who = (who + 1) % 3
		}
		m := s.members[who]
		s.leader, s.serving, s.isolated = who, false, false
		s.leaderEpoch++
		s.term++
		m.leases.Clear()
		m.budgets.Clear()
		m.leader, m.term = m.name, s.term
		term := s.term
		for _, other := range s.members {
			s.w.after(s.w.networkDelay(random), func() {
				if !other.down && other.term <= term {
					other.leader, other.term = m.name, term
				}
			})
		}
		s.w.trace("leader elected", m.name, s.term, 0)
		s.proposeLateEntries(who, random)
		s.propose(&entry{barrier: true, term: s.term, at: s.w.now, wallMs: s.wallMs(who)})
	})
}

// proposeLateEntries lets a new leader commit entries that it proposed in an earlier term.
func (s *shard) proposeLateEntries(who int, random *rand.Rand) {
	later := s.lateEntries[:0]
	for _, e := range s.lateEntries {
		switch {
		case e.leader != who && s.term-e.term < lateEntryTermsMax:
			later = append(later, e)
		case e.leader == who && random.IntN(2) == 0:
			if s.w.injected != StepCountsInLaterTerm {
				e.step = holdclock.ValidDelta(e.step, e.term, s.term)
			}
			s.w.trace("late entry proposed", s.members[who].name, e.term, uint64(e.count))
			s.propose(e)
		}
	}
	s.lateEntries = later
}

func (s *shard) wallMs(who int) int64 {
	return s.w.wall().Add(s.members[who].wallAhead).UnixMilli()
}

// propose appends an entry to the log. It is committed after the entries before it.
func (s *shard) propose(e *entry) {
	e.leader, e.leaderEpoch = s.leader, s.leaderEpoch
	s.inFlight = append(s.inFlight, e)
	d := time.Millisecond + time.Duration(s.random.IntN(4000))*time.Microsecond
	if s.w.active(SlowLog) {
		d += time.Duration(s.random.IntN(s.w.faults[SlowLog].size+1)) * time.Millisecond
	}
	s.committedAt = max(s.committedAt, s.w.now+d)
	s.w.after(s.committedAt-s.w.now, func() {
		if !e.committed && e.leaderEpoch == s.leaderEpoch && !s.isolated {
			s.commit(e)
		}
	})
	if s.w.injected == AnswerBeforeCommit && !e.barrier {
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
	now := m.now(s.w)
	idle := len(s.inFlight) == 0 && s.machine.HasTimers() && m.steps.Since(now) >= tickInterval
	if len(s.queue) == 0 && !idle {
		return
	}
	e := &entry{term: s.term, at: s.w.now, wallMs: s.wallMs(s.leader), step: m.steps.Next(now)}
	n := min(len(s.queue), batchMax)
	for _, a := range s.queue[:n] {
		e.attempts = append(e.attempts, a)
		e.packed = append(e.packed, a.packed...)
		e.count++
	}
	s.queue = append(s.queue[:0], s.queue[n:]...)
	s.propose(e)
}

// tick calls proposeBatch periodically until the leader changes, so that the hold clock advances without traffic.
func (s *shard) tick(epoch uint64) {
	if s.leaderEpoch != epoch || s.leader < 0 {
		return
	}
	s.proposeBatch()
	wait := tickInterval
	if m := s.members[s.leader]; s.serving {
		wait = max(tickInterval-m.steps.Since(m.now(s.w)), 10*time.Millisecond)
	}
	s.w.after(wait, func() { s.tick(epoch) })
}

// commit applies an entry and answers its callers.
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
		if m := s.members[s.leader]; s.w.injected != LeaderCountsEarlierTime {
			m.steps.Start(m.now(s.w))
		}
		s.w.checker.onLeaderReady(s.w.now)
		s.tick(s.leaderEpoch)
	}
	for i, a := range e.attempts {
		if ours && a.isWaiting() && s.w.injected != AnswerBeforeCommit {
			a.answer(resultOf(&s.output, i))
		}
		s.resubmitLater(a)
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
func (s *shard) resubmitLater(a *attempt) {
	w := s.w
	if !w.hits(DuplicatedCommands, s.random) {
		return
	}
	again := &attempt{packed: a.packed}
	w.after(time.Duration(s.random.IntN(40_000))*time.Millisecond, func() {
		if s.leader >= 0 {
			s.receive(again, s.members[s.leader].name)
		}
	})
}

func (s *shard) apply(e *entry) {
	w := s.w
	s.buffer = append(command.BeginEntry(s.buffer), e.packed...)
	s.buffer = command.FinishEntry(s.buffer, e.step, e.wallMs, e.count)
	s.index++
	s.output.Answer = true
	s.machine.Apply(s.index, s.buffer, &s.output)
	w.counts.Entries++
	w.counts.Commands += e.count
	w.trace("entry", s.members[max(e.leader, 0)].name, s.index, uint64(e.step))
	w.hash.Write(s.output.Results)
	silent := command.Output{}
	s.reference.Apply(s.index, s.buffer, &silent)
	w.checker.onApplied(e, s)
}

// snapshot returns a snapshot of the machine.
func (s *shard) snapshot() []byte {
	view := s.machine.StateView()
	defer view.Release()
	var b bytes.Buffer
	if _, err := view.WriteTo(&b); err != nil {
		s.w.fail(CheckSnapshot, "the snapshot cannot be written: %v", err)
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
		s.w.fail(CheckSnapshot, "the snapshot cannot be read: %v", err)
		return
	}
	if s.w.injected == StaleSnapshot && s.w.checker.snapshot != nil {
		restored, _ = fsm.Restore(fsm.Config{Shard: shardID}, bytes.NewReader(s.w.checker.snapshot))
	}
	damaged := bytes.Clone(snapshot)
	damaged[s.index*7919%uint64(len(damaged))] ^= 1
	if _, err := fsm.Restore(fsm.Config{Shard: shardID}, bytes.NewReader(damaged)); err == nil {
		s.w.fail(CheckSnapshot, "a snapshot with a flipped bit was accepted")
	}
	digest := digestOf(restored)
	if digest != digestOf(s.machine) {
		s.w.fail(CheckSnapshot, "the state of entry %d changed in a restore", s.index)
	}
	s.w.hash.Write(digest[:])
	s.machine = restored
}

// loseLeader ends the current leadership. Entries in flight are committed, lost, or committed later; their callers do
// not learn which.
func (s *shard) loseLeader(dies bool, after time.Duration) {
	if s.leader < 0 {
		return
	}
	random := newRandom(s.w.plan.Seed, 9+s.leaderEpoch<<8)
	was, flight := s.members[s.leader], s.inFlight
	s.w.trace("leader lost", was.name, s.term, uint64(len(flight)))
	s.leader, s.serving, s.isolated, s.inFlight = -1, false, false, nil
	s.leaderEpoch++
	queue := s.queue
	s.queue = nil
	if dies {
		was.down = true
		s.w.after(seconds(random, 1, 4), func() {
			was.down, was.steps, was.monotonic = false, holdclock.Clock{}, time.Duration(1+random.IntN(1000))*time.Second
		})
	}
	// Commit a random prefix of the in-flight entries, as if it had reached a majority. The rest are committed later or
	// never.
	kept := random.IntN(len(flight) + 1)
	for i, e := range flight {
		e.leaderLost = true
		switch {
		case i < kept:
			s.commit(e)
		case len(s.lateEntries) < lateEntriesMax && !dies && !e.barrier:
			s.lateEntries = append(s.lateEntries, e)
		}
		for _, a := range e.attempts {
			a.onLeaderLost(dies, true)
		}
	}
	for _, a := range queue {
		a.onLeaderLost(dies, false)
	}
	was.leader = ""
	s.elect(after)
}

// answerEarly implements the deliberate bug AnswerBeforeCommit: it answers callers before their log entry is committed.
func (s *shard) answerEarly(e *entry) {
	m, err := fsm.Restore(fsm.Config{Shard: shardID}, bytes.NewReader(s.snapshot()))
	if err != nil {
		return
	}
	out := command.Output{Answer: true}
	m.Apply(s.index+1, command.FinishEntry(append(command.BeginEntry(nil), e.packed...), e.step, e.wallMs, e.count), &out)
	for i, a := range e.attempts {
		if a.isWaiting() {
			a.answer(resultOf(&out, i))
		}
	}
}
