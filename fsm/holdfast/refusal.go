package holdfast

import "time"

// Refusal is the error returned when the shard refuses a command. Outcome is the reason, which can also be tested with
// errors.Is, as in errors.Is(err, holdfast.SeatSold). Which of the other fields are set depends on the outcome.
type Refusal struct {
	Op          string
	Outcome     Outcome
	Command     CommandID // the command that was refused
	LogPosition LogPosition

	Hold           HoldID           // for BuyerHasHold: the buyer's open hold
	Unavailable    []SeatIndex      // requested seats that are not available
	Alternatives   []SeatIndex      // available seats near the requested ones, as many as were requested
	Choices        []WishChoice     // for a wish in a new hold: the nearest things that are available
	RemainingLimit int              // how many more tickets the buyer may hold or buy
	RetryAfter     time.Duration    // how long to wait before trying again
	Version        uint32           // for a refused change to an event: the current version of its spec
	Field, Reason  string           // for a refused change to an event: the field, and why
	Entry          QueueEntryStatus // for a refused waiting room command: the visitor's status
}

func (r *Refusal) Error() string {
	switch {
	case r.Field != "" && r.Outcome != EventConflict:
		return r.Op + ": " + r.Field + ": " + r.Reason + "; nothing was changed"
	case r.Field != "":
		return r.Op + ": " + r.Field + " cannot change: " + r.Reason + "; nothing was changed"
	case r.Reason != "":
		return r.Op + ": " + r.Reason + "; nothing was changed"
	}
	return r.Op + ": " + r.Outcome.Error()
}

// Unwrap returns the Outcome, so that errors.Is(err, holdfast.SeatSold) works.
func (r *Refusal) Unwrap() error { return r.Outcome }
