package organize

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"strings"
	"time"

	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/cmd/internal/cli"
	"github.com/holdfast-db/holdfast/cmd/internal/console"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/document/mail"
	"github.com/holdfast-db/holdfast/internal/input/timezone"
	"github.com/holdfast-db/holdfast/internal/office/eventcheck"
)

func init() {
	screen(drawEvent)
	screen(drawDates)
	screen(drawChecks)
}

func eventShow(a *cli.App) *command {
	c, in := fromRow(a, organizer.GetEvent)
	c.Annotations[console.SupportsYAML] = "yes"
	c.run = func() error {
		if a.Format != console.FormatYAML {
			return c.callAndPrint()
		}
		return printResult(c, organizer.ExportEvent, *in)
	}
	return c
}

func eventPublish(a *cli.App) *command {
	c, in := fromRow(a, organizer.PublishEvent)
	c.run = func() error {
		e, err := call(c, organizer.PublishEvent, *in)
		if err != nil {
			return err
		}
		published := organizer.EventRef{Event: e.Name}
		checks, err := call(c, organizer.CheckEvent, published)
		if err != nil {
			a.Progress("! the event is published, but could not be checked: %v", err)
		}
		for _, check := range checks.Checks {
			if check.Problem != "" {
				a.Progress("! %s: %s", check.Check, check.Problem)
			} else if check.Warning != "" && (check.Check == organizer.TaxCheck || check.Check == organizer.BallotCheck) {
				a.Progress("! %s: %s", check.Check, check.Warning)
			}
		}
		if e.Name != in.Event && e.Event != in.Event { // the argument names a show
			return printResult(c, organizer.ListDates, published)
		}
		if e.Sale == holdfast.SaleDraft.String() {
			a.Progress(`Visitors see the event now. Its sale opens by its schedule, or with "event open".`)
		}
		return c.printAs(c.row, e)
	}
	return c
}

func eventOpen(a *cli.App) *command {
	c, in := fromRow(a, organizer.OpenSale)
	c.run = func() error {
		e, err := call(c, organizer.OpenSale, *in)
		if err != nil {
			return err
		}
		if e.PaymentProblem != "" {
			a.Progress("! %s: %s", e.Name, e.PaymentProblem)
		}
		return c.printAs(c.row, e)
	}
	return c
}

func eventCheck(a *cli.App) *command {
	c, in := fromRow(a, organizer.CheckEvent)
	emailConfig := c.Flags().String("email-config", "", "the frontends' email settings, to test that the email server accepts them")
	c.run = func() error {
		checks, err := call(c, organizer.CheckEvent, *in)
		if err == nil && *emailConfig != "" {
			err = checkEmailServer(c.Context(), *emailConfig, checks.Checks)
		}
		if err != nil {
			return err
		}
		problems := 0
		for _, check := range checks.Checks {
			if check.Problem != "" {
				problems++
			}
		}
		return c.printCheck(checks, problems == 0, "%d of %d checks found a problem", problems, len(checks.Checks))
	}
	return c
}

// checkEmailServer signs in to the email server from this machine, and replaces the result of that check.
func checkEmailServer(ctx context.Context, configFile string, checks []organizer.Check) error {
	server, err := mail.ReadConfig(configFile)
	if err != nil {
		return err
	}
	sender, err := mail.NewSMTP(server)
	if err != nil {
		return err
	}
	result := organizer.Check(eventcheck.EmailServer(ctx, sender))
	for i := range checks {
		if checks[i].Check == result.Check {
			checks[i] = result
		}
	}
	return nil
}

func drawChecks(w io.Writer, o organizer.Checks) {
	console.Row(w, "CHECK", "RESULT")
	for _, c := range o.Checks {
		console.Row(w, c.Check, cmp.Or(c.Problem, c.Warning, "ok"))
	}
}

func drawEvent(w io.Writer, o organizer.Event) {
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
		layout := "Mon 2 January 2006, 15:04 MST"
		if o.DayOnly {
			layout = "Mon 2 January 2006, time to be announced"
		}
		console.Row(w, "starts", timezone.In(o.StartsAt.UnixMilli(), o.TimeZone).Format(layout), "", "", o.Venue)
	}
	line := func(name, note any, n organizer.Counts) {
		console.Row(w, name, note, n.Capacity, n.Available, n.Held, n.Paying, n.Sold, n.Blocked)
	}
	head := func(noun, note string) {
		console.Row(w)
		console.Row(w, noun, note, "CAPACITY", "AVAILABLE", "HELD", "PAYING", "SOLD", "BLOCKED")
	}
	drawPhases(w, o.Phases, o.TimeZone)
	head("TIER", "PRICE")
	for _, t := range o.Tiers {
		line(t.Name, formatPrice(t.Price), t.Counts)
	}
	line("all", "", o.Total)
	if len(o.AddOns) > 0 {
		head("ADD-ON", "PRICE")
	}
	for _, t := range o.AddOns {
		line(t.Name, formatPrice(t.Price), t.Counts)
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

func drawPhases(w io.Writer, phases []organizer.Phase, zone string) {
	local := func(t time.Time) string { return timezone.In(t.UnixMilli(), zone).Format("Mon 2006-01-02 15:04 MST") }
	if len(phases) == 0 {
		return
	}
	console.Row(w)
	console.Row(w, "PHASE", "OPENS", "CLOSES", "FOR", "")
	for _, p := range phases {
		closes := ""
		var notes []string
		if p.ClosesAt != nil {
			closes = local(*p.ClosesAt)
		}
		if p.Open {
			notes = append(notes, "open")
		}
		if p.Ballot != nil {
			notes = append(notes, "ballot with entries until "+local(p.Ballot.ClosesAt))
		}
		console.Row(w, p.Name, local(p.OpensAt), closes, p.Audience, strings.Join(notes, ", "))
	}
}

func drawDates(w io.Writer, o organizer.DateList) {
	console.Row(w, "DATE", "STARTS", "STATUS", "SALE", "CAPACITY", "AVAILABLE", "SOLD")
	for _, e := range o.Items {
		starts := ""
		if e.DayOnly {
			starts = timezone.In(e.StartsAt.UnixMilli(), e.TimeZone).Format("Mon 2006-01-02")
		} else if e.StartsAt != nil {
			starts = timezone.In(e.StartsAt.UnixMilli(), e.TimeZone).Format("Mon 2006-01-02 15:04")
		}
		console.Row(w, e.Name, starts, cmp.Or(e.Status, "-"), e.Sale, e.Total.Capacity, e.Total.Available, e.Total.Sold)
	}
}

// formatPrice returns "" for a price that the caller's role may not see.
func formatPrice(price holdfast.Money) string {
	if price == (holdfast.Money{}) {
		return ""
	}
	return console.Money(price)
}
