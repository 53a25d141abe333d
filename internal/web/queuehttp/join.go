package queuehttp

import (
	"cmp"
	"encoding/hex"
	"errors"
	"net/http"
	"time"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/apierror"
	"github.com/holdfast-db/holdfast/internal/web/codecheck"
	"github.com/holdfast-db/holdfast/internal/web/queue"
	"github.com/holdfast-db/holdfast/internal/web/server"
)

// JoinQueueRequest is the body of a request to join the waiting room.
type JoinQueueRequest struct {
	// Secret identifies the browser: 32 bytes in base64url or hex. If it is empty, the server creates a secret and
	// keeps it in a cookie.
	Secret    string `json:"secret,omitempty"`
	Assertion string `json:"assertion,omitempty"` // a JWT by which the embedding shop identifies its customer
	Code      string `json:"code,omitempty"`      // access code, if the current phase of the sale needs one
	queue.ChallengeAnswer
}

// joinTimeout is the longest that a request waits for its new queue entry to be committed.
const joinTimeout = 10 * time.Second

var errEntryLeft = apierror.New(http.StatusConflict, "queue_entry_left",
	"you left this queue; each identity has one entry here, and yours was given up")

// identifyJoiner computes the key that identifies a visitor in the queue, and returns it in entry.token.Key. It sets
// the visitor cookie if that is missing. hasToken is true if the request has the visitor's own queue token for this
// event, even an expired one; entry then contains the whole token.
func (s *Service) identifyJoiner(r *server.Request, body *JoinQueueRequest) (entry Entry, hasToken bool, err error) {
	v := &r.Visitor
	if body.Secret != "" {
		if v.Secret, v.HasSecret = server.ParseSecret(body.Secret); !v.HasSecret {
			return entry, false, apierror.Invalid("secret", "32 bytes in base64url or hex")
		}
		v.OwnSecret = true
	}
	if body.Assertion != "" {
		if v.Account, err = s.cfg.SignIn.CheckAssertion(body.Assertion, cmp.Or(r.Date, r.Event).Ref.Name); err != nil {
			return entry, false, err
		}
		r.SetAccount(v.Account)
	}
	entry.TokenText = queueTokenText(r)
	if entry.TokenText != "" {
		entry.Token, err = s.ParseToken(entry.TokenText, r.Event)
		if v.Token != "" {
			return entry, err == nil, err
		}
		hasToken = err == nil
	}
	if r.Event.Spec().Queue.Identity == eventspec.Anonymous {
		r.EnsureSecret()
	}
	key, err := s.cfg.SignIn.QueueKey(r)
	hasToken = hasToken && entry.Token.Key == key
	entry.Token.Key = key
	return entry, hasToken, err
}

// join puts the visitor in the queue and sets entry.token. A visitor who already has an entry keeps it, even if their
// token has expired. entry and hasToken are the results of identifyJoiner.
func (s *Service) join(r *server.Request, entry *Entry, hasToken bool, body *JoinQueueRequest) error {
	r.Event.ArrivalSpike.Prolong(s.cfg.Now())
	view := r.Event.RoomSummary(s.cfg.Now())
	if hasToken && (!entry.Token.Expired(s.cfg.Now()) || view.SaleEnded()) {
		return nil
	}
	if hasToken {
		// The queue token has expired, so ask the shard whether the visitor's queue entry is still valid.
		err := s.confirmEntry(r, entry)
		if err == nil ||
			!errors.Is(err, holdfast.NotFound) && !errors.Is(err, queue.ErrTokenInvalid) {
			return err
		}
	}
	signedIn := entry.Token.SignedIn
	if r.Visitor.Token == "" {
		var err error
		if signedIn, err = s.SignedInAs(r); err != nil {
			return err
		}
	}
	earlier, err := s.findEarlierEntry(r, entry)
	switch {
	case err != nil:
		return err
	case earlier.State == holdfast.QueueEntryLeft:
		return errEntryLeft
	case earlier.State == holdfast.QueueEntryAdmitted,
		earlier.State == holdfast.QueueEntryOffered,
		earlier.State == holdfast.QueueEntryFinished:
		entry.Token = queue.Token{
			Event:    r.Event.Ref.ID,
			Number:   earlier.Number,
			Position: earlier.Position,
			State:    queue.TokenAdmitted,
			Key:      entry.Token.Key,
			SignedIn: signedIn,
		}
		return nil
	}
	if err := s.mayJoin(r, entry, body); err != nil {
		return err
	}
	added, err := s.addEntry(r, entry, cmp.Or(body.Code, codecheck.StoredCode(r)))
	if err != nil {
		return err
	}
	entry.Token = queue.Token{
		Event:        r.Event.Ref.ID,
		Number:       added.QueueNumber,
		IndexInBatch: added.Index,
		Position:     queue.NotRequeued,
		State:        queue.TokenWaiting,
		Key:          entry.Token.Key,
		Proof:        added.Path,
		Network:      added.Network,
		SignedIn:     signedIn,
	}
	if earlier.State != holdfast.QueueEntryWaiting {
		// This visitor joined before, but missed their turn or ran out of time, and was moved back in the queue. Keep
		// that position. The new entry above only supplies the Merkle proof that every queue token needs.
		entry.Token.State = queue.TokenRequeued
		entry.Token.Position = earlier.Position
	}
	entry.justCreated = true
	return nil
}

// addEntry adds the visitor to the queue. If the request has an Idempotency-Key, the shard stores the visitor's entry,
// so that a retry at any frontend gets the same one. code is the visitor's access code.
func (s *Service) addEntry(r *server.Request, entry *Entry, code string) (queue.Entry, error) {
	joiner := queue.Joiner{Key: entry.Token.Key, Network: s.cfg.Traits.Network(r.Event.FirstDate(), r.Address)}
	if codecheck.Audience(r.Event) == eventspec.ForCodes && code != "" {
		joiner.Code = eventspec.AccessCodeOf(code)
	}
	return r.Event.Joins.Join(r.Context(), joiner, r.IdempotencyKey != "")
}

// findEarlierEntry looks up the earlier queue entry of a signed-in visitor who has no queue token. The shard stores
// only visitors whose turn has come. For anyone else, the result is the zero Visitor (state holdfast.QueueEntryWaiting).
func (s *Service) findEarlierEntry(r *server.Request, entry *Entry) (holdfast.Visitor, error) {
	if r.Event.Spec().Queue.Identity == eventspec.Anonymous {
		return holdfast.Visitor{}, nil // an anonymous visitor cannot be recognised without the cookie
	}
	// Read from the leader: an outdated answer from a follower could cost the visitor their position in the queue.
	record, err := queue.ReadVisitor(r.Context(), s.cfg.Client, r.Event.Ref, entry.Token.Key.Buyer())
	if errors.Is(err, holdfast.NotFound) {
		return holdfast.Visitor{}, nil
	}
	return record, err
}

// mayJoin returns an error if the visitor may not join the queue. It checks the access code, rate limits and bot check.
func (s *Service) mayJoin(r *server.Request, entry *Entry, body *JoinQueueRequest) error {
	if s.cfg.Draining() {
		return errDraining
	}
	if err := s.cfg.Codes.CheckAudience(r, body.Code); err != nil {
		return err
	}
	if wait, ok := s.cfg.Bots.Joins.Take(r.Address); !ok {
		return r.LimitExceeded(wait, "too_many_joins_from_network",
			"too many people are joining from your address; you are not in the queue yet. Before the draw, joining earlier gives no advantage")
	}
	if wait, ok := s.allJoins.Take(struct{}{}); !ok {
		return queue.TooManyJoins(max(wait, queue.JoinRetryAfter))
	}
	return s.cfg.Bots.CheckJoin(r, entry.Token.Key, &body.ChallengeAnswer)
}

func (s *Service) getChallenge(r *server.Request) error {
	entry, _, err := s.identifyJoiner(r, &JoinQueueRequest{Secret: r.FormValue("secret")})
	if err != nil {
		return err
	}
	return r.JSON(http.StatusOK, s.cfg.Bots.Issue(r, entry.Token.Key))
}

// joinQueue adds the visitor to the queue, or returns their existing entry.
func (s *Service) joinQueue(r *server.Request) error {
	var body JoinQueueRequest
	if err := r.ReadJSON(&body); err != nil {
		return err
	}
	entry, hasToken, err := s.identifyJoiner(r, &body)
	if err != nil {
		return err
	}
	r, cancel := r.WithTimeout(joinTimeout)
	defer cancel()
	if err := s.join(r, &entry, hasToken, &body); err != nil {
		return err
	}
	s.cfg.Codes.SetCodeCookie(r, body.Code)
	view := r.Event.RoomSummary(s.cfg.Now())
	status := s.tokenStatus(r, &entry, view.Queue)
	if view.SaleEnded() {
		if status, _, err = s.advanceEntry(r, &entry); err != nil {
			return err
		}
	}
	response := s.entryResponse(r, &entry, status)
	response.Token = s.IssueToken(r, &entry)
	if entry.justCreated {
		s.emailRecoveryLink(r, &entry, response.Token)
	}
	response.Key = hex.EncodeToString(entry.Token.Key[:])
	response.Network = entry.Token.Network.String()
	if body.Assertion != "" {
		response.Account = r.AccountText(r.Visitor.Account)
	}
	if language := r.URL.Query().Get(RoomField); language != "" && r.Conn().IsLean() {
		return s.answerWithRoom(r, language, response)
	}
	response.BatchIndex = &entry.Token.IndexInBatch
	response.Proof = hexHashes(entry.Token.Proof)
	return r.JSON(http.StatusOK, response)
}

func hexHashes(hashes [][32]byte) []string {
	out := make([]string, len(hashes))
	for i := range hashes {
		out[i] = hex.EncodeToString(hashes[i][:])
	}
	return out
}

var errDraining = &apierror.Error{
	Status:     http.StatusServiceUnavailable,
	Code:       apierror.Draining,
	RetryAfter: server.RetryAfterDefault,
	Message:    "this server is about to stop; nothing was changed: ask again, and another server answers",
}
