package fsm

import (
	"testing"

	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/protocol/command"
)

func TestTicketIsValidUntilItsCaptureFails(t *testing.T) {
	s := newTaxedSale(t)
	first := s.capturingOrder("pi_1", 10)
	second := s.capturingOrder("pi_2", 11)
	s.must(holdfast.OK, &command.FailPayment{Hold: second.Hold(), Attempt: 1, Payment: "pi_2"})
	equal(t, "status while capturing", s.orderOf(first).Tickets[0].Status, holdfast.TicketValid)
	equal(t, "status after the failure", s.orderOf(second).Tickets[0].Status, holdfast.TicketUnpaid)

	// The search for emails does not look at the capture, which is more urgent.
	s.must(holdfast.OK, &command.EmailOrder{Order: first, EmailHash: holdfast.EmailHash{7}})
	var found []holdfast.NotificationReason
	s.m.DueMessages(holdfast.EffectReceipt, 1, func(e holdfast.Effect) bool {
		found = append(found, e.Reason)
		return true
	})
	equalAll(t, "emails", found, holdfast.NotificationPaid)
}
