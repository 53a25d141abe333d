package node

import (
	"context"
	"fmt"
	"slices"
	"sync"

	"github.com/hashicorp/raft"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// This file computes the state hashes with which replicas are compared.

// stateHashesMax is the number of recent state hashes that are kept for "holdfast cluster verify".
const stateHashesMax = 16

// stateHashes stores the results of the most recent HashState commands. Each such command makes all replicas hash their
// state, so that the replicas can be compared.
type stateHashes struct {
	mu        sync.Mutex
	hashes    []*stateHash    // ordered by index
	computing *sync.WaitGroup // counts the goroutines that compute hashes

	// The last entry of the log when the node started. They are set before Raft starts.
	startIndex, startTerm uint64
}

type stateHash struct {
	index uint64
	done  chan struct{} // closed when sum is set
	sum   [32]byte
}

// noteStart remembers where the log ends. If that cannot be read, Raft reports it, and every request is hashed.
func (s *stateHashes) noteStart(log raft.LogStore) {
	var last raft.Log
	if index, err := log.LastIndex(); err == nil && index > 0 && log.GetLog(index, &last) == nil {
		s.startIndex = last.Index
		s.startTerm = last.Term
	}
}

// isFromBeforeStart reports whether an entry is only replayed, so that its sender no longer waits for this node's hash. An
// entry that replaces an uncommitted one has a later term.
func (s *stateHashes) isFromBeforeStart(l *raft.Log) bool {
	return l.Index <= s.startIndex && l.Term <= s.startTerm
}

// compute hashes the given state in a new goroutine. If too many hashes are still being computed, it does nothing, and
// the client has to request the hash again.
func (s *stateHashes) compute(index uint64, view stateView) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if len(s.hashes) == stateHashesMax {
		if !isClosed(s.hashes[0].done) {
			view.Release()
			return
		}
		s.hashes = slices.Delete(s.hashes, 0, 1)
	}
	hash := &stateHash{index: index, done: make(chan struct{})}
	s.hashes = append(s.hashes, hash)
	s.computing.Go(func() {
		defer close(hash.done)
		defer view.Release()
		hash.sum = view.Digest()
	})
}

// at returns the hash for a log index, or nil if there is none. The hash may not be finished yet.
func (s *stateHashes) at(index uint64) *stateHash {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, hash := range s.hashes {
		if hash.index == index {
			return hash
		}
	}
	return nil
}

// Digest returns the state hash that this node computed for the HashState command at the given log index, waiting until
// it is ready. Only recent hashes are kept, and none across a restart. If this one is missing, Digest returns an error of
// kind NotFound, and the caller should submit HashState again.
func (n *Node) Digest(ctx context.Context, shard holdfast.ShardID, index uint64) ([32]byte, error) {
	g, err := n.group(shard)
	if err != nil {
		return [32]byte{}, err
	}
	if err := g.awaitApplied(ctx, index); err != nil {
		return [32]byte{}, err
	}
	hash := g.applier.stateHashes.at(index)
	if hash == nil {
		return [32]byte{}, &holdfast.Error{Kind: holdfast.NotFound, Op: "digest", Shard: shard,
			Message: fmt.Sprintf("this node has no state hash at log entry %d: repeat the verification", index)}
	}
	select {
	case <-hash.done:
		return hash.sum, nil
	case <-ctx.Done():
		return [32]byte{}, &holdfast.Error{
			Kind:    holdfast.Unavailable,
			Op:      "digest",
			Shard:   shard,
			Message: "the state is still being hashed",
			Err:     ctx.Err(),
		}
	}
}
