package seating

import (
	"cmp"
	"slices"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
)

// AddOns marks inventory items that are not tickets, such as parking. It takes the place of an allocation (a pool of
// seats), but requests for seats never name it, so they never get an add-on. Add-ons do not count when deciding whether
// an event is sold out.
const AddOns holdfast.AllocationIndex = 0xFF

// IsAddOn reports whether a unit is an add-on rather than a ticket.
func (inv *Inventory) IsAddOn(u holdfast.SeatIndex) bool {
	return inv.geometry.hasAddOns && inv.geometry.allocation(u) == AddOns
}

// TicketsAmong returns how many of the units are not add-ons.
func (inv *Inventory) TicketsAmong(units []holdfast.SeatIndex) (count uint32) {
	for _, u := range units {
		if !inv.IsAddOn(u) {
			count++
		}
	}
	return count
}

// TicketsInHold returns how many of a hold's units are tickets rather than add-ons. The units form a linked list (see
// Link) that starts at first and has count elements.
func (inv *Inventory) TicketsInHold(first holdfast.SeatIndex, count uint8) uint32 {
	tickets := uint32(count)
	for u := first; inv.geometry.hasAddOns && count > 0 && int(u) < inv.Len(); u, count = inv.Next(u), count-1 {
		if inv.IsAddOn(u) {
			tickets--
		}
	}
	return tickets
}

// SelectedTickets returns how many units the selections ask for, not counting add-ons.
func SelectedTickets(selections []command.SeatSelection) (count uint32) {
	for i := range selections {
		if selections[i].Kind != command.SelectAddOn {
			count += uint32(selections[i].Count)
		}
	}
	return count
}

// SelectsAddOn reports whether any of the selections sets a quantity for the given add-on. Each kind of add-on, such as
// parking, is stored as a section of its own.
func SelectsAddOn(selections []command.SeatSelection, addOn holdfast.SectionIndex) bool {
	return slices.ContainsFunc(selections, func(sel command.SeatSelection) bool {
		return sel.Kind == command.SelectAddOn && sel.Section == addOn
	})
}

// Reselect returns selections that ask for the given units again: exactly the same seats, and the same quantity of each
// add-on.
func (inv *Inventory) Reselect(units []holdfast.SeatIndex) []command.SeatSelection {
	all := []command.SeatSelection{{Kind: command.SelectSeats}}
	for _, u := range units {
		if inv.IsAddOn(u) {
			all = append(all, command.SeatSelection{Kind: command.SelectAddOn, Section: inv.Section(u), Count: 1})
		} else {
			all[0].Seats = append(all[0].Seats, u)
			all[0].Count = all[0].Count + 1
		}
	}
	return all
}

// pickAddOns appends the requested add-ons, such as parking, to the seats already picked in p.Units. If the request
// changes an existing hold, the hold keeps whatever the request does not mention: its seats if only add-ons are
// requested, and each add-on for which no quantity is given.
func (p *Picker) pickAddOns(inv *Inventory, req *Request) holdfast.Outcome {
	keepSeats := len(p.Units) == 0
	for _, u := range req.CurrentUnits {
		if addOn := inv.IsAddOn(u); !addOn && keepSeats || addOn && !SelectsAddOn(req.Selections, inv.Section(u)) {
			p.Units = append(p.Units, u)
		}
	}
	for i := range req.Selections {
		if sel := &req.Selections[i]; sel.Kind == command.SelectAddOn {
			want := len(p.Units) + int(sel.Count)
			p.Units = inv.pickInSection(p.Units, req, AddOns, sel.Section, uint32(sel.Count))
			if len(p.Units) < want {
				return holdfast.AddOnUnavailable
			}
		}
	}
	if len(p.Units) > cmp.Or(req.UnitsMax, holdfast.UnitsPerHoldMax) {
		return holdfast.HoldTooLarge
	}
	return holdfast.OK
}
