package ticket

import (
	"context"
	"crypto/rand"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
	"github.com/holdfast-db/holdfast/internal/protocol/query"
)

// Salt returns the cluster's part of the key that signs tickets, and creates it if there is none yet. Only
// payment frontends and operators may call it.
func Salt(ctx context.Context, c *client.Client) ([32]byte, error) {
	read := func() ([32]byte, error) {
		return conn.AskDirectory(ctx, c, query.TicketSalt, query.None{})
	}
	if salt, err := read(); err != nil || salt != [32]byte{} {
		return salt, err
	}
	var cmd command.PutTicketSalt
	rand.Read(cmd.Salt[:])
	if err := conn.Of(c).SubmitToDirectory(ctx, &cmd); err != nil {
		return [32]byte{}, err
	}
	return read() // another frontend may have been first
}
