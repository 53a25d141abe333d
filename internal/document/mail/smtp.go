package mail

import (
	"bytes"
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"net"
	"net/textproto"
	"os"
	"regexp"
	"strconv"
	"strings"
	"time"

	gomail "github.com/wneessen/go-mail"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/document/mail/envelope"
	"github.com/holdfast-db/holdfast/internal/input/yamlfile"
	"github.com/holdfast-db/holdfast/internal/payment"
	"github.com/holdfast-db/holdfast/internal/process/loopback"
)

// Config is the configuration of the email server. ReadConfig reads it from a file.
type Config struct {
	Host string `yaml:"host"`
	Port int    `yaml:"port"` // default 587, or 465 with implicit TLS

	// TLS is "starttls" (the default), "implicit" or "none". With "starttls", no email is sent to a server that lacks
	// STARTTLS. "none" is allowed only for a server on this machine.
	TLS    string `yaml:"tls"`
	CAFile string `yaml:"ca_file"` // certificates to trust in addition to the system's

	Username     string `yaml:"username"` // empty means no authentication
	PasswordFile string `yaml:"password_file"`

	// Helo is the name with which holdfast greets the server. The default is the domain of From, because strict servers
	// refuse the short host names of containers.
	Helo string `yaml:"helo"`

	From    string        `yaml:"from"` // such as Tickets <tickets@example.org>
	ReplyTo string        `yaml:"reply_to"`
	Timeout time.Duration `yaml:"timeout"` // per message; default 10 s

	// ReturnPath is the envelope sender, which gets the bounces. The default is the address of From.
	ReturnPath string `yaml:"return_path"`
}

// PasswordEnv is the environment variable with the password, used if there is no PasswordFile.
const PasswordEnv = "HOLDFAST_SMTP_PASSWORD"

const (
	timeoutDefault = 10 * time.Second
	configBytesMax = 64 << 10
)

// ReadConfig reads a YAML file with the fields of Config. Unknown fields are errors.
func ReadConfig(path string) (c Config, err error) {
	if err := yamlfile.Read(path, configBytesMax, &c); err != nil {
		return Config{}, &holdfast.Error{
			Kind:  holdfast.Invalid,
			Op:    "read email config",
			Field: "email-config",
			Err:   err,
		}
	}
	return c, nil
}

// SMTP sends messages through an email server. It is safe for concurrent use, and opens a connection for each message.
type SMTP struct {
	client     *gomail.Client
	from       envelope.Party
	replyTo    envelope.Party // zero means none
	returnPath envelope.Party
	timeout    time.Duration
}

// NewSMTP validates the configuration and returns a sender. It does not connect yet.
func NewSMTP(c Config) (*SMTP, error) {
	s := &SMTP{timeout: cmp.Or(c.Timeout, timeoutDefault)}
	var err error
	if s.from, err = envelope.ParseParty(c.From); err != nil {
		return nil, badConfig("from", "must be an address like Tickets <tickets@example.org>")
	}
	if c.ReplyTo != "" {
		if s.replyTo, err = envelope.ParseParty(c.ReplyTo); err != nil {
			return nil, badConfig("reply_to", "must be an email address")
		}
	}
	if s.returnPath, err = envelope.ParseParty(cmp.Or(c.ReturnPath, c.From)); err != nil {
		return nil, badConfig("return_path", "must be an email address")
	}
	options, err := c.options(s.timeout)
	if err != nil {
		return nil, err
	}
	if strings.ContainsFunc(c.Helo, func(r rune) bool { return r <= ' ' || r > '~' }) {
		return nil, badConfig("helo", "must be a host name like tickets.example.org")
	}
	options = append(options, gomail.WithHELO(cmp.Or(c.Helo, s.from.Address.Domain())))
	if s.client, err = gomail.NewClient(c.Host, options...); err != nil {
		return nil, badConfig("host", err.Error())
	}
	return s, nil
}

func badConfig(field, message string) error {
	return &holdfast.Error{Kind: holdfast.Invalid, Op: "email config", Field: field, Message: message}
}

func (c Config) options(timeout time.Duration) ([]gomail.Option, error) {
	options := []gomail.Option{gomail.WithTimeout(timeout)}
	tlsConfig := &tls.Config{ServerName: c.Host, MinVersion: tls.VersionTLS12}
	if c.CAFile != "" {
		pem, err := os.ReadFile(c.CAFile)
		if err != nil {
			return nil, badConfig("ca_file", err.Error())
		}
		if tlsConfig.RootCAs, err = x509.SystemCertPool(); err != nil {
			tlsConfig.RootCAs = x509.NewCertPool()
		}
		if !tlsConfig.RootCAs.AppendCertsFromPEM(pem) {
			return nil, badConfig("ca_file", "the file has no certificate")
		}
	}
	port := c.Port
	switch c.TLS {
	case "", "starttls":
		options = append(options, gomail.WithTLSPolicy(gomail.TLSMandatory), gomail.WithTLSConfig(tlsConfig))
		port = cmp.Or(port, gomail.DefaultPortTLS)
	case "implicit":
		options = append(options, gomail.WithSSL(), gomail.WithTLSConfig(tlsConfig))
		port = cmp.Or(port, gomail.DefaultPortSSL)
	case "none":
		if !loopback.Is(c.Host) {
			return nil, badConfig("tls",
				"without TLS only a server on this machine is allowed, since messages contain personal data")
		}
		options = append(options, gomail.WithTLSPolicy(gomail.NoTLS))
		port = cmp.Or(port, gomail.DefaultPort)
	default:
		return nil, badConfig("tls", "must be starttls, implicit or none")
	}
	options = append(options, gomail.WithPort(port))
	if c.Username == "" {
		return options, nil
	}
	password, err := payment.ReadSecret(c.PasswordFile, PasswordEnv)
	if err != nil {
		return nil, &holdfast.Error{
			Kind:    holdfast.Invalid,
			Op:      "email config",
			Field:   "password_file",
			Message: "the email server needs a password",
			Err:     err,
		}
	}
	auth := gomail.WithSMTPAuth(gomail.SMTPAuthAutoDiscover)
	if c.TLS == "none" { // the server is on this machine, but the discovery would send no password without TLS
		auth = gomail.WithOpportunisticSMTPAuth(gomail.SMTPAuthSCRAMSHA256, gomail.SMTPAuthSCRAMSHA1, gomail.SMTPAuthNTLM,
			gomail.SMTPAuthCramMD5, gomail.SMTPAuthPlainNoEnc, gomail.SMTPAuthLoginNoEnc)
	}
	return append(options, auth, gomail.WithUsername(c.Username), gomail.WithPassword(password.Reveal())), nil
}

// Probe connects to the email server and signs in, but sends nothing.
func (s *SMTP) Probe(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, s.timeout)
	defer cancel()
	if err := s.client.DialAndSendWithContext(ctx); err != nil {
		return classifyError(err)
	}
	return nil
}

// Deliver sends a message and returns when the server has accepted it.
func (s *SMTP) Deliver(ctx context.Context, message Message) error {
	if err := message.check(); err != nil {
		return err
	}
	from := envelope.Party{Name: cmp.Or(oneLine(message.FromName), s.from.Name), Address: s.from.Address}
	to := envelope.Party{Name: message.To.Name, Address: message.To.Email}
	m := envelope.New(from, to, cmp.Or(envelope.Party{Address: message.ReplyTo}, s.replyTo))
	envelope.SetReturnPath(m, s.returnPath.Address)
	if message.BounceToken != "" {
		setBounceToken(m, message.BounceToken)
	}
	m.Subject(message.Subject)
	m.SetDate()
	m.SetGenHeader("Auto-Submitted", "auto-generated") // RFC 3834: prevents automatic replies
	if message.ID != "" {
		m.SetMessageIDWithValue(message.ID + "@" + s.from.Address.Domain())
	} else {
		m.SetMessageID()
	}
	m.SetBodyString(gomail.TypeTextPlain, message.Text)
	if message.HTML != "" {
		m.AddAlternativeString(gomail.TypeTextHTML, message.HTML)
	}
	for _, a := range message.Attachments() {
		m.AttachReadSeeker(a.Name, bytes.NewReader(a.Data), gomail.WithFileContentType(gomail.ContentType(a.MediaType)))
	}
	ctx, cancel := context.WithTimeout(ctx, s.timeout)
	defer cancel()
	err := s.client.DialAndSendWithContext(ctx, m)
	if err == nil || m.IsDelivered() {
		return nil // the server accepted it, even if the connection broke afterwards
	}
	return classifyError(err)
}

// isPermanent reports whether sending the message again cannot help. code is the SMTP status, and enhanced the optional
// status of RFC 3463, such as "5.2.2". Not every 5xx response is final: a full mailbox, a quota or a block list can
// change within hours.
func isPermanent(code int, enhanced string) bool {
	if code < 500 {
		return false
	}
	subject, detail, _ := strings.Cut(strings.TrimPrefix(enhanced, "5."), ".")
	switch subject {
	// Postfix reports a bad greeting or sender only when it gets the recipient. The operator can correct those.
	case "1": // errors in an address; 5.1.7 and 5.1.8 are about the sender's
		return detail != "7" && detail != "8"
	case "5": // errors in the protocol; 5.5.2 and 5.5.4 are given for the greeting
		return detail != "2" && detail != "4"
	case "6": // errors in the content
		return true
	case "3": // of the email system errors, only 5.3.4 (message too large) is final
		return detail == "4"
	case "2": // of the mailbox errors, only 5.2.1 (disabled) and 5.2.3 (message too large) are final
		return detail == "1" || detail == "3"
	case "": // without an enhanced code, retry only 552 (over quota) and 554 (usually a policy block)
		return code != 552 && code != 554
	}
	return false
}

// scope says what a failure tells about other emails.
type scope uint8

const (
	ofMessage   scope = iota // nothing: the server works
	ofEither                 // the server knew the recipient, and has not said whether that is the cause
	ofRateLimit              // the server asks for all emails to be sent later
	ofOutage                 // the server takes no email
)

// scopedError is a *payment.Error with a scope other than ofMessage.
type scopedError struct {
	error
	scope scope
}

func (e scopedError) Unwrap() error { return e.error }

func scopeOf(err error) scope {
	scoped, _ := errors.AsType[scopedError](err)
	return scoped.scope
}

// classifyError returns an error with only the SMTP status code, because the response text may contain the recipient's
// address. With few exceptions, a failure is the server's for certain only if it comes before the recipient is named.
func classifyError(err error) error {
	var failure *gomail.SendError
	var netErr net.Error
	var reply *textproto.Error
	switch {
	case errors.As(err, &failure):
		return classifyRefusal(failure)
	case errors.Is(err, context.DeadlineExceeded), errors.As(err, &netErr) && netErr.Timeout():
		return scopedError{temporaryError("timeout", "the email server did not respond in time"), ofOutage}
	case errors.As(err, &netErr):
		return scopedError{temporaryError("unreachable", "the email server is unreachable"), ofOutage}
	case errors.As(err, &reply) && reply.Code == 421:
		return scopedError{temporaryError("421", "the email server takes no more connections now"), ofRateLimit}
	}
	return scopedError{temporaryError("greeting", "the email server refused the connection: check TLS, user name and password"), ofOutage}
}

func classifyRefusal(failure *gomail.SendError) error {
	enhanced := failure.EnhancedStatusCode()
	code := strings.TrimSpace(strconv.Itoa(failure.ErrorCode()) + " " + enhanced)
	later := temporaryError(code, "the email server did not accept the message")
	switch failure.Reason {
	case gomail.ErrGetRcpts, gomail.ErrGetSender:
		return permanentError("address", "the sender or recipient is not a valid address")
	case gomail.ErrConnCheck, gomail.ErrSMTPMailFrom:
		if failure.ErrorCode()/100 == 4 && !strings.HasPrefix(enhanced, "4.3.") { // 4.3 is a fault, such as a full disk
			return scopedError{later, ofRateLimit}
		}
		return scopedError{later, ofOutage}
	case gomail.ErrSMTPRcptTo, gomail.ErrSMTPData, gomail.ErrSMTPDataClose:
		// This is how Amazon SES reports its rate and its daily quota. To a recipient, 454 is Postfix's refusal to relay.
		if failure.ErrorCode() == 454 && failure.Reason != gomail.ErrSMTPRcptTo {
			return scopedError{later, ofRateLimit}
		}
		if isPermanent(failure.ErrorCode(), enhanced) && (enhanced != "" || !aboutSender.MatchString(failure.Error())) {
			return permanentError(code, "the email server rejected the message for good: check the address")
		}
	}
	if aboutRecipient.MatchString(enhanced) {
		return later
	}
	return scopedError{later, ofEither}
}

// aboutRecipient matches the statuses of RFC 3463 for the recipient's address and mailbox.
var aboutRecipient = regexp.MustCompile(`^[45]\.(1\.[0-6]|2\.\d+)$`)

// aboutSender matches replies without an enhanced code that refuse the shop, such as "550 relay not permitted".
var aboutSender = regexp.MustCompile(`(?i)\b(relay(ing)?|sender|authenticat\w+)(\s|,|$)`)
