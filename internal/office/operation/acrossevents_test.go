package operation

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"google.golang.org/grpc"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/client/admin"
	"github.com/holdfast-db/holdfast/client/email"
	"github.com/holdfast-db/holdfast/client/eventfile"
	"github.com/holdfast-db/holdfast/client/organizer"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/query"
	"github.com/holdfast-db/holdfast/internal/store/person"
	"github.com/holdfast-db/holdfast/internal/testkit/testcluster"
	"github.com/holdfast-db/holdfast/rpc/api"
)

// watchedShop is a shop of two shards, which notes the events that its owner's frontend reads.
type watchedShop struct {
	*shop
	mu   sync.Mutex
	read map[uint32]bool
}

func newWatchedShop(t *testing.T) *watchedShop {
	s := &watchedShop{shop: &shop{T: t, cluster: testcluster.New(t, testcluster.Config{Shards: 2})}, read: map[uint32]bool{}}
	s.client = s.cluster.Client()
	s.vault = person.NewVault(person.RandomMasterKeys(), person.StoreOf(s.client))
	s.owner = s.frontend("acme", client.WithDialOptions(grpc.WithChainUnaryInterceptor(s.note)))
	return s
}

type callKey struct{}

// Context marks the test's own calls.
func (s *shop) Context() context.Context { return context.WithValue(s.T.Context(), callKey{}, true) }

func (s *watchedShop) note(ctx context.Context, method string, request, reply any, cc *grpc.ClientConn,
	invoke grpc.UnaryInvoker, opts ...grpc.CallOption) error {
	isOfCall := ctx.Value(callKey{}) != nil // the search index also reads in the background
	if r, ok := request.(*api.ReadRequest); ok && isOfCall && (r.GetEvent() != 0 || r.GetRead() == query.Events.Row.Name) {
		s.mu.Lock()
		s.read[r.GetEvent()] = true
		s.mu.Unlock()
	}
	return invoke(ctx, method, request, reply, cc, opts...)
}

// reads fails unless call reads exactly these events. The list of all events counts as event 0.
func (s *watchedShop) reads(what string, call func(), want ...uint32) {
	s.Helper()
	s.mu.Lock()
	clear(s.read)
	s.mu.Unlock()
	call()
	s.mu.Lock()
	defer s.mu.Unlock()
	if got := slices.Sorted(maps.Keys(s.read)); !slices.Equal(got, want) {
		s.Errorf("%s reads the events %v, want %v", what, got, want)
	}
}

// finish closes the sale of an event that has no date, and returns it.
func (s *shop) finish(name string) holdfast.EventRef {
	do(s, organizer.CloseSale, organizer.EventAction{Event: name})
	e, err := s.client.Event(s.Context(), client.Named(name))
	s.must(err)
	return e.EventRef
}

// sellUndated is sellTo for an event that can be offloaded once its sale is closed: it has no date, and owes no emails.
func (s *shop) sellUndated(event string, names ...string) []organizer.Order {
	return s.sellUndatedOf("acme", event, names...)
}

// sellUndatedOf is sellUndated while the shop's owner is of another organization.
func (s *shop) sellUndatedOf(organization, event string, names ...string) (orders []organizer.Order) {
	file := strings.NewReplacer("name: gala", "name: "+event, "starts: 2091-05-02 21:00\n", "").Replace(galaFile)
	parsed, err := eventfile.Parse(event+".yaml", []byte(file))
	s.must(err)
	parsed.Spec.Organization = organization
	s.cluster.LoadEvent(parsed.Spec) // organizers cannot publish an event without a date
	for _, name := range names {
		orders = append(orders, do(s, organizer.Sell, organizer.SellRequest{
			EventAction: organizer.EventAction{Event: event}, By: "cash", Selection: organizer.Selection{Best: 1},
			Name: name, Email: strings.ToLower(name) + "@example.org"}))
	}
	s.sendEmails(event)
	return orders
}

// sendEmails reports the emails that an event owes as sent, so that it can be offloaded.
func (s *shop) sendEmails(event string) {
	for effect, err := range s.client.Effects(s.Context(), client.Named(event)) {
		s.must(err)
		s.must(s.client.ReportEffect(s.Context(), client.EffectReport{Effect: effect.ID, Event: client.Named(event),
			Result: holdfast.EffectDone, Amount: holdfast.Money{Currency: "eur"}}))
	}
}

func TestReadsAcrossEventsTouchOnlyTheEventsOfTheirAnswer(t *testing.T) {
	s := newWatchedShop(t)
	s.cluster.SetWall(time.Date(2090, 1, 31, 22, 50, 0, 0, time.UTC)) // ten minutes before February in Berlin
	old := s.sellUndated("january", "Meier", "Lopez")
	s.cluster.SetWall(time.Date(2090, 1, 31, 23, 1, 0, 0, time.UTC))
	s.sellUndated("february", "Rossi")
	s.sellUndated("encore", "Meier")
	acme := s.owner
	s.owner = s.frontend("rival")
	s.sellUndatedOf("rival", "rave", "Meier")
	s.owner = acme

	for _, step := range []func(){
		func() {},
		func() {
			event := s.finish("january")
			_, err := admin.Of(s.client).MigrateEvent(t.Context(), event, 3-event.Shard)
			s.must(err)
		},
		func() { s.must(admin.Of(s.client).OffloadEvent(t.Context(), client.Named("january"))) },
	} {
		step()
		s.reads("the ledger", func() {
			got := ""
			for _, month := range do(s.shop, organizer.GetLedger, organizer.LedgerRequest{Period: "2090"}).Months {
				for _, total := range month.Totals {
					got += fmt.Sprint(month.Month, " ", total.GrossMinor, ";")
				}
			}
			if got != "2090-01 4000;2090-02 4000;" {
				t.Errorf("the ledger has %s, want %q", got, "2090-01 4000;2090-02 4000;")
			}
		})
		s.reads("the sales of a week", func() {
			week := do(s.shop, organizer.GetDailySales, organizer.DailySalesRequest{From: "2090-01-30"})
			if got := fmt.Sprint(week); got != "{[{2090-01-31 true eur  2 2 0 4000 0 4000} "+
				"{2090-02-01 true eur  2 2 0 4000 0 4000}] [{ true eur  4 4 0 8000 0 8000}]}" {
				t.Errorf("the week has %s", got)
			}
		})
		for day, events := range map[string][]uint32{"2090-01-30": nil, "2090-01-31": {1}, "2090-02-01": {2, 3}} {
			s.reads("the cash report of "+day, func() {
				do(s.shop, organizer.GetCashReport, organizer.CashReportRequest{Day: day})
			}, events...)
		}
		find := func(text, want string, events ...uint32) {
			s.reads("a search for "+text, func() { s.finds(organizer.FindRequest{Query: text}, want) }, events...)
		}
		find("meier@example.org", "encore:Meier january:Meier", 1, 3)
		find(old[1].Code, "january:Lopez", 1)
		find(old[1].Order, "january:Lopez", 1)
		find(holdfast.OrderID{1}.String(), "")
	}
	s.reads("a search for an unknown address", func() {
		s.finds(organizer.FindRequest{Query: "nobody@nowhere.test"}, "more")
	}, 2, 3)
}

func TestErasureTakesAnOrderOutOfTheIndexOfAddresses(t *testing.T) {
	s := newShop(t)
	id, err := holdfast.ParseOrderID(s.sellUndated("gala", "Meier")[0].Order)
	s.must(err)
	event := s.finish("gala")
	s.must(admin.Of(s.client).OffloadEvent(t.Context(), event))
	for _, want := range []int{1, 0} {
		events, err := s.vault.EventsOf(t.Context(), s.client, email.MustParse("meier@example.org"), query.EventsRequest{})
		s.must(err)
		order, err := s.client.GetOrder(t.Context(), event, id)
		s.must(err)
		if len(events) != want || (order.EmailHash != holdfast.EmailHash{}) != (want == 1) {
			t.Errorf("the address leads to %v, want %d events; the order has %s", events, want, order.EmailHash)
		}
		s.must(person.StoreOf(s.client).ErasePerson(t.Context(), event, id.Hold()))
	}
}

func TestTheOrganizationsFeedMissesNothing(t *testing.T) {
	s := newWatchedShop(t)
	cursor := ""
	feeds := func(want string) {
		t.Helper()
		var got []string
		for more := true; more; {
			page := do(s.shop, organizer.ListAllOrderChanges, organizer.FeedRequest{Cursor: cursor, Limit: 2})
			for _, o := range page.Items {
				got = append(got, o.Name+":"+o.State)
			}
			cursor = page.NextCursor
			more = page.HasMore
		}
		slices.Sort(got) // the shards may have changed orders in the same millisecond
		if strings.Join(got, " ") != want {
			t.Errorf("the feed has %q, want %q", got, want)
		}
	}
	refund := func(o organizer.Order) {
		do(s.shop, organizer.Refund, organizer.RefundRequest{All: true, ManualReference: "cash",
			OrderAction: organizer.OrderAction{Event: o.EventName, Order: o.Order}})
	}
	feeds("")
	first := s.sellUndated("first", "A", "B")
	s.must(admin.Of(s.client).OffloadEvent(t.Context(), s.finish("first")))
	second := s.sellUndated("second", "C", "D")
	feeds("A:paid B:paid C:paid D:paid")
	s.reads("a feed without news", func() { feeds("") })

	refund(first[1]) // reloads the event
	s.reads("a feed with one change", func() { feeds("B:refunded") }, 1)

	// The reader has not seen this change, and is past its number on the shard to which the event then migrates.
	refund(second[0])
	s.cluster.SetWall(s.cluster.Wall().Add(time.Minute))
	refund(first[0])
	ahead, err := parseFeedCursor(do(s.shop, organizer.ListAllOrderChanges, organizer.FeedRequest{Cursor: cursor}).NextCursor,
		"acme")
	s.must(err)
	migrated := s.finish("second")
	behind, err := parseFeedCursor(cursor, "acme")
	s.must(err)
	ahead.Places[migrated.Shard-1] = behind.Places[migrated.Shard-1]
	cursor = ahead.String()
	_, err = admin.Of(s.client).MigrateEvent(t.Context(), migrated, 3-migrated.Shard)
	s.must(err)
	feeds("C:refunded")

	// A new reader gets each order once, wherever its event is and was when it changed.
	refund(second[1])
	s.sendEmails("second")
	feeds("D:refunded")
	for _, step := range []func(){
		func() {},
		func() {
			_, err = admin.Of(s.client).MigrateEvent(t.Context(), client.Named("second"), migrated.Shard)
			s.must(err)
		},
		func() { s.must(admin.Of(s.client).OffloadEvent(t.Context(), client.Named("second"))) },
	} {
		step()
		feeds("")
		cursor = ""
		feeds("A:refunded B:refunded C:refunded D:refunded")
	}

	s.cluster.SetWall(s.cluster.Wall().Add(time.Minute))
	since := organizer.FeedRequest{Since: s.cluster.Wall().Format(time.RFC3339)}
	cursor = do(s.shop, organizer.ListAllOrderChanges, since).NextCursor
	s.sellUndated("third", "E")
	feeds("E:paid")

	s.owner = s.frontend("rival")
	for _, bad := range []string{cursor, "evt_1.17", "AA"} {
		_, err := organizer.ListAllOrderChanges.Call(t.Context(), s.owner, organizer.FeedRequest{Cursor: bad})
		if !errors.Is(err, errCursor) {
			t.Errorf("the cursor %s: %v, want %v", bad, err, errCursor)
		}
	}
	cursor = ""
	feeds("")
}
