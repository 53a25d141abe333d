package report

import (
	"cmp"
	"context"
	"iter"
	"slices"
	"time"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/fsm/view"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
	"github.com/holdfast-db/holdfast/internal/protocol/query"
)

// This file reads the figures: sales, cash reports and the ledger. docs/concepts/money.md has the rules.

// Ledger adds up the receipts and credit notes of a period by month, currency, payment method and tax rate. It reads the
// sums of each shard, and no event. It fails if any shard does.
func Ledger(ctx context.Context, c *client.Client, r query.PeriodRequest) (sum view.Ledger, _ error) {
	parts, err := ledgerParts(ctx, c, r)
	for i, part := range parts {
		for _, total := range part.Answer.Totals {
			sum.Totals.Add(total)
		}
		sum.Shows = append(sum.Shows, part.Answer.Shows...)
		if i == 0 || part.Answer.WallMs < sum.WallMs {
			sum.WallMs = part.Answer.WallMs
		}
	}
	slices.Sort(sum.Shows)
	sum.Shows = slices.Compact(sum.Shows)
	return sum, err
}

func ledgerParts(ctx context.Context, c *client.Client, r query.PeriodRequest) ([]query.Part[query.LedgerPart], error) {
	if err := r.Period.Validate(); err != nil {
		return nil, err
	}
	return conn.AskShards(ctx, c, query.Ledger, r)
}

// Receipts returns the documents that Ledger adds up, event by event and in the order of their numbers. It reads only the
// events that have some. An error ends the sequence.
func Receipts(ctx context.Context, c *client.Client, r query.PeriodRequest) iter.Seq2[holdfast.Receipt, error] {
	return func(yield func(holdfast.Receipt, error) bool) {
		parts, err := ledgerParts(ctx, c, r)
		if err != nil {
			yield(holdfast.Receipt{}, err)
			return
		}
		for _, e := range eventsOf(parts, func(l query.LedgerPart) []holdfast.EventID { return l.Events }) {
			for receipt, err := range conn.Items(ctx, c, e, query.Receipts, r) {
				if !yield(receipt, err) || err != nil {
					return
				}
			}
		}
	}
}

// eventsOf returns the events that the parts of an answer name, sorted by id.
func eventsOf[A any](parts []query.Part[A], idsIn func(A) []holdfast.EventID) (events []holdfast.EventRef) {
	for _, part := range parts {
		for _, id := range idsIn(part.Answer) {
			events = append(events, holdfast.EventRef{ID: id, Shard: part.LogPosition.Shard})
		}
	}
	slices.SortFunc(events, func(a, b holdfast.EventRef) int { return cmp.Compare(a.ID, b.ID) })
	return events
}

// dayNumber returns the number of days from 1 January 1970 to the date of a time.
func dayNumber(day time.Time) int32 {
	return int32(time.Date(day.Year(), day.Month(), day.Day(), 0, 0, 0, 0, time.UTC).Unix() / 86_400)
}

// DailySales adds up each of some days, at most query.DaysMax, over the events of an organization, or of all if that is
// empty. Only the date of first counts. Like Ledger, it reads no event.
func DailySales(ctx context.Context, c *client.Client, organization string, first time.Time, days int, byShow bool) (
	sum view.DayTotals, _ error,
) {
	request := query.DaysRequest{Organization: organization, First: dayNumber(first), Count: uint16(days), ByShow: byShow}
	parts, err := conn.AskShards(ctx, c, query.DailySales, request)
	for _, part := range parts {
		for _, total := range part.Answer {
			sum.Add(total)
		}
	}
	return sum, err
}

// EventsWithCashReport returns the events of an organization, or of all if that is empty, for which staff have sold or paid
// out something on a day. Only the date of day counts.
func EventsWithCashReport(ctx context.Context, c *client.Client, organization string, day time.Time) (
	[]holdfast.EventRef, error,
) {
	request := query.DaysRequest{Organization: organization, First: dayNumber(day), Count: 1}
	parts, err := conn.AskShards(ctx, c, query.EventsWithCashReport, request)
	return eventsOf(parts, func(ids []holdfast.EventID) []holdfast.EventID { return ids }), err
}

// CashReport returns what each cashier has sold and paid out on one day, by payment method. Only the date of day counts, and
// each event's own time zone decides when that day begins and ends. It makes one read for each event.
func CashReport(ctx context.Context, c *client.Client, day time.Time, events ...holdfast.EventRef) (view.CashReport, error) {
	var sum view.CashReport
	for _, event := range events {
		totals, err := conn.Ask(ctx, c, event, query.CashReport, query.CashReportRequest{Day: dayNumber(day)})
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
