package crowd

import (
	"context"
	"encoding/hex"
	"errors"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/simulation/visitor"
	"github.com/holdfast-db/holdfast/internal/web/queue"
)

// This file has the way through a waiting room: join, compute the position from the shared status, and ask a frontend
// when the turn has come. Browsers (waiting.go) and bots (room.go) both take it, each at their own pace.

// A queueEntry is what a visitor knows of their entry. It has no pointers: see waiter.
type queueEntry struct {
	key         holdfast.QueueKey
	network     holdfast.Trait
	queueNumber holdfast.QueueNumber
	position    holdfast.QueuePosition
	hasPosition bool
}

func (e *queueEntry) join(ctx context.Context, v *visitor.Visitor) (visitor.QueueEntry, error) {
	entry, err := v.Join(ctx)
	if err == nil {
		e.noteJoin(entry)
	}
	return entry, err
}

func (e *queueEntry) noteJoin(entry visitor.QueueEntry) {
	// The errors are ignored, because the checks after the sale would detect an invalid key.
	key, _ := hex.DecodeString(entry.Key)
	copy(e.key[:], key)
	network, _ := hex.DecodeString(entry.Network)
	copy(e.network[:], network)
	e.queueNumber = holdfast.QueueNumber(entry.Number)
}

// outlook returns what the shared status means for the entry. isKnown is false if only a frontend can tell the position.
func (e *queueEntry) outlook(status *queue.StatusDocument) (_ queue.Outlook, isKnown bool) {
	if !e.hasPosition {
		e.position, e.hasPosition = status.Position(e.queueNumber, e.key, e.network)
	}
	if !e.hasPosition && status.Seed != "" {
		return queue.Outlook{}, false
	}
	return status.Outlook(e.position), true
}

// readEntry asks a frontend for the entry, and renews an expired token. If the turn has come, this starts the session.
func (e *queueEntry) readEntry(ctx context.Context, v *visitor.Visitor) (visitor.QueueEntry, error) {
	entry, err := v.QueueEntry(ctx)
	if refusal, ok := errors.AsType[*visitor.APIError](err); ok && refusal.Code == "token_expired" {
		entry, err = v.Join(ctx)
	}
	e.notePosition(entry)
	return entry, err
}

func (e *queueEntry) notePosition(entry visitor.QueueEntry) {
	if entry.Position != nil {
		e.position = holdfast.QueuePosition(*entry.Position)
		e.hasPosition = true
	}
}
