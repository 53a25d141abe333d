package rpc

import (
	"cmp"
	"iter"
	"time"

	"github.com/holdfast-db/holdfast/fsm"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/fsm/view"
	"github.com/holdfast-db/holdfast/internal/input/timezone"
	"github.com/holdfast-db/holdfast/internal/process/pace"
	"github.com/holdfast-db/holdfast/internal/protocol/query"
)

// This file answers the accountant's reads. The state machine cannot, because it knows no time zones.

const receiptsPerPage = 256

// receiptsByMonth yields documents, each with its month.
type receiptsByMonth = iter.Seq2[holdfast.Period, holdfast.Receipt]

func (r *reading) ledger(c *query.Call, q query.PeriodRequest) (ledger view.Ledger, err error) {
	pacer := pace.Pacer{Limit: 5 * time.Second} // as for the sales figures
	err = r.withReceipts(c, q, pacer.Step, func(show string, wallMs int64, all receiptsByMonth) error {
		ledger.WallMs = wallMs
		for month, receipt := range all {
			ledger.Totals.AddReceipt(month, &receipt)
		}
		if len(ledger.Totals) > 0 {
			ledger.Shows = []string{show}
		}
		return nil
	})
	return ledger, err
}

func (r *reading) receipts(c *query.Call, q query.PeriodRequest, send func([]holdfast.Receipt) error) error {
	return r.withReceipts(c, q, c.Pause, func(_ string, _ int64, all receiptsByMonth) error {
		return query.InPages(func(yield func(holdfast.Receipt) bool) {
			all(func(_ holdfast.Period, receipt holdfast.Receipt) bool { return yield(receipt) })
		}, receiptsPerPage, nil, send)
	})
}

// withReceipts calls use with the event's show, the shard's wall clock, and the documents that q asks for.
func (r *reading) withReceipts(c *query.Call, q query.PeriodRequest, step func(),
	use func(show string, wallMs int64, all receiptsByMonth) error) (err error) {
	var state *fsm.StateView
	var spec *eventspec.Spec
	state, r.at, err = r.node.ReadWithView(r.ctx, c.Shard, c.Stale, func(m *fsm.Machine) { spec = m.Spec(c.Event) })
	if err != nil {
		return err
	}
	defer state.Release()
	if spec == nil {
		return query.NotFound("event", c.Event)
	}
	show := spec.ShowName()
	return use(show, state.WallMs(), func(yield func(holdfast.Period, holdfast.Receipt) bool) {
		if cmp.Or(q.Organization, spec.Organization) != spec.Organization || cmp.Or(q.Show, show) != show {
			return
		}
		from, until := q.Period.Span()
		for receipt := range state.Receipts(c.Event, from.UnixMilli(), until.UnixMilli(), step) {
			month := holdfast.Period(timezone.In(receipt.At.UnixMilli(), receipt.TimeZone).Format(holdfast.MonthLayout))
			if q.Period.Has(month) && !yield(month, receipt) {
				return
			}
		}
	})
}
