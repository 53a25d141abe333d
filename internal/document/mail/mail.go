// Package mail sends emails to buyers: receipts with a link to their tickets, and links that verify an email address.
//
// The shard queues each receipt as a task in its outbox (holdfast.EffectReceipt), and the Receipts type sends it at
// least once. Retries reuse the same Message-ID, so most email programs hide duplicates.
// A Pacer keeps all emails of a process within the email server's rate, and ReadNotice reads their bounces and complaints.
//
// Addresses are personal data. They are decrypted only to send a message, and appear in no log, error or metric. Email
// servers often repeat the address in their responses, so errors contain the response's code but not its text.
package mail

import (
	"context"
	"fmt"
	"io"
	"log/slog"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/holdfast-db/holdfast/client/email"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/payment"
	"github.com/holdfast-db/holdfast/internal/store/person"
)

// Message is one email.
type Message struct {
	To person.Person
	ID string // Message-ID without brackets and domain, stable across retries; random if empty
	// FromName replaces the name of the configured sender, and ReplyTo the address for replies. Each may be empty.
	FromName string
	ReplyTo  email.Address
	Subject  string
	Text     string
	HTML     string // may be empty
	// Calendar is an iCalendar file that is attached; may be empty.
	Calendar []byte
	// BallotReceipt is a JSON file that is attached; may be empty.
	BallotReceipt []byte
	// Tickets is a PDF that is attached under the name TicketsName; may be empty.
	Tickets     []byte
	TicketsName string
	// Invoice is a PDF that is attached under the name InvoiceName; may be empty.
	Invoice     []byte
	InvoiceName string
	// BounceToken comes back in a bounce or a complaint, and says which email it is about; may be empty. See Origin.
	BounceToken string
}

// Format makes package fmt print a placeholder instead of the message, whose links give access to tickets.
func (Message) Format(s fmt.State, _ rune) { _, _ = io.WriteString(s, "(email)") }

// LogValue redacts the message in logs.
func (Message) LogValue() slog.Value { return slog.StringValue("(email)") }

// Sender sends email messages. Its errors are of type *payment.Error, because the worker that retries payments (package
// paymentworker) also retries emails. For a permanent failure, such as an unknown mailbox, Deliver must return the kind
// payment.Invalid, which tells the worker not to retry.
type Sender interface {
	Deliver(ctx context.Context, message Message) error
}

// Size limits of a message.
const (
	subjectBytesMax = holdfast.MessageSubjectBytesMax
	bodyBytesMax    = 1 << 20
)

// check refuses values that could inject headers or recipients.
func (message Message) check() error {
	if _, err := person.Clean(message.To); err != nil {
		return permanentError("recipient", "the recipient is not an email address")
	}
	switch {
	case message.Subject == "" || len(message.Subject) > subjectBytesMax || oneLine(message.Subject) != message.Subject:
		return permanentError("subject", "the subject is empty, too long, or has control characters")
	case !utf8.ValidString(message.Text) || !utf8.ValidString(message.HTML) || len(message.Text)+len(message.HTML) > bodyBytesMax || message.Text == "":
		return permanentError("body", "the text is empty, too long, or not UTF-8")
	case strings.ContainsFunc(message.ID, invalidInMessageID):
		return permanentError("id", "the Message-ID has invalid characters")
	}
	return nil
}

// oneLine replaces control characters such as line breaks with spaces, to prevent header injection. Other characters
// are safe because headers are MIME-encoded.
func oneLine(s string) string {
	return strings.Map(func(r rune) rune {
		if unicode.IsControl(r) {
			return ' '
		}
		return r
	}, strings.ToValidUTF8(s, " "))
}

func invalidInMessageID(r rune) bool { return (r < 'a' || r > 'z') && (r < '0' || r > '9') && r != '.' }

// permanentError returns an error that is not retried.
func permanentError(code, message string) error {
	return &payment.Error{Kind: payment.Invalid, Op: "email", Code: code, Message: message}
}

// temporaryError returns an error that causes the message to be retried.
func temporaryError(code, message string) error {
	return &payment.Error{Kind: payment.ResultUnknown, Op: "email", Code: code, Message: message}
}

// LogSender is a Sender for demos and tests that logs messages, without the recipient, instead of sending them.
type LogSender struct{ Logger *slog.Logger }

// Deliver logs the message.
func (o LogSender) Deliver(_ context.Context, message Message) error {
	if err := message.check(); err != nil {
		return err
	}
	o.Logger.Info("email not sent: this frontend is configured to log emails only", "message", message.ID, "text_bytes",
		len(message.Text), "html_bytes", len(message.HTML))
	return nil
}

// The values of the flag --email.
const (
	ModeSMTP = "smtp" // send through the server of the configuration file
	ModeLog  = "log"  // log each message, without the recipient, instead of sending it
	ModeNone = "none" // send nothing
)

// Open returns the Sender for a value of the --email flag. The values "log" and "none" send no email, but receipts still
// count as sent, so that they do not accumulate in the shard's outbox. server is needed only for "smtp".
func Open(mode string, server *Config, log *slog.Logger) (Sender, error) {
	switch mode {
	case ModeSMTP:
		return NewSMTP(*server)
	case ModeLog:
		return LogSender{Logger: log}, nil
	case ModeNone:
		return noSender{}, nil
	}
	return nil, &holdfast.Error{Kind: holdfast.Invalid, Op: "email", Field: "email", Message: "must be smtp, log or none"}
}

// noSender is the Sender of ModeNone.
type noSender struct{}

func (noSender) Deliver(context.Context, Message) error { return nil }
