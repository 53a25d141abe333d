package signin

import (
	"bytes"
	"cmp"
	"crypto/rand"
	"encoding/base64"
	"net/http"
	"strings"

	"github.com/holdfast-db/holdfast/client/email"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/internal/document/brand"
	"github.com/holdfast-db/holdfast/internal/protocol/apierror"
	"github.com/holdfast-db/holdfast/internal/protocol/hashdomain"
	"github.com/holdfast-db/holdfast/internal/web/botcheck"
	"github.com/holdfast-db/holdfast/internal/web/mailer"
	"github.com/holdfast-db/holdfast/internal/web/page"
	"github.com/holdfast-db/holdfast/internal/web/queue"
	"github.com/holdfast-db/holdfast/internal/web/server"
)

// This file confirms a visitor's email address. The email has a code and a link. Both work only for the browser or the program
// that has asked for them, but the code can be read anywhere, such as in a phone's email app.
//
// The exception is an inbox that is flooded with requests. Most of them send no email, so a code then works for them all.

// cookieConfirmation has the browser's latest confirmation, encrypted.
const cookieConfirmation = "hf_confirm"

// A confirmation is an email that waits for its answer.
type confirmation struct {
	Secret []byte // of the browser's links: see linkSecret
	Email  email.Address
	// Account is set if the address is for an account of a provider or another shop. Otherwise the address is the account.
	Account []byte `json:",omitempty"`
	// SharesCode is set if the inbox had many requests. The confirmation then also takes a code of sharedSubject.
	SharesCode bool `json:",omitempty"`
}

func (c *confirmation) subject() hashdomain.Hash {
	return hashdomain.SignInSubject.Sum(c.Secret, []byte(c.Email.String()), c.Account)
}

// sharedSubject is the same for all requests to an inbox.
func (c *confirmation) sharedSubject() hashdomain.Hash {
	return hashdomain.SignInSubject.Sum(nil, []byte(c.Email.Inbox().String()), nil)
}

func (s *Service) isCodeOf(c *confirmation, code string) bool {
	return s.cfg.Secret.IsVerificationCode(code, c.subject(), s.cfg.Now()) ||
		c.SharesCode && s.cfg.Secret.IsVerificationCode(code, c.sharedSubject(), s.cfg.Now())
}

func (s *Service) open(text string) (c confirmation, ok bool) {
	ok = s.decrypt(cookieConfirmation, text, &c)
	return c, ok
}

// sendConfirmation emails a code and, unless to is empty, a link that leads there. Its result is the same for every
// address, so it does not reveal who is a customer.
func (s *Service) sendConfirmation(r *server.Request, typed, to string,
	answer *queue.ChallengeAnswer) (none ConfirmationResponse, _ error) {
	address, err := email.Parse(typed)
	if err != nil {
		return none, err
	}
	if !s.cfg.Mailer.CanSend() {
		return none, apierror.NotFound("way to sign in: this shop sends no email")
	}
	c := confirmation{Secret: linkSecret(r), Email: address} // with the same secret, earlier links stay valid until one is used
	if c.Secret == nil {
		c.Secret = make([]byte, 32)
		_, _ = rand.Read(c.Secret) // crypto/rand does not fail
	}
	if r.Event != nil {
		if err := s.cfg.Bots.Check(r, "email "+address.String(), answer); err != nil {
			return none, err
		}
		if a := &r.Visitor.Account; a.Kind != eventspec.Anonymous && a.Kind != eventspec.ByLink && a.IsGoodFor(r.Event.Spec()) {
			c.Account = a.Hash[:]
		}
	}
	if err := s.cfg.Mailer.LimitLinks(r, mailer.SignIn, address); err != nil {
		return none, err
	}
	sent, err := s.emailCode(r, &c, to)
	if err != nil {
		return none, err
	}
	s.cfg.Mailer.LinkSent(r, linkName(s.NewAccount(eventspec.ByLink, address.String()), c.Secret))
	sealed := s.encrypt(cookieConfirmation, &c)
	r.SetCookie(CookieLink, base64.RawURLEncoding.EncodeToString(c.Secret), emailLinkLife)
	r.SetCookie(cookieConfirmation, sealed, emailLinkLife)
	return ConfirmationResponse{Confirmation: sealed, SentEarlier: sent.Earlier}, nil
}

// emailCode sends the email of a confirmation, and sets its SharesCode.
func (s *Service) emailCode(r *server.Request, c *confirmation, to string) (mailer.SentCode, error) {
	undo, err := s.cfg.Mailer.LimitSubaddresses(r, c.Email)
	if err != nil {
		return mailer.SentCode{}, err
	}
	l := r.Language()
	letter := s.cfg.Mailer.Letter(r)
	letter.Subject = l.Text("Confirm your email address")
	letter.Paragraphs = []string{l.Text("Enter this code on the page where you asked for it.")}
	letter.Code = s.cfg.Secret.VerificationCode(c.subject(), s.cfg.Now())
	if to != "" && c.Account == nil {
		letter.Paragraphs = append(letter.Paragraphs, l.Text("In the same browser, you can open the link instead."))
		letter.Buttons = []brand.Link{{Text: l.Text("Confirm my address"), URL: s.SignInLink(c.Email, to, c.Secret)}}
	}
	letter.Footnote = l.Text("It is valid for 30 minutes. Do not share the code with anyone. If you did not request it, you can ignore this email.")
	sent, err := s.cfg.Mailer.SendSignIn(r.Context(), mailer.SignIn, c.Email, letter,
		s.cfg.Secret.VerificationCode(c.sharedSubject(), s.cfg.Now()))
	if err != nil {
		if r.Context().Err() == nil { // the email of an aborted request may have gone out
			undo()
		}
		return sent, err
	}
	c.SharesCode = sent.Shared
	return sent, nil
}

var errCode = apierror.InvalidInput("code", "confirmation_code",
	"the code is wrong, older than 30 minutes, or of another request; nothing was changed")

// confirm signs the visitor in if the code is that of a sealed confirmation. It returns the credential of the account.
func (s *Service) confirm(r *server.Request, sealed, code string) (credential string, _ error) {
	c, ok := s.open(sealed)
	if !ok {
		return "", errCode
	}
	// Each confirmation has a limit of its own, because a stranger may share the owner's network. LimitLinks bounds their number.
	subject := c.subject()
	ok, err := s.cfg.Mailer.CheckCode(r, string(subject[:]), func() bool { return s.isCodeOf(&c, strings.TrimSpace(code)) })
	if !ok {
		return "", cmp.Or[error](err, errCode)
	}
	ofAddress := s.NewAccount(eventspec.ByLink, c.Email.String())
	a := ofAddress
	if c.Account != nil {
		a = r.Visitor.Account
		if !bytes.Equal(a.Hash[:], c.Account) {
			return "", errCode
		}
	}
	s.cfg.Mailer.LinkOpened(linkName(ofAddress, c.Secret))
	address := s.EncryptAddress(a, c.Email)
	r.DropCookie(CookieLink)
	r.DropCookie(cookieConfirmation)
	r.SetCookie(server.CookieEmail, address, server.AccountLife)
	r.SetAccount(a)
	return r.AccountText(a) + "." + address, nil
}

// SendConfirmation answers a form with the field "email" and the challenge of the request's event. It sends the email, and then
// the browser to the page at the path to. The caller must have checked the form's CSRF token.
func (s *Service) SendConfirmation(r *server.Request, to string) error {
	sent, err := s.sendConfirmation(r, r.PostFormValue("email"), to, botcheck.FormAnswer(r))
	if err != nil {
		return err
	}
	l := r.Language()
	notice := l.Text("We have sent you an email. Please check your inbox.")
	if sent.SentEarlier {
		notice = l.Text("We sent several emails to this address a moment ago. Please enter the code from the latest one.")
	}
	r.SetNotice(page.NoticeInfo, notice)
	return r.SeeOther(to)
}

// ConfirmationView returns the form for the code that the browser waits for, or nil. It leads on to the path to.
func (s *Service) ConfirmationView(p *server.PageRequest, to string) *page.Confirmation {
	c, ok := s.open(p.CookieValue(cookieConfirmation))
	if !ok {
		return nil
	}
	return &page.Confirmation{Email: c.Email.Unicode(), To: to}
}

// linkForm is SendConfirmation for the form of another page. If it leads to an event, it needs that event's challenge.
func (s *Service) linkForm(r *server.Request) error {
	if err := r.CheckCSRF(); err != nil {
		return err
	}
	to, err := r.RedirectTarget(r.FormValue("to"))
	if err != nil {
		return err
	}
	if rest, isOfEvent := strings.CutPrefix(to, "/e/"); isOfEvent {
		name := rest[:strings.IndexAny(rest+"/", "/?#")]
		err = r.LoadEvent(name)
		if status, _ := server.HTTPError(err); err != nil && status != http.StatusNotFound {
			return err
		}
	}
	return s.SendConfirmation(r, to)
}

func (s *Service) codeForm(r *server.Request) error {
	if err := r.CheckCSRF(); err != nil {
		return err
	}
	to, err := r.RedirectTarget(r.FormValue("to"))
	if err != nil {
		return err
	}
	if _, err := s.confirm(r, r.CookieValue(cookieConfirmation), r.PostFormValue("code")); err != nil {
		r.SetErrorNotice(err)
	}
	return r.SeeOther(to)
}

// ConfirmationRequest asks for an email with a code.
type ConfirmationRequest struct {
	Email string `json:"email"`
	queue.ChallengeAnswer
}

// ConfirmationResponse says that the email was sent.
type ConfirmationResponse struct {
	Confirmation string `json:"confirmation"` // send it back with the code
	// The address has had too many emails for another one. The code of the latest works for this confirmation.
	SentEarlier bool `json:"sent_earlier,omitempty"`
}

// ConfirmationCodeRequest has the code from the email.
type ConfirmationCodeRequest struct {
	Confirmation string `json:"confirmation"`
	Code         string `json:"code"`
}

// AccountResponse has the account of a confirmed address.
type AccountResponse struct {
	// It is also set as cookies. Without those, send it as `Authorization: Account …`. It works for 12 hours.
	Account string `json:"account"`
}

func (s *Service) postConfirmation(r *server.Request) error {
	var body ConfirmationRequest
	if err := r.ReadJSON(&body); err != nil {
		return err
	}
	sent, err := s.sendConfirmation(r, body.Email, "", &body.ChallengeAnswer)
	if err != nil {
		return err
	}
	return r.JSON(http.StatusOK, sent)
}

func (s *Service) postConfirmationCode(r *server.Request) error {
	var body ConfirmationCodeRequest
	if err := r.ReadJSON(&body); err != nil {
		return err
	}
	credential, err := s.confirm(r, body.Confirmation, body.Code)
	if err != nil {
		return err
	}
	return r.JSON(http.StatusOK, AccountResponse{credential})
}
