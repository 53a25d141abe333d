package sim

import (
	"context"
	"errors"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/holdfast-db/holdfast/fsm"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/node"
)

// This file simulates the network calls from a client to a node. Calls have a short delay and fail if the node dies.

var (
	// errRefused means that the node was not reached.
	errRefused = errors.New("sim: connection refused")
	// errLost means that a request got no answer. The node may have carried it out anyway.
	errLost = errors.New("sim: the connection was lost, or it took too long")
)

const (
	networkDelayMax = 2 * time.Millisecond // maximum one-way delay of a call
	// requestTimeout is how long a simulated client waits for the answer to one request.
	requestTimeout = time.Second
)

func sleepNetworkDelay() { time.Sleep(rand.N(networkDelayMax)) }

// request simulates a remote call by running the callback on node i. A paused node runs the callback after resuming,
// even if the caller has given up, so commands can arrive late or twice. The callback must return when ctx ends or the
// node is closed.
func request[T any](c *Cluster, i int, do func(ctx context.Context, n *node.Node) T) (answer T, err error) {
	proc := c.process(i)
	sleepNetworkDelay()
	if proc == nil {
		return answer, errRefused
	}
	ctx, cancel := context.WithTimeout(context.Background(), requestTimeout)
	done := make(chan T, 1)
	go func() {
		defer cancel()
		if !c.awaitUnpaused(proc) {
			return
		}
		got := do(ctx, proc.Node)
		if c.awaitUnpaused(proc) {
			done <- got
		}
	}()
	select {
	case answer = <-done:
		sleepNetworkDelay()
		return answer, nil
	case <-proc.stopRequested:
	case <-ctx.Done():
		select {
		case answer = <-done:
			return answer, nil
		default:
		}
	}
	return answer, errLost
}

// awaitUnpaused blocks while the process is paused, and then reports whether the process is still alive.
func (c *Cluster) awaitUnpaused(proc *nodeProcess) bool {
	c.mu.Lock()
	paused := proc.paused
	c.mu.Unlock()
	if paused != nil {
		select {
		case <-paused:
		case <-proc.stopRequested:
		}
	}
	select {
	case <-proc.stopRequested:
		return false
	default:
		return true
	}
}

// Submit sends a batch of commands to node i, as package rpc would.
func (c *Cluster) Submit(i int, b node.Batch) node.Reply {
	r, err := request(c, i, func(_ context.Context, n *node.Node) node.Reply {
		b.Commands = slices.Clone(b.Commands) // copy, because the node keeps the slice and the caller may resend it
		reply := make(chan node.Reply, 1)
		b.Done = func(r node.Reply) { reply <- r }
		n.Submit(b)
		return <-reply
	})
	if err != nil {
		return node.Reply{Err: err}
	}
	return r
}

// submitFromClient sends a batch of commands to node i. A test can inject a bug here by setting Sabotage.Submit.
func (c *Cluster) submitFromClient(i int, b node.Batch) node.Reply {
	if c.sabotage.Submit != nil {
		return c.sabotage.Submit(c, i, b)
	}
	return c.Submit(i, b)
}

// seats reads the states of all seats from a node.
func (c *Cluster) seats(
	i int, event holdfast.EventID, stale bool,
) (states []holdfast.SeatState, at holdfast.LogPosition, err error) {
	type answer struct {
		states []holdfast.SeatState
		at     holdfast.LogPosition
		err    error
	}
	a, err := request(c, i, func(ctx context.Context, n *node.Node) (a answer) {
		var view *fsm.StateView
		view, a.at, a.err = n.StateView(ctx, Shard, stale || c.sabotage.StaleReads != nil && c.sabotage.StaleReads(n))
		if a.err == nil {
			defer view.Release()
			a.states, _, _ = view.Seats(event)
		}
		return a
	})
	if err == nil {
		err = a.err
	}
	return a.states, a.at, err
}
