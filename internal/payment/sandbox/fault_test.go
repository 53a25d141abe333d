package sandbox_test

import (
	"context"
	"errors"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdfast-db/holdfast/internal/payment"
	"github.com/holdfast-db/holdfast/internal/payment/sandbox"
	"github.com/holdfast-db/holdfast/internal/payment/stripe"
)

// raw sends a plain HTTP request that creates a payment with the given idempotency key. It returns the status, whether
// the sandbox repeated a response stored under that key, and the body.
func (b *bank) raw(key, amount string) (status int, replayed bool, body string) {
	b.t.Helper()
	secret, _ := b.Keys()
	form := url.Values{"amount": {amount}, "currency": {"eur"}}
	header := http.Header{"Authorization": {"Bearer " + secret.Reveal()}, "Idempotency-Key": {key}}
	answer, body := b.send(http.MethodPost, "http://sandbox/v1/payment_intents", form, header)
	return answer.StatusCode, answer.Header.Get("Idempotent-Replayed") == "true", body
}

func TestIdempotencyKeysMatchStripe(t *testing.T) {
	b := open(t, sandbox.Config{})
	status, replayed, first := b.raw("k1", "1000")
	if status != http.StatusOK || replayed {
		t.Fatalf("%d, replayed %v: %s; want status = %v, replayed = false", status, replayed, first, http.StatusOK)
	}
	if status, replayed, again := b.raw("k1", "1000"); status != http.StatusOK || !replayed || again != first {
		t.Errorf("repeated: %d, replayed %v; got again = %q; want status = %v, replayed = true, again = %q",
			status, replayed, again, http.StatusOK, first)
	}
	if status, _, body := b.raw("k1", "1001"); status != http.StatusBadRequest ||
		!strings.Contains(body, "idempotency_error") {
		t.Errorf("with other parameters: %d %s; want status = %v, body to contain %q",
			status, body, http.StatusBadRequest, "idempotency_error")
	}
	if status, _, _ := b.raw("k2", "1"); status != http.StatusBadRequest {
		t.Errorf("too small: %d, want %v", status, http.StatusBadRequest)
	}
	if status, replayed, _ := b.raw("k2", "1000"); status != http.StatusOK || replayed {
		t.Errorf("a refused request was stored under its key: %d, replayed %v; want status = %v, replayed = false",
			status, replayed, http.StatusOK)
	}
	b.must(b.SetFaults(sandbox.Fault{Kind: sandbox.ErrorBefore, Count: 1}))
	for range 2 {
		if status, _, _ := b.raw("k3", "1000"); status != http.StatusInternalServerError {
			t.Errorf("the stored error: %d, want %v", status, http.StatusInternalServerError)
		}
	}
	if _, replayed, _ := b.raw("k3", "1000"); !replayed {
		t.Error("the error was not stored")
	}
	for _, do := range []sandbox.FaultKind{sandbox.Unavailable, sandbox.RateLimit, sandbox.Busy} {
		b.must(b.SetFaults(sandbox.Fault{Kind: do, Count: 1}))
		if status, _, _ := b.raw("k4", "1000"); status < 400 {
			t.Errorf("%s: %d, want at least 400", do, status)
		}
	}
	if status, replayed, _ := b.raw("k4", "1000"); status != http.StatusOK || replayed {
		t.Errorf("a request that was not executed was stored under its key: %d, replayed %v; want status = %v, replayed = false",
			status, replayed, http.StatusOK)
	}
	b.Advance(23 * time.Hour)
	if _, replayed, _ := b.raw("k1", "1000"); !replayed {
		t.Error("the key was forgotten within a day")
	}
	b.Advance(2 * time.Hour)
	if status, replayed, again := b.raw("k1", "1000"); status != http.StatusOK || replayed || again == first {
		t.Errorf("after a day the key is still remembered: %d, replayed %v; got again = %q; want status = %v, replayed = false, again != %q",
			status, replayed, again, http.StatusOK, first)
	}
	if n := len(b.Payments()); n != 4 {
		t.Errorf("%d payments were created, want k1 twice, k2 and k4", n)
	}
}

func TestIdempotencyKeyInUse(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := open(t, sandbox.Config{Latency: sandbox.Latency{Base: time.Second}})
		in := b.intent(10_00)
		var first payment.Payment
		var both sync.WaitGroup
		both.Go(func() { first = b.create(in) })
		time.Sleep(time.Millisecond)
		if _, err := b.client.Create(t.Context(), in); payment.KindOf(err) != payment.Busy {
			t.Errorf("while the first request is in progress: %v", err)
		}
		both.Wait()
		if again := b.create(in); again.Ref != first.Ref || len(b.Payments()) != 1 {
			t.Errorf("the key created %+v", b.Payments())
		}
	})
}

func TestRateLimitsMatchStripe(t *testing.T) {
	for name, c := range map[string]struct {
		total      uint32
		ofEndpoint bool
		creates    int
	}{
		"a live account": {0, true, 25},
		"test mode":      {payment.TotalLimitTestMode, false, 0},
	} {
		synctest.Test(t, func(t *testing.T) {
			b := open(t, sandbox.Config{TotalPerSecond: c.total})
			p := b.create(b.intent(10_00))
			time.Sleep(time.Second)
			passing := func(call func() (payment.Payment, error)) (passed int) {
				for range 40 {
					var e *payment.Error
					if _, err := call(); err == nil {
						passed++
					} else if !errors.As(err, &e) || e.Kind != payment.RateLimited || e.OfEndpoint != c.ofEndpoint {
						t.Fatalf("%s: %#v", name, err)
					}
				}
				return passed
			}
			fetch := func() (payment.Payment, error) { return b.client.Fetch(t.Context(), p.Ref) }
			reads := passing(fetch)
			creates := passing(func() (payment.Payment, error) { return b.client.Create(t.Context(), b.intent(10_00)) })
			if limited := b.Counts().Limited; reads != 25 || creates != c.creates || int(limited) != 80-reads-creates {
				t.Errorf("%s: %d reads and %d creates passed at once, %d were refused; want reads = 25, creates = %v, limited = %v",
					name, reads, creates, limited, c.creates, 80-reads-creates)
			}
			time.Sleep(time.Second)
			if reads = passing(fetch); reads != 25 {
				t.Errorf("%s: %d reads passed a second later, want 25", name, reads)
			}
		})
	}
}

func TestRequestedFaults(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := open(t, sandbox.Config{})
		p := b.paid("pm_card_visa")
		kinds := map[sandbox.FaultKind]payment.ErrorKind{
			sandbox.Down:        payment.ResultUnknown,
			sandbox.Unavailable: payment.ResultUnknown,
			sandbox.RateLimit:   payment.RateLimited,
			sandbox.Busy:        payment.Busy,
			sandbox.ErrorBefore: payment.ResultUnknown,
			sandbox.DropAfter:   payment.ResultUnknown,
		}
		for do, want := range kinds {
			b.must(b.SetFaults(sandbox.Fault{Kind: do, Op: "fetch", Count: 2}))
			for i, want := range []payment.ErrorKind{want, want, 0} {
				if _, err := b.client.Fetch(t.Context(), p.Ref); payment.KindOf(err) != want {
					t.Errorf("%s, request %d: %v, want %v", do, i, err, want)
				}
			}
			if left := b.Faults(); len(left) != 0 {
				t.Errorf("the fault of %s is still active: %+v, want len(left) = 0", do, left)
			}
		}

		b.must(b.SetFaults(sandbox.Fault{Kind: sandbox.Down, ForMs: 60_000}))
		if _, err := b.client.Fetch(t.Context(), p.Ref); payment.KindOf(err) != payment.ResultUnknown {
			t.Errorf("down: %v", err)
		}
		time.Sleep(time.Minute)
		b.is(p, payment.StatusAuthorised)

		// The client's timeout is 20 s and the answer takes 30 s, but the capture is executed.
		b.must(b.SetFaults(sandbox.Fault{Kind: sandbox.Slow, Op: "capture", Count: 1}))
		_, err := b.client.Capture(t.Context(), b.act(p))
		if payment.KindOf(err) != payment.ResultUnknown ||
			!errors.Is(err, context.DeadlineExceeded) {
			t.Errorf("a slow capture: %v", err)
		}
		b.is(p, payment.StatusCaptured)
		if got, err := b.client.Capture(t.Context(), b.act(p)); err != nil || got.CapturedMinor != 100_00 {
			t.Errorf("the capture repeated: %+v, %v, want got.CapturedMinor = 10000", got, err)
		}
		time.Sleep(time.Minute) // let the delayed request finish before closing the sandbox
	})
}

// The provider stores a server error under the idempotency key, whether or not it executed the request. In both cases a
// retry must succeed, and the operation must happen only once.
func TestStoredErrorsDoNotBlockNewKeys(t *testing.T) {
	for _, do := range []sandbox.FaultKind{sandbox.ErrorBefore, sandbox.ErrorAfter} {
		b := open(t, sandbox.Config{})
		again := func(act func() error) {
			t.Helper()
			b.must(b.SetFaults(sandbox.Fault{Kind: do, Count: 1}))
			if err := act(); payment.KindOf(err) != payment.ResultUnknown {
				t.Errorf("%s: %v", do, err)
			}
			if err := act(); err != nil {
				t.Errorf("%s, repeated: %v", do, err)
			}
		}
		in := b.intent(100_00)
		var p payment.Payment
		again(func() (err error) {
			p, err = b.client.Create(t.Context(), in)
			return err
		})
		b.must(b.Act(p.Ref, sandbox.ActConfirm, sandbox.ActArguments{Method: "pm_card_visa"}))
		again(func() error {
			_, err := b.client.Capture(t.Context(), b.act(p))
			return err
		})
		again(func() error {
			_, err := b.client.Refund(t.Context(), b.refund(p, 1, 30_00))
			return err
		})
		void := b.paid("pm_card_visa")
		again(func() error {
			_, err := b.client.Void(t.Context(), b.act(void))
			return err
		})
		payments := b.Payments()
		if do == sandbox.ErrorAfter { // each first create has left a payment whose secret nobody has
			payments = slices.DeleteFunc(payments, func(p sandbox.PaymentSummary) bool { return p.Status == "requires_payment_method" })
		}
		if len(payments) != 2 || payments[0].CapturedMinor != 100_00 || payments[0].RefundedMinor != 30_00 ||
			payments[0].Refunds != 1 ||
			payments[1].Status != "canceled" {
			t.Errorf("%s: the sandbox's payments are %+v", do, payments)
		}
	}
}

// A gate is an HTTP transport that delays the responses to refund lookups until every worker has made a lookup. No
// worker can therefore start a refund before the others have looked.
type gate struct {
	http.RoundTripper
	looked *sync.WaitGroup
}

func (g gate) RoundTrip(r *http.Request) (*http.Response, error) {
	answer, err := g.RoundTripper.RoundTrip(r)
	if r.Method == http.MethodGet && r.URL.Path == "/v1/refunds" {
		g.looked.Done()
		g.looked.Wait()
	}
	return answer, err
}

// Two workers can run the same refund at once, if the task was reassigned while the first was still working on it. Here
// Stripe has stored an error under the refund's idempotency key, so both must switch to a new key, and both have seen
// that no refund exists yet. They must pick the same new key, so that only one refund is made.
func TestConcurrentWorkersUseSameKeys(t *testing.T) {
	b := open(t, sandbox.Config{})
	secret, _ := b.Keys()
	act := b.refund(b.captured("pm_card_visa"), 1, 10_00)
	b.must(b.SetFaults(sandbox.Fault{Kind: sandbox.ErrorBefore, Op: "refund", Count: 1}))
	if _, err := b.client.Refund(t.Context(), act); payment.KindOf(err) != payment.ResultUnknown {
		t.Fatalf("the error that is stored: %v", err)
	}
	var looked, workers sync.WaitGroup
	looked.Add(2)
	for range 2 {
		cfg := stripe.Config{APIKey: secret, BaseURL: "http://sandbox", Transport: gate{b.Transport(), &looked}}
		worker, err := stripe.New(cfg)
		b.must(err)
		workers.Go(func() {
			if _, err := worker.Refund(t.Context(), act); err != nil && payment.KindOf(err) != payment.Busy {
				t.Error(err)
			}
		})
	}
	workers.Wait()
	if got := b.Payments()[0]; got.RefundedMinor != 10_00 || got.Refunds != 1 {
		t.Errorf("refunds: %+v; want got.RefundedMinor = 1000, got.Refunds = 1", got)
	}
}

// The provider stores a server error for a new payment in a busy account. The retry must not read the account's payments.
func TestCreateGoesOnAfterAStoredError(t *testing.T) {
	for _, fault := range []sandbox.FaultKind{sandbox.ErrorBefore, sandbox.ErrorAfter} {
		b := open(t, sandbox.Config{})
		in := b.intent(100_00)
		b.must(b.SetFaults(sandbox.Fault{Kind: fault, Count: 1}))
		if _, err := b.client.Create(t.Context(), in); payment.KindOf(err) != payment.ResultUnknown {
			t.Errorf("the first try: %v", err)
		}
		p := b.create(in)
		if reads := b.Counts().Reads; reads != 0 {
			t.Errorf("%s: the retry has made %d reads, want 0", fault, reads)
		}
		if again := b.create(in); again.Ref != p.Ref || p.Key != in.Key {
			t.Errorf("%s: the retry has created %+v, and the next one %+v; want again.Ref = %q, p.Key = %+v",
				fault, p, again, p.Ref, in.Key)
		}
	}
}

// Find costs two reads, for a new payment as for one that a thousand others have followed.
func TestFindDoesNotGrowWithTheAccount(t *testing.T) {
	b := open(t, sandbox.Config{WritesPerSecond: 1_000_000})
	oldest := b.create(b.intent(100_00))
	newest := oldest
	b.Advance(time.Hour)
	for range 250 {
		newest = b.create(b.intent(100_00))
	}
	for _, p := range []payment.Payment{oldest, newest} {
		before := b.Counts().Reads
		found, err := b.client.Find(t.Context(), p.Key)
		if reads := b.Counts().Reads - before; err != nil || len(found) != 1 || found[0].Ref != p.Ref || reads != 2 {
			t.Errorf("found %+v with %d reads: %v; want len(found) = 1, found[0].Ref = %q, reads = 2",
				found, reads, err, p.Ref)
		}
	}
}

// A method that the account has not activated does not keep buyers from paying by card.
func TestRefusedMethodLeavesCards(t *testing.T) {
	b := open(t, sandbox.Config{})
	b.SetAccount(sandbox.AccountSettings{InactiveMethods: []string{"klarna"}})
	in := b.intent(100_00)
	in.Methods = payment.Methods{"card", "klarna"}
	p := b.create(in)
	if again := b.create(in); again.Ref != p.Ref || !slices.Equal(p.Methods, []string{"card"}) {
		t.Errorf("the payment is %+v, and after a retry %+v; want again.Ref = %q, p.Methods = %q",
			p, again, p.Ref, []string{"card"})
	}
}

// Stripe's message about a missing permission quotes the key, so only the permission's name is kept.
func TestErrorNamesTheMissingPermission(t *testing.T) {
	b := open(t, sandbox.Config{})
	b.SetAccount(sandbox.AccountSettings{Lacks: []string{"accounts_kyc_basic_read"}})
	if _, err := b.client.Account(t.Context()); err == nil || !strings.Contains(err.Error(), "accounts_kyc_basic_read") {
		t.Errorf("got %v, want an error with %q", err, "accounts_kyc_basic_read")
	}
}

func TestRandomFaultsAreReproducible(t *testing.T) {
	course := func(seed uint64) (statuses []int) {
		b := open(t, sandbox.Config{
			Seed:            seed,
			WritesPerSecond: 10_000,
			FaultsPerMille:  map[sandbox.FaultKind]uint32{sandbox.ErrorAfter: 200, sandbox.RateLimit: 100},
		})
		for i := range 200 {
			status, _, _ := b.raw(string(rune('a'+i)), "1000")
			statuses = append(statuses, status)
		}
		return statuses
	}
	one := course(1)
	same := course(1)
	other := course(2)
	count := map[int]int{}
	differs := false
	for i := range one {
		if one[i] != same[i] {
			t.Fatalf("with the same seed request %d got %d and %d", i, one[i], same[i])
		}
		differs = differs || one[i] != other[i]
		count[one[i]]++
	}
	if !differs || count[500] < 20 || count[500] > 60 || count[429] < 8 || count[429] > 35 {
		t.Errorf("of 200 requests: %v; another seed differs: %v", count, differs)
	}
}

func TestLatencyDistribution(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := open(t, sandbox.Config{
			Latency: sandbox.Latency{Base: 50 * time.Millisecond, Mean: 100 * time.Millisecond, Max: time.Second},
		})
		p := b.create(b.intent(10_00))
		var sum, most time.Duration
		for range 200 {
			began := time.Now()
			b.look(p)
			d := time.Since(began)
			if d < 50*time.Millisecond || d > time.Second {
				t.Fatalf("answered after %v; want d >= %v, d <= %v", d, 50*time.Millisecond, time.Second)
			}
			sum = sum + d
			most = max(most, d)
		}
		if mean := sum / 200; mean < 120*time.Millisecond || mean > 180*time.Millisecond ||
			most < 300*time.Millisecond {
			t.Errorf("the mean is %v, the longest %v; want mean >= %v, mean <= %v, most >= %v",
				mean, most, 120*time.Millisecond, 180*time.Millisecond, 300*time.Millisecond)
		}
	})
}

func TestCardWithDelayedAnswer(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := open(t, sandbox.Config{})
		p := b.create(b.intent(10_00))
		secret, _ := b.Keys()
		var wait sync.WaitGroup
		wait.Go(func() {
			time.Sleep(time.Second)
			if now, err := b.client.Fetch(t.Context(), p.Ref); err != nil || now.Status != payment.StatusAuthorised {
				t.Errorf("before the answer: %v, %v, want %v", now.Status, err, payment.StatusAuthorised)
			}
		})
		began := time.Now()
		header := http.Header{"Authorization": {"Bearer " + secret.Reveal()}}
		answer, body := b.send(http.MethodPost, actionURL(p, "confirm"),
			url.Values{"payment_method": {"pm_sandbox_hang"}}, header)
		if answer.StatusCode != http.StatusOK || time.Since(began) != 90*time.Second {
			t.Errorf("answered after %v: %s; got answer.StatusCode = %v; want answer.StatusCode = %v, time.Since(began) = %v",
				time.Since(began), body, answer.StatusCode, http.StatusOK, 90*time.Second)
		}
		wait.Wait()
	})
}
