//go:build linux

package cluster

import (
	"errors"
	"fmt"
	"math"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/store/archive"
	"github.com/holdfast-db/holdfast/internal/store/disk"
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

// Next continues reading the log up to the given position. It combines all nodes' archives and those of wiped disks,
// because a snapshot restore or a disk loss leaves gaps in a single archive.
func (l *LogReader) Next(to holdfast.LogPosition) (LogPart, error) {
	// Poll, because nodes write their archives asynchronously.
	for deadline := time.Now().Add(10 * time.Second); ; time.Sleep(200 * time.Millisecond) {
		entries, missing := l.collect(to.Index)
		if complete := len(missing) == 0; complete || time.Now().After(deadline) {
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

// collect reads the unread log entries up to the given index from all archives. It also returns the index ranges that
// are missing from every archive.
func (l *LogReader) collect(until uint64) (entries map[uint64]archivedEntry, missing []archive.Gap) {
	entries = map[uint64]archivedEntry{}
	missing = []archive.Gap{{After: l.readUntil, From: until}}
	for _, path := range l.cluster.archivesOf(l.shard) {
		reached := l.readUntil
		gaps, err := archive.Read(path, l.readUntil, func(e archive.Record) error {
			reached = max(reached, e.Index)
			if _, had := entries[e.Index]; !had && e.Index > l.readUntil && e.Index <= until {
				entries[e.Index] = archivedEntry{e.Term, append([]byte(nil), e.Entry...)}
			}
			return nil
		})
		if err != nil { // the archive is damaged, and ends there
			l.cluster.cfg.Logger.Warn("an archive cannot be read", "archive", path, "error", err)
		}
		missing = intersect(missing, append(gaps, archive.Gap{After: reached, From: math.MaxUint64}))
		if len(missing) == 0 {
			break
		}
	}
	return entries, missing
}

// archivesOf returns the folders with a shard's archives: first those of the nodes, then those of wiped disks.
func (c *Cluster) archivesOf(shard holdfast.ShardID) (paths []string) {
	name := filepath.Join(disk.ShardDir(shard), archive.DirName)
	for i := range c.Members() {
		paths = append(paths, filepath.Join(c.DataDir(i), name))
	}
	wiped, _ := filepath.Glob(filepath.Join(c.wipedArchives(), "*", name)) // the pattern is valid
	return append(paths, wiped...)
}

// wipedArchives returns the folder with the copies that keepArchives has made. No node reads it.
func (c *Cluster) wipedArchives() string { return filepath.Join(c.cfg.Dir, "wiped") }

// keepArchives copies the archives of a stopped node. The faults of one round can wipe every node in turn, and the
// round's first entries would then be in no archive.
func (c *Cluster) keepArchives(i int) error {
	paths, err := archive.Find(c.DataDir(i))
	copyDir := filepath.Join(c.wipedArchives(), fmt.Sprint(c.wipes.Add(1)))
	for _, path := range paths {
		err = errors.Join(err, os.CopyFS(copyDir+strings.TrimPrefix(path, c.DataDir(i)), os.DirFS(path)))
	}
	return err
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
