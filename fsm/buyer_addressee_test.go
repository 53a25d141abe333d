package fsm

import (
	"testing"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
	"github.com/holdfast-db/holdfast/internal/protocol/query"
)

func TestAnAddresseeOutlivesItsBuyer(t *testing.T) {
	s := newExchangesWithFees(t)
	first := s.paidOrder("pi_1", 10, 11)
	second := s.exchangeAtNoCost(first, 1, 12)
	keep := func(want holdfast.Outcome, id holdfast.HoldID, text string) {
		s.must(want, &command.PutPerson{Hold: id, Ciphertext: []byte(text), IsAddressee: true})
	}
	s.must(holdfast.OK, &command.PutPerson{Hold: first.Hold(), Ciphertext: []byte("buyer")})
	keep(holdfast.OrderUnknown, s.hold(7, 13).Hold, "no order")
	keep(holdfast.ChangeNotAllowed, second.Hold(), "no first order")
	keep(holdfast.OK, first.Hold(), "outdated")
	keep(holdfast.OK, first.Hold(), "addressee")
	s.must(holdfast.OK, &command.ErasePerson{Hold: second.Hold()})
	keep(holdfast.OK, first.Hold(), "too late")

	m := restored(t, snapshot(t, s.m))
	for _, order := range []holdfast.OrderID{first, second} {
		stored, err := answerPerson(m, &query.Call{Event: theEvent}, query.HoldRequest{Hold: order.Hold()})
		if err != nil || len(stored.Ciphertext) > 0 || string(stored.Addressee) != "addressee" {
			t.Errorf("%s has the buyer %q and the addressee %q, %v", order, stored.Ciphertext, stored.Addressee, err)
		}
	}
}
