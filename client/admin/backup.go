package admin

import (
	"context"
	"io"
	"sync"
	"time"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
	"github.com/holdfast-db/holdfast/rpc/api"
)

// BackupShard downloads a shard's archive from the node at address, and writes it to w as a tar file. The archive
// consists of a snapshot and all log entries after it. BackupShard does not retry. It can take minutes, so
// the client's default timeout does not apply: it runs until ctx ends.
//
// The arguments `since` and `index` are log indexes. The archive begins at or before `since` if the node still has
// that entry. If `since` is 0, the archive begins at the newest snapshot. The node waits until it has applied the log
// up to `index`, which should come from HashState.
func (c *Client) BackupShard(
	ctx context.Context, address string, shard holdfast.ShardID, since, index uint64, w io.Writer,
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

// silenceMax is how long a download of log entries or keys waits for the next message of a node.
const silenceMax = 10 * time.Second

// LogEntry is an entry of a shard's log. Indexes have gaps, because Raft's own entries are left out.
type LogEntry struct {
	Index, Term uint64
	Data        []byte
}

// CopyLog returns the entries after the given index that the node at address has applied, in order. It stops soon
// after bytesMax bytes. It does not retry. The error is of kind holdfast.NotFound if the node no longer has the
// entries, or if the cluster's restore epoch (see Routes) is not the given one.
func (c *Client) CopyLog(
	ctx context.Context, address string, shard holdfast.ShardID, epoch holdfast.RestoreEpoch, after uint64,
	bytesMax int,
) (entries []LogEntry, err error) {
	const op = "copy log"
	cc, err := c.conn().Member(address)
	if err != nil {
		return nil, conn.WithOp(op, err)
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	silence := time.AfterFunc(silenceMax, cancel)
	defer silence.Stop()
	request := &api.CopyLogRequest{Shard: uint32(shard), After: after, RestoreEpoch: uint32(epoch)}
	for part, err := range conn.Messages(api.NewClusterClient(cc).CopyLog(ctx, request)) {
		if err != nil {
			return nil, conn.WithOp(op, conn.ToError(err))
		}
		silence.Reset(silenceMax)
		if len(entries) == 0 || entries[len(entries)-1].Index != part.GetIndex() {
			if bytesMax <= 0 {
				break
			}
			entries = append(entries, LogEntry{Index: part.GetIndex(), Term: part.GetTerm()})
		}
		last := &entries[len(entries)-1]
		last.Data = append(last.Data, part.GetData()...)
		bytesMax = bytesMax - len(part.GetData())
	}
	return entries, nil
}

// NoteBackup tells the nodes the time of the newest complete backup, and the time up to which a restore would lose
// nothing. They export both as metrics. It returns when all have answered or failed; one that fails reports an older
// time.
func (c *Client) NoteBackup(ctx context.Context, members []*api.Member, backup, copied time.Time) {
	request := &api.NoteBackupRequest{BackupMs: backup.UnixMilli(), CopiedMs: copied.UnixMilli()}
	ctx, cancel := context.WithTimeout(ctx, time.Second)
	defer cancel()
	var asking sync.WaitGroup
	for _, m := range members {
		asking.Go(func() {
			_, _ = conn.CallMember(ctx, c.conn(), "note backup", m.GetClientAddress(),
				api.ClusterClient.NoteBackup, request)
		})
	}
	asking.Wait()
}
