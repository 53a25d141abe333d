package command

import (
	"cmp"
	"encoding/binary"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// QueueRules configures an event's waiting room. If Enabled is false, there is no waiting room, and buyers can hold
// seats without being admitted first. Fields that list a default use it when they are zero.
type QueueRules struct {
	Enabled bool
	// OpensMs is when visitors may start joining, DrawMs is when entry to the draw closes, and SaleMs is when the sale
	// opens, all in Unix milliseconds. Zero means that the step is triggered by a command instead.
	OpensMs, DrawMs, SaleMs int64

	Ceiling       uint32 // maximum concurrent sessions; default 2,000
	RatePerSecond uint32 // maximum visitors called per second; 0 means no limit
	SessionMs     uint32 // maximum length of a session; default 15 minutes
	IdleMs        uint32 // idle time after which a session ends; default 4 minutes
	CallMs        uint32 // time that a called visitor has to respond; default 2 minutes
	OfferMs       uint32 // how long seats offered to the waitlist stay reserved; default 10 minutes

	Identity  Identity
	Challenge Challenge
	WorkBits  uint8 // difficulty of ChallengeWork, as the number of leading zero bits

	Beacon     holdfast.Beacon // public source of randomness for the draw
	FallbackMs uint32          // how long the draw waits for the beacon; default 10 minutes
}

// Identity is the method by which the queue tells one visitor from another.
type Identity uint8

// The ways to identify a visitor.
const (
	Anonymous   Identity = 0 // no sign-in; each browser counts as one visitor
	ByLink      Identity = 1 // an email address, verified by a mailed link
	ByAccount   Identity = 2 // an account of an OIDC provider
	ByAssertion Identity = 3 // an account of the shop that embeds the waiting room
)

// Challenge says what a visitor must do before joining the queue, to deter bots.
type Challenge uint8

// The kinds of challenges that deter bots from joining the queue.
const (
	ChallengeNone    Challenge = 0
	ChallengeWork    Challenge = 1 // a proof of work
	ChallengeCaptcha Challenge = 2
)

// Defaults and limits of QueueRules.
const (
	CeilingDefault    = 2_000
	SessionMsDefault  = 900_000
	IdleMsDefault     = 240_000
	CallMsDefault     = 120_000
	OfferMsDefault    = 600_000
	FallbackMsDefault = 600_000

	WorkBitsMax = 32
	CeilingMax  = 1 << 20
	RateMax     = 1 << 20

	// InstantMsMax is the latest time allowed, in Unix milliseconds: the end of the year 9999.
	InstantMsMax = 253_402_300_799_999
	// BeaconRoundMax and BeaconPeriodMsMin prevent overflows when converting between times and rounds of the randomness
	// beacon.
	BeaconRoundMax    = 1 << 32
	BeaconPeriodMsMin = 100
)

// WithDefaults returns the rules with defaults filled in.
func (q QueueRules) WithDefaults() QueueRules {
	if !q.Enabled {
		return QueueRules{}
	}
	q.Ceiling = cmp.Or(q.Ceiling, CeilingDefault)
	q.SessionMs = cmp.Or(q.SessionMs, SessionMsDefault)
	q.IdleMs = cmp.Or(q.IdleMs, IdleMsDefault)
	q.CallMs = cmp.Or(q.CallMs, CallMsDefault)
	q.OfferMs = cmp.Or(q.OfferMs, OfferMsDefault)
	q.FallbackMs = cmp.Or(q.FallbackMs, FallbackMsDefault)
	return q
}

func (q *QueueRules) validate() error {
	if !q.Enabled {
		if *q != (QueueRules{}) {
			return invalid("queue", "the queue is not enabled, but it has rules")
		}
		return nil
	}
	last := int64(0)
	for _, t := range []struct {
		field string
		ms    int64
	}{{"queue.opens", q.OpensMs}, {"queue.draw", q.DrawMs}, {"queue.sale", q.SaleMs}} {
		switch {
		case t.ms < 0 || t.ms > InstantMsMax:
			return invalid(t.field, "%d is not an instant in Unix milliseconds", t.ms)
		case t.ms != 0 && t.ms < last:
			return invalid(t.field, "the times must be in order: opening, draw, sale")
		}
		last = max(last, t.ms)
	}
	for _, d := range []struct {
		field string
		v     uint32
		max   uint32
	}{
		{"queue.session", q.SessionMs, DurationMsMax}, {"queue.idle", q.IdleMs, DurationMsMax}, {"queue.call", q.CallMs, DurationMsMax},
		{"queue.offer", q.OfferMs, DurationMsMax}, {"queue.fallback", q.FallbackMs, DurationMsMax},
		{"queue.ceiling", q.Ceiling, CeilingMax}, {"queue.rate", q.RatePerSecond, RateMax},
		{"queue.identity", uint32(q.Identity), uint32(ByAssertion)}, {"queue.challenge", uint32(q.Challenge), uint32(ChallengeCaptcha)},
		{"queue.work_bits", uint32(q.WorkBits), WorkBitsMax},
	} {
		if d.v > d.max {
			return invalid(d.field, "%d, at most %d", d.v, d.max)
		}
	}
	if (q.WorkBits != 0) != (q.Challenge == ChallengeWork) {
		return invalid("queue.work_bits", "%d bits of work with challenge %d", q.WorkBits, q.Challenge)
	}
	return q.validateBeacon()
}

func (q *QueueRules) validateBeacon() error {
	b := &q.Beacon
	switch b.Kind {
	case holdfast.BeaconNone:
		if *b != (holdfast.Beacon{}) || q.FallbackMs != 0 {
			return invalid("queue.beacon", "no beacon is selected, but it has a key, times or a fallback")
		}
		return nil
	case holdfast.BeaconQuicknet:
		fixed := holdfast.Quicknet()
		if fixed.Round = b.Round; *b != fixed {
			return invalid("queue.beacon", "quicknet's key and times are fixed")
		}
	case holdfast.BeaconChain:
		if b.PublicKey == [32]byte{} {
			return invalid("queue.beacon.key", "a chain needs its public key")
		}
	default:
		return invalid("queue.beacon", "unknown beacon kind %d", b.Kind)
	}
	switch {
	case b.GenesisMs <= 0 || b.GenesisMs > InstantMsMax:
		return invalid("queue.beacon.genesis", "%d is not an instant in Unix milliseconds", b.GenesisMs)
	case b.PeriodMs < BeaconPeriodMsMin || b.PeriodMs > DurationMsMax:
		return invalid("queue.beacon.period", "%d ms, %d to a day", b.PeriodMs, BeaconPeriodMsMin)
	case b.Round > BeaconRoundMax:
		return invalid("queue.beacon.round", "%d, at most %d", b.Round, uint64(BeaconRoundMax))
	case b.Round != 0 && b.RoundTimeMs(b.Round) <= q.DrawMs:
		return invalid("queue.beacon.round", "round %d comes before the freeze, so its value could be known", b.Round)
	}
	return nil
}

// SameDrawSettings reports whether two sets of rules agree on the settings that cannot change once the queue is open:
// the opening time, the cut-off time for the draw, the source of randomness, and how visitors are identified.
func (q *QueueRules) SameDrawSettings(other *QueueRules) bool {
	return q.Enabled == other.Enabled && q.OpensMs == other.OpensMs && q.DrawMs == other.DrawMs && q.Beacon == other.Beacon &&
		q.FallbackMs == other.FallbackMs && q.Identity == other.Identity
}

func (q *QueueRules) body() (b []byte) {
	for _, v := range []int64{q.OpensMs, q.DrawMs, q.SaleMs} {
		b = binary.LittleEndian.AppendUint64(b, uint64(v))
	}
	for _, v := range []uint32{q.Ceiling, q.RatePerSecond, q.SessionMs, q.IdleMs, q.CallMs, q.OfferMs, q.FallbackMs} {
		b = binary.LittleEndian.AppendUint32(b, v)
	}
	b = append(b, byte(q.Identity), byte(q.Challenge), q.WorkBits, byte(q.Beacon.Kind))
	if q.Beacon.Kind != holdfast.BeaconNone {
		b = append(b, q.Beacon.PublicKey[:]...)
		b = binary.LittleEndian.AppendUint64(b, uint64(q.Beacon.GenesisMs))
		b = binary.LittleEndian.AppendUint32(b, q.Beacon.PeriodMs)
		b = binary.LittleEndian.AppendUint64(b, q.Beacon.Round)
	}
	return b
}

func (r *reader) queueRules(q *QueueRules) {
	*q = QueueRules{Enabled: true,
		OpensMs: int64(r.u64()), DrawMs: int64(r.u64()), SaleMs: int64(r.u64()),
		Ceiling: r.u32(), RatePerSecond: r.u32(), SessionMs: r.u32(), IdleMs: r.u32(), CallMs: r.u32(), OfferMs: r.u32(), FallbackMs: r.u32(),
		Identity: Identity(r.u8()), Challenge: Challenge(r.u8()), WorkBits: r.u8(),
	}
	if q.Beacon.Kind = holdfast.BeaconKind(r.u8()); q.Beacon.Kind != holdfast.BeaconNone {
		q.Beacon.PublicKey = r.id32()
		q.Beacon.GenesisMs, q.Beacon.PeriodMs, q.Beacon.Round = int64(r.u64()), r.u32(), r.u64()
	}
}
