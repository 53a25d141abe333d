package seating

import (
	"fmt"
	"slices"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/process/invariant"
	"github.com/holdfast-db/holdfast/internal/state/container"
)

// Counts has the number of units in each state, indexed by holdfast.SeatState.
type Counts [holdfast.SeatStateCount]uint32

// HoldSlot is the slot of a hold in the state machine's table of holds; 0 means none.
type HoldSlot uint32

// Inventory holds the state of every unit of one event, in a copy-on-write array with 16 bytes per unit. The counters
// and the index of available units are derived from that array. All state changes go through Transition, which keeps them in
// sync. The zero value is ready for SetSpec or Read.
type Inventory struct {
	units    container.Array[unit]
	geometry *geometry

	// These fields are derived by Recompute. They are empty in a copy returned by Freeze.
	zoneCounts []Counts // indexed by zone; all other counts are sums of these
	sums       sums
	available  availableIndex `compare:"-"` // its bounds differ between replicas; Check verifies it

	// marks has the marked units in each state: see marks.go. Check verifies it.
	marks [holdfast.SeatStateCount]unitSet `compare:"-"`

	returned []holdfast.SeatIndex // sorted: see SetReturned

	steps int `compare:"-"` // of the current search: see steps.go
}

// A unit is the stored state of one seat or other sellable item. Its fields are read together, and are
// stored side by side to avoid CPU cache misses.
type unit struct {
	// stateAndOwner holds the seat's state in its lowest stateBits bits. The higher bits hold the owner: the index of
	// the seat's hold or order, or 0 for an available, blocked or marked seat. The highest is markBit.
	stateAndOwner uint32
	// next chains the seats of one hold into a list. Its lowest linkBits bits hold the next seat's index plus one, or 0
	// at the end of the list. The higher bits hold the seat's price type. The field is 0 if the seat is not in a hold.
	next uint32
	// priceMinor is what the unit costs in its hold, in minor currency units; 0 if it is not in a hold.
	priceMinor int64
}

const (
	stateBits = 3
	stateMask = 1<<stateBits - 1
	ownerMax  = 1<<(31-stateBits) - 1

	linkBits = 24
	linkMask = 1<<linkBits - 1
)

// Compile-time checks that every seat index and every price type fits in its bits of unit.next.
const (
	_ = uint(linkMask - holdfast.UnitsPerEventMax)
	_ = uint(1<<(32-linkBits) - eventspec.PriceTypesMax)
)

// Compile-time check: every state fits into stateBits.
const _ = uint(stateMask + 1 - holdfast.SeatStateCount)

// pack combines a unit's state and its owner. Available and blocked units have no owner.
func pack(s holdfast.SeatState, owner HoldSlot) uint32 {
	if s == holdfast.Available || s == holdfast.Blocked {
		owner = 0
	}
	return uint32(owner)<<stateBits | uint32(s)
}

// allowedTransitions[from] is a bit set of the states that a unit may enter from that state.
var allowedTransitions = [holdfast.SeatStateCount]uint8{
	holdfast.Available: 1<<holdfast.Held | 1<<holdfast.Blocked,
	holdfast.Held:      1<<holdfast.Available | 1<<holdfast.Paying | 1<<holdfast.Sold,
	holdfast.Paying:    1<<holdfast.Available | 1<<holdfast.Held | 1<<holdfast.Sold,
	holdfast.Sold:      1 << holdfast.Available,
	holdfast.Blocked:   1 << holdfast.Available,
}

// SetSpec applies new or changed event settings. Added seats start out available.
//
// soldAs redirects allocations (seats set aside for a group): the seats of allocation i are sold as part of allocation
// soldAs[i]. For example, the sponsors' allocation maps to Public once its seats go on general sale. Nil means no
// redirection. eventspec.Spec.AllocationsAt computes soldAs.
func (inv *Inventory) SetSpec(spec *eventspec.Spec, soldAs []holdfast.AllocationIndex) {
	inv.setGeometry(newGeometry(spec, inv.geometry, soldAs))
}

// SoldAs maps each pool of seats (allocation) to the pool that now sells them, such as sponsors to public. See SetSpec.
func (inv *Inventory) SoldAs() []holdfast.AllocationIndex { return inv.geometry.soldAs }

func (inv *Inventory) setGeometry(g *geometry) {
	invariant.Require(g.len() >= inv.Len(), "an event update removes units")
	inv.units.Grow(g.len())
	inv.recomputeFor(g)
}

// recomputeFor switches to the seat layout g, and rebuilds the counters and the index of available seats. This takes a few
// milliseconds per million seats.
func (inv *Inventory) recomputeFor(g *geometry) {
	invariant.Require(inv.Len() == g.len(), "the inventory and the geometry have different numbers of units")
	inv.geometry = g
	inv.zoneCounts = make([]Counts, len(g.zones))
	inv.available = newAvailableIndex(g)
	inv.marks = [holdfast.SeatStateCount]unitSet{}
	for s := range g.segments[:len(g.segments)-1] {
		counts := &inv.zoneCounts[g.segments[s].zone]
		for u := g.segments[s].first; u < g.segmentEnd(uint32(s)); u++ {
			state := inv.State(holdfast.SeatIndex(u))
			invariant.Require(state < holdfast.SeatStateCount, "a unit has an unknown state")
			counts[state]++
			if state == holdfast.Available {
				inv.available.set(u)
			} else if inv.IsMarked(holdfast.SeatIndex(u)) {
				inv.marks[state].add(u, g.unitCount)
			}
		}
		inv.computeBounds(uint32(s))
	}
	inv.sums = sumsOf(g, inv.zoneCounts)
}

// Recompute rebuilds the counters and the index of available units, which a snapshot does not store. Call it after Read.
func (inv *Inventory) Recompute() { inv.recomputeFor(inv.geometry) }

// Freeze returns a read-only copy of the inventory that later changes do not affect. Another goroutine may call Len,
// State, Owner, Next and AppendStates on the copy until the caller releases pin.
func (inv *Inventory) Freeze(pin *container.Pin) Inventory {
	return Inventory{units: container.FreezeArray(&inv.units, pin), geometry: inv.geometry}
}

// Len returns the number of units.
func (inv *Inventory) Len() int { return inv.units.Len() }

func (inv *Inventory) State(u holdfast.SeatIndex) holdfast.SeatState {
	return holdfast.SeatState(inv.units.At(uint32(u)).stateAndOwner & stateMask)
}

// Owner returns the hold or order that owns the seat, or 0 if there is none.
func (inv *Inventory) Owner(u holdfast.SeatIndex) HoldSlot {
	return HoldSlot(inv.units.At(uint32(u)).stateAndOwner &^ markBit >> stateBits)
}

// RenumberOwners updates each seat's owner after the holds were copied to a new table. newIndex maps a hold's old index
// to its new one.
func (inv *Inventory) RenumberOwners(newIndex []HoldSlot) {
	for u := range holdfast.SeatIndex(inv.Len()) {
		if owner := inv.Owner(u); newIndex[owner] != owner {
			inv.units.Edit(uint32(u)).stateAndOwner = pack(inv.State(u), newIndex[owner])
		}
	}
}

// AppendStates appends the state of every unit, one byte each.
func (inv *Inventory) AppendStates(b []byte) []byte {
	for u := range inv.Len() {
		b = append(b, byte(inv.State(holdfast.SeatIndex(u))))
	}
	return b
}

// Transition changes a seat's state. owner is the index of the seat's hold or order, or 0 for a change between Available and
// Blocked. It panics if the seat does not have the expected state and owner, because continuing could sell the seat
// twice.
func (inv *Inventory) Transition(u holdfast.SeatIndex, from, to holdfast.SeatState, owner HoldSlot) {
	if current := inv.units.At(uint32(u)).stateAndOwner; current != pack(from, owner) {
		if from != holdfast.Available || inv.OwnState(u) != from {
			invariant.Fail("unit %d is %s with owner %d, expected %s with owner %d", u, inv.State(u), inv.Owner(u), from, owner)
		}
		inv.SetMark(u, holdfast.Available)
	}
	if allowedTransitions[from]>>to&1 == 0 {
		invariant.Fail("unit %d cannot change from %s to %s", u, from, to)
	}
	involvesAvailable := from == holdfast.Available || to == holdfast.Available
	involvesBlocked := from == holdfast.Blocked || to == holdfast.Blocked
	if owner > ownerMax || (owner == 0) != (involvesAvailable && involvesBlocked) {
		invariant.Fail("unit %d cannot change from %s to %s with owner %d", u, from, to, owner)
	}
	stored := inv.units.Edit(uint32(u))
	stored.stateAndOwner = pack(to, owner)
	if to == holdfast.Available {
		stored.next = 0
		stored.priceMinor = 0
	}

	s := inv.geometry.segmentOf(u)
	zoneIndex := inv.geometry.segments[s].zone
	counts := &inv.zoneCounts[zoneIndex]
	invariant.Require(counts[from] > 0, "a seat counter would become negative")
	counts.move(from, to)
	inv.sums.move(inv.geometry, &inv.geometry.zones[zoneIndex], from, to)
	switch {
	case from == holdfast.Available:
		inv.available.clear(uint32(u))
	case to == holdfast.Available:
		inv.markAvailable(uint32(u), s)
	}
}

// Link chains the units of one hold into a linked list, in the given order. The hold must already own all of them.
func (inv *Inventory) Link(units []holdfast.SeatIndex) {
	for i, u := range units {
		next := uint32(0)
		if i+1 < len(units) {
			next = uint32(units[i+1]) + 1
		}
		if old := inv.units.At(uint32(u)).next; old&linkMask != next {
			inv.units.Edit(uint32(u)).next = old&^linkMask | next
		}
	}
}

// Prefetch reads the unit and its segment, so that the processor loads them into its cache. The result has no meaning;
// it only keeps the compiler from removing the reads.
func (inv *Inventory) Prefetch(u holdfast.SeatIndex) uint64 {
	g := inv.geometry
	near := g.segmentHints[u/unitsPerHint]
	return uint64(inv.units.At(uint32(u)).stateAndOwner + g.segments[near].zone + g.segments[near+1].first)
}

// Tier returns the unit's price tier.
func (inv *Inventory) Tier(u holdfast.SeatIndex) holdfast.TierIndex { return inv.geometry.tier(u) }

// Section returns the unit's section.
func (inv *Inventory) Section(u holdfast.SeatIndex) holdfast.SectionIndex {
	return inv.geometry.section(u)
}

// Allocation returns the unit's allocation.
func (inv *Inventory) Allocation(u holdfast.SeatIndex) holdfast.AllocationIndex {
	return inv.geometry.allocation(u)
}

// SpecAllocation returns the allocation in which the spec lists the seat, even if it is sold as part of another one now.
func (inv *Inventory) SpecAllocation(u holdfast.SeatIndex) holdfast.AllocationIndex {
	if inv.geometry.soldAs == nil {
		return inv.geometry.allocation(u)
	}
	return inv.geometry.specAllocations[u]
}

// GrowthSteps lists the event's rows and general-admission tickets in the order they were added. That order determines
// the unit numbers: see eventspec.NewLayout.
func (inv *Inventory) GrowthSteps() []eventspec.Growth { return inv.geometry.growthSteps }

// Next returns the next unit of the same hold, or fsm.NoSeat after the last one.
func (inv *Inventory) Next(u holdfast.SeatIndex) holdfast.SeatIndex {
	// The field stores the next index plus one. At the end of the list it is 0, and subtracting 1 wraps around to
	// noSeat.
	return holdfast.SeatIndex(inv.units.At(uint32(u)).next&linkMask - 1)
}

// PriceType returns the price type that the buyer chose for the unit; 0 for a unit without a hold.
func (inv *Inventory) PriceType(u holdfast.SeatIndex) holdfast.PriceTypeIndex {
	return holdfast.PriceTypeIndex(inv.units.At(uint32(u)).next >> linkBits)
}

// Price returns what the unit costs in its hold or order, in minor currency units; 0 for a unit without a hold.
func (inv *Inventory) Price(u holdfast.SeatIndex) int64 { return inv.units.At(uint32(u)).priceMinor }

// SetPrice sets the price type, such as "child", and the price of a unit that is in a hold.
func (inv *Inventory) SetPrice(u holdfast.SeatIndex, t holdfast.PriceTypeIndex, minor int64) {
	stored := inv.units.Edit(uint32(u))
	stored.next = stored.next&linkMask | uint32(t)<<linkBits
	stored.priceMinor = minor
}

// noSeat marks the end of a hold's list of units. It must equal fsm.NoSeat.
const noSeat holdfast.SeatIndex = 0xFFFF_FFFF

// Total returns the number of units in each state, for the whole event.
func (inv *Inventory) Total() (sum Counts) {
	for tier := range inv.sums.byTier {
		sum.add(&inv.sums.byTier[tier])
	}
	return sum
}

// BySection returns the number of units in each state, per section.
func (inv *Inventory) BySection() []Counts {
	sums := make([]Counts, len(inv.geometry.isGeneralAdmission))
	for zoneIndex := range inv.zoneCounts {
		sums[inv.geometry.zones[zoneIndex].section].add(&inv.zoneCounts[zoneIndex])
	}
	return sums
}

// ByTier returns the number of units in each state, per price tier.
func (inv *Inventory) ByTier() []Counts { return slices.Clone(inv.sums.byTier) }

// TakenInTier returns how many units of a tier are held, in payment or sold.
func (inv *Inventory) TakenInTier(t holdfast.TierIndex) uint32 {
	counts := &inv.sums.byTier[t]
	return counts[holdfast.Held] + counts[holdfast.Paying] + counts[holdfast.Sold]
}

// ByAllocation returns the number of seats in each state, per allocation (seats set aside for a group such as
// sponsors). Once an allocation has gone on general sale, its seats count under holdfast.Public.
func (inv *Inventory) ByAllocation() []Counts {
	sums := make([]Counts, inv.geometry.allocationCount)
	for zoneIndex := range inv.zoneCounts {
		if a := inv.geometry.zones[zoneIndex].allocation; a != AddOns {
			sums[a].add(&inv.zoneCounts[zoneIndex])
		}
	}
	return sums
}

// BySpecAllocation returns the number of seats in each state, per allocation (seats set aside for a group). Each seat
// counts under its original allocation, even if that has since gone on general sale. In that case, the count needs a
// scan of all seats.
func (inv *Inventory) BySpecAllocation() []Counts {
	if inv.geometry.soldAs == nil {
		return inv.ByAllocation()
	}
	sums := make([]Counts, len(inv.geometry.soldAs))
	for u, allocation := range inv.geometry.specAllocations {
		if !inv.IsAddOn(holdfast.SeatIndex(u)) {
			sums[allocation][inv.State(holdfast.SeatIndex(u))]++
		}
	}
	return sums
}

func (c *Counts) add(d *Counts) {
	for s := range c {
		c[s] += d[s]
	}
}

// Check recomputes the counters and the index of available units from the unit states. It returns a message for each
// difference from the values in use.
func (inv *Inventory) Check() (problems []string) {
	report := func(format string, args ...any) { problems = append(problems, fmt.Sprintf(format, args...)) }
	if inv.geometry.len() != inv.Len() {
		report("%d units, but the geometry has %d", inv.Len(), inv.geometry.len())
		return problems
	}
	counts := make([]Counts, len(inv.zoneCounts))
	for s := range inv.geometry.searchOrder {
		seg := inv.geometry.segments[s]
		for u := seg.first; u < inv.geometry.segmentEnd(uint32(s)); u++ {
			state := inv.State(holdfast.SeatIndex(u))
			if state >= holdfast.SeatStateCount {
				report("unit %d has the unknown state %d", u, state)
				continue
			}
			counts[seg.zone][state]++
			if inv.available.has(u) != (state == holdfast.Available) {
				report("unit %d is %s, but its bit in the index of available units is wrong", u, state)
			}
			if !inv.hasIndexedMark(holdfast.SeatIndex(u)) {
				report("unit %d is %s, but its bit in the index of marks is wrong", u, state)
			}
			needsOwner := inv.IsTaken(holdfast.SeatIndex(u)) && !inv.IsMarked(holdfast.SeatIndex(u))
			if owned := inv.Owner(holdfast.SeatIndex(u)) != 0; owned != needsOwner {
				report("unit %d is %s with owner %d", u, state, inv.Owner(holdfast.SeatIndex(u)))
			} else if !owned &&
				inv.units.At(u).next != 0 {
				report("unit %d has no owner but a link to unit %d", u, inv.Next(holdfast.SeatIndex(u)))
			}
		}
		z := &inv.geometry.zones[seg.zone]
		longest := uint8(inv.available.longestRun(seg.first, inv.geometry.segmentEnd(uint32(s)), runLengthMax))
		if segmentBound, groupBound, zoneBound := inv.available.segmentBounds[seg.searchPosition], inv.available.groupBounds[z.group(seg.searchPosition)], inv.available.zoneBounds[seg.zone]; segmentBound < longest ||
			groupBound < segmentBound ||
			zoneBound < groupBound {
			report("segment %d has %d adjacent available units; the bounds of segment, group and zone are %d, %d and %d",
				s, longest, segmentBound, groupBound, zoneBound)
		}
	}
	for zoneIndex := range counts {
		if counts[zoneIndex] != inv.zoneCounts[zoneIndex] {
			report("zone %d: counters %v, recount %v", zoneIndex, inv.zoneCounts[zoneIndex], counts[zoneIndex])
		}
	}
	if recount := sumsOf(inv.geometry, counts); !inv.sums.equal(&recount) {
		report("the sums of the zones' counters are %v, recount %v", inv.sums, recount)
	}
	return problems
}
