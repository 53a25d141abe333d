package checkouthttp

import (
	"context"
	"errors"
	"time"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/process/timing"
	"github.com/holdfast-db/holdfast/internal/web/checkout"
	"github.com/holdfast-db/holdfast/internal/web/overload"
	"github.com/holdfast-db/holdfast/internal/web/server"
)

// overdueInterval is how often a frontend asks the cluster about payments whose deadline has passed without a known
// result.
const overdueInterval = 5 * time.Second

// limitPayments refuses new payments from a network with too many failed payments: a person there is probably testing
// stolen cards.
func (s *Service) limitPayments(r *server.Request) error {
	if wait, ok := s.cfg.Payments.MayPay(r.Address); !ok {
		return r.LimitExceeded(wait, "too_many_failed_payments",
			"too many payments from your network failed; nothing was charged, and your seats stay held until the hold expires")
	}
	return nil
}

// paymentBegun records a new payment for the limit on failed payments (see limitPayments). The payment counts as failed
// unless it later succeeds. Pass again = true if the payment is for an existing, unpaid order.
func (s *Service) paymentBegun(r *server.Request, p *checkout.BeginResult, again bool) {
	r.RememberHolder()
	if p.Order != nil {
		s.paymentEnded(p.Hold.ID, p.Order)
		return
	}
	s.cfg.Payments.PaymentBegun(r.Address, overload.Attempt{Event: r.Event.Ref.ID, Hold: p.Hold.ID, Number: p.Hold.Attempt,
		ForUnpaidOrder: again, Deadline: p.Expires.Add(holdfast.PaymentGracePeriod)})
}

// paymentEnded records whether a hold's payment succeeded, for the limit on failed payments. o is the hold's order, or
// the zero value if there is none. Only a paid order proves success: the seats alone may have been sold to another
// buyer.
func (s *Service) paymentEnded(id holdfast.HoldID, o *holdfast.Order) {
	if o.SaleKind == holdfast.SoldByPayment && o.State != holdfast.OrderUnpaid && o.State != holdfast.OrderCancelled {
		s.cfg.Payments.Paid(id)
	} else {
		s.cfg.Payments.End(id)
	}
}

// WatchOverduePayments calls CountOverduePayments regularly, until ctx ends.
func (s *Service) WatchOverduePayments(ctx context.Context) {
	for range timing.Ticks(ctx, overdueInterval) {
		s.CountOverduePayments(ctx)
	}
}

// CountOverduePayments asks the cluster for the result of each payment whose deadline has passed, and records it for
// the limit on failed payments. A lookup that fails is repeated by the next call.
func (s *Service) CountOverduePayments(ctx context.Context) {
	for id, event := range s.cfg.Payments.Overdue(s.cfg.Now()) {
		o, err := s.cfg.Client.GetOrder(ctx, holdfast.EventRef{ID: event}, id.Order(), client.AllowStale())
		if errors.Is(err, holdfast.NotFound) && s.isStillOpen(ctx, event, id) {
			continue
		}
		if err == nil || errors.Is(err, holdfast.NotFound) {
			s.paymentEnded(id, &o)
		}
	}
}

// isStillOpen reports whether the shard has given a hold more time, and notes how much.
func (s *Service) isStillOpen(ctx context.Context, event holdfast.EventID, id holdfast.HoldID) bool {
	h, err := s.cfg.Client.GetHold(ctx, holdfast.EventRef{ID: event}, id, client.AllowStale())
	isOpen := err == nil && h.Remaining > 0
	if isOpen {
		s.cfg.Payments.Extended(id, s.cfg.Now().Add(h.Remaining+holdfast.PaymentGracePeriod))
	}
	return isOpen
}

// paymentChecked updates the per-network rate limits once a payment's status is known. A failed payment counts against
// the buyer's network. A paid order earns it more tries at entering codes.
func (s *Service) paymentChecked(id holdfast.HoldID, status checkout.PaymentStatus) {
	switch {
	case status.State == checkout.PaymentSold:
		if buyer, paid := s.cfg.Payments.Sold(id); paid {
			s.cfg.Codes.OrderPaid(buyer)
		}
	case status.State == checkout.PaymentFailed, status.DeclineCode != "":
		s.cfg.Payments.Declined(id)
	}
}
