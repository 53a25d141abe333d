package transport

import (
	"sync"
	"time"

	"github.com/hashicorp/raft"

	"github.com/holdfast-db/holdfast/internal/process/timing"
)

// This file keeps an idle leader quiet. The Raft library sends each follower up to ten heartbeats per election timeout,
// each at a time of its own, and repeats the commit index for ever. Neither has a setting, and each message wakes two
// processes.

// isHeartbeat recognizes a heartbeat in the same way as the Raft library does.
func isHeartbeat(r *raft.AppendEntriesRequest) bool {
	return len(r.Entries) == 0 && r.PrevLogEntry == 0 && r.LeaderCommitIndex == 0
}

// heartbeatPacer allows each follower one heartbeat per interval. The intervals begin at multiples of their length, so
// a node wakes once for the heartbeats of all its shards. The zero value is ready to use; it is safe for concurrent use.
type heartbeatPacer struct {
	mu   sync.Mutex
	next map[raft.ServerID]time.Time
}

// await returns when the follower's next heartbeat is due, or when closed is closed.
func (p *heartbeatPacer) await(id raft.ServerID, interval time.Duration, closed <-chan struct{}) {
	p.mu.Lock()
	wait := time.Until(p.next[id])
	p.mu.Unlock()
	if wait > 0 {
		select {
		case <-time.After(wait):
		case <-closed:
		}
	}
	now := time.Now()
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.next == nil {
		p.next = map[raft.ServerID]time.Time{}
	}
	p.next[id] = now.Add(interval - timing.SinceMultiple(now, interval))
}

// repeatFilter recognizes appends that tell a follower nothing new. It is not safe for concurrent use.
type repeatFilter struct {
	interval time.Duration // a repeat is still sent this often, to notice a broken connection or a stuck follower

	term, lastIndex, commitIndex uint64 // of the last append that was sent
	sentAt                       time.Time
}

// skip reports whether r need not be sent. Otherwise it counts as sent.
func (f *repeatFilter) skip(r *raft.AppendEntriesRequest) bool {
	if len(r.Entries) == 0 && r.Term == f.term && r.PrevLogEntry == f.lastIndex &&
		r.LeaderCommitIndex == f.commitIndex && time.Since(f.sentAt) < f.interval {
		return true
	}
	f.term = r.Term
	f.lastIndex = r.PrevLogEntry
	f.commitIndex = r.LeaderCommitIndex
	f.sentAt = time.Now()
	return false
}
