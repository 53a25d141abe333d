package frontend_test

import (
	"bytes"
	"context"
	"errors"
	"io"
	"log/slog"
	"mime"
	"mime/multipart"
	"mime/quotedprintable"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-db/holdfast/client/email"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/document/mail"
	"github.com/holdfast-db/holdfast/internal/document/mail/mailtest"
	"github.com/holdfast-db/holdfast/internal/payment"
	"github.com/holdfast-db/holdfast/internal/store/person"
)

var anna = person.Person{Email: email.MustParse("anna@example.org"), Name: "Anna Ångström"}

func outbox(t *testing.T, s *mailtest.Server, change func(*mail.Config)) *mail.SMTP {
	t.Helper()
	cfg := mail.Config{
		Host:    s.Host,
		Port:    s.Port,
		CAFile:  s.CAFile,
		From:    "Tickets <tickets@shop.example>",
		Timeout: 5 * time.Second,
	}
	if change != nil {
		change(&cfg)
	}
	o, err := mail.NewSMTP(cfg)
	must(t, err)
	return o
}

func sampleMessage() mail.Message {
	return mail.Message{
		To:      anna,
		ID:      "receipt.0123",
		Subject: "Your tickets for Frühling",
		Text:    "Hello,\n.\nfine",
		HTML:    "<p>Hello</p>",
	}
}

// parts returns the plain text and the HTML of a message.
func parts(t *testing.T, m mailtest.Email) (plain, rich string) {
	t.Helper()
	parsed := m.Message(t)
	_, params, err := mime.ParseMediaType(parsed.Header.Get("Content-Type"))
	must(t, err)
	for r := multipart.NewReader(parsed.Body, params["boundary"]); ; {
		part, err := r.NextRawPart()
		if errors.Is(err, io.EOF) {
			return plain, rich
		} else if err != nil {
			t.Fatal(err)
		}
		body, err := io.ReadAll(quotedprintable.NewReader(part))
		must(t, err)
		if strings.HasPrefix(part.Header.Get("Content-Type"), "text/html") {
			rich = string(body)
		} else {
			plain = string(body)
		}
	}
}

func TestSMTPDeliversMessage(t *testing.T) {
	server := mailtest.New(t)
	o := outbox(t, server, func(c *mail.Config) { c.ReplyTo = "Help <help@shop.example>" })
	must(t, o.Deliver(t.Context(), sampleMessage()))
	emails := server.Emails()
	if len(emails) != 1 || !emails[0].TLS || emails[0].From != "tickets@shop.example" || len(emails[0].To) != 1 ||
		emails[0].To[0] != "anna@example.org" {
		t.Fatalf("the server got %d emails: %+v", len(emails), emails)
	}
	h := emails[0].Message(t).Header
	to, err := h.AddressList("To")
	if err != nil || to[0].Name != anna.Name || to[0].Address != anna.Email.String() {
		t.Errorf("the recipient is %v, %v", to, err)
	}
	subject, _ := new(mime.WordDecoder).DecodeHeader(h.Get("Subject"))
	for field, pair := range map[string][2]string{
		"subject": {subject, "Your tickets for Frühling"}, "message-id": {h.Get("Message-ID"), "<receipt.0123@shop.example>"},
		"reply-to": {h.Get("Reply-To"), `"Help" <help@shop.example>`}, "auto": {h.Get("Auto-Submitted"), "auto-generated"},
	} {
		if pair[0] != pair[1] {
			t.Errorf("%s is %q, want %q", field, pair[0], pair[1])
		}
	}
	plain, rich := parts(t, emails[0])
	if strings.ReplaceAll(plain, "\r\n", "\n") != "Hello,\n.\nfine" || !strings.Contains(rich, "<p>Hello</p>") {
		t.Errorf("the parts are %q and %q", plain, rich)
	}
}

// Non-ASCII text is delivered regardless of server support: names and subjects are MIME-encoded, and domains use
// Punycode.
func TestEveryValidCharacterIsSent(t *testing.T) {
	server := mailtest.New(t)
	o := outbox(t, server, func(c *mail.Config) {
		c.From = "Büro <karten@büro.example>"
		c.ReplyTo = "hilfe@büro.example"
	})
	l := sampleMessage()
	l.To = person.Person{Email: email.MustParse("anna@Müller.example"), Name: "Anna\u00a0Ångström \U0001F469\u200d\U0001F3A4"}
	l.Subject = "Your tickets for Sigur\u00a0Rós \u2013 \u96ea\u3000\U0001F469\u200d\U0001F3A4"
	must(t, o.Deliver(t.Context(), l))
	got := server.Emails()[0]
	h := got.Message(t).Header
	if subject, err := new(mime.WordDecoder).DecodeHeader(h.Get("Subject")); err != nil || subject != l.Subject {
		t.Errorf("the subject is %q, %v, want %q", subject, err, l.Subject)
	}
	to, err := h.AddressList("To")
	if err != nil || to[0].Name != l.To.Name || to[0].Address != "anna@xn--mller-kva.example" ||
		got.To[0] != to[0].Address {
		t.Errorf("sent to %v, in the header %v, %v", got.To, to, err)
	}
	if got.From != "karten@xn--bro-hoa.example" || h.Get("Reply-To") != "<hilfe@xn--bro-hoa.example>" ||
		!strings.HasSuffix(h.Get("Message-ID"), "@xn--bro-hoa.example>") {
		t.Errorf("from %s, reply to %s, id %s", got.From, h.Get("Reply-To"), h.Get("Message-ID"))
	}
	end := bytes.Index(got.Raw, []byte("\n\n"))
	if bytes.ContainsFunc(got.Raw[:end], func(r rune) bool { return r > 127 }) {
		t.Errorf("the header is not ASCII:\n%s", got.Raw[:end])
	}
}

func TestHeaderInjectionIsRefused(t *testing.T) {
	server := mailtest.New(t)
	o := outbox(t, server, nil)
	for name, change := range map[string]func(*mail.Message){
		"subject":      func(l *mail.Message) { l.Subject = "tickets\r\nBcc: everybody@example.org" },
		"subject long": func(l *mail.Message) { l.Subject = strings.Repeat("x", holdfast.MessageSubjectBytesMax+1) },
		"no subject":   func(l *mail.Message) { l.Subject = "" },
		"name":         func(l *mail.Message) { l.To.Name = "Anna\r\nBcc: everybody@example.org" },
		"no address":   func(l *mail.Message) { l.To.Email = email.Address{} },
		"id":           func(l *mail.Message) { l.ID = "x>\r\nBcc: everybody@example.org" },
		"no text":      func(l *mail.Message) { l.Text = "" },
		"a book":       func(l *mail.Message) { l.Text = strings.Repeat("x", 1<<20) },
	} {
		l := sampleMessage()
		change(&l)
		for _, box := range []mail.Sender{o, mail.LogSender{Logger: slog.New(slog.DiscardHandler)}} {
			if err := box.Deliver(t.Context(), l); !errors.Is(err, payment.Invalid) {
				t.Errorf("%s: %T gave %v, want %v", name, box, err, payment.Invalid)
			}
		}
	}
	if n := len(server.Emails()); n != 0 {
		t.Errorf("%d emails were sent, want 0", n)
	}
}

// The SMTP status code decides whether an email is retried. The error must not include the response text, which often
// contains the recipient's address.
func TestErrorsAreClassifiedWithoutAddress(t *testing.T) {
	for _, c := range []struct {
		verb, line string
		again      bool
		code       string
	}{
		{"RCPT", "550 5.1.1 <anna@example.org> is unknown", false, "550 5.1.1"},
		{"RCPT", "450 4.2.1 <anna@example.org> is busy", true, "450 4.2.1"},
		// If the server rejects the sender's address, the email is retried, because the operator can fix the
		// configuration.
		{"MAIL", "550 5.7.1 tickets@shop.example may not send", true, "550 5.7.1"},
		{"RCPT", "504 5.5.2 <web1>: Helo command rejected: need fully-qualified hostname", true, "504 5.5.2"},
		{"RCPT", "550 5.1.8 <tickets@shop.example>: Sender address rejected", true, "550 5.1.8"},
		{"RCPT", "550 5.7.1 anna@example.org: listed by a block list", true, "550 5.7.1"},
		{"RCPT", "552 5.2.2 the mailbox of anna@example.org is full", true, "552 5.2.2"},
		{"RCPT", "552 the mailbox of anna@example.org is full", true, "552"},
		{"RCPT", "550 anna@example.org is unknown", false, "550"},
		{"RCPT", "550 5.2.1 anna@example.org has left", false, "550 5.2.1"},
		{".", "554 5.7.1 no spam from anna@example.org", true, "554 5.7.1"},
		{".", "550 5.4.5 daily quota exceeded", true, "550 5.4.5"},
		{".", "552 5.3.4 too large", false, "552 5.3.4"},
		{".", "554 5.6.0 malformed, anna@example.org", false, "554 5.6.0"},
		{".", "451 4.3.0 later, anna@example.org", true, "451 4.3.0"},
		{".", "421 4.3.2 closing, anna@example.org", true, "421 4.3.2"},
		// The server says yes without noting the recipient, and so refuses the command DATA.
		{"RCPT", "250 2.1.5 anna@example.org", false, "502 5.5.1"},
	} {
		server := mailtest.New(t)
		server.SetReply(c.verb, c.line)
		o := outbox(t, server, nil)
		err := o.Deliver(t.Context(), sampleMessage())
		var failure *payment.Error
		if !errors.As(err, &failure) || failure.Kind.Retryable() != c.again || failure.Code != c.code {
			t.Errorf("%s: %v", c.line, err)
		} else if strings.Contains(err.Error(), "anna") {
			t.Errorf("%s: the error contains the recipient: %v", c.line, err)
		}
		server.SetReply(c.verb, "")
		if err := o.Deliver(t.Context(), sampleMessage()); err != nil {
			t.Errorf("%s: after the server has recovered: %v", c.line, err)
		}
	}
}

func TestSMTPTimeout(t *testing.T) {
	server := mailtest.New(t)
	resume := server.Stall()
	defer resume()
	o := outbox(t, server, func(c *mail.Config) { c.Timeout = 100 * time.Millisecond })
	began := time.Now()
	err := o.Deliver(t.Context(), sampleMessage())
	if !payment.KindOf(err).Retryable() ||
		time.Since(began) > 3*time.Second {
		t.Errorf("a server that does not answer gave %v after %v", err, time.Since(began))
	}
	gone, cancel := context.WithCancel(t.Context())
	cancel()
	if err := o.Deliver(gone, sampleMessage()); !payment.KindOf(err).Retryable() {
		t.Errorf("a cancelled delivery returned %v", err)
	}
	closed := mailtest.New(t)
	nobody := outbox(t, closed, func(c *mail.Config) { c.Port = 1 })
	if err := nobody.Deliver(t.Context(), sampleMessage()); !payment.KindOf(err).Retryable() {
		t.Errorf("an unreachable server gave %v", err)
	}
}

func TestSMTPPassword(t *testing.T) {
	server := mailtest.New(t)
	server.Username = "shop"
	server.Password = "correct-horse"
	withPassword := func(password string) *mail.SMTP {
		file := filepath.Join(t.TempDir(), "password")
		must(t, os.WriteFile(file, []byte(password+"\n"), 0o600))
		return outbox(t, server, func(c *mail.Config) {
			c.Username = "shop"
			c.PasswordFile = file
		})
	}
	in := withPassword("correct-horse")
	out := withPassword("wrong-horse")
	if err := in.Deliver(t.Context(), sampleMessage()); err != nil {
		t.Errorf("with the password: %v", err)
	}
	err := out.Deliver(t.Context(), sampleMessage())
	if !payment.KindOf(err).Retryable() ||
		strings.Contains(err.Error(), "horse") {
		t.Errorf("with a wrong password: %v", err)
	}
	if right, wrong := in.Probe(t.Context()), out.Probe(t.Context()); right != nil || wrong == nil {
		t.Errorf("a probe with the right password: %v; with a wrong one: %v", right, wrong)
	}
	t.Setenv(mail.PasswordEnv, "correct-horse")
	local := outbox(t, server, func(c *mail.Config) {
		c.Username = "shop"
		c.TLS = "none"
	})
	if err := local.Deliver(t.Context(), sampleMessage()); err != nil {
		t.Errorf("at a server on this machine, without TLS: %v", err)
	}
	env := outbox(t, server, func(c *mail.Config) { c.Username = "shop" })
	if err := env.Deliver(t.Context(), sampleMessage()); err != nil {
		t.Errorf("with the password in the environment: %v", err)
	}
}

func TestConfigErrorsNameField(t *testing.T) {
	good := mail.Config{Host: "mail.example.org", From: "tickets@example.org"}
	for field, change := range map[string]func(*mail.Config){
		"from":          func(c *mail.Config) { c.From = "nobody" },
		"reply_to":      func(c *mail.Config) { c.ReplyTo = "nobody" },
		"tls":           func(c *mail.Config) { c.TLS = "none" }, // plaintext to a remote host is refused
		"host":          func(c *mail.Config) { c.Host = "" },
		"ca_file":       func(c *mail.Config) { c.CAFile = "missing.pem" },
		"password_file": func(c *mail.Config) { c.Username = "shop" },
	} {
		cfg := good
		change(&cfg)
		_, err := mail.NewSMTP(cfg)
		var failure *holdfast.Error
		if !errors.As(err, &failure) || failure.Field != field {
			t.Errorf("%s: %v", field, err)
		}
	}
	file := filepath.Join(t.TempDir(), "email.yaml")
	write := func(text string) {
		must(t, os.WriteFile(file, []byte(text), 0o600))
	}
	write("host: mail.example.org\nfrom: Tickets <tickets@example.org>\nport: 2525\ntimeout: 3s\n")
	if c, err := mail.ReadConfig(file); err != nil || c.Port != 2525 || c.Timeout != 3*time.Second {
		t.Errorf("the file reads %+v, %v; want c.Port = 2525, c.Timeout = %v", c, err, 3*time.Second)
	}
	write("host: mail.example.org\npassword: sesame\n")
	if _, err := mail.ReadConfig(file); err == nil || strings.Contains(err.Error(), "sesame") {
		t.Errorf("a password in the file gave %v", err)
	}
	server := &mail.Config{Host: "mail.example.org", From: "Tickets <tickets@example.org>"}
	for way, ok := range map[string]bool{mail.ModeSMTP: true, mail.ModeLog: true, mail.ModeNone: true, "": false, "pigeon": false} {
		if box, err := mail.Open(way, server, slog.New(slog.DiscardHandler)); (err == nil) != ok || ok && box == nil {
			t.Errorf("%q opens as %T, %v", way, box, err)
		}
	}
	local := mail.Config{Host: "127.0.0.1", Port: 25, TLS: "none", From: "a@b.c"}
	if _, err := mail.NewSMTP(local); err != nil {
		t.Errorf("an unencrypted connection to this machine: %v", err)
	}
}

func TestLogSenderHidesRecipient(t *testing.T) {
	var out bytes.Buffer
	log := slog.New(slog.NewTextHandler(&out, nil))
	must(t, (mail.LogSender{Logger: log}).Deliver(t.Context(), sampleMessage()))
	log.Info("it", "message", sampleMessage())
	if s := out.String(); !strings.Contains(s, "receipt.0123") || strings.Contains(s, "anna") ||
		strings.Contains(s, "Ångström") ||
		strings.Contains(s, "Hello") {
		t.Errorf("the log contains %s; want s to contain %q, s not to contain %q, s not to contain %q, s not to contain %q",
			s, "receipt.0123", "anna", "Ångström", "Hello")
	}
}

func TestGreetingHasAFullName(t *testing.T) {
	for helo, want := range map[string]string{"": "shop.example", "out.shop.example": "out.shop.example"} {
		server := mailtest.New(t)
		must(t, outbox(t, server, func(c *mail.Config) { c.Helo = helo }).Deliver(t.Context(), sampleMessage()))
		if got := server.Emails()[0].Helo; got != want {
			t.Errorf("greeted as %q, want %q", got, want)
		}
	}
}
