package settlement

import (
	"cmp"
	"context"
	"fmt"
	mathrand "math/rand/v2"
	"slices"
	"time"

	"github.com/holdfast-db/holdfast"
	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/fsm/command"
	"github.com/holdfast-db/holdfast/internal/timing"
	"github.com/holdfast-db/holdfast/payment"
)

// Reconciliation compares the payments of this cluster at the provider with those in the shards, and reports every
// difference. Payments in progress are counted separately. Payments can change during the comparison, so a difference
// is reported only if a second check finds it again.

// Report is the result of a reconciliation of one event.
type Report struct {
	Event              client.EventRef
	From, To           time.Time // time range of the payments listed at the provider
	LogIndex           uint64    // shard log index at which the payments were read
	RestoreEpoch       holdfast.RestoreEpoch
	PaymentsInShard    int       // payments of the event in the shard
	PaymentsAtProvider int       // payments of the event at the provider
	PaymentsInProgress int       // payments with work in progress
	OldestWaitingSince time.Time // start of the oldest payment attempt that is waiting for the provider; zero if none
	Ledger             client.Ledger
	CapturedMinor      int64 // total captured at the provider, in minor currency units
	RefundedMinor      int64
	// ManuallyRefundedMinor is the part of Ledger.Refunded that the organizer paid back without the provider.
	ManuallyRefundedMinor int64
	Differences           []Difference
}

// ReconcileOptions selects the payments to compare.
type ReconcileOptions struct {
	// LookBack is how far back to list the provider's payments (default one week). The range is extended to cover the
	// oldest payment in the shard.
	LookBack time.Duration
	// Repair fixes the differences that can be fixed by reporting the provider's state to the shard.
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
func (w *Worker) Reconcile(ctx context.Context, event client.EventRef, options ReconcileOptions) (Report, error) {
	event, err := w.cfg.Client.Locate(ctx, event)
	if err != nil {
		return Report{}, err
	}
	return w.reconcile(ctx, event, options, nil)
}

// providerPayments is the provider's list of payments by event.
type providerPayments struct {
	period  payment.TimeRange
	byEvent map[holdfast.EventID][]payment.Payment
}

func (w *Worker) reconcile(ctx context.Context, event client.EventRef, options ReconcileOptions, list *providerPayments) (Report, error) {
	records, err := w.readShardRecords(ctx, event)
	if err != nil {
		return Report{}, err
	}
	from := records.listingStart(time.Now().Add(-cmp.Or(options.LookBack, lookBackDefault)))
	if list == nil || list.period.From.After(from) {
		if list, err = w.listProviderPayments(ctx, records.Cluster, from); err != nil {
			return Report{}, err
		}
	}
	r := Report{Event: event, From: list.period.From, To: list.period.To, LogIndex: records.LogPosition.Index, RestoreEpoch: records.RestoreEpoch, PaymentsInShard: len(records.Payments), Ledger: records.Ledger}
	suspected := records.compare(list.byEvent[event.ID], &r)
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

// shardRecords are the payments and paid orders of an event in its shard.
type shardRecords struct {
	client.EventPayments
	byRef                map[payment.Ref]*client.Payment
	byHold               map[holdfast.HoldID][]*client.Payment
	ordersWithoutPayment []client.Order // paid orders whose payment the shard does not list
}

func (w *Worker) readShardRecords(ctx context.Context, event client.EventRef) (*shardRecords, error) {
	payments, err := w.cfg.Client.Payments(ctx, event)
	if err != nil {
		return nil, err
	}
	b := &shardRecords{EventPayments: payments, byRef: make(map[payment.Ref]*client.Payment, len(payments.Payments)), byHold: make(map[holdfast.HoldID][]*client.Payment, len(payments.Payments))}
	hasOrder := make(map[holdfast.HoldID]bool, len(payments.Payments))
	for i := range payments.Payments {
		p := &payments.Payments[i]
		if p.Ref != "" {
			b.byRef[payment.Ref(p.Ref)] = p
		}
		b.byHold[p.Hold] = append(b.byHold[p.Hold], p)
		hasOrder[p.Hold] = hasOrder[p.Hold] || p.Ordered
	}
	for o, err := range w.cfg.Client.Orders(ctx, event) {
		if err != nil {
			return nil, err
		}
		if o.SaleKind == command.SoldByPayment && !hasOrder[o.ID.Hold()] && (o.State == holdfast.OrderPaid || o.State == holdfast.OrderCapturing) {
			b.ordersWithoutPayment = append(b.ordersWithoutPayment, o)
		}
	}
	return b, nil
}

// listingStart returns where to start listing the provider's payments: at since or at the shard's oldest payment,
// whichever is earlier.
func (b *shardRecords) listingStart(since time.Time) time.Time {
	for i := range b.Payments {
		if begun := b.Payments[i].StartedAt.Add(-clockSkewMax); !b.Payments[i].StartedAt.IsZero() && begun.Before(since) {
			since = begun
		}
	}
	return since
}

// listProviderPayments reads the provider's payments of all events of the cluster.
func (w *Worker) listProviderPayments(ctx context.Context, cluster string, from time.Time) (*providerPayments, error) {
	l := &providerPayments{period: payment.TimeRange{From: from, To: time.Now().Add(clockSkewMax)}, byEvent: map[holdfast.EventID][]payment.Payment{}}
	count := 0
	for after := payment.Cursor(""); ; {
		var page payment.Page
		err := w.CallProvider(ctx, payment.PriorityReconcile, "list", func(ctx context.Context) (err error) {
			page, err = w.cfg.Provider.List(ctx, l.period, after)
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
				l.byEvent[p.Key.Event] = append(l.byEvent[p.Key.Event], p)
			}
		}
		if count += len(page.Payments); count > listedPaymentsMax {
			return nil, &holdfast.Error{Kind: holdfast.Overloaded, Op: "reconcile", Message: fmt.Sprintf("the provider lists more than %d payments: choose a shorter period", listedPaymentsMax)}
		}
		if after = page.Next; after == "" {
			return l, nil
		}
	}
}

// find returns the shard's record of a provider's payment, or nil.
func (b *shardRecords) find(p *payment.Payment) *client.Payment {
	if recorded := b.byRef[p.Ref]; recorded != nil {
		return recorded
	}
	for _, recorded := range b.byHold[p.Key.Hold] {
		if recorded.Attempt == p.Key.Attempt && recorded.Ref == "" {
			return recorded
		}
	}
	return nil
}

// compare returns all differences and fills in the report's counters.
func (b *shardRecords) compare(listed []payment.Payment, r *Report) (found []Difference) {
	r.PaymentsAtProvider = len(listed)
	seen := make(map[*client.Payment]bool, len(listed))
	for i := range listed {
		p := &listed[i]
		r.CapturedMinor += p.CapturedMinor
		r.RefundedMinor += p.RefundedMinor
		recorded := b.find(p)
		if recorded != nil {
			seen[recorded] = true
		}
		// The provider's list does not show whether a dispute is open or won. Flag the payment as a possible
		// difference, so that recheck fetches it individually.
		if recorded != nil && recorded.Dispute != 0 && recorded.Dispute != holdfast.DisputeLost && p.Dispute.State != 0 {
			found = append(found, newDifference(DisputeDiffers, recorded, p))
			continue
		}
		found = appendDifference(found, recorded, p)
	}
	for i := range b.Payments {
		recorded := &b.Payments[i]
		r.ManuallyRefundedMinor += recorded.ManuallyRefundedMinor
		if inProgress(recorded) {
			r.PaymentsInProgress++
		}
		if awaitsProvider(recorded) && (r.OldestWaitingSince.IsZero() || recorded.StartedAt.Before(r.OldestWaitingSince)) {
			r.OldestWaitingSince = recorded.StartedAt
		}
		if !seen[recorded] {
			found = appendDifference(found, recorded, nil)
		}
	}
	for _, o := range b.ordersWithoutPayment {
		found = append(found, Difference{Kind: OrderWithoutPayment, Hold: o.ID.Hold(), Attempt: o.Attempt, Payment: payment.Ref(o.Payment), ShardMinor: o.Amount.AmountMinor,
			Currency: o.Amount.Currency, RepairAdvice: repairAdvice[OrderWithoutPayment]})
	}
	return found
}

// inProgress reports whether there is unfinished work on a payment.
func inProgress(p *client.Payment) bool {
	return p.State == holdfast.PaymentBegun || p.Effect != 0
}

// awaitsProvider reports whether a status check, a capture or a void is pending. Refunds do not count, since they may
// take days.
func awaitsProvider(p *client.Payment) bool {
	switch p.State {
	case holdfast.PaymentBegun, holdfast.PaymentVoidPending, holdfast.PaymentCapturing:
		return !p.StartedAt.IsZero() && !p.EffectDeadLettered
	}
	return false
}

func appendDifference(found []Difference, recorded *client.Payment, p *payment.Payment) []Difference {
	kind := compareStates(recorded, p)
	if kind == "" {
		return found
	}
	return append(found, newDifference(kind, recorded, p))
}

// recheck reads the payments of the given differences again, from the shard and from the provider, and returns the
// differences that persist.
func (w *Worker) recheck(ctx context.Context, event client.EventRef, suspected []Difference) (found []Difference, err error) {
	b, err := w.readShardRecords(ctx, event)
	if err != nil {
		return suspected, err
	}
	for i, d := range suspected {
		if i >= rechecksMax {
			return append(found, suspected[i:]...), nil
		}
		if d.Kind == OrderWithoutPayment {
			if slices.ContainsFunc(b.ordersWithoutPayment, func(o client.Order) bool { return o.ID.Hold() == d.Hold }) {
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
		recorded := b.byRef[d.Payment]
		if p != nil {
			recorded = b.find(p)
		}
		if recorded == nil && p == nil {
			for _, other := range b.byHold[d.Hold] {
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

// repair fixes differences, as far as options allows, by reporting the provider's state of each payment to the shard.
func (w *Worker) repair(ctx context.Context, event client.EventRef, found []Difference, options ReconcileOptions) {
	for i := range found {
		d := &found[i]
		chosen := options.Repair && slices.Contains(repairable, d.Kind) || options.AcceptRefunds && d.Kind == RefundNotRecorded
		if d.Payment == "" || !chosen {
			continue
		}
		p, err := w.executor.fetchOrCreatePayment(ctx, paymentAttempt{Ref: d.Payment})
		if err == nil && (d.Kind == RefundMissingAtProvider || d.Kind == RefundNotRecorded) {
			err = w.executor.reportRefunds(ctx, event, p, d.shardCapturedMinor, d.shardCapturedMinor-d.ShardMinor)
		} else if err == nil {
			_, err = w.executor.reportPayment(ctx, paymentAttempt{Event: event, Key: p.Key, Ref: p.Ref, Total: p.Amount, CaptureMethod: p.CaptureMethod, StartedAt: p.Created}, p)
		}
		d.Repaired = err == nil
		if err != nil {
			w.log.Warn("a difference could not be repaired", "payment", string(d.Payment), "kind", string(d.Kind), "error", err)
		}
	}
}

// reconcilePeriodically reconciles all events of the account until ctx ends. The interval is random, so that workers do
// not read the provider's list at the same time.
func (w *Worker) reconcilePeriodically(ctx context.Context) {
	every := w.cfg.ReconcileEvery
	for timing.Sleep(ctx, every/2+mathrand.N(every)) {
		n, err := w.ReconcileAll(ctx)
		switch {
		case ctx.Err() != nil:
			return
		case err != nil:
			w.stats.ReconcileFailures.Add(1)
			w.log.Warn("reconciliation failed", "error", err)
			continue
		}
		w.stats.LastReconciledUnixMs.Store(time.Now().UnixMilli())
		w.stats.Differences.Store(int64(n))
		if n > 0 {
			w.log.Error("payments differ between the provider and the shards: run holdfast payments reconcile", "differences", n)
		}
	}
}

// ReconcileAll reconciles all events of the account and returns the number of differences that it could not repair.
func (w *Worker) ReconcileAll(ctx context.Context) (differences int, err error) {
	account, err := w.providerAccountID(ctx)
	if err != nil {
		return 0, err
	}
	events, err := w.cfg.Client.Events(ctx)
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
		if c := event.Spec.PaymentRules; !c.Enabled() || c.Account != account || c.Mode != w.mode {
			continue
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
			w.log.Warn("a payment differs between the provider and the shard", "event", event.Name, "kind", string(d.Kind), "payment", string(d.Payment), "hold", d.Hold.String(),
				"shard_minor", d.ShardMinor, "provider_minor", d.ProviderMinor, "repaired", d.Repaired)
			if !d.Repaired {
				differences++
			}
		}
	}
	w.stats.OldestWaitSeconds.Store(int64(time.Since(oldest) / time.Second))
	return differences, nil
}
