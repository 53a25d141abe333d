package fsm

import (
	"fmt"
	"testing"
	"time"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/query"
	"github.com/holdfast-db/holdfast/internal/state/seating"
)

// manySections makes a seating plan of equal sections. Their tiers get cheaper from the first section to the last, so a wish
// with a maximum price leaves them out one by one.
func manySections(sections, tiers, rows int, seats uint16) func(*eventspec.Spec) {
	return func(spec *eventspec.Spec) {
		spec.Allocations = nil
		spec.Tiers = nil
		spec.Sections = nil
		spec.HoldRules.SeatsPerHold = holdfast.UnitsPerHoldMax
		for i := range tiers {
			spec.Tiers = append(spec.Tiers, eventspec.Tier{Name: fmt.Sprint("t", i), PriceMinor: int64(100 * (tiers - i))})
		}
		for i := range sections {
			section := eventspec.Section{Name: fmt.Sprint("s", i),
				Tier: eventspec.TierOf(holdfast.TierIndex(i * tiers / sections))}
			for row := range rows {
				section.Rows = append(section.Rows, eventspec.Row{Label: fmt.Sprint(row + 1), First: 1, Seats: seats})
			}
			spec.Sections = append(spec.Sections, section)
		}
	}
}

func wishFor(count uint8, adjacent bool, priceMax int64) *command.Hold {
	return &command.Hold{Buyer: buyerNo(1), Selections: []command.SeatSelection{
		{Kind: command.SelectWish, Count: count, Adjacent: adjacent, Wish: &command.Wish{PriceMaxMinor: priceMax}}}}
}

func TestASeatingPlanCannotRaiseTheWorkOfACommand(t *testing.T) {
	s := newSale(t, manySections(4032, 63, 1, 1))
	s.compareWithRestored()
	const slack = seating.StepsMax / 10 // a search notices between two zones that it must stop

	s.must(holdfast.WishUnmet, wishFor(8, true, 1))
	if s.m.plan.steps > seating.StepsMax/10 {
		t.Errorf("a refused wish takes %d steps: the command looks for choices, want at most %v",
			s.m.plan.steps, seating.StepsMax/10)
	}
	choices, _ := s.m.WishChoices(theEvent, query.WishChoicesOf(wishFor(8, true, 1)))
	if s.m.plan.steps > seating.StepsMax+slack {
		t.Errorf("the choices %v take %d steps, want at most %v", choices, s.m.plan.steps, seating.StepsMax+slack)
	}

	s.must(holdfast.SearchTooLong, wishFor(64, false, 100))
	if s.m.plan.steps > seating.StepsMax+slack {
		t.Errorf("the search stops after %d steps, want at most %v", s.m.plan.steps, seating.StepsMax+slack)
	}
	inOneSection := wishFor(1, false, 100)
	inOneSection.Selections[0].Wish.Sections = []holdfast.SectionIndex{4031}
	s.must(holdfast.OK, inOneSection)
}

func TestAStadiumIsFarFromTheBound(t *testing.T) {
	s := newSale(t, manySections(1000, 12, 12, 8))
	s.must(holdfast.OK, wishFor(10, false, 100))
	if s.m.plan.steps > seating.StepsMax/2 {
		t.Errorf("ten of the cheapest seats take %d steps, want at most %v", s.m.plan.steps, seating.StepsMax/2)
	}
	choices, _ := s.m.WishChoices(theEvent, query.WishChoicesOf(wishFor(10, true, 99)))
	if len(choices) != 1 || choices[0].Count != 10 || choices[0].PriceMinor != 100 {
		t.Errorf("the choices are %+v, want ten separate seats at the lowest price", choices)
	}
}

// A restored replica has exact bounds in its index of available seats, and this one has bounds that are too high.
func TestReplicasCountTheSameSteps(t *testing.T) {
	s := newSale(t, manySections(3, 3, 130, 4))
	var blocked []holdfast.SeatIndex
	for seat := holdfast.SeatIndex(1); seat < 1500; seat += 3 {
		blocked = append(blocked, seat)
	}
	s.must(holdfast.OK, &command.Block{Seats: blocked})
	other := restored(s, snapshot(s, s.m))
	s.must(holdfast.OK, wishFor(9, false, 200))
	other.Apply(s.index, s.packed, &command.Output{})
	equal(t, "steps", other.plan.steps, s.m.plan.steps)
}

func TestAPassThroughTheWaitlistIsBounded(t *testing.T) {
	s := newSale(t, manySections(4096, 64, 1, 1))
	join := func(buyer byte, priceMax int64, count uint8) {
		s.must(holdfast.OK, &command.JoinWaitlist{Proof: command.Proof{Key: holdfast.QueueKey{buyer}}, WithoutQueueEntry: true, Count: count,
			Wish: command.Wish{PriceMaxMinor: priceMax}, Person: []byte{1},
			Offer: holdfast.NewOfferID(theEvent, time.Unix(1, 0), [6]byte{buyer})})
	}
	for i := range byte(unmetWishesMax) {
		join(i+1, 1_000_000+int64(i), 2)
	}
	s.m.offerUnits(s.m.event(theEvent))
	if n := len(s.m.unmetWishes); n == 0 || n == unmetWishesMax || s.m.plan.steps > seating.StepsMax*11/10 {
		t.Errorf("the pass has made %d searches in %d steps; want n != 0, n != %v, s.m.plan.steps <= %v",
			n, s.m.plan.steps, unmetWishesMax, seating.StepsMax*11/10)
	}
}

func TestLongSearchesOfOneOrganizationShareAnEntry(t *testing.T) {
	s := newSale(t, manySections(4032, 63, 1, 1))
	other := *s.m.Spec(theEvent)
	other.Name = "other"
	other.Organization = "neighbour"
	const ofNeighbour = theEvent + 1
	s.must(holdfast.OK, &command.PutEvent{Header: command.Header{Event: ofNeighbour}, Spec: other})
	s.must(holdfast.OK, &command.SetSale{Header: command.Header{Event: ofNeighbour}, State: holdfast.SaleOpen})

	deferred := wishFor(64, false, 100)
	neighbours := wishFor(64, false, 100)
	neighbours.Event = ofNeighbour
	var outcomes []holdfast.Outcome
	for _, r := range s.entry(0, wishFor(64, false, 100), deferred, neighbours, wantSeats(2, 0)) {
		outcomes = append(outcomes, r.Outcome)
	}
	equalAll(t, "outcomes", outcomes, holdfast.SearchTooLong, holdfast.SearchDeferred, holdfast.SearchTooLong, holdfast.OK)
	if repeated := s.must(holdfast.SearchTooLong, deferred); repeated.Repeated {
		t.Error("the shard has remembered a deferred search")
	}
}

func TestAnUpdateReshapesOnlySoManySeats(t *testing.T) {
	const rowSeats = eventspec.RowSeatsMax
	const mostRows = eventspec.ReshapedSeatsMax / rowSeats
	s := newSale(t, manySections(1, 1, mostRows+2, rowSeats))
	whole := *s.m.Spec(theEvent)
	keep := func(want holdfast.Outcome, rows int) {
		t.Helper()
		next := whole
		next.Sections = []eventspec.Section{whole.Sections[0]}
		next.Sections[0].Rows = next.Sections[0].Rows[:rows]
		s.must(want, &command.PutEvent{ExpectedVersion: s.m.event(theEvent).version, Spec: next})
	}
	keep(holdfast.EventConflict, 1)
	keep(holdfast.OK, 2)
	keep(holdfast.EventConflict, 1) // rows that were removed before count too
	keep(holdfast.OK, mostRows+2)
}
