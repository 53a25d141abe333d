package model

import (
	"fmt"

	"github.com/anishathalye/porcupine"

	"github.com/holdfast-db/holdfast"
	"github.com/holdfast-db/holdfast/jepsen/history"
)

// HoldInput is an operation on a hold.
type HoldInput struct {
	Kind    history.Kind
	Buyer   holdfast.BuyerID // sender of the command
	Attempt holdfast.Attempt
}

// HoldOutput is the answer to an operation on a hold. It omits the seats, because SeatModel checks those.
type HoldOutput struct {
	Outcome holdfast.Outcome // zero if the client never learned the outcome
}

// holdState is the state of a hold. The zero value means that it does not exist.
type holdState struct {
	state    holdfast.HoldState
	buyer    holdfast.BuyerID
	attempt  holdfast.Attempt
	extended bool
	ended    holdfast.Outcome // once the hold has ended, the outcome of any further operation; 0 before that
}

func (l holdState) none() bool { return l == holdState{} }

// HoldModel models one hold for the Porcupine linearizability checker. It has no clock: if mayExpire is set, the hold
// may expire at any moment. check.Replay checks the exact expiry time.
func HoldModel(mayExpire bool) porcupine.Model {
	m := porcupine.NondeterministicModel{
		Init: func() []any { return []any{holdState{}} },
		Step: func(state, input, output any) (after []any) {
			for _, l := range withExpiry(state.(holdState), mayExpire) {
				after = append(after, l.step(input.(HoldInput), output.(HoldOutput))...)
			}
			return after
		},
		DescribeOperation: func(input, output any) string {
			in, out := input.(HoldInput), output.(HoldOutput)
			return fmt.Sprintf("%s %d → %s", in.Kind, in.Attempt, out.Outcome)
		},
		DescribeState: func(state any) string {
			l := state.(holdState)
			switch {
			case l.none():
				return "not made"
			case l.ended != 0:
				return l.ended.String()
			}
			return fmt.Sprintf("%s, attempt %d", l.state, l.attempt)
		},
	}
	return m.ToModel()
}

// withExpiry returns the given state plus any states that expiry could have led to.
func withExpiry(l holdState, mayExpire bool) []holdState {
	all := []holdState{l}
	if !mayExpire || l.none() || l.ended != 0 {
		return all
	}
	gone := holdState{ended: holdfast.HoldExpired}
	switch l.state {
	case holdfast.HoldHeld, holdfast.HoldClosing:
		all = append(all, gone)
	case holdfast.HoldPaying:
		closing := l
		closing.state = holdfast.HoldClosing
		all = append(all, closing, gone)
	}
	return all
}

// step returns every possible state after the operation. An empty result means that the answer is impossible.
func (l holdState) step(in HoldInput, out HoldOutput) []any {
	after, says := l.do(in)
	switch {
	case out.Outcome == 0 && after != l: // unknown outcome: the operation may or may not have taken effect
		return []any{l, after}
	case out.Outcome == 0, out.Outcome == holdfast.CommandExpired:
		return []any{l}
	case (in.Kind == history.Hold && l.none() || in.Kind == history.Swap) && unrelatedToHold[out.Outcome]:
		return []any{l}
	case out.Outcome == says:
		return []any{after}
	}
	return nil
}

// unrelatedToHold is the set of refusals that are caused by seats, buyer limits or the state of the sale. They do not
// depend on the hold's state, so this model accepts them without checking.
var unrelatedToHold = map[holdfast.Outcome]bool{
	holdfast.SeatSold: true, holdfast.SeatInPayment: true, holdfast.SeatHeld: true, holdfast.SeatRestricted: true, holdfast.NotEnough: true, holdfast.SoldOut: true,
	holdfast.BuyerHasHold: true, holdfast.BuyerCoolingDown: true, holdfast.BuyerOverLimit: true, holdfast.EventPaused: true, holdfast.EventClosed: true,
}

// do returns the next state and the expected outcome.
func (l holdState) do(in HoldInput) (after holdState, says holdfast.Outcome) {
	switch {
	case in.Kind == history.Hold && l.none():
		return holdState{state: holdfast.HoldHeld, buyer: in.Buyer}, holdfast.OK
	case in.Kind == history.Hold:
		return l, 0 // no outcome is valid, since the same hold cannot be created twice
	case l.none():
		return l, holdfast.HoldUnknown
	case l.ended != 0:
		return l, l.ended
	case in.Kind != history.Sell && in.Buyer != l.buyer:
		return l, holdfast.HoldNotYours
	case in.Kind == history.Pay:
		return l.pay(in)
	case in.Kind == history.Sell:
		return l.sell(in)
	case l.state == holdfast.HoldSold:
		return l, holdfast.HoldAlreadySold
	case l.state != holdfast.HoldHeld:
		return l, holdfast.HoldInPayment
	case in.Kind == history.Release:
		return holdState{ended: holdfast.HoldReleased}, holdfast.OK
	case in.Kind == history.Extend && l.extended:
		return l, holdfast.HoldNotExtendable
	}
	l.extended = l.extended || in.Kind == history.Extend
	return l, holdfast.OK
}

func (l holdState) pay(in HoldInput) (after holdState, says holdfast.Outcome) {
	switch {
	case l.state == holdfast.HoldClosing:
		return l, holdfast.HoldInPayment
	case l.state == holdfast.HoldSold:
		return l, holdfast.HoldAlreadySold
	case in.Attempt != l.attempt && in.Attempt != l.attempt+1:
		return l, holdfast.AttemptStale
	}
	l.state, l.attempt = holdfast.HoldPaying, in.Attempt
	return l, holdfast.OK
}

func (l holdState) sell(in HoldInput) (after holdState, says holdfast.Outcome) {
	switch paid := in.Attempt != 0; {
	case l.state == holdfast.HoldSold && in.Attempt == l.attempt:
		return l, holdfast.OK
	case l.state == holdfast.HoldSold:
		return l, holdfast.HoldAlreadySold
	case !paid && l.state != holdfast.HoldHeld:
		return l, holdfast.HoldInPayment
	case paid && in.Attempt != l.attempt:
		return l, holdfast.AttemptStale
	}
	l.state = holdfast.HoldSold
	return l, holdfast.OK
}
