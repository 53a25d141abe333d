package fsm

import (
	"testing"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
)

func TestPutEventCreatesAndUpdates(t *testing.T) {
	s := newShard(t)
	put := func(expect uint32, want holdfast.Outcome, change func(*eventspec.Spec)) command.Result {
		t.Helper()
		spec := hall()
		change(&spec)
		return s.must(want, &command.PutEvent{ExpectedVersion: expect, Spec: spec})
	}
	same := func(*eventspec.Spec) {}
	title := func(spec *eventspec.Spec) { spec.Title = "New" }
	put(1, holdfast.EventUnknown, same)
	r := put(0, holdfast.OK, same)
	equal(t, "version", r.Version, 1)
	equal(t, "event", r.Event, theEvent)
	equal(t, "shard", r.Shard, 3)
	equal(t, "version", put(0, holdfast.OK, same).Version, 1)
	equal(t, "version", put(0, holdfast.EventChanged, title).Version, 1)
	equal(t, "version", put(1, holdfast.OK, title).Version, 2)
	equalAll(t, "changes", s.m.Changes(), Change{Event: theEvent, Revision: 3, Seat: NoSeat})
	equal(t, "version", put(1, holdfast.OK, title).Version, 2)

	s.must(holdfast.OK, &command.SetSale{State: holdfast.SaleOpen})
	s.hold(1, 0, 9, 19, 39) // the ends of row A and the last seat of row B in the first section; the last of the second
	s.hold(2, 40, 41)
	for name, change := range map[string]func(*eventspec.Spec){
		"another name":         func(spec *eventspec.Spec) { spec.Name = "other" },
		"another organization": func(spec *eventspec.Spec) { spec.Organization = "other" },
		"another currency":     func(spec *eventspec.Spec) { spec.Currency = "gbp" },
		"a tier removed": func(spec *eventspec.Spec) {
			spec.Tiers = spec.Tiers[:2]
			spec.Sections[2].Tier = eventspec.TierOf(0)
		},
		"a section removed":               func(spec *eventspec.Spec) { spec.Sections = spec.Sections[:2] },
		"a section renamed":               func(spec *eventspec.Spec) { spec.Sections[0].Name = "middle" },
		"a section moved to another tier": func(spec *eventspec.Spec) { spec.Sections[0].Tier = eventspec.TierOf(1) },
		"a row removed":                   func(spec *eventspec.Spec) { spec.Sections[0].Rows = spec.Sections[0].Rows[:1] },
		"a shorter row":                   func(spec *eventspec.Spec) { spec.Sections[0].Rows[0].Seats-- },
		"a row renamed":                   func(spec *eventspec.Spec) { spec.Sections[0].Rows[0].Label = "0" },
		"other seat numbers":              func(spec *eventspec.Spec) { spec.Sections[0].Rows[0].First++ },
		"too few places":                  func(spec *eventspec.Spec) { spec.Sections[2].Capacity = 1 },
		"seats marked as removed":         func(spec *eventspec.Spec) { spec.Removed = []eventspec.Removal{{Section: 2, Units: 1}} },
		"general admission changed to rows": func(spec *eventspec.Spec) {
			spec.Sections[2].Rows = hall().Sections[0].Rows
			spec.Sections[2].Capacity = 0
		},
	} {
		if r := put(2, holdfast.EventConflict, change); r.Field == "" || r.Reason == "" {
			t.Errorf("%s: the refusal has the field %q and the reason %q", name, r.Field, r.Reason)
		}
	}
}

func TestHeldSeatKeepsItsPriceWhenTheEventChanges(t *testing.T) {
	s := newShard(t)
	spec := hall()
	s.must(holdfast.OK, &command.PutEvent{Spec: spec})
	s.must(holdfast.OK, &command.SetSale{State: holdfast.SaleOpen})
	old := s.hold(1, 1)
	for i := range 3 {
		spec.Tiers[0].PriceMinor = int64(1 + i%2)
		s.must(holdfast.OK, &command.PutEvent{ExpectedVersion: uint32(1 + i), Spec: spec})
	}
	equal(t, "amount of a new hold", s.hold(2, 2).Amount, eur(1))
	view, _ := s.m.Hold(old.Hold)
	equal(t, "amount of the old hold", view.Amount, eur(5000))
	swap := &command.Swap{Buyer: buyerNo(1), Hold: old.Hold,
		Selections: []command.SeatSelection{{Kind: command.SelectSeats, Count: 2, Seats: []holdfast.SeatIndex{0, 1}}}}
	equal(t, "amount with one more seat", s.must(holdfast.OK, swap).Amount, eur(5001))
}

// Before its sale or queue has opened, PutEvent can change everything about an event except its name.
func TestDraftTakesAnyDescription(t *testing.T) {
	s := newShard(t)
	s.must(holdfast.OK, &command.PutEvent{Spec: hall()})
	other := hall()
	other.Currency = "gbp"
	other.Sections = other.Sections[:1]
	other.Tiers = other.Tiers[1:]
	other.Sections[0].Rows = other.Sections[0].Rows[:1]
	other.Sections[0].Rows[0].Seats = 2
	for i := range other.Allocations {
		other.Allocations[i].Spans = nil
	}
	renamed := other
	renamed.Name = "other"
	s.must(holdfast.EventConflict, &command.PutEvent{ExpectedVersion: 1, Spec: renamed})

	s.must(holdfast.OK, &command.Block{Seats: []holdfast.SeatIndex{1}})
	s.must(holdfast.OK, &command.Block{Seats: []holdfast.SeatIndex{3}}) // the change below removes this seat
	s.must(holdfast.EventChanged, &command.PutEvent{ExpectedVersion: 2, Spec: other})
	before, _ := s.m.Event(theEvent)
	equal(t, "version", s.must(holdfast.OK, &command.PutEvent{ExpectedVersion: 1, Spec: other}).Version, 2)
	after, _ := s.m.Event(theEvent)
	equal(t, "available seats", after.Total.Available, 1)
	equal(t, "revisions: a gap, so that watchers read all seats", after.Revision, before.Revision+3)
	s.must(holdfast.OK, &command.Block{Unblock: true, Seats: []holdfast.SeatIndex{1}})

	s.must(holdfast.OK, &command.SetSale{State: holdfast.SaleOpen})
	s.must(holdfast.EventConflict, &command.PutEvent{ExpectedVersion: 2, Spec: hall()})
	equal(t, "currency", s.hold(1, 1).Amount.Currency, "gbp")
}

func TestHasTimersWhileSomethingDependsOnTheClock(t *testing.T) {
	s := newShard(t)
	equal(t, "timed", s.m.HasTimers(), false)
	s.must(holdfast.OK, &command.PutEvent{Spec: hall()})
	equal(t, "HasTimers with a remembered outcome", s.m.HasTimers(), true)
	s.wait(31_000)
	equal(t, "timed", s.m.HasTimers(), false)
	s.must(holdfast.OK, &command.SetSale{State: holdfast.SaleOpen})
	s.wait(31_000)
	equal(t, "HasTimers with an open sale and no visitors", s.m.HasTimers(), false)
	s.hold(1, 1)
	s.wait(31_000)
	equal(t, "HasTimers with a hold", s.m.HasTimers(), true)
	s.wait(270_000)
	equal(t, "HasTimers with a buyer who must wait", s.m.HasTimers(), true)
	s.wait(30_000)
	equal(t, "timed", s.m.HasTimers(), false)
}

func TestUnneededBuyerRecordsAreDeleted(t *testing.T) {
	s := newSale(t)
	for n := range byte(20) {
		s.hold(n+1, holdfast.SeatIndex(n))
	}
	kept := s.hold(30, 39)
	s.must(holdfast.OK, &command.Sell{Hold: kept.Hold, SaleKind: holdfast.SoldByInvoice, Amount: kept.Amount})
	equal(t, "buyers", s.m.state.buyers.Len(), 21)
	s.wait(330_000)
	s.entry(0)
	s.entry(0)
	equal(t, "buyers", s.m.state.buyers.Len(), 1)
	s.hold(30, 38)
}

// Seats that an organizer removes from an event must stay blocked, and cannot be unblocked. In the test venue, the
// floor is units 40 to 59, and row B of the right section is units 30 to 39.
func TestRemovedUnitsStayBlocked(t *testing.T) {
	s := newSale(t)
	s.hold(1, 59)
	s.must(holdfast.OK, &command.Block{Seats: []holdfast.SeatIndex{30, 58}})
	change := func(want holdfast.Outcome, rows int, places uint32) {
		t.Helper()
		s.respecify(want, func(spec *eventspec.Spec) {
			spec.Sections = hall().Sections
			spec.Allocations = nil
			spec.Sections[1].Rows = spec.Sections[1].Rows[:rows]
			spec.Sections[2].Capacity = places
			if places == 0 {
				spec.Sections = spec.Sections[:2]
			}
		})
	}
	// Removing all 20 places of the floor must fail, because unit 59 is held.
	change(holdfast.EventConflict, 1, 0)
	change(holdfast.OK, 1, 18)
	equalAll(t, "states", s.states(30, 39, 55, 56, 57, 58, 59), holdfast.Blocked, holdfast.Blocked, holdfast.Available,
		holdfast.Blocked, holdfast.Blocked, holdfast.Blocked, holdfast.Held)
	s.must(holdfast.SelectionInvalid, &command.Block{Unblock: true, Seats: []holdfast.SeatIndex{30}})
	s.must(holdfast.OK, &command.Block{Unblock: true, Seats: []holdfast.SeatIndex{58, 58}}) // counts once
	s.must(holdfast.SelectionInvalid, &command.Block{Unblock: true, Seats: []holdfast.SeatIndex{57}})
	change(holdfast.OK, 2, 19)
	equalAll(t, "states", s.states(30, 39, 56, 57, 58), holdfast.Blocked, holdfast.Available, holdfast.Blocked,
		holdfast.Available, holdfast.Available)
}
