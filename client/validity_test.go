package client_test

import (
	"errors"
	"testing"
	"time"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/fsm"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
)

// Retrying a successful hold and a refused hold must return their original outcomes for as long as the command ids are
// valid. The test retries both after leader changes, while the shard's clock is stopped, and just before the ids
// expire.
func TestRepeatReturnsFirstOutcomeWhileIDIsValid(t *testing.T) {
	cluster, event, c := eveningOn(t, 3)
	clock := func() (now holdfast.Clock) {
		cluster.Machine(event.Shard, func(m *fsm.Machine) { now = m.Clock() })
		return now
	}
	taken := hold(t, c, event, bert, 5)
	until := clock().Add(30*time.Second) / 1000 * 1000 // round down to milliseconds, the resolution of command ids
	made := client.HoldRequest{
		CommandID:  holdfast.NewCommandID(until, [10]byte{1}).ForEvent(event.ID),
		Event:      event,
		Buyer:      anna,
		Selections: wantSeats(3),
	}
	refused := client.HoldRequest{
		CommandID:  holdfast.NewCommandID(until, [10]byte{2}).ForEvent(event.ID),
		Event:      event,
		Buyer:      holdfast.BuyerID{3},
		Selections: wantSeats(5),
	}
	both := func(when string, repeated bool) {
		t.Helper()
		if h, err := c.Hold(t.Context(), made); err != nil || h.Repeated != repeated {
			t.Errorf("%s: the repeated successful hold returned %+v, %v, want h.Repeated = %v", when, h, err, repeated)
		}
		if _, err := c.Hold(t.Context(), refused); !errors.Is(err, holdfast.SeatHeld) {
			t.Errorf("%s: the repeated refused hold returned %v, want %v", when, err, holdfast.SeatHeld)
		}
	}
	foreign := made
	foreign.CommandID = made.CommandID.ForEvent(event.ID + 1)
	if _, err := c.Hold(t.Context(), foreign); !errors.Is(err, holdfast.Invalid) || taken.ID.Event() != event.ID {
		t.Errorf("a hold's id must name its event: %s, %v", taken.ID, err)
	}
	both("at first", false)
	must(t, c.Release(t.Context(), client.HoldRef{Event: event, Buyer: bert, Hold: taken.ID}))
	for range 4 {
		cluster.StepDown()
		both("with another leader", true)
	}
	cluster.Advance(clock().Until(until) - time.Millisecond)
	both("a millisecond before the end", true)
	cluster.Advance(time.Millisecond)
	cluster.StepDown()
	both("at the last valid instant", true)
	cluster.Advance(time.Microsecond)
	for _, q := range []client.HoldRequest{made, refused} {
		if _, err := c.Hold(t.Context(), q); !errors.Is(err, holdfast.CommandExpired) {
			t.Errorf("a microsecond after the validity: %v, want %v", err, holdfast.CommandExpired)
		}
	}
}

// Restoring a shard from a backup sets its clock back. A running client must adopt the earlier clock, or the shard
// would keep refusing its command ids as too far in the future.
func TestClientAdoptsEarlierClockAfterRestore(t *testing.T) {
	_, event, c := evening(t)
	ahead := holdfast.Clock((24 * time.Hour).Microseconds())
	hold(t, c, event, anna, 1)
	conn.Of(c).ObserveClock(event.Shard, ahead)
	hold(t, c, event, bert, 2)
	conn.Of(c).ObserveClock(event.Shard, ahead)
	results, err := conn.Of(c).SubmitBatch(t.Context(), event, []command.Command{&command.Hold{Buyer: holdfast.BuyerID{3}, Selections: []command.SeatSelection{{Kind: command.SelectSeats, Seats: []holdfast.SeatIndex{5}}}}}, nil)
	if err != nil || results[0].Outcome != holdfast.OK {
		t.Errorf("a batch returned %+v, %v, want results[0].Outcome = %v", results, err, holdfast.OK)
	}
}
