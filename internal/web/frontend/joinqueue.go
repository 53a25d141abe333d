package frontend

import (
	"cmp"
	"context"
	"encoding/hex"
	"errors"
	"net/http"
	"time"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/web/apierror"
	"github.com/holdfast-db/holdfast/internal/web/queue"
)

// joinQueueRequest is the body of a request to join the waiting room.
type joinQueueRequest struct {
	// Secret identifies the browser: 32 bytes in base64url or hex. If it is empty, the server creates a secret and
	// keeps it in a cookie.
	Secret    string `json:"secret,omitempty"`
	Assertion string `json:"assertion,omitempty"` // a JWT by which the embedding shop identifies its customer
	Code      string `json:"code,omitempty"`      // access code, if the current phase of the sale needs one
	queue.ChallengeAnswer
}

// joinTimeout is the longest that a request waits for its new queue entry to be committed.
const joinTimeout = 10 * time.Second

var errEntryLeft = apierror.New(
	http.StatusConflict,
	"queue_entry_left",
	"you left this queue; each identity has one entry here, and yours was given up",
)

// identifyJoiner computes the key that identifies a visitor in the queue, and returns it in entry.token.Key. It sets
// the visitor cookie if that is missing. hasToken is true if the request has the visitor's own queue token for this
// event, even an expired one; entry then contains the whole token.
func (s *Server) identifyJoiner(r *request, body *joinQueueRequest) (entry queueEntry, hasToken bool, err error) {
	v := &r.visitor
	if body.Secret != "" {
		if v.secret, v.hasSecret = parseSecret(body.Secret); !v.hasSecret {
			return entry, false, apierror.Invalid("secret", "32 bytes in base64url or hex")
		}
		v.ownSecret = true
	}
	if body.Assertion != "" {
		if v.account, err = s.checkAssertion(body.Assertion, r.event.Ref.Name); err != nil {
			return entry, false, err
		}
		s.setAccount(r.w, v.account)
	}
	if entry.tokenText = queueTokenText(r); entry.tokenText != "" {
		entry.token, err = s.parseQueueToken(entry.tokenText, r.event)
		if v.token != "" {
			return entry, err == nil, err
		}
		hasToken = err == nil
	}
	if r.event.Spec().Queue.Identity == eventspec.Anonymous {
		s.ensureSecret(r)
	}
	key, err := s.queueKey(r)
	hasToken = hasToken && entry.token.Key == key
	entry.token.Key = key
	return entry, hasToken, err
}

// join puts the visitor in the queue and sets entry.token. A visitor who already has an entry keeps it, even if their
// token has expired. entry and hasToken are the results of identifyJoiner.
func (s *Server) join(r *request, entry *queueEntry, hasToken bool, body *joinQueueRequest) error {
	r.event.ArrivalSpike.Prolong(s.now())
	view := r.event.Summary(s.now())
	if hasToken && (!entry.token.Expired(s.now()) || view.SaleEnded()) {
		return nil
	}
	if hasToken {
		// The queue token has expired, so ask the shard whether the visitor's queue entry is still valid.
		if err := s.confirmEntry(
			r,
			entry,
		); err == nil ||
			!errors.Is(err, holdfast.NotFound) && !errors.Is(err, queue.ErrTokenInvalid) {
			return err
		}
	}
	earlier, err := s.findEarlierEntry(r, entry)
	switch {
	case err != nil:
		return err
	case earlier.State == holdfast.EntryLeft:
		return errEntryLeft
	case earlier.State == holdfast.EntryAdmitted,
		earlier.State == holdfast.EntryOffered,
		earlier.State == holdfast.EntryFinished:
		entry.token = queue.Token{
			Event:    r.event.Ref.ID,
			Number:   earlier.Number,
			Position: earlier.Position,
			State:    queue.TokenAdmitted,
			Key:      entry.token.Key,
		}
		return nil
	}
	if err := s.mayJoin(r, entry, body); err != nil {
		return err
	}
	added, err := s.addEntry(r, entry, cmp.Or(body.Code, storedCode(r)))
	if err != nil {
		return err
	}
	entry.token = queue.Token{
		Event:        r.event.Ref.ID,
		Number:       added.QueueNumber,
		IndexInBatch: added.Index,
		Position:     queue.NotRequeued,
		State:        queue.TokenWaiting,
		Key:          entry.token.Key,
		Proof:        added.Path,
	}
	if earlier.State != holdfast.EntryWaiting {
		// This visitor joined before, but missed their turn or ran out of time, and was moved back in the queue. Keep
		// that position. The new entry above only supplies the Merkle proof that every queue token needs.
		entry.token.State, entry.token.Position = queue.TokenRequeued, earlier.Position
	}
	entry.justCreated = true
	return nil
}

// addEntry adds the visitor to the queue. If the request has an Idempotency-Key, the shard stores the visitor's entry,
// so that a retry at any frontend gets the same one. code is the visitor's access code.
func (s *Server) addEntry(r *request, entry *queueEntry, code string) (queue.Entry, error) {
	if audience(r.event) == eventspec.ForCodes {
		return r.event.Joins.JoinWithCode(r.Context(), entry.token.Key, s.accessCode(r, code))
	}
	return r.event.Joins.Join(r.Context(), entry.token.Key, r.idempotencyKey != "")
}

// findEarlierEntry looks up the earlier queue entry of a signed-in visitor who has no queue token. The shard stores
// only visitors whose turn has come. For anyone else, the result is the zero Visitor (state holdfast.EntryWaiting).
func (s *Server) findEarlierEntry(r *request, entry *queueEntry) (holdfast.Visitor, error) {
	if r.event.Spec().Queue.Identity == eventspec.Anonymous {
		return holdfast.Visitor{}, nil // an anonymous visitor cannot be recognised without the cookie
	}
	// Read from the leader: an outdated answer from a follower could cost the visitor their place in the queue.
	record, err := queue.ReadVisitor(r.Context(), s.cfg.Client, r.event.Ref, entry.token.Key.Buyer())
	if errors.Is(err, holdfast.NotFound) {
		return holdfast.Visitor{}, nil
	}
	return record, err
}

// mayJoin returns an error if the visitor may not join the queue. It checks the access code, rate limits and bot check.
func (s *Server) mayJoin(r *request, entry *queueEntry, body *joinQueueRequest) error {
	if s.draining.Load() {
		return errDraining
	}
	if err := s.checkAudience(r, body.Code); err != nil {
		return err
	}
	address, rules := r.address, s.challengeRules(r)
	if rules.WorkBits > r.event.Spec().Queue.WorkBits {
		// The proof-of-work difficulty may have risen since the visitor fetched the challenge, so accept a solution
		// that is one bit easier.
		rules.WorkBits--
	}
	if wait, ok := s.joinsPerAddress.Take(address); !ok {
		return s.limitExceeded(
			wait,
			"too many people are joining from your address; you are not in the queue yet. Before the draw, joining earlier gives no advantage",
		)
	}
	if wait, ok := s.allJoins.Take(struct{}{}); !ok {
		return &holdfast.Error{
			Kind:       holdfast.Overloaded,
			RetryAfter: max(wait, queue.JoinRetryAfter),
			Message:    queue.TooManyJoinsMessage,
		}
	}
	check := func(ctx context.Context) error {
		return r.event.Challenger.Check(ctx, &rules, entry.token.Key, &body.ChallengeAnswer, address.String(), s.now())
	}
	if unlimited := check; rules.Challenge == eventspec.ChallengeCaptcha {
		check = func(ctx context.Context) error { return s.external.captcha.Do(ctx, unlimited) }
	}
	if err := check(r.Context()); err != nil {
		return err
	}
	if r.event.Spec().Queue.Challenge != eventspec.ChallengeNone && body.WaitToken != "" {
		if wait, ok := s.delayedJoins.Take(address); !ok {
			return s.limitExceeded(
				wait,
				"many people on your network join without the check that they are not bots; you are not in the queue yet: try again",
			)
		}
	}
	return nil
}

func (s *Server) getChallenge(r *request) error {
	entry, _, err := s.identifyJoiner(r, &joinQueueRequest{Secret: r.FormValue("secret")})
	if err != nil {
		return err
	}
	rules := s.challengeRules(r)
	return r.json(http.StatusOK, r.event.Challenger.Issue(&rules, entry.token.Key, s.now()))
}

// joinQueue adds the visitor to the queue, or returns their existing entry.
func (s *Server) joinQueue(r *request) error {
	var body joinQueueRequest
	if err := r.readJSON(&body); err != nil {
		return err
	}
	entry, hasToken, err := s.identifyJoiner(r, &body)
	if err != nil {
		return err
	}
	r, cancel := r.withTimeout(joinTimeout)
	defer cancel()
	if err := s.join(r, &entry, hasToken, &body); err != nil {
		return err
	}
	s.setCodeCookie(r, body.Code)
	view := r.event.Summary(s.now())
	status := entry.token.Status(view.Queue)
	if view.SaleEnded() {
		if status, _, err = s.advanceEntry(r, &entry); err != nil {
			return err
		}
	}
	response := s.queueEntryResponse(r, &entry, status)
	response.Token = s.issueToken(r, &entry)
	if entry.justCreated {
		s.mailRecoveryLink(r, &entry, response.Token)
	}
	response.Key, response.BatchIndex, response.Proof = hex.EncodeToString(
		entry.token.Key[:],
	), &entry.token.IndexInBatch, hexHashes(
		entry.token.Proof,
	)
	return r.json(http.StatusOK, response)
}

func hexHashes(hashes [][32]byte) []string {
	out := make([]string, len(hashes))
	for i := range hashes {
		out[i] = hex.EncodeToString(hashes[i][:])
	}
	return out
}
