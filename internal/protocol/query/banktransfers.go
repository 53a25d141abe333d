package query

import "github.com/holdfast-db/holdfast/fsm/holdfast"

// Limits of a BankTransfersRequest: its references, and the transfers that OpenIn selects.
const (
	BankReferencesMax = 1000
	OpenTransfersMax  = 200
)

// BankTransfersRequest asks for confirmed transfers of an organization's events that are in memory. An event stays there for 30
// days after its last transfer was due. The answer has those that any of the three fields selects.
type BankTransfersRequest struct {
	Organization string                   `cbor:",omitzero"`
	References   []holdfast.BankReference `cbor:",omitempty"` // in any state
	// AwaitingDay selects one open transfer for each event and account that waits for the statement of this day, or an earlier one.
	AwaitingDay int32            `cbor:",omitzero"`
	OpenIn      holdfast.EventID `cbor:",omitzero"` // selects the newest open transfers of this event
}

// Validate limits the number of references.
func (q *BankTransfersRequest) Validate() error {
	if len(q.References) > BankReferencesMax {
		return invalid("References", "%d references, at most %d", len(q.References), BankReferencesMax)
	}
	return nil
}

// EventTransfer is a bank transfer with its event.
type EventTransfer struct {
	Event holdfast.EventID
	Name  string // of the event
	holdfast.PaymentLink
}

// TransfersOfAddress lists a shard's confirmed open transfers of one buyer. A show has at most one.
var TransfersOfAddress = define[TransfersOfAddressRequest, []EventTransfer]("transfers_of_address", programs, OfShard)

// TransfersOfAddressRequest names an address within one organization.
type TransfersOfAddressRequest struct {
	EmailHash holdfast.EmailHash `cbor:",omitzero"`
}
