package clienttest

import (
	"slices"
	"sync"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// Suspended is a batch of commands that the test has paused with SuspendNext. It waits in the cluster until the test
// resumes it.
type Suspended struct {
	shard    holdfast.ShardID
	executed bool
	arrived  chan struct{}
	resumed  chan struct{}
	resume   func()
}

// SuspendNext pauses the next batch of commands that arrives for a shard. If the second argument is false, the batch
// pauses before it is executed; if true, between its execution and its answer. Later batches on the same stream wait
// behind it. The batch continues when Resume is called or the test ends.
func (c *Cluster) SuspendNext(shard holdfast.ShardID, executed bool) *Suspended {
	s := &Suspended{shard: shard, executed: executed, arrived: make(chan struct{}), resumed: make(chan struct{})}
	s.resume = sync.OnceFunc(func() { close(s.resumed) })
	c.tb.Cleanup(s.resume)
	c.mu.Lock()
	defer c.mu.Unlock()
	c.suspended = append(c.suspended, s)
	return s
}

// Arrived returns a channel that is closed when the batch of commands reaches the point at which it is paused.
func (s *Suspended) Arrived() <-chan struct{} { return s.arrived }

// Resume lets the paused batch of commands continue. It may be called more than once.
func (s *Suspended) Resume() { s.resume() }

// takeSuspended removes and returns the oldest pending SuspendNext request for the shard, or nil if there is none.
func (c *Cluster) takeSuspended(shard holdfast.ShardID) *Suspended {
	c.mu.Lock()
	defer c.mu.Unlock()
	for i, s := range c.suspended {
		if s.shard == shard {
			c.suspended = slices.Delete(c.suspended, i, i+1)
			return s
		}
	}
	return nil
}

// waitAt blocks until Resume is called, if the test asked for a pause at this point. The argument says whether the
// batch of commands has been executed yet.
func (s *Suspended) waitAt(executed bool) {
	if s != nil && s.executed == executed {
		close(s.arrived)
		<-s.resumed
	}
}
