package fsm

import (
	"slices"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// DueEffects calls visit for up to max due effects of all accounts and kinds, the most urgent first.
func (m *Machine) DueEffects(max int, visit func(holdfast.Effect) bool) {
	slots := slices.Collect(m.dueEffects.All)
	slices.SortFunc(slots, func(a, b effectSlot) int {
		first := m.state.effectPriority(m.state.effects.At(a))
		second := m.state.effectPriority(m.state.effects.At(b))
		first.Group = second.Group
		if first.Before(second) {
			return -1
		}
		return 1
	})
	for _, slot := range slots[:min(max, len(slots))] {
		if !visit(m.dueEffectView(slot)) {
			return
		}
	}
}
