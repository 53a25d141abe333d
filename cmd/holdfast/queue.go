package main

import (
	"encoding/hex"
	"fmt"
	"io"
	"strconv"
	"time"

	"github.com/spf13/cobra"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/cmd/internal/cli"
	"github.com/holdfast-db/holdfast/cmd/internal/console"
	"github.com/holdfast-db/holdfast/cmd/internal/event"
	"github.com/holdfast-db/holdfast/fsm/draw"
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
			holdfast.QueueRate,
		),
		a.queueLimitCommand(
			"ceiling",
			"Set how many sessions can be open at a time; 0: as in the event file",
			holdfast.QueueCeiling,
		),
		a.queueChangeCommand(
			"pause",
			"Pause a queue: no buyer is called, entries keep their position, and no session expires",
			holdfast.QueuePause,
		),
		a.queueChangeCommand("resume", "Resume a paused queue", holdfast.QueueResume),
		a.queueChangeCommand(
			"freeze",
			"End the time to join before the draw, for a queue without a draw time in its event file",
			holdfast.QueueFreeze,
		),
		a.queueChangeCommand(
			"close",
			"Close a queue for good: no buyer can join or is called any more",
			holdfast.QueueClose,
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
		RunE: a.WithClient(a.showQueue),
	}
}

// showQueue prints the queue state of the event named by args[0].
func (a *app) showQueue(cmd *cobra.Command, c *client.Client, args []string) error {
	queue, err := c.Queue(cmd.Context(), cli.ParseEventRef(args[0]))
	if err != nil {
		return err
	}
	return a.Print(newQueueOutput(&queue))
}

// changeQueue returns a cobra RunE function that applies change to the queue of the event named by args[0], and prints
// the queue's new state.
func (a *app) changeQueue(change func(*cobra.Command, *client.Client, holdfast.EventRef, []string) error) cli.RunFunc {
	return a.WithClient(func(cmd *cobra.Command, c *client.Client, args []string) error {
		if err := change(cmd, c, cli.ParseEventRef(args[0]), args); err != nil {
			return err
		}
		return a.showQueue(cmd, c, args)
	})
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
		RunE: a.changeQueue(func(cmd *cobra.Command, c *client.Client, ref holdfast.EventRef, _ []string) error {
			e, err := c.Event(cmd.Context(), ref)
			if err == nil {
				err = event.PublishDraft(cmd.Context(), c, &e)
			}
			if err != nil {
				return err
			}
			return c.OpenQueue(cmd.Context(), ref)
		}),
	}
}

func (a *app) queueMessage() *cobra.Command {
	return &cobra.Command{
		Use:     "message EVENT TEXT",
		Short:   "Show a message to the visitors who wait; an empty text removes it",
		Example: `  holdfast queue message harbour-arena-last-night "The floor is sold out. Seats are still available."`,
		Args:    cobra.ExactArgs(2),
		RunE: a.changeQueue(func(cmd *cobra.Command, c *client.Client, e holdfast.EventRef, args []string) error {
			return c.SetQueueMessage(cmd.Context(), e, args[1])
		}),
	}
}

func (a *app) queueChangeCommand(verb, short string, change holdfast.QueueChange) *cobra.Command {
	return &cobra.Command{
		Use:     verb + " EVENT",
		Short:   short,
		Example: "  holdfast queue " + verb + " harbour-arena-last-night",
		Args:    cobra.ExactArgs(1),
		RunE: a.changeQueue(func(cmd *cobra.Command, c *client.Client, e holdfast.EventRef, _ []string) error {
			return c.SetQueue(cmd.Context(), e, change, 0)
		}),
	}
}

func (a *app) queueLimitCommand(verb, short string, change holdfast.QueueChange) *cobra.Command {
	return &cobra.Command{
		Use:     verb + " EVENT NUMBER",
		Short:   short,
		Example: "  holdfast queue " + verb + " harbour-arena-last-night 500",
		Args:    cobra.ExactArgs(2),
		RunE: a.changeQueue(func(cmd *cobra.Command, c *client.Client, e holdfast.EventRef, args []string) error {
			n, err := strconv.ParseUint(args[1], 10, 32)
			if err != nil || n > eventspec.CeilingMax {
				return console.Usage(cmd, "%q is not a number up to %d", args[1], eventspec.CeilingMax)
			}
			return c.SetQueue(cmd.Context(), e, change, uint32(n))
		}),
	}
}

type queueOutput struct {
	Event        string            `json:"event"`
	State        string            `json:"state"`
	Paused       bool              `json:"paused"`
	Joined       uint32            `json:"joined"`
	DrawnEntries uint32            `json:"drawn_entries"`
	CalledUpTo   uint32            `json:"called_up_to"`
	Counts       map[string]uint32 `json:"counts"` // queue entries by state; they add up to Joined
	Sessions     uint32            `json:"sessions"`
	Browsing     uint32            `json:"browsing"`
	Called       uint32            `json:"called"`
	Ceiling      uint32            `json:"ceiling"`
	Rate         uint32            `json:"rate,omitempty"`
	Waitlisted   uint32            `json:"waitlisted"`
	Units        console.Counts    `json:"units"`

	OpenedMs   int64  `json:"opened_ms,omitempty"`
	FrozenMs   int64  `json:"frozen_ms,omitempty"`
	DrawnMs    int64  `json:"drawn_ms,omitempty"`
	Commitment string `json:"commitment,omitempty"`
	Chain      string `json:"chain,omitempty"`
	Seed       string `json:"seed,omitempty"`

	Pacing pacingOutput `json:"pacing"`
}

// pacingOutput shows the figures from which the cluster decides how fast to admit visitors from the waiting room.
type pacingOutput struct {
	LimitedBy     string  `json:"limited_by"`
	Target        uint32  `json:"target_per_s"`
	HoldP90Ms     uint16  `json:"hold_p90_ms"`
	OrdersPerMin  uint32  `json:"orders_per_minute,omitempty"`
	ShowUp        float64 `json:"show_up"`
	UnitsPerHold  float64 `json:"units_per_hold"`
	PaidShare     float64 `json:"pays"`
	SessionMeanMs int64   `json:"session_mean_ms"`
}

func newQueueOutput(queue *holdfast.Queue) queueOutput {
	o := queueOutput{
		Event:        queue.Event.ID.String(),
		State:        queue.State.String(),
		Paused:       queue.Paused,
		Joined:       queue.Joined,
		DrawnEntries: queue.DrawnEntries,
		CalledUpTo:   uint32(queue.CalledUpTo),
		Counts:       map[string]uint32{},
		Sessions:     queue.Sessions,
		Browsing:     queue.Browsing,
		Called:       queue.Called,
		Ceiling:      queue.Ceiling,
		Rate:         queue.Rate,
		Waitlisted:   queue.Waitlisted,
		Units: console.CountsOf(
			queue.Units,
		),
		OpenedMs:   holdfast.WallMs(queue.OpenedAt),
		FrozenMs:   holdfast.WallMs(queue.FrozenAt),
		DrawnMs:    holdfast.WallMs(queue.DrawnAt),
		Commitment: hashText(queue.Commitment),
		Chain:      hashText(queue.Chain),
		Seed:       hashText(queue.Seed),
		Pacing: pacingOutput{
			LimitedBy:     queue.LimitedBy.String(),
			Target:        queue.Target,
			HoldP90Ms:     queue.HoldP90Ms,
			OrdersPerMin:  queue.ProviderPerMinute,
			ShowUp:        float64(queue.ShowUpPermille) / 1000,
			UnitsPerHold:  float64(queue.UnitsPerHoldMilli) / 1000,
			PaidShare:     float64(queue.ConversionPermille) / 1000,
			SessionMeanMs: queue.SessionMean.Milliseconds(),
		},
	}
	for s := range holdfast.QueueEntryState(holdfast.QueueEntryStateCount) {
		if n := queue.Counts[s]; n > 0 {
			o.Counts[s.String()] = n
		}
	}
	return o
}

func hashText(h draw.Hash) string {
	if h == (draw.Hash{}) {
		return ""
	}
	return hex.EncodeToString(h[:])
}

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
