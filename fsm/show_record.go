package fsm

// This file stores what an organizer has written for a show, and derives the descriptions of its dates from that. No
// other rule reads the record. See docs/internals/design.md#events-and-shows.

import (
	"cmp"
	"slices"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/fsm/view"
	"github.com/holdfast-db/holdfast/internal/process/invariant"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/state/wire"
)

func init() { handle((*Machine).putShow, (*Machine).fillPutShowResult) }

// showRecord is what the dates of a show share. It is replaced, never changed. Each date that follows it points to it, so it
// is offloaded and migrates with them, and leaves the memory with the last.
type showRecord struct {
	Version uint32                 `cbor:"1,keyasint,omitzero"`
	Spec    eventspec.Spec         `cbor:"2,keyasint"`
	Classes []eventspec.PriceClass `cbor:"8,keyasint,omitempty"`
}

// dateRecord has the overrides of one date. It is replaced, never changed.
type dateRecord struct {
	// Date has neither a name nor times: the event's spec has those, also after a postponement.
	Date eventspec.Date        `cbor:"1,keyasint"`
	Plan eventspec.SeatingPlan `cbor:"2,keyasint"` // the one that Date names, if any
}

func newDateRecord(show *eventspec.Show, d eventspec.Date) *dateRecord {
	r := &dateRecord{Date: d.Overrides()}
	if plan := show.Plan(d.Plan); plan != nil {
		r.Plan = *plan
	}
	return r
}

// recordOf returns the newest record that a date of the event's show has, or nil.
func (s *state) recordOf(e *event) (newest *showRecord) {
	for _, date := range s.showOf(e) {
		if date.show != nil && (newest == nil || date.show.Version > newest.Version) {
			newest = date.show
		}
	}
	return newest
}

// setRecord gives a record to the dates of the event's show that follow one.
func (s *state) setRecord(e *event, r *showRecord) {
	for _, date := range s.showOf(e) {
		if date.overrides != nil {
			date.show = r
		}
	}
}

// touchRecord raises the version of the record that a date follows, if any, because that date has changed by itself.
func (s *state) touchRecord(e *event) {
	if e.overrides != nil {
		next := *s.recordOf(e)
		next.Version++
		s.setRecord(e, &next)
	}
}

// overrideVenue makes a date keep a venue, whatever becomes of the show's.
func (s *state) overrideVenue(e *event, venue eventspec.Venue) {
	if e.overrides != nil {
		e.overrides = new(*e.overrides)
		e.overrides.Date.Venue = venue
		s.touchRecord(e)
	}
}

// overrideAllocation makes a date keep seats in an allocation, or on public sale, when its show is edited.
func (s *state) overrideAllocation(e *event, seats map[seatKey]bool, to holdfast.AllocationIndex) {
	if e.overrides == nil {
		return
	}
	s.touchRecord(e)
	show := eventspec.Show{Spec: e.show.Spec, Classes: e.show.Classes, Dates: []eventspec.Date{e.overrides.Date}}
	if e.overrides.Date.Plan != "" {
		show.Plans = []eventspec.SeatingPlan{e.overrides.Plan}
	}
	if show.CheckStructure() != nil {
		return
	}
	shared := show.SharedOn(&show.Dates[0])
	var units []holdfast.SeatIndex
	for _, seat := range describedSeats(&shared, shared.FreshLayout(), seats) {
		units = append(units, seat.unit)
	}
	name := eventspec.PublicName
	if e.season != nil {
		name = e.spec.AllocationInGames(to)
	} else if to != holdfast.Public {
		at := eventspec.IndexOfID(shared.Allocations, e.spec.AllocationID(to))
		if at < 0 { // a past date can have an allocation that the show has lost; no edit reaches such a date
			return
		}
		name = shared.Allocations[at].Name
	}
	date, err := show.Allocate(show.Dates[0], units, name)
	if err == nil && s.clusterVersion >= 2 {
		date, err = withQuantitiesOf(e.spec, &show, date)
	}
	if err == nil {
		e.overrides = &dateRecord{Date: date, Plan: e.overrides.Plan}
	}
}

// withQuantitiesOf returns overrides that give the allocations as many standing tickets as they have in the date's event,
// where those may have other numbers than in the show.
func withQuantitiesOf(spec *eventspec.Spec, show *eventspec.Show, d eventspec.Date) (_ eventspec.Date, err error) {
	shared := show.SharedOn(&d)
	stored := spec.StandingPlaces()
	written := new(show.Event(&d)).StandingPlaces()
	for i := range holdfast.SectionIndex(len(shared.Sections)) {
		if len(stored)+len(written) == 0 || err != nil || !shared.Sections[i].General() {
			continue
		}
		at := findSection(spec, shared.Sections[i].Name)
		if at == holdfast.AnySection || slices.Equal(stored[at], written[i]) {
			continue
		}
		quantities := stored[at].Quantities()
		wanted := map[holdfast.AllocationIndex]int{}
		for j, a := range shared.Allocations {
			if a.Name == spec.Season.Allocation {
				wanted[holdfast.AllocationIndex(j+1)] = quantities[holdfast.Public]
			} else if own := eventspec.IndexOfID(spec.Allocations, a.ID); own >= 0 {
				wanted[holdfast.AllocationIndex(j+1)] = quantities[own+1]
			}
		}
		d, _, err = show.WithQuantities(d, i, wanted)
	}
	return d, err
}

// putShow plans the update of every listed date before it changes any.
func (m *Machine) putShow(c *command.PutShow) holdfast.Outcome {
	e := m.liveEvent(c.Event)
	if e == nil {
		return holdfast.EventUnknown
	}
	if outcome := m.checkDatesOf(e, c); outcome != holdfast.OK {
		return outcome
	}
	old := cmp.Or(m.state.recordOf(e), &showRecord{})
	withIDs := *c
	withIDs.Show.Spec = m.sharedWithIDs(e, &c.Show.Spec)
	shared := &withIDs.Show.Spec
	puts := withIDs.ForEachDate()
	same := old.Version != 0 && eventspec.SameShared(old.Spec, *shared) && slices.EqualFunc(old.Classes, c.Show.Classes, eventspec.Equal)
	updates := make([]*update, len(puts))
	overrides := make([]*dateRecord, len(puts))
	for i, put := range puts {
		date := m.event(put.Event)
		updates[i] = m.planUpdate(date, &put.Spec)
		overrides[i] = newDateRecord(&c.Show, c.Show.Dates[i])
		same = same && updates[i].same && date.overrides != nil && eventspec.Equal(date.overrides, overrides[i])
	}
	switch {
	case same:
		return holdfast.OK
	case c.ExpectedVersion != old.Version:
		return holdfast.EventChanged
	}
	if outcome := m.checkUpdates(e, c, puts, updates); outcome != holdfast.OK {
		return outcome
	}

	version := max(old.Version, e.version) + 1 // so it differs from each version that the show had without a record
	m.state.updateOverrides(e, &old.Spec, &withIDs.Show)
	for i, put := range puts {
		date := m.event(put.Event)
		date.overrides = overrides[i]
		if updates[i].same {
			continue
		}
		m.auditDate(date, put)
		refusal := m.planCodes(date, updates[i]) // again, because the dates before it have changed the table
		invariant.Require(refusal == nil, "the codes of a date no longer fit")
		m.applyUpdate(date, updates[i])
	}
	m.state.setRecord(e, &showRecord{Version: version, Spec: *shared, Classes: c.Show.Classes})
	return holdfast.OK
}

// sharedWithIDs gives ids to the description that the dates of the event's show are to share.
func (m *Machine) sharedWithIDs(e *event, written *eventspec.Spec) eventspec.Spec {
	var current *eventspec.Spec
	if record := m.state.recordOf(e); record != nil {
		current = &record.Spec
	}
	return written.WithIDs(m.storedInShow(e.spec.ShowKey(), current))
}

// updateOverrides gives the overrides of all dates the names of the record's next version. It ends the link to the record
// for each date whose overrides refer to something that this version lacks. Unless the command lists it again, such a date,
// usually a past one, keeps its description as its own.
func (s *state) updateOverrides(e *event, old *eventspec.Spec, show *eventspec.Show) {
	next := &show.Spec
	sameID := func(a, b eventspec.Tier) bool { return a.ID == b.ID }
	keepsTiers := slices.EqualFunc(old.Tiers, next.Tiers[:min(len(old.Tiers), len(next.Tiers))], sameID)
	keepsSeats := eventspec.Equal(old.WithNamesOf(next).Sections, next.Sections)
	names := newOverrideNames(old, next)
	for _, date := range s.showOf(e) {
		if date.overrides == nil {
			continue
		}
		own := &date.overrides.Date
		planFits := keepsTiers
		if own.Plan == "" {
			planFits = keepsSeats || len(own.Allocations) == 0
		}
		lostClass := own.Class != "" && show.Class(own.Class) == nil
		date.overrides = names.follow(*date.overrides)
		if !planFits || lostClass || date.overrides == nil {
			date.show = nil
			date.overrides = nil
		}
	}
}

// overrideNames has the next name of each tier, price type and allocation that a record keeps, by its old name.
type overrideNames struct{ tiers, priceTypes, allocations map[string]string }

func newOverrideNames(old, next *eventspec.Spec) overrideNames {
	names := overrideNames{
		tiers:       map[string]string{},
		priceTypes:  map[string]string{},
		allocations: map[string]string{eventspec.PublicName: eventspec.PublicName},
	}
	for _, t := range old.Tiers {
		if at := eventspec.IndexOfID(next.Tiers, t.ID); at >= 0 {
			names.tiers[t.Name] = next.Tiers[at].Name
		}
	}
	for _, t := range old.Prices.Types {
		if at := eventspec.IndexOfID(next.Prices.Types, t.ID); at > 0 { // the first type has the tier's own price
			names.priceTypes[t.Name] = next.Prices.Types[at].Name
		}
	}
	for _, a := range old.Allocations {
		if at := eventspec.IndexOfID(next.Allocations, a.ID); at >= 0 {
			names.allocations[a.Name] = next.Allocations[at].Name
		}
	}
	return names
}

// follow returns overrides with the next names, or nil if they refer to something that is gone.
func (names overrideNames) follow(r dateRecord) *dateRecord {
	r.Date.Prices = slices.Clone(r.Date.Prices)
	r.Date.Allocations = slices.Clone(r.Date.Allocations)
	r.Plan.Allocations = slices.Clone(r.Plan.Allocations)
	for i, own := range r.Date.Prices {
		if names.tiers[own.Tier] == "" || own.PriceType != "" && names.priceTypes[own.PriceType] == "" {
			return nil
		}
		r.Date.Prices[i].PriceType = names.priceTypes[own.PriceType]
		r.Date.Prices[i].Tier = names.tiers[own.Tier]
	}
	for _, list := range [][]eventspec.Allocation{r.Date.Allocations, r.Plan.Allocations} {
		for i, own := range list {
			if names.allocations[own.Name] == "" {
				return nil
			}
			list[i].Name = names.allocations[own.Name]
		}
	}
	return &r
}

// checkDatesOf returns OK if the command is for the event's show, and may change all its dates at once.
func (m *Machine) checkDatesOf(e *event, c *command.PutShow) holdfast.Outcome {
	units := 0
	for _, listed := range c.Events {
		date := m.event(listed.Event)
		if date == nil || date != e && !slices.Contains(e.otherDates, date.index) {
			return holdfast.EventUnknown
		}
		units += date.units.Len()
	}
	switch {
	case c.Show.Spec.ShowKey() != e.spec.ShowKey():
		return e.refuse(c, conflict("show", "the event stays a date of the show %q", e.spec.ShowName()))
	case len(c.Events) == 0 && m.state.recordOf(e) == nil:
		return e.refuse(c, conflict("dates", "a show needs a date"))
	case units > eventspec.ShowUnitsMax:
		return e.refuse(c, conflict("dates", "one command can change dates with %d seats in all", eventspec.ShowUnitsMax))
	}
	return holdfast.OK
}

func (m *Machine) fillPutShowResult(c *command.PutShow, outcome holdfast.Outcome) {
	m.fillChangeResult(&c.Header, outcome)
	if e := m.event(c.Event); e != nil {
		m.output.result.Version = cmp.Or(m.state.recordOf(e), &showRecord{}).Version
	}
}

// Show returns the record of an event's show. It returns false if the shard does not have the event. The result must not
// be modified.
func (m *Machine) Show(id holdfast.EventID) (v view.Show, found bool) {
	e := m.liveEvent(id)
	if e == nil || m.state.recordOf(e) == nil {
		return v, e != nil
	}
	record := m.state.recordOf(e)
	v.Version = record.Version
	v.Spec = record.Spec
	v.Classes = record.Classes
	dates := slices.DeleteFunc(m.state.showOf(e), func(date *event) bool { return date.overrides == nil })
	slices.SortFunc(dates, func(a, b *event) int {
		return cmp.Or(cmp.Compare(a.spec.Details.Starts.UnixMs, b.spec.Details.Starts.UnixMs), cmp.Compare(a.id, b.id))
	})
	for _, date := range dates {
		d := date.overrides.Date
		d.Name = date.spec.Name
		d.Doors = date.spec.Details.Doors
		d.Starts = date.spec.Details.Starts
		d.Ends = date.spec.Details.Ends
		if d.Plan != "" {
			d.Plan = v.AddPlan(date.overrides.Plan)
		}
		v.Dates = append(v.Dates, d)
	}
	v.MoveSeasonsLast()
	return v, true
}

// showsField has the overrides of each event, and the records, each once. Equal states give equal bytes, whichever
// records share their memory.
func (s *state) showsField(c *wire.Codec, n wire.Number) {
	latest := map[eventspec.ShowKey]*showRecord{}
	s.perEvent(c, n, func(e *event) bool { return e.overrides != nil }, func(e *event) {
		key := e.spec.ShowKey()
		record := latest[key]
		if c.Writing() {
			cborField(c, 2, e.overrides)
			if record != e.show && (record == nil || !eventspec.Equal(record, e.show)) {
				cborField(c, 3, e.show)
				latest[key] = e.show
			}
			return
		}
		e.overrides = &dateRecord{}
		cborField(c, 2, e.overrides)
		if c.At(3) {
			latest[key] = &showRecord{}
			cborField(c, 3, latest[key])
		}
		e.show = latest[key]
		if e.show == nil {
			c.Fail("%s follows no record", e.id)
		}
	})
}
