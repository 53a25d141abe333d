package mail

import (
	"context"
	"slices"
	"sync"
	"time"
)

// Mailbox is a Sender that keeps the latest messages instead of sending them, for a shop in test mode. It keeps them in
// memory only, because they hold addresses, sign-in codes and links to tickets. The zero value is ready, and it is safe
// for concurrent use.
type Mailbox struct {
	mu   sync.Mutex
	kept []Kept // newest first
}

// Kept is a message in a Mailbox.
type Kept struct {
	Message
	At time.Time
}

// MailboxMax is how many messages a Mailbox keeps.
const MailboxMax = 100

// Deliver keeps a message, unless it has one with the same ID, and drops the oldest if there are too many.
func (b *Mailbox) Deliver(_ context.Context, message Message) error {
	if err := message.check(); err != nil {
		return err
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	if message.ID == "" || !slices.ContainsFunc(b.kept, func(k Kept) bool { return k.ID == message.ID }) {
		b.kept = slices.Insert(b.kept[:min(len(b.kept), MailboxMax-1)], 0, Kept{message, time.Now()})
	}
	return nil
}

// Messages returns the messages, newest first.
func (b *Mailbox) Messages() []Kept {
	b.mu.Lock()
	defer b.mu.Unlock()
	return slices.Clone(b.kept)
}
