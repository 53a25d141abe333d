package convert

import (
	"encoding/json"
	"slices"
	"time"

	"github.com/holdfast-db/holdfast/fsm"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/admission"
	"github.com/holdfast-db/holdfast/rpc/api"
)

// EventView holds the data for an api.Event message: the event, its queue (nil if it has none), and the payment
// accounts whose captures and refunds some frontend is currently processing.
type EventView struct {
	fsm.EventView
	Queue           *fsm.QueueView
	PaymentAccounts []holdfast.PaymentAccount
}

// FindQueue returns an event's queue, or nil if it has none.
func FindQueue(m *fsm.Machine, id holdfast.EventID) *fsm.QueueView {
	if v, ok := m.Queue(id); ok {
		return &v
	}
	return nil
}

// QueueSummary converts the public part of a queue's state to its API message. It returns nil if v is nil.
func QueueSummary(v *fsm.QueueView) *api.QueueSummary {
	if v == nil {
		return nil
	}
	s := &api.QueueSummary{State: uint32(v.State), Paused: v.Paused, Joined: v.Issued, CalledUpTo: uint32(v.CalledUpTo), Tail: uint32(v.Tail), DrawSize: v.DrawSize,
		FrozenMs: v.FrozenMs, DrawnMs: v.DrawnMs, BeaconRound: v.BeaconRound, Sessions: v.Sessions, Browsing: v.Browsing, Called: v.Called, Ceiling: v.Ceiling,
		Waitlist: v.Waitlist, Units: counts(v.Units), LimitedBy: uint32(v.LimitedBy), Message: v.Message}
	for _, h := range []struct {
		from [32]byte
		to   *[]byte
	}{{v.Commitment, &s.Commitment}, {v.Chain, &s.Chain}, {v.Seed, &s.Seed}} {
		if h.from != [32]byte{} {
			*h.to = h.from[:]
		}
	}
	return s
}

// QueueState returns the full state of an event's queue as an API message. The caller must fill in its LogPosition.
func QueueState(m *fsm.Machine, id holdfast.EventID) (*api.QueueState, error) {
	v := FindQueue(m, id)
	if v == nil {
		return nil, notFound("queue of", id)
	}
	return Queue(v), nil
}

// Queue converts the full state of a queue to its API message, leaving LogPosition unset.
func Queue(v *fsm.QueueView) *api.QueueState {
	return &api.QueueState{Summary: QueueSummary(v), Counts: v.Counts[:], JoinBatches: v.JoinBatches, OpenedMs: v.OpenedMs, FallbackAtMs: v.FallbackAtMs, DrawnWithoutBeacon: v.DrawnWithoutBeacon,
		Rate: v.Rate, Target: v.Target, BusyPermille: uint32(v.BusyPermille), ProviderPerMinute: v.ProviderPerMinute, ShowUpPermille: v.ShowUpPermille,
		UnitsPerHoldMilli: v.UnitsPerHoldMilli, ConversionPermille: v.ConversionPermille, SessionMeanMs: v.SessionMeanMs}
}

// FindQueueEntry returns a visitor's entry in the waiting room as an API message. req must contain a valid Merkle proof
// that the visitor joined. The caller must fill in the message's LogPosition.
func FindQueueEntry(m *fsm.Machine, req *api.QueueEntryRequest) (*api.QueueEntry, error) {
	if len(req.GetKey()) != len(holdfast.QueueKey{}) {
		return nil, &holdfast.Error{Kind: holdfast.Invalid, Field: "key", Message: "must have 32 bytes"}
	}
	if len(req.GetPath()) > holdfast.MerklePathMax {
		return nil, &holdfast.Error{Kind: holdfast.Invalid, Field: "path", Message: "is longer than the longest possible path"}
	}
	path := make([][32]byte, len(req.GetPath()))
	for i, h := range req.GetPath() {
		if len(h) != len(path[i]) {
			return nil, &holdfast.Error{Kind: holdfast.Invalid, Field: "path", Message: "every hash must have 32 bytes"}
		}
		path[i] = [32]byte(h)
	}
	v, ok := m.QueueEntry(holdfast.EventID(req.GetEvent()), holdfast.QueueNumber(req.GetNumber()), holdfast.QueueKey(req.GetKey()), path)
	if !ok {
		return nil, &holdfast.Error{Kind: holdfast.NotFound, Message: holdfast.QueueProofInvalid.Error()}
	}
	return QueueEntry(v, m.Clock()), nil
}

// QueueEntry converts a visitor's entry in the waiting room to its API message. The parameter now is the current hold
// clock, which is needed to compute the remaining time.
func QueueEntry(v fsm.QueueEntryView, now holdfast.Clock) *api.QueueEntry {
	return &api.QueueEntry{Number: uint32(v.Number), State: uint32(v.State), Drawn: v.Drawn, Position: uint32(v.Position), CalledUpTo: uint32(v.CalledUpTo),
		Ahead: v.Ahead, UntilUs: uint64(v.Until), RemainingMs: remainingMs(now, v.Until), Requeues: uint32(v.MissedTurns),
		Waitlist: v.Waitlist, WaitlistRank: v.Rank}
}

// FindVisitor returns a buyer's shopping session as an API message. The caller must fill in its LogPosition.
func FindVisitor(m *fsm.Machine, req *api.VisitorRequest) (*api.QueueVisitor, error) {
	buyer, err := ID[holdfast.BuyerID]("buyer", req.GetBuyer())
	if err != nil {
		return nil, err
	}
	v, ok := m.Visitor(holdfast.EventID(req.GetEvent()), buyer)
	if !ok {
		return nil, notFound("visitor", buyer)
	}
	return Visitor(v, m.Clock()), nil
}

// Visitor converts a buyer's shopping session to its API message. The parameter now is the current hold clock, which is
// needed to compute the remaining times.
func Visitor(v fsm.VisitorView, now holdfast.Clock) *api.QueueVisitor {
	a := &api.QueueVisitor{Number: uint32(v.Number), State: uint32(v.State), Position: uint32(v.Position), SessionUs: uint64(v.Session),
		SessionMs: remainingMs(now, v.Session), SessionLimitUs: uint64(v.SessionLimit), SessionLimitMs: remainingMs(now, v.SessionLimit),
		Units: v.Units, Waitlist: v.Waitlist, WaitlistRank: v.Rank}
	for _, id := range v.Holds {
		a.Holds = append(a.Holds, id[:])
	}
	return a
}

// remainingMs returns the time from now to an instant on the hold clock, in milliseconds.
func remainingMs(now, until holdfast.Clock) uint64 {
	return uint64(now.Until(until).Milliseconds())
}

// recordPartBytes is the size of the chunks in which DrawRecord streams a record.
const recordPartBytes = 64 << 10

// DrawRecord streams the public record from which anyone can verify the draw of an event's waiting room.
func DrawRecord(view *fsm.StateView, id holdfast.EventID, send func(*api.DrawRecordPart) error) error {
	record, ok := view.DrawRecord(id)
	if !ok {
		return notFound("draw of", id)
	}
	text, err := json.Marshal(record)
	if err != nil {
		return err
	}
	for part := range slices.Chunk(text, recordPartBytes) {
		if err := send(&api.DrawRecordPart{Json: part}); err != nil {
			return err
		}
	}
	return nil
}

// Keys converts the frontends' public keys to an API response.
func Keys(keys []holdfast.FrontendKey) *api.KeysResponse {
	a := &api.KeysResponse{}
	for _, k := range keys {
		a.Keys = append(a.Keys, &api.Key{Frontend: k.Frontend, Public: k.Public[:], NotBeforeMs: k.NotBeforeMs, NotAfterMs: k.NotAfterMs})
	}
	return a
}

// LatencyReport converts a frontend's latency measurements from the API message to the admission controller's type.
func LatencyReport(req *api.LatencyReport) admission.Report {
	return admission.Report{HoldCount: int(req.GetHolds()), HoldLatency: time.Duration(req.GetHoldMs()) * time.Millisecond, CheckoutCount: int(req.GetCheckouts()),
		CheckoutLatency: time.Duration(req.GetCheckoutMs()) * time.Millisecond, OrdersPerSecondMax: float64(req.GetOrdersPerMinute()) / 60,
		FastestHold: time.Duration(req.GetFastestHoldMs()) * time.Millisecond}
}
