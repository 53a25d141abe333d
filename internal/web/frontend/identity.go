package frontend

import (
	"crypto/hmac"
	"crypto/rand"
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"fmt"
	"net/http"
	"strconv"
	"strings"
	"time"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/web/apierror"
	"github.com/holdfast-db/holdfast/internal/web/eventcache"
	"github.com/holdfast-db/holdfast/internal/web/queue"
)

// identityNames maps each way of identifying buyers to its name in the API. An event uses only one of these ways,
// because a person with two identities could buy twice the ticket limit.
var identityNames = map[eventspec.Identity]string{
	eventspec.Anonymous:   "anonymous",
	eventspec.ByLink:      "link",
	eventspec.ByAccount:   "oidc",
	eventspec.ByAssertion: "assertion",
}

// identityStrength says, for each way of identifying buyers, how hard it is to get around the ticket limit per person.
// The API returns this text with the limit.
var identityStrength = map[eventspec.Identity]string{
	eventspec.Anonymous:   "counts browsers: one person with several browsers or devices counts several times",
	eventspec.ByLink:      "counts mail addresses: one person with several addresses counts several times",
	eventspec.ByAccount:   "counts accounts at the sign-in provider: as strong as its rules for opening one",
	eventspec.ByAssertion: "counts accounts of the shop: as strong as its rules for opening one",
}

const (
	accountLife = 12 * time.Hour // how long a sign-in lasts
	// visitorLife is the lifetime of the visitor cookie. It must cover the time from the opening of a queue to the end
	// of the sale.
	visitorLife = 30 * 24 * time.Hour
	// tokenCookiesMax is the maximum number of queue token cookies (one per event) in a browser. Without a limit, its
	// request headers could grow too large.
	tokenCookiesMax = 6
)

// newAccount returns the account of a signed-in visitor. kind is the sign-in method, and subject is the visitor's
// unique name under that method, such as a mail address.
func (s *Server) newAccount(kind eventspec.Identity, subject string) account {
	a := account{kind: kind}
	h := hmac.New(sha256.New, s.cfg.Secret.oldestKey(forAccounts, 0))
	h.Write([]byte{byte(kind)})
	h.Write([]byte(subject))
	h.Sum(a.hash[:0])
	return a
}

// encodeAccount returns the signed cookie value that keeps a visitor signed in until the given time.
func (s *Server) encodeAccount(a account, until time.Time) string {
	b := append([]byte{byte(a.kind)}, a.hash[:]...)
	b = binary.LittleEndian.AppendUint64(b, uint64(until.Unix()))
	return s.signCookie("account", append(b, a.organization...))
}

func (s *Server) setAccount(w http.ResponseWriter, a account) {
	s.setCookie(w, cookieAccount, s.encodeAccount(a, s.now().Add(accountLife)), accountLife)
}

// ensureSecret sets the visitor cookie, a random secret that identifies the browser, unless the browser already has
// one.
func (s *Server) ensureSecret(r *request) {
	v := &r.visitor
	if v.hasSecret {
		return
	}
	_, _ = rand.Read(v.secret[:]) // crypto/rand does not fail
	v.hasSecret = true
	s.setCookie(r.w, cookieVisitor, b64.EncodeToString(v.secret[:]), visitorLife)
}

// setCookie sets a cookie, or deletes it if life is negative.
func (s *Server) setCookie(w http.ResponseWriter, name, value string, life time.Duration) {
	c := &http.Cookie{Name: name, Value: value, Path: "/", MaxAge: int(life / time.Second), HttpOnly: true,
		Secure: s.cfg.usesHTTPS(), SameSite: http.SameSiteLaxMode}
	if frame, ok := w.(*partitionedWriter); ok {
		frame.partition(c)
	}
	http.SetCookie(w, c)
}

func (s *Server) dropCookie(w http.ResponseWriter, name string) {
	s.setCookie(w, name, "", -time.Second)
}

func tokenCookie(event holdfast.EventID) string {
	return cookieToken + strconv.FormatUint(uint64(event), 10)
}

// setToken stores a queue token in a cookie. If the browser would then have more than tokenCookiesMax token cookies,
// setToken deletes the excess, starting with the first in the request.
func (s *Server) setToken(r *request, text string) {
	name := tokenCookie(r.event.Ref.ID)
	var others []string
	for _, c := range r.Cookies() {
		if strings.HasPrefix(c.Name, cookieToken) && c.Name != name {
			others = append(others, c.Name)
		}
	}
	for len(others) >= tokenCookiesMax {
		s.dropCookie(r.w, others[0])
		others = others[1:]
	}
	s.setCookie(r.w, name, text, visitorLife)
}

// dropToken deletes the queue token cookie after the visitor has left the queue. It also increments a counter in
// another cookie, so that joining again creates a new queue entry instead of returning the abandoned one.
func (s *Server) dropToken(r *request) {
	event := r.event.Ref.ID
	s.setCookie(
		r.w,
		cookieRejoins+strconv.FormatUint(uint64(event), 10),
		strconv.Itoa(int(r.visitor.rejoins[event]+1)),
		visitorLife,
	)
	s.dropCookie(r.w, tokenCookie(event))
	if _, ok := s.tabKey(r); ok {
		s.dropCookie(r.w, cookieTab)
	}
}

// queueTokenText returns the queue token that came with the request, from Authorization or the event's cookie.
func queueTokenText(r *request) string {
	if r.visitor.token != "" {
		return r.visitor.token
	}
	return r.cookie(tokenCookie(r.event.Ref.ID))
}

// parseQueueToken verifies and decodes a visitor's token for the event's queue.
func (s *Server) parseQueueToken(text string, event *eventcache.Event) (queue.Token, error) {
	t, err := queue.ParseToken(text, s.cfg.Secret.keys(forQueueTokens, event.Ref.ID), event.Ref.ID)
	if spec := event.Spec(); err == nil && len(spec.Phases) > 0 &&
		t.IssuedAt.Add(time.Second).UnixMilli() <= spec.Queue.OpensMs {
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
func (s *Server) ownsToken(r *request, t *queue.Token) bool {
	if r.visitor.token != "" ||
		r.event.Spec().Queue.Identity != eventspec.Anonymous && r.visitor.account.kind == eventspec.Anonymous {
		return true
	}
	key, err := s.queueKey(r)
	return err == nil && key == t.Key
}

func errIdentityRequired(kind eventspec.Identity) error {
	advice := map[eventspec.Identity]string{eventspec.ByLink: "request a link by mail first", eventspec.ByAccount: "sign in first", eventspec.ByAssertion: "come from the shop that sells this event"}[kind]
	return &apierror.Error{
		Status:  http.StatusUnauthorized,
		Code:    "identity_required",
		Field:   "identity",
		Message: fmt.Sprintf("this event requires an identity (%s); %s", identityNames[kind], advice),
	}
}

// queueKey returns the key that identifies the visitor in the event's queue. It is the same for all dates of a show, so
// that the shard can count the visitor's tickets together.
func (s *Server) queueKey(r *request) (holdfast.QueueKey, error) {
	if key, ok := s.tabKey(r); ok {
		return key, nil
	}
	v, event := &r.visitor, r.event
	kind := event.Spec().Queue.Identity
	if kind != eventspec.Anonymous {
		if !v.account.isGoodFor(event.Spec()) {
			return holdfast.QueueKey{}, errIdentityRequired(kind)
		}
		return s.accountKey(v.account, event.FirstDate()), nil
	}
	if !v.hasSecret {
		return holdfast.QueueKey{}, errTokenMissing
	}
	return anonymousKey(v, event.Ref.ID, event.FirstDate()), nil
}

func (s *Server) accountKey(a account, event holdfast.EventID) holdfast.QueueKey {
	h := hmac.New(sha256.New, s.cfg.Secret.oldestKey(forAccounts, event))
	h.Write(a.hash[:])
	return holdfast.QueueKey(h.Sum(nil))
}

// anonymousKey derives the key that identifies an anonymous visitor in a queue. It hashes the browser's secret with the
// id of the show's first date, so that the browser cannot be tracked across shows. If an API client chose the secret,
// the id is left out.
func anonymousKey(v *visitor, event, firstDate holdfast.EventID) holdfast.QueueKey {
	secret := v.secret
	if !v.ownSecret {
		h := hmac.New(sha256.New, secret[:])
		_ = binary.Write(h, binary.LittleEndian, uint32(firstDate))
		if n := v.rejoins[event]; n > 0 {
			h.Write([]byte{n})
		}
		h.Sum(secret[:0])
	}
	return holdfast.QueueKey(sha256.Sum256(secret[:]))
}

// holdRef identifies the buyer who sent a request, applies the per-buyer rate limit, and returns a reference to that
// buyer's hold. Pass a zero id for a hold that is yet to be created.
func (s *Server) holdRef(r *request, id holdfast.HoldID) (client.HoldRef, error) {
	key, err := s.buyerKey(r)
	if err != nil {
		return client.HoldRef{}, err
	}
	if wait, ok := s.perBuyer.Take(key.Buyer()); !ok {
		return client.HoldRef{}, s.limitExceeded(
			wait,
			"too many requests in a short time; nothing was changed, and your seats stay held",
		)
	}
	return client.HoldRef{IdempotencyKey: r.idempotencyKey, Event: r.event.Ref, Buyer: key.Buyer(), Hold: id}, nil
}

// buyerKey returns the key that identifies the buyer. It comes from the queue token in the Authorization header, if
// there is one, and otherwise from the visitor's own identity. A queue token in a cookie is ignored: it may come from a
// link sent by someone else, who would then own the tickets.
func (s *Server) buyerKey(r *request) (holdfast.QueueKey, error) {
	if r.visitor.token == "" {
		return s.queueKey(r)
	}
	entry, err := s.queueEntry(r)
	if err != nil {
		return holdfast.QueueKey{}, err
	}
	return entry.token.Key, s.verifyToken(r, &entry)
}

// queueEntry is a visitor's entry in the waiting room of the request's event.
type queueEntry struct {
	token       queue.Token
	tokenText   string // the token as it was in the request
	justCreated bool   // true if the current request created the entry
}

func (entry *queueEntry) entryRef(r *request) queue.EntryRef {
	ref := entry.token.EntryRef(r.event.Ref)
	ref.IdempotencyKey = r.idempotencyKey
	return ref
}

// queueEntry reads the visitor's queue entry from the token in the request.
func (s *Server) queueEntry(r *request) (entry queueEntry, err error) {
	entry.tokenText = queueTokenText(r)
	if entry.tokenText == "" {
		return entry, errTokenMissing
	}
	entry.token, err = s.parseQueueToken(entry.tokenText, r.event)
	switch {
	case err == nil && !s.ownsToken(r, &entry.token):
		err = errTokenMissing
	case err == nil && entry.token.Expired(s.now()):
		err = errTokenExpired
	}
	return entry, err
}

// readEntry reads a queue entry from any cluster member. If that member lags and does not have the entry yet, readEntry
// asks the leader.
func (s *Server) readEntry(r *request, entry *queueEntry) (holdfast.QueueEntry, error) {
	stored, err := queue.ReadEntry(r.Context(), s.cfg.Client, entry.entryRef(r), client.AllowStale())
	if errors.Is(err, holdfast.NotFound) {
		return queue.ReadEntry(r.Context(), s.cfg.Client, entry.entryRef(r))
	}
	return stored, err
}

// confirmEntry asks the shard whether the visitor's queue entry is still valid, even if the visitor's queue token has
// expired. It also resets the state and position in the token, so that the visitor's next poll determines them again.
func (s *Server) confirmEntry(r *request, entry *queueEntry) error {
	stored, err := s.readEntry(r, entry)
	if err == nil && stored.State == holdfast.EntryLeft {
		return queue.ErrTokenInvalid
	}
	if err == nil {
		entry.token.State, entry.token.Position = queue.TokenWaiting, queue.NotRequeued
	}
	return err
}

// verifyToken checks a queue token's public-key signature; the caller has already checked the token's MAC. The frontend
// that signed the token may not have published its key. In that case verifyToken asks the shard to confirm the queue
// entry instead, so that the visitor does not lose it.
func (s *Server) verifyToken(r *request, entry *queueEntry) error {
	err := s.signingKeys.Verify(r.Context(), &entry.token, entry.tokenText)
	if !errors.Is(err, queue.ErrSignerUnknown) {
		return err
	}
	if err = s.confirmEntry(r, entry); errors.Is(err, holdfast.NotFound) {
		return queue.ErrTokenInvalid
	}
	return err
}

const (
	cookieMail = "hf_mail" // stores the visitor's verified mail address, encrypted
	// mailQueueMax limits the unsent emails with links that restore a queue entry on another device. Further emails are
	// dropped; the queue entries stay valid.
	mailQueueMax = 4096
	mailSenders  = 4 // number of goroutines that send these mails
	mailTimeout  = 20 * time.Second
)
