// Package login signs in an organizer's staff, and connects their client to the cluster through a frontend. An
// organizer's program does the same with an API key: see Site.KeyOptions.
package login

import (
	"bytes"
	"cmp"
	"context"
	"crypto/tls"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"strings"
	"sync"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/credentials/local"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/status"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/process/loopback"
)

// Site is the frontend at which staff sign in, identified by its public URL, such as https://tickets.example.org. It
// must be a settlement frontend: the kind that serves the organizers' dashboard.
type Site struct {
	URL string
	TLS *tls.Config // if nil, the system's certificate authorities are trusted
}

// Check returns an error unless the URL begins with https://, or with http:// and leads to this machine.
func (s Site) Check() error {
	_, err := s.parse()
	return err
}

func (s Site) parse() (*url.URL, error) {
	u, err := url.Parse(s.URL)
	if err != nil || u.Host == "" || u.Scheme != "https" && (u.Scheme != "http" || !loopback.Is(u.Hostname())) {
		return nil, fmt.Errorf(
			"%q is not an address like https://tickets.example.org; without TLS it must be on this machine", s.URL)
	}
	return u, nil
}

// Session is the login session of a signed-in user. It is valid for 12 hours.
type Session struct {
	Site      string          `json:"site"`
	Session   string          `json:"session"` // the session token, which must be kept secret
	ExpiresMs int64           `json:"expires_ms"`
	Mail      string          `json:"mail"`
	Roles     []holdfast.User `json:"roles"` // the user's role in each organization
}

// Error is an error response from the frontend.
type Error struct {
	Code    string `json:"code"`
	Message string `json:"message"`
}

func (e *Error) Error() string { return e.Message }

// Unwrap returns a *holdfast.Error if the code is the name of a holdfast.Kind, such as denied.
func (e *Error) Unwrap() error {
	for _, kind := range holdfast.Kinds() {
		if e.Code == kind.String() {
			return &holdfast.Error{Kind: kind, Message: e.Message}
		}
	}
	return nil
}

// fields is the JSON body of a request.
type fields map[string]string

// call sends a request to the frontend's HTTP API and decodes the answer.
func (s Site) call(ctx context.Context, path string, in fields, out any) error {
	body, err := json.Marshal(in)
	if err != nil {
		return err
	}
	q, err := http.NewRequestWithContext(
		ctx,
		http.MethodPost,
		strings.TrimSuffix(s.URL, "/")+"/api/v1/login"+path,
		bytes.NewReader(body),
	)
	if err != nil {
		return err
	}
	q.Header.Set("Content-Type", "application/json")
	answer, err := s.do("sign in", q)
	if err != nil {
		return err
	}
	defer answer.Close()
	if err := json.NewDecoder(io.LimitReader(answer, 1<<20)).Decode(out); err != nil {
		return &holdfast.Error{
			Kind:    holdfast.Unavailable,
			Op:      "sign in",
			Message: "the site's answer broke off",
			Err:     err,
		}
	}
	return nil
}

// do sends a request and returns the body of a successful answer.
func (s Site) do(op string, q *http.Request) (io.ReadCloser, error) {
	h := http.Client{
		Transport: &http.Transport{Proxy: http.ProxyFromEnvironment, TLSClientConfig: s.TLS, DisableKeepAlives: true},
	}
	r, err := h.Do(q)
	if err != nil {
		return nil, &holdfast.Error{Kind: holdfast.Unavailable, Op: op, Message: "the site does not answer", Err: err}
	}
	if r.StatusCode == http.StatusOK {
		return r.Body, nil
	}
	defer r.Body.Close()
	var refusal struct{ Error *Error }
	if json.NewDecoder(io.LimitReader(r.Body, 1<<20)).Decode(&refusal) != nil || refusal.Error == nil {
		if r.StatusCode >= http.StatusBadGateway { // a proxy answers in place of the frontend
			return nil, &holdfast.Error{
				Kind:    holdfast.Unavailable,
				Op:      op,
				Message: "the site's proxy answers " + r.Status,
			}
		}
		return nil, fmt.Errorf("%s: %s answers %s", op, s.URL, r.Status)
	}
	return nil, refusal.Error
}

// Device is a pending sign-in with the OAuth device flow. To confirm it, the user either opens DirectURL in a browser,
// or opens URL and enters Code.
type Device struct {
	Device    string `json:"device"`
	Code      string `json:"code"`
	URL       string `json:"url"`
	DirectURL string `json:"direct_url"`
	ExpiresMs int64  `json:"expires_ms"`
}

// BeginDevice begins a sign-in that the person confirms in a browser.
func (s Site) BeginDevice(ctx context.Context) (d Device, err error) {
	return d, s.call(ctx, "/device", fields{}, &d)
}

// FinishDevice waits until the user has confirmed the sign-in in a browser, and returns the session.
func (s Site) FinishDevice(ctx context.Context, d Device) (Session, error) {
	for {
		session, err := s.session(ctx, "/device/session", fields{"device": d.Device})
		var refused *Error
		if !errors.As(err, &refused) || refused.Code != "login_pending" {
			return session, err
		}
	}
}

// BeginMail requests a sign-in code by email. The code is sent only if the address belongs to a user of an
// organization. Pass the returned state to FinishMail.
func (s Site) BeginMail(ctx context.Context, mail string) (state string, err error) {
	var out struct{ State string }
	err = s.call(ctx, "/mail", fields{"mail": mail}, &out)
	return out.State, err
}

// FinishMail signs in with the mailed code.
func (s Site) FinishMail(ctx context.Context, state, code string) (Session, error) {
	return s.session(ctx, "/mail/session", fields{"state": state, "code": code})
}

func (s Site) session(ctx context.Context, path string, in fields) (Session, error) {
	session := Session{Site: s.URL}
	return session, s.call(ctx, path, in, &session)
}

// Options returns the arguments for client.New. The resulting client reaches the cluster through this frontend, and
// acts as the session's user in the given organization. The organization may be empty if the user belongs to only one.
func (s Site) Options(session Session, organization string) (endpoints []string, options []client.Option, err error) {
	u, err := s.parse()
	if err != nil {
		return nil, nil, err
	}
	cfg := &tls.Config{}
	if s.TLS != nil {
		cfg = s.TLS.Clone()
	}
	cfg.ServerName = u.Hostname()
	transport, port := credentials.NewTLS(cfg), "443"
	if u.Scheme == "http" {
		transport, port = loopbackCredentials{local.NewCredentials()}, "80"
	}
	address := net.JoinHostPort(u.Hostname(), cmp.Or(u.Port(), port))
	tokens := &tokens{site: s, session: session.Session, organization: organization}
	return []string{AnyMember}, []client.Option{
		client.WithCredentials(transport),
		client.WithUserToken(tokens.get),
		client.WithDialOptions(
			grpc.WithContextDialer(func(ctx context.Context, _ string) (net.Conn, error) {
				var d net.Dialer
				return d.DialContext(ctx, "tcp", address)
			}),
			grpc.WithChainUnaryInterceptor(
				func(ctx context.Context, method string, q, r any, conn *grpc.ClientConn, invoke grpc.UnaryInvoker, opts ...grpc.CallOption) error {
					return invoke(toMember(ctx, conn), method, q, r, conn, opts...)
				},
			),
			grpc.WithChainStreamInterceptor(
				func(ctx context.Context, desc *grpc.StreamDesc, conn *grpc.ClientConn, method string, open grpc.Streamer, opts ...grpc.CallOption) (grpc.ClientStream, error) {
					return open(toMember(ctx, conn), desc, conn, method, opts...)
				},
			),
		),
	}, nil
}

// KeyOptions is like Options for an API key. The client has the rights of the key's role, and needs no certificate.
func (s Site) KeyOptions(key string) (endpoints []string, options []client.Option, err error) {
	return s.Options(Session{Session: key}, "")
}

// loopbackCredentials wraps gRPC's local credentials, which refuse every peer that is not on this machine. It declares
// their connections private, because gRPC sends tokens on no others.
type loopbackCredentials struct {
	credentials.TransportCredentials
}

func (c loopbackCredentials) ClientHandshake(
	ctx context.Context,
	authority string,
	raw net.Conn,
) (net.Conn, credentials.AuthInfo, error) {
	conn, _, err := c.TransportCredentials.ClientHandshake(ctx, authority, raw)
	return conn, loopbackInfo{credentials.CommonAuthInfo{SecurityLevel: credentials.PrivacyAndIntegrity}}, err
}

func (c loopbackCredentials) Clone() credentials.TransportCredentials { return c }

type loopbackInfo struct{ credentials.CommonAuthInfo }

func (loopbackInfo) AuthType() string { return "local" }

// AnyMember is a placeholder address that lets the frontend choose a cluster member. The client uses it until it has
// learned the members' addresses.
const AnyMember = "any"

// toMember adds gRPC metadata that tells the frontend which cluster member to forward the call to.
func toMember(ctx context.Context, conn *grpc.ClientConn) context.Context {
	member := strings.TrimPrefix(conn.Target(), "passthrough:///")
	if member == AnyMember {
		return ctx
	}
	return metadata.AppendToOutgoingContext(ctx, "holdfast-member", member)
}

// The tokens type exchanges a login session for short-lived user tokens. It caches the current token until shortly
// before it expires.
type tokens struct {
	site                  Site
	session, organization string

	mu      sync.Mutex
	token   string
	expires time.Time
}

// renewBefore is how long before its expiry a token is renewed. A stream, such as that of a report, ends with
// its token, and so has at least this long.
const renewBefore = 10 * time.Minute

func (t *tokens) get(ctx context.Context) (string, error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if time.Until(t.expires) > renewBefore {
		return t.token, nil
	}
	var out struct {
		Token     string `json:"token"`
		ExpiresMs int64  `json:"expires_ms"`
	}
	err := t.site.call(ctx, "/token", fields{"session": t.session, "organization": t.organization}, &out)
	if refused, ok := errors.AsType[*Error](
		err,
	); ok &&
		(refused.Code == "no_role" || refused.Code == "session_expired" || refused.Code == "key_invalid") {
		return "", status.Error(codes.Unauthenticated, refused.Message) // gRPC adds its own words to any other error
	}
	if err != nil {
		return "", err
	}
	t.token, t.expires = out.Token, time.UnixMilli(out.ExpiresMs)
	return t.token, nil
}
