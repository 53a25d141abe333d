package payment_test

import (
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/holdfast-db/holdfast/internal/payment"
	"github.com/holdfast-db/holdfast/internal/testkit/soak"
)

const (
	fetch   = payment.PriorityFetch
	create  = payment.PriorityCreate
	capture = payment.PriorityCapture
)

// drain lets processes ask one after the other, every 50 ms, and returns what they got together.
func drain(b *payment.RateBudget, seconds int, processes ...payment.Permits) (got payment.Permits) {
	for range seconds * 20 {
		b.Refill(50 * time.Millisecond)
		for _, want := range processes {
			for c, n := range b.Grant(want) {
				got[c] += n
			}
		}
	}
	return got
}

func wantBetween(t *testing.T, what string, got, low, high uint32) {
	t.Helper()
	if got < low || got > high {
		t.Errorf("%s: %d calls, want %d to %d", what, got, low, high)
	}
}

func TestEachEndpointHasItsOwnLimit(t *testing.T) {
	got := drain(payment.NewRateBudget(payment.RateLimits{}), 100, payment.Permits{fetch: 99, create: 99, capture: 99})
	for _, c := range []payment.PriorityClass{fetch, create, capture} {
		wantBetween(t, c.String(), got[c], 2400, 2500)
	}
}

func TestCapturesGetOnlyWhatBuyersLeave(t *testing.T) {
	b := payment.NewRateBudget(payment.RateLimits{TotalPerSecond: payment.TotalLimitTestMode})
	captures := payment.Permits{capture: 99}
	got := drain(b, 100, captures, payment.Permits{create: 99}) // the process with the captures always asks first
	wantBetween(t, "creates in the rush", got[create], 2350, 2500)
	wantBetween(t, "captures in the rush", got[capture], 40, 60)
	got = drain(b, 100, payment.Permits{payment.PriorityUrgentCapture: 99}, payment.Permits{create: 99})
	wantBetween(t, "urgent captures in the rush", got[payment.PriorityUrgentCapture], 2350, 2500)
	wantBetween(t, "captures after the rush", drain(b, 100, captures)[capture], 2400, 2500)
}

func TestRefusalSlowsOnlyTheLimitThatItNames(t *testing.T) {
	want := payment.Permits{fetch: 99, create: 99}
	refuse := func(exceeded payment.Exceeded) (got payment.Permits) {
		b := payment.NewRateBudget(payment.RateLimits{})
		for range 10 {
			b.ReportRateLimited(exceeded)
			got = drain(b, 1, want)
		}
		if rate := b.PaymentsPerSecond(); rate > 6 {
			t.Errorf("%b: %.1f payments a second are admitted, want at most 6", exceeded, rate)
		}
		drain(b, 60, want)
		wantBetween(t, "creates a minute later", drain(b, 10, want)[create], 240, 250)
		return got
	}
	got := refuse(payment.ExceededEndpoint(create))
	wantBetween(t, "creates", got[create], 1, 6)
	wantBetween(t, "reads", got[fetch], 24, 25)
	got = refuse(payment.ExceededTotal)
	wantBetween(t, "all", got[create]+got[fetch], 5, 16)
}

func TestMoreReadsAllowFewerPayments(t *testing.T) {
	b := payment.NewRateBudget(payment.RateLimits{})
	for range 600 {
		b.Refill(time.Second)
		b.Grant(payment.Permits{fetch: 10, create: 5})
	}
	if rate := b.PaymentsPerSecond(); rate < 11.5 || rate > 13.5 {
		t.Errorf("%.1f payments a second, with two reads each; want rate >= %v, rate <= %v", rate, 11.5, 13.5)
	}
}

func TestAFloodOfReadsCountsAsThreeForEachPayment(t *testing.T) {
	for _, reads := range []uint32{8, 12} {
		b := payment.NewRateBudget(payment.RateLimits{})
		for range 600 {
			b.Refill(time.Second)
			b.Grant(payment.Permits{fetch: reads, create: 1})
		}
		wantBetween(t, "payments a minute", uint32(60*b.PaymentsPerSecond()), 470, 480)
	}
}

func TestReturnedPermitsAreGrantedAgain(t *testing.T) {
	b := payment.NewRateBudget(payment.RateLimits{})
	b.Refill(time.Second)
	want := payment.Permits{fetch: 100}
	first := b.Grant(want)
	if first[fetch] == 0 || b.Grant(want)[fetch] != 0 {
		t.Fatalf("after %v were granted, more were available", first)
	}
	b.GiveBack(payment.Permits{fetch: 5})
	wantBetween(t, "after five were returned", b.Grant(want)[fetch], 5, 5)
}

// However the requests are timed, the budget must never grant more than the rate limits allow.
func TestLimitsHoldForAnySchedule(t *testing.T) {
	soak.Check(t, func(t *rapid.T) {
		rate := rapid.Uint32Range(1, 2000)
		limits := payment.RateLimits{ReadsPerSecond: rate.Draw(t, "reads"), WritesPerSecond: rate.Draw(t, "writes"),
			TotalPerSecond: rate.Draw(t, "total")}
		b := payment.NewRateBudget(limits)
		var passed time.Duration
		var sum payment.Permits
		var total uint32
		for range rapid.IntRange(1, 60).Draw(t, "steps") {
			d := time.Duration(rapid.IntRange(0, 2_000_000).Draw(t, "us")) * time.Microsecond
			b.Refill(d)
			passed += d
			var want payment.Permits
			for c := range want {
				want[c] = rapid.Uint32Range(0, 400).Draw(t, "want")
			}
			for c, n := range b.Grant(want) {
				sum[c] = sum[c] + n
				total = total + n
				if n > want[c] {
					t.Fatalf("%v got %d permits, but requested %d", payment.PriorityClass(c), n, want[c])
				}
			}
			for _, c := range []struct{ calls, limit uint32 }{
				{total, limits.TotalPerSecond},
				{sum[fetch], limits.ReadsPerSecond},
				{sum[create], limits.WritesPerSecond},
				{sum[capture] + sum[payment.PriorityUrgentCapture], limits.WritesPerSecond},
				{sum[payment.PriorityVoid] + sum[payment.PriorityUrgentVoid], limits.WritesPerSecond},
			} {
				if float64(c.calls) > passed.Seconds()*float64(c.limit) {
					t.Fatalf("%v in %v, with the limits %+v", sum, passed, limits)
				}
			}
		}
	})
}

// Buyers take half a minute to enter a card, so the first payments of a sale seem to need no read.
func TestReadsThatAreStillToComeDoNotRaiseTheRate(t *testing.T) {
	b := payment.NewRateBudget(payment.RateLimits{})
	guess := b.PaymentsPerSecond()
	for second := range 900 {
		b.Refill(time.Second)
		want := payment.Permits{payment.PriorityCreate: 10}
		if second >= 30 {
			want[payment.PriorityFetch] = 10
		}
		b.Grant(want)
		if rate := b.PaymentsPerSecond(); second < 240 && rate > guess {
			t.Fatalf("in second %d, %.1f payments may begin, want at most %.1f", second, rate, guess)
		}
	}
	if rate := b.PaymentsPerSecond(); rate < 1.03*guess {
		t.Errorf("in a steady sale with one read for each, %.1f payments may begin, want at least %.1f", rate, 1.03*guess)
	}
}
