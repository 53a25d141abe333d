package seating

import "github.com/holdfast-db/holdfast/fsm/holdfast"

// AreTogether reports whether next is the seat beside u, of the same tier and allocation, or both are standing places of one section.
func (inv *Inventory) AreTogether(u, next holdfast.SeatIndex) bool {
	if inv.IsStanding(u) {
		return inv.Section(u) == inv.Section(next)
	}
	return next == u+1 && inv.geometry.segmentOf(u) == inv.geometry.segmentOf(next)
}
