// Package upgrade supports rolling upgrades, in which nodes with an old and a new build run side by side.
//
// The cluster version is a number that says which commands, and which rules of the state machine, the log may use. It
// stays at the old value during an upgrade. A leader writes it into each log entry, and keeps commands that need a
// newer version out of the log (Withhold). Old builds can therefore execute every entry, and a rollback stays possible.
// A build writes only its own formats, so it also writes no snapshots and no exports of shows until then.
// An operator raises the version once all members run the new build. See docs/operating/upgrades.md and
// docs/internals/design.md#upgrades.
package upgrade

import (
	"sync/atomic"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
)

const (
	// Latest is the newest cluster version (set of commands and rules) that this build supports.
	Latest = command.ClusterVersion
	// Oldest is the cluster version of the first release. This build can run at every version from Oldest to Latest,
	// and can be finalized from each of them straight to Latest.
	Oldest = command.OldestClusterVersion
)

// Version holds the highest cluster version that this member has seen. For the zero value, Get returns Oldest. It is
// safe for concurrent use.
type Version struct{ v atomic.Uint32 }

func (v *Version) Get() uint8 { return max(uint8(v.v.Load()), Oldest) }

// Raise sets the version to the given value, unless it is already higher.
func (v *Version) Raise(to uint8) {
	for current := v.v.Load(); current < uint32(to); current = v.v.Load() {
		v.v.CompareAndSwap(current, uint32(to))
	}
}

// placeholder stands in for a command that is too new for the cluster. Every shard accepts it, but none executes it:
// command ids contain an expiry time, and its id is zero and so has always expired.
var placeholder = command.Append(nil, &command.HashState{})

// Withhold filters out commands that are too new for a cluster at the given version, below Latest. It returns a copy
// of the encoded batch in which a placeholder replaces each such command, and the indexes of the replaced commands. The
// other commands are kept, because a batch can combine the commands of unrelated callers. Withhold returns an error if
// a command is malformed.
func Withhold(version uint8, commands []byte) (allowed []byte, withheld []int, err error) {
	var decoder command.Decoder
	allowed = make([]byte, 0, len(commands))
	for i := 0; len(commands) > 0; i++ {
		encoded, rest, err := command.Split(commands)
		if err != nil {
			return nil, nil, err
		}
		cmd, err := decoder.Decode(encoded)
		if err != nil {
			return nil, nil, err
		}
		if olderSchemas[version].supports(cmd) && !handlesExport(cmd) && (version >= 2 || !needsLargeOrders(cmd)) {
			allowed = append(allowed, commands[:len(commands)-len(rest)]...)
		} else {
			allowed = append(allowed, placeholder...)
			withheld = append(withheld, i)
		}
		commands = rest
	}
	return allowed, withheld, nil
}

// handlesExport reports whether a command makes a shard write the export of a show, or passes one on. Each build writes
// exports in its own format, so the replicas of a mixed cluster would disagree about their bytes. ReloadEvent is not among
// these commands: it carries a stored file, which every later build reads.
func handlesExport(cmd command.Command) bool {
	switch cmd.(type) {
	case *command.OffloadEvent, *command.FinishOffload, *command.MigrateEvent:
		return true
	}
	return false
}

// MarkUpgradePending edits the encoded results of a batch. Each command that was too new for the cluster's version gets
// the outcome holdfast.UpgradePending. withheld lists the indexes of those commands, as returned by Withhold.
func MarkUpgradePending(results []byte, withheld []int) (rewritten []byte, err error) {
	var r command.Result
	for i := 0; len(withheld) > 0; i++ {
		if results, err = command.DecodeResult(results, &r); err != nil {
			return nil, err
		}
		if i == withheld[0] {
			r = command.Result{Outcome: holdfast.UpgradePending}
			withheld = withheld[1:]
		}
		rewritten = r.Append(rewritten)
	}
	return append(rewritten, results...), nil
}
