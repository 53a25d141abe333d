// Package crowd simulates the buyers in a ticket sale, for "holdfast rehearse", "holdfast demo" and the benchmarks
// "minute" and "serve". The buyers send the same requests as browsers, wait in the queue, compete for good seats, and pay at
// the payment sandbox. Start with Crowd.Play, or for a ballot with Entrants. Package bots waits in a Room.
//
// The load is open-loop: buyers arrive on schedule even if the frontends are slow, and latency is measured from the
// time at which a request was due. A buyer who waits in the queue has no goroutine between polls, and takes about 100
// bytes of memory plus cookies.
package crowd

import (
	"context"
	"maps"
	"math/rand/v2"
	"net/http"
	"path"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/holdfast-db/holdfast/fsm/view"
	"github.com/holdfast-db/holdfast/internal/office/rehearsal"
	"github.com/holdfast-db/holdfast/internal/process/timing"
	"github.com/holdfast-db/holdfast/internal/simulation/visitor"
	"github.com/holdfast-db/holdfast/internal/web/overload"
)

// Config describes how a crowd reaches the shop, and how its buyers pay. Frontends and Provider are required.
type Config struct {
	Frontends []string // base URLs
	Provider  string   // base URL of the payment sandbox
	// RehearsalKey is set if the shop is a real site: see rehearsal.VisitorHeader.
	RehearsalKey string
	// CDN puts a shared HTTP cache, which obeys Cache-Control headers, between the buyers and the frontends.
	CDN bool
	// Direct gives each buyer an address in 127.0.0.0/8 and an HTTP/2 connection of their own, to one frontend that serves
	// HTTPS on loopback. Otherwise buyers share connections, as behind a proxy.
	Direct bool
	// CloseTabs makes buyers go away as soon as they see the waiting room.
	CloseTabs bool
	// EagerPolling makes buyers near the front of the queue poll several times a second, so that the last seats sell
	// sooner.
	EagerPolling bool
	// Each payment attempt takes a buyer between PayMin and PayMax. AbandonPercent is the percentage of payments that
	// are never finished.
	PayMin, PayMax time.Duration
	AbandonPercent int
	// Attack runs beside the buyers of Play. A plan with an attacker needs it.
	Attack Attack
}

// Realistic returns cfg with buyers who need 1 to 3 s for a payment, and abandon a tenth of them.
func (cfg Config) Realistic() Config {
	cfg.PayMin = time.Second
	cfg.PayMax = 3 * time.Second
	cfg.AbandonPercent = 10
	cfg.EagerPolling = false
	return cfg
}

// Crowd simulates the buyers of one sale. It is safe for concurrent use.
type Crowd struct {
	Live Counters

	cfg   Config
	brief rehearsal.Brief
	event view.Event              // the date that has the waiting room
	dates []string                // the names of all that share it; empty if there is only one
	plans map[string]*seatingPlan // by the name of the date
	// frontends[i] is the list cfg.Frontends, rotated by i positions. Different buyers use different rotations, which
	// spreads the load evenly over the frontends.
	frontends      [][]string
	http           *http.Client
	sockets        chan struct{} // with Config.Direct: has an element for each open connection
	cdn            cdn
	contents       contents
	files          files
	noSharedStatus atomic.Bool // set if the frontends are too old to serve the shared queue status

	visits sync.WaitGroup
	// tabsClosed ends when all who still wait in the queue go away without another request.
	tabsClosed     context.Context
	markTabsClosed context.CancelFunc

	openedAt         atomic.Int64 // when the sale opened, as an offset from epoch
	outOfConnections atomic.Bool  // this machine has had no file or port for a connection

	mu           sync.Mutex
	record       Record
	queueNumbers map[uint32]struct{}         // queue numbers that buyers received
	pollSlots    map[time.Duration]*pollSlot // waiting buyers, keyed by the time of their next poll
	connections  map[int]*connection         // with Config.Direct: of the buyers who have not left, by their numbers
}

// Counters holds live statistics, which are safe to read during the sale.
type Counters struct {
	Arrived, InQueue, Shopping atomic.Int64 // numbers of buyers
	Answers, FromCDN           atomic.Int64 // requests answered by frontends and by the CDN, respectively
	Polls, PollsCached         atomic.Int64 // of the queue's shared status, and those that a cache has answered
	Orders, PaidMinor          atomic.Int64 // totals of confirmed sales
	// SeatRequests counts all that browsers ask of a frontend or the CDN between their turn and the checkout's form.
	SeatRequests, RefusedHolds atomic.Int64
	AwaitingPosition           atomic.Int64 // buyers who joined before the draw, and do not know its result yet
	MissedTurns                atomic.Int64 // buyers who learned of their turn too late
	FailedFiles                atomic.Int64 // style sheets, scripts and images that did not load

	// These need Config.Direct.
	Connections, Dials atomic.Int64 // that are open, and that were begun
	ErrorPages         atomic.Int64 // pages without an answer, for which a browser shows its own
	RetryPages         atomic.Int64 // pages that ask the browser to try again
}

// connsMax limits the connections to each frontend, so that this process does not run out of file descriptors. Time
// spent waiting for a connection counts as latency.
const connsMax = 2048

// The pools type is an http.RoundTripper with two connection pools. The arrivals pool is for loading the event page and
// for joining or leaving the queue. With a single pool, a burst of arrivals would block all other requests inside the
// load generator, which cannot happen with real browsers.
type pools struct{ arrivals, others *http.Transport }

func newPool() *http.Transport {
	return &http.Transport{MaxIdleConnsPerHost: connsMax, MaxConnsPerHost: connsMax, DisableCompression: true}
}

func (p pools) RoundTrip(r *http.Request) (*http.Response, error) {
	joinsOrLeaves := r.Method != http.MethodGet && strings.Contains(r.URL.Path, "/queue")
	if isEventPage := path.Dir(r.URL.Path) == "/e"; joinsOrLeaves || isEventPage {
		return p.arrivals.RoundTrip(r)
	}
	return p.others.RoundTrip(r)
}

func (p pools) CloseIdleConnections() {
	p.arrivals.CloseIdleConnections()
	p.others.CloseIdleConnections()
}

// Join asks a site for a part of its crowd. Play sends those buyers.
func Join(ctx context.Context, site rehearsal.Site, cfg Config) (*Crowd, error) {
	brief, err := site.Join(ctx, rehearsal.JoinRequest{Name: visitor.NewKey()})
	if err != nil {
		return nil, err
	}
	dates, err := brief.Events()
	if err != nil {
		return nil, err
	}
	return newCrowd(cfg, brief, dates...), nil
}

func newCrowd(cfg Config, brief rehearsal.Brief, dates ...view.Event) *Crowd {
	crowd := &Crowd{cfg: cfg, brief: brief, event: dates[0], queueNumbers: map[uint32]struct{}{},
		pollSlots: map[time.Duration]*pollSlot{}, record: Record{Refused: map[string]int{}, Retried: map[string]int{}}}
	crowd.sockets = make(chan struct{}, socketsMax())
	crowd.connections = map[int]*connection{}
	crowd.tabsClosed, crowd.markTabsClosed = context.WithCancel(context.Background())
	connections := pools{arrivals: newPool(), others: newPool()}
	crowd.http = &http.Client{Transport: connections}
	if cfg.RehearsalKey != "" {
		crowd.http.Transport = &siteTransport{pools: connections, crowd: crowd}
	}
	for i := range cfg.Frontends {
		crowd.frontends = append(crowd.frontends, slices.Concat(cfg.Frontends[i:], cfg.Frontends[:i]))
	}
	crowd.plans = map[string]*seatingPlan{}
	for i := range dates {
		name := dates[i].Spec.Name
		crowd.plans[name] = newSeatingPlan(&dates[i])
		if len(dates) > 1 {
			crowd.dates = append(crowd.dates, name)
		}
	}
	return crowd
}

// arrive starts the given number of buyers, evenly spread over the time window. It returns once each has joined the
// queue or left. The buyers then continue in the background; use wait to wait for them.
//
// A buyer starts only when this process has an idle core, and the delay counts as their latency. Otherwise a saturated crowd
// would read every answer seconds late: it would repeat handshakes, and report its own delay as a pause of the cluster.
func (crowd *Crowd) arrive(ctx context.Context, buyers int, window time.Duration) {
	var joining sync.WaitGroup
	defer joining.Wait()
	awaitCore := func() {}
	if probe, err := overload.NewProbe(); err != nil {
		crowd.noteShortage(err)
	} else {
		defer probe.Close()
		awaitCore = probe.Yield
	}
	began := time.Now()
	for i := range buyers {
		due := began.Add(time.Duration(float64(window) * float64(i) / float64(buyers)))
		if !timing.Sleep(ctx, time.Until(due)) {
			return
		}
		awaitCore()
		n := int64(crowd.brief.VisitorsBefore) + crowd.Live.Arrived.Add(1)
		b := crowd.newBuyer(waiter{buyerNumber: int(n), random: *rand.NewPCG(crowd.brief.Plan.Seed, uint64(n))}, "")
		crowd.visits.Add(1)
		joining.Go(func() { b.enter(ctx, due) })
	}
}

// Probe calls request about ten times a second until ctx ends, and returns the latencies of the successful calls. Each
// latency is measured from the time at which the call was scheduled.
func Probe(ctx context.Context, request func() error) Latencies {
	return ProbeEvery(ctx, func() time.Duration { return rand.N(200 * time.Millisecond) }, request)
}

// ProbeEvery is like Probe, with the times between the calls that interval returns.
func ProbeEvery(ctx context.Context, interval func() time.Duration, request func() error) (l Latencies) {
	var mu sync.Mutex
	var calls sync.WaitGroup
	for due := time.Now(); timing.Sleep(ctx, time.Until(due)); due = due.Add(interval()) {
		calls.Go(func() {
			if request() == nil {
				mu.Lock()
				defer mu.Unlock()
				l = append(l, sampleSince(due))
			}
		})
	}
	calls.Wait()
	return l
}

// wait waits until all buyers have left. Call it after arrive has returned, with the same ctx.
func (crowd *Crowd) wait(ctx context.Context) {
	defer context.AfterFunc(ctx, crowd.reload)()
	crowd.visits.Wait()
	crowd.Disconnect()
}

// Disconnect closes the connections that are not in use.
func (crowd *Crowd) Disconnect() { crowd.http.CloseIdleConnections() }

// reload makes all waiting buyers poll immediately.
func (crowd *Crowd) reload() {
	crowd.mu.Lock()
	defer crowd.mu.Unlock()
	for _, slot := range crowd.pollSlots {
		if slot.timer.Stop() {
			slot.timer.Reset(0)
		}
	}
}

// closeTabs makes all waiting buyers go away. Those who have had their turn go on.
func (crowd *Crowd) closeTabs() {
	crowd.markTabsClosed()
	crowd.reload()
}

// updateRecord calls change on the crowd's Record while holding crowd.mu.
func (crowd *Crowd) updateRecord(change func(r *Record)) {
	crowd.mu.Lock()
	defer crowd.mu.Unlock()
	change(&crowd.record)
}

// Record returns a copy of the results recorded so far.
func (crowd *Crowd) Record() Record {
	crowd.mu.Lock()
	defer crowd.mu.Unlock()
	r := crowd.record
	r.EntriesLost = r.outcomes[entryLost]
	r.Refused = maps.Clone(r.Refused)
	r.Retried = maps.Clone(r.Retried)
	r.QueueNumbers = len(crowd.queueNumbers)
	if crowd.outOfConnections.Load() {
		r.Strain = "it ran out of open files or ports"
	}
	return r
}
