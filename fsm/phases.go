package fsm

import (
	"cmp"
	"iter"
	"slices"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/fsm/internal/accesscode"
	"github.com/holdfast-db/holdfast/internal/command"
	"github.com/holdfast-db/holdfast/internal/seating"
)

// This file implements sale phases, such as a members' presale, and the scheduled release of reserved seats. Both
// follow the wall clock. When a phase ends, the sale returns to the state SaleDraft (not open yet), so no seats can be
// held until the next phase opens. If that phase has a waiting room, it gets a new queue, which opens before the phase
// does. The file also has the code for cancelled and postponed events, and for access codes.
//
// A phase decides who may buy, how many tickets, and which seats. An allocation is a set of seats that are kept back
// from the public sale, for sponsors for example. A phase or an allocation can require an access code.

// applyPhase brings the event's current sale phase, and the seats on sale in it, up to date with the wall clock.
func (m *Machine) applyPhase(e *event) {
	phase, soldAs := e.spec.PhaseAt(m.state.wallMs), e.spec.AllocationsAt(m.state.wallMs)
	changed := phase != e.phaseIndex || !slices.Equal(soldAs, e.units.SoldAs())
	if changed {
		if phase != e.phaseIndex && e.queue != nil {
			m.endPhaseQueue(e)
		}
		e.phaseIndex = phase
		e.setRules()
		e.units.SetSpec(e.spec, soldAs)
		m.markOffersDue(e)
	}
	switch open := e.phaseOpen(m.state.wallMs); {
	case len(e.spec.Phases) > 0 && open && e.saleState == holdfast.SaleDraft && e.spec.Status != eventspec.StatusDraft:
		m.setSaleState(e, holdfast.SaleOpen)
	case !open && e.saleState == holdfast.SaleOpen:
		m.setSaleState(e, holdfast.SaleDraft)
	case changed:
		m.publishEventChange(e)
	}
}

// endPhaseQueue deletes the queue and shopping sessions of a sale phase that has ended, so that the next phase can
// start a new queue. Holds stay until their deadline. Visitors stay on the waitlist only if they left an email address.
func (m *Machine) endPhaseQueue(e *event) {
	m.dropWaitlistEntries(e, false)
	// Positions in the old queue mean nothing in the next one. Clear them, and keep the waitlist's order in Arrival.
	for i, slot := range e.waitlist {
		r := m.state.waitlist.Edit(slot)
		r.Position, r.Arrival = 0, uint32(i)
	}
	for slot, b := range m.state.buyers.All() {
		if b.Event != e.index || b.QueueEntryState == notInQueue {
			continue
		}
		if m.sessionTimers.Has(slot) {
			m.sessionTimers.Remove(slot)
		}
		*m.state.buyers.Edit(slot) = buyerRecord{ID: b.ID, Event: b.Event, CoolDownUntil: b.CoolDownUntil, Tickets: b.Tickets, NewestHold: b.NewestHold,
			WaitlistSlot: b.WaitlistSlot}
	}
	m.changedQueues = slices.DeleteFunc(m.changedQueues, func(x *event) bool { return x == e })
	e.queue = nil
	e.activity.EndQueue()
}

// An organizer cancels or postpones an event by changing its spec. The shard then runs an order sweep: it notifies or
// refunds all orders, a few per log entry. This continues even if the organizer's client exits (see decision 43).

const (
	orderSweepChangesMax = 256    // orders changed per log entry
	orderSweepScansMax   = 16_384 // orders scanned per log entry, including those of other events
	// An order sweep, which notifies or refunds all buyers of an event, pauses while the event has orderSweepBacklogMax
	// effects due in the outbox. Without this limit, the refunds and emails of other events could be delayed for hours.
	orderSweepBacklogMax = 1024
)

// startOrderSweep checks whether the event's new spec cancels or postpones it. If so, it starts a
// gradual pass over all orders that notifies their buyers and, for a cancellation, refunds them.
func (m *Machine) startOrderSweep(e *event, old *eventspec.Spec) {
	switch {
	case old.Status == eventspec.StatusCancelled:
		return
	case e.spec.Status == eventspec.StatusCancelled:
		m.setSaleState(e, holdfast.SaleClosed)
		for unit := range holdfast.SeatIndex(e.units.Len()) {
			if s := e.units.State(unit); s == holdfast.Held || s == holdfast.Paying {
				// The event is cancelled, so end the hold even if its buyer is paying. A payment that completes later
				// is refunded.
				m.endHold(e.units.Owner(unit), holdfast.HoldReleased)
			}
		}
	case e.spec.Postponed == old.Postponed:
		return
	}
	e.orderSweep = orderSweep{}
	if e.isCancelledOrPostponed() && e.orderCount > 0 {
		e.orderSweep, m.orderSweepRunning = orderSweep{1, uint32(m.state.orders.Slots()) + 1}, true
	}
}

// isCancelledOrPostponed reports whether the event was cancelled or postponed. Only for such an event do snapshots
// include e.orderSweep, the progress of notifying and refunding its buyers.
func (e *event) isCancelledOrPostponed() bool {
	return e.spec.Status == eventspec.StatusCancelled || e.spec.Postponed.FromMs != 0
}

// orderSweepMayContinue reports whether more buyers can be notified of the event's cancellation or postponement now.
// This work pauses while the event has too many due effects in the outbox. It never pauses for an event without a
// payment provider, because there may be no worker that executes such an event's effects.
func (e *event) orderSweepMayContinue() bool {
	return e.orderSweep.running() && (e.dueEffectCount < orderSweepBacklogMax || !e.paymentRules.Enabled())
}

// continueOrderSweeps processes the next batch of orders of cancelled or postponed events. It notifies the buyers
// and, if the event is cancelled, refunds them.
func (m *Machine) continueOrderSweeps() {
	if !m.orderSweepRunning {
		return
	}
	m.orderSweepRunning = false
	changed, scanned := 0, 0
	for _, e := range m.state.events {
		for a := &e.orderSweep; e.orderSweepMayContinue() && changed < orderSweepChangesMax && scanned < orderSweepScansMax; a.next++ {
			if scanned++; m.state.orders.Has(a.next) && m.notifyOrRefund(e, a.next) {
				changed++
			}
		}
		m.orderSweepRunning = m.orderSweepRunning || e.orderSweep.running()
	}
}

// notifyOrRefund notifies one order's buyer of the postponement or cancellation, and refunds the order if the event is
// cancelled. It returns false if the order has no valid tickets for the event.
func (m *Machine) notifyOrRefund(e *event, order uint32) bool {
	o := *m.state.orders.At(order)
	h := m.state.holds.At(o.Hold)
	switch {
	case h.Event != e.index || m.unrefundedUnits(&o) == 0:
		return false
	case e.spec.Status != eventspec.StatusCancelled:
		m.notify(order, holdfast.NotificationPostponed)
		return true
	}
	// Record the refund even if the payment is disputed. In that case the refund waits for the bank's decision, and is
	// not paid out if a chargeback returns the money.
	all, _ := m.selectRefundUnits(e, h, &o, &command.Refund{})
	owed := m.refundUnits(e, o.Hold, all, holdfast.RefundOrganizer)
	if o.Payment == 0 && o.State == holdfast.OrderPaid {
		m.editDetails(order).ManualRefundDue = owed
	}
	m.updateRefundedOrder(o.Hold)
	m.notify(order, holdfast.NotificationEventCancelled)
	return true
}

// returnOrder refunds an order for a postponed event, at the request of a buyer who cannot attend on the new date.
// Orders not paid through the provider, such as invoiced ones, must be refunded by the organizer instead.
func (m *Machine) returnOrder(c *command.ReturnOrder) holdfast.Outcome {
	e, slot, outcome := m.findOrder(c.Event, c.Order)
	if outcome != holdfast.OK {
		return outcome
	}
	o := m.state.orders.At(m.state.holds.At(slot).Order)
	switch {
	case m.unrefundedUnits(o) == 0:
		return holdfast.OK
	case m.state.wallMs >= e.spec.Postponed.RefundUntilMs, o.Payment == 0 && m.state.detailsOf(o).RemainingMinor > 0:
		return holdfast.ReturnNotAllowed
	}
	refund := command.Refund{Header: c.Header, Order: c.Order, Reason: holdfast.RefundOrganizer, ReturnSeats: true}
	for index, unit := range e.unitsOf(m.state.holds.At(slot), nil) {
		// Skip seats that were refunded earlier: including them in this refund would put them back on sale.
		if m.state.detailsOf(o).RefundedUnits>>index&1 == 0 {
			refund.Seats = append(refund.Seats, unit)
		}
	}
	return m.refund(&refund)
}

// The functions below handle access codes (see package accesscode). Each hold made with a code counts towards the
// code's usage limit. A hold that ends without a sale no longer counts. An order counts permanently, even after a
// refund.

// putCodes creates, changes or revokes a batch of access codes atomically.
func (m *Machine) putCodes(c *command.PutCodes) holdfast.Outcome {
	e := m.event(c.Event)
	switch {
	case e == nil:
		return holdfast.EventUnknown
	case c.Revoked && !m.state.accessCodes.Revoke(e.index, c.Codes):
		return holdfast.CodeInvalid
	case c.Revoked:
		return holdfast.OK
	case int(c.Phase) > len(e.spec.Phases) || int(c.Allocation) > len(e.spec.Allocations) || int(c.PriceType) >= e.priceTypeCount,
		c.PriceType > 0 && e.spec.Prices.Types[c.PriceType].Removed,
		slices.ContainsFunc(c.Seats, func(u holdfast.SeatIndex) bool { return int(u) >= e.units.Len() }):
		return holdfast.SelectionInvalid
	case !m.state.accessCodes.Put(e.index, c.CodeTerms, c.Codes):
		return holdfast.CodesFull
	}
	return holdfast.OK
}

// codeOutcome returns OK if the access code can be used in the given phase, and otherwise the reason why not.
func codeOutcome(c *accesscode.Code, phase int) holdfast.Outcome {
	switch {
	case c.Revoked || c.Phase != 0 && int(c.Phase) != phase+1: // c.Phase counts from 1; 0 means any phase
		return holdfast.CodeInvalid
	case c.UsedUp():
		return holdfast.CodeUsedUp
	}
	return holdfast.OK
}

// checkAccess decides whether a buyer may hold seats in the current phase. code is the buyer's access code, or zero.
// Staff requests for a specific allocation need no code.
//
// currentSlot identifies the code that the hold already uses, and the result slot identifies the code that it will use.
// Both are indexes into state.accessCodes, or 0 for no code.
func (m *Machine) checkAccess(e *event, allocation holdfast.AllocationIndex, code holdfast.AccessCode, currentSlot uint32) (slot uint32, outcome holdfast.Outcome) {
	needsCode := e.audience != eventspec.ForEveryone && (allocation == holdfast.Public || e.isAccessible(allocation))
	switch {
	case code == holdfast.AccessCode{} && needsCode:
		return 0, holdfast.CodeRequired
	case code == holdfast.AccessCode{}:
		return 0, holdfast.OK
	case e.audience == eventspec.ForAddresses && needsCode:
		if _, invited := slices.BinarySearchFunc(e.currentPhase().Addresses, code, compareCodes); !invited {
			return 0, holdfast.CodeInvalid
		}
		return 0, holdfast.OK
	}
	slot = m.state.accessCodes.Find(e.index, code)
	if slot == 0 {
		return 0, holdfast.CodeInvalid
	}
	found := m.state.accessCodes.At(slot)
	if outcome = codeOutcome(&found, e.phaseIndex); outcome == holdfast.CodeUsedUp && slot == currentSlot {
		outcome = holdfast.OK
	}
	return slot, outcome
}

// allocationFor returns the allocation (group of seats) from which to pick a buyer's seats. The result can differ from
// the requested allocation, for example if the buyer's access code unlocks reserved seats. codeSlot is that code's
// index in state.accessCodes, or 0 for no code.
func (m *Machine) allocationFor(e *event, allocation holdfast.AllocationIndex, codeSlot uint32) holdfast.AllocationIndex {
	if codeSlot != 0 && !e.isAccessible(allocation) {
		if unlocked := m.state.accessCodes.At(codeSlot).Allocation; unlocked != holdfast.Public {
			allocation = unlocked
		}
	}
	if soldAs := e.units.SoldAs(); allocation != holdfast.Public && int(allocation) < len(soldAs) {
		return soldAs[allocation]
	}
	return allocation
}

func compareCodes(a, b holdfast.AccessCode) int { return slices.Compare(a[:], b[:]) }

// limitToAccessCodeSeats applies an access code that is valid only for certain seats. Seats that the buyer chose must
// be among them; a request for any n seats gets the first free ones. It returns false if the request cannot be met.
func (m *Machine) limitToAccessCodeSeats(e *event, codeSlot uint32, request *seating.Request) bool {
	if codeSlot == 0 || len(m.state.accessCodes.At(codeSlot).Seats) == 0 || seating.SelectedTickets(request.Selections) == 0 {
		return true
	}
	allowed, toPick := m.state.accessCodes.At(codeSlot).Seats, 0
	var seats []holdfast.SeatIndex
	var extras []command.SeatSelection
	for i := range request.Selections {
		switch selection := &request.Selections[i]; selection.Kind {
		case command.SelectSeats:
			seats = append(seats, selection.Seats...)
		case command.SelectExtra:
			extras = append(extras, *selection)
		default:
			toPick += int(selection.Count)
		}
	}
	for _, u := range seats {
		if !slices.Contains(allowed, u) {
			return false
		}
	}
	for _, u := range allowed {
		if free := e.units.State(u) == holdfast.Free || slices.Contains(request.CurrentUnits, u); toPick > 0 && free && !slices.Contains(seats, u) {
			seats, toPick = append(seats, u), toPick-1
		}
	}
	request.Selections = append(extras, command.SeatSelection{Kind: command.SelectSeats, Count: uint8(len(seats)), Seats: seats})
	return toPick == 0
}

// needsCode reports whether a price type is only for holders of an access code.
func (e *event) needsCode(t holdfast.PriceTypeIndex) bool {
	return t != 0 && e.spec.Prices.Types[t].NeedsCode
}

// codePriceType returns the price type that an access code unlocks, such as a members' price. It returns 0 if the code
// unlocks none, or if there is no code (codeSlot is 0).
func (m *Machine) codePriceType(codeSlot uint32) holdfast.PriceTypeIndex {
	if codeSlot == 0 {
		return 0
	}
	return m.state.accessCodes.At(codeSlot).PriceType
}

// applyCodePriceType gives the picked seats the price type that the hold's access code unlocks, such as a members'
// price. It changes only seats with the default type, up to the type's per-order limit.
//
// codeSlot and oldCodeSlot identify the hold's new and previous code. If they are equal, only newly added seats change.
// Otherwise the price type unlocked by the previous code is removed first.
func (m *Machine) applyCodePriceType(e *event, codeSlot, oldCodeSlot uint32) {
	if codeSlot == 0 || e.priceTypeCount == 1 {
		return
	}
	priceType := m.codePriceType(codeSlot)
	left := cmp.Or(int(e.spec.Prices.Types[priceType].PerOrderMax), holdfast.UnitsPerHoldMax)
	for _, unit := range m.picker.Units {
		if current := e.units.PriceType(unit); current == priceType {
			left--
		} else if codeSlot != oldCodeSlot && e.needsCode(current) {
			e.units.SetPriceType(unit, 0)
		}
	}
	for _, unit := range m.picker.Units {
		if left > 0 && e.units.PriceType(unit) == 0 && !e.units.IsExtra(unit) && (codeSlot != oldCodeSlot || e.units.Owner(unit) == 0) {
			e.units.SetPriceType(unit, priceType)
			left--
		}
	}
}

// accessCodeOf returns the slot in state.accessCodes of the hold's access code, or 0 if it has none.
func (m *Machine) accessCodeOf(holdSlot uint32) uint32 {
	if holdSlot == 0 || !m.state.holds.At(holdSlot).UsesCode {
		return 0
	}
	return m.state.accessCodes.UsedBy(m.state.holds.At(holdSlot).ID)
}

// useAccessCode records that a hold uses an access code. If the hold used another code before, it no longer counts
// towards that code's usage limit.
func (m *Machine) useAccessCode(codeSlot, holdSlot uint32) {
	h := m.state.holds.Edit(holdSlot)
	h.UsesCode = true
	m.state.accessCodes.Use(codeSlot, h.ID)
}

// Code returns one access code of an event.
func (m *Machine) Code(event holdfast.EventID, code holdfast.AccessCode) (holdfast.Code, bool) {
	e := m.event(event)
	if e == nil {
		return holdfast.Code{}, false
	}
	slot := m.state.accessCodes.Find(e.index, code)
	if slot == 0 {
		return holdfast.Code{}, false
	}
	return e.codeView(m.state.accessCodes.At(slot)), true
}

func (e *event) codeView(c accesscode.Code) holdfast.Code {
	return holdfast.Code{Code: c.Hash, CodeTerms: c.CodeTerms, Uses: c.Uses, Outcome: codeOutcome(&c, e.phaseIndex)}
}

// Codes returns the access codes of an event in the order of creation.
func (sv *StateView) Codes(event holdfast.EventID) iter.Seq[holdfast.Code] {
	return func(yield func(holdfast.Code) bool) {
		for _, e := range sv.state.events {
			if e.id != event {
				continue
			}
			for found := range sv.state.accessCodes.OfEvent(e.index) {
				if !yield(e.codeView(found)) {
					return
				}
			}
		}
	}
}

// setSaleState changes the state of an event's sale.
func (m *Machine) setSaleState(e *event, to holdfast.SaleState) {
	if to == holdfast.SaleOpen {
		e.publish()
	}
	e.saleState = to
	if to == holdfast.SaleClosed {
		// A closed sale offers no more seats to its waitlist, so delete the waitlist entries that store an email
		// address.
		m.dropWaitlistEntries(e, true)
	}
	if e.queue != nil && to == holdfast.SaleClosed {
		e.queue.saleClosedMs = m.state.wallMs
	}
	m.updateTurnClock(e)
	m.markOffersDue(e)
	m.publishEventChange(e)
}

// publish makes a draft event visible to visitors. It is called when the event's sale or queue is opened.
func (e *event) publish() {
	if e.spec.Status != eventspec.StatusDraft {
		return
	}
	spec := *e.spec // modify a copy, because a StateView may still be reading the old spec
	spec.Status = eventspec.StatusPublished
	e.spec = &spec
	e.version++
}

// setRules recomputes the event's cached rules from its spec and its current sale phase.
func (e *event) setRules() {
	var rules eventspec.HoldRules
	rules, e.queueSpec = e.spec.RulesIn(e.phaseIndex)
	e.rules, e.paymentRules, e.needsSession = rules.WithDefaults(), e.spec.PaymentRules.WithDefaults(), e.queueSpec.Enabled
	e.priceTypeCount = e.spec.PriceTypes()
	e.audience = eventspec.ForEveryone
	if phase := e.currentPhase(); phase != nil {
		e.audience = phase.Audience
	}
}
