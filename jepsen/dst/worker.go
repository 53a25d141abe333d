package dst

import (
	"context"
	"errors"
	"log/slog"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/holdfast-db/holdfast"
	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/frontend/settlement"
	"github.com/holdfast-db/holdfast/fsm"
	"github.com/holdfast-db/holdfast/fsm/command"
	"github.com/holdfast-db/holdfast/node/outbox"
	"github.com/holdfast-db/holdfast/payment"
)

// worker simulates a payment worker process. It fetches pending tasks (effects), such as captures and refunds, from the
// leader, and executes them with the real code of package settlement.
type worker struct {
	w               *simulation
	name            string
	random          *rand.Rand
	caller          *clusterClient
	inFlightEffects []holdfast.EffectID
	coroutines      []*coroutine
	pollNumber      uint64
	dead            bool
	dieIn           int // calls of maybeDie left before the worker crashes; 0: never
	// rateLimited is set when the provider rate-limits a request. The worker tells the leader when it next asks for
	// permission to call the provider.
	rateLimited   bool
	spareBudget   *payment.RateBudget
	spareBudgetAt time.Duration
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
var providerLimits = payment.Limits{ReadsPerSecond: 8, WritesPerSecond: 8, Burst: time.Second}

// startWorker starts a worker process. A restarted worker keeps its name. The life argument differs for each restart,
// so that the new process gets different random numbers.
func (w *simulation) startWorker(place int, life uint64) {
	k := &worker{w: w, name: "settle" + string(rune('a'+place)), random: newRandom(w.plan.Seed, 1<<33+uint64(place)<<16+life),
		spareBudget: payment.NewRateBudget(payment.Limits{ReadsPerSecond: 1, WritesPerSecond: 1}), spareBudgetAt: w.now}
	k.caller = w.newCaller(k.name, uint64(place)<<16+life)
	w.workers[place] = k
	w.after(time.Duration(k.random.IntN(200))*time.Millisecond, k.poll)
}

// maybeDie marks a point at which the worker can crash. It counts dieIn down, and kills the worker at zero.
func (k *worker) maybeDie(f *coroutine) {
	if k.dieIn == 0 {
		return
	}
	if k.dieIn--; k.dieIn == 0 {
		k.die()
		f.die()
	}
}

// die ends the process and everything that it was doing.
func (k *worker) die() {
	if k.dead {
		return
	}
	k.dead, k.caller.dead = true, true
	k.w.trace("worker dies", k.name, uint64(len(k.inFlightEffects)), 0)
	for _, f := range k.coroutines {
		f.kill()
	}
}

func (k *worker) spawn(random *rand.Rand, body func(f *coroutine)) {
	k.coroutines = slices.DeleteFunc(k.coroutines, func(f *coroutine) bool { return f.finished })
	k.coroutines = append(k.coroutines, k.w.spawn(random, body))
}

// poll periodically asks the leader for pending tasks, such as captures and refunds.
func (k *worker) poll() {
	if k.dead {
		return
	}
	w := k.w
	w.after(pollEvery+time.Duration(k.random.IntN(50))*time.Millisecond, k.poll)
	s := w.shard
	if s.leader < 0 || !s.serving || s.isolated || w.hits(LostRequests, k.random) {
		return
	}
	k.pollNumber++
	m := s.members[s.leader]
	kinds := uint32(1<<holdfast.EffectCheckStatus | 1<<holdfast.EffectCapture | 1<<holdfast.EffectVoid | 1<<holdfast.EffectRefund)
	given := m.leases.Due(s.machine, m.monotonic+w.now, outbox.Query{Worker: k.name, Number: k.pollNumber, Account: accountID, Mode: holdfast.ModeTest,
		Kinds: kinds, Max: inFlightEffectsMax - len(k.inFlightEffects), InProgress: k.inFlightEffects})
	w.checker.checkLeases(w, m)
	if len(given) == 0 || w.hits(LostAnswers, k.random) {
		return
	}
	w.after(w.networkDelay(k.random), func() {
		for _, e := range given {
			if !k.dead && !slices.Contains(k.inFlightEffects, e.ID) {
				k.inFlightEffects = append(k.inFlightEffects, e.ID)
				k.spawn(w.randomFor(randomPart(e.Hold)+uint64(e.Attempt)<<8+uint64(e.Kind)), func(f *coroutine) { k.execute(f, e) })
			}
		}
	})
}

// execute carries out one effect, such as a capture or refund. Its requests time out when the worker's lease on the
// effect expires.
func (k *worker) execute(f *coroutine, e fsm.EffectView) {
	w := k.w
	f.deadline = w.now + outbox.LeaseTTL
	w.trace("effect "+e.Kind.String(), k.name, uint64(e.ID), uint64(e.Attempt))
	k.maybeDie(f)
	if err := k.executor(f).Handle(w.ctx, clientEffect(e), clusterIdentity); err != nil {
		f.sleep(errorPause)
	}
	k.inFlightEffects = slices.DeleteFunc(k.inFlightEffects, func(id holdfast.EffectID) bool { return id == e.ID })
}

// onWebhook processes a webhook in a new coroutine. When that ends, it calls answer with true if the webhook is
// acknowledged, or with false if the provider must resend it.
func (k *worker) onWebhook(i *storedPayment, h payment.WebhookEvent, answer func(taken bool)) {
	taken := k.w.injected == WebhookAcknowledgedEarly
	k.spawn(k.w.randomFor(randomPart(i.Key.Hold)+uint64(i.Key.Attempt)<<8), func(f *coroutine) {
		f.ended = func() { answer(taken) }
		f.deadline = k.w.now + webhookTimeout
		k.w.trace("webhook", k.name, uint64(h.Kind), 0)
		err := k.executor(f).HandleWebhook(k.w.ctx, h)
		taken = k.w.injected == WebhookAcknowledgedEarly || err == nil || errors.Is(err, settlement.ErrForeignPayment)
	})
}

// executor returns a real settlement.Executor, connected to the simulated cluster and provider.
func (k *worker) executor(f *coroutine) *settlement.Executor {
	w := k.w
	return &settlement.Executor{
		Cluster: &settleClient{f: f, c: k.caller}, Provider: &providerClient{f: f, b: w.provider}, Stats: &w.stats, Log: silent, Now: w.wall,
		Account:  func(context.Context) (string, error) { return accountID, nil },
		Identity: func(context.Context, holdfast.ShardID) (client.ClusterIdentity, error) { return clusterIdentity, nil },
		Call: func(ctx context.Context, class payment.Class, _ string, call func(context.Context) error) error {
			k.maybeDie(f)
			if err := k.awaitPermit(f, class); err != nil {
				return err
			}
			err := call(ctx)
			if payment.KindOf(err) == payment.RateLimited {
				k.rateLimited = true
			}
			k.maybeDie(f)
			return err
		},
		Command: func(ctx context.Context, _ string, send func(context.Context) error) error {
			k.maybeDie(f)
			err := send(ctx)
			k.maybeDie(f)
			return err
		},
	}
}

var (
	silent          = slog.New(slog.DiscardHandler)
	clusterIdentity = client.ClusterIdentity{Cluster: clusterName}
)

// awaitPermit waits until the leader's rate limiter allows one call to the provider. After spareBudgetAfter without a
// leader, it falls back to the worker's own small spareBudget.
func (k *worker) awaitPermit(f *coroutine, class payment.Class) error {
	w := k.w
	began := w.now
	for f.deadline == 0 || w.now < f.deadline {
		var want, given payment.Permits
		want[class] = 1
		if s := w.shard; s.leader >= 0 && s.serving {
			m := s.members[s.leader]
			given = m.budgets.Grant(m.monotonic+w.now, outbox.PermitRequest{Account: accountID, Limits: providerLimits, Want: want, Limited: k.rateLimited}).Permits
			k.rateLimited = false
		} else if w.now-began > spareBudgetAfter {
			k.spareBudget.Refill(w.now - k.spareBudgetAt)
			k.spareBudgetAt = w.now
			given = k.spareBudget.Grant(want)
		}
		if given[class] > 0 {
			w.checker.onPermit(w)
			return nil
		}
		f.sleep(permitRetryPause)
	}
	return &payment.Error{Kind: payment.RateLimited, Op: class.String(), Message: "no permit from the provider's rate budget in time; nothing was sent"}
}

// clientEffect converts the state machine's view of an effect to a client.Effect.
func clientEffect(e fsm.EffectView) client.Effect {
	x := client.Effect{ID: e.ID, Event: client.EventRef{ID: e.Event, Shard: shardID}, Kind: e.Kind, Hold: e.Hold, Attempt: e.Attempt, Payment: e.Payment,
		Amount: holdfast.Money{Currency: e.Amount.Currency}, Total: e.Amount, CaptureMethod: e.Capture, StartedAt: time.UnixMilli(e.BegunMs), RestoreEpoch: e.RestoreEpoch,
		RefundedMinor: e.Refunded, NotBefore: e.NotBefore, BlocksSeats: e.Urgent, Tries: e.Tries, Code: e.Code}
	if e.Kind == holdfast.EffectCapture || e.Kind == holdfast.EffectRefund {
		x.Amount = e.Amount
	}
	return x
}

// settleClient is a settlement.Cluster that sends a coroutine's commands to the simulated shard.
type settleClient struct {
	f *coroutine
	c *clusterClient
}

var _ settlement.Cluster = (*settleClient)(nil)

// submit sends a command, and returns a refusal as an error, as the client does.
func (d *settleClient) submit(cmd command.Command) (command.Result, error) {
	r := request{}
	result, failure := d.c.submit(d.f, &r, cmd)
	if failure != nil {
		return result, failure
	}
	if result.Outcome != holdfast.OK {
		return result, &client.Refusal{Outcome: result.Outcome, Command: cmd.Head().ID}
	}
	return result, nil
}

func (d *settleClient) Locate(_ context.Context, event client.EventRef) (client.EventRef, error) {
	if event.ID != eventID {
		return event, &holdfast.Error{Kind: holdfast.NotFound}
	}
	return client.EventRef{ID: eventID, Shard: shardID}, nil
}

func (d *settleClient) Sell(_ context.Context, q client.SellRequest) (client.Order, error) {
	result, err := d.submit(&command.Sell{Hold: q.Hold, SaleKind: q.SaleKind, Attempt: q.Attempt, Amount: q.Amount, Payment: q.Payment, Mode: q.Mode, Account: q.Account,
		CaptureBeforeMs: max(q.CaptureBefore.UnixMilli(), 0)})
	if err != nil {
		return client.Order{}, err
	}
	return client.Order{ID: q.Hold.Order(), Event: q.Event, Amount: q.Amount, SaleKind: q.SaleKind, Payment: q.Payment, Attempt: q.Attempt, State: result.OrderState}, nil
}

func (d *settleClient) ReportPaymentFailure(_ context.Context, q client.AttemptRef) error {
	_, err := d.submit(&command.FailPayment{Hold: q.Hold, Attempt: q.Attempt, Payment: q.Payment})
	return err
}

func (d *settleClient) ReportUnmatchedPayment(_ context.Context, q client.UnmatchedPayment) error {
	_, err := d.submit(&command.ReportUnmatchedPayment{Hold: q.Hold, Attempt: q.Attempt, Payment: q.Payment, Amount: q.Amount, Captured: q.Captured, Mode: q.Mode, Account: q.Account})
	return err
}

func (d *settleClient) ReportRefunds(_ context.Context, q client.RefundReport) error {
	_, err := d.submit(&command.ReportRefunds{Payment: q.Payment, Refunded: q.Refunded, RecordedMinor: q.RecordedMinor, Code: q.Code[:min(len(q.Code), command.CodeBytesMax)]})
	return err
}

func (d *settleClient) GetOrder(_ context.Context, event client.EventRef, id holdfast.OrderID, _ ...client.ReadOption) (client.Order, error) {
	s := d.c.w.shard
	if s.leader < 0 || !s.serving {
		return client.Order{}, &holdfast.Error{Kind: holdfast.Unavailable}
	}
	o, ok := s.machine.Order(id)
	if !ok {
		return client.Order{}, &holdfast.Error{Kind: holdfast.NotFound}
	}
	return client.Order{ID: id, Event: event, Payment: o.Payment, CapturedMinor: o.Ledger.Captured, RefundedMinor: o.Ledger.Refunded, State: o.State}, nil
}

func (d *settleClient) ReportDispute(_ context.Context, q client.DisputeRequest) error {
	_, err := d.submit(&command.Dispute{Payment: q.Payment, State: q.State, Amount: q.Amount})
	return err
}

func (d *settleClient) ReportEffect(_ context.Context, q client.EffectReport) error {
	_, err := d.submit(&command.AckEffect{Effect: q.Effect, Result: q.Result, Payment: q.Payment, Amount: q.Amount, Code: q.Code[:min(len(q.Code), command.CodeBytesMax)]})
	return err
}
