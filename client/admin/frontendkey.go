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
	_, err := c.conn().SubmitToShard(ctx, "put key", holdfast.Directory, &command.PutKey{Key: key})
	return err
}

// Keys returns the frontends' public keys. Some may have expired already.
func (c *Client) Keys(ctx context.Context, opts ...client.ReadOption) ([]holdfast.FrontendKey, error) {
	return conn.AskShard(ctx, c.conn(), holdfast.Directory, query.Keys, query.None{}, opts)
}
