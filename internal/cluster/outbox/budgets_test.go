package outbox

import (
	"fmt"
	"testing"
	"time"

	"github.com/holdfast-db/holdfast/internal/payment"
)

var all = payment.RateLimits{ReadsPerSecond: 100, WritesPerSecond: 100}

// The draw helper requests 1,000 permits for payment captures every 10 ms for the given duration, far more than the
// rate limit allows. It returns how many were granted.
func draw(b *Budgets, from, lasting time.Duration, limits payment.RateLimits) (got uint32) {
	for now := from; now < from+lasting; now += 10 * time.Millisecond {
		got += b.Grant(now, PermitRequest{Account: "acct", Limits: limits, Want: payment.Permits{payment.PriorityCapture: 1000}}).Permits[payment.PriorityCapture]
	}
	return got
}

func TestNewLeaderStartsWithEmptyBudget(t *testing.T) {
	var b Budgets
	first := b.Grant(0, PermitRequest{Account: "acct", Limits: all, Want: payment.Permits{payment.PriorityCapture: 1}})
	if first.Permits != (payment.Permits{}) || first.RetryAfter <= 0 || first.ValidFor != 0 {
		t.Errorf("a new leader granted %+v; want first.Permits = %v, first.RetryAfter > %v, first.ValidFor = %v",
			first, payment.Permits{}, 0, 0)
	}
	if got := draw(&b, 0, 10*time.Second, all); got > 1000 || got < 800 {
		t.Errorf("%d captures were granted in ten seconds; want the result <= 1000, the result >= 800", got)
	}
	if got := draw(&b, time.Minute, time.Second, all); got > 130 || got < 115 {
		t.Errorf("%d captures were granted in the second after an idle time, want the rate and the burst", got)
	}
	b.Clear()
	if got := b.Grant(2*time.Minute, PermitRequest{
		Account: "acct",
		Limits:  all,
		Want:    payment.Permits{payment.PriorityCapture: 1},
	}).Permits; got != (payment.Permits{}) {
		t.Errorf("the next leader granted %v at once, want %v", got, payment.Permits{})
	}
}

func TestLowestReportedLimitsApply(t *testing.T) {
	low := payment.RateLimits{ReadsPerSecond: 10, WritesPerSecond: 10}
	var b Budgets
	got := uint32(0)
	for at := time.Duration(0); at < 10*time.Second; at += 100 * time.Millisecond {
		got += draw(&b, at, 50*time.Millisecond, all) + draw(&b, at+50*time.Millisecond, 50*time.Millisecond, low)
	}
	if got > 110 {
		t.Errorf("with different limits of two callers, %d captures were granted in ten seconds, want at most 110", got)
	}
	if got := draw(&b, 20*time.Second+limitsValidFor, 10*time.Second, all); got < 800 {
		t.Errorf("the lower limits still held after they had expired: %d captures, want at least 800", got)
	}
}

func TestUnusedPermitsAndRateLimitsAdjustTheBudget(t *testing.T) {
	var b Budgets
	ask := func(at time.Duration, q PermitRequest) uint32 {
		q.Account = "acct"
		q.Limits = all
		q.Want = payment.Permits{payment.PriorityCapture: 1000}
		return b.Grant(at, q).Permits[payment.PriorityCapture]
	}
	ask(0, PermitRequest{})
	if got := ask(time.Second, PermitRequest{}); got < 20 {
		t.Fatalf("%d captures were granted in a second, want at least 20", got)
	}
	if got := ask(time.Second, PermitRequest{Unused: payment.Permits{payment.PriorityCapture: 20}}); got != 20 {
		t.Errorf("of 20 returned permits %d were granted again", got)
	}
	if got := ask(2*time.Second, PermitRequest{Exceeded: payment.ExceededTotal}); got > 1 {
		t.Errorf("%d captures were granted after the provider had refused, want at most 1", got)
	}
}

func TestBudgetsAreBounded(t *testing.T) {
	var b Budgets
	for i := range 3 * AccountsMax {
		g := b.Grant(0, PermitRequest{Account: fmt.Sprint(i), Limits: all, Want: payment.Permits{1}})
		if i >= AccountsMax && g.RetryAfter == 0 {
			t.Fatal("a caller above the limit got no time for its next request")
		}
	}
	if len(b.accounts) != AccountsMax {
		t.Errorf("%d accounts, want %v", len(b.accounts), AccountsMax)
	}
	b.Grant(time.Hour, PermitRequest{Account: "new", Limits: all})
	if len(b.accounts) != 1 {
		t.Errorf("%d accounts are kept after an hour, want 1", len(b.accounts))
	}
}
