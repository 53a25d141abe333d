package seating

import (
	"slices"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
)

// Extras marks inventory items that are not tickets, such as parking. It takes the place of an allocation (a pool of
// seats), but requests for seats never name it, so they never get an extra. Extras do not count when deciding whether
// an event is sold out.
const Extras holdfast.AllocationIndex = 0xFF

// IsExtra reports whether a unit is an extra rather than a ticket.
func (inv *Inventory) IsExtra(u holdfast.SeatIndex) bool {
	return inv.geometry.hasExtras && inv.geometry.allocation(u) == Extras
}

// TicketsAmong returns how many of the units are not extras.
func (inv *Inventory) TicketsAmong(units []holdfast.SeatIndex) (count uint32) {
	for _, u := range units {
		if !inv.IsExtra(u) {
			count++
		}
	}
	return count
}

// TicketsInHold returns how many of a hold's units are tickets rather than extras. The units form a linked list (see
// Link) that starts at first and has count elements.
func (inv *Inventory) TicketsInHold(first holdfast.SeatIndex, count uint8) uint32 {
	tickets := uint32(count)
	for u := first; inv.geometry.hasExtras && count > 0 && int(u) < inv.Len(); u, count = inv.Next(u), count-1 {
		if inv.IsExtra(u) {
			tickets--
		}
	}
	return tickets
}

// SelectedTickets returns how many units the selections ask for, not counting extras.
func SelectedTickets(selections []command.SeatSelection) (count uint32) {
	for i := range selections {
		if selections[i].Kind != command.SelectExtra {
			count += uint32(selections[i].Count)
		}
	}
	return count
}

// SelectsExtra reports whether any of the selections sets a quantity for the given extra. Each kind of extra, such as
// parking, is stored as a section of its own.
func SelectsExtra(selections []command.SeatSelection, extra holdfast.SectionIndex) bool {
	return slices.ContainsFunc(selections, func(sel command.SeatSelection) bool {
		return sel.Kind == command.SelectExtra && sel.Section == extra
	})
}

// Reselect returns selections that ask for the given units again: exactly the same seats, and the same quantity of each
// extra.
func (inv *Inventory) Reselect(units []holdfast.SeatIndex) []command.SeatSelection {
	all := []command.SeatSelection{{Kind: command.SelectSeats}}
	for _, u := range units {
		if inv.IsExtra(u) {
			all = append(all, command.SeatSelection{Kind: command.SelectExtra, Section: inv.Section(u), Count: 1})
		} else {
			all[0].Seats = append(all[0].Seats, u)
			all[0].Count = all[0].Count + 1
		}
	}
	return all
}

// pickExtras appends the requested extras, such as parking, to the seats already picked in p.Units. If the request
// changes an existing hold, the hold keeps whatever the request does not mention: its seats if only extras are
// requested, and each extra for which no quantity is given.
func (p *Picker) pickExtras(inv *Inventory, req *Request) holdfast.Outcome {
	keepSeats := len(p.Units) == 0
	for _, u := range req.CurrentUnits {
		if extra := inv.IsExtra(u); !extra && keepSeats || extra && !SelectsExtra(req.Selections, inv.Section(u)) {
			p.Units = append(p.Units, u)
		}
	}
	for i := range req.Selections {
		if sel := &req.Selections[i]; sel.Kind == command.SelectExtra {
			want := len(p.Units) + int(sel.Count)
			p.Units = inv.pickGeneral(p.Units, Extras, sel.Section, uint32(sel.Count))
			if len(p.Units) < want {
				return holdfast.ExtraUnavailable
			}
		}
	}
	if len(p.Units) > holdfast.UnitsPerHoldMax {
		return holdfast.HoldTooLarge
	}
	return holdfast.OK
}
