package frontend

import (
	"context"
	"encoding/hex"
	"errors"
	"net/http"
	"time"

	"github.com/holdfast-db/holdfast"
	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/frontend/apierror"
	"github.com/holdfast-db/holdfast/frontend/queue"
	"github.com/holdfast-db/holdfast/fsm/command"
)

// joinQueueRequest is the body of a request to join the waiting room.
type joinQueueRequest struct {
	// Secret identifies the browser: 32 bytes in base64url or hex. If it is empty, the server creates a secret and keeps
	// it in a cookie.
	Secret string `json:"secret"`
	// Assertion is a signed token in which an external shop vouches for the identity of its customer.
	Assertion string `json:"assertion"`
	Code      string `json:"code"` // access code, if the current phase of the sale needs one
	queue.ChallengeAnswer
}

// joinTimeout is how long a request waits until the new queue entry is committed.
const joinTimeout = 10 * time.Second

var errEntryLeft = apierror.New(http.StatusConflict, "queue_entry_left", "you left this queue; each identity has one entry here, and yours was given up")

// identifyJoiner identifies the joining visitor, and sets the visitor cookie if it is missing. The boolean result is
// true if the visitor already has their own queue token for this event, even an expired one.
func (s *Server) identifyJoiner(r *request, in *joinQueueRequest) (q queueEntry, known bool, err error) {
	v := &r.visitor
	if in.Secret != "" {
		if v.secret, v.hasSecret = parseSecret(in.Secret); !v.hasSecret {
			return q, false, apierror.Invalid("secret", "32 bytes in base64url or hex")
		}
		v.ownSecret = true
	}
	if in.Assertion != "" {
		if v.account, err = s.checkAssertion(in.Assertion, r.event.Ref.Name); err != nil {
			return q, false, err
		}
		s.setAccount(r.w, v.account)
	}
	if q.tokenText = queueTokenText(r); q.tokenText != "" {
		q.token, err = s.parseQueueToken(q.tokenText, r.event)
		if v.token != "" {
			return q, err == nil, err
		}
		known = err == nil
	}
	if r.event.Spec().Queue.Identity == command.Anonymous {
		s.ensureSecret(r)
	}
	key, err := s.queueKey(r)
	known = known && q.token.Key == key
	q.token.Key = key
	return q, known, err
}

// join puts the visitor in the queue and sets q.token. A visitor who already has a valid place keeps it, even if their
// token has expired. known says whether the request came with the visitor's own token.
func (s *Server) join(r *request, q *queueEntry, known bool, in *joinQueueRequest) error {
	r.event.ArrivalSpike.Prolong(s.now())
	view := r.event.Summary(s.now())
	if known && (!q.token.Expired(s.now()) || view.SaleEnded()) {
		return nil
	}
	if known {
		// The token has expired, so ask the shard whether its entry is still valid.
		if err := s.confirmEntry(r, q); err == nil || !errors.Is(err, holdfast.NotFound) && !errors.Is(err, queue.ErrTokenInvalid) {
			return err
		}
	}
	earlier, err := s.findEarlierEntry(r, q)
	switch {
	case err != nil:
		return err
	case earlier.State == holdfast.EntryLeft:
		return errEntryLeft
	case earlier.State == holdfast.EntryAdmitted, earlier.State == holdfast.EntryOffered, earlier.State == holdfast.EntryFinished:
		q.token = queue.Token{Event: r.event.Ref.ID, Number: earlier.Number, Position: earlier.Position, State: queue.TokenAdmitted, Key: q.token.Key}
		return nil
	}
	if err := s.mayJoin(r, q, in); err != nil {
		return err
	}
	entry, err := s.addEntry(r, q)
	if err != nil {
		return err
	}
	q.token = queue.Token{Event: r.event.Ref.ID, Number: entry.QueueNumber, IndexInBatch: entry.Index, Position: queue.NotRequeued, State: queue.TokenWaiting, Key: q.token.Key, Proof: entry.Path}
	if earlier.State != holdfast.EntryWaiting {
		// This visitor joined before, and was moved back in the queue after missing their turn or running out of time.
		// Keep that position. The entry just added serves only to make the new token verifiable.
		q.token.State, q.token.Position = queue.TokenRequeued, earlier.Position
	}
	q.justCreated = true
	return nil
}

// addEntry adds the visitor to the queue. If the request has an Idempotency-Key, the shard remembers the visitor, so
// that it recognises a retry from any frontend.
func (s *Server) addEntry(r *request, q *queueEntry) (queue.Entry, error) {
	entry, err := r.event.Joins.Join(r.Context(), q.token.Key, r.idempotencyKey != "")
	if errors.Is(err, holdfast.UpgradePending) {
		return r.event.Joins.Join(r.Context(), q.token.Key, false)
	}
	return entry, err
}

// findEarlierEntry looks up whether a signed-in visitor without a queue token has been in the queue before. The shard
// records a visitor only once their turn has come. For anyone else, the result is the zero Visitor, whose state is
// holdfast.EntryWaiting.
func (s *Server) findEarlierEntry(r *request, q *queueEntry) (client.Visitor, error) {
	if r.event.Spec().Queue.Identity == command.Anonymous {
		return client.Visitor{}, nil // an anonymous visitor cannot be recognised without the cookie
	}
	// Read from the leader: an outdated answer from a follower could cost the visitor their place in the queue.
	known, err := s.cfg.Client.Visitor(r.Context(), r.event.Ref, q.token.Key.Buyer())
	if errors.Is(err, holdfast.NotFound) {
		return client.Visitor{}, nil
	}
	return known, err
}

const tooManyFromAddress = "too many people are joining from your address; you are not in the queue yet. Before the draw, joining earlier gives no advantage"

// mayJoin checks the join rate limits and the proof-of-work challenge.
func (s *Server) mayJoin(r *request, q *queueEntry, in *joinQueueRequest) error {
	if s.draining.Load() {
		return errDraining
	}
	if err := s.checkAudience(r, in.Code); err != nil {
		return err
	}
	address, rules := r.address, s.challengeRules(r)
	if rules.WorkBits > r.event.Spec().Queue.WorkBits {
		// The difficulty may have risen since the visitor fetched the challenge, so accept one bit less.
		rules.WorkBits--
	}
	if wait, ok := s.joinsPerAddress.Take(address); !ok {
		return s.limitExceeded(wait, tooManyFromAddress)
	}
	if wait, ok := s.joins.Take(struct{}{}); !ok {
		return &holdfast.Error{Kind: holdfast.Overloaded, RetryAfter: max(wait, queue.JoinRetryAfter), Message: queue.TooManyJoinsMessage}
	}
	check := func(ctx context.Context) error {
		return r.event.Challenger.Check(ctx, &rules, q.token.Key, &in.ChallengeAnswer, address.String(), s.now())
	}
	if ask := check; rules.Challenge == command.ChallengeCaptcha {
		check = func(ctx context.Context) error { return s.external.captcha.Do(ctx, ask) }
	}
	if err := check(r.Context()); err != nil {
		return err
	}
	if r.event.Spec().Queue.Challenge != command.ChallengeNone && in.WaitToken != "" {
		if wait, ok := s.delayedJoins.Take(address); !ok {
			return s.limitExceeded(wait, "many people on your network join without the check that they are not bots; you are not in the queue yet: try again")
		}
	}
	return nil
}

func (s *Server) getChallenge(r *request) error {
	q, _, err := s.identifyJoiner(r, &joinQueueRequest{Secret: r.FormValue("secret")})
	if err != nil {
		return err
	}
	rules := s.challengeRules(r)
	return r.json(http.StatusOK, r.event.Challenger.Issue(&rules, q.token.Key, s.now()))
}

// joinQueue adds the visitor to the queue, or returns their existing entry.
func (s *Server) joinQueue(r *request) error {
	var in joinQueueRequest
	if err := r.readJSON(&in); err != nil {
		return err
	}
	q, known, err := s.identifyJoiner(r, &in)
	if err != nil {
		return err
	}
	r, cancel := r.withTimeout(joinTimeout)
	defer cancel()
	if err := s.join(r, &q, known, &in); err != nil {
		return err
	}
	s.setCodeCookie(r, in.Code)
	view := r.event.Summary(s.now())
	status := q.token.Status(view.Queue)
	if view.SaleEnded() {
		if status, _, err = s.advanceEntry(r, &q); err != nil {
			return err
		}
	}
	out := s.queueEntryResponse(r, &q, status)
	out.Token = s.issueToken(r, &q)
	if q.justCreated {
		s.mailRecoveryLink(r, &q, out.Token)
	}
	out.Key, out.BatchIndex, out.Proof = hex.EncodeToString(q.token.Key[:]), &q.token.IndexInBatch, hexHashes(q.token.Proof)
	return r.json(http.StatusOK, out)
}

func hexHashes(hashes [][32]byte) []string {
	out := make([]string, len(hashes))
	for i := range hashes {
		out[i] = hex.EncodeToString(hashes[i][:])
	}
	return out
}
