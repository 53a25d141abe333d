package retry

import (
	"errors"
	"testing"
	"time"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
)

func TestEveryKindHasPolicy(t *testing.T) {
	for _, kind := range holdfast.Kinds() {
		if _, ok := policies[kind]; !ok {
			t.Errorf("%s has no retry policy", kind)
		}
	}
	if len(policies) != len(holdfast.Kinds()) {
		t.Errorf("%d policies for %d kinds", len(policies), len(holdfast.Kinds()))
	}
}

func least(time.Duration) time.Duration  { return 0 }
func most(d time.Duration) time.Duration { return d - 1 }

func TestBackoffGrowsUpToLimit(t *testing.T) {
	for _, random := range []func(time.Duration) time.Duration{least, most} {
		var b Backoff
		for last := time.Duration(0); last < delayMax/2; {
			d := b.Next(random)
			if d < delayFirst/2 || d >= delayMax || d < last {
				t.Fatalf("a delay of %v after %v; want d >= %v, d < %v, d >= %v", d, last, delayFirst/2, delayMax, last)
			}
			last = d
		}
	}
}

func TestSplitResults(t *testing.T) {
	var packed []byte
	for i := range 5 {
		packed = (&command.Result{Outcome: holdfast.OK, Event: holdfast.EventID(i)}).Append(packed)
	}
	first, rest := SplitResults(packed, 2)
	second, rest := SplitResults(rest, 3)
	if len(first)+len(second) != len(packed) || len(rest) != 0 {
		t.Errorf("%d and %d bytes of %d, %d left; got len(first)+len(second) = %v; want len(first)+len(second) = %v, len(rest) = 0",
			len(first), len(second), len(packed), len(rest), len(first)+len(second), len(packed))
	}
	if too, _ := SplitResults(packed, 6); too != nil {
		t.Error("SplitResults returned six of five results")
	}
	if short, _ := SplitResults(packed[:len(packed)-1], 5); short != nil {
		t.Error("SplitResults accepted a truncated result")
	}
}

func fails(kind holdfast.Kind) TryResult {
	return TryResult{Err: &holdfast.Error{Kind: kind}}
}

func says(o holdfast.Outcome) TryResult {
	return TryResult{Results: (&command.Result{Outcome: o}).Append(nil)}
}

func TestNextAction(t *testing.T) {
	const (
		aMoment = 100 * time.Microsecond
		long    = time.Minute
	)
	hint := TryResult{Err: &holdfast.Error{Kind: holdfast.NotLeader, Leader: "n2"}}
	gone := TryResult{Err: NoAnswer(1, nil), Abandoned: true}
	for name, c := range map[string]struct {
		ends []TryResult
		left time.Duration
		do   []ActionKind
		told holdfast.Kind // kind of error that the caller should get, or 0 for success
	}{
		"an answer": {[]TryResult{says(holdfast.SeatSold)}, long, []ActionKind{ActionReturn}, 0},
		"retry at the hinted leader at once, then later": {[]TryResult{hint, hint, says(holdfast.OK)}, long, []ActionKind{ActionRetry, ActionRetryLater, ActionReturn}, 0},
		"a deferred search":                           {[]TryResult{says(holdfast.SearchDeferred), says(holdfast.OK)}, long, []ActionKind{ActionRetryLater, ActionReturn}, 0},
		"no time for a deferred search":               {[]TryResult{says(holdfast.SearchDeferred)}, aMoment, []ActionKind{ActionReturn}, holdfast.Overloaded},
		"no time for a delay":                         {[]TryResult{fails(holdfast.Unavailable)}, aMoment, []ActionKind{ActionReturn}, holdfast.Unavailable},
		"a permanent error":                           {[]TryResult{fails(holdfast.Overloaded), fails(holdfast.Invalid)}, long, []ActionKind{ActionRetryLater, ActionReturn}, holdfast.Invalid},
		"a permanent error after an unknown try":      {[]TryResult{fails(holdfast.Unknown), fails(holdfast.Invalid)}, long, []ActionKind{ActionRetryLater, ActionReturn}, holdfast.Unknown},
		"a refusal after an unknown try":              {[]TryResult{fails(holdfast.Unknown), says(holdfast.SeatHeld)}, long, []ActionKind{ActionRetryLater, ActionReturn}, 0},
		"expired after an unknown try":                {[]TryResult{fails(holdfast.Unknown), says(holdfast.CommandExpired)}, long, []ActionKind{ActionRetryLater, ActionReturn}, holdfast.Unknown},
		"expired, never sent before":                  {[]TryResult{fails(holdfast.Unavailable), says(holdfast.CommandExpired)}, long, []ActionKind{ActionRetryLater, ActionReturn}, 0},
		"not remembered after an unknown try":         {[]TryResult{fails(holdfast.Unknown), says(holdfast.DedupTableFull), says(holdfast.OK)}, long, []ActionKind{ActionRetryLater, ActionRetryLater, ActionReturn}, 0},
		"abandoned after it was sent":                 {[]TryResult{gone}, long, []ActionKind{ActionReturn}, holdfast.Unknown},
		"abandoned before it was sent":                {[]TryResult{{Err: NotSent(nil, nil), Abandoned: true}}, long, []ActionKind{ActionReturn}, holdfast.Unavailable},
		"abandoned in the queue after an unknown try": {[]TryResult{fails(holdfast.Unknown), {Err: NotSent(nil, nil), Abandoned: true}}, long, []ActionKind{ActionRetryLater, ActionReturn}, holdfast.Unknown},
	} {
		call := Call{Shard: 1, ID: holdfast.CommandID{7}}
		id := holdfast.CommandID{7}
		for i, end := range c.ends {
			next := call.NextAction(end, func() time.Duration { return c.left }, least)
			if next.Kind != c.do[i] {
				t.Errorf("%s: try %d led to action %d, want %v", name, i+1, next.Kind, c.do[i])
			}
			if next.Leader != "" && next.Leader != "n2" ||
				(next.Leader == "") != (end.Err == nil || end.Err.Leader == "") {
				t.Errorf("%s: try %d returned the leader %q", name, i+1, next.Leader)
			}
			if i < len(c.ends)-1 {
				continue
			}
			if told := next.Err; told != nil && told.Kind != c.told || told == nil && c.told != 0 {
				t.Errorf("%s: the error is %v", name, told)
			} else if c.told == holdfast.Unknown && !end.Abandoned && told.Command != id {
				t.Errorf("%s: the id to repeat with is %s", name, told.Command)
			} else if c.told == holdfast.Unknown && errors.Is(told, holdfast.CommandExpired) {
				t.Errorf("%s: the error wraps an inconclusive outcome", name)
			}
		}
	}
	call := Call{}
	over := TryResult{Err: &holdfast.Error{Kind: holdfast.Overloaded, RetryAfter: time.Second}}
	next := call.NextAction(over, func() time.Duration { return long }, least)
	if next.Kind != ActionRetryLater ||
		next.Delay != time.Second {
		t.Errorf("with RetryAfter the action is %+v; want next.Kind = %v, next.Delay = %v",
			next, ActionRetryLater, time.Second)
	}
}

func TestShardClockExpires(t *testing.T) {
	var c ShardClock
	if _, ok := c.ValidUntil(time.Hour); ok {
		t.Error("ValidUntil worked without a known clock")
	}
	c.Observe(1000, time.Hour)
	c.Observe(10, time.Hour+time.Second) // an older reading that arrives late must not move the clock back
	until, ok := c.ValidUntil(time.Hour + time.Second + clockAgeMax)
	if !ok ||
		until != holdfast.Clock(1000).Add(Validity) {
		t.Errorf("valid until %d, %v", until, ok)
	}
	if _, ok := c.ValidUntil(time.Hour + time.Second + clockAgeMax + 1); ok {
		t.Error("ValidUntil worked with an old clock")
	}
}

func TestLeaderWithHighestTermWins(t *testing.T) {
	l := Leader{}.UpdateFromMember("a", 3).UpdateFromMember("b", 2).UpdateFromMember("", 9)
	if l != (Leader{"a", 3}) {
		t.Errorf("the leader is %v, want %+v", l, Leader{"a", 3})
	}
	if l = l.UpdateFromHint("c"); l != (Leader{"c", 3}) || l.UpdateFromMember("d", 3) != (Leader{"d", 3}) {
		t.Errorf("after a hint the leader is %v", l)
	}
}
