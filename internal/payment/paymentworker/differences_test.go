package paymentworker

import (
	"testing"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/payment"
)

// Some differences between the shard's and the provider's records cannot be repaired. Reconciliation must stop
// reporting them once the order is refunded, even if the organizer had to return the money manually.
func TestRefundsEndDifferences(t *testing.T) {
	eur := func(minor int64) holdfast.Money { return holdfast.Money{AmountMinor: minor, Currency: "eur"} }
	at := func(status payment.Status, amount, captured, refunded int64) *payment.Payment {
		return &payment.Payment{
			Ref:           "pi_1",
			Status:        status,
			Amount:        eur(amount),
			CapturedMinor: captured,
			RefundedMinor: refunded,
		}
	}
	for _, c := range []struct {
		kind DifferenceKind
		p    *payment.Payment
	}{
		{MissingAtProvider, nil},
		{SoldButNotCaptured, at(payment.StatusCancelled, 100, 0, 0)},
		{AmountDiffers, at(payment.StatusCaptured, 90, 90, 0)},
		{CapturedDiffers, at(payment.StatusCaptured, 100, 60, 0)},
	} {
		known := holdfast.Payment{
			Ref:    "pi_1",
			State:  holdfast.PaymentCaptured,
			Amount: eur(100),
			Ledger: holdfast.Ledger{Captured: 100},
			Order:  holdfast.OrderID{1},
		}
		if got := compareStates(&known, c.p); got != c.kind {
			t.Errorf("the difference is %q, want %q", got, c.kind)
		}
		known.Ledger.Owed = 100
		known.DeadLettered = true
		if got := compareStates(&known, c.p); got != EffectDeadLettered {
			t.Errorf("%s: after the failed refund the difference is %q, want %q", c.kind, got, EffectDeadLettered)
		}
		known.Ledger.Owed = 0
		known.DeadLettered = false
		known.Ledger.Refunded = 100
		known.Ledger.ManuallyRefunded = 100
		if got := compareStates(&known, c.p); got != "" {
			t.Errorf("%s: after the refund by other means there is still the difference %q", c.kind, got)
		}
	}

	// The buyer paid 100, and 40 were refunded before the shard learned of the payment. The shard records only the
	// remaining 60, which must not be reported as a difference.
	unmatched := holdfast.Payment{
		Ref:       "pi_1",
		State:     holdfast.PaymentReturned,
		Amount:    eur(60),
		Ledger:    holdfast.Ledger{Captured: 60, Refunded: 60},
		Unmatched: true,
	}
	if got := compareStates(&unmatched, at(payment.StatusCaptured, 100, 100, 100)); got != "" {
		t.Errorf("an unmatched payment has the difference %q", got)
	}
}
