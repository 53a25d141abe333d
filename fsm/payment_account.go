package fsm

import (
	"slices"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
)

// This file knows which payment accounts are disconnected. Their refunds fail at once, and wait for staff.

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
	for _, e := range s.events {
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
		} else if s.stateOfRefundEffect(&x) == holdfast.RefundHasFailed && string(x.lastCode()) == holdfast.CodeAccountDisconnected {
			m.retryRefund(slot)
		}
	}
	return holdfast.OK
}

// failIfDisconnected fails a pending refund effect that no worker could send. One that is at the bank needs no worker to arrive.
func (m *Machine) failIfDisconnected(slot effectSlot) {
	x := m.state.effects.At(slot)
	if x.Kind == holdfast.EffectRefund && x.State == holdfast.EffectPending && !x.isPendingAtBank() &&
		m.state.lacksAccount(m.state.events[x.Event]) {
		m.state.effects.Edit(slot).setCode(holdfast.CodeAccountDisconnected)
		m.giveUp(slot)
	}
}
