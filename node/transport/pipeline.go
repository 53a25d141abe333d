package transport

import (
	"sync"

	"github.com/hashicorp/raft"
)

// pipeline wraps the Raft library's append pipeline and closes it when a follower refuses an append. At that point the
// library stops reading answers, so a pending send would block forever. The follower would then get heartbeats but no
// entries, and the group could not be closed (hashicorp/raft#612 describes the symptom).
type pipeline struct {
	raft.AppendPipeline
	muted   func() bool             // reports whether the transport is muted
	onAck   func(raft.AppendFuture) // called for every successful answer
	answers chan raft.AppendFuture  // answers for the Raft library to read; never closed
	closed  chan struct{}           // closed by Close
	once    sync.Once
}

func newPipeline(p raft.AppendPipeline, silent func() bool, ack func(raft.AppendFuture)) *pipeline {
	out := &pipeline{AppendPipeline: p, muted: silent, onAck: ack, answers: make(chan raft.AppendFuture), closed: make(chan struct{})}
	go out.forward()
	return out
}

// forward passes the follower's answers to the Raft library, until an append is refused or the pipeline is closed.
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
