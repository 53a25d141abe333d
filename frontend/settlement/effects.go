package settlement

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	"github.com/holdfast-db/holdfast"
	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/payment"
)

// This file executes effects. Each method calls the provider, and then acknowledges the effect by reporting the result
// to the shard. If a method returns an error, nothing was acknowledged, and the effect is retried after its lease
// expires.

// Execute executes one effect, such as a capture or a refund. It returns nil once the shard has committed the result, or
// if the effect is obsolete.
func (c *Executor) Execute(ctx context.Context, e client.Effect, id client.ClusterIdentity) error {
	// The payment's key includes the restore epoch, which changes when the cluster is restored from a backup. Use the
	// epoch stored in the effect, if any, so that the key stays the same.
	key := payment.Key{Cluster: id.Cluster, RestoreEpoch: cmp.Or(e.RestoreEpoch, id.RestoreEpoch), Event: e.Event.ID,
		Hold: e.Hold, Attempt: e.Attempt}
	a := paymentAttempt{Event: e.Event, Key: key, Ref: payment.Ref(e.Payment), Total: e.Total,
		CaptureMethod: e.CaptureMethod, StartedAt: e.StartedAt}
	switch e.Kind {
	case holdfast.EffectCheckStatus:
		return c.checkAtDeadline(ctx, e, a)
	case holdfast.EffectCapture:
		return c.capture(ctx, e, a)
	case holdfast.EffectVoid:
		return c.void(ctx, e, a)
	case holdfast.EffectRefund:
		return c.refund(ctx, e, a)
	}
	handler := c.Handlers[e.Kind]
	if handler == nil {
		return fmt.Errorf("this worker does not handle effects of kind %s", e.Kind)
	}
	err := handler(ctx, e)
	switch {
	case err == nil:
		return c.ackDone(ctx, e, ackDetails{})
	case payment.KindOf(err).Retryable():
		return c.ackRetry(ctx, e, err)
	}
	return c.ackFailed(ctx, e, ackDetails{}, errorCode(err))
}

// checkAtDeadline executes EffectCheckStatus: it checks a payment's status when the buyer's time to pay has run out. If
// the buyer has not tried to pay, the attempt fails. If the payment is still being processed, the check is repeated
// later.
func (c *Executor) checkAtDeadline(ctx context.Context, e client.Effect, a paymentAttempt) error {
	result, err := c.checkAttempt(ctx, a)
	switch {
	case isProviderError(err):
		return c.ackRetry(ctx, e, err)
	case err != nil:
		return err
	case result.Pending && result.Payment.Status == payment.StatusOpen:
		// The buyer has not paid in time. Report that the attempt has failed; the shard then schedules a void. Do not void
		// the payment here: the buyer may be paying right now, and gets the seats if Sell arrives before this report.
		return c.ack(ctx, e, client.EffectReport{Result: holdfast.EffectFailed, Payment: string(result.Payment.Ref), Code: result.Payment.Status.String()})
	case result.Pending:
		return c.ack(ctx, e, client.EffectReport{Result: holdfast.EffectRetry, Payment: string(result.Payment.Ref), Code: result.Payment.Status.String()})
	case result.Order != nil, result.Failed, result.Unmatched:
		// The seats are sold, or the payment has failed, or the money came too late and will be returned. checkAttempt has
		// sent the command for that, which also completes the effect.
		return nil
	}
	// The shard has refused the command, so the effect is still pending.
	return c.ack(ctx, e, client.EffectReport{Result: holdfast.EffectRetry, Code: result.RefusalReason.String()})
}

func (c *Executor) capture(ctx context.Context, e client.Effect, a paymentAttempt) error {
	var p payment.Payment
	err := c.CallProvider(ctx, payment.PriorityCapture, "capture", func(ctx context.Context) (err error) {
		p, err = c.Provider.Capture(ctx, a.operation(e))
		return err
	})
	switch kind := payment.KindOf(err); {
	case err == nil:
		return c.ackDone(ctx, e, ackDetails{ref: p.Ref, amountMinor: p.CapturedMinor})
	case kind == payment.Declined:
		return c.voidAfterDecline(ctx, e, a, errorCode(err))
	case kind == payment.NotFound, kind == payment.WrongState && isCancelled(err):
		return c.ackFailed(ctx, e, ackDetails{}, errorCode(err))
	}
	return c.ackRetry(ctx, e, err)
}

// voidAfterDecline cancels a payment whose capture was declined, which releases the buyer's money. It then reports the
// failed capture to the shard. If the worker crashes in between, the retry will find the payment already cancelled.
func (c *Executor) voidAfterDecline(ctx context.Context, e client.Effect, a paymentAttempt, code string) error {
	err := c.CallProvider(ctx, payment.PriorityVoid, "void", func(ctx context.Context) error {
		_, err := c.Provider.Void(ctx, a.operation(e))
		return err
	})
	if err == nil || payment.KindOf(err) == payment.NotFound {
		return c.ackFailed(ctx, e, ackDetails{}, code)
	}
	// The void failed, so retry the effect. If the payment was captured after all, the retry will see that.
	return c.ackRetry(ctx, e, err)
}

// isCancelled reports whether the payment was cancelled, so that nothing can be captured.
func isCancelled(err error) bool {
	var failure *payment.Error
	return errors.As(err, &failure) && failure.Payment != nil && failure.Payment.Status == payment.StatusCancelled
}

// void cancels the attempt's payment. If the provider has already captured the money, void reports a failure with the
// captured amount, so that the shard can sell the seats or refund the money.
func (c *Executor) void(ctx context.Context, e client.Effect, a paymentAttempt) error {
	// BlocksSeats means that the shard keeps the seats from other buyers until this effect is done. With automatic
	// capture, it does so because the buyer may have been charged at the last moment.
	seatsAwaitResult := e.BlocksSeats && a.CaptureMethod == holdfast.CaptureAutomatic
	if a.Ref == "" || seatsAwaitResult {
		// The payment may exist even if its reference is unknown here, because the frontend that created it may have
		// crashed. The way to find it is to repeat the create request with the same idempotency key.
		p, err := c.fetchOrCreatePayment(ctx, a)
		if payment.KindOf(err) == payment.NotFound {
			return c.ackDone(ctx, e, ackDetails{})
		} else if isProviderError(err) {
			return c.ackRetry(ctx, e, err)
		} else if err != nil {
			return err
		}
		a.Ref = p.Ref
		if seatsAwaitResult && p.Status == payment.StatusProcessing {
			// The buyer paid in time with a slow method, such as direct debit. The seats stay reserved until the
			// provider reports whether the payment succeeded.
			return c.ack(ctx, e, client.EffectReport{Result: holdfast.EffectInProgress, Payment: string(p.Ref), Code: p.Status.String()})
		}
	}
	class := payment.PriorityVoid
	if e.BlocksSeats {
		class = payment.PriorityUrgentVoid
	}
	err := c.CallProvider(ctx, class, "void", func(ctx context.Context) error {
		_, err := c.Provider.Void(ctx, a.operation(e))
		return err
	})
	var failure *payment.Error
	switch kind := payment.KindOf(err); {
	case err == nil, kind == payment.NotFound:
		return c.ackDone(ctx, e, ackDetails{ref: a.Ref})
	case kind == payment.WrongState && errors.As(err, &failure) && failure.Payment != nil && failure.Payment.Status == payment.StatusCaptured:
		p := failure.Payment
		if left := p.CapturedMinor - p.RefundedMinor; left > 0 {
			return c.ackFailed(ctx, e, ackDetails{ref: a.Ref, amountMinor: left}, "captured")
		}
		// Everything that was captured has been refunded, which is as good as a void.
		return c.ackDone(ctx, e, ackDetails{ref: a.Ref})
	case isInvalidRequest(kind):
		return c.ackFailed(ctx, e, ackDetails{ref: a.Ref}, errorCode(err))
	}
	return c.ackRetry(ctx, e, err)
}

// refund asks the provider for the refund that e describes, after checking that it has not been made already. An
// idempotency key alone would not prevent a double refund: the provider forgets keys after a day, and a refund may be
// pending for weeks.
func (c *Executor) refund(ctx context.Context, e client.Effect, a paymentAttempt) error {
	r, refundedManually, err := c.findRefund(ctx, e, a)
	switch {
	case isProviderError(err):
		return c.ackRetry(ctx, e, err)
	case err != nil:
		return err
	case refundedManually:
		return c.ackDone(ctx, e, ackDetails{amountMinor: e.Amount.AmountMinor})
	}
	if operation := a.operation(e); r.Effect != operation.Effect {
		err = c.CallProvider(ctx, payment.PriorityRefund, "refund", func(ctx context.Context) (err error) {
			r, err = c.Provider.Refund(ctx, operation)
			return err
		})
	}
	switch kind := payment.KindOf(err); {
	case err == nil && r.Status == payment.RefundDone:
		return c.ackDone(ctx, e, ackDetails{amountMinor: r.Amount.AmountMinor})
	case err == nil && r.Status == payment.RefundPending:
		return c.ack(ctx, e, client.EffectReport{Result: holdfast.EffectInProgress, Code: "pending"})
	case err == nil:
		return c.ackFailed(ctx, e, ackDetails{}, cmp.Or(r.FailureReason, "refund_failed"))
	case kind == payment.Declined, kind == payment.NotFound, kind == payment.WrongState, isInvalidRequest(kind):
		return c.ackFailed(ctx, e, ackDetails{}, errorCode(err))
	}
	return c.ackRetry(ctx, e, err)
}

// isInvalidRequest reports whether the provider rejected the request itself, so that an identical retry would fail too.
// After such an error, a void or refund is immediately left to an operator. A capture is still retried, because giving
// up would cost the buyer their seats.
func isInvalidRequest(kind payment.ErrorKind) bool {
	return kind == payment.Invalid || kind == payment.IdempotencyConflict
}

// findRefund searches the provider's refunds for one that an earlier execution of e has made. ownRefund is zero if
// there is none. refundedManually is true if the organizer has already refunded the amount at the provider, so that no
// further refund is needed.
func (c *Executor) findRefund(ctx context.Context, e client.Effect, a paymentAttempt) (ownRefund payment.Refund, refundedManually bool, err error) {
	var all []payment.Refund
	err = c.CallProvider(ctx, payment.PriorityFetch, "refunds", func(ctx context.Context) (err error) {
		all, err = c.Provider.Refunds(ctx, a.Ref)
		return err
	})
	if err != nil {
		return ownRefund, false, err
	}
	total := int64(0)
	for _, r := range all {
		if r.Effect == e.ID && r.Key == a.Key {
			ownRefund = r
		}
		if r.Status != payment.RefundFailed {
			total += r.Amount.AmountMinor
		}
	}
	ownRefundValid := ownRefund.Effect != 0 && ownRefund.Status != payment.RefundFailed
	return ownRefund, !ownRefundValid && total >= e.RefundedMinor+e.Amount.AmountMinor, nil
}

// ackDetails is what an effect has learned from the provider. Each field is zero if there is nothing to report.
type ackDetails struct {
	ref         payment.Ref // the provider's id of the payment
	amountMinor int64       // the amount captured or refunded, in minor units
}

// ackDone tells the shard that the effect succeeded.
func (c *Executor) ackDone(ctx context.Context, e client.Effect, d ackDetails) error {
	return c.ack(ctx, e, client.EffectReport{Result: holdfast.EffectDone, Payment: string(d.ref),
		Amount: holdfast.Money{AmountMinor: d.amountMinor}})
}

// ackFailed tells the shard that the effect failed, and that another try would not help.
func (c *Executor) ackFailed(ctx context.Context, e client.Effect, d ackDetails, code string) error {
	c.Log.Warn("an effect did not succeed; the shard decides what follows", "event", e.Event.ID.String(), "shard", uint32(e.Event.Shard),
		"effect", e.ID.String(), "kind", e.Kind.String(), "hold", e.Hold.String(), "payment", e.Payment, "code", code)
	return c.ack(ctx, e, client.EffectReport{Result: holdfast.EffectFailed, Payment: string(d.ref),
		Amount: holdfast.Money{AmountMinor: d.amountMinor}, Code: code})
}

// ackRetry asks the shard to schedule another try.
func (c *Executor) ackRetry(ctx context.Context, e client.Effect, err error) error {
	return c.ack(ctx, e, client.EffectReport{Result: holdfast.EffectRetry, Code: errorCode(err)})
}

// ack reports an effect's result to the shard. It is not an error if the shard no longer knows the effect: that means
// the effect was already completed or replaced.
func (c *Executor) ack(ctx context.Context, e client.Effect, report client.EffectReport) error {
	report.Effect, report.Event = e.ID, e.Event
	report.Amount.Currency = e.Total.Currency
	err := c.SendCommand(ctx, "ack "+report.Result.String(), func(ctx context.Context) error { return c.Cluster.ReportEffect(ctx, report) })
	switch {
	case errors.Is(err, holdfast.EffectNotFound):
		return nil
	case report.Result != holdfast.EffectRetry && (errors.Is(err, holdfast.AmountMismatch) || errors.Is(err, holdfast.PaymentReused)):
		// The shard rejected the result because it differs from what was requested. The effect will be retried until it
		// reaches its retry limit and is left to an operator.
		var refused *client.Refusal
		errors.As(err, &refused)
		c.Log.Error("the provider did something else than requested", "event", e.Event.ID.String(), "shard", uint32(e.Event.Shard),
			"effect", e.ID.String(), "kind", e.Kind.String(), "payment", e.Payment, "refused", refused.Outcome.String())
		return c.ack(ctx, e, client.EffectReport{Result: holdfast.EffectRetry, Code: refused.Outcome.String()})
	}
	c.Stats.countAck(report.Result, err)
	return err
}

// isProviderError reports whether the provider returned the error, not the shard or this process.
func isProviderError(err error) bool {
	return errors.As(err, new(*payment.Error))
}

// errorCode returns a short code for a provider's error.
func errorCode(err error) string {
	failure, ok := errors.AsType[*payment.Error](err)
	if !ok {
		return "unknown"
	}
	if failure.Kind == payment.WrongState && failure.Payment != nil {
		return failure.Payment.Status.String()
	}
	return cmp.Or(failure.DeclineCode, failure.Code, failure.Kind.String())
}
