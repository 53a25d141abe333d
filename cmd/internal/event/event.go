// Package event has the commands of "holdfast event", which set up, open, watch and cancel events.
package event

import (
	"context"
	"fmt"
	"io"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/client/eventfile"
	"github.com/holdfast-db/holdfast/cmd/internal/capacity"
	"github.com/holdfast-db/holdfast/cmd/internal/cli"
	"github.com/holdfast-db/holdfast/cmd/internal/console"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/fsm/view"
	"github.com/holdfast-db/holdfast/internal/eventexample"
	"github.com/holdfast-db/holdfast/internal/frontend/eventcheck"
	"github.com/holdfast-db/holdfast/internal/timezone"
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
		a.eventWatch(),
		a.eventAllocate(),
		a.eventBlock("block", "Take free seats off sale: all of them or none", (*client.Client).Block),
		a.eventBlock("unblock", "Put blocked seats back on sale", (*client.Client).Unblock),
		a.eventCancel(),
		a.eventPostpone(),
		a.eventVenue(),
		a.eventProgress(),
		a.eventSale("open", "Open the sale of an event, or continue a paused sale", (*client.Client).OpenSale),
		a.eventSale(
			"pause",
			"Pause a sale: no new holds; existing holds can still be paid",
			(*client.Client).PauseSale,
		),
		a.eventSale("close", "Close the sale of an event for good", (*client.Client).CloseSale),
	)
	return c
}

func (a *app) eventExample() *cobra.Command {
	return &cobra.Command{
		Use:       "example [arena|theatre]",
		Short:     "Print an example event file: an arena, or a theatre with a presale, child prices, extras and questions",
		Args:      cobra.MatchAll(cobra.MaximumNArgs(1), cobra.OnlyValidArgs),
		ValidArgs: []string{"arena", "theatre"},
		RunE: func(_ *cobra.Command, args []string) error {
			text := eventexample.Arena
			if slices.Contains(args, "theatre") {
				text = eventexample.Theatre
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
		RunE: a.WithClient(func(cmd *cobra.Command, c *client.Client, _ []string) error {
			events, err := c.Events(cmd.Context())
			if err != nil {
				return err
			}
			out := eventListOutput{Items: []eventListItem{}}
			for _, e := range events {
				out.Items = append(
					out.Items,
					eventListItem{Event: e.ID.String(), Name: e.Name, Title: e.Title, Shard: e.Shard},
				)
			}
			return a.Print(out)
		}),
	}
}

type eventListOutput struct {
	Items []eventListItem `json:"items"`
}

type eventListItem struct {
	Event string           `json:"event"`
	Name  string           `json:"name"`
	Title string           `json:"title"`
	Shard holdfast.ShardID `json:"shard"`
}

func (o eventListOutput) Table(w io.Writer) {
	console.Row(w, "EVENT", "NAME", "SHARD", "TITLE")
	for _, e := range o.Items {
		console.Row(w, e.Event, e.Name, e.Shard, e.Title)
	}
}

func (a *app) eventShow() *cobra.Command {
	return &cobra.Command{
		Use:   "show EVENT",
		Short: "Show the sale of an event, and its seats by state, section, tier and allocation",
		Example: `  holdfast event show harbour-arena-last-night
  holdfast event show evt_1 -o yaml > event.yaml    # the current state as an event file`,
		Annotations: map[string]string{console.SupportsYAML: "yes"},
		Args:        cobra.ExactArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			_, e, err := a.ConnectEvent(cmd.Context(), args[0])
			if err != nil {
				return err
			}
			if a.Format == console.FormatYAML {
				if e.CodesHidden() {
					return &holdfast.Error{Kind: holdfast.Denied, Message: "your role may not see the event's " +
						"promotion codes and invited addresses, so the file would be incomplete: ask an owner"}
				}
				text, err := eventfile.Format(&e.Spec)
				if err == nil {
					_, err = a.Out.Write(text)
				}
				return err
			}
			return a.Print(newEventOutput(e))
		},
	}
}

type eventOutput struct {
	Event       string             `json:"event"`
	Name        string             `json:"name"`
	Title       string             `json:"title"`
	Shard       holdfast.ShardID   `json:"shard"`
	DoorsAt     *time.Time         `json:"doors_at,omitempty"`
	StartsAt    *time.Time         `json:"starts_at,omitempty"`
	EndsAt      *time.Time         `json:"ends_at,omitempty"`
	TimeZone    string             `json:"time_zone,omitempty"`
	Venue       string             `json:"venue,omitempty"`
	Sale        string             `json:"sale"`
	Version     uint32             `json:"version"`
	Revision    holdfast.Revision  `json:"revision"`
	Index       uint64             `json:"index"`
	Currency    holdfast.Currency  `json:"currency"`
	Holds       int                `json:"holds"`
	Orders      int                `json:"orders"`
	Waitlisted  int                `json:"waitlisted,omitempty"`
	Suspended   bool               `json:"suspended,omitempty"`
	Cancelled   bool               `json:"cancelled,omitempty"`
	Over        bool               `json:"over,omitempty"`
	Total       console.Counts     `json:"total"`
	Sections    []sectionCounts    `json:"sections"`
	Tiers       []tierCounts       `json:"tiers"`
	Allocations []allocationCounts `json:"allocations"`
	Extras      []tierCounts       `json:"extras,omitempty"`
	Phases      []phaseOutput      `json:"phases"`
}

type sectionCounts struct {
	Name    string `json:"name"`
	Tier    string `json:"tier"`
	General bool   `json:"general"`
	console.Counts
}

type tierCounts struct {
	Name  string         `json:"name"`
	Price holdfast.Money `json:"price"`
	console.Counts
}

type allocationCounts struct {
	Name string `json:"name"`
	console.Counts
}

// utc converts t to UTC for JSON output. It returns nil if t is not set.
func utc(t eventspec.LocalTime) *time.Time {
	if !t.IsSet() {
		return nil
	}
	return new(time.UnixMilli(t.UnixMs).UTC())
}

func newEventOutput(e view.Event) eventOutput {
	d := &e.Spec.Details
	o := eventOutput{
		DoorsAt:   utc(d.Doors),
		StartsAt:  utc(d.Starts),
		EndsAt:    utc(d.Ends),
		TimeZone:  e.Spec.TimeZone.Name,
		Venue:     d.Venue.Name,
		Event:     e.ID.String(),
		Name:      e.Name,
		Title:     e.Spec.Title,
		Shard:     e.Shard,
		Sale:      e.Sale.String(),
		Suspended: e.Suspended,
		Version:   e.Version,
		Revision:  e.Revision,
		Index:     e.LogPosition.Index,
		Currency:  e.Spec.Currency,
		Holds:     e.Holds,
		Orders:    e.Orders,
		Total:     console.CountsOf(e.Total),
	}
	o.Waitlisted, o.Cancelled, o.Over = e.Waitlisted, e.Spec.Status == eventspec.StatusCancelled, e.Over
	for i, n := range e.Sections {
		sec := &e.Spec.Sections[i]
		// Skip sections that only represent an add-on, such as parking, and sections whose seats have all been removed.
		if e.Spec.Tiers[sec.Tier.Index()].Extra || n == (holdfast.Counts{}) {
			continue
		}
		o.Sections = append(
			o.Sections,
			sectionCounts{
				Name:    sec.Name,
				Tier:    e.Spec.Tiers[sec.Tier.Index()].Name,
				General: sec.General(),
				Counts:  console.CountsOf(n),
			},
		)
	}
	for i, n := range e.Tiers {
		t, list := e.Spec.Tiers[i], &o.Tiers
		if t.Removed {
			continue
		}
		if t.Extra {
			list = &o.Extras
		}
		*list = append(
			*list,
			tierCounts{
				Name:   t.Name,
				Price:  holdfast.Money{AmountMinor: e.Price(holdfast.TierIndex(i), 0), Currency: e.Spec.Currency},
				Counts: console.CountsOf(n),
			},
		)
	}
	for i, n := range e.Allocations {
		name := e.Spec.AllocationName(holdfast.AllocationIndex(i))
		o.Allocations = append(o.Allocations, allocationCounts{Name: name, Counts: console.CountsOf(n)})
	}
	o.Phases = phaseOutputs(&e.Spec, time.Now())
	return o
}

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

// phaseOutput is a phase of the sale. Times are in UTC.
type phaseOutput struct {
	Name     string     `json:"name"`
	OpensAt  time.Time  `json:"opens_at"`
	ClosesAt *time.Time `json:"closes_at"` // null if the phase is open-ended
	Audience string     `json:"audience"`
	Open     bool       `json:"open"`
}

// audienceNames maps each audience (who may buy during a sale phase) to its name in the output.
var audienceNames = map[eventspec.Audience]string{
	eventspec.ForEveryone:  "everyone",
	eventspec.ForCodes:     "codes",
	eventspec.ForAddresses: "mail addresses",
}

func phaseOutputs(spec *eventspec.Spec, now time.Time) []phaseOutput {
	phases, current := []phaseOutput{}, spec.PhaseAt(now.UnixMilli())
	for i := range spec.Phases {
		p := &spec.Phases[i]
		out := phaseOutput{
			Name:     p.Name,
			OpensAt:  time.UnixMilli(p.Opens.UnixMs).UTC(),
			Audience: audienceNames[p.Audience],
			Open:     i == current && p.Opens.UnixMs <= now.UnixMilli() && !spec.IsOver(now.UnixMilli()),
		}
		if end := spec.PhaseEndMs(i); end != 0 {
			out.ClosesAt = new(time.UnixMilli(end).UTC())
		}
		phases = append(phases, out)
	}
	return phases
}

func printPhases(w io.Writer, phases []phaseOutput, zone string) {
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
	set func(*client.Client, context.Context, holdfast.EventRef) error,
) *cobra.Command {
	return &cobra.Command{
		Use:     verb + " EVENT",
		Short:   short,
		Example: "  holdfast event " + verb + " harbour-arena-last-night",
		Args:    cobra.ExactArgs(1),
		RunE: a.WithClient(func(cmd *cobra.Command, c *client.Client, args []string) error {
			ref := cli.ParseEventRef(args[0])
			if verb == "open" {
				e, err := c.Event(cmd.Context(), ref)
				if err == nil {
					err = eventcheck.Payable(&e.Spec, e.PaymentAccounts, false)
				}
				if err == nil {
					err = PublishDraft(cmd.Context(), c, &e)
				}
				if err != nil {
					return err
				}
			}
			if err := set(c, cmd.Context(), ref); err != nil {
				return err
			}
			e, err := c.Event(cmd.Context(), ref)
			if err != nil {
				return err
			}
			return a.Print(saleOutput{Event: e.ID.String(), Name: e.Name, Sale: e.Sale.String()})
		}),
	}
}

// PublishDraft publishes the event if it is still a draft. This fails if the draft lacks a date or venue.
func PublishDraft(ctx context.Context, c *client.Client, e *view.Event) error {
	if e.Spec.Status != eventspec.StatusDraft {
		return nil
	}
	return c.PublishEvent(ctx, e.EventRef)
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
