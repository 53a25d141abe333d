package frontend

import (
	"slices"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/document/eventinfo"
	"github.com/holdfast-db/holdfast/internal/document/ordersummary"
)

// returnForm returns the URL of the form for returning the tickets of a postponed event, and the deadline for doing so.
// Both are empty if the order cannot be returned.
func (p *pageRequest) returnForm(o holdfast.Order) (action, deadline string) {
	spec := &p.view.Event.Spec
	summary := ordersummary.New(o, *spec, p.view.Event.Layout)
	returnable := func(t holdfast.Ticket) bool {
		return t.Valid() && t.Holder.IsZero() && t.ScannedAt.IsZero() || t.Status == holdfast.TicketReturned
	}
	if !slices.ContainsFunc(o.Tickets, returnable) || summary.PaidExternally || !p.s.now().Before(o.ReturnUntil) {
		return "", ""
	}
	action = "/o/" + o.ID.String() + "/return?t=" + p.s.linkToken(p.request, o)
	return action, eventinfo.Date(o.ReturnUntil.UnixMilli(), spec, p.locale)
}

func (s *Server) returnOrderForm(r *request, order holdfast.Order) error {
	if err := s.checkCSRF(r); err != nil {
		return err
	}
	if err := s.cfg.Client.ReturnOrder(r.Context(), r.event.Ref, order.ID); err != nil {
		s.setErrorNotice(r, err)
	}
	return r.seeOther(orderPath(order.ID, s.linkToken(r, order)))
}
