package ticket

import (
	"iter"
	"sync"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// List decides scans without a network, from the event's tickets as they were when it was loaded. It is safe for
// concurrent use.
type List struct {
	event holdfast.EventID

	mu      sync.Mutex
	tickets map[holdfast.TicketRef]*holdfast.DoorTicket // by Order and Number
}

// NewList reads the result of client.Client.DoorList. Send the scans that an older list has decided first, or the new one
// admits their tickets again.
func NewList(event holdfast.EventID, tickets iter.Seq2[holdfast.DoorTicket, error]) (*List, error) {
	l := &List{event: event, tickets: map[holdfast.TicketRef]*holdfast.DoorTicket{}}
	for t, err := range tickets {
		if err != nil {
			return nil, err
		}
		l.tickets[nameOf(t.Ref)] = &t
	}
	return l, nil
}

func nameOf(r holdfast.TicketRef) holdfast.TicketRef {
	return holdfast.TicketRef{Order: r.Order, Number: r.Number}
}

// Scan decides a scan of a verified ticket, and remembers it. out and vouchers are as in client.ScanRequest. A code that
// is newer than the list counts as valid. The list does not know when the event is over.
//
// If the verdict passes, send the scan later with client.Client.Scan and an OfflineAt.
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
