package paymentworker_test

import (
	"context"
	"errors"
	"sync"
	"testing"
	"time"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/cluster/admission"
	"github.com/holdfast-db/holdfast/internal/office/report"
	"github.com/holdfast-db/holdfast/internal/payment"
	"github.com/holdfast-db/holdfast/internal/payment/paymentworker"
	"github.com/holdfast-db/holdfast/internal/payment/sandbox"
	"github.com/holdfast-db/holdfast/internal/testkit/soak"
	"github.com/holdfast-db/holdfast/internal/web/checkout"
)

// Of the payments in a rush, one in twenty is abandoned, and one in twenty needs a second card and so a second read.
const (
	rushOrdersPerPayment = 0.95
	rushReadsPerPayment  = 1.05
	rushPayWindow        = 20 * time.Second
)

// More visitors wait than the provider's limits allow. The admission controller calls them, and they pay through two
// frontends, each with its worker. The shop must come close to the limits, and no buyer who pays may lose the seats.
func TestRushUsesTheProvidersLimits(t *testing.T) {
	soak.Only(t)
	ordinary := payment.RateLimits{}.WithDefaults()
	testMode := payment.RateLimits{TotalPerSecond: payment.TotalLimitTestMode}.WithDefaults()
	for name, c := range map[string]struct {
		real, configured payment.RateLimits
		share            float64 // of the orders that the real limits allow
	}{
		"an ordinary account":      {ordinary, ordinary, 0.9},
		"test mode":                {testMode, testMode, 0.85},
		"limits that are too high": {testMode, payment.RateLimits{TotalPerSecond: 40}, 0.75},
	} {
		t.Run(name, func(t *testing.T) {
			bank := sandbox.Config{ReadsPerSecond: c.real.ReadsPerSecond, WritesPerSecond: c.real.WritesPerSecond,
				TotalPerSecond: c.real.TotalPerSecond,
				Latency:        sandbox.Latency{Base: 100 * time.Millisecond, Mean: 100 * time.Millisecond},
				Webhooks:       sandbox.Webhooks{Spread: time.Second, DuplicatesPerMille: 50, LostPerMille: 20}}
			inWorld(t, bank, func(t *testing.T, w *world) {
				r := &rush{world: w}
				defer r.open(c.configured)()
				// Seconds.
				const (
					warmUp   = 30
					measured = 45
				)
				r.admit(warmUp)
				before := r.orders()
				r.admit(measured)
				got := float64(r.orders()-before) / measured
				captured := w.bank.Counts().Captures
				r.visits.Wait()

				allowed := rushOrdersPerPayment * min(float64(c.real.WritesPerSecond),
					float64(c.real.ReadsPerSecond)/rushReadsPerPayment,
					float64(c.real.TotalPerSecond)/(1+rushReadsPerPayment))
				limited := w.bank.Counts().Limited
				t.Logf(
					"%.1f orders per second, %.0f %% of what the limits allow; %d of %d captured in the rush; %d times 429",
					got, 100*got/allowed, captured, r.orders(), limited)
				if got < c.share*allowed {
					t.Errorf("want %.0f %% of %.1f orders per second", 100*c.share, allowed)
				}
				if tooHigh := c.configured != c.real; tooHigh != (limited > 0) {
					t.Errorf("the provider refused %d requests; got tooHigh = %v, want %v",
						limited, tooHigh, limited > 0)
				}
				w.await("everything is settled", 5*time.Minute, w.quiet)
				w.moneyEqualsSeats()
				if orders := r.orders(); orders != r.paid {
					t.Errorf("%d buyers paid, but there are %d orders", r.paid, orders)
				}
			})
		})
	}
}

type rush struct {
	*world
	frontends  [2]*checkout.DirectPayments
	controller *admission.Controller
	visits     sync.WaitGroup

	counts sync.Mutex
	in     admission.Inputs
	paid   int // buyers whose card was accepted
}

// open starts the event and both frontends. Webhooks go to the first.
func (r *rush) open(limits payment.RateLimits) (stop func()) {
	r.capacity = 4000
	r.limits = limits
	r.event = r.cluster.LoadEvent(concert(func(s *eventspec.Spec) {
		s.Name = "rush"
		s.Sections[0].Capacity = uint32(r.capacity)
		s.HoldRules.HoldTTLMs = uint32(rushPayWindow.Milliseconds())
		s.HoldRules.PayWindowMs = s.HoldRules.HoldTTLMs
	}))
	r.halt()
	time.Sleep(time.Minute) // the budget forgets the limits of that worker
	r.start()
	ctx, cancel := context.WithCancel(r.ctx)
	second, err := paymentworker.New(ctx, paymentworker.Config{Client: r.client, Provider: r.provider, Name: "second",
		RateLimits: limits, ReconcileEvery: -1})
	r.must(err)
	var running sync.WaitGroup
	running.Go(func() {
		_ = second.Run(ctx)
		second.Close()
	})
	for i, worker := range []*paymentworker.Worker{r.worker, second} {
		r.frontends[i] = checkout.NewDirectPayments(r.client, r.provider, worker, checkout.ProviderInfo{})
	}
	r.controller = admission.Resume(r.in, admission.Handover{})
	return func() {
		cancel()
		running.Wait()
	}
}

func (r *rush) orders() int {
	sales, err := report.Sales(r.ctx, r.client, r.event)
	r.must(err)
	return sales.Event.Total.Sold
}

// admit calls visitors for some seconds, as the shard's leader does.
func (r *rush) admit(seconds int) {
	for range seconds {
		r.counts.Lock()
		r.in.OrdersPerSecondMax = min(r.frontends[0].ProviderInfo().AdmissionRate,
			r.frontends[1].ProviderInfo().AdmissionRate)
		count, _ := r.controller.Step(r.in, time.Second)
		first := int(r.in.CalledTotal)
		r.in.CalledTotal += uint64(count)
		r.in.ArrivedTotal = r.in.CalledTotal
		r.in.Sessions = r.in.Sessions + count
		r.counts.Unlock()
		for i := range count {
			r.visits.Go(func() {
				time.Sleep(time.Second * time.Duration(i) / time.Duration(count))
				payments, err := r.visit(first + i)
				if err != nil {
					r.t.Errorf("visitor %d: %v", first+i, err)
				}
				r.counts.Lock()
				defer r.counts.Unlock()
				r.in.Sessions = r.in.Sessions - 1
				r.in.PaymentsTotal = r.in.PaymentsTotal + payments
			})
		}
		time.Sleep(time.Second)
	}
}

// visit is the session of visitor n. A third leave without paying. The others begin at one frontend, and return to the
// other.
func (r *rush) visit(n int) (payments uint64, err error) {
	if n%3 == 0 {
		time.Sleep(3 * time.Second)
		return 0, nil
	}
	buyer := holdfast.BuyerID{byte(n >> 8), byte(n), 1}
	h, err := r.client.Hold(r.ctx, client.HoldRequest{Event: r.event, Buyer: buyer, Selections: places(1)})
	if err != nil {
		return 0, err
	}
	attempt := checkout.Attempt{Event: r.event, Hold: h.ID, Number: 1, Amount: h.Total(), EarliestStart: time.Now()}
	if _, err = r.client.BeginPayment(r.ctx,
		client.PaymentRequest{Event: r.event, Buyer: buyer, Hold: h.ID, Attempt: 1, Amount: h.Total()}); err != nil {
		return 0, err
	}
	if _, err = r.frontends[n%2].GetOrCreate(r.ctx, attempt); err != nil {
		return 1, err
	}
	if h, err = r.client.GetHold(r.ctx, r.event, h.ID); err != nil {
		return 1, err
	}
	pay := func(card string) {
		time.Sleep(2 * time.Second)
		_ = r.bank.Act(payment.Ref(h.Payment), sandbox.ActConfirm, sandbox.ActArguments{Method: card})
	}
	back := r.frontends[1-n%2]
	switch n % 20 {
	case 1:
		time.Sleep(rushPayWindow)
		return 1, nil
	case 2:
		pay("pm_card_visa_chargeDeclined")
		if status, err := back.CheckStatus(r.ctx, attempt); err != nil || status.DeclineCode == "" {
			return 1, errors.Join(err, errors.New("the card was not declined"))
		}
	}
	pay("pm_card_visa")
	r.counts.Lock()
	r.paid++
	r.counts.Unlock()
	if n%20 == 3 { // closes the browser; a webhook or the check at the deadline makes the order
		return 1, nil
	}
	if h, err = r.client.GetHold(r.ctx, r.event, h.ID); err == nil && h.State != holdfast.HoldSold {
		_, err = back.CheckStatus(r.ctx, attempt)
	}
	if err != nil {
		return 1, err
	}
	if order, err := r.client.GetOrder(r.ctx, r.event, h.ID.Order()); err != nil || !order.Tickets[0].Valid() {
		return 1, errors.Join(err, errors.New("the buyer has no valid ticket"))
	}
	return 1, nil
}
