package queuehttp

import (
	"io"
	"net/http"
	"net/url"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/internal/document/brand"
	"github.com/holdfast-db/holdfast/internal/protocol/apierror"
	"github.com/holdfast-db/holdfast/internal/web/mailer"
	"github.com/holdfast-db/holdfast/internal/web/page"
	"github.com/holdfast-db/holdfast/internal/web/server"
)

// When a visitor with a verified email address joins a queue, they are emailed a recovery link that restores their queue
// entry on any device. The link does not expire. Frontends do not store the address for this email: it is encrypted in
// the visitor's sign-in link and cookie.

// emailRecoveryLink emails a link to a visitor who has just joined the queue. The link restores their queue entry on any
// device.
func (s *Service) emailRecoveryLink(r *server.Request, entry *Entry, token string) {
	if kind := r.Event.Spec().Queue.Identity; !s.cfg.Mailer.CanSend() ||
		kind != eventspec.ByLink && kind != eventspec.ByAccount {
		return
	}
	address, ok := s.cfg.SignIn.VerifiedAddress(r)
	if !ok {
		return
	}
	if _, ok := s.cfg.Mailer.AllowTo(mailer.QueueEntry, address); !ok {
		return // this address has reached its email rate limit
	}
	link := s.cfg.PublicURL + "/e/" + url.PathEscape(r.Event.Ref.Name) + "/queue?" + url.Values{
		"token": {token},
	}.Encode()
	l := r.Language()
	letter := s.cfg.Mailer.Letter(r)
	letter.Subject = l.Text("Your position in the queue")
	letter.Paragraphs = []string{
		l.Text(
			"You're in the queue. This link restores your position on any device. Keep it to yourself: anyone who has it can take your position."),
	}
	letter.Buttons = []brand.Link{{Text: l.Text("Go to the waiting room"), URL: link}}
	if !s.cfg.Mailer.SendLater(address, letter) {
		s.cfg.Log.WarnContext(r.Context(), "too many emails wait to be sent; one with a link to a queue entry was dropped")
	}
}

var errEntryNotYours = apierror.New(http.StatusForbidden, "token_invalid",
	"this link belongs to someone else's queue entry; open it where that person is signed in, or join the queue yourself").WithSubcode("token_of_another")

// recoverEntry stores the queue token from an emailed link in a cookie. It then redirects to the queue page, to remove
// the token from the URL. If the browser already has a different queue entry, that entry is replaced only if confirmed
// is true.
func (s *Service) recoverEntry(p *server.PageRequest, text string, confirmed bool) error {
	token, err := s.ParseToken(text, p.Event)
	entry := Entry{Token: token}
	if err == nil && !s.ownsToken(p.Request, &token) {
		err = errEntryNotYours
	}
	if err == nil && token.Expired(s.cfg.Now()) {
		err = s.confirmEntry(p.Request, &entry)
	}
	if err != nil {
		return p.RedirectError(err, "/queue")
	}
	if own, ok := s.EntryEvenIfExpired(p); ok && own.Token.Key != token.Key && !confirmed {
		v := page.ConfirmView{
			Frame:  p.Frame,
			Title:  p.Locale.Text("Use this position in the queue?"),
			Button: p.Locale.Text("Use the position from the link"),
			Message: p.Locale.Text(
				"This browser has another position in the queue. If someone sent you the link, keep your own position."),
			Action: "/e/" + url.PathEscape(p.Event.Ref.Name) + "/queue",
			Fields: []page.Field{{Name: "token", Value: text}},
		}
		return p.Render(http.StatusOK, func(w io.Writer) error { return s.cfg.Pages.Confirm(w, v) })
	}
	s.IssueToken(p.Request, &entry)
	return p.Redirect("/queue")
}
