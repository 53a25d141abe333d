package shop

import (
	"encoding/json"
	"errors"
	"net/http"
	"net/netip"
	"net/url"
	"time"

	"github.com/holdfast-db/holdfast/client/email"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/document/brand"
	"github.com/holdfast-db/holdfast/internal/protocol/apierror"
	"github.com/holdfast-db/holdfast/internal/web/page"
	"github.com/holdfast-db/holdfast/internal/web/present"
	"github.com/holdfast-db/holdfast/internal/web/queue"
	"github.com/holdfast-db/holdfast/internal/web/queuehttp"
	"github.com/holdfast-db/holdfast/internal/web/seatwish"
	"github.com/holdfast-db/holdfast/internal/web/server"
	"github.com/holdfast-db/holdfast/internal/web/signin"
)

// This file confirms the email address of a visitor who joins the waitlist. The request waits in the emailed link,
// encrypted, so an address that is never confirmed is stored nowhere.

// waitlistWish is a request to join the waitlist.
type waitlistWish struct {
	Key      []byte        // the visitor's holdfast.QueueKey
	Token    string        // the visitor's queue token; empty means none
	Email    email.Address // zero if offers are not emailed
	Language string
	Wish     seatwish.Wish
	Address  netip.Addr // from which it was asked for; the link may be opened on another network
	Until    int64      // when the link expires, in Unix seconds
}

const (
	WaitlistLinkField = "confirm"
	WaitlistLinkLife  = time.Hour // the texts of the email and the pages name it
)

var errWaitlistLink = apierror.New(http.StatusGone, "link_expired",
	"this link is incomplete or older than one hour; join the waitlist again").WithSubcode("waitlist_link")

func waitlistLinkPurpose(r *server.Request) []byte {
	return []byte("waitlist " + r.Event.Ref.ID.String())
}

func (s *Service) emailWaitlistLink(r *server.Request, wish waitlistWish) error {
	wish.Until = s.cfg.Now().Add(WaitlistLinkLife).Unix()
	plain, err := json.Marshal(wish)
	if err != nil {
		return err
	}
	l := r.Language()
	letter := s.cfg.Mailer.Letter(r)
	title := letter.Brand.Text(l, r.Event.Spec().Title)
	token := s.cfg.Secret.Encrypt(waitlistLinkPurpose(r), plain)
	link := s.cfg.PublicURL + "/e/" + url.PathEscape(r.Event.Ref.Name) + "/waitlist?" + WaitlistLinkField + "=" + token
	letter.Subject = l.Text("Confirm your address for the waitlist")
	letter.Paragraphs = []string{l.Text("Open this link to get offers for {title} from the waitlist:", "title", title)}
	letter.Buttons = []brand.Link{{Text: l.Text("Join the waitlist"), URL: link}}
	letter.Footnote = l.Text("It is valid for one hour, on any device. If you did not request it, you can ignore this email.")
	s.cfg.Mailer.LinkSent(r, token)
	return s.cfg.Mailer.SendNow(r, wish.Email, letter)
}

// confirmWaitlistPage shows a button instead of confirming at once, because email scanners open links.
func (s *Service) confirmWaitlistPage(p *server.PageRequest) error {
	return p.ConfirmPage(page.ConfirmView{Title: p.Locale.Text("Confirm your address for the waitlist"),
		Message: present.EventHead(p).Title, Button: p.Locale.Text("Join the waitlist")})
}

// confirmWaitlistForm puts the visitor who asked for the link on the waitlist, whichever browser opens it.
func (s *Service) confirmWaitlistForm(p *server.PageRequest) error {
	var wish waitlistWish
	plain, ok := s.cfg.Secret.Decrypt(waitlistLinkPurpose(p.Request), p.PostFormValue(WaitlistLinkField))
	if !ok || json.Unmarshal(plain, &wish) != nil || s.cfg.Now().Unix() > wish.Until || !s.canEmailOffers() {
		return p.RedirectError(errWaitlistLink, "/waitlist")
	}
	var entry queuehttp.Entry
	copy(entry.Token.Key[:], wish.Key)
	// The token was verified when the link was made. It does not parse if a new phase has begun since.
	if token, err := s.cfg.Queue.ParseToken(wish.Token, p.Event); err == nil {
		entry.Token = token
		entry.TokenText = wish.Token
	}
	switch err := s.submitWish(p.Request, &entry, wish); {
	case errors.Is(err, holdfast.SessionRequired):
		return p.RedirectError(signin.ErrTokenMissing, "/queue")
	case err != nil:
		return p.RedirectError(err, "/waitlist")
	}
	s.cfg.Mailer.LinkOpened(p.PostFormValue(WaitlistLinkField))
	s.rememberWaitlistEntry(p, entry.Token.Key)
	p.SetNotice(page.NoticeSuccess,
		p.Locale.Text("You're on the waitlist. We will email you when tickets are available for you."))
	return p.Redirect("/waitlist")
}

// rememberWaitlistEntry lets the browser's later pages find its entry: see confirmedEntry.
func (s *Service) rememberWaitlistEntry(p *server.PageRequest, key holdfast.QueueKey) {
	p.SetCookie(waitlistCookie(p.Request), s.cfg.Secret.Encrypt(waitlistCookiePurpose(p.Request), key[:]), server.VisitorLife)
}

// isOnWaitlist reports whether this browser has an entry on the waitlist. It asks the shard only if the browser has made one.
func (s *Service) isOnWaitlist(p *server.PageRequest) bool {
	if p.IsFirstVisit || p.View.Event.Offloaded {
		return false
	}
	_, _, ok := s.confirmedEntry(p)
	return ok
}

func waitlistCookie(r *server.Request) string { return "hf_wait_" + r.Event.Ref.ID.String() }

func waitlistCookiePurpose(r *server.Request) []byte { return []byte(waitlistCookie(r)) }

// confirmedEntry returns the key and the record of the waitlist entry that this browser has made or confirmed, while it is on the list.
// The browser may only see it and remove it, because another one may have asked for it.
func (s *Service) confirmedEntry(p *server.PageRequest) (key holdfast.QueueKey, record holdfast.Visitor, ok bool) {
	plain, ok := s.cfg.Secret.Decrypt(waitlistCookiePurpose(p.Request), p.CookieValue(waitlistCookie(p.Request)))
	if !ok {
		return key, record, false
	}
	copy(key[:], plain)
	record, err := queue.ReadVisitor(p.Context(), s.cfg.Client, p.Event.Ref, key.Buyer())
	return key, record, err == nil && record.Waitlisted
}
