package client

import (
	"context"
	"errors"
	"iter"
	"slices"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/fsm/sales"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
	"github.com/holdfast-db/holdfast/internal/protocol/query"
)

// This file reads the ledger across events, and receipts. docs/concepts/money.md has the rules.

// LedgerRequest selects receipts and credit notes among those of all events that the client may see.
type LedgerRequest struct {
	Period       holdfast.Period // a year or a month, in the time zone of each venue
	Organization string          // if not empty, only its events
	Show         string          // if not empty, only its dates
}

// Ledger adds up the receipts and credit notes of a period by month, currency, way of payment and tax rate. It makes
// one linearizable read for each event, which scans the orders of its shard, and fails if any of them fails.
func (c *Client) Ledger(ctx context.Context, r LedgerRequest) (sum sales.Ledger, _ error) {
	events, err := c.eventsOfPeriod(ctx, r)
	if err != nil {
		return sum, err
	}
	read := false
	for _, e := range events {
		one, err := conn.Ask(ctx, c, e.EventRef, query.Ledger, query.PeriodRequest(r))
		if isUnborn(e, err) {
			continue
		} else if err != nil {
			return sales.Ledger{}, err
		}
		for _, total := range one.Totals {
			sum.Totals.Add(total)
		}
		if sum.Shows = append(sum.Shows, one.Shows...); !read || one.WallMs < sum.WallMs {
			sum.WallMs, read = one.WallMs, true
		}
	}
	slices.Sort(sum.Shows)
	sum.Shows = slices.Compact(sum.Shows)
	return sum, nil
}

// Receipts returns the documents that Ledger adds up, event by event and in the order of their numbers. An error ends
// the sequence.
func (c *Client) Receipts(ctx context.Context, r LedgerRequest) iter.Seq2[holdfast.Receipt, error] {
	return func(yield func(holdfast.Receipt, error) bool) {
		events, err := c.eventsOfPeriod(ctx, r)
		if err != nil {
			yield(holdfast.Receipt{}, err)
			return
		}
		for _, e := range events {
			for receipt, err := range conn.Items(ctx, c, e.EventRef, query.Receipts, query.PeriodRequest(r)) {
				if !isUnborn(e, err) && (!yield(receipt, err) || err != nil) {
					return
				}
			}
		}
	}
}

// isUnborn reports whether a read failed because the directory lists a new event that its shard has not created yet.
func isUnborn(e holdfast.EventSummary, err error) bool {
	return !e.Published && errors.Is(err, holdfast.NotFound)
}

// eventsOfPeriod returns the events that can have documents in a period. An event has booked nothing since it was
// offloaded. One event of each shard is returned all the same, because the shard's clock decides what is closed.
func (c *Client) eventsOfPeriod(ctx context.Context, r LedgerRequest) ([]holdfast.EventSummary, error) {
	if err := r.Period.Validate(); err != nil {
		return nil, err
	}
	all, err := c.Events(ctx)
	from, _ := r.Period.Span()
	isOld := func(e holdfast.EventSummary) bool { return !e.OffloadedAt.IsZero() && e.OffloadedAt.Before(from) }
	covered := map[holdfast.ShardID]bool{}
	for _, e := range all {
		covered[e.Shard] = covered[e.Shard] || !isOld(e)
	}
	var events []holdfast.EventSummary
	for _, e := range all {
		if !isOld(e) || !covered[e.Shard] {
			events, covered[e.Shard] = append(events, e), true
		}
	}
	return events, err
}

// OrderReceipts returns the receipts and credit notes of an order, oldest first. An order that cost nothing has none.
// The error is of kind holdfast.NotFound if the event has no such order.
func (c *Client) OrderReceipts(ctx context.Context, event holdfast.EventRef, order holdfast.OrderID,
	opts ...ReadOption) ([]holdfast.Receipt, error) {
	return conn.Ask(ctx, c, event, query.OrderReceipts, query.OrderRequest{Order: order}, conn.ReadOptions(opts)...)
}
