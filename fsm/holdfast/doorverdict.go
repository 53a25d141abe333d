package holdfast

import (
	"time"
)

// This file decides whether a ticket enters. The scanner's verdict.js applies the same rule while it is offline, and
// a test runs both on one table of cases.

// Verdict is the answer to a scan.
type Verdict uint8

// The verdicts. The numbers are stored and sent on the wire.
const (
	ScanWelcome    Verdict = 1
	ScanGoodbye    Verdict = 2 // scanned out; the ticket may enter again
	ScanAlreadyIn  Verdict = 3
	ScanNotIn      Verdict = 4 // scanned out, but was not inside
	ScanUnknown    Verdict = 5 // the event has no such ticket
	ScanWrongEvent Verdict = 6 // the ticket is for another event or date
	ScanEventOver  Verdict = 7
	ScanVoucher    Verdict = 8 // a voucher for an extra, at a door for people
	ScanNotVoucher Verdict = 9 // a ticket, at a door for vouchers
	ScanPassedOn   Verdict = 10
	ScanReplaced   Verdict = 11 // the ticket has a newer code, for another seat or mail address
	ScanRefunded   Verdict = 12
	ScanUnpaid     Verdict = 13
	ScanDisputed   Verdict = 14
	ScanCancelled  Verdict = 15 // the event is cancelled
	ScanOnResale   Verdict = 16 // the buyer has returned the ticket
	// ScanInvalid: the text is no ticket code, or its signature is wrong. The scanner decides this, not the shard.
	ScanInvalid Verdict = 17
)

var verdictNames = []string{"", "welcome", "goodbye", "already_in", "not_in", "unknown", "wrong_event", "event_over",
	"voucher", "not_voucher", "passed_on", "replaced", "refunded", "unpaid", "disputed", "cancelled", "on_resale",
	"invalid"}

func (v Verdict) String() string { return enumName(verdictNames, "verdict_", uint8(v)) }

// MarshalText returns the verdict's name, such as already_in.
func (v Verdict) MarshalText() ([]byte, error) { return []byte(v.String()), nil }

// Passes reports whether the guest may go through the door.
func (v Verdict) Passes() bool { return v == ScanWelcome || v == ScanGoodbye }

// statusVerdicts has the verdict for each status of a ticket that cannot be used.
var statusVerdicts = map[TicketStatus]Verdict{
	TicketUnpaid:         ScanUnpaid,
	TicketDisputed:       ScanDisputed,
	TicketRefunded:       ScanRefunded,
	TicketEventCancelled: ScanCancelled,
	TicketReturned:       ScanOnResale,
	TicketMoved:          ScanWrongEvent,
}

// DoorTicket is what a door needs to know about a ticket. It has no personal data.
type DoorTicket struct {
	Ref    TicketRef // what its current code says
	Seat   SeatIndex
	Type   PriceTypeIndex `cbor:",omitzero"`
	Extra  bool           `cbor:",omitzero"`
	Status TicketStatus
	// PassedOnVersion is the version that the ticket got when it was last passed on, or 0.
	PassedOnVersion uint32 `cbor:",omitzero"`
	InvoiceOpen     bool   `cbor:",omitzero"` // it enters, but is not paid for yet

	Inside    bool      `cbor:",omitzero"` // these three are as in Ticket
	Door      string    `cbor:",omitzero"`
	ScannedAt time.Time `cbor:",omitzero"`
}

// AtDoor returns what a door may know of one of the order's tickets.
func (o *Order) AtDoor(t Ticket) DoorTicket { return t.AtDoor(o.TicketRef(t), o.InvoiceOpen) }

// AtDoor is Order.AtDoor for a caller that has no Order.
func (t Ticket) AtDoor(ref TicketRef, invoiceOpen bool) DoorTicket {
	return DoorTicket{Ref: ref, Seat: t.Seat, Type: t.Type, Extra: t.Extra, Status: t.Status, InvoiceOpen: invoiceOpen,
		PassedOnVersion: t.PassedOnVersion, Inside: t.Inside, Door: t.Door, ScannedAt: t.ScannedAt}
}

// Verdict decides a scan of this ticket. code has the ticket's Order and Number. out is true if the guest leaves, and
// vouchers if the door takes vouchers instead of tickets. The caller checks that the event is the right one and is not
// over. Shards and offline scanners share this rule.
func (t *DoorTicket) Verdict(code TicketRef, out, vouchers bool) Verdict {
	switch {
	case !code.ByHand() && (code.Check != t.Ref.Check || code.Version > t.Ref.Version):
		return ScanUnknown
	case t.Extra && !vouchers:
		return ScanVoucher
	case !t.Extra && vouchers:
		return ScanNotVoucher
	case !code.ByHand() && code.Version < t.PassedOnVersion:
		return ScanPassedOn
	case !code.ByHand() && code.Version < t.Ref.Version:
		return ScanReplaced
	case out && t.Inside:
		return ScanGoodbye
	case t.Status != TicketValid:
		if v, ok := statusVerdicts[t.Status]; ok {
			return v
		}
		return ScanUnknown
	case out:
		return ScanNotIn
	case t.Inside:
		return ScanAlreadyIn
	}
	return ScanWelcome
}
