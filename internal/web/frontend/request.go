package frontend

import (
	"bytes"
	"cmp"
	"context"
	"encoding/base64"
	"encoding/binary"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"mime"
	"net"
	"net/http"
	"net/netip"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/document/locale"
	"github.com/holdfast-db/holdfast/internal/web/apierror"
	"github.com/holdfast-db/holdfast/internal/web/checkout"
	"github.com/holdfast-db/holdfast/internal/web/eventcache"
	"github.com/holdfast-db/holdfast/internal/web/mac"
)

// This file parses HTTP requests: the sender's identity, IP address and language, and the request body.

// handler answers a request. It either writes a response or returns an error, which Server.fail then writes.
type handler func(*request) error

// request is an HTTP request, together with values that are parsed from it once and shared by all handlers.
type request struct {
	*http.Request
	w       http.ResponseWriter
	address netip.Addr // the visitor's, also behind trusted proxies
	visitor visitor
	// idempotencyKey lets the shard recognise a retried API request. Empty means none.
	idempotencyKey string
	// event is the event that the URL path refers to, either by name or through one of its holds or orders. It is nil
	// if the path refers to no event.
	event *eventcache.Event
	// sessionRecord is what Server.sessionStatus has read about the visitor for this request, or nil.
	sessionRecord *holdfast.Visitor
}

// idempotencyKeyMax is the maximum length of the Idempotency-Key header, in bytes.
const idempotencyKeyMax = 128

func (s *Server) newRequest(w http.ResponseWriter, from *http.Request) *request {
	r := &request{Request: from, w: partitioned(w, from), address: s.address(from), visitor: s.visitor(from)}
	if isPage(from) {
		r.visitor.token = "" // pages ignore tokens in the Authorization header
	} else {
		r.idempotencyKey = from.Header.Get("Idempotency-Key")
	}
	return r
}

// withTimeout returns a copy of r whose context ends after d.
func (r request) withTimeout(d time.Duration) (*request, context.CancelFunc) {
	ctx, cancel := context.WithTimeout(r.Context(), d)
	r.Request = r.WithContext(ctx)
	return &r, cancel
}

// address returns the visitor's IP address. Normally this is the connection's remote address. If that is a trusted
// proxy, it is the right-most X-Forwarded-For entry that is not a trusted proxy. The header is ignored on all other
// connections, because visitors could forge it to evade rate limits.
func (s *Server) address(r *http.Request) netip.Addr {
	peer, err := netip.ParseAddrPort(r.RemoteAddr)
	addr := peer.Addr().Unmap()
	if err != nil || !s.trusted(addr) {
		if (addr.IsPrivate() || addr.IsLoopback()) && r.Header.Get("X-Forwarded-For") != "" {
			s.proxyWarning.Do(func() {
				s.log.Warn(
					"a proxy that is not in --trusted-proxies forwards visitors: all of them count as one address",
					"proxy",
					addr,
				)
			})
		}
		return addr
	}
	hops := strings.Split(strings.Join(r.Header.Values("X-Forwarded-For"), ","), ",")
	for i := len(hops) - 1; i >= 0; i-- {
		hop, err := parseHop(strings.TrimSpace(hops[i]))
		if err != nil {
			return addr // stop at a malformed entry, since those to its left cannot be trusted
		}
		if addr = hop; !s.trusted(addr) {
			return addr
		}
	}
	return addr
}

// parseHop reads one entry of X-Forwarded-For: an address, with or without a port.
func parseHop(hop string) (netip.Addr, error) {
	if host, _, err := net.SplitHostPort(hop); err == nil {
		hop = host
	}
	addr, err := netip.ParseAddr(strings.Trim(hop, "[]"))
	return addr.Unmap().WithZone(""), err
}

func (s *Server) trusted(addr netip.Addr) bool {
	return slices.ContainsFunc(s.cfg.TrustedProxies, func(p netip.Prefix) bool { return p.Contains(addr) })
}

// The names of the cookies. Scripts cannot read these cookies. Do not change the names: browsers would lose their queue
// entries and orders.
const (
	cookieVisitor = "hf_visitor" // a random secret that identifies the browser
	cookieAccount = "hf_account" // the identity of the signed-in visitor
	cookieLink    = "hf_link"    // ties a sign-in link to the browser that requested it
	cookieToken   = "hf_place_"  // name prefix of the per-event cookie with the queue token
	cookieRejoins = "hf_again_"  // name prefix of the per-event cookie that counts how often the browser left the queue
)

// cookie returns the value of a cookie, or "" if the request has none of that name.
func (r *request) cookie(name string) string {
	if c, err := r.Cookie(name); err == nil {
		return c.Value
	}
	return ""
}

var b64 = base64.RawURLEncoding

// account identifies a signed-in visitor. It holds only a keyed hash of the visitor's mail address or account name, so
// that these do not appear in cookies or logs.
type account struct {
	kind eventspec.Identity
	hash [32]byte
	// organization is that of the shop which has vouched for the visitor. If it is set, the account is good only for that
	// organization's events.
	organization string
}

// isGoodFor reports whether the account is of the kind that an event requires, and may be used for it.
func (a *account) isGoodFor(spec *eventspec.Spec) bool {
	return a.kind == spec.Queue.Identity && (a.organization == "" || a.organization == spec.Organization)
}

func (s *Server) cookieKeys() mac.Keys { return s.cfg.Secret.keys(forCookies, 0) }

// signCookie returns body as a signed cookie value. The signature covers purpose too, so a browser can neither change
// the value nor reuse it for another purpose.
func (s *Server) signCookie(purpose string, body []byte) string {
	return b64.EncodeToString(s.cfg.Secret.addMAC(purpose, body))
}

// openCookie returns the body that was passed to signCookie, or nil if the value is forged.
func (s *Server) openCookie(purpose, value string) []byte {
	raw, err := b64.DecodeString(value)
	if body, ok := s.cookieKeys().Cut(raw, purpose); ok && err == nil {
		return body
	}
	return nil
}

func (s *Server) decodeAccount(text string) (account, bool) {
	b := s.openCookie("account", text)
	if len(b) < 1+32+8 {
		return account{}, false
	}
	a := account{kind: eventspec.Identity(b[0]), hash: [32]byte(b[1:]), organization: string(b[1+32+8:])}
	return a, s.now().Before(time.Unix(int64(binary.LittleEndian.Uint64(b[33:])), 0))
}

// visitor holds the credentials parsed from a request.
type visitor struct {
	secret    [32]byte // identifies the browser
	hasSecret bool
	ownSecret bool                       // the secret was chosen by an API client, and is used unchanged for every event
	rejoins   map[holdfast.EventID]uint8 // how often the browser has left the queue, by event
	account   account                    // has the kind eventspec.Anonymous if not signed in
	token     string                     // the queue token from the Authorization header, if any
}

// visitor identifies the sender of a request from its cookies and Authorization header.
func (s *Server) visitor(r *http.Request) (v visitor) {
	scheme, credential, _ := strings.Cut(r.Header.Get("Authorization"), " ")
	switch {
	case strings.EqualFold(scheme, "Queue"):
		v.token = credential
	case strings.EqualFold(scheme, "Visitor"):
		v.secret, v.hasSecret = parseSecret(credential)
		v.ownSecret = v.hasSecret
	}
	if !v.hasSecret {
		if c, err := r.Cookie(cookieVisitor); err == nil {
			v.secret, v.hasSecret = parseSecret(c.Value)
		}
	}
	if c, err := r.Cookie(cookieAccount); err == nil {
		if a, ok := s.decodeAccount(c.Value); ok {
			v.account = a
		}
	}
	for _, c := range r.Cookies() {
		if event, ok := strings.CutPrefix(c.Name, cookieRejoins); ok {
			id, e1 := strconv.ParseUint(event, 10, 32)
			n, e2 := strconv.ParseUint(c.Value, 10, 8)
			if e1 == nil && e2 == nil {
				if v.rejoins == nil {
					v.rejoins = map[holdfast.EventID]uint8{}
				}
				v.rejoins[holdfast.EventID(id)] = uint8(n)
			}
		}
	}
	return v
}

// parseSecret reads a browser's secret: 32 bytes in base64url or hex.
func parseSecret(text string) (secret [32]byte, ok bool) {
	for _, decode := range []func(string) ([]byte, error){b64.DecodeString, hex.DecodeString} {
		if raw, err := decode(text); err == nil && len(raw) == len(secret) {
			return [32]byte(raw), true
		}
	}
	return secret, false
}

// The language links in the page header set a query parameter, and a cookie remembers the choice.
const (
	languageField  = "lang"
	cookieLanguage = "hf_lang"
)

// locale chooses the language of a response. It prefers the visitor's explicit choice, then the best match for
// Accept-Language, then the site's default. API clients that request no language get English.
func (s *Server) locale(r *request) *locale.Locale {
	if l := locale.Find(r.URL.Query().Get(languageField)); l != nil {
		return l
	}
	if l := locale.Find(r.cookie(cookieLanguage)); l != nil {
		return l
	}
	other := locale.English
	if isPage(r.Request) {
		other = s.cfg.Locale
	}
	return cmp.Or(locale.Accepted(r.Header.Get("Accept-Language")), other)
}

// readJSON decodes the request's body. It refuses unknown fields, since a misspelt one would be ignored silently. An
// empty body is an empty object.
func (r *request) readJSON(v any) error {
	if kind := r.Header.Get("Content-Type"); kind != "" {
		if media, _, err := mime.ParseMediaType(kind); err != nil || media != "application/json" {
			return &apierror.Error{
				Status:  http.StatusUnsupportedMediaType,
				Code:    "invalid",
				Message: "the body must be application/json",
				Field:   "content-type",
			}
		}
	}
	var read *bytes.Buffer // only for organizers, whose bodies have fields with decoders of their own
	body := io.Reader(r.Body)
	if strings.HasPrefix(r.URL.Path, organizer.Path) {
		read = &bytes.Buffer{}
		body = io.TeeReader(body, read)
	}
	d := json.NewDecoder(body)
	d.DisallowUnknownFields()
	err := d.Decode(v)
	switch {
	case errors.Is(err, io.EOF):
		return nil
	case err != nil:
		if large, ok := errors.AsType[*http.MaxBytesError](err); ok {
			return &apierror.Error{
				Status:  http.StatusRequestEntityTooLarge,
				Code:    "invalid",
				Message: fmt.Sprintf("the body is longer than %d bytes", large.Limit),
				Field:   "body",
			}
		}
		var text []byte
		if read != nil {
			text = read.Bytes()
		}
		if wrong := unreadableField(err, text, v); wrong != nil {
			return wrong
		}
		return apierror.Invalid("body", "the body cannot be read: %v", err)
	}
	if _, err := d.Token(); !errors.Is(err, io.EOF) {
		return apierror.Invalid("body", "there is text after the JSON document")
	}
	return nil
}

// isPage reports whether the request expects an HTML page rather than an API response.
func isPage(r *http.Request) bool {
	for _, prefix := range []string{"/api/", "/webhooks/", checkout.SettlementPath, "/livez", "/readyz"} {
		if strings.HasPrefix(r.URL.Path, prefix) {
			return false
		}
	}
	return true
}
