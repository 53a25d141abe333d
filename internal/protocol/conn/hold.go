package conn

import (
	"context"
	"errors"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/query"
)

// GetHold reads a hold: see client.Client.GetHold.
func (c *Conn) GetHold(
	ctx context.Context, event holdfast.EventRef, id holdfast.HoldID, opts []ReadOption,
) (holdfast.Hold, error) {
	a, err := Ask(ctx, c, event, query.Hold, query.HoldRequest{Hold: id}, opts...)
	if a.Ended != 0 {
		return holdfast.Hold{}, &holdfast.Refusal{
			Op:          "get hold",
			Outcome:     a.Ended,
			Hold:        id,
			LogPosition: a.Hold.LogPosition,
		}
	}
	return a.Hold, err
}

// HoldFromResult converts a command's result to a Hold with the given state. If the command was a retry, the hold may
// have changed since the first execution. In that case HoldFromResult returns the hold as it is now, or an error if it
// has ended.
func (c *Conn) HoldFromResult(
	ctx context.Context, result *EventResult, err error, buyer holdfast.BuyerID, state holdfast.HoldState,
) (holdfast.Hold, error) {
	hold := result.AsHold(buyer, state)
	if err != nil || !result.Repeated {
		return hold, err
	}
	// This result shows an open hold: it has seats, a deadline and no payment attempt. No extra read is needed.
	if len(result.Seats) > 0 && result.Deadline != 0 && result.Attempt == 0 {
		hold.State = holdfast.HoldHeld
		return hold, nil
	}
	current, err := c.GetHold(ctx, result.Ref, result.Hold, nil)
	var refused *holdfast.Refusal
	switch {
	case err == nil:
		current.RemainingLimit = hold.RemainingLimit
		current.Repeated = true
		return current, nil
	case errors.As(err, &refused):
		return holdfast.Hold{}, err
	case errors.Is(err, holdfast.NotFound): // the hold ended so long ago that the shard no longer has a record of it
		return holdfast.Hold{}, &holdfast.Refusal{
			Op:          "get hold",
			Outcome:     holdfast.HoldUnknown,
			Hold:        result.Hold,
			LogPosition: result.LogPosition,
		}
	}
	return holdfast.Hold{}, &holdfast.Error{
		Kind:    holdfast.Unknown,
		Op:      "get hold",
		Shard:   result.Ref.Shard,
		Command: holdfast.CommandID(result.Hold),
		Message: "the command was executed, but what became of its hold could not be read; repeat the request",
		Err:     err,
	}
}

// AsHold returns the hold that a result describes, or the zero Hold after a refusal.
func (result *EventResult) AsHold(buyer holdfast.BuyerID, state holdfast.HoldState) holdfast.Hold {
	if result.Outcome != holdfast.OK {
		return holdfast.Hold{}
	}
	return holdfast.Hold{
		ID:             result.Hold,
		Event:          result.Ref,
		Buyer:          buyer,
		State:          state,
		Seats:          result.Seats,
		Tickets:        result.Tickets,
		OrderFee:       result.OrderFee,
		DonationMinor:  result.DonationMinor,
		TypePrices:     result.TypePrices,
		Amount:         result.Amount,
		Deadline:       result.Deadline,
		Remaining:      result.LogPosition.Clock.Until(result.Deadline),
		Attempt:        result.Attempt,
		RemainingLimit: int(result.RemainingLimit),
		Repeated:       result.Repeated,
		LogPosition:    result.LogPosition,
	}
}
