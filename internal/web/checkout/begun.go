package checkout

import (
	"context"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/web/eventcache"
)

// This file saves most orders one of their round trips to the cluster. Most buyers pay at the first try, so the frontend that
// has begun an attempt asks the provider without reading the hold again. The shard still decides about the sale.

// rememberedHoldsMax limits Service.newHolds and Service.begun.
const rememberedHoldsMax = 1 << 15

// begunAttempt is an attempt that this frontend has begun, and whose status no request has asked for yet.
type begunAttempt struct {
	Attempt
	buyer holdfast.BuyerID
}

func (s *Service) limitCaches() {
	s.setUp.Do(func() {
		s.newHolds.Max = rememberedHoldsMax
		s.begun.Max = rememberedHoldsMax
	})
}

// rememberAttempt notes an attempt for isSoldAtFirstTry. It does not if the provider's calls are scarce: a webhook may sell
// the hold first, and a read of the hold then saves a call.
func (p *purchase) rememberAttempt(a Attempt) {
	if direct, ok := withoutLimits(p.payments).(*DirectPayments); ok && !direct.worker.CallsAreScarce() {
		p.limitCaches()
		p.begun.Set(a.Hold, &begunAttempt{Attempt: a, buyer: p.request.Buyer}, p.result.Hold.Remaining)
	}
}

// isSoldAtFirstTry checks a remembered attempt, and forgets it. Only a sale is final. After any other result, the hold may have
// another attempt by now, so the caller must read it.
func (s *Service) isSoldAtFirstTry(ctx context.Context, event *eventcache.Event, buyer holdfast.BuyerID, id holdfast.HoldID) bool {
	s.limitCaches()
	begun, isKnown := s.begun.Get(id)
	payments := s.Accounts.For(event)
	if !isKnown || begun.buyer != buyer || payments == nil {
		return false
	}
	s.begun.Set(id, nil, 0)
	status, err := payments.CheckStatus(ctx, begun.Attempt)
	return err == nil && status.State == PaymentSold
}
