package holdfast

import (
	"crypto/sha256"
	"encoding/binary"
	"encoding/hex"
	"fmt"
	"strconv"
	"strings"
	"time"
)

// This file has the types of check-in. docs/reference/rules.md has the rules.

const (
	// DoorMax is the number of characters in a door's name, and DoorBytesMax that of its bytes.
	DoorMax      = 32
	DoorBytesMax = 3 * DoorMax
	// ScansPerTicketMax and ScansPerEventMax limit the scans that a shard records. Refused scans may fill only half of
	// each; further ones get their verdict, but no record. The event's limit does not apply to the first scan of a valid
	// ticket.
	ScansPerTicketMax = 200
	ScansPerEventMax  = 1 << 21
	// UnknownScansMax limits an event's recorded scans of tickets that it does not have. Further ones get their verdict,
	// but no record.
	UnknownScansMax = 1000
	// DoorsMax is the maximum length of Attendance.Doors.
	DoorsMax = 256
)

// ScanID identifies a scan in its event. The scanner chooses it at random. A scan that is sent again with the same id
// counts once, for as long as the event exists. String prints it as scan_ and 32 hex digits.
type ScanID [16]byte

func (id ScanID) String() string { return "scan_" + hex.EncodeToString(id[:]) }

// ParseScanID is the inverse of ScanID.String.
func ParseScanID(s string) (ScanID, error) { return parseHexID[ScanID]("scan_", "scan", s) }

// MarshalText returns the id as String does.
func (id ScanID) MarshalText() ([]byte, error) { return []byte(id.String()), nil }

// UnmarshalText reads what ParseScanID accepts.
func (id *ScanID) UnmarshalText(text []byte) error { return unmarshalID(id, text, ParseScanID) }

// TicketRef names a ticket at the door. One from a ticket's code has all fields. If staff choose the ticket manually,
// only Order and Number are set, and it stands for the current version.
type TicketRef struct {
	Order  OrderCode    `cbor:"1,keyasint,omitzero"`
	Number TicketNumber `cbor:"2,keyasint,omitzero"`

	Event   EventID `cbor:"3,keyasint,omitzero"`
	Check   uint16  `cbor:"4,keyasint,omitzero"` // OrderID.Check of the order
	Version uint32  `cbor:"5,keyasint,omitzero"`
}

// IsManual reports whether the ticket was chosen without its code.
func (r TicketRef) IsManual() bool { return r.Check == 0 }

// String returns the name that is printed on the ticket, such as K7M3QXA-2.
func (r TicketRef) String() string { return r.Order.String() + "-" + strconv.Itoa(int(r.Number)) }

// ParseTicketName reads a name such as K7M3QXA-2. The result has only Order and Number.
func ParseTicketName(s string) (TicketRef, error) {
	dash := strings.LastIndexByte(s, '-')
	order, err := ParseOrderCode(s[:max(dash, 0)])
	number, numberErr := strconv.ParseUint(strings.TrimSpace(s[dash+1:]), 10, 8)
	if err != nil || numberErr != nil || number < 1 || number > UnitsPerOrderMax {
		return TicketRef{}, fmt.Errorf("%.40q is not the name of a ticket, such as K7M3QXA-2", s)
	}
	return TicketRef{Order: order, Number: TicketNumber(number)}, nil
}

// Check returns 16 bits of a hash of the id, and never 0. An order code is unique only among the orders that a shard
// has. If a restore loses an order, a later one may get its code; Check then tells their tickets apart.
func (id OrderID) Check() uint16 {
	sum := sha256.Sum256(id[:])
	return max(binary.BigEndian.Uint16(sum[:]), 1)
}

// TicketRef returns what the current code of one of the order's tickets says.
func (o *Order) TicketRef(t Ticket) TicketRef {
	return TicketRef{Order: o.Code, Number: t.Number, Event: o.Event.ID, Check: o.ID.Check(), Version: t.Version}
}

// Scan is the record of one scan.
type Scan struct {
	ID      ScanID
	Ticket  TicketRef // as it was scanned; for a season ticket, Event is the season even if staff have chosen it manually
	Door    string
	Author  string    `cbor:",omitzero"` // who has scanned, as in the audit log
	Out     bool      `cbor:",omitzero"`
	At      time.Time // by the shard's wall clock or, if Offline, by the scanner's
	Verdict Verdict
	// Offline is true if the door has let the guest pass without asking the shard. Verdict then says whether the code
	// was valid at that time, or when the scan arrived. It is never ScanAlreadyIn or ScanNotIn.
	Offline bool `cbor:",omitzero"`
	Undone  bool `cbor:",omitzero"`
	// Earlier is true if the scan was made for the date from which the event was postponed. It counts for nothing.
	Earlier bool `cbor:",omitzero"`
	// GivenUp is true if the ticket entered offline, and was refunded, returned, exchanged or transferred before the scan arrived.
	GivenUp bool `cbor:",omitzero"`
	// Conflict is true for GivenUp, if an offline door has admitted a ticket that was not valid, or if the ticket has entered
	// twice without leaving in between. It can change when offline scans arrive or scans are undone.
	Conflict bool `cbor:",omitzero"`
	// OtherDoor and OtherAt name the ticket's other check-in, for ScanAlreadyIn and for a ticket that has entered twice.
	OtherDoor string    `cbor:",omitzero"`
	OtherAt   time.Time `cbor:",omitzero"`

	// Known is true if the event has the ticket. Seat and Type are then its current ones. InvoiceOpen is set only in
	// the result of a command.
	Known       bool           `cbor:",omitzero"`
	Seat        SeatIndex      `cbor:",omitzero"`
	Tier        TierIndex      `cbor:",omitzero"` // in which it was sold
	Type        PriceTypeIndex `cbor:",omitzero"`
	InvoiceOpen bool           `cbor:",omitzero"`
}

// Admitted reports whether the scan counts as a check-in of its ticket.
func (s *Scan) Admitted() bool { return s.Verdict == ScanWelcome && !s.Undone && !s.Earlier }

// Attendance counts who is in. It leaves out add-ons, except in Doors, and scans that were undone.
type Attendance struct {
	Tickets   int         // tickets that are valid, or have entered
	Arrived   int         // tickets that have entered at least once
	Inside    int         // tickets that are inside now
	Today     int         `cbor:",omitzero"` // index in Days, or their number if all have ended
	Conflicts int         // entries too many
	Days      []DayCount  `cbor:",omitempty"` // empty for an event of one day
	Doors     []DoorCount // by name; doors beyond DoorsMax are counted together under the name ""

	// The season tickets among Tickets and Arrived.
	SeasonTickets, SeasonArrived int `cbor:",omitzero"`

	LogPosition LogPosition `cbor:"-"`
}

// DoorCount counts the scans of one door.
type DoorCount struct {
	Name             string
	In, Out, Refused int
	LastAt           time.Time
}
