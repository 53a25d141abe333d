package bots

import (
	"context"
	"errors"
	"time"

	"github.com/holdfast-db/holdfast/cmd/internal/crowd"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/process/timing"
	"github.com/holdfast-db/holdfast/internal/simulation/visitor"
)

// This file enters one identity into a sale, and hands its turns and offers to its conduct.

// An agent is a fan, or one identity of a script.
type agent struct {
	*visitor.Visitor
	sale    *Sale
	conduct conduct
	buyer   visitor.Buyer
	tickets int // that it wants

	entry *crowd.BotEntry // nil in a ballot
	inbox chan []byte     // nil until it confirms its address
}

// A conduct is what an agent does with its chances. shop and settle report whether the agent is done.
type conduct interface {
	entered()
	failed(error)
	shop(context.Context, *agent) (done bool)                 // the agent has a session
	settle(context.Context, *agent, visitor.Hold) (done bool) // it has an offer
}

const (
	// retryPause is how long, in life, an agent waits before it tries again.
	retryPause = 20 * time.Second
	// waitlistPoll is how often an agent on the waitlist looks for an offer while any seats are held.
	waitlistPoll = 2 * time.Minute
)

func codeOf(err error) string {
	if refusal, ok := errors.AsType[*visitor.APIError](err); ok {
		return refusal.Code
	}
	return ""
}

// pause takes note of a failed request, and waits until it is worth repeating. It returns false if ctx has ended.
func (a *agent) pause(ctx context.Context, err error) bool {
	a.conduct.failed(err)
	wait := a.sale.scale(retryPause)
	if refusal, ok := errors.AsType[*visitor.APIError](err); ok {
		wait = max(wait, a.sale.scale(refusal.RetryAfter))
	}
	return timing.Sleep(ctx, wait)
}

// insist repeats a request until it succeeds. It returns false if ctx has ended.
func (a *agent) insist(ctx context.Context, send func() error) bool {
	for {
		if err := send(); err == nil || !a.pause(ctx, err) {
			return err == nil
		}
	}
}

// run returns when the agent is done, or ctx has ended.
func (a *agent) run(ctx context.Context) {
	if !a.sale.IsBallot() {
		a.queue(ctx)
	} else {
		a.enterBallot(ctx)
	}
}

func (a *agent) queue(ctx context.Context) {
	if a.sale.Spec.Queue.Identity == eventspec.ByLink && a.inbox == nil && !a.confirmAddress(ctx) {
		return
	}
	if !a.insist(ctx, func() (err error) {
		a.entry, err = a.sale.room.Join(ctx, a.Visitor)
		return err
	}) {
		return
	}
	a.conduct.entered()
	for done := false; !done; {
		entry, err := a.entry.Await(ctx)
		switch {
		case ctx.Err() != nil:
			return
		case err != nil:
			a.pause(ctx, err)
			continue
		case entry.State == holdfast.QueueEntryFinished.String(), entry.State == holdfast.QueueEntryLeft.String():
			return
		case entry.Hold != "": // an offer
			hold, err := a.GetHold(ctx, entry.Hold)
			done = err == nil && a.conduct.settle(ctx, a, hold)
		case entry.State == holdfast.QueueEntryAdmitted.String():
			done = a.conduct.shop(ctx, a)
		}
		if !done && a.sale.room.IsSoldOut() {
			done = codeOf(a.joinWaitlist(ctx)) == holdfast.BuyerBanned.String()
		}
	}
}

// joinWaitlist does nothing for an agent that is on it.
func (a *agent) joinWaitlist(ctx context.Context) error {
	err := a.entry.JoinWaitlist(ctx, visitor.Wish{Count: a.tickets, AllowSplit: true}, "", a.sale.scale(waitlistPoll))
	if err != nil {
		a.pause(ctx, err)
	}
	return err
}

// hold asks for the best seats. If it gets none, the agent joins the waitlist, as the page suggests.
func (a *agent) hold(ctx context.Context, count int) (visitor.Hold, error) {
	hold, err := a.Hold(ctx, visitor.NewKey(), visitor.SeatSelection{Wish: &visitor.Wish{Count: count, AllowSplit: true}})
	code := codeOf(err)
	if a.sale.hasWaitlist() && (code == holdfast.WishUnmet.String() || code == holdfast.NetworkAtLimit.String()) {
		_ = a.joinWaitlist(ctx) // the next refusal tries again
	}
	return hold, err
}

// stayActive reports activity, and whether the session goes on while seats may still come back.
func (a *agent) stayActive(ctx context.Context) bool {
	entry, err := a.ReportActivity(ctx)
	hasSession := err == nil && entry.State == holdfast.QueueEntryAdmitted.String()
	return hasSession && entry.Hold == "" && !a.sale.room.IsSoldOut()
}

// pay pays for a hold. If the shop refuses the buyer, reason says why.
func (a *agent) pay(ctx context.Context, hold visitor.Hold, card string) (reason string, _ error) {
	confirmation, err := a.PayHold(ctx, hold.ID, visitor.Purchase{Buyer: a.buyer, Provider: a.sale.Provider, Card: card})
	for _, refusal := range []holdfast.Outcome{holdfast.BuyerBanned, holdfast.MailboxOverLimit} {
		if codeOf(err) == refusal.String() {
			return refusal.String(), err
		}
	}
	return confirmation.Reason, err
}

// confirmAddress signs in with the code that is emailed to the agent. It returns false if ctx has ended.
func (a *agent) confirmAddress(ctx context.Context) bool {
	a.inbox = make(chan []byte, 1)
	a.sale.inboxes.Store(a.buyer.Email, a.inbox)
	var confirmation string
	if !a.insist(ctx, func() (err error) {
		confirmation, err = a.RequestCode(ctx, a.buyer.Email)
		return err
	}) {
		return false
	}
	code := confirmationCode.FindSubmatch(a.nextEmail(ctx))
	return code != nil && a.insist(ctx, func() error { return a.ConfirmAddress(ctx, confirmation, string(code[1])) })
}

// nextEmail returns nil if ctx has ended.
func (a *agent) nextEmail(ctx context.Context) []byte {
	select {
	case raw := <-a.inbox:
		return raw
	case <-ctx.Done():
		return nil
	}
}

func (a *agent) enterBallot(ctx context.Context) {
	if !a.confirmAddress(ctx) {
		return
	}
	for {
		err := a.EnterBallot(ctx, visitor.Wish{Count: a.tickets, AllowSplit: true})
		if err == nil {
			break
		}
		if codeOf(err) == holdfast.BallotNotOpen.String() || !a.pause(ctx, err) {
			return
		}
	}
	a.conduct.entered()
	for a.nextEmail(ctx) != nil {
		if hold, err := a.TakeBallotOffer(ctx); err == nil {
			a.conduct.settle(ctx, a, hold)
			return // an entry gets one offer
		}
	}
}
