package paymentworker_test

import (
	"context"
	"fmt"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/fsm"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/payment"
	"github.com/holdfast-db/holdfast/internal/payment/paymentworker"
	"github.com/holdfast-db/holdfast/internal/payment/sandbox"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
	"github.com/holdfast-db/holdfast/internal/testkit/soak"
	"github.com/holdfast-db/holdfast/internal/testkit/testcluster"
)

// counting is a fake payment provider that accepts and counts all captures.
type counting struct {
	payment.Provider
	mu       sync.Mutex
	captured map[payment.Ref]int
	seconds  map[int64]int // number of calls in each second
	latency  time.Duration
}

func (c *counting) Mode() holdfast.PaymentMode              { return holdfast.ModeTest }
func (c *counting) Account(context.Context) (string, error) { return "acct_sandbox", nil }

func (c *counting) Capture(_ context.Context, operation payment.Operation) (payment.Payment, error) {
	c.mu.Lock()
	c.captured[operation.Payment]++
	c.seconds[time.Now().Unix()]++
	c.mu.Unlock()
	time.Sleep(c.latency)
	return payment.Payment{
		Ref:           operation.Payment,
		Key:           operation.Key,
		Status:        payment.StatusCaptured,
		Amount:        operation.Amount,
		CapturedMinor: operation.Amount.AmountMinor,
	}, nil
}

// After a provider outage, up to 100,000 payments are waiting to be captured. Several workers must capture each exactly once,
// as fast as the rate limit allows. However large the backlog, the shard should get only one command per capture and a
// few requests for work per second.
func TestBacklogDrainsAtRateLimit(t *testing.T) {
	effects := soak.Pick(5_000, 100_000)
	workers := 3
	// At this rate the workers run out of leases if those of finished effects are kept until they expire.
	const rate = 100
	synctest.Test(t, func(t *testing.T) {
		time.Sleep(time.Until(time.Date(2026, time.January, 1, 0, 0, 0, 0, time.UTC)))
		cluster := testcluster.New(t, testcluster.Config{})
		c := cluster.Client()
		event := cluster.LoadEvent(concert(func(s *eventspec.Spec) { s.Sections[0].Capacity = uint32(effects) + 10 }))
		sellUncaptured(t, c, event, effects)

		bank := &counting{captured: map[payment.Ref]int{}, seconds: map[int64]int{}, latency: 300 * time.Millisecond}
		ctx, cancel := context.WithCancel(t.Context())
		var running sync.WaitGroup
		var all []*paymentworker.Worker
		for i := range workers {
			w, err := paymentworker.New(ctx,
				paymentworker.Config{Client: c, Provider: bank, Name: fmt.Sprint("w", i), ReconcileEvery: -1,
					RateLimits: payment.RateLimits{ReadsPerSecond: rate, WritesPerSecond: rate}})
			if err != nil {
				t.Fatal(err)
			}
			all = append(all, w)
			running.Go(func() { _ = w.Run(ctx) })
		}
		began := time.Now()
		entries := indexOf(cluster, event)
		left := effects
		for ; left > 0 && time.Since(began) < 2*time.Hour; time.Sleep(time.Second) {
			cluster.Advance(250 * time.Millisecond)
			cluster.Machine(event.Shard, func(m *fsm.Machine) { left = m.Stats().Effects })
		}
		took := time.Since(began)
		// Do not count the log entries that cluster.Advance added in the loop above, one per second.
		entries = indexOf(cluster, event) - entries - uint64(took/time.Second)
		cancel()
		running.Wait()
		leases := uint64(0)
		for _, w := range all {
			w.Close()
			leases += w.Stats().LeaseRequests.Load()
		}

		t.Logf("%d effects in %v: %d log entries, %d requests for effects", effects, took, entries, leases)
		if left > 0 || len(bank.captured) != effects {
			t.Fatalf("%d effects are pending after %v, and %d payments were captured; want left <= 0, len(bank.captured) = %v",
				left, took, len(bank.captured), effects)
		}
		if ideal := time.Duration(effects) * time.Second / rate; took > ideal*23/20 || took < ideal*9/10 {
			t.Errorf("the backlog took %v, want about %v at the rate limit", took, ideal)
		}
		for ref, n := range bank.captured {
			if n != 1 {
				t.Errorf("%s was captured %d times, want 1", ref, n)
			}
		}
		for second, n := range bank.seconds {
			// The rate limiter saves up unused capacity for half a second.
			if n > rate+rate*3/4 {
				t.Errorf("in second %d there were %d calls, want at most %v", second, n, rate+rate*3/4)
			}
		}
		if entries > uint64(effects) {
			t.Errorf("%d log entries for %d acknowledgements", entries, effects)
		}
		if most := uint64(workers) * 21 * uint64(took/time.Second); leases > most {
			t.Errorf("%d requests for %d effects in %v, want leases <= %v", leases, effects, took, most)
		}
	})
}

// Each new leader hands out permits and leases from nothing. However often the leader changes, the workers together must
// stay within the provider's rate limit, and must repeat only the calls that were in progress.
func TestRateLimitAndLeasesSurviveLeaderChanges(t *testing.T) {
	const (
		effects    = 1000
		workers    = 3
		concurrent = 16
		rate       = 50
	)
	synctest.Test(t, func(t *testing.T) {
		cluster := testcluster.New(t, testcluster.Config{})
		c := cluster.Client()
		event := cluster.LoadEvent(concert(func(s *eventspec.Spec) { s.Sections[0].Capacity = effects }))
		sellUncaptured(t, c, event, effects)
		bank := &counting{captured: map[payment.Ref]int{}, seconds: map[int64]int{}, latency: 300 * time.Millisecond}
		ctx, cancel := context.WithCancel(t.Context())
		var running sync.WaitGroup
		for i := range workers {
			w, err := paymentworker.New(ctx, paymentworker.Config{Client: c, Provider: bank, Name: fmt.Sprint("w", i),
				ReconcileEvery: -1, ConcurrentEffectsMax: concurrent,
				RateLimits: payment.RateLimits{ReadsPerSecond: rate, WritesPerSecond: rate}})
			if err != nil {
				t.Fatal(err)
			}
			running.Go(func() {
				_ = w.Run(ctx)
				w.Close()
			})
		}
		began := time.Now()
		left := effects
		changes := 0
		for ; left > 0 && time.Since(began) < 5*time.Minute; changes++ {
			cluster.StepDown()
			time.Sleep(3 * time.Second)
			cluster.Advance(250 * time.Millisecond)
			cluster.Machine(event.Shard, func(m *fsm.Machine) { left = m.Stats().Effects })
		}
		cancel()
		running.Wait()

		calls := 0
		for second := began.Unix(); second <= time.Now().Unix(); second++ {
			calls += bank.seconds[second]
			if calls > rate*int(second-began.Unix()+1) {
				t.Fatalf("%d calls in the first %d s, at a limit of %d a second", calls, second-began.Unix()+1, rate)
			}
		}
		t.Logf("%d calls in %v, with %d changes of leader", calls, time.Since(began), changes)
		if left > 0 || len(bank.captured) != effects || calls > effects+changes*workers*concurrent {
			t.Errorf("%d calls captured %d payments, and %d are left; want left <= 0, len(bank.captured) = %v, calls <= %v",
				calls, len(bank.captured), left, effects, effects+changes*workers*concurrent)
		}
	})
}

func indexOf(c *testcluster.Cluster, event holdfast.EventRef) (index uint64) {
	c.Machine(event.Shard, func(m *fsm.Machine) { index = m.Index() })
	return index
}

// sellUncaptured sells seats for payments that are authorised but not captured.
func sellUncaptured(t *testing.T, c *client.Client, event holdfast.EventRef, count int) {
	t.Helper()
	const size = 1000
	do := func(cmds []command.Command) []conn.Result {
		results, err := conn.Of(c).SubmitBatch(t.Context(), event, cmds, nil)
		if err != nil {
			t.Fatal(err)
		}
		for _, r := range results {
			if r.Outcome != holdfast.OK {
				t.Fatalf("got %v, want %v", r.Outcome, holdfast.OK)
			}
		}
		return results
	}
	var total holdfast.Money
	for from := 0; from < count; from += size {
		cmds := make([]command.Command, size)
		for i := range cmds {
			n := from + i + 1
			cmds[i] = &command.Hold{
				Buyer:      holdfast.BuyerID{byte(n >> 16), byte(n >> 8), byte(n), 1},
				Selections: []command.SeatSelection{{Kind: command.SelectGeneral, Count: 1}},
			}
		}
		holds := do(cmds)
		if total.Currency == "" {
			q, err := c.Quote(t.Context(), event, holds[0].Hold, holdfast.PromoCode{})
			if err != nil {
				t.Fatal(err)
			}
			total = q.Total
		}
		begins := make([]command.Command, size)
		sells := make([]command.Command, size)
		for i, h := range holds {
			begins[i] = &command.BeginPayment{
				Buyer:   cmds[i].(*command.Hold).Buyer,
				Hold:    h.Hold,
				Attempt: 1,
				Amount:  total,
			}
			sells[i] = &command.Sell{
				Hold:     h.Hold,
				SaleKind: holdfast.SoldByPayment,
				Attempt:  1,
				Amount:   total,
				Payment:  fmt.Sprint("pi_", from+i),
				Mode:     holdfast.ModeTest,
				Account:  "acct_sandbox",
			}
		}
		do(begins)
		do(sells)
	}
}

// While a check at the deadline waits for the rate limit, the buyer's browser may report the payment. Reading it again
// would lengthen the queue, so that more deadlines pass before the browser's turn.
func TestACheckThatWaitedDoesNotReadASoldPayment(t *testing.T) {
	inWorld(t, sandbox.Config{}, func(t *testing.T, w *world) {
		w.mu.Lock()
		w.online = false
		w.mu.Unlock()
		b := w.begin(1, 1, holdfast.CaptureManual)
		w.must(w.bank.Act(b.paying.Ref, sandbox.ActConfirm, sandbox.ActArguments{Method: "pm_card_visa"}))
		waiting := make(chan struct{})
		w.onStep(func(_ context.Context, step string) error {
			if step == "before fetch" {
				w.onStep(nil)
				close(waiting)
				time.Sleep(time.Second)
			}
			return nil
		})
		<-waiting
		before := w.bank.Counts().Reads
		cluster := holdfast.ClusterIdentity{Cluster: b.quote.Cluster, RestoreEpoch: b.quote.RestoreEpoch}
		if result, err := w.worker.CheckStatus(w.ctx, b.paying.Ref, cluster); err != nil || result.Order == nil {
			t.Fatalf("the browser's check found no order: %v", err)
		}
		time.Sleep(2 * time.Second)
		w.await("everything is settled", time.Minute, w.quiet)
		if reads := w.bank.Counts().Reads - before; reads != 1 {
			t.Errorf("the payment was read %d times, want once", reads)
		}
		w.moneyEqualsSeats()
	})
}
