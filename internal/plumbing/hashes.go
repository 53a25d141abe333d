package plumbing

import (
	"context"
	"crypto/rand"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
	"github.com/holdfast-db/holdfast/internal/protocol/query"
)

// This file has the calls about what edge frontends may not read.

// Invited reports whether a phase, numbered from 0, lists the mail address with this eventspec.AddressCodeOf. The answer
// may be stale; the shard checks the address again for each hold.
func (c Client) Invited(
	ctx context.Context,
	event holdfast.EventRef,
	phase int,
	address holdfast.AccessCode,
) (bool, error) {
	request := query.InvitedRequest{Phase: uint8(phase), Address: address}
	return conn.Ask(ctx, c.conn(), event, query.Invited, request, []client.ReadOption{client.AllowStale()})
}

// TicketSalt returns the cluster's part of the key that signs tickets, and creates it if there is none yet. Only
// settlement frontends and operators may call it.
func (c Client) TicketSalt(ctx context.Context) ([32]byte, error) {
	read := func() ([32]byte, error) {
		return conn.AskShard(ctx, c.conn(), holdfast.Directory, query.TicketSalt, query.None{}, conn.Latest)
	}
	if salt, err := read(); err != nil || salt != [32]byte{} {
		return salt, err
	}
	var cmd command.PutTicketSalt
	rand.Read(cmd.Salt[:])
	if _, err := c.conn().SubmitToShard(ctx, "create ticket key", holdfast.Directory, &cmd); err != nil {
		return [32]byte{}, err
	}
	return read() // another frontend may have been first
}
