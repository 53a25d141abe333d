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
	"github.com/holdfast-db/holdfast/internal/conn"
	"github.com/holdfast-db/holdfast/rpc/api"
)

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

// OpenQueue lets visitors join an event's queue, either now or from the opening time in the queue's rules. It generates
// a random secret for the lottery and publishes its hash. It does nothing if the queue is already open. A queue with an
// opening time does not need this call, because the shard's leader opens it automatically.
func (c *Client) OpenQueue(ctx context.Context, event EventRef) error {
	cmd := &command.OpenQueue{}
	rand.Read(cmd.Secret[:])
	_, err := c.conn().Submit(ctx, "open queue", event, cmd)
	// QueueConflict means that an earlier call opened the queue, with a different secret. That counts as success unless
	// the queue has ended since.
	if errors.Is(err, holdfast.QueueConflict) {
		if now, failed := c.Queue(ctx, event); failed == nil && now.State != holdfast.QueueOver {
			return nil
		}
	}
	return err
}

// Draw runs the lottery that puts the waiting visitors in random order. If the queue's rules name a public randomness
// beacon, pass the beacon's published value as round. A scheduled lottery runs without this call if no beacon is
// configured, or if the beacon's value is overdue.
func (c *Client) Draw(ctx context.Context, event EventRef, round holdfast.BeaconRound) error {
	_, err := c.conn().Submit(ctx, "draw", event, &command.Draw{Beacon: round})
	return err
}

// SetQueue applies a change, such as a pause, to a running queue. For the changes command.QueueCeiling and
// command.QueueRate, the value argument is the new limit.
func (c *Client) SetQueue(ctx context.Context, event EventRef, change command.QueueChange, value uint32) error {
	_, err := c.conn().Submit(ctx, "set queue", event, &command.SetQueue{Change: change, Value: value})
	return err
}

// SetQueueMessage shows one line of text to all waiting visitors, until the current sale phase ends. An empty text
// removes the message. It fails with holdfast.Invalid if text exceeds command.MessageBytesMax, and with
// holdfast.QueueNotOpen if no queue is open.
func (c *Client) SetQueueMessage(ctx context.Context, event EventRef, text string) error {
	const op = "set queue message"
	if len(text) > command.MessageBytesMax {
		return conn.WithOp(op, conn.Invalid("message", "%d bytes, at most %d", len(text), command.MessageBytesMax))
	}
	_, err := c.conn().Submit(ctx, op, event, &command.SetQueue{Change: command.QueueMessage, Message: text})
	return err
}

// Queue reads an event's queue. It returns an error of kind holdfast.NotFound if the event has no queue.
func (c *Client) Queue(ctx context.Context, event EventRef, opts ...ReadOption) (Queue, error) {
	const op = "get queue"
	l, err := conn.ReadEvent(ctx, c.conn(), op, &event, conn.ReadOptions(opts), func(ctx context.Context, cc *grpc.ClientConn, consistency api.Consistency) (*api.QueueState, error) {
		return api.NewQueueClient(cc).Get(ctx, &api.GetQueueRequest{Shard: uint32(event.Shard), Event: uint32(event.ID), Consistency: consistency})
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
		PaidShare: float64(l.GetConversionPermille()) / 1000, SessionMean: millis(uint64(l.GetSessionMeanMs())), LogPosition: conn.LogPositionOf(l.GetLogPosition())}
	copy(queue.Counts[:], l.GetCounts())
	return queue
}

// drawRecordBytesMax is the maximum size of the draw's encoded public record: 128 bytes for each JoinBatch command, and
// 64 KiB for the rest.
const drawRecordBytesMax = holdfast.JoinBatchesMax*128 + 64<<10

// DrawRecord downloads the public record of a queue's lottery. Pass it to draw.Verify to check that the lottery was
// fair.
func (c *Client) DrawRecord(ctx context.Context, event EventRef, opts ...ReadOption) (*draw.Record, error) {
	text, err := conn.ReadEvent(ctx, c.conn(), "get draw record", &event, conn.ReadOptions(opts), func(ctx context.Context, cc *grpc.ClientConn, consistency api.Consistency) ([]byte, error) {
		request := &api.DrawRecordRequest{Shard: uint32(event.Shard), Event: uint32(event.ID), Consistency: consistency}
		var text []byte
		for part, err := range conn.Messages(api.NewQueueClient(cc).DrawRecord(ctx, request)) {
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
