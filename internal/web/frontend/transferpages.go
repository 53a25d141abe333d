package frontend

import (
	"errors"
	"io"
	"net/http"
	"strconv"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/document/eventinfo"
	"github.com/holdfast-db/holdfast/internal/document/ordersummary"
	"github.com/holdfast-db/holdfast/internal/web/apierror"
	"github.com/holdfast-db/holdfast/internal/web/page"
)

// This file has the pages on which a ticket is passed on or returned, accepted, and shown to its new holder.

// ticketChoices is what the pages offer for a ticket. The shard may still refuse it.
type ticketChoices struct {
	offer                       holdfast.Transfer // zero unless one is open
	passOn, canReturn, returned bool
}

func (s *Server) choicesFor(r *request, link ticketLink, t holdfast.Ticket) (c ticketChoices) {
	if !link.holds(t) {
		return c
	}
	event, now := r.event.Settings(), s.now()
	spec, usable := &event.Spec, t.Valid() && t.ScannedAt.IsZero()
	if t.Valid() {
		c.offer, _ = link.order.OpenOffer(t.Number, now)
	}
	c.passOn = usable && s.canMailTickets() && spec.Transfers.IsOpen(spec, now.UnixMilli())
	c.canReturn = usable && link.only == 0 && link.order.PaidBy == nil && spec.Resale.IsOpen(spec, now.UnixMilli()) &&
		!ordersummary.New(link.order, *spec, event.Layout).PaidExternally
	c.returned = t.Status == holdfast.TicketReturned && !spec.IsOver(now.UnixMilli())
	return c
}

func (l ticketLink) changePath(t holdfast.Ticket) string {
	return l.path("/tickets/" + strconv.Itoa(int(t.Number)))
}

// changeLink returns the link from a ticket to changeTicketPage, or nil if that would offer nothing.
func (p *pageRequest) changeLink(link ticketLink, t holdfast.Ticket) *page.Link {
	to := &page.Link{URL: link.changePath(t)}
	switch c := p.s.choicesFor(p.request, link, t); {
	case !c.offer.ID.IsZero():
		to.Text = p.locale.Text("Offered to a friend")
	case c.returned:
		to.Text = p.locale.Text("Take it back")
	case c.passOn && c.canReturn:
		to.Text = p.locale.Text("Pass on or return")
	case c.passOn:
		to.Text = p.locale.Text("Pass on")
	case c.canReturn:
		to.Text = p.locale.Text("Return")
	default:
		return nil
	}
	return to
}

// deadline returns the deadline of a setting in words, or "" if there is none.
func (p *pageRequest) deadline(h eventspec.Handover) string {
	spec := &p.view.Event.Spec
	if ms, dated := h.DeadlineMs(spec); dated {
		return eventinfo.Date(ms, spec, p.locale)
	}
	return ""
}

// acceptDeadline returns in words until when an offer can be accepted.
func (p *pageRequest) acceptDeadline(offer holdfast.Transfer) string {
	spec := &p.view.Event.Spec
	return eventinfo.Date(ordersummary.AcceptUntil(offer, spec).UnixMilli(), spec, p.locale)
}

func (s *Server) changeTicketPage(r *request, t heldTicket) error {
	return s.writeChangeTicket(s.pageRequest(r), t, nil)
}

func (s *Server) writeChangeTicket(p *pageRequest, t heldTicket, wrong map[string]string) error {
	spec, c := &p.view.Event.Spec, s.choicesFor(p.request, t.link, t.Ticket)
	v := page.ChangeTicketView{Frame: p.frame, Event: p.eventHead(), Seat: p.seat(t.Ticket),
		Action: t.link.changePath(t.Ticket), Tickets: t.link.path(""), Mail: p.PostFormValue("mail"), Errors: wrong,
		CanPassOn: c.passOn, PassOnUntil: p.deadline(spec.Transfers), CanReturn: c.canReturn,
		ReturnUntil: p.deadline(spec.Resale), Returned: c.returned}
	if !c.offer.ID.IsZero() {
		v.OfferedUntil, v.OfferedTo = p.acceptDeadline(c.offer), s.personOf(p.request, c.offer.ID.Hold()).Mail
	}
	if c.canReturn || c.returned {
		preview, err := s.cfg.Client.PreviewRefund(p.Context(), client.RefundRequest{Event: p.event.Ref,
			Order: t.link.order.ID, Seats: []holdfast.SeatIndex{t.Seat}, Reason: holdfast.RefundBuyer})
		if err != nil {
			return err
		}
		v.Refund, v.Kept = p.money(preview.Entry.AmountMinor), p.money(preview.KeptMinor)
	}
	status := http.StatusOK
	if wrong != nil {
		status = http.StatusBadRequest
	}
	return p.write(status, func(w io.Writer) error { return s.pages.ChangeTicket(w, v) })
}

// isInvalid reports whether err refuses the value of a form's field.
func isInvalid(err error, field string) bool {
	invalid, ok := errors.AsType[*holdfast.Error](err)
	return ok && invalid.Field == field
}

var errSeatResold = apierror.New(http.StatusConflict, holdfast.SeatTaken.String(),
	"someone is buying this seat; if they do not, you can take it back later")

func (s *Server) changeTicketForm(r *request, t heldTicket) error {
	err := s.checkCSRF(r)
	if err != nil {
		return err
	}
	l, done := s.locale(r), ""
	switch r.PostFormValue("action") {
	case "offer":
		if err = s.offerTicket(r, t, r.PostFormValue("mail")); isInvalid(err, "mail") {
			return s.writeChangeTicket(
				s.pageRequest(r),
				t,
				map[string]string{"mail": l.Text("Please enter an email address like name@example.org.")},
			)
		}
		done = l.Text("We have emailed your offer. The ticket is yours until your friend accepts it.")
	case "withdraw-offer":
		err, done = s.withdrawOffer(r, t), l.Text("The offer is withdrawn. The ticket is still yours.")
	case "return":
		err, done = s.returnTicket(r, t), l.Text("Your seat is on sale again. We refund you when it is sold.")
	case "withdraw-return":
		if err = s.withdrawReturn(r, t); errors.Is(err, holdfast.SeatTaken) {
			err = errSeatResold
		}
		done = l.Text("The ticket is yours again.")
	default:
		return apierror.Invalid("action", "unknown")
	}
	if err != nil {
		s.setErrorNotice(r, err)
	} else {
		s.setNotice(r.w, page.NoticeSuccess, done)
	}
	return r.seeOther(t.link.path(""))
}

// acceptPage shows a form instead of accepting at once, because mail scanners open links.
func (s *Server) acceptPage(r *request, link offerLink) error {
	if !link.transfer.AcceptedAt.IsZero() {
		return s.redirectToAccepted(r, link)
	}
	return s.writeAccept(s.pageRequest(r), link, nil)
}

func (s *Server) writeAccept(p *pageRequest, link offerLink, wrong map[string]string) error {
	v := page.AcceptView{Frame: p.frame, Event: p.eventHead(), Seat: p.seat(link.ticket()), Action: p.URL.RequestURI(),
		Until: p.acceptDeadline(link.transfer), Name: p.PostFormValue("name"), Errors: wrong}
	status := http.StatusOK
	if wrong != nil {
		status = http.StatusBadRequest
	}
	return p.write(status, func(w io.Writer) error { return s.pages.Accept(w, v) })
}

func (s *Server) acceptForm(r *request, link offerLink) error {
	if err := s.checkCSRF(r); err != nil {
		return err
	}
	return s.redirectToAccepted(r, link)
}

// redirectToAccepted accepts the ticket, unless that was done before, and opens it.
func (s *Server) redirectToAccepted(r *request, link offerLink) error {
	path, err := s.acceptTicket(r, link, r.PostFormValue("name"))
	switch {
	case isInvalid(err, "name"):
		return s.writeAccept(
			s.pageRequest(r),
			link,
			map[string]string{"name": s.locale(r).Text("Please enter your name.")},
		)
	case err != nil:
		return err
	case path == "":
		s.setNotice(
			r.w,
			page.NoticeSuccess,
			s.locale(r).Text("The ticket is back in your order. We have emailed you its link."),
		)
		return r.seeOther("/e/" + r.event.Ref.Name)
	}
	return r.seeOther(path)
}

// ticketsPage shows an order to its buyer, or one ticket to its holder.
func (s *Server) ticketsPage(r *request, link ticketLink) error {
	if link.only == 0 {
		return s.orderPage(r, link.order)
	}
	p := s.pageRequest(r)
	list, err := s.ticketList(p, link)
	if err != nil {
		return err
	}
	return p.write(http.StatusOK, func(w io.Writer) error {
		return s.pages.Holder(w, page.HolderView{Frame: p.frame, TicketList: list})
	})
}
