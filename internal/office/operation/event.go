package operation

import (
	"errors"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-db/holdfast/client/eventfile"
	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/fsm/view"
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
		EndsAt:       utc(d.Ends),
		TimeZone:     e.Spec.TimeZone.Name,
		Venue:        d.Venue.Name,
		Event:        e.ID.String(),
		Organization: e.Spec.Organization,
		Name:         e.Name,
		Title:        e.Spec.Title,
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
		Total:        organizer.CountsOf(e.Total),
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
		if e.Spec.Tiers[sec.Tier.Index()].Extra || n == (holdfast.Counts{}) {
			continue
		}
		o.Sections = append(o.Sections, organizer.SectionCounts{
			Name:    sec.Name,
			Tier:    e.Spec.Tiers[sec.Tier.Index()].Name,
			General: sec.General(),
			Counts:  organizer.CountsOf(n),
		})
	}
	for i, n := range e.Tiers {
		t := e.Spec.Tiers[i]
		list := &o.Tiers
		if t.Removed {
			continue
		}
		if t.Extra {
			list = &o.Extras
		}
		*list = append(*list, organizer.TierCounts{
			Name:   t.Name,
			Price:  holdfast.Money{AmountMinor: e.Price(holdfast.TierIndex(i), 0), Currency: e.Spec.Currency},
			Counts: organizer.CountsOf(n),
		})
	}
	for i, n := range e.Allocations {
		name := e.Spec.AllocationName(holdfast.AllocationIndex(i))
		o.Allocations = append(o.Allocations, organizer.AllocationCounts{Name: name, Counts: organizer.CountsOf(n)})
	}
	o.Phases = phaseOutputs(&e.Spec, time.Now())
	return o
}

// audienceNames maps each audience (who may buy during a sale phase) to its name in the output.
var audienceNames = map[eventspec.Audience]string{
	eventspec.ForEveryone:  "everyone",
	eventspec.ForCodes:     "codes",
	eventspec.ForAddresses: "mail addresses",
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
	changes, err := eventplan.Diff(&p.Current.Spec, &p.Next)
	out.Changes = append(out.Changes, changes...)
	return out, err
}

// newShowPlan sums up the plans of a show's dates. A change that several dates share is listed once. A change of a price
// or a venue names its date, unless most dates have it.
func newShowPlan(file *eventfile.File, steps []eventplan.Step, version uint32) (organizer.Plan, error) {
	out := organizer.Plan{Name: file.Spec.ShowName(), Action: "none", Changes: []eventplan.Difference{},
		Capacity: file.Spec.Capacity(), Version: version}
	var plans []organizer.Plan
	datesWith := map[eventplan.Difference]int{}
	existing := 0
	for i := range steps {
		p, err := NewPlan(&steps[i].Plan)
		if err != nil {
			return out, err
		}
		plans = append(plans, p)
		if steps[i].IsNew() || steps[i].Deletes() || steps[i].Untouched() {
			continue
		}
		existing++
		for _, change := range p.Changes {
			datesWith[change]++
		}
	}
	for i, p := range plans {
		out.Dates = append(out.Dates, organizer.DatePlan{Name: p.Name, Action: p.Action})
		date := "dates[" + p.Name + "]"
		if steps[i].Untouched() && steps[i].Next.Status == eventspec.StatusCancelled {
			out.Warnings = append(out.Warnings,
				"the date "+p.Name+" stays cancelled: if it takes place after all, list it under a new name")
		}
		switch {
		case p.Action == "create":
			p.Changes = []eventplan.Difference{{Field: date, After: "new"}}
		case p.Action == "delete":
			p.Changes = []eventplan.Difference{{Field: date, After: "deleted"}}
		case p.Action == "refuse" && out.Action != "refuse":
			out.Action = p.Action
			out.Field = p.Field
			out.Refusal = p.Name + ": " + p.Refusal
			out.Seats = p.Seats
			out.RefusalCode = p.RefusalCode
		}
		if p.Action != "none" && out.Action == "none" {
			out.Action = map[bool]string{true: "create", false: "change"}[version == 0]
		}
		for j, change := range p.Changes {
			canDiffer := strings.HasPrefix(change.Field, "tiers[") || strings.HasPrefix(change.Field, "venue.")
			if canDiffer && 2*datesWith[change] <= existing || slices.Contains([]string{"doors", "starts", "ends"}, change.Field) {
				p.Changes[j].Field = date + "." + change.Field
			}
		}
		out.Changes = appendNew(out.Changes, p.Changes)
		out.Impacts = appendNew(out.Impacts, p.Impacts)
		out.Warnings = appendNew(out.Warnings, p.Warnings)
		out.Reallocated = appendNew(out.Reallocated, p.Reallocated)
		out.Orders = out.Orders + p.Orders
		out.Holds = out.Holds + p.Holds
		out.Waiting = out.Waiting + p.Waiting
	}
	return out, nil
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
