package workload

import (
	"context"
	"errors"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/holdfast-db/holdfast"
	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/fsm/command"
	"github.com/holdfast-db/holdfast/jepsen/history"
)

// boxOffice is a workload in which an operator manages an event while it sells out. The operator refunds tickets,
// handles payment disputes, pauses and throttles the waiting room, and retries background tasks that have failed
// permanently. Visitors who find no seats join the waitlist.
var boxOffice = Workload{
	Name: "box-office", NeedsShop: true,
	Start: func(ctx context.Context, e *Env) (Job, error) {
		seatRows := []command.Row{{Label: "1", First: 1, Seats: uint16(10 + min(e.Length.Seconds(), 1000)), Tier: holdfast.AnyTier}}
		j, err := startVisits(ctx, e, "box-office", seatRows, func(v *visit) { v.buyOrWait() })
		if err != nil {
			return nil, err
		}
		random := rand.New(rand.NewPCG(e.Seed, uint64(e.Round)<<32|99))
		j.working.Go(func() {
			for !j.over() {
				j.boxOfficeStep(random)
				time.Sleep(100 * time.Millisecond)
			}
			j.setQueue(command.QueueResume, 0) // the last step may have left the queue paused
		})
		return j, nil
	},
}

// buyOrWait buys seats, or joins the waitlist for a moment if there are none.
func (v *visit) buyOrWait() {
	if v.buy() {
		return
	}
	if v.retry(func(ctx context.Context) error { return v.JoinWaitlist(ctx, 1+v.random.IntN(2)) }) != nil {
		return
	}
	time.Sleep(time.Duration(v.random.IntN(1500)) * time.Millisecond)
	if v.random.IntN(2) == 0 {
		_ = v.retry(func(ctx context.Context) error { return v.LeaveWaitlist(ctx) })
	}
	v.record.LastAnswer = "left the waitlist"
}

// boxOfficeStep performs one randomly chosen operator task.
func (j *visitLoad) boxOfficeStep(random *rand.Rand) {
	switch n := random.IntN(20); {
	case n < 10:
		j.refund(random)
	case n < 12:
		j.dispute(random)
	case n < 13:
		j.setQueue(command.QueuePause, 0)
		time.Sleep(200 * time.Millisecond)
		j.setQueue(command.QueueResume, 0)
	case n < 15:
		j.setQueue(command.QueueCeiling, uint32(20+random.IntN(40)))
	case n < 17:
		j.setQueue(command.QueueRate, uint32(random.IntN(3))*20)
	default:
		j.retryEffects()
	}
}

// boxOfficeTimeout is the timeout for each of the operator's requests.
const boxOfficeTimeout = 3 * time.Second

func (j *visitLoad) setQueue(change command.QueueChange, value uint32) {
	ctx, cancel := context.WithTimeout(context.Background(), boxOfficeTimeout)
	defer cancel()
	// Faults can make this call fail. If that leaves the queue paused, admitLatecomer resumes it at the end.
	_ = j.Client.SetQueue(ctx, j.event, change, value)
}

// pickSold picks a random visit that ended in an order for which the given function returns true.
func (j *visitLoad) pickSold(random *rand.Rand, will func(holdfast.OrderID) bool) (v history.Visit, ok bool) {
	j.mu.Lock()
	defer j.mu.Unlock()
	var all []history.Visit
	for _, v := range j.visits {
		if v.Sold && will(v.Hold.Order()) {
			all = append(all, v)
		}
	}
	if len(all) == 0 {
		return v, false
	}
	return all[random.IntN(len(all))], true
}

// disputeScript is a payment dispute with its remaining steps. Each step is first performed at the provider and then
// reported to the shard.
type disputeScript struct {
	payment string
	amount  holdfast.Money
	steps   []disputeStep
	acted   bool // true if steps[0] was done at the provider but not yet reported to the shard
}

type disputeStep struct {
	act   string
	state holdfast.DisputeState
}

// dispute simulates a chargeback on a random order: it opens a dispute and resolves it as won or lost.
func (j *visitLoad) dispute(random *rand.Rand) {
	v, ok := j.pickSold(random, func(o holdfast.OrderID) bool {
		refunded := slices.ContainsFunc(j.refunds, func(r history.Refund) bool { return r.Order == o })
		return !j.disputed[o] && !refunded
	})
	ctx, cancel := context.WithTimeout(context.Background(), boxOfficeTimeout)
	defer cancel()
	if !ok {
		return
	}
	o, err := j.Client.GetOrder(ctx, j.event, v.Hold.Order())
	if err != nil || o.State != holdfast.OrderPaid {
		return // the order cannot be read now, or its payment is not captured yet
	}
	end := disputeStep{"win_dispute", holdfast.DisputeWon}
	if random.IntN(3) == 0 {
		end = disputeStep{"lose_dispute", holdfast.DisputeLost}
	}
	q := &disputeScript{payment: o.Payment, amount: o.Amount, steps: []disputeStep{{"dispute", holdfast.DisputeOpened}, end}}
	j.disputed[o.ID] = true
	if j.runDispute(ctx, q) != nil {
		j.openDisputes = append(j.openDisputes, q) // Finish runs the remaining steps once the faults are healed
	}
}

// runDispute does the remaining steps of a dispute.
func (j *visitLoad) runDispute(ctx context.Context, q *disputeScript) error {
	for ; len(q.steps) > 0; q.steps, q.acted = q.steps[1:], false {
		step := q.steps[0]
		if !q.acted {
			if err := j.Shop.Act(q.payment, step.act); err != nil {
				return err
			}
			q.acted = true
		}
		err := j.Client.ReportDispute(ctx, client.DisputeRequest{Event: j.event, Payment: q.payment, State: step.state, Amount: q.amount})
		var no *client.Refusal
		if err != nil && !errors.As(err, &no) { // a refusal is fine: a webhook may have reported the step first
			return err
		}
	}
	return nil
}

// refund refunds some or all tickets of an order.
func (j *visitLoad) refund(random *rand.Rand) {
	v, ok := j.pickSold(random, func(o holdfast.OrderID) bool { return !j.disputed[o] })
	if !ok {
		return
	}
	one := history.Refund{Order: v.Hold.Order(), Seats: v.Seats, ReturnSeats: random.IntN(4) > 0, Call: j.now()}
	if random.IntN(2) == 0 {
		one.Seats = v.Seats[:1]
	}
	ctx, cancel := context.WithTimeout(context.Background(), boxOfficeTimeout)
	defer cancel()
	// Exercise MailOrder as well. Its result does not matter: orders without an email address are refused.
	_ = j.Client.MailOrder(ctx, j.event, one.Order, holdfast.ContactID{})
	_, err := j.Client.Refund(ctx, client.RefundRequest{Event: j.event, Order: one.Order, Seats: one.Seats, ReturnSeats: one.ReturnSeats, Reason: holdfast.RefundOrganizer})
	var no *client.Refusal
	switch {
	case err == nil:
		one.Answer = history.AnswerOK
	case errors.As(err, &no):
		one.Answer = history.AnswerRefused
	}
	if one.Answer != "" {
		one.Return = j.now()
	}
	j.mu.Lock()
	defer j.mu.Unlock()
	j.refunds = append(j.refunds, one)
}

// retryEffects retries the event's background tasks, such as refunds and mails, that have failed permanently.
func (j *visitLoad) retryEffects() {
	ctx, cancel := context.WithTimeout(context.Background(), boxOfficeTimeout)
	defer cancel()
	for e, err := range j.Client.Effects(ctx, j.event.Shard) {
		if err != nil {
			return // listing failed; a later call will try again
		}
		if e.Event.ID == j.event.ID && e.DeadLettered {
			_ = j.Client.RetryEffect(ctx, j.event, e.ID) // if this fails, a later call tries again
		}
	}
}
