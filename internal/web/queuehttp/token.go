package queuehttp

import (
	"errors"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/apierror"
	"github.com/holdfast-db/holdfast/internal/protocol/hashdomain"
	"github.com/holdfast-db/holdfast/internal/web/eventcache"
	"github.com/holdfast-db/holdfast/internal/web/overload"
	"github.com/holdfast-db/holdfast/internal/web/queue"
	"github.com/holdfast-db/holdfast/internal/web/server"
)

const cookieToken = "hf_queue_" // name prefix of the per-event cookie with the queue token

// tokenCookiesMax is the maximum number of queue token cookies (one per event) in a browser. Without a limit, its
// request headers could grow too large.
const tokenCookiesMax = 6

var errTokenExpired = apierror.New(http.StatusUnauthorized, "token_expired",
	"the queue token has expired; you keep your position: join again with this token to get a new one for the same entry")

// TokenCookie returns the name of the cookie with the visitor's queue token for an event.
func TokenCookie(event holdfast.EventID) string {
	return cookieToken + strconv.FormatUint(uint64(event), 10)
}

// setToken stores a queue token in a cookie. If the browser would then have more than tokenCookiesMax token cookies,
// setToken deletes the excess, starting with the first in the request.
func (s *Service) setToken(r *server.Request, text string) {
	name := TokenCookie(r.Event.Ref.ID)
	var others []string
	for _, c := range r.Cookies() {
		if strings.HasPrefix(c.Name, cookieToken) && c.Name != name {
			others = append(others, c.Name)
		}
	}
	for len(others) >= tokenCookiesMax {
		r.DropCookie(others[0])
		others = others[1:]
	}
	r.SetCookie(name, text, server.VisitorLife)
}

// dropToken deletes the queue token cookie after the visitor has left the queue. It also increments a counter in
// another cookie, so that joining again creates a new queue entry instead of returning the abandoned one.
func (s *Service) dropToken(r *server.Request) {
	event := r.Event.Ref.ID
	r.SetCookie(server.CookieRejoins+strconv.FormatUint(uint64(event), 10),
		strconv.Itoa(int(r.Visitor.Rejoins[event]+1)), server.VisitorLife)
	r.DropCookie(TokenCookie(event))
	if _, ok := s.cfg.SignIn.TabKey(r); ok {
		r.DropCookie(server.CookieTab)
	}
}

// queueTokenText returns the queue token that came with the request, from Authorization or the event's cookie.
func queueTokenText(r *server.Request) string {
	if r.Visitor.Token != "" {
		return r.Visitor.Token
	}
	return r.CookieValue(TokenCookie(r.Event.Ref.ID))
}

// ParseToken verifies and decodes a visitor's token for the event's queue.
func (s *Service) ParseToken(text string, event *eventcache.Event) (queue.Token, error) {
	t, err := queue.ParseToken(text, s.cfg.Secret.Keys(hashdomain.QueueTokenKey, event.Ref.ID), event.Ref.ID)
	if spec := event.Spec(); err == nil && len(spec.Phases) > 0 &&
		t.IssuedAt.Add(time.Second).UnixMilli() <= spec.Queue.OpensMs {
		return queue.Token{}, queue.ErrTokenInvalid // the token is for an earlier phase's queue
	}
	return t, err
}

// Proof returns the class Buyer if the request has the token of an entry whose turn has come, Waiter if it has another
// token, and otherwise Arrival. A token may have expired, because waiting does not renew it. Proof looks only at events
// that this frontend has cached. If the path names an event, only a token of its waiting room counts, because tokens of a
// quiet event are easy to get.
func (s *Service) Proof(r *server.Request) (proof server.Proof) {
	name := r.PathValue("event")
	for _, text := range queueTokenTexts(r) {
		event := s.cfg.Events.IfCached(queue.ClaimedEvent(text))
		if event == nil || name != "" && !isRoomOf(event, name) {
			continue
		}
		token, err := s.ParseToken(text, event)
		if err != nil {
			continue
		}
		state := token.Status(event.Queue(), nil).State
		if state == holdfast.QueueEntryCalled || state == holdfast.QueueEntryAdmitted {
			return server.Proof{Class: overload.Buyer, Key: token.Key}
		}
		proof.Class = overload.Waiter
	}
	return proof
}

// queueTokenTexts returns the request's queue tokens, of any event.
func queueTokenTexts(r *server.Request) (texts []string) {
	if r.Visitor.Token != "" {
		return []string{r.Visitor.Token}
	}
	for _, c := range r.Cookies() {
		if strings.HasPrefix(c.Name, cookieToken) && len(texts) < tokenCookiesMax {
			texts = append(texts, c.Value)
		}
	}
	return texts
}

// isRoomOf reports whether room keeps the queue of the event with this name or id.
func isRoomOf(room *eventcache.Event, name string) bool {
	isNamed := func(e *eventcache.Event) bool { return e.Ref.Name == name || e.Ref.ID.String() == name }
	return isNamed(room) || slices.ContainsFunc(room.RoomDates(), isNamed)
}

// IssueToken gives the visitor a new token with the entry's current state.
func (s *Service) IssueToken(r *server.Request, entry *Entry) string {
	keys := s.cfg.Secret.Keys(hashdomain.QueueTokenKey, r.Event.Ref.ID)
	text := entry.Token.Issue(keys, s.SigningKeys.Signer(), s.cfg.Now())
	if r.Visitor.Token == "" {
		s.setToken(r, text)
	}
	return text
}

// ownsToken reports whether the visitor may wait in the queue with token t.
//
// A browser's token must normally have been issued to this visitor, because it could have come from someone else's link
// or a previous user of the browser. Any token is accepted in two cases: from an API client, and from a signed-out
// visitor of an event that requires sign-in. The second case lets emailed links work on any device; the visitor must
// still sign in to buy.
func (s *Service) ownsToken(r *server.Request, t *queue.Token) bool {
	if r.Visitor.Token != "" ||
		r.Event.Spec().Queue.Identity != eventspec.Anonymous && r.Visitor.Account.Kind == eventspec.Anonymous {
		return true
	}
	key, err := s.cfg.SignIn.QueueKey(r)
	return err == nil && key == t.Key
}

// VerifyToken checks a queue token's public-key signature; the caller has already checked the token's MAC. The frontend
// that signed the token may not have published its key. In that case VerifyToken asks the shard to confirm the queue
// entry instead, so that the visitor does not lose it.
func (s *Service) VerifyToken(r *server.Request, entry *Entry) error {
	err := s.SigningKeys.Verify(r.Context(), &entry.Token, entry.TokenText)
	if !errors.Is(err, queue.ErrSignerUnknown) {
		return err
	}
	if err = s.confirmEntry(r, entry); errors.Is(err, holdfast.NotFound) {
		return queue.ErrTokenInvalid
	}
	return err
}
