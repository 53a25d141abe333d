// Package faultinject lists deliberate bugs, called faults, which are used to check that the tests detect real
// mistakes. In a build with the tag faultinject, the environment variable HOLDFAST_FAULT enables one of them. In other
// builds Active always returns false, so the compiler removes the faulty code.
//
// `go run ./jepsen faultinject` runs the tests against each fault, and docs/internals/verification.md lists the results. See
// docs/decisions/0022-fault-injection.md for the design.
//
// Each fault is a mistake that a programmer could make, usually at one place:
//
//	if faultinject.Active(faultinject.IgnoredExpiry) {
//		return
//	}
//
// Fault code longer than one line goes into a separate function in the affected package.
package faultinject

// Fault is the name of one deliberate bug.
type Fault string

// EnvVar names the environment variable that selects the deliberate bug to enable. It only has an effect in builds with
// the tag faultinject.
const EnvVar = "HOLDFAST_FAULT"

// These are the faults that can be injected. The function All describes each of them.
const (
	DoubleSell       Fault = "double-sell"
	OwnerUnchecked   Fault = "owner-unchecked"
	CounterOff       Fault = "counter-off"
	PartialHold      Fault = "partial-hold"
	IgnoredExpiry    Fault = "ignored-expiry"
	EarlyExpiry      Fault = "early-expiry"
	WallClock        Fault = "wall-clock"
	EarlyAck         Fault = "early-ack"
	MinorityWrite    Fault = "minority-write"
	MissingSync      Fault = "missing-sync"
	SnapshotShort    Fault = "snapshot-short"
	RestoreUnchecked Fault = "restore-unchecked"
	WipedVoter       Fault = "wiped-voter"
	StaleRead        Fault = "stale-read"
	FeedGap          Fault = "feed-gap"
	LimitLate        Fault = "limit-late"
	ReusedID         Fault = "reused-id"
	ForgottenOutcome Fault = "forgotten-outcome"
	ForgottenKey     Fault = "forgotten-key"
	PoisonEntry      Fault = "poison-entry"
	AmountUnchecked  Fault = "amount-unchecked"
	VoidForgotten    Fault = "void-forgotten"
	RefundLost       Fault = "refund-lost"
	EffectTwice      Fault = "effect-twice"
	DrawSteered      Fault = "draw-steered"
	QueueEntryLost   Fault = "place-lost"
	Overtaking       Fault = "overtaking"
	MapOrder         Fault = "map-order"
	OldCodeValid     Fault = "old-code-valid"
)

// FaultDescription says what a fault does and which invariant it breaks.
type FaultDescription struct {
	Fault     Fault
	Invariant string // the invariant of docs/concepts/invariants.md that it breaks
	What      string // what the faulty build does
}

// All returns every fault, ordered by the number of the invariant that it breaks.
func All() []FaultDescription {
	return []FaultDescription{
		{DoubleSell, "I1", "a held seat is held again for a buyer who asks for this seat alone"},
		{OwnerUnchecked, "I1", "any buyer who knows a hold's id can change, release and pay it"},
		{CounterOff, "I2", "a seat that becomes free after a failed payment is not counted as free"},
		{PartialHold, "I3", "a hold of several seats takes only those that are free"},
		{IgnoredExpiry, "I4", "holds do not expire"},
		{EarlyExpiry, "I4", "holds expire one leader tick before their deadline"},
		{WallClock, "I4", "the hold clock follows the wall clock"},
		{EarlyAck, "I5", "priority commands are answered before they are committed"},
		{MinorityWrite, "I5", "a follower that does not answer in time counts as having the entry"},
		{MissingSync, "I5", "the log is not synced to disk"},
		{SnapshotShort, "I5", "a snapshot lacks the last entry that it claims to contain"},
		{RestoreUnchecked, "I5", "a snapshot is restored without a check of its checksums"},
		{WipedVoter, "I5", "a voter that lost its disk returns under its old id and votes"},
		{StaleRead, "I6", "strict reads do not confirm the leadership"},
		{FeedGap, "I6", "when a seat changes several times, watchers get the first change as the last"},
		{LimitLate, "I6", "the limit per buyer ignores the other holds of the same entry"},
		{ReusedID, "I7", "a reused command id returns the first command's outcome although the contents differ"},
		{ForgottenOutcome, "I7", "refusals are not stored for deduplication, so a retry is decided again"},
		{ForgottenKey, "I7", "an idempotency key is forgotten at every 20 s boundary of the hold clock"},
		{PoisonEntry, "I7", "the release of a hold that has ended stops every replica"},
		{AmountUnchecked, "I8", "a sale accepts any amount"},
		{VoidForgotten, "I8", "a superseded payment attempt is not voided at the provider"},
		{RefundLost, "I8", "a refund that was requested before the capture is never made"},
		{EffectTwice, "I8", "each retry of a refund is a new refund for the provider"},
		{DrawSteered, "I9", "the draw depends on the secret alone, so a client can choose its position"},
		{QueueEntryLost, "I9", "queue entries are recorded on the leader only"},
		{Overtaking, "I9", "a visitor who joins after the draw is called together with those in the draw"},
		{MapOrder, "I10", "holds that expire at the same time expire in map order"},
		{OldCodeValid, "I18", "the door takes the code that a ticket had before it was passed on"},
	}
}
