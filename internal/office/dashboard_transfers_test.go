package office_test

import (
	"testing"

	"github.com/holdfast-db/holdfast/client"
	"github.com/holdfast-db/holdfast/client/email"
	"github.com/holdfast-db/holdfast/fsm/eventspec"
	"github.com/holdfast-db/holdfast/fsm/holdfast"
	"github.com/holdfast-db/holdfast/internal/store/person"
)

func TestSupportSeesWhoHoldsATicketAndRecallsIt(t *testing.T) {
	s := newSite(t, func(spec *eventspec.Spec) { spec.Transfers.Enabled = true })
	id := s.sell(0, 1)
	transfer := client.NewTransferID(s.event.ID)
	friend, err := s.vault.Encrypt(t.Context(), s.event.ID, transfer.Hold(),
		person.Person{Name: "Bob Baum", Email: email.MustParse("bob@example.org")})
	s.must(err)
	_, err = s.client.StartTransfer(t.Context(), client.TransferRequest{Transfer: transfer, Person: friend,
		TicketRequest: client.TicketRequest{Event: s.event, Ticket: holdfast.TicketID{Order: id, Number: 2}}})
	s.must(err)
	s.must(s.client.AcceptTransfer(t.Context(), client.AcceptRequest{Event: s.event, Order: id, Transfer: transfer}))

	order := gala + "/orders/" + id.String()
	b := s.as(holdfast.RoleSupport)
	b.get(order).want(200, "Transferred to", ">Bob Baum</a>", "/recall")
	b.get("/dashboard/api/events/gala/orders/"+id.String()).want(200, "holder_email", "bob@example.org")
	s.as(holdfast.RoleAuditor).get(order).want(200, "Bob Baum").lacks("/recall")
	b.post(order+"/recall", "ticket", "3").want(200, "has the tickets 1 to 2")
	b.post(order+"/recall", "ticket", "2").want(200, "The buyer has the ticket again").lacks("Bob Baum")
}
