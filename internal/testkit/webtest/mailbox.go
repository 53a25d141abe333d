package webtest

import (
	"context"
	"errors"
	"net/url"
	"regexp"
	"strings"
	"sync"
	"sync/atomic"

	"github.com/holdfast-db/holdfast/internal/document/mail"
	"github.com/holdfast-db/holdfast/internal/frontend"
)

func CodeIn(mail string) string {
	return regexp.MustCompile(`[0-9A-Z]{5}-[0-9A-Z]{5}`).FindString(mail)
}

// Mailbox receives the emails of a test.
type Mailbox struct {
	Down atomic.Bool // emails fail while it is set

	mu   sync.Mutex
	sent []string // each entry is the recipient followed by the email's text
}

func (m *Mailbox) Deliver(_ context.Context, message mail.Message) error {
	if m.Down.Load() {
		return errors.New("the email server is down")
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	attached := ""
	if message.BallotReceipt != nil {
		attached = "attached: " + string(message.BallotReceipt)
	}
	m.sent = append(m.sent, message.To.Email.String()+"\n"+message.Text+attached)
	return nil
}

func (m *Mailbox) All() []string {
	m.mu.Lock()
	defer m.mu.Unlock()
	return append([]string(nil), m.sent...)
}

// Link returns the path and query of the first link in the i-th email.
func (m *Mailbox) Link(i int) string {
	_, link, _ := strings.Cut(m.All()[i], "http://shop.test")
	link, _, _ = strings.Cut(link, "\n")
	return link
}

// WithEmail makes the frontend send emails to box.
func WithEmail(box *Mailbox) func(*frontend.Config) {
	return func(c *frontend.Config) {
		c.PublicURL = "http://shop.test"
		c.Email = box
	}
}

// Recipients returns the address of each email, the oldest first.
func (m *Mailbox) Recipients() (all []string) {
	for _, sent := range m.All() {
		to, _, _ := strings.Cut(sent, "\n")
		all = append(all, to)
	}
	return all
}

// Code returns the confirmation code in the latest email.
func (m *Mailbox) Code() string {
	all := m.All()
	return regexp.MustCompile(`[A-Z2-7]{5}-[A-Z2-7]{5}`).FindString(all[len(all)-1])
}

// SignInToMyTickets signs in on a page below /find with the emailed code, and returns the page that follows.
func (b *Browser) SignInToMyTickets(s *Frontend, box *Mailbox, page, address string) Response {
	b.T.Helper()
	b.Form(s, page, page, url.Values{"email": {address}}).Want(200).WantText("Check your email")
	next := b.Form(s, page, page, url.Values{"action": {"code"}, "code": {box.Code()}}).Want(303)
	return b.Get(s, next.Header.Get("Location")).Want(200)
}
