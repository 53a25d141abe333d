package ticket

import (
	"sync"

	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// List decides scans without a network, from the event's tickets as they were when it was loaded. It is safe for
// concurrent use.
type List struct {
	event holdfast.EventID

	mu      sync.Mutex
	tickets map[holdfast.TicketRef]*holdfast.DoorTicket // by Order and Number
}

// NewList reads the result of organizer.ReadDoorList. Send the scans that an older list has decided first, or the new one
// admits their tickets again. The error says which ticket has no valid name.
func NewList(from organizer.DoorList) (*List, error) {
	l := &List{event: holdfast.EventID(from.Event), tickets: map[holdfast.TicketRef]*holdfast.DoorTicket{}}
	for _, listed := range from.Tickets {
		ref, err := holdfast.ParseTicketName(listed.Ticket)
		if err != nil {
			return nil, err
		}
		ref.Check = listed.Check
		ref.Version = listed.Version
		l.tickets[nameOf(ref)] = &holdfast.DoorTicket{Ref: ref, Extra: listed.Voucher, Status: statusOf(listed.Refusal),
			PassedOnVersion: listed.PassedOnVersion, Inside: listed.Door != ""}
	}
	return l, nil
}

// statusOf returns a status of tickets that a door refuses with this verdict. A ticket without a refusal is valid.
func statusOf(refusal string) holdfast.TicketStatus {
	if refusal == "" {
		return holdfast.TicketValid
	}
	for status := holdfast.TicketUnpaid; status <= holdfast.TicketMoved; status++ {
		t := holdfast.DoorTicket{Status: status}
		if t.Verdict(t.Ref, false, false).String() == refusal {
			return status
		}
	}
	return 0 // the verdict of a newer version, which is refused as unknown
}

func nameOf(r holdfast.TicketRef) holdfast.TicketRef {
	return holdfast.TicketRef{Order: r.Order, Number: r.Number}
}

// Scan decides a scan of a verified ticket, and remembers it. out and vouchers are as in organizer.ScanRequest. A code
// that is newer than the list counts as valid. The list does not know when the event is over.
//
// If the verdict passes, send the scan later with organizer.ScanTicket and an OfflineAt.
func (l *List) Scan(code Ticket, out, vouchers bool) holdfast.Verdict {
	if code.Event != 0 && code.Event != l.event {
		return holdfast.ScanWrongEvent
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	t := l.tickets[nameOf(code.TicketRef)]
	switch {
	case t == nil && code.ByHand():
		return holdfast.ScanUnknown
	case t == nil:
		t = &holdfast.DoorTicket{Ref: code.TicketRef, Extra: code.Extra, Status: holdfast.TicketValid}
		l.tickets[nameOf(code.TicketRef)] = t
	case code.Check == t.Ref.Check:
		t.Ref.Version = max(t.Ref.Version, code.Version)
	}
	v := t.Verdict(code.TicketRef, out, vouchers)
	if v == holdfast.ScanNotIn { // the guest may have entered at another door
		v = holdfast.ScanGoodbye
	}
	if v.Passes() {
		t.Inside = !out
	}
	return v
}
