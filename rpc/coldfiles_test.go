package rpc

import (
	"testing"

	"github.com/holdfast-db/holdfast/internal/protocol/query"
	"github.com/holdfast-db/holdfast/internal/store/coldstore"
)

func TestReadsOfVisitorsHaveABudgetAndEventPagesNeedNoOrders(t *testing.T) {
	for row, want := range map[*query.Row]coldstore.Read{
		query.Event.Row:      {ByVisitor: true, PublicPart: true},
		query.Watch.Row:      {ByVisitor: true, PublicPart: true},
		query.Image.Row:      {ByVisitor: true, PublicPart: true},
		query.Hold.Row:       {ByVisitor: true},
		query.DrawRecord.Row: {ByVisitor: true},
		query.Report.Row:     {},
	} {
		if got := coldReadOf(&query.Call{Row: row}); got != want {
			t.Errorf("%s: %+v, want %+v", row.Name, got, want)
		}
	}
}
