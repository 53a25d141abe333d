package fsm

import (
	"cmp"
	"iter"
	"maps"
	"slices"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/query"
	"github.com/holdfast-db/holdfast/internal/state/container"
	"github.com/holdfast-db/holdfast/internal/state/wire"
)

// This file checks tickets in and out. The shard stores only the scans. Whether a ticket is inside, and which check-ins
// conflict, follows from its scans in the order of their times. So it does not matter in which order offline doors
// report, and an undo needs no repair.

func init() {
	handle((*Machine).scan, (*Machine).fillScanResult)
	handle((*Machine).undoScan, (*Machine).fillUndoScanResult)
}

// scanRecord is one scan. Records are never deleted, so that an id counts once however late it is repeated.
type scanRecord struct {
	ID               holdfast.ScanID
	AtMs             int64
	Ticket           holdfast.TicketRef
	Previous         scanSlot   // the ticket's scan that arrived before this one; derived
	OfTicket         ticketSlot // 0 unless Known; derived
	Author           uint16     // see state.cashierNumber
	Verdict          holdfast.Verdict
	Known            bool // the event had the ticket, so the scan is in that ticket's list
	Out              bool
	Offline          bool
	Undone           bool
	Earlier, GivenUp bool // see holdfast.Scan
	DoorBytes        uint8
	Door             [holdfast.DoorBytesMax]byte
}

func (x *scanRecord) door() string { return string(x.Door[:x.DoorBytes]) }

// counts reports whether the scan takes its ticket in or out.
func (x *scanRecord) counts() bool { return x.Verdict.Passes() && !x.Undone && !x.Earlier }

// scansOf returns the scans of a ticket, the last to arrive first.
func (e *event) scansOf(t *ticketRecord) iter.Seq2[scanSlot, *scanRecord] {
	return func(yield func(scanSlot, *scanRecord) bool) {
		for slot := t.LastScan; slot != 0 && yield(slot, e.scans.At(slot)); {
			slot = e.scans.At(slot).Previous
		}
	}
}

// compareScans orders two slots by the times of their scans, and then by arrival.
func (e *event) compareScans(a, b scanSlot) int {
	return cmp.Or(cmp.Compare(e.scans.At(a).AtMs, e.scans.At(b).AtMs), cmp.Compare(a, b))
}

// scansAround returns the ticket's scans that count and are nearest in time before and after the scan in a slot. With
// slot 0, before is the latest that counts. Either may be nil.
func (e *event) scansAround(t *ticketRecord, slot scanSlot) (before, after *scanRecord) {
	var earlier, later scanSlot
	for other, x := range e.scansOf(t) {
		switch {
		case other == slot || !x.counts():
		case slot == 0 || e.compareScans(other, slot) < 0:
			if earlier == 0 || e.compareScans(other, earlier) > 0 {
				earlier = other
				before = x
			}
		case later == 0 || e.compareScans(other, later) < 0:
			later = other
			after = x
		}
	}
	return before, after
}

// wasUsed reports whether a ticket has a scan in or out that counts.
func (e *event) wasUsed(t *ticketRecord) bool {
	last, _ := e.scansAround(t, 0)
	return last != nil
}

// usedTickets returns the tickets of an order that were used, and those of them that are inside.
func (s *state) usedTickets(o *orderRecord) (used, inside ticketSet) {
	e := s.events[s.holds.At(o.Hold).Event]
	for index, t := range s.ticketsOf(o) {
		last, _ := e.scansAround(t, 0)
		if last != nil {
			used.add(ticketAt(index))
		}
		if last != nil && !last.Out && e.isSameVisit(t, last.AtMs, s.wallMs) {
			inside.add(ticketAt(index))
		}
	}
	return used, inside
}

// emptyHouse makes all scans so far count no longer, because the event takes place on another day.
func (m *Machine) emptyHouse(e *event) {
	e.Life.EmptiedMs = m.state.wallMs
	for slot := range e.scans.Last() {
		x := e.scans.Edit(slot + 1)
		x.Earlier = true
		if x.OfTicket != 0 {
			m.noteResale(e, m.state.tickets.At(x.OfTicket).Seat)
		}
	}
}

// daysOf returns the days on each of which a ticket enters once; none if it enters once in all.
func (e *event) daysOf(t *ticketRecord) holdfast.DaySet { return e.daysOfSeat(t.Seat) }

func (e *event) daysOfSeat(seat holdfast.SeatIndex) holdfast.DaySet {
	if len(e.dayEnds) == 0 {
		return 0
	}
	return e.spec.Tiers[e.units.Tier(seat)].DaysOf(len(e.dayEnds))
}

// isSameVisit reports whether two times are on one day, or the ticket enters only once in all.
func (e *event) isSameVisit(t *ticketRecord, aMs, bMs int64) bool {
	return e.daysOf(t) == 0 || e.dayEnds.DayAt(aMs) == e.dayEnds.DayAt(bMs)
}

// addScansToView sets the fields of a ticket's view that its days and its scans decide.
func (e *event) addScansToView(t *ticketRecord, v *holdfast.Ticket, nowMs int64) {
	v.Days = e.daysOf(t)
	if last, _ := e.scansAround(t, 0); last != nil {
		v.Inside = !last.Out && e.isSameVisit(t, last.AtMs, nowMs)
		v.Door = last.door()
		v.ScannedAt = holdfast.WallTime(last.AtMs)
	}
	for _, x := range e.scansOf(t) {
		if day := e.dayEnds.DayAt(x.AtMs); v.Days != 0 && x.counts() && day < len(e.dayEnds) {
			v.DaysEntered = v.DaysEntered.With(day)
		}
	}
}

// doorTicket returns what a door knows about a ticket of an order.
func (s *state) doorTicket(o *orderRecord, details *orderDetails, index int, t *ticketRecord) holdfast.DoorTicket {
	h := s.holds.At(o.Hold)
	v := s.ticketView(o, details, index, t)
	e := s.events[h.Event]
	ref := holdfast.TicketRef{Order: o.Code, Number: v.Number, Event: e.id, Check: h.ID.Order().Check(), Version: v.Version}
	return v.AtDoor(ref, e.units.Tier(t.Seat), s.invoiceDue(o, details) > 0 || v.Import.State == holdfast.ImportDue)
}

// findScannedTicket returns the slots of the order and of the ticket with this order code and number, or zeros.
func (m *Machine) findScannedTicket(e *event, ref holdfast.TicketRef) (order orderSlot, ticket ticketSlot) {
	if order = m.findOrderByCode(e.index, ref.Order); order == 0 || ref.Number == 0 {
		return 0, 0
	}
	if ticket = m.state.ticketSlot(m.state.orders.At(order), int(ref.Number)-1); ticket == 0 {
		return 0, 0
	}
	return order, ticket
}

func (m *Machine) findScan(e *event, id holdfast.ScanID) scanSlot {
	return e.scanByID.Find(container.HashID(m.hashSeed, id), func(slot scanSlot) bool {
		return e.scans.At(slot).ID == id
	})
}

// scan decides and records a scan.
func (m *Machine) scan(c *command.Scan) holdfast.Outcome {
	e := m.liveEvent(c.Event)
	if e == nil {
		return holdfast.EventUnknown
	}
	if e.spec.Vouchers.Enabled {
		return holdfast.TicketNotValid
	}
	if slot := m.findScan(e, c.Scan); slot != 0 {
		return e.repeatScan(slot, c)
	}
	x := scanRecord{ID: c.Scan, AtMs: m.state.wallMs, Ticket: c.Ticket, Out: c.Out}
	x.DoorBytes = uint8(copy(x.Door[:], c.Door))
	if c.OfflineMs != 0 {
		x.AtMs = min(c.OfflineMs, x.AtMs)
	}
	var ticket ticketSlot
	x.Verdict, ticket = m.verdictOf(e, c, x.AtMs)
	x.Earlier = x.AtMs < e.Life.EmptiedMs
	late := c.OfflineMs != 0 && ticket != 0 && m.judgeAtItsTime(e, &x)
	if c.OfflineMs != 0 {
		x.markOffline()
	}
	ofTicket := 0
	x.Known = ticket != 0
	if !x.Known && e.unknownScans >= m.state.limits.UnknownScansMax {
		return holdfast.OK
	}
	if x.Known {
		for range e.scansOf(m.state.tickets.At(ticket)) {
			ofTicket++
		}
	}
	share := 1
	if !x.counts() {
		share = 2
	}
	if ofTicket >= m.state.limits.ScansPerTicketMax/share ||
		e.scans.Len() >= m.state.limits.ScansPerEventMax/share && (ofTicket > 0 || !x.counts()) {
		return holdfast.ScansFull
	}

	x.Author = m.state.cashierNumber(e, m.author)
	slot := e.scans.Add(x)
	m.linkScan(e, slot, ticket)
	if late && !x.Out && !x.Earlier {
		e.scans.Edit(slot).GivenUp = m.settleLateEntry(e, x.Ticket)
	}
	return holdfast.OK
}

// verdictOf returns the verdict for a scan at a time, and the slot of its ticket or 0.
func (m *Machine) verdictOf(e *event, c *command.Scan, atMs int64) (holdfast.Verdict, ticketSlot) {
	if c.Ticket.Event != 0 && c.Ticket.Event != e.id {
		return holdfast.ScanWrongEvent, 0
	}
	order, slot := m.findScannedTicket(e, c.Ticket)
	if slot == 0 {
		return holdfast.ScanUnknown, 0
	}
	o := m.state.orders.At(order)
	details := m.state.detailsOf(o)
	at := holdfast.ScanSetting{Out: c.Out, AddOns: c.AddOns, Admits: e.spec.Admitted(c.Door), Day: e.dayEnds.DayAt(atMs)}
	at.UnknownDoor = c.OfflineMs == 0 && e.spec.IsUnknownDoor(c.Door) // offline, the guest has entered by the name of that time
	t := m.state.doorTicket(o, &details, int(c.Ticket.Number)-1, m.state.tickets.At(slot))
	switch v := t.Verdict(c.Ticket, at); {
	case v == holdfast.ScanUnknown:
		return v, 0
	case (v == holdfast.ScanWelcome || v == holdfast.ScanAlreadyIn || v == holdfast.ScanWrongDay) && e.spec.IsOver(atMs):
		return holdfast.ScanEventOver, slot
	default:
		return v, slot
	}
}

// markOffline records that the door has let the guest pass. If the ticket is valid, the scan then counts.
func (x *scanRecord) markOffline() {
	x.Offline = true
	switch x.Verdict {
	case holdfast.ScanAlreadyIn:
		x.Verdict = holdfast.ScanWelcome
	case holdfast.ScanNotIn:
		x.Verdict = holdfast.ScanGoodbye
	}
}

// repeatScan handles a scan whose id is known. If the shard had refused it, but the answer was lost and the door has
// let the guest pass, it becomes an offline scan.
func (e *event) repeatScan(slot scanSlot, c *command.Scan) holdfast.Outcome {
	switch x := e.scans.At(slot); {
	case x.Ticket != c.Ticket || x.Out != c.Out:
		return holdfast.ScanIDReused
	case c.OfflineMs != 0 && !x.Verdict.Passes():
		e.scans.Edit(slot).markOffline()
	}
	return holdfast.OK
}

// linkScan adds a scan to the index and, unless ticket is 0, to the list of its ticket.
func (m *Machine) linkScan(e *event, slot scanSlot, ticket ticketSlot) {
	e.scanByID.Add(container.HashID(m.hashSeed, e.scans.At(slot).ID), slot)
	e.scans.Edit(slot).OfTicket = ticket
	if ticket != 0 {
		t := m.state.tickets.Edit(ticket)
		e.scans.Edit(slot).Previous = t.LastScan
		t.LastScan = slot
	} else {
		e.unknownScans++
	}
}

// undoScan makes a scan count no longer. Repeating it changes nothing.
func (m *Machine) undoScan(c *command.UndoScan) holdfast.Outcome {
	e := m.liveEvent(c.Event)
	if e == nil {
		return holdfast.EventUnknown
	}
	slot := m.findScan(e, c.Scan)
	if slot == 0 {
		return holdfast.ScanNotFound
	}

	x := e.scans.Edit(slot)
	x.Undone = true
	if x.OfTicket != 0 {
		m.noteResale(e, m.state.tickets.At(x.OfTicket).Seat)
	}
	return holdfast.OK
}

func (m *Machine) fillScanResult(c *command.Scan, outcome holdfast.Outcome) {
	m.addScanToResult(c.Event, c.Scan, outcome)
	e := m.liveEvent(c.Event)
	unrecorded := outcome == holdfast.OK && m.output.result.Scan == nil || outcome == holdfast.ScansFull && c.OfflineMs == 0
	if e == nil || !unrecorded {
		return
	}
	// A refusal needs no record: see holdfast.UnknownScansMax and ScansPerTicketMax. A check-in does, also if the ticket has
	// become valid between the first try and this one.
	if verdict, _ := m.verdictOf(e, c, m.state.wallMs); !verdict.Passes() {
		m.output.result.Scan = &holdfast.Scan{ID: c.Scan, Ticket: c.Ticket, Door: c.Door, Out: c.Out,
			At: holdfast.WallTime(m.state.wallMs), Verdict: verdict}
	}
}

func (m *Machine) fillUndoScanResult(c *command.UndoScan, outcome holdfast.Outcome) {
	m.addScanToResult(c.Event, c.Scan, outcome)
}

func (m *Machine) addScanToResult(event holdfast.EventID, id holdfast.ScanID, outcome holdfast.Outcome) {
	e := m.event(event)
	if e == nil || outcome != holdfast.OK {
		return
	}
	if slot := m.findScan(e, id); slot != 0 {
		v, _ := m.state.scanView(e, slot)
		if v.Known {
			order, _ := m.findScannedTicket(e, v.Ticket)
			o := m.state.orders.At(order)
			v.InvoiceOpen = m.state.invoiceDue(o, new(m.state.detailsOf(o))) > 0 ||
				o.Kind == holdfast.SoldElsewhere && m.state.externalOf(o, int(v.Ticket.Number)-1).Import.State == holdfast.ImportDue
		}
		m.output.result.Scan = &v
	}
}

// scanView describes a scan. surplus is true for a check-in too many: of two check-ins that conflict, that is the later one.
func (s *state) scanView(e *event, slot scanSlot) (v holdfast.Scan, surplus bool) {
	x := e.scans.At(slot)
	v = holdfast.Scan{ID: x.ID, Ticket: x.Ticket, Door: x.door(), Out: x.Out, At: holdfast.WallTime(x.AtMs),
		Author: e.cashier(x.Author), Verdict: x.Verdict, Offline: x.Offline, Undone: x.Undone, Earlier: x.Earlier,
		GivenUp: x.GivenUp}
	surplus = x.Offline && !x.Out && !x.Undone && !x.Earlier && (!x.Verdict.Passes() || x.GivenUp)
	v.Conflict = surplus
	if x.OfTicket == 0 {
		return v, surplus
	}
	t := s.tickets.At(x.OfTicket)
	v.Known = true
	v.Seat = t.Seat
	v.Tier = t.Tier
	v.Type = t.Type
	if x.GivenUp || x.Verdict != holdfast.ScanAlreadyIn && !v.Admitted() {
		return v, surplus
	}
	other, after := e.scansAround(t, slot)
	isEntryOfThisVisit := func(y *scanRecord) bool { return y != nil && !y.Out && e.isSameVisit(t, x.AtMs, y.AtMs) }
	surplus = v.Admitted() && isEntryOfThisVisit(other)
	if v.Admitted() && !surplus {
		other = after
	}
	if isEntryOfThisVisit(other) {
		v.Conflict = v.Admitted()
		v.OtherDoor = other.door()
		v.OtherAt = holdfast.WallTime(other.AtMs)
	}
	return v, surplus
}

// DoorList returns all tickets of an event, which must exist, in the order of sale.
func (sv *StateView) DoorList(id holdfast.EventID) iter.Seq[holdfast.DoorTicket] {
	return func(yield func(holdfast.DoorTicket) bool) {
		s := &sv.state
		if sv.event(id).spec.Vouchers.Enabled {
			return
		}
		for _, o := range s.ordersOf(sv.event(id)) {
			details := s.detailsOf(o)
			for index, t := range s.ticketsOf(o) {
				if !yield(s.doorTicket(o, &details, index, t)) {
					return
				}
			}
		}
	}
}

// Scans returns a page of the scans of an event, which must exist. The slot of a scan serves as a cursor, because scans
// are never deleted, and each event numbers its own. For conflicts, it looks at all scans until the page is full.
func (sv *StateView) Scans(id holdfast.EventID, q query.ScansRequest, step func()) (page query.ScanPage) {
	e := sv.event(id)
	// If q.Before is 0, the difference wraps around to the highest number.
	for slot := min(e.scans.Last(), scanSlot(q.Before-1)); slot > 0; slot-- {
		step()
		v, surplus := sv.state.scanView(e, slot)
		if q.OnlyConflicts && !surplus {
			continue
		}
		if len(page.Scans) == int(q.Limit) {
			page.Next = uint32(slot) + 1
			break
		}
		page.Scans = append(page.Scans, v)
	}
	return page
}

// Attendance counts the guests of an event, which must exist.
func (sv *StateView) Attendance(id holdfast.EventID) (a holdfast.Attendance) {
	s := &sv.state
	e := sv.event(id)
	a.Days = slices.Grow(a.Days, len(e.dayEnds))[:len(e.dayEnds)]
	a.Today = e.dayEnds.DayAt(s.wallMs)
	for _, o := range s.ordersOf(e) {
		details := s.detailsOf(o)
		for index, t := range s.ticketsOf(o) {
			if t.AddOn {
				continue
			}
			var v holdfast.Ticket
			e.addScansToView(t, &v, s.wallMs)
			v.Status = s.ticketStatus(o, &details, index)
			countGuest(&a, &v)
		}
	}
	doors := map[string]holdfast.DoorCount{}
	for slot, x := range e.scans.All() {
		if x.Undone || x.Earlier {
			continue
		}
		v, surplus := s.scanView(e, slot)
		if surplus {
			a.Conflicts++
		}
		if _, known := doors[v.Door]; !known && len(doors) >= s.limits.DoorsMax-1 {
			v.Door = ""
		}
		d := doors[v.Door]
		d.Name = v.Door
		switch {
		case !v.Verdict.Passes() && !v.Offline:
			d.Refused++
		case v.Out:
			d.Out++
		default:
			d.In++
		}
		if v.At.After(d.LastAt) {
			d.LastAt = v.At
		}
		doors[v.Door] = d
	}
	for _, name := range slices.Sorted(maps.Keys(doors)) {
		a.Doors = append(a.Doors, doors[name])
	}
	return a
}

func countGuest(a *holdfast.Attendance, t *holdfast.Ticket) {
	expected := t.DaysEntered
	if t.Status == holdfast.TicketValid {
		expected |= t.Days
	}
	for day := range expected.All() {
		a.Days[day].Tickets++
	}
	for day := range t.DaysEntered.All() {
		a.Days[day].Arrived++
	}
	arrived := t.Door != ""
	if arrived || t.Status == holdfast.TicketValid {
		a.Tickets++
	}
	if arrived {
		a.Arrived++
	}
	if t.Inside {
		a.Inside++
	}
}

// checkScans checks that each scan is found by its id and by its ticket, and that the shard has admitted no ticket that
// was inside (I17).
func (c *checker) checkScans() {
	s := &c.state
	for _, e := range s.events {
		for slot, x := range e.scans.All() {
			var want *ticketRecord
			_, ticket := c.findScannedTicket(e, x.Ticket)
			if ticket != 0 && x.Known {
				want = s.tickets.At(ticket)
			}
			if c.findScan(e, x.ID) != slot || x.Known != (want != nil) {
				c.require(false, RuleIndex, "%s is not found by its id, or by its ticket %s", x.ID, x.Ticket)
			}
			if x.AtMs > s.wallMs || x.GivenUp && !x.Known || x.Verdict.Passes() && (!x.Known || x.Out != (x.Verdict == holdfast.ScanGoodbye)) {
				c.require(false, RuleEntersOnce, "%s is impossible: %+v", x.ID, *x)
			}
			if int(x.Author) > len(e.Cashiers) {
				c.require(false, RuleIndex, "%s has the unknown author %d", x.ID, x.Author)
			}
			admittedOnline := x.Verdict == holdfast.ScanWelcome && !x.Offline && want != nil
			if admittedOnline && slot > e.Life.ScansUnderOtherDays && !e.wasOutBefore(want, x) {
				c.require(false, RuleEntersOnce, "%s admitted %s, which was inside", x.ID, x.Ticket)
			}
		}
	}
}

// wasOutBefore reports whether the scans that arrived before x let its ticket enter. An exit that is undone may have
// counted then.
func (e *event) wasOutBefore(t *ticketRecord, x *scanRecord) bool {
	var entry, exit scanSlot
	for slot, earlier := range e.scansOf(&ticketRecord{LastScan: x.Previous}) {
		switch {
		case !e.isSameVisit(t, earlier.AtMs, x.AtMs):
		case earlier.Verdict == holdfast.ScanGoodbye && (exit == 0 || e.compareScans(slot, exit) > 0):
			exit = slot
		// An offline check-in may have been a refusal when x was decided: see repeatScan.
		case earlier.counts() && !earlier.Out && !earlier.Offline && entry == 0:
			entry = slot
		}
	}
	return entry == 0 || exit != 0 && e.compareScans(exit, entry) > 0
}

func (s *state) scansField(c *wire.Codec, n wire.Number) {
	s.perEvent(c, n, func(e *event) bool { return e.scans.Len() > 0 }, func(e *event) {
		c.Repeat(2, e.scans.Len(), func(i int) {
			if !c.Writing() {
				e.scans.Add(scanRecord{})
			}
			e.scans.At(scanSlot(i + 1)).fields(c)
		})
	})
}

func (x *scanRecord) fields(c *wire.Codec) {
	c.Fixed(1, x.ID[:])
	wire.Int(c, 2, &x.AtMs)
	wire.Uint(c, 3, &x.Ticket.Order)
	wire.Uint(c, 4, &x.Ticket.Event)
	wire.Uint(c, 5, &x.Ticket.Version)
	wire.Uint(c, 6, &x.Ticket.Check)
	wire.Uint(c, 7, &x.Author)
	wire.Uint(c, 8, &x.Ticket.Number)
	wire.Uint(c, 9, &x.Verdict)
	c.Bool(10, &x.Known)
	c.Bool(11, &x.Out)
	c.Bool(12, &x.Offline)
	c.Bool(13, &x.Undone)
	c.Bool(14, &x.Earlier)
	c.Bool(15, &x.GivenUp)
	c.Short(16, x.Door[:], &x.DoorBytes)
	if x.Verdict == 0 || x.Verdict == holdfast.ScanInvalid || x.Verdict > holdfast.ScanExchanged {
		c.Fail("a scan with the verdict %d", x.Verdict)
	}
}
