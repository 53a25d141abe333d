package fsm

import (
	"testing"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/query"
)

// A buyer who has never had a ticket for one date is still offered only what the show's limit leaves.
func TestNearestChoicesCountTheOtherDates(t *testing.T) {
	s := newSale(t, func(spec *eventspec.Spec) { spec.HoldRules.SeatsPerBuyer = 3 })
	second := command.Header{Event: theEvent + 1}
	spec := hall()
	spec.Name = "hall-2"
	spec.Details.Show = "hall"
	spec.HoldRules.SeatsPerBuyer = 3
	s.must(holdfast.OK, &command.PutEvent{Header: second, Spec: spec})
	s.must(holdfast.OK, &command.SetSale{Header: second, State: holdfast.SaleOpen})
	s.hold(1, 0, 1)

	wish := func(count uint8) *command.Hold {
		return &command.Hold{Header: second, Buyer: buyerNo(1),
			Selections: []command.SeatSelection{{Kind: command.SelectWish, Count: count, Wish: &command.Wish{}}}}
	}
	s.must(holdfast.BuyerOverLimit, wish(3))
	choices, _ := s.m.WishChoices(second.Event, query.WishChoicesOf(wish(3)))
	if len(choices) != 1 || choices[0].Count != 1 {
		t.Fatalf("the choices are %+v, want one ticket", choices)
	}
	s.must(holdfast.OK, wish(1))
}
