package eventplan

import "github.com/holdfast-db/holdfast/fsm/eventspec"

// ShareWaitingRoom predicts whether two dates of a show will share a waiting room, in any phase of their sale. They do not
// if the times of the sale are relative to each date. The shard decides when the waiting room opens.
func ShareWaitingRoom(a, b *eventspec.Spec) bool {
	if a.IsSeason() || b.IsSeason() {
		return false
	}
	for phase := range max(len(a.Phases), 1) {
		_, queueA := a.RulesIn(phase)
		_, queueB := b.RulesIn(phase)
		if queueA.Enabled && queueA.SameDrawSettings(&queueB) {
			return true
		}
	}
	return false
}
