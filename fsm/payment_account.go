package fsm

import (
	"slices"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
)

// This file knows which payment accounts are disconnected. Their unsent refunds fail at once, and wait for staff.

func init() { handle((*Machine).setAccount, nil) }

// disconnectedMax limits state.disconnected. Beyond it, the account that was disconnected first is forgotten.
const disconnectedMax = 4 * holdfast.OrganizationsMax

// lacksAccount reports whether the organizer has disconnected the event's payment account.
func (s *state) lacksAccount(e *event) bool {
	return len(s.disconnected) > 0 && e.paymentRules.Enabled() && slices.Contains(s.disconnected, e.paymentRules.Account)
}

// setAccount fails the refunds of an account that is disconnected, and sends them when it is connected again.
func (m *Machine) setAccount(c *command.SetAccount) holdfast.Outcome {
	s := &m.state
	at := slices.Index(s.disconnected, c.Account)
	switch {
	case c.Connected == (at < 0):
		return holdfast.OK
	case c.Connected:
		s.disconnected = slices.Concat(s.disconnected[:at], s.disconnected[at+1:])
	default:
		forgotten := max(len(s.disconnected)+1-s.limits.DisconnectedMax, 0)
		s.disconnected = slices.Concat(s.disconnected[forgotten:], []string{c.Account})
	}
	var refunds []holdfast.EffectID
	for e := range s.eachEvent {
		if !e.paymentRules.Enabled() || e.paymentRules.Account != c.Account {
			continue
		}
		m.publishEventChange(e)
		for _, x := range s.effectsOf(e) {
			if x.Kind == holdfast.EffectRefund {
				refunds = append(refunds, x.ID)
			}
		}
	}
	slices.Sort(refunds)
	for _, id := range refunds {
		slot := m.findEffect(id)
		x := *s.effects.At(slot)
		if !c.Connected {
			m.failIfDisconnected(slot)
			m.enqueueRefund(x.Payment)
		} else if s.stateOfRefundEffect(&x) == holdfast.RefundHasFailed && x.awaitsAccount() {
			m.retryRefund(slot)
		}
	}
	return holdfast.OK
}

// failIfDisconnected fails a pending refund effect that no worker could send. One that is at the bank needs no worker to arrive.
// One that the provider may have got stays pending, and shows as stuck.
func (m *Machine) failIfDisconnected(slot effectSlot) {
	x := m.state.effects.At(slot)
	needsWorker := x.Kind == holdfast.EffectRefund && x.State == holdfast.EffectPending && !x.isPendingAtBank()
	if !needsWorker || !m.state.lacksAccount(m.state.events[x.Event]) {
		return
	}
	m.unscheduleEffect(slot)
	m.state.effects.Edit(slot).setCode(holdfast.CodeAccountDisconnected)
	m.scheduleEffect(slot)
	if !x.Undecided {
		m.giveUp(slot)
	}
}

// awaitsAccount reports whether the last thing to stop a refund was a disconnected account.
func (x *effectRecord) awaitsAccount() bool {
	return string(x.lastCode()) == holdfast.CodeAccountDisconnected
}
