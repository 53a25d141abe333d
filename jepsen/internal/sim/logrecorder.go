package sim

import (
	"bytes"
	"cmp"
	"fmt"
	"maps"
	"math"
	"slices"
	"sync"

	"github.com/hashicorp/raft"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/store/disk"
)

// logRecorder keeps a copy of every Raft log entry that any node stored, because nodes truncate their own logs. Nodes
// may have stored different entries at the same index. To find the committed ones, the recorder walks backwards from
// the last entry: Raft guarantees that an entry's index and term determine all entries before it.
type logRecorder struct {
	mu      sync.Mutex
	entries map[holdfast.ShardID]map[uint64][]recordedEntry // by shard and index; rarely more than one per index
	// mismatch describes the first violation of Raft's Log Matching Property: two entries with one index and term.
	mismatch string
}

type recordedEntry struct {
	*raft.Log
	previousTerm uint64 // 0 if unknown
}

func newLogRecorder() *logRecorder {
	return &logRecorder{entries: map[holdfast.ShardID]map[uint64][]recordedEntry{}}
}

// The store method records consecutive log entries. previousTerm is the term of the entry that precedes them.
func (rec *logRecorder) store(shard holdfast.ShardID, previousTerm uint64, logs []*raft.Log) {
	rec.mu.Lock()
	defer rec.mu.Unlock()
	all := rec.entries[shard]
	if all == nil {
		all = map[uint64][]recordedEntry{}
		rec.entries[shard] = all
	}
	for _, l := range logs {
		at := slices.IndexFunc(all[l.Index], func(had recordedEntry) bool { return had.Term == l.Term })
		if at < 0 {
			kept := *l
			all[l.Index] = append(all[l.Index], recordedEntry{&kept, previousTerm})
		} else {
			had := &all[l.Index][at]
			had.previousTerm = cmp.Or(had.previousTerm, previousTerm)
			if rec.mismatch == "" && (had.Type != l.Type || !bytes.Equal(had.Data, l.Data)) {
				rec.mismatch = fmt.Sprintf("shard %d has two entries %d in term %d: a %s and a %s",
					shard, l.Index, l.Term, had.Type, l.Type)
			}
		}
		previousTerm = l.Term
	}
}

// checkLogMatching reports nodes that stored different entries with the same index and term, even if a snapshot has since
// replaced one of them.
func (rec *logRecorder) checkLogMatching(r *Report) {
	rec.mu.Lock()
	defer rec.mu.Unlock()
	if rec.mismatch != "" {
		r.violation("replicas", "%s", rec.mismatch)
	}
}

// committedEntries returns a shard's committed log entries, up to and including the given index.
func (rec *logRecorder) committedEntries(shard holdfast.ShardID, until uint64) ([]*raft.Log, error) {
	entries := make([]*raft.Log, until)
	term := uint64(math.MaxUint64)
	for index := until; index > 0; index-- {
		var at recordedEntry
		// After leader changes, nodes may have stored different entries at this index. Pick the one with the highest
		// Raft term that does not exceed term, the upper bound derived from the committed entry at index+1.
		for _, one := range rec.entries[shard][index] {
			if one.Term <= term && (at.Log == nil || at.Term < one.Term) {
				at = one
			}
		}
		if at.Log == nil {
			return nil, fmt.Errorf("no node stored entry %d of shard %d", index, shard)
		}
		entries[index-1] = at.Log
		if term = at.previousTerm; term == 0 {
			term = at.Term
		}
	}
	return entries, nil
}

// recordingDisk wraps a node's disk and copies every Raft log entry that the node stores to a logRecorder.
type recordingDisk struct {
	disk.Disk
	recorder *logRecorder
	name     string // name of the node
	alter    func(name string, l *raft.Log)
	// onDamaged is called when an entry with a wrong checksum is read.
	onDamaged func()
}

func (d recordingDisk) Raft(name string, create bool) (disk.RaftStore, error) {
	store, err := d.Disk.Raft(name, create)
	if err != nil {
		return nil, err
	}
	var shard holdfast.ShardID
	if _, err := fmt.Sscanf(name, "shard-%d", &shard); err != nil {
		return nil, err
	}
	return recordingStore{store, d, shard}, nil
}

type recordingStore struct {
	disk.RaftStore
	disk  recordingDisk
	shard holdfast.ShardID
}

func (s recordingStore) StoreLog(l *raft.Log) error { return s.StoreLogs([]*raft.Log{l}) }

func (s recordingStore) StoreLogs(logs []*raft.Log) error {
	var before raft.Log
	// The previous entry is missing at the start of the log or after a snapshot. Record its term as unknown.
	if err := s.RaftStore.GetLog(logs[0].Index-1, &before); err != nil {
		before.Term = 0
	}
	s.disk.recorder.store(s.shard, before.Term, logs)
	return s.RaftStore.StoreLogs(logs)
}

func (s recordingStore) GetLog(index uint64, l *raft.Log) error {
	err := s.RaftStore.GetLog(index, l)
	if err == nil && s.disk.alter != nil {
		s.disk.alter(s.disk.name, l)
	}
	if err != nil || l.Type != raft.LogCommand {
		return err
	}
	// Returning a damaged entry would make the Raft library panic and end the whole test. Instead, mark the process as
	// crashed and give its remaining goroutines the undamaged entry.
	if _, damaged := command.OpenLogEntry(l.Data); damaged != nil {
		s.disk.onDamaged()
		return s.disk.recorder.restoreOriginal(s.shard, l)
	}
	return nil
}

// restoreOriginal overwrites l with the recorded, undamaged entry of the same index and term.
func (rec *logRecorder) restoreOriginal(shard holdfast.ShardID, l *raft.Log) error {
	rec.mu.Lock()
	defer rec.mu.Unlock()
	for _, one := range rec.entries[shard][l.Index] {
		if one.Term == l.Term {
			*l = *one.Log
			return nil
		}
	}
	return raft.ErrLogNotFound
}

// count returns two statistics. commits is the number of log entries with commands in the shard under test (Shard), up
// to index until. leaders is the number of leader changes in all shards, counted as changes of term in their logs.
func (rec *logRecorder) count(until uint64) (commits, leaders uint64) {
	rec.mu.Lock()
	defer rec.mu.Unlock()
	for shard, all := range rec.entries {
		last := until
		if shard != Shard {
			last = slices.Max(slices.Collect(maps.Keys(all)))
		}
		entries, err := rec.committedEntries(shard, last)
		if err != nil {
			continue // the positions method reports this error
		}
		term := uint64(0)
		for _, l := range entries {
			if l.Term != term && term != 0 {
				leaders++
			}
			term = l.Term
			if shard != Shard || l.Type != raft.LogCommand {
				continue
			}
			// Skip damaged entries. logRecorder.positions reports them.
			if e, err := command.OpenLogEntry(l.Data); err == nil && e.Count > 0 {
				commits++
			}
		}
	}
	return commits, leaders
}

// positions returns the log position at which each command first appears in a shard's log. It reads the log up to index
// until.
func (rec *logRecorder) positions(
	shard holdfast.ShardID, until uint64,
) (at map[holdfast.CommandID]holdfast.LogPosition, err error) {
	rec.mu.Lock()
	defer rec.mu.Unlock()
	at = map[holdfast.CommandID]holdfast.LogPosition{}
	entries, err := rec.committedEntries(shard, until)
	if err != nil {
		return nil, err
	}
	clock := holdfast.Clock(0)
	for _, l := range entries {
		if l.Type != raft.LogCommand {
			continue
		}
		e, err := command.OpenLogEntry(l.Data)
		if err != nil {
			return nil, fmt.Errorf("entry %d: %w", l.Index, err)
		}
		clock += holdfast.Clock(min(e.ClockDeltaMicros, command.ClockDeltaMax))
		rest := e.Commands
		for slot := range e.Count {
			var cmd []byte
			if cmd, rest, err = command.Split(rest); err != nil {
				return nil, fmt.Errorf("entry %d: %w", l.Index, err)
			}
			if _, before := at[command.IDOf(cmd)]; !before {
				at[command.IDOf(cmd)] = holdfast.LogPosition{
					Shard: shard,
					Term:  l.Term,
					Index: l.Index,
					Slot:  uint32(slot),
					Clock: clock,
				}
			}
		}
	}
	return at, nil
}
