package signin

import (
	"bytes"
	"crypto/rand"
	"encoding/base64"
	"encoding/json"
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

// cookieConfirmation has the browser's latest confirmation, from Service.seal.
const cookieConfirmation = "hf_confirm"

// A confirmation is an email that waits for its answer.
type confirmation struct {
	Secret []byte // of the browser's links: see linkSecret
	Email  email.Address
	// Account is set if the address is for an account of a provider or another shop. Otherwise the address is the account.
	Account []byte `json:",omitempty"`
}

func (c *confirmation) subject() hashdomain.Hash {
	return hashdomain.SignInSubject.Sum(c.Secret, []byte(c.Email.String()), c.Account)
}

func (s *Service) seal(c *confirmation) string {
	plain, _ := json.Marshal(c) // bytes and text cannot fail
	return s.cfg.Secret.Encrypt([]byte(cookieConfirmation), plain)
}

func (s *Service) open(text string) (c confirmation, ok bool) {
	plain, ok := s.cfg.Secret.Decrypt([]byte(cookieConfirmation), text)
	return c, ok && json.Unmarshal(plain, &c) == nil
}

// sendConfirmation emails a code and, unless to is empty, a link that leads there. It returns the sealed confirmation. Its
// result is the same for every address, so it does not reveal who is a customer.
func (s *Service) sendConfirmation(r *server.Request, typed, to string, answer *queue.ChallengeAnswer) (string, error) {
	address, err := email.Parse(typed)
	if err != nil {
		return "", err
	}
	if !s.cfg.Mailer.CanSend() {
		return "", apierror.NotFound("way to sign in: this shop sends no email")
	}
	c := confirmation{Secret: linkSecret(r), Email: address} // with the same secret, earlier links stay valid until one is used
	if c.Secret == nil {
		c.Secret = make([]byte, 32)
		_, _ = rand.Read(c.Secret) // crypto/rand does not fail
	}
	if r.Event != nil {
		if err := s.cfg.Bots.Check(r, "email "+address.String(), answer); err != nil {
			return "", err
		}
		if a := &r.Visitor.Account; a.Kind != eventspec.Anonymous && a.Kind != eventspec.ByLink && a.IsGoodFor(r.Event.Spec()) {
			c.Account = a.Hash[:]
		}
	}
	if err := s.cfg.Mailer.LimitLinks(r, mailer.SignIn, address); err != nil {
		return "", err
	}
	l := r.Language()
	letter := s.cfg.Mailer.Letter(r)
	letter.Subject = l.Text("Confirm your email address")
	letter.Paragraphs = []string{l.Text("Enter this code on the page where you asked for it.")}
	letter.Code = s.cfg.Secret.VerificationCode(c.subject(), s.cfg.Now())
	if to != "" && c.Account == nil {
		letter.Paragraphs = append(letter.Paragraphs, l.Text("In the same browser, you can open the link instead."))
		letter.Buttons = []brand.Link{{Text: l.Text("Confirm my address"), URL: s.SignInLink(address, to, c.Secret)}}
	}
	letter.Footnote = l.Text("It is valid for 30 minutes. Do not share the code with anyone. If you did not request it, you can ignore this email.")
	if err := s.cfg.Mailer.SendNow(r, address, letter); err != nil {
		return "", err
	}
	s.cfg.Mailer.LinkSent(r, linkName(s.NewAccount(eventspec.ByLink, address.String()), c.Secret))
	sealed := s.seal(&c)
	r.SetCookie(CookieLink, base64.RawURLEncoding.EncodeToString(c.Secret), emailLinkLife)
	r.SetCookie(cookieConfirmation, sealed, emailLinkLife)
	return sealed, nil
}

var errCode = apierror.InvalidInput("code", "confirmation_code",
	"the code is wrong, older than 30 minutes, or of another request; nothing was changed")

// confirm signs the visitor in if the code is that of a sealed confirmation. It returns the credential of the account.
func (s *Service) confirm(r *server.Request, sealed, code string) (credential string, _ error) {
	c, ok := s.open(sealed)
	if !ok || !s.cfg.Secret.IsVerificationCode(strings.TrimSpace(code), c.subject(), s.cfg.Now()) {
		return "", errCode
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
	if _, err := s.sendConfirmation(r, r.PostFormValue("email"), to, botcheck.FormAnswer(r)); err != nil {
		return err
	}
	r.SetNotice(page.NoticeInfo, r.Language().Text("We have sent you an email. Please check your inbox."))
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
		r.Event, err = s.cfg.Events.Get(r.Context(), name)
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
	sealed, err := s.sendConfirmation(r, body.Email, "", &body.ChallengeAnswer)
	if err != nil {
		return err
	}
	return r.JSON(http.StatusOK, ConfirmationResponse{sealed})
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
