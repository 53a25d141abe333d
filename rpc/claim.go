package rpc

import (
	"context"
	"errors"
	"io"
	"time"

	"google.golang.org/grpc"

	"github.com/holdfast-db/holdfast"
	"github.com/holdfast-db/holdfast/access"
	"github.com/holdfast-db/holdfast/fsm/command"
	"github.com/holdfast-db/holdfast/node"
	"github.com/holdfast-db/holdfast/rpc/api"
	"github.com/holdfast-db/holdfast/rpc/convert"
	"github.com/holdfast-db/holdfast/tracing"
)

// claims implements the Claims service: it passes commands to the node's shards.
type claims struct {
	api.UnimplementedClaimsServer
	*Server
}

// batchTimeoutDefault is how long a batch may wait to be put into a log entry, if the client sets no timeout.
const batchTimeoutDefault = 10 * time.Second

func (c *claims) Submit(ctx context.Context, b *api.Batch) (*api.BatchResult, error) {
	replies := make(chan node.Reply, 1)
	var d command.Decoder
	if err := c.submitToNode(ctx, &d, b, func(r node.Reply) { replies <- r }); err != nil {
		return nil, err
	}
	select {
	case r := <-replies:
		if r.Err != nil {
			return nil, r.Err
		}
		return convert.BatchResult(b, r.LogPosition, r.Results, nil), nil
	case <-ctx.Done():
		return nil, &holdfast.Error{Kind: holdfast.Unknown, Shard: holdfast.ShardID(b.GetShard()), Message: "the server did not answer in time", Err: ctx.Err()}
	}
}

// submitToNode checks a batch and passes it to the node. Unless it returns an error, done is called once. done must not
// block.
func (c *claims) submitToNode(ctx context.Context, d *command.Decoder, b *api.Batch, done func(node.Reply)) error {
	opened, err := convert.CheckBatch(d, b)
	if err != nil {
		return err
	}
	author := access.LocalAuthor
	if caller, ok := callerOf(ctx); ok {
		organizationOf := func(event holdfast.EventID) (string, error) { return c.organizationOf(ctx, event) }
		if err := access.CheckBatch(caller, d, b.GetCommands(), organizationOf); err != nil {
			return err
		}
		author = caller.String()
		// Commands of the kinds that buyers send are logged without an author. But if a staff user sends one that is
		// audited, such as MailOrder, clear Buyers so that the audit log names the user.
		opened.AllFromBuyers = opened.AllFromBuyers && !(opened.AnyAudited && caller.IsStaff())
	}
	if opened.AllFromBuyers {
		author = ""
	}
	wait := batchTimeoutDefault
	if ms := b.GetTimeoutMs(); ms > 0 {
		wait = min(time.Duration(ms)*time.Millisecond, callDurationMax)
	}
	if c.tracer != nil && len(b.GetTraces()) > 0 {
		answer, received := done, time.Now()
		done = func(r node.Reply) {
			c.tracer.Committed(b.GetTraces(), tracing.Commit{Received: received, Replicate: r.ReplicateTime, Apply: r.ApplyTime, At: r.LogPosition, Err: r.Err})
			answer(r)
		}
	}
	c.node.Submit(node.Batch{Shard: holdfast.ShardID(b.GetShard()), Commands: b.GetCommands(), Count: opened.Count, Priority: opened.AllPriority, Author: author,
		Deadline: time.Now().Add(wait), Done: done})
	return nil
}

// Stream receives batches in a second goroutine and sends their results in this one.
func (c *claims) Stream(stream grpc.BidiStreamingServer[api.Batch, api.BatchResult]) error {
	f := &batchStream{claims: c, stream: stream, unanswered: make(chan struct{}, unansweredBatchesMax), results: make(chan *api.BatchResult, unansweredBatchesMax), receiveErr: make(chan error, 1)}
	go func() { f.receiveErr <- f.receive() }()
	received, closing := f.receiveErr, c.closing.Done()
	var last error
	for {
		select {
		case r := <-f.results:
			if err := stream.Send(r); err != nil {
				return err
			}
			<-f.unanswered
		case last = <-received:
			received = nil
		case <-closing:
			closing, last = nil, errClosing
		case <-stream.Context().Done():
			return stream.Context().Err()
		}
		// If the client has finished sending or the server is closing, return once every accepted batch is answered.
		if (received == nil || closing == nil) && len(f.unanswered) == 0 {
			return last
		}
	}
}

// batchStream is the state of one stream of batches.
type batchStream struct {
	*claims
	stream     grpc.BidiStreamingServer[api.Batch, api.BatchResult]
	unanswered chan struct{}         // holds one token for each batch that was accepted and not answered
	results    chan *api.BatchResult // has room for every accepted batch, so that sending to it never blocks
	receiveErr chan error            // capacity 1: the error that receive returned
}

// receive passes batches to the node until the client closes its side or the stream ends.
func (f *batchStream) receive() error {
	var d command.Decoder
	for {
		b, err := f.stream.Recv()
		if errors.Is(err, io.EOF) {
			return nil
		} else if err != nil {
			return err
		}
		select {
		case f.unanswered <- struct{}{}:
		case <-f.stream.Context().Done():
			return f.stream.Context().Err()
		}
		if f.closing.Err() != nil {
			err = errClosing
		} else {
			err = f.submitToNode(f.stream.Context(), &d, b, func(r node.Reply) { f.results <- convert.BatchResult(b, r.LogPosition, r.Results, r.Err) })
		}
		if err != nil {
			f.results <- convert.BatchResult(b, holdfast.LogPosition{}, nil, err)
		}
	}
}
