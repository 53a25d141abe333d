package frontend

import (
	"context"
	"crypto/aes"
	"crypto/cipher"
	"crypto/hmac"
	"crypto/rand"
	"crypto/sha256"
	"encoding/base64"
	"encoding/binary"
	"encoding/hex"
	"errors"
	"fmt"
	"net/http"
	"net/mail"
	"strconv"
	"strings"
	"time"

	"github.com/holdfast-db/holdfast"
	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/frontend/apierror"
	"github.com/holdfast-db/holdfast/frontend/eventcache"
	"github.com/holdfast-db/holdfast/frontend/locale"
	"github.com/holdfast-db/holdfast/frontend/mac"
	"github.com/holdfast-db/holdfast/frontend/queue"
	"github.com/holdfast-db/holdfast/fsm/command"
)

// identityNames maps each way of identifying buyers to its name in the API. An event uses only one of them, because a
// person with two identities could buy twice the limit.
var identityNames = map[command.Identity]string{command.Anonymous: "anonymous", command.ByLink: "link", command.ByAccount: "oidc", command.ByAssertion: "assertion"}

// identityStrength explains, for each way of identifying buyers, how reliably it enforces the per-person ticket limit.
// The text is shown next to that limit.
var identityStrength = map[command.Identity]string{
	command.Anonymous:   "counts browsers: one person with several browsers or devices counts several times",
	command.ByLink:      "counts mail addresses: one person with several addresses counts several times",
	command.ByAccount:   "counts accounts at the sign-in provider: as strong as its rules for opening one",
	command.ByAssertion: "counts accounts of the shop: as strong as its rules for opening one",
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

const (
	accountLife = 12 * time.Hour
	// visitorLife is the lifetime of the visitor cookie. It must cover the time from the opening of a queue to the end
	// of the sale.
	visitorLife = 30 * 24 * time.Hour
	// tokenCookiesMax is the maximum number of queue token cookies (one per event) in a browser. Without a limit, its
	// request headers could grow too large.
	tokenCookiesMax = 6
)

var b64 = base64.RawURLEncoding

// account identifies a signed-in visitor. It holds only a keyed hash of the visitor's mail address or account name, so
// that these do not appear in cookies or logs.
type account struct {
	kind command.Identity
	hash [32]byte
}

// newAccount returns the account of a signed-in visitor. kind is the sign-in method, and subject is the visitor's
// unique name under that method, such as a mail address.
func (s *Server) newAccount(kind command.Identity, subject string) account {
	a := account{kind: kind}
	h := hmac.New(sha256.New, s.cfg.Secret.oldestKey(forAccounts, 0))
	h.Write([]byte{byte(kind)})
	h.Write([]byte(subject))
	h.Sum(a.hash[:0])
	return a
}

// encodeAccount writes the value of an account's cookie: kind, hash, expiry and a MAC.
func (s *Server) encodeAccount(a account, until time.Time) string {
	b := append([]byte{byte(a.kind)}, a.hash[:]...)
	b = binary.LittleEndian.AppendUint64(b, uint64(until.Unix()))
	return b64.EncodeToString(s.cookieKeys().Append(b, []byte("account"), b))
}

func (s *Server) decodeAccount(text string) (account, bool) {
	raw, err := b64.DecodeString(text)
	b, ok := s.cookieKeys().Cut(raw, "account")
	if err != nil || !ok || len(b) != 1+32+8 {
		return account{}, false
	}
	a := account{kind: command.Identity(b[0])}
	copy(a.hash[:], b[1:])
	return a, s.now().Before(time.Unix(int64(binary.LittleEndian.Uint64(b[33:])), 0))
}

func (s *Server) setAccount(w http.ResponseWriter, a account) {
	s.setCookie(w, cookieAccount, s.encodeAccount(a, s.now().Add(accountLife)), accountLife)
}

// visitor holds the credentials parsed from a request.
type visitor struct {
	secret    [32]byte // identifies the browser
	hasSecret bool
	ownSecret bool                       // the secret was chosen by an API client, and is used unchanged for every event
	rejoins   map[holdfast.EventID]uint8 // how often the browser has left the queue, by event
	account   account                    // has the kind command.Anonymous if not signed in
	token     string                     // the queue token from the Authorization header, if any
}

// visitor parses the request's cookies and Authorization header.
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

// ensureSecret sets the visitor cookie, a random secret that identifies the browser, unless the browser already has
// one.
func (s *Server) ensureSecret(w http.ResponseWriter, v *visitor) {
	if v.hasSecret {
		return
	}
	_, _ = rand.Read(v.secret[:]) // crypto/rand does not fail
	v.hasSecret = true
	s.setCookie(w, cookieVisitor, b64.EncodeToString(v.secret[:]), visitorLife)
}

func (s *Server) setCookie(w http.ResponseWriter, name, value string, life time.Duration) {
	http.SetCookie(w, &http.Cookie{Name: name, Value: value, Path: "/", MaxAge: int(life / time.Second), HttpOnly: true,
		Secure: s.cfg.secure(), SameSite: http.SameSiteLaxMode})
}

func (s *Server) dropCookie(w http.ResponseWriter, name string) {
	http.SetCookie(w, &http.Cookie{Name: name, Path: "/", MaxAge: -1, HttpOnly: true, Secure: s.cfg.secure(), SameSite: http.SameSiteLaxMode})
}

func tokenCookie(event holdfast.EventID) string {
	return cookieToken + strconv.FormatUint(uint64(event), 10)
}

// setToken stores a queue token in a cookie. If the browser would then have more than tokenCookiesMax such cookies, it
// deletes those listed first in the request.
func (s *Server) setToken(w http.ResponseWriter, r *http.Request, event holdfast.EventID, text string) {
	name := tokenCookie(event)
	var others []string
	for _, c := range r.Cookies() {
		if strings.HasPrefix(c.Name, cookieToken) && c.Name != name {
			others = append(others, c.Name)
		}
	}
	for len(others) >= tokenCookiesMax {
		s.dropCookie(w, others[0])
		others = others[1:]
	}
	s.setCookie(w, name, text, visitorLife)
}

// dropToken deletes the queue token cookie after the visitor has left the queue. It also increments the rejoin counter,
// which changes the browser's queue key. With the old key, joining again would return the abandoned entry.
func (s *Server) dropToken(w http.ResponseWriter, v *visitor, event holdfast.EventID) {
	s.setCookie(w, cookieRejoins+strconv.FormatUint(uint64(event), 10), strconv.Itoa(int(v.rejoins[event]+1)), visitorLife)
	s.dropCookie(w, tokenCookie(event))
}

// tokenText returns the queue token that came with the request, from Authorization or the event's cookie.
func tokenText(r *http.Request, v *visitor, event holdfast.EventID) string {
	if v.token != "" {
		return v.token
	}
	if c, err := r.Cookie(tokenCookie(event)); err == nil {
		return c.Value
	}
	return ""
}

// openToken verifies and decodes a queue token of an event.
func (s *Server) openToken(text string, event *eventcache.Event) (queue.Token, error) {
	t, err := queue.OpenToken(text, s.cfg.Secret.keys(forQueueTokens, event.Ref.ID), event.Ref.ID)
	if spec := event.Spec(); err == nil && len(spec.Phases) > 0 && t.Issued.Add(time.Second).UnixMilli() <= spec.Queue.OpensMs {
		return queue.Token{}, queue.ErrTokenInvalid // the token is for an earlier phase's queue
	}
	return t, err
}

// ownsToken reports whether the visitor may wait in the queue with token t.
//
// A browser's token must normally have been issued to this visitor, because it could have come from someone else's link
// or a previous user of the browser. Any token is accepted in two cases: from an API client, and from a signed-out
// visitor of an event that requires sign-in. The second case lets mailed links work on any device; the visitor must
// still sign in to buy.
func (s *Server) ownsToken(v *visitor, event *eventcache.Event, t *queue.Token) bool {
	if v.token != "" || event.Spec().Queue.Who != command.Anonymous && v.account.kind == command.Anonymous {
		return true
	}
	key, err := s.queueKey(v, event)
	return err == nil && key == t.Key
}

func errIdentityRequired(kind command.Identity) error {
	how := map[command.Identity]string{command.ByLink: "request a link by mail first", command.ByAccount: "sign in first", command.ByAssertion: "come from the shop that sells this event"}[kind]
	return &apierror.Error{Status: http.StatusUnauthorized, Code: "identity_required", Field: "identity", Message: fmt.Sprintf("this event requires an identity (%s); %s", identityNames[kind], how)}
}

// queueKey returns the key that identifies the visitor in the event's queue.
func (s *Server) queueKey(v *visitor, event *eventcache.Event) (holdfast.QueueKey, error) {
	kind := event.Spec().Queue.Who
	if kind != command.Anonymous {
		if v.account.kind != kind {
			return holdfast.QueueKey{}, errIdentityRequired(kind)
		}
		return s.accountKey(v.account, event.Ref.ID), nil
	}
	if !v.hasSecret {
		return holdfast.QueueKey{}, errTokenMissing
	}
	return anonymousKey(v, event.Ref.ID), nil
}

func (s *Server) accountKey(a account, event holdfast.EventID) holdfast.QueueKey {
	h := hmac.New(sha256.New, s.cfg.Secret.oldestKey(forAccounts, event))
	h.Write(a.hash[:])
	return holdfast.QueueKey(h.Sum(nil))
}

// anonymousKey derives an anonymous visitor's queue key from the browser's secret. It mixes in the event id, so that
// the browser cannot be tracked across events. A secret chosen by an API client is used without the event id.
func anonymousKey(v *visitor, event holdfast.EventID) holdfast.QueueKey {
	secret := v.secret
	if !v.ownSecret {
		h := hmac.New(sha256.New, secret[:])
		_ = binary.Write(h, binary.LittleEndian, uint32(event))
		if n := v.rejoins[event]; n > 0 {
			h.Write([]byte{n})
		}
		h.Sum(secret[:0])
	}
	return holdfast.QueueKey(sha256.Sum256(secret[:]))
}

// buyer identifies the sender of a request within one event.
type buyer struct {
	event   *eventcache.Event
	id      holdfast.BuyerID
	account account
	// byToken is true if the buyer is identified only by a queue token. Such a buyer may not access orders, because the
	// token may have been shared with others.
	byToken bool
	// idempotencyKey is the request's Idempotency-Key; empty means none.
	idempotencyKey string
}

// idempotencyKeyMax is the maximum length of the Idempotency-Key header, in bytes.
const idempotencyKeyMax = 128

// idempotencyKey returns the Idempotency-Key header, which lets the shard recognise a retried request.
func idempotencyKey(r *http.Request) (string, error) {
	key := r.Header.Get("Idempotency-Key")
	if len(key) > idempotencyKeyMax {
		return "", apierror.Invalid("idempotency-key", "%d bytes, at most %d", len(key), idempotencyKeyMax)
	}
	return key, nil
}

// buyer identifies who sent a request for the named event, and applies the per-buyer rate limit.
func (s *Server) buyer(r *http.Request, name string) (buyer, error) {
	event, err := s.events.Get(r.Context(), name)
	if err != nil {
		return buyer{}, err
	}
	v := s.visitor(r)
	return s.identify(r, &v, event)
}

// newBuyer is like Server.buyer, but first sets the visitor cookie if it is missing. This is needed because, without a
// queue, a browser's very first request may be for seats.
func (s *Server) newBuyer(w http.ResponseWriter, r *http.Request, name string) (buyer, error) {
	event, err := s.events.Get(r.Context(), name)
	if err != nil {
		return buyer{}, err
	}
	v := s.visitor(r)
	if v.token == "" && event.Spec().Queue.Who == command.Anonymous {
		s.ensureSecret(w, &v)
	}
	return s.identify(r, &v, event)
}

func (s *Server) identify(r *http.Request, v *visitor, event *eventcache.Event) (buyer, error) {
	key, err := s.buyerKey(r.Context(), v, event)
	if err != nil {
		return buyer{}, err
	}
	b := buyer{event: event, id: key.Buyer(), account: v.account, byToken: v.token != ""}
	if b.idempotencyKey, err = idempotencyKey(r); err != nil {
		return buyer{}, err
	}
	if wait, ok := s.perBuyer.Take(b.id); !ok {
		return buyer{}, s.limitExceeded(wait, "too many requests in a short time; nothing was changed, and your seats stay held")
	}
	return b, nil
}

// buyerKey returns the key that identifies the buyer. It comes from the queue token in the Authorization header, if
// there is one, and otherwise from the visitor's own identity. A queue token in a cookie is ignored: it may come from a
// link sent by someone else, who would then own the tickets.
func (s *Server) buyerKey(ctx context.Context, v *visitor, event *eventcache.Event) (holdfast.QueueKey, error) {
	if v.token == "" {
		return s.queueKey(v, event)
	}
	q := queueEntry{event: event, visitor: *v, text: v.token}
	var err error
	if q.token, err = s.openToken(v.token, event); err != nil {
		return holdfast.QueueKey{}, err
	}
	if !q.token.Fresh(s.now()) {
		return holdfast.QueueKey{}, errTokenExpired
	}
	return q.token.Key, s.verifyToken(ctx, &q)
}

func (s *Server) cookieKeys() mac.Keys { return s.cfg.Secret.keys(forCookies, 0) }

// csrf returns the CSRF token for a browser's forms. Only pages of this site can read it.
func (s *Server) csrf(v *visitor) string {
	return b64.EncodeToString(s.cookieKeys().Append(nil, []byte("csrf"), v.secret[:]))
}

// checkCSRF returns an error unless the submitted CSRF token was issued to this browser.
func (s *Server) checkCSRF(v *visitor, given string) error {
	code, err := b64.DecodeString(given)
	if err != nil || !v.hasSecret || !s.cookieKeys().Valid(code, []byte("csrf"), v.secret[:]) {
		return errFormForged
	}
	return nil
}

// queueEntry is a visitor's place in an event's waiting room, as seen by the current request.
type queueEntry struct {
	event   *eventcache.Event
	visitor visitor
	token   queue.Token
	text    string // the token as it was in the request
	joined  bool   // true if the current request created the entry

	idempotencyKey string // the request's Idempotency-Key; empty means none
}

func (q *queueEntry) ref() client.QueueEntryRef {
	ref := q.token.Ref(q.event.Ref)
	ref.IdempotencyKey = q.idempotencyKey
	return ref
}

// readEntry reads a queue entry from any cluster member. If that member lags and does not have the entry yet, it asks
// the leader.
func (s *Server) readEntry(ctx context.Context, q *queueEntry) (client.QueueEntry, error) {
	entry, err := s.cfg.Client.QueueEntry(ctx, q.ref(), client.AllowStale())
	if errors.Is(err, holdfast.NotFound) {
		return s.cfg.Client.QueueEntry(ctx, q.ref())
	}
	return entry, err
}

// confirmEntry asks the shard whether the visitor still has a place in the queue. It works even if q.token has expired.
// It also resets the queue status cached in the token, so that the next poll recomputes it.
func (s *Server) confirmEntry(ctx context.Context, q *queueEntry) error {
	entry, err := s.readEntry(ctx, q)
	if err == nil && entry.State == holdfast.EntryLeft {
		return queue.ErrTokenInvalid
	}
	if err == nil {
		q.token.State, q.token.Position = queue.TokenWaiting, queue.AsDrawn
	}
	return err
}

// verifyToken checks a queue token's public-key signature; the caller has already checked its MAC. If the frontend that
// signed the token has not published its key, verifyToken asks the shard to confirm the queue entry instead, so that
// the visitor does not lose their place.
func (s *Server) verifyToken(ctx context.Context, q *queueEntry) error {
	err := s.keys.Verify(ctx, &q.token, q.text)
	if !errors.Is(err, queue.ErrSignerUnknown) {
		return err
	}
	if err = s.confirmEntry(ctx, q); errors.Is(err, holdfast.NotFound) {
		return queue.ErrTokenInvalid
	}
	return err
}

const (
	cookieMail = "hf_mail" // stores the visitor's verified mail address, encrypted
	// mailQueueMax limits the backlog of unsent mails from mailRecoveryLink. Further mails are dropped, but their
	// recipients keep their places in the waiting room.
	mailQueueMax = 4096
	mailSenders  = 4
	mailTimeout  = 20 * time.Second
)

// encryptAddress encrypts a mail address for storage in a link or cookie. Decrypting it requires the same account.
func (s *Server) encryptAddress(a account, address string) string {
	aead := addressCipher(s.cfg.Secret.keys(forAddresses, 0)[0])
	nonce := make([]byte, aead.NonceSize())
	_, _ = rand.Read(nonce) // crypto/rand does not fail
	return b64.EncodeToString(aead.Seal(nonce, nonce, []byte(address), a.hash[:]))
}

func (s *Server) decryptAddress(a account, text string) (string, bool) {
	raw, err := b64.DecodeString(text)
	for _, key := range s.cfg.Secret.keys(forAddresses, 0) {
		aead := addressCipher(key)
		if err != nil || len(raw) < aead.NonceSize() || len(raw) > aead.NonceSize()+mailAddressMax+aead.Overhead() {
			return "", false
		}
		if address, err := aead.Open(nil, raw[:aead.NonceSize()], raw[aead.NonceSize():], a.hash[:]); err == nil {
			return string(address), true
		}
	}
	return "", false
}

func addressCipher(key []byte) cipher.AEAD {
	block, err := aes.NewCipher(key)
	if err != nil {
		panic("frontend: AES refuses a key of 32 bytes: " + err.Error())
	}
	aead, err := cipher.NewGCM(block)
	if err != nil {
		panic("frontend: GCM refuses AES: " + err.Error())
	}
	return aead
}

// mailAddressMax is the longest mail address, in bytes.
const mailAddressMax = 254

func parseAddress(text string) (string, error) {
	parsed, err := mail.ParseAddress(text)
	if err != nil || len(parsed.Address) > mailAddressMax || strings.ContainsAny(parsed.Address, "\r\n") {
		return "", apierror.Invalid("mail", "%s", locale.Message("this is not a mail address"))
	}
	return parsed.Address, nil
}
