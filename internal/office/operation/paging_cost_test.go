package operation

import (
	"context"
	"fmt"
	"reflect"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/stats"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/organization"
	"github.com/holdfast-db/holdfast/internal/protocol/query"
)

func TestEveryListHasPagesOrFitsOnOne(t *testing.T) {
	itemsMax := map[reflect.Type]int{
		reflect.TypeFor[organizer.AttentionList]():      query.AttentionEventsMax,
		reflect.TypeFor[organizer.BankAccountList]():    organization.BankAccountsMax,
		reflect.TypeFor[organizer.BankTransfers]():      query.OpenTransfersMax,
		reflect.TypeFor[organizer.DateList]():           eventspec.DatesMax,
		reflect.TypeFor[organizer.DeliveryList]():       organization.DeliveriesMax,
		reflect.TypeFor[organizer.History]():            holdfast.HistoryMax,
		reflect.TypeFor[organizer.HolderEmailList]():    holdfast.MessagesPerEventMax,
		reflect.TypeFor[organizer.ImportList]():         query.ImportsMax,
		reflect.TypeFor[organizer.InvitationList]():     organization.InvitationsMax,
		reflect.TypeFor[organizer.NoteList]():           holdfast.NotesPerPurchaseMax,
		reflect.TypeFor[organizer.PaymentAccountList](): 2 * holdfast.PaymentAccountsMax, // its own, and granted ones
		reflect.TypeFor[organizer.RehearsalList]():      organization.RehearsalsKept,
		reflect.TypeFor[organizer.TicketGameList]():     holdfast.GamesMax,
		reflect.TypeFor[organizer.VenueList]():          organization.VenuesMax,
		reflect.TypeFor[organizer.WebhookList]():        organization.WebhooksMax,
	}
	// These have items, but add something up, describe a change, or are one document.
	noLists := []reflect.Type{reflect.TypeFor[organizer.Checks](), reflect.TypeFor[organizer.CodeGroups](),
		reflect.TypeFor[organizer.SeatChangeList](), reflect.TypeFor[organizer.Translations](), reflect.TypeFor[organizer.Review](),
		reflect.TypeFor[organizer.PersonalData](), reflect.TypeFor[organizer.AllocationList](),
		reflect.TypeFor[organizer.VoucherReport](), reflect.TypeFor[organizer.VoucherShopList](), // one shop for each currency
		reflect.TypeFor[organizer.BankImport](), reflect.TypeFor[organizer.BankRefundList]()}
	for _, row := range organizer.All() {
		if row.Response.Kind() != reflect.Struct || slices.Contains(noLists, row.Response) {
			continue
		}
		_, isList := row.Response.FieldByName("Items")
		_, hasPages := row.Response.FieldByName("Paging")
		if limit := itemsMax[row.Response]; isList && !hasPages && (limit == 0 || limit > query.FeedOrdersMax) {
			t.Errorf("%s has no pages, and no limit that fits on one", row.Name)
		}
	}
}

// receivedBytes counts what a client receives from the nodes.
type receivedBytes struct{ atomic.Int64 }

func (*receivedBytes) TagRPC(ctx context.Context, _ *stats.RPCTagInfo) context.Context   { return ctx }
func (*receivedBytes) TagConn(ctx context.Context, _ *stats.ConnTagInfo) context.Context { return ctx }
func (*receivedBytes) HandleConn(context.Context, stats.ConnStats)                       {}

func (c *receivedBytes) HandleRPC(_ context.Context, event stats.RPCStats) {
	if in, ok := event.(*stats.InPayload); ok {
		c.Add(int64(in.Length))
	}
}

// pageWith returns a function that reads a page of two items. request gets the cursor.
func pageWith[In, Out any](s *shop, op organizer.Operation[In, Out], request func(string) In) func(string) (int, string) {
	return func(cursor string) (count int, next string) {
		out := do(s, op, request(cursor))
		if paging := any(&out).(interface{ Page() *organizer.Paging }).Page(); paging.HasMore {
			next = paging.NextCursor
		}
		return reflect.ValueOf(out).FieldByName("Items").Len(), next
	}
}

func TestAPageCostsTheSameInALongList(t *testing.T) {
	const many = 60
	s := newShop(t)
	var received receivedBytes
	s.owner = s.frontend("acme", client.WithDialOptions(grpc.WithStatsHandler(&received)))
	ticket := s.sellTo("gala", "Meier")[0].Code + "-1"
	gala := organizer.EventRef{Event: "gala"}
	ofEvent := func(cursor string) organizer.EventListRequest {
		return organizer.EventListRequest{EventRef: gala, Cursor: cursor, Limit: 2}
	}
	ofOrganization := func(cursor string) organizer.ListRequest { return organizer.ListRequest{Cursor: cursor, Limit: 2} }
	lists := map[string]func(cursor string) (count int, next string){
		"codes":           pageWith(s, organizer.ListCodes, ofEvent),
		"an event's log":  pageWith(s, organizer.ListEventAudit, ofEvent),
		"the owners' log": pageWith(s, organizer.ListAudit, ofOrganization),
		"API keys":        pageWith(s, organizer.ListAPIKeys, ofOrganization),
		"scans": pageWith(s, organizer.ListScans, func(cursor string) organizer.ScansRequest {
			return organizer.ScansRequest{EventRef: gala, Cursor: cursor, Limit: 2}
		}),
	}
	added := 0
	mostExpensivePage := func(items int) map[string]int64 {
		for ; added < items; added++ {
			s.cluster.SetWall(s.cluster.Wall().Add(time.Second))
			do(s, organizer.PutCodes, organizer.CodesRequest{EventRef: gala, Codes: []string{fmt.Sprint("PRESALE-", added)}})
			do(s, organizer.CreateAPIKey, organizer.APIKeyRequest{Name: fmt.Sprint("key-", added), Role: holdfast.RoleViewer})
			do(s, organizer.ScanTicket, organizer.ScanRequest{EventAction: organizer.EventAction{Event: "gala"},
				Ticket: ticket, Door: "North"})
		}
		mostExpensive := map[string]int64{}
		for name, page := range lists {
			listed := 0
			for cursor, more := "", true; more; more = cursor != "" {
				before := received.Load()
				var count int
				count, cursor = page(cursor)
				listed += count
				mostExpensive[name] = max(mostExpensive[name], received.Load()-before)
			}
			if listed < items || listed > items+4 { // the logs begin with other changes
				t.Errorf("the pages of %s have %d items, want %d", name, listed, items)
			}
		}
		return mostExpensive
	}
	short := mostExpensivePage(6)
	for name, bytes := range mostExpensivePage(many) {
		if bytes == 0 || bytes > short[name]*5/4 {
			t.Errorf("a page of %s takes %d bytes from the nodes, and %d in a short list", name, bytes, short[name])
		}
	}
}
