package orders

import (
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
	if err := s.cfg.Client.ReturnOrder(r.Context(), r.Event.Ref, link.order.ID); err != nil {
		r.SetErrorNotice(err)
	}
	return r.SeeOther(link.path(""))
}
