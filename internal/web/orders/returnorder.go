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
	for _, o := range link.purchase.Orders {
		goesAlong := o.Event.ID == link.order.Event.ID && o.AllowsAny(holdfast.MayReturn, s.cfg.Now())
		if o.ID != link.order.ID && !goesAlong {
			continue
		}
		if err := s.cfg.Client.ReturnOrder(r.Context(), r.Event.Ref, o.ID); err != nil {
			r.SetErrorNotice(err)
			break
		}
	}
	return r.SeeOther(link.path(""))
}
