package client

import (
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"time"

	"google.golang.org/grpc"

	"github.com/holdfast-db/holdfast/fsm/draw"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/command"
	"github.com/holdfast-db/holdfast/rpc/api"
)

// QueueEntryRef identifies a visitor's entry in an event's queue, and proves that the caller owns it. Key is the
// visitor's secret. Visitors join in batches, and Path is the Merkle proof that Key was in this entry's batch (see
// package draw).
type QueueEntryRef struct {
	CommandID holdfast.CommandID // optional, for retries: see HoldRequest.CommandID; ignored by reads
	// IdempotencyKey optionally makes retries safe (see HoldRequest). Only LeaveQueue and JoinWaitlist use it.
	IdempotencyKey string
	Event          EventRef
	Number         holdfast.QueueNumber
	Key            holdfast.QueueKey
	Path           []draw.Hash
}

func (p *QueueEntryRef) proof() command.Proof {
	return command.Proof{QueueNumber: p.Number, Key: p.Key, Path: p.Path}
}

// A JoinBatchRequest adds Count visitors to a queue. Root is the root of a Merkle tree of the visitors' keys.
type JoinBatchRequest struct {
	CommandID holdfast.CommandID // optional, for retries: see HoldRequest.CommandID
	Event     EventRef
	Count     int // 1 to holdfast.JoinBatchEntriesMax
	Root      draw.Hash
}

// JoinWaitlistRequest puts a buyer on the waitlist for Count adjacent seats.
type JoinWaitlistRequest struct {
	QueueEntryRef
	Count   int
	Section holdfast.SectionIndex // the wanted section, or holdfast.AnySection
	Tier    holdfast.TierIndex    // the wanted tier, or holdfast.AnyTier

	// WithoutEntry lets a buyer join the waitlist without having been in the waiting room. In that case the Key field
	// identifies the buyer, and the Offer field must be set.
	WithoutEntry bool
	// Set Offer and Person to have the buyer emailed when seats become available. Offer is the id for the hold that
	// will reserve those seats; create it with holdfast.NewOfferID. Person is the buyer's email address. Encrypt it
	// with that hold's key, in the same way as the data passed to PutPerson.
	Offer  holdfast.HoldID
	Person []byte
}

// BuyerRef identifies a buyer of an event.
type BuyerRef struct {
	CommandID      holdfast.CommandID // optional, for retries: see HoldRequest.CommandID
	IdempotencyKey string             // optional, for retries: see HoldRequest.IdempotencyKey
	Event          EventRef
	Buyer          holdfast.BuyerID
}

// EntryStatus is a visitor's position in the queue, and the time that they have left to start or finish shopping.
type EntryStatus struct {
	Number     holdfast.QueueNumber
	Position   holdfast.QueuePosition
	CalledUpTo holdfast.QueuePosition // every visitor before this position has been given a turn
	// Until is the time, on the hold clock, at which the visitor's turn or shopping session expires if they stay idle.
	// 0 means never.
	Until       holdfast.Clock
	Remaining   time.Duration // how far away Until was when the shard answered
	LogPosition holdfast.LogPosition
}

func (r *Result) entryStatus() EntryStatus {
	return EntryStatus{Number: r.QueueNumber, Position: r.Position, CalledUpTo: r.CalledUpTo, Until: r.SessionDeadline,
		Remaining: r.LogPosition.Clock.Until(r.SessionDeadline), LogPosition: r.LogPosition}
}

// QueueSummary is the public state of a queue.
type QueueSummary struct {
	State        holdfast.QueueState
	Paused       bool
	Message      string                 // the organizer's message: see SetQueueMessage
	Joined       uint32                 // number of visitors who have joined
	CalledUpTo   holdfast.QueuePosition // every visitor before this position has been given a turn
	Tail         holdfast.QueuePosition // the position after the last entry
	DrawnEntries uint32                 // number of visitors in the lottery; set when entry to it closes
	Commitment   draw.Hash
	Chain        draw.Hash // hash of all joins in the lottery; set when entry to it closes
	Seed         draw.Hash // lottery seed, the input of draw.Position; zero before the draw
	FrozenMs     int64     // when entry to the lottery closed, in Unix milliseconds, or 0
	DrawnMs      int64
	BeaconRound  uint64 // round of the randomness beacon used for the draw, or 0

	Sessions   uint32             // number of visitors who are shopping (have a session)
	Browsing   uint32             // number of shopping visitors who hold no seats yet
	Called     uint32             // visitors whose turn has come but who have not started a session
	Ceiling    uint32             // maximum number of sessions
	Waitlisted uint32             // number of people on the waitlist
	Units      Counts             // counts of the seats on public sale, by state
	LimitedBy  holdfast.LimitedBy // which limit currently caps the admission of visitors
}

// Queue is the full state of an event's queue, for operators.
type Queue struct {
	Event EventRef
	QueueSummary
	Counts      [holdfast.QueueEntryStateCount]uint32 // number of entries in each holdfast.QueueEntryState; the sum is Joined
	JoinBatches uint32                                // number of JoinBatch commands, at most holdfast.JoinBatchesMax
	OpenedMs    int64
	// FallbackAtMs is when the lottery stops waiting for the public randomness beacon, in Unix milliseconds. After that
	// time, its seed is derived without the beacon's value.
	FallbackAtMs       int64
	DrawnWithoutBeacon bool   // true if the draw was made without the beacon
	Rate               uint32 // maximum number of visitors admitted per second; 0 means no limit

	// The following fields show the state of the leader's admission controller, which decides how fast visitors are
	// admitted to the shop.
	Target            uint32
	Busy              float64       // fraction of time that the leader spends committing log entries, 0 to 1
	ProviderPerMinute uint32        // payments per minute that the provider accepts; 0 means no limit
	ShowUp            float64       // fraction of visitors who start a session when their turn comes, 0 to 1
	UnitsPerHold      float64       // mean number of seats in a hold
	PaidShare         float64       // share of holds that are paid, 0 to 1
	SessionMean       time.Duration // mean duration of a session; 0 means none has ended
	LogPosition       holdfast.LogPosition
}

// QueueEntry is the state of one queue entry.
type QueueEntry struct {
	Event        EventRef
	Number       holdfast.QueueNumber
	State        holdfast.QueueEntryState
	Drawn        bool // true once the lottery has run; until then Position and Ahead are not valid
	Position     holdfast.QueuePosition
	CalledUpTo   holdfast.QueuePosition
	Ahead        uint32         // number of visitors ahead who are still waiting
	Until        holdfast.Clock // when the visitor's turn, session or waitlist offer expires; 0 means never
	Remaining    time.Duration
	Requeues     int    // how often the visitor missed a turn and was requeued
	Waitlisted   bool   // the entry is on the waitlist
	WaitlistRank uint32 // number of waitlist entries ahead
	LogPosition  holdfast.LogPosition
}

// Visitor is a buyer who has been admitted from the queue and has started a shopping session.
type Visitor struct {
	Event    EventRef
	Buyer    holdfast.BuyerID
	Number   holdfast.QueueNumber
	State    holdfast.QueueEntryState
	Position holdfast.QueuePosition
	// Session is the time at which the shopping session expires if the visitor stays idle. SessionLimit is the time at
	// which it expires regardless of activity. Both are on the shard's hold clock. They are 0 if there is no session,
	// or while the visitor has a hold. SessionRemaining and SessionLimitRemaining say how far away these deadlines were
	// when the shard answered.
	Session, SessionLimit                   holdfast.Clock
	SessionRemaining, SessionLimitRemaining time.Duration
	Holds                                   []holdfast.HoldID // the visitor's unsold holds, newest first
	Units                                   int               // number of seats that the visitor holds or has bought
	Waitlisted                              bool
	WaitlistRank                            uint32 // number of waitlist entries ahead
	LogPosition                             holdfast.LogPosition
}

// OpenQueue lets visitors join an event's queue, either now or from the opening time in the queue's rules. It generates
// a random secret for the lottery and publishes its hash. It does nothing if the queue is already open. A queue with an
// opening time does not need this call, because the shard's leader opens it automatically.
func (c *Client) OpenQueue(ctx context.Context, event EventRef) error {
	cmd := &command.OpenQueue{}
	rand.Read(cmd.Secret[:])
	_, err := c.submit(ctx, "open queue", event, cmd)
	// QueueConflict means that an earlier call opened the queue, with a different secret. That counts as success unless
	// the queue has ended since.
	if errors.Is(err, holdfast.QueueConflict) {
		if now, failed := c.Queue(ctx, event); failed == nil && now.State != holdfast.QueueOver {
			return nil
		}
	}
	return err
}

// JoinBatch adds visitors to a queue. They get consecutive queue numbers, in the order of their keys in the Merkle
// tree. JoinBatch returns the first of these numbers.
func (c *Client) JoinBatch(ctx context.Context, req JoinBatchRequest) (holdfast.QueueNumber, holdfast.LogPosition, error) {
	const op = "join batch"
	if req.Count < 1 || req.Count > holdfast.JoinBatchEntriesMax {
		return 0, holdfast.LogPosition{}, withOp(op, invalid("count", "%d entries; a batch has 1 to %d", req.Count, holdfast.JoinBatchEntriesMax))
	}
	result, err := c.submit(ctx, op, req.Event, &command.JoinBatch{Header: command.Header{ID: req.CommandID}, Count: uint16(req.Count), Root: req.Root})
	return result.QueueNumber, result.LogPosition, err
}

// JoinOnce adds between 1 and holdfast.JoinLeavesMax visitors to a queue, and returns the queue entry for each
// visitor's key. Passing the same key again returns the same entry, so the call is always safe to repeat. Unlike
// JoinBatch, it uses memory on the shard for each visitor: see holdfast.ListedJoinsMax.
func (c *Client) JoinOnce(ctx context.Context, event EventRef, keys ...holdfast.QueueKey) ([]command.JoinedEntry, error) {
	const op = "join once"
	if len(keys) < 1 || len(keys) > holdfast.JoinLeavesMax {
		return nil, withOp(op, invalid("keys", "%d keys; a call takes 1 to %d", len(keys), holdfast.JoinLeavesMax))
	}
	event, err := c.resolve(ctx, event)
	if err != nil {
		return nil, withOp(op, err)
	}
	leaves := make([]draw.Hash, len(keys))
	for i, key := range keys {
		leaves[i] = draw.Leaf(event.ID, key)
	}
	result, err := c.submit(ctx, op, event, &command.JoinBatch{Leaves: leaves})
	if err == nil && len(result.Entries) != len(keys) {
		err = &holdfast.Error{Kind: holdfast.Unknown, Op: op, Shard: event.Shard, Message: "a new queue has opened meanwhile; repeat the request"}
	}
	return result.Entries, err
}

// Draw runs the lottery that puts the waiting visitors in random order. If the queue's rules name a public randomness
// beacon, pass the beacon's published value as round. A scheduled lottery runs without this call if no beacon is
// configured, or if the beacon's value is overdue.
func (c *Client) Draw(ctx context.Context, event EventRef, round holdfast.BeaconRound) error {
	_, err := c.submit(ctx, "draw", event, &command.Draw{Beacon: round})
	return err
}

// StartSession starts the shopping session of a visitor whose turn has come. Repeating the call during the session
// returns the same EntryStatus. If it is not yet the visitor's turn, the call is refused with holdfast.TurnPending and
// returns the current position.
func (c *Client) StartSession(ctx context.Context, req QueueEntryRef) (EntryStatus, error) {
	result, err := c.submit(ctx, "start session", req.Event, &command.StartSession{Header: command.Header{ID: req.CommandID}, Proof: req.proof()})
	return result.entryStatus(), err
}

// LeaveQueue removes a visitor from the queue, and ends their shopping session if they have one.
func (c *Client) LeaveQueue(ctx context.Context, req QueueEntryRef) error {
	_, err := c.submit(ctx, "leave queue", req.Event, &command.LeaveQueue{Header: buyerHeader(req.CommandID, req.IdempotencyKey, command.KindLeaveQueue, req.Key.Buyer(), holdfast.HoldID{}), Proof: req.proof()})
	return err
}

// SetQueue applies a change, such as a pause, to a running queue. For the changes command.QueueCeiling and
// command.QueueRate, the value argument is the new limit.
func (c *Client) SetQueue(ctx context.Context, event EventRef, change command.QueueChange, value uint32) error {
	_, err := c.submit(ctx, "set queue", event, &command.SetQueue{Change: change, Value: value})
	return err
}

// SetQueueMessage shows one line of text to all waiting visitors, until the current sale phase ends. An empty text
// removes the message. It fails with holdfast.Invalid if text exceeds command.MessageBytesMax, and with
// holdfast.QueueNotOpen if no queue is open.
func (c *Client) SetQueueMessage(ctx context.Context, event EventRef, text string) error {
	const op = "set queue message"
	if len(text) > command.MessageBytesMax {
		return withOp(op, invalid("message", "%d bytes, at most %d", len(text), command.MessageBytesMax))
	}
	_, err := c.submit(ctx, op, event, &command.SetQueue{Change: command.QueueMessage, Message: text})
	return err
}

// JoinWaitlist puts a visitor on the waitlist or, if they are already on it, updates which seats they want. When
// matching seats become free, the shard holds them for the visitor.
func (c *Client) JoinWaitlist(ctx context.Context, req JoinWaitlistRequest) (EntryStatus, error) {
	const op = "join waitlist"
	if req.Count < 1 || req.Count > holdfast.UnitsPerHoldMax {
		return EntryStatus{}, withOp(op, invalid("count", "%d units; a request has 1 to %d", req.Count, holdfast.UnitsPerHoldMax))
	}
	result, err := c.submit(ctx, op, req.Event, &command.JoinWaitlist{Header: buyerHeader(req.CommandID, req.IdempotencyKey, command.KindJoinWaitlist, req.Key.Buyer(), holdfast.HoldID{}), Proof: req.proof(), Section: req.Section, Tier: req.Tier, Count: uint8(req.Count),
		WithoutEntry: req.WithoutEntry, Offer: req.Offer, Person: req.Person})
	return result.entryStatus(), err
}

// ClaimOffer transfers a waitlist offer (a hold on seats that became free) to the buyer who opened the link in the
// offer's email. The caller must verify that link. The buyer's ticket limits apply. If payment for the hold has already
// started, ClaimOffer fails with holdfast.HoldInPayment.
func (c *Client) ClaimOffer(ctx context.Context, event EventRef, offer holdfast.HoldID, buyer holdfast.BuyerID) error {
	_, err := c.submit(ctx, "claim offer", event, &command.ClaimOffer{Hold: offer, Buyer: buyer})
	return err
}

// LeaveWaitlist removes a buyer from the waitlist.
func (c *Client) LeaveWaitlist(ctx context.Context, req BuyerRef) error {
	_, err := c.submit(ctx, "leave waitlist", req.Event,
		&command.LeaveWaitlist{Header: buyerHeader(req.CommandID, req.IdempotencyKey, command.KindLeaveWaitlist, req.Buyer, holdfast.HoldID{}), Buyer: req.Buyer})
	return err
}

// Queue reads an event's queue. It returns an error of kind holdfast.NotFound if the event has no queue.
func (c *Client) Queue(ctx context.Context, event EventRef, opts ...ReadOption) (Queue, error) {
	const op = "get queue"
	l, err := readEvent(ctx, c, op, &event, opts, func(ctx context.Context, conn *grpc.ClientConn, consistency api.Consistency) (*api.QueueState, error) {
		return api.NewQueueClient(conn).Get(ctx, &api.GetQueueRequest{Shard: uint32(event.Shard), Event: uint32(event.ID), Consistency: consistency})
	})
	if err != nil {
		return Queue{}, err
	}
	return queueOf(event, l), nil
}

func queueOf(event EventRef, l *api.QueueState) Queue {
	queue := Queue{Event: event, QueueSummary: *summaryOf(l.GetSummary()), JoinBatches: l.GetJoinBatches(), OpenedMs: l.GetOpenedMs(), FallbackAtMs: l.GetFallbackAtMs(),
		DrawnWithoutBeacon: l.GetDrawnWithoutBeacon(), Rate: l.GetRate(), Target: l.GetTarget(), Busy: float64(l.GetBusyPermille()) / 1000,
		ProviderPerMinute: l.GetProviderPerMinute(), ShowUp: float64(l.GetShowUpPermille()) / 1000, UnitsPerHold: float64(l.GetUnitsPerHoldMilli()) / 1000,
		PaidShare: float64(l.GetConversionPermille()) / 1000, SessionMean: millis(uint64(l.GetSessionMeanMs())), LogPosition: logPositionOf(l.GetLogPosition())}
	copy(queue.Counts[:], l.GetCounts())
	return queue
}

// QueueEntry reads the state of a queue entry. If req.Key and req.Path do not prove ownership of the entry, it returns
// an error of kind holdfast.NotFound.
func (c *Client) QueueEntry(ctx context.Context, req QueueEntryRef, opts ...ReadOption) (QueueEntry, error) {
	path := make([][]byte, len(req.Path))
	for i := range req.Path {
		path[i] = req.Path[i][:]
	}
	event := req.Event
	answer, err := readEvent(ctx, c, "get queue entry", &event, opts, func(ctx context.Context, conn *grpc.ClientConn, consistency api.Consistency) (*api.QueueEntry, error) {
		return api.NewQueueClient(conn).Entry(ctx, &api.QueueEntryRequest{Shard: uint32(event.Shard), Event: uint32(event.ID), Consistency: consistency, Number: uint32(req.Number), Key: req.Key[:], Path: path})
	})
	if err != nil {
		return QueueEntry{}, err
	}
	return QueueEntry{Event: event, Number: holdfast.QueueNumber(answer.GetNumber()), State: holdfast.QueueEntryState(answer.GetState()), Drawn: answer.GetDrawn(),
		Position: holdfast.QueuePosition(answer.GetPosition()), CalledUpTo: holdfast.QueuePosition(answer.GetCalledUpTo()), Ahead: answer.GetAhead(), Until: holdfast.Clock(answer.GetUntilUs()),
		Remaining: millis(answer.GetRemainingMs()), Requeues: int(answer.GetRequeues()), Waitlisted: answer.GetWaitlist(), WaitlistRank: answer.GetWaitlistRank(), LogPosition: logPositionOf(answer.GetLogPosition())}, nil
}

// Visitor reads the session and holds of a buyer. If the buyer has neither, the error is of kind holdfast.NotFound.
func (c *Client) Visitor(ctx context.Context, event EventRef, buyer holdfast.BuyerID, opts ...ReadOption) (Visitor, error) {
	answer, err := readEvent(ctx, c, "get visitor", &event, opts, func(ctx context.Context, conn *grpc.ClientConn, consistency api.Consistency) (*api.QueueVisitor, error) {
		return api.NewQueueClient(conn).Visitor(ctx, &api.VisitorRequest{Shard: uint32(event.Shard), Event: uint32(event.ID), Consistency: consistency, Buyer: buyer[:]})
	})
	if err != nil {
		return Visitor{}, err
	}
	visitor := Visitor{Event: event, Buyer: buyer, Number: holdfast.QueueNumber(answer.GetNumber()), State: holdfast.QueueEntryState(answer.GetState()),
		Position: holdfast.QueuePosition(answer.GetPosition()), Session: holdfast.Clock(answer.GetSessionUs()), SessionLimit: holdfast.Clock(answer.GetSessionLimitUs()),
		SessionRemaining: millis(answer.GetSessionMs()), SessionLimitRemaining: millis(answer.GetSessionLimitMs()), Units: int(answer.GetUnits()), Waitlisted: answer.GetWaitlist(),
		WaitlistRank: answer.GetWaitlistRank(), LogPosition: logPositionOf(answer.GetLogPosition())}
	for _, id := range answer.GetHolds() {
		visitor.Holds = append(visitor.Holds, holdOf(id))
	}
	return visitor, nil
}

// drawRecordBytesMax is the maximum size of the draw's encoded public record: 128 bytes for each JoinBatch command, and
// 64 KiB for the rest.
const drawRecordBytesMax = holdfast.JoinBatchesMax*128 + 64<<10

// DrawRecord downloads the public record of a queue's lottery. Pass it to draw.Verify to check that the lottery was
// fair.
func (c *Client) DrawRecord(ctx context.Context, event EventRef, opts ...ReadOption) (*draw.Record, error) {
	text, err := readEvent(ctx, c, "get draw record", &event, opts, func(ctx context.Context, conn *grpc.ClientConn, consistency api.Consistency) ([]byte, error) {
		request := &api.DrawRecordRequest{Shard: uint32(event.Shard), Event: uint32(event.ID), Consistency: consistency}
		var text []byte
		for part, err := range messages(api.NewQueueClient(conn).DrawRecord(ctx, request)) {
			if err != nil {
				return nil, err
			}
			if text = append(text, part.GetJson()...); len(text) > drawRecordBytesMax {
				return nil, &holdfast.Error{Kind: holdfast.Internal, Message: "the draw record is larger than the maximum"}
			}
		}
		return text, nil
	})
	if err != nil {
		return nil, err
	}
	record := &draw.Record{}
	if err := json.Unmarshal(text, record); err != nil {
		return nil, &holdfast.Error{Kind: holdfast.Internal, Op: "get draw record", Message: "the draw record cannot be decoded", Err: err}
	}
	return record, nil
}

// summaryOf converts a queue summary from its gRPC form. It returns nil for an event without a queue.
func summaryOf(s *api.QueueSummary) *QueueSummary {
	if s == nil {
		return nil
	}
	l := &QueueSummary{State: holdfast.QueueState(s.GetState()), Paused: s.GetPaused(), Joined: s.GetJoined(), CalledUpTo: holdfast.QueuePosition(s.GetCalledUpTo()),
		Tail: holdfast.QueuePosition(s.GetTail()), DrawnEntries: s.GetDrawSize(), FrozenMs: s.GetFrozenMs(), DrawnMs: s.GetDrawnMs(), BeaconRound: s.GetBeaconRound(),
		Sessions: s.GetSessions(), Browsing: s.GetBrowsing(), Called: s.GetCalled(), Ceiling: s.GetCeiling(), Waitlisted: s.GetWaitlist(), Units: countsOf(s.GetUnits()), LimitedBy: holdfast.LimitedBy(s.GetLimitedBy())}
	l.Message = s.GetMessage()
	copy(l.Commitment[:], s.GetCommitment())
	copy(l.Chain[:], s.GetChain())
	copy(l.Seed[:], s.GetSeed())
	return l
}

func millis(ms uint64) time.Duration { return time.Duration(ms) * time.Millisecond }

func holdOf(b []byte) (id holdfast.HoldID) {
	copy(id[:], b)
	return id
}

// LatencyReport is what one frontend measured for one event in the last second.
type LatencyReport struct {
	Event            EventRef
	Frontend         string        // the frontend's name, 1 to 256 bytes
	Holds, Checkouts uint32        // number of hold and checkout requests answered
	Hold, Checkout   time.Duration // 90th percentile latencies, rounded up to milliseconds
	FastestHold      time.Duration // lowest latency of a successful hold so far; 0 if unknown
	OrdersPerMinute  uint32        // order rate that the provider's rate limit allows; 0 if unknown
}

// ReportLatency sends a frontend's response times to the event's leader, which uses them to adjust admission: see
// docs/admission.md. Call it once a second during a sale. A report replaces the frontend's previous one, expires after
// three seconds, and is not written to the log.
func (c *Client) ReportLatency(ctx context.Context, r LatencyReport) error {
	ms := func(d time.Duration) uint32 { return uint32((max(d, 0) + time.Millisecond - 1) / time.Millisecond) }
	event := r.Event
	_, err := readEvent(ctx, c, "report latency", &event, nil, func(ctx context.Context, conn *grpc.ClientConn, _ api.Consistency) (*api.LatencyReported, error) {
		return api.NewQueueClient(conn).ReportLatency(ctx, &api.LatencyReport{Shard: uint32(event.Shard), Event: uint32(event.ID), Frontend: r.Frontend, Holds: r.Holds,
			HoldMs: ms(r.Hold), Checkouts: r.Checkouts, CheckoutMs: ms(r.Checkout), OrdersPerMinute: r.OrdersPerMinute,
			FastestHoldMs: ms(r.FastestHold)})
	})
	return err
}
