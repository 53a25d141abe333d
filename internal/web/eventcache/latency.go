package eventcache

import (
	"context"
	"math"
	"runtime"
	"slices"
	"sync"
	"time"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/process/timing"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
	"github.com/holdfast-db/holdfast/internal/protocol/query"
)

// Latencies collects the durations of one kind of request. The shard's leader uses them to decide how many visitors to
// admit from the waiting room. The zero value is ready to use and safe for concurrent use.
type Latencies struct {
	mu      sync.Mutex
	samples []time.Duration // since the last call of take
	// fastest has the lowest latency of a successful request since the last call of take, and before each of the earlier calls
	// that had one. Zero is none.
	fastest [1 + fastestSeconds]time.Duration
}

// fastestSeconds is for how many seconds with a successful request its lowest latency is remembered, as BBR remembers its least
// round trip. After a failover to a far node, an older one would make the distance look like overload.
const fastestSeconds = 10

// latenciesMax is the maximum number of samples kept per second.
const latenciesMax = 4096

// Record records the latency of a request that has just finished, given its start time.
func (l *Latencies) Record(began time.Time) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if len(l.samples) < latenciesMax {
		l.samples = append(l.samples, time.Since(began))
	}
}

// RecordSuccess updates the lowest latency after a successful request. Call it in addition to Record.
func (l *Latencies) RecordSuccess(began time.Time) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if took := time.Since(began); l.fastest[0] == 0 || took < l.fastest[0] {
		l.fastest[0] = took
	}
}

// take returns the number of requests since the last call, their 90th percentile latency, and the lowest latency of a
// recent successful request. It clears the samples. Call it once a second.
func (l *Latencies) take() (count uint32, p90, fastest time.Duration) {
	l.mu.Lock()
	took := l.samples
	l.samples = nil
	if l.fastest[0] > 0 {
		copy(l.fastest[1:], l.fastest[:])
		l.fastest[0] = 0
	}
	for _, lowest := range l.fastest[1:] {
		if lowest > 0 && (fastest == 0 || lowest < fastest) {
			fastest = lowest
		}
	}
	l.mu.Unlock()
	if len(took) == 0 {
		return 0, 0, fastest
	}
	slices.Sort(took)
	return uint32(len(took)), took[(len(took)-1)*9/10], fastest
}

// backlogDetector finds out when visitors wait for their turn while the cores are busy. The frontend then sends fewer and larger
// batches, and slows crawlers down. That lowers the load, so the state lasts for backlogSeconds.
type backlogDetector struct{ secondsLeft int }

const (
	backlogCPUPercent = 70
	backlogSeconds    = 5
)

// observe takes the measurements of one second, and reports whether there is a backlog.
func (d *backlogDetector) observe(reports []accountReport, cpuPercent uint8) bool {
	d.secondsLeft = max(d.secondsLeft-1, 0)
	if cpuPercent >= backlogCPUPercent && slices.ContainsFunc(reports, func(r accountReport) bool { return r.isMoving }) {
		d.secondsLeft = backlogSeconds
	}
	return d.secondsLeft > 0
}

// ReportLatencies sends this frontend's request latencies to the shard leaders once a second, until the server closes.
//
// paymentsPerSecond returns a payment account's limit, or 0 if it is unknown. The reports divide this limit equally
// among the events whose queues are admitting visitors. cpuBusy says how saturated this process's cores are, from 0 to 1. It
// is called once a second while there is something to report.
func (c *Cache) ReportLatencies(
	frontendName string, paymentsPerSecond func(account string) float64, cpuBusy func() float64,
) {
	var backlog backlogDetector
	for range timing.Ticks(c.ctx, time.Second) {
		reports, movingQueues := c.takeLatencies()
		var cpuPercent uint8
		if len(reports) > 0 {
			cpuPercent = uint8(math.Ceil(100 * cpuBusy()))
		}
		c.backlogged.Store(backlog.observe(reports, cpuPercent))
		conn.Of(c.cfg.Client).SetBacklogged(c.backlogged.Load())
		for _, r := range reports {
			r.CPUPercent = cpuPercent
			r.Cores = uint16(runtime.GOMAXPROCS(0))
			r.Frontend = frontendName
			r.OrdersPerMinute = r.shareOfLimit(paymentsPerSecond, movingQueues)
			c.wg.Go(func() {
				ctx, cancel := context.WithTimeout(c.ctx, time.Second)
				defer cancel()
				// Errors are ignored because the next report follows in a second.
				_, _ = conn.Ask(ctx, c.cfg.Client, r.Event, query.ReportLatency, r.LatencyReport)
			})
		}
	}
}

// accountReport is an event's report, with the payment account whose limit applies.
type accountReport struct {
	query.LatencyReport
	account  string
	isFree   bool // the event takes no payments, so it has no limit and needs no share of one
	isMoving bool // its queue has waiting visitors, and is neither paused nor sold out
}

func newAccountReport(e *Event) accountReport {
	rules := &e.Spec().PaymentRules
	hasPrices := func(date *Event) bool { return !date.Spec().NeedsNoPayment() }
	needsPayments := rules.Enabled() && (hasPrices(e) || slices.ContainsFunc(e.RoomDates(), hasPrices))
	return accountReport{LatencyReport: query.LatencyReport{Event: e.Ref}, account: rules.Account, isFree: !needsPayments}
}

// shareOfLimit returns the orders a minute that the provider allows the event, or 0 for no limit.
func (r *accountReport) shareOfLimit(paymentsPerSecond func(account string) float64, movingQueues map[string]int) uint32 {
	if r.isFree {
		return 0
	}
	return uint32(math.Ceil(paymentsPerSecond(r.account) * 60 / float64(max(movingQueues[r.account], 1))))
}

// takeLatencies collects and resets the request latencies of all cached events, and updates c.waitingVisitors.
// movingQueues counts, by payment account, the queues that have waiting visitors and are neither paused nor sold out.
func (c *Cache) takeLatencies() (reports []accountReport, movingQueues map[string]int) {
	movingQueues = map[string]int{}
	var visitors int64
	defer func() { c.waitingVisitors.Store(visitors) }()
	for _, e := range c.Cached() {
		if e.Room() != e { // its requests count for the room
			continue
		}
		r := newAccountReport(e)
		v := e.RoomSummary(c.cfg.Now())
		visitors += v.waitingVisitors()
		r.Holds, r.Hold, r.FastestHold = e.HoldLatencies.take()
		r.Checkouts, r.Checkout, _ = e.CheckoutLatencies.take()
		r.FirstAsleep = e.firstAsleep(&v, c.cfg.Now())
		if v.Queue == nil || v.Queue.State != holdfast.QueueDrawn || v.Sale != holdfast.SaleOpen {
			if v.waitingVisitors() > 0 { // the first visitors are called before any of them has caused a report
				reports = append(reports, r)
			}
			continue
		}
		r.isMoving = v.Queue.Joined > uint32(v.Queue.CalledUpTo) && !v.Queue.Paused && !v.NoneLeft()
		if r.isMoving && !r.isFree {
			movingQueues[r.account]++
		}
		// A stopped queue can move again at any moment, so the leader must know which pages are asleep.
		if v.waitingVisitors() > 0 || r.FirstAsleep > 0 || r.Holds+r.Checkouts > 0 {
			reports = append(reports, r)
		}
	}
	return reports, movingQueues
}
