package payment_test

import (
	"cmp"
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/holdfast-db/holdfast/internal/payment"
)

func TestUrgentClassesGetPermitsFirst(t *testing.T) {
	b := payment.NewRateBudget(payment.RateLimits{ReadsPerSecond: 100, WritesPerSecond: 100})
	b.ReportRateLimited() // empties the budget
	var want, got payment.Permits
	for c := range want {
		want[c] = 1000
	}
	for range 100 {
		b.Refill(100 * time.Millisecond)
		for c, n := range b.Grant(want) {
			got[c] += n
		}
	}
	// The ten simulated seconds allow 1,000 write calls to the provider. Each priority class is guaranteed 20 of them,
	// and the most urgent class, PriorityCreate, gets all the rest.
	if got[payment.PriorityCreate] < 880 {
		t.Errorf("creates got %d of 1,000 writes", got[payment.PriorityCreate])
	}
	for _, c := range []payment.PriorityClass{payment.PriorityUrgentVoid, payment.PriorityCapture, payment.PriorityVoid, payment.PriorityRefund} {
		// Each of these priority classes is guaranteed 20 write calls. It may get a few more, because the most urgent
		// class takes only whole calls and leaves the fractions.
		if got[c] < 15 || got[c] > 40 {
			t.Errorf("%v got %d, want about its floor of 20", c, got[c])
		}
	}
	if got[payment.PriorityFetch] < 900 || got[payment.PriorityReconcile] < 15 {
		t.Errorf(
			"reads got %d of 1,000 reads, reconciliation %d",
			got[payment.PriorityFetch],
			got[payment.PriorityReconcile],
		)
	}
}

func TestUnusedShareGoesToOtherClasses(t *testing.T) {
	b := payment.NewRateBudget(payment.RateLimits{ReadsPerSecond: 100, WritesPerSecond: 100})
	b.ReportRateLimited() // empties the budget
	b.Refill(time.Minute) // fills the reserved shares and the burst
	b.Grant(payment.Permits{payment.PriorityCapture: 1000})
	var captured uint32
	for range 100 {
		b.Refill(100 * time.Millisecond)
		captured += b.Grant(payment.Permits{payment.PriorityCapture: 1000})[payment.PriorityCapture]
	}
	if captured < 990 || captured > 1001 {
		t.Errorf("captures alone got %d of 1,000", captured)
	}
}

func TestReturnedPermitsAreGrantedAgain(t *testing.T) {
	b := payment.NewRateBudget(payment.RateLimits{ReadsPerSecond: 10, WritesPerSecond: 10})
	first := b.Grant(payment.Permits{payment.PriorityRefund: 100})
	if first[payment.PriorityRefund] == 0 ||
		b.Grant(payment.Permits{payment.PriorityRefund: 100})[payment.PriorityRefund] != 0 {
		t.Fatalf("after %v were granted, more were available", first)
	}
	b.GiveBack(first)
	if again := b.Grant(payment.Permits{payment.PriorityRefund: 100}); again != first {
		t.Errorf("granted %v after the return of %v", first, again)
	}
}

// However the requests are timed, the budget must never grant more than the rate limits allow.
func TestLimitsHoldForAnySchedule(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		rate := rapid.Uint32Range(1, 2000).Draw(t, "rate")
		burst := time.Duration(rapid.IntRange(0, 3000).Draw(t, "burstMs")) * time.Millisecond
		b := payment.NewRateBudget(payment.RateLimits{ReadsPerSecond: rate, WritesPerSecond: rate, Burst: burst})
		burst = cmp.Or(burst, time.Second)
		var passed time.Duration
		var reads, writes uint64
		for range rapid.IntRange(1, 60).Draw(t, "steps") {
			d := time.Duration(rapid.IntRange(0, 2_000_000).Draw(t, "us")) * time.Microsecond
			b.Refill(d)
			passed += d
			var want payment.Permits
			for c := range want {
				want[c] = rapid.Uint32Range(0, 400).Draw(t, "want")
			}
			got := b.Grant(want)
			for c, n := range got {
				if n > want[c] {
					t.Fatalf("%v got %d permits, but requested %d", payment.PriorityClass(c), n, want[c])
				}
			}
			writes += uint64(
				got[payment.PriorityCreate] + got[payment.PriorityUrgentVoid] + got[payment.PriorityCapture] + got[payment.PriorityVoid] + got[payment.PriorityRefund],
			)
			reads += uint64(got[payment.PriorityFetch] + got[payment.PriorityRefund] + got[payment.PriorityReconcile])
			floors := uint64(payment.NumPriorityClasses) * max(uint64(rate)/50+1, 1)
			most := uint64(passed.Seconds()*float64(rate)) + max(uint64(burst.Seconds()*float64(rate)), 1) + floors + 1
			if reads > most || writes > most {
				t.Fatalf("%d reads and %d writes in %v, the limit is %d", reads, writes, passed, most)
			}
		}
	})
}
