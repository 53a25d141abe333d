package mail

// This file plays an email server that gives random answers, and compares the Pacer with a model of these rules:
//
//   - 421 to the connection, 4xx to the sender and 454 to the message are a rate limit. After 90 s without an accepted
//     email, it counts as an outage.
//   - A server that is unreachable, or refuses the password or the sender, is down, and is tried every 2 s.
//   - After three recipients in a row are refused for now, offers and bulk slow down, unless the status blames their
//     mailboxes.
//
// The model has its own numbers. It does not know the learnt rate, only when there may be one.

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"pgregory.net/rapid"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/payment"
	"github.com/holdfast-db/holdfast/internal/process/dependency"
	"github.com/holdfast-db/holdfast/internal/testkit/soak"
	"github.com/holdfast-db/holdfast/internal/testkit/swarm"
)

// The ways in which a turn can end. nil means that the server accepts the email.
var (
	errMailbox     = permanentError("550 5.1.1", "no such mailbox")
	errUnclear     = scopedError{temporaryError("554 5.7.1", "refused for an unclear cause"), ofEither}
	errRateLimit   = scopedError{temporaryError("450 4.7.1", "too much email"), ofRateLimit}
	errUnreachable = scopedError{temporaryError("unreachable", "down"), ofOutage}
	errCompose     = errors.New("the order cannot be read")
)

func TestThePacerAgainstAModel(t *testing.T) {
	swarm.Check(t, soak.Pick(300, 3000), 80, func(t *rapid.T) { rapid.SyncTest(t, playEmailServer) })
}

func playEmailServer(t *rapid.T) {
	w := newPacerWorld(t)
	priorities := swarm.Part(t, "priorities", []holdfast.EmailPriority{holdfast.EmailBulk, holdfast.EmailOffer,
		holdfast.EmailTransactional, holdfast.EmailInteractive})
	gaps := swarm.Part(t, "gaps", []time.Duration{time.Millisecond, 100 * time.Millisecond, time.Second,
		10 * time.Second, 31 * time.Second, time.Hour})
	queue := func(t *rapid.T) {
		w.queue(priorities.Draw(t, "priority"), rapid.SampledFrom([]string{"ann", "bob", "cat", "dan"}).Draw(t, "to"))
	}
	answer := func(result error) func(*rapid.T) {
		return func(t *rapid.T) {
			if len(w.connected) == 0 {
				queue(t)
			}
			for len(w.connected) == 0 && len(w.waiting) > 0 {
				w.wait(time.Second)
			}
			if len(w.connected) > 0 {
				w.answer(w.connected[rapid.IntRange(0, len(w.connected)-1).Draw(t, "connection")], result)
			}
		}
	}
	wait := func(t *rapid.T) {
		w.wait(gaps.Draw(t, "gap") * time.Duration(rapid.IntRange(1, 3).Draw(t, "times")))
	}
	swarm.Repeat(t, map[string]func(*rapid.T){"wait": wait}, map[string]func(*rapid.T){
		"queue": queue,
		"queue many": func(t *rapid.T) {
			for range rapid.SampledFrom([]int{3, 6, 3, 6, 70}).Draw(t, "emails") {
				if len(w.connected)+len(w.waiting) < 70 {
					queue(t)
				}
			}
		},
		"accept":             answer(nil),
		"refuse the mailbox": answer(errMailbox),
		"refuse unclearly":   answer(errUnclear),
		"limit the rate":     answer(errRateLimit),
		"be unreachable":     answer(errUnreachable),
		"fail to compose":    answer(errCompose),
		"cancel":             answer(context.Canceled),
	})
}

// serverModel is what a frontend should conclude from the server's answers.
type serverModel struct {
	refused      map[string]bool // the recipients with an unclear refusal since the server last worked
	failures     []time.Time     // since the server last worked
	failingSince time.Time       // a long time without a try does not count
	cause        error           // of the latest failure
	outage       error
	pauses       int // of all time
	connections  int // how many there may be
	alertUntil   time.Time

	accepted     int           // emails from which a rate can be learnt
	refusedMax   time.Duration // the longest time from a failure to the end of the last pause after it
	mayPaceUntil time.Time
}

func (m *serverModel) pauseEnd() time.Time {
	if len(m.failures) == 0 {
		return time.Time{}
	}
	doublings := min(len(m.failures)-1, 3)
	return m.failures[len(m.failures)-1].Add(250 * time.Millisecond << doublings)
}

// isExempt reports whether an email waits neither for a pause nor for other emails.
func (m *serverModel) isExempt(priority holdfast.EmailPriority) bool {
	switch priority {
	case holdfast.EmailInteractive:
		return m.cause != errRateLimit || m.outage != nil
	case holdfast.EmailTransactional:
		return m.cause == errUnclear
	}
	return false
}

func (m *serverModel) learn(to string, result error) {
	switch {
	case result == nil, result == errMailbox:
		m.work()
	case result != errUnclear:
		m.fail(result)
	case m.refused[to]:
	case len(m.refused) < 2:
		m.refused[to] = true
	default:
		m.fail(result)
	}
}

func (m *serverModel) work() {
	switch {
	case m.outage != nil:
		m.accepted = 0
		m.mayPaceUntil = time.Time{}
	case m.cause != nil && (m.accepted >= 4 || m.failingSince.Before(m.mayPaceUntil)):
		m.refusedMax = max(m.refusedMax, time.Second, m.pauseEnd().Sub(m.failingSince))
		m.mayPaceUntil = m.pauseEnd().Add(16 * m.refusedMax)
	case m.cause != nil: // a slow start
		refused := m.pauseEnd().Sub(m.failingSince)
		m.mayPaceUntil = m.pauseEnd().Add(refused)
		m.refusedMax = max(m.refusedMax, refused/16) // so that another refusal does not shorten it
	}
	clear(m.refused)
	m.failures = nil
	m.cause = nil
	m.outage = nil
	m.connections = min(m.connections+1, 64)
	m.alertUntil = time.Time{}
}

func (m *serverModel) fail(cause error) {
	if len(m.failures) == 0 || m.outage == nil && time.Since(m.failures[len(m.failures)-1]) > 90*time.Second {
		m.failingSince = time.Now()
	}
	m.failures = append(m.failures, time.Now())
	m.cause = cause
	m.pauses++
	m.connections = 1
	if cause == errUnreachable || time.Since(m.failingSince) > 90*time.Second {
		m.outage = cause
	}
	if cause == errUnclear || m.outage != nil {
		m.alertUntil = time.Now().Add(dependency.FailureLifetime)
	}
}

// pacedEmail is one call of Pacer.send.
type pacedEmail struct {
	name, to string
	priority holdfast.EmailPriority
	deadline time.Time
	cancel   func()
	pauses   int  // those of the model when its turn began
	inOutage bool // its turn began in an outage
	composed bool

	// The email's goroutine announces these, and then waits for reply or ends.
	asks   string // "probe", "compose", "deliver", "nothing" at the end, or empty while it waits for a turn
	result error
	reply  chan error
}

// pacerWorld is the email server of a Pacer.
type pacerWorld struct {
	*rapid.T
	pacer              *Pacer
	metrics            *prometheus.Registry
	model              serverModel
	waiting, connected []*pacedEmail
	announcements      chan func() // each updates an email; only the test's goroutine calls them
	ended              <-chan struct{}
	emails             int
}

func newPacerWorld(t *rapid.T) *pacerWorld {
	w := &pacerWorld{T: t, metrics: prometheus.NewRegistry(), announcements: make(chan func())}
	w.ended = t.Context().Done()
	w.model = serverModel{refused: map[string]bool{}, connections: 64}
	monitor := dependency.NewMonitor(slog.New(slog.DiscardHandler))
	w.metrics.MustRegister(monitor.Collectors()...)
	w.pacer = NewPacer(w, monitor)
	return w
}

type emailKey struct{}

func (w *pacerWorld) Probe(ctx context.Context) error              { return w.ask(ctx, "probe") }
func (w *pacerWorld) Deliver(ctx context.Context, _ Message) error { return w.ask(ctx, "deliver") }

func (w *pacerWorld) ask(ctx context.Context, what string) error {
	e := ctx.Value(emailKey{}).(*pacedEmail)
	w.announce(e, what, nil)
	select {
	case err := <-e.reply:
		return err
	case <-ctx.Done():
		return errUnreachable // as SMTP reports a connection that was cut
	}
}

func (w *pacerWorld) announce(e *pacedEmail, what string, result error) {
	update := func() {
		e.asks = what
		e.result = result
	}
	select {
	case w.announcements <- update:
	case <-w.ended:
	}
}

// settle takes announcements until every email waits for a reply or for time to pass.
func (w *pacerWorld) settle() {
	for {
		synctest.Wait()
		select {
		case update := <-w.announcements:
			update()
		default:
			return
		}
	}
}

func (w *pacerWorld) queue(priority holdfast.EmailPriority, to string) {
	w.wait(time.Microsecond) // so that no deadline coincides with the end of a pause
	w.emails++
	e := &pacedEmail{to: to, priority: priority, deadline: time.Now().Add(3 * time.Second), reply: make(chan error)}
	e.name = fmt.Sprintf("email %d (priority %d, to %s)", w.emails, priority, to)
	if priority == holdfast.EmailInteractive {
		e.deadline = time.Now().Add(time.Minute)
	}
	ctx, cancel := context.WithCancel(context.WithValue(w.Context(), emailKey{}, e))
	e.cancel = cancel
	go func() {
		result := w.pacer.send(ctx, priority, func() (*Message, error) {
			return new(messageTo(to)), w.ask(ctx, "compose")
		})
		w.announce(e, "nothing", result)
	}()
	w.waiting = append(w.waiting, e)
	w.compare()
}

// wait lets time pass, and compares whenever an email moves or should move.
func (w *pacerWorld) wait(d time.Duration) {
	for end := time.Now().Add(d); time.Now().Before(end); {
		next := time.Until(end)
		if pause := time.Until(w.model.pauseEnd()); pause > 0 {
			next = min(next, pause)
		}
		select {
		case <-time.After(next):
		case update := <-w.announcements:
			update()
		}
		w.compare()
	}
}

// answer ends the turn of a connected email with a result.
func (w *pacerWorld) answer(e *pacedEmail, result error) {
	w.wait(time.Microsecond)
	w.connected = slices.DeleteFunc(w.connected, func(other *pacedEmail) bool { return other == e })
	isOfServer := result == errRateLimit || result == errUnreachable
	if e.composed && result == errCompose {
		result = nil
	}
	w.Logf("%s gets: %v", e.name, result)
	switch {
	case e.inOutage && isOfServer:
		w.reply(e, "probe", result)
	case e.inOutage:
		w.reply(e, "probe", nil)
		fallthrough
	default:
		w.composeAndDeliver(e, result)
	}
	if result != errCompose && result != context.Canceled && e.pauses == w.model.pauses {
		w.model.learn(e.to, result)
	}
	if result == nil {
		w.model.accepted++
	}
	isPersonWaiting := e.priority == holdfast.EmailInteractive
	switch {
	case result == context.Canceled && e.asks == "nothing" && e.result != nil:
	case isOfServer && !(isPersonWaiting && (e.inOutage || result == errUnreachable)):
		w.waiting = append(w.waiting, e)
	case e.asks != "nothing" || e.result != result:
		w.Fatalf("%s asks for %q and has the result %v, want it to end with %v", e.name, e.asks, e.result, result)
	}
	w.compare()
	w.compareAlert()
}

func (w *pacerWorld) composeAndDeliver(e *pacedEmail, result error) {
	if result == errCompose {
		w.reply(e, "compose", result)
		return
	}
	if !e.composed {
		e.composed = true
		w.reply(e, "compose", nil)
	}
	w.reply(e, "deliver", result)
}

func (w *pacerWorld) reply(e *pacedEmail, to string, result error) {
	if e.asks != to {
		w.Fatalf("%s asks for %q, want %q", e.name, e.asks, to)
	}
	e.asks = ""
	if result == context.Canceled {
		e.cancel()
	} else {
		e.reply <- result
	}
	w.settle()
}

// compare checks that each waiting email has begun its turn, has been postponed or still waits, as the model says.
func (w *pacerWorld) compare() {
	w.settle()
	m := &w.model
	now := time.Now()
	var left []*pacedEmail
	for _, e := range w.waiting {
		isFirst := !slices.ContainsFunc(left, func(other *pacedEmail) bool { return other.priority <= e.priority })
		hasRoom := len(w.connected) < m.connections && !now.Before(m.pauseEnd())
		mayBegin := m.isExempt(e.priority) || isFirst && hasRoom
		lastGap := m.mayPaceUntil.Sub(m.failingSince) >> 16 // it may have begun just before the pacing ends
		mayBePaced := !m.isExempt(e.priority) && m.cause == nil && now.Before(m.mayPaceUntil.Add(lastGap))
		postponed, isPostponed := errors.AsType[*payment.Postponed](e.result)
		switch {
		case !now.Before(e.deadline):
			if !isPostponed || postponed.Outage != m.outage {
				w.Fatalf("%s has the result %v, want it postponed with the outage %v", e.name, e.result, m.outage)
			}
		case e.asks == "nothing":
			w.Fatalf("%s has ended with %v, %v before its deadline", e.name, e.result, e.deadline.Sub(now))
		case e.asks != "" && !mayBegin:
			w.Fatalf("%s has begun beside %d others, want it to wait: %+v", e.name, len(w.connected), m)
		case e.asks != "":
			e.pauses = m.pauses
			e.inOutage = m.outage != nil
			w.connected = append(w.connected, e)
		case mayBegin && !mayBePaced:
			w.Fatalf("%s waits, want it to begin beside %d others: %+v", e.name, len(w.connected), m)
		default:
			left = append(left, e)
		}
	}
	slices.SortStableFunc(left, func(a, b *pacedEmail) int { return cmp.Compare(a.priority, b.priority) })
	w.waiting = left
}

func (w *pacerWorld) compareAlert() {
	families, err := w.metrics.Gather()
	if err != nil {
		w.Fatal(err)
	}
	isFailing := false
	for _, family := range families {
		if family.GetName() == "holdfast_dependency_failing" {
			isFailing = family.GetMetric()[0].GetGauge().GetValue() == 1
		}
	}
	if want := time.Now().Before(w.model.alertUntil); isFailing != want {
		w.Fatalf("the metric says that the server fails: %t, want %t: %+v", isFailing, want, w.model)
	}
}
