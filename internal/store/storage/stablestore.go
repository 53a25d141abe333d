package storage

import (
	"encoding/binary"
	"errors"
	"fmt"
	"runtime"
	"sync/atomic"

	"github.com/hashicorp/raft"

	"github.com/holdfast-db/holdfast/internal/store/disk"
)

// stableStore stores Raft's current term and vote, and makes saving a vote atomic.
//
// The library writes a vote's term and its candidate in two calls. A crash in between would leave the new term paired
// with the candidate of an earlier vote. After the restart, that candidate would get the vote without a check of its
// log (hashicorp/raft#661). So stableStore keeps the term in memory until the second call, and then writes both
// together. The delay is safe, because Raft sends its vote only after both calls.
type stableStore struct {
	inner disk.RaftStore
	log   *logStore // counts changes and stops the node at the first error

	// votedTerm buffers the term of a vote, so that it can be written together with the candidate. It needs no lock,
	// because the Raft library saves votes from one goroutine.
	votedTerm   uint64
	termPending bool // votedTerm is set, and not written yet
}

// The keys under which the Raft library reads and writes a vote. On disk, both values are stored together under
// keyVote.
const (
	keyVotedTerm      = "LastVoteTerm"
	keyVotedCandidate = "LastVoteCand"
)

var keyVote = []byte("Vote") // its value is the term (big-endian uint64) followed by the candidate

func (s *stableStore) Set(key, value []byte) error {
	if string(key) != keyVotedCandidate {
		return s.set(key, value)
	}
	if !s.termPending {
		return s.log.failStop.Fail(errors.New("save vote: a candidate without a term"))
	}
	s.termPending = false
	return s.set(keyVote, append(binary.BigEndian.AppendUint64(nil, s.votedTerm), value...))
}

func (s *stableStore) SetUint64(key []byte, value uint64) error {
	if string(key) == keyVotedTerm {
		s.votedTerm = value
		s.termPending = true
		return s.log.failStop.Failed()
	}
	return s.log.commit("save "+string(key), func() error { return s.inner.SetUint64(key, value) })
}

func (s *stableStore) set(key, value []byte) error {
	return s.log.commit("save "+string(key), func() error { return s.inner.Set(key, value) })
}

func (s *stableStore) Get(key []byte) ([]byte, error) {
	if string(key) == keyVotedCandidate {
		_, candidate, err := s.vote()
		return candidate, err
	}
	var value []byte
	err := s.read(func() (err error) {
		value, err = s.inner.Get(key)
		return err
	})
	return value, err
}

func (s *stableStore) GetUint64(key []byte) (uint64, error) {
	if string(key) == keyVotedTerm {
		term, _, err := s.vote()
		return term, err
	}
	var value uint64
	err := s.read(func() (err error) {
		value, err = s.inner.GetUint64(key)
		return err
	})
	return value, err
}

// vote returns the last Raft vote for which both the term and the candidate were saved.
func (s *stableStore) vote() (term uint64, candidate []byte, err error) {
	var value []byte
	err = s.read(func() (err error) {
		value, err = s.inner.Get(keyVote)
		return err
	})
	if err != nil {
		return 0, nil, err
	}
	if len(value) < 8 {
		return 0, nil, s.log.failStop.Fail(fmt.Errorf("read vote: the value has only %d bytes", len(value)))
	}
	return binary.BigEndian.Uint64(value), value[8:], nil
}

// read runs f and stops the node on any error other than "key not found".
func (s *stableStore) read(f func() error) error {
	if err := s.log.failStop.Failed(); err != nil {
		return err
	}
	if err := f(); err != nil && !IsNotFound(err) {
		return s.log.failStop.Fail(err)
	} else {
		return err
	}
}

// RaftStableStore returns the stable store to pass to raft.NewRaft. The caller sets raftStarted once Raft has started.
// From then on, a failed write ends the calling goroutine: see failFastStableStore.
func (s *Shard) RaftStableStore(raftStarted *atomic.Bool) raft.StableStore {
	return failFastStableStore{s.Stable, raftStarted}
}

// failFastStableStore ends the calling goroutine when a write fails. If it returned the error instead, the Raft library
// would panic and hide the cause. Raft's goroutines clean up in deferred calls, so ending them is safe. The failed
// write is never acknowledged, and disk.FailStop stops the node with a clear error.
type failFastStableStore struct {
	raft.StableStore
	// raftStarted is false while Raft is starting. During that time, a failed write returns its error. Afterwards, it
	// ends the calling goroutine.
	raftStarted *atomic.Bool
}

func (s failFastStableStore) Set(key, value []byte) error {
	return s.exitOnError(s.StableStore.Set(key, value))
}
func (s failFastStableStore) SetUint64(key []byte, value uint64) error {
	return s.exitOnError(s.StableStore.SetUint64(key, value))
}

func (s failFastStableStore) exitOnError(err error) error {
	if err != nil && s.raftStarted.Load() {
		runtime.Goexit()
	}
	return err
}
