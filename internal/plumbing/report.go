package plumbing

import (
	"context"
	"iter"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
	"github.com/holdfast-db/holdfast/internal/protocol/query"
)

// OrderPages lists all orders of an event, in pages, and allows 20 minutes for the whole listing. If the iterator
// yields an error, the listing is incomplete. With persons=true, the pages also contain the buyers' encrypted personal
// data, which package internal/office/report decrypts. Only operators and settlement frontends (those that have the payment
// provider's secret key) may request that data.
func (c Client) OrderPages(ctx context.Context, event holdfast.EventRef, persons bool,
	opts ...client.ReadOption) iter.Seq2[query.OrderPage, error] {
	if persons {
		return conn.Pages(ctx, c.conn(), event, query.ReportWithPersons, query.None{}, opts)
	}
	return conn.Pages(ctx, c.conn(), event, query.Report, query.None{}, opts)
}

// OrderFeed reads one page of an event's orders, with the buyers' encrypted personal data. Only operators and settlement
// frontends may call it.
func (c Client) OrderFeed(ctx context.Context, event holdfast.EventRef, q query.FeedRequest) (query.FeedPage, error) {
	return conn.Ask(ctx, c.conn(), event, query.OrderFeed, q, conn.Latest)
}
