package holdclock

import (
	"testing"
	"time"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

func TestStepsAddUpToTheTimeThatPassed(t *testing.T) {
	var s Stopwatch
	s.Start(time.Hour)
	sum := time.Duration(0)
	now := time.Hour
	for i := range 1000 {
		now += time.Duration(i) * 777 * time.Nanosecond
		sum += time.Duration(s.NextDelta(now)) * time.Microsecond
	}
	if lost := now - time.Hour - sum; lost < 0 || lost >= time.Microsecond {
		t.Errorf("of %v %v were given out; got lost = %v, lost = %v; want lost >= %v, lost < %v",
			now-time.Hour, sum, lost, lost, 0, time.Microsecond)
	}
}

func TestASilencePauses(t *testing.T) {
	var s Stopwatch
	s.Start(0)
	if step := s.NextDelta(time.Minute); step != uint32(holdfast.ClockDeltaMax/time.Microsecond) {
		t.Errorf("a minute's silence gives %d µs, want %v", step, uint32(holdfast.ClockDeltaMax/time.Microsecond))
	}
	if step := s.NextDelta(time.Minute + time.Millisecond); step != 1000 {
		t.Errorf("the millisecond after it gives %d µs, want 1000", step)
	}
	if step := s.NextDelta(time.Second); step != 0 || s.SinceLastLogEntry(time.Second) != 0 {
		t.Errorf("a clock that went back gives %d µs", step)
	}
}

func TestEntryOfAnotherTermHasNoClockDelta(t *testing.T) {
	if ValidDelta(7, 3, 3) != 7 || ValidDelta(7, 3, 4) != 0 {
		t.Errorf("a step counts %v in its own term and %v in another, want 7 and 0", ValidDelta(7, 3, 3), ValidDelta(7, 3, 4))
	}
}
