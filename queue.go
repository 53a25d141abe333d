package holdfast

import (
	"encoding/binary"
	"encoding/hex"
	"strconv"
	"time"
)

// Types of the waiting room's queue. docs/draw.md explains how its order is drawn.

// QueueNumber is the number of an entry in an event's queue: from 0, in the order of arrival.
type QueueNumber uint32

// QueuePosition is an entry's position in the queue, from 0. Entries that joined before the queue was frozen get a
// random position, later ones their queue number. An entry whose visitor missed a turn gets a new position. Visitors
// are called in the order of their positions.
type QueuePosition uint32

// QueueKey identifies the owner of a queue entry: the hash of a secret in the visitor's browser, or a keyed hash of an
// account.
type QueueKey [32]byte

// Buyer returns the BuyerID that belongs to this key: the visitor's session and ticket limit are stored under it.
func (k QueueKey) Buyer() BuyerID { return BuyerID(k[:16]) }

func (k QueueKey) String() string { return "queue_key_" + hex.EncodeToString(k[:]) }

// QueueSecret is the random value from which the queue's order is drawn. The shard publishes its hash before the queue
// opens, and the secret itself after the draw. All formatting methods hide the value.
type QueueSecret [32]byte

func (QueueSecret) String() string   { return "(secret)" }
func (QueueSecret) GoString() string { return "(secret)" }

// MarshalText hides the secret in JSON and other text encodings.
func (QueueSecret) MarshalText() ([]byte, error) { return []byte("(secret)"), nil }

// QueueState is the state of an event's queue.
type QueueState uint8

// The states of a queue. The numbers are stored in snapshots and sent on the wire.
const (
	QueueClosed QueueState = 0 // the event has no queue, or it has not opened yet
	QueueOpen   QueueState = 1 // visitors join and will take part in the draw
	QueueFrozen QueueState = 2 // closed for the draw; new visitors go behind those who take part
	QueueDrawn  QueueState = 3 // the order is drawn, and visitors are called when their turn comes
	QueueOver   QueueState = 4 // closed for good: visitors can neither join nor be called
)

var queueStateNames = [...]string{"closed", "open", "frozen", "drawn", "over"}

func (s QueueState) String() string {
	if int(s) < len(queueStateNames) {
		return queueStateNames[s]
	}
	return "queue_state_" + strconv.Itoa(int(s))
}

// QueueEntryState is the state of a queue entry. It can be read until one day after the sale has closed.
type QueueEntryState uint8

// The states of a queue entry. The numbers are stored in snapshots and sent on the wire.
const (
	EntryWaiting        QueueEntryState = 0 // not called yet
	EntryCalled         QueueEntryState = 1 // it is the visitor's turn
	EntryNoShow         QueueEntryState = 2 // missed the turn; gets a new position on the next visit
	EntryAdmitted       QueueEntryState = 3 // has a shopping session
	EntryRequeued       QueueEntryState = 4 // missed a turn, came back and waits at a new position
	EntrySessionExpired QueueEntryState = 5 // the session ended without a purchase; sent to the back of the queue
	EntryOffered        QueueEntryState = 6 // returned seats are held for the visitor
	EntryFinished       QueueEntryState = 7 // the visitor has bought tickets
	EntryLeft           QueueEntryState = 8 // left the queue
	EntryPurged         QueueEntryState = 9 // deleted one day after the sale closed; only used in counts
)

// QueueEntryStates is the number of states.
const QueueEntryStates = 10

var queueEntryStateNames = [QueueEntryStates]string{"waiting", "called", "no_show", "admitted", "requeued", "session_expired", "offered", "finished", "left", "purged"}

func (s QueueEntryState) String() string {
	if int(s) < len(queueEntryStateNames) {
		return queueEntryStateNames[s]
	}
	return "queue_entry_state_" + strconv.Itoa(int(s))
}

// LimitedBy names the limit that currently restricts how fast visitors are admitted from the queue. It helps explain
// the waiting time.
type LimitedBy uint8

// The limits on calling visitors. The numbers are stored in logs and snapshots and sent on the wire.
const (
	LimitedByNone      LimitedBy = 0 // no visitor has been called yet
	LimitedByTarget    LimitedBy = 1 // the admission controller's target for visitors who are choosing seats
	LimitedBySlew      LimitedBy = 2 // the number of sessions rises gradually after a start or a pause
	LimitedByCeiling   LimitedBy = 3 // the organizer's limit on sessions
	LimitedByRate      LimitedBy = 4 // the organizer's limit on visitors admitted per second
	LimitedByProvider  LimitedBy = 5 // the payment provider's rate limit
	LimitedByStock     LimitedBy = 6 // there are too few free seats for more visitors
	LimitedByQueue     LimitedBy = 7 // the queue is empty
	LimitedByPause     LimitedBy = 8 // paused, or not on sale
	LimitedBySaturated LimitedBy = 9 // the shard is overloaded
)

// LimitedByCount is the number of limits.
const LimitedByCount = 10

var limitedByNames = [LimitedByCount]string{"none", "target", "slew", "ceiling", "rate", "provider", "stock", "queue", "paused", "saturated"}

func (b LimitedBy) String() string {
	if int(b) < len(limitedByNames) {
		return limitedByNames[b]
	}
	return "limited_by_" + strconv.Itoa(int(b))
}

// BeaconKind says which public randomness the draw uses. It must be unpredictable until the queue is frozen.
type BeaconKind uint8

// The kinds of beacons.
const (
	BeaconNone     BeaconKind = 0 // no beacon: visitors must trust the operator not to bias the draw
	BeaconChain    BeaconKind = 1 // a chain of Ed25519 signatures, used by older holdfast versions
	BeaconQuicknet BeaconKind = 2 // quicknet, a network of the public randomness service drand
)

// Beacon is a public source of randomness with signed rounds. Round r is published at GenesisMs + (r-1)·PeriodMs.
//
// The signature of a BeaconChain, by the owner of PublicKey, covers the SHA-256 of the previous signature followed by r
// as eight big-endian bytes. Package draw describes the signature of quicknet, whose key is fixed.
type Beacon struct {
	Kind      BeaconKind
	PublicKey [32]byte // Ed25519, for BeaconChain
	GenesisMs int64    // Unix milliseconds
	PeriodMs  uint32
	// Round is the round that the draw uses. If it is 0 or was published before the queue froze, the first round after
	// the freeze is used instead.
	Round uint64
}

// Quicknet returns the beacon of drand's network quicknet, which publishes a round every three seconds.
func Quicknet() Beacon {
	return Beacon{Kind: BeaconQuicknet, GenesisMs: 1_692_803_367_000, PeriodMs: 3000}
}

// BeaconRound is one published round of a beacon.
type BeaconRound struct {
	Round     uint64
	Previous  [64]byte // signature of the previous round; zero for quicknet
	Signature [64]byte // a quicknet signature is 48 bytes, padded with zeros
}

// IsZero reports whether r is the zero BeaconRound, which means no round.
func (r *BeaconRound) IsZero() bool { return *r == BeaconRound{} }

// RoundTimeMs returns when a round is published, in Unix milliseconds. Rounds count from 1.
func (b *Beacon) RoundTimeMs(round uint64) int64 {
	return b.GenesisMs + int64(round-1)*int64(b.PeriodMs)
}

// RoundAfter returns the first round that is published after ms, in Unix milliseconds.
func (b *Beacon) RoundAfter(ms int64) uint64 {
	if ms < b.GenesisMs {
		return 1
	}
	return uint64(ms-b.GenesisMs)/uint64(b.PeriodMs) + 2
}

// Limits of a queue.
const (
	// JoinBatchesMax is the maximum number of JoinBatch commands for one event: each uses 40 bytes of the shard's
	// memory permanently. Frontends put more visitors into each batch when the number comes close to the limit.
	JoinBatchesMax = 1 << 16
	// JoinOnceBatchesMax limits single-visitor batches, which make a join idempotent across frontends. Once a queue has
	// this many batches, the remaining capacity is reserved for shared batches, so that single joins cannot exhaust it.
	JoinOnceBatchesMax = JoinBatchesMax / 4
	// JoinBatchEntriesMax is the maximum number of queue entries that one JoinBatch creates.
	JoinBatchEntriesMax = 4096
	// PathMax is the maximum number of hashes in a Merkle path: the height of a tree with JoinBatchEntriesMax leaves.
	PathMax = 12
	// WaitlistMax is the maximum number of entries on an event's waitlist.
	WaitlistMax = 1 << 16
)

// Compile-time checks: queue numbers fit their type, and PathMax fits the tree.
const (
	_ = uint32(JoinBatchesMax * JoinBatchEntriesMax)
	_ = uint(JoinBatchEntriesMax - 1<<PathMax)
)

// NewOfferID returns the hold id for a future offer to a waitlisted buyer. The id is needed before the hold exists,
// because the buyer's encrypted email address is bound to it. random must be unique within a second.
func NewOfferID(now time.Time, random [6]byte) (id HoldID) {
	copy(id[:], mailedOfferPrefix[:])
	binary.BigEndian.PutUint32(id[6:], uint32(now.Unix()))
	copy(id[10:], random[:])
	return id
}

// mailedOfferPrefix starts every id from NewOfferID. Other hold ids start with their command's expiry time, which can
// never have this value, so the two kinds cannot collide.
var mailedOfferPrefix = [6]byte{0xFF, 0xFF, 0xFF, 0xFF, 0xFF, 0xFE}

// IsMailedOffer reports whether NewOfferID made the id.
func (id HoldID) IsMailedOffer() bool { return [6]byte(id[:]) == mailedOfferPrefix }

// Waitlisted returns the creation time of an id from NewOfferID, which is when the buyer joined the waitlist.
func (id HoldID) Waitlisted() time.Time { return time.Unix(int64(binary.BigEndian.Uint32(id[6:])), 0) }
