package fsm

import (
	"slices"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/state/seating"
)

// This file has the commands with which v0.1.0 imported tickets, whose log entries keep their meaning, and what the jobs of
// import_job.go share with them. ticket_external.go stores the ids, prices and codes of imported tickets.

func init() {
	handleChange((*Machine).importOrder)
	handleChange((*Machine).updateImport)
}

// importOrder checks every reason for a refusal, takes the seats, and then sells them.
func (m *Machine) importOrder(e *event, c *command.ImportOrder) holdfast.Outcome {
	s := &m.state
	if outcome := m.checkImport(e, c); outcome != holdfast.OK {
		return outcome
	}
	units, outcome := m.pickImportedUnits(e, c)
	if outcome != holdfast.OK {
		return outcome
	}
	for _, unit := range units {
		if e.units.OwnState(unit) == holdfast.Blocked {
			m.transitionUnit(e, unit, holdfast.Blocked, holdfast.Available, 0)
		} else if basket := e.units.Owner(unit); basket != 0 {
			m.endHold(basket, holdfast.HoldReleased)
		}
	}

	sale := fixedSale{units: units}
	for _, t := range c.Tickets {
		sale.types = append(sale.types, t.Type)
	}
	order := m.makeImportedOrder(e, c.Order, &sale, c.Person, c.EmailHash, c.Reference)

	for i, t := range c.Tickets {
		r := s.externalOf(s.orders.At(order), i)
		r.Import = t.Import
		r.Seat = units[i]
		e.external.addImport(&r)
		e.putExternal(e.withSellersCode(r, t.Code, 0))
		if t.Import.State == holdfast.ImportSuspended {
			m.addHistory(order, historyRecord{Kind: holdfast.HistorySuspended, Tickets: ticketAt(i)})
		}
	}
	m.deliverImportedOrder(order, c.Email)
	return holdfast.OK
}

// makeImportedOrder sells the units of a sale, which must be available, for nothing. Of the sale, it needs the units and their types.
func (m *Machine) makeImportedOrder(e *event, id holdfast.OrderID, sale *fixedSale, person []byte, address holdfast.EmailHash,
	reference string) orderSlot {
	slot := m.holdImportedSale(e, id, id.Hold().StaffBuyer(), sale)
	if len(person) > 0 {
		m.setPerson(id.Hold(), person)
	}
	return m.sellImportedHold(e, slot, m.beginPurchase(e, address, noTraits), reference)
}

func (m *Machine) holdImportedSale(e *event, id holdfast.OrderID, buyer holdfast.BuyerID, sale *fixedSale) holdSlot {
	sale.buyer = buyer
	sale.prices = make([]int64, len(sale.units))
	return m.holdFixedSale(e, id.Hold(), sale)
}

func (m *Machine) sellImportedHold(e *event, slot holdSlot, purchase purchaseSlot, reference string) orderSlot {
	o := orderRecord{Kind: holdfast.SoldElsewhere, State: holdfast.OrderPaid, Cashier: m.state.cashierNumber(e, m.author), Purchase: purchase}
	return m.makeOrder(e, slot, o, orderDetails{}, reference)
}

// deliverImportedOrder emails a new order if its buyer is to get it, or if one of its tickets has no code of its seller.
func (m *Machine) deliverImportedOrder(order orderSlot, email bool) {
	s := &m.state
	needsCodes := !s.ticketsWithoutExternalCode(s.orders.At(order)).isEmpty()
	s.takePoolCodes(s.orders.At(order), false)
	if email || needsCodes {
		m.emailBuyer(order, changeSold.of(noTickets, 0))
	}
}

// checkImportGate says whether a date gives out seats to an import. Its sale may be closed or paused, as is wise meanwhile.
func (m *Machine) checkImportGate(e *event) holdfast.Outcome {
	if e.spec.Vouchers.Enabled {
		return holdfast.ChangeNotAllowed
	}
	if e.spec.Status == eventspec.StatusDraft {
		return holdfast.EventNotOpen
	}
	if outcome := m.askGate(e, gateRequest{rules: rulesOfPath[pathImport]}); outcome != holdfast.OK {
		return outcome
	}
	if m.state.isSealed(e) {
		return holdfast.SeatingPlanSealed
	}
	return holdfast.OK
}

// checkImport checks all but the seats.
func (m *Machine) checkImport(e *event, c *command.ImportOrder) holdfast.Outcome {
	s := &m.state
	if c.Order.Hold().Event() != e.id || m.findHold(c.Order.Hold()) != 0 {
		return e.refuse(c, conflict("order", "the id is in use, or belongs to another event"))
	}
	if outcome := m.checkImportGate(e); outcome != holdfast.OK {
		return outcome
	}
	if e.external.importedCount+len(c.Tickets) > s.limits.ImportedTicketsMax {
		return e.refuse(c, conflict("tickets", "a date can have %d imported tickets", s.limits.ImportedTicketsMax))
	}
	for _, t := range c.Tickets {
		if key, ok := e.external.byImportID[t.Import.ID]; ok && e.External.get(key).Import.State != holdfast.ImportCancelled {
			return e.refuse(c, conflict("id", "%.64q was imported before", t.Import.ID))
		}
		if !e.mayImportCode(t.Code) {
			return e.refuse(c, conflict("code", "the code of %.64q is in use", t.Import.ID))
		}
	}
	if r := s.checkRoomForCodes(e, len(c.Tickets)); r != nil {
		return e.refuse(c, r)
	}
	return holdfast.OK
}

// mayImportCode reports whether a code is empty, new, or that of a ticket which its seller has cancelled.
func (e *event) mayImportCode(code string) bool {
	key, isKnown := e.external.byCode[code]
	return !isKnown || e.External.get(key).Import.State == holdfast.ImportCancelled
}

// withSellersCode returns the record with a code for a version, which mayImportCode must allow. A cancelled ticket loses the code.
func (e *event) withSellersCode(r externalRecord, code string, version uint32) externalRecord {
	if code == "" {
		return r
	}
	isCode := func(c holdfast.ExternalCode) bool { return c.Code == code }
	if key, isKnown := e.external.byCode[code]; isKnown && key != r.Key {
		old := e.External.get(key)
		old.Codes = append([]holdfast.ExternalCode(nil), slices.DeleteFunc(slices.Clone(old.Codes), isCode)...)
		e.putExternal(old)
	}
	r.Codes = append(slices.Clip(r.Codes), holdfast.ExternalCode{Code: code, Version: version})
	return r
}

// pickImportedUnits returns a unit for each ticket. Each is available, blocked, or in a basket.
func (m *Machine) pickImportedUnits(e *event, c *command.ImportOrder) (units []holdfast.SeatIndex, _ holdfast.Outcome) {
	if int(c.Allocation) > len(e.spec.Allocations) {
		return nil, holdfast.SelectionInvalid
	}
	for _, t := range c.Tickets {
		if int(t.Seat) >= e.units.Len() || t.AnyInSection != e.spec.Sections[e.units.Section(t.Seat)].General() ||
			t.Type == command.KeepPriceType || e.lacksPriceType(t.Type) || t.Type != 0 && e.units.IsAddOn(t.Seat) ||
			len(units) > 0 && e.units.IsAddOn(units[len(units)-1]) && !e.units.IsAddOn(t.Seat) {
			return nil, holdfast.SelectionInvalid
		}
		units = append(units, t.Seat)
	}
	if outcome := m.pickInSections(e, c, units); outcome != holdfast.OK {
		return nil, outcome
	}
	var freed []holdfast.SeatIndex
	fitsGames := m.fitsGames(e, units)
	for _, unit := range units {
		switch state := e.units.State(unit); {
		case state == holdfast.Sold, m.resales[resaleSeat{e.index, unit}] != 0, e.units.IsMarked(unit), !fitsGames:
			return nil, e.refuse(c, &explanation{outcome: holdfast.SeatTaken, Field: "seat", Reason: "it is sold here",
				Seats: []holdfast.SeatIndex{unit}})
		case e.renewal.keepsSeat(unit):
			return nil, e.refuse(c, &explanation{outcome: holdfast.SeatTaken, Field: "seat", Reason: "a first right has it",
				Seats: []holdfast.SeatIndex{unit}})
		case state == holdfast.Blocked && !e.units.CanUnblock(e.spec, []holdfast.SeatIndex{unit}):
			return nil, holdfast.SelectionInvalid
		case belongsToHold(state):
			freed = append(freed, unit)
		}
	}
	return units, e.units.CheckDays(units, freed)
}

// pickInSections replaces the units of the tickets that have no seat with available ones of their sections.
func (m *Machine) pickInSections(e *event, c *command.ImportOrder, units []holdfast.SeatIndex) holdfast.Outcome {
	request := seating.Request{Allocation: c.Allocation}
	for _, t := range c.Tickets {
		if !t.AnyInSection {
			continue
		}
		section := e.units.Section(t.Seat)
		at := slices.IndexFunc(request.Selections, func(s command.SeatSelection) bool { return s.Section == section })
		switch {
		case at >= 0:
			request.Selections[at].Count++
		case e.spec.IsAddOn(section):
			request.Selections = append(request.Selections, command.SeatSelection{Kind: command.SelectAddOn, Section: section, Count: 1})
		default:
			request.Selections = append(request.Selections, command.SeatSelection{Kind: command.SelectGeneral, Section: section, Count: 1})
		}
	}
	if len(request.Selections) == 0 {
		return holdfast.OK
	}
	if outcome := m.pick(e, &request); outcome != holdfast.OK {
		return outcome
	}
	picked := slices.Clone(m.picker.Units)
	for i, t := range c.Tickets {
		if t.AnyInSection {
			at := slices.IndexFunc(picked, func(unit holdfast.SeatIndex) bool { return e.units.Section(unit) == e.units.Section(t.Seat) })
			units[i] = picked[at]
			picked = slices.Delete(picked, at, at+1)
		}
	}
	return holdfast.OK
}

// updateImport follows the seller. Repeating it changes nothing.
func (m *Machine) updateImport(e *event, c *command.UpdateImport) holdfast.Outcome {
	s := &m.state
	key, ok := e.external.byImportID[c.Import.ID]
	if !ok {
		return holdfast.OrderUnknown
	}
	order, ticket := s.ticketWithKey(e, key)
	index := int(key.Number) - 1
	r := e.External.get(key)
	if !s.openTickets(s.orders.At(order)).has(index) {
		return holdfast.OK
	}
	if c.Import.State == holdfast.ImportCancelled {
		r.Import.State = holdfast.ImportCancelled
		e.putExternal(r)
		m.cancelImported(order, ticketAt(index))
		return holdfast.OK
	}

	hasNewCode := c.Code != "" && e.external.byCode[c.Code] != key
	if hasNewCode && !e.mayImportCode(c.Code) {
		return e.refuse(c, conflict("code", "the code of %.64q is in use", c.Import.ID))
	}
	if refusal := s.checkRoomForCodes(e, 1); hasNewCode && refusal != nil {
		return e.refuse(c, refusal)
	}
	if hasNewCode && len(r.Codes) == holdfast.ExternalCodesPerTicketMax {
		return e.refuse(c, conflict("code", "a ticket can have had %d external codes", holdfast.ExternalCodesPerTicketMax))
	}
	if !hasNewCode && r.Import == c.Import {
		return holdfast.OK
	}
	isSuspended := c.Import.State == holdfast.ImportSuspended
	resumes := r.Import.State == holdfast.ImportSuspended && !isSuspended
	if resumes {
		m.addHistory(order, historyRecord{Kind: holdfast.HistoryResumed, Tickets: ticketAt(index)})
	} else if isSuspended && r.Import.State != holdfast.ImportSuspended {
		m.addHistory(order, historyRecord{Kind: holdfast.HistorySuspended, Tickets: ticketAt(index)})
	}
	r.Import = c.Import
	switch {
	case !hasNewCode:
	case s.transferred(new(s.detailsOf(s.orders.At(order)))).has(index):
		r = e.withSellersCode(r, c.Code, 0) // the seller's buyer has given the ticket away, which has revoked this version
	default:
		s.tickets.Edit(ticket).Version++
		r = e.withSellersCode(r, c.Code, s.tickets.At(ticket).Version)
		m.addHistory(order, historyRecord{Kind: holdfast.HistoryCodeChanged, Tickets: ticketAt(index)})
	}
	e.putExternal(r)
	m.record(order, changeDetails.of(noTickets, 0))
	if resumes && r.codeOf(s.tickets.At(ticket).Version) == "" {
		m.emailTicketsAgain(order, ticketAt(index))
	}
	return holdfast.OK
}

// cancelImported ends tickets without an email to their buyer, whom the seller has told.
func (m *Machine) cancelImported(order orderSlot, tickets ticketSet) {
	s := &m.state
	o := *s.orders.At(order)
	_, inside := s.usedTickets(&o)
	for _, lines := range s.linesToRefund(&o, ticketsByOrder{order: tickets}) {
		if lines.order == order { // the fee of add-ons that were bought here stays
			m.applyRefund(new(s.planRefund(lines, 0, false)), true)
		}
	}
	for _, t := range s.ticketsIn(order, inside.among(tickets)) {
		m.keepSeatOfGuest(s.eventOf(&o), t.Seat)
	}
}
