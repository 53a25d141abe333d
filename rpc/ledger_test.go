package rpc_test

import (
	"reflect"
	"testing"
	"time"

	"github.com/holdfast-db/holdfast/client/admin"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/office/report"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
	"github.com/holdfast-db/holdfast/internal/protocol/query"
)

func TestReceiptsGoOnAfterAMigrationAndAnOffload(t *testing.T) {
	inCluster(t, 1, 2, func(t *testing.T, s *served) {
		c := s.client()
		ctx := t.Context()
		event, orders := soldAndClosed(t, s, c, "acme")
		soldAndClosed(t, s, c, "other")
		year := query.PeriodRequest{Period: holdfast.Period(time.Now().UTC().Format("2006")), Organization: "acme"}
		list := func() (all []holdfast.Receipt) {
			for r, err := range report.Receipts(ctx, c, year) {
				must(t, err)
				all = append(all, r)
			}
			return all
		}
		before := list()

		event, err := admin.Of(c).MigrateEvent(ctx, event, 3-event.Shard)
		must(t, err)
		must(t, admin.Of(c).OffloadEvent(ctx, event))
		time.Sleep(2 * time.Second)
		if got := list(); len(got) != 2 || !reflect.DeepEqual(got, before) {
			t.Errorf("the receipts were %+v, and are %+v; want len(got) = 2, the result = %+v", before, got, before)
		}
		_, err = conn.Of(c).Submit(ctx, event, &command.Refund{Order: orders[0].ID, Reason: holdfast.RefundBuyer, ManualReference: "cash"})
		must(t, err)
		if got := list(); len(got) != 3 || got[2].Number != "E1-000003" || got[2].Corrects != "E1-000001" {
			t.Errorf("after a refund, the documents are %+v; want len(got) = 3, got[2].Number = %q, got[2].Corrects = %q",
				got, "E1-000003", "E1-000001")
		}
		ledger, err := report.Ledger(ctx, c, year)
		must(t, err)
		byMethod := map[string][2]int64{}
		for _, row := range ledger.Totals {
			byMethod[row.By] = [2]int64{row.SalesMinor, row.CreditsMinor}
		}
		// A payout with only a reference is a bank transfer.
		want := map[string][2]int64{"invoice": {5000, 0}, "transfer": {0, -2500}}
		if len(ledger.Totals) != len(want) || !reflect.DeepEqual(byMethod, want) {
			t.Errorf("the ledger is %+v; want the sales and credits %v", ledger, want)
		}
	})
}
