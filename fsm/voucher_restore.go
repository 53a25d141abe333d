package fsm

import (
	"slices"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// removeVouchersAfterRestore takes the vouchers off an event's unsold holds. The voucher shop may be restored to another moment, at
// which their amounts are not reserved. A payment in progress keeps its vouchers unless endsPayments is set, because the provider
// may prove that it has succeeded. voucherworker.Worker.Reconcile ends those payments, and then repairs the shop's side.
func (m *Machine) removeVouchersAfterRestore(e *event, endsPayments bool) {
	for _, u := range slices.Clone(e.VoucherUses) {
		slot := m.findHold(u.Hold)
		if slot == 0 || !e.hasVouchers(u.Hold) {
			continue
		}
		if m.state.holds.At(slot).State != holdfast.HoldHeld {
			if !endsPayments {
				continue
			}
			m.cancelAttempt(e, slot)
		}
		m.endVoucherUses(e, u.Hold, 0)
	}
}
