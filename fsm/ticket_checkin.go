package fsm

import (
	"cmp"
	"iter"
	"maps"
	"slices"
	"strings"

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
	OfTicket         ticketSlot // 0 unless Known, and for a season ticket; derived
	OfSeasonTicket   uint32     // 1 + the ticket's number in the season Ticket.Event, or 0; derived
	Door             uint32     // index in event.scanDoors
	Author           uint16     // see state.cashierNumber
	Verdict          holdfast.Verdict
	Known            bool // the event had the ticket, so the scan is in that ticket's list
	Out              bool
	Offline          bool
	Undone           bool
	Earlier, GivenUp bool // see holdfast.Scan
}

func (e *event) doorOf(x *scanRecord) string { return e.scanDoors[x.Door] }

// addDoor returns an index for a name in scanDoors. It looks only at the latest names, so that a scan stays cheap however
// many there are.
func (e *event) addDoor(name string) uint32 {
	first := max(len(e.scanDoors)-holdfast.DoorsMax, 0)
	if at := slices.Index(e.scanDoors[first:], name); at >= 0 {
		return uint32(first + at)
	}
	e.scanDoors = append(e.scanDoors, strings.Clone(name))
	return uint32(len(e.scanDoors) - 1)
}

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
		v.Door = e.doorOf(last)
		v.ScannedAt = holdfast.WallTime(last.AtMs)
	}
	for _, x := range e.scansOf(t) {
		if day := e.dayEnds.DayAt(x.AtMs); v.Days != 0 && x.counts() && day < len(e.dayEnds) {
			v.DaysEntered = v.DaysEntered.With(day)
		}
	}
}

// A guest is a ticket at the door of an event: one of its own, or of one of its seasons. The zero value is no ticket.
type guest struct {
	order orderSlot
	index int // in the order
	slot  ticketSlot

	link         *gameLink // nil for a ticket of the event itself
	seasonNumber uint32    // see seasonTicketNumber
}

// recordAtDoor returns the guest's ticket with the seat and the scans that it has at the event.
func (s *state) recordAtDoor(e *event, g *guest) *ticketRecord {
	if g.link == nil {
		return s.tickets.At(g.slot)
	}
	return s.recordAtGame(e, g)
}

// doorTicket returns what a door of an event knows about a guest. details are those of its order.
func (s *state) doorTicket(e *event, g *guest, details *orderDetails) holdfast.DoorTicket {
	o := s.orders.At(g.order)
	v := s.ticketView(o, details, g.index, s.tickets.At(g.slot))
	if g.link != nil {
		s.showAtGame(e, g, &v)
	}
	ref := holdfast.TicketRef{Order: o.Code, Number: v.Number, Event: s.eventOf(o).id, Check: s.idOf(o).Check(), Version: v.Version}
	return v.AtDoor(ref, e.units.Tier(v.Seat), s.invoiceDue(o, details) > 0 || v.Import.State == holdfast.ImportDue)
}

// findGuest returns the ticket that a code or a name stands for at an event's door.
func (m *Machine) findGuest(e *event, ref holdfast.TicketRef) (g guest) {
	if ref.Event == 0 || ref.Event == e.id {
		g.order = m.findOrderByCode(e.index, ref.Order)
	}
	for _, link := range e.seasonsAtDoor() {
		if g.order == 0 && (ref.Event == 0 || ref.Event == m.state.events[link.season].id) {
			g.order = m.findOrderByCode(link.season, ref.Order)
			g.link = link
		}
	}
	if g.order == 0 || ref.Number == 0 {
		return guest{}
	}
	g.index = int(ref.Number) - 1
	if g.slot = m.state.ticketSlot(m.state.orders.At(g.order), g.index); g.slot == 0 {
		return guest{}
	}
	if g.link != nil {
		g.seasonNumber = m.state.seasonTicketNumber(g.order, g.index)
	}
	return g
}

// guestsOf yields the tickets of an event and then those of its seasons, in the order of sale, with their orders' details.
func (s *state) guestsOf(e *event) iter.Seq2[*guest, *orderDetails] {
	return func(yield func(*guest, *orderDetails) bool) {
		var g guest
		var details orderDetails
		for _, g.link = range slices.Concat([]*gameLink{nil}, e.seasonsAtDoor()) {
			seller := e
			if g.link != nil {
				seller = s.events[g.link.season]
			}
			for _, g.order = range seller.orders {
				o := s.orders.At(g.order)
				details = s.detailsOf(o)
				g.index = 0
				for g.slot = o.Tickets; g.slot != 0; g.slot = s.tickets.At(g.slot).Next {
					if g.link != nil {
						g.seasonNumber = s.seasonTicketNumber(g.order, g.index)
					}
					if !yield(&g, &details) {
						return
					}
					g.index++
				}
			}
		}
	}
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
	if e.spec.Vouchers.Enabled || e.season != nil { // a season ticket is scanned at its games
		return holdfast.TicketNotValid
	}
	if slot := m.findScan(e, c.Scan); slot != 0 {
		return m.repeatScan(e, slot, c)
	}
	x := scanRecord{ID: c.Scan, AtMs: m.state.wallMs, Ticket: c.Ticket, Out: c.Out}
	if c.OfflineMs != 0 {
		x.AtMs = min(c.OfflineMs, x.AtMs)
	}
	var g guest
	x.Verdict, g = m.verdictOf(e, c, x.AtMs)
	x.Known = g.slot != 0
	if g.link != nil {
		x.Ticket.Event = m.state.events[g.link.season].id
	}
	x.Earlier = x.AtMs < e.Life.EmptiedMs
	late := c.OfflineMs != 0 && x.Known && m.judgeAtItsTime(e, &g, &x)
	if c.OfflineMs != 0 {
		x.markOffline()
	}
	ofTicket := 0
	if !x.Known && e.unknownScans >= m.state.limits.UnknownScansMax {
		return holdfast.OK
	}
	if x.Known {
		for range e.scansOf(m.state.recordAtDoor(e, &g)) {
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
	x.Door = e.addDoor(c.Door)
	slot := e.scans.Add(x)
	m.linkScan(e, slot, &g)
	if late && !x.Out && !x.Earlier {
		e.scans.Edit(slot).GivenUp = m.settleLateEntry(e, &g, x.Ticket)
	}
	return holdfast.OK
}

// verdictOf returns the verdict for a scan at a time, and its ticket if the event has that.
func (m *Machine) verdictOf(e *event, c *command.Scan, atMs int64) (holdfast.Verdict, guest) {
	g := m.findGuest(e, c.Ticket)
	if g.slot == 0 {
		return m.verdictWithoutTicket(e, c.Ticket.Event), g
	}
	details := m.state.detailsOf(m.state.orders.At(g.order))
	at := holdfast.ScanSetting{Out: c.Out, AddOns: c.AddOns, Admits: e.spec.Admitted(c.Door), Day: e.dayEnds.DayAt(atMs)}
	at.UnknownDoor = c.OfflineMs == 0 && e.spec.IsUnknownDoor(c.Door) // offline, the guest has entered by the name of that time
	t := m.state.doorTicket(e, &g, &details)
	switch v := t.Verdict(c.Ticket, at); {
	case v == holdfast.ScanUnknown:
		return v, guest{}
	case (v == holdfast.ScanWelcome || v == holdfast.ScanAlreadyIn || v == holdfast.ScanWrongDay) && e.spec.IsOver(atMs):
		return holdfast.ScanEventOver, g
	default:
		return v, g
	}
}

// verdictWithoutTicket returns the verdict for a code that names this event, if the door of e does not know its ticket.
func (m *Machine) verdictWithoutTicket(e *event, named holdfast.EventID) holdfast.Verdict {
	switch seller := m.event(named); {
	case named == 0 || named == e.id || m.state.linkAtDoor(e, named) != nil:
		return holdfast.ScanUnknown
	case seller != nil && seller.season != nil && seller.spec.ShowKey() == e.spec.ShowKey():
		return holdfast.ScanNotCovered
	}
	return holdfast.ScanWrongEvent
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
func (m *Machine) repeatScan(e *event, slot scanSlot, c *command.Scan) holdfast.Outcome {
	switch x := e.scans.At(slot); {
	case x.Ticket != c.Ticket && !m.isRecordedAs(e, c.Ticket, x) || x.Out != c.Out:
		return holdfast.ScanIDReused
	case c.OfflineMs != 0 && !x.Verdict.Passes():
		e.scans.Edit(slot).markOffline()
	}
	return holdfast.OK
}

// linkScan adds a scan to the index and, if it has a guest, to the list of that ticket.
func (m *Machine) linkScan(e *event, slot scanSlot, g *guest) {
	x := e.scans.Edit(slot)
	e.scanByID.Add(container.HashID(m.hashSeed, x.ID), slot)
	x.OfTicket = 0
	var last *scanSlot
	switch {
	case g.slot == 0:
		e.unknownScans++
		return
	case g.link == nil:
		x.OfTicket = g.slot
		last = &m.state.tickets.Edit(g.slot).LastScan
	default:
		x.OfSeasonTicket = g.seasonNumber + 1
		last = e.editLastSeasonScan(x.Ticket.Event, g.seasonNumber)
	}
	x.Previous = *last
	*last = slot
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
			o := m.state.orders.At(m.findGuest(e, v.Ticket).order)
			v.InvoiceOpen = m.state.invoiceDue(o, new(m.state.detailsOf(o))) > 0 ||
				o.Kind == holdfast.SoldElsewhere && m.state.externalOf(o, int(v.Ticket.Number)-1).Import.State == holdfast.ImportDue
		}
		m.output.result.Scan = &v
	}
}

// scanView describes a scan. surplus is true for a check-in too many: of two check-ins that conflict, that is the later one.
func (s *state) scanView(e *event, slot scanSlot) (v holdfast.Scan, surplus bool) {
	x := e.scans.At(slot)
	v = holdfast.Scan{ID: x.ID, Ticket: x.Ticket, Door: e.doorOf(x), Out: x.Out, At: holdfast.WallTime(x.AtMs),
		Author: e.cashier(x.Author), Verdict: x.Verdict, Offline: x.Offline, Undone: x.Undone, Earlier: x.Earlier,
		GivenUp: x.GivenUp}
	surplus = x.Offline && !x.Out && !x.Undone && !x.Earlier && (!x.Verdict.Passes() || x.GivenUp)
	v.Conflict = surplus
	t := s.scannedRecord(e, x)
	if t == nil {
		return v, surplus
	}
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
		v.OtherDoor = e.doorOf(other)
		v.OtherAt = holdfast.WallTime(other.AtMs)
	}
	return v, surplus
}

// scannedRecord is recordAtDoor for the ticket of a scan. It returns nil unless the scan is Known.
func (s *state) scannedRecord(e *event, x *scanRecord) *ticketRecord {
	switch {
	case x.OfTicket != 0:
		return s.tickets.At(x.OfTicket)
	case x.OfSeasonTicket == 0:
		return nil
	}
	link := s.linkAtDoor(e, x.Ticket.Event)
	order, index := s.seasonTicketAt(s.events[link.season], x.OfSeasonTicket-1)
	return s.recordAtGame(e, new(s.seasonGuest(link, order, index)))
}

// DoorList returns all tickets of an event, which must exist, and then those of its seasons, in the order of sale.
func (sv *StateView) DoorList(id holdfast.EventID) iter.Seq[holdfast.DoorTicket] {
	return func(yield func(holdfast.DoorTicket) bool) {
		s := &sv.state
		if sv.event(id).spec.Vouchers.Enabled {
			return
		}
		for g, details := range s.guestsOf(sv.event(id)) {
			if !yield(s.doorTicket(sv.event(id), g, details)) {
				return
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
	for g, details := range s.guestsOf(e) {
		t := s.recordAtDoor(e, g)
		if t.AddOn {
			continue
		}
		var v holdfast.Ticket
		e.addScansToView(t, &v, s.wallMs)
		v.Status = s.ticketStatus(s.orders.At(g.order), details, g.index)
		if g.link != nil {
			v.Status = s.statusForAttendance(e, g, v.Status)
		}
		countGuest(&a, &v, g.link != nil)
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

func countGuest(a *holdfast.Attendance, t *holdfast.Ticket, isOfSeason bool) {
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
		if isOfSeason {
			a.SeasonTickets++
		}
	}
	if arrived {
		a.Arrived++
		if isOfSeason {
			a.SeasonArrived++
		}
	}
	if t.Inside {
		a.Inside++
	}
}

// checkScans checks that each scan is found by its id and by its ticket, and that the shard has admitted no ticket that
// was inside (I17).
func (c *checker) checkScans() {
	s := &c.state
	for e := range s.eachEvent {
		for slot, x := range e.scans.All() {
			var want *ticketRecord
			g := c.findGuest(e, x.Ticket)
			if g.slot != 0 && x.Known {
				want = s.recordAtDoor(e, &g)
			}
			if want != nil && g.link != nil && x.Verdict == holdfast.ScanWelcome && !s.covers(&g) {
				c.require(false, RuleEntersOnce, "%s admitted %s to a game that it does not cover", x.ID, x.Ticket)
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
			e.scans.At(scanSlot(i+1)).fields(c, e)
		})
	})
}

func (x *scanRecord) fields(c *wire.Codec, e *event) {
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
	var door [holdfast.DoorBytesMax]byte
	var doorBytes uint8
	if c.Writing() {
		doorBytes = uint8(copy(door[:], e.doorOf(x)))
	}
	c.Short(16, door[:], &doorBytes)
	if c.Reading() {
		x.Door = e.addDoor(string(door[:doorBytes]))
	}
	if x.Verdict == 0 || x.Verdict == holdfast.ScanInvalid || x.Verdict > holdfast.ScanDetached {
		c.Fail("a scan with the verdict %d", x.Verdict)
	}
}
