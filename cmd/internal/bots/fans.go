package bots

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"net/http"
	"slices"
	"sync"
	"time"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/process/timing"
	"github.com/holdfast-db/holdfast/internal/simulation/visitor"
)

// FanTickets is how many tickets each fan wants.
const FanTickets = 2

// Every abandonEvery-th fan leaves their seats to expire. The times are those of life.
const (
	abandonEvery = 10
	chooseMin    = 20 * time.Second
	chooseMax    = 100 * time.Second
	payMin       = 40 * time.Second
	payMax       = 140 * time.Second
)

// Fans are honest buyers. Each has one entry, one card, and a mailbox at a public provider. It is safe for concurrent use.
type Fans struct {
	sale         *Sale
	first, count int
	shareNetwork bool

	mu      sync.Mutex
	results FanResults
}

// FanResults says how the fans have fared so far.
type FanResults struct {
	Fans, Entered int
	Abandoned     int            // had seats, and chose not to pay
	BoughtAt      []time.Time    // rising
	Refusals      map[string]int // the fans who were refused at least once, by the first error code
	LastError     error
}

// Served counts the fans who have had seats.
func (r FanResults) Served() int { return len(r.BoughtAt) + r.Abandoned }

// NewFans returns count fans, numbered from first. Each has their own network, unless shareNetwork is set.
func NewFans(sale *Sale, first, count int, shareNetwork bool) *Fans {
	return &Fans{sale: sale, first: first, count: count, shareNetwork: shareNetwork,
		results: FanResults{Fans: count, Refusals: map[string]int{}}}
}

// FanAddress returns the email address of the fan with a number.
func FanAddress(n int) string { return fmt.Sprintf("fan%d@gmail.com", n) }

// Run lets the fans arrive within a window. It returns when all have had seats, or ctx has ended.
func (f *Fans) Run(ctx context.Context, window time.Duration) {
	var running sync.WaitGroup
	for i := range f.count {
		n := f.first + i
		network := n
		if f.shareNetwork {
			network = f.first
		}
		a := &agent{Visitor: f.sale.newVisitor(network), sale: f.sale, tickets: FanTickets,
			buyer:   visitor.Buyer{Email: FanAddress(n), Name: fmt.Sprint("Fan ", n)},
			conduct: &fan{Fans: f, abandons: i%abandonEvery == 0}}
		running.Go(func() {
			if timing.Sleep(ctx, window*time.Duration(i)/time.Duration(f.count)) {
				a.run(ctx)
			}
		})
	}
	running.Wait()
}

// Results returns a copy of the results.
func (f *Fans) Results() FanResults {
	f.mu.Lock()
	defer f.mu.Unlock()
	r := f.results
	r.BoughtAt = slices.Clone(r.BoughtAt)
	r.Refusals = maps.Clone(r.Refusals)
	return r
}

func (f *Fans) record(change func(*FanResults)) {
	f.mu.Lock()
	defer f.mu.Unlock()
	change(&f.results)
}

// fan implements conduct.
type fan struct {
	*Fans
	abandons, wasRefused bool
}

func (f *fan) entered() { f.record(func(r *FanResults) { r.Entered++ }) }

// failed counts an error as a refusal if it is meant for this visitor or their network, and not for whoever comes too late.
func (f *fan) failed(err error) {
	f.record(func(r *FanResults) { r.LastError = err })
	refusal, ok := errors.AsType[*visitor.APIError](err)
	isPersonal := ok && (refusal.Status == http.StatusTooManyRequests || refusal.Status == http.StatusForbidden)
	if isPersonal && refusal.Code != holdfast.SessionRequired.String() {
		f.refused(refusal.Code)
	}
}

func (f *fan) refused(code string) {
	if !f.wasRefused {
		f.wasRefused = true
		f.record(func(r *FanResults) { r.Refusals[code]++ })
	}
}

func (f *fan) spend(ctx context.Context, least, most time.Duration) {
	timing.Sleep(ctx, f.sale.scale(least+rand.N(most-least)))
}

func (f *fan) shop(ctx context.Context, a *agent) (done bool) {
	f.spend(ctx, chooseMin, chooseMax)
	for {
		hold, err := a.hold(ctx, a.tickets)
		if err == nil {
			return f.settle(ctx, a, hold)
		}
		if !a.pause(ctx, err) || !a.stayActive(ctx) {
			return false
		}
	}
}

func (f *fan) settle(ctx context.Context, a *agent, hold visitor.Hold) (done bool) {
	if f.abandons {
		f.record(func(r *FanResults) { r.Abandoned++ })
		return true
	}
	f.spend(ctx, payMin, payMax)
	reason, err := a.pay(ctx, hold, visitor.CardAccepted)
	switch {
	case err == nil:
		f.record(func(r *FanResults) { r.BoughtAt = append(r.BoughtAt, time.Now()) })
	case reason != "":
		f.refused(reason)
	default:
		a.pause(ctx, err)
	}
	return err == nil
}
