package checkouthttp

import (
	"io"
	"net/http"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/web/checkout"
	"github.com/holdfast-db/holdfast/internal/web/clustersecret"
	"github.com/holdfast-db/holdfast/internal/web/orders"
	"github.com/holdfast-db/holdfast/internal/web/page"
	"github.com/holdfast-db/holdfast/internal/web/present"
	"github.com/holdfast-db/holdfast/internal/web/server"
)

// payAgain begins a new payment for an order whose earlier payment could not be captured.
func (s *Service) payAgain(r *server.Request, order holdfast.Order) error {
	if err := s.limitPayments(r); err != nil {
		return err
	}
	p, err := s.cfg.Checkout.PayAgain(r.Context(), r.Event, order, r.IdempotencyKey)
	if err != nil {
		return err
	}
	s.paymentBegun(r, &p, true)
	return r.JSON(http.StatusOK, s.newCheckoutResponse(r.Event, p, s.cfg.Orders.LinkToken(r, order)))
}

func (s *Service) getRepaymentStatus(r *server.Request, order holdfast.Order) error {
	status, expires, err := s.cfg.Checkout.PayAgainStatus(r.Context(), r.Event, order)
	if err != nil {
		return err
	}
	s.paymentChecked(order.ID.Hold(), status)
	return r.JSON(http.StatusOK, s.newPaymentStatusResponse(r, order.ID, s.cfg.Orders.LinkToken(r, order), status, expires))
}

// payAgainForm begins a new payment for an unpaid order, and redirects to payAgainPage, which asks for the card.
func (s *Service) payAgainForm(r *server.Request, order holdfast.Order) error {
	if err := r.CheckCSRF(); err != nil {
		return err
	}
	if err := s.limitPayments(r); err != nil {
		return err
	}
	token := s.cfg.Orders.LinkToken(r, order)
	next := orders.PayAgainPath(order.ID, token)
	if p, err := s.cfg.Checkout.PayAgain(r.Context(), r.Event, order, ""); err != nil {
		r.SetErrorNotice(err)
		next = clustersecret.OrderPagePath(order.ID, token)
	} else {
		s.paymentBegun(r, &p, true)
	}
	return r.SeeOther(next)
}

// payAgainPage shows the payment form for an unpaid order, or redirects to the order if there is nothing to pay. It
// never starts a new payment attempt, because link scanners may fetch this page automatically.
func (s *Service) payAgainPage(r *server.Request, order holdfast.Order) error {
	token := s.cfg.Orders.LinkToken(r, order)
	orderPath := clustersecret.OrderPagePath(order.ID, token)
	h, payments, err := s.cfg.Checkout.HoldOfUnpaidOrder(r.Context(), r.Event, order)
	if err != nil {
		return r.SeeOther(orderPath)
	}
	status, expires, statusErr := s.cfg.Checkout.PayAgainStatus(r.Context(), r.Event, order)
	s.paymentChecked(h.ID, status)
	if statusErr == nil && status.State != checkout.PaymentPending {
		return r.SeeOther(orderPath)
	}
	form, err := payments.GetOrCreate(r.Context(), s.cfg.Checkout.PayAgainAttempt(r.Event, h))
	if err != nil {
		r.SetErrorNotice(err)
		return r.SeeOther(orderPath)
	}
	p := r.NewPage()
	pay := payView(p, payments, h.Buyer, s.cfg.PublicURL+orders.PayAgainPath(order.ID, token), h.Amount)
	pay.ClientSecret = form.ClientSecret
	p.Policy.Pay = pay
	v := page.CheckoutView{
		Frame:   p.Frame,
		Event:   present.EventHead(p),
		State:   page.CheckoutPaying,
		Hold:    *present.Hold(p, h),
		Pay:     pay,
		Bill:    present.Bill(p, checkout.AmountDue(r.Event, h)),
		Confirm: "/api/v1/orders/" + order.ID.String() + "/confirm?t=" + token,
	}
	v.NewTab = s.newTabForm(p, h, orders.PayAgainPath(order.ID, token))
	v.Timer = &page.Timer{RemainingMs: h.TimeLeft().Milliseconds()}
	if statusErr == nil {
		v.Failure = s.newPaymentStatusResponse(r, order.ID, token, status, expires).Message
	}
	return p.Render(http.StatusOK, func(w io.Writer) error { return s.cfg.Pages.Checkout(w, v) })
}
