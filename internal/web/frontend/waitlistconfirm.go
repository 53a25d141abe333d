package frontend

import (
	"encoding/json"
	"errors"
	"net/http"
	"net/url"
	"time"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/document/brand"
	"github.com/holdfast-db/holdfast/internal/web/apierror"
	"github.com/holdfast-db/holdfast/internal/web/page"
)

// This file confirms the mail address of a visitor who joins the waitlist. The request waits in the mailed link,
// encrypted, so an address that is never confirmed is stored nowhere.

// waitlistWish is a request to join the waitlist.
type waitlistWish struct {
	Key            []byte // the visitor's holdfast.QueueKey
	Token          string // the visitor's queue token; empty means none
	Mail, Language string // Mail is empty if offers are not mailed
	Count          uint8
	Tier           holdfast.TierIndex
	Section        holdfast.SectionIndex
	Until          int64 // when the link expires, in Unix seconds
}

const (
	waitlistLinkField = "confirm"
	waitlistLinkLife  = time.Hour // the texts of the mail and the pages name it
)

var errWaitlistLink = apierror.New(http.StatusGone, "link_expired",
	"this link is incomplete or older than one hour; join the waitlist again")

func waitlistLinkPurpose(r *request) []byte { return []byte("waitlist " + r.event.Ref.ID.String()) }

func (s *Server) mailWaitlistLink(r *request, wish waitlistWish) error {
	wish.Until = s.now().Add(waitlistLinkLife).Unix()
	plain, err := json.Marshal(wish)
	if err != nil {
		return err
	}
	l, letter := s.locale(r), s.letter(r)
	title := letter.Brand.Text(l, r.event.Spec().Title)
	link := s.cfg.PublicURL + "/e/" + url.PathEscape(r.event.Ref.Name) + "/waitlist?" + waitlistLinkField + "=" +
		s.cfg.Secret.encrypt(waitlistLinkPurpose(r), plain)
	letter.Subject = l.Text("Confirm your address for the waitlist")
	letter.Paragraphs = []string{l.Text("Open this link to get offers for {title} from the waitlist:", "title", title)}
	letter.Buttons = []brand.Link{{Text: l.Text("Join the waitlist"), URL: link}}
	letter.Footnote = l.Text("It works for one hour, on any device. If you did not ask for it, ignore it.")
	return s.sendMailNow(r, email{wish.Mail, letter})
}

// confirmWaitlistPage shows a button instead of confirming at once, because mail scanners open links.
func (s *Server) confirmWaitlistPage(p *pageRequest) error {
	return s.confirmPage(p.request, page.ConfirmView{Title: p.locale.Text("Confirm your address for the waitlist"),
		Message: p.eventHead().Title, Button: p.locale.Text("Join the waitlist")})
}

// confirmWaitlistForm puts the visitor who asked for the link on the waitlist, whichever browser opens it.
func (s *Server) confirmWaitlistForm(p *pageRequest) error {
	var wish waitlistWish
	plain, ok := s.cfg.Secret.decrypt(waitlistLinkPurpose(p.request), p.PostFormValue(waitlistLinkField))
	if !ok || json.Unmarshal(plain, &wish) != nil || s.now().Unix() > wish.Until || !s.canMailTickets() {
		return p.redirectError(errWaitlistLink, "/waitlist")
	}
	var entry queueEntry
	copy(entry.token.Key[:], wish.Key)
	// The token was verified when the link was made. It does not parse if a new phase has begun since.
	if token, err := s.parseQueueToken(wish.Token, p.event); err == nil {
		entry.token, entry.tokenText = token, wish.Token
	}
	switch err := s.submitWish(p.request, &entry, wish); {
	case errors.Is(err, holdfast.SessionRequired):
		return p.redirectError(errTokenMissing, "/queue")
	case err != nil:
		return p.redirectError(err, "/waitlist")
	}
	s.creditOnce(s.unusedLinks, p.address, s.cfg.Secret.contactHash(wish.Mail))
	s.setNotice(p.w, page.NoticeSuccess,
		p.locale.Text("You're on the waitlist. We email you when tickets are available for you."))
	return p.redirect("/waitlist")
}
