package transport

import (
	"sync"

	"github.com/hashicorp/raft"
)

// pipeline closes itself after the first answer that makes the Raft library stop reading. The library's own pipeline
// does not: a pending send then waits forever, and with it the goroutine that replicates to that follower. Heartbeats
// continue, so the fault stays hidden: the follower receives no entries while this node leads, and the group cannot be
// closed (hashicorp/raft#612 describes the symptom).
type pipeline struct {
	raft.AppendPipeline
	muted   func() bool             // reports whether the transport is muted
	onAck   func(raft.AppendFuture) // called for every successful answer
	answers chan raft.AppendFuture  // never closed
	closed  chan struct{}           // closed by Close
	once    sync.Once
}

func newPipeline(p raft.AppendPipeline, silent func() bool, ack func(raft.AppendFuture)) *pipeline {
	out := &pipeline{AppendPipeline: p, muted: silent, onAck: ack, answers: make(chan raft.AppendFuture), closed: make(chan struct{})}
	go out.forward()
	return out
}

// forward passes answers on until a refusal or until Close.
func (p *pipeline) forward() {
	for {
		select {
		case answer := <-p.AppendPipeline.Consumer():
			if answer.Error() == nil {
				p.onAck(answer)
			}
			select {
			case p.answers <- answer:
			case <-p.closed:
				return
			}
			if r := answer.Response(); !r.Success || r.Term > answer.Request().Term {
				p.AppendPipeline.Close() // pending sends fail now, and the library falls back to single requests
				return
			}
		case <-p.closed:
			return
		}
	}
}

func (p *pipeline) AppendEntries(args *raft.AppendEntriesRequest, resp *raft.AppendEntriesResponse) (raft.AppendFuture, error) {
	if p.muted() {
		return nil, errMuted
	}
	return p.AppendPipeline.AppendEntries(args, resp)
}

func (p *pipeline) Consumer() <-chan raft.AppendFuture { return p.answers }

func (p *pipeline) Close() error {
	p.once.Do(func() { close(p.closed) })
	return p.AppendPipeline.Close()
}
