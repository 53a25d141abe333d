package queue

import (
	"testing"
	"time"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// advanceQueue advances the queue at a constant rate, and lets the estimator observe the queue once a second.
func advanceQueue(o *WaitEstimator, from time.Time, served, rate float64, seconds int) (time.Time, float64) {
	for range seconds {
		from = from.Add(time.Second)
		served = served + rate
		o.Observe(from, uint64(served), WaitNormal)
	}
	return from, served
}

func TestWaitIsUnknownAtFirst(t *testing.T) {
	var o WaitEstimator
	o.Observe(noon, 0, WaitNormal)
	if low, high, cause := o.estimate(noon, 100); low != 0 || high != 0 || cause != WaitNormal {
		t.Errorf("without observations the estimate is %v to %v, cause %q; want low = %v, high = %v, cause = %q",
			low, high, cause, 0, 0, WaitNormal)
	}
	at, _ := advanceQueue(&o, noon, 0, 10, 9)
	if _, high, _ := o.estimate(at, 100); high != 0 {
		t.Errorf("after 9 seconds the estimate is %v, want %v", high, 0)
	}
	at, _ = advanceQueue(&o, at, 90, 10, 10)
	if low, high, _ := o.estimate(at, 100); low < 9*time.Second || high > 12*time.Second || low > high {
		t.Errorf("100 visitors ahead at 10 per second: %v to %v; want low >= %v, high <= %v, low <= %v",
			low, high, 9*time.Second, 12*time.Second, high)
	}
}

// Whenever a visitor's estimated turn moves noticeably later, the estimator must give a reason, such as WaitSlower.
func TestWaitGrowsOnlyWithAReason(t *testing.T) {
	var o WaitEstimator
	at := noon
	served := 0.0
	const mine = 20_000
	var due time.Time // the admission time that the previous estimate predicted
	for _, phase := range []struct {
		rate    float64
		seconds int
	}{{20, 60}, {40, 60}, {15, 60}, {14, 60}, {30, 30}, {2, 60}} {
		for range phase.seconds {
			at, served = advanceQueue(&o, at, served, phase.rate, 1)
			_, high, cause := o.estimate(at, uint64(mine-served))
			if high == 0 {
				continue
			}
			end := at.Add(high)
			if cause == WaitNormal && !due.IsZero() &&
				end.After(due.Add(time.Duration(float64(high)*(1/slowdownFactor-1))+time.Second)) {
				t.Fatalf("at %v per second the end moved from %v to %v without a cause", phase.rate, due, end)
			} else {
				due = end
			}
		}
	}
	if _, _, cause := o.estimate(at, uint64(mine-served)); cause != WaitSlower {
		t.Errorf("after the rate has dropped, the cause is %q, want %q", cause, WaitSlower)
	}
}

func TestWaitIsNotMeasuredDuringAPause(t *testing.T) {
	var o WaitEstimator
	at, served := advanceQueue(&o, noon, 0, 20, 60)
	before, _, _ := o.estimate(at, 1000)
	for range 30 {
		at = at.Add(time.Second)
		o.Observe(at, uint64(served), WaitPaused)
	}
	if low, high, cause := o.estimate(at, 1000); low != 0 || high != 0 || cause != WaitPaused {
		t.Errorf("while paused: %v to %v, cause %q; want low = %v, high = %v, cause = %q",
			low, high, cause, 0, 0, WaitPaused)
	}
	at, _ = advanceQueue(&o, at, served, 20, 60)
	if after, _, _ := o.estimate(at, 1000); after > before+before/10 {
		t.Errorf("the wait is %v after the pause and was %v before it: the pause must not count as a lower rate",
			after, before)
	}
}

func TestAStopIsNotReportedAfterItsEnd(t *testing.T) {
	for _, stop := range []WaitReason{WaitPaused, WaitNoLeader} {
		var o WaitEstimator
		o.Observe(noon, 5, stop)
		at := noon.Add(100 * time.Millisecond)
		o.Observe(at, 5, WaitNormal)
		if _, _, reason := o.Rates(at); reason != WaitNormal {
			t.Errorf("the queue moves again, and the reason is %q, want %q", reason, WaitNormal)
		}
	}
}

func TestAvailabilityDependsOnSeatsAndPeopleAhead(t *testing.T) {
	for _, c := range []struct {
		available, held int
		ahead           uint64
		want            Availability
	}{
		{1000, 0, 100, AvailabilityLikely}, {1000, 0, 450, AvailabilityPossible}, {1000, 0, 5000, AvailabilityUnlikely},
		{0, 100, 0, AvailabilityLikely}, {0, 10, 50, AvailabilityUnlikely}, {0, 0, 0, AvailabilityNone},
	} {
		if got := EstimateAvailability(c.available, c.held, c.ahead); got != c.want {
			t.Errorf("%d available and %d held seats with %d ahead: %s, want %s", c.available, c.held, c.ahead, got, c.want)
		}
	}
}

// estimate returns the estimated time until the given number of visitors have had their turn. It uses
// StatusDocument.Outlook, as a visitor's client would.
func (e *WaitEstimator) estimate(now time.Time, entries uint64) (low, high time.Duration, reason WaitReason) {
	d := StatusDocument{Seed: "00"}
	d.TurnsPerSecondMin, d.TurnsPerSecondMax, reason = e.Rates(now)
	o := d.Outlook(holdfast.QueuePosition(entries - 1))
	return o.WaitMin, o.WaitMax, reason
}
