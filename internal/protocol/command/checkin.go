package command

import (
	"cmp"
	"encoding/binary"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/role"
)

// This file has the commands of the door.

// Scan records that a ticket was shown at a door. Its outcome is OK whatever the verdict, which is in Result.Scan. The
// sender has verified the signature of the ticket's code.
type Scan struct {
	Header `cbor:"-"`
	Scan   holdfast.ScanID    `cbor:"1,keyasint,omitzero"`
	Ticket holdfast.TicketRef `cbor:"2,keyasint,omitzero"`
	Door   string             `cbor:"3,keyasint,omitzero"`
	Out    bool               `cbor:"4,keyasint,omitzero"` // the guest leaves
	AddOns bool               `cbor:"5,keyasint,omitzero"` // the door takes add-ons instead of tickets
	// OfflineMs, unless 0, says that the door has already let the guest pass, at this Unix time in milliseconds.
	OfflineMs int64 `cbor:"6,keyasint,omitzero"`
}

var _ = declare[Scan](100, "scan", owners|role.BoxOffice|role.CheckIn, priority)

func (c *Scan) Validate() error {
	switch t := c.Ticket; {
	case c.Scan == holdfast.ScanID{}:
		return malformed("scan", "a scan needs a random id")
	case c.OfflineMs < 0:
		return malformed("offline_at", "the time is before 1970")
	case t.IsManual() && t.Version != 0:
		return malformed("ticket", "a ticket that is chosen manually has no version")
	}
	return cmp.Or(
		inRange("ticket", c.Ticket.Order, 1, holdfast.OrderCodeMax),
		inRange("ticket", c.Ticket.Number, 1, holdfast.UnitsPerOrderMax),
		validLabel("door", c.Door, 1, holdfast.DoorMax),
		validText("door", c.Door, 1, holdfast.DoorBytesMax),
	)
}

// UndoScan takes a scan back. Its record stays, but no longer counts. Result.Scan has the record.
type UndoScan struct {
	Header `cbor:"-"`
	Scan   holdfast.ScanID `cbor:"1,keyasint,omitzero"`
}

var _ = declare[UndoScan](101, "undo_scan", owners|role.BoxOffice|role.CheckIn, priority|audited)

// GiveOutTickets records that its author gets the valid codes of an order's tickets, except those that were transferred.
// The sender makes the codes only after it has succeeded.
type GiveOutTickets struct {
	Header `cbor:"-"`
	Order  holdfast.OrderID `cbor:"1,keyasint,omitzero"`
	// ToTurnstiles stands for any codes of the event, whatever Order says. Only the audit log records it.
	ToTurnstiles bool `cbor:"2,keyasint,omitzero"`
}

var _ = declare[GiveOutTickets](102, "give_out_tickets", owners|role.BoxOffice|role.Support, audited)

// appendScan encodes Result.Scan.
func appendScan(b []byte, s *holdfast.Scan) []byte {
	b = append(append(b, s.ID[:]...), byte(s.Ticket.Number), byte(s.Verdict), byte(s.Tier), byte(s.Type),
		boolByte(s.Out), boolByte(s.Offline), boolByte(s.Undone), boolByte(s.Conflict), boolByte(s.Known),
		boolByte(s.Earlier), boolByte(s.GivenUp), boolByte(s.InvoiceOpen))
	for _, n := range [...]uint32{uint32(s.Ticket.Order), uint32(s.Ticket.Event), s.Ticket.Version, uint32(s.Seat)} {
		b = binary.LittleEndian.AppendUint32(b, n)
	}
	b = binary.LittleEndian.AppendUint16(b, s.Ticket.Check)
	b = binary.LittleEndian.AppendUint64(appendString(b, s.Door), uint64(holdfast.WallMs(s.At)))
	b = appendString(b, s.Author)
	return binary.LittleEndian.AppendUint64(appendString(b, s.OtherDoor), uint64(holdfast.WallMs(s.OtherAt)))
}

func (r *reader) scan() *holdfast.Scan {
	s := &holdfast.Scan{ID: r.id16()}
	t := &s.Ticket
	t.Number = holdfast.TicketNumber(r.u8())
	s.Verdict = holdfast.Verdict(r.u8())
	s.Tier = holdfast.TierIndex(r.u8())
	s.Type = holdfast.PriceTypeIndex(r.u8())
	s.Out = r.bool()
	s.Offline = r.bool()
	s.Undone = r.bool()
	s.Conflict = r.bool()
	s.Known = r.bool()
	s.Earlier = r.bool()
	s.GivenUp = r.bool()
	s.InvoiceOpen = r.bool()
	t.Order = holdfast.OrderCode(r.u32())
	t.Event = holdfast.EventID(r.u32())
	t.Version = r.u32()
	s.Seat = holdfast.SeatIndex(r.u32())
	t.Check = r.u16()
	s.Door = string(r.take(int(r.u8())))
	s.At = holdfast.WallTime(r.wallMs())
	s.Author = string(r.take(int(r.u8())))
	s.OtherDoor = string(r.take(int(r.u8())))
	s.OtherAt = holdfast.WallTime(r.wallMs())
	return s
}

func (r *reader) wallMs() int64 {
	ms := int64(r.u64())
	if holdfast.WallMs(holdfast.WallTime(ms)) != ms {
		r.fail("result", "the time %d is out of range", ms)
	}
	return ms
}
