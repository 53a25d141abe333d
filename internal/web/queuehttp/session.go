package queuehttp

import (
	"errors"
	"net/http"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/web/overload"
	"github.com/holdfast-db/holdfast/internal/web/queue"
	"github.com/holdfast-db/holdfast/internal/web/server"
)

// This file starts and extends a session: the time in which an admitted visitor may choose seats.

// TakeTurn starts the session of a visitor whose turn has come, as a poll would, so that a wish needs only one request.
// In every other case it leaves the answer to the shard, which refuses a hold without a session. shopFull reports
// that it is the visitor's turn, but the shop has no room for them yet.
func (s *Service) TakeTurn(r *server.Request) (shopFull bool, _ error) {
	r = r.InRoom()
	entry, err := s.OwnEntry(r)
	if err != nil {
		return false, nil
	}
	poll := *r
	poll.IdempotencyKey = "" // the key belongs to the hold; starting a session twice is harmless
	status, changed, err := s.advanceEntry(&poll, &entry)
	if changed {
		s.IssueToken(r, &entry)
	}
	if code, _ := server.HTTPError(err); err != nil && code >= http.StatusTooManyRequests {
		return false, err // the client repeats the request, and its key must still be unused then
	}
	return status.ShopFull, nil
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
	r = r.InRoom()
	if entry, err = s.OwnEntry(r); err != nil {
		return entry, status, err
	}
	if status = s.tokenStatus(r, &entry, r.Event.Queue()); status.State != holdfast.QueueEntryAdmitted {
		return entry, status, nil
	}
	if _, err = s.IdentifyBuyer(r); err != nil { // it limits the buyer's requests
		return entry, status, err
	}
	if status, err = s.sessionStatus(r, &entry, status); err != nil || !status.Extendable {
		return entry, status, err
	}
	session, err := queue.StartSession(r.Context(), s.cfg.Client, entry.EntryRef(r))
	status.Remaining = session.Remaining
	status.Extendable = session.Until < r.SessionRecord.SessionLimit
	return entry, status, err
}

// SessionOrNone returns the status of the visitor's queue entry, or the zero value if it is not known.
func (s *Service) SessionOrNone(p *server.PageRequest) queue.Status {
	if !p.View.Event.Spec.Queue.Enabled {
		return queue.Status{}
	}
	room := pageInRoom(p)
	if entry, ok := s.RenewedEntry(room); ok {
		if status, err := s.entryStatus(room, &entry); err == nil {
			p.SessionRecord = room.SessionRecord
			return status
		}
	}
	return queue.Status{}
}

// startSession asks the shard to admit a visitor whose turn has come.
func (s *Service) startSession(r *server.Request, entry *Entry, status queue.Status) (queue.Status, error) {
	turn, err := queue.StartSession(r.Context(), s.cfg.Client, entry.EntryRef(r))
	var refused *holdfast.Refusal
	switch {
	case err == nil:
		r.Conn().Prove(overload.Buyer)
		status.State = holdfast.QueueEntryAdmitted
		status.Remaining = turn.Remaining
		return status, nil
	case !errors.As(err, &refused):
		return status, err
	}
	switch refused.Outcome {
	case holdfast.TurnMissed:
		status.State = holdfast.QueueEntryRequeued
		status.Position = refused.Entry.Position
	case holdfast.TurnDeferred:
		status.State = holdfast.QueueEntryWaiting
		status.Position = refused.Entry.Position
		status.Deferred = true
		entry.Token.State = queue.TokenDeferred
		entry.Token.Position = status.Position
	case holdfast.TurnPending:
		// If the shard reports another position, it has moved the visitor back in the queue since their token was
		// issued.
		if refused.Entry.Position != status.Position {
			status.State = holdfast.QueueEntryRequeued
			status.Position = refused.Entry.Position
		} else {
			// The cache said that the visitor's turn had come, but the leader disagrees. Trust the leader.
			status.State = holdfast.QueueEntryWaiting
		}
	case holdfast.SessionsFull, holdfast.QueuePaused:
		status.ShopFull = refused.Outcome == holdfast.SessionsFull
		status.RetryAfter = max(refused.RetryAfter, pollDuringTurn)
	case holdfast.QueueEnded, holdfast.EventClosed: // the cache will soon know, and the next poll then says so
		status.RetryAfter = pollDuringTurn
	case holdfast.QueueEntryUsed: // the visitor has already bought tickets or left the queue
		record, err := queue.ReadVisitor(r.Context(), s.cfg.Client, r.Event.Ref, entry.Token.Key.Buyer())
		if err == nil {
			status.State = record.State
		}
		return status, err
	case holdfast.QueueProofInvalid:
		return status, queue.ErrTokenInvalid
	default:
		return status, err
	}
	return status, nil
}

// sessionStatus reads an admitted visitor's state from a cluster member. Doing so on every poll is affordable because
// only a limited number of visitors are admitted at a time.
func (s *Service) sessionStatus(r *server.Request, entry *Entry, status queue.Status) (queue.Status, error) {
	record, err := queue.ReadVisitor(r.Context(), s.cfg.Client, r.Event.Ref, entry.Token.Key.Buyer(), client.AllowStale())
	if errors.Is(err, holdfast.NotFound) ||
		err == nil && (record.State == holdfast.QueueEntryWaiting || record.State == holdfast.QueueEntryCalled) {
		// The visitor's token says that they were admitted, but the member disagrees. It may lag, so ask the leader.
		record, err = queue.ReadVisitor(r.Context(), s.cfg.Client, r.Event.Ref, entry.Token.Key.Buyer())
	}
	if err != nil {
		return status, err
	}
	r.SessionRecord = &record
	status.State = record.State
	status.Position = record.Position
	if record.Session != 0 {
		status.Remaining = r.Event.HoldClock(s.cfg.Now()).Until(min(record.Session, record.SessionLimit))
		status.Extendable = len(record.Holds) == 0 && record.Session < record.SessionLimit
	}
	if len(record.Holds) > 0 {
		status.Hold = record.Holds[0]
	}
	return status, nil
}
