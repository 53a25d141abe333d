package fsm

import (
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/command"
)

// setRestoreEpoch records that the cluster was restored from a backup, and suspends holds and payments. A second
// command with Reconciled set resumes them, once the records have been compared with the payment provider's.
func (m *Machine) setRestoreEpoch(c *command.SetRestoreEpoch) holdfast.Outcome {
	switch {
	case c.RestoreEpoch < m.state.restoreEpoch, c.RestoreEpoch > m.state.restoreEpoch && c.Reconciled:
		return holdfast.RestoreEpochStale
	case c.RestoreEpoch == m.state.restoreEpoch:
		if m.state.pausedAfterRestore && c.Reconciled {
			m.state.pausedAfterRestore = false
			for _, e := range m.state.events {
				m.markOffersDue(e)
			}
		}
		return holdfast.OK
	}

	m.state.restoreEpoch, m.state.pausedAfterRestore = c.RestoreEpoch, true
	for slot := range m.state.effects.All() {
		m.deadLetter(slot)
	}
	return holdfast.OK
}

// abandonAttempt ends the hold's current payment attempt. It is called when the hold ends unsold or a new attempt
// begins. If the payment is still in progress, it adds an effect to cancel it at the provider.
func (m *Machine) abandonAttempt(h *holdRecord) {
	slot := m.currentPayment(h)
	if slot == 0 {
		return
	}
	switch p := m.state.payments.At(slot); {
	case p.isOpen():
		m.voidAttempt(slot)
	case p.Order == 0:
		m.removePromoUse(slot)
	}
}
