package testcluster

import (
	"context"
	"slices"
	"strings"
	"sync"

	"google.golang.org/grpc"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/query"
	"github.com/holdfast-db/holdfast/rpc"
	"github.com/holdfast-db/holdfast/rpc/api"
)

// This file injects failures between the clients and the real handlers, with gRPC interceptors.

// faults holds the failures that a test has ordered, for all nodes.
type faults struct {
	closed context.Context // ends when the cluster closes
	close  context.CancelFunc

	mu           sync.Mutex
	failures     []*holdfast.Error // errors to return for the next batches, instead of executing them
	drops        int               // number of batches to execute without an answer
	stalls       int               // number of batches to ignore
	stalled      sync.Cond         // signalled when stalls becomes 0
	suspended    []*Suspended      // SuspendNext requests whose batch has not arrived yet
	keyStoreDown map[int]bool      // by node
	watches      context.Context   // ends the running watches
	endWatches   context.CancelFunc
}

func (f *faults) init() {
	f.stalled.L = &f.mu
	f.keyStoreDown = map[int]bool{}
	f.closed, f.close = context.WithCancel(context.Background())
	f.watches, f.endWatches = context.WithCancel(f.closed)
}

func (f *faults) locked(do func()) {
	f.mu.Lock()
	defer f.mu.Unlock()
	do()
}

// FailNext makes the next n batches of commands fail with the given error, without executing them. n=0 cancels an
// earlier FailNext. Concurrent client calls may share a batch, so make calls one at a time to fail exactly n of them.
func (c *Cluster) FailNext(failure *holdfast.Error, n int) {
	f := &c.faults
	f.locked(func() {
		f.failures = append(f.failures, slices.Repeat([]*holdfast.Error{failure}, n)...)
		if n == 0 {
			f.failures = nil
		}
	})
}

// DropReply simulates lost responses. The cluster executes each of the next n batches, but closes the stream instead of
// answering, so the callers cannot know whether their commands were executed.
func (c *Cluster) DropReply(n int) { c.faults.locked(func() { c.faults.drops += n }) }

// Stall makes the cluster ignore the next n batches of commands. They are neither executed nor answered, as if the
// leader were behind a network partition.
func (c *Cluster) Stall(n int) { c.faults.locked(func() { c.faults.stalls += n }) }

// AwaitStalled waits until the cluster has received all the batches that Stall told it to ignore.
func (c *Cluster) AwaitStalled() {
	c.faults.locked(func() {
		for c.faults.stalls > 0 {
			c.faults.stalled.Wait()
		}
	})
}

// EndWatches ends all open streams of changes (see Client.Watch), as a member does when it stops.
func (c *Cluster) EndWatches() {
	f := &c.faults
	f.locked(func() {
		f.endWatches()
		f.watches, f.endWatches = context.WithCancel(f.closed)
	})
}

// SetKeyStoreDown makes a node's store of keys to personal data unavailable to clients, or available again.
func (c *Cluster) SetKeyStoreDown(member int, down bool) {
	c.faults.locked(func() { c.faults.keyStoreDown[member] = down })
}

// Suspended is a batch of commands that the test has paused with SuspendNext. It waits in the cluster until the test
// resumes it.
type Suspended struct {
	shard    holdfast.ShardID
	executed bool
	arrived  chan struct{}
	resumed  context.Context
	resume   context.CancelFunc
}

// SuspendNext pauses the next batch of commands that arrives for a shard. If executed is false, the batch pauses before
// it is executed; if true, between its execution and its answer. Later batches on the same stream wait behind it. The
// batch continues when Resume is called or the cluster closes.
func (c *Cluster) SuspendNext(shard holdfast.ShardID, executed bool) *Suspended {
	s := &Suspended{shard: shard, executed: executed, arrived: make(chan struct{})}
	s.resumed, s.resume = context.WithCancel(c.faults.closed)
	c.faults.locked(func() { c.faults.suspended = append(c.faults.suspended, s) })
	return s
}

// Arrived returns a channel that is closed when the batch of commands reaches the point at which it is paused.
func (s *Suspended) Arrived() <-chan struct{} { return s.arrived }

// Resume lets the paused batch of commands continue. It may be called more than once.
func (s *Suspended) Resume() { s.resume() }

// waitAt blocks until Resume is called, if the test asked for a pause at this point. The argument says whether the
// batch of commands has been executed yet.
func (s *Suspended) waitAt(executed bool) {
	if s != nil && s.executed == executed {
		close(s.arrived)
		<-s.resumed.Done()
	}
}

func unavailable(message string) error {
	return &holdfast.Error{Kind: holdfast.Unavailable, Message: message}
}

// interceptors returns the options that inject the failures into a node's server.
func (f *faults) interceptors(member int) []grpc.ServerOption {
	unary := func(ctx context.Context, req any, info *grpc.UnaryServerInfo, handle grpc.UnaryHandler) (any, error) {
		down := false
		f.locked(func() { down = f.keyStoreDown[member] })
		if down && strings.Contains(info.FullMethod, ".Persons/") {
			return nil, unavailable("the test has made this node's keys unavailable")
		}
		return handle(ctx, req)
	}
	stream := func(srv any, stream grpc.ServerStream, info *grpc.StreamServerInfo, handle grpc.StreamHandler) error {
		switch {
		case info.FullMethod == api.Claims_Stream_FullMethodName:
			return handle(srv, &batchStream{ServerStream: stream, faults: f, paused: map[uint64]*Suspended{}})
		case info.FullMethod == api.Reads_Stream_FullMethodName:
			ctx, cancel := context.WithCancel(stream.Context())
			defer cancel()
			s := &watchStream{ServerStream: stream, ctx: ctx, cancel: cancel}
			f.locked(func() { s.watches = f.watches })
			err := handle(srv, s)
			if !s.isWatch || s.watches.Err() == nil {
				return err
			}
			return unavailable("the test ended the watch")
		}
		return handle(srv, stream)
	}
	return []grpc.ServerOption{grpc.ChainUnaryInterceptor(unary), grpc.ChainStreamInterceptor(stream)}
}

// watchStream is the stream of a read. If the read is a watch, the stream ends when the context `watches` does.
type watchStream struct {
	grpc.ServerStream
	ctx, watches context.Context
	cancel       context.CancelFunc
	isWatch      bool
}

func (s *watchStream) Context() context.Context { return s.ctx }

func (s *watchStream) RecvMsg(m any) error {
	err := s.ServerStream.RecvMsg(m)
	s.isWatch = m.(*api.ReadRequest).GetRead() == query.Watch.Row.Name
	if s.isWatch {
		stop := context.AfterFunc(s.watches, s.cancel)
		context.AfterFunc(s.ctx, func() { stop() })
	}
	return err
}

// batchStream is a stream of batches and their results. The server receives and sends in two goroutines.
type batchStream struct {
	grpc.ServerStream
	faults  *faults
	paused  map[uint64]*Suspended // by the batch's number; guarded by faults.mu
	last    *Suspended            // the pause of the previous batch, if it has one
	sending sync.Mutex
}

// RecvMsg returns the next batch that the node is to execute.
func (s *batchStream) RecvMsg(m any) error {
	f := s.faults
	b := m.(*api.Batch)
	for {
		if s.last != nil {
			<-s.last.resumed.Done()
		}
		if err := s.ServerStream.RecvMsg(b); err != nil {
			return err
		}
		s.last = nil
		f.locked(func() {
			i := slices.IndexFunc(f.suspended, func(p *Suspended) bool { return uint32(p.shard) == b.GetShard() })
			if i >= 0 {
				s.last = f.suspended[i]
				s.paused[b.GetNumber()] = f.suspended[i]
				f.suspended = slices.Delete(f.suspended, i, i+1)
			}
		})
		s.last.waitAt(false)
		var failure *holdfast.Error
		ignore := false
		f.locked(func() {
			if ignore = f.stalls > 0; ignore {
				f.stalls--
				f.stalled.Broadcast()
			} else if len(f.failures) > 0 {
				failure = f.failures[0]
				f.failures = f.failures[1:]
			}
		})
		if failure != nil {
			if err := s.SendMsg(rpc.BatchResult(b, holdfast.LogPosition{}, nil, failure)); err != nil {
				return err
			}
		} else if !ignore {
			return nil
		}
	}
}

// SendMsg sends the result of a batch.
func (s *batchStream) SendMsg(m any) error {
	f := s.faults
	result := m.(*api.BatchResult)
	var pause *Suspended
	drop := false
	f.locked(func() {
		pause = s.paused[result.GetNumber()]
		if drop = f.drops > 0 && result.GetFailure() == nil; drop {
			f.drops--
		}
	})
	pause.waitAt(true)
	if drop {
		return unavailable("the test cut the connection")
	}
	s.sending.Lock()
	defer s.sending.Unlock()
	return s.ServerStream.SendMsg(result)
}
