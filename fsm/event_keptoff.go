package fsm

import (
	"cmp"
	"maps"
	"slices"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
)

// This file moves seats between allocations, and keeps off sale what a command has taken off sale. An event's file
// knows nothing of such commands, so the event remembers their seats. It does so by name, because a seat has no number
// while a draft lacks its section.

func init() { handleChange((*Machine).allocate) }

// seatsKeptOff are the seats that commands have taken off sale, and that an update must not put back.
type seatsKeptOff struct {
	Allocated     []allocatedSeat `cbor:"1,keyasint,omitempty"` // sorted by seat
	RemovedBlocks []seatKey       `cbor:"2,keyasint,omitempty"` // seats that were blocked when they were removed
}

// keptOffMax limits the sum of seatsKeptOff.Allocated and seatsKeptOff.RemovedBlocks.
const keptOffMax = command.AllocateSeatsMax

// seatKey identifies a seat or place across descriptions.
type seatKey struct {
	_                    struct{} `cbor:",toarray"`
	Section, Row, Number string   // Row and Number are empty for general admission
	Place                uint32   // for general admission, from 0
}

// allocatedSeat is a seat that the command Allocate has put into an allocation.
type allocatedSeat struct {
	_          struct{} `cbor:",toarray"`
	Seat       seatKey
	Allocation string // its id
}

func keyAt(spec *eventspec.Spec, at eventspec.SeatLocation) seatKey {
	section := &spec.Sections[at.Section]
	if section.General() {
		return seatKey{Section: section.Name, Place: at.Seat}
	}
	row := &section.Rows[at.Row]
	return seatKey{Section: section.Name, Row: row.Label, Number: row.SeatLabel(at.Seat)}
}

func compareKeys(a, b seatKey) int {
	return cmp.Or(cmp.Compare(a.Section, b.Section), cmp.Compare(a.Row, b.Row), cmp.Compare(a.Number, b.Number),
		cmp.Compare(a.Place, b.Place))
}

// isDescribed reports whether the organizer's description still has a seat. removed is spec.RemovedUnits().
func isDescribed(spec *eventspec.Spec, removed map[eventspec.SeatLocation]int, at eventspec.SeatLocation) bool {
	if section := &spec.Sections[at.Section]; section.General() {
		return int(at.Seat) < int(section.Capacity)-removed[eventspec.SeatLocation{Section: at.Section}]
	}
	return removed[at] == 0
}

// rowKey identifies a row, or a section of general admission, across descriptions.
type rowKey struct{ section, row string }

func (k seatKey) row() rowKey { return rowKey{k.Section, k.Row} }

func rowAt(spec *eventspec.Spec, at eventspec.SeatLocation) rowKey {
	section := &spec.Sections[at.Section]
	if section.General() {
		return rowKey{section: section.Name}
	}
	return rowKey{section.Name, section.Rows[at.Row].Label}
}

// describedSeat is a seat with its number in some layout.
type describedSeat struct {
	unit holdfast.SeatIndex
	key  seatKey
}

// describedSeats returns those of the wanted seats that the organizer's description still has, in the order of a layout
// of spec. The other seats of the seating plan cost no time.
func describedSeats[V any](spec *eventspec.Spec, layout *eventspec.Layout, wanted map[seatKey]V) []describedSeat {
	byRow := map[rowKey][]seatKey{}
	for key := range wanted {
		byRow[key.row()] = append(byRow[key.row()], key)
	}
	removed := spec.RemovedUnits()
	found := make([]describedSeat, 0, len(wanted))
	for r := range layout.Ranges() {
		section := &spec.Sections[r.At.Section]
		for _, key := range byRow[rowAt(spec, r.At)] {
			at := r.At
			at.Seat = key.Place
			exists := section.General() && at.Seat >= r.At.Seat && at.Seat-r.At.Seat < r.Count
			if !section.General() {
				at.Seat, exists = section.Rows[at.Row].FindSeat(key.Number)
			}
			if exists && isDescribed(spec, removed, at) {
				found = append(found, describedSeat{r.First + holdfast.SeatIndex(at.Seat-r.At.Seat), key})
			}
		}
	}
	slices.SortFunc(found, func(a, b describedSeat) int { return cmp.Compare(a.unit, b.unit) })
	return found
}

func (kept *seatsKeptOff) allocationsBySeat() map[seatKey]string {
	ids := make(map[seatKey]string, len(kept.Allocated))
	for _, a := range kept.Allocated {
		ids[a.Seat] = a.Allocation
	}
	return ids
}

func sortedAllocations(ids map[seatKey]string) (list []allocatedSeat) {
	for _, key := range slices.SortedFunc(maps.Keys(ids), compareKeys) {
		list = append(list, allocatedSeat{Seat: key, Allocation: ids[key]})
	}
	return list
}

// allocate moves seats into an allocation, or back on public sale.
func (m *Machine) allocate(e *event, c *command.Allocate) holdfast.Outcome {
	if r := m.moveToAllocation(e, c.Seats, c.Allocation); r != nil {
		return e.refuse(c, r)
	}
	return holdfast.OK
}

// moveToAllocation moves all the seats, or says why it moves none.
func (m *Machine) moveToAllocation(e *event, seats []holdfast.SeatIndex, allocation string) *explanation {
	named := func(a eventspec.Allocation) bool { return a.Name == allocation }
	to := holdfast.AllocationIndex(slices.IndexFunc(e.spec.Allocations, named) + 1)
	switch {
	case m.state.isSealed(e):
		return seatingPlanSealed("seats")
	case e.spec.AllocationName(to) != allocation:
		return invalid("allocation", "the event has none with this name")
	case e.isAccessible(to):
		return invalid("allocation", "it is reserved for wheelchair spaces")
	case to != holdfast.Public && isDue(e.spec.Allocations[to-1].Release.UnixMs, m.state.wallMs):
		return invalid("allocation", "its release time has come, so its seats are on sale: block them instead")
	}
	layout := e.units.Layout(e.spec)
	removed := e.spec.RemovedUnits()
	current := layout.Allocations(e.spec)
	ids := e.KeptOff.allocationsBySeat()
	moved := map[seatKey]bool{}
	var taken []holdfast.SeatIndex
	for _, unit := range seats {
		at, ok := layout.SeatLocation(unit)
		if !ok || !isDescribed(e.spec, removed, at) || e.isAccessible(current[unit]) || e.units.IsAddOn(unit) {
			return invalid("seats", "%s is not a standard seat", layout.Label(unit))
		}
		key := keyAt(e.spec, at)
		ids[key] = e.spec.AllocationID(to)
		if to == holdfast.Public {
			delete(ids, key)
		}
		if current[unit] != to && !moved[key] {
			moved[key] = true
			if e.units.IsTaken(unit) {
				taken = append(taken, unit)
			}
		}
	}
	if most := m.state.limits.KeptOffMax; len(ids)+len(e.KeptOff.RemovedBlocks) > most {
		return invalid("seats", "at most %d seats can be allocated like this: add them to the event file", most)
	}
	// keepAllocated numbers the seats in the same way, and so writes the same spans when the old file is applied.
	fresh := e.spec.FreshLayout()
	allocationOf := fresh.Allocations(e.spec)
	for _, seat := range describedSeats(e.spec, fresh, moved) {
		allocationOf[seat.unit] = to
	}
	next := fresh.WithAllocations(allocationOf)
	if r := refusalOf(holdfast.EventInvalid, next.CheckStructure()); r != nil {
		return r
	}
	if len(taken) > 0 {
		return (&explanation{outcome: holdfast.SeatTaken}).naming(taken)
	}
	if r := m.checkRoomForAllocations(e, &update{next: next, renamed: e.spec}); r != nil {
		return r
	}

	e.KeptOff.Allocated = sortedAllocations(ids)
	if len(moved) > 0 {
		m.setSpec(e, &next)
		m.state.overrideAllocation(e, moved, to)
		e.revision++ // the gap makes watchers read all seats again
		m.announce(e)
	}
	return nil
}

func isDue(atMs, nowMs int64) bool { return atMs != 0 && atMs <= nowMs }

// keptOffPlan says what an update does with the seats in seatsKeptOff.Allocated.
type keptOffPlan struct {
	allocated     []allocatedSeat  // the list after the update
	stayAllocated int              // seats that stay in an allocation although the description has them on public sale
	toBlock       map[seatKey]bool // seats whose allocation is gone
}

// keepAllocated changes the valid description u.next, so that the seats which Allocate has moved stay where they are.
func (e *event) keepAllocated(u *update) (plan keptOffPlan) {
	if len(e.KeptOff.Allocated) == 0 {
		return plan
	}
	next := &u.next
	fresh := next.FreshLayout()
	ids := e.allocatedAfter(u, fresh)
	indexes := map[string]holdfast.AllocationIndex{}
	for i, a := range next.Allocations {
		if index := holdfast.AllocationIndex(i + 1); index != next.Accessible.Allocation {
			indexes[a.ID] = index
		}
	}
	allocationOf := fresh.Allocations(next)
	plan.toBlock = map[seatKey]bool{}
	for _, seat := range describedSeats(next, fresh, ids) {
		unit := seat.unit
		key := seat.key
		switch index := indexes[ids[key]]; {
		case index != holdfast.Public && allocationOf[unit] == index:
		case allocationOf[unit] != holdfast.Public || fresh.IsAddOn(unit):
			delete(ids, key)
		case index == holdfast.Public:
			delete(ids, key)
			plan.toBlock[key] = true
		default:
			allocationOf[unit] = index
			plan.stayAllocated++
		}
	}
	*next = fresh.WithAllocations(allocationOf)
	plan.allocated = sortedAllocations(ids)
	return plan
}

// allocatedAfter returns seatsKeptOff.Allocated with the keys that its seats have in the description u.next, whose fresh
// layout is given.
func (e *event) allocatedAfter(u *update, fresh *eventspec.Layout) map[seatKey]string {
	next := &u.next
	layout := e.units.Layout(e.spec)
	ids := e.KeptOff.allocationsBySeat()
	followed := make(map[seatKey]string, len(ids))
	renumbering := layout.WithNames(u.renamed).Renumber(next, u.fromScratch)
	for _, seat := range describedSeats(e.spec, layout, ids) {
		at, _ := layout.SeatLocation(seat.unit)
		to, kept := renumbering.Unit(seat.unit)
		if u.fromScratch {
			at, _ = fresh.SeatLocation(to)
		}
		if kept && hasLocation(next, at) {
			followed[keyAt(next, at)] = ids[seat.key]
			delete(ids, seat.key)
		}
	}
	sections := newSectionNames(e.spec, u.renamed)
	for old, id := range ids { // no two of these get the same key, so the order does not matter
		key, ok := sections.follow(old)
		if ok && followed[key] == "" {
			followed[key] = id
		}
	}
	return followed
}

// sectionNames has the new name of each section that an update renames with its ticket type, by its old name. It has ""
// for a name that such a section takes from one which a draft no longer has.
type sectionNames map[string]string

func newSectionNames(old, renamed *eventspec.Spec) sectionNames {
	after := sectionNames{}
	for i := range old.Sections {
		was := old.Sections[i].Name
		now := renamed.Sections[i].Name
		if was == now {
			continue
		}
		after[was] = now
		if _, isKnown := after[now]; !isKnown {
			after[now] = ""
		}
	}
	return after
}

// follow returns a seat's key after the update, or false if the seat can no longer return.
func (after sectionNames) follow(key seatKey) (seatKey, bool) {
	if name, changes := after[key.Section]; changes {
		key.Section = name
	}
	return key, key.Section != ""
}

// renameRemovedBlocks keeps the blocks of removed tickets with their ticket type, which an update is about to rename.
func (e *event) renameRemovedBlocks(renamed *eventspec.Spec) {
	sections := newSectionNames(e.spec, renamed)
	if len(sections) == 0 {
		return
	}
	var blocks []seatKey
	for _, old := range e.KeptOff.RemovedBlocks {
		if key, ok := sections.follow(old); ok {
			blocks = append(blocks, key)
		}
	}
	e.KeptOff.RemovedBlocks = blocks
}

// hasLocation reports whether keyAt can look up a location. It cannot if a section changes from general admission to
// rows, which a later check refuses.
func hasLocation(spec *eventspec.Spec, at eventspec.SeatLocation) bool {
	rows := spec.Sections[at.Section].Rows
	return len(rows) == 0 || at.Row < len(rows) && at.Seat < uint32(rows[at.Row].Seats)
}

// rememberBlocks notes blocked seats that an update is about to remove. Places of general admission are only counted,
// so all of a section have the same key.
func (e *event) rememberBlocks(units []holdfast.SeatIndex) {
	if len(units) == 0 {
		return
	}
	layout := e.units.Layout(e.spec)
	blocks := slices.Clone(e.KeptOff.RemovedBlocks)
	for _, unit := range units {
		at, _ := layout.SeatLocation(unit)
		key := keyAt(e.spec, at)
		key.Place = 0
		blocks = append(blocks, key)
	}
	e.KeptOff.RemovedBlocks = blocks
}

// blockKeptOff runs after an update from the description old, which has the new names. It blocks the available seats
// that have returned and were blocked before, and those in toBlock.
func (m *Machine) blockKeptOff(e *event, old *eventspec.Spec, toBlock map[seatKey]bool) {
	if len(e.KeptOff.RemovedBlocks)+len(toBlock) == 0 {
		return
	}
	waiting := map[seatKey]int{}
	grown := map[string]int{}
	for _, key := range e.KeptOff.RemovedBlocks {
		waiting[key]++
	}
	for _, section := range e.spec.WithoutRemoved().Sections {
		grown[section.Name] = int(section.Capacity)
	}
	for _, section := range old.WithoutRemoved().Sections {
		grown[section.Name] -= int(section.Capacity)
	}
	layout := e.units.Layout(e.spec)
	rows := map[rowKey]bool{}
	for _, key := range slices.AppendSeq(slices.Clone(e.KeptOff.RemovedBlocks), maps.Keys(toBlock)) {
		rows[key.row()] = true
	}
	var units []holdfast.SeatIndex
	for r := range layout.Ranges() {
		if rows[rowAt(e.spec, r.At)] {
			units = r.AppendTo(units)
		}
	}
	for _, unit := range slices.Backward(units) {
		if e.units.OwnState(unit) != holdfast.Available {
			continue
		}
		at, _ := layout.SeatLocation(unit)
		key := keyAt(e.spec, at)
		block := toBlock[key]
		key.Place = 0
		if !block && waiting[key] > 0 && (key.Number != "" || grown[key.Section] > 0) {
			waiting[key]--
			grown[key.Section]--
			block = true
		}
		if block {
			m.transitionUnit(e, unit, holdfast.Available, holdfast.Blocked, 0)
		}
	}
	e.KeptOff.RemovedBlocks = slices.DeleteFunc(slices.Clone(e.KeptOff.RemovedBlocks), func(key seatKey) bool {
		waiting[key]--
		return waiting[key] < 0
	})
}
