package admin

import (
	"context"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
	"github.com/holdfast-db/holdfast/internal/protocol/query"
)

// PutKey stores a frontend's public key in the cluster, so that other frontends can verify the queue tokens that it
// signs. For a key that is already stored, it updates the validity period: to revoke the key, set NotAfterMs to a time
// in the past. The last call wins, so a retry undoes a revocation that happened in between.
func (c *Client) PutKey(ctx context.Context, key holdfast.FrontendKey) error {
	return c.conn().SubmitToDirectory(ctx, &command.PutKey{Key: key})
}

// Keys returns the frontends' public keys. Some may have expired already.
func (c *Client) Keys(ctx context.Context, opts ...client.ReadOption) ([]holdfast.FrontendKey, error) {
	return conn.AskDirectory(ctx, c, query.Keys, query.None{}, conn.ReadOptions(opts)...)
}
