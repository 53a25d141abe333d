package client_test

import (
	"crypto/sha256"
	"errors"
	"testing"
	"time"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/client/admin"
	"github.com/holdfast-db/holdfast/fsm/draw"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/office/eventplan"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/conn"
	"github.com/holdfast-db/holdfast/internal/testkit/testcluster"
	"github.com/holdfast-db/holdfast/internal/web/queue"
)

// joined adds one visitor per name to the queue, all in one batch, and returns their queue entries.
func joined(t *testing.T, c *client.Client, event holdfast.EventRef, names ...string) []queue.EntryRef {
	t.Helper()
	entries := make([]queue.EntryRef, len(names))
	leaves := make([]draw.Hash, len(names))
	for i, name := range names {
		entries[i] = queue.EntryRef{Event: event, Key: sha256.Sum256([]byte(name))}
		leaves[i] = draw.Leaf(event.ID, entries[i].Key)
	}
	first, err := conn.Of(c).Submit(t.Context(), event, &command.JoinBatch{Count: uint16(len(names)), Root: draw.Root(leaves)})
	if err != nil || first.LogPosition.Index == 0 {
		t.Fatalf("JoinBatch returned %+v, %v", first.LogPosition, err)
	}
	for i := range entries {
		entries[i].Number = first.QueueNumber + holdfast.QueueNumber(i)
		entries[i].Path = draw.Path(leaves, i)
	}
	return entries
}

// openQueue starts a test cluster with one event, whose queue has no schedule and is already open.
func openQueue(t *testing.T) (*testcluster.Cluster, holdfast.EventRef, *client.Client) {
	cluster := testcluster.New(t, testcluster.Config{})
	spec := hall("evening", 10, 10)
	spec.Queue = eventspec.QueueRules{Enabled: true}
	event := cluster.LoadEvent(spec)
	c := cluster.Client()
	must(t, queue.Open(t.Context(), c, event))
	return cluster, event, c
}

// queuedSpec returns an event whose queue opens in one hour, whose lottery runs in two, and whose sale opens in three.
func queuedSpec(cluster *testcluster.Cluster) eventspec.Spec {
	spec := hall("evening", 10, 10)
	at := func(hours int) int64 { return cluster.Wall().Add(time.Duration(hours) * time.Hour).UnixMilli() }
	spec.Queue = eventspec.QueueRules{Enabled: true, OpensMs: at(1), DrawMs: at(2), SaleMs: at(3), Ceiling: 10}
	return spec
}

func TestQueueEntryLeadsToOrder(t *testing.T) {
	cluster := testcluster.New(t, testcluster.Config{})
	c := cluster.Client()
	ctx := t.Context()
	start := cluster.Wall()
	applied, err := eventplan.Put(ctx, c, queuedSpec(cluster))
	must(t, err)
	event := applied.EventRef
	if l, err := c.Queue(ctx, event); err != nil || l.State != holdfast.QueueUnopened || l.Commitment != (draw.Hash{}) {
		t.Errorf("before the queue opens: %+v, %v; want l.State = %v, l.Commitment = %x",
			l, err, holdfast.QueueUnopened, draw.Hash{})
	}
	must(t, queue.Open(ctx, c, event))
	early := &command.JoinBatch{Count: 1, Root: draw.Hash{1}}
	var refused *holdfast.Refusal
	if _, err := conn.Of(c).Submit(ctx, event, early); !errors.Is(err, holdfast.QueueNotOpen) || !errors.As(err, &refused) ||
		refused.RetryAfter != time.Hour {
		t.Errorf("joining an hour too early returned %v", err)
	}
	cluster.SetWall(start.Add(time.Hour))
	entries := joined(t, c, event, "ann", "bob", "cid")
	if p, err := queue.ReadEntry(ctx, c, entries[1]); err != nil || p.State != holdfast.QueueEntryWaiting || p.Drawn ||
		p.Number != entries[1].Number {
		t.Errorf("the queue entry before the draw: %+v, %v", p, err)
	}

	cluster.SetWall(start.Add(2 * time.Hour))
	late := joined(t, c, event, "dan")[0]
	must(t, conn.Of(c).Send(ctx, event, &command.Draw{}))
	record, err := c.DrawRecord(ctx, event)
	if err != nil || draw.Verify(record) != nil || record.Participants != 3 {
		t.Fatalf("the record of the draw: %+v, %v, %v, want record.Participants = 3", record, err, draw.Verify(record))
	}
	l, err := c.Queue(ctx, event, client.AllowStale())
	if err != nil || l.State != holdfast.QueueDrawn || l.Joined != 4 || l.DrawnEntries != 3 || l.Seed != record.Seed ||
		l.Counts[holdfast.QueueEntryWaiting] != 4 {
		t.Errorf("the queue after the draw: %+v, %v", l, err)
	}

	cluster.SetWall(start.Add(3 * time.Hour))
	if e, err := c.Event(ctx, event); err != nil || e.Sale != holdfast.SaleOpen || e.Queue == nil ||
		e.Queue.Units.Available != 20 {
		t.Errorf("the event when its sale opens: %+v, %v; want e.Sale = %v, e.Queue != nil, e.Queue.Units.Available = 20",
			e, err, holdfast.SaleOpen)
	}
	if _, err := queue.StartSession(ctx, c, late); !errors.Is(err, holdfast.TurnPending) || !errors.As(err, &refused) || refused.Entry.Position != 3 ||
		refused.Entry.CalledUpTo != 0 {
		t.Errorf("starting a session before the call returned %v, %+v", err, refused.Entry)
	}
	cluster.AdvanceQueue(event, 3)
	first := entries[0]
	front := holdfast.QueuePosition(3)
	for _, p := range entries {
		at, err := draw.VerifyEntry(record, p.Number, p.Key, holdfast.Trait{}, p.Path)
		must(t, err)
		// Find the entry with the lowest position. This need not be 0, because the draw can leave positions empty.
		if at < front {
			first = p
			front = at
		}
	}
	turn, err := queue.StartSession(ctx, c, first)
	if err != nil || turn.Position != front || turn.CalledUpTo != 3 || turn.Remaining <= 0 {
		t.Fatalf("starting a session after the call returned %+v, %v; want turn.Position = %v, turn.CalledUpTo = 3, turn.Remaining > %v",
			turn, err, front, 0)
	}
	buyer := first.Key.Buyer()
	if v, err := queue.ReadVisitor(ctx, c, event, buyer); err != nil || v.State != holdfast.QueueEntryAdmitted || v.Number != first.Number ||
		v.SessionRemaining <= 0 {
		t.Errorf("the visitor: %+v, %v; want v.State = %v, v.Number = %v, v.SessionRemaining > %v",
			v, err, holdfast.QueueEntryAdmitted, first.Number, 0)
	}
	if _, err := c.Hold(ctx, client.HoldRequest{
		Event:      event,
		Buyer:      late.Key.Buyer(),
		Selections: wantSeats(1),
	}); !errors.Is(err, holdfast.SessionRequired) {
		t.Errorf("a hold without a session: %v, want %v", err, holdfast.SessionRequired)
	}
	held := hold(t, c, event, buyer, 1)
	if v, err := queue.ReadVisitor(ctx, c, event, buyer); err != nil || len(v.Holds) != 1 || v.Holds[0] != held.ID {
		t.Errorf("the visitor with a hold: %+v, %v; want len(v.Holds) = 1, v.Holds[0] = %v", v, err, held.ID)
	}
	if _, err := c.Sell(ctx, client.SellRequest{
		Event:    event,
		Hold:     held.ID,
		SaleKind: holdfast.SoldByInvoice,
		Amount:   held.Amount,
	}); err != nil {
		t.Fatal(err)
	}
	if p, err := queue.ReadEntry(ctx, c, first); err != nil || p.State != holdfast.QueueEntryFinished {
		t.Errorf("the queue entry of a buyer with an order: %+v, %v, want p.State = %v",
			p, err, holdfast.QueueEntryFinished)
	}
	forged := late
	forged.Key[0] ^= 1
	if _, err := queue.ReadEntry(ctx, c, forged); !errors.Is(err, holdfast.NotFound) {
		t.Errorf("an entry with a wrong proof: %v, want %v", err, holdfast.NotFound)
	}
}

func TestQueueIsPausedLimitedLeftAndClosed(t *testing.T) {
	_, event, c := openQueue(t)
	ctx := t.Context()
	if err := queue.Open(ctx, c, event); err != nil {
		t.Errorf("opening an open queue returned %v", err)
	}
	entries := joined(t, c, event, "ann", "bob", "cid")
	// Draw also freezes the queue (closes the lottery to new visitors), so the test needs no separate step for that.
	must(t, conn.Of(c).Send(ctx, event, &command.Draw{}))
	for _, s := range []struct {
		change holdfast.QueueChange
		value  uint32
		look   func(holdfast.Queue) bool
	}{
		{holdfast.QueueCeiling, 7, func(l holdfast.Queue) bool { return l.Ceiling == 7 }},
		{holdfast.QueueRate, 3, func(l holdfast.Queue) bool { return l.Rate == 3 }},
		{holdfast.QueuePause, 0, func(l holdfast.Queue) bool { return l.Paused }},
		{holdfast.QueueResume, 0, func(l holdfast.Queue) bool { return !l.Paused }},
	} {
		if err := conn.Of(c).Send(ctx, event, &command.SetQueue{Change: s.change, Value: s.value}); err != nil {
			t.Errorf("change %d returned %v", s.change, err)
		}
		if l, err := c.Queue(ctx, event); err != nil || !s.look(l) {
			t.Errorf("after change %d: %+v, %v", s.change, l, err)
		}
	}
	if err := queue.Leave(ctx, c, entries[0]); err != nil {
		t.Errorf("leaving returned %v", err)
	}
	if _, err := queue.StartSession(ctx, c, entries[0]); !errors.Is(err, holdfast.QueueEntryUsed) {
		t.Errorf("starting a session after leaving returned %v, want %v", err, holdfast.QueueEntryUsed)
	}
	request := command.JoinWaitlist{
		Proof: entries[1].Proof(),
		Count: 2,
	}
	if err := queue.JoinWaitlist(ctx, c, client.HoldRef{Event: event}, &request); !errors.Is(err, holdfast.WaitlistNotNeeded) {
		t.Errorf("joining the waitlist while seats are available returned %v, want %v", err, holdfast.WaitlistNotNeeded)
	}
	request.Count = 0
	if err := queue.JoinWaitlist(ctx, c, client.HoldRef{Event: event}, &request); !errors.Is(err, holdfast.Invalid) {
		t.Errorf("joining the waitlist for zero seats returned %v, want %v", err, holdfast.Invalid)
	}
	if _, err := conn.Of(c).Submit(ctx, event, &command.LeaveWaitlist{Buyer: entries[1].Key.Buyer()}); err != nil {
		t.Errorf("leaving the waitlist without an entry returned %v", err)
	}
	if err := conn.Of(c).Send(ctx, event, &command.SetQueue{Change: holdfast.QueueClose}); err != nil {
		t.Errorf("closing the queue returned %v", err)
	}
	if _, err := conn.Of(c).Submit(ctx, event, &command.JoinBatch{Count: 1, Root: draw.Hash{1}}); !errors.Is(err,
		holdfast.QueueEnded) {
		t.Errorf("joining a closed queue returned %v, want %v", err, holdfast.QueueEnded)
	}
	if _, err := conn.Of(c).Submit(ctx, event, &command.JoinBatch{}); !errors.Is(err, holdfast.Invalid) {
		t.Errorf("joining with 0 entries returned %v, want %v", err, holdfast.Invalid)
	}
}

func TestWatchIncludesQueueSummary(t *testing.T) {
	cluster, event, c := openQueue(t)
	ctx := t.Context()
	var states []holdfast.QueueState
	for changes, err := range c.Watch(ctx, event, 0) {
		if err != nil || changes.Queue == nil {
			t.Fatalf("%+v, %v", changes, err)
		}
		states = append(states, changes.Queue.State)
		switch {
		case changes.Full:
			joined(t, c, event, "ann", "bob")
		case changes.Queue.State == holdfast.QueueOpen:
			must(t, conn.Of(c).Send(ctx, event, &command.Draw{}))
		case changes.Queue.CalledUpTo == 0:
			cluster.AdvanceQueue(event, 1)
		}
		if changes.Queue.CalledUpTo == 1 {
			break
		}
	}
	if len(states) < 3 || states[0] != holdfast.QueueOpen || states[len(states)-1] != holdfast.QueueDrawn {
		t.Errorf("the watcher got the queue states %v; want len(states) >= 3, states[0] = %v, states[len(states)-1] = %v",
			states, holdfast.QueueOpen, holdfast.QueueDrawn)
	}
}

func TestFrontendKeysArePublished(t *testing.T) {
	cluster := testcluster.New(t, testcluster.Config{})
	c := cluster.Client()
	ctx := t.Context()
	now := cluster.Wall()
	key := holdfast.FrontendKey{
		Frontend:    "front-1",
		Public:      [32]byte{7},
		NotBeforeMs: now.UnixMilli(),
		NotAfterMs:  now.Add(time.Hour).UnixMilli(),
	}
	for range 2 {
		must(t, admin.Of(c).PutKey(ctx, key))
	}
	keys, err := admin.Of(c).Keys(ctx)
	if err != nil || len(keys) != 1 || keys[0] != key {
		t.Errorf("the keys are %+v, %v; want len(keys) = 1, keys[0] = %+v", keys, err, key)
	}
	cluster.SetWall(now.Add(2 * time.Hour))
	next := key
	next.Public = [32]byte{8}
	next.NotAfterMs = now.Add(3 * time.Hour).UnixMilli()
	must(t, admin.Of(c).PutKey(ctx, next))
	if keys, err := admin.Of(c).Keys(ctx, client.AllowStale()); err != nil || len(keys) != 1 || keys[0] != next {
		t.Errorf("after the first key has expired: %+v, %v; want len(keys) = 1, keys[0] = %+v", keys, err, next)
	}
	key.Frontend = ""
	if err := admin.Of(c).PutKey(ctx, key); !errors.Is(err, holdfast.Invalid) {
		t.Errorf("an empty key was published: got %v, want %v", err, holdfast.Invalid)
	}
}
