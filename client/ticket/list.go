package ticket

import (
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// List decides scans without a network, from the event's tickets as they were when it was loaded. It is safe for
// concurrent use.
type List struct {
	event     holdfast.EventID
	dayEnds   holdfast.DayEnds
	entrances []organizer.Entrance

	// See organizer.DoorList.
	seasons, otherSeasons               []uint32
	restrictedDays, restrictedAddOnDays []int

	mu      sync.Mutex
	tickets map[holdfast.TicketRef]*holdfast.DoorTicket // by Order and Number
}

// NewList reads the result of organizer.ReadDoorList. Send the scans that an older list has decided first, or the new one
// admits their tickets again. The error says which ticket has no valid name.
func NewList(from organizer.DoorList) (*List, error) {
	l := &List{event: holdfast.EventID(from.Event), tickets: map[holdfast.TicketRef]*holdfast.DoorTicket{}}
	l.entrances = from.Entrances
	l.seasons = from.Seasons
	l.otherSeasons = from.OtherSeasons
	l.restrictedDays = from.RestrictedDays
	l.restrictedAddOnDays = from.RestrictedAddOnDays
	for _, end := range from.DayEnds {
		l.dayEnds = append(l.dayEnds, end.UnixMilli())
	}
	for _, listed := range from.Tickets {
		ref, err := holdfast.ParseTicketName(listed.Ticket)
		if err != nil {
			return nil, err
		}
		ref.Check = listed.Check
		ref.Version = listed.Version
		t := &holdfast.DoorTicket{Ref: ref, AddOn: listed.AddOn, Tier: holdfast.TierIndex(listed.Tier),
			Status: statusOf(listed.Refusal), TransferredVersion: listed.TransferredVersion, Inside: listed.Door != "",
			ScannedAt: time.Unix(listed.Since, 0)}
		for _, day := range listed.Days {
			t.Days = t.Days.With(max(day, 0))
		}
		l.tickets[nameOf(ref)] = t
	}
	return l, nil
}

// statusOf returns a status of tickets that a door refuses with this verdict. A ticket without a refusal is valid.
func statusOf(refusal string) holdfast.TicketStatus {
	if refusal == "" {
		return holdfast.TicketValid
	}
	for status := holdfast.TicketUnpaid; status <= holdfast.TicketDetached; status++ {
		t := holdfast.DoorTicket{Status: status}
		if t.Verdict(t.Ref, holdfast.ScanSetting{}).String() == refusal {
			return status
		}
	}
	return 0 // the verdict of a newer version, which is refused as unknown
}

func nameOf(r holdfast.TicketRef) holdfast.TicketRef {
	return holdfast.TicketRef{Order: r.Order, Number: r.Number}
}

// Door says where and when a ticket is shown. Name, Entrance, Out and AddOns are as in organizer.ScanRequest.
type Door struct {
	Name   string
	Out    bool
	AddOns bool
	At     time.Time // zero: now

	Entrance string
}

// entranceOf returns the index of a door's entrance, or -1. It follows eventspec.Spec.FindEntrance.
func (l *List) entranceOf(door Door) int {
	isName := func(name string) bool { return strings.EqualFold(name, strings.TrimSpace(door.Name)) }
	for _, matches := range []func(organizer.Entrance) bool{
		func(e organizer.Entrance) bool { return e.ID != "" && e.ID == door.Entrance },
		func(e organizer.Entrance) bool { return isName(e.Name) },
		func(e organizer.Entrance) bool { return slices.ContainsFunc(e.FormerNames, isName) },
	} {
		if at := slices.IndexFunc(l.entrances, matches); at >= 0 {
			return at
		}
	}
	return -1
}

func (l *List) settingOf(door Door) holdfast.ScanSetting {
	at := holdfast.ScanSetting{Out: door.Out, AddOns: door.AddOns, Day: l.dayEnds.DayAt(door.At.UnixMilli())}
	own := l.entranceOf(door)
	if own < 0 {
		at.UnknownDoor = slices.ContainsFunc(l.entrances, func(e organizer.Entrance) bool { return len(e.Tiers) > 0 })
		return at
	}
	for _, tier := range l.entrances[own].Tiers {
		at.Admits = at.Admits.With(holdfast.TierIndex(tier))
	}
	return at
}

// needsListing reports whether the verdict on a code depends on its type of ticket, which only the list knows.
func (l *List) needsListing(code Ticket, at holdfast.ScanSetting) bool {
	days := l.restrictedDays
	if code.AddOn {
		days = l.restrictedAddOnDays
	}
	return at.Admits != 0 || !at.Out && slices.Contains(days, at.Day)
}

// Scan decides a scan of a verified ticket, and remembers it. A code that is newer than the list does not say what it is
// for. So it is unknown at a door for certain tickets, and on a day on which some tickets are not valid. The list does not
// know when the event is over.
//
// If the verdict passes, send the scan later with organizer.ScanTicket and an OfflineAt.
func (l *List) Scan(code Ticket, door Door) holdfast.Verdict {
	if door.At.IsZero() {
		door.At = time.Now()
	}
	at := l.settingOf(door)
	switch {
	case slices.Contains(l.otherSeasons, uint32(code.Event)):
		return holdfast.ScanNotCovered
	case code.Event != 0 && code.Event != l.event && !slices.Contains(l.seasons, uint32(code.Event)):
		return holdfast.ScanWrongEvent
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	t := l.tickets[nameOf(code.TicketRef)]
	isListed := t != nil && t.Tier != holdfast.AnyTier
	switch {
	case !isListed && (code.IsManual() || l.needsListing(code, at)):
		return holdfast.ScanUnknown
	case t == nil:
		t = &holdfast.DoorTicket{Ref: code.TicketRef, AddOn: code.AddOn, Tier: holdfast.AnyTier, Status: holdfast.TicketValid}
		if !code.AddOn {
			t.Days = holdfast.FirstDays(min(len(l.dayEnds), holdfast.DaysMax))
		}
		l.tickets[nameOf(code.TicketRef)] = t
	case code.Check == t.Ref.Check:
		t.Ref.Version = max(t.Ref.Version, code.Version)
	}
	if t.Days != 0 && l.dayEnds.DayAt(t.ScannedAt.UnixMilli()) != at.Day {
		t.Inside = false
	}
	v := t.Verdict(code.TicketRef, at)
	if v == holdfast.ScanReplaced && t.Status != holdfast.TicketValid { // no newer code would enter either
		v = t.Refusal()
	}
	if v == holdfast.ScanNotIn { // the guest may have entered at another door
		v = holdfast.ScanGoodbye
	}
	if v.Passes() {
		t.Inside = !door.Out
		t.ScannedAt = door.At
	}
	return v
}
