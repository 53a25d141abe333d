package seating

import (
	"math"
	"slices"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/process/invariant"
)

// geometry maps each unit of an event to its row, segment and zone (see the package comment for these terms). It is
// immutable, so concurrent readers can share it; changing the spec creates a new geometry.
//
// A unit's number never changes. When an update of the spec adds rows, their units are numbered after all existing
// ones. The numbering therefore depends on both the spec and the order in which rows were added (growthSteps).
type geometry struct {
	growthSteps         []eventspec.Growth // the rows and general-admission tickets, in the order they were added
	rows                []row              // ordered by first unit
	segments            []segment          // ordered by first unit; an extra last element marks the end
	zones               []zone             // sorted by zoneKey
	zoneKeys            []uint32           // the zoneKey of each zone, for binary search
	searchOrder         []uint32           // indexes into segments, zone by zone, and front to back within each zone
	segmentHints        []uint32           // element i is the segment of unit i*unitsPerHint: see segmentOf
	unitCount           uint32
	tierCount           int
	isGeneralAdmission  []bool // indexed by section
	allocationCount     int    // includes Public
	specAllocationCount int    // without Public
	hasAddOns           bool
	accessible          eventspec.Accessible // how wheelchair spaces and companion seats are sold
	days                eventspec.DayLimits
	afterAisle          unitSet // seats with an aisle between them and the seat before
	wheelchairs         unitSet // wheelchair spaces
	// boxes has, by section, the units of each section that is sold only whole. It is nil if there is none.
	boxes [][]holdfast.SeatIndex

	// removedUnits counts the units that the organizer has removed (see removal.go), by section, tier and the spec's
	// allocation. Only those fields are set in the map's keys. Removed general-admission tickets count as public.
	removedUnits map[zone]int

	// soldAs redirects allocations (seats set aside for a group): the seats of allocation i are currently sold as part
	// of allocation soldAs[i]. Each zone stores the redirected allocation. See Inventory.SetSpec.
	soldAs []holdfast.AllocationIndex
	// specAllocations holds each unit's allocation as the spec defines it, before the soldAs mapping is applied. It is
	// nil if soldAs is nil.
	specAllocations []holdfast.AllocationIndex
}

// unitSet is a bitmap of seats. The empty set is nil, so it costs no memory in the many events that do not need it.
type unitSet []uint64

func (s unitSet) has(u uint32) bool { return s != nil && s[u/64]>>(u%64)&1 != 0 }

func (s *unitSet) add(u, unitsInEvent uint32) {
	if *s == nil {
		*s = make(unitSet, unitsInEvent/64+1)
	}
	(*s)[u/64] |= 1 << (u % 64)
}

type row struct {
	first        uint32 // index of the row's first unit
	firstSegment uint32 // index of the row's first segment in geometry.segments
	ordinal      uint32 // number of the row within its section, from 0
	count        uint16 // number of units
	section      holdfast.SectionIndex
	tier         holdfast.TierIndex
}

// segment is a stretch of a row, without aisles, whose seats have the same price tier and the same allocation (the
// group of buyers that they are kept for).
type segment struct {
	first          uint32 // first unit; the segment ends where the next one begins
	row            uint32 // index in geometry.rows
	zone           uint32 // index in geometry.zones
	searchPosition uint32 // index in geometry.searchOrder
}

// A zone groups all parts of rows (segments) that share a section, a price tier and an allocation to a group of buyers.
type zone struct {
	section            holdfast.SectionIndex
	tier               holdfast.TierIndex
	allocation         holdfast.AllocationIndex
	isGeneralAdmission bool
	from, to           uint32 // the zone's segments are geometry.searchOrder[from:to]
	firstGroup         uint32 // index of the zone's first segment group in availableIndex.groupBounds
}

const (
	// unitsPerHint is the number of units per entry of geometry.segmentHints. A smaller value needs more memory, and a
	// larger one slows lookups down. 16 is about the length of a row, and needs 250 KB for a million units.
	unitsPerHint = 16

	// unitsPerGeneralRow is the number of units per artificial row. General-admission sections are divided into such
	// rows internally, so that a search can skip the full ones.
	unitsPerGeneralRow = eventspec.RowSeatsMax
)

// Compile-time check: a row's length fits into its field.
const _ = uint(math.MaxUint16 - eventspec.RowSeatsMax)

// newGeometry builds the geometry for a validated event spec. The argument old is the event's previous geometry, or
// nil. Existing seats keep their indexes, and new seats are numbered after them, section by section. The seats of
// allocation i are sold as allocation soldAs[i]: see Inventory.SetSpec.
func newGeometry(spec *eventspec.Spec, old *geometry, soldAs []holdfast.AllocationIndex) *geometry {
	var growthSteps []eventspec.Growth
	if old != nil {
		growthSteps = slices.Clone(old.growthSteps)
	}
	oldSizes := sectionSizes(growthSteps, len(spec.Sections))
	for s := range spec.Sections {
		size := sectionSize(&spec.Sections[s])
		invariant.Require(size >= oldSizes[s], "an event update makes a section smaller")
		if added := size - oldSizes[s]; added > 0 {
			growthSteps = appendGrowth(growthSteps, eventspec.Growth{Section: holdfast.SectionIndex(s), Count: added})
		}
	}
	return buildGeometry(spec, growthSteps, soldAs)
}

// restoreGeometry rebuilds the geometry from a snapshot. It returns false if the rows and units in growthSteps do not
// add up to the section sizes in spec.
func restoreGeometry(spec *eventspec.Spec, growthSteps []eventspec.Growth) (*geometry, bool) {
	for _, g := range growthSteps {
		if int(g.Section) >= len(spec.Sections) || g.Count == 0 || g.Count > holdfast.UnitsPerEventMax {
			return nil, false
		}
	}
	if len(growthSteps) > holdfast.UnitsPerEventMax {
		return nil, false
	}
	for s, size := range sectionSizes(growthSteps, len(spec.Sections)) {
		if size != sectionSize(&spec.Sections[s]) {
			return nil, false
		}
	}
	return buildGeometry(spec, growthSteps, nil), true
}

// sectionSize returns the number of rows, or of units for general admission.
func sectionSize(s *eventspec.Section) uint32 {
	if s.General() {
		return s.Capacity
	}
	return uint32(len(s.Rows))
}

func sectionSizes(growthSteps []eventspec.Growth, sections int) []uint32 {
	size := make([]uint32, sections)
	for _, g := range growthSteps {
		size[g.Section] += g.Count
	}
	return size
}

// appendGrowth appends g, which adds units to a section, to growthSteps. If the last element is for the same section,
// it merges the two instead.
func appendGrowth(growthSteps []eventspec.Growth, g eventspec.Growth) []eventspec.Growth {
	if n := len(growthSteps); n > 0 && growthSteps[n-1].Section == g.Section {
		growthSteps[n-1].Count += g.Count
		return growthSteps
	}
	return append(growthSteps, g)
}

func buildGeometry(spec *eventspec.Spec, growthSteps []eventspec.Growth, soldAs []holdfast.AllocationIndex) *geometry {
	g := &geometry{
		growthSteps:         growthSteps,
		soldAs:              soldAs,
		tierCount:           len(spec.Tiers),
		allocationCount:     1 + len(spec.Allocations),
		specAllocationCount: len(spec.Allocations),
		accessible:          spec.Accessible,
		days:                spec.DayLimits(),
	}
	for i := range spec.Sections {
		g.isGeneralAdmission = append(g.isGeneralAdmission, spec.Sections[i].General())
	}
	bySection := g.numberRows(spec)
	g.findBoxes(spec)
	allocation := g.assignAllocations(spec, bySection)
	g.removedUnits = map[zone]int{}
	for at, units := range spec.RemovedUnits() {
		z := zone{section: at.Section, tier: spec.TierAt(at)}
		if rows := bySection[at.Section]; !g.isGeneralAdmission[at.Section] && at.Row < len(rows) &&
			at.Seat < uint32(g.rows[rows[at.Row]].count) {
			z.allocation = allocation[g.rows[rows[at.Row]].first+at.Seat]
		}
		g.removedUnits[z] += units
	}
	if soldAs != nil {
		g.specAllocations = allocation
		allocation = slices.Clone(allocation)
		for u, inSpec := range allocation {
			allocation[u] = soldAs[inSpec]
			g.allocationCount = max(g.allocationCount, 1+int(soldAs[inSpec]))
		}
	}
	for _, section := range spec.AddOns() {
		g.hasAddOns = true
		for _, r := range bySection[section] {
			for i := range uint32(g.rows[r].count) {
				allocation[g.rows[r].first+i] = AddOns
			}
		}
	}
	g.splitRows(spec, allocation)
	g.groupByZone()
	return g
}

// numberRows assigns indexes to all rows and seats. It returns the row indexes of each section.
func (g *geometry) numberRows(spec *eventspec.Spec) [][]uint32 {
	bySection := make([][]uint32, len(spec.Sections))
	for _, step := range g.growthSteps {
		s := step.Section
		section := &spec.Sections[s]
		for left := step.Count; left > 0; {
			r := row{first: g.unitCount, section: s, tier: section.Tier.Index(), ordinal: uint32(len(bySection[s]))}
			if section.General() {
				r.count = uint16(min(left, unitsPerGeneralRow))
				left -= uint32(r.count)
			} else {
				specRow := &section.Rows[r.ordinal]
				r.count = specRow.Seats
				r.tier = specRow.Tier.Or(r.tier)
				left--
			}
			bySection[s] = append(bySection[s], uint32(len(g.rows)))
			g.rows = append(g.rows, r)
			g.unitCount += uint32(r.count)
		}
	}
	return bySection
}

// assignAllocations returns the allocation of every unit.
func (g *geometry) assignAllocations(spec *eventspec.Spec, bySection [][]uint32) []holdfast.AllocationIndex {
	allocation := make([]holdfast.AllocationIndex, g.unitCount) // units start as holdfast.Public, the zero value
	for i, a := range spec.Allocations {
		for _, span := range a.Spans {
			rows := bySection[span.Section]
			if !g.isGeneralAdmission[span.Section] {
				rows = rows[span.Row : span.Row+1]
			}
			begin := uint32(0) // offset of row r in a general-admission section; 0 for a row of seats
			for _, r := range rows {
				if begin > span.Last {
					break
				}
				end := begin + uint32(g.rows[r].count)
				for p := max(begin, span.First); p < min(end, span.Last+1); p++ {
					allocation[g.rows[r].first+p-begin] = holdfast.AllocationIndex(i + 1)
				}
				begin = end
			}
		}
	}
	return allocation
}

// splitRows divides rows into segments at aisles, and wherever the allocation or tier changes. It temporarily stores a
// zoneKey in each segment's zone field; groupByZone later replaces it with the zone's index.
func (g *geometry) splitRows(spec *eventspec.Spec, allocation []holdfast.AllocationIndex) {
	for r := range g.rows {
		row := &g.rows[r]
		row.firstSegment = uint32(len(g.segments))
		var seatRanges []eventspec.SeatRun // the spec's seat ranges for this row that are still ahead
		if !g.isGeneralAdmission[row.section] {
			seatRanges = spec.Sections[row.section].Rows[row.ordinal].Runs
		}
		tier := row.tier
		nextRangeAt := uint32(0)
		for i := range uint32(row.count) {
			u := row.first + i
			split := i == 0 || allocation[u] != allocation[u-1]
			if len(seatRanges) > 0 && i == nextRangeAt {
				split = g.beginSeatRange(row, &seatRanges[0], u, &tier) || split
				nextRangeAt += uint32(seatRanges[0].Seats)
				seatRanges = seatRanges[1:]
			}
			if split {
				g.segments = append(g.segments, segment{
					first: u,
					row:   uint32(r),
					zone:  zoneKey(allocation[u], row.section, tier),
				})
			}
			if u%unitsPerHint == 0 {
				g.segmentHints = append(g.segmentHints, uint32(len(g.segments)-1))
			}
		}
	}
	g.segments = append(g.segments, segment{first: g.unitCount, row: uint32(len(g.rows))})
}

// beginSeatRange starts one of the spec's seat ranges at seat u. It records the range's aisle and wheelchair spaces,
// and sets *tier to the range's price tier. It returns true if an aisle or a change of tier splits the row at u.
func (g *geometry) beginSeatRange(row *row, seats *eventspec.SeatRun, u uint32, tier *holdfast.TierIndex) (split bool) {
	if seats.Aisle {
		g.afterAisle.add(u, g.unitCount)
	}
	for i := uint32(0); i < uint32(seats.Seats) && seats.Access == eventspec.WheelchairSpace; i++ {
		g.wheelchairs.add(u+i, g.unitCount)
	}
	previousTier := *tier
	*tier = seats.Tier.Or(row.tier)
	return seats.Aisle || *tier != previousTier
}

// zoneKey packs an allocation, a section and a tier into one number, which sorts by them in that order.
func zoneKey(a holdfast.AllocationIndex, s holdfast.SectionIndex, t holdfast.TierIndex) uint32 {
	return uint32(a)<<24 | uint32(s)<<8 | uint32(t)
}

// groupByZone builds zones, zoneKeys and searchOrder from the segments.
func (g *geometry) groupByZone() {
	segments := g.segments[:len(g.segments)-1]
	for i := range segments {
		g.zoneKeys = append(g.zoneKeys, segments[i].zone)
	}
	slices.Sort(g.zoneKeys)
	g.zoneKeys = slices.Clone(slices.Compact(g.zoneKeys))
	g.zones = make([]zone, len(g.zoneKeys))
	for i := range segments {
		zoneIndex, _ := slices.BinarySearch(g.zoneKeys, segments[i].zone)
		segments[i].zone = uint32(zoneIndex)
		g.zones[zoneIndex].to++ // temporarily used as the zone's segment count
	}
	position := uint32(0)
	groups := uint32(0)
	for zoneIndex, key := range g.zoneKeys {
		count := g.zones[zoneIndex].to
		section := holdfast.SectionIndex(key >> 8)
		g.zones[zoneIndex] = zone{
			section:            section,
			tier:               holdfast.TierIndex(key),
			allocation:         holdfast.AllocationIndex(key >> 24),
			isGeneralAdmission: g.isGeneralAdmission[section],
			from:               position,
			to:                 position,
			firstGroup:         groups,
		}
		position += count
		groups += (count + segmentsPerGroup - 1) / segmentsPerGroup
	}
	g.searchOrder = make([]uint32, len(segments))
	for i := range segments {
		z := &g.zones[segments[i].zone]
		segments[i].searchPosition = z.to
		g.searchOrder[z.to] = uint32(i)
		z.to++
	}
}

// len returns the number of units.
func (g *geometry) len() int { return int(g.unitCount) }

// segmentOf returns the index of the unit's segment. To save memory, segmentHints has the answer only for every 16th
// unit. The lookup starts there and scans forward, usually by one or two segments.
func (g *geometry) segmentOf(u holdfast.SeatIndex) uint32 {
	s := g.segmentHints[u/unitsPerHint]
	for g.segments[s+1].first <= uint32(u) {
		s++
	}
	return s
}

// segmentEnd returns the first unit after a segment.
func (g *geometry) segmentEnd(s uint32) uint32 { return g.segments[s+1].first }

// zoneOf returns the index of the unit's zone.
func (g *geometry) zoneOf(u holdfast.SeatIndex) uint32 { return g.segments[g.segmentOf(u)].zone }

func (g *geometry) rowOf(u holdfast.SeatIndex) *row { return &g.rows[g.segments[g.segmentOf(u)].row] }

func (g *geometry) tier(u holdfast.SeatIndex) holdfast.TierIndex { return g.zones[g.zoneOf(u)].tier }

func (g *geometry) section(u holdfast.SeatIndex) holdfast.SectionIndex {
	return g.zones[g.zoneOf(u)].section
}

func (g *geometry) allocation(u holdfast.SeatIndex) holdfast.AllocationIndex {
	return g.zones[g.zoneOf(u)].allocation
}

// zonesFor returns the bounds of the elements of g.zones that belong to allocation a (a reserved share of the seats)
// and section s, which may be AnySection. The range includes all price tiers, so the caller must filter by tier.
func (g *geometry) zonesFor(a holdfast.AllocationIndex, s holdfast.SectionIndex) (from, to int) {
	low := zoneKey(a, 0, 0)
	high := zoneKey(a, holdfast.AnySection, holdfast.AnyTier)
	if s != holdfast.AnySection {
		low = zoneKey(a, s, 0)
		high = zoneKey(a, s, holdfast.AnyTier)
	}
	from, _ = slices.BinarySearch(g.zoneKeys, low)
	to, _ = slices.BinarySearch(g.zoneKeys, high)
	return from, to
}
