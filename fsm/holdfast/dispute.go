package holdfast

import (
	"hash/crc32"
	"slices"
)

// Dispute is a case that the buyer's bank has opened about a payment. A payment can have several.
type Dispute struct {
	ID    DisputeID
	State DisputeState
	// AmountMinor is what the bank disputes or has taken. It can exceed the payment, if an exchange rate has moved.
	AmountMinor int64
	// Refundable is true if the provider still refunds the payment while the dispute is undecided.
	Refundable bool `cbor:",omitzero"`
}

// DisputesMax limits the disputes of one payment.
const DisputesMax = 3

// DisputeID tells the disputes of one payment apart.
type DisputeID uint32

// DisputeIDOf returns the id for the provider's own id of a dispute, such as "dp_1Mt".
func DisputeIDOf(ref string) DisputeID { return DisputeID(crc32.ChecksumIEEE([]byte(ref))) }

// DisputeState is the state of a dispute. It can skip states, but only moves in this direction: inquiry, opened, closed,
// lost, won.
type DisputeState uint8

// The states of a dispute. The numbers are stored in snapshots and sent on the wire.
const (
	DisputeOpened  DisputeState = 1 // the bank demands the money; the tickets are suspended
	DisputeWon     DisputeState = 2 // decided for the organizer, who keeps the money, or gets it back after a loss
	DisputeLost    DisputeState = 3 // decided for the buyer, who gets the money back
	DisputeInquiry DisputeState = 4 // the bank only asks; the tickets stay valid
	DisputeClosed  DisputeState = 5 // ended without a decision, and no money was taken
)

var disputeStateNames = []string{"", "opened", "won", "lost", "inquiry", "closed"}

func (s DisputeState) String() string { return enumName(disputeStateNames, "dispute_state_", uint8(s)) }

var disputeCourse = []DisputeState{DisputeInquiry, DisputeOpened, DisputeClosed, DisputeLost, DisputeWon}

// Follows reports whether a dispute can go from the state earlier, which may be 0, to s.
func (s DisputeState) Follows(earlier DisputeState) bool {
	return slices.Index(disputeCourse, s) > slices.Index(disputeCourse, earlier)
}

// IsUndecided reports whether the organizer has to answer the bank, or waits for it.
func (s DisputeState) IsUndecided() bool { return s == DisputeInquiry || s == DisputeOpened }
