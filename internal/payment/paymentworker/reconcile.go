package paymentworker

import (
	"cmp"
	"context"
	"fmt"
	"iter"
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
	// oldest payment in the shard, and the time that a restore has lost.
	LookBack time.Duration
	// Repair enables the one automatic repair: telling the shard the payment's current state at the provider.
	// Differences that this cannot resolve are only reported.
	Repair bool
}

const (
	lookBackDefault = 7 * 24 * time.Hour
	recheckDelay    = 3 * time.Second // wait before a difference is checked again
	listedPagesMax  = 1 << 16         // limit on the pages of one listing
	readTriesMax    = 30              // for one page or payment
	rechecksMax     = 10_000          // further differences are reported as first found, and not yet repaired
)

// Reconcile compares the provider's and the shard's records of one event's payments, and reports the differences.
func (w *Worker) Reconcile(ctx context.Context, event holdfast.EventRef, options ReconcileOptions) (Report, error) {
	event, err := w.books.Locate(ctx, event)
	if err != nil {
		return Report{}, err
	}
	records, err := w.readShardRecords(ctx, event)
	if err != nil {
		return Report{}, err
	}
	from := records.listingStart(time.Now().Add(-cmp.Or(options.LookBack, lookBackDefault)))
	listed, err := w.listSince(ctx, records.Cluster, from)
	if err != nil {
		return Report{}, err
	}
	return w.reconcile(ctx, event, records, listed, nil, options)
}

// books is the part of the client with which reconciliation reads the shards.
type books interface {
	Locate(context.Context, holdfast.EventRef) (holdfast.EventRef, error)
	FindEvents(context.Context, holdfast.EventFilter, ...client.ReadOption) ([]holdfast.EventSummary, error)
	Payments(context.Context, holdfast.EventRef, ...client.ReadOption) (holdfast.EventPayments, error)
	Orders(context.Context, holdfast.EventRef, ...client.ReadOption) iter.Seq2[holdfast.Order, error]
}

// providerPayments holds all payments of the cluster that the provider has created in a period, with their disputes.
// The zero value stands for no period.
type providerPayments struct {
	period   payment.TimeRange
	untilNow bool // no payment was newer when the listing began
	byEvent  map[holdfast.EventID][]payment.Payment
	captured int            // how many have taken money
	next     payment.Cursor // where a listing that was cut short goes on
}

// covers reports whether the payment of an attempt that began at this time would be among those listed.
func (listed *providerPayments) covers(startedAt time.Time) bool {
	period := listed.period
	return !period.From.IsZero() && (startedAt.IsZero() || !startedAt.Before(period.From.Add(clockSkewMax))) &&
		(listed.untilNow || startedAt.Before(period.To.Add(-clockSkewMax)))
}

// reconcile compares an event's records with what the provider has listed. known has the differences that an earlier
// call has left. They are reported again without a call to the provider, unless something has changed.
func (w *Worker) reconcile(
	ctx context.Context, event holdfast.EventRef, records *shardRecords, listed *providerPayments, known []Difference,
	options ReconcileOptions,
) (Report, error) {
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
	var suspected []Difference
	for _, d := range records.compare(listed, event.ID, known, &r) {
		if slices.ContainsFunc(known, func(old Difference) bool { return !old.needsRecheck && old.isSame(&d) }) {
			r.Differences = append(r.Differences, d)
		} else {
			suspected = append(suspected, d)
		}
	}
	if len(suspected) == 0 {
		return r, nil
	}
	if !timing.Sleep(ctx, recheckDelay) {
		return r, ctx.Err()
	}
	found, err := w.recheck(ctx, event, suspected)
	if err == nil && options.Repair {
		err = w.repair(ctx, event, found)
	}
	r.Differences = append(r.Differences, found...)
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
	payments, err := w.books.Payments(ctx, event)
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
	for o, err := range w.books.Orders(ctx, event) {
		if err != nil {
			return nil, err
		}
		isPaid := o.State == holdfast.OrderPaid || o.State == holdfast.OrderCapturing
		if isPaid && hasOwnPayment(&o) && !hasOrder[o.ID.Hold()] {
			records.ordersWithoutPayment = append(records.ordersWithoutPayment, o)
		}
	}
	return records, nil
}

// hasOwnPayment reports whether the provider must have a payment for the order. That of a basket belongs to its first order.
func hasOwnPayment(o *holdfast.Order) bool {
	return o.SaleKind == holdfast.SoldByPayment && !slices.ContainsFunc(o.Links, func(link holdfast.OrderLink) bool {
		return link.SoldTogether && link.Relation == holdfast.Origin
	})
}

// listingStart returns the time from which to list the provider's payments. It moves the given time back if necessary,
// to include the shard's oldest payment, and all the time that a restore has lost, with a margin of clockSkewMax.
func (records *shardRecords) listingStart(since time.Time) time.Time {
	if lost := records.RestoredTo.Add(-clockSkewMax); !records.RestoredTo.IsZero() && lost.Before(since) {
		since = lost
	}
	for i := range records.Payments {
		begun := records.Payments[i].StartedAt.Add(-clockSkewMax)
		if !records.Payments[i].StartedAt.IsZero() &&
			begun.Before(since) {
			since = begun
		}
	}
	return since
}

// listSince reads all payments of the cluster that the provider has created since a time.
func (w *Worker) listSince(ctx context.Context, cluster string, from time.Time) (*providerPayments, error) {
	listed, err := w.list(ctx, cluster, payment.TimeRange{From: from, To: time.Now().Add(clockSkewMax)}, "", listedPagesMax)
	if err != nil {
		return nil, err
	}
	if listed.next != "" {
		return nil, &holdfast.Error{Kind: holdfast.Overloaded, Op: "reconcile",
			Message: fmt.Sprintf("the provider lists more than %d pages of payments: choose a shorter period", listedPagesMax)}
	}
	listed.untilNow = true
	return listed, nil
}

// list reads up to pagesMax pages of the provider's payments, newest first. If more follow, the result has a cursor, and
// its period begins later.
func (w *Worker) list(
	ctx context.Context, cluster string, period payment.TimeRange, after payment.Cursor, pagesMax int,
) (*providerPayments, error) {
	listed := &providerPayments{period: period, byEvent: map[holdfast.EventID][]payment.Payment{}, next: after}
	for range pagesMax {
		var page payment.Page
		err := w.readPatiently(ctx, "list", func(ctx context.Context) (err error) {
			page, err = w.cfg.Provider.List(ctx, period, listed.next)
			return err
		})
		if err != nil {
			return nil, err
		}
		for _, p := range page.Payments {
			listed.period.From = p.Created
			if p.Key.Cluster != cluster {
				continue
			}
			if p.Disputed {
				if p, err = w.fetchPatiently(ctx, p.Ref); err != nil {
					return nil, err
				}
			}
			if p.CapturedMinor > 0 {
				listed.captured++
			}
			listed.byEvent[p.Key.Event] = append(listed.byEvent[p.Key.Event], p)
		}
		listed.next = page.Next
		if page.Next == "" {
			listed.period.From = period.From
			break
		}
	}
	return listed, nil
}

// readPatiently makes a call for reconciliation, and repeats it after temporary errors.
func (w *Worker) readPatiently(ctx context.Context, step string, read func(context.Context) error) error {
	for try := 1; ; try++ {
		err := w.CallProvider(ctx, payment.PriorityReconcile, step, read)
		if !payment.KindOf(err).Retryable() || try == readTriesMax || !timing.Sleep(ctx, errorPause) {
			return err
		}
	}
}

func (w *Worker) fetchPatiently(ctx context.Context, ref payment.Ref) (p payment.Payment, err error) {
	err = w.readPatiently(ctx, "fetch", func(ctx context.Context) (err error) {
		p, err = w.cfg.Provider.Fetch(ctx, ref)
		return err
	})
	return p, err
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

// compare returns all differences between the provider's listed payments and the shard's records of an event. For a
// known difference whose payment is not listed, it uses what the provider has last said. It also fills in the counts and
// totals of r.
func (records *shardRecords) compare(
	listed *providerPayments, event holdfast.EventID, known []Difference, r *Report,
) (found []Difference) {
	r.PaymentsAtProvider = len(listed.byEvent[event])
	atProvider := make(map[payment.Ref]bool, r.PaymentsAtProvider)
	seen := make(map[*holdfast.Payment]bool, r.PaymentsAtProvider)
	add := func(p payment.Payment) {
		recorded := records.find(&p)
		atProvider[p.Ref] = true
		seen[recorded] = true
		found = appendDifference(found, recorded, &p)
	}
	for _, p := range listed.byEvent[event] {
		r.CapturedMinor += p.CapturedMinor
		r.RefundedMinor += p.RefundedMinor
		add(p)
	}
	missing := map[payment.Ref]bool{}
	for _, d := range known {
		missing[d.Payment] = d.Kind == MissingAtProvider
		if d.atProvider != nil && !atProvider[d.Payment] {
			add(*d.atProvider)
		}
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
		isJudged := recorded.DeadLettered || listed.covers(recorded.StartedAt) || missing[payment.Ref(recorded.Ref)]
		if isJudged && !seen[recorded] {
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
			d.needsRecheck = true
			found = append(found, d)
			continue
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
			current, err := w.fetchPatiently(ctx, d.Payment)
			switch kind := payment.KindOf(err); {
			case err == nil:
				p = &current
			case kind == payment.Invalid:
				// Only this payment cannot be read, for example because its id is another provider's. Report it as first
				// found, but repair nothing from a state that was not confirmed.
				d.atProvider = nil
				found = append(found, d)
				continue
			case kind != payment.NotFound:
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
// at the provider.
func (w *Worker) repair(ctx context.Context, event holdfast.EventRef, found []Difference) error {
	var reported []*Difference
	for i := range found {
		d := &found[i]
		hasRefundToBook := d.Kind == RefundNotRecorded || d.mayBePartlyRefunded()
		isRepairable := slices.Contains(repairable, d.Kind) || hasRefundToBook
		if d.atProvider == nil || d.needsRecheck || !isRepairable {
			continue
		}
		var err error
		p := *d.atProvider
		if d.Kind == RefundMissingAtProvider || hasRefundToBook {
			err = w.executor.reportRefunds(ctx, event, p, d.shardCapturedMinor, d.shardCapturedMinor-d.ShardMinor)
		} else {
			_, err = w.executor.reportPayment(ctx, attemptOf(event, p), p)
		}
		if err != nil {
			d.needsRecheck = true
			w.log.Warn("a difference could not be repaired", "payment", string(d.Payment), "kind", string(d.Kind),
				"error", err)
			continue
		}
		reported = append(reported, d)
	}
	if len(reported) == 0 {
		return nil
	}
	// The shard may have refused or ignored a report, so only its records say what is repaired.
	records, err := w.readShardRecords(ctx, event)
	if err != nil {
		return err
	}
	for _, d := range reported {
		d.Repaired = compareStates(records.find(d.atProvider), d.atProvider) != d.Kind
	}
	return nil
}
