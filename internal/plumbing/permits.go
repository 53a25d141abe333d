package plumbing

import (
	"context"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
	"github.com/holdfast-db/holdfast/internal/protocol/query"
)

// RequestPermits asks for permission to make calls to a payment provider. All frontends ask the same node, so that
// together they stay within the rate limit of the provider account.
func (c Client) RequestPermits(ctx context.Context, req query.GrantRequest) (query.Grant, error) {
	return conn.AskShard(ctx, c.conn(), holdfast.Directory, query.GrantPermits, req, conn.Latest)
}

// LeaseEffects assigns effects that are due, such as captures and refunds, to a settlement worker for a limited time.
// The most urgent come first. Call it again whenever the worker has room for more.
func (c Client) LeaseEffects(ctx context.Context, req query.LeaseRequest) (query.Lease, error) {
	blocking := []conn.ReadOption{conn.Blocking(req.Wait)}
	return conn.AskShard(ctx, c.conn(), req.Shard, query.LeaseEffects, req, blocking)
}
