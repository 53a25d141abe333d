package refmodel

import (
	"bytes"
	"fmt"
	"math/bits"
	"slices"
	"strings"

	"pgregory.net/rapid"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/command"
)

// This file has the generators for the property tests ("draw" means to choose at random, as in package rapid). Events
// are small so that buyers compete for seats, timeouts are short so that holds expire, and most commands refer to
// existing objects.

// uniform returns a generator of uniformly distributed numbers from 0 to n-1. The generators of package rapid favour
// small numbers, so choosing from a list with them would mostly give its first elements.
func uniform(n int) *rapid.Generator[int] {
	return rapid.Custom(func(t *rapid.T) (number int) {
		for range bits.Len(uint(n)) + 6 {
			number *= 2
			if rapid.Bool().Draw(t, "bit") {
				number++
			}
		}
		return number % n
	})
}

// often returns true with probability n/m.
func often(t *rapid.T, what string, n, m int) bool { return uniform(m).Draw(t, what) >= m-n }

// one returns a random element of list.
func one[T any](t *rapid.T, what string, list ...T) T { return list[uniform(len(list)).Draw(t, what)] }

// between returns a uniformly random number in the range [least, most].
func between[T ~int | ~uint8 | ~uint16 | ~uint32](t *rapid.T, what string, least, most T) T {
	return least + T(uniform(int(most-least)+1).Draw(t, what))
}

// word returns a random word from a space-separated list. Repeat a word in the list to make it more likely.
func word(t *rapid.T, what, words string) string { return one(t, what, strings.Fields(words)...) }

func drawSpec(t *rapid.T) eventspec.Spec {
	s := eventspec.Spec{Name: "gala", Currency: "eur", HoldRules: drawRules(t)}
	for i := range between(t, "tiers", 1, 3) {
		s.Tiers = append(s.Tiers, eventspec.Tier{Name: fmt.Sprint(i), PriceMinor: drawPrice(t)})
	}
	for range between(t, "sections", 1, 3) {
		addSection(t, &s)
	}
	s.Allocations = drawAllocations(t, &s)
	s.Queue = drawQueueRules(t)
	for range one(t, "price types", 0, 0, 1, 2, 3) {
		addPriceType(t, &s)
	}
	s.Prices.Steps = drawSteps(t, &s)
	drawPhases(t, &s)
	for i := range one(t, "extras", 0, 0, 1, 2) {
		s.AddExtra(fmt.Sprint("extra ", i), drawPrice(t), between[uint32](t, "stock", 1, 4), one[uint8](t, "per order", 2, 3))
	}
	return s
}

// drawPhases adds random sale phases and allocation release dates to an event, with probability 1/3. The times are
// close together, because the wall clock in these tests advances by only two seconds.
func drawPhases(t *rapid.T, s *eventspec.Spec) {
	if s.Phases = nil; !often(t, "phases", 1, 3) {
		return
	}
	const begins = 1_900_000_000_000
	s.Queue.OpensMs, s.Queue.DrawMs, s.Queue.SaleMs = 0, 0, 0
	s.Queue.Beacon.Round = 0
	at := int64(begins - 2000 + 500*between(t, "begins", 0, 5))
	for i := range between(t, "phases", 1, 3) {
		p := eventspec.Phase{Name: fmt.Sprint(i), Audience: one(t, "audience", eventspec.ForEveryone, eventspec.ForEveryone, eventspec.ForCodes),
			SeatsPerOrder: one[uint8](t, "per order", 0, 0, 3), SeatsPerPerson: one[uint16](t, "per person", 0, 0, 5)}
		if p.WaitingRoom = s.Queue.Enabled && often(t, "waiting room", 1, 2); p.WaitingRoom {
			p.JoinLeadMs = 200
		}
		p.Opens.UnixMs = at + int64(200+300*between(t, "opens", 0, 3))
		if at = p.Opens.UnixMs + int64(200+400*between(t, "closes", 0, 3)); often(t, "closes", 2, 3) {
			p.Closes.UnixMs = at
		}
		for a := range holdfast.AllocationIndex(1 + len(s.Allocations)) {
			if often(t, "on sale", 2, 3) {
				p.Allocations = append(p.Allocations, a)
			}
		}
		s.Phases = append(s.Phases, p)
	}
	for i := range s.Allocations {
		s.Allocations[i].Release.UnixMs = one[int64](t, "release", 0, begins+300, begins+1500)
	}
}

// fitPhases sets the spec's sale phases, adjusting them so that they are valid with its current allocations and queue
// settings.
func fitPhases(s *eventspec.Spec, phases []eventspec.Phase) {
	s.Phases = slices.Clone(phases)
	if len(s.Phases) > 0 {
		s.Queue.OpensMs, s.Queue.DrawMs, s.Queue.SaleMs, s.Queue.Beacon.Round = 0, 0, 0, 0
	}
	for i := range s.Phases {
		p := &s.Phases[i]
		if p.Allocations = slices.DeleteFunc(slices.Clone(p.Allocations), func(a holdfast.AllocationIndex) bool { return int(a) > len(s.Allocations) }); len(p.Allocations) == 0 {
			p.Allocations = nil
		}
		if !s.Queue.Enabled {
			p.WaitingRoom, p.JoinLeadMs = false, 0
		}
	}
}

// drawCode randomly returns one of three access codes, or the zero value for no code.
func drawCode(t *rapid.T) holdfast.AccessCode {
	return holdfast.AccessCode{byte(one(t, "code", 0, 0, 1, 2, 3))}
}

func (d *driver) putCodes(t *rapid.T, h command.Header, e *modelEvent) *command.PutCodes {
	c := &command.PutCodes{Header: h, Codes: []holdfast.AccessCode{{1}, {2}, {3}}[:between(t, "codes", 1, 3)]}
	if c.Revoked = often(t, "revoked", 1, 6); c.Revoked {
		return c
	}
	c.UsesMax = one[uint32](t, "uses", 0, 1, 2)
	if often(t, "for a phase", 1, 3) {
		c.Phase = uint8(uniform(2+len(e.spec.Phases)).Draw(t, "phase"))
	}
	if often(t, "for an allocation", 1, 3) {
		c.Allocation = holdfast.AllocationIndex(uniform(2+len(e.spec.Allocations)).Draw(t, "allocation"))
	}
	if often(t, "for a price type", 1, 2) {
		c.PriceType = holdfast.PriceTypeIndex(between(t, "type", 0, e.priceTypeCount()))
	}
	if often(t, "for seats", 1, 4) {
		c.Seats = rapid.SliceOfNDistinct(d.unit(e), 1, 4, rapid.ID).Draw(t, "seats")
	}
	return c
}

func addPriceType(t *rapid.T, s *eventspec.Spec) {
	p := eventspec.PriceType{Name: fmt.Sprint(len(s.Prices.Types))}
	if len(s.Prices.Types) > 0 {
		p.PerOrderMax = one[uint8](t, "per order", 0, 1, 2)
		p.NeedsCode = often(t, "needs a code", 1, 3)
		for range s.Tiers {
			p.TierMinor = append(p.TierMinor, drawPrice(t))
		}
	}
	s.Prices.Types, s.Prices.Steps = append(s.Prices.Types, p), nil
}

func drawSteps(t *rapid.T, s *eventspec.Spec) (steps []eventspec.PriceStep) {
	for range one(t, "price steps", 0, 0, 1, 2) {
		step := eventspec.PriceStep{Name: "early", Tier: eventspec.TierOf(drawTier(t, s)), Until: eventspec.LocalTime{UnixMs: one[int64](t, "until", 0, 1_900_000_001_000, 1_900_000_002_000)},
			Seats: one[uint32](t, "first seats", 0, 1, 3, 6)}
		if !step.Until.IsSet() && step.Seats == 0 {
			step.Seats = 2
		}
		for range s.PriceTypes() {
			step.TypeMinor = append(step.TypeMinor, drawPrice(t))
		}
		steps = append(steps, step)
	}
	return steps
}

func drawPrice(t *rapid.T) int64 {
	return one[int64](t, "price", 0, 1500, 2500)
}

func drawRules(t *rapid.T) eventspec.HoldRules {
	return eventspec.HoldRules{
		HoldTTLMs:     one[uint32](t, "ttl", 0, 200, 1000, 2500),
		PayWindowMs:   one[uint32](t, "pay window", 0, 500, 3000),
		ExtensionMs:   one[uint32](t, "extension", 0, 1, 700),
		CoolDownMs:    one[uint32](t, "cool-down", 0, 1, 1000, 5000),
		SeatsPerHold:  one[uint8](t, "per hold", 0, 5, 64),
		SeatsPerBuyer: one[uint16](t, "per buyer", 0, 0, 4, 9),
		NoOrphans:     rapid.Bool().Draw(t, "no orphans"),
		ManyOpenHolds: rapid.Bool().Draw(t, "many holds"),
		SkipCoolDown:  rapid.Bool().Draw(t, "skip cool-down"),
	}
}

func addSection(t *rapid.T, s *eventspec.Spec) {
	section := eventspec.Section{Name: fmt.Sprint(len(s.Sections)), Tier: eventspec.TierOf(drawTier(t, s))}
	if often(t, "general", 1, 4) {
		section.Capacity = between[uint32](t, "places", 1, 9)
	} else {
		for range between(t, "rows", 1, 3) {
			addRow(t, s, &section)
		}
	}
	s.Sections = append(s.Sections, section)
}

func addRow(t *rapid.T, s *eventspec.Spec, section *eventspec.Section) {
	row := eventspec.Row{Label: fmt.Sprint(len(section.Rows)), First: 1, Seats: between[uint16](t, "seats", 1, 9)}
	if often(t, "own tier", 1, 3) {
		row.Tier = eventspec.TierOf(drawTier(t, s))
	}
	section.Rows = append(section.Rows, row)
}

func drawTier(t *rapid.T, s *eventspec.Spec) holdfast.TierIndex {
	return holdfast.TierIndex(uniform(len(s.Tiers)).Draw(t, "tier"))
}

func drawAllocations(t *rapid.T, s *eventspec.Spec) (allocations []eventspec.Allocation) {
	for i := range one(t, "allocations", 0, 0, 1, 2) {
		a := eventspec.Allocation{Name: fmt.Sprint(i)}
		for range between(t, "spans", 0, 3) {
			at := uniform(len(s.Sections)).Draw(t, "section")
			span, size := eventspec.Span{Section: holdfast.SectionIndex(at)}, s.Sections[at].Capacity
			if rows := s.Sections[at].Rows; len(rows) > 0 {
				span.Row = uint16(uniform(len(rows)).Draw(t, "row"))
				size = uint32(rows[span.Row].Seats)
			}
			span.First = between(t, "from", 0, size-1)
			span.Last = between(t, "to", span.First, size-1)
			a.Spans = append(a.Spans, span)
		}
		allocations = append(allocations, a)
	}
	s.Allocations = allocations
	// The random seat ranges may overlap, which is invalid. Remove ranges from the end until the spec is valid.
	for s.Validate() != nil {
		last := &allocations[len(allocations)-1]
		if len(last.Spans) == 0 {
			allocations = allocations[:len(allocations)-1]
			s.Allocations = allocations
			continue
		}
		if last.Spans = last.Spans[:len(last.Spans)-1]; len(last.Spans) == 0 {
			last.Spans = nil // an empty slice is decoded as nil, and the test compares with the decoded spec
		}
	}
	return allocations
}

// command generates a random command. It is usually new, but is sometimes a retry or has an invalid ID.
func (d *driver) command(t *rapid.T) command.Command {
	if len(d.past) > 0 && often(t, "repeat", 1, 8) {
		return d.past[len(d.past)-1-uniform(min(len(d.past), 60)).Draw(t, "back")]
	}
	// Sometimes resend the last command that had an idempotency key, under a new command ID.
	if c := d.lastKeyed; c != nil && often(t, "repeat a request", 1, 8) {
		return withID(c, d.headerUntil(0, one(t, "valid until", 0, d.model.clock.Add(1_000_000_000))).ID)
	}
	c := d.newCommand(t)
	command.Append(nil, c) // encoding sets c.Head().Kind, which the next line needs
	if kind := c.Head().Kind; (kind.CanHaveKey() || kind.IsPreparatory()) && often(t, "keyed", 1, 4) {
		c.Head().IdempotencyKey = holdfast.IdempotencyKey{1, 15: byte(uniform(30).Draw(t, "key"))}
		d.lastKeyed = c
	}
	switch {
	case len(d.past) > 0 && often(t, "reuse", 1, 20):
		c.Head().ID = d.past[len(d.past)-1-uniform(min(len(d.past), 20)).Draw(t, "back")].Head().ID
	case often(t, "validity", 1, 8):
		far := d.model.clock.Add(holdfast.CommandValidityMax)
		c.Head().ID = d.headerUntil(0, one(t, "valid until",
			0, max(d.model.clock, 1000)-1000, d.model.clock, d.model.clock+1000, d.model.clock.Add(1_000_000_000), far-1000, far, far+1000, 1<<57,
		)).ID
	}
	return c
}

// newCommand generates a random command of any kind, with a new ID.
func (d *driver) newCommand(t *rapid.T) command.Command {
	id := one(t, "event", d.model.eventIDs()...)
	e := d.model.events[id]
	if e.sale != holdfast.SaleOpen && often(t, "open", 1, 4) {
		return &command.SetSale{Header: d.header(id), State: holdfast.SaleOpen}
	}
	kind := word(t, "kind", "hold hold hold hold hold hold swap swap swap types types extend release begin begin begin sell sell sell put put sale block block mark codes")
	if e.spec.Queue.Enabled && often(t, "line", 1, 2) {
		return d.queueCommand(t, id, word(t, "of the line", "open-line enter enter draw redeem redeem redeem redeem redeem redeem admit admit admit set-line leave returns returns returns no-returns"))
	}
	buyer, hold := d.hold(t, &id)
	h := d.header(id)
	if often(t, "wrong event", 1, 40) {
		h.Event = one[holdfast.EventID](t, "wrong", 0, 7, 9, 99)
	}
	switch kind {
	case "hold":
		return &command.Hold{Header: h, Buyer: d.visitorOf(t, e), Allocation: d.allocation(t, e), Selections: d.selections(t, e), Code: drawCode(t)}
	case "codes":
		return d.putCodes(t, h, e)
	case "swap":
		e = d.model.events[id]
		return &command.Swap{Header: h, Buyer: buyer, Hold: hold, Allocation: d.allocation(t, e), Selections: d.selections(t, e), Code: drawCode(t)}
	case "types":
		e = d.model.events[id]
		c := &command.SetPriceTypes{Header: h, Buyer: buyer, Hold: hold}
		for range between(t, "seats", 1, 3) {
			seat := d.unit(e).Draw(t, "seat")
			if held := d.model.holds[hold]; held != nil && len(held.units) > 0 && often(t, "own seat", 9, 10) {
				seat = one(t, "own", held.units...)
			}
			c.Seats = append(c.Seats, command.SeatPriceType{Seat: seat, Type: holdfast.PriceTypeIndex(between(t, "type", 0, e.priceTypeCount()))})
		}
		return c
	case "extend":
		return &command.Extend{Header: h, Buyer: buyer, Hold: hold}
	case "release":
		return &command.Release{Header: h, Buyer: buyer, Hold: hold, CoolDown: rapid.Bool().Draw(t, "cool-down")}
	case "begin":
		return &command.BeginPayment{Header: h, Buyer: buyer, Hold: hold, Attempt: max(d.attempt(t, hold, 1), 1), Amount: d.amount(t, hold)}
	case "sell":
		return d.sell(t, h, hold)
	case "put":
		return d.put(t, h)
	case "sale":
		state := holdfast.SaleOpen
		switch {
		case often(t, "close", 1, 60):
			state = holdfast.SaleClosed
		case e.sale != holdfast.SalePaused && often(t, "pause", 1, 4):
			state = holdfast.SalePaused
		}
		return &command.SetSale{Header: h, State: state}
	case "block":
		seats := rapid.SliceOfN(d.unit(e), 1, 4).Draw(t, "seats")
		return &command.Block{Header: h, Unblock: rapid.Bool().Draw(t, "unblock"), Seats: seats}
	default:
		return &command.HashState{Header: h}
	}
}

func (d *driver) buyer(t *rapid.T) holdfast.BuyerID {
	return buyerNo(uniform(buyers).Draw(t, "buyer"))
}

// The hold method picks a random hold and buyer: usually a live hold and its owner. It sets *event to the hold's event.
func (d *driver) hold(t *rapid.T, event *holdfast.EventID) (holdfast.BuyerID, holdfast.HoldID) {
	var live, other []holdfast.HoldID
	for id, h := range d.model.holds {
		if h.state == holdfast.HoldSold {
			other = append(other, id)
		} else {
			live = append(live, id)
		}
	}
	for id := range d.model.endReasons {
		other = append(other, id)
	}
	byID := func(a, b holdfast.HoldID) int { return bytes.Compare(a[:], b[:]) }
	slices.SortFunc(live, byID)
	slices.SortFunc(other, byID)
	buyer, id := d.buyer(t), holdfast.HoldID{1, 2, 3}
	switch {
	case len(live) > 0 && often(t, "live", 4, 5):
		id = one(t, "hold", live...)
	case len(other) > 0 && often(t, "gone", 7, 8):
		id = one(t, "hold", other...)
	}
	if h := d.model.holds[id]; h != nil {
		*event = h.event.id
		if often(t, "own", 15, 16) {
			buyer = h.buyer
		}
	}
	return buyer, id
}

func (d *driver) attempt(t *rapid.T, id holdfast.HoldID, more holdfast.Attempt) holdfast.Attempt {
	var current holdfast.Attempt
	if h := d.model.holds[id]; h != nil {
		current = h.attempt
	}
	if often(t, "attempt", 3, 4) {
		return current + holdfast.Attempt(one(t, "more", 0, more))
	}
	return between[holdfast.Attempt](t, "number", 0, 4)
}

func (d *driver) amount(t *rapid.T, id holdfast.HoldID) holdfast.Money {
	if h := d.model.holds[id]; h != nil && often(t, "right amount", 7, 8) {
		return h.amount()
	}
	return one(t, "amount", []holdfast.Money{{AmountMinor: 1500, Currency: "eur"}, {AmountMinor: 0, Currency: "eur"}, {AmountMinor: 1500, Currency: "usd"}}...)
}

func (d *driver) sell(t *rapid.T, header command.Header, id holdfast.HoldID) *command.Sell {
	c := &command.Sell{Header: header, Hold: id, Amount: d.amount(t, id), SaleKind: holdfast.SoldByPayment, Attempt: max(d.attempt(t, id, 0), 1)}
	if h := d.model.holds[id]; h == nil || h.state == holdfast.HoldHeld || often(t, "other kind", 1, 6) {
		c.SaleKind = one(t, "as", holdfast.SoldByPayment, holdfast.SoldWithoutCharge, holdfast.SoldByInvoice)
	}
	if h := d.model.holds[id]; h != nil && h.state == holdfast.HoldSold && often(t, "the same", 1, 2) {
		again := h.sale
		again.Header = header
		return &again
	}
	if c.SaleKind != holdfast.SoldByPayment {
		c.Attempt = 0
	}
	if c.SaleKind == holdfast.SoldWithoutCharge && often(t, "nothing", 3, 4) {
		c.Amount.AmountMinor = 0
	}
	if c.SaleKind != holdfast.SoldWithoutCharge {
		c.Payment = fmt.Sprintf("pi_%x", id[:])
		if often(t, "a payment of others", 1, 4) {
			c.Payment = "pi_1"
		}
	}
	return c
}

// put generates a PutEvent command that creates an event or changes an existing one.
func (d *driver) put(t *rapid.T, h command.Header) *command.PutEvent {
	if often(t, "new event", 1, 6) {
		h.Event = one[holdfast.EventID](t, "new", 0, 7, 9, 11)
	}
	e := d.model.events[h.Event]
	if e == nil {
		return &command.PutEvent{Header: h, ExpectedVersion: one[uint32](t, "expect", 0, 0, 0, 1), Spec: drawSpec(t)}
	}
	c := &command.PutEvent{Header: h, ExpectedVersion: e.version, Spec: copied(&e.spec)}
	if often(t, "other version", 1, 6) {
		c.ExpectedVersion = between[uint32](t, "expect", 0, 3)
	}
	s := &c.Spec
	at := uniform(len(s.Sections)).Draw(t, "changed section")
	section := &s.Sections[at]
	switch word(t, "change", "same title price price types steps rules rules allocations tier section size size size line phases not") {
	case "title":
		s.Title = one(t, "title", "", "Gala", "Great gala")
	case "price":
		s.Tiers[drawTier(t, s)].PriceMinor = drawPrice(t)
	case "rules":
		s.HoldRules = drawRules(t)
	case "allocations":
		phases := s.Phases
		s.Phases = nil
		s.Allocations = drawAllocations(t, s)
		fitPhases(s, phases)
	case "tier":
		s.Tiers = append(s.Tiers, eventspec.Tier{Name: fmt.Sprint(len(s.Tiers)), PriceMinor: drawPrice(t)})
		for i := range s.Prices.Types {
			if i > 0 {
				s.Prices.Types[i].TierMinor = append(slices.Clone(s.Prices.Types[i].TierMinor), drawPrice(t))
			}
		}
	case "types":
		addPriceType(t, s)
	case "steps":
		s.Prices.Steps = drawSteps(t, s)
	case "section":
		addSection(t, s)
	case "size":
		if section.General() {
			section.Capacity++
		} else {
			addRow(t, s, section)
		}
	case "line":
		if s.Queue = drawQueueRules(t); e.spec.Queue.Enabled && often(t, "the same draw", 3, 4) {
			fresh := s.Queue.WithDefaults()
			s.Queue = e.spec.Queue
			s.Queue.Ceiling, s.Queue.RatePerSecond, s.Queue.IdleMs, s.Queue.CallMs = fresh.Ceiling, fresh.RatePerSecond, fresh.IdleMs, fresh.CallMs
		}
		fitPhases(s, s.Phases)
	case "phases":
		drawPhases(t, s)
	case "not":
		d.makeInvalid(t, s, section)
	}
	// The random change may have made the event too large. If so, send the unchanged spec instead.
	if s.Validate() != nil {
		return &command.PutEvent{Header: h, ExpectedVersion: e.version, Spec: copied(&e.spec)}
	}
	return c
}

// makeInvalid changes the spec in a way that is not allowed for an existing event, such as renaming it.
func (d *driver) makeInvalid(t *rapid.T, s *eventspec.Spec, section *eventspec.Section) {
	switch word(t, "not", "name currency tier sections section price-tier fewer seats label first row-tier") {
	case "name":
		s.Name = "other"
	case "currency":
		s.Currency = "usd"
	case "tier":
		s.Tiers[0].Name = "other"
	case "sections":
		s.Sections, s.Allocations = s.Sections[:1], nil
	case "section":
		section.Name = "other"
	case "price-tier":
		section.Tier = eventspec.TierOf(drawTier(t, s))
	case "fewer":
		s.Allocations = nil
		if section.Capacity--; section.Rows != nil {
			section.Capacity, section.Rows = 0, section.Rows[:1]
		} else if section.Capacity == 0 {
			section.Rows = []eventspec.Row{{Label: "0", Seats: 1}}
		}
	default:
		if section.Rows == nil {
			return
		}
		row := &section.Rows[0]
		switch word(t, "row", "seats label first tier") {
		case "seats":
			row.Seats++
		case "label":
			row.Label = "other"
		case "first":
			row.First++
		case "tier":
			row.Tier = eventspec.TierOf(drawTier(t, s))
		}
	}
}

// copied returns a deep copy, made by encoding and decoding.
func copied(s *eventspec.Spec) eventspec.Spec {
	c, err := eventspec.Decode(s.Append(nil))
	if err != nil {
		panic(err)
	}
	return c
}

func (d *driver) allocation(t *rapid.T, e *modelEvent) holdfast.AllocationIndex {
	if often(t, "another allocation", 1, 4) {
		return holdfast.AllocationIndex(between(t, "allocation", 0, len(e.spec.Allocations)))
	}
	if often(t, "none", 1, 60) {
		return holdfast.AllocationIndex(len(e.spec.Allocations) + 1)
	}
	return holdfast.Public
}

// unit returns a generator of random seat indexes, of which 1 in 200 is out of range.
func (d *driver) unit(e *modelEvent) *rapid.Generator[holdfast.SeatIndex] {
	return rapid.Custom(func(t *rapid.T) holdfast.SeatIndex {
		if often(t, "beyond", 1, 200) {
			return holdfast.SeatIndex(len(e.units))
		}
		return holdfast.SeatIndex(uniform(len(e.units)).Draw(t, "unit"))
	})
}

func (d *driver) selections(t *rapid.T, e *modelEvent) (selections []command.SeatSelection) {
	for n := one(t, "wants", 1, 1, 1, 1, 2, 3); len(selections) < n; {
		switch word(t, "want", "row row seats best best general extra extra") {
		case "extra":
			if extras := e.spec.Extras(); len(extras) > 0 {
				selections = append(selections, command.SeatSelection{Kind: command.SelectExtra, Section: one(t, "extra", extras...), Count: between[uint8](t, "count", 0, 3)})
			}
		case "row": // select up to four consecutive seats
			first := d.unit(e).Draw(t, "first")
			selection := command.SeatSelection{Kind: command.SelectSeats}
			for i := range holdfast.SeatIndex(between(t, "count", 1, 4)) {
				selection.Seats = append(selection.Seats, min(first, holdfast.SeatIndex(len(e.units)-1))+i)
			}
			if last := selection.Seats[len(selection.Seats)-1]; int(last) >= len(e.units) && often(t, "within", 9, 10) {
				selection.Seats = selection.Seats[:1]
			}
			selections = append(selections, selection)
		case "seats": // select up to four random seats, occasionally with a duplicate
			seats := rapid.SliceOfN(d.unit(e), 1, 4).Draw(t, "seats")
			if often(t, "distinct", 9, 10) {
				slices.Sort(seats)
				seats = slices.Compact(seats)
			}
			selections = append(selections, command.SeatSelection{Kind: command.SelectSeats, Seats: seats})
		case "best":
			selection := command.SeatSelection{Kind: command.SelectBest, Section: holdfast.AnySection, Tier: holdfast.AnyTier,
				Count: uint8(between(t, "count", 1, 6)), Adjacent: rapid.Bool().Draw(t, "adjacent")}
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
				selections = append(selections, command.SeatSelection{Kind: command.SelectGeneral, Section: holdfast.SectionIndex(at), Count: uint8(between(t, "count", 1, 5))})
			}
		}
	}
	return selections
}

// section returns a random section index: usually of a general-admission section if general is true, and of a seated
// one otherwise. It returns -1 if the event has no such section.
func (d *driver) section(t *rapid.T, e *modelEvent, general bool) int {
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
