package rpc

import (
	"slices"

	"github.com/holdfast-db/holdfast/fsm"
	"github.com/holdfast-db/holdfast/internal/protocol/query"
	"github.com/holdfast-db/holdfast/internal/store/coldstore"
	"github.com/holdfast-db/holdfast/node"
)

// This file has what the server must know of offloaded events. For all other reads, the node loads them unnoticed.

// coldFile sends the file of an offloaded show. Nodes keep it for a while after the show was reloaded.
func (r *reading) coldFile(c *query.Call, q query.ColdFileID, send func([]byte) error) (err error) {
	var cold *fsm.ColdShow
	if r.at, err = r.node.Read(r.ctx, c.Shard, c.Stale, func(m *fsm.Machine) { cold = m.Cold(q.Event) }); err != nil {
		return err
	}
	current := cold != nil && cold.Hash == q.Hash
	if !current {
		cold = &fsm.ColdShow{Event: q.Event, Hash: q.Hash, Bytes: max(int(q.Bytes), 1)}
	}
	export, err := r.node.ColdExport(r.ctx, c.Shard, cold)
	if err != nil && !current {
		return query.NotFound("cold file of", q.Event)
	} else if err != nil {
		return err
	}
	for part := range slices.Chunk(coldstore.Compress(export), backupPartBytes) {
		if err := send(part); err != nil {
			return err
		}
	}
	return nil
}

// findsNoColdOrders reports whether the call searches an offloaded event for an email address that it certainly lacks.
// Anybody can ask for that, so it must not load a file.
func (r *reading) findsNoColdOrders(c *query.Call) (none bool) {
	q, ok := c.Request.(*query.OrdersOfRequest)
	if !ok {
		return false
	}
	look := func(stale bool) (none bool) {
		r.at, _ = r.node.Read(node.ForEvent(r.ctx, 0), c.Shard, stale, func(m *fsm.Machine) {
			none = m.Cold(c.Event) != nil && !m.MayHaveOrdersOf(c.Event, q.EmailHash)
		})
		return none
	}
	return look(true) && (c.Stale || look(false))
}
