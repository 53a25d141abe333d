package event

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/cmd/internal/cli"
	"github.com/holdfast-db/holdfast/cmd/internal/console"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/document/mail"
	"github.com/holdfast-db/holdfast/internal/office/eventcheck"
	"github.com/holdfast-db/holdfast/internal/office/eventplan"
	"github.com/holdfast-db/holdfast/internal/office/operation"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
	"github.com/holdfast-db/holdfast/internal/protocol/query"
)

// This file implements the commands "event plan", "event apply", "event publish" and "event delete".

func filesFlag(c *cobra.Command) *[]string {
	return c.Flags().
		StringArrayP("file", "f", nil, "event file, or folder with event files; - reads standard input; repeatable")
}

func (a *app) eventPlan() *cobra.Command {
	c := &cobra.Command{
		Use:   "plan -f FILE",
		Short: "Show what \"event apply\" would change, and who is affected",
		Long: `Show what "event apply" would change, and who is affected. Nothing is changed. The exit code is 0 if the files
describe the events as they are, and 3 if there are changes, or if a change would be refused.`,
		Example: `  holdfast event plan -f hamlet.yaml
  holdfast event plan -f season-2027/ -o json`,
		Args: cobra.NoArgs,
	}
	paths := filesFlag(c)
	c.RunE = func(cmd *cobra.Command, _ []string) error {
		plans, err := a.planEvents(cmd, *paths)
		if err != nil {
			return err
		}
		out, changes := planOutput{Events: []organizer.Plan{}}, 0
		for i := range plans {
			one, err := operation.NewPlan(&plans[i].Plan)
			if err != nil {
				return err
			}
			if out.Events = append(out.Events, one); one.Action != "none" {
				changes++
			}
		}
		return a.PrintCheck(out, changes == 0, "%d of %d events differ from their files", changes, len(plans))
	}
	return c
}

// planEvents reads the files, and asks the cluster what applying them would change.
func (a *app) planEvents(cmd *cobra.Command, paths []string) ([]eventplan.Step, error) {
	if len(paths) == 0 {
		return nil, console.Usage(cmd, "no file: give -f FILE")
	}
	files, err := loadAll(paths, cmd.InOrStdin(), cmd.ErrOrStderr())
	if err != nil {
		return nil, err
	}
	c, err := a.Connect()
	if err != nil {
		return nil, err
	}
	var plans []eventplan.Step
	for i := range files {
		if err := a.defaultOrganization(cmd.Context(), c, &files[i].Spec); err != nil {
			return nil, err
		}
		steps, _, err := eventplan.Steps(cmd.Context(), c, files[i])
		if err != nil {
			return nil, err
		}
		plans = append(plans, steps...)
	}
	return plans, nil
}

// defaultOrganization completes a file that names no organization. A signed-in user means their own. In a shop of
// "holdfast serve", an existing event keeps its organization, and a new one gets the shop's, if there is exactly one:
// otherwise no dashboard would show it.
func (a *app) defaultOrganization(ctx context.Context, c *client.Client, spec *eventspec.Spec) error {
	if spec.Organization != "" {
		return nil
	}
	if a.Served == nil {
		session, err := a.Session()
		if session != nil {
			spec.Organization = session.Organization
		}
		return err
	}
	if existing, err := c.Event(ctx, client.Named(spec.Name)); !errors.Is(err, holdfast.NotFound) {
		spec.Organization = existing.Spec.Organization
		return err
	}
	all, err := c.Events(ctx)
	if err != nil {
		return err
	}
	if i := slices.IndexFunc(all, func(e holdfast.EventSummary) bool { return e.Show == spec.ShowName() }); i >= 0 {
		spec.Organization = all[i].Organization
		return nil
	}
	users, err := conn.AskDirectory(ctx, c, query.Users, query.UsersRequest{})
	if len(users) > 0 &&
		!slices.ContainsFunc(users, func(u holdfast.User) bool { return u.Organization != users[0].Organization }) {
		spec.Organization = users[0].Organization
	}
	return err
}

type planOutput struct {
	Events []organizer.Plan `json:"events"`
}

func (o planOutput) Table(w io.Writer) {
	console.Row(w, "EVENT", "ACTION", "CAPACITY", "ORDERS", "HOLDS", "WAITING")
	for _, e := range o.Events {
		console.Row(w, e.Name, e.Action, e.Capacity, e.Orders, e.Holds, e.Waiting)
	}
	for _, e := range o.Events {
		if len(e.Changes) == 0 {
			continue
		}
		console.Row(w)
		console.Row(w, strings.ToUpper(e.Name), "NOW", "AFTER")
		for _, d := range e.Changes {
			console.Row(w, d.Field, d.Before, d.After)
		}
	}
	for _, e := range o.Events {
		if len(e.Impacts) > 0 {
			console.Row(w)
			console.Row(w, e.Name+`: people have tickets, so "event apply" needs a confirmation or --yes:`)
		}
		for _, impact := range e.Impacts {
			console.Row(w, "  "+impact.String())
		}
		for _, warning := range e.Warnings {
			console.Row(w)
			console.Row(w, e.Name+": "+warning)
		}
		if e.Refusal != "" {
			console.Row(w)
			console.Row(w, fmt.Sprintf("%s: %s cannot change: %s", e.Name, e.Field, e.Refusal))
			if len(e.Seats) > 0 {
				console.Row(w, "seats in the way: "+console.SeatList(e.Seats))
			}
		}
	}
}

func (a *app) eventApply() *cobra.Command {
	c := &cobra.Command{
		Use:   "apply -f FILE",
		Short: "Create or update events from their files",
		Long: `Create or update events from their files. Applying the same file again changes nothing. If one of several files cannot
be applied, none is.

The file of a show has a list of dates, and each becomes an event. A draft that is no longer in the list is deleted.

A new event is a draft: visitors do not see it, and its schedule does not start, until "event publish", or until its
sale or queue is opened by hand. A draft can change completely, except for its name. Its blocked seats and access codes
follow by name.

During the sale an update can change texts, rules, phases, allocations and the prices of new holds. It can add and
remove tiers, price types, sections, rows and seats. Seats that buyers have keep their labels and tiers. The currency is
fixed, and so is the payment account after the first payment. After the first order, only "event postpone" changes the
date. "event plan" shows the changes first.

A change for people who have tickets, such as another venue or a removed question, needs a confirmation: answer the
question at a terminal, or give --yes. If it concerns their visit, every buyer gets a mail.`,
		Example: `  holdfast event example > event.yaml
  holdfast event apply -f event.yaml`,
		Args: cobra.NoArgs,
	}
	paths, yes := filesFlag(c), yesFlag(c)
	c.RunE = func(cmd *cobra.Command, _ []string) error {
		plans, err := a.planEvents(cmd, *paths)
		if err != nil {
			return err
		}
		for _, p := range plans {
			if p.Refusal != nil && p.Changes() {
				a.Layout = p.Current.Layout
				p.Refusal.Op = "apply " + p.Next.Name
			}
			if err := eventplan.Refusal(&p.Plan); err != nil {
				return err
			}
		}
		confirmations, err := a.confirmPlans(cmd, plans, *yes)
		if err != nil {
			return err
		}
		var out appliedOutput
		for i, step := range plans {
			if step.Untouched() {
				continue
			}
			one, err := a.applyStep(cmd.Context(), &step, confirmations[i])
			if err != nil {
				return err
			}
			if step.Deletes() {
				fmt.Fprintln(a.Err, "!", one.Name+": the draft is deleted, because the file no longer has this date")
				continue
			}
			out = append(out, one)
			for _, warning := range eventplan.Warnings(&step.Plan) {
				fmt.Fprintln(a.Err, "!", one.Name+":", warning)
			}
		}
		if len(out) == 1 {
			return a.Print(out[0])
		}
		return a.Print(out)
	}
	return c
}

// confirmPlans gets the confirmation of every plan that needs one, before any is applied. It returns the options for
// each plan. A confirmation holds only for the version of the event that was planned.
func (a *app) confirmPlans(cmd *cobra.Command, plans []eventplan.Step, yes bool) ([][]eventplan.Option, error) {
	options := make([][]eventplan.Option, len(plans))
	for i, p := range plans {
		if len(p.Impacts) == 0 {
			continue
		}
		for _, impact := range operation.Impacts(&p.Plan) {
			if a.Format != console.FormatJSON || canAsk(cmd) {
				fmt.Fprintln(a.Err, "!", p.Next.Name+":", impact)
			}
		}
		if !yes && !a.ask(cmd, "Apply this to %s, which has %d orders?", p.Next.Name, p.Current.Orders) {
			return nil, &holdfast.Refusal{
				Op:      "apply " + p.Next.Name,
				Outcome: holdfast.ConfirmationRequired,
				Field:   p.Impacts[0].Field,
				Reason:  "people have tickets, so this needs a confirmation: " + p.Impacts[0].Text,
			}
		}
		options[i] = []eventplan.Option{eventplan.Confirm(), eventplan.IfVersion(p.Current.Version)}
	}
	return options, nil
}

func (a *app) applyStep(ctx context.Context, step *eventplan.Step, opts []eventplan.Option) (appliedEvent, error) {
	c, err := a.Connect()
	if err != nil {
		return appliedEvent{}, err
	}
	applied, err := step.Apply(ctx, c, opts...)
	if err != nil || step.Deletes() {
		return appliedEvent{Name: applied.Name}, err
	}
	f := &step.File
	current, err := c.Event(ctx, applied.EventRef)
	if err == nil {
		err = eventcheck.Payable(&f.Spec, current.PaymentAccounts, false)
	}
	if err != nil {
		fmt.Fprintf(a.Err, "! %s: %v\n", f.Spec.Name, err)
	}
	return appliedEvent{
		Event:    applied.ID.String(),
		Name:     f.Spec.Name,
		Shard:    applied.Shard,
		Version:  applied.Version,
		Capacity: f.Spec.Capacity(),
	}, nil
}

type appliedOutput []appliedEvent

type appliedEvent struct {
	Event    string           `json:"event"`
	Name     string           `json:"name"`
	Shard    holdfast.ShardID `json:"shard"`
	Version  uint32           `json:"version"`
	Capacity int              `json:"capacity"`
}

func (e appliedEvent) Table(w io.Writer) { appliedOutput{e}.Table(w) }

func (o appliedOutput) Table(w io.Writer) {
	console.Row(w, "EVENT", "NAME", "SHARD", "VERSION", "CAPACITY")
	for _, e := range o {
		console.Row(w, e.Event, e.Name, e.Shard, e.Version, e.Capacity)
	}
}

func (a *app) eventPublish() *cobra.Command {
	return &cobra.Command{
		Use:   "publish EVENT",
		Short: "Show a draft to visitors, and start its schedule",
		Long: `Show a draft to visitors, and start its schedule: the waiting room and the sale open at their times. The event needs
a title, a date and a venue. Other problems that "event check" finds are printed as warnings. The name of a show publishes
all its dates.`,
		Example: "  holdfast event publish hamlet-2027-03-12",
		Args:    cobra.ExactArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			e, err := cli.Call(a.App, cmd, organizer.PublishEvent, organizer.EventAction{Event: args[0]})
			if err != nil {
				return err
			}
			checks, err := cli.Call(a.App, cmd, organizer.CheckEvent, organizer.EventRef{Event: e.Name})
			if err != nil {
				fmt.Fprintln(a.Err, "! the event is published, but could not be checked:", err)
			}
			for _, c := range checks.Checks {
				if c.Problem != "" {
					fmt.Fprintf(a.Err, "! %s: %s\n", c.Check, c.Problem)
				}
			}
			if e.Name != args[0] && e.Event != args[0] { // the argument names a show
				return a.printDates(cmd, []string{e.Name})
			}
			if e.Sale == holdfast.SaleDraft.String() {
				fmt.Fprintln(a.Err, `Visitors see the event now. Its sale opens by its schedule, or with "event open".`)
			}
			return a.Print(saleOutput{Event: e.Event, Name: e.Name, Sale: e.Sale})
		},
	}
}

func (a *app) eventCheck() *cobra.Command {
	var mailConfig string
	check := &cobra.Command{
		Use:   "check EVENT",
		Short: "Check what buyers will need: payment, prices, codes, mail, times and the cluster",
		Long: `Check what buyers will need: payment, prices, codes, mail, times and the cluster. The exit code is 3 if there is a problem.
"event publish" does the same. Settlement frontends repeat it a day and an hour before the waiting room or the sale
opens, and mail problems to the event's contact.`,
		Example: "  holdfast event check hamlet-2027-03-12",
		Args:    cobra.ExactArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			checks, err := cli.Call(a.App, cmd, organizer.CheckEvent, organizer.EventRef{Event: args[0]})
			if err == nil && mailConfig != "" {
				err = checkMailServer(cmd.Context(), mailConfig, checks.Checks)
			}
			if err != nil {
				return err
			}
			out, problems := checkOutput(checks), 0
			for _, c := range out.Checks {
				if c.Problem != "" {
					problems++
				}
			}
			return a.PrintCheck(out, problems == 0, "%d of %d checks found a problem", problems, len(out.Checks))
		},
	}
	check.Flags().
		StringVar(&mailConfig, "mail-config", "", "the frontends' mail settings, to test that the mail server accepts them")
	return check
}

// checkMailServer signs in to the mail server from this machine, and replaces the result of that check.
func checkMailServer(ctx context.Context, configFile string, checks []organizer.Check) error {
	server, err := mail.ReadConfig(configFile)
	if err != nil {
		return err
	}
	sender, err := mail.NewSMTP(server)
	if err != nil {
		return err
	}
	result := organizer.Check(eventcheck.MailServer(ctx, sender))
	for i := range checks {
		if checks[i].Check == result.Check {
			checks[i] = result
		}
	}
	return nil
}

type checkOutput organizer.Checks

func (o checkOutput) Table(w io.Writer) {
	console.Row(w, "CHECK", "RESULT")
	for _, c := range o.Checks {
		console.Row(w, c.Check, cmp.Or(c.Problem, c.Advice, "ok"))
	}
}

func (a *app) eventDelete() *cobra.Command {
	return &cobra.Command{
		Use:     "delete EVENT",
		Short:   "Delete a draft that was never opened; its name becomes available",
		Example: "  holdfast event delete hamlet-2027-03-12",
		Args:    cobra.ExactArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			_, ref, err := a.ConnectEventRef(cmd.Context(), args[0])
			if err == nil {
				_, err = cli.Call(a.App, cmd, organizer.DeleteEvent, organizer.EventRef{Event: ref.ID.String()})
			}
			if err != nil {
				return err
			}
			return a.Print(deletedOutput{Deleted: ref.ID.String(), Name: ref.Name})
		},
	}
}

type deletedOutput struct {
	Deleted string `json:"deleted"`
	Name    string `json:"name"`
}

func (o deletedOutput) Table(w io.Writer) {
	console.Row(w, "DELETED", "NAME")
	console.Row(w, o.Deleted, o.Name)
}
