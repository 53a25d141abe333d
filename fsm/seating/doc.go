// Package seating keeps the state of every seat of an event and picks the seats for a request.
//
// A unit is a numbered seat, a general-admission place, or an extra such as parking. Inventory stores 8 bytes for each
// unit: its state (free, held, paying, sold, blocked), the hold that owns it, and a link to the next unit of the same
// hold. Picker answers a Request without changing the inventory; the caller then changes the state of the picked units
// with Inventory.Transition.
//
// # Layout
//
// An allocation is a set of units kept for one group of buyers, such as the public or sponsors. The type geometry
// divides an event into parts in which a search can treat all units alike:
//
//	row            adjacent units; general admission is cut into rows of equal length
//	segment        the part of a row that belongs to one allocation; most rows are one segment
//	zone           all segments with the same allocation, section and price tier, front to back
//	segment group  64 consecutive segments of a zone
//
// # Finding the best seats
//
// A bitmap records which units are free. A run is a sequence of adjacent free units. For each segment, segment group
// and zone, freeIndex stores an upper bound on the length of its longest run. A search for k adjacent seats skips every
// part whose bound is below k:
//
//	zone ≥ k?  →  segment group ≥ k?  →  segment ≥ k?  →  scan the bits of the segment
//
// When a unit becomes free, its bounds rise at once (markFree). When a unit is taken, the bounds stay, because lowering
// them would need a scan; the next search that finds only shorter runs lowers the bound. So there are at most as many
// unsuccessful scans as units that became free, and a search in a sold-out zone ends at the zone's bound.
//
// The result depends on the bits alone and not on the bounds, so replicas with different bounds pick the same seats.
//
// The picker changes the bitmap temporarily. It marks picked units as taken, so that the next part of the request
// avoids them. It marks the requesting hold's own units as free, so that a swap can keep them. At the end,
// resyncFreeBits restores the bitmap from the unit states.
//
// # Rules
//
// pick.go defines which seats count as the best. orphan.go has the rule against orphans: single free seats between
// taken ones. reference_test.go implements both a second time, slowly and simply; a property test compares the two.
package seating
