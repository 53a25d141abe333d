package settlement

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/holdfast-db/holdfast"
	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/fsm/command"
	"github.com/holdfast-db/holdfast/fsm/faultinject"
	"github.com/holdfast-db/holdfast/internal/timing"
	"github.com/holdfast-db/holdfast/payment"
)

// A status check reads a payment from the provider and sends the matching command to the shard, such as a sale if the
// buyer has paid. A webhook, the buyer's browser or an effect triggers it. Status checks may be repeated any number of
// times, in any order.

// paymentAttempt is a buyer's attempt to pay for a hold, with what is needed to find its payment at the provider.
type paymentAttempt struct {
	Event         client.EventRef
	Key           payment.Key    // our id of the attempt, which is also the idempotency key of its payment
	Ref           payment.Ref    // the provider's id of the payment; empty if unknown
	Total         holdfast.Money // amount to pay, fixed when the attempt began
	CaptureMethod holdfast.CaptureMethod
	StartedAt     time.Time // start of the attempt by the shard's wall clock; zero if unknown
}

// operation builds the request to the provider for a capture, void or refund.
func (a paymentAttempt) operation(e client.Effect) payment.Operation {
	if faultinject.Active(faultinject.EffectTwice) {
		e.ID += holdfast.EffectID(e.Tries) << 32
	}
	// The provider forgets idempotency keys after a while, so it matters when this request may first have been sent
	// (FirstSentAt). That time is not recorded, but it cannot be before the start of the attempt.
	return payment.Operation{Payment: a.Ref, Key: a.Key, Amount: e.Amount, Effect: e.ID, FirstSentAt: a.StartedAt}
}

// attemptRef returns the attempt in the form in which package client sends it to the shard.
func (a paymentAttempt) attemptRef() client.AttemptRef {
	return client.AttemptRef{Event: a.Event, Hold: a.Key.Hold, Attempt: a.Key.Attempt, Payment: string(a.Ref)}
}

// CheckResult describes a payment after CheckStatus has read it from the provider and reported it to the shard.
type CheckResult struct {
	Payment payment.Payment
	Order   *client.Order // the order that the payment bought, in this check or an earlier one
	Pending bool          // the provider has not decided yet
	Failed  bool          // the attempt failed and nothing was charged
	// Unmatched means that the buyer paid, but the shard refused the sale, for example because the hold had expired.
	// The shard has recorded the payment, and returns the money unless it can still sell the seats.
	Unmatched     bool
	RefusalReason holdfast.Outcome // why the shard refused to sell
}

// CheckStatus reads a payment from the provider and reports its state to the shard. It returns ErrForeignPayment if the
// payment belongs to another cluster.
func (c *Executor) CheckStatus(ctx context.Context, ref payment.Ref, id client.ClusterIdentity) (CheckResult, error) {
	p, err := c.fetchOrCreatePayment(ctx, paymentAttempt{Ref: ref})
	if err != nil {
		return CheckResult{}, err
	}
	if p.Key.Cluster != id.Cluster || p.Key.RestoreEpoch != id.RestoreEpoch {
		return CheckResult{Payment: p}, ErrForeignPayment
	}
	return c.reportPayment(ctx, paymentAttempt{Event: client.EventRef{ID: p.Key.Event}, Key: p.Key, Ref: ref, Total: p.Amount, CaptureMethod: p.CaptureMethod, StartedAt: p.Created}, p)
}

// ErrForeignPayment means that a payment belongs to another cluster, or to this cluster before a restore.
var ErrForeignPayment = errors.New("the payment belongs to another cluster, or to this cluster before a restore")

// checkAttempt is CheckStatus for a caller that knows the attempt, but perhaps not the provider's id of its payment.
func (c *Executor) checkAttempt(ctx context.Context, a paymentAttempt) (CheckResult, error) {
	p, err := c.fetchOrCreatePayment(ctx, a)
	if payment.KindOf(err) == payment.NotFound {
		// This is final: the provider does not know the payment's id, or the attempt is too old to get a payment.
		return c.failAttempt(ctx, a, CheckResult{})
	}
	if err != nil {
		return CheckResult{}, err
	}
	return c.reportPayment(ctx, a, p)
}

// fetchOrCreatePayment returns an attempt's payment from the provider, or an error of kind Missing:
//
//   - If the payment's id (a.Ref) is known, it only reads the payment.
//   - Otherwise it resends the create request with the original idempotency key, so that the provider returns the
//     existing payment. At worst this creates a new, unpaid payment, which is harmless.
//   - If the provider may have forgotten that key by now, it searches the provider's list of payments instead.
func (c *Executor) fetchOrCreatePayment(ctx context.Context, a paymentAttempt) (p payment.Payment, err error) {
	switch {
	case a.Ref != "":
		err = c.CallProvider(ctx, payment.PriorityFetch, "fetch", func(ctx context.Context) (err error) {
			p, err = c.Provider.Fetch(ctx, a.Ref)
			return err
		})
	case !payment.IdempotencyKeyMayHaveExpired(a.StartedAt, c.Now()):
		err = c.CallProvider(ctx, payment.PriorityCreate, "create", func(ctx context.Context) (err error) {
			p, err = c.Provider.Create(ctx, payment.CreateRequest{Key: a.Key, Amount: a.Total, CaptureMethod: a.CaptureMethod, FirstSentAt: a.StartedAt})
			return err
		})
	default:
		var found []payment.Payment
		err = c.CallProvider(ctx, payment.PriorityFetch, "find", func(ctx context.Context) (err error) {
			found, err = c.Provider.Find(ctx, a.Key, payment.TimeRange{From: a.StartedAt.Add(-clockSkewMax), To: a.StartedAt.Add(payment.IdempotencyKeyValidFor + clockSkewMax)})
			return err
		})
		if err == nil && len(found) == 0 {
			err = &payment.Error{Kind: payment.NotFound, Op: "find", Message: "no payment has this key"}
		} else if err == nil {
			p = found[0]
		}
	}
	return p, err
}

// clockSkewMax is the largest expected difference between the provider's clock and ours.
const clockSkewMax = 10 * time.Minute

// reportPayment sends the shard the command that follows from the payment's state.
func (c *Executor) reportPayment(ctx context.Context, a paymentAttempt, p payment.Payment) (CheckResult, error) {
	result := CheckResult{Payment: p}
	otherAttempt := p.Key != a.Key
	mixesTestAndLive := p.Mode != c.Provider.Mode()
	if otherAttempt || mixesTestAndLive {
		return result, &payment.Error{Kind: payment.WrongAccount, Op: "fetch", Message: "the payment has the key of another attempt, or is of another mode"}
	}
	a.Ref = p.Ref
	available := p.Amount
	switch p.Status {
	case payment.StatusAuthorised:
	case payment.StatusCaptured:
		// Money that was refunded at the provider directly cannot pay for seats.
		if available.AmountMinor = p.CapturedMinor - p.RefundedMinor; available.AmountMinor <= 0 {
			return c.failAttempt(ctx, a, result)
		}
	case payment.StatusCancelled:
		return c.failAttempt(ctx, a, result)
	default:
		result.Pending = true
		return result, nil
	}
	result, err := c.sell(ctx, a, available, p, result)
	if err != nil || p.Dispute.State == 0 {
		return result, err
	}
	return result, c.reportDispute(ctx, a, p)
}

// sell asks the shard to sell the held seats for this payment. If the shard refuses, sell reports the payment as
// unmatched, that is, paid but without an order.
func (c *Executor) sell(ctx context.Context, a paymentAttempt, available holdfast.Money, p payment.Payment, result CheckResult) (CheckResult, error) {
	// The order may exist already, because both the buyer's browser and the webhook report the payment.
	if result.Order = c.paidOrder(ctx, a); result.Order != nil {
		return result, nil
	}
	account, err := c.ProviderAccountID(ctx)
	if err != nil {
		return result, err
	}
	err = c.SendCommand(ctx, "sell", func(ctx context.Context) error {
		order, err := c.Cluster.Sell(ctx, client.SellRequest{Event: a.Event, Hold: a.Key.Hold, SaleKind: command.SoldByPayment, Attempt: a.Key.Attempt,
			Amount: available, Payment: string(a.Ref), Mode: p.Mode, Account: account, CaptureBefore: p.CaptureBefore})
		if err == nil {
			result.Order = &order
		}
		return err
	})
	var refused *client.Refusal
	if !errors.As(err, &refused) || temporaryRefusals[refused.Outcome] {
		return result, err
	}
	result.RefusalReason = refused.Outcome
	err = c.SendCommand(ctx, "unmatched", func(ctx context.Context) error {
		return c.Cluster.ReportUnmatchedPayment(ctx, client.UnmatchedPayment{AttemptRef: a.attemptRef(), Amount: available,
			Captured: p.Status == payment.StatusCaptured, Mode: p.Mode, Account: account})
	})
	switch {
	case err == nil:
		result.Unmatched = true
		c.Stats.UnmatchedPayments.Add(1)
		c.Log.Warn("a payment has no order; it is refunded unless the seats can still be sold", "payment", string(a.Ref),
			"event", a.Key.Event.String(), "hold", a.Key.Hold.String(), "refused", result.RefusalReason.String(), "captured", p.Status == payment.StatusCaptured)
	case errors.Is(err, holdfast.PaymentInUse): // not an error: the payment belongs to an order after all
		err = nil
	case errors.As(err, &refused) && !temporaryRefusals[refused.Outcome]:
		// The shard refuses the report. Reconciliation lists the payment until an operator has dealt with it.
		c.Stats.UnreportedPayments.Add(1)
		c.Log.Error("a payment has no order, and the shard refuses the report: refund it at the provider", "payment", string(a.Ref),
			"event", a.Key.Event.String(), "hold", a.Key.Hold.String(), "refused", refused.Outcome.String())
		err = nil
	}
	return result, err
}

func (c *Executor) paidOrder(ctx context.Context, a paymentAttempt) *client.Order {
	if c.FindPaidOrder == nil {
		return nil
	}
	return c.FindPaidOrder(ctx, a.Event, a.Key, a.Ref)
}

// browserHeadStart is how long webhook handling is delayed so that the buyer's browser can report the payment first. If
// it does, the webhook needs no call to the provider.
const browserHeadStart = 250 * time.Millisecond

// awaitPaidOrder reports whether the payment already has its order, or gets it within browserHeadStart.
func (c *Executor) awaitPaidOrder(ctx context.Context, a paymentAttempt) bool {
	if c.FindPaidOrder == nil {
		return false
	}
	if c.paidOrder(ctx, a) != nil {
		return true
	}
	return timing.Sleep(ctx, browserHeadStart) && c.paidOrder(ctx, a) != nil
}

// temporaryRefusals are outcomes that do not depend on the payment, so that a later try may succeed.
var temporaryRefusals = map[holdfast.Outcome]bool{
	holdfast.CommandExpired: true, holdfast.CommandIDInFuture: true, holdfast.DedupTableFull: true, holdfast.EventUnknown: true, holdfast.PaymentsPaused: true,
}

// failAttempt reports that the attempt has failed.
func (c *Executor) failAttempt(ctx context.Context, a paymentAttempt, result CheckResult) (CheckResult, error) {
	err := c.SendCommand(ctx, "fail", func(ctx context.Context) error {
		return c.Cluster.ReportPaymentFailure(ctx, a.attemptRef())
	})
	if refused, ok := errors.AsType[*client.Refusal](err); ok && !temporaryRefusals[refused.Outcome] {
		result.RefusalReason, err = refused.Outcome, nil // the attempt has ended already, or is unknown
	}
	result.Failed = err == nil && result.RefusalReason == 0
	return result, err
}

// reportDispute reports a dispute's state to the shard, reads it from the provider again, and repeats until it is
// unchanged. This is needed because two workers' reports may arrive out of order, and the shard cannot tell which is
// newer. If the shard has not recorded the capture yet, it refuses the report, and the caller must retry.
func (c *Executor) reportDispute(ctx context.Context, a paymentAttempt, p payment.Payment) error {
	for {
		err := c.SendCommand(ctx, "dispute", func(ctx context.Context) error {
			return c.Cluster.ReportDispute(ctx, client.DisputeRequest{Event: a.Event, Payment: string(a.Ref), State: p.Dispute.State,
				Amount: holdfast.Money{AmountMinor: p.Dispute.AmountMinor, Currency: p.Amount.Currency}})
		})
		var refused *client.Refusal
		switch {
		case errors.As(err, &refused) && !temporaryRefusals[refused.Outcome] && refused.Outcome != holdfast.OrderNotPaid:
			c.Log.Warn("the shard refused the state of a dispute", "payment", string(a.Ref), "refused", refused.Outcome.String())
			return nil
		case err != nil, p.Dispute.State == holdfast.DisputeLost: // a lost dispute is final, so skip the re-read
			return err
		}
		reported := p.Dispute
		if p, err = c.fetchOrCreatePayment(ctx, a); err != nil || p.Dispute == reported || p.Dispute.State == 0 {
			return err
		}
	}
}

// HandleWebhook reads the payment named in a webhook from the provider, and reports its state to the shard. It skips
// this if the payment belongs to another cluster, or if the webhook only confirms a payment that already has its order.
func (c *Executor) HandleWebhook(ctx context.Context, webhook payment.WebhookEvent) error {
	if !webhook.Key.IsZero() {
		event, err := c.resolveEvent(ctx, webhook.Key)
		if err != nil || webhook.Paid && c.awaitPaidOrder(ctx, paymentAttempt{Event: event, Key: webhook.Key, Ref: webhook.Payment}) {
			return err
		}
	}
	p, err := c.fetchOrCreatePayment(ctx, paymentAttempt{Ref: webhook.Payment})
	if payment.KindOf(err) == payment.NotFound {
		return ErrForeignPayment // the payment belongs to another account or mode (test or live)
	} else if err != nil {
		return err
	}
	event, err := c.resolveEvent(ctx, p.Key)
	if err != nil {
		return err
	}
	a := paymentAttempt{Event: event, Key: p.Key, Ref: p.Ref, Total: p.Amount, CaptureMethod: p.CaptureMethod, StartedAt: p.Created}
	if _, err = c.reportPayment(ctx, a, p); err != nil || webhook.Kind != payment.WebhookRefund {
		return err
	}
	return c.checkRefunds(ctx, a, p)
}

// checkRefunds detects refunds of an order that first succeeded but later failed, and reports them to the shard.
// Payments without an order are skipped, because reconciliation checks those.
func (c *Executor) checkRefunds(ctx context.Context, a paymentAttempt, p payment.Payment) error {
	order, err := c.Cluster.GetOrder(ctx, a.Event, a.Key.Hold.Order())
	if errors.Is(err, holdfast.NotFound) {
		return nil
	} else if err != nil {
		return err
	}
	recorded := order.RefundedMinor
	for _, r := range order.ManualRefunds {
		recorded -= r.AmountMinor
	}
	if order.Payment != string(a.Ref) || refundedSinceRecorded(p, order.CapturedMinor) >= recorded {
		return nil
	}
	// Fetch the payment again. p was read before the order, so it may lack a refund that the order already shows, and
	// that refund would appear to have failed.
	if p, err = c.fetchOrCreatePayment(ctx, a); err != nil || refundedSinceRecorded(p, order.CapturedMinor) >= recorded {
		return err
	}
	return c.reportRefunds(ctx, a.Event, p, order.CapturedMinor, recorded)
}

// refundedSinceRecorded returns a payment's refunded amount, excluding refunds made before the shard learned of the payment. Those
// were already deducted from recordedCaptured.
func refundedSinceRecorded(p payment.Payment, recordedCaptured int64) int64 {
	return p.RefundedMinor - max(p.CapturedMinor-recordedCaptured, 0)
}

// reportRefunds tells the shard how much of p the provider has refunded. The arguments "captured" and "recorded" are
// the captured and refunded amounts according to the shard. The caller must read them before fetching p. Otherwise a
// refund made in between would be missing from p, and would appear to have failed.
func (c *Executor) reportRefunds(ctx context.Context, event client.EventRef, p payment.Payment, captured, recorded int64) error {
	q := client.RefundReport{Event: event, Payment: string(p.Ref), Refunded: holdfast.Money{AmountMinor: refundedSinceRecorded(p, captured), Currency: p.Amount.Currency}, RecordedMinor: recorded}
	if q.Refunded.AmountMinor < recorded {
		var refunds []payment.Refund // the provider lists the newest refund first
		err := c.CallProvider(ctx, payment.PriorityFetch, "refunds", func(ctx context.Context) (err error) {
			refunds, err = c.Provider.Refunds(ctx, p.Ref)
			return err
		})
		if err != nil {
			return err
		}
		q.Code = "refund_failed"
		if i := slices.IndexFunc(refunds, func(r payment.Refund) bool { return r.Status == payment.RefundFailed && r.FailureReason != "" }); i >= 0 {
			q.Code = refunds[i].FailureReason
		}
	}
	c.Log.Warn("the provider has refunded another amount than the shard has recorded", "payment", q.Payment,
		"event", p.Key.Event.String(), "hold", p.Key.Hold.String(),
		"refunded", q.Refunded.String(), "recorded_minor", recorded, "code", q.Code)
	return c.SendCommand(ctx, "report refunds", func(ctx context.Context) error { return c.Cluster.ReportRefunds(ctx, q) })
}

// resolveEvent returns the event that a payment's key names. It returns ErrForeignPayment if the key was made by
// another cluster, or by this one before its last restore.
func (c *Executor) resolveEvent(ctx context.Context, key payment.Key) (client.EventRef, error) {
	if key.IsZero() {
		return client.EventRef{}, ErrForeignPayment
	}
	event, err := c.Cluster.Locate(ctx, client.EventRef{ID: key.Event})
	if errors.Is(err, holdfast.NotFound) {
		return event, ErrForeignPayment
	} else if err != nil {
		return event, err
	}
	id, err := c.ClusterIdentity(ctx, event.Shard)
	if err != nil {
		return event, err
	}
	if key.Cluster != id.Cluster || key.RestoreEpoch != id.RestoreEpoch {
		return event, ErrForeignPayment
	}
	return event, nil
}
