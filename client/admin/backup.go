package admin

import (
	"context"
	"io"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/conn"
	"github.com/holdfast-db/holdfast/rpc/api"
)

// BackupShard downloads a shard's archive from the member at address, and writes it to w as a tar file. The archive
// consists of a snapshot and all log entries after it. BackupShard does not retry. It can take minutes, so
// the client's default timeout does not apply: it runs until ctx ends.
//
// The arguments `since` and `index` are log indexes. The archive begins at or before `since` if the member still has
// that entry. If `since` is 0, the archive begins at the newest snapshot. The member waits until it has applied the log
// up to `index`, which should come from HashState.
func (c *Client) BackupShard(
	ctx context.Context,
	address string,
	shard holdfast.ShardID,
	since, index uint64,
	w io.Writer,
) error {
	const op = "backup"
	cc, err := c.conn().Member(address)
	if err != nil {
		return conn.WithOp(op, err)
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	request := &api.BackupRequest{Shard: uint32(shard), Since: since, Index: index}
	for part, err := range conn.Messages(api.NewClusterClient(cc).Backup(ctx, request)) {
		if err != nil {
			return conn.WithOp(op, err)
		}
		if _, err := w.Write(part.GetData()); err != nil {
			return err
		}
	}
	return nil
}
