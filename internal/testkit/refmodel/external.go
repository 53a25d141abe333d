package refmodel

import (
	"math"
	"slices"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
)

// This file has imported orders and external codes.

// ticketsWhere returns those of all the event's tickets that match, in the order of sale.
func (e *modelEvent) ticketsWhere(matches func(*modelTicket) bool) (all []*modelTicket) {
	for _, h := range e.orders {
		all = append(all, filter(h.order.tickets, matches)...)
	}
	return all
}

func (t *modelTicket) hasCode(code string) bool {
	return slices.ContainsFunc(t.codes, func(c holdfast.ExternalCode) bool { return c.Code == code })
}

func (t *modelTicket) currentCode() string {
	for _, c := range t.codes {
		if c.Version == t.Version {
			return c.Code
		}
	}
	return ""
}

func (e *modelEvent) knowsCode(code string) bool {
	return slices.Contains(slices.Concat(e.pool, e.setAside), code) || len(e.ticketsWhere(func(t *modelTicket) bool { return t.hasCode(code) })) > 0
}

func (e *modelEvent) isCodeInUse(code string) bool {
	isOwner := func(t *modelTicket) bool { return t.hasCode(code) && t.Import.State != holdfast.ImportCancelled }
	return slices.Contains(slices.Concat(e.pool, e.setAside), code) || len(e.ticketsWhere(isOwner)) > 0
}

func (m *model) hasRoomForCodes(e *modelEvent, n int) bool {
	for _, t := range e.ticketsWhere(func(*modelTicket) bool { return true }) {
		n += len(t.codes)
	}
	return len(e.pool)+len(e.setAside)+n <= m.limits.ExternalCodesMax
}

// giveCode takes the code from any cancelled ticket.
func (e *modelEvent) giveCode(to *modelTicket, code string, version uint32) {
	if code == "" {
		return
	}
	for _, t := range e.ticketsWhere(func(t *modelTicket) bool { return t.hasCode(code) }) {
		t.codes = filter(t.codes, func(c holdfast.ExternalCode) bool { return c.Code != code })
	}
	to.codes = append(to.codes, holdfast.ExternalCode{Code: code, Version: version})
}

func (h *modelHold) ticketsWithoutCode() []*modelTicket {
	return filter(h.order.tickets, func(t *modelTicket) bool { return h.statusOf(t) == holdfast.TicketValid && t.currentCode() == "" })
}

// handOutPoolCodes gives the pool's codes to the valid tickets that have none, in the order of sale.
func (e *modelEvent) handOutPoolCodes(isLate bool) {
	for i := 0; i < len(e.orders) && len(e.pool) > 0; i++ {
		for _, t := range e.orders[i].ticketsWithoutCode() {
			if len(e.pool) > 0 && len(t.codes) < holdfast.ExternalCodesPerTicketMax {
				t.codes = append(t.codes, holdfast.ExternalCode{Code: e.pool[0], Version: t.Version, IsLate: isLate})
				e.pool = e.pool[1:]
			}
		}
	}
}

func (e *modelEvent) setPoolAside() {
	e.setAside = slices.Concat(e.setAside, e.pool)
	e.pool = nil
}

func (m *model) addToCodePool(e *modelEvent, c *command.AddToCodePool) holdfast.Outcome {
	var fresh []string
	for _, code := range c.Codes {
		if !slices.Contains(fresh, code) && !slices.ContainsFunc(append(m.datesOf(e), e), func(d *modelEvent) bool { return d.knowsCode(code) }) {
			fresh = append(fresh, code)
		}
	}
	if !m.hasRoomForCodes(e, len(fresh)) || len(e.pool)+len(fresh) > m.limits.CodePoolMax {
		return holdfast.EventConflict
	}
	e.pool = slices.Concat(e.pool, fresh)
	e.handOutPoolCodes(true)
	return holdfast.OK
}

func (m *model) checkImport(e *modelEvent, c *command.ImportOrder) holdfast.Outcome {
	switch {
	case c.Order.Hold().Event() != e.id || m.holds[c.Order.Hold()] != nil:
		return holdfast.EventConflict
	case e.spec.Status == eventspec.StatusDraft:
		return holdfast.EventNotOpen
	case m.suspended:
		return holdfast.EventPaused
	case e.over || e.isCancelled():
		return holdfast.EventClosed

	}
	imported := e.ticketsWhere(func(t *modelTicket) bool { return t.Import.ID != "" })
	for _, t := range c.Tickets {
		isSame := func(old *modelTicket) bool {
			return old.Import.ID == t.Import.ID && old.Import.State != holdfast.ImportCancelled
		}
		if slices.ContainsFunc(imported, isSame) || e.isCodeInUse(t.Code) {
			return holdfast.EventConflict
		}
	}
	if len(imported)+len(c.Tickets) > m.limits.ImportedTicketsMax || !m.hasRoomForCodes(e, len(c.Tickets)) {
		return holdfast.EventConflict
	}
	if int(c.Allocation) > len(e.spec.Allocations) {
		return holdfast.SelectionInvalid
	}
	for i, t := range c.Tickets {
		if int(t.Seat) >= len(e.units) || t.AnyInSection != e.isGeneralAdmission(t.Seat) || e.lacksType(t.Type) ||
			t.Type != 0 && e.isAddOn(t.Seat) || i > 0 && e.isAddOn(c.Tickets[i-1].Seat) && !e.isAddOn(t.Seat) {
			return holdfast.SelectionInvalid
		}
	}
	return holdfast.OK
}

// unitsOfImport returns a unit for each ticket.
func (m *model) unitsOfImport(e *modelEvent, c *command.ImportOrder) (units []holdfast.SeatIndex, _ holdfast.Outcome) {
	var selections []command.SeatSelection
	for _, t := range filter(c.Tickets, func(t command.ImportedTicket) bool { return t.AnyInSection }) {
		wanted := command.SeatSelection{Kind: command.SelectGeneral, Section: holdfast.SectionIndex(e.units[t.Seat].section)}
		if e.isAddOn(t.Seat) {
			wanted.Kind = command.SelectAddOn
		}
		if !slices.ContainsFunc(selections, func(s command.SeatSelection) bool { return s.Section == wanted.Section }) {
			selections = append(selections, wanted)
		}
		selections[slices.IndexFunc(selections, func(s command.SeatSelection) bool { return s.Section == wanted.Section })].Count++
	}
	general, addOns := splitSelections(selections)
	pick := e.pickAll(seatRequest{allocation: c.Allocation, selections: general}, addOns)
	if pick.outcome != holdfast.OK {
		return nil, pick.outcome
	}
	for _, t := range c.Tickets {
		u := t.Seat
		if t.AnyInSection {
			u = filter(pick.units, func(u holdfast.SeatIndex) bool {
				return e.units[u].section == e.units[t.Seat].section && !slices.Contains(units, u)
			})[0]
		}
		waits := func(t *modelTicket) bool { return t.Seat == u && e.orderOf(t).awaitsResale(t) }
		switch {
		case e.units[u].state == holdfast.Sold, len(e.ticketsWhere(waits)) > 0:
			return nil, holdfast.SeatTaken
		case e.units[u].state == holdfast.Blocked && !e.mayUnblock([]holdfast.SeatIndex{u}):
			return nil, holdfast.SelectionInvalid
		}
		units = append(units, u)
	}
	return units, e.checkDays(units, e.takenOf(units))
}

func (m *model) importOrder(e *modelEvent, c *command.ImportOrder) holdfast.Outcome {
	if outcome := m.checkImport(e, c); outcome != holdfast.OK {
		return outcome
	}
	units, outcome := m.unitsOfImport(e, c)
	if outcome != holdfast.OK {
		return outcome
	}
	h := e.newHold(c.Order.Hold(), holdfast.BuyerID(c.Order))
	h.units = units
	for i, u := range units {
		h.setType(u, c.Tickets[i].Type)
		if basket := e.units[u].hold; basket != nil {
			m.endHold(basket, holdfast.HoldReleased)
		}
		e.setUnits([]holdfast.SeatIndex{u}, nil, holdfast.Available)
	}
	m.addHold(h, m.clock+1)
	o := &modelOrder{kind: holdfast.SoldElsewhere, ref: c.Reference, cashier: m.author, modelPurchase: h.newPurchase(c.EmailHash, holdfast.Traits{})}
	m.makeOrder(h, o, modelBill{})
	for i, t := range o.tickets {
		t.Import = c.Tickets[i].Import
		e.giveCode(t, c.Tickets[i].Code, 0)
		t.cameUnpaid = t.Import.State == holdfast.ImportSuspended
		if true {
		}
	}
	return holdfast.OK
}

func (m *model) updateImport(e *modelEvent, c *command.UpdateImport) holdfast.Outcome {
	found := e.ticketsWhere(func(t *modelTicket) bool { return t.Import.ID == c.Import.ID })
	if len(found) == 0 {
		return holdfast.OrderUnknown
	}
	t := found[len(found)-1]
	h := e.orderOf(t)
	isNew := c.Code != "" && !t.hasCode(c.Code)
	switch {
	case t.Refunded:
		return holdfast.OK
	case c.Import.State == holdfast.ImportCancelled:
		t.Import.State = holdfast.ImportCancelled
		m.refundBy(h.order.byOrder(refundTerms{tickets: found[len(found)-1:], most: math.MaxInt64, returnsSeats: true})[0])
		if t.Inside {
			e.keepSeatOfGuest(t)
		}
		return holdfast.OK
	case isNew && (e.isCodeInUse(c.Code) || !m.hasRoomForCodes(e, 1) || len(t.codes) == holdfast.ExternalCodesPerTicketMax):
		return holdfast.EventConflict
	case !isNew && t.Import == c.Import:
		return holdfast.OK
	}
	t.Import = c.Import
	if m.wallMs == h.order.soldMs {
		t.cameUnpaid = c.Import.State == holdfast.ImportSuspended
	}
	if isNew && t.Holder.IsZero() {
		t.Version++
		e.giveCode(t, c.Code, t.Version)
	} else if isNew {
		e.giveCode(t, c.Code, 0)
	}
	return holdfast.OK
}
