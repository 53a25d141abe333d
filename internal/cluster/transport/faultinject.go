package transport

import (
	"time"

	"github.com/hashicorp/raft"
)

// assumeAckAfter is how long assumeAck waits for an answer.
const assumeAckAfter = 50 * time.Millisecond

// assumeAck is a deliberate bug that the fault tests must detect. It sends entries to a follower, and falsely reports
// success if the follower does not answer in time.
func assumeAck(
	t *RaftTransport,
	id raft.ServerID,
	address raft.ServerAddress,
	args *raft.AppendEntriesRequest,
	resp *raft.AppendEntriesResponse,
) error {
	sent, got, answered := *args, raft.AppendEntriesResponse{}, make(chan error, 1)
	go func() { answered <- t.NetworkTransport.AppendEntries(id, t.dialAddress(id, address), &sent, &got) }()
	select {
	case err := <-answered:
		*resp = got
		return err
	case <-time.After(assumeAckAfter):
		*resp = raft.AppendEntriesResponse{
			Term:    args.Term,
			LastLog: args.PrevLogEntry + uint64(len(args.Entries)),
			Success: true,
		}
		return nil
	}
}
