package orders

import (
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/web/server"
)

// returnOrderForm returns what a purchase has for a postponed date, including upgrades and add-ons.
func (s *Service) returnOrderForm(r *server.Request, link ticketLink) error {
	if err := r.CheckCSRF(); err != nil {
		return err
	}
	if !s.mayChange(r, link) {
		return r.SeeOther(link.verifyPath(0))
	}
	if err := s.returnOrder(r, &link.order); err != nil {
		r.SetErrorNotice(err)
	}
	return r.SeeOther(link.path(""))
}

func (s *Service) returnOrder(r *server.Request, o *holdfast.Order) error {
	switch asCredit, err := s.asksForCredit(r, o); {
	case err != nil:
		return err
	case asCredit:
		return s.cfg.Client.ReturnOrderForCredit(r.Context(), r.Event.Ref, o.ID)
	}
	return s.cfg.Client.ReturnOrder(r.Context(), r.Event.Ref, o.ID)
}
