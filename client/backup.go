package client

import (
	"context"
	"io"

	"google.golang.org/grpc"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/rpc/api"
)

// This file contains the methods that package backup uses. They can take minutes, so the client's default timeout does
// not apply to them: they run until ctx ends.

// BackupShard downloads a shard's archive from the member at address, and writes it to w as a tar file. The archive
// consists of a snapshot and all log entries after it. BackupShard does not retry.
//
// The arguments `since` and `index` are log indexes. The archive begins at or before `since` if the member still has
// that entry. If `since` is 0, the archive begins at the newest snapshot. The member waits until it has applied the log
// up to `index`, which should come from HashState.
func (c *Client) BackupShard(ctx context.Context, address string, shard holdfast.ShardID, since, index uint64, w io.Writer) error {
	const op = "backup"
	conn, err := c.conn(address)
	if err != nil {
		return withOp(op, err)
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	request := &api.BackupRequest{Shard: uint32(shard), Since: since, Index: index}
	for part, err := range messages(api.NewClusterClient(conn).Backup(ctx, request)) {
		if err != nil {
			return withOp(op, err)
		}
		if _, err := w.Write(part.GetData()); err != nil {
			return err
		}
	}
	return nil
}

// PersonKeys lists a cluster's encryption keys for personal data, and the holds whose keys were destroyed.
type PersonKeys struct {
	Keys   []holdfast.PersonKey // may contain duplicates
	Erased []holdfast.HoldID    // without duplicates
}

// ExportPersonKeys collects the encryption keys for personal data, and the ids of the holds whose keys were destroyed.
// With keys=false it collects only those ids. It asks all members and fails unless a majority answers, so the result
// includes every change that was acknowledged before the call. Each member's copy of a key takes about 100 bytes of
// memory.
func (c *Client) ExportPersonKeys(ctx context.Context, keys bool) (all PersonKeys, err error) {
	const op = "export person keys"
	members, err := c.members(ctx)
	if err != nil {
		return all, withOp(op, err)
	}
	erased, answered := map[holdfast.HoldID]bool{}, 0
	for _, m := range members {
		conn, failed := c.conn(m.GetClientAddress())
		if failed == nil {
			failed = exportPersonKeys(ctx, conn, keys, &all, erased)
		}
		if failed != nil {
			err = failed
			continue
		}
		answered++
	}
	if answered <= len(members)/2 {
		return PersonKeys{}, withOp(op, toError(err))
	}
	return all, nil
}

// exportPersonKeys downloads from one member the encryption keys for personal data, and the ids of the holds whose
// personal data was erased. It adds both to *all.
func exportPersonKeys(ctx context.Context, conn *grpc.ClientConn, keys bool, all *PersonKeys, erased map[holdfast.HoldID]bool) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	for part, err := range messages(api.NewPersonsClient(conn).Export(ctx, &api.ExportPersonsRequest{Keys: keys})) {
		if err != nil {
			return err
		}
		for _, b := range part.GetErased() {
			var hold holdfast.HoldID
			if copy(hold[:], b); !erased[hold] {
				erased[hold] = true
				all.Erased = append(all.Erased, hold)
			}
		}
		for _, m := range part.GetKeys() {
			k := holdfast.PersonKey{Event: holdfast.EventID(m.GetEvent())}
			copy(k.Hold[:], m.GetHold())
			copy(k.Salt[:], m.GetSalt())
			copy(k.Wrapped[:], m.GetWrapped())
			all.Keys = append(all.Keys, k)
		}
	}
	return nil
}
