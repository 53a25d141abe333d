package plumbing

import (
	"context"
	"time"

	"google.golang.org/grpc"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/fsm/draw"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/command"
	"github.com/holdfast-db/holdfast/internal/conn"
	"github.com/holdfast-db/holdfast/rpc/api"
)

// QueueEntryRef identifies a visitor's entry in an event's queue, and proves that the caller owns it. Key is the
// visitor's secret. Visitors join in batches, and Path is the Merkle proof that Key was in this entry's batch (see
// package draw).
type QueueEntryRef struct {
	CommandID holdfast.CommandID // optional, for retries: see HoldRequest.CommandID; ignored by reads
	// IdempotencyKey optionally makes retries safe (see HoldRequest). Only LeaveQueue and JoinWaitlist use it.
	IdempotencyKey string
	Event          holdfast.EventRef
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
	Event     holdfast.EventRef
	Count     int // 1 to holdfast.JoinBatchEntriesMax
	Root      draw.Hash
}

// QueueEntry is the state of one queue entry.
type QueueEntry struct {
	Event        holdfast.EventRef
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
	Event    holdfast.EventRef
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

// JoinBatch adds visitors to a queue. They get consecutive queue numbers, in the order of their keys in the Merkle
// tree. JoinBatch returns the first of these numbers.
func (c Client) JoinBatch(ctx context.Context, req JoinBatchRequest) (holdfast.QueueNumber, holdfast.LogPosition, error) {
	const op = "join batch"
	if req.Count < 1 || req.Count > holdfast.JoinBatchEntriesMax {
		return 0, holdfast.LogPosition{}, conn.WithOp(op, conn.Invalid("count", "%d entries; a batch has 1 to %d", req.Count, holdfast.JoinBatchEntriesMax))
	}
	result, err := c.conn().Submit(ctx, op, req.Event, &command.JoinBatch{Header: command.Header{ID: req.CommandID}, Count: uint16(req.Count), Root: req.Root})
	return result.QueueNumber, result.LogPosition, err
}

// JoinOnce adds between 1 and holdfast.JoinLeavesMax visitors to a queue, and returns the queue entry for each
// visitor's key. Passing the same key again returns the same entry, so the call is always safe to repeat. Unlike
// JoinBatch, it uses memory on the shard for each visitor: see holdfast.ListedJoinsMax.
func (c Client) JoinOnce(ctx context.Context, event holdfast.EventRef, keys ...holdfast.QueueKey) ([]command.JoinedEntry, error) {
	const op = "join once"
	if len(keys) < 1 || len(keys) > holdfast.JoinLeavesMax {
		return nil, conn.WithOp(op, conn.Invalid("keys", "%d keys; a call takes 1 to %d", len(keys), holdfast.JoinLeavesMax))
	}
	event, err := c.conn().Resolve(ctx, event)
	if err != nil {
		return nil, conn.WithOp(op, err)
	}
	leaves := make([]draw.Hash, len(keys))
	for i, key := range keys {
		leaves[i] = draw.Leaf(event.ID, key)
	}
	result, err := c.conn().Submit(ctx, op, event, &command.JoinBatch{Leaves: leaves})
	if err == nil && len(result.Entries) != len(keys) {
		err = &holdfast.Error{Kind: holdfast.Unknown, Op: op, Shard: event.Shard, Message: "a new queue has opened meanwhile; repeat the request"}
	}
	return result.Entries, err
}

// StartSession starts the shopping session of a visitor whose turn has come. Repeating the call during the session
// returns the same EntryStatus. If it is not yet the visitor's turn, the call is refused with holdfast.TurnPending and
// returns the current position.
func (c Client) StartSession(ctx context.Context, req QueueEntryRef) (holdfast.EntryStatus, error) {
	result, err := c.conn().Submit(ctx, "start session", req.Event, &command.StartSession{Header: command.Header{ID: req.CommandID}, Proof: req.proof()})
	return result.EntryStatus(), err
}

// LeaveQueue removes a visitor from the queue, and ends their shopping session if they have one.
func (c Client) LeaveQueue(ctx context.Context, req QueueEntryRef) error {
	_, err := c.conn().Submit(ctx, "leave queue", req.Event, &command.LeaveQueue{Header: conn.BuyerHeader(req.CommandID, req.IdempotencyKey, command.KindFor[command.LeaveQueue](), req.Key.Buyer(), holdfast.HoldID{}), Proof: req.proof()})
	return err
}

// QueueEntry reads the state of a queue entry. If req.Key and req.Path do not prove ownership of the entry, it returns
// an error of kind holdfast.NotFound.
func (c Client) QueueEntry(ctx context.Context, req QueueEntryRef, opts ...client.ReadOption) (QueueEntry, error) {
	path := make([][]byte, len(req.Path))
	for i := range req.Path {
		path[i] = req.Path[i][:]
	}
	event := req.Event
	answer, err := conn.ReadEvent(ctx, c.conn(), "get queue entry", &event, conn.ReadOptions(opts), func(ctx context.Context, cc *grpc.ClientConn, consistency api.Consistency) (*api.QueueEntry, error) {
		return api.NewQueueClient(cc).Entry(ctx, &api.QueueEntryRequest{Shard: uint32(event.Shard), Event: uint32(event.ID), Consistency: consistency, Number: uint32(req.Number), Key: req.Key[:], Path: path})
	})
	if err != nil {
		return QueueEntry{}, err
	}
	return QueueEntry{Event: event, Number: holdfast.QueueNumber(answer.GetNumber()), State: holdfast.QueueEntryState(answer.GetState()), Drawn: answer.GetDrawn(),
		Position: holdfast.QueuePosition(answer.GetPosition()), CalledUpTo: holdfast.QueuePosition(answer.GetCalledUpTo()), Ahead: answer.GetAhead(), Until: holdfast.Clock(answer.GetUntilUs()),
		Remaining: millis(answer.GetRemainingMs()), Requeues: int(answer.GetRequeues()), Waitlisted: answer.GetWaitlist(), WaitlistRank: answer.GetWaitlistRank(), LogPosition: conn.LogPositionOf(answer.GetLogPosition())}, nil
}

// Visitor reads the session and holds of a buyer. If the buyer has neither, the error is of kind holdfast.NotFound.
func (c Client) Visitor(ctx context.Context, event holdfast.EventRef, buyer holdfast.BuyerID, opts ...client.ReadOption) (Visitor, error) {
	answer, err := conn.ReadEvent(ctx, c.conn(), "get visitor", &event, conn.ReadOptions(opts), func(ctx context.Context, cc *grpc.ClientConn, consistency api.Consistency) (*api.QueueVisitor, error) {
		return api.NewQueueClient(cc).Visitor(ctx, &api.VisitorRequest{Shard: uint32(event.Shard), Event: uint32(event.ID), Consistency: consistency, Buyer: buyer[:]})
	})
	if err != nil {
		return Visitor{}, err
	}
	visitor := Visitor{Event: event, Buyer: buyer, Number: holdfast.QueueNumber(answer.GetNumber()), State: holdfast.QueueEntryState(answer.GetState()),
		Position: holdfast.QueuePosition(answer.GetPosition()), Session: holdfast.Clock(answer.GetSessionUs()), SessionLimit: holdfast.Clock(answer.GetSessionLimitUs()),
		SessionRemaining: millis(answer.GetSessionMs()), SessionLimitRemaining: millis(answer.GetSessionLimitMs()), Units: int(answer.GetUnits()), Waitlisted: answer.GetWaitlist(),
		WaitlistRank: answer.GetWaitlistRank(), LogPosition: conn.LogPositionOf(answer.GetLogPosition())}
	for _, id := range answer.GetHolds() {
		visitor.Holds = append(visitor.Holds, holdOf(id))
	}
	return visitor, nil
}

func holdOf(b []byte) (id holdfast.HoldID) {
	copy(id[:], b)
	return id
}

func millis(ms uint64) time.Duration { return time.Duration(ms) * time.Millisecond }
