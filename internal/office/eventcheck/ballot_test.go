package eventcheck

import (
	"strings"
	"testing"
	"time"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

func TestWarningsOnABallot(t *testing.T) {
	day := func(n int64) eventspec.LocalTime {
		return eventspec.LocalTime{UnixMs: n * 24 * time.Hour.Milliseconds()}
	}
	sound := func() eventspec.Spec {
		return eventspec.Spec{Phases: []eventspec.Phase{
			{Name: "Fans", Opens: day(1), Ballot: eventspec.BallotRules{Closes: day(5), Beacon: holdfast.Quicknet()}},
			{Name: "All", Opens: day(7)},
		}}
	}
	for name, c := range map[string]struct {
		change func(*eventspec.Spec)
		want   []string
	}{
		"just enough time": {func(*eventspec.Spec) {}, nil},
		"no beacon":        {func(s *eventspec.Spec) { s.Phases[0].Ballot.Beacon = holdfast.Beacon{} }, []string{"no public random number"}},
		"a delay":          {func(s *eventspec.Spec) { s.Phases[0].Ballot.DrawDelayMs = 1 }, []string{"the next phase begins"}},
		"no end":           {func(s *eventspec.Spec) { s.Phases = s.Phases[:1] }, []string{"never sold"}},
		"an early end": {func(s *eventspec.Spec) {
			s.Phases = s.Phases[:1]
			s.Phases[0].Closes = day(6)
		}, []string{"go to no other entry", "never sold"}},
	} {
		spec := sound()
		c.change(&spec)
		got := checkBallots(&spec, time.UnixMilli(0))
		if len(got) != len(c.want) {
			t.Fatalf("%s: %v, want len(got) = %v", name, got, len(c.want))
		}
		for i, text := range c.want {
			if !strings.Contains(got[i].Warning, text) {
				t.Errorf("%s: %q lacks %q", name, got[i].Warning, text)
			}
		}
		if late := checkBallots(&spec, time.UnixMilli(day(8).UnixMs)); len(late) > 0 && spec.PhaseEndMs(0) != 0 {
			t.Errorf("%s, after the phase: %v", name, late)
		}
	}

	spec := sound()
	spec.Details.Starts = day(2)
	spec.Details.Ends = day(3)
	if got := checkEnd(&spec, time.UnixMilli(0)); !strings.Contains(got, `before the ballot of phase "Fans" is drawn`) {
		t.Errorf("a draw after the event: %q, want it to contain %q", got, `before the ballot of phase "Fans" is drawn`)
	}
}
