package client

import (
	"cmp"
	"context"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/fsm/view"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
)

// Selection is one item of a request for tickets: a Best, Seats, SeatIndexes, General, Wheelchair, Wish, Choice or
// AddOn.
//
// Names are those of the event's description, in any letter case. An unknown name is an error of kind holdfast.Invalid,
// which lists the valid ones. So is a name that fits several things. The client caches each event's names and notices
// when the event is edited, so names cost no round trip.
type Selection interface {
	// indexes returns the selection as commands have it. e is nil for a request that has only SeatIndexes. It refuses more
	// than unitsMax tickets.
	indexes(e *view.Event, unitsMax int) (command.SeatSelection, error)
}

// Best selects the best available seats, side by side in one row.
type Best struct {
	Count      int
	Section    string // empty means any section
	Tier       string // empty means any price
	AllowSplit bool   // accept seats that are not side by side
}

func (b Best) indexes(e *view.Event, unitsMax int) (s command.SeatSelection, err error) {
	s = command.SeatSelection{Kind: command.SelectBest, Section: holdfast.AnySection, Tier: holdfast.AnyTier,
		Adjacent: !b.AllowSplit}
	s.Count, err = count(b.Count, unitsMax)
	if err == nil && b.Section != "" {
		s.Section, err = e.Spec.FindSection(b.Section)
	}
	if err == nil && b.Tier != "" {
		s.Tier, err = e.Spec.FindTier(b.Tier)
	}
	return s, err
}

// Seats selects numbered seats by their names, in any form that holdfast prints, such as "104/A/10" or "104, row A,
// seat 10". An event's Layout converts between names and indexes: see FindSeat and SeatName.
type Seats []string

func (names Seats) indexes(e *view.Event, unitsMax int) (command.SeatSelection, error) {
	if _, err := count(len(names), unitsMax); err != nil {
		return command.SeatSelection{}, err
	}
	seats, err := e.Layout.PickSeats(names, nil)
	if err != nil {
		return command.SeatSelection{}, conn.Invalid("seats", "%v", err)
	}
	return SeatIndexes(seats).indexes(e, unitsMax)
}

// SeatIndexes selects seats by index, as a seat map, a hold or a refusal's alternatives give them.
type SeatIndexes []holdfast.SeatIndex

func (seats SeatIndexes) indexes(_ *view.Event, unitsMax int) (command.SeatSelection, error) {
	_, err := count(len(seats), unitsMax)
	return command.SeatSelection{Kind: command.SelectSeats, Seats: seats}, err
}

// General selects general-admission tickets.
type General struct {
	Count   int
	Section string // may be empty if the event has only one general-admission section
}

func (g General) indexes(e *view.Event, unitsMax int) (s command.SeatSelection, err error) {
	s.Kind = command.SelectGeneral
	if s.Count, err = count(g.Count, unitsMax); err == nil {
		s.Section, err = e.Spec.FindGeneral(g.Section)
	}
	return s, err
}

// Wheelchair selects the best available wheelchair space, and seats for companions beside it. Unless the request names an
// allocation, all its seats come from that of the wheelchair spaces.
type Wheelchair struct {
	Companions int
	Section    string // empty means any section
	Tier       string // empty means any price
}

func (w Wheelchair) indexes(e *view.Event, unitsMax int) (command.SeatSelection, error) {
	if e.Spec.Accessible.Allocation == holdfast.Public {
		return command.SeatSelection{}, conn.Invalid("wheelchair", "the event has no wheelchair spaces")
	}
	s, err := Best{Count: 1 + w.Companions, Section: w.Section, Tier: w.Tier, AllowSplit: true}.indexes(e, unitsMax)
	s.Kind = command.SelectWheelchair
	return s, err
}

// AddOn sets how many of an add-on, such as parking, the hold has. In a Swap, a Count of 0 removes the add-on. A new
// hold needs tickets too.
type AddOn struct {
	Name  string
	Count int
}

func (x AddOn) indexes(e *view.Event, _ int) (command.SeatSelection, error) {
	section, err := e.Spec.FindAddOn(x.Name, x.Count)
	return command.SeatSelection{Kind: command.SelectAddOn, Section: section, Count: uint8(x.Count)}, err
}

func count(n, unitsMax int) (uint8, error) {
	if n < 1 || n > unitsMax {
		return 0, conn.Invalid("count", "%d tickets; a selection has 1 to %d", n, unitsMax)
	}
	return uint8(n), nil
}

// selected is the part of a Hold or Swap command that says which seats to take.
type selected struct {
	allocation  holdfast.AllocationIndex
	selections  []command.SeatSelection
	specVersion uint32
}

// usesNames reports whether resolve needs the event.
func usesNames(allocation string, selections []Selection) bool {
	for _, s := range selections {
		if _, byIndex := s.(SeatIndexes); !byIndex {
			return true
		}
	}
	return allocation != ""
}

// resolve replaces names by indexes. e may be nil unless usesNames is true.
func resolve(e *view.Event, allocation string, selections []Selection, unitsMax int) (out selected, err error) {
	if len(selections) == 0 || len(selections) > command.SelectionsMax {
		return out, conn.Invalid("selections", "%d; a request has 1 to %d", len(selections), command.SelectionsMax)
	}
	if e != nil {
		out.specVersion = e.Version
	}
	if allocation != "" {
		if out.allocation, err = e.Spec.FindAllocation(allocation); err != nil {
			return out, err
		}
	}
	out.selections = make([]command.SeatSelection, len(selections))
	for i, s := range selections {
		if s == nil {
			return out, conn.Invalid("selections", "selection %d is nil", i)
		}
		if out.selections[i], err = s.indexes(e, unitsMax); err != nil {
			return out, err
		}
		if s := &out.selections[i]; s.Kind == command.SelectWheelchair || s.Wish != nil && s.Wish.Wheelchairs > 0 {
			out.allocation = cmp.Or(out.allocation, e.Spec.Accessible.Allocation)
		}
	}
	return out, nil
}

// submitSelections resolves the names in a request for seats, and submits the command that build makes of the result.
func (c *Client) submitSelections(ctx context.Context, op string, event holdfast.EventRef, allocation string,
	selections []Selection, byIndex IndexSelections, build func(selected) command.Command) (conn.EventResult, error) {
	if byIndex.Len() > 0 {
		if len(selections) > 0 || allocation != "" {
			return conn.EventResult{}, conn.WithOp(op, conn.Invalid("selections", "give them by name or by index, not both"))
		}
		return c.conn().Submit(ctx, event, build(selected{allocation: byIndex.allocation, selections: byIndex.list}))
	}
	if usesNames(allocation, selections) {
		return c.conn().SubmitNamed(ctx, op, event, func(e *view.Event) (command.Command, error) {
			s, err := resolve(e, allocation, selections, holdfast.UnitsPerHoldMax)
			return build(s), err
		})
	}
	s, err := resolve(nil, allocation, selections, holdfast.UnitsPerHoldMax)
	if err != nil {
		return conn.EventResult{}, conn.WithOp(op, err)
	}
	return c.conn().Submit(ctx, event, build(s))
}
