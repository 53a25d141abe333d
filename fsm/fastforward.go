package fsm

import (
	"time"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/command"
)

// FastForward applies the empty entries that an idle leader would write during d, starting at the Unix time wallMs, but
// uses no log index for them. It lets a test with a single replica skip days, which would take 172,800 commits each. A
// node never calls it: the state would no longer follow from the log. The machine must have applied an entry before.
// It reports whether an event changed or an effect became due.
func (m *Machine) FastForward(d time.Duration, wallMs int64) (changed bool) {
	var entry []byte
	var out command.Output
	due := m.dueEffects.Len()
	for passed := time.Duration(0); passed < d; {
		step := min(d-passed, holdfast.ClockDeltaMax)
		passed += step
		entry = command.FinishEntry(command.BeginEntry(entry), uint32(step.Microseconds()), wallMs+passed.Milliseconds(), 0)
		m.state.index--
		m.Apply(m.state.index+1, entry, &out)
		changed = changed || len(m.Changes()) > 0
	}
	return changed || m.dueEffects.Len() != due
}
