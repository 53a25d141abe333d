package plumbing

import (
	"context"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
	"github.com/holdfast-db/holdfast/internal/protocol/query"
)

// PutPerson stores the buyer's personal data for a hold or an order. The blob must already be encrypted, with a key
// that the caller has stored with PutPersonKey.
func (c Client) PutPerson(ctx context.Context, event holdfast.EventRef, hold holdfast.HoldID, blob []byte) error {
	_, err := c.conn().Submit(ctx, "put person", event, &command.PutPerson{Hold: hold, Ciphertext: blob})
	return err
}

// ErasePerson deletes the encrypted personal data of a hold or an order from the shard's state.
func (c Client) ErasePerson(ctx context.Context, event holdfast.EventRef, hold holdfast.HoldID) error {
	_, err := c.conn().Submit(ctx, "erase person", event, &command.ErasePerson{Hold: hold})
	return err
}

// Person returns the encrypted personal data of a hold or an order, or nil if there is none.
func (c Client) Person(ctx context.Context, event holdfast.EventRef, hold holdfast.HoldID) (blob []byte, err error) {
	return conn.Ask(ctx, c.conn(), event, query.Person, query.HoldRequest{Hold: hold}, conn.Latest)
}
