package paymentworker_test

import (
	"context"
	"errors"
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/fsm"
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
	rushTurn             = eventspec.CallMsDefault * time.Millisecond
	stretchSeconds       = 15 // a rush is measured in stretches of this length
)

// crowd says how the called visitors behave. Times are means.
type crowd struct {
	absent float64 // share of the called visitors who do not come
	leave  float64 // share of the sessions that end without a hold, after leaveAfter
	wish   float64 // share of the buyers who have a seat wish, and so take no time to choose

	come, leaveAfter, choose, enterCard time.Duration

	payWindow time.Duration
	// rampUp is the number of stretches in which the sale may be slow, because its buyers are still choosing, or the
	// missing visitors may still come and pay.
	rampUp int
}

// More visitors wait than the provider's limits allow. The admission controller calls them, and they pay through two
// frontends, each with its worker. From the first second, payments must not begin faster than the limits allow. The sale
// must come close to the limits and stay there, and no buyer who pays may lose the seats.
func TestRushUsesTheProvidersLimits(t *testing.T) {
	soak.Only(t)
	const s = time.Second
	ordinary := payment.RateLimits{}.WithDefaults()
	testMode := payment.RateLimits{TotalPerSecond: payment.TotalLimitTestMode}.WithDefaults()
	quick := crowd{leave: 1. / 3, leaveAfter: 3 * s, enterCard: 2 * s, payWindow: 20 * s, rampUp: 2}
	for name, c := range map[string]struct {
		real, configured payment.RateLimits
		crowd            crowd
		share            float64 // of the payments that the real limits allow
	}{
		"an ordinary account":      {ordinary, ordinary, quick, 0.9},
		"test mode":                {testMode, testMode, quick, 0.85},
		"limits that are too high": {testMode, payment.RateLimits{TotalPerSecond: 40}, quick, 0.75},
		"all buy in seconds": {ordinary, ordinary,
			crowd{come: 2 * s, choose: 3 * s, enterCard: 3 * s, payWindow: 20 * s, rampUp: 1}, 0.85},
		"all buy in minutes": {ordinary, ordinary,
			crowd{absent: 0.02, come: 4 * s, choose: 60 * s, enterCard: 30 * s, payWindow: 180 * s, rampUp: 8}, 0.85},
		"many do not come": {ordinary, ordinary,
			crowd{absent: 0.6, come: 4 * s, choose: 10 * s, enterCard: 10 * s, payWindow: 60 * s, rampUp: 6}, 0.85},
		"some leave at once": {ordinary, ordinary, crowd{absent: 0.1, leave: 0.4, come: 4 * s, leaveAfter: 5 * s,
			choose: 45 * s, enterCard: 20 * s, payWindow: 120 * s, rampUp: 8}, 0.85},
		"some leave late": {ordinary, ordinary, crowd{absent: 0.1, leave: 0.25, come: 4 * s, leaveAfter: 60 * s,
			choose: 10 * s, enterCard: 10 * s, payWindow: 60 * s, rampUp: 8}, 0.85},
		"most have a wish": {ordinary, ordinary, crowd{absent: 0.05, leave: 0.05, wish: 0.7, come: s, leaveAfter: 20 * s,
			choose: 60 * s, enterCard: 15 * s, payWindow: 120 * s, rampUp: 5}, 0.85},
	} {
		t.Run(name, func(t *testing.T) {
			bank := sandbox.Config{ReadsPerSecond: c.real.ReadsPerSecond, WritesPerSecond: c.real.WritesPerSecond,
				TotalPerSecond: c.real.TotalPerSecond,
				Latency:        sandbox.Latency{Base: 100 * time.Millisecond, Mean: 100 * time.Millisecond},
				Webhooks:       sandbox.Webhooks{Spread: time.Second, DuplicatesPerMille: 50, LostPerMille: 20}}
			inWorld(t, bank, func(t *testing.T, w *world) {
				r := &rush{world: w, crowd: c.crowd}
				defer r.open(c.configured)()
				allowed := min(float64(c.real.WritesPerSecond), float64(c.real.ReadsPerSecond)/rushReadsPerPayment,
					float64(c.real.TotalPerSecond)/(1+rushReadsPerPayment))
				var stretches []stretch
				for range 2*c.crowd.rampUp + 8 {
					stretches = append(stretches, r.admit())
				}
				r.visits.Wait()
				t.Log(describe(stretches, allowed))

				steady := stretches[c.crowd.rampUp:]
				if _, sold := shares(steady, allowed); sold < c.share {
					t.Errorf("sold %.2f of what the limits allow, want %.2f", sold, c.share)
				}
				const minute = 60 / stretchSeconds
				for i := range len(stretches) - minute + 1 {
					begun, sold := shares(stretches[i:i+minute], allowed)
					if begun > 1.08 && c.configured == c.real {
						t.Errorf("the minute from second %d began %.2f of what the limits allow", i*stretchSeconds, begun)
					}
					if least := c.share - 0.05; i >= c.crowd.rampUp && sold < least {
						t.Errorf("the minute from second %d sold %.2f, want %.2f", i*stretchSeconds, sold, least)
					}
				}
				limited := w.bank.Counts().Limited
				if tooHigh := c.configured != c.real; tooHigh != (limited > 0) {
					t.Errorf("the provider refused %d requests; got tooHigh = %v, want %v",
						limited, tooHigh, limited > 0)
				}
				w.await("everything is settled", 10*time.Minute, w.quiet)
				w.moneyEqualsSeats()
				if orders := r.orders(); orders != r.paid || len(r.failures) > 0 {
					t.Errorf("%d buyers paid, but there are %d orders; %d visits failed, the first with %v",
						r.paid, orders, len(r.failures), r.failures[:min(len(r.failures), 1)])
				}
			})
		})
	}
}

// stretch has the figures of stretchSeconds.
type stretch struct {
	called, begun, sold int
	longestWait         time.Duration // of a buyer for the provider
}

// shares returns the payments begun and the orders, as shares of what a limit on payments a second allows.
func shares(stretches []stretch, allowed float64) (begun, sold float64) {
	payments := allowed * stretchSeconds * float64(len(stretches))
	for _, s := range stretches {
		begun += float64(s.begun) / payments
		sold += float64(s.sold) / payments / rushOrdersPerPayment
	}
	return begun, sold
}

// describe returns a table with a column for each stretch. allowed is the provider's limit on payments a second.
func describe(stretches []stretch, allowed float64) string {
	var table strings.Builder
	row := func(name string, value func(stretch) float64) {
		fmt.Fprintf(&table, "\n%-16s", name)
		for _, s := range stretches {
			fmt.Fprintf(&table, "%4.0f", value(s))
		}
	}
	percent := 100 / (allowed * stretchSeconds)
	fmt.Fprintf(&table, "every %d s; 100 %% is %.1f a second", stretchSeconds, allowed)
	row("called, %", func(s stretch) float64 { return float64(s.called) * percent })
	row("begun, %", func(s stretch) float64 { return float64(s.begun) * percent })
	row("sold, %", func(s stretch) float64 { return float64(s.sold) * percent / rushOrdersPerPayment })
	row("longest wait, s", func(s stretch) float64 { return s.longestWait.Seconds() })
	return table.String()
}

type rush struct {
	*world
	crowd      crowd
	frontends  [2]*checkout.DirectPayments
	controller *admission.Controller
	visits     sync.WaitGroup

	counts    sync.Mutex
	in        admission.Inputs
	checkouts []time.Duration // latencies in this second
	stretch   stretch
	paid      int // buyers whose card was accepted
	failures  []error
}

// open starts the event and both frontends. Webhooks go to the first.
func (r *rush) open(limits payment.RateLimits) (stop func()) {
	r.capacity = 20000
	r.limits = limits
	r.event = r.cluster.LoadEvent(concert(func(s *eventspec.Spec) {
		s.Name = "rush"
		s.Sections[0].Capacity = uint32(r.capacity)
		s.HoldRules.HoldTTLMs = uint32(r.crowd.payWindow.Milliseconds())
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
	r.in.TurnLength = rushTurn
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

// count changes the counts under their lock.
func (r *rush) count(change func()) {
	r.counts.Lock()
	defer r.counts.Unlock()
	change()
}

// admit calls visitors for one stretch, as the shard's leader does.
func (r *rush) admit() (s stretch) {
	before := r.orders()
	for range stretchSeconds {
		r.count(r.step)
		time.Sleep(time.Second)
	}
	r.count(func() {
		s = r.stretch
		r.stretch = stretch{}
	})
	s.sold = r.orders() - before
	return s
}

// step needs r.counts.
func (r *rush) step() {
	r.in.OrdersPerSecondMax = min(r.frontends[0].ProviderInfo().AdmissionRate,
		r.frontends[1].ProviderInfo().AdmissionRate)
	r.in.CheckoutLatency = 0
	if len(r.checkouts) > 0 {
		slices.Sort(r.checkouts)
		r.in.CheckoutLatency = r.checkouts[(len(r.checkouts)-1)*9/10]
	}
	r.checkouts = nil
	r.in.SinceDraw += time.Second
	r.in.Vacancies = r.capacity
	count, _ := r.controller.Step(r.in, time.Second)
	first := int(r.in.CalledTotal)
	r.in.CalledTotal += uint64(count)
	r.in.CalledRecently += count
	r.stretch.called += count
	for i := range count {
		r.visits.Go(func() { r.answerCall(first+i, time.Second*time.Duration(i)/time.Duration(count)) })
	}
}

// dice makes the choices of one visitor.
type dice struct{ *rand.Rand }

// around returns a log-normal duration with the given mean.
func (d dice) around(mean time.Duration) time.Duration {
	const sigma = 0.5
	return time.Duration(float64(mean) * math.Exp(sigma*d.NormFloat64()-sigma*sigma/2))
}

// answerCall is what visitor n does, whose page learns of the call after a delay. It counts as the shard would.
func (r *rush) answerCall(n int, delay time.Duration) {
	d := dice{rand.New(rand.NewPCG(1, uint64(n)))}
	const expectedFor = rushTurn / fsm.RecentCallDivisor
	delay += d.around(r.crowd.come)
	if d.Float64() < r.crowd.absent {
		time.Sleep(expectedFor)
		r.count(func() { r.in.CalledRecently-- })
		return
	}
	time.Sleep(min(delay, expectedFor))
	r.count(func() {
		r.in.CalledRecently--
		r.in.ArrivedTotal++
		r.in.Sessions++
		r.in.Browsing++
	})
	if d.Float64() < r.crowd.leave {
		time.Sleep(d.around(r.crowd.leaveAfter))
		r.count(func() {
			r.in.Browsing--
			r.in.Sessions--
		})
		return
	}
	if d.Float64() >= r.crowd.wish {
		time.Sleep(d.around(r.crowd.choose))
	}
	r.count(func() {
		r.in.Browsing--
		r.stretch.begun++
	})
	err := r.buy(n, d)
	r.count(func() {
		r.in.Sessions--
		r.in.PaymentsTotal++
		if err != nil {
			r.failures = append(r.failures, fmt.Errorf("visitor %d: %w", n, err))
		}
	})
}

// waited records for how long a buyer has waited for the provider.
func (r *rush) waited(since time.Time) {
	r.count(func() { r.stretch.longestWait = max(r.stretch.longestWait, time.Since(since)) })
}

// buy begins a payment at one frontend, and returns to the other.
func (r *rush) buy(n int, d dice) error {
	buyer := holdfast.BuyerID{byte(n >> 16), byte(n >> 8), byte(n), 1}
	h, err := r.client.Hold(r.ctx, client.HoldRequest{Event: r.event, Buyer: buyer, Selections: places(1)})
	if err != nil {
		return err
	}
	attempt := checkout.Attempt{Event: r.event, Hold: h.ID, Number: 1, Amount: h.Total(), EarliestStart: time.Now()}
	if _, err = r.client.BeginPayment(r.ctx,
		client.PaymentRequest{Event: r.event, Buyer: buyer, Hold: h.ID, Attempt: 1, Amount: h.Total()}); err != nil {
		return err
	}
	_, err = r.frontends[n%2].GetOrCreate(r.ctx, attempt)
	r.waited(attempt.EarliestStart)
	r.count(func() { r.checkouts = append(r.checkouts, time.Since(attempt.EarliestStart)) })
	if err != nil {
		return err
	}
	if h, err = r.client.GetHold(r.ctx, r.event, h.ID); err != nil {
		return err
	}
	pay := func(card string) {
		time.Sleep(min(d.around(r.crowd.enterCard), r.crowd.payWindow/3))
		_ = r.bank.Act(payment.Ref(h.Payment), sandbox.ActConfirm, sandbox.ActArguments{Method: card})
	}
	back := r.frontends[1-n%2]
	switch n % 20 {
	case 1:
		time.Sleep(r.crowd.payWindow)
		return nil
	case 2:
		pay("pm_card_visa_chargeDeclined")
		if status, err := back.CheckStatus(r.ctx, attempt); err != nil || status.DeclineCode == "" {
			return errors.Join(err, errors.New("the card was not declined"))
		}
	}
	pay("pm_card_visa")
	r.count(func() { r.paid++ })
	if n%20 == 3 { // closes the browser; a webhook or the check at the deadline makes the order
		return nil
	}
	defer r.waited(time.Now())
	if h, err = r.client.GetHold(r.ctx, r.event, h.ID); err == nil && h.State != holdfast.HoldSold {
		_, err = back.CheckStatus(r.ctx, attempt)
	}
	if err != nil {
		return err
	}
	if order, err := r.client.GetOrder(r.ctx, r.event, h.ID.Order()); err != nil || !order.Tickets[0].Valid() {
		return errors.Join(err, errors.New("the buyer has no valid ticket"))
	}
	return nil
}
