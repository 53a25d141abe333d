package holdfast

import (
	"encoding/hex"
	"fmt"
	"slices"
	"strconv"
	"time"

	"github.com/holdfast-db/holdfast/internal/protocol/hashdomain"
)

// This file defines the basic types: ids, time, money, and the states of seats, holds and sales.
//
// An event, such as a concert, is stored in one shard, which is a Raft group. Clients change the event by sending
// commands to that shard. A buyer first gets a hold, which reserves seats for a limited time. When the buyer has paid,
// the hold becomes an order.

// ShardID identifies a shard. The shards that store events are numbered from 1.
type ShardID uint32

func (id ShardID) String() string { return strconv.FormatUint(uint64(id), 10) }

// Directory is the id of a special shard that stores no seats. It records which shard has which event.
const Directory ShardID = 0

// EventID is the number that identifies an event in the cluster. String prints it as evt_7.
type EventID uint32

func (id EventID) String() string { return "evt_" + strconv.FormatUint(uint64(id), 10) }

// SeatIndex identifies one unit of an event. A unit is anything that can be sold: a numbered seat, a place in a
// general-admission section, or an add-on such as a parking space. Units are numbered from 0 without gaps, and the seats
// of a row have consecutive indexes.
type SeatIndex uint32

// SectionIndex is a zero-based index into an event's list of sections.
type SectionIndex uint16

// TierIndex is a zero-based index into an event's list of price tiers.
type TierIndex uint8

// PriceTypeIndex is an index into an event's list of price types, such as adult and child. Index 0 is the default type.
type PriceTypeIndex uint8

// AllocationIndex identifies one of an event's allocations: a set of seats reserved for a group, such as sponsors.
// Index 0 is Public.
type AllocationIndex uint8

// Public is the allocation of all seats that are not reserved for a group.
const Public AllocationIndex = 0

// AnySection and AnyTier are wildcards, for a buyer who asks for the best seats in any section or at any price.
const (
	AnySection SectionIndex = 0xFFFF
	AnyTier    TierIndex    = 0xFF
)

// Clock is an instant on a shard's hold clock, in microseconds. The hold clock measures the deadlines of holds. It is a
// counter in the shard's replicated state, to which the shard's leader adds the time that passes. Without a leader it
// stands still, so an outage does not use up a buyer's time. Each shard has its own hold clock, so
// instants of different shards cannot be compared.
type Clock uint64

// Add returns the instant d later. d is rounded down to microseconds.
func (c Clock) Add(d time.Duration) Clock { return c + Clock(d/time.Microsecond) }

// Until returns the duration from c to a later instant. It returns 0 if that instant has already passed.
func (c Clock) Until(later Clock) time.Duration {
	if later <= c {
		return 0
	}
	return time.Duration(later-c) * time.Microsecond
}

// Revision is an event's change counter: it increases whenever the event or its seats change. A client that watches the
// event receives the new revision with each change.
type Revision uint64

// Attempt numbers a buyer's attempts to pay for one hold. The first attempt is 1.
type Attempt uint32

// Currency is an ISO 4217 code in lower case, such as "eur".
type Currency string

// Money is an amount in the minor unit of its currency (cents for eur, yen for jpy).
type Money struct {
	AmountMinor int64    `cbor:"1,keyasint,omitzero" json:"amount_minor"`
	Currency    Currency `cbor:"2,keyasint,omitzero" json:"currency"`
}

func (m Money) String() string {
	return fmt.Sprintf("%d %s (minor units)", m.AmountMinor, m.Currency)
}

// CommandID identifies a command, so that a retry is not executed twice. The client creates it. The first six bytes are
// an expiry time, in milliseconds on the shard's hold clock, and the other ten are random, except for what ForShard
// and ForEvent put there. A shard refuses expired ids, so it can forget a command's outcome once the id has expired.
type CommandID [16]byte

// NewCommandID returns an id that expires at validUntil, rounded down to milliseconds. The caller must pass fresh
// random bytes for each command.
func NewCommandID(validUntil Clock, random [10]byte) CommandID {
	var id CommandID
	ms := uint64(validUntil / 1000)
	id[0] = byte(ms >> 40)
	id[1] = byte(ms >> 32)
	id[2] = byte(ms >> 24)
	id[3] = byte(ms >> 16)
	id[4] = byte(ms >> 8)
	id[5] = byte(ms)
	copy(id[6:], random[:])
	return id
}

// ValidUntil returns the id's expiry time. After this instant, the shard refuses the command.
func (id CommandID) ValidUntil() Clock {
	ms := uint64(id[0])<<40 | uint64(id[1])<<32 | uint64(id[2])<<24 | uint64(
		id[3])<<16 | uint64(id[4])<<8 | uint64(id[5])
	return Clock(ms * 1000)
}

// ForShard returns a copy of id whose first random byte is replaced by the number of the destination shard.
//
// This keeps a command from running twice when its event migrates to another shard. The new shard does not know which
// commands the old one has executed, so it refuses every id that was made for the old one.
func (id CommandID) ForShard(shard ShardID) CommandID {
	id[6] = byte(shard)
	return id
}

// Shard returns the number of the shard for which the id was made (see ForShard).
func (id CommandID) Shard() ShardID { return ShardID(id[6]) }

// ForEvent returns a copy of id whose three bytes after the shard's are replaced by the event's number. The id of a
// command that creates a hold needs this, so that the ids of the hold and its order say where to find them.
func (id CommandID) ForEvent(event EventID) CommandID {
	id[7] = byte(event >> 16)
	id[8] = byte(event >> 8)
	id[9] = byte(event)
	return id
}

func (id CommandID) String() string { return "cmd_" + hex.EncodeToString(id[:]) }

// IdempotencyKey identifies a buyer's request within an event. If the buyer repeats a request, for example by reloading
// a page, the new command has a new CommandID but the same key.
type IdempotencyKey [16]byte

// HoldID identifies a hold. It has the same bytes as the id of the command that created the hold. String prints it as
// hold_ and 32 hex digits.
type HoldID [16]byte

func (id HoldID) String() string { return "hold_" + hex.EncodeToString(id[:]) }

// IsZero reports whether id is the zero value, which means "no hold".
func (id HoldID) IsZero() bool { return id == HoldID{} }

// Event returns the event of the hold.
func (id HoldID) Event() EventID { return EventID(id[7])<<16 | EventID(id[8])<<8 | EventID(id[9]) }

// Order returns the id of the order that this hold becomes when it is sold.
func (id HoldID) Order() OrderID { return OrderID(id) }

// OrderID identifies an order. It has the same bytes as the id of the hold that was sold. String prints it as ord_ and
// 32 hex digits.
type OrderID [16]byte

func (id OrderID) String() string { return "ord_" + hex.EncodeToString(id[:]) }

// Event returns the event of the order.
func (id OrderID) Event() EventID { return id.Hold().Event() }

// Hold returns the id of the hold that became this order.
func (id OrderID) Hold() HoldID { return HoldID(id) }

// BuyerID identifies a buyer within an event. It is a hash of the buyer's account, email address or browser secret,
// depending on how the event identifies buyers. Ticket limits apply to each BuyerID. String prints it as buyer_ and 32
// hex digits.
type BuyerID [16]byte

func (id BuyerID) String() string { return "buyer_" + hex.EncodeToString(id[:]) }

// BuyerOf returns the id for a name that identifies a buyer in your own system, such as a customer number. It is the id
// that the command line derives from --buyer. The name need not be secret: it opens nothing on the buyers' API.
func BuyerOf(name string) BuyerID {
	sum := hashdomain.Customer.Sum([]byte(name))
	return BuyerID(sum[:])
}

// SeatState is the state of one seat or general-admission ticket.
type SeatState uint8

// The states of a seat. The numbers are stored in snapshots and sent on the wire.
const (
	Available SeatState = 0
	Held      SeatState = 1
	Paying    SeatState = 2 // held, and the buyer has started to pay
	Sold      SeatState = 3
	Blocked   SeatState = 4 // the organizer took it off sale
)

// SeatStateCount is the number of SeatState values.
const SeatStateCount = 5

var seatStateNames = [SeatStateCount]string{"available", "held", "paying", "sold", "blocked"}

func (s SeatState) String() string { return enumName(seatStateNames[:], "seat_state_", uint8(s)) }

// HoldState is the state of a hold. docs/concepts/invariants.md has the diagram.
type HoldState uint8

// The states of a hold. A released or expired hold is deleted and has no state.
const (
	// HoldHeld: no payment is in progress, so the buyer may change or release the seats. Such a hold is called "open".
	HoldHeld HoldState = 1
	// HoldPaying: the buyer has started to pay, and must finish before the payment deadline.
	HoldPaying HoldState = 2
	// HoldClosing: the payment deadline has passed. The seats stay reserved for PaymentGracePeriod, in case the buyer
	// paid at the last moment.
	HoldClosing HoldState = 3
	// HoldSold: the hold has become an order.
	HoldSold HoldState = 4
	// HoldCancelling: the payment deadline and the grace period after it have both passed, and the payment is being
	// cancelled. This state is only for payment methods that charge immediately. The buyer may already have been
	// charged, so the seats stay reserved until the payment provider answers.
	HoldCancelling HoldState = 5
)

var holdStateNames = []string{"", "held", "paying", "closing", "sold", "cancelling"}

func (s HoldState) String() string { return enumName(holdStateNames, "hold_state_", uint8(s)) }

// SaleState says whether an event is on sale.
type SaleState uint8

// The states of an event's sale.
const (
	SaleDraft  SaleState = 0 // created, but not on sale yet
	SaleOpen   SaleState = 1
	SalePaused SaleState = 2 // no new holds; existing holds can still be paid
	SaleClosed SaleState = 3 // the sale has ended and cannot be reopened
)

var saleStateNames = []string{"draft", "open", "paused", "closed"}

func (s SaleState) String() string { return enumName(saleStateNames, "sale_state_", uint8(s)) }

// LogPosition is the point in a shard's history at which a command was executed or a read was answered. The shard
// executes many commands in one step, so it takes both Index and Slot to order the commands of a shard.
type LogPosition struct {
	Shard ShardID
	Term  uint64 // grows with each election of a leader
	Index uint64 // number of the step
	Slot  uint32 // position of the command within the step; 0 for reads
	Clock Clock  // the hold clock at that step
	// Stale says how out of date the answer to a read may be. It is the time since the answering node last heard from
	// the leader. It is 0 for commands and linearizable reads, and negative if the node has never heard from a leader.
	Stale time.Duration
}

// enumName returns names[n]. For an unknown n, such as one added by a newer version, it returns prefix followed by n.
func enumName(names []string, prefix string, n uint8) string {
	if int(n) < len(names) && names[n] != "" {
		return names[n]
	}
	return prefix + strconv.Itoa(int(n))
}

// CompareToOpen orders the states of a sale by how far they are from selling: open, paused, not open yet, closed. The
// waiting room that dates share follows the first of them.
func (s SaleState) CompareToOpen(other SaleState) int {
	order := []SaleState{SaleOpen, SalePaused, SaleDraft, SaleClosed}
	return slices.Index(order, s) - slices.Index(order, other)
}
