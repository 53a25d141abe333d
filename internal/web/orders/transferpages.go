package orders

import (
	"errors"
	"io"
	"net/http"
	"slices"
	"strconv"
	"strings"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/document/eventinfo"
	"github.com/holdfast-db/holdfast/internal/document/ordersummary"
	"github.com/holdfast-db/holdfast/internal/protocol/apierror"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
	"github.com/holdfast-db/holdfast/internal/protocol/query"
	"github.com/holdfast-db/holdfast/internal/web/checkout"
	"github.com/holdfast-db/holdfast/internal/web/page"
	"github.com/holdfast-db/holdfast/internal/web/present"
	"github.com/holdfast-db/holdfast/internal/web/server"
)

// This file has the pages on which a ticket is transferred or returned, accepted, and shown to its new holder.

// ticketChoices is what the pages offer for a ticket. The shard may still refuse it.
type ticketChoices struct {
	pending                          holdfast.Transfer // zero unless one is open
	canTransfer, canReturn, returned bool
}

func (s *Service) choicesFor(r *server.Request, link ticketLink, t holdfast.Ticket) (c ticketChoices) {
	if !link.holds(t) || link.ofStaff {
		return c
	}
	now := s.cfg.Now()
	if t.Valid() {
		c.pending, _ = link.order.PendingTransfer(t.Number, now)
	}
	c.canTransfer = s.canEmailTickets() && link.order.Allows(t, holdfast.MayTransfer, now)
	c.canReturn = link.order.Allows(t, holdfast.MayResell, now)
	c.returned = link.order.Allows(t, holdfast.MayWithdrawResale, now) && !r.Event.Spec().IsOver(now.UnixMilli())
	return c
}

func (l ticketLink) changePath(t holdfast.Ticket) string {
	return l.path("/tickets/" + strconv.Itoa(int(t.Number)))
}

// changeLink returns the link from a ticket to changeTicketPage, or nil if that would offer nothing.
func (s *Service) changeLink(p *server.PageRequest, link ticketLink, t holdfast.Ticket) *page.Link {
	to := &page.Link{URL: link.changePath(t)}
	switch c := s.choicesFor(p.Request, link, t); {
	case !s.canEmailTickets() && !s.mayChange(p.Request, link):
		return nil
	case !c.pending.ID.IsZero():
		to.Text = p.Locale.Text("Transfer pending")
	case c.returned:
		to.Text = p.Locale.Text("Take it back")
	case c.canTransfer && c.canReturn:
		to.Text = p.Locale.Text("Transfer or return")
	case c.canTransfer:
		to.Text = p.Locale.Text("Transfer")
	case c.canReturn:
		to.Text = p.Locale.Text("Return")
	default:
		return nil
	}
	return to
}

// deadline returns the deadline of a setting in words, or "" if there is none.
func deadline(p *server.PageRequest, h eventspec.Handover) string {
	spec := &p.View.Event.Spec
	if ms, dated := h.DeadlineMs(spec); dated {
		return eventinfo.Date(ms, spec, p.Locale)
	}
	return ""
}

// onSaleFrom returns in words when a date releases the allocation that has a seat of the page's event, or "" if it has done so or
// needs not. The event is that date or one of its seasons.
func onSaleFrom(p *server.PageRequest, seat holdfast.SeatIndex, date *eventspec.Spec) string {
	own := p.View.Event
	allocations := own.Layout.Allocations(&own.Spec)
	if int(seat) >= len(allocations) {
		return ""
	}
	a, err := date.FindAllocation(own.Spec.AllocationInGames(allocations[seat]))
	nowMs := p.Now().UnixMilli()
	if err != nil || !date.IsOnHold(a, nowMs) {
		return ""
	}
	release := date.Allocations[a-1].Release
	if soldAs := date.AllocationsAt(nowMs); !release.IsSet() || soldAs != nil && soldAs[a] == holdfast.Public {
		return ""
	}
	return eventinfo.Date(release.UnixMs, date, p.Locale)
}

// acceptDeadline returns in words until when a transfer can be accepted.
func acceptDeadline(p *server.PageRequest, pending holdfast.Transfer) string {
	spec := &p.View.Event.Spec
	return eventinfo.Date(ordersummary.AcceptUntil(pending, spec).UnixMilli(), spec, p.Locale)
}

func (s *Service) changeTicketPage(r *server.Request, t heldTicket) error {
	return s.writeChangeTicket(r.NewPage(), t, nil)
}

func (s *Service) writeChangeTicket(p *server.PageRequest, t heldTicket, wrong map[string]string) error {
	spec := &p.View.Event.Spec
	c := s.choicesFor(p.Request, t.link, t.Ticket)
	v := page.ChangeTicketView{Frame: p.Frame, Event: present.EventHeadOn(p, t.Days), Seat: present.Seat(p, t.Ticket),
		Action: t.link.changePath(t.Ticket), Tickets: t.link.path(""), Email: p.PostFormValue("email"), Errors: wrong,
		CanTransfer: c.canTransfer, TransferUntil: deadline(p, spec.TransferRules()), CanReturn: c.canReturn,
		ReturnUntil: deadline(p, spec.ResaleRules()), Returned: c.returned, IsOfFriend: t.link.only != 0}
	if !c.pending.ID.IsZero() {
		v.PendingUntil = acceptDeadline(p, c.pending)
		v.PendingTo = s.personOf(p.Request, c.pending.ID.Hold()).Email.String()
	}
	if c.canReturn {
		outcome, err := conn.Ask(p.Context(), s.cfg.Client, p.Event.Ref, query.ReturnPreview,
			command.ReturnTicket{Order: t.link.order.ID, Ticket: t.Ticket.Number, Version: t.Ticket.Version})
		if err != nil {
			return err
		}
		v.Unsellable = outcome == holdfast.ReturnUnsellable
		v.CanReturn = !v.Unsellable
	}
	if v.CanReturn || c.returned {
		v.OnSaleFrom = onSaleFrom(p, t.Seat, spec)
	}
	if (v.CanReturn || c.returned) && !v.IsOfFriend {
		preview, err := s.cfg.Client.PreviewReturn(p.Context(), p.Event.Ref, t.link.order.ID, t.Seat)
		if err != nil {
			return err
		}
		v.Refund = present.Money(p, preview.AmountMinor)
		v.Kept = present.Money(p, preview.KeptMinor)
		v.IsPaidOutByStaff = slices.ContainsFunc(preview.Payouts, func(p holdfast.Payout) bool { return p.Method.IsManual() })
		v.OffersCredit = preview.AmountMinor > 0 && s.offersCredit(p.Request, &t.link.order)
	}
	status := http.StatusOK
	if wrong != nil {
		status = http.StatusBadRequest
	}
	return p.Render(status, func(w io.Writer) error { return s.cfg.Pages.ChangeTicket(w, v) })
}

// isInvalid reports whether err refuses the value of a form's field.
func isInvalid(err error, field string) bool {
	invalid, ok := errors.AsType[*holdfast.Error](err)
	return ok && invalid.Field == field
}

var errSeatResold = apierror.New(http.StatusConflict, holdfast.SeatTaken.String(),
	"someone is buying this seat; if they do not, you can take it back later").WithSubcode("seat_being_bought")

func (s *Service) changeTicketForm(r *server.Request, t heldTicket) error {
	err := r.CheckCSRF()
	if err != nil {
		return err
	}
	l := r.Language()
	done := ""
	switch r.PostFormValue("action") {
	case "transfer":
		if err = s.startTransfer(r, t, r.PostFormValue("email")); isInvalid(err, "email") {
			return s.writeChangeTicket(r.NewPage(), t,
				map[string]string{"email": l.Text("Please enter an email address like name@example.org.")})
		}
		done = l.Text("We have emailed your friend. The ticket is yours until they accept the transfer.")
	case "cancel-transfer":
		err = s.cancelTransfer(r, t)
		done = l.Text("The transfer was cancelled. The ticket is still yours.")
	case "return":
		err = s.returnTicket(r, t)
		done = l.Text("You have returned your seat. We will refund you when it is sold.")
		if t.link.only != 0 {
			done = l.Text("You have returned your seat. If it is sold, any refund goes to the person who bought the ticket.")
		}
	case "withdraw-return":
		if err = s.withdrawReturn(r, t); errors.Is(err, holdfast.SeatTaken) {
			err = errSeatResold
		}
		done = l.Text("The ticket is yours again.")
	default:
		return apierror.Invalid("action", "unknown")
	}
	if err != nil {
		r.SetErrorNotice(err)
	} else {
		r.SetNotice(page.NoticeSuccess, done)
	}
	return r.SeeOther(t.link.path(""))
}

// acceptPage shows a form instead of accepting at once, because email scanners open links.
func (s *Service) acceptPage(r *server.Request, link transferLink) error {
	if !link.transfer.AcceptedAt.IsZero() {
		return s.redirectToAccepted(r, link)
	}
	return s.writeAccept(r.NewPage(), link, nil)
}

func (s *Service) writeAccept(p *server.PageRequest, link transferLink, wrong map[string]string) error {
	v := page.AcceptView{Frame: p.Frame, Event: present.EventHeadOn(p, link.ticket().Days),
		Seat:   present.Seat(p, link.ticket()),
		Action: p.URL.RequestURI(), Until: acceptDeadline(p, link.transfer),
		Name: p.PostFormValue("name"), Errors: wrong}
	for q, about := range checkout.FriendQuestions(p.View.Event, link.ticket()) {
		v.Questions = append(v.Questions, present.Question(p, q, about, wrong))
	}
	status := http.StatusOK
	if wrong != nil {
		status = http.StatusBadRequest
	}
	return p.Render(status, func(w io.Writer) error { return s.cfg.Pages.Accept(w, v) })
}

func (s *Service) acceptForm(r *server.Request, link transferLink) error {
	if err := r.CheckCSRF(); err != nil {
		return err
	}
	return s.redirectToAccepted(r, link)
}

// redirectToAccepted accepts the ticket, unless that was done before, and opens it.
func (s *Service) redirectToAccepted(r *server.Request, link transferLink) error {
	answers := checkout.FormAnswers(checkout.FriendQuestions(r.Event.Settings(), link.ticket()), r.PostFormValue)
	path, err := s.acceptTransfer(r, link, AcceptRequest{Name: r.PostFormValue("name"), Answers: answers})
	invalid, _ := errors.AsType[*holdfast.Error](err)
	switch {
	case isInvalid(err, "name"):
		return s.writeAccept(r.NewPage(), link, map[string]string{"name": r.Language().Text("Please enter your name.")})
	case invalid != nil && strings.HasPrefix(invalid.Field, checkout.AnswerFieldPrefix):
		return s.writeAccept(r.NewPage(), link, map[string]string{invalid.Field: server.ErrorText(r.Language(), invalid)})
	case err != nil:
		return err
	case path == "":
		r.SetNotice(page.NoticeSuccess,
			r.Language().Text("The ticket is back in your order. We have emailed you its link."))
		return r.SeeOther("/e/" + r.Event.Ref.Name)
	}
	return r.SeeOther(path)
}

// ticketsPage shows an order to its buyer, or one ticket to its holder.
func (s *Service) ticketsPage(r *server.Request, link ticketLink) error {
	if link.only == 0 {
		return s.orderPage(r, link)
	}
	p := r.NewPage()
	list, err := s.ticketList(p, link, []purchasePart{{ticketLink: link, request: r}}, s.holderOf(r, link))
	if err != nil {
		return err
	}
	return p.Render(http.StatusOK, func(w io.Writer) error {
		return s.cfg.Pages.Holder(w, page.HolderView{Frame: p.Frame, TicketList: list})
	})
}
