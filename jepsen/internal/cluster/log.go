//go:build linux

package cluster

import (
	"fmt"
	"math"
	"path/filepath"
	"time"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/store/archive"
	"github.com/holdfast-db/holdfast/internal/testkit/localcluster"
)

// LogReader reads a shard's log from the nodes' archives, to find where each command was committed.
type LogReader struct {
	cluster   *Cluster
	shard     holdfast.ShardID
	readUntil uint64         // last entry that was read
	clock     holdfast.Clock // hold clock after that entry
}

// NewLogReader returns a reader that starts at the first log entry.
func (c *Cluster) NewLogReader(shard holdfast.ShardID) *LogReader {
	return &LogReader{cluster: c, shard: shard}
}

// LogPart describes the commands in a part of a shard's log.
type LogPart struct {
	Positions map[holdfast.CommandID]holdfast.LogPosition // where each command first appears
	Kinds     map[command.Kind]int                        // number of commands, including refused and repeated ones
	// Complete is false if an entry is missing from every archive. The clocks in Positions are then wrong.
	Complete bool
}

// Next continues reading the log up to the given position. It combines all nodes' archives, because a snapshot
// restore or a disk loss leaves gaps in a single archive.
func (l *LogReader) Next(to holdfast.LogPosition) (LogPart, error) {
	// Poll, because nodes write their archives asynchronously.
	for deadline := time.Now().Add(10 * time.Second); ; time.Sleep(200 * time.Millisecond) {
		entries, missing, last, err := l.collect(to.Index)
		if err != nil {
			return LogPart{}, err
		}
		if complete := last >= to.Index && len(missing) == 0; complete || time.Now().After(deadline) {
			part, err := l.read(entries, to)
			part.Complete = complete
			return part, err
		}
	}
}

type archivedEntry struct {
	term  uint64
	entry []byte
}

// collect reads the unread log entries up to the given index from all nodes' archives. It also returns the index
// ranges that are missing from every archive, and the highest index that it reached.
func (l *LogReader) collect(
	until uint64,
) (entries map[uint64]archivedEntry, missing []archive.Gap, last uint64, err error) {
	entries = map[uint64]archivedEntry{}
	for i := range l.cluster.Members() {
		gaps := []archive.Gap(nil)
		reached := l.readUntil
		path := filepath.Join(l.cluster.DataDir(i), fmt.Sprintf("shard-%d", l.shard), "archive")
		gaps, err := archive.Read(path, l.readUntil, func(e archive.Record) error {
			reached = max(reached, e.Index)
			if _, had := entries[e.Index]; !had && e.Index > l.readUntil && e.Index <= until {
				entries[e.Index] = archivedEntry{e.Term, append([]byte(nil), e.Entry...)}
			}
			return nil
		})
		if err != nil { // the archive is damaged; treat the remainder as missing
			l.cluster.cfg.Logger.Warn("an archive cannot be read", "node", localcluster.NodeName(i), "error", err)
			gaps = append(gaps, archive.Gap{After: reached, From: math.MaxUint64})
		}
		last = max(last, reached)
		if i == 0 {
			missing = gaps
		} else {
			missing = intersect(missing, gaps)
		}
		if len(missing) == 0 && last >= until {
			return entries, nil, last, nil
		}
	}
	return entries, missing, last, nil
}

// intersect returns the gaps that are in both lists.
func intersect(a, b []archive.Gap) (common []archive.Gap) {
	for _, x := range a {
		for _, y := range b {
			if g := (archive.Gap{After: max(x.After, y.After), From: min(x.From, y.From)}); g.After < g.From {
				common = append(common, g)
			}
		}
	}
	return common
}

func (l *LogReader) read(entries map[uint64]archivedEntry, to holdfast.LogPosition) (LogPart, error) {
	at := map[holdfast.CommandID]holdfast.LogPosition{}
	kinds := map[command.Kind]int{}
	for index := l.readUntil + 1; index <= to.Index; index++ {
		// Skip missing indexes: they are Raft's internal entries, which are not archived.
		one, ours := entries[index]
		if !ours {
			continue
		}
		e, err := command.OpenLogEntry(one.entry)
		if err != nil {
			return LogPart{}, fmt.Errorf("entry %d: %w", index, err)
		}
		l.clock += holdfast.Clock(min(e.ClockDeltaMicros, command.ClockDeltaMax))
		rest := e.Commands
		for slot := range e.Count {
			var cmd []byte
			if cmd, rest, err = command.Split(rest); err != nil {
				return LogPart{}, fmt.Errorf("entry %d: %w", index, err)
			}
			kinds[command.KindOf(cmd)]++
			if _, before := at[command.IDOf(cmd)]; !before {
				at[command.IDOf(cmd)] = holdfast.LogPosition{
					Shard: l.shard,
					Term:  one.term,
					Index: index,
					Slot:  uint32(slot),
					Clock: l.clock,
				}
			}
		}
	}
	l.readUntil = to.Index
	l.clock = to.Clock
	return LogPart{Positions: at, Kinds: kinds}, nil
}
