package settlement

import (
	"cmp"
	"context"
	"fmt"
	mathrand "math/rand/v2"
	"slices"
	"time"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/payment"
	"github.com/holdfast-db/holdfast/internal/process/timing"
)

// Reconciliation compares the provider's records of this cluster's payments with the shards' records, and reports every
// difference. Payments can change during the comparison, so a difference is reported only if a second check finds it
// again.

// Report is the result of a reconciliation of one event.
type Report struct {
	Event              holdfast.EventRef
	From, To           time.Time             // time range of the payments listed at the provider
	LogIndex           uint64                // shard log index at which the payments were read
	RestoreEpoch       holdfast.RestoreEpoch // increases with every restore of the cluster from a backup
	PaymentsInShard    int
	PaymentsAtProvider int
	PaymentsInProgress int       // payments that are not paid yet or have a pending effect
	OldestWaitingSince time.Time // start of the oldest attempt that is waiting for the provider; zero if none
	Currency           holdfast.Currency
	Ledger             holdfast.Ledger // the money totals according to the shard
	CapturedMinor      int64           // total according to the provider, in minor units such as cents
	RefundedMinor      int64           // total according to the provider
	// ManuallyRefundedMinor is the part of the shard's refund total that the organizer paid back without the provider,
	// for example by bank transfer.
	ManuallyRefundedMinor int64
	Differences           []Difference
}

// ReconcileOptions selects the payments to compare, and the differences to repair.
type ReconcileOptions struct {
	// LookBack is how far back to list the provider's payments (default one week). The range is extended to cover the
	// oldest payment in the shard.
	LookBack time.Duration
	// Repair enables the one automatic repair: telling the shard the payment's current state at the provider.
	// Differences that this cannot resolve are only reported.
	Repair bool
	// AcceptRefunds makes the shard record refunds that someone made directly at the provider. Each is deducted from
	// the amount paid for its order, but the order's tickets stay valid.
	AcceptRefunds bool
}

const (
	lookBackDefault   = 7 * 24 * time.Hour
	recheckDelay      = 3 * time.Second // wait before a difference is checked again
	listedPaymentsMax = 8 << 20         // limit on payments listed from the provider
	rechecksMax       = 10_000          // limit on rechecks; further differences are reported as first found
)

// Reconcile compares the provider's and the shard's records of one event's payments, and reports the differences.
func (w *Worker) Reconcile(ctx context.Context, event holdfast.EventRef, options ReconcileOptions) (Report, error) {
	event, err := w.cfg.Client.Locate(ctx, event)
	if err != nil {
		return Report{}, err
	}
	return w.reconcile(ctx, event, options, nil)
}

// providerPayments holds the payments that the provider has listed for a period.
type providerPayments struct {
	period  payment.TimeRange
	byEvent map[holdfast.EventID][]payment.Payment
}

// reconcile compares the provider's and the shard's records of one event's payments. To avoid fetching the provider's
// payments again for each event, the caller may pass them as the last argument.
func (w *Worker) reconcile(
	ctx context.Context, event holdfast.EventRef, options ReconcileOptions, listed *providerPayments,
) (Report, error) {
	records, err := w.readShardRecords(ctx, event)
	if err != nil {
		return Report{}, err
	}
	from := records.listingStart(time.Now().Add(-cmp.Or(options.LookBack, lookBackDefault)))
	if listed == nil || listed.period.From.After(from) {
		if listed, err = w.listProviderPayments(ctx, records.Cluster, from); err != nil {
			return Report{}, err
		}
	}
	r := Report{
		Event:           event,
		From:            listed.period.From,
		To:              listed.period.To,
		LogIndex:        records.LogPosition.Index,
		RestoreEpoch:    records.RestoreEpoch,
		PaymentsInShard: len(records.Payments),
		Currency:        records.Currency,
		Ledger:          records.Ledger,
	}
	suspected := records.compare(listed.byEvent[event.ID], &r)
	if len(suspected) == 0 {
		return r, nil
	}
	if !timing.Sleep(ctx, recheckDelay) {
		return r, ctx.Err()
	}
	r.Differences, err = w.recheck(ctx, event, suspected)
	if err == nil && (options.Repair || options.AcceptRefunds) {
		w.repair(ctx, event, r.Differences, options)
	}
	return r, err
}

// shardRecords holds an event's payments and paid orders as the shard has recorded them.
type shardRecords struct {
	holdfast.EventPayments
	byRef                map[payment.Ref]*holdfast.Payment
	byHold               map[holdfast.HoldID][]*holdfast.Payment
	ordersWithoutPayment []holdfast.Order // paid orders whose payment the shard does not list
}

func (w *Worker) readShardRecords(ctx context.Context, event holdfast.EventRef) (*shardRecords, error) {
	payments, err := w.cfg.Client.Payments(ctx, event)
	if err != nil {
		return nil, err
	}
	records := &shardRecords{
		EventPayments: payments,
		byRef:         make(map[payment.Ref]*holdfast.Payment, len(payments.Payments)),
		byHold:        make(map[holdfast.HoldID][]*holdfast.Payment, len(payments.Payments)),
	}
	hasOrder := make(map[holdfast.HoldID]bool, len(payments.Payments))
	for i := range payments.Payments {
		p := &payments.Payments[i]
		if p.Ref != "" {
			records.byRef[payment.Ref(p.Ref)] = p
		}
		records.byHold[p.Hold] = append(records.byHold[p.Hold], p)
		hasOrder[p.Hold] = hasOrder[p.Hold] || p.HasOrder()
	}
	for o, err := range w.cfg.Client.Orders(ctx, event) {
		if err != nil {
			return nil, err
		}
		if o.SaleKind == holdfast.SoldByPayment && !hasOrder[o.ID.Hold()] &&
			(o.State == holdfast.OrderPaid || o.State == holdfast.OrderCapturing) {
			records.ordersWithoutPayment = append(records.ordersWithoutPayment, o)
		}
	}
	return records, nil
}

// listingStart returns the time from which to list the provider's payments. It moves the given time back if necessary,
// to include the shard's oldest payment with a margin of clockSkewMax.
func (records *shardRecords) listingStart(since time.Time) time.Time {
	for i := range records.Payments {
		begun := records.Payments[i].StartedAt.Add(-clockSkewMax)
		if !records.Payments[i].StartedAt.IsZero() &&
			begun.Before(since) {
			since = begun
		}
	}
	return since
}

// listProviderPayments reads the provider's payments of all events of the cluster.
func (w *Worker) listProviderPayments(ctx context.Context, cluster string, from time.Time) (*providerPayments, error) {
	listed := &providerPayments{
		period:  payment.TimeRange{From: from, To: time.Now().Add(clockSkewMax)},
		byEvent: map[holdfast.EventID][]payment.Payment{},
	}
	count := 0
	for after := payment.Cursor(""); ; {
		var page payment.Page
		err := w.CallProvider(ctx, payment.PriorityReconcile, "list", func(ctx context.Context) (err error) {
			page, err = w.cfg.Provider.List(ctx, listed.period, after)
			return err
		})
		if payment.KindOf(err).Retryable() && err != nil {
			if timing.Sleep(ctx, errorPause) {
				continue
			}
		}
		if err != nil {
			return nil, err
		}
		for _, p := range page.Payments {
			if p.Key.Cluster == cluster {
				listed.byEvent[p.Key.Event] = append(listed.byEvent[p.Key.Event], p)
			}
		}
		count += len(page.Payments)
		if count > listedPaymentsMax {
			return nil, &holdfast.Error{
				Kind: holdfast.Overloaded,
				Op:   "reconcile",
				Message: fmt.Sprintf("the provider lists more than %d payments: choose a shorter period",
					listedPaymentsMax),
			}
		}
		if after = page.Next; after == "" {
			return listed, nil
		}
	}
}

// find returns the shard's record of a provider's payment, or nil.
func (records *shardRecords) find(p *payment.Payment) *holdfast.Payment {
	if recorded := records.byRef[p.Ref]; recorded != nil {
		return recorded
	}
	for _, recorded := range records.byHold[p.Key.Hold] {
		if recorded.Attempt == p.Key.Attempt && recorded.Ref == "" {
			return recorded
		}
	}
	return nil
}

// compare returns all differences between the provider's listed payments and the shard's records. It also fills in the
// counts and totals of r.
func (records *shardRecords) compare(listed []payment.Payment, r *Report) (found []Difference) {
	r.PaymentsAtProvider = len(listed)
	seen := make(map[*holdfast.Payment]bool, len(listed))
	for i := range listed {
		p := &listed[i]
		r.CapturedMinor += p.CapturedMinor
		r.RefundedMinor += p.RefundedMinor
		recorded := records.find(p)
		if recorded != nil {
			seen[recorded] = true
		}
		// The provider's list of payments does not show whether a dispute is open or won. Flag the payment as a
		// possible difference, so that recheck fetches the payment's full state.
		if recorded != nil && recorded.Dispute != 0 && recorded.Dispute != holdfast.DisputeLost &&
			p.Dispute.State != 0 {
			found = append(found, newDifference(DisputeDiffers, recorded, p))
			continue
		}
		found = appendDifference(found, recorded, p)
	}
	for i := range records.Payments {
		recorded := &records.Payments[i]
		r.ManuallyRefundedMinor += recorded.Ledger.ManuallyRefunded
		if inProgress(recorded) {
			r.PaymentsInProgress++
		}
		if awaitsProvider(recorded) &&
			(r.OldestWaitingSince.IsZero() || recorded.StartedAt.Before(r.OldestWaitingSince)) {
			r.OldestWaitingSince = recorded.StartedAt
		}
		if !seen[recorded] {
			found = appendDifference(found, recorded, nil)
		}
	}
	for _, o := range records.ordersWithoutPayment {
		found = append(found, Difference{
			Kind:         OrderWithoutPayment,
			Hold:         o.ID.Hold(),
			Attempt:      o.Attempt,
			Payment:      payment.Ref(o.Payment),
			ShardMinor:   o.Amount.AmountMinor,
			Currency:     o.Amount.Currency,
			RepairAdvice: repairAdvice[OrderWithoutPayment],
		})
	}
	return found
}

// inProgress reports whether there is unfinished work on a payment.
func inProgress(p *holdfast.Payment) bool {
	return p.State == holdfast.PaymentBegun || p.Effect != 0
}

// awaitsProvider reports whether p is waiting for a status check, a capture or a void. Refunds do not count, since they
// may take days.
func awaitsProvider(p *holdfast.Payment) bool {
	switch p.State {
	case holdfast.PaymentBegun, holdfast.PaymentVoidPending, holdfast.PaymentCapturing:
		return !p.StartedAt.IsZero() && !p.DeadLettered
	}
	return false
}

func appendDifference(found []Difference, recorded *holdfast.Payment, p *payment.Payment) []Difference {
	kind := compareStates(recorded, p)
	if kind == "" {
		return found
	}
	return append(found, newDifference(kind, recorded, p))
}

// recheck reads the payments with suspected differences again, from both the shard and the provider, and returns the
// differences that persist.
func (w *Worker) recheck(
	ctx context.Context, event holdfast.EventRef, suspected []Difference,
) (found []Difference, err error) {
	records, err := w.readShardRecords(ctx, event)
	if err != nil {
		return suspected, err
	}
	for i, d := range suspected {
		if i >= rechecksMax {
			return append(found, suspected[i:]...), nil
		}
		if d.Kind == OrderWithoutPayment {
			if slices.ContainsFunc(records.ordersWithoutPayment, func(o holdfast.Order) bool {
				return o.ID.Hold() == d.Hold
			}) {
				found = append(found, d)
			}
			continue
		}
		var p *payment.Payment
		if d.Payment != "" {
			current, err := w.executor.fetchOrCreatePayment(ctx, paymentAttempt{Ref: d.Payment})
			if err == nil {
				p = &current
			} else if payment.KindOf(err) != payment.NotFound {
				return suspected, err
			}
		}
		recorded := records.byRef[d.Payment]
		if p != nil {
			recorded = records.find(p)
		}
		if recorded == nil && p == nil {
			for _, other := range records.byHold[d.Hold] {
				if other.Attempt == d.Attempt {
					recorded = other
				}
			}
		}
		if recorded != nil || p != nil {
			found = appendDifference(found, recorded, p)
		}
	}
	return found, nil
}

// repair resolves differences between the shard's and the provider's records, by telling the shard each payment's state
// at the provider. The options select which kinds of difference it repairs.
func (w *Worker) repair(ctx context.Context, event holdfast.EventRef, found []Difference, options ReconcileOptions) {
	for i := range found {
		d := &found[i]
		chosen := options.Repair && slices.Contains(repairable, d.Kind) ||
			options.AcceptRefunds && d.Kind == RefundNotRecorded
		if d.Payment == "" || !chosen {
			continue
		}
		p, err := w.executor.fetchOrCreatePayment(ctx, paymentAttempt{Ref: d.Payment})
		if err == nil && (d.Kind == RefundMissingAtProvider || d.Kind == RefundNotRecorded) {
			err = w.executor.reportRefunds(ctx, event, p, d.shardCapturedMinor, d.shardCapturedMinor-d.ShardMinor)
		} else if err == nil {
			_, err = w.executor.reportPayment(
				ctx,
				paymentAttempt{
					Event:         event,
					Key:           p.Key,
					Ref:           p.Ref,
					Total:         p.Amount,
					CaptureMethod: p.CaptureMethod,
					StartedAt:     p.Created,
				},
				p,
			)
		}
		d.Repaired = err == nil
		if err != nil {
			w.log.Warn("a difference could not be repaired", "payment", string(d.Payment), "kind", string(d.Kind),
				"error", err)
		}
	}
}

// reconcilePeriodically reconciles all events of the provider account until ctx ends. The interval is random, so that
// several workers do not all fetch the provider's list of payments at the same time.
func (w *Worker) reconcilePeriodically(ctx context.Context) {
	every := w.cfg.ReconcileEvery
	for timing.Sleep(ctx, every/2+mathrand.N(every)) {
		differences, err := w.ReconcileAll(ctx)
		switch {
		case ctx.Err() != nil:
			return
		case err != nil:
			w.stats.ReconcileFailures.Add(1)
			w.log.Warn("reconciliation failed", "error", err)
			continue
		}
		w.stats.LastReconciledUnixMs.Store(time.Now().UnixMilli())
		w.stats.Differences.Store(int64(differences))
		if differences > 0 {
			w.log.Error("payments differ between the provider and the shards: run holdfast payments reconcile",
				"differences", differences)
		}
	}
}

// The payments of an offloaded event change only through a late dispute or a returned refund, which a webhook normally
// reports. Card networks allow a dispute for about 120 days.
const reconcileOffloadedFor = 180 * 24 * time.Hour

// eventsToReconcile returns the events in memory. In the first run after midnight UTC it adds those that were offloaded
// within reconcileOffloadedFor. A start does not count as a new day, so restarts load no offloaded event.
func (w *Worker) eventsToReconcile(ctx context.Context, today int64) ([]holdfast.EventSummary, error) {
	events, err := w.cfg.Client.FindEvents(ctx, holdfast.EventFilter{InMemory: true})
	w.reconciledDay.CompareAndSwap(0, today)
	if err != nil || w.reconciledDay.Load() == today {
		return events, err
	}
	fromMs := time.Now().Add(-reconcileOffloadedFor).UnixMilli()
	offloaded, err := w.cfg.Client.FindEvents(ctx, holdfast.EventFilter{OffloadedFromMs: fromMs})
	return append(events, offloaded...), err
}

// ReconcileAll compares the provider's and the cluster's payment records for all events that use this worker's provider
// account. It returns the number of differences that it could not repair.
func (w *Worker) ReconcileAll(ctx context.Context) (differences int, err error) {
	account, err := w.providerAccountID(ctx)
	if err != nil {
		return 0, err
	}
	today := time.Now().Unix() / 86_400
	events, err := w.eventsToReconcile(ctx, today)
	if err != nil {
		return 0, err
	}
	var listed *providerPayments
	oldest := time.Now()
	for _, e := range events {
		event, err := w.cfg.Client.Event(ctx, e.EventRef, client.AllowStale())
		if err != nil {
			return differences, err
		}
		if c := event.Spec.PaymentRules; event.Suspended || c.Account != account || c.Mode != w.mode {
			continue // a suspended event waits for RecoverPayments
		}
		if listed == nil {
			id, err := w.ClusterIdentity(ctx, event.Shard)
			if err != nil {
				return differences, err
			}
			if listed, err = w.listProviderPayments(ctx, id.Cluster, time.Now().Add(-lookBackDefault)); err != nil {
				return differences, err
			}
		}
		r, err := w.reconcile(ctx, event.EventRef, ReconcileOptions{Repair: true}, listed)
		if err != nil {
			return differences, err
		}
		if !r.OldestWaitingSince.IsZero() && r.OldestWaitingSince.Before(oldest) {
			oldest = r.OldestWaitingSince
		}
		for _, d := range r.Differences {
			w.log.Warn("a payment differs between the provider and the shard", "event", event.Name, "kind",
				string(d.Kind), "payment", string(d.Payment), "hold", d.Hold.String(), "shard_minor", d.ShardMinor,
				"provider_minor", d.ProviderMinor, "repaired", d.Repaired)
			if !d.Repaired {
				differences++
			}
		}
	}
	w.reconciledDay.Store(today)
	w.stats.OldestWaitSeconds.Store(int64(time.Since(oldest) / time.Second))
	return differences, nil
}
