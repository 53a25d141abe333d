package rpc

import (
	"context"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/query"
)

// This file keeps a replica that lags from refusing what is valid. Clients do not retry a refusal, so one that comes from
// a local replica counts only if it still holds after the replica has caught up. Success costs nothing extra.

// isRefusal reports whether err is final for a client, and may be due to something that a replica lacks.
func isRefusal(err error) bool {
	kind := holdfast.KindOf(err)
	return kind == holdfast.NotFound || kind == holdfast.Denied || kind == holdfast.Invalid
}

// confirmRefusal calls check, which reads this node's replicas of the given shards and changes nothing. If check refuses,
// the replicas catch up, and check decides again. If they cannot, the error has the kind holdfast.Unavailable.
func (s *Server) confirmRefusal(ctx context.Context, check func() error, shards ...holdfast.ShardID) error {
	if err := check(); !isRefusal(err) {
		return err
	}
	for _, shard := range shards {
		if err := s.catchUp(ctx, shard); err != nil {
			return err
		}
	}
	return check()
}

// sharedCatchUpsKey is the context key of withSharedCatchUps.
type sharedCatchUpsKey struct{}

// withSharedCatchUps returns a context in which each replica catches up at most once. It is for requests that have arrived
// together, and that one goroutine answers.
func withSharedCatchUps(ctx context.Context) context.Context {
	return context.WithValue(ctx, sharedCatchUpsKey{}, map[holdfast.ShardID]error{})
}

func (s *Server) catchUp(ctx context.Context, shard holdfast.ShardID) error {
	results, shared := ctx.Value(sharedCatchUpsKey{}).(map[holdfast.ShardID]error)
	if err, done := results[shard]; done {
		return err
	}
	err := s.node.CatchUp(ctx, shard)
	if shared {
		results[shard] = err
	}
	return err
}

// answerStale is reading.answer for a stale read.
func (r *reading) answerStale(c *query.Call, send func(any) error) error {
	// Most visitors have no record, and their polls ask again and again, so "not found" is this read's usual answer.
	if c.Row == query.Visitor.Row {
		return r.answer(c, send)
	}
	tries := 0
	begun := false
	return r.confirmRefusal(r.ctx, func() error {
		tries++
		err := r.answer(c, func(answer any) error {
			if tries == 1 && c.Row == query.Invited.Row && !*answer.(*bool) {
				return errNotInvited
			}
			begun = true
			return send(answer)
		})
		if begun && isRefusal(err) { // a second answer would repeat pages
			return &holdfast.Error{Kind: holdfast.Unavailable, Shard: c.Shard, Message: "the read was interrupted", Err: err}
		}
		return err
	}, c.Shard)
}

// errNotInvited stands for the answer false of query.Invited, which refuses a buyer, until it is confirmed.
var errNotInvited = &holdfast.Error{Kind: holdfast.NotFound, Message: "the address is not invited"}
