package stripe

import (
	"context"
	"errors"
	"fmt"

	api "github.com/stripe/stripe-go/v76"

	"github.com/holdfast-db/holdfast"
	"github.com/holdfast-db/holdfast/payment"
)

// idempotencyKeysMax limits how many idempotency keys one operation can try. An operation may need several, because once a request
// has failed, Stripe replays that error for its key for a day. See runOnce.
const idempotencyKeysMax = 8

// operation holds the callbacks that runOnce needs to make one change at Stripe, such as a capture, and retry it
// safely.
type operation[T any] struct {
	name           string
	idempotencyKey string
	// send sends the operation once. The second result says whether Stripe replayed a stored answer.
	send func(ctx context.Context, key string) (T, bool, error)
	// checkDone asks Stripe for the operation's state. done is true if it must not be sent: it has already been executed,
	// or it is no longer possible and err says why.
	checkDone func(ctx context.Context) (result T, done bool, err error)
	// reload fetches the current state of the payment or refund that call returned.
	reload func(ctx context.Context, made T) (T, error)
}

// runOnce executes an operation at most once, even if other workers have tried it before or are trying it now.
//
// Stripe saves the first response for each idempotency key for a day, even an error. A failed operation can therefore
// be retried only with a new key. All workers try the same sequence of keys, starting from the first, and Stripe
// executes at most one request per key. When Stripe replays a saved error, runOnce checks whether the failed request
// took effect anyway, and tries the next key only if it did not. When no response arrives, runOnce returns an error,
// and the caller's retry ends up at the same key.
//
// Set lookFirst if an earlier try may be so old that Stripe has forgotten its key. runOnce then checks whether the
// operation has already taken effect before sending it.
func runOnce[T any](ctx context.Context, c *Client, lookFirst bool, l operation[T]) (T, error) {
	var none T
	if lookFirst {
		if v, done, err := l.checkDone(ctx); err != nil || done {
			return v, err
		}
	}
	for round := range idempotencyKeysMax {
		key := l.idempotencyKey
		if round > 0 {
			key = fmt.Sprintf("%s#%d", l.idempotencyKey, round)
		}
		v, remembered, err := l.send(ctx, key)
		if err == nil {
			if remembered {
				return l.reload(ctx, v)
			}
			return v, nil
		}
		f := c.classify(ctx, l.name, err)
		if !f.replayed && f.Kind != payment.WrongState && f.Kind != payment.IdempotencyConflict {
			return none, f.Error
		}
		if v, done, err := l.checkDone(ctx); err != nil || done {
			return v, err
		}
		if !f.replayed {
			return none, f.Error
		}
	}
	return none, &payment.Error{Kind: payment.ResultUnknown, Op: l.name, Message: "Stripe has stored an error for every key of this operation; repeat it after a day, when Stripe has deleted them"}
}

// Create creates the payment for in.Key, or returns it if it already exists.
func (c *Client) Create(ctx context.Context, in payment.CreateRequest) (payment.Payment, error) {
	const op = "create"
	if err := in.Key.Check(); err != nil {
		return payment.Payment{}, err
	}
	if err := payment.CheckAmount(in.Amount); err != nil {
		return payment.Payment{}, err
	}
	if in.FirstSentAt.IsZero() {
		return payment.Payment{}, invalidError(op, "the time of BeginPayment is required, to find an earlier payment")
	}
	in.CaptureMethod = max(in.CaptureMethod, holdfast.CaptureManual)
	method, methods := api.PaymentIntentCaptureMethodManual, c.cfg.Methods
	if len(in.Methods) > 0 {
		if _, err := payment.ParseMethods(in.Methods); err != nil {
			return payment.Payment{}, err
		}
		methods = in.Methods
	}
	switch in.CaptureMethod {
	case holdfast.CaptureManual:
	case holdfast.CaptureAutomatic:
		method = api.PaymentIntentCaptureMethodAutomatic
	default:
		return payment.Payment{}, invalidError(op, "the capture method is neither manual nor at once")
	}
	made, err := runOnce(ctx, c, payment.IdempotencyKeyMayHaveExpired(in.FirstSentAt, c.cfg.Now()), operation[payment.Payment]{
		name: op, idempotencyKey: in.Key.String(),
		send: func(ctx context.Context, key string) (payment.Payment, bool, error) {
			params := &api.PaymentIntentParams{
				Amount: toStripe(in.Amount), Currency: api.String(string(in.Amount.Currency)), CaptureMethod: api.String(string(method)),
				PaymentMethodTypes: api.StringSlice(methods.Usable(in.Amount.Currency, in.CaptureMethod)),
			}
			params.AddMetadata(MetadataKey, in.Key.String())
			params.Context, params.IdempotencyKey = ctx, api.String(key)
			return c.callAndConvert(op, func() (*api.PaymentIntent, error) { return c.intents.New(params) })
		},
		checkDone: func(ctx context.Context) (payment.Payment, bool, error) {
			found, err := c.find(ctx, op, in.Key, c.searchRange(in.FirstSentAt))
			if err != nil || len(found) == 0 {
				return payment.Payment{}, false, err
			}
			return found[0], true, nil
		},
		reload: func(ctx context.Context, made payment.Payment) (payment.Payment, error) {
			return c.fetch(ctx, op, made.Ref)
		},
	})
	if err == nil && (made.Amount != in.Amount || made.CaptureMethod != in.CaptureMethod || made.Key != in.Key) {
		return payment.Payment{}, &payment.Error{Kind: payment.IdempotencyConflict, Op: op, Message: "the payment with this key was created for " + made.Amount.String() + ", or with another capture method"}
	}
	return made, err
}

// callAndConvert runs call and converts the resulting intent to a Payment. It also reports whether Stripe replayed a stored
// answer.
func (c *Client) callAndConvert(op string, call func() (*api.PaymentIntent, error)) (payment.Payment, bool, error) {
	intent, err := call()
	if err != nil {
		return payment.Payment{}, false, err
	}
	p, err := c.paymentOf(op, intent)
	return p, isReplay(intent.LastResponse), err
}

// Capture takes the full amount of an authorised payment.
func (c *Client) Capture(ctx context.Context, act payment.Operation) (payment.Payment, error) {
	const op = "capture"
	if act.Amount.AmountMinor <= 0 {
		return payment.Payment{}, invalidError(op, "the amount is required")
	}
	taken, err := c.captureOrVoid(ctx, op, act, payment.StatusCaptured, payment.StatusAuthorised, func(key string) (*api.PaymentIntent, error) {
		params := &api.PaymentIntentCaptureParams{AmountToCapture: toStripe(act.Amount)}
		params.AddExpand("latest_charge")
		params.Context, params.IdempotencyKey = ctx, api.String(key)
		return c.intents.Capture(string(act.Payment), params)
	})
	if err == nil && (taken.CapturedMinor != act.Amount.AmountMinor || taken.Amount.Currency != act.Amount.Currency) {
		return taken, &payment.Error{Kind: payment.WrongState, Op: op, Payment: &taken, Message: fmt.Sprintf("%d %s were captured instead of %d %s",
			taken.CapturedMinor, taken.Amount.Currency, act.Amount.AmountMinor, act.Amount.Currency)}
	}
	return taken, err
}

// Void cancels a payment that was not captured.
func (c *Client) Void(ctx context.Context, act payment.Operation) (payment.Payment, error) {
	return c.captureOrVoid(ctx, "void", act, payment.StatusCancelled, 0, func(key string) (*api.PaymentIntent, error) {
		params := &api.PaymentIntentCancelParams{CancellationReason: api.String(string(api.PaymentIntentCancellationReasonAbandoned))}
		params.AddExpand("latest_charge")
		params.Context, params.IdempotencyKey = ctx, api.String(key)
		return c.intents.Cancel(string(act.Payment), params)
	})
}

// captureOrVoid implements Capture and Void: it uses call to take a payment from status "from" to the final status "to". If
// from is 0, the payment may start in any status except captured, cancelled or processing.
func (c *Client) captureOrVoid(ctx context.Context, op string, act payment.Operation, to, from payment.Status, call func(key string) (*api.PaymentIntent, error)) (payment.Payment, error) {
	if err := checkRef(op, act.Payment); err != nil {
		return payment.Payment{}, err
	}
	if err := act.Key.Check(); err != nil {
		return payment.Payment{}, err
	}
	moved, err := runOnce(ctx, c, payment.IdempotencyKeyMayHaveExpired(act.FirstSentAt, c.cfg.Now()), operation[payment.Payment]{
		name: op, idempotencyKey: act.Key.String() + ":" + op,
		send: func(_ context.Context, key string) (payment.Payment, bool, error) {
			return c.callAndConvert(op, func() (*api.PaymentIntent, error) { return call(key) })
		},
		checkDone: func(ctx context.Context) (payment.Payment, bool, error) {
			p, err := c.fetch(ctx, op, act.Payment)
			final := p.Status == payment.StatusCaptured || p.Status == payment.StatusCancelled
			switch {
			case err != nil, p.Status == to:
				return p, true, err
			case from != 0 && p.Status != from, final, p.Status == payment.StatusProcessing:
				return p, true, &payment.Error{Kind: payment.WrongState, Op: op, Payment: &p}
			}
			return p, false, nil
		},
		reload: func(ctx context.Context, made payment.Payment) (payment.Payment, error) {
			return c.fetch(ctx, op, made.Ref)
		},
	})
	if e, ok := errors.AsType[*payment.Error](err); ok && e.Kind == payment.WrongState && e.Payment == nil {
		// Stripe said that the payment's state forbids the call, yet the state that we read afterwards allows it. The
		// state must have changed in between, so return an error that the caller will retry.
		e.Kind = payment.Busy
	}
	return moved, err
}

// Refund refunds a payment. Repeated calls with the same act.Effect make only one refund.
func (c *Client) Refund(ctx context.Context, act payment.Operation) (payment.Refund, error) {
	const op = "refund"
	if err := checkRef(op, act.Payment); err != nil {
		return payment.Refund{}, err
	}
	if err := act.Key.Check(); err != nil {
		return payment.Refund{}, err
	}
	if act.Amount.AmountMinor <= 0 || act.Effect == 0 {
		return payment.Refund{}, invalidError(op, "the amount and the effect are required")
	}
	effect := act.Effect.String()
	made, err := runOnce(ctx, c, payment.IdempotencyKeyMayHaveExpired(act.FirstSentAt, c.cfg.Now()), operation[payment.Refund]{
		name: op, idempotencyKey: act.Key.String() + ":" + op + ":" + effect,
		send: func(ctx context.Context, key string) (payment.Refund, bool, error) {
			params := &api.RefundParams{
				PaymentIntent: api.String(string(act.Payment)), Amount: toStripe(act.Amount), Reason: api.String(string(api.RefundReasonRequestedByCustomer)),
			}
			params.AddMetadata(MetadataKey, act.Key.String())
			params.AddMetadata(MetadataEffect, effect)
			params.Context, params.IdempotencyKey = ctx, api.String(key)
			got, err := c.refunds.New(params)
			if err != nil {
				return payment.Refund{}, false, err
			}
			return refundOf(got), isReplay(got.LastResponse), nil
		},
		checkDone: func(ctx context.Context) (payment.Refund, bool, error) {
			all, err := c.listRefunds(ctx, op, act.Payment)
			for _, r := range all {
				if r.Key == act.Key && r.Effect == act.Effect {
					return r, true, nil
				}
			}
			return payment.Refund{}, false, err
		},
		reload: func(ctx context.Context, made payment.Refund) (payment.Refund, error) {
			return c.fetchRefund(ctx, op, made.Ref)
		},
	})
	if e, ok := errors.AsType[*payment.Error](err); ok && e.Kind == payment.WrongState && e.Payment == nil {
		now, failed := c.fetch(ctx, op, act.Payment)
		if failed != nil {
			return made, failed
		}
		e.Payment = &now
	}
	if err == nil && made.Amount != act.Amount {
		return made, &payment.Error{Kind: payment.IdempotencyConflict, Op: op, Message: "the refund for this effect was created for " + made.Amount.String()}
	}
	return made, err
}
