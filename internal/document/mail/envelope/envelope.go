// Package envelope addresses an email: it is the only place where addresses are handed to go-mail. It imports little,
// so that its fuzz test compiles quickly.
package envelope

import (
	"net/mail"
	"strings"

	gomail "github.com/wneessen/go-mail"

	"github.com/holdfast-db/holdfast/client/email"
)

// A Party is a sender or a recipient.
type Party struct {
	Name    string // may be empty
	Address email.Address
}

// ParseParty reads a setting such as "Tickets <tickets@example.org>". The name and the brackets are optional.
func ParseParty(text string) (Party, error) {
	named, err := mail.ParseAddress(text)
	if err != nil {
		return Party{}, err
	}
	address, err := email.Parse(named.Address)
	return Party{Name: named.Name, Address: address}, err
}

// New returns a message without content, whose only SMTP recipient is exactly to.Address. replyTo may be zero.
func New(from, to, replyTo Party) *gomail.Msg {
	m := gomail.NewMsg(gomail.WithNoDefaultUserAgent())
	m.FromMailAddress(from.header())
	m.AddToMailAddress(to.header())
	if !replyTo.Address.IsZero() {
		m.ReplyToMailAddress(replyTo.header())
	}
	return m
}

// SetReturnPath sets the envelope sender.
func SetReturnPath(m *gomail.Msg, address email.Address) {
	m.EnvelopeFromMailAddress(Party{Address: address}.header())
}

// header leaves out a name that readers would decode as an RFC 2047 encoded word, because nobody has checked the result.
func (p Party) header() *mail.Address {
	header := &mail.Address{Address: p.Address.String()}
	if !strings.Contains(p.Name, "=?") {
		header.Name = p.Name
	}
	return header
}
