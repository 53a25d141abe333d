package server

import (
	"cmp"
	"crypto/rand"
	"encoding/binary"
	"encoding/hex"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/hashdomain"
)

// Visitor holds the credentials parsed from a request.
type Visitor struct {
	Secret    [32]byte // identifies the browser
	HasSecret bool
	OwnSecret bool                       // the secret was chosen by an API client, and is used unchanged for every event
	Rejoins   map[holdfast.EventID]uint8 // how often the browser has left the queue, by event
	Account   Account                    // has the kind eventspec.Anonymous if not signed in
	Token     string                     // the queue token from the Authorization header, if any
	// AccountInHeader is set if Account is from the Authorization header. Such a client need not keep cookies.
	AccountInHeader bool
	// Email is the account's confirmed email address, encrypted: see signin.Service.VerifiedAddress.
	Email string
}

// identify identifies the sender of a request from its cookies and Authorization header.
func (s *Server) identify(r *http.Request, cookies []*http.Cookie) (v Visitor) {
	scheme, credential, _ := strings.Cut(r.Header.Get("Authorization"), " ")
	var account, secret string
	for _, c := range slices.Backward(cookies) { // of several with one name, the first counts
		switch c.Name {
		case CookieAccount:
			account = c.Value
		case CookieEmail:
			v.Email = c.Value
		case CookieVisitor:
			secret = c.Value
		}
	}
	switch {
	case strings.EqualFold(scheme, "Account"):
		var mail string
		account, mail, _ = strings.Cut(credential, ".")
		v.Email = cmp.Or(mail, v.Email)
	case strings.EqualFold(scheme, "Queue"):
		v.Token = credential
	case strings.EqualFold(scheme, "Visitor"):
		v.Secret, v.HasSecret = ParseSecret(credential)
		v.OwnSecret = v.HasSecret
	}
	if !v.HasSecret && secret != "" {
		v.Secret, v.HasSecret = ParseSecret(secret)
	}
	if a, ok := s.decodeAccount(account); ok {
		v.Account = a
		v.AccountInHeader = strings.EqualFold(scheme, "Account")
	}
	for _, c := range cookies {
		if event, ok := strings.CutPrefix(c.Name, CookieRejoins); ok {
			id, e1 := strconv.ParseUint(event, 10, 32)
			n, e2 := strconv.ParseUint(c.Value, 10, 8)
			if e1 == nil && e2 == nil {
				if v.Rejoins == nil {
					v.Rejoins = map[holdfast.EventID]uint8{}
				}
				v.Rejoins[holdfast.EventID(id)] = uint8(n)
			}
		}
	}
	return v
}

// ParseSecret reads a browser's secret: 32 bytes in base64url or hex.
func ParseSecret(text string) (secret [32]byte, ok bool) {
	for _, decode := range []func(string) ([]byte, error){b64.DecodeString, hex.DecodeString} {
		if raw, err := decode(text); err == nil && len(raw) == len(secret) {
			return [32]byte(raw), true
		}
	}
	return secret, false
}

// EnsureSecret sets the visitor cookie, a random secret that identifies the browser, unless the browser already has
// one.
func (r *Request) EnsureSecret() {
	v := &r.Visitor
	if v.HasSecret {
		return
	}
	_, _ = rand.Read(v.Secret[:]) // crypto/rand does not fail
	v.HasSecret = true
	r.SetCookie(CookieVisitor, b64.EncodeToString(v.Secret[:]), VisitorLife)
}

// Account identifies a signed-in visitor. It holds only a keyed hash of the visitor's email address or account name, so
// that these do not appear in cookies or logs.
type Account struct {
	Kind eventspec.Identity
	Hash [32]byte
	// Organization is that of the shop which has vouched for the visitor. If it is set, the account is good only for
	// that organization's events.
	Organization string
}

// IsGoodFor reports whether the account is of the kind that an event requires, and may be used for it.
func (a *Account) IsGoodFor(spec *eventspec.Spec) bool {
	return a.Kind == spec.Queue.Identity && (a.Organization == "" || a.Organization == spec.Organization)
}

// AccountLife is how long a sign-in lasts.
const AccountLife = 12 * time.Hour

// EncodeAccount returns the signed cookie value that keeps a visitor signed in until the given time.
func (s *Server) EncodeAccount(a Account, until time.Time) string {
	b := append([]byte{byte(a.Kind)}, a.Hash[:]...)
	b = binary.LittleEndian.AppendUint64(b, uint64(until.Unix()))
	return s.cfg.Secret.SignCookie(hashdomain.AccountCookie, append(b, a.Organization...))
}

func (s *Server) decodeAccount(text string) (Account, bool) {
	if text == "" {
		return Account{}, false
	}
	b := s.cfg.Secret.OpenCookie(hashdomain.AccountCookie, text)
	if len(b) < 1+32+8 {
		return Account{}, false
	}
	a := Account{Kind: eventspec.Identity(b[0]), Hash: [32]byte(b[1:]), Organization: string(b[1+32+8:])}
	return a, s.cfg.Now().Before(time.Unix(int64(binary.LittleEndian.Uint64(b[33:])), 0))
}

// SetAccount signs the visitor in, for AccountLife.
func (r *Request) SetAccount(a Account) { r.SetCookie(CookieAccount, r.AccountText(a), AccountLife) }

// AccountText returns the value of the account cookie, which a client without cookies sends as "Authorization: Account".
// A dot and the value of CookieEmail may follow it there.
func (r *Request) AccountText(a Account) string {
	return r.server.EncodeAccount(a, r.server.cfg.Now().Add(AccountLife))
}
