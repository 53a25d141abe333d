// Package crowd simulates the buyers in a ticket sale, for "holdfast demo" and "holdfast bench minute". The buyers send
// the same requests as browsers, wait in the queue, compete for good seats, and pay at the payment sandbox.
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

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/fsm/view"
	"github.com/holdfast-db/holdfast/internal/process/timing"
)

// Config describes a crowd. All fields but Seed, CDN, EagerPolling and WishPercent are required.
type Config struct {
	Frontends []string // base URLs
	Provider  string   // base URL of the payment sandbox
	Event     view.Event
	// Dates has the names of all dates that share the waiting room of Event and have its hall; it may be empty.
	Dates []string
	Seed  uint64
	// CDN puts a shared HTTP cache, which obeys Cache-Control headers, between the buyers and the frontends.
	CDN bool
	// EagerPolling makes buyers near the front of the queue poll several times a second, so that the last seats sell
	// sooner.
	EagerPolling bool
	// Each payment attempt takes a buyer between PayMin and PayMax. AbandonPercent is the percentage of payments that
	// are never finished.
	PayMin, PayMax time.Duration
	AbandonPercent int
	WishPercent    int // the percentage of buyers who have a seat wish
}

// Crowd simulates the buyers of one sale. It is safe for concurrent use.
type Crowd struct {
	Live Counters

	cfg Config
	// frontends[i] is the list cfg.Frontends, rotated by i positions. Different buyers use different rotations, which
	// spreads the load evenly over the frontends.
	frontends      [][]string
	rows           []frontRow              // front rows of all sections, best first
	general        []holdfast.SectionIndex // sections with general admission
	http           *http.Client
	cdn            cdn
	files          sync.Map    // caches the asset paths for each kind of page
	noSharedStatus atomic.Bool // set if the frontends are too old to serve the shared queue status

	visits sync.WaitGroup

	mu           sync.Mutex
	record       Record
	queueNumbers map[uint32]struct{}         // queue numbers that buyers received
	pollSlots    map[time.Duration]*pollSlot // waiting buyers, keyed by the time of their next poll
}

// Counters holds live statistics, which are safe to read during the sale.
type Counters struct {
	Arrived, InQueue, Shopping atomic.Int64 // numbers of buyers
	Answers, FromCDN           atomic.Int64 // requests answered by frontends and by the CDN, respectively
	Orders, PaidMinor          atomic.Int64 // totals of confirmed sales
	// SeatRequests counts all that browsers ask of a frontend or the CDN between their turn and the checkout's form.
	SeatRequests, RefusedHolds atomic.Int64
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

// New returns a crowd that has no buyers yet. Arrive adds them.
func New(cfg Config) *Crowd {
	crowd := &Crowd{cfg: cfg, queueNumbers: map[uint32]struct{}{}, pollSlots: map[time.Duration]*pollSlot{},
		record: Record{Unconfirmed: map[holdfast.HoldID]bool{}, Refused: map[string]int{}, Retried: map[string]int{}},
		http:   &http.Client{Transport: pools{arrivals: newPool(), others: newPool()}}}
	for i := range cfg.Frontends {
		crowd.frontends = append(crowd.frontends, slices.Concat(cfg.Frontends[i:], cfg.Frontends[:i]))
	}
	crowd.findGoodSeats()
	return crowd
}

// Arrive starts the given number of buyers, evenly spread over the time window. It returns once each has joined the
// queue or left. The buyers then continue in the background; use Wait to wait for them.
func (crowd *Crowd) Arrive(ctx context.Context, buyers int, window time.Duration) {
	var joining sync.WaitGroup
	defer joining.Wait()
	began := time.Now()
	for i := range buyers {
		due := began.Add(time.Duration(float64(window) * float64(i) / float64(buyers)))
		if !timing.Sleep(ctx, time.Until(due)) {
			return
		}
		n := crowd.Live.Arrived.Add(1)
		b := crowd.newBuyer(waiter{buyerNumber: int(n), random: *rand.NewPCG(crowd.cfg.Seed, uint64(n))}, "")
		crowd.visits.Add(1)
		joining.Go(func() { b.arrive(ctx, due) })
	}
}

// Probe calls request about ten times a second until ctx ends, and returns the latencies of the successful calls. Each
// latency is measured from the time at which the call was scheduled.
func Probe(ctx context.Context, request func() error) (l Latencies) {
	var mu sync.Mutex
	var calls sync.WaitGroup
	for due := time.Now(); timing.Sleep(ctx, time.Until(due)); due = due.Add(rand.N(200 * time.Millisecond)) {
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

// Wait waits until all buyers have left. Call it after Arrive has returned, with the same ctx.
func (crowd *Crowd) Wait(ctx context.Context) {
	defer context.AfterFunc(ctx, crowd.Reload)()
	crowd.visits.Wait()
	crowd.Disconnect()
}

// Disconnect closes the connections that are not in use.
func (crowd *Crowd) Disconnect() { crowd.http.CloseIdleConnections() }

// Reload makes all waiting buyers poll immediately.
func (crowd *Crowd) Reload() {
	crowd.mu.Lock()
	defer crowd.mu.Unlock()
	for _, slot := range crowd.pollSlots {
		if slot.timer.Stop() {
			slot.timer.Reset(0)
		}
	}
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
	r.Unconfirmed = maps.Clone(r.Unconfirmed)
	r.Refused = maps.Clone(r.Refused)
	r.Retried = maps.Clone(r.Retried)
	r.QueueNumbers = len(crowd.queueNumbers)
	return r
}
