// Package mailtest is an email server for tests. It accepts emails on loopback and stores them. Tests can make it refuse
// them. It offers STARTTLS and authentication; the protocol is that of emersion/go-smtp.
package mailtest

import (
	"bytes"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"io"
	"log"
	"math/big"
	"net"
	"net/mail"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/emersion/go-sasl"
	"github.com/emersion/go-smtp"

	"github.com/holdfast-db/holdfast/internal/testkit/missingvalue"
)

// Server is a running email server. It is safe for concurrent use.
type Server struct {
	Host   string
	Port   int
	CAFile string // certificate that clients must trust
	// Username and Password are required from clients; empty means no authentication. Set them before the first
	// connection.
	Username, Password string

	mu      sync.Mutex
	emails  []Email
	replies map[string]error // set by SetReply, keyed by SMTP command
	stall   chan struct{}    // if not nil, greetings get no response until this channel is closed
}

// Email is one accepted email.
type Email struct {
	From string
	To   []string
	Helo string // the name in the greeting
	TLS  bool   // received with TLS
	Raw  []byte // lines end with \n
}

// Message parses an email.
func (m Email) Message(tb testing.TB) *mail.Message {
	tb.Helper()
	parsed, err := mail.ReadMessage(bytes.NewReader(m.Raw))
	if err != nil {
		tb.Fatalf("an email that cannot be read: %v\n%s", err, m.Raw)
	}
	return parsed
}

// New starts a server that runs until the test ends. An email that lacks a value fails the test.
func New(tb testing.TB) *Server {
	tb.Helper()
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		tb.Fatal(err)
	}
	address := listener.Addr().(*net.TCPAddr)
	s := &Server{Host: address.IP.String(), Port: address.Port, replies: map[string]error{}}
	server := smtp.NewServer(smtp.BackendFunc(s.newSession))
	server.Domain = "mailtest"
	server.TLSConfig = s.createCertificate(tb)
	server.AllowInsecureAuth = true
	server.EnableSMTPUTF8 = true
	server.ErrorLog = log.New(io.Discard, "", 0)
	var running sync.WaitGroup
	running.Go(func() { _ = server.Serve(listener) })
	tb.Cleanup(func() {
		_ = server.Close()
		_ = listener.Close() // Serve may not have begun
		running.Wait()
		for _, m := range s.Emails() {
			missingvalue.Check(tb, "an email", "message/rfc822", m.Raw)
		}
	})
	return s
}

// Emails returns the accepted emails.
func (s *Server) Emails() []Email {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.Clone(s.emails)
}

// SetReply makes the server refuse an SMTP command with the given line, such as "550 5.1.1 unknown". verb is MAIL, RCPT,
// or "." for the end of an email. An empty line restores the normal reply.
func (s *Server) SetReply(verb, line string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.replies[verb] = parseReply(line)
}

func parseReply(line string) error {
	if line == "" {
		return nil
	}
	code, text, _ := strings.Cut(line, " ")
	reply := &smtp.SMTPError{EnhancedCode: smtp.NoEnhancedCode, Message: text} // the text has the enhanced code, if any
	reply.Code, _ = strconv.Atoi(code)
	return reply
}

// reply returns the refusal that SetReply has set for an SMTP command, or nil.
func (s *Server) reply(verb string) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.replies[verb]
}

// Stall makes the server leave the clients' greetings unanswered, until resume is called.
func (s *Server) Stall() (resume func()) {
	stall := make(chan struct{})
	s.mu.Lock()
	defer s.mu.Unlock()
	s.stall = stall
	return sync.OnceFunc(func() { close(stall) })
}

func (s *Server) createCertificate(tb testing.TB) *tls.Config {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		tb.Fatal(err)
	}
	template := &x509.Certificate{
		SerialNumber:          big.NewInt(1),
		NotBefore:             time.Now().Add(-time.Hour),
		NotAfter:              time.Now().Add(time.Hour),
		IPAddresses:           []net.IP{net.ParseIP(s.Host)},
		IsCA:                  true,
		BasicConstraintsValid: true,
	}
	der, err := x509.CreateCertificate(rand.Reader, template, template, &key.PublicKey, key)
	if err != nil {
		tb.Fatal(err)
	}
	s.CAFile = filepath.Join(tb.TempDir(), "ca.pem")
	if err := os.WriteFile(s.CAFile, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der}), 0o600); err != nil {
		tb.Fatal(err)
	}
	return &tls.Config{Certificates: []tls.Certificate{{Certificate: [][]byte{der}, PrivateKey: key}}}
}

// session implements smtp.AuthSession. A new one begins after STARTTLS.
type session struct {
	server        *Server
	conn          *smtp.Conn
	mail          Email
	authenticated bool
}

func (s *Server) newSession(conn *smtp.Conn) (smtp.Session, error) {
	s.mu.Lock()
	stall := s.stall
	s.mu.Unlock()
	if stall != nil {
		<-stall
	}
	return &session{server: s, conn: conn}, nil
}

func (s *session) AuthMechanisms() []string { return []string{sasl.Plain} }

func (s *session) Auth(string) (sasl.Server, error) {
	return sasl.NewPlainServer(func(_, username, password string) error {
		s.authenticated = username == s.server.Username && password == s.server.Password
		if !s.authenticated {
			return parseReply("535 5.7.8 not you, " + s.server.Username)
		}
		return nil
	}), nil
}

func (s *session) Mail(from string, _ *smtp.MailOptions) error {
	if s.server.Username != "" && !s.authenticated {
		return parseReply("530 5.7.0 sign in first")
	}
	s.mail = Email{From: from, Helo: s.conn.Hostname()}
	_, s.mail.TLS = s.conn.TLSConnectionState()
	return s.server.reply("MAIL")
}

func (s *session) Rcpt(to string, _ *smtp.RcptOptions) error {
	if err := s.server.reply("RCPT"); err != nil {
		return err
	}
	s.mail.To = append(s.mail.To, to)
	return nil
}

func (s *session) Data(r io.Reader) error {
	raw, err := io.ReadAll(r)
	if err != nil {
		return err
	}
	if err := s.server.reply("."); err != nil {
		return err
	}
	s.mail.Raw = bytes.ReplaceAll(raw, []byte("\r\n"), []byte("\n"))
	s.server.mu.Lock()
	defer s.server.mu.Unlock()
	s.server.emails = append(s.server.emails, s.mail)
	return nil
}

func (s *session) Reset()        {}
func (s *session) Logout() error { return nil }
