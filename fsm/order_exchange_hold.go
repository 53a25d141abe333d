package fsm

import (
	"cmp"
	"slices"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/fsm/internal/accesscode"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/state/seating"
)

// This file begins a change, for a buyer or for staff. It is planned as a swap of the purchase's tickets: what the command does
// not ask to change stays.

func init() { handle((*Machine).holdChange, (*Machine).fillHoldChangeResult) }

// A changeChoice is what a HoldChange or a StaffHold asks for.
type changeChoice struct {
	command.OrderChange
	selections []command.SeatSelection
	network    holdfast.Trait
	byStaff    bool
	isWish     bool                      // it has won the seats in the ballot of a renewal
	keepsLink  bool                      // it must not replace a payment link that can be paid
	allocation holdfast.AllocationIndex  // only of staff, like types and code
	types      []holdfast.PriceTypeIndex // see command.StaffHold
	code       holdfast.AccessCode
}

func choiceOfStaff(c *command.StaffHold) *changeChoice {
	return &changeChoice{OrderChange: c.Change, selections: c.Selections, byStaff: true, allocation: c.Allocation,
		types: c.Types, code: c.Code}
}

// holdChange reserves what a buyer wants in a change.
func (m *Machine) holdChange(c *command.HoldChange) holdfast.Outcome {
	return m.holdChoice(&c.Header, &changeChoice{OrderChange: c.Change, selections: c.Selections, network: c.Network,
		keepsLink: !c.CancelPaymentLink})
}

// holdChoice makes the hold of a change. Until it is sold, it has a buyer of its own, so that its tickets count for no limit.
func (m *Machine) holdChoice(head *command.Header, c *changeChoice) holdfast.Outcome {
	id := holdfast.HoldID(head.ID)
	e := m.event(head.Event)
	switch {
	case m.findHold(id) != 0:
		return holdfast.CommandExpired
	case e == nil:
		return holdfast.EventUnknown
	}
	r, outcome := m.planChoice(e, c, m.pickInShare)
	if outcome != holdfast.OK {
		return outcome
	}
	switch plan, outcome := m.planChange(e, r, m.plan.units, m.plan.seatPrices()); {
	case outcome != holdfast.OK:
		return outcome
	case m.findBuyer(e, id.StaffBuyer()) != 0:
		return holdfast.ChangeNotAllowed
	case !c.byStaff && plan.isTooSmallToCharge(e):
		return holdfast.AmountTooSmall
	case c.keepsLink && m.hasPayableLink(r.order):
		return holdfast.HoldHasPaymentLink
	}

	slot := m.addPlannedHold(e, id, m.addBuyer(e, id.StaffBuyer()), m.state.clock+clockFromMs(e.rules.HoldTTLMs))
	if c.byStaff || m.plan.tickets == 0 {
		m.state.holds.Edit(slot).TermsVersion = 0
	}
	if !c.byStaff {
		m.editPurchase(r.order).ChangeHolds++
	}
	m.beginChange(id, r)
	return holdfast.OK
}

// planChoice writes the units that a change must hold into m.plan, and takes that through the gate.
func (m *Machine) planChoice(e *event, c *changeChoice, pick pickFunc) (changeRequest, holdfast.Outcome) {
	r, outcome := m.beginPlanOfChoice(e, c)
	if outcome != holdfast.OK {
		return r, outcome
	}
	p := &m.plan
	search := exchangeSearch{machine: m, from: m.state.dateOf(r.order), to: e, choice: c, request: &r, pick: pick}
	units, outcome := search.findUnits()
	switch {
	case outcome != holdfast.OK:
		return r, outcome
	case p.tickets != p.givenUp:
		return r, holdfast.ChangeNotAllowed
	case len(units) == 0 && r.inPlace.Tickets.isEmpty(): // to end add-ons for nothing new is a refund
		return r, holdfast.SelectionInvalid
	case len(units)+r.inPlace.Tickets.count() > m.state.unitsPerOrderMax():
		return r, holdfast.HoldTooLarge
	}
	p.setUnits(e, units)
	m.planTypesOfChange(e, c, &r)
	if outcome := m.checkPlan(e); outcome != holdfast.OK {
		return r, outcome
	}
	p.keepChosenPrices(e, search.from, search.moving)
	return r, holdfast.OK
}

// beginPlanOfChoice finds the order, starts m.plan, and checks all that does not depend on the new seats.
func (m *Machine) beginPlanOfChoice(e *event, c *changeChoice) (changeRequest, holdfast.Outcome) {
	s := &m.state
	r, lookup := m.findOrderToChange(e, c)
	p := m.beginPlan(e, gateRequest{network: c.network}, 0, holdfast.Public)
	if lookup == holdfast.OK {
		if s.dateOf(r.order) == e && c.keepsAddOns() {
			r.tickets = r.tickets.without(s.addOnsOf(r.order))
		}
		m.describePurchase(e, &p.gateRequest, r.order, r.tickets)
		p.countsFor = cmp.Or(s.holds.At(s.orders.At(r.order).Hold).Network, c.network)
		p.code = m.accessCodeOfPurchase(e, r.order)
		p.oldCode = p.code // the purchase has had its use
	}
	p.tickets = cmp.Or(seating.SelectedTickets(c.selections), p.givenUp)
	p.rules = rulesOfPath[c.path(p.tickets)]
	p.enterCode(c.code)
	switch outcome := m.gate(e, p, saleRules|accessRules); {
	case outcome != holdfast.OK:
		return r, outcome
	case !c.isValidOn(e):
		return r, holdfast.SelectionInvalid
	case lookup != holdfast.OK:
		return r, lookup
	case r.tickets.isEmpty() && !selectsAnything(c.selections), len(c.types) > int(p.tickets):
		return r, holdfast.SelectionInvalid
	case !c.byStaff && !s.offersChangeToBuyer(e, &r):
		return r, holdfast.ChangeNotAllowed
	}
	return r, m.gate(e, p, buyerRules)
}

func (c *changeChoice) path(tickets uint32) gatePath {
	switch {
	case c.byStaff:
		return pathStaffChange
	case tickets == 0:
		return pathLaterAddOns
	}
	return pathExchange
}

func (c *changeChoice) isValidOn(e *event) bool {
	return e.validSelections(c.allocation, c.selections) && !slices.ContainsFunc(c.types, e.lacksPriceType)
}

// keepsAddOns reports whether the purchase keeps the add-ons among the choice's tickets: on their own date they stay, and on
// another the same ones replace them. Only staff can exchange them for others, because that can refund them.
func (c *changeChoice) keepsAddOns() bool {
	return !c.byStaff || !slices.ContainsFunc(c.selections, isAddOnSelection)
}

func isAddOnSelection(s command.SeatSelection) bool { return s.Kind == command.SelectAddOn }

func selectsAnything(selections []command.SeatSelection) bool {
	return slices.ContainsFunc(selections, func(s command.SeatSelection) bool { return s.Count > 0 || len(s.Seats) > 0 })
}

// offersChangeToBuyer reports whether the organizer lets a buyer begin a change for the date e.
func (s *state) offersChangeToBuyer(e *event, r *changeRequest) bool {
	from := s.dateOf(r.order).spec
	takesExchanges := from.Exchanges.IsOpen(from, s.wallMs) && e.spec.Exchanges.Enabled
	return (r.tickets.isEmpty() || takesExchanges) && s.hasChangeHoldsLeft(s.orders.At(r.order))
}

// accessCodeOfPurchase returns the slot, on the date e, of the code with which an order was made, or else the nearest order
// that it has come from. It returns 0 if there is none, or if it is not valid there now. It may be used up.
func (m *Machine) accessCodeOfPurchase(e *event, order orderSlot) accesscode.Slot {
	s := &m.state
	var used accesscode.Slot
	for ; order != 0 && used == 0; order = s.changeThatMade(s.orders.At(order)).Origin {
		used = m.accessCodeOf(s.orders.At(order).Hold)
		if s.isOfBasket(s.orders.At(order)) { // it has passed a gate of its own
			break
		}
	}
	if used == 0 {
		return 0
	}
	if slot := s.accessCodes.Find(e.index, s.accessCodes.At(used).Hash); slot != 0 && m.codeIsValid(e, slot) {
		return slot
	}
	return 0
}

// planTypesOfChange gives each new ticket the price type that staff have chosen, or else that of the ticket which it replaces.
// A buyer's ticket that may not have that type gets the default.
func (m *Machine) planTypesOfChange(e *event, c *changeChoice, r *changeRequest) {
	s := &m.state
	ending := r.tickets.without(s.addOnsOf(r.order))
	old := s.ticketsIn(r.order, ending)
	seats := slices.Clone(m.plan.units)
	types := make([]holdfast.PriceTypeIndex, len(old))
	for i, number := range ending.numbers() {
		types[i] = e.samePriceType(s.dateOf(r.order), old[i].Type)
		if r.inPlace.Tickets.has(int(number) - 1) {
			seats = slices.Insert(seats, i, old[i].Seat)
		}
	}
	m.applyStaffTypes(e, c.types, seats[:len(old)], types)
	held := 0
	for i, number := range ending.numbers() {
		t := types[i]
		switch index := int(number) - 1; {
		case r.inPlace.Tickets.has(index):
			r.inPlace.Types[index] = t
			continue
		case c.byStaff:
			m.plan.types[held] = t
		default:
			m.offerType(e, held, t)
		}
		held++
	}
}

// samePriceType returns the number that a price type of a date has on e, or else 0.
func (e *event) samePriceType(from *event, t holdfast.PriceTypeIndex) holdfast.PriceTypeIndex {
	at := slices.IndexFunc(e.spec.Prices.Types, func(other eventspec.PriceType) bool {
		return t != 0 && !other.Removed && other.ID == from.spec.Prices.Types[t].ID
	})
	return holdfast.PriceTypeIndex(max(at, 0))
}

func (m *Machine) fillHoldChangeResult(c *command.HoldChange, outcome holdfast.Outcome) {
	if outcome == holdfast.OK {
		m.addHoldToResult(c.Event, holdfast.HoldID(c.ID))
	} else if e := m.event(c.Event); e != nil {
		request := seating.Request{Selections: c.Selections, NoOrphans: e.rules.NoOrphans, Withheld: e.withheldFrom(&c.Change)}
		m.addSeatConflictsToResult(e, &request, outcome)
		if hold := m.findHold(c.Change.Order.Hold()); hold != 0 && outcome == holdfast.BuyerCoolingDown {
			m.addBuyerToResult(e, m.state.buyers.At(m.state.holds.At(hold).Buyer).ID, outcome)
		}
	}
}
