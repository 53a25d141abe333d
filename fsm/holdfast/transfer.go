package holdfast

import (
	"encoding/binary"
	"encoding/hex"
	"time"
)

// Limits of transferring tickets and of returning them. Each transfer and each return sends an email.
const (
	// TransfersPerTicketMax is how often one ticket can be transferred, by all of its holders together.
	TransfersPerTicketMax = 8
	// ReturnsPerTicketMax is how often one ticket can be returned for resale.
	ReturnsPerTicketMax = 5
	// PendingTransferLife is how long a transfer can be accepted, by the wall clock.
	PendingTransferLife = 7 * 24 * time.Hour
)

// TransferID identifies a transfer of a ticket to a friend and, once that is accepted, the friend as the ticket's holder.
// The zero value stands for the order's buyer. String prints it as tr_ and 32 hex digits.
type TransferID [16]byte

// transferPrefix starts every TransferID. Like emailedOfferPrefix, it starts the id of no other hold.
var transferPrefix = [2]byte{0xFF, 0xFD}

// NewTransferID creates the id of a transfer. Calls within the same second must pass different random bytes.
func NewTransferID(event EventID, now time.Time, random [6]byte) TransferID {
	id := TransferID(NewOfferID(event, now, random))
	copy(id[:], transferPrefix[:])
	return id
}

// ParseTransferID is the inverse of TransferID.String.
func ParseTransferID(s string) (TransferID, error) {
	return parseHexID[TransferID]("tr_", "transfer", s)
}

func (id TransferID) String() string { return "tr_" + hex.EncodeToString(id[:]) }

// IsZero reports whether id is the zero value.
func (id TransferID) IsZero() bool { return id == TransferID{} }

// Hold returns the id under which the friend's personal data and its keys are stored. No hold has it.
func (id TransferID) Hold() HoldID { return HoldID(id) }

// CreatedAt returns the time that was passed to NewTransferID, in whole seconds.
func (id TransferID) CreatedAt() time.Time {
	return time.Unix(int64(binary.BigEndian.Uint32(id[2:])), 0)
}

// IsTransfer reports whether id comes from TransferID.Hold.
func (id HoldID) IsTransfer() bool { return [2]byte(id[:]) == transferPrefix }

// Transfer records that one ticket was sent to a friend, and what became of it.
type Transfer struct {
	ID        TransferID
	Ticket    TicketNumber
	State     TransferState
	EmailHash EmailHash `cbor:",omitzero"` // of the friend's address; zero if the friend gets no emails
	StartedAt time.Time // by the shard's wall clock, like AcceptedAt
	// AcceptedAt is zero if the transfer was never accepted.
	AcceptedAt time.Time `cbor:",omitzero"`
	// IsAssigned says that the friend is an attendee whom the buyer has named, and had nothing to accept. HasBounced says that the
	// email with their ticket has failed, so the buyer may correct the address.
	IsAssigned, HasBounced bool `cbor:",omitzero"`
}

// ExpiresAt returns the time from which the transfer can no longer be accepted.
func (t Transfer) ExpiresAt() time.Time { return t.StartedAt.Add(PendingTransferLife) }

// IsOpen reports whether the transfer waits for the friend at the given time.
func (t Transfer) IsOpen(now time.Time) bool {
	return t.State == TransferPending && now.Before(t.ExpiresAt())
}

// TransferState says what became of a transfer.
type TransferState uint8

// The states of a transfer. The numbers are stored in snapshots and sent on the wire.
const (
	TransferPending   TransferState = 1 // not accepted yet; it may have expired: see Transfer.IsOpen
	TransferCancelled TransferState = 2 // ended without being accepted
	TransferAccepted  TransferState = 3 // the friend holds the ticket
	TransferPast      TransferState = 4 // was accepted, and the ticket has gone on, or back to the buyer
)

var transferStateNames = []string{"", "pending", "cancelled", "accepted", "past"}

func (s TransferState) String() string {
	return enumName(transferStateNames, "transfer_state_", uint8(s))
}

// Transfer returns the order's transfer with this id, and false if there is none.
func (o *Order) Transfer(id TransferID) (Transfer, bool) {
	for _, t := range o.Transfers {
		if t.ID == id {
			return t, true
		}
	}
	return Transfer{}, false
}

// PendingTransfer returns the transfer of a ticket that waits for a friend at the given time, and false if there is none. It was
// made by the ticket's present holder.
func (o *Order) PendingTransfer(ticket TicketNumber, now time.Time) (Transfer, bool) {
	for _, t := range o.Transfers {
		if t.Ticket == ticket && t.IsOpen(now) {
			return t, true
		}
	}
	return Transfer{}, false
}
