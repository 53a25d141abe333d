package fsm

import (
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// This file handles an offline scan that arrives after its ticket has changed. The guest is inside, so the scan counts if
// the code was valid at the door. Whoever changed the ticket did not know that. docs/reference/rules.md has the rules.

// judgeAtItsTime lets an offline scan of a known ticket pass if its code was valid when it was made, although it is not
// now. It reports whether it has done so.
func (m *Machine) judgeAtItsTime(e *event, g *guest, x *scanRecord) bool {
	switch x.Verdict {
	case holdfast.ScanTransferred, holdfast.ScanReplaced, holdfast.ScanRefunded, holdfast.ScanUnpaid, holdfast.ScanDisputed,
		holdfast.ScanCancelled, holdfast.ScanOnResale, holdfast.ScanExchanged:
	default:
		return false
	}
	if e.spec.IsOver(x.AtMs) || e.spec.Status == eventspec.StatusCancelled && x.AtMs >= e.Life.CancelledMs {
		return false
	}
	if g.link != nil && !m.state.admits(g) {
		return false
	}
	version, valid := m.state.ticketAsOf(m.state.orders.At(g.order), g.index, x.AtMs)
	if !valid || !x.Ticket.IsManual() && x.Ticket.Version != version {
		return false
	}
	x.Verdict = holdfast.ScanWelcome
	if x.Out {
		x.Verdict = holdfast.ScanGoodbye
	}
	return true
}

// ticketAsOf replays an order's history, and returns the version that one of its tickets had at a time, and whether it was
// valid. If the history has lost changes, it was not.
func (s *state) ticketAsOf(o *orderRecord, index int, atMs int64) (version uint32, valid bool) {
	details := s.detailsOf(o)
	var ended, returned, disputed, unpaid bool
	emails := 0
	for _, x := range s.historyOf(&details) {
		if x.isAboutEmail() {
			emails++
		}
		// A ticket that was imported as suspended has been so before the import.
		isOfSeller := x.Kind == holdfast.HistorySuspended || x.Kind == holdfast.HistoryResumed
		if x.AtMs > atMs && !(isOfSeller && x.AtMs == o.SoldAtMs) {
			continue
		}
		is := func(k changeKind) bool {
			if k.history == holdfast.HistoryBooked {
				return x.isAboutLedger() && x.Detail == uint8(k.ledger)
			}
			return x.Kind == k.history
		}
		switch {
		case is(changeCaptureFailed), is(changePaidAgain):
			unpaid = is(changeCaptureFailed)
		case is(changeDisputed[holdfast.DisputeOpened]), is(changeDisputed[holdfast.DisputeLost]):
			disputed = true
		case is(changeDisputed[holdfast.DisputeWon]), is(changeChargebackReversed):
			disputed = false
		case is(changeInvoiceCancelled):
			ended = true
		case !x.Tickets.has(index):
		case is(changeRefundGranted), is(changeExchanged):
			ended = true
		case is(changeReinstated):
			ended = false
		case isOfSeller:
			unpaid = x.Kind == holdfast.HistorySuspended
		case is(changeReturned), is(changeReturnWithdrawn):
			returned = is(changeReturned)
		case is(changeReseated), is(changeTransferred), is(changeRecalled), is(changeAddress), x.Kind == holdfast.HistoryCodeChanged:
			version++
		}
	}
	if o.Kind == holdfast.SoldByTransfer {
		unpaid = !s.wasPaidByTransfer(o, &details, atMs)
	}
	// trimHistory drops a change only if no email but the newest is left.
	incomplete := details.HistoryCount >= holdfast.HistoryMax && emails <= 1
	return version, !incomplete && !ended && !returned && !disputed && !unpaid
}

// wasPaidByTransfer reports whether the order of a bank transfer had its money at a time. One that has bought nothing never had.
func (s *state) wasPaidByTransfer(o *orderRecord, details *orderDetails, atMs int64) bool {
	var dueMinor int64
	if o.SoldAtMs <= atMs {
		dueMinor = details.Quote.TotalMinor // the sale has no record among the entries
	}
	for _, entry := range s.entriesOf(details) {
		if entry.AtMs <= atMs {
			for _, part := range s.entryParts(o, &details.Quote, entry) {
				dueMinor += part.Amounts.Total()
			}
		}
	}
	for _, p := range s.paymentsFor(o, details) {
		if p.AtMs <= atMs {
			dueMinor -= p.AmountMinor - p.SurplusMinor
		}
	}
	return s.isInvoiced(details) && dueMinor <= 0
}

// settleLateEntry keeps the seat of a ticket that has entered from being sold, if that is still possible. It reports
// whether staff must look at the ticket, because it was given up after it had entered.
func (m *Machine) settleLateEntry(e *event, g *guest, code holdfast.TicketRef) (givenUp bool) {
	o := m.state.orders.At(g.order)
	t, _ := m.findNamedTicket(m.state.eventOf(o).id, m.state.holds.At(o.Hold).ID.Order(), code.Number)
	ticket := m.state.ticketView(o, &t.details, t.index, m.state.tickets.At(g.slot))
	switch {
	case g.link != nil && ticket.SeatReturned:
		if seat, ok := g.link.inGame(ticket.Seat); ok {
			m.keepSeatOfGuest(e, seat)
		}
		return true
	case t.status == holdfast.TicketReturned && e.units.State(ticket.Seat) == holdfast.Available && !m.state.pausedAfterRestore:
		m.takeBackReturn(&t)
		m.changeTerms(e) // the buyer may be over the limit now
	case ticket.SeatReturned:
		m.keepSeatOfGuest(e, ticket.Seat)
		return true
	}
	return !code.IsManual() && code.Version < ticket.TransferredVersion
}

// keepSeatOfGuest blocks a seat that a guest without a valid ticket sits on, if it is available. A seat that waits for its resale
// is left alone, because blocking it would refund it.
func (m *Machine) keepSeatOfGuest(e *event, seat holdfast.SeatIndex) {
	if e.units.State(seat) == holdfast.Available && m.resales[resaleSeat{e.index, seat}] == 0 {
		m.transitionUnit(e, seat, holdfast.Available, holdfast.Blocked, 0)
	}
}
