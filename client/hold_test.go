package client_test

import (
	"context"
	"errors"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/fsm"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
	"github.com/holdfast-db/holdfast/internal/testkit/testcluster"
)

// hall is an event with one row of seats at 25 eur and a floor for general admission at 10 eur.
func hall(name string, seats, capacity int) eventspec.Spec {
	return eventspec.Spec{Name: name, Title: "An evening", Currency: "eur",
		Tiers: []eventspec.Tier{{Name: "seat", PriceMinor: 2500}, {Name: "floor", PriceMinor: 1000}},
		Sections: []eventspec.Section{
			{
				Name: "stalls",
				Tier: eventspec.TierOf(0),
				Rows: []eventspec.Row{{Label: "A", First: 1, Seats: uint16(seats)}},
			},
			{Name: "floor", Tier: eventspec.TierOf(1), Capacity: uint32(capacity)},
		},
		HoldRules: eventspec.HoldRules{SkipCoolDown: true},
	}
}

// evening starts a cluster in which the event "evening" is on sale, with ten seats and ten tickets on the floor.
func evening(t *testing.T) (*testcluster.Cluster, holdfast.EventRef, *client.Client) {
	return eveningOn(t, 1)
}

// eveningOn is evening on a cluster with the given number of nodes.
func eveningOn(t *testing.T, members int) (*testcluster.Cluster, holdfast.EventRef, *client.Client) {
	cluster := testcluster.New(t, testcluster.Config{Members: members})
	return cluster, cluster.LoadEvent(hall("evening", 10, 10)), cluster.Client()
}

func wantSeats(seats ...holdfast.SeatIndex) []client.Selection {
	return []client.Selection{client.SeatIndexes(seats)}
}

func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

var (
	anna = holdfast.BuyerID{1}
	bert = holdfast.BuyerID{2}
)

func hold(
	t *testing.T, c *client.Client, event holdfast.EventRef, buyer holdfast.BuyerID, seats ...holdfast.SeatIndex,
) holdfast.Hold {
	t.Helper()
	h, err := c.Hold(t.Context(), client.HoldRequest{Event: event, Buyer: buyer, Selections: wantSeats(seats...)})
	must(t, err)
	return h
}

func TestHoldIsPaidAndSold(t *testing.T) {
	_, event, c := evening(t)
	ctx := t.Context()

	h := hold(t, c, client.Named("evening"), anna, 3, 4)
	if h.Amount != (holdfast.Money{AmountMinor: 5000, Currency: "eur"}) || len(h.Seats) != 2 ||
		h.Remaining != 5*time.Minute ||
		h.State != holdfast.HoldHeld {
		t.Errorf("the hold is %+v; want h.Amount = %+v, len(h.Seats) = 2, h.Remaining = %v, h.State = %v",
			h, holdfast.Money{AmountMinor: 5000, Currency: "eur"}, 5*time.Minute, holdfast.HoldHeld)
	}
	h, err := c.Swap(ctx, client.SwapRequest{Event: event, Buyer: anna, Hold: h.ID, Selections: wantSeats(4, 5)})
	if err != nil || h.Seats[1] != 5 {
		t.Fatalf("Swap returned %+v, %v, want h.Seats[1] = 5", h, err)
	}
	ref := client.HoldRef{Event: event, Buyer: anna, Hold: h.ID}
	if h, err = c.Extend(ctx, ref); err != nil || h.Remaining != 7*time.Minute {
		t.Fatalf("Extend returned %+v, %v, want h.Remaining = %v", h, err, 7*time.Minute)
	}
	h, err = c.BeginPayment(ctx, client.PaymentRequest{
		Event:   event,
		Buyer:   anna,
		Hold:    h.ID,
		Attempt: 1,
		Amount:  h.Amount,
	})
	if err != nil ||
		h.Attempt != 1 {
		t.Fatalf("BeginPayment returned %+v, %v, want h.Attempt = 1", h, err)
	}
	read, err := c.GetHold(ctx, event, h.ID)
	if err != nil || read.State != holdfast.HoldPaying || !read.Extended || read.Buyer != anna {
		t.Errorf("reading the hold returned %+v, %v; want read.State = %v, read.Extended = true, read.Buyer = %v",
			read, err, holdfast.HoldPaying, anna)
	}
	sale := client.SellRequest{
		Event:    event,
		Hold:     h.ID,
		SaleKind: holdfast.SoldByPayment,
		Attempt:  1,
		Amount:   holdfast.Money{AmountMinor: 5000, Currency: "eur"},
		Payment:  "pi_1",
	}
	for range 2 { // repeating the sale must return the same order
		o, err := c.Sell(ctx, sale)
		if err != nil || o.ID != h.ID.Order() {
			t.Fatalf("Sell returned %+v, %v", o, err)
		}
	}
	o, err := c.GetOrder(ctx, event, h.ID.Order())
	if err != nil || o.Payment != "pi_1" || o.Buyer != anna || len(o.Seats) != 2 {
		t.Errorf("reading the order returned %+v, %v; want o.Payment = %q, o.Buyer = %v, len(o.Seats) = 2",
			o, err, "pi_1", anna)
	}
	n := 0
	for o, err := range c.Orders(ctx, event) {
		n++
		if err != nil || o.ID != h.ID.Order() {
			t.Errorf("an order in the list: %+v, %v", o, err)
		}
	}
	if n != 1 {
		t.Errorf("%d orders, want 1", n)
	}
}

func TestRefusalHasReasonAndDetails(t *testing.T) {
	cluster, event, c := evening(t)
	first := hold(t, c, event, anna, 3)

	_, err := c.Hold(t.Context(), client.HoldRequest{Event: event, Buyer: bert, Selections: wantSeats(3)})
	var no *holdfast.Refusal
	if !errors.Is(err, holdfast.SeatHeld) || !errors.As(err, &no) || len(no.Unavailable) != 1 ||
		no.Unavailable[0] != 3 ||
		len(no.Alternatives) != 1 {
		t.Errorf("holding a taken seat returned %+v", err)
	}
	_, err = c.Hold(t.Context(), client.HoldRequest{Event: event, Buyer: anna, Selections: wantSeats(5)})
	if !errors.Is(err, holdfast.BuyerHasHold) || !errors.As(err, &no) || no.Hold != first.ID {
		t.Errorf("a second hold returned %+v", err)
	}

	cluster.Advance(5 * time.Minute)
	if _, err := c.GetHold(t.Context(), event, first.ID); !errors.Is(err, holdfast.HoldExpired) {
		t.Errorf("reading an expired hold returned %v, want %v", err, holdfast.HoldExpired)
	}
	if _, err := c.GetHold(t.Context(), event, holdfast.HoldID{9}); !errors.Is(err, holdfast.NotFound) {
		t.Errorf("reading a hold that never existed returned %v, want %v", err, holdfast.NotFound)
	}
}

func TestUnknownOutcomeIsFoundWithSameID(t *testing.T) {
	cluster, event, c := evening(t)
	hold(t, c, event, bert, 9) // open the stream to the leader before injecting faults

	cluster.DropReply(1)
	h := hold(t, c, event, anna, 3)
	if !h.Repeated {
		t.Errorf("the hold %+v was created by the attempt whose answer was lost, but Repeated is false", h)
	}

	// Cancel the call before it is answered. Retrying with the command id from the error must then return the result.
	cluster.Stall(1)
	ctx, cancel := context.WithCancel(t.Context())
	go func() {
		cluster.AwaitStalled()
		cancel()
	}()
	_, err := c.Hold(ctx, client.HoldRequest{Event: event, Buyer: holdfast.BuyerID{3}, Selections: wantSeats(5)})
	var unknown *holdfast.Error
	if !errors.Is(err, holdfast.Unknown) || !errors.As(err, &unknown) || unknown.Command == (holdfast.CommandID{}) {
		t.Fatalf("without an answer the error is %v", err)
	}
	h, err = c.Hold(t.Context(), client.HoldRequest{
		CommandID:  unknown.Command,
		Event:      event,
		Buyer:      holdfast.BuyerID{3},
		Selections: wantSeats(5),
	})
	if err != nil || h.ID != holdfast.HoldID(unknown.Command) {
		t.Errorf("the repeat returned %+v, %v", h, err)
	}
}

// If the outcome of the first try is unknown, and the retry is refused because the command id has expired, the client
// must still report the outcome as unknown: the first try may have been executed.
func TestUnknownOutcomeStaysUnknownAfterIDExpired(t *testing.T) {
	cluster, event, c := eveningOn(t, 3)
	h := hold(t, c, event, bert, 9)

	// Let the command's id expire while the first try waits for an answer that never comes.
	cluster.Stall(1)
	go func() {
		cluster.AwaitStalled()
		cluster.Advance(2 * time.Minute)
		cluster.StepDown()
		_, _ = c.GetHold(t.Context(), event, h.ID) // makes the client follow the new leader
	}()
	_, err := c.Hold(t.Context(), client.HoldRequest{Event: event, Buyer: anna, Selections: wantSeats(3)})
	if !errors.Is(err, holdfast.Unknown) || errors.Is(err, holdfast.CommandExpired) {
		t.Errorf("an expired id after an unknown attempt returned %v; want err = %v, err not %v",
			err, holdfast.Unknown, holdfast.CommandExpired)
	}
	if _, err := c.GetHold(t.Context(), event, h.ID); err != nil {
		t.Error(err)
	}
}

// A retry with an expired command id is refused even if the first attempt was executed. The error message must
// therefore not claim that nothing happened.
func TestLateRepeatDoesNotClaimThatNothingHappened(t *testing.T) {
	cluster, event, c := evening(t)
	h := hold(t, c, event, bert, 9)
	cluster.Advance(2 * time.Minute)
	_, err := c.Hold(t.Context(), client.HoldRequest{
		CommandID:  holdfast.CommandID(h.ID),
		Event:      event,
		Buyer:      bert,
		Selections: wantSeats(9),
	})
	if !errors.Is(err, holdfast.CommandExpired) ||
		!strings.Contains(err.Error(), "an earlier attempt may have been executed") {
		t.Errorf("after the id's validity the repeat returned %v; want err = %v, err to contain %q",
			err, holdfast.CommandExpired, "an earlier attempt may have been executed")
	}
}

func TestExpiredIDIsReplacedOnce(t *testing.T) {
	cluster, event, c := evening(t)
	hold(t, c, event, bert, 9)
	cluster.Advance(2 * time.Minute)
	if h := hold(t, c, event, anna, 3); h.Repeated {
		t.Errorf("the hold %+v has Repeated set", h)
	}
	cluster.Advance(2 * time.Minute)
	results, err := conn.Of(c).SubmitBatch(t.Context(), event, []command.Command{&command.Hold{Buyer: holdfast.BuyerID{3}, Selections: []command.SeatSelection{{Kind: command.SelectSeats, Seats: []holdfast.SeatIndex{5}}}}}, nil)
	if err != nil || results[0].Outcome != holdfast.OK {
		t.Errorf("a batch returned %+v, %v, want results[0].Outcome = %v", results, err, holdfast.OK)
	}
}

func TestClientFollowsLeader(t *testing.T) {
	cluster, event, c := eveningOn(t, 3)
	for seat := range holdfast.SeatIndex(7) {
		cluster.StepDown()
		hold(t, c, event, holdfast.BuyerID{7, byte(seat)}, seat)
	}
	// These NotLeader errors do not name the new leader, so the client has to look it up.
	cluster.StepDown()
	cluster.FailNext(&holdfast.Error{Kind: holdfast.NotLeader}, 3)
	hold(t, c, event, anna, 8)
	// Reads must also find the new leader.
	cluster.StepDown()
	if e, err := c.Event(t.Context(), event); err != nil || e.Total.Held != 8 {
		t.Errorf("reading the event returned %+v, %v, want e.Total.Held = 8", e, err)
	}
}

// A leader behind a network partition never answers. The client must stop waiting for it, and find the new leader
// by asking the other nodes.
func TestClientLeavesSilentLeader(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		cluster, event, c := eveningOn(t, 3)
		hold(t, c, event, bert, 9)
		cluster.Stall(1)
		done := make(chan struct{})
		go func() {
			defer close(done)
			hold(t, c, event, anna, 3)
		}()
		cluster.AwaitStalled()
		cluster.StepDown()
		<-done
	})
}

func TestNoLeaderIsUnavailable(t *testing.T) {
	c, err := client.New([]string{"127.0.0.1:1"}, client.WithTimeout(50*time.Millisecond))
	must(t, err)
	defer c.Close()
	event := holdfast.EventRef{ID: 1, Shard: 1}
	if _, err := c.Hold(t.Context(), client.HoldRequest{
		Event:      event,
		Buyer:      anna,
		Selections: wantSeats(1),
	}); !errors.Is(err, holdfast.Unavailable) {
		t.Errorf("without a cluster Hold returned %v, want %v", err, holdfast.Unavailable)
	}
	if _, err := c.Event(t.Context(), event); !errors.Is(err, holdfast.Unavailable) {
		t.Errorf("without a cluster a read returned %v, want %v", err, holdfast.Unavailable)
	}
}

func TestTemporaryErrorsAreRetried(t *testing.T) {
	cluster, event, c := evening(t)
	for i, kind := range []holdfast.Kind{holdfast.Unavailable, holdfast.Overloaded, holdfast.Halted, holdfast.Unknown} {
		cluster.FailNext(&holdfast.Error{Kind: kind, RetryAfter: time.Millisecond}, 2)
		hold(t, c, event, holdfast.BuyerID{7, byte(i)}, holdfast.SeatIndex(i))
	}
	for _, kind := range []holdfast.Kind{holdfast.Invalid, holdfast.NotFound, holdfast.Denied, holdfast.Internal} {
		cluster.FailNext(&holdfast.Error{Kind: kind, Message: "requested by the test"}, 1)
		_, err := c.Hold(t.Context(), client.HoldRequest{Event: event, Buyer: anna, Selections: wantSeats(9)})
		if !errors.Is(err, kind) {
			t.Errorf("%s: the caller got %v", kind, err)
		}
	}
}

func TestMalformedCommandIsNotSent(t *testing.T) {
	_, event, c := evening(t)
	for name, selections := range map[string][]client.Selection{
		"no wants":                  nil,
		"a selection of zero units": {client.General{}},
		"too many selections":       slices.Repeat(wantSeats(1), 300),
		"too many seats in all":     slices.Repeat(wantSeats(make([]holdfast.SeatIndex, 60)...), 2),
		"too many seats":            wantSeats(make([]holdfast.SeatIndex, 300)...),
	} {
		_, err := c.Hold(t.Context(), client.HoldRequest{Event: event, Buyer: anna, Selections: selections})
		if !errors.Is(err, holdfast.Invalid) {
			t.Errorf("%s returned %v, want %v", name, err, holdfast.Invalid)
		}
	}
	if err := conn.Of(c).Send(t.Context(), event, &command.Block{Seats: make([]holdfast.SeatIndex, 20_000)}); !errors.Is(err, holdfast.Invalid) {
		t.Errorf("blocking 20,000 seats returned %v, want %v", err, holdfast.Invalid)
	}
}

// The commands of concurrent callers are sent in shared batches. Each caller must still get the result of its own
// command, and no seat may be given to two buyers.
func TestConcurrentCallersGetTheirOwnOutcomes(t *testing.T) {
	cluster := testcluster.New(t, testcluster.Config{Shards: 2, Members: 3})
	event := cluster.LoadEvent(hall("evening", 200, 10))
	c := cluster.Client()
	other := cluster.LoadEvent(hall("matinee", 200, 10))
	if event.Shard == other.Shard {
		t.Fatalf("two events on two shards are both on %d", event.Shard)
	}
	var won [2][200]int
	var mu sync.Mutex
	var callers sync.WaitGroup
	for i := range 800 {
		callers.Go(func() {
			ref := event
			side := i % 2
			seat := holdfast.SeatIndex(i / 4)
			if side == 1 {
				ref = other
			}
			h, err := c.Hold(t.Context(), client.HoldRequest{
				Event:      ref,
				Buyer:      holdfast.BuyerID{byte(i), byte(i >> 8), 1},
				Selections: wantSeats(seat),
			})
			if err == nil && h.Seats[0] != seat || err != nil && !errors.Is(err, holdfast.SeatHeld) {
				t.Errorf("caller %d got %+v, %v", i, h, err)
			}
			if err == nil {
				mu.Lock()
				won[side][seat]++
				mu.Unlock()
			}
			if i%100 == 0 {
				cluster.StepDown()
			}
		})
	}
	callers.Wait()
	for side := range won {
		for seat, n := range won[side] {
			if n != 1 {
				t.Errorf("side %d: seat %d has %d owners, want 1", side, seat, n)
			}
		}
	}
}

func TestSubmitBatchReturnsOneOutcomePerCommand(t *testing.T) {
	_, event, c := evening(t)
	first := &command.Hold{
		Buyer:      anna,
		Selections: []command.SeatSelection{{Kind: command.SelectSeats, Seats: []holdfast.SeatIndex{1}}},
	}
	second := &command.Hold{
		Buyer:      bert,
		Selections: []command.SeatSelection{{Kind: command.SelectSeats, Seats: []holdfast.SeatIndex{1}}},
	}
	cmds := []command.Command{first, second}
	results, err := conn.Of(c).SubmitBatch(t.Context(), event, cmds, nil)
	if err != nil || results[0].Outcome != holdfast.OK || results[1].Outcome != holdfast.SeatHeld {
		t.Fatalf("the batch returned %+v, %v; want results[0].Outcome = %v, results[1].Outcome = %v",
			results, err, holdfast.OK, holdfast.SeatHeld)
	}
	if results[0].LogPosition.Index != results[1].LogPosition.Index ||
		results[1].LogPosition.Slot != results[0].LogPosition.Slot+1 {
		t.Errorf("the log positions are %+v and %+v", results[0].LogPosition, results[1].LogPosition)
	}
	again, err := conn.Of(c).SubmitBatch(t.Context(), event, cmds, results)
	// a retry: cmds still carry the ids that the first Do set
	if err != nil || !again[0].Repeated || again[0].Hold != holdfast.HoldID(first.ID) ||
		again[1].Outcome != holdfast.SeatHeld {
		t.Errorf("the repeated batch returned %+v, %v", again, err)
	}
	if _, err := conn.Of(c).SubmitBatch(t.Context(), event, nil, nil); !errors.Is(err, holdfast.Invalid) {
		t.Errorf("an empty batch returned %v, want %v", err, holdfast.Invalid)
	}
}

func TestCloseEndsRunningCalls(t *testing.T) {
	cluster, event, c := evening(t)
	hold(t, c, event, bert, 9)
	cluster.Stall(1)
	ended := make(chan error)
	go func() {
		_, err := c.Hold(t.Context(), client.HoldRequest{Event: event, Buyer: anna, Selections: wantSeats(3)})
		ended <- err
	}()
	cluster.AwaitStalled()
	must(t, c.Close())
	if err := <-ended; !errors.Is(err, holdfast.Unknown) {
		t.Errorf("a call during Close returned %v, want %v", err, holdfast.Unknown)
	}
	_, err := c.Hold(t.Context(), client.HoldRequest{Event: event, Buyer: anna, Selections: wantSeats(3)})
	if !errors.Is(err, holdfast.Unavailable) {
		t.Errorf("a call after Close returned %v, want %v", err, holdfast.Unavailable)
	}
	if err := c.Close(); err != nil {
		t.Errorf("a second Close returned %v", err)
	}
}

func TestReleaseDeletesHold(t *testing.T) {
	cluster, event, c := evening(t)
	h := hold(t, c, event, anna, 1, 2)
	must(t, c.Release(t.Context(), client.HoldRef{Event: event, Buyer: anna, Hold: h.ID}))
	cluster.Machine(event.Shard, func(m *fsm.Machine) {
		if n := m.Stats().Holds; n != 0 {
			t.Errorf("%d holds are left, want 0", n)
		}
	})
	err := c.Release(t.Context(), client.HoldRef{Event: event, Buyer: anna, Hold: h.ID})
	if !errors.Is(err, holdfast.HoldReleased) {
		t.Errorf("releasing again returned %v, want %v", err, holdfast.HoldReleased)
	}
}
