package seating

import (
	"fmt"

	"github.com/holdfast-db/holdfast"
	"github.com/holdfast-db/holdfast/fsm/command"
	"github.com/holdfast-db/holdfast/fsm/container"
	"github.com/holdfast-db/holdfast/fsm/faultinject"
	"github.com/holdfast-db/holdfast/fsm/frame"
	"github.com/holdfast-db/holdfast/fsm/invariant"
)

// Counts has the number of units in each state.
type Counts [holdfast.SeatStates]uint32

// Inventory holds the state of every seat of one event, in a copy-on-write array with 8 bytes per seat. The counters
// and the free-seat index are derived from that array. All state changes go through Transition, which keeps them in
// sync.
type Inventory struct {
	units    container.Array[unit]
	geometry *geometry

	// These fields are derived by Recompute. They are empty in a copy returned by Freeze.
	zoneCounts []Counts // indexed by zone; all other counts are sums of these
	free       freeIndex
}

// unit is the stored state of one seat or general-admission place. Its two fields share a struct to save cache misses:
// every state change reads both, and in a large event those reads take most of the time.
type unit struct {
	// packed holds the seat's state in its lowest stateBits bits. The higher bits hold the owner: the index of the
	// seat's hold or order, or 0 for a free or blocked seat.
	packed uint32
	// next chains the seats of one hold into a list. Its lowest linkBits bits hold the next seat's index plus one, or 0
	// at the end of the list. The higher bits hold the seat's price type. The field is 0 if the seat is not in a hold.
	next uint32
}

const (
	stateBits = 3
	stateMask = 1<<stateBits - 1
	ownerMax  = 1<<(32-stateBits) - 1

	linkBits = 24
	linkMask = 1<<linkBits - 1
)

// Compile-time checks: every unit number fits in linkBits, and every price type in the remaining bits.
const (
	_ = uint(linkMask - holdfast.UnitsPerEventMax)
	_ = uint(1<<(32-linkBits) - command.PriceTypesMax)
)

// Compile-time check: every state fits into stateBits.
const _ = uint(stateMask + 1 - holdfast.SeatStates)

// pack combines a unit's state and its owner. Free and blocked units have no owner.
func pack(s holdfast.SeatState, owner uint32) uint32 {
	if s == holdfast.Free || s == holdfast.Blocked {
		owner = 0
	}
	return owner<<stateBits | uint32(s)
}

// allowedTransitions[from] is a bit set of the states that a unit may enter from that state.
var allowedTransitions = [holdfast.SeatStates]uint8{
	holdfast.Free:    1<<holdfast.Held | 1<<holdfast.Blocked,
	holdfast.Held:    1<<holdfast.Free | 1<<holdfast.Paying | 1<<holdfast.Sold,
	holdfast.Paying:  1<<holdfast.Free | 1<<holdfast.Held | 1<<holdfast.Sold,
	holdfast.Sold:    1 << holdfast.Free,
	holdfast.Blocked: 1 << holdfast.Free,
}

// SetSpec applies a new or changed event spec. Added seats start out free. soldAs redirects allocations, for example
// sponsors' seats to Public once they are released for general sale (see EventSpec.AllocationsAt).
func (v *Inventory) SetSpec(spec *command.EventSpec, soldAs []holdfast.AllocationIndex) {
	v.setGeometry(newGeometry(spec, v.geometry, soldAs))
}

// SoldAs returns the soldAs mapping that was last passed to SetSpec.
func (v *Inventory) SoldAs() []holdfast.AllocationIndex { return v.geometry.soldAs }

func (v *Inventory) setGeometry(g *geometry) {
	invariant.Require(g.len() >= v.Len(), "an event update removes units")
	v.units.Grow(g.len())
	v.recomputeFor(g)
}

// recomputeFor switches to geometry g, and rebuilds the counters and the free-seat index. This takes a few milliseconds
// per million seats.
func (v *Inventory) recomputeFor(g *geometry) {
	invariant.Require(v.Len() == g.len(), "the inventory and the geometry have different numbers of units")
	v.geometry = g
	v.zoneCounts = make([]Counts, len(g.zones))
	v.free = newFreeIndex(g)
	for s := range g.segments[:len(g.segments)-1] {
		counts := &v.zoneCounts[g.segments[s].zone]
		for u := g.segments[s].first; u < g.segmentEnd(uint32(s)); u++ {
			state := v.State(holdfast.SeatIndex(u))
			invariant.Require(state < holdfast.SeatStates, "a unit has an unknown state")
			counts[state]++
			if state == holdfast.Free {
				v.free.set(u)
			}
		}
		v.computeBounds(uint32(s))
	}
}

// Recompute computes the fields that a snapshot does not store.
func (v *Inventory) Recompute() { v.recomputeFor(v.geometry) }

// Freeze returns a read-only copy that later changes do not affect. Another goroutine may call Len, State, Owner, Next
// and AppendStates on it until the pin l is released.
func (v *Inventory) Freeze(l *container.Pin) Inventory {
	return Inventory{units: v.units.Freeze(l), geometry: v.geometry}
}

// Len returns the number of units.
func (v *Inventory) Len() int { return v.units.Len() }

func (v *Inventory) State(u holdfast.SeatIndex) holdfast.SeatState {
	return holdfast.SeatState(v.units.At(uint32(u)).packed & stateMask)
}

// Owner returns the hold or order that owns the seat, as an index into the shard's table of holds. It returns 0 if
// there is none.
func (v *Inventory) Owner(u holdfast.SeatIndex) uint32 {
	return v.units.At(uint32(u)).packed >> stateBits
}

// RenumberOwners updates each seat's owner after the holds were copied to a new table. slots maps a hold's old index to
// its new one.
func (v *Inventory) RenumberOwners(slots []uint32) {
	for u := range holdfast.SeatIndex(v.Len()) {
		if owner := v.Owner(u); slots[owner] != owner {
			v.units.Edit(uint32(u)).packed = pack(v.State(u), slots[owner])
		}
	}
}

// AppendStates appends the state of every unit, one byte each.
func (v *Inventory) AppendStates(b []byte) []byte {
	for u := range v.Len() {
		b = append(b, byte(v.State(holdfast.SeatIndex(u))))
	}
	return b
}

// Transition changes a seat's state. owner is the index of the seat's hold or order, or 0 for a change between Free and
// Blocked. It panics if the seat does not have the expected state and owner, because continuing could sell the seat
// twice.
func (v *Inventory) Transition(u holdfast.SeatIndex, from, to holdfast.SeatState, owner uint32) {
	if word := v.units.At(uint32(u)).packed; word != pack(from, owner) && !faultinject.Active(faultinject.DoubleSell) {
		invariant.Fail("unit %d is %s with owner %d, expected %s with owner %d", u, holdfast.SeatState(word&stateMask), word>>stateBits, from, owner)
	}
	if allowedTransitions[from]>>to&1 == 0 {
		invariant.Fail("unit %d cannot change from %s to %s", u, from, to)
	}
	free := from == holdfast.Free || to == holdfast.Free
	blocked := from == holdfast.Blocked || to == holdfast.Blocked
	if owner > ownerMax || (owner == 0) != (free && blocked) {
		invariant.Fail("unit %d cannot change from %s to %s with owner %d", u, from, to, owner)
	}
	moved := v.units.Edit(uint32(u))
	moved.packed = pack(to, owner)
	if to == holdfast.Free {
		moved.next = 0
	}

	s := v.geometry.segmentOf(u)
	counts := &v.zoneCounts[v.geometry.segments[s].zone]
	invariant.Require(counts[from] > 0, "a seat counter would become negative")
	counts[from]--
	counts[to]++
	if faultinject.Active(faultinject.CounterOff) && from == holdfast.Paying && to == holdfast.Free {
		counts[to]--
	}
	switch holdfast.Free {
	case from:
		v.free.clear(uint32(u))
	case to:
		v.markFree(uint32(u), s)
	}
}

// Link chains the units of one hold into a linked list, in the given order. The hold must already own all of them.
func (v *Inventory) Link(units []holdfast.SeatIndex) {
	for i, u := range units {
		next := uint32(0)
		if i+1 < len(units) {
			next = uint32(units[i+1]) + 1
		}
		if old := v.units.At(uint32(u)).next; old&linkMask != next {
			v.units.Edit(uint32(u)).next = old&^linkMask | next
		}
	}
}

// Prefetch reads the unit and its segment, so that the processor loads them into its cache.
func (v *Inventory) Prefetch(u holdfast.SeatIndex) uint64 {
	g := v.geometry
	near := g.segmentNear[u/stride]
	return uint64(v.units.At(uint32(u)).packed + g.segments[near].zone + g.segments[near+1].first)
}

// Tier returns the unit's price tier.
func (v *Inventory) Tier(u holdfast.SeatIndex) holdfast.TierIndex { return v.geometry.tier(u) }

// Section returns the unit's section.
func (v *Inventory) Section(u holdfast.SeatIndex) holdfast.SectionIndex { return v.geometry.section(u) }

// Allocation returns the unit's allocation.
func (v *Inventory) Allocation(u holdfast.SeatIndex) holdfast.AllocationIndex {
	return v.geometry.allocation(u)
}

// Grown lists the rows and places of the event in the order they were added, which determines the unit numbers: see
// command.NewLayout.
func (v *Inventory) Grown() []command.Growth { return v.geometry.grown }

// Next returns the next unit of the same hold, or fsm.NoSeat after the last one.
func (v *Inventory) Next(u holdfast.SeatIndex) holdfast.SeatIndex {
	// The field stores the next index plus one. At the end of the list it is 0, and subtracting 1 wraps around to
	// noSeat.
	return holdfast.SeatIndex(v.units.At(uint32(u)).next&linkMask - 1)
}

// PriceType returns the price type that the buyer chose for the unit; 0 for a unit without a hold.
func (v *Inventory) PriceType(u holdfast.SeatIndex) holdfast.PriceTypeIndex {
	return holdfast.PriceTypeIndex(v.units.At(uint32(u)).next >> linkBits)
}

// SetPriceType sets the seat's price type, such as "child". Call it only for a seat that is in a hold or is being added
// to one.
func (v *Inventory) SetPriceType(u holdfast.SeatIndex, t holdfast.PriceTypeIndex) {
	if v.PriceType(u) != t {
		moved := v.units.Edit(uint32(u))
		moved.next = moved.next&linkMask | uint32(t)<<linkBits
	}
}

// noSeat marks the end of a hold's list of units. It must equal fsm.NoSeat.
const noSeat holdfast.SeatIndex = 0xFFFF_FFFF

// Total returns the number of units in each state, for the whole event.
func (v *Inventory) Total() (sum Counts) {
	for c := range v.zoneCounts {
		sum.add(&v.zoneCounts[c])
	}
	return sum
}

// BySection returns the number of units in each state, per section.
func (v *Inventory) BySection() []Counts {
	sums := make([]Counts, len(v.geometry.generalSection))
	for c := range v.zoneCounts {
		sums[v.geometry.zones[c].section].add(&v.zoneCounts[c])
	}
	return sums
}

// ByTier returns the number of units in each state, per price tier.
func (v *Inventory) ByTier() []Counts {
	sums := make([]Counts, v.geometry.tiers)
	for c := range v.zoneCounts {
		sums[v.geometry.zones[c].tier].add(&v.zoneCounts[c])
	}
	return sums
}

// Taken returns how many units of a tier are held, in payment or sold.
func (v *Inventory) Taken(t holdfast.TierIndex) (count uint32) {
	for c := range v.zoneCounts {
		if v.geometry.zones[c].tier == t {
			count += v.zoneCounts[c][holdfast.Held] + v.zoneCounts[c][holdfast.Paying] + v.zoneCounts[c][holdfast.Sold]
		}
	}
	return count
}

// ByAllocation returns the number of seats in each state, per allocation. Reserved seats that have been released for
// general sale count as holdfast.Public, which has index 0.
func (v *Inventory) ByAllocation() []Counts {
	sums := make([]Counts, v.geometry.allocations)
	for c := range v.zoneCounts {
		if a := v.geometry.zones[c].allocation; a != Extras {
			sums[a].add(&v.zoneCounts[c])
		}
	}
	return sums
}

// ByDescribedAllocation is like ByAllocation, but counts each seat under its original allocation in the event's spec,
// even if it has been released for general sale. If there are such seats, it has to scan the whole inventory.
func (v *Inventory) ByDescribedAllocation() []Counts {
	if v.geometry.soldAs == nil {
		return v.ByAllocation()
	}
	sums := make([]Counts, len(v.geometry.soldAs))
	for u, allocation := range v.geometry.described {
		if !v.IsExtra(holdfast.SeatIndex(u)) {
			sums[allocation][v.State(holdfast.SeatIndex(u))]++
		}
	}
	return sums
}

func (c *Counts) add(d *Counts) {
	for s := range c {
		c[s] += d[s]
	}
}

// Check compares the counters and the index of free units with the units, and returns a message for each difference.
func (v *Inventory) Check() (problems []string) {
	report := func(format string, args ...any) { problems = append(problems, fmt.Sprintf(format, args...)) }
	if v.geometry.len() != v.Len() {
		report("%d units, but the geometry has %d", v.Len(), v.geometry.len())
		return problems
	}
	counts := make([]Counts, len(v.zoneCounts))
	for s := range v.geometry.order {
		seg := v.geometry.segments[s]
		for u := seg.first; u < v.geometry.segmentEnd(uint32(s)); u++ {
			state := v.State(holdfast.SeatIndex(u))
			if state >= holdfast.SeatStates {
				report("unit %d has the unknown state %d", u, state)
				continue
			}
			counts[seg.zone][state]++
			if v.free.has(u) != (state == holdfast.Free) {
				report("unit %d is %s, but its bit in the index of free units is wrong", u, state)
			}
			if owned := v.Owner(holdfast.SeatIndex(u)) != 0; owned == (state == holdfast.Free || state == holdfast.Blocked) {
				report("unit %d is %s with owner %d", u, state, v.Owner(holdfast.SeatIndex(u)))
			} else if !owned && v.units.At(u).next != 0 {
				report("unit %d has no owner but a link to unit %d", u, v.Next(holdfast.SeatIndex(u)))
			}
		}
		z := &v.geometry.zones[seg.zone]
		longest := uint8(v.free.longestRun(seg.first, v.geometry.segmentEnd(uint32(s)), runLengthMax))
		if run, group, top := v.free.segmentMax[seg.orderIndex], v.free.groupMax[z.group(seg.orderIndex)], v.free.zoneMax[seg.zone]; run < longest || group < run || top < group {
			report("segment %d has %d adjacent free units; the bounds of segment, group and zone are %d, %d and %d", s, longest, run, group, top)
		}
	}
	for c := range counts {
		if counts[c] != v.zoneCounts[c] {
			report("zone %d: counters %v, recount %v", c, v.zoneCounts[c], counts[c])
		}
	}
	return problems
}

// Write writes the inventory to a snapshot: first the order in which rows were added (see Grown), then the state of
// each seat.
func (v *Inventory) Write(f *frame.Writer) {
	f.Record()
	f.U32(uint32(len(v.geometry.grown)))
	for _, g := range v.geometry.grown {
		f.Record()
		f.U16(uint16(g.Section))
		f.U32(g.Count)
	}
	for u := range uint32(v.Len()) {
		f.Record()
		f.U32(v.units.At(u).packed)
		f.U32(v.units.At(u).next)
	}
}

func (v *Inventory) Read(f *frame.Reader, spec *command.EventSpec) {
	var grown []command.Growth
	units := uint64(0) // lower bound on the number of units: a whole row counts as one
	for range f.Count("growth steps", holdfast.UnitsPerEventMax) {
		g := command.Growth{Section: holdfast.SectionIndex(f.U16()), Count: f.U32()}
		if units += uint64(g.Count); units > holdfast.UnitsPerEventMax {
			f.Fail("the event has %d rows and places", units)
		}
		if f.Failed() {
			return
		}
		grown = append(grown, g)
	}
	geometry, ok := restoreGeometry(spec, grown)
	if !ok {
		f.Fail("the growth steps do not match the event description")
		return
	}
	v.geometry = geometry
	v.units.Grow(geometry.len())
	for u := range uint32(geometry.len()) {
		if f.Failed() {
			return
		}
		*v.units.Edit(u) = unit{packed: f.U32(), next: f.U32()}
	}
}

// requestsOnly reports whether req asks only for seat u, and u is the last seat in its current hold's list. It is used
// only to trigger a deliberate bug (see package faultinject).
func requestsOnly(v *Inventory, u holdfast.SeatIndex, req *Request) bool {
	return len(req.Selections) == 1 && len(req.Selections[0].Seats) == 1 && v.Next(u) == noSeat
}
