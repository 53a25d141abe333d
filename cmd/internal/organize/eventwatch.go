package organize

import (
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/cmd/internal/cli"
	"github.com/holdfast-db/holdfast/cmd/internal/console"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/office/report"
	"github.com/holdfast-db/holdfast/internal/process/timing"
)

func init() { screen(drawOverview) }

func eventWatch(a *cli.App) *command {
	c, in := fromRow(a, organizer.ListSeatChanges)
	c.Short = "Show the figures of the dashboard until interrupted"
	c.Long = `Show the figures of the dashboard until interrupted: seats, revenue, waiting room, drop-outs and alerts. --once prints
them one time, also as JSON.

Otherwise -o json and --from print the change feed. As JSON each line is one message with the changed seats and their
new states; as a table there is one line per second in which something changed.`
	c.Example = indent("holdfast event watch hamlet\nholdfast event watch evt_1 -o json --from 4711")
	once := c.Flags().Bool("once", false, "print the figures once")
	c.run = func() (err error) {
		if *once || a.Format == console.FormatTable && !c.Flags().Changed("from") {
			err = watchFigures(c, in.EventRef, *once)
		} else {
			err = watchSeats(c, *in)
		}
		if c.Context().Err() != nil {
			return nil // Ctrl-C is the normal way to end a watch, not an error
		}
		return err
	}
	return c
}

// watchSeats keeps printing the changes of seats.
func watchSeats(c *command, in organizer.SeatChangesRequest) error {
	printer := seatPrinter{app: c.app}
	for begun := false; ; begun = true {
		list, err := call(c, organizer.ListSeatChanges, in)
		if begun && holdfast.KindOf(err) == holdfast.Unavailable && c.Context().Err() == nil {
			timing.Sleep(c.Context(), time.Second)
			continue
		}
		if err != nil {
			return err
		}
		for _, changes := range list.Items {
			if err := printer.print(changes); err != nil {
				return err
			}
		}
		in.From = list.Next
	}
}

// seatPrinter prints changes of seats, and keeps count of the seats in each state.
type seatPrinter struct {
	app *cli.App
	// states holds the current state of each seat. It is empty if the watch did not start with all of them.
	states      []string
	counts      map[string]int
	changed     int // changed seats since the last printed line
	lastPrintAt time.Time
}

type seatChangesLine struct {
	Revision holdfast.Revision     `json:"revision"`
	Index    uint64                `json:"index"`
	Sale     string                `json:"sale"`
	Full     bool                  `json:"full,omitempty"`
	Counts   *organizer.Counts     `json:"counts,omitempty"`
	Seats    []organizer.SeatState `json:"seats,omitempty"`
}

func (p *seatPrinter) print(c organizer.SeatChanges) error {
	line := seatChangesLine{Revision: c.Revision, Index: c.Index, Sale: c.Sale, Full: len(c.States) > 0, Seats: c.Seats}
	if line.Full {
		p.states = c.States
		p.counts = map[string]int{}
		for _, state := range c.States {
			p.counts[state]++
		}
	}
	for _, change := range c.Seats {
		if int(change.Seat) < len(p.states) {
			p.counts[p.states[change.Seat]]--
			p.states[change.Seat] = change.State
			p.counts[change.State]++
		}
	}
	p.changed += len(c.Seats)
	if len(p.states) > 0 {
		line.Counts = new(organizer.CountsOf(holdfast.Counts{
			Available: p.counts[holdfast.Available.String()],
			Held:      p.counts[holdfast.Held.String()],
			Paying:    p.counts[holdfast.Paying.String()],
			Sold:      p.counts[holdfast.Sold.String()],
			Blocked:   p.counts[holdfast.Blocked.String()],
		}, eventspec.Available{Tickets: p.counts[holdfast.Available.String()]}))
	}
	if p.app.Format == console.FormatJSON {
		return console.PrintLine(p.app.Out, line)
	}
	return p.printText(line)
}

// printText prints a progress line, at most once per second and only if seats have changed. If the line is about all
// seats, it always prints.
func (p *seatPrinter) printText(line seatChangesLine) error {
	if !line.Full && (p.changed == 0 || time.Since(p.lastPrintAt) < time.Second) {
		return nil
	}
	text := fmt.Sprintf("%s  revision %d  sale %s  changed %d",
		time.Now().Format(time.TimeOnly), line.Revision, line.Sale, p.changed)
	if n := line.Counts; n != nil {
		text += fmt.Sprintf("  available %d  held %d  paying %d  sold %d  blocked %d", n.Unsold, n.Held, n.Paying, n.Sold, n.Blocked)
	}
	p.changed = 0
	p.lastPrintAt = time.Now()
	_, err := fmt.Fprintln(p.app.Out, text)
	return err
}

// watchFigures keeps printing the sales figures. On a terminal it redraws the screen; otherwise it prints only when the
// event has changed.
func watchFigures(c *command, event organizer.EventRef, once bool) error {
	var printed holdfast.Revision
	for c.Context().Err() == nil {
		overview, err := call(c, organizer.GetOverview, event)
		switch {
		case printed > 0 && holdfast.KindOf(err) == holdfast.Unavailable && c.Context().Err() == nil:
			c.app.Progress("The cluster does not answer, and these figures are old. Trying again.")
		case err != nil:
			return err
		case c.app.IsTerminal() || overview.Revision != printed:
			if c.app.IsTerminal() && !once {
				fmt.Fprint(c.app.Out, "\x1b[H\x1b[2J")
			}
			if err := c.print(overview); err != nil || once {
				return err
			}
			printed = overview.Revision
		}
		timing.Sleep(c.Context(), report.RefreshInterval(overview.Orders))
	}
	return nil
}

func drawOverview(w io.Writer, o organizer.Overview) {
	fmt.Fprintf(w, "%s: %s (revision %d)\n", o.Title, o.Status, o.Revision)
	for _, alert := range o.Alerts {
		fmt.Fprintf(w, "! %s. %s %s\n", alert.Title, alert.Text, strings.Join(alert.Orders, " "))
	}
	if b := o.Ballot; b != nil {
		fmt.Fprintf(w, "%s: %s; entries: %d, winners: %d\n", b.Phase, b.State, b.Entries, b.Winners)
	}
	fmt.Fprintf(w, "%d of %d tickets sold, ", o.Total.NetSold(), o.Capacity())
	if o.Total.Returned > 0 {
		fmt.Fprintf(w, "%d returned and on sale again, ", o.Total.Returned)
	}
	if o.Total.OffSale > 0 {
		fmt.Fprintf(w, "%d refunded and off sale, ", o.Total.OffSale)
	}
	fmt.Fprintf(w, "%d in baskets, %d on hold, %d available; revenue %s\n\n", o.Total.Held, o.OnHold, o.Available,
		console.Minor(o.Total.RevenueMinor, o.Currency))
	for _, b := range o.Breakdowns {
		console.Row(w, strings.ToUpper(b.By), "SOLD", "IN BASKETS", "AVAILABLE", "REVENUE")
		for _, r := range b.Rows {
			if r.MoneyOnly {
				console.Row(w, r.Name, "", "", "", console.Minor(r.RevenueMinor, o.Currency))
				continue
			}
			console.Row(w, r.Name, r.NetSold(), r.Held, r.Available, console.Minor(r.RevenueMinor, o.Currency))
		}
		console.Row(w)
	}
	fmt.Fprintf(w, "sales\t%d in the last minute  %s\n", o.SoldLastMinute, sparkline(o.Timeline.Sold))
	var sold []rune
	for _, n := range o.Sections {
		sold = append(sold, bar(n.Sold, n.Sold+n.Held+n.Paying+n.Available))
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
