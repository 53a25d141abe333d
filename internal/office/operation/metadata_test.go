package operation

import (
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
)

func saleWith(metadata holdfast.Metadata) organizer.SellRequest {
	return organizer.SellRequest{EventAction: organizer.EventAction{Event: "gala"}, Selection: organizer.Selection{Best: 2},
		By: "cash", Name: "Ada", Email: "ada@example.org", Metadata: metadata}
}

func TestMetadataFromTheSaleToTheErasure(t *testing.T) {
	s := newShopOnSale(t)
	sale := saleWith(holdfast.Metadata{"crm": "4711", "channel": "phone, evening"})
	sale.IdempotencyKey = "sale"
	sold := do(s, organizer.Sell, sale)
	s.equal("sold", sold.Metadata, "map[channel:phone, evening crm:4711]")
	feed := organizer.OrderListRequest{EventRef: organizer.EventRef{Event: "gala"}}
	feed.Cursor = do(s, organizer.ListOrderChanges, feed).NextCursor

	update := organizer.MetadataUpdate{OrderAction: organizer.OrderAction{Event: "gala", Order: sold.Code},
		Metadata: holdfast.Metadata{"channel": "", "seat": "aisle"}}
	const changed = "map[crm:4711 seat:aisle]"
	s.equal("changed", do(s, organizer.UpdateMetadata, update).Metadata, changed)
	s.equal("in the feed", do(s, organizer.ListOrderChanges, feed).Items[0].Metadata, changed)
	s.equal("after a repeated sale", do(s, organizer.Sell, sale).Metadata, changed)
	s.equal("exported", do(s, organizer.ExportBuyer, buyerOf(sold)).Items[0].Metadata, changed)
	for _, record := range do(s, organizer.ListEventAudit, organizer.EventListRequest{EventRef: feed.EventRef}).Items {
		if strings.Contains(record.Change, "aisle") {
			t.Errorf("the audit log has a value: %s", record.Change)
		}
	}

	do(s, organizer.EraseBuyer, buyerOf(sold))
	s.equal("erased", do(s, organizer.GetOrder, buyerOf(sold)).Metadata, "map[]")
}

func TestBadMetadataSellsAndChangesNothing(t *testing.T) {
	s := newShopOnSale(t)
	order := organizer.OrderAction{Event: "gala", Order: do(s, organizer.Sell, saleWith(nil)).Order}
	before := s.state()
	for text, bad := range map[string]holdfast.Metadata{
		"1 to 40":     {"": "x"},
		"41 bytes":    {strings.Repeat("k", 41): "x"},
		`without "="`: {"a=b": "x"},
		"501 bytes":   {"k": strings.Repeat("v", 501)},
		"one line":    {"k": "a\x00b"},
	} {
		s.refuses(s.owner, stepOf(organizer.Sell, saleWith(bad)), holdfast.Invalid, text)
		s.refuses(s.owner, stepOf(organizer.UpdateMetadata, organizer.MetadataUpdate{OrderAction: order, Metadata: bad}), holdfast.Invalid, text)
	}
	s.refuses(s.owner, stepOf(organizer.UpdateMetadata, organizer.MetadataUpdate{OrderAction: order}), holdfast.Invalid, "at least one key")
	s.equal("the state", s.state(), before)
}

func TestOnlyTheRequestThatSellsAttachesMetadata(t *testing.T) {
	s := newShopOnSale(t)
	event := client.Named("gala")
	hold := must(s.client.StaffHold(s.Context(), client.StaffHoldRequest{Event: event, Selections: []client.Selection{client.Best{Count: 1}}}))
	sale := client.SellRequest{Event: event, Hold: hold.ID, SaleKind: holdfast.SoldForCash, Amount: hold.Total(),
		Metadata: holdfast.Metadata{"try": "1"}}
	sale.CommandID = holdfast.NewCommandID(hold.LogPosition.Clock.Add(10*time.Second), [10]byte{9: 1}).ForShard(hold.LogPosition.Shard)
	order := must(s.client.Sell(s.Context(), sale))

	sale.CommandID = holdfast.CommandID{}
	sale.Metadata = holdfast.Metadata{"try": "2"}
	must(s.client.Sell(s.Context(), sale))
	sale.SaleKind = holdfast.SoldByCard
	if _, err := s.client.Sell(s.Context(), sale); !errors.Is(err, holdfast.HoldAlreadySold) {
		t.Errorf("another sale of the hold: got %v, want %v", err, holdfast.HoldAlreadySold)
	}
	s.equal("metadata", must(s.client.GetOrder(s.Context(), event, order.ID)).Metadata, "map[try:1]")
}

func TestARefundedTicketHasItsOwnCode(t *testing.T) {
	s := newShopOnSale(t)
	sale := saleWith(nil)
	sale.Selection = organizer.Selection{Seats: []string{"Stalls/A/1", "Stalls/A/2"}}
	order := organizer.OrderAction{Event: "gala", Order: do(s, organizer.Sell, sale).Order}
	do(s, organizer.Refund, organizer.RefundRequest{OrderAction: order, Tickets: []string{"1"}})
	for _, c := range []struct {
		step
		subcode string
	}{
		{stepOf(organizer.Refund, organizer.RefundRequest{OrderAction: order, Tickets: []string{"1"}}), "ticket_refunded"},
		{stepOf(organizer.PreviewRefund, organizer.RefundRequest{OrderAction: order, Tickets: []string{"2", "1"}}), "ticket_refunded"},
		{stepOf(organizer.Reseat, organizer.ReseatRequest{OrderAction: order, Tickets: []string{"1"}, To: []string{"Stalls/B/1"}}), "ticket_refunded"},
		{stepOf(organizer.Refund, organizer.RefundRequest{OrderAction: order, Tickets: []string{"3"}}), ""},
	} {
		err := s.send(s.owner, c.step)
		if e, ok := errors.AsType[*holdfast.Error](err); !ok || e.Kind != holdfast.Invalid || e.Subcode != c.subcode {
			t.Errorf("%s %+v: got %#v, want invalid with the subcode %q", c.row.Name, c.in, err, c.subcode)
		}
	}
	bySeat := organizer.RefundRequest{OrderAction: order, Seats: []string{"Stalls/A/1"}}
	s.refuses(s.owner, stepOf(organizer.Refund, bySeat), holdfast.SeatNotInOrder, "refunded before")
}
