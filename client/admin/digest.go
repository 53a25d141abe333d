package admin

import (
	"context"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
	"github.com/holdfast-db/holdfast/rpc/api"
)

// HashState makes every replica of a shard compute the hash of its state at the same log entry, and returns the entry's
// position. Pass its Index to Digest to compare the replicas.
func (c *Client) HashState(ctx context.Context, shard holdfast.ShardID) (holdfast.LogPosition, error) {
	result, err := c.conn().SubmitToShard(ctx, shard, &command.HashState{})
	return result.LogPosition, err
}

// Digest returns the hash of a shard's state at a log index, from the node at address. The entry at that index must
// be a HashState command. Digest does not wait. It returns an error of kind holdfast.Unavailable if the node has not
// applied the entry yet, and holdfast.NotFound if the node no longer has the hash.
func (c *Client) Digest(
	ctx context.Context, address string, shard holdfast.ShardID, index uint64,
) (hash [32]byte, err error) {
	const op = "digest"
	request := &api.DigestRequest{Shard: uint32(shard), Index: index}
	answer, err := conn.CallMember(ctx, c.conn(), op, address, api.ClusterClient.Digest, request)
	if err != nil {
		return hash, err
	}
	if copy(hash[:], answer.GetHash()) != len(hash) {
		return hash, &holdfast.Error{
			Kind:    holdfast.Internal,
			Op:      op,
			Message: "the node returned a hash of the wrong size",
		}
	}
	return hash, nil
}
