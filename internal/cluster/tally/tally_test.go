package tally_test

import (
	"log/slog"
	"slices"
	"testing"
	"time"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/cluster/tally"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
)

// entry returns a log entry and its results. The entry repeats three commands n times: a successful hold, a refused
// hold and a release.
func entry(n int) ([]byte, *command.Output) {
	b := command.BeginLogEntry(nil)
	out := &command.Output{}
	for range n {
		b = command.Append(command.Append(command.Append(b, &command.Hold{}), &command.Hold{}), &command.Release{})
		out.Add(&command.Result{Outcome: holdfast.OK, Seats: []holdfast.SeatIndex{1}})
		out.Add(&command.Result{Outcome: holdfast.SeatHeld})
		out.Add(&command.Result{Outcome: holdfast.OK})
	}
	return command.FinishLogEntry(b, 0, 0, 3*n), out
}

func TestCountsByKindAndOutcomeWithoutAllocating(t *testing.T) {
	var s tally.Shard
	b, out := entry(2)
	s.RecordAnswers(b, out, 1024*time.Microsecond)
	s.RecordAnswers(b, out, 1025*time.Microsecond)
	want := []tally.OutcomeCount{
		{Kind: command.KindHold, Outcome: holdfast.OK, Count: 4},
		{Kind: command.KindHold, Outcome: holdfast.SeatHeld, Count: 4},
		{Kind: command.KindRelease, Outcome: holdfast.OK, Count: 4},
	}
	if got := s.Outcomes(); !slices.Equal(got, want) {
		t.Errorf("got %+v, want %+v", got, want)
	}
	if c := s.Counts(); c.Refused != 4 || c.CommitMicros.Buckets[10] != 6 || c.CommitMicros.Buckets[11] != 6 ||
		c.CommandsPerEntry.Sum != 12 {
		t.Errorf("got %+v; want c.Refused = 4, c.CommitMicros.Buckets[10] = 6, c.CommitMicros.Buckets[11] = 6, c.CommandsPerEntry.Sum = 12",
			c)
	}
	log := slog.New(slog.DiscardHandler)
	if n := testing.AllocsPerRun(10, func() {
		s.RecordAnswers(b, out, time.Millisecond)
		tally.LogCommands(log, holdfast.LogPosition{}, b, out)
	}); n != 0 {
		t.Errorf("%v allocations, want 0", n)
	}
}

func BenchmarkAnswered(b *testing.B) {
	var s tally.Shard
	packed, out := entry(1000)
	for b.Loop() {
		s.RecordAnswers(packed, out, time.Millisecond)
	}
	b.ReportMetric(float64(b.Elapsed().Nanoseconds())/float64(b.N*len(out.Ends)), "ns/command")
}
