// Package event has the commands of "holdfast event", which set up, open, watch and cancel events.
package event

import (
	"fmt"
	"io"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"github.com/holdfast-db/holdfast/client/eventfile"
	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/cmd/internal/capacity"
	"github.com/holdfast-db/holdfast/cmd/internal/cli"
	"github.com/holdfast-db/holdfast/cmd/internal/console"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/input/timezone"
	"github.com/holdfast-db/holdfast/internal/office/eventexample"
)

type app struct{ *cli.App }

// Command returns the "holdfast event" command with its subcommands.
func Command(shared *cli.App) *cobra.Command {
	a := &app{shared}
	c := &cobra.Command{Use: "event", Short: "Create, open and watch events"}
	c.AddCommand(
		a.eventPlan(),
		a.eventApply(),
		a.eventCheck(),
		capacity.Command(a.Console),
		a.eventPublish(),
		a.eventDelete(),
		a.eventMove(),
		a.eventOffload(),
		a.eventExample(),
		a.eventSchema(),
		a.eventList(),
		a.eventShow(),
		a.eventExport(),
		a.eventDates(),
		a.eventWatch(),
		a.eventAllocate(),
		a.eventBlock("block", "Take free seats off sale: all of them or none", organizer.BlockSeats),
		a.eventBlock("unblock", "Put blocked seats back on sale", organizer.UnblockSeats),
		a.eventCancel(),
		a.eventPostpone(),
		a.eventVenue(),
		a.eventProgress(),
		a.eventSale("open", "Open the sale of an event, or continue a paused sale", organizer.OpenSale),
		a.eventSale(
			"pause",
			"Pause a sale: no new holds; existing holds can still be paid",
			organizer.PauseSale,
		),
		a.eventSale("close", "Close the sale of an event for good", organizer.CloseSale),
	)
	return c
}

func (a *app) eventExample() *cobra.Command {
	return &cobra.Command{
		Use:       "example [arena|theatre|show]",
		Short:     "Print an example event file: an arena, a theatre with a presale and child prices, or a show with dates",
		Args:      cobra.MatchAll(cobra.MaximumNArgs(1), cobra.OnlyValidArgs),
		ValidArgs: []string{"arena", "theatre", "show"},
		RunE: func(_ *cobra.Command, args []string) error {
			text := eventexample.Arena
			if slices.Contains(args, "theatre") {
				text = eventexample.Theatre
			} else if slices.Contains(args, "show") {
				text = eventexample.Show
			}
			_, err := a.Out.Write(text)
			return err
		},
	}
}

func (a *app) eventSchema() *cobra.Command {
	return &cobra.Command{
		Use:     "schema",
		Short:   "Print the JSON schema of event files, with which editors complete and check them",
		Example: `  holdfast event schema > event.schema.json`,
		Args:    cobra.NoArgs,
		RunE: func(*cobra.Command, []string) error {
			_, err := a.Out.Write(eventfile.Schema)
			return err
		},
	}
}

func (a *app) eventList() *cobra.Command {
	return &cobra.Command{
		Use:     "list",
		Short:   "List all events",
		Example: `  holdfast event list -o json`,
		Args:    cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			out := eventListOutput{Items: []organizer.EventSummary{}}
			for page := (organizer.EventList{Paging: organizer.Paging{HasMore: true}}); page.HasMore; {
				var err error
				request := organizer.ListRequest{Cursor: page.NextCursor, Limit: 200}
				if page, err = cli.Call(a.App, cmd, organizer.ListEvents, request); err != nil {
					return err
				}
				out.Items = append(out.Items, page.Items...)
			}
			return a.Print(out)
		},
	}
}

type eventListOutput struct {
	Items []organizer.EventSummary `json:"items"`
}

func (o eventListOutput) Table(w io.Writer) {
	console.Row(w, "EVENT", "NAME", "SHARD", "TITLE")
	for _, e := range o.Items {
		console.Row(w, e.Event, e.Name, e.Shard, e.Title)
	}
}

func (a *app) eventShow() *cobra.Command {
	return &cobra.Command{
		Use:         "show EVENT",
		Short:       "Show the sale of an event, and its seats by state, section, tier and allocation",
		Example:     "  holdfast event show harbour-arena-last-night",
		Annotations: map[string]string{console.SupportsYAML: "yes"},
		Args:        cobra.ExactArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			if a.Format == console.FormatYAML {
				return a.export(cmd, args)
			}
			e, err := cli.Call(a.App, cmd, organizer.GetEvent, organizer.EventRef{Event: args[0]})
			if err != nil {
				return err
			}
			return a.Print(eventOutput(e))
		},
	}
}

func (a *app) eventExport() *cobra.Command {
	return &cobra.Command{
		Use:     "export EVENT",
		Short:   "Print an event as its file; applying that changes nothing",
		Example: "  holdfast event export hamlet > hamlet.yaml",
		Args:    cobra.ExactArgs(1),
		RunE:    a.export,
	}
}

func (a *app) export(cmd *cobra.Command, args []string) error {
	exported, err := cli.Call(a.App, cmd, organizer.ExportEvent, organizer.EventRef{Event: args[0]})
	switch {
	case err != nil:
		return err
	case a.Format == console.FormatJSON:
		return a.Print(exportOutput(exported))
	}
	_, err = io.WriteString(a.Out, exported.File)
	return err
}

type exportOutput organizer.ExportedEvent

func (o exportOutput) Table(w io.Writer) { _, _ = io.WriteString(w, o.File) }

type eventOutput organizer.Event

func (o eventOutput) Table(w io.Writer) {
	console.Row(w, o.Name, o.Event, "shard "+o.Shard.String(), "sale "+o.Sale, fmt.Sprintf("version %d", o.Version))
	console.Row(w, fmt.Sprintf("%d holds", o.Holds), fmt.Sprintf("%d orders", o.Orders), "", "", o.Title)
	if o.Suspended {
		console.Row(w, "suspended", "", "", "", holdfast.SuspendedAdvice)
	}
	if o.Cancelled {
		console.Row(w, "cancelled", `see "event progress"`, "", "", "")
	} else if o.Over {
		console.Row(w, "over", "the sale has ended with the event", "", "", "")
	} else if o.Waitlisted > 0 {
		console.Row(w, "waitlist", o.Waitlisted, "", "", "")
	}
	if o.StartsAt != nil {
		console.Row(
			w,
			"starts",
			timezone.In(o.StartsAt.UnixMilli(), o.TimeZone).Format("Mon 2 January 2006, 15:04 MST"),
			"",
			"",
			o.Venue,
		)
	}
	line := func(name, note any, n console.Counts) {
		console.Row(w, name, note, n.Capacity, n.Free, n.Held, n.Paying, n.Sold, n.Blocked)
	}
	head := func(noun, note string) {
		console.Row(w)
		console.Row(w, noun, note, "CAPACITY", "FREE", "HELD", "PAYING", "SOLD", "BLOCKED")
	}
	printPhases(w, o.Phases, o.TimeZone)
	head("TIER", "PRICE")
	for _, t := range o.Tiers {
		line(t.Name, console.Money(t.Price), t.Counts)
	}
	line("all", "", o.Total)
	if len(o.Extras) > 0 {
		head("EXTRA", "PRICE")
	}
	for _, t := range o.Extras {
		line(t.Name, console.Money(t.Price), t.Counts)
	}
	head("ALLOCATION", "")
	for _, p := range o.Allocations {
		line(p.Name, "", p.Counts)
	}
	head("SECTION", "TIER")
	for _, s := range o.Sections {
		line(s.Name, s.Tier, s.Counts)
	}
}

func printPhases(w io.Writer, phases []organizer.Phase, zone string) {
	local := func(t time.Time) string { return timezone.In(t.UnixMilli(), zone).Format("Mon 2006-01-02 15:04 MST") }
	if len(phases) == 0 {
		return
	}
	console.Row(w)
	console.Row(w, "PHASE", "OPENS", "CLOSES", "FOR", "")
	for _, p := range phases {
		closes, open := "", ""
		if p.ClosesAt != nil {
			closes = local(*p.ClosesAt)
		}
		if p.Open {
			open = "open"
		}
		console.Row(w, p.Name, local(p.OpensAt), closes, p.Audience, open)
	}
}

func (a *app) eventSale(
	verb, short string,
	op organizer.Operation[organizer.EventAction, organizer.Event],
) *cobra.Command {
	return &cobra.Command{
		Use:     verb + " EVENT",
		Short:   short,
		Example: "  holdfast event " + verb + " harbour-arena-last-night",
		Args:    cobra.ExactArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			e, err := cli.Call(a.App, cmd, op, organizer.EventAction{Event: args[0]})
			if err != nil {
				return err
			}
			return a.Print(saleOutput{Event: e.Event, Name: e.Name, Sale: e.Sale})
		},
	}
}

type saleOutput struct {
	Event string `json:"event"`
	Name  string `json:"name"`
	Sale  string `json:"sale"`
}

func (o saleOutput) Table(w io.Writer) {
	console.Row(w, "EVENT", "NAME", "SALE")
	console.Row(w, o.Event, o.Name, o.Sale)
}
