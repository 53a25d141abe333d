// Package history records the answers that clients received: every operation with the times of call and return, its
// result, and its log position.
package history

import (
	"slices"
	"sync"
	"time"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
)

// Kind is the kind of an operation.
type Kind uint8

const (
	Hold    Kind = 1 // holds all requested seats, or none
	Sell    Kind = 2 // sells the held seats; the buyer pays by invoice or has paid online
	Release Kind = 3
	Read    Kind = 4 // linearizable read of the seats' states
	Pay     Kind = 5 // begins a payment attempt
	Swap    Kind = 6 // atomically replaces a hold's seats
	Extend  Kind = 7 // extends a hold's deadline; allowed once per hold
	// The remaining kinds are performed by organizers rather than buyers.
	Block    Kind = 8
	Unblock  Kind = 9
	SetSale  Kind = 10 // sets the state of the sale
	PutEvent Kind = 11 // changes the event
	kindEnd  Kind = 12
)

var kindNames = [kindEnd]string{
	"?", "hold", "sell", "release", "read", "pay", "swap", "extend", "block", "unblock", "set_sale", "put",
}

func (k Kind) String() string { return kindNames[k] }

// Operation is one client call and its result.
type Operation struct {
	Client  int
	Kind    Kind
	Command holdfast.CommandID // zero for reads
	Hold    holdfast.HoldID
	Buyer   holdfast.BuyerID
	Seats   []holdfast.SeatIndex
	// Selection is set if the client lets the shard choose the seats. Seats then lists the chosen seats, if the client
	// learned them. If a request has several selections, MoreSelections lists those after the first.
	Selection      *Selection
	MoreSelections []Selection
	PreviousSeats  []holdfast.SeatIndex // for a swap: the hold's previous seats, as known to the client
	// Sale is the new sale state in a SetSale operation. EventChange is the edit in a PutEvent operation.
	Sale        holdfast.SaleState
	EventChange *EventChange
	// Attempt is the number of the payment attempt in a Pay or Sell operation. Zero means a sale by invoice.
	Attempt holdfast.Attempt
	// Call and Return are the times of the request and the answer, relative to Head.Began. An operation with an unknown
	// outcome has no Return: it may take effect at any time after Call, or never.
	Call, Return time.Duration
	// Outcome is the shard's decision, or zero if the client never learned it. It is OK for every answered read.
	Outcome holdfast.Outcome
	// Repeated is true if the command was a retry, which the shard answered with the stored result of the first try.
	// LogPosition is then the position of the retry.
	Repeated    bool
	Unavailable []holdfast.SeatIndex // for a refused request: the seats that were not available
	States      []holdfast.SeatState // for a read: the states of Seats
	Deadline    holdfast.Clock       // deadline of a hold or a payment attempt; 0 if unknown
	Amount      int64                // price of a hold in minor units; 0 if unknown
	LogPosition holdfast.LogPosition
	// Committed is the log position at which the command first appears, or zero if it is not in the log. It is filled
	// in only if the harness has read the Raft log (see Final.Logged).
	Committed holdfast.LogPosition
}

// Selection is a request for seats that the shard chooses.
type Selection struct {
	Count    int
	Section  holdfast.SectionIndex // AnySection matches every section
	Tier     holdfast.TierIndex    // AnyTier matches every tier
	Adjacent bool                  // only adjacent seats
	General  bool                  // general admission
	Seats    []holdfast.SeatIndex  `json:",omitempty"` // if not empty, exactly these seats are requested
	Wish     *command.Wish         `json:",omitempty"` // if set, it replaces Section and Tier
}

// EventChange is an organizer's edit of an event. It takes effect only if the event's version equals Version.
type EventChange struct {
	Version uint32
	Price   int64
	HoldTTL time.Duration
	Added   []UnitBlock // seats or general admission capacity to add to the event
}

// Units returns the number of seats and general admission tickets that the operation requests.
func (o *Operation) Units() (n int) {
	if o.Selection == nil {
		return len(o.Seats)
	}
	n = o.Selection.Count
	for i := range o.MoreSelections {
		n += o.MoreSelections[i].Count
	}
	return n
}

// SeatSelections returns the seats that the operation asks for, in the form that Hold and Swap commands use.
func (o *Operation) SeatSelections() (all []command.SeatSelection) {
	if o.Selection == nil {
		return []command.SeatSelection{{Kind: command.SelectSeats, Seats: o.Seats}}
	}
	for _, selection := range append([]Selection{*o.Selection}, o.MoreSelections...) {
		s := command.SeatSelection{Section: selection.Section, Count: uint8(selection.Count)}
		switch {
		case selection.Seats != nil:
			s = command.SeatSelection{Kind: command.SelectSeats, Seats: selection.Seats}
		case selection.Wish != nil:
			s = command.SeatSelection{
				Kind:     command.SelectWish,
				Count:    s.Count,
				Adjacent: selection.Adjacent,
				Wish:     selection.Wish,
			}
		case selection.General:
			s.Kind = command.SelectGeneral
		default:
			s.Kind = command.SelectBest
			s.Tier = selection.Tier
			s.Adjacent = selection.Adjacent
		}
		all = append(all, s)
	}
	return all
}

// Unknown reports whether the client never learned the outcome.
func (o *Operation) Unknown() bool { return o.Outcome == 0 }

// SameSeats reports whether two lists have the same seats, in any order.
func SameSeats(a, b []holdfast.SeatIndex) bool {
	return slices.Equal(a, b) || slices.Equal(slices.Sorted(slices.Values(a)), slices.Sorted(slices.Values(b)))
}

// Recorder collects operations. It is safe for concurrent use.
type Recorder struct {
	mu         sync.Mutex
	operations []Operation
}

// Add records an operation with its final result.
func (r *Recorder) Add(o Operation) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.operations = append(r.operations, o)
}

func (r *Recorder) Operations() []Operation {
	r.mu.Lock()
	defer r.mu.Unlock()
	return append([]Operation(nil), r.operations...)
}

// History is everything that was recorded about one event, such as a concert, during one run. Each workload fills in
// only some of the lists.
type History struct {
	Head
	Operations    []Operation
	Changes       []Change
	FullReads     []FullRead
	Visits        []Visit
	Polls         []Poll
	WebHolds      []WebHold
	Charges       []Charge
	Refunds       []Refund
	PersonalData  []PersonalDataOp
	Tickets       []TicketOp
	StaffRequests []StaffRequest
	Draw          *Draw     // nil if the waiting room had no draw
	Books         *Books    // only of the workload "exchanges"
	Vouchers      *Vouchers // only of the workload "vouchers"
	Seasons       *Seasons  // only of the workload "seasons"
	Faults        []Fault
	Final         Final
	// Differences are the mismatches between the orders and the payment provider's records at the end of the run.
	Differences []string
}

// Head is the header of a History. It describes the event and the test run.
type Head struct {
	Workload string
	Seed     uint64
	Began    time.Time     // all other times in the history are relative to this
	Length   time.Duration // how long the clients sent requests
	Layout   Layout
	// Steps counts the commands of a workload that checks each answer itself, and records none.
	Steps int `json:",omitempty"`
	// The following fields record the event's sales rules.
	// CoolDown is how long a buyer must wait for a new hold after one has expired.
	HoldTTL, PayWindow, CoolDown time.Duration
	Extension                    time.Duration `json:",omitempty"` // time added when a hold is extended
	Price                        int64         `json:",omitempty"` // price per ticket, in every tier
	TierPrices                   []int64       `json:",omitempty"` // replaces Price if the tiers' prices differ
	SeatsPerBuyer                int           // purchase limit; 0 means no limit
	ManyHolds                    bool          // a buyer may have several open holds
	// AwaitedPayments is true if the workload gave payments time to settle before it read the final state.
	AwaitedPayments bool
	// ImmediateCapture is true if the provider took the money when the buyer paid, before there was an order.
	ImmediateCapture bool `json:",omitempty"`
}

// Layout lists an event's rows of adjacent seats and its general admission sections.
type Layout []UnitBlock

// UnitBlock is one row of seats or one general admission section. Its units (seats or general admission tickets) are
// numbered consecutively, starting at First.
type UnitBlock struct {
	First   holdfast.SeatIndex
	Count   int
	Section holdfast.SectionIndex
	Tier    holdfast.TierIndex
	General bool // true for general admission, where adjacency does not apply
}

// Change is a seat update received by a watcher, a client that subscribes to an event's seat changes.
type Change struct {
	Watcher  int
	At       time.Duration
	First    bool              // true for the first message of a new (not resumed) subscription
	Revision holdfast.Revision // the event's revision after the change
	// If Full is set, States contains the state of every seat of the event. Otherwise States[i] is the new state of
	// Seats[i].
	Full   bool
	Seats  []holdfast.SeatIndex
	States []holdfast.SeatState
}

// FullRead is a read of all seats.
type FullRead struct {
	Client       int
	Call, Return time.Duration
	Stale        bool // true if the client allowed a stale read
	Revision     holdfast.Revision
	LogPosition  holdfast.LogPosition
	States       []holdfast.SeatState
}

// Visit records what one visitor of the shop did, and what the frontends answered.
type Visit struct {
	Number      int
	QueueNumber int64  `json:"Place"` // number of the queue entry; -1 if the visitor never joined
	Key         string // key of the queue entry, in hex
	Hold        holdfast.HoldID
	Seats       []holdfast.SeatIndex // the seats that the visitor held
	Sold        bool                 // the sale was confirmed
	Amount      int64                // price that was shown, in minor units
	Paid        bool                 // the payment was authorised
	LastAnswer  string               // last answer, or why the visitor left
	Began       time.Duration
	Ended       time.Duration
	Refused     []string // unexpected refusals
	Mishap      string   `json:",omitempty"` // the rare way in which the payment went, if any
}

// CaptureDeclined is the Mishap of a visitor whose card is authorised, but cannot be charged.
const CaptureDeclined = "capture declined"

// Draw is the public record of the lottery that orders the waiting room. Hashes are in hex.
type Draw struct {
	Event               holdfast.EventID
	PublishedCommitment string // hash of Secret, as published before the first visitor joined
	Commitment          string // hash of Secret, as published after the draw
	Secret              string
	Chain               string // hash over all participants
	Seed                string
	Cohort              uint32 // number of visitors who took part in the draw
	Beacon              string `json:",omitempty"` // signature from the public randomness beacon, if one was used
}

// Poll records one status request for a queue entry.
type Poll struct {
	Visit        int // Visit.Number of the visitor who asked
	Call, Return time.Duration
	QueueNumber  int64  `json:"Place"`
	Position     int64  // position in the queue; -1 if unknown
	State        string // state of the queue entry, such as "waiting" or "admitted"
}

// WebHold records one HTTP request for seats, including its retries.
type WebHold struct {
	Call, Return time.Duration
	Error        string // empty if the hold succeeded
}

// HostileFaultPrefix is the prefix of the names of faults that simulate attacks on the frontends.
const HostileFaultPrefix = "hostile-"

// Charge is a payment in the provider's records.
type Charge struct {
	Payment  string
	Event    holdfast.EventID
	Hold     holdfast.HoldID
	Attempt  int
	Status   string
	Captured int64
	Refunded int64
	Disputed int64 `json:",omitempty"` // taken back by an open or lost dispute
}

// Fault is an injected fault.
type Fault struct {
	Names  []string
	From   time.Duration // when the fault was injected
	Healed time.Duration // when it ended
	Until  time.Duration // start of the next fault, or the time at which the clients stopped
	Single bool          // the fault affected only one node
	// Destroys is true if the fault may have destroyed the data of a cluster node.
	Destroys bool `json:",omitempty"`
}

// Refund is a refund that an organizer requested.
type Refund struct {
	Order        holdfast.OrderID
	Seats        []holdfast.SeatIndex // seats of the refunded tickets
	ReturnSeats  bool                 // whether the seats go back on sale
	Call, Return time.Duration
	Answer       string // "ok" or "refused"; empty if the outcome is unknown
}

// PersonalDataOp is an operation on a buyer's personal data or its encryption key.
type PersonalDataOp struct {
	Client    int
	Kind      string // PutKey, GetKey, GetKeyFromMember, EraseKey, WriteBlob or ReadBlob
	Hold      holdfast.HoldID
	Key       string // identifies one of the hold's keys, in hex
	Value     string // the value written or read, if any
	Call      time.Duration
	Return    time.Duration // 0 if there was no answer
	Answer    string        // one of the Answer constants below
	Member    string        // for GetKeyFromMember: the node that was queried
	Confirmed []string      // nodes that have confirmed the erasure
	Members   int           // total number of nodes
}

// Values of PersonalDataOp.Kind and PersonalDataOp.Answer. The blob is the buyer's encrypted data.
const (
	PutKey           = "put"
	GetKey           = "get"
	GetKeyFromMember = "ask"
	EraseKey         = "forget"
	WriteBlob        = "write"
	ReadBlob         = "read"

	AnswerOK       = "ok"
	AnswerNotFound = "none"
	AnswerErased   = "forgotten"
	AnswerRefused  = "refused"
)

// Final is the final state, read after all faults were healed.
type Final struct {
	Clock    holdfast.Clock       // hold clock at the time of the read
	Position holdfast.LogPosition // log position of the read
	Seats    []holdfast.SeatState
	Orders   []Order
	Revision holdfast.Revision // revision of the event
	Settled  bool              // true if no hold, payment or outbox task was pending
	// Logged is true if the harness read the shard's Raft log and filled in Operation.Committed for all operations.
	Logged bool
}

// An Order is an order as read from the cluster at the end of a test run.
type Order struct {
	ID    holdfast.OrderID
	Buyer holdfast.BuyerID
	Seats []holdfast.SeatIndex
	// The order's total price, the amount collected from the buyer, and the amount refunded, in minor units.
	Amount, Captured, Refunded int64
	ChargedBack                int64 `json:",omitempty"` // lost in a dispute
	Disputed                   bool  `json:",omitempty"` // a dispute is open
	Cancelled                  bool  `json:",omitempty"` // the order was never paid, and its seats were released
}

// Count is the number of recorded operations.
func (h *History) Count() int {
	return h.Steps + len(h.Operations) + len(h.FullReads) + len(h.Changes) + len(h.Visits) + len(h.Polls) +
		len(h.WebHolds) + len(h.PersonalData) + len(h.Tickets) + len(h.StaffRequests)
}
