package frozenlog

import (
	"bytes"
	"slices"
	"testing"

	"github.com/holdfast-db/holdfast/fsm"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
)

// This file takes commands that no leader sends out of the reference model's logs. The model tries wrong hashes and
// damaged parts of exports. Only a build that writes the same bytes as the release could refuse them in the same way.

// isOfRealShards reports whether a run has logs, and a node could have them. Some tests give their shard the directory's number,
// or apply malformed commands.
func isOfRealShards(run *Run) bool {
	return len(run.Logs) > 0 && !slices.ContainsFunc(run.Logs, func(log *Log) bool {
		_, err := log.decode()
		return err != nil || holdfast.ShardID(log.Shard) == holdfast.Directory
	})
}

// limitsExports reports whether a run has lowered the size of exports, so that its results depend on their format.
func limitsExports(t *testing.T, run *Run) bool {
	cfg, err := run.Logs[0].Config()
	must(t, err)
	return cfg.Limits.ExportBytesMax != fsm.DefaultLimits().ExportBytesMax
}

// keepRealCommands replaces such commands by HashState, which changes nothing. It needs no results: they are recorded later.
func keepRealCommands(t *testing.T, run *Run) {
	migrated := migratedExports(t, run)
	for _, log := range run.Logs {
		m, err := log.New()
		must(t, err)
		known := &knownExports{migrated: migrated, cold: map[[32]byte][]byte{}}
		for _, e := range log.Entries {
			known.rewrite(t, m.Shard, e)
			m.Apply(e)
			for _, show := range m.Shard.ColdShows() {
				if file := show.File(); file.Export() != nil {
					known.cold[file.Hash] = file.Export()
				}
			}
		}
	}
}

// migratedExports returns all that the shards of a run have exported for a migration.
func migratedExports(t *testing.T, run *Run) (exports [][]byte) {
	seen := map[string]bool{}
	for _, log := range run.Logs {
		m, err := log.New()
		must(t, err)
		for _, e := range log.Entries {
			m.Apply(e)
			for _, migration := range m.Shard.Migrations() {
				isExport := uint32(migration.To) != log.Shard && len(migration.Data) > 0
				if isExport && !seen[string(migration.Data)] {
					seen[string(migration.Data)] = true
					exports = append(exports, migration.Data)
				}
			}
		}
	}
	return exports
}

type knownExports struct {
	migrated [][]byte
	cold     map[[32]byte][]byte // by their hash
}

// rewrite changes an entry that the machine is about to apply. At most one command with a part or the hash of an export
// stays, because the next could not be judged by the state before the entry.
func (k *knownExports) rewrite(t *testing.T, m *fsm.Machine, e *Entry) {
	entry, err := command.OpenLogEntry(e.Data)
	must(t, err)
	data := command.BeginLogEntryAtVersion(nil, entry.ClusterVersion)
	hasKeptOne := false
	for rest := entry.Commands; len(rest) > 0; {
		cmd, after, err := command.Split(rest)
		must(t, err)
		c, err := command.Decode(cmd)
		must(t, err)
		if needsExport(c) && (hasKeptOne || !k.isReal(m, c)) {
			data = command.Append(data, &command.HashState{Header: command.Header{ID: c.Head().ID}})
		} else {
			data = append(data, rest[:len(rest)-len(after)]...)
			hasKeptOne = hasKeptOne || needsExport(c)
		}
		rest = after
	}
	data = command.AppendAuthors(data, entry.Authors)
	e.Data = command.FinishLogEntry(data, entry.ClockDeltaMicros, entry.WallMs, entry.Count)
}

func needsExport(c command.Command) bool {
	switch c := c.(type) {
	case *command.FinishOffload:
		return true
	case *command.ReloadEvent:
		return !c.Reserve
	case *command.MigrateEvent:
		return c.Step == command.MigrationReceive || c.Step == command.MigrationImport
	}
	return false
}

// isReal reports whether a command has the right hash, and the part that is due.
func (k *knownExports) isReal(m *fsm.Machine, c command.Command) bool {
	file := m.Cold(c.Head().Event).File()
	switch c := c.(type) {
	case *command.FinishOffload:
		return file != nil && c.Hash == file.Hash
	case *command.ReloadEvent:
		if file == nil || c.Hash != file.Hash || int(c.Offset) != len(file.Data) {
			return false
		}
		rest := k.cold[file.Hash][c.Offset:]
		return bytes.HasPrefix(rest, c.Data) && (len(c.Data) > 0 || len(rest) == 0)
	case *command.MigrateEvent:
		received := m.Migrations().Of(c.Event).Data
		return slices.ContainsFunc(k.migrated, func(export []byte) bool {
			if c.Step == command.MigrationImport {
				return bytes.Equal(export, received)
			}
			return int(c.Offset) == len(received) && bytes.HasPrefix(export, slices.Concat(received, c.Data))
		})
	}
	return true
}
