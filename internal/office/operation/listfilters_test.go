package operation

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/process/parallel"
	"github.com/holdfast-db/holdfast/internal/protocol/query"
)

// pagesOf follows a list of gala's orders to its end. It returns their metadata "n", and the number of pages.
func (s *shop) pagesOf(list organizer.Operation[organizer.OrderListRequest, organizer.OrderList], filter organizer.OrderFilter,
	limit int) (numbers []string, pages int) {
	s.Helper()
	in := organizer.OrderListRequest{EventRef: organizer.EventRef{Event: "gala"}, OrderFilter: filter, Limit: limit}
	for more := true; more && pages < 20; pages++ {
		page := do(s, list, in)
		for _, o := range page.Items {
			numbers = append(numbers, o.Metadata["n"])
		}
		more = page.HasMore
		in.Cursor = page.NextCursor
	}
	return numbers, pages
}

func TestOrdersByStatusTimeAndMetadata(t *testing.T) {
	s := newShopOnSale(t)
	var soldAt []string
	for n, by := range []string{"cash", "invoice", "cash", "invoice", "invoice", "cash"} {
		sale := saleWith(holdfast.Metadata{"n": fmt.Sprint(n), "by": by, by: "yes"})
		sale.By = by
		sold := do(s, organizer.Sell, sale)
		soldAt = append(soldAt, sold.SoldAt)
		s.cluster.Advance(time.Second)
		if n == 2 {
			do(s, organizer.Refund, organizer.RefundRequest{OrderAction: organizer.OrderAction{Event: "gala", Order: sold.Order}, All: true, By: "cash"})
		}
	}
	for filter, want := range map[organizer.OrderFilter]string{
		{}:                       "[0 1 2 3 4 5]",
		{Status: "paid"}:         "[0 5]",
		{Status: "invoice_open"}: "[1 3 4]",
		{Status: "refunded"}:     "[2]",
		{Status: "disputed"}:     "[]",
		{SoldFrom: soldAt[4]}:    "[4 5]",
		{SoldBefore: soldAt[2]}:  "[0 1]",
		{Metadata: "by=cash"}:    "[0 2 5]",
		{Metadata: "invoice"}:    "[1 3 4]",
		{Metadata: "by=invoice", SoldFrom: soldAt[2], SoldBefore: soldAt[4], Status: "invoice_open"}: "[3]",
	} {
		for _, limit := range []int{1, 2, 0} {
			listed, _ := s.pagesOf(organizer.ListOrders, filter, limit)
			s.equal(fmt.Sprintf("%+v by %d", filter, limit), listed, want)
			changed, _ := s.pagesOf(organizer.ListOrderChanges, filter, limit)
			s.equal(fmt.Sprintf("the feed of %+v by %d", filter, limit), slices.Sorted(slices.Values(changed)), want)
		}
		var lines strings.Builder
		s.must(do(s, organizer.ExportOrders, organizer.OrderExport{EventRef: organizer.EventRef{Event: "gala"}, OrderFilter: filter}).Write(&lines))
		s.equal(fmt.Sprintf("exported orders of %+v", filter), strings.Count(lines.String(), "\n"),
			fmt.Sprint(len(strings.Fields(strings.Trim(want, "[]")))))
	}
	for filter, text := range map[organizer.OrderFilter]string{
		{Status: "payed"}:                            "status: it must be one of",
		{SoldFrom: "2027-03-01"}:                     "sold_from: give a time",
		{SoldFrom: soldAt[1], SoldBefore: soldAt[0]}: "sold_before: it is earlier",
		{Metadata: "by="}:                            "metadata: give a value",
		{Metadata: "=cash"}:                          "metadata: a key",
	} {
		in := organizer.OrderListRequest{EventRef: organizer.EventRef{Event: "gala"}, OrderFilter: filter}
		s.refuses(s.owner, stepOf(organizer.ListOrders, in), holdfast.Invalid, text)
	}
}

func TestAPageComparesALimitedNumberOfOrders(t *testing.T) {
	s := newShop(t)
	do(s, organizer.CreateEvent, organizer.EventFile{File: strings.Replace(galaFile, `rows: "A-C x 12"`, "capacity: 6000", 1)})
	do(s, organizer.OpenSale, organizer.EventAction{Event: "gala"})
	event := must(s.client.Event(s.Context(), client.Named("gala"))).EventRef
	sell := func(metadata holdfast.Metadata) error {
		h, err := s.client.StaffHold(s.Context(), client.StaffHoldRequest{Event: event, Selections: []client.Selection{client.General{Count: 1}}})
		if err == nil {
			_, err = s.client.Sell(s.Context(), client.SellRequest{Event: event, Hold: h.ID, SaleKind: holdfast.SoldForCash,
				Amount: h.Total(), Metadata: metadata})
		}
		return err
	}
	s.must(parallel.Each(query.FilteredOrdersMax, func(int) error { return sell(nil) }))
	s.cluster.Advance(time.Second)
	s.must(sell(holdfast.Metadata{"n": "last"}))

	for _, list := range []organizer.Operation[organizer.OrderListRequest, organizer.OrderList]{organizer.ListOrders, organizer.ListOrderChanges} {
		s.equal(list.Row.Name, fmt.Sprint(s.pagesOf(list, organizer.OrderFilter{Metadata: "n"}, 0)), "[last] 2")
	}
	last := do(s, organizer.FindOrders, organizer.FindRequest{Event: "gala", Limit: 1}).Items[0]
	s.equal("by time", fmt.Sprint(s.pagesOf(organizer.ListOrders, organizer.OrderFilter{SoldFrom: last.SoldAt}, 0)), "[last] 1")
}

func TestEventsByStatusAndTime(t *testing.T) {
	s := newShop(t)
	s.openDate("june", "2091-06-02")
	s.openDate("april", "2091-04-02")
	s.openDate("july", "2091-07-02")
	s.cancel("july")
	do(s, organizer.CreateEvent, organizer.EventFile{File: galaFile}) // in May
	s.sellUndated("undated")
	const may, july = "2091-05-01T00:00:00Z", "2091-07-01T00:00:00+02:00"
	for in, want := range map[organizer.EventsRequest]string{
		{Status: "draft"}:                        "[gala]",
		{Status: "published"}:                    "[june april undated]",
		{Status: "published", NewestFirst: true}: "[undated april june]",
		{Status: "finished"}:                     "[july]",
		{From: may}:                              "[gala june july undated]",
		{Before: july}:                           "[april gala june]",
		{From: may, Before: july}:                "[gala june]",
		{Before: july, Status: "published"}:      "[april june]",
		{Search: "JU"}:                           "[june july]",
	} {
		var names []string
		in.Limit = 1
		for more := true; more && len(names) < 10; {
			page := do(s, organizer.ListEvents, in)
			for _, e := range page.Items {
				names = append(names, e.Name)
			}
			more = page.HasMore
			in.Cursor = page.NextCursor
		}
		s.equal(fmt.Sprintf("%+v", in), names, want)
	}
	gala := do(s, organizer.ListEvents, organizer.EventsRequest{Name: "gala"}).Items[0]
	s.equal("gala", []any{gala.Status, gala.StartsAt, gala.TimeZone}, "[draft 2091-05-02 19:00:00 +0000 UTC Europe/Berlin]")

	for in, text := range map[organizer.EventsRequest]string{
		{Status: "open"}:                  "status: it must be draft",
		{Before: "soon"}:                  "before: give a time",
		{From: july, Before: may}:         "before: it is earlier",
		{From: may, NewestFirst: true}:    "newest_first",
		{From: may, Cursor: "0000000001"}: "cursor",
	} {
		s.refuses(s.owner, stepOf(organizer.ListEvents, in), holdfast.Invalid, text)
	}
}
