package orders

import (
	"context"
	"errors"
	"net/http"
	"slices"
	"strconv"

	"github.com/holdfast-db/holdfast/client/email"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/document/mail"
	"github.com/holdfast-db/holdfast/internal/document/ordersummary"
	"github.com/holdfast-db/holdfast/internal/protocol/apierror"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/web/checkout"
	"github.com/holdfast-db/holdfast/internal/web/page"
	"github.com/holdfast-db/holdfast/internal/web/server"
)

// This file has what the order page does for the attendees that a buyer has named: see person.Vault.SendToAttendees.

// sendToAttendees gives out the tickets before the buyer's email does, so that the page shows no code that is about to end. It
// reports whether the link's order is outdated. The email makes up for a failure.
func (s *Service) sendToAttendees(r *server.Request, link ticketLink) (isOutdated bool) {
	if !r.Event.Spec().EmailsAttendees || link.ofStaff || !s.canEmailTickets() {
		return false
	}
	isOutdated, err := s.cfg.Persons.SendToAttendees(r.Context(), s.cfg.Client, r.Event.Spec(), &link.order, s.holderOf(r, link))
	if err != nil {
		s.cfg.Log.WarnContext(r.Context(), "tickets were not yet sent to their attendees", "order", link.order.ID.String(), "err", err)
	}
	return isOutdated
}

// addAttendees says to which address each ticket was sent, so that the buyer can spot a typo. The link may have been forwarded, so
// only the buyer sees that.
func (p *purchasePage) addAttendees(shown []page.Ticket, parts []purchasePart) {
	addresses := map[holdfast.EmailHash]email.Address{}
	for _, part := range parts {
		for _, t := range part.order.Tickets {
			transfer, _ := part.order.Transfer(t.Holder)
			if !transfer.IsAssigned || !p.mayChange(p.request.Request, p.link) {
				continue
			}
			address, isRead := addresses[transfer.EmailHash]
			if !isRead {
				address = p.personOf(part.request, t.Holder.Hold()).Email
				addresses[transfer.EmailHash] = address
			}
			name := ordersummary.TicketName(part.order.Code, t.Number)
			if at := slices.IndexFunc(shown, func(s page.Ticket) bool { return s.Name == name }); at >= 0 && !address.IsZero() {
				shown[at].SentTo = address.Unicode()
			}
		}
	}
}

// awaitsCorrection reports whether the email with a ticket has not reached its attendee.
func awaitsCorrection(o *holdfast.Order, t holdfast.Ticket) bool {
	transfer, _ := o.Transfer(t.Holder)
	return transfer.HasBounced && t.Valid()
}

// addBounces adds a form for each attendee's address that has bounced. Only the buyer sees the address.
func (p *purchasePage) addBounces() {
	for _, part := range p.parts {
		var addresses []holdfast.EmailHash
		var groups [][]holdfast.Ticket
		for _, t := range part.order.Tickets {
			if part.isLocked || !awaitsCorrection(&part.order, t) {
				continue
			}
			transfer, _ := part.order.Transfer(t.Holder)
			if at := slices.Index(addresses, transfer.EmailHash); at >= 0 && !p.isEdge() { // an edge frontend gets no hashes
				groups[at] = append(groups[at], t)
				continue
			}
			addresses = append(addresses, transfer.EmailHash)
			groups = append(groups, []holdfast.Ticket{t})
		}
		for _, tickets := range groups {
			p.view.Bounces = append(p.view.Bounces, p.bounceOf(&part, tickets))
		}
	}
}

func (p *purchasePage) bounceOf(part *purchasePart, tickets []holdfast.Ticket) page.Bounce {
	var named []ordersummary.Ticket
	for _, t := range tickets {
		named = append(named, ordersummary.NewTicket(part.request.Event.Settings().Layout, part.order.Code, t))
	}
	bounce := page.Bounce{Tickets: ordersummary.ShortList(named, p.request.Locale)}
	if !p.mayChange(p.request.Request, p.link) {
		bounce.Verify = p.link.verifyPath(0)
		return bounce
	}
	bounce.Action = part.path("/tickets/" + strconv.Itoa(int(tickets[0].Number)) + "/attendee")
	if address := p.personOf(part.request, tickets[0].Holder.Hold()).Email; !address.IsZero() {
		bounce.Email = address.Unicode()
	}
	return bounce
}

var errNotBounced = apierror.New(http.StatusConflict, holdfast.TransferNotAllowed.String(),
	"an attendee's address can be corrected only after the email with their ticket has bounced; nothing was changed").
	WithSubcode("attendee_not_bounced")

// correctAttendee sends the ticket whose number is in the path to another address. The caller has checked that the visitor is
// the buyer.
func (s *Service) correctAttendee(r *server.Request, order *holdfast.Order, typed string) error {
	number, err := strconv.Atoi(r.PathValue("number"))
	switch {
	case err != nil || number < 1 || number > len(order.Tickets):
		return apierror.NotFound("ticket")
	case !s.canEmailTickets():
		return errNoTransfersWithoutEmail
	case !awaitsCorrection(order, order.Tickets[number-1]):
		return errNotBounced
	}
	t := order.Tickets[number-1]
	to, err := email.ParseRecipient(typed)
	if err != nil {
		return err
	}
	if wait, ok := s.cfg.Mailer.AllowTransfer(r.Address, to, order.ID, t); !ok {
		return r.LimitExceeded(wait, "too_many_transfers", "too many transfers were just started; try again later")
	}
	if !s.isEdge() {
		return s.cfg.Persons.CorrectAttendee(r.Context(), s.cfg.Client, r.Event.Spec(), order, t.Number, to)
	}
	err = s.Calls.Do(r.Context(), func(ctx context.Context) error {
		return s.cfg.PaymentFrontends.CorrectAttendee(ctx, checkout.AttendeeCorrection{Order: order.ID.String(), Ticket: t.Number, Email: to})
	})
	if _, isRefused := errors.AsType[*apierror.Error](err); err == nil || isRefused {
		return err
	}
	s.cfg.Log.WarnContext(r.Context(), "no payment frontend has corrected an attendee's address", "order", order.ID.String(), "err", err)
	return &holdfast.Error{Kind: holdfast.Unavailable, Message: "the address cannot be changed right now; try again"}
}

func (s *Service) correctAttendeeForEdge(r *server.Request) error {
	q, err := checkout.ReadForwarded[checkout.AttendeeCorrection](r.Request, s.cfg.Secret.ForwardingKeys(), s.cfg.Now())
	if err != nil {
		return err
	}
	if s.isEdge() || s.cfg.Persons == nil {
		return checkout.ErrUnavailable
	}
	id, err := holdfast.ParseOrderID(q.Order)
	if err != nil {
		return err
	}
	if err := r.LoadEvent(id.Event().String()); err != nil {
		return err
	}
	order, err := s.cfg.Client.GetOrder(r.Context(), r.Event.Ref, id)
	if err != nil {
		return err
	}
	if err := s.cfg.Persons.CorrectAttendee(r.Context(), s.cfg.Client, r.Event.Spec(), &order, q.Ticket, q.Email); err != nil {
		return err
	}
	return r.JSON(http.StatusOK, checkout.ForwardedResponse{})
}

func (s *Service) attendeeForm(r *server.Request, link ticketLink) error {
	if err := r.CheckCSRF(); err != nil {
		return err
	}
	if err := s.correctAttendee(r, &link.order, r.PostFormValue("email")); err != nil {
		r.SetErrorNotice(err)
	} else {
		r.SetNotice(page.NoticeSuccess, r.Language().Text("The tickets are on their way to the new address."))
	}
	return r.SeeOther(link.path(""))
}

func (s *Service) postAttendee(r *server.Request, order holdfast.Order) error {
	var in TransferRequest
	if err := r.ReadJSON(&in); err != nil {
		return err
	}
	if err := s.correctAttendee(r, &order, in.Email); err != nil {
		return err
	}
	return r.NoContent()
}

// markAttendee records the bounce of the email that has given a friend their tickets. The shard ignores it unless they are an attendee.
func (s *Service) markAttendee(ctx context.Context, origin mail.Origin) error {
	if origin.Reason != holdfast.NotificationTicketReceived {
		return nil
	}
	err := s.reportBounce(ctx, &command.ReportBounce{Order: origin.Order, Reason: origin.Reason, Friend: origin.Address})
	if errors.Is(err, holdfast.UpgradePending) { // there are no attendees yet
		return nil
	}
	return err
}
