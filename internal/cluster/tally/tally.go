// Package tally keeps the statistics of one shard on one node, such as commit latencies and command outcomes. Package
// cmd/internal/serve/nodemetrics.go exports them to Prometheus.
//
// The counters are plain integers behind a mutex that is taken once per log entry. Updating a Prometheus counter for
// every command would be too slow.
package tally

import (
	"context"
	"log/slog"
	"maps"
	"math/bits"
	"sync"
	"time"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
)

// Histogram counts values in buckets whose upper bounds are powers of two.
type Histogram struct {
	Buckets    [65]uint64 // Buckets[i] counts the values above 2^(i-1) and up to 2^i
	Count, Sum uint64
}

func (h *Histogram) add(value int64, times int) {
	v := uint64(max(value, 1))
	h.Buckets[bits.Len64(v-1)] += uint64(times)
	h.Count += uint64(times)
	h.Sum += v * uint64(times)
}

// Counts are the totals of a Shard since the node was started.
type Counts struct {
	CommitMicros     Histogram                // per command: time from entering the leader's queue to the reply
	CommandsPerEntry Histogram                // commands per log entry, recorded while this node leads
	AppendMicros     Histogram                // duration of each log append, including its disk sync
	Refused          uint64                   // commands that the state machine answered with an outcome other than OK
	ElectionsWon     uint64                   // times that this node became the leader
	Rejected         map[holdfast.Kind]uint64 // commands that never reached the log, by error kind
}

// Shard collects the statistics of one shard on this node. The zero value is ready to use. It is safe for concurrent
// use.
type Shard struct {
	mu       sync.Mutex
	counts   Counts
	outcomes [256]*[256]uint64 // counts, indexed by command kind and then by outcome
}

// outcomeOffset is the byte offset of the outcome in an encoded result.
const outcomeOffset = 2

// RecordAnswers adds an answered log entry to the statistics: its latency, its number of commands, and each command's
// outcome. The entry must be well-formed.
func (s *Shard) RecordAnswers(entry []byte, out *command.Output, latency time.Duration) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.counts.CommitMicros.add(latency.Microseconds(), len(out.Ends))
	s.counts.CommandsPerEntry.add(int64(len(out.Ends)), 1)
	rest := command.CommandsOf(entry)
	resultStart := uint32(0)
	for _, end := range out.Ends {
		var cmd []byte
		cmd, rest = command.SplitValid(rest)
		kind := command.KindOf(cmd)
		outcome := holdfast.Outcome(out.Results[resultStart+outcomeOffset])
		if s.outcomes[kind] == nil {
			s.outcomes[kind] = new([256]uint64)
		}
		s.outcomes[kind][outcome]++
		if outcome != holdfast.OK {
			s.counts.Refused++
		}
		resultStart = end
	}
}

// LogCommands writes one debug-level line for each command of an entry, with its outcome. The entry must be
// well-formed.
func LogCommands(log *slog.Logger, at holdfast.LogPosition, entry []byte, out *command.Output) {
	if !log.Enabled(context.Background(), slog.LevelDebug) {
		return
	}
	rest := command.CommandsOf(entry)
	resultStart := uint32(0)
	for _, end := range out.Ends {
		var cmd []byte
		cmd, rest = command.SplitValid(rest)
		args := []any{
			"shard",
			uint32(at.Shard),
			"index",
			at.Index,
			"event",
			command.EventOf(cmd).String(),
			"kind",
			command.KindOf(cmd).String(),
			"outcome",
			holdfast.Outcome(out.Results[resultStart+outcomeOffset]).String(),
		}
		if hold := command.HoldOf(cmd); !hold.IsZero() {
			args = append(args, "hold", hold.String())
		}
		log.Debug("decided a command", args...)
		resultStart = end
	}
}

// RecordAppend records the duration of one append to the Raft log.
func (s *Shard) RecordAppend(took time.Duration) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.counts.AppendMicros.add(took.Microseconds(), 1)
}

// RecordElectionWon records that this node became the leader.
func (s *Shard) RecordElectionWon() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.counts.ElectionsWon++
}

// RecordRejected counts commands that were rejected with an error of the given kind before they reached the log.
func (s *Shard) RecordRejected(kind holdfast.Kind, commands int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.counts.Rejected == nil {
		s.counts.Rejected = map[holdfast.Kind]uint64{}
	}
	s.counts.Rejected[kind] += uint64(commands)
}

// Counts returns a copy of the totals.
func (s *Shard) Counts() Counts {
	s.mu.Lock()
	defer s.mu.Unlock()
	c := s.counts
	c.Rejected = maps.Clone(c.Rejected)
	return c
}

// OutcomeCount counts how often one kind of command had one outcome.
type OutcomeCount struct {
	Kind    command.Kind
	Outcome holdfast.Outcome
	Count   uint64
}

// Outcomes returns a count for each pair of command kind and outcome that has occurred.
func (s *Shard) Outcomes() (all []OutcomeCount) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for kind, row := range s.outcomes {
		if row == nil {
			continue
		}
		for outcome, n := range row {
			if n > 0 {
				all = append(all, OutcomeCount{command.Kind(kind), holdfast.Outcome(outcome), n})
			}
		}
	}
	return all
}
