// Package login signs in an organizer's staff. The token of the session is for organizer.Client.
package login

import (
	"bytes"
	"context"
	"crypto/tls"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strings"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/process/loopback"
)

// Site is the frontend at which staff sign in, identified by its public URL, such as https://tickets.example.org. It
// must be a payment frontend: the kind that serves the organizers' dashboard.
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
			"%q is not a URL like https://tickets.example.org; without TLS it must be on this machine", s.URL)
	}
	return u, nil
}

// Session is the login session of a signed-in user. It is valid for 12 hours.
type Session struct {
	Site      string          `json:"site"`
	Session   string          `json:"session"` // the session token, which must be kept secret
	ExpiresMs int64           `json:"expires_ms"`
	Email     string          `json:"email"`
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
	q, err := http.NewRequestWithContext(ctx, http.MethodPost, strings.TrimSuffix(s.URL, "/")+"/api/v1"+path,
		bytes.NewReader(body))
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
	return d, s.call(ctx, "/login/device", fields{}, &d)
}

// FinishDevice waits until the user has confirmed the sign-in in a browser, and returns the session.
func (s Site) FinishDevice(ctx context.Context, d Device) (Session, error) {
	for {
		session, err := s.session(ctx, "/login/device/session", fields{"device": d.Device})
		var refused *Error
		if !errors.As(err, &refused) || refused.Code != "login_pending" {
			return session, err
		}
	}
}

// BeginEmail requests a sign-in code by email. The code is sent only if the address belongs to a user of an
// organization. Pass the returned state to FinishEmail.
func (s Site) BeginEmail(ctx context.Context, mail string) (state string, err error) {
	var out struct{ State string }
	err = s.call(ctx, "/login/email", fields{"email": mail}, &out)
	return out.State, err
}

// FinishEmail signs in with the emailed code.
func (s Site) FinishEmail(ctx context.Context, state, code string) (Session, error) {
	return s.session(ctx, "/login/email/session", fields{"state": state, "code": code})
}

// SignOut ends a session and every copy of it. It also succeeds if the session has ended before.
func (s Site) SignOut(ctx context.Context, session Session) error {
	return s.call(ctx, "/logout", fields{"session": session.Session}, new(struct{}))
}

func (s Site) session(ctx context.Context, path string, in fields) (Session, error) {
	session := Session{Site: s.URL}
	return session, s.call(ctx, path, in, &session)
}
