package refmodel

import (
	"cmp"
	"slices"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/query"
)

// This file has the twins of the reads for check-in.

// wasRefused reports whether the door has turned the guest away.
func (s *modelScan) wasRefused() bool {
	return !s.Offline && s.Verdict != holdfast.ScanWelcome && s.Verdict != holdfast.ScanGoodbye
}

// isSurplus reports whether a scan is an entry too many. Of two entries that conflict, that is the later one.
func (e *modelEvent) isSurplus(s *modelScan) bool {
	if !e.scanView(s.ID).Conflict {
		return false
	}
	if s.Verdict != holdfast.ScanWelcome || s.GivenUp {
		return true
	}
	scans := e.timeline(s.ticket, nil)
	at := slices.Index(scans, s)
	return at > 0 && !scans[at-1].Out && e.sameVisit(s.ticket, holdfast.WallMs(s.At), holdfast.WallMs(scans[at-1].At))
}

func (r *reader) compareScans(e *modelEvent) {
	r.wantScans(e, false, e.scans)
	if often(r.dice, "only conflicts", 1, reportEvery) {
		r.wantScans(e, true, filter(e.scans, e.isSurplus))
	}
}

// wantScans reads all pages. They must have these scans, the last one first.
func (r *reader) wantScans(e *modelEvent, onlyConflicts bool, scans []*modelScan) {
	q := query.ScansRequest{OnlyConflicts: onlyConflicts, Limit: between[uint8](r.dice, "limit", 2, 5)}
	for {
		got := ask(r, e.id, query.Scans, q)
		var want query.ScanPage
		for len(scans) > 0 && len(want.Scans) < int(q.Limit) {
			want.Scans = append(want.Scans, *e.scanView(scans[len(scans)-1].ID))
			scans = scans[:len(scans)-1]
		}
		if len(scans) > 0 {
			want.Next = max(got.Next, 1) // any cursor will do that leads to the rest
		}
		must(r.dice, "scans", got, want)
		if len(scans) == 0 {
			return
		}
		q.Before = got.Next
	}
}

func (r *reader) compareDoorList(e *modelEvent) {
	var want []holdfast.DoorTicket
	for _, h := range e.orders {
		for _, t := range h.order.tickets {
			ref := holdfast.TicketRef{Order: h.shortCode(), Number: t.Number, Event: e.id, Check: h.id.Order().Check(),
				Version: t.Version}
			want = append(want, holdfast.DoorTicket{Ref: ref, Seat: t.Seat, Type: t.Type, AddOn: t.AddOn,
				Tier: e.units[t.Seat].tier, SoldTier: t.Tier, Days: t.Days, Status: h.statusOf(t),
				TransferredVersion: t.TransferredVersion,
				InvoiceOpen:        hasOpenInvoice(h) || t.Import.State == holdfast.ImportDue, Inside: t.Inside, Door: t.Door, ScannedAt: t.ScannedAt})
		}
	}
	wantAnswer(r, e.id, query.DoorList, query.None{}, want)
}

func (r *reader) compareAttendance(e *modelEvent) {
	var guests []*modelTicket
	isValid := map[*modelTicket]bool{}
	for _, h := range e.orders {
		for _, t := range filter(h.order.tickets, isAdmission) {
			guests = append(guests, t)
			isValid[t] = h.statusOf(t) == holdfast.TicketValid
		}
	}
	scans := filter(e.scans, func(s *modelScan) bool { return !s.Undone && !s.Earlier })
	want := holdfast.Attendance{
		Tickets:   count(guests, func(t *modelTicket) bool { return isValid[t] || t.isUsed() }),
		Arrived:   count(guests, (*modelTicket).isUsed),
		Inside:    count(guests, func(t *modelTicket) bool { return t.Inside }),
		Today:     e.dayAt(r.model.wallMs),
		Conflicts: count(scans, e.isSurplus),
		Doors:     r.doorCounts(scans),
	}
	for day := range e.spec.DayEnds() {
		hasEntered := func(t *modelTicket) bool { return t.DaysEntered.Has(day) }
		isExpected := func(t *modelTicket) bool { return hasEntered(t) || isValid[t] && t.Days.Has(day) }
		want.Days = append(want.Days, holdfast.DayCount{Tickets: count(guests, isExpected),
			Arrived: count(guests, hasEntered)})
	}
	wantAnswer(r, e.id, query.Attendance, query.None{}, want)
}

// doorCounts lists the doors that scanned first. The last place in the list is for all others, under the name "".
func (r *reader) doorCounts(scans []*modelScan) (doors []holdfast.DoorCount) {
	names := distinct(mapped(scans, func(s *modelScan) string { return s.Door }))
	listed := names[:min(len(names), r.model.limits.DoorsMax-1)]
	byName := map[string][]*modelScan{}
	for _, s := range scans {
		if slices.Contains(listed, s.Door) {
			byName[s.Door] = append(byName[s.Door], s)
		} else {
			byName[""] = append(byName[""], s)
		}
	}
	for name, scans := range byName {
		doors = append(doors, holdfast.DoorCount{Name: name,
			In:      count(scans, func(s *modelScan) bool { return !s.wasRefused() && !s.Out }),
			Out:     count(scans, func(s *modelScan) bool { return !s.wasRefused() && s.Out }),
			Refused: count(scans, (*modelScan).wasRefused),
			LastAt:  slices.MaxFunc(scans, func(a, b *modelScan) int { return a.At.Compare(b.At) }).At})
	}
	slices.SortFunc(doors, func(a, b holdfast.DoorCount) int { return cmp.Compare(a.Name, b.Name) })
	return doors
}
