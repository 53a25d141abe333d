package workload

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/holdfast-db/holdfast/client/admin"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/office/eventplan"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
	"github.com/holdfast-db/holdfast/internal/protocol/retry"
	"github.com/holdfast-db/holdfast/jepsen/internal/history"
)

// This file runs scripts. A script is the only client of its event, and repeats each step until it has an answer. So it
// knows the outcome of every command and the state after it, whatever faults happen meanwhile.

// scriptOvertime is how long a script may go on after the clients' time is up.
const scriptOvertime = 3 * time.Minute

// errOutcomeLost ends a script without a violation: an outage outlasted the id of a command that may have been executed.
var errOutcomeLost = errors.New("the outcome of a command is lost")

// A script sends one command after another. After its first failure, its methods do nothing.
type script struct {
	*Env
	ctx   context.Context
	event holdfast.EventRef
	pace  time.Duration // pause before each step, until the clients' time is up
	steps int
	err   error
}

// scriptJob is a Job that consists of scripts.
type scriptJob struct {
	head    history.Head
	scripts []*script
	running sync.WaitGroup
}

func startScripts(e *Env, name string, pace time.Duration, plays ...func(*script)) Job {
	j := &scriptJob{head: history.Head{Workload: name, Seed: e.Seed, Began: e.Began, Length: e.Length}}
	for _, play := range plays {
		ctx, cancel := context.WithTimeout(context.Background(), e.Length+scriptOvertime)
		s := &script{Env: e, ctx: ctx, pace: pace}
		j.scripts = append(j.scripts, s)
		j.running.Go(func() {
			defer cancel()
			play(s)
		})
	}
	return j
}

func (j *scriptJob) Wait() { j.running.Wait() }

func (j *scriptJob) Finish(context.Context) (h *history.History, err error) {
	h = &history.History{Head: j.head}
	for _, s := range j.scripts {
		h.Steps += s.steps
		if !errors.Is(s.err, errOutcomeLost) {
			err = errors.Join(err, s.err)
		}
	}
	return h, err
}

func (s *script) fail(what string, err error) {
	if s.err == nil && err != nil {
		s.err = fmt.Errorf("%s, step %d, %s: %w", s.event.Name, s.steps, what, err)
	}
}

// retry calls f until it returns something other than the error of an outage. Any other error ends the script.
func (s *script) retry(what string, f func(context.Context) error) {
	for s.err == nil {
		ctx, cancel := context.WithTimeout(s.ctx, 10*time.Second)
		err := f(ctx)
		cancel()
		if err == nil || !isOutage(err) || s.ctx.Err() != nil {
			s.fail(what, err)
			return
		}
		time.Sleep(50 * time.Millisecond)
	}
}

// isOutage reports whether err asks the caller to try again.
func isOutage(err error) bool {
	return errors.Is(err, context.DeadlineExceeded) || retry.PolicyFor(holdfast.KindOf(err)) != retry.NoRetry
}

// step is like retry, for a change that is safe to repeat.
func (s *script) step(what string, f func(context.Context) error) {
	if s.err != nil {
		return
	}
	if !s.shouldStop() {
		time.Sleep(s.pace)
	}
	s.steps++
	s.retry(what, f)
}

// send has the event's shard execute a command exactly once, and expects the given outcome.
func (s *script) send(want holdfast.Outcome, cmd command.Command) {
	if got := s.submit(cmd); got.Outcome != want {
		s.fail(command.KindOfCommand(cmd).String(), fmt.Errorf("the answer is %s %s, want %s", got.Outcome, got.Reason, want))
	}
}

// submit is send without an expectation. The result is zero if the script has failed.
func (s *script) submit(cmd command.Command) command.Result {
	return s.submitBatch([]command.Command{cmd})[0]
}

// submitBatch is submit for commands of one log entry.
func (s *script) submitBatch(cmds []command.Command) []command.Result {
	all := make([]command.Result, len(cmds))
	maybeExecuted := false
	s.step(command.KindOfCommand(cmds[0]).String(), func(ctx context.Context) error {
		for {
			results, err := conn.Of(s.Client).SubmitBatch(ctx, s.event, cmds, nil)
			maybeExecuted = maybeExecuted || errors.Is(err, holdfast.Unknown)
			switch {
			case err != nil:
				return err
			case retry.OutsideValidity(results[0].Outcome) && maybeExecuted:
				return errOutcomeLost
			case retry.OutsideValidity(results[0].Outcome):
				cmds[0].Head().ID = holdfast.CommandID{} // all get new ids
			default:
				for i := range all {
					all[i] = results[i].Result
				}
				return nil
			}
		}
	})
	return all
}

// expect compares a value that was read with the one that the script's commands must have produced.
func (s *script) expect(what string, got, want any) {
	if fmt.Sprint(got) != fmt.Sprint(want) {
		s.fail(what, fmt.Errorf("got %v, want %v", got, want))
	}
}

// create creates an event, which the following steps are about.
func (s *script) create(spec eventspec.Spec) {
	s.event = holdfast.EventRef{Name: spec.Name}
	s.step("create", func(ctx context.Context) error {
		applied, err := eventplan.Put(ctx, s.Client, spec)
		if err == nil {
			s.event = applied.EventRef
		}
		return err
	})
}

// scriptAccount is the payment account of the scripts' events. No frontend serves it, so scripts do the work of the
// payment provider and the workers themselves.
const scriptAccount = "script"

// scriptSpec returns an event with one row of seats.
func (s *script) scriptSpec(name string, seats uint16) eventspec.Spec {
	return eventspec.Spec{
		Name: fmt.Sprintf("%s-%d-%d", name, s.Seed, s.Round), Title: name, Currency: currency,
		HoldRules:    rulesWithoutExpiry(),
		PaymentRules: eventspec.PaymentRules{Mode: holdfast.ModeTest, Account: scriptAccount},
		Tiers:        []eventspec.Tier{{Name: "all", PriceMinor: price}},
		Sections: []eventspec.Section{
			{Name: "floor", Tier: eventspec.TierOf(0), Rows: []eventspec.Row{{Label: "1", First: 1, Seats: seats}}},
		},
	}
}

// A purchase is a hold, and later its order.
type purchase struct {
	buyer holdfast.BuyerID
	hold  holdfast.HoldID
	seats []holdfast.SeatIndex
}

func (p purchase) payment() string       { return fmt.Sprintf("pay_%x", p.hold[:]) }
func (p purchase) total() holdfast.Money { return euroCents(price * int64(len(p.seats))) }

func euroCents(n int64) holdfast.Money { return holdfast.Money{AmountMinor: n, Currency: currency} }

// hold asks for seats for a new buyer. The code may be zero.
func (s *script) hold(want holdfast.Outcome, code holdfast.AccessCode, seats ...holdfast.SeatIndex) purchase {
	cmd := &command.Hold{Buyer: holdfast.BuyerOf(fmt.Sprint("step ", s.steps)), Code: code,
		Selections: []command.SeatSelection{{Kind: command.SelectSeats, Seats: seats}}}
	s.send(want, cmd)
	return purchase{cmd.Buyer, holdfast.HoldID(cmd.ID), seats}
}

// sell pays for a hold. The capture of the payment is then pending.
func (s *script) sell(p purchase) {
	s.send(holdfast.OK, &command.BeginPayment{Buyer: p.buyer, Hold: p.hold, Attempt: 1, Amount: p.total(),
		Capture: holdfast.CaptureManual})
	s.send(holdfast.OK, &command.Sell{Hold: p.hold, SaleKind: holdfast.SoldByPayment, Attempt: 1, Amount: p.total(),
		Payment: p.payment(), Mode: holdfast.ModeTest, Account: scriptAccount})
}

// effect waits for the pending effect of this kind for a hold.
func (s *script) effect(kind holdfast.EffectKind, hold holdfast.HoldID) (found holdfast.Effect) {
	s.retry(fmt.Sprintf("wait for the %s of %s", kind, hold), func(ctx context.Context) error {
		for e, err := range s.Client.Effects(ctx, s.event) {
			found = e
			if err != nil || e.Kind == kind && e.Hold == hold {
				return err
			}
		}
		return &holdfast.Error{Kind: holdfast.Unavailable, Message: "the outbox does not have it"}
	})
	return found
}

// complete reports the capture or refund of a whole purchase as done.
func (s *script) complete(kind holdfast.EffectKind, p purchase) {
	e := s.effect(kind, p.hold)
	s.expect("amount of the "+kind.String(), e.Amount, p.total())
	s.send(holdfast.OK, &command.AckEffect{Effect: e.ID, Result: holdfast.EffectDone, Amount: e.Amount})
}

func (s *script) shards() (all []holdfast.ShardID) {
	s.retry("list the shards", func(ctx context.Context) error {
		routes, err := s.admin().Routes(ctx)
		for _, shard := range routes.GetShards() {
			all = append(all, holdfast.ShardID(shard.GetShard()))
		}
		return err
	})
	return slices.DeleteFunc(all, func(id holdfast.ShardID) bool { return id == holdfast.Directory })
}

func (s *script) admin() *admin.Client { return admin.Of(s.Client) }
