package fsm

import (
	"math"
	"slices"

	"github.com/holdfast-db/holdfast"
	"github.com/holdfast-db/holdfast/fsm/command"
	"github.com/holdfast-db/holdfast/fsm/container"
	"github.com/holdfast-db/holdfast/fsm/faultinject"
)

// The table of buyers. There is a record for each buyer of an event from the first hold or queue entry until it is no
// longer needed.

// findBuyer returns the slot of a buyer's record; 0 if there is none.
func (m *Machine) findBuyer(e *event, id holdfast.BuyerID) uint32 {
	return m.byBuyer.Find(m.hashBuyer(e.index, id), func(slot uint32) bool {
		b := m.state.buyers.At(slot)
		return b.ID == id && b.Event == e.index
	})
}

// hashBuyer includes the event, because a buyer has one record per event.
func (m *Machine) hashBuyer(place uint16, id holdfast.BuyerID) uint64 {
	return container.HashID(m.seed+uint64(place), id)
}

// addBuyer adds a record.
func (m *Machine) addBuyer(e *event, id holdfast.BuyerID) uint32 {
	slot := m.state.buyers.Add(buyerRecord{ID: id, Event: e.index})
	m.byBuyer.Add(m.hashBuyer(e.index, id), slot)
	return slot
}

// orderCounts has the number of orders of each buyer, indexed by the buyer's slot. Refunded and cancelled orders count,
// too. A buyer with orders is never deleted. The counts are computed from the orders. They are not in buyerRecord,
// because that fills a cache line.
type orderCounts []uint32

func (c orderCounts) get(buyer uint32) uint32 {
	if int(buyer) >= len(c) {
		return 0
	}
	return c[buyer]
}

func (c *orderCounts) count(buyer uint32) {
	if n := int(buyer) + 1 - len(*c); n > 0 {
		*c = append(*c, make(orderCounts, n)...)
	}
	(*c)[buyer]++
}

// checkBuyer returns OK if the buyer may have a new hold of count units. buyer is the slot of the buyer's record, or 0
// if there is none.
func (m *Machine) checkBuyer(e *event, buyer uint32, count uint32) holdfast.Outcome {
	var b buyerRecord
	if buyer != 0 {
		b = *m.state.buyers.At(buyer)
	}
	if faultinject.Active(faultinject.LimitLate) {
		b.Units = unitsBeforeEntry(m, e, &b)
	}
	switch {
	case b.NewestHold != 0 && !e.rules.ManyOpenHolds:
		return holdfast.BuyerHasHold
	case b.CoolDownUntil > m.state.clock:
		return holdfast.BuyerCoolingDown
	case count > e.remainingLimit(b.Units):
		return holdfast.BuyerOverLimit
	}
	return holdfast.OK
}

// checkChange returns OK if the buyer may change the hold.
func (m *Machine) checkChange(h *holdRecord, buyer holdfast.BuyerID) holdfast.Outcome {
	switch {
	case m.state.buyers.At(h.Buyer).ID != buyer && !faultinject.Active(faultinject.OwnerUnchecked):
		return holdfast.HoldNotYours
	case h.State == holdfast.HoldSold:
		return holdfast.HoldAlreadySold
	case h.State != holdfast.HoldOpen:
		return holdfast.HoldInPayment
	}
	return holdfast.OK
}

// remainingLimit returns how many more units a buyer may take, given the number they already have. It returns 0 if the
// buyer is over the limit, which can happen after the limit is lowered.
func (e *event) remainingLimit(units uint32) uint32 {
	if e.rules.SeatsPerBuyer == 0 {
		return math.MaxUint32
	}
	return uint32(e.rules.SeatsPerBuyer) - min(units, uint32(e.rules.SeatsPerBuyer))
}

// coolDown blocks new holds of a buyer for a while after a hold expired.
func (m *Machine) coolDown(e *event, buyer uint32, expiredAt holdfast.Clock) {
	m.coolDownUntil(buyer, expiredAt+fromMs(e.rules.CoolDownMs))
}

// coolDownAfterRelease blocks new holds of a buyer after a release. The longer the hold lasted, the longer the block:
// after half of the hold's time it is half of the cool-down, in whole seconds. So buyers cannot keep seats longer by
// releasing and holding them again, and a buyer who releases at once does not wait.
func (m *Machine) coolDownAfterRelease(e *event, h *holdRecord) {
	all := uint64(e.rules.HoldTTLMs)
	if h.Extended {
		all += uint64(e.rules.ExtensionMs)
	}
	left := uint64(max(h.Deadline, m.state.clock)-m.state.clock) / 1000
	passed := all - min(left, all) // left can exceed the full hold time if the rules have changed
	seconds := uint64(e.rules.CoolDownMs) * passed / max(all, 1) / 1000
	m.coolDownUntil(h.Buyer, m.state.clock+holdfast.Clock(seconds)*1_000_000)
}

func (m *Machine) coolDownUntil(buyer uint32, until holdfast.Clock) {
	if until > m.state.buyers.At(buyer).CoolDownUntil {
		m.state.buyers.Edit(buyer).CoolDownUntil = until
		m.coolDownsUntil = max(m.coolDownsUntil, until)
	}
}

// fillBuyer adds the buyer's remaining limit to the result and, for some refusals, the existing hold or the time to
// wait.
func (m *Machine) fillBuyer(e *event, buyer holdfast.BuyerID, o holdfast.Outcome) {
	var b buyerRecord
	if slot := m.findBuyer(e, buyer); slot != 0 {
		b = *m.state.buyers.At(slot)
	}
	r := &m.output.result
	if e.rules.SeatsPerBuyer > 0 {
		r.RemainingLimit = uint16(e.remainingLimit(b.Units))
	}
	switch o {
	case holdfast.BuyerHasHold:
		if b.NewestHold != 0 {
			m.fillHold(m.state.holds.At(b.NewestHold).ID)
		}
	case holdfast.BuyerCoolingDown:
		// rounded up, so that a retry after this time is accepted
		r.RetryAfterMs = uint32((max(b.CoolDownUntil, m.state.clock) - m.state.clock + 999) / 1000)
	}
}

// Each log entry sweeps a few buyer records and deletes those that are no longer needed. It checks one record per
// command, to keep up with new buyers, plus a fixed number, to make progress when traffic is low.
const (
	sweepPerEntry   = 16
	sweepPerCommand = 1
)

// sweepBuyers continues the sweep from where the previous log entry stopped.
func (m *Machine) sweepBuyers(commands int) {
	buyers := &m.state.buyers
	for range min(sweepPerEntry+sweepPerCommand*commands, buyers.Slots()) {
		if m.state.sweepBuyer++; int(m.state.sweepBuyer) > buyers.Slots() {
			m.state.sweepBuyer = 1
		}
		slot := m.state.sweepBuyer
		if !buyers.Has(slot) {
			continue
		}
		if b := buyers.At(slot); b.Units == 0 && b.NewestHold == 0 && b.Waitlist == 0 &&
			b.CoolDownUntil <= m.state.clock && m.orderCounts.get(slot) == 0 && m.purgeQueueEntry(b) {
			m.byBuyer.Remove(m.hashBuyer(b.Event, b.ID), slot)
			buyers.Remove(slot)
		}
	}
}

// personRecord refers to the personal data of a hold or order, which is encrypted before it enters the log. It is
// deleted on request, or when the hold has ended and no late payment can still buy its seats.

type personRecord struct {
	Hold  holdfast.HoldID
	First uint32 // slot of the first chunk
	Bytes uint16
	_     [2]uint8
}

func (m *Machine) findPerson(hold holdfast.HoldID) uint32 {
	return m.byPerson.Find(container.HashID(m.seed, hold), func(slot uint32) bool { return m.state.persons.At(slot).Hold == hold })
}

// putPerson stores or replaces personal data.
func (m *Machine) putPerson(c *command.PutPerson) holdfast.Outcome {
	e := m.event(c.Event)
	if e == nil {
		return holdfast.EventUnknown
	}
	if _, o := m.findEventHold(e, c.Hold); o != holdfast.OK {
		return o
	}

	m.setPerson(c.Hold, c.Blob)
	return holdfast.OK
}

func (m *Machine) setPerson(hold holdfast.HoldID, blob []byte) {
	m.deletePerson(hold)
	slot := m.state.persons.Add(personRecord{Hold: hold, First: m.state.putChunks(blob), Bytes: uint16(len(blob))})
	m.byPerson.Add(container.HashID(m.seed, hold), slot)
}

// erasePerson deletes personal data. It succeeds even if there is none.
func (m *Machine) erasePerson(c *command.ErasePerson) holdfast.Outcome {
	e := m.event(c.Event)
	if e == nil {
		return holdfast.EventUnknown
	}
	slot, _ := m.findEventHold(e, c.Hold)
	if c.Hold.IsMailedOffer() { // an offer that cannot be emailed would only keep seats from the next buyer
		if i := slices.IndexFunc(e.waitlist, func(r uint32) bool { return m.state.waitlist.At(r).Offer == c.Hold }); i >= 0 {
			m.leaveWaitlistSlot(e, m.state.waitlist.At(e.waitlist[i]).Buyer)
		}
	}
	late := m.findLateCapture(c.Hold)
	if slot != 0 || late != 0 && m.state.payments.At(late).Event == e.index {
		m.deletePerson(c.Hold)
	}
	return holdfast.OK
}

func (m *Machine) deletePerson(hold holdfast.HoldID) {
	slot := m.findPerson(hold)
	if slot == 0 {
		return
	}
	m.state.dropChunks(m.state.persons.At(slot).First)
	m.byPerson.Remove(container.HashID(m.seed, hold), slot)
	m.state.persons.Remove(slot)
}

// deleteUnneededPerson deletes the personal data of a hold that has ended for good. If a late payment could still buy
// the seats, the data is kept for the receipt.
func (m *Machine) deleteUnneededPerson(hold holdfast.HoldID) {
	if m.byPerson.Len() > 0 && m.findPerson(hold) != 0 && m.findHold(hold) == 0 && m.findLateCapture(hold) == 0 {
		m.deletePerson(hold)
	}
}

// findLateCapture returns the slot of a payment that could still buy the seats of an ended hold: its method captures at
// once, and the provider has not confirmed its void. It returns 0 if there is none.
func (m *Machine) findLateCapture(hold holdfast.HoldID) uint32 {
	for attempt := holdfast.Attempt(1); attempt <= holdfast.AttemptsMax; attempt++ {
		slot := m.findAttempt(hold, attempt)
		if slot != 0 && m.state.payments.At(slot).Seats != 0 && m.state.payments.At(slot).State == holdfast.PaymentVoidPending {
			return slot
		}
	}
	return 0
}

// Person returns the encrypted personal data of a hold or order.
func (m *Machine) Person(hold holdfast.HoldID) ([]byte, bool) {
	slot := m.findPerson(hold)
	if slot == 0 {
		return nil, false
	}
	p := m.state.persons.At(slot)
	return m.state.readChunks(p.First, int(p.Bytes), nil), true
}

// Customer service for existing orders: sending emails and changing seats.

// notify enqueues a receipt if the order has an address, and a notification for the organizer if the Checkout rules ask
// for it.
func (m *Machine) notify(order uint32, topic holdfast.NotificationReason) {
	o := m.state.orders.At(order)
	e := m.state.events[m.state.holds.At(o.Hold).Event]
	x := effectRecord{Order: order, Event: e.index, Reason: topic, State: holdfast.EffectPending}
	if m.hasAddress(e, o) {
		x.Kind = holdfast.EffectReceipt
		m.addEffect(x)
	}
	if e.checkout.Enabled() && e.checkout.Notify {
		x.Kind = holdfast.EffectNotify
		m.addEffect(x)
	}
}

// hasAddress reports whether an order's buyer can get mails. Sales without Checkout rules store no contact id.
func (m *Machine) hasAddress(e *event, o *orderRecord) bool {
	if e.checkout.Enabled() {
		return m.state.totalsOf(o).Contact != holdfast.ContactID{}
	}
	return m.rules >= 3 && m.findPerson(m.state.holds.At(o.Hold).ID) != 0
}

// mailOrder sends the buyer a message about the order as it is now.
func (m *Machine) mailOrder(c *command.MailOrder) holdfast.Outcome {
	e, slot, found := m.findOrder(c.Event, c.Order)
	if found != holdfast.OK {
		return found
	}
	order := m.state.holds.At(slot).Order
	o := m.state.orders.At(order)
	if !m.hasAddress(e, o) && (!e.checkout.Enabled() || c.Contact == holdfast.ContactID{}) {
		return holdfast.OrderWithoutMail
	}

	if c.Contact != (holdfast.ContactID{}) {
		corrected := m.rules >= 3 && m.hasAddress(e, o) && m.state.totalsOf(o).Contact != c.Contact
		totals := m.editTotals(order)
		totals.Contact = c.Contact
		if corrected && totals.Serial < math.MaxUint16 {
			totals.Serial++
		}
	}
	reason := mailReasons[o.State]
	switch {
	case e.spec.Stage == command.StageCancelled:
		reason = holdfast.NotificationEventCancelled
	case o.Payment != 0 && m.state.payments.At(o.Payment).Dispute == holdfast.DisputeOpened:
		reason = holdfast.NotificationDisputed
	}
	m.addEffect(effectRecord{Kind: holdfast.EffectReceipt, Order: order, Event: e.index, Reason: reason, State: holdfast.EffectPending})
	return holdfast.OK
}

// mailReasons maps each order state to the email that is sent for it.
var mailReasons = map[holdfast.OrderState]holdfast.NotificationReason{
	holdfast.OrderCapturing: holdfast.NotificationPaid, holdfast.OrderPaid: holdfast.NotificationPaid, holdfast.OrderUnpaid: holdfast.NotificationUnpaid,
	holdfast.OrderRefunded: holdfast.NotificationRefunded, holdfast.OrderCancelled: holdfast.NotificationCancelled,
}

// moveOrder moves tickets of an order to different seats, in any allocation. Nothing is charged or refunded.
func (m *Machine) moveOrder(c *command.MoveOrder) holdfast.Outcome {
	e, slot, found := m.findOrder(c.Event, c.Order)
	switch {
	case e == nil:
		return found
	case e.spec.Stage == command.StageCancelled:
		return holdfast.EventClosed
	case !e.validSeats(c.From) || !e.validSeats(c.To):
		return holdfast.SelectionInvalid
	case found != holdfast.OK:
		return found
	}
	h := *m.state.holds.At(slot)
	if _, ok := m.selectRefundUnits(e, &h, m.state.orders.At(h.Order), &command.Refund{Seats: c.From}); !ok {
		return holdfast.SeatNotInOrder
	}
	units, paid := e.unitsOf(&h, nil), e.seatPrices(&h)
	for place, unit := range units {
		if i := slices.Index(c.From, unit); i >= 0 {
			units[place] = c.To[i]
		}
	}
	lists, prices, ok := e.listWithPrices(h.Prices, units, paid)
	if !ok {
		return holdfast.MoveMixesPrices
	}
	if len(e.takenTargets(c)) > 0 {
		return holdfast.SeatTaken
	}

	for _, unit := range c.From {
		m.moveUnit(e, unit, holdfast.Sold, holdfast.Free, slot)
		if c.Block && !slices.Contains(c.To, unit) {
			m.moveUnit(e, unit, holdfast.Free, holdfast.Blocked, 0)
		}
	}
	m.assignUnits(e, slot, units)
	for _, unit := range c.To {
		e.units.SetPriceType(unit, paid[slices.Index(units, unit)].Type)
		m.moveUnit(e, unit, holdfast.Held, holdfast.Sold, slot)
	}
	e.prices, m.state.holds.Edit(slot).Prices = lists, prices
	m.notify(h.Order, holdfast.NotificationMoved)
	return holdfast.OK
}

func (m *Machine) fillMoveResult(c *command.MoveOrder, o holdfast.Outcome) {
	if r := &m.output.result; o == holdfast.SeatTaken {
		r.Unavailable = append(r.Unavailable, m.event(c.Event).takenTargets(c)...)
	}
}

func (e *event) validSeats(seats []holdfast.SeatIndex) bool {
	return e.validSelections(holdfast.Public, []command.SeatSelection{{Kind: command.SelectSeats, Seats: seats}}) &&
		!slices.ContainsFunc(seats, e.units.IsExtra)
}

// takenTargets returns the destination seats that are neither free nor vacated by the move itself.
func (e *event) takenTargets(c *command.MoveOrder) []holdfast.SeatIndex {
	return slices.DeleteFunc(slices.Clone(c.To), func(unit holdfast.SeatIndex) bool {
		return e.units.State(unit) == holdfast.Free || slices.Contains(c.From, unit)
	})
}

// listWithPrices finds or adds a price list that gives the units the prices originally paid, so that refunds and
// reports stay correct after a move to another tier. It uses at most half of the price list capacity; the rest is
// reserved for price changes.
func (e *event) listWithPrices(old uint16, units []holdfast.SeatIndex, paid []command.SeatPrice) ([][]int64, uint16, bool) {
	list := slices.Clone(e.prices[old])
	price := func(i int) *int64 { return &list[int(e.units.Tier(units[i]))*e.priceTypes+int(paid[i].Type)] }
	for i := range units {
		*price(i) = paid[i].AmountMinor
	}
	for i := range units {
		if *price(i) != paid[i].AmountMinor {
			return nil, 0, false
		}
	}
	lists, at, _ := addPriceList(e.prices, list)
	return lists, at, len(lists) <= max(len(e.prices), priceListsMax/2)
}
