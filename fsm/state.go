package fsm

import (
	"github.com/holdfast-db/holdfast"
	"github.com/holdfast-db/holdfast/fsm/accesscode"
	"github.com/holdfast-db/holdfast/fsm/auditlog"
	"github.com/holdfast-db/holdfast/fsm/command"
	"github.com/holdfast-db/holdfast/fsm/container"
	"github.com/holdfast-db/holdfast/fsm/dedup"
	"github.com/holdfast-db/holdfast/fsm/draw"
	"github.com/holdfast-db/holdfast/fsm/moves"
	"github.com/holdfast-db/holdfast/fsm/pictures"
	"github.com/holdfast-db/holdfast/fsm/sales"
	"github.com/holdfast-db/holdfast/fsm/seating"
)

// This file defines a shard's state and its record types. Their methods are in the file for each topic.

// state is everything that a machine must store: the content of a snapshot, of a StateView and of the state hash.
// Machine's indexes and timers are derived from it.
type state struct {
	index  uint64         // index of the last applied entry; 0: none
	clock  holdfast.Clock // hold clock: the sum of the elapsed times in all log entries
	wallMs int64          // latest wall-clock time in any log entry, in Unix milliseconds

	// rulesVersion is the highest version of the state machine's logic (command.RulesVersion) applied so far. It stays 0
	// before version 3, so that older builds, which lack this field, get the same state hash.
	rulesVersion uint8

	pictures     pictures.Store
	moves        moves.Table // events that have moved to or from this shard
	events       []*event    // in order of creation; each record's Event field is an index into this slice
	holds        container.Slab[holdRecord]
	orders       container.Slab[orderRecord]
	orderDetails container.Slab[orderDetails] // the orders' optional fields, such as fees and refunds
	buyers       container.Slab[buyerRecord]
	waitlist     container.Slab[waitlistEntry]

	// Garbage collection checks a few records in each log entry. Each cursor is the last slot checked in its table.
	buyerSweepCursor, paymentSweepCursor, effectSweepCursor uint32

	// The fields below store payments and effects. They are used by events whose spec has payment rules.
	restoreEpoch       holdfast.RestoreEpoch // changes when the cluster is restored from a backup
	pausedAfterRestore bool                  // after such a restore, sales pause until payments are reconciled
	payments           container.Slab[paymentRecord]
	effects            container.Slab[effectRecord]
	promos             container.Slab[promoRecord] // promotion codes in use
	accessCodes        accesscode.Table
	persons            container.Slab[personRecord]
	// manualRefunds lists refunds paid outside the provider, oldest first. Staff enter each of them, so there are few.
	manualRefunds []manualRefund
	chunks        container.Slab[chunkRecord] // data of variable length, such as personal data
	lastEffectID  holdfast.EffectID

	commandOutcomes dedup.Table      // outcomes of commands whose ids are still valid
	requestOutcomes dedup.Requests   // first outcomes of requests with an idempotency key
	endedHolds      dedup.EndedHolds // whether each recently ended hold expired or was released
	audit           auditlog.Log     // what organizers and operators changed
}

// freeze returns a read-only, copy-on-write view of the state. It is cheap: it copies one pointer per 256 KiB of
// records, and one small struct per event. Until the reader releases l, the machine copies each shared page before it
// writes to it.
func (s *state) freeze(l *container.Pin) state {
	c := *s
	c.events = make([]*event, len(s.events))
	for i, e := range s.events {
		frozen := *e
		frozen.units = e.units.Freeze(l)
		frozen.queue = e.queue.freeze(l)
		c.events[i] = &frozen
	}
	c.holds, c.orders, c.orderDetails, c.buyers = s.holds.Freeze(l), s.orders.Freeze(l), s.orderDetails.Freeze(l), s.buyers.Freeze(l)
	c.waitlist = s.waitlist.Freeze(l)
	c.payments, c.effects, c.promos = s.payments.Freeze(l), s.effects.Freeze(l), s.promos.Freeze(l)
	c.persons, c.chunks = s.persons.Freeze(l), s.chunks.Freeze(l)
	c.accessCodes = s.accessCodes.Freeze(l)
	c.manualRefunds = s.manualRefunds[:len(s.manualRefunds):len(s.manualRefunds)]
	c.audit = s.audit.Freeze()
	c.commandOutcomes, c.requestOutcomes, c.endedHolds = s.commandOutcomes.Freeze(l), s.requestOutcomes.Freeze(l), s.endedHolds.Freeze(l)
	return c
}

// The record types below have a fixed size and no pointers, so that they can be stored in a container.Array. They refer
// to each other by slot number, where 0 means none.

// holdRecord stores a hold until its seats are free again. If the hold is sold, the record stays as part of the order.
// Its size is 64 bytes, which is one cache line.
type holdRecord struct {
	ID holdfast.HoldID
	// Deadline is when the hold's current state times out, or 0 if it never does:
	//
	//	held     the reservation ends
	//	paying   the time to pay ends
	//	closing  the grace period for a late payment result ends
	//	sold     the time to pay again ends, if the order is unpaid
	Deadline holdfast.Clock
	Amount   int64 // price of its units, in minor units of the event's currency

	Buyer   uint32             // the buyer's slot in state.buyers
	First   holdfast.SeatIndex // first unit, or NoSeat; event.units.Next leads from each unit to the next
	Order   uint32             // slot in state.orders; 0 until the hold is sold
	Newer   uint32             // slot of the buyer's next newer unsold hold
	Older   uint32             // slot of the buyer's next older unsold hold
	Attempt holdfast.Attempt   // number of the latest payment attempt; 0 if there was none

	Event    uint16 // index in state.events
	Prices   uint16 // index in event.prices: the price list that applied when the hold was made
	Count    uint8  // number of units, at most UnitsPerHoldMax; 0 for an order that has returned all its seats
	State    holdfast.HoldState
	Extended bool // the buyer has used the one extension that a hold allows
	UsesCode bool // whether the hold uses an access code; derived from state.codes
}

// orderRecord holds the fields of an order that are not in its holdRecord. Orders are never deleted, so they take most
// of the memory in a long sale. To keep this record at 88 bytes, rarely used fields are in orderDetails. Slots are
// assigned in order of sale.
type orderRecord struct {
	SoldAtMs int64  // time of the sale, in Unix milliseconds
	Hold     uint32 // slot in state.holds of the hold that was sold
	Details  uint32 // slot in state.totals; 0 if defaultDetails applies
	Payment  uint32 // slot in state.payments; 0 if the order has no payment record
	Kind     command.SaleKind
	RefBytes uint8 // length of the payment reference in Ref
	State    holdfast.OrderState
	// CountsPromo is true if cancelling this order must give a use of its promotion code back. If the order has a payment
	// record, that record has the flag instead.
	CountsPromo bool

	Ref [holdfast.PaymentRefBytesMax]byte
}

// orderDetails stores the fields that many orders do not need: itemized amounts and the contact address.
// These records are never deleted.
type orderDetails struct {
	Quote             command.Quote      // price breakdown at the time of the sale
	RemainingMinor    int64              // the total less refunds, in minor units; for an unpaid order the amount to pay
	RemainingFeeMinor int64              // the part of Remaining that is fees and their tax; refunds reduce it
	RefundedUnits     uint64             // bit i: the order's i-th unit was refunded, but not put back on sale
	Promo             holdfast.PromoCode // hash of the promotion code, or zero
	Contact           holdfast.ContactID // keyed hash of the buyer's email address, or zero
	// TicketVersion is the version of the order's links and ticket codes. It increases when the email address is corrected,
	// which invalidates those sent to the old address.
	TicketVersion uint16

	// These are used only by orders without a payment record, such as invoiced ones.
	ManuallyRefunded int64 // sum of the order's manual refunds
	ManualRefundDue  int64 // what the organizer still has to return after the event was cancelled
}

// ref returns the payment's reference.
func (o *orderRecord) ref() []byte { return o.Ref[:o.RefBytes] }

// buyerRecord stores the state of one buyer in one event. sweepBuyers deletes it once the buyer has no seats, holds,
// orders or queue entry, and CoolDownUntil has passed. Its size is 64 bytes, which is one cache line.
type buyerRecord struct {
	ID            holdfast.BuyerID
	CoolDownUntil holdfast.Clock // the buyer may not create a new hold before this time
	Tickets       uint32         // number of tickets that the buyer holds, is paying for, or has bought
	NewestHold    uint32         // slot of the newest hold that is not sold

	// The buyer's queue entry: see session.go. A session ends at the earlier of SessionEnds and IdleEnds, but not while
	// the buyer has a hold or the queue is paused.
	SessionEnds   holdfast.Clock         // time limit that activity does not postpone; 0: no session
	IdleEnds      holdfast.Clock         // inactivity timeout, which activity postpones
	QueueNumber   holdfast.QueueNumber   // rank in order of arrival
	QueuePosition holdfast.QueuePosition // rank in order of admission
	WaitlistSlot  uint32                 // slot in state.waitlist; 0 if the buyer is not on the waitlist

	Event           uint16 // index in state.events
	QueueEntryState uint8  // holdfast.QueueEntryState plus one, so that 0 (notInQueue) means no queue entry
	MissedTurns     uint8  // how often the visitor was called but did not come in time: see requeuesNearFrontMax
}

// event is one event of the shard. spec and prices are replaced but never modified, so that views can share them.
type event struct {
	id             holdfast.EventID
	index          uint16 // index in state.events
	saleState      holdfast.SaleState
	version        uint32 // version of spec, starting at 1
	revision       holdfast.Revision
	spec           *command.EventSpec
	rules          command.Rules        // the current phase's rules, with defaults filled in
	paymentRules   command.PaymentRules // spec.PaymentRules with defaults filled in
	priceTypeCount int                  // number of price types in spec, such as adult and child
	phaseIndex     int                  // index of the current or next phase; len(Phases) if there is none
	queueSpec      command.QueueRules   // the current phase's waiting room rules
	audience       command.Audience     // who may buy in the current phase
	needsSession   bool                 // whether buyers must pass the waiting room before they can hold seats
	queue          *queueRecord         // nil until OpenQueue

	// priceLists holds every price list that the event has had, in the format of command.EventSpec.PriceList, because holds
	// and orders keep the prices at which they were created. regularPriceList is the index of the current regular prices.
	// Temporary prices, such as early-bird prices, have separate lists.
	priceLists       [][]int64
	regularPriceList uint16

	units seating.Inventory // states, owners and counters of all units

	activity sales.Activity // abandoned holds and the queue's length over time, for the dashboard

	holdCount, orderCount uint32 // number of unsold holds and of orders; derived from the records
	dueEffectCount        int    // number of the event's effects that are ready to run; derived from state.effects

	announcement announcement
	// waitlist lists the event's slots in state.waitlist, by rank. It is derived from the records. A StateView may read
	// only its length.
	waitlist  []uint32
	offersDue bool // whether the event is listed in Machine.offersDue
}

// priceListsMax limits the number of price lists of an event, which are never deleted. At the limit, a price change is
// refused with EventConflict. The limit allows one change an hour for five months, which uses 2 MiB.
const priceListsMax = 4096

// announcement tracks the progress of cancelling or postponing an event. The orders in the slots from next up to, but
// not including, end have yet to be processed.
type announcement struct{ next, end uint32 }

func (a announcement) running() bool { return a.next < a.end }

// queueRecord is the state of an event's waiting room. The OpenQueue command creates it. Its slices are replaced but
// never modified, so that state views can share them.
type queueRecord struct {
	state      holdfast.QueueState
	pastCutOff bool // whether the cut-off for taking part in the draw has passed
	drawn      bool // whether the draw has taken place; stays true after the queue ends
	paused     bool

	secret             holdfast.QueueSecret // random input to the draw; hidden from readers until the draw
	commitment         draw.Hash            // public hash of the secret
	openedMs           int64                // wall clock of the OpenQueue command
	cutOffMs           int64                // wall clock when the participants were fixed; 0: not yet
	drawnMs            int64                // wall clock of the draw; 0: not yet
	batchChain         draw.Hash            // hash chain over the batches of visitors in the draw: see package draw
	drawSize           uint32               // number of visitors in the draw; they have the lowest queue numbers
	beacon             holdfast.BeaconRound // public random value that was mixed into the draw; zero if none
	drawnWithoutBeacon bool                 // whether the draw went ahead without that value, because it was late
	seed               draw.Hash            // random seed of the queue's order; zero before the draw

	entryCount  uint32                          // number of queue entries issued so far
	batches     container.Array[draw.JoinBatch] // one for each JoinBatch command
	listedJoins dedup.Joins                     // the visitors that JoinBatch commands have listed

	calledUpTo holdfast.QueuePosition // every position below this one has been given a turn
	tail       holdfast.QueuePosition // one past the last position
	admission  admissionState

	// ceilingOverride and rate are the operator's limits on concurrent sessions and on visitors admitted per second. If one is
	// 0, the limit in the event's queue rules applies.
	ceilingOverride, rateOverride uint32
	timersPausedAt                holdfast.Clock // hold clock when turns and sessions were paused; 0: they are running
	saleClosedMs                  int64          // wall clock at which the sale closed; 0: not closed

	requeueCount     uint32 // number of missed turns
	offerCount       uint64 // number of waitlist offers so far; used to build their hold IDs
	waitlistArrivals uint32 // number of waitlist entries so far
	purgedCount      uint32 // number of queue entries deleted after the sale closed

	// The remaining fields are derived, and are not stored in snapshots.
	entriesByState [holdfast.QueueEntryStateCount]uint32 // queue entries per state; counts only those with a buyer record
	idleSessions   uint32                                // number of sessions without a hold

	changed bool // whether watchers must be notified at the end of the log entry
}

// queueRules returns the event's queue rules with the defaults filled in.
func (e *event) queueRules() command.QueueRules { return e.queueSpec.WithDefaults() }

// freeze returns a read-only copy of the queue that later changes do not affect.
func (l *queueRecord) freeze(pin *container.Pin) *queueRecord {
	if l == nil {
		return nil
	}
	c := *l
	c.batches, c.listedJoins = l.batches.Freeze(pin), l.listedJoins.Freeze(pin)
	return &c
}

// admissionState records which queue positions were recently called (invited to enter the shop), and statistics about the
// visitors. The calls slice is replaced but never modified, so that views can share it.
type admissionState struct {
	calledGroups  []calledGroup          // groups of visitors whose turn has not expired, oldest first
	expiredBefore holdfast.QueuePosition // the turns of all positions before it have expired
	rateCredit    uint64                 // token bucket that limits the admission rate, in millionths of a visitor
	rateCreditAt  holdfast.Clock         // when rateCredit was updated

	// These fields are copied from the last command.AdvanceQueue, which documents them.
	target            uint32
	busyPermille      uint16
	providerPerMinute uint32
	limitedBy         holdfast.LimitedBy

	totals QueueTotals
	// These are moving averages. showUpRate is the share of invited visitors who enter the shop, ticketsPerOrder is the
	// number of tickets per order, and conversionRate is the share of holds that are sold.
	showUpRate, ticketsPerOrder, conversionRate movingAverage
	sessionMeanMs                               uint32 // average length of a session; 0: none has ended
}

// QueueTotals are counters that only grow. The leader computes rates from their changes.
type QueueTotals struct {
	Arrived   uint64 // sessions started
	ArrivalMs uint64 // total time from the start of visitors' turns to the start of their sessions
	Held      uint64 // holds that began in a session
	Units     uint64 // total units in those holds
	Sold      uint64 // visitors who completed a purchase
}

// calledGroup is a range of queue positions whose visitors were invited into the shop at the same time. The range starts at
// the endPosition of the previous call.
type calledGroup struct {
	endPosition holdfast.QueuePosition // the first position after the range
	calledAt    holdfast.Clock
	arrived     uint32 // number of visitors in the range who have started a session
}

// movingAverage is a moving average in units of 1/65536.
type movingAverage uint32

// waitlistEntry is one entry of an event's waitlist.
type waitlistEntry struct {
	Buyer    uint32 // the buyer's slot in state.buyers
	Position holdfast.QueuePosition
	Arrival  uint32 // breaks ties between entries with the same position
	Event    uint16 // index in state.events
	Section  holdfast.SectionIndex
	Tier     holdfast.TierIndex
	Count    uint8
	_        [2]uint8
	// Offer is the ID that the offered hold will get. The buyer's email address is stored under this ID. It is zero if
	// the buyer is not notified by email.
	Offer holdfast.HoldID
}

// paymentRecord stores one payment attempt and its amounts. If the payment has an order, the record is kept forever.
// Otherwise it is deleted some time after the payment has ended: see retentionMs.
type paymentRecord struct {
	Hold    holdfast.HoldID
	Buyer   holdfast.BuyerID
	Promo   holdfast.PromoCode // the promotion code; counts as used while CountsPromo is set
	Contact holdfast.ContactID // keyed hash of the buyer's email address, or zero

	Quote command.Quote // price breakdown when the attempt began; an unmatched payment has only a total

	// These amounts are in minor units, such as cents. ledgerBalanced defines how they must add up.
	Captured    int64
	Kept        int64 // fees retained on refunds
	Owed        int64 // refunds that are not completed
	Refunded    int64
	ChargedBack int64
	Overdrawn   int64 // loss: chargebacks in excess of the payment's remaining value

	// EarlierRefunds is the part of Owed that older refunds in the outbox cover: those that are pending at the bank or
	// have failed. It excludes the refund in the Effect field. Snapshots omit it; it is recomputed from the outbox.
	EarlierRefunds int64

	FailedRefunds    int64 // part of Owed whose refunds failed permanently; not stored in snapshots
	ManuallyRefunded int64 // part of Refunded that the organizer returned by other means. Computed; not in snapshots.

	BegunMs int64 // wall clock at the start of the payment
	EndedMs int64 // wall-clock time at which the payment ended, or 0

	Order uint32 // slot in orders; 0: the payment has no order
	// Effect is the slot in state.effects of the payment's current effect, or 0. Earlier refunds may still be
	// pending in other slots.
	Effect       uint32
	Seats        uint32 // slot in state.chunks where the list of units starts; set only for CaptureAutomatic
	Attempt      holdfast.Attempt
	RestoreEpoch holdfast.RestoreEpoch // the shard's restoreEpoch when the payment began

	Event       uint16 // index in state.events
	Prices      uint16 // index in the event's price lists
	SeatCount   uint8  // number of units
	State       holdfast.PaymentState
	Capture     holdfast.CaptureMethod
	Dispute     holdfast.DisputeState // 0 if the payment was never disputed
	Unmatched   bool                  // not started by this shard; known only by its reference
	CountsPromo bool                  // the payment counts as one use of Promo
	RefBytes    uint8
	_           [5]uint8
	Ref         [holdfast.PaymentRefBytesMax]byte
}

// effectRecord is an effect: a task in the outbox, such as a capture, a refund or an email. It is deleted when the task
// is done. Receipts and notifications that failed permanently are also deleted, after retentionMs.
type effectRecord struct {
	ID        holdfast.EffectID
	NotBefore holdfast.Clock // earliest time of the next attempt
	// LatestMs is a wall-clock time whose meaning depends on Kind. For a capture, it is the deadline. For a refund or
	// debit that is pending at the provider, it is when polling stops. For a receipt or notification, it is when
	// delivery was given up.
	LatestMs  int64
	Amount    int64  // amount to capture or refund
	Payment   uint32 // slot in payments; 0: the effect concerns only an order
	Order     uint32 // slot in orders; 0: the payment has no order
	Tries     uint16
	Event     uint16 // index in state.events
	Kind      holdfast.EffectKind
	State     holdfast.EffectState
	Reason    holdfast.NotificationReason // for receipts and notifications only
	Urgent    bool                        // whether seats stay unavailable to other buyers until this task is done
	CodeBytes uint8
	_         [3]uint8
	Code      [errorCodeBytesMax]byte // error code of the last try

	Offer holdfast.HoldID // the hold offered to a waitlisted buyer; set only for NotificationOffered
}

const (
	errorCodeBytesMax = 32

	// captureWithinMs is the capture deadline, counted from the sale, if the authorisation's expiry is unknown. Most
	// authorisations last seven days, which leaves one day for manual intervention.
	captureWithinMs = 6 * 86_400_000

	// An effect whose result is unknown is retried after 1 s, 2 s, 4 s and so on, up to an hour. After
	// effectTriesMax tries, which take about two days, it is dead-lettered (set aside for an operator).
	backoffMicros    = 1_000_000
	backoffMicrosMax = 3_600_000_000
	effectTriesMax   = 60

	// pollingMsMax is how long to keep polling a refund that the provider reports as pending: card schemes allow
	// banks up to 30 days. After that it is dead-lettered.
	pollingMsMax = 30 * 86_400_000
)

func (x *effectRecord) lastCode() []byte { return x.Code[:x.CodeBytes] }

// manualRefund records a refund that the organizer paid outside the payment provider, for example by bank transfer.
// These records are never changed or deleted.
type manualRefund struct {
	Payment     uint32 // slot in state.payments of the refunded payment; 0 if the order has no payment record
	Order       uint32 // slot in state.orders; set only if Payment is 0
	AtMs        int64  // when the refund was recorded, in Unix milliseconds
	AmountMinor int64
	Author      string // who recorded it: see command.AuthorRange
	Reference   string
}

// promoRecord is a promotion code in use.
type promoRecord struct {
	Code  holdfast.PromoCode
	Uses  uint32
	Event uint16 // index in state.events
	_     [2]uint8
}

// personRecord refers to the personal data of a hold or order, which is encrypted before it enters the log. It is
// deleted on request, or when the hold has ended and no late payment can still buy its seats.
type personRecord struct {
	Hold  holdfast.HoldID
	First uint32 // slot in state.chunks where the encrypted data starts
	Bytes uint16
	_     [2]uint8
}

// chunkRecord is one node of a linked list that stores variable-length data: the units of a payment, or personal data.
type chunkRecord struct {
	Next  uint32 // slot of the next chunk; 0: none
	Bytes [chunkBytes]byte
}

const chunkBytes = 124
