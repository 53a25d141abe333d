package frontend

import (
	"context"
	"net/http"
	"net/url"
	"strings"
	"time"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/document/brand"
	"github.com/holdfast-db/holdfast/internal/web/apierror"
	"github.com/holdfast-db/holdfast/internal/web/page"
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
	if _, ok := s.perMailbox.Take(mailKey{topic: mailQueueEntry, to: s.cfg.Secret.contactHash(address)}); !ok {
		return // this address has reached its mail rate limit
	}
	link := s.cfg.PublicURL + "/e/" + url.PathEscape(
		r.event.Ref.Name,
	) + "/queue?" + url.Values{
		"token": {token},
	}.Encode()
	l := s.locale(r)
	letter := s.letter(r)
	letter.Subject = l.Text("Your position in the queue")
	letter.Paragraphs = []string{
		l.Text(
			"You're in the queue. This link restores your position on any device. Keep it to yourself: anyone who has it can take your position.",
		),
	}
	letter.Buttons = []brand.Link{{Text: l.Text("Go to the waiting room"), URL: link}}
	select {
	case s.mailQueue <- email{address, letter}:
	default:
		s.log.Warn("too many mails wait to be sent; one with a link to a queue entry was dropped")
	}
}

// sendMailNow sends a mail that the visitor waits for.
func (s *Server) sendMailNow(r *request, m email) error {
	send := func(ctx context.Context) error { return s.deliver(ctx, m) }
	if err := s.external.mailer.Do(r.Context(), send); err != nil {
		s.log.Warn("a mail could not be sent", "err", err)
		return errMailUnavailable
	}
	return nil
}

// sendMails sends mails until the server closes.
func (s *Server) sendMails() {
	for {
		select {
		case <-s.ctx.Done():
			return
		case m := <-s.mailQueue:
			ctx, cancel := context.WithTimeout(s.ctx, mailTimeout)
			if err := s.deliver(ctx, m); err != nil {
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
			s.locale(r).Text("Your tickets are on their way. The email should arrive within a few minutes."),
		)
	}
	return r.seeOther(orderPath(order.ID, s.linkToken(r, order)))
}

// mailOrder resends an order's tickets, optionally to a new address. Only the buyer may change the address: a link may
// have been forwarded. A change revokes the old links. In that case mailOrder updates order.TicketVersion, from which
// the caller builds the new link.
func (s *Server) mailOrder(r *request, order *holdfast.Order) error {
	address := strings.TrimSpace(r.PostFormValue("mail"))
	limit := mailKey{topic: mailTickets, to: order.ID}
	if address != "" {
		if !s.isBuyerOf(r, order) {
			return errNotTheBuyer
		}
		limit.topic = mailAddressChange
	}
	wait, ok := s.perMailbox.Take(limit)
	if ok && address != "" {
		wait, ok = s.perMailbox.Take(mailKey{topic: mailAddressChange, to: s.cfg.Secret.contactHash(address)})
	}
	if !ok {
		return s.limitExceeded(wait, "a mail was just sent; check your inbox, and try again later")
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
	// Staff may have changed the address again. An edge frontend cannot see the hash, and has only the version to go by.
	if err == nil && (changed.MailHash == contact ||
		changed.MailHash == holdfast.MailHash{} && changed.TicketVersion == order.TicketVersion+1) {
		order.TicketVersion = changed.TicketVersion
		s.setCookie(r.w, cookieCorrected, s.signCookie("corrected", correction(order)), visitorLife)
	}
	return err
}

var errNotTheBuyer = apierror.New(http.StatusForbidden, "not_the_buyer",
	"the address can be changed only in the browser in which the tickets were bought; otherwise ask the organizer")

const (
	orderSearchesMax   = 256
	orderSearchTimeout = 2 * time.Minute
	foundLinksMax      = 50 // maximum number of order links in one mail
	// foundLinkLife is the lifetime of the links in a "find my orders" mail. It is short, because anybody can trigger
	// the mail and it may stay in a mailbox for years. If you change it, also change the text on the request page.
	foundLinkLife = time.Hour
)
