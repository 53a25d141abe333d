package fsm

import (
	"slices"

	"github.com/holdfast-db/holdfast/fsm/draw"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/fsm/internal/accesscode"
	"github.com/holdfast-db/holdfast/fsm/internal/activity"
	"github.com/holdfast-db/holdfast/fsm/internal/dedup"
	"github.com/holdfast-db/holdfast/fsm/internal/images"
	"github.com/holdfast-db/holdfast/fsm/internal/migrations"
	"github.com/holdfast-db/holdfast/fsm/internal/orderindex"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/state/auditlog"
	"github.com/holdfast-db/holdfast/internal/state/container"
	"github.com/holdfast-db/holdfast/internal/state/seating"
)

// This file defines a shard's state and its record types. The code that changes them is in other files, by topic:
// hold.go, queue.go, payment.go and so on.
//
// A container.Slab is a table of records, which refer to each other by slot: see machine_slots.go.
// A holdfast.Clock is a time on the hold clock, and a field that ends in Ms is in milliseconds.
// Amounts of money are in the minor unit of the event's currency, such as cents.

// state is a shard's replicated data: everything that a snapshot stores and a StateView can read.
//
// Its index and its clocks never go back. A show is in memory or offloaded, never both. A change never reaches an
// earlier view: tables are copy-on-write, and the slices and maps that a view reads are replaced or appended to.
type state struct {
	limits *holdfast.ShardLimits // from Config, not from the snapshot

	index  uint64         // log index of the last applied entry; 0: none
	clock  holdfast.Clock // hold clock: the sum of the elapsed times in all log entries
	wallMs int64          // latest wall-clock time in any log entry, in Unix milliseconds

	// clusterVersion is the highest cluster version of any entry so far. A release that changes a decision guards the
	// change with it, so that entries of the release before give the same results: see docs/operating/upgrades.md.
	clusterVersion uint8

	// eventRecords has all that leaves the shard's memory with an event. The other fields stay.
	eventRecords

	migrations migrations.Table     // events that have migrated to or from this shard
	coldShows  coldTable[*ColdShow] // finished shows that have left memory
	coldDates  coldTable[*coldDate] // their dates

	restoreEpoch       holdfast.RestoreEpoch // changes when the cluster is restored from a backup
	pausedAfterRestore bool                  // true from a restore until payments are reconciled with the provider
	restoredToMs       int64                 // while pausedAfterRestore, the wall clock at which the restored data ends; 0 if unknown
	lastEffectID       holdfast.EffectID
	hasEmailWorker     bool // set by command.Subscribe; a site without one never empties its outbox

	// These two are replaced, never changed.
	subscribers  []string // the organizations with webhooks, sorted; "" is the operator
	disconnected []string // the payment accounts that their organizers have disconnected, the latest last

	orderIndex orderindex.Index // across events, offloaded ones included: see read_acrossevents.go

	commandOutcomes dedup.Table      // the deduplication table: outcomes by command id, until the id expires
	endedHolds      dedup.EndedHolds // whether each recently ended hold expired or was released
	audit           auditlog.Log     // what organizers and operators changed
	auditArchive    auditlog.Archive // the changes that audit has dropped
}

// eventRecords has the events that are in memory, and their records. takeEvents must copy each of its tables.
//
// A record refers by slot only to records of its own show, so a show can leave with all of them.
type eventRecords struct {
	events         []*event     // in order of creation or arrival; nil if vacant, so use eachEvent
	vacant         []eventIndex // sorted; replaced, never changed
	reserved       slotReservation
	images         images.Store
	holds          container.Slab[holdSlot, holdRecord]
	orders         container.Slab[orderSlot, orderRecord]
	orderDetails   container.Slab[detailsSlot, orderDetails] // only for orders that need them
	tickets        container.Slab[ticketSlot, ticketRecord]
	entries        container.Slab[ledgerSlot, entryRecord] // the ledgers of orders
	receiptLines   container.Chains[receiptLine]
	tenderShares   container.Chains[tenderShare]
	transfers      container.Slab[transferSlot, transferRecord]
	history        container.Slab[historySlot, historyRecord]
	orderPayments  container.Chains[orderPayment]
	voucherCharges container.Chains[voucherCharge]
	buyers         container.Slab[buyerSlot, buyerRecord]
	baskets        container.Slab[basketSlot, basketRecord]
	waitlist       container.Slab[waitlistSlot, waitlistEntry]

	purchases container.Slab[purchaseSlot, purchaseRecord] // only for orders that need them
	pending   container.Slab[pendingSlot, pendingChange]
	changes   container.Chains[changeRecord]
	cards     container.Chains[holdfast.Trait]
	credits   container.Chains[creditRecord]
	notes     container.Chains[noteRecord]
	refunds   container.Chains[refundRecord]

	payments    container.Slab[paymentSlot, paymentRecord]
	effects     container.Slab[effectSlot, effectRecord] // the outbox
	emailTopics container.Chains[topicRecord]
	promos      container.Slab[promoSlot, promoRecord] // promotion codes in use
	accessCodes accesscode.Table
	persons     container.Slab[personSlot, personRecord] // buyers' encrypted personal data
	chunks      container.Slab[chunkSlot, chunkRecord]   // data of variable length, such as personal data

	requestOutcomes dedup.Requests // outcomes by idempotency key, for 24 hours

	// Garbage collection is incremental: applying a log entry checks only a few records of each table. These cursors
	// hold the slot that was checked last.
	buyerSweepCursor   buyerSlot
	paymentSweepCursor paymentSlot
	effectSweepCursor  effectSlot

	recordsDerived
}

func newEventRecords() eventRecords { return eventRecords{requestOutcomes: dedup.NewRequests()} }

// For each log entry, garbage collection checks sweepPerEntry records of each table, plus sweepPerCommand for each
// command. The fixed amount ensures progress when traffic is low; the amount per command keeps up with new records.
const (
	sweepPerEntry   = 16
	sweepPerCommand = 1
)

// freeze returns a read-only, copy-on-write view of the state. It is cheap: it copies one pointer per 256 KiB of
// records, and one struct for each of the given events. The view has nil in place of the others. Until the reader
// releases pin, the machine copies each shared page before it writes to it.
func (s *state) freeze(pin *container.Pin, events []*event) state {
	view := *s
	view.eventRecords = s.freezeRecords(pin, events)
	view.orderIndex = s.orderIndex.Freeze(pin)
	view.audit = s.audit.Freeze()
	view.auditArchive = s.auditArchive.Freeze()
	view.commandOutcomes = s.commandOutcomes.Freeze(pin)
	view.endedHolds = s.endedHolds.Freeze(pin)
	return view
}

func (s *eventRecords) freezeRecords(pin *container.Pin, events []*event) eventRecords {
	view := *s
	view.events = make([]*event, len(s.events))
	for _, e := range events {
		if e == nil {
			continue
		}
		frozen := *e
		frozen.units = e.units.Freeze(pin)
		frozen.queue = e.queue.freeze(pin)
		frozen.season = e.season.freeze(pin)
		frozen.waitlist = slices.Clone(e.waitlist)
		frozen.scans = container.FreezeSlab(&e.scans, pin)
		frozen.seasonScans = freezeSeasonScans(e.seasonScans, pin)
		frozen.ballots = freezeBallots(e.ballots, pin)
		frozen.renewal = e.renewal.freeze(pin)
		view.events[e.index] = &frozen
	}
	view.holds = container.FreezeSlab(&s.holds, pin)
	view.orders = container.FreezeSlab(&s.orders, pin)
	view.orderDetails = container.FreezeSlab(&s.orderDetails, pin)
	view.buyers = container.FreezeSlab(&s.buyers, pin)
	view.tickets = container.FreezeSlab(&s.tickets, pin)
	view.entries = container.FreezeSlab(&s.entries, pin)
	view.receiptLines = container.FreezeChains(&s.receiptLines, pin)
	view.tenderShares = container.FreezeChains(&s.tenderShares, pin)
	view.transfers = container.FreezeSlab(&s.transfers, pin)
	view.history = container.FreezeSlab(&s.history, pin)
	view.waitlist = container.FreezeSlab(&s.waitlist, pin)
	view.payments = container.FreezeSlab(&s.payments, pin)
	view.effects = container.FreezeSlab(&s.effects, pin)
	view.emailTopics = container.FreezeChains(&s.emailTopics, pin)
	view.baskets = container.FreezeSlab(&s.baskets, pin)
	view.promos = container.FreezeSlab(&s.promos, pin)
	view.persons = container.FreezeSlab(&s.persons, pin)
	view.chunks = container.FreezeSlab(&s.chunks, pin)
	view.paymentLists = s.paymentLists.Freeze(pin)
	view.effectLists = s.effectLists.Freeze(pin)
	view.accessCodes = s.accessCodes.Freeze(pin)
	view.refunds = container.FreezeChains(&s.refunds, pin)
	view.orderPayments = container.FreezeChains(&s.orderPayments, pin)
	view.voucherCharges = container.FreezeChains(&s.voucherCharges, pin)
	view.notes = container.FreezeChains(&s.notes, pin)
	view.purchases = container.FreezeSlab(&s.purchases, pin)
	view.pending = container.FreezeSlab(&s.pending, pin)
	view.changes = container.FreezeChains(&s.changes, pin)
	view.cards = container.FreezeChains(&s.cards, pin)
	view.credits = container.FreezeChains(&s.credits, pin)
	view.requestOutcomes = s.requestOutcomes.Freeze(pin)
	return view
}

// Records that are stored in a container.Slab have a fixed size and no pointers, so that Go's garbage collector need
// not scan them. Fields named _ are padding.

// holdRecord stores a hold until its seats are available again. If the hold is sold, the record stays as part of the
// order. Its size is 80 bytes.
//
// It owns exactly the units in its list, and Amount is the sum of their prices. A sold hold has an order, and any other
// is in its buyer's list. Its deadline is 0 or in the future.
type holdRecord struct {
	ID holdfast.HoldID
	// Deadline is when the hold's current state times out, or 0 if it never does. Its meaning depends on State:
	//
	//	HoldHeld     the hold expires
	//	HoldPaying   the time to pay ends, and a short grace period begins
	//	HoldClosing  the grace period for a late payment result ends
	//	HoldSold     only if the capture failed: the order is cancelled unless the buyer has paid again
	Deadline holdfast.Clock
	// UsualDeadline is 0, or the later deadline of an unsold hold whose time is shortened: see hold_deadline.go.
	UsualDeadline holdfast.Clock
	Amount        int64          // sum of the prices of the hold's units, before fees and discounts
	DonationMinor int64          // what its buyer gives on top; 0 once it is sold
	Network       holdfast.Trait // for which its tickets count, or zero: see hold_network.go

	Buyer     buyerSlot
	FirstUnit holdfast.SeatIndex // head of the linked list of units (see event.units.Next), or NoSeat
	Order     orderSlot          // 0 until the hold is sold
	Newer     holdSlot           // the next newer hold in the buyer's linked list of unsold holds
	Older     holdSlot           // the next older hold in that list
	Attempt   holdfast.Attempt   // number of the latest payment attempt; 0 if there was none

	Event eventIndex
	// TermsVersion is the event.termsVersion under which the hold got its units, or 0 if the rules for buyers did not
	// decide all of them: see check_entitled.go.
	TermsVersion uint16
	UnitCount    uint8 // number of units, at most UnitsPerOrderMax; 0 if all are returned, or stay in place in a change
	State        holdfast.HoldState
	Extended     bool // the buyer has used the one extension that a hold allows
	UsesCode     bool // whether the hold uses an access code; derived from state.accessCodes
}

// orderRecord has the fields of an order that are not in its holdRecord. Orders take most of the memory in a long sale,
// so rarely used fields are in orderDetails, which keeps this record at 128 bytes.
//
// Orders leave only with their show, and an event's orders have rising slots in the order of sale. An order and its hold refer
// to each other. Its code is unique in its event, and its payment has bought no other order.
type orderRecord struct {
	SoldAtMs int64         // time of the sale, in Unix milliseconds
	Change   uint64        // number of the latest change: see order_feed.go
	Hold     holdSlot      // the hold that was sold
	Details  detailsSlot   // 0 if the details equal defaultDetails
	Purchase purchaseSlot  // 0 if the purchase equals defaultPurchase
	Payment  paymentSlot   // 0 if the order has no payment record
	Tickets  ticketSlot    // the first ticket
	Receipt  uint32        // serial of the sale's receipt: see order_receipt.go; 0 if the order cost nothing
	Issued   issuedAmounts // of the sale
	Person   personSlot    // the buyer's data, in a purchase's first order; derived, see personAt
	Code     holdfast.OrderCode
	Cashier  uint16            // who sold the order: see state.cashierNumber
	Kind     holdfast.SaleKind // how it was paid
	RefBytes uint8             // length of Ref
	State    holdfast.OrderState
	// CountsPromo is true if the order counts towards the usage limit of its promotion code. If the order has a payment
	// record, paymentRecord.CountsPromo is set instead.
	CountsPromo bool

	Ref [holdfast.PaymentRefBytesMax]byte // the provider's id of the payment, or an invoice's reference
}

// orderDetails stores the fields that many orders do not need: fees, discounts, ended tickets and a history. An
// order without any of them has no such record.
//
// It belongs to exactly one order, and is never deleted. Quote is the sum of the order's tickets, its fee and its donation.
type orderDetails struct {
	Quote          eventspec.Quote // price breakdown at the time of the sale
	RemainingMinor int64           // the total minus the donation, refunds and Kept; for an unpaid order, the amount to pay
	Kept           taxedSums       // what the organizer kept of refunded tickets
	DonationMinor  int64           // what has not gone back of Quote.DonationMinor
	FeesRefunded   bool            // the fees of the open tickets have gone back: see planFeeRefund
	FeeStays       bool            // no ticket is left, but the fee per order is, until the purchase's last ticket is refunded

	// UnassignedMinor is the part of the credit that was refunded at the provider, and of which staff have yet to say
	// what it was for: see refund_provider.go.
	UnassignedMinor int64

	Refunded          ticketSet
	RefundedWithEvent ticketSet // part of Refunded: refunded after the event was cancelled
	Returned          ticketSet // tickets whose seats went back on sale
	ForResale         ticketSet // part of Returned: not refunded until their seats are sold again
	Exchanged         ticketSet // part of Returned: replaced by tickets of a later order

	NewestTransfer transferSlot // the latest transfer of a ticket; 0: none

	NewestHistory historySlot // the latest record; 0: none
	HistoryCount  uint16      // length of that list

	NewestEntry ledgerSlot // the latest ledger entry; 0 if there is only the sale
	EntryCount  uint16     // length of that list

	Payments container.Chain[orderPayment]  // for that at the provider, see orderRecord.Payment
	Charges  container.Chain[voucherCharge] // of its tickets, if they are vouchers

	Promo holdfast.PromoCode // hash of the promotion code, or zero

	// Only the orders of a voucher shop have these. ExpiresMs is on the wall clock; 0: never.
	ExpiresMs    int64
	WasReminded  bool // of that, or needed no reminder
	IsCardExempt bool // see command.ChangeVoucher
}

// ref returns the provider's id of the order's payment, or the reference of its invoice.
func (o *orderRecord) ref() []byte { return o.Ref[:o.RefBytes] }

// buyerRecord stores the state of one buyer in one event. Its size is 64 bytes, which is one cache line.
//
// Tickets is the sum over the buyer's holds and orders, and only an admitted visitor has a session. The record exists
// at least while the buyer has a hold, an order, a queue entry, a waitlist entry or a cool-down: see sweepBuyers.
type buyerRecord struct {
	ID            holdfast.BuyerID
	CoolDownUntil holdfast.Clock // the buyer may not create a new hold before this time
	Tickets       uint32         // number of tickets that the buyer holds, is paying for, or has bought
	NewestHold    holdSlot       // the newest hold that is not sold

	// The next fields describe the buyer's queue entry: see queue_session.go. The buyer's session ends at the earlier of
	// SessionEnds and IdleEnds, but not while the buyer has a hold or the queue is paused. So does a kept turn: see
	// queue_full.go.
	SessionEnds   holdfast.Clock         // time limit that activity does not postpone; 0: no session
	IdleEnds      holdfast.Clock         // inactivity timeout, which activity postpones; 0 while away: see queue_room.go
	QueueNumber   holdfast.QueueNumber   // rank in order of arrival
	QueuePosition holdfast.QueuePosition // rank in order of admission
	WaitlistSlot  waitlistSlot           // 0 if the buyer is not on the waitlist

	Event           eventIndex
	QueueEntryState uint8 // holdfast.QueueEntryState + 1; 0 (notInQueue): no queue entry
	MissedTurns     uint8 // turns in which the visitor did not enter the shop: see requeuesNearFrontMax
}

// An event is a concert, match or similar, with its seats and its queue.
//
// It has one unit for each that spec describes. Once it is over, its sale is closed and it has no unsold holds. spec is
// replaced and never modified, because a StateView may still be reading it.
type event struct {
	id        holdfast.EventID
	saleState holdfast.SaleState
	version   uint32            // version of spec, starting at 1
	revision  holdfast.Revision // counts the changes that watchers are told about
	spec      *eventspec.Spec
	queue     *queueRecord // nil until OpenQueue, and if it uses that of another date: see queue_room.go

	// termsVersion starts at 1, and rises whenever what buyers may hold can have changed: with the spec, the phase, and
	// the terms of an access code, on any date of its show. It stops at the largest uint16. For 0 see inPhaseAt.
	termsVersion uint16

	// show and overrides are what spec is derived from. Both are nil if the event was described by itself: see show_record.go.
	show      *showRecord
	overrides *dateRecord

	units seating.Inventory // each unit's state and the hold that owns it

	season *season // nil unless spec is that of a season

	scans     container.Slab[scanSlot, scanRecord] // in the order of arrival
	scanDoors []string                             // the names of their doors. A StateView shares the slice, so only append to it

	activity activity.Activity // abandoned holds and the queue's length over time, for the dashboard

	topicRecords
	orderSweeps orderSweeps // progress in processing the orders after a change, such as a cancellation

	ballots []*ballot // those that it stores, which other dates may share: see ballot.go
	renewal *renewal  // nil unless it gives first rights: see renewal.go

	eventDerived
	eventScratch
}

// eventScratch is to an event what machineScratch is to the machine.
type eventScratch struct {
	offersDue         bool   // whether the event is listed in Machine.eventsWithOffersDue
	letterheadVersion uint32 // the version of spec that nextReceipt has last seen; a cache
	// ownExternalPages has the first records of those pages of External that an import has copied in the current log entry. No
	// view has them, so they can be changed in place. It is nil outside an import.
	ownExternalPages map[*externalRecord]bool

	expectedCopiedIn entryMark // see ownExpected

	looseSeats []holdfast.SeatIndex // see noteLooseSeat; empty between two commands

	exportWasTooLarge bool // of the show that begins with this date, so NextOffload does not propose it again
}

// queueRecord is the state of an event's waiting room. The OpenQueue command creates it. The draw is the lottery that
// orders the visitors who joined before a cut-off time.
//
// The batches give out each number below entryCount once. The secret never changes, and the participants of the draw
// are fixed at the cut-off. No position is called before the draw, and calledUpTo never passes tail.
type queueRecord struct {
	state      holdfast.QueueState
	pastCutOff bool // whether it is too late to take part in the draw
	drawn      bool // whether the draw has taken place; stays true after the queue ends
	paused     bool

	secret             holdfast.QueueSecret // random input to the draw; hidden from readers until the draw
	openedMs           int64                // wall clock of the OpenQueue command
	cutOffMs           int64                // wall clock of the draw's cut-off; 0: not yet
	drawnMs            int64                // wall clock of the draw; 0: not yet
	batchChain         draw.Hash            // hash chain over the batches of visitors in the draw: see package draw
	drawSize           uint32               // number of visitors in the draw; they have the lowest queue numbers
	weights            draw.Weights         // fixed at the cut-off
	beacon             holdfast.BeaconRound // value from a public randomness service, mixed into the seed; zero if none
	drawnWithoutBeacon bool                 // whether the draw stopped waiting for that value
	hasSiteBeacon      bool                 // see command.Draw.OfferBeacon; fixed at the cut-off

	batches     container.Array[draw.JoinBatch] // one for each JoinBatch command
	listedJoins dedup.Joins                     // visitors whom a JoinBatch listed individually, to detect repeats
	networks    networkTable

	calledUpTo holdfast.QueuePosition // every position below this one has been given a turn
	tail       holdfast.QueuePosition // one past the last position
	admission  admissionState

	// These are the operator's limits on concurrent sessions and on visitors admitted per second. A value of 0 means
	// that the limit in the event's queue rules applies.
	ceilingOverride, rateOverride uint32
	timersPausedAt                holdfast.Clock // when turn and session timers were paused; 0: running
	saleClosedMs                  int64          // wall clock at which the sale closed; 0: not closed

	requeueCount uint32 // number of times that a visitor missed their turn and got a new position
	purgedCount  uint32 // number of queue entries deleted after the sale closed

	queueDerived
	queueScratch
}

type queueScratch struct {
	changed bool // whether watchers must be notified at the end of the log entry
}

// queueRules returns the event's queue rules with the defaults filled in.
func (e *event) queueRules() eventspec.QueueRules {
	if e.queue != nil && e.queue.hasSiteBeacon {
		return e.queueSpec.WithDefaults().WithSiteBeacon()
	}
	return e.queueSpec.WithDefaults()
}

// freeze returns a read-only copy of the queue that later changes do not affect.
func (q *queueRecord) freeze(pin *container.Pin) *queueRecord {
	if q == nil {
		return nil
	}
	c := *q
	c.batches = container.FreezeArray(&q.batches, pin)
	c.listedJoins = q.listedJoins.Freeze(pin)
	c.networks = q.networks.freeze(pin)
	return &c
}

// admissionState is what a queue needs to admit visitors at the right pace: which visitors were recently invited into
// the shop, a rate limit, and statistics. To change calledGroups, copy the slice first: a StateView may still be
// reading it.
type admissionState struct {
	calledGroups  []calledGroup          // groups of visitors whose turn has not expired, oldest first
	expiredBefore holdfast.QueuePosition // the turns of all lower positions have expired
	rateCredit    uint64                 // token bucket for the admission rate, in millionths of a visitor
	rateCreditAt  holdfast.Clock         // when rateCredit was updated

	// recentArrivals counts the sessions that began in each of the latest periods, the newest first: see activeSessions.
	recentArrivals [patiencePeriods]uint32
	periodAge      holdfast.Clock // of the newest period; it grows only while the queue advances

	// The next fields hold the state of the controller that decides how many visitors to admit, so that a new leader
	// can resume it. See command.AdvanceQueue, from which they are copied.
	target            uint32
	holdP90Ms         uint16
	providerPerMinute uint32
	limitedBy         holdfast.LimitedBy

	totals          QueueTotals
	showUpRate      movingAverage // share of called visitors who enter the shop
	ticketsPerOrder movingAverage
	conversionRate  movingAverage // share of holds that are sold
	sessionMeanMs   uint32        // average length of a session; 0: none has ended
}

// QueueTotals holds a waiting room's cumulative counters. The leader computes rates from how fast they grow.
type QueueTotals struct {
	Arrived uint64 // sessions started
	// Payments counts the payments that visitors began, each when its hold was sold or ended. An order that needed no
	// payment counts as one.
	Payments uint64
}

// calledGroup is a range of queue positions whose visitors were all invited into the shop at the same time. The range
// starts at the endPosition of the previous group.
type calledGroup struct {
	endPosition holdfast.QueuePosition // the first position after the range
	calledAt    holdfast.Clock
	arrived     uint32 // number of visitors in the range who have started a session
}

// movingAverage is an exponential moving average, as a fixed-point number: 65536 means 1.
type movingAverage uint32

// waitlistEntry is a buyer's request for tickets, should any become available.
//
// An entry and its buyer refer to each other. No two entries of an event have the same rank or the same mailbox.
type waitlistEntry struct {
	waitlistKey
	waitlistWish

	Buyer buyerSlot
	Event eventIndex
	_     [2]uint8
	// Offer is set only if the buyer wants to be emailed when seats are offered to them. It is the ID reserved for the
	// hold on those seats. The buyer's email address is stored under this ID in state.persons.
	Offer holdfast.HoldID

	Traits entryTraits
}

// entryTraits are the first holdfast.Traits: all that is known of a visitor before the checkout. An entry has only a
// mailbox that its owner has confirmed.
type entryTraits [holdfast.Domain + 1]holdfast.Trait

func entryTraitsOf(traits *holdfast.Traits) entryTraits { return entryTraits(traits[:]) }

func (t *entryTraits) all() *holdfast.Traits {
	var traits holdfast.Traits
	copy(traits[:], t[:])
	return &traits
}

// paymentRecord stores one payment attempt and its amounts. Money at the provider that matches no known attempt also
// gets a record.
//
// Its amounts satisfy the equation on holdfast.Ledger, it has the effect that its state needs, and no other payment has
// its Ref. If the buyer was charged, it is kept forever. Otherwise it is deleted retentionMs after the payment has ended.
type paymentRecord struct {
	Hold      holdfast.HoldID
	Buyer     holdfast.BuyerID
	Promo     holdfast.PromoCode // the promotion code; counts as used while CountsPromo is set
	EmailHash holdfast.EmailHash // keyed hash of the buyer's email address, or zero

	Traits holdfast.Traits // the card is known from the sale or its refusal on

	Quote eventspec.Quote // price breakdown when the attempt began; an unmatched payment has only a total
	// VoucherMinor is the part of the total that vouchers pay. The provider charges the rest: see chargeMinor.
	VoucherMinor int64

	// The next fields say what became of the payment's money. Together with its refunds and the value of its order, they
	// must satisfy the equation on holdfast.Ledger.
	Captured       int64
	ChargedBack    int64
	ChargebackLoss int64 // the organizer's loss when chargebacks exceed what is left of the payment

	ReportedRefunds int64 // the refunded total that the provider has last reported: see unbookedRefundsOf

	Disputes [holdfast.DisputesMax]disputeRecord

	StartedMs int64 // wall clock at the start of the payment
	EndedMs   int64 // wall-clock time at which the payment ended, or 0

	Order orderSlot // 0: the payment has no order
	// Effect is the payment's current effect; 0: none. Earlier refunds that are pending at
	// the bank, or have failed, have further ones.
	Effect  effectSlot
	Refunds container.Chain[refundRecord] // only if it has bought nothing; otherwise the purchase has them
	// Seats says which units the payment is for: it is the slot of their list in state.chunks. It is set only if the
	// provider captures automatically. Such a payment can arrive after the hold has ended, and may then still buy these
	// units.
	Seats        chunkSlot
	Attempt      holdfast.Attempt
	RestoreEpoch holdfast.RestoreEpoch // the shard's restoreEpoch when the payment began

	Event       eventIndex
	SeatCount   uint8 // number of units
	HasPrices   bool  // the list in Seats ends with the prices of the units
	State       holdfast.PaymentState
	Capture     holdfast.CaptureMethod
	Refusal     holdfast.Outcome                  // why the shard has voided it for its traits, or 0
	Unmatched   bool                              // reported by the provider, but not begun by this shard
	CountsPromo bool                              // the payment counts as one use of Promo
	RefBytes    uint8                             // length of Ref
	Ref         [holdfast.PaymentRefBytesMax]byte // the provider's id of the payment
}

// effectRecord is an effect: a task in the outbox, such as a capture, a refund or an email. It is deleted when the task
// is done. Emails and webhooks that failed permanently are also deleted, after retentionMs.
//
// An effect about money has a payment. An email or a webhook has none, but an order, a subject or both. What decides
// when it runs changes only between unscheduleEffect and scheduleEffect.
type effectRecord struct {
	ID        holdfast.EffectID
	NotBefore holdfast.Clock // earliest time of the next try
	// DeadlineMs is a wall-clock time whose meaning depends on Kind. For a capture, it is the deadline. For a refund or
	// void that is pending at the provider, it is when that is overdue. For an email or webhook, it is when delivery was
	// given up.
	DeadlineMs  int64
	Amount      int64       // amount to capture or refund; for a message about a refund, what the buyer got
	Tickets     ticketSet   // the tickets that a refund or a message is for
	Payment     paymentSlot // 0 for an email or webhook
	Order       orderSlot   // 0: there is no order
	Tries       uint16
	Event       eventIndex
	Kind        holdfast.EffectKind
	State       holdfast.EffectState
	Reason      holdfast.NotificationReason     // what an email or webhook is about
	BlocksSeats bool                            // whether seats stay unavailable to other buyers until this effect is done
	CodeBytes   uint8                           // length of Code
	Message     uint8                           // if hasMessage, the number of the event's message
	Refund      uint16                          // the number of the refund that a message is about, or 0
	Code        [command.ErrorCodeBytesMax]byte // error code of the last try

	// Undecided says that the provider may have got a refund, and has not called it failed. Cluster version 1 never sets it.
	Undecided bool

	Subject effectSubject
	Game    holdfast.EventID             // the game that an email about a season's order is about, or 0
	Also    container.Chain[topicRecord] // the further topics of an email
}

const (
	// captureWithinMs is the capture deadline, counted from the sale, if the authorisation's expiry is unknown. Most
	// authorisations last seven days, so a deadline of six days leaves an operator one day to intervene.
	captureWithinMs = 6 * 86_400_000

	// An effect whose result is unknown is retried after 1 s, 2 s, 4 s and so on, up to an hour. After
	// effectTriesMax tries, which take about two days, it is dead-lettered (set aside for an operator), unless it is a refund.
	backoffMicros    = 1_000_000
	backoffMicrosMax = 3_600_000_000
	effectTriesMax   = 60

	// pollingMsMax is how long a refund or a void may be pending at the provider before staff are told: card schemes allow
	// banks up to 30 days. See pollEffect.
	pollingMsMax = 30 * 86_400_000
)

func (x *effectRecord) lastCode() []byte { return x.Code[:x.CodeBytes] }

func (x *effectRecord) setCode(code string) {
	x.Code = [command.ErrorCodeBytesMax]byte{}
	x.CodeBytes = uint8(copy(x.Code[:], code))
}

// promoRecord counts the uses of a promotion code. It exists only while Uses is above 0.
type promoRecord struct {
	Code  holdfast.PromoCode
	Uses  uint32
	Event eventIndex
	_     [2]uint8
}

// personRecord refers to the personal data of a hold or order, which is encrypted before it enters the log. It is
// deleted on request, or when the hold has ended and no late payment can still buy its seats.
type personRecord struct {
	Hold holdfast.HoldID
	// OfferedTo has the traits of the waitlist entry that got the hold as its offer, or none. They are erased with the data.
	OfferedTo entryTraits
	// BuyerOf is set for the hold of a change, whose record has no data: it is the first order of the purchase. If a payment
	// arrives after that hold has ended, this says whom to email about its refund.
	BuyerOf orderSlot

	First chunkSlot // where the encrypted data starts
	Bytes uint16
	_     [2]uint8
}

// chunkRecord is one node of a linked list that stores variable-length data: the units of a payment, or personal data.
type chunkRecord struct {
	Next  chunkSlot // the next chunk; 0: none
	Bytes [chunkBytes]byte
}

const chunkBytes = 124
