package fsm

import (
	"fmt"
	"slices"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/query"
	"github.com/holdfast-db/holdfast/internal/state/wire"
)

// This file keeps each order's history for customer support, and for offline scans that arrive late. The audit log cannot serve, because
// it forgets, and knows only what staff do. The first sale and the scans have no records here: they are added to a read.

func init() { handle((*Machine).giveOutTickets, nil) }

// historyRecord is an entry of an order's history: see holdfast.HistoryEntry. Its size is 40 bytes.
type historyRecord struct {
	AtMs, AmountMinor int64
	Tickets           ticketSet
	From, To          holdfast.SeatIndex
	Older             historySlot // the order's previous record; 0: none
	Author            uint16      // see state.cashierNumber
	Kind              holdfast.HistoryKind
	Detail            uint8 // a LedgerEntryKind if isAboutLedger, and otherwise a NotificationReason
}

func (x *historyRecord) isAboutLedger() bool {
	return x.Kind == holdfast.HistoryBooked || x.Kind == holdfast.HistoryLinkedDispute
}

func (x *historyRecord) isAboutEmail() bool {
	return x.Kind >= holdfast.HistoryEmailRequested && x.Kind <= holdfast.HistoryFriendEmailed || x.Kind == holdfast.HistoryEmailBounced
}

// addHistory adds a record to an order's history, with the time and the author. It does nothing if order is 0. It is for
// what changes nothing, such as an email that goes out. A change goes through Machine.record.
func (m *Machine) addHistory(order orderSlot, x historyRecord) {
	if order == 0 {
		return
	}
	s := &m.state
	o := s.orders.At(order)
	x.AtMs = s.wallMs
	x.Author = s.cashierNumber(s.eventOf(o), m.auditedAuthor)
	details := s.storeDetails(order)
	s.appendHistory(details, x)
	if details.HistoryCount > holdfast.HistoryMax {
		s.trimHistory(details)
	}
}

func (s *state) appendHistory(details *orderDetails, x historyRecord) {
	x.Older = details.NewestHistory
	details.NewestHistory = s.history.Add(x)
	details.HistoryCount++
}

// trimHistory drops the oldest record about an email, or else the oldest of all, but never the newest. So a buyer who asks
// for emails again and again cannot push out what staff have done.
func (s *state) trimHistory(details *orderDetails) {
	var dropAfter historySlot
	for slot, foundEmail := details.NewestHistory, false; s.history.At(slot).Older != 0; slot = s.history.At(slot).Older {
		if isEmail := s.history.At(s.history.At(slot).Older).isAboutEmail(); isEmail || !foundEmail {
			dropAfter = slot
			foundEmail = isEmail
		}
	}
	dropped := s.history.At(dropAfter).Older
	s.history.Edit(dropAfter).Older = s.history.At(dropped).Older
	s.history.Remove(dropped)
	details.HistoryCount--
}

// historyOf returns the records of an order, oldest first.
func (s *state) historyOf(details *orderDetails) (all []*historyRecord) {
	for slot := details.NewestHistory; slot != 0; slot = s.history.At(slot).Older {
		all = append(all, s.history.At(slot))
	}
	slices.Reverse(all)
	return all
}

// addEmailToHistory records that an email was sent, or has failed for good. It ignores other effects.
func (m *Machine) addEmailToHistory(effect *effectRecord, sent bool) {
	x := historyRecord{Detail: uint8(effect.Reason)}
	if effect.Also == 0 { // otherwise they are only a part of what it told
		x.AmountMinor = effect.Amount
		x.Tickets = effect.Tickets
	}
	switch {
	case effect.Kind != holdfast.EffectReceipt:
		return
	case !sent:
		x.Kind = holdfast.HistoryEmailFailed
	case effect.Subject.transfer().IsZero():
		x.Kind = holdfast.HistoryEmailSent
	default:
		x.Kind = holdfast.HistoryFriendEmailed
	}
	m.addHistory(effect.Order, x)
}

// givenOutAgainMs is for how long the same tickets can be given to the same author without another record. So printing
// again and again cannot push out what staff have done.
const givenOutAgainMs = 60 * 60 * 1000

// giveOutTickets records who gets the codes of the valid tickets that the order's buyer holds.
func (m *Machine) giveOutTickets(c *command.GiveOutTickets) holdfast.Outcome {
	e, hold, outcome := m.findOrder(c.Event, c.Order)
	if e != nil && c.ToTurnstiles {
		return holdfast.OK
	}
	if outcome != holdfast.OK {
		return outcome
	}
	s := &m.state
	order := s.holds.At(hold).Order
	o := s.orders.At(order)
	details := s.detailsOf(o)
	var tickets ticketSet
	for index := range s.ticketsOf(o) {
		if s.ticketStatus(o, &details, index) == holdfast.TicketValid {
			tickets.add(ticketAt(index))
		}
	}
	tickets = tickets.without(s.transferred(&details))
	isRepeat := func(x *historyRecord) bool {
		isSame := x.Kind == holdfast.HistoryGivenOut && x.Tickets == tickets && e.cashier(x.Author) == m.auditedAuthor
		return isSame && s.wallMs-x.AtMs < givenOutAgainMs
	}
	if !tickets.isEmpty() && !slices.ContainsFunc(s.historyOf(&details), isRepeat) {
		m.addHistory(order, historyRecord{Kind: holdfast.HistoryGivenOut, Tickets: tickets})
	}
	return holdfast.OK
}

func answerOrderHistory(m *Machine, c *query.Call, q query.OrderRequest) ([]holdfast.HistoryEntry, error) {
	history, ok := m.OrderHistory(c.Event, q.Order)
	return history, found(ok, "order", q.Order)
}

// OrderHistory returns what has happened to an order, oldest first. ok is false if the event has no such order.
func (m *Machine) OrderHistory(event holdfast.EventID, id holdfast.OrderID) (all []holdfast.HistoryEntry, ok bool) {
	e, hold, outcome := m.findOrder(event, id)
	if outcome != holdfast.OK {
		return nil, false
	}
	s := &m.state
	o := s.orders.At(s.holds.At(hold).Order)
	details := s.detailsOf(o)
	for _, x := range s.historyOf(&details) {
		entry := holdfast.HistoryEntry{At: holdfast.WallTime(x.AtMs), Kind: x.Kind, AmountMinor: x.AmountMinor,
			Tickets: x.Tickets.numbers(), From: x.From, To: x.To, Author: e.cashier(x.Author)}
		if x.isAboutLedger() {
			entry.Ledger = holdfast.LedgerEntryKind(x.Detail)
		} else {
			entry.Email = holdfast.NotificationReason(x.Detail)
		}
		all = append(all, entry)
	}
	all = append(all, s.scanHistory(e, o)...)
	slices.SortStableFunc(all, func(a, b holdfast.HistoryEntry) int { return a.At.Compare(b.At) })
	return slices.Insert(all, 0, holdfast.HistoryEntry{At: holdfast.WallTime(o.SoldAtMs), Kind: holdfast.HistoryBooked,
		Ledger: holdfast.LedgerSale, AmountMinor: details.Quote.TotalMinor, Tickets: s.allTickets(o).numbers(),
		Author: e.cashier(o.Cashier)}), true
}

// scanHistory returns the latest scans of an order's tickets, in the order of their arrival.
func (s *state) scanHistory(e *event, o *orderRecord) (all []holdfast.HistoryEntry) {
	var slots []scanSlot
	for _, t := range s.ticketsOf(o) {
		for slot := range e.scansOf(t) {
			slots = append(slots, slot)
		}
	}
	slices.Sort(slots)
	for _, slot := range slots[max(len(slots)-holdfast.HistoryMax, 0):] {
		x := e.scans.At(slot)
		kind := holdfast.HistoryScannedIn
		switch {
		case x.Undone:
			kind = holdfast.HistoryScanUndone
		case !x.Verdict.Passes() && !x.Offline:
			kind = holdfast.HistoryScanRefused
		case x.Out:
			kind = holdfast.HistoryScannedOut
		}
		all = append(all, holdfast.HistoryEntry{At: holdfast.WallTime(x.AtMs), Kind: kind, Door: e.doorOf(x),
			Tickets: []holdfast.TicketNumber{x.Ticket.Number}, Author: e.cashier(x.Author)})
	}
	return all
}

// validateHistory checks that an order's history names only tickets, seats and authors that exist. Its hold must be
// valid.
func (s *state) validateHistory(o *orderRecord) error {
	details := s.detailsOf(o)
	e := s.events[s.holds.At(o.Hold).Event]
	for _, x := range s.historyOf(&details) {
		if !x.Kind.Valid() || !x.Tickets.without(s.allTickets(o)).isEmpty() || int(max(x.From, x.To)) >= e.units.Len() ||
			int(x.Author) > len(e.Cashiers) {
			return fmt.Errorf("invalid entry of a history: %+v", *x)
		}
	}
	return nil
}

func (x *historyRecord) fields(c *wire.Codec) {
	wire.Int(c, 1, &x.AtMs)
	wire.Int(c, 2, &x.AmountMinor)
	x.Tickets.field(c, 3)
	wire.Uint(c, 4, &x.From)
	wire.Uint(c, 5, &x.To)
	wire.Uint(c, 6, &x.Author)
	wire.Uint(c, 7, &x.Kind)
	wire.Uint(c, 8, &x.Detail)
}
