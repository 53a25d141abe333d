package memcluster

import (
	"encoding/binary"
	"maps"
	"slices"

	"github.com/hashicorp/raft"
	raftboltdb "github.com/hashicorp/raft-boltdb/v2"
)

// raftLog simulates a shard's Raft log and the key-value pairs stored with it. The process reads the field `visible`;
// only the field `durable` survives a crash.
type raftLog struct {
	visible, durable *raftState
	pending          func(*raftState) // the change that is being written; nil: none
	// writeLock is a semaphore that allows one writer at a time, as in bbolt. It is not a mutex, because virtual time
	// stops while a goroutine waits for a mutex, and the writer may sleep.
	writeLock chan struct{}
}

// raftState holds a Raft log's entries and the key-value pairs that Raft stores with them. It tracks their size,
// because every write checks the free disk space. Use clone to copy it.
type raftState struct {
	entries map[uint64]raft.Log
	values  map[string][]byte
	bytes   uint64 // total size of the entries
}

func emptyRaft() *raftState {
	return &raftState{entries: map[uint64]raft.Log{}, values: map[string][]byte{}}
}

// newRaftLog returns a simulated Raft log that starts with a copy of the given state.
func newRaftLog(durable *raftState) *raftLog {
	l := &raftLog{visible: durable.clone(), durable: durable.clone(), writeLock: make(chan struct{}, 1)}
	l.writeLock <- struct{}{}
	return l
}

// afterCrash returns what survives a crash. A change that was being written survives completely or not at all.
func (l *raftLog) afterCrash(d *Disk) *raftLog {
	survivor := newRaftLog(l.durable)
	if l.pending != nil && d.faults.TearTails && d.random.IntN(2) == 0 {
		l.pending(survivor.visible)
		l.pending(survivor.durable)
	}
	return survivor
}

// clone returns a copy of s. The entries' data is shared, because it never changes.
func (s *raftState) clone() *raftState {
	return &raftState{maps.Clone(s.entries), maps.Clone(s.values), s.bytes}
}

func (s *raftState) put(e raft.Log) {
	s.drop(e.Index)
	s.entries[e.Index] = e
	s.bytes += entryBytes(e)
}

func (s *raftState) drop(index uint64) {
	if e, ok := s.entries[index]; ok {
		s.bytes -= entryBytes(e)
		delete(s.entries, index)
	}
}

func entryBytes(e raft.Log) uint64 { return uint64(len(e.Data)) + 64 }

// raftHandle is a raftLog that a simulated process has opened. It implements disk.RaftStore.
type raftHandle struct {
	mount *mount
	name  string // name of the log's folder
	log   *raftLog
}

// The change method calls `do` on the Raft state and makes the result durable. As with a bbolt transaction, the change
// survives a crash completely or not at all.
func (h *raftHandle) change(what Op, bytes int, do func(*raftState)) error {
	<-h.log.writeLock
	defer func() { h.log.writeLock <- struct{}{} }()
	err := h.mount.locked(func(d *Disk) error {
		if err := d.checkWrite(bytes); err != nil {
			return err
		}
		do(h.log.visible)
		h.log.pending = do
		return nil
	})
	if err != nil {
		return err
	}
	// Clear the pending change when the sync ends. Ignore the error: the call fails only after a simulated crash, and
	// then the pending change no longer matters.
	defer func() {
		_ = h.mount.locked(func(*Disk) error {
			h.log.pending = nil
			return nil
		})
	}()
	return h.mount.sync(Step{Name: h.name, Op: what}, func(*Disk) { do(h.log.durable) })
}

func (h *raftHandle) read(do func(*raftState) error) error {
	return h.mount.locked(func(*Disk) error { return do(h.log.visible) })
}

func (h *raftHandle) FirstIndex() (first uint64, err error) {
	err = h.read(func(s *raftState) error {
		for index := range s.entries {
			if first == 0 || index < first {
				first = index
			}
		}
		return nil
	})
	return first, err
}

func (h *raftHandle) LastIndex() (last uint64, err error) {
	err = h.read(func(s *raftState) error {
		for index := range s.entries {
			last = max(last, index)
		}
		return nil
	})
	return last, err
}

func (h *raftHandle) GetLog(index uint64, out *raft.Log) error {
	return h.read(func(s *raftState) error {
		e, ok := s.entries[index]
		if !ok {
			return raft.ErrLogNotFound
		}
		*out = e
		return nil
	})
}

func (h *raftHandle) StoreLog(e *raft.Log) error { return h.StoreLogs([]*raft.Log{e}) }

func (h *raftHandle) StoreLogs(entries []*raft.Log) error {
	bytes := 0
	copies := make([]raft.Log, len(entries))
	for i, e := range entries {
		copies[i] = *e
		copies[i].Data = slices.Clone(e.Data)
		bytes += len(e.Data)
	}
	return h.change(Append, bytes, func(s *raftState) {
		for _, e := range copies {
			s.put(e)
		}
	})
}

func (h *raftHandle) DeleteRange(first, last uint64) error {
	return h.change(Truncate, 0, func(s *raftState) {
		for index := first; index <= last; index++ {
			s.drop(index)
		}
	})
}

func (h *raftHandle) Set(key, value []byte) error {
	k := string(key)
	v := slices.Clone(value)
	return h.change(SetValue, len(key)+len(value), func(s *raftState) { s.values[k] = v })
}

func (h *raftHandle) Get(key []byte) (value []byte, err error) {
	err = h.read(func(s *raftState) error {
		v, ok := s.values[string(key)]
		if !ok {
			return raftboltdb.ErrKeyNotFound
		}
		value = slices.Clone(v)
		return nil
	})
	return value, err
}

func (h *raftHandle) SetUint64(key []byte, value uint64) error {
	return h.Set(key, binary.BigEndian.AppendUint64(nil, value))
}

func (h *raftHandle) GetUint64(key []byte) (uint64, error) {
	value, err := h.Get(key)
	if err != nil {
		return 0, err
	}
	return binary.BigEndian.Uint64(value), nil
}

// SyncsPerChange returns 1, because each change is a single write.
func (h *raftHandle) SyncsPerChange() int { return 1 }

func (h *raftHandle) Close() error { return nil }
