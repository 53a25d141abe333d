package operation

import (
	"errors"
	"slices"
	"time"

	"github.com/holdfast-db/holdfast/client/eventfile"
	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/fsm/view"
	"github.com/holdfast-db/holdfast/internal/document/eventinfo"
	"github.com/holdfast-db/holdfast/internal/document/locale"
	"github.com/holdfast-db/holdfast/internal/office/eventcheck"
	"github.com/holdfast-db/holdfast/internal/office/eventplan"
	"github.com/holdfast-db/holdfast/internal/office/report"
)

// This file builds the JSON forms of an event and of a plan to change it.

// utc converts t to UTC for JSON output. It returns nil if t is not set.
func utc(t eventspec.LocalTime) *time.Time {
	if !t.IsSet() {
		return nil
	}
	return new(time.UnixMilli(t.UnixMs).UTC())
}

// NewEvent returns the JSON form of an event.
func NewEvent(e view.Event) organizer.Event {
	d := &e.Spec.Details
	o := organizer.Event{
		DoorsAt:      utc(d.Doors),
		StartsAt:     utc(d.Starts),
		DayOnly:      d.Starts.DayOnly,
		EndsAt:       utc(d.Ends),
		TimeZone:     e.Spec.TimeZone.Name,
		Venue:        d.Venue.Name,
		City:         d.Venue.City,
		Event:        e.ID.String(),
		Organization: e.Spec.Organization,
		Name:         e.Name,
		Title:        e.Spec.Title,
		ShowTitle:    d.ShowTitle,
		IsSeason:     e.Spec.IsSeason(),
		Show:         e.Spec.ShowName(),
		Shard:        e.Shard,
		Sale:         e.Sale.String(),
		Suspended:    e.Suspended,
		Version:      e.Version,
		Revision:     e.Revision,
		Index:        e.LogPosition.Index,
		Currency:     e.Spec.Currency,
		Holds:        e.Holds,
		Orders:       e.Orders,
		Total:        organizer.CountsOf(e.Total, e.Available.Total),
	}
	o.Sections = []organizer.SectionCounts{}
	o.Tiers = []organizer.TierCounts{}
	o.Allocations = []organizer.AllocationCounts{}
	if e.Spec.Status != eventspec.StatusUnset {
		o.Status = e.Spec.Status.String()
	}
	o.Waitlisted = e.Waitlisted
	o.Cancelled = e.Spec.Status == eventspec.StatusCancelled
	o.Over = e.Over
	for i, n := range e.Sections {
		sec := &e.Spec.Sections[i]
		// Skip sections that only represent an add-on, such as parking, and sections whose seats have all been removed.
		if e.Spec.Tiers[sec.Tier.Index()].AddOn || n == (holdfast.Counts{}) {
			continue
		}
		o.Sections = append(o.Sections, organizer.SectionCounts{
			Name:    sec.Name,
			Tier:    e.Spec.Tiers[sec.Tier.Index()].Name,
			General: sec.General(),
			Counts:  organizer.CountsOf(n, eventspec.Available{Tickets: e.AvailableIn(holdfast.SectionIndex(i))}),
		})
	}
	for i, n := range e.Tiers {
		t := e.Spec.Tiers[i]
		list := &o.Tiers
		if t.Removed {
			continue
		}
		if t.AddOn {
			list = &o.AddOns
		}
		*list = append(*list, organizer.TierCounts{
			Name:   t.Name,
			Price:  holdfast.Money{AmountMinor: e.Price(holdfast.TierIndex(i), 0), Currency: e.Spec.Currency},
			Counts: organizer.CountsOf(n, e.Available.Tiers[i]),
		})
	}
	for i, n := range e.Allocations {
		name := e.Spec.AllocationName(holdfast.AllocationIndex(i))
		counts := organizer.CountsOf(n, eventspec.Available{Tickets: e.AvailableByAllocation[i]})
		o.Allocations = append(o.Allocations, organizer.AllocationCounts{Name: name, Counts: counts})
	}
	o.Phases = phaseOutputs(&e.Spec, time.Now())
	return o
}

// audienceNames maps each audience (who may buy during a sale phase) to its name in the output.
var audienceNames = map[eventspec.Audience]string{
	eventspec.ForEveryone:  "everyone",
	eventspec.ForCodes:     "codes",
	eventspec.ForAddresses: "email addresses",
	eventspec.ForAttendees: "earlier attendees",
}

func phaseOutputs(spec *eventspec.Spec, now time.Time) []organizer.Phase {
	phases := []organizer.Phase{}
	current := spec.PhaseAt(now.UnixMilli())
	for i := range spec.Phases {
		p := &spec.Phases[i]
		out := organizer.Phase{
			Name:     p.Name,
			OpensAt:  time.UnixMilli(p.Opens.UnixMs).UTC(),
			Audience: audienceNames[p.Audience],
			Open:     i == current && p.Opens.UnixMs <= now.UnixMilli() && !spec.IsOver(now.UnixMilli()),
		}
		if end := spec.PhaseEndMs(i); end != 0 {
			out.ClosesAt = new(time.UnixMilli(end).UTC())
		}
		if p.IsBallot() {
			out.Ballot = new(report.NewBallotRules(&p.Ballot))
		}
		phases = append(phases, out)
	}
	return phases
}

// Impacts returns what a plan changes for people who have tickets.
func Impacts(p *view.Plan) (all []organizer.Impact) {
	for _, impact := range p.Impacts {
		out := organizer.Impact{Field: impact.Field, Change: impact.Text}
		if impact.Notice != 0 {
			out.Notice = impact.Notice.String()
		}
		all = append(all, out)
	}
	return all
}

// NewPlan returns the JSON form of a plan.
func NewPlan(p *view.Plan) (organizer.Plan, error) {
	return newPlan(p, true)
}

func newPlan(p *view.Plan, withChanges bool) (organizer.Plan, error) {
	out := organizer.Plan{
		Name:     p.Next.Name,
		Action:   "none",
		Changes:  []eventplan.Difference{},
		Capacity: p.Next.Capacity(),
	}
	out.Version = p.Current.Version
	if p.IsNew() {
		out.Action = "create"
		return out, nil
	}
	if !p.Changes() {
		return out, nil
	}
	out.Action = "change"
	out.Orders = p.Current.Orders
	out.Holds = p.Current.Holds
	if q := p.Current.Queue; q != nil {
		out.Waiting = max(int(q.Tail)-int(q.CalledUpTo), 0)
	}
	if p.Next.Status == eventspec.StatusDeleted && p.Refusal == nil {
		out.Action = "delete"
		return out, nil
	}
	if p.Refusal != nil {
		out.Action = "refuse"
		out.Field = p.Refusal.Field
		out.Refusal = p.Refusal.Reason
		out.RefusalCode = p.Refusal.Outcome.String()
		out.Seats = seatsOf(p.Current.Layout, p.Refusal.Unavailable)
	} else if problem, ok := errors.AsType[*holdfast.Error](eventplan.Refusal(p)); ok {
		out.Action = "refuse"
		out.Field = problem.Field
		out.Refusal = "it " + problem.Message
		out.RefusalCode = problem.Kind.String()
	}
	if p.Next.Status == eventspec.StatusDeleted {
		return out, nil
	}
	out.Reallocated = seatsOf(p.Current.Layout, p.Reallocated)
	out.Warnings = eventplan.Warnings(p)
	out.Impacts = Impacts(p)
	if !withChanges {
		return out, nil
	}
	changes, err := eventplan.Diff(&p.Current.Spec, &p.Next)
	out.Changes = append(out.Changes, changes...)
	return out, err
}

// newShowPlan sums up the plans of a show's dates. Its changes are those of the show's file, so one that all dates share is
// listed once.
func newShowPlan(file *eventplan.FilePlan) (organizer.Plan, error) {
	out := organizer.Plan{Name: file.File.Spec.ShowName(), Action: "none", Changes: []eventplan.Difference{}, Version: file.Version}
	if file.Changes() {
		out.Action = map[bool]string{true: "create", false: "change"}[file.Version == 0]
	}
	written, err := changesOfShow(file)
	if err != nil {
		return out, err
	}
	var added, derived []eventplan.Difference
	for i := range file.Steps {
		step := &file.Steps[i]
		p, err := newPlan(&step.Plan, len(written) == 0)
		if err != nil {
			return out, err
		}
		shown := &step.Next
		if step.Deletes() {
			shown = &step.Current.Spec
		}
		label := eventinfo.DateLabel(shown, locale.English)
		out.Dates = append(out.Dates, organizer.DatePlan{Name: p.Name, Action: p.Action, Label: label, IsSeason: shown.IsSeason()})
		date := "dates[" + p.Name + "]"
		if shown.IsSeason() {
			date = "seasons[" + p.Name + "]"
		}
		if step.Untouched && step.Next.Status == eventspec.StatusCancelled {
			out.Warnings = append(out.Warnings,
				"the date "+p.Name+" stays cancelled: if it takes place after all, list it under a new name")
		}
		switch {
		case p.Action == "create":
			added = append(added, eventplan.Difference{Field: date, After: "new"})
			if warning := eventcheck.SaleTimes(shown, time.Now()); warning != "" && file.Version != 0 {
				out.Warnings = append(out.Warnings, label+": "+warning)
			}
		case p.Action == "delete":
			added = append(added, eventplan.Difference{Field: date, After: "deleted"})
		case p.Action == "refuse" && out.Action != "refuse":
			out.Action = p.Action
			out.Field = p.Field
			out.Refusal = p.Name + ": " + p.Refusal
			out.Seats = p.Seats
			out.RefusalCode = p.RefusalCode
		}
		derived = appendNew(derived, p.Changes)
		out.Impacts = appendNew(out.Impacts, p.Impacts)
		out.Warnings = appendNew(out.Warnings, p.Warnings)
		out.Reallocated = appendNew(out.Reallocated, p.Reallocated)
		out.Capacity = max(out.Capacity, p.Capacity)
		out.Orders += p.Orders
		out.Holds += p.Holds
		out.Waiting += p.Waiting
	}
	out.Changes = append(out.Changes, slices.Concat(written, derived, added)...)
	return out, nil
}

// changesOfShow compares the shared description, and the dates that are in both files.
func changesOfShow(p *eventplan.FilePlan) ([]eventplan.Difference, error) {
	if len(p.Before.Dates) == 0 {
		return nil, nil
	}
	inBoth := func(f, other *eventfile.File) *eventfile.File {
		show := f.Show()
		both := eventfile.FileOf(show.Only(slices.DeleteFunc(show.Dates, func(d eventspec.Date) bool {
			return !slices.ContainsFunc(other.Dates, func(o eventspec.Date) bool { return o.Name == d.Name })
		})))
		both.Spec.Details.Doors = eventspec.LocalTime{}
		both.Spec.Details.Starts = eventspec.LocalTime{}
		both.Spec.Details.Ends = eventspec.LocalTime{}
		return &both
	}
	return eventplan.DiffFiles(inBoth(&p.Before, &p.File), inBoth(&p.File, &p.Before))
}

// appendNew appends the items that the list does not have yet.
func appendNew[T comparable](list, items []T) []T {
	has := make(map[T]bool, len(list))
	for _, item := range list {
		has[item] = true
	}
	return append(list, slices.DeleteFunc(items, func(item T) bool { return has[item] })...)
}

func seatsOf(layout *eventspec.Layout, seats []holdfast.SeatIndex) (all []organizer.Seat) {
	for _, seat := range seats {
		all = append(all, organizer.Seat{Index: seat, Label: layout.Label(seat)})
	}
	return all
}
