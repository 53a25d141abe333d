package dst

import (
	"context"
	"errors"
	"log/slog"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/fsm"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/command"
	"github.com/holdfast-db/holdfast/internal/frontend/settlement"
	"github.com/holdfast-db/holdfast/internal/outbox"
	"github.com/holdfast-db/holdfast/internal/payment"
)

// worker simulates a payment worker process. It fetches pending tasks (effects), such as captures and refunds, from the
// leader, and executes them with the real code of package settlement.
type worker struct {
	sim             *simulation
	name            string
	random          *rand.Rand
	client          *clusterClient
	inFlightEffects []holdfast.EffectID
	coroutines      []*coroutine
	pollNumber      uint64
	dead            bool
	dieIn           int // calls of maybeDie left before the worker crashes; 0: never
	// rateLimited is set when the provider rate-limits a request. The worker tells the leader when it next asks for
	// permission to call the provider.
	rateLimited   bool
	spareBudget   *payment.RateBudget // a small rate limit of the worker's own, used while there is no leader
	spareBudgetAt time.Duration       // when spareBudget was last refilled
}

// These constants mirror those of package settlement.
const (
	pollEvery          = 200 * time.Millisecond
	inFlightEffectsMax = 16
	errorPause         = time.Second
	webhookTimeout     = 4 * time.Second
	permitRetryPause   = 50 * time.Millisecond
	spareBudgetAfter   = time.Second
)

// providerLimits are deliberately low, so that the simulation exercises rate limiting.
var providerLimits = payment.RateLimits{ReadsPerSecond: 8, WritesPerSecond: 8, Burst: time.Second}

// startWorker starts a simulated payment worker. A restarted worker keeps its name. Pass a different incarnation for
// each restart, so that the new worker gets different random numbers.
func (sim *simulation) startWorker(index int, incarnation uint64) {
	wk := &worker{sim: sim, name: "settle" + string(rune('a'+index)), random: newRandom(sim.plan.Seed, 1<<33+uint64(index)<<16+incarnation),
		spareBudget: payment.NewRateBudget(payment.RateLimits{ReadsPerSecond: 1, WritesPerSecond: 1}), spareBudgetAt: sim.now}
	wk.client = sim.newClusterClient(wk.name, uint64(index)<<16+incarnation)
	sim.workers[index] = wk
	sim.after(time.Duration(wk.random.IntN(200))*time.Millisecond, wk.poll)
}

// maybeDie marks a point at which the worker can crash. It decrements the counter dieIn, and kills the worker when the
// counter reaches zero.
func (wk *worker) maybeDie(co *coroutine) {
	if wk.dieIn == 0 {
		return
	}
	if wk.dieIn--; wk.dieIn == 0 {
		wk.die()
		co.die()
	}
}

// die simulates a crash of the worker, which ends everything that it was doing.
func (wk *worker) die() {
	if wk.dead {
		return
	}
	wk.dead, wk.client.dead = true, true
	wk.sim.trace("worker dies", wk.name, uint64(len(wk.inFlightEffects)), 0)
	for _, co := range wk.coroutines {
		co.kill()
	}
}

func (wk *worker) spawn(random *rand.Rand, body func(co *coroutine)) {
	wk.coroutines = slices.DeleteFunc(wk.coroutines, func(co *coroutine) bool { return co.finished })
	wk.coroutines = append(wk.coroutines, wk.sim.spawn(random, body))
}

// poll periodically asks the leader for pending tasks, such as captures and refunds.
func (wk *worker) poll() {
	if wk.dead {
		return
	}
	sim := wk.sim
	sim.after(pollEvery+time.Duration(wk.random.IntN(50))*time.Millisecond, wk.poll)
	s := sim.shard
	if s.leader < 0 || !s.serving || s.isolated || sim.faultHits(LostRequests, wk.random) {
		return
	}
	wk.pollNumber++
	m := s.members[s.leader]
	kinds := uint32(1<<holdfast.EffectCheckStatus | 1<<holdfast.EffectCapture | 1<<holdfast.EffectVoid | 1<<holdfast.EffectRefund)
	given := m.leases.LeaseDueEffects(s.machine, m.monotonicOffset+sim.now, outbox.LeaseRequest{Worker: wk.name, Sequence: wk.pollNumber, Account: accountID, Mode: holdfast.ModeTest,
		KindsMask: kinds, NewLeasesMax: inFlightEffectsMax - len(wk.inFlightEffects), InProgress: wk.inFlightEffects})
	sim.checker.checkLeases(sim, m)
	if len(given) == 0 || sim.faultHits(LostAnswers, wk.random) {
		return
	}
	sim.after(sim.networkDelay(wk.random), func() {
		for _, e := range given {
			if !wk.dead && !slices.Contains(wk.inFlightEffects, e.ID) {
				wk.inFlightEffects = append(wk.inFlightEffects, e.ID)
				wk.spawn(sim.randomFor(randomPart(e.Hold)+uint64(e.Attempt)<<8+uint64(e.Kind)), func(co *coroutine) { wk.execute(co, e) })
			}
		}
	})
}

// execute carries out one effect, such as a capture or refund. Its requests time out when the worker's lease on the
// effect expires.
func (wk *worker) execute(co *coroutine, e fsm.EffectView) {
	sim := wk.sim
	co.deadline = sim.now + outbox.LeaseTTL
	sim.trace("effect "+e.Kind.String(), wk.name, uint64(e.ID), uint64(e.Attempt))
	wk.maybeDie(co)
	if err := wk.executor(co).Execute(sim.ctx, clientEffect(e), clusterIdentity); err != nil {
		co.sleep(errorPause)
	}
	wk.inFlightEffects = slices.DeleteFunc(wk.inFlightEffects, func(id holdfast.EffectID) bool { return id == e.ID })
}

// onWebhook processes a webhook in a new coroutine. When the coroutine ends, it calls answer: with true to acknowledge
// the webhook, or with false if the provider must resend it.
func (wk *worker) onWebhook(stored *storedPayment, webhook payment.WebhookEvent, answer func(acknowledged bool)) {
	acknowledged := wk.sim.bug == WebhookAcknowledgedEarly
	wk.spawn(wk.sim.randomFor(randomPart(stored.Key.Hold)+uint64(stored.Key.Attempt)<<8), func(co *coroutine) {
		co.onEnd = func() { answer(acknowledged) }
		co.deadline = wk.sim.now + webhookTimeout
		wk.sim.trace("webhook", wk.name, uint64(webhook.Kind), 0)
		err := wk.executor(co).HandleWebhook(wk.sim.ctx, webhook)
		acknowledged = wk.sim.bug == WebhookAcknowledgedEarly || err == nil || errors.Is(err, settlement.ErrForeignPayment)
	})
}

// executor returns a real settlement.Executor, connected to the simulated cluster and provider.
func (wk *worker) executor(co *coroutine) *settlement.Executor {
	sim := wk.sim
	return &settlement.Executor{
		Cluster: &settlementClient{co: co, client: wk.client}, Provider: &providerClient{co: co, provider: sim.provider}, Stats: &sim.stats, Log: discardLogger, Now: sim.wallClock,
		ProviderAccountID: func(context.Context) (string, error) { return accountID, nil },
		ClusterIdentity:   func(context.Context, holdfast.ShardID) (client.ClusterIdentity, error) { return clusterIdentity, nil },
		CallProvider: func(ctx context.Context, class payment.PriorityClass, _ string, call func(context.Context) error) error {
			wk.maybeDie(co)
			if err := wk.awaitPermit(co, class); err != nil {
				return err
			}
			err := call(ctx)
			if payment.KindOf(err) == payment.RateLimited {
				wk.rateLimited = true
			}
			wk.maybeDie(co)
			return err
		},
		SendCommand: func(ctx context.Context, _ string, send func(context.Context) error) error {
			wk.maybeDie(co)
			err := send(ctx)
			wk.maybeDie(co)
			return err
		},
	}
}

var (
	discardLogger   = slog.New(slog.DiscardHandler)
	clusterIdentity = client.ClusterIdentity{Cluster: clusterName}
)

// awaitPermit waits until the leader's rate limiter allows one call to the provider. If there is no leader for
// spareBudgetAfter, it uses the worker's own small rate limit, spareBudget, instead.
func (wk *worker) awaitPermit(co *coroutine, class payment.PriorityClass) error {
	sim := wk.sim
	began := sim.now
	for co.deadline == 0 || sim.now < co.deadline {
		var want, given payment.Permits
		want[class] = 1
		if s := sim.shard; s.leader >= 0 && s.serving {
			m := s.members[s.leader]
			given = m.budgets.Grant(m.monotonicOffset+sim.now, outbox.PermitRequest{Account: accountID, Limits: providerLimits, Want: want, RateLimited: wk.rateLimited}).Permits
			wk.rateLimited = false
		} else if sim.now-began > spareBudgetAfter {
			wk.spareBudget.Refill(sim.now - wk.spareBudgetAt)
			wk.spareBudgetAt = sim.now
			given = wk.spareBudget.Grant(want)
		}
		if given[class] > 0 {
			sim.checker.onPermit(sim)
			return nil
		}
		co.sleep(permitRetryPause)
	}
	return &payment.Error{Kind: payment.RateLimited, Op: class.String(), Message: "no permit from the provider's rate budget in time; nothing was sent"}
}

// clientEffect converts the state machine's view of an effect to a client.Effect.
func clientEffect(e fsm.EffectView) client.Effect {
	x := client.Effect{ID: e.ID, Event: client.EventRef{ID: e.Event, Shard: shardID}, Kind: e.Kind, Hold: e.Hold, Attempt: e.Attempt, Payment: e.Payment,
		Amount: holdfast.Money{Currency: e.Amount.Currency}, Total: e.Amount, CaptureMethod: e.Capture, StartedAt: time.UnixMilli(e.StartedMs), RestoreEpoch: e.RestoreEpoch,
		RefundedMinor: e.Refunded, NotBefore: e.NotBefore, BlocksSeats: e.BlocksSeats, Tries: e.Tries, Code: e.Code}
	if e.Kind == holdfast.EffectCapture || e.Kind == holdfast.EffectRefund {
		x.Amount = e.Amount
	}
	return x
}

// settlementClient implements settlement.Cluster. It sends the commands of one coroutine to the simulated shard.
type settlementClient struct {
	co     *coroutine
	client *clusterClient
}

var _ settlement.Cluster = (*settlementClient)(nil)

// submit sends a command. Like the real client, it returns an error if the shard refuses the command.
func (sc *settlementClient) submit(cmd command.Command) (command.Result, error) {
	r := request{}
	result, failure := sc.client.submit(sc.co, &r, cmd)
	if failure != nil {
		return result, failure
	}
	if result.Outcome != holdfast.OK {
		return result, &client.Refusal{Outcome: result.Outcome, Command: cmd.Head().ID}
	}
	return result, nil
}

func (sc *settlementClient) Locate(_ context.Context, event client.EventRef) (client.EventRef, error) {
	if event.ID != eventID {
		return event, &holdfast.Error{Kind: holdfast.NotFound}
	}
	return client.EventRef{ID: eventID, Shard: shardID}, nil
}

func (sc *settlementClient) Sell(_ context.Context, req client.SellRequest) (client.Order, error) {
	result, err := sc.submit(&command.Sell{Hold: req.Hold, SaleKind: req.SaleKind, Attempt: req.Attempt, Amount: req.Amount, Payment: req.Payment, Mode: req.Mode, Account: req.Account,
		CaptureBeforeMs: max(req.CaptureBefore.UnixMilli(), 0)})
	if err != nil {
		return client.Order{}, err
	}
	return client.Order{ID: req.Hold.Order(), Event: req.Event, Amount: req.Amount, SaleKind: req.SaleKind, Payment: req.Payment, Attempt: req.Attempt, State: result.OrderState}, nil
}

func (sc *settlementClient) ReportPaymentFailure(_ context.Context, req client.AttemptRef) error {
	_, err := sc.submit(&command.FailPayment{Hold: req.Hold, Attempt: req.Attempt, Payment: req.Payment})
	return err
}

func (sc *settlementClient) ReportUnmatchedPayment(_ context.Context, req client.UnmatchedPayment) error {
	_, err := sc.submit(&command.ReportUnmatchedPayment{Hold: req.Hold, Attempt: req.Attempt, Payment: req.Payment, Amount: req.Amount, Captured: req.Captured, Mode: req.Mode, Account: req.Account})
	return err
}

func (sc *settlementClient) ReportRefunds(_ context.Context, req client.RefundReport) error {
	_, err := sc.submit(&command.ReportRefunds{Payment: req.Payment, Refunded: req.Refunded, RecordedMinor: req.RecordedMinor, ErrorCode: req.Code[:min(len(req.Code), command.ErrorCodeBytesMax)]})
	return err
}

func (sc *settlementClient) GetOrder(_ context.Context, event client.EventRef, id holdfast.OrderID, _ ...client.ReadOption) (client.Order, error) {
	s := sc.client.sim.shard
	if s.leader < 0 || !s.serving {
		return client.Order{}, &holdfast.Error{Kind: holdfast.Unavailable}
	}
	o, ok := s.machine.Order(id)
	if !ok {
		return client.Order{}, &holdfast.Error{Kind: holdfast.NotFound}
	}
	return client.Order{ID: id, Event: event, Payment: o.Payment, CapturedMinor: o.Ledger.Captured, RefundedMinor: o.Ledger.Refunded, State: o.State}, nil
}

func (sc *settlementClient) ReportDispute(_ context.Context, req client.DisputeRequest) error {
	_, err := sc.submit(&command.Dispute{Payment: req.Payment, State: req.State, Amount: req.Amount})
	return err
}

func (sc *settlementClient) ReportEffect(_ context.Context, req client.EffectReport) error {
	_, err := sc.submit(&command.AckEffect{Effect: req.Effect, Result: req.Result, Payment: req.Payment, Amount: req.Amount, ErrorCode: req.Code[:min(len(req.Code), command.ErrorCodeBytesMax)]})
	return err
}
