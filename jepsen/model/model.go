// Package model specifies a seat, a hold, a counter, a register and the state of a sale for linearizability checks,
// which use neither log positions nor the hold clock. The specifications are independent of package fsm and small
// enough to be verified by reading. The model of the whole state machine is package fsm/model.
package model

import (
	"fmt"

	"github.com/anishathalye/porcupine"

	"github.com/holdfast-db/holdfast"
	"github.com/holdfast-db/holdfast/jepsen/history"
)

// SeatInput is an operation on one seat.
type SeatInput struct {
	Kind history.Kind
	Hold holdfast.HoldID
	Paid bool // for a sale: true if it was paid online, false if by invoice
	// Leaves is true if a swap does not include this seat, so the hold releases it.
	Leaves bool
}

// SeatOutput is the answer for one seat.
type SeatOutput struct {
	Outcome holdfast.Outcome // zero if the client never learned the outcome
	// Denied is true if the request was refused and the answer listed this seat as unavailable.
	Denied bool
	State  holdfast.SeatState // result of a read
}

// seat is the state of a seat and the hold that has it.
type seat struct {
	state holdfast.SeatState
	owner holdfast.HoldID
}

// SeatModel models one seat, initially free, for the linearizability checker. If mayExpire is set, a held seat may
// become free at any moment. check.Replay checks the exact expiry time.
func SeatModel(mayExpire bool) porcupine.Model {
	m := porcupine.NondeterministicModel{
		Init: func() []any { return []any{seat{}} },
		Step: func(state, input, output any) []any {
			s, in, out := state.(seat), input.(SeatInput), output.(SeatOutput)
			after := step(s, in, out)
			if mayExpire && (s.state == holdfast.Held || s.state == holdfast.Paying) {
				after = append(after, step(seat{}, in, out)...)
			}
			return after
		},
		DescribeOperation: func(input, output any) string {
			return describe(input.(SeatInput), output.(SeatOutput))
		},
		DescribeState: func(state any) string {
			s := state.(seat)
			return fmt.Sprintf("%s %s", s.state, short(s.owner))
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
	case out.Denied:
		answer += ", this seat"
	}
	what := in.Kind.String()
	if in.Leaves {
		what += " away"
	}
	if in.Hold == (holdfast.HoldID{}) {
		return what + " → " + answer
	}
	return what + " " + short(in.Hold) + " → " + answer
}

// short abbreviates a hold id for display. It keeps the last three bytes, which are random.
func short(id holdfast.HoldID) string {
	if id == (holdfast.HoldID{}) {
		return ""
	}
	return fmt.Sprintf("…%x", id[len(id)-3:])
}

// step returns every possible state after the operation. An empty result means that the answer is impossible.
func step(s seat, in SeatInput, out SeatOutput) []any {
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
	ours := s.owner == in.Hold && s.state != holdfast.Free && s.state != holdfast.Blocked
	wants, about := in.Kind == history.Hold || in.Kind == history.Swap, in.Kind != history.Hold && in.Kind != history.Block && in.Kind != history.Unblock
	switch out.Outcome {
	case holdfast.SeatSold, holdfast.SeatInPayment, holdfast.SeatHeld, holdfast.SeatRestricted:
		// If several seats are unavailable, the outcome names the most permanent of their states (see severity). So if
		// this seat is one of them, its state cannot be more permanent than the one that the outcome names.
		return wants && (!out.Denied || s.state != holdfast.Free && !(in.Kind == history.Swap && ours) && severity(s.state) <= severity(stateOf[out.Outcome]))
	case holdfast.SeatTaken:
		return !wants && !about && (!out.Denied || s.state != holdfast.Free && s.state != holdfast.Blocked)
	case holdfast.NotEnough, holdfast.SoldOut, holdfast.EventPaused, holdfast.EventClosed:
		// These refusals do not depend on this seat's state, so any request for seats can get them.
		return wants
	case holdfast.BuyerOverLimit:
		return wants
	case holdfast.BuyerHasHold, holdfast.BuyerCoolingDown:
		return in.Kind == history.Hold
	case holdfast.CommandExpired:
		return true
	case holdfast.HoldUnknown, holdfast.HoldExpired, holdfast.HoldReleased:
		return about && !ours
	case holdfast.HoldNotExtendable:
		return in.Kind == history.Extend && ours && s.state == holdfast.Held
	case holdfast.HoldInPayment:
		// Either the hold owns this seat and is being paid for, or a swap asked for a seat outside the hold.
		return about && (in.Kind == history.Swap && !ours || ours && s.state == holdfast.Paying)
	case holdfast.HoldAlreadySold:
		return about && (in.Kind == history.Swap && !ours || ours && s.state == holdfast.Sold)
	case holdfast.AttemptStale:
		return (in.Kind == history.Pay || in.Kind == history.Sell) && ours && s.state != holdfast.Sold
	}
	return false // the workloads never cause any other outcome
}

// stateOf maps each refusal outcome to the seat state that causes it.
var stateOf = map[holdfast.Outcome]holdfast.SeatState{
	holdfast.SeatSold: holdfast.Sold, holdfast.SeatInPayment: holdfast.Paying, holdfast.SeatHeld: holdfast.Held, holdfast.SeatRestricted: holdfast.Blocked,
}

// severity orders states by how unlikely the seat is to become free.
func severity(s holdfast.SeatState) int {
	return map[holdfast.SeatState]int{holdfast.Held: 1, holdfast.Paying: 2, holdfast.Sold: 3, holdfast.Blocked: 4}[s]
}

// applyToSeat returns the seat's state after a successful operation, and whether it can succeed.
func applyToSeat(s seat, in SeatInput) (after seat, ok bool) {
	ours := s.owner == in.Hold && s.state != holdfast.Free && s.state != holdfast.Blocked
	nobodys := s.state == holdfast.Free || s.state == holdfast.Blocked
	switch in.Kind {
	case history.Hold:
		return seat{holdfast.Held, in.Hold}, s.state == holdfast.Free
	case history.Swap:
		switch {
		case ours && s.state != holdfast.Held:
			return s, false
		case !in.Leaves:
			return seat{holdfast.Held, in.Hold}, ours || s.state == holdfast.Free
		case ours:
			return seat{}, true
		}
		return s, true
	case history.Extend:
		return s, ours && s.state == holdfast.Held
	case history.Block:
		return seat{state: holdfast.Blocked}, nobodys
	case history.Unblock:
		return seat{}, nobodys
	case history.Pay:
		return seat{holdfast.Paying, in.Hold}, ours && (s.state == holdfast.Held || s.state == holdfast.Paying)
	case history.Sell:
		from := holdfast.Held
		if in.Paid {
			from = holdfast.Paying
		}
		return seat{holdfast.Sold, in.Hold}, ours && (s.state == from || s.state == holdfast.Sold)
	case history.Release:
		return seat{}, ours && s.state == holdfast.Held
	}
	return s, true
}

func onlyIf(possible bool, s seat) []any {
	if possible {
		return []any{s}
	}
	return nil
}
