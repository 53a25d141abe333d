package localcluster

import (
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"sync"
	"sync/atomic"

	"github.com/emersion/go-smtp"
)

// MailServer takes the mails of a shop's frontends on loopback, and sends none on. The zero value is ready for Start.
type MailServer struct {
	// OnMail gets each mail with its recipient, possibly from several goroutines at once. It may be nil. Set it before Start.
	OnMail   func(to string, raw []byte)
	Received atomic.Int64

	listener net.Listener
	server   *smtp.Server
	serving  sync.WaitGroup
}

// mailBytesMax is far more than a receipt with its tickets has.
const mailBytesMax = 32 << 20

// Start starts the server, and writes a file for --mail-config. The caller must close the server.
func (m *MailServer) Start(configFile string) (err error) {
	if m.listener, err = net.Listen("tcp", "127.0.0.1:0"); err != nil {
		return err
	}
	m.server = smtp.NewServer(smtp.BackendFunc(func(*smtp.Conn) (smtp.Session, error) {
		return &mailSession{server: m}, nil
	}))
	m.server.MaxMessageBytes = mailBytesMax
	m.serving.Go(func() { _ = m.server.Serve(m.listener) }) // if it fails, mails do not arrive
	port := m.listener.Addr().(*net.TCPAddr).Port
	return os.WriteFile(configFile,
		fmt.Appendf(nil, "{host: 127.0.0.1, port: %d, tls: none, from: tickets@example.org}\n", port), 0o600)
}

// Close stops the server, if it was started.
func (m *MailServer) Close() {
	if m.server != nil {
		_ = errors.Join(m.server.Close(), m.listener.Close()) // Serve may not have begun
		m.serving.Wait()
	}
}

// mailSession implements smtp.Session. The frontends send each mail to one recipient.
type mailSession struct {
	server *MailServer
	to     string
}

func (s *mailSession) Mail(string, *smtp.MailOptions) error { return nil }
func (s *mailSession) Reset()                               {}
func (s *mailSession) Logout() error                        { return nil }

func (s *mailSession) Rcpt(to string, _ *smtp.RcptOptions) error {
	s.to = to
	return nil
}

func (s *mailSession) Data(text io.Reader) error {
	raw, err := io.ReadAll(text)
	if err != nil {
		return err
	}
	s.server.Received.Add(1)
	if s.server.OnMail != nil {
		s.server.OnMail(s.to, raw)
	}
	return nil
}
