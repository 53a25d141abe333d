package organize

import (
	"fmt"
	"io"
	"time"

	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/cmd/internal/console"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

func init() { screen(drawQueue) }

func drawQueue(w io.Writer, o organizer.Queue) {
	state := o.State
	if o.Paused {
		state += ", paused"
	}
	console.Row(w, o.Event, "queue "+state, fmt.Sprintf("%d entries", o.Joined), fmt.Sprintf("%d called", o.CalledUpTo))
	console.Row(w)
	console.Row(w, "SESSIONS", "CEILING", "BROWSING", "CALLED", "AVAILABLE", "HELD", "PAYING", "SOLD", "WAITLIST")
	console.Row(w, o.Sessions, o.Ceiling, o.Browsing, o.Called, o.Units.Available, o.Units.Held, o.Units.Paying,
		o.Units.Sold, o.Waitlisted)
	console.Row(w)
	console.Row(w, "ENTRIES", "")
	for s := range holdfast.QueueEntryState(holdfast.QueueEntryStateCount) {
		if n := o.Counts[s.String()]; n > 0 {
			console.Row(w, s.String(), n)
		}
	}
	console.Row(w)
	console.Row(w, "LIMITED BY", "TARGET", "HOLD P90", "SHOW UP", "UNITS", "PAY", "SESSION", "RATE")
	rate := "no limit"
	if o.Rate > 0 {
		rate = fmt.Sprintf("%d/s", o.Rate)
	}
	console.Row(w, o.Pacing.LimitedBy, fmt.Sprintf("%d/s", o.Pacing.Target), fmt.Sprintf("%d ms", o.Pacing.HoldP90Ms),
		percent(o.Pacing.ShowUp), fmt.Sprintf("%.1f", o.Pacing.UnitsPerHold), percent(o.Pacing.PaidShare),
		time.Duration(o.Pacing.SessionMeanMs)*time.Millisecond, rate)
	if o.Commitment != "" {
		console.Row(w)
		console.Row(w, "commitment", o.Commitment)
	}
	if o.Seed != "" {
		console.Row(w, "seed", o.Seed)
	}
}

func percent(share float64) string { return fmt.Sprintf("%.0f %%", 100*share) }
