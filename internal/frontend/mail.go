package frontend

import (
	"context"
	"net/url"
	"strings"
	"time"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/frontend/apierror"
	"github.com/holdfast-db/holdfast/internal/frontend/page"
)

// When a visitor with a verified mail address joins a queue, they are mailed a recovery link that restores their queue
// entry on any device. The link does not expire. Frontends do not store the address for this mail: it is encrypted in
// the visitor's sign-in link and cookie.

// mailRecoveryLink mails a link to a visitor who has just joined the queue. The link restores their queue entry on any
// device.
func (s *Server) mailRecoveryLink(r *request, entry *queueEntry, token string) {
	if kind := r.event.Spec().Queue.Identity; s.cfg.Mail == nil ||
		kind != eventspec.ByLink && kind != eventspec.ByAccount {
		return
	}
	address, ok := s.decryptAddress(r.visitor.account, r.cookie(cookieMail))
	if !ok {
		return // the cookie is missing, or left over from a different account
	}
	if _, ok := s.perMailbox.Take(s.cfg.Secret.contactHash(address)); !ok {
		return // this address has reached its mail rate limit
	}
	link := s.cfg.PublicURL + "/e/" + url.PathEscape(
		r.event.Ref.Name,
	) + "/queue?" + url.Values{
		"token": {token},
	}.Encode()
	l := s.locale(r)
	text := l.Text(
		"You're in the queue. This link restores your position on any device. Keep it to yourself: anyone who has it can take your position.",
	) + "\n\n" + link + "\n"
	select {
	case s.mailQueue <- email{address, l.Text("Your position in the queue"), text}:
	default:
		s.log.Warn("too many mails wait to be sent; one with a link to a queue entry was dropped")
	}
}

// sendMails sends mails until the server closes.
func (s *Server) sendMails() {
	for {
		select {
		case <-s.ctx.Done():
			return
		case m := <-s.mailQueue:
			ctx, cancel := context.WithTimeout(s.ctx, mailTimeout)
			if err := s.cfg.Mail.Send(ctx, m.to, m.subject, m.text); err != nil {
				s.log.Warn("a mail could not be sent", "err", err)
			}
			cancel()
		}
	}
}

// canMailTickets reports whether buyers get their tickets by mail.
func (s *Server) canMailTickets() bool { return s.cfg.Mail != nil && s.cfg.Persons != nil }

// mailOrderForm handles the form that resends an order's tickets. The buyer may enter a new mail address, in case the
// first one had a typo.
func (s *Server) mailOrderForm(r *request, order holdfast.Order) error {
	if err := s.checkCSRF(r); err != nil {
		return err
	}
	if !s.canMailTickets() {
		return apierror.NotFound("mail: this shop sends none")
	}
	if err := s.mailOrder(r, &order); err != nil {
		s.setErrorNotice(r, err)
	} else {
		s.setNotice(
			r.w,
			page.NoticeSuccess,
			s.locale(r).Text("Your tickets are on their way. The mail should arrive within a few minutes."),
		)
	}
	return r.seeOther(orderPath(order.ID, s.linkToken(r, order)))
}

// mailOrder resends an order's tickets, optionally to a new address. Changing the address revokes the old link to the
// order. In that case mailOrder updates order.TicketVersion, from which the caller builds the new link.
func (s *Server) mailOrder(r *request, order *holdfast.Order) error {
	address := strings.TrimSpace(r.PostFormValue("mail"))
	if address != "" &&
		s.linkToken(r, *order) != s.cfg.Secret.orderToken(r.event.Ref.ID, order.ID, order.TicketVersion) {
		return &holdfast.Error{
			Kind:    holdfast.Denied,
			Message: "this link is temporary, so the tickets are sent only to the address of the order",
		}
	}
	// Rate-limit the mails both per order and per recipient.
	for _, key := range [][16]byte{order.ID, s.cfg.Secret.contactHash(address)} {
		if wait, ok := s.perMailbox.Take(key); !ok {
			return &holdfast.Error{
				Kind:       holdfast.Overloaded,
				RetryAfter: wait,
				Message:    "a mail was just sent; check your inbox, and try again later",
			}
		}
		if address == "" {
			break
		}
	}
	var contact holdfast.MailHash
	if address != "" {
		var err error
		if contact, err = s.cfg.Persons.ChangeMail(
			r.Context(),
			s.cfg.Client,
			r.event.Ref,
			order.ID,
			address,
		); err != nil {
			return err
		}
	}
	if err := s.cfg.Client.MailOrder(r.Context(), r.event.Ref, order.ID, contact); err != nil || address == "" {
		return err
	}
	changed, err := s.cfg.Client.GetOrder(r.Context(), r.event.Ref, order.ID)
	if err == nil && changed.MailHash == contact {
		order.TicketVersion = changed.TicketVersion
	}
	return err
}

const (
	orderSearchesMax   = 256
	orderSearchTimeout = 2 * time.Minute
	foundLinksMax      = 50 // maximum number of order links in one mail
	// foundLinkLife is the lifetime of the links in a "find my orders" mail. It is short, because anybody can trigger
	// the mail and it may stay in a mailbox for years. If you change it, also change the text on the request page.
	foundLinkLife = time.Hour
)
