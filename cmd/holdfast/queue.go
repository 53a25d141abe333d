package main

import (
	"fmt"
	"io"
	"strconv"
	"time"

	"github.com/spf13/cobra"

	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/cmd/internal/cli"
	"github.com/holdfast-db/holdfast/cmd/internal/console"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

func (a *app) queueCommand() *cobra.Command {
	c := &cobra.Command{Use: "queue", Short: "Manage the queue of an event"}
	c.AddCommand(
		a.queueShow(),
		a.queueOpen(),
		a.queueDraw(),
		a.queueMessage(),
		a.queueLimitCommand(
			"rate",
			"Set how many buyers are called per second at most; 0: as in the event file",
			organizer.SetQueueRate,
		),
		a.queueLimitCommand(
			"ceiling",
			"Set how many sessions can be open at a time; 0: as in the event file",
			organizer.SetQueueCeiling,
		),
		a.queueChangeCommand(
			"pause",
			"Pause a queue: no buyer is called, entries keep their position, and no session expires",
			organizer.PauseQueue,
		),
		a.queueChangeCommand("resume", "Resume a paused queue", organizer.ResumeQueue),
		a.queueChangeCommand(
			"freeze",
			"End the time to join before the draw, for a queue without a draw time in its event file",
			organizer.FreezeQueue,
		),
		a.queueChangeCommand(
			"close",
			"Close a queue for good: no buyer can join or is called any more",
			organizer.CloseQueue,
		),
		a.queueRecord(),
		a.queueVerifyDraw(),
	)
	return c
}

func (a *app) queueShow() *cobra.Command {
	return &cobra.Command{
		Use:   "show EVENT",
		Short: "Show the state of an event's queue: entries, sessions, and what limits the rate",
		Example: `  holdfast queue show harbour-arena-last-night
  holdfast queue show evt_1 -o json`,
		Args: cobra.ExactArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			return a.printQueue(cli.Call(a.App, cmd, organizer.GetQueue, organizer.EventRef{Event: args[0]}))
		},
	}
}

// printQueue prints the result of an operation on a queue.
func (a *app) printQueue(queue organizer.Queue, err error) error {
	if err != nil {
		return err
	}
	return a.Print(queueOutput(queue))
}

// changeQueue returns a RunE that calls an operation on the queue of the event named by args[0].
func (a *app) changeQueue(op organizer.Operation[organizer.EventAction, organizer.Queue]) cli.RunFunc {
	return func(cmd *cobra.Command, args []string) error {
		return a.printQueue(cli.Call(a.App, cmd, op, organizer.EventAction{Event: args[0]}))
	}
}

func (a *app) queueOpen() *cobra.Command {
	return &cobra.Command{
		Use:   "open EVENT",
		Short: "Open the queue of an event",
		Long: `Open the queue of an event: now, or at the time in the event file. This also commits to the secret of the draw; after that
the times and the random beacon of the queue cannot change. When the event file has a time, the shard's leader runs this
by itself a minute before.`,
		Example: "  holdfast queue open harbour-arena-last-night",
		Args:    cobra.ExactArgs(1),
		RunE:    a.changeQueue(organizer.OpenQueue),
	}
}

func (a *app) queueMessage() *cobra.Command {
	return &cobra.Command{
		Use:     "message EVENT TEXT",
		Short:   "Show a message to the visitors who wait; an empty text removes it",
		Example: `  holdfast queue message harbour-arena-last-night "The floor is sold out. Seats are still available."`,
		Args:    cobra.ExactArgs(2),
		RunE: func(cmd *cobra.Command, args []string) error {
			return a.printQueue(
				cli.Call(a.App, cmd, organizer.SetQueueMessage, organizer.QueueMessage{
					EventAction: organizer.EventAction{Event: args[0]},
					Text:        args[1],
				}),
			)
		},
	}
}

func (a *app) queueChangeCommand(
	verb, short string,
	op organizer.Operation[organizer.EventAction, organizer.Queue],
) *cobra.Command {
	return &cobra.Command{
		Use:     verb + " EVENT",
		Short:   short,
		Example: "  holdfast queue " + verb + " harbour-arena-last-night",
		Args:    cobra.ExactArgs(1),
		RunE:    a.changeQueue(op),
	}
}

func (a *app) queueLimitCommand(
	verb, short string,
	op organizer.Operation[organizer.QueueLimit, organizer.Queue],
) *cobra.Command {
	return &cobra.Command{
		Use:     verb + " EVENT NUMBER",
		Short:   short,
		Example: "  holdfast queue " + verb + " harbour-arena-last-night 500",
		Args:    cobra.ExactArgs(2),
		RunE: func(cmd *cobra.Command, args []string) error {
			n, err := strconv.ParseUint(args[1], 10, 32)
			if err != nil || n > eventspec.CeilingMax {
				return console.Usage(cmd, "%q is not a number up to %d", args[1], eventspec.CeilingMax)
			}
			return a.printQueue(cli.Call(a.App, cmd, op, organizer.QueueLimit{
				EventAction: organizer.EventAction{Event: args[0]},
				Value:       uint32(n),
			}))
		},
	}
}

type queueOutput organizer.Queue

func (o queueOutput) Table(w io.Writer) {
	state := o.State
	if o.Paused {
		state += ", paused"
	}
	console.Row(w, o.Event, "queue "+state, fmt.Sprintf("%d entries", o.Joined), fmt.Sprintf("%d called", o.CalledUpTo))
	console.Row(w)
	console.Row(w, "SESSIONS", "CEILING", "BROWSING", "CALLED", "FREE", "HELD", "PAYING", "SOLD", "WAITLIST")
	console.Row(
		w,
		o.Sessions,
		o.Ceiling,
		o.Browsing,
		o.Called,
		o.Units.Free,
		o.Units.Held,
		o.Units.Paying,
		o.Units.Sold,
		o.Waitlisted,
	)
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
	console.Row(
		w,
		o.Pacing.LimitedBy,
		fmt.Sprintf("%d/s", o.Pacing.Target),
		fmt.Sprintf("%d ms", o.Pacing.HoldP90Ms),
		percent(o.Pacing.ShowUp),
		fmt.Sprintf("%.1f", o.Pacing.UnitsPerHold),
		percent(o.Pacing.PaidShare),
		time.Duration(o.Pacing.SessionMeanMs)*time.Millisecond,
		rate,
	)
	if o.Commitment != "" {
		console.Row(w)
		console.Row(w, "commitment", o.Commitment)
	}
	if o.Seed != "" {
		console.Row(w, "seed", o.Seed)
	}
}

func percent(share float64) string { return fmt.Sprintf("%.0f %%", 100*share) }
