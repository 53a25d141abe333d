package fsm

import (
	"testing"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
)

func TestTheReferenceOfALinkBecomesThatOfItsPayment(t *testing.T) {
	s := newCheckout(t)
	s.compareWithRestored()
	hold := s.must(holdfast.OK, staffSeats(0))
	s.must(holdfast.OK, &command.SendPaymentLink{Hold: hold.Hold, AmountMinor: hold.Amount.AmountMinor, Reference: "PO-77"})
	pay := begin(hold, 1)
	pay.Buyer = hold.Hold.StaffBuyer()
	s.must(holdfast.OK, pay)
	s.must(holdfast.OK, paidBy(hold, 1, "pi_1"))
	s.finishEffects()
	o := s.orderOf(hold.Hold.Order())
	if len(o.Payments) != 1 || o.Payments[0].Reference != "PO-77" || o.Payment != "pi_1" || o.InvoiceOpen {
		t.Errorf("the order is %+v", o)
	}
	s.mustRefund(hold.Amount.AmountMinor, ofSeats(o.ID, 0))
}
