// Package sequential has the sequential specifications for linearizability checks with the Porcupine library: a seat, a
// hold, a counter, a register, and the state of a sale. They use neither log positions nor the hold clock. The
// specifications are independent of package fsm and small enough to be verified by reading. Package internal/testkit/refmodel has the
// model of the whole state machine.
package sequential

import (
	"fmt"

	"github.com/anishathalye/porcupine"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/jepsen/internal/history"
)

// SeatInput is an operation on one seat.
type SeatInput struct {
	Kind       history.Kind
	Hold       holdfast.HoldID
	PaidOnline bool // for a sale: true if it was paid online, false if by invoice
	// SwappedAway is true if the operation changes the hold's seats and gives up this one.
	SwappedAway bool
}

// SeatOutput is the answer for one seat.
type SeatOutput struct {
	Outcome holdfast.Outcome // zero if the client never learned the outcome
	// Unavailable is true if the request was refused and the answer listed this seat as unavailable.
	Unavailable bool
	State       holdfast.SeatState // result of a read
}

// seat is the state of a seat and the hold that has it.
type seat struct {
	state holdfast.SeatState
	owner holdfast.HoldID
}

// SeatModel models one seat, initially available, for the linearizability checker. If mayExpire is set, a held seat may
// become available at any moment. check.Replay checks the exact expiry time.
func SeatModel(mayExpire bool) porcupine.Model {
	m := porcupine.NondeterministicModel{
		Init: func() []any { return []any{seat{}} },
		Step: func(state, input, output any) []any {
			s := state.(seat)
			in := input.(SeatInput)
			out := output.(SeatOutput)
			after := stepSeat(s, in, out)
			if mayExpire && (s.state == holdfast.Held || s.state == holdfast.Paying) {
				after = append(after, stepSeat(seat{}, in, out)...)
			}
			return after
		},
		DescribeOperation: func(input, output any) string {
			return describe(input.(SeatInput), output.(SeatOutput))
		},
		DescribeState: func(state any) string {
			s := state.(seat)
			return fmt.Sprintf("%s %s", s.state, shortID(s.owner))
		},
	}
	return m.ToModel()
}

func describe(in SeatInput, out SeatOutput) string {
	answer := out.Outcome.String()
	switch {
	case out.Outcome == 0:
		answer = "?"
	case in.Kind == history.Read:
		return fmt.Sprintf("read → %s", out.State)
	case out.Unavailable:
		answer += ", this seat"
	}
	what := in.Kind.String()
	if in.SwappedAway {
		what += " away"
	}
	if in.Hold == (holdfast.HoldID{}) {
		return what + " → " + answer
	}
	return what + " " + shortID(in.Hold) + " → " + answer
}

// shortID abbreviates a hold id for display. It keeps the last three bytes, which are random.
func shortID(id holdfast.HoldID) string {
	if id == (holdfast.HoldID{}) {
		return ""
	}
	return fmt.Sprintf("…%x", id[len(id)-3:])
}

// stepSeat returns every possible state after the operation. An empty result means that the answer is impossible.
func stepSeat(s seat, in SeatInput, out SeatOutput) []any {
	if out.Outcome == 0 { // unknown outcome: the operation may or may not have taken effect
		if after, ok := applyToSeat(s, in); ok && after != s {
			return []any{s, after}
		}
		return []any{s}
	}
	if in.Kind == history.Read {
		return onlyIf(out.State == s.state, s)
	}
	if out.Outcome == holdfast.OK {
		after, ok := applyToSeat(s, in)
		return onlyIf(ok, after)
	}
	return onlyIf(refusalPossible(s, in, out), s)
}

func refusalPossible(s seat, in SeatInput, out SeatOutput) bool {
	ownedByHold := s.owner == in.Hold && s.state != holdfast.Available && s.state != holdfast.Blocked
	requestsSeats := in.Kind == history.Hold ||
		in.Kind == history.Swap
	needsHold := in.Kind != history.Hold && in.Kind != history.Block &&
		in.Kind != history.Unblock
	switch out.Outcome {
	case holdfast.SeatSold, holdfast.SeatInPayment, holdfast.SeatHeld, holdfast.SeatRestricted:
		// If several seats are unavailable, the outcome names the most severe of their states: for example, SeatSold if
		// one is sold and another is held. So this seat's state can be less severe than the outcome says, but not more.
		return requestsSeats &&
			(!out.Unavailable || s.state != holdfast.Available && !(in.Kind == history.Swap && ownedByHold) && severity(s.state) <= severity(stateOf[out.Outcome]))
	case holdfast.SeatTaken:
		return !requestsSeats && !needsHold &&
			(!out.Unavailable || s.state != holdfast.Available && s.state != holdfast.Blocked)
	case holdfast.NotEnough, holdfast.SoldOut, holdfast.WishUnmet, holdfast.EventPaused, holdfast.EventClosed:
		// These refusals do not depend on this seat's state, so any request for seats can get them.
		return requestsSeats
	case holdfast.BuyerOverLimit:
		return requestsSeats
	case holdfast.BuyerHasHold, holdfast.BuyerCoolingDown:
		return in.Kind == history.Hold
	case holdfast.CommandExpired:
		return true
	case holdfast.HoldUnknown, holdfast.HoldExpired, holdfast.HoldReleased:
		return needsHold && !ownedByHold
	case holdfast.HoldNotExtendable:
		return in.Kind == history.Extend && ownedByHold && s.state == holdfast.Held
	case holdfast.HoldInPayment:
		// The answer "hold is being paid for" must match this seat's state. A seat that the hold only wants to switch
		// to says nothing about the hold, so it may be in any state.
		return needsHold && (in.Kind == history.Swap && !ownedByHold || ownedByHold && s.state == holdfast.Paying)
	case holdfast.HoldAlreadySold:
		return needsHold && (in.Kind == history.Swap && !ownedByHold || ownedByHold && s.state == holdfast.Sold)
	case holdfast.AttemptStale:
		return (in.Kind == history.Pay || in.Kind == history.Sell) && ownedByHold && s.state != holdfast.Sold
	}
	return false // the workloads never cause any other outcome
}

// stateOf maps each reason for refusing a seat to the seat state that causes it.
var stateOf = map[holdfast.Outcome]holdfast.SeatState{
	holdfast.SeatSold:       holdfast.Sold,
	holdfast.SeatInPayment:  holdfast.Paying,
	holdfast.SeatHeld:       holdfast.Held,
	holdfast.SeatRestricted: holdfast.Blocked,
}

// severity orders states by how unlikely the seat is to become available.
func severity(s holdfast.SeatState) int {
	return map[holdfast.SeatState]int{holdfast.Held: 1, holdfast.Paying: 2, holdfast.Sold: 3, holdfast.Blocked: 4}[s]
}

// applyToSeat returns the seat's state after a successful operation, and whether it can succeed.
func applyToSeat(s seat, in SeatInput) (after seat, ok bool) {
	ownedByHold := s.owner == in.Hold && s.state != holdfast.Available && s.state != holdfast.Blocked
	unowned := s.state == holdfast.Available || s.state == holdfast.Blocked
	switch in.Kind {
	case history.Hold:
		return seat{holdfast.Held, in.Hold}, s.state == holdfast.Available
	case history.Swap:
		switch {
		case ownedByHold && s.state != holdfast.Held:
			return s, false
		case !in.SwappedAway:
			return seat{holdfast.Held, in.Hold}, ownedByHold || s.state == holdfast.Available
		case ownedByHold:
			return seat{}, true
		}
		return s, true
	case history.Extend:
		return s, ownedByHold && s.state == holdfast.Held
	case history.Block:
		return seat{state: holdfast.Blocked}, unowned
	case history.Unblock:
		return seat{}, unowned
	case history.Pay:
		return seat{holdfast.Paying, in.Hold}, ownedByHold && (s.state == holdfast.Held || s.state == holdfast.Paying)
	case history.Sell:
		from := holdfast.Held
		if in.PaidOnline {
			from = holdfast.Paying
		}
		return seat{holdfast.Sold, in.Hold}, ownedByHold && (s.state == from || s.state == holdfast.Sold)
	case history.Release:
		return seat{}, ownedByHold && s.state == holdfast.Held
	}
	return s, true
}

func onlyIf(possible bool, s seat) []any {
	if possible {
		return []any{s}
	}
	return nil
}
