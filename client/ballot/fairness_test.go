package ballot_test

import (
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"testing"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/testkit/soak"
)

// chiSquare returns Pearson's statistic for counts that should all be equal.
func chiSquare(counts []int) (sum float64) {
	total := 0
	for _, count := range counts {
		total += count
	}
	expected := float64(total) / float64(len(counts))
	for _, count := range counts {
		sum += (float64(count) - expected) * (float64(count) - expected) / expected
	}
	return sum
}

// The same people enter in the same order, from the first millisecond of the ballot to the last. Only the draw's secret differs.
func TestPositionDoesNotDependOnTheTimeOfEntry(t *testing.T) {
	const (
		people = 8
		// What chance exceeds once in 1000 times, with 7 and with 49 degrees of freedom.
		firstMax = 24.32
		tableMax = 85.35
	)
	var counts [people * people]int // by position, and then by time of entry
	for seed := range soak.Pick(400, 4000) {
		s := newShard(t)
		s.open(firstDate, smallHall(holdfast.Beacon{}))
		for n := range people {
			s.passTo(opensMs + int64(n)*(closesMs-1-opensMs)/(people-1))
			if outcome := s.enter(firstDate, n, holdfast.BallotWish{Count: 2}, holdfast.AccessCode{}); outcome != holdfast.OK {
				t.Fatalf("got %v, want %v", outcome, holdfast.OK)
			}
		}
		s.seal()
		s.draw(&command.DrawBallot{Secret: holdfast.QueueSecret{1, byte(seed), byte(seed >> 8)}})
		for n := range people {
			counts[(s.entry(n).Position-1)*people+n]++
		}
	}
	first := chiSquare(counts[:people])
	// Each draw is a permutation, which makes the table's statistic larger by people/(people-1).
	table := chiSquare(counts[:]) * (people - 1) / people
	t.Logf("first: %v, chi-square %.1f; all positions: %.1f", counts[:people], first, table)
	if first > firstMax || table > tableMax {
		t.Errorf("the positions depend on the time of entry: %v", counts)
	}
}

// A date that nobody wants must not raise a network's share of the one that everybody wants.
func TestANetworkWinsAQuarterOfEachDateThatOthersWant(t *testing.T) {
	const fans, script = 50, 20
	s := newShard(t)
	for i, name := range []string{"friday", "monday"} {
		spec := smallHall(holdfast.Beacon{})
		spec.Name = name
		spec.Sections = []eventspec.Section{{Name: "floor", Tier: eventspec.TierOf(0), Capacity: 100}}
		s.open(firstDate+holdfast.EventID(2*i), spec)
	}
	s.networkOf = func(n int) holdfast.Trait { return holdfast.Trait{1, byte(min(n, fans))} }
	s.passTo(opensMs)
	for n := range fans + script {
		wish := holdfast.BallotWish{Count: 2, Dates: []holdfast.EventID{firstDate}}
		if n >= fans {
			wish.Count = 8
		}
		if outcome := s.enter(firstDate, n, wish, holdfast.AccessCode{}); outcome != holdfast.OK {
			t.Fatalf("got %v, want %v", outcome, holdfast.OK)
		}
	}
	s.seal()
	s.draw(&command.DrawBallot{Secret: holdfast.QueueSecret{1}})
	won := 0
	for n := range script {
		if s.entry(fans + n).Won {
			won += 8
		}
	}
	if won != 24 {
		t.Errorf("one network has won %d of 100 tickets, want 24", won)
	}
}
