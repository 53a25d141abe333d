package main

import (
	"context"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/holdfast-db/holdfast"
	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/cmd/holdfast/internal/console"
	"github.com/holdfast-db/holdfast/cmd/holdfast/internal/timing"
	"github.com/holdfast-db/holdfast/frontend/report"
	"github.com/holdfast-db/holdfast/frontend/show"
)

// watchFigures prints the dashboard's figures until ctx ends: in place on a terminal, otherwise at each new revision.
func (a *app) watchFigures(ctx context.Context, c *client.Client, event client.EventRef, once bool) error {
	var printed holdfast.Revision
	for {
		s, err := c.Sales(ctx, event)
		switch {
		case ctx.Err() != nil:
			return nil // interrupting is the normal end of a watch
		case printed > 0 && holdfast.KindOf(err) == holdfast.Unavailable:
			a.Progress("The cluster does not answer, and these figures are old. Trying again.")
		case err != nil:
			return err
		case a.isTerminal() || s.Event.Revision != printed:
			if a.isTerminal() && !once {
				fmt.Fprint(a.Out, "\x1b[H\x1b[2J")
			}
			if err := a.Print(figuresOutput{report.NewOverview(&s), &s.Event}); err != nil || once {
				return err
			}
			printed = s.Event.Revision
		}
		timing.Sleep(ctx, report.Pause(s.Event.Orders))
	}
}

type figuresOutput struct {
	*report.Overview
	event *client.Event
}

func (o figuresOutput) Table(w io.Writer) {
	fmt.Fprintf(w, "%s: %s (revision %d)\n", show.Title(&o.event.Spec), o.Status, o.Revision)
	for _, alert := range o.Alerts {
		fmt.Fprintf(w, "! %s. %s %s\n", alert.Title, alert.Text, strings.Join(alert.Orders, " "))
	}
	fmt.Fprintf(w, "%d of %d tickets sold, %d held, %d free; revenue %s\n\n", o.Total.Sold, o.Capacity(), o.Total.Held,
		o.Free, minor(o.Total.RevenueMinor, o.Currency))
	for _, b := range o.Breakdowns {
		console.Row(w, strings.ToUpper(b.By), "SOLD", "HELD", "FREE", "REVENUE")
		for _, r := range b.Rows {
			console.Row(w, r.Name, r.Sold, r.Held, r.Free, minor(r.RevenueMinor, o.Currency))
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
			report.Wait(q.WaitMeanMs), report.Wait(q.WaitLongestMs), report.Wait(q.WaitExpectedMs))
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

// bar returns a character whose height shows n of most.
func bar(n, most int) rune { return '▁' + rune(7*n/max(most, 1)) }
