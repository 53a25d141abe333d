package fsm

import (
	"github.com/holdfast-db/holdfast/internal/protocol/command"
)

// FastForward applies the empty entries that an idle leader would write in the given time, starting at the Unix time
// wallMs, but uses no log index for them. It lets a test with a single replica skip days, which would take 172,800
// commits each. A node never calls it: the state would no longer follow from the log. The machine must have applied an
// entry before. It reports whether an event changed or an effect became due.
func (m *Machine) FastForward(micros, wallMs int64) (changed bool) {
	var entry []byte
	var out command.Output
	due := m.dueEffects.Len()
	for passed := int64(0); passed < micros; {
		step := min(micros-passed, int64(command.ClockDeltaMax))
		passed += step
		entry = command.FinishLogEntry(command.BeginLogEntry(entry), uint32(step), wallMs+passed/1000, 0)
		m.state.index--
		m.Apply(m.state.index+1, entry, &out)
		changed = changed || len(m.Changes()) > 0
	}
	return changed || m.dueEffects.Len() != due
}
