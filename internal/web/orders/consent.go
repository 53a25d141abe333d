package orders

import (
	"context"
	"errors"
	"net/http"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/document/locale"
	"github.com/holdfast-db/holdfast/internal/protocol/apierror"
	"github.com/holdfast-db/holdfast/internal/store/customer"
	"github.com/holdfast-db/holdfast/internal/web/checkout"
	"github.com/holdfast-db/holdfast/internal/web/page"
	"github.com/holdfast-db/holdfast/internal/web/server"
)

// This file has the links with which a customer confirms or withdraws their consent to an organization's marketing. Opening one only
// asks, because email scanners open links. An edge frontend forwards the change, because it can read no address.

func (s *Service) customers() customer.Store {
	return customer.Store{Client: s.cfg.Client, Vault: s.cfg.Persons, Now: s.cfg.Now}
}

func (s *Service) subscribePage(r *server.Request) error {
	if _, ok := s.cfg.Secret.VerifySubscribeToken(r.FormValue("t"), r.Event.Ref.ID); !ok {
		return apierror.NotFound("link")
	}
	l := r.Language()
	return r.ConfirmPage(page.ConfirmView{Title: l.Text("Subscribe to marketing emails?"), Button: l.Text("Subscribe"),
		Message: l.Text("This confirms the box that was ticked with your order. You can unsubscribe at any time.")})
}

func (s *Service) subscribeForm(p *server.PageRequest) error {
	order, ok := s.cfg.Secret.VerifySubscribeToken(p.FormValue("t"), p.Event.Ref.ID)
	if !ok {
		return apierror.NotFound("link")
	}
	if err := s.subscribe(p.Request, order); err != nil {
		return err
	}
	p.SetNotice(page.NoticeSuccess, p.Locale.Text("You have subscribed to marketing emails."))
	return p.Redirect("")
}

func (s *Service) subscribe(r *server.Request, order holdfast.OrderID) error {
	if s.isEdge() {
		return s.forwardConsent(r, func(ctx context.Context) error { return s.cfg.PaymentFrontends.Subscribe(ctx, r.Event.Ref.ID, order) })
	}
	return consentError(s.customers().SubscribeByOrder(r.Context(), r.Event.Ref, r.Event.Spec(), order))
}

func unsubscribeQuestion(l *locale.Locale) page.ConfirmView {
	return page.ConfirmView{Title: l.Text("Unsubscribe from marketing emails?"), Button: l.Text("Unsubscribe"),
		Message: l.Text("This applies to all events of this organizer. You will still get emails about your tickets.")}
}

func (s *Service) unsubscribePage(r *server.Request) error {
	if _, ok := s.cfg.Secret.VerifyUnsubscribeToken(r.FormValue("t"), r.Event.Ref.ID); !ok {
		return apierror.NotFound("link")
	}
	return r.ConfirmPage(unsubscribeQuestion(r.Language()))
}

func (s *Service) unsubscribeForm(p *server.PageRequest) error {
	order, ok := s.cfg.Secret.VerifyUnsubscribeToken(p.FormValue("t"), p.Event.Ref.ID)
	if !ok {
		return apierror.NotFound("link")
	}
	if err := s.unsubscribe(p.Request, order); err != nil {
		return err
	}
	p.SetNotice(page.NoticeSuccess, p.Locale.Text("You have unsubscribed from marketing emails."))
	return p.Redirect("")
}

func (s *Service) unsubscribe(r *server.Request, order holdfast.OrderID) error {
	if s.isEdge() {
		return s.forwardConsent(r, func(ctx context.Context) error { return s.cfg.PaymentFrontends.Unsubscribe(ctx, r.Event.Ref.ID, order) })
	}
	return consentError(s.customers().WithdrawByOrder(r.Context(), r.Event.Ref, r.Event.Spec(), order))
}

func (s *Service) leaveListPage(r *server.Request) error {
	organization, _, ok := s.cfg.Secret.VerifyLeaveListToken(r.FormValue("t"))
	if !ok {
		return apierror.NotFound("link")
	}
	return r.ConfirmPageOf(organization, unsubscribeQuestion(r.Language()))
}

func (s *Service) leaveListForm(p *server.PageRequest) error {
	if err := s.leaveList(p.Request, p.FormValue("t")); err != nil {
		return err
	}
	p.SetNotice(page.NoticeSuccess, p.Locale.Text("You have unsubscribed from marketing emails."))
	return p.SeeOther("/find") // the home page may be cached, or lead on to an event, and would lose the notice
}

func (s *Service) leaveList(r *server.Request, token string) error {
	organization, address, ok := s.cfg.Secret.VerifyLeaveListToken(token)
	switch {
	case !ok:
		return apierror.NotFound("link")
	case s.isEdge():
		return s.forwardConsent(r, func(ctx context.Context) error { return s.cfg.PaymentFrontends.LeaveList(ctx, token) })
	}
	return consentError(s.customers().Withdraw(r.Context(), organization, address))
}

var errConsentUnavailable = &holdfast.Error{Kind: holdfast.Unavailable, Message: "the consent cannot be changed right now; try again"}

// consentError hides from a customer the refusals that only the site's operator can end.
func consentError(err error) error {
	switch {
	case errors.Is(err, customer.ErrNoConsent):
		return apierror.NotFound("link")
	case errors.Is(err, holdfast.UpgradePending), errors.Is(err, holdfast.CustomersFull):
		return errConsentUnavailable
	}
	return err
}

func (s *Service) forwardConsent(r *server.Request, forward func(context.Context) error) error {
	err := s.Calls.Do(r.Context(), forward)
	if refusal, ok := errors.AsType[*apierror.Error](err); err == nil || ok && refusal.Status == http.StatusNotFound {
		return err
	}
	s.cfg.Log.WarnContext(r.Context(), "no payment frontend has changed a consent", "err", err)
	return errConsentUnavailable
}

// consentForEdge returns the handler of a forwarded request about an order.
func (s *Service) consentForEdge(change func(*server.Request, holdfast.OrderID) error) server.Handler {
	return func(r *server.Request) error {
		asked, err := s.readForwarded(r)
		if err == nil {
			err = change(r, asked.Order)
		}
		if err != nil {
			return err
		}
		return r.JSON(http.StatusOK, checkout.ForwardedResponse{})
	}
}

func (s *Service) leaveListForEdge(r *server.Request) error {
	token, err := checkout.ReadLeaveListRequest(r.Request, s.cfg.Secret.ForwardingKeys(), s.cfg.Now())
	if err != nil {
		return err
	}
	if s.isEdge() {
		return checkout.ErrUnavailable
	}
	if err := s.leaveList(r, token); err != nil {
		return err
	}
	return r.JSON(http.StatusOK, checkout.ForwardedResponse{})
}
