package orders

import (
	"context"
	"errors"
	"net/http"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/apierror"
	"github.com/holdfast-db/holdfast/internal/store/person"
	"github.com/holdfast-db/holdfast/internal/web/checkout"
	"github.com/holdfast-db/holdfast/internal/web/page"
	"github.com/holdfast-db/holdfast/internal/web/server"
)

// This file lets a buyer withdraw their consent to an organization's marketing.

// unsubscribePage only asks, because email scanners open links.
func (s *Service) unsubscribePage(r *server.Request) error {
	if _, ok := s.cfg.Secret.VerifyUnsubscribeToken(r.FormValue("t"), r.Event.Ref.ID); !ok {
		return apierror.NotFound("link")
	}
	l := r.Language()
	return r.ConfirmPage(page.ConfirmView{Title: l.Text("Unsubscribe from marketing emails?"), Button: l.Text("Unsubscribe"),
		Message: l.Text("This applies to all events of this organizer. You will still get emails about your tickets.")})
}

func (s *Service) unsubscribeForm(p *server.PageRequest) error {
	id, ok := s.cfg.Secret.VerifyUnsubscribeToken(p.FormValue("t"), p.Event.Ref.ID)
	if !ok {
		return apierror.NotFound("link")
	}
	unsubscribe := s.unsubscribe
	if s.isEdge() {
		unsubscribe = s.forwardUnsubscribe
	}
	if err := unsubscribe(p.Request, id); err != nil {
		return err
	}
	p.SetNotice(page.NoticeSuccess, p.Locale.Text("You have unsubscribed from marketing emails."))
	return p.Redirect("")
}

// unsubscribe needs the hash of the order's email address, which an edge frontend cannot read.
func (s *Service) unsubscribe(r *server.Request, id holdfast.OrderID) error {
	o, err := s.cfg.Client.GetOrder(r.Context(), r.Event.Ref, id)
	if err != nil {
		return err
	}
	if o.EmailHash == (holdfast.EmailHash{}) { // its buyer is erased, and may still have a consent in another order
		return apierror.NotFound("link")
	}
	return person.WithdrawConsent(r.Context(), s.cfg.Client, s.cfg.Client, r.Event.Spec().Organization, o.EmailHash)
}

func (s *Service) forwardUnsubscribe(r *server.Request, id holdfast.OrderID) error {
	err := s.Calls.Do(r.Context(), func(ctx context.Context) error {
		return s.cfg.PaymentFrontends.Unsubscribe(ctx, r.Event.Ref.ID, id)
	})
	if refusal, ok := errors.AsType[*apierror.Error](err); err == nil || ok && refusal.Status == http.StatusNotFound {
		return err
	}
	s.cfg.Log.Warn("no payment frontend has withdrawn a consent", "order", id.String(), "err", err)
	return &holdfast.Error{Kind: holdfast.Unavailable, Message: "the consent cannot be withdrawn right now; try again"}
}

func (s *Service) unsubscribeForEdge(r *server.Request) error {
	asked, err := s.readForwarded(r)
	if err == nil {
		err = s.unsubscribe(r, asked.Order)
	}
	if err != nil {
		return err
	}
	return r.JSON(http.StatusOK, checkout.ForwardedResponse{})
}
