package checkout

import (
	"cmp"
	"context"
	"errors"

	"github.com/holdfast-db/holdfast"
	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/fsm/command"
)

// This file makes a checkout request safe to repeat. A copy of a request can arrive minutes after the original, when
// the buyer has cancelled the payment or chosen other seats. That copy must not start a payment.
//
// The shard prevents this if it has seen the request's idempotency key, which it records with the BeginPayment command.
// So a request that reuses an attempt, or whose price the shard refuses, must leave its key there too.

// recordIdempotencyKey makes the shard record the request's idempotency key, if it has one. It sends a BeginPayment
// command that has no other effect: attempt must be the number of the attempt in progress, or invalidAttempt. The shard
// records the key even if it refuses the command.
func (s *Service) recordIdempotencyKey(ctx context.Context, request client.PaymentRequest, attempt holdfast.Attempt) error {
	if request.IdempotencyKey == "" {
		return nil
	}
	request.Attempt = attempt
	if _, err := s.Client.BeginPayment(ctx, request); !errors.As(err, new(*client.Refusal)) {
		return err
	}
	return nil
}

// invalidAttempt is an attempt number that the shard always refuses. The shard accepts only a hold's current or next
// number, which is at most AttemptsMax+1.
const invalidAttempt = holdfast.AttemptsMax + 2

// recordKeyAndFail returns err, the reason why the hold could not be priced. If the shard refused the price, it first
// records the idempotency key.
func (p *purchase) recordKeyAndFail(ctx context.Context, err error) error {
	if !errors.As(err, new(*client.Refusal)) {
		return err
	}
	p.request.Amount = p.result.Hold.Amount // a refused quote may have no total, but BeginPayment needs some amount
	return cmp.Or(p.recordIdempotencyKey(ctx, p.request, invalidAttempt), err)
}

// checkNotAlreadyFailed returns ErrAttemptFailed if this request repeats one whose attempt has ended. The shard would
// refuse it later anyway. But by then the buyer's details would have been encrypted again, and that is allowed only a
// few times for each hold.
func (p *purchase) checkNotAlreadyFailed(ctx context.Context) error {
	if p.result.Hold.Attempt == 0 {
		return nil
	}
	used, err := p.Client.IdempotencyKeyUsed(ctx, nextCommand, p.holdRef())
	if err == nil && used {
		return ErrAttemptFailed
	}
	return err
}

// explainReusedKey converts holdfast.CommandReused to ErrAttemptFailed. In a checkout, CommandReused means that the
// request's idempotency key belongs to an earlier payment attempt, which has ended.
func explainReusedKey(err error) error {
	if errors.Is(err, holdfast.CommandReused) {
		return ErrAttemptFailed
	}
	return err
}

// cancelAttempt cancels the attempt in progress, unless this request is a repetition: the attempt is then the request's
// own, or a newer one.
func (p *purchase) cancelAttempt(ctx context.Context) (err error) {
	p.result.Hold, err = p.Client.CancelPaymentOnce(ctx, nextCommand, p.holdRef())
	return err
}

// storeDetails stores the buyer's encrypted details, if there are any. A repeated request stores nothing, because the
// buyer may have entered newer details since.
func (p *purchase) storeDetails(ctx context.Context, encrypted []byte) error {
	if encrypted == nil {
		return nil
	}
	if err := p.Client.PutPersonOnce(ctx, nextCommand, p.holdRef(), encrypted); !errors.Is(err, holdfast.CommandReused) {
		return err
	}
	return nil
}

// nextCommand is the command that follows the preparing steps above, and records the request's idempotency key. The
// steps recognise a repetition by asking whether the shard has seen this command with that key.
const nextCommand = command.KindBeginPayment

func (p *purchase) holdRef() client.HoldRef {
	r := &p.request
	return client.HoldRef{IdempotencyKey: r.IdempotencyKey, Event: r.Event, Buyer: r.Buyer, Hold: r.Hold}
}
