package check

import (
	"slices"
	"testing"
	"time"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/jepsen/internal/history"
)

// These tests verify the checkers themselves: a correct history must pass, and each corrupted version must fail the
// expected check.

type seats = []holdfast.SeatIndex

func id(n byte) holdfast.HoldID     { return holdfast.HoldID{n} }
func buyer(n byte) holdfast.BuyerID { return holdfast.BuyerID{n} }

var rules = history.Head{HoldTTL: 10 * time.Second, PayWindow: 15 * time.Second, CoolDown: 3 * time.Second, Price: 10}

const ms = time.Millisecond

// op returns an operation that is called at the given time, committed after 1 ms and answered after 3 ms.
func op(
	client int, kind history.Kind, hold byte, by byte, on seats, at time.Duration, index uint64,
	outcome holdfast.Outcome,
) history.Operation {
	logPosition := holdfast.LogPosition{Shard: 1, Index: index, Clock: holdfast.Clock((at + ms) / time.Microsecond)}
	commandID := holdfast.NewCommandID(logPosition.Clock.Add(time.Minute), [10]byte{})
	if kind == history.Hold {
		commandID = holdfast.CommandID(id(hold)) // a hold has the id of the command that creates it
	}
	return history.Operation{
		Client:      client,
		Kind:        kind,
		Hold:        id(hold),
		Buyer:       buyer(by),
		Seats:       on,
		Command:     commandID,
		Call:        at,
		Return:      at + 3*ms,
		Outcome:     outcome,
		LogPosition: logPosition,
		Committed:   logPosition,
	}
}

func with(o history.Operation, change func(*history.Operation)) history.Operation {
	change(&o)
	return o
}

func wantNoViolation(t *testing.T, h *history.History) {
	t.Helper()
	for _, v := range Check(h) {
		t.Error(v)
	}
}

// wantViolation fails the test unless the named check finds a violation in h.
func wantViolation(t *testing.T, h *history.History, check string) {
	t.Helper()
	if found := Check(h); !slices.ContainsFunc(found, func(v Violation) bool { return v.Check == check }) {
		t.Errorf("not detected by %s; violations: %v", check, found)
	}
}

// cleanHistory returns a history without violations. Buyer 1 pays for seats 0 and 1, one of which buyer 2 also wanted.
// Seat 2 is held three times: the first hold is released, the second expires, and the third belongs to buyer 4. The
// history ends with two hold requests whose outcomes are unknown.
func cleanHistory() ([]history.Operation, history.Final) {
	priced := func(o history.Operation) history.Operation {
		return with(o, func(o *history.Operation) { o.Amount = rules.Price * int64(len(o.Seats)) })
	}
	until := func(o history.Operation, d time.Duration) history.Operation {
		return with(priced(o), func(o *history.Operation) { o.Deadline = o.LogPosition.Clock.Add(d) })
	}
	unknown := func(o history.Operation) history.Operation {
		return with(o, func(o *history.Operation) {
			o.Return = 0
			o.Outcome = 0
			o.LogPosition = holdfast.LogPosition{}
		})
	}
	first := func(o history.Operation) history.Operation {
		return with(o, func(o *history.Operation) { o.Attempt = 1 })
	}
	return []history.Operation{
		until(op(1, history.Hold, 1, 1, seats{0, 1}, 1*ms, 10, holdfast.OK), rules.HoldTTL),
		with(op(2, history.Hold, 2, 2, seats{1, 2}, 2*ms, 11, holdfast.SeatHeld), func(o *history.Operation) {
			o.Unavailable = seats{1}
		}),
		first(until(op(1, history.Pay, 1, 1, seats{0, 1}, 6*ms, 12, holdfast.OK), rules.PayWindow)),
		with(until(op(2, history.Hold, 3, 2, seats{2}, 6*ms, 12, holdfast.OK), rules.HoldTTL),
			func(o *history.Operation) {
				o.LogPosition.Slot = 1
				o.Committed.Slot = 1
			}),
		first(priced(op(1, history.Sell, 1, 1, seats{0, 1}, 10*ms, 13, holdfast.OK))),
		op(2, history.Release, 3, 2, seats{2}, 14*ms, 14, holdfast.OK),
		with(op(3, history.Read, 0, 0, seats{0, 2}, 18*ms, 14, holdfast.OK), func(o *history.Operation) {
			o.States = []holdfast.SeatState{
				holdfast.Sold,
				holdfast.Available,
			}
			o.LogPosition.Clock = holdfast.Clock(15 * ms / time.Microsecond)
		}),
		until(op(3, history.Hold, 4, 3, seats{2}, 22*ms, 15, holdfast.OK), rules.HoldTTL),
		until(op(4, history.Hold, 5, 4, seats{2}, 10_030*ms, 20, holdfast.OK), rules.HoldTTL),
		op(3, history.Sell, 4, 3, seats{2}, 10_040*ms, 21, holdfast.HoldExpired),
		unknown(op(5, history.Hold, 6, 5, seats{3}, 10_050*ms, 22, holdfast.OK)),
		unknown(with(op(6, history.Hold, 7, 6, seats{4}, 10_060*ms, 0, holdfast.OK), func(o *history.Operation) {
			o.Committed = holdfast.LogPosition{}
		})),
	}, history.Final{
		Logged: true, Clock: holdfast.Clock(10_100 * ms / time.Microsecond),
		Seats:  []holdfast.SeatState{holdfast.Sold, holdfast.Sold, holdfast.Held, holdfast.Held, holdfast.Available},
		Orders: []history.Order{{ID: id(1).Order(), Buyer: buyer(1), Seats: seats{0, 1}}},
	}
}

func TestCleanHistoryPasses(t *testing.T) {
	ops, final := cleanHistory()
	wantNoViolation(t, &history.History{Head: rules, Operations: ops, Final: final})
}

func TestEveryMutationIsCaught(t *testing.T) {
	type ops = []history.Operation
	for _, c := range []struct {
		name, check string
		mutate      func(ops ops, final *history.Final)
	}{
		{"a seat held twice", "replay", func(o ops, _ *history.Final) {
			o[1].Outcome = holdfast.OK
			o[1].Unavailable = nil
		}},
		{"a refusal while the seat was available", "linearizable", func(o ops, _ *history.Final) {
			o[3].Outcome = holdfast.SeatHeld
			o[3].Unavailable = seats{2}
		}},
		{"a stale read", "linearizable", func(o ops, _ *history.Final) { o[6].States[0] = holdfast.Held }},
		{"a sale by somebody without the hold", "linearizable", func(o ops, _ *history.Final) { o[4].Hold = id(9) }},
		{"a sale for a payment that never began", "linearizable", func(o ops, _ *history.Final) {
			o[2].Kind = history.Read
			o[2].Seats = nil
		}},
		{"a release of what was sold", "linearizable", func(o ops, _ *history.Final) {
			o[5].Hold = id(1)
			o[5].Seats = seats{0, 1}
		}},
		{"a sale of what is somebody else's by now", "linearizable", func(o ops, _ *history.Final) { o[9].Outcome = holdfast.OK }},
		{"a sale of a hold that nobody made, of no seat that anybody saw", "linearizable", func(o ops, _ *history.Final) {
			o[9].Hold = id(8)
			o[9].Seats = nil
			o[9].Outcome = holdfast.HoldExpired
		}},
		{"a hold that was given back, and is said to have expired", "linearizable", func(o ops, _ *history.Final) {
			o[9].Hold = id(3)
			o[9].Outcome = holdfast.HoldExpired
			o[9].Seats = nil
		}},
		{"a sale of an attempt to pay that never began", "linearizable", func(o ops, _ *history.Final) { o[4].Attempt = 2 }},
		{"a hold that never expires", "replay", func(o ops, _ *history.Final) {
			o[8].Outcome = holdfast.SeatHeld
			o[8].Unavailable = seats{2}
			o[8].Deadline = 0
		}},
		{"a hold that expires early", "replay", func(o ops, _ *history.Final) {
			for i := 8; i < 11; i++ {
				o[i].LogPosition.Clock -= 9_000_000
				o[i].Committed.Clock -= 9_000_000
			}
		}},
		{"a hold that took one seat of two", "replay", func(o ops, f *history.Final) {
			f.Seats[1] = holdfast.Available
			f.Orders[0].Seats = seats{0}
		}},
		{"a deadline that is too early", "replay", func(o ops, _ *history.Final) { o[0].Deadline -= 1000 }},
		{"seats that were not taken are told", "replay", func(o ops, _ *history.Final) { o[1].Unavailable = seats{1, 2} }},
		{"an unknown hold that the log has, and no seat", "replay", func(_ ops, f *history.Final) { f.Seats[3] = holdfast.Available }},
		{"an answer before the commit", "log", func(o ops, _ *history.Final) { o[8].Committed = holdfast.LogPosition{} }},
		{"an answer from another place of the log", "log", func(o ops, _ *history.Final) { o[8].Committed.Index++ }},
		{"an index that goes back", "order", func(o ops, _ *history.Final) { o[6].LogPosition.Index = 9 }},
		{"one place for two commands", "order", func(o ops, _ *history.Final) { o[3].LogPosition.Slot = 0 }},
		{"a hold clock that runs ahead", "clock", func(o ops, _ *history.Final) { o[5].LogPosition.Clock += 20_000 }},
		{"a hold clock that goes back", "clock", func(o ops, _ *history.Final) { o[5].LogPosition.Clock = 1 }},
		{"an acknowledged sale is lost", "durable", func(_ ops, f *history.Final) { f.Orders = nil }},
		{"an order with another buyer", "durable", func(_ ops, f *history.Final) { f.Orders[0].Buyer = buyer(2) }},
		{"an order without one of its seats", "durable", func(_ ops, f *history.Final) { f.Orders[0].Seats = seats{0} }},
		{"a seat in two orders", "double_sell", func(_ ops, f *history.Final) {
			f.Orders = append(f.Orders, history.Order{ID: id(7).Order(), Seats: seats{1}})
		}},
		{"a sold seat without an order", "final", func(_ ops, f *history.Final) { f.Seats[2] = holdfast.Sold }},
		{"an order that nobody asked for", "final", func(_ ops, f *history.Final) {
			f.Orders = append(f.Orders, history.Order{ID: id(7).Order(), Seats: seats{4}})
		}},
	} {
		t.Run(c.name, func(t *testing.T) {
			ops, final := cleanHistory()
			c.mutate(ops, &final)
			wantViolation(t, &history.History{Head: rules, Operations: ops, Final: final}, c.check)
		})
	}
}

// If holds cannot expire, the clients' answers alone prove that a seat was held twice. Linearizable must detect this
// without the Raft log.
func TestSearchIsStrictWithoutExpiry(t *testing.T) {
	ops, _ := cleanHistory()
	ops = ops[:5]
	if found := Linearizable(&history.History{Operations: ops}); len(found) != 0 {
		t.Errorf("violations in a correct history: %v, want len(found) = 0", found)
	}
	ops[1].Outcome = holdfast.OK
	ops[1].Unavailable = nil
	if found := Linearizable(&history.History{Operations: ops}); len(found) == 0 {
		t.Error("a seat that was held twice was not detected")
	}
}

// richHistory returns a correct history with the features that clean() omits: best-available seats, a per-buyer limit,
// general admission, watchers, and reads of all seats.
func richHistory() *history.History {
	h := &history.History{Head: history.Head{
		Layout:  history.Layout{{First: 0, Count: 4}, {First: 4, Count: 2, Section: 1, General: true}},
		HoldTTL: time.Hour, PayWindow: time.Hour, SeatsPerBuyer: 3, ManyHolds: true,
	}}
	rows := func(count int) *history.Selection {
		return &history.Selection{Count: count, Tier: holdfast.AnyTier, Adjacent: true}
	}
	stand := func(count int) *history.Selection {
		return &history.Selection{Count: count, Section: 1, Tier: holdfast.AnyTier, General: true}
	}
	hold := func(id, by byte, best *history.Selection, got seats, at time.Duration, index uint64, outcome holdfast.Outcome) history.Operation {
		return with(op(int(id), history.Hold, id, by, got, at, index, outcome), func(o *history.Operation) {
			o.Selection = best
			if outcome == holdfast.OK {
				o.Deadline = o.LogPosition.Clock.Add(h.HoldTTL)
			}
		})
	}
	h.Operations = []history.Operation{
		hold(1, 1, rows(2), seats{0, 1}, 1*ms, 10, holdfast.OK),
		hold(2, 1, rows(2), nil, 6*ms, 11, holdfast.BuyerOverLimit),
		hold(3, 2, rows(3), nil, 11*ms, 12, holdfast.NotEnough),
		hold(4, 3, stand(2), seats{4, 5}, 16*ms, 13, holdfast.OK),
		hold(5, 4, stand(1), nil, 21*ms, 14, holdfast.NotEnough),
		op(4, history.Release, 4, 3, seats{4, 5}, 26*ms, 15, holdfast.OK),
		hold(6, 4, stand(1), seats{4}, 31*ms, 16, holdfast.OK),
	}
	available := holdfast.Available
	held := holdfast.Held
	after13 := []holdfast.SeatState{held, held, available, available, held, held}
	end := []holdfast.SeatState{held, held, available, available, held, available}
	h.Changes = []history.Change{
		{Watcher: 1, First: true, Full: true, Revision: 1, States: make([]holdfast.SeatState, 6)},
		{Watcher: 1, Revision: 3, Seats: seats{0, 1}, States: []holdfast.SeatState{held, held}},
		{Watcher: 1, Revision: 5, Seats: seats{4, 5}, States: []holdfast.SeatState{held, held}},
		{Watcher: 1, Revision: 8, Seats: seats{4, 5}, States: []holdfast.SeatState{held, available}},
	}
	h.FullReads = []history.FullRead{
		{
			Client:      7,
			Call:        27 * ms,
			Return:      28 * ms,
			Stale:       true,
			Revision:    5,
			States:      after13,
			LogPosition: holdfast.LogPosition{Shard: 1, Index: 13, Clock: 17_000},
		},
		{
			Client:      8,
			Call:        36 * ms,
			Return:      37 * ms,
			Revision:    8,
			States:      end,
			LogPosition: holdfast.LogPosition{Shard: 1, Index: 16, Clock: 32_000},
		},
	}
	h.Final = history.Final{Logged: true, Clock: 40_000, Revision: 8, Seats: end}
	return h
}

func TestARichHistoryPasses(t *testing.T) {
	wantNoViolation(t, richHistory())
}

// If the shard chose the seats of a hold, the checker's model must work out which ones they were, even if the client
// never received that answer.
func TestChosenSeatsNeedNoAnswer(t *testing.T) {
	h := richHistory()
	h.Operations[0].Outcome = 0
	h.Operations[0].Seats = nil
	h.Operations[3].Repeated = true
	h.Operations[3].Seats = nil
	for _, v := range Replay(h) {
		t.Error(v)
	}
}

func TestEveryMutationOfARichHistoryIsCaught(t *testing.T) {
	for _, c := range []struct {
		name, check string
		mutate      func(h *history.History)
	}{
		{"a choice of seats apart", "replay", func(h *history.History) { h.Operations[0].Seats = seats{0, 2} }},
		{"a choice that is not the best", "replay", func(h *history.History) { h.Operations[0].Seats = seats{1, 2} }},
		{"a retry that tells other seats", "replay", func(h *history.History) {
			h.Operations[0].Repeated = true
			h.Operations[0].Seats = seats{1, 2}
		}},
		{"one seat for two", "replay", func(h *history.History) { h.Operations[0].Seats = seats{1} }},
		{"a choice in another section", "replay", func(h *history.History) { h.Operations[0].Seats = seats{3, 4} }},
		{"a choice of what was taken", "replay", func(h *history.History) {
			h.Operations[2].Outcome = holdfast.OK
			h.Operations[2].Seats = seats{1, 2}
			h.Operations[2].Selection.Count = 2
		}},
		{"a refusal while there was enough", "replay", func(h *history.History) { h.Operations[2].Selection.Count = 1 }},
		{"sold out while it may return", "replay", func(h *history.History) { h.Operations[4].Outcome = holdfast.SoldOut }},
		{"more than a buyer may have", "linearizable", func(h *history.History) {
			h.Operations[1].Outcome = holdfast.OK
			h.Operations[1].Seats = seats{2, 3}
		}},
		{"a limit below what was promised", "linearizable", func(h *history.History) { h.Operations[0].Outcome = holdfast.BuyerOverLimit }},
		{"places that there are not", "linearizable", func(h *history.History) {
			h.Operations[4].Outcome = holdfast.OK
			h.Operations[4].Seats = seats{5}
		}},
		{"places kept back", "linearizable", func(h *history.History) { h.Operations[6].Outcome = holdfast.NotEnough }},
		{"a change that is left out", "feed", func(h *history.History) {
			h.Changes[2].Seats = h.Changes[2].Seats[:1]
			h.Changes[2].States = h.Changes[2].States[:1]
		}},
		{"a feed that goes back", "feed", func(h *history.History) { h.Changes[2].Revision = 2 }},
		{"more changes than revisions", "feed", func(h *history.History) { h.Changes[2].Revision = 4 }},
		{"a watcher who never saw the end", "feed", func(h *history.History) { h.Changes = h.Changes[:3] }},
		{"changes before the whole", "feed", func(h *history.History) { h.Changes = h.Changes[1:] }},
		{"a stale read of what never was", "feed", func(h *history.History) { h.FullReads[0].States[2] = holdfast.Held }},
		{"a strict read of the past", "order", func(h *history.History) {
			h.FullReads[1].LogPosition.Index = 13
			h.FullReads[1].Revision = 5
		}},
		{"a read that is not of its entry", "replay", func(h *history.History) {
			h.FullReads[0].LogPosition.Index = 15
			h.FullReads[0].LogPosition.Clock = 27_000
		}},
	} {
		t.Run(c.name, func(t *testing.T) {
			h := richHistory()
			c.mutate(h)
			wantViolation(t, h, c.check)
		})
	}
}

func TestSmallestFailingHistoryEndsAtTheViolation(t *testing.T) {
	h := richHistory()
	if page, ok := SmallestFailure(h); ok {
		t.Errorf("a correct history has a failure: %s", page)
	}
	h.Operations[4].Outcome = holdfast.OK
	h.Operations[4].Seats = seats{5}
	page, ok := SmallestFailure(h)
	if !ok || len(page) < 1000 {
		t.Errorf("no image: %q", page)
	}
}
