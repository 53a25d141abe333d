package signin

import (
	"crypto/rand"
	"encoding/base64"
	"encoding/binary"
	"net/http"
	"net/url"
	"time"

	"github.com/holdfast-db/holdfast/client/email"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/internal/document/brand"
	"github.com/holdfast-db/holdfast/internal/web/apierror"
	"github.com/holdfast-db/holdfast/internal/web/clustersecret"
	"github.com/holdfast-db/holdfast/internal/web/mac"
	"github.com/holdfast-db/holdfast/internal/web/mailer"
	"github.com/holdfast-db/holdfast/internal/web/page"
	"github.com/holdfast-db/holdfast/internal/web/server"
)

// This file signs visitors in with a link that is sent by mail.

// CookieLink names the cookie that ties a sign-in link to the browser that requested it.
const CookieLink = "hf_link"

const mailLinkLife = 30 * time.Minute

// SignInLink returns a link that signs in the owner of an email address. The link works only in the browser whose
// cookie holds secret. It works only once, because signing in deletes that cookie.
func (s *Service) SignInLink(address email.Address, to string, secret []byte) string {
	a := s.NewAccount(eventspec.ByLink, address.String())
	b := append(binary.LittleEndian.AppendUint64(nil, uint64(s.cfg.Now().Add(mailLinkLife).Unix())), a.Hash[:]...)
	b = s.cfg.Secret.Keys(clustersecret.ForMailLinks, 0).Append(b, b, secret)
	return s.cfg.PublicURL + "/signin/link?" + url.Values{
		"t":  {base64.RawURLEncoding.EncodeToString(b)},
		"m":  {s.EncryptAddress(a, address)},
		"to": {to},
	}.Encode()
}

// linkSecret returns the secret to which the browser's sign-in links are bound, or nil if the browser has requested
// none.
func linkSecret(r *server.Request) []byte {
	secret, ok := server.ParseSecret(r.CookieValue(CookieLink))
	if !ok {
		return nil
	}
	return secret[:]
}

// linkName identifies the sign-in links of one browser to one account.
func linkName(a server.Account, secret []byte) string { return string(a.Hash[:]) + string(secret) }

// MailSignInLink mails a sign-in link. The response is the same for every address, so it does not reveal who is a
// customer.
func (s *Service) MailSignInLink(r *server.Request) error {
	if err := r.CheckCSRF(); err != nil {
		return err
	}
	address, err := email.Parse(r.PostFormValue("mail"))
	if err != nil {
		return err
	}
	to, err := r.RedirectTarget(r.FormValue("to"))
	if err != nil {
		return err
	}
	if !s.cfg.Mailer.CanSend() {
		return apierror.NotFound("way to sign in: this shop sends no mail")
	}
	if err := s.cfg.Mailer.LimitLinks(r, mailer.SignIn, address); err != nil {
		return err
	}
	secret := linkSecret(r) // reuse the secret so that earlier links stay valid until one is used
	if secret == nil {
		secret = make([]byte, 32)
		_, _ = rand.Read(secret) // crypto/rand does not fail
	}
	l := r.Language()
	letter := s.cfg.Mailer.Letter(r)
	letter.Subject = l.Text("Confirm your email address")
	letter.Paragraphs = []string{l.Text("Open this link in the browser in which you asked for it:")}
	letter.Buttons = []brand.Link{{Text: l.Text("Confirm my address"), URL: s.SignInLink(address, to, secret)}}
	letter.Footnote = l.Text("It works once, within 30 minutes. If you did not ask for it, ignore it.")
	if err := s.cfg.Mailer.SendNow(r, address, letter); err != nil {
		return err
	}
	s.cfg.Mailer.LinkSent(r, linkName(s.NewAccount(eventspec.ByLink, address.String()), secret))
	r.SetCookie(CookieLink, base64.RawURLEncoding.EncodeToString(secret), mailLinkLife)
	r.SetNotice(page.NoticeInfo,
		r.Language().Text("We have sent you a link. Open it in this browser within 30 minutes."))
	return r.SeeOther(to)
}

var errLink = apierror.New(http.StatusForbidden, "sign_in_failed",
	"this link works once, within 30 minutes, in the browser in which you asked for it; open it there, or ask for a new one here").WithSubcode("sign_in_link")

// readSignInLink reads the account from a mailed sign-in link. ok is false if the link is not valid, or if another
// browser requested it.
func (s *Service) readSignInLink(r *server.Request) (a server.Account, ok bool) {
	raw, err := base64.RawURLEncoding.DecodeString(r.FormValue("t"))
	const body = 8 + 32
	if err != nil || len(raw) != body+mac.Size {
		return a, false
	}
	a.Kind = eventspec.ByLink
	copy(a.Hash[:], raw[8:])
	secret := linkSecret(r)
	keys := s.cfg.Secret.Keys(clustersecret.ForMailLinks, 0)
	bound := secret != nil && keys.Valid(raw[body:], raw[:body], secret)
	return a, bound && s.cfg.Now().Unix() <= int64(binary.LittleEndian.Uint64(raw))
}

// signInByLink signs in a visitor who opened a mailed link.
func (s *Service) signInByLink(r *server.Request) error {
	to, err := r.RedirectTarget(r.FormValue("to"))
	if err != nil {
		return err
	}
	a, ok := s.readSignInLink(r)
	if !ok {
		// The link is not valid. Show no error if the visitor is already signed in to the link's account, which happens
		// when they click the link twice.
		if r.Visitor.Account != a || a.Kind == eventspec.Anonymous {
			r.SetErrorNotice(errLink)
		}
		return r.SeeOther(to) // the target page has a form to request a new link
	}
	if _, hasAddress := s.DecryptAddress(a, r.FormValue("m")); hasAddress {
		r.SetCookie(CookieMail, r.FormValue("m"), server.AccountLife)
	}
	r.DropCookie(CookieLink)
	s.cfg.Mailer.LinkOpened(linkName(a, linkSecret(r)))
	r.SetAccount(a)
	return r.SeeOther(to)
}
