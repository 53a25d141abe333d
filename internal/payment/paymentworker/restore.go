package paymentworker

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/fsm/view"
	"github.com/holdfast-db/holdfast/internal/payment"
)

// This file finds the buyers who paid in the time that a restore from a backup has lost.

// RecoveryResult says what became of a payment that had no order in the restored data.
type RecoveryResult string

// The results of RecoverPayments.
const (
	OrderRestored  RecoveryResult = "order_restored" // the buyer has the seats again, under the same order
	WillBeRefunded RecoveryResult = "refunded"       // the seats are gone or unknown; the money goes back
	WillBeVoided   RecoveryResult = "cancelled"      // the buyer was never charged, and the seats are unknown
	EventLost      RecoveryResult = "event_lost"     // the restored data lacks the event: refund at the provider
)

// RecoveredPayment is a payment that had no order in the restored data.
type RecoveredPayment struct {
	Event   holdfast.EventRef
	Order   holdfast.OrderID
	Payment payment.Ref
	Amount  holdfast.Money
	Result  RecoveryResult
}

// Recovery is the result of RecoverPayments.
type Recovery struct {
	Payments []RecoveredPayment
	Reports  []Report // one for each event that was compared afterwards, with the differences that are left
	// Skipped lists the events that take payments with another account or mode than the worker's.
	Skipped []holdfast.EventRef
}

// RecoverPayments tells the shards of every payment that the provider has and the restored data lacks, so that its buyer
// gets the seats where they are available, and the money otherwise. Then it reconciles each event, with repairs. It looks
// only at events whose sales are suspended, and must be given all events of the cluster. lookBack is as in
// ReconcileOptions. It can be repeated; after an error, the result has what was done so far.
func (w *Worker) RecoverPayments(
	ctx context.Context, events []view.Event, lookBack time.Duration,
) (r Recovery, err error) {
	account, err := w.providerAccountID(ctx)
	if err != nil {
		return r, err
	}
	var listed *providerPayments
	for _, e := range events {
		rules := e.Spec.PaymentRules
		if !e.Suspended || e.Offloaded || !rules.Enabled() { // an offloaded event has sold nothing for a long time
			continue
		}
		if rules.Account != account || rules.Mode != w.mode {
			r.Skipped = append(r.Skipped, e.EventRef)
			continue
		}
		records, err := w.readShardRecords(ctx, e.EventRef)
		if err != nil {
			return r, err
		}
		from := records.listingStart(time.Now().Add(-cmp.Or(lookBack, lookBackDefault)))
		if listed == nil || listed.period.From.After(from) {
			if listed, err = w.listSince(ctx, records.Cluster, from); err != nil {
				return r, err
			}
		}
		recovered, err := w.recoverEvent(ctx, e.EventRef, records, listed.byEvent[e.ID])
		r.Payments = append(r.Payments, recovered...)
		if err != nil {
			return r, fmt.Errorf("%s: %w", e.Name, err)
		}
		if records, err = w.readShardRecords(ctx, e.EventRef); err != nil {
			return r, err
		}
		report, err := w.reconcile(ctx, e.EventRef, records, listed, nil, ReconcileOptions{Repair: true})
		if err != nil {
			return r, fmt.Errorf("%s: %w", e.Name, err)
		}
		report.Differences = slices.DeleteFunc(report.Differences, func(d Difference) bool { return d.Repaired })
		r.Reports = append(r.Reports, report)
	}
	if listed != nil {
		r.Payments = append(r.Payments, listed.ofLostEvents(events)...)
	}
	return r, nil
}

func hasMoney(p *payment.Payment) bool {
	return p.Status == payment.StatusAuthorised || p.CapturedMinor > p.RefundedMinor
}

// recoverEvent reports the payments of one event that have money and no order. listed is sorted newest first.
func (w *Worker) recoverEvent(
	ctx context.Context, event holdfast.EventRef, records *shardRecords, listed []payment.Payment,
) (recovered []RecoveredPayment, err error) {
	// Payments whose holds still have their seats come first. Among the others, the newest gets a seat that two have
	// paid for: the older one can only have given it back.
	var open, others []payment.Payment
	for _, p := range listed {
		switch recorded := records.find(&p); {
		case !hasMoney(&p):
		case recorded == nil, recorded.State == holdfast.PaymentVoidPending && p.Status == payment.StatusCaptured:
			others = append(others, p)
		case recorded.State == holdfast.PaymentBegun:
			open = append(open, p)
		}
	}
	reported := append(open, others...)
	for _, p := range reported {
		p.Disputes = nil // the shard takes them only after the capture; reconciliation reports them
		if _, err := w.executor.reportPayment(ctx, attemptOf(event, p), p); err != nil {
			return nil, err
		}
	}
	if len(reported) == 0 {
		return nil, nil
	}
	if records, err = w.readShardRecords(ctx, event); err != nil {
		return nil, err
	}
	for _, p := range reported {
		one := RecoveredPayment{event, p.Key.Hold.Order(), p.Ref, p.Amount, WillBeVoided}
		switch recorded := records.find(&p); {
		case recorded == nil:
			continue // the shard has refused it; reconciliation lists it
		case recorded.HasOrder():
			one.Result = OrderRestored
		case p.Status == payment.StatusCaptured:
			one.Result = WillBeRefunded
		}
		recovered = append(recovered, one)
	}
	return recovered, nil
}

// ofLostEvents returns the payments with money whose events are not among the given ones.
func (listed *providerPayments) ofLostEvents(events []view.Event) (lost []RecoveredPayment) {
	for _, id := range slices.Sorted(maps.Keys(listed.byEvent)) {
		if slices.ContainsFunc(events, func(e view.Event) bool { return e.ID == id }) {
			continue
		}
		for _, p := range listed.byEvent[id] {
			if hasMoney(&p) {
				lost = append(lost,
					RecoveredPayment{holdfast.EventRef{ID: id}, p.Key.Hold.Order(), p.Ref, p.Amount, EventLost})
			}
		}
	}
	return lost
}
