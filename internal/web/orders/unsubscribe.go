package orders

import (
	"github.com/holdfast-db/holdfast/internal/protocol/apierror"
	"github.com/holdfast-db/holdfast/internal/store/person"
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
	o, err := s.cfg.Client.GetOrder(p.Context(), p.Event.Ref, id)
	if err == nil {
		err = person.WithdrawConsent(p.Context(), s.cfg.Client, s.cfg.Client, p.Event.Spec().Organization, o.EmailHash)
	}
	if err != nil {
		return err
	}
	p.SetNotice(page.NoticeSuccess, p.Locale.Text("You have unsubscribed from marketing emails."))
	return p.Redirect("")
}
