package transport

import (
	"sync"
	"time"

	"github.com/hashicorp/raft"
)

// FollowerAcks records, for each follower, how quickly it acknowledged log appends and up to which index. A leader uses
// it to find nodes that could take over leadership. The zero value is ready to use; it is safe for concurrent use.
type FollowerAcks struct {
	mu   sync.Mutex
	last map[raft.ServerID]FollowerAck
}

// FollowerAck describes the latest acknowledgements of one follower.
type FollowerAck struct {
	SentAt     time.Time     // when the last append was sent that made the follower's log longer
	Term       uint64        // the leader's term in that append
	Took       time.Duration // time until that append was acknowledged
	LastAckAt  time.Time     // when the last append was acknowledged, with or without entries
	MatchIndex uint64        // the follower's last log index as of LastAckAt
}

// record stores the timing of a successful append to a follower. It ignores heartbeats, which say nothing about the
// follower's log or disk.
func (a *FollowerAcks) record(
	id raft.ServerID, sent time.Time, args *raft.AppendEntriesRequest, resp *raft.AppendEntriesResponse,
) {
	if isHeartbeat(args) || !resp.Success {
		return
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.last == nil {
		a.last = map[raft.ServerID]FollowerAck{}
	}
	ack := a.last[id]
	ack.MatchIndex = max(ack.MatchIndex, resp.LastLog)
	ack.LastAckAt = time.Now()
	// LastLog is from before the append. A follower acknowledges entries that it has already without using its disk.
	if args.PrevLogEntry+uint64(len(args.Entries)) > resp.LastLog {
		ack.SentAt = sent
		ack.Term = args.Term
		ack.Took = ack.LastAckAt.Sub(sent)
	}
	a.last[id] = ack
}

// Of returns a follower's latest acknowledgements, or the zero value if there were none.
func (a *FollowerAcks) Of(id raft.ServerID) FollowerAck {
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.last[id]
}

// Fastest returns how long the fastest follower took to acknowledge its latest append of entries. It returns 0 if no
// follower has acknowledged any entries.
func (a *FollowerAcks) Fastest() (d time.Duration) {
	a.mu.Lock()
	defer a.mu.Unlock()
	for _, ack := range a.last {
		if ack.Took > 0 && (d == 0 || ack.Took < d) {
			d = ack.Took
		}
	}
	return d
}
