package fsm

import (
	"cmp"
	"iter"
	"slices"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// This file creates the tickets of an order and decides their status. docs/concepts/money.md has the rules in words.

// ticketRecord is one seat or add-on of an order. What was sold never changes. Whether it is refunded, and who holds it,
// is in orderDetails. Tickets are never deleted.
type ticketRecord struct {
	eventspec.Line
	Seat    holdfast.SeatIndex // the current seat or, if that is back on sale, the last one
	Next    ticketSlot         // the order's next ticket; 0: none
	Version uint32             // see holdfast.Ticket
	// LastScan is its scan that arrived last; 0: none. It is derived from the scans.
	LastScan scanSlot
	Tier     holdfast.TierIndex // the tier in which it was sold
	Type     holdfast.PriceTypeIndex
	AddOn    bool
	// IsGift says that the organizer has given the ticket its seat, and has not sold it at its price: as a complimentary
	// or a guest's ticket, by waiving what an exchange costs, or by reseating. See planResale.
	IsGift  bool
	Returns uint8 // how often it was returned for resale
	// WantsCredit says that the buyer has chosen credit at its latest return.
	WantsCredit bool

	Continues, Original holdfast.TicketNumber // see holdfast.Ticket
}

// ticketsOf returns the tickets of an order with their indexes, which start at 0.
func (s *state) ticketsOf(o *orderRecord) iter.Seq2[int, *ticketRecord] {
	return func(yield func(int, *ticketRecord) bool) {
		for index, slot := 0, o.Tickets; slot != 0; index++ {
			t := s.tickets.At(slot)
			slot = t.Next
			if !yield(index, t) {
				return
			}
		}
	}
}

// ticketSlot returns the slot of the order's ticket with this index, or 0 if it has none.
func (s *state) ticketSlot(o *orderRecord, index int) ticketSlot {
	slot := o.Tickets
	for ; index > 0 && slot != 0; index-- {
		slot = s.tickets.At(slot).Next
	}
	return slot
}

// ticketsIn returns copies of some tickets of an order, by their numbers.
func (s *state) ticketsIn(order orderSlot, set ticketSet) (tickets []ticketRecord) {
	for index, t := range s.ticketsOf(s.orders.At(order)) {
		if set.has(index) {
			tickets = append(tickets, *t)
		}
	}
	return tickets
}

// addOnsOf returns those of an order's tickets that are add-ons.
func (s *state) addOnsOf(order orderSlot) (addOns ticketSet) {
	for index, t := range s.ticketsOf(s.orders.At(order)) {
		if t.AddOn {
			addOns.add(ticketAt(index))
		}
	}
	return addOns
}

func seatsOfTickets(tickets []ticketRecord) (seats []holdfast.SeatIndex) {
	for i := range tickets {
		seats = append(seats, tickets[i].Seat)
	}
	return seats
}

// allTickets returns the set of all tickets of an order.
func (s *state) allTickets(o *orderRecord) (all ticketSet) {
	for index := range s.ticketsOf(o) {
		all.add(ticketAt(index))
	}
	return all
}

// openTickets returns the tickets that are not refunded, exchanged or cancelled. Those that wait for their resale are open.
func (s *state) openTickets(o *orderRecord) ticketSet {
	if o.Details == 0 {
		return s.allTickets(o)
	}
	return s.allTickets(o).without(s.orderDetails.At(o.Details).endedTickets())
}

// endedTickets returns the tickets that are not open.
func (d *orderDetails) endedTickets() ticketSet {
	return d.Refunded.with(d.Returned.without(d.ForResale))
}

// billLines returns what each unit of a hold costs if the hold is sold for q. Quotes and sales both use it. The result
// reuses buffer.
func (e *event) billLines(h *holdRecord, q *eventspec.Quote, buffer []eventspec.Line) []eventspec.Line {
	lines := buffer[:0]
	var addOns ticketSet
	unit := h.FirstUnit
	for index := range h.UnitCount {
		lines = append(lines, eventspec.Line{PriceMinor: e.units.Price(unit)})
		if e.units.IsAddOn(unit) {
			addOns.add(ticketAt(index))
		}
		unit = e.units.Next(unit)
	}
	q.Split(lines, addOns.has, e.spec.Currency)
	return lines
}

// newTicket returns the ticket for a held unit.
func (e *event) newTicket(unit holdfast.SeatIndex, line eventspec.Line) ticketRecord {
	return ticketRecord{Line: line, Seat: unit, Tier: e.units.Tier(unit), Type: e.units.PriceType(unit),
		AddOn: e.units.IsAddOn(unit),
		// A price of 0 that is open to everyone is no gift: sellers could take their own seats at it.
		IsGift: line.PriceMinor == 0 && e.needsCode(e.units.PriceType(unit))}
}

// markAsGifts sets IsGift for all tickets of an order.
func (s *state) markAsGifts(o *orderRecord) {
	for slot := o.Tickets; slot != 0; slot = s.tickets.At(slot).Next {
		s.tickets.Edit(slot).IsGift = true
	}
}

// setLines gives the tickets of a new order other parts of its totals, before its receipt is issued.
func (s *state) setLines(o *orderRecord, lines []eventspec.Line) {
	slot := o.Tickets
	for _, line := range lines {
		t := s.tickets.Edit(slot)
		t.Line = line
		slot = t.Next
	}
}

// issueTickets creates the tickets of a hold that is being sold for q, and returns the slot of the first.
func (m *Machine) issueTickets(e *event, h *holdRecord, q *eventspec.Quote) ticketSlot {
	m.ticketLines = e.billLines(h, q, m.ticketLines)
	list := ticketList{}
	unit := h.FirstUnit
	for _, line := range m.ticketLines {
		m.state.appendTicket(&list, e.newTicket(unit, line))
		unit = e.units.Next(unit)
	}
	return list.first
}

// continueTickets records which of the ending tickets of the order from each ticket of the new order to replaces. They are
// paired in the order of their numbers, without add-ons.
func (s *state) continueTickets(from *orderRecord, ending ticketSet, to *orderRecord) {
	slot := to.Tickets
	for index, old := range s.ticketsOf(from) {
		if !ending.has(index) || old.AddOn {
			continue
		}
		for s.tickets.At(slot).AddOn {
			slot = s.tickets.At(slot).Next
		}
		t := s.tickets.Edit(slot)
		t.Continues = holdfast.TicketNumber(index + 1)
		t.Original = cmp.Or(old.Original, t.Continues)
		slot = t.Next
	}
}

// ticketList has the slots of the first and the last ticket of a list that is being built.
type ticketList struct{ first, last ticketSlot }

func (s *state) appendTicket(list *ticketList, t ticketRecord) {
	t.Next = 0
	slot := s.tickets.Add(t)
	if list.last == 0 {
		list.first = slot
	} else {
		s.tickets.Edit(list.last).Next = slot
	}
	list.last = slot
}

// selectTickets returns the tickets of an order that have the given seats, or all its tickets if there are no seats.
// Refunded and exchanged tickets do not count; those that wait for their resale do. ok is false if a seat has no such ticket,
// or is listed twice.
func (s *state) selectTickets(o *orderRecord, seats []holdfast.SeatIndex) (set ticketSet, ok bool) {
	own := s.openTickets(o)
	found := 0
	for index, t := range s.ticketsOf(o) {
		if own.has(index) && (len(seats) == 0 || slices.Contains(seats, t.Seat)) {
			set.add(ticketAt(index))
			found++
		}
	}
	return set, len(seats) == 0 || found == len(seats)
}

// reseatTickets gives the tickets the seats to which the order is moving: from[i] becomes to[i].
func (m *Machine) reseatTickets(order orderSlot, tickets ticketSet, from, to []holdfast.SeatIndex) change {
	c := change{changeKind: changeReseated}
	for index, slot := 0, m.state.orders.At(order).Tickets; slot != 0; index++ {
		t := m.state.tickets.Edit(slot)
		if i := slices.Index(from, t.Seat); tickets.has(index) && to[i] != t.Seat {
			c.seats = append(c.seats, seatChange{index, t.Seat, to[i]})
			c.tickets.add(ticketAt(index))
			t.Seat = to[i]
			t.IsGift = true
			t.Version++
		}
		slot = t.Next
	}
	return c
}

// ticketStatus decides whether the order's ticket with this index can be used. Nothing else may decide that.
func (s *state) ticketStatus(o *orderRecord, details *orderDetails, index int) holdfast.TicketStatus {
	switch {
	case details.Exchanged.has(index):
		return holdfast.TicketExchanged
	case details.Refunded.without(details.RefundedWithEvent).has(index):
		return holdfast.TicketRefunded
	case s.events[s.holds.At(o.Hold).Event].spec.Status == eventspec.StatusCancelled:
		return holdfast.TicketEventCancelled
	case details.ForResale.has(index):
		return holdfast.TicketReturned
	case s.isDisputed(o):
		return holdfast.TicketDisputed
	case o.State != holdfast.OrderPaid && o.State != holdfast.OrderCapturing,
		o.Kind == holdfast.SoldByTransfer && s.invoiceDue(o, details) > 0, // its payment was reversed
		s.isVoucherUnpaid(o, details),
		o.Kind == holdfast.SoldElsewhere && s.externalOf(o, index).Import.State == holdfast.ImportSuspended:
		return holdfast.TicketUnpaid
	}
	return holdfast.TicketValid
}

// isDisputed reports whether a dispute of a payment that has paid for the order is open or was lost.
func (s *state) isDisputed(o *orderRecord) bool {
	for c := range s.creditsOf(o) {
		if payment := s.paymentOf(c.Payer); payment != 0 && s.payments.At(payment).suspendsTickets() {
			return true
		}
	}
	return o.Payment != 0 && s.payments.At(o.Payment).suspendsTickets()
}

// view returns the part of a ticket's view that a quote shows too. q has the totals of its order.
func (t *ticketRecord) view(index int, q *eventspec.Quote) holdfast.Ticket {
	return holdfast.Ticket{Number: holdfast.TicketNumber(index + 1), Seat: t.Seat, AddOn: t.AddOn, Tier: t.Tier,
		Type: t.Type, Amounts: q.AmountsOf(t.Line), TaxBps: t.taxBps(q)}
}

// taxBps returns the tax rate of the ticket's price.
func (t *ticketRecord) taxBps(q *eventspec.Quote) uint16 {
	return q.Rates[eventspec.TaxClassOf(t.AddOn)]
}

// ticketViews returns all tickets of an order.
func (s *state) ticketViews(o *orderRecord, details *orderDetails) []holdfast.Ticket {
	views := make([]holdfast.Ticket, 0, s.holds.At(o.Hold).UnitCount)
	for index, t := range s.ticketsOf(o) {
		views = append(views, s.ticketView(o, details, index, t))
	}
	return views
}

// ticketView returns the order's ticket t, which has this index.
func (s *state) ticketView(o *orderRecord, details *orderDetails, index int, t *ticketRecord) holdfast.Ticket {
	v := t.view(index, &details.Quote)
	v.Status = s.ticketStatus(o, details, index)
	v.Version = t.Version
	v.Continues = t.Continues
	v.Original = t.Original
	v.Refunded = details.Refunded.has(index)
	v.SeatReturned = details.Returned.has(index)
	v.Ended = details.endedTickets().has(index)
	s.events[s.holds.At(o.Hold).Event].addScansToView(t, &v, s.wallMs)
	s.addHolderToView(details, index, &v)
	if s.eventOf(o).spec.Vouchers.Enabled {
		v.Voucher = new(s.voucherBalance(details, index, t))
	}
	if s.eventOf(o).season != nil {
		v.Season = s.seasonTicketView(o, index, t)
	}
	if len(s.eventOf(o).External) > 0 {
		r := s.externalOf(o, index)
		v.Import = r.Import
		v.ExternalCode = r.codeOf(t.Version)
	}
	return v
}

// billView returns what a hold costs if it is sold for q: the tickets, the fee per order, and the sum. For a hold that
// is already an order, it returns the tickets that are not refunded, and what remains of the order's value.
func (s *state) billView(h *holdRecord, q eventspec.Quote) (tickets []holdfast.Ticket, fee, sum holdfast.Amounts) {
	if h.State == holdfast.HoldSold {
		o := s.orders.At(h.Order)
		details := s.detailsOf(o)
		value := s.valueOf(o)
		tickets = slices.DeleteFunc(s.ticketViews(o, &details), func(t holdfast.Ticket) bool {
			return !value.open.has(int(t.Number) - 1)
		})
		for i := range tickets {
			tickets[i].ExternalCode = "" // a bill does not admit anyone
		}
		if value.orderFee {
			fee = value.quote.AmountsOf(value.quote.OrderFee())
		}
		return tickets, fee, value.remainingAmounts()
	}
	e := s.events[h.Event]
	unit := h.FirstUnit
	for index, line := range e.billLines(h, &q, nil) {
		t := e.newTicket(unit, line)
		tickets = append(tickets, t.view(index, &q))
		unit = e.units.Next(unit)
	}
	return tickets, q.AmountsOf(q.OrderFee()), q.Amounts()
}
