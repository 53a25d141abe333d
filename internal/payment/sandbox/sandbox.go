package sandbox

import (
	"container/heap"
	"context"
	"errors"
	"net"
	"net/http"
	"sync"
	"time"

	"github.com/holdfast-db/holdfast/internal/payment"
)

// Server is a running test payment provider. It is safe for concurrent use.
type Server struct {
	cfg     Config
	handler http.Handler
	stop    context.CancelFunc
	done    chan struct{} // closed when the run goroutine and all webhook senders have ended
	wake    chan struct{} // wakes the run goroutine; has capacity 1

	mu               sync.Mutex    // guards the fields below
	clockOffset      time.Duration // how far Advance has moved the clock ahead of real time
	data             *data
	confirmations    int // since the start
	idempotencyKeys  *keyStore
	total            rateLimiter
	byEndpoint       map[string]rateLimiter // by route pattern
	account          AccountSettings
	faults           []*Fault
	scheduled        queue[string]    // ids of objects with a scheduled change
	deliveries       queue[*delivery] // webhooks to send
	endpoints        []Endpoint
	webhooksInFlight int
	counts           Counts
	journal          *journal
}

// Counts holds the numbers of requests and webhooks since the sandbox started.
type Counts struct {
	Requests         uint64 `json:"requests"`
	Reads            uint64 `json:"reads"`    // GET requests with the secret key; Stripe limits them for each month
	Limited          uint64 `json:"limited"`  // requests refused with status 429
	Replayed         uint64 `json:"replayed"` // requests answered from the idempotency key store
	Faults           uint64 `json:"faults"`
	Captures         uint64 `json:"captures"`      // payments whose money was taken
	WebhooksSent     uint64 `json:"webhooks_sent"` // webhooks that the receiver accepted with status 2xx
	WebhooksRepeated uint64 `json:"webhooks_repeated"`
	WebhooksLost     uint64 `json:"webhooks_lost"`
	WebhooksWaiting  int    `json:"webhooks_waiting"`
}

// New starts a sandbox. If the file cfg.Journal exists, its data is loaded. Call Close to stop the sandbox.
func New(cfg Config) (*Server, error) {
	if err := cfg.setDefaults(); err != nil {
		return nil, err
	}
	s := &Server{
		cfg: cfg, done: make(chan struct{}), wake: make(chan struct{}, 1),
		data: newData(cfg.Seed), idempotencyKeys: newKeyStore(), endpoints: append([]Endpoint(nil), cfg.Endpoints...),
		byEndpoint: map[string]rateLimiter{},
	}
	if cfg.Journal != "" {
		var err error
		if s.journal, err = openJournal(cfg.Journal, s); err != nil {
			return nil, err
		}
		s.reschedule()
	}
	s.handler = s.routes()
	ctx, stop := context.WithCancel(context.Background())
	s.stop = stop
	go s.run(ctx)
	return s, nil
}

// Handler serves Stripe's API under /v1/ and the admin API under /sandbox/.
func (s *Server) Handler() http.Handler { return s.handler }

// Serve serves requests on l until ctx ends, and then closes l and the sandbox. Running requests get one second to
// finish. It also serves the other accounts, as Accounts does, but does not close them.
func (s *Server) Serve(ctx context.Context, l net.Listener, others ...*Server) error {
	web := &http.Server{Handler: Accounts(s, others...), ReadHeaderTimeout: 10 * time.Second, IdleTimeout: 2 * time.Minute}
	failed := make(chan error, 1) // buffered so that the goroutine below never blocks
	go func() { failed <- web.Serve(l) }()
	select {
	case err := <-failed:
		return errors.Join(err, s.Close())
	case <-ctx.Done():
	}
	end, cancel := context.WithTimeout(context.WithoutCancel(ctx), time.Second)
	defer cancel()
	if web.Shutdown(end) != nil {
		_ = web.Close() // abort requests that an injected fault is still delaying
	}
	<-failed
	return s.Close()
}

// Close stops the sandbox's timers and webhook deliveries, and closes the journal. If a request is still running, its
// changes are not saved.
func (s *Server) Close() error {
	s.stop()
	<-s.done
	if t, ok := s.cfg.Transport.(interface{ CloseIdleConnections() }); ok {
		t.CloseIdleConnections()
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.journal.close()
}

// Keys returns the API keys that the sandbox accepts.
func (s *Server) Keys() (secret, publishable payment.Secret) {
	return s.cfg.SecretKey, s.cfg.PublishableKey
}

// Advance moves the sandbox's clock forward by d. Changes that fall due on the way, such as expiring authorisations,
// are applied in order, each with the clock set to its due time.
func (s *Server) Advance(d time.Duration) {
	if d < 0 {
		return
	}
	s.withLock(func() {
		target := s.now().Add(d)
		for len(s.scheduled.items) > 0 && s.scheduled.items[0].dueMs <= target.UnixMilli() {
			if at := time.UnixMilli(s.scheduled.items[0].dueMs); at.After(s.now()) {
				s.clockOffset += at.Sub(s.now())
			}
			s.applyDue()
		}
		s.clockOffset += max(0, target.Sub(s.now()))
		s.idempotencyKeys.deleteOld(s.now())
		s.journal.add(journalLine{AheadMs: s.clockOffsetMs()})
	})
}

// Now returns the time of the sandbox's clock.
func (s *Server) Now() time.Time {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.now()
}

// clockOffsetMs returns how far the clock is ahead of the wall clock, rounded up.
func (s *Server) clockOffsetMs() int64 {
	return int64((s.clockOffset + time.Millisecond - 1) / time.Millisecond)
}

// Payments returns every payment, in order of creation.
func (s *Server) Payments() (entries []PaymentSummary) {
	s.withLock(func() { entries = s.data.summaries() })
	return entries
}

// Counts returns the number of requests and webhooks so far.
func (s *Server) Counts() (c Counts) {
	s.withLock(func() {
		c = s.counts
		c.WebhooksWaiting = len(s.deliveries.items) + s.webhooksInFlight
	})
	return c
}

// AddEndpoint sends future webhooks to another endpoint as well.
func (s *Server) AddEndpoint(e Endpoint) error {
	err := invalidError("too many webhook endpoints")
	s.withLock(func() {
		if len(s.endpoints) < endpointsMax {
			s.endpoints = append(s.endpoints, e)
			err = nil
		}
	})
	return err
}

// withLock runs f with s.mu held. Before f, it applies the scheduled changes that are due. After f, it flushes the
// journal.
func (s *Server) withLock(f func()) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.applyDue()
	f()
	s.journal.flush()
	s.wakeUp()
}

// wakeUp makes the run goroutine check for due changes and webhooks. It never blocks.
func (s *Server) wakeUp() {
	select {
	case s.wake <- struct{}{}:
	default:
	}
}

// applyDue applies the scheduled changes whose time has come, such as a bank's delayed answer.
func (s *Server) applyDue() {
	for len(s.scheduled.items) > 0 && s.scheduled.items[0].dueMs <= s.now().UnixMilli() {
		t := s.scheduled.pop()
		s.applyScheduled(t.value, t.dueMs)
	}
}

// reschedule rebuilds the queue of scheduled changes after the sandbox's data was loaded from the journal.
func (s *Server) reschedule() {
	for _, pi := range s.data.intentsByAge {
		if pi.private.DueMs != 0 {
			s.scheduled.push(pi.private.DueMs, pi.ID)
		}
		for _, r := range s.data.refundsOf[pi.ID] {
			if r.dueMs != 0 {
				s.scheduled.push(r.dueMs, r.ID)
			}
		}
	}
}

// run is the background goroutine that applies scheduled changes when they are due and sends webhooks.
func (s *Server) run(ctx context.Context) {
	defer close(s.done)
	var senders sync.WaitGroup
	defer senders.Wait()
	for {
		wait := time.Hour
		s.mu.Lock()
		s.applyDue()
		s.journal.flush()
		now := s.now().UnixMilli()
		for s.webhooksInFlight < sendersMax && len(s.deliveries.items) > 0 && s.deliveries.items[0].dueMs <= now {
			webhook := s.deliveries.pop().value
			s.webhooksInFlight++
			senders.Go(func() { s.send(ctx, webhook) })
		}
		if len(s.scheduled.items) > 0 {
			wait = min(wait, time.Duration(s.scheduled.items[0].dueMs-now)*time.Millisecond)
		}
		if len(s.deliveries.items) > 0 && s.webhooksInFlight < sendersMax {
			wait = min(wait, time.Duration(s.deliveries.items[0].dueMs-now)*time.Millisecond)
		}
		s.mu.Unlock()
		select {
		case <-ctx.Done():
			return
		case <-s.wake:
		case <-time.After(max(wait, time.Millisecond)):
		}
	}
}

// queue is a priority queue ordered by due time. Items with equal times keep their insertion order.
type queue[T any] struct {
	items []queued[T]
	seq   uint64
}

type queued[T any] struct {
	dueMs int64
	seq   uint64
	value T
}

func (q *queue[T]) push(dueMs int64, value T) {
	q.seq++
	heap.Push((*queueHeap[T])(&q.items), queued[T]{dueMs, q.seq, value})
}

func (q *queue[T]) pop() queued[T] { return heap.Pop((*queueHeap[T])(&q.items)).(queued[T]) }

type queueHeap[T any] []queued[T]

func (h queueHeap[T]) Len() int { return len(h) }
func (h queueHeap[T]) Less(i, j int) bool {
	return h[i].dueMs < h[j].dueMs || h[i].dueMs == h[j].dueMs && h[i].seq < h[j].seq
}
func (h queueHeap[T]) Swap(i, j int) { h[i], h[j] = h[j], h[i] }
func (h *queueHeap[T]) Push(x any)   { *h = append(*h, x.(queued[T])) }
func (h *queueHeap[T]) Pop() any {
	last := (*h)[len(*h)-1]
	(*h)[len(*h)-1] = queued[T]{}
	*h = (*h)[:len(*h)-1]
	return last
}
