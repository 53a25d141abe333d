package refmodel

import (
	"slices"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/state/container"
)

// This file has the rules of the door: see "Check-in" in docs/reference/rules.md.

// modelScan is a scan without the fields that follow from other scans, or from its ticket.
type modelScan struct {
	holdfast.Scan
	ticket *modelTicket // nil if it is unknown
}

// shortCode returns the order's short code. No test has so many orders that two get the same first candidate.
func (h *modelHold) shortCode() holdfast.OrderCode {
	return holdfast.OrderCode(container.HashID(0, h.id)%holdfast.OrderCodeMax + 1)
}

func (e *modelEvent) scanByID(id holdfast.ScanID) *modelScan {
	return first(e.scans, func(s *modelScan) bool { return s.ID == id })
}

func (s *modelScan) counts() bool {
	return !s.Undone && !s.Earlier && (s.Verdict == holdfast.ScanWelcome || s.Verdict == holdfast.ScanGoodbye)
}

// timeline returns the scans of a ticket that count, and the scan also, by time and then by arrival.
func (e *modelEvent) timeline(t *modelTicket, also *modelScan) []*modelScan {
	scans := filter(e.scans, func(s *modelScan) bool { return s.ticket == t && (s.counts() || s == also) })
	slices.SortStableFunc(scans, func(a, b *modelScan) int { return a.At.Compare(b.At) })
	return scans
}

// updatePresence sets a ticket's fields from its latest scan.
func (e *modelEvent) updatePresence(t *modelTicket) {
	if t == nil {
		return
	}
	last := &modelScan{Scan: holdfast.Scan{Out: true}}
	if scans := e.timeline(t, nil); len(scans) > 0 {
		last = scans[len(scans)-1]
	}
	t.Days = e.daysOf(t.Seat)
	t.DaysEntered = 0
	for _, s := range e.timeline(t, nil) {
		if day := e.dayAt(holdfast.WallMs(s.At)); t.Days != 0 && day < len(e.spec.DayEnds()) {
			t.DaysEntered = t.DaysEntered.With(day)
		}
	}
	t.Inside = !last.Out && e.sameVisit(t, holdfast.WallMs(last.At), e.shard.wallMs)
	t.Door = last.Door
	t.ScannedAt = last.At
}

func (m *model) scan(e *modelEvent, c *command.Scan) holdfast.Outcome {
	s := e.scanByID(c.Scan)
	repeated := s != nil
	late := false
	if repeated && (s.Ticket != c.Ticket || s.Out != c.Out) {
		return holdfast.ScanIDReused
	}
	if !repeated {
		atMs := m.wallMs
		if c.OfflineMs != 0 && c.OfflineMs < atMs {
			atMs = c.OfflineMs
		}
		s = &modelScan{
			Scan: holdfast.Scan{ID: c.Scan, Ticket: c.Ticket, Door: c.Door, Out: c.Out, At: holdfast.WallTime(atMs),
				Author: m.author},
		}
		s.Verdict, s.ticket = e.verdict(c, atMs)
		s.Earlier = atMs < e.emptiedMs
		late = c.OfflineMs != 0 && s.ticket != nil && m.wasValid(e, s)
		if late {
			s.Verdict = map[bool]holdfast.Verdict{false: holdfast.ScanWelcome, true: holdfast.ScanGoodbye}[c.Out]
		}
	}
	passed := s.Verdict == holdfast.ScanWelcome || s.Verdict == holdfast.ScanGoodbye
	if c.OfflineMs != 0 {
		s.Offline = s.Offline || !repeated || !passed
		switch s.Verdict {
		case holdfast.ScanAlreadyIn:
			s.Verdict = holdfast.ScanWelcome
		case holdfast.ScanNotIn:
			s.Verdict = holdfast.ScanGoodbye
		}
	}
	if !repeated {
		unknown := filter(e.scans, func(other *modelScan) bool { return other.ticket == nil })
		if s.ticket == nil && len(unknown) >= m.limits.UnknownScansMax {
			return holdfast.OK
		}
		if !m.hasRoomFor(e, s) {
			return holdfast.ScansFull
		}
		e.scans = append(e.scans, s)
	}
	e.updatePresence(s.ticket)
	if late && !s.Out && !s.Earlier {
		m.enteredUnnoticed(e, s)
	}
	return holdfast.OK
}

func (t *modelTicket) isUsed() bool { return t.Door != "" }

// pastTicket is what a ticket was from a time on.
type pastTicket struct {
	fromMs  int64
	version uint32
	valid   bool
}

// advanceWallClock remembers what each ticket is at the end of the present millisecond, and then lets time pass.
func (m *model) advanceWallClock(wallMs int64) {
	if wallMs <= m.wallMs {
		return
	}
	for _, e := range m.arrived {
		for _, h := range e.orders {
			for _, t := range h.order.tickets {
				now := pastTicket{m.wallMs, t.Version, h.statusOf(t) == holdfast.TicketValid}
				if n := len(t.past); n == 0 || t.past[n-1].version != now.version || t.past[n-1].valid != now.valid {
					t.past = append(t.past, now)
				}
			}
		}
	}
	m.wallMs = wallMs
}

// wasValid reports whether a scan that is refused now for a change of its ticket would have passed when it was made.
func (m *model) wasValid(e *modelEvent, s *modelScan) bool {
	atMs := holdfast.WallMs(s.At)
	unchanged := []holdfast.Verdict{holdfast.ScanWelcome, holdfast.ScanGoodbye, holdfast.ScanAlreadyIn, holdfast.ScanNotIn,
		holdfast.ScanAddOn, holdfast.ScanNotAddOn, holdfast.ScanEventOver, holdfast.ScanWrongDay, holdfast.ScanWrongDoor,
		holdfast.ScanUnknownDoor}
	if slices.Contains(unchanged, s.Verdict) || atMs == m.wallMs || e.spec.EndMs() != 0 && atMs >= e.spec.EndMs() {
		return false
	}
	// The past of an order is lost once its history overflows. Of all changes, the runs make only ledger entries in such numbers.
	if len(e.orderOf(s.ticket).order.entries) > holdfast.HistoryMax {
		return false
	}
	then := pastTicket{valid: !s.ticket.cameUnpaid} // a door's clock may be so slow that it is before the sale
	for _, past := range s.ticket.past {
		if past.fromMs <= atMs {
			then = past
		}
	}
	return then.valid && (s.Ticket.Check == 0 || s.Ticket.Version == then.version)
}

// enteredUnnoticed handles a ticket that has changed between its check-in and the arrival of that scan.
func (m *model) enteredUnnoticed(e *modelEvent, s *modelScan) {
	t := s.ticket
	h := e.orderOf(t)
	if h.statusOf(t) == holdfast.TicketReturned && e.units[t.Seat].state == holdfast.Available && !m.suspended {
		m.takeBackReturn(h, t)
	}
	if t.SeatReturned {
		e.keepSeatOfGuest(t)
	}
	s.GivenUp = t.SeatReturned || s.Ticket.Check != 0 && s.Ticket.Version < t.TransferredVersion
}

func (e *modelEvent) orderOf(t *modelTicket) *modelHold {
	return first(e.orders, func(h *modelHold) bool { return slices.Contains(h.order.tickets, t) })
}

func (e *modelEvent) keepSeatOfGuest(t *modelTicket) {
	if e.units[t.Seat].state == holdfast.Available && !e.isReturnedSeat(t.Seat) {
		e.setUnits([]holdfast.SeatIndex{t.Seat}, nil, holdfast.Blocked)
	}
}

// sendGuestsHome makes all scans so far count for nothing.
func (m *model) sendGuestsHome(e *modelEvent) {
	e.emptiedMs = m.wallMs
	for _, s := range e.scans {
		s.Earlier = true
		e.updatePresence(s.ticket)
	}
}

// unrecordedScan returns the answer to a scan for which the event had no room: nil, unless it is a refusal.
func (m *model) unrecordedScan(e *modelEvent, c *command.Scan) *holdfast.Scan {
	verdict, _ := e.verdict(c, m.wallMs)
	if verdict == holdfast.ScanWelcome || verdict == holdfast.ScanGoodbye {
		return nil
	}
	return &holdfast.Scan{ID: c.Scan, Ticket: c.Ticket, Door: c.Door, Out: c.Out, At: holdfast.WallTime(m.wallMs),
		Verdict: verdict}
}

func (m *model) hasRoomFor(e *modelEvent, s *modelScan) bool {
	ofTicket := len(filter(e.scans, func(other *modelScan) bool { return s.ticket != nil && other.ticket == s.ticket }))
	if !s.counts() {
		return ofTicket < m.limits.ScansPerTicketMax/2 && len(e.scans) < m.limits.ScansPerEventMax/2
	}
	return ofTicket == 0 || ofTicket < m.limits.ScansPerTicketMax && len(e.scans) < m.limits.ScansPerEventMax
}

func (e *modelEvent) verdict(c *command.Scan, atMs int64) (holdfast.Verdict, *modelTicket) {
	code := c.Ticket
	hasCode := c.Ticket.Check != 0
	if code.Event != 0 && code.Event != e.id {
		return holdfast.ScanWrongEvent, nil
	}
	h := first(e.orders, func(h *modelHold) bool { return h.shortCode() == code.Order })
	if h == nil || int(code.Number) > len(h.order.tickets) {
		return holdfast.ScanUnknown, nil
	}
	t := h.order.tickets[code.Number-1]
	admits := e.admits(c.Door)
	isOver := e.spec.EndMs() != 0 && atMs >= e.spec.EndMs()
	isOtherDay := !c.Out && t.Days != 0 && !t.Days.Has(e.dayAt(atMs))
	switch status := h.statusOf(t); {
	case hasCode && (code.Check != h.id.Order().Check() || code.Version > t.Version):
		return holdfast.ScanUnknown, nil
	case !c.Out && c.OfflineMs == 0 && !slices.Contains(e.spec.Entrances, c.Door) &&
		slices.ContainsFunc(e.spec.Entrances, func(other string) bool { return e.admits(other) != nil }):
		return holdfast.ScanUnknownDoor, t
	case admits == nil && t.AddOn && !c.AddOns:
		return holdfast.ScanAddOn, t
	case admits == nil && !t.AddOn && c.AddOns:
		return holdfast.ScanNotAddOn, t
	case admits != nil && !slices.Contains(admits, e.units[t.Seat].tier) && (!c.Out || t.AddOn):
		return holdfast.ScanWrongDoor, t
	case isOtherDay && isOver:
		return holdfast.ScanEventOver, t
	case isOtherDay:
		return holdfast.ScanWrongDay, t
	case hasCode && code.Version < t.TransferredVersion:
		return holdfast.ScanTransferred, t
	case hasCode && code.Version < t.Version:
		return holdfast.ScanReplaced, t
	case c.Out && t.Inside:
		return holdfast.ScanGoodbye, t
	case status == holdfast.TicketRefunded:
		return holdfast.ScanRefunded, t
	case status == holdfast.TicketEventCancelled:
		return holdfast.ScanCancelled, t
	case status == holdfast.TicketExchanged:
		return holdfast.ScanExchanged, t
	case status == holdfast.TicketReturned:
		return holdfast.ScanOnResale, t
	case status == holdfast.TicketDisputed:
		return holdfast.ScanDisputed, t
	case status == holdfast.TicketUnpaid:
		return holdfast.ScanUnpaid, t
	case c.Out:
		return holdfast.ScanNotIn, t
	case isOver:
		return holdfast.ScanEventOver, t
	case t.Inside:
		return holdfast.ScanAlreadyIn, t
	}
	return holdfast.ScanWelcome, t
}

func (m *model) undoScan(e *modelEvent, c *command.UndoScan) holdfast.Outcome {
	s := e.scanByID(c.Scan)
	if s == nil {
		return holdfast.ScanNotFound
	}
	s.Undone = true
	e.updatePresence(s.ticket)
	return holdfast.OK
}

// scanAnswer is a scan as the door is told it: with whether its ticket is still to be paid.
func (e *modelEvent) scanAnswer(id holdfast.ScanID) *holdfast.Scan {
	v := e.scanView(id)
	if v == nil {
		return nil
	}
	h := e.orderOf(e.scanByID(id).ticket)
	v.InvoiceOpen = h != nil && (h.order.invoiceDue() > 0 || e.scanByID(id).ticket.Import.State == holdfast.ImportDue)
	return v
}

// scanView returns nil if the event or the scan does not exist.
func (e *modelEvent) scanView(id holdfast.ScanID) *holdfast.Scan {
	if e == nil || e.scanByID(id) == nil {
		return nil
	}
	s := e.scanByID(id)
	v := s.Scan
	v.Conflict = s.Offline && !s.Out && !s.Undone && !s.Earlier && (s.Verdict != holdfast.ScanWelcome || s.GivenUp)
	if s.ticket == nil {
		return &v
	}
	v.Known = true
	v.Seat = s.ticket.Seat
	v.Tier = s.ticket.Tier
	v.Type = s.ticket.Type
	if s.GivenUp {
		return &v
	}
	scans := filter(e.timeline(s.ticket, s), func(other *modelScan) bool {
		return e.sameVisit(s.ticket, holdfast.WallMs(s.At), holdfast.WallMs(other.At))
	})
	entered := s.counts() && !s.Out
	at := slices.Index(scans, s)
	switch {
	case (entered || s.Verdict == holdfast.ScanAlreadyIn) && at > 0 && !scans[at-1].Out:
		v.Conflict = entered
		v.OtherDoor = scans[at-1].Door
		v.OtherAt = scans[at-1].At
	case entered && at+1 < len(scans) && !scans[at+1].Out:
		v.Conflict = true
		v.OtherDoor = scans[at+1].Door
		v.OtherAt = scans[at+1].At
	}
	return &v
}
