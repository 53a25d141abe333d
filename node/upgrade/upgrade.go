// Package upgrade lets members of two builds work together, and keeps a rollback possible.
//
// A cluster has a version. Its leaders write only what a build of that version can read and execute identically:
// they put the version into each entry (command.RulesVersion), and refuse newer commands. An operator raises the
// version when all members run the new build. See docs/upgrades.md and decision 49.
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

// Version is the cluster version as far as one member knows it. It only grows. The zero value is Previous. It is safe
// for concurrent use.
type Version struct{ v atomic.Uint32 }

func (v *Version) Get() uint8 { return max(uint8(v.v.Load()), Previous) }

// Raise sets the version, unless it is higher already.
func (v *Version) Raise(to uint8) {
	for now := v.v.Load(); now < uint32(to); now = v.v.Load() {
		v.v.CompareAndSwap(now, uint32(to))
	}
}

// placeholder stands in for a withheld command. Every shard accepts it, and it has no effect because its id has
// expired.
var placeholder = (&command.HashState{}).Append(nil)

// Withhold returns a copy of the encoded commands in which those too new for version Previous are replaced with a
// placeholder. It also returns their indexes. The other commands keep their positions and still run, because a batch
// combines the commands of many callers. A malformed command is an error.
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
		if previous.supports(cmd) {
			allowed = append(allowed, commands[:len(commands)-len(rest)]...)
		} else {
			allowed, withheld = append(allowed, placeholder...), append(withheld, i)
		}
		commands = rest
	}
	return allowed, withheld, nil
}

// Refuse returns the packed results of a batch with holdfast.UpgradePending at the positions that Withhold returned.
func Refuse(results []byte, withheld []int) (changed []byte, err error) {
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
