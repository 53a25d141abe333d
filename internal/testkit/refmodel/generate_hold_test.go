package refmodel

import (
	"slices"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
)

// This file generates the commands for holds, access codes and blocked seats.

func (d *driver) hold(t *dice, h command.Header, e *modelEvent) command.Command {
	c := &command.Hold{Header: h, Buyer: d.visitorOf(t, e), Selections: d.buyersSelections(t, e), Code: drawCode(t, e)}
	c.Allocation = drawAllocation(t, e, c.Selections)
	c.Network = networkOf(t, c.Buyer)
	c.SpecVersion = d.specVersion(t, e)
	return c
}

// buyersSelections returns a wish, sometimes with add-ons, or else what staff can select too.
func (d *driver) buyersSelections(t *dice, e *modelEvent) []command.SeatSelection {
	selections := d.selections(t, e)
	if !often(t, "a wish", 1, 4) {
		return selections
	}
	w := &command.Wish{}
	count := one[uint8](t, "count", 1, 2, 2, 3, 4, 5, 10)
	for range one(t, "sections", 0, 0, 1, 2, 3) {
		section := d.section(t, e, often(t, "standing", 1, 3))
		w.Sections = append(w.Sections, holdfast.SectionIndex(section)) // -1 is AnySection
	}
	if often(t, "up to a price", 2, 3) {
		w.PriceMaxMinor = d.priceLimit(t, e)
	}
	if e.spec.Accessible.Allocation != holdfast.Public && often(t, "wheelchairs", 1, 2) || often(t, "none", 1, 50) {
		w.Wheelchairs = min(count, one[uint8](t, "wheelchairs", 1, 1, 2, 3))
	}
	_, addOns := splitSelections(selections)
	return append(addOns,
		command.SeatSelection{Kind: command.SelectWish, Count: count, Adjacent: often(t, "adjacent", 1, 2), Wish: w})
}

// priceLimit returns the full price of one of the event's tickets, or a cent less.
func (d *driver) priceLimit(t *dice, e *modelEvent) int64 {
	tier := drawTier(t, &e.spec)
	price := e.spec.Price(tier, holdfast.PriceTypeIndex(below(t, "type", e.priceTypeCount())), d.model.wallMs, 0)
	return max(e.spec.FullPrice(tier, price)-one[int64](t, "less", 0, 0, 1), 0)
}

func (d *driver) swap(t *dice, h command.Header, e *modelEvent) command.Command {
	held := d.holdOf(t, e, isOpen)
	c := &command.Swap{Header: h, Buyer: d.ownerOf(t, held), Hold: held.id, Selections: d.buyersSelections(t, e)}
	c.Allocation = drawAllocation(t, e, c.Selections)
	c.Network = networkOf(t, c.Buyer)
	c.SpecVersion = d.specVersion(t, e)
	if often(t, "with a code", 1, 2) {
		c.Code = drawCode(t, e)
	}
	if len(held.units) > 0 && command.WishIn(c.Selections) == nil && often(t, "keep seats", 1, 4) {
		kept := held.event.withoutAddOns(held.units)
		if kept = kept[:min(len(kept), between(t, "kept", 1, 4))]; len(kept) > 0 {
			c.Selections = append(c.Selections[:1], command.SeatSelection{Kind: command.SelectSeats, Seats: kept})
		}
	}
	return c
}

func (d *driver) setPriceTypes(t *dice, h command.Header, e *modelEvent) command.Command {
	held := d.holdOf(t, e, isOpen)
	c := &command.SetPriceTypes{Header: h, Buyer: d.ownerOf(t, held), Hold: held.id, SpecVersion: d.specVersion(t, e)}
	for _, seat := range someOf(t, e, held.units) {
		priceType := holdfast.PriceTypeIndex(indexOrBeyond(t, "type", e.priceTypeCount()))
		c.Seats = append(c.Seats, command.SeatPriceType{Seat: seat, Type: priceType, Price: drawChosenPrice(t, e)})
	}
	if c.Donation = drawDonation(t.aside()); c.Donation.IsSet && often(t.aside(), "only a donation", 3, 4) {
		c.Seats = nil
	}
	return c
}

func drawDonation(t *dice) holdfast.ChosenPrice {
	if often(t, "no donation", 1, 2) {
		return holdfast.ChosenPrice{}
	}
	return holdfast.ChoosePrice(new(one[int64](t, "donation", 0, 77, 450, 450, 5000, 5001, -1)))
}

// drawChosenPrice often returns no choice, and otherwise a price in or just outside the range of a tier.
func drawChosenPrice(t *dice, e *modelEvent) holdfast.ChosenPrice {
	ranged := filter(e.spec.Tiers, func(tier eventspec.Tier) bool { return tier.Range.IsSet() })
	if len(ranged) == 0 || often(t, "no chosen price", 1, 2) {
		return holdfast.ChosenPrice{}
	}
	r := one(t, "range", ranged...).Range
	return holdfast.ChoosePrice(new(one(t, "chosen price", r.MinMinor, r.MaxMinor, r.MaxMinor-70, r.MinMinor-1, r.MaxMinor+1)))
}

func (d *driver) extend(t *dice, h command.Header, e *modelEvent) command.Command {
	held := d.holdOf(t, e, isOpen)
	return &command.Extend{Header: h, Buyer: d.ownerOf(t, held), Hold: held.id}
}

func (d *driver) release(t *dice, h command.Header, e *modelEvent) command.Command {
	held := d.holdOf(t, e, isOpen)
	return &command.Release{Header: h, Buyer: d.ownerOf(t, held), Hold: held.id, CoolDown: often(t, "cool-down", 1, 2)}
}

func (d *driver) block(t *dice, h command.Header, e *modelEvent) command.Command {
	return &command.Block{Header: h, Unblock: often(t, "unblock", 1, 2), Seats: drawUnits(t, e)}
}

func (d *driver) putCodes(t *dice, h command.Header, e *modelEvent) command.Command {
	first := between[byte](t, "code", 1, 3)
	c := &command.PutCodes{Header: h, Codes: []holdfast.AccessCode{{first}, {first + 1}}[:between(t, "codes", 1, 2)]}
	c.Revoked = often(t, "revoked", 1, 6)
	if c.Revoked {
		return c
	}
	c.UsesMax = one[uint32](t, "uses", 0, 1, 2)
	if often(t, "for a phase", 1, 3) {
		c.Phase = uint8(indexOrBeyond(t, "phase", 1+len(e.spec.Phases)))
	}
	if often(t, "for an allocation", 1, 3) {
		c.Allocation = holdfast.AllocationIndex(indexOrBeyond(t, "allocation", 1+len(e.spec.Allocations)))
	}
	if often(t, "for a price type", 2, 3) {
		c.PriceType = holdfast.PriceTypeIndex(indexOrBeyond(t, "type", e.priceTypeCount()))
	}
	if often(t, "for seats", 1, 4) {
		c.Seats = slices.Compact(slices.Sorted(slices.Values(drawUnits(t, e))))
	}
	return c
}

// drawCode returns an access code, an invited address, or zero for none.
func drawCode(t *dice, e *modelEvent) holdfast.AccessCode {
	switch audience := e.audience(); {
	case audience == eventspec.ForAddresses && often(t, "invited", 3, 4):
		return one(t, "address", invited...)
	case audience == eventspec.ForCodes && often(t, "code", 5, 6), often(t, "code", 1, 3):
		return holdfast.AccessCode{between[byte](t, "code", 1, 4)}
	}
	return holdfast.AccessCode{}
}

// specVersion returns the version of the spec from which a command has its indexes, or 0 if it does not say.
func (d *driver) specVersion(t *dice, e *modelEvent) uint32 {
	return one(t, "spec version", 0, d.version(t, e))
}

func drawAllocation(t *dice, e *modelEvent, selections []command.SeatSelection) holdfast.AllocationIndex {
	wheelchair := func(s command.SeatSelection) bool {
		return s.Kind == command.SelectWheelchair || s.Wish != nil && s.Wish.Wheelchairs > 0
	}
	switch {
	case slices.ContainsFunc(selections, wheelchair) && often(t, "accessible", 9, 10):
		return e.spec.Accessible.Allocation
	case often(t, "another allocation", 1, 5):
		return holdfast.AllocationIndex(indexOrBeyond(t, "allocation", 1+len(e.spec.Allocations)))
	}
	return holdfast.Public
}

// drawUnit returns one of the event's units, or rarely one that it does not have.
func drawUnit(t *dice, e *modelEvent) holdfast.SeatIndex {
	if often(t, "beyond", 1, 100) {
		return holdfast.SeatIndex(len(e.units))
	}
	return holdfast.SeatIndex(below(t, "unit", len(e.units)))
}

// drawUnits returns one to four units, which may repeat.
func drawUnits(t *dice, e *modelEvent) (units []holdfast.SeatIndex) {
	for range between(t, "units", 1, 4) {
		units = append(units, drawUnit(t, e))
	}
	return units
}

// someOf returns one to three of a hold's units, or now and then any units of the event.
func someOf(t *dice, e *modelEvent, own []holdfast.SeatIndex) []holdfast.SeatIndex {
	if len(own) == 0 || often(t, "other seats", 1, 8) {
		return drawUnits(t, e)
	}
	own = slices.Clone(own)
	t.Shuffle(len(own), func(i, j int) { own[i], own[j] = own[j], own[i] })
	return own[:min(len(own), one(t, "seats", 1, 2, 2, 3))]
}

func isOpen(h *modelHold) bool  { return h.state == holdfast.HoldHeld }
func isOrder(h *modelHold) bool { return h.state == holdfast.HoldSold }

// holdOf picks the hold or order for a command: usually one of the event for which suits is true, otherwise any that
// this run has seen. Of a hold that has ended or never existed, only the id is set.
func (d *driver) holdOf(t *dice, e *modelEvent, suits func(*modelHold) bool) *modelHold {
	all := d.model.holdsIn(e)
	suitable := filter(all, suits)
	id := holdfast.HoldID{1, 2, 3}
	switch {
	case len(suitable) > 0 && often(t, "suitable", 3, 4):
		return one(t, "hold", suitable...)
	case len(all) > 0 && often(t, "any of the event", 1, 2):
		state := between(t, "state", holdfast.HoldHeld, holdfast.HoldCancelling) // rare states get their share
		if h, ok := preferring(t, all, func(h *modelHold) bool { return h.state == state }); ok {
			return h
		}
	case len(d.holdIDs) > 0 && often(t, "any", 7, 8):
		id = one(t, "hold", d.holdIDs...)
	}
	if h := d.model.holds[id]; h != nil {
		return h
	}
	return &modelHold{id: id, event: e}
}

// ownerOf returns the hold's buyer, or now and then another.
func (d *driver) ownerOf(t *dice, h *modelHold) holdfast.BuyerID {
	if h.state == 0 || often(t, "another buyer", 1, 16) {
		return drawBuyer(t)
	}
	return h.buyer
}

func (d *driver) selections(t *dice, e *modelEvent) (selections []command.SeatSelection) {
	for n := one(t, "wants", 1, 1, 1, 1, 2, 2, 3); len(selections) < n; {
		switch word(t, "want", "row row seats best best best general add-on add-on wheelchair") {
		case "wheelchair":
			if e.spec.Accessible.Allocation != holdfast.Public || often(t, "none", 1, 20) {
				selections = append(selections, command.SeatSelection{Kind: command.SelectWheelchair,
					Section: holdfast.AnySection, Tier: holdfast.AnyTier, Count: between[uint8](t, "count", 1, 3)})
			}
		case "add-on":
			if addOns := e.spec.AddOns(); len(addOns) > 0 {
				selections = append(selections, command.SeatSelection{
					Kind:    command.SelectAddOn,
					Section: one(t, "add-on", addOns...),
					Count:   between[uint8](t, "count", 0, 3),
				})
			}
		case "row": // select up to four consecutive seats
			first := drawUnit(t, e)
			selection := command.SeatSelection{Kind: command.SelectSeats}
			for i := range holdfast.SeatIndex(between(t, "count", 1, 4)) {
				selection.Seats = append(selection.Seats, min(first, holdfast.SeatIndex(len(e.units)-1))+i)
			}
			if last := selection.Seats[len(selection.Seats)-1]; int(last) >= len(e.units) && often(t, "within", 9, 10) {
				selection.Seats = selection.Seats[:1]
			}
			selections = append(selections, selection)
		case "seats": // select up to four random seats, occasionally with a duplicate
			seats := drawUnits(t, e)
			if often(t, "distinct", 9, 10) {
				slices.Sort(seats)
				seats = slices.Compact(seats)
			}
			selections = append(selections, command.SeatSelection{Kind: command.SelectSeats, Seats: seats})
		case "best":
			selection := command.SeatSelection{
				Kind:     command.SelectBest,
				Section:  holdfast.AnySection,
				Tier:     holdfast.AnyTier,
				Count:    uint8(one(t, "count", 1, 2, 2, 3, 3, 6)),
				Adjacent: often(t, "adjacent", 1, 2),
			}
			if at := d.section(t, e, false); at >= 0 && often(t, "in a section", 1, 2) {
				selection.Section = holdfast.SectionIndex(at)
			}
			if often(t, "of a tier", 1, 3) {
				selection.Tier = drawTier(t, &e.spec)
			}
			if often(t, "of no tier", 1, 60) {
				selection.Tier = holdfast.TierIndex(len(e.spec.Tiers))
			}
			selections = append(selections, selection)
		case "general":
			if at := d.section(t, e, true); at >= 0 {
				selections = append(selections, command.SeatSelection{
					Kind:    command.SelectGeneral,
					Section: holdfast.SectionIndex(at),
					Count:   uint8(between(t, "count", 1, 5)),
				})
			}
		}
	}
	return selections
}

// section returns a random section index: usually of a general-admission section if general is true, and of a seated
// one otherwise. It returns -1 if the event has no such section.
func (d *driver) section(t *dice, e *modelEvent, general bool) int {
	if often(t, "any section", 1, 30) {
		return between(t, "section", 0, len(e.spec.Sections))
	}
	var fit []int
	for i := range e.spec.Sections {
		if e.spec.Sections[i].General() == general {
			fit = append(fit, i)
		}
	}
	if len(fit) == 0 {
		return -1
	}
	return one(t, "section", fit...)
}
