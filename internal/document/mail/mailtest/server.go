// Package mailtest is a mail server for tests. It accepts emails on loopback and stores them. Tests can make it refuse
// them. It supports the parts of SMTP (RFC 5321) that sending needs, with STARTTLS and authentication.
package mailtest

import (
	"bytes"
	"context"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"encoding/base64"
	"encoding/pem"
	"math/big"
	"net"
	"net/mail"
	"net/textproto"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"
)

// Server is a running mail server. It is safe for concurrent use.
type Server struct {
	Host   string
	Port   int
	CAFile string // certificate that clients must trust
	// Username and Password are required from clients; empty means no authentication. Set them before the first
	// connection.
	Username, Password string

	tls     *tls.Config
	running sync.WaitGroup

	mu      sync.Mutex
	mails   []Mail
	replies map[string]string // replies set by SetReply, keyed by SMTP command
	stall   chan struct{}     // if not nil, new connections get no response until this channel is closed
}

// Mail is one accepted email.
type Mail struct {
	From string
	To   []string
	Helo string // the name in the greeting
	TLS  bool   // received with TLS
	Raw  []byte
}

// Message parses an email.
func (m Mail) Message(tb testing.TB) *mail.Message {
	tb.Helper()
	parsed, err := mail.ReadMessage(bytes.NewReader(m.Raw))
	if err != nil {
		tb.Fatalf("a mail that cannot be read: %v\n%s", err, m.Raw)
	}
	return parsed
}

// New starts a server that runs until the test ends.
func New(tb testing.TB) *Server {
	tb.Helper()
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		tb.Fatal(err)
	}
	address := listener.Addr().(*net.TCPAddr)
	s := &Server{Host: address.IP.String(), Port: address.Port, replies: map[string]string{}}
	s.createCertificate(tb)
	ctx, cancel := context.WithCancel(context.Background())
	s.running.Go(func() { s.accept(ctx, listener) })
	tb.Cleanup(func() { cancel(); s.running.Wait() })
	return s
}

// Mails returns the accepted emails.
func (s *Server) Mails() []Mail {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.Clone(s.mails)
}

// SetReply makes the server answer an SMTP command with the given line. verb is a command such as RCPT or DATA, or "."
// for the end of an email. An empty line restores the normal reply.
func (s *Server) SetReply(verb, line string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.replies[verb] = line
}

// Stall makes the server accept connections without responding, until resume is called.
func (s *Server) Stall() (resume func()) {
	stall := make(chan struct{})
	s.mu.Lock()
	defer s.mu.Unlock()
	s.stall = stall
	return sync.OnceFunc(func() { close(stall) })
}

func (s *Server) createCertificate(tb testing.TB) {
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
	s.tls = &tls.Config{Certificates: []tls.Certificate{{Certificate: [][]byte{der}, PrivateKey: key}}}
	s.CAFile = filepath.Join(tb.TempDir(), "ca.pem")
	if err := os.WriteFile(
		s.CAFile,
		pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der}),
		0o600,
	); err != nil {
		tb.Fatal(err)
	}
}

// accept serves connections until ctx ends, and then closes them.
func (s *Server) accept(ctx context.Context, listener net.Listener) {
	context.AfterFunc(ctx, func() { listener.Close() })
	for {
		conn, err := listener.Accept()
		if err != nil {
			return
		}
		context.AfterFunc(ctx, func() { conn.Close() })
		s.mu.Lock()
		stall := s.stall
		s.mu.Unlock()
		s.running.Go(func() {
			defer conn.Close()
			if stall != nil {
				<-stall
				return
			}
			(&session{server: s, conn: conn, text: textproto.NewConn(conn)}).serve()
		})
	}
}

// session is the state of one SMTP connection.
type session struct {
	server        *Server
	conn          net.Conn
	text          *textproto.Conn
	mail          Mail
	authenticated bool
}

func (s *session) reply(line string) { _ = s.text.PrintfLine("%s", line) }

func (s *session) serve() {
	s.reply("220 mailtest")
	for {
		line, err := s.text.ReadLine()
		if err != nil {
			return
		}
		verb, rest, _ := strings.Cut(line, " ")
		verb = strings.ToUpper(verb)
		s.server.mu.Lock()
		override := s.server.replies[verb]
		s.server.mu.Unlock()
		if override != "" {
			s.reply(override)
			continue
		}
		if !s.execute(verb, rest) {
			return
		}
	}
}

// execute executes one command and reports whether the session continues.
func (s *session) execute(verb, rest string) bool {
	switch verb {
	case "EHLO", "HELO":
		s.mail.Helo = rest
		offers := []string{"250-mailtest", "250-8BITMIME", "250-SMTPUTF8", "250-ENHANCEDSTATUSCODES", "250-AUTH PLAIN"}
		if !s.mail.TLS {
			offers = append(offers, "250-STARTTLS")
		}
		s.reply(strings.Join(append(offers, "250 HELP"), "\r\n"))
	case "STARTTLS":
		s.reply("220 go on")
		secure := tls.Server(s.conn, s.server.tls)
		if secure.Handshake() != nil {
			return false
		}
		s.conn, s.text, s.mail.TLS = secure, textproto.NewConn(secure), true
	case "AUTH":
		_, given, _ := strings.Cut(rest, " ")
		raw, _ := base64.StdEncoding.DecodeString(given)
		if s.authenticated = string(raw) == "\x00"+s.server.Username+"\x00"+s.server.Password; s.authenticated {
			s.reply("235 2.7.0 welcome")
		} else {
			s.reply("535 5.7.8 not you, " + s.server.Username)
		}
	case "MAIL":
		if s.server.Username != "" && !s.authenticated {
			s.reply("530 5.7.0 sign in first")
			return true
		}
		s.mail.From, s.mail.To = address(rest), nil
		s.reply("250 2.1.0 fine")
	case "RCPT":
		s.mail.To = append(s.mail.To, address(rest))
		s.reply("250 2.1.5 fine")
	case "DATA":
		return s.receiveData()
	case "QUIT":
		s.reply("221 2.0.0 bye")
		return false
	case "RSET", "NOOP":
		s.reply("250 2.0.0 fine")
	default:
		s.reply("502 5.5.1 no")
	}
	return true
}

func (s *session) receiveData() bool {
	s.reply("354 go on")
	raw, err := s.text.ReadDotBytes()
	if err != nil {
		return false
	}
	s.server.mu.Lock()
	override := s.server.replies["."]
	if override == "" {
		m := s.mail
		m.Raw = raw
		s.server.mails = append(s.server.mails, m)
		override = "250 2.0.0 taken"
	}
	s.server.mu.Unlock()
	s.reply(override)
	return true
}

// address returns the text between angle brackets.
func address(rest string) string {
	_, rest, _ = strings.Cut(rest, "<")
	rest, _, _ = strings.Cut(rest, ">")
	return rest
}
