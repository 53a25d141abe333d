package seating

import (
	"math"
	"slices"

	"github.com/holdfast-db/holdfast"
	"github.com/holdfast-db/holdfast/fsm/command"
	"github.com/holdfast-db/holdfast/fsm/invariant"
)

// geometry maps each seat of an event to its row, segment and zone (see the package comment for these terms). It is
// computed from the event's spec and the order in which seats were added. It is immutable, so concurrent readers can
// share it; changing the spec creates a new geometry.
//
// The seats of a row have consecutive indexes. To save memory, segmentNear stores the segment of only every 16th seat
// (see stride). A lookup starts there and scans forward, usually by one or two segments.
type geometry struct {
	grown          []command.Growth
	rows           []row     // ordered by first unit
	segments       []segment // ordered by first unit, with a sentinel at the end
	zones          []zone    // sorted by zoneKey
	zoneKeys       []uint32  // the zoneKey of each zone, for binary search
	order          []uint32  // segment indexes, grouped by zone and sorted front to back within each zone
	segmentNear    []uint32  // segmentNear[i] is the segment that contains unit i*stride
	units          uint32
	tiers          int
	generalSection []bool // whether each section is general admission
	allocations    int    // number of allocations, including Public
	hasExtras      bool
	accessible     command.Accessible
	afterAisle     unitSet // seats with an aisle between them and the seat before
	wheelchairs    unitSet // wheelchair spaces

	removed map[zone]int // number of removed seats, by section and tier

	// soldAs redirects allocations, for example sponsors' seats to Public once they are released for general sale. It
	// is nil if none is redirected. Otherwise, the slice "described" keeps each seat's original allocation from the
	// event's spec.
	soldAs, described []holdfast.AllocationIndex
}

// unitSet is a bitmap of seats. The empty set is nil, so it costs no memory in the many events that do not need it.
type unitSet []uint64

func (s unitSet) has(u uint32) bool { return s != nil && s[u/64]>>(u%64)&1 != 0 }

func (s *unitSet) add(u, units uint32) {
	if *s == nil {
		*s = make(unitSet, units/64+1)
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

type segment struct {
	first      uint32 // first unit; the segment ends where the next one begins
	row        uint32
	zone       uint32
	orderIndex uint32 // position in geometry.order
}

type zone struct {
	section    holdfast.SectionIndex
	tier       holdfast.TierIndex
	allocation holdfast.AllocationIndex
	general    bool
	from, to   uint32 // the zone's segments are order[from:to]
	firstGroup uint32 // index of the zone's first element in freeIndex.groupMax
	units      uint32
}

const (
	// stride is the number of units per entry of geometry.segmentNear. A smaller value needs more memory, and a larger
	// one slows lookups down. 16 is about the length of a row, and needs 250 KB for a million units.
	stride = 16

	// generalRowUnits is the length of the artificial rows into which general admission is divided, so that a search
	// can skip full rows.
	generalRowUnits = command.RowSeatsMax
)

// Compile-time check: a row's length fits into its field.
const _ = uint(math.MaxUint16 - command.RowSeatsMax)

// newGeometry builds the geometry for a validated event spec. old is the event's previous geometry, or nil. Existing
// seats keep their indexes, and new seats are numbered after them, section by section. For soldAs, see
// Inventory.SetSpec.
func newGeometry(spec *command.EventSpec, old *geometry, soldAs []holdfast.AllocationIndex) *geometry {
	// grown lists the rows and places in the order they were added to the event, which determines the unit numbers.
	var grown []command.Growth
	if old != nil {
		grown = slices.Clone(old.grown)
	}
	had := sectionSizes(grown, len(spec.Sections))
	for s := range spec.Sections {
		size := sectionSize(&spec.Sections[s])
		invariant.Require(size >= had[s], "an event update makes a section smaller")
		if add := size - had[s]; add > 0 {
			grown = appendGrowth(grown, command.Growth{Section: holdfast.SectionIndex(s), Count: add})
		}
	}
	return buildGeometry(spec, grown, soldAs)
}

// restoreGeometry rebuilds the geometry from a snapshot. It returns false if the list of added rows and places (grown)
// does not add up to the section sizes in spec.
func restoreGeometry(spec *command.EventSpec, grown []command.Growth) (*geometry, bool) {
	for _, g := range grown {
		if int(g.Section) >= len(spec.Sections) || g.Count == 0 || g.Count > holdfast.UnitsPerEventMax {
			return nil, false
		}
	}
	if len(grown) > holdfast.UnitsPerEventMax {
		return nil, false
	}
	for s, size := range sectionSizes(grown, len(spec.Sections)) {
		if size != sectionSize(&spec.Sections[s]) {
			return nil, false
		}
	}
	return buildGeometry(spec, grown, nil), true
}

// sectionSize returns the number of rows, or of places for general admission.
func sectionSize(s *command.Section) uint32 {
	if s.General() {
		return s.Capacity
	}
	return uint32(len(s.Rows))
}

func sectionSizes(grown []command.Growth, sections int) []uint32 {
	size := make([]uint32, sections)
	for _, g := range grown {
		size[g.Section] += g.Count
	}
	return size
}

// appendGrowth appends g to grown. If the last element is for the same section, it merges the two instead.
func appendGrowth(grown []command.Growth, g command.Growth) []command.Growth {
	if n := len(grown); n > 0 && grown[n-1].Section == g.Section {
		grown[n-1].Count += g.Count
		return grown
	}
	return append(grown, g)
}

func buildGeometry(spec *command.EventSpec, grown []command.Growth, soldAs []holdfast.AllocationIndex) *geometry {
	g := &geometry{grown: grown, soldAs: soldAs, tiers: len(spec.Tiers), allocations: 1 + len(spec.Allocations), accessible: spec.Accessible}
	for i := range spec.Sections {
		g.generalSection = append(g.generalSection, spec.Sections[i].General())
	}
	g.removed = map[zone]int{}
	for at, units := range spec.RemovedUnits() {
		if !spec.IsExtra(at.Section) {
			g.removed[zone{section: at.Section, tier: spec.TierAt(at)}] += units
		}
	}
	bySection := g.numberRows(spec)
	allocation := g.assignAllocations(spec, bySection)
	if soldAs != nil {
		g.described, allocation = allocation, slices.Clone(allocation)
		for u, described := range allocation {
			allocation[u] = soldAs[described]
			g.allocations = max(g.allocations, 1+int(soldAs[described]))
		}
	}
	for _, section := range spec.Extras() {
		g.hasExtras = true
		for _, r := range bySection[section] {
			for i := range uint32(g.rows[r].count) {
				allocation[g.rows[r].first+i] = Extras
			}
		}
	}
	g.splitRows(spec, allocation)
	g.groupByZone()
	return g
}

// numberRows assigns indexes to all rows and seats. It returns the row indexes of each section.
func (g *geometry) numberRows(spec *command.EventSpec) [][]uint32 {
	bySection := make([][]uint32, len(spec.Sections))
	for _, step := range g.grown {
		s := step.Section
		section := &spec.Sections[s]
		for left := step.Count; left > 0; {
			r := row{first: g.units, section: s, tier: section.Tier, ordinal: uint32(len(bySection[s]))}
			if section.General() {
				r.count = uint16(min(left, generalRowUnits))
				left -= uint32(r.count)
			} else {
				described := &section.Rows[r.ordinal]
				r.count = described.Seats
				if described.Tier != holdfast.AnyTier {
					r.tier = described.Tier
				}
				left--
			}
			bySection[s] = append(bySection[s], uint32(len(g.rows)))
			g.rows = append(g.rows, r)
			g.units += uint32(r.count)
		}
	}
	return bySection
}

// assignAllocations returns the allocation of every unit.
func (g *geometry) assignAllocations(spec *command.EventSpec, bySection [][]uint32) []holdfast.AllocationIndex {
	allocation := make([]holdfast.AllocationIndex, g.units) // units start as holdfast.Public, the zero value
	for i, a := range spec.Allocations {
		for _, span := range a.Spans {
			rows := bySection[span.Section]
			if !g.generalSection[span.Section] {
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
func (g *geometry) splitRows(spec *command.EventSpec, allocation []holdfast.AllocationIndex) {
	for r := range g.rows {
		row := &g.rows[r]
		row.firstSegment = uint32(len(g.segments))
		var runs []command.SeatRun // the row's seat ranges from the spec that the loop has not reached yet
		if !g.generalSection[row.section] {
			runs = spec.Sections[row.section].Rows[row.ordinal].Runs
		}
		tier, nextRun := row.tier, uint32(0)
		for i := range uint32(row.count) {
			u := row.first + i
			cut := i == 0 || allocation[u] != allocation[u-1]
			if len(runs) > 0 && i == nextRun {
				cut = g.beginRun(row, &runs[0], u, &tier) || cut
				nextRun += uint32(runs[0].Seats)
				runs = runs[1:]
			}
			if cut {
				g.segments = append(g.segments, segment{first: u, row: uint32(r), zone: zoneKey(allocation[u], row.section, tier)})
			}
			if u%stride == 0 {
				g.segmentNear = append(g.segmentNear, uint32(len(g.segments)-1))
			}
		}
	}
	g.segments = append(g.segments, segment{first: g.units, row: uint32(len(g.rows))})
}

// beginRun records the aisle and wheelchair spaces of a SeatRun, a range of seats in the spec that starts at seat u. It
// updates *tier from the preceding seats' tier to this range's tier. It returns true if the row must be split into a
// new segment at u.
func (g *geometry) beginRun(row *row, run *command.SeatRun, u uint32, tier *holdfast.TierIndex) (cut bool) {
	if run.Aisle {
		g.afterAisle.add(u, g.units)
	}
	for i := uint32(0); i < uint32(run.Seats) && run.Access == command.WheelchairSpace; i++ {
		g.wheelchairs.add(u+i, g.units)
	}
	before := *tier
	if *tier = run.Tier; run.Tier == holdfast.AnyTier {
		*tier = row.tier
	}
	return run.Aisle || *tier != before
}

// zoneKey orders zones by allocation, then section, then tier.
func zoneKey(a holdfast.AllocationIndex, s holdfast.SectionIndex, t holdfast.TierIndex) uint32 {
	return uint32(a)<<24 | uint32(s)<<8 | uint32(t)
}

func (g *geometry) groupByZone() {
	segments := g.segments[:len(g.segments)-1]
	for i := range segments {
		g.zoneKeys = append(g.zoneKeys, segments[i].zone)
	}
	slices.Sort(g.zoneKeys)
	g.zoneKeys = slices.Clone(slices.Compact(g.zoneKeys))
	g.zones = make([]zone, len(g.zoneKeys))
	for i := range segments {
		c, _ := slices.BinarySearch(g.zoneKeys, segments[i].zone)
		segments[i].zone = uint32(c)
		g.zones[c].to++ // temporarily used as the zone's segment count
	}
	position, groups := uint32(0), uint32(0)
	for c, key := range g.zoneKeys {
		count := g.zones[c].to
		section := holdfast.SectionIndex(key >> 8)
		g.zones[c] = zone{section: section, tier: holdfast.TierIndex(key), allocation: holdfast.AllocationIndex(key >> 24),
			general: g.generalSection[section], from: position, to: position, firstGroup: groups}
		position += count
		groups += (count + groupSegments - 1) / groupSegments
	}
	g.order = make([]uint32, len(segments))
	for i := range segments {
		z := &g.zones[segments[i].zone]
		segments[i].orderIndex = z.to
		g.order[z.to] = uint32(i)
		z.to++
		z.units += g.segments[i+1].first - segments[i].first
	}
}

// len returns the number of units.
func (g *geometry) len() int { return int(g.units) }

// segmentOf returns the number of the unit's segment.
func (g *geometry) segmentOf(u holdfast.SeatIndex) uint32 {
	s := g.segmentNear[u/stride]
	for g.segments[s+1].first <= uint32(u) {
		s++
	}
	return s
}

// segmentEnd returns the first unit after a segment.
func (g *geometry) segmentEnd(s uint32) uint32 { return g.segments[s+1].first }

// zoneOf returns the number of the unit's zone.
func (g *geometry) zoneOf(u holdfast.SeatIndex) uint32 { return g.segments[g.segmentOf(u)].zone }

// rowOf returns the unit's row.
func (g *geometry) rowOf(u holdfast.SeatIndex) *row { return &g.rows[g.segments[g.segmentOf(u)].row] }

// tier returns the unit's price tier.
func (g *geometry) tier(u holdfast.SeatIndex) holdfast.TierIndex { return g.zones[g.zoneOf(u)].tier }

// section returns the unit's section.
func (g *geometry) section(u holdfast.SeatIndex) holdfast.SectionIndex {
	return g.zones[g.zoneOf(u)].section
}

// allocation returns the unit's allocation.
func (g *geometry) allocation(u holdfast.SeatIndex) holdfast.AllocationIndex {
	return g.zones[g.zoneOf(u)].allocation
}

// zonesFor returns the range g.zones[from:to] that belongs to allocation a and section s, which may be AnySection. The
// range includes all price tiers, so the caller must filter by tier.
func (g *geometry) zonesFor(a holdfast.AllocationIndex, s holdfast.SectionIndex) (from, to int) {
	low, high := zoneKey(a, 0, 0), zoneKey(a, holdfast.AnySection, holdfast.AnyTier)
	if s != holdfast.AnySection {
		low, high = zoneKey(a, s, 0), zoneKey(a, s, holdfast.AnyTier)
	}
	from, _ = slices.BinarySearch(g.zoneKeys, low)
	to, _ = slices.BinarySearch(g.zoneKeys, high)
	return from, to
}
