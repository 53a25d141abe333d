package transport

import (
	"sync"
	"time"

	"github.com/hashicorp/raft"
)

// FollowerAcks records how fast followers acknowledge appends. The zero value is ready to use; it is safe for
// concurrent use.
type FollowerAcks struct {
	mu   sync.Mutex
	last map[raft.ServerID]followerAck
}

type followerAck struct {
	sent       time.Time     // when the last append with entries was sent
	took       time.Duration // time until that append was acknowledged
	lastAck    time.Time     // when the last append was acknowledged, with or without entries
	matchIndex uint64        // the follower's last log index as of lastAck
}

// record stores the timing of a successful append to a follower. It ignores heartbeats, which say nothing about the
// follower's log or disk.
func (a *FollowerAcks) record(id raft.ServerID, sent time.Time, args *raft.AppendEntriesRequest, resp *raft.AppendEntriesResponse) {
	// This is the same test by which the Raft library recognizes a heartbeat.
	heartbeat := len(args.Entries) == 0 && args.PrevLogEntry == 0 && args.LeaderCommitIndex == 0
	if heartbeat || !resp.Success {
		return
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.last == nil {
		a.last = map[raft.ServerID]followerAck{}
	}
	one := a.last[id]
	one.matchIndex = max(one.matchIndex, resp.LastLog)
	if one.lastAck = time.Now(); len(args.Entries) > 0 {
		one.sent, one.took = sent, one.lastAck.Sub(sent)
	}
	a.last[id] = one
}

// LastAppend returns when the last append with entries was sent to a follower, and how long its acknowledgement took. Both
// are zero if there was none.
func (a *FollowerAcks) LastAppend(id raft.ServerID) (sent time.Time, took time.Duration) {
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.last[id].sent, a.last[id].took
}

// MatchIndex returns the index of the last log entry that a follower has acknowledged; 0 if it never did.
func (a *FollowerAcks) MatchIndex(id raft.ServerID) uint64 {
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.last[id].matchIndex
}

// LastAck returns when a follower last acknowledged an append; the zero time if it never did.
func (a *FollowerAcks) LastAck(id raft.ServerID) time.Time {
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.last[id].lastAck
}

// Fastest returns how long the fastest follower took to acknowledge its latest append of entries. It returns 0 if no
// follower has acknowledged any entries.
func (a *FollowerAcks) Fastest() (d time.Duration) {
	a.mu.Lock()
	defer a.mu.Unlock()
	for _, one := range a.last {
		if one.took > 0 && (d == 0 || one.took < d) {
			d = one.took
		}
	}
	return d
}
