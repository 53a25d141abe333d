package client

import (
	"context"
	"iter"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/conn"
	"github.com/holdfast-db/holdfast/internal/query"
)

// This file contains the client methods for settlement workers and operators. With them, a caller can lease effects
// (background jobs such as captures and refunds), share the payment provider's rate limit with other workers, and read
// an event's payment records.

// Effects lists a shard's pending background tasks, including those that workers have given up on, ordered by id. It
// reads page by page, so it may miss concurrent changes. The iterator stops after yielding an error.
func (c *Client) Effects(ctx context.Context, shard holdfast.ShardID, opts ...ReadOption) iter.Seq2[holdfast.Effect, error] {
	return func(yield func(holdfast.Effect, error) bool) {
		for from := holdfast.EffectID(1); from != 0; {
			page, err := conn.AskShard(ctx, c.conn(), shard, query.Effects, query.EffectsRequest{From: from}, opts)
			if err != nil {
				yield(holdfast.Effect{}, err)
			}
			for _, e := range page.Effects {
				if !yield(e, nil) {
					return
				}
			}
			from = page.Next
		}
	}
}

// Payments reads all payments of an event, from one consistent state.
func (c *Client) Payments(ctx context.Context, event EventRef, opts ...ReadOption) (holdfast.EventPayments, error) {
	pages, err := conn.AllPages(ctx, c.conn(), event, query.Payments, query.None{}, opts)
	if err != nil {
		return holdfast.EventPayments{}, err
	}
	all := pages[0]
	for _, page := range pages[1:] {
		all.Payments = append(all.Payments, page.Payments...)
	}
	return all, nil
}

// Quote returns the price of a hold after applying a promotion code. Pass a zero promo for no code.
func (c *Client) Quote(ctx context.Context, event EventRef, hold holdfast.HoldID, promo holdfast.PromoCode, opts ...ReadOption) (holdfast.Quote, error) {
	return conn.Ask(ctx, c.conn(), event, query.Quote, query.QuoteRequest{Hold: hold, Promo: promo}, opts)
}

// Progress returns how many refunds and emails are still pending for an event, for example after its cancellation.
func (c *Client) Progress(ctx context.Context, event EventRef, opts ...ReadOption) (holdfast.RefundProgress, error) {
	return conn.Ask(ctx, c.conn(), event, query.Progress, query.None{}, opts)
}
