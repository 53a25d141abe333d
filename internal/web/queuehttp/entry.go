package queuehttp

import (
	"context"
	"errors"
	"time"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/fsm/draw"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/web/queue"
	"github.com/holdfast-db/holdfast/internal/web/server"
	"github.com/holdfast-db/holdfast/internal/web/signin"
)

// Entry is a visitor's entry in the waiting room of the request's event.
type Entry struct {
	Token       queue.Token
	TokenText   string // the token as it was in the request
	justCreated bool   // true if the current request created the entry
}

// EntryRef returns the reference with which the shard finds the entry.
func (entry *Entry) EntryRef(r *server.Request) queue.EntryRef {
	ref := entry.Token.EntryRef(r.Event.Ref)
	ref.IdempotencyKey = r.IdempotencyKey
	return ref
}

// OwnEntry reads the visitor's queue entry from the token in the request.
func (s *Service) OwnEntry(r *server.Request) (entry Entry, err error) {
	entry.TokenText = queueTokenText(r)
	if entry.TokenText == "" {
		return entry, signin.ErrTokenMissing
	}
	entry.Token, err = s.ParseToken(entry.TokenText, r.Event)
	switch {
	case err == nil && !s.ownsToken(r, &entry.Token):
		err = signin.ErrTokenMissing
	case err == nil && entry.Token.Expired(s.cfg.Now()):
		err = errTokenExpired
	}
	return entry, err
}

// EntryEvenIfExpired returns the visitor's queue entry, if they have a token for this event. The token may have
// expired.
func (s *Service) EntryEvenIfExpired(p *server.PageRequest) (Entry, bool) {
	entry, err := s.OwnEntry(p.InRoom())
	return entry, err == nil || errors.Is(err, errTokenExpired)
}

// RenewedEntry returns the visitor's queue entry. If their token has expired, it is renewed, provided that the shard
// confirms the entry. Visitors therefore keep their position even if their phone sleeps for a long time.
func (s *Service) RenewedEntry(p *server.PageRequest) (Entry, bool) {
	entry, ok := s.EntryEvenIfExpired(p)
	if !ok || !entry.Token.Expired(s.cfg.Now()) {
		return entry, ok
	}
	if err := s.confirmEntry(p.Request, &entry); err != nil {
		return entry, false
	}
	entry.TokenText = s.IssueToken(p.Request, &entry)
	return entry, true
}

// readEntry reads a queue entry from any cluster member.
func (s *Service) readEntry(r *server.Request, entry *Entry) (holdfast.QueueEntry, error) {
	return queue.ReadEntry(r.Context(), s.cfg.Client, entry.EntryRef(r), client.AllowStale())
}

// confirmEntry asks the shard whether the visitor's queue entry is still valid, even if the visitor's queue token has
// expired. It also resets the state and position in the token, so that the visitor's next poll determines them again.
func (s *Service) confirmEntry(r *server.Request, entry *Entry) error {
	stored, err := s.readEntry(r, entry)
	if err == nil && stored.State == holdfast.QueueEntryLeft {
		return queue.ErrTokenInvalid
	}
	if err == nil {
		entry.Token.State = queue.TokenWaiting
		entry.Token.Position = queue.NotRequeued
	}
	return err
}

// BuyerRef returns the reference for a request that the entry's visitor makes about no hold in particular.
func (entry *Entry) BuyerRef(r *server.Request) client.HoldRef {
	return client.HoldRef{IdempotencyKey: r.IdempotencyKey, Event: r.Event.Ref, Buyer: entry.Token.Key.Buyer()}
}

// tokenStatus returns the status of an entry as far as its token tells. If the visitor's network may be crowded, it needs the
// weights of the draw, which this frontend reads once. While that fails, the visitor has no position.
func (s *Service) tokenStatus(r *server.Request, entry *Entry, summary *holdfast.QueueSummary) queue.Status {
	if !entry.Token.NeedsWeights(summary) {
		return entry.Token.Status(summary, nil)
	}
	weights, _ := s.weights.Load(r.Context(), summary.Seed, func() (*draw.Weights, time.Duration, error) {
		ctx, cancel := context.WithTimeout(r.Context(), weightsTimeout)
		defer cancel()
		record, err := s.cfg.Client.DrawRecord(ctx, r.Event.Room().Ref, client.AllowStale())
		if err != nil || record.Seed != summary.Seed { // the node may lag
			return nil, weightsRetry, nil
		}
		return new(record.Weights), weightsLife, nil
	})
	return entry.Token.Status(summary, weights)
}

const (
	weightsTimeout = 2 * time.Second
	weightsRetry   = 100 * time.Millisecond
	weightsLife    = 24 * time.Hour
)
