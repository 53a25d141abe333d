package command

import (
	"bytes"
	"cmp"
	"encoding/binary"

	"github.com/holdfast-db/holdfast"
)

// An encoded EventSpec ends with its optional parts, such as the queue rules and the payment rules. Each part is a
// block that starts with one of these tags:
//
//	tag uint8 | length uint16, or uint32 for tags from tagWide on | body
//
// Blocks are sorted by tag. Empty blocks are omitted, so that adding a new kind of block does not change the encoding
// of existing specs.
const (
	tagQueue        uint8 = 1
	tagPaymentRules uint8 = 2
	tagOrganization uint8 = 3
	tagDetails      uint8 = 4
	tagTimeZone     uint8 = 5
	tagPhases       uint8 = 7
	tagAllocations  uint8 = 8
	tagPrices       uint8 = 9
	tagExtras       uint8 = 10
	tagQuestions    uint8 = 11
	tagStage        uint8 = 12
	tagWaitlist     uint8 = 20
	tagPostponed    uint8 = 21
	firstLongTag    uint8 = 128
	tagPlan         uint8 = 128
	tagRemoved      uint8 = 129
	tagStoredForm   uint8 = tagRemoved + 1
)

// appendBlock appends a block, unless its body is empty.
func appendBlock(b []byte, tag uint8, body []byte) []byte {
	switch {
	case len(body) == 0:
		return b
	case tag < firstLongTag:
		b = binary.LittleEndian.AppendUint16(append(b, tag), uint16(len(body)))
	default:
		b = binary.LittleEndian.AppendUint32(append(b, tag), uint32(len(body)))
	}
	return append(b, body...)
}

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
	FallbackMs uint32          // how long to wait for the beacon before drawing without it; default 10 minutes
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

// Challenge says what a visitor must do before joining.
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

	// InstantMsMax limits times to the year 9999.
	InstantMsMax = 253_402_300_799_999
	// BeaconRoundMax and BeaconPeriodMsMin prevent overflows when converting between times and rounds of the randomness beacon.
	BeaconRoundMax    = 1 << 32
	BeaconPeriodMsMin = 100
)

// WithDefaults returns the rules with defaults filled in.
func (l QueueRules) WithDefaults() QueueRules {
	if !l.Enabled {
		return QueueRules{}
	}
	l.Ceiling = cmp.Or(l.Ceiling, CeilingDefault)
	l.SessionMs = cmp.Or(l.SessionMs, SessionMsDefault)
	l.IdleMs = cmp.Or(l.IdleMs, IdleMsDefault)
	l.CallMs = cmp.Or(l.CallMs, CallMsDefault)
	l.OfferMs = cmp.Or(l.OfferMs, OfferMsDefault)
	l.FallbackMs = cmp.Or(l.FallbackMs, FallbackMsDefault)
	return l
}

func (l *QueueRules) validate() error {
	if !l.Enabled {
		if *l != (QueueRules{}) {
			return invalid("queue", "the queue is not enabled, but it has rules")
		}
		return nil
	}
	last := int64(0)
	for _, t := range []struct {
		field string
		ms    int64
	}{{"queue.opens", l.OpensMs}, {"queue.draw", l.DrawMs}, {"queue.sale", l.SaleMs}} {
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
		{"queue.session", l.SessionMs, DurationMsMax}, {"queue.idle", l.IdleMs, DurationMsMax}, {"queue.call", l.CallMs, DurationMsMax},
		{"queue.offer", l.OfferMs, DurationMsMax}, {"queue.fallback", l.FallbackMs, DurationMsMax},
		{"queue.ceiling", l.Ceiling, CeilingMax}, {"queue.rate", l.RatePerSecond, RateMax},
		{"queue.identity", uint32(l.Identity), uint32(ByAssertion)}, {"queue.challenge", uint32(l.Challenge), uint32(ChallengeCaptcha)},
		{"queue.work_bits", uint32(l.WorkBits), WorkBitsMax},
	} {
		if d.v > d.max {
			return invalid(d.field, "%d, at most %d", d.v, d.max)
		}
	}
	if (l.WorkBits != 0) != (l.Challenge == ChallengeWork) {
		return invalid("queue.work_bits", "%d bits of work with challenge %d", l.WorkBits, l.Challenge)
	}
	return l.validateBeacon()
}

func (l *QueueRules) validateBeacon() error {
	b := &l.Beacon
	switch b.Kind {
	case holdfast.BeaconNone:
		if *b != (holdfast.Beacon{}) || l.FallbackMs != 0 {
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
	case b.Round != 0 && b.RoundTimeMs(b.Round) <= l.DrawMs:
		return invalid("queue.beacon.round", "round %d comes before the freeze, so its value could be known", b.Round)
	}
	return nil
}

// SameDrawSettings reports whether two sets of rules agree on the settings that cannot change once the queue is open: the
// opening time, the cut-off time for the draw, the source of randomness, and how visitors are identified.
func (l *QueueRules) SameDrawSettings(other *QueueRules) bool {
	return l.Enabled == other.Enabled && l.OpensMs == other.OpensMs && l.DrawMs == other.DrawMs && l.Beacon == other.Beacon &&
		l.FallbackMs == other.FallbackMs && l.Identity == other.Identity
}

// appendBlocks encodes the optional parts of the spec, each as a tagged block.
func (s *EventSpec) appendBlocks(b []byte) []byte {
	if s.Queue.Enabled {
		b = appendBlock(b, tagQueue, s.Queue.body())
	}
	if s.PaymentRules.Enabled() {
		b = appendBlock(b, tagPaymentRules, s.PaymentRules.body())
	}
	if s.Organization != "" {
		b = appendBlock(b, tagOrganization, appendString(nil, s.Organization))
	}
	b = appendBlock(b, tagDetails, s.Details.body())
	b = appendBlock(b, tagTimeZone, s.TimeZone.body())
	b = appendBlock(b, tagPhases, s.phasesBody())
	b = appendBlock(b, tagAllocations, s.allocationTermsBody())
	b = appendBlock(b, tagPrices, s.Prices.body())
	b = appendBlock(b, tagExtras, s.extrasBody())
	b = appendBlock(b, tagQuestions, s.questionsBody())
	if s.Stage != StageUnset {
		b = appendBlock(b, tagStage, []byte{byte(s.Stage)})
	}
	if s.WaitlistOfferMs != 0 {
		b = appendBlock(b, tagWaitlist, binary.LittleEndian.AppendUint32(nil, s.WaitlistOfferMs))
	}
	b = appendBlock(b, tagPostponed, s.Postponed.body())
	b = appendBlock(b, tagPlan, s.planBody())
	b = appendBlock(b, tagRemoved, s.removedBody())
	return appendBlock(b, tagStoredForm, s.storedFormBody())
}

func (l *QueueRules) body() (b []byte) {
	for _, v := range []int64{l.OpensMs, l.DrawMs, l.SaleMs} {
		b = binary.LittleEndian.AppendUint64(b, uint64(v))
	}
	for _, v := range []uint32{l.Ceiling, l.RatePerSecond, l.SessionMs, l.IdleMs, l.CallMs, l.OfferMs, l.FallbackMs} {
		b = binary.LittleEndian.AppendUint32(b, v)
	}
	b = append(b, byte(l.Identity), byte(l.Challenge), l.WorkBits, byte(l.Beacon.Kind))
	if l.Beacon.Kind != holdfast.BeaconNone {
		b = append(b, l.Beacon.PublicKey[:]...)
		b = binary.LittleEndian.AppendUint64(b, uint64(l.Beacon.GenesisMs))
		b = binary.LittleEndian.AppendUint32(b, l.Beacon.PeriodMs)
		b = binary.LittleEndian.AppendUint64(b, l.Beacon.Round)
	}
	return b
}

// blocks decodes the optional blocks that appendBlocks writes, up to the end of the input.
func (r *reader) blocks(s *EventSpec) {
	last := uint8(0)
	for r.more() {
		tag, n := r.u8(), 0
		if tag < firstLongTag {
			n = int(r.u16())
		} else {
			n = int(r.u32())
		}
		if tag <= last || n > len(r.b) {
			r.fail("body", "a block with tag %d of %d bytes after tag %d", tag, n, last)
			return
		}
		last = tag
		body := reader{b: r.b[:n:n]}
		r.b = r.b[n:]
		switch tag {
		case tagQueue:
			body.queueRules(&s.Queue)
		case tagPaymentRules:
			s.PaymentRules = body.paymentRules()
		case tagOrganization:
			if s.Organization = body.text("organization", holdfast.NameBytesMax); body.err == nil && s.Organization == "" {
				body.fail("organization", "the name is empty")
			}
		case tagDetails:
			s.Details = body.details()
		case tagTimeZone:
			s.TimeZone = body.timeZone()
		case tagPhases:
			s.Phases = body.phases()
		case tagAllocations:
			body.allocationTerms(s.Allocations)
		case tagPrices:
			s.Prices = body.prices(len(s.Tiers))
		case tagExtras:
			body.extras(s.Tiers)
		case tagQuestions:
			s.Questions = body.questions()
		case tagWaitlist, tagPostponed:
			body.waitlistOrPostponement(tag, s)
		case tagRemoved:
			s.Removed = body.removed()
		case tagStoredForm:
			body.storedForm(s)
		case tagStage:
			s.Stage = body.stage()
		case tagPlan:
			packed := body.b
			if body.plan(s); body.err == nil && !bytes.HasSuffix(appendBlock(nil, tag, s.planBody()), packed) {
				body.fail("body", "the seating plan is not in its shortest form")
			}
		default:
			body.fail("body", "a block with tag %d is not known to this version", tag)
		}
		if err := body.done(); err != nil && r.err == nil {
			r.err = err
		}
	}
}

func (r *reader) queueRules(l *QueueRules) {
	*l = QueueRules{Enabled: true,
		OpensMs: int64(r.u64()), DrawMs: int64(r.u64()), SaleMs: int64(r.u64()),
		Ceiling: r.u32(), RatePerSecond: r.u32(), SessionMs: r.u32(), IdleMs: r.u32(), CallMs: r.u32(), OfferMs: r.u32(), FallbackMs: r.u32(),
		Identity: Identity(r.u8()), Challenge: Challenge(r.u8()), WorkBits: r.u8(),
	}
	if l.Beacon.Kind = holdfast.BeaconKind(r.u8()); l.Beacon.Kind != holdfast.BeaconNone {
		l.Beacon.PublicKey = r.id32()
		l.Beacon.GenesisMs, l.Beacon.PeriodMs, l.Beacon.Round = int64(r.u64()), r.u32(), r.u64()
	}
}
