package transport

import "github.com/hashicorp/raft"

// This file lets a follower that has fallen behind catch up by bytes. The Raft library limits an append by its number of entries,
// which must be small enough for the largest ones, and waits for each answer. So a far follower would get a few small entries in each
// round trip.

const (
	// catchUpBytesMax is the size up to which an append is filled. It takes a quarter of a second on a link of 8 Mbit/s.
	catchUpBytesMax = 256 << 10
	// entryOverheadBytes is about what an entry needs in a message besides its data.
	entryOverheadBytes = 100
)

// fillAppend adds the next committed entries of a log to an append, up to catchUpBytesMax. Committed entries never change, so that
// is safe even if this node no longer leads. The library takes the follower's next index from the request after it has been
// answered (hashicorp/raft v1.7.3, updateLastAppended).
func fillAppend(r *raft.AppendEntriesRequest, log raft.LogStore) {
	if len(r.Entries) == 0 {
		return
	}
	bytes := 0
	for _, entry := range r.Entries {
		bytes += len(entry.Data) + entryOverheadBytes
	}
	for index := r.Entries[len(r.Entries)-1].Index + 1; index <= r.LeaderCommitIndex && bytes < catchUpBytesMax; index++ {
		entry := new(raft.Log)
		if log.GetLog(index, entry) != nil { // the library meets the same error with its next append
			return
		}
		bytes += len(entry.Data) + entryOverheadBytes
		if bytes <= catchUpBytesMax {
			r.Entries = append(r.Entries, entry)
		}
	}
}
