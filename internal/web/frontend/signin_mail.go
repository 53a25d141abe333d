package frontend

import (
	"crypto/rand"
	"encoding/binary"
	"net/http"
	"net/url"
	"strings"
	"time"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/internal/document/brand"
	"github.com/holdfast-db/holdfast/internal/web/apierror"
	"github.com/holdfast-db/holdfast/internal/web/mac"
	"github.com/holdfast-db/holdfast/internal/web/page"
)

// This file signs visitors in with a link that is sent by mail.

// normalizeAddress normalizes a mail address for comparison.
func normalizeAddress(address string) string { return strings.ToLower(strings.TrimSpace(address)) }

const mailLinkLife = 30 * time.Minute

// signInLink returns a link that signs in the owner of an email address. The link works only in the browser whose
// cookie holds secret. It works only once, because signing in deletes that cookie.
func (s *Server) signInLink(address, to string, secret []byte) string {
	a := s.newAccount(eventspec.ByLink, normalizeAddress(address))
	b := append(binary.LittleEndian.AppendUint64(nil, uint64(s.now().Add(mailLinkLife).Unix())), a.hash[:]...)
	b = s.cfg.Secret.keys(forMailLinks, 0).Append(b, b, secret)
	return s.cfg.PublicURL + "/signin/link?" + url.Values{
		"t":  {b64.EncodeToString(b)},
		"m":  {s.encryptAddress(a, address)},
		"to": {to},
	}.Encode()
}

// linkSecret returns the secret to which the browser's sign-in links are bound, or nil if the browser has requested
// none.
func linkSecret(r *request) []byte {
	secret, ok := parseSecret(r.cookie(cookieLink))
	if !ok {
		return nil
	}
	return secret[:]
}

// mailSignInLink mails a sign-in link. The response is the same for every address, so it does not reveal who is a
// customer.
func (s *Server) mailSignInLink(r *request) error {
	if err := s.checkCSRF(r); err != nil {
		return err
	}
	address, err := parseAddress(r.PostFormValue("mail"))
	if err != nil {
		return err
	}
	to, err := s.redirectTarget(r.FormValue("to"))
	if err != nil {
		return err
	}
	if s.cfg.Mail == nil {
		return apierror.NotFound("way to sign in: this shop sends no mail")
	}
	if err := s.limitLinks(r, mailSignIn, address); err != nil {
		return err
	}
	secret := linkSecret(r) // reuse the secret so that earlier links stay valid until one is used
	if secret == nil {
		secret = make([]byte, 32)
		_, _ = rand.Read(secret) // crypto/rand does not fail
	}
	l := s.locale(r)
	letter := s.letter(r)
	letter.Subject = l.Text("Confirm your email address")
	letter.Paragraphs = []string{l.Text("Open this link in the browser in which you asked for it:")}
	letter.Buttons = []brand.Link{{Text: l.Text("Confirm my address"), URL: s.signInLink(address, to, secret)}}
	letter.Footnote = l.Text("It works once, within 30 minutes. If you did not ask for it, ignore it.")
	if err := s.sendMailNow(r, email{address, letter}); err != nil {
		return err
	}
	s.setCookie(r.w, cookieLink, b64.EncodeToString(secret), mailLinkLife)
	s.setNotice(
		r.w,
		page.NoticeInfo,
		s.locale(r).Text("We have sent you a link. Open it in this browser within 30 minutes."),
	)
	return r.seeOther(to)
}

var errLink = apierror.New(
	http.StatusForbidden,
	"sign_in_failed",
	"this link works once, within 30 minutes, in the browser in which you asked for it; open it there, or ask for a new one here",
)

// readSignInLink reads the account from a mailed sign-in link. ok is false if the link is not valid, or if another
// browser requested it.
func (s *Server) readSignInLink(r *request) (a account, ok bool) {
	raw, err := b64.DecodeString(r.FormValue("t"))
	const body = 8 + 32
	if err != nil || len(raw) != body+mac.Size {
		return a, false
	}
	a.kind = eventspec.ByLink
	copy(a.hash[:], raw[8:])
	secret, keys := linkSecret(r), s.cfg.Secret.keys(forMailLinks, 0)
	bound := secret != nil && keys.Valid(raw[body:], raw[:body], secret)
	return a, bound && s.now().Unix() <= int64(binary.LittleEndian.Uint64(raw))
}

// signInByLink signs in a visitor who opened a mailed link.
func (s *Server) signInByLink(r *request) error {
	to, err := s.redirectTarget(r.FormValue("to"))
	if err != nil {
		return err
	}
	a, ok := s.readSignInLink(r)
	if !ok {
		// The link is not valid. Show no error if the visitor is already signed in to the link's account, which happens
		// when they click the link twice.
		if r.visitor.account != a || a.kind == eventspec.Anonymous {
			s.setErrorNotice(r, errLink)
		}
		return r.seeOther(to) // the target page has a form to request a new link
	}
	if _, hasAddress := s.decryptAddress(a, r.FormValue("m")); hasAddress {
		s.setCookie(r.w, cookieMail, r.FormValue("m"), accountLife)
	}
	s.dropCookie(r.w, cookieLink)
	s.creditOnce(s.unusedLinks, r.address, [16]byte(a.hash[:]))
	s.setAccount(r.w, a)
	return r.seeOther(to)
}
