package operation

import (
	"cmp"
	"errors"
	"slices"

	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/fsm/view"
	"github.com/holdfast-db/holdfast/internal/document/firstright"
	"github.com/holdfast-db/holdfast/internal/protocol/apierror"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
	"github.com/holdfast-db/holdfast/internal/protocol/query"
)

// This file previews and starts a renewal. It finds each ticket's seat in the target by its name. Whether that seat can be reserved
// is for the shard to say: the states here only explain.

func init() {
	handle(organizer.PreviewRenewal, func(c *Call, in *organizer.RenewalRequest) (none organizer.RenewalPlan, _ error) {
		plan, err := c.planRenewal(in.From)
		if err != nil {
			return none, err
		}
		return c.describePlan(plan)
	})
	handle(organizer.StartRenewal, startRenewal)
}

// A renewalPlan has the tickets of a source that have no right in the call's event yet.
type renewalPlan struct {
	source  view.Event
	holders [][]plannedRight
	earlier int
}

type plannedRight struct {
	command.RightLine
	oldSeat    holdfast.SeatIndex
	hasAddress bool
	problem    string // why its seat cannot be reserved: see organizer.RenewalProblem
}

func startRenewal(c *Call, in *organizer.RenewalRequest) (none organizer.RenewalPlan, _ error) {
	wishes, isKnown := holdfast.ParseWishes(in.Wishes)
	if !isKnown {
		return none, apierror.Invalid("wishes", "use drand or site, or leave it out; nothing was changed")
	}
	deadlineMs, err := c.deadlineOfStart(in.Deadline)
	if err != nil {
		return none, err
	}
	plan, err := c.planRenewal(in.From)
	if err != nil {
		return none, err
	}
	parts := plan.parts(c.Event.Version)
	if len(parts[0].Lines) == 0 && plan.earlier == 0 {
		return none, apierror.Invalid("from", "none of its holders' seats can be reserved in this event; nothing was changed")
	}
	if err := c.send(&command.StartRenewal{Source: plan.source.ID, DeadlineMs: deadlineMs, Wishes: wishes}); err != nil {
		return none, err
	}
	for _, part := range parts {
		if err := c.send(part); err != nil {
			return none, &holdfast.Error{Kind: holdfast.Unknown, Op: "renewal start", Err: err,
				Message: "the renewal has begun, but not all seats are reserved: start it again, which adds nothing twice"}
		}
	}
	given, err := c.rightsByTicket()
	if err != nil {
		return none, recordedButUnread(organizer.StartRenewal.Row, err)
	}
	for _, rights := range plan.holders {
		for i := range rights {
			if _, isGiven := given[rights[i].Ticket]; !isGiven {
				rights[i].problem = cmp.Or(rights[i].problem, "held")
			}
		}
	}
	out, err := c.describePlan(plan)
	return out, recordedButUnread(organizer.StartRenewal.Row, err)
}

// deadlineOfStart returns that of the event's renewal for an empty text.
func (c *Call) deadlineOfStart(text string) (unixMs int64, _ error) {
	if text != "" {
		return c.parseRenewalDeadline(text)
	}
	r, err := c.readRenewal()
	if errors.Is(err, errNoRenewal) {
		return 0, apierror.Invalid("deadline", "say until when the seats are reserved; nothing was changed")
	}
	return r.DeadlineMs, err
}

// parts returns the commands that reserve the seats, at least one. Only a holder with more seats than fit in one is split.
func (p *renewalPlan) parts(version uint32) []*command.PutRights {
	all := []*command.PutRights{{SpecVersion: version}}
	for _, rights := range p.holders {
		var lines []command.RightLine
		for _, right := range rights {
			if right.problem == "" {
				right.SameHolder = len(lines) > 0
				lines = append(lines, right.RightLine)
			}
		}
		for some := range slices.Chunk(lines, command.RightsPerPartMax) {
			if len(all[len(all)-1].Lines)+len(some) > command.RightsPerPartMax {
				all = append(all, &command.PutRights{SpecVersion: version})
			}
			last := all[len(all)-1]
			last.Lines = append(last.Lines, some...)
		}
	}
	all[len(all)-1].IsLast = true
	return all
}

func (c *Call) planRenewal(from string) (*renewalPlan, error) {
	if from == "" {
		return nil, apierror.Invalid("from", "name the event whose holders get the first right")
	}
	source, err := c.eventNamed(from)
	switch {
	case errors.Is(err, errEvent), err == nil && source.Spec.Organization != c.Event.Spec.Organization:
		return nil, apierror.Invalid("from", "your organization has no event of this name")
	case err != nil:
		return nil, err
	case source.ID == c.Event.ID:
		return nil, apierror.Invalid("from", "name the earlier event, and not this one")
	}
	given, err := c.rightsByTicket()
	if err != nil {
		return nil, err
	}
	seats, err := conn.Ask(c, c.Client, c.Event.EventRef, query.Seats, query.None{})
	if err != nil {
		return nil, err
	}
	target := newSeatFinder(c.Event, seats.States)
	plan := &renewalPlan{source: source}
	holderAt := map[[16]byte]int{} // by address, or else by the id of their personal data
	for o, err := range c.Client.Orders(c, source.EventRef) {
		if err != nil {
			return nil, err
		}
		for _, t := range o.Tickets {
			if _, isGiven := given[o.TicketID(t)]; isGiven {
				plan.earlier++
				continue
			}
			if !firstright.Entitles(t) {
				continue
			}
			address, record := firstright.HolderOf(&o, t)
			right := plannedRight{oldSeat: t.Seat, hasAddress: address != holdfast.EmailHash{}}
			right.Ticket = o.TicketID(t)
			right.Type, _ = c.Event.Spec.FindPriceType(source.Layout.PriceType(t.Type)) // or else the default
			name, _ := source.Layout.SeatName(t.Seat)
			right.Seat, right.problem = target.take(name)
			key := cmp.Or[[16]byte](address, record)
			if _, isKnown := holderAt[key]; !isKnown {
				holderAt[key] = len(plan.holders)
				plan.holders = append(plan.holders, nil)
			}
			plan.holders[holderAt[key]] = append(plan.holders[holderAt[key]], right)
		}
	}
	return plan, nil
}

// A seatFinder finds the seats of an event by name.
type seatFinder struct {
	states []holdfast.SeatState
	byName map[eventspec.SeatName]holdfast.SeatIndex // for a standing section, any of its places
	places map[eventspec.SeatName]int                // how many of those are available
}

func newSeatFinder(e *view.Event, states []holdfast.SeatState) *seatFinder {
	f := &seatFinder{states: states, byName: map[eventspec.SeatName]holdfast.SeatIndex{}, places: map[eventspec.SeatName]int{}}
	removed := e.Spec.RemovedUnits()
	for seat := range holdfast.SeatIndex(min(len(states), e.Spec.Units())) {
		name, _ := e.Layout.SeatName(seat)
		if e.Layout.IsAddOn(seat) || name.Number != "" && removed[e.Layout.RemovalKey(seat)] > 0 {
			continue
		}
		f.byName[name] = seat
		if name.Number == "" && states[seat] == holdfast.Available {
			f.places[name]++
		}
	}
	return f
}

// take returns the seat with a name, or why it cannot be reserved. It counts a standing place as taken.
func (f *seatFinder) take(name eventspec.SeatName) (_ holdfast.SeatIndex, problem string) {
	seat, exists := f.byName[name]
	switch {
	case !exists:
		return 0, "missing"
	case name.Number == "" && f.places[name] == 0:
		return 0, "full"
	case name.Number == "":
		f.places[name]--
	case f.states[seat] == holdfast.Paying:
		return 0, holdfast.Held.String()
	case f.states[seat] != holdfast.Available:
		return 0, f.states[seat].String()
	}
	return seat, ""
}

// problemsListedMax limits the tickets without a seat that a plan lists, and those without an address.
const problemsListedMax = 200

func (c *Call) describePlan(plan *renewalPlan) (organizer.RenewalPlan, error) {
	out := organizer.RenewalPlan{Earlier: plan.earlier, Problems: []organizer.RenewalProblem{}}
	var withoutSeat, withoutEmail []plannedRight
	for _, rights := range plan.holders {
		before := out.Seats
		for _, right := range rights {
			if right.problem != "" {
				withoutSeat = append(withoutSeat, right)
				continue
			}
			out.Seats++
			if !right.hasAddress {
				withoutEmail = append(withoutEmail, right)
			}
		}
		if out.Seats > before {
			out.Holders++
		}
	}
	out.WithoutSeat = len(withoutSeat)
	out.WithoutEmail = len(withoutEmail)
	listed := slices.Concat(withoutSeat[:min(len(withoutSeat), problemsListedMax)], withoutEmail[:min(len(withoutEmail), problemsListedMax)])
	var tickets []holdfast.TicketID
	for _, right := range listed {
		tickets = append(tickets, right.Ticket)
	}
	holders, err := c.holdersOfTickets(tickets)
	if err != nil {
		return out, err
	}
	for i, right := range listed {
		out.Problems = append(out.Problems, organizer.RenewalProblem{Holder: holders[i], Seat: plan.source.Layout.Label(right.oldSeat),
			Problem: cmp.Or(right.problem, "no_email")})
	}
	return out, nil
}
