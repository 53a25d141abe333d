package report

import (
	"context"
	"errors"
	"iter"
	"slices"
	"time"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/fsm/view"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
	"github.com/holdfast-db/holdfast/internal/protocol/query"
)

// This file reads the figures: sales, takings and the ledger. docs/concepts/money.md has the rules.

// Ledger adds up the receipts and credit notes of a period by month, currency, way of payment and tax rate. It makes
// one linearizable read for each event, which scans the orders of its shard, and fails if any of them fails.
func Ledger(ctx context.Context, c *client.Client, r query.PeriodRequest) (sum view.Ledger, _ error) {
	events, err := eventsOfPeriod(ctx, c, r)
	if err != nil {
		return sum, err
	}
	read := false
	for _, e := range events {
		one, err := conn.Ask(ctx, c, e.EventRef, query.Ledger, r)
		if isUnborn(e, err) {
			continue
		} else if err != nil {
			return view.Ledger{}, err
		}
		for _, total := range one.Totals {
			sum.Totals.Add(total)
		}
		sum.Shows = append(sum.Shows, one.Shows...)
		if !read || one.WallMs < sum.WallMs {
			sum.WallMs = one.WallMs
			read = true
		}
	}
	slices.Sort(sum.Shows)
	sum.Shows = slices.Compact(sum.Shows)
	return sum, nil
}

// Receipts returns the documents that Ledger adds up, event by event and in the order of their numbers. An error ends
// the sequence.
func Receipts(ctx context.Context, c *client.Client, r query.PeriodRequest) iter.Seq2[holdfast.Receipt, error] {
	return func(yield func(holdfast.Receipt, error) bool) {
		events, err := eventsOfPeriod(ctx, c, r)
		if err != nil {
			yield(holdfast.Receipt{}, err)
			return
		}
		for _, e := range events {
			for receipt, err := range conn.Items(ctx, c, e.EventRef, query.Receipts, r) {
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
func eventsOfPeriod(ctx context.Context, c *client.Client, r query.PeriodRequest) ([]holdfast.EventSummary, error) {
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
			events = append(events, e)
			covered[e.Shard] = true
		}
	}
	return events, err
}

// Takings returns what each cashier has sold and paid out on one day, by way of payment. Only the date of day counts, and
// each event's own time zone decides when that day begins and ends. It makes one read for each event.
func Takings(ctx context.Context, c *client.Client, day time.Time, events ...holdfast.EventRef) (view.Takings, error) {
	day = time.Date(day.Year(), day.Month(), day.Day(), 0, 0, 0, 0, time.UTC)
	var sum view.Takings
	for _, event := range events {
		request := query.TakingsRequest{Day: int32(day.Unix() / 86_400)}
		totals, err := conn.Ask(ctx, c, event, query.Takings, request)
		if err != nil {
			return nil, err
		}
		for _, total := range totals {
			sum.Add(total)
		}
	}
	return sum, nil
}

// Sales reads an event's sales statistics. It is expensive: the member adds up all orders while it is also serving
// buyers, so pause between calls (see RefreshInterval). If the event does not exist, the error is of kind
// holdfast.NotFound.
func Sales(ctx context.Context, c *client.Client, event holdfast.EventRef, opts ...client.ReadOption) (s view.Sales, err error) {
	slow := append(conn.ReadOptions(opts), conn.MemberTimeout(conn.TimeoutDefault))
	return conn.Ask(ctx, c, event, query.Sales, query.None{}, slow...)
}
