package workload

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"sync"
	"time"

	"google.golang.org/grpc"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/office/eventplan"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
	"github.com/holdfast-db/holdfast/jepsen/internal/history"
)

// Workload is one pattern of client behaviour, such as buyers competing for the same seats.
type Workload struct {
	Name string
	// Start creates the event and starts the clients. They run for e.Length, or until e.Stop is closed.
	Start     func(ctx context.Context, e *Env) (Job, error)
	NeedsShop bool // the workload needs frontends and a payment provider
	// RunsFirst is true if the workload disturbs whole shards. It then runs alone, once on each new cluster.
	RunsFirst bool
}

// Job is a running workload.
type Job interface {
	// Wait waits until all clients have finished.
	Wait()
	// Finish reads the final state and returns the history. Call it after all faults are healed. It returns an error if
	// a client got an answer that can never be right, or if the final state was not reached or could not be read.
	Finish(ctx context.Context) (*history.History, error)
}

// Restorable is a Job that can go on after its cluster was restored from a backup.
type Restorable interface {
	// Resume does what an operator must do before sales resume, resumes them, and starts new clients. Call Finish first.
	Resume(ctx context.Context, e *Env) (Job, error)
}

func All() []Workload {
	return []Workload{
		seats, expiry, bestAvailable, generalAdmission, limits, swaps, organizer, watch, personalData, queueWorkload,
		checkout, boxOffice, exchanges, directSale, door, eventLife, pairs, ballots, staff, vouchers, seasons, wholeShards,
	}
}

// Env holds the connections and settings that a workload needs to run.
type Env struct {
	Client      *client.Client
	Seed        uint64
	Round       int           // counts the runs of a workload on one cluster; makes event names unique
	Began       time.Time     // all instants in the history count from here
	Length      time.Duration // how long the clients send requests
	Intensity   float64       // scales the request rate; 1 is the workload's normal rate
	AnswerTimes *AnswerTimes  // collects the time of each answer; may be nil
	Shop        *Shop         // nil if no workload needs frontends
	// Shards is the number of shards that the cluster has after the workload "shards" has added its one.
	Shards int
	// Members maps each node's name to its client address, for requests to one specific node.
	Members     map[string]string
	DialOptions []grpc.DialOption // for connections to Members
	// ConnectAs returns a client that sends a user's token. The caller must close it.
	ConnectAs func(holdfast.User) (*client.Client, error)
	// AdvanceQueue calls visitors in a cluster whose leaders do not. It is nil otherwise.
	AdvanceQueue func(event holdfast.EventRef, count int)
	// Stop is an optional channel. Closing it ends the clients early.
	Stop <-chan struct{}
}

// shouldStop reports whether the clients should stop sending requests.
func (e *Env) shouldStop() bool {
	select {
	case <-e.Stop:
		return true
	default:
		return e.now() >= e.Length
	}
}

// rest sleeps for a time, or longer at a lower intensity. It returns early if the workload ends.
func (e *Env) rest(length time.Duration) {
	timer := time.NewTimer(min(time.Duration(float64(length)/max(e.Intensity, 0.01)), e.Length-e.now()))
	defer timer.Stop()
	select {
	case <-timer.C:
	case <-e.Stop:
	}
}

func (e *Env) now() time.Duration { return time.Since(e.Began) }

// AnswerTimes collects the times at which the cluster answered batches of commands. It is safe for concurrent use.
type AnswerTimes struct {
	mu      sync.Mutex
	answers map[holdfast.ShardID]history.AnswerTimes
}

func (l *AnswerTimes) add(shard holdfast.ShardID, at time.Duration) {
	if l == nil {
		return
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.answers == nil {
		l.answers = map[holdfast.ShardID]history.AnswerTimes{}
	}
	l.answers[shard] = append(l.answers[shard], at)
}

// Answers returns the answer times recorded so far: a sorted list for each shard that has answered.
func (l *AnswerTimes) Answers() (byShard []history.AnswerTimes) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, answers := range l.answers {
		byShard = append(byShard, slices.Sorted(slices.Values(answers)))
	}
	return byShard
}

// eventLoad is the state that every workload needs: its event, its running clients and their recorded operations.
type eventLoad struct {
	*Env
	head     history.Head
	event    holdfast.EventRef
	recorder history.Recorder
	clients  sync.WaitGroup

	mu           sync.Mutex
	clientErrors []error // answers that are wrong in any state, such as success for an invalid command
	fullReads    []history.FullRead
}

const (
	price    = 5000
	currency = "eur"
	// retriesMax bounds how often a command with an unknown outcome is repeated. Each try takes up to the client's
	// timeout.
	retriesMax = 3
)

// openEvent creates an event and opens its sale.
func openEvent(ctx context.Context, e *Env, name string, spec eventspec.Spec) (*eventLoad, error) {
	spec.Name = fmt.Sprintf("%s-%d-%d", name, e.Seed, e.Round)
	spec.Title = name
	spec.Currency = currency
	if len(spec.Tiers) == 0 {
		spec.Tiers = []eventspec.Tier{{Name: "all", PriceMinor: price}}
	}
	applied, err := eventplan.Put(ctx, e.Client, spec)
	if err != nil {
		return nil, err
	}
	if err := conn.Of(e.Client).Send(ctx, applied.EventRef, &command.SetSale{State: holdfast.SaleOpen}); err != nil {
		return nil, err
	}
	r := spec.HoldRules.WithDefaults()
	c := &eventLoad{Env: e, event: applied.EventRef, head: history.Head{
		Workload:      name,
		Seed:          e.Seed,
		Began:         e.Began,
		Length:        e.Length,
		Layout:        layoutOf(spec),
		ManyHolds:     r.ManyOpenHolds,
		SeatsPerBuyer: int(r.SeatsPerBuyer),
		HoldTTL:       milliseconds(r.HoldTTLMs),
		PayWindow:     milliseconds(r.PayWindowMs),
		CoolDown:      milliseconds(r.CoolDownMs),
		Extension:     milliseconds(r.ExtensionMs),
		Price:         spec.Tiers[0].PriceMinor,
	}}
	if r.SkipCoolDown {
		c.head.CoolDown = 0
	}
	return c, nil
}

func milliseconds(n uint32) time.Duration { return time.Duration(n) * time.Millisecond }

// layoutOf lists an event's rows and general admission sections, with the range of seat indexes that each covers.
func layoutOf(spec eventspec.Spec) (layout history.Layout) {
	first := holdfast.SeatIndex(0)
	add := func(count int, section int, tier holdfast.TierIndex, general bool) {
		layout = append(layout, history.UnitBlock{
			First:   first,
			Count:   count,
			Section: holdfast.SectionIndex(section),
			Tier:    tier,
			General: general,
		})
		first += holdfast.SeatIndex(count)
	}
	for i, s := range spec.Sections {
		for _, row := range s.Rows {
			tier := row.Tier.Or(s.Tier.Index())
			add(int(row.Seats), i, tier, false)
		}
		if s.Capacity > 0 {
			add(int(s.Capacity), i, s.Tier.Index(), true)
		}
	}
	return layout
}

// rows returns n rows of 100 seats each.
func rows(n int) (all []eventspec.Row) {
	for i := range n {
		all = append(all, eventspec.Row{Label: fmt.Sprint(i + 1), First: 1, Seats: 100})
	}
	return all
}

// rulesWithoutExpiry returns event rules with such long deadlines that no hold expires during the run.
func rulesWithoutExpiry() eventspec.HoldRules {
	return eventspec.HoldRules{
		HoldTTLMs:    eventspec.DurationMsMax,
		PayWindowMs:  eventspec.DurationMsMax,
		SkipCoolDown: true,
	}
}

// A loadClient is one of the simulated clients that send a workload's commands.
type loadClient struct {
	*eventLoad
	number     int
	random     *rand.Rand
	buyerCount uint64
	results    []conn.Result
	unresolved []request // requests with an unknown outcome
}

func (c *eventLoad) startClients(n int, act func(*loadClient)) {
	for i := range n {
		lc := &loadClient{
			eventLoad: c,
			number:    i + 1,
			random:    rand.New(rand.NewPCG(c.Seed, uint64(c.Round)<<32|uint64(i))),
		}
		c.clients.Go(func() {
			for !lc.shouldStop() {
				act(lc)
			}
			lc.resolve()
		})
	}
}

func (c *eventLoad) Wait() { c.clients.Wait() }

// pause sleeps for a random time. It returns early if the workload ends.
func (lc *loadClient) pause(mean time.Duration) {
	lc.rest(time.Duration(lc.random.ExpFloat64() * float64(mean)))
}

func (lc *loadClient) newBuyer() (id holdfast.BuyerID) {
	lc.buyerCount++
	binary.BigEndian.PutUint64(id[:], uint64(lc.number))
	binary.BigEndian.PutUint64(id[8:], lc.buyerCount)
	return id
}

// amount returns the price that the shard quoted for a hold.
func amount(h *history.Operation) holdfast.Money {
	return holdfast.Money{AmountMinor: h.Amount, Currency: currency}
}

// The hold method sends n hold requests in one batch, and returns those that succeeded. The draw callback generates
// each request.
func (lc *loadClient) hold(n int, draw func() request) []history.Operation {
	requests := make([]request, n)
	for i := range requests {
		requests[i] = draw()
	}
	return slices.DeleteFunc(lc.do(requests...), func(h history.Operation) bool { return h.Outcome != holdfast.OK })
}

// The do method sends requests in one batch and records their outcomes. It retries requests with unknown outcomes under
// the same ids, and does not record requests that were never attempted. Occasionally it resends an answered batch, to
// check deduplication.
func (lc *loadClient) do(requests ...request) []history.Operation {
	if len(requests) == 0 {
		return nil
	}
	operations := make([]history.Operation, len(requests))
	cmds := make([]command.Command, len(requests))
	for i, r := range requests {
		operations[i] = r.Operation
		cmds[i] = r.cmd
	}
	call := lc.now()
	maybeExecuted := false
	for try := 0; ; try++ {
		ctx, cancel := context.WithTimeout(context.Background(), 5*time.Second)
		results, err := conn.Of(lc.Client).SubmitBatch(ctx, lc.event, cmds, lc.results)
		cancel()
		switch {
		case err == nil && maybeExecuted && results[0].Outcome == holdfast.CommandExpired:
			// The command's id has expired. That answer does not say whether an earlier try took effect, so the outcome
			// stays unknown.
		case err == nil:
			lc.results = results
			for i := range operations {
				lc.setIdentity(&operations[i], cmds[i], call)
				lc.applyResult(&operations[i], &results[i])
				lc.recorder.Add(operations[i])
			}
			lc.AnswerTimes.add(lc.event.Shard, lc.now())
			if lc.random.IntN(100) == 0 {
				lc.resend(operations, cmds)
			}
			if h := &operations[0]; h.Kind == history.Hold && h.Outcome == holdfast.OK && lc.random.IntN(4) == 0 {
				lc.sendInvalid(h)
			}
			return operations
		case errors.Is(err, holdfast.Unknown):
			maybeExecuted = true
		case !errors.Is(err, holdfast.Unavailable) && !errors.Is(err, holdfast.Overloaded):
			lc.addError(fmt.Errorf("client %d: %w", lc.number, err))
		}
		if !maybeExecuted {
			lc.pause(20 * time.Millisecond)
			return nil
		}
		if try == retriesMax {
			for i := range operations {
				lc.setIdentity(&operations[i], cmds[i], call)
				lc.unresolved = append(lc.unresolved, request{operations[i], cmds[i]})
			}
			return nil
		}
	}
}

// resend sends an already answered batch again, and checks that it gets the same outcomes.
func (lc *loadClient) resend(operations []history.Operation, cmds []command.Command) {
	ctx, cancel := context.WithTimeout(context.Background(), time.Second)
	defer cancel()
	results, err := conn.Of(lc.Client).SubmitBatch(ctx, lc.event, cmds, nil)
	if err != nil {
		return // without an answer there is nothing to compare
	}
	for i := range results {
		if r := &results[i]; r.Outcome != operations[i].Outcome && r.Outcome != holdfast.CommandExpired ||
			r.Outcome == operations[i].Outcome && !r.Repeated {
			lc.addError(fmt.Errorf("client %d: %s was answered %s, and when repeated %s (marked as repeated: %v)",
				lc.number, operations[i].Command, operations[i].Outcome, r.Outcome, r.Repeated))
		}
	}
}

func (lc *loadClient) applyResult(o *history.Operation, r *conn.Result) {
	o.Return = lc.now()
	o.Outcome = r.Outcome
	o.Repeated = r.Repeated
	o.Unavailable = clone(r.Unavailable)
	o.Deadline = r.Deadline
	o.LogPosition = r.LogPosition
	o.Amount = r.Amount.AmountMinor
	if o.Selection != nil && r.Outcome == holdfast.OK {
		o.Seats = clone(r.Seats)
	}
}

// clone copies a list of seats from a result, because the client library reuses the result's memory.
func clone(seats []holdfast.SeatIndex) []holdfast.SeatIndex {
	return append([]holdfast.SeatIndex(nil), seats...)
}

// setIdentity fills in the operation's client number, call time and command id. A new hold has the same id as the
// command that creates it.
func (lc *loadClient) setIdentity(o *history.Operation, cmd command.Command, call time.Duration) {
	o.Client = lc.number
	o.Call = call
	o.Command = cmd.Head().ID
	if o.Kind == history.Hold {
		o.Hold = holdfast.HoldID(o.Command)
	}
}

// resolveTimeout limits how long a client retries its unanswered commands when the workload ends.
const resolveTimeout = 15 * time.Second

// resolve retries, one by one, the operations whose outcome is unknown. If a retry fails too, the history records the
// outcome as unknown.
func (lc *loadClient) resolve() {
	ctx, cancel := context.WithTimeout(context.Background(), resolveTimeout)
	defer cancel()
	for _, d := range lc.unresolved {
		results, err := conn.Of(lc.Client).SubmitBatch(ctx, lc.event, []command.Command{d.cmd}, nil)
		// CommandExpired does not reveal whether an earlier try took effect, so the outcome then stays unknown.
		if err == nil && results[0].Outcome != holdfast.CommandExpired {
			lc.applyResult(&d.Operation, &results[0])
		}
		lc.recorder.Add(d.Operation)
	}
	lc.unresolved = nil
}

func (c *eventLoad) addError(err error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.clientErrors = append(c.clientErrors, err)
}

// read does a linearizable read of the given seats and records it in the history.
func (lc *loadClient) read(seats []holdfast.SeatIndex) {
	o := history.Operation{Client: lc.number, Kind: history.Read, Seats: seats, Call: lc.now()}
	ctx, cancel := context.WithTimeout(context.Background(), 5*time.Second)
	defer cancel()
	m, err := lc.Client.Seats(ctx, lc.event)
	if err != nil {
		return // a failed read has no effect, so it is left out of the history
	}
	o.Return = lc.now()
	o.Outcome = holdfast.OK
	o.LogPosition = m.LogPosition
	for _, s := range o.Seats {
		o.States = append(o.States, m.States[s])
	}
	lc.recorder.Add(o)
}

// readAll reads all seats. If stale is set, a node that is behind may answer.
func (lc *loadClient) readAll(stale bool) {
	s := history.FullRead{Client: lc.number, Call: lc.now(), Stale: stale}
	var opts []client.ReadOption
	if stale {
		opts = append(opts, client.AllowStale())
	}
	ctx, cancel := context.WithTimeout(context.Background(), 5*time.Second)
	defer cancel()
	m, err := lc.Client.Seats(ctx, lc.event, opts...)
	if err != nil {
		return
	}
	s.Return = lc.now()
	s.Revision = m.Revision
	s.LogPosition = m.LogPosition
	s.States = m.States
	lc.mu.Lock()
	defer lc.mu.Unlock()
	lc.fullReads = append(lc.fullReads, s)
}

// Finish reads the final seat states and orders, and returns the complete history.
func (c *eventLoad) Finish(ctx context.Context) (*history.History, error) {
	h := &history.History{Head: c.head, Operations: c.recorder.Operations(), FullReads: c.fullReads}
	if len(c.clientErrors) > 0 {
		return h, errors.Join(c.clientErrors...)
	}
	seats, err := c.Client.Seats(ctx, c.event)
	if err != nil {
		return h, err
	}
	f := &h.Final
	f.Seats = seats.States
	f.Revision = seats.Revision
	f.Clock = seats.LogPosition.Clock
	f.Position = seats.LogPosition
	for o, err := range c.Client.Orders(ctx, c.event) {
		if err != nil {
			return h, err
		}
		f.Orders = append(f.Orders, history.Order{ID: o.ID, Buyer: o.Buyer, Seats: o.Seats,
			Amount: o.Amount.AmountMinor, Captured: o.Ledger.Captured, Refunded: o.Ledger.Refunded,
			ChargedBack: o.Ledger.ChargedBack, Disputed: o.Disputed && o.Ledger.ChargedBack == 0,
			Cancelled: o.State == holdfast.OrderCancelled})
	}
	return h, c.resolveSeats(ctx, h)
}

// resolveSeats fills in missing seats in the history. They are missing if the shard chose the seats for a hold or swap
// and the client never learned which ones it got.
//
// It reads each hold's current seats from the shard. No later command can have changed them, because a client stops
// using a hold once a command for it goes unanswered. If a hold still has its old seats, the swap did not take effect.
func (c *eventLoad) resolveSeats(ctx context.Context, h *history.History) error {
	for i := range h.Operations {
		o := &h.Operations[i]
		if o.Selection == nil || o.Seats != nil || !o.Unknown() && o.Outcome != holdfast.OK {
			continue
		}
		hold, err := c.Client.GetHold(ctx, c.event, o.Hold)
		var refusal *holdfast.Refusal
		switch {
		case err == nil && (o.Kind == history.Hold || !history.SameSeats(hold.Seats, o.PreviousSeats)):
			o.Seats = hold.Seats
		case err == nil:
		case !errors.Is(err, holdfast.NotFound) && !errors.As(err, &refusal):
			return err
		}
	}
	return nil
}
