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
	ScanWelcome     Verdict = 1
	ScanGoodbye     Verdict = 2 // scanned out; the ticket may enter again
	ScanAlreadyIn   Verdict = 3
	ScanNotIn       Verdict = 4 // scanned out, but was not inside
	ScanUnknown     Verdict = 5 // the event has no such ticket
	ScanWrongEvent  Verdict = 6 // the ticket is for another event or date
	ScanEventOver   Verdict = 7
	ScanAddOn       Verdict = 8 // an add-on, at a door for people
	ScanNotAddOn    Verdict = 9 // a ticket, at a door for add-ons
	ScanTransferred Verdict = 10
	ScanReplaced    Verdict = 11 // the ticket has a newer code, for another seat or email address
	ScanRefunded    Verdict = 12
	ScanUnpaid      Verdict = 13
	ScanDisputed    Verdict = 14
	ScanCancelled   Verdict = 15 // the event is cancelled
	ScanOnResale    Verdict = 16 // the buyer has returned the ticket
	// ScanInvalid: the text is no ticket code, or its signature is wrong. The scanner decides this, not the shard.
	ScanInvalid   Verdict = 17
	ScanWrongDay  Verdict = 18 // the ticket is for other days of the event
	ScanWrongDoor Verdict = 19 // the door is for other tickets or add-ons
	// ScanUnknownDoor: the event has entrances for certain tickets, and the door is none of its entrances, as after a renaming.
	ScanUnknownDoor Verdict = 20
	ScanExchanged   Verdict = 21 // the ticket was exchanged for another
	ScanNotCovered  Verdict = 22 // the season ticket does not include this game
	ScanDetached    Verdict = 23 // this game of the season ticket was transferred or returned
)

var verdictNames = []string{"", "welcome", "goodbye", "already_in", "not_in", "unknown", "wrong_event", "event_over",
	"add_on", "not_add_on", "transferred", "replaced", "refunded", "unpaid", "disputed", "cancelled", "on_resale",
	"invalid", "wrong_day", "wrong_door", "unknown_door", "exchanged", "not_covered", "detached"}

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
	TicketExchanged:      ScanExchanged,
	TicketNotCovered:     ScanNotCovered,
	TicketDetached:       ScanDetached,
}

// DoorTicket is what a door needs to know about a ticket. It has no personal data. For a season ticket, Ref names the season,
// and all else is as the game sees it.
type DoorTicket struct {
	Ref      TicketRef // what its current code says
	Seat     SeatIndex
	Type     PriceTypeIndex `cbor:",omitzero"`
	AddOn    bool           `cbor:",omitzero"`
	Tier     TierIndex      `cbor:",omitzero"` // of its current seat
	SoldTier TierIndex      `cbor:",omitzero"` // in which it was sold
	Days     DaySet         `cbor:",omitzero"` // as in Ticket
	Status   TicketStatus
	// TransferredVersion is the version that the ticket got when it was last transferred, or 0.
	TransferredVersion uint32 `cbor:",omitzero"`
	InvoiceOpen        bool   `cbor:",omitzero"` // it enters, but is not paid for yet

	Inside    bool      `cbor:",omitzero"` // these three are as in Ticket
	Door      string    `cbor:",omitzero"`
	ScannedAt time.Time `cbor:",omitzero"`
}

// AtDoor returns what a door may know of one of the order's tickets. tier is that of its current seat.
func (o *Order) AtDoor(t Ticket, tier TierIndex) DoorTicket {
	return t.AtDoor(o.TicketRef(t), tier, o.InvoiceOpen || t.Import.State == ImportDue)
}

// AtDoor is Order.AtDoor for a caller that has no Order.
func (t Ticket) AtDoor(ref TicketRef, tier TierIndex, invoiceOpen bool) DoorTicket {
	return DoorTicket{Ref: ref, Seat: t.Seat, Type: t.Type, AddOn: t.AddOn, Tier: tier, SoldTier: t.Tier, Days: t.Days, Status: t.Status,
		InvoiceOpen: invoiceOpen, TransferredVersion: t.TransferredVersion, Inside: t.Inside, Door: t.Door, ScannedAt: t.ScannedAt}
}

// ScanSetting says where, when and in which direction a ticket is scanned.
type ScanSetting struct {
	Out    bool    // the guest leaves
	AddOns bool    // the door takes add-ons instead of tickets
	Admits TierSet // unless it is empty, the door takes just these tickets and add-ons, whatever AddOns says
	Day    int     // see DayEnds.DayAt
	// UnknownDoor says that it is not known what the door admits: see ScanUnknownDoor.
	UnknownDoor bool
}

// Refusal returns the verdict for a ticket whose status is not valid, at a door that would otherwise admit it.
func (t *DoorTicket) Refusal() Verdict {
	if v, ok := statusVerdicts[t.Status]; ok {
		return v
	}
	return ScanUnknown
}

// Verdict decides a scan of this ticket. code has the ticket's Order and Number. The caller checks that the event is the
// right one and is not over. Shards and offline scanners share this rule.
func (t *DoorTicket) Verdict(code TicketRef, at ScanSetting) Verdict {
	switch {
	case !code.IsManual() && (code.Check != t.Ref.Check || code.Version > t.Ref.Version):
		return ScanUnknown
	case at.UnknownDoor && !at.Out:
		return ScanUnknownDoor
	case at.Admits == 0 && t.AddOn && !at.AddOns:
		return ScanAddOn
	case at.Admits == 0 && !t.AddOn && at.AddOns:
		return ScanNotAddOn
	case at.Admits != 0 && !at.Admits.Has(t.Tier) && (!at.Out || t.AddOn): // guests may leave by any door
		return ScanWrongDoor
	case !at.Out && t.Days != 0 && !t.Days.Has(at.Day):
		return ScanWrongDay
	case !code.IsManual() && code.Version < t.TransferredVersion:
		return ScanTransferred
	case !code.IsManual() && code.Version < t.Ref.Version:
		return ScanReplaced
	case at.Out && t.Inside:
		return ScanGoodbye
	case t.Status != TicketValid:
		return t.Refusal()
	case at.Out:
		return ScanNotIn
	case t.Inside:
		return ScanAlreadyIn
	}
	return ScanWelcome
}
