package conn

import (
	"cmp"
	"context"
	"iter"
	"slices"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/process/parallel"
	"github.com/holdfast-db/holdfast/internal/process/readscope"
	"github.com/holdfast-db/holdfast/internal/protocol/query"
)

// This file sends the reads across events, which every shard answers a part of.

// AskEachShard makes a read on all shards that store events, at the same time. requestFor returns the request for a shard,
// and may be called concurrently.
// The answer of shard 1 is at index 0. The call fails if any shard fails.
func AskEachShard[Q, A any](ctx context.Context, c Client, read query.Read[Q, A],
	requestFor func(holdfast.ShardID) Q, opts ...ReadOption) ([]A, error) {
	var answers []A
	askUpTo := func(count int) error {
		asked := len(answers)
		answers = append(answers, make([]A, max(min(count, holdfast.ShardsMax)-asked, 0))...)
		return parallel.Each(len(answers)-asked, func(i int) (err error) {
			shard := holdfast.ShardID(asked + i + 1)
			answers[asked+i], err = AskShard(ctx, c, shard, read, requestFor(shard), opts...)
			return err
		})
	}
	// The routes may lack a shard that is new, so the directory is asked for their number too.
	var count int
	err := parallel.Do(
		func() error {
			n, err := AskDirectory(ctx, c, query.ShardCount, query.None{}, opts...)
			count = int(n)
			return err
		},
		func() error { return askUpTo(len(Of(c).routes.shards())) },
	)
	if err == nil {
		err = askUpTo(count)
	}
	return answers, err
}

// AskShards returns the parts of an answer, in which each event occurs once. A migration between two of the reads would count
// its event twice or never. So if any event has ever migrated, it reads until no migration has come between two rounds.
func AskShards[Q, A any](ctx context.Context, c Client, read query.Read[Q, query.Part[A]], q Q,
	opts ...ReadOption) ([]query.Part[A], error) {
	const roundsMax = 10
	before := uint64(0)
	for range roundsMax {
		parts, err := AskEachShard(ctx, c, read, func(holdfast.ShardID) Q { return q }, opts...)
		if err != nil {
			return nil, err
		}
		migrations := uint64(0)
		for _, part := range parts {
			migrations += part.Migrations
		}
		if migrations == before {
			return parts, nil
		}
		before = migrations
		readscope.Forget(ctx)
	}
	return nil, &holdfast.Error{Kind: holdfast.Unavailable, Op: opOf(read.Row),
		Message: "events are migrating between shards all the time; try again when they have arrived"}
}

// EventsWithOrders yields the events that a read finds on all shards, the newest first. It reads them in pages, and calls
// requestBefore for each: with 0, and then with the id of the last event so far. An error ends the sequence.
func EventsWithOrders[Q any](ctx context.Context, c Client, read query.Read[Q, query.Part[[]query.EventWithOrders]],
	requestBefore func(holdfast.EventID) Q, opts ...ReadOption) iter.Seq2[query.EventWithOrders, error] {
	return func(yield func(query.EventWithOrders, error) bool) {
		for before := holdfast.EventID(0); ; {
			parts, err := AskShards(ctx, c, read, requestBefore(before), opts...)
			if err != nil {
				yield(query.EventWithOrders{}, err)
				return
			}
			var all []query.EventWithOrders
			for _, part := range parts {
				for _, e := range part.Answer {
					e.Shard = part.LogPosition.Shard
					all = append(all, e)
				}
			}
			slices.SortFunc(all, func(a, b query.EventWithOrders) int { return cmp.Compare(b.ID, a.ID) })
			// Beyond the size of one part, a shard may have left out newer events than another one has sent.
			for _, e := range all[:min(len(all), query.EventsWithOrdersMax)] {
				before = e.ID
				if !yield(e, nil) {
					return
				}
			}
			if len(all) < query.EventsWithOrdersMax {
				return
			}
		}
	}
}
