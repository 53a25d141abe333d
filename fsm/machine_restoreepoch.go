package fsm

import (
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
)

// This file suspends sales after a restore from a backup, and resumes them.
//
// The restored state may lack what buyers did in its last moments. While sales are suspended, nothing new can take a
// seat: holds, payment attempts, waitlist offers and calls from the queue are refused. Nothing is lost either: no hold
// expires, and the leader hands out no effects. Only money that was paid before the restore still buys seats, because
// finding those buyers is what the suspension is for: see sell, sellFromLatePayment and recoverSale.

func init() { handle((*Machine).setRestoreEpoch, nil) }

// suspendedHoldExtensionMs is how far the deadline of a hold moves when it is reached while sales are suspended.
const suspendedHoldExtensionMs = 60_000

// setRestoreEpoch records that the cluster was restored from a backup, and suspends sales. A second command with
// Reconciled set resumes them, once the records have been compared with the payment provider's.
func (m *Machine) setRestoreEpoch(c *command.SetRestoreEpoch) holdfast.Outcome {
	switch {
	case c.RestoreEpoch < m.state.restoreEpoch, c.RestoreEpoch > m.state.restoreEpoch && c.Reconciled:
		return holdfast.RestoreEpochStale
	case c.RestoreEpoch == m.state.restoreEpoch && !(m.state.pausedAfterRestore && c.Reconciled):
		if m.state.pausedAfterRestore && c.EndVoucherPayments {
			for e := range m.state.eachEvent {
				m.removeVouchersAfterRestore(e, true)
			}
		}
		return holdfast.OK
	}

	// A restore puts this command right after the restored entries. A backup of a suspended shard still lacks all that the
	// first restore has lost, so it keeps that time.
	if c.Reconciled {
		m.state.restoredToMs = 0
	} else if !m.state.pausedAfterRestore && m.state.clusterVersion >= 2 {
		m.state.restoredToMs = m.wallMsBeforeEntry
	}
	m.state.restoreEpoch = c.RestoreEpoch
	m.state.pausedAfterRestore = !c.Reconciled
	if !c.Reconciled && m.state.clusterVersion >= 2 {
		m.distrustPendingRefunds()
	}
	for e := range m.state.eachEvent {
		m.updateTurnClock(e)
		m.removeVouchersAfterRestore(e, c.Reconciled)
		if c.Reconciled {
			m.markOffersDue(e)
		} else {
			m.setPoolAside(e)
		}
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

// RestoreEpoch returns the value that identifies the cluster's latest restore from a backup. The bool is true while
// holds and payments are suspended after that restore, waiting for reconciliation with the provider.
func (m *Machine) RestoreEpoch() (holdfast.RestoreEpoch, bool) {
	return m.state.restoreEpoch, m.state.pausedAfterRestore
}
