package holdfast

import "time"

// Ledger breaks payments down by status, in minor units. This equation holds for each payment and for an event's totals
// (I8 in docs/concepts/invariants.md):
//
//	Captured + Capturing + ChargebackLoss = NetSales + RetainedFees + Owed + Refunded + ChargedBack + Exchanged
type Ledger struct {
	Captured       int64 `cbor:",omitzero"`
	Capturing      int64 `cbor:",omitzero"` // amount of sales whose capture the provider has not confirmed yet
	NetSales       int64 `cbor:",omitzero"` // value of paid orders that is not refunded
	RetainedFees   int64 `cbor:",omitzero"` // fees that the organizer kept when tickets were refunded
	Owed           int64 `cbor:",omitzero"` // refunds that are granted but not yet completed
	Refunded       int64 `cbor:",omitzero"`
	ChargedBack    int64 `cbor:",omitzero"`
	ChargebackLoss int64 `cbor:",omitzero"` // the organizer's loss when chargebacks exceed what is left of the payment
	// Exchanged is what linked orders still have of the payment, less what its own order has of other payments, such as
	// vouchers.
	Exchanged     int64 `cbor:",omitzero"`
	Unpaid        int64 `cbor:",omitzero"` // value of orders whose capture failed; not part of the equation
	PaidElsewhere int64 `cbor:",omitzero"` // value of orders not paid through the provider, such as invoiced ones

	ManuallyRefunded int64 `cbor:",omitzero"` // part of Refunded: money that the organizer returned by other means
}

// Payment is the shard's record of one payment attempt.
type Payment struct {
	Hold          HoldID
	Event         EventRef `cbor:"-"`
	Attempt       Attempt
	Ref           string // the provider's payment id; empty if it is not known yet
	State         PaymentState
	CaptureMethod CaptureMethod
	Amount        Money        // the quoted total or, for an unmatched payment, the reported amount
	Ledger        Ledger       // in minor units of Amount.Currency
	Disputes      []Dispute    `cbor:",omitempty"` // in the order in which the shard has learnt of them
	StartedAt     time.Time    // when the attempt started
	Order         OrderID      // zero if the payment has no order
	Unmatched     bool         // the payment belongs to no known attempt
	RestoreEpoch  RestoreEpoch // the shard's restore epoch when the attempt started
	Effect        EffectID     // the payment's unfinished background task, such as a refund, or 0
	DeadLettered  bool         // that effect has failed and is no longer retried
}

// HasOrder reports whether the payment belongs to an order.
func (p Payment) HasOrder() bool { return p.Order != OrderID{} }

// EventPayments is a consistent snapshot of all payments of an event, with their totals.
type EventPayments struct {
	ClusterIdentity
	Event     EventRef  `cbor:"-"`
	WallClock time.Time // the shard's wall clock
	// Suspended is true after the cluster was restored from a backup, until its payments have been reconciled with the
	// provider. No payment can start meanwhile.
	Suspended bool
	// RestoredTo is when the restored data ends, while Suspended is true. It is zero after a restore by v0.1.0.
	RestoredTo  time.Time `cbor:",omitzero"`
	Currency    Currency
	Ledger      Ledger
	Payments    []Payment
	LogPosition LogPosition `cbor:"-"`
}

// ClusterIdentity identifies the cluster that a payment belongs to. Every idempotency key sent to the payment provider
// starts with it, so that the keys of different clusters cannot collide.
type ClusterIdentity struct {
	Cluster      string
	RestoreEpoch RestoreEpoch
}
