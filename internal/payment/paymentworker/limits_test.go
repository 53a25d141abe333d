package paymentworker

import (
	"context"
	"errors"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/payment"
)

// longAccount is an account that lists a number of pages, all empty except the first.
type longAccount struct {
	account
	pages, pagesRead int
	first            []payment.Payment
	fetches          int
	sold             []string // the payments that the shard was told of
}

func (a *longAccount) List(_ context.Context, _ payment.TimeRange, after payment.Cursor) (page payment.Page, _ error) {
	if after == "" {
		page.Payments = a.first
	}
	a.pagesRead++
	if a.pagesRead < a.pages {
		page.Next = "more"
	}
	return page, a.next(&a.providerErrors)
}

// Fetch finds that every payment was cancelled after it was listed.
func (a *longAccount) Fetch(_ context.Context, ref payment.Ref) (payment.Payment, error) {
	a.fetches++
	return payment.Payment{Ref: ref, Status: payment.StatusCancelled}, nil
}

func (a *longAccount) Sell(_ context.Context, r client.SellRequest) (holdfast.Order, error) {
	a.sold = append(a.sold, r.Payment)
	return holdfast.Order{}, nil
}

// withoutRateLimit runs a test in virtual time, with a worker that never waits for a permit.
func withoutRateLimit(t *testing.T, a *longAccount, test func(*testing.T, *Worker)) {
	synctest.Test(t, func(t *testing.T) {
		w := workerOn(t, a)
		defer w.limiter.Close()
		w.limiter.prefetched[payment.PriorityReconcile] = 1 << 30
		w.limiter.prefetchedUntil[payment.PriorityReconcile] = time.Now().Add(day)
		test(t, w)
	})
}

var firstEventRef = holdfast.EventRef{ID: firstEvent, Shard: 1}

func TestOnlyARecheckedDifferenceIsRepaired(t *testing.T) {
	a := &longAccount{}
	for i := range rechecksMax + 1 {
		a.first = append(a.first, payment.Payment{Ref: payment.Ref(fmt.Sprint("pi_", i)), Mode: holdfast.ModeLive,
			Key: payment.Key{Cluster: "main", Event: firstEvent, Attempt: 1}, Status: payment.StatusAuthorised})
	}
	withoutRateLimit(t, a, func(t *testing.T, w *Worker) {
		options := ReconcileOptions{Repair: true}
		report, err := w.Reconcile(t.Context(), firstEventRef, options)
		left := report.Differences
		if err != nil || len(left) != 1 || left[0].Payment != a.first[rechecksMax].Ref {
			t.Fatalf("%d differences after %d reads, %v; want only the last one", len(left), a.fetches, err)
		}
		// The next periodic run checks it, although it is no longer listed.
		report, err = w.reconcile(t.Context(), firstEventRef, &shardRecords{}, &providerPayments{}, left, options)
		if err != nil || len(report.Differences) != 0 || a.fetches != rechecksMax+1 {
			t.Errorf("the next run leaves %d differences after %d reads: %v", len(report.Differences), a.fetches, err)
		}
		if len(a.sold) > 0 {
			t.Errorf("the shard was told that the cancelled payments %v are authorised", a.sold)
		}
	})
}

func TestAListingThatIsTooLongIsNotTakenForComplete(t *testing.T) {
	for pages, want := range map[int]error{listedPagesMax: nil, listedPagesMax + 1: holdfast.Overloaded} {
		a := &longAccount{pages: pages}
		withoutRateLimit(t, a, func(t *testing.T, w *Worker) {
			_, err := w.Reconcile(t.Context(), firstEventRef, ReconcileOptions{})
			if !errors.Is(err, want) || a.pagesRead != listedPagesMax {
				t.Errorf("%d of %d pages were read: %v, want %v", a.pagesRead, pages, err, want)
			}
		})
	}
}

func TestASweepComparesALongListingInParts(t *testing.T) {
	a := &longAccount{pages: sweepPagesMax + 1}
	a.first = []payment.Payment{{Key: payment.Key{Cluster: "main", Event: offloadedEvent}, Status: payment.StatusOpen}}
	comparedAfter := 0
	a.beforeReads = []func(){func() { comparedAfter = a.pagesRead }}
	withoutRateLimit(t, a, func(t *testing.T, w *Worker) {
		r := newReconciler(w)
		r.hasSwept = true
		if err := r.sweepOn(t.Context(), nil, 2*sweepPagesMax); err != nil || r.sweep != nil {
			t.Fatalf("the sweep has not ended: %v", err)
		}
		if comparedAfter != sweepPagesMax || a.pagesRead != a.pages {
			t.Errorf("compared after %d pages, and read %d of %d", comparedAfter, a.pagesRead, a.pages)
		}
	})
}

func TestAReconciliationGivesUpAfterItsLastTry(t *testing.T) {
	for failures, want := range map[int]error{readTriesMax - 1: nil, readTriesMax: errTimeout} {
		a := &longAccount{}
		a.providerErrors = slices.Repeat([]error{errTimeout}, failures)
		withoutRateLimit(t, a, func(t *testing.T, w *Worker) {
			_, err := w.Reconcile(t.Context(), firstEventRef, ReconcileOptions{})
			if !errors.Is(err, want) || a.pagesRead != readTriesMax {
				t.Errorf("%d failures: %v after %d tries, want %v", failures, err, a.pagesRead, want)
			}
		})
	}
}

func TestAPaymentAtTheEdgeOfAListingIsNotJudged(t *testing.T) {
	from := time.Now()
	listed := providerPayments{period: payment.TimeRange{From: from, To: from.Add(day)}}
	for after, want := range map[time.Duration]bool{
		clockSkewMax - 1: false, clockSkewMax: true, day - clockSkewMax - 1: true, day - clockSkewMax: false,
	} {
		if got := listed.covers(from.Add(after)); got != want {
			t.Errorf("a payment %v into the day is judged: %v, want %v", after, got, want)
		}
	}
}

func TestARateLimitedCallWaitsOnlyBriefly(t *testing.T) {
	withoutRateLimit(t, &longAccount{}, func(t *testing.T, w *Worker) {
		for wait, want := range map[time.Duration]int{limitedWaitMax: limitedTriesMax, limitedWaitMax + 1: 1} {
			refusal := &payment.Error{Kind: payment.RateLimited, RetryAfter: wait}
			calls := 0
			err := w.CallProvider(t.Context(), payment.PriorityReconcile, "list", func(context.Context) error {
				calls++
				return refusal
			})
			if !errors.Is(err, refusal) || calls != want {
				t.Errorf("retry after %v: %d calls, %v; want %d and the refusal", wait, calls, err, want)
			}
		}
	})
}

func TestAFullQueueForPermitsRefusesOnlyItsClass(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		limiter := workerOn(t, &longAccount{}).limiter
		defer limiter.Close()
		for range waitingMax {
			limiter.waiting[payment.PriorityCreate] = append(limiter.waiting[payment.PriorityCreate], waiter{granted: make(chan struct{})})
		}
		err := limiter.Wait(t.Context(), payment.PriorityCreate)
		if refusal, ok := errors.AsType[*payment.Error](err); !ok || refusal.RetryAfter == 0 {
			t.Fatalf("one call too many gets %v, want to be told when to retry", err)
		}
		if err := limiter.Wait(t.Context(), payment.PriorityVoid); err != nil {
			t.Errorf("a call of another class: %v", err)
		}
		limiter.distribute(payment.Permits{payment.PriorityCreate: 1}, payment.Permits{}, 0)
		if err := limiter.Wait(t.Context(), payment.PriorityCreate); err != nil {
			t.Errorf("after a call has left the queue: %v", err)
		}
	})
}

func TestAdmissionSlowsDownWhileReadsWaitForPermits(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := workerOn(t, &longAccount{})
		defer w.Close()
		steady := w.PaymentsPerSecond()
		enqueue := func(class payment.PriorityClass) {
			w.limiter.waiting[class] = append(w.limiter.waiting[class], waiter{make(chan struct{}), time.Now()})
		}
		wantAfter := func(wait time.Duration, share float64) {
			t.Helper()
			time.Sleep(wait)
			if got := w.AdmissionRate(); math.Abs(got-share*steady) > 1e-9 || w.PaymentsPerSecond() != steady {
				t.Errorf("admits %v of %v payments a second, want %v of %v", got, w.PaymentsPerSecond(), share*steady, steady)
			}
		}
		enqueue(payment.PriorityVoid)
		wantAfter(time.Minute, 1)
		enqueue(payment.PriorityFetch)
		wantAfter(time.Second/2, 1)
		wantAfter(5*time.Second/2, 0.8)
		wantAfter(time.Second, 0.64)
		enqueue(payment.PriorityFetch)
		wantAfter(5*time.Second, 0.2)
		for _, share := range []float64{0.5, 1} {
			w.limiter.distribute(payment.Permits{payment.PriorityFetch: 1}, payment.Permits{}, 0)
			wantAfter(0, share)
		}
	})
}

func TestCallsThatNeverComeTakeNothingFromTheFallback(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		limiter := workerOn(t, &longAccount{}).limiter
		defer limiter.Close()
		for range 100 {
			limiter.Expect(payment.PriorityCreate)
			time.Sleep(fallbackInterval)
		}
		time.Sleep(fallbackInterval)
		began := time.Now()
		if err := limiter.Wait(t.Context(), payment.PriorityCreate); err != nil || time.Since(began) > 0 {
			t.Errorf("a real call has waited %v: %v", time.Since(began), err)
		}
	})
}

func TestManySalesEndAPeriodOfSharedChecks(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var checks SharedChecks
		for i := range 2*soldMax - 1 {
			checks.rememberSold(payment.Ref(strconv.Itoa(i)))
		}
		if !checks.recentlySold("0") {
			t.Error("the first sale is dropped before the second period is full")
		}
		checks.rememberSold("last")
		if checks.recentlySold("0") || !checks.recentlySold("last") {
			t.Error("after two full periods, exactly the second must be known")
		}
	})
}

func TestALongNameOfAWorkerIsCutBetweenLetters(t *testing.T) {
	start := strings.Repeat("w", nameBytesMax-1)
	for end, want := range map[string]string{"a": "a/", "ab": "a/", "ä": "/"} {
		cfg := Config{Client: &client.Client{}, Provider: &account{}, Name: start + end, Account: "a"}
		w, err := New(t.Context(), cfg)
		if err != nil {
			t.Fatal(err)
		}
		w.limiter.Close()
		if !strings.HasPrefix(w.name, start+want) {
			t.Errorf("the name that ends with %q becomes %q", end, w.name)
		}
	}
}

func TestAnUnneededCallPassesItsPermitToTheNextInLine(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := workerOn(t, &longAccount{})
		defer w.Close()
		next := waiter{granted: make(chan struct{})}
		err := w.CallProvider(t.Context(), payment.PriorityFetch, "fetch", func(context.Context) error {
			synctest.Wait() // until the limiter is idle
			w.limiter.waiting[payment.PriorityFetch] = []waiter{next}
			return errNotNeeded
		})
		if left := len(w.limiter.waiting[payment.PriorityFetch]); !errors.Is(err, errNotNeeded) || left != 0 {
			t.Fatalf("got %v, and %d calls still wait; want errNotNeeded and none", err, left)
		}
		<-next.granted
	})
}
