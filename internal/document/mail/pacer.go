package mail

import (
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"github.com/holdfast-db/holdfast/client/email"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/payment"
	"github.com/holdfast-db/holdfast/internal/process/dependency"
)

// Server is a Sender that can be tested without an email.
type Server interface {
	Sender
	Probe(ctx context.Context) error
}

const (
	connectionsMax = 64
	// After a failure of the server, one email tries again after a pause that doubles from pauseMin to pauseMax.
	pauseMin = 250 * time.Millisecond
	pauseMax = 2 * time.Second
	// outageAfter is how long a rate limit may refuse all emails before it counts as an outage.
	outageAfter = 90 * time.Second
	// suspectsMax is how many recipients in a row must fail for an unclear cause before the server counts as failing.
	suspectsMax = 3
	// An email of the outbox waits for queuedWaitMax. Its worker then gives it back, and leases what is most urgent now.
	queuedWaitMax      = 3 * time.Second
	interactiveWaitMax = time.Minute
)

// Pacer hands a process's emails to the email server by priority, and as fast as the server takes them. It is safe for
// concurrent use.
type Pacer struct {
	Server
	monitor *dependency.Monitor

	mu        sync.Mutex
	waiting   [holdfast.EmailBulk + 1][]chan turn // by priority, oldest first
	timer     *time.Timer                         // calls dispatch; nil until an email has had to wait
	running   int
	window    int       // limits running; it falls to 1 with a failure, and each success adds 1
	startedAt time.Time // of the latest turn
	rate      rateEstimate

	failures               uint64        // counts the pauses; turns that began before the latest one have no news
	pause                  time.Duration // 0 while the server works
	pausedBy               scope
	failingSince, failedAt time.Time
	outage                 error           // nil unless the server is down
	suspects               []email.Address // see suspectsMax
}

// A turn allows one connection. It has the Pacer's fields of the same names from when it began.
type turn struct {
	failures uint64
	outage   error
}

// NewPacer returns a Pacer that reports the server's state to a monitor, which may be nil.
func NewPacer(server Server, monitor *dependency.Monitor) *Pacer {
	return &Pacer{Server: server, monitor: monitor, window: connectionsMax}
}

// Watch probes the server after a failure until ctx ends, so that an outage is reported although no email is queued.
func (p *Pacer) Watch(ctx context.Context) {
	p.monitor.Watch(ctx, dependency.SMTP, dependency.AfterFailure, func(ctx context.Context) error {
		p.mu.Lock()
		isTrying := time.Since(p.failedAt) < dependency.Regularly
		p.mu.Unlock()
		if isTrying { // emails know better: a server may greet a probe, and still refuse them
			return dependency.ErrNotProbed
		}
		return p.Probe(ctx)
	})
}

// Deliver sends an email for which a person waits, before all others. It waits for a rate limit, but not for an outage.
func (p *Pacer) Deliver(ctx context.Context, message Message) error {
	return p.send(ctx, holdfast.EmailInteractive, func() (*Message, error) { return &message, nil })
}

// send waits for a turn, and only then calls compose, at most once. compose returns nil if there is nothing to send. If the
// server stays busy or down, the error is a *payment.Postponed.
func (p *Pacer) send(ctx context.Context, priority holdfast.EmailPriority, compose func() (*Message, error)) error {
	waitMax := queuedWaitMax
	if priority == holdfast.EmailInteractive {
		waitMax = interactiveWaitMax
	}
	waitCtx, cancel := context.WithTimeout(ctx, waitMax)
	defer cancel()
	compose = sync.OnceValues(compose)
	for {
		t, err := p.awaitTurn(waitCtx, priority)
		if err != nil {
			return err
		}
		err = p.useTurn(ctx, t, compose)
		scope := scopeOf(err)
		if scope != ofRateLimit && scope != ofOutage {
			return err
		}
		if priority == holdfast.EmailInteractive && (scope == ofOutage || t.outage != nil) {
			return err
		}
	}
}

func (p *Pacer) useTurn(ctx context.Context, t turn, compose func() (*Message, error)) error {
	defer p.endTurn()
	if t.outage != nil {
		if err := p.Probe(ctx); err != nil {
			p.record(ctx, t, email.Address{}, err)
			return err
		}
	}
	message, err := compose()
	if message == nil || err != nil {
		return err
	}
	if err := message.check(); err != nil { // this says nothing about the server
		return err
	}
	err = p.Server.Deliver(ctx, *message)
	p.record(ctx, t, message.To.Email, err)
	return err
}

// awaitTurn returns a turn, which the caller must end, or a *payment.Postponed.
func (p *Pacer) awaitTurn(ctx context.Context, priority holdfast.EmailPriority) (turn, error) {
	granted := make(chan turn, 1)
	p.mu.Lock()
	if ctx.Err() == nil {
		p.waiting[priority] = append(p.waiting[priority], granted)
		p.dispatch()
	}
	p.mu.Unlock()
	select {
	case t := <-granted:
		return t, nil
	case <-ctx.Done():
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	if len(granted) > 0 {
		return <-granted, nil
	}
	p.waiting[priority] = slices.DeleteFunc(p.waiting[priority], func(c chan turn) bool { return c == granted })
	return turn{}, &payment.Postponed{Outage: p.outage}
}

func (p *Pacer) endTurn() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.running--
	p.dispatch()
}

// dispatch grants the turns that are due, and sets the timer for the next. The caller holds mu.
func (p *Pacer) dispatch() {
	for priority := range p.waiting {
		for len(p.waiting[priority]) > 0 {
			if !p.skipsQueue(holdfast.EmailPriority(priority)) && !p.mayStart() {
				return
			}
			p.running++
			p.startedAt = time.Now()
			p.waiting[priority][0] <- turn{p.failures, p.outage}
			p.waiting[priority] = p.waiting[priority][1:]
		}
	}
}

// skipsQueue reports whether emails of a priority are tried at once. Their callers limit how many run at a time.
func (p *Pacer) skipsQueue(priority holdfast.EmailPriority) bool {
	if p.pause > 0 && p.pausedBy == ofEither { // anyone can order with addresses that the server refuses
		return priority <= holdfast.EmailTransactional
	}
	isLimited := p.pause > 0 && p.outage == nil
	return priority == holdfast.EmailInteractive && !isLimited
}

// mayStart reports whether a turn may begin now. If it is too early, it sets the timer.
func (p *Pacer) mayStart() bool {
	wait := time.Until(p.failedAt.Add(p.pause))
	if p.pause == 0 {
		wait = time.Until(p.startedAt.Add(p.rate.gap(time.Now())))
	}
	switch {
	case wait <= 0:
		return p.running < p.window
	case p.timer == nil:
		p.timer = time.AfterFunc(wait, func() {
			p.mu.Lock()
			defer p.mu.Unlock()
			p.dispatch()
		})
	default:
		p.timer.Reset(wait)
	}
	return false
}

// record learns from the server's answer to a turn.
func (p *Pacer) record(ctx context.Context, t turn, to email.Address, err error) {
	if err != nil && errors.Is(ctx.Err(), context.Canceled) {
		return
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	now := time.Now()
	switch scope := scopeOf(err); {
	case t.failures != p.failures:
	case scope == ofMessage:
		p.speedUp()
	case scope != ofEither:
		p.slowDown(now, err)
	case !slices.Contains(p.suspects, to) && len(p.suspects) < suspectsMax-1:
		p.suspects = append(p.suspects, to)
	case !slices.Contains(p.suspects, to):
		p.slowDown(now, err)
	}
	if err == nil {
		p.rate.accept(now)
	}
}

func (p *Pacer) speedUp() {
	if p.outage != nil {
		p.rate = rateEstimate{} // the backlog leaves at once
	} else if p.pause > 0 {
		p.rate.measure(p.failingSince, p.failedAt.Add(p.pause))
	}
	p.pause = 0
	p.outage = nil
	p.suspects = nil
	p.window = min(p.window+1, connectionsMax)
	p.monitor.Observe(dependency.SMTP, nil)
}

func (p *Pacer) slowDown(now time.Time, err error) {
	wasIdle := p.outage == nil && now.Sub(p.failedAt) > outageAfter
	if p.pause == 0 || wasIdle {
		p.failingSince = now
	}
	p.failures++
	p.failedAt = now
	p.pause = min(max(2*p.pause, pauseMin), pauseMax)
	p.pausedBy = scopeOf(err)
	p.window = 1
	if scopeOf(err) == ofOutage || now.Sub(p.failingSince) > outageAfter {
		p.outage = err
	}
	if p.outage != nil || scopeOf(err) == ofEither {
		p.monitor.Observe(dependency.SMTP, err)
	}
}
