package sequential

import (
	"fmt"

	"github.com/anishathalye/porcupine"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/jepsen/internal/history"
)

// HoldInput is an operation on a hold.
type HoldInput struct {
	Kind    history.Kind
	Buyer   holdfast.BuyerID // sender of the command
	Attempt holdfast.Attempt
}

// HoldOutput is the answer to an operation on a hold. It omits the seats, which a separate model (SeatModel) checks.
type HoldOutput struct {
	Outcome holdfast.Outcome // zero if the client never learned the outcome
}

// holdState is the state of a hold. The zero value means that it does not exist.
type holdState struct {
	state     holdfast.HoldState
	buyer     holdfast.BuyerID
	attempt   holdfast.Attempt
	extended  bool
	endReason holdfast.Outcome // once the hold has ended, the outcome of any further operation; 0 before that
}

func (h holdState) absent() bool { return h == holdState{} }

// HoldModel models one hold for the Porcupine linearizability checker. It has no clock: if mayExpire is set, the hold
// may expire at any moment. check.Replay checks the exact expiry time.
func HoldModel(mayExpire bool) porcupine.Model {
	m := porcupine.NondeterministicModel{
		Init: func() []any { return []any{holdState{}} },
		Step: func(state, input, output any) (after []any) {
			for _, h := range withExpiry(state.(holdState), mayExpire) {
				after = append(after, h.step(input.(HoldInput), output.(HoldOutput))...)
			}
			return after
		},
		DescribeOperation: func(input, output any) string {
			in := input.(HoldInput)
			out := output.(HoldOutput)
			return fmt.Sprintf("%s %d → %s", in.Kind, in.Attempt, out.Outcome)
		},
		DescribeState: func(state any) string {
			h := state.(holdState)
			switch {
			case h.absent():
				return "not made"
			case h.endReason != 0:
				return h.endReason.String()
			}
			return fmt.Sprintf("%s, attempt %d", h.state, h.attempt)
		},
	}
	return m.ToModel()
}

// withExpiry returns the possible states of a hold: h itself and, if mayExpire is true, the states that it reaches when
// its time runs out.
func withExpiry(h holdState, mayExpire bool) []holdState {
	all := []holdState{h}
	if !mayExpire || h.absent() || h.endReason != 0 {
		return all
	}
	gone := holdState{endReason: holdfast.HoldExpired}
	switch h.state {
	case holdfast.HoldHeld, holdfast.HoldClosing:
		all = append(all, gone)
	case holdfast.HoldPaying:
		closing := h
		closing.state = holdfast.HoldClosing
		all = append(all, closing, gone)
	}
	return all
}

// step returns the states that the hold can be in after request in was answered with out. It returns none if that
// answer is impossible.
func (h holdState) step(in HoldInput, out HoldOutput) []any {
	after, expected := h.apply(in)
	switch {
	case out.Outcome == 0 && after != h: // unknown outcome: the operation may or may not have taken effect
		return []any{h, after}
	case out.Outcome == 0, out.Outcome == holdfast.CommandExpired:
		return []any{h}
	case (in.Kind == history.Hold && h.absent() || in.Kind == history.Swap) && unrelatedToHold[out.Outcome]:
		return []any{h}
	case out.Outcome == expected:
		return []any{after}
	}
	return nil
}

// unrelatedToHold is the set of refusals that are caused by seats, buyer limits or the state of the sale. They do not
// depend on the hold's state, so this model accepts them without checking.
var unrelatedToHold = map[holdfast.Outcome]bool{
	holdfast.SeatSold:         true,
	holdfast.SeatInPayment:    true,
	holdfast.SeatHeld:         true,
	holdfast.SeatRestricted:   true,
	holdfast.NotEnough:        true,
	holdfast.SoldOut:          true,
	holdfast.WishUnmet:        true,
	holdfast.BuyerHasHold:     true,
	holdfast.BuyerCoolingDown: true,
	holdfast.BuyerOverLimit:   true,
	holdfast.EventPaused:      true,
	holdfast.EventClosed:      true,
}

// apply returns the state after the operation, and the outcome that the shard must answer.
func (h holdState) apply(in HoldInput) (after holdState, expected holdfast.Outcome) {
	switch {
	case in.Kind == history.Hold && h.absent():
		return holdState{state: holdfast.HoldHeld, buyer: in.Buyer}, holdfast.OK
	case in.Kind == history.Hold:
		return h, 0 // no outcome is valid, since the same hold cannot be created twice
	case h.absent():
		return h, holdfast.HoldUnknown
	case h.endReason != 0:
		return h, h.endReason
	case in.Kind != history.Sell && in.Buyer != h.buyer:
		return h, holdfast.HoldNotYours
	case in.Kind == history.Pay:
		return h.pay(in)
	case in.Kind == history.Sell:
		return h.sell(in)
	case h.state == holdfast.HoldSold:
		return h, holdfast.HoldAlreadySold
	case h.state != holdfast.HoldHeld:
		return h, holdfast.HoldInPayment
	case in.Kind == history.Release:
		return holdState{endReason: holdfast.HoldReleased}, holdfast.OK
	case in.Kind == history.Extend && h.extended:
		return h, holdfast.HoldNotExtendable
	}
	h.extended = h.extended || in.Kind == history.Extend
	return h, holdfast.OK
}

func (h holdState) pay(in HoldInput) (after holdState, expected holdfast.Outcome) {
	switch {
	case h.state == holdfast.HoldClosing:
		return h, holdfast.HoldInPayment
	case h.state == holdfast.HoldSold:
		return h, holdfast.HoldAlreadySold
	case in.Attempt != h.attempt && in.Attempt != h.attempt+1:
		return h, holdfast.AttemptStale
	}
	h.state = holdfast.HoldPaying
	h.attempt = in.Attempt
	return h, holdfast.OK
}

func (h holdState) sell(in HoldInput) (after holdState, expected holdfast.Outcome) {
	switch paid := in.Attempt != 0; {
	case h.state == holdfast.HoldSold && in.Attempt == h.attempt:
		return h, holdfast.OK
	case h.state == holdfast.HoldSold:
		return h, holdfast.HoldAlreadySold
	case !paid && h.state != holdfast.HoldHeld:
		return h, holdfast.HoldInPayment
	case paid && in.Attempt != h.attempt:
		return h, holdfast.AttemptStale
	}
	h.state = holdfast.HoldSold
	return h, holdfast.OK
}
