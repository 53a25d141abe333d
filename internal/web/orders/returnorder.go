package orders

import (
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/document/eventinfo"
	"github.com/holdfast-db/holdfast/internal/web/server"
)

// returnForm returns the URL of the form for returning the tickets of a postponed event, and the deadline for doing so.
// Both are empty if the order cannot be returned.
func (s *Service) returnForm(p *server.PageRequest, link ticketLink) (action, deadline string) {
	o := link.order
	spec := &p.View.Event.Spec
	if !o.AllowsAny(holdfast.MayReturn, s.cfg.Now()) {
		return "", ""
	}
	return link.path("/return"), eventinfo.Date(o.ReturnUntil.UnixMilli(), spec, p.Locale)
}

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
