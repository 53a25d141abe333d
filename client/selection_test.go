package client_test

import (
	"context"
	"errors"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"google.golang.org/grpc"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/office/eventplan"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
	"github.com/holdfast-db/holdfast/internal/testkit/testcluster"
)

func holdOf(event holdfast.EventRef, buyer byte, selections ...client.Selection) client.HoldRequest {
	return client.HoldRequest{Event: event, Buyer: holdfast.BuyerID{buyer}, Selections: selections}
}

func wantInvalid(t *testing.T, err error, field, text string) {
	t.Helper()
	e, ok := errors.AsType[*holdfast.Error](err)
	if !ok || e.Kind != holdfast.Invalid || e.Field != field || !strings.Contains(e.Message, text) {
		t.Errorf("got %v, want an invalid %s with %q", err, field, text)
	}
}

func TestBestWithoutSectionOrTierLooksEverywhere(t *testing.T) {
	cluster := testcluster.New(t, testcluster.Config{})
	spec := hall("evening", 1, 10)
	spec.Sections[1] = eventspec.Section{Name: "balcony", Tier: eventspec.TierOf(1),
		Rows: []eventspec.Row{{Label: "A", First: 1, Seats: 19}}}
	event := cluster.LoadEvent(spec)
	c := cluster.Client()
	h, err := c.Hold(t.Context(), holdOf(event, 1, client.Best{Count: 2}))
	if err != nil || len(h.Seats) != 2 || h.Seats[1] != h.Seats[0]+1 || h.Amount.AmountMinor != 2000 {
		t.Errorf("got %v for %v, %v", h.Seats, h.Amount, err)
	}
}

func TestBestKeepsToItsSectionTierAndRow(t *testing.T) {
	cluster := testcluster.New(t, testcluster.Config{})
	spec := hall("evening", 4, 10)
	spec.Sections[1] = eventspec.Section{Name: "balcony", Tier: eventspec.TierOf(0), Rows: []eventspec.Row{
		{Label: "A", First: 1, Seats: 1}, {Label: "B", First: 1, Seats: 1},
		{Label: "C", First: 1, Seats: 1, Tier: eventspec.TierOf(1)}}}
	event := cluster.LoadEvent(spec)
	c := cluster.Client()
	for i, want := range []struct {
		best  client.Best
		seats []holdfast.SeatIndex // none if the request is refused
	}{
		{client.Best{Count: 1, Tier: "floor"}, []holdfast.SeatIndex{6}},
		{client.Best{Count: 2, Section: "balcony"}, nil},
		{client.Best{Count: 2, Section: "balcony", AllowSplit: true}, []holdfast.SeatIndex{4, 5}},
	} {
		h, err := c.Hold(t.Context(), holdOf(event, byte(1+i), want.best))
		_, refused := errors.AsType[*holdfast.Refusal](err)
		if !slices.Equal(h.Seats, want.seats) ||
			refused != (want.seats == nil) {
			t.Errorf("%+v got %v, %v; got refused = %v; want h.Seats = %+v, refused = %v",
				want.best, h.Seats, err, refused, want.seats, want.seats == nil)
		}
	}
}

func TestZeroValuesAreRefused(t *testing.T) {
	_, event, c := evening(t)
	ctx := t.Context()
	hold := func(r client.HoldRequest) error {
		_, err := c.Hold(ctx, r)
		return err
	}
	wantInvalid(t, hold(holdOf(event, 0, client.Best{Count: 1})), "buyer", "")
	wantInvalid(t, hold(holdOf(event, 1)), "selections", "")
	wantInvalid(t, hold(holdOf(event, 1, nil)), "selections", "")
	wantInvalid(t, hold(holdOf(event, 1, client.Best{})), "count", "")
	wantInvalid(t, hold(holdOf(event, 1, client.General{Count: 257})), "count", "")
	_, err := c.Sell(ctx, client.SellRequest{Event: event, Hold: holdfast.HoldID{1}})
	if !errors.Is(err, holdfast.Invalid) {
		t.Errorf("a sale without a kind: %v, want %v", err, holdfast.Invalid)
	}
}

func TestUnknownNamesListTheValidOnes(t *testing.T) {
	_, event, c := evening(t)
	hold := func(s client.Selection) error {
		_, err := c.Hold(t.Context(), holdOf(event, 1, s))
		return err
	}
	wantInvalid(t, hold(client.Best{Count: 1, Tier: "gold"}), "tier", `"seat", "floor"`)
	wantInvalid(t, hold(client.Best{Count: 1, Section: "pit"}), "section", `"stalls", "floor"`)
	wantInvalid(t, hold(client.General{Count: 1, Section: "stalls"}), "section", `"floor"`)
	wantInvalid(t, hold(client.Seats{"stalls/A/11"}), "seats", "stalls/A/11")
	wantInvalid(t, hold(client.AddOn{Name: "parking", Count: 1}), "add_ons", "none")
	wantInvalid(t, hold(client.Wheelchair{}), "wheelchair", "")
}

// countingClient returns a client, and the number of unary calls that it has made apart from looking for leaders.
func countingClient(cluster *testcluster.Cluster) (*client.Client, *atomic.Int32) {
	reads := new(atomic.Int32)
	count := func(ctx context.Context, method string, q, a any, cc *grpc.ClientConn, invoke grpc.UnaryInvoker,
		opts ...grpc.CallOption) error {
		if !strings.HasSuffix(method, "/Routes") {
			reads.Add(1)
		}
		return invoke(ctx, method, q, a, cc, opts...)
	}
	return cluster.Client(client.WithDialOptions(grpc.WithChainUnaryInterceptor(count))), reads
}

func TestNamesCostOneReadForEachVersionOfTheEvent(t *testing.T) {
	cluster, event, organizer := evening(t)
	c, reads := countingClient(cluster)
	hold := func(buyer byte, wantReads int32) {
		t.Helper()
		_, err := c.Hold(t.Context(), holdOf(event, buyer, client.General{Count: 1, Section: "floor"}))
		if err != nil || reads.Load() != wantReads {
			t.Fatalf("buyer %d: %d reads, want %d; %v", buyer, reads.Load(), wantReads, err)
		}
	}
	hold(1, 1)
	hold(2, 1)
	_, err := eventplan.Put(t.Context(), organizer, hall("evening", 10, 20))
	must(t, err)
	hold(3, 2)
	hold(4, 2)
}

// Another client edits the event, so that the cached names stand for other seats.
func TestNamesFollowEdits(t *testing.T) {
	cluster := testcluster.New(t, testcluster.Config{})
	spec := hall("evening", 10, 10)
	ctx := t.Context()
	seat := func(name string, position uint32) eventspec.Allocation {
		return eventspec.Allocation{Name: name, Spans: []eventspec.Span{{First: position, Last: position}}}
	}
	spec.Allocations = []eventspec.Allocation{seat("press", 0), seat("sponsor", 9)}
	spec.Prices.Types = []eventspec.PriceType{{Name: "adult"}}
	event := cluster.LoadEvent(spec)
	c := cluster.Client()
	organizer := cluster.Client()
	edit := func() {
		t.Helper()
		_, err := eventplan.Put(ctx, organizer, spec)
		must(t, err)
	}
	first := holdOf(event, 1, client.General{Count: 1})
	first.IdempotencyKey = "first"
	held, err := c.Hold(ctx, first)
	must(t, err)

	slices.Reverse(spec.Allocations)
	edit()
	press := holdOf(event, 2, client.Best{Count: 1})
	press.Allocation = "press"
	press.IdempotencyKey = "a key that the outdated try must not use up"
	if h, err := c.Hold(ctx, press); err != nil || !slices.Equal(h.Seats, []holdfast.SeatIndex{0}) {
		t.Errorf("the press got %v, %v, want %+v", h.Seats, err, []holdfast.SeatIndex{0})
	}

	// The client now sends another version of the description, but the request is the same.
	byID := first
	byID.IdempotencyKey = ""
	byID.Buyer = holdfast.BuyerID{3}
	third, err := c.Hold(ctx, byID)
	must(t, err)
	byID.CommandID = holdfast.CommandID(third.ID)
	spec.Prices.Types = append(spec.Prices.Types, eventspec.PriceType{Name: "child", TierMinor: []int64{1000, 400}})
	edit()
	for id, repeat := range map[holdfast.HoldID]client.HoldRequest{held.ID: first, third.ID: byID} {
		if h, err := cluster.Client().Hold(ctx, repeat); err != nil || h.ID != id || !h.Repeated {
			t.Errorf("a repeat after an edit gave %+v, %v; want h.ID = %v, h.Repeated = true", h, err, id)
		}
	}

	// A name that is newer than the cache.
	h, err := c.SetPriceTypes(ctx, client.PriceTypesRequest{Event: event, Buyer: first.Buyer, Hold: held.ID,
		Types: map[holdfast.SeatIndex]string{held.Seats[0]: "child"}})
	if err != nil || h.Amount.AmountMinor != 400 {
		t.Errorf("the child's ticket costs %v, %v, want h.Amount.AmountMinor = 400", h.Amount, err)
	}

	slices.Reverse(spec.Allocations)
	edit()
	h, err = c.Swap(ctx, client.SwapRequest{Event: event, Buyer: byID.Buyer, Hold: third.ID, Allocation: "sponsor",
		Selections: []client.Selection{client.Best{Count: 1}}})
	if err != nil || !slices.Equal(h.Seats, []holdfast.SeatIndex{9}) {
		t.Errorf("the sponsor got %v, %v, want %+v", h.Seats, err, []holdfast.SeatIndex{9})
	}
}

func TestOneTargetMatchesEverythingThatDoesNotExist(t *testing.T) {
	_, event, c := evening(t)
	ctx := t.Context()
	id := holdfast.HoldID{1}
	noEvent := holdfast.EventRef{ID: 99, Shard: event.Shard}
	errOf := func(_ any, err error) error { return err }
	for call, err := range map[string]error{
		"Event by name": errOf(c.Event(ctx, client.Named("none"))),
		"Event by id":   errOf(c.Event(ctx, noEvent)),
		"Hold by index": errOf(c.Hold(ctx, holdOf(noEvent, 1, client.SeatIndexes{1}))),
		"Hold by name":  errOf(c.Hold(ctx, holdOf(noEvent, 1, client.Best{Count: 1}))),
		"PauseSale":     conn.Of(c).Send(ctx, noEvent, &command.SetSale{State: holdfast.SalePaused}),
		"GetHold":       errOf(c.GetHold(ctx, event, id)),
		"Quote":         errOf(c.Quote(ctx, event, id, holdfast.PromoCode{})),
		"Release":       c.Release(ctx, client.HoldRef{Event: event, Buyer: anna, Hold: id}),
		"GetOrder":      errOf(c.GetOrder(ctx, event, id.Order())),
		"ReturnOrder":   c.ReturnOrder(ctx, event, id.Order()),
	} {
		if !errors.Is(err, holdfast.NotFound) {
			t.Errorf("%s returned %v, want %v", call, err, holdfast.NotFound)
		}
	}
}
