package queuehttp

import (
	"net/http"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/web/queue"
	"github.com/holdfast-db/holdfast/internal/web/server"
)

// IdentifyBuyer returns the buyer who sent a request, and applies the per-buyer rate limit.
func (s *Service) IdentifyBuyer(r *server.Request) (holdfast.BuyerID, error) {
	key, err := s.buyerKey(r)
	if err != nil {
		return holdfast.BuyerID{}, err
	}
	if wait, ok := s.perBuyer.Take(key.Buyer()); !ok {
		return holdfast.BuyerID{}, r.LimitExceeded(wait,
			"too many requests in a short time; nothing was changed, and your seats stay held")
	}
	return key.Buyer(), nil
}

// buyerKey returns the key that identifies the buyer. It comes from the queue token in the Authorization header, if
// there is one, and otherwise from the visitor's own identity. A queue token in a cookie is ignored: it may come from a
// link sent by someone else, who would then own the tickets.
func (s *Service) buyerKey(r *server.Request) (holdfast.QueueKey, error) {
	if r.Visitor.Token == "" {
		return s.cfg.SignIn.QueueKey(r)
	}
	entry, err := s.OwnEntry(r)
	if err != nil {
		return holdfast.QueueKey{}, err
	}
	return entry.Token.Key, s.VerifyToken(r, &entry)
}

// TakeTurn starts the session of a visitor whose turn has come, as a poll would, so that a wish needs only one request.
// In every other case it leaves the answer to the shard, which refuses a hold without a session.
func (s *Service) TakeTurn(r *server.Request) error {
	entry, err := s.OwnEntry(r)
	if err != nil {
		return nil
	}
	poll := *r
	poll.IdempotencyKey = "" // the key belongs to the hold; starting a session twice is harmless
	_, changed, err := s.advanceEntry(&poll, &entry)
	if changed {
		s.IssueToken(r, &entry)
	}
	if status, _ := server.HTTPError(err); err != nil && status >= http.StatusTooManyRequests {
		return err // the client repeats the request, and its key must still be unused then
	}
	return nil
}

// postActivity tells the shard that the visitor is still choosing seats, and answers with their queue entry.
func (s *Service) postActivity(r *server.Request) error {
	entry, status, err := s.ReportActivity(r)
	if err != nil {
		return err
	}
	return r.JSON(http.StatusOK, s.entryResponse(r, &entry, status))
}

// ReportActivity starts the idle time of the visitor's session again. It does nothing for a visitor without a session.
func (s *Service) ReportActivity(r *server.Request) (entry Entry, status queue.Status, err error) {
	if entry, err = s.OwnEntry(r); err != nil {
		return entry, status, err
	}
	if status = entry.Token.Status(r.Event.Queue()); status.State != holdfast.EntryAdmitted {
		return entry, status, nil
	}
	if _, err = s.IdentifyBuyer(r); err != nil { // it limits the buyer's requests
		return entry, status, err
	}
	if status, err = s.sessionStatus(r, &entry, status); err != nil || !status.Extendable {
		return entry, status, err
	}
	session, err := queue.StartSession(r.Context(), s.cfg.Client, entry.EntryRef(r))
	status.Remaining, status.Extendable = session.Remaining, session.Until < r.SessionRecord.SessionLimit
	return entry, status, err
}

// SessionOrNone returns the status of the visitor's queue entry, or the zero value if it is not known.
func (s *Service) SessionOrNone(p *server.PageRequest) queue.Status {
	if !p.View.Event.Spec.Queue.Enabled {
		return queue.Status{}
	}
	if entry, ok := s.RenewedEntry(p); ok {
		if status, err := s.entryStatus(p, &entry); err == nil {
			return status
		}
	}
	return queue.Status{}
}
