package paymentworker

import (
	"context"
	"maps"
	mathrand "math/rand/v2"
	"slices"
	"time"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/payment"
	"github.com/holdfast-db/holdfast/internal/process/timing"
)

// This file reconciles a whole account, again and again. Stripe allows 500 reads for each payment of the last 30 days,
// and 10,000 if that is more (docs.stripe.com/rate-limits). So there are two passes:
//
//   - Each run lists the recent payments, if the shards have any. That is at most 4,400 reads a month for the runs
//     themselves, and 0.12 for each payment.
//   - A sweep goes through the older ones, at most once a day. It may use sweepReadsPerDay, and in each run one more read
//     for each recent payment that has taken money, which makes 12 for such a payment. A read lists 100 payments.

const (
	day = 24 * time.Hour

	recentFor        = 2 * time.Hour
	sweepReadsPerDay = 4000. / 30
	sweepBack        = 548 * day // a year of presale, and the time for disputes after the event
	// The payments of an offloaded event change only through a late dispute or a returned refund, which a webhook normally
	// reports. Card networks allow a dispute for about 120 days.
	sweepOffloadedFor = 180 * day
	// A sweep compares this many pages at a time. Fewer would load the same offloaded events more often.
	sweepPagesMin = 24
	sweepPagesMax = 200
)

// reconciler has what one run of the periodic reconciliation leaves to the next. Losing it only delays the sweep.
type reconciler struct {
	*Worker
	known     map[holdfast.EventID][]Difference // those that could not be repaired
	ranAt     time.Time
	allowance float64 // reads that the sweep has saved up
	sweep     *sweep  // nil between two
	hasSwept  bool
	sweptAt   time.Time // when the last sweep of all payments began
}

// sweep is one pass through the older payments, from the newest to the oldest.
type sweep struct {
	events   map[holdfast.EventID]holdfast.EventRef // those that are compared
	cluster  string
	period   payment.TimeRange
	after    payment.Cursor
	doneFrom time.Time // the payments since then are compared
}

func newReconciler(w *Worker) *reconciler {
	return &reconciler{Worker: w, known: map[holdfast.EventID][]Difference{}, ranAt: time.Now()}
}

// reconcilePeriodically reconciles the account until ctx ends, whenever this worker is the one that the leader has chosen.
// The interval is random, so that the accounts do not all read the shards at the same time.
func (w *Worker) reconcilePeriodically(ctx context.Context) {
	defer w.stats.setReconciled(w, reconciled{})
	r := newReconciler(w)
	for every := w.cfg.ReconcileEvery; timing.Sleep(ctx, every/2+mathrand.N(every)); {
		if !w.reconciles.Load() {
			r = newReconciler(w)
			w.stats.setReconciled(w, reconciled{})
			continue
		}
		result, err := r.run(ctx)
		switch {
		case ctx.Err() != nil:
			return
		case err != nil:
			w.stats.ReconcileFailures.Add(1)
			w.log.Warn("reconciliation failed", "error", err)
			continue
		}
		w.stats.setReconciled(w, result)
		w.stats.LastReconciledUnixMs.Store(time.Now().UnixMilli())
		if result.differences > 0 {
			w.log.Error("payments differ between the provider and the shards: run holdfast payments reconcile EVENT",
				"differences", result.differences)
		}
	}
}

// run compares the recent payments of the events in memory, and goes on with the sweep.
func (r *reconciler) run(ctx context.Context) (result reconciled, _ error) {
	r.allowance = min(r.allowance+sweepReadsPerDay*float64(time.Since(r.ranAt))/float64(day), sweepReadsPerDay)
	r.ranAt = time.Now()
	events, err := r.books.FindEvents(ctx, holdfast.EventFilter{Organization: r.cfg.Organization, InMemory: true})
	if err != nil {
		return result, err
	}
	since := time.Now().Add(-max(recentFor, 3*r.cfg.ReconcileEvery))
	isRecent := func(p holdfast.Payment) bool { return p.StartedAt.After(since) }
	recent := &providerPayments{}
	for _, e := range events {
		records, err := r.recordsOf(ctx, e.EventRef)
		if err == nil && records != nil && !recent.untilNow && slices.ContainsFunc(records.Payments, isRecent) {
			recent, err = r.listSince(ctx, records.Cluster, since.Add(-clockSkewMax))
		}
		if err != nil {
			return result, err
		}
		if records == nil {
			continue
		}
		report, err := r.compareEvent(ctx, e.EventRef, records, recent)
		if err != nil {
			return result, err
		}
		if !report.OldestWaitingSince.IsZero() {
			result.oldestWait = max(result.oldestWait, time.Since(report.OldestWaitingSince))
		}
	}
	if err := r.sweepOn(ctx, events, r.allowance+float64(recent.captured)); err != nil {
		return result, err
	}
	for _, differences := range r.known {
		result.differences += len(differences)
	}
	return result, nil
}

// recordsOf reads an event's records. It returns nil for an event of another account, and for one that waits for
// RecoverPayments.
func (r *reconciler) recordsOf(ctx context.Context, event holdfast.EventRef) (*shardRecords, error) {
	if owns, err := r.executor.Owns(ctx, event); err != nil || !owns {
		return nil, err
	}
	records, err := r.readShardRecords(ctx, event)
	if err != nil || records.Suspended {
		return nil, err
	}
	return records, nil
}

// compareEvent reconciles an event with repairs, and remembers the differences that are left.
func (r *reconciler) compareEvent(
	ctx context.Context, event holdfast.EventRef, records *shardRecords, listed *providerPayments,
) (Report, error) {
	report, err := r.reconcile(ctx, event, records, listed, r.known[event.ID], ReconcileOptions{Repair: true})
	if err != nil {
		return report, err
	}
	delete(r.known, event.ID)
	for _, d := range report.Differences {
		r.log.Warn("a payment differs between the provider and the shard", "event", event.Name, "kind",
			string(d.Kind), "payment", string(d.Payment), "hold", d.Hold.String(), "shard_minor", d.ShardMinor,
			"provider_minor", d.ProviderMinor, "repaired", d.Repaired)
		if !d.Repaired {
			r.known[event.ID] = append(r.known[event.ID], d)
		}
	}
	return report, nil
}

// sweepOn begins or continues the sweep, with about this many reads. Those beyond r.allowance are spent first.
func (r *reconciler) sweepOn(ctx context.Context, inMemory []holdfast.EventSummary, reads float64) (err error) {
	for err == nil && reads >= sweepPagesMin && (r.sweep != nil || time.Since(r.sweptAt) >= day) {
		before := r.reconcileReads.Load()
		if r.sweep == nil {
			err = r.beginSweep(ctx, inMemory)
		} else {
			err = r.sweepPages(ctx, min(int(reads), sweepPagesMax))
		}
		reads -= float64(r.reconcileReads.Load() - before)
		r.allowance = min(r.allowance, reads)
	}
	return err
}

func (r *reconciler) beginSweep(ctx context.Context, inMemory []holdfast.EventSummary) error {
	now := time.Now()
	offloaded, err := r.books.FindEvents(ctx,
		holdfast.EventFilter{Organization: r.cfg.Organization, OffloadedFromMs: now.Add(-sweepOffloadedFor).UnixMilli()})
	if err != nil {
		return err
	}
	events := slices.Concat(inMemory, offloaded)
	if len(events) == 0 {
		r.sweptAt = now
		return nil
	}
	id, err := r.ClusterIdentity(ctx, events[0].Shard)
	if err != nil {
		return err
	}
	s := &sweep{events: map[holdfast.EventID]holdfast.EventRef{}, cluster: id.Cluster, doneFrom: now}
	for _, e := range events {
		s.events[e.ID] = e.EventRef
	}
	if r.hasSwept {
		r.sweptAt = now
	} else {
		// A worker's first sweep begins anywhere. Otherwise frequent restarts would keep it from the oldest payments.
		s.doneFrom = now.Add(-mathrand.N(sweepBack))
	}
	s.period = payment.TimeRange{From: now.Add(-sweepBack), To: s.doneFrom}
	maps.DeleteFunc(r.known, func(event holdfast.EventID, _ []Difference) bool { return s.events[event].ID == 0 })
	r.sweep = s
	r.hasSwept = true
	return nil
}

// sweepPages lists the sweep's next pages, and compares the events that they have payments of.
func (r *reconciler) sweepPages(ctx context.Context, pages int) error {
	s := r.sweep
	listed, err := r.list(ctx, s.cluster, s.period, s.after, pages)
	if err != nil {
		return err
	}
	listed.period.To = s.doneFrom
	for _, id := range slices.Sorted(maps.Keys(listed.byEvent)) {
		event, ok := s.events[id]
		if !ok {
			continue
		}
		records, err := r.recordsOf(ctx, event)
		if err == nil && records != nil {
			_, err = r.compareEvent(ctx, event, records, listed)
		}
		if err != nil {
			return err
		}
	}
	s.after = listed.next
	s.doneFrom = listed.period.From
	if listed.next == "" {
		r.sweep = nil
	}
	return nil
}
