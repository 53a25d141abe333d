package signin

import (
	"cmp"
	"crypto/rand"
	"fmt"
	"net/http"
	"strings"

	"github.com/holdfast-db/holdfast/client/email"
	"github.com/holdfast-db/holdfast/internal/document/brand"
	"github.com/holdfast-db/holdfast/internal/protocol/apierror"
	"github.com/holdfast-db/holdfast/internal/protocol/hashdomain"
	"github.com/holdfast-db/holdfast/internal/web/mailer"
	"github.com/holdfast-db/holdfast/internal/web/server"
)

// This file sends the email with which a customer signs in to My tickets. Its code works only where it was asked for, and its
// link on any device.

const (
	cookieCustomerRequest = "hf_signin_customer" // the browser's latest CustomerRequest
	customerLinkPurpose   = "customer link"
	// CustomerLinkPath is the path of the emailed link. Its parameter t goes to OpenCustomerLink.
	CustomerLinkPath = "/find/link"
)

// A CustomerRequest is an email that waits for its answer.
type CustomerRequest struct {
	Email    email.Address
	Scope    Scope
	Remember bool   `json:",omitempty"`
	To       string `json:",omitempty"` // the page that follows; empty for an API client, whose email has no link

	// SendCustomerCode sets the rest.

	Nonce       string
	Until       int64 // Unix seconds
	SharesCode  bool  `json:",omitempty"` // see confirmation
	SentEarlier bool  `json:"-"`          // see ConfirmationResponse
}

// subject and sharedSubject have the scope, so that a code which one shop learns opens nothing of another.
func (q *CustomerRequest) subject() hashdomain.Hash {
	return hashdomain.SignInSubject.Sum([]byte(q.Nonce), []byte(q.Email.String()), q.Scope.text())
}

func (q *CustomerRequest) sharedSubject() hashdomain.Hash {
	return hashdomain.SignInSubject.Sum(nil, []byte(q.Email.Inbox().String()), q.Scope.text())
}

func (s Scope) text() []byte {
	return fmt.Appendf(nil, "customer %t %s", s.IsWholeSite, s.Organization)
}

// name identifies the request to the mailer, which limits unused emails and wrong codes.
func (q *CustomerRequest) name() string {
	subject := q.subject()
	return string(subject[:])
}

// SendCustomerCode emails a code in the look of b, and returns the request as text for CheckCustomerCode. It does the same for
// every address, so it does not reveal who has tickets.
func (s *Service) SendCustomerCode(r *server.Request, q *CustomerRequest, b *brand.Brand) (sealed string, _ error) {
	if err := s.cfg.Mailer.LimitLinks(r, mailer.MyTickets, q.Email); err != nil {
		return "", err
	}
	undo, err := s.cfg.Mailer.LimitSubaddresses(r, q.Email)
	if err != nil {
		return "", err
	}
	earlier, _, _ := s.PendingCustomerRequest(r) // with the same nonce, the code of an earlier email stays valid
	q.Nonce = cmp.Or(earlier.Nonce, rand.Text())
	q.Until = s.cfg.Now().Add(emailLinkLife).Unix()

	l := r.Language()
	letter := s.cfg.Mailer.LetterOf(b, l)
	letter.Organization = q.Scope.Organization
	letter.Subject = l.Text("Sign in to My tickets")
	letter.Paragraphs = []string{l.Text("Enter this code on the page where you asked for it.")}
	letter.Code = s.cfg.Secret.VerificationCode(q.subject(), s.cfg.Now())
	if q.To != "" {
		letter.Paragraphs = append(letter.Paragraphs, l.Text("Or open the link, on any device."))
		link := s.cfg.PublicURL + CustomerLinkPath + "?t=" + s.encrypt(customerLinkPurpose, q)
		letter.Buttons = []brand.Link{{Text: l.Text("Sign in"), URL: link}}
	}
	letter.Footnote = l.Text("This email opens all your tickets for 30 minutes, so do not forward it. If you did not request it, you can ignore it.")
	sent, err := s.cfg.Mailer.SendSignInFor(r.Context(), mailer.MyTickets, string(q.Scope.text()), q.Email, letter,
		s.cfg.Secret.VerificationCode(q.sharedSubject(), s.cfg.Now()))
	if err != nil {
		if r.Context().Err() == nil { // the email of an aborted request may have gone out
			undo()
		}
		return "", err
	}
	q.SharesCode = sent.Shared
	q.SentEarlier = sent.Earlier
	s.cfg.Mailer.LinkSent(r, q.name())
	sealed = s.encrypt(cookieCustomerRequest, q)
	if q.To != "" {
		r.SetCookie(cookieCustomerRequest, sealed, emailLinkLife)
	}
	return sealed, nil
}

// PendingCustomerRequest returns the request whose code the browser waits for, also as text for CheckCustomerCode.
func (s *Service) PendingCustomerRequest(r *server.Request) (_ CustomerRequest, sealed string, ok bool) {
	sealed = r.CookieValue(cookieCustomerRequest)
	q, ok := s.openCustomerRequest(cookieCustomerRequest, sealed)
	return q, sealed, ok
}

func (s *Service) openCustomerRequest(purpose, text string) (_ CustomerRequest, ok bool) {
	var q CustomerRequest
	if !s.decrypt(purpose, text, &q) || s.cfg.Now().Unix() >= q.Until {
		return CustomerRequest{}, false
	}
	return q, true
}

// CheckCustomerCode returns the session that a code has earned.
func (s *Service) CheckCustomerCode(r *server.Request, sealed, code string) (Customer, error) {
	q, ok := s.openCustomerRequest(cookieCustomerRequest, sealed)
	if !ok {
		return Customer{}, errCode
	}
	code = strings.TrimSpace(code)
	ok, err := s.cfg.Mailer.CheckCode(r, q.name(), func() bool {
		return s.cfg.Secret.IsVerificationCode(code, q.subject(), s.cfg.Now()) ||
			q.SharesCode && s.cfg.Secret.IsVerificationCode(code, q.sharedSubject(), s.cfg.Now())
	})
	if !ok {
		return Customer{}, cmp.Or[error](err, errCode)
	}
	return s.Answer(q), nil
}

var errCustomerLink = apierror.New(http.StatusForbidden, "sign_in_failed",
	"this link is incomplete, or older than 30 minutes; ask for a new one").WithSubcode("my_tickets_link")

// OpenCustomerLink returns the request of an emailed link, and whether this browser has made it. If it has not, ask the visitor
// before calling Answer: anybody can send them a link that signs them in with the sender's address.
func (s *Service) OpenCustomerLink(r *server.Request, token string) (_ CustomerRequest, isOwn bool, _ error) {
	q, ok := s.openCustomerRequest(customerLinkPurpose, token)
	if !ok {
		return q, false, errCustomerLink
	}
	pending, _, _ := s.PendingCustomerRequest(r)
	return q, pending.Nonce == q.Nonce, nil
}

// Answer returns the session of a request whose email the visitor has proved to have.
func (s *Service) Answer(q CustomerRequest) Customer {
	s.cfg.Mailer.LinkOpened(q.name())
	return s.newCustomer(q.Email, q.Scope, q.Remember)
}
