package eventcache

import (
	"cmp"
	"encoding/binary"
	"encoding/json"
	"fmt"
	"hash/fnv"
	"html/template"
	"image"
	"slices"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/fsm/view"
	"github.com/holdfast-db/holdfast/internal/input/floorplan"
	"github.com/holdfast-db/holdfast/internal/process/httpcache"
)

// Geometry is the seat layout of an event: the section and price tier of each seat, and the JSON document from which
// browsers draw the seat map. It is rebuilt when the event's settings change.
type Geometry struct {
	Document *httpcache.Body
	ETag     string
	Plan     *floorplan.Plan
	Outlines template.HTML // see VenueOutlines
	// OnSale has the tiers of tickets that some seat has. A date of a show can have tiers that only other dates' plans use.
	// A season lacks those whose seats are all for single tickets.
	OnSale holdfast.TierSet

	section    []uint16 // the section of each seat
	tier       []uint8  // the tier of each seat
	restricted []bool   // true for each seat that is not on public sale; nil if there are none
	keptBack   []bool   // true for each seat of an allocation that is not on public sale; nil if there is no allocation
	accessible []bool   // true for each wheelchair space or companion seat; nil if there are none
	// placeholders has the first units of each general-admission section, if the event hides its stock. Visitors see as many
	// of them available as the section has available units, and all its other units sold.
	placeholders map[holdfast.SectionIndex][]holdfast.SeatIndex
}

// MapDocument is the JSON form of an event's seat map. To keep it small, a row with consecutive seat indexes is stored
// as its first index and a count.
type MapDocument struct {
	Event    string    `json:"event"`
	Version  uint32    `json:"version"`
	Units    int       `json:"units"` // number of seats, standing tickets and add-ons
	Currency string    `json:"currency"`
	Tiers    []Tier    `json:"tiers"`
	Sections []Section `json:"sections"`
	Shapes   []Shape   `json:"shapes,omitempty"` // areas in the drawing of the venue that are no seats
	// The event does not say where its seats are, so the positions are those of a typical venue.
	Schematic bool `json:"schematic,omitempty"`
}

// Area is a polygon in the drawing of the venue. X grows to the right and y downwards; neighbouring seats are 25 apart.
type Area struct {
	Points [][2]int `json:"points,omitempty"` // x and y of each corner
	// Where a name fits: x and y of its middle, and the width and height that are free around that point.
	Label []int `json:"label,omitempty"`
}

func newArea(a floorplan.Area) Area {
	if a.Outline == nil {
		return Area{}
	}
	return Area{Points: pairs(a.Outline), Label: []int{a.Label.X, a.Label.Y, a.Room.X, a.Room.Y}}
}

func pairs(points []image.Point) (out [][2]int) {
	for _, p := range points {
		out = append(out, [2]int{p.X, p.Y})
	}
	return out
}

// Zone is the part of a section in which most seats have one price category.
type Zone struct {
	Tier   int      `json:"tier"`
	Points [][2]int `json:"points"`
}

// Shape is a non-seating area of the seating plan, such as the stage.
type Shape struct {
	Text string `json:"text"`
	Area
	Stage bool `json:"stage,omitempty"` // the audience looks at this shape
}

// Tier is a price category in the API.
type Tier struct {
	Index       int    `json:"index"`
	Name        string `json:"name"`
	Description string `json:"description,omitempty"` // one line, in the organizer's words
	// The full price: what an order of one ticket costs, with all fees and tax.
	PriceMinor int64 `json:"price_minor"`
	// About how many tickets are available, up to seats_per_hold if the stock is hidden; omitted from the static seat map.
	Available *int `json:"available,omitempty"`
	// An add-on instead of seats, such as parking: ask for it by name in add_ons; the same goes for its section.
	AddOn    bool  `json:"add_on,omitempty"`
	PerOrder uint8 `json:"per_order,omitempty"` // how many of the add-on an order may have
	// The most tickets of it that one person may buy; absent: no limit beside that of the event.
	PerPerson uint8 `json:"per_person,omitempty"`
	Removed   bool  `json:"removed,omitempty"` // the organizer removed it during the sale: do not show it
	// The full price of each price type, the default first; without price types there is none.
	PriceTypes []PriceType `json:"price_types,omitempty"`
	// Present if buyers choose the price of the first price type; price_minor is then the suggestion with fees and tax.
	PriceRange *PriceRange `json:"price_range,omitempty"`
}

// PriceRange has the prices from which a buyer chooses, without fees and tax.
type PriceRange struct {
	MinMinor       int64 `json:"min_minor"`
	SuggestedMinor int64 `json:"suggested_minor"`
	MaxMinor       int64 `json:"max_minor"`
}

// PriceType is a named price in the API, such as the price for children.
type PriceType struct {
	Index      int    `json:"index"`
	Name       string `json:"name"`
	PriceMinor int64  `json:"price_minor"`
}

// Tiers returns the event's price categories. It does not fill in their counts of available seats.
func Tiers(event *view.Event) (tiers []Tier) {
	for i, t := range event.Spec.Tiers {
		tier := Tier{Index: i, Name: t.Name, PriceMinor: event.FullPrice(holdfast.TierIndex(i), 0).AmountMinor}
		tier.Description = t.Description
		tier.AddOn = t.AddOn
		tier.PerOrder = t.PerOrderMax
		tier.PerPerson = t.PerPersonMax
		tier.Removed = t.Removed
		if t.Range.IsSet() {
			tier.PriceRange = &PriceRange{MinMinor: t.Range.MinMinor, SuggestedMinor: t.PriceMinor, MaxMinor: t.Range.MaxMinor}
		}
		for k, kind := range event.Spec.Prices.Types {
			if t.AddOn || kind.NeedsCode || kind.Removed {
				continue
			}
			tier.PriceTypes = append(tier.PriceTypes, PriceType{
				Index:      k,
				Name:       kind.Name,
				PriceMinor: event.FullPrice(holdfast.TierIndex(i), holdfast.PriceTypeIndex(k)).AmountMinor,
			})
		}
		tiers = append(tiers, tier)
	}
	return tiers
}

// Section is a part of the venue in the API.
type Section struct {
	Index     int       `json:"index"`
	Name      string    `json:"name"`
	Tier      int       `json:"tier"`
	General   bool      `json:"general"`         // general admission: the section has no numbered seats
	Whole     bool      `json:"whole,omitempty"` // a box, whose seats are sold only all together
	Available *int      `json:"available,omitempty"`
	Total     int       `json:"total,omitempty"` // omitted from an event whose stock is hidden, but not from its map
	Rows      []Row     `json:"rows,omitempty"`
	Runs      []SeatRun `json:"runs,omitempty"` // general-admission sections only
	Area                // only in the map, and not for add-ons or removed sections
	// Only in the map: the parts of the outline by price.
	Zones []Zone `json:"zones,omitempty"`
}

// Row is a row of seats in the API. Its seats have the indexes First to First+Seats-1, unless Indexes is set. The
// "positions" in the fields below are offsets within the row, starting at 0.
type Row struct {
	Label string             `json:"label"`
	First holdfast.SeatIndex `json:"first"` // the index of the first seat; the others follow
	Seats int                `json:"seats"`
	// The number on the first seat; the others count up from it, unless there are labels.
	FirstNumber int `json:"number"`
	Tier        int `json:"tier"`

	Indexes []holdfast.SeatIndex `json:"indexes,omitempty"` // one index per seat, if they are not consecutive

	Labels []string `json:"labels,omitempty"` // one label per seat
	Tiers  []int    `json:"tiers,omitempty"`  // one tier per seat, if the row mixes tiers
	// Positions of the seats that follow an aisle, from 0.
	Aisles         []int `json:"aisles,omitempty"`
	Wheelchairs    []int `json:"wheelchairs,omitempty"`     // positions of the wheelchair spaces
	Companions     []int `json:"companions,omitempty"`      // positions of the seats for companions
	RestrictedView []int `json:"restricted_view,omitempty"` // positions of the seats with a restricted view
	// The label says what the row is, such as "Table 7": show it without the word "row".
	Named bool `json:"named,omitempty"`
	// Position, x and y of the first seat, the last seat, and some between. The others are evenly spaced between these.
	Course [][3]int `json:"course"`
}

func newRow(row *floorplan.Row, sectionTier holdfast.TierIndex) Row {
	out := Row{
		Label:       row.Label,
		First:       row.Indexes[0],
		Seats:       int(row.Seats),
		FirstNumber: int(row.First),
		Tier:        int(row.Tier.Or(sectionTier)),
		Named:       eventspec.SeatName{Row: row.Label}.RowNamesItself(),
	}
	for i, seat := range row.Indexes {
		if seat != out.First+holdfast.SeatIndex(i) {
			out.Indexes = row.Indexes
		}
	}
	for _, i := range row.Corners() {
		out.Course = append(out.Course, [3]int{i, row.At[i].X, row.At[i].Y})
	}
	if len(row.Runs) == 0 {
		return out
	}
	for i, s := range row.SeatList() {
		tier := int(s.Tier.Or(holdfast.TierIndex(out.Tier)))
		if out.Tiers == nil && tier != out.Tier {
			out.Tiers = slices.Repeat([]int{out.Tier}, i)
		}
		if out.Tiers != nil {
			out.Tiers = append(out.Tiers, tier)
		}
		out.Labels = append(out.Labels, s.Label)
		if s.Aisle {
			out.Aisles = append(out.Aisles, i)
		}
		if s.RestrictedView {
			out.RestrictedView = append(out.RestrictedView, i)
		}
		switch s.Access {
		case eventspec.WheelchairSpace:
			out.Wheelchairs = append(out.Wheelchairs, i)
		case eventspec.CompanionSeat:
			out.Companions = append(out.Companions, i)
		}
	}
	return out
}

// SeatRun is a range of consecutive seat indexes in a general-admission section.
type SeatRun struct {
	First holdfast.SeatIndex `json:"first"`
	Count int                `json:"count"`
}

func NewGeometry(event view.Event, nowMs int64) *Geometry {
	spec := &event.Spec
	units := spec.Units()
	g := &Geometry{
		section: make([]uint16, units),
		tier:    make([]uint8, units),
		ETag:    fmt.Sprintf(`"v%d.%x"`, event.Version, priceHash(event.Prices)),
	}
	g.Plan = floorplan.New(spec, event.Layout)
	g.Outlines = VenueOutlines(g.Plan)
	g.OnSale = TiersOnSale(spec)
	g.placeholders = map[holdfast.SectionIndex][]holdfast.SeatIndex{}
	placeholdersMax := stockShownMax(spec)
	out := MapDocument{Event: spec.Name, Version: event.Version, Units: units, Currency: string(spec.Currency),
		Tiers: Tiers(&event), Schematic: g.Plan.Schematic}
	for i, drawn := range g.Plan.Sections {
		sec := &spec.Sections[i]
		section := Section{Index: i, Name: sec.Name, Tier: int(sec.Tier.Index()), General: sec.General(),
			Whole: sec.Whole, Area: newArea(drawn.Area)}
		for j := range drawn.Rows {
			section.Rows = append(section.Rows, newRow(&drawn.Rows[j], sec.Tier.Index()))
			section.Total += int(drawn.Rows[j].Seats)
		}
		for _, z := range drawn.Zones {
			section.Zones = append(section.Zones, Zone{Tier: int(z.Tier), Points: pairs(z.Outline)})
		}
		out.Sections = append(out.Sections, section)
	}
	for _, s := range g.Plan.Shapes {
		out.Shapes = append(out.Shapes, Shape{Text: s.Text, Area: newArea(s.Area), Stage: s.Stage})
	}
	for unit := range holdfast.SeatIndex(units) {
		location, ok := event.Layout.SeatLocation(unit)
		if !ok {
			continue
		}
		g.section[unit] = uint16(location.Section)
		g.tier[unit] = uint8(spec.TierAt(location))
		if section := &out.Sections[location.Section]; section.General {
			if section.Total < placeholdersMax {
				g.placeholders[location.Section] = append(g.placeholders[location.Section], unit)
			}
			section.Total++
			n := len(section.Runs)
			if n > 0 &&
				section.Runs[n-1].First+holdfast.SeatIndex(section.Runs[n-1].Count) == unit {
				section.Runs[n-1].Count++
			} else {
				section.Runs = append(section.Runs, SeatRun{First: unit, Count: 1})
			}
		}
	}
	g.setRestricted(event, nowMs)
	g.dropTiersOfSingles(&event)
	document, _ := json.Marshal(out) // cannot fail: plain structs of text and numbers
	g.Document = httpcache.NewBody(document)
	return g
}

// TiersOnSale computes Geometry.OnSale.
func TiersOnSale(spec *eventspec.Spec) (onSale holdfast.TierSet) {
	used := spec.UsedTiers()
	for i, t := range spec.Tiers {
		if tier := holdfast.TierIndex(i); used.Has(tier) && !t.AddOn && !t.Removed {
			onSale = onSale.With(tier)
		}
	}
	return onSale
}

// dropTiersOfSingles keeps a season from advertising the price of seats that it does not sell.
func (g *Geometry) dropTiersOfSingles(event *view.Event) {
	spec := &event.Spec
	if spec.Season.Allocation == "" {
		return
	}
	var sold holdfast.TierSet
	for unit, a := range event.Layout.Allocations(spec) {
		tier := holdfast.TierIndex(g.tier[unit])
		_, exists := event.Layout.SeatLocation(holdfast.SeatIndex(unit))
		isForSingles := a != holdfast.Public && g.keptBack[unit] && spec.AllocationName(a) == eventspec.SinglesName
		if exists && !isForSingles && g.OnSale.Has(tier) {
			sold = sold.With(tier)
		}
	}
	g.OnSale = cmp.Or(sold, g.OnSale) // without any seat, it shows its prices as sold out
}

// hiddenSection returns a unit's section, and whether visitors see placeholders instead of its units.
func (g *Geometry) hiddenSection(unit holdfast.SeatIndex) (_ holdfast.SectionIndex, isHidden bool) {
	section, _, ok := g.SectionAndTier(unit)
	return section, ok && len(g.placeholders) > 0 && g.placeholders[section] != nil
}

// placeholderState returns the state of a section's i-th placeholder.
func placeholderState(i, available int) holdfast.SeatState {
	if i < available {
		return holdfast.Available
	}
	return holdfast.Sold
}

// priceHash returns a hash that changes when the prices do. The event's version number cannot serve this purpose,
// because automatic price changes do not increase it.
func priceHash(prices []int64) uint32 {
	h := fnv.New32a()
	_ = binary.Write(h, binary.LittleEndian, prices) // writing to a hash cannot fail
	return h.Sum32()
}

// setRestricted marks the seats that the public cannot buy at the time nowMs. These belong to an allocation (seats set
// aside for a group, such as sponsors) that is not on public sale. Wheelchair and companion seats are an exception:
// they are marked in g.accessible, not in g.restricted.
func (g *Geometry) setRestricted(event view.Event, nowMs int64) {
	// Allocations (groups of seats) are numbered from 1; 0 stands for the ordinary public seats. soldAs[i] is Public if
	// allocation i is on public sale now. If soldAs is nil, only the ordinary seats are on public sale.
	soldAs := event.Spec.AllocationsAt(nowMs)
	restricted := func(i int) bool { return soldAs == nil && i > 0 || soldAs != nil && soldAs[i] != holdfast.Public }
	if len(event.Spec.Allocations) > 0 {
		g.restricted = make([]bool, len(g.section))
		g.keptBack = make([]bool, len(g.section))
	}
	if restricted(0) {
		g.restricted = make([]bool, len(g.tier))
		for unit, tier := range g.tier {
			g.restricted[unit] = !event.Spec.Tiers[tier].AddOn
		}
	}
	if len(event.Spec.Allocations) == 0 {
		return
	}
	accessible := event.Spec.Accessible.Allocation
	if accessible != holdfast.Public {
		g.accessible = make([]bool, len(g.section))
	}
	for unit, a := range event.Layout.Allocations(&event.Spec) {
		if a == holdfast.Public {
			continue
		}
		g.restricted[unit] = a != accessible && restricted(int(a))
		g.keptBack[unit] = restricted(int(a)) && (soldAs == nil || soldAs[a] != soldAs[holdfast.Public])
		if a == accessible {
			g.accessible[unit] = true
		}
	}
}

// publicState returns the seat state that visitors see. An unsold seat that is not on public sale appears as blocked,
// so that buyers do not try to select it. All other seats show their real state.
func (g *Geometry) publicState(unit holdfast.SeatIndex, state holdfast.SeatState) holdfast.SeatState {
	if int(unit) < len(g.restricted) && g.restricted[unit] && state != holdfast.Sold {
		return holdfast.Blocked
	}
	return state
}

func (g *Geometry) isAccessible(unit holdfast.SeatIndex) bool {
	return int(unit) < len(g.accessible) && g.accessible[unit]
}

// SectionAndTier returns a seat's section and tier. It returns false if the seat was added after this Geometry was
// built.
func (g *Geometry) SectionAndTier(
	unit holdfast.SeatIndex,
) (section holdfast.SectionIndex, tier holdfast.TierIndex, ok bool) {
	if int(unit) >= len(g.section) {
		return 0, 0, false
	}
	return holdfast.SectionIndex(g.section[unit]), holdfast.TierIndex(g.tier[unit]), true
}

// stateChars maps each seat state to the digit that represents it in the HTTP API.
const stateChars = "01234"

// SeatsDocument has the state of every seat as visitors see it.
type SeatsDocument struct {
	Revision uint64 `json:"revision"`
	Sale     string `json:"sale" jsonschema_extras:"enumOf=SaleState"`
	// One character for each seat: 0 available, 1 held, 2 in payment, 3 sold, 4 blocked. If the stock is hidden, a
	// general-admission section has at most seats_per_hold available units, which stand for any of its units.
	States string `json:"states" jsonschema:"pattern=^[0-4]*$"`
}

// seatsJSON returns the SeatsDocument for the given states.
func (g *Geometry) seatsJSON(revision uint64, sale holdfast.SaleState, states []holdfast.SeatState,
	bySection []holdfast.Counts) []byte {
	digits := make([]byte, len(states))
	for unit, state := range states {
		state = g.publicState(holdfast.SeatIndex(unit), state)
		if _, isHidden := g.hiddenSection(holdfast.SeatIndex(unit)); isHidden {
			state = holdfast.Sold
		}
		digits[unit] = stateChars[min(int(state), len(stateChars)-1)]
	}
	for section, units := range g.placeholders {
		for i, unit := range units {
			if int(unit) < len(digits) {
				digits[unit] = stateChars[placeholderState(i, bySection[section].Available)]
			}
		}
	}
	b, _ := json.Marshal(SeatsDocument{revision, sale.String(), string(digits)}) // numbers and strings cannot fail
	return append(b, '\n')
}
