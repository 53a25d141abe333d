// Package upgrade supports rolling upgrades, in which nodes with an old and a new build run side by side.
//
// The cluster version says which commands and rules the log may use. A leader writes the version into each log entry
// (command.RulesVersion) and refuses commands that need a newer one. Old builds can therefore still execute every
// entry, and a rollback stays possible. An operator raises the version once all members run the new build. See
// docs/upgrades.md and decision 49.
package upgrade

import (
	"sync/atomic"

	"github.com/holdfast-db/holdfast"
	"github.com/holdfast-db/holdfast/fsm/command"
)

const (
	// Latest is the newest cluster version that this build knows.
	Latest = command.RulesVersion
	// Previous is the version from which this build can upgrade a cluster. previous.txt lists its commands.
	Previous = 2
	// Unrecorded is the version assumed for a data folder or a member that does not state its version.
	Unrecorded = 2
)

// Version holds the highest cluster version that this member has seen. For the zero value, Get returns Previous. It is
// safe for concurrent use.
type Version struct{ v atomic.Uint32 }

func (v *Version) Get() uint8 { return max(uint8(v.v.Load()), Previous) }

// Raise sets the version, unless it is higher already.
func (v *Version) Raise(to uint8) {
	for now := v.v.Load(); now < uint32(to); now = v.v.Load() {
		v.v.CompareAndSwap(now, uint32(to))
	}
}

// placeholder is the command that Withhold substitutes for one that is too new. It is well-formed on every shard, but
// is never executed, because its zero command id counts as expired.
var placeholder = (&command.HashState{}).Append(nil)

// Withhold keeps commands that cluster version Previous does not support out of the log. It returns a copy of the
// encoded batch with a placeholder in place of each such command, and the indexes of the replaced commands. The rest of
// the batch still runs, since it may come from other callers. Withhold returns an error if a command is malformed.
func Withhold(commands []byte) (allowed []byte, withheld []int, err error) {
	var d command.Decoder
	allowed = make([]byte, 0, len(commands))
	for i := 0; len(commands) > 0; i++ {
		packed, rest, err := command.Split(commands)
		if err != nil {
			return nil, nil, err
		}
		cmd, err := d.Decode(packed)
		if err != nil {
			return nil, nil, err
		}
		// Version Previous knows the field for idempotency keys, but not in commands that only prepare a request.
		if previousSchema.supports(cmd) && !(command.HasKey(packed) && command.KindOf(packed).IsPreparatory()) {
			allowed = append(allowed, commands[:len(commands)-len(rest)]...)
		} else {
			allowed, withheld = append(allowed, placeholder...), append(withheld, i)
		}
		commands = rest
	}
	return allowed, withheld, nil
}

// MarkUpgradePending rewrites the encoded results of a batch, so that each command that Withhold replaced gets the outcome
// holdfast.UpgradePending. withheld is the list of indexes that Withhold returned.
func MarkUpgradePending(results []byte, withheld []int) (changed []byte, err error) {
	var r command.Result
	for i := 0; len(withheld) > 0; i++ {
		if results, err = command.DecodeResult(results, &r); err != nil {
			return nil, err
		}
		if i == withheld[0] {
			r, withheld = command.Result{Outcome: holdfast.UpgradePending}, withheld[1:]
		}
		changed = r.Append(changed)
	}
	return append(changed, results...), nil
}
