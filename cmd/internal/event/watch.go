package event

import (
	"context"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/cmd/internal/cli"
	"github.com/holdfast-db/holdfast/cmd/internal/console"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/fsm/view"
	"github.com/holdfast-db/holdfast/internal/document/eventinfo"
	"github.com/holdfast-db/holdfast/internal/office/report"
	"github.com/holdfast-db/holdfast/internal/process/timing"
)

func (a *app) eventWatch() *cobra.Command {
	var from uint64
	var once bool
	c := &cobra.Command{
		Use:   "watch EVENT",
		Short: "Show the figures of the dashboard until interrupted",
		Long: `Show the figures of the dashboard until interrupted: seats, revenue, waiting room, drop-outs and alerts. --once prints
them one time, also as JSON.

Otherwise -o json and --from print the change feed. As JSON each line is one message with the changed seats and their
new states; as a table there is one line per second in which something changed.`,
		Example: `  holdfast event watch harbour-arena-last-night
  holdfast event watch evt_1 -o json --from 4711`,
		Args: cobra.ExactArgs(1),
		RunE: a.WithClient(func(cmd *cobra.Command, c *client.Client, args []string) error {
			if once || a.Format == console.FormatTable && !cmd.Flags().Changed("from") {
				return a.watchFigures(cmd.Context(), c, cli.ParseEventRef(args[0]), once)
			}
			w := watchPrinter{app: a}
			for changes, err := range c.Watch(cmd.Context(), cli.ParseEventRef(args[0]), holdfast.Revision(from)) {
				if err != nil && cmd.Context().Err() != nil {
					return nil // Ctrl-C is the normal way to end a watch, not an error
				}
				if err == nil {
					err = w.print(changes)
				}
				if err != nil {
					return err
				}
			}
			return nil
		}),
	}
	c.Flags().BoolVar(&once, "once", false, "print the figures one time")
	c.Flags().Uint64Var(&from, "from", 0, "first revision to print; 0 begins with the state of all seats")
	return c
}

// watchPrinter prints the seat changes that "event watch" receives, and keeps count of the seats in each state.
type watchPrinter struct {
	app *app
	// states holds the current state of each seat. It is empty if the stream did not start with a full snapshot.
	states      []holdfast.SeatState
	counts      [holdfast.SeatStateCount]int
	changed     int // changed seats since the last printed line
	lastPrintAt time.Time
}

type changesOutput struct {
	Revision holdfast.Revision `json:"revision"`
	Index    uint64            `json:"index"`
	Sale     string            `json:"sale"`
	Full     bool              `json:"full,omitempty"`
	Counts   *console.Counts   `json:"counts,omitempty"`
	Seats    []seatChange      `json:"seats,omitempty"`
}

type seatChange struct {
	Seat  holdfast.SeatIndex `json:"seat"`
	State string             `json:"state"`
}

func (w *watchPrinter) print(c holdfast.Changes) error {
	if c.Full {
		w.states, w.counts = c.States, [holdfast.SeatStateCount]int{}
		for _, s := range c.States {
			w.counts[s]++
		}
	}
	out := changesOutput{Revision: c.Revision, Index: c.LogPosition.Index, Sale: c.Sale.String(), Full: c.Full}
	for i, seat := range c.Seats {
		if int(seat) < len(w.states) {
			w.counts[w.states[seat]]--
			w.states[seat] = c.SeatStates[i]
			w.counts[w.states[seat]]++
		}
		out.Seats = append(out.Seats, seatChange{seat, c.SeatStates[i].String()})
	}
	w.changed += len(c.Seats)
	if len(w.states) > 0 {
		out.Counts = new(
			organizer.CountsOf(
				holdfast.Counts{
					Free:    w.counts[holdfast.Free],
					Held:    w.counts[holdfast.Held],
					Paying:  w.counts[holdfast.Paying],
					Sold:    w.counts[holdfast.Sold],
					Blocked: w.counts[holdfast.Blocked],
				},
			),
		)
	}
	if w.app.Format == console.FormatJSON {
		return console.PrintLine(w.app.Out, out)
	}
	return w.printLine(out)
}

// printLine prints a progress line, at most once per second and only if seats have changed. If o is a full snapshot of
// the seats, it always prints.
func (w *watchPrinter) printLine(o changesOutput) error {
	if !o.Full && (w.changed == 0 || time.Since(w.lastPrintAt) < time.Second) {
		return nil
	}
	var b strings.Builder
	fmt.Fprintf(
		&b,
		"%s  revision %d  sale %s  changed %d",
		time.Now().Format(time.TimeOnly),
		o.Revision,
		o.Sale,
		w.changed,
	)
	if n := o.Counts; n != nil {
		fmt.Fprintf(
			&b,
			"  free %d  held %d  paying %d  sold %d  blocked %d",
			n.Free,
			n.Held,
			n.Paying,
			n.Sold,
			n.Blocked,
		)
	}
	w.changed, w.lastPrintAt = 0, time.Now()
	_, err := fmt.Fprintln(w.app.Out, b.String())
	return err
}

// watchFigures keeps printing the sales figures until ctx ends. On a terminal it redraws the screen; otherwise it
// prints only when the event has changed.
func (a *app) watchFigures(ctx context.Context, c *client.Client, event holdfast.EventRef, once bool) error {
	var printed holdfast.Revision
	for {
		s, err := report.Sales(ctx, c, event)
		switch {
		case ctx.Err() != nil:
			return nil // Ctrl-C is the normal way to end a watch, not an error
		case printed > 0 && holdfast.KindOf(err) == holdfast.Unavailable:
			a.Progress("The cluster does not answer, and these figures are old. Trying again.")
		case err != nil:
			return err
		case a.IsTerminal() || s.Event.Revision != printed:
			if a.IsTerminal() && !once {
				fmt.Fprint(a.Out, "\x1b[H\x1b[2J")
			}
			if err := a.Print(figuresOutput{report.NewOverview(&s), &s.Event}); err != nil || once {
				return err
			}
			printed = s.Event.Revision
		}
		timing.Sleep(ctx, report.RefreshInterval(s.Event.Orders))
	}
}

type figuresOutput struct {
	*organizer.Overview
	event *view.Event
}

func (o figuresOutput) Table(w io.Writer) {
	fmt.Fprintf(w, "%s: %s (revision %d)\n", eventinfo.Title(&o.event.Spec), o.Status, o.Revision)
	for _, alert := range o.Alerts {
		fmt.Fprintf(w, "! %s. %s %s\n", alert.Title, alert.Text, strings.Join(alert.Orders, " "))
	}
	fmt.Fprintf(w, "%d of %d tickets sold, ", o.Total.NetSold(), o.Capacity())
	if o.Total.Returned > 0 {
		fmt.Fprintf(w, "%d returned and on sale again, ", o.Total.Returned)
	}
	if o.Total.OffSale > 0 {
		fmt.Fprintf(w, "%d refunded and off sale, ", o.Total.OffSale)
	}
	fmt.Fprintf(w, "%d held, %d free; revenue %s\n\n", o.Total.Held, o.Free,
		console.Minor(o.Total.RevenueMinor, o.Currency))
	for _, b := range o.Breakdowns {
		console.Row(w, strings.ToUpper(b.By), "SOLD", "HELD", "FREE", "REVENUE")
		for _, r := range b.Rows {
			if r.MoneyOnly {
				console.Row(w, r.Name, "", "", "", console.Minor(r.RevenueMinor, o.Currency))
				continue
			}
			console.Row(w, r.Name, r.NetSold(), r.Held, r.Free, console.Minor(r.RevenueMinor, o.Currency))
		}
		console.Row(w)
	}
	fmt.Fprintf(w, "sales\t%d in the last minute  %s\n", o.SoldLastMinute, sparkline(o.Timeline.Sold))
	var sold []rune
	for _, n := range o.event.Sections {
		sold = append(sold, bar(n.Sold, n.Sold+n.Held+n.Paying+n.Free))
	}
	console.Row(w, "sold by section", string(sold))
	if q := o.Queue; q != nil {
		fmt.Fprintf(w, "queue\t%d waiting, %d shopping, %d admitted in the last minute; %s\n",
			q.Waiting, q.Shopping, q.AdmittedLastMinute, q.Pace)
		fmt.Fprintf(w, "wait\taverage %s, longest %s, if joining now %s\n",
			report.FormatWait(q.WaitMeanMs), report.FormatWait(q.WaitLongestMs), report.FormatWait(q.WaitExpectedMs))
	}
	var steps []string
	for _, step := range o.Funnel {
		steps = append(steps, fmt.Sprint(step.Count, " ", step.Text))
	}
	console.Row(w, "buyers", strings.Join(steps, " > "))
	for _, reason := range o.Reasons {
		fmt.Fprintf(w, "dropped out\t%d %s\n", reason.Count, reason.Text)
	}
}

func sparkline(values []int) string {
	var bars []rune
	for _, n := range values {
		bars = append(bars, bar(n, slices.Max(values)))
	}
	return string(bars)
}

// bar returns a block character whose height is proportional to n/most.
func bar(n, most int) rune { return '▁' + rune(7*n/max(most, 1)) }
