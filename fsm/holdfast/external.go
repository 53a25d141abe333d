package holdfast

import (
	"encoding/binary"
	"time"
)

// This file has what other systems know of a ticket: the seller from whom it was imported, and a venue's turnstiles.

// Limits of imported tickets and external codes.
const (
	ImportIDBytesMax     = 128
	ExternalCodeBytesMax = 200
	// ExternalCodeBytesMin is also the shortest text that the dashboard takes from a hand scanner.
	ExternalCodeBytesMin = 5
	// ExternalCodesMax limits the codes of one event: those of its tickets, revoked ones, and those in its pool.
	ExternalCodesMax = 250_000
	// ExternalCodesPerTicketMax keeps a buyer who passes a ticket to and fro from emptying the pool.
	ExternalCodesPerTicketMax = 16
	// CodePoolMax limits the codes that wait in an event's pool.
	CodePoolMax = 60_000
	// ImportedTicketsMax limits the imported tickets of one event, including cancelled ones.
	ImportedTicketsMax = 200_000
)

// ImportState is what the seller of an imported ticket says about it.
type ImportState uint8

// The states of an imported ticket. The numbers are stored.
const (
	ImportValid     ImportState = 1
	ImportDue       ImportState = 2 // it is not paid, but enters
	ImportSuspended ImportState = 3 // it is blocked or not paid: it keeps its seat, and has the status TicketUnpaid
	ImportCancelled ImportState = 4 // it has ended, and its seat is on sale again
)

var importStateNames = []string{"", "valid", "due", "suspended", "cancelled"}

func (s ImportState) String() string { return enumName(importStateNames, "import_state_", uint8(s)) }

// Import is the origin of a ticket that was sold elsewhere. It is zero for any other ticket.
type Import struct {
	ID string `cbor:"1,keyasint,omitzero"` // given by the seller; unique among the event's tickets that are not ImportCancelled
	// PriceMinor is what the buyer paid the seller. No ledger has it: the Amounts of an imported ticket are zero.
	PriceMinor int64       `cbor:"2,keyasint,omitzero"`
	State      ImportState `cbor:"3,keyasint,omitzero"`
}

// ExternalCode is a barcode that holdfast has not signed. It comes with an imported ticket, or from the event's code pool. It
// stands for one version of a ticket, and no other ticket of the event has it.
type ExternalCode struct {
	_       struct{} `cbor:",toarray"`
	Code    string   // exact text
	Version uint32   // see Ticket.Version
	// IsLate says that the version had been issued with a signed code before, which stays valid.
	IsLate bool
}

// ExternalTicket is a ticket that was imported, or has had an external code.
type ExternalTicket struct {
	AddOn  bool `cbor:",omitzero"`
	Ref    TicketRef
	Import Import    `cbor:",omitzero"`
	Seat   SeatIndex `cbor:",omitzero"` // as in Ticket
	// ImportedSeat is the seat with which it was imported. Reseating does not change it.
	ImportedSeat SeatIndex      `cbor:",omitzero"`
	Codes        []ExternalCode `cbor:",omitempty"` // oldest first
	// Ended and Used are as in Ticket.
	Ended, Used bool `cbor:",omitzero"`
}

// CodePool counts an event's pool of codes for a venue's turnstiles.
type CodePool struct {
	Available int // codes that no ticket has had
	Waiting   int // valid tickets without an external code
}

// importPrefix is an impossible expiry time, like emailedOfferPrefix.
var importPrefix = [2]byte{0xFF, 0xFB}

// NewImportedOrderID returns an id for an imported order. The caller passes fresh random bytes.
func NewImportedOrderID(event EventID, now time.Time, random [16]byte) OrderID {
	copy(random[:], importPrefix[:])
	binary.BigEndian.PutUint32(random[2:], uint32(now.Unix()))
	return OrderID(CommandID(random).ForEvent(event))
}

// ImportedAt returns the time that was passed to NewImportedOrderID, in whole seconds. ok is false for any other id.
func (id OrderID) ImportedAt() (at time.Time, ok bool) {
	return time.Unix(int64(binary.BigEndian.Uint32(id[2:])), 0), [2]byte(id[:]) == importPrefix
}

// PriceMinor returns what the ticket has cost its buyer, here or elsewhere.
func (t Ticket) PriceMinor() int64 { return t.Amounts.Total() + t.Import.PriceMinor }

// IsSuspendedBySeller reports whether the ticket has the status TicketUnpaid because it is ImportSuspended.
func (t Ticket) IsSuspendedBySeller() bool {
	return t.Status == TicketUnpaid && t.Import.State == ImportSuspended
}

// IsImported reports whether another seller has sold the order.
func (o *Order) IsImported() bool { return o.SaleKind == SoldElsewhere }
