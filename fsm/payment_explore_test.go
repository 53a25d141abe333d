package fsm

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/testkit/soak"
)

// An exhaustive model check of payments. The system is one seat, a buyer who pays for it in several attempts, a second
// buyer who may take the seat when it is available, a payment provider with its webhooks, payment workers, and the clock.
// The test visits every order in which these can act. It runs the real machine and restores it from a snapshot at each
// step, so every step also covers a change of leader. States that differ only in irrelevant details count as one.
//
// The simulated environment assumes the worst. A webhook may report any state that the payment ever had, at any time
// and any number of times. A worker may repeat an effect long after another worker completed it, and may crash
// before reporting the result. The request that creates a payment may reach the provider after the shard has decided to
// cancel that payment.
//
// The test assumes that time passes and that workers eventually do their current effects. Actions based on outdated
// information may or may not happen.
//
// Every state must pass Machine.Check, which verifies that the money taken matches the seats sold (I8 in
// docs/concepts/invariants.md). No payment may be captured without a Sell command.
//
// A state is final if nothing more happens unless a buyer acts. In a final state, each payment's net amount must equal
// the value of its order, no authorisation may be open, no hold may be in payment, and the outbox must be empty. From
// every state, workers and the clock alone must be able to reach a final state.

func TestEveryInterleavingKeepsMoneyAndSeatsEqual(t *testing.T) {
	const (
		manual = holdfast.CaptureManual
		atOnce = holdfast.CaptureAutomatic
	)
	reached := map[string]int{"rescued": 0}
	for _, s := range []fmt.Stringer{holdfast.HoldHeld, holdfast.HoldPaying, holdfast.HoldClosing, holdfast.HoldCancelling, holdfast.HoldSold,
		holdfast.OrderCapturing, holdfast.OrderPaid, holdfast.OrderUnpaid, holdfast.OrderRefunded, holdfast.OrderCancelled,
		holdfast.PaymentBegun, holdfast.PaymentVoidPending, holdfast.PaymentVoided, holdfast.PaymentFailed, holdfast.PaymentCaptured, holdfast.PaymentReturned} {
		reached[s.String()] = 0
	}
	for _, p := range []play{
		{name: "two card payments and a second buyer", attempts: []holdfast.CaptureMethod{manual, manual}, secondBuyer: true, statesMin: 500},
		{name: "a card whose authorisation may expire, then a second payment", attempts: []holdfast.CaptureMethod{manual, manual}, expiry: true, statesMin: 500},
		{name: "a method that captures at once, and a second buyer", attempts: []holdfast.CaptureMethod{atOnce}, secondBuyer: true, cancel: true, statesMin: 60},
		{name: "capture at once, then a card", attempts: []holdfast.CaptureMethod{atOnce, manual}, statesMin: 500},
		{name: "a card, then capture at once", attempts: []holdfast.CaptureMethod{manual, atOnce}, cancel: true, statesMin: 500},
		{name: "a refund at any time", attempts: []holdfast.CaptureMethod{manual}, refund: true, secondBuyer: true, expiry: true, cancel: true, statesMin: 100},
		{name: "a refund that the bank returns later", attempts: []holdfast.CaptureMethod{manual}, refund: true, refundBounces: true, statesMin: 50},
		{name: "a dispute at any time", attempts: []holdfast.CaptureMethod{manual}, refund: true, dispute: true, statesMin: 60},
	} {
		t.Run(p.name, func(t *testing.T) {
			if len(p.attempts) > 1 && p.attempts[0] == manual {
				soak.Only(t) // these have thousands of states each
			}
			x := explore(t, p)
			for _, fault := range x.faults {
				t.Error(fault)
			}
			t.Logf("%d states, %d final; objects by state: %v", len(x.states), len(x.ends), x.seen)
			for name := range reached {
				reached[name] += x.seen[name]
			}
			if len(x.states) < p.statesMin || len(x.ends) == 0 {
				t.Errorf("%d states and %d final states: the exploration has lost coverage; want len(x.states) >= %v, len(x.ends) != 0",
					len(x.states), len(x.ends), p.statesMin)
			}
		})
	}
	for name, n := range reached {
		if n == 0 {
			t.Errorf("no exploration reaches the state %s", name)
		}
	}
}

// TestExplorationFindsInjectedFaults verifies that the exhaustive model check of payments detects deliberately injected
// bugs.
func TestExplorationFindsInjectedFaults(t *testing.T) {
	card := []holdfast.CaptureMethod{holdfast.CaptureManual}
	cards := append(card, holdfast.CaptureManual)
	for _, c := range []struct {
		play
		want string
	}{
		{play{name: "a void is dropped after the grace period", attempts: card, corrupt: func(m *Machine) {
			for slot, p := range m.state.payments.All() {
				if p.State == holdfast.PaymentVoidPending {
					m.dropEffect(p.Effect)
					m.setPaymentState(slot, holdfast.PaymentVoided)
				}
			}
		}}, "the authorisation of attempt 1 is never captured or voided"},
		{play{name: "a seat stays in payment after its attempt became void pending", attempts: card, corrupt: func(m *Machine) {
			for slot, h := range m.state.holds.All() {
				if h.State == holdfast.HoldClosing {
					m.holdTimers.Remove(slot)
				}
			}
		}}, "holdTimers has"},
		{play{name: "a void pending attempt is sold", attempts: cards, voidedAttemptSells: true}, string(RuleOutbox)},
		{play{name: "a worker captures before the Sell", attempts: card, capturesEarly: true}, "captured without a Sell"},
		{play{name: "a refund is made twice", attempts: card, refund: true, refundsWithoutKey: true}, "was refunded"},
		{play{name: "a refund that the bank returned stays completed", attempts: card, refund: true, refundBounces: true, corrupt: func(m *Machine) {
			for slot, x := range m.state.effects.All() {
				if x.Kind == holdfast.EffectRefund && x.State == holdfast.EffectDeadLettered {
					m.completeEffect(slot)
				}
			}
		}}, "but its order is worth 0"},
		{play{name: "an order is marked as paid without a capture", attempts: card, corrupt: func(m *Machine) {
			for slot, p := range m.state.payments.All() {
				if p.State == holdfast.PaymentCapturing {
					m.dropEffect(p.Effect)
					m.state.payments.Edit(slot).Captured = p.Quote.TotalMinor
					m.setPaymentState(slot, holdfast.PaymentCaptured)
					m.markPaid(p.Order)
				}
			}
		}}, "but its order is worth 5000"},
		{play{name: "a refund is dropped", attempts: card, refund: true, corrupt: func(m *Machine) {
			for slot, p := range m.state.payments.All() {
				if p.State == holdfast.PaymentCaptured && m.state.ledgerOf(p).Owed > 0 {
					m.dropEffect(p.Effect)
					m.markRefundPaid(slot, new(*firstRefund(m, slot)))
				}
			}
		}}, "the net payment is 5000, but its order is worth 0"},
	} {
		t.Run(c.name, func(t *testing.T) {
			x := explore(t, c.play)
			if !slices.ContainsFunc(x.faults, func(fault string) bool { return strings.Contains(fault, c.want) }) {
				t.Errorf("%d states; the faults are %q, want %q", len(x.states), x.faults, c.want)
			}
		})
	}
}
