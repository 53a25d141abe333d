package seating

import (
	"slices"

	"github.com/holdfast-db/holdfast"
	"github.com/holdfast-db/holdfast/fsm/command"
)

// Extras is a pseudo-allocation for items that are not tickets, such as parking. Requests cannot name it, and
// per-allocation counts omit it. A seat search therefore never finds an extra, and unsold extras do not keep an event
// from being sold out.
const Extras holdfast.AllocationIndex = 0xFF

// IsExtra reports whether a unit is an extra rather than a ticket.
func (v *Inventory) IsExtra(u holdfast.SeatIndex) bool {
	return v.geometry.hasExtras && v.geometry.allocation(u) == Extras
}

// Tickets returns how many of the units are not extras.
func (v *Inventory) Tickets(units []holdfast.SeatIndex) (count uint32) {
	for _, u := range units {
		if !v.IsExtra(u) {
			count++
		}
	}
	return count
}

// CountTickets is like Tickets, for a hold's linked list of count units starting at first.
func (v *Inventory) CountTickets(first holdfast.SeatIndex, count uint8) uint32 {
	tickets := uint32(count)
	for u := first; v.geometry.hasExtras && count > 0 && int(u) < v.Len(); u, count = v.Next(u), count-1 {
		if v.IsExtra(u) {
			tickets--
		}
	}
	return tickets
}

// SelectedTickets returns the number of units in all selections, without extras.
func SelectedTickets(selections []command.SeatSelection) (count uint32) {
	for i := range selections {
		if selections[i].Kind != command.SelectExtra {
			count += uint32(selections[i].Count)
		}
	}
	return count
}

// SelectsExtra reports whether any of the selections sets a quantity for the given extra item, such as parking.
func SelectsExtra(selections []command.SeatSelection, extra holdfast.SectionIndex) bool {
	return slices.ContainsFunc(selections, func(sel command.SeatSelection) bool {
		return sel.Kind == command.SelectExtra && sel.Section == extra
	})
}

// Reselect builds a request to hold the given units again. It asks for exactly the same seats, but for extras such as
// parking only for the same quantity.
func (v *Inventory) Reselect(units []holdfast.SeatIndex) []command.SeatSelection {
	all := []command.SeatSelection{{Kind: command.SelectSeats}}
	for _, u := range units {
		if v.IsExtra(u) {
			all = append(all, command.SeatSelection{Kind: command.SelectExtra, Section: v.Section(u), Count: 1})
		} else {
			all[0].Seats, all[0].Count = append(all[0].Seats, u), all[0].Count+1
		}
	}
	return all
}

// pickExtras completes p.Units after the seats have been picked. For a swap, it first adds whatever the hold already
// has and the request leaves unchanged. It then adds the requested extras, such as parking. Seats therefore always
// precede extras in a hold.
func (p *Picker) pickExtras(v *Inventory, req *Request) holdfast.Outcome {
	keepSeats := len(p.Units) == 0
	for _, u := range req.Own {
		if extra := v.IsExtra(u); !extra && keepSeats || extra && !SelectsExtra(req.Selections, v.Section(u)) {
			p.Units = append(p.Units, u)
		}
	}
	for i := range req.Selections {
		if sel := &req.Selections[i]; sel.Kind == command.SelectExtra {
			want := len(p.Units) + int(sel.Count)
			if p.Units = v.pickGeneral(p.Units, Extras, sel.Section, uint32(sel.Count)); len(p.Units) < want {
				return holdfast.ExtraUnavailable
			}
		}
	}
	if len(p.Units) > holdfast.UnitsPerHoldMax {
		return holdfast.HoldTooLarge
	}
	return holdfast.OK
}
