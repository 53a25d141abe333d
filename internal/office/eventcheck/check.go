// Package eventcheck checks that an event is ready for sale: buyers can pay, tickets can be emailed, and the sale opens
// at the announced time. Organizers run the checks with `holdfast event check`. Watcher also runs them automatically
// before a waiting room or sale opens.
package eventcheck

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/client/admin"
	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/fsm/view"
	"github.com/holdfast-db/holdfast/internal/document/brand"
	"github.com/holdfast-db/holdfast/internal/document/eventinfo"
	"github.com/holdfast-db/holdfast/internal/document/locale"
	"github.com/holdfast-db/holdfast/internal/document/mail"
	"github.com/holdfast-db/holdfast/internal/document/pdf"
	"github.com/holdfast-db/holdfast/internal/input/timezone"
	"github.com/holdfast-db/holdfast/internal/input/venue"
	"github.com/holdfast-db/holdfast/internal/process/readscope"
	"github.com/holdfast-db/holdfast/internal/protocol/apikey"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
	"github.com/holdfast-db/holdfast/internal/protocol/query"
)

// Result is the result of one check.
type Result struct {
	Check   string `json:"check"`
	Problem string `json:"problem,omitempty"` // what is wrong and how to fix it; empty if the check passed
	Warning string `json:"warning,omitempty"` // a recommendation that does not block the sale
	Skipped bool   `json:"skipped,omitempty"` // the check was not made, or only in part; the warning says why
}

// Run checks whether an event is ready for sale. It reads the cluster's status from the nodes at the given endpoints.
// If an email sender is given, it also signs in to the email server. It skips the checks that it may not make.
func Run(
	ctx context.Context, c *client.Client, e *view.Event, endpoints []string, sender mail.Sender, now time.Time,
) []Result {
	readscope.Ahead(ctx, func() { checkPrinting(ctx, c, &e.Spec) })
	results := []Result{
		{Check: "description", Problem: checkDescription(&e.Spec)},
		checkPrices(e),
		{Check: "payment account", Problem: errorText(Payable(&e.Spec, e.PaymentAccounts, true))},
		{Check: "access codes", Problem: checkAccessCodes(ctx, c, e, now)},
		EmailServer(ctx, sender),
		checkFailedEmails(ctx, c, e),
		{Check: "times", Problem: cmp.Or(checkEnd(&e.Spec, now), checkLocalTimes(&e.Spec)), Warning: SaleTimes(&e.Spec, now)},
		checkCluster(ctx, c, e, endpoints),
		{Check: organizer.TaxCheck, Warning: checkTax(&e.Spec)},
		checkReceipts(&e.Spec),
		{Check: "printing", Warning: checkPrinting(ctx, c, &e.Spec)},
		{Check: "wheelchair spaces", Warning: checkWheelchairSpaces(&e.Spec)},
		{Check: "seating plan", Warning: strings.Join(venue.Faults(&e.Spec), "; ")},
		{Check: "days", Warning: checkDays(&e.Spec)},
		{Check: "quantities", Warning: checkQuantities(e)},
	}
	return slices.Concat(results, checkBallots(&e.Spec, now), checkBots(&e.Spec, now))
}

// OtherDrafts checks the times and the seating plans of the dates that are published together with a draft. It leaves out what
// that draft, or an earlier date, is warned of too.
func OtherDrafts(e *view.Event, dates []view.Event, now time.Time) (results []Result) {
	const seatsMax = 200_000 // whose plans are checked
	said := []string{"", SaleTimes(&e.Spec, now)}
	sizes := []int{e.Spec.Units()} // dates with the same number of seats are taken to have the same plan
	seats := 0
	for i := range dates {
		s := &dates[i].Spec
		if s.Status != eventspec.StatusDraft {
			continue
		}
		found := []string{SaleTimes(s, now)}
		if !slices.Contains(sizes, s.Units()) && seats <= seatsMax {
			seats += s.Units()
			sizes = append(sizes, s.Units())
			found = append(found, venue.Faults(s)...)
		}
		for _, text := range found {
			if !slices.Contains(said, text) {
				said = append(said, text)
				results = append(results, Result{Check: "other dates", Warning: eventinfo.DateLabel(s, locale.English) + ": " + text})
			}
		}
	}
	return results
}

// checkDays says what the doors do with an event of several days that lists none.
func checkDays(s *eventspec.Spec) string {
	switch {
	case len(s.Days) == 0 && len(s.DayEnds()) > 0:
		return "the event lasts several days, so every ticket is valid for one entry per day; list its days to say when they end, " +
			"and to sell day tickets"
	case len(s.Days) == 0 && s.Details.Starts.IsSet() && s.EndMs()-s.Details.Starts.UnixMs > 2*24*time.Hour.Milliseconds():
		return "the event is so long that every ticket is valid for only one entry in total; list its days to change that"
	}
	return ""
}

// checkQuantities finds a price category without tickets, and a day whose tickets or allocations do not fit its capacity.
func checkQuantities(e *view.Event) string {
	s := &e.Spec
	var found []string
	for i, t := range s.Tiers {
		if !t.Removed && !t.AddOn && e.Tiers[i].Capacity() == 0 {
			found = append(found, fmt.Sprintf("%q has no tickets: give it a quantity or seats", t.Name))
		}
	}
	limits := s.DayLimits()
	room := limits.Room(e.Stock)
	for day, capacity := range limits.Capacity {
		most := 0
		for i := range s.Tiers {
			if limits.Days[i].Has(day) {
				most += e.Tiers[i].Capacity()
			}
		}
		switch name := s.Days[day].Name; {
		case most < int(capacity):
			found = append(found, fmt.Sprintf("%s has a capacity of %d, but its ticket types have only %d tickets together: "+
				"raise their quantities, or leave them empty", name, capacity, most))
		case room[day] < 0 && len(s.Allocations) > 0:
			found = append(found, fmt.Sprintf("the allocations have %d more tickets for %s than it has room for", -room[day], name))
		}
	}
	return strings.Join(found, "; ")
}

const needsOperator = "not checked: this needs an operator's access"

// Problems returns the results with a problem.
func Problems(results []Result) []Result {
	return slices.DeleteFunc(slices.Clone(results), func(r Result) bool { return r.Problem == "" })
}

func errorText(err error) string {
	if err == nil {
		return ""
	}
	return err.Error()
}

func checkDescription(s *eventspec.Spec) string {
	if missing := s.MissingFields(); len(missing) > 0 {
		return "buyers need to know " + strings.Join(missing, ", ")
	}
	return ""
}

func checkTax(s *eventspec.Spec) string {
	if slices.Max(s.NormalPrices()) == 0 || s.PaymentRules.HasTaxRate() || s.Vouchers.Enabled {
		return ""
	}
	return "the tickets have prices but no tax rate, so they are sold at 0 %: set the rate, or set it to 0 if that is right"
}

func checkSeller(s *eventspec.Spec) string {
	switch mistyped := s.Seller.CheckInput(eventspec.Seller{}); {
	case slices.Max(s.NormalPrices()) == 0:
	case mistyped != nil:
		return errorText(mistyped)
	case s.Seller.Name == "" || s.Seller.Address == "" || s.Seller.TaxID == "":
		return "add the seller's name, address and tax id before the sale: a receipt cannot be changed once it is issued"
	case s.PaymentRules.AllowInvoices && s.Seller.PayTo == "":
		return "add the bank details of the seller: without them, invoices do not say where to pay"
	}
	return ""
}

func checkPrices(e *view.Event) Result {
	if e.CodesHidden() {
		return Result{Check: "prices", Skipped: true, Warning: "not checked: your role cannot view the event's codes"}
	}
	return Result{Check: "prices", Problem: errorText(e.Spec.ValidateNew()), Warning: checkEarlyPrices(&e.Spec)}
}

// checkEarlyPrices finds an early price that is none: for a price type that it has forgotten, or on a date with a lower price.
func checkEarlyPrices(s *eventspec.Spec) string {
	for _, step := range s.Prices.Steps {
		for t, minor := range step.TypeMinor {
			if minor <= s.NormalPrice(step.Tier.Index(), holdfast.PriceTypeIndex(t)) {
				continue
			}
			name := s.Tiers[step.Tier.Index()].Name
			if len(s.Prices.Types) > 0 {
				name += ", " + s.Prices.Types[t].Name
			}
			return fmt.Sprintf("%q costs more than the normal price of %s: lower it, unless this is intended", step.Name, name)
		}
	}
	return ""
}

// MayOpen returns an error if the user must not publish the event or open its sale, because buyers could not pay, or
// their receipts would be incomplete. A sale that has opened without those details goes on.
//
// A program with an API key can be a shop itself, which collects the money by invoice or with its own provider. So it may
// open an event that the site's pages take no money for, unless the event has the site's account in the wrong mode.
func MayOpen(e *view.Event, by holdfast.User) error {
	if err := mayCollect(e, by); err != nil {
		return err
	}
	if e.Sale != holdfast.SaleDraft && e.Spec.Status != eventspec.StatusDraft {
		return nil
	}
	return Receipts(&e.Spec)
}

func mayCollect(e *view.Event, by holdfast.User) error {
	problem := Payable(&e.Spec, e.PaymentAccounts, false)
	hasWrongMode := slices.ContainsFunc(e.PaymentAccounts, func(a holdfast.PaymentAccount) bool {
		return a.Name != "" && a.Name == e.Spec.PaymentRules.Account
	})
	if problem == nil || hasWrongMode {
		return problem
	}
	if apikey.Is(by.Email) {
		return nil
	}
	if refusal, ok := errors.AsType[*holdfast.Error](problem); ok {
		refusal.Message += ". If your own integration collects payments, let it open the sale with its API key"
	}
	return problem
}

// Payable returns an error if buyers could not pay on the site's pages: the event has prices, but no running frontend
// serves its payment account. accounts lists the accounts that running frontends serve. An empty list is accepted unless
// requireFrontend is set, because the frontends may simply not have started yet.
func Payable(s *eventspec.Spec, accounts []holdfast.PaymentAccount, requireFrontend bool) error {
	priced := slices.Max(s.NormalPrices()) > 0
	wanted := holdfast.PaymentAccount{Name: s.PaymentRules.Account, Mode: s.PaymentRules.Mode}
	if !priced || len(accounts) == 0 && !requireFrontend || slices.Contains(accounts, wanted) {
		return nil
	}
	served := "this site does not accept payments for that"
	switch {
	case len(accounts) == 0:
		served = "no payment provider is available on this site"
	case len(accounts) == 1 && accounts[0].Name != "": // several would include those of other organizations
		served = fmt.Sprintf("this site accepts payments for account %s in mode %s", accounts[0].Name, accounts[0].Mode)
	}
	field := "checkout"
	problem := "is missing"
	if s.PaymentRules.Enabled() {
		field = "checkout.account"
		problem = fmt.Sprintf("is %s in mode %s", wanted.Name, wanted.Mode)
	}
	return &holdfast.Error{
		Kind:    holdfast.Invalid,
		Op:      "event",
		Field:   field,
		Message: fmt.Sprintf("%s, but %s, so buyers could not pay on this site: correct the event's checkout", problem, served),
	}
}

// checkAccessCodes reports a problem if an upcoming sale phase requires an access code, but no valid code exists for
// it.
func checkAccessCodes(ctx context.Context, c *client.Client, e *view.Event, now time.Time) string {
phases:
	for i, p := range e.Spec.Phases {
		if p.Audience != eventspec.ForCodes || p.Opens.UnixMs <= now.UnixMilli() {
			continue
		}
		for code, err := range conn.Items(ctx, c, e.EventRef, query.Codes, query.Range{}) {
			if err != nil {
				return fmt.Sprintf("the access codes cannot be read: %v", err)
			}
			if !code.Revoked && (code.Phase == 0 || int(code.Phase) == i+1) && (code.UsesMax == 0 || code.Uses < code.UsesMax) {
				continue phases
			}
		}
		return fmt.Sprintf("phase %q needs an access code, but no code is valid in it: create one", p.Name)
	}
	return ""
}

// checkWheelchairSpaces returns a warning that lists the tiers that have numbered seats but no wheelchair space.
func checkWheelchairSpaces(stored *eventspec.Spec) string {
	spec := stored.WithoutRemoved()
	hasSpace := map[holdfast.TierIndex]bool{}
	for _, sec := range spec.Sections {
		for _, row := range sec.Rows {
			for _, seat := range row.SeatList() {
				tier := seat.Tier.Or(row.Tier.Or(sec.Tier.Index()))
				hasSpace[tier] = hasSpace[tier] || seat.Access == eventspec.WheelchairSpace
			}
		}
	}
	var without []string
	for i, t := range spec.Tiers {
		if space, hasSeats := hasSpace[holdfast.TierIndex(i)]; hasSeats && !space {
			without = append(without, t.Name)
		}
	}
	if without == nil {
		return ""
	}
	return "none in " + strings.Join(without, ", ") + ": offer some at every price"
}

// checkPrinting returns a warning if the font of the PDFs lacks characters of the event's texts.
func checkPrinting(ctx context.Context, c *client.Client, s *eventspec.Spec) string {
	b, _ := brand.NewCache(c, brand.Theme{}).Of(ctx, s.Organization) // without it, the event's own texts are checked
	missing := pdf.Missing(strings.Join(b.PrintedTexts(s), ""))
	if len(missing) == 0 {
		return ""
	}
	return fmt.Sprintf("tickets and receipts cannot print %d characters, such as %q: add the text in Latin letters",
		len(missing), string(missing[:min(len(missing), 10)]))
}

// EmailServer checks that the email server is reachable and accepts the password.
func EmailServer(ctx context.Context, sender mail.Sender) Result {
	r := Result{Check: "email server"}
	if server, ok := sender.(mail.Server); ok {
		r.Problem = errorText(server.Probe(ctx))
	} else {
		r.Skipped = true
		r.Warning = `not checked: this needs --email-config; or run "holdfast settings check"`
	}
	return r
}

// checkFailedEmails reports a problem if receipts could not be sent. It looks at the receipts of all events in the
// shard, because they use the same email server.
func checkFailedEmails(ctx context.Context, c *client.Client, e *view.Event) Result {
	r := Result{Check: "email"}
	failed := 0
	code := ""
	for effect, err := range conn.Of(c).Effects(ctx, e.Shard) {
		switch {
		case errors.Is(err, holdfast.Denied):
			r.Skipped = true
			r.Warning = needsOperator
			return r
		case err != nil:
			r.Problem = fmt.Sprintf("it is not known whether emails are sent: %v", err)
			return r
		case effect.Kind == holdfast.EffectReceipt && (effect.DeadLettered() || effect.Tries > 1 || effect.Postponed()):
			failed = failed + 1
			code = effect.Code
		}
	}
	if failed > 0 {
		r.Problem = fmt.Sprintf(
			"%d emails with tickets could not be sent, the last one because of %q: check the email server, then see \"holdfast payments effects\"",
			failed,
			code,
		)
	}
	return r
}

// checkEnd reports a problem if the event is over, or would be before a part of its sale opens.
func checkEnd(s *eventspec.Spec, now time.Time) string {
	end := timezone.In(s.EndMs(), s.TimeZone.Name).Format("2006-01-02 15:04")
	if s.IsOver(now.UnixMilli()) {
		return fmt.Sprintf("the event has been over since %s, so nothing is on sale: correct its date, or postpone it",
			end)
	}
	if s.IsOver(max(s.Queue.OpensMs, s.Queue.DrawMs, s.Queue.SaleMs)) {
		return fmt.Sprintf("the sale ends with the event at %s, before its queue lets buyers in", end)
	}
	for _, p := range s.Phases {
		if s.IsOver(p.Opens.UnixMs) {
			return fmt.Sprintf("the sale ends with the event at %s, before phase %q opens", end, p.Name)
		}
		if p.IsBallot() && s.IsOver(drawMs(&p)) {
			return fmt.Sprintf("the sale ends with the event at %s, before the ballot of phase %q is drawn", end, p.Name)
		}
	}
	return ""
}

// checkLocalTimes reports a problem if a scheduled local time no longer matches its stored timestamp, which happens
// when time zone rules change.
func checkLocalTimes(s *eventspec.Spec) string {
	for _, f := range s.TimeFields() {
		if *f.Local == "" {
			continue
		}
		recomputed, err := timezone.Parse(*f.Local, s.TimeZone.Name)
		if err != nil {
			return fmt.Sprintf("%s: %v", f.Field, err)
		}
		if recomputed.UnixMs != *f.UnixMs {
			return fmt.Sprintf(
				"%s is %s in the event's file, but would happen at %s, because the rules of %s have changed: apply the file again",
				f.Field, *f.Local, timezone.In(*f.UnixMs, s.TimeZone.Name).Format("15:04"), s.TimeZone.Name)
		}
	}
	return ""
}

// checkCluster checks that every node answers, is ready, and has enough disk space.
func checkCluster(ctx context.Context, c *client.Client, e *view.Event, endpoints []string) Result {
	r := Result{Check: "cluster"}
	if e.Suspended {
		r.Problem = holdfast.SuspendedAdvice
		return r
	}
	if len(endpoints) == 0 {
		r.Skipped = true
		r.Warning = needsOperator
	}
	var problems []string
	for _, address := range endpoints {
		status, err := admin.Of(c).Status(ctx, address)
		switch {
		case err != nil:
			problems = append(problems, fmt.Sprintf("node %s does not answer", address))
		case !status.GetReady():
			problems = append(problems, fmt.Sprintf("node %s is not ready", status.GetName()))
		case status.GetDiskLow():
			problems = append(problems, fmt.Sprintf("the disk of node %s is nearly full", status.GetName()))
		}
	}
	if len(problems) > 0 {
		r.Problem = strings.Join(problems, "; ") + `: see "holdfast cluster health"`
	}
	return r
}
