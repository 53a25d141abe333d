package checkout

import (
	"context"
	"errors"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

// This file releases or changes holds, including those with a payment in progress.

// Release gives back the seats of a hold. A payment in progress is cancelled first.
//
// Release, Swap and SetPriceTypes may send several commands, each with its own id, so the CommandID must be zero.
func (s *Service) Release(ctx context.Context, request client.HoldRef) error {
	return s.changeHold(ctx, client.StepRelease, request, func(ref client.HoldRef) error {
		return s.Client.Release(ctx, ref)
	})
}

// Swap exchanges the seats of a hold. A payment in progress is cancelled first, because its amount cannot change. A zero
// code keeps the hold's access code.
func (s *Service) Swap(ctx context.Context, ref client.HoldRef, seats client.IndexSelections,
	code holdfast.AccessCode, network holdfast.Trait) (h holdfast.Hold, err error) {
	err = s.changeHold(ctx, client.StepSwap, ref, func(ref client.HoldRef) (err error) {
		h, err = s.Client.Swap(ctx, client.SwapRequest{IdempotencyKey: ref.IdempotencyKey, Event: ref.Event,
			Buyer: ref.Buyer, Hold: ref.Hold, ByIndex: seats, Code: code, Network: network})
		return err
	})
	return h, err
}

// SetPriceTypes sets the price type, such as adult or child, of held seats. A payment in progress is cancelled first,
// because its amount cannot change.
func (s *Service) SetPriceTypes(
	ctx context.Context, ref client.HoldRef, seats []client.SeatPriceType,
) (holdfast.Hold, error) {
	return s.setPrices(ctx, ref, client.PriceTypesRequest{ByIndex: seats})
}

func (s *Service) setPrices(ctx context.Context, ref client.HoldRef, request client.PriceTypesRequest) (holdfast.Hold, error) {
	request.Event = ref.Event
	request.Buyer = ref.Buyer
	request.Hold = ref.Hold
	err := s.changeHold(ctx, client.StepSetPriceTypes, ref, func(ref client.HoldRef) error {
		request.IdempotencyKey = ref.IdempotencyKey
		_, err := s.Client.SetPriceTypes(ctx, request)
		return err
	})
	if err != nil {
		return holdfast.Hold{}, err
	}
	return s.Client.GetHold(ctx, ref.Event, ref.Hold)
}

// SetDonation sets what the buyer gives on top; 0 removes it. A payment in progress is cancelled first.
func (s *Service) SetDonation(ctx context.Context, ref client.HoldRef, minor int64) (holdfast.Hold, error) {
	return s.setPrices(ctx, ref, client.PriceTypesRequest{Donation: holdfast.ChoosePrice(&minor)})
}

// secondTrySuffix is appended to an idempotency key for the second try in changeHold. Do not change it: frontends of
// different versions must derive the same key.
const secondTrySuffix = " after the payment"

// changeHold calls send, which must make the call step with the idempotency key of its argument. The shard refuses
// to change a hold while a payment is in progress. In that case changeHold cancels the payment and calls send again.
func (s *Service) changeHold(
	ctx context.Context, step client.Step, ref client.HoldRef, send func(client.HoldRef) error,
) error {
	if err := send(ref); !errors.Is(err, holdfast.HoldInPayment) {
		return err
	}
	// The shard has stored the refusal under the idempotency key, so the second try needs a different key.
	if ref.IdempotencyKey != "" {
		ref.IdempotencyKey += secondTrySuffix
	}
	// If this request is a repeat, the cancellation fails with CommandReused. That is harmless: the buyer's newer
	// payment continues, and send returns the stored result of the original request.
	if _, err := s.Client.CancelPaymentBefore(ctx, step, ref); err != nil &&
		!errors.Is(err, holdfast.CommandReused) {
		return err
	}
	return send(ref)
}
