package checkout

import (
	"cmp"
	"context"
	"errors"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// This file makes a checkout request safe to repeat. A copy of a request can arrive minutes after the original, when
// the buyer has cancelled the payment or chosen other seats. That copy must not start a payment.
//
// The shard rejects such a copy by its idempotency key, but it learns a checkout's key only from the BeginPayment
// command. Two kinds of request do not need that command: one that continues an existing payment attempt, and one for
// which the shard refuses to compute a price. They send it anyway, only to record their key.

// recordIdempotencyKey makes the shard remember the request's idempotency key without starting a payment. It sends a
// BeginPayment command, whose key the shard stores even if it refuses the command. So that no payment starts, the
// caller must pass the number of the payment attempt in progress, or invalidAttempt.
func (s *Service) recordIdempotencyKey(
	ctx context.Context, request client.PaymentRequest, attempt holdfast.Attempt,
) error {
	if request.IdempotencyKey == "" {
		return nil
	}
	request.Attempt = attempt
	if _, err := s.Client.BeginPayment(ctx, request); !errors.As(err, new(*holdfast.Refusal)) {
		return err
	}
	return nil
}

// invalidAttempt is a payment attempt number that the shard always refuses. The shard accepts only the number of a
// hold's current or next attempt, which is at most AttemptsMax+1.
const invalidAttempt = holdfast.AttemptsMax + 2

// failAndBlockDuplicates returns err, the reason why the hold could not be priced. If err is a refusal by the shard,
// the request's idempotency key is recorded first, so that a late copy of the request cannot start a payment.
func (p *purchase) failAndBlockDuplicates(ctx context.Context, err error) error {
	if !errors.As(err, new(*holdfast.Refusal)) {
		return err
	}
	p.request.Amount = p.result.Hold.Amount // a refused quote may have no total, but BeginPayment needs some amount
	return cmp.Or(p.recordIdempotencyKey(ctx, p.request, invalidAttempt), err)
}

// checkNotAlreadyFailed returns ErrAttemptFailed if this request repeats an earlier request whose payment attempt has
// ended. The shard would refuse the repeat anyway, but only after the buyer's details had been encrypted again, and a
// hold's details may be encrypted only a few times.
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

// explainReusedKey turns the refusal "command reused" into ErrAttemptFailed. In a checkout, that refusal means that the
// request's idempotency key belongs to an earlier payment attempt, which has ended.
func explainReusedKey(err error) error {
	if errors.Is(err, holdfast.CommandReused) {
		return ErrAttemptFailed
	}
	return err
}

// cancelAttempt cancels the payment attempt in progress, unless this request is a retry. A retry must cancel nothing:
// the attempt in progress was started by the request's first try, or by a later request.
func (p *purchase) cancelAttempt(ctx context.Context) (err error) {
	p.result.Hold, err = p.Client.CancelPaymentBefore(ctx, nextCommand, p.holdRef())
	return err
}

// nextCommand is the command with which a checkout records its idempotency key on the shard. Earlier steps of the
// checkout detect a retry by asking whether the shard has already seen this command with that key.
const nextCommand = client.StepBeginPayment

func (p *purchase) holdRef() client.HoldRef {
	r := &p.request
	return client.HoldRef{IdempotencyKey: r.IdempotencyKey, Event: r.Event, Buyer: r.Buyer, Hold: r.Hold}
}
