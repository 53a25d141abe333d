package refmodel

import (
	"testing"

	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
)

// newChosenPriceScene lets buyers choose the price of a pass: 5.00 to 80.00 on the first date, and 10.00 to 60.00 on the second.
func newChosenPriceScene(t *testing.T) *changeScene {
	s := newResaleScene(t)
	for i, r := range []eventspec.PriceRange{{MinMinor: 500, MaxMinor: 8000}, {MinMinor: 1000, MaxMinor: 6000}} {
		s.edit(holdfast.EventID(i+1), func(spec *eventspec.Spec) { spec.Tiers[passSection].Range = r })
	}
	return s
}

func (s *changeScene) choosePrice(want holdfast.Outcome, id holdfast.HoldID, ticket int, minor int64) {
	s.t.Helper()
	h := s.holdView(id)
	s.do(want, h.Event.ID, &command.SetPriceTypes{Buyer: h.Buyer, Hold: id,
		Seats: []command.SeatPriceType{{Seat: h.Seats[ticket], Price: holdfast.ChoosePrice(&minor)}}})
}

func TestAChosenPriceStaysInItsRangeAndThroughExchanges(t *testing.T) {
	s := newChosenPriceScene(t)
	fixed := s.do(holdfast.OK, 1, &command.Hold{Buyer: people[1], Selections: placesOf(daySection, 1)})
	s.choosePrice(holdfast.PriceOutOfRange, fixed, 0, 1000)

	id := s.do(holdfast.OK, 1, &command.Hold{Buyer: people[0], Selections: placesOf(passSection, 3)})
	for _, wrong := range []int64{0, 499, 8001, -500} {
		s.choosePrice(holdfast.PriceOutOfRange, id, 0, wrong)
	}
	s.choosePrice(holdfast.OK, id, 0, 500)
	s.choosePrice(holdfast.OK, id, 1, 4000)
	s.begin(holdfast.AmountMismatch, id, 7500, holdfast.Traits{})
	s.begin(holdfast.OK, id, 500+4000+2500, holdfast.Traits{})
	s.restore(s.t)
	s.charge(holdfast.OK, id, 7000, holdfast.Traits{})

	s.exchangeAtCounter(id, 1, passSection, costing(500)) // up to the other date's minimum
	moved := s.exchangeAtCounter(id, 2, passSection, costing(0))
	s.exchangeAtCounter(moved, 1, daySection, costing(-3000))
}

func TestStaffEnterTheCustomersPrice(t *testing.T) {
	s := newChosenPriceScene(t)
	priced := func(section holdfast.SectionIndex, minor int64) *command.StaffHold {
		return &command.StaffHold{Selections: placesOf(section, 2), Price: holdfast.ChoosePrice(&minor)}
	}
	s.do(holdfast.PriceOutOfRange, 1, priced(passSection, 499))
	s.do(holdfast.PriceOutOfRange, 1, priced(daySection, 1000))
	id := s.do(holdfast.OK, 1, priced(passSection, 700))
	s.do(holdfast.OK, 1, &command.StaffHold{Hold: id, Selections: placesOf(passSection, 3)})
	s.do(holdfast.OK, 1, &command.Sell{Hold: id, SaleKind: holdfast.SoldForCash, Amount: s.money(700 + 700 + 2500)})
}
