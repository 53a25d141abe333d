// Package eventplan works out what an event file would change, applies it, and publishes the event. Operations, tools and
// tests all use it, so that they refuse and warn of the same things.
package eventplan

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/client/eventfile"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/fsm/view"
	"github.com/holdfast-db/holdfast/internal/input/timezone"
	"github.com/holdfast-db/holdfast/internal/office/accesscode"
	"github.com/holdfast-db/holdfast/internal/office/eventcheck"
	"github.com/holdfast-db/holdfast/internal/payment"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
	"github.com/holdfast-db/holdfast/internal/protocol/query"
)

// Make asks the cluster what Apply would do with this description. It changes nothing. It fails for an unknown
// payment method, and if the event was described with newer time zone rules than this program has.
func Make(ctx context.Context, c *client.Client, spec eventspec.Spec) (view.Plan, error) {
	spec.Status = eventspec.StatusDraft
	plan, err := Preview(ctx, c, spec)
	if err != nil {
		return view.Plan{}, err
	}
	if err := previewInputRules(ctx, c, &spec); err != nil {
		return view.Plan{}, err
	}
	_, err = payment.ParseMethods(spec.PaymentRules.Methods)
	if unknown, ok := errors.AsType[*payment.Error](err); ok && plan.Changes() {
		return view.Plan{}, &holdfast.Error{Kind: holdfast.Invalid, Op: "event", Field: "checkout.methods", Message: unknown.Message}
	}
	have := plan.Current.Spec.TimeZone.Release
	if plan.Changes() && have != "" && !timezone.IsNewerThan(have) && have != timezone.Release() {
		return view.Plan{}, &holdfast.Error{Kind: holdfast.Invalid, Op: "event", Field: "venue.time_zone",
			Message: fmt.Sprintf("%s was described with the time zone rules of release %s, and this program has the "+
				"older %s: update the program or the package tzdata; nothing was changed",
				plan.Next.Name, have, timezone.Release())}
	}
	return plan, nil
}

// previewInputRules returns the error with which the leader would refuse a value that no date of the show has yet.
func previewInputRules(ctx context.Context, c *client.Client, spec *eventspec.Spec) error {
	fault := spec.CheckInput(nil)
	if fault == nil {
		return nil
	}
	dates, err := Dates(ctx, c, spec.ShowKey())
	if err != nil || slices.ContainsFunc(dates, func(e view.Event) bool { return spec.CheckInput(&e.Spec) == nil }) {
		return err
	}
	return fault
}

// Refusal returns why a plan must not be applied, or nil. That is the shard's *holdfast.Refusal, or a *holdfast.Error
// if the sale has opened or is scheduled, and the change leaves buyers unable to pay, or their receipts incomplete.
func Refusal(p *view.Plan) error {
	switch {
	case !p.Changes():
		return nil
	case p.Refusal != nil:
		return p.Refusal
	case spoilsReceipts(p):
		return eventcheck.Receipts(&p.Next)
	case paymentProblem(&p.Current, &p.Current.Spec) != nil:
		return nil // the change is not the cause, and a program may be selling the event: see eventcheck.MayOpen
	}
	return paymentProblem(&p.Current, &p.Next)
}

// spoilsReceipts reports whether a published event would lack more of what its receipts need than it does now.
func spoilsReceipts(p *view.Plan) bool {
	if p.IsNew() || p.Current.Spec.Status == eventspec.StatusDraft {
		return false
	}
	before := p.Current.Spec.MissingForReceipts()
	return slices.ContainsFunc(p.Next.MissingForReceipts(), func(field string) bool { return !slices.Contains(before, field) })
}

// paymentProblem returns an error if the event, with this description, sells or will sell tickets that buyers cannot pay
// for on the site's pages.
func paymentProblem(e *view.Event, s *eventspec.Spec) error {
	hasOpened := e.Sale == holdfast.SaleOpen || e.Sale == holdfast.SalePaused
	isScheduled := e.Sale == holdfast.SaleDraft && e.Spec.Status == eventspec.StatusPublished && len(s.Phases) > 0
	if !hasOpened && !isScheduled {
		return nil
	}
	return eventcheck.Payable(s, e.PaymentAccounts, false)
}

// Warnings returns a sentence for each side effect of the planned change.
func Warnings(p *view.Plan) (warnings []string) {
	add := func(text string, seats []holdfast.SeatIndex) {
		const shown = 20
		var labels []string
		for _, seat := range seats[:min(len(seats), shown)] {
			labels = append(labels, p.Current.Layout.Label(seat))
		}
		if len(seats) > shown {
			labels = append(labels, fmt.Sprintf("and %d more", len(seats)-shown))
		}
		if len(seats) > 0 {
			warnings = append(warnings, text+strings.Join(labels, "; "))
		}
	}
	add("held or sold seats change their allocation; their buyers keep them: ", p.Reallocated)
	add("blocked seats are no longer in the plan, and are blocked again if they return: ", p.LostBlocks)
	for _, name := range p.Current.Spec.Entrances {
		if p.Current.Orders > 0 && p.Next.IsUnknownDoor(name) {
			warnings = append(warnings, fmt.Sprintf(`scanners at %q must choose another entrance; `+
				`to rename it instead, write "id: %s" beside its new name`, name, p.Current.Spec.EntranceID(name)))
		}
	}
	if p.StayAllocated > 0 {
		warnings = append(warnings, fmt.Sprintf(
			`seats stay where "event allocate" has put them, until "event allocate --to public": %d`, p.StayAllocated))
	}
	if p.Unallocated > 0 {
		warnings = append(warnings, fmt.Sprintf(
			`seats from "event allocate" lose their allocation, and are blocked if they are available: %d`, p.Unallocated))
	}
	sameSize := func(a, b eventspec.Allocation) bool { return a.Size() == b.Size() && a.Release == b.Release }
	if limits := p.Next.DayLimits(); limits.Any() && slices.EqualFunc(p.Current.Spec.Allocations, p.Next.Allocations, sameSize) {
		for day, room := range limits.Room(p.Current.Stock) {
			if room < 0 {
				warnings = append(warnings, fmt.Sprintf("%s has no room for %d tickets of the allocations", p.Next.Days[day].Name, -room))
			}
		}
	}
	if p.RevokedCodes > 0 {
		warnings = append(warnings, fmt.Sprintf(
			"access codes are revoked, because their phase, allocation, price type or seat is gone: %d",
			p.RevokedCodes))
	}
	return warnings
}

// Apply creates the event of a file without dates as a draft, or changes it; an existing event keeps its status. It
// uploads the file's image unless the cluster has it. It is safe to repeat after an error.
func Apply(ctx context.Context, c *client.Client, f eventfile.File, opts ...Option) (Applied, error) {
	if len(f.Dates) > 0 {
		return Applied{}, &holdfast.Error{Kind: holdfast.Invalid, Op: "event", Field: "dates",
			Message: "this takes the file of a single event; nothing was changed"}
	}
	f.Spec.Status = eventspec.StatusDraft
	applied, err := Put(ctx, c, f.Spec, opts...)
	if err != nil {
		return applied, err
	}
	return applied, putImage(ctx, c, applied.EventRef, query.ImageRequest{}, f.Image)
}

// putImage uploads an event's image, unless that is nil or the event has it.
func putImage(ctx context.Context, c *client.Client, event holdfast.EventRef, which query.ImageRequest, data []byte) error {
	if data == nil {
		return nil
	}
	_, err := conn.Ask(ctx, c, event, query.Image, which)
	if errors.Is(err, holdfast.NotFound) {
		err = conn.Of(c).Send(ctx, event, &command.PutImage{Data: data})
	}
	return err
}

// Publish shows a draft to visitors and starts its schedule, unless eventcheck.MayOpen refuses that to the user. It
// returns the event as it is afterwards, when its sale may have opened.
func Publish(ctx context.Context, c *client.Client, event holdfast.EventRef, by holdfast.User) (view.Event, error) {
	e, err := c.Event(ctx, event)
	if err == nil {
		err = eventcheck.MayOpen(&e, by)
	}
	if err == nil && len(e.Dates) > 0 { // an apply may have been interrupted before it had copied all codes
		err = accesscode.Inherit(ctx, c, event)
	}
	if err == nil {
		err = conn.Of(c).Send(ctx, event, &command.PublishEvent{})
	}
	if err != nil {
		return view.Event{}, err
	}
	return c.Event(ctx, event)
}
